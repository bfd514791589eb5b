extension JinjaInterpreter {
    /// The global functions of a template.
    static let globals: Set = ["range", "dict", "namespace", "raise_exception", "strftime_now", "joiner", "cycler", "lipsum"]

    func callGlobal(_ name: String, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        switch name {
        case "raise_exception":
            throw failure(try arguments.positional.first.map { (value) throws(JinjaFault) in try written(value).string } ?? "", .refused)
        case "range":
            var bounds: [Int] = []
            for value in arguments.positional {
                guard let bound = value.integer else { throw failure("“range” takes integers, not \(value.kind)") }
                bounds.append(bound)
            }
            guard 1...3 ~= bounds.count, arguments.named.isEmpty else { throw failure("“range” takes one to three integers") }
            let step = bounds.count == 3 ? bounds[2] : 1
            let (start, end) = bounds.count == 1 ? (0, bounds[0]) : (bounds[0], bounds[1])
            guard step != 0, (-1_000_000_000...1_000_000_000).contains(start), (-1_000_000_000...1_000_000_000).contains(end) else {
                throw failure("a range from \(start) to \(end) in steps of \(step) is not supported")
            }
            let count = max(0, (end - start) / step + ((end - start) % step == 0 ? 0 : 1))
            guard count <= 100_000 else { throw failure("a range has more than 100,000 numbers") }
            try spend(count)
            return .list((0..<count).map { .integer(start + $0 * step) })
        case "namespace", "dict":
            var mapping = JinjaMapping()
            if let first = arguments.positional.first {
                guard arguments.positional.count == 1, case .mapping(let given) = first else {
                    throw failure("“\(name)” takes a mapping and keyword arguments")
                }
                mapping = given
            }
            for (name, value) in arguments.named { mapping[.text(name)] = value }
            if name == "dict" {
                try measure(.mapping(mapping))
                return .mapping(mapping)
            }
            let namespace = makeNamespace()
            for entry in mapping.entries { namespace.values[try written(entry.key).string] = entry.value }
            return .namespace(namespace)
        case "strftime_now":
            guard arguments.positional.count == 1, case .text(let form) = arguments.positional[0] else {
                throw failure("“strftime_now” takes a date format")
            }
            return .text(try date(form))
        default: throw failure("“\(name)” is not supported")
        }
    }

    /// The fixed day, Friday 26 July 2024, in the form of Python's `strftime`: the date that Llama's templates fall back on.
    private func date(_ form: TracedText) throws(JinjaFault) -> TracedText {
        let parts: [Unicode.Scalar: String] = [
            "Y": "2024", "y": "24", "m": "07", "d": "26", "e": "26", "j": "208", "B": "July", "b": "Jul", "h": "Jul", "A": "Friday",
            "a": "Fri", "u": "5", "w": "5", "H": "00", "I": "12", "M": "00", "S": "00", "f": "000000", "p": "AM", "F": "2024-07-26",
            "T": "00:00:00", "R": "00:00", "D": "07/26/24", "x": "07/26/24", "X": "00:00:00", "c": "Fri Jul 26 00:00:00 2024", "Z": "",
            "z": "", "%": "%",
        ]
        let unpadded: [Unicode.Scalar: String] = ["d": "26", "m": "7", "H": "0", "I": "12", "M": "0", "S": "0", "j": "208", "y": "24"]
        var result = TracedText()
        var index = 0
        while index < form.count {
            guard form.scalar(index) == "%" else {
                result.append(form.units[index])
                index += 1
                continue
            }
            let isUnpadded = index + 1 < form.count && form.scalar(index + 1) == "-"
            index += isUnpadded ? 2 : 1
            guard index < form.count, let part = (isUnpadded ? unpadded : parts)[form.scalar(index)] else {
                throw failure("the date format “\(form.string)” is not supported")
            }
            result.append(part, as: 0)
            index += 1
        }
        return result
    }

    // Python's methods: those that are not in `callMethod` are refused when they are called, not taken for missing attributes.
    static let methodsOfTexts: Set = [
        "strip", "lstrip", "rstrip", "split", "rsplit", "splitlines", "startswith", "endswith", "upper", "lower", "capitalize", "title",
        "replace", "find", "rfind", "index", "rindex", "count", "join", "format", "isdigit", "isalpha", "isalnum", "isspace", "isupper",
        "islower", "isnumeric", "isdecimal", "istitle", "isidentifier", "isprintable", "isascii", "removeprefix", "removesuffix", "zfill",
        "ljust", "rjust", "center", "partition", "rpartition", "swapcase", "casefold", "encode", "expandtabs", "format_map", "maketrans",
        "translate",
    ]
    static let methodsOfMappings: Set = [
        "get", "items", "keys", "values", "copy", "pop", "popitem", "update", "setdefault", "clear", "fromkeys",
    ]
    static let methodsOfLists: Set = [
        "index", "count", "append", "extend", "insert", "pop", "remove", "clear", "copy", "reverse", "sort",
    ]

    func callMethod(_ name: String, of owner: JinjaValue, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        guard arguments.named.isEmpty || name == "format" || name == "split" else {
            throw failure("“\(name)” with keyword arguments is not supported")
        }
        let given = arguments.positional
        func check(_ counts: ClosedRange<Int>) throws(JinjaFault) {
            guard counts.contains(given.count) else { throw failure("“\(name)” cannot take \(given.count) arguments") }
        }
        switch (owner, name) {
        case (.text(let text), _): return try callMethod(name, of: text, arguments)
        case (.mapping(let mapping), "get"):
            try check(1...2)
            return try part(under: given[0], of: mapping) ?? (given.count == 2 ? given[1] : .none)
        case (.mapping(let mapping), "items"):
            try check(0...0)
            return .sequence(mapping.entries.map { .sequence([$0.key, $0.value], .tuple) }, .view)
        case (.mapping(let mapping), "keys"), (.mapping(let mapping), "values"):
            try check(0...0)
            return .sequence(mapping.entries.map { name == "keys" ? $0.key : $0.value }, .view)
        case (.mapping, "copy"), (.sequence(_, .list), "copy"):
            try check(0...0)
            return owner
        case (.sequence(let items, _), "count"):
            try check(1...1)
            try measure(owner)
            return .integer(items.count { JinjaValue.isEqual($0, given[0]) })
        case (.sequence(let items, _), "index"):
            try check(1...1)
            try measure(owner)
            guard let index = items.firstIndex(where: { JinjaValue.isEqual($0, given[0]) }) else {
                throw failure("the value is not in the list")
            }
            return .integer(index)
        case (.loop(let loop), "cycle") where !given.isEmpty: return given[loop.index % given.count]
        case (.mapping, _), (.sequence, _):
            throw failure("“\(name)” would modify \(owner.kind), which is forbidden, or is not supported")
        default: throw failure("“\(name)” of \(owner.kind) is not supported")
        }
    }

    private func callMethod(_ name: String, of text: TracedText, _ arguments: JinjaArguments) throws(JinjaFault) -> JinjaValue {
        let given = arguments.positional
        func argument(_ index: Int) throws(JinjaFault) -> TracedText? {
            guard index < given.count else { return nil }
            if case .none = given[index] { return nil }
            guard case .text(let text) = given[index] else { throw failure("“\(name)” expected a string, but got \(given[index].kind)") }
            return text
        }
        func needed(_ index: Int) throws(JinjaFault) -> TracedText {
            guard let text = try argument(index) else { throw failure("“\(name)” needs a string") }
            return text
        }
        func check(_ most: Int) throws(JinjaFault) {
            guard given.count <= most else { throw failure("“\(name)” supports at most \(most) arguments, but got \(given.count)") }
        }
        if case .text(let part)? = given.first { try spendSearch(for: part, in: text) } else { try spend(text.count / 4) }
        switch name {
        case "strip", "lstrip", "rstrip":
            try check(1)
            return .text(text.trimmed(try argument(0), start: name != "rstrip", end: name != "lstrip"))
        case "upper", "lower", "capitalize":
            try check(0)
            return .text(Self.cased(text, name))
        case "title":
            try check(0)
            return .text(text.titled { !$0.properties.isCased })
        case "split":
            try check(2)
            let most = (given.count > 1 ? given[1] : arguments["maxsplit"])?.integer ?? -1
            let separator = try argument(0)
            guard separator?.isEmpty != true else { throw failure("a string cannot be split at an empty separator") }
            let last = separator.flatMap { $0.units.last }
            // At most so many pieces: each takes more than the characters in it.
            try spend(
                8 * text.units.count { unit in last.map { TracedText.scalar($0) == TracedText.scalar(unit) } ?? TracedText.isSpace(unit) })
            let pieces = separator.map { text.split(by: $0, most: most < 0 ? .max : most) } ?? text.words(most: most < 0 ? .max : most)
            return .list(pieces.map { .text($0) })
        case "splitlines":
            try check(0)
            try spend(8 * text.units.count { TracedText.isSpace($0) })
            return .list(text.lines().map { .text($0) })
        case "startswith", "endswith":
            try check(1)
            var parts = given
            if case .sequence(let several, .tuple)? = given.first { parts = several }
            for part in parts {
                guard case .text(let part) = part else { throw failure("“\(name)” expected a string, but got \(part.kind)") }
                if text.has(part, at: name == "startswith" ? 0 : text.count - part.count) { return .bool(true) }
            }
            return .bool(false)
        case "replace":
            try check(3)
            return try replace(try needed(0), by: try needed(1), in: text, most: given.count > 2 ? given[2] : nil)
        case "removeprefix", "removesuffix":
            try check(1)
            let part = try needed(0), isStart = name == "removeprefix"
            guard text.has(part, at: isStart ? 0 : text.count - part.count) else { return .text(text) }
            return .text(isStart ? text[part.count..<text.count] : text[0..<(text.count - part.count)])
        case "find", "rfind", "count":
            try check(1)
            let part = try needed(0)
            if name == "find" { return .integer(text.firstIndex(of: part) ?? -1) }
            if name == "count" { return .integer(part.isEmpty ? text.count + 1 : text.split(by: part).count - 1) }
            return .integer((0...text.count).last { text.has(part, at: $0) } ?? -1)
        case "join":
            try check(1)
            return try apply("join", to: given.first ?? .none, JinjaArguments(positional: [.text(text)]))
        case "isdigit", "isalpha", "isalnum", "isspace":
            try check(0)
            return .bool(
                !text.isEmpty
                    && text.units.allSatisfy { unit in
                        let properties = TracedText.scalar(unit).properties
                        let isDigit = properties.numericType == .decimal || properties.numericType == .digit
                        let isLetter = [.uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter]
                            .contains(properties.generalCategory)
                        return switch name {
                        case "isdigit": isDigit
                        case "isalpha": isLetter
                        case "isalnum": isLetter || properties.numericType != nil
                        default: TracedText.isSpace(unit)
                        }
                    })
        case "isupper", "islower":
            try check(0)
            return .bool(try holds(name == "isupper" ? "upper" : "lower", of: .text(text), JinjaArguments()))
        case "format": return try made(try formatted(text, arguments))
        default: throw failure("the string method “\(name)” is not supported")
        }
    }

    /// Python's `format` with plain replacement fields: `{}`, `{0}`, `{name}`.
    private func formatted(_ text: TracedText, _ arguments: JinjaArguments) throws(JinjaFault) -> TracedText {
        var result = TracedText(isMarkup: text.isMarkup)
        var (index, next) = (0, 0)
        while index < text.count {
            let scalar = text.scalar(index)
            guard scalar == "{" || scalar == "}" else {
                result.append(text.units[index])
                index += 1
                continue
            }
            if index + 1 < text.count, text.scalar(index + 1) == scalar {
                result.append(text.units[index])
                index += 2
                continue
            }
            guard scalar == "{", let end = text.firstIndex(of: TracedText("}"), from: index) else {
                throw failure("“format” has an unmatched brace")
            }
            let name = text[(index + 1)..<end].string
            let place = name.isEmpty ? next : Int(name)
            let value = place.map { arguments.positional.indices.contains($0) ? arguments.positional[$0] : nil } ?? arguments[name]
            guard let value else { throw failure("“format” has no value for {\(name)}, or that form is not supported") }
            next += name.isEmpty ? 1 : 0
            let part = try written(value)
            try spend(part.count / 4)
            result.append(part)
            index = end + 1
        }
        return result
    }
}

