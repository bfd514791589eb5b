package import Randomness

/// People who belong to several groups at once, and whose outcomes depend on all of these.
///
/// Each attribute, such as an age class, has some values, and all who share a value are a group; group 0 is everybody. An outcome is the
/// mean over a person's attributes of a linear function that belongs to the value, with noise.
package struct Population: Sendable {
    /// A person whose outcome is to be predicted.
    package struct Person: Sendable, Hashable {
        /// [D]: 1 and standard normal numbers.
        let feature_D: [Double]
        /// The groups, rising, from everybody on.
        package let groups: [Int]
        /// −1…1.
        let outcome: Double

        /// A person.
        package init(feature_D: [Double], groups: [Int], outcome: Double) {
            self.feature_D = feature_D
            self.groups = groups
            self.outcome = outcome
        }
    }

    private let values: [Int]
    /// The linear function of each group but everybody.
    private let weight_GD: [[Double]]

    /// A population whose functions are drawn from a key.
    ///
    /// - Parameters:
    ///   - values: How many values each attribute has.
    ///   - features: How many numbers are known of a person, without the leading 1.
    ///   - difference: How far the groups' functions lie apart; 0 gives all the same.
    package init(values: [Int], features: Int, difference: Double, key: SeedTree) {
        var generator = key("functions").generator
        func function(_ scale: Double) -> [Double] {
            (0...features).map { _ in 0.3 * scale / Double(features + 1).squareRoot() * generator.normal() }
        }
        let common_D = function(1)
        self.values = values
        weight_GD = (0...values.reduce(0, +)).map { _ in zip(common_D, function(difference)).map { $0 + $1 } }
    }

    /// How many groups there are, everybody included.
    package var groups: Int { weight_GD.count }

    /// People one after the other.
    package func people(_ count: Int, key: SeedTree) -> [Person] {
        var generator = key("people").generator
        return (0..<count).map { _ in
            var groups = [0]
            var first = 1
            for count in values {
                groups.append(first + generator.index(below: count))
                first += count
            }
            let feature_D = [1] + (1..<weight_GD[0].count).map { _ in generator.normal() }
            let sum = groups.dropFirst().reduce(0) { $0 + innerProduct(weight_GD[$1], feature_D) }
            let outcome = sum / Double(values.count) + 0.1 * generator.normal()
            return Person(feature_D: feature_D, groups: groups, outcome: min(1, max(-1, outcome)))
        }
    }

    /// The people in the order of their combinations of groups.
    package static func sortedByGroups(_ people: [Person]) -> [Person] { people.sorted { $0.groups.lexicographicallyPrecedes($1.groups) } }
}
