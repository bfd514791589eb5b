import ArgumentParser
import Autodidact
import Foundation
import Remote
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("Keys and settings of models elsewhere")
struct RemoteOptionsTests {
    private static let planted = "planted-api-key"
    private static let endpoint = ModelName.endpoint(OpenAIAddress(url: "https://a.example/v1", model: "m"))
    private static let service = ModelName.service(ServiceAddress(url: "https://b.example", baseModel: "m"))

    private func key(_ permissions: Int, for models: [ModelName]) async throws -> Secret? {
        try await Workplace.with { place in
            let file = place.folder.appendingPathComponent("key")
            try Data((Self.planted + "\n").utf8).write(to: file)
            try FileManager.default.setAttributes([.posixPermissions: permissions], ofItemAtPath: file.path)
            let options = try RemoteOptions.parse(["--api-key-file", file.path])
            return try RunEnvironment(Console(isJSON: false), remote: options).key(for: models)
        }
    }

    @Test("a key comes from a file that its owner alone can read, and is shown nowhere")
    func file() async throws {
        let key = try #require(try await key(0o600, for: [Self.endpoint]))
        #expect(key.revealed == Self.planted && !"\(key)".contains(Self.planted))
        let error = await #expect(throws: BadInput.self) { try await self.key(0o644, for: [Self.endpoint]) }
        #expect(error?.description.contains("chmod 600") == true && error?.description.contains(Self.planted) == false)
    }

    @Test("a key goes to one place, or nowhere")
    func places() async throws {
        let two = await #expect(throws: BadInput.self) { try await self.key(0o600, for: [Self.endpoint, Self.service]) }
        #expect(two?.description.contains("https://a.example/v1 and https://b.example") == true)
        let none = await #expect(throws: BadInput.self) { try await self.key(0o600, for: []) }
        #expect(none?.description.contains("no effect") == true)
    }

    @Test(
        "a key of a service's maker is meant for that service alone, and for the place that goes with it",
        arguments: [
            ("https://api.openai.com/v1", ["OPENAI_API_KEY"]), ("https://API.openai.com:443/v1", ["OPENAI_API_KEY"]),
            ("https://gateway.example/v2", ["OPENAI_API_KEY"]), ("https://gateway.example:8443/v1", []), ("http://gateway.example/v1", []),
            ("http://api.openai.com/v1", []), ("https://api.openai.com.example/v1", []), ("https://example/api.openai.com", []),
            ("https://tinker.thinkingmachines.dev/services/tinker-prod", ["TINKER_API_KEY"]), ("https://thinkingmachines.dev", []),
        ])
    func makers(url: String, variables: [String]) throws {
        var environment = ["OPENAI_BASE_URL": "https://gateway.example/v1/"]
        for maker in MakersKey.all { environment[maker.variable] = Self.planted }
        #expect(MakersKey.all.filter { $0.isFor(url, in: environment) }.map(\.variable) == variables)
        #expect(try (KeyPlace.judge.key(in: nil, for: url, environment: environment) != nil) == !variables.isEmpty)
        environment["AUTODIDACT_API_KEY"] = "given"
        #expect(try KeyPlace.model.key(in: nil, for: url, environment: environment)?.revealed == "given")
    }

    @Test("settings of one kind of place have no effect at another")
    func effects() throws {
        let settings = try RemoteSettings.resolved(["backend.connections=2", "backend.tokenBudget=9"], for: [Self.endpoint])
        #expect(settings.openAIOptions(form: .text) == OpenAIOptions(form: .text, connections: 2, tokenBudget: 9))
        #expect(throws: SettingsError.self) { try RemoteSettings.resolved(["backend.connections=2"], for: [Self.service]) }
        #expect(throws: SettingsError.self) { try RemoteSettings.resolved(["backend.rank=2"], for: [Self.endpoint]) }
        #expect(try RemoteSettings.resolved(["backend.rank=2"], for: [Self.endpoint, Self.service]).rank == 2)
        #expect(throws: SettingsError.self) { try RemoteSettings.resolved(["backend.rank=0"], for: [Self.service]) }
        #expect(throws: SettingsError.self) { try RemoteSettings.resolved(["seed=2"], for: [Self.service]) }
    }
}
