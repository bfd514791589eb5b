import BigInt
import Foundation

/// An indeterminate of a polynomial; atoms are treated as independent, except for the rules that `Algebra` applies to powers.
///
/// Two atoms that are equal in truth but not in form only hide an equality; they never make one.
indirect enum Atom: Hashable, Sendable {
    /// A letter, with its index if any.
    case variable(String)
    /// The ratio of circumference and diameter.
    case pi
    /// The base of natural logarithms.
    case e
    /// The imaginary unit; its square is −1.
    case i
    /// A whole number above 1 under a root; whole powers go to the coefficient.
    case prime(BigInt)
    /// The natural logarithm of a whole number above 1 that is taken for a prime.
    case logarithm(BigInt)
    /// A base to a power that holds more than a number, such as the 2 of 2ˣ.
    case power(Atom, Monomial)
    /// A polynomial under a root; whole powers are multiplied out.
    case radical(Polynomial)
    /// The sine of an argument for which it has no exact value.
    case sine(Form)
    /// The cosine of an argument for which it has no exact value; its square is one minus the sine's.
    case cosine(Form)
    /// Anything else, by its name and arguments.
    case function(String, [Form])

    /// Whether a power with a negative exponent is a term like any other, because no rule of this atom needs whole powers.
    var isInvertible: Bool {
        switch self {
        case .radical, .cosine: false
        default: true
        }
    }

    /// Whether it is a positive real number.
    var isPositive: Bool {
        switch self {
        case .pi, .e, .prime, .logarithm: true
        case .power(let base, let exponent): base.isPositive && exponent.isReal
        default: false
        }
    }

    /// Whether it contains no variable.
    var isConstant: Bool {
        switch self {
        case .variable: false
        case .pi, .e, .i, .prime, .logarithm: true
        case .power(let base, let exponent): base.isConstant && exponent.isConstant
        case .radical(let polynomial): polynomial.isConstant
        case .sine(let form), .cosine(let form): form.isConstant
        case .function(_, let forms): forms.allSatisfy(\.isConstant)
        }
    }

    /// The variables in it.
    var variables: Set<String> {
        switch self {
        case .variable(let name): [name]
        case .pi, .e, .i, .prime, .logarithm: []
        case .power(let base, let exponent): base.variables.union(exponent.variables)
        case .radical(let polynomial): polynomial.variables
        case .sine(let form), .cosine(let form): form.variables
        case .function(_, let forms): Set(forms.flatMap(\.variables))
        }
    }
}

extension Atom {
    var text: String {
        switch self {
        case .variable(let name): name
        case .pi: "pi"
        case .e: "e"
        case .i: "i"
        case .prime(let base): base.description
        case .logarithm(let base): "ln(\(base.description))"
        case .power(let base, let exponent): "\(base.textAsBase)^(\(exponent.text))"
        case .radical(let polynomial): "(\(polynomial.text))"
        case .sine(let form): "sin(\(form.text))"
        case .cosine(let form): "cos(\(form.text))"
        case .function(let name, let forms): "\(name)(\(forms.map(\.text).joined(separator: ", ")))"
        }
    }

    var textAsBase: String { if case .power = self { "(\(text))" } else { text } }
}

extension Atom {
    var approximate: Double? {
        switch self {
        case .variable, .i: return nil
        case .pi: return .pi
        case .e: return exp(1)
        case .prime(let base): return base.approximate
        case .logarithm(let base): return log(base.approximate)
        case .power(let base, let exponent):
            guard let value = base.approximate, let times = exponent.approximate else { return nil }
            return pow(value, times)
        case .radical(let polynomial): return polynomial.approximate
        case .sine(let form): return form.approximate.map { sin($0) }
        case .cosine(let form): return form.approximate.map { cos($0) }
        case .function(let name, let forms): return Self.value(of: name, forms.map(\.approximate))
        }
    }

    private static func value(of name: String, _ arguments: [Double?]) -> Double? {
        guard let first = arguments.first, let value = first else { return nil }
        switch name {
        case "ln": return log(value)
        case "arcsin": return asin(value)
        case "arccos": return acos(value)
        case "arctan": return atan(value)
        case "abs": return abs(value)
        default: return nil
        }
    }
}
