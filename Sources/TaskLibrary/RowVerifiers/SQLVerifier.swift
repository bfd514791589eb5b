public import Autodidact
import Foundation
import Synchronization
import Texts

/// A verifier that runs a response as an SQL query, and compares its rows with those of a reference query.
///
/// The problem's reference is `QueryReference` as JSON: a script that makes the database, and a query that is right. The response is one
/// statement that reads, alone, in its last block of code that holds one, or between sentences. Its result must be that of the
/// reference: columns by place, rows each as often, in order only if the reference itself has an ORDER BY. A reference that fails or
/// returns no rows makes the verdict unscorable: any query that finds nothing would be right.
public final class SQLVerifier: Verifier, RowVerifier {
    /// Runs the queries.
    public let runner: any QueryRunner
    /// The outcomes of the most recent reference queries, the newest last.
    private let known = Mutex<[(reference: String, outcome: QueryOutcome)]>([])

    /// The longest query, in bytes.
    static let maximumBytes = 16 << 10
    /// The most rows of a result.
    static let mostRows = 10_000

    private static let mostKnown = 32

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["sql"], summary: "sql (the response is a query that returns what the row's query returns)", reference: "query or script",
        solution: "query", check: "says whether it accepts the query of each row")

    /// The verifier that runs queries there.
    public init(_ runner: any QueryRunner) {
        self.runner = runner
    }

    /// A verifier that uses the host program's runner of queries.
    public convenience init(named name: String, with means: VerifierMeans) throws { self.init(try means.queries()) }

    /// The rules' version, with the database's.
    public var version: String { "sql/2 \(runner.version)" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The verdict; unscorable if the reference cannot be run, or returns no rows or too many.
    public func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let reference = QueryReference(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) states no query")
        }
        let expected: QueryResult
        switch await outcome(of: reference, text: problem.reference) {
        case .result(let result): expected = result
        case .refused(let reason): return .unscorable(reason: "the reference query does not run: \(reason)")
        case .unusable(let reason): return .unscorable(reason: "the script before the reference query does not run: \(reason)")
        }
        if expected.rows.isEmpty {
            return .unscorable(reason: "the reference query returns no rows, so that any query that finds nothing would be right")
        }
        guard expected.rows.count <= Self.mostRows else {
            return .unscorable(reason: "the reference query returns more than \(Self.mostRows) rows")
        }
        return await verdict(on: response, runOn: reference.setup, mostRows: expected.rows.count + 1) { result in
            let isOrdered = QueryShape(reference.query).isOrdered
            return QueryComparison.areEqual(result, expected, inOrder: isOrdered) ? .correct : .wrong("the query returns other rows")
        }
    }

    /// A check that a response's query runs on the database of its problem; the feedback is SQLite's error, and no reference query is read.
    ///
    /// A question that is none of the problems is checked only if they all share one database.
    func questionCheck(among problems: [Problem]) -> ResponseCheck<FromQuestion> {
        let setups = Dictionary(problems.compactMap { problem in QueryReference(problem.reference).map { (problem.id, $0.setup) } }) { $1 }
        let shared = Set(setups.values).count == 1 ? setups.values.first : nil
        return ResponseCheck("the database") { [self] response, question in
            guard let setup = setups[question.id] ?? shared else { return .unscorable(reason: "the question has no known database") }
            return await verdict(on: response, runOn: setup, mostRows: 1) { _ in .correct }
        }
    }

    private func verdict(on response: String, runOn setup: String, mostRows: Int, judge: (QueryResult) -> Verdict) async -> Verdict {
        guard let said = JudgedResponse(response)?.answer else { return JudgedResponse.unfinished }
        let query = Self.query(in: said)
        if query.withoutOuterSpace.isEmpty { return .wrong("the response has no query") }
        guard query.utf8.count <= Self.maximumBytes else { return .wrong("the query is longer than \(Self.maximumBytes) bytes") }
        guard QueryShape(query).size <= QueryShape.largest else { return .wrong("the query uses its parts in too many places") }
        switch await runner.outcome(of: query, on: setup, mostRows: mostRows) {
        case .result(let result): return judge(result)
        case .refused(let reason): return .wrong("the query does not run: \(reason)")
        case .unusable(let reason): return .unscorable(reason: "the script before the query does not run: \(reason)")
        }
    }

    private func outcome(of reference: QueryReference, text: String) async -> QueryOutcome {
        if let outcome = known.withLock({ known in known.first { $0.reference == text }?.outcome }) { return outcome }
        let outcome = await runner.outcome(of: reference.query, on: reference.setup, mostRows: Self.mostRows + 1)
        known.withLock { known in
            if known.count >= Self.mostKnown { known.removeFirst() }
            known.append((text, outcome))
        }
        return outcome
    }

    // MARK: The query of a response

    private static let beginnings: Set<String> = ["select", "with", "values"]
    /// Keywords that begin a statement or continue a query, unlike a sentence.
    private static let words = beginnings.union([
        "from", "where", "group", "having", "order", "limit", "offset", "union", "intersect", "except", "join", "inner", "left", "right",
        "cross", "natural", "on", "and", "or", "as", "insert", "update", "delete", "create", "drop", "alter", "pragma", "attach", "explain",
        "replace", "begin", "commit", "vacuum", "window",
    ])

    /// The query that a text without thoughts states.
    static func query(in text: String) -> String {
        let blocks = FencedBlock.all(in: text).blocks
        let queries = blocks.filter { $0.language.isEmpty || $0.language.contains("sql") }
        if let block = queries.last(where: { isQuery($0.text[...]) }) ?? queries.last ?? blocks.last { return block.text }
        if isQuery(text[...]) { return withoutSentences(text[...]) }
        let quoted = text.split(separator: "`", omittingEmptySubsequences: false)
        if let query = quoted.indices.dropLast().last(where: { $0 % 2 == 1 && isQuery(quoted[$0]) }) { return String(quoted[query]) }
        // Another statement may contain a query without being one.
        if text.begins(withAnyOf: words) { return text }
        // `Query: SELECT …`, and a query in lines of its own.
        for line in text.split(separator: "\n") {
            let label = line.firstIndex(of: ":").map { line[line.index(after: $0)...] }
            if let start = [line, label ?? ""].first(where: isQuery)?.startIndex { return withoutSentences(text[start...]) }
        }
        return text.ranges(of: "SELECT ").first.map { withoutSentences(text[$0.lowerBound...]) } ?? text
    }

    /// Whether a text begins as a query does, comments left out.
    private static func isQuery(_ text: Substring) -> Bool {
        let lines = text.split(separator: "\n").drop { $0.allSatisfy(\.isWhitespace) || $0.drop(while: \.isWhitespace).hasPrefix("--") }
        guard let line = lines.first, line.begins(withAnyOf: beginnings) else { return false }
        // `With this query we find …`
        return !line.begins(withAnyOf: ["with"]) || text.lowercased().contains("select")
    }

    /// A query without the sentences that follow it after a semicolon or a blank line.
    private static func withoutSentences(_ text: Substring) -> String {
        var (isText, isBlank): (Bool, Bool) = (false, false)
        for place in text.indices {
            let character = text[place]
            if character == "'" { isText.toggle() }
            let isEnd = character == ";" || character.isNewline && isBlank
            if character.isNewline { isBlank = true } else if !character.isWhitespace { isBlank = false }
            guard isEnd, !isText else { continue }
            let rest = text[text.index(after: place)...].drop(while: \.isWhitespace)
            if rest.first?.isLetter == true && !rest.begins(withAnyOf: words) { return String(text[...place]) }
        }
        return String(text)
    }
}

