import ArgumentParser
import Autodidact
import Composition
import Foundation
import Reports
import Systems
import TaskLibrary
import Texts

struct RecipesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recipes", abstract: "Find the published systems that fit your data, with their verdicts.",
        discussion: """
            Without options it prints a short guide; into a pipe or a file, the table of all systems comes first. --have and --want lead \
            to a few systems, and --all lists every one.
            """,
        subcommands: [Guide.self, List.self, Show.self],
        defaultSubcommand: Guide.self)

    struct Guide: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Lead from your data and goal to a few systems.")

        @Option(help: ArgumentHelp("Your data or model: \(situations).", valueName: "situation")) var have: String?
        @Option(help: ArgumentHelp("Your goal; 'autodidact recipes' lists those of each situation.", valueName: "goal")) var want: String?
        @Flag(help: "List all systems; with --have or --want, all that fit.") var all = false

        @OptionGroup var output: OutputOptions

        private static var situations: String { SystemGuide.situations.map(\.name).joined(separator: ", ") }

        mutating func run() throws {
            let console = output.console
            guard have != nil || want != nil else {
                if all || console.isJSON { return try List.show(all: all, on: console) }
                if Terminal.output.isTerminal { return try console.print(SystemGuide.overview) }
                // Scripts read the table, and expect its header in the first line.
                return try List.show(all: all, on: console, ending: "\n" + SystemGuide.overview)
            }
            let advice: [SystemGuide.Advice]
            do { advice = try SystemGuide.advice(have: have, want: want) } catch { throw BadInput(error.description) }
            try console.show(advice, text: SystemGuide.text(of: advice, showsOthers: all))
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List all systems, one line each.")

        @Flag(help: "With --json: list all systems, not only the recipes for language models. The text output always does.") var all = false

        @OptionGroup var output: OutputOptions

        mutating func run() throws { try Self.show(all: all, on: output.console) }

        static let hint = "'autodidact recipes' helps to choose; 'autodidact recipes show NAME' has a system's command for your own rows."

        static func show(all: Bool, on console: Console, ending: String = hint) throws {
            let systems = SystemCatalogue.known
            let rows = systems.map { system in
                let card = system.recipe?.card
                // Scripts read the other columns, so those keep their places and values.
                let finding: String = system.finding.map { "[\($0.rawValue)] " } ?? ""
                return [
                    system.slug, system.form.rawValue, system.standing, system.arxiv, card?.feedback.inShort ?? "",
                    card?.interaction.rawValue ?? "", finding + system.summary,
                ]
            }
            let words: [String] = systems.map(\.standing) + systems.compactMap(\.finding?.rawValue)
            try console.show(
                // Scripts run every entry of this list on a language model, so by default it holds only such recipes.
                systems.filter { all || $0.isLanguageRecipe }.map(SystemLine.init),
                text: table(
                    columns: ["system", "form", "verdict", "arXiv", "reward", "task", "summary"].map { TextColumn($0) }, rows: rows,
                    width: console.width, color: console.color)
                    + "\n\n" + SystemGuide.legend(for: words) + "\n" + ending)
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show one system: a recipe with its paper, settings and source; another with its study.")

        @Argument(help: "One of 'autodidact recipes --all'.") var name: String
        @OptionGroup var output: OutputOptions

        mutating func run() throws {
            let console = output.console
            guard let system = SystemCatalogue.system(named: name) else {
                let nearest = nearestName(to: name, among: SystemCatalogue.known.map(\.slug))
                throw BadInput(
                    "there is no system '\(name.shown)'; " + (nearest.map { "did you mean '\($0)'?" } ?? "see 'autodidact recipes --all'"))
            }
            let limits = StudyCard.limits(in: system.study?.card.notes ?? []).map { $0 + "\n\n" } ?? ""
            guard let recipe = system.recipe else {
                return try console.show(
                    SystemLine(system: system),
                    text: limits + "\(system.name) (arXiv:\(system.arxiv)), \(system.form.rawValue)\n\(system.summary)\n"
                        + (system.study == nil ? "see \(system.file)" : "source: \(system.file)\nautodidact study \(system.slug)")
                        + "\n\n\(system.verdictText)\n\n\(system.ownUse.text)")
            }
            let description = RecipeDescription(recipe, of: system)
            try console.show(description, text: limits + description.text(color: console.color))
        }
    }
}

