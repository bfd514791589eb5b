/// A number or expression with its unit and the relevant facts about its notation.
struct MathNumber: Hashable, Sendable {
    var form: Form
    var unit = MathUnit.none
    var writing = Writing()

    /// How an expression was written.
    struct Writing: Hashable, Sendable {
        /// Whether it is a number in digits, a fraction of two, or a power of ten times one.
        var isLiteral = false
        /// Additions, multiplications and calls of functions that are left to do.
        var operations = 0
        /// Whether it contains decimal places.
        var hasDecimals = false
        /// For a single decimal: its decimal places and its significant digits.
        var places: Int?
        var significantDigits = 0
    }
}

extension MathNumber.Writing {
    init(of node: MathNode) {
        operations = Self.operations(in: node)
        isLiteral = Self.isLiteral(node)
        hasDecimals = Self.hasDecimals(node)
        if let (number, _) = Self.decimal(node) { (places, significantDigits) = (number.places, number.significantDigits) }
    }

    /// A number, with a sign or without.
    private static func decimal(_ node: MathNode) -> (WrittenNumber, isNegative: Bool)? {
        switch node {
        case .number(let number): (number, false)
        case .negative(.number(let number)): (number, true)
        case .measure(let inner, _): decimal(inner)
        default: nil
        }
    }

    private static func isLiteral(_ node: MathNode) -> Bool {
        switch node {
        case .number: true
        case .negative(let inner), .measure(let inner, _): isLiteral(inner)
        case .quotient(let top, let bottom): decimal(top) != nil && decimal(bottom) != nil
        case .product(let factors, _): isScientific(factors)
        default: false
        }
    }

    /// A number times a power of ten.
    private static func isScientific(_ factors: [MathNode]) -> Bool {
        guard factors.count == 2, case .number = factors[0], case .power(.number(let ten), let exponent) = factors[1] else { return false }
        return ten.digits == "10" && decimal(exponent) != nil
    }

    private static func operations(in node: MathNode) -> Int {
        switch node {
        case .sum(let terms): terms.count - 1 + terms.reduce(0) { $0 + operations(in: $1) }
        case .product(let factors, let signs):
            (isScientific(factors) ? 0 : max(signs, factors.count { isLiteral($0) } - 1)) + factors.reduce(0) { $0 + operations(in: $1) }
        case .quotient(let top, let bottom): operations(in: top) + operations(in: bottom)
        case .power(let base, let exponent): operations(in: base) + operations(in: exponent)
        case .negative(let inner), .root(_, let inner), .measure(let inner, _): operations(in: inner)
        case .call(let name, let arguments):
            (["factorial", "binomial"].contains(name) ? 0 : 1) + arguments.reduce(0) { $0 + operations(in: $1) }
        default: 0
        }
    }

    private static func hasDecimals(_ node: MathNode) -> Bool {
        switch node {
        case .number(let number): number.places != nil
        case .sum(let parts), .product(let parts, _), .call(_, let parts): parts.contains { hasDecimals($0) }
        case .quotient(let first, let second), .power(let first, let second): hasDecimals(first) || hasDecimals(second)
        case .negative(let inner), .root(_, let inner), .measure(let inner, _): hasDecimals(inner)
        default: false
        }
    }
}

extension MathNumber {
    var text: String {
        let units = unit.powers.sorted { $0.key < $1.key }.map { $0.value == 1 ? $0.key : "\($0.key)^\($0.value)" }
        guard !units.isEmpty else { return form.text }
        let scaled =
            form.rational.map { ($0 * unit.factor).text } ?? (unit.factor == .one ? form.text : "\(unit.factor.text)*(\(form.text))")
        return ([scaled] + units).joined(separator: " ")
    }
}
