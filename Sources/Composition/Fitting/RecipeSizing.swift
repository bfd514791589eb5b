package import Autodidact
import Foundation
import Systems

/// The settings of any recipe at any size, by rules that know keys and no recipe.
///
/// Size 1 is the recipe's default. Given settings are never changed, unless they are named as ceilings.
package struct RecipeSizing: Sendable {
    /// The beginning of the keys of a recipe's own settings.
    package static let prefix = "recipe."

    package let type: any Recipe.Type
    /// The settings that are the same at all sizes: the user's, batches and learning rates.
    private let constant: [String: String]
    /// The defaults of the counts that grow with the size.
    private let counts: [String: Int]
    /// The values that some of those counts never exceed.
    private let bounds: [String: Int]

    /// The keys that count steps, problems, and given answers; the last belong to the method, and never exceed their defaults.
    private static let stepKeys = keys("steps", "stageOneSteps", "reinforcementSteps", "givenSteps", "writerSteps", "requestsPerStep")
    private static let givenKeys = keys("labels", "demonstrations", "lessons", "writing.lessons")
    private static let problemKeys = keys(
        "problems", "questions", "criticProblems", "labelledProblems", "probeProblems", "preferences", "given", "pairs", "beginnings",
        "seedProblems", "primingProblems", "mutationProblems", "pairProblems", "cases", "seeds.cases", "tasks", "answers",
        "selectedProblems", "walks", "validation", "distilled")
    private static let sequenceKey = prefix + "sequencesPerStep"
    private static let rolloutKeys = keys("problemsPerStep", "questionsPerStep", "draftsPerStep", "goalsPerStep")
    private static let replayKey = prefix + "replayedPerStep"
    private static let proposalKey = prefix + "proposals"
    /// The fewest problems of a generation or a rollout batch, and the fewest sequences of a generation.
    private static let fewestProblems = 4, fewestSequences = 32.0
    private static let largestSize = 64.0
    /// The planned optimiser steps that teach the marks that take back text; `spoc` learned them in 67, and looped after 11.
    private static let stepsForMarks = 64
    /// The highest learning rate of a `RateSensitiveRecipe`, as a share of that of imitation.
    private static let sensitiveShare = 0.25
    /// The optimiser steps of a pass over a judge's seed cases; `spct` learned its form in two passes of 12 steps, and not of 2.
    private static let stepsForSeeds = 12

    /// - Parameters:
    ///   - given: The user's settings, by keys that begin with `recipe.`.
    ///   - isAdapted: Whether an adapter is trained, which takes higher learning rates than all weights do.
    ///   - ceilings: The keys of given counts that may shrink with the size.
    package init(
        _ type: any Recipe.Type, given all: [String: String], defaults: TrainingDefaults, isAdapted: Bool, ceilings: Set<String> = []
    ) {
        let countKeys = Self.stepKeys + Self.problemKeys + Self.givenKeys
        let bounds = all.filter { ceilings.contains($0.key) && countKeys.contains($0.key) }.compactMapValues { Int($0) }
        let given = all.filter { bounds[$0.key] == nil }
        let usual = Dictionary(type.settingLines.compactMap { line in Double(line.value).map { (line.key, $0) } }) { $1 }
        // The defaults are for a model of a few million weights; a real one can afford few of such batches.
        var batches: [String: Double] = [:]
        for (key, count) in usual {
            if key == Self.sequenceKey { batches[key] = min(count, max(Double(defaults.batch), (count / 8).rounded())) }
            if Self.rolloutKeys.contains(key) { batches[key] = min(count, max(Double(Self.fewestProblems), (count / 16).rounded())) }
            if key == Self.replayKey { batches[key] = (count / 16).rounded(.up) }
            if key == Self.proposalKey { batches[key] = (count / 4).rounded(.up) }
        }
        // Adam's learning rate goes with the root of the batch size (arXiv:2205.10287).
        let shrinking = ([Self.sequenceKey] + Self.rolloutKeys).lazy.compactMap { key in
            usual[key].map { (given[key].flatMap(Double.init) ?? batches[key, default: $0]) / $0 }
        }
        let factor = (shrinking.first ?? 1).squareRoot() * (isAdapted ? defaults.rate / Double(SFT.Settings().learningRate) : 1)
        let highestRate = isAdapted && type is any RateSensitiveRecipe.Type ? Self.sensitiveShare * defaults.rate : defaults.rate
        let rates = usual.filter { $0.key.lowercased().hasSuffix("learningrate") }
            .mapValues { String(format: "%.2g", min(highestRate, $0 * factor)) }

        func isFree(_ key: String, to value: String) -> Bool {
            guard given[key] == nil else { return false }
            guard case .failure(.noEffect) = type.configured(given.merging([key: value]) { $1 }) else { return true }
            return false
        }
        self.type = type
        constant = batches.filter { $1 != usual[$0] }.mapValues { "\(Int($0))" }.merging(rates) { $1 }.filter { isFree($0, to: $1) }
            .merging(all) { $1 }
        self.bounds = bounds
        counts = usual.filter { countKeys.contains($0.key) }.mapValues { Int($0) }
            .filter { $1 > 0 && isFree($0, to: "\($1 + 1)") }
    }

    /// The settings at a size.
    package func settings(at size: Double) -> [String: String] {
        let sized = counts.reduce(into: constant) { settings, usual in
            let scaled = Int((Double(usual.value) * (Self.givenKeys.contains(usual.key) ? min(1, size) : size)).rounded())
            let least = Self.stepKeys.contains(usual.key) ? 1 : min(usual.value, Self.fewestProblems)
            settings[usual.key] = "\(min(max(scaled, least), bounds[usual.key] ?? .max))"
        }
        return fittingSeedBatch(in: sized)
    }

    /// The settings for first generations that can afford different sizes.
    ///
    /// A count takes the smallest size among the generations that it affects. So a first generation that only learns given answers
    /// is not held to the size of the later ones, which sample.
    package func settings(at size_G: [Double]) -> [String: String] {
        let least = settings(at: size_G.min() ?? 1)
        var chosen = least
        for key in counts.keys.sorted() {
            let affected = affectedGenerations(among: size_G.count, by: key, at: least)
            guard let size = affected.map({ size_G[$0 - 1] }).min() else { continue }
            var grown = chosen
            grown[key] = settings(at: size)[key]
            if validRecipe(with: grown) != nil { chosen = grown }
        }
        return fittingSeedBatch(in: chosen)
    }

    /// Whether the first generation only prepares the method, so that a run needs a second one.
    package var beginsWithPreparation: Bool {
        counts.keys.contains { affectedGenerations(among: 2, by: $0, at: settings(at: 1)) == [2] }
    }

    /// The most generations within a range whose first one can teach the recipe's marks, or else the fewest.
    ///
    /// The gate refuses a candidate that has half learned them, so each of several short generations would begin anew.
    func generations(within range: ClosedRange<Int>, from smallest: Double, sequences: (Int) -> Double) -> Int {
        guard type is any RetractingRecipe.Type else { return range.upperBound }
        func steps(among generations: Int) -> Int {
            let first = validRecipe(at: size(forSequences: sequences(generations), generation: 1, from: smallest))
            return first?.budget(ofGeneration: 1, stepsPerEpisode: 1).optimizerSteps ?? 0
        }
        return range.last { steps(among: $0) >= Self.stepsForMarks } ?? range.lowerBound
    }

    /// The settings with a batch that leaves a judge's seed cases enough steps, unless the user has stated one.
    private func fittingSeedBatch(in settings: [String: String]) -> [String: String] {
        let key = Self.prefix + "seeds.sequencesPerStep"
        guard constant[key] == nil, let cases = settings[Self.prefix + "seeds.cases"].flatMap(Int.init), cases > 0 else { return settings }
        let batch = min(JudgeSeedSettings().sequencesPerStep, max(2, cases / Self.stepsForSeeds))
        return settings.merging([key: "\(batch)"]) { $1 }
    }

    /// The numbers of the first generations whose sequences grow with a count; none if it cannot grow alone.
    private func affectedGenerations(among generations: Int, by key: String, at settings: [String: String]) -> [Int] {
        guard let count = settings[key].flatMap(Int.init), let before = validRecipe(with: settings),
            let after = validRecipe(with: settings.merging([key: "\(2 * count)"]) { $1 })
        else { return [] }
        return (1...generations).filter { before.sequences(ofGeneration: $0) != after.sequences(ofGeneration: $0) }
    }

    /// The recipe at a size.
    package func recipe(at size: Double) throws(SettingsError) -> any Recipe { try type.configured(settings(at: size)).get() }

    /// The smallest size whose settings are valid, and whose generation is long enough to be measured.
    package var smallestSize: Double {
        (-14..<0).lazy.map { pow(2, Double($0)) }.first { sequences(at: $0, generation: 1) ?? 0 >= Self.fewestSequences } ?? 1
    }

    /// The valid size, from `smallest` up, at which a generation's number of sequences is nearest to `wanted`.
    package func size(forSequences wanted: Double, generation: Int, from smallest: Double) -> Double {
        var (low, high) = (smallest, Self.largestSize)
        while high / low > 1.002 {
            let middle = (low * high).squareRoot()
            if sequences(at: middle, generation: generation) ?? .infinity <= wanted { low = middle } else { high = middle }
        }
        func miss(_ size: Double) -> Double { abs((sequences(at: size, generation: generation) ?? .infinity) - wanted) }
        let nearest = miss(high) < miss(low) ? high : low
        // A generation that learns only given answers does not grow beyond the default, and must not inflate the other counts.
        return nearest > 1 && miss(nearest) == miss(1) ? max(1, smallest) : nearest
    }

    /// The recipe at a size; nil if its settings are invalid there.
    func validRecipe(at size: Double) -> (any Recipe)? { validRecipe(with: settings(at: size)) }

    /// The recipe with these settings; nil if they are invalid.
    func validRecipe(with settings: [String: String]) -> (any Recipe)? {
        guard case .success(let recipe) = type.configured(settings) else { return nil }
        return recipe
    }

    /// The most sequences of a generation; nil if the settings are invalid at this size.
    private func sequences(at size: Double, generation: Int) -> Double? { validRecipe(at: size)?.sequences(ofGeneration: generation) }

    private static func keys(_ names: String...) -> [String] { names.map { prefix + $0 } }
}

extension Recipe {
    /// The most sequences that a generation samples, scores and trains on.
    package func sequences(ofGeneration number: Int) -> Double {
        let most = budget(ofGeneration: number, stepsPerEpisode: 1)
        let sampled = most.episodes - most.searchedEpisodes + most.continuations + most.writtenScores
        return Double(max(1, sampled + most.referenceSequences + most.probeSequences + most.trainedSequences + most.criticSequences))
    }

    /// The default number of generations of a run.
    package static var usualGenerations: Int { Settings.run.generations }

    /// The recipe with settings whose keys begin with `recipe.`, or the reason why they are invalid.
    fileprivate static func configured(_ settings: [String: String]) -> Result<any Recipe, SettingsError> {
        do throws(SettingsError) {
            var tree = SettingsTree(defaults: Settings())
            for assignment in settings.assignments { try tree.apply(String(assignment.dropFirst(RecipeSizing.prefix.count))) }
            let resolved = try tree.resolved()
            try resolved.validate()
            return .success(Self(settings: resolved))
        } catch {
            return .failure(error)
        }
    }
}
