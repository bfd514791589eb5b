import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("The columns that are chosen by their content")
struct ColumnFinderTests {
    /// The prompt's columns and the answer's, as `a,b > c`.
    private func roles(_ reader: JobReader) -> String {
        let columns = reader.job.header.columns
        let prompt = columns.prompt.isEmpty ? columns.impliedPrompt ?? [] : columns.prompt
        return prompt.map(columns.spelling).joined(separator: ",") + " > "
            + columns.spelling(of: columns.answer ?? columns.impliedAnswer ?? "")
    }

    @Test(
        "include every text of the input",
        arguments: [
            ["Title,Review Text,label", "Note §,#t,#c", "Title,Review Text > label"],
            ["Email Body,Subject,label", "#t,Note §,#c", "Subject,Email Body > label"],
            ["Title,Wortlaut,label", "Note §,#t,#c", "Title,Wortlaut > label"],
            ["Quality,#1 String,#2 String", "#2,#t,#u", "#1 String,#2 String > Quality"],
            ["claim,evidence,verdict", "#u,#t,#c", "claim,evidence > verdict"],
            ["question,sentence,label", "#u,#t,#2", "sentence,question > label"],
            ["comment,parent_comment,label", "#u,#t,#2", "comment,parent_comment > label"],
            ["prompt,response,is_safe", "#t,#u,#2", "prompt,response > is_safe", "is_safe"],
            ["Target,Tweet,Stance", "k#5,#t,#c", "Target,Tweet > Stance"],
            ["code,input,output", "#t,[#n],#n", "code,input > output"],
            ["p,a1,a2,asks-for,better", "#t,#u,call us about #w soon,k#5,#1", "p,a1,a2,asks-for > better"],
            ["sentence,token,label", "#t,#w,#3", "sentence,token > label"],
            ["", ##"{"question":"#t","answers":{"a":"#w","b":"no"},"correct_answers":"k#2"}"##, "question,answers > correct_answers"],
            ["", ##"{"title":"Note §","source":["#t","#u"],"target":["we need light in #w now"]}"##, "title,source > target"],
            ["qtext,label,atext", "who has seen the lamp in room number #5 today?,#2,#t", "qtext,atext > label"],
            ["Article,Question,Answer", "#t,Which room is it?,#w", "Article,Question > Answer"],
        ] as [[String]])
    func texts(file: [String]) async throws {
        let answer = file.count > 3 ? file[3] : nil
        let header = file[0].replacing("#", with: "No. ")
        #expect(roles(try await SampleTable(header, file[1]).read(answer: answer)) == file[2].replacing("#", with: "No. "))
    }

    @Test(
        "leave out other forms of a text, remarks, and texts that give the answer away",
        arguments: [
            "selected,the lamp in room #w", "clean_text,#u", "text_de,die Lampe im Raum #w flackert seit Montag", "annotator_notes,#u",
            "user_description,#u", "label_description,This is a fault of the #c in the room.", "formatted_input,#t Label: #c",
            "feedback,we were told of a #c fault in #w today", "email,#w@a.test", "comments,#n",
            "question_tag,new bulbs or wires for #w",
        ])
    func leftOut(column: String) async throws {
        let parts = column.split(separator: ",")
        #expect(roles(try await SampleTable("text,\(parts[0]),label", "#t,\(parts[1]),#c").read()) == "text > label")
    }

    @Test(
        "leave out texts that follow the answer, which may have been written with it at hand",
        arguments: [
            "text,label,reviewer_comment", "text,label,agent_response", "essay,label,feedback", "question,answer,evidence",
            "instruction,output,comment",
        ])
    func laterTexts(header: String) async throws {
        let names = header.split(separator: ",")
        #expect(roles(try await SampleTable(header, "#t,#2,#u").read()) == "\(names[0]) > \(names[1])")
    }

    @Test("include a term of a text that is repeated with other terms")
    func aspects() async throws {
        let table = SampleTable("Sentence,Aspect,polarity") { row in
            SampleTable.filled("the a#w is bright and the b#w is loud,", row: row / 2)
                + SampleTable.filled(row % 2 == 0 ? "a#w" : "b#w", row: row / 2)
                + ",k#3"
        }
        #expect(roles(try await table.read()) == "Sentence,Aspect > polarity")
    }

    @Test(
        "name a text whose role is unknown, with the option that adds it",
        arguments: [("Text", "#t", "label"), ("Anliegen", "#t?", "label"), ("question", "#t?", "answer")])
    func unknownText(main: String, text: String, answer: String) async throws {
        let reader = try await SampleTable("\(main),Beiwerk,\(answer)", text + ",#u,#c").read()
        #expect(roles(reader) == "\(main) > \(answer)")
        #expect(reader.notes.contains { $0.hasSuffix("if it belongs to the input, add: --prompt-field \(main),Beiwerk") })
    }

    @Test("include the paragraphs of a passage, whose own labels are not the answer")
    func listedPassage() async throws {
        let table = SampleTable("") { row in
            let (text, label) = row % 2 == 0 ? ("", "") : (##","and then the light in #w went out""##, #","end""#)
            return ##"{"question":"#u?","contexts":["#t"\##(text)],"labels":["start"\##(label)],"final_decision":"k#3"}"##
        }
        #expect(roles(try await table.read()) == "contexts,question > final_decision")
    }

    @Test(
        "have the answer that content and name point to",
        arguments: [
            ["post_id,shop_sentiment,shop_sentiment_confidence,shares,text,sent", "§,#c,0.#n,#n,#t,2024-03-1#5", "text > shop_sentiment"],
            ["Nr,Wortlaut,Abteilung,Eingang", "§,#t,#c,1#5.03.2024", "Wortlaut > Abteilung"],
            ["fname,dialogue,summary,topic", "dev_§,#t,#u,call #w", "dialogue > summary"],
            ["dialogue,summary,topic", "#t,#u,call §", "dialogue > summary"],
            ["ProductId,Score,Text,Time", "B#n,#5,#t,1351123#n", "Text > Score"],
            ["id_lampe,note_lampe,date_avis,contenu_avis", "#3,#5,le 1#5 décembre 2024,#t", "contenu_avis > note_lampe"],
            ["Herkunft,Urteil,Wortlaut", "ks#3#5,#2,#t", "Wortlaut > Urteil"],
            ["corpus,sentence,Schwere", "k#3,#t,#2", "sentence > Schwere"],
            ["questionText,answerText,topic", "#u,#t,#c", "questionText > topic"],
            ["prompt,completion,chosen_response,rejected_response", "#t,#u,yes §,no §", "prompt > completion"],
            ["question,positive_reply", "#t,#u", "question > positive_reply"],
            ["phrase,iso", "next Monday after #w,2024-03-1#5", "phrase > iso"], ["text,file", "#t,#c.md", "text > file"],
            ["question,url", "#t,https://a.test/#c", "question > url"],
            ["Q,A,label", "#t,#u,#c", "Q > label"],
            ["email_text,spam", "#t,#s", "email_text > spam"],
            ["text,label,category", "#t,#3,#c", "text > category"],
            ["instruction,response,category", "#t,#u,#c", "instruction > response"],
            ["text,category_id,url", "#t,#3,https://a.test/§", "text > category_id"],
            ["text,date", "we met on 1#5 March 2024 in room #w,2024-03-1#5", "text > date"],
            ["", ##"{"text":"#t","label":"DOCS","_input_hash":#n,"answer":"k#2"}"##, "text > answer"],
        ] as [[String]])
    func answers(file: [String]) async throws { #expect(roles(try await SampleTable(file[0], file[1]).read()) == file[2]) }

    @Test("prefer a list of labels in every row to a usual name in a few")
    func sparseUsualName() async throws {
        let table = SampleTable("") {
            ##"{"text":"#t","intents":["#c","k#2"]"## + ($0 % 4 == 0 ? ##","slots":{"day":{"text":"#w"}}}"## : "}")
        }
        #expect(roles(try await table.read()) == "text > intents")
    }

    @Test("take annotated spans for entities, and not the annotator's verdict for the answer")
    func spans() async throws {
        let row = ##"{"text":"#t","spans":[{"start":4,"end":8,"token_start":1,"token_end":1,"label":"#c"}],"answer":"accept"}"##
        let reader = try await SampleTable("", row).read()
        #expect(roles(reader) == "text > spans")
        #expect(reader.job.header.kind == .entities)
        #expect(reader.job.header.codec?.kind == .entities)
    }

    @Test("take entities whose offsets are one pair, and write them so", arguments: ["span", "offsets"])
    func pairedOffsets(key: String) async throws {
        let job = try await SampleTable("", ##"{"text":"#t","entities":[{"name":"lamp","\##(key)":[4,8],"type":"#c"}]}"##).read().job
        let form = try #require(EntityForm(job.rows, mayOmitMembers: false, leastShare: 1))
        #expect(job.header.codec?.kind == .entities)
        let response = form.response(for: [Target.Span(2..<6, type: 0)], in: "a door is open")
        #expect(response.replacing(" ", with: "") == #"[{"name":"door","\#(key)":[2,6],"type":"bulb"}]"#)
    }

    @Test("take joined tags for sets of labels, although many are rare")
    func rareTags() async throws {
        let table = SampleTable("title,score,tags") { "#t,#5," + ($0 % 2 == 0 ? "#c|k#5|#w" : "k#5|#w|#c") }
        let reader = try await table.read()
        #expect(roles(reader) == "title > tags" && reader.job.header.kind == .labelSets)
    }

    @Test(
        "of preferences may have other names, or OpenAI's form",
        arguments: [
            ##"{"question":"#t","preferred":"#u","dispreferred":"no"}"##,
            ##"{"prompt":"#t","Chosen_Response":"#u","Rejected_Response":"no"}"##,
            ##"{"input":{"messages":[{"role":"user","content":"#t"}]},"preferred_output":[{"role":"assistant","content":"#u"}],"##
                + #""non_preferred_output":[{"role":"assistant","content":"no"}]}"#,
        ])
    func preferences(pattern: String) async throws {
        let file = (0..<400).map { SampleTable.filled(pattern, row: $0) }.joined(separator: "\n")
        let reader = try await JobReader(
            (name: "rows", bytes: Array(file.utf8)), test: nil, foundTests: [], fields: RowFields(), kind: nil, hasDatabase: false
        ) { _ in TextVerifier() }
        let row = try #require(reader.job.rows.first)
        #expect(reader.job.header.kind == .preferences)
        #expect([row.prompt, row.response, row.rejected] == ["#t", "#u", "no"].map { SampleTable.filled($0, row: 0) })
    }

    @Test("have a chatbot's intents as the answers, and not the entities beside them", arguments: ["intent", "label"])
    func intents(column: String) async throws {
        let table = SampleTable("") { row in
            let spans = row % 4 == 0 ? "" : #"{"start":4,"end":8,"label":"thing","text":"lamp"}"#
            return ##"{"text":"#t","spans":[\##(spans)],"\##(column)":"#c"}"##
        }
        #expect(roles(try await table.read()) == "text > \(column)")
        #expect(roles(try await table.read(answer: "spans")) == "text > spans")
    }

    @Test("have no spans that the annotator has rejected or ignored", arguments: [nil, "spans"])
    func rejectedSpans(answer: String?) async throws {
        let table = SampleTable("") { row in
            let verdict = row % 9 == 0 ? "reject" : row % 9 == 1 ? "ignore" : "accept"
            return ##"{"text":"#t","spans":[{"start":4,"end":8,"token_start":1,"label":"#c"}],"answer":"\##(verdict)"}"##
        }
        let reader = try await table.read(answer: answer)
        #expect(roles(reader) == "text > spans")
        #expect(reader.job.rows.count == 70 && reader.job.rows.allSatisfy { ($0.line - 1) % 9 > 1 })
        #expect(reader.notes.contains { $0.hasPrefix("rows: 20 rows left out whose spans") })
        #expect(try await table.read(answer: "answer").job.rows.count == 90)
    }

    @Test(
        "take spaCy's categories for sets of labels, unless they are no flags",
        arguments: [("#2.0", .labelSets), ("0.#n", .objects)] as [(String, JobKind)])
    func categories(value: String, kind: JobKind) async throws {
        let reader = try await SampleTable("", ##"{"text":"#t","cats":{"bulb":\##(value),"wiring":1.0}}"##).read()
        #expect(roles(reader) == "text > cats")
        #expect(reader.job.header.kind == kind)
        #expect(kind != .labelSets || reader.job.header.codec?.kind == .labelSet)
    }

    @Test("of a table may be equal in rows with different answers, none of which is called wrong")
    func equalValues() async throws {
        func note(_ header: String, _ inputs: String) async throws -> String? {
            let table = SampleTable(header) { SampleTable.filled(inputs, row: $0 % 81) + ",k#2" }
            return try await table.read().notes.first { $0.contains("different answers") }
        }
        #expect(try await note("Deck,Fare,Group,label", "#c,#n.5,g#5")?.hasSuffix("add a column that tells them apart") == true)
        #expect(try await note("text,label", "#t")?.hasSuffix("so delete the wrong ones") == true)
    }

    @Test("have true and false as the answer, and not the sort of row that says the same")
    func verdicts() async throws {
        let table = SampleTable("type,value,text") { $0 % 2 == 0 ? "copied,true,#t" : "drawn,false,#t" }
        #expect(roles(try await table.read()) == "text > value")
    }

    @Test("that each list the texts of a label are refused")
    func columnsOfLabels() async throws {
        let table = SampleTable("bulb,wiring,switch") { "#t," + ($0 < 70 ? "#u" : "") + "," + ($0 < 50 ? "who turns off #w at night" : "") }
        #expect(try await table.refusal()?.description.contains("each column seems to list the texts of one label") == true)
    }

    @Test("have `label` as the answer beside other categories, which a note names")
    func labelBesideCategory() async throws {
        let reader = try await SampleTable("text,category,label", "#t,#c,#2").read()
        #expect(roles(reader) == "text > label" && reader.notes.contains { $0.hasSuffix("add: --answer-field category") })
    }

    @Test("name a second column that could be the answer")
    func rival() async throws {
        let reader = try await SampleTable("text,category,Star Rating", "#t,#c,#5").read()
        #expect(roles(reader) == "text > category")
        #expect(reader.notes.contains { $0.hasSuffix("add: --answer-field 'Star Rating'") })
    }

    @Test(
        "are asked for if they are unclear, the likeliest first, and the first choice needs no further option",
        arguments: [
            [
                "Ticket ID,Customer Name,Wortlaut,Channel,Type,Priority,Opened", "T§,Ada Z#w,#t,k#5,#c,p#2,2024-03-1#5",
                "Type;Priority;Channel",
            ],
            ["Beiwerk,Wortlaut,Fach", "#u,#t,#c", "Fach;Beiwerk"],
            ["english,german", "#u,bitte schickt heute jemanden mit neuen Birnen #w", "german;english"],
            ["text,Fach,record_type", "#t,#c,k#2", "record_type;Fach"],
            ["title,text", "Note on #w,#t", "title"], ["text1,text2", "#u,#t", "text2"],
            ["Ort,Fach,Wortlaut", "k#2,#c,#t", "Fach;Ort"],
        ] as [[String]])
    func unclear(file: [String]) async throws {
        let table = SampleTable(file[0], file[1])
        let error = try #require(try await table.refusal())
        let choices = try #require(error.question).choices
        #expect(choices.map(\.field).joined(separator: ";").hasPrefix(file[2]))
        #expect(Set(choices.map(\.field)).isDisjoint(with: ["Ticket ID", "Customer Name", "Opened"]))
        #expect(error.description.hasSuffix("such as: --answer-field \(choices[0].field.shellWord)"))
        #expect(try await table.read(answer: choices[0].field).job.rows.count == 90)
    }

    @Test("are offered by number with examples, and chosen by number or name")
    func question() async throws {
        let question = try #require(try await SampleTable("text,Fach,Ort", "#t,#c,k#2").refusal()?.question)
        #expect(question.text.contains("\n  1  'Fach' (bulb, switch, wiring)\n  2  'Ort' (k0, k1)\n"))
        let replies = [" 2", "fach", "3", "0", "text"].map { question.choice(named: $0)?.field }
        #expect(replies == ["Ort", "Fach", nil, nil, nil])
    }

    @Test("of a table without a text are its numbers and categories, without ids and leaks")
    func table() async throws {
        let table = SampleTable(#"TripId,Name,Deck,"Age (years, rounded)",Ticket,Fare,Group,Rescued,Boat,Survived"#) { row in
            let lives = row % 3 == 0 || row % 7 == 0
            return "§,Ada Z#w,#c,#n,QX #n,\(row * 31 % 97).5,k#5,\(lives ? "yes" : "no"),\(lives ? "b#2" : ""),\(lives ? 1 : 0)"
        }
        let reader = try await table.read(answer: "Survived")
        #expect(roles(reader) == "Deck,Age (years, rounded),Fare,Group > Survived")
        #expect(reader.notes.contains { $0.hasSuffix("a tool for tables may do better") })
        #expect(reader.notes.contains("left out for giving the answer away: 'Rescued', 'Boat'"))
        #expect(roles(try await table.read(learned: reader.job.header)) == roles(reader))
    }

    @Test(
        "make scores of amounts that the prompts do not state",
        arguments: [
            ("description,price", "#t,#n", .scores), ("description,Annual Salary", "flat with #5 rooms near #w,#n000", .scores),
            ("description,Miete", "#t,$#n", .scores), ("rooms,floor,area,target", "#5,#3,§.5,#n", .scores),
            ("text,amount", "the bill for #w comes to #n.,#n", .numbers), ("question,answer", "#t,#n", .numbers),
            ("question,cost", "What do 1§ lamps cost at 10 each?,1§0", .numbers),
        ] as [(String, String, JobKind)])
    func amounts(header: String, row: String, kind: JobKind) async throws {
        #expect(try await SampleTable(header, row).read().job.header.kind == kind)
    }

    @Test(
        "that are not trained on are named",
        arguments: [
            ["anchor,positive", "#u,#t", "pairs for retrieval"], ["question,context", "#u,#t", "pairs for retrieval"],
            ["query,document", "#u,#t", "pairs for retrieval"],
            ["", ##"{"query":"#u","pos":["#t"],"neg":["#t x"],"type":"k#2"}"##, "pairs for retrieval"],
            ["text", "#t", "plain text"], ["text,url,timestamp", "#t,https://a.test/§,2024-03-1#5", "plain text"],
            ["", ##"{"text":"#t","meta":{"set":"k#2"}}"##, "plain text"], ["fname,dialogue", "dev_§,#t", "plain text"],
            ["title,text,url,views", "Note on #w,#t,https://a.test/§,#n", "plain text"], ["text,label,source", "#t,,k#2", "plain text"],
        ] as [[String]])
    func notTrained(file: [String]) async throws {
        #expect(try #require(try await SampleTable(file[0], file[1]).refusal()).description.contains(file[2]))
    }

    @Test("stay those of a trained model, which gets no further text")
    func learned() async throws {
        let table = SampleTable("Title,Review Text,label", "Note §,#t,#c")
        for prompt in ["title", "headline"] {
            var header = Job.Header(name: "rows", kind: .labels, columns: JobColumns(prompt: [prompt]))
            header.columns.answer = "label"
            #expect(roles(try await table.read(learned: header)) == "Title > label")
        }
        let shaped = Job.Header(name: "rows", kind: .labels, columns: JobColumns())
        #expect(roles(try await SampleTable("question,sentence,label", "#u,#t,#2").read(learned: shaped)) == "question > label")
    }

    @Test("that seem to be swapped are refused with the options that exchange them")
    func swapped() async throws {
        let table = SampleTable("Text,Label", "#c,#t")
        #expect(try await table.refusal()?.description.hasSuffix("add: --prompt-field Label --answer-field Text") == true)
        #expect(try await table.read(prompt: "Label", answer: "Text").job.header.kind == .labels)
    }

    @Test("do not include a misspelled key, which a note names")
    func misspelled() async throws {
        let reader = try await SampleTable("") { ##"{"text":"#t","\##($0 % 15 == 7 ? "Abteilnug" : "Abteilung")":"#c"}"## }.read()
        #expect(roles(reader) == "text > Abteilung")
        #expect(reader.notes.contains { $0.hasPrefix("rows has 'Abteilnug' in place of 'Abteilung' in 6 rows") })
    }

    @Test("count each row without a prompt, also if it repeats another, and refuse many that have another text")
    func missingPrompts() async throws {
        let few = try await SampleTable("text,label") { $0 < 8 ? ",#c" : "#t,#c" }.read()
        #expect(few.notes.contains("8 rows left out without a prompt (rows:2)"))
        #expect(try await SampleTable("text,label") { $0 < 21 ? ",#c" : "#t,#c" }.read().job.rows.count == 69)
        let many = SampleTable("text,label,Rest") { $0 < 21 ? ",#c,#t" : "#t,#c," }
        let message = try #require(try await many.refusal()).description
        #expect(
            message
                == "rows:2: 21 of the 90 rows have no prompt in 'text'; fill or delete them, or to leave them out, add: --prompt-field text"
        )
        #expect(try await many.read(prompt: "text").job.rows.count == 69)
    }

    @Test("have a text as the prompt even if most rows lack it")
    func sparseText() async throws {
        let table = SampleTable("Complaint narrative,State,Channel,Company,label") { ($0 < 42 ? "#t" : "") + ",k#5,k#2,Z#w,#c" }
        let reader = try await table.read()
        #expect(
            roles(reader) == "Complaint narrative > label" && reader.notes.contains { $0.hasPrefix("48 rows left out without a prompt") })
    }

    @Test("leave numbers and categories beside a text unused, and offer those that are neither ids, leaks nor labels")
    func unusedFeatures() async throws {
        let table = SampleTable("Nr,Text,Floor,Cost,Code,Emotion,Opened,label", "§,#t,k#5,#n,x#3,e#2,2024-03-1#5,#c")
        let reader = try await table.read()
        let features = try #require(reader.unusedFeatures)
        #expect(roles(reader) == "Text > label")
        #expect(features.option == "--prompt-field Floor,Cost,Text")
        #expect(!features.widened.rows.contains { $0.split == .sealed })
        let asked = try await table.read(prompt: "Floor,Cost,text")
        #expect(asked.unusedFeatures == nil)
        #expect(Set(features.widened.rows.map(\.prompt)).isSubset(of: asked.job.rows.map(\.prompt)))
    }

    @Test("must be in the test file too")
    func testColumn() async throws {
        let error = try await SampleTable("text,Label", "#t,#c").refusal(test: SampleTable("text,Fach", "#u,#c"))
        #expect(
            error?.description
                == "test: no row has a value for 'Label', which holds the answers of rows; if 'Fach' holds them, rename it to 'Label'")
    }

    @Test("are never both prompt and answer")
    func answerInPrompt() async throws {
        let error = try await SampleTable("text,label", "#t,#c").refusal(prompt: "text,Label", answer: "label")
        #expect(error?.description.contains("would give it away") == true)
    }

    @Test("that give the answer away are not advised for the prompt")
    func leakingAdvice() async throws {
        let table = SampleTable("text,fault_code,label") { SampleTable.filled("#t", row: $0 % 10) + ",\(100 + $0 % 15),k#3" }
        #expect(try await table.refusal()?.description.contains("fault_code") == false)
    }
}
