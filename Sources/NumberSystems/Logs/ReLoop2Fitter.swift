import Autodidact
import Randomness
import Simulations
import Systems

/// ReLoop2 (arXiv:2306.08808) on a click log: a click model that is refreshed in periods, and corrected at once by its hashed errors.
struct ReLoop2Fitter: Fitter {
    struct Settings: SettingsGroup {
        @Setting("numbers in the vector of a user or an item", 1...128) var dimension = 6
        @Setting("passes of the click model over the first half of the log", 1...100) var passes = 2
        @Setting("learning rate of the click model; a refresh uses half of it", 0.0001...1) var rate = 0.1
        @Setting("periods of the second half; the click model is refreshed between them", 2...1000) var periods = 10
        @Setting("hash tables of the error memory", 1...64) var tables = 10
        @Setting("bits of each hash", 1...12) var bits = 8
    }

    static let slug = "reloop2"
    static let sources: Set<FitSource> = [.rows]
    static let roles = [ClickLog.user, ClickLog.item, ClickLog.click]
    static var ownUse: OwnUse {
        OwnUse(
            [.init("fit reloop2 --rows clicks.csv --output DIR", "predict clicks, and correct the predictions from recent errors")],
            files: "clicks.csv has the columns user, item and click (0 or 1), with a row for each shown item, in time order.")
    }

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let log = try ClickLog(input)
        input.notify("training on \(log.earlier.count) views of \(log.users.values.count) users and \(log.items.values.count) items")
        var model = try log.model(dimension: settings.dimension, passes: settings.passes, rate: settings.rate, key: input.seed)
        var hashed = HashedErrors(tables: settings.tables, bits: settings.bits, dimension: 2 * settings.dimension, key: input.seed)
        var byItem = MeanErrors(items: log.items.values.count, keptShare: 0.97)
        var (correction, itemCorrection) = (ClickCorrection(), ClickCorrection())
        var (loss_CR, strengths) = ([[Double]](repeating: [], count: 4), [String]())
        var clicks = log.earlier.count(where: \.isClicked)
        let periods = RowBlocks.ranges(of: log.later.indices, count: settings.periods)
        input.notify("predicting \(log.later.count) later views in \(periods.count) periods")
        for period in periods {
            strengths.append(correction.strength.fourDigits)
            for row in period {
                try Task.checkCancellation()
                let view = log.views[row]
                let chances = [
                    hashed.meet(view, model: model, correction: &correction),
                    correction.corrected(model.chance(view.user, view.item), by: 0),
                    byItem.meet(view, model: model, correction: &itemCorrection), Double(clicks + 1) / Double(row + 2),
                ]
                for (place, chance) in chances.enumerated() { loss_CR[place].append(view.loss(of: chance)) }
                clicks += view.isClicked ? 1 : 0
            }
            correction.endPeriod()
            itemCorrection.endPeriod()
            // The stored memory must hold the errors of the stored model.
            if period != periods.last { try ClickLog.train(&model, on: log.views[period], rate: settings.rate / 2) }
        }
        let names = ["hashed errors", "refreshed model", "refreshed model with each item's mean error", "click rate so far"]
        return Fit(
            model: CorrectedClickModel(
                users: log.users, items: log.items, clickColumn: log.clickColumn, dimension: settings.dimension, model: model,
                memory: hashed, correction: correction),
            measure: .init("log loss", isHigherBetter: false), cases: "blocks of later views",
            contestants: zip(names, loss_CR).map(RowBlocks.contestant),
            notes: [
                "The first \(log.earlier.count) rows train the click model. Each later row is predicted before its click is read; the "
                    + "memories learn it at once, and the model at the end of its period.",
                "A correction has the strength that was best in the period before; for hashed errors the last ones were "
                    + "\(strengths.suffix(10).joined(separator: ", ")). At 0 nothing is corrected.",
                "The click model is a matrix factorisation of users and items, and reads no other column. Its chances are kept from "
                    + "0.001 to 0.999. If the click rate so far does as well, the log has too few rows for each user and item.",
            ])
    }
}

/// A click model with the memory of its recent errors.
struct CorrectedClickModel: NumberModel {
    static let kind = "corrected-clicks"

    let users: ColumnValues
    let items: ColumnValues
    let clickColumn: String
    let dimension: Int
    let model: ClickModel
    let memory: HashedErrors
    let correction: ClickCorrection

    var isValid: Bool {
        model.isValid(users: users.values.count + 1, items: items.values.count + 1, dimension: dimension)
            && memory.isValid(dimension: 2 * dimension) && correction.isValid
    }

    /// The chance of a click in each row; a row's click, if the table has it, corrects the rows after it.
    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let pairs = Array(zip(try users.numbers(in: table), try items.numbers(in: table)))
        let clicks = table.columns(matching: clickColumn).isEmpty ? pairs.map { _ in "" } : try table.labels(clickColumn, allowsGaps: true)
        var (memory, correction, chances) = (memory, correction, [Double]())
        for (row, (user, item)) in pairs.enumerated() {
            if clicks[row].isEmpty {
                chances.append(correction.corrected(model.chance(user, item), by: memory.error(model.representation(user, item), of: item)))
            } else if let isClicked = ["0": false, "false": false, "1": true, "true": true][clicks[row].lowercased()] {
                chances.append(memory.meet(ClickView(user: user, item: item, isClicked: isClicked), model: model, correction: &correction))
            } else {
                throw table.fault(row: row, column: clickColumn, "the value is neither 0 nor 1; correct it, or leave the cell empty")
            }
        }
        return [
            PredictedColumn("click_probability", numbers: chances.map(Float.init)),
            PredictedColumn("known", labels: pairs.map { $0 < users.values.count && $1 < items.values.count ? "yes" : "no" }),
        ]
    }
}
