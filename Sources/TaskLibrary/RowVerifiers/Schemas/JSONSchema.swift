import Texts

/// A schema for JSON values: a subset of JSON Schema, draft 2020-12.
///
/// A schema may use these keywords:
///
/// - for any value: `type`, `enum`, `const`
/// - for objects: `properties`, `required`, `additionalProperties`, `minProperties`, `maxProperties`
/// - for arrays: `items`, `prefixItems`, `minItems`, `maxItems`, `uniqueItems`
/// - for numbers, which are compared exactly: `minimum`, `maximum`, `exclusiveMinimum`, `exclusiveMaximum`, `multipleOf`
/// - for strings: `minLength`, `maxLength`, and `pattern`, which has the syntax of the verifier `regex` and may match anywhere in the
///   string
/// - to combine schemas: `anyOf`, `allOf`, `oneOf`, `not`
/// - to reuse schemas: `$defs`, and `$ref` to an entry of `$defs` or to the whole schema (`#`)
///
/// `$schema`, `$comment`, `title`, `description`, `default`, `examples` and `deprecated` are ignored. A schema with any other keyword is
/// refused, because ignoring that keyword would accept values that the schema's author meant to forbid.
struct JSONSchema: Sendable {
    let root: SchemaNode
    /// The schemas of `$defs`, by name.
    let definitions: [String: SchemaNode]

    /// The schema that a JSON value is.
    init(_ node: JSONNode) throws(SchemaFault) {
        var reader = SchemaReader()
        root = try reader.root(node)
        definitions = reader.definitions
    }

    /// Why a value does not match; nil if it does.
    ///
    /// - Throws: `TooMuch` if this exceeds the limit of work for one value.
    func violation(to value: JSONNode) throws(SchemaMatch.TooMuch) -> String? {
        var match = SchemaMatch(self)
        return try match.violation(to: value, by: root, at: "")
    }
}

/// A parsed schema.
indirect enum SchemaNode: Sendable {
    /// `true` or `false`: everything, or nothing.
    case always(Bool)
    /// Everything that fulfils all of these.
    case all([SchemaRule])
}

/// The constraint of one keyword, or of a few that belong together; most ignore values of other types.
enum SchemaRule: Sendable {
    case type([SchemaType])
    /// By their `key`s.
    case oneOfValues([[UInt8]])
    case properties([String: SchemaNode], others: SchemaNode?)
    case required([String])
    case items(first: [SchemaNode], rest: SchemaNode?)
    case unique
    case count(SchemaCount, least: Int, most: Int?)
    case bound(Rational, SchemaBound)
    case multiple(of: Rational)
    case pattern(Pattern)
    case any([SchemaNode])
    case every([SchemaNode])
    case exactlyOne([SchemaNode])
    case not(SchemaNode)
    /// The schema of `$defs` with that name; the whole if nil.
    case reference(String?)
}

/// The quantity that a keyword such as `minItems` limits.
enum SchemaCount: String, Sendable {
    case properties = "Properties"
    case items = "Items"
    /// In Unicode scalars.
    case length = "Length"

    /// The name of its unit, for messages.
    var unit: String {
        switch self {
        case .properties: "properties"
        case .items: "items"
        case .length: "characters"
        }
    }
}

/// The kind of a numeric bound.
enum SchemaBound: String, Sendable, CaseIterable {
    case minimum, maximum, exclusiveMinimum, exclusiveMaximum
}

/// The types of values.
enum SchemaType: String, Sendable, CaseIterable {
    case null, boolean, object, array, number, string, integer

    /// Whether a value is of the type; 3.0 is an integer.
    func holds(_ value: JSONNode) -> Bool {
        switch (self, value) {
        case (.null, .null), (.boolean, .bool), (.object, .object), (.array, .array), (.number, .number), (.string, .string): true
        case (.integer, .number(let digits)): Rational(json: digits)?.isWhole ?? false
        default: false
        }
    }
}

/// The reason why a JSON value is not a supported schema, with the place in it.
struct SchemaFault: Error, Sendable, Hashable, CustomStringConvertible {
    /// Such as `/properties/age`; empty for the whole.
    let place: String
    let problem: String

    /// A part of a sentence for people.
    var description: String { (place.isEmpty ? "the schema" : "'\(place)'") + " \(problem)" }
}
