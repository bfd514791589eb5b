import Autodidact
import Foundation
import Randomness
import Systems
import TestSupport
import Testing

@Suite("Cards of recipes")
struct RecipeCardTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    private static func text(_ path: String) throws -> String {
        try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    }

    @Test("each system has its file, and each studied one whose record is there a card with source and departures")
    func sources() throws {
        for system in SystemCatalogue.all {
            let source = try Self.text(system.file)
            #expect(source.contains(system.form == .survey ? "arXiv:\(system.arxiv)" : "\"\(system.arxiv)\""), "\(system.slug)")
            let record = Self.root.appendingPathComponent("Atlas/\(system.slug).json")
            guard FileManager.default.fileExists(atPath: record.path) else { continue }
            let card = try Self.text("Atlas/\(system.slug).md")
            #expect(card.contains("arXiv:\(system.arxiv)") && card.contains("(../\(system.file))"), "\(system.slug)")
            for departure in system.recipe?.departures ?? [] { #expect(card.contains("- " + departure), "\(system.slug): \(departure)") }
        }
    }

    @Test("the catalogue is ordered by family, and each family's folder holds exactly the files of its systems")
    func folders() throws {
        let families = SystemCatalogue.all.map(\.family)
        #expect(zip(families, families.dropFirst()).count { $0 != $1 } == Set(families).count - 1)
        for (family, systems) in Dictionary(grouping: SystemCatalogue.all.filter { $0.form != .survey }, by: \.family) {
            let folder = "Sources/Systems/" + family
            let names = try FileManager.default.contentsOfDirectory(atPath: Self.root.appendingPathComponent(folder).path)
            #expect(names.filter { $0.hasSuffix(".swift") }.map { "\(folder)/\($0)" }.sorted() == systems.map(\.file).sorted())
        }
    }

    @Test("recipes say where they leave their papers", arguments: RecipeCatalogue.all.map { $0.card.slug })
    func departures(slug: String) throws {
        let recipe = try RecipeCatalogue.recipe(named: slug)
        #expect(!recipe.departures.isEmpty && recipe.departures.allSatisfy { $0.hasSuffix(".") && !$0.contains("\n") })
    }

    @Test("the notes on a system's use are on its card")
    func usageNotes() throws {
        for (slug, notes) in UsageNotes.bySlug {
            let isShown = try Self.text("Atlas/\(slug).md").contains(notes)
            #expect(isShown, "\(slug): run Scripts/reference")
        }
    }

    @Test("a metric is explained once")
    func explanations() {
        let metrics = MetricCard.shared + RecipeCatalogue.all.flatMap { $0.metrics }
        #expect(Set(metrics.map(\.name)).count == metrics.count)
    }

    @Test("a metric keeps its healthy range in JSON, and is decoded without one")
    func healthyRange() throws {
        let card = MetricCard("a", "share", "b", healthy: "above 0", remedy: "more rows")
        let fields = try JSONDecoder().decode([String: String].self, from: JSONEncoder().encode(card))
        #expect(fields == ["name": "a", "unit": "share", "meaning": "b", "healthy": "above 0", "remedy": "more rows"])
        let earlier = Data(#"{"name": "a", "unit": "share", "meaning": "b"}"#.utf8)
        #expect(try JSONDecoder().decode(MetricCard.self, from: earlier) == MetricCard("a", "share", "b"))
    }

    @Test("what small runs record is explained, and each figure of a recipe's own is recorded", arguments: BudgetCase.slugs)
    func recorded(slug: String) async throws {
        var recorded: Set<String> = []
        for tried in BudgetCase.all where tried.slug == slug { recorded.formUnion(try await names(recordedBy: tried)) }
        #expect(recorded.filter { SystemCatalogue.metric(named: $0) == nil }.sorted() == [])
        #expect(Set(try RecipeCatalogue.recipe(named: slug).metrics.map(\.name)).subtracting(recorded).sorted() == [])
    }

    @Test("a recipe says whether its policy learns by ratios to the one that sampled", arguments: RecipeCatalogue.all.map { $0.card.slug })
    func ratios(slug: String) async throws {
        var requirements: Set<ObjectiveRequirement> = []
        for tried in BudgetCase.all where tried.slug == slug {
            guard let policy = tried.policy() as? ScriptedPolicy else { continue }
            _ = try await names(recordedBy: tried, with: policy)
            requirements.formUnion(await policy.requirements)
        }
        // The ratio of `amft` is in a term for some sequences only, which states no requirement of all.
        if slug == AMFT.card.slug { requirements.insert(.behaviorLogprobs) }
        #expect(requirements.contains(.behaviorLogprobs) == (try RecipeCatalogue.recipe(named: slug).weighsByRatio))
    }

    @Test("a run records its distance from the base")
    func distance() async throws {
        let recipe = try #require(BudgetCase.all.first { $0.slug == "nft" }).recipe
        let generations = try await TestRun(recipe: recipe, generations: 1).undisturbed().generations
        #expect(generations.first?.metrics["kl/base"] != nil)
    }

    /// The names of two generations' figures.
    private func names(recordedBy tried: BudgetCase, with policy: (any TrainablePolicy)? = nil) async throws -> Set<String> {
        let policy = policy ?? tried.policy()
        let base = try await policy.snapshot()
        var (past, names): ([[Episode]], Set<String>) = ([], [])
        for number in 1...2 {
            let history = past
            let workshop = try Workshop(
                policy: policy, generation: number, seed: SeedTree(root: 3)("generation", number), family: tried.family,
                start: try await policy.snapshot(), base: base, budget: tried.recipe.budget, preferences: tried.preferences,
                usage: tried.recipe.usage(of: tried.family), history: { history[$0 - 1] }, earlierLength: number > 1 ? 10 : nil,
                meter: PhaseMeter(clock: ManualClock()))
            try await tried.follow(in: workshop)
            past.append(await workshop.episodes)
            names.formUnion(await workshop.metrics.keys)
        }
        return names
    }
}
