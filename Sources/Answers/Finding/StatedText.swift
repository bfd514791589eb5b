import Texts

/// A short text that a response gives as its answer, such as a name or a label.
///
/// In prose, the verifier looks for the reference in two sentences: the first sentence, and the sentence that repeats most of the question.
/// In one of these, the reference must be the first name that does not come from the question. So
/// `It flows into the Black Sea, near Romania` is wrong if the reference is `Romania`.
///
/// A label with something added to it is a different label: `C++` is not `C`, `very positive` is not `positive`, and `cancel for fraud` is
/// not `cancel`. A proper name may have a first name or a title before it, or one more word after it. But such a longer name is wrong if it
/// is the answer of another row. Synonyms and paraphrases are wrong too; to accept them, list them as further answers of the row.
///
/// A response that offers two labels has no answer: `positive or negative`, `false, true`, `left and right`. This holds even if a label is
/// also an everyday word, such as `right`. The verifier recognises common sets of labels, such as yes and no, and the answers of the other
/// rows. It uses the other rows' answers only if the file has at most 1,000 different answers.
package enum StatedText {
    private static let outer = Set(" \t\n\r*_\"`'$“”«»「」《》".unicodeScalars)

    /// The answer without regard to a reference, for votes: the marked text, else the side of `X is Y` that the question lacks, else all.
    package static func find(in text: String, to question: String = "") -> (value: String, layer: AnswerLayer)? {
        guard let first = outermost(in: text, to: question) else { return nil }
        // The answer may hold a mark itself, and must read back as it is.
        var (read, value) = (text, first.value)
        while value.utf8.count < read.utf8.count {
            guard let inner = outermost(in: value, to: "") else { return nil }
            (read, value) = (value, inner.value)
        }
        return (value, first.layer)
    }

    private static func outermost(in text: String, to question: String) -> (value: String, layer: AnswerLayer)? {
        if text.utf8.allSatisfy({ $0.isDecimalDigit || 0x61...0x7A ~= $0 | 0x20 }) { return text.isEmpty ? nil : (text, .marked) }
        if let mark = MarkedAnswer.all(in: text).first { return plain(mark.content).map { ($0, .marked) } }
        if question.isEmpty { return plain(text).map { ($0, .marked) } }
        let prose = ProseAnswer(text, to: question), isSentence = prose.response.tokens.contains { $0.has(.copula) }
        return plain(prose.complement ?? prose.response.statement).map {
            ($0, isSentence || prose.response.sentences.count > 1 ? .prose : .marked)
        }
    }

    /// The layer that finds one of the references stated in a text without thoughts; nil if the text states none of them.
    ///
    /// - Parameter labels: Other answers of the same file. One that contains a reference is a different answer.
    package static func layer(stating references: [String], in text: String, to question: String, labels: [String]) -> AnswerLayer? {
        // A reference that is a whole sentence also represents the answer in it.
        let references =
            references + references.compactMap { $0.utf8.count > 12 ? ProseAnswer($0, to: question).complement.flatMap(plain) : nil }
        let keys = Set(references.map(key))
        let isReference = { (said: String) in plain(said).map { keys.contains(key($0)) } ?? false }
        if isReference(text) { return .marked }
        let mark = MarkedAnswer.all(in: text).first
        if let rival = mark?.rival, !isReference(rival) { return nil }
        if let mark, isReference(mark.content) { return .marked }
        // An object without a field for the answer states something else.
        if mark == nil && text.first(where: { !$0.isWhitespace }) == "{" { return nil }
        return TextProse(mark?.content ?? text, to: question, references: references, labels: labels).statesReference ? .prose : nil
    }

    /// The text with single spaces, without surrounding markup and the final full stop; nil if nothing is left.
    static func plain(_ text: String) -> String? {
        var scalars = text.unicodeScalars[...]
        while let first = scalars.first, outer.contains(first) { scalars.removeFirst() }
        while let last = scalars.last, outer.contains(last) || ".。।".unicodeScalars.contains(last) { scalars.removeLast() }
        let said = String(scalars).collapsingSpace
        for command in ["\\text{", "\\textbf{", "\\textit{", "\\mathrm{", "\\mathbf{"] where said.hasPrefix(command) && said.hasSuffix("}")
        {
            let inner = said.dropFirst(command.count).dropLast()
            if !inner.contains("{") { return plain(String(inner)) }
        }
        return said.isEmpty ? nil : said
    }

    /// The form that equal answers share: no capitals, accents or leading English article.
    private static func key(_ text: String) -> String {
        let words = Token.folded(text.lowercased()).split(separator: " ", maxSplits: 1)
        return (words.count > 1 && ["the", "a", "an"].contains(words[0]) ? words.suffix(1) : words).joined(separator: " ")
    }
}

