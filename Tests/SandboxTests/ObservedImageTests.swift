import Autodidact
import TestSupport
import Testing

@testable import Sandbox

@Suite("Images in the observations of an environment")
struct ObservedImageTests {
    private func observation(_ json: String) throws -> String? {
        try EnvironmentReply(toStep: Array(#"{"observation": \#(json)}"#.utf8)).observation
    }

    @Test("content parts give an image in its place, whose bytes models find later")
    func parts() throws {
        let screen = DrawnImage(7)
        #expect(try observation(#"[{"type": "text", "text": "Screen:"}, \#(try screen.part)]"#) == "Screen:" + screen.id.mark)
        #expect(try ImageCatalog.shared.bytes(of: screen.id) == screen.png)
    }

    @Test("a path is refused, other lists stay JSON, and a text is never an image")
    func others() throws {
        #expect(throws: EnvironmentReplyError.self) { try observation(#"[{"type": "image_url", "image_url": {"url": "a.png"}}]"#) }
        #expect(try observation("[1, 2]") == "[1,2]")
        #expect(try observation("\"\(try DrawnImage(7).id.mark)\"")?.hasImages == false)
    }
}
