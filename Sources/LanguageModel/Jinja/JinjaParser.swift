/// Reads the statements and expressions of a template.
///
/// The grammar is Jinja's, without the tags that reach beyond one template (`include`, `import`, `extends`, blocks) or are of no use in a
/// chat template: calls with a body, loops that call themselves.
struct JinjaParser {
    private let tokens: [JinjaToken]
    private var position = 0
    private var depth = 0
    /// The maximum nesting depth of tags and brackets: parsing and running them recurses as deep.
    private static let deepest = 60

    static func statements(of template: String) throws(JinjaFault) -> [JinjaStatement] {
        var parser = JinjaParser(tokens: try JinjaLexer.tokens(of: template))
        let (statements, _) = try parser.statements(until: [])
        return statements
    }

    private init(tokens: [JinjaToken]) { self.tokens = tokens }

    // MARK: Tokens

    var next: JinjaToken { tokens[position] }
    var line: Int { next.line }

    func failure(_ reason: String) -> JinjaFault { JinjaFault(kind: .unreadable, line: line, reason: reason) }

    mutating func advance() { if position + 1 < tokens.count { position += 1 } }

    func isNext(_ kind: JinjaToken.Kind, after count: Int = 0) -> Bool {
        position + count < tokens.count && tokens[position + count].kind == kind
    }

    mutating func take(_ kind: JinjaToken.Kind) -> Bool {
        guard isNext(kind) else { return false }
        advance()
        return true
    }

    mutating func take(word: String) -> Bool { take(.name(word)) }

    mutating func expect(_ kind: JinjaToken.Kind) throws(JinjaFault) {
        guard take(kind) else { throw failure("expected \(kind.words), but found \(next.kind.words)") }
    }

    mutating func name() throws(JinjaFault) -> String {
        guard case .name(let name) = next.kind else { throw failure("expected a name, but found \(next.kind.words)") }
        advance()
        return name
    }

    /// Parses a construct that can nest, within the depth limit.
    mutating func nested<Result>(_ read: (inout JinjaParser) throws(JinjaFault) -> Result) throws(JinjaFault) -> Result {
        guard depth < Self.deepest else { throw failure("it is nested deeper than \(Self.deepest) levels") }
        depth += 1
        let result = try read(&self)
        depth -= 1
        return result
    }

    // MARK: Statements

    /// The statements up to a tag of one of these names, which is read up to its arguments; up to the end of the template without names.
    private mutating func statements(until ends: [String]) throws(JinjaFault) -> (statements: [JinjaStatement], end: String) {
        let begin = line
        var statements: [JinjaStatement] = []
        while true {
            switch next.kind {
            case .end:
                guard let end = ends.last else { return (statements, "") }
                throw JinjaFault(kind: .unreadable, line: begin, reason: "the tag that begins here has no {% \(end) %}")
            case .text(let text):
                statements.append(.text(text))
                advance()
            case .outputBegin:
                let line = line
                advance()
                statements.append(.output(try tuple(), line: line))
                try expect(.outputEnd)
            case .tagBegin:
                advance()
                let tag = try name()
                if ends.contains(tag) { return (statements, tag) }
                statements.append(try nested { parser throws(JinjaFault) in try parser.statement(tag) })
            default: throw failure("unexpected \(next.kind.words)")
            }
        }
    }

    /// The statements between the end of this tag and the tag `end`, which is consumed whole.
    private mutating func body(until end: String) throws(JinjaFault) -> [JinjaStatement] {
        try expect(.tagEnd)
        let (body, _) = try statements(until: [end])
        try expect(.tagEnd)
        return body
    }

    private mutating func statement(_ tag: String) throws(JinjaFault) -> JinjaStatement {
        let line = line
        switch tag {
        case "if": return try condition()
        case "for": return try loop()
        case "set": return try assignment()
        case "macro": return try macro()
        case "break", "continue":
            try expect(.tagEnd)
            return tag == "break" ? .breakLoop : .continueLoop
        case "generation": return .scope([], body: try body(until: "endgeneration"), line: line)
        case "with":
            var values: [(name: String, value: JinjaExpression)] = []
            while !isNext(.tagEnd) {
                if !values.isEmpty { try expect(.symbol(",")) }
                let name = try name()
                try expect(.symbol("="))
                values.append((name, try expression()))
            }
            return .scope(values, body: try body(until: "endwith"), line: line)
        case "filter":
            var filters = [try filter()]
            while take(.symbol("|")) { filters.append(try filter()) }
            return .capture(nil, filters: filters, body: try body(until: "endfilter"), line: line)
        default: throw failure("the tag {% \(tag) %} is not supported")
        }
    }

