import Foundation

/// Runs `work` with a new folder, and removes the folder afterwards.
func withTemporaryFolder<Result>(_ work: (URL) async throws -> Result) async throws -> Result {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    return try await work(folder)
}

/// Polls until `value` is not nil.
///
/// The test runner's time limit ends a wait that never succeeds.
func eventually<Value>(_ value: () async throws -> Value?) async throws -> Value {
    while true {
        if let value = try await value() { return value }
        try await Task.sleep(for: .milliseconds(20))
    }
}
