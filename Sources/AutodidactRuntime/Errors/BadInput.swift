/// An error in the caller's arguments or input files, for which no more specific type exists.
public struct BadInput: Error, Hashable, CustomStringConvertible {
    /// One sentence with the cause and the remedy.
    public let description: String

    /// An error with this message.
    public init(_ description: String) {
        self.description = description
    }
}
