import TaskLibrary
import Testing

@Suite("CoNLL, XML and irregular tables")
struct TextLayoutTests {
    private func rows(_ text: String) throws -> [String] {
        try RowFile(Array(text.utf8), named: "f").rows.map { String(decoding: $0.json, as: UTF8.self).replacing(" ", with: "") }
    }

    @Test(
        "a sentence of CoNLL is a row",
        arguments: [
            "[ O\nUlm B-LOC\n\n", "-DOCSTART- -X- O O\r\n\r\n[ P O O\r\nUlm N B-NP B-LOC\r\n\r\n",
            "# id 4\n1\t[\tO\tO\n2\tUlm\tB-LOC\tO\n\n",
        ])
    func sentences(text: String) throws {
        let expected = ["Ulm", "Hof"].map { #"{"tokens":["[","\#($0)"],"tags":["O","B-LOC"]}"# }
        #expect(try rows(text + text.replacing("Ulm", with: "Hof")) == expected)
    }

    @Test("a treebank gives its parts of speech, without contractions and elided words")
    func treebank() throws {
        let words = ["1-2\tam\t_\t_", "1\tan\tan\tADP", "2\tdem\tder\tDET", "2.1\tist\tsein\tAUX", "3\tSee\tSee\tNOUN"]
        let sentence = "# text = am See\n" + words.map { $0 + "\t_\t_\t0\troot\t_\t_\n" }.joined() + "\n"
        let expected = #"{"tokens":["an","dem","See"],"tags":["ADP","DET","NOUN"]}"#
        #expect(try rows(sentence + sentence.replacing("See", with: "Bach")) == [expected, expected.replacing("See", with: "Bach")])
    }

    @Test("a token without a tag is refused with its line")
    func missingTag() {
        let error = #expect(throws: TaskFileError.self) { try rows(String(repeating: "born O\nin O\nUlm B-LOC\n\n", count: 10) + "Hof\n") }
        #expect(error?.line == 41)
    }

    @Test("flat XML gives rows, and nested XML is refused")
    func xml() throws {
        let text = #"<?xml version="1.0"?><all><r id="1"><text>a&amp;b</text></r><r id="2"><text>c</text></r></all>"#
        #expect(try rows(text) == [#"{"id":"1","text":"a&b"}"#, #"{"id":"2","text":"c"}"#])
        let error = #expect(throws: TaskFileError.self) { try rows(text.replacing(">c<", with: "><b>c</b><")) }
        #expect(error.map { "\($0)" }?.contains("not a flat table") == true)
    }

    @Test("stray quotes between tabs join no rows, and a quoted cell may still have several lines")
    func strayQuotes() throws {
        #expect(try rows("id\ttext\n1\t\"a\n2\tb\n3\tc\"\n").count == 3)
        #expect(try rows("id\ttext\tz\n1\t\"a\nb\"\tc\n") == [#"{"id":"1","text":"a\nb","z":"c"}"#])
    }

    @Test("a header with one known name is found below a title")
    func title() throws { #expect(try rows("Lamps in May,\n,\nid,text\n1,a\n") == [#"{"id":"1","text":"a"}"#]) }

    @Test("the only column's name is found below a title or comments", arguments: ["Lamps in May\n", "# By Ann, in May\n\n# 2 rows\n"])
    func titleAboveOneColumn(title: String) throws {
        #expect(try rows(title + "text\non,off\ndark\n") == [#"{"text":"on,off"}"#, #"{"text":"dark"}"#])
    }

    @Test("the advised header has the table's separator and order")
    func advisedHeader() {
        let error = #expect(throws: TaskFileError.self) { try rows("on;Well, the lamp is lit\noff;It is dark, cold, and late\n") }
        #expect(error?.fault == .noHeader(likely: ["answer", "prompt"], separator: ";"))
    }
}
