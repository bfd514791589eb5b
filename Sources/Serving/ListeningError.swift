/// An error that keeps a server from listening.
public enum ListeningError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Other machines can reach the address, and there is no bearer token.
    case noToken(ListenAddress)
    /// The address cannot be resolved or bound.
    case cannotListen(ListenAddress, reason: String)

    /// The error message.
    public var description: String {
        switch self {
        case .noToken(let address): "\(address) can be reached from other machines, so a bearer token is required"
        case .cannotListen(let address, let reason): "cannot listen at \(address): \(reason)"
        }
    }
}
