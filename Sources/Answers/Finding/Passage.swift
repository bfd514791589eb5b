/// A text split into sentences and clauses, with the standing of each token: asserted, an aside, not asserted, or withdrawn.
///
/// Both layers of the answer finder use it, so negation, hedging and corrections mean the same for every verifier.
struct Passage: Sendable {
    struct Sentence: Sendable {
        /// Its tokens, with the closing sign and without the line break.
        let tokens: Range<Int>
        let beginsLine: Bool
        let isQuestion: Bool
        /// Whether punctuation ends it.
        let isClosed: Bool
    }

    let scalars: [Unicode.Scalar]
    private(set) var tokens: [Token]
    private(set) var sentences: [Sentence] = []
    /// The tokens of each clause.
    private(set) var clauses: [Range<Int>] = []
    /// The first token of the last correction, such as `Wait` or `Actually`.
    private(set) var correction: Int?
    let isEnglish: Bool

    /// The most scalars that are read, counted from the end.
    static let longest = 16_000
    /// The most tokens that a rule looks at on either side of a candidate, which keeps the time linear.
    static let reach = 40

    /// - Parameter prompt: The text that this one answers. A condition that the prompt states is no supposition.
    init(_ text: some StringProtocol, answering prompt: Passage? = nil) {
        scalars = Array(text.unicodeScalars.suffix(Self.longest))
        tokens = Token.all(in: scalars)
        let markers = tokens.count { Lexicon.englishMarkers.contains($0.text) }
        isEnglish = markers > 0 && markers * 40 >= tokens.count { $0.kind == .word }
        Lexicon.tag(&tokens, isEnglish: isEnglish)
        splitSentences()
        let givens = Givens(prompt: tokens.contains(where: \.isCounterfactual) ? prompt : nil)
        var isRemark = false
        for index in sentences.indices {
            splitClauses(of: index)
            markSentence(index, givens: givens, isRemark: &isRemark)
        }
    }

    // MARK: Reading

    /// The token at an index; nil outside the text.
    subscript(index: Int) -> Token? { tokens.indices.contains(index) ? tokens[index] : nil }

    /// The text from the end of the token before a range to the start of the token after it, so with any markup.
    func text(of range: Range<Int>) -> String {
        String(scalars[(self[range.lowerBound - 1]?.range.upperBound ?? 0)..<(self[range.upperBound]?.range.lowerBound ?? scalars.count)])
    }

    /// The words and numbers in a range of tokens.
    func words(in range: Range<Int>) -> [Token] { tokens[range].filter { $0.kind != .sign } }

    /// The tokens of a candidate's clause before it, the nearest first.
    func before(_ candidate: Range<Int>) -> [Token] {
        tokens[clauses[tokens[candidate.lowerBound].clause].lowerBound..<candidate.lowerBound].suffix(Self.reach).reversed()
    }

    /// The tokens of a candidate's clause after it.
    func after(_ candidate: Range<Int>) -> [Token] {
        Array(tokens[candidate.upperBound..<clauses[tokens[candidate.upperBound - 1].clause].upperBound].prefix(Self.reach))
    }

    /// Whether a candidate is withdrawn, or negated with only function words in between: `not B`, `42 is wrong`, `42 नहीं है`.
    func denies(_ candidate: Range<Int>) -> Bool {
        if tokens[candidate.lowerBound].standing == .withdrawn { return true }
        let lead = before(candidate).prefix { !$0.isContent || $0.has(.minus) }
        if lead.contains(where: { $0.has([.negation, .wrong]) }) { return true }
        // A number may have its unit after it.
        let rest = after(candidate).dropFirst(
            tokens[candidate.lowerBound].kind == .number && self[candidate.upperBound]?.isContent == true ? 1 : 0)
        return !rest.contains(where: \.isContent) && rest.contains { $0.has([.negation, .wrong]) }
    }

