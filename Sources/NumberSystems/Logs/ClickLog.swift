import Randomness
import Simulations
import Systems
import Texts

/// A user's log of shown items and clicks in time order, with users and items numbered by their first appearance.
struct ClickLog {
    static let user = ColumnRole("user", "the user who saw an item", usual: ["user", "user_id", "userid", "customer", "visitor"])
    static let item = ColumnRole("item", "the item that was shown", usual: ["item", "item_id", "itemid", "product", "article", "ad"])
    static let click = ColumnRole("target", "1 for a click, else 0", usual: ["click", "clicked", "is_click", "reward", "target", "label"])

    let users: ColumnValues
    let items: ColumnValues
    /// The name of the column of clicks.
    let clickColumn: String
    let views: [ClickView]

    /// Reads and checks the three columns.
    init(_ input: FitInput) throws(NumberError) {
        let (user, item) = (try input.column(Self.user), try input.column(Self.item))
        clickColumn = try input.column(Self.click)
        guard Set([user, item, clickColumn]).count == 3 else {
            throw NumberError(
                "column '\((user == item ? user : clickColumn).shown)' has two roles; name one each for user, item and target")
        }
        try input.requireRows(100)
        let userLabels = try input.table.labels(user)
        let itemLabels = try input.table.labels(item)
        users = ColumnValues(user, labels: userLabels)
        items = ColumnValues(item, labels: itemLabels)
        let pairs = zip(users.numbers(of: userLabels), items.numbers(of: itemLabels))
        views = zip(pairs, try input.binaryOutcomes(clickColumn)).map { ClickView(user: $0.0, item: $0.1, isClicked: $1) }
    }

    /// The first half of the log, which trains the click model.
    var earlier: ArraySlice<ClickView> { views[..<(views.count / 2)] }

    /// The second half of the log, on which the contestants are measured.
    var later: ArraySlice<ClickView> { views[(views.count / 2)...] }

    /// A click model of the first half, with a last user and a last item that stand for unknown ones.
    ///
    /// - Throws: `NumberError` if training diverges; `CancellationError`.
    func model(dimension: Int, passes: Int, rate: Double, key: SeedTree) throws -> ClickModel {
        var model = ClickModel(users: users.values.count + 1, items: items.values.count + 1, dimension: dimension, key: key)
        for _ in 0..<passes { try Self.train(&model, on: earlier, rate: rate) }
        return model
    }

    /// Trains a model for one pass.
    ///
    /// - Throws: `NumberError` if training diverges; `CancellationError`.
    static func train(_ model: inout ClickModel, on views: ArraySlice<ClickView>, rate: Double) throws {
        try Task.checkCancellation()
        for view in views { model.learn(view, rate: rate) }
        guard (model.user_UD + model.item_ID).joined().allSatisfy({ abs($0) < 1e3 }) else {
            throw NumberError("the click model diverged; lower its learning rate with --set rate=\((rate / 4).fourDigits)")
        }
    }
}
