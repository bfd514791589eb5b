import Autodidact
import Networks
import Randomness
import Simulations
import Systems
import Texts

/// Online Matching (arXiv:2307.15893) on a log of randomised recommendations, measured by replay (Li et al., arXiv:1003.5956).
///
/// A row is worth click / propensity to a contestant that chooses the logged item, and 0 to any other: an unbiased estimate of its click
/// rate. A matrix factorisation of the first half replaces the paper's two-tower model.
struct OnlineMatchingFitter: Fitter {
    struct Settings: SettingsGroup {
        @Setting("clusters of users", 1...200) var clusters = 20
        @Setting("nearest clusters that describe a user", 1...200) var nearest = 5
        @Setting("items linked to each cluster", 1...1000) var links = 20
        @Setting("share of requests that explore (paper: 0.01 to 0.02)", 0...1) var exploration = 0.1
        @Setting("numbers in the vector of a user or an item", 1...128) var dimension = 6
        @Setting("passes of the click model over the first half of the log", 1...100) var passes = 5
        @Setting("learning rate of the click model", 0.0001...1) var rate = 0.05
    }

    static let slug = "online-matching"
    static let sources: Set<FitSource> = [.rows]
    static let propensity = ColumnRole(
        "propensity", "the probability with which the logged item was chosen; not needed if all were equally likely",
        usual: ["propensity", "propensity_score", "pscore"])
    static let roles = [ClickLog.user, ClickLog.item, ClickLog.click, propensity]
    static var ownUse: OwnUse {
        OwnUse(
            [.init("fit online-matching --rows clicks.csv --output DIR", "choose an item for each user, and measure it by replay")],
            files: "clicks.csv has the columns user, item and click (0 or 1), in time order; its items were chosen uniformly at random, "
                + "or a column propensity has the probability of each choice.")
    }

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let log = try ClickLog(input), items = log.items.values.count
        let (propensities, assumption) = try Self.propensities(of: log, in: input)
        // Users are numbered by their first rows, so those of the first half come first.
        let users = (log.earlier.map(\.user).max() ?? 0) + 1, clusters = min(settings.clusters, users)
        input.notify("linking \(clusters) clusters of \(users) users to \(items) items")
        let model = try log.model(dimension: settings.dimension, passes: settings.passes, rate: settings.rate, key: input.seed)
        // The last number lets an item's bias count in the inner product.
        let taste_UD = (0..<users).map { Array(model.representation($0, 0).prefix(settings.dimension)) + [1] }
        var graph = MatchingGraph(clusters: clusters, of: taste_UD, key: input.seed)
        graph.link((0..<items).map { model.item_ID[$0] + [model.bias_I[$0]] }, linksPerCluster: settings.links)
        let memberships_U = taste_UD.map { graph.memberships(of: $0, count: settings.nearest) }
        func candidates(_ user: Int) -> [MatchingGraph.Candidate] { user < users ? graph.candidates(for: memberships_U[user]) : [] }

