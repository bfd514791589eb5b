import BigInt

/// A comparison of an answer with a reference, which is not symmetric because only the reference is trusted.
///
/// An answer that is unparsable or ambiguous, such as `1/2x`, is right only if it is written the same way as the reference. `check` counts
/// the rows whose reference cannot be parsed. All other answers are compared with the reference by exact arithmetic, with these rules:
///
/// - Decimals: a decimal stands for its exact value, so `3.14` is wrong for the reference π, and `0.33` is wrong for ⅓. Only the reference
///   may be rounded, and only to four or more significant digits. An exact answer with infinitely many decimal places is then right if it
///   rounds to the reference: π is right for the reference `3.142`.
/// - Calculations: if the reference is a plain number, an unevaluated sum, product or function call, such as `17*23`, is wrong. Powers,
///   roots, factorials and binomial coefficients may stay unevaluated.
/// - Copies: an expression that is copied from the question is wrong even if it has the right value. It is accepted only if it is written
///   the same way as the reference, or is a plain number in its simplest form.
/// - Units: the answer or the reference may omit its unit. If both have a unit, the quantities must be equal after conversion. The verifier
///   knows metric and imperial units, and units of time and money.
/// - Percentages: `50%` equals `0.5`. If the number is greater than 1, the percent sign may also be omitted: `50` is right for `50%`, but
///   `0.5` is wrong for `0.5%`.
/// - Several values: an answer such as `5 or 6` must have each value as often as the reference does, in any order. The order must be that
///   of the reference only if the values are words or letters, or if the question asks for an order.
/// - Brackets: a set may be written without its braces, but a point needs its parentheses. `(2,5)` can match a point or an open interval. A
///   column vector matches the tuple with the same entries.
/// - Equations: `x = 5` may be written as `5`. If the reference is an equation that is solved for a variable, the answer must be solved for
///   that variable too. For any other equation, a non-zero multiple of the equation is also right.
/// - Number bases: the binary number `101_2` may be written as `101`, but not as `5`.
struct MathComparison {
    var algebra = Algebra(work: 60_000)
    /// Whether the items of a list must be in the reference's order.
    var listsAreOrdered = false

    /// Whether the answer is proven to be the reference.
    ///
    /// - Throws: `tooMuchWork` if the limit of work is reached first.
    mutating func agrees(_ answer: MathValue, with reference: MathValue) throws(MathFault) -> Bool {
        try algebra.spend(1)
        switch (reference, answer) {
        case (.about(let exact, let decimal), _):
            return try agrees(answer, with: exact) ? true : try agrees(answer, with: .number(decimal))
        case (_, .about(let exact, let decimal)):
            if try agrees(exact, with: reference) { return true }
            // The rounding of an exact value is an answer only if a decimal is asked for.
            guard case .number(let number) = reference, number.writing.places != nil else { return false }
            return try agrees(.number(decimal), with: reference)
        case (.choice(let letter, _), .choice(let other, _)): return letter == other
        case (.choice(_, let content?), _): return try agrees(answer, with: content)
        case (_, .choice(_, let content?)): return try agrees(content, with: reference)
        case (.named(let name, let value), .named(let other, let content)):
            return name == other ? try agrees(content, with: value) : false
        case (.equation(let form), .named(let name, .number(let number))):
            return try areMultiples(try algebra.difference(Form(.variable(name)), number.form), form, isPositive: false)
        case (.named, .equation), (.named, .inequality): return false
        case (.named(_, let value), _): return try agrees(answer, with: value)
        case (.list(let values), .list(let others)): return try listsAgree(others, with: values)
        case (.list(let values), .tuple(let others, "(", ")")) where values.allSatisfy(\.isNamed):
            return try sequencesAgree(others, with: values)
        case (.tuple(let values, "(", ")"), .list(let others)) where others.allSatisfy(\.isNamed):
            return try sequencesAgree(others.sorted { $0.name < $1.name }, with: values)
        case (_, .named(_, let content)): return try agrees(content, with: reference)
        case (.number(let number), .number(let other)): return try numbersAgree(other, with: number)
        case (.equation(let form), .equation(let other)): return try areMultiples(other, form, isPositive: false)
        case (.inequality(let form, let isStrict), .inequality(let other, let otherIsStrict)):
            return isStrict == otherIsStrict ? try areMultiples(other, form, isPositive: true) : false
        case (.based(let digits, _), .number(let number)):
            // The base is left out, for example because the question names it.
            guard number.writing.isLiteral, let value = BigInt(digits: digits) else { return false }
            return number.form.rational == Rational(value)
        case (.time(let hour, let minute, let half), .time(let otherHour, let otherMinute, let otherHalf)):
            return hour == otherHour && minute == otherMinute && (half == otherHalf || half == nil || otherHalf == nil)
        case (.ratio(let parts), .ratio(let others)): return try ratiosAgree(parts, others)
        case (.matrix(let rows), .matrix(let others)): return try matricesAgree(rows, others)
        default: return try collectionsAgree(answer, with: reference)
        }
    }

