import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The draw of measured rows")
struct SplitDrawTests {
    /// The held-out units of forty passages with six units each, of which these have a rare label.
    private func heldOut(rare: Set<Int>) -> [Int] {
        let units = (0..<240).map { (index: Int) -> SplitDraw.Unit in
            let passage: Int = 100 + index / 6
            return SplitDraw.Unit(split: nil, labels: [rare.contains(index) ? "fraud" : "usual"], passage: "p\(passage)")
        }
        let draw = SplitDraw(units, candidates: Array(units.indices), heldOut: 12, sealed: 12)
        return units.indices.filter { draw.units[$0].split == Split.heldOut }
    }

    @Test("validation gets one whole passage for a label that it lacks")
    func missingLabel() {
        let expected: [Int] = Array(0..<12) + Array(60..<66)
        #expect(heldOut(rare: [61, 70, 80, 90, 100, 110]) == expected)
    }

    @Test(
        "no passage moves if validation has the label, or training cannot spare it",
        arguments: [[1, 70, 80, 90, 100, 110], [70, 80, 90, 100], [60, 61, 62, 63, 64]] as [[Int]])
    func unchanged(rare: [Int]) {
        let expected: [Int] = Array(0..<12)
        #expect(heldOut(rare: Set(rare)) == expected)
    }
}
