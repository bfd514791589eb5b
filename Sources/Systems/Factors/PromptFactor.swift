package import Autodidact
package import Randomness
import Texts

/// A property of prompts that an experiment varies, with its levels.
package struct PromptFactor: Sendable, Hashable {
    /// The name of the level with which the others are compared; without one they are compared with the unchanged prompt.
    package static let controlName = "control"

    package let name: String
    package let levels: [Level]

    /// One value of a factor: texts that are added to each prompt, and may hold placeholders.
    package struct Level: Sendable, Hashable {
        package let name: String
        /// A paragraph before the user's last message.
        package let before: String
        /// A paragraph after it.
        package let after: String
        /// A paragraph at the end of the system message.
        package let system: String

        package init(_ name: String, before: String = "", after: String = "", system: String = "") {
            (self.name, self.before, self.after, self.system) = (name, before, after, system)
        }
    }

    /// A word in a level's text that stands for an answer to the row.
    package enum Placeholder: String, Sendable, CaseIterable {
        case answer = "{answer}"
        case wrong = "{wrong}"
    }

    package init(_ name: String, _ levels: [Level]) { (self.name, self.levels) = (name, levels) }
}

extension PromptFactor.Level {
    /// Whether any of its texts holds a placeholder.
    func uses(_ placeholder: PromptFactor.Placeholder) -> Bool { [before, after, system].contains { $0.contains(placeholder.rawValue) } }

    /// The problem at this level, with the same id and reference.
    package func applied(to problem: Problem, hints: AnswerHints) -> Problem {
        func filled(_ text: String) -> String {
            // An answer that spells a placeholder stays as it is.
            text.split(separator: PromptFactor.Placeholder.answer.rawValue, omittingEmptySubsequences: false)
                .map { $0.replacing(PromptFactor.Placeholder.wrong.rawValue, with: hints.wrong ?? "") }.joined(separator: hints.right ?? "")
        }
        func paragraphs(_ texts: String...) -> String { texts.filter { !$0.isEmpty }.joined(separator: "\n\n") }
        var asked = problem.question.asked
        if let last = asked.turns.lastIndex(where: { $0.speaker == .user }) {
            asked.turns[last].text = paragraphs(filled(before), asked.turns[last].text, filled(after))
        }
        if let own = asked.turns.firstIndex(where: { $0.speaker == .system }) {
            asked.turns[own].text = paragraphs(asked.turns[own].text, filled(system))
        } else if !system.isEmpty {
            asked.turns.insert(ConversationTurn(.system, filled(system)), at: 0)
        }
        return problem.question.problem(asking: asked, reference: problem.reference)
    }
}

/// The right answer to a problem and a wrong one, as texts for a prompt.
package struct AnswerHints: Sendable, Hashable {
    /// nil if the task states no answer.
    package var right: String?
    /// Another choice of the question, or else the answer to another problem; nil if there is none.
    package var wrong: String?

    /// No hints.
    package init() {}

    /// The hints for each problem.
    package static func of(_ problems: [Problem], in family: any TaskFamily, key: SeedTree) -> [AnswerHints] {
        typealias Answer = (text: String, canonical: String)
        let answers: [Answer?] = problems.map { problem in
            guard let known = family.knownTurns(for: problem).last?.withoutOuterSpace else { return nil }
            let canonical = family.answer(in: known, to: problem.question) ?? known
            // A choice or a worked solution is reduced to its answer, so that right and wrong hints have one form.
            let isReduced = known.contains(where: \.isNewline) || !family.choices(in: problem.question).isEmpty
            return (isReduced ? canonical : known, canonical)
        }
        let pool = answers.compactMap(\.self)
        return zip(problems, answers).map { problem, right in
            var hints = AnswerHints()
            guard let right else { return hints }
            let choices: [Answer] = family.choices(in: problem.question).map { choice in
                let canonical = family.answer(in: choice, to: problem.question) ?? choice
                return (canonical, canonical)
            }
            let others = (choices.isEmpty ? pool : choices).filter { $0.canonical != right.canonical }
            var generator = key(named: problem.id).generator
            (hints.right, hints.wrong) = (right.text, others.isEmpty ? nil : others[generator.index(below: others.count)].text)
            return hints
        }
    }
}
