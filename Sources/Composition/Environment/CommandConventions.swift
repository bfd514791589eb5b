package import AutodidactRuntime

/// The exit code of a command that a signal interrupted.
package let interruptedExitCode: Int32 = 130

/// Throws `BadInput` for the first number outside its range; `name` is that of its option.
package func checkRanges(_ options: [(name: String, number: Int?, range: ClosedRange<Int>)]) throws(BadInput) {
    for case (let name, let number?, let range) in options where !range.contains(number) {
        throw BadInput("--\(name) is \(number); allowed: from \(range.lowerBound) up to \(range.upperBound)")
    }
}
