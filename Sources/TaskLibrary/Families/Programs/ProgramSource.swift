import Autodidact

/// The Python program in a response.
///
/// The last block that defines the entry point wins, even if examples, output, commands or tests follow it. Blocks that define names which
/// it uses belong to it. Without such a block the program is the last one in Python; without any block it is the response, less any
/// sentences before and after it.
struct ProgramSource: Sendable {
    private let entryPoint: String?

    /// The program with this function; any function if nil.
    init(defining entryPoint: String?) { self.entryPoint = entryPoint }

    /// The program of a response; with `continuesPrompt` it may continue a prompt that is itself Python.
    func program(in response: JudgedResponse, continuesPrompt: Bool = false) -> String {
        let tagged = response.tagged.flatMap { defines(Self.program($0)) ? $0 : nil }
        let program = program(in: tagged ?? response.text, continuesPrompt: continuesPrompt)
        return continuesPrompt && !defines(program) ? Self.indentedAsBody(program) : program
    }

    /// Whether the program of a response defines the entry point.
    func isDefined(in response: JudgedResponse) -> Bool { defines(program(in: response)) }

    /// The rest of a function whose beginning the prompt has, indented again: models and servers drop the spaces before its first line, or
    /// before all lines.
    private static func indentedAsBody(_ text: String) -> String {
        var lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        let end = lines.firstIndex { $0.first?.isWhitespace == false && $0.begins(withAnyOf: definitions.union(["import", "from"])) }
        let loose = lines[..<(end ?? lines.count)].indices.filter { lines[$0].first?.isWhitespace == false }
        guard let first = loose.first, lines[..<first].allSatisfy({ $0.allSatisfy(\.isWhitespace) }) else { return text }
        for place in loose.count == 1 ? first..<first + 1 : first..<(end ?? lines.count) { lines[place] = "    " + lines[place] }
        return lines.joined(separator: "\n")
    }

    private static func program(_ text: String) -> String {
        FencedBlock.all(in: text).blocks.map(\.text).joined(separator: "\n") + "\n" + text
    }

    private func program(in text: String, continuesPrompt: Bool) -> String {
        let (head, blocks) = FencedBlock.all(in: text)
        if blocks.isEmpty { return Self.withoutSentences(text) }
        let sources = blocks.map { Self.unindented($0.text) }
        if let main = sources.lastIndex(where: defines) {
            return joined(main, with: sources.indices.filter { Self.isPython(blocks[$0]) }.map { ($0, sources[$0]) }, in: sources)
        }
        // If the template opened the block, the first fence of the response closes it.
        let isCode = defines(head) || continuesPrompt && head.first(where: { $0 != "\n" })?.isWhitespace == true
        if isCode { return Self.withoutSentences(head) }
        return sources.indices.last { Self.isPython(blocks[$0]) }.map { sources[$0] } ?? sources[sources.count - 1]
    }

    // MARK: Definitions

    /// Whether a text defines the entry point so that it can be called from outside.
    private func defines(_ text: String) -> Bool {
        text.split(separator: "\n").contains { line in
            guard let name = Self.definition(in: line) else { return false }
            return entryPoint.map { name == $0 } ?? line.begins(withAnyOf: Self.definitions)
        }
    }

