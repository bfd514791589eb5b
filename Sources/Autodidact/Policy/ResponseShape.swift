import Texts

/// The syntax of a task's given answers, to which its greedy responses are held.
package indirect enum ResponseShape: Sendable, Hashable, Codable {
    /// A member of a JSON object.
    package struct Member: Sendable, Hashable, Codable {
        let name: String
        let value: ResponseShape
        let isRequired: Bool

        package init(name: String, value: ResponseShape, isRequired: Bool) {
            self.name = name
            self.value = value
            self.isRequired = isRequired
        }
    }

    /// Any JSON value.
    case value
    /// A JSON string.
    case string
    /// A JSON number.
    case number
    /// One of these texts.
    case literal(texts: [String])
    case list(item: ResponseShape)
    /// A JSON object with these members in their order.
    case object(members: [Member])
    /// A JSON object whose members have any names.
    case map(value: ResponseShape)
    case either(shapes: [ResponseShape])
    /// Any number of these names, with a separator between them.
    case cell(names: [String], separator: String)
    /// A number with a decimal point or comma.
    case decimal
    /// An arithmetic expression, which may stand in an equation such as `x = 8 - 2 = 6`.
    case expression

    /// The grammar of such responses, which may begin with white space.
    package func grammar() -> TextGrammar {
        var json = JSONGrammar()
        let body = part(in: &json)
        let whole = json.sequence([json.space, body])
        json.grammar.whole = whole
        return json.grammar
    }

    /// The same syntax with any members and labels; nil if that is any text.
    package var generalised: ResponseShape? {
        switch self {
        case .list: return .list(item: .value)
        case .object, .map: return .map(value: .value)
        case .either(let shapes): return shapes.contains(where: { $0.generalised == nil }) ? nil : ResponseShape.value
        case .literal: return .value
        case .cell: return nil
        case .value, .string, .number, .decimal, .expression: return self
        }
    }

    /// Whether a response has this shape; unlike the grammar, it admits JSON with any spacing and any order of members.
    package func admits(_ response: String) -> Bool {
        let text = response.withoutOuterSpace
        func parts(after opener: Unicode.Scalar) -> [(name: String?, text: String)]? {
            text.unicodeScalars.first == opener ? JSONNode.parts(ofDocument: text) : nil
        }
        switch self {
        case .value: return JSONNode.parts(ofDocument: "[\(text)]")?.count == 1
        case .string: return text.unicodeScalars.first == "\"" && ResponseShape.value.admits(text)
        case .number: return JSONNode(number: text) != nil
        case .literal(let texts): return texts.contains(text)
        case .list(let item): return parts(after: "[")?.allSatisfy { item.admits($0.text) } ?? false
        case .map(let value): return parts(after: "{")?.allSatisfy { value.admits($0.text) } ?? false
        case .object(let members):
            guard let stated = parts(after: "{") else { return false }
            let names = Set(stated.compactMap { $0.name })
            guard members.allSatisfy({ !$0.isRequired || names.contains($0.name) }) else { return false }
            return stated.allSatisfy { part in
                guard let member = members.first(where: { $0.name == part.name }) else { return part.text == "null" }
                // A null member counts as an absent one.
                return member.value.admits(part.text) || !member.isRequired && part.text == "null"
            }
        case .either(let shapes): return shapes.contains { $0.admits(text) }
        case .cell, .decimal, .expression: return grammar().writes(text)
        }
    }

    /// A response that was cut off, without its unfinished item and with its brackets closed; other texts stay as they are.
    package func closing(_ response: String) -> String {
        // A cell, or the text that stands for no label.
        if case .either(let shapes) = self, case .cell? = shapes.first, case .literal(let texts)? = shapes.last, let empty = texts.first {
            let closed = shapes[0].closing(response)
            return closed.isEmpty ? empty : closed
        }
        switch self {
        case .cell(let names, let separator):
            let items: [String] = response.split(separator: separator).map { String($0) }
            return items.filter { names.contains($0.withoutOuterSpace) }.joined(separator: separator)
        case .list, .object, .map, .either:
            let closed = Self.closing(json: response)
            return JSONNode.parts(ofDocument: closed) == nil ? response : closed
        default: return response
        }
    }

    private static func closing(json: String) -> String {
        let bytes = Array(json.utf8)
        var closers: [UInt8] = []
        var kept: (count: Int, closers: [UInt8]) = (bytes.count, [])
        var isInString = false
        var isEscaped = false
        for (index, byte) in bytes.enumerated() {
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            switch byte {
            case UInt8(ascii: "\""): isInString = true
            case UInt8(ascii: "["): closers.insert(UInt8(ascii: "]"), at: 0)
            case UInt8(ascii: "{"): closers.insert(UInt8(ascii: "}"), at: 0)
            case UInt8(ascii: "]"), UInt8(ascii: "}"): closers = Array(closers.dropFirst())
            case UInt8(ascii: ","): break
            default: continue
            }
            // An item of a list is kept whole or not at all.
            if isInString || closers.dropFirst().contains(UInt8(ascii: "]")) { continue }
            kept = (byte == UInt8(ascii: ",") ? index : index + 1, closers)
        }
        return String(decoding: Array(bytes[..<kept.count]) + kept.closers, as: UTF8.self)
    }

    private func part(in json: inout JSONGrammar) -> TextGrammar.Part {
        switch self {
        case .value: return json.value
        case .string: return json.string(0 ... .max)
        case .number: return json.number()
        case .literal(let texts): return json.oneOf(texts)
        case .list(let item):
            let inner = item.part(in: &json)
            return json.list(of: inner, 0 ... .max)
        case .object(let members):
            var parts: [(name: String, value: TextGrammar.Part, isRequired: Bool)] = []
            for member in members { parts.append((member.name, member.value.part(in: &json), member.isRequired)) }
            return json.object(of: parts)
        case .map(let value):
            let inner = value.part(in: &json)
            return json.map(of: inner)
        case .either(let shapes):
            let parts = shapes.map { $0.part(in: &json) }
            return json.choice(parts)
        case .cell(let names, let separator):
            let name = json.oneOf(names)
            let more = json.sequence([json.blank(), json.text(separator), json.blank(), name])
            return json.repeated(json.sequence([name, json.repeated(more, 0...names.count)]), 0...1)
        case .decimal: return json.sequence([json.oneOf(["", "-", "+"]), json.decimal(marks: [".", ","])])
        case .expression: return json.equation()
        }
    }
}

