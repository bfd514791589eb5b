import Autodidact
import Composition
import RunStore
import Systems
import Texts

/// The contestants of a request with their settings, as far as they can be checked without a task and a model.
struct LineUp {
    /// A recipe, a solver or a predictor as the user named it.
    struct Entry {
        enum Method {
            case recipe(any Recipe.Type)
            case solver(SolverCard)
            case predictor
        }

        let name: String
        let method: Method
        /// The user's settings, by their full keys.
        var settings: [String: String]
    }

    private(set) var entries: [Entry]
    /// The assignments of `--set` that belong to the model and to remote backends.
    private(set) var modelSettings: [String] = [], backendSettings: [String] = []
    /// The assignments that were derived from the time limit, which a repetition without a limit must state.
    private(set) var chosenSettings: [String] = []

    /// The only key of a run's settings that a contestant may have.
    static let generations = "generations"
    static let recipePrefix = RecipeSizing.prefix
    /// The keys of a predictor: its encoder, as `improve --embeddings` names it, and the time of its search.
    static let embeddings = predictorPrefix + "embeddings", seconds = predictorPrefix + "seconds"
    fileprivate static let predictorPrefix = "predictor.", predictorName = "predictor"

    /// - Throws: `BadInput` or `SettingsError` for unknown names and keys, for fewer than two contestants, and for equal ones.
    init(_ request: CompareRequest) throws {
        entries = try request.contestants.map(Entry.init)
        var given: Set<String> = []
        for assignment in request.settings {
            guard let (key, value) = Self.parts(of: assignment) else {
                throw BadInput("--set \(assignment.shown) is not of the form key=value; write the contestants before --set")
            }
            guard given.insert(key).inserted else { throw SettingsError.noEffect(key: key, because: "it is given twice") }
            if key.hasPrefix("backend.") {
                backendSettings.append(assignment)
            } else if key.hasPrefix("adapter.") || key == "conversation" {
                modelSettings.append(assignment)
            } else {
                try share(key, value)
            }
        }
        guard entries.count >= 2 else {
            throw BadInput("name at least two recipes or solvers, as in 'autodidact compare sft grpo --task rows.csv'")
        }
        guard predictors < entries.count else {
            throw BadInput(
                "name a recipe or a solver beside 'predictor'; 'autodidact improve FILE --by predictor' compares only predictors")
        }
        if entries.contains(where: { $0.isPredictor && $0.settings[Self.seconds] == nil }) {
            let limit = request.timeLimit ?? ImprovementRequest.defaultSeconds
            let time = ComparisonBudget.plannedShare * limit * ComparisonBudget.predictorShare(among: entries.count)
            let value = "\(max(1, Int(time.rounded())))"
            try share(Self.seconds, value)
            chosenSettings = ["\(Self.seconds)=\(value)"]
        }
        var seen: [[String]: String] = [:]
        for entry in entries {
            guard let twin = seen.updateValue(entry.name, forKey: try entry.identity()) else { continue }
            throw BadInput(
                "'\(twin.shown)' and '\(entry.name.shown)' are the same contestant; leave one out, or give it other settings as "
                    + "NAME:key=value")
        }
        try checkResources(of: request)
    }

    /// The number of contestants that search for a predictor.
    var predictors: Int { entries.count(where: \.isPredictor) }

    fileprivate static func parts(of assignment: some StringProtocol) -> (key: String, value: String)? {
        let parts = assignment.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map { String($0).withoutOuterSpace }
        return parts.count == 2 && !parts[0].isEmpty ? (parts[0], parts[1]) : nil
    }

    /// Gives a setting to the contestants that have its key, unless they state their own value.
    private mutating func share(_ key: String, _ value: String) throws {
        let keys = try entries.map { try $0.keys() }, owners = entries.indices.filter { keys[$0].contains(key) }
        guard !owners.isEmpty else {
            let all = Array(keys.joined())
            let meant = all.first { $0.hasSuffix("." + key) } ?? nearestName(to: key, among: all)
            throw BadInput(
                "--set \(key.shown): no contestant has this setting; "
                    + (meant.map { "did you mean '\($0)'?" }
                        ?? "compare takes recipe.*, solver.*, predictor.*, generations, adapter.*, conversation and backend.*"))
        }
        let open = owners.filter { entries[$0].settings[key] == nil }
        if open.isEmpty { throw SettingsError.noEffect(key: key, because: "each contestant that has it states its own value") }
        for index in open { entries[index].settings[key] = value }
    }

    private func checkResources(of request: CompareRequest) throws {
        if let harness = request.task.harness, let solver = entries.first(where: { $0.solver() != nil }) {
            throw BadInput("solver '\(solver.name.shown)' gives single responses, and \(harness.option) plays episodes; compare recipes")
        }
        let unused = [
            ("--critic", try request.critic != nil && !entries.contains { try $0.takesCritic() }),
            ("--teacher", request.teacher != nil && !entries.contains(where: \.takesTeacher)),
            ("--preferences", request.preferences != nil && !entries.contains(where: \.takesPreferences)),
        ]
        if let option = unused.first(where: \.1)?.0 { throw BadInput("\(option) would have no effect: no contestant uses it") }
    }
}

