import BigInt

/// Exact computation with forms, under a bound of work.
///
/// It is sound but not complete: forms agree if they are identical after rewriting by rules that hold for all real values for which both
/// sides are defined. Equal forms may be missed, for example with nested roots.
struct Algebra {
    /// The multiplications of terms that are left.
    private(set) var work: Int

    /// The most bits of a coefficient.
    static let mostBits = 8_192
    /// The most terms of a polynomial.
    static let mostTerms = 2_000
    /// The largest exponent that is multiplied out.
    static let largestExponent = 4_096

    init(work: Int = 20_000) { self.work = work }

    /// Takes some of the work that is left.
    mutating func spend(_ amount: Int) throws(MathFault) {
        work -= amount
        if work < 0 { throw .tooMuchWork }
    }

    /// Returns the number, or throws if it is too large.
    func bounded(_ number: Rational) throws(MathFault) -> Rational {
        guard number.bitCount <= Self.mostBits else { throw .tooLarge }
        return number
    }

    // MARK: Polynomials

    mutating func sum(_ left: Polynomial, _ right: Polynomial) throws(MathFault) -> Polynomial {
        try spend(right.terms.count)
        var sum = left
        for (monomial, coefficient) in right.terms { sum.add(coefficient, monomial) }
        for coefficient in sum.terms.values { _ = try bounded(coefficient) }
        guard sum.terms.count <= Self.mostTerms else { throw .tooMuchWork }
        return sum
    }

    mutating func product(_ left: Polynomial, _ right: Polynomial) throws(MathFault) -> Polynomial {
        if let factor = left.rational { return try scaled(right, by: factor) }
        if let factor = right.rational { return try scaled(left, by: factor) }
        var product = Polynomial.zero
        for (monomial, coefficient) in left.terms {
            for (other, factor) in right.terms {
                try spend(1)
                let size = try bounded(coefficient * factor)
                for (term, part) in try self.product(monomial, other).terms { product.add(part * size, term) }
            }
            guard product.terms.count <= Self.mostTerms else { throw .tooMuchWork }
        }
        return product
    }

    private mutating func scaled(_ polynomial: Polynomial, by factor: Rational) throws(MathFault) -> Polynomial {
        try spend(polynomial.terms.count)
        for coefficient in polynomial.terms.values { _ = try bounded(coefficient * factor) }
        return polynomial.scaled(by: factor)
    }

    /// A product of monomials, by the rules of their atoms.
    private mutating func product(_ left: Monomial, _ right: Monomial) throws(MathFault) -> Polynomial {
        var (exponents, isReduced) = (left.exponents, true)
        for (atom, exponent) in right.exponents {
            guard let present = exponents[atom] else {
                exponents[atom] = exponent
                continue
            }
            exponents[atom] = try bounded(present + exponent)
            isReduced = false
        }
        return isReduced ? Polynomial([Monomial(exponents): .one]) : try reduced(exponents)
    }

    // MARK: Forms

    mutating func sum(_ left: Form, _ right: Form) throws(MathFault) -> Form {
        if left.denominator == right.denominator {
            return try form(try sum(left.numerator, right.numerator), over: left.denominator)
        }
        let (first, second) = (try product(left.numerator, right.denominator), try product(right.numerator, left.denominator))
        return try form(try sum(first, second), over: try product(left.denominator, right.denominator))
    }

    mutating func difference(_ left: Form, _ right: Form) throws(MathFault) -> Form { try sum(left, -right) }

    mutating func product(_ left: Form, _ right: Form) throws(MathFault) -> Form {
        try form(try product(left.numerator, right.numerator), over: try product(left.denominator, right.denominator))
    }

    mutating func quotient(_ left: Form, _ right: Form) throws(MathFault) -> Form {
        guard !right.isZero else { throw .unreadable }
        return try form(try product(left.numerator, right.denominator), over: try product(left.denominator, right.numerator))
    }

