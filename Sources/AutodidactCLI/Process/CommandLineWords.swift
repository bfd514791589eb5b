import ArgumentParser
import Autodidact
import Composition
import Foundation
import Systems
import Texts

/// The arguments of a command line, checked against the known commands before they are parsed.
///
/// The parser ignores some mistakes: it shows the general help for an unknown command, and takes the last value of a repeated option.
/// It also takes a negative number for an option, and then misses the value of the option before it.
struct CommandLineWords {
    /// The arguments for the parser: a negative number is joined to its option, as in `--seed=-1`.
    let all: [String]
    /// The commands that the first arguments name, without the program.
    let commands: [String]
    /// The last of them, or its default subcommand.
    private let command: any ParsableCommand.Type
    /// The error for an unknown command.
    private let unknown: BadInput?
    private let rest: ArraySlice<String>

    /// Reads the arguments after the program's name.
    init(_ arguments: [String]) {
        let arguments = Self.joiningNegatives(arguments)
        all = arguments
        var commands: [String] = []
        var command: any ParsableCommand.Type = AutodidactCommand.self
        // `help` is the parser's own command, and is followed by the command that it explains.
        var rest = arguments.first == Self.help ? arguments.dropFirst() : arguments[...]
        var unknown: BadInput?
        while let word = rest.first, !word.hasPrefix("-"), !command.configuration.subcommands.isEmpty, unknown == nil {
            let subcommands = command.configuration.subcommands
            if let next = subcommands.first(where: { Self.name(of: $0) == word }) {
                commands.append(word)
                (command, rest) = (next, rest.dropFirst())
            } else {
                unknown = Self.unknown(word, in: commands, among: subcommands.filter { $0.configuration.shouldDisplay }.map(Self.name))
            }
        }
        self.commands = commands
        self.command = command.configuration.defaultSubcommand ?? command
        self.rest = rest
        self.unknown = unknown
    }

    private static let help = "help"

    /// A command's name: by default that of its type, which must then be one word.
    static func name(of command: any ParsableCommand.Type) -> String {
        command.configuration.commandName ?? "\(command)".lowercased()
    }

    private static func joiningNegatives(_ arguments: [String]) -> [String] {
        let end = arguments.firstIndex(of: "--") ?? arguments.endIndex
        let options = arguments[..<end].reduce(into: [String]()) { words, word in
            if let option = words.last, option.hasPrefix("--"), !option.contains("="), isNegative(word) {
                words[words.count - 1] = "\(option)=\(word)"
            } else {
                words.append(word)
            }
        }
        return options + arguments[end...]
    }

    private static func isNegative(_ word: String) -> Bool {
        word.hasPrefix("-") && word.dropFirst().first.map { $0.isASCII && $0.isNumber } == true
    }

    /// Refuses an unknown command, `serve --host`, and a single-valued option that is repeated.
    func check() throws {
        if let unknown { throw unknown }
        let options = rest.prefix { $0 != "--" }.filter { $0.hasPrefix("--") }.map { String($0.prefix { $0 != "=" }) }
        // Other servers have this option, and the parser would take its value for the name of a run.
        if commands == ["serve"] && options.contains("--host") {
            throw BadInput("unknown option '--host'; name host and port together, as in '--listen 127.0.0.1:8000'")
        }
        let given = Dictionary(options.map { ($0, 1) }, uniquingKeysWith: +)
        let repeated = given.filter { $0.value > 1 }
        guard !repeated.isEmpty else { return }
        let single = Self.singleOptions(of: command)
        for (option, count) in repeated.sorted(by: { $0.key < $1.key }) where single.contains(option) {
            throw BadInput("\(option) is given \(count) times and takes one value, so all but one would have no effect; give it once")
        }
    }

    /// Whether the command has an option of one value.
    func takes(_ option: String) -> Bool { Self.singleOptions(of: command).contains(option) }

    private static func unknown(_ word: String, in commands: [String], among names: [String]) -> BadInput {
        let path = (commands.map { $0 + " " }).joined()
        let known = commands.isEmpty ? names + [help] : names
        let program = (["autodidact"] + commands).joined(separator: " ")
        return BadInput(
            "there is no command '\(path)\(word.shown)'"
                + (nearestName(to: word, among: known).map { "; did you mean '\(path)\($0)'?" }
                    ?? (commands == ["recipes"] && SystemCatalogue.system(named: word) != nil
                        ? "; did you mean 'recipes show \(word)'?" : "; see '\(program) --help'"))
        )
    }

    /// The options of a command that take one value, with their dashes.
    ///
    /// It is empty if the parser's description has an unknown format.
    private static func singleOptions(of command: any ParsableCommand.Type) -> Set<String> {
        var description = ""
        do { _ = try command.parseAsRoot(["--experimental-dump-help"]) } catch { description = command.message(for: error) }
        let interface = try? JSONDecoder().decode(Interface.self, from: Data(description.utf8))
        let single = (interface?.command.arguments ?? []).filter { $0.kind == "option" && !$0.isRepeating }
        return Set(single.flatMap { ($0.names ?? []).map { "--" + $0.name } })
    }
}

/// The needed part of the parser's JSON description of a command.
private struct Interface: Decodable {
    let command: Command

    struct Command: Decodable {
        let arguments: [Argument]?
    }

    struct Argument: Decodable {
        let kind: String
        let isRepeating: Bool
        let names: [Name]?
    }

    struct Name: Decodable {
        let name: String
    }
}
