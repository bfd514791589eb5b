import Texts

/// A judge of whether a response solves a problem.
///
/// ```swift
/// struct SumVerifier: Verifier {
///     let version = "sums/1"  // change it with the rules
///
///     func verdict(on response: String, for problem: Problem) async -> Verdict {
///         response.split(separator: " ").last == Substring(problem.reference) ? .correct : .wrong("the sum is \(problem.reference)")
///     }
/// }
/// ```
public protocol Verifier: Sendable {
    /// Named in run records, so that a verdict can be traced to the code that gave it; change it with the rules.
    var version: String { get }
    /// Whether wrong responses can earn partial credit; nil if that is unknown.
    var isGraded: Bool? { get }

    /// Judges a response; a failure is returned as `.unscorable` and never thrown, so that it cannot become a reward.
    func verdict(on response: String, for problem: Problem) async -> Verdict

    /// Checks that the verifier still matches its version; called after each batch of verdicts and before any commit that depends on them.
    ///
    /// A verifier that can change at run time must give no more rewards once it has changed, and must throw here.
    /// - Throws: `VerifierError`, which ends the work.
    func confirm() throws(VerifierError)
}

extension Verifier {
    /// Does nothing, because compiled-in code cannot change at run time.
    public func confirm() throws(VerifierError) {}

    /// Unknown.
    public var isGraded: Bool? { nil }
}

/// A verifier that is given the whole row of a problem, with all its columns.
package protocol RowReadingVerifier: Verifier {
    /// The same verifier for these rows, each a JSON object on one line.
    func reading(_ rows: [Problem.ID: String]) -> any Verifier
}

/// An error that ends the work because a verifier no longer matches its version.
public enum VerifierError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Its program file has changed since the work began; both values are SHA-256 in hexadecimal.
    case changed(path: String, began: String, now: String)
    /// Its program file is missing or no longer executable; `reason` gives the details.
    case lost(path: String, began: String, reason: String)

    /// The error message.
    public var description: String {
        switch self {
        case .changed(let path, let began, let now):
            "the verifier '\(path.shown)' was changed while it was judging (SHA-256 \(began.prefix(16)) when the work began, "
                + "\(now.prefix(16)) now): \(Self.remedy)"
        case .lost(let path, let began, let reason):
            "the verifier '\(path.shown)' was lost while it was judging (SHA-256 \(began.prefix(16)) when the work began; now \(reason)): "
                + Self.remedy
        }
    }

    private static let remedy = "put the old program back and resume, or start a new run with the new one"
}
