import Foundation
import Randomness

/// A simulated population that may click on the items shown to it.
///
/// The chance of a click rises with the match between an item's traits and a person's taste, and with the item's appeal, which is the same
/// for all people and unknown beforehand. Its description, from which a model can guess the traits, is inexact.
struct ClickWorld: Sendable {
    /// [U][D], of length 1 on average at first.
    private(set) var taste_UD: [[Double]]
    private(set) var trait_ID: [[Double]]
    private(set) var description_ID: [[Double]]
    private(set) var appeal_I: [Double]
    /// The log odds of a click if taste and appeal contribute 0.
    private let bias: Double

    /// A world drawn from a key.
    init(users: Int, items: Int, dimension: Int = 6, bias: Double, key: SeedTree) {
        var generator = key("tastes").generator
        taste_UD = (0..<users).map { _ in (0..<dimension).map { _ in generator.normal() / Double(dimension).squareRoot() } }
        trait_ID = [[Double]](repeating: [Double](repeating: 0, count: dimension), count: items)
        description_ID = trait_ID
        appeal_I = [Double](repeating: 0, count: items)
        self.bias = bias
        renew(0..<items, key: key("first items"))
    }

    /// How likely a person clicks on an item.
    func chance(_ user: Int, _ item: Int) -> Double {
        1 / (1 + exp(-(bias + innerProduct(taste_UD[user], trait_ID[item]) + appeal_I[item])))
    }

    /// Puts new items into the places of old ones.
    mutating func renew(_ items: Range<Int>, key: SeedTree) {
        var generator = key("items").generator
        for item in items {
            trait_ID[item] = trait_ID[item].map { _ in 1.5 * generator.normal() }
            description_ID[item] = trait_ID[item].map { $0 + generator.normal() }
            appeal_I[item] = generator.normal()
        }
    }

    /// Lets a fashion come up: all whose taste points one way, half of the people, come to like one kind of thing more.
    mutating func turnFashion(key: SeedTree) {
        var generator = key("fashion").generator
        let followers_D = taste_UD[0].map { _ in generator.normal() }
        let liked_D = taste_UD[0].map { _ in generator.normal() }
        let length = innerProduct(liked_D, liked_D).squareRoot()
        for user in taste_UD.indices where innerProduct(followers_D, taste_UD[user]) > 0 {
            taste_UD[user] = zip(taste_UD[user], liked_D).map { $0 + $1 / length }
        }
    }
}
