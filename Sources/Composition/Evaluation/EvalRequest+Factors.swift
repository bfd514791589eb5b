import Autodidact
import Remote
import Systems
import Texts

extension EvalRequest {
    private static let mostFactorBytes = 1 << 20

    /// Measures which changes to the prompt change accuracy or answers.
    ///
    /// `samplesPerProblem` must be even, and is 2 if nil; `compare` and `responses` must be nil. `receive` and the errors are those of
    /// `run(environment:receive:)`.
    ///
    /// ```swift
    /// let outcome = try await EvalRequest(model: "seedling", task: TaskRequest("choice")).run(varying: "factors.json")
    /// for effect in outcome.effects where effect.accuracy.isSignificant { print(effect.level, effect.accuracy.difference.value) }
    /// ```
    /// - Parameter path: A file of factors, as docs/guides/prompts.md describes it.
    @discardableResult
    public func run(
        varying path: String, environment: RunEnvironment = RunEnvironment(), receive: (FactorOutcome) throws -> Void = { _ in }
    ) async throws -> FactorOutcome {
        try validateForFactors()
        let text = try InputFile(path, kind: "file of factors").text(most: Self.mostFactorBytes)
        let factors: [PromptFactor]
        do { factors = try FactorFile.factors(in: text, file: path) } catch { throw BadInput(error.description) }
        return try await prepared(solvedBy: nil, for: "factors ", in: environment) { work, _ in
            let (outcome, failure) = try await environment.interruptible(notice: "stopping") {
                try await work.outcome(of: factors, in: path, samples: samplesPerProblem ?? FactorExperiment.defaultSamples)
            }
            for note in outcome.notes { environment.notify("note: " + note) }
            noteShortage(outcome.n + (outcome.leftOut ?? 0), of: work.task, in: environment)
            try receive(outcome)
            if let failure { throw failure }
            return outcome
        }
    }

    /// Refuses counts that are out of range, and properties that have no effect with factors.
    package func validateForFactors() throws(BadInput) {
        var others = self
        others.samplesPerProblem = nil
        try validate(solvedBy: nil)
        try others.validate(solvedBy: "--vary")
        if let samplesPerProblem, !samplesPerProblem.isMultiple(of: 2) {
            throw BadInput("--k is \(samplesPerProblem); --vary compares halves of the samples, so give an even number")
        }
    }
}

extension PreparedEvaluation {
    /// Runs an experiment with the first policy.
    ///
    /// - Returns: The outcome, and the endpoint's error if one ended the experiment early.
    fileprivate func outcome(
        of factors: [PromptFactor], in path: String, samples: Int
    ) async throws -> (outcome: FactorOutcome, failure: OpenAIError?) {
        let (family, measured) = (task.family, policies[0])
        guard family.card.maximumTurns == 1, family.harness == nil else {
            throw BadInput("--vary is for tasks of one answer, and '\(family.card.slug)' is played in turns; compare with --notes instead")
        }
        let model = models[0]
        let meter = PhaseMeter(clock: environment.world.clock)
        let problems = try Evaluator(family: family, levels: levels, settings: settings, meter: meter).problems(.heldOut)
        let experiment: FactorExperiment
        do { experiment = try FactorExperiment(factors, on: problems, of: family) } catch { throw BadInput("\(path): \(error)") }
        let (view, end, room) = (display(of: model), EarlyEnd(of: family), maximumTokens ?? family.card.maximumResponseTokens)
        defer { view.close() }
        let result = try await experiment.run(
            by: model.policy, samples: samples, options: SamplingOptions(temperature: settings.temperature, maximumTokens: room + 1),
            meter: meter, isGrowing: measured.budget == nil, endingWhere: measured.endpoint == nil ? nil : end.isPlanned
        ) { view.receive($0) }
        let cut = result.contrasts.filter { $0.cutOff > 0 }.map { "'\($0.factor.shown).\($0.level.shown)'" }
        let remarks = [
            end.note(measured: result.problems, of: problems.count, budget: measured.budget),
            result.unscorable.map { "comparisons leave out \(end.unit)s with an unscorable response, one because \($0.shown)" },
            cut.isEmpty
                ? nil
                : "responses were cut off at \(counted(room, "token")) in the comparison of \(cut.joined(separator: ", ")), "
                    + "so an effect there may be one of length",
        ]
        let outcome = FactorOutcome(
            result, model: model.name, task: family.card.slug, samples: samples, problems: problems.count, notes: remarks.compactMap(\.self)
        )
        return (outcome, end.failure)
    }
}
