import Autodidact

// The templates that differ from a template by one edit. Many of them do not run, which the search finds out.
extension QueryTemplate {
    /// The templates with a superlative or comparison turned into its opposite.
    var opposites: [QueryTemplate] {
        tokens.indices.compactMap { index in QueryVariation.opposites[tokens[index].key].map { replacing([index], by: spelled($0)) } }
    }

    /// The templates that select one column plainly, without repetitions, or as a count, sum or mean.
    var aggregations: [QueryTemplate] {
        let functions: Set = ["distinct", "count", "sum", "avg", "max", "min", "(", ")"]
        guard tokens.first?.key == "select", let from = firstFrom else { return [] }
        let column = tokens[1..<from].filter { !functions.contains($0.key) }
        guard column.count == 1 || column.count == 3 && column[1].key == "." else { return [] }
        let name: String = column.map(\.text).joined()
        let forms = [("", ""), ("distinct ", ""), ("count(", ")"), ("count(distinct ", ")"), ("sum(", ")"), ("avg(", ")")]
        return forms.map { opening, closing in
            let selected = Self.tokens(of: " " + spelled(opening) + name + closing)
            return QueryTemplate([tokens[0]] + selected + tokens[from...])
        }
    }

    /// The templates that lack the conditions `column = slot` of one slot.
    var relaxations: [QueryTemplate] {
        slots.indices.map { slot in
            var kept = tokens
            while let last = kept.lastIndex(where: { $0.slot == slot }), last > 4, kept[last - 1].key == "=" {
                let first = kept[last - 3].key == "." ? last - 4 : last - 2
                if last + 1 < kept.count, kept[last + 1].key == "and" {
                    kept.removeSubrange(first...(last + 1))
                } else {
                    // The `where` or `and` before it goes too.
                    kept.removeSubrange((first - 1)...last)
                }
            }
            return QueryTemplate(kept)
        }
    }

    /// The templates with another column of the same table, either among the selected ones or everywhere else.
    ///
    /// - Parameter tables: The columns of each table, by its name in lower case.
    func exchangingColumns(of tables: [String: [String]]) -> [QueryTemplate] {
        guard let from = firstFrom else { return [] }
        var edited: [QueryTemplate] = []
        for columns in tokens.map(\.key).uniqued().compactMap({ tables[$0] }) {
            for column in columns {
                let uses = tokens.indices.filter { tokens[$0].key == column.lowercased() }
                for places in [uses.filter { $0 < from }, uses.filter { $0 > from }] where !places.isEmpty {
                    edited += columns.filter { $0 != column }.map { replacing(places, by: $0) }
                }
            }
        }
        return edited
    }

    /// The template with `in (inner)` in place of each `= slot`.
    func nesting(_ inner: QueryTemplate, in slot: Int) -> QueryTemplate {
        var nested: [Token] = []
        for token in tokens {
            guard token.slot == slot, nested.last?.key == "=" else {
                nested.append(token)
                continue
            }
            nested[nested.count - 1] = Token(space: " ", text: spelled("in"))
            nested.append(Token(space: " ", text: "("))
            nested += inner.tokens.map { Token(space: $0.space, text: $0.text, slot: $0.slot.map { $0 + slots.count }) }
            nested.append(Token(space: "", text: ")"))
        }
        return QueryTemplate(nested)
    }

    private var firstFrom: Int? { tokens.firstIndex { $0.key == "from" } }

    /// Keywords in the case of the template's first.
    private func spelled(_ keywords: String) -> String { tokens.first?.text == tokens.first?.key ? keywords : keywords.uppercased() }

    private func replacing(_ places: [Int], by text: String) -> QueryTemplate {
        var edited = tokens
        for place in places { edited[place].text = text }
        return QueryTemplate(edited)
    }
}
