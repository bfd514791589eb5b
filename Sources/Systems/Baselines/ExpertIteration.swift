public import Autodidact
import Randomness

/// Expert iteration, the loop that most self-training methods refine: sample, verify, and fine-tune on the correct responses.
///
/// STaR (Zelikman et al., arXiv:2203.14465) and ReST-EM (Singh et al., arXiv:2312.06585) begin each training at the base model
/// (`start=restart`), RAFT (Dong et al., arXiv:2304.06767) at the newest policy.
public struct ExpertIteration: ImitationRecipe {
    public static let card = RecipeCard(
        slug: "expert-iteration", name: "Expert iteration", family: "Baselines",
        paper: "STaR: Bootstrapping Reasoning With Reasoning (Zelikman et al.); also ReST-EM (Singh et al.) and RAFT (Dong et al.)",
        arxiv: "2203.14465", summary: "sample, verify, keep what is correct, fine-tune on it, repeat",
        needs: [.training, .snapshots], interaction: .any)

    public static let departures = [
        "STaR's rationalisation (a hint with the answer, for problems not solved) is left out, as it is in ReST-EM and RAFT.",
        "New problems are drawn in each generation; the papers go over one fixed set.",
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "one fixed set of training problems") public var problems = 1000
        @Setting(.samplesPerProblem, paper: "STaR 1, ReST-EM 32") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "ReST-EM 0.7 with top-k 40") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.keptPerProblem, paper: "STaR 1, ReST-EM 10, RAFT 1") public var keptPerProblem = 4
        @Setting(.epochs, paper: "until a validation set stops it, or a fixed number of steps") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "STaR 8") public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "STaR 1e-6 on 6 billion parameters") public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps, paper: "STaR 100") public var warmUpSteps = 5
        @Setting(.plateau) public var plateau = 1.0
        @Setting("the model that training starts from: continue = the current model (RAFT), restart = the base (STaR, ReST-EM)")
        public var start = RoundSchedule.Start.continue
        @Setting("the optimiser's state between generations: kept or reset") public var optimizer = RoundSchedule.OptimizerMemory.kept
        @Setting("whose responses are learned from: this-round (papers), window:N rounds, or accumulated")
        public var pool = RoundSchedule.Pool.thisRound

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if keptPerProblem > samplesPerProblem {
                try refuseChanges(of: "keptPerProblem", because: "no more than samplesPerProblem = \(samplesPerProblem) can be kept")
            }
            if plateau < 1 && start == .restart {
                throw .conflict(key: "plateau", value: "\(plateau)", allowed: "1", other: "start", otherValue: start.rawValue)
            }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var pool: RoundSchedule.Pool { settings.pool }
    public var schedule: RoundSchedule { RoundSchedule(start: settings.start, optimizer: settings.optimizer, pool: settings.pool) }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        let earlier = try await workshop.pastEpisodes(settings.pool)
        let kept = selectCorrect(from: [earlier] + groups_P, perProblem: settings.keptPerProblem, seed: workshop.seed("keep"))
        await workshop.recordSelection(kept)
        return kept.map { TrainingExample($0) }
    }
}
