import RowFiles
import Testing

@testable import Documents

@Suite("YAML, XML and labelled lines")
struct TextFormatTests {
    @Test("YAML's values stay as they are written, and its rows keep their lines")
    func yaml() throws {
        let text = "# Sums\n---\nrows:\n  - text: 2 * 3\n    label: no\n  - text: '7'\n    label: 007\n    score: 0.10\n    note:\n"
        #expect(try rows(text) == ["label=no text=2 * 3", "label=007 note=null score=0.10 text=7"])
        #expect(try table(text)?.file.rows.map(\.number) == [4, 6])
        #expect(try rows(text.replacing("\n", with: "\r\n")) == rows(text))
        #expect(try rows("text: a\nlabel: x\n---\ntext: b\nlabel: y\n") == ["label=x text=a", "label=y text=b"])
    }

    @Test("aliases and merge keys are resolved")
    func aliases() throws {
        let text = "- &first {text: a, label: &x up}\n- {text: b, label: *x}\n- <<: *first\n  text: c\n"
        #expect(try rows(text) == ["label=up text=a", "label=up text=b", "label=up text=c"])
    }

    @Test("aliases that multiply are refused, also as a key", arguments: ["z: *a30", "? *a30\n: z"])
    func aliasLimit(last: String) {
        let levels = (1...30).map { "a\($0): &a\($0) [" + Array(repeating: "*a\($0 - 1)", count: 9).joined(separator: ", ") + "]\n" }
        #expect(refusal("a0: &a0 [x]\n" + levels.joined() + last, named: "f.yaml").contains("the aliases expand"))
    }

    @Test("invalid YAML is refused with its line")
    func invalidYAML() {
        #expect(refusal("- text: a\n  label: x\n- text: b: c\n").hasPrefix("f:3: the YAML is invalid (mapping values"))
        #expect(refusal("- text: a\n- text: b\n  text: c\n").contains("the key 'text' occurs twice"))
        #expect(refusal("- text: a\n- text: *b\n").hasPrefix("f:2: the YAML is invalid (the alias *b has no anchor)"))
        #expect(refusal("- a: " + String(repeating: "[", count: 100) + String(repeating: "]", count: 100)).contains("deeper than 64"))
    }

