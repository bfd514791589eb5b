import Autodidact
import Composition
import Foundation
import Remote
import RunStore
import TaskLibrary
import Texts

/// Rounds that each improve the notes of one audience, so that no application's lessons reach the prompts of another.
///
/// An application's round also reads the owner's lessons for everybody, under its own system message. With a task, a round reads that
/// task and no lessons, and its notes are for everybody.
struct NoteRounds: LearningRounds {
    /// The model that gets the notes.
    enum Model: Sendable {
        case local(ServedFolders)
        case endpoint(ServedEndpoint, calls: Int)
    }

    /// The audience of an open round, and the lessons that its notes may hold afterwards.
    private struct Scope: Codable {
        let audience: String
        let sources: Set<TopicLesson.Source>
    }

    let subject = "notes"
    private let versions: NoteVersions
    private let model: Model
    private let plan: LearningPlan
    private let runs: RunStore
    private let environment: RunEnvironment
    /// The time at which the last finished round of each audience began; `lost` if its written notes were removed since.
    private var learned: [String: Double]
    /// The same for the rounds that have failed since the server started.
    private var failed: [String: Double] = [:]
    /// The time of an audience's newest lesson and the number of its lessons when they were too few for a test, with that status.
    private var tooFewAt: [String: (state: [Double], status: String)] = [:]

    /// The number of lessons and the sum of their times when the served examples were last compared with them.
    private var checkedAt: [Double] = []

    private static let lost = -1.0

    private var files: LessonFiles { LessonFiles(folder: runs.folder) }
    private var hasTask: Bool { plan.request.task.name != nil }

    init(_ versions: NoteVersions, model: Model, plan: LearningPlan, runs: RunStore, environment: RunEnvironment) throws {
        (self.versions, self.model, self.plan, self.runs, self.environment) = (versions, model, plan, runs, environment)
        let times = Self.times(in: runs)
        learned = times.exists ? try times.read() : [:]
    }

    mutating func open(in store: UseStore, at time: Double) throws -> RoundOpening {
        let times = Dictionary(grouping: try store.lessonTimes(last: plan.window)) {
            (hasTask ? nil : $0.application) ?? NoteVersions.everybody
        }
        if case let state = times.keys.sorted().flatMap({
            [Double(times[$0, default: []].count), times[$0, default: []].reduce(0) { $0 + $1.since }]
        }),
            state != checkedAt
        {
            if case let count = try versions.dropWithdrawn(in: store), count > 0 {
                environment.notify("\(counted(count, "example")) left the notes, because the lesson was withdrawn or changed")
            }
            checkedAt = state
        }
        let waiting = times.map { audience, lessons in
            let last = max(learned[audience] ?? 0, failed[audience] ?? 0)
            return (
                audience: audience, new: lessons.count { $0.since > last }, state: [lessons.map(\.since).max() ?? 0, Double(lessons.count)]
            )
        }.sorted { ($1.new, $0.audience) < ($0.new, $1.audience) }
        for (audience, new, state) in waiting where tooFewAt[audience]?.state != state {
            guard new >= plan.lessons || learned[audience] == Self.lost && failed[audience] == nil else { continue }
            let start = try versions.section(of: audience, in: store)
            let (lessons, sources) = hasTask ? ([], []) : try lessons(of: audience, in: store)
            let (testable, heldOut) = try Self.testable(lessons, with: try start.notebook), needed = try plan.fewestHeldOut(in: store)
            guard hasTask || heldOut >= needed else {
                let whose = audience == NoteVersions.everybody ? "for everybody" : "of application \(audience)"
                tooFewAt[audience] = (
                    state, "waits for more right answers \(whose): the test needs \(needed) held-out lessons, and has \(heldOut)"
                )
                continue
            }
            tooFewAt[audience] = nil
            return .opened(
                try store.beginRound(lessons: hasTask ? new : testable.count, at: time) { round in
                    try files.removeAll()
                    if !hasTask { try SystemDisk().writeAtomically(try LessonFiles.contents(of: testable).task, to: files.task(of: round)) }
                    try SystemDisk().writeAtomically(Data(start.text.utf8), to: files.file("notes", "md", of: round))
                    try scope(of: round).write(Scope(audience: audience, sources: start.sources.union(sources)))
                })
        }
        guard let first = waiting.first, first.new >= plan.lessons else {
            return .missing(plan.lessons - (waiting.first?.new ?? 0), after: waiting.first?.new ?? 0)
        }
        return .waits(tooFewAt[first.audience]?.status)
    }

