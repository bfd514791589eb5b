/// A parsed Jinja template, ready to be run any number of times.
///
/// The language is Jinja's as `transformers` sets it up for chat templates, and no more: an unsupported feature is an error with its line,
/// never a guess. A template reaches nothing but the values that it is given; the time is one fixed day, so that equal runs give equal
/// texts. Steps, sizes and nesting are bounded.
struct JinjaTemplate: Sendable {
    private let statements: [JinjaStatement]
    /// The names that it uses: variables that it is given, its own, and their attributes.
    let names: Set<String>

    /// The largest published templates have a third of this.
    private static let mostBytes = 1 << 20

    /// Reads a template.
    init(_ template: String) throws(JinjaFault) {
        let bytes = template.utf8.count
        guard bytes <= Self.mostBytes else {
            throw JinjaFault(kind: .unreadable, line: 1, reason: "it has \(bytes) bytes, but the limit is \(Self.mostBytes)")
        }
        statements = try JinjaParser.statements(of: template)
        names = Set(try JinjaLexer.tokens(of: template).compactMap { if case .name(let name) = $0.kind { name } else { nil } })
    }

    /// The template's output for these variables.
    func render(_ values: [String: JinjaValue]) throws(JinjaFault) -> TracedText {
        let interpreter = JinjaInterpreter(values)
        return try interpreter.run(statements)
    }
}

/// An error in parsing or running a template, with its line.
struct JinjaFault: Error, Hashable {
    enum Kind: Hashable {
        /// The template has a syntax error, or uses an unsupported feature.
        case unreadable
        /// The template failed at run time, or exceeded a limit.
        case failed
        /// It refuses the conversation itself (`raise_exception`).
        case refused
    }

    let kind: Kind
    let line: Int
    let reason: String
}