// Operators, attributes and subscripts, as in Python.
extension JinjaInterpreter {
    func calculate(_ operation: JinjaOperation, _ a: JinjaValue, _ b: JinjaValue) throws(JinjaFault) -> JinjaValue {
        switch (operation, a, b) {
        case (.add, .text(let first), .text(let second)): return try made(first + second)
        case (.add, .sequence(let first, let kind), .sequence(let second, let other))
        where kind == other && (kind == .list || kind == .tuple):
            try spend(first.count + second.count)
            return .sequence(first + second, kind)
        case (.multiply, .text(let text), .integer(let times)), (.multiply, .integer(let times), .text(let text)):
            let (length, overflows) = text.count.multipliedReportingOverflow(by: max(0, times))
            try spend(overflows ? .max / 2 : length)
            return .text(TracedText((0..<(text.isEmpty ? 0 : max(0, times))).flatMap { _ in text.units }))
        default: break
        }
        func refusal() -> JinjaFault { failure("\(a.kind) \(operation.rawValue) \(b.kind) cannot be computed") }
        if let first = a.integer, let second = b.integer, operation != .divide, operation != .power || second >= 0 {
            return .integer(try calculate(operation, first, second))
        }
        guard let first = a.number, let second = b.number else { throw refusal() }
        if second == 0, [.divide, .floorDivide, .remainder].contains(operation) { throw failure("division by zero") }
        switch operation {
        case .add: return .number(first + second)
        case .subtract: return .number(first - second)
        case .multiply: return .number(first * second)
        case .divide: return .number(first / second)
        case .floorDivide: return .number((first / second).rounded(.down))
        case .remainder:
            let rest = first.truncatingRemainder(dividingBy: second)
            return .number(rest != 0 && (rest < 0) != (second < 0) ? rest + second : rest)
        case .power: throw refusal()
        }
    }

