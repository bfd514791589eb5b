package import Autodidact
import Backends
import Foundation
import LanguageModel
import Reports
package import RunStore
import Texts

/// The place in the store for a local model's greedy responses to a task, so that later commands only judge them.
///
/// Responses may quote a user's data, so they are kept beside a run, and go with it. Prompts are kept only as digests, and verdicts never.
package struct KeptResponses {
    struct Response: Codable {
        let tokens: [TokenID]
        let logprobs: [Float]
        let stopReason: StopReason
    }

    /// The stored file, in a folder that is named by the key.
    struct File: VersionedFile {
        static let fileName = "responses.json"
        static let currentFormat = 1

        var format = Self.currentFormat
        /// By the digest of the prompt's tokens.
        let responses: [String: Response]
        let checksum: String

        init(_ responses: [String: Response]) {
            self.responses = responses
            let lines: [String] = responses.map { "\($0) \($1.tokens) \($1.logprobs.map(\.bitPattern)) \($1.stopReason.rawValue)" }
            checksum = ContentHash.hexadecimal(of: lines.sorted().joined(separator: "\n"))
        }

        /// The responses in a folder; none if it has no file.
        ///
        /// - Throws: `BadInput` if the file is unreadable, damaged or of a later format.
        static func responses(in folder: URL) throws -> [String: Response] {
            guard let file = try load(from: folder) else { return [:] }
            guard File(file.responses).checksum == file.checksum else { throw damage(in: folder) }
            return file.responses
        }

        static func damage(in folder: URL) -> BadInput {
            BadInput("\(folder.appendingPathComponent(fileName).path.shown) is damaged, and can be removed")
        }
    }

    private let policy: EmbeddedPolicy
    private let family: any TaskFamily
    private let store: RunStore
    private let key: String
    private let notify: (String) -> Void

    /// The place for the responses of some weights; nil unless a local model writes them in a single turn.
    ///
    /// - Parameter penalty: Nil for the policy's present frequency penalty.
    package init?(
        by policy: any Policy, weightsHash: String, penalty: Float? = nil, on family: any TaskFamily, in store: RunStore,
        notify: @escaping (String) -> Void
    ) async throws {
        guard let local = policy as? EmbeddedPolicy, family.card.maximumTurns == 1, family.harness == nil, family.responseSpace != .ranking
        else { return nil }
        key = try await local.greedyKey(weightsHash: weightsHash, penalty: penalty, on: family)
        (self.policy, self.family, self.store, self.notify) = (local, family, store, notify)
    }

    /// Reads the responses to some problems that are kept beside any of these runs; a damaged file gets a note.
    package func read(for problems: [Problem], beside runIDs: [String]) throws -> [Problem.ID: Completion] {
        var responses: [String: Response] = [:]
        for runID in runIDs {
            do { responses.merge(try File.responses(in: folder(of: runID))) { $1 } } catch let error as BadInput {
                notify("note: kept responses are computed again: \(error)")
            }
        }
        if responses.isEmpty { return [:] }
        var found: [Problem.ID: Completion] = [:]
        for problem in problems {
            let prompt: [TokenID]
            do {
                prompt = try InteractionState(problem, environment: family.environment(for: problem), policy: policy).prompt
            } catch RolloutError.promptTooLong {
                continue
            }
            found[problem.id] = responses[Self.digest(of: prompt)].map {
                Completion(tokens: $0.tokens, logprobs: Logprobs($0.logprobs), drawnLogprobs: Logprobs([]), stopReason: $0.stopReason)
            }
        }
        return found
    }

    /// Adds greedy responses to those beside a run; a store that cannot be written gets a note, since no result depends on it.
    package func add(_ episodes: [Episode], beside runID: String) throws {
        var added: [String: Response] = [:]
        for episode in episodes where episode.turns.count == 2 && episode.sampledTokens > 0 {
            guard let logprobs = episode.turns[1].logprobs?.values, logprobs.allSatisfy(\.isFinite) else { continue }
            added[Self.digest(of: episode.turns[0].tokens)] = Response(
                tokens: episode.turns[1].tokens, logprobs: logprobs, stopReason: episode.stopReason)
        }
        // The run may have been deleted while the model answered.
        guard !added.isEmpty, try store.allRunIDs().contains(runID) else { return }
        let folder = folder(of: runID)
        let earlier: [String: Response]
        // `read` reports a damaged file, which is replaced here.
        do { earlier = try File.responses(in: folder) } catch is BadInput { earlier = [:] }
        if added.keys.allSatisfy({ earlier[$0] != nil }) { return }
        do {
            try SystemDisk().createDirectory(folder)
            try File(earlier.merging(added) { $1 }).save(in: folder)
        } catch let error as DiskError {
            notify("note: the responses are not kept for the next time: \(error)")
        }
    }

    private func folder(of runID: String) -> URL { store.responsesFolder(of: runID).appendingPathComponent(key) }

    private static func digest(of prompt: [TokenID]) -> String { ContentHash.hexadecimal(of: "\(prompt)") }
}

extension EmbeddedPolicy {
    /// A digest of all that decides the greedy response of some weights to a prompt of a task, apart from the prompt's tokens.
    ///
    /// - Parameter penalty: Nil for the present frequency penalty.
    func greedyKey(weightsHash: String, penalty: Float? = nil, on family: any TaskFamily) throws -> String {
        let computing: [String] = [
            weightsHash, "\(model.transformer.architecture)", "\(PrecisionInForce(model))", try jsonText(try Versions.ofBuild()),
        ]
        let ending: [String] = ["\(penalty ?? greedyPenalty)", "\(stopTokens.sorted())", "\(family.card.maximumCompletionTokens)"]
        var allowed: [String] = [try jsonText([(family as? any ShapedTask)?.responseShape]), "\(opensThoughts)"]
        if case .labels(let labels) = family.responseSpace { allowed += try labels.map { "\(try turn(saying: $0))" } }
        return ContentHash.hexadecimal(of: try jsonText([computing, ending, allowed]))
    }
}
