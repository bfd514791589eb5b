/// A whole number in English words, as in `Seven` and `one hundred and forty-two`.
enum SpelledNumber {
    private static let small = [
        "zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve", "thirteen", "fourteen",
        "fifteen", "sixteen", "seventeen", "eighteen", "nineteen",
    ]
    private static let tens = ["twenty", "thirty", "forty", "fifty", "sixty", "seventy", "eighty", "ninety"]
    private static let scales = ["thousand": 1_000, "million": 1_000_000, "billion": 1_000_000_000]
    private static let longest = 120
    /// Words that change the value of the number before them.
    private static let dividing = ["half", "halves", "third", "quarter", "fourth", "fifth", "sixth", "eighth", "tenth", "dozen", "percent"]

    /// The number that a whole text spells; nil for any other text.
    static func value(of text: String) -> Int? {
        guard text.utf8.count <= longest else { return nil }
        let words = text.lowercased().split { $0 == " " || $0 == "-" }.map(String.init)
        // `part` is below a thousand; it is multiplied by the next scale and added to `total`.
        var (total, part, last, scale) = (0, 0, Int.max, Int.max)
        for (index, word) in words.enumerated() {
            if let value = small.firstIndex(of: word) ?? tens.firstIndex(of: word).map({ 10 * $0 + 20 }) {
                // `twenty one` is a number; `one twenty`, `twenty ten` and `twenty zero` are not.
                let unit = value >= 10 || value == 0 ? 100 : 10
                guard last >= unit, value > 0 || words.count == 1 else { return nil }
                part += value
                last = value >= 20 ? 10 : 1
            } else if word == "hundred", 1...9 ~= part {
                (part, last) = (part * 100, 100)
            } else if let next = scales[word], part > 0, next < scale {
                (total, part, last, scale) = (total + part * next, 0, Int.max, next)
            } else if word != "and" || index == 0 || index == words.count - 1 || part % 100 != 0 {
                return nil
            }
        }
        return words.isEmpty ? nil : total + part
    }

    /// A text with digits for its numbers in words, as in `Anna has 5 apples`; nil if it has none, or fractions in words.
    ///
    /// `One` alone is usually not a number. Texts of more than a few sentences are left as they are.
    static func inDigits(_ text: String) -> String? {
        guard text.utf8.count <= 2_000 else { return nil }
        let words = Token.all(in: Array(text.unicodeScalars)).filter { $0.kind != .sign }
        if words.contains(where: { word in dividing.contains { word.text.hasPrefix($0) } }) { return nil }
        var (scalars, end, hasNumber) = (Array(text.unicodeScalars), words.count, false)
        while end > 0 {
            let found = (max(0, end - 12)..<end).lazy.compactMap { start -> (start: Int, number: Int)? in
                let run = words[start..<end]
                let isJoined = zip(run, run.dropFirst()).allSatisfy { first, second in
                    scalars[first.range.upperBound..<second.range.lowerBound].allSatisfy { $0 == " " || $0 == "-" }
                }
                return isJoined ? value(of: run.map(\.text).joined(separator: " ")).map { (start, $0) } : nil
            }.first
            guard let (start, number) = found else {
                end -= 1
                // Of `a hundred and five` the rest is another number.
                if ["hundred", "point"].contains(words[end].text) || scales[words[end].text] != nil { return nil }
                continue
            }
            if words[start..<end].map(\.text) != ["one"] {
                scalars.replaceSubrange(words[start].range.lowerBound..<words[end - 1].range.upperBound, with: "\(number)".unicodeScalars)
                hasNumber = true
            }
            end = start
        }
        return hasNumber ? String(String.UnicodeScalarView(scalars)) : nil
    }
}