extension ProseAnswer {
    /// The side of a sentence `X is Y` that is new, if the other side only repeats the question.
    fileprivate var complement: String? {
        for sentence in response.sentences.suffix(Passage.reach) where !sentence.isQuestion {
            let clause = response.clauses[response.tokens[sentence.tokens.lowerBound].clause]
            for link in clause.prefix(Passage.reach) where response.tokens[link].has(.copula) {
                let sides = [clause.lowerBound..<link, (link + 1)..<clause.upperBound]
                let repeats = sides.map { side in response.tokens[side].allSatisfy { !$0.isContent || asked.contains($0.stem) } }
                guard let given = repeats.firstIndex(of: true), !repeats[1 - given], 2 * overlap(sides[given]) > asked.count,
                    !response.tokens[clause].contains(where: { $0.has([.negation, .doubt]) })
                else { continue }
                return response.text(of: sides[1 - given])
            }
        }
        return nil
    }
}

/// A check of whether sentences give a reference as the answer to a question.
///
/// The reference must be the first new name in the sentence that answers, so naming further candidates gains nothing.
private struct TextProse {
    private let prose: ProseAnswer
    /// Each place at which the response has a reference.
    private let mentions: [Range<Int>]
    /// Each place at which it has another label: the answer of another row, or a common counterpart such as `false` for `true`.
    private let otherLabels: [Range<Int>]
    /// The stems of the prompt that a response may repeat without saying anything.
    private let known: Set<String>
    /// The stems of the options that the prompt lists, if the reference is one of them.
    private let options: Set<String>
    private let isGerman: Bool
    private var response: Passage { prose.response }

    init(_ text: String, to question: String, references: [String], labels: [String]) {
        let prose = ProseAnswer(text, to: question), prompt = prose.prompt
        self.prose = prose
        let mentions = Self.places(of: references, in: prose.response)
        self.mentions = mentions
        let counterparts = Lexicon.labelSets.filter { set in references.contains { set.contains($0.lowercased()) } }.joined()
        let others = labels + counterparts + Lexicon.emptyLabels
        otherLabels = mentions.isEmpty ? [] : Self.places(of: others, in: prose.response).filter { !mentions.contains($0) }
        isGerman = !prose.response.isEnglish && prose.response.tokens.contains { Lexicon.germanMarkers.contains($0.text) }
        let given = Self.places(of: references, in: prompt)
        func isItem(_ range: Range<Int>) -> Bool {
            let before = prompt.tokens[..<range.lowerBound].suffix(3).last { !$0.has(.article) && !$0.isSign("\"'") }
            let after = prompt.tokens[range.upperBound...].prefix(2).first { !$0.isSign("\"'") }
            // In `Which is heavier, gold or silver?` the list begins after the comma.
            if before?.has(.copula) == true && after?.isSign(",") == true && prompt.tokens[prose.question].first?.has(.function) == true {
                return false
            }
            return [before, after].contains { $0?.has(.or) == true || $0?.isSign(",/|") == true }
                || before?.isSign("-\n") == true && after?.isSign("\n") != false
        }
        let lists = Set(given.filter(isItem).map { prompt.tokens[$0.lowerBound].sentence })
        let items = prompt.tokens.indices.filter { lists.contains(prompt.tokens[$0].sentence) && isItem($0..<($0 + 1)) }
        options = Set(items.map { prompt.tokens[$0] }.filter(\.isContent).map(\.stem))
        // If the prompt has a passage with the answer in it, only the question's own words are known.
        let isPassage = given.contains { !prose.question.overlaps($0) } && options.isEmpty
        known = (isPassage ? prose.asked : Set(prompt.words(in: prompt.tokens.indices).map(\.stem))).subtracting(options)
    }

