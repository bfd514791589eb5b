import Embeddings
import Foundation
import Testing

@Suite("The folder of a vision transformer")
struct VisionConfigurationTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../../ParityTests/Fixtures/towers").standardized

    @Test(
        "is refused with the field that is at fault",
        arguments: [
            ("dinov2", "config.json", #""model_type": "dinov2""#, #""model_type": "bert""#, "model_type"),
            ("dinov2", "config.json", #""use_swiglu_ffn": false"#, #""use_swiglu_ffn": true"#, "use_swiglu_ffn"),
            ("dinov2", "config.json", #""hidden_act": "gelu""#, #""hidden_act": "relu""#, "hidden_act"),
            ("dinov2", "config.json", #""num_attention_heads": 3"#, #""num_attention_heads": 5"#, "num_attention_heads"),
            ("dinov2", "config.json", #""patch_size": 4"#, #""patch_size": 0"#, "patch_size"),
            ("dinov2", "config.json", #""mlp_ratio": 2"#, #""mlp_ratio": 3"#, "config.json implies [36, 12]"),
            ("dinov2", "preprocessor_config.json", #""do_center_crop": true"#, #""do_center_crop": false"#, "do_center_crop"),
            ("dinov2", "preprocessor_config.json", #""width": 16"#, #""width": 3"#, "0 × 5 patches"),
            ("dinov2", "preprocessor_config.json", "0.229", "0", "image_std"),
            ("siglip", "preprocessor_config.json", #""resample": 2"#, #""resample": 0"#, "resample"),
            ("siglip", "preprocessor_config.json", #""height": 16"#, #""height": 32"#, "the model takes 4 × 4"),
            ("siglip", "preprocessor_config.json", #""height": 16"#, #""height": 99999"#, "size.height"),
            ("idefics3", "config.json", #""scale_factor": 2"#, #""scale_factor": 3"#, "scale_factor"),
            ("idefics3", "config.json", #""scale_factor": 2"#, #""scale_factor": 1"#, "holds a language model"),
        ])
    func refusal(family: String, name: String, old: String, new: String, fault: String) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.copyItem(at: Self.fixtures.appending(path: family), to: folder)
        let file = folder.appending(path: name)
        try Data(try String(contentsOf: file, encoding: .utf8).replacing(old, with: new).utf8).write(to: file)
        let error = #expect(throws: (any Error).self) { try VisionTransformer(try VisionConfiguration(encoder: folder), folder: folder) }
        #expect(error.map { "\($0)" }?.contains(fault) == true, "\(String(describing: error))")
        try FileManager.default.removeItem(at: folder)
    }
}
