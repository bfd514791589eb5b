/// A rational function: a quotient of polynomials whose denominator is not zero.
struct Form: Hashable, Sendable {
    let numerator: Polynomial
    let denominator: Polynomial

    static let zero = Form(.zero)
    static let one = Form(.one)

    init(_ numerator: Polynomial, over denominator: Polynomial = .one) {
        (self.numerator, self.denominator) = (numerator, denominator)
    }

    init(_ number: Rational) { self.init(Polynomial(number)) }

    init(_ atom: Atom) { self.init(Polynomial(atom)) }

    var isZero: Bool { numerator.isZero }

    var isConstant: Bool { numerator.isConstant && denominator.isConstant }

    var variables: Set<String> { numerator.variables.union(denominator.variables) }

    /// Its value as a rational number; nil if it contains an atom.
    var rational: Rational? { denominator == .one ? numerator.rational : nil }

    /// The polynomial that it is; nil for quotients.
    var polynomial: Polynomial? { denominator == .one ? numerator : nil }

    /// The letter that it is.
    var variable: String? {
        guard denominator == .one, let (monomial, coefficient) = numerator.single, coefficient == .one, monomial.exponents.count == 1,
            case (.variable(let name), .one)? = monomial.exponents.first.map({ ($0.key, $0.value) })
        else { return nil }
        return name
    }

    static prefix func - (form: Form) -> Form { Form(form.numerator.scaled(by: Rational(-1)), over: form.denominator) }
}

extension Form {
    /// The form in letters, the same for equal sums in any order; for records, votes and the order of terms.
    var text: String {
        if denominator == .one { return numerator.text }
        return "\(numerator.textAsFactor)/(\(denominator.text))"
    }
}

extension Form {
    /// The approximate value of a real constant; nil if the form has variables, is imaginary or is out of range.
    var approximate: Double? {
        guard let top = numerator.approximate, let bottom = denominator.approximate, bottom != 0 else { return nil }
        let value = top / bottom
        return value.isFinite ? value : nil
    }
}
