import ArgumentParser
import Autodidact
import Composition
import Foundation
import Logging
import Reports
import RunStore
import Systems

struct StudyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "study", abstract: "Compare a published system with its baselines in miniature, by a criterion written before.",
        discussion: """
            Without a name the studies are listed with their criteria. Finished parts are kept in DIR/.cells until a study is done, so an \
            interrupted one resumes. The exit code is 0 whatever the verdict.

            With --task, one of \(AnalysisRequest.names.joined(separator: ", ")) analyses the model as it is, on the held-out problems \
            of that task. Nothing is trained, and the Atlas is not changed. swe-search and ti-prego play episodes, as with \
            --env.
            """)

    @Argument(help: "Studies, named as their recipes.") var names: [String] = []

    @Flag(help: "Run all studies.") var all = false

    @Option(
        help: "Seeds, from 1 up to this number. (default: the study's own number or stopping rule; with --quick 2)",
        transform: WholeNumber.reader(StudyScale.full.fewestSeeds...CountLimits.samples)) var seeds: Int?

    @Flag(help: "Run a smoke test of a few seconds; nothing is written unless --output names a folder.") var quick = false

    @Option(help: ArgumentHelp("Folder of the records. (default: \(AtlasFolder.defaultName); with --task none)", valueName: "dir"))
    var output: String?

    @Option(
        help: ArgumentHelp(
            "The page that is written from the records. (default: \(AtlasFolder.manualPage) if it exists, "
                + "else \(AtlasFolder.defaultPage), or ATLAS.md in the folder of --output)",
            valueName: "file")) var page: String?

    @Flag(help: "Judge the existing records anew, and write the page and the cards; with names, after their studies.") var atlas = false

    @Option(
        help: """
            The model that every arm begins with: a name from 'autodidact models', a directory, or OWNER/NAME[@REVISION]. With --task the \
            model that is analysed, also openai+http://HOST:PORT/v1#MODEL. (default: the study's own, usually \(RunRequest.defaultModel))
            """)
    var model: String?

    @OptionGroup(title: "Analysis of a model") var analysis: AnalysisOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var display: OutputOptions
    @OptionGroup(title: "Monitoring") var log: LogOptions

    func validate() throws {
        if analysis.task != nil { return try validateAnalysis() }
        if let option = analysis.firstGiven {
            throw ValidationError("\(option) would have no effect: it is for the analysis of a model; name a task with --task")
        }
        if all && !names.isEmpty { throw ValidationError("--all with names; give one or the other") }
        if names.isEmpty && !all, let option = firstWithoutEffect {
            throw ValidationError("\(option) is for a study, and none is named; name one or more of 'autodidact recipes', or give --all")
        }
        do { try request.validate() } catch { throw ValidationError(error.description) }
    }

    private func validateAnalysis() throws {
        let unused = [
            ("--all", all), ("--seeds", seeds != nil), ("--quick", quick), ("--page", page != nil), ("--atlas", atlas),
            ("--log-file", log.file != nil),
        ]
        if let option = unused.first(where: \.1)?.0 {
            throw ValidationError("\(option) would have no effect: it is for studies in miniature, and --task asks for an analysis")
        }
        // A study that is no analysis gets its own advice, also beside others.
        do {
            for name in names { try analysis.request(name, model: model ?? RunRequest.defaultModel, output: output).validate() }
        } catch {
            throw ValidationError("\(error)")
        }
        guard names.count == 1 else {
            throw ValidationError("--task is for one analysis at a time; name one of \(AnalysisRequest.names.joined(separator: ", "))")
        }
    }

    private func analyse() async throws {
        let console = display.console
        let environment = RunEnvironment(
            console, models: models, engine: engine, remote: analysis.elsewhere.remote, own: analysis.own, store: store)
        try await analysis.request(names[0], model: model ?? RunRequest.defaultModel, output: output).run(environment: environment) {
            try console.show($0, text: $0.text(color: console.color))
        }
    }

    private var request: StudyRequest {
        StudyRequest(all ? StudyCatalogue.known.map(\.card.slug) : names, seeds: seeds, scale: quick ? .quick : .full, model: model)
    }

    mutating func run() async throws {
        if analysis.task != nil { return try await analyse() }
        let (console, request) = (display.console, request), studies = try request.studies()
        if let output { _ = try OutputPath.folder(output, for: "--output") }
        if let page { _ = try OutputPath.file(page, for: "--page") }
        let folder = AtlasFolder(output: output, page: page)
        if studies.isEmpty {
            guard atlas else { return try list(console, in: folder) }
            return try console.show(["page": try folder.writePage()], text: folder.page.path)
        }
        for name in names where model != nil && AnalysisRequest.names.contains(name) {
            console.note("note: this is the whole study of \(name) on its own task; to analyse the model on your rows, add --task")
        }
        let log = try log.opened(clock: World.system.clock, console: console).map { StudyLog(logger: $0.logger("autodidact.study")) }
        let (kept, environment) = (keeps ? folder : nil, RunEnvironment(console, models: models, engine: engine))
        let records = try await perform {
            try await request.run(in: kept, environment: environment) { study, event in
                log?.receive(event, slug: study.slug)
                if let line = Self.line(for: event, slug: study.slug, quantity: study.quantity) { console.note(line) }
            }
        }
        let text = records.map { studyText($0, color: console.color) }.joined(separator: "\n\n")
        if records.count == 1 { try console.show(records[0], text: text) } else { try console.show(records, text: text) }
    }

    private static func line(for event: StudyEvent, slug: String, quantity: StudyQuantity) -> String? {
        switch event {
        case .cellStarted(let arm, let seed, let number, let total): return "\(slug) \(number)/\(total): \(arm), seed \(seed)"
        case .cellFinished(let cell, let number, let total, let isReused):
            let value = cell.measurements[quantity.measurement].map { Figures.plain($0) } ?? "–"
            let time = isReused ? "kept from before" : Figures.seconds(cell.seconds)
            return "\(slug) \(number)/\(total): \(cell.arm), seed \(cell.seed): \(PlainWords.measures(in: quantity.measurement)) \(value), "
                + "\(Figures.count(Double(cell.tokens.sampled))) tokens, \(time)"
        case .generation, .loop: return nil
        }
    }

    /// The first option given that only a study that is run would use.
    private var firstWithoutEffect: String? {
        [
            ("--quick", quick), ("--seeds", seeds != nil), ("--model", model != nil),
            ("--output", output != nil && !atlas), ("--page", page != nil && !atlas),
        ].first { $0.1 }?.0
    }

    /// Whether records are written; smoke tests do not belong in the Atlas.
    private var keeps: Bool { !quick || output != nil }

    private func perform(_ work: @escaping @Sendable () async throws -> [StudyRecord]) async throws -> [StudyRecord] {
        let console = display.console, end = keeps ? "stopped; the same command resumes after the finished parts" : "stopped"
        do {
            return try await Interruption.shared.stopping {
                console.note("stopping")
            } lastWords: {
                console.note(end)
            } perform: {
                try await work()
            }
        } catch is CancellationError {
            console.note(end)
            throw ExitCode(Ending.interrupted)
        }
    }

    private func list(_ console: Console, in folder: AtlasFolder) throws {
        let entries = try StudyCatalogue.known.map { study in
            let effect = study.smallestEffect(seeds: study.card.stoppingRule.maximumSeeds, earlier: folder.earlier(study))
            return try StudyEntry(study, smallestEffect: effect)
        }
        let text = entries.map { entry in
            "\(entry.slug)  \(entry.title), arXiv:\(entry.arxiv)\n  claim: \(entry.claim)\n  criterion: \(entry.criterion)"
                + (entry.smallestEffect.map { "\n  can show differences in \(entry.quantity) from about \(Figures.plain($0, digits: 2))" }
                    ?? "")
        }
        try console.show(entries, text: PlainWords.measures(in: text.joined(separator: "\n\n")))
    }
}

