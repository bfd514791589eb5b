extension JinjaInterpreter {
    /// `value | name(arguments)`.
    func apply(_ name: String, to value: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        func given(_ names: String...) throws(JinjaFault) -> [JinjaValue?] {
            var ordered: [JinjaValue?] = []
            guard arguments.positional.count <= names.count else {
                throw failure("the filter “\(name)” takes at most \(names.count) arguments, but got \(arguments.positional.count)")
            }
            if let stranger = arguments.named.first(where: { !names.contains($0.name) }) {
                throw failure("the filter “\(name)” with “\(stranger.name)” is not supported")
            }
            for (index, name) in names.enumerated() {
                ordered.append(index < arguments.positional.count ? arguments.positional[index] : arguments[name])
            }
            return ordered
        }
        switch name {
        case "default", "d":
            let given = try given("default_value", "boolean")
            if case .undefined = value { return given[0] ?? .text("") }
            return given[1]?.isTrue == true && !value.isTrue ? given[0] ?? .text("") : value
        case "length", "count":
            _ = try given()
            return .integer(try length(of: value))
        case "string":
            _ = try given()
            return .text(try written(value))
        case "safe":
            _ = try given()
            var text = try written(value)
            text.isMarkup = true
            return .text(text)
        case "escape", "e":
            _ = try given()
            return try made(try written(value).escaped())
        case "trim":
            let characters = try text(try given("chars")[0]), whole = try written(value)
            if let characters { try spendSearch(for: characters, in: whole) }
            return try made(whole.trimmed(characters))
        case "upper", "lower", "capitalize", "title":
            _ = try given()
            return try made(Self.cased(try written(value), name))
        case "replace":
            let given = try given("s", "new", "count")
            guard let old = given[0], let new = given[1] else { throw failure("the filter “replace” needs an old and a new string") }
            var text = try written(value)
            text.isMarkup = false
            return try replace(try written(old), by: try written(new), in: text, most: given[2])
        case "indent":
            let given = try given("width", "first", "blank")
            return try made(try indented(try written(value), given))
        case "join":
            let given = try given("d", "attribute")
            let separator = try given[0].map { (value) throws(JinjaFault) in try written(value) } ?? TracedText()
            var result = TracedText()
            for (index, item) in try items(of: value).enumerated() {
                let text = try written(given[1] == nil ? item : try part(given[1], of: item))
                try spend((separator.count + text.count) / 4 + 1)
                if index > 0 { result.append(separator) }
                result.append(text)
            }
            return .text(result)
        case "tojson": return try made(try json(value, try given("ensure_ascii", "indent", "separators", "sort_keys")))
        case "int", "float":
            let given = try given("default")
            return number(value, isWhole: name == "int") ?? given[0] ?? (name == "int" ? .integer(0) : .number(0))
        case "abs":
            _ = try given()
            guard let number = value.number else { throw failure("\(value.kind) has no absolute value") }
            return number < 0 ? try calculate(.subtract, .integer(0), value) : value
        case "list":
            _ = try given()
            return .list(try items(of: value))
        case "items":
            _ = try given()
            if case .undefined = value { return .sequence([], .generator) }
            guard case .mapping(let mapping) = value else { throw failure("\(value.kind) has no items") }
            return .sequence(mapping.entries.map { .sequence([$0.key, $0.value], .tuple) }, .generator)
        case "first", "last":
            _ = try given()
            if case .sequence(_, .generator) = value, name == "last" { throw failure("the filter “last” cannot be applied to a generator") }
            let items = try items(of: value)
            return (name == "first" ? items.first : items.last) ?? .undefined("the \(name) item of an empty sequence")
        case "reverse":
            _ = try given()
            if case .text(let text) = value { return .text(TracedText(text.units.reversed(), isMarkup: text.isMarkup)) }
            return .sequence(try items(of: value).reversed(), .generator)
        case "sum":
            let given = try given("attribute", "start")
            var sum = given[1] ?? .integer(0)
            for item in try items(of: value) {
                sum = try calculate(.add, sum, given[0] == nil ? item : try part(given[0], of: item))
            }
            return sum
        case "map", "select", "reject", "selectattr", "rejectattr": return .sequence(try chosen(name, of: value, arguments), .generator)
        case "sort", "unique", "min", "max", "dictsort": return try ordered(name, value, arguments)
        default: throw failure("the filter “\(name)” is not supported")
        }
    }

    private func text(_ value: JinjaValue?) throws(JinjaFault) -> TracedText? {
        switch value {
        case nil, .some(.none): return nil
        case .text(let text): return text
        case .some(let value): throw failure("expected a string, but got \(value.kind)")
        }
    }

    func length(of value: JinjaValue) throws(JinjaFault) -> Int {
        switch value {
        case .undefined: return 0
        case .text(let text): return text.count
        case .mapping(let mapping): return mapping.entries.count
        case .sequence(let items, let kind) where kind != .generator: return items.count
        default: throw failure("\(value.kind) has no length")
        }
    }

    static func cased(_ text: TracedText, _ name: String) -> TracedText {
        switch name {
        case "upper": text.cased(.upper)
        case "lower": text.cased(.lower)
        case "capitalize": text.capitalized()
        default: text.titled { $0.properties.isWhitespace || ["-", "(", "{", "[", "<"].contains($0) }
        }
    }

    func replace(
        _ old: TracedText, by new: TracedText, in text: TracedText, most: JinjaValue?
    ) throws(JinjaFault) -> JinjaValue {
        let most = most?.integer ?? -1
        try spendSearch(for: old, in: text)
        // A result that could grow is counted before it is made.
        if new.count > old.count {
            try spend((old.isEmpty ? text.count + 1 : text.count / old.count) / 4 * (new.count + 1))
        }
        return try made(text.replacing(old, by: new, most: most < 0 ? .max : most))
    }

    private func indented(_ text: TracedText, _ given: [JinjaValue?]) throws(JinjaFault) -> TracedText {
        let margin: TracedText
        if case .text(let text)? = given[0] {
            margin = text
        } else {
            let width = given[0]?.integer ?? 4
            guard 0...1000 ~= width else { throw failure("the indentation must be 0 to 1000, not \(width)") }
            margin = TracedText(String(repeating: " ", count: width))
        }
        var ended = text
        ended.append(0x0A)
        var result = TracedText(isMarkup: text.isMarkup)
        for (index, line) in ended.lines().enumerated() {
            try spend(margin.count / 4 + 1)
            if index > 0 { result.append(0x0A) }
            if index == 0 ? given[1]?.isTrue == true : !line.isEmpty || given[2]?.isTrue == true { result.append(margin) }
            result.append(line)
        }
        return result
    }

    private func json(_ value: JinjaValue, _ given: [JinjaValue?]) throws(JinjaFault) -> TracedText {
        var indent: TracedText?
        switch given[1] {
        case nil, .some(.none): break
        case .text(let text):
            guard text.count <= 16 else { throw failure("the JSON indent must be at most 16 characters, not \(text.count)") }
            indent = text
        case .some(let value):
            guard let width = value.integer, 0...16 ~= width else { throw failure("the JSON indent must be 0 to 16, but is \(value.kind)") }
            indent = TracedText(String(repeating: " ", count: width))
        }
        var style = JinjaValue.JSONStyle(
            asciiOnly: given[0]?.isTrue == true, indent: indent, itemSeparator: TracedText(indent == nil ? ", " : ","),
            sortsKeys: given[3]?.isTrue == true)
        if case .sequence(let separators, _)? = given[2], separators.count == 2, case .text(let item) = separators[0],
            case .text(let key) = separators[1]
        {
            (style.itemSeparator, style.keySeparator) = (item, key)
        }
        // A line for each value, indented by as many levels as there may be.
        try spend(try measure(value) * (indent?.count ?? 0) * 12)
        guard let json = value.json(style) else { throw failure("\(value.kind), or a value in it, cannot be written as JSON") }
        return json
    }

    /// Python's `int` and `float`; nil if the value is not a number.
    private func number(_ value: JinjaValue, isWhole: Bool) -> JinjaValue? {
        var number = value.number
        if case .text(let text) = value {
            let written = text.trimmed().string
            if isWhole, let integer = Int(written) { return .integer(integer) }
            number = Double(written)
        }
        guard let number else { return nil }
        if !isWhole { return .number(number) }
        return value.integer.map { .integer($0) } ?? Int(exactly: number.rounded(.towardZero)).map { .integer($0) }
    }

    /// The part of an item that `attribute=…` names: a key, an index, or several with dots between them.
    func part(_ path: JinjaValue?, of item: JinjaValue) throws(JinjaFault) -> JinjaValue {
        guard case .text(let path)? = path else { return try path.map { (key) throws(JinjaFault) in try self.item(key, of: item) } ?? item }
        var value = item
        for step in path.split(by: TracedText(".")) {
            value = try self.item(Int(step.string).map { .integer($0) } ?? .text(step), of: value)
        }
        return value
    }

    private func chosen(_ name: String, of value: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> [JinjaValue] {
        var rest = arguments
        var result: [JinjaValue] = []
        guard value.isTrue else { return [] }
        if name == "map" {
            if let attribute = arguments["attribute"] {
                for item in try items(of: value) {
                    var part = try part(attribute, of: item)
                    if case .undefined = part, let standard = arguments["default"] { part = standard }
                    result.append(part)
                }
                return result
            }
            guard case .text(let filter)? = rest.positional.first else { throw failure("the filter “map” needs a filter’s name") }
            rest.positional.removeFirst()
            for item in try items(of: value) { result.append(try apply(filter.string, to: item, rest)) }
            return result
        }
        var attribute: JinjaValue?
        if name.hasSuffix("attr") {
            guard let first = rest.positional.first else { throw failure("the filter “\(name)” needs an attribute’s name") }
            attribute = first
            rest.positional.removeFirst()
        }
        var test: String?
        if let first = rest.positional.first {
            test = try written(first).string
            rest.positional.removeFirst()
        }
        for item in try items(of: value) {
            try spend()
            let part = attribute == nil ? item : try part(attribute, of: item)
            let holds = try test.map { (test) throws(JinjaFault) in try self.holds(test, of: part, rest) } ?? part.isTrue
            if holds == name.hasPrefix("select") { result.append(item) }
        }
        return result
    }

    /// Filters that compare.
    private func ordered(_ name: String, _ value: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        let names = name == "sort" || name == "dictsort" ? ["reverse", "case_sensitive"] : ["case_sensitive"]
        var options: [String: JinjaValue] = [:]
        let order = name == "dictsort" ? ["case_sensitive", "by", "reverse"] : names + ["attribute"]
        for (index, value) in arguments.positional.enumerated() {
            guard index < order.count else { throw failure("the filter “\(name)” got too many arguments") }
            options[order[index]] = value
        }
        for (option, value) in arguments.named {
            guard order.contains(option) else { throw failure("the filter “\(name)” with “\(option)” is not supported") }
            options[option] = value
        }
        let isExact = options["case_sensitive"]?.isTrue == true
        var entries: [(key: JinjaValue, item: JinjaValue)] = []
        func add(_ item: JinjaValue, by key: JinjaValue) throws(JinjaFault) {
            try measure(key)
            if case .text(let text) = key, !isExact {
                entries.append((try made(text.cased(.lower)), item))
            } else {
                entries.append((key, item))
            }
        }
        if name == "dictsort" {
            guard case .mapping(let mapping) = value else { throw failure("\(value.kind) cannot be sorted by keys") }
            let byValue = try text(options["by"])?.string == "value"
            for entry in mapping.entries {
                try add(.sequence([entry.key, entry.value], .tuple), by: byValue ? entry.value : entry.key)
            }
        } else {
            for item in try items(of: value) { try add(item, by: try part(options["attribute"], of: item)) }
        }
        if name == "unique" {
            var kept: [(key: JinjaValue, item: JinjaValue)] = []
            for entry in entries {
                let keys = JinjaValue.list(kept.map(\.key))
                try spend(kept.count / 8 + 1)
                if try holds(.isNotIn, entry.key, keys) { kept.append(entry) }
            }
            return .sequence(kept.map(\.item), .generator)
        }
        try spend(entries.count * (Int.bitWidth - entries.count.leadingZeroBitCount))
        for (first, second) in zip(entries, entries.dropFirst()) where JinjaValue.isLess(first.key, second.key) == nil {
            throw failure("\(first.key.kind) and \(second.key.kind) cannot be compared")
        }
        let isReversed = options["reverse"]?.isTrue == true
        // Of equals the first comes first, reversed or not.
        let sorted = entries.enumerated().sorted { a, b in
            let (first, second) = isReversed ? (b, a) : (a, b)
            if JinjaValue.isLess(first.element.key, second.element.key) == true { return true }
            return JinjaValue.isLess(second.element.key, first.element.key) != true && a.offset < b.offset
        }.map(\.element.item)
        switch name {
        case "min": return sorted.first ?? .undefined("the minimum of an empty sequence")
        case "max":
            let greatest = entries.reduce(entries.first) { greatest, entry in
                greatest.flatMap { JinjaValue.isLess($0.key, entry.key) } == true ? entry : greatest
            }
            return greatest?.item ?? .undefined("the maximum of an empty sequence")
        default: return .list(sorted)
        }
    }

    /// `value is name(arguments)`.
    func holds(_ test: String, of value: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> Bool {
        let relations: [String: JinjaComparison] = [
            "eq": .equal, "equalto": .equal, "==": .equal, "ne": .unequal, "!=": .unequal, "lt": .less, "lessthan": .less, "<": .less,
            "le": .lessOrEqual, "<=": .lessOrEqual, "gt": .greater, "greaterthan": .greater, ">": .greater, "ge": .greaterOrEqual,
            ">=": .greaterOrEqual, "in": .isIn,
        ]
        let takesOne = relations[test] != nil || test == "sameas" || test == "divisibleby"
        guard arguments.named.isEmpty, arguments.positional.count == (takesOne ? 1 : 0) else {
            throw failure("the test “\(test)” cannot take \(arguments.positional.count + arguments.named.count) arguments")
        }
        if let relation = relations[test] { return try holds(relation, value, arguments.positional[0]) }
        switch (test, value) {
        case ("defined", .undefined), ("undefined", .undefined): return test == "undefined"
        case ("defined", _), ("undefined", _): return test == "defined"
        case ("none", .none), ("string", .text), ("mapping", .mapping), ("boolean", .bool), ("integer", .integer), ("float", .number),
            ("number", .integer), ("number", .number), ("number", .bool), ("callable", .function):
            return true
        case ("none", _), ("string", _), ("mapping", _), ("boolean", _), ("integer", _), ("float", _), ("number", _), ("callable", _):
            return false
        case ("true", .bool(let value)): return value
        case ("false", .bool(let value)): return !value
        case ("true", _), ("false", _): return false
        case ("iterable", .loop): return true
        case ("iterable", _), ("sequence", _):
            switch value {
            case .undefined, .text, .mapping: return true
            case .sequence(_, let kind): return test == "iterable" || kind == .list || kind == .tuple
            default: return false
            }
        case ("odd", _), ("even", _), ("divisibleby", _):
            let rest = try calculate(.remainder, value, test == "divisibleby" ? arguments.positional[0] : .integer(2))
            return (rest.number == 0) != (test == "odd")
        case ("lower", .text(let text)), ("upper", .text(let text)):
            return text.cased(test == "lower" ? .lower : .upper) == text && text.cased(test == "lower" ? .upper : .lower) != text
        case ("sameas", _):
            switch (value, arguments.positional[0]) {
            case (.none, .none): return true
            case (.bool(let first), .bool(let second)): return first == second
            case (.none, _), (_, .none), (.bool, _), (_, .bool): return false
            default: throw failure("the test “sameas” is supported only for none, true and false")
            }
        default: throw failure("the test “\(test)” is not supported")
        }
    }
}
