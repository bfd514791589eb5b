public import Autodidact
import Foundation
import SQLiteAccess

extension RunStore {
    /// Episodes of one generation in the order in which they were committed, each checked against its digest.
    ///
    /// All of them together are checked against the generation's too. Empty if there is no such generation.
    ///
    /// - Parameters:
    ///   - verdict: Only those of this verdict; nil for all.
    ///   - offset: How many of them to leave out first.
    ///   - limit: The most to return; nil for no limit.
    /// - Throws: `episodesNotKept` if they were deleted; damage.
    public func episodes(
        of runID: String, generation: Int, verdict: VerdictKind? = nil, offset: Int = 0, limit: Int? = nil
    ) throws(StoreError) -> [Episode] {
        try database.read("read the episodes of run \(runID)") { db in
            let run = try stored(runID, in: db)
            let row = try Row.fetchOne(
                db, sql: "SELECT collected, episodes, lineage FROM generation WHERE run = ? AND number = ?",
                arguments: [run.key, generation])
            guard let row else { return [] }
            let committed = RowReader(row: row, file: database.path, record: "generation \(generation) of run \(runID)")
            if try committed.value("collected") { throw StoreError.episodesNotKept(run: runID, generation: generation) }
            var reader = try EpisodeReader(
                db, file: database.path, runID: runID,
                sql: """
                    SELECT * FROM episode WHERE run = ? AND generation = ? AND (? IS NULL OR verdict = ?) ORDER BY ordinal LIMIT ? OFFSET ?
                    """,
                arguments: [run.key, generation, verdict?.rawValue, verdict?.rawValue, limit ?? -1, offset])
            var episodes: [Episode] = []
            while let next = try reader.next() { episodes.append(next.episode) }
            if verdict == nil && offset == 0 && limit == nil { try reader.checkWhole(count: episodes.count, of: committed, coding) }
            return episodes
        }
    }

    /// A few episodes of a generation to look at: up to `count` of each verdict that occurs.
    public func exampleEpisodes(of runID: String, generation: Int, count: Int = 2) throws(StoreError) -> [VerdictKind: [Episode]] {
        var examples: [VerdictKind: [Episode]] = [:]
        for kind in VerdictKind.allCases {
            let episodes = try episodes(of: runID, generation: generation, verdict: kind, limit: count)
            if !episodes.isEmpty { examples[kind] = episodes }
        }
        return examples
    }

    /// The generations whose episodes are kept, in order.
    public func episodeGenerations(of runID: String) throws(StoreError) -> [Int] {
        try database.read("read run \(runID)") { db in
            try StoredGeneration.all(of: try stored(runID, in: db), in: db, coding: coding).filter { !$0.isCollected }.map(\.record.number)
        }
    }
}

/// Adds the episodes of one generation, each problem once a run.
struct EpisodeWriter {
    private let db: Database
    private let statement: Statement
    private let run: Int64
    private let generation: Int
    private let file: String
    private var ordinal = 0
    private var problems: [Problem: Int64] = [:]
    /// The digest of the episodes so far.
    private(set) var digest = EpisodesDigest()

    init(db: Database, run: Int64, generation: Int, file: String) throws {
        self.db = db
        self.run = run
        self.generation = generation
        self.file = file
        let columns = ["run", "problem"] + EpisodeDigest.columns + ["digest"]
        statement = try db.cachedStatement(
            sql: """
                INSERT INTO episode (\(columns.joined(separator: ", ")))
                VALUES (\(columns.map { _ in "?" }.joined(separator: ", ")))
                """)
    }

