import Foundation
package import Remote
import Texts

/// What the name of a model stands for: one of this machine, or one that computes elsewhere.
package enum ModelName: Sendable {
    case here(ModelShelf.Place)
    case service(ServiceAddress)
    case endpoint(OpenAIAddress)

    /// What may be named.
    package static let help =
        "The model: a name from 'autodidact models', a directory, OWNER/NAME[@REVISION] of the Hugging Face hub, or "
        + "tinker+http://HOST:PORT/BASE_MODEL (tinker+https://HOST/PATH#BASE_MODEL)"

    /// The model of that name.
    ///
    /// - Throws: `BadInput` where nothing has the name, or an address is none.
    package init(_ name: String, on shelf: ModelShelf) throws(BadInput) {
        do {
            switch name.prefix(while: { $0 != ":" }) {
            case _ where name.hasPrefix("openai+#"):
                self = .endpoint(try OpenAIAddress(name, environment: ProcessInfo.processInfo.environment))
            case "tinker+http", "tinker+https": self = .service(try ServiceAddress(name))
            case "openai+http", "openai+https": self = .endpoint(try OpenAIAddress(name))
            case _ where Self.isRemote(name):
                throw BadInput(
                    "model '\(name.shown)' has no address that is known; write tinker+http://HOST:PORT/BASE_MODEL, "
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

    /// What names it from anywhere.
    package var name: String {
        switch self {
        case .here(let place): place.name
        case .service(let address): address.description
        case .endpoint(let address): address.description
        }
    }

    /// What names the very same model, also where its name means a newer one by then.
    package var exactName: String { if case .here(let place) = self { place.exactName } else { name } }

    /// The name that a run has recorded, for the same base model at another address of a training service; else its own.
    package func recorded(as name: String) -> String {
        guard case .service(let address) = self, let before = try? ServiceAddress(name) else { return self.name }
        return address.baseModel == before.baseModel ? name : self.name
    }

    /// Where it computes.
    package var place: BackendSettings.Place {
        switch self {
        case .here: .here
        case .service: .service
        case .endpoint: .endpoint
        }
    }

    /// The address that a key would be sent to; nil for a model of this machine.
    package var url: String? {
        switch self {
        case .here: nil
        case .service(let address): address.url
        case .endpoint(let address): address.url
        }
    }
}
