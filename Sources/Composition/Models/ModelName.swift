import Foundation
package import Remote
import Texts

/// A resolved model name: a local model, or one at a training service or an endpoint.
package enum ModelName: Sendable {
    case here(ModelShelf.Place)
    case service(ServiceAddress)
    case endpoint(OpenAIAddress)

    /// The help text of `--model`.
    package static let help =
        "The model: a name from 'autodidact models', a directory, a run or an improvement such as 'last', "
        + "OWNER/NAME[@REVISION] of the Hugging Face hub, or "
        + "tinker+http://HOST:PORT/BASE_MODEL (tinker+https://HOST/PATH#BASE_MODEL)"

    /// The model of that name.
    ///
    /// - Throws: `BadInput` if no model has the name, or an address is invalid.
    package init(_ name: String, on shelf: ModelShelf) throws(BadInput) {
        do {
            switch name.prefix(while: { $0 != ":" }) {
            case _ where name.hasPrefix("openai+#"):
                self = .endpoint(try OpenAIAddress(name, environment: ProcessInfo.processInfo.environment))
            case "tinker+http", "tinker+https": self = .service(try ServiceAddress(name))
            case "openai+http", "openai+https": self = .endpoint(try OpenAIAddress(name))
            case _ where Self.isRemote(name):
                throw BadInput(
                    "model '\(name.shown)' has an unknown URL scheme; write tinker+http://HOST:PORT/BASE_MODEL, "
                        + "openai+http://HOST:PORT/v1#MODEL, or the same with https")
            default: self = .here(try shelf.place(name))
            }
        } catch let error as BadInput {
            throw error
        } catch {
            throw BadInput("model \(error)")
        }
    }

    /// Whether a name has the form of an address.
    package static func isRemote(_ name: String) -> Bool {
        let scheme = name.prefix { $0 != "+" && $0 != ":" }
        return name.contains("://") || ["tinker", "openai"].contains(scheme) && name.contains("+")
    }

    /// A name that is valid in any working directory.
    package var name: String {
        switch self {
        case .here(let place): place.name
        case .service(let address): address.description
        case .endpoint(let address): address.description
        }
    }

    /// A name that pins the hub commit, so that it never resolves to a newer model.
    package var exactName: String { if case .here(let place) = self { place.exactName } else { name } }

    /// The recorded `name` if it is the same base model at another address of a training service; else this model's name.
    package func recorded(as name: String) -> String {
        guard case .service(let address) = self, let before = try? ServiceAddress(name) else { return self.name }
        return address.baseModel == before.baseModel ? name : self.name
    }

    /// The kind of its backend.
    package var place: BackendSettings.Place {
        switch self {
        case .here: .here
        case .service: .service
        case .endpoint: .endpoint
        }
    }

    /// The URL that an API key would be sent to; nil for a local model.
    package var url: String? {
        switch self {
        case .here: nil
        case .service(let address): address.url
        case .endpoint(let address): address.url
        }
    }
}