    /// Whether two forms are the same.
    mutating func areEqual(_ left: Form, _ right: Form) throws(MathFault) -> Bool {
        if left == right { return true }
        return try sum(try product(left.numerator, right.denominator), try product(right.numerator, left.denominator).scaled(by: -.one))
            .isZero
    }

    /// The quotient, with a denominator of one if a single term can be moved to the numerator.
    private mutating func form(_ numerator: Polynomial, over denominator: Polynomial) throws(MathFault) -> Form {
        if numerator.isZero { return .zero }
        if let (monomial, coefficient) = denominator.single, monomial.isInvertible {
            let inverse = try reduced(monomial.exponents.mapValues { -$0 })
            return Form(try product(try scaled(numerator, by: .one / coefficient), inverse))
        }
        let content = denominator.content
        return content == .one
            ? Form(numerator, over: denominator)
            : Form(try scaled(numerator, by: .one / content), over: denominator.scaled(by: .one / content))
    }
}

extension Algebra {
    /// The form of an expression.
    ///
    /// - Throws: `unreadable` if it has no value, or more than one.
    mutating func form(of node: MathNode) throws(MathFault) -> Form {
        try spend(1)
        switch node {
        case .number(let number): return Form(try bounded(number.value))
        case .letter(let name): return Self.constants[name] ?? Form(.variable(name))
        case .negative(let inner): return -(try form(of: inner))
        case .sum(let terms):
            var sum = Form.zero
            for term in terms { sum = try self.sum(sum, try form(of: term)) }
            return sum
        case .product(let factors, _):
            var product = Form.one
            for factor in factors { product = try self.product(product, try form(of: factor)) }
            return product
        case .quotient(let top, let bottom): return try quotient(try form(of: top), try form(of: bottom))
        case .power(let base, let exponent): return try power(try form(of: base), try form(of: exponent))
        case .root(let degree, let inner): return try root(degree, of: try form(of: inner))
        case .call(let name, let arguments):
            var forms: [Form] = []
            for argument in arguments { forms.append(try form(of: argument)) }
            return try call(name, forms)
        case .measure(let inner, let unit) where unit == .degree:
            return try product(try form(of: inner), Form(Polynomial([Monomial(.pi): Rational(1, 180)])))
        case .measure(let inner, let unit) where unit == .percent:
            return try product(try form(of: inner), Form(Rational(1, 100)))
        case .choice(let name, nil): return Form(.variable(name))
        case .infinity, .measure, .based, .group, .set, .union, .without, .matrix, .reals, .relation, .list, .ratio, .time, .words, .choice:
            throw .unreadable
        }
    }

    private static let constants: [String: Form] = ["pi": Form(.pi), "e": Form(.e), "i": Form(.i)]

    private mutating func call(_ name: String, _ arguments: [Form]) throws(MathFault) -> Form {
        guard let first = arguments.first else { throw .unreadable }
        switch (name, arguments.count) {
        case ("sin", 1): return try sine(of: first)
        case ("cos", 1): return try cosine(of: first)
        case ("tan", 1): return try quotient(try sine(of: first), try cosine(of: first))
        case ("cot", 1): return try quotient(try cosine(of: first), try sine(of: first))
        case ("sec", 1): return try quotient(.one, try cosine(of: first))
        case ("csc", 1): return try quotient(.one, try sine(of: first))
        case ("arcsin", 1), ("arccos", 1), ("arctan", 1): return try inverse(name, of: first)
        case ("exp", 1): return try power(Form(.e), first)
        case ("ln", 1): return try logarithm(of: first)
        // Without a base it is the decimal logarithm, as in school; it equals a natural one nowhere.
        case ("log", 1): return try quotient(try logarithm(of: first), try logarithm(of: Form(Rational(10))))
        case ("log", 2): return try quotient(try logarithm(of: first), try logarithm(of: arguments[1]))
        case ("factorial", 1): return try factorial(first)
        case ("binomial", 2): return try binomial(first, arguments[1])
        case ("abs", 1): return try magnitude(first)
        case ("floor", 1), ("ceiling", 1): return try rounded(first, up: name == "ceiling")
        default: throw .unreadable
        }
    }

