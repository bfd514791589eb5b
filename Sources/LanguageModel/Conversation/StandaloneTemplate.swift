// A chat template with which other programs ask a model as a `ConversationEncoder` does.
//
// The Jinja here keeps to the subset that llama.cpp reads as well as transformers.

extension ConversationEncoder {
    /// A chat template that gives this encoder's tokens without any option: its format, instruction, thinking switch and date.
    ///
    /// It is the model's own template, unchanged, if that is enough.
    ///
    /// - Parameter withTools: Whether a template without a place for tools is extended to write them as text.
    /// - Throws: `ConversationError.noEquivalentTemplate` if the instruction spells a special token, because a template's own text cannot
    ///   be kept from becoming one.
    public func standaloneTemplate(withTools: Bool = false) throws(ConversationError) -> ChatTemplate {
        let switches = format.template == nil ? [:] : format.templateArguments
        let preludes =
            switches.sorted { $0.key < $1.key }.map { "{%- set \($0.key) = \($0.value) %}" }
            + [instruction.map(PreludeTemplate.instruction)].compactMap(\.self)
            + (withTools && format != .plain && ownToolCallSyntax == nil ? [PreludeTemplate.toolsAsText] : [])
        let template = try template(after: preludes).withFixedDate()
        let written = try ConversationEncoder(ConversationFormat(running: template), tokenizer: tokenizer)
        let question = [Message(.user, "What is said?")]
        guard try written.prompt(of: question) == prompt(of: question) else { throw .noEquivalentTemplate(format: format.name) }
        return template
    }

    /// The format as a template, after Jinja that rewrites the messages.
    func template(after preludes: [String]) -> ChatTemplate {
        let own = format.template
        let beginning = beginning.compactMap(tokenizer.spelling).joined()
        let parts = preludes + (hasSystemTurn ? [] : [PreludeTemplate.foldingSystem]) + [own?.text ?? format.jinja(after: beginning)]
        // Jinja drops the line break after a block, so the preludes write nothing.
        return ChatTemplate(text: parts.joined(separator: "\n"), file: own?.file ?? ChatTemplate.ownFile, marks: own?.marks ?? [:])
    }
}

extension ChatTemplate {
    /// The date that templates get if they ask for today's: equal runs must give equal tokens.
    public static let fixedDate = "26 July 2024"

    /// Whether the template asks for today's date, and so gets `fixedDate`.
    public var readsDate: Bool { text.contains("strftime_now") }

    /// This template with `fixedDate` in place of each call for today's.
    fileprivate func withFixedDate() throws(ConversationError) -> ChatTemplate {
        do {
            let fixed = try text.replacing(/strftime_now\(\s*(?:'[^']*'|"[^"]*")\s*\)/) { call in
                PreludeTemplate.literal(try JinjaTemplate("{{ \(call.output) }}").render([:]).string)
            }
            return ChatTemplate(text: fixed, file: file, marks: marks)
        } catch {
            throw .unusableTemplate(file: file, line: nil, reason: "its date cannot be written: \(error)")
        }
    }
}

extension ConversationFormat {
    /// A format by name as Jinja; `beginning` spells the tokens that precede plain text.
    fileprivate func jinja(after beginning: String) -> String {
        let turns: String
        switch layout {
        case .template(let own): return own.template.text
        case .plain:
            let isOpen = #"turn['role'] == 'assistant' or not turn['content'].endswith('\n')"#
            let lineBreak = endsLines ? #"{%- if \#(isOpen) %}{{- '\n' }}{%- endif %}"# : ""
            return "{{- \(PreludeTemplate.literal(beginning)) }}{%- for turn in messages %}{{- turn['content'] }}\(lineBreak){%- endfor %}"
        case .chatML(let layout): turns = layout.jinja
        case .headers(let layout): turns = layout.jinja
        }
        return turns + "\n{%- if add_generation_prompt %}{{- \(PreludeTemplate.literal(replyOpening)) }}{%- endif %}"
    }
}

extension ChatMLLayout {
    /// As `turns(of:from:)`.
    fileprivate var jinja: String {
        let system = defaultSystem.map {
            let turn = PreludeTemplate.literal("\(Self.start)system\n\($0)\(Self.end)\n")
            return "{%- if messages[0]['role'] != 'system' %}{{- \(turn) }}{%- endif %}"
        }
        let lastQuestion = #"""
            {%- set last = namespace(question=(messages | length) - 1) %}
            {%- for turn in messages %}
                {%- if turn['role'] == 'user'
                    and not (turn['content'].startswith('<tool_response>') and turn['content'].endswith('</tool_response>')) %}
                    {%- set last.question = loop.index0 %}
                {%- endif %}
            {%- endfor %}
            """#
        let results = #"""
                {%- elif turn['role'] == 'tool' %}
                    {%- if loop.first or messages[loop.index0 - 1]['role'] != 'tool' %}{{- '<|im_start|>user' }}{%- endif %}
                    {{- '\n<tool_response>\n' + turn['content'] + '\n</tool_response>' }}
                    {%- if loop.last or messages[loop.index0 + 1]['role'] != 'tool' %}{{- '<|im_end|>\n' }}{%- endif %}
            """#
        let thoughts = #"""
                {%- elif turn['role'] == 'assistant' %}
                    {%- set pieces = turn['content'].split('</think>') %}
                    {%- set answer = pieces[-1].lstrip('\n') if (pieces | length) > 1 else turn['content'] %}
                    {%- set thoughts = pieces[0].split('<think>')[-1].strip('\n') if (pieces | length) > 1 else '' %}
                    {{- '<|im_start|>assistant\n' }}
                    {%- if loop.index0 > last.question and (loop.last or thoughts) %}
                        {{- '<think>\n' + thoughts + '\n</think>\n\n' + answer.lstrip('\n') }}
                    {%- else %}
                        {{- answer }}
                    {%- endif %}
                    {{- '<|im_end|>\n' }}
            """#
        let turn = #"        {{- '<|im_start|>' + turn['role'] + '\n' + turn['content'] + '<|im_end|>\n' }}"#
        let lines = [
            system, thinking == .none ? nil : lastQuestion, "{%- for turn in messages %}", "    {%- if turn['role'] == 'user' %}", turn,
            groupsToolAnswers ? results : nil, thinking == .none ? nil : thoughts, "    {%- else %}", turn, "    {%- endif %}",
            "{%- endfor %}",
        ]
        return lines.compactMap(\.self).joined(separator: "\n")
    }
}

extension HeaderLayout {
    /// As `turns(of:from:)`.
    fileprivate var jinja: String {
        let turn = #"{{- '<|start_header_id|>' + turn['role'] + '<|end_header_id|>\n\n' + (turn['content'] | trim) + '<|eot_id|>' }}"#
        guard let preamble else { return "{{- '\(Self.beginning)' }}{%- for turn in messages %}\(turn){%- endfor %}" }
        return #"""
            {{- \#(PreludeTemplate.literal(Self.beginning + Self.header("system") + preamble)) }}
            {%- if messages[0]['role'] == 'system' %}{{- messages[0]['content'] | trim }}{%- set messages = messages[1:] %}{%- endif %}
            {{- '<|eot_id|>' }}
            {%- for turn in messages %}
                {%- if turn['role'] == 'tool' %}
                    {{- '<|start_header_id|>ipython<|end_header_id|>\n\n' + (turn['content'] | tojson) + '<|eot_id|>' }}
                {%- else %}
                    \#(turn)
                {%- endif %}
            {%- endfor %}
            """#
    }
}