    /// Sets, tuples, intervals and vectors.
    private mutating func collectionsAgree(_ answer: MathValue, with reference: MathValue) throws(MathFault) -> Bool {
        switch (reference, answer) {
        case (.set(let elements), .set(let others)): return try setsAgree(others, with: elements)
        case (.set(let elements), .list(let others)), (.list(let elements), .set(let others)):
            // A list says how often, and may be of several letters.
            return elements.contains(where: \.isNamed) || others.contains(where: \.isNamed) ? false : try matches(others, with: elements)
        case (.set(let elements), .number), (.set(let elements), .tuple):
            return elements.count == 1 ? try agrees(answer, with: elements[0]) : false
        case (.number, .set(let elements)), (.tuple, .set(let elements)):
            return elements.count == 1 ? try agrees(elements[0], with: reference) : false
        case (.tuple(let elements, let open, let close), .tuple(let others, let otherOpen, let otherClose)):
            // Angle brackets and round ones both hold vectors.
            let isVector = { (open: Character, close: Character) in open == "(" && close == ")" || open == "<" }
            guard open == otherOpen && close == otherClose || isVector(open, close) && isVector(otherOpen, otherClose) else { return false }
            return try sequencesAgree(others, with: elements)
        case (.region(let region), .tuple): return try regionsAgree(answer, region)
        case (.tuple, .region(let region)): return try regionsAgree(reference, region)
        case (.region(let region), .region(let other)): return try region.equals(other, algebra: &algebra)
        case (.matrix(let rows), .tuple(let elements, let open, _)) where open == "(" || open == "<":
            return rows[0].count == 1 ? try sequencesAgree(elements, with: rows.map { .number(MathNumber(form: $0[0])) }) : false
        case (.tuple(let elements, let open, _), .matrix(let rows)) where open == "(" || open == "<":
            return rows[0].count == 1 ? try sequencesAgree(rows.map { .number(MathNumber(form: $0[0])) }, with: elements) : false
        default: return reference == answer
        }
    }

    private mutating func regionsAgree(_ pair: MathValue, _ region: Region) throws(MathFault) -> Bool {
        var reader = MathReader(algebra: algebra)
        do {
            return try reader.region(pair).equals(region, algebra: &algebra)
        } catch {
            // A pair that is not an interval, such as a point, is not a region.
            if error == .unreadable { return false }
            throw error
        }
    }

    private mutating func matricesAgree(_ rows: [[Form]], _ others: [[Form]]) throws(MathFault) -> Bool {
        guard rows.count == others.count, rows[0].count == others[0].count else { return false }
        for (row, other) in zip(rows, others) {
            for (entry, otherEntry) in zip(row, other) where !(try algebra.areEqual(entry, otherEntry)) { return false }
        }
        return true
    }

    /// Whether two ratios are proportional.
    private mutating func ratiosAgree(_ parts: [Form], _ others: [Form]) throws(MathFault) -> Bool {
        guard parts.count == others.count, !parts.contains(where: \.isZero), !others.contains(where: \.isZero) else { return false }
        for (part, other) in zip(parts, others).dropFirst() {
            guard try algebra.areEqual(try algebra.product(parts[0], other), try algebra.product(others[0], part)) else { return false }
        }
        return true
    }

    /// Whether one form is a number times the other, so that both are zero at the same places, or positive if the number is.
    private mutating func areMultiples(_ one: Form, _ two: Form, isPositive: Bool) throws(MathFault) -> Bool {
        if one.isZero || two.isZero { return false }
        let (left, right) = (
            try algebra.product(one.numerator, two.denominator), try algebra.product(two.numerator, one.denominator)
        )
        guard left.terms.count == right.terms.count, let (monomial, coefficient) = left.terms.first, let other = right.terms[monomial]
        else {
            return false
        }
        let factor = coefficient / other
        if isPositive && factor.isNegative { return false }
        return right.terms.allSatisfy { left.terms[$0.key] == $0.value * factor }
    }

    /// One unit in the last of so many decimal places.
    static func unit(places: Int) -> Double { 1 / BigInt(10).power(min(places, 300)).approximate }
}

extension MathComparison {
    /// Values side by side: in any order, each as often as in the reference; words, letters and assignments to several letters as they say.
    mutating func listsAgree(_ answers: [MathValue], with references: [MathValue]) throws(MathFault) -> Bool {
        guard answers.count == references.count else { return false }
        let namesDiffer = references.contains(where: \.isNamed)
        if namesDiffer && !answers.contains(where: \.isNamed) { return try sequencesAgree(answers, with: references) }
        if !namesDiffer && answers.contains(where: \.isNamed) { return false }
        if !namesDiffer && (listsAreOrdered || references.contains(where: \.isVerbal)) {
            return try sequencesAgree(answers, with: references)
        }
        return try matches(answers, with: references)
    }

    /// Values in the same order.
    mutating func sequencesAgree(_ answers: [MathValue], with references: [MathValue]) throws(MathFault) -> Bool {
        guard answers.count == references.count else { return false }
        for (answer, reference) in zip(answers, references) where !(try agrees(answer, with: reference)) { return false }
        return true
    }

