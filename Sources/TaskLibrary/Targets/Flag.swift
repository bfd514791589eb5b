import Texts

/// A value that says whether a label applies: 1 or 0, a spreadsheet's truth value, a tick, or yes or no.
struct Flag {
    let isSet: Bool
    /// Whether it is yes or no; such cells answer a question, and an empty one among them does not mean no.
    let isYesOrNo: Bool

    /// Reads a value; nil if it is not a flag.
    init?(_ value: JSONNode) {
        let key = LabelVerifier.key(value.anything)
        switch key {
        case "0", "no", "false", "falsch", "faux", "falso", "onwaar", "☐": isSet = false
        case "1", "yes", "true", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar": isSet = true
        case "x", "✓", "✔", "✔\u{FE0F}", "✅", "☑", "☒": isSet = true
        default: return nil
        }
        isYesOrNo = key == "yes" || key == "no"
    }

    /// The number 1 or 0.
    var number: JSONNode { .number(isSet ? "1" : "0") }
}
