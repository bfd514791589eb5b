import Autodidact
import Texts

extension AnswerRule {
    /// The canonical form of an answer from a file, or of a whole response that is right; nil if it can be neither.
    ///
    /// - Parameter question: The prompt, whose choices may be numbered.
    func reference(_ answer: String, to question: String = "") -> String? {
        switch self {
        case .exact, .stated: return self.answer(in: answer)
        case .math: return MathReference.text(of: answer)
        case .choice:
            guard let said = JudgedResponse(answer)?.answer else { return nil }
            return StatedChoice.reference(said, to: question).map(String.init)
        case .number:
            guard let said = Self.numeral(in: answer) else { return nil }
            // Twice, because a reference is parsed again for each comparison.
            let number = ExactNumber(said) ?? StatedNumber.reference(said, to: question)
            return number.flatMap { ExactNumber($0.text) }.map(\.text)
        }
    }

    /// The text of an answer with ASCII minus signs; nil if it ends within its thoughts.
    static func numeral(in answer: String) -> String? {
        guard let text = JudgedResponse(answer)?.answer.withoutOuterSpace else { return nil }
        return text.unicodeScalars.contains("\u{2212}") ? text.replacing("\u{2212}", with: "-") : text
    }

    /// The answer that a response to a question commits to, in canonical form; nil if it states none.
    func answer(in response: String, to question: String = "") -> String? {
        JudgedResponse(response).flatMap { answer(stated: $0.answer, to: question)?.value }
    }

    /// `Yes.` equals `yes`, whatever the row's answer is.
    private static func plainWord(_ answer: String) -> String {
        let word = (answer.last == "." ? String(answer.dropLast()) : answer).lowercased()
        return ["yes", "no", "true", "false", "valid", "invalid"].contains(word) ? word : answer
    }

    /// The same of a text without thoughts, with the layer that found it.
    func answer(stated text: String, to question: String) -> (value: String, layer: AnswerLayer)? {
        switch self {
        case .exact:
            let text = text.collapsingSpace
            return text.isEmpty ? nil : (text, .marked)
        case .stated: return StatedText.find(in: text, to: question).map { (Self.plainWord($0.value), $0.layer) }
        case .choice: return StatedChoice.find(in: text, to: question).map { (String($0.value), $0.layer) }
        case .math:
            guard let (answer, layer) = MathResponse.answer(stated: text) else { return nil }
            return MathReference.text(of: answer.canonical).map { ($0, layer) }
        case .number:
            guard case (.number(let number, _), let layer) = StatedNumber.find(in: text, to: question) else { return nil }
            return (number.text, layer)
        }
    }

    /// Why a text without thoughts states no answer.
    func lack(in text: String) -> String {
        switch self {
        case .exact: return "the response is empty"
        case .stated: return "the response states no answer"
        case .choice: return "the response settles on no letter"
        case .math: return "the response states no final answer"
        case .number:
            guard case .unclear(let word) = StatedNumber.find(in: text).value else { return "the response states no number" }
            return "'\(word.prefix(40))' at the last digit is not a plain number"
        }
    }
}

extension AnswerRule {
    /// The verdict on a text without thoughts, and the layer that found its answer; no layer if there is no answer.
    ///
    /// - Parameter labels: The answers of the other rows.
    func verdict(on said: String, for problem: Problem, labels: [String] = []) -> (verdict: Verdict, layer: AnswerLayer?) {
        if isVerbatim(said, problem.reference) { return (.correct, .marked) }
        if self == .math { return Self.mathVerdict(on: said, for: problem) }
        let references = RightAnswers.all(in: problem.reference).compactMap { reference($0, to: problem.prompt) }
        guard !references.isEmpty else {
            return (.unscorable(reason: "the reference of problem \(problem.id) cannot be read by verifier \(rawValue)"), nil)
        }
        if references.contains(said) { return (.correct, .marked) }
        if self == .stated, let layer = StatedText.layer(stating: references, in: said, to: problem.prompt, labels: labels) {
            return (.correct, layer)
        }
        guard let (answer, layer) = answer(stated: said, to: problem.prompt) else { return (.wrong(lack(in: said)), nil) }
        if self == .stated, references.contains(answer) { return (.wrong("the response does not commit to one answer"), layer) }
        let isSame = references.contains {
            $0 == answer || self == .number && Self.isPercentage(answer, of: $0, in: said, to: problem.prompt)
        }
        return (isSame ? .correct : .wrong("'\(answer.shownStart)' is not the answer"), layer)
    }

    /// Whether a response repeats the reference exactly, so that neither needs to be parsed.
    private func isVerbatim(_ said: String, _ reference: String) -> Bool {
        switch self {
        case .exact, .number: false
        case .stated: said == reference && said.contains(where: \.isLetter)
        case .choice: said == reference && said.utf8.count == 1 && said.first?.isUppercase == true
        case .math: said == "\\boxed{\(reference)}" && !reference.allSatisfy(\.isWhitespace)
        }
    }

    /// Whether a response gives a share as a percentage: `50 %` for 0.5.
    private static func isPercentage(_ answer: String, of reference: String, in response: String, to question: String) -> Bool {
        guard ExactNumber("\(answer)e-2")?.text == reference, !question.contains("%"), !question.lowercased().contains("percent") else {
            return false
        }
        return ["%", " %", "\\%", " percent", " per cent"].contains { response.contains(answer + $0) }
    }

    /// Correct if the final answer is proven to equal the reference, and does not just repeat the question.
    private static func mathVerdict(on said: String, for problem: Problem) -> (verdict: Verdict, layer: AnswerLayer?) {
        guard let written = MathReference.text(of: problem.reference) else {
            return (.unscorable(reason: "the reference of problem \(problem.id) is empty"), nil)
        }
        guard let reference = MathAnswer(written), let (answer, layer) = MathResponse.answer(stated: said, to: problem.prompt) else {
            return (.wrong(math.lack(in: said)), nil)
        }
        let shown = answer.text.shownStart, isOrdered = MathPrompt.asksForOrder(problem.prompt)
        do {
            guard
                try answer.agrees(with: reference, listsAreOrdered: isOrdered)
                    || MathPrompt.result(of: answer, besides: reference, in: problem.prompt)?.agrees(
                        with: reference, listsAreOrdered: isOrdered) ?? false
            else {
                return (.wrong(answer.isReadable ? "'\(shown)' is not the answer" : "'\(shown)' cannot be read as an answer"), layer)
            }
        } catch {
            return (.unscorable(reason: "comparing '\(shown)' with the reference of problem \(problem.id) takes too much work"), layer)
        }
        let repeats = MathPrompt.states(answer, insteadOf: reference, in: problem.prompt)
        return (repeats ? .wrong("'\(shown)' only repeats the question") : .correct, layer)
    }
}

extension String {
    /// The first scalars, for messages; a character may hold any number of them.
    var shownStart: String {
        let start = unicodeScalars.prefix(40)
        return String(String.UnicodeScalarView(start)) + (start.endIndex < endIndex ? "…" : "")
    }
}
