import Foundation
import Predictors
import Randomness
import Testing

@Suite("Telling another topic by embeddings")
struct MeaningCheckTests {
    /// Unit vectors around one of eight axes.
    private func vectors(_ count: Int, around axes: Range<Int>, seed: UInt64) -> [[Float]] {
        var generator = SeedTree(root: seed).generator
        return (0..<count).map { row in
            let axis = axes.lowerBound + row % axes.count
            let vector: [Float] = (0..<8).map { ($0 == axis ? 1 : 0) + 0.4 * Float(generator.uniform() - 0.5) }
            let length = vector.reduce(0) { $0 + $1 * $1 }.squareRoot()
            return vector.map { $0 / length }
        }
    }

    @Test("nearly all new rows of the job pass and none of another topic, also once it is stored")
    func topics() throws {
        let made = try #require(MeaningCheck(validation: vectors(200, around: 0..<4, seed: 1)))
        let check = try JSONDecoder().decode(MeaningCheck.self, from: try JSONEncoder().encode(made))
        #expect(check == made && vectors(200, around: 0..<4, seed: 2).count(where: check.admits) >= 190)
        #expect(!vectors(200, around: 4..<8, seed: 3).contains(where: check.admits) && !check.admits([]))
    }
}
