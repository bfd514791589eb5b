import BaseModels
import Composition
import Foundation
import Testing

@Suite("Pretraining from a Swift program")
struct PretrainingRequestTests {
    @Test("counts out of range are refused before a folder is created", arguments: [(0, 1, "--steps"), (1, -1, "--problems")])
    func refused(steps: Int, problems: Int, option: String) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        let request = PretrainingRequest(output: folder.path, steps: steps, problems: problems)
        let error = await #expect(throws: BadInput.self) { try await request.run() }
        #expect(error?.description.hasPrefix(option) == true)
        #expect(!FileManager.default.fileExists(atPath: folder.path))
    }
}
