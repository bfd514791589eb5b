import BigInt

/// A sum of monomials with rational coefficients, none of them zero.
struct Polynomial: Hashable, Sendable {
    private(set) var terms: [Monomial: Rational]

    static let zero = Polynomial([:])
    static let one = Polynomial(.one)

    init(_ terms: [Monomial: Rational]) { self.terms = terms.filter { !$0.value.isZero } }

    init(_ number: Rational) { self.init([.one: number]) }

    init(_ atom: Atom) { self.init([Monomial(atom): .one]) }

    var isZero: Bool { terms.isEmpty }

    var isConstant: Bool { terms.keys.allSatisfy { $0.isConstant } }

    var variables: Set<String> { Set(terms.keys.flatMap(\.variables)) }

    /// Its value as a rational number; nil if it contains an atom.
    var rational: Rational? {
        if terms.isEmpty { return .zero }
        return terms.count == 1 ? terms[.one] : nil
    }

    /// Its only term.
    var single: (monomial: Monomial, coefficient: Rational)? {
        guard terms.count == 1, let term = terms.first else { return nil }
        return (term.key, term.value)
    }

    /// The positive number that divides all coefficients into whole numbers without a common divisor; 1 for zero.
    var content: Rational {
        var (top, bottom) = (BigInt.zero, BigInt.one)
        for coefficient in terms.values {
            top = .greatestCommonDivisor(top, coefficient.numerator)
            let shared = BigInt.greatestCommonDivisor(bottom, coefficient.denominator)
            bottom = bottom * coefficient.denominator.dividedDown(by: shared).quotient
        }
        return top.isZero ? .one : Rational(top, over: bottom)
    }

    /// Adds a term.
    mutating func add(_ coefficient: Rational, _ monomial: Monomial) {
        let sum = terms[monomial, default: .zero] + coefficient
        terms[monomial] = sum.isZero ? nil : sum
    }

    /// All coefficients times a number.
    func scaled(by factor: Rational) -> Polynomial {
        factor == .one ? self : Polynomial(terms.mapValues { $0 * factor })
    }
}

extension Polynomial {
    /// The terms in the order of their text, numbers last.
    var text: String {
        if terms.isEmpty { return "0" }
        let parts = terms.map { (name: $0.key.text, coefficient: $0.value) }.sorted { first, second in
            first.name.isEmpty != second.name.isEmpty ? second.name.isEmpty : first.name < second.name
        }
        var text = ""
        for (name, coefficient) in parts {
            let size = coefficient.magnitude
            let part = name.isEmpty ? size.text : size == .one ? name : "\(size.text)*\(name)"
            text += coefficient.isNegative ? (text.isEmpty ? "-" : " - ") + part : (text.isEmpty ? "" : " + ") + part
        }
        return text
    }

    var textAsFactor: String { terms.count == 1 ? text : "(\(text))" }
}

extension Polynomial {
    /// The sum of the terms from small to large, whatever order a dictionary gives them.
    var approximate: Double? {
        var parts: [Double] = []
        for (monomial, coefficient) in terms {
            guard let value = monomial.approximate else { return nil }
            parts.append(coefficient.approximate * value)
        }
        return parts.sorted { abs($0) < abs($1) || abs($0) == abs($1) && $0 < $1 }.reduce(0, +)
    }
}
