public import ArgumentParser
import Composition
public import Tensors

/// The precision of a local model's weights and products, for inference.
struct PrecisionOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The precision of a local model's weights: exact, or 8bit for a quarter of the memory of fp32 and slightly different answers. "
                + "In apply, eval and serve, 8bit-encoders runs a predictor's encoders in 8 bits.")
    )
    var weights = Weights.exact

    @Option(name: .customLong("precision"), help: ArgumentHelp(inferenceHelp, valueName: "precision"))
    var products: Precision?

    static let help = "The precision of matrix products: exact, or fastest for the 16-bit type that is fastest on this processor"
    private static let inferenceHelp =
        "\(help) (8 bits with --weights 8bit). (default: that at which a run or an exported adapter was tested, else exact)"

    enum Weights: String, CaseIterable, ExpressibleByArgument {
        case exact
        case eightBits = "8bit"
        case eightBitEncoders = "8bit-encoders"
    }

    var uses8BitWeights: Bool { weights == .eightBits }
    var uses8BitEncoders: Bool { weights == .eightBitEncoders }

    /// Refuses the weights of predictors, for a command that has none.
    func validateWithoutPredictors() throws {
        if uses8BitEncoders { throw ValidationError(Winner.refusalOf8BitEncoders.description) }
    }
}

extension Precision: ExpressibleByArgument {}