    /// The same elements, however often each is said.
    mutating func setsAgree(_ answers: [MathValue], with references: [MathValue]) throws(MathFault) -> Bool {
        try matches(try distinct(answers), with: try distinct(references))
    }

    private mutating func distinct(_ values: [MathValue]) throws(MathFault) -> [MathValue] {
        var kept: [MathValue] = []
        for value in values {
            var isNew = true
            for other in kept where try agrees(value, with: other) { isNew = false }
            if isNew { kept.append(value) }
        }
        return kept
    }

    /// Whether each answer meets a reference of its own.
    mutating func matches(_ answers: [MathValue], with references: [MathValue]) throws(MathFault) -> Bool {
        guard answers.count == references.count else { return false }
        var rest = references
        for answer in answers {
            var place: Int?
            for (index, reference) in rest.enumerated() where try agrees(answer, with: reference) {
                place = index
                break
            }
            guard let place else { return false }
            rest.remove(at: place)
        }
        return true
    }
}

extension MathValue {
    var isNamed: Bool { if case .named = self { true } else { false } }

    /// Whether it is a word or a letter, whose order may be the point of the question.
    var isVerbal: Bool {
        switch self {
        case .words, .choice: true
        case .number(let number): number.form.variable != nil
        default: false
        }
    }

    /// The letter that it is of; empty for none.
    var name: String { if case .named(let name, _) = self { name } else { "" } }
}

extension MathComparison {
    /// The fewest digits of a decimal that may be the rounding of an exact value: fewer meet too many wrong ones.
    private static let fewestDigits = 4

    /// Whether a number with its unit is that of the reference.
    mutating func numbersAgree(_ answer: MathNumber, with reference: MathNumber) throws(MathFault) -> Bool {
        // An unevaluated calculation is not an answer if a plain number is asked for.
        if reference.writing.isLiteral && answer.writing.operations > 0 { return false }
        let (unit, other) = (reference.unit, answer.unit)
        if unit.powers == other.powers {
            if unit.factor == other.factor { return try formsAgree(answer, with: reference) }
            return try algebra.areEqual(
                try algebra.product(answer.form, Form(other.factor)), try algebra.product(reference.form, Form(unit.factor)))
        }
        guard unit == .none || other == .none else { return false }
        if unit == .percent || other == .percent { return try percentAgrees(answer, with: reference) }
        if try formsAgree(answer, with: reference) { return true }
        if unit == .degree || other == .degree {
            let degree = Form(Polynomial([Monomial(.pi): Rational(1, 180)]))
            let (first, second) = (
                unit == .degree ? try algebra.product(reference.form, degree) : reference.form,
                other == .degree ? try algebra.product(answer.form, degree) : answer.form
            )
            return try algebra.areEqual(first, second)
        }
        return other == .none ? try unitLetterAgrees(answer, with: reference) : false
    }

    /// Compares a percentage with a plain number: as its hundredth, or as itself if it is above 1 and so can mean nothing else.
    private mutating func percentAgrees(_ answer: MathNumber, with reference: MathNumber) throws(MathFault) -> Bool {
        let isOfReference = reference.unit == .percent
        let hundredth = Form(Rational(1, 100))
        let (first, second) = (
            isOfReference ? try algebra.product(reference.form, hundredth) : reference.form,
            isOfReference ? answer.form : try algebra.product(answer.form, hundredth)
        )
        if try algebra.areEqual(first, second) { return true }
        guard let size = reference.form.approximate, size > 1 else { return false }
        return try formsAgree(answer, with: reference)
    }

    /// `5 m` in plain letters against five metres: the letter was read as a variable.
    private mutating func unitLetterAgrees(_ answer: MathNumber, with reference: MathNumber) throws(MathFault) -> Bool {
        guard let names = answer.form.polynomial?.variables, names.count == 1, let name = names.first,
            let unit = MathUnit(letter: name), unit == reference.unit
        else { return false }
        return try algebra.areEqual(answer.form, try algebra.product(reference.form, Form(.variable(name))))
    }

    /// Whether the values are equal, or the reference is a decimal to which the exact answer rounds.
    private mutating func formsAgree(_ answer: MathNumber, with reference: MathNumber) throws(MathFault) -> Bool {
        if try algebra.areEqual(answer.form, reference.form) { return true }
        guard let places = reference.writing.places, reference.writing.significantDigits >= Self.fewestDigits, !answer.writing.hasDecimals,
            answer.form.isConstant, answer.form.rational.map({ !$0.isTerminating }) ?? true, let decimal = reference.form.rational
        else { return false }
        let half = Rational(.one, over: BigInt(2) * BigInt(10).power(places))
        if let value = answer.form.rational { return (value - decimal).magnitude <= half }
        guard let value = answer.form.approximate else { return false }
        return abs(value - decimal.approximate) < half.approximate
    }
}

extension MathUnit {
    /// The unit that one letter stands for.
    init?(letter: String) {
        guard ["m", "g", "s", "h"].contains(letter) else { return nil }
        self.init(word: letter)
    }
}