    private mutating func condition() throws(JinjaFault) -> JinjaStatement {
        var branches: [JinjaBranch] = []
        while true {
            let line = line, test = try tuple(withChoice: false)
            try expect(.tagEnd)
            let (body, end) = try statements(until: ["elif", "else", "endif"])
            branches.append(JinjaBranch(test: test, body: body, line: line))
            switch end {
            case "elif": continue
            case "else": return .condition(branches, otherwise: try self.body(until: "endif"))
            default:
                try expect(.tagEnd)
                return .condition(branches, otherwise: [])
            }
        }
    }

    private mutating func loop() throws(JinjaFault) -> JinjaStatement {
        let line = line, target = try target(withAttribute: false)
        try expect(.name("in"))
        let items = try tuple(withChoice: false)
        let test = take(word: "if") ? try expression() : nil
        if isNext(.name("recursive")) { throw failure("recursive loops are not supported") }
        try expect(.tagEnd)
        let (body, end) = try statements(until: ["else", "endfor"])
        var otherwise: [JinjaStatement] = []
        if end == "else" { otherwise = try self.body(until: "endfor") } else { try expect(.tagEnd) }
        return .loop(JinjaLoopNode(target: target, items: items, test: test, body: body, otherwise: otherwise), line: line)
    }

    private mutating func target(withAttribute: Bool) throws(JinjaFault) -> JinjaTarget {
        let hasBrackets = take(.symbol("("))
        var names = [try name()]
        if withAttribute, !hasBrackets, take(.symbol(".")) { return .attribute(of: names[0], try name()) }
        var isTuple = false
        while take(.symbol(",")) {
            isTuple = true
            guard case .name(let name) = next.kind, name != "in" else { break }
            names.append(name)
            advance()
        }
        if hasBrackets { try expect(.symbol(")")) }
        if let constant = names.first(where: { ["true", "false", "none", "True", "False", "None"].contains($0) }) {
            throw failure("nothing can be assigned to \(constant)")
        }
        return isTuple ? .names(names) : .name(names[0])
    }

    private mutating func assignment() throws(JinjaFault) -> JinjaStatement {
        let line = line, target = try target(withAttribute: true)
        if take(.symbol("=")) {
            let value = try tuple()
            try expect(.tagEnd)
            return .assignment(target, value, line: line)
        }
        var filters: [JinjaFilter] = []
        while take(.symbol("|")) { filters.append(try filter()) }
        return .capture(target, filters: filters, body: try body(until: "endset"), line: line)
    }

    private mutating func macro() throws(JinjaFault) -> JinjaStatement {
        let name = try name()
        var parameters: [(name: String, standard: JinjaExpression?)] = []
        try expect(.symbol("("))
        while !take(.symbol(")")) {
            if !parameters.isEmpty { try expect(.symbol(",")) }
            let parameter = try self.name()
            let standard = take(.symbol("=")) ? try expression() : nil
            if standard == nil, parameters.last?.standard != nil { throw failure("“\(parameter)” needs a default like those before it") }
            parameters.append((parameter, standard))
        }
        return .macro(JinjaMacro(name: name, parameters: parameters, body: try body(until: "endmacro")))
    }
}

extension JinjaToken.Kind {
    /// A description for messages.
    var words: String {
        switch self {
        case .text: "text"
        case .tagBegin: "{%"
        case .tagEnd: "%}"
        case .outputBegin: "{{"
        case .outputEnd: "}}"
        case .name(let name): "“\(name)”"
        case .string: "a string"
        case .integer, .number: "a number"
        case .symbol(let symbol): "“\(symbol)”"
        case .end: "the end of the template"
        }
    }
}

// From the lowest precedence to the highest, as in Jinja.
extension JinjaParser {
    /// An expression, or several with commas between them as a tuple.
    mutating func tuple(withChoice: Bool = true) throws(JinjaFault) -> JinjaExpression {
        var items = [withChoice ? try expression() : try alternatives()]
        guard isNext(.symbol(",")) else { return items[0] }
        while take(.symbol(",")), !endsTuple { items.append(withChoice ? try expression() : try alternatives()) }
        return .list(items, isTuple: true)
    }