    /// Adds an episode after the last one.
    mutating func append(_ episode: Episode) throws {
        let verdict = StoredVerdict(episode.verdict)
        let values: [(any DatabaseValueConvertible)?] = [
            generation, ordinal, verdict.kind.rawValue, verdict.score, episode.sampledTokens, episode.stopReason.rawValue,
            episode.origin.member, Int64(bitPattern: episode.origin.key), episode.origin.step, episode.origin.weightsHash,
            NumberBlob.data(TurnLayout.numbers(episode.turns)),
            NumberBlob.data(episode.turns.flatMap(\.tokens)),
            NumberBlob.data(episode.turns.flatMap { $0.logprobs?.values ?? [] }),
            Data(episode.response.utf8),
            Data(verdict.feedback.utf8),
            try TurnVerdicts(episode.turns).map { Data(try RecordCoding(file: file).text(of: $0, record: "an episode").utf8) },
        ]
        let stored = values.map { $0?.databaseValue ?? .null }
        let digest = EpisodeDigest.digest(stored, problem: episode.problem)
        try statement.execute(
            arguments: StatementArguments([.integer(run), .integer(try key(of: episode.problem))] + stored + [.blob(digest)]))
        self.digest.append(digest)
        ordinal += 1
    }

    /// The row of a problem, inserted if it is new to the run; two problems of one id may still differ in level or wording.
    private mutating func key(of problem: Problem) throws -> Int64 {
        if let key = problems[problem] { return key }
        let rows = try Row.fetchAll(
            db.cachedStatement(sql: "SELECT * FROM problem WHERE run = ? AND id = ?"), arguments: [run, problem.id])
        for row in rows {
            let stored = try StoredProblem(row, file: file)
            if stored.problem == problem {
                problems[problem] = stored.key
                return stored.key
            }
        }
        try db.cachedStatement(
            sql: "INSERT INTO problem (run, id, task, level, split, prompt, reference, conversation) VALUES (?, ?, ?, ?, ?, ?, ?, ?)"
        ).execute(arguments: [
            run, problem.id, problem.task, problem.level, problem.split.rawValue, Data(problem.prompt.utf8), Data(problem.reference.utf8),
            try problem.conversation.map { Data(try RecordCoding(file: file).text(of: $0, record: "a problem").utf8) },
        ])
        problems[problem] = db.lastInsertedRowID
        return db.lastInsertedRowID
    }
}

/// Reads episodes one after another, each problem once and each episode checked against its digest.
///
/// Episodes of formats before 3 have no digest.
struct EpisodeReader {
    private let db: Database
    private let file: String
    private let record: String
    private let rows: RowCursor
    private var problems: [Int64: Problem] = [:]
    /// The digest of the episodes read so far; nil if one of them has none.
    private(set) var digest: EpisodesDigest? = EpisodesDigest()

    /// The episodes of a run that a query for rows of `episode` gives.
    init(_ db: Database, file: String, runID: String, sql: String, arguments: StatementArguments) throws {
        self.db = db
        self.file = file
        record = "an episode of run \(runID)"
        rows = try Row.fetchCursor(db, sql: sql, arguments: arguments)
    }

    /// The next episode and its generation.
    mutating func next() throws -> (episode: Episode, generation: Int)? {
        guard let row = try rows.next() else { return nil }
        let reader = RowReader(row: row, file: file, record: record)
        let generation: Int = try reader.value("generation")
        let problem = try problem(try reader.value("problem"))
        try check(reader, generation: generation, problem: problem)
        guard
            let numbers = NumberBlob.integers(try reader.bytes("turns")), let tokens = NumberBlob.integers(try reader.bytes("tokens")),
            let logprobs = NumberBlob.floats(try reader.bytes("logprobs")),
            let turns = TurnLayout.turns(numbers, tokens: tokens, logprobs: logprobs)
        else {
            throw reader.damage("its tokens and logprobs do not add up (generation \(generation))")
        }
        let judged = try reader.optional("turn_verdicts", as: Data.self).map {
            try RecordCoding(file: file).value(TurnVerdicts.self, from: String(decoding: $0, as: UTF8.self), record: record)
        }
        let episode = Episode(
            problem: problem, turns: judged?.added(to: turns) ?? turns,
            response: try reader.text("response"),
            stopReason: try reader.choice("stop_reason"),
            verdict: StoredVerdict(
                kind: try reader.choice("verdict"), score: try reader.optional("score"), feedback: try reader.text("feedback")
            ).verdict,
            origin: EpisodeOrigin(
                weightsHash: try reader.value("weights"), step: try reader.value("step"),
                key: UInt64(bitPattern: try reader.value("stream", as: Int64.self)), member: try reader.value("member")
            )
        )
        return (episode, generation)
    }

