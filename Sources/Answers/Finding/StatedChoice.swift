/// The choice that a response settles on, named by its letter, its text or its place.
///
/// A response may name a choice by its letter, by its text or by its position (`option 2`, `the second one`). In prose, the answer is the
/// last choice that the response selects explicitly: by calling it correct, by concluding with it, or by naming it in a correction. If the
/// response selects no choice explicitly, it must assert exactly one choice, near its beginning or its end.
///
/// - A letter that is part of a term does not name a choice: `50°C`, `∠C`, `vitamin D`, `C#`.
/// - A bare digit is read as the label of a choice only if the question numbers its choices.
/// - In a marked answer, a letter with a word after it may also be a term: `C major` names choice C only if the text of choice C contains
///   `major`. For announcements such as "The answer is", this rule applies only in English.
package enum StatedChoice {
    /// The label, a capital letter or a digit, and the layer that found it; nil if the response settles on none.
    ///
    /// - Parameter question: The prompt, which shows the choices. Without them any capital letter may be a label.
    package static func find(in text: String, to question: String = "") -> (value: Character, layer: AnswerLayer)? {
        let choices = ShownChoices(in: question)
        if let label = bare(text, among: choices) { return (label, .marked) }
        for mark in MarkedAnswer.all(in: text) {
            // In other languages the lexicon has too few words to distinguish a term from the rest of a sentence.
            let excludesTerms = mark.form != .announcement || text.lowercased().contains("answer")
            func labels(in content: String) -> Set<Character>? {
                bare(content, among: choices).map { [$0] }
                    ?? ChoiceProse(content, among: choices).leadingLabels(excludingTerms: excludesTerms)
            }
            guard let named = labels(in: mark.content) else {
                if mark.form == .announcement && !mark.content.isEmpty { continue }
                return nil
            }
            let all = named.union(mark.rival.flatMap(labels) ?? [])
            return named.count == 1 && all.count == 1 ? all.first.map { ($0, .marked) } : nil
        }
        let prose = ChoiceProse(text, among: choices)
        return prose.label.map { ($0, prose.isBare ? .marked : .prose) }
    }

    /// The label of a row's answer, which is a letter or a whole response that marks one.
    package static func reference(_ answer: String, to question: String = "") -> Character? {
        find(in: answer, to: question).flatMap { $0.layer == .marked ? $0.value : nil }
    }

    private static let marks = Set("()[]{}*_`\"'.:,$#!（）。".unicodeScalars)

    /// The only letter or digit of a text that otherwise has only punctuation and white space.
    private static func bare(_ text: String, among choices: ShownChoices) -> Character? {
        let inner = Array(text.unicodeScalars.lazy.filter { !$0.properties.isWhitespace && !marks.contains($0) }.prefix(2))
        // `C#` is a term.
        guard inner.count == 1, text.unicodeScalars.drop(while: { $0 != inner[0] }).dropFirst().first != "#" else { return nil }
        return choices.label(Character(inner[0].halfWidth).uppercased())
    }
}

/// The places at which a response names choices, and the choice that they amount to.
private struct ChoiceProse {
    /// Choices that are named together: one, or several in a list.
    struct Mention {
        var labels: Set<Character>
        var range: Range<Int>
        var isLetter = true
    }

    private let prose: ProseAnswer
    private let choices: ShownChoices
    /// The stems of each choice's text.
    private let texts: [[String]]
    private var mentions: [Mention] = []
    private var response: Passage { prose.response }

    /// The most mentions that are judged, from the end.
    private static let mostMentions = 200