    func continues(_ round: LearningRound, in store: UseStore) throws -> Bool {
        guard scope(of: round).exists else { return false }
        let served = try versions.section(of: try scope(of: round).read().audience, in: store)
        return try SystemDisk().read(files.file("notes", "md", of: round)) == Data(served.text.utf8)
    }

    func start(_ round: LearningRound, after interrupted: RunOverview?, in store: UseStore) throws -> any BackgroundRun {
        var request = try plan.request(of: round, in: store, files: files)
        request.notes = files.file("notes", "md", of: round).path
        switch model {
        case .local(let folders):
            request.model = try folders.current
            return try plan.start(interrupted.map { .resume($0.id) } ?? .start(request), of: round, in: runs, environment: environment)
        case .endpoint(let endpoint, let calls):
            // It begins again with its paid answers, because the run has recorded an address that may no longer be the endpoint's.
            if let interrupted { try runs.deleteRun(interrupted.id) }
            request.model = endpoint.address.description
            let paid = PaidRound(
                request: request, calls: calls, answers: files.file("answers", "jsonl", of: round),
                tab: files.file("calls", "txt", of: round))
            return InProcessRun { [runs, environment] in
                do { try await paid.run(in: runs, environment: environment) } catch {
                    throw WorkFailed(endpoint.hidingKey(in: errorMessage(for: error)))
                }
            }
        }
    }

    mutating func decision(on round: LearningRound, run: RunOverview?, in store: UseStore) throws -> RoundDecision? {
        guard let run, var decision = try RoundDecision(of: run, in: runs) else { return nil }
        let scope = try scope(of: round).read()
        try note(scope.audience, learnedAt: round.opened)
        if decision.result == nil { return decision }
        let section = NoteVersions.Section(text: try runs.notebook(of: run.id).text, sources: scope.sources)
        decision.result = try versions.add(section, for: scope.audience, in: store)
        return decision
    }

    mutating func fail(_ round: LearningRound, in store: UseStore) throws { failed[try scope(of: round).read().audience] = round.opened }

    func serve(_ identifier: String) throws { try versions.serve(identifier) }

    mutating func dropForgotten(in store: UseStore) throws {
        for audience in try versions.dropForgotten(in: store) {
            // A round begins at once, and writes notes without the forgotten lessons.
            try note(audience, learnedAt: Self.lost)
            environment.notify("written notes were removed, because they may hold a lesson that was withdrawn")
        }
    }

    /// The lessons of an audience that a run can read, and the sources of all of them.
    private func lessons(of audience: String, in store: UseStore) throws -> ([ConversationLesson], [TopicLesson.Source]) {
        let stored = try store.topicLessons(last: plan.window).filter { [nil, audience].contains($0.application) }
        let own = stored.filter { $0.application != nil }.map(\.lesson)
        let system = own.last?.conversation.turns.filter { $0.speaker == .system } ?? []
        let shared = stored.filter { $0.application == nil }.map(\.lesson).map { lesson in
            let turns = system + lesson.conversation.dialogueTurns
            return ConversationLesson(AskedConversation(turns), answer: lesson.answer, certainty: lesson.certainty)
        }
        // Of equal questions the last counts, and as in the memory the owner's answer comes before those of users.
        var lessons = own.filter { $0.certainty < 1 } + shared + own.filter { $0.certainty >= 1 }
        if case .local(let folders) = model { lessons = lessons.filter(folders.fits) }
        return (try LessonFiles.readable(lessons), stored.map(\.source))
    }

    /// The lessons without the held-out ones that the notes already quote, with which a run would refuse the notes.
    private static func testable(_ lessons: [ConversationLesson], with notebook: Notebook) throws -> ([ConversationLesson], heldOut: Int) {
        var lessons = lessons
        while !lessons.isEmpty {
            let task = try LessonFiles.task(of: lessons), known = NoteGuard([], of: task, levels: [])
            let quoted = Set(notebook.notes.compactMap(known.problem).map(\.id))
            let lines = Set(task.problems.filter { quoted.contains($0.problem.id) }.map(\.line))
            if lines.isEmpty { return (lessons, task.count(.heldOut)) }
            lessons = zip(1..., lessons).filter { !lines.contains($0.0) }.map(\.1)
        }
        return ([], 0)
    }

    private mutating func note(_ audience: String, learnedAt time: Double) throws {
        learned[audience] = time
        try Self.times(in: runs).write(learned)
    }

    private func scope(of round: LearningRound) -> NoteFile<Scope> { NoteFile(files.file("scope", "json", of: round)) }

    private static func times(in runs: RunStore) -> NoteFile<[String: Double]> {
        NoteFile(runs.folder.appendingPathComponent(ServedFolders.folderName).appendingPathComponent("learned.json"))
    }
}
