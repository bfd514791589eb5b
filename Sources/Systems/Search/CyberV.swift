import Autodidact
import Randomness
import Texts

/// CyberV for texts: a vote that, if it is uncertain, repeats the passages which its leading answer neglects, and answers once more.
///
/// A passage is neglected if the runner-up relies on it more than the leading response does. The paper reads reliance from attention to
/// video frames, compares with a direct answer, and adds four other signals to the weight of a vote; here that weight is the certainty.
struct SecondLook: Solver {
    /// The measure of a response's reliance on a passage.
    enum Sensor: String, Sendable, Hashable, Codable, CaseIterable {
        /// `omission` if the model has logprobs of given texts, else `words`.
        case auto
        /// The loss of the response's logprob if the passage is omitted.
        case omission
        /// The share of the passage's words that the response repeats.
        case words
        /// A random number, as a control.
        case random

        func resolved(hasLogprobs: Bool) -> Sensor { self != .auto ? self : hasLogprobs ? .omission : .words }
    }

    struct Settings: SettingsGroup {
        @Setting("reliance on a passage: omission (needs logprobs), words, random, or auto") var sensor = Sensor.auto
        @Setting("share of the vote below which the model looks again", 0...1) var threshold = 0.7
        @Setting("most passages of a prompt; neighbours are joined beyond that", 2...1000) var passages = 10
        @Setting("most passages that are repeated (paper: 5 segments)", 1...1000) var repeated = 2
    }

    var settings = Settings()

    var name: String { "a vote with a second look" }

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        // The vote leaves one attempt and half of the tokens to the second look.
        var voting = means
        voting.attempts = max(1, min(means.attempts - 1, means.tokens / 2 / means.options.maximumTokens))
        var solutions = try await WeightedVote().solutions(to: questions, with: voting)
        var looks = try questions.indices.compactMap { try look(at: $0, questions[$0], after: solutions[$0], with: means) }
        try await sense(&looks, with: means)

        var again: [(look: Look, question: Question, neglected: [Int])] = []
        for var look in looks {
            let neglected = look.neglect.indices.filter { look.neglect[$0] > 0 }.sorted { (look.neglect[$0], $1) > (look.neglect[$1], $0) }
            let chosen = Array(neglected.prefix(settings.repeated)), question = look.passages.repeating(chosen)
            let length = try means.policy.prompt(asking: question).count, added = max(0, length - look.prompt.count)
            solutions[look.place] = look.solution()
            guard !chosen.isEmpty, look.tokens + added + means.options.maximumTokens <= means.tokens, length < means.policy.contextLength
            else { continue }
            look.tokens += added
            again.append((look, question, chosen))
        }

