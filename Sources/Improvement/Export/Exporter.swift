import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Predictors
import Remote
import Reports
import RunStore
import TaskLibrary
import Texts

/// An export under way: it writes every output under a hidden name, and gives them their names when all are whole.
struct Exporter {
    private let request: ExportRequest
    private let store: RunStore
    private let environment: RunEnvironment
    private let shelf: ModelShelf
    private let run: RunOverview
    /// The improvement that the run is a stage of.
    private let improvement: ImprovementRecord?
    /// The way in which the incumbent answers rows; nil for a built-in task and for a companion.
    private let card: JobCard?
    /// The predictor that is written beside the model; nil unless a finished improvement was named that has one.
    private let winner: Winner?
    /// The companion that is written in place of the incumbent.
    private let companion: Companion?
    private let episodes: StagedOutput?
    private let adapter: StagedOutput?
    private let model: StagedOutput?
    private let gguf: StagedOutput?
    private let notes: StagedOutput?
    private let problems: StagedOutput?
    private let onnx: ONNXOutput?
    private let tensorBoard: TensorBoardFolder?

    /// Finds the run, and refuses paths that cannot be written.
    init(_ request: ExportRequest, winner: Winner?, onnx: ONNXOutput?, in store: RunStore, environment: RunEnvironment) throws {
        (self.request, self.store, self.environment, shelf) = (request, store, environment, try environment.shelf())
        self.onnx = onnx
        episodes = try request.episodes.map { try Self.file($0, for: "--episodes", companion: "provenance.jsonl") }
        gguf = try request.gguf.map { try Self.file($0, for: "--gguf", companion: "Modelfile") }
        model = try request.model.map { try StagedOutput(try OutputPath.newFolder($0, for: "--model")) }
        adapter = try request.adapter.map { try StagedOutput(try OutputPath.newFolder($0, for: "--adapter")) }
        notes = try request.notes.map { try StagedOutput(try OutputPath.newFile($0, for: "--notes")) }
        problems = try request.problems.map { try StagedOutput(try OutputPath.newFile($0, for: "--problems")) }
        tensorBoard = try request.tensorBoard.map { try TensorBoardFolder($0, clock: environment.world.clock) }
        let run = try store.result(named: request.run)
        (self.run, companion) = (run, try request.role.map { try store.companion($0, of: run) })
        improvement = try ImprovementFolder.record(ofRun: run.manifest, in: store)
        card = try request.role == nil ? TrainedResult.stored(run, store).card() : nil
        self.winner = winner?.runID == nil ? nil : winner
    }

