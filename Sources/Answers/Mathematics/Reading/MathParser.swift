/// A recursive-descent parser of one answer, which consumes all tokens or fails.
struct MathParser {
    let tokens: [MathToken]
    var position = 0
    private var depth = 0
    /// Bars that are open, of which the next one is the end.
    var bars = 0
    /// Whether ± is read as a minus in this pass.
    var takesMinus = false
    /// Whether a ± was met.
    var hasAlternatives = false

    /// Brackets, fractions, roots and exponents in each other.
    private static let deepest = 20
    /// The most elements of a list.
    static let mostElements = 64

    /// The answer that a text states.
    static func answer(in text: some StringProtocol) throws(MathFault) -> MathNode {
        try answer(of: try MathLexer.tokens(of: text))
    }

    /// The answer that tokens state.
    static func answer(of tokens: [MathToken]) throws(MathFault) -> MathNode {
        var parser = MathParser(tokens)
        if let words = parser.words() { return words }
        if let choice = try parser.choice() { return choice }
        let node = try parser.list()
        guard parser.position == tokens.count else { throw .unreadable }
        return node
    }

    init(_ tokens: [MathToken]) { self.tokens = tokens }

    var token: MathToken? { position < tokens.count ? tokens[position] : nil }

    func ahead(_ offset: Int) -> MathToken? { position + offset < tokens.count ? tokens[position + offset] : nil }

    func isAt(_ name: String) -> Bool { token?.isMark(name) ?? false }

    /// Consumes a mark if it comes next.
    mutating func take(_ name: String) -> Bool {
        guard isAt(name) else { return false }
        position += 1
        return true
    }

    mutating func expect(_ name: String) throws(MathFault) {
        guard take(name) else { throw .unreadable }
    }

    /// Reads something in brackets, or in an exponent; refused if it is nested too deep.
    mutating func nested(_ read: (inout MathParser) throws(MathFault) -> MathNode) throws(MathFault) -> MathNode {
        guard depth < Self.deepest else { throw .tooLarge }
        depth += 1
        defer { depth -= 1 }
        return try read(&self)
    }

    /// An answer of nothing but words.
    private func words() -> MathNode? {
        let words = tokens.compactMap(\.word)
        guard words.count == tokens.count, !words.isEmpty else { return nil }
        return .words(words.joined(separator: " "))
    }

    /// Statements between commas, semicolons, `and` and `or`.
    private mutating func list() throws(MathFault) -> MathNode {
        var (elements, hasOr): ([MathNode], Bool) = ([], false)
        repeat {
            guard elements.count < Self.mostElements else { throw .tooLarge }
            elements += try alternatives()
        } while takeSeparator(&hasOr)
        return elements.count == 1 ? elements[0] : .list(elements, hasOr: hasOr)
    }

    private mutating func takeSeparator(_ hasOr: inout Bool) -> Bool {
        let start = position
        if !take(",") { _ = take(";") }
        if take("or") { hasOr = true } else { _ = take("and") }
        return position > start
    }

    /// A statement, or the two that a ± makes of it.
    mutating func alternatives() throws(MathFault) -> [MathNode] {
        let start = position
        (takesMinus, hasAlternatives) = (false, false)
        let first = try statement()
        guard hasAlternatives else { return [first] }
        (position, takesMinus) = (start, true)
        return [first, try statement()]
    }

    /// Sides with relations between them, or one side alone.
    private mutating func statement() throws(MathFault) -> MathNode {
        var (sides, relations): ([MathNode], [Relation]) = ([], [])
        if let name = defined() { sides.append(name) } else { sides.append(try side()) }
        while case .mark(let name)? = token?.kind, let relation = Relation(rawValue: name) {
            guard relations.count < 8 else { throw .tooLarge }
            position += 1
            relations.append(relation)
            sides.append(try side())
        }
        return relations.isEmpty ? sides[0] : .relation(sides, relations)
    }

