import ArgumentParser
import Autodidact
import Backends
import Composition
import Dispatch
import Foundation
import LanguageModel
import Remote
import Reports
import RunStore
import Sandbox
import Synchronization
import Systems
import TaskLibrary
import Texts

/// How the program ends after an error: with which text, where, and with which exit code.
struct Ending {
    private let code: Int32
    private let text: String

    /// The ending that an error asks for; `arguments` are those of the command line.
    init(of error: any Error, arguments: [String] = []) {
        if let exit = error as? ExitCode {
            (code, text) = (exit.rawValue, "")
        } else if error is CancellationError {
            (code, text) = (Self.interrupted, Self.interruption)
        } else if let own = Self.code(of: error) {
            let remedy = ConversationHelp.remedy(for: error, words: arguments).map { " " + $0 } ?? ""
            (code, text) = (own, "error: " + Self.inSameStore(Self.sentence(of: error), arguments: arguments) + remedy)
        } else if AutodidactCommand.exitCode(for: error) == .success {
            (code, text) = (0, AutodidactCommand.fullMessage(for: error))
        } else if AutodidactCommand.exitCode(for: error) == .validationFailure {
            (code, text) = (Self.badInput, "error: " + Self.usageSentence(of: error, arguments: arguments))
        } else {
            (code, text) = (Self.workFailed, "error: " + Self.sentence(of: error))
        }
    }

    static let workFailed: Int32 = 1
    static let badInput: Int32 = 2
    static let interrupted: Int32 = 130
    /// What is said where nothing else is to be said of an interruption.
    static let interruption = "error: interrupted"

    /// Whether somebody stopped the work, so that nothing has failed.
    static func isInterruption(_ error: any Error) -> Bool {
        error is CancellationError || (error as? ExitCode)?.rawValue == interrupted
    }

    /// Prints the text and ends the program.
    func leave() -> Never {
        StatusLine.shared.clear()
        if !text.isEmpty {
            let stream = code == 0 ? FileHandle.standardOutput : FileHandle.standardError
            // The program is ending: there is nowhere left to report that its last words were lost.
            try? stream.write(contentsOf: Data((text + "\n").utf8))
        }
        exit(code)
    }

    /// The code of errors that are known here; nil for those of the argument parser and of the system.
    private static func code(of error: any Error) -> Int32? {
        switch error {
        case is BadInput, is SettingsError, is UnknownRecipe, is UnknownTask, is UnknownStudy, is TaskFileError, is RecipeMismatch,
            is LoopError, is FinishedRun, is RunLedgerError, is ComparisonError, is CommandVerifierError, is JobError:
            badInput
        case let error as ModelDirectoryError: error.isOfWriting ? workFailed : badInput
        case let error as AdapterError: error.isOfWriting ? workFailed : badInput
        case is ConversationError, GGUFWritingError.unsupported: badInput
        case is GGUFWritingError: workFailed
        case let error as HubError: error.isOfInput ? badInput : workFailed
        case let error as TinkerError: error.isOfInput ? badInput : workFailed
        case let error as OpenAIError: error.isOfInput ? badInput : workFailed
        case let error as RolloutError: error.isOfInput ? badInput : workFailed
        case let error as StoreError: error.isBadInput ? badInput : workFailed
        case is WorkFailed, is StudyError, is WorkshopError, is VerifierError, is SearchError, is EmbeddedPolicyError, is DiskError,
            is SafetensorsError, is SandboxError:
            workFailed
        default: nil
        }
    }

    /// What the user is told of an error, on one line.
    static func sentence(of error: any Error) -> String {
        oneLine(error is CocoaError || error is POSIXError ? ParserMessage.lowercased(error.localizedDescription) : "\(error)")
    }

    /// A text whose advice to list runs, or to make one, names the store that the command line named.
    private static func inSameStore(_ text: String, arguments: [String]) -> String {
        let option = "--store"
        let joined = arguments.last { $0.hasPrefix(option + "=") }.map { String($0.dropFirst(option.count + 1)) }
        let place = arguments.lastIndex(of: option).map(arguments.index(after:))
        guard let store = joined ?? place.flatMap({ arguments.indices.contains($0) ? arguments[$0] : nil }) else { return text }
        return ["run", "runs"].reduce(text) { text, command in
            text.replacing("'autodidact \(command)'", with: "'autodidact \(command)\(CommandPlaces.option(option, store))'")
        }
    }

    /// What the argument parser says, with the help of the very command.
    private static func usageSentence(of error: any Error, arguments: [String]) -> String {
        let words = CommandLineWords(arguments)
        let command = words.commands.map { " " + $0 }.joined()
        var message = ParserMessage.explained(
            ParserMessage.text(oneLine(AutodidactCommand.message(for: error))), by: AutodidactCommand.fullMessage(for: error))
        // Some commands take their task as it is, others by an option.
        if let word = message.wholeMatch(of: /unexpected argument '([^']+)'/).map({ String($0.1) }), words.takes("--task"),
            TaskName.isFile(word) || TaskName.refusal(of: word) == nil
        {
            message += "; did you mean '--task \(word.shellWord)'?"
        }
        return message + (message.hasSuffix("?") || message.hasSuffix(".") ? " See" : "; see") + " 'autodidact\(command) --help'"
    }

    private static func oneLine(_ text: String) -> String {
        text.split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }.joined(separator: " ")
    }
}

