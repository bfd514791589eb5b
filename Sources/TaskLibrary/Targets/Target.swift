/// An answer as a model with a task head learns and predicts it; numbers of labels and types index `AnswerCodec.names`.
package enum Target: Sendable, Hashable {
    case label(Int)
    /// In ascending order.
    case labels([Int])
    case score(Double)
    /// Parts of a row's last text, in its order and without overlap; a question on a passage has one, or none if it is unanswerable.
    case spans([Span])

    /// A part of a text with its type.
    package struct Span: Sendable, Hashable {
        /// Offsets in Unicode scalars.
        package var range: Range<Int>
        package var type: Int

        package init(_ range: Range<Int>, type: Int) {
            self.range = range
            self.type = type
        }
    }

    /// The kinds of task head.
    package enum Kind: String, Sendable, Hashable, Codable {
        case label
        case labelSet
        case score
        case entities
        case passage
    }
}
