package import Autodidact
import Backends
import Foundation
package import LanguageModel
package import Tensors

/// The precision at which a local model computes, and the arithmetic that this processor uses for it.
package struct PrecisionInForce: Sendable, Hashable, CustomStringConvertible {
    package let precision: Precision
    package let arithmetic: Arithmetic
    /// Whether the weights are rounded to 8 bits, which processors without integer products still multiply in fp32.
    package var has8BitWeights = false

    /// fp32 throughout, as in all runs that record no precision.
    package static let exact = PrecisionInForce(precision: .exact, arithmetic: .float32)

    static let noteOn8BitWeights = "answers with 8-bit weights differ slightly from those that were tested"

    package var description: String { "\(precision.rawValue) (\(arithmetic.rawValue)\(has8BitWeights ? ", 8-bit weights" : ""))" }

    /// Returns a note if these answers differ from those with which a run's result was tested.
    package func note(answeringFor manifest: RunManifest) -> String? {
        if has8BitWeights { return Self.noteOn8BitWeights }
        let tested = PrecisionInForce(recordedIn: manifest.versions)
        guard self != tested else { return nil }
        return "run \(manifest.runID) was tested at precision \(tested); answers at \(self) may differ slightly"
    }
}

extension PrecisionInForce {
    /// The precision of a loaded model.
    package init(_ model: ModelDirectory) {
        let weights = model.transformer.parameters
        self.init(precision: weights.precision, arithmetic: weights.arithmetic, has8BitWeights: weights.frozen == .int8)
    }

    /// The precision of a policy; nil if the policy is remote.
    package init?(of policy: any Policy) {
        guard let embedded = policy as? EmbeddedPolicy ?? (policy as? GuidedPolicy)?.tuned else { return nil }
        self.init(embedded.model)
    }

    /// The precision that the versions of a run record; exact if they record none.
    package init(recordedIn versions: [String: String]) {
        self.init(
            precision: versions[RunManifest.precisionKey].flatMap(Precision.init) ?? Self.exact.precision,
            arithmetic: versions[RunManifest.arithmeticKey].flatMap(Arithmetic.init) ?? Self.exact.arithmetic)
    }
}

extension Precision {
    /// The precision at which a run's result was tested.
    package init(testedIn manifest: RunManifest) { self = PrecisionInForce(recordedIn: manifest.versions).precision }

    /// The precision at which an exported adapter was tested; exact without a folder, and for adapters of other programs.
    ///
    /// - Throws: `BadInput` if the folder's lineage is damaged.
    package init(testedWithAdapter folder: String?) throws {
        struct Lineage: Decodable { let versions: [String: String] }
        self = .exact
        guard let folder else { return }
        let file = URL(fileURLWithPath: folder).appendingPathComponent(WeightsRecord.lineageFile)
        guard FileManager.default.fileExists(atPath: file.path) else { return }
        do {
            self = PrecisionInForce(recordedIn: try JSONDecoder().decode(Lineage.self, from: try Data(contentsOf: file)).versions).precision
        } catch is DecodingError {
            throw BadInput("\(file.path) is damaged; export the adapter again, or name the precision with --precision")
        }
    }

    /// The precision that a run's setting names.
    package init(_ setting: RunPrecision) {
        self =
            switch setting {
            case .exact: .exact
            case .fastest: .fastest
            }
    }

    /// Refuses the fastest precision for a remote model.
    package func checkIsExact(forRemote model: String) throws(BadInput) {
        if self != .exact { throw BadInput("--precision \(rawValue) is for local models, and '\(model)' is remote; leave it out") }
    }
}
