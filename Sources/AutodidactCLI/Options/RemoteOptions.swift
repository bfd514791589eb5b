import ArgumentParser
import Autodidact
import Composition
import Foundation
import RunStore

/// The option for a remote model's API key.
struct RemoteOptions: ParsableArguments {
    @Option(
        name: .customLong("api-key-file"),
        help: ArgumentHelp(
            "File with the API key of a remote model. (default: \(KeyPlace.model.variable) in the environment)",
            valueName: "file"))
    var keyFile: String?
}

/// The secret in a file if one is named, else in an environment variable; nil if neither is given.
func secret(in file: String?, or variable: String) throws(SecretError) -> Secret? {
    if let file { return try Secret(file: file) }
    return try Secret(variable: variable, in: ProcessInfo.processInfo.environment)
}
