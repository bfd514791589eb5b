import Autodidact
import Composition
import Foundation
import Reports
import Systems
import TaskLibrary
import Texts

/// What may be done where a model does not know what a run asks of it.
enum Advice {
    /// Said before the work: the base model was never taught what the recipe asks for on this task; nil where nothing is known against it.
    static func beforehand(recipe: any Recipe, task: any TaskFamily, model: String) -> String? {
        guard model == RunRequest.defaultModel, asksTwice(recipe, at: task), !revisedTasks.contains(task.card.slug) else { return nil }
        return "\(twice(type(of: recipe).card.slug)), and '\(model)' has learned second answers only at "
            + "\(revisedTasks.joined(separator: ", ")); at '\(task.card.slug)' it may solve nothing: \(remedy)"
    }

    /// Said after a run whose model solved none of the sealed problems; its recipe and task may be of another version's catalogue.
    static func nothingSolved(_ manifest: RunManifest) -> String {
        let level = "take easier problems (--level 1), another task or another model"
        let eval = "; 'autodidact eval' says what a model solves"
        let recipe = RecipeCatalogue.all.first { $0.card.slug == manifest.recipe }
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

    private static func twice(_ recipe: String) -> String { "recipe '\(recipe)' asks for a second answer" }

    private static var remedy: String {
        "take " + revisedTasks.map { "--task \($0)" }.joined(separator: " or ") + ", or a recipe of one answer, such as "
            + RunRequest.defaultRecipe
    }

    /// The tasks whose second answers the base model has seen.
    private static var revisedTasks: [String] {
        PretrainingPlan().mixture.filter { $0.form == .revision }.reduce(into: []) { if !$0.contains($1.task) { $0.append($1.task) } }
    }

    /// Whether a recipe makes a task of one turn into one of several.
    private static func asksTwice(_ recipe: any Recipe, at task: any TaskFamily) -> Bool {
        recipe.usage(of: task).maximumTurns > task.card.maximumTurns
    }

    private static func asksTwice(_ recipe: any Recipe.Type) -> Bool {
        func made<R: Recipe>(_ type: R.Type) -> any Recipe { R(settings: R.Settings()) }
        return TaskCatalogue.families.contains { recipe.card.misfits(with: $0.card).isEmpty && asksTwice(made(recipe), at: $0) }
    }
}

extension ComposedRun {
    /// What speaks against the run: what its model, of which the card states these tasks, was not taught; nil where nothing is known to.
    func advice(model: String, taught: [String]) -> String? {
        Advice.untaught(task: family, model: model, taught: taught) ?? Advice.beforehand(recipe: recipe, task: family, model: model)
    }

    /// What people should know before the run: what its files leave out, and what its model was not taught; nil where nothing is.
    func notes(model: String, taught: [String]) -> String? {
        let notes = [fileNote, advice(model: model, taught: taught).map { "note: " + $0 }].compactMap(\.self)
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }

    /// What the files of task and preferences leave out; nil where nothing is.
    var fileNote: String? {
        let unlike = preferences.flatMap { Advice.unlike($0, task: family) }.map { "note: " + $0 }
        let notes = [task.note, preferences?.note, unlike].compactMap(\.self)
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }
}

extension Advice {
    /// Said after a run that promoted nothing: the first cause that its record bears out, and what may be done about it.
    static func nothingLearned(_ summary: RunSummary, _ records: [GenerationRecord], _ manifest: RunManifest) -> String {
        let course = TrainingCourse(records)
        if 2 * course.cutOff >= course.responses, course.cutOff > 0, let room = room(of: manifest) {
            if let advice = cutByContext(summary.before) { return advice }
            return cutOff("\(course.cutOff) of \(counted(course.responses, "training response"))", at: room)
        }
        // Given answers can teach a candidate what the base never solved.
        let hasGained = records.contains { $0.decision.comparison.meanAtK.value > 0 }
        if summary.solvedNothing && course.right == 0 && !hasGained { return nothingSolved(manifest) }
        let right = summary.before.meanAtK().value
        return right >= leastRight ? nothingWrong(right, manifest) : nothingPromoted(records, manifest)
    }

    /// A pointer to `improve` for a run on a task file that is expected to take an hour or more; nil for other runs.
    static func timeLimit(for manifest: RunManifest, seconds: Double) -> String? {
        guard seconds >= 3600, let file = manifest.taskFile else { return nil }
        return
            "; for a result within a time limit: 'autodidact improve \(file.path.shellWord) --model \(manifest.model.shellWord) --time 20m'"
    }