/// A system in the list: the fields of every system, and those of a recipe if it is one.
private struct SystemLine: Encodable {
    let system: SystemEntry

    private enum CodingKeys: CodingKey { case slug, name, family, arxiv, summary, form, needs, hasStudy, verdict, finding, ownUse }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try system.recipe.map { RecipeEntry($0) }?.encode(to: encoder)
        if system.recipe == nil { try container.encode([String](), forKey: .needs) }
        try container.encode(system.slug, forKey: .slug)
        try container.encode(system.name, forKey: .name)
        try container.encode(system.family, forKey: .family)
        try container.encode(system.arxiv, forKey: .arxiv)
        try container.encode(system.summary, forKey: .summary)
        try container.encode(system.form, forKey: .form)
        try container.encode(system.study != nil, forKey: .hasStudy)
        try container.encodeIfPresent(system.verdict, forKey: .verdict)
        try container.encodeIfPresent(system.finding, forKey: .finding)
        try container.encode(system.ownUse, forKey: .ownUse)
    }
}

/// A recipe in the list of recipes.
struct RecipeEntry: Encodable {
    /// The name on the command line.
    let slug: String
    /// The system's usual name.
    let name: String
    /// The family that it belongs to.
    let family: String
    /// The paper's arXiv id.
    let arxiv: String
    /// The model's capabilities that it needs, then `verifier`, `right answers`, `environment` or `second policy`.
    let needs: [String]
    /// The properties that a task must have for its default settings.
    let taskNeeds: [TaskNeed]
    /// The source of its reward.
    let feedback: FeedbackSource
    /// The kind of task that it practises.
    let interaction: Interaction
    /// Models that judge, beside or instead of the verifier.
    let judges: [Judge]
    /// The source of its preferences: `own`, or `own or given` if it can learn from a user's; absent if it learns from none.
    let preferences: String?
    /// A description in one sentence.
    let summary: String

    init(_ recipe: any Recipe.Type) {
        let card = recipe.card
        (slug, name, family, arxiv, summary) = (card.slug, card.name, card.family, card.arxiv, card.summary)
        (needs, feedback, interaction, judges) = (card.requirements, card.feedback, card.interaction, card.judges)
        taskNeeds = recipe.defaultTaskNeeds
        preferences = recipe.preferences.map { $0 == .own ? "own" : "own or given" }
    }
}

extension RecipeEntry {
    /// The kinds of task that the recipe trains on, as text.
    var practice: String {
        switch interaction {
        case .singleTurn: "tasks of one turn"
        case .environment: "environments of several turns"
        case .any: "tasks of one turn and environments"
        }
    }

    /// The source of its preferences, as text; nil if it learns from none.
    var preferred: String? {
        preferences.map {
            $0 == "own" ? "makes its own pairs" : "its own, or those of a file: run \(slug) \(OpenedPreferences.option) FILE"
        }
    }

    /// The verifier and other judges, as text.
    var judgement: String {
        let others = judges.map { judge in
            switch judge {
            case .itself: "the policy itself"
            case .critic: "a critic, trained from a copy of the policy"
            }
        }
        let all = (feedback == .verifier ? ["the verifier"] : []) + others
        return all.isEmpty ? "nobody" : all.joined(separator: ", ")
    }
}

extension FeedbackSource {
    /// The source of the reward, as text.
    var inWords: String {
        switch self {
        case .verifier: "the verifier's"
        case .critics: "its critics', which the verifier teaches"
        case .labels: "its own, once it has learned some right answers"
        case .none: "its own"
        }
    }

    /// The same in a word or two, for lists.
    var inShort: String {
        switch self {
        case .verifier, .critics, .labels: rawValue
        case .none: "its own"
        }
    }
}

