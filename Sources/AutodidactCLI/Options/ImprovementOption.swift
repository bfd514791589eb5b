import ArgumentParser
import Improvement
import TaskLibrary

/// Parsers of the options that describe a job and its time.
enum ImprovementOption {
    static var kinds: String { JobKind.allCases.map(\.rawValue).joined(separator: ", ") }

    static func kind(_ text: String) throws -> JobKind {
        guard let kind = JobKind(rawValue: text) else { throw ValidationError("allowed: \(kinds)") }
        return kind
    }

    static func seconds(_ text: String) throws -> Double {
        guard let seconds = ImprovementRequest.seconds(in: text) else {
            throw ValidationError("write a number with its unit, such as 90s, 20m or 1h30m")
        }
        return seconds
    }
}
