import Testing

@testable import Texts

@Suite("JSONReader")
struct JSONReaderTests {
    private func value(_ text: String) throws -> JSONValue { try JSONValue.read(Array(text.utf8)) }

    @Test("every kind of value is read; a JSONValue keeps the order")
    func values() throws {
        let text = #" {"b": [1, -2.5e1, true, null], "a": "x\n\u00e9\ud83d\ude00"} "#
        let list = JSONValue.array([.integer(1), .number(-25), .bool(true), .null])
        #expect(try value(text) == .object([.init("b", list), .init("a", .string("x\né😀"))]))
        let node = JSONNode.object(["a": .string("x\né😀"), "b": .array([.number("1"), .number("-25"), .bool(true), .null])])
        #expect(try JSONNode.read(text) == node)
        #expect(try JSONNode.read(text, keepsNumbers: true)[["b"]] == .array([.number("1"), .number("-2.5e1"), .bool(true), .null]))
    }

    @Test("writing and reading again gives the same document", arguments: [true, false])
    func roundTrip(pretty: Bool) throws {
        let text = #"{"a":[],"b":{},"c":[{"d":"\"\\\u0001\u001f\t é\b\f"},[1,[2.5]]],"":9223372036854775807}"#
        let document = try value(text)
        #expect(try JSONValue.read(document.text(pretty: pretty)) == document)
        let node = try JSONNode.read(text)
        #expect(try JSONNode.read(node.text) == node)
    }

    @Test(
        "what is not strict JSON is refused",
        arguments: [
            "", " ", "{", "[1,]", "[1 2]", "{\"a\":1,}", "{\"a\" 1}", "{a:1}", "01", "-", "1.", "1e", "+1", ".5", "tru", "nul", "\"",
            "\"\\x\"",
            "\"\\u12\"", "\"\\ud800\"", "\"\\ud800\\u0041\"", "\"\\udc00\"", "\"\u{1}\"", "1 2", "{}x", "1e999", "NaN", "[1}",
        ])
    func refuses(text: String) {
        #expect(throws: JSONSyntaxError.self) { try value(text) }
        #expect(throws: JSONSyntaxError.self) { try JSONNode.read(text) }
    }

    @Test(
        "a message says where reading stopped, or what stands at the part at fault and what should",
        arguments: [
            ("{\"a\": 1,\n\"a\": 2}", "line 2, byte 12: the name “a” appears twice in one object", "2:1: '\"', not each name once"),
            ("[1,\r\n é tru]", "line 2, byte 6: a value is expected", "2:2: 'é', not a JSON value"),
            ("[trux]", "line 1, byte 1: an unknown word stands where a value is expected", "1:5: 'x', not 'true'"),
            ("\"é\\u12", "line 1, byte 4: \\u needs four hexadecimal digits", "1:5: '1', not an escape such as \\n or \\u0041"),
            ("[", "line 1, byte 1: the document ends where a value is expected", "1:2: the end of the text, not a JSON value"),
        ])
    func messages(text: String, ofValue: String, ofNode: String) {
        #expect {
            try JSONNode.read(text)
        } throws: { error in
            guard let error = error as? JSONSyntaxError else { return false }
            return "\(error)" == ofValue && "\(error.line):\(error.column): \(error.found), not \(error.expected)" == ofNode
        }
    }

    @Test("names that differ in their bytes alone are one name in a JSONNode, and two in a JSONValue, as a vocabulary needs")
    func spellings() throws {
        let text = "{\"é\": 1, \"e\u{301}\": 2}"
        #expect(try value(text).members?.count == 2)
        #expect(throws: JSONSyntaxError.self) { try JSONNode.read(text) }
    }

    @Test("bytes that are not UTF-8 are refused")
    func invalidUTF8() {
        #expect(throws: JSONSyntaxError.self) { try JSONValue.read([0x22, 0xFF, 0x22]) }
    }

    @Test("deep nesting is refused instead of exhausting the stack")
    func deepNesting() throws {
        func nested(_ levels: Int) -> String { String(repeating: "[", count: levels) + String(repeating: "]", count: levels) }
        #expect(throws: JSONSyntaxError.self) { try value(String(repeating: "[", count: 1_000_000)) }
        #expect(throws: JSONSyntaxError.self) { try JSONNode.read(String(repeating: "[", count: 1_000_000)) }
        _ = try (value(nested(64)), JSONNode.read(nested(99)))
        #expect(throws: JSONSyntaxError.self) { try value(nested(65)) }
        #expect(throws: JSONSyntaxError.self) { try JSONNode.read(nested(100)) }
    }

    @Test("the parts of a list or an object are given as they are written, and nothing for anything else")
    func parts() throws {
        let parts = try #require(JSONNode.parts(of: #" {"b": 1.50, "a" : [ 1,2] } x"#))
        #expect(parts.map(\.name) == ["b", "a"])
        #expect(parts.map(\.text) == ["1.50", "[ 1,2]"])
        #expect(JSONNode.parts(of: "[{}, \"a\"]")?.map(\.text) == ["{}", "\"a\""])
        #expect(["1", "[1 2]", "[,1]", "{\"a\"}", "[1"].allSatisfy { JSONNode.parts(of: $0) == nil })
    }
}
