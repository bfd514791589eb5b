extension MathParser {
    /// Terms with their signs.
    mutating func sum() throws(MathFault) -> MathNode {
        var terms: [MathNode] = []
        var isNegative = try sign()
        while true {
            guard terms.count < Algebra.mostTerms else { throw .tooLarge }
            let term = try product()
            terms.append(isNegative ? .negative(term) : term)
            if isAt("+") || isAt("-") || isAt("pm") || isAt("mp") { isNegative = try sign() } else { break }
        }
        return terms.count == 1 ? terms[0] : .sum(terms)
    }

    /// The signs at a place, at most two; whether together they negate.
    private mutating func sign() throws(MathFault) -> Bool {
        var (isNegative, count) = (false, 0)
        while let token, case .mark(let name) = token.kind, ["+", "-", "pm", "mp"].contains(name) {
            position += 1
            count += 1
            switch name {
            case "-": isNegative.toggle()
            case "pm", "mp":
                hasAlternatives = true
                if takesMinus == (name == "pm") { isNegative.toggle() }
            default: break
            }
        }
        guard count <= 2 else { throw .unreadable }
        return isNegative
    }

    /// Factors and divisors from left to right.
    mutating func product() throws(MathFault) -> MathNode {
        var (factors, signs, divisions) = ([try factor()], 0, 0)
        while let token {
            guard factors.count < 256 else { throw .tooLarge }
            if take("*") {
                signs += 1
                factors.append(try signedFactor())
            } else if take("/") {
                // Quotients of quotients lie in each other.
                guard divisions < 8 else { throw .tooLarge }
                divisions += 1
                let divisor = try signedFactor()
                // 1/2x may be a half of x, or one by 2x.
                if let next = self.token, startsFactor(next), !next.isApart { throw .unreadable }
                factors = [.quotient(Self.product(factors, signs: signs), divisor)]
                signs = 0
            } else if startsFactor(token) {
                if token.number != nil, !isEndOfMixed(factors) { throw .unreadable }
                let start = position
                let next = try factor()
                if let mixed = try Self.mixed(factors.last, next) {
                    factors[factors.count - 1] = mixed
                } else if tokens[start].number != nil {
                    throw .unreadable
                } else {
                    factors.append(next)
                }
            } else {
                break
            }
        }
        return Self.product(factors, signs: signs)
    }

    private static func product(_ factors: [MathNode], signs: Int) -> MathNode {
        factors.count == 1 ? factors[0] : .product(factors, signs: signs)
    }

    private mutating func signedFactor() throws(MathFault) -> MathNode {
        if take("-") { return .negative(try factor()) }
        _ = take("+")
        return try factor()
    }

    /// Whether a mixed number such as `2 1/2` continues here: a whole number, then a fraction of whole numbers with a slash.
    private func isEndOfMixed(_ factors: [MathNode]) -> Bool {
        guard case .number(let whole)? = factors.last, whole.digits != nil, factors.count == 1 else { return false }
        return token?.isApart == true && ahead(1)?.isMark("/") == true && ahead(2)?.number?.digits != nil
    }

    /// The sum of a whole number and a fraction below one, written side by side; nil if they are something else.
    ///
    /// A fraction above one is refused: it could be meant as a factor.
    private static func mixed(_ whole: MathNode?, _ fraction: MathNode) throws(MathFault) -> MathNode? {
        guard case .number(let whole)? = whole, whole.digits != nil, case .quotient(let top, let bottom) = fraction,
            case .number(let numerator) = top, case .number(let denominator) = bottom, numerator.digits != nil, denominator.digits != nil
        else { return nil }
        guard numerator.value < denominator.value, !numerator.value.isZero else { throw .unreadable }
        return .number(WrittenNumber(whole.value + numerator.value / denominator.value))
    }

    /// Whether a token begins a factor that needs no sign of multiplication.
    private func startsFactor(_ token: MathToken) -> Bool {
        switch token.kind {
        case .number, .letter: return true
        case .word: return false
        case .mark(let name):
            if name == "|" { return bars == 0 }
            return ["(", "[", "{", "frac", "sqrt", "cbrt", "binom", "lfloor", "lceil", "abs"].contains(name)
                || MathFunction.names.contains(name)
        }
    }

    /// A number right after a whole number reads as `1/2` of a mixed number.
    mutating func slashFraction() throws(MathFault) -> MathNode? {
        guard let top = token?.number, top.digits != nil, ahead(1)?.isMark("/") == true, let bottom = ahead(2)?.number, bottom.digits != nil
        else { return nil }
        position += 3
        return .quotient(.number(top), .number(bottom))
    }
}

