import Autodidact
import Texts

/// An SQL query with slots in place of the values that its question names.
struct QueryTemplate: Hashable, Sendable {
    /// A word, sign or value, with the white space before it.
    struct Token: Hashable, Sendable {
        var space: String
        /// The token as it is written; for a slot, its quotation mark, or nothing if it takes a number.
        var text: String
        /// The slot that it stands for; nil for other tokens.
        var slot: Int?

        /// The keyword or name that it spells, in lower case and without the marks that quote a name; empty for a slot.
        var key: String {
            if slot != nil { return "" }
            return text.count > 2 && "\"`[".contains(text.prefix(1)) ? text.dropFirst().dropLast().lowercased() : text.lowercased()
        }
    }

    /// The values that a slot takes.
    enum Slot: Hashable, Sendable {
        case number
        /// A text that is compared with these tokens, which mostly are the names of columns.
        case text(columns: [String])
    }

    let tokens: [Token]
    let slots: [Slot]

    /// The template of a query, without its comments and its final semicolon.
    ///
    /// - Parameter named: The texts, in lower case, and the numbers of its question, which become slots.
    init(_ query: String, named: Set<String>) {
        var tokens = Self.tokens(of: query)
        if tokens.last?.text == ";" { tokens.removeLast() }
        let literals: [String?] = Self.literals(among: tokens)
        for case (let place, let value?) in literals.enumerated() where named.contains(value) {
            tokens[place].slot = literals.firstIndex(of: value)
            tokens[place].text = "'\"".contains(tokens[place].text.prefix(1)) ? String(tokens[place].text.prefix(1)) : ""
        }
        self.init(tokens)
    }

    /// A template whose slots are numbered anew, in the order of their first use.
    init(_ given: [Token]) {
        let order: [Int] = given.compactMap(\.slot).uniqued()
        tokens = given.map { token in Token(space: token.space, text: token.text, slot: token.slot.flatMap(order.firstIndex)) }
        slots = order.map { slot in
            let uses = given.indices.filter { given[$0].slot == slot }
            return given[uses[0]].text.isEmpty ? .number : .text(columns: uses.map { given[max(0, $0 - 2)].key }.uniqued())
        }
    }

    /// The query with a value for each slot.
    func query(with values: [String]) -> String {
        var query = ""
        for token in tokens {
            query += token.space + token.text
            guard let slot = token.slot else { continue }
            let quote = token.text
            query += quote.isEmpty ? values[slot] : values[slot].replacing(quote, with: quote + quote) + quote
        }
        return query
    }

    /// The tokens of SQL without its comments; unlike `QueryToken`, they keep their spelling.
    static func tokens(of text: String) -> [Token] {
        let token = #/(\s*)(--.*|/\*[\s\S]*?\*/|'(?:[^']|'')*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|[0-9]+\.[0-9]+|\w+|<>|[<>!]=|\S)/#
        let all: [Token] = text.matches(of: token).map { Token(space: String($0.1), text: String($0.2)) }
        return all.filter { !$0.text.hasPrefix("--") && !$0.text.hasPrefix("/*") }
    }

    /// The value of each token that is a number or a text, in lower case; nil for the others.
    static func literals(among tokens: [Token]) -> [String?] {
        tokens.indices.map { place in
            let text = tokens[place].text
            if text.first?.isNumber == true { return text }
            // Double quotation marks enclose a name, but SQLite also reads them as a text.
            let isCompared = place > 0 && tokens[place - 1].text == "=" && tokens[(place + 1)...].first?.text != "."
            guard text.count > 2, text.hasPrefix("'") || text.hasPrefix("\"") && isCompared else { return nil }
            return text.dropFirst().dropLast().replacing("''", with: "'").lowercased()
        }
    }
}
