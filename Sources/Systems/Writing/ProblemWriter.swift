import Autodidact
import Randomness
import TaskLibrary
import Texts

/// A request for a new problem.
struct WritingRequest: Sendable, Hashable {
    /// The message to the writer.
    let prompt: String
    /// The given problem whose system message, tools and level the new one takes.
    let seed: Problem
    /// The document that the message quotes.
    var document: String?
    /// The quoted text, if those who answer the problem should see it too.
    var passage: String?
}

extension WritingRequest {
    /// A request for a problem like the examples, and about a passage if there is one.
    init(like examples: [Question], seed: Problem, about passage: SourcePassage? = nil) {
        let shown = examples.map { "Problem: \($0.lastMessage.withoutOuterSpace)\n" }.joined()
        let text = passage.map { "Text:\n\($0.text)\n\n" } ?? ""
        let order = "Write a new problem\(examples.isEmpty ? "" : " of this kind")\(passage == nil ? "" : " about the text").\n"
        self.init(prompt: text + shown + order, seed: seed, document: passage?.document, passage: passage?.text)
    }

    /// A request to change a problem by an instruction, such as one to make it harder.
    init(rewriting question: Question, _ instruction: String, seed: Problem) {
        self.init(prompt: "Problem: \(question.lastMessage.withoutOuterSpace)\n\(instruction)\n", seed: seed)
    }

    /// The request with a given reply, to teach a writer.
    func lesson(replying text: String, for writer: any Policy) throws -> TrainingExample {
        TrainingExample(
            question: seed.question,
            sequence: TrainingSequence(context: try writer.prompt(for: prompt), targets: try writer.turn(saying: text.withoutOuterSpace)))
    }
}

/// A writer's reply to a request.
struct WrittenDraft: Sendable {
    let request: WritingRequest
    /// The request's tokens and the reply as it was sampled.
    let turns: [Turn]
    /// The problem without a label, or the reason why it was dropped.
    let outcome: Result<WrittenProblem, DraftFault>

    /// The problem; nil if it was dropped.
    var problem: WrittenProblem? { if case .success(let problem) = outcome { problem } else { nil } }

    /// The reply as an example for the writer's own training.
    func example(advantage: Float? = nil, group: Int = 0) -> TrainingExample {
        TrainingExample(SpanSample(question: request.seed.question, spans: turns.map { Span($0, advantage: advantage) }), group: group)
    }
}

/// A model that writes problems from examples, documents or code, and finds their answers.
///
///     let writer = try await ProblemWriter(settings.writing, in: workshop)
///     let requests = await writer.requests(like: try await workshop.problems(64), key: workshop.seed)
///     let problems = try await writer.drafts(of: requests, key: workshop.seed).joined().compactMap(\.problem)
///     try await workshop.keep(written: try await writer.answered(problems, samples: 8, temperature: 1).map(\.problem))
struct ProblemWriter: Sendable {
    /// The role of a writer that is a copy of the policy.
    static let role = "writer"

    let settings: WritingSettings
    let workshop: Workshop
    /// The labelling and judging of this task's written problems.
    let answers: WrittenAnswers
    /// The model that writes.
    let policy: any Policy
    /// The same if it is a copy that can be trained further; keep it as `role` afterwards.
    var trainable: Critic? { policy as? Critic }

    /// A writer that is this model as it is.
    init(_ settings: WritingSettings, in workshop: Workshop, by policy: any Policy) {
        self.settings = settings
        self.workshop = workshop
        self.policy = policy
        answers = WrittenAnswers(in: workshop)
    }

    /// The teacher, the policy, or a copy of the base that the run teaches once and then keeps.
    ///
    /// - Parameter lessons: Makes the copy's lessons of given problems; by default it learns to write each after seeing others.
    init(
        _ settings: WritingSettings, in workshop: Workshop,
        lessons: (([Problem], _ writer: any Policy) async throws -> [TrainingExample])? = nil
    ) async throws {
        if settings.writer == .teacher {
            guard let teacher = await workshop.teacher else {
                throw SettingsError.outOfRange(
                    key: "recipe.writing.writer", value: "teacher", allowed: "policy, since the run has no --teacher")
            }
            self.init(settings, in: workshop, by: teacher)
        } else if settings.lessons == 0 {
            self.init(settings, in: workshop, by: workshop.policy)
        } else if let kept = try await workshop.companion(Self.role) {
            self.init(settings, in: workshop, by: kept)
        } else {
            let copy = try await workshop.copy(of: .base), given = try await workshop.problems(settings.lessons)
            let material = await workshop.material
            let examples =
                try await lessons?(given, copy)
                ?? Self.lessons(of: given, showing: settings.examples, about: material, for: copy, key: workshop.seed)
            try await workshop.train(copy, on: examples, objective: SupervisedFineTuning(), plan: settings.lessonPlan)
            try await workshop.keep(copy, as: Self.role)
            self.init(settings, in: workshop, by: copy)
        }
    }

