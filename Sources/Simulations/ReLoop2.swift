import Foundation
package import Randomness

/// Foretells clicks by the inner product of learned vectors, and learns slowly.
package struct ClickModel: Sendable, Codable {
    /// The vector of each person.
    package private(set) var user_UD: [[Double]]
    /// The vector of each item.
    package private(set) var item_ID: [[Double]]
    private var bias_U: [Double]
    /// The log odds that each item adds for everybody.
    package private(set) var bias_I: [Double]
    private var bias = 0.0

    /// Small random vectors.
    package init(users: Int, items: Int, dimension: Int = 6, key: SeedTree) {
        var generator = key("model").generator
        func vectors(_ count: Int) -> [[Double]] { (0..<count).map { _ in (0..<dimension).map { _ in 0.3 * generator.normal() } } }
        user_UD = vectors(users)
        item_ID = vectors(items)
        bias_U = [Double](repeating: 0, count: users)
        bias_I = [Double](repeating: 0, count: items)
    }

    /// Whether its arrays have these sizes, as they do unless its file was damaged.
    package func isValid(users: Int, items: Int, dimension: Int) -> Bool {
        [user_UD.count, bias_U.count, item_ID.count, bias_I.count] == [users, users, items, items]
            && (user_UD + item_ID).allSatisfy { $0.count == dimension }
    }

    /// How likely a click is: ŷ.
    package func chance(_ user: Int, _ item: Int) -> Double {
        1 / (1 + exp(-(bias + bias_U[user] + bias_I[item] + innerProduct(user_UD[user], item_ID[item]))))
    }

    /// The model's representation of a person with an item: both vectors, each of length 1.
    package func representation(_ user: Int, _ item: Int) -> [Double] {
        [user_UD[user], item_ID[item]].flatMap { vector in
            let length = innerProduct(vector, vector).squareRoot()
            return vector.map { $0 / length }
        }
    }

    /// A step down the slope of the logistic loss.
    package mutating func learn(_ view: ClickView, rate: Double) {
        let user = view.user
        let item = view.item
        let step = rate * ((view.isClicked ? 1 : 0) - chance(user, item))
        bias += 0.1 * step
        bias_U[user] += step
        bias_I[item] += step
        for place in user_UD[user].indices {
            let u = user_UD[user][place]
            let i = item_ID[item][place]
            user_UD[user][place] += step * i - 0.002 * rate * u
            item_ID[item][place] += step * u - 0.002 * rate * i
        }
    }
}

/// An item that was shown to a person.
package struct ClickView: Sendable, Hashable {
    package let user: Int
    package let item: Int
    package let isClicked: Bool

    /// A view.
    package init(user: Int, item: Int, isClicked: Bool) { (self.user, self.item, self.isClicked) = (user, item, isClicked) }

    /// The log loss of a predicted chance of a click, in nats.
    package func loss(of chance: Double) -> Double { -log(isClicked ? chance : 1 - chance) }
}

/// Adds a share of the expected error to a model's chance: the share that would have been best in the period before.
package struct ClickCorrection: Sendable, Codable {
    private static let strengths = [0, 0.25, 0.5, 0.75, 1]

    /// λ; 0 in the first period.
    package private(set) var strength = 0.0
    private var loss_S = strengths.map { _ in 0.0 }

    /// A correction at the start of the first period.
    package init() {}

    /// Whether it has a loss for each strength, as it does unless its file was damaged.
    package var isValid: Bool { loss_S.count == Self.strengths.count }

    /// The corrected chance ŷ + λ ê, from 0.001 to 0.999.
    package func corrected(_ chance: Double, by error: Double) -> Double { Self.limited(chance + strength * error) }

    /// Adds the loss that each strength would have had on a view.
    mutating func learn(_ view: ClickView, chance: Double, error: Double) {
        for place in loss_S.indices { loss_S[place] += view.loss(of: Self.limited(chance + Self.strengths[place] * error)) }
    }

    /// Takes the strength with the least loss in the period that ends.
    package mutating func endPeriod() {
        strength = Self.strengths[loss_S.indices.min { loss_S[$0] < loss_S[$1] } ?? 0]
        loss_S = loss_S.map { _ in 0 }
    }

    private static func limited(_ chance: Double) -> Double { min(0.999, max(0.001, chance)) }
}

