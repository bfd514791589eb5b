package import Autodidact
import Foundation
import TaskLibrary
import Texts

/// Diagnoses and remedies for a model that solves little or nothing of its task.
package enum Advice {
    /// The tasks on which `seedling` was pretrained to revise its answer; a test compares them with the pretraining plan.
    package static let revisedTasks = ["arithmetic"]

    /// A warning before a run that `seedling` was not pretrained for the recipe's second attempts on this task; nil otherwise.
    package static func beforehand(recipe: any Recipe, task: any TaskFamily, model: String) -> String? {
        guard model == RunRequest.defaultModel, asksTwice(recipe, at: task), !revisedTasks.contains(task.card.slug) else { return nil }
        return "\(twice(type(of: recipe).card.slug)), and '\(model)' has learned second answers only at "
            + "\(revisedTasks.joined(separator: ", ")); at '\(task.card.slug)' it may solve nothing: \(remedy)"
    }

    package static func twice(_ recipe: String) -> String { "recipe '\(recipe)' asks for a second answer" }

    package static var remedy: String {
        "take " + revisedTasks.map { "--task \($0)" }.joined(separator: " or ") + ", or a recipe of one answer, such as "
            + RunRequest.defaultRecipe
    }

    /// Whether a recipe makes a task of one turn into one of several.
    package static func asksTwice(_ recipe: any Recipe, at task: any TaskFamily) -> Bool {
        task.card.maximumTurns == 1 && recipe.usage(of: task).maximumTurns > 1
    }

    /// Advice after an evaluation in which many responses were truncated at the token limit; nil if few were.
    ///
    /// - Parameters:
    ///   - maximumTokens: That limit.
    ///   - takesLimit: Whether the limit can be changed; for local models, built-in tasks fix theirs.
    package static func cutOff(_ result: EvaluationResult, at maximumTokens: Int, takesLimit: Bool) -> String? {
        let responses = result.responses
        guard let cutOff = result.cutOff, cutOff > 0, cutOff * (takesLimit ? 10 : 2) >= responses else { return nil }
        if let advice = cutByContext(result) { return advice }
        let limit = "the limit of \(counted(maximumTokens, "token"))" + (result.calls == nil ? "" : " or at the agent's own")
        let finding =
            "\(cutOff) of \(counted(responses, "response")) were cut off at \(limit), which a model that thinks first may use up before "
            + "it answers"
        return finding + (takesLimit ? "; allow more with --maximum-tokens" : "") + (result.calls == nil ? "" : ownLimit)
    }

    /// The addition to advice on truncated responses if an agent may have set a lower limit.
    package static let ownLimit = "; if an agent's request has a lower max_tokens, raise that"

    /// Advice if the model's context length has truncated most of the unfinished responses; nil otherwise.
    package static func cutByContext(_ result: EvaluationResult) -> String? {
        guard let count = result.cutByContext, 2 * count >= result.cutOff ?? 0 else { return nil }
        return "\(count) of \(counted(result.responses, "response")) were cut off at the end of the model's context, which their prompts "
            + "nearly fill; shorten the prompts, or take a model with a longer context"
    }

    /// A warning before a run that the model's card does not list this task; nil if it does, or lists no tasks.
    ///
    /// The prompts of a built-in task begin with its name, so the rows of a file may have a form that the model knows.
    package static func untaught(task: any TaskFamily, model: String, taught: [String]) -> String? {
        guard !taught.isEmpty, task.harness == nil, !TaskCatalogue.slugs(in: task.card.slug).allSatisfy(taught.contains) else { return nil }
        // A job's given answers teach the form of its rows.
        if task.innermost is JobTask { return nil }
        let known = "'\(model.shown)' was taught \(taught.joined(separator: ", ").shown), and knows no other task"
        guard let own = task.innermost as? JSONLTask else {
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

    /// A warning before a run that most prompts of the preferences differ in form from those of the gate's task; nil otherwise.
    package static func unlike(_ preferences: OpenedPreferences, task: any TaskFamily) -> String? {
        let prompts = preferences.content.preferences.map(\.question.prompt), file = preferences.content.file.shown
        func most(_ count: Int, of all: Int) -> Bool { 2 * count > all }
        guard let own = task.innermost as? JSONLTask else {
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

    /// Advice before a run on a file of which the model solved nothing.
    ///
    /// - Parameter accepts: Whether the verifier was seen to accept a response.
    package static func nothingToLearnFrom(verifier: String, accepts: Bool) -> String {
        "no sample was judged right, and a run learns only from some that are: this model would learn nothing here. "
            + "Take easier problems, or a model that solves some of them"
            + (accepts ? "" : "; or verifier \(verifier.shown) accepts nothing: state a solution in a row, and see whether it does")
    }

    /// A sample response beside the right answer, if no response was right; often the model knows the answer but adds other words.
    package static func wrongExample(_ result: EvaluationResult, _ greedy: [Episode], of family: any TaskFamily) -> String? {
        if (family as? any CorpusScoredTask)?.isAlwaysScored == true { return nil }
        guard result.meanAtK().value == 0, let episode = greedy.first, !greedy.contains(where: \.verdict.isCorrect) else { return nil }
        func short(_ text: String) -> String { String(text.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(100)).shown }
        if episode.sampledTokens == 0 && episode.response.isEmpty {
            return "no response was right; at '\(short(episode.problem.prompt))', \(episode.verdict.feedback)"
        }
        var right = ""
        if let task = family as? JSONLTask, task.rowVerifier is AnswerVerifier {
            right = "; right would be '\(short(episode.problem.reference))'"
            // Numbers and single letters also occur in many wrong responses.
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
}

extension ComposedRun {
    /// A warning that the model, whose card lists `taught`, was not pretrained for this task or recipe; nil otherwise.
    package func advice(model: String, taught: [String]) -> String? {
        // A parent run may have taught the model this file.
        let untaught = parent?.taskFile == nil ? Advice.untaught(task: family, model: model, taught: taught) : nil
        return untaught ?? Advice.beforehand(recipe: recipe, task: family, model: model)
    }

    /// The notes before a run, on skipped rows and missing pretraining; nil if there are none.
    package func notes(model: String, taught: [String]) -> String? {
        let notes = [fileNote, advice(model: model, taught: taught).map { "note: " + $0 }].compactMap(\.self)
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }

    /// The notes on the defaults that the recipe took for this task; nil if it took none.
    package var defaultsNote: String? {
        let notes = taskDefaults.map { "note: \(card.slug) runs with \($0.key)=\($0.value), because \($0.reason)" }
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }

    /// The notes on the task, its defaults and the preferences; nil if there are none.
    package var fileNote: String? {
        let unlike = preferences.flatMap { Advice.unlike($0, task: family) }.map { "note: " + $0 }
        let notes = [task.note, defaultsNote, preferences?.note, unlike].compactMap(\.self)
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }
}
