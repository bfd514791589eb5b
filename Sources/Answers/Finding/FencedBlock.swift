/// A block of code in a response, as Markdown sets it off.
package struct FencedBlock: Sendable, Hashable {
    /// The word after the opening fence in lower case, such as `python`; empty if there is none.
    package let language: String
    /// Without the indentation of the fence.
    package let text: String

    /// The blocks of a response, in their order, and the text before the first.
    ///
    /// Fences are three or more backticks or tildes, indented as in a list or not. A block that is never closed runs to the end, because
    /// a response may be cut off there; so does one whose end is forgotten, to the next that has a language.
    package static func all(in response: String) -> (head: String, blocks: [FencedBlock]) {
        // Some models end lines as Windows does, which is one character in Swift.
        let lines = response.replacing("\r\n", with: "\n").split(separator: "\n", omittingEmptySubsequences: false)
        var (blocks, head): ([FencedBlock], Int?) = ([], nil)
        var open: (fence: Fence, start: Int)?
        func close(before place: Int) {
            guard let (fence, start) = open else { return }
            let text = lines[start..<place].map { line in
                line.dropFirst(line.prefix(fence.indentation).prefix { $0 == " " || $0 == "\t" }.count)
            }
            blocks.append(FencedBlock(language: fence.language, text: text.joined(separator: "\n")))
            open = nil
        }
        for (place, line) in lines.enumerated() {
            guard let fence = Fence(line) else { continue }
            head = head ?? place
            if let inline = fence.inline {
                if open == nil { blocks.append(FencedBlock(language: "", text: inline)) }
            } else if let current = open?.fence {
                guard fence.sign == current.sign, fence.count >= current.count else { continue }
                close(before: place)
                if !fence.language.isEmpty { open = (fence, place + 1) }
            } else {
                open = (fence, place + 1)
            }
        }
        close(before: lines.count)
        return (lines[..<(head ?? lines.count)].joined(separator: "\n"), blocks)
    }

    /// A line that opens or closes a block.
    private struct Fence {
        let sign: Character
        let count: Int
        let indentation: Int
        let language: String
        /// The content, if the block ends in the same line.
        let inline: String?

        init?(_ line: Substring) {
            let rest = line.drop { $0 == " " || $0 == "\t" }
            guard let sign = rest.first, sign == "`" || sign == "~" else { return nil }
            let info = rest.drop { $0 == sign }
            let count = rest.count - info.count
            guard count >= 3 else { return nil }
            let ending = String(repeating: sign, count: count)
            (self.sign, self.count, indentation) = (sign, count, line.count - rest.count)
            inline = info.ranges(of: ending).first.map { String(info[..<$0.lowerBound]) }
            language = info.drop { !$0.isLetter }.prefix { $0.isLetter || $0.isNumber }.lowercased()
        }
    }
}
