package import Foundation
import LanguageModel
import Texts

/// An encoder's weights with its tokenizer, on which a task head can be trained.
package struct EncoderCheckpoint: Sendable {
    package var model: BERT
    /// The folder that it was read from.
    let folder: URL
    let configuration: EncoderConfiguration
    let tokenizer: EncoderTokenizer

    /// Whether a text's vector is the hidden state of its first token, and not the mean of all.
    package var poolsFirstToken: Bool { configuration.pooling == .cls }

    /// The most tokens of a window over words.
    var wordContext: Int { min(configuration.architecture.positions, 512) }

    /// Reads a folder of sentence-transformers or of transformers.
    ///
    /// - Throws: `EncoderError`, `ConfigurationError`, `TokenizerError` or `SafetensorsError`.
    package init(folder: URL) throws {
        try self.init(folder: folder, configuration: try EncoderConfiguration(checkpoint: folder))
        guard tokenizer.pairSpecialCount + 8 <= configuration.contextLength else {
            throw EncoderError(folder.path, "its context of \(configuration.contextLength) tokens is too short for a pair of texts")
        }
    }

    init(folder: URL, configuration: EncoderConfiguration) throws {
        if let remedy = Conversion.remedy(forEncoder: folder) { throw EncoderError(description: "\(folder.path.shown) \(remedy)") }
        let tokenizerFile = folder.appending(path: "tokenizer.json")
        let architecture = configuration.architecture
        self.folder = folder
        self.configuration = configuration
        tokenizer = try EncoderTokenizer(tokenizerJSON: tokenizerFile)
        guard tokenizer.vocabularySize <= architecture.vocabulary else {
            throw EncoderError(
                tokenizerFile.path, "it has \(tokenizer.vocabularySize) tokens, but the model has \(architecture.vocabulary)")
        }
        guard tokenizer.specialCount < configuration.contextLength else {
            throw EncoderError(tokenizerFile.path, "its special tokens fill the context of \(configuration.contextLength)")
        }
        model = try BERT(architecture, weights: try SafetensorsFile(folder.appending(path: SafetensorsCollection.fileName)))
    }

    /// The tokens of one text or of a pair; if they exceed the context, the end of the longer text is left out.
    package func input(for texts: [String]) -> (input: BERT.Input, isTruncated: Bool) {
        let room = room(for: texts)
        let read = texts.map { tokenizer.tokens(of: $0, most: room, lowercasing: configuration.lowercases) }
        guard read.count > 1 else { return (tokenizer.framed(read[0].ids).input, read[0].isTruncated) }
        let first = Array(read[0].ids.prefix(max(room / 2, room - read[1].ids.count)))
        let isTruncated = read.contains(where: \.isTruncated) || read[0].ids.count + read[1].ids.count > room
        return (tokenizer.framed(read[1].ids.prefix(room - first.count), after: first).input, isTruncated)
    }

    /// The tokens of one text or of a pair, in as many windows of equal length as they need.
    ///
    /// The shorter text of a pair stands in each window if it fills at most half of it. Beyond `mostTokens`, windows in the middle are
    /// left out, so that a conversation keeps its newest turn.
    package func windows(of texts: [String], mostTokens: Int) -> (inputs: [BERT.Input], isTruncated: Bool) {
        let room = room(for: texts)
        let ids = texts.map { tokenizer.tokens(of: $0, most: 16 * $0.utf8.count + 1, lowercasing: configuration.lowercases).ids }
        let total = ids.reduce(0) { $0 + $1.count }
        let repeated = ids.indices.filter { ids.count > 1 && ids[$0].count <= room / 2 }.min { ids[$0].count < ids[$1].count }
        let fixed = repeated.map { ids[$0].count } ?? 0
        // If both texts are divided, each part may be rounded up.
        let free = room - fixed - (ids.count > 1 && repeated == nil ? 2 : 0)
        let count = total <= room ? 1 : (total - fixed + free - 1) / free
        let atEachEnd = max(1, mostTokens / configuration.contextLength / 2)
        let inputs = (0..<count).filter { $0 < atEachEnd || $0 >= count - atEachEnd }.map { window -> BERT.Input in
            let parts = ids.enumerated().map { place, all in
                place == repeated ? all : Array(all[window * all.count / count..<(window + 1) * all.count / count])
            }
            return tokenizer.framed(parts[parts.count - 1], after: parts.count > 1 ? parts[0] : nil).input
        }
        return (inputs, inputs.count < count)
    }

    /// The tokens of a context that the special ones leave.
    private func room(for texts: [String]) -> Int {
        configuration.contextLength - (texts.count > 1 ? tokenizer.pairSpecialCount : tokenizer.specialCount)
    }

    /// The tokens of any number of words, in overlapping windows that each begin with the question.
    ///
    /// A word begins with a space if it follows one in the text.
    ///
    /// - Returns: The windows; for each word the positions of its tokens in them, counted end to end; and whether the question or a word
    ///   was cut, because it exceeds a quarter of a window.
    package func windows(over words: [String], question: String?) -> (
        inputs: [BERT.Input], positions: [ClosedRange<Int>], isTruncated: Bool
    ) {
        let context = wordContext
        let asked = question.map { tokenizer.tokens(of: $0, most: context / 4, lowercasing: configuration.lowercases) }
        let text = tokenizer.tokens(ofWords: words, most: context / 4, lowercasing: configuration.lowercases)
        let first = asked?.ids
        let ids = text.ids
        let room = context - (first.map { $0.count + tokenizer.pairSpecialCount } ?? tokenizer.specialCount)
        // A word is read in a window that has at least so many tokens on each side of it.
        let margin = room / 8
        var inputs: [BERT.Input] = []
        var positions: [ClosedRange<Int>] = []
        var start = 0
        var offset = 0
        repeat {
            let end = min(ids.count, start + room)
            let window = tokenizer.framed(ids[start..<end], after: first)
            func position(_ index: Int) -> Int { offset + min(window.start + index - start, window.input.ids.count - 1) }
            let own = text.places[positions.count...].prefix { end == ids.count || $0.lowerBound < end - margin }
            positions += own.map { position($0.lowerBound)...position($0.last ?? $0.lowerBound) }
            inputs.append(window.input)
            offset += window.input.ids.count
            start = end - 2 * margin
        } while positions.count < words.count
        return (inputs, positions, text.isTruncated || asked?.isTruncated == true)
    }
}
