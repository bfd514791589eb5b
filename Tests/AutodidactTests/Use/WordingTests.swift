import Autodidact
import Testing

@Suite("The comparison of questions")
struct WordingTests {
    @Test(
        "case, punctuation and spacing do not matter, in any script",
        arguments: [
            ("When do you close?", "WHEN, do you  close!!"), ("What's the Wi-Fi?", "whats the wifi"),
            ("¿Cuándo cierran?", "CUÁNDO CIERRAN"),
            ("Wann schließt ihr?", "WANN SCHLIESST IHR"), ("Когда вы закрываетесь?", "«когда ВЫ закрываетесь»"), ("ποιος;", "ΠΟΙΟΣ"),
            ("几点关门？", "几点关门。"), ("متى تغلقون؟", "متى تغلقون"),
            ("आप कब बंद करते हैं?", "आप कब बंद करते हैं।"),
            ("İade var mı?", "iade VAR MI"),
            ("Cafe\u{301}", "ＣＡＦÉ\u{200B}"), ("HELP", "help…"), ("Is COVID-19 over?", "is covid 19 over"),
            ("Order 12, please.", "order 12 please"),
        ])
    func same(first: String, second: String) { #expect(Wording.comparable(first) == Wording.comparable(second)) }

    @Test(
        "numbers, formulas and symbols keep their marks",
        arguments: [
            ("1.5 kg", "15 kg"), (".5 kg", "5 kg"), ("2-3", "2+3"), ("2-3", "23"), ("2 3", "23"), ("is -5 odd", "is 5 odd"), ("x-y", "xy"),
            ("(2+3)*4", "2+3*4"), ("2*3", "2/3"), ("2²", "22"), ("C#", "C"), ("5 €", "5 $"), ("?", "!"), ("👍", "👎"), ("कल", "काल"),
        ])
    func different(first: String, second: String) { #expect(Wording.comparable(first) != Wording.comparable(second)) }

    @Test(
        "a message stands alone unless it is short, continues an earlier turn or refers to one",
        arguments: [
            ("When do you close?", true), ("Thanks! Is it possible to pay by card?", true), ("你们几点关门", true),
            ("What does it cost to park?", true), ("And do you ship to Ireland?", true), ("Yes please", false),
            ("How much is it?", false), ("And on Sunday then?", false), ("What about the Pro plan?", false), ("Was kostet das?", false),
        ])
    func selfContained(message: String, isSo: Bool) { #expect(SmallTalk.isSelfContained(message) == isSo) }
}
