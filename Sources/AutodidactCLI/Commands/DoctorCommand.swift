import ArgumentParser
import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Sandbox
import Tensors

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Say what this machine has, and what it lacks for a run.")

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() async throws {
        let console = output.console
        let checks = await Examination(models: models, store: store).checks
        try console.show(
            checks,
            text: table(
                columns: [TextColumn(""), TextColumn(""), TextColumn("")],
                rows: checks.map { [$0.isMet ? "ok" : "missing", $0.need, $0.finding] }, width: console.width, color: console.color))
        if let unmet = checks.first(where: { !$0.isMet && $0.isRequired }) { throw WorkFailed("\(unmet.need): \(unmet.finding)") }
    }
}

/// What a run needs of the machine, held against what is there.
struct Examination {
    let checks: [Check]

    /// One need.
    struct Check: Encodable {
        let need: String
        let isMet: Bool
        let finding: String
        /// Whether every run needs it.
        var isRequired = true
    }

    private static let leastMemory = 1_000_000_000.0

    init(models: ModelsOptions, store: StoreOptions) async {
        let memory = Double(ProcessInfo.processInfo.physicalMemory)
        checks = [
            Check(
                need: "instructions", isMet: true,
                finding: MatrixProduct.instructionSet + (MatrixProduct.usesKernels ? ", own kernels" : ", products by the system's BLAS")),
            Check(need: "cores", isMet: true, finding: "\(Cores.all.count)"),
            Check(
                need: "memory", isMet: memory >= Self.leastMemory,
                finding: String(format: "%.1f GB", memory / 1e9) + (memory >= Self.leastMemory ? "" : ", a run needs about 1 GB")),
            Self.store(store),
            Self.seedling(models),
            await Self.sandbox(),
        ]
    }

    /// Tries the walls, and one program within them; only tasks that run programs need them.
    private static func sandbox() async -> Check {
        do {
            let runner = try PythonRunner(try await .confined(), waiting: 1)
            do {
                _ = try await runner.programsPerSecond(blocks: 1, programsPerBlock: 1, together: 1)
            } catch {
                await runner.close()
                throw error
            }
            await runner.close()
            return Check(need: "sandbox", isMet: true, finding: "bubblewrap's walls hold, and a program was judged", isRequired: false)
        } catch {
            return Check(need: "sandbox", isMet: false, finding: "\(error)", isRequired: false)
        }
    }

    private static func store(_ options: StoreOptions) -> Check {
        let (folder, files) = (options.folder, FileManager.default)
        do {
            if options.isTaken {
                let runs = try RunStore(folder: folder).runs().count
                return Check(need: "store", isMet: true, finding: "\(folder.path), \(counted(runs, "run"))")
            }
            try RunStore.checkPlace(folder)
            let parent = folder.andAncestors.first { files.fileExists(atPath: $0.path) } ?? folder
            let isWritable = files.isWritableFile(atPath: parent.path)
            return Check(
                need: "store", isMet: isWritable,
                finding: folder.path + (isWritable ? ", not made yet" : " cannot be made: choose another with --store"))
        } catch {
            return Check(need: "store", isMet: false, finding: "\(error)")
        }
    }

    private static func seedling(_ models: ModelsOptions) -> Check {
        do {
            let model = try OpenedModel(RunRequest.defaultModel, on: try models.shelf())
            return Check(need: "seedling", isMet: true, finding: "\(model.place.folder.path), \(model.parameters) parameters")
        } catch {
            return Check(need: "seedling", isMet: false, finding: "\(error)")
        }
    }
}