        var options = means.options
        if means.policy.drawsGreedily { options.temperature = 0 }
        var rereading = SolvingMeans(means.policy, samples: 1, options: options, key: means.key("second look"))
        rereading.decoding = means.decoding
        for (asked, second) in zip(again, try await Direct().solutions(to: again.map(\.question), with: rereading)) {
            let answer =
                second.completion.isComplete(as: second.response) ? means.answer(second.response, questions[asked.look.place]) : nil
            solutions[asked.look.place] = asked.look.solution(after: second, answering: answer, rereading: asked.neglected)
        }
        return solutions
    }

    /// An uncertain vote.
    private struct Look {
        let place: Int
        let vote: Solution
        let passages: Passages
        let prompt: [TokenID]
        let key: SeedTree
        /// The answer of each response of the vote.
        let answers: [String?]
        /// A response with the second most frequent answer.
        let rival: String
        var tokens: Int
        /// For each passage, the rival's reliance on it minus that of the leading response; empty if it was not measured.
        var neglect: [Double] = []

        /// The vote's answer at the cost so far.
        func solution() -> Solution {
            Solution(response: vote.response, completion: vote.completion, confidence: vote.confidence, tokens: tokens, trace: vote.trace)
        }

        /// The second response if a response of the vote has its answer too, else the vote's.
        func solution(after second: Solution, answering answer: String?, rereading neglected: [Int]) -> Solution {
            let number = answers.count + 1, leader = if case .changed(_, let last) = vote.trace.last { last } else { 1 }
            let fault = "it neglects " + neglected.sorted().map { passages[$0].collapsingSpace }.joined(separator: " | ")
            let steps: [SolvingStep] =
                vote.trace.dropLast() + [
                    .checked(draft: leader, by: "the vote", chance: vote.confidence ?? 0, fault: fault),
                    .drafted(draft: number, response: second.response, tokens: second.tokens),
                ]
            guard let answer, answers.contains(answer) else {
                return Solution(
                    response: vote.response, completion: vote.completion, confidence: vote.confidence, tokens: tokens + second.tokens,
                    trace: steps + vote.trace.suffix(1))
            }
            return Solution(
                response: second.response, completion: second.completion, confidence: Votes(answers + [answer]).share(of: answer),
                tokens: tokens + second.tokens, trace: steps + [.changed(from: 1, to: number)])
        }
    }

    /// The state of a second look; nil if the vote is certain, has no runner-up, or the question has fewer than two passages.
    private func look(at place: Int, _ question: Question, after vote: Solution, with means: SolvingMeans) throws -> Look? {
        guard vote.confidence ?? 0 < settings.threshold else { return nil }
        var (responses, answers, leading) = ([String](), [String?](), String?.none)
        for step in vote.trace {
            if case .voted(let answer, _, _) = step { leading = answer }
            guard case .drafted(_, let response, let tokens) = step else { continue }
            responses.append(response)
            answers.append(tokens < means.options.maximumTokens ? means.answer(response, question) : nil)
        }
        let (key, passages) = (means.key("sensor")(named: question.id), Passages(of: question, atMost: settings.passages))
        guard leading != nil, passages.count > 1, let second = Votes(answers.filter { $0 != leading }).winner(key: key),
            let rival = answers.firstIndex(of: second)
        else { return nil }
        return Look(
            place: place, vote: vote, passages: passages, prompt: try means.policy.prompt(asking: question), key: key, answers: answers,
            rival: responses[rival], tokens: vote.tokens)
    }

    /// Measures the neglect of all passages, as far as the budget allows.
    private func sense(_ looks: inout [Look], with means: SolvingMeans) async throws {
        let sensor = settings.sensor.resolved(hasLogprobs: means.policy.capabilities.contains(.logprobs))
        for (index, look) in looks.enumerated() {
            let places = 0..<look.passages.count
            switch sensor {
            case .random:
                var generator = look.key.generator
                looks[index].neglect = places.map { _ in generator.uniform() }
            case .words:
                let (rival, leader) = (Set(look.rival.lowercasedWords), Set(look.vote.response.lowercasedWords))
                looks[index].neglect = places.map { place in
                    let words = Set(look.passages[place].lowercasedWords)
                    return Double(words.intersection(rival).count - words.intersection(leader).count) / Double(max(1, words.count))
                }
            case .omission, .auto:
                try await omit(in: &looks[index], with: means)
            }
        }
    }

    /// Scores both responses without each passage; the tokens after the omission are read again, and count.
    private func omit(in look: inout Look, with means: SolvingMeans) async throws {
        let (policy, whole) = (means.policy, look.prompt)
        let prompts = [whole] + (try (0..<look.passages.count).map { try policy.prompt(asking: look.passages.omitting($0)) })
        let responses = try [look.vote.response, look.rival].map(policy.encode)
        let sequences = prompts.flatMap { prompt in responses.map { ScoredSequence(context: prompt, targets: $0) } }
        let cost = prompts.reduce(0) { $0 + $1.count - zip($1, whole).prefix { $0 == $1 }.count + responses.joined().count }
        guard look.tokens + cost + means.options.maximumTokens <= means.tokens,
            sequences.allSatisfy({ $0.context.count + $0.targets.count <= policy.contextLength })
        else { return }
        try Task.checkCancellation()
        let logprobs = try await policy.logprobs(of: sequences).map(\.sum)
        let leads = prompts.indices.map { logprobs[2 * $0] - logprobs[2 * $0 + 1] }
        (look.neglect, look.tokens) = (leads.dropFirst().map { $0 - leads[0] }, look.tokens + cost)
    }
}

extension SecondLook: NamedSolver {
    static let card = SolverCard("second-look", aliases: ["cyberv"], summary: CyberVStudy.summary, attempts: 8, resamples: true)

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> {
        settings.sensor.resolved(hasLogprobs: offered.contains(.logprobs)) == .omission ? [.logprobs] : []
    }

    static func solver(_ settings: Settings, in context: SolverContext) -> any Solver {
        if settings.sensor == .auto && !context.offered.contains(.logprobs) {
            context.notify(
                "note: model '\(context.policy.name)' scores no given texts, so second-look senses by words, not by omission; "
                    + "that needs responses which repeat words of the prompt")
        }
        var stream = context.family?.problems(.heldOut, levels: context.levels, key: SeedTree(root: 0))
        if let problems = stream?.next(100), problems.allSatisfy({ Passages(of: $0.question, atMost: 2).count < 2 }) {
            context.notify("note: the prompts have fewer than two sentences or lines beside the question, so second-look only votes")
        }
        return SecondLook(settings: settings)
    }
}

