/// Runs the statements of a template once.
final class JinjaInterpreter {
    private enum Flow { case onwards, breakLoop, continueLoop }

    /// Steps that a template may take: a long conversation needs some hundred thousand.
    ///
    /// Making a text costs a step for four characters, so that memory is bounded too.
    private static let mostSteps = 10_000_000
    /// The maximum nesting depth of tags, values and calls, on one stack.
    private static let deepest = 400

    private var scope: JinjaScope
    private var output = TracedText()
    private var steps = 0
    private var depth = 0
    private var loopDepth = 0
    /// Scopes that can form reference cycles, through a macro or another namespace; emptied at the end, or they would leak.
    private var scopesOfMacros: [JinjaScope] = []
    private var namespaces: [JinjaNamespace] = []
    /// The current line of the template.
    private var line = 1

    init(_ values: [String: JinjaValue]) {
        let given = JinjaScope(in: nil)
        given.values = values
        scope = JinjaScope(in: given)
    }

    func run(_ statements: [JinjaStatement]) throws(JinjaFault) -> TracedText {
        defer {
            for scope in scopesOfMacros { scope.values = [:] }
            for namespace in namespaces { namespace.values = [:] }
        }
        _ = try execute(statements)
        return output
    }

    func failure(_ reason: String, _ kind: JinjaFault.Kind = .failed) -> JinjaFault { JinjaFault(kind: kind, line: line, reason: reason) }

    /// Counts steps, and refuses to take too many.
    func spend(_ count: Int = 1) throws(JinjaFault) {
        guard count <= Self.mostSteps - steps else { throw failure("it takes more than \(Self.mostSteps) steps") }
        steps += count
    }

    /// Counts the worst-case cost of a substring search.
    func spendSearch(for part: TracedText, in text: TracedText) throws(JinjaFault) {
        try spend(text.count / 4 + (text.count / 16) * (part.count / 16))
    }

    /// Counts all values nested in a value, as writing or comparing it does, up to a maximum depth.
    ///
    /// - Returns: How many values there are.
    @discardableResult
    func measure(_ value: JinjaValue, levels: Int = 50) throws(JinjaFault) -> Int {
        let parts: [JinjaValue]
        switch value {
        case .text(let text):
            try spend(text.count / 4)
            return 1
        case .sequence(let items, _): parts = items
        case .mapping(let mapping): parts = mapping.entries.flatMap { [$0.key, $0.value] }
        case .loop(let loop): parts = loop.items
        case .function(.method(let owner, _)): parts = [owner]
        default: return 1
        }
        guard levels > 0 else { throw failure("values are nested too deeply") }
        try spend(parts.count)
        var count = 1
        for part in parts { count += try measure(part, levels: levels - 1) }
        return count
    }

    /// An empty namespace.
    func makeNamespace() -> JinjaNamespace {
        let namespace = JinjaNamespace()
        namespaces.append(namespace)
        return namespace
    }

    /// A text that was made, which costs by its length.
    func made(_ text: TracedText) throws(JinjaFault) -> JinjaValue {
        try spend(text.count / 4)
        return .text(text)
    }

    /// Counts a step that may contain others.
    private func enter() throws(JinjaFault) {
        guard depth < Self.deepest else { throw failure("tags, values and calls are nested more than \(Self.deepest) deep") }
        depth += 1
        try spend()
    }

    // MARK: Statements

    private func execute(_ statements: [JinjaStatement]) throws(JinjaFault) -> Flow {
        for statement in statements {
            let flow = try execute(statement)
            if flow != .onwards { return flow }
        }
        return .onwards
    }

    private func execute(_ statement: JinjaStatement) throws(JinjaFault) -> Flow {
        try enter()
        defer { depth -= 1 }
        switch statement {
        case .text(let text): try write(text)
        case .output(let expression, let line):
            self.line = line
            try write(try written(try value(of: expression)))
        case .condition(let branches, let otherwise):
            for branch in branches {
                line = branch.line
                if try value(of: branch.test).isTrue { return try execute(branch.body) }
            }
            return try execute(otherwise)
        case .loop(let loop, let line):
            self.line = line
            return try execute(loop)
        case .assignment(let target, let expression, let line):
            self.line = line
            try assign(try value(of: expression), to: target)
        case .capture(let target, let filters, let body, let line):
            self.line = line
            var value = try made(try captured(within: JinjaScope(in: scope)) { () throws(JinjaFault) in _ = try execute(body) })
            for filter in filters { value = try apply(filter.name, to: value, try arguments(filter.arguments)) }
            if let target { try assign(value, to: target) } else { try write(try written(value)) }
        case .macro(let macro):
            scope.values[macro.name] = .function(.macro(macro, scope))
            scopesOfMacros.append(scope)
        case .scope(let values, let body, let line):
            self.line = line
            let inner = JinjaScope(in: scope)
            for (name, expression) in values { inner.values[name] = try value(of: expression) }
            return try within(inner) { () throws(JinjaFault) in try execute(body) }
        case .breakLoop: return .breakLoop
        case .continueLoop: return .continueLoop
        }
        return .onwards
    }

