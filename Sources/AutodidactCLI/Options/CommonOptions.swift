import ArgumentParser
import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import Tensors

/// The option that locates the run store.
struct StoreOptions: ParsableArguments {
    @Option(name: .customLong("store"), help: ArgumentHelp("Folder of the run store.", valueName: "dir"))
    var path = RunStore.defaultFolderName

    private static let name = "--store"

    /// The help text of an argument that names a stored result.
    static let nameHelp = "The id of a run or an improvement, a prefix of one, or 'last'."

    var folder: URL { URL(fileURLWithPath: path).standardizedFileURL }

    /// The option for commands that messages quote; empty if it was not given.
    var repeated: String { CommandPlaces.option("--store", path == RunStore.defaultFolderName ? nil : path) }

    /// The store, which is created if necessary.
    func open(in world: World = .system) throws -> RunStore {
        try RunStore(folder: OutputPath.madeFolder(path, for: Self.name, on: world.disk), disk: world.disk)
    }

    /// The store, which must exist.
    func openExisting(in world: World = .system) throws -> RunStore {
        guard let store = try openIfThere(in: world) else { throw StoreError.noRuns(folder: folder.path) }
        return store
    }

    /// The store; nil if there is none yet in the usual folder.
    ///
    /// - Throws: `StoreError.noStore` if a folder was named that holds none.
    func openIfThere(in world: World = .system) throws -> RunStore? {
        if RunStore.isTaken(folder) { return try open(in: world) }
        guard path == RunStore.defaultFolderName else { throw RunStore.missing(in: folder) }
        return nil
    }

    /// Performs work that needs the store only if it names a run, and reports a `--store` in which nothing was looked up.
    func reportingIfUnused(in given: RunEnvironment, _ work: (RunEnvironment) async throws -> Void) async throws {
        let isUsed = Mutex(false)
        var environment = given
        environment.openStore = {
            isUsed.withLock { $0 = true }
            return try given.openStore()
        }
        try await work(environment)
        if !repeated.isEmpty, isUsed.withLock({ !$0 }) { given.notify("note: --store had no effect, since no option names a run") }
    }
}

/// The option that locates named models.
struct ModelsOptions: ParsableArguments {
    @Option(
        name: .customLong("models"),
        help: ArgumentHelp(
            "Folder of named models. (default: Models in the working directory or above, else the program's own)", valueName: "dir"))
    var folder: String?

    /// The option for commands that messages quote; empty if it was not given.
    var repeated: String { CommandPlaces.option("--models", folder) }

    func shelf() throws -> ModelShelf { try ModelShelf(folder: folder) }

    /// The shelf, after downloading those of the named models that are on the hub.
    func shelf(with names: String?..., console: Console) async throws -> ModelShelf {
        try await RunEnvironment(console, models: self).shelf(with: names)
    }
}

extension CommandPlaces {
    /// The options that later commands on a run of this model need, if only the store was named.
    ///
    /// A run records its model's name, not the folder; if no default folder has that name, the user must fill in the folder.
    init(store: StoreOptions, model: String) {
        // A model outside the model folders is recorded by its absolute path; a shelf that cannot be read has no named model.
        let isFound = model.contains("/") || (try? ModelShelf(folder: nil))?.models.contains { $0.name == model } ?? false
        self.init(store: store.repeated, models: isFound ? "" : " --models DIR")
    }
}

/// The options of the embedded engine; they never change a result.
struct EngineOptions: ParsableArguments {
    @Option(
        name: .customLong("cores"), help: "Cores to use; never changes a result. (default: all that this process may use)",
        transform: WholeNumber.reader(1...Cores.online.count))
    var count: Int?

    /// The cores to use; never more than the process may, since the threads would wait for each other and falsify measured speeds.
    var cores: Cores { Cores(min(count ?? .max, Cores.all.count)) }

    /// The note for a user who asks for more cores than the process may use.
    var limitNote: String? {
        guard let count, count > cores.count else { return nil }
        return "--cores is \(count), but CPU affinity or quota allows this process only \(cores.count); it uses \(cores.count)"
    }

    func validate() throws {
        let online = Cores.online.count
        guard let count, count < 1 || count > online else { return }
        throw ValidationError("--cores is \(count); allowed: from 1 up to \(online), the cores of this machine")
    }
}

/// The options of a command's output format.
struct OutputOptions: ParsableArguments {
    @Flag(help: "Print the result as JSON on stdout; all other text goes to stderr.")
    var json = false

    @Flag(name: .customLong("no-color"), help: "Print without colour; NO_COLOR in the environment does the same.")
    var isPlain = false

    var console: Console { Console(isJSON: json, isPlain: isPlain) }
}

/// Parsers of integer options, whose errors state the allowed values.
///
/// Ranges are stated here but enforced in `validate`, since some depend on other options.
enum WholeNumber {
    /// Parses a number; `check` tests its range, since it can name the option.
    static func reader(_ range: ClosedRange<Int>) -> @Sendable (String) throws -> Int {
        { text in
            guard let number = Int(text) else { throw Refusal(allowed: "from \(range.lowerBound) up to \(range.upperBound)") }
            return number
        }
    }

    /// Refuses options whose number lies outside its range.
    static func check(_ options: [(name: String, number: Int?, range: ClosedRange<Int>)]) throws(ValidationError) {
        do { try checkRanges(options) } catch { throw ValidationError(error.description) }
    }

    /// Parses a random seed.
    static func seed(_ text: String) throws -> UInt64 {
        guard let seed = UInt64(text) else { throw Refusal(allowed: "from 0 up to \(UInt64.max)") }
        return seed
    }

    /// Reads one level of a task, or several with commas between them.
    static func levels(_ text: String) throws -> [Int] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map { part in
            guard let level = Int(part) else { throw Refusal(allowed: "levels of the task, such as 2, or 1,2 for several") }
            return level
        }
    }

    /// The error for a text that is not such a number.
    private struct Refusal: Error, CustomStringConvertible {
        let allowed: String

        var description: String { "allowed: " + (allowed.hasPrefix("from") ? "whole numbers \(allowed)" : allowed) }
    }
}
