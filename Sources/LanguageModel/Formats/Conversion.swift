package import Foundation
import Texts

/// Commands of other programs that bring a model or an adapter into a form that is read here, as one pastes them into a shell.
///
/// They run Python with the packages that they import. `ConversionTests` runs them under `Scripts/parity`.
package enum Conversion {
    /// The folder for a converted model, beside the original: files of a hub's cache are links to blobs that other programs read, and must
    /// not be written to.
    static func converted(_ folder: URL) -> String { folder.path + "-converted" }

    /// Writes weights in PyTorch's form, of one file or of many, as safetensors, and the tokenizer as `tokenizer.json`, into a new folder.
    static func model(_ folder: URL) -> String {
        python(
            "from transformers import AutoModelForCausalLM as M, AutoTokenizer as T",
            "old, new = sys.argv[1:]; [C.from_pretrained(old).save_pretrained(new) for C in (M, T)]", folder.path, converted(folder))
    }

    /// The files from which transformers can make a `tokenizer.json`.
    package static let tokenizerFiles = ["tokenizer.model", "spiece.model", "sentencepiece.bpe.model", "vocab.json", "vocab.txt"]

    /// The remedy for an encoder's folder whose tokenizer or weights have an older format; nil if they have not.
    package static func remedy(forEncoder folder: URL) -> String? {
        func has(_ name: String) -> Bool { FileManager.default.fileExists(atPath: folder.appendingPathComponent(name).path) }
        if !has("tokenizer.json"), let found = tokenizerFiles.first(where: has) {
            return "has \(found) and no tokenizer.json; create that with transformers: \(tokenizer(folder))"
        }
        let weights = ["pytorch_model.bin", "pytorch_model.bin.index.json"].first(where: has)
        guard !has(SafetensorsCollection.fileName), let weights else { return nil }
        return "has \(weights) and no \(SafetensorsCollection.fileName); create that with transformers: "
            + python("from transformers import AutoModel as M", "M.from_pretrained(sys.argv[1]).save_pretrained(sys.argv[1])", folder.path)
    }

    /// Downloads a repository of the hub into a folder, and writes its tokenizer as `tokenizer.json` there.
    package static func download(_ repository: String, revision: String, into folder: String) -> String {
        python(
            "from huggingface_hub import snapshot_download as D; from transformers import AutoTokenizer as T",
            "name, revision, new = sys.argv[1:]; D(name, revision=revision, local_dir=new); "
                + "T.from_pretrained(new).backend_tokenizer.save(new + '/tokenizer.json')", repository, revision, folder)
    }

    /// Writes a tokenizer that sentencepiece or older files state as `tokenizer.json` beside them.
    static func tokenizer(_ folder: URL) -> String {
        python(
            "from transformers import AutoTokenizer as T",
            "T.from_pretrained(sys.argv[1]).backend_tokenizer.save(sys.argv[1] + '/tokenizer.json')", folder.path)
    }

    /// Writes an adapter's factors in PyTorch's form as safetensors beside them.
    static func factors(_ folder: URL) -> String {
        python(
            "import torch; from safetensors.torch import save_file",
            "old = torch.load(sys.argv[1] + '/adapter_model.bin', map_location='cpu', weights_only=True); "
                + "save_file({k: v.contiguous() for k, v in old.items()}, sys.argv[1] + '/adapter_model.safetensors')", folder.path)
    }

    /// Merges an adapter of PEFT's into its model.
    ///
    /// - Parameters:
    ///   - model: Folder or name of the model.
    ///   - rows: The tokens of the embedding table that the adapter brings along, if it has another number of them.
    static func merging(_ adapter: String, into model: String, rows: Int? = nil) -> String {
        python(
            "from peft import PeftModel as P; from transformers import AutoModelForCausalLM as M, AutoTokenizer as T",
            "base, adapter, new = sys.argv[1:]; m = M.from_pretrained(base); " + (rows.map { "m.resize_token_embeddings(\($0)); " } ?? "")
                + "P.from_pretrained(m, adapter).merge_and_unload().save_pretrained(new); T.from_pretrained(base).save_pretrained(new)",
            model, adapter, "merged")
    }

    /// Merges an adapter of mlx's into its model.
    static func fusing(_ adapter: String, into model: String) -> String {
        "python3 -m mlx_lm fuse --model \(model.shellWord) --adapter-path \(adapter.shellWord) --save-path merged"
    }

    private static func python(_ imports: String, _ code: String, _ words: String...) -> String {
        "python3 -c \"import sys; \(imports); \(code)\" " + words.map(\.shellWord).joined(separator: " ")
    }
}
