import Autodidact
import Testing

@testable import Serving

@Suite("Grammars of JSON")
struct JSONGrammarTests {
    private static func grammar(_ schema: String, isStrict: Bool = true) throws(UnsupportedSchema) -> TextGrammar {
        var json = JSONGrammar()
        json.grammar.whole = try json.values(of: schema, isStrict: isStrict)
        return json.grammar
    }

    @Test(
        "any value is written with little space, and nothing else is",
        arguments: [
            (#"{"a": [1, -0.5e+3, {}], "é": "\u00e9\n\"é€😀"}"#, true), ("[]", true), ("{\n    \"a\": null,\n    \"b\": true\n}", true),
            ("\"\u{7F}\"", false), ("\"\n\"", false), (#""\x""#, false), (#""\ud800""#, false), ("01", false), ("1.", false),
            ("[1,]", false),
            ("{a: 1}", false), ("{\"a\":  1}", false), ("nul", false), ("", false), ("1234567890123456", false),
        ])
    func values(text: String, isWritten: Bool) {
        var json = JSONGrammar()
        json.grammar.whole = json.value
        #expect(json.grammar.writes(text) == isWritten)
    }

    private static let person = """
        {"type": "object", "title": "Person", "properties": {"name": {"type": "string", "minLength": 1, "maxLength": 3, "format": "x"},
        "age": {"type": ["integer", "null"], "minimum": 0, "exclusiveMaximum": 120}, "kind": {"enum": ["a", 1, "\\""]},
        "others": {"type": "array", "items": {"$ref": "#"}, "maxItems": 2}}, "required": ["name", "kind"], "additionalProperties": false}
        """

    @Test(
        "the members of an object stand in the order of the schema, and those that must be there are",
        arguments: [
            (#"{"name": "é€a", "age": 119, "kind": "a"}"#, true), (#"{"name":"a","kind":1}"#, true),
            (#"{"name": "a", "kind": "\""}"#, true),
            (#"{"name": "a", "age": null, "kind": 1, "others": [{"name": "b", "kind": 1}, {"name": "b", "kind": 1}]}"#, true),
            (#"{"kind": 1, "name": "a"}"#, false), (#"{"name": "a"}"#, false), (#"{"name": "", "kind": 1}"#, false),
            (#"{"name": "abcd", "kind": 1}"#, false), (#"{"name": "a", "age": 120, "kind": 1}"#, false),
            (#"{"name": "a", "age": -1, "kind": 1}"#, false), (#"{"name": "a", "kind": 2}"#, false),
            (#"{"name": "a", "kind": 1, "x": 1}"#, false),
            (#"{"name": "a", "kind": 1, "others": [{}]}"#, false),
        ])
    func objects(text: String, isWritten: Bool) throws { #expect(try Self.grammar(Self.person).writes(text) == isWritten) }

    @Test(
        "numbers lie within their bounds, each of them",
        arguments: [
            (-12, 7), (0, 0), (1, 1), (-3, -3), (95, 1010), (-205, -8), (0, 100), (-1, 0),
        ])
    func integers(low: Int, high: Int) throws {
        let grammar = try Self.grammar("{\"type\": \"integer\", \"minimum\": \(low), \"maximum\": \(high)}")
        for number in -1100...1100 { #expect(grammar.writes("\(number)") == (low...high).contains(number), "\(number)") }
    }

    @Test(
        "bounds of numbers with a point may be open",
        arguments: [
            (#""minimum": 0, "maximum": 1"#, ["0", "1", "0.0", "0.25"], ["-0.1", "1.1", "1.0", "2", "1e1"]),
            (#""exclusiveMinimum": 0, "exclusiveMaximum": 2"#, ["0.001", "1", "1.99"], ["0", "0.0", "2", "2.1", "-1"]),
            (#""minimum": -2, "maximum": -1"#, ["-2", "-1.5", "-1"], ["-0.5", "-2.5", "0", "1"]),
            (#""exclusiveMinimum": -1, "maximum": 1"#, ["-0.9", "0", "0.5", "1"], ["-1", "-1.5"]),
            (#""minimum": 3"#, ["3", "3.5", "1000"], ["2.9", "-4"]),
            (#""minimum": -9007199254740991, "maximum": 9007199254740991"#, ["-3", "1.5"], ["x"]), ("\"title\": \"\"", ["-1.5e10"], ["+1"]),
        ])
    func numbers(bounds: String, inside: [String], outside: [String]) throws {
        let grammar = try Self.grammar("{\"type\": \"number\", \(bounds)}")
        for text in inside { #expect(grammar.writes(text), "\(text)") }
        for text in outside { #expect(!grammar.writes(text), "\(text)") }
    }

    @Test(
        "schemas are combined, and what says nothing allows everything",
        arguments: [
            (##"{"anyOf": [{"type": "boolean"}, {"$ref": "#/$defs/a"}], "$defs": {"a": {"const": null}}}"##, ["true", "null"], ["1"]),
            (#"{"allOf": [{"type": "string"}], "default": null}"#, ["\"\""], ["1"]), ("{}", ["1", "{}"], ["x"]), ("true", ["[]"], [""]),
            (#"{"type": "object", "additionalProperties": {"type": "integer"}}"#, [#"{"a": 1, "b": 2}"#, "{}"], [#"{"a": ""}"#]),
            (#"{"type": "object", "properties": {}}"#, ["{}"], [#"{"a": 1}"#]), (#"{"type": "object"}"#, [#"{"a": 1}"#], ["[]"]),
            (#"{"type": "array", "minItems": 2, "maxItems": 2}"#, ["[1, 2]"], ["[1]", "[]", "[1, 2, 3]"]),
            (#"{"type": "string", "enum": ["a", null]}"#, ["\"a\""], ["null"]),
        ])
    func combinations(schema: String, inside: [String], outside: [String]) throws {
        let grammar = try Self.grammar(schema)
        for text in inside { #expect(grammar.writes(text), "\(text)") }
        for text in outside { #expect(!grammar.writes(text), "\(text)") }
    }

    @Test(
        "what cannot be kept is refused by its place where the schema is strict, else passed over",
        arguments: [
            (#"{"type": "object", "properties": {"a": {"type": "string", "not": {}}}}"#, "/properties/a/not"),
            (#"{"type": "array", "uniqueItems": true}"#, "/uniqueItems"), (#"{"type": "number", "minimum": 1e20}"#, "/minimum"),
            (#"{"oneOf": [{"type": "string"}]}"#, "/oneOf"),
        ])
    func unkept(schema: String, place: String) throws {
        let error = #expect(throws: UnsupportedSchema.self) { try Self.grammar(schema) }
        #expect(error?.place == place)
        _ = try Self.grammar(schema, isStrict: false)
    }

    @Test("a strict schema may have the keywords that frameworks write, which are reported as not enforced")
    func unenforced() throws {
        var json = JSONGrammar()
        var keywords: Set<String> = []
        let properties = #"{"a": {"type": "string", "pattern": "a+"}, "b": {"type": "number", "maximum": 0.5, "multipleOf": 0.1}}"#
        _ = try json.values(of: #"{"type": "object", "properties": \#(properties)}"#, isStrict: true, unenforced: &keywords)
        #expect(keywords == ["pattern", "multipleOf", "maximum that is no integer"])
    }

    @Test(
        "what allows nothing, or is no schema, is refused",
        arguments: [
            "1", "false", ##"{"$ref": "#"}"##, ##"{"$ref": "#/$defs/none"}"##, #"{"type": "text"}"#,
            #"{"type": "integer", "minimum": 2, "maximum": 1}"#,
            #"{"type": "string", "minLength": 2, "maxLength": 1}"#, #"{"type": "string", "enum": [1]}"#,
            #"{"type": "string", "minLength": -1}"#,
            #"{"type": "array", "maxItems": -1}"#,
        ])
    func impossible(schema: String) {
        for isStrict in [true, false] { #expect(throws: UnsupportedSchema.self) { try Self.grammar(schema, isStrict: isStrict) } }
    }
}