    /// The name of a function with its variables, as in `f(x) =`.
    private mutating func defined() -> MathNode? {
        guard let name = token?.letter, ahead(1)?.isMark("(") == true else { return nil }
        var (offset, names): (Int, [String]) = (2, [])
        while let letter = ahead(offset)?.letter {
            names.append(letter)
            offset += 2
            if ahead(offset - 1)?.isMark(",") != true { break }
        }
        guard !names.isEmpty, ahead(offset - 1)?.isMark(")") == true, ahead(offset)?.isMark("=") == true else { return nil }
        position += offset
        return .letter("\(name)(\(names.joined(separator: ",")))")
    }

    /// One side of a relation: unions and differences of sets, or one expression.
    mutating func side() throws(MathFault) -> MathNode {
        var parts = [try measured()]
        while take("∪") {
            guard parts.count < Self.mostElements else { throw .tooLarge }
            parts.append(try measured())
        }
        let whole = parts.count == 1 ? parts[0] : MathNode.union(parts)
        return take("∖") ? .without(whole, try measured()) : whole
    }
}

extension MathParser {
    private static let closings: [String: (names: [String], mark: Character)] = [
        "(": ([")", "]"], "("), "[": (["]", ")"], "["), "{": (["}"], "{"), "lbrace": (["rbrace"], "{"), "langle": (["rangle"], "<"),
        "|": (["|"], "|"), "lfloor": (["rfloor"], "f"), "lceil": (["rceil"], "c"),
    ]

    /// Parses the content of brackets: an expression, a tuple, an interval, a set, an absolute value, a floor or a ceiling.
    mutating func bracketed(_ name: String) throws(MathFault) -> MathNode {
        try nested { (parser) throws(MathFault) in
            guard let (ends, open) = Self.closings[name] else { throw .unreadable }
            parser.position += 1
            let bars = parser.bars
            parser.bars = name == "|" ? 1 : 0
            defer { parser.bars = bars }
            if open == "{" && (parser.take("}") || parser.take("rbrace")) { return .set([]) }
            var elements = [try parser.element(open)]
            while parser.take(",") || name == "[" && parser.take(";") {
                guard elements.count < Self.mostElements else { throw .tooLarge }
                elements.append(try parser.element(open))
            }
            guard let end = ends.first(where: { parser.isAt($0) }) else { throw .unreadable }
            parser.position += 1
            return try Self.bracketed(elements, open: open, end: end)
        }
    }

    private mutating func element(_ open: Character) throws(MathFault) -> MathNode {
        guard open == "{" else { return try side() }
        // A set may say both values at once.
        let node = try measured()
        return node
    }

    private static func bracketed(_ elements: [MathNode], open: Character, end: String) throws(MathFault) -> MathNode {
        let isOne = elements.count == 1
        switch open {
        case "|", "f", "c":
            guard isOne else { throw .unreadable }
            return .call(open == "|" ? "abs" : open == "f" ? "floor" : "ceiling", elements)
        case "{":
            // Braces of TeX around one expression do not make it a set.
            return end == "}" && isOne ? elements[0] : .set(elements)
        case "<": return .group(elements, open: "<", close: ">")
        default:
            let close: Character = end == ")" ? ")" : "]"
            if isOne {
                guard (open == "(") == (close == ")") else { throw .unreadable }
                return elements[0]
            }
            return .group(elements, open: open, close: close)
        }
    }

    /// Rows of a matrix up to its end.
    mutating func matrix(_ end: String) throws(MathFault) -> MathNode {
        var rows: [[MathNode]] = [[]]
        while !isAt(end) {
            guard rows.count <= 12, rows[rows.count - 1].count < 12 else { throw .tooLarge }
            rows[rows.count - 1].append(try nested { (parser) throws(MathFault) in try parser.sum() })
            if take("&") { continue }
            if take("newline") {
                if !isAt(end) { rows.append([]) }
            } else if !isAt(end) {
                throw .unreadable
            }
        }
        try expect(end)
        guard let width = rows.first?.count, width > 0, rows.allSatisfy({ $0.count == width }) else { throw .unreadable }
        return .matrix(rows)
    }
}

