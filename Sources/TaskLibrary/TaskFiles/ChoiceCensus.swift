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
        // A name that the row itself gives leaves nothing open.
        if choices.hasLabel(answer) { return }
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

    /// Whether answers in digits are indices that may begin at 0 or at 1.
    var isUnclear: Bool {
        let most = digits.values.max() ?? 0
        return most > 0 && digits[.text, default: 0] < most && digits[.fromZero] == digits[.fromOne]
    }

    /// A number that is read as a zero-based index although all answers might count from 1; nil if some answer rules that out.
    var doubtfulNumber: String? {
        let reading = Self.first(of: Self.orderOfNumbers, in: numbers, else: [:])
        return reading == .fromZero && numbers[.fromZero] == numbers[.fromOne] ? numberExample : nil
    }

    private static let orderOfNumbers: [ChoiceReading] = [.value, .fromZero, .text, .fromOne]

    /// The index of the choice that an answer means; nil if it has no reading, or several that the counts cannot decide between.
    func reading(of answer: JSONNode, among found: [ChoiceReading: [Int]]) -> Int? {
        func only(_ reading: ChoiceReading?) -> Int? { reading.flatMap { found[$0] }.flatMap { $0.count == 1 ? $0[0] : nil } }
        if case .number = answer { return only(Self.first(of: Self.orderOfNumbers, in: numbers, else: found)) }
        if answer.isWhole { return only(Self.first(of: [.text, .fromZero, .fromOne], in: digits, else: found)) }
        let places = Set(found.values.joined())
        if places.count < 2 { return places.first }
        let (letters, texts) = (words[.letter, default: 0], words[.text, default: 0])
        return letters == texts ? nil : only(letters > texts ? .letter : .text)
    }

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
    case letter
    case text
    /// The choice's place.
    case fromZero, fromOne
}
