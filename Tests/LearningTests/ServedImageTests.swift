import Autodidact
import Composition
import Foundation
import Learning
import RunStore
import TestSupport
import Testing
import Texts

@Suite("Images in the requests to a server")
struct ServedImageTests {
    private static let chat = "POST /v1/chat/completions"

    private static func body(_ part: String, for server: RunningServer) -> String {
        #"{"model": "\#(server.model)", "messages": [{"role": "user", "content": [\#(part), {"type": "text", "text": "What is it?"}]}]}"#
    }

    @Test("a model of text refuses an image, and no address or path is opened")
    func refused() async throws {
        try await Upstream.serving { upstream, model in
            let file = upstream.folder.appendingPathComponent("a.png").path
            try DrawnImage(0).write(to: file)
            try await upstream.serve("seedling", in: RunEnvironment()) { server in
                let named = [file, "file://" + file, String(model.dropFirst("openai+".count)), try DrawnImage(0).id.reference]
                let cases =
                    named.map { (#"{"type": "image_url", "image_url": {"url": "\#($0)"}}"#, "is not a data URL") } + [
                        (try DrawnImage(0).part, "reads only text"),
                        (#"{"type": "image_url", "image_url": {"url": "data:image/png;base64,AAAA"}}"#, "not a JPEG, PNG or WebP"),
                    ]
                for (part, reason) in cases {
                    let response = try await server.exchange(Self.chat, Self.body(part, for: server))
                    #expect(response.hasPrefix("HTTP/1.1 400") && response.contains(reason), "\(response)")
                }
                let spelled = server.chat(try DrawnImage(0).id.mark, #", "max_tokens": 1"#)
                #expect(try await server.exchange(Self.chat, spelled).hasPrefix("HTTP/1.1 200"))
            }
            #expect(upstream.requests.isEmpty)
        }
    }

    @Test("a relay passes an image on, remembers a correction for that image alone, and forgets the image with the question")
    func relayed() async throws {
        try await Upstream.serving { upstream, model in
            let kept = upstream.storeFolder.appendingPathComponent(UseStore.imagesName).path
            try await upstream.serve(model, { $0.learning = LearningRequest() }) { server in
                func ask(_ number: Int) async throws -> ChatReply {
                    let reply = try await server.send(Self.chat, Self.body(try DrawnImage(number).part, for: server))
                    return try JSONDecoder().decode(ChatReply.self, from: reply)
                }
                let id = try await ask(1).id
                #expect(upstream.requests.last?.text.contains(try DrawnImage(1).url) == true)
                _ = try await server.send("POST /v1/feedback", #"{"id": "\#(id)", "correction": "a heron"}"#)
                #expect(try await ask(1).text == "a heron")
                #expect(try await ask(2).text == "no idea")
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: kept).count == 2)
            try UseStore(folder: upstream.storeFolder).forget(try DrawnImage(1).id.mark + "What is it?")
            #expect(try FileManager.default.contentsOfDirectory(atPath: kept) == [DrawnImage(2).id.digest])
        }
    }
}
