import RowFiles
import Testing

@testable import Documents

@Suite("Records in nested JSON")
struct NestedJSONTests {
    private static let squad = """
        {"version": "1.1", "data": [{"title": "The old mill of Hof", "paragraphs": [{"context": "It has 3 wheels.", "qas": [
          {"id": "a", "question": "How many wheels?", "answers": [{"text": "3", "answer_start": 7}]},
          {"id": "b", "question": "How many doors?", "answers": []}]}]}]}
        """

    @Test("a parent's fields go to its children, which keep their lines")
    func squad() throws {
        let table = try #require(try table(Self.squad))
        #expect(
            try table.rows == [
                "answers=[{answer_start:7,text:3}] context=It has 3 wheels. id=a question=How many wheels? title=The old mill of Hof",
                "answers=[] context=It has 3 wheels. id=b question=How many doors? title=The old mill of Hof",
            ])
        #expect(try table.file.unit == .line && table.file.rows.map(\.number) == [2, 3])
    }

    @Test("a row of a document on one line is named by its path")
    func paths() throws {
        let table = try #require(try table(Self.squad.replacing("\n", with: "")))
        let error = table.located(TaskFileError(file: "f", line: 2, unit: .row, fault: .blank(field: "question")))
        #expect("\(error)".hasPrefix("f, row 2 at data[0].paragraphs[0].qas[1]: field 'question' is empty"))
        #expect(table.located("1 left out (f, row 1: why)") == "1 left out (f, row 1 at data[0].paragraphs[0].qas[0]: why)")
    }

    static let layouts: [(json: String, rows: [String])] = [
        (#"[["the lamp is lit", "on"], ["it is dark here", "off"]]"#, ["label=on text=the lamp is lit", "label=off text=it is dark here"]),
        ("[1, \"the lamp is lit\"]\n[0, \"it is dark\"]", ["label=1 text=the lamp is lit", "label=0 text=it is dark"]),
        (#"[["question", "reply"], ["why", "so"], ["who", "I"]]"#, ["question=why reply=so", "question=who reply=I"]),
        (
            #"[["in Ulm", {"entities": [[3, 6, "LOC"]]}], ["no", {"entities": []}]]"#,
            ["entities=[[3,6,LOC]] text=in Ulm", "entities=[] text=no"]
        ),
        (#"[[["in", "Ulm"], ["O", "B"]], [["no"], ["O"]]]"#, ["tags=[O,B] tokens=[in,Ulm]", "tags=[O] tokens=[no]"]),
        (#"["one text", "two texts"]"#, ["text=one text", "text=two texts"]),
        (
            #"[[{"role": "user", "content": "a"}], [{"role": "user", "content": "b"}]]"#,
            ["messages=[{content:a,role:user}]", "messages=[{content:b,role:user}]"]
        ),
        (
            #"{"train": [["a long text", "x"]], "extra_val": [["a short text", "y"]], "test": [["a last text", "x"]]}"#,
            ["label=x split=train text=a long text", "label=y split=validation text=a short text", "label=x split=test text=a last text"]
        ),
        (
            #"{"train": [{"question": "a", "answer": 1.50}], "test": [{"question": "b", "answer": 2}]}"#,
            ["answer=1.50 question=a split=train", "answer=2 question=b split=test"]
        ),
        (
            #"{"7": {"en": "one", "de": "eins"}, "8": {"en": "two", "de": "zwei"}, "9": {"en": "six", "de": "sechs"}}"#,
            ["de=eins en=one id=7", "de=zwei en=two id=8", "de=sechs en=six id=9"]
        ),
        (
            #"{"greet": ["hi you", "good day"], "leave": ["bye"]}"#,
            ["label=greet text=hi you", "label=greet text=good day", "label=leave text=bye"]
        ),
        (#"{"spam": ["a", "b"], "ham": ["c", "d"]}"#, ["label=spam text=a", "label=spam text=b", "label=ham text=c", "label=ham text=d"]),
        (
            #"{"intents": [{"tag": "greet", "patterns": ["hi you", "good day"], "responses": ["Hi"]}, "#
                + #"{"tag": "leave", "patterns": ["bye"]}]}"#,
            ["responses=[Hi] tag=greet text=hi you", "responses=[Hi] tag=greet text=good day", "tag=leave text=bye"]
        ),
        (
            #"{"greet": {"examples": ["hi you", "good day"]}, "leave": {"examples": ["bye now"]}}"#,
            ["label=greet text=hi you", "label=greet text=good day", "label=leave text=bye now"]
        ),
        (
            #"[{"questions": ["when open", "what hours"], "answer": "9 to 5"}, {"questions": ["where to"], "answer": "Ulm"}]"#,
            ["answer=9 to 5 question=when open", "answer=9 to 5 question=what hours", "answer=Ulm question=where to"]
        ),
        (
            #"[{"context": "Ann is 3.", "questions": ["who is", "how old"], "answers": ["Ann", "3"]}]"#,
            ["answer=Ann context=Ann is 3. question=who is", "answer=3 context=Ann is 3. question=how old"]
        ),
        (
            #"[{"id": 1, "posts": [{"id": 5, "text": "I like it", "label": "up"}, {"id": 6, "text": "not for me", "label": "down"}]}]"#,
            ["id=5 label=up parent_id=1 text=I like it", "id=6 label=down parent_id=1 text=not for me"]
        ),
        (
            "{\"translation\": {\"en\": \"I am here\", \"de\": \"hier\"}}\n{\"translation\": {\"en\": \"I am gone\", \"de\": \"fort\"}}",
            ["de=hier en=I am here", "de=fort en=I am gone"]
        ),
        (
            #"[{"inputs": {"question": "a"}, "outputs": {"answer": "b"}}, {"inputs": {"question": "c"}, "outputs": {"answer": "d"}}]"#,
            ["answer=b question=a", "answer=d question=c"]
        ),
    ]

    @Test("each layout gives flat rows", arguments: layouts.indices)
    func layout(index: Int) throws { #expect(try rows(Self.layouts[index].json) == Self.layouts[index].rows) }

    @Test("an object from texts to labels is a table of two columns")
    func pairs() throws {
        let members = (0..<12).map { #""this is text \#($0)": "k\#($0 % 2)""# }
        #expect(
            try rows("{\(members.joined(separator: ","))}").suffix(2) == ["label=k0 text=this is text 10", "label=k1 text=this is text 11"])
    }

    @Test(
        "rows whose values are lists or objects are left as they are",
        arguments: [
            #"{"text": "Ann lives in Ulm", "label": [[13, 16, "LOC"]]}"#,
            #"{"text": "Ann lives in the old town", "marks": [{"text": "the old town", "label": "LOC"}]}"#,
            #"{"text": "the soup was cold", "aspects": [{"term": "soup", "polarity": "bad"}]}"#,
            #"{"messages": [{"role": "user", "content": "how are you today"}], "tools": [{"description": "it does a thing"}]}"#,
            #"{"id": "q1", "question": {"stem": "Which one shines?", "choices": [{"text": "the sun", "label": "A"}]}, "answerKey": "A"}"#,
            #"{"instruction": "write a quiz", "output": [{"question": "what is it", "answer": "a cat"}]}"#,
            #"{"sentences": ["it was good", "we left early"], "label": "up"}"#, #"{"sentence": ["in", "Ulm"], "tags": ["O", "B"]}"#,
            #"{"text": ["it was good", "we left early"], "summary": "a short visit"}"#,
            #"{"name": "Pancakes", "steps": [{"text": "mix the flour in"}]}"#,
            #"{"name": "Ann", "profile": {"bio": "she likes old maps"}}"#,
            #"{"data": [{"text": "play "}, {"text": "jazz", "entity": "genre"}]}"#,
            #"{"resourceSpans": [{"spans": [{"text": "a call of a model", "label": "x"}]}]}"#,
        ])
    func unchanged(row: String) throws {
        for text in [row, row + "\n" + row, "[\(row), \(row)]", #"{"items": [\#(row), \#(row)]}"#] {
            #expect(try table(text) == nil, "\(text)")
        }
    }

    @Test(
        "tables that are written by columns are left as they are",
        arguments: [
            #"{"en": ["I am here", "I am gone"], "de": ["ich bin hier", "ich bin fort"]}"#,
            #"{"a": {"0": "x", "1": "y"}, "b": {"0": 1, "1": 2}, "c": {"0": 1, "1": 2}}"#,
            #"{"columns": ["text", "label"], "data": [["a", 1], ["b", 2]]}"#,
            #"{"rows": [{"row_idx": 0, "row": {"text": "a b c"}}, {"row_idx": 1, "row": {"text": "d e f"}}]}"#,
        ])
    func columns(text: String) throws { #expect(try table(text) == nil) }

    @Test("columns that the user or a stored job names keep the file's own rows")
    func named() throws {
        let articles = String(Self.squad.dropLast(2)) + #", {"title": "Mills", "paragraphs": []}]}"#
        #expect(try table(articles, options: .naming(["title", "paragraphs"], all: true)) == nil)
        #expect(try table(articles, options: .naming(["paragraphs"])) == nil)
        #expect(
            try table(articles, options: .naming(["question", "answers"], all: true))?.notes.last
                == "f: 1 record left out with nothing in 'paragraphs'")
        let intents = #"[{"intent": "greet", "text": ["hi you", "good day"]}, {"intent": "leave", "text": ["bye now"]}]"#
        #expect(try table(intents, options: .naming(["text", "intent"], all: true))?.rows.count == 3)
    }

    @Test("a text with a list of tokens for each sentence gives a row for each")
    func sentences() throws {
        let text = #"{"id": 1, "tokens": [["a", "b"], ["c"]], "tags": [["O", "X"], ["O"]]}"# + "\n"
        #expect(try rows(text + text).prefix(2) == ["id=1 tags=[O,X] tokens=[a,b]", "id=1 tags=[O] tokens=[c]"])
        #expect(try table(text + text.replacing("1", with: "2"), options: .naming(["tokens", "tags"], all: true))?.rows.count == 4)
        #expect(refusal(text + text + text.replacing(#", ["O"]"#, with: "")).hasPrefix("f:3: 'tags' has 1 list for 2 sentences"))
    }

    @Test("a conversation under another name gets its tools and its reply")
    func conversation() throws {
        let row =
            #"{"input_messages": [{"role": "user", "content": "hi"}], "input_tools": [{"name": "f"}], "#
            + #""gold": {"role": "assistant", "content": "yo"}}"# + "\n"
        let first = try rows(row + row.replacing("hi", with: "ho")).first
        #expect(first == #"messages=[{content:hi,role:user},{content:yo,role:assistant}] tools=[{\name\: \f\}]"#)
    }

    @Test("a fault is named with its line")
    func faults() {
        #expect(refusal("[[\"a b c\", 1],\n [\"d e f\" 2]]").hasPrefix("f:2: column 11 is not JSON"))
        #expect(refusal("[[\"a b c\", 1],\n 7]").hasPrefix("f:2: element [1] is not a list"))
        #expect(refusal("[[" + String(repeating: "1,", count: 500) + "1]]").hasPrefix("f:1: list [0] has more than 500 cells"))
        #expect(refusal(String(repeating: "[", count: 5_000) + String(repeating: "]", count: 5_000)).contains("deeper than 64 levels"))
    }

    @Test("a large file is loaded only if its start may be that of a document")
    func starts() {
        func mayConvert(_ first: String, _ line: String) -> Bool {
            let start = Array((first + String(repeating: line, count: DocumentTable.startSize / 10)).utf8.prefix(DocumentTable.startSize))
            return DocumentTable.mayConvert(start: start, named: "f", options: .naming())
        }
        #expect(!mayConvert("text,label\n", "Zoë is here,1\n") && !mayConvert("", "{\"text\": \"Zoë\"}\n"))
        #expect(mayConvert("[", "[\"Zoë is here\", 1],") && mayConvert("", "__label__a Zoë is here\n"))
    }
}
