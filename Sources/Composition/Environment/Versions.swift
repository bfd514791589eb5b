package import Autodidact
import Foundation
import Tensors

/// The versions that decide a run's results.
package enum Versions {
    /// The program's own.
    package static let engine = "0.1.0"

    /// The compiler that built the program.
    package static var swift: String {
        #if compiler(>=6.4)
            "6.4 or later"
        #elseif compiler(>=6.3)
            "6.3"
        #else
            "6.2"
        #endif
    }

    /// The versions that affect results on any task.
    package static var engineOnly: [String: String] {
        ["autodidact": engine, "instructions": MatrixProduct.instructionSet, "swift": swift]
    }

    /// The versions that affect a study, including the executable's hash, since recipes and measurements change between releases.
    package static func ofStudies() throws -> [String: String] {
        guard let program = Bundle.main.executableURL else { return engineOnly }
        let digest = ContentHash.hexadecimal(of: [UInt8](try Data(contentsOf: program)))
        return engineOnly.merging(["program": String(digest.prefix(16))]) { $1 }
    }

    /// The versions that affect a kept response, with the executable's size and date, which are quicker to get than its hash.
    static func ofBuild() throws -> [String: String] {
        guard let program = Bundle.main.executableURL else { return engineOnly }
        let file = try program.resolvingSymlinksInPath().resourceValues(forKeys: [.fileSizeKey, .contentModificationDateKey])
        let stamp = "\(file.fileSize ?? 0) \(file.contentModificationDate?.timeIntervalSince1970 ?? 0)"
        return engineOnly.merging(["program": stamp]) { $1 }
    }

    /// The key under which a manifest records the digest of the model's chat template.
    package static let template = "template"

    /// The key that a manifest has if numbered choices were read by all answers of their file; see `RowFields.trustsChoiceNumbers`.
    static let choices = "choices"

    /// The versions that a manifest records.
    package static func all(for family: any TaskFamily, template: String?, precision: PrecisionInForce? = nil) -> [String: String] {
        var versions = engineOnly
        versions[RunManifest.precisionKey] = precision?.precision.rawValue
        versions[RunManifest.arithmeticKey] = precision?.arithmetic.rawValue
        (versions[GateRules.name], versions["verifier"], versions[Self.template]) = (GateRules.version, family.verifier.version, template)
        return versions
    }
}
