import Texts

/// A grammar of JSON values, to which the grammars of schemas can be added.
///
/// It generates only JSON that every parser accepts: at most 15 digits on each side of a decimal point, and no lone surrogates. It also
/// bounds whitespace, so that a model cannot generate that forever.
package struct JSONGrammar {
    package typealias Part = TextGrammar.Part

    package var grammar = TextGrammar()
    /// One space, or a line break with an indentation, or nothing.
    package let space: Part
    /// Any value.
    package let value: Part
    /// Any object.
    package private(set) var object: Part
    private let digit: Part
    private let character: Part

    /// The maximum number of digits on each side of a decimal point.
    package static let digits = 15
    /// The largest integer with that many digits.
    package static let largest = 999_999_999_999_999

    package init() {
        var parts = TextGrammar()
        digit = parts.add(.byte([0x30...0x39]))
        let blank = parts.add(" ")
        let indentation = parts.add(.sequence([parts.add("\n"), parts.add(.repetition(blank, 0...32))]))
        space = parts.add(.choice([parts.add(""), blank, indentation]))
        // Placeholders, because these rules are recursive.
        (value, object) = (parts.add(""), parts.add(""))

        // Characters in UTF-8, or escaped. Surrogates cannot be escaped, since a lone one is not a character.
        let next = parts.add(.byte([0x80...0xBF]))
        let hexadecimal = parts.add(.byte([0x30...0x39, 0x41...0x46, 0x61...0x66]))
        let code = parts.add(
            .choice([
                parts.add(.sequence([parts.add(.byte([0x30...0x39, 0x41...0x43, 0x45...0x46, 0x61...0x63, 0x65...0x66])), hexadecimal])),
                parts.add(.sequence([parts.add(.byte([0x44...0x44, 0x64...0x64])), parts.add(.byte([0x30...0x37]))])),
            ]))
        let escaped = parts.add(
            .choice([
                parts.add(.byte("\"\\/bfnrt".utf8.map { $0...$0 })),
                parts.add(.sequence([parts.add("u"), code, hexadecimal, hexadecimal])),
            ]))
        character = parts.add(
            .choice([
                parts.add(.byte([0x20...0x21, 0x23...0x5B, 0x5D...0x7E])),
                parts.add(.sequence([parts.add(.byte([0xC2...0xDF])), next])),
                parts.add(.sequence([parts.add(.byte([0xE0...0xEF])), next, next])),
                parts.add(.sequence([parts.add(.byte([0xF0...0xF4])), next, next, next])),
                parts.add(.sequence([parts.add("\\"), escaped])),
            ]))
        grammar = parts

        let any: [Part] = [object, list(of: value, 0 ... .max), string(0 ... .max), number(), text("true"), text("false"), text("null")]
        grammar.define(value, as: .choice(any))
        grammar.define(object, as: .choice([map(of: value)]))
    }

    package mutating func text(_ text: String) -> Part { grammar.add(text) }
    package mutating func sequence(_ parts: [Part]) -> Part { grammar.add(.sequence(parts)) }
    package mutating func choice(_ parts: [Part]) -> Part { parts.count == 1 ? parts[0] : grammar.add(.choice(parts)) }

    /// A string whose length in characters is in the range.
    package mutating func string(_ length: ClosedRange<Int>) -> Part {
        let quote = text("\"")
        return sequence([quote, grammar.add(.repetition(character, length)), quote])
    }

    /// An array whose number of items is in the range.
    package mutating func list(of item: Part, _ count: ClosedRange<Int>) -> Part {
        var contents = count.lowerBound == 0 ? [text("")] : []
        if count.upperBound > 0 { contents.append(separated(item, count)) }
        return sequence([text("["), space, choice(contents), text("]")])
    }

    /// An object whose members have any names.
    package mutating func map(of value: Part) -> Part {
        let member = sequence([string(0 ... .max), text(":"), space, value])
        return sequence([text("{"), space, choice([text(""), separated(member, 0 ... .max)]), text("}")])
    }

    /// At least one item and at most the range's upper bound, separated by commas, with optional whitespace after each.
    private mutating func separated(_ item: Part, _ count: ClosedRange<Int>) -> Part {
        let more = sequence([text(","), space, item, space])
        let least = max(0, count.lowerBound - 1), most = count.upperBound == .max ? .max : count.upperBound - 1
        return sequence([item, space, grammar.add(.repetition(more, least...most))])
    }

    /// An object with these members in their order, of which some may be left out.
    package mutating func object(of members: [(name: String, value: Part, isRequired: Bool)]) -> Part {
        // The rest of the object if no member has been written yet, and if one has; built from the last member to the first.
        var (first, later) = (text(""), text(""))
        for member in members.reversed() {
            let written = sequence([text(JSONNode.string(member.name).text + ":"), space, member.value, space])
            let (start, next) = (sequence([written, later]), sequence([text(","), space, written, later]))
            first = member.isRequired ? start : choice([start, first])
            later = member.isRequired ? next : choice([next, later])
        }
        return sequence([text("{"), space, first, text("}")])
    }
}

