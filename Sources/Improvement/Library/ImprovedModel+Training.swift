import Autodidact
public import Composition
import Foundation
public import Reports
public import RunStore

extension ImprovedModel {
    /// Learns from rows in memory within a time limit, as `autodidact improve` learns from a file, and returns the winner.
    ///
    /// ```swift
    /// let rows = [["text": "Where is my parcel?", "category": "delivery"], ["text": "I paid twice.", "category": "billing"]]
    /// let model = try await ImprovedModel.train(on: rows, seconds: 120) { $0.sure = 0.95 }
    /// ```
    ///
    /// If the task is cancelled, the result is the best model so far, which is untested. Without one, it throws `CancellationError`.
    ///
    /// - Parameters:
    ///   - rows: Structs or dictionaries, whose members are the columns.
    ///   - store: The store that records the improvement and its report; nil for a temporary one, which is removed with the model.
    ///   - configure: Sets further options, such as `fields` or `sure`.
    /// - Throws: `ModelError`.
    public nonisolated(nonsending) static func train(
        on rows: some Sequence<some Encodable>, seconds: Double = ImprovementRequest.defaultSeconds, in store: RunStore? = nil,
        environment: RunEnvironment = RunEnvironment(), configure: (inout ImprovementRequest) -> Void = { _ in }
    ) async throws -> ImprovedModel {
        try await Training(on: rows, seconds: seconds, in: store, environment: environment, configure: configure).model
    }

    /// An improvement that runs in the background, as a sequence of its events.
    ///
    /// ```swift
    /// let training = try ImprovedModel.Training(on: [["text": "I paid twice.", "category": "billing"]], seconds: 120)
    /// for await event in training {
    ///     if case .trial(let trial) = event, trial.value > 0.95 { training.stop() }
    /// }
    /// let model = try await training.model
    /// ```
    ///
    /// The sequence ends with the training, and is for one reader. Cancelling the task that reads it or awaits `model` stops the training.
    public struct Training: AsyncSequence, Sendable {
        /// A step of an improvement.
        public enum Event: Sendable {
            /// The rows were accepted, and the improvement has this id in its store.
            case began(id: String)
            /// A model was scored on the held-out rows.
            case trial(ImprovementResult.Trial)
            /// A stage of the language model has ended.
            case stage(ImprovementResult.Stage)
            /// A line for people, such as `autodidact improve` prints.
            case message(String)
        }

        /// The files that a program has handed over.
        struct Input: Sendable {
            let wording: LibraryWording
            /// The folder that holds them, if this library has written them.
            var scratch: ScratchFolder?
        }

        /// The receiver of the events of the improvement that this task runs.
        @TaskLocal static var observer: AsyncStream<Event>.Continuation?

        private let events: AsyncStream<Event>
        private let task: Task<ImprovedModel, any Error>

        /// Starts an improvement; the arguments are those of `train`.
        ///
        /// - Throws: `ModelError` if a row cannot be encoded. All later errors come from `model`.
        public init(
            on rows: some Sequence<some Encodable>, seconds: Double = ImprovementRequest.defaultSeconds, in store: RunStore? = nil,
            environment: RunEnvironment = RunEnvironment(), configure: (inout ImprovementRequest) -> Void = { _ in }
        ) throws {
            let file = try MemoryRows(rows, notify: environment.notify)
            var request = ImprovementRequest(file: file.path, seconds: seconds)
            configure(&request)
            guard request.file == file.path else {
                throw ModelError(.invalidArgument, "the rows take the place of `file`; leave it as it is", property: "file")
            }
            let input = Input(wording: LibraryWording(language: .swift, files: [file.path: "rows"]), scratch: file.folder)
            self.init(request, on: input, environment: environment) {
                try store ?? RunStore(folder: file.folder.url.appendingPathComponent("store"))
            }
        }

