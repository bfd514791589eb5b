// A job in words, for people.

import Autodidact
package import TaskLibrary
import Texts

extension Job {
    /// Whether responses have steps before their answer.
    package var hasWorkedSolutions: Bool {
        [.numbers, .math, .choices].contains(header.kind) && rows.contains { ($0.response?.count ?? 0) > ($0.reference?.count ?? 0) + 12 }
    }

    /// The job as it was recognised, in one sentence; the sizes of the measured splits are stated if a gate reads one.
    package func summary(hasGate: Bool = true) -> String {
        let (train, columns) = (answered(.train), header.columns)
        if let harness = header.harness { return summary(in: harness) }

        let kind =
            switch header.kind {
            case .labels: "labels (\(header.labels.count) different ones)"
            case .shortAnswers: header.verifier == nil ? "short answers" : "texts"
            case .objects: "JSON objects"
            case .numbers: "numbers"
            case .math: "mathematics"
            case .choices: "multiple choice"
            case .queries: "SQL queries"
            case .toolCalls: "tool calls"
            case .programs: "Python programs with tests"
            case .preferences: "preferences (pairs of a chosen and a rejected response)"
            }
        let places = [
            header.verifier.map { "judged by \($0.shown)" },
            columns.prompt.isEmpty ? nil : "prompts in \(columns.promptInWords)", columns.answer.map { "answers in '\($0.shown)'" },
        ]
        let (unsolved, unlabelled) = (train.count { $0.response == nil }, rows.count { $0.reference == nil })
        let counts = [
            "\(counted(train.count - unsolved, header.kind == .preferences ? "pair" : "answer")) to learn from",
            unsolved > 0 ? "\(counted(unsolved, "row")) with only \(header.kind == .programs ? "tests" : "a result")" : nil,
            unlabelled > 0 ? "\(counted(unlabelled, "row")) without an answer" : nil,
            hasGate ? "\(answered(.heldOut).count) held out for the gate, \(answered(.sealed).count) for the test" : nil,
        ]
        return "The rows were taken for "
            + ([kind + (hasWorkedSolutions ? " with worked solutions" : "")] + places).compactMap(\.self).joined(separator: ", ")
            + ": " + counts.compactMap(\.self).joined(separator: ", ") + "."
    }
}

extension Job {
    private func summary(in harness: Harness) -> String {
        let (train, verifier) = (answered(.train), "verifier \(header.verifierName)")
        let played =
            if harness.agent != nil {
                "the agent, "
                    + (header.isUnverified == true
                        ? "which must end with a verdict" : "judged by its verdict, or else by \(verifier) on its output")
            } else {
                harness.environment != nil ? "the environment" : "a model with tools, judged by \(verifier)"
            }
        return
            "The rows were taken for goals of \(played): \(train.count) to practise, \(train.count { $0.response != nil }) of them with a "
            + "recorded episode, \(answered(.heldOut).count) held out for the gate, \(answered(.sealed).count) for the test."
    }
}

extension Job.Header {
    /// Whether an agent or an environment writes the prompts, so that the model does not get those of the rows.
    package var isPromptedByHarness: Bool { harness?.tools.isEmpty == true }
}

extension Job.Row {
    /// The row's answer, for people.
    package var shownAnswer: String { (goal == nil ? response : nil) ?? reference ?? "" }
}
