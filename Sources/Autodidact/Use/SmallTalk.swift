/// The rules that tell which earlier turns of a conversation an answer may depend on.
///
/// They know words of a few languages, and in doubt keep the turns: an entry that is bound to its conversation reaches nobody else.
package enum SmallTalk {
    /// Returns a dialogue without the greetings at its start.
    ///
    /// - Parameter system: The system messages; a name that they contain is known to the whole application.
    static func dropped(from dialogue: [ConversationTurn], system: [String]) -> [ConversationTurn] {
        let earlier = dialogue.prefix(dialogue.lastIndex { $0.speaker == .user } ?? 0)
        var start = 0
        for (place, turn) in earlier.enumerated() {
            if turn.speaker == .user {
                guard Wording.words(of: turn.text).allSatisfy(courtesies.contains) else { break }
                if dialogue[place + 1].speaker == .user { start = place + 1 }
                continue
            }
            guard turn.speaker == .assistant, turn.calls.isEmpty else { break }
            let isCourtesy = Wording.words(of: turn.text).allSatisfy(courtesies.contains)
            // A longer welcome may offer something that the next message refers to, or tell the user something of their own.
            guard isCourtesy || isSelfContained(dialogue[place + 1].text) && isImpersonalWelcome(turn.text, system: system) else { break }
            start = place + 1
        }
        return Array(dialogue[start...])
    }

    /// Whether a message can be understood without the turns before it.
    package static func isSelfContained(_ message: String) -> Bool {
        let words = content(of: message)
        return words.count >= 8 || words.count >= 3 && !refersBack(words)
    }

    /// Whether the last message of a dialogue can be answered as if it were the only one.
    static func standsAlone(_ dialogue: [ConversationTurn]) -> Bool {
        guard let last = dialogue.last, last.speaker == .user else { return false }
        if isSelfContained(last.text) { return true }
        // After nothing but a greeting, a short question has no earlier subject.
        let hasOnlyGreeted = dialogue.dropLast().allSatisfy {
            $0.speaker == .assistant || content(of: $0.text).allSatisfy(courtesies.contains)
        }
        return hasOnlyGreeted && last.text.contains { "?？؟".contains($0) } && !refersBack(content(of: last.text))
    }

    /// The words of a message after its greeting or thanks.
    private static func content(of message: String) -> [String] { Array(Wording.words(of: message).drop(while: openers.contains)) }

    private static func refersBack(_ words: [String]) -> Bool {
        guard let first = words.first else { return true }
        if words.dropFirst().first == "about" || connectives.contains(first) && words.count < 6 { return true }
        return words.indices.contains { place in
            // As in "is it possible" and "does it cost to".
            let isDummySubject =
                words[place] == "it" && words[place...].prefix(3).dropFirst().contains { $0 == "possible" || $0 == "true" }
                || words[place] == "it" && words.dropFirst(place + 2).first == "to"
            return references.contains(words[place]) && !isDummySubject
        }
    }

    /// Whether a text begins with a greeting, names nobody, and states nothing about the user.
    private static func isImpersonalWelcome(_ text: String, system: [String]) -> Bool {
        let sentences = text.split(whereSeparator: { ".!?\n".contains($0) }).map { Wording.words(of: String($0)) }
        let isPersonal = sentences.contains { words in
            words.contains { ["your", "youre", "back"].contains($0) }
                && !words.contains { ["help", "assist", "mind", "assistant"].contains($0) }
        }
        return sentences.first?.first.map(courtesies.contains) == true && !isPersonal && !namesSomething(text, unknownTo: system)
    }

    /// Whether a text has a number, an address, or a capitalised word within a sentence that the system messages lack.
    private static func namesSomething(_ text: String, unknownTo system: [String]) -> Bool {
        let known = courtesies.union(system.flatMap(Wording.words))
        let names = text.split(whereSeparator: { ".!?\n".contains($0) }).flatMap { sentence in
            let words = sentence.split(whereSeparator: \.isWhitespace)
            // A sentence may also begin by addressing the user.
            return words.dropFirst(words.count > 1 && words.first?.last != "," ? 1 : 0).filter { $0.contains(where: \.isUppercase) }
        }
        let isCaseless = text.contains { $0.isLetter && !$0.isCased }
        return isCaseless || text.contains { $0.isNumber || $0 == "@" }
            || !names.flatMap { Wording.words(of: String($0)) }.allSatisfy(known.contains)
    }

    private static let openers = words(
        """
        hi hello hey hiya howdy greetings ok okay great cool perfect thanks please sorry hallo moin servus danke hola
        buenas gracias bonjour bonsoir salut merci ciao salve buongiorno buonasera grazie olá oi hej hei hoi cześć
        merhaba привет здравствуйте вітаю γεια مرحبا שלום नमस्ते 안녕하세요
        """)

    /// The words of greetings and of offers to help.
    private static let courtesies = openers.union(
        words(
            """
            good morning afternoon evening day there how are you im i am fine well thank can may could help assist today what do for have a
            question need some welcome sure of course is anyone here to happy glad be doing
            guten tag morgen abend wie kann ich ihnen dir helfen buenos días tardes noches en qué cómo puedo ayudarte ayudarle ayudar
            comment puis je vous aider come posso aiutarti bom dia boa tarde como ajudar добрый день чем могу помочь вам
            你好 您好 有什么可以帮助的吗 こんにちは こんばんは おはようございます
            """))

    /// Words that continue an earlier turn if a message begins with them.
    private static let connectives = words(
        "and but or also so then yes no yeah nope und aber oder ja nein y pero sí et mais oui non e ma а и но да нет 那")

    /// Words that refer to an earlier turn.
    private static let references = words(
        """
        it its that thats this these those they them their one ones he she him her his same above else more instead again former latter
        first second third last other another previous earlier said es das dies diese dieser dieses davon dafür dazu damit eso esto ese
        esa ello ça cela ceci celui celle questo quello isso isto это этот эта его её их он она они 它 这 那 そ
        """)

    private static func words(_ list: String) -> Set<String> { Set(Wording.words(of: list)) }
}
