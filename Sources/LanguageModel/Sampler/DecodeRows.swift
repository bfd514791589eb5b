import Tensors

/// The rows of a decode pass: for each sequence its last drawn token, and then its draft.
struct DecodeRows {
    private(set) var tokens: [Int32] = []
    private(set) var positions: [Int32] = []
    /// The slot of each row.
    private(set) var slots: [Int] = []
    /// For each row, the first positions in which its slot is known to equal that of the sequence before.
    private(set) var shared: [Int] = []
    /// The rows of each sequence.
    private(set) var sequences: [Range<Int>] = []
    /// Further slots that get the keys and values of a sequence.
    private(set) var copies: [KVCache.Placement] = []

    /// Adds a sequence whose last token is at `position` of a slot, and returns its rows.
    @discardableResult
    mutating func append(_ last: Int32, draft: [Int32] = [], at position: Int, slot: Int, sharing prefix: Int = 0) -> Range<Int> {
        let rows = tokens.count..<tokens.count + 1 + draft.count
        tokens += [last] + draft
        positions += Int32(position)..<Int32(position + rows.count)
        slots += repeatElement(slot, count: rows.count)
        shared += repeatElement(prefix, count: rows.count)
        sequences.append(rows)
        return rows
    }

    /// Lets a slot that holds an equal sequence share some rows.
    mutating func copy(_ rows: Range<Int>, to slot: Int) {
        copies.append(KVCache.Placement(rows: rows, slot: slot, start: Int(positions[rows.lowerBound])))
    }

    /// Whether the token that was drawn from a row is the drafted one, so that the next row holds the logits after it.
    func isDrafted(_ token: Int32, after row: Int) -> Bool {
        row + 1 < tokens.count && slots[row + 1] == slots[row] && tokens[row + 1] == token
    }
}