    func export() async throws -> ExportSummary {
        if run.state != .finished {
            environment.notify(
                "note: run \(run.id) is not finished; this export is its state after \(counted(run.generations, "generation"))")
        }
        let (needsModel, needsWeights) = (model != nil || gguf != nil, model != nil || gguf != nil || adapter != nil)
        try run.manifest.noteGuessedSystemMessages(to: environment.notify)
        if adapter != nil || gguf != nil || episodes != nil { try environment.noteWinner(of: request.run, prefersRuns: true) }
        var summary = ExportSummary(run)
        summary.improvement = card?.improvement
        if run.manifest.hasNotes && (needsWeights || episodes != nil) {
            throw BadInput("run \(run.id) wrote notes, and has neither weights nor episodes; export it with --notes FILE")
        }
        if let notes {
            // Training that followed notes has them as its instruction.
            var notebook = try store.notebook(of: run.manifest.hasNotes ? run.id : improvement?.runWithNotes ?? run.id)
            if let card { notebook.describe(card.job) }
            try SystemDisk().writeAtomically(Data(notebook.text.utf8), to: notes.url)
            (summary.notes, summary.notesSummary) = (notes.destination.path, notebook.summary)
            if case let examples = notebook.notes(of: .example).count, examples > 0 {
                environment.notify(
                    "note: the notes hold \(counted(examples, "example")) from your rows, word for word; share them as you would the rows")
            }
        }
        if let problems {
            let stages = (improvement?.stages ?? []).map(\.summary)
            // The last stage of an improvement is often a refused one, whose problems count only if its own id names it.
            let sources = stages.keptRuns(upTo: run.id, evenIfRefused: request.run != "last") ?? [run.id]
            let file = try WrittenProblemFile(of: run, from: sources.filter(Set(try store.allRunIDs()).contains), in: store)
            try SystemDisk().writeAtomically(file.data, to: problems.url)
            (summary.problems, summary.problemCount) = (problems.destination.path, file.count)
        }
        if let plugin = try run.manifest.modelPlugin() {
            guard adapter == nil, gguf == nil, episodes == nil, companion == nil, request.service == nil, request.settings.isEmpty else {
                throw BadInput("run \(run.id) trained a model of numbers; export it with --model DIR alone")
            }
            if let model {
                let (disk, record) = (SystemDisk(), try WeightsRecord(of: run, in: store))
                try disk.createDirectory(model.url)
                try disk.writeAtomically(Data(try store.weights(of: run.id)), to: model.url.appendingPathComponent(plugin.fileName))
                try record.describe(.model, in: model.url)
                try TrainedResult.stored(run, store).describe(in: model.url, card: card)
                (summary.model, summary.isBase) = (model.destination.path, record.isBase)
            }
        } else if needsWeights || episodes != nil {
            let owner = try run.manifest.owning(companion)
            try await shelf.fetch([owner.exactModel, episodes == nil ? nil : run.manifest.exactModel], environment: environment)
            let source = try TrainingSource(
                of: owner, service: request.service, settings: request.settings, isAsked: needsWeights, environment: environment)
            let tokenizer = source?.settings.tokenizer ?? ""
            // The episodes come first: their content may cause a refusal.
            summary.data = try episodes.map { try writeEpisodes(to: $0, tokenizer: owner.model == run.manifest.model ? tokenizer : "") }
            if needsWeights, let source {
                try await FetchedWeights.with(
                    run, companion: companion, in: store, from: source, merged: needsModel, notify: environment.notify
                ) {
                    try await write($0, tokenizer: tokenizer, noting: &summary)
                }
            } else if needsWeights, let foreign = try ForeignWeights.model(of: owner, on: shelf) {
                if gguf != nil { throw BadInput("--gguf: the engine cannot run the architecture of run \(run.id); use --model") }
                let weights = try await ForeignWeights(of: run, companion: companion, on: foreign, in: store, environment: environment)
                try await write(weights, tokenizer: tokenizer, noting: &summary)
            } else if needsWeights {
                try await write(
                    try StoredWeights(of: run, companion: companion, in: store, on: shelf), tokenizer: tokenizer, noting: &summary)
            }
        } else if request.service != nil || !request.settings.isEmpty || environment.keyFile != nil {
            throw BadInput("--service, --set and --api-key-file would have no effect: this export reads the store alone")
        }
        let converted = try onnx?.write(environment: environment)
        if let model, let winner {
            let predictor = try converted ?? winner.predictor(cores: environment.cores)
            try winner.export(predictor, to: model.url)
            summary.winner = predictor.name
        }
        summary.onnx = onnx?.staged.destination.path
        try Task.checkCancellation()
        summary.tensorBoard = try tensorBoard.map { try StoredFigures(of: run, in: store, stageOf: improvement).write(to: $0).path }
        try StagedOutput.commit([episodes, adapter, model, gguf, notes, problems, onnx?.staged].compactMap(\.self))
        return summary
    }

    /// A new file with a companion whose name ends in another extension.
    private static func file(_ path: String, for option: String, companion ending: String) throws -> StagedOutput {
        let url = try OutputPath.newFile(path, for: option), companion = url.deletingPathExtension().appendingPathExtension(ending)
        // This removes a companion that a killed export has left, so it comes before the check.
        let output = try StagedOutput(url, companion: companion)
        _ = try OutputPath.newFile(companion.path, for: "\(option), the file beside it")
        return output
    }

    private func writeEpisodes(to output: StagedOutput, tokenizer: String) throws -> ExportSummary.Episodes {
        guard let staged = output.companion, let provenance = output.companionDestination else {
            preconditionFailure("episodes are written with their provenance")
        }
        let form = request.form ?? .kto, conversation = try RunConversation(of: run.manifest, on: shelf, tokenizer: tokenizer)
        let count = try store.exportEpisodes(
            of: run.id, as: form, unique: request.isUnique, reading: conversation, to: output.url, provenance: staged)
        return ExportSummary.Episodes(form, count, asking: conversation, file: output.destination.path, provenance: provenance.path)
    }

