import Testing

@Suite("The rule for answers by meaning")
struct MatchRuleTests {
    @Test(
        "A near question with another answer never matches, however similar the embeddings are",
        arguments: [
            ("When do you close?", "When do you close on Sunday?"), ("When do you close?", "when do you close in berlin"),
            ("When do you close?", "What time do you close for students?"), ("When do you close?", "When do you open?"),
            ("When do you close?", "Why do you close?"), ("What does article 4 say?", "What does article 5 say?"),
            ("What is error E42?", "What is error F42?"), ("What is 5 - 3?", "What is 3 - 5?"), ("What is 2+3?", "What is 2*3?"),
            ("Is it $5?", "Is it €5?"), ("Is it on the first floor?", "Is it on the second floor?"),
            ("What is in plan A?", "What is in plan B?"), ("Do you ship to Austria?", "Do you ship to Australia?"),
            ("Is it due in May?", "Is it due in June?"), ("Which soups have nuts?", "Which soups don't have nuts?"),
            ("How do I enable alerts?", "How do I turn off alerts?"), ("How do I lock it?", "How do I unlock it?"),
            ("What is my phone number?", "What is your phone number?"), ("When does the sale start?", "When does the sale end?"),
            ("Is there a bus from here to town?", "Are there buses to here from town?"),
            ("Convert euros to dollars", "How can I change dollars into euros?"), ("treni da Roma verso Bari", "treni da Bari verso Roma"),
            ("Quando chiudete il negozio?", "Quando chiudete il negozio a Natale?"),
            ("Wann schließen Sie?", "Wann schließen Sie für Studenten?"), ("Wie kann ich mich anmelden?", "Wie kann ich mich abmelden?"),
            ("¿Cuándo cierran?", "¿Cuándo abren?"), ("Livrez-vous le lundi ?", "Livrez-vous le mardi ?"),
            ("Сколько стоит билет?", "Сколько стоит детский билет?"), ("你们几点关门？", "你们周日几点关门？"), ("从北京到上海", "从上海到北京"),
            ("When do you close?", "Wann schließen Sie am Sonntag?"), ("When do you close?", "Когда вы открываетесь?"),
        ])
    func nearQuestions(a: String, b: String) throws {
        #expect(try SyntheticVectors.match(a, among: [(b, "", 0.99)]) == nil)
        #expect(try SyntheticVectors.match(b, among: [(a, "", 0.99)]) == nil)
    }

    @Test(
        "Fillers, inflection and word order do not prevent a match",
        arguments: [
            ("When do you close?", "What are your closing hours"), ("When do you close?", "Hi, could you tell me when you close, please?"),
            ("How much is a ticket?", "ticket prices"), ("What does article 4 say?", "Tell me what article four says"),
            ("Trains from Paris to Rome", "Is there a train to Rome from Paris?"), ("Wann schließen Sie?", "Hallo, wann schließt ihr?"),
            ("Quand fermez-vous ?", "Quelle est l'heure de fermeture ?"), ("你们几点关门？", "请问什么时候关门？"),
            ("When do you close on Sunday?", "¿A qué hora cierran el domingo?"),
        ])
    func sameTerms(a: String, b: String) throws {
        #expect(try SyntheticVectors.match(a, among: [(b, "", 0.66)]) == 0)
        #expect(try SyntheticVectors.match(b, among: [(a, "", 0.66)]) == 0)
        #expect(try SyntheticVectors.match(a, among: [(b, "", 0.58)]) == nil)
    }

    @Test("A replaced term needs more similarity the more terms are common")
    func replacedTerms() throws {
        #expect(try SyntheticVectors.match("Are pet dogs welcome?", among: [("Are dogs tolerated?", "", 0.88)]) == 0)
        #expect(try SyntheticVectors.match("Are pet dogs welcome?", among: [("Are dogs tolerated?", "", 0.82)]) == nil)
        let rest = " in the large hotel garden during summer?"
        #expect(try SyntheticVectors.match("Are pet dogs welcome" + rest, among: [("Are dogs tolerated" + rest, "", 0.88)]) == nil)
    }

    @Test("A single replaced term needs a very high similarity, unless it is a listed synonym")
    func singleReplacedTerm() throws {
        #expect(try SyntheticVectors.match("How much is a rear wheel?", among: [("How much is a front wheel?", "", 0.94)]) == nil)
        #expect(try SyntheticVectors.match("Do you fix bikes?", among: [("Do you repair bikes?", "", 0.8)]) == 0)
    }

    @Test("An added light verb needs a very high similarity")
    func lightVerb() throws {
        #expect(try SyntheticVectors.match("Can I take a night bus?", among: [("Is there a night bus?", "", 0.94)]) == 0)
        #expect(try SyntheticVectors.match("Can I take a night bus?", among: [("Is there a night bus?", "", 0.9)]) == nil)
    }

    @Test("A translation may have more terms than the entry")
    func translation() throws {
        #expect(try SyntheticVectors.match("如何重置密码？", among: [("How do I reset my password?", "", 0.84)]) == 0)
        #expect(try SyntheticVectors.match("如何重置密码？", among: [("How do I reset my password?", "", 0.79)]) == nil)
    }

    @Test("A paraphrase gets the right sibling, even if the other is nearer")
    func siblings() throws {
        let entries: [(String, String, Float)] = [
            ("When do you close?", "six", 0.8), ("When do you close on Sunday?", "two", 0.9), ("When do you close for staff?", "ten", 0.85),
        ]
        #expect(try SyntheticVectors.match("What time do you close?", among: entries) == 0)
        #expect(try SyntheticVectors.match("Closing hours on Sundays", among: entries) == 1)
        #expect(try SyntheticVectors.match("What time do you close for staff?", among: entries) == 2)
    }

    @Test("Two entries that are equally near match only if their answers agree", arguments: [("yes", true), ("no", false)])
    func rivals(answer: String, matches: Bool) throws {
        let entries: [(String, String, Float)] = [("Are dogs tolerated?", "yes", 0.96), ("Are dogs welcome?", answer, 0.95)]
        #expect(try (SyntheticVectors.match("Are pet dogs welcome?", among: entries) == 0) == matches)
    }

    @Test("Three wordings of an answer admit a looser paraphrase, but no qualifier")
    func support() throws {
        let entries: [(String, String, Float)] = [
            ("Is my parcel lost?", "a", 0.76), ("My parcel seems missing", "a", 0.7), ("The box vanished", "a", 0.6),
        ]
        #expect(try SyntheticVectors.match("The courier mislaid my package", among: entries) == 0)
        #expect(try SyntheticVectors.match("The courier mislaid my package", among: Array(entries.prefix(2))) == nil)
        #expect(try SyntheticVectors.match("Is my insured parcel lost?", among: entries) == nil)
        // The nearer another answer is, the more similarity it takes.
        #expect(try SyntheticVectors.match("The courier mislaid my package", among: entries + [("Who delivers?", "b", 0.72)]) == nil)
    }

    @Test("A very long question never matches")
    func longQuestion() throws {
        let long = String(repeating: "please ", count: 200) + "When do you close?"
        #expect(try SyntheticVectors.match(long, among: [("When do you close?", "", 0.99)]) == nil)
        #expect(try SyntheticVectors.match("When do you close?", among: [(long, "", 0.99)]) == nil)
    }
}
