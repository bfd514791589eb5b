import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Systems

private let (right, wrong) = (ShopTask.right, ShopTask.wrong)
private let whole = right.joined(separator: "\n")

@Suite("Step systems: taking back steps")
struct StepRetractionTests {
    @Test("S³c-Math puts its own wrong step before the right one in a share of the solutions", arguments: [true, false])
    func s3c(masks: Bool) async throws {
        let policy = StepWriter(ShopTask.solver), shop = try await policy.workshop()
        try await shop.follow(
            S3cMath(settings: .init().with { ($0.problems, $0.stepsPerSolution, $0.epochs, $0.masks) = (4, 3, 1, masks) }))
        let corrected = [right[0], masks ? "{\(wrong[1])}" : wrong[1], "Wait: a wrong result", "[[undo]]", "[[undo]]", right[1], right[2]]
        let texts: [String] = [whole, corrected.joined(separator: "\n")]
        let expected: [String] = (texts + texts).sorted()
        #expect(policy.trained.map(policy.shown).sorted() == expected)
        #expect(policy.trained.allSatisfy { Retraction.resolved(policy.decode($0.targets)) == whole })
    }

    @Test("every form of correction resolves to the right solution", arguments: [true, false])
    func resolves(reflects: Bool) throws {
        let (policy, style) = (StepWriter(ShopTask.solver), CorrectionStyle(reflects: reflects))
        let solution = SteppedSolution(steps: right, to: ShopTask.problem), faults = [2, 0].map { StepFault("no", at: $0, of: solution) }
        let examples = [
            try style.example(of: solution, correcting: faults, for: policy),
            try style.example(of: solution, restartingAfter: faults[0], for: policy),
        ]
        for sequence in examples.map(\.sequence) {
            let text = policy.decode(sequence.context + sequence.targets).dropFirst(ShopTask.problem.prompt.count)
            #expect(text.contains("no\n") && Retraction.resolved(String(text)) == whole && sequence.targets.last == 0)
        }
    }

    @Test("LEMMA repairs its own and injected errors by either mark", arguments: Retraction.allCases)
    func lemma(mark: Retraction) async throws {
        let policy = StepWriter(ShopTask.solver), shop = try await policy.workshop()
        try await shop.follow(LEMMA(settings: .init().with { ($0.problems, $0.epochs, $0.restartShare) = (8, 1, mark == .line ? 0 : 1) }))
        let texts = policy.trained.map { String(policy.decode($0.context + $0.targets).drop { $0 != "\n" }.dropFirst()) }
        #expect(texts.allSatisfy { Retraction.resolved($0) == whole } && Set(texts.flatMap(Retraction.marks)) == [mark])
        #expect(texts.count == 8 + 8 + 4 && texts.count { $0 == whole } == 8)
        #expect(await shop.metrics["faults/calculation"] == 1)
    }

    @Test("LEMMA draws its own kinds of error as often as it makes them, unless they are to be even")
    func kinds() {
        let own = Array(repeating: StepFault(wrong[1], at: 1, of: SteppedSolution(steps: right, to: ShopTask.problem)), count: 6)
        #expect(LEMMA(settings: .init()).kinds(like: own).count { $0 == .calculation } == 7)
        #expect(LEMMA(settings: .init().with { $0.kinds = .even }).kinds(like: own) == FaultKind.numeric)
    }

    @Test("a teacher names LEMMA's errors and injects further ones")
    func taught() async throws {
        let teacher = AnsweringPolicy(
            .replies { $0.hasPrefix("Find") ? "Step: 2\nCause: I slipped.\nCorrection:\n\(right[1])\n#### 17" : "Pens cost 3 * 4 = $13." })
        let policy = StepWriter(ShopTask.solver), shop = try await policy.workshop(teacher: teacher)
        try await shop.follow(LEMMA(settings: .init().with { ($0.problems, $0.epochs, $0.locator) = (4, 1, .teacher) }))
        let texts = policy.trained.map { policy.decode($0.context + $0.targets) }
        #expect(texts.count { $0.contains("Wait: I slipped.\n") } == 4 && texts.count { $0.contains("$13.\nWait") } == 2)
    }

    @Test("SuperCorrect prefers the correction to the policy's reaction, after the wrong step")
    func supercorrect() async throws {
        let policy = StepWriter(ShopTask.solver), shop = try await policy.workshop()
        try await shop.follow(
            SuperCorrect(settings: .init().with { ($0.problems, $0.epochs, $0.reflects, $0.pairs) = (4, 1, false, .corrections) }))
        let paired = policy.trained.filter { $0.reward != nil }
        #expect(paired.count == 8 && policy.trained.prefix(6).allSatisfy { $0.reward == nil })
        for sequence in paired {
            #expect(policy.decode(sequence.context).hasSuffix(wrong[1] + "\n") && sequence.reference != nil)
            #expect(policy.decode(sequence.targets) == (sequence.reward == 1 ? "[[undo]]\n\(right[1])\n" : "#### 18"))
        }
    }

