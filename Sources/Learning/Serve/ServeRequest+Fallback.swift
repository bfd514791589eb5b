import Autodidact
import Composition
import Improvement
import LanguageModel
import Remote
import Serving
import TaskLibrary
import Tensors
import Texts

extension ServeRequest {
    /// Serves the source's sure answers, and relays all other requests to the fallback.
    func serve<Result: Sendable>(
        before fallback: String, options: ServerOptions, environment: RunEnvironment,
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        guard ModelName.isRemote(fallback), case .endpoint(let address) = try ModelName(fallback, on: try environment.shelf()) else {
            throw BadInput("--fallback: '\(fallback.shown)' is not a model behind an API; write openai+URL#MODEL")
        }
        let result = try resultBeforeFallback()
        let endpoint = try ServedEndpoint(address, conversation: ConversationFormat.automatic, for: self, environment: environment)
        let environment = endpoint.hidingKey(in: environment)
        var options = options
        try await addEncoder(to: &options, environment: environment)
        return try await ProgramHost.with(.sandbox, in: environment) { [options] host in
            let model = try await SureModel(named: result, host: host)
            var options = options
            options.cascade = Cascade(try model.served(waiting: limits.waiting, host: host), tell: environment.notify)
            return try await endpoint.connected(in: host, waiting: limits.waiting) { [options] connection in
                // An application that is pointed at the server keeps the name of its model.
                var running = RunningServer(
                    model: name ?? address.model, waiting: limits.waiting, embeddings: options.encoder?.name, notes: nil, access: nil)
                running.conversation = endpoint.conversation
                running.sequences = endpoint.settings.connections
                running.upstream = address.description
                running.winner = model.name
                running.sure = model.accuracy
                let clock = environment.world.clock
                let served = ServedModelName(
                    running.model, longName: name == nil ? model.card.improvement : nil, fingerprint: nil,
                    created: Int(clock.secondsSince1970()))
                return try await listen(
                    from: .relay { RelayedCalls(through: connection.relay) }, as: served, running: running, journal: nil, options: options,
                    clock: clock, while: work)
            }
        }
    }

    /// The name of the source.
    ///
    /// - Throws: `BadInput` for an option under which the answers would not be those that were certified.
    private func resultBeforeFallback() throws(BadInput) -> String {
        let result: String
        var changesWeights = !adapters.isEmpty
        switch source {
        case .model(let name, let adapter, _):
            result = name
            changesWeights = changesWeights || adapter != nil
        case .run(let name), .runOrModel(let name): result = name
        }
        let given: KeyValuePairs<String, Bool> = [
            "--learn": learning != nil, "--solver": solver != nil, "--attempts": attempts != AttemptRequest(), "--notes": notes != nil,
            "--conversation": conversation != nil, "--adapter": changesWeights, "--precision": precision != nil,
            "--weights": uses8BitWeights, "--context": limits.context != nil, "--sequences": limits.sequences != nil,
        ]
        guard let option = given.first(where: { $0.value })?.key else { return result }
        throw BadInput("--fallback serves the answers that were certified, and \(option) would change them; leave one of them out")
    }
}

extension SureModel {
    /// The model for a server that queues at most `waiting` questions.
    ///
    /// - Throws: `BadInput` if two answers can be compared only by a database, tests or the user's own verifier.
    fileprivate func served(waiting: Int, host: ProgramHost) throws -> Cascade.Model {
        let job = card.job
        guard job.verifier == nil, job.kind != .queries, job.kind != .programs else {
            throw BadInput(
                "--fallback audits answers by comparing them with the API's, and verifier \(job.verifierName.shown) cannot "
                    + "compare two answers by itself; use the column 'sure' of 'autodidact apply'")
        }
        let verifier = try host.verifier(of: job.kind, database: nil)
        let answers = ServedPredictor(labels: [], waiting: waiting) { questions in
            try await self.answers(to: questions).map { answer in
                var prediction = ServedPrediction(
                    response: answer.response, confidence: answer.confidence, probabilities: [], isInputTruncated: false)
                prediction.isSure = answer.isSure
                return prediction
            }
        }
        if job.isLog != true {
            host.environment.notify("note: the promise is about your own answers and not the fallback's, so no answer is audited")
        }
        return Cascade.Model(accuracy: accuracy, isAudited: job.isLog == true, answers: answers) {
            [instruction = card.instruction] request in
            job.question(in: request, instruction: instruction)
        } agrees: { response, reply, question in
            await job.agrees(response, with: reply, to: question, by: verifier)
        }
    }
}