    init(_ text: String, among choices: ShownChoices) {
        // `A: B` answers a `Q:`.
        let isReply = text.hasPrefix("A: ") && choices.texts.first.map { text.dropFirst(2).hasPrefix($0) } != true
        (prose, self.choices) = (ProseAnswer(isReply ? String(text.dropFirst(2)) : text, to: choices.question), choices)
        texts = choices.texts.map { Token.all(in: Array($0.unicodeScalars)).filter(Self.isCompared).map(Self.key) }
        let found = withoutEchoedList(named())
        for mention in found.suffix(Self.mostMentions) {
            // `B, C is wrong` says something else of C.
            if let last = mentions.last, prose.areListed(last.range, mention.range), last.labels == mention.labels || !beginsClause(mention)
            {
                mentions[mentions.count - 1] = Mention(
                    labels: last.labels.union(mention.labels), range: last.range.lowerBound..<mention.range.upperBound,
                    isLetter: last.isLetter || mention.isLetter)
            } else {
                mentions.append(mention)
            }
        }
    }

    /// Whether the response is one choice and nothing else.
    var isBare: Bool {
        mentions.count == 1 && response.words(in: mentions[0].range).count == response.words(in: response.tokens.indices).count
    }

    /// The choices that marked text names first: empty if it negates them, nil if it names none.
    ///
    /// - Parameter excludingTerms: Whether a letter that begins a term, as in `C major`, counts as negated.
    func leadingLabels(excludingTerms: Bool) -> Set<Character>? {
        let named = mentions.contains(where: \.isLetter) ? mentions.filter(\.isLetter) : mentions
        guard let first = named.first(where: { isAsserted($0, isMarked: true) && !(excludingTerms && beginsTerm($0)) }) else {
            return named.isEmpty ? nil : []
        }
        // `(B) if it rains, or (C)` and `(E) for the first part and (J) for the second` name two.
        let others = named.filter { other in
            other.range.lowerBound > first.range.lowerBound && !isDenied(other)
                && response.before(other.range).prefix { !$0.isContent }.contains { $0.has([.or, .and, .doubt]) }
        }
        return others.reduce(first.labels) { $0.union($1.labels) }
    }

    /// The last choice that is selected explicitly; otherwise the only one that the first and last sentences assert.
    var label: Character? {
        if response.refuses { return nil }
        let stated = mentions.filter { isAsserted($0, isMarked: false) && !prose.isEcho(sentence(of: $0)) }
        let usable = stated.contains(where: \.isLetter) ? stated.filter(\.isLetter) : stated
        // A response that goes through the choices line by line may be cut off after one of them.
        let heads = mentions.filter {
            $0.isLetter && sentence(of: $0).beginsLine && response[$0.range.lowerBound + 1]?.isSign(".):") == true
        }
        let selected = usable.filter { isSelected($0) || isAlone($0) && ($0.range.count < 3 || !heads.contains { !isAlone($0) }) }
        if let last = selected.last {
            // Letters on lines of their own are a list.
            let labels = isAlone(last) ? selected.filter(isAlone).reduce(into: last.labels) { $0.formUnion($1.labels) } : last.labels
            let isTakenBack = mentions.contains {
                $0.range.lowerBound > last.range.lowerBound && $0.labels == last.labels && response.denies($0.range)
            }
            // `B is correct. C is correct.`
            let confirmed = selected.filter {
                $0.range.lowerBound > response.correction ?? -1 && response.after($0.range).prefix(2).contains { $0.has(.right) }
            }
            return labels.count == 1 && Set(confirmed.flatMap(\.labels)).count < 2 && !isTakenBack ? labels.first : nil
        }
        if response.breaksOff && !isBare { return nil }
        let main = usable.filter { response.tokens[$0.range.lowerBound].standing == .asserted }
        let counted = main.isEmpty ? usable : main
        var labels = counted.reduce(into: Set<Character>()) { $0.formUnion($1.labels) }
        if labels.count > 1, !counted[0].isLetter {
            // Of several texts, the one whose clause repeats clearly more of the question answers it.
            let scores = counted.map { prose.overlap(response.clauses[response.tokens[$0.range.lowerBound].clause]) }
            let best = scores.max() ?? 0
            labels = zip(counted, scores).reduce(into: []) { if $1.1 + 2 > best { $0.formUnion($1.0.labels) } }
        }
        let last = response.sentences.lastIndex { response.tokens[$0.tokens.lowerBound].standing == .asserted } ?? 0
        let isAtEdge = counted.contains {
            let index = response.tokens[$0.range.lowerBound].sentence
            return index == 0 && (last < 8 || $0.isLetter) || index >= last - 1 && (last < 3 || response.sentences[last].isClosed)
        }
        return labels.count == 1 && isAtEdge ? labels.first : nil
    }

