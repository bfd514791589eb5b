import ArgumentParser
import Improvement

/// The options of `improve` for notes in the prompt.
struct NotingOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The part to improve: weights, notes, or notes,weights; or predictor (also called encoder), which trains no language model. "
                + "(default: notes behind an API, else weights; without --model, predictors compete)", valueName: "part"),
        transform: Self.means)
    var by: ImprovementMeans?

    @Option(
        help: ArgumentHelp(
            "Most calls to all models. (default: \(ImprovementRequest.defaultCalls) behind an API, unless --tokens is given)",
            valueName: "n"), transform: WholeNumber.reader(1...1_000_000_000_000))
    var calls: Int?

    @Option(
        help: ArgumentHelp(
            "Most tokens of all prompts and responses. With this or --calls, notes have a day unless --time is given.", valueName: "n"),
        transform: WholeNumber.reader(1...1_000_000_000_000))
    var tokens: Int?

    @Option(
        help: ArgumentHelp(
            "For training, the model that answers the rows without an answer, within --calls and outside --time. For notes, the model "
                + "that writes them from the failures. (default for notes: the model itself)", valueName: "model"))
    var teacher: String?

    @OptionGroup var teacherKey: TeacherKeyOptions

    @Option(help: ArgumentHelp("Notes to start from, such as an export that you have edited.", valueName: "file"))
    var notes: String?

    private static func means(_ text: String) throws -> ImprovementMeans {
        let name = text.lowercased().filter { !$0.isWhitespace }
        guard let means = name == "predictor" ? .predictor : ImprovementMeans(rawValue: name) else {
            throw ValidationError("write predictor, weights, notes, or notes,weights")
        }
        return means
    }
}
