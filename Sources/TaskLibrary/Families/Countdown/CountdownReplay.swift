/// A replay of a countdown response that finds its first fault.
struct CountdownReplay {
    private let target: Int
    private let stepsNeeded: Int
    private var given: [Int]
    private var results: [Int] = []

    /// The fault of the response, in one line; nil if it solves the problem.
    static func fault(in response: String, numbers: [Int], target: Int) -> String? {
        guard let lines = ResponseText.lines(of: response) else { return ResponseText.tooLong }
        if lines.isEmpty { return ResponseText.empty }
        var replay = CountdownReplay(target: target, stepsNeeded: numbers.count - 1, given: numbers)
        for (index, line) in lines.enumerated() {
            if let fault = replay.fault(playing: line, number: index + 1) { return fault }
        }
        return replay.faultAtEnd
    }

    /// The numbers that are there after each line, in ascending order, up to the first fault.
    static func states(in response: String, numbers: [Int], target: Int) -> [String] {
        var (replay, states) = (CountdownReplay(target: target, stepsNeeded: numbers.count - 1, given: numbers), [String]())
        for (index, line) in (ResponseText.lines(of: response) ?? []).enumerated() {
            if replay.fault(playing: line, number: index + 1) != nil { break }
            states.append((replay.given + replay.results).sorted().map(String.init).joined(separator: " "))
        }
        return states
    }

    /// The numbers that are there before each line, given ones first, and whether the line holds, up to the first that does not.
    ///
    /// The last line holds only if the response then solves the problem.
    static func checks(of response: String, numbers: [Int], target: Int) -> [(numbers: [Int], holds: Bool)] {
        var replay = CountdownReplay(target: target, stepsNeeded: numbers.count - 1, given: numbers)
        var checks: [(numbers: [Int], holds: Bool)] = []
        let lines = ResponseText.lines(of: response) ?? []
        for (index, line) in lines.enumerated() where checks.last?.holds != false {
            let there = replay.given + replay.results
            let fault = replay.fault(playing: line, number: index + 1) ?? (index + 1 == lines.count ? replay.faultAtEnd : nil)
            checks.append((there, fault == nil))
        }
        return checks
    }

    private init(target: Int, stepsNeeded: Int, given: [Int]) {
        self.target = target
        self.stepsNeeded = stepsNeeded
        self.given = given
    }

    private mutating func fault(playing line: ArraySlice<UInt8>, number: Int) -> String? {
        if number > stepsNeeded { return "line \(number) is one too many: \(stepsNeeded + 1) numbers take \(stepsNeeded) steps" }
        let step: WrittenStep
        do {
            step = try WrittenStep(line: line)
        } catch {
            return error.feedback(line: number)
        }
        if !take(step.left) { return "step \(number): \(step.left) is not available" }
        if !take(step.right) {
            return "step \(number): \(step.right) is " + (step.left == step.right ? "available only once" : "not available")
        }
        results.append(step.result)
        return step.resultFault(step: number)
    }

    /// Uses a number up.
    ///
    /// Equal numbers are interchangeable; given ones go first, so that feedback names the numbers that were never used.
    private mutating func take(_ number: Int) -> Bool {
        if let index = given.firstIndex(of: number) {
            given.remove(at: index)
        } else if let index = results.firstIndex(of: number) {
            results.remove(at: index)
        } else {
            return false
        }
        return true
    }

    private var faultAtEnd: String? {
        if !given.isEmpty { return Self.unused(given, "number") }
        if results.count > 1 { return Self.unused(results.dropLast(), "result") }
        return results.last == target ? nil : "ends at \(results.last ?? 0), not \(target)"
    }

    private static func unused(_ values: some Collection<Int>, _ noun: String) -> String {
        let list = values.map(String.init).joined(separator: " ")
        return values.count == 1 ? "one \(noun) left unused: \(list)" : "\(values.count) \(noun)s left unused: \(list)"
    }
}