extension ModelDirectoryError {
    /// Whether a model could not be written, which is no fault of the input.
    fileprivate var isOfWriting: Bool {
        switch self {
        case .configuration(.unwritable), .tokenizer(.unwritable), .weights(.unwritable), .conversation(.unwritable): true
        default: false
        }
    }
}

extension AdapterError {
    /// Whether an adapter could not be written, which is no fault of the input.
    fileprivate var isOfWriting: Bool {
        switch self {
        case .unwritable, .weights(.unwritable): true
        default: false
        }
    }
}

extension TinkerError {
    /// Whether another command line or setting would have been needed.
    fileprivate var isOfInput: Bool {
        switch self {
        case .unsupported, .keyInClear, .request: true
        default: false
        }
    }
}

extension StoreError {
    /// Whether another command line, or another store, would have been needed.
    fileprivate var isBadInput: Bool {
        switch self {
        case .disk, .cannotOpen, .diskFull, .database, .runInUse, .outOfOrder, .contradiction, .archiveDiffers: false
        default: true
        }
    }
}

/// Ctrl-C and a polite request to end (SIGINT, SIGTERM).
///
/// The first signal cancels what the command is doing, and ends the program where that has not ended soon after: what was committed is
/// whole whenever a program ends. The second ends the program at once. A command that ends in its own time, as a server does that first
/// answers what is open, says so with `heeding(_:perform:)`.
final class Interruption: Sendable {
    static let shared = Interruption()

    /// How long what was cancelled has to end by itself; with what the system needs to clear away a large process, two seconds.
    private static let patience = DispatchTimeInterval.milliseconds(1_100)
    /// How long the last words may take.
    private static let farewell = DispatchTimeInterval.milliseconds(150)

    /// What the first signal does while some work is under way.
    private struct Reaction: Sendable {
        let number: Int
        let stop: @Sendable () -> Void
        /// Says what is to be said where the program is ended in the midst of the work; nil where it is not.
        let lastWords: (@Sendable () -> Void)?
    }

    private struct State {
        var reactions: [Reaction] = []
        var begun = 0
        var hasArrived = false
        /// Whether the last words are being said: nothing else is to be printed then.
        var isLeaving = false
    }

    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "autodidact.signals")

    private init() {}

    /// Begins to watch for the signals.
    func watch() {
        for number in [SIGINT, SIGTERM] {
            _ = signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { [self] in
                arrived()
                // The handler holds its source: it watches until the program ends.
                withExtendedLifetime(source) {}
            }
            source.resume()
        }
    }

    /// Does the work in a task that the first signal cancels; `notice` is called before that.
    ///
    /// - Parameter lastWords: Says what is to be said where the program is ended because the work did not end.
    /// - Throws: `CancellationError` once a signal has come, whatever the work came to.
    func stopping<Result: Sendable>(
        notice: @escaping @Sendable () -> Void = {},
        lastWords: @escaping @Sendable () -> Void = { StatusLine.shared.note(Ending.interruption) },
        perform work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        let task = Task { try await work() }
        let number = begin(lastWords: lastWords) {
            notice()
            task.cancel()
        }
        guard let number else {
            task.cancel()
            throw CancellationError()
        }
        defer { end(number) }
        do {
            let result = try await task.value
            if !task.isCancelled { return result }
        } catch {
            // What a work says that was cut short is no failure of its own.
            if !task.isCancelled { throw error }
        }
        throw CancellationError()
    }

    /// Does work that ends by itself once `notice` was called, which the first signal does.
    func heeding<Result: Sendable>(
        notice: @escaping @Sendable () -> Void, perform work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        guard let number = begin(lastWords: nil, notice) else { throw CancellationError() }
        defer { end(number) }
        return try await work()
    }

    /// The number of the reaction; nil where a signal has come already.
    private func begin(lastWords: (@Sendable () -> Void)?, _ stop: @escaping @Sendable () -> Void) -> Int? {
        state.withLock { state in
            guard !state.hasArrived else { return nil }
            state.begun += 1
            state.reactions.append(Reaction(number: state.begun, stop: stop, lastWords: lastWords))
            return state.begun
        }
    }

    /// Ends a reaction; where the program is leaving, it does not return before that.
    private func end(_ number: Int) {
        let isLeaving = state.withLock { state in
            state.reactions.removeAll { $0.number == number }
            return state.isLeaving
        }
        if isLeaving { Thread.sleep(forTimeInterval: 60) }
    }

    /// Whether some work has not ended, so that the program has to say its last words.
    private func isLeaving(_ number: Int) -> Bool {
        state.withLock { state in
            state.isLeaving = state.reactions.contains { $0.number == number }
            return state.isLeaving
        }
    }

    private func arrived() {
        let reaction = state.withLock { state in
            defer { state.hasArrived = true }
            return state.hasArrived ? nil : state.reactions.last
        }
        guard let reaction else { leave() }
        if let lastWords = reaction.lastWords {
            let end = DispatchTime.now() + Self.patience
            // They may have to look something up, and must not keep the program.
            DispatchQueue(label: "autodidact.last-words").asyncAfter(deadline: end) { [self] in
                if isLeaving(reaction.number) { lastWords() }
            }
            queue.asyncAfter(deadline: end + Self.farewell) { [self] in leave() }
        }
        reaction.stop()
    }

    private func leave() -> Never {
        StatusLine.shared.clear()
        _exit(Ending.interrupted)
    }
}
