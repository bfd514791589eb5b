package import Autodidact
import Foundation

/// Settings that describe a run. Settings that cannot be read give the defaults here; resuming a run reads them strictly.
extension RunManifest {
    /// The system message of the run's conversations; empty if it has none.
    package var recordedInstruction: String {
        struct Group: Decodable { let instruction: String? }
        return (try? JSONDecoder().decode(Group.self, from: Data(settings.utf8)))?.instruction ?? ""
    }

    /// The split that the run's summary is measured on: held-out if it reads no sealed problems.
    package var resultSplit: Split {
        struct Evaluation: Decodable { let sealedProblems: Int }
        struct Group: Decodable { let evaluation: Evaluation }
        return (try? JSONDecoder().decode(Group.self, from: Data(settings.utf8)))?.evaluation.sealedProblems == 0 ? .heldOut : .sealed
    }
}

extension RunSummary {
    /// A warning for a result on the held-out problems; nil for a sealed result.
    func selectionWarning(isGated: Bool) -> String? {
        guard after.split == .heldOut else { return nil }
        return isGated
            ? "The gate chose on these held-out problems, so the figures can look better than they are; this run made no final test"
            : "These are held-out problems, read in every generation; this run made no final test"
    }
}
