// What a method may learn from a user's own preferences, and what they say of the policy.

import Randomness

extension Workshop {
    /// Preferences that the user has given for training, at most so many, in an order that the generation's seed names.
    ///
    /// The first are the same however many are asked for. What would bring a prompt into training that the run is measured on is left out,
    /// and counted as `preferences/measured`.
    /// - Throws: What the policy throws when it encodes a text.
    public func givenPreferences(_ count: Int, as form: PreferenceForm = .pairs) throws -> [GivenPreference] {
        let key = seed("preferences")
        let drawn = preferences.filter { $0.isPractised(as: form) }.map { (order: key(named: $0.id).key, preference: $0) }
            .sorted { ($0.order, $0.preference.id) < ($1.order, $1.preference.id) }
        var (given, measured) = ([GivenPreference](), 0)
        for (_, preference) in drawn {
            if given.count == count { break }
            if try isMeasured(preference) { measured += 1 } else { given.append(preference) }
        }
        tally.record("preferences/given", Double(given.count))
        if measured > 0 { tally.record("preferences/measured", Double(measured)) }
        return given
    }

    /// Given preferences as pairs, the chosen response first; one that has a single response makes none.
    ///
    /// Responses are encoded as turns that the policy would write, with their end. What does not fit into its context is left out, and
    /// counted as `lessons/too_long`.
    /// - Throws: What the policy throws when it encodes a text.
    public func pairs(of preferences: [GivenPreference]) async throws -> [PreferencePair] {
        let pairs = try preferences.compactMap { preference -> PreferencePair? in
            guard let chosen = preference.chosen, let rejected = preference.rejected else { return nil }
            let question = preference.question
            var pair = PreferencePair(try example(chosen, to: question), reward: 1, try example(rejected, to: question), reward: 0)
            pair.doubt = preference.doubt
            return pair
        }
        let fits = await readable(pairs.map { max($0.first.neededContext, $0.second.neededContext) }, by: learner, as: .lessons)
        return zip(pairs, fits).filter(\.1).map(\.0)
    }

    /// Each response of given preferences as an example, of reward 1 where it is good and 0 where it is bad; otherwise as `pairs(of:)`.
    ///
    /// - Throws: What the policy throws when it encodes a text.
    public func responses(of preferences: [GivenPreference]) async throws -> [TrainingExample] {
        let examples = try preferences.flatMap { preference in
            try [(preference.chosen, 1 as Float), (preference.rejected, 0)].compactMap { response, reward -> TrainingExample? in
                guard let response else { return nil }
                var example = try example(response, to: preference.question)
                (example.sequence.reward, example.sequence.labelDoubt) = (reward, preference.doubt)
                return example
            }
        }
        let fits = await readable(examples.map(\.neededContext), by: learner, as: .lessons)
        return zip(examples, fits).filter(\.1).map(\.0)
    }

    private func example(_ response: String, to question: Question) throws -> TrainingExample {
        let turns = [.environment(try learner.prompt(asking: question)), try Turn.written(response, to: question, as: learner)]
        return TrainingExample(SpanSample(question: question, spans: turns.map { Span($0) }))
    }

    /// Whether learning from a preference would show the policy what only evaluations may see.
    private func isMeasured(_ preference: GivenPreference) throws -> Bool {
        for response in [preference.chosen, preference.rejected].compactMap(\.self) {
            let example = try example(response, to: preference.question)
            do { try heldOut.check(example) } catch { return true }
        }
        return false
    }
}

extension Workshop {
    /// The most held-out pairs that are scored, before a generation's training and after it.
    private static var mostMeasuredPairs: Int { 200 }

    /// Records on which share of the held-out pairs the policy as it now is finds the chosen response likelier, by the mean logprob of a
    /// token; nothing where there are none.
    ///
    /// Whole logprobs would prefer the shorter response, whatever it says. Ratios to the reference, which DPO learns by, are 0 before
    /// training, so that there would be nothing to compare with. All generations read the same pairs.
    /// - Throws: What the policy throws.
    func recordPreferenceOrder(isTrained: Bool) async throws {
        let heldOut = preferences.filter { $0.question.split == .heldOut && $0.isPair }.sorted { $0.id < $1.id }
        let pairs = try heldOut.prefix(Self.mostMeasuredPairs).map { preference in
            try [preference.chosen, preference.rejected].compactMap(\.self).map {
                ScoredSequence(try example($0, to: preference.question).sequence)
            }
        }.filter { $0.allSatisfy { $0.tokenCount <= learner.contextLength } }
        guard !pairs.isEmpty else { return }
        let means = try await learner.logprobs(of: Array(pairs.joined())).map { $0.sum / Double($0.count) }
        meter.charge(.evaluate)
        let right = pairs.indices.count { means[2 * $0] > means[2 * $0 + 1] }
        tally.record("preferences/held_out_accuracy" + (isTrained ? "" : "_before"), Double(right) / Double(pairs.count))
    }
}