extension LineUp.Entry {
    /// Reads `NAME` or `NAME:key=value,…`; a key may lack its prefix, and a part without `=` continues a list.
    fileprivate init(_ text: String) throws {
        let slug = String(text.prefix { $0 != ":" })
        (name, method, settings) = (text, try Self.method(named: slug), [:])
        let prefix = isPredictor ? LineUp.predictorPrefix : recipe == nil ? SolverRequest.prefix : LineUp.recipePrefix
        var last: String?
        for part in slug == text ? [] : text.dropFirst(slug.count + 1).split(separator: ",", omittingEmptySubsequences: false) {
            if let (short, value) = LineUp.parts(of: part) {
                let key = short.hasPrefix(prefix) || short == LineUp.generations && recipe != nil ? short : prefix + short
                guard settings.updateValue(value, forKey: key) == nil else {
                    throw SettingsError.noEffect(key: key, because: "it is given twice")
                }
                last = key
            } else if let last {
                settings[last, default: ""] += "," + part
            } else {
                throw BadInput("contestant '\(text.shown)' has no key=value after its colon; write it as \(slug):key=value,key=value")
            }
        }
    }

    var recipe: (any Recipe.Type)? { if case .recipe(let type) = method { type } else { nil } }
    var isPredictor: Bool { if case .predictor = method { true } else { false } }

    /// The time of a predictor's search.
    func searchSeconds() throws -> Double {
        let text = settings[LineUp.seconds] ?? ""
        guard let seconds = Double(text), (1...1e6).contains(seconds) else {
            throw BadInput("\(LineUp.seconds) is '\(text.shown)'; allowed: a number from 1 to 1000000")
        }
        return seconds
    }

    /// Whether it learns from `--teacher`, unless its settings name another source.
    var takesTeacher: Bool {
        guard let (key, value) = recipe?.teacherAssignment.flatMap(LineUp.parts) else { return false }
        return settings[LineUp.recipePrefix + key, default: value] == value
    }

    /// Whether it learns from given preferences, unless its settings name another source.
    var takesPreferences: Bool {
        guard case .ownOrGiven(let key)? = recipe?.preferences else { return recipe?.preferences == .given }
        return settings[LineUp.recipePrefix + key, default: "given"] == "given"
    }

    /// Whether it is a solver that uses `--critic`.
    func takesCritic() throws -> Bool {
        guard let solver = try solver()?.resolved() else { return false }
        return solver.requires(.critic)
            || solver.lines.contains { $0.key == SolverRequest.prefix + "check" && $0.value == CheckChoice.auto.rawValue }
    }

    /// The request of a solver, without a critic; nil for other contestants.
    func solver() -> SolverRequest? {
        if case .solver(let card) = method { SolverRequest(card.slug, settings: settings.assignments) } else { nil }
    }

    fileprivate func keys() throws -> [String] {
        if isPredictor { return [LineUp.embeddings, LineUp.seconds] }
        return try recipe.map { $0.settingLines.map(\.key) + [LineUp.generations] } ?? solver()?.resolved().lines.map(\.key) ?? []
    }

    /// The method with the stated settings in their normal form, which checks their keys and types.
    fileprivate func identity() throws -> [String] {
        switch method {
        case .recipe(let type): return [type.card.slug] + (try type.normalised(settings))
        case .solver(let card):
            let lines = try SolverRequest(card.slug, settings: settings.assignments).resolved().lines
            return [card.slug] + lines.filter { settings[$0.key] != nil }.map { "\($0.key)=\($0.value)" }
        case .predictor:
            let known = try keys()
            if let unknown = settings.keys.sorted().first(where: { !known.contains($0) }) {
                throw BadInput("contestant '\(name.shown)' has no setting \(unknown.shown); allowed: \(known.joined(separator: ", "))")
            }
            return [LineUp.predictorName, settings[LineUp.embeddings] ?? "", "\(try searchSeconds())"]
        }
    }

    private static func method(named slug: String) throws -> Method {
        if slug == LineUp.predictorName { return .predictor }
        if let solver = SolverCatalogue.solver(named: slug) { return .solver(solver.card) }
        if SystemCatalogue.system(named: slug) != nil { return .recipe(try RecipeCatalogue.recipe(named: slug)) }
        if slug == "last" || RunStore.resemblesID(slug) && !TaskName.isFile(slug) {
            throw BadInput(
                "'\(slug.shown)' is no recipe or solver; to compare two results, use "
                    + "'autodidact eval --model NEW --compare OLD --test FILE'; to start all contestants from one, name it with --model")
        }
        let names = RecipeCatalogue.all.map { $0.card.slug } + SolverCatalogue.all.map { $0.card.slug } + [LineUp.predictorName]
        let meant = TaskName.isFile(slug) || TaskName.refusal(of: slug) == nil ? "--task " + slug : nearestName(to: slug, among: names)
        throw BadInput(
            "there is no recipe or solver '\(slug.shown)'; "
                + (meant.map { "did you mean '\($0.shown)'?" } ?? "see 'autodidact recipes' and 'autodidact solvers'"))
    }
}

extension Recipe {
    fileprivate static func normalised(_ settings: [String: String]) throws -> [String] {
        try SettingsChanges(assignments: settings.assignments).applied(to: SettingsTree(defaults: SettingsOfRun<Settings>()))
            .keys.filter { settings[$0.key] != nil }.map { "\($0.key)=\($0.value)" }
    }
}
