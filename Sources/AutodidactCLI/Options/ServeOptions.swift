import ArgumentParser
import Autodidact
import Composition
import Learning
import Serving

/// The address, token and limits of a server.
struct ServeOptions: ParsableArguments {
    /// The environment variable that holds the token, if no file is named.
    static let variable = "AUTODIDACT_API_TOKEN"
    /// The same for the owner's token.
    static let ownerVariable = "AUTODIDACT_OWNER_TOKEN"
    private static let defaults = ServeLimits()

    @Option(
        name: [.customLong("listen"), .customLong("port")],
        help: ArgumentHelp("Address to listen at; a port alone is on loopback, and port 0 is any free one.", valueName: "[host:]port"))
    var address = "8000"

    @Option(
        name: .customLong("token-file"),
        help: ArgumentHelp(
            "File of the bearer token that clients must present; needed beyond loopback. (default: \(variable) in the environment)",
            valueName: "file"))
    var tokenFile: String?

    @Option(
        name: .customLong("owner-token-file"),
        help: ArgumentHelp(
            "File of the token that alone can read and edit the memory of --learn, and roll back. (default: \(ownerVariable) in the "
                + "environment)", valueName: "file"))
    var ownerTokenFile: String?

    @Option(
        name: .customLong("allow-origin"),
        help: ArgumentHelp("Let web pages of this origin call the API, such as https://shop.example; may be repeated.", valueName: "origin")
    )
    var origins: [String] = []

    @Option(
        help: ArgumentHelp(
            "The most tokens of a prompt and its answer. (default: the model's context, at most \(ServeLimits.defaultContext))",
            valueName: "tokens"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var context: Int?

    @Option(
        help: ArgumentHelp("Sequences in one batch. (default: as many as add throughput and fit into 2 GiB)", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.samples))
    var sequences: Int?

    @Option(
        help: ArgumentHelp(
            "Sequences that may be queued; further requests are told to retry. (default: \(defaults.waiting))", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var waiting = defaults.waiting

    @Option(
        help: ArgumentHelp(
            "Connections that may be open at once; idle ones give way to new ones. (default: \(defaults.connections))", valueName: "count"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var connections = defaults.connections

    @Option(
        name: .customLong("body-kib"), help: ArgumentHelp("The largest request body. (default: \(defaults.bodyKiB))", valueName: "KiB"),
        transform: WholeNumber.reader(1...ServeLimits.largestBodyKiB))
    var bodyKiB = defaults.bodyKiB

    @Option(
        help: ArgumentHelp(
            "Time that open requests may take at shutdown; if any is cut, the exit code is 1. A second signal stops at once. "
                + "(default: \(defaults.drainSeconds))", valueName: "seconds"),
        transform: WholeNumber.reader(0...CountLimits.items))
    var drain = defaults.drainSeconds

    var limits: ServeLimits {
        ServeLimits(
            context: context, sequences: sequences, waiting: waiting, connections: connections, bodyKiB: bodyKiB, drainSeconds: drain)
    }

    func validate() throws { try WholeNumber.check(limits.ranges) }

    func listenAddress() throws(BadInput) -> ListenAddress {
        do { return try ListenAddress(address) } catch { throw BadInput("--listen: \(error)") }
    }

    func token() throws(BadInput) -> Secret? { try Self.token(in: tokenFile, named: "--token-file", or: Self.variable) }

    /// Returns the owner's token; the environment counts only for a server that learns.
    func ownerToken(learns: Bool) throws(BadInput) -> Secret? {
        learns || ownerTokenFile != nil ? try Self.token(in: ownerTokenFile, named: "--owner-token-file", or: Self.ownerVariable) : nil
    }

    private static func token(in file: String?, named option: String, or variable: String) throws(BadInput) -> Secret? {
        do { return try secret(in: file, or: variable) } catch { throw BadInput("\(file == nil ? variable : option): \(error)") }
    }
}