    private mutating func factorial(_ form: Form) throws(MathFault) -> Form {
        guard let number = form.rational else { return Form(.function("factorial", [form])) }
        guard let size = number.int, size >= 0 else { throw .unreadable }
        guard size <= 1_000 else { throw .tooLarge }
        var product = Rational.one
        for factor in stride(from: 2, through: size, by: 1) { product = try bounded(product * Rational(factor)) }
        try spend(size)
        return Form(product)
    }

    private mutating func binomial(_ form: Form, _ part: Form) throws(MathFault) -> Form {
        guard let top = form.rational?.int, let bottom = part.rational?.int, top >= 0 else {
            return Form(.function("binomial", [form, part]))
        }
        guard 0...max(top, 0) ~= bottom else { return .zero }
        guard top <= 1_000 else { throw .tooLarge }
        var result = Rational.one
        for step in stride(from: 0, to: min(bottom, top - bottom), by: 1) {
            result = try bounded(result * Rational(top - step, step + 1))
        }
        try spend(top)
        return Form(result)
    }

    private func magnitude(_ form: Form) throws(MathFault) -> Form {
        if let number = form.rational { return Form(number.magnitude) }
        if let value = form.approximate {
            guard abs(value) > 1e-9 else { throw .unreadable }
            return value < 0 ? -form : form
        }
        return Form(.function("abs", [form.text.hasPrefix("-") ? -form : form]))
    }

    private func rounded(_ form: Form, up: Bool) throws(MathFault) -> Form {
        if let number = form.rational { return Form(Rational(up ? -(-number).floor : number.floor)) }
        guard let value = form.approximate else { return Form(.function(up ? "ceiling" : "floor", [form])) }
        let (low, nearest) = (value.rounded(.down), value.rounded())
        guard abs(value) < 1e9, abs(value - nearest) > 1e-6 else { throw .unreadable }
        return Form(Rational(Int(low) + (up ? 1 : 0)))
    }
}

extension Algebra {
    /// The natural logarithm: a sum over primes, with e as 1 and the number in front of a polynomial taken out.
    mutating func logarithm(of form: Form) throws(MathFault) -> Form {
        guard !form.isZero else { throw .unreadable }
        guard let polynomial = form.polynomial else { return Form(.function("ln", [form])) }
        if let (monomial, coefficient) = polynomial.single, !coefficient.isNegative, monomial.exponents.keys.allSatisfy({ $0.isPositive }) {
            return try logarithm(of: monomial, times: coefficient)
        }
        let content = polynomial.content
        let inner = polynomial.scaled(by: .one / content)
        if let number = inner.rational, number.isNegative { throw .unreadable }
        return try sum(try logarithm(of: .one, times: content), Form(.function("ln", [Form(inner)])))
    }

    private mutating func logarithm(of monomial: Monomial, times coefficient: Rational) throws(MathFault) -> Form {
        var sum = Polynomial.zero
        for (prime, count) in try factors(of: coefficient) { sum.add(count, Monomial(.logarithm(prime))) }
        for (atom, exponent) in monomial.exponents {
            switch atom {
            case .e: sum.add(exponent, .one)
            case .prime(let base): sum.add(exponent, Monomial(.logarithm(base)))
            case .power(.e, let power): sum.add(exponent, power)
            case .power(.prime(let base), let power):
                let term = try product(Polynomial([power: exponent]), Polynomial(.logarithm(base)))
                sum = try self.sum(sum, term)
            default: sum.add(exponent, Monomial(.function("ln", [Form(atom)])))
            }
        }
        return Form(sum)
    }
}