    /// Whether the text stops in the middle of a sentence, or by announcing a further step.
    var breaksOff: Bool {
        guard let sentence = sentences.last, let last = tokens[sentence.tokens].last, last.standing != .unasserted || !sentence.isClosed
        else { return false }
        if let step = tokens[sentence.tokens].firstIndex(where: { $0.has(.pending) }),
            !tokens[step...].contains(where: { $0.kind == .number }),
            !tokens[sentence.tokens].contains(where: { $0.kind == .number || $0.text == "what" })
        {
            return true
        }
        let isLink =
            last.has([.article, .and, .or, .conclusion, .reason, .pending]) && !last.isContent && last.isCased && last.text.count > 1
        let dangles = isLink && (!last.has(.conclusion) || self[tokens.count - 2]?.kind == .sign) || Lexicon.dangling.contains(last.text)
        return !sentence.isClosed && (dangles || last.isSign(",=+(") || last.has(.copula) && isEnglish)
    }

    /// Whether the text declines to answer and draws no conclusion afterwards.
    var refuses: Bool {
        guard let last = tokens.lastIndex(where: { $0.has(.refusal) }) else { return false }
        let rest = tokens[last...].drop { !$0.has([.conclusion, .contrast, .answer]) && !$0.isSign("=") }
        return !rest.contains { $0.kind == .number || $0.isCapital && $0.isContent }
    }

    /// The text without the courtesies, questions and remarks that end it; all of it if nothing else is there.
    var statement: String {
        let last = sentences.lastIndex { tokens[$0.tokens].contains { $0.standing == .asserted || $0.standing == .withdrawn } }
        guard let last, last < sentences.count - 1 else { return String(scalars[...]) }
        return text(of: 0..<sentences[last].tokens.upperBound)
    }

    // MARK: Splitting

    private mutating func splitSentences() {
        var (start, beginsLine) = (0, true)
        for index in tokens.indices {
            let isBreak = tokens[index].isSign("\n"), isClosed = !isBreak && endsSentence(at: index, from: start, beginsLine: beginsLine)
            tokens[index].sentence = sentences.count
            guard isBreak || isClosed || index == tokens.count - 1 else { continue }
            let range = start..<(isBreak ? index : index + 1)
            if !range.isEmpty {
                sentences.append(Sentence(tokens: range, beginsLine: beginsLine, isQuestion: tokens[index].isSign("?"), isClosed: isClosed))
            }
            (start, beginsLine) = (index + 1, isBreak)
        }
    }

    private func endsSentence(at index: Int, from start: Int, beginsLine: Bool) -> Bool {
        let token = tokens[index]
        if token.isSign("。।۔") { return true }
        guard token.isSign(".!?") else { return false }
        guard let next = self[index + 1], !next.isSign("\n") else { return true }
        guard next.isSpaced || next.isUnspacedScript && !token.isSign(".") || next.isSign("\"”") && self[index + 2]?.isSpaced != false
        else { return !scalars[token.range.lowerBound].isASCII && next.kind != .number }
        guard token.isSign("."), index > start else { return true }
        let last = tokens[index - 1]
        if Lexicon.abbreviations.contains(last.text) { return false }
        // The label of a list item, `3. Add`, and initials, `J. R. Tolkien`.
        let isLetter = last.isCased && last.text.count == 1
        if beginsLine && words(in: start..<index).count == 1 && (isLetter || last.kind == .number && last.text.count < 3) { return false }
        let isInitial = self[index - 2].map { $0.isSign(".") || $0.isCapital && $0.role.isEmpty } ?? false
        return !(isLetter && isInitial && next.role.isEmpty)
    }

    /// Splits a sentence at punctuation and conjunctions, and marks its reasons and conditions.
    private mutating func splitClauses(of sentence: Int) {
        let range = sentences[sentence].tokens
        var (start, depth, standing) = (range.lowerBound, 0, Token.Standing.asserted)
        for index in range {
            let token = tokens[index]
            let isDash = token.isSign("—–-") && token.isSpaced && self[index + 1]?.isSpaced == true && self[index - 1]?.kind == .word
            let isPause =
                token.isSign(",;") || isDash || token.isSign(":") && self[index + 1].map { $0.kind == .number && !$0.isSpaced } != true
            let isLink = token.has([.reason, .conclusion, .contrast]) && !token.continuesEntry
            if depth == 0 && (isPause || isLink || standing == .unasserted && beginsConsequence(at: index, in: range)) {
                if index > start { clauses.append(start..<index) }
                // `Maybe, Oslo` stays a guess.
                let isGuess = index > start && tokens[start..<index].suffix(3).allSatisfy { $0.has(.doubt) }
                (start, standing) = (index, isGuess ? .unasserted : token.has(.reason) ? .aside : .asserted)
            }
            if index == start + 1, tokens[start].isSign(","), Lexicon.reasonsAfterComma.contains(token.text) { standing = .aside }
            if token.has(.doubt) && depth == 0 { standing = .unasserted }
            if token.isSign("([") { depth += 1 }
            (tokens[index].clause, tokens[index].standing, tokens[index].isBracketed) = (clauses.count, standing, depth > 0)
            if token.isSign(")]") { depth = max(0, depth - 1) }
        }
        clauses.append(start..<range.upperBound)
    }

