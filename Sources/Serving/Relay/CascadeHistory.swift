import Autodidact

/// The traffic of a cascade over time, and the state of its promise; a server that learns keeps it across restarts.
package struct CascadeHistory: Sendable, Hashable, Codable {
    /// The counts of consecutive requests.
    struct Window: Sendable, Hashable, Codable {
        /// The time of the last of them, in seconds since 1970.
        var time: Double
        var requests = 0
        /// The requests that the API was spared.
        var local = 0
        var audits = 0
        var agreed = 0

        static func + (first: Window, second: Window) -> Window {
            Window(
                time: second.time, requests: first.requests + second.requests, local: first.local + second.local,
                audits: first.audits + second.audits, agreed: first.agreed + second.agreed)
        }
    }

    private(set) var windows: [Window] = []
    /// The requests of a full window, which double whenever there are too many windows.
    private var size = 50
    /// The API's answers to requests of the job, and their tokens.
    private var paidAnswers = 0
    private var paidTokens = 0
    /// The same for the requests that the local model was sure of; nil before the first.
    private var sureAnswers: Int?
    private var sureTokens: Int?
    /// The monitor of each model that was served, by its identifier.
    var monitors: [String: PromiseMonitor] = [:]
    /// The time at which a promise last failed, in seconds since 1970.
    package internal(set) var failedAt: Double?

    private static let mostWindows = 80

    package init() {}

    /// The sum of all windows.
    var total: Window { windows.reduce(Window(time: 0), +) }

    /// The tokens that so many local answers would have cost at the API.
    ///
    /// Unsure requests tend to be longer, so they count only until the API has answered a sure one.
    func savedTokens(by local: Int) -> Int {
        Int(Double(local) * Double(sureTokens ?? paidTokens) / Double(max(1, sureAnswers ?? paidAnswers)))
    }

    mutating func addPaidAnswer(tokens: Int, isSure: Bool) {
        paidAnswers += 1
        paidTokens += tokens
        guard isSure else { return }
        sureAnswers = (sureAnswers ?? 0) + 1
        sureTokens = (sureTokens ?? 0) + tokens
    }

    mutating func addRequest(isLocal: Bool, at time: Double) {
        if windows.count == Self.mostWindows && windows.last?.requests == size {
            windows = stride(from: 0, to: windows.count, by: 2).map { windows[$0] + windows[$0 + 1] }
            size *= 2
        }
        let open = windows.last?.requests ?? size < size ? windows.removeLast() : Window(time: time)
        windows.append(open + Window(time: time, requests: 1, local: isLocal ? 1 : 0))
    }

    mutating func addAudit(agrees: Bool) {
        guard let last = windows.popLast() else { return }
        windows.append(last + Window(time: last.time, audits: 1, agreed: agrees ? 1 : 0))
    }
}

/// The member `fallback` of the report that the page shows.
struct CascadeReport: Sendable, Equatable, Encodable {
    /// A share with its 95 % interval.
    struct Point: Sendable, Equatable, Encodable {
        let time: Double
        let n: Int
        let estimate: Double
        let low: Double
        let high: Double

        init(_ successes: Int, of n: Int, at time: Double) {
            let interval = wilsonInterval(successes: successes, of: n)
            self.time = time
            self.n = n
            estimate = Double(successes) / Double(n)
            low = interval.low
            high = interval.high
        }
    }

    /// The tokens that were saved up to a time.
    struct Saving: Sendable, Equatable, Encodable {
        let time: Double
        let tokens: Int
    }

    /// The share of the sure answers that is promised to agree; nil while there is no local model.
    let sure: Double?
    /// Whether that promise is about the fallback's answers.
    let isAudited: Bool
    let holds: Bool
    let requests: Int
    let local: Int
    let share: [Point]
    let agreement: [Point]
    let saved: [Saving]

    /// The audits of a point, but for the last.
    private static let fewestAudits = 25

    init(_ history: CascadeHistory, model: Cascade.Model?, holds: Bool) {
        var audited: [CascadeHistory.Window] = []
        var spared = 0
        for window in history.windows where window.audits > 0 {
            audited.append(audited.last?.audits ?? .max < Self.fewestAudits ? audited.removeLast() + window : window)
        }
        sure = model?.accuracy
        isAudited = model?.isAudited ?? true
        self.holds = holds
        requests = history.total.requests
        local = history.total.local
        share = history.windows.map { Point($0.local, of: $0.requests, at: $0.time) }
        agreement = audited.map { Point($0.agreed, of: $0.audits, at: $0.time) }
        saved = history.windows.map { window in
            spared += window.local
            return Saving(time: window.time, tokens: history.savedTokens(by: spared))
        }
    }
}
