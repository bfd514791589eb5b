import Autodidact
import Backends
public import Foundation
import LanguageModel
import Predictors
import TaskLibrary
public import Tensors
import Texts

extension ImprovedModel {
    /// Opens the folder that `export(to:)` or `autodidact export --model` wrote, or the file of `export --gguf`.
    ///
    /// If the folder holds both a predictor and the language model that lost to it, the predictor answers.
    public init(contentsOf url: URL, cores: Cores = .all) async throws {
        self = try await ModelError.catching(as: .invalidModel, property: "url") { try await Self.open(url, cores: cores) }
    }

    private static func open(_ url: URL, cores: Cores) async throws -> ImprovedModel {
        guard FileManager.default.fileExists(atPath: url.path) else {
            throw BadInput("there is no folder '\(url.path.shown)'; name the one that the model was exported to")
        }
        if Predictor.exists(in: url) { throw BadInput("'\(url.path.shown)' is only a part of an export; name the folder above it") }
        let predictorFolder = try Predictor.folder(inExport: url)
        guard let card = try JobCard.read(in: try CardSource(url)) else {
            throw BadInput("'\(url.path.shown)' has no \(JobCard.fileName); name the export of a model that was trained on your rows")
        }
        let origin = ExportedFiles(url: url)
        if let predictorFolder {
            let predictor = try Predictor(folder: predictorFolder, cores: cores)
            return ImprovedModel(predictor, named: predictor.name, card: card, rule: card.predictorSure, origin: origin)
        }
        if card.isPlayed { throw BadInput("'\(url.path.shown)' learned episodes, not single responses; serve it to your agent") }
        let model = try ModelDirectory(url, weights: .frozen)
        let conversation = try (Prompting(card) ?? Prompting(format: ConversationFormat.automatic)).encoder(for: model)
        let policy = EmbeddedPolicy(model, name: url.path, conversation: conversation, cores: cores)
        await policy.setGreedyPenalty(card.frequencyPenalty)
        let answerer = try TextAnswerer(policy, card: card, kind: card.job.kind, isFlat: card.job.columns.isFlat == true)
        return ImprovedModel(answerer, named: languageModel, card: card, rule: card.sure, origin: origin)
    }
}

/// An export on disk, which is exported again by copying it.
package struct ExportedFiles: ModelOrigin {
    private let url: URL

    package init(url: URL) { self.url = url }

    package func export(to folder: URL) throws { try FileManager.default.copyItem(at: url.resolvingSymlinksInPath(), to: folder) }
}