    private var endsTuple: Bool { isNext(.tagEnd) || isNext(.outputEnd) || isNext(.symbol(")")) }

    mutating func expression() throws(JinjaFault) -> JinjaExpression {
        try nested { parser throws(JinjaFault) in
            var value = try parser.alternatives()
            while parser.take(word: "if") {
                let test = try parser.alternatives()
                value = .choice(test: test, value, otherwise: parser.take(word: "else") ? try parser.expression() : nil)
            }
            return value
        }
    }

    private mutating func alternatives() throws(JinjaFault) -> JinjaExpression {
        var operands = [try conjunction()]
        while take(word: "or") { operands.append(try conjunction()) }
        return operands.count == 1 ? operands[0] : .any(operands)
    }

    private mutating func conjunction() throws(JinjaFault) -> JinjaExpression {
        var operands = [try negation()]
        while take(word: "and") { operands.append(try negation()) }
        return operands.count == 1 ? operands[0] : .all(operands)
    }

    private mutating func negation() throws(JinjaFault) -> JinjaExpression {
        guard take(word: "not") else { return try comparison() }
        return .not(try nested { parser throws(JinjaFault) in try parser.negation() })
    }

    private mutating func comparison() throws(JinjaFault) -> JinjaExpression {
        let first = try sum()
        var rest: [(relation: JinjaComparison, operand: JinjaExpression)] = []
        while true {
            if case .symbol(let symbol) = next.kind, let relation = JinjaComparison(rawValue: symbol) {
                advance()
                rest.append((relation, try sum()))
            } else if take(word: "in") {
                rest.append((.isIn, try sum()))
            } else if isNext(.name("not")), isNext(.name("in"), after: 1) {
                advance()
                advance()
                rest.append((.isNotIn, try sum()))
            } else {
                return rest.isEmpty ? first : .comparison(first, rest)
            }
        }
    }

    private mutating func arithmetic(
        _ operations: [JinjaOperation], _ operand: (inout JinjaParser) throws(JinjaFault) -> JinjaExpression
    ) throws(JinjaFault) -> JinjaExpression {
        let first = try operand(&self)
        var rest: [(operation: JinjaOperation, operand: JinjaExpression)] = []
        while case .symbol(let symbol) = next.kind, let operation = JinjaOperation(rawValue: symbol), operations.contains(operation) {
            advance()
            rest.append((operation, try operand(&self)))
        }
        return rest.isEmpty ? first : .arithmetic(first, rest)
    }

    private mutating func sum() throws(JinjaFault) -> JinjaExpression {
        try arithmetic([.add, .subtract]) { parser throws(JinjaFault) in try parser.joined() }
    }

    private mutating func joined() throws(JinjaFault) -> JinjaExpression {
        var parts = [try product()]
        while take(.symbol("~")) { parts.append(try product()) }
        return parts.count == 1 ? parts[0] : .joined(parts)
    }

    private mutating func product() throws(JinjaFault) -> JinjaExpression {
        try arithmetic([.multiply, .divide, .floorDivide, .remainder]) { parser throws(JinjaFault) in
            try parser.arithmetic([.power]) { parser throws(JinjaFault) in try parser.signed(withFilters: true) }
        }
    }

    private mutating func signed(withFilters: Bool) throws(JinjaFault) -> JinjaExpression {
        var value: JinjaExpression
        if isNext(.symbol("-")) || isNext(.symbol("+")) {
            let isMinus = isNext(.symbol("-"))
            advance()
            value = .sign(isMinus: isMinus, try nested { parser throws(JinjaFault) in try parser.signed(withFilters: false) })
        } else {
            value = try primary()
        }
        value = try withSuffixes(value)
        while withFilters {
            if take(.symbol("|")) {
                value = .filter(value, try filter())
            } else if take(word: "is") {
                value = try test(of: value)
            } else if isNext(.symbol("(")) {
                value = .call(value, try call())
            } else {
                break
            }
        }
        return value
    }

