import Autodidact
import Foundation
public import Reports
public import RunStore
import Systems
import Texts

extension RunStore {
    /// The default path of the HTML report of the run with this id.
    public func reportFile(of runID: String) -> String { report(of: runID).path }

    /// Writes the HTML report of a run or a finished improvement, and creates the folders above it.
    ///
    /// ```swift
    /// print("the report is", try store.writeReport(of: "last"))
    /// ```
    ///
    /// - Parameters:
    ///   - name: Its id, a prefix of the id, or `last`.
    ///   - path: The file; nil for `reportFile(of:)`, or `report.html` in an improvement's folder.
    ///   - places: The options that the commands quoted in the report need to find the store and the models.
    /// - Returns: The file's absolute path.
    public func writeReport(of name: String, to path: String? = nil, places: CommandPlaces = CommandPlaces()) throws -> String {
        if case .improvement(let improvement, let stage) = try entry(named: name), improvement.result != nil || stage == nil {
            let result = try improvement.finishedResult()
            return try write(result.html, to: URL(fileURLWithPath: path ?? result.report))
        }
        var dossier = try RunDossier(of: name, in: self)
        dossier.places = places
        let sections = try dossier.manifest.modelPlugin()?.sections(of: try run(dossier.manifest.runID), in: self) ?? []
        let page = HTMLReport.html(for: dossier, adding: sections)
        return try write(page, to: URL(fileURLWithPath: path ?? reportFile(of: dossier.manifest.runID)))
    }

    /// Writes the plot of a run's held-out accuracy as a standalone SVG file, and creates the folders above it.
    ///
    /// - Returns: The file's absolute path.
    public func writePlot(of name: String, to path: String) throws -> String {
        try write(accuracyPlotSVG(try RunDossier(of: name, in: self)), to: URL(fileURLWithPath: path))
    }

    private func write(_ page: String, to file: URL) throws(DiskError) -> String {
        let disk = World.system.disk
        try disk.createDirectory(file.deletingLastPathComponent())
        try disk.writeAtomically(Data(page.utf8), to: file)
        return file.standardizedFileURL.path
    }
}

extension RunDossier {
    /// The records of a stored run; `name` is its id, a prefix of the id, or `last`.
    public init(of name: String, in store: RunStore) throws {
        let overview = try store.run(named: name)
        let runID = overview.id
        let planned = try JSONDecoder().decode(Planned.self, from: Data(overview.manifest.settings.utf8))
        let explained = RecipeCatalogue.known.first { $0.card.slug == overview.manifest.recipe }?.metrics ?? []
        self.init(
            manifest: overview.manifest, plannedGenerations: planned.generations, baseline: try store.baseline(of: runID),
            generations: try store.generations(of: runID),
            digests: try store.histograms(of: runID).map { histograms in
                let examples = try store.exampleEpisodes(of: runID, generation: histograms.generation)
                return GenerationDigest(histograms, samples: VerdictKind.allCases.flatMap { examples[$0] ?? [] })
            },
            lineage: try store.lineage(of: runID),
            summary: overview.state == .finished ? try store.summary(of: runID) : nil, spent: overview.spent,
            uncommittedSeconds: overview.uncommittedSeconds, metrics: explained + MetricCard.shared)
    }

    /// The setting that a report shows separately.
    private struct Planned: Decodable {
        let generations: Int
    }
}

extension GenerationDigest {
    fileprivate init(_ histograms: EpisodeHistograms, samples: [Episode]) {
        self.init(
            number: histograms.generation,
            rewards: Histogram(low: 0, high: 1, counts: histograms.rewards),
            lengths: Histogram(low: 0, high: Double(histograms.tokensPerBin * histograms.lengths.count), counts: histograms.lengths),
            samples: samples)
    }
}
