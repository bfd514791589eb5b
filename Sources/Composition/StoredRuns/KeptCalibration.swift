package import Autodidact
import Backends
import Foundation
import Reports
package import RunStore
package import TaskLibrary
import Texts

/// The place in the store for the calibration of a run's greedy responses, so that `apply` and `export` measure it only once.
package struct KeptCalibration {
    /// The stored file, which holds no prompt and no response.
    struct File: VersionedFile {
        static let fileName = "calibration.json"
        static let currentFormat = 1

        var format = Self.currentFormat
        /// A digest of all that decides the responses and their verdicts.
        let key: String
        let calibration: Calibration

        static func damage(in folder: URL) -> BadInput {
            BadInput("\(folder.appendingPathComponent(fileName).path.shown) is damaged; remove it, and the run is calibrated again")
        }
    }

    private let folder: URL
    private let key: String

    /// The place for a policy with a run's final weights; nil if it is remote, or if the verifier is a user's program or a model.
    package init?(of run: RunOverview, in store: RunStore, by policy: any Policy, on problems: [Problem], of task: OpenedTask) async throws
    {
        // Those verifiers can change without a new version.
        guard let local = policy as? EmbeddedPolicy, task.judgeKind == .rules else { return nil }
        let responses = try await local.greedyKey(weightsHash: run.weightsHash, on: task.family)
        let rules: [String] = [task.file?.contentHash ?? "", try jsonText(Versions.all(for: task.family, template: nil))]
        let rows: [String] = try problems.map { "\(try policy.prompt(asking: $0.question)) \($0.reference)" }
        folder = store.taskFolder(of: run.id)
        key = ContentHash.hexadecimal(of: try jsonText([[responses], rules, rows]))
    }

    /// Reads the calibration; nil if there is none for these responses.
    ///
    /// - Throws: `BadInput` if the file is damaged or of a later format.
    package func read() throws -> Calibration? {
        guard let file = try File.load(from: folder), file.key == key else { return nil }
        if file.calibration.steps.isEmpty { throw File.damage(in: folder) }
        return file.calibration
    }

    /// Stores a calibration in the place of any other; a store that cannot be written gets a note, since the answers do not need it.
    package func write(_ calibration: Calibration, notify: (String) -> Void) throws {
        do {
            try SystemDisk().createDirectory(folder)
            try File(key: key, calibration: calibration).save(in: folder)
        } catch let error as DiskError {
            notify("note: the calibration is not kept for the next time: \(error)")
        }
    }
}

extension OpenedTask {
    /// The source of the verdicts, which decides what may be kept.
    package var judgeKind: RowVerifierCard.Judge { rowTask?.table.rowVerifier.card.judge ?? .rules }
}
