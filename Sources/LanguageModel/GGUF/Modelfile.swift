import Texts

/// The Modelfile from which Ollama creates a model of a GGUF file: template, stop tokens and sampling settings.
///
/// Without a `TEMPLATE`, Ollama replaces the file's Jinja template with a similar one of its own, which may lack the default system
/// message; before version 0.30 it never runs Jinja. So the template is translated to Go's template language.
package struct Modelfile: Sendable {
    package let text: String
    /// Whether the chat template could be translated; if not, only Ollama 0.30 and newer can ask the model correctly.
    package let hasTemplate: Bool

    /// The Modelfile for the GGUF file of that name in the same folder.
    package init(for conversion: GGUFConversion, fileName: String) {
        let (model, generation) = (conversion.model, conversion.model.generation)
        let template = model.chatTemplate.flatMap(TurnFrames.init)?.goTemplate(omitting: conversion.vocabulary.addedBeginning)
        let stops = model.stopTokens.compactMap { id in model.tokenizer.addedTokens.first { $0.id == id }?.content }
        var lines = ["FROM " + Self.quoted("./" + fileName)]
        lines.append(template.map { "TEMPLATE \"\"\"\($0)\"\"\"" } ?? "# Needs Ollama 0.30 or newer, which runs the file's own template.")
        lines += stops.map { "PARAMETER stop " + Self.quoted($0) }
        lines += [
            "temperature \(generation.doSample == true ? generation.temperature ?? 1 : 0)", "top_k \(generation.topK ?? 0)",
            "top_p \(generation.topP ?? 1)", "min_p 0", "repeat_penalty 1", "num_predict \(generation.maximumNewTokens ?? -1)",
        ].map { "PARAMETER " + $0 }
        (text, hasTemplate) = (lines.joined(separator: "\n") + "\n", template != nil)
    }

    private static func quoted(_ text: String) -> String {
        if text.contains("\"") { return "\"\"\"\(text)\"\"\"" }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "./_-".contains($0)) } ? text : "\"\(text)\""
    }
}

/// The fixed texts that a chat template writes around the messages of a conversation without tools.
struct TurnFrames {
    /// Before the first question, if there is no system message.
    private let beginning: String
    /// Around the system message, up to the first question.
    private let system: (before: String, after: String)
    /// Around an earlier answer, from the question before it up to the next.
    private let answer: (before: String, after: String)
    /// After the last question.
    private let opening: String

    /// Finds the texts by running the template; nil if it writes more than fixed texts between the messages.
    init?(_ template: ChatTemplate) {
        // A template that cannot be run, or that refuses a probe, is one that has no such texts.
        guard let layout = try? TemplateLayout(template) else { return nil }
        func frames(_ roles: [Message.Role]) -> [String]? {
            let messages = roles.enumerated().map { Message($1, "Probe number \($0).") }
            guard var rest = try? layout.parts(of: messages, opensReply: true).map(\.text).joined() else { return nil }
            var frames: [String] = []
            for message in messages {
                let pieces = rest.pieces(between: message.content)
                guard pieces.count == 2 else { return nil }
                frames.append(pieces[0])
                rest = pieces[1]
            }
            return frames + [rest]
        }
        let turns: [Message.Role] = [.user, .assistant, .user, .assistant, .user]
        guard let one = frames([.user]), let several = frames(turns) else { return nil }
        (beginning, opening, answer) = (one[0], one[1], (several[1], several[2]))
        let later = [answer.before, answer.after, answer.before, answer.after, opening]
        guard several == [beginning] + later else { return nil }
        if let instructed = frames([.system, .user]) {
            system = (instructed[0], instructed[1])
            guard instructed[2] == opening, frames([.system] + turns) == [system.before, system.after] + later else { return nil }
        } else {
            // The template has no system role, so the text precedes the first question.
            system = (beginning, "\n\n")
        }
    }

    /// The template in Go's language, without the first token that Ollama adds by itself.
    func goTemplate(omitting first: String?) -> String {
        func start(_ text: String) -> String {
            Self.literal(first.flatMap { text.begins(with: $0) ? text.dropping(bytesAtStart: $0.utf8.count) : nil } ?? text)
        }
        return """
            {{- if .System }}\(start(system.before)){{ .System }}\(Self.literal(system.after)){{ else }}\(start(beginning)){{ end }}
            {{- range .Messages }}
            {{- if eq .Role "assistant" }}\(Self.literal(answer.before)){{ .Content }}\(Self.literal(answer.after))
            {{- else if ne .Role "system" }}{{ .Content }}
            {{- end }}
            {{- end }}\(Self.literal(opening))
            """
    }

    /// An action that prints a text; quotes and unprintable characters, which Ollama's parser drops, are escaped by number.
    private static func literal(_ text: String) -> String {
        guard !text.isEmpty else { return "" }
        var escaped = ""
        for scalar in text.unicodeScalars {
            if scalar == "\n" {
                escaped += "\\n"
            } else if scalar == "\"" || scalar == "\\" || !(0x20..<0x7F).contains(scalar.value) && !scalar.properties.isAlphabetic {
                let digits = String(scalar.value, radix: 16)
                escaped += "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
            } else {
                escaped.unicodeScalars.append(scalar)
            }
        }
        return "{{ \"\(escaped)\" }}"
    }
}
