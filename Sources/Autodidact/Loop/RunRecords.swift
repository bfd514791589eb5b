import Texts

import struct Foundation.Data
import class Foundation.JSONDecoder

/// The resolved configuration of a run, written once before any work.
public struct RunManifest: Sendable, Hashable, Codable {
    /// The run's name, which is also that of its folder.
    public let runID: String
    /// The recipe's slug.
    public let recipe: String
    /// The task family's slug.
    public let task: String
    /// The file that the problems are from; nil for a task that comes with Autodidact.
    public let taskFile: TaskFile?
    /// The file of the user's preferences; nil if none were given.
    public let preferences: GivenFile?
    /// The model as it was named.
    public let model: String
    /// The exact hub files of the model; nil for a local folder or a remote model.
    public let modelSource: ModelSource?
    /// The run whose incumbent this run took as its base; nil if it began with the model itself.
    public var parentRun: String?
    /// How the rows of its files were read; nil for a run of an earlier release, which turned each row into one user message.
    public var rows: RowUse?
    /// Facts about the task that weaken any result on it; nil if none is known.
    public internal(set) var caveats: [String]?

    /// The parts of rows that reach the model.
    public enum RowUse: String, Sendable, Hashable, Codable {
        /// Each message, in a turn of its own.
        case messages
        /// The same, and some rows offer tools.
        case messagesAndTools = "messages-and-tools"
    }

    /// The run's seed.
    public let seed: UInt64
    /// The resolved settings tree, as JSON with sorted keys; reloads to itself.
    public internal(set) var settings: String
    /// Versions that decide results: engine, gate, verifier, toolchain.
    public internal(set) var versions: [String: String]
    /// When the run was created; a label, never read by the loop.
    public let createdAt: Double
    /// Whether a gate decides; a run without one keeps every candidate, and is marked as ungated in all output.
    public let isGated: Bool
    /// The isolation of programs that the policy writes; nil if the run's tasks execute none.
    public let confinement: Confinement?

    /// Whether programs that the policy writes run without a sandbox; such a run is marked in all output.
    public var isUnconfined: Bool { confinement == Confinement.none }

    /// The model whose majority vote supplied the answers; such a run measures agreement with that model, and is marked in all output.
    public var votedBy: String? { taskFile?.votedBy }

    /// A manifest.
    public init(
        runID: String, recipe: String, task: String, taskFile: TaskFile? = nil, preferences: GivenFile? = nil, model: String,
        modelSource: ModelSource? = nil, seed: UInt64, settings: String, versions: [String: String], createdAt: Double,
        isGated: Bool = true,
        confinement: Confinement? = nil
    ) {
        self.runID = runID
        self.recipe = recipe
        self.task = task
        self.taskFile = taskFile
        self.preferences = preferences
        self.model = model
        self.modelSource = modelSource
        self.seed = seed
        self.settings = settings
        self.versions = versions
        self.createdAt = createdAt
        self.isGated = isGated
        self.confinement = confinement
    }

    /// Decodes a manifest of this or an earlier version; runs without the newer fields were gated and executed no programs.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            runID: try container.decode(String.self, forKey: .runID),
            recipe: try container.decode(String.self, forKey: .recipe),
            task: try container.decode(String.self, forKey: .task),
            taskFile: try container.decodeIfPresent(TaskFile.self, forKey: .taskFile),
            preferences: try container.decodeIfPresent(GivenFile.self, forKey: .preferences),
            model: try container.decode(String.self, forKey: .model),
            modelSource: try container.decodeIfPresent(ModelSource.self, forKey: .modelSource),
            seed: try container.decode(UInt64.self, forKey: .seed),
            settings: try container.decode(String.self, forKey: .settings),
            versions: try container.decode([String: String].self, forKey: .versions),
            createdAt: try container.decode(Double.self, forKey: .createdAt),
            isGated: try container.decodeIfPresent(Bool.self, forKey: .isGated) ?? true,
            confinement: try container.decodeIfPresent(Confinement.self, forKey: .confinement))
        parentRun = try container.decodeIfPresent(String.self, forKey: .parentRun)
        rows = try container.decodeIfPresent(RowUse.self, forKey: .rows)
        caveats = try container.decodeIfPresent([String].self, forKey: .caveats)
    }

    /// The name that pins the exact model that the run began with, even if the plain name now refers to a newer revision.
    public var exactModel: String { modelSource?.name ?? model }

    /// Whether the model is a URL: the weights of such a run are at a service, and the run stores only their names.
    public var isTrainedElsewhere: Bool { model.contains("://") }
}

