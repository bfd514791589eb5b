import Autodidact
package import Foundation
package import Predictors
import Reports
package import RunStore
package import TaskLibrary
package import Tensors
import Texts

/// The predictor that answers for an improvement or its export, in place of the language model.
package struct Winner: Sendable {
    /// A name that keeps its meaning: the improvement's id, or the exported folder's absolute path.
    package let name: String
    /// The id of the improvement that chose it.
    package let improvement: String
    /// The run of the language model; nil if there is none, or the improvement is not finished.
    package let runID: String?
    /// The job and its instruction; a calibration in it is the language model's.
    package let card: JobCard
    /// The folder of the predictor.
    package let folder: URL
    /// False if the improvement may still find a better one, and has not tested this one.
    package let isFinished: Bool
    private let source: Source

    private enum Source: Sendable {
        case stored(StoredImprovement)
        case exported(TrainedResult)
    }

    /// The run of the language model if it is in the store; nil for an export.
    var storedRunID: String? { if case .stored = source { runID } else { nil } }

    /// The name of its card in an export whose `README.md` is the language model's.
    private static let cardName = "PREDICTOR.md"

    /// The section by which the card of a language model points to the predictor beside it.
    package static let cardSection = """
        ## The predictor in this folder

        The improvement chose the predictor in `\(Predictor.folderName)` over this language model, so `apply`, `eval` and `serve` answer \
        with that. Its figures are in `\(Winner.cardName)`. Programs that load this folder get the language model.
        """

    /// The predictor of an improvement; nil if it has none.
    fileprivate init?(of stored: StoredImprovement) throws {
        guard stored.folder.hasPredictor else {
            if stored.result?.winner == nil { return nil }
            throw BadInput("\(stored.folder.predictorFolder.path) is missing; restore it from a backup, or start 'autodidact improve' anew")
        }
        name = stored.id
        improvement = stored.id
        runID = stored.result.flatMap { stored.hasStage($0.runID) ? $0.runID : nil }
        card = try JobCard(ofPredictorIn: stored.folder)
        folder = stored.folder.predictorFolder
        isFinished = stored.result != nil
        source = .stored(stored)
    }

    /// The predictor of an exported folder; nil if it has none.
    init?(exportedTo url: URL) throws {
        guard let place = try Predictor.folder(inExport: url) else { return nil }
        guard let export = try TrainedResult(exportedTo: url), let read = try export.card() else {
            throw BadInput(
                "'\(url.path.shown)' has a predictor without its \(JobCard.fileName) or \(RowDigests.fileName); export the model again")
        }
        name = url.path
        // The card names none if the language model was rolled back after the test.
        improvement = read.improvement ?? url.path
        runID = read.hasLanguageModel ? read.runID : nil
        card = read
        folder = place
        isFinished = read.hasLanguageModel || read.isTested
        source = .exported(export)
    }

    package var header: Job.Header { card.job }

    /// A note that it is only the best so far; nil if its improvement is finished.
    package var note: String? {
        isFinished ? nil : "note: improvement \(improvement.shown) is not finished; this is its best predictor so far, which is untested"
    }

    /// The rows that it was trained, validated or tested on.
    package func knownRows() throws -> KnownRows {
        switch source {
        case .stored(let stored):
            let inherited = try RowDigests.load(from: stored.folder.url)?.rows ?? KnownRows()
            return inherited.merging(try Job(storedAt: stored.folder.jobFile.path).rowDigests)
        case .exported(let export): return try export.knownRows()
        }
    }

    /// Records its rows in an improvement that continues it, and that may keep this predictor without having those rows.
    package func recordRows(in heir: ImprovementFolder) throws { try RowDigests(rows: try knownRows()).save(in: heir.url) }

    /// Reads its weights.
    package func predictor(cores: Cores) throws -> Predictor { try Predictor(folder: folder, cores: cores) }

    /// Reads its weights to answer with, and notes if its answers are untested or `--weights 8bit-encoders` has no effect.
    package func opened(in8Bits: Bool, environment: RunEnvironment) throws -> Predictor {
        if let note { environment.notify(note) }
        let exact = try predictor(cores: environment.cores)
        if environment.workerDevice != nil {
            environment.notify("note: the \(exact.name.shown) answers on the CPU, since --device is for language models")
        }
        guard in8Bits else { return exact }
        let rounded = exact.in8Bits()
        environment.notify(
            rounded.roundedArithmetic == nil
                ? "note: --weights 8bit-encoders has no effect on the \(exact.name.shown), which has no encoder"
                : "note: " + PrecisionInForce.noteOn8BitWeights)
        return rounded
    }

    /// Adds it to an exported folder, which holds the language model already if there is one.
    ///
    /// - Parameter opened: The result of `predictor(cores:)`.
    package func export(_ opened: Predictor, to url: URL) throws {
        let disk = SystemDisk()
        try disk.createDirectory(url)
        try opened.save(to: url.appendingPathComponent(Predictor.folderName))
        let modelRows = try RowDigests.load(from: url)?.rows ?? KnownRows()
        try RowDigests(rows: modelRows.merging(try knownRows())).save(in: url)
        if runID == nil { try card.portable.save(in: url) }
        try ExportChecksums.write(in: url, files: [JobCard.fileName], predictor: Predictor.folderName)
        var evidence = header.cardSection.text + "\n\nThe improvement was not finished, so no test has measured it."
        if case .stored(let stored) = source, let result = stored.result { evidence = result.cardSection }
        let text = """
            # The \(opened.name) of improvement \(improvement)

            It is in `\(Predictor.folderName)`. Give the folder that holds this file to Autodidact's `apply`, `eval` or `serve`, or to \
            `ImprovedModel(contentsOf:)` in Swift. It consists of: \(opened.memberNames.joined(separator: ", ")).

            \(Self.pythonAdvice(for: opened))\(Self.caveat(removesTemplate: header.columns.template?.isRemoved == true))

            \(evidence)

            """
        try disk.writeAtomically(Data(text.utf8), to: url.appendingPathComponent(runID == nil ? ModelCardFile.fileName : Self.cardName))
    }

    /// The paragraph of a card on what other programs must heed.
    package static func caveat(removesTemplate: Bool) -> String {
        let scope =
            "The figures, and any promise of `--sure`, hold only for the whole predictor as Autodidact runs it, not for a part of it or "
            + "in another program."
        guard removesTemplate else { return scope }
        return scope + " It was trained without the constant text of the logged requests, so other programs must remove that too: "
            + "see `job.columns.template` in `\(JobCard.fileName)`."
    }

    /// The paragraphs of a card on loading its encoders in Python; empty if it has none.
    private static func pythonAdvice(for predictor: Predictor) -> String {
        let items: [String] = predictor.pythonClasses.map { "- `\(Predictor.folderName)/\($0.folder)` with `\($0.name)`" }
        if items.isEmpty { return "" }
        return """
            In Python, load:

            \(items.joined(separator: "\n"))

            Do not use `pipeline("text-classification")`: it adds an untrained head, and answers at chance. Remove white space around \
            a text first. "A predictor in other programs" in Autodidact's `docs/reference/json.md` explains how logits become an answer.


            """
    }

    /// The error of a command or an option that needs a language model, for a result without one.
    static func refusal(of subject: String) -> BadInput {
        BadInput(
            "\(subject) has a predictor and no language model, which this command or one of its options needs; "
                + "name another model, or improve again without --by predictor (--weights 8bit needs one; 8bit-encoders does not)")
    }

    /// The error of `--weights 8bit-encoders` if no predictor answers.
    package static let refusalOf8BitEncoders = BadInput(
        "--weights 8bit-encoders is for predictors, and none answers with this command, model and options; "
            + "for a language model, use --weights 8bit")
}

extension RunStore {
    /// The predictor of the improvement that a name denotes; nil if it has none, and for a run.
    package func winner(named name: String) throws -> Winner? {
        let mayBeImprovement =
            try name == "last" ? !ImprovementFolder.all(in: self).isEmpty : ImprovementFolder(ifNamed: name, in: self) != nil
        guard mayBeImprovement, case .improvement(let improvement, _) = try entry(named: name) else { return nil }
        return try Winner(of: improvement)
    }
}