/// Estimates how far off a model now is, from the errors that it made of late.
package protocol ErrorMemory: Sendable {
    /// The error to expect, 0 if nothing is known: ê.
    func error(_ representation: [Double], of item: Int) -> Double
    /// Learns an error: e = y − ŷ.
    mutating func learn(_ error: Double, _ representation: [Double], of item: Int)
}

extension ErrorMemory {
    /// Predicts a view with the model's corrected chance, then learns the model's error.
    package mutating func meet(_ view: ClickView, model: ClickModel, correction: inout ClickCorrection) -> Double {
        let chance = model.chance(view.user, view.item)  // ŷ
        let representation = model.representation(view.user, view.item)
        let error = error(representation, of: view.item)  // ê
        correction.learn(view, chance: chance, error: error)
        learn((view.isClicked ? 1 : 0) - chance, representation, of: view.item)
        return correction.corrected(chance, by: error)
    }
}

/// A mean that forgets.
struct FadingMean: Sendable, Codable {
    private var sum = 0.0
    private var count = 0.0

    /// The mean of all together, drawn towards 0 as if each had seen five zeros besides.
    static func mean(_ all: some Collection<FadingMean>) -> Double {
        all.reduce(0) { $0 + $1.sum } / (all.reduce(0) { $0 + $1.count } + 5 * Double(all.count))
    }

    /// Adds a value; earlier ones decay by the share that is kept.
    mutating func learn(_ value: Double, keeping share: Double) {
        sum = share * sum + value
        count = share * count + 1
    }
}

/// Errors by locality-sensitive hashing: reading and writing take the same time however much was stored.
package struct HashedErrors: ErrorMemory, Codable {
    /// By table and bit, the direction that decides it.
    private let plane_LBD: [[[Double]]]
    private var bucket_LH: [[FadingMean]]

    /// Empty tables, each with as many random planes as bits.
    package init(tables: Int = 10, bits: Int = 8, dimension: Int, key: SeedTree) {
        var generator = key("planes").generator
        plane_LBD = (0..<tables).map { _ in (0..<bits).map { _ in (0..<dimension).map { _ in generator.normal() } } }
        bucket_LH = [[FadingMean]](repeating: [FadingMean](repeating: FadingMean(), count: 1 << bits), count: tables)
    }

    /// Whether planes and buckets fit together and have this dimension, as they do unless its file was damaged.
    package func isValid(dimension: Int) -> Bool {
        plane_LBD.count == bucket_LH.count && plane_LBD.joined().allSatisfy { $0.count == dimension }
            && zip(plane_LBD, bucket_LH).allSatisfy { $0.count < 32 && $1.count == 1 << $0.count }
    }

    /// The bucket of each table: a bit for each plane, 1 on its upper side.
    func buckets(of representation: [Double]) -> [Int] {
        plane_LBD.map { plane_BD in plane_BD.reduce(0) { 2 * $0 + (innerProduct($1, representation) > 0 ? 1 : 0) } }
    }

    package func error(_ representation: [Double], of item: Int) -> Double {
        FadingMean.mean(zip(bucket_LH, buckets(of: representation)).map { $0[$1] })
    }

    package mutating func learn(_ error: Double, _ representation: [Double], of item: Int) {
        for (table, bucket) in buckets(of: representation).enumerated() { bucket_LH[table][bucket].learn(error, keeping: 0.97) }
    }
}

