import Autodidact
import Composition
import Foundation
import LanguageModel
import Remote
import Reports
import TaskLibrary

/// The words of a program for the messages of `improve`: arguments in place of flags and temporary files, and indices in place of lines.
struct LibraryWording: Sendable {
    /// The language of the program, which decides the names of the arguments.
    enum Language {
        case swift
        case python
    }

    /// A reworded message.
    struct Message {
        var text: String
        /// The argument of the first flag in the message; nil if it has none.
        var argument: String?
        /// The argument with whose file the message begins, as those about its faults do.
        var subject: String?
        /// The arguments whose files the message names.
        var named: [String] = []
        /// The index of the first row that the message names; nil if it names none.
        var row: Int?

        /// The argument with rows from memory that the message names; nil if it names none.
        var table: String? { named.first { $0 == "rows" || $0 == "test" } }
    }

    let language: Language
    /// The names of the arguments that temporary files hold, by the files' paths.
    let files: [String: String]

    /// The flags whose property is not their name in camel case.
    private static let swiftNames = [
        "time": "seconds", "prompt-field": "fields.prompt", "answer-field": "fields.answer", "set": "settings",
        "unsafe-exec": "isUnconfined", "agent": "harness", "env": "harness", "tools": "harness", "cores": "environment.cores",
        "models": "environment.modelsFolder", "api-key-file": "environment.keyFile", "judge-key-file": "environment.judgeKeyFile",
        "teacher-key-file": "environment.teacherKeyFile", "tensorboard": "environment.tensorBoardFolder",
    ]
    /// The flags that messages advise together with a value, and the words before such advice.
    private static let advisedFlags: Set = ["kind", "prompt-field", "answer-field", "by", "device"]
    private static let adviceOpenings = ["add ", "add: ", "such as: "]
    /// The values that follow a flag as its own in any message.
    private static let choices: [String: [String]] = [
        "by": ["weights", "predictor"], "kind": JobKind.allCases.map(\.rawValue), "device": Device.allCases.map(\.rawValue),
        "prefer": ImprovementPreference.allCases.map(\.rawValue),
    ]
    /// The flags that messages advise, and for which Python has no argument.
    private static let commandFlags: Set = ["precision", "calls", "tokens", "teacher", "setup-field", "api-key-file", "judge-key-file"]
    /// The arguments to blame for messages that name no flag, by the messages' beginnings.
    private static let blamed = [
        "there is no model '": "model", "there is no verifier '": "verifier", "the verifier '": "verifier", "the database '": "database",
        "the rubric '": "rubric",
    ]

    /// Rewords a message.
    func message(_ given: String) -> Message {
        // Some messages name a file without its folder.
        let shortNames = files.map { (key: URL(fileURLWithPath: $0.key).lastPathComponent, value: $0.value) }
        var message = Message(text: given, subject: files.first { given.hasPrefix($0.key) }?.value)
        message.argument = Self.blamed.first { given.hasPrefix($0.key) }?.value
        // In this order, a name comes before any other that is its beginning.
        for (path, name) in files.sorted(by: >) { Self.replace(path, by: name, in: &message) }
        for (file, name) in shortNames.sorted(by: >) { Self.replace(file, by: name, in: &message) }
        replaceLines(in: &message)
        message.text = LibraryAdvice.reworded(message.text, for: language, isAboutMemory: message.table != nil)
        replaceFlags(in: &message)
        return message
    }

    /// Rewords an error of an improvement, and gives it a code.
    func error(_ error: any Error) -> ModelError {
        let said = message(errorMessage(for: error))
        let ofRows = ModelError(.invalidRows, said.text, property: said.argument ?? said.subject ?? "rows", row: said.row)
        switch error {
        case is TaskFileError, is JobError: return ofRows
        case is BadInput where said.subject != nil: return ofRows
        case is BadInput:
            let other = said.named.first { $0 != said.table }
            return ModelError(.invalidArgument, said.text, property: said.argument ?? other ?? said.table, row: said.row)
        case is SettingsError: return ModelError(.invalidArgument, said.text, property: "settings")
        case is ModelDirectoryError, is ConversationError: return ModelError(.invalidModel, said.text, property: "model")
        case let error as HubError where error.isOfInput: return ModelError(.invalidModel, said.text, property: "model")
        case let error as DeviceError where error.isOfInput: return ModelError(.invalidArgument, said.text, property: said.argument)
        default: return ModelError(.failed, said.text)
        }
    }

    /// A result that names no temporary file.
    func result(_ given: ImprovementResult) -> ImprovementResult {
        var result = given
        result.file = message(given.file).text
        result.encoderCommand = nil
        result.columnAdvice = given.columnAdvice.map { message($0).text }
        result.notes = result.notes.map { message($0).text }
        return result
    }

