import Foundation

/// A code page: a table of letters in one byte or two, in which programs save text without saying which.
///
/// `likeliest(for:)` detects it by the letters beyond ASCII. Those of other alphabets occur in runs, and those of Latin ones among letters
/// of ASCII; of the pages of that kind, the one is taken in one of whose languages these letters are commonest.
package struct CodePage: Sendable {
    /// Its name, for messages and for iconv.
    package let name: String
    private let encoding: String.Encoding
    private let letters: Letters
    /// Letters and signs of languages that are written in it, the commonest first.
    private let languages: [String]
    /// By how much its fit must exceed that of Windows-1252: few people have files in the older pages.
    private let margin: Double

    private enum Letters: Sendable {
        case latin
        /// Of another alphabet.
        case other
        /// Signs of Eastern Asia, in two bytes each.
        case pairs
        /// Such signs in a page that Foundation does not read everywhere.
        case unread
    }

    private init(_ name: String, _ encoding: String.Encoding, _ letters: Letters, _ languages: [String], margin: Double = 3) {
        (self.name, self.encoding, self.letters, self.languages, self.margin) = (name, encoding, letters, languages, margin)
    }

    /// The bytes beyond ASCII of a text that is given in one or more parts.
    package struct Census {
        fileprivate var counts = [Double](repeating: 0, count: 256)
        fileprivate var all = 0
        /// The number of those that occur in runs of three or more.
        fileprivate var together = 0
        private var run = 0

        package init() {}

        package mutating func count(_ text: ArraySlice<UInt8>) {
            for byte in text {
                run = byte < 0x80 ? 0 : run + 1
                if run == 0 { continue }
                counts[Int(byte)] += 1
                all += 1
                together += run == 3 ? 3 : run > 3 ? 1 : 0
            }
        }
    }

    /// The page that a text is likeliest in; nil if its one byte beyond ASCII is not a letter of Western Europe, but damage.
    static func likeliest(for text: ArraySlice<UInt8>) -> CodePage? {
        var census = Census()
        census.count(text)
        return likeliest(for: census)
    }

    /// The same for a text whose bytes were counted.
    package static func likeliest(for census: Census) -> CodePage? {
        let (counts, all, together) = (census.counts, census.all, census.together)
        let (kinds, isLatin) = (counts.count { $0 > 0 }, together * 2 <= all)
        if kinds == 1, isLatin, let byte = counts.firstIndex(where: { $0 > 0 }) {
            // One letter identifies no language.
            if !withoutLetter.contains(UInt8(byte)) { return western }
            if all == 1 { return nil }
        }
        // A word that comes again and again says little more than once; how often each letter comes distinguishes the alphabets.
        let weights = isLatin ? counts.map { $0.squareRoot() } : counts
        let scale = isLatin ? Double(kinds) / weights.reduce(0, +) : 1
        var best = (page: western, fit: -Double.infinity)
        for (page, languages) in known where (page.letters == .latin) == isLatin {
            for likelihoods in languages {
                let fit = scale * zip(weights, likelihoods).reduce(0) { $0 + $1.0 * $1.1 } - page.margin
                if fit > best.fit { best = (page, fit) }
            }
        }
        return best.page
    }

    /// The pages with their languages.
    private static let known = pages.map { (page: $0, languages: $0.likelihoods) }

    /// For each language the logarithms of how likely each byte is; for Latin letters also for texts that mix all of them.
    private var likelihoods: [[Double]] {
        let ranked = languages.map { likelihoods(of: $0) { 1 / Double($0) } }
        return letters == .latin ? ranked + [likelihoods(of: languages.joined()) { _ in 1 }] : ranked
    }

    /// The same for the letters of one list; `share` says how common the first letter is, the second and so on.
    private func likelihoods(of letters: String, share: (_ place: Int) -> Double) -> [Double] {
        var (shares, whole, known) = ([Double](repeating: 0, count: 256), 0.0, Set<Unicode.Scalar>())
        for letter in (letters + Self.signs + letters.uppercased()).unicodeScalars where !letter.isASCII && known.insert(letter).inserted {
            let share = share(known.count)
            whole += share
            // A letter that the page does not have has no bytes.
            let bytes = String(letter).data(using: encoding) ?? Data()
            for byte in bytes where byte >= 0x80 { shares[Int(byte)] += share / Double(bytes.count) }
        }
        // Two in a hundred are letters that the list does not have.
        return shares.map { log(0.98 * $0 / whole + 0.02 / 128) }
    }

    /// The text in UTF-8; nil if it is damaged, or the page is known by its name alone.
    package func utf8(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        switch letters {
        case .unread: return nil
        case .pairs: return pairs(in: text)
        case .latin, .other: break
        }
        // A byte without a letter is the control character of its number.
        let characters = (0x80...0xFF as ClosedRange<UInt8>).map { byte in
            Array((String(bytes: [byte], encoding: encoding) ?? String(Unicode.Scalar(byte))).utf8)
        }
        var read: [UInt8] = []
        read.reserveCapacity(text.count + text.count / 8)
        for byte in text {
            if byte < 0x80 { read.append(byte) } else { read += characters[Int(byte) - 0x80] }
        }
        return read
    }

    /// Reads a text of pairs in parts of whole lines.
    private func pairs(in text: ArraySlice<UInt8>) -> [UInt8]? {
        var (read, rest) = ([UInt8](), text)
        while !rest.isEmpty {
            let end = rest.dropFirst(1 << 20).firstIndex(of: UInt8(ascii: "\n")) ?? rest.endIndex
            guard let part = String(bytes: rest[..<end], encoding: encoding) else { return nil }
            read += part.utf8
            rest = rest[end...]
        }
        return read
    }
}

