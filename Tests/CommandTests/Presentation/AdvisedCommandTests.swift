import ArgumentParser
import Autodidact
import Foundation
import Testing

@testable import AutodidactCLI
@testable import Composition

/// Every command that a message, a help text or a page of the manual tells people to type, held against the program's own commands.
@Suite("Commands that people are told to type")
struct AdvisedCommandTests {
    /// A command, and where it stands.
    struct Advised: CustomTestStringConvertible, Sendable {
        let text: String
        let place: String
        var testDescription: String { "\(text) (\(place))" }
    }

    /// What stands for a part of a message that is filled in later: a number, a file, a run and a model may all be called so.
    private static let filledIn = "1"

    static let inMessages: [Advised] = files(under: "Sources", ending: "swift").flatMap(lines(of:)).flatMap { line, place -> [Advised] in
        line.trimmingPrefix(while: \.isWhitespace).hasPrefix("//") ? [] : commands(in: withoutInterpolations(line), place: place)
    }

    static let inManual: [Advised] = (files(under: "docs", ending: "md") + [Program.root.appendingPathComponent("README.md")])
        .flatMap { file -> [Advised] in
            let lines = lines(of: file)
            // Variables that a page has its reader set.
            let variables = lines.compactMap { $0.text.wholeMatch(of: /([a-z]+)="?([^"]*)"?/)?.output }
            return lines.filter { $0.text.hasPrefix("autodidact ") }.map { line in
                let text = variables.reduce(line.text) { $0.replacing("$\($1.1)", with: $1.2) }
                return Advised(text: withoutShell(text), place: line.place)
            }
        }

    @Test("in messages and help are understood as they stand", arguments: inMessages)
    func messages(advised: Advised) throws { try Self.parse(advised.text) }

    @Test("in README and manual are understood as they stand", arguments: inManual)
    func manual(advised: Advised) throws { try Self.parse(advised.text) }

    @Test("are found: a scan that sees nothing would hold nothing")
    func found() {
        #expect(Self.inMessages.count > 40 && Self.inManual.count > 20)
        #expect(Self.inMessages.contains { $0.text == "autodidact vote FILE --by 1 --output voted.jsonl" })
        #expect(Self.inMessages.contains { $0.text == "autodidact run --resume 1" })
    }

    @Test("that examine a file as a run reads it quote its name and its fields")
    func check() throws {
        let file = TaskFile(path: "/data/my rows.jsonl", contentHash: "c0ffee", verifier: "number", answerField: "a.b")
        #expect(file.checkCommand() == "autodidact check '/data/my rows.jsonl' --verifier number --answer-field a.b")
        try Self.parse(file.checkCommand())
    }

    private static func parse(_ command: String) throws {
        let words = CommandLineWords(Array(try shellWords(command.replacing(" …", with: " auto")).dropFirst()))
        try words.check()
        // A name alone or with --help points at a command, and what ends with a space goes on elsewhere; all others are meant to be typed.
        guard words.commands.count < words.all.count, !command.hasSuffix(" "), words.all.last != "--help" else { return }
        _ = try AutodidactCommand.parseAsRoot(words.all)
    }

    // MARK: Finding them

    private static func files(under folder: String, ending: String) -> [URL] {
        let files = FileManager.default.enumerator(at: Program.root.appendingPathComponent(folder), includingPropertiesForKeys: nil)
        return (files?.allObjects as? [URL] ?? []).filter { $0.pathExtension == ending }
    }

    private static func lines(of file: URL) -> [(text: String, place: String)] {
        let text = (try? String(contentsOf: file, encoding: .utf8)) ?? ""
        return text.replacing("\\\n", with: " ").split(separator: "\n", omittingEmptySubsequences: false).enumerated()
            .map { (String($1), "\(file.lastPathComponent):\($0 + 1)") }
    }

    /// A line of Swift with a word for each interpolation that stands where a word begins; others add options or nothing.
    private static func withoutInterpolations(_ line: String) -> String {
        var (text, depth, rest) = ("", 0, line[...])
        while let character = rest.first {
            if depth == 0, rest.hasPrefix("\\(") {
                if text.last.map({ " ='".contains($0) }) != false { text += filledIn }
                depth = 1
                rest.removeFirst(2)
                continue
            }
            if depth == 0 { text.append(character) }
            if depth > 0 { depth += character == "(" ? 1 : character == ")" ? -1 : 0 }
            rest.removeFirst()
        }
        return text
    }

    /// The commands of a line of source, each up to the mark that encloses it.
    private static func commands(in line: String, place: String) -> [Advised] {
        line.ranges(of: "autodidact ").compactMap { range in
            guard line[range.upperBound...].first.map({ $0.isLowercase || $0 == "-" }) == true else { return nil }
            let before = line[..<range.lowerBound].last
            let end: Character = before == "'" || before == "`" ? before ?? "\"" : "\""
            return Advised(text: String(line[range.lowerBound...].prefix { $0 != end }), place: place)
        }
    }

    // MARK: Reading them as a shell does

    /// A line of the manual without what a shell or a reader makes of it: comments, pipes, redirections.
    private static func withoutShell(_ line: String) -> String {
        let ends = [" #", " | ", " > ", " 2>", " &", "; "].compactMap { line.range(of: $0)?.lowerBound }
        return String(line[..<(ends.min() ?? line.endIndex)])
    }

    private static func shellWords(_ command: String) throws -> [String] {
        var (words, word, quote) = ([String](), String?.none, Character?.none)
        for character in command {
            if let open = quote {
                if character == open { quote = nil } else { word = (word ?? "") + String(character) }
            } else if character == "'" || character == "\"" {
                (quote, word) = (character, word ?? "")
            } else if character == " " {
                if let whole = word { words.append(whole) }
                word = nil
            } else {
                word = (word ?? "") + String(character)
            }
        }
        try #require(quote == nil, "a quote without an end: \(command)")
        return words + (word.map { [$0] } ?? [])
    }
}