/// Whether a frozen model finds more facts if it rereads the passages that an uncertain vote has neglected.
struct CyberVStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "a vote that, if it is uncertain, rereads the neglected passages of the prompt"

    private static let settings = SecondLook.Settings().with { $0.threshold = 0.95 }
    private static let temperatures: [Float] = [0.4, 0.7, 1]

    var card: StudyCard {
        StudyCard(
            slug: "cyberv", title: "CyberV", arxiv: "2506.07971",
            claim: [
                .clause("A frozen model that looks again if its answers are uncertain beats a vote.", by: "the second look beats a vote"),
                .clause("The gain comes from the evidence that its sensor finds neglected.", by: "neglected passages beat random ones"),
                .beyondMiniature("The loop improves the understanding of videos.", because: "the models here read only text"),
            ],
            planned: ["The second round adds 1 to 4 points on the uncertain questions, and random segments add none."],
            departures: ["The gain is measured on all questions, and counts from 2 points.", "Sensors are not ablated one by one."],
            units: ["second looks": .share, "with the fact repeated": .share],
            quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"), curves: [],
            notes: [
                "The study does not show a gain at equal tokens: arms write equally many responses, and the sensor's reading comes on top.",
                "Facts, level 2: twenty invented facts in the prompt, two to a passage, after a prelude on four. With ten, a trial of "
                    + "greedy responses left little room: 92 % were right. The model is not taught to use repeated facts.",
                "It looks again if the leading answer has less than 95 % of the vote. At the default of 70 % it did so for only 14 % of "
                    + "the problems, which left little room for a gain.",
                "Reliance is sensed by omitting a passage, and compared with the runner-up. The paper reads attention, and compares with a "
                    + "direct answer.",
                "Answers are a few tokens without reasoning, which the system samples at temperature 1. As in the paper, a second "
                    + "answer counts only if the vote had it too.",
            ], seeds: 4, draw: 2, pilot: StudyPilot(.notReproduced, shows: 0.019, isOtherDesign: true),
            baselineTuning: "The vote takes the best of the temperatures 0.4, 0.7 and 1 on another draw of problems."
        ).comparing("second look", with: "vote", "greedy").addingSeeds(upTo: 16)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("reads the facts", "vote", on: "accuracy", above: 0.3, weight: .presupposed),
            .exceedsWithin("uses a repeated fact", "vote", "with the fact repeated", over: "accuracy", weight: .presupposed),
            .isPositive("is often uncertain", "second look", on: "second looks", above: 0.05, weight: .presupposed),
            .exceeds("the second look beats a vote", "second look", over: "vote", on: "accuracy", weight: .core),
            .exceeds("neglected passages beat random ones", "second look", over: "random passages", on: "accuracy", weight: .core),
            .exceeds("it beats the greedy response", "second look", over: "greedy", on: "accuracy", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let own = SolvingPlan(SecondLook(settings: Self.settings), attempts: 8)
        let random = SolvingPlan(SecondLook(settings: Self.settings.with { $0.sensor = .random }), attempts: 8)
        let vote = try StudyArm.tuned(scale, by: "accuracy", over: Self.temperatures) { scale, temperature in
            Self.arm("vote", "eight responses vote", SolvingPlan(WeightedVote(), attempts: 8, temperature: temperature), scale)
        }
        return [
            Self.arm("second look", "seven responses vote; if they disagree, it rereads neglected facts", own, scale),
            Self.arm("random passages", "the same, but it rereads random facts", random, scale),
            vote,
            Self.arm("greedy", "one greedy response", SolvingPlan(Direct(), attempts: 1, temperature: 0), scale),
        ]
    }

    private static func arm(_ name: String, _ summary: String, _ plan: SolvingPlan, _ scale: StudyScale) -> StudyArm {
        let count = scale.pick(300, quick: 8)
        let recorded = [
            "way": name, "problems": "\(count)", "attempts": "\(plan.attempts)", "temperature": "\(plan.temperature ?? 1)",
            "threshold": "\(settings.threshold)",
        ]
        return StudyArm(name, summary, budget: .own(because: "only its prelude trains"), settings: recorded) { bench in
            let family = FactListTask()
            let problems = try bench.problems(count, of: family)
            let solved = try await bench.solve(problems, of: family, as: plan)
            var measurements = Measurements()
            measurements.set("accuracy", toMeanOf: zip(problems, solved).map { ($0.id, $1.verdict.isCorrect ? 1 : 0) })
            if plan.solver is WeightedVote {
                let helped = try await bench.solve(problems.map(FactListTask.repeatingFact), of: family, as: plan)
                measurements["with the fact repeated"] = helped.map { $0.verdict.isCorrect ? 1.0 : 0 }.mean
            }
            measurements["tokens"] = solved.map { Double($0.solution.tokens) }.mean
            if plan.solver is SecondLook {
                measurements["second looks"] = solved.map { $0.solution.attempts == plan.attempts ? 1.0 : 0 }.mean
            }
            measurements.rest(onProblems: count)
            return measurements
        }.after(FactListTask.prelude, scale)
    }
}