    /// Whether a token is the `then` of a sentence that begins with `if`; after `and` it only continues the condition.
    private func beginsConsequence(at index: Int, in sentence: Range<Int>) -> Bool {
        guard let opening = Lexicon.conditions[tokens[index].text], self[index - 1]?.has(.and) == false else { return false }
        return tokens[sentence].prefix(Self.reach).first { $0.kind != .sign }?.text == opening
    }

    /// Whether a sentence begins with the heading of a check or an explanation.
    private func announcesRemark(_ range: Range<Int>) -> Bool {
        let heading = tokens[range].prefix(8).prefix { !$0.isSign(":,") && $0.kind != .number }
        return heading.contains { $0.has(.remark) } && (self[heading.endIndex]?.isSign(":,") == true || heading.count == range.count)
    }

    /// Marks questions, courtesies, remarks, corrections and objections.
    ///
    /// - Parameter isRemark: Whether a check or explanation is under way. It lasts until a conclusion or a correction.
    private mutating func markSentence(_ index: Int, givens: Givens, isRemark: inout Bool) {
        let sentence = sentences[index], range = sentence.tokens, words = words(in: range)
        let parts = clauses[tokens[range.lowerBound].clause...].map { (range: $0, words: self.words(in: $0)) }
        for part in parts {
            if part.words.prefix(2).drop(while: { $0.has([.contrast, .negation]) }).first?.has(.correction) == true {
                (correction, isRemark) = (part.range.lowerBound, false)
            }
            // An objection has no subject of its own: `but that is wrong`, `No, that can't be right`.
            let negates = part.words.contains { $0.has(.negation) }
            let objects = part.words.contains { $0.has(.wrong) || negates && ($0.has([.right, .answer]) || $0.text == "be") }
            let isBareNo = negates && part.words.count == 1 && correction.map(range.contains) == true
            guard objects || isBareNo, !part.words.contains(where: \.isContent), part.words.count > 1 || isBareNo || index > 0 else {
                continue
            }
            let hasSubject = tokens[range.lowerBound..<part.range.lowerBound].suffix(Self.reach).contains(where: \.isContent)
            let start = hasSubject || index == 0 ? range.lowerBound : sentences[index - 1].tokens.lowerBound
            for place in (start..<part.range.lowerBound).suffix(2 * Self.reach) { tokens[place].standing = .withdrawn }
        }
        if words.first?.has([.conclusion, .answer]) == true { isRemark = false }
        if index > 0 && announcesRemark(range) { isRemark = true }
        let isSupposition = words.first?.has(.doubt) == true && words.contains(where: \.isCounterfactual)
        let isCounterfactual = isSupposition && !givens.includeCondition(of: parts.map(\.words))
        // `That makes 42, right?` asks for assent only.
        let isTag = parts.count > 1 && parts[parts.count - 1].words.map { $0.has(.right) } == [true]
        let isCourtesy = words.first?.has(.courtesy) == true && (parts.count == 1 || parts[0].words.count > 2)
        let followsOffer =
            !sentence.beginsLine && sentences[index - 1].isQuestion && tokens[sentences[index - 1].tokens.lowerBound].has(.courtesy)
        for place in range where tokens[place].standing != .withdrawn {
            if sentence.isQuestion && !isTag || isCourtesy || followsOffer || isCounterfactual && words.allSatisfy({ $0.kind != .number }) {
                tokens[place].standing = .unasserted
            } else if (isRemark || isCounterfactual && index > 0) && tokens[place].standing == .asserted {
                tokens[place].standing = .aside
            }
        }
    }
}