    /// Refuses episodes, read to the end, that are not all those that their generation was committed with.
    func checkWhole(count: Int, of generation: RowReader, _ coding: RecordCoding) throws(StoreError) {
        guard try generation.value("episodes") == count else { throw generation.damage("\(count) episodes were found") }
        guard let text: String = try generation.optional("lineage") else { return }
        let lineage = try coding.value(StoredLineage.self, from: text, record: "the lineage of \(generation.record)")
        guard digest?.hexadecimal == lineage.episodes else { throw generation.damage("its episodes are not those that were committed") }
    }

    private mutating func check(_ reader: RowReader, generation: Int, problem: Problem) throws(StoreError) {
        guard let stored = try reader.optional("digest", as: Data.self) else {
            digest = nil
            return
        }
        let values = EpisodeDigest.columns.map { reader.row[$0] ?? .null }
        guard stored == EpisodeDigest.digest(values, problem: problem) else {
            throw reader.damage("its digest does not match (generation \(generation))")
        }
        digest?.append(stored)
    }

    private mutating func problem(_ key: Int64) throws -> Problem {
        if let problem = problems[key] { return problem }
        let row = try Row.fetchOne(db.cachedStatement(sql: "SELECT * FROM problem WHERE key = ?"), arguments: [key])
        guard let row else { throw StoreError.damagedRecord(file: file, record: record, reason: "its problem is missing") }
        let problem = try StoredProblem(row, file: file).problem
        problems[key] = problem
        return problem
    }
}

/// The digest of one episode as it is stored, with its problem: a changed bit in either is noticed when it is read.
enum EpisodeDigest {
    /// The columns of `episode` that are covered, in order.
    static let columns = [
        "generation", "ordinal", "verdict", "score", "sampled", "stop_reason", "member", "stream", "step", "weights", "turns", "tokens",
        "logprobs", "response", "feedback", "turn_verdicts",
    ]

    /// The digest of the values of `columns` and of the problem.
    static func digest(_ values: [DatabaseValue], problem: Problem) -> Data {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(2048)
        for value in values { append(value, to: &bytes) }
        for text in [problem.id, problem.task, problem.prompt, problem.reference, problem.split.rawValue, "\(problem.level)"] {
            append(Data(text.utf8), tag: 3, to: &bytes)
        }
        for text in problem.conversation.map(texts) ?? [] { append(Data(text.utf8), tag: 3, to: &bytes) }
        return Data(ContentHash.digest(of: bytes))
    }

    /// Everything that a conversation holds, in a fixed order.
    private static func texts(of conversation: AskedConversation) -> [String] {
        [conversation.tools ?? "", conversation.arguments ?? ""]
            + conversation.turns.flatMap { turn in
                [turn.speaker.rawValue, turn.text, turn.name ?? "", turn.callID ?? "", "\(turn.calls.count)"]
                    + turn.calls.flatMap { [$0.id, $0.name, $0.arguments] }
            }
    }

    /// One value with its kind and length, so that no two lists of values give the same bytes.
    ///
    /// SQLite keeps no NaN, no sign of a zero and not always an empty blob, so those are hashed as SQLite returns them.
    private static func append(_ value: DatabaseValue, to bytes: inout [UInt8]) {
        switch value {
        case .null: append(Data(), tag: 0, to: &bytes)
        case .integer(let number): append(UInt64(bitPattern: number), tag: 1, to: &bytes)
        case .real(let number) where number.isNaN: append(Data(), tag: 0, to: &bytes)
        case .real(let number): append((number == 0 ? 0 : number).bitPattern, tag: 2, to: &bytes)
        case .text(let text): append(Data(text.utf8), tag: 3, to: &bytes)
        case .blob(let data): append(data, tag: data.isEmpty ? 0 : 4, to: &bytes)
        }
    }

