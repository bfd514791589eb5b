/// The name of a user's verifier program: the path of an executable, or `python:FILE[:FUNCTION]` for a reward function.
package struct ProgramName: Sendable, Hashable, CustomStringConvertible {
    /// The path of the executable or of the Python file.
    package var path: String
    /// Whether the file defines a reward function in TRL's form.
    package let isRewardFunction: Bool
    /// The function's name; nil if it is not stated.
    package private(set) var function: String?

    /// The prefix of a reward function's name.
    package static let pythonMark = "python:"

    package init(_ name: String) {
        isRewardFunction = name.hasPrefix(Self.pythonMark)
        path = isRewardFunction ? String(name.dropFirst(Self.pythonMark.count)) : name
        guard isRewardFunction, let match = path.wholeMatch(of: /(?s)(.+):(\w+)/) else { return }
        (path, function) = (String(match.1), String(match.2))
    }

    package var description: String { (isRewardFunction ? Self.pythonMark : "") + path + (function.map { ":" + $0 } ?? "") }
}