    @Test("by default the next step is preferred to the same correction after the right step")
    func balanced() async throws {
        let policy = StepWriter(ShopTask.solver), shop = try await policy.workshop()
        let fault = StepFault(wrong[1], at: 1, of: SteppedSolution(steps: right, to: try await shop.problems(1)[0]))
        let pairs = try await SuperCorrect(settings: .init()).corrections(of: [fault], from: StepFaults(workshop: shop))
        try #require(pairs.count == 2)
        let (chosen, rejected) = (pairs[1].first.sequence, pairs[1].second.sequence)
        #expect(policy.decode(chosen.context).hasSuffix(right[1] + "\n") && policy.decode(chosen.targets) == right[2])
        #expect(policy.decode(rejected.targets) + "\n" == policy.decode(pairs[0].first.sequence.targets))
    }

    @Test("a reaction that corrects the step is never rejected, even if it ends wrong", arguments: ["#### 17", "#### 1"])
    func ownCorrection(end: String) async throws {
        let shop = try await StepWriter { _, _ in "[[undo]]\n\(right[1])\n\(end)" }.workshop()
        let fault = StepFault(wrong[1], at: 1, of: SteppedSolution(steps: right, to: try await shop.problems(1)[0]))
        #expect(try await SuperCorrect(settings: .init()).corrections(of: [fault], from: StepFaults(workshop: shop)).isEmpty)
        #expect(await shop.metrics["steps/self_corrected"] == (end == right[2] ? 1 : 0))
    }
}

@Suite("Step systems: edited steps")
struct StepEditingTests {
    /// The solver, which edits the last step that it is shown: into a wrong one, or in later samples into a subtler one or not at all.
    private static let editor: StepWriter.Script = { prompt, member in
        guard prompt.contains("Write only") else { return ShopTask.solver(prompt, member) }
        return String(prompt.split(separator: "\n").dropLast().last ?? "").replacing("$1", with: ["$9", "$2", "$1"][member % 3])
    }

