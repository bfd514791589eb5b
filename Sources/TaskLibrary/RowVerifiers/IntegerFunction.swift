/// A function with a whole result that a calculation may call, as in `gcd(12, 18)` or `LCM[4, 6]`.
enum IntegerFunction: String, CaseIterable {
    case gcd, lcm, mod, floor, ceil

    /// The most bytes of an expression with calls.
    private static let longestExpression = 1_000

    /// A text in small letters, without the names of the functions that it calls; nil if it calls none.
    static func removingNames(from text: String) -> String? {
        let lowered = text.lowercased()
        var rest = lowered
        for function in allCases {
            for bracket in ["(", "["] { rest = rest.replacing(function.rawValue + bracket, with: bracket) }
        }
        return rest == lowered ? nil : rest
    }

    /// An expression with each call replaced by its result; nil if a call has none.
    static func evaluatingCalls(in expression: String) -> String? {
        guard removingNames(from: expression) != nil else { return expression }
        guard expression.utf8.count <= longestExpression else { return nil }
        var outer: [String] = []
        var text = ""
        for character in expression.lowercased() {
            switch character {
            case "(", "[":
                outer.append(text)
                text = ""
            case ")", "]":
                guard var before = outer.popLast() else { return nil }
                if let function = allCases.first(where: { before.hasSuffix($0.rawValue) }) {
                    guard let result = function.result(of: text) else { return nil }
                    before.removeLast(function.rawValue.count)
                    text = String(result)
                }
                text = "\(before)(\(text))"
            default: text.append(character)
            }
        }
        return outer.isEmpty ? text : nil
    }

    /// The result for arguments with commas between them; nil if they do not fit the function, or reach 10¹⁵.
    private func result(of arguments: String) -> Int? {
        var values: [Double] = []
        for part in arguments.split(separator: "," as Character, omittingEmptySubsequences: false) {
            guard let text = CalculationVerifier.value(of: String(part)), let value = Double(text), abs(value) < 1e15 else { return nil }
            values.append(value)
        }
        if self == .floor || self == .ceil {
            let rule: FloatingPointRoundingRule = self == .floor ? .down : .up
            return values.count == 1 ? Int(values[0].rounded(rule)) : nil
        }
        let numbers: [Int] = values.compactMap { Int(exactly: $0) }.filter { $0 >= 0 }
        guard numbers.count == values.count, numbers.count > 1 else { return nil }
        if self == .gcd { return numbers.reduce(0, Self.commonDivisor) }
        if self == .mod {
            guard numbers.count == 2, numbers[1] > 0 else { return nil }
            return numbers[0] % numbers[1]
        }
        var multiple = 1
        for number in numbers {
            if number == 0 { return 0 }
            let product = multiple.multipliedReportingOverflow(by: number / Self.commonDivisor(multiple, number))
            if product.overflow { return nil }
            multiple = product.partialValue
        }
        return multiple
    }

    private static func commonDivisor(_ first: Int, _ second: Int) -> Int { second == 0 ? first : commonDivisor(second, first % second) }
}