    private func execute(_ node: JinjaLoopNode) throws(JinjaFault) -> Flow {
        var items = try items(of: try value(of: node.items))
        if let test = node.test {
            var kept: [JinjaValue] = []
            for item in items {
                let inner = JinjaScope(in: scope)
                let isKept = try within(inner) { () throws(JinjaFault) in
                    try assign(item, to: node.target)
                    return try value(of: test).isTrue
                }
                if isKept { kept.append(item) }
            }
            items = kept
        }
        guard !items.isEmpty else {
            return try within(JinjaScope(in: scope)) { () throws(JinjaFault) in try execute(node.otherwise) }
        }
        loopDepth += 1
        defer { loopDepth -= 1 }
        let loop = JinjaLoop(items, depth: loopDepth)
        for (index, item) in items.enumerated() {
            loop.index = index
            let inner = JinjaScope(in: scope)
            inner.values["loop"] = .loop(loop)
            let flow = try within(inner) { () throws(JinjaFault) in
                try assign(item, to: node.target)
                return try execute(node.body)
            }
            if flow == .breakLoop { break }
        }
        return .onwards
    }

    private func assign(_ value: JinjaValue, to target: JinjaTarget) throws(JinjaFault) {
        switch target {
        case .name(let name): scope.values[name] = value
        case .names(let names):
            let parts = try items(of: value)
            guard parts.count == names.count else { throw failure("cannot unpack \(parts.count) values into \(names.count) names") }
            for (name, part) in zip(names, parts) { scope.values[name] = part }
        case .attribute(let name, let attribute):
            guard case .namespace(let namespace)? = scope.value(of: name) else {
                throw failure("“\(name).\(attribute)” cannot be set: only a namespace can be changed")
            }
            namespace.values[attribute] = value
        }
    }

    private func write(_ text: TracedText) throws(JinjaFault) {
        try spend(text.count / 4)
        output.append(text)
    }

    private func within<Result>(_ inner: JinjaScope, _ work: () throws(JinjaFault) -> Result) throws(JinjaFault) -> Result {
        // A scope takes as long to make as some tens of characters.
        try spend(16)
        let outer = scope
        scope = inner
        defer { scope = outer }
        return try work()
    }

    private func captured(within inner: JinjaScope, _ work: () throws(JinjaFault) -> Void) throws(JinjaFault) -> TracedText {
        let before = output
        output = TracedText()
        defer { output = before }
        try within(inner, work)
        return output
    }

    // MARK: Expressions

    private func value(of expression: JinjaExpression) throws(JinjaFault) -> JinjaValue {
        try enter()
        defer { depth -= 1 }
        switch expression {
        case .text(let text): return .text(text)
        case .integer(let value): return .integer(value)
        case .number(let value): return .number(value)
        case .bool(let value): return .bool(value)
        case .none: return .none
        case .name(let name): return scope.value(of: name) ?? (Self.globals.contains(name) ? .function(.global(name)) : .undefined(name))
        case .list(let items, let isTuple):
            let list = JinjaValue.sequence(try values(of: items), isTuple ? .tuple : .list)
            try measure(list)
            return list
        case .not(let operand): return .bool(try !value(of: operand).isTrue)
        case .all(let operands): return try value(of: operands) { !$0.isTrue }
        case .any(let operands): return try value(of: operands) { $0.isTrue }
        case .choice(let test, let first, let otherwise):
            if try value(of: test).isTrue { return try value(of: first) }
            guard let otherwise else { return .undefined("an if without else") }
            return try value(of: otherwise)
        case .attribute(let owner, let name): return try attribute(name, of: try value(of: owner))
        case .item(let owner, let key): return try item(try value(of: key), of: try value(of: owner))
        case .filter(let operand, let filter): return try apply(filter.name, to: try value(of: operand), try arguments(filter.arguments))
        case .test(let operand, let test): return .bool(try holds(test.name, of: try value(of: operand), try arguments(test.arguments)))
        case .call(let function, let call): return try self.call(try value(of: function), try arguments(call))
        default: return try computed(expression)
        }
    }