    @Test("an edit is the reply's nearest line, if it differs a little and does not admit the error")
    func validity() throws {
        let edit = try #require(
            StepEdit(in: SteppedSolution(steps: right.suffix(2), to: ShopTask.problem), kinds: [.operand], key: SeedTree(root: 1)))
        #expect(edit.place == 0 && edit.request.hasSuffix(right[1] + "\nWrite only the last line again, with a wrong number.\n"))
        #expect(edit.change(in: "Here it is:\n\n\(wrong[1])\nDone.", within: 0.5)?.step == wrong[1])
        for reply in ["", right[1], right[1] + " ", wrong[1] + " (wrong)", "Something else entirely."] {
            #expect(edit.change(in: reply, within: 0.5) == nil)
        }
    }

    @Test("RISE compares a step with its edited copy after the same steps, beside whole answers")
    func rise() async throws {
        let policy = StepWriter(Self.editor), shop = try await policy.workshop()
        let groups = try await shop.practise(problems: 6, samplesPerProblem: 4, options: shop.sampling(temperature: 1))
        let pairs = try await RISEErrors(settings: .init()).pairs(from: groups, in: shop)
        #expect(pairs.count == 12 && pairs.allSatisfy { $0.firstIsImitated && $0.first.sequence.context == $0.second.sequence.context })
        #expect(pairs.prefix(6).allSatisfy { policy.decode($0.first.sequence.targets) == whole })
        for pair in pairs.suffix(6) {
            let (chosen, rejected) = (policy.decode(pair.first.sequence.targets), policy.decode(pair.second.sequence.targets))
            #expect(right.contains(String(chosen.dropLast())) && rejected == chosen.replacing("$1", with: "$9"))
        }
    }

    @Test("a step pair that is longer than the context is counted and left out")
    func tooLong() async throws {
        let policy = StepWriter(contextLength: 50, Self.editor), shop = try await policy.workshop()
        let pairs = try [0, 1].compactMap {
            try StepFault("no", at: $0, of: SteppedSolution(steps: right, to: ShopTask.problem)).stepPair(for: policy)
        }
        #expect(await StepFaults(workshop: shop).fitting(pairs) == [pairs[0]])
        #expect(await shop.metrics["lessons/too_long"] == 1)
    }

    @Test("SPC rewards only wrong steps that fool the critic, which learns those; withheld problems teach nobody")
    func game() async throws {
        let policy = StepWriter(yes: { $0.contains("$9") || $0.contains("$18") ? 0.1 : 0.9 }, Self.editor),
            shop = try await policy.workshop()
        try await shop.follow(SPC(settings: .init().with { ($0.problems, $0.moves, $0.epochs) = (30, 3, 1) }))
        let moves = policy.trained.filter { $0.behavior != nil }
        #expect(!moves.isEmpty && moves.allSatisfy { $0.advantages[0] == (policy.decode($0.targets).contains("$2") ? 1 : -1) })
        let learned = policy.trained.map { (question: policy.decode($0.context), answer: policy.decode($0.targets)) }
        #expect(learned.count { $0.question.contains("$2") && $0.answer == "no" } >= moves.count / 3)
        #expect(learned.count { $0.answer == "yes" } == learned.count { $0.answer == "no" })
        let withheld = await shop.episodes.map(\.problem).filter(SPC.isWithheld)
        #expect(!withheld.isEmpty && !learned.contains { text in withheld.contains { text.question.hasPrefix($0.prompt) } })
        let metrics = await shop.metrics
        #expect(metrics["game/fooled"] == 0.5 && metrics["critic/step_accuracy"] == 1 && metrics["critic/picked"] == 1)
        #expect(await shop.keptCompanions.map(\.companion.role) == ["critic", "generator"])
        let accuracy = try #require(await shop.keptCompanions[0].companion.accuracy)
        #expect(accuracy.n == Set(withheld).count && accuracy.accuracy.value == 1 && accuracy.hasNaturalErrors == true)
        #expect(await shop.spent.optimizerSteps == 0)
    }

    @Test("SPC's writing critic reads numbered lines, and is rewarded for critiques with the right verdict")
    func writtenCritiques() async throws {
        @Sendable func isWrong(_ prompt: String) -> Bool { ["$2", "$9", "$18"].contains { prompt.contains($0) } }
        let policy = StepWriter { prompt, member in
            guard prompt.contains(LineCritique.request) else { return Self.editor(prompt, member) }
            if member == 2 { return String(repeating: "yes\n", count: 1000) }
            return (member == 0 ? "sound\n" : "unsound\n") + (isWrong(prompt) == (member == 0) ? "no" : "yes")
        }
        let shop = try await policy.workshop()
        let settings = SPC.Settings().with {
            $0.problems = 30
            $0.moves = 3
            $0.critiques = 3
        }
        try await shop.follow(SPC(settings: settings))
        let critiques = policy.trained.filter { policy.decode($0.context).contains(LineCritique.request) }
        let rewarded = critiques.filter { $0.behavior != nil }
        #expect(!rewarded.isEmpty && rewarded.allSatisfy { $0.advantages[0] == (policy.decode($0.targets).hasPrefix("sound") ? 1 : -1) })
        #expect(3 * rewarded.count { $0.advantages[0] == 1 } == rewarded.count)
        #expect(critiques.count > rewarded.count && critiques.allSatisfy { policy.decode($0.context).contains("\n1: ") })
        #expect(await shop.metrics["critic/step_accuracy"] == 1)
        let kept = try #require(await shop.keptCompanions[0].companion.question)
        #expect(kept.numbersLines == true)
    }

    @Test("a move that cannot be judged has no reward")
    func unknownMove() {
        #expect(SPC.reward(isWrong: nil, accepted: nil) == nil && SPC.reward(isWrong: true, accepted: nil) == nil)
        #expect(SPC.reward(isWrong: false, accepted: nil) == -1)
    }
}

@Suite("Step systems: the prelude of their studies")
struct MarkedArithmeticTests {
    @Test("demonstrations with marks resolve to whole solutions, and take back right steps more often than wrong ones")
    func demonstrations() {
        let task = MarkedArithmetic()
        var stream = task.problems(.train, levels: [1], key: SeedTree(root: 1))
        let shown = stream.next(200).map { (problem: $0, text: task.knownTurns(for: $0)[0]) }
        #expect(shown.allSatisfy { SteppedSolution(Retraction.resolved($0.text), to: $0.problem).steps.count == 2 })
        let marked = shown.filter { !Retraction.marks(in: $0.text).isEmpty }
        let afterWrong = marked.count { problem, text in
            StepRules(for: problem)?.fault(in: SteppedSolution(String(text.prefix { $0 != "[" }), to: problem)) != nil
        }
        #expect(Set(marked.flatMap { Retraction.marks(in: $0.text) }).count == 2 && 4 * afterWrong < marked.count)
    }
}