    /// A base that is right so often leaves next to nothing to learn, and less to prove.
    private static let leastRight = 0.98

    /// Said of a base of which no response was judged right; nil where it is not for a want of tokens.
    static func cutOff(_ baseline: EvaluationResult, _ manifest: RunManifest) -> String? {
        room(of: manifest).flatMap { cutOff(baseline, at: $0, takesLimit: true) }
    }

    /// Said after an evaluation of which many responses had not ended at their limit of tokens; nil where few had not.
    ///
    /// - Parameters:
    ///   - maximumTokens: That limit.
    ///   - takesLimit: Whether another one can be given: tasks that come with Autodidact state theirs, for models of this machine.
    static func cutOff(_ result: EvaluationResult, at maximumTokens: Int, takesLimit: Bool) -> String? {
        let responses = result.responses
        guard let cutOff = result.cutOff, cutOff > 0, cutOff * (takesLimit ? 10 : 2) >= responses else { return nil }
        if let advice = cutByContext(result) { return advice }
        let finding =
            "\(cutOff) of \(counted(responses, "response")) were cut off at the limit of \(counted(maximumTokens, "token")), which a model "
            + "that thinks first may use up before it answers"
        return finding + (takesLimit ? "; allow more with --maximum-tokens" : "")
    }

    /// Said if the model's context has cut off most of the responses that did not end; nil otherwise.
    private static func cutByContext(_ result: EvaluationResult) -> String? {
        guard let count = result.cutByContext, 2 * count >= result.cutOff ?? 0 else { return nil }
        return "\(count) of \(counted(result.responses, "response")) were cut off at the end of the model's context, which their prompts "
            + "nearly fill; shorten the prompts, or take a model with a longer context"
    }

    private static func cutOff(_ responses: String, at room: Int) -> String {
        "\(responses) were cut off at the limit of \(counted(room, "token")), before their end; allow more with --maximum-tokens"
    }

    /// The most tokens of a response to a task from a file; nil for a task that comes with Autodidact, which states its own.
    private static func room(of manifest: RunManifest) -> Int? {
        guard manifest.taskFile != nil else { return nil }
        let stated = StatedSettings(manifest)?.maximumTokens ?? 0
        return stated > 0 ? stated : JSONLTask.defaultMaximumTokens
    }

    /// How a run gets more held-out problems than it was evaluated on: a file may have no more.
    private static func moreHeldOut(than count: Int, _ manifest: RunManifest) -> String {
        let isUsedUp = manifest.taskFile != nil && count < StatedSettings(manifest)?.evaluation?.problems ?? 0
        return isUsedUp ? "more rows in the file, of which a tenth are held out" : "--set evaluation.problems=N"
    }

    /// Where the base was right always, there is nothing to learn; a verifier that accepts everything looks the same from here.
    private static func nothingWrong(_ right: Double, _ manifest: RunManifest) -> String {
        let finding =
            "the base is right already (\(Figures.percent(right)) on the \(manifest.resultSplit.rawValue) problems), so there is "
            + "\(right < 1 ? "little" : "nothing") to learn"
        guard let file = manifest.taskFile else { return finding + "; take harder problems (--level), another task or a smaller model" }
        return finding
            + "; take harder problems, or see whether verifier \(file.verifier.shown) refuses what is wrong: \(file.checkCommand())"
    }

