import ArgumentParser
import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Logging
import Reports
import RunStore
import Systems
import Tensors
import Texts

struct StudyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "study", abstract: "Compare a published system with its baselines in miniature, by a criterion written before.",
        discussion: """
            Without a name the studies are listed with their criteria. Finished parts are kept in DIR/.cells until a study is done, so \
            one that was stopped goes on where it was. The exit code is 0 whatever the verdict.
            """)

    @Argument(help: "Studies, named as their recipes.") var names: [String] = []

    @Flag(help: "Run all studies.") var all = false

    @Option(
        help: "Seeds, from 1 up to this number. (default: the study's own, 3 or more; with --quick 2)",
        transform: WholeNumber.reader(StudyScale.full.fewestSeeds...CountLimits.samples)) var seeds: Int?

    @Flag(help: "Only show that every part works, in seconds; nothing is written unless --output names a folder.") var quick = false

    @Option(help: ArgumentHelp("Where records go. (default: \(AtlasFolder.defaultName))", valueName: "dir")) var output: String?

    @Option(
        help: ArgumentHelp(
            "Where the page made from the records goes. (default: \(AtlasFolder.defaultPage), or ATLAS.md in the folder of --output)",
            valueName: "file")) var page: String?

    @Flag(help: "Write page and cards from the records that are there; with names, after their studies.") var atlas = false

    @Option(help: "The model that every arm begins with: a name from 'autodidact models', a directory, or OWNER/NAME[@REVISION].")
    var model = RunRequest.defaultModel

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var display: OutputOptions
    @OptionGroup(title: "For machines") var log: LogOptions

    func validate() throws {
        if all && !names.isEmpty { throw ValidationError("--all with names; give one or the other") }
        if names.isEmpty && !all, let option = firstWithoutEffect {
            throw ValidationError("\(option) is for a study, and none is named; name one or more of 'autodidact recipes', or give --all")
        }
        let fewest = scale.fewestSeeds
        if let seeds, seeds < fewest || seeds > CountLimits.samples {
            let range = "from \(fewest)\(quick ? "" : " (with --quick from 2)") up to \(CountLimits.samples)"
            throw ValidationError("--seeds is \(seeds); allowed: \(range)")
        }
        if Set(names).count != names.count { throw ValidationError("a study is named twice") }
    }

    mutating func run() async throws {
        let (console, studies) = (display.console, try chosen())
        if let output { _ = try OutputPath.folder(output, for: "--output") }
        if let page { _ = try OutputPath.file(page, for: "--page") }
        let folder = AtlasFolder(output: output, page: page, disk: World.system.disk)
        if studies.isEmpty {
            guard atlas else { return try list(console, in: folder) }
            return try console.show(["page": try folder.writePage()], text: folder.page.path)
        }
        let logger = try log.opened(clock: World.system.clock, console: console)?.logger("autodidact.study")
        let shelf = try await models.shelf(with: model, console: console)
        let policy = try OpenedModel(model, on: shelf).policy(engine.cores, conversation: ConversationFormat.automatic)
        let composed = StudyComposition(
            policy: policy, cores: engine.cores, seeds: seeds, scale: scale, folder: keeps ? folder : nil, console: console,
            log: logger.map(StudyLog.init))
        var records: [StudyRecord] = []
        for study in studies {
            let command = command(for: study)
            records.append(try await perform { try await composed.run(study, command: command) })
        }
        if keeps { _ = try folder.writePage() }
        let text = records.map { studyText($0, color: console.color) }.joined(separator: "\n\n")
        if records.count == 1 { try console.show(records[0], text: text) } else { try console.show(records, text: text) }
    }

    /// The first option given that only a study that is run would use.
    private var firstWithoutEffect: String? {
        [
            ("--quick", quick), ("--seeds", seeds != nil), ("--model", model != RunRequest.defaultModel),
            ("--output", output != nil && !atlas), ("--page", page != nil && !atlas),
        ].first { $0.1 }?.0
    }

    private var scale: StudyScale { quick ? .quick : .full }

    /// Whether records are written: the Atlas is no place for what only shows that parts work.
    private var keeps: Bool { !quick || output != nil }

    private func chosen() throws(UnknownStudy) -> [any Study] {
        if all { return StudyCatalogue.all }
        var studies: [any Study] = []
        for name in names { studies.append(try StudyCatalogue.study(named: name)) }
        return studies
    }

    /// What makes the record again, wherever it is kept.
    private func command(for study: any Study) -> String {
        let seeds = seeds.map { " --seeds \($0)" } ?? ""
        let model = CommandPlaces.option("--model", model == RunRequest.defaultModel ? nil : model)
        return "autodidact study \(study.card.slug)\(seeds)\(quick ? " --quick" : "")\(model)"
    }

    private func perform(_ work: @escaping @Sendable () async throws -> StudyRecord) async throws -> StudyRecord {
        let console = display.console, end = keeps ? "stopped; the same command goes on after the parts that are finished" : "stopped"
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
        let entries = try StudyCatalogue.all.map { study in
            try StudyEntry(study, smallestEffect: study.smallestEffect(seeds: study.card.seeds, earlier: folder.earlier(study)))
        }
        let text = entries.map { entry in
            "\(entry.slug)  \(entry.title), arXiv:\(entry.arxiv)\n  claim: \(entry.claim)\n  criterion: \(entry.criterion)"
                + (entry.smallestEffect.map { "\n  can show differences in \(entry.quantity) from about \(Figures.plain($0, digits: 2))" }
                    ?? "")
        }
        try console.show(entries, text: text.joined(separator: "\n\n"))
    }
}