extension MathParser {
    /// A value with its exponent, factorials and index.
    mutating func factor() throws(MathFault) -> MathNode {
        var node = try primary()
        var count = 0
        while true {
            if isAt("^") && !isDegree && !isOrdinal {
                guard count == 0 else { throw .unreadable }
                position += 1
                count += 1
                node = .power(node, try exponent())
            } else if isAt("!") {
                position += 1
                guard !isAt("!"), count < 2 else { throw .unreadable }
                count += 2
                node = .call("factorial", [node])
            } else {
                return node
            }
        }
    }

    /// Whether a degree sign comes next as an exponent.
    var isDegree: Bool {
        ahead(1)?.isMark("°") == true || ahead(1)?.isMark("{") == true && ahead(2)?.isMark("°") == true && ahead(3)?.isMark("}") == true
    }

    /// Whether the suffix of an ordinal number comes next as an exponent.
    var isOrdinal: Bool {
        let ending = ahead(1)?.word ?? (ahead(1)?.isMark("{") == true && ahead(3)?.isMark("}") == true ? ahead(2)?.word : nil)
        return ending.map { ["st", "nd", "rd", "th"].contains($0) } ?? false
    }

    /// Parses an exponent: a group, or one token with its sign.
    mutating func exponent() throws(MathFault) -> MathNode {
        if isAt("{") { return try group() }
        if take("-") { return .negative(try nested { (parser) throws(MathFault) in try parser.primary() }) }
        _ = take("+")
        return try nested { (parser) throws(MathFault) in try parser.primary() }
    }

    /// An expression between braces that only hold it together.
    mutating func group() throws(MathFault) -> MathNode {
        try nested { (parser) throws(MathFault) in
            try parser.expect("{")
            let bars = parser.bars
            parser.bars = 0
            let node = try parser.sum()
            parser.bars = bars
            try parser.expect("}")
            return node
        }
    }

    /// A group, or one digit or letter as after `\frac`.
    private mutating func argument() throws(MathFault) -> MathNode {
        if isAt("{") { return try group() }
        if let number = token?.number {
            position += 1
            return .number(number)
        }
        return try nested { (parser) throws(MathFault) in try parser.primary() }
    }

    mutating func primary() throws(MathFault) -> MathNode {
        guard let token else { throw .unreadable }
        switch token.kind {
        case .word: throw .unreadable
        case .letter(let name): return try letter(name)
        case .number(let number):
            if position > 0, tokens[position - 1].number != nil, let fraction = try slashFraction() { return fraction }
            position += 1
            guard take("_") else { return .number(number) }
            return try based(number)
        case .mark(let name): return try marked(name)
        }
    }

    /// A letter with its index, which is part of its name, and its strokes.
    private mutating func letter(_ name: String) throws(MathFault) -> MathNode {
        position += 1
        var name = name
        if take("_") {
            let isGroup = take("{")
            var index = ""
            repeat {
                guard let part = token, part.number?.digits != nil || part.letter != nil || part.word != nil else { throw .unreadable }
                index += part.text
                position += 1
            } while isGroup && !isAt("}")
            if isGroup { try expect("}") }
            name += "_" + index
        }
        while take("'") { name += "'" }
        return .letter(name)
    }

    private static let bases = ["two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"]

    /// The base below a number.
    private mutating func based(_ number: WrittenNumber) throws(MathFault) -> MathNode {
        let isGroup = take("{")
        var base: Int?
        if let word = token?.word { base = Self.bases.firstIndex(of: word).map { $0 + 2 } }
        if let digits = token?.number?.digits { base = Int(digits) }
        position += 1
        if isGroup { try expect("}") }
        guard let digits = number.digits, let base, 2...36 ~= base, digits.utf8.allSatisfy({ Int($0) - 48 < base }) else {
            throw .unreadable
        }
        return .based(String(digits.drop { $0 == "0" }), base)
    }

    private mutating func marked(_ name: String) throws(MathFault) -> MathNode {
        if MathFunction.names.contains(name) { return try call(name) }
        if ["(", "[", "{", "lbrace", "langle", "|", "lfloor", "lceil"].contains(name) { return try bracketed(name) }
        position += 1
        switch name {
        case "frac": return .quotient(try argument(), try argument())
        case "binom": return .call("binomial", [try argument(), try argument()])
        case "sqrt", "cbrt": return try root(name == "cbrt" ? 3 : 2)
        case "abs":
            try expect("(")
            let inner = try nested { (parser) throws(MathFault) in try parser.sum() }
            try expect(")")
            return .call("abs", [inner])
        case "∞": return .infinity
        case "∅": return .set([])
        case "set R": return .reals
        case "begin pmatrix", "begin bmatrix", "begin matrix", "begin array", "begin smallmatrix", "begin Bmatrix":
            return try matrix("end" + name.dropFirst("begin".count))
        default: throw .unreadable
        }
    }