/// The hub files of a run's model, identified precisely enough to fetch them again.
public struct ModelSource: Sendable, Hashable, Codable {
    /// `OWNER/NAME`.
    public let repository: String
    /// The commit of the repository.
    public let commit: String
    /// SHA-256 of each file of weights.
    public let weights: [String: String]

    /// The files of a commit.
    public init(repository: String, commit: String, weights: [String: String]) {
        (self.repository, self.commit, self.weights) = (repository, commit, weights)
    }

    /// The model's name with its commit, which opens the same files.
    public var name: String { "\(repository)@\(commit)" }
}

/// A phase of a run; every second of wall time belongs to exactly one.
public enum Phase: String, Sendable, Hashable, Codable, CaseIterable, CodingKeyRepresentable {
    /// Drawing problems and tokens for training.
    case sample
    /// Judging responses.
    case verify
    /// Selection, reference logprobs, gradients and optimiser steps.
    case train
    /// Held-out and sealed evaluation, sampling and judging included.
    case evaluate
    /// Snapshots and the run store.
    case write
}

/// The seconds spent in each phase, which are measured and therefore not reproducible.
public struct PhaseSeconds: Sendable, Hashable, Codable {
    /// Seconds of each phase that took any.
    public var seconds: [Phase: Double]

    /// Creates a breakdown, empty by default.
    public init(_ seconds: [Phase: Double] = [:]) {
        self.seconds = seconds
    }

    /// The sum over the phases.
    public var total: Double { Phase.allCases.reduce(0) { $0 + (seconds[$1] ?? 0) } }

    /// Seconds of one phase.
    public subscript(phase: Phase) -> Double {
        get { seconds[phase] ?? 0 }
        set { seconds[phase] = newValue }
    }

    /// Phase by phase sum.
    public static func + (left: PhaseSeconds, right: PhaseSeconds) -> PhaseSeconds {
        PhaseSeconds(left.seconds.merging(right.seconds, uniquingKeysWith: +))
    }

    /// The time spent between `right` and `left`, phase by phase.
    public static func - (left: PhaseSeconds, right: PhaseSeconds) -> PhaseSeconds {
        PhaseSeconds(Dictionary(uniqueKeysWithValues: Phase.allCases.map { ($0, left[$0] - right[$0]) }.filter { $0.1 > 0 }))
    }
}

/// The committed record of one generation.
public struct GenerationRecord: Sendable, Hashable, Codable {
    /// From 1 up.
    public let number: Int
    /// SHA-256 of the candidate's weights.
    public let candidateHash: String
    /// SHA-256 of the incumbent's weights after the decision.
    public let incumbentHash: String
    /// Episodes made for training.
    public let episodes: Int
    /// How many of those were correct.
    public let correct: Int
    /// How many could not be judged.
    public let unscorable: Int
    /// Tokens sampled for training.
    public let tokensSampled: Int
    /// Tokens that passed through the trainer.
    public let tokensTrained: Int
    /// The generation's metrics; their names are stable API (docs/METRICS.md).
    public let metrics: [String: Double]
    /// The candidate on the held-out problems.
    public let evaluation: EvaluationResult
    /// The gate's decision.
    public let decision: GateDecision
    /// The time spent in each phase.
    public let seconds: PhaseSeconds
    /// The alarms raised for signs of reward hacking or collapse.
    public let alarms: [Alarm]
    /// The pauses of promotion that remain in force after it.
    public let pauses: [AlarmPause]
    /// The second judge's audit of accepted episodes; nil if nothing was audited.
    public let audit: AuditResult?
    /// Base and incumbent as a new version of the verifier judged them before this generation; nil if the version stayed.
    public internal(set) var reevaluation: Reevaluation?

    /// A committed generation.
    public init(
        number: Int, candidateHash: String, incumbentHash: String, episodes: Int, correct: Int, unscorable: Int, tokensSampled: Int,
        tokensTrained: Int, metrics: [String: Double], evaluation: EvaluationResult, decision: GateDecision, seconds: PhaseSeconds,
        alarms: [Alarm] = [], pauses: [AlarmPause] = [], audit: AuditResult? = nil
    ) {
        self.number = number
        self.candidateHash = candidateHash
        self.incumbentHash = incumbentHash
        self.episodes = episodes
        self.correct = correct
        self.unscorable = unscorable
        self.tokensSampled = tokensSampled
        self.tokensTrained = tokensTrained
        self.metrics = metrics
        self.evaluation = evaluation
        self.decision = decision
        self.seconds = seconds
        self.alarms = alarms
        self.pauses = pauses
        self.audit = audit
    }

