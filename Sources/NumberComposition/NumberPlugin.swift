import Autodidact
import Composition
import Foundation
import NumberSystems
import Reports
import RunStore
import Systems
import Texts

/// Denoisers and controllers as the models of runs and evaluations.
struct NumberPlugin: ModelPlugin {
    let fileName = NumberModelFile.name

    /// The recipes that learn only from the policy's own judged samples, and read no text.
    static let recipes = ["grpo", "expert-iteration", "raft", "prdp", "sail", "reward-design"]

    func model(in folder: URL) throws -> PluginModel {
        let model = try Numbers.model(in: folder.path), kind = type(of: model).kind
        let (policy, inputs): (NumberPolicy, ColumnScales)
        switch model {
        case let denoiser as Denoiser: (policy, inputs) = (NumberPolicy(denoiser, name: folder.path), denoiser.inputs)
        case let controller as Controller: (policy, inputs) = (NumberPolicy(controller, name: folder.path), controller.inputs)
        default:
            throw NumberError("'\(folder.path)' holds a \(kind), which is no policy; use it with 'autodidact apply DIR FILE --output OUT'")
        }
        return PluginModel(
            policy: policy, kind: kind, responseTokens: policy.responseTokens,
            defaults: { try Self.defaults(of: $0, for: kind, hasHarness: $1) + ["maximumTokens=\(policy.responseTokens)"] },
            taskRows: { try Self.taskRows(of: try NumberTable(path: $0), inputs: inputs) })
    }

    func sections(of run: RunOverview, in store: RunStore) throws -> [Markup] {
        let kept = try store.episodeGenerations(of: run.id)
        guard let first = kept.first, let last = kept.last else { return [] }
        let data = Data(try store.weights(of: run.id))
        let model = try NumberModelFile.model(in: data, named: "the weights of run \(run.id)", among: NumberCatalogue.models)
        let early = try store.episodes(of: run.id, generation: first, limit: Self.shownEpisodes)
        let count = try store.generations(of: run.id).first { $0.number == last }?.episodes ?? 0
        let late = try store.episodes(of: run.id, generation: last, offset: max(0, count - Self.shownEpisodes), limit: Self.shownEpisodes)
        let sets = [("start of generation \(first)", early), ("end of generation \(last)", late)]
        guard let picture = try Self.picture(of: sets, by: model, arePaths: run.manifest.taskFile?.harness != nil) else { return [] }
        let note = "Episodes of training, in the first two columns. The gate may have refused the later weights."
        return [HTMLReport.section("Samples", note: note) { picture.markup }]
    }

    private static let shownEpisodes = 400

    /// Settings for networks of some thousand weights, and for episodes of many turns.
    private static func defaults(of recipe: any Recipe.Type, for kind: String, hasHarness: Bool) throws(NumberError) -> [String] {
        let usable = recipes.filter { $0 != SAIL.card.slug || kind == Denoiser.kind }
        guard usable.contains(recipe.card.slug) else {
            throw NumberError("recipe '\(recipe.card.slug)' cannot train a \(kind); choose one of \(usable.joined(separator: ", "))")
        }
        let keys = Set(recipe.settingLines.map(\.key))
        let sizes = hasHarness ? ["recipe.steps=15", "recipe.problemsPerStep=4", "recipe.problems=64"] : []
        let own = (["recipe.learningRate=\(hasHarness && kind == Controller.kind ? 3e-3 : 1e-3)"] + sizes).filter {
            keys.contains(SettingsChanges.key(of: $0))
        }
        return own + (hasHarness ? ["evaluation.problems=60", "evaluation.sealedProblems=60", "evaluation.samplesPerProblem=2"] : [])
    }

    /// A problem for each row, on the line of that row; its prompt is a JSON object of the row's number and the model's inputs.
    private static func taskRows(of table: NumberTable, inputs: ColumnScales) throws(NumberError) -> [UInt8] {
        let rows = try table.numbers(inputs.names)
        _ = try inputs.standardized(rows, of: table)
        var (text, line) = ("", 1)
        for (row, values) in rows.enumerated() {
            let members = Dictionary(zip(inputs.names, values.map { JSONNode.number("\($0)") })) { first, _ in first }
            let prompt = JSONNode.object(members.merging(["#": .number("\(row + 1)")]) { own, _ in own }).text
            let gap = max(0, table.line(of: row) - line)
            text += String(repeating: "\n", count: gap) + JSONNode.object(["prompt": .string(prompt)]).text + "\n"
            line += gap + 1
        }
        return Array(text.utf8)
    }

    /// The responses of a denoiser as points, or the observations of episodes as paths; nil for discrete single responses.
    private static func picture(of sets: [(String, [Episode])], by model: any NumberModel, arePaths: Bool) throws -> NumberPicture? {
        let (denoiser, controller) = (model as? Denoiser, model as? Controller)
        if arePaths, let inputs = denoiser?.inputs ?? controller?.inputs, inputs.count > 0 {
            let layers = try sets.enumerated().map { place, set in
                let paths = try (place == 0 ? set.1.prefix(16) : set.1.suffix(16)).map { episode in
                    let texts = episode.turns.filter { $0.role == .environment && !$0.tokens.isEmpty }.compactMap(\.text)
                    return try texts.enumerated().map { turn, text in Array((try inputs.values(in: text) + [Float(turn)]).prefix(2)) }
                }
                return NumberPicture.Layer(set.0, paths: paths.filter { !$0.isEmpty })
            }
            return NumberPicture("Observed paths", x: inputs.names[0], y: (inputs.names + ["turn"])[1], layers: layers)
        }
        var outputs = denoiser?.outputs
        if case .continuous(let range)? = controller?.actions { outputs = range }
        guard let outputs else { return nil }
        let points = try sets.map { name, episodes in
            (name, try episodes.filter { !$0.response.isEmpty }.map { try outputs.values(in: $0.response) })
        }
        return NumberPicture("Generated points", of: points, columns: outputs.names)
    }
}
