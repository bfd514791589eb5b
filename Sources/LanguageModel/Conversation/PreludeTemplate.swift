/// Jinja that rewrites `messages` before a chat template reads them.
enum PreludeTemplate {
    /// As `ConversationEncoder.addingInstruction(to:)`.
    static func instruction(_ text: String) -> String {
        #"""
        {%- set autodidact = namespace(missing=true, instruction=\#(literal(text))) %}
        {%- for turn in messages %}
            {%- if turn['role'] == 'system' %}{%- set autodidact.missing = false %}{%- endif %}
        {%- endfor %}
        {%- if autodidact.missing %}
            {%- set messages = [{'role': 'system', 'content': autodidact.instruction}] + messages %}
        {%- elif messages[0]['role'] == 'system' and messages[0]['content'] is string %}
            {%- if (autodidact.instruction + '\n\n').startswith((messages[0]['content'] | trim) + '\n\n') %}
                {%- set messages = [{'role': 'system', 'content': autodidact.instruction}] + messages[1:] %}
            {%- endif %}
        {%- endif %}
        """#
    }

    /// As `ConversationEncoder.prepared(_:)` for a format without system turns.
    static let foldingSystem = #"""
        {%- set autodidact = namespace(pending='', messages=[]) %}
        {%- for turn in messages %}
            {%- if turn['role'] == 'system' %}
                {%- if turn['content'] | trim %}
                    {%- set autodidact.pending = autodidact.pending + (turn['content'] | trim) + '\n\n' %}
                {%- endif %}
            {%- elif turn['role'] == 'user' and autodidact.pending %}
                {%- set autodidact.messages = autodidact.messages + [{'role': 'user', 'content': autodidact.pending + turn['content']}] %}
                {%- set autodidact.pending = '' %}
            {%- else %}
                {%- set autodidact.messages = autodidact.messages + [turn] %}
            {%- endif %}
        {%- endfor %}
        {%- if autodidact.pending %}
            {%- set autodidact.messages = autodidact.messages + [{'role': 'user', 'content': autodidact.pending | trim}] %}
        {%- endif %}
        {%- set messages = autodidact.messages %}
        """#

    /// Describes the tools in the system message, and writes calls and results as text; a user's consecutive messages become one.
    static let toolsAsText = #"""
        {%- set autodidact = namespace(active=false, text='', role='', messages=[]) %}
        {%- if tools %}{%- set autodidact.active = true %}{%- endif %}
        {%- for turn in messages %}
            {%- if turn['tool_calls'] %}{%- set autodidact.active = true %}{%- endif %}
        {%- endfor %}
        {%- if autodidact.active %}
            {%- for turn in messages %}
                {%- set autodidact.text = turn['content'] or '' %}
                {%- set autodidact.role = turn['role'] %}
                {%- if turn['role'] == 'tool' %}
                    {%- set autodidact.text = '<tool_response>\n' + autodidact.text + '\n</tool_response>' %}
                    {%- set autodidact.role = 'user' %}
                {%- endif %}
                {%- for call in turn['tool_calls'] or [] %}
                    {%- set given = call['function']['arguments'] %}
                    {%- set autodidact.text = autodidact.text + ('\n' if autodidact.text else '') + '<tool_call>\n{"name": '
                        + (call['function']['name'] | tojson) + ', "arguments": ' + (given if given is string else (given | tojson))
                        + '}\n</tool_call>' %}
                {%- endfor %}
                {%- if autodidact.role == 'user' and autodidact.messages and autodidact.messages[-1]['role'] == 'user' %}
                    {%- set autodidact.text = autodidact.messages[-1]['content'] + '\n' + autodidact.text %}
                    {%- set autodidact.messages = autodidact.messages[:-1] %}
                {%- endif %}
                {%- set autodidact.messages = autodidact.messages + [{'role': autodidact.role, 'content': autodidact.text}] %}
            {%- endfor %}
            {%- if tools %}
                {%- set autodidact.text = 'You may call these functions, each described by a line of JSON:\n' %}
                {%- for tool in tools %}{%- set autodidact.text = autodidact.text + (tool | tojson) + '\n' %}{%- endfor %}
                {%- set autodidact.text = autodidact.text + 'To call one, write this with its name and arguments, and nothing after it:\n'
                    + '<tool_call>\n{"name": "NAME", "arguments": {}' + '}\n</tool_call>\n'
                    + 'The next message then holds its result between <tool_response> and </tool_response>.' %}
                {%- if autodidact.messages[0]['role'] == 'system' %}
                    {%- set autodidact.text = autodidact.messages[0]['content'] + '\n\n' + autodidact.text %}
                    {%- set autodidact.messages = autodidact.messages[1:] %}
                {%- endif %}
                {%- set autodidact.messages = [{'role': 'system', 'content': autodidact.text}] + autodidact.messages %}
            {%- endif %}
            {%- set messages = autodidact.messages %}
            {%- set tools = none %}
        {%- endif %}
        """#

    /// A Jinja string literal, with only the escapes that every implementation reads.
    static func literal(_ text: String) -> String {
        let escapes: [Unicode.Scalar: String] = ["\\": #"\\"#, "'": #"\'"#, "\n": #"\n"#, "\r": #"\r"#, "\t": #"\t"#]
        return "'" + text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "'"
    }
}
