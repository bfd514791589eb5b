import Randomness
import TaskLibrary
import Texts

/// A source of rows with odd spacing, scripts, numbering and tag schemes, whose right answers are known.
struct GeneratedRows {
    /// A row as the file has it, and the response that means its answer.
    typealias Row = (line: String, response: String)

    private var generator: KeyedGenerator
    /// Whether a word of the text gives away its label, its label set or the whole part of its score.
    var hasCues = false

    static let names = ["Mira Falk", "Zoë", "Ирина", "Jose\u{301} Paz", "Δήμητρα", "محمد", "O'Neil"]
    static let cities = ["Oslo", "New Ulm", "Köln", "東京", "São Tomé", "Київ"]
    static let openings = ["", "   ", "\t", "Hi,\r\n\r\n", "Hi,\u{200B} ", "\u{FEFF}", "🚢 ", "\u{A0}", "Gu\u{AD}ten Tag. ", "\u{200F}\n"]
    private static let spaces = ["", "", " ", "\t", "\u{A0}", " \r\n"]
    private static let cues = ["alone", "gladly", "twice", "early", "unseen", "abroad"]

    init(seed: Int) { generator = SeedTree(root: 7)("rows", seed).generator }

    mutating func pick<Element>(_ all: [Element]) -> Element { all[generator.index(below: all.count)] }

    /// An object on one line; the values are JSON.
    static func object(_ members: KeyValuePairs<String, String>) -> String {
        "{" + members.map { "\($0.key.jsonLiteral): \($0.value)" }.joined(separator: ", ") + "}"
    }

    static func list(_ values: [String]) -> String { "[" + values.joined(separator: ", ") + "]" }

    /// Rows of a kind; `style` chooses among the notations that the kind has.
    mutating func rows(of kind: JobKind, style: Int, count: Int = 60) -> [Row] {
        (0..<count).map { row(of: kind, style: style, number: $0) }
    }

    private mutating func padded(_ text: String) -> String { (pick(Self.spaces) + text + pick(Self.spaces)).jsonLiteral }

