import Autodidact
import Composition
import Foundation
import RunStore
import TestSupport
import Testing

extension CommandLineTests {
    @Suite("run droc")
    struct DROCRunTests {
        /// A model that follows a rule about prefixes, and distils one if its name is `writer`.
        private static func chat(writer: String) -> FakeChat {
            FakeChat { fields, _ in
                let texts = (fields["messages"] as? [[String: Any]] ?? []).map { $0["content"] as? String ?? "" }, last = texts.last ?? ""
                var reply = (texts.first?.firstMatch(of: /prefix (.-)/).map { String($0.1) } ?? "") + last.filter(\.isNumber)
                if let found = last.firstMatch(of: /(?s)Input: (\w+).*Right answer: (.-)/), fields["model"] as? String == writer {
                    reply = "Topic: \(found.1)\\nRule: Use the prefix \(found.2)."
                }
                let choice = #"{"index":0,"message":{"role":"assistant","content":"\#(reply)"},"finish_reason":"stop"}"#
                return (200, #"{"choices":[\#(choice)],"usage":{"prompt_tokens":5,"completion_tokens":2}}"#)
            }
        }

        @Test(
            "a model behind an API gets a rule for each topic of the rows, written by itself or by a teacher", arguments: ["m", "teacher"])
        func learns(writer: String) async throws {
            try await Self.chat(writer: writer).serving { address in
                try await Workplace.with { place in
                    let rows = (100..<220).flatMap {
                        [
                            #"{"prompt": "parcel \#($0)", "answer": "P-\#($0)"}"#,
                            #"{"prompt": "letter \#($0 + 500)", "answer": "L-\#($0 + 500)"}"#,
                        ]
                    }
                    try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.jsonl"))
                    let line =
                        "run droc --model openai+\(address)#m --task rows.jsonl --verifier answer --set recipe.problems=32 generations=1"
                        + (writer == "m" ? "" : " --teacher openai+\(address)#teacher")
                    let outcome = try await Program.run(line.split(separator: " ").map(String.init), in: place.folder)
                    try #require(outcome.code == 0, "\(outcome)")
                    let store = try RunStore(folder: place.folder.appendingPathComponent(RunStore.defaultFolderName))
                    let rules = try store.notebook(of: "last").notes(of: .rule).map { "\($0.topic): \($0.text)" }
                    #expect(rules.sorted() == ["letter: Use the prefix L-.", "parcel: Use the prefix P-."], "\(outcome)")
                }
            }
        }
    }
}
