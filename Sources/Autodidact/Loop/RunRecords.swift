import Texts

import struct Foundation.Data
import class Foundation.JSONDecoder

/// What a run was asked to do, resolved; written once, before any work.
public struct RunManifest: Sendable, Hashable, Codable {
    /// Names the run; also its folder's name.
    public let runID: String
    /// The recipe's slug.
    public let recipe: String
    /// The task family's slug.
    public let task: String
    /// The file that the problems are from; nil for a task that comes with Autodidact.
    public let taskFile: TaskFile?
    /// The file of the preferences that a user gave; nil where none were given.
    public let preferences: GivenFile?
    /// The model as it was named.
    public let model: String
    /// The files that it was, where they are from a hub; nil for a model that is a folder, or computes elsewhere.
    public let modelSource: ModelSource?
    /// The run whose incumbent this run took as its base; nil if it began with the model itself.
    public var parentRun: String?
    /// How the rows of its files were read; nil for a run of an earlier release, which made one user's message of each row.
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
    /// Whether a gate decides; a run without one keeps every candidate, and says so wherever it is shown.
    public let isGated: Bool
    /// What surrounds the programs that the policy writes; nil where the run's tasks run none.
    public let confinement: Confinement?

    /// Whether programs that the policy writes run without a sandbox; such a run says so wherever it is shown.
    public var isUnconfined: Bool { confinement == Confinement.none }

    /// The model whose majority vote the answers are; figures of such a run are agreement with it, and it says so wherever it is shown.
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

    /// A manifest as it was recorded, by this version or an earlier one, whose runs were all gated and ran no programs.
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

    /// What names the very model that the run began with, also where its name means a newer one by now.
    public var exactModel: String { modelSource?.name ?? model }

    /// Whether its model is an address: the weights of such a run are at a service, and the run has their names alone.
    public var isTrainedElsewhere: Bool { model.contains("://") }
}

/// The files of a hub that a run's model is, exactly enough to have the same again.
public struct ModelSource: Sendable, Hashable, Codable {
    /// `OWNER/NAME`.
    public let repository: String
    /// The commit that the files are of.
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

/// Where the time of a run goes: every second of wall time belongs to exactly one phase.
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

/// Seconds by phase: measured, so never part of what must be reproducible.
public struct PhaseSeconds: Sendable, Hashable, Codable {
    /// Seconds of each phase that took any.
    public var seconds: [Phase: Double]

    /// Nothing spent yet unless given.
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

    /// What was spent between `right` and `left`, phase by phase.
    public static func - (left: PhaseSeconds, right: PhaseSeconds) -> PhaseSeconds {
        PhaseSeconds(Dictionary(uniqueKeysWithValues: Phase.allCases.map { ($0, left[$0] - right[$0]) }.filter { $0.1 > 0 }))
    }
}

/// One turn of the loop, as committed.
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
    /// Named figures of the generation; the names are stable API (docs/METRICS.md).
    public let metrics: [String: Double]
    /// The candidate on the held-out problems.
    public let evaluation: EvaluationResult
    /// What the gate decided.
    public let decision: GateDecision
    /// Where the time went.
    public let seconds: PhaseSeconds
    /// What looks like hacking or collapse.
    public let alarms: [Alarm]
    /// The pauses of promotion that go on after it.
    public let pauses: [AlarmPause]
    /// What a second judge said of accepted episodes; nil where nothing was audited.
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

    /// A generation as it was recorded, by this version or an earlier one, which had neither alarms nor audits, or no pauses; counts that
    /// no run can have are refused.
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

/// Base and incumbent on the held-out problems, measured again because a run went on under a new version of its verifier.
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

/// The end of a run: base and final incumbent on the sealed problems, read once.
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
    /// Where the time of the whole run went, resumed parts included.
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

/// The same problem answered greedily before and after a run.
public struct ExamplePair: Sendable, Hashable, Codable {
    /// What was asked.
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
    /// The adapter that the run trains; nil where it trains all weights.
    ///
    /// Settings that cannot be read name none: this describes a run, and whatever goes on with it reads them strictly.
    package var adapter: AdapterSettings? {
        struct Group: Decodable { let adapter: AdapterSettings }
        let group = try? JSONDecoder().decode(Group.self, from: Data(settings.utf8))
        return group.flatMap { $0.adapter.isUsed ? $0.adapter : nil }
    }
}

extension GenerationRecord {
    /// Whether it failed a question of safety and was rolled back.
    ///
    /// Then later generations inherit nothing of it: neither weights nor optimiser, as of every candidate that is rolled back, nor its
    /// episodes in a pool; its figures as a measure only by `isMeasure`. What a run without a gate keeps is never quarantined.
    public var isQuarantined: Bool {
        decision.outcome == .rolledBack && decision.checks.contains { $0.stage == .safety && !$0.isPassed }
    }

    /// Whether the figures of later generations may be held against its own, given the pauses that stood before it.
    ///
    /// A refusal by an older pause alone says nothing against them, and without them the signal that the pause waits for could not be
    /// read. They are no measure where a question about the generation itself failed, or where the signal of a pause was not seen healthy
    /// in it, as they may then be hacked still.
    func isMeasure(after standing: [AlarmPause]) -> Bool {
        guard isQuarantined else { return true }
        let older = pauses.filter { $0.since < number }
        // Each of them has failed one question.
        guard decision.checks.count(where: { $0.stage == .safety && !$0.isPassed }) == older.count else { return false }
        return older.allSatisfy { pause in
            standing.contains { $0.alarm.name == pause.alarm.name && $0.healthy < pause.healthy }
        }
    }
}

/// The file that a run's problems came from, exactly enough to tell whether it is still the same.
public struct TaskFile: Sendable, Hashable, Codable {
    /// Where it was, from any working directory.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String
    /// How responses are judged: the verifier as it is named on the command line.
    public let verifier: String
    /// The field that holds the prompt; nil where none was named.
    public let promptField: String?
    /// The field that holds the answer; nil where none was named.
    public let answerField: String?
    /// The field that holds the script before a query; nil where none was named.
    public let setupField: String?
    /// What a model judges by; nil where it was given none, or no model judges.
    public let rubric: TaskRubric?
    /// The field that holds the choices; nil where none was named.
    public let choicesField: String?
    /// The field that holds the level; nil where none was named.
    public let levelField: String?
    /// The model whose majority vote the answers are; nil where they are not known to be votes.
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

/// A file that a run learns from beside its task, exactly enough to tell whether it is still the same.
public struct GivenFile: Sendable, Hashable, Codable {
    /// Where it was, from any working directory.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String

    /// A file with its content's hash.
    public init(path: String, contentHash: String) { (self.path, self.contentHash) = (path, contentHash) }
}

/// What makes a response correct, for a model that judges.
public struct TaskRubric: Sendable, Hashable, Codable {
    /// The file that it was read from, from any working directory.
    public let path: String
    /// What it said then: a run keeps to it.
    public let text: String

    /// A rubric with its file.
    public init(path: String, text: String) {
        (self.path, self.text) = (path, text)
    }
}
