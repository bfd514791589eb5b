import Autodidact
import Composition
import Embeddings
import Improvement
import LanguageModel
import Remote
import RunStore
import Serving
import TaskLibrary
import Tensors
import Texts

extension ServeRequest {
    /// Serves the source's sure answers, and relays all other requests to the fallback.
    func serve<Result: Sendable>(
        before fallback: String, options: ServerOptions, environment: RunEnvironment,
        while work: @escaping @Sendable (RunningServer) async throws -> Result, store openStore: () throws -> RunStore
    ) async throws -> Result {
        guard ModelName.isRemote(fallback), case .endpoint(let address) = try ModelName(fallback, on: try environment.shelf()) else {
            throw BadInput("--fallback: '\(fallback.shown)' is not a model behind an API; write openai+URL#MODEL")
        }
        let result = try resultBeforeFallback()
        try learning?.checkTakeover(judgeKeyFile: environment.judgeKeyFile)
        let endpoint = try ServedEndpoint(address, conversation: ConversationFormat.automatic, for: self, environment: environment)
        let environment = endpoint.hidingKey(in: environment)
        var options = options
        // A model on words is only for the rounds.
        if learning == nil || embeddings != HashedWordEncoder.name { try await addEncoder(to: &options, environment: environment) }
        return try await ProgramHost.with(.sandbox, in: environment) { [options] host in
            var given: LocalModel?
            if let result { given = try await LocalModel(named: result, host: host) }
            let connection = FallbackConnection(to: endpoint, in: host, waiting: limits.waiting)
            let mayHaveModel = try given != nil || LocalModels.hasServed(in: openStore().folder)
            return try await connection.during(survivesOutage: mayHaveModel) { [given] in
                func listen(_ cascade: Cascade, first model: SureModel?, sure: Double?, journal: LiveJournal?) async throws -> Result {
                    var options = options
                    options.cascade = cascade
                    // An application that is pointed at the server keeps the name of its model.
                    var running = RunningServer(
                        model: name ?? address.model, waiting: limits.waiting, embeddings: options.encoder?.name, notes: nil,
                        access: journal == nil ? nil : accessRules(upstream: address.url))
                    running.conversation = endpoint.conversation
                    running.sequences = endpoint.settings.connections
                    running.upstream = address.description
                    running.winner = model?.name
                    running.sure = sure
                    let clock = environment.world.clock
                    let served = ServedModelName(
                        running.model, longName: name == nil ? given?.model.card.improvement : nil, fingerprint: nil,
                        created: Int(clock.secondsSince1970()))
                    return try await self.listen(
                        from: .relay { try connection.calls() }, as: served, running: running, journal: journal,
                        options: options, clock: clock, while: work)
                }
                guard let learning else {
                    let cascade = Cascade(tell: environment.notify)
                    cascade.serve(try given.map { try $0.served(as: $0.model.identifier, waiting: limits.waiting, host: host) })
                    return try await listen(cascade, first: given?.model, sure: given?.model.accuracy, journal: nil)
                }
                let (server, models) = try await LearningServer.takingOver(
                    address, for: self, learning: learning, given: given, encoder: options.encoder, host: host, runs: try openStore())
                return try await server.during {
                    let keeping = Task { try await models.keepHistory() }
                    defer { keeping.cancel() }
                    let result = try await listen(
                        models.cascade, first: models.current.model?.model, sure: models.sure, journal: server.journal)
                    try models.saveHistory()
                    return result
                }
            }
        }
    }

    /// The name of the source; nil if that is the fallback itself, so that a server that learns starts from nothing.
    ///
    /// - Throws: `BadInput` for an option under which the answers would not be those that were certified.
    private func resultBeforeFallback() throws(BadInput) -> String? {
        let result: String
        var changesWeights = !adapters.isEmpty
        switch source {
        case .model(let name, let adapter, _):
            result = name
            changesWeights = changesWeights || adapter != nil
        case .run(let name), .runOrModel(let name): result = name
        }
        let given: KeyValuePairs<String, Bool> = [
            "--solver": solver != nil, "--attempts": attempts != AttemptRequest(), "--notes": notes != nil,
            "--conversation": conversation != nil, "--adapter": changesWeights, "--precision": precision != nil,
            "--weights": uses8BitWeights || uses8BitEncoders, "--context": limits.context != nil, "--sequences": limits.sequences != nil,
        ]
        guard let option = given.first(where: { $0.value })?.key else { return learning != nil && result == fallback ? nil : result }
        throw BadInput("--fallback serves the answers that were certified, and \(option) would change them; leave one of them out")
    }
}

extension LearningRequest {
    /// The default of `window` in front of a fallback, whose rounds learn from scratch.
    package static let takeoverWindow = 20_000

    /// Refuses the settings of other ways of learning.
    fileprivate func checkTakeover(judgeKeyFile: String?) throws(BadInput) {
        let given: KeyValuePairs<String, Bool> = [
            "--task": task.name != nil, "--retain": !retain.isEmpty, "--learn-set": !settings.isEmpty, "--learn-by": method != nil,
            "--learn-calls": calls != nil, "--unsafe-exec": isUnconfined,
        ]
        guard let option = given.first(where: { $0.value })?.key ?? task.firstGiven(judgeKeyFile: judgeKeyFile) else { return }
        throw BadInput("\(option) would have no effect: with --fallback, the server learns the fallback's answers")
    }
}