/// A study before it is run.
private struct StudyEntry: Encodable {
    let slug: String
    let title: String
    let arxiv: String
    let claim: String
    let criterion: String
    /// What its arms are compared by.
    let quantity: String
    /// The smallest difference in it that the study can show; absent where neither its task nor an earlier run tells that.
    let smallestEffect: Double?

    init(_ study: any Study, smallestEffect: Double?) throws {
        (slug, title, arxiv, claim) = (study.card.slug, study.card.title, study.card.arxiv, study.card.claim)
        quantity = study.card.quantity.measurement
        criterion = try study.allCriteria(study.arms(.full)).text
        self.smallestEffect = smallestEffect
    }
}

extension Study {
    /// The smallest difference that so many seeds can show, by its earlier run or else by what is known of its task.
    fileprivate func smallestEffect(seeds: Int, earlier: StudyRecord?) -> Double? {
        earlier.flatMap { $0.scale == .full ? $0.smallestEffect(seeds: seeds) : nil } ?? smallestEffect(seeds: seeds)
    }
}

/// A policy, a place and a form in which studies are run one after the other.
struct StudyComposition: Sendable {
    let policy: EmbeddedPolicy
    let cores: Cores
    /// How many seeds; the study's own number where nil.
    let seeds: Int?
    let scale: StudyScale
    /// Where the record goes; nil where it is only shown.
    let folder: AtlasFolder?
    let console: Console
    /// Where cells are logged; nil where no log was asked for.
    let log: StudyLog?

    /// Runs a study to its record, line by line on stderr.
    func run(_ study: any Study, command: String) async throws -> StudyRecord {
        let (clock, slug, console, log) = (SystemClock(), study.card.slug, console, log)
        let runner = StudyRunner(policy: policy, versions: try Versions.ofStudies(), clock: clock, cores: cores.count) { event in
            log?.receive(event, slug: slug)
            if let line = Self.line(for: event, slug: slug, quantity: study.card.quantity) { console.note(line) }
        }
        let seeds = seeds ?? scale.pick(study.card.seeds, quick: StudyScale.quick.fewestSeeds)
        if scale == .full {
            // Said before the run, so that nobody takes what could not be seen for what is not there.
            let (effect, measured) = (study.smallestEffect(seeds: seeds, earlier: folder?.earlier(study)), study.card.quantity.measurement)
            console.note(
                effect.map {
                    "\(slug): \(counted(seeds, "seed")) can show differences in \(measured) from about \(Figures.plain($0, digits: 2))"
                }
                    ?? "\(slug): how small a difference it can show is known after its first run")
        }
        let record = try await runner.run(study, seeds: seeds, scale: scale, cells: folder?.cells(of: study), command: command)
        try folder?.keep(record, of: study)
        return record
    }

