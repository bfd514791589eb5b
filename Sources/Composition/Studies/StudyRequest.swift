import Autodidact
import Backends
import LanguageModel
import Reports
public import Systems
import Tensors

/// Studies that compare published systems with their baselines: the arguments of `autodidact study`.
///
/// ```swift
/// let records = try await StudyRequest(["grpo"], scale: .quick).run(in: AtlasFolder(output: "my-atlas"))
/// print(records[0].slug, records[0].verdict)
/// ```
public struct StudyRequest: Sendable, Hashable, Codable {
    /// The slugs of the studies, from `StudyCatalogue`.
    public var names: [String]
    /// The number of seeds; nil for each study's own number or stopping rule.
    public var seeds: Int?
    /// The full study, or a smoke test of a few seconds.
    public var scale: StudyScale
    /// The local model from which every arm starts; nil for each study's own, usually `seedling`.
    public var model: String?

    /// A request.
    public init(_ names: [String], seeds: Int? = nil, scale: StudyScale = .full, model: String? = nil) {
        (self.names, self.seeds, self.scale, self.model) = (names, seeds, scale, model)
    }

    /// Runs the studies one after another.
    ///
    /// - Parameters:
    ///   - atlas: Receives the records and a new page. It also keeps finished cells, so that an interrupted study resumes. If it is nil,
    ///     nothing is written.
    ///   - events: Gets the progress of each study.
    /// - Throws: `BadInput`, `UnknownStudy`, or the errors of `StudyRunner.run`.
    public func run(
        in atlas: AtlasFolder? = nil, environment: RunEnvironment = RunEnvironment(),
        events: @escaping @Sendable (StudyCard, StudyEvent) -> Void = { _, _ in }
    ) async throws -> [StudyRecord] {
        try validate()
        var (records, policies) = ([StudyRecord](), [String: EmbeddedPolicy]())
        func open(_ name: String) async throws -> EmbeddedPolicy {
            try OpenedModel(name, on: try await environment.shelf(with: [name]))
                .policy(environment.cores, conversation: ConversationFormat.automatic)
        }
        for var study in try studies() {
            if let paired = study as? PeerStudy { study = paired.with(peer: try await open(paired.peerModel)) }
            let name = model ?? study.baseModel ?? RunRequest.defaultModel
            let policy = if let known = policies[name] { known } else { try await open(name) }
            policies[name] = policy
            let card = study.card
            let ownRule = scale.pick(card.stoppingRule, quick: StoppingRule(seeds: scale.fewestSeeds))
            let rule = seeds.map { StoppingRule(seeds: $0) } ?? ownRule
            let runner = StudyRunner(
                policy: policy, versions: try Versions.ofStudies(), clock: environment.world.clock, cores: environment.cores.count
            ) { events(card, $0) }
            if scale == .full { environment.notify(powerNote(on: study, seeds: rule.maximumSeeds, earlier: atlas?.earlier(study))) }
            let record = try await runner.run(
                study, by: rule, scale: scale, cells: atlas?.cells(of: study), command: command(for: study))
            try atlas?.keep(record, of: study)
            records.append(record)
        }
        _ = try atlas?.writePage()
        return records
    }

    /// Refuses a number of seeds that is out of range, and a study that is named twice.
    package func validate() throws(BadInput) {
        let fewest = scale.fewestSeeds
        if let seeds, seeds < fewest || seeds > CountLimits.samples {
            let range = "from \(fewest)\(scale == .quick ? "" : " (with --quick from 2)") up to \(CountLimits.samples)"
            throw BadInput("--seeds is \(seeds); allowed: \(range)")
        }
        if Set(names).count != names.count { throw BadInput("a study is named twice") }
    }

    /// The named studies.
    package func studies() throws(UnknownStudy) -> [any Study] {
        var studies: [any Study] = []
        for name in names { studies.append(try StudyCatalogue.study(named: name)) }
        return studies
    }

    /// States the minimum detectable effect before the run, so that a null result is not taken for the absence of an effect.
    private func powerNote(on study: any Study, seeds: Int, earlier: StudyRecord?) -> String {
        let slug = study.card.slug
        let measured = PlainWords.measures(in: study.card.quantity.measurement)
        guard let effect = study.smallestEffect(seeds: seeds, earlier: earlier) else {
            return "\(slug): how small a difference it can show is known after its first run"
        }
        return "\(slug): \(counted(seeds, "seed")) can show differences in \(measured) from about \(Figures.plain(effect, digits: 2))"
    }

    /// The command that reproduces a study's record.
    private func command(for study: any Study) -> String {
        let seeds = seeds.map { " --seeds \($0)" } ?? ""
        let model = CommandPlaces.option("--model", model == study.baseModel ?? RunRequest.defaultModel ? nil : model)
        return "autodidact study \(study.card.slug)\(seeds)\(scale == .quick ? " --quick" : "")\(model)"
    }
}

extension Study {
    /// The minimum detectable effect with so many seeds, from the study's earlier run or else from its task's known variance.
    package func smallestEffect(seeds: Int, earlier: StudyRecord?) -> Double? {
        earlier.flatMap { $0.scale == .full ? $0.smallestEffect(seeds: seeds) : nil } ?? smallestEffect(seeds: seeds)
    }
}
