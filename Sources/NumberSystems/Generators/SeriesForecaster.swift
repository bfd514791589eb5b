import Networks
import Randomness
import Tensors

/// A model that continues a series clip by clip; a denoiser generates each clip from the rows before it.
struct SeriesForecaster: NumberModel {
    static let kind = "series-forecaster"

    /// The columns of the series.
    let columns: ColumnScales
    /// The number of rollouts whose mean is a forecast.
    let rollouts: Int
    /// Its inputs are the context and its outputs the clip, each row after row in standard units.
    private(set) var denoiser: Denoiser

    /// An untrained forecaster that reads `context` rows and generates `clip` rows.
    init(columns: ColumnScales, context: Int, clip: Int, rollouts: Int, width: Int, key: SeedTree) {
        func unrolled(_ offsets: Range<Int>) -> ColumnScales {
            ColumnScales(unscaled: offsets.flatMap { offset in columns.names.map { "\($0)[\(offset)]" } })
        }
        (self.columns, self.rollouts) = (columns, rollouts)
        denoiser = Denoiser(inputs: unrolled(-context..<0), outputs: unrolled(0..<clip), width: width, key: key)
    }

    /// The number of rows from which a clip is generated.
    var context: Int { denoiser.inputs.count / columns.count }

    /// The number of rows in a clip.
    var clip: Int { denoiser.outputs.count / columns.count }

    var isValid: Bool {
        columns.isValid && columns.count > 0 && denoiser.isValid && 1...1000 ~= rollouts
            && [denoiser.inputs.count, denoiser.outputs.count].allSatisfy { $0 > 0 && $0.isMultiple(of: columns.count) }
    }

    /// The same model with a network of its own, to be trained.
    func copy() -> SeriesForecaster {
        var copy = self
        copy.denoiser = denoiser.copy()
        return copy
    }

    /// One rollout [length][columns] for each context, whose rows are joined; all values are in standard units.
    func rollouts(after contexts: [[Float]], length: Int, using generator: inout KeyedGenerator) -> [[[Float]]] {
        var (series, width) = (contexts, denoiser.inputs.count)
        for _ in stride(from: 0, to: length, by: clip) {
            let clips = clips(after: series.map { Array($0.suffix(width)) }, using: &generator)
            // The bound keeps a rollout that runs away finite.
            for (index, clip) in clips.enumerated() { series[index] += clip.map { min(max($0, -ColumnScales.reach), ColumnScales.reach) } }
        }
        return series.map { values in (0..<length).map { Array(values[(width + $0 * columns.count)...].prefix(columns.count)) } }
    }

    /// The mean of `rollouts` rollouts from a start, which is the index of the first row to forecast and at least `context`.
    func forecast(of series: [[Float]], from start: Int, length: Int, using generator: inout KeyedGenerator) -> [[Float]] {
        let context = Array(series[start - context..<start].joined())
        let all = rollouts(after: Array(repeating: context, count: rollouts), length: length, using: &generator)
        return (0..<length).map { row in (0..<columns.count).map { column in all.reduce(0) { $0 + $1[row][column] } / Float(rollouts) } }
    }

    /// `NAME_forecast` for each column: a known row is forecast from the rows before it, and empty rows at the end continue the series.
    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let series = try Self.standardized(Self.knownRows(of: table, columns: columns.names), of: table, by: columns)
        guard series.count >= context else {
            throw NumberError(
                "\(table.name) has \(series.count) of the \(context) filled rows that a forecast starts from; add earlier rows")
        }
        var generator = seed.generator
        var rows = Array(repeating: columns.names.map { _ in Float.nan }, count: context)
        for start in context..<series.count { rows += forecast(of: series, from: start, length: 1, using: &generator) }
        rows += forecast(of: series, from: series.count, length: table.count - series.count, using: &generator)
        return PredictedColumn.columns(columns.names.map { $0 + "_forecast" }, rows: rows.map(columns.restored))
    }

    /// The numbers of a table, without the rows at its end in which all these columns are empty.
    static func knownRows(of table: NumberTable, columns names: [String]) throws(NumberError) -> [[Float]] {
        var cells: [[String]] = []
        for name in names { cells.append(try table.labels(name, allowsGaps: true)) }
        let count = cells.map { ($0.lastIndex { !$0.isEmpty } ?? -1) + 1 }.max() ?? 0
        return try table.prefix(count).numbers(names)
    }

    /// The first rows of a table in standard units.
    ///
    /// - Throws: An error for the first value beyond `ColumnScales.reach`.
    static func standardized(_ rows: [[Float]], of table: NumberTable, by columns: ColumnScales) throws(NumberError) -> [[Float]] {
        try columns.standardized(rows, of: table, remedy: "correct it, or forecast the changes from row to row")
    }

    /// Samples as `Denoiser.sample` does, but without noise in the last step, which the next clip would take for signal.
    private func clips(after contexts: [[Float]], using generator: inout KeyedGenerator) -> [[Float]] {
        let (shape, tape) = ([contexts.count, denoiser.outputs.count], Tape(recording: false))
        var states = Tensor(generator.normals(shape[0] * shape[1]), shape: shape)
        for level in (2...denoiser.steps).reversed() {
            let noise = tape.scale(Tensor(generator.normals(states.count), shape: shape), by: denoiser.transition(from: level).deviation)
            states = tape.add(denoiser.mean(after: states, at: level, given: contexts, on: tape), noise)
        }
        return denoiser.mean(after: states, at: 1, given: contexts, on: tape).rowValues
    }
}