extension MathParser {
    /// A function with its exponent or base, and its argument.
    mutating func call(_ function: String) throws(MathFault) -> MathNode {
        position += 1
        var (name, exponent, base): (String, MathNode?, MathNode?) = (function, nil, nil)
        if take("^") {
            let raised = try self.exponent()
            if case .negative(.number(let one)) = raised, one.digits == "1" {
                guard let inverse = MathFunction.inverses[function] else { throw .unreadable }
                name = inverse
            } else {
                guard function != "ln", function != "log", function != "exp" else { throw .unreadable }
                exponent = raised
            }
        }
        if take("_") {
            guard function == "log" else { throw .unreadable }
            base = try self.exponent()
        }
        let argument = try argumentOfCall()
        let value = MathNode.call(name, base.map { [argument, $0] } ?? [argument])
        return exponent.map { .power(value, $0) } ?? value
    }

    /// Parses a bracketed argument, or the numbers, letters, fractions and roots up to the next operator.
    private mutating func argumentOfCall() throws(MathFault) -> MathNode {
        if isAt("(") || isAt("[") {
            let argument = try bracketed(isAt("(") ? "(" : "[")
            if case .group = argument { throw .unreadable }
            // sin (x)y could be either.
            if let token, token.number != nil || token.letter != nil { throw .unreadable }
            return argument
        }
        if isAt("{") { return try group() }
        if isAt("|") { return try bracketed("|") }
        var factors = [try argumentFactor()]
        while let token, token.letter != nil || token.isMark("frac") || token.isMark("sqrt") {
            factors.append(try argumentFactor())
            guard factors.count < 16 else { throw .tooLarge }
        }
        if isAt("(") || isAt("/") && factors.count > 1 { throw .unreadable }
        var argument = factors.count == 1 ? factors[0] : MathNode.product(factors, signs: 0)
        if isAt("/"), ahead(1)?.number != nil, case .letter = argument {
            // As in sin x/2, which has two readings; π/6 has one.
            guard argument == .letter("pi") else { throw .unreadable }
            position += 1
            argument = .quotient(argument, try argumentFactor())
        }
        return isDegreeSign ? try degrees(argument) : argument
    }

    private mutating func argumentFactor() throws(MathFault) -> MathNode {
        guard let token, token.number != nil || token.letter != nil || token.isMark("frac") || token.isMark("sqrt") else {
            throw .unreadable
        }
        return try nested { (parser) throws(MathFault) in try parser.factor() }
    }

    /// Whether a degree sign comes next, raised or not.
    var isDegreeSign: Bool { isAt("°") || isAt("^") && isDegree }

    mutating func degrees(_ node: MathNode) throws(MathFault) -> MathNode {
        if take("^") && take("{") {
            try expect("°")
            try expect("}")
        } else {
            try expect("°")
        }
        return .measure(node, .degree)
    }
}

extension MathParser {
    /// Parses a letter from A to H, in brackets or before a closing one, and the text after it.
    mutating func choice() throws(MathFault) -> MathNode? {
        let isOpen = isAt("(")
        guard let letter = ahead(isOpen ? 1 : 0)?.letter, "A"..."H" ~= letter, letter.utf8.count == 1 else { return nil }
        let end = ahead(isOpen ? 2 : 1)
        guard isOpen ? end?.isMark(")") == true : end?.isMark(")") == true || end?.isMark(".") == true || end?.isMark(":") == true else {
            return tokens.count == 1 ? .choice(letter, nil) : nil
        }
        let rest = Array(tokens.dropFirst(position + (isOpen ? 3 : 2)))
        if rest.isEmpty { return .choice(letter, nil) }
        // A product such as (A)(B) is not a choice.
        if isOpen && rest[0].isMark("(") { return nil }
        if isOpen, case .mark(let name) = rest[0].kind, ["^", "*", "/", "+", "-", "=", "!", "∪"].contains(name) { return nil }
        let content = try? Self.answer(of: rest)
        if case .choice? = content { throw .unreadable }
        // Text that is neither parsed nor plain words could name a second letter.
        guard content != nil || rest.allSatisfy({ $0.word != nil || $0.number != nil }) else { throw .unreadable }
        return .choice(letter, content)
    }
}
