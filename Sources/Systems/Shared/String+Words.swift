extension String {
    /// The runs of letters and digits in lower case, in order; an ideograph is a word of its own.
    var lowercasedWords: [String] {
        let spaced = lowercased().map { $0.unicodeScalars.contains(where: \.properties.isIdeographic) ? " \($0) " : String($0) }
        return spaced.joined().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }
}
