import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Texts

extension ImprovementRequest {
    /// The limits of time, calls and tokens.
    var budget: Spending { Spending(seconds: seconds, calls: calls ?? Spending.unlimited, tokens: tokens ?? Spending.unlimited) }

    /// Refuses a budget below the least one.
    func checkBudget(least: Spending, model: String) throws(BadInput) {
        func rounded(_ count: Int) -> Int {
            let step = max(10, Int(pow(10, log10(Double(count)).rounded(.down) - 1)))
            return (count * 11 / 10 / step + 1) * step
        }
        let options = [
            seconds < least.seconds ? "--time \(TimeLimit.advised(least: least.seconds))" : nil,
            budget.calls < least.calls ? "--calls \(rounded(least.calls))" : nil,
            budget.tokens < least.tokens ? "--tokens \(rounded(least.tokens))" : nil,
        ].compactMap(\.self)
        guard !options.isEmpty else { return }
        throw BadInput(
            "the budget is too small to try notes on model '\(model)' and test them; give it at least \(options.joined(separator: " "))")
    }
}

extension SpendingMeter {
    /// Continues an earlier spending, and appends every change to a file, so that the budget holds across kills.
    func record(in file: URL, after earlier: Spending) throws {
        let log = try AppendedFile(file.path)
        // The last line of a killed process may be incomplete, so each line is closed by a mark.
        try resume(after: earlier) { try log.append(Data("\n\($0.seconds) \($0.calls) \($0.tokens) ;".utf8)) }
    }

    /// The last total in such a file; nothing if there is no file.
    static func spent(accordingTo file: URL) throws -> Spending {
        let disk = SystemDisk()
        guard disk.exists(file) else { return Spending() }
        for line in try disk.read(file).split(separator: UInt8(ascii: "\n")).reversed() {
            let parts = String(decoding: line, as: UTF8.self).split(separator: " ")
            guard parts.count == 4, let seconds = Double(parts[0]), let calls = Int(parts[1]), let tokens = Int(parts[2]) else { continue }
            return Spending(seconds: seconds, calls: calls, tokens: tokens)
        }
        return Spending()
    }
}
