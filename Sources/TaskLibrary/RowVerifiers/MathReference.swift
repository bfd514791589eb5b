import Autodidact
import Texts

/// The answer of a row, as rule `math` keeps it.
enum MathReference {
    /// The content of the last box or the line after `####` of a whole solution, else the answer that a sentence states, else the cleaned
    /// text.
    ///
    /// Nil if nothing is left, or if the text could not be put into a box because it has unbalanced braces or a mark of thoughts. The
    /// function is idempotent.
    static func text(of written: String) -> String? {
        if 1...15 ~= written.utf8.count, written.utf8.allSatisfy(\.isDecimalDigit) { return written }
        guard let said = JudgedResponse(written)?.answer else { return nil }
        var text = MathText.cleaned(said)
        // A box in a box, and so on; each step leaves less.
        while let content = MarkedAnswer.boxedOrHashed(in: text), !content.isEmpty { text = MathText.cleaned(content) }
        // `It is 115.` is a response that is right, and no text to be compared with.
        if said.withoutOuterSpace.last == ".", text.contains(" "), MathAnswer(text)?.isReadable == false,
            let answer = MathResponse.answer(stated: said)?.value, answer.isReadable
        {
            text = answer.text
        }
        let box = "\\boxed{\(text)}"
        guard MathAnswer(text) != nil, MarkedAnswer.boxedOrHashed(in: box) == text, JudgedResponse(box)?.answer == box else { return nil }
        return text
    }
}

extension MathAnswer {
    /// Parses the answer of a row; nil if it is empty.
    init?(reference written: String) {
        guard let text = MathReference.text(of: written) else { return nil }
        self.init(text)
    }
}