    var statesReference: Bool {
        let start = response.correction ?? 0
        let usable = mentions.filter { $0.lowerBound >= start && !isEchoed($0) }
        guard !usable.isEmpty, !response.refuses else { return false }
        let stating = response.sentences.filter { sentence in
            sentence.tokens.upperBound > start && response.tokens[sentence.tokens].last?.isSign(":") != true && !prose.isEcho(sentence)
                && sentence.tokens.contains { index in
                    response.tokens[index].standing == .asserted && (isNew(index) || usable.contains { $0.contains(index) })
                }
        }.prefix(Passage.reach)
        // The first sentence answers, or the one that repeats most of the question.
        let best = stating.max { prose.overlap($0.tokens) < prose.overlap($1.tokens) }
        return [stating.first, best].contains { sentence in
            guard let sentence, let mention = usable.first(where: { sentence.tokens.contains($0.lowerBound) }) else { return false }
            return isAsserted(mention) && isWhole(mention) && isFirst(mention, in: sentence) && isOnly(mention, in: sentence)
                && !hasAlternative(mention, step: 1) && !hasAlternative(mention, step: -1) && !statesOtherLabel(besides: mention)
                && !stating.contains { $0.tokens != sentence.tokens && isRival($0, of: mention) }
        }
    }

    /// The places at which a passage has the words of one of some texts, the longest first among those that begin together.
    private static func places(of texts: [String], in passage: Passage) -> [Range<Int>] {
        func isCompared(_ token: Token) -> Bool { token.kind != .sign || !token.isSign(".,;:!?-–—'\"“”‘„«»()[]…·・_\n。") }
        let indices = passage.tokens.indices.filter { isCompared(passage.tokens[$0]) }, keys = indices.map { key(passage.tokens[$0]) }
        let patterns = Set(
            texts.map { text -> [String] in
                let words = Token.all(in: Array(text.unicodeScalars)).filter(isCompared).map(key)
                return words.count > 1 && ["the", "a", "an"].contains(words[0]) ? Array(words.dropFirst()) : words
            }
        ).filter { !$0.isEmpty }
        let byStart = Dictionary(grouping: patterns) { $0[0] }
        var found: [Range<Int>] = []
        for position in keys.indices where found.count < Passage.reach && indices[position] >= found.last?.upperBound ?? 0 {
            guard let length = byStart[keys[position]]?.filter({ keys[position...].starts(with: $0) }).map(\.count).max() else { continue }
            found.append(indices[position]..<(indices[position + length - 1] + 1))
        }
        return found
    }

    /// The key of a word, without its case ending if it is Cyrillic: `в Москве` names `Москва`.
    private static func key(_ token: Token) -> String {
        let key = token.key
        guard key.count > 4, let ending = Lexicon.caseEndings.first(where: key.hasSuffix) else { return key }
        return String(key.dropLast(ending.count))
    }

    /// Whether a token says something that neither the prompt nor a reference does.
    private func isNew(_ index: Int) -> Bool {
        guard let token = response[index] else { return false }
        return token.isContent && !known.contains(token.stem) && !mentions.contains { $0.contains(index) }
    }