/// The errors of the most similar views, found by comparing with all that are kept: the exact search that hashing approximates.
package struct NearestErrors: ErrorMemory {
    private var kept: [(representation: [Double], error: Double)] = []
    private var next = 0

    /// An empty memory.
    package init() {}

    package func error(_ representation: [Double], of item: Int) -> Double {
        var sum = 0.0
        var count = 0.0
        for view in kept {
            let similarity = innerProduct(view.representation, representation)
            guard similarity > 1.2 else { continue }
            sum += exp(6 * (similarity - 2)) * view.error
            count += exp(6 * (similarity - 2))
        }
        return sum / (count + 0.2)
    }

    package mutating func learn(_ error: Double, _ representation: [Double], of item: Int) {
        if kept.count < 3000 { kept.append((representation, error)) } else { kept[next] = (representation, error) }
        next = (next + 1) % 3000
    }
}

/// One error for each item, or for all: the baseline that a memory of similar views must beat.
package struct MeanErrors: ErrorMemory {
    private var mean_I: [FadingMean]
    private let keptShare: Double

    /// Empty means; with a single one, all items share it.
    package init(items: Int, keptShare: Double) {
        mean_I = [FadingMean](repeating: FadingMean(), count: items)
        self.keptShare = keptShare
    }

    package func error(_ representation: [Double], of item: Int) -> Double { FadingMean.mean([mean_I[item % mean_I.count]]) }

    package mutating func learn(_ error: Double, _ representation: [Double], of item: Int) {
        mean_I[item % mean_I.count].learn(error, keeping: keptShare)
    }
}

/// The forecasts of a click model over twelve periods of a simulated feed whose people change their tastes.
package struct ClickSimulation: Sendable {
    /// The predicted chances of one period's views, and whether each was clicked.
    package struct Period: Sendable {
        package let chances: [Double]
        package let clicks: [Bool]
    }

    package static let items = 200
    private static let users = 300

    package let periods: [Period]
    /// The mean log loss of a view, in nats.
    package let loss: Double

    /// Runs the simulation.
    ///
    /// - Parameters:
    ///   - refreshes: Whether the model learns each period's views at its end.
    ///   - rate: The rate at which the model learns each view at once; 0 if it does not.
    ///   - memory: Corrects the model's chances; nil for no correction.
    ///   - period: The number of views in a period.
    ///   - seed: Draws the world, the model and the views.
    package init(refreshes: Bool, rate: Double, memory: (any ErrorMemory)?, period: Int, seed: SeedTree) {
        var memory = memory
        var world = ClickWorld(users: Self.users, items: Self.items, bias: -1, key: seed)
        var model = ClickModel(users: Self.users, items: Self.items, key: seed)
        var generator = seed("views").generator
        func view(_ world: ClickWorld) -> ClickView {
            let user = generator.index(below: Self.users)
            let item = generator.index(below: Self.items)
            return ClickView(user: user, item: item, isClicked: generator.uniform() < world.chance(user, item))
        }
        for _ in 0..<20 * period { model.learn(view(world), rate: 0.1) }
        var correction = ClickCorrection()
        var losses = 0.0
        var periods: [Period] = []
        for number in 0..<12 {
            if number % 4 == 2 { world.turnFashion(key: seed("period", number)) }
            var chances = [Double]()
            var views = [ClickView]()
            for _ in 0..<period {
                let view = view(world)
                let chance =
                    memory?.meet(view, model: model, correction: &correction)
                    ?? correction.corrected(model.chance(view.user, view.item), by: 0)
                chances.append(chance)
                losses += view.loss(of: chance)
                if rate > 0 { model.learn(view, rate: rate) }
                views.append(view)
            }
            periods.append(Period(chances: chances, clicks: views.map(\.isClicked)))
            correction.endPeriod()
            if refreshes { for view in views { model.learn(view, rate: 0.05) } }
        }
        self.periods = periods
        loss = losses / Double(periods.count * period)
    }
}
