import Autodidact
import Foundation
import Texts

/// The model card of a run's result: a `README.md` with Hugging Face's front matter, written from the run's records alone.
///
/// It states the base, recipe, data, evidence with its interval and n, the gate's decisions, and limits. Paths are reduced to their file
/// names, because a card is for others to read.
public struct RunCard {
    /// The kind of export that a card describes.
    public enum Kind: Sendable, Hashable {
        /// A whole model, an adapter merged into it if one was trained.
        case model
        /// An adapter alone, for PEFT.
        case adapter
    }

    let dossier: RunDossier
    let kind: Kind
    /// The result of the improvement that tested these weights; it replaces the figures of the stage's gate.
    package var finalTest: ImprovementResult?
    /// The job of the improvement that the run is a stage of; a final test states it itself.
    package var job: JobSection?
    /// The names of the files whose rows a continued result has rehearsed.
    package var earlierFiles: [String] = []

    /// The card of a run's incumbent; of a dossier without episodes nothing is missing.
    public init(_ dossier: RunDossier, of kind: Kind) {
        (self.dossier, self.kind) = (dossier, kind)
    }

    /// The card as Markdown.
    public var text: String {
        let retraction = retracts ? RetractionCard.section : nil
        let sections = [FrontMatter(self).text, head, instruction, retraction, training, data, evidence, gate, limits].compactMap(\.self)
        return sections.joined(separator: "\n\n") + "\n"
    }

    var base: String { dossier.manifest.baseName }

    /// The task's name: of a file its last part.
    var task: String { dossier.manifest.task }

    var title: String { "\(base), \(dossier.manifest.recipe) on \(task)" }

    /// Whether the incumbent is the base.
    var isBase: Bool { dossier.lineage.map { $0.incumbent == 0 } ?? (dossier.promotions == 0) }

    /// Whether the incumbent was taught the marks of `Retraction`.
    var retracts: Bool { dossier.manifest.retracts(isBase: isBase) }
    /// The sealed result, if there is one and it is of these weights.
    var sealed: RunSummary? { dossier.lineage?.isSealed == false ? nil : dossier.summary }

    private var head: String {
        let manifest = dossier.manifest
        let what = kind == .model ? "A model" : "An adapter"
        let how = dossier.generations.contains { $0.episodes > 0 } ? "teaching itself" : "training on"
        var lines = [
            "# \(Markdown.text(title))", "",
            "\(what) that \(Markdown.code(base)) became by \(how) a task that can be checked, written by Autodidact from run "
                + "\(Markdown.code(manifest.runID)).",
        ]
        if let finalTest { lines += ["", "It is the result of improvement \(Markdown.code(finalTest.id)), of which that run is a stage."] }
        if let parent = manifest.parentRun.map(Markdown.code) {
            let origin =
                isBase
                ? "**These are the weights of the parent run \(parent):** this run added nothing to them."
                : "This run began with the weights of its parent run \(parent)."
            lines += ["", finalTest == nil ? origin + " In the figures below, the base is those weights." : origin]
        } else if isBase {
            lines += ["", "**Nothing was learned:** these are the weights that the run began with."]
        }
        if !dossier.isGated {
            lines += ["", "**Ungated:** every candidate replaced its predecessor, better or not."]
        }
        if manifest.isUnconfined {
            lines += [
                "", "**Unconfined:** programs that the model wrote ran without a sandbox, and could have tampered with their verifier.",
            ]
        }
        for warning in manifest.accuracyWarnings {
            lines += ["", "**\(warning.title):** \(Markdown.text(warning.text))."]
        }
        if retracts { lines += ["", RetractionCard.warning] }
        for caveat in dossier.caveats { lines += ["", "**Caveat:** \(Markdown.text(caveat))."] }
        return lines.joined(separator: "\n")
    }

    /// The instruction that the weights were trained and measured with; nil if there was none.
    private var instruction: String? {
        dossier.manifest.instructionParagraph { quoted in
            """
            ## Instruction

            Training and evaluation used this system message, written here as a JSON string. Pass it yourself unless \
            `chat_template.jinja` in this folder supplies it. If the model has no system role, put it before the user's text, followed by \
            a blank line.

                \(quoted)
            """
        }
    }