    /// Whether a token could be another answer of the same kind as a mention: a listed option, a number or a name.
    private func competes(_ index: Int, with mention: Range<Int>) -> Bool {
        guard isNew(index), !response.tokens[index].isBracketed else { return false }
        let token = response.tokens[index]
        if options.contains(token.stem) { return true }
        if response.tokens[mention.lowerBound].kind == .number {
            return token.kind == .number && token.text.count == response.tokens[mention.lowerBound].text.count
        }
        guard token.isCapital, token.text.count > 1, response.tokens[mention].contains(where: \.isCapital) else { return false }
        if isGerman
            && [1, 2].contains(where: {
                response[index - $0].map { $0.has(.article) || $0.has(.function) && $0.text.hasSuffix("m") } == true
            })
        {
            return false
        }
        // The first word of a sentence has a capital letter anyway: `Author: …`, `According to …`.
        guard response.words(in: response.sentences[token.sentence].tokens).first?.range == token.range, let next = response[index + 1]
        else { return true }
        return !next.isSign(":") && !(next.has([.function, .article]) && !next.has(.copula))
            && !(next.isCapital && known.contains(next.stem))
    }

    /// Whether a mention only repeats the question, which has the reference in it without offering it as an option.
    private func isEchoed(_ mention: Range<Int>) -> Bool {
        let words = response.words(in: mention)
        guard options.isEmpty, words.contains(where: \.isContent), words.allSatisfy({ !$0.isContent || prose.asked.contains($0.stem) })
        else { return false }
        let sentence = response.sentences[response.tokens[mention.lowerBound].sentence].tokens
        return sentence.contains(where: isNew) || 4 * prose.overlap(sentence) >= 3 * prose.asked.count
    }

    /// Whether a mention is asserted, with a negation only if the question has one.
    private func isAsserted(_ mention: Range<Int>) -> Bool {
        let around = response.before(mention) + response.after(mention).filter { !$0.isBracketed }
        guard response.tokens[mention.lowerBound].standing == .asserted,
            !response.after(mention).contains(where: { $0.has(.doubt) && !known.contains($0.stem) })
        else { return false }
        let negations = prose.prompt.tokens[prose.question].indices.filter { index in
            prose.prompt.tokens[index].has([.negation, .wrong]) && ![-1, 1].contains { prose.prompt[index + $0]?.has(.or) == true }
        }
        let isNegated = around.contains { $0.has([.negation, .wrong]) }
        if negations.isEmpty { return !isNegated && !mentions.contains(where: response.denies) }
        // If the question lists options and asks for the exception, a sentence that repeats it must keep the negation.
        return !response.denies(mention) && (isNegated || options.isEmpty || !around.contains { $0.isContent && known.contains($0.stem) })
    }

