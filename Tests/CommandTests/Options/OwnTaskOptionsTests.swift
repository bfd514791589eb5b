import ArgumentParser
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("Options of tasks from files")
struct OwnTaskOptionsTests {
    @Test(
        "tell a model of this machine that judges from one elsewhere, and from an executable",
        arguments: [
            ("judge:seedling", true), ("judge", true), ("judge:openai+http://127.0.0.1:1/v1#m", false), ("judges/check.py", false),
            ("judge.d/check", false), ("exact", false),
        ])
    func judgesHere(verifier: String, isHere: Bool) throws {
        let options = try OwnTaskOptions.parse(["--verifier", verifier])
        #expect(options.request().judgesHere == isHere)
    }
}