        var (bandit, generator) = (DiagonalLinUCB(items: items, clusters: clusters), input.seed("requests").generator)
        func learn(_ view: ClickView) throws {
            try Task.checkCancellation()
            guard let linked = candidates(view.user).first(where: { $0.item == view.item }) else { return }
            bandit.learn(view.isClicked ? 1 : 0, of: view.item, from: linked.context)
        }
        for view in log.earlier { try learn(view) }
        let favourite = Self.mostClicked(in: log, propensities: propensities)
        let offline_U = (0..<users).map { user in (0..<items).map { Float(model.chance(user, $0)) }.argmax }
        var (value_CR, matches, skipped) = ([[Double]](repeating: [], count: 4), [0, 0, 0], [ClickView]())
        input.notify("replaying \(log.later.count) later views")
        for (view, propensity) in zip(log.later, propensities[log.later.indices]) {
            try Task.checkCancellation()
            let explores = generator.uniform() < settings.exploration, isKnown = view.user < users
            let choices = [
                isKnown ? bandit.choice(among: candidates(view.user), explores: explores, using: &generator).item : favourite, favourite,
                isKnown ? offline_U[view.user] : favourite,
            ]
            for (place, choice) in choices.enumerated() {
                value_CR[place].append(choice == view.item && view.isClicked ? 1 / propensity : 0)
                matches[place] += choice == view.item ? 1 : 0
            }
            value_CR[3].append(view.isClicked ? 1 : 0)
            if choices[0] == view.item { try learn(view) } else { skipped.append(view) }
        }
        for view in skipped { try learn(view) }
        let best = (0..<users).map { log.items.values[bandit.choice(among: candidates($0), explores: false, using: &generator).item] }
        let names = ["online matching", "most-clicked item", "offline click model", "logged choices"]
        return Fit(
            model: MatchedItems(users: log.users, items: best, favourite: log.items.values[favourite]),
            measure: .init("estimated click rate", isHigherBetter: true, isShare: true), cases: "blocks of later views",
            contestants: zip(names, value_CR).map(RowBlocks.contestant),
            notes: [
                "All contestants learn from the first \(log.earlier.count) rows. A later row counts, with the weight 1 / propensity, only "
                    + "if a contestant chooses its item: \(matches[0]) rows for online matching, which then learns their clicks, and "
                    + "\(matches[1]) for the most-clicked item. With few such rows the estimates are unreliable.",
                assumption,
                "\(log.later.count { $0.user >= users }) later rows have new users, who get the most-clicked item.",
                "The log has no descriptions of items, so the paper's case of fresh items is not measured. The stored choices also use "
                    + "the rows that replay skipped, and do not explore.",
            ])
    }

    /// The probability of each row's logged item, and the sentence that states the assumption.
    private static func propensities(of log: ClickLog, in input: FitInput) throws(NumberError) -> ([Double], String) {
        let (table, items) = (input.table, log.items.values.count), column = log.items.column.shown
        if items < 2 { throw NumberError("\(table.name): column '\(column)' has one item, so there is no choice; add rows of other items") }
        guard table.count >= 20 * items else {
            throw NumberError("\(table.name) has \(table.count) rows for \(items) items, and replay needs 20 for each; add rows")
        }
        if try !input.optionalColumns(propensity).isEmpty {
            let name = try input.column(propensity)
            return (
                try table.numbers([name], in: 1e-6...1).map { Double($0[0]) },
                "The estimates assume that '\(name.shown)' is the true probability of each logged choice, and that every item could "
                    + "have been chosen in every row."
            )
        }
        var count_I = [Double](repeating: 0, count: items)
        for view in log.views { count_I[view.item] += 1 }
        let (expected, degrees) = (Double(table.count) / Double(items), Double(items - 1))
        // Pearson's χ²; a uniform log exceeds this bound less than once in 10,000 times.
        guard count_I.reduce(0, { $0 + ($1 - expected) * ($1 - expected) / expected }) < degrees + 5 * (2 * degrees).squareRoot() + 10
        else {
            throw NumberError(
                "\(table.name): the items of column '\(column)' occur \(Int(count_I.min() ?? 0)) to \(Int(count_I.max() ?? 0)) times, so "
                    + "they were not chosen uniformly at random and replay would be biased; name the probability of each choice with "
                    + "--columns propensity=NAME")
        }
        return (
            log.views.map { _ in 1 / Double(items) },
            "The estimates assume that each logged item was drawn uniformly from all \(items), for every user alike. The items' counts "
                + "agree with that, but cannot prove it."
        )
    }

    /// The item with the highest click rate in the first half, by inverse propensity weighting.
    private static func mostClicked(in log: ClickLog, propensities: [Double]) -> Int {
        var click_I = [Double](repeating: 0, count: log.items.values.count), view_I = click_I
        for (view, propensity) in zip(log.earlier, propensities) {
            view_I[view.item] += 1 / propensity
            click_I[view.item] += view.isClicked ? 1 / propensity : 0
        }
        return zip(click_I, view_I).map { Float($0 / max($1, 1)) }.argmax
    }
}

/// The item to recommend to each user of a log.
struct MatchedItems: NumberModel {
    static let kind = "matched-items"

    let users: ColumnValues
    /// The item of each user of the log's first half.
    let items: [String]
    /// The most-clicked item, which all other users get.
    let favourite: String

    var isValid: Bool { items.count <= users.values.count }

    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let numbers = try users.numbers(in: table)
        return [
            PredictedColumn("recommended_item", labels: numbers.map { $0 < items.count ? items[$0] : favourite }),
            PredictedColumn("known", labels: numbers.map { $0 < items.count ? "yes" : "no" }),
        ]
    }
}