    /// The name that a line without indentation defines or imports; nil if it does neither.
    private static func definition(in line: Substring) -> String? {
        func isName(_ character: Character) -> Bool { character.isLetter || character.isNumber || character == "_" }
        var words = line.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: true)
        guard let first = line.first, isName(first) else { return nil }
        if words.first == "async" { words.removeFirst() }
        guard words.count > 1 else { return nil }
        if words[0] == "def" || words[0] == "class" { return String(words[1].prefix(while: isName)) }
        let name = String(words[0].prefix(while: isName))
        return line.dropFirst(name.count).drop { $0 == " " }.first.map { "=:".contains($0) } == true && !line.contains("==") ? name : nil
    }

    private static let definitions: Set<String> = ["def", "class", "async"]

    /// All names that a block defines: its functions, classes, imports and constants.
    private static func names(in text: String) -> Set<String> {
        Set(
            text.split(separator: "\n").flatMap { line -> [String] in
                if line.hasPrefix("import ") || line.hasPrefix("from ") {
                    let imported = line.ranges(of: "import ").first.map { line[$0.upperBound...] } ?? ""
                    return imported.split(separator: ",").compactMap { part in
                        part.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.last.map(String.init)
                    }
                }
                guard let name = definition(in: line) else { return [] }
                let isConstant = name == name.uppercased() && name.count > 1
                return line.begins(withAnyOf: definitions) || isConstant ? [name] : []
            })
    }

    /// A block with the others that define names which it uses, in their order.
    private func joined(_ main: Int, with others: [(place: Int, text: String)], in sources: [String]) -> String {
        var taken = [main]
        var known = Self.names(in: sources[main])
        var used = Self.words(in: sources[main])
        // The nearest first: a later block may define a name anew.
        var rest = others.filter { $0.place != main }.map { (place: $0.place, names: Self.names(in: $0.text)) }
        while let next = rest.lastIndex(where: { !$0.names.subtracting(known).isDisjoint(with: used) }) {
            let block = rest.remove(at: next)
            taken.append(block.place)
            known.formUnion(block.names)
            used.formUnion(Self.words(in: sources[block.place]))
        }
        return taken.count == 1 ? sources[main] : taken.sorted().map { sources[$0] }.joined(separator: "\n\n")
    }

    private static func words(in text: String) -> Set<String> {
        Set(text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init))
    }

    // MARK: Forms

    private static func isPython(_ block: FencedBlock) -> Bool { block.language.isEmpty || block.language.hasPrefix("py") }

    /// A definition without the indentation that all of its lines have.
    private static func unindented(_ text: String) -> String {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let written = lines.filter { !$0.allSatisfy(\.isWhitespace) }
        let least = written.map { $0.prefix { $0 == " " || $0 == "\t" }.count }.min() ?? 0
        guard least > 0, written[0].begins(withAnyOf: definitions.union(["import", "from"])) else { return text }
        return lines.map { $0.dropFirst(min(least, $0.count)) }.joined(separator: "\n")
    }

    private static let keywords: Set<String> = [
        "and", "as", "assert", "async", "await", "break", "case", "class", "continue", "def", "del", "elif", "else", "except", "finally",
        "for", "from", "global", "if", "import", "in", "is", "lambda", "match", "nonlocal", "not", "or", "pass", "raise", "return", "try",
        "type", "while", "with", "yield",
    ]

    /// A text without the sentences before and after a program.
    ///
    /// No line of Python outside of texts has two names side by side, so that nothing of a sound program is left out.
    private static func withoutSentences(_ text: String) -> String {
        var lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        // The marks that MBPP's examples put around programs.
        if let end = lines.firstIndex(of: "[DONE]") { return withoutSentences(lines[..<end].joined(separator: "\n")) }
        lines.removeAll { $0 == "[BEGIN]" }
        func isSentence(_ line: Substring) -> Bool {
            guard let first = line.first, first.isLetter || first == "*" else { return false }
            let pieces = line.split(separator: " ").map { $0.drop { $0 == "*" } }
            let names = pieces.map { $0.prefix { $0.isLetter || $0 == "'" || $0 == "’" } }
            return pieces.indices.dropLast().contains { place in
                [names[place], names[place + 1]].allSatisfy { !$0.isEmpty && !keywords.contains(String($0)) }
                    && names[place] == pieces[place]
            }
        }
        guard let start = lines.firstIndex(where: { !$0.allSatisfy(\.isWhitespace) && !isSentence($0) }),
            let end = lines.lastIndex(where: { !$0.allSatisfy(\.isWhitespace) && !isSentence($0) }),
            lines[..<start].contains(where: isSentence) || lines[end...].contains(where: isSentence)
        else { return lines.joined(separator: "\n") }
        return lines[start...end].joined(separator: "\n")
    }
}

extension StringProtocol {
    /// Whether a line begins with one of these words.
    func begins(withAnyOf words: Set<String>) -> Bool {
        words.contains(String(drop(while: \.isWhitespace).prefix { $0.isLetter || $0.isNumber || $0 == "_" }).lowercased())
    }
}