    private func write(_ weights: some IncumbentWeights, tokenizer: String, noting summary: inout ExportSummary) async throws {
        if adapter != nil, !weights.isAdapter {
            throw BadInput("--adapter: run \(run.id) trained all weights and has no adapter; export them with --model")
        }
        let record = try WeightsRecord(of: run, in: store)
        let usage = try MeasuredUsage(
            of: try run.manifest.owning(companion), in: store, stageOf: improvement, base: weights.base, on: shelf, tokenizer: tokenizer)
        let result = self.card?.isTested == true ? improvement?.result : nil
        let judge = try JudgeCard(of: run, companion: companion, in: store)
        var card = self.card
        if usage.summary.templateFault != nil { card?.conversation = usage.summary.conversation }
        func describe(_ kind: RunCard.Kind, in folder: URL) throws {
            if let companion {
                try record.describe(companion, as: kind, in: folder)
            } else {
                let pointer = winner != nil && kind == .model ? "\n\n" + Winner.cardSection : ""
                try record.describe(
                    kind, in: folder, job: improvement?.header, testedBy: result, adding: usage.cardSection(of: kind) + pointer)
            }
            try TrainedResult.stored(run, store).describe(in: folder, card: card)
            try judge?.write(in: folder)
        }
        summary.judge = judge
        (summary.isBase, summary.usage, summary.companion) = companion == nil ? (record.isBase, usage.summary, nil) : (nil, nil, companion)
        if try !run.manifest.recordedInstruction.isEmpty, companion == nil {
            summary.instructionInTemplate = usage.summary.templateFault == nil
        }
        if let adapter {
            try await weights.saveAdapter(to: adapter.url)
            try usage.metadata?.saveTokenizerAndGeneration(to: adapter.url)
            try usage.foreign?.saveTokenizerAndGeneration(to: adapter.url)
            try describe(.adapter, in: adapter.url)
            summary.adapter = adapter.destination.path
        }
        guard model != nil || gguf != nil else { return }
        if let model, let foreign = weights as? ForeignWeights {
            if judge == nil, let untested = card, !untested.isTested, !untested.isPlayed {
                card = try await calibrated(untested, by: foreign.policy)
            }
            try await foreign.saveModel(to: model.url)
            try usage.foreign?.saveTokenizerAndGeneration(to: model.url)
            try describe(.model, in: model.url)
            summary.model = model.destination.path
            return
        }
        guard let base = weights.base, let metadata = usage.metadata, let conversation = usage.conversation else {
            preconditionFailure("the base model was read for this export")
        }
        let (transformer, learned) = (base.directory.transformer, try weights.readAdapter())
        if judge == nil, let untested = card, !untested.isTested, !untested.isPlayed {
            let policy = EmbeddedPolicy(
                base.directory, name: run.id, conversation: conversation, adapter: learned, cores: environment.cores)
            await policy.setGreedyPenalty(untested.frequencyPenalty)
            card = try await calibrated(untested, by: policy)
        }
        func mergeAndSave() throws {
            learned?.merge(into: transformer)
            guard let model else { return }
            try metadata.save(with: transformer, to: model.url)
            try describe(.model, in: model.url)
        }
        summary.model = model?.destination.path
        guard let gguf, let modelfile = gguf.companion else { return try mergeAndSave() }
        if let fault = usage.summary.templateFault {
            throw BadInput("--gguf: a GGUF file needs a chat template, and \(fault); use --model")
        }
        let (conversion, precision) = (try GGUFConversion(metadata), request.precision ?? .q8_0)
        let check = try await ProgramHost.with(in: environment) { host in
            let problems = try await CheckProblems(of: run.manifest, in: store, maximumTokens: usage.summary.maximumTokens, host: host)
            // Before the adapter is merged, so that these are the very weights that the run measured.
            let reference = try await ReferenceAnswers(of: base.directory, adapter: learned, asked: conversation, on: problems, environment)
            try mergeAndSave()
            try conversion.write(
                transformer, named: gguf.destination.deletingPathExtension().lastPathComponent, precision: precision,
                texts: try TrainedResult.stored(run, store).metadata(card: card), to: gguf.url)
            return try await reference.compared(withFile: gguf.url, named: gguf.destination.path)
        }
        let ollama = Modelfile(for: conversion, fileName: gguf.destination.lastPathComponent)
        let marks = run.manifest.retracts(isBase: record.isBase) ? [RetractionCard.caveat] : []
        let caveats = (run.caveats + marks).map { "# Caveat: \($0.collapsingSpace).\n" }.joined()
        try SystemDisk().writeAtomically(Data((ollama.text + caveats).utf8), to: modelfile)
        summary.gguf = ExportSummary.GGUF(
            file: gguf.destination.path, modelfile: gguf.companionDestination?.path ?? "", type: precision.name,
            modelfileHasTemplate: ollama.hasTemplate, check: check)
    }