// Numbers.
extension JSONGrammar {
    /// Any number that a Double holds.
    package mutating func number() -> Part {
        let sign = choice([text(""), text("-")]), signs = choice([text(""), text("-"), text("+")])
        let exponent = sequence([grammar.add(.byte([0x45...0x45, 0x65...0x65])), signs, grammar.add(.repetition(digit, 1...2))])
        let optional = [fraction, exponent].map { choice([text(""), $0]) }
        return sequence([sign, whole(0...Self.largest)] + optional)
    }

    /// The integers from `low` through `high`; nil if there are none.
    package mutating func integer(_ low: Int, _ high: Int) -> Part? {
        guard low <= high else { return nil }
        var choices: [Part] = []
        if low < 0 { choices.append(sequence([text("-"), whole(max(1, -high)...(-low))])) }
        if high >= 0 { choices.append(whole(max(0, low)...high)) }
        return choice(choices)
    }

    /// An integer bound of a range of numbers, inclusive unless it is open.
    package struct Bound {
        package var number: Int
        package var isOpen: Bool

        package init(number: Int, isOpen: Bool = false) {
            self.number = number
            self.isOpen = isOpen
        }
    }

    /// The numbers between two bounds; nil if there are none.
    package mutating func number(from low: Bound, to high: Bound) -> Part? {
        var choices: [Part] = []
        if low.number < 0 {
            let nearest = high.number < 0 ? Bound(number: -high.number, isOpen: high.isOpen) : Bound(number: 0, isOpen: true)
            let farthest = Bound(number: -low.number, isOpen: low.isOpen)
            choices += magnitudes(from: nearest, to: farthest).map { sequence([text("-"), $0]) }
        }
        if high.number >= 0 { choices += magnitudes(from: low.number < 0 ? Bound(number: 0) : low, to: high) }
        return choices.isEmpty ? nil : choice(choices)
    }

    /// Numbers without a sign.
    private mutating func magnitudes(from low: Bound, to high: Bound) -> [Part] {
        let first = low.number + (low.isOpen ? 1 : 0), last = high.number - (high.isOpen ? 1 : 0)
        var choices = first <= last ? [whole(first...last)] : []
        guard low.number < high.number else { return choices }
        if first < high.number { choices.append(sequence([whole(first...(high.number - 1)), fraction])) }
        if low.isOpen {
            // Strictly above the bound, so the fraction has a digit other than zero.
            let zeros = grammar.add(.repetition(text("0"), 0...(Self.digits / 2)))
            let rest = grammar.add(.repetition(digit, 0...(Self.digits / 2)))
            choices.append(sequence([whole(low.number...low.number), text("."), zeros, grammar.add(.byte([0x31...0x39])), rest]))
        }
        return choices
    }

    private var fraction: Part {
        mutating get { sequence([text("."), grammar.add(.repetition(digit, 1...Self.digits))]) }
    }

    /// Non-negative integers in decimal, with one alternative for each number of digits.
    private mutating func whole(_ range: ClosedRange<Int>) -> Part {
        if range.lowerBound < 2, range.upperBound == Self.largest {
            let number = sequence([grammar.add(.byte([0x31...0x39])), grammar.add(.repetition(digit, 0...(Self.digits - 1)))])
            return range.lowerBound == 0 ? choice([text("0"), number]) : number
        }
        var (choices, low): ([Part], Int) = ([], range.lowerBound)
        while low <= range.upperBound {
            let digits = Array("\(low)".utf8)
            let nines = digits.reduce(0) { number, _ in number * 10 + 9 }
            let high = min(range.upperBound, nines)
            choices.append(self.digits(from: digits[...], to: Array("\(high)".utf8)[...]))
            low = high + 1
        }
        return choice(choices)
    }

    /// The numbers between two bounds that have the same number of digits.
    private mutating func digits(from low: ArraySlice<UInt8>, to high: ArraySlice<UInt8>) -> Part {
        let (zero, nine) = (UInt8(ascii: "0"), UInt8(ascii: "9"))
        guard let first = low.first, let last = high.first else { return text("") }
        if low.allSatisfy({ $0 == zero }), high.allSatisfy({ $0 == nine }) { return grammar.add(.repetition(digit, low.count...low.count)) }
        let (lower, upper) = (low.dropFirst(), high.dropFirst())
        guard first < last else { return sequence([grammar.add(.text([first])), digits(from: lower, to: upper)]) }
        let zeros = lower.map { _ in zero }[...], nines = lower.map { _ in nine }[...]
        var choices = [
            sequence([grammar.add(.text([first])), digits(from: lower, to: nines)]),
            sequence([grammar.add(.text([last])), digits(from: zeros, to: upper)]),
        ]
        if first + 1 < last { choices.append(sequence([grammar.add(.byte([(first + 1)...(last - 1)])), digits(from: zeros, to: nines)])) }
        return choice(choices)
    }
}