    /// Whether a mention is a whole label, and not a part of a longer one such as `very positive` or `refund with receipt`.
    private func isWhole(_ mention: Range<Int>) -> Bool {
        if otherLabels.contains(where: { $0.overlaps(mention) && $0.count > mention.count }) { return false }
        let (start, end) = (mention.lowerBound, mention.upperBound), first = response.tokens[start]
        let (before, after) = (response.before(mention), response.after(mention))
        // Joined to more by a sign: `true-ish`, `10:45`, `Marlowe's`.
        func isJoined(sign: Int, other: Int) -> Bool {
            guard response[sign]?.isSign("-_:/'.") == true, let word = response[other], word.kind != .sign, !word.isUnspacedScript else {
                return false
            }
            // An apostrophe that is not an English possessive precedes a case ending, as in Turkish.
            if other > sign && response.tokens[sign].isSign("'") && word.text != "s" { return false }
            return !response.tokens[sign].isSpaced && !response.tokens[sign + 1].isSpaced
                && !(other < sign && (word.has([.article, .function]) || response.tokens[sign].isSign(":") && word.kind == .word))
        }
        let ownsAskedThing = response[end + 1]?.text == "s" && response[end + 2].map { $0.isContent && !isNew(end + 2) } == true
        if isJoined(sign: start - 1, other: start - 2) || isJoined(sign: end, other: end + 1) && !ownsAskedThing { return false }
        if before.first?.has(.modifier) == true || after.first?.has(.modifier) == true && after.first?.isUnspacedScript == false {
            return false
        }
        // A function word such as `no` is an answer only on its own.
        if mention.count == 1 && first.has(.negation) {
            return !(before + after).contains { $0.kind != .sign && !$0.has([.copula, .conclusion, .answer]) }
        }
        let tail = (end..<(end + after.count)).prefix { !response.tokens[$0].has([.copula, .and]) && !response.tokens[$0].isSign("(") }
        let head = ((start - before.count)..<start).reversed().prefix(while: isNew)
        let isLabel =
            first.isCased
            && (!first.isCapital || !options.isEmpty
                || response.words(in: 0..<start).isEmpty && tail.count <= 4 && after.count == tail.count
                    && !tail.contains { response.tokens[$0].isCapital || response.tokens[$0].kind == .number })
        if isLabel {
            let opening = response[start - head.count - 1]
            let isModified = !head.isEmpty && (opening.map { $0.has([.copula, .article]) || $0.kind == .sign } ?? true)
            return !isModified && !(tail.first { response.tokens[$0].isContent }.map(isNew) ?? false)
        }
        // A name may have first names or a title before it, or one more word after it.
        let extra = tail.prefix { isNew($0) && (response.tokens[$0].isCapital || !first.isCased && first.kind == .word) }
        if first.isCased {
            let titles = head.prefix { response.tokens[$0].isCapital }, name = (start - titles.count)..<(end + extra.count)
            // `London Paris` is not a name if both are labels.
            let joinsLabels = otherLabels.contains { $0.clamped(to: name) == $0 && !$0.overlaps(mention) }
            return extra.count <= 1 && titles.count <= (extra.isEmpty ? 3 : 0) && !joinsLabels
        }
        return extra.count <= (first.isUnspacedScript ? 1 : 0) || tail.dropFirst(extra.count).contains { response.tokens[$0].kind != .sign }
    }

    /// Whether no other candidate precedes a mention in its sentence, apart from its own attributes: `the American writer Mae West`.
    private func isFirst(_ mention: Range<Int>, in sentence: Passage.Sentence) -> Bool {
        let phrase = (sentence.tokens.lowerBound..<mention.lowerBound).reversed().prefix {
            response.tokens[$0].isContent || response.tokens[$0].isSign("-.\"“'")
                || Lexicon.particles.contains(response.tokens[$0].text) && response[$0 - 1]?.isCapital == true && isNew($0 - 1)
                    && response[$0 - 2]?.has(.article) != true
        }
        let earlier = (max(sentence.tokens.lowerBound, response.correction ?? 0)..<mention.lowerBound).dropLast(phrase.count).suffix(
            2 * Passage.reach)
        if earlier.contains(where: { competes($0, with: mention) && !response.denies($0..<($0 + 1)) }) { return false }
        let lead = response.tokens[sentence.tokens.lowerBound..<mention.lowerBound]
        let isSubject = !lead.contains(where: \.isContent), clause = response.clauses[response.tokens[mention.lowerBound].clause]
        // `Paris is a city in France` is about the answer, but does not give it.
        let rest = (mention.upperBound..<max(mention.upperBound, clause.upperBound)).drop { !response.tokens[$0].has(.copula) }
        if isSubject && rest.contains(where: isNew) && 2 * prose.overlap(sentence.tokens) <= min(prose.asked.count, 3) { return false }
        // Without capital letters any new word may be a name, so none may end an earlier clause.
        return response.tokens[mention.lowerBound].isCapital || response.tokens[mention.lowerBound].kind == .number
            || !earlier.contains { isNew($0) && response[$0 + 1]?.isSign(",;") == true && $0 > sentence.tokens.lowerBound + 2 }
    }