    private func calculate(_ operation: JinjaOperation, _ a: Int, _ b: Int) throws(JinjaFault) -> Int {
        let result: (partialValue: Int, overflow: Bool)
        switch operation {
        case .add: result = a.addingReportingOverflow(b)
        case .subtract: result = a.subtractingReportingOverflow(b)
        case .multiply: result = a.multipliedReportingOverflow(by: b)
        case .divide, .floorDivide, .remainder:
            guard b != 0 else { throw failure("division by zero") }
            let (quotient, overflows) = a.dividedReportingOverflow(by: b)
            let rest = b == -1 ? 0 : a % b
            // Python rounds down, and the remainder has the sign of the divisor.
            let isBelow = rest != 0 && (rest < 0) != (b < 0)
            result = operation == .remainder ? (isBelow ? rest + b : rest, false) : (isBelow ? quotient - 1 : quotient, overflows)
        case .power:
            var power = (partialValue: 1, overflow: false)
            // Of 0, 1 and -1 the first two powers say all; any other number soon becomes too large.
            var left = -1...1 ~= a ? min(b, 2 - b % 2) : b
            while left > 0, !power.overflow {
                power = power.partialValue.multipliedReportingOverflow(by: a)
                left -= 1
            }
            result = power
        }
        guard !result.overflow else { throw failure("integer overflow") }
        return result.partialValue
    }