    // MARK: Judging mentions

    private func sentence(of mention: Mention) -> Passage.Sentence {
        response.sentences[response.tokens[mention.range.lowerBound].sentence]
    }

    private func isAlone(_ mention: Mention) -> Bool {
        let sentence = sentence(of: mention)
        return sentence.beginsLine && response.words(in: sentence.tokens).count == response.words(in: mention.range).count
    }

    /// The tick or cross that ends the line which a mention begins.
    private func tick(of mention: Mention) -> Token? {
        let line = sentence(of: mention).tokens, last = response.tokens[line.upperBound - 1]
        return last.kind == .sign && response.words(in: line.lowerBound..<mention.range.lowerBound).isEmpty ? last : nil
    }

    /// Whether an operator follows a letter, or a word that is not in the text of its choice: `C + 1`, `C major`.
    private func beginsTerm(_ mention: Mention) -> Bool {
        guard mention.isLetter, mention.range.count == 1, response[mention.range.lowerBound - 1]?.has(.option) != true,
            let next = response[mention.range.upperBound]
        else { return false }
        if next.isSign("+×÷^") { return true }
        guard next.isContent, next.isCased, !Lexicon.connectives.contains(next.text) else { return false }
        // If the prompt shows no choices, a name may be the text of this one.
        guard let own = choices.labels.firstIndex(where: mention.labels.contains) else { return !next.isCapital }
        return !texts[own].contains(Self.key(next))
    }

    private func beginsClause(_ mention: Mention) -> Bool {
        response[mention.range.lowerBound - 1]?.isSign(",(") == true && response[mention.range.upperBound]?.has(.copula) == true
    }

    private func isAsserted(_ mention: Mention, isMarked: Bool) -> Bool {
        // The text of a choice may itself be a question.
        let quotesQuestion =
            mention.range.count > 1 && response[mention.range.upperBound]?.isSign("?") == true
            && zip(choices.labels, choices.texts).contains { mention.labels == [$0] && $1.hasSuffix("?") }
        guard quotesQuestion || response.tokens[mention.range.lowerBound].standing != .unasserted else { return false }
        return !(isMarked ? response.denies(mention.range) : isDenied(mention))
    }

    /// Whether its clause negates a choice.
    ///
    /// If the question is negated too, `B is not a fruit` selects B.
    private func isDenied(_ mention: Mention) -> Bool {
        let rest = response.after(mention.range).prefix { !$0.has([.and, .or]) }
        let isException = prose.prompt.tokens[prose.question].contains { $0.has([.negation, .wrong]) }
        if isException && !rest.contains(where: { $0.has([.answer, .right]) }) && rest.contains(where: { $0.has([.negation, .wrong]) }) {
            return false
        }
        // In `B rather than C` the negation belongs to C.
        let next = mentions.first { $0.range.lowerBound >= mention.range.upperBound }.map { response.tokens[$0.range.lowerBound].range }
        let isContrast = rest.first(where: \.isContent).map { $0.range == next } == true
        return response.denies(mention.range) || tick(of: mention)?.has(.wrong) == true
            || rest.contains { $0.has(isContrast ? .wrong : [.negation, .wrong]) && !$0.isBracketed }
    }