extension Algebra {
    /// A product of powers, reduced by the rules of the atoms: i² = −1, cos² = 1 − sin², and whole powers of radicands.
    mutating func reduced(_ exponents: [Atom: Rational]) throws(MathFault) -> Polynomial {
        var (rest, coefficient, factors): ([Atom: Rational], Rational, [Polynomial]) = ([:], .one, [])
        for (atom, exponent) in exponents {
            try spend(1)
            let whole = exponent.floor
            let fraction = exponent - Rational(whole)
            switch atom {
            case .prime(let base):
                coefficient = try bounded(coefficient * (try power(Rational(base), whole.int)))
                rest[atom] = fraction
            case .i:
                guard exponent.isWhole, let turns = whole.dividedDown(by: BigInt(4)).remainder.int else { throw .unreadable }
                if turns >= 2 { coefficient = -coefficient }
                rest[atom] = Rational(turns % 2)
            case .radical(let base):
                guard let times = whole.int, times >= 0 else { throw .unreadable }
                if times > 0 { factors.append(try power(base, times)) }
                rest[atom] = fraction
            case .cosine(let argument) where exponent >= Rational(2):
                guard exponent.isWhole, let times = whole.int else { throw .unreadable }
                var square = Polynomial.one
                square.add(-.one, Monomial(.sine(argument), Rational(2)))
                factors.append(try power(square, times / 2))
                rest[atom] = Rational(times % 2)
            default: rest[atom] = exponent
            }
        }
        var product = Polynomial([Monomial(rest): coefficient])
        // By size: the work does not depend on the order in which a dictionary gives its elements.
        for factor in factors.sorted(by: { $0.terms.count < $1.terms.count }) { product = try self.product(product, factor) }
        return product
    }

    /// A number to a whole power.
    func power(_ base: Rational, _ exponent: Int?) throws(MathFault) -> Rational {
        guard let exponent, !(base.isZero && exponent <= 0) else { throw base.isZero ? .unreadable : .tooLarge }
        if base == .one || base.isZero { return base }
        if base == -.one { return exponent.isMultiple(of: 2) ? .one : base }
        let size = abs(exponent)
        guard size <= Self.mostBits, size * (base.bitCount - 1) <= Self.mostBits else { throw .tooLarge }
        return base.power(exponent)
    }

    /// A polynomial to a power of at least 0.
    mutating func power(_ base: Polynomial, _ exponent: Int) throws(MathFault) -> Polynomial {
        guard exponent <= Self.largestExponent else { throw .tooLarge }
        if let (monomial, coefficient) = base.single {
            let factor = Rational(exponent)
            let scaled = try reduced(monomial.exponents.mapValues { $0 * factor })
            return try product(scaled, Polynomial(try power(coefficient, exponent)))
        }
        var (result, square, rest) = (Polynomial.one, base, exponent)
        while rest > 0 {
            if rest & 1 == 1 { result = try product(result, square) }
            rest >>= 1
            if rest > 0 { square = try product(square, square) }
        }
        return result
    }

    /// A form to a whole power.
    mutating func power(_ base: Form, _ exponent: Int) throws(MathFault) -> Form {
        if base.isZero && exponent <= 0 { throw .unreadable }
        if exponent == 0 { return .one }
        let (top, bottom) = (try power(base.numerator, abs(exponent)), try power(base.denominator, abs(exponent)))
        return try quotient(Form(exponent > 0 ? top : bottom), Form(exponent > 0 ? bottom : top))
    }

    /// A form to a power of any kind.
    mutating func power(_ base: Form, _ exponent: Form) throws(MathFault) -> Form {
        if let number = exponent.rational {
            guard let top = number.numerator.int, let bottom = number.denominator.int else { throw .tooLarge }
            return bottom == 1 ? try power(base, top) : try power(try root(bottom, of: base), top)
        }
        guard let polynomial = exponent.polynomial, let (monomial, coefficient) = base.polynomial?.single, !coefficient.isNegative,
            monomial.exponents.keys.allSatisfy({ $0.isPositive || $0.isVariable }), monomial.isOne || coefficient == .one,
            monomial.exponents.count <= 1
        else { return Form(.function("power", [base, exponent])) }
        if let turn = try circle(base, polynomial) { return turn }
        var result = Form.one
        for (part, factor) in polynomial.terms {
            result = try product(result, try powerOfTerm(monomial, coefficient, exponent: part, times: factor))
        }
        return result
    }

