/// The way in which a prompt was joined from the texts that an encoder reads apart.
enum PromptLayout: Sendable, Hashable, Codable {
    case whole
    /// Lines that begin with their column's name: the last column, and those before it.
    case columns(names: [String], isReversed: Bool)
    /// A passage, a blank line and a question.
    case questionLast
    /// A question, a blank line and a passage.
    case questionFirst

    /// The last of the texts, of which answers may be parts.
    func lastText(in prompt: String) -> String { texts(in: prompt).last ?? prompt }

    /// One text for `whole`, and else two, a question before its passage.
    func texts(in prompt: String) -> [String] {
        switch self {
        case .whole: return [prompt]
        case .questionLast:
            guard let gap = prompt.ranges(of: "\n\n").last else { return ["", prompt] }
            return [String(prompt[gap.upperBound...]), String(prompt[..<gap.lowerBound])]
        case .questionFirst:
            guard let gap = prompt.firstRange(of: "\n\n") else { return ["", prompt] }
            return [String(prompt[..<gap.lowerBound]), String(prompt[gap.upperBound...])]
        case .columns(let names, let isReversed):
            let lines = "\n" + prompt
            let head = "\n\(names.first ?? ""): "
            let tail = "\n\(names.last ?? ""): "
            let gap = lines.firstRange(of: tail) ?? (lines.endIndex..<lines.endIndex)
            let first = String(lines[..<gap.lowerBound].dropFirst(lines.hasPrefix(head) ? head.count : 1))
            let second = String(lines[gap.upperBound...])
            return isReversed ? [second, first] : [first, second]
        }
    }
}