    private mutating func row(of kind: JobKind, style: Int, number: Int) -> Row {
        let (name, city, opening) = (pick(Self.names), pick(Self.cities), pick(Self.openings))
        let period = kind == .labels ? 3 : kind == .scores ? 5 : 6
        let cue = hasCues ? " " + Self.cues[number % period] : ""
        let text = "\(opening)Today \(name) flew\(cue) to \(city) on day \(number)."
        func row(_ column: String, _ json: String, _ response: String) -> Row {
            ("{\"text\": \(text.jsonLiteral), \(column.jsonLiteral): \(json)}", response)
        }
        switch kind {
        case .labels:
            let label = [["[BUG]", "{docs}", "[F]"], ["0", "1", "2"], ["C++", "C", "C#"], ["好", "плохо", "é"]][style % 4][number % 3]
            return row("label", padded(label), label)
        case .labelSets:
            let sets: [[String]] = [["[UI]"], ["blå"], ["紅"], ["[UI]", "blå"], ["紅", "blå"], ["[UI]", "blå", "紅"]]
            let chosen: [String] = sets[number % sets.count]
            let cell = style % 2 == 0 ? Self.list(chosen.map(\.jsonLiteral)) : chosen.joined(separator: style % 4 == 1 ? "|" : "; ")
            return row("labels", style % 2 == 0 ? cell : padded(cell), cell)
        case .scores:
            let score = "\(style % 2 == 0 ? "" : "-")\(number % 5).\(1 + number % 9)"
            return row("score", style < 2 ? score : padded(score), score)
        case .numbers: return row("answer", style % 2 == 0 ? "\(37 * number - 99)" : padded("\(37 * number - 99)"), "\(37 * number - 99)")
        case .math:
            let formula = style % 2 == 0 ? "\\frac{\(number)}{x}" : "x^\(number % 9) + \(number)"
            return row("answer", padded(formula), "\\boxed{\(formula)}")
        case .shortAnswers: return row("answer", padded("\(city) \(number)"), "\(city) \(number)")
        case .exact:
            let answer = ["^a\(number).*", "D:\\data\\\(number).txt", "[a-z]{\(number)}[0-9]", "/srv/\(number)/a"][style % 4]
            return row("answer", padded(answer), answer)
        case .text:
            let answer = "On that day \(name) took flight \(number) and did not come back."
            return row("answer", padded(answer), answer)
        case .objects:
            let answer = Self.object(["z": "\(name)!".jsonLiteral, "a": "[\(number), true]"])
            return row("fields", style % 2 == 0 ? answer : padded(answer), answer)
        case .calculations:
            let (first, second) = (number + 2, 2 + number % 5)
            let question = "\(opening)\(name) has \(first) bags of \(second) figs. How many figs?".jsonLiteral
            return (
                Self.object(["question": question, "equation": padded("\(first) * \(second)"), "answer": "\(first * second)"]),
                "\(first) * \(second)"
            )
        case .passages:
            let value = pick(["1.5 mg", "-5", "C++", "type A", city])
            let context = "\(opening)Sheet \(number) of \(name) says \(value) today.".jsonLiteral
            let answers = Self.object(["text": Self.list(number % 9 == 0 ? [] : [value.jsonLiteral])])
            return (
                Self.object(["context": context, "question": "\"What does it say?\"", "answers": answers]),
                number % 9 == 0 ? "no answer" : value
            )
        case .choices:
            let (columnBase, answerBase, right) = (style % 2, style / 2 % 2, number % 3)
            let columns: [String] = (0..<3).map { "\"choice\($0 + columnBase)\": \(padded("\(city) \($0)"))" }
            let label = pick(["\(right + answerBase)", "\"\(right + answerBase)\""])
            return ("{\"question\": \(text.jsonLiteral), \(columns.joined(separator: ", ")), \"label\": \(label)}", ["A", "B", "C"][right])
        case .entities:
            let scheme = [
                ["O", "B-PER", "I-PER", "B-LOC"], ["O", "B-PER", "L-PER", "U-LOC"], ["o", "per_b", "per_i", "loc_b"], ["0", "1", "2", "5"],
            ]
            let tags: [String] = [0, 0, 1, 2, 0, 3, 0].map { style % 4 == 3 ? scheme[3][$0] : scheme[style % 4][$0].jsonLiteral }
            let tokens = ["Today", pick(["", " ", "\n", "\u{200B}", "🚢"]), name, "Lund", "to", city, "\(number)"]
            return (Self.object(["tokens": Self.list(tokens.map(\.jsonLiteral)), "tags": Self.list(tags)]), Self.list(tags))
        case .toolCalls:
            let call = Self.object(["name": "\"book\"", "arguments": Self.object(["city": city.jsonLiteral])])
            let turns = [
                Self.object(["role": "\"user\"", "content": text.jsonLiteral]),
                Self.object(["role": "\"assistant\"", "tool_calls": Self.list([Self.object(["function": call])])]),
            ]
            return (Self.object(["messages": Self.list(turns)]), "<tool_call>\n\(call)\n</tool_call>")
        case .queries:
            let query = "SELECT name FROM city WHERE people = \(10 * number)"
            return (Self.object(["question": text.jsonLiteral, "query": padded(query)]), query)
        case .programs:
            let program = "def f(x):\n    return \(name.jsonLiteral)"
            let tests = Self.list(["assert f(1) == \(name.jsonLiteral)".jsonLiteral])
            return (
                Self.object(["prompt": text.jsonLiteral, "entry_point": "\"f\"", "tests": tests, "solution": program.jsonLiteral]), program
            )
        case .preferences:
            return (Self.object(["prompt": text.jsonLiteral, "chosen": name.jsonLiteral, "rejected": city.jsonLiteral]), name)
        }
    }

    /// Rows whose entities have offsets; `style` chooses their unit, their first value, their end, their notation and the columns.
    mutating func rowsWithOffsets(style: Int, count: Int = 60, openings: [String] = Self.openings) -> [Row] {
        (0..<count).map { (number: Int) -> Row in
            let (name, city) = (pick(Self.names), pick(Self.cities))
            let parts = ["\(pick(openings))Today ", name, " flew to ", city, " on day \(number).\(pick(Self.spaces))"]
            func length(_ count: Int) -> Int {
                let start = parts.prefix(count).joined()
                return [start.unicodeScalars.count, start.utf16.count, start.utf8.count][style % 3]
            }
            let shifts: [(Int, Int)] = [(0, 0), (0, -1), (1, 0), (0, 0)]
            let (first, last) = shifts[style / 3 % 4]
            let entities = [(1, "PER"), (3, "LOC")].map { (index: Int, type: String) -> String in
                let (start, end) = ("\(length(index) + first)", "\(length(index + 1) + last)")
                if style % 2 == 0 { return Self.list([start, end, type.jsonLiteral]) }
                return Self.object(["text": parts[index].jsonLiteral, "label": type.jsonLiteral, "start": start, "end": end])
            }
            let (text, answer) = (parts.joined().jsonLiteral, Self.list(entities))
            if style == 9 { return (Self.object(["title": "\"Trip \(number)\"", "text": text, "entities": answer]), answer) }
            if style == 10 {
                return (Self.object(["instruction": "\"Find the names.\"", "input": text, "output": answer.jsonLiteral]), answer)
            }
            return (Self.object(["text": text, "entities": answer]), answer)
        }
    }
}