        /// Starts an improvement on files that are written already.
        init(_ request: ImprovementRequest, on input: Input, environment: RunEnvironment, store: @escaping @Sendable () throws -> RunStore)
        {
            let (events, observer) = AsyncStream.makeStream(of: Event.self)
            var reporting = environment
            reporting.notify = { [wording = input.wording] line in
                let message = wording.message(line).text
                environment.notify(message)
                observer.yield(.message(message))
            }
            let task = Task { [reporting] in
                defer { observer.finish() }
                do {
                    return try await Self.$observer.withValue(observer) {
                        try await Self.run(request, on: input, in: try store(), environment: reporting)
                    }
                } catch let error where !(error is CancellationError) {
                    throw input.wording.error(error)
                }
            }
            observer.onTermination = { if case .cancelled = $0 { task.cancel() } }
            self.events = events
            self.task = task
        }

        /// The winner, once the training has ended; after a stop, the best model so far, which is untested.
        ///
        /// - Throws: `ModelError`, or `CancellationError` if it was stopped before any model had learned.
        public var model: ImprovedModel {
            get async throws {
                try await withTaskCancellationHandler {
                    try await task.value
                } onCancel: {
                    task.cancel()
                }
            }
        }

        /// Stops the training soon; in a store of your own, `ImprovementRequest.resume` can continue it.
        public func stop() { task.cancel() }

        /// The events since the start.
        public func makeAsyncIterator() -> AsyncStream<Event>.Iterator { events.makeAsyncIterator() }

        private static func run(_ request: ImprovementRequest, on input: Input, in store: RunStore, environment: RunEnvironment)
            async throws -> ImprovedModel
        {
            try request.checkGivesImprovedModel(in: environment.with(store), for: input.wording.language)
            var id: String?
            var best: String
            do {
                best = try await request.run(in: store, environment: environment) {
                    id = $0
                    observer?.yield(.began(id: $0))
                }.id
            } catch is CancellationError {
                guard let id, let name = try bestSoFar(of: id, in: store) else { throw CancellationError() }
                best = name
            }
            // A task of its own is not cancelled with this one.
            return try await Task { [best] in
                try await open(best, in: store, environment: environment.with(store), trainedWith: input)
            }.value
        }

        /// The name of the best model of a stopped improvement; nil if it has neither a predictor nor a kept stage.
        private static func bestSoFar(of id: String, in store: RunStore) throws -> String? {
            let record = try ImprovementFolder(named: id, in: store).record()
            let stage = record.stages.last(where: \.summary.isPromoted)?.summary
            guard try store.winner(named: id) != nil else { return stage?.runID }
            guard let stage, let predicted = record.contest?.savedValue else { return id }
            // A gate may have read few rows, so the stage must lead by two of their largest possible standard errors.
            let lead = stage.scoreAfter - predicted
            return lead > 1 / Double(stage.n).squareRoot() ? stage.runID : id
        }
    }
}

extension ImprovementRequest {
    /// Refuses options whose result an `ImprovedModel` cannot hold, or whose paid answers would be lost with the temporary rows.
    fileprivate func checkGivesImprovedModel(in environment: RunEnvironment, for language: LibraryWording.Language) throws {
        let continuesPredictor = try from.flatMap { try environment.winner(named: $0, prefersRuns: true) } != nil
        let continued = try continuesPredictor ? nil : from.flatMap { try environment.result(named: $0, prefersRuns: true) }?.run?.manifest
        let objections: [(applies: Bool, flag: String, reason: String)] = [
            (ModelName.isRemote(model ?? ""), "--model", "the model must run on this machine"),
            (ModelName.isRemote(continued?.exactModel ?? ""), "--from", "the model must run on this machine"),
            (by == .notes || continued?.hasNotes == true, by == nil ? "--from" : "--by", "notes cannot be exported as a model"),
            (harness != nil, "--agent", "an ImprovedModel gives single responses, and plays no episodes"),
            (teacher != nil, "--teacher", "its answers are kept beside a file"),
            (ask != nil && answers == nil, "--ask", "without --answers, the labels are kept beside a file"),
        ]
        guard let objection = objections.first(where: \.applies) else { return }
        let other = language == .swift ? "an ImprovementRequest" : "'autodidact improve'"
        throw BadInput("\(objection.flag): \(objection.reason); write the rows to a file, and run \(other) on that")
    }
}