    /// Whether a mention is not an item of a list and has no alternative.
    private func isOnly(_ mention: Range<Int>, in sentence: Passage.Sentence) -> Bool {
        let tokens = response.tokens, first = tokens[mention.lowerBound]
        let rest = (mention.upperBound..<max(mention.upperBound, sentence.tokens.upperBound)).prefix(Passage.reach)
        let lead = (sentence.tokens.lowerBound..<mention.lowerBound).reversed().prefix(Passage.reach)
        func isSameKind(_ index: Int) -> Bool {
            isNew(index)
                && (tokens[index].isCapital == first.isCapital || options.contains(tokens[index].stem)
                    || mention.lowerBound == sentence.tokens.lowerBound)
                && (first.kind == .number
                    ? competes(index, with: mention) || tokens[index].kind == .number && first.text.count < 4
                    : tokens[index].kind != .number)
        }
        for link in rest where tokens[link].has([.or, .doubt, .contrast]) {
            if let next = rest.first(where: { $0 > link && tokens[$0].isContent }), isSameKind(next), !response.denies(next..<(next + 1)),
                tokens[link].has(.or) || competes(next, with: mention)
            {
                return false
            }
        }
        if let other = lead.first(where: { tokens[$0].isContent }),
            isNew(other) || !options.isEmpty && options.contains(tokens[other].stem), other + 1 < mention.lowerBound,
            prose.areListed(other..<(other + 1), mention),
            tokens[other..<mention.lowerBound].contains(where: {
                $0.has([.or, .and]) || $0.isSign("/") || $0.isSign(",") && isSameKind(other)
            })
        {
            return false
        }
        // A second clause may answer the question differently: `… is Sydney, and the largest is Perth`.
        for link in rest where tokens[link].has(.copula) && tokens[link].standing == .asserted {
            let subject = rest.prefix { $0 < link }.reversed().prefix { !tokens[$0].has([.and, .contrast]) && !tokens[$0].isSign(",;") }
            guard subject.count < link - mention.upperBound, subject.contains(where: { tokens[$0].isContent }),
                !subject.contains(where: isNew),
                let next = rest.first(where: { $0 > link && !tokens[$0].has(.article) })
            else { continue }
            if competes(next, with: mention) { return false }
        }
        // A clause of function words alone is a hedge: `valid, I think`.
        let following = response.clauses.dropFirst(tokens[mention.upperBound - 1].clause + 1).first.map(response.words) ?? []
        if following.first?.sentence == first.sentence, !following.contains(where: { $0.isContent || $0.has(.courtesy) }),
            following.count <= 2
        {
            return false
        }
        guard let next = rest.first(where: { tokens[$0].isContent }), isSameKind(next), prose.areListed(mention, next..<(next + 1)) else {
            return true
        }
        let link = tokens[mention.upperBound..<next]
        if link.isEmpty || link.contains(where: { $0.isSign("(") }) { return true }
        let item = rest.drop { $0 < next }.prefix { tokens[$0].isContent }
        let goesOn =
            response[next + item.count].map { $0.sentence == first.sentence && $0.kind == .word && !$0.has([.and, .or, .copula]) } == true
        if goesOn && !competes(next, with: mention) || link.contains(where: { $0.has(.article) }) && !link.contains(where: { $0.has(.and) })
        {
            return true
        }
        // A place may be followed by its region: `in Madrid, Spain`.
        let isPlace = response.before(mention).first { !$0.has(.article) }?.has(.function) == true && first.isCapital && options.isEmpty
        return isPlace && !link.contains { $0.has(.and) } && !rest.contains { tokens[$0].has(.and) && $0 == next + item.count }
            || first.isUnspacedScript && item.count > 4
    }

