import Autodidact
package import Foundation
import Images
public import RunStore
import Sandbox
import Tensors

/// A check of this machine against the requirements of a run: the arguments of `autodidact doctor`.
///
/// ```swift
/// for check in await DoctorRequest().run() where !check.isMet { print(check.need, check.finding) }
/// ```
public struct DoctorRequest: Sendable, Hashable, Codable {
    /// The path of the run store, which need not exist yet.
    public var store: String

    /// A request.
    public init(store: String = RunStore.defaultFolderName) { self.store = store }

    /// One requirement.
    public struct Check: Sendable, Encodable {
        /// Its name, such as `memory`.
        public let need: String
        /// Whether the machine meets it.
        public let isMet: Bool
        /// The state of the machine, with a remedy if it falls short.
        public let finding: String
        /// Whether every run needs it.
        public internal(set) var isRequired = true
    }

    private static let leastMemory = 1_000_000_000.0

    /// Checks the instruction set, precision, cores, memory, store, base model, image libraries and sandbox.
    public func run(environment: RunEnvironment = RunEnvironment()) async -> [Check] {
        let memory = Double(ProcessInfo.processInfo.physicalMemory)
        return [
            Check(
                need: "instructions", isMet: true,
                finding: MatrixProduct.instructionSet + (MatrixProduct.usesKernels ? ", own kernels" : ", products by the system's BLAS")),
            Self.precision,
            Check(need: "cores", isMet: true, finding: "\(Cores.all.count)"),
            Check(
                need: "memory", isMet: memory >= Self.leastMemory,
                finding: String(format: "%.1f GB", memory / 1e9) + (memory >= Self.leastMemory ? "" : ", a run needs about 1 GB")),
            Self.store(at: URL(fileURLWithPath: store).standardizedFileURL),
            Self.seedling(environment),
            Self.images,
            await Self.sandbox(),
        ]
    }

    /// The arithmetic of the fastest precision on this processor.
    private static var precision: Check {
        func arithmetic(_ form: FrozenForm?) -> String { Parameters([], frozen: form, precision: .fastest).arithmetic.rawValue }
        // BLAS takes no frozen matrices but those in 8 bits.
        let usual = arithmetic(MatrixProduct.usesKernels ? .bfloat16 : nil)
        return Check(need: "precision", isMet: true, finding: "fastest multiplies in \(usual), with 8-bit weights in \(arithmetic(.int8))")
    }

    /// Loads the libraries that decode images; only jobs with images need them.
    private static var images: Check {
        let reasons = ImageFormat.allCases.compactMap(\.missingLibrary)
        let finding = reasons.isEmpty ? "the libraries for JPEG, PNG and WebP are installed" : reasons.joined(separator: "; ")
        return Check(need: "images", isMet: reasons.isEmpty, finding: finding, isRequired: false)
    }

    /// Starts the sandbox and runs one program in it; only tasks that run programs need it.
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
            return Check(need: "sandbox", isMet: true, finding: "bubblewrap's isolation works, and a program was judged", isRequired: false)
        } catch {
            return Check(need: "sandbox", isMet: false, finding: "\(error)", isRequired: false)
        }
    }

    private static func store(at folder: URL) -> Check {
        let files = FileManager.default
        do {
            if RunStore.isTaken(folder) {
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

    private static func seedling(_ environment: RunEnvironment) -> Check {
        do {
            let model = try OpenedModel(RunRequest.defaultModel, on: try environment.shelf())
            return Check(need: "seedling", isMet: true, finding: "\(model.place.folder.path), \(model.parameters) parameters")
        } catch {
            return Check(need: "seedling", isMet: false, finding: "\(error)")
        }
    }
}

extension RunStore {
    /// Whether there is a store at this path, or a file in its place; opening refuses the latter.
    package static func isTaken(_ folder: URL) -> Bool {
        let files = FileManager.default
        return isThere(folder) || files.fileExists(atPath: folder.path) && !files.fileExists(atPath: folder.path + "/")
    }
}
