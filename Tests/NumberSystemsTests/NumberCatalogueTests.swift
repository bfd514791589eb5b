import Autodidact
import Foundation
import NumberSystems
import Randomness
import Systems
import Testing

private let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()

@Suite("The systems of numbers")
struct NumberCatalogueTests {
    private static let slugs = NumberCatalogue.systems.filter { $0.family == "Numbers" }.map(\.slug)

    @Test("each keeps the rules of a study, says first what it does not show, and has its file", arguments: slugs)
    func card(slug: String) throws {
        let system = try #require(NumberCatalogue.systems.first { $0.slug == slug }), study = try #require(system.study)
        try study.validate(try study.arms(.full))
        #expect(study.card.notes[0].hasPrefix("Not shown: ") && study.card.notes[0].lowercased().contains("reconstructed"))
        #expect(try String(contentsOf: folder.appendingPathComponent("../../" + system.file), encoding: .utf8).contains(system.arxiv))
        let recipeFile = system.recipe?.file() ?? system.file
        #expect(recipeFile == system.file)
    }
}

@Suite("Files of models of numbers")
struct StoredModelTests {
    private static let fixtures = folder.appendingPathComponent("Fixtures")

    @Test("a file of format 1 opens, and predicts", arguments: NumberCatalogue.models.map { $0.kind })
    func opens(kind: String) throws {
        let data = try Data(contentsOf: Self.fixtures.appendingPathComponent(kind + ".json"))
        let model = try NumberModelFile.model(in: data, named: kind, among: NumberCatalogue.models)
        let table = try NumberTable(path: Self.fixtures.appendingPathComponent("rows.csv").path)
        let columns = try model.predictions(for: table, seed: SeedTree(root: 1))
        #expect(!columns.isEmpty && columns.allSatisfy { $0.cells.count == table.count && $0.cells.last != "" })
    }

    @Test(
        "a damaged or newer file is refused by name",
        arguments: [("\"format\":1", "\"format\":2"), ("\"steps\":", "\"steps\":-"), ("}", "")])
    func damaged(part: String, replacement: String) throws {
        let text = try String(contentsOf: Self.fixtures.appendingPathComponent("denoiser.json"), encoding: .utf8)
        let error = #expect(throws: NumberError.self) {
            try NumberModelFile.model(
                in: Data(text.replacing(part, with: replacement).utf8), named: "m.json", among: NumberCatalogue.models)
        }
        #expect(error?.description.hasPrefix("m.json ") == true)
    }
}
