// A job in words, for people.

import Autodidact
import Reports
package import TaskLibrary
import Texts

extension Job {
    /// Whether responses have steps before their answer.
    package var hasWorkedSolutions: Bool {
        header.kind.traits.mayHaveWorkedSolutions && rows.contains { ($0.response?.count ?? 0) > ($0.reference?.count ?? 0) + 12 }
    }

    /// The summary for a terminal.
    package var plainSummary: String { PlainWords.sentence(summary()) }

    /// The job as it was recognised, without any of its rows; the sizes of the measured splits are stated if a gate reads one.
    package func summary(hasGate: Bool = true) -> String {
        let train = answered(.train)
        if let harness = header.harness { return summary(in: harness) }

        let readsSolutions = header.readsSolutions || header.hasCheckedSolutions && rows.contains(where: \.hasSolution)
        let places: [String?] = [header.verifier.map { "judged by \($0.shown)" }, header.readColumns(withSolutions: readsSolutions)]
        let (unsolved, unlabelled) = (train.count { $0.response == nil }, rows.count { $0.reference == nil })
        let counts = [
            "\(counted(train.count - unsolved, header.kind == .preferences ? "pair" : "answer")) to learn from",
            unsolved > 0 ? "\(counted(unsolved, "row")) with only \(header.kind == .programs ? "tests" : "a result")" : nil,
            unlabelled > 0 ? "\(counted(unlabelled, "row")) without an answer" : nil,
            hasGate ? "\(answered(.heldOut).count) held out for the gate, \(answered(.sealed).count) for the test" : nil,
        ]
        let job = [header.kindName + (hasWorkedSolutions ? " with worked solutions" : "")] + places.compactMap(\.self)
        let sizes = counts.compactMap(\.self).joined(separator: ", ")
        let unread = header.unreadColumns(hasAlternatives: rows.contains { $0.alternatives != nil }, readsSolutions: readsSolutions)
        return "The rows were taken for \(job.joined(separator: ", ")): \(sizes).\(unread)"
    }
}

extension PreparedJob {
    /// The first lines for the user: the job with its columns, and one training row as the model gets it.
    package var introduction: [String] {
        var lines = [job.plainSummary]
        let rows = job.rows.lazy.filter { $0.split == .train && $0.file == nil }
        guard job.header.harness == nil, let row = rows.first(where: { $0.response != nil }) ?? rows.first else { return lines }
        lines.append("One row as the model will see it:")
        let parts = [("instruction", instruction), ("prompt     ", row.prompt), ("answer     ", row.response ?? "")]
        for (name, text) in parts where !text.isEmpty {
            let line = text.replacingImages { "[image \($0)]" }.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).joined(
                separator: "\\n")
            lines.append("  \(name)  " + line.replacing("\t", with: "\\t").shown)
        }
        if job.header.kind == .choices, case let letters = Set(job.rows.compactMap(\.reference)), letters.count == 1 {
            lines.append(
                "warning: every answer is choice \(letters.joined().shown), so a model that always names it is always right; "
                    + "shuffle the choices")
        }
        let columns = job.header.columns
        if let decisive = columns.decisive {
            let all = ((columns.prompt.isEmpty ? columns.impliedPrompt ?? [] : columns.prompt) + [decisive]).map(columns.spelling)
            lines.append(
                "note: rows with equal prompts have different answers, and column '\(all[all.count - 1].shown)' tells them apart; "
                    + "if the model needs it, add: --prompt-field \(all.joined(separator: ",").shown.shellWord)")
        }
        return lines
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
    /// The columns that are read, as a phrase; nil if they were not recorded.
    fileprivate func readColumns(withSolutions: Bool) -> String? {
        let images = columns.images ?? []
        let prompts = inputColumns.filter { !images.contains($0) }.map(columns.spelling)
        let answers = (answerColumns ?? []).map(columns.spelling)
        var parts: [String] = []
        if !images.isEmpty { parts.append("images in " + JobColumns.listed(images.map(columns.spelling), separator: " and ")) }
        let noun = hasImages && images.isEmpty ? "prompts with images" : "prompts"
        if !prompts.isEmpty { parts.append("\(noun) in " + JobColumns.listed(prompts, separator: " and ")) }
        if !answers.isEmpty { parts.append("answers in " + JobColumns.listed(answers, separator: " and ")) }
        if let solution = columns.solution, withSolutions {
            parts.append("\(kind == .queries ? "results" : "solutions") in '\(columns.spelling(of: solution).shown)'")
        }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }

    /// A space and a sentence on the columns that are left out; empty if there are none.
    fileprivate func unreadColumns(hasAlternatives: Bool, readsSolutions: Bool) -> String {
        var unread = columns.unread ?? []
        if let solution = columns.solution, !readsSolutions { unread.append(solution) }
        if kind == .text && hasAlternatives { unread.removeAll { $0 == "references" } }
        if unread.isEmpty { return "" }
        // These verifiers may read further columns.
        let fate = verifier != nil || kind == .queries ? "that the model does not see" : "left out"
        return " Columns \(fate): \(JobColumns.listed(unread.map(columns.spelling)))."
    }

    fileprivate var readsSolutions: Bool {
        kind.traits.readsSolutionColumn || columns.answer == nil && columns.impliedAnswer == nil
    }

    /// Whether an agent or an environment writes the prompts, so that the model does not get those of the rows.
    package var isPromptedByHarness: Bool { harness?.tools.isEmpty == true }
}

extension Job.Row {
    /// The row's answer, for people.
    package var shownAnswer: String { (goal == nil ? response : nil) ?? reference ?? "" }
}
