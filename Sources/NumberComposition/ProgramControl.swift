import NumberSystems
import Sandbox
import Texts

/// A user's environment program as a `ControlEnvironment`; copies share its one process.
struct ProgramControl: ControlEnvironment {
    let actions: ActionSpace
    private let session: EnvironmentSession
    /// The columns of its first observation.
    private let columns: ColumnScales
    private var last: [Float] = []

    /// Reads the declared actions and a first observation.
    init(_ session: EnvironmentSession) async throws {
        self.session = session
        switch session.actions {
        case .discrete(let labels): actions = .discrete(labels: labels)
        case .continuous(let ranges):
            actions = .continuous(
                range: ColumnScales(
                    names: ranges.indices.map { "action.\($0)" }, centers: ranges.map { Float(($0.lowerBound + $0.upperBound) / 2) },
                    scales: ranges.map { Float(($0.upperBound - $0.lowerBound) / 2) }))
        case nil:
            throw NumberError("\(session.name) declares no actions; reply to 'describe' with {\"actions\": 3}, or with [[low, high], …]")
        }
        let text = try await session.reset(row: Self.row(seed: 0), isFirst: true)
        let count = ColumnScales.items(in: text).count
        columns = ColumnScales(unscaled: (0..<count).map { "observation.\($0)" })
        guard count > 0, text.withoutOuterSpace.first != "{" else { throw Self.fault(of: session, observing: text) }
        _ = try values(in: text)
    }

    mutating func reset(seed: Int) async throws -> [Float] {
        last = try values(in: try await session.reset(row: Self.row(seed: seed), isFirst: false))
        return last
    }

    mutating func step(_ action: [Float]) async throws -> ControlStep {
        let text = if case .discrete(let labels) = actions { labels[Int(action[0])] } else { "\(action)" }
        let step = try await session.step(text)
        guard abs(step.reward) <= NumberTable.limit else {
            throw NumberError("\(session.name) gave the reward \(step.reward); scale it down")
        }
        // A final reply may leave the observation out.
        if let observation = step.observation { last = try values(in: observation) }
        return ControlStep(observation: last, reward: Float(step.reward), isDone: step.isDone, isTruncated: step.isTruncated)
    }

    private func values(in text: String) throws(NumberError) -> [Float] {
        do { return try columns.values(in: text) } catch { throw Self.fault(of: session, observing: text) }
    }

    private static func row(seed: Int) -> String { "{\"seed\":\(seed)}" }

    private static func fault(of session: EnvironmentSession, observing text: String) -> NumberError {
        NumberError("\(session.name) gave the observation '\(text.shown)'; send a JSON list of finite numbers, always equally long")
    }
}