extension SQLVerifier {
    /// The query of a row, in `query` or in the usual answer fields, with the script that creates its database.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let (field, value) = try row.reference(named: "query")
        guard case .string(let query) = value else { throw .wrongType(field: field, found: value.name, expected: "a query as text") }
        if query.withoutOuterSpace.isEmpty { throw .blank(field: field) }
        return (row.prompt, QueryReference(setup: try Self.script(of: row), query: query).text, nil)
    }

    /// The script of a row: text, or a list of statements.
    private static func script(of row: WrittenRow) throws(TaskFileFault) -> String {
        let known = [RowFields.defaultSetup, "schema"].filter { row.members[$0] != nil }
        if row.fields.setup == nil && known.count > 1 { throw .ambiguousSetup(fields: known) }
        let field = row.fields.setup ?? known.first ?? RowFields.defaultSetup
        var statements: [String] = []
        switch try TaskRow.value(at: field, in: row.members, option: "--setup-field") {
        case .string(let text): statements = [text]
        case .array(let elements):
            for element in elements {
                guard case .string(let text) = element else {
                    throw .wrongType(field: field, found: element.name, expected: "SQL as text, or a list of such texts")
                }
                // Lists hold statements with a semicolon and without; one more changes nothing.
                statements.append(text + ";")
            }
        case let other: throw .wrongType(field: field, found: other.name, expected: "SQL as text, or a list of such texts")
        }
        return statements.joined(separator: "\n")
    }

    /// The row's own query.
    public func solution(to problem: Problem, stated: String?) -> String? { QueryReference(problem.reference)?.query }

    /// Nil: there is always a solution to try.
    public func blank(for problem: Problem) -> String? { nil }

    /// The query in a response.
    public func answer(in response: String, to question: Question) -> String? {
        guard let said = JudgedResponse(response) else { return nil }
        let query = Self.query(in: said.answer).withoutOuterSpace
        return query.isEmpty ? nil : query
    }
}