    /// A number, or a power of one atom, to the power of one term.
    private mutating func powerOfTerm(
        _ monomial: Monomial, _ coefficient: Rational, exponent part: Monomial, times factor: Rational
    ) throws(MathFault) -> Form {
        if part.isOne { return try power(Form(Polynomial([monomial: coefficient])), Form(factor)) }
        var exponents: [Atom: Rational] = [:]
        for (prime, count) in try factors(of: coefficient) { exponents[.power(.prime(prime), part)] = count * factor }
        for (atom, count) in monomial.exponents {
            if case .power = atom { return Form(.function("power", [Form(atom), Form(Polynomial([part: count * factor]))])) }
            if atom == .e, case .logarithm(let number)? = part.onlyAtom {
                // e to the power of ln 2 is 2.
                return try power(Form(Rational(number)), Form(count * factor))
            }
            exponents[.power(atom, part)] = count * factor
        }
        return Form(Polynomial([Monomial(exponents): .one]))
    }

    /// e to a rational multiple of iπ, by Euler's formula; nil for other powers.
    private mutating func circle(_ base: Form, _ exponent: Polynomial) throws(MathFault) -> Form? {
        guard base == Form(.e), let (monomial, coefficient) = exponent.single, monomial == Monomial([.i: .one, .pi: .one]) else {
            return nil
        }
        let angle = Form(Polynomial([Monomial(.pi): coefficient]))
        return try sum(try cosine(of: angle), try product(Form(.i), try sine(of: angle)))
    }
}

extension Atom {
    var isVariable: Bool { if case .variable = self { true } else { false } }
}

extension Monomial {
    /// The atom that it is.
    var onlyAtom: Atom? {
        guard exponents.count == 1, let (atom, exponent) = exponents.first, exponent == .one else { return nil }
        return atom
    }
}

extension Algebra {
    private static let highestDegree = 64
    private static let largestTrialDivisor = 10_000

    /// The real root of a degree of at least 2; the square root of a negative number is imaginary.
    mutating func root(_ degree: Int, of form: Form) throws(MathFault) -> Form {
        guard 2...Self.highestDegree ~= degree else { throw .tooLarge }
        if form.isZero { return .zero }
        guard let polynomial = form.polynomial else { return Form(.function("root \(degree)", [form])) }
        if let (monomial, coefficient) = polynomial.single { return try root(degree, of: monomial, times: coefficient) }
        let content = polynomial.content
        let primitive = polynomial.scaled(by: .one / content)
        let outer = try root(degree, of: .one, times: content)
        if degree == 2, let sum = try denested(primitive) { return try product(outer, sum) }
        return try product(outer, Form(Polynomial([Monomial(.radical(primitive), Rational(1, degree)): .one])))
    }

    /// The root of one term: positive factors come out, and the others if their domain allows it.
    private mutating func root(_ degree: Int, of monomial: Monomial, times coefficient: Rational) throws(MathFault) -> Form {
        let share = Rational(1, degree)
        var (outer, inner): ([Atom: Rational], [Atom: Rational]) = ([:], [:])
        if coefficient.isNegative {
            guard degree == 2 || !degree.isMultiple(of: 2) else { throw .unreadable }
            if degree == 2 { outer[.i] = .one }
        }
        for (prime, count) in try factors(of: coefficient.magnitude) { outer[.prime(prime)] = count * share }
        for (atom, exponent) in monomial.exponents {
            // A prime may occur under roots of both the coefficient and the term.
            if atom.isPositive { outer[atom] = outer[atom, default: .zero] + exponent * share } else { inner[atom] = exponent }
        }
        var result = Form(try reduced(outer))
        if coefficient.isNegative && degree != 2 { result = -result }
        if inner.isEmpty { return result }
        if comesOut(inner, degree: degree) {
            return try product(result, Form(try reduced(inner.mapValues { $0 * share })))
        }
        return try product(result, Form(Polynomial([Monomial(.radical(Polynomial([Monomial(inner): .one])), share): .one])))
    }

