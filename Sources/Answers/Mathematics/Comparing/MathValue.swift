/// The value of an answer, in a form that can be compared.
indirect enum MathValue: Hashable, Sendable {
    case number(MathNumber)
    /// Elements in an order, by the brackets around them; `,` for none.
    case tuple([MathValue], open: Character, close: Character)
    /// Elements of a set.
    case set([MathValue])
    /// Several values side by side.
    case list([MathValue])
    case region(Region)
    case matrix([[Form]])
    /// A value with the letter that has it.
    case named(String, MathValue)
    /// Both sides' difference, which is zero.
    case equation(Form)
    /// An expression that is positive, or not negative if the inequality is not strict.
    case inequality(Form, isStrict: Bool)
    /// An exact value and the decimal that it is said to be about.
    case about(MathValue, MathNumber)
    case based(String, Int)
    case ratio([Form])
    case time(Int, Int, half: String?)
    case words(String)
    case choice(String, MathValue?)
}

extension MathValue {
    /// The value as text, which is the same for values with identical forms.
    var text: String {
        switch self {
        case .number(let number): number.text
        case .tuple(let elements, let open, let close): "\(open)\(Self.joined(elements.map(\.text)))\(close)"
        case .set(let elements): "{\(Self.joined(Set(elements.map(\.text)).sorted()))}"
        case .list(let elements):
            Self.joined(elements.contains(where: \.isVerbal) ? elements.map(\.text) : elements.map(\.text).sorted())
        case .region(let region): region.text
        case .matrix(let rows):
            "\\begin{pmatrix}" + rows.map { $0.map(\.text).joined(separator: " & ") }.joined(separator: " \\\\ ") + "\\end{pmatrix}"
        case .named(let name, let value): (name.contains(",") && !name.contains("(") ? "(\(name))" : name) + " = \(value.text)"
        case .equation(let form): "\(form.text) = 0"
        case .inequality(let form, let isStrict): "\(form.text) \(isStrict ? ">" : "≥") 0"
        case .about(let exact, _): exact.text
        case .based(let digits, let base): "\(digits)_\(base)"
        case .ratio(let parts): parts.map(\.text).joined(separator: ":")
        case .time(let hour, let minute, let half): "\(hour):\(minute < 10 ? "0" : "")\(minute)" + (half.map { " \($0)" } ?? "")
        case .words(let words): words
        case .choice(let letter, _): letter
        }
    }

    private static func joined(_ texts: [String]) -> String { texts.joined(separator: ", ") }
}