/// The reference of a problem of `sql`: a setup script and a correct query.
struct QueryReference: Sendable, Hashable {
    /// SQL that makes the tables and fills them; may be empty.
    let setup: String
    /// A query that is right.
    let query: String

    init(setup: String, query: String) {
        self.setup = setup
        self.query = query
    }

    /// Parses a problem's reference; nil if it has another form.
    init?(_ reference: String) {
        guard case .object(let members)? = try? JSONNode.read(reference), case .string(let setup)? = members["setup"],
            case .string(let query)? = members["query"]
        else { return nil }
        self.init(setup: setup, query: query)
    }

    /// The reference that states it.
    var text: String { JSONNode.object(["setup": .string(setup), "query": .string(query)]).text }
}

/// The comparison of two query results.
enum QueryComparison {
    /// Compares rows in order if `inOrder`, else as multisets; columns are matched by position, not by name.
    static func areEqual(_ first: QueryResult, _ second: QueryResult, inOrder: Bool) -> Bool {
        guard first.columns == second.columns, first.rows.count == second.rows.count else { return false }
        let (ours, theirs) = (first.rows.map(key), second.rows.map(key))
        if inOrder { return ours == theirs }
        var counts: [[String]: Int] = [:]
        for row in ours { counts[row, default: 0] += 1 }
        for row in theirs {
            guard let count = counts[row], count > 0 else { return false }
            counts[row] = count - 1
        }
        return true
    }

    /// The texts that equal rows share.
    static func key(_ row: [QueryValue]) -> [String] { row.map(key) }

    /// A text that equal values share: a whole number equals itself in floating point, no number equals a text, NULL equals NULL.
    ///
    /// Numbers in floating point count to twelve digits, since sums in another order differ in the last ones.
    private static func key(_ value: QueryValue) -> String {
        switch value {
        case .null: return "n"
        case .integer(let number): return "i\(number)"
        case .real(let number):
            guard number.isFinite else { return "r\(number)" }
            let digits = String(format: "%.11e", number)
            guard let rounded = Double(digits), rounded == rounded.rounded(), abs(rounded) < 0x1p53 else { return "r\(digits)" }
            // Beyond twelve digits a whole number must be met exactly.
            let whole = abs(rounded) < 1e12 ? rounded : number
            return whole == whole.rounded() ? "i\(Int64(whole))" : "r\(digits)"
        case .text(let text): return "t\(Array(text.utf8))"
        case .bytes(let bytes): return "b\(bytes)"
        }
    }
}

/// The properties of a query that follow from its text alone.
struct QueryShape: Sendable, Hashable {
    /// Whether its result has an order: an ORDER BY of the query itself, not of a part of it.
    let isOrdered: Bool
    /// An upper bound on the number of expressions in the query after its parts are inlined.
    ///
    /// SQLite plans by copying: a common table expression is copied for each use, and a column of an inner query is replaced by its
    /// expression. A short text in which each part uses the one before twice therefore takes exponential time before its first step, when
    /// older versions of SQLite cannot be interrupted. A part's size is at most its own names times the largest part that it uses,
    /// and the parts in it; infinite if parts lie too deep.
    let size: Double

    /// The largest size of a query that is run.
    static let largest = 5_000_000.0

    private static let mostDepth = 100

    /// The shape of a query.
    init(_ text: String) {
        let tokens = QueryToken.all(of: text)
        var depth = 0
        var isOrdered = false
        for (index, token) in tokens.enumerated() {
            switch token {
            case .open: depth += 1
            case .close: depth -= 1
            default: if depth == 0, token.is("order"), index + 1 < tokens.count, tokens[index + 1].is("by") { isOrdered = true }
            }
        }
        self.isOrdered = isOrdered
        size = QueryParts(tokens, mostDepth: Self.mostDepth)?.size ?? .infinity
    }
}

/// The queries within a query.
private struct QueryParts {
    private struct Part {
        var names: [String] = []
        var inner: [Int] = []
    }

    private var parts = [Part()]
    /// Parts by the names that WITH gives them.
    private var named: [String: [Int]] = [:]

    /// The parts of a text; nil if they lie too deep.
    init?(_ tokens: [QueryToken], mostDepth: Int) {
        // For each open bracket the part that it is in, or begins.
        var open = [0]
        for (index, token) in tokens.enumerated() {
            switch token {
            case .open:
                guard open.count <= mostDepth else { return nil }
                let isQuery = ["select", "with", "values"].contains { index + 1 < tokens.count && tokens[index + 1].is($0) }
                guard isQuery else {
                    open.append(open[open.count - 1])
                    continue
                }
                parts.append(Part())
                let part = parts.count - 1
                parts[open[open.count - 1]].inner.append(part)
                open.append(part)
                if let name = Self.name(before: index, in: tokens) { named[name, default: []].append(part) }
            case .close: if open.count > 1 { open.removeLast() }
            case .word(let word, let isQuoted):
                if isQuoted || !Self.keywords.contains(word) { parts[open[open.count - 1]].names.append(word) }
            case .other(let sign): if sign == "*" { parts[open[open.count - 1]].names.append("*") }
            }
        }
    }

