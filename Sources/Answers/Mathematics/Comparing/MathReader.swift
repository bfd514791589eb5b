/// An evaluator that turns parsed answers into values.
struct MathReader {
    var algebra = Algebra()

    /// The value of an answer.
    ///
    /// - Throws: `unreadable` if it has no value, or contradicts itself.
    mutating func value(of node: MathNode) throws(MathFault) -> MathValue {
        switch node {
        case .words(let words): return .words(words)
        case .choice(let letter, let rest):
            guard let rest else { return .choice(letter, nil) }
            return .choice(letter, try value(of: rest))
        case .infinity: return .words("∞")
        case .negative(.infinity): return .words("-∞")
        case .based(let digits, let base): return .based(digits, base)
        case .time(let hour, let minute, let half): return .time(hour, minute, half: half)
        case .ratio(let parts):
            var forms: [Form] = []
            for part in parts { forms.append(try algebra.form(of: part)) }
            return .ratio(forms)
        case .group(let elements, let open, let close): return .tuple(try values(of: elements), open: open, close: close)
        case .set(let elements): return .set(try values(of: elements))
        case .reals: return .region(.reals)
        case .union(let parts): return try union(parts)
        case .without(let whole, let part): return try difference(whole, part)
        case .matrix(let rows):
            var forms: [[Form]] = []
            for row in rows {
                var line: [Form] = []
                for entry in row { line.append(try algebra.form(of: entry)) }
                forms.append(line)
            }
            return .matrix(forms)
        case .relation(let sides, let relations): return try relation(sides, relations)
        case .list(let elements, let hasOr): return try list(elements, hasOr: hasOr)
        default: return .number(try number(node))
        }
    }

    mutating func values(of nodes: [MathNode]) throws(MathFault) -> [MathValue] {
        var values: [MathValue] = []
        for node in nodes { values.append(try value(of: node)) }
        return values
    }

    /// A number or expression with its unit; words such as `million` go into the number.
    mutating func number(_ node: MathNode) throws(MathFault) -> MathNumber {
        switch node {
        case .negative(.measure(let inner, let unit)):
            var result = try number(.measure(inner, unit))
            result.form = -result.form
            return result
        case .measure(let inner, let unit):
            var result = MathNumber(form: try algebra.form(of: inner), unit: unit, writing: MathNumber.Writing(of: inner))
            if unit.powers.isEmpty {
                result.form = try algebra.product(result.form, Form(unit.factor))
                result.unit = .none
            }
            return result
        default: return MathNumber(form: try algebra.form(of: node), writing: MathNumber.Writing(of: node))
        }
    }

    // MARK: Sets

    private mutating func union(_ parts: [MathNode]) throws(MathFault) -> MathValue {
        var (intervals, elements): ([Region.Interval], [MathValue]) = ([], [])
        for part in parts {
            switch try value(of: part) {
            case .set(let members):
                elements += members
                for case .number(let number) in members {
                    intervals.append(Region.Interval(low: number.form, high: number.form, lowIsClosed: true, highIsClosed: true))
                }
            case let other: intervals += try region(other).intervals
            }
        }
        if intervals.count == elements.count { return .set(elements) }
        return .region(try Region(union: intervals, algebra: &algebra))
    }

    private mutating func difference(_ whole: MathNode, _ part: MathNode) throws(MathFault) -> MathValue {
        guard try value(of: whole) == .region(.reals), case .set(let elements) = try value(of: part), !elements.isEmpty else {
            throw .unreadable
        }
        return .region(try Region(without: try points(elements), algebra: &algebra))
    }

    private func points(_ elements: [MathValue]) throws(MathFault) -> [Form] {
        var points: [Form] = []
        for element in elements {
            guard case .number(let number) = element else { throw .unreadable }
            points.append(number.form)
        }
        return points
    }

    /// The interval that a pair between brackets is.
    mutating func region(_ value: MathValue) throws(MathFault) -> Region {
        switch value {
        case .region(let region): return region
        case .tuple(let ends, let open, let close):
            guard ends.count == 2, "([".contains(open) else { throw .unreadable }
            let interval = Region.Interval(
                low: try end(ends[0], none: "-∞"), high: try end(ends[1], none: "∞"), lowIsClosed: open == "[", highIsClosed: close == "]")
            guard interval.low != nil || open == "(", interval.high != nil || close == ")" else { throw .unreadable }
            return try Region(union: [interval], algebra: &algebra)
        default: throw .unreadable
        }
    }

    private func end(_ value: MathValue, none: String) throws(MathFault) -> Form? {
        if value == .words(none) { return nil }
        guard case .number(let number) = value, number.unit == .none else { throw .unreadable }
        return number.form
    }
}

extension MathReader {
    /// A list of values; they are merged if they are all for one variable, or form one region.
    mutating func list(_ elements: [MathNode], hasOr: Bool) throws(MathFault) -> MathValue {
        let values = try values(of: elements)
        var (names, inner): (Set<String>, [MathValue]) = ([], [])
        for (index, value) in values.enumerated() {
            if case .named(let name, let content) = value {
                names.insert(name)
                inner.append(content)
            } else {
                // Further values of the variable that precedes the first.
                guard index > 0 || names.isEmpty else { throw .unreadable }
                inner.append(value)
            }
        }
        if let name = names.first, names.count == 1, case .named = values[0] {
            return .named(name, try regions(inner, hasOr: hasOr) ?? .list(inner))
        }
        return try regions(values, hasOr: hasOr) ?? .list(values)
    }