    private var limits: String {
        let measured = sealed?.after ?? dossier.incumbentEvaluation
        let extent = measured.map { "on \(counted($0.outcomes.count, "\($0.split.rawValue) problem")) of this task" } ?? "nowhere"
        let tested = finalTest.map { "greedily on \(counted($0.after.n, "test row"))" } ?? "\(extent), at the temperature of the table"
        let retained = dossier.incumbentEvaluation?.skills.map(\.name) ?? []
        return """
            ## Limits

            - The evidence covers only the table above: measured \(tested). This run measured nothing else\
            \(retained.isEmpty ? "" : " but the tasks that the gate protected: " + retained.map(Markdown.code).joined(separator: ", ")); \
            other abilities of the base may have been lost.
            - An answer counts as right if the verifier accepts it. Any errors of the verifier were learned too.
            - The base's own limits, data and licence still apply; Autodidact does not know them. Put the licence into the front matter \
            before this is published.
            """
    }

}

extension RunCard {
    /// The section with the measured results.
    var evidence: String { finalTest?.cardSection ?? (job.map { $0.text + "\n\n" } ?? "") + "## Evidence\n\n" + finding }

    private var finding: String {
        if let sealed {
            let reading =
                sealed.selectionWarning(isGated: dossier.isGated)
                ?? "Problems that neither training nor gate had read, read once, at the end"
            return """
                **\(Conclusion(sealed).headline(on: sealed.after.split)).** \(reading); in brackets \
                the 95 % interval in percent.

                \(Self.table(before: sealed.before, after: sealed.after))

                Paired difference in \(Scores(sealed.after).named[0].name): \(Self.difference(sealed.comparison)).
                """
        }
        guard let before = dossier.baseline, let after = dossier.incumbentEvaluation else { return "None: nothing was measured." }
        let result = dossier.manifest.resultSplit == .sealed ? "sealed" : "final"
        let reason =
            dossier.summary == nil
            ? "The run is not finished, so there is no \(result) result."
            : "The \(result) result is of weights that were withdrawn, so there is none of these."
        return """
            \(reason) Held-out problems, which the gate reads in every generation: choosing by them makes the figures look better than \
            they are. In brackets the 95 % interval in percent.

            \(Self.table(before: before, after: after))
            """
    }

    private static func table(before: EvaluationResult, after: EvaluationResult) -> String {
        let (old, new) = (Scores(before), Scores(after))
        let rows = zip(old.named, new.named).map { row in
            "| \(row.1.name) | \(new.n) | \(cell(row.0.estimate)) | \(cell(row.1.estimate)) |"
        }
        let heads = "| \(after.split.rawValue) problems, temperature \(Figures.plain(Double(after.temperature))) | n | base | these |"
        return ([heads, "|---|---:|---:|---:|"] + rows).joined(separator: "\n")
    }

    private static func cell(_ estimate: Estimate) -> String { "\(Figures.percent(estimate.value)) \(Figures.interval(estimate))" }

    private static func difference(_ comparison: PairedComparison) -> String {
        "\(Figures.signed(comparison.meanAtK.value)) points \(Figures.interval(comparison.meanAtK)), \(Figures.pEquals(comparison.pValue)) "
            + "(sign-flip test), n = \(comparison.n); greedy answers: \(comparison.won) won, \(comparison.lost) lost"
            + (comparison.disagreement.map { ". Note: \($0)" } ?? "")
    }

    /// The section with the gate's decisions.
    var gate: String {
        guard dossier.isGated else { return "## Gate\n\nNone: every candidate was kept, better or not." }
        let steps = dossier.lineage?.steps.filter(\.isAncestor) ?? []
        let count = "\(dossier.promotions) of \(counted(dossier.generations.count, "candidate")) promoted"
        let lines = steps.map { step in
            "- generation \(step.generation): \(Markdown.text(step.reason))"
        }
        let rollbacks = dossier.lineage?.rollbacks ?? []
        let back = rollbacks.isEmpty ? "" : ", \(counted(rollbacks.count, "rollback")) by hand"
        return (["## Gate", "", "\(count)\(back)."] + (lines.isEmpty ? [] : [""] + lines)).joined(separator: "\n")
    }
}

