import Texts

// A notebook as Markdown that people can edit; docs/guides/prompts.md describes the format.

/// An error in the text of a notebook.
public struct NotebookError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named.
    public let file: String
    /// The line, from 1 up.
    public let line: Int
    /// The fault with its remedy.
    public let reason: String

    /// The error message.
    public var description: String { "\(file):\(line): \(reason)" }
}

extension Notebook {
    /// The version of the text's format.
    package static let format = 1

    /// The notebook as text, from which `init(text:file:)` restores it.
    public var text: String {
        var head = ["# Notes", "", "format: \(Self.format)", "tokens: \(tokenLimit)", "retrieved: \(retrieved)"]
        if leastLikeness > 0 { head.append("likeness: \(leastLikeness)") }
        if let answerForm { head.append("answers: \(answerForm.rawValue)") }
        if !promptColumns.isEmpty { head.append("columns: " + promptColumns.joined(separator: ", ").collapsingSpace) }
        let sections = ordered.map { note in
            let topic = note.topic.isEmpty ? [] : Note.lines(of: note.topic).map { $0.isEmpty ? ">" : "> " + $0 } + [""]
            let body = Note.lines(of: note.text).map { Self.isMarkup($0) ? "\\" + $0 : $0 }
            return (["## " + note.kind.rawValue.prefix(1).uppercased() + note.kind.rawValue.dropFirst()] + topic + body)
                .joined(separator: "\n")
        }
        return ([head.joined(separator: "\n")] + sections).joined(separator: "\n\n") + "\n"
    }

    /// Reads the text of a notebook.
    ///
    /// - Parameter file: Its name in messages.
    /// - Throws: `NotebookError` for an unknown heading or setting, an incomplete note, or notes that exceed the limit of tokens.
    public init(text: String, file: String) throws(NotebookError) {
        self.init()
        let lines = Note.lines(of: text.withoutByteOrderMark)
        let starts = lines.indices.filter { Self.isHeading(lines[$0]) }
        for index in 0..<(starts.first ?? lines.count) {
            if let reason = read(setting: lines[index].withoutOuterSpace) {
                throw NotebookError(file: file, line: index + 1, reason: reason)
            }
        }
        for (start, end) in zip(starts, starts.dropFirst() + [lines.count]) {
            if let reason = read(section: lines[start..<end]) { throw NotebookError(file: file, line: start + 1, reason: reason) }
        }
    }

    /// Whether a line begins with `## `, or is the name of a kind of note after any number of `#`.
    private static func isHeading(_ line: String) -> Bool {
        line.utf8.starts(with: "## ".utf8) || line.utf8.first { $0 > 0x20 } == UInt8(ascii: "#") && kind(ofHeading: line) != nil
    }

    private static func kind(ofHeading line: String) -> Note.Kind? {
        let name = String(line.withoutOuterSpace.drop { $0 == "#" }).withoutOuterSpace.lowercased()
        return Note.Kind.allCases.first { kind in ["", "s", ":", "s:"].contains { name == kind.rawValue + $0 } }
    }

    /// Whether a line of a note would be read as a heading or a topic, with or without backslashes before it.
    private static func isMarkup(_ line: String) -> Bool {
        let rest = String(line.unicodeScalars.drop { $0 == "\\" })
        return isHeading(rest) || rest.utf8.first == UInt8(ascii: ">")
    }

    /// Applies a line before the first note, and returns its fault if it has one.
    private mutating func read(setting line: String) -> String? {
        if line.isEmpty || line.hasPrefix("# ") { return nil }
        let parts = line.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map { String($0).withoutOuterSpace }
        let value = parts.count == 2 ? parts[1] : ""
        switch parts[0].lowercased() {
        case "format":
            return Int(value) == Self.format
                ? nil : "format is '\(value.shown)', and this program reads \(Self.format); use a newer release"
        case "tokens":
            guard let count = Int(value), (1...CountLimits.items).contains(count) else {
                return "tokens is '\(value.shown)'; write a whole number from 1 to \(CountLimits.items)"
            }
            tokenLimit = count
        case "retrieved":
            guard let count = Int(value), (0...CountLimits.samples).contains(count) else {
                return "retrieved is '\(value.shown)'; write a whole number from 0 to \(CountLimits.samples)"
            }
            retrieved = count
        case "likeness":
            guard let share = Double(value.replacing(",", with: ".")), (0...1).contains(share) else {
                return "likeness is '\(value.shown)'; write a number from 0 to 1"
            }
            leastLikeness = share
        case "columns":
            promptColumns = value.split(separator: ",").map { String($0).withoutOuterSpace }
        case "answers":
            answerForm = AnswerForm(rawValue: value.lowercased())
            if answerForm == nil { return "answers is '\(value.shown)'; write offsets or calculations, or remove the line" }
        default:
            return
                "'\(line.shown)' is none of the settings tokens, retrieved, likeness, answers and columns; "
                + "put text under a heading such as '## Instruction'"
        }
        return nil
    }

    /// Adds the note under a heading, and returns its fault if it has one.
    private mutating func read(section lines: ArraySlice<String>) -> String? {
        let heading = String(lines[lines.startIndex].unicodeScalars.dropFirst(3)).withoutOuterSpace
        guard let kind = Self.kind(ofHeading: lines[lines.startIndex]) else {
            return
                "the heading '\(heading.shown)' is no kind of note; write one of "
                + "\(Note.Kind.allCases.map(\.rawValue).joined(separator: ", "))"
                + ", or put a backslash before a line that is text"
        }
        let content = lines.dropFirst().drop { $0.withoutOuterSpace.isEmpty }
        let quoted = content.prefix { $0.utf8.first == UInt8(ascii: ">") }
        let topic = quoted.map { String($0.unicodeScalars.dropFirst($0.utf8.starts(with: "> ".utf8) ? 2 : 1)) }.joined(separator: "\n")
        let body = content.dropFirst(quoted.count).map { line in
            line.utf8.first == UInt8(ascii: "\\") && Self.isMarkup(line) ? String(line.unicodeScalars.dropFirst()) : line
        }
        let note = Note(kind, body.joined(separator: "\n"), topic: topic)
        if note.text.isEmpty { return "this \(kind.rawValue) has no text; write it below the heading and any line with '>', or remove it" }
        if kind == .example && note.topic.isEmpty { return "this example has no question; write it before the answer, as '> question'" }
        if kind == .system && !quoted.isEmpty { return "a system message has no topic; remove the '>', or put a backslash before it" }
        if let earlier = replaced(by: note), earlier.text != note.text {
            return "an earlier note has another \(kind == .system ? "system message" : "answer to this question"); remove one of them"
        }
        keep(note)
        guard note.topic.isEmpty ? standingTokens > tokenLimit : note.tokens > tokenLimit else { return nil }
        return "with this \(kind.rawValue) a prompt gets about \(max(standingTokens, note.tokens)) tokens of notes, and the limit is "
            + "\(tokenLimit); shorten the notes, or raise 'tokens:' at the top"
    }
}
