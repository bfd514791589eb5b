import Autodidact
import Texts

/// The evidence that the words of a column's name give of its role.
struct ColumnName {
    /// The name in the form in which names are compared.
    let key: String
    /// The words in lower case and in the singular: `reviewTexts 2` has `review`, `text` and `2`.
    let words: [String]

    /// Words for a class of a fixed set.
    private static let labelWords = set(
        """
        label class classification category cat sentiment intent topic tag emotion polarity stance genre verdict decision diagnosis \
        disease outcome species spam toxic toxicity sarcasm sarcastic irony hate offensive fake fraud fraudulent churn attrition survived \
        duplicate similar entailment relation kategorie klasse catégorie categorie classe categoria categoría etiqueta sentimiento \
        sentimento kategori sentimen etiket метка категория класс 标签 类别 分类 情感 ラベル カテゴリ 라벨 레이블
        """)
    /// Words for a class that as often only describes a row.
    private static let groupWords = set(
        "type kind condition priority severity urgency department specialty queue team area group cluster flag recommended mood")
    private static let scoreWords = set(
        """
        score rating star similarity relatedness relevance grade quality overall bewertung sterne étoile nota estrella puntuación \
        puntuacion calificación calificacion оценка 评分
        """)
    private static let amountWords = set("price cost salary wage income revenue sale profit amount fare fee rent charge preis precio prix")
    private static let responseWords = set(
        """
        answer response reply output completion summary highlight translation paraphrase correction corrected ref reference tgt sql \
        antwort réponse respuesta resposta 答案 回答
        """)
    /// Words for an answer of any form.
    private static let answerWords = set("target gold truth expected span ent entity")
    private static let headingWords = set("title subject headline heading titel titre titulo título 标题")
    private static let passageWords = set("context passage paragraph story article document doc premise evidence abstract")
    private static let inputWords = set(
        """
        text input sentence message utterance review content body comment tweet post description request query question prompt \
        instruction hypothesis claim statement dialogue dialog transcript transcription essay narrative complaint feedback src \
        texto texte frage pregunta pergunta 文本 内容 问题
        """)
    private static let identifierWords = set("id idx index uuid guid hash url uri link href path file filename fname meta metadata")
    private static let timeWords = set("date time datetime timestamp created updated published at utc")
    /// Words for the origin of a row, and for remarks on its answer.
    private static let originWords = set(
        """
        name user username author annotator rater worker source dataset corpus fold version lang language location address country city \
        latitude longitude year month day count vote view like retweet confidence note reason explanation justification rationale \
        auteur autor utilisateur usuario
        """)
    private static let variantWords = set("original orig raw clean cleaned processed preprocessed normalized tokenized translated html")
    /// Words that are found at the end of a compound such as `reviewtext`.
    private static let endings = ["text", "title", "label", "category", "sentiment", "score", "name", "reason"]

    /// - Parameter meaning: The words that the name abbreviates; nil if it is spelled out.
    init(_ name: String, meaning: String? = nil) {
        key = JobColumns.key(name)
        words = Self.split(meaning ?? name).map(Self.singular).flatMap { word -> [String] in
            guard let ending = Self.endings.first(where: { word.hasSuffix($0) && word.count > $0.count + 3 }) else { return [word] }
            return [String(word.dropLast(ending.count)), ending]
        }
    }

    var isLabel: Bool { has(Self.labelWords) }
    var isGroup: Bool { has(Self.groupWords) || words.count > 1 && ["is", "has"].contains(words[0]) }
    var isScore: Bool { has(Self.scoreWords) }
    var isAmount: Bool { has(Self.amountWords) }
    var isResponse: Bool { has(Self.responseWords) }
    var isAnswer: Bool { has(Self.answerWords) || key == "y" }
    var isHeading: Bool { Self.headingWords.contains(head) }
    var isPassage: Bool { has(Self.passageWords) }
    var isInput: Bool { isPassage || has(Self.inputWords) || JobColumns.promptNames.contains(key) }
    var isTerm: Bool { ["token", "word", "term", "aspect"].contains(head) }
    var isPrediction: Bool { has(["predicted", "prediction", "pred"]) }
    var isTime: Bool { Self.timeWords.contains(head) || ["date", "fecha"].contains(words.first) }
    var isIdentifier: Bool { (Self.identifierWords.contains(head) || words.first == "id" && !isInput) && !namesClass }

    /// Whether it states what is asked about a text, as COPA's `asks-for` does.
    var isRequest: Bool { words.first == "ask" }

    /// Whether it names a class of something else, as `question_tag` does.
    var classifies: Bool { Self.labelWords.contains(head) || Self.groupWords.contains(head) }

    /// Whether it names another form of a text, such as `clean_text`.
    var isVariant: Bool { has(Self.variantWords) }

    /// Whether it names a fact about a row, or a model's prediction, and so neither an input nor an answer.
    var describesRow: Bool {
        if isPrediction || has(["annotator", "nbr"]) || words.first == "user" && head == "description" { return true }
        return isIdentifier || isTime || Self.originWords.contains(head) && !namesClass
    }

    /// Whether it is the name or the id of a class, such as `category_id`.
    var namesClass: Bool { (["name", "id", "index", "idx"].contains(head) || words.first == "id") && (isLabel || isGroup) }

    /// Whether the other column holds stances, and this one the topics on which they are taken.
    func isTopic(of other: ColumnName) -> Bool { other.has(["stance"]) && ["target", "topic"].contains(head) }

    /// Whether the other column says which of this one's values are right, as `correct_answers` does for `answers`.
    func listsChoices(for other: ColumnName) -> Bool { !words.isEmpty && other.words == ["correct"] + words }

    /// Whether the names differ only in a number or a letter, as `sentence1` and `sentence2` do.
    func isSibling(of other: ColumnName) -> Bool {
        if words == other.words || stem != other.stem { return false }
        return !stem.isEmpty || words.count == 2 && other.words.count == 2 && words[0] == other.words[0]
    }

    /// Whether it is the other name with further words, as `text_en` is `text`.
    func extends(_ other: ColumnName) -> Bool { !other.words.isEmpty && words != other.words && words.starts(with: other.words) }

    /// The words without numbers and single letters.
    private var stem: [String] { words.filter { Int($0) == nil && $0.utf8.count > 1 } }

    /// The last word, which says what a compound is: `rating_count` is a count.
    private var head: String { stem.last ?? "" }

    private func has(_ known: Set<String>) -> Bool { words.contains(where: known.contains) }

    private static func set(_ words: String) -> Set<String> { Set(words.split(separator: " ").map(String.init)) }

    private static func split(_ name: String) -> [String] {
        var spaced = ""
        var last: Character = " "
        for character in name {
            if last.isLowercase && character.isUppercase || last.isNumber != character.isNumber { spaced.append(" ") }
            spaced.append(character.isLetter || character.isNumber ? character : " ")
            last = character
        }
        return spaced.lowercased().split(separator: " ").map(String.init)
    }

    private static func singular(_ word: String) -> String {
        if word.hasSuffix("ies") && word != "species" { return word.dropLast(3) + "y" }
        if word.hasSuffix("sses") { return String(word.dropLast(2)) }
        return word.hasSuffix("s") && !["ss", "is", "us", "has", "ies", "pos"].contains(where: word.hasSuffix)
            ? String(word.dropLast()) : word
    }
}
