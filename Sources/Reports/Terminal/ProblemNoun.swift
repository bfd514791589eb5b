package import Autodidact

/// The word for the problems that a result is measured on: those of a user's file are its rows.
package enum ProblemNoun: Sendable {
    /// The problems of a built-in task.
    case problem
    /// The rows of one split of a file.
    case row
    /// The rows of a test file, which an evaluation treats as its held-out split.
    case testRow

    /// The noun in the singular.
    package var word: String { self == .problem ? "problem" : "row" }

    /// A number of them in a split, such as `40 held-out rows`.
    package func count(_ number: Int, in split: Split = .heldOut) -> String {
        let name = self == .problem ? split.rawValue : self == .row ? split.nameForRows : Split.sealed.nameForRows
        return counted(number, "\(name) \(word)")
    }
}

extension Split {
    /// The name of the split for the rows of a user's file.
    package var nameForRows: String {
        switch self {
        case .train: "training"
        case .heldOut: "held-out"
        case .sealed: "test"
        }
    }
}
