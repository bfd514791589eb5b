/// A measurement that a system's card shows between its commands and its study.
package protocol CardResult: Sendable {
    /// The system's slug.
    var system: String { get }

    /// The section of the card, in Markdown.
    var section: String { get }
}