    func holds(_ relation: JinjaComparison, _ a: JinjaValue, _ b: JinjaValue) throws(JinjaFault) -> Bool {
        switch relation {
        case .equal: return try isEqual(a, b)
        case .unequal: return try !isEqual(a, b)
        case .isIn: return try contains(b, a)
        case .isNotIn: return try !contains(b, a)
        case .less, .greaterOrEqual, .greater, .lessOrEqual:
            try measure(a)
            let isTurned = relation == .greater || relation == .lessOrEqual
            guard let isLess = isTurned ? JinjaValue.isLess(b, a) : JinjaValue.isLess(a, b) else {
                throw failure("\(a.kind) and \(b.kind) cannot be compared")
            }
            let isStrict = relation == .less || relation == .greater
            return isLess == isStrict
        }
    }

    private func isEqual(_ a: JinjaValue, _ b: JinjaValue) throws(JinjaFault) -> Bool {
        switch (a, b) {
        // Most texts that are compared are a role and a word, and differ in length.
        case (.text(let first), .text(let second)): try spend(first.count == second.count ? first.count / 4 : 0)
        case (.sequence, .sequence), (.mapping, .mapping): try measure(a)
        default: break
        }
        return JinjaValue.isEqual(a, b)
    }

    /// The value under a key; nil if there is none.
    func part(under key: JinjaValue, of mapping: JinjaMapping) throws(JinjaFault) -> JinjaValue? {
        try spend(mapping.entries.count / 8)
        try measure(key)
        return mapping[key]
    }