    /// One request for each seed, which shows it and other seeds, and a passage of the run's material if it has some.
    func requests(like seeds: [Problem], key: SeedTree) async -> [WritingRequest] {
        let material = await workshop.material
        return seeds.enumerated().map { index, seed in
            var generator = key("request", index).generator
            let others = Self.others(settings.examples - 1, than: seed, among: seeds, using: &generator)
            return WritingRequest(
                like: Array((others + [seed.question]).suffix(settings.examples)), seed: seed,
                about: material.isEmpty ? nil : material[generator.index(below: material.count)])
        }
    }

    /// `count` screened replies to each request; a request that is too long for the writer's context gets none.
    ///
    /// - Parameter reading: Takes the problem's text from a reply; nil if the reply breaks the format.
    func drafts(
        of requests: [WritingRequest], count: Int = 1, key: SeedTree, reading: (String) -> String? = Self.problem(in:)
    ) async throws -> [[WrittenDraft]] {
        let longest = try requests.map { try policy.encode($0.seed.question.lastMessage).count }.max() ?? 0
        let limit = settings.maximumTokens > 0 ? settings.maximumTokens : 2 * longest + 8
        let prompts = try requests.map { try policy.prompt(for: $0.prompt) }
        let asked = prompts.indices.filter { prompts[$0].count < policy.contextLength }
        if asked.count < requests.count { await workshop.count("written/too_long", requests.count - asked.count) }
        let replies = try await workshop.continuations(
            of: asked.map { SamplingRequest(prompt: prompts[$0], count: count, key: key("draft", $0)) },
            options: SamplingOptions(temperature: settings.temperature, maximumTokens: limit), by: policy)
        try await workshop.checkAreGiven(Array(replies.joined()))
        let written = zip(asked, replies).flatMap { index, replies in replies.map { (index: index, reply: $0) } }
        let outcomes = try await workshop.screen(
            written.map { index, reply in
                let text = reply.stopReason == .length ? nil : JudgedResponse.said(in: policy.decode(reply.tokens)).flatMap(reading)
                return ProblemDraft(text, like: requests[index].seed, document: requests[index].document)
            })
        var drafts = requests.map { _ in [WrittenDraft]() }
        for ((index, reply), outcome) in zip(written, outcomes) {
            drafts[index].append(
                WrittenDraft(request: requests[index], turns: [.environment(prompts[index]), .policy(reply)], outcome: outcome))
        }
        return drafts
    }

    /// A reply without the label `Problem:`, and without further problems after the first.
    static func problem(in reply: String) -> String? {
        reply.trimmingPrefix(/(?i)\s*(new )?problem:/).split(separator: "\nProblem:").first.map(String.init)
    }

    /// Each given problem as the reply to a request that shows other problems, and the passage that matches it best.
    private static func lessons(
        of given: [Problem], showing count: Int, about material: [SourcePassage], for writer: any Policy, key: SeedTree
    )
        throws -> [TrainingExample]
    {
        let search = DocumentSearch(material.map { DocumentSearch.Passage($0.text, source: $0.document) }, resultCount: 1)
        return try given.enumerated().map { index, problem in
            var generator = key("lesson", index).generator
            let text = problem.question.lastMessage, examples = others(count, than: problem, among: given, using: &generator)
            let passage = search.passages(matching: text).first.map { SourcePassage($0.text, of: $0.source ?? "") }
            return try WritingRequest(like: examples, seed: problem, about: passage).lesson(replying: text, for: writer)
        }
    }

    private static func others(_ count: Int, than seed: Problem, among all: [Problem], using generator: inout KeyedGenerator) -> [Question]
    {
        (0..<max(0, count)).map { _ in all[generator.index(below: all.count)].question }.filter { $0.id != seed.id }
    }
}