    /// Decodes a record of this or an earlier version, which may lack alarms, pauses and audits, and rejects impossible counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let episodes = try container.decodeCount(forKey: .episodes)
        self.init(
            number: try container.decodeCount(forKey: .number, in: 1...CountLimits.generations),
            candidateHash: try container.decode(String.self, forKey: .candidateHash),
            incumbentHash: try container.decode(String.self, forKey: .incumbentHash),
            episodes: episodes, correct: try container.decodeCount(forKey: .correct, in: 0...episodes),
            unscorable: try container.decodeCount(forKey: .unscorable, in: 0...episodes),
            tokensSampled: try container.decodeCount(forKey: .tokensSampled),
            tokensTrained: try container.decodeCount(forKey: .tokensTrained),
            metrics: try container.decode([String: Double].self, forKey: .metrics),
            evaluation: try container.decode(EvaluationResult.self, forKey: .evaluation),
            decision: try container.decode(GateDecision.self, forKey: .decision),
            seconds: try container.decode(PhaseSeconds.self, forKey: .seconds),
            alarms: try container.decodeIfPresent([Alarm].self, forKey: .alarms) ?? [],
            pauses: try container.decodeIfPresent([AlarmPause].self, forKey: .pauses) ?? [],
            audit: try container.decodeIfPresent(AuditResult.self, forKey: .audit))
        reevaluation = try container.decodeIfPresent(Reevaluation.self, forKey: .reevaluation)
    }
}

/// The held-out evaluations of base and incumbent, repeated because a run resumed with a new version of its verifier.
public struct Reevaluation: Sendable, Hashable, Codable {
    /// The version that judged until then.
    public let oldVerifier: String
    /// The version that judges from then on.
    public let newVerifier: String
    /// The generations that were committed by then.
    public let generations: Int
    /// The base under the new version.
    public let baseline: EvaluationResult
    /// The incumbent under the new version.
    public let incumbent: EvaluationResult

    /// The caveat that it puts on the run.
    public var caveat: String {
        "The verifier changed from \(oldVerifier) to \(newVerifier) after \(counted(generations, "generation")): base and incumbent were "
            + "measured anew, and held-out figures from before the change do not compare with later ones"
    }
}

/// The final result of a run: base and final incumbent on the sealed problems, which are read once.
public struct RunSummary: Sendable, Hashable, Codable {
    /// The base model on the sealed problems.
    public let before: EvaluationResult
    /// The final incumbent on the same problems.
    public let after: EvaluationResult
    /// Their paired comparison.
    public let comparison: PairedComparison
    /// Example episodes on sealed problems: the base's and the final incumbent's greedy responses, pairwise.
    public let examples: [ExamplePair]
    /// SHA-256 of the final incumbent's weights.
    public let weightsHash: String
    /// The time of the whole run by phase, including resumed parts.
    public let seconds: PhaseSeconds
    /// Wall seconds of the whole run, resumed parts included.
    public let wallSeconds: Double
    /// Facts that weaken the result, each a sentence without its full stop; nil if none is known.
    public internal(set) var caveats: [String]?

    /// A summary.
    public init(
        before: EvaluationResult, after: EvaluationResult, comparison: PairedComparison, examples: [ExamplePair], weightsHash: String,
        seconds: PhaseSeconds, wallSeconds: Double
    ) {
        self.before = before
        self.after = after
        self.comparison = comparison
        self.examples = examples
        self.weightsHash = weightsHash
        self.seconds = seconds
        self.wallSeconds = wallSeconds
    }
}

/// The greedy responses to one problem before and after a run.
public struct ExamplePair: Sendable, Hashable, Codable {
    /// The problem's prompt.
    public let prompt: String
    /// The base model's response.
    public let before: String
    /// The verdict on it.
    public let verdictBefore: Verdict
    /// The final incumbent's response.
    public let after: String
    /// The verdict on it.
    public let verdictAfter: Verdict

