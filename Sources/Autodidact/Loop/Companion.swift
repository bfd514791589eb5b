import Foundation

/// A further policy or value that a run keeps beside its incumbent, such as a critic, an opponent or a replay buffer.
///
/// A companion is committed with its generation and follows the incumbent: a rejected candidate's companion does not replace that of a
/// promoted one. Until a promoted generation has kept a role, the newest generation that passed the safety checks fills it provisionally,
/// since the gate tests the policy and says nothing about a critic.
///
/// ```swift
/// var critic = try await workshop.companion(Companion.criticRole)
/// if critic == nil { critic = try await workshop.copy(of: .base) }
/// // … train it …
/// if let critic { try await workshop.keep(critic, as: Companion.criticRole, rating: .verdict) }
/// ```
public struct Companion: Sendable, Hashable, Codable {
    /// The role of the critic that ranks whole responses.
    public static let criticRole = "critic"

    /// Its name, unique in the run.
    public let role: String
    /// Whether it is a policy, a copy of the run's or of a peer; otherwise it is a value, stored as JSON.
    public let isPolicy: Bool
    /// The question by which it rates a response; nil if it rates none.
    public let rating: Rating?
    /// The generation that kept it.
    public let generation: Int
    /// SHA-256 of its weights, or of its JSON.
    public let weightsHash: String
    /// SHA-256 of its optimiser's state.
    public let optimizerHash: String
    /// Whether its generation was not promoted.
    public internal(set) var isProvisional = false
    /// The question that it answers about responses, if a rating does not describe that.
    public internal(set) var question: JudgeQuestion?
    /// Its accuracy as its recipe measured it; nil if it was not measured.
    public internal(set) var accuracy: JudgeAccuracy?
}

/// A companion with its content.
public struct CompanionState: Sendable, Hashable {
    /// Its description.
    public let companion: Companion
    /// The policy's state; the JSON of a value takes the place of the weights.
    public let snapshot: PolicySnapshot
}

/// The error of a ledger that does not keep companions.
public struct CompanionNotKept: Error, Hashable, Sendable, CustomStringConvertible {
    /// The companion's role.
    public let role: String

    /// The error message.
    public var description: String {
        "the recipe needs the '\(role)' of an earlier generation, and this ledger keeps no companions; use a RunStore's ledger"
    }
}

extension [Companion] {
    /// The companions after a generation that kept `new` ones, ordered by role.
    package func replaced(by new: [Companion], isPromoted: Bool) -> [Companion] {
        var byRole = Dictionary(map { ($0.role, $0) }) { $1 }
        for var companion in new where isPromoted || byRole[companion.role]?.isProvisional != false {
            companion.isProvisional = !isPromoted
            byRole[companion.role] = companion
        }
        return byRole.values.sorted { $0.role < $1.role }
    }
}

extension ActiveGenerations {
    /// The companions of the state at the end of this line, given all committed generations.
    ///
    /// Provisional ones do not survive a manual rollback, because a store keeps them for the newest generation only.
    public func companions(in records: [GenerationRecord]) -> [Companion] {
        guard let last = generations.last else { return [] }
        return (records[last - 1].companions ?? []).filter { last == records.count || !$0.isProvisional }
    }
}

/// The companions that a generation can read, and those that it keeps.
package struct CompanionShelf: Sendable {
    private let earlier: [Companion]
    private let read: @Sendable (Companion) async throws -> PolicySnapshot
    fileprivate var kept: [String: CompanionState] = [:]

    package init(
        _ earlier: [Companion] = [],
        read: @escaping @Sendable (Companion) async throws -> PolicySnapshot = { throw CompanionNotKept(role: $0.role) }
    ) {
        (self.earlier, self.read) = (earlier, read)
    }

    /// Companions that are held in memory.
    package init(_ states: [CompanionState]) {
        self.init(states.map(\.companion)) { wanted in
            guard let state = states.last(where: { $0.companion == wanted }) else { throw CompanionNotKept(role: wanted.role) }
            return state.snapshot
        }
    }

    func snapshot(of role: String, isPolicy: Bool) async throws -> PolicySnapshot? {
        guard let companion = kept[role]?.companion ?? earlier.last(where: { $0.role == role }) else { return nil }
        precondition(companion.isPolicy == isPolicy, "'\(role)' is kept as \(companion.isPolicy ? "a policy" : "a value")")
        if let own = kept[role] { return own.snapshot }
        return try await read(companion)
    }
}

