import Autodidact
import Composition
import Foundation
import Reports
import Systems
import TaskLibrary
import Texts

extension Advice {

    /// Advice after a run whose model solved none of the sealed problems; its recipe and task may be of another version's catalogue.
    static func nothingSolved(_ manifest: RunManifest) -> String {
        if StatedSettings(manifest)?.judging?.enabled == true {
            return "no judgement was right, so the model has probably not learned their form; give the run more --time, or take a "
                + "stronger model"
        }
        let level = "take easier problems (--level 1), another task or another model"
        let eval = "; 'autodidact eval' measures a model's accuracy"
        let recipe = RecipeCatalogue.known.first { $0.card.slug == manifest.recipe }
        let asksTwice = recipe.map { Self.asksTwice($0) } ?? false
        if let file = manifest.taskFile {
            return nothingAccepted(file) + (asksTwice ? "; \(twice(manifest.recipe)), and the second answer counts" : "")
        }
        guard asksTwice else { return level + eval }
        guard manifest.model == RunRequest.defaultModel, !revisedTasks.contains(manifest.task) else {
            return "\(twice(manifest.recipe)), and the second answer counts: take a model that knows such requests, or "
                + "a recipe of one answer, such as \(RunRequest.defaultRecipe); or \(level)"
        }
        return "\(twice(manifest.recipe)), and '\(manifest.model)' has learned second answers only at "
            + "\(revisedTasks.joined(separator: ", ")): \(remedy)"
    }

    private static func asksTwice(_ recipe: any Recipe.Type) -> Bool {
        func made<R: Recipe>(_ type: R.Type) -> any Recipe { R(settings: R.Settings()) }
        return TaskCatalogue.families.contains { recipe.card.misfits(with: $0.card).isEmpty && asksTwice(made(recipe), at: $0) }
    }
}

extension Advice {
    /// Advice after a run that promoted nothing: the first cause that its record supports, with a remedy.
    static func nothingLearned(_ summary: RunSummary, _ records: [GenerationRecord], _ manifest: RunManifest) -> String {
        let course = TrainingCourse(records)
        if 2 * course.cutOff >= course.responses, course.cutOff > 0, let room = room(of: manifest) {
            if let advice = cutByContext(summary.before) { return advice }
            return cutOff("\(course.cutOff) of \(counted(course.responses, "training response"))", at: room)
                + (manifest.taskFile?.harness?.agent == nil ? "" : ownLimit)
        }
        // Given answers can teach a candidate problems that the base never solved.
        let hasGained = records.contains { $0.decision.comparison.meanAtK.value > 0 }
        if summary.solvedNothing && course.right == 0 && !hasGained { return nothingSolved(manifest) }
        let right = summary.before.meanAtK().value
        return right >= leastRight ? nothingWrong(right, manifest) : nothingPromoted(records, manifest)
    }

    /// The remedies for a run that is expected to take an hour or more; nil for other runs.
    static func timeLimit(for manifest: RunManifest, seconds: Double) -> String? {
        guard seconds >= 3600 else { return nil }
        // A vote cannot be fitted to a time limit.
        let option = manifest.votedBy == nil ? "; --time 20m fits it to a time limit" : ""
        guard let file = manifest.taskFile else { return option }
        let harness = (file.harness?.options ?? []).map { CommandPlaces.option($0.name, $0.value) }.joined()
        let model = manifest.model.shellWord
        return option + "; 'autodidact improve \(file.path.shellWord + harness) --model \(model) --time 20m' chooses a recipe for you"
    }

    /// A base that is right so often leaves next to nothing to learn, and less to prove.
    private static let leastRight = 0.98

    /// Advice for a base without a correct response; nil if truncation is not the cause.
    static func cutOff(_ baseline: EvaluationResult, _ manifest: RunManifest) -> String? {
        room(of: manifest).flatMap { cutOff(baseline, at: $0, takesLimit: true) }
    }

    private static func cutOff(_ responses: String, at room: Int) -> String {
        "\(responses) were cut off at the limit of \(counted(room, "token")), before their end; allow more with --maximum-tokens"
    }

    /// The most tokens of a response to a task file; nil for a built-in task, which fixes its own.
    private static func room(of manifest: RunManifest) -> Int? {
        guard manifest.taskFile != nil else { return nil }
        let stated = StatedSettings(manifest)?.maximumTokens ?? 0
        return stated > 0 ? stated : JSONLTask.defaultMaximumTokens
    }

    /// The way to get more held-out problems; a file may have no more.
    private static func moreHeldOut(than count: Int, _ manifest: RunManifest) -> String {
        let isUsedUp = manifest.taskFile != nil && count < StatedSettings(manifest)?.evaluation?.problems ?? 0
        return isUsedUp ? "more rows in the file, of which a tenth are held out" : "--set evaluation.problems=N"
    }

    /// Advice for a base that is nearly always right; a verifier that accepts everything looks the same.
    private static func nothingWrong(_ right: Double, _ manifest: RunManifest) -> String {
        let finding =
            "the base is right already (\(Figures.percent(right)) on the \(manifest.resultSplit.rawValue) problems), so there is "
            + "\(right < 1 ? "little" : "nothing") to learn"
        guard let file = manifest.taskFile else { return finding + "; take harder problems (--level), another task or a smaller model" }
        if file.harness != nil { return finding + "; take harder goals, or read in the report whether wrong episodes are judged right" }
        return finding
            + "; take harder problems, or see whether verifier \(file.verifier.shown) rejects wrong answers: \(file.checkCommand())"
    }

