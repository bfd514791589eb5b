import Autodidact
import Composition
import Foundation
import LanguageModel
import Remote
import TaskLibrary

/// A message of `improve` in the words of a program that has rows in memory: properties in place of flags, and indices in place of lines.
struct LibraryWording {
    private(set) var text: String
    /// The property of the first flag in the message; nil if it has none.
    private(set) var property: String?
    /// The index of the first row that the message names; nil if it names none.
    private(set) var row: Int?
    /// Whether the message begins with the place of the rows, as those about their faults do.
    let beginsWithRows: Bool

    /// The flags whose property is not their name in camel case.
    private static let otherNames = [
        "time": "seconds", "prompt-field": "fields.prompt", "answer-field": "fields.answer", "set": "settings",
        "unsafe-exec": "isUnconfined", "agent": "harness", "env": "harness", "tools": "harness", "cores": "environment.cores",
        "models": "environment.modelsFolder", "api-key-file": "environment.keyFile", "judge-key-file": "environment.judgeKeyFile",
        "teacher-key-file": "environment.teacherKeyFile", "tensorboard": "environment.tensorBoardFolder",
    ]

    /// - Parameter path: The temporary file that holds the rows.
    init(_ message: String, rowsAt path: String) {
        beginsWithRows = message.hasPrefix(path)
        var row: Int?
        var property: String?
        let parts = message.components(separatedBy: path)
        let placed = parts.dropFirst().map { rest in
            guard let line = rest.prefixMatch(of: /:([0-9]+)/), let number = Int(line.1) else { return "rows" + rest }
            row = row ?? number - 1
            return "rows[\(number - 1)]" + rest[line.range.upperBound...]
        }
        // Quoted text is the user's own, or a command for the terminal, and stays as it is.
        let quoteOrFlag = /(?:^|[^\w])'[^']*'|--([a-z][a-z-]*)(?: ([0-9][0-9a-z.]*[smh]\b))?/.wordBoundaryKind(.simple)
        text = (parts[0] + placed.joined()).replacing(quoteOrFlag) { match -> String in
            guard let name = match.1.flatMap({ Self.property(ofFlag: String($0)) }) else { return String(match.0) }
            property = property ?? name
            guard let value = match.2 else { return "`\(name)`" }
            guard name == "seconds", let seconds = ImprovementRequest.seconds(in: String(value)) else { return "`\(name)` \(value)" }
            return "`seconds: \(String(format: "%.0f", seconds.rounded(.up)))`"
        }
        self.row = row
        self.property = property
    }

    /// The property of a request or its environment that a flag without its dashes sets; nil if there is none.
    static func property(ofFlag flag: String) -> String? {
        let words = flag.split(separator: "-")
        let name = words.prefix(1).joined() + words.dropFirst().map(\.capitalized).joined()
        return otherNames[flag] ?? (Mirror(reflecting: ImprovementRequest(file: "")).children.contains { $0.label == name } ? name : nil)
    }
}

extension ModelError {
    /// The error of an improvement on rows in memory, which the temporary file at `path` holds.
    init(_ error: any Error, rowsAt path: String) {
        let wording = LibraryWording(errorMessage(for: error), rowsAt: path)
        switch error {
        case is TaskFileError, is JobError:
            self.init(.invalidRows, wording.text, property: wording.property ?? "rows", row: wording.row)
        case is BadInput where wording.beginsWithRows:
            self.init(.invalidRows, wording.text, property: wording.property ?? "rows", row: wording.row)
        case is BadInput: self.init(.invalidArgument, wording.text, property: wording.property, row: wording.row)
        case is SettingsError: self.init(.invalidArgument, wording.text, property: "settings")
        case is ModelDirectoryError, is ConversationError: self.init(.invalidModel, wording.text, property: "model")
        case let error as HubError where error.isOfInput: self.init(.invalidModel, wording.text, property: "model")
        default: self.init(.failed, wording.text)
        }
    }
}
