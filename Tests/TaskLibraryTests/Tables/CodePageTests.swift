import Autodidact
import Foundation
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("Texts in code pages")
struct CodePageTests {
    /// Sentences as people write them, with the page that programs save them in.
    static let texts: [(name: String, encoding: UInt, text: String)] = [
        ("Windows-1252", 12, "Jürgen hat zwanzig Äpfel und ißt fünf. Wie viele bleiben übrig?"),
        ("Windows-1252", 12, "Hélène a vingt pommes et en a mangé cinq. Combien lui en reste-t-il à présent\u{A0}?"),
        ("Windows-1252", 12, "¿Cuántas manzanas le quedan a Íñigo si comió cinco de las veinte que tenía?"),
        ("Windows-1252", 12, "João tinha vinte maçãs e comeu cinco. Quantas lhe sobram, se não deu nenhuma à irmã?"),
        ("Windows-1252", 12, "Søren har tyve æbler og spiser fem. Hvor mange får hans søster på lørdag?"),
        ("Windows-1252", 12, "Þórður átti tuttugu epli og borðaði fimm. Hvað á hann mörg eftir?"),
        ("Windows-1252", 12, "A tank holds 5 m³ at 20 °C – don’t fill it, “just” half."),
        ("Windows-1250", 15, "Małgosia ma dwadzieścia jabłek i zjadła pięć. Ile jej zostało?"),
        ("Windows-1250", 15, "Każdy wie, że to było dawno."),
        ("Windows-1250", 15, "Kolik jablek zůstane Petrovi, když z dvaceti sní pět?"),
        ("Windows-1250", 15, "Péter húsz almájából ötöt megevett. Hány maradt, ha a húga kettőt elvitt?"),
        ("Windows-1250", 15, "Ştefan are douăzeci de mere şi mănâncă cinci. Câte îi rămân?"),
        ("Windows-1250", 15, "Žiga ima dvajset jabolk in jih poje pet. Koliko mu jih še ostane, če eno izgubi?"),
        ("Windows-1251", 11, "Сколько яблок останется у Маши, если она съела пять из двадцати?"),
        ("Windows-1251", 11, "Скільки яблук залишилося в Марії, якщо вона з'їла п'ять?"),
        ("Windows-1253", 13, "Πόσα μήλα μένουν στη Μαρία αν έδωσε τα μισά;"),
        ("Windows-1254", 14, "Ayşe'nin yirmi elması var, beşini yedi. Geriye kaç elma kaldı? Doğru sayıyı yaz."),
        ("Windows-1255", 0x8000_0505, "לדנה היו עשרים תפוחים והיא אכלה חמישה. כמה נשארו לה?"),
        ("Windows-1256", 0x8000_0506, "كان لدى مريم عشرون تفاحة وأكلت خمسا. كم بقي لديها؟"),
        ("Windows-1257", 0x8000_0507, "Jonas turėjo dvidešimt obuolių ir suvalgė penkis. Kiek jų liko?"),
        ("Windows-1257", 0x8000_0507, "Jānim bija divdesmit āboli, viņš apēda piecus. Cik ābolu palika, ja māsa paņēma vēl trīs?"),
        ("CP874", 0x8000_041D, "มานะมีแอปเปิลยี่สิบลูกและกินไปห้าลูก เหลือกี่ลูก"),
        ("GB18030", 0x8000_0632, "小明有二十个苹果，吃了五个，还剩几个？"),
        ("BIG5", 0x8000_0A03, "小明有二十個蘋果，吃了五個，還剩幾個？"),
        ("CP949", 0x8000_0422, "민수는 사과 스무 개 중에서 다섯 개를 먹었습니다. 몇 개가 남았습니까?"),
        ("SHIFT_JIS", 0x8000_0420, "りんごが二十個あります。五個食べました。いくつ残りますか。"),
        // As Excel saves 'CSV (Macintosh)' and 'CSV (MS-DOS)'.
        ("MACINTOSH", 0x8000_0000, "Wie viele Äpfel bleiben übrig, wenn Jürgen fünf ißt und Käthe zwölf möchte?"),
        ("CP850", 0x8000_0410, "Wie viele Äpfel bleiben übrig, wenn Jürgen fünf ißt und Käthe zwölf möchte?"),
        ("CP852", 0x8000_0412, "Ile jabłek zostało Małgosi, skoro zjadła pięć? Napisz też, jak liczyłeś."),
        ("CP866", 0x8000_041B, "Сколько яблок останется у Маши, если она съела пять из двадцати?"),
        ("ISO-8859-2", 9, "Ile jabłek zostało Małgosi, skoro zjadła pięć z dwudziestu, zaś siostra wzięła dziś trzy?"),
        ("KOI8-R", 0x8000_0A02, "Сколько яблок останется у Маши, если она съела пять из двадцати?"),
    ]