    /// Where no candidate was kept, so that only the base could be exported.
    private static func nothingPromoted(_ records: [GenerationRecord], _ manifest: RunManifest) -> String {
        let only = "there is only the base, and nothing to export; "
        let refused = records.compactMap { record in record.decision.checks.first { !$0.isPassed } }
        if !records.isEmpty, records.allSatisfy({ $0.candidateHash == $0.incumbentHash }) {
            return only + "no generation changed the weights: the responses to a problem were right or wrong alike, or none was chosen to "
                + "learn from. Take problems of which the model solves some and not others, or another recipe ('autodidact recipes')"
        }
        if !refused.isEmpty, refused.count == records.count, refused.allSatisfy({ $0.stage != .target }) {
            let names = refused.reduce(into: [String]()) { if !$0.contains($1.name) { $0.append($1.name) } }
            return only
                + "each candidate was refused for its safety or what it forgot (\(names.joined(separator: ", ").shown)), whatever it "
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

/// What a manifest's settings say; those of an earlier version may lack some, and then it was the default.
private struct StatedSettings: Decodable {
    let maximumTokens: Int?
    let evaluation: Evaluation?

    struct Evaluation: Decodable { let problems: Int? }

    /// Nil where the settings cannot be read: whatever goes on with the run says so.
    init?(_ manifest: RunManifest) {
        guard let stated = try? JSONDecoder().decode(Self.self, from: Data(manifest.settings.utf8)) else { return nil }
        self = stated
    }
}

/// What the training responses of a run were, all generations together.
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
    /// Said before the work: the tasks that a model's card states do not have this one among them; nil where they do, or none is stated.
    ///
    /// The prompts of a task that comes with Autodidact begin with its name, so that rows of a file may have a form that the model knows.
    static func untaught(task: any TaskFamily, model: String, taught: [String]) -> String? {
        guard !taught.isEmpty, !TaskCatalogue.slugs(in: task.card.slug).allSatisfy(taught.contains) else { return nil }
        let known = "'\(model.shown)' was taught \(taught.joined(separator: ", ").shown), and knows no other task"
        guard let own = task as? JSONLTask else {
            return "\(known): at '\(task.card.slug)' it will hardly solve anything; take one of these, or a model that knows it"
        }
        let strange = own.problems.count { row in !taught.contains { row.problem.prompt.hasPrefix($0 + " ") } }
        guard strange > 0 else {
            let open = own.problems.count { !$0.problem.prompt.hasSuffix("\n") }
            guard open > 0 else { return nil }
            return "the prompts that '\(model.shown)' was taught end with a line break, and \(open) of \(own.problems.count) in "
                + "\(own.file.shown) do not, so that it solves far fewer; end each with one: \\n in JSON, a line break within quotes in CSV"
        }
        return "\(known): of \(counted(own.problems.count, "prompt")) in \(own.file.shown), \(strange) "
            + "\(strange == 1 ? "is" : "are") of a form that it has never seen and will hardly solve; take a model of general "
            + "knowledge, such as --model Qwen/Qwen3-0.6B"
    }

    /// Said before the work: that most prompts of preferences are not written as those of the task, by which the gate measures what they
    /// taught; nil where they are.
    static func unlike(_ preferences: OpenedPreferences, task: any TaskFamily) -> String? {
        let prompts = preferences.content.preferences.map(\.question.prompt), file = preferences.content.file.shown
        func most(_ count: Int, of all: Int) -> Bool { 2 * count > all }
        guard let own = task as? JSONLTask else {
            let slugs = TaskCatalogue.slugs(in: task.card.slug)
            let strange = prompts.count { prompt in !slugs.contains { prompt.hasPrefix($0 + " ") } }
            guard most(strange, of: prompts.count) else { return nil }
            return "the gate measures task '\(task.card.slug)', and \(strange) of \(prompts.count) prompts in \(file) are not of its "
                + "form; name the task that they go with by --task"
        }
        let open = prompts.count { !$0.hasSuffix("\n") }
        guard most(open, of: prompts.count), most(own.problems.count { $0.problem.prompt.hasSuffix("\n") }, of: own.problems.count)
        else { return nil }
        return "the prompts of \(own.file.shown) end with a line break, and \(open) of \(prompts.count) in \(file) do not, so that the "
            + "gate may see little of what they teach; end each with one: \\n in JSON, a line break within quotes in CSV"
    }

    /// Said before a run on a file of which a model solved nothing.
    ///
    /// - Parameter accepts: Whether the verifier was seen to accept a response.
    static func nothingToLearnFrom(verifier: String, accepts: Bool) -> String {
        "no sample was judged right, and a run learns only from some that are: this model would learn nothing here. "
            + "Take easier problems, or a model that solves some of them"
            + (accepts ? "" : "; or verifier \(verifier.shown) accepts nothing: state a solution in a row, and see whether it does")
    }

    /// What a model said where nothing was right, beside what would have been: often it knows the answer, and says more than that.
    static func wrongExample(_ result: EvaluationResult, _ greedy: [Episode], of family: any TaskFamily) -> String? {
        guard result.meanAtK().value == 0, let episode = greedy.first, !greedy.contains(where: \.verdict.isCorrect) else { return nil }
        func short(_ text: String) -> String { String(text.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(100)).shown }
        var right = ""
        if let task = family as? JSONLTask, task.rowVerifier is AnswerVerifier {
            right = "; right would be '\(short(episode.problem.reference))'"
            // Numbers and letters stand in many a wrong response.
            let told = greedy.filter { episode in
                let answer = episode.problem.reference
                return answer.count { $0.isLetter } > 2 && episode.response.range(of: answer, options: .caseInsensitive) != nil
            }
            if let episode = told.first {
                return "no response was right, but \(told.count) of \(greedy.count) have the answer among other words, as that to "
                    + "'\(short(episode.problem.prompt))' has '\(short(episode.problem.reference))': ask in the prompts for "
                    + "'The answer is …' and take --verifier answer; --responses FILE lists them"
            }
        }
        return "no response was right; to '\(short(episode.problem.prompt))' the model says '\(short(episode.response))'\(right)"
    }

    /// Said after a run on a file of which no response was judged right: two causes that look alike from here.
    ///
    /// What tells them apart depends on the verifier: a model or a program may judge rows that state no answer to try it with.
    static func nothingAccepted(_ file: TaskFile) -> String {
        let card = (VerifierName(file.verifier)?.kind ?? CommandRowVerifier.self).card
        let verdicts = card.judge == .rules ? "" : "; the run's report shows what it says of some responses"
        return "either the problems are too hard for the model, or verifier \(file.verifier.shown) accepts nothing: "
            + "\(file.checkCommand()) \(card.check)\(verdicts). If it is the model, take easier problems or another; "
            + "'autodidact eval' says what a model solves"
    }
}

/// What a person should know at once of what a run has come upon, besides its course.
enum Notice {
    /// The line about an event; nil for most.
    ///
    /// - Parameter advice: What may be done where the model solves nothing.
    static func line(on event: LoopEvent, advice: String?) -> String? {
        switch event {
        case .verdictMissing(let phase, let cause):
            "warning: a response could not be judged: \(cause.shown); \(phase == .evaluate ? "an evaluation" : "a generation") of which "
                + "more than 2 % cannot, and five or more, ends the work"
        case .baseline(let result) where result.outcomes.allSatisfy { $0.correct == 0 && $0.greedy != true }:
            "note: no response of the base to the held-out problems was judged right" + (advice.map { "; \($0)" } ?? "")
        case .generationCommitted(let record): mismatch(in: record.metrics)
        default: nil
        }
    }

    /// How far a service's sampler and trainer were apart; nil for a model that is not at one.
    private static func mismatch(in metrics: [String: Double]) -> String? {
        guard let mean = metrics["mismatch/mean"], let largest = metrics["mismatch/largest"], let k3 = metrics["mismatch/k3"] else {
            return nil
        }
        return "sampler and trainer of the service: mean |Δ| \(Figures.plain(mean)), largest \(Figures.plain(largest)), "
            + "k3 \(Figures.plain(k3)) nats"
    }
}

/// Faults of a file that have one cause: what their messages say is the same but for numbers and what is quoted.
struct FaultCause {
    /// The lines, in order.
    private(set) var lines: [Int]
    /// The message of the first.
    let message: String

    private static let shownLines = 5

    /// The causes in the order of their first lines.
    static func all(of faults: [(line: Int, message: String)]) -> [FaultCause] {
        var causes: [FaultCause] = []
        var places: [String: Int] = [:]
        for fault in faults {
            let form = form(of: fault.message)
            if let place = places[form] {
                causes[place].lines.append(fault.line)
            } else {
                places[form] = causes.count
                causes.append(FaultCause(lines: [fault.line], message: fault.message))
            }
        }
        return causes
    }

    /// The first line with its message, then how many more there are and where the next ones stand.
    func text(file: String, unit: RowUnit = .line) -> String {
        let others = lines.dropFirst()
        guard let first = lines.first else { return "" }
        let shown = others.prefix(Self.shownLines).map(String.init).joined(separator: ", ")
        let more = others.count > Self.shownLines ? ", …" : ""
        return "\(unit.place(first, in: file)): \(message)"
            + (others.isEmpty ? "" : " (and \(counted(others.count, unit.rawValue)) like it: \(shown)\(more))")
    }

    /// A message without its numbers and without what stands between single quotes.
    private static func form(of message: String) -> String {
        let parts = message.split(separator: "'", omittingEmptySubsequences: false)
        // Quotes come in pairs; an odd one is an apostrophe, and the text stays whole.
        let isPaired = parts.count % 2 == 1
        let kept = isPaired ? parts.enumerated().filter { $0.offset % 2 == 0 }.map(\.element).joined(separator: "'") : message
        return kept.filter { !$0.isNumber }
    }
}