    private mutating func root(_ usual: Int) throws(MathFault) -> MathNode {
        var degree = usual
        if usual == 2 && take("[") {
            guard let digits = token?.number?.digits, let number = Int(digits), number >= 2 else { throw .unreadable }
            degree = number
            position += 1
            try expect("]")
        }
        if isAt("(") { return .root(degree, try bracketed("(")) }
        let inner = try argument()
        // √12 without braces is the root of 1, or of 12.
        if tokens[position - 1].number != nil, token?.number != nil { throw .unreadable }
        return .root(degree, inner)
    }
}

extension MathParser {
    /// An expression with its unit, money, percent, degrees, a ratio or a time.
    mutating func measured() throws(MathFault) -> MathNode {
        let isNegative = isAt("-") && ahead(1).map { Self.currencies.keys.contains($0.text) } == true
        if isNegative { position += 1 }
        if case .mark(let name)? = token?.kind, let currency = Self.currencies[name] {
            position += 1
            let (amount, unit) = (try sum(), try self.unit())
            let node = MathNode.measure(amount, (MathUnit(word: currency) ?? .none).times(unit, power: 1))
            return isNegative ? .negative(node) : node
        }
        let value = try sum()
        if isAt(":") { return try ratio(value) }
        if isDegreeSign { return try degrees(value) }
        if isAt("^") && isOrdinal {
            position += isAtBraceAfterMark ? 4 : 2
            return .measure(value, MathUnit(base: "ordinal"))
        }
        if take("%") { return .measure(value, .percent) }
        if isAt("dollar") {
            position += 1
            return .measure(value, MathUnit(word: "dollar") ?? .none)
        }
        let start = position
        let unit = try self.unit()
        return position == start ? value : .measure(value, unit)
    }

    private var isAtBraceAfterMark: Bool { ahead(1)?.isMark("{") == true }

    private static let currencies = ["dollar": "dollar", "euro": "euro", "pound": "gbp", "yen": "yen"]

    /// Parses the words of a unit, with their powers and divisors.
    private mutating func unit() throws(MathFault) -> MathUnit {
        var (unit, sign, isFirst) = (MathUnit.none, 1, true)
        while let token {
            if !isFirst && (take("/") || take("*")) {
                if token.isMark("/") { sign = -1 }
                guard self.token?.word != nil else { throw .unreadable }
                continue
            }
            guard let word = token.word else { break }
            position += 1
            if word == "th" && isFirst { return MathUnit(base: "ordinal") }
            if word == "am" || word == "pm" { throw .unreadable }
            if word == "per" || word == "an" && !isFirst {
                sign = -1
                continue
            }
            if word == "of" && !isFirst { continue }
            var power = try power(before: word)
            guard let base = MathUnit(word: power == 1 ? word : tokens[position - 1].word ?? word) else { throw .unreadable }
            if isAt("^"), ahead(1)?.number != nil || ahead(1)?.isMark("{") == true {
                position += 1
                guard case .number(let number) = try exponent(), let size = number.value.int, 1...4 ~= size, power == 1 else {
                    throw .unreadable
                }
                power = size
            } else if let next = self.token?.word, power == 1, next == "squared" || next == "cubed" {
                position += 1
                power = next == "squared" ? 2 : 3
            }
            unit = unit.times(base, power: power * sign)
            isFirst = false
        }
        return unit
    }

    /// The power that `square` and `cubic` give to the next word, over which this steps.
    private mutating func power(before word: String) throws(MathFault) -> Int {
        guard let power = ["square": 2, "sq": 2, "cubic": 3, "cu": 3][word] else { return 1 }
        guard token?.word != nil else { throw .unreadable }
        position += 1
        return power
    }

    /// Parses the parts of a ratio, or hour and minute if two digits follow.
    private mutating func ratio(_ first: MathNode) throws(MathFault) -> MathNode {
        var parts = [first]
        while take(":") {
            guard parts.count < 8 else { throw .tooLarge }
            parts.append(try sum())
        }
        let half = ["am", "pm"].contains(token?.word ?? "") ? token?.word : nil
        if half != nil { position += 1 }
        if parts.count == 2, case .number(let hour) = parts[0], case .number(let minute) = parts[1], minute.digits?.count == 2,
            let hours = hour.value.int, let minutes = minute.value.int, hour.digits != nil, hours < 24, minutes < 60
        {
            return .time(hours, minutes, half: half)
        }
        guard half == nil else { throw .unreadable }
        return .ratio(parts)
    }
}