    /// Whether a choice is called right, concluded or corrected to.
    private func isSelected(_ mention: Mention) -> Bool {
        let (before, after) = (response.before(mention.range), response.after(mention.range))
        guard response.tokens[mention.range.lowerBound].standing == .asserted,
            !after.contains(where: { $0.has(.doubt) || $0.text == "would" })
        else { return false }
        if tick(of: mention)?.has(.right) == true || mention.range.lowerBound > response.correction ?? .max
            || before.first?.isSign("=→") == true && after.count < 2
        {
            return true
        }
        let isException = prose.prompt.tokens[prose.question].contains { $0.has(.negation) } && after.contains { $0.has(.negation) }
        let lead = response.tokens[sentence(of: mention).tokens.lowerBound..<mention.range.lowerBound].suffix(Passage.reach)
        let concludes =
            lead.first?.has(.conclusion) == true && (mention.isLetter || sentence(of: mention).tokens == response.sentences.last?.tokens)
        return isException || concludes
            || before.contains { $0.has([.right, .answer, .conclusion]) && (mention.isLetter || !$0.has(.conclusion) || after.count < 2) }
            || after.contains { $0.has([.right, .answer]) }
    }

    // MARK: Finding mentions

    private static func isCompared(_ token: Token) -> Bool {
        token.kind != .sign && !(token.has(.article) || ["a", "an", "the"].contains(token.text) && !token.isCapital)
    }

    /// A word without a plural ending, and a number word as digits.
    private static func key(_ token: Token) -> String {
        let key = token.key
        return SpelledNumber.value(of: key).map { "\($0)" } ?? (key.count > 3 && key.hasSuffix("s") ? String(key.dropLast()) : key)
    }

    /// All mentions in order.
    ///
    /// A choice's text takes precedence over a letter in it, as in `vitamin C`.
    private func named() -> [Mention] {
        let tokens = response.tokens, places = tokens.indices.filter { Self.isCompared(tokens[$0]) || isLabel(at: $0) }
        let keys = places.map { Self.key(tokens[$0]) }
        let texts = texts.map { $0.count > 1 && ["a", "an", "the"].contains($0[0]) ? Array($0.dropFirst()) : $0 }
        var (found, position) = ([Mention](), 0)
        while position < places.count {
            let index = places[position]
            let fits = texts.indices.filter { !texts[$0].isEmpty && keys[position...].starts(with: texts[$0]) }
            let length = fits.map { texts[$0].count }.max() ?? 0
            var range = index..<(index + 1)
            if length < 2, isLabel(at: index), let label = choices.label(tokens[index].text.uppercased()) {
                // The choice's own text may follow its letter.
                let own = choices.labels.firstIndex(of: label).map { texts[$0] } ?? []
                if !own.isEmpty, keys[(position + 1)...].starts(with: own),
                    tokens[places[position + 1]].sentence <= tokens[index].sentence + 1
                {
                    position += own.count
                    range = index..<(places[position] + 1)
                }
                found.append(Mention(labels: [label], range: range))
            } else if let (label, range) = place(at: index) {
                // Among numbers, `option 3` may also mean the value.
                let others = fits.map { choices.labels[$0] }
                found.append(Mention(labels: Set([label] + others), range: range, isLetter: false))
            } else if length > 0 {
                position += length - 1
                var labels = Set(fits.filter { texts[$0].count == length }.map { choices.labels[$0] })
                range = index..<(places[position] + 1)
                // Texts that differ only in signs, such as `C` and `C++` or `x < 1` and `x > 1`, must be repeated with them.
                if labels.count > 1 {
                    let written = response.text(of: range).filter { !$0.isWhitespace }
                    let exact = labels.filter { label in
                        zip(choices.labels, choices.texts).contains { $0 == label && $1.filter { !$0.isWhitespace } == written }
                    }
                    if !exact.isEmpty { labels = exact }
                }
                found.append(Mention(labels: labels, range: range, isLetter: false))
            }
            position += 1
        }
        return found
    }

