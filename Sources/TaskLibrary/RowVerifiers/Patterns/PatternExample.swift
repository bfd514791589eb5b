extension Pattern {
    /// A short text of which all matches; nil if no text does.
    var example: String? { program.example }
}

extension PatternProgram {
    /// The class of the character beside a position, which is all that assertions depend on.
    private enum Neighbour: Int, CaseIterable {
        /// Nothing: the text ends there.
        case edge
        case lineBreak
        case word
        case other

        init(_ scalar: Unicode.Scalar) {
            self = scalar == "\n" ? .lineBreak : ScalarSet.Class.word.contains(scalar) ? .word : .other
        }

        /// A text of such a neighbour.
        var text: [Unicode.Scalar] {
            switch self {
            case .edge: []
            case .lineBreak: ["\n"]
            case .word: ["a"]
            case .other: ["."]
            }
        }
    }

    /// A step with the class before it, the class that must follow it, and the way it was reached.
    private struct Place {
        let step: Int
        let before: Neighbour
        let after: Neighbour
        /// Among the places that were reached; nil at the start.
        let origin: Int?
        /// The character on the way here, if there is one.
        let scalar: Unicode.Scalar?

        var key: Int { (step * Neighbour.allCases.count + before.rawValue) * Neighbour.allCases.count + after.rawValue }
    }

    /// A text of fewest characters that is accepted whole; nil if there is none.
    ///
    /// The search goes over steps with both neighbours, so that it is exact and its work is bounded by the steps.
    var example: String? {
        var places = Neighbour.allCases.map { Place(step: 0, before: .edge, after: $0, origin: nil, scalar: nil) }
        var known = Set(places.map(\.key))
        var level = Array(places.indices)
        while !level.isEmpty {
            var next: [Int] = []
            while let index = level.popLast() {
                let place = places[index]
                func reach(_ step: Int) {
                    let place = Place(step: step, before: place.before, after: place.after, origin: index, scalar: nil)
                    guard known.insert(place.key).inserted else { return }
                    level.append(places.count)
                    places.append(place)
                }
                switch steps[place.step] {
                case .accept: if place.after == .edge { return Self.text(to: index, among: places) }
                case .look(let condition):
                    if condition.holds(place.before.text + place.after.text, at: place.before.text.count) { reach(place.step + 1) }
                case .split(let first, let second):
                    reach(second)
                    reach(first)
                case .jump(let target): reach(target)
                case .take(let set):
                    guard let scalar = set.members.first(where: { Neighbour($0) == place.after }) else { continue }
                    for after in Neighbour.allCases {
                        let place = Place(step: place.step + 1, before: place.after, after: after, origin: index, scalar: scalar)
                        guard known.insert(place.key).inserted else { continue }
                        next.append(places.count)
                        places.append(place)
                    }
                }
            }
            level = next
        }
        return nil
    }

    /// The characters on the way to a place.
    private static func text(to end: Int, among places: [Place]) -> String {
        var (scalars, place) = ([Unicode.Scalar](), Int?.some(end))
        while let index = place {
            if let scalar = places[index].scalar { scalars.append(scalar) }
            place = places[index].origin
        }
        return String(String.UnicodeScalarView(scalars.reversed()))
    }
}

extension ScalarSet {
    /// Some members of the set, plain ones first, with a letter, a line break and another character if it has them.
    fileprivate var members: some Sequence<Unicode.Scalar> {
        let bounds = ranges.flatMap { range in
            [range.lowerBound.value, range.upperBound.value, range.lowerBound.value &- 1, range.upperBound.value &+ 1]
        }
        let plain = "a0A. -_\n" + String(String.UnicodeScalarView((0..<0x80).compactMap(Unicode.Scalar.init)))
        let others: [Unicode.Scalar] = ["\u{80}", "\u{A0}", "é", "\u{E000}"]
        return (Array(plain.unicodeScalars) + bounds.compactMap(Unicode.Scalar.init) + others).lazy.filter(contains)
    }
}
