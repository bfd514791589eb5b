import ArgumentParser
import Autodidact
import Composition
import Foundation
import RunStore

/// The key of a model that computes elsewhere.
struct RemoteOptions: ParsableArguments {
    @Option(
        name: .customLong("api-key-file"),
        help: ArgumentHelp(
            "File of the API key of a model that computes elsewhere. (default: \(KeyPlace.model.variable) in the environment)",
            valueName: "file"))
    var keyFile: String?
}

/// The secret in a file where one is named, else in a variable of the environment; nil where neither is there.
func secret(in file: String?, or variable: String) throws(SecretError) -> Secret? {
    if let file { return try Secret(file: file) }
    return try Secret(variable: variable, in: ProcessInfo.processInfo.environment)
}