    /// Whether a list joins a mention to an item that need not be new: a word with a role, or a word of the prompt.
    ///
    /// - Parameter step: 1 to look at the item after the mention, -1 for the one before it.
    private func hasAlternative(_ mention: Range<Int>, step: Int) -> Bool {
        let sentence = response.sentences[response.tokens[mention.lowerBound].sentence].tokens
        var (index, link) = (step > 0 ? mention.upperBound : mention.lowerBound - 1, [Token]())
        while sentence.contains(index), link.count < 8, case let token = response.tokens[index],
            token.has([.or, .and, .article, .doubt]) && !token.isContent || token.isSign(",;/|(\"'")
        {
            link.append(token)
            index += step
        }
        let offers = link.contains { $0.has(.or) || $0.isSign("/|") }, adds = link.contains { $0.has(.and) }
        // In `positive or both` the last item is a conjunction itself.
        guard sentence.contains(index), response.tokens[index].kind != .sign else {
            return link.count { $0.has([.or, .and, .doubt]) && !$0.continuesEntry } > 1 && (step > 0 || offers)
        }
        if mentions.contains(where: { $0.contains(index) }) { return false }
        let item = response.tokens[index]
        if otherLabels.contains(where: { $0.contains(index) }) {
            // A place may be followed by its region, and a word with a role may begin a clause.
            if offers || item.isContent && (adds || item.isCased && !item.isCapital) { return true }
        }
        let beyond = sentence.contains(index + step) ? response.tokens[index + step] : nil
        // In `Oslo, and it's cold` a clause follows.
        if step > 0 && !offers && beyond?.isSign("'-") == true { return false }
        let isWholeItem = beyond.map { $0.kind == .sign || $0.has(step > 0 ? [.or, .and, .reason] : [.or, .and, .copula]) } ?? true
        return isWholeItem && (offers || adds && !item.isContent)
    }

    /// Whether the response also states a label that has a role, such as `true` or `none`, in the same sentence or by itself.
    private func statesOtherLabel(besides mention: Range<Int>) -> Bool {
        otherLabels.contains { label in
            let first = response.tokens[label.lowerBound]
            guard label.lowerBound >= response.correction ?? 0, first.standing == .asserted,
                !response.tokens[label].contains(where: \.isContent), !mentions.contains(where: label.overlaps),
                response[label.lowerBound - 1]?.has(.negation) != true || mention.contains(label.lowerBound - 1)
            else { return false }
            // In `no legs` and `true that` the word has its role.
            let endsPhrase = response[label.upperBound].map {
                $0.kind == .sign || $0.has([.or, .and]) || $0.isSpaced && mention.lowerBound == label.upperBound
            }
            return endsPhrase != false
                && (first.sentence == response.tokens[mention.lowerBound].sentence
                    || !response.tokens[response.sentences[first.sentence].tokens].contains(where: \.isContent))
        }
    }

    /// Whether another sentence gives a different answer: it adds one candidate to the question and nothing else.
    private func isRival(_ sentence: Passage.Sentence, of mention: Range<Int>) -> Bool {
        let new = sentence.tokens.filter {
            isNew($0)
                && !(response.tokens[$0].kind == .number && $0 == sentence.tokens.lowerBound && response[$0 + 1]?.isSign(".)") == true)
        }
        guard let start = new.first, let end = new.last, end - start < new.count, !response.denies(start..<(end + 1)),
            !mentions.contains(where: { sentence.tokens.contains($0.lowerBound) }), response.tokens[start].standing == .asserted
        else { return false }
        let isAlone =
            !response.tokens[sentence.tokens.lowerBound..<start].contains { $0.kind == .word }
            && new.count <= (response.tokens[start].isUnspacedScript ? 4 : 2)
            && !response.tokens[(end + 1)..<sentence.tokens.upperBound].contains { $0.kind == .word || $0.isSign("!") }
        let isPredicate = response[start - 1].map { $0.has(.copula) || $0.text == "s" } == true || response[end + 1]?.has(.copula) == true
        let restates = 2 * prose.overlap(sentence.tokens) > prose.asked.count
        return isAlone || (isPredicate || restates) && new.allSatisfy { competes($0, with: mention) }
            || restates && isPredicate && !response.tokens[mention.lowerBound].isCapital
    }
}
