extension ErrorBody {
    /// The limit on prompt and response together that a refusal names, with the tokens that the prompt leaves; nil if it names none.
    ///
    /// The patterns are those of OpenAI, vLLM, SGLang, OpenRouter, TGI and Anthropic, and of Groq's limit on tokens a minute.
    /// - Parameter asked: The refused request's token limit.
    func tokenLimit(asked: Int) -> (total: Int, room: Int)? {
        let text = text.lowercased()
        func number(_ pattern: Regex<(Substring, Substring)>) -> Int? { text.firstMatch(of: pattern).flatMap { Int($0.1) } }
        if text.contains("request too large"), let total = number(/limit (\d{1,9})/), let requested = number(/requested (\d{1,9})/) {
            return (total, total - (requested - asked))
        }
        guard let total = number(/(?:context length (?:is|of)|must be <=|\+ \d+ >) (\d{1,9})/),
            let prompt = number(/(\d{1,9}) (?:`?inputs?`? tokens|in the messages|in your prompt|tokens from the input|of text input|\+ \d)/)
        else { return nil }
        return (total, total - prompt)
    }
}
