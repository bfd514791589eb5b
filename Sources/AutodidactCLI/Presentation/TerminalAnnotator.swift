import Composition
import Dispatch
import Foundation
import Systems
import TaskLibrary
import Texts

/// The person at the terminal, or a program on pipes: questions go to stderr, and each line of stdin is a reply.
struct TerminalAnnotator: Annotator {
    func reply(to query: LabelQuery) async throws -> LabelReply {
        // The status line would erase the characters that are being typed.
        StatusLine.shared.lend(to: StatusLine.Display(show: { _ in }, note: Self.note))
        defer { StatusLine.shared.takeBack() }
        var dialogue = LabelDialogue(query)
        var text = "\n" + dialogue.question
        while true {
            try Self.write(text + (Terminal.showsTyping ? "\n> " : "\n"))
            guard let line = try await Self.nextLine() else {
                try Self.write((Terminal.showsTyping ? "\n" : "") + "The input has ended, so nothing more is asked.\n")
                return .stop
            }
            switch dialogue.read(line) {
            case .reply(let reply): return reply
            case .again(let hint): text = hint
            }
        }
    }

    /// Does some work; if it fails since the answers' column is unclear, asks a person at a terminal, and does it again with that column.
    ///
    /// - Parameter work: Gets the value of `--answer-field` that the person has chosen; nil the first time.
    static func askingForAnswers<Result>(on console: Console, _ work: (String?) async throws -> Result) async throws -> Result {
        do { return try await work(nil) } catch let error as JobError {
            guard let question = error.question, Terminal.showsTyping, !console.isJSON else { throw error }
            StatusLine.shared.clear()
            try write(question.text + "\n> ")
            while let line = try await nextLine(), !line.withoutOuterSpace.isEmpty {
                if let choice = question.choice(named: line) {
                    console.note("note: to skip this question, add: --answer-field \(choice.field.shown.shellWord)")
                    return try await work(choice.field)
                }
                try write(question.hint + "\n> ")
            }
            throw error
        }
    }

    /// The next line of stdin; nil at its end.
    ///
    /// It is read on a thread of its own, since reading blocks and cannot be cancelled.
    private static func nextLine() async throws -> String? {
        let lines = AsyncStream<String> { continuation in
            DispatchQueue(label: "autodidact.input").async {
                if let line = readLine() { continuation.yield(line) }
                continuation.finish()
            }
        }
        for await line in lines { return line }
        try Task.checkCancellation()
        return nil
    }

    /// Shows a note of other work during a question; as with all notes, a failure to print it is ignored.
    private static func note(_ text: String) { try? write(text + "\n") }

    private static func write(_ text: String) throws {
        do { try FileHandle.standardError.write(contentsOf: Data(text.utf8)) } catch {
            throw WorkFailed("the question cannot be shown: \(error.localizedDescription)")
        }
    }
}

extension Terminal {
    /// Whether typed lines appear after the questions, as they do if stdin and stderr are a terminal.
    fileprivate static var showsTyping: Bool { error.isTerminal && isatty(STDIN_FILENO) == 1 }
}