    /// A pair.
    public init(prompt: String, before: String, verdictBefore: Verdict, after: String, verdictAfter: Verdict) {
        self.prompt = prompt
        self.before = before
        self.verdictBefore = verdictBefore
        self.after = after
        self.verdictAfter = verdictAfter
    }
}

extension RunManifest {
    /// The adapter that the run trains; nil if it trains all weights.
    ///
    /// Unreadable settings give nil, because this only describes a run; resuming it parses the settings strictly.
    package var adapter: AdapterSettings? {
        struct Group: Decodable { let adapter: AdapterSettings }
        let group = try? JSONDecoder().decode(Group.self, from: Data(settings.utf8))
        return group.flatMap { $0.adapter.isUsed ? $0.adapter : nil }
    }
}

extension GenerationRecord {
    /// Whether it failed a safety check and was rolled back.
    ///
    /// Like any refused candidate it passes on neither weights nor optimiser state. In addition its episodes are excluded from pools, and
    /// its metrics serve as a baseline only if `isMeasure` allows it. In a run without a gate, nothing is quarantined.
    public var isQuarantined: Bool {
        decision.outcome == .rolledBack && decision.checks.contains { $0.stage == .safety && !$0.isPassed }
    }

    /// Whether its metrics may serve as the baseline for later generations, given the pauses in force before it.
    ///
    /// A refusal caused only by an older pause does not discredit the metrics, and without them the signal that the pause waits for could
    /// not be measured. They are not a baseline if a check of the generation itself failed, or if a pause's signal was not seen to be
    /// healthy in it, because the reward may then still be hacked.
    func isMeasure(after standing: [AlarmPause]) -> Bool {
        guard isQuarantined else { return true }
        let older = pauses.filter { $0.since < number }
        // Each older pause accounts for one failed check.
        guard decision.checks.count(where: { $0.stage == .safety && !$0.isPassed }) == older.count else { return false }
        return older.allSatisfy { pause in
            standing.contains { $0.alarm.name == pause.alarm.name && $0.healthy < pause.healthy }
        }
    }
}

/// The file that a run's problems came from, identified precisely enough to detect a change.
public struct TaskFile: Sendable, Hashable, Codable {
    /// Its absolute path.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String
    /// How responses are judged: the verifier as it is named on the command line.
    public let verifier: String
    /// The field that holds the prompt; nil if none was named.
    public let promptField: String?
    /// The field that holds the answer; nil if none was named.
    public let answerField: String?
    /// The field that holds the setup script for a query; nil if none was named.
    public let setupField: String?
    /// The rubric of a model judge; nil if there is no rubric or no model judge.
    public let rubric: TaskRubric?
    /// The field that holds the choices; nil if none was named.
    public let choicesField: String?
    /// The field that holds the level; nil if none was named.
    public let levelField: String?
    /// The model whose majority vote supplied the answers; nil if they are not known to be votes.
    public let votedBy: String?

    /// A file and how it was read.
    public init(
        path: String, contentHash: String, verifier: String, promptField: String? = nil, answerField: String? = nil,
        setupField: String? = nil, choicesField: String? = nil, levelField: String? = nil, rubric: TaskRubric? = nil, votedBy: String? = nil
    ) {
        self.path = path
        self.contentHash = contentHash
        self.verifier = verifier
        self.promptField = promptField
        self.answerField = answerField
        self.setupField = setupField
        self.choicesField = choicesField
        self.levelField = levelField
        self.rubric = rubric
        self.votedBy = votedBy
    }

    /// The options by which the command line names fields, for those that were named.
    public var fieldOptions: [(option: String, field: String)] {
        [
            ("--prompt-field", promptField), ("--answer-field", answerField), ("--setup-field", setupField),
            ("--choices-field", choicesField), ("--level-field", levelField),
        ].compactMap { option, field in field.map { (option, $0) } }
    }
}

/// An additional training file of a run, identified precisely enough to detect a change.
public struct GivenFile: Sendable, Hashable, Codable {
    /// Its absolute path.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String

    /// A file with its content's hash.
    public init(path: String, contentHash: String) { (self.path, self.contentHash) = (path, contentHash) }
}

/// The rubric by which a model judges responses.
public struct TaskRubric: Sendable, Hashable, Codable {
    /// The absolute path of the file that it was read from.
    public let path: String
    /// The file's text at that time, which the run keeps using.
    public let text: String

    /// A rubric with its file.
    public init(path: String, text: String) {
        (self.path, self.text) = (path, text)
    }
}
