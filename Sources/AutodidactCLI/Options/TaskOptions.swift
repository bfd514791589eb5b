import ArgumentParser
import Autodidact
import Composition
import Foundation
import Remote
import RunStore
import TaskLibrary
import Texts

/// A task and its levels, for commands that take them without a recipe.
struct TaskOptions: ParsableArguments {
    static let help = "The task: one of 'autodidact tasks', several joined by +, or a file of JSON lines, JSON, CSV or Parquet."

    @Option(help: "\(help) (default: \(RunRequest.defaultTask))")
    var task: String?

    @OptionGroup var own: OwnTaskOptions

    @OptionGroup var levels: LevelOptions
}

/// The options that say how responses to the rows of a file are judged.
struct VerifierOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "How responses to a task from a file are judged: \(VerifierName.words.joined(separator: ", ")), regex:PATTERN with one pattern "
                + "for all rows, judge:MODEL for a judge model, python:FILE[:FUNCTION] for a reward function in TRL's form, or the path "
                + "of an executable. For 'run' also vote:RULE: rows without answers are labelled by the model's majority vote.",
            valueName: "name"))
    var verifier: String?

    @Option(
        help: ArgumentHelp(
            "File that says what makes a response correct, for verifier judge:MODEL; a row's field 'rubric' takes precedence.",
            valueName: "file"))
    var rubric: String?

    @Option(
        name: .customLong("judge-key-file"),
        help: ArgumentHelp(
            "File with the API key of a remote judge. (default: \(KeyPlace.judge.variable) in the environment)",
            valueName: "file"))
    var judgeKeyFile: String?
}

/// The options for reading a task file; they are refused for built-in tasks.
struct OwnTaskOptions: ParsableArguments {
    @OptionGroup var judged: VerifierOptions
    @OptionGroup var rows: RowFieldOptions

    @Option(
        name: .customLong("setup-field"),
        help: ArgumentHelp("Field that holds the SQL before a query, for verifier sql. (default: setup, else schema)", valueName: "field"))
    var setupField: String?

    @Option(
        name: .customLong("maximum-tokens"),
        help: ArgumentHelp(
            "Most tokens of a response to a task from a file. (default: \(JSONLTask.defaultMaximumTokens))", valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.repetitions))
    var maximumTokens: Int?

    func validate() throws {
        try WholeNumber.check([request().tokenLimit])
    }

    var verifier: String? { judged.verifier }
    var judgeKeyFile: String? { judged.judgeKeyFile }
    var fields: RowFields { rows.fields(setup: setupField) }

    /// The first given option that only a task file can use.
    var firstGiven: String? { request().firstGiven(judgeKeyFile: judgeKeyFile) }

    /// The task of that name, read with these options.
    func request(_ name: String? = nil) -> TaskRequest {
        TaskRequest(name, verifier: verifier, fields: fields, rubric: judged.rubric, maximumTokens: maximumTokens)
    }
}

/// The options that name the fields of a file's rows.
struct RowFieldOptions: ParsableArguments {
    @Option(
        name: .customLong("prompt-field"),
        help: ArgumentHelp("Field of a file's rows that holds the prompt. (default: prompt, else messages)", valueName: "field"))
    var prompt: String?

    @Option(
        name: .customLong("answer-field"),
        help: ArgumentHelp(
            "Field that holds the answer, or the tests of programs; a path such as extra_info.answer leads into objects. (default: "
                + "answer, else the field that TRL, verl or SkyRL uses)",
            valueName: "field"))
    var answer: String?

    @Option(
        name: .customLong("choices-field"),
        help: ArgumentHelp("Field that holds the choices, for verifier choice. (default: choices)", valueName: "field"))
    var choices: String?

    @Option(name: .customLong("level-field"), help: ArgumentHelp("Field that holds the level. (default: level)", valueName: "field"))
    var level: String?

    /// The fields that were named; `setup` is that of SQL before a query.
    func fields(setup: String? = nil) -> RowFields {
        RowFields(prompt: prompt, answer: answer, setup: setup, choices: choices, level: level)
    }
}