    /// The mentions without those in lines that only repeat a choice with its letter, if there are several such lines.
    private func withoutEchoedList(_ found: [Mention]) -> [Mention] {
        func repeats(_ mention: Mention) -> Bool {
            mention.isLetter && mention.range.count > 1 && isAlone(mention)
                && !response.tokens[sentence(of: mention).tokens].contains { $0.kind == .sign && $0.has([.right, .wrong]) }
        }
        return Set(found.filter(repeats).flatMap(\.labels)).count > 1 ? found.filter { !repeats($0) } : found
    }

    /// The choice that is named by its place: `option 2`, `the second one`.
    private func place(at index: Int) -> (Character, Range<Int>)? {
        let token = response.tokens[index]
        if let number = Int(token.text),
            response[index - 1]?.has(.option) == true || response[index - 1]?.has(.or) == true && response[index - 3]?.has(.option) == true
        {
            return choices.label(atPlace: number).map { ($0, index..<(index + 1)) }
        }
        guard let number = Lexicon.ordinals.firstIndex(where: { $0.contains(token.text[...]) }), let next = response[index + 1],
            next.has([.option, .or]) || next.text == "one" || next.has(.answer) && !response.isEnglish
        else { return nil }
        return choices.label(atPlace: number + 1).map { ($0, index..<(index + (next.has(.or) ? 1 : 2))) }
    }

    /// Whether a letter or digit names a choice.
    ///
    /// In `50°C`, `∠C`, `vitamin D`, `B cells` and `A dog` it is part of a term.
    private func isLabel(at index: Int) -> Bool {
        let token = response.tokens[index], (last, next) = (response[index - 1], response[index + 1])
        guard token.text.utf8.count == 1, choices.label(token.text.uppercased()) != nil else { return false }
        let isGluedLeft =
            !token.isSpaced && last.map { !$0.isSign("([\"“:,;。/=→") && !$0.isUnspacedScript && !$0.has([.right, .wrong]) } == true
        let isGluedRight = next.map { !$0.isSpaced && !$0.isSign(")]\"”.,:;!?/。।\n") && !$0.isUnspacedScript || $0.isSign("=") } == true
        let isArgument =
            last?.isSign("(") == true && last?.isSpaced == false
            && response[index - 2].map { $0.isContent && !$0.isUnspacedScript || $0.text.hasPrefix("\\") } == true
        if isGluedLeft || isGluedRight || isArgument { return false }
        let isNamed = last?.has([.option, .answer]) == true
        let endsPhrase = next.map { $0.kind == .sign || $0.isUnspacedScript } ?? true
        guard token.isCapital else {
            // A lowercase letter or a digit needs punctuation after it and an introduction.
            let beginsText = last == nil || last?.isSign("(") == true && index == 1
            return endsPhrase && (isNamed || beginsText) && (next != nil || isNamed) || isNamed && !token.has([.article, .function])
                || token.kind == .number && last?.has(.or) == true || token.kind == .number && last == nil && next?.has(.or) == true
        }
        if isNamed || next?.isSign(")]") == true { return true }
        if let last, last.kind == .number { return false }
        if let last, last.kind == .word, last.role.isEmpty, last.text.count > 1 || last.isUnspacedScript {
            let isTerm = prose.prompt.tokens.indices.contains {
                prose.prompt.tokens[$0].text == token.text && prose.prompt[$0 - 1]?.text == last.text
            }
            if isTerm || response.isEnglish || prose.prompt.isEnglish || last.isUnspacedScript || last.isCapital && index > 1
                || !endsPhrase && last.isCased
            {
                return false
            }
        }
        guard let next, !endsPhrase else { return true }
        // `A` and `I` are also words.
        if token.has([.article, .function, .and]) && "aioey".contains(token.text) {
            return next.has([.copula, .or, .and, .reason, .negation]) && (token.text != "i" || next.text == "is")
                || next.text.count == 1 && next.isCapital
                || next.text == "it" || !next.isCased
        }
        return !next.role.isEmpty || next.isCapital || !response.isEnglish && last?.has(.article) != true
    }
}
