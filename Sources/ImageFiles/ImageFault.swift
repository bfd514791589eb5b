import Images

/// The reason why an image in a row, a request or an observation cannot be used.
package struct ImageFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The fault without its remedy.
    let cause: String
    /// The fault and the remedy, to follow the image's place and a colon.
    package let description: String
    /// Whether the machine is at fault, so that other images fail alike.
    package private(set) var isOfMachine = false

    package init(_ cause: String, remedy: String, isOfMachine: Bool = false) {
        (self.cause, self.isOfMachine) = (cause, isOfMachine)
        description = "\(cause); \(remedy)"
    }

    init(_ error: ImageError) {
        (cause, description) = (error.description, error.description)
        if case .missingLibrary = error { isOfMachine = true }
    }
}