/// A study before it is run.
private struct StudyEntry: Encodable {
    /// The name on the command line.
    let slug: String
    /// The system's usual name.
    let title: String
    /// The paper's arXiv id.
    let arxiv: String
    /// The paper's claim.
    let claim: String
    /// The conditions of each verdict.
    let criterion: String
    /// The metric by which its arms are compared.
    let quantity: String
    /// The minimum detectable effect; absent if neither its task nor an earlier run gives one.
    let smallestEffect: Double?

    init(_ study: any Study, smallestEffect: Double?) throws {
        (slug, title, arxiv, claim) = (study.card.slug, study.card.title, study.card.arxiv, study.card.claim)
        quantity = study.card.quantity.measurement
        criterion = try study.allCriteria(study.arms(.full)).text
        self.smallestEffect = smallestEffect
    }
}

/// The course of studies as log records: one for each cell that begins or is finished.
struct StudyLog: Sendable {
    let logger: Logger

    /// Logs an event of a study.
    func receive(_ event: StudyEvent, slug: String) {
        switch event {
        case .cellStarted(let arm, let seed, let number, let total):
            logger.info("cell begins", metadata: place(slug, arm, seed, number, total))
        case .cellFinished(let cell, let number, let total, let isReused):
            let figures: Logger.Metadata = [
                "measurements": .dictionary(cell.measurements.values.mapValues { .stringConvertible($0) }),
                "reused": .stringConvertible(isReused),
                "tokensSampled": .stringConvertible(cell.tokens.sampled), "seconds": .stringConvertible(cell.seconds),
            ]
            logger.info("cell finished", metadata: place(slug, cell.arm, cell.seed, number, total).merging(figures) { $1 })
        case .generation, .loop: break
        }
    }

    private func place(_ slug: String, _ arm: String, _ seed: UInt64, _ number: Int, _ total: Int) -> Logger.Metadata {
        [
            "study": "\(slug)", "arm": "\(arm)", "seed": .stringConvertible(seed), "cell": .stringConvertible(number),
            "cells": .stringConvertible(total),
        ]
    }
}
