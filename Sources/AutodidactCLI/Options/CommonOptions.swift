import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Reports
import RunStore
import Tensors

/// Where runs are kept.
struct StoreOptions: ParsableArguments {
    @Option(name: .customLong("store"), help: ArgumentHelp("Folder of the run store.", valueName: "dir"))
    var path = RunStore.defaultFolderName

    private static let name = "--store"

    var folder: URL { URL(fileURLWithPath: path).standardizedFileURL }

    /// The option as it has to be written again; empty where it was not given.
    var repeated: String { CommandPlaces.option("--store", path == RunStore.defaultFolderName ? nil : path) }

    /// The store, made where there is none.
    func open(in world: World = .system) throws -> RunStore {
        try RunStore(folder: OutputPath.madeFolder(path, for: Self.name, on: world.disk), disk: world.disk)
    }

    /// The store that must be there already; nothing is made.
    func openExisting(in world: World = .system) throws -> RunStore {
        guard let store = try openIfThere(in: world) else { throw StoreError.noRuns(folder: folder.path) }
        return store
    }

    /// The store; nil where there is none yet in the usual folder.
    ///
    /// - Throws: `StoreError.noStore` where a folder was named that holds none.
    func openIfThere(in world: World = .system) throws -> RunStore? {
        if RunStore.isTaken(folder) { return try open(in: world) }
        guard path == RunStore.defaultFolderName else { throw RunStore.missing(in: folder) }
        return nil
    }
}

/// Where models are looked for.
struct ModelsOptions: ParsableArguments {
    @Option(
        name: .customLong("models"),
        help: ArgumentHelp(
            "Folder of named models. (default: Models in the working directory or above, else the program's own)", valueName: "dir"))
    var folder: String?

    /// The option as it has to be written again; empty where it was not given.
    var repeated: String { CommandPlaces.option("--models", folder) }

    func shelf() throws -> ModelShelf { try ModelShelf(folder: folder) }

    /// The shelf, after models of these names that are the hub's were brought into the cache.
    func shelf(with names: String?..., console: Console) async throws -> ModelShelf {
        try await RunEnvironment(console, models: self).shelf(with: names)
    }
}

extension CommandPlaces {
    /// What commands that go on with a run of this model need, where only the store was named.
    ///
    /// A run keeps the name of its model, not the folder: of a name that no usual folder has, the folder is left to be filled in.
    init(store: StoreOptions, model: String) {
        // A model that is no name is an absolute path; where no folder can be looked into none has the name.
        let isFound = model.contains("/") || (try? ModelShelf(folder: nil))?.models.contains { $0.name == model } ?? false
        self.init(store: store.repeated, models: isFound ? "" : " --models DIR")
    }
}

/// How the embedded engine uses this machine; never changes a result.
struct EngineOptions: ParsableArguments {
    @Option(
        name: .customLong("cores"), help: "Cores to use; never changes a result. (default: all)",
        transform: WholeNumber.reader(1...Cores.all.count))
    var count: Int?

    var cores: Cores { count.map(Cores.init) ?? .all }

    func validate() throws {
        let all = Cores.all.count
        guard let count, count < 1 || count > all else { return }
        // More threads than cores wait for each other, and a measurement would state a speed that was not there.
        throw ValidationError("--cores is \(count); allowed: from 1 up to \(all), the cores of this machine")
    }
}

/// How exactly a model of this machine is held that only answers.
struct PrecisionOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "How a model of this machine holds its weights: exact, or 8bit for a quarter of the memory of fp32 and slightly other answers.")
    )
    var weights = Precision.exact

    enum Precision: String, CaseIterable, ExpressibleByArgument {
        case exact
        case eightBits = "8bit"
    }

    var use: WeightUse { weights == .exact ? .frozen : .frozenIn8Bits }
}

/// How a command prints.
struct OutputOptions: ParsableArguments {
    @Flag(help: "Print the result as JSON on stdout; text for people then goes to stderr.")
    var json = false

    @Flag(name: .customLong("no-color"), help: "Print without colour; so does a NO_COLOR in the environment.")
    var isPlain = false

    var console: Console { Console(isJSON: json, isPlain: isPlain) }
}

/// How options read whole numbers; what is none is refused with what is allowed.
///
/// Ranges are said here and held where options are validated, since some depend on other options.
enum WholeNumber {
    /// Reads a number; whether it lies within the range is left to `check`, which can say so of the option.
    static func reader(_ range: ClosedRange<Int>) -> @Sendable (String) throws -> Int {
        { text in
            guard let number = Int(text) else { throw Refusal(allowed: "from \(range.lowerBound) up to \(range.upperBound)") }
            return number
        }
    }

    /// Refuses options whose number lies outside its range.
    static func check(_ options: [(name: String, number: Int?, range: ClosedRange<Int>)]) throws(ValidationError) {
        do { try BadInput.checkRanges(options) } catch { throw ValidationError(error.description) }
    }

    /// Reads the root of random draws.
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

    /// A text that is no such number.
    private struct Refusal: Error, CustomStringConvertible {
        let allowed: String

        var description: String { "allowed: " + (allowed.hasPrefix("from") ? "whole numbers \(allowed)" : allowed) }
    }
}
