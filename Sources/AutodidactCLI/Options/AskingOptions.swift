import ArgumentParser
import Composition
import Systems

/// The options of `improve` for labels that the user gives while it runs.
struct AskingOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "First ask you for the labels of this many rows, those that matter most; earlier answers count. Your time is not in --time.",
            valueName: "n"), transform: WholeNumber.reader(1...ASPL.mostLabels))
    var ask: Int?

    @Option(
        help: ArgumentHelp(
            "The file that keeps your answers; without --ask they are only read. (default: FILE.answers.jsonl beside the rows)",
            valueName: "file"))
    var answers: String?

    @Option(
        help: ArgumentHelp(
            "The sentence encoder that chooses those rows and labels the others, or 'words' for none. "
                + "Without --model it is also the encoder that competes. "
                + "(default: \(LabelEncoder.defaultName); to compete, one for the rows' language)", valueName: "model"))
    var embeddings: String?

    var isGiven: Bool { ask != nil || answers != nil || embeddings != nil }
}
