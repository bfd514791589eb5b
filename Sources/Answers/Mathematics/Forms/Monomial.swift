import Foundation

/// A product of powers of atoms.
struct Monomial: Hashable, Sendable {
    /// The exponents, none of them zero.
    let exponents: [Atom: Rational]

    static let one = Monomial([:])

    init(_ exponents: [Atom: Rational]) { self.exponents = exponents.filter { !$0.value.isZero } }

    /// One atom.
    init(_ atom: Atom, _ exponent: Rational = .one) { self.init([atom: exponent]) }

    var isOne: Bool { exponents.isEmpty }

    var isConstant: Bool { exponents.keys.allSatisfy { $0.isConstant } }

    var isInvertible: Bool { exponents.keys.allSatisfy { $0.isInvertible } }

    /// Whether it is a real number or a product of variables.
    var isReal: Bool { exponents.keys.allSatisfy { $0 != .i } }

    var variables: Set<String> { Set(exponents.keys.flatMap(\.variables)) }
}

extension Monomial {
    var text: String {
        exponents.map { atom, exponent in
            exponent == .one ? atom.text : "\(atom.textAsBase)^" + (exponent.int.map { "\($0)" } ?? "(\(exponent.text))")
        }.sorted().joined(separator: "*")
    }
}

extension Monomial {
    var approximate: Double? {
        var factors: [Double] = []
        for (atom, exponent) in exponents {
            guard let value = atom.approximate else { return nil }
            if value < 0 && !exponent.isWhole { return nil }
            factors.append(pow(value, exponent.approximate))
        }
        return factors.sorted().reduce(1, *)
    }
}
