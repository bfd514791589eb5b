import Autodidact
import Texts

/// One value of `--tools`.
enum ToolSource: Hashable {
    case python
    /// The path of a folder or of one file.
    case search(String)
    case graph(String)
    /// The shell command of an MCP server.
    case server(String)

    private static let forms = ["python": "python", "search": "search:DIR", "graph": "graph:FILE"]

    /// Parses a value, and refuses one that is probably meant as a built-in tool.
    init(_ value: String) throws(BadInput) {
        let text = value.withoutOuterSpace, kind = String(text.prefix { $0 != ":" }),
            path = text.dropFirst(kind.count + 1).withoutOuterSpace
        func refusal(_ remedy: String) -> BadInput { BadInput("--tools '\(text.shown)' \(remedy)") }
        switch kind {
        case "python" where text == kind: self = .python
        case "search" where !path.isEmpty: self = .search(path)
        case "graph" where !path.isEmpty: self = .graph(path)
        case "http", "https": throw refusal("is an address, but only MCP servers on stdio are supported; give the server's command")
        case "": throw refusal("names no tool; give python, search:DIR, graph:FILE, or the command of an MCP server")
        default:
            let word = String(kind.prefix { !$0.isWhitespace && $0 != "," && $0 != "=" })
            if Self.forms[word] != nil, kind.dropFirst(word.count).first == "," { throw refusal("is a list; repeat --tools for each tool") }
            if word != "python", let form = Self.forms[word] { throw refusal("needs a path after a colon; write \(form)") }
            if word == kind, !word.contains("/"),
                let form = nearestName(to: word, among: Self.forms.keys.sorted()).flatMap({ Self.forms[$0] })
            {
                throw refusal("is not a built-in tool; did you mean '\(form)'? (name an MCP server of that name by its path)")
            }
            self = .server(text)
        }
    }
}