    /// Whether the root of a product is the product of the roots, wherever it is real.
    ///
    /// An odd root of variables always; an even one only if the product is one atom that then cannot be negative.
    private func comesOut(_ exponents: [Atom: Rational], degree: Int) -> Bool {
        if !degree.isMultiple(of: 2) { return exponents.keys.allSatisfy { $0.isVariable } }
        guard exponents.count == 1, let (atom, exponent) = exponents.first else { return false }
        switch atom {
        case .variable: return !exponent.numerator.isEven || exponent.denominator.isEven
        case .radical: return exponent == Rational(1, 2)
        default: return false
        }
    }

    /// Denests √(a + b) to √((a + d)/2) ± √((a − d)/2) with d = √(a² − b²); nil unless a, b² and d are rational.
    private mutating func denested(_ polynomial: Polynomial) throws(MathFault) -> Form? {
        guard polynomial.terms.count == 2, polynomial.isConstant, let a = polynomial.terms[.one], !a.isNegative,
            let (monomial, coefficient) = polynomial.terms.first(where: { !$0.key.isOne })
        else { return nil }
        let surd = Polynomial([monomial: coefficient])
        guard monomial.exponents.keys.allSatisfy({ $0.isPositive }), let square = try product(surd, surd).rational else { return nil }
        let rest = a * a - square
        guard !rest.isNegative, let top = rest.numerator.exactRoot(2), let bottom = rest.denominator.exactRoot(2) else { return nil }
        let d = Rational(top, over: bottom)
        let half = Rational(1, 2)
        let (large, small) = (try root(2, of: Form((a + d) * half)), try root(2, of: Form((a - d) * half)))
        return coefficient.isNegative ? try difference(large, small) : try sum(large, small)
    }

    /// The prime factors of a positive number; the remainder after trial division counts as a prime.
    mutating func factors(of number: Rational) throws(MathFault) -> [(prime: BigInt, exponent: Rational)] {
        var found: [(prime: BigInt, exponent: Rational)] = []
        for (prime, count) in try factors(of: number.numerator) { found.append((prime, Rational(count))) }
        for (prime, count) in try factors(of: number.denominator) { found.append((prime, Rational(-count))) }
        return found
    }

    private mutating func factors(of number: BigInt) throws(MathFault) -> [(prime: BigInt, count: Int)] {
        var (rest, found): (BigInt, [(prime: BigInt, count: Int)]) = (number, [])
        // The larger the number, the fewer divisors are tried.
        let largest = number.bitCount <= 62 ? Self.largestTrialDivisor : number.bitCount <= 512 ? 1_000 : 50
        var divisor = 2
        while rest != .one && divisor <= largest {
            if let small = rest.int, small < divisor * divisor { break }
            var count = 0
            while let quotient = Self.quotient(rest, divisor) { (rest, count) = (quotient, count + 1) }
            if count > 0 { found.append((BigInt(divisor), count)) }
            // Each division costs one unit for every 32 bits.
            try spend(1 + (rest.bitCount + 31) / 32 * count)
            divisor += divisor == 2 ? 1 : 2
        }
        guard rest != .one else { return found }
        // A large prime squared or cubed is still seen.
        for degree in [2, 3] {
            if let root = rest.exactRoot(degree) { return found + [(root, degree)] }
        }
        return found + [(rest, 1)]
    }

    /// The quotient of a division without remainder.
    private static func quotient(_ number: BigInt, _ divisor: Int) -> BigInt? {
        if let small = number.int { return small.isMultiple(of: divisor) ? BigInt(small / divisor) : nil }
        let (quotient, remainder) = number.dividedDown(by: BigInt(divisor))
        return remainder.isZero ? quotient : nil
    }
}
