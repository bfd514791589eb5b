import Texts

/// A text that holds a prompt and, after a mark such as `### Response:`, its answer.
struct JoinedText {
    let prompt: String
    /// Nil if nothing follows the mark.
    let answer: String?

    private static let marks = ["### Response:", "### Assistant:", "### Answer:", "\nAssistant:", "\nAnswer:", "\nResponse:", "\nOutput:"]

    /// Cuts a text at its last mark; nil if it has none.
    init?(_ written: String, mark: String) {
        let text: String = written.replacing("\r\n", with: "\n")
        guard let place = text.ranges(of: mark).last else { return nil }
        let rest = TemplatedText.withoutEnd(String(text[place.upperBound...])).withoutOuterSpace
        prompt = String(text[..<place.lowerBound])
        answer = rest.isEmpty ? nil : rest
    }

    /// The mark that an answer follows in nine of ten texts; nil if there is none.
    static func mark(in texts: [String]) -> String? {
        // Without a `Q:`, an `A:` may be a speaker or a choice.
        let candidates: [String] = texts.allSatisfy({ $0.contains("Q:") }) ? marks + ["\nA:"] : marks
        return candidates.first { mark in
            let answered = texts.count { JoinedText($0, mark: mark)?.answer != nil }
            return answered > 0 && 10 * answered >= 9 * texts.count
        }
    }
}
