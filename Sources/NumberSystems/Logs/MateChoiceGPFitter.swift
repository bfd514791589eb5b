import Autodidact
import Randomness
import Simulations
import Systems
import Texts

/// Symbolic regression on a table by genetic programming with inherited mating preferences (PIMP, arXiv:2303.17441).
///
/// Unlike in the study, formulas are judged after linear scaling, because their only constant is 1.
struct MateChoiceGPFitter: Fitter {
    struct Settings: SettingsGroup {
        @Setting("formulas in the population", 2...2000) var population = 300
        @Setting("generations", 1...CountLimits.generations) var generations = 40
        @Setting("chance that a child gets a random subtree", 0...1) var mutation = 0.3
        @Setting("most training rows on which formulas are judged", 10...5000) var sample = 500
        @Setting("whether formulas read standardised features; false suits exact laws in the table's units") var standardizes = true
    }

    static let slug = "mate-choice-gp"
    static let sources: Set<FitSource> = [.rows]
    static let roles: [ColumnRole] = [.target, .features]
    static var ownUse: OwnUse {
        OwnUse(
            [.init("fit mate-choice-gp --rows table.csv --target y --output DIR", "evolve a formula that predicts a column")],
            files: "table.csv has a number to predict and columns of numbers.")
    }

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let target = try input.column(.target), features = try input.features(besides: [target], atMost: 200)
        try input.requireRows(20)
        let outcomes = try input.varyingNumbers(target).map(Double.init), split = try HeldOutQuarter(input, features: features)
        let (scales, standard) = try input.standardizedColumns(features, by: split.training)
        let rows = settings.standardizes ? standard : try input.table.numbers(features).map { $0.map(Double.init) }
        func variables(_ chosen: [Int]) -> [[Double]] { features.indices.map { feature in chosen.map { rows[$0][feature] } } }
        let sample = Array(split.training.prefix(settings.sample)), variable_VP = variables(sample), target_P = sample.map { outcomes[$0] }
        let known = split.training.map { outcomes[$0] }, mean = known.mean
        func evolved(_ mating: MateChoiceEvolution.Mating, _ name: String) throws -> (model: FormulaModel, curve: NumberPicture.Layer) {
            input.notify("evolving \(settings.population) formulas for \(settings.generations) generations by \(name)")
            var evolution = MateChoiceEvolution(
                target_P, of: variable_VP, isScaled: true, mating: mating, mutationRate: settings.mutation, size: settings.population,
                key: input.seed)
            var curve = [[0, Float(evolution.best.error)]]
            for generation in 1...settings.generations {
                try Task.checkCancellation()
                evolution.advance()
                curve.append([Float(generation), Float(evolution.best.error)])
            }
            let formula = evolution.best.formula
            let model = FormulaModel(
                target: target, inputs: scales, standardizes: settings.standardizes, formula: formula,
                scaling: LinearScaling(from: formula.values(of: variable_VP), to: target_P), low: known.min() ?? 0, high: known.max() ?? 0)
            return (model, NumberPicture.Layer(name, paths: [curve]))
        }
        let (chosen, plain) = (try evolved(.inheritedIdeal, "mate choice"), try evolved(.fitness, "tournament selection"))
        var ridge = OnlineRidge(dimension: features.count + 1)
        for row in split.training { ridge.learn([1] + standard[row], outcomes[row] - mean) }
        let weight_D = ridge.weight_D
        func contestant(_ name: String, _ predictions: [Double]) -> Fit.Contestant {
            Fit.Contestant(name, zip(predictions, split.heldOut).map { abs($0 - outcomes[$1]) })
        }
        return Fit(
            model: chosen.model, measure: .init("mean absolute error", isHigherBetter: false), cases: "held-out rows",
            contestants: [
                contestant(chosen.curve.name, chosen.model.values(of: variables(split.heldOut))),
                contestant(plain.curve.name, plain.model.values(of: variables(split.heldOut))),
                contestant("linear regression", split.heldOut.map { mean + innerProduct(weight_D, [1] + standard[$0]) }),
            ],
            notes: [
                chosen.model.equation,
                "A quotient by 0 is 1, and predictions are kept within the training rows' targets, \(chosen.model.low.fourDigits) to "
                    + "\(chosen.model.high.fourDigits).",
                "A random quarter of the rows is held out. Formulas are judged on \(sample.count) rows, and the linear regression learns "
                    + "from \(known.count).",
                "Both evolutions have the same first population and length, and each ran once: the intervals cover the choice of rows, "
                    + "not the luck of evolution. Try other seeds before you prefer one.",
            ],
            pictures: [
                NumberPicture(
                    "Training error of the best formula", x: "generation", y: "mean absolute error", layers: [plain.curve, chosen.curve])
            ])
    }
}

/// An evolved formula of a table's columns.
struct FormulaModel: NumberModel {
    static let kind = "formula"

    /// The name of the predicted column.
    let target: String
    let inputs: ColumnScales
    /// Whether the formula reads its inputs in standard units.
    let standardizes: Bool
    let formula: Formula
    let scaling: LinearScaling
    /// The least prediction; a quotient can have a pole between the training rows.
    let low: Double
    /// The greatest prediction.
    let high: Double

    var isValid: Bool { inputs.isValid && inputs.count > 0 && formula.isValid(variables: inputs.count) }

    /// The formula as a sentence, with the definition of each standardised variable.
    var equation: String {
        let names = inputs.names.indices.map { standardizes ? "z\($0 + 1)" : inputs.names[$0].shown }
        let definitions = (standardizes ? formula.variables : []).map { place in
            let (center, scale) = (Double(inputs.centers[place]), Double(inputs.scales[place]))
            return ", \(names[place]) = (\(inputs.names[place].shown) \(Self.term(-center))) / \(scale.fourDigits)"
        }
        return "The formula, with rounded numbers: \(target.shown) = \(scaling.intercept.fourDigits) \(Self.term(scaling.slope)) * "
            + "\(formula.text(names: names))\(definitions.joined())."
    }

    /// The predictions at points, from the values of each variable as the formula reads them.
    func values(of variable_VP: [[Double]]) -> [Double] { scaling.scaled(formula.values(of: variable_VP)).map { min(high, max(low, $0)) } }

    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let standard = try inputs.standardized(table), rows = standardizes ? standard : try table.numbers(inputs.names)
        let values = values(of: inputs.names.indices.map { place in rows.map { Double($0[place]) } })
        return [PredictedColumn("predicted_\(target)", numbers: values.map(Float.init))]
    }

    private static func term(_ value: Double) -> String { "\(value < 0 ? "-" : "+") \(abs(value).fourDigits)" }
}