/// The description of a recipe.
struct RecipeDescription: Encodable {
    /// The recipe, as in the list.
    let recipe: RecipeEntry
    /// The paper's title and authors.
    let paper: String
    /// Its settings with their defaults.
    let settings: [SettingLine]
    /// Tasks of the catalogue that it can practise.
    let fits: [String]
    /// The departures of its code from the paper.
    let notes: [ImplementationNote]
    /// The metrics that its generations may record: its own, then the shared ones.
    let metrics: [MetricCard]
    /// The way to use it on one's own rows and model.
    let ownUse: OwnUse
    /// The verdict of its study; absent if none is recorded.
    let verdict: StudyVerdict?
    /// A result of its study that the verdict alone would hide; absent if there is none.
    let finding: StudyFinding?
    private let verdictText: String
    /// Its own figures.
    private let figures: [MetricCard]
    /// Whether it also trains on task files.
    private let takesFiles: Bool
    /// The file in the repository.
    let file: String
    /// Its source text, if the repository is at hand.
    let source: String?

    private enum CodingKeys: CodingKey { case recipe, paper, settings, fits, notes, metrics, ownUse, verdict, finding, file, source }

    init(_ type: any Recipe.Type, of system: SystemEntry) {
        let card = type.card
        (recipe, paper, settings) = (RecipeEntry(type), card.paper, defaultSettings(of: type))
        fits = system.isLanguageRecipe ? RecipeCatalogue.tasks(fitting: type).map(\.slug) : []
        (ownUse, verdict, verdictText) = (system.ownUse, system.verdict, system.verdictText)
        finding = system.finding
        (notes, figures, file) = (type.notes, type.metrics, system.file)
        metrics = figures + MetricCard.shared
        takesFiles = card.interaction != .environment
        source = Self.text(of: file)
    }

    /// The description as text: the card, the settings, then the source.
    func text(color: TerminalColor) -> String {
        var further = recipe.taskNeeds.map { ["task needs", $0.inWords] }
        if let preferred = recipe.preferred { further.append(["preferences", preferred]) }
        let card = table(
            columns: [TextColumn(""), TextColumn("")],
            rows: [
                ["name", recipe.name], ["does", recipe.summary], ["paper", paper], ["arXiv", recipe.arxiv],
                ["needs", recipe.needs.joined(separator: ", ")], ["reward", recipe.feedback.inWords], ["practises", recipe.practice],
                ["judged by", recipe.judgement],
            ] + further + [
                ["fits", (fits + (takesFiles ? ["files of your own"] : [])).joined(separator: ", ")], ["source", file],
            ],
            color: color)
        let list = table(
            columns: [TextColumn("setting"), TextColumn("default", isRightAligned: true), TextColumn("")],
            rows: settings.map { [$0.key, $0.value, $0.help] }, color: color)
        let departures = notes.isEmpty ? nil : "departures from the paper\n" + notes.map { "- " + $0.text }.joined(separator: "\n")
        let meanings = table(
            columns: [TextColumn("metric"), TextColumn("unit"), TextColumn("")], rows: figures.map { [$0.name, $0.unit, $0.meaning] },
            color: color)
        let parts = [card, verdictText, ownUse.text, list, departures, figures.isEmpty ? nil : meanings]
        return (parts + [source?.trimmingCharacters(in: .newlines)]).compactMap(\.self).joined(separator: "\n\n")
    }

    private static func text(of path: String) -> String? {
        let starts = [
            URL(fileURLWithPath: FileManager.default.currentDirectoryPath),
            Bundle.main.executableURL?.resolvingSymlinksInPath().deletingLastPathComponent(),
        ]
        // An installation without the repository has no source to show.
        return starts.compactMap(\.self).flatMap(\.andAncestors).lazy
            .compactMap { try? String(contentsOf: $0.appendingPathComponent(path), encoding: .utf8) }.first
    }
}

extension OwnUse {
    /// The commands and remarks under a heading.
    fileprivate var text: String { (["on your own rows", script] + remarks).filter { !$0.isEmpty }.joined(separator: "\n") }
}

extension SystemEntry {
    /// The verdict and its meaning under a heading.
    fileprivate var verdictText: String { "verdict\n" + standingInWords }
}
