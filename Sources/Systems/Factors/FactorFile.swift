import Autodidact
import Texts

/// The reader of a file of factors, a JSON object of factors, each an object of levels; docs/guides/prompts.md describes it.
package enum FactorFile {
    /// The most levels of all factors together.
    private static let mostLevels = 100
    private static let fields = ["before", "after", "system"]
    private static let example = #"{"hint": {"wrong": {"after": "I think it is {wrong}."}}}"#

    /// The factors in the order of the text.
    ///
    /// - Parameter file: Its name in messages.
    /// - Throws: `FactorError` with the line, the field and the remedy.
    package static func factors(in text: String, file: String) throws(FactorError) -> [PromptFactor] {
        let text = text.withoutByteOrderMark
        do {
            _ = try JSONNode.read(text)
        } catch {
            throw FactorError("\(file):\(error.line): \(error.reason.shown); write JSON such as \(example)")
        }
        let root = Member(path: [], text: text, line: 1, valueLine: 1, file: file)
        var (factors, count) = ([PromptFactor](), 0)
        for factor in try root.members(of: "factors", like: example) {
            let named = try factor.members(of: "levels", like: #"{"polite": {"before": "Please help me."}}"#)
            count += named.count
            if count > mostLevels { throw factor.fault("brings the number of levels above \(mostLevels); split the file") }
            let levels = try named.map(level)
            if levels.allSatisfy({ $0.name == PromptFactor.controlName }) {
                throw factor.fault("has only the level '\(PromptFactor.controlName)'; add a level to compare with it")
            }
            factors.append(PromptFactor(factor.name, levels))
        }
        return factors
    }

    private static func level(_ level: Member) throws(FactorError) -> PromptFactor.Level {
        var texts: [String: String] = [:]
        for field in try level.members(of: "texts", like: #"{"after": "Think twice."}"#, mayBeEmpty: true) {
            guard fields.contains(field.name) else {
                let guess = nearestName(to: field.name, among: fields).map { "did you mean '\($0)'?" }
                throw field.fault("is no field of a level; " + (guess ?? "write before, after or system"))
            }
            guard case .success(.string(let text)) = Result(catching: { try JSONNode.read(field.text) }) else {
                throw field.fault("is no text; write it in double quotes")
            }
            let known = PromptFactor.Placeholder.allCases.map(\.rawValue)
            if let unknown = text.matches(of: /(?:^|\s|["'(])(\{[A-Za-z_]+\})/).first(where: { !known.contains(String($0.1)) }) {
                throw field.fault(
                    "has the unknown placeholder \(String(unknown.1).shown); write {answer} or {wrong}, or a space after the brace")
            }
            texts[field.name] = text
        }
        return PromptFactor.Level(level.name, before: texts["before"] ?? "", after: texts["after"] ?? "", system: texts["system"] ?? "")
    }

    /// A value of a valid JSON text, with its place.
    private struct Member {
        let path: [String]
        let text: String
        /// The lines on which its name and its value begin.
        let line: Int, valueLine: Int
        let file: String

        var name: String { path.last ?? "" }

        func fault(_ reason: String) -> FactorError {
            FactorError("\(file):\(line): \(path.isEmpty ? "the file" : "'\(path.map(\.shown).joined(separator: "."))'") \(reason)")
        }

        /// The members of an object, in order.
        func members(of kind: String, like example: String, mayBeEmpty: Bool = false) throws(FactorError) -> [Member] {
            guard text.utf8.first(where: { $0 > UInt8(ascii: " ") }) == UInt8(ascii: "{"), let parts = JSONNode.parts(of: text) else {
                throw fault("is no object of \(kind); write one such as \(example)")
            }
            if parts.isEmpty && !mayBeEmpty { throw fault("has no \(kind); write an object such as \(example)") }
            let (bytes, quote) = (Array(text.utf8), UInt8(ascii: "\""))
            var (position, line) = (0, valueLine)
            func skip(while isSkipped: (UInt8) -> Bool) {
                while isSkipped(bytes[position]) { advance(1) }
            }
            func advance(_ count: Int) {
                line += bytes[position..<position + count].count { $0 == UInt8(ascii: "\n") }
                position += count
            }
            var members: [Member] = []
            for part in parts {
                skip { $0 != quote }
                let nameLine = line
                repeat { advance(bytes[position] == UInt8(ascii: "\\") ? 2 : 1) } while bytes[position] != quote
                advance(1)
                skip { $0 <= UInt8(ascii: " ") || $0 == UInt8(ascii: ":") }
                let member = Member(path: path + [part.name ?? ""], text: part.text, line: nameLine, valueLine: line, file: file)
                if member.name.withoutOuterSpace.isEmpty { throw member.fault("has no name; give it one") }
                members.append(member)
                advance(part.text.utf8.count)
            }
            return members
        }
    }
}

/// An error in the factors of an experiment.
package struct FactorError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The fault with its place and remedy.
    package let description: String

    init(_ description: String) { self.description = description }
}
