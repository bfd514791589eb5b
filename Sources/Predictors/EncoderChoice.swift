package import TaskLibrary

/// The pretrained encoders that suit a job's language and kind; all are under Apache 2.0, MIT or CC BY 4.0, and need no account.
package enum EncoderChoice {
    private static let english = [
        "sentence-transformers/all-MiniLM-L6-v2", "intfloat/e5-small-v2", "sentence-transformers/all-MiniLM-L12-v2",
    ]
    private static let multilingual = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2"
    /// Encoders that have learned to mark answers, which a few thousand rows cannot teach.
    private static let englishReaders = ["deepset/tinyroberta-squad2", "distilbert/distilbert-base-cased-distilled-squad"]

    /// The encoders of images, the quicker first.
    private static let images = ["facebook/dinov2-small", "google/siglip2-base-patch16-224"]
    /// About the seconds in which one core embeds an image with both.
    private static let secondsPerImage = 0.7

    /// Frequent English words that are rare in other languages.
    private static let englishWords: Set<Substring> = [
        "the", "and", "you", "that", "this", "with", "are", "not", "it", "what", "how", "can", "from", "be", "they", "your", "would",
        "there",
        "why", "who", "which", "when", "where", "were", "been", "does", "please", "about", "she", "his", "have", "my", "of",
    ]

    /// The names on the Hugging Face hub, in the order in which they are tried.
    package static func names(for prompts: [String], kind: Target.Kind) -> [String] {
        let sample = stride(from: 0, to: prompts.count, by: prompts.count / 500 + 1).map { prompts[$0].prefix(500).lowercased() }
        let words = sample.flatMap { $0.split { !$0.isLetter } }
        let letters = words.joined()
        let foreignLetters = Double(letters.count { !$0.isASCII }) / Double(max(1, letters.count))
        let known = Double(words.count(where: englishWords.contains)) / Double(max(1, words.count))
        if known >= 0.05 && foreignLetters < 0.005 { return kind == .passage ? englishReaders : english }
        // Titles and keywords have few such words in any language, so the validation rows decide.
        return foreignLetters < 0.005 ? [multilingual, english[0]] : [multilingual]
    }

    /// The names of the encoders for so many images; the second, a download of 1.5 GB, only if the search is likely to try it.
    package static func names(forImages count: Int, coreSeconds: Double) -> [String] {
        Array(images.prefix(Double(count) * secondsPerImage <= PredictorSearch.frozenShare * coreSeconds ? 2 : 1))
    }
}
