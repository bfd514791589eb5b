/// The p-values of several tests, adjusted so that the chance of any false finding is at most the level (Holm 1979).
///
/// The result is in the order of `pValues`, and holds for any dependence between the tests.
package func holmAdjusted(_ pValues: [Double]) -> [Double] {
    var (adjusted, highest) = (pValues, 0.0)
    for (rank, place) in pValues.indices.sorted(by: { pValues[$0] < pValues[$1] }).enumerated() {
        highest = max(highest, min(1, Double(pValues.count - rank) * pValues[place]))
        adjusted[place] = highest
    }
    return adjusted
}