    /// The name in `name [(columns)] AS [[NOT] MATERIALIZED] (` before that bracket; nil if there is none.
    private static func name(before index: Int, in tokens: [QueryToken]) -> String? {
        var place = index - 1
        for keyword in ["materialized", "not"] where place >= 0 && tokens[place].is(keyword) { place -= 1 }
        guard place > 0, tokens[place].is("as") else { return nil }
        place -= 1
        if tokens[place] == .close {
            while place > 0, tokens[place] != .open { place -= 1 }
            place -= 1
        }
        guard place >= 0, case .word(let name, _) = tokens[place] else { return nil }
        return name
    }

    /// The size of the whole.
    var size: Double {
        var sizes = [Double?](repeating: nil, count: parts.count)
        var isUnderWay = [Bool](repeating: false, count: parts.count)
        func size(of part: Int) -> Double {
            if let known = sizes[part] { return known }
            // A part that uses itself is recursive, and is not copied for it.
            if isUnderWay[part] { return 1 }
            isUnderWay[part] = true
            let used = Set(parts[part].names).flatMap { named[$0] ?? [] } + parts[part].inner
            let largest = used.map(size).max() ?? 1
            let result = Double(max(1, parts[part].names.count)) * largest + parts[part].inner.map(size).reduce(0, +)
            isUnderWay[part] = false
            sizes[part] = result
            return result
        }
        return size(of: 0)
    }

    /// Words that name nothing.
    private static let keywords: Set = [
        "select", "from", "where", "group", "by", "having", "order", "limit", "offset", "as", "on", "using", "join", "inner", "left",
        "right", "full", "outer", "cross", "natural", "union", "all", "intersect", "except", "with", "recursive", "values", "distinct",
        "and", "or", "not", "in", "is", "null", "like", "glob", "between", "exists", "case", "when", "then", "else", "end", "asc", "desc",
        "cast", "over", "partition", "window", "materialized", "collate", "nulls", "first", "last", "escape", "filter", "rows", "range",
        "preceding", "following", "unbounded", "current", "row",
    ]
}

/// A token of SQL, in as much detail as the structure of a query needs.
enum QueryToken: Sendable, Hashable {
    /// A bare word or a quoted name, in lower case.
    case word(String, isQuoted: Bool)
    case open
    case close
    /// Anything else: signs, numbers, texts.
    case other(Unicode.Scalar)

    /// The tokens of a text, without comments and white space; an unclosed quote or comment ends with the text.
    static func all(of text: String) -> [QueryToken] {
        let scalars = Array(text.unicodeScalars)
        var tokens: [QueryToken] = []
        var place = 0
        func at(_ index: Int) -> Unicode.Scalar? { index < scalars.count ? scalars[index] : nil }
        func end(of closing: Unicode.Scalar, from start: Int) -> Int { scalars[start...].firstIndex(of: closing) ?? scalars.count }
        while let scalar = at(place) {
            switch scalar {
            case "-" where at(place + 1) == "-": place = end(of: "\n", from: place)
            case "/" where at(place + 1) == "*":
                place += 2
                while place < scalars.count, !(scalars[place] == "*" && at(place + 1) == "/") { place += 1 }
                place += 2
            case "'", "\"", "`", "[":
                // A doubled quote within makes two pieces of one, which changes nothing here.
                let last = min(end(of: scalar == "[" ? "]" : scalar, from: place + 1), scalars.count)
                let content = String(String.UnicodeScalarView(scalars[(place + 1)..<last]))
                tokens.append(scalar == "'" ? .other("'") : .word(content.lowercased(), isQuoted: true))
                place = last + 1
            case "(", ")":
                tokens.append(scalar == "(" ? .open : .close)
                place += 1
            case _ where isWord(scalar):
                let start = place
                while let next = at(place), isWord(next) { place += 1 }
                let isNumber = "0"..."9" ~= scalar
                let word = String(String.UnicodeScalarView(scalars[start..<place])).lowercased()
                tokens.append(isNumber ? .other("0") : .word(word, isQuoted: false))
            default:
                if !scalar.properties.isWhitespace { tokens.append(.other(scalar)) }
                place += 1
            }
        }
        return tokens
    }

    private static func isWord(_ scalar: Unicode.Scalar) -> Bool {
        ScalarSet.Class.word.contains(scalar) || scalar.value >= 0x80 && !scalar.properties.isWhitespace
    }

    /// Whether it is that keyword.
    func `is`(_ keyword: String) -> Bool { self == .word(keyword, isQuoted: false) }
}