// MARK: - The pages

extension CodePage {
    /// Bytes that are not a letter in Windows-1252, or one that is hardly ever used.
    private static let withoutLetter: Set<UInt8> = [0x81, 0x8D, 0x8F, 0x90, 0x9D, 0xFF]
    /// Punctuation that occurs in all languages.
    private static let signs = "’“”–…«»°"

    private static let english = "’“”‘–—…é•°×²½£€®™©±÷¼¾³·µ§¢"
    /// German, French, Spanish, Portuguese, Italian, Danish, Swedish, Icelandic, Dutch, Catalan.
    private static let west = [
        "üäöß„“é", "éèàêç«»ôîâûùïœë", "óáíéñú¿¡ü", "ãçáéíóêúõâàô", "èàùòéì", "øåæéöä", "äöåé", "íáðóúéþöæý", "ëéïöüèê", "éàóèíòçúï·ü",
    ]
    /// Polish, Czech, Slovak, Hungarian, and the languages from Slovenia to Serbia.
    private static let center = ["łóąśężńćź", "íáéěýřčžšůúňóťď", "áýíčéúšžľťóôňäďĺŕ", "áéóöőíüúű", "čšžćđ"]
    private static let russian = "оиаенрствлкмдпяугйызбьхчцжфюшщэёъ"
    private static let kana = "のにはいをとたるがしでてなっれらもすあり、。さんこうくかよまンスルトリクイドラ"

    /// The first, which needs no margin: most files without a mark are in it.
    private static let western = CodePage(
        "Windows-1252", .windowsCP1252, .latin,
        // With a space in French that cannot break, before signs.
        [english, "éè\u{A0}àêç«»’…ôîâûùï"] + west + ["éáíàóèãçêúüäöëôåøñæâîïõßòù"], margin: 0)

    private static let pages = [
        western,
        CodePage("Windows-1250", .windowsCP1250, .latin, center + ["ăîţşâ"]),
        CodePage("Windows-1254", .windowsCP1254, .latin, ["ıüşçğöİâî"]),
        CodePage("Windows-1257", .init(rawValue: 0x8000_0507), .latin, ["ėųšžūčįąę", "āīēšļūņžķģč", "äõüöšž"]),
        // The pages that Excel calls CSV (Macintosh) and CSV (MS-DOS). Foundation's own name for the first reads other letters on Linux.
        CodePage("MACINTOSH", .init(rawValue: 0x8000_0000), .latin, [english] + west, margin: 5),
        CodePage("CP850", .init(rawValue: 0x8000_0410), .latin, west, margin: 5),
        CodePage("CP852", .init(rawValue: 0x8000_0412), .latin, center, margin: 5),
        CodePage("ISO-8859-2", .isoLatin2, .latin, center, margin: 5),

        // Russian, Ukrainian, and the languages from Serbia to Macedonia.
        CodePage(
            "Windows-1251", .windowsCP1251, .other,
            [russian, "наоіетрисвклдумпьзягцбйчхїюфжєшщґ", "аоиентрсвкјдулмпзгбчцшжћљхњђфџ"]),
        CodePage("Windows-1253", .windowsCP1253, .other, ["αοτινερκσςηπμυλίόγάήδέωχύθφβώζξψ"]),
        CodePage("Windows-1255", .init(rawValue: 0x8000_0505), .other, ["יוהרלבתמאשנדקעםפסחכטגןצזךףץ"]),
        CodePage(
            "Windows-1256", .init(rawValue: 0x8000_0506), .other, ["اليمونرتبةدعسفهكقحأجشطص،إىزخثغضذئ", "ايرنهدوتمسشبکلزفعجقگآخپ"]),
        CodePage("CP874", .init(rawValue: 0x8000_041D), .other, ["านรอเก่งมัีวล้ทิสดตปะหบคแพจ์ืชข็ใุโูศไำึซษถภ"]),
        CodePage("CP866", .init(rawValue: 0x8000_041B), .other, [russian], margin: 5),
        CodePage("KOI8-R", .init(rawValue: 0x8000_0A02), .other, [russian], margin: 5),

        CodePage(
            "GB18030", .init(rawValue: 0x8000_0632), .pairs,
            ["的一是不了在人有我他这个们中来上大为和国地到以说时要就出会可也你对生能而子那得于着下自之年过发后作里，。？"]),
        CodePage(
            "BIG5", .init(rawValue: 0x8000_0A03), .pairs,
            ["的一是不了在人有我他這個們中來上大為和國地到以說時要就出會可也你對生能而子那得於著下自之年過發後作裡，。？"]),
        CodePage("CP949", .init(rawValue: 0x8000_0422), .pairs, ["이다는을에의가하고지은로사한기서리도대인자시스"]),
        CodePage("SHIFT_JIS", .init(rawValue: 0x8000_0420), .pairs, [kana + "年日本一人"]),
        // Its kana have the bytes that they have in GB18030.
        CodePage("EUC-JP", .init(rawValue: 0x8000_0632), .unread, [kana], margin: 5),
    ]
}