    /// The argument that a flag without its dashes stands for; nil if there is none.
    private func argument(ofFlag flag: String) -> String? {
        if language == .python { return PythonArguments.name(ofFlag: flag) }
        let words = flag.split(separator: "-")
        let name = words.prefix(1).joined() + words.dropFirst().map(\.capitalized).joined()
        let isProperty = Mirror(reflecting: ImprovementRequest(file: "")).children.contains { $0.label == name }
        return Self.swiftNames[flag] ?? (isProperty ? name : nil)
    }

    private static func replace(_ path: String, by name: String, in message: inout Message) {
        let parts = message.text.components(separatedBy: path)
        message.text = parts[0]
        for rest in parts.dropFirst() {
            // A file of the user's may have the same name, but has a folder or a longer name before it.
            if let before = message.text.last, before == "/" || before.isLetter || before.isNumber || "_-.".contains(before) {
                message.text += path + rest
                continue
            }
            message.named.append(name)
            guard let line = rest.prefixMatch(of: /(?::|, row )([0-9]+)/), let number = Int(line.1) else {
                message.text += (message.text.isEmpty ? name : "`\(name)`") + rest
                continue
            }
            message.row = message.row ?? number - 1
            message.text += "\(name)[\(number - 1)]" + rest[line.range.upperBound...]
        }
    }

    /// Gives an index to each row that a message names by the number of its line alone.
    private func replaceLines(in message: inout Message) {
        func row(_ line: Substring, of table: String) -> String { Int(line).map { "\(table)[\($0 - 1)]" } ?? "line \(line)" }
        if files.values.contains("rows") {
            // The predictors' notes name no file.
            message.text.replace(/(in the text|inside a word) \(line ([0-9]+)\)/) { "\($0.1) (\(row($0.2, of: "rows")))" }
        }
        guard let table = message.table else { return }
        message.text.replace(/(is that of |row repeats |\(first | row \()(?:line|row) ([0-9]+)/) { "\($0.1)\(row($0.2, of: table))" }
        message.text.replace(/(times? \(\w+\[[0-9]+\] and )([0-9]+)/) { "\($0.1)\(row($0.2, of: table))" }
    }

    private func replaceFlags(in message: inout Message) {
        // Quoted text is the user's own, or a command for the terminal, and stays as it is; so do the example values of columns.
        let quoteOrFlag = /could be in column .*; name it|(?:^|[^\w])'[^']*'|--([a-z][a-z-]*)/.wordBoundaryKind(.simple)
        var rest = message.text[...]
        var text = ""
        var followsAssignment = false
        while let match = rest.firstMatch(of: quoteOrFlag) {
            let between = rest[..<match.range.lowerBound]
            text += between
            rest = rest[match.range.upperBound...]
            guard let flag = match.1.map(String.init), let name = argument(ofFlag: flag) else {
                text += match.0
                if language == .python, Self.commandFlags.contains(String(match.1 ?? "")) { text += " (only on the command line)" }
                followsAssignment = false
                continue
            }
            message.argument = message.argument ?? name
            let isAdvised = followsAssignment && between == " " || Self.adviceOpenings.contains(where: text.hasSuffix)
            let assigned = assignment(to: name, ofFlag: flag, isAdvised: isAdvised, taking: &rest)
            text += "`\(assigned ?? name)`"
            followsAssignment = assigned != nil
        }
        message.text = text + rest
    }

    /// The code that gives an argument the value at the start of `rest`, which it removes there; nil if no value follows the flag.
    private func assignment(to name: String, ofFlag flag: String, isAdvised: Bool, taking rest: inout Substring) -> String? {
        if language == .python, flag == "set", let setting = rest.prefixMatch(of: /\ ([\w.]+)=([\w.]*\w)/) {
            rest = rest[setting.range.upperBound...]
            return "\(name)={\"\(setting.1)\": \"\(setting.2)\"}"
        }
        let shellWord = /\ (?:'((?:'\\''|[^'])*)'|([\w.\-\/:@%+=]*[\w%+](?:,[\w.\-\/:@%+=]+)*))/
        guard let value = rest.prefixMatch(of: shellWord) else { return nil }
        let word = String(value.1 ?? value.2 ?? "").replacing(#"'\''"#, with: "'")
        let code: String
        if flag == "time", let seconds = ImprovementRequest.seconds(in: word) {
            code = language == .python ? "time=\"\(word)\"" : "seconds: \(String(format: "%.0f", seconds.rounded(.up)))"
        } else if language == .python, isAdvised && Self.advisedFlags.contains(flag) || Self.choices[flag]?.contains(word) == true {
            let names = word.components(separatedBy: ",").map(\.jsonLiteral)
            code = "\(name)=" + (names.count == 1 ? names[0] : "[\(names.joined(separator: ", "))]")
        } else {
            return nil
        }
        rest = rest[value.range.upperBound...]
        return code
    }
}
