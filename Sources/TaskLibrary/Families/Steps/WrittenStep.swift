import Autodidact

/// Why a line of a response is not a step.
enum LineFault: Error, Sendable, Hashable {
    /// It is not written as `a+b=c`: no spaces, no signs before numbers, no leading zeros, ASCII only.
    case form
    /// It holds a number that is too long to be computed with.
    case tooManyDigits

    /// The feedback on the line, whose number counts from 1.
    func feedback(line: Int) -> String {
        switch self {
        case .form: "line \(line) is not of the form a+b=c"
        case .tooManyDigits: "line \(line) has a number of more than \(WrittenStep.maximumDigits) digits"
        }
    }
}

/// One line of a response, `a+b=c`, which may be true or false.
struct WrittenStep: Sendable, Hashable {
    /// Numbers of more digits are refused, so that every number read fits an `Int`.
    static let maximumDigits = 18

    var left: Int
    var operation: Operation
    var right: Int
    var result: Int

    init(_ left: Int, _ operation: Operation, _ right: Int, gives result: Int) {
        self.left = left
        self.operation = operation
        self.right = right
        self.result = result
    }

    /// Reads a whole line.
    init(line: ArraySlice<UInt8>) throws(LineFault) {
        var rest = line
        left = try rest.popNumber()
        guard let sign = rest.popFirst(), let operation = Operation(rawValue: sign) else { throw .form }
        self.operation = operation
        right = try rest.popNumber()
        guard rest.popFirst() == UInt8(ascii: "=") else { throw .form }
        result = try rest.popNumber()
        guard rest.isEmpty else { throw .form }
    }

    /// The true result if it is a positive integer that fits.
    var trueResult: Int? { operation.result(left, right) }

    /// The left side, such as `7*3`.
    var expression: String { "\(left)\(operation.sign)\(right)" }

    /// The fault in the claimed result of this step, whose number counts from 1; nil if the result is true.
    func resultFault(step: Int) -> String? {
        guard let trueResult else {
            let excuse = operation == .plus || operation == .times ? "a positive integer of a usable size" : "a positive integer"
            return "step \(step): \(expression) is not \(excuse)"
        }
        return trueResult == result ? nil : "step \(step): \(expression) is \(trueResult), not \(result)"
    }
}

extension ArraySlice<UInt8> {
    /// Takes the decimal number from the front: at least one digit, no leading zero, at most `WrittenStep.maximumDigits` digits.
    mutating func popNumber() throws(LineFault) -> Int {
        var number = 0
        var digits = 0
        while let byte = first, byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") {
            if digits == 1 && number == 0 { throw .form }
            if digits == WrittenStep.maximumDigits { throw .tooManyDigits }
            number = number * 10 + Int(byte - UInt8(ascii: "0"))
            digits += 1
            self = dropFirst()
        }
        if digits == 0 { throw .form }
        return number
    }
}

/// An operator of a written step; the raw value is its ASCII byte.
enum Operation: UInt8, Sendable, Hashable, CaseIterable {
    case plus = 0x2B
    case minus = 0x2D
    case times = 0x2A
    case over = 0x2F

    /// The sign as it is written.
    var sign: Character { Character(Unicode.Scalar(rawValue)) }

    /// The result for operands of at least 0; nil if it is not a positive integer or does not fit an `Int`.
    func result(_ left: Int, _ right: Int) -> Int? {
        let (value, overflow): (Int, Bool) =
            switch self {
            case .plus: left.addingReportingOverflow(right)
            case .minus: left.subtractingReportingOverflow(right)
            case .times: left.multipliedReportingOverflow(by: right)
            case .over: right > 0 && left % right == 0 ? (left / right, false) : (0, false)
            }
        return overflow || value < 1 ? nil : value
    }
}

/// The parameters of one level of a task, found by the level's number.
protocol NumberedLevel {
    /// The slug of the task.
    static var task: String { get }
    /// All levels.
    static var all: [Self] { get }
    /// From 1 up.
    var number: Int { get }
}

extension NumberedLevel {
    /// The level of that number, which must exist.
    static func level(_ number: Int) -> Self {
        guard let level = all.first(where: { $0.number == number }) else { preconditionFailure("\(task) has no level \(number)") }
        return level
    }
}

/// Responses as text: one step a line, lines separated by one newline.
enum ResponseText {
    /// Longer responses are refused unread.
    ///
    /// No problem needs nearly as much.
    static let maximumBytes = 4096

    /// The feedback on a longer response.
    static let tooLong = "the response is longer than \(maximumBytes) bytes"

    /// The feedback on a response without any line.
    static let empty = "the response is empty"

    static let newline = UInt8(ascii: "\n")

    /// The lines of a response outside of its thoughts, ignoring one newline at the very end; nil if it is too long.
    ///
    /// Nothing else is forgiven: an empty line is a line, and so are spaces. Thoughts that do not end leave no line.
    static func lines(of response: String) -> [ArraySlice<UInt8>]? {
        var bytes = Array((JudgedResponse(response)?.text ?? "").utf8.prefix(maximumBytes + 1))
        if bytes.count > maximumBytes { return nil }
        if bytes.last == newline { bytes.removeLast() }
        return bytes.isEmpty ? [] : bytes.split(separator: newline, omittingEmptySubsequences: false)
    }

    /// The response that consists of these steps, without a newline at the end.
    static func response(_ steps: some Sequence<WrittenStep>) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(16 * steps.underestimatedCount)
        for (index, step) in steps.enumerated() {
            if index > 0 { bytes.append(newline) }
            bytes.append(step)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension [UInt8] {
    /// Writes a number of at least 0 in decimal.
    mutating func append(decimal number: Int) {
        var divisor = 1
        while number / divisor >= 10 { divisor *= 10 }
        while divisor > 0 {
            append(UInt8(ascii: "0") + UInt8(number / divisor % 10))
            divisor /= 10
        }
    }

    /// Writes a step as `a+b=c`.
    mutating func append(_ step: WrittenStep) {
        append(decimal: step.left)
        append(step.operation.rawValue)
        append(decimal: step.right)
        append(UInt8(ascii: "="))
        append(decimal: step.result)
    }
}