    @Test("are read as they were written, and the guess is told", arguments: texts.indices)
    func guessed(index: Int) throws {
        let (name, encoding, text) = Self.texts[index]
        let bytes = Array(try #require(text.data(using: .init(rawValue: encoding))))
        let (read, guess) = try TextEncoding.utf8(bytes)
        #expect(String(decoding: read, as: UTF8.self) == text && guess?.name == name, "\(String(describing: guess))")
        #expect(guess.map { text.contains($0.words) } == true)
        // The same in a file of many rows, with what stands in it besides.
        let rows = (0..<100).map { #"{"prompt": "\#($0). \#(text)", "answer": \#($0), "source": "https://example.com"}"# + "\n" }.joined()
        let file = Array(try #require(rows.data(using: .init(rawValue: encoding))))
        #expect(String(decoding: try TextEncoding.utf8(file).text, as: UTF8.self) == rows)
    }

    @Test("UTF-8 never changes, whatever it says", arguments: texts.indices)
    func utf8(index: Int) throws {
        let text = Array(Self.texts[index].text.utf8)
        let (read, guess) = try TextEncoding.utf8(text)
        #expect(Array(read) == text && guess == nil)
    }

    @Test(
        "documents are the same in every encoding, with any line ends and marks",
        arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian, .utf32LittleEndian, .utf32BigEndian], ["", "\u{FEFF}"])
    func documents(encoding: String.Encoding, mark: String) throws {
        let bytes = try #require("\(mark)Zoë\r\n\(mark)two\rthree".data(using: encoding))
        #expect(try TextEncoding.text(of: bytes) == "Zoë\ntwo\nthree")
    }

    @Test(
        "byte order marks inside a file of rows are ignored",
        arguments: [
            #"{"prompt":"a","answer":"1"}\#n~{"prompt":"b","answer":"2"}"#, #"{"prompt":"a","answer":"1"}~{"prompt":"b","answer":"2"}"#,
            #"{"\ufeffprompt":"a","answer":"1"}\#n{"~prompt":"~b","answer":"2"}"#, "~prompt,~answer\na,1\n~prompt,answer\n~\"b\",~2\n",
        ])
    func innerMarks(text: String) throws {
        let task = try JSONLTask(Array(text.replacing("~", with: "\u{FEFF}").utf8), file: "f", verifier: AnswerVerifier(.number))
        #expect(task.problems.map { $0.problem.prompt + $0.problem.reference } == ["a1", "b2"])
    }

    @Test("what tells no language is taken for Western Europe's")
    func unclear() throws {
        for text in ["Maria's café", "20 °C", "½ cup", "The price: 5 € or £4", "naïve café – Zoë’s"] {
            let (read, guess) = try TextEncoding.utf8(Array(try #require(text.data(using: .windowsCP1252))))
            #expect(String(decoding: read, as: UTF8.self) == text && guess?.name == "Windows-1252", "\(text)")
        }
    }

    @Test("one byte that is no letter is damage, and stays")
    func damage() throws {
        let text = Array("What is 2".utf8) + [0xFF] + Array("+ 2?".utf8)
        let (read, guess) = try TextEncoding.utf8(text)
        #expect(Array(read) == text && guess == nil)
    }

    @Test("long texts in two bytes a letter are read in parts")
    func parts() throws {
        let text = String(repeating: "小明有二十个苹果，吃了五个，还剩几个？\n", count: 60_000)
        let bytes = Array(try #require(text.data(using: .init(rawValue: 0x8000_0632))))
        #expect(bytes.count > 2 << 20)
        #expect(try Array(TextEncoding.utf8(bytes).text) == Array(text.utf8))
        // Half a letter is no text of that page; a command leaves it out.
        #expect(throws: TaskFileFault.encoding(name: "GB18030")) { try TextEncoding.utf8(bytes.dropLast(3) + [0xD0, 0x0A]) }
    }
}