    /// The union of several regions; nil if some value is not a region.
    ///
    /// Without an `or` only regions apart from each other are joined: `x > 1, x < 3` might mean both at once.
    private mutating func regions(_ values: [MathValue], hasOr: Bool) throws(MathFault) -> MathValue? {
        var intervals: [Region.Interval] = []
        for value in values {
            guard case .region(let region) = value else { return nil }
            intervals += region.intervals
        }
        let union = try Region(union: intervals, algebra: &algebra)
        guard hasOr || union.intervals.count == intervals.count else { throw .unreadable }
        return .region(union)
    }
}

extension MathReader {
    /// The value of a chain of relations.
    mutating func relation(_ sides: [MathNode], _ relations: [Relation]) throws(MathFault) -> MathValue {
        if relations.last == .about { return try about(sides, relations) }
        if relations.allSatisfy({ $0 == .equal }) { return try equality(sides) }
        if let name = name(of: sides[0]), relations == [.element] { return .named(name, try self.value(of: sides[1])) }
        if relations == [.unequal] {
            guard let name = name(of: sides[0]) else { throw .unreadable }
            return .named(name, .region(try Region(without: [try algebra.form(of: sides[1])], algebra: &algebra)))
        }
        return try inequality(sides, relations)
    }

    /// The variable, or function of variables, that a side consists of; constants do not count.
    private func name(of node: MathNode) -> String? {
        switch node {
        case .letter(let name): ["e", "i", "pi"].contains(name) ? nil : name
        case .choice(let name, nil): name
        case .group(let elements, "(", ")"):
            elements.allSatisfy { name(of: $0) != nil } ? elements.compactMap { name(of: $0) }.joined(separator: ",") : nil
        default: nil
        }
    }

    /// An exact value and a decimal that rounds it.
    private mutating func about(_ sides: [MathNode], _ relations: [Relation]) throws(MathFault) -> MathValue {
        let exact = sides.count == 2 ? try value(of: sides[0]) : try relation(sides.dropLast(), relations.dropLast())
        let decimal = try number(sides[sides.count - 1])
        var inner = exact
        if case .named(_, let content) = exact { inner = content }
        // If the exact side is only the variable, the decimal is the whole answer.
        if let name = name(of: sides[0]), sides.count == 2 { return .named(name, .number(decimal)) }
        guard case .number(let number) = inner, let value = number.form.approximate, let size = decimal.form.approximate,
            abs(value - size) <= 0.5001 * MathComparison.unit(places: decimal.writing.places ?? 0)
        else { throw .unreadable }
        return .about(exact, decimal)
    }

    private mutating func equality(_ sides: [MathNode]) throws(MathFault) -> MathValue {
        if let name = name(of: sides[0]) {
            var values: [MathValue] = []
            for side in sides.dropFirst() { values.append(try value(of: side)) }
            let value = try same(values)
            if case .number(let number) = value, number.form.variables.contains(name) {
                return .equation(try algebra.difference(Form(.variable(name)), number.form))
            }
            return .named(name, value)
        }
        var forms: [Form] = []
        for side in sides { forms.append(try algebra.form(of: side)) }
        if forms.allSatisfy(\.isConstant) { return try same(try sides.map { side throws(MathFault) in .number(try number(side)) }) }
        guard forms.count == 2 else { throw .unreadable }
        // 5 = x, with the letter on the other side.
        if let name = name(of: sides[1]), !forms[0].variables.contains(name) { return .named(name, .number(try number(sides[0]))) }
        return .equation(try algebra.difference(forms[0], forms[1]))
    }

    /// The last of values that must all be equal; otherwise the answer contradicts itself.
    private mutating func same(_ values: [MathValue]) throws(MathFault) -> MathValue {
        for (one, two) in zip(values, values.dropFirst()) where one != two {
            guard case .number(let first) = one, case .number(let second) = two, first.unit == second.unit,
                try algebra.areEqual(first.form, second.form)
            else { throw .unreadable }
        }
        return values[values.count - 1]
    }

    private mutating func inequality(_ sides: [MathNode], _ relations: [Relation]) throws(MathFault) -> MathValue {
        // Written from small to large.
        let isFalling = relations.allSatisfy { $0 == .greater || $0 == .notLess }
        guard isFalling || relations.allSatisfy({ $0 == .less || $0 == .notGreater }) else { throw .unreadable }
        let (sides, relations) = isFalling ? (sides.reversed(), relations.reversed()) : (sides, relations)
        let areClosed = relations.map { $0 == .notGreater || $0 == .notLess }
        if let place = sides.firstIndex(where: { name(of: $0) != nil }), let name = name(of: sides[place]), sides.count - place <= 2,
            place <= 1
        {
            let low = place == 1 ? try algebra.form(of: sides[0]) : nil
            let high = place + 1 < sides.count ? try algebra.form(of: sides[place + 1]) : nil
            if low?.isConstant ?? true && high?.isConstant ?? true {
                let interval = Region.Interval(
                    low: low, high: high, lowIsClosed: low != nil && areClosed[0], highIsClosed: high != nil && areClosed[place])
                return .named(name, .region(try Region(union: [interval], algebra: &algebra)))
            }
        }
        guard sides.count == 2 else { throw .unreadable }
        let form = try algebra.difference(try algebra.form(of: sides[1]), try algebra.form(of: sides[0]))
        return .inequality(form, isStrict: !areClosed[0])
    }
}