    /// Advice by the largest loss of drafts, if a run wrote problems and kept none; nil for any other run.
    private static func nothingWritten(_ records: [GenerationRecord]) -> String? {
        func count(_ name: String) -> Double { records.reduce(0) { $0 + ($1.metrics["written/" + name] ?? 0) } }
        guard count("drafts") > 0, count("kept") == 0 else { return nil }
        let remedies = [
            "unanswered":
                "got no answer: allow longer responses (--maximum-tokens), sample them at a lower temperature, or take a stronger model",
            "invalid": "were invalid: the writer needs more lessons, or a stronger model that knows the task",
            "repeated": "were repeated: the writer needs fewer lessons or a higher temperature",
        ]
        let largest = remedies.max { (count($0.key), $0.key) < (count($1.key), $1.key) }
        return largest.map { "no written problem was kept. The largest share \($0.value)" }
    }

    /// Advice for a run that kept no candidate, so that only the base could be exported.
    private static func nothingPromoted(_ records: [GenerationRecord], _ manifest: RunManifest) -> String {
        let only = "there is only the base, and no new model to export; "
        let refused = records.compactMap { record in record.decision.checks.first { !$0.isPassed } }
        if manifest.hasNotes, records.allSatisfy({ $0.candidateHash == $0.incumbentHash }) {
            return "there are no new notes: no candidate was ahead on the training problems, or none was usable; try a stronger --teacher"
        }
        if let advice = nothingWritten(records) { return only + advice }
        if !records.isEmpty, records.allSatisfy({ $0.candidateHash == $0.incumbentHash }) {
            if records.last?.companions?.contains(where: { $0.role == Companion.criticRole }) == true {
                return "the policy is unchanged, and the run has a critic: use it with --solver rerank --critic "
                    + "\(manifest.runID.shellWord), or export it with --role critic"
            }
            return only + "no generation changed the weights: the responses to a problem were right or wrong alike, or none was chosen to "
                + "learn from. Take problems of which the model solves some and not others, or another recipe ('autodidact recipes')"
        }
        if !refused.isEmpty, refused.count == records.count, refused.allSatisfy({ $0.stage != .target }) {
            let names = refused.reduce(into: [String]()) { if !$0.contains($1.name) { $0.append($1.name) } }
            return only
                + "each candidate was refused for safety or forgetting (\(names.joined(separator: ", ").shown)), whatever it "
                + "gained; the report says why"
        }
        let hasLevels = TaskCatalogue.cards.contains { $0.slug == manifest.task && $0.levels.count > 1 }
        let others = "\(hasLevels ? "other problems (--level), " : "")another recipe ('autodidact recipes')"
        let best = records.map { $0.decision.comparison }.max { $0.meanAtK.value < $1.meanAtK.value }
        if let best, best.meanAtK.value <= 0 {
            return only + "no candidate was better than the base on the held-out problems. Try more generations (--generations), \(others)"
        }
        if let best, best.meanAtK.low > 0, best.lost > best.won {
            return only
                + "the best candidate gained \(Figures.signed(best.meanAtK.value)) points in samples, but lost greedy answers "
                + "(\(best.won) won, \(best.lost) lost). If you sample answers, --set gate.greedyLevel=0 keeps such candidates; if not, "
                + "try \(others)"
        }
        let gain = best.map {
            "the best candidate's \(Figures.signed($0.meanAtK.value)) points on \(counted($0.n, "problem")) prove no gain. "
        }
        return only + (gain ?? "the report says why each candidate was refused. ")
            + "Try more generations (--generations), \(others), or more held-out problems, on which smaller gains show "
            + "(\(moreHeldOut(than: best?.n ?? .max, manifest)))"
    }
}

/// Settings from a manifest; those that an earlier version did not record had their defaults.
private struct StatedSettings: Decodable {
    let maximumTokens: Int?
    let evaluation: Evaluation?
    let judging: Judging?

    struct Evaluation: Decodable { let problems: Int? }
    struct Judging: Decodable { let enabled: Bool? }

    /// Nil if the settings cannot be decoded; resuming the run reports that error.
    init?(_ manifest: RunManifest) {
        guard let stated = try? JSONDecoder().decode(Self.self, from: Data(manifest.settings.utf8)) else { return nil }
        self = stated
    }
}

/// Counts of a run's training responses over all generations.
private struct TrainingCourse {
    var responses = 0
    /// How many were judged right.
    var right = 0
    /// How many had not ended at their limit of tokens.
    var cutOff = 0

    init(_ records: [GenerationRecord]) {
        for record in records {
            responses += record.episodes
            right += record.correct
            cutOff += Int((Double(record.episodes) * (record.metrics["completions/clipped_ratio"] ?? 0)).rounded())
        }
    }
}

extension Advice {

    /// Advice after a run on a file without a correct response, which has two causes that look alike.
    ///
    /// The way to distinguish them depends on the verifier: a model or a program may judge rows that have no answer to try it with.
    static func nothingAccepted(_ file: TaskFile) -> String {
        if file.harness != nil {
            return "no episode succeeded, and a run learns only from some that do: read them in the report; raise --max-turns if they "
                + "were not over, give some rows a recorded 'episode' and run sft first, or take another model"
        }
        let card = (VerifierName(file.verifier)?.kind ?? CommandRowVerifier.self).card
        let verdicts = card.judge == .rules ? "" : "; the run's report shows its verdicts on some responses"
        return "either the problems are too hard for the model, or verifier \(file.verifier.shown) accepts nothing: "
            + "\(file.checkCommand()) \(card.check)\(verdicts). If it is the model, take easier problems or another; "
            + "'autodidact eval' measures a model's accuracy"
    }
}