/// A task whose greedy responses may be held to a shape.
package protocol ShapedTask: TaskFamily {
    /// Nil if responses may be any text.
    var responseShape: ResponseShape? { get }
}

extension AttemptsTask: ShapedTask {
    package var responseShape: ResponseShape? { (base as? any ShapedTask)?.responseShape }
}

extension JSONGrammar {
    fileprivate mutating func oneOf(_ texts: [String]) -> Part {
        let parts = texts.map { text($0) }
        return choice(parts)
    }

    fileprivate mutating func blank() -> Part { oneOf(["", " "]) }

    fileprivate mutating func repeated(_ part: Part, _ counts: ClosedRange<Int>) -> Part { grammar.add(.repetition(part, counts)) }

    fileprivate mutating func decimal(marks: [String]) -> Part {
        let run = repeated(grammar.add(.byte([0x30...0x39])), 1...24)
        let decimals = sequence([oneOf(marks), run])
        return choice([run, decimals, sequence([run, decimals])])
    }

    fileprivate mutating func equation() -> Part {
        let gap = blank()
        // A placeholder, because the rule is recursive.
        let expression = text("")
        let bracketed = sequence([text("("), gap, expression, gap, text(")")])
        let function = oneOf(["gcd", "GCD", "lcm", "LCM", "mod", "Mod", "MOD", "floor", "Floor", "FLOOR", "ceil", "Ceil", "CEIL"])
        let arguments = sequence([gap, expression, repeated(sequence([gap, text(","), gap, expression]), 0 ... .max), gap])
        let call = sequence([
            function, choice([sequence([text("("), arguments, text(")")]), sequence([text("["), arguments, text("]")])]),
        ])
        let operand = sequence([oneOf(["", "-", "−"]), choice([decimal(marks: ["."]), bracketed, call])])
        let operation = sequence([gap, oneOf(["+", "-", "−", "*", "×", "·", "/", "÷", "^"]), gap, operand])
        let operations = repeated(operation, 0 ... .max)
        grammar.define(expression, as: .sequence([operand, operations]))
        let equals = sequence([gap, text("="), gap])
        let unknown = grammar.add(.byte([0x41...0x5A, 0x61...0x7A]))
        let result = sequence([equals, choice([operand, unknown])])
        return sequence([repeated(sequence([unknown, equals]), 0...1), expression, repeated(result, 0...1)])
    }
}
