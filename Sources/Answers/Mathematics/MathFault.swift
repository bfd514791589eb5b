/// The reason why parsing or comparing mathematics gave no result.
package enum MathFault: Error, Hashable, Sendable {
    /// The text cannot be parsed, has no value (a division by zero), or is ambiguous.
    case unreadable
    /// A number, an exponent or a text exceeds a limit.
    case tooLarge
    /// The work that a comparison may take is used up.
    case tooMuchWork
}