    private mutating func primary() throws(JinjaFault) -> JinjaExpression {
        let token = next
        advance()
        switch token.kind {
        case .name("true"), .name("True"): return .bool(true)
        case .name("false"), .name("False"): return .bool(false)
        case .name("none"), .name("None"): return .none
        case .name("varargs"), .name("kwargs"), .name("caller"): throw failure("the names varargs, kwargs and caller are not supported")
        case .name(let name): return .name(name)
        case .integer(let value): return .integer(value)
        case .number(let value): return .number(value)
        case .string(var text):
            while case .string(let more) = next.kind {
                text.append(more)
                advance()
            }
            return .text(text)
        case .symbol("("):
            if take(.symbol(")")) { return .list([], isTuple: true) }
            let value = try tuple()
            try expect(.symbol(")"))
            return value
        case .symbol("["):
            var items: [JinjaExpression] = []
            while !take(.symbol("]")) {
                if !items.isEmpty { try expect(.symbol(",")) }
                if take(.symbol("]")) { break }
                items.append(try expression())
            }
            return .list(items, isTuple: false)
        case .symbol("{"):
            var items: [(key: JinjaExpression, value: JinjaExpression)] = []
            while !take(.symbol("}")) {
                if !items.isEmpty { try expect(.symbol(",")) }
                if take(.symbol("}")) { break }
                let key = try expression()
                try expect(.symbol(":"))
                items.append((key, try expression()))
            }
            return .mapping(items)
        default: throw JinjaFault(kind: .unreadable, line: token.line, reason: "expected a value, but found \(token.kind.words)")
        }
    }

    /// The suffixes of a value: attributes, subscripts and calls.
    private mutating func withSuffixes(_ value: JinjaExpression) throws(JinjaFault) -> JinjaExpression {
        var value = value
        while true {
            if take(.symbol(".")) {
                if case .integer(let index) = next.kind {
                    advance()
                    value = .item(value, .integer(index))
                } else {
                    value = .attribute(value, try name())
                }
            } else if take(.symbol("[")) {
                value = try subscripted(value)
                try expect(.symbol("]"))
            } else if isNext(.symbol("(")) {
                value = .call(value, try call())
            } else {
                return value
            }
        }
    }

    private mutating func subscripted(_ value: JinjaExpression) throws(JinjaFault) -> JinjaExpression {
        let start = isNext(.symbol(":")) ? nil : try expression()
        guard take(.symbol(":")) else { return .item(value, start ?? .none) }
        func isBound(_ parser: JinjaParser) -> Bool { !parser.isNext(.symbol(":")) && !parser.isNext(.symbol("]")) }
        let end = isBound(self) ? try expression() : nil
        let step = take(.symbol(":")) && isBound(self) ? try expression() : nil
        return .slice(value, start: start, end: end, step: step)
    }

    private mutating func call() throws(JinjaFault) -> JinjaCall {
        try expect(.symbol("("))
        var call = JinjaCall()
        var isFirst = true
        while !take(.symbol(")")) {
            if !isFirst { try expect(.symbol(",")) }
            isFirst = false
            if take(.symbol(")")) { break }
            if call.mapping == nil, take(.symbol("**")) {
                call.mapping = try expression()
            } else if call.list == nil, call.mapping == nil, take(.symbol("*")) {
                call.list = try expression()
            } else if case .name(let name) = next.kind, isNext(.symbol("="), after: 1) {
                advance()
                advance()
                call.named.append((name, try expression()))
            } else {
                guard call.named.isEmpty, call.list == nil, call.mapping == nil else {
                    throw failure("a positional argument follows a keyword argument or an unpacked list")
                }
                call.positional.append(try expression())
            }
        }
        return call
    }

    /// The name and arguments of a filter.
    mutating func filter() throws(JinjaFault) -> JinjaFilter {
        JinjaFilter(name: try name(), arguments: isNext(.symbol("(")) ? try call() : JinjaCall())
    }

    private mutating func test(of value: JinjaExpression) throws(JinjaFault) -> JinjaExpression {
        let isNegated = take(word: "not")
        let name = try name()
        var arguments = JinjaCall()
        let takesArgument =
            switch next.kind {
            case .symbol("("), .symbol("["), .symbol("{"), .string, .integer, .number: true
            case .name(let word): !["else", "or", "and"].contains(word)
            default: false
            }
        if isNext(.symbol("(")) {
            arguments = try call()
        } else if takesArgument {
            if isNext(.name("is")) { throw failure("two tests with “is” in a row need brackets") }
            arguments.positional = [try withSuffixes(try primary())]
        }
        let test = JinjaExpression.test(value, JinjaFilter(name: name, arguments: arguments))
        return isNegated ? .not(test) : test
    }
}