    static let documents: [(xml: String, rows: [String])] = [
        (#"<all><doc label="x">a &amp; b</doc><doc label="y">c</doc></all>"#, ["label=x text=a & b", "label=y text=c"]),
        (#"<r><text>a</text><label>x</label></r><r><text>b</text><label>y</label></r>"#, ["label=x text=a", "label=y text=b"]),
        (
            #"<?xml version="1.0"?><all><s><text>cold soup</text><terms><t term="soup"/><t term="cold"/></terms></s>"#
                + #"<s><text>tea</text><terms><t term="tea"/></terms></s></all>"#,
            ["terms=[{term:soup},{term:cold}] text=cold soup", "terms=[{term:tea}] text=tea"]
        ),
        (
            #"<?xml version="1.0"?><all><intent name="go"><example>to Ulm</example><example>go on</example></intent>"#
                + #"<intent name="stop"><example>stop it</example></intent></all>"#,
            ["label=go text=to Ulm", "label=go text=go on", "label=stop text=stop it"]
        ),
        (
            #"<all><s>in <e type="LOC">Ulm</e></s><s>no</s></all>"#,
            ["spans=[{end:6,label:LOC,start:3,text:Ulm}] text=in Ulm", "spans=[] text=no"]
        ),
        (
            #"<?xml version="1.0"?><!DOCTYPE tmx SYSTEM "tmx14.dtd"><tmx version="1.4"><header srclang="en"/><body>"#
                + #"<tu><tuv xml:lang="en"><seg>one</seg></tuv><tuv xml:lang="de"><seg>eins</seg></tuv></tu>"#
                + #"<tu><tuv xml:lang="en"><seg>two</seg></tuv><tuv xml:lang="de"><seg>zwei</seg></tuv></tu></body></tmx>"#,
            ["de=eins en=one", "de=zwei en=two"]
        ),
    ]

    @Test("XML gives rows at any depth", arguments: documents.indices)
    func xml(index: Int) throws { #expect(try rows(Self.documents[index].xml) == Self.documents[index].rows) }

    @Test("an entity of a DTD is never expanded, and invalid XML is refused with its line")
    func invalidXML() {
        let start = "<?xml version=\"1.0\"?>\n"
        #expect(
            refusal(start + "<!DOCTYPE a [<!ENTITY e \"word\">]>\n<a><r>x</r>\n<r>&e;</r></a>").hasPrefix("f:4: the XML is not well-formed")
        )
        #expect(refusal(start + "<a><r>x</r>\n<r>y</s></a>").hasPrefix("f:3: the XML has </s>"))
        #expect(refusal(start + String(repeating: "<a>", count: 5_000)).contains("nested deeper"))
    }

    @Test("words with their tags become tokens", arguments: ["/", ":", "_", "|"])
    func taggedWords(mark: String) throws {
        let lines = String(repeating: "at#O 7:30#B-TIME now#O please#O <=> wake\n".replacing("#", with: mark), count: 12)
        #expect(try rows(lines).first == "intent=wake tags=[O,B-TIME,O,O] tokens=[at,7:30,now,please]")
        #expect(refusal(lines + "at noon\n").hasPrefix("f:13: a word lacks '\(mark)' and its tag"))
    }

    @Test("a list in Python is parsed", arguments: ["TRAIN_DATA = ", "", "# rows\nimport spacy\n\nrows = "])
    func python(start: String) throws {
        let list = "[\n  ('to Ulm \\U0001F600', {'entities': [(3, 6, 'LOC')]}),\n  (\"it's far\", {'entities': []}),\n]\n"
        #expect(try rows(start + list) == ["entities=[[3,6,LOC]] text=to Ulm 😀", "entities=[] text=it's far"])
        #expect(refusal(start + list + "print(1)").contains("is not one plain list or dictionary"))
    }

    @Test("fastText's labels may stand anywhere, and its texts may have commas")
    func fastText() throws {
        #expect(try rows("__label__a one, two\nthree, four __label__b\n") == ["label=a text=one, two", "label=b text=three, four"])
        #expect(try rows("__label__a __label__b one\n__label__b two\n") == ["labels=[a,b] text=one", "labels=[b] text=two"])
    }

    @Test(
        "a label and a text that may hold the separator are two columns",
        arguments: [
            ("LOC:city Where is Ulm ?", "NUM:date When , then , was it ?", "label=NUM:date text=When , then , was it ?"),
            ("1 fine # , warm film #", "0 dull # , cold , long #", "label=0 text=dull # , cold , long #"),
            ("Sport;'Ein Tor # ; dann ''Abpfiff'''", "Web;Ein neues Netz #", "label=Web text=Ein neues Netz #"),
            ("Web;Ein neues Netz", "Sport;'Ein Tor; dann ''Abpfiff'''", "label=Sport text=Ein Tor; dann 'Abpfiff'"),
            ("it was fine,up", "slow, cold, and late,down", "label=down text=slow, cold, and late"),
            ("ham See you soon", "spam Win a prize", "label=spam text=Win a prize"),
        ])
    func labelledLines(first: String, second: String, expected: String) throws {
        let lines = (0..<6).map { "\(first)\n\(second)\n".replacing("#", with: "no. \($0)") }
        #expect(try rows(lines.joined()).last == expected.replacing("#", with: "no. 5"))
    }

    @Test("a line without a label among labelled ones is refused")
    func missingLabel() {
        #expect(
            refusal(String(repeating: "1 a fine film\n0 a dull film\n", count: 30) + "end\n").hasPrefix("f:61: the line is not a label"))
    }

    @Test("the first words of questions are no labels")
    func plainLines() throws {
        let lines = (0..<20).map { "\($0 % 2 == 0 ? "What" : "How") is item \($0) ?\n" }
        #expect(try rows(lines.joined()).first == "text=What is item 0 ?")
    }

    @Test(
        "tables are left as they are, also with faulty rows",
        arguments: [
            ("text,label\n", "one more text,x\nand one more,y\n"), ("", "x;one more text\ny;and one more\n"),
            ("label,text\n", "x,one more, text\ny,and one more\n"), ("", "__label__x\tone more text\n__label__y\tand one more\n"),
            ("Export: May\ntext,label\n", "one more text,x\n"), ("text\n", "1 more text\n2 more texts\n"), ("", "in O\nUlm B-LOC\n\n"),
            ("<?xml version=\"1.0\"?><a>", "<r><text>a</text><label>x</label></r>"),
        ])
    func unchanged(start: String, rows: String) throws {
        let body = (0..<10).map { rows.replacing("more", with: "more \($0)") }.joined()
        #expect(try table(start + body + (start.hasPrefix("<") ? "</a>" : "")) == nil)
    }
}