    // Separate, so that the function above, which is on the stack many times, stays small.
    private func computed(_ expression: JinjaExpression) throws(JinjaFault) -> JinjaValue {
        switch expression {
        case .mapping(let entries):
            var mapping = JinjaMapping()
            for (key, expression) in entries {
                try spend(mapping.entries.count / 8)
                mapping[try value(of: key)] = try value(of: expression)
            }
            try measure(.mapping(mapping))
            return .mapping(mapping)
        case .sign(let isMinus, let operand):
            let value = try value(of: operand)
            guard let number = value.number else { throw failure("a unary sign cannot be applied to \(value.kind)") }
            if let integer = value.integer {
                guard isMinus else { return .integer(integer) }
                return try calculate(.subtract, .integer(0), .integer(integer))
            }
            return .number(isMinus ? -number : number)
        case .arithmetic(let first, let rest):
            var result = try value(of: first)
            for (operation, operand) in rest { result = try calculate(operation, result, try value(of: operand)) }
            return result
        case .comparison(let first, let rest):
            var left = try value(of: first)
            for (relation, operand) in rest {
                let right = try value(of: operand)
                guard try holds(relation, left, right) else { return .bool(false) }
                left = right
            }
            return .bool(true)
        case .joined(let parts):
            var result = TracedText()
            for part in parts {
                result = result + (try written(try value(of: part)))
                try spend(result.count / 4)
            }
            return .text(result)
        case .slice(let owner, let start, let end, let step):
            func bound(_ expression: JinjaExpression?) throws(JinjaFault) -> Int? {
                guard let expression else { return nil }
                let value = try value(of: expression)
                if case .none = value { return nil }
                guard let integer = value.integer else { throw failure("a slice index must be an integer, not \(value.kind)") }
                return integer
            }
            return try slice(try value(of: owner), try bound(start), try bound(end), try bound(step) ?? 1)
        default: preconditionFailure("an expression that value(of:) computes")
        }
    }

    private func values(of expressions: [JinjaExpression]) throws(JinjaFault) -> [JinjaValue] {
        var values: [JinjaValue] = []
        for expression in expressions { values.append(try value(of: expression)) }
        return values
    }

    /// The first value that decides, or the last.
    private func value(of operands: [JinjaExpression], deciding: (JinjaValue) -> Bool) throws(JinjaFault) -> JinjaValue {
        for operand in operands.dropLast() {
            let value = try value(of: operand)
            if deciding(value) { return value }
        }
        return try value(of: operands[operands.count - 1])
    }

    private func arguments(_ call: JinjaCall) throws(JinjaFault) -> JinjaArguments {
        var arguments = JinjaArguments(positional: try values(of: call.positional))
        for (name, expression) in call.named { arguments.named.append((name, try value(of: expression))) }
        if let list = call.list { arguments.positional += try items(of: try value(of: list)) }
        if let mapping = call.mapping {
            let value = try value(of: mapping)
            guard case .mapping(let mapping) = value else { throw failure("\(value.kind) cannot be passed as keyword arguments") }
            for entry in mapping.entries { arguments.named.append((try written(entry.key).string, entry.value)) }
        }
        return arguments
    }

    /// A value as it is written.
    func written(_ value: JinjaValue) throws(JinjaFault) -> TracedText {
        if case .text(let text) = value { return text }
        try measure(value)
        guard let text = value.written() else { throw failure("\(value.kind) cannot be rendered") }
        return text
    }

    /// The items that a loop iterates over.
    func items(of value: JinjaValue) throws(JinjaFault) -> [JinjaValue] {
        switch value {
        case .undefined: return []
        case .sequence(let items, _): return items
        case .mapping(let mapping): return mapping.entries.map(\.key)
        case .text(let text):
            try spend(text.count * 8)
            return (0..<text.count).map { .text(text[$0..<($0 + 1)]) }
        default: throw failure("\(value.kind) is not iterable")
        }
    }

    /// Calls a function, macro or method.
    func call(_ function: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        guard case .function(let function) = function else { throw failure("\(function.kind) cannot be called") }
        switch function {
        case .global(let name): return try callGlobal(name, arguments)
        case .method(let owner, let name): return try callMethod(name, of: owner, arguments)
        case .macro(let macro, let outer):
            guard arguments.positional.count <= macro.parameters.count else {
                throw failure("“\(macro.name)” takes \(macro.parameters.count) arguments, but got \(arguments.positional.count)")
            }
            if let stranger = arguments.named.first(where: { named in !macro.parameters.contains { $0.name == named.name } }) {
                throw failure("“\(macro.name)” has no parameter called “\(stranger.name)”")
            }
            let inner = JinjaScope(in: outer), before = line
            let text = try captured(within: inner) { () throws(JinjaFault) in
                for (index, parameter) in macro.parameters.enumerated() {
                    let given = index < arguments.positional.count ? arguments.positional[index] : arguments[parameter.name]
                    if let given {
                        inner.values[parameter.name] = given
                    } else if let standard = parameter.standard {
                        inner.values[parameter.name] = try value(of: standard)
                    } else {
                        inner.values[parameter.name] = .undefined(parameter.name)
                    }
                }
                _ = try execute(macro.body)
            }
            line = before
            return try made(text)
        }
    }
}

/// The arguments of a function, filter or test.
struct JinjaArguments {
    var positional: [JinjaValue] = []
    var named: [(name: String, value: JinjaValue)] = []

    subscript(name: String) -> JinjaValue? { named.first { $0.name == name }?.value }
}
