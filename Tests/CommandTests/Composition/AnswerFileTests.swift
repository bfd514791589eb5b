import Autodidact
import Foundation
import Testing

@testable import Composition

@Suite("The file of a run's paid answers")
struct AnswerFileTests {
    private func url(settings: String) throws -> URL {
        try AnswerFile.url(
            of: RunManifest(runID: "a", recipe: "sft", task: "dates", model: "m", seed: 1, settings: settings, versions: [:], createdAt: 0))
    }

    @Test("has the name that earlier releases gave it, unless a newer training setting is changed")
    func name() throws {
        let released = try AnswerFile.url(of: ["m", ""], on: "sft\ndates\n" + #"{"sharesPrefixes":false}"#)
        var settings = SettingsTree(defaults: TrainingSettings())
        #expect(try url(settings: settings.json) == released)
        try settings.apply("optimizer=muon")
        #expect(try url(settings: settings.json) != released)
    }
}