    /// The card with the calibration that `apply` measures for the run; unchanged, with a note, if that cannot be measured.
    private func calibrated(_ card: JobCard, by policy: any Policy) async throws -> JobCard {
        let lack = "note: apply will state no confidence for this export, "
        if let verifier = VerifierName(card.job.verifierName)?.kind.card, verifier.judge != .rules || verifier.startsProcesses {
            environment.notify(lack + "since calibrating it would run programs or call a judge")
            return card
        }
        do {
            return try await ProgramHost.with(in: environment) { host -> JobCard in
                let task = try await Answerer.task(of: run.manifest, in: store, host: host)
                let heldOut = try Answerer.heldOut(of: GreedyAnswers(family: task.family, policy: policy))
                let calibration = try await Answerer.calibration(
                    of: run, in: store, by: policy, on: heldOut, of: task, notify: environment.notify)
                var measured = card
                measured.keep(calibration, promptEnding: Answerer.ending(of: heldOut), space: task.family.responseSpace)
                return measured
            }
        } catch let error where !(error is CancellationError) {
            environment.notify(lack + "since it cannot be calibrated: \(errorMessage(for: error))")
            return card
        }
    }
}

extension TrainingSource {
    /// The service that trained a run; nil for a run of this machine.
    ///
    /// - Parameter isAsked: Whether weights are to be fetched from it.
    /// - Throws: `BadInput` or `SettingsError`, also for options that would have no effect.
    fileprivate init?(
        of manifest: RunManifest, service: String?, settings assignments: [String], isAsked: Bool, environment: RunEnvironment
    ) throws {
        let shelf = try environment.shelf(), model = try ModelName(manifest.exactModel, on: shelf)
        var settings = try RemoteSettings.resolved(assignments, for: [model])
        guard case .service(let recorded) = model else {
            if service != nil { throw BadInput("--service would have no effect: run \(manifest.runID) was trained on this machine") }
            try environment.checkKeys(for: [model])
            return nil
        }
        guard isAsked || (service == nil && environment.keyFile == nil) else {
            throw BadInput("--service and --api-key-file would have no effect without --model, --gguf or --adapter")
        }
        var (used, names) = (BackendSettings(), ["tokenizer"])
        used.tokenizer = settings.tokenizer
        if isAsked {
            (used.patienceSeconds, used.requestSeconds) = (settings.patienceSeconds, settings.requestSeconds)
            used.keepsAdapters = settings.keepsAdapters
            names += ["patienceSeconds", "requestSeconds", "keepsAdapters"]
        }
        guard settings == used else {
            throw BadInput("--set: of the backend settings, only these are read here: \(names.joined(separator: ", "))")
        }
        let asking = try RecordedAsking(of: manifest)
        if settings.tokenizer.isEmpty { settings.tokenizer = asking.tokenizer }
        if asking.keepsAdapters { settings.keepsAdapters = true }
        let place = try service.map { try ModelName($0, on: shelf) } ?? model
        guard case .service(let address) = place else { throw BadInput("--service: '\(place.name)' is not a model at a training service") }
        guard address.baseModel == recorded.baseModel else {
            throw BadInput("--service: run \(manifest.runID) trained \(recorded.baseModel), not \(address.baseModel)")
        }
        self.init(address: address, key: isAsked ? try environment.key(for: [place]) : nil, settings: settings)
    }
}
