import Foundation

/// The advice that a program gets in place of advice about files and commands.
///
/// The phrases are those of the messages of `improve`, before `LibraryWording` replaces their flags.
enum LibraryAdvice {
    /// The phrases whose replacements hold for rows in memory and for files.
    private static let phrases: KeyValuePairs<String, String> = [
        "each must be a JSON object with a prompt": "each must have a prompt",
        "give the file the same columns": "give these rows the same columns",
        "or name the training file alone": "or leave --test out",
        "since the test file takes": "since --test takes",
        "and the test file is the test": "and --test is the test",
        "add the old rows to the file": "add the old rows",
        "use a part of the file": "use fewer rows",
        " other line with ": " other row with ",
        " other lines with ": " other rows with ",
        "save them as CoNLL: a token and its tag in each line, and an empty line after each sentence":
            "give one row for each sentence, with a list of tokens and a list of tags",
        "give the file to --preferences": "add --kind preferences",
        ", or let a model answer by vote: see 'autodidact vote --help'": "",
        ", or vote:number if rows have no answers; 'autodidact check --help' lists all verifiers": "",
        "' for tasks from files;": "';",
        "a folder of 'export --model'; 'autodidact runs' lists the results, and ": "an export; ",
        "to set it, use the 'autodidact run' commands that it prints": "leave it out",
    ]
    private static let pythonPhrases: KeyValuePairs<String, String> = [
        "or several with commas between them": "or give a list of several",
        "; --models looks in another folder": "",
        "and 'improve --job N' learns another": "and to learn another, give only its rows",
    ]
    /// The phrases that are wrong only for a temporary file.
    private static let memoryPhrases: KeyValuePairs<String, String> = [
        "the line has ": "the row has ",
        ", or add a missing line break or closing quote": "",
    ]

    /// Rewords the advice of a message.
    ///
    /// - Parameter isAboutMemory: Whether the message names a temporary file, on which the user can run no command.
    static func reworded(_ message: String, for language: LibraryWording.Language, isAboutMemory: Bool) -> String {
        var text = replacing(phrases, in: message)
        if language == .python { text = replacing(pythonPhrases, in: text) }
        guard isAboutMemory else { return text }
        text = replacing(memoryPhrases, in: text)
        text.replace(/until 'autodidact\scheck.*' passes$/, with: "so that it calls a blank response wrong")
        text.replace(/'autodidact\scheck .*' tries all of them$/, with: "correct the solutions or their tests")
        text.replace(/, or use 'autodidact\srun kto .*'$/, with: "")
        text.replace(/(?s); if they count from 0, convert the file: .*?(?=\ \(and [0-9]+ other rows? with a fault\)$|$)/, with: "")
        return text
    }

    private static func replacing(_ phrases: KeyValuePairs<String, String>, in text: String) -> String {
        phrases.reduce(text) { $0.replacingOccurrences(of: $1.key, with: $1.value) }
    }
}