    private static func append(_ data: Data, tag: UInt8, to bytes: inout [UInt8]) {
        append(UInt64(data.count), tag: tag, to: &bytes)
        bytes.append(contentsOf: data)
    }

    private static func append(_ word: UInt64, tag: UInt8, to bytes: inout [UInt8]) {
        bytes.append(tag)
        for shift in stride(from: 0 as UInt64, to: 64, by: 8) { bytes.append(UInt8(truncatingIfNeeded: word >> shift)) }
    }
}

/// The digest of a generation's episodes: of their digests, in order.
struct EpisodesDigest {
    private var bytes: [UInt8] = []

    mutating func append(_ digest: Data) {
        bytes.append(contentsOf: digest)
    }

    /// SHA-256 in hexadecimal; that of nothing if there are no episodes.
    var hexadecimal: String { ContentHash.hexadecimal(of: bytes) }
}

/// Histograms of the rewards and lengths of a generation's episodes.
public struct EpisodeHistograms: Sendable, Hashable, Codable {
    /// The generation.
    public let generation: Int
    /// Judged episodes by reward: ten equal bins of 0...1, the last with its upper end.
    public let rewards: [Int]
    /// Episodes that could not be judged; no part of `rewards`.
    public let unscorable: Int
    /// The width of a bin of `lengths` in tokens; the same for all generations of a run.
    public let tokensPerBin: Int
    /// Episodes by sampled tokens: bin `i` holds those from `i * tokensPerBin` up to the next.
    public let lengths: [Int]
}

extension RunStore {
    /// The spread of rewards and lengths, generation by generation; those whose episodes are no longer kept are left out.
    ///
    /// Every episode is read and checked for it.
    ///
    /// - Parameter lengthBins: About how many bins the lengths fall into.
    public func histograms(of runID: String, lengthBins: Int = 20) throws(StoreError) -> [EpisodeHistograms] {
        precondition(lengthBins > 0, "\(lengthBins) length bins")
        var spreads: [(generation: Int, rewards: [Double?], lengths: [Int])] = []
        for generation in try episodeGenerations(of: runID) {
            let episodes = try episodes(of: runID, generation: generation)
            spreads.append((generation, episodes.map(\.verdict.reward), episodes.map(\.sampledTokens)))
        }
        let longest = spreads.flatMap(\.lengths).max() ?? 0
        let tokensPerBin = max(1, (longest + lengthBins) / lengthBins)
        return spreads.map { spread in
            var rewards = Array(repeating: 0, count: 10), lengths = Array(repeating: 0, count: longest / tokensPerBin + 1)
            // A reward that is not a number counts as none, and those beyond the ends with the ends.
            for case let reward? in spread.rewards { rewards[reward.isNaN ? 0 : Int(min(9, max(0, reward * 10)))] += 1 }
            for length in spread.lengths { lengths[length / tokensPerBin] += 1 }
            return EpisodeHistograms(
                generation: spread.generation, rewards: rewards, unscorable: spread.rewards.count { $0 == nil }, tokensPerBin: tokensPerBin,
                lengths: lengths)
        }
    }
}

/// The row of a problem.
struct StoredProblem {
    let key: Int64
    let problem: Problem