    private func contains(_ whole: JinjaValue, _ part: JinjaValue) throws(JinjaFault) -> Bool {
        switch whole {
        case .text(let text):
            guard case .text(let part) = part else { throw failure("“in” on a string needs a string, not \(part.kind)") }
            try spendSearch(for: part, in: text)
            return text.firstIndex(of: part) != nil
        case .mapping(let mapping): return try self.part(under: part, of: mapping) != nil
        default:
            for item in try items(of: whole) where try isEqual(item, part) { return true }
            return false
        }
    }

    /// `value[start:end:step]`.
    func slice(_ value: JinjaValue, _ start: Int?, _ end: Int?, _ step: Int) throws(JinjaFault) -> JinjaValue {
        let count: Int
        switch value {
        case .text(let text): count = text.count
        case .sequence(let items, let kind) where kind == .list || kind == .tuple: count = items.count
        default: throw failure("\(value.kind) cannot be sliced")
        }
        guard step != 0 else { throw failure("a slice’s step cannot be 0") }
        try spend(count / 4)
        let (lowest, highest) = step > 0 ? (0, count) : (-1, count - 1)
        func place(_ index: Int?, _ standard: Int) -> Int {
            guard let index else { return standard }
            return min(max(index < 0 ? max(index, -count - 1) + count : index, lowest), highest)
        }
        let (first, last) = (place(start, step > 0 ? 0 : count - 1), place(end, step > 0 ? count : -1))
        if step == 1 {
            switch value {
            case .text(let text): return .text(text[first..<max(first, last)])
            case .sequence(let items, let kind): return .sequence(Array(items[first..<max(first, last)]), kind)
            default: return value
            }
        }
        // A step beyond the length takes one at most; so large a one could not be added.
        let places = Array(stride(from: first, to: last, by: min(max(step, -count - 1), count + 1)))
        switch value {
        case .text(let text): return .text(TracedText(places.map { text.units[$0] }, isMarkup: text.isMarkup))
        case .sequence(let items, let kind): return .sequence(places.map { items[$0] }, kind)
        default: return value
        }
    }

    /// `value.name`: a method, or else the part under that key.
    func attribute(_ name: String, of value: JinjaValue) throws(JinjaFault) -> JinjaValue {
        if let own = try ownAttribute(name, of: value) { return own }
        if case .mapping(let mapping) = value, let part = mapping[.text(name)] { return part }
        return .undefined(name)
    }

    /// `value[key]`: the part under that key, or else a method.
    func item(_ key: JinjaValue, of value: JinjaValue) throws(JinjaFault) -> JinjaValue {
        switch value {
        case .mapping(let mapping):
            if let part = try part(under: key, of: mapping) { return part }
        case .sequence(let items, let kind) where kind == .list || kind == .tuple:
            if let index = key.integer {
                let place = index < 0 ? index + items.count : index
                return items.indices.contains(place) ? items[place] : .undefined("[\(index)]")
            }
        case .text(let text):
            if let index = key.integer {
                let place = index < 0 ? index + text.count : index
                return 0..<text.count ~= place ? .text(text[place..<(place + 1)]) : .undefined("[\(index)]")
            }
        default: break
        }
        guard case .text(let name) = key else {
            if case .undefined = value { throw failure("\(value.kind) cannot be subscripted") }
            return .undefined("[…]")
        }
        return try ownAttribute(name.string, of: value) ?? .undefined(name.string)
    }

    /// A built-in attribute of the value's type; nil if there is none of this name.
    private func ownAttribute(_ name: String, of value: JinjaValue) throws(JinjaFault) -> JinjaValue? {
        switch value {
        case .undefined: throw failure("\(value.kind) has no attribute “\(name)”")
        case .namespace(let namespace): return namespace.values[name]
        case .loop(let loop): return loop[name]
        case .text where Self.methodsOfTexts.contains(name), .mapping where Self.methodsOfMappings.contains(name),
            .sequence where Self.methodsOfLists.contains(name):
            return .function(.method(value, name))
        default: return nil
        }
    }
}
