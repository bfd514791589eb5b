import Texts

/// Counts of the readings that the answers of a file allow, which resolve answers that are ambiguous on their own.
struct ChoiceCensus: Sendable {
    private var numbers: [ChoiceReading: Int] = [:]
    private var digits: [ChoiceReading: Int] = [:]
    private var words: [ChoiceReading: Int] = [:]
    /// An answer of digits that may be a place, for messages.
    private(set) var example: String?
    /// A number that is one in turn.
    private var numberExample: String?

    /// Counts the readings that an answer allows.
    mutating func count(_ answer: JSONNode, among choices: ChoiceList) {
        if choices.settledPlace(of: answer) != nil { return }
        for reading in choices.readings(of: answer).keys {
            switch answer {
            case .number:
                numbers[reading, default: 0] += 1
                numberExample = numberExample ?? answer.anything
            case _ where answer.isWhole:
                digits[reading, default: 0] += 1
                example = example ?? answer.anything
            default: words[reading, default: 0] += 1
            }
        }
    }

    /// Lets the answers of another file decide between readings that these answers allow equally often.
    mutating func breakTies(by other: ChoiceCensus) {
        func combined(_ own: [ChoiceReading: Int], _ others: [ChoiceReading: Int]) -> [ChoiceReading: Int] {
            own.mapValues { $0 << 32 }.merging(others, uniquingKeysWith: +)
        }
        numbers = combined(numbers, other.numbers)
        digits = combined(digits, other.digits)
        words = combined(words, other.words)
    }

    /// Whether answers in digits are indices that may begin at 0 or at 1.
    var isUnclear: Bool {
        let most = digits.values.max() ?? 0
        return !Self.areNames(digits) && digits[.text, default: 0] < most && digits[.fromZero] == digits[.fromOne]
    }

    /// A number that is read as a zero-based index although all answers might count from 1; nil if some answer rules that out.
    var doubtfulNumber: String? {
        let reading = Self.first(of: Self.orderOfNumbers, in: numbers, else: [:])
        return !Self.areNames(numbers) && reading == .fromZero && numbers[.fromZero] == numbers[.fromOne] ? numberExample : nil
    }

    private static let orderOfNumbers: [ChoiceReading] = [.value, .fromZero, .text, .fromOne]

    /// The index of the choice that an answer means; nil if it has no reading, or several that the counts cannot decide between.
    ///
    /// - Parameter hasNames: Whether the row has its own names for its choices, such as the numbers of their columns.
    func reading(of answer: JSONNode, among found: [ChoiceReading: [Int]], hasNames: Bool) -> Int? {
        func only(_ reading: ChoiceReading?) -> Int? { reading.flatMap { found[$0] }.flatMap { $0.count == 1 ? $0[0] : nil } }
        let counts: [ChoiceReading: Int] = if case .number = answer { numbers } else { digits }
        if hasNames, answer.isWhole, Self.areNames(counts), found[.name] != nil || !counts.isEmpty { return only(.name) }
        if case .number = answer { return only(Self.first(of: Self.orderOfNumbers, in: numbers, else: found)) }
        if answer.isWhole { return only(Self.first(of: [.text, .fromZero, .fromOne], in: digits, else: found)) }
        let places = Set(found.values.joined())
        if places.count < 2 { return places.first }
        let (letters, texts) = (words[.letter, default: 0], words[.text, default: 0])
        return letters == texts ? nil : only(letters > texts ? .letter : .text)
    }

    /// Whether no reading fits more answers than the rows' own names for their choices do.
    private static func areNames(_ counts: [ChoiceReading: Int]) -> Bool { counts[.name, default: 0] >= counts.values.max() ?? 0 }

    /// The reading that most answers allow, the earlier of equal ones; of a file without answers, the first that this one allows.
    private static func first(
        of order: [ChoiceReading], in counts: [ChoiceReading: Int], else found: [ChoiceReading: [Int]]
    ) -> ChoiceReading? {
        if counts.isEmpty { return order.first { found[$0] != nil } }
        return order.reduce(order[0]) { counts[$1, default: 0] > counts[$0, default: 0] ? $1 : $0 }
    }
}

/// A way in which an answer can name a choice.
enum ChoiceReading: Sendable, Hashable, CaseIterable {
    /// A JSON number that equals a choice that is also a number.
    case value
    /// The row's own number for the choice, such as that of the column `choice2`.
    case name
    case letter
    case text
    /// The choice's place.
    case fromZero, fromOne
}

extension JSONLTask {
    /// A note on how numeric answers were mapped to choices; nil if that is unambiguous.
    package var placesNote: String? { doubtfulPlace.map(Self.placesNote(on:)) }

    /// The note that answers such as this one were read as positions that count from 0.
    static func placesNote(on answer: String) -> String {
        "answers such as \(answer) are positions that count from 0, and none is 0 or the number of the choices; if yours count "
            + "from 1, write letters instead"
    }
}
