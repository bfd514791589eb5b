import Synchronization

/// Counters of requests and tokens since the server started, for Prometheus.
final class ServedCounts: Sendable {
    private struct Request: Hashable {
        let path: String
        let status: Int
    }

    private struct State {
        var requests: [Request: Int] = [:]
        var promptTokens = 0
        var cachedTokens = 0
        var completionTokens = 0
    }

    private let state = Mutex(State())

    /// Counts a response when it starts; all unknown paths share one label.
    func add(path: String?, status: Int) { state.withLock { $0.requests[Request(path: path ?? "other", status: status), default: 0] += 1 } }

    /// Counts the tokens of a completion.
    func add(promptTokens: Int, cachedTokens: Int, completionTokens: Int) {
        state.withLock {
            $0.promptTokens += promptTokens
            $0.cachedTokens += cachedTokens
            $0.completionTokens += completionTokens
        }
    }

    /// One metric in the Prometheus text format.
    static func metric(_ name: String, _ help: String, _ lines: [(labels: String, value: Int)], type: String = "counter") -> String {
        "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n" + lines.map { "\(name)\($0.labels) \($0.value)\n" }.joined()
    }

    /// The counters in the Prometheus text format, version 0.0.4.
    var text: String {
        let state = state.withLock { $0 }
        let requests = state.requests.map { request, count in
            (labels: "{path=\"\(request.path)\",status=\"\(request.status)\"}", value: count)
        }
        return Self.metric(
            "autodidact_served_requests_total", "Requests that were answered, by path and status.",
            requests.sorted { $0.labels < $1.labels })
            + Self.metric("autodidact_served_prompt_tokens_total", "Prompt tokens of all requests.", [("", state.promptTokens)])
            + Self.metric(
                "autodidact_served_cached_tokens_total", "Prompt tokens that came from the prefix cache.", [("", state.cachedTokens)])
            + Self.metric("autodidact_served_completion_tokens_total", "Generated tokens of all requests.", [("", state.completionTokens)])
    }
}