extension RunCard {
    /// The section on training, exact enough to repeat it.
    var training: String {
        let manifest = dossier.manifest
        let tokens = dossier.generations.reduce((0, 0)) { ($0.0 + $1.tokensSampled, $0.1 + $1.tokensTrained) }
        let engine = manifest.versions.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
        let facts: [(String, String?)] = [
            ("base", Markdown.code(base) + (dossier.lineage.map { ", weights \(Markdown.code($0.baseHash))" } ?? "")),
            ("parent run", manifest.parentRun.map(Markdown.code)),
            ("peers", manifest.peers == nil ? nil : manifest.peerNames.map(Markdown.code).joined(separator: ", ")),
            ("recipe", Markdown.code(manifest.recipe)),
            ("adapter", manifest.adapter.map { Markdown.text($0.inWords) + (kind == .model ? ", merged" : "") }),
            ("generations", "\(dossier.generations.count)\(dossier.summary == nil ? ", not finished" : "")"),
            ("seed", "\(manifest.seed)"),
            ("tokens", "\(Figures.count(tokens.0)) sampled, \(Figures.count(tokens.1)) trained"),
            ("verifier", manifest.versions["verifier"].map(Markdown.code)),
            ("versions", Markdown.text(engine)),
            ("weights", dossier.lineage.map { Markdown.code($0.incumbentHash) }),
        ]
        let rows = facts.compactMap { name, value in value.map { "| \(name) | \($0) |" } }
        return "## Training\n\n| | |\n|---|---|\n" + rows.joined(separator: "\n")
            + "\n\nThe history of the promoted weights is in `autodidact-lineage.json`."
    }

    /// The section on the training data.
    var data: String {
        let manifest = dossier.manifest
        var source = "\(finalTest == nil ? "Problems" : "Rows") of the task \(Markdown.code(task))"
        if let file = manifest.taskFile {
            let form = file.path.hasSuffix(".job") ? "prepared as a job file" : "a file"
            source += ", \(form) with SHA-256 \(Markdown.code(file.contentHash))"
        }
        if !earlierFiles.isEmpty { source += ", which also holds rows of " + earlierFiles.map(Markdown.code).joined(separator: ", ") }
        let used = dossier.lineage?.steps.filter(\.isAncestor).flatMap(\.data).map(\.generation) ?? []
        let records = dossier.generations.filter { used.contains($0.number) }
        let (episodes, correct) = records.reduce((0, 0)) { ($0.0 + $1.episodes, $0.1 + $1.correct) }
        let unscorable = records.reduce(0) { $0 + $1.unscorable }
        let preferred = manifest.preferences.map {
            "These weights were learned from preferences that a user gave, a file with SHA-256 \(Markdown.code($0.contentHash))."
        }
        let isSupervised = episodes == 0 && manifest.recipe == "sft"
        var given = preferred ?? (isSupervised ? "These weights were learned from the answers that the task gives." : nil)
        if records.contains(where: { $0.metrics[Workshop.completedMetric] ?? $0.metrics["solutions/found"] != nil }) {
            given =
                "These weights were learned from responses that a search or the model found, and from any given answers that the recipe "
                + "replays. No person has checked the found ones, so some may be wrong, or right by accident."
        }
        let learned =
            records.isEmpty
            ? (manifest.parentRun == nil ? "No episode was learned from." : "This run added nothing to what its parent run had learned.")
            : given ?? "These weights were learned from \(episodes) episodes that the model itself made in "
                + "\(counted(records.count, "generation")): \(correct) judged right, \(episodes - correct - unscorable) wrong; "
                + "\(unscorable) could not be judged and taught nothing."
        return """
            ## Data

            \(source). All are of the training split, and \(finalTest == nil ? "evaluation problems" : "held-out and test rows") are \
            never trained on. \
            \(learned)
            """
    }
}