extension Workshop {
    /// Keeps the present state of a critic or other player with this generation.
    ///
    /// - Parameter rating: The question that it was trained to answer about a response, so that solvers can rank by it.
    /// - Throws: Any error of the policy.
    public func keep(_ critic: Critic, as role: String, rating: Rating? = nil) async throws {
        defer { meter.charge(.write) }
        keep(try await critic.learner.snapshot(), as: role, isPolicy: true, rating: rating)
    }

    /// Keeps the present state of a judge with this generation, so that its exports ask the same question.
    ///
    /// - Parameter accuracy: Its accuracy on problems that it was not trained on; nil if that was not measured.
    /// - Throws: Any error of the policy.
    public func keep(_ judge: Critic, as role: String, asking question: JudgeQuestion, accuracy: JudgeAccuracy? = nil) async throws {
        defer { meter.charge(.write) }
        keep(try await judge.learner.snapshot(), as: role, isPolicy: true, rating: nil, question: question, accuracy: accuracy)
    }

    /// Keeps a value with this generation.
    ///
    /// Erasing a run's texts does not reach it, so keep token ids or problem ids instead of users' texts.
    /// - Throws: `EncodingError`.
    public func keep(value: some Encodable, as role: String) throws {
        keep(PolicySnapshot(weights: try Self.json(of: value), optimizer: []), as: role, isPolicy: false, rating: nil)
    }

    /// Appends to the list that this generation keeps in a role, without encoding its earlier elements again.
    func keep(appending elements: [some Encodable], as role: String) throws {
        guard !elements.isEmpty else { return }
        var list = try Self.json(of: elements)
        if let earlier = companions.kept[role]?.snapshot.weights {
            list[0] = UInt8(ascii: ",")
            list.insert(contentsOf: earlier.dropLast(), at: 0)
        }
        keep(PolicySnapshot(weights: list, optimizer: []), as: role, isPolicy: false, rating: nil)
    }

    /// A trainable copy of the policy that was last kept in a role, with its optimiser's state; nil if there is none yet.
    ///
    /// - Throws: Any error of the ledger or the policy.
    public func companion(_ role: String) async throws -> Critic? {
        guard let snapshot = try await companions.snapshot(of: role, isPolicy: true) else { return nil }
        defer { meter.charge(.write) }
        let copy = try await learner.copy()
        try await copy.restore(snapshot)
        tally.addCopy(isCritic: true)
        return Critic(copy)
    }

    /// The value that was last kept in a role; nil if there is none yet.
    ///
    /// - Throws: `DecodingError`, or any error of the ledger.
    public func companion<Value: Decodable & Sendable>(_ role: String, as type: Value.Type) async throws -> Value? {
        try await companions.snapshot(of: role, isPolicy: false).map { try JSONDecoder().decode(type, from: Data($0.weights)) }
    }

    /// The companions that this generation has kept, ordered by role.
    package var keptCompanions: [CompanionState] { companions.kept.sorted { $0.key < $1.key }.map(\.value) }

    private static func json(of value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return Array(try encoder.encode(value))
    }

    private func keep(
        _ snapshot: PolicySnapshot, as role: String, isPolicy: Bool, rating: Rating?, question: JudgeQuestion? = nil,
        accuracy: JudgeAccuracy? = nil
    ) {
        precondition(!role.isEmpty && role.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" }, "'\(role)' is not the name of a role")
        let companion = Companion(
            role: role, isPolicy: isPolicy, rating: rating, generation: generation, weightsHash: snapshot.weightsHash,
            optimizerHash: ContentHash.hexadecimal(of: snapshot.optimizer), question: question, accuracy: accuracy)
        companions.kept[role] = CompanionState(companion: companion, snapshot: snapshot)
    }
}