    private static func line(for event: StudyEvent, slug: String, quantity: StudyQuantity) -> String? {
        switch event {
        case .cellStarted(let arm, let seed, let number, let total): return "\(slug) \(number)/\(total): \(arm), seed \(seed)"
        case .cellFinished(let cell, let number, let total, let isReused):
            let value = cell.measurements[quantity.measurement].map { Figures.plain($0) } ?? "–"
            let time = isReused ? "kept from before" : Figures.seconds(cell.seconds)
            return "\(slug) \(number)/\(total): \(cell.arm), seed \(cell.seed): \(quantity.measurement) \(value), "
                + "\(Figures.count(Double(cell.tokens.sampled))) tokens, \(time)"
        case .generation, .loop: return nil
        }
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

/// Where the records of studies lie, and the page and cards that are made from them.
struct AtlasFolder: Sendable {
    static let defaultName = "Atlas"
    static let defaultPage = "docs/ATLAS.md"

    let folder: URL
    let page: URL
    private let disk: any Disk

    /// The folders that options name; the defaults are those of the repository.
    init(output: String?, page: String?, disk: any Disk) {
        self.disk = disk
        folder = URL(fileURLWithPath: output ?? Self.defaultName).standardizedFileURL
        let standard = output == nil ? URL(fileURLWithPath: Self.defaultPage) : folder.appendingPathComponent("ATLAS.md")
        self.page = (page.map { URL(fileURLWithPath: $0) } ?? standard).standardizedFileURL
    }

    /// Where the finished parts of a study are kept until it is done.
    func cells(of study: any Study) -> CellFolder {
        CellFolder(folder.appendingPathComponent(".cells").appendingPathComponent(study.card.slug), disk: disk)
    }

    /// What an earlier run of a study tells of the next; nil where there was none.
    ///
    /// A record that cannot be read keeps nobody from making it anew.
    func earlier(_ study: any Study) -> StudyRecord? { try? found(StudyRecord.self, in: "\(study.card.slug).json") }

    /// Keeps a record, and gives the parts up that it was made from.
    func keep(_ record: StudyRecord, of study: any Study) throws {
        try disk.createDirectory(folder)
        try disk.writeAtomically(Data((try jsonText(record) + "\n").utf8), to: folder.appendingPathComponent("\(record.slug).json"))
        try cells(of: study).clear()
    }

    /// Writes the page, its plots and a card beside each record.
    ///
    /// - Returns: The page's path.
    func writePage() throws -> String {
        let records = try records()
        let users = try found(UsersRecord.self, in: AtlasPage.usersFile)
        let runs = try found([DefaultRun].self, in: AtlasPage.runsFile) ?? []
        let plots = page.deletingLastPathComponent().appendingPathComponent(AtlasPage.plotFolder)
        try disk.createDirectory(plots)
        if let plot = users.flatMap(AtlasPage.plot) {
            try disk.writeAtomically(Data(plot.svg.utf8), to: plots.appendingPathComponent(plot.name))
        }
        for record in records {
            let card = try AtlasCard.markdown(record, page: wayToPage, runs: runs)
            try disk.writeAtomically(Data(card.utf8), to: folder.appendingPathComponent(AtlasCard.name(record)))
            for plot in AtlasPage.plots(record) {
                try disk.writeAtomically(Data(plot.svg.utf8), to: plots.appendingPathComponent(plot.name))
            }
        }
        try disk.writeAtomically(Data(AtlasPage.markdown(records, users: users, runs: runs).utf8), to: page)
        return page.path
    }

    /// How the page is found from a card: `../docs/ATLAS.md`.
    private var wayToPage: String {
        let (from, to) = (folder.pathComponents, page.pathComponents)
        let shared = zip(from, to).prefix { $0 == $1 }.count
        return (from[shared...].map { _ in ".." } + to[shared...]).joined(separator: "/")
    }

    private func records() throws -> [StudyRecord] {
        guard disk.exists(folder) else { throw BadInput("there is no folder '\(folder.path)' with records of studies") }
        let names = try disk.contents(of: folder).filter { $0.hasSuffix(".json") }
        guard !names.isEmpty else { throw BadInput("there is no record of a study in '\(folder.path)'") }
        return try names.map { name in
            let file = folder.appendingPathComponent(name)
            let record = try decoded(StudyRecord.self, from: file)
            // The slug names the files of plots: none but its own may be written.
            guard name == record.slug + ".json" else {
                throw BadInput("\(file.path) is no record of a study: slug: '\(record.slug.shown)' is not the name of the file")
            }
            do {
                _ = try record.system()
            } catch {
                throw BadInput("\(file.path) is no record of a study: slug: \(error)")
            }
            return record
        }
    }

    /// A record that is no study's; nil where there is none.
    private func found<Record: Decodable>(_ type: Record.Type, in name: String) throws -> Record? {
        let file = folder.appendingPathComponent(name)
        return disk.exists(file) ? try decoded(type, from: file) : nil
    }

    private func decoded<Record: Decodable>(_ type: Record.Type, from file: URL) throws -> Record {
        do {
            return try JSONDecoder().decode(type, from: try disk.read(file))
        } catch let error as DecodingError {
            throw BadInput("\(file.path) is no record of a study: \(error.field.shown)")
        }
    }
}

extension DecodingError {
    /// The field that is at fault, in one line.
    fileprivate var field: String {
        func text(_ context: Context, _ more: [any CodingKey] = []) -> String {
            let path = (context.codingPath + more).map(\.stringValue).joined(separator: ".")
            return path.isEmpty ? context.debugDescription : "\(path): \(context.debugDescription)"
        }
        return switch self {
        case .keyNotFound(let key, let context): text(context, [key])
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context): text(context)
        @unknown default: "\(self)"
        }
    }
}
