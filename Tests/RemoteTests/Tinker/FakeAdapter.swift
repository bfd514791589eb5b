import Foundation
import Subprocess
import Testing

/// The files of an adapter, as a service hands them out.
enum FakeAdapter {
    static let names = ["adapter_config.json", "adapter_model.safetensors"]
    /// As SkyRL-tx 0.3.0 writes it: no layers are named.
    static let configuration = Data(#"{"lora_alpha":32,"peft_type":"LORA","r":8,"target_modules":null}"#.utf8)
    /// Of one layer in two blocks, each factor a number.
    static let factors: Data = {
        let names = (0..<2).flatMap { block in
            ["A", "B"].map { "base_model.model.model.layers.\(block).self_attn.q_proj.lora_\($0).weight" }
        }
        let entries = names.enumerated().map { #""\#($1)":{"dtype":"F32","shape":[1,1],"data_offsets":[\#(4 * $0),\#(4 * $0 + 4)]}"# }
        var header = "{" + entries.joined(separator: ",") + "}"
        while header.utf8.count % 8 != 0 { header += " " }
        let size = Data((0..<8).map { UInt8(truncatingIfNeeded: header.utf8.count >> (8 * $0)) })
        return size + Data(header.utf8) + Data(count: 4 * names.count)
    }()

    /// A tar file of these files.
    ///
    /// - Parameter flag: `z` for one that is compressed.
    static func archive(_ files: [String: Data], flag: String = "") async throws -> Data {
        try await withFolder { folder in
            let content = folder.appendingPathComponent("content"), archive = folder.appendingPathComponent("archive")
            for (name, data) in files {
                let file = content.appendingPathComponent(name)
                try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try data.write(to: file)
            }
            let result = try await run(
                .name("tar"), arguments: ["-c\(flag)f", archive.path, "-C", content.path, "."], output: .discarded,
                error: .string(limit: 4096))
            try #require(result.terminationStatus.isSuccess, "\(result.standardError)")
            return try Data(contentsOf: archive)
        }
    }

    /// Does some work with a new folder, which is removed after it.
    static func withFolder<Result>(_ work: (URL) async throws -> Result) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("fake-adapter-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        return try await work(folder)
    }
}