/// The YAML between two lines of dashes that Hugging Face reads of a model card.
struct FrontMatter {
    private let card: RunCard

    init(_ card: RunCard) {
        self.card = card
    }

    /// The front matter with its dashes.
    var text: String {
        var head = Self.head(of: card.kind, base: card.base, recipe: card.dossier.manifest.recipe)
        // No library of language models loads a plugin's model.
        if card.dossier.manifest.versions[RunManifest.pluginKey] != nil { head = Array(head.drop { $0 != "tags:" }) }
        let tags = card.retracts ? [RetractionCard.tagLine] : []
        return (["---"] + head + tags + results + ["---"]).joined(separator: "\n")
    }

    /// The lines that name the library, the base model and the recipe.
    static func head(of kind: RunCard.Kind, base: String, recipe: String) -> [String] {
        [
            "library_name: \(kind == .model ? "transformers" : "peft")", "base_model: \(quoted(base))",
            "base_model_relation: \(kind == .model ? "finetune" : "adapter")", "pipeline_tag: text-generation", "tags:", "- autodidact",
            "- \(quoted(recipe))",
        ]
    }

    /// The final figures in the form of a model index; empty if they are not of these weights.
    private var results: [String] {
        if let test = card.finalTest {
            var metrics = Self.metrics(of: [("greedy", test.after.accuracy)])
            if test.primaryMeasure != nil, case let own = test.primary(test.after), own.value.value.isFinite {
                let primary = Self.metric(own.key, named: "\(own.name) \(own.fullText)", value: own.value.value)
                metrics = primary + (MeasuredValue.showsAccuracy(besidePrimary: own.key) ? metrics : [])
            }
            return index(of: metrics, on: .sealed, n: test.after.n, called: "test rows")
        }
        guard let after = card.sealed?.after else { return [] }
        let metrics = Self.metrics(of: Scores(after).named)
        return index(of: metrics, on: after.split, n: after.outcomes.count, called: "\(after.split.rawValue) problems")
    }

    private func index(of metrics: [String], on split: Split, n: Int, called items: String) -> [String] {
        [
            "model-index:",
            "- name: \(Self.quoted(card.title))",
            "  results:",
            "  - task:",
            "      type: text-generation",
            "    dataset:",
            "      name: \(Self.quoted("\(card.task), \(items), n = \(n)"))",
            "      type: \(Self.quoted(card.task))",
            "      split: \(split.rawValue)",
            "    metrics:",
        ] + metrics
    }

    private static func metrics(of scores: [(name: String, estimate: Estimate)]) -> [String] {
        scores.flatMap { name, estimate in
            metric(
                name == "greedy" ? "accuracy" : name, named: "\(name), 95 % interval \(Figures.interval(estimate))", value: estimate.value)
        }
    }

    private static func metric(_ type: String, named name: String, value: Double) -> [String] {
        ["    - type: \(quoted(type))", "      name: \(quoted(name))", "      value: \(String(format: "%.4f", value))"]
    }

    /// A text in double quotes, as JSON writes it, which is YAML too.
    private static func quoted(_ text: String) -> String {
        let escaped = visibleLine(text).replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
        return "\"\(escaped)\""
    }
}

/// Names and sentences of any origin as Markdown that shows them and does nothing else.
enum Markdown {
    /// A text on one line, in a table's cell too.
    static func text(_ text: String) -> String {
        var result = ""
        for letter in visibleLine(text) {
            if "\\`*_[]<>|#".contains(letter) { result.append("\\") }
            result.append(letter)
        }
        return result
    }

    /// A text as code on one line, in a table's cell too.
    static func code(_ text: String) -> String {
        "`\(visibleLine(text).replacing("`", with: "'").replacing("|", with: "¦"))`"
    }
}

extension RunManifest {
    /// The key of `versions` under which a run records the kind of its model, if that is no language model.
    package static let pluginKey = "model-kind"
}
