/// A character class: a set of Unicode scalars.
struct ScalarSet: Sendable, Hashable {
    /// Classes with a letter of their own.
    enum Class: Sendable, Hashable {
        /// `\d`: the ASCII digits.
        case digit
        /// `\w`: ASCII letters and digits, and `_`.
        case word
        /// `\s`: Unicode's white space.
        case space

        func contains(_ scalar: Unicode.Scalar) -> Bool {
            switch self {
            case .digit: "0"..."9" ~= scalar
            case .word: "a"..."z" ~= scalar || "A"..."Z" ~= scalar || "0"..."9" ~= scalar || scalar == "_"
            case .space: scalar.properties.isWhitespace
            }
        }
    }

    var ranges: [ClosedRange<Unicode.Scalar>] = []
    var classes: [Class] = []
    /// Classes of which everything but their members is taken.
    var complements: [Class] = []
    /// Whether all but these are taken.
    var isNegated = false
    /// Whether a letter of the other case counts as well, if that is one scalar.
    var ignoresCase = false

    /// Whether the place takes this character.
    func contains(_ scalar: Unicode.Scalar) -> Bool {
        (holds(scalar) || ignoresCase && variants(of: scalar).contains(where: holds)) != isNegated
    }

    /// Whether the place takes white space and nothing else.
    var isSpace: Bool {
        !isNegated && complements.isEmpty && classes.allSatisfy { $0 == .space } && !(classes.isEmpty && ranges.isEmpty)
            && ranges.allSatisfy(Self.isSpace)
    }

    private static func isSpace(_ range: ClosedRange<Unicode.Scalar>) -> Bool {
        (range.lowerBound.value...range.upperBound.value).prefix(32).allSatisfy { Unicode.Scalar($0)?.properties.isWhitespace == true }
    }

    private func holds(_ scalar: Unicode.Scalar) -> Bool {
        ranges.contains { $0.contains(scalar) } || classes.contains { $0.contains(scalar) }
            || complements.contains { !$0.contains(scalar) }
    }

    private func variants(of scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        [scalar.properties.lowercaseMapping, scalar.properties.uppercaseMapping].compactMap { mapping in
            mapping.unicodeScalars.count == 1 ? mapping.unicodeScalars.first : nil
        }
    }
}
