import Autodidact
import Synchronization
import Texts

/// The constraint on generated text that follows from the response format and the tools of a request.
struct OutputConstraint: Sendable {
    /// Nil if the text is unconstrained.
    private(set) var constraint: TextConstraint?
    /// Special tokens that must appear in the decoded text, because they delimit tool calls.
    private(set) var spelledMarks: Set<String> = []
    /// The keywords of strict schemas that the constraint lacks.
    private(set) var unenforced: Set<String> = []

    /// - Parameters:
    ///   - form: The model's format of tool calls; nil if it has none.
    ///   - canConstrain: Whether the engine supports constrained decoding.
    /// - Throws: If the request needs a constraint that cannot be enforced.
    init(_ asked: CompletionRequest, form: ToolCallForm?, canConstrain: Bool) throws(APIError) {
        var json = JSONGrammar()
        var wholes: [TextGrammar.Part] = []
        switch asked.format {
        case .text: break
        case .object: wholes.append(json.object)
        case .schema(let schema, let isStrict):
            do {
                wholes.append(try json.values(of: schema, isStrict: isStrict, unenforced: &unenforced))
            } catch {
                throw .unsupported(asked.endpoint == .chat ? "response_format" : "text.format", "cannot be enforced: \(error)")
            }
        }
        if let tools = asked.tools {
            guard let form else {
                throw .unsupported(
                    "tools",
                    "cannot be used: the model has no chat format and only continues plain text; serve a model with a chat template")
            }
            spelledMarks = form.marks
            let isForced = tools.choice != .nothing
            // Optional calls of tools that are not strict are constrained only if the engine supports it.
            if canConstrain || isForced || tools.tools.contains(where: \.isStrict) {
                let body = try json.calls(of: tools, in: form, unenforced: &unenforced)
                if isForced || !wholes.isEmpty {
                    let opened = json.sequence([json.text(form.opening ?? ""), body])
                    let more = json.grammar.add(.repetition(json.sequence([json.text("\n"), opened]), 0 ... .max))
                    let isRepeated = form == .tagged && tools.isParallel && !tools.choice.isOne
                    wholes = (isForced ? [] : wholes) + [isRepeated ? json.sequence([opened, more]) : opened]
                } else if let opening = form.opening {
                    json.grammar.whole = body
                    constraint = TextConstraint(json.grammar, after: opening)
                } else if tools.tools.contains(where: \.isStrict) {
                    // Without a marker, text that begins like a call may be an ordinary answer.
                    throw .unsupported(
                        "tools",
                        "cannot be strict with this model unless a call is required, because no special token marks its tool calls; set "
                            + "'tool_choice' to required, or leave 'strict' out")
                }
            }
        }
        if !wholes.isEmpty {
            json.grammar.whole = json.choice(wholes)
            constraint = TextConstraint(json.grammar)
        }
        guard constraint == nil || canConstrain else {
            throw .unsupported(asked.tools == nil ? "response_format" : "tools", "needs constrained decoding, which this engine lacks")
        }
    }
}

/// Warns once of each keyword of a strict schema that is not enforced.
package final class UnenforcedKeywords: Sendable {
    private let known = Mutex<Set<String>>([])
    private let tell: @Sendable (String) -> Void

    package init(tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

    func add(_ keywords: Set<String>) {
        for keyword in keywords.sorted() where known.withLock({ $0.insert(keyword).inserted }) {
            tell("warning: a strict schema has a \(keyword), which is not enforced; the client must validate that value")
        }
    }
}

extension RequestedTools.Choice {
    fileprivate var isOne: Bool { if case .one = self { true } else { false } }
}

extension JSONGrammar {
    /// The grammar of the text after the opening marker: tool calls as chat templates render them.
    fileprivate mutating func calls(of asked: RequestedTools, in form: ToolCallForm, unenforced: inout Set<String>) throws(APIError) -> Part
    {
        var calls: [Part] = []
        for (index, tool) in asked.tools.enumerated() {
            if case .one(let name) = asked.choice, name != tool.name { continue }
            let start = "{\"name\": \(JSONNode.string(tool.name).text), \"\(form == .bare ? "parameters" : "arguments")\": "
            var arguments = object
            // An empty schema allows any value, but arguments are always an object.
            if let parameters = tool.parameters, JSONNode.parts(of: parameters)?.isEmpty == false {
                do {
                    arguments = try values(of: parameters, isStrict: tool.isStrict, unenforced: &unenforced)
                } catch {
                    // Without 'strict', the schema is only a hint.
                    if tool.isStrict { throw .unsupported("tools[\(index)]", "cannot be strict: \(error)") }
                }
            }
            calls.append(sequence([text(start), arguments, text("}")]))
        }
        let call = choice(calls)
        switch form {
        case .bare: return call
        case .tagged: return sequence([text("\n"), call, text("\n</tool_call>")])
        case .listed:
            let most = asked.isParallel && !asked.choice.isOne ? Int.max : 0
            let more = grammar.add(.repetition(sequence([text(", "), call]), 0...most))
            return sequence([choice([text(""), text(" ")]), text("["), call, more, text("]")])
        }
    }
}