    init(_ row: Row, file: String) throws(StoreError) {
        let reader = RowReader(row: row, file: file, record: "a problem")
        key = try reader.value("key")
        let conversation = try reader.optional("conversation", as: Data.self).map { json throws(StoreError) in
            try RecordCoding(file: file).value(AskedConversation.self, from: String(decoding: json, as: UTF8.self), record: "a problem")
        }
        problem = Problem(
            id: try reader.value("id"), task: try reader.value("task"), prompt: try reader.text("prompt"), conversation: conversation,
            reference: try reader.text("reference"), level: try reader.value("level"), split: try reader.choice("split")
        )
    }
}

/// The kind of a verdict, without its score and feedback.
public enum VerdictKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// The response was found correct.
    case correct
    /// It was found wrong.
    case wrong
    /// Nothing is known about it.
    case unscorable
}

/// A verdict as columns.
struct StoredVerdict {
    let kind: VerdictKind
    let score: Double?
    let feedback: String

    init(_ verdict: Verdict) {
        kind =
            switch verdict {
            case .correct: .correct
            case .wrong: .wrong
            case .unscorable: .unscorable
            }
        score = verdict.reward
        feedback = verdict.feedback
    }

    init(kind: VerdictKind, score: Double?, feedback: String) {
        self.kind = kind
        self.score = score
        self.feedback = feedback
    }

    /// The verdict; SQLite stores a NaN score as NULL, which is read back as NaN.
    var verdict: Verdict {
        switch kind {
        case .correct: .correct(score: score ?? .nan, feedback: feedback)
        case .wrong: .wrong(score: score ?? .nan, feedback: feedback)
        case .unscorable: .unscorable(reason: feedback)
        }
    }
}

/// How the turns of an episode share its token and logprob arrays: three numbers a turn (flags, tokens, logprobs or −1 for none).
enum TurnLayout {
    private static let byPolicy: Int32 = 1
    private static let trainable: Int32 = 2

    static func numbers(_ turns: [Turn]) -> [Int32] {
        turns.flatMap { turn in
            [
                (turn.role == .policy ? byPolicy : 0) | (turn.isTrainable ? trainable : 0), Int32(turn.tokens.count),
                turn.logprobs.map { Int32($0.count) } ?? -1,
            ]
        }
    }

    /// The turns, or nil if the arrays do not add up.
    static func turns(_ numbers: [Int32], tokens: [TokenID], logprobs: [Float]) -> [Turn]? {
        guard numbers.count.isMultiple(of: 3) else { return nil }
        var turns: [Turn] = []
        var token = 0
        var logprob = 0
        for i in stride(from: 0, to: numbers.count, by: 3) {
            let (flags, tokenCount, logprobCount) = (numbers[i], Int(numbers[i + 1]), Int(numbers[i + 2]))
            guard tokenCount >= 0, tokenCount <= tokens.count - token, logprobCount >= -1, logprobCount <= logprobs.count - logprob else {
                return nil
            }
            let recorded = logprobCount < 0 ? nil : Logprobs<FullVocabulary>(Array(logprobs[logprob..<logprob + logprobCount]))
            turns.append(
                Turn(
                    role: flags & byPolicy == 0 ? .environment : .policy, tokens: Array(tokens[token..<token + tokenCount]),
                    logprobs: recorded, isTrainable: flags & trainable != 0
                ))
            token += tokenCount
            logprob += max(0, logprobCount)
        }
        return token == tokens.count && logprob == logprobs.count ? turns : nil
    }
}

/// The verdicts on single turns of an episode, by the turn's number.
struct TurnVerdicts: Codable {
    private let verdicts: [Int: Verdict]

    /// Those of an episode; nil if no turn was judged by itself.
    init?(_ turns: [Turn]) {
        verdicts = Dictionary(uniqueKeysWithValues: turns.enumerated().compactMap { index, turn in turn.verdict.map { (index, $0) } })
        if verdicts.isEmpty { return nil }
    }

    /// The turns with the verdicts on them.
    func added(to turns: [Turn]) -> [Turn] {
        turns.enumerated().map { index, turn in
            verdicts[index].map { turn.judged($0) } ?? turn
        }
    }
}
