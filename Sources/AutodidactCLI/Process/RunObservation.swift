import ArgumentParser
import Autodidact
import Composition
import Logging
import Observability
import RunStore
import Serving
import Synchronization

/// The structured log and the metrics endpoint of a run, as far as they were requested.
///
/// Nothing of a run depends on it.
final class RunObservation: Sendable {
    private let logger: Logger?
    /// Logs the address of the metrics.
    private let serverLogger: Logger
    private let metrics: RunMetrics
    private let server: MetricsServer?
    private let console: Console
    /// The log of the run, once there is one.
    private let log = Mutex<RunLog?>(nil)

    /// Opens the requested outputs, or returns nil if there are none; the server does not listen yet.
    ///
    /// - Throws: `BadInput` for an unusable log file, address or token.
    init?(log options: LogOptions, metrics: MetricsOptions, clock: any WorldClock, console: Console) throws(BadInput) {
        if options.file == nil && metrics.address == nil { return nil }
        let opened = try options.opened(clock: clock, console: console)
        let registry = MetricsRegistry(RunMetric.definitions)
        let label = "autodidact.metrics"
        serverLogger = opened?.logger(label) ?? Logger(label: label) { _ in SwiftLogNoOpLogHandler() }
        server = try metrics.server(logger: serverLogger) { registry.text }
        logger = opened?.logger("autodidact.run")
        self.metrics = RunMetrics(registry, clock: clock)
        self.console = console
    }

    /// Does the work while the metrics can be read; a failure is logged.
    ///
    /// - Throws: `BadInput` before any work if the address is in use; else the work's errors.
    func during<Result: Sendable>(_ work: @escaping @Sendable () async throws -> Result) async throws -> Result {
        do {
            return try await serving(work)
        } catch {
            let log = log.withLock { $0 }
            if Ending.isInterruption(error) {
                log?.stopped()
            } else if let log {
                log.failed(errorMessage(for: error))
            } else {
                logger?.error("run failed", metadata: ["error": "\(errorMessage(for: error))"])
            }
            throw error
        }
    }

    /// Records that a run begins or resumes, and returns the observer of its events.
    func begin(_ run: RunSetup) -> @Sendable (LoopEvent) -> Void {
        let log = logger.map { RunLog(run.manifest, logger: $0) }
        self.log.withLock { $0 = log }
        log?.begin(run.manifest, isResumed: run.isResumed)
        metrics.begin(run.manifest, generations: run.generations)
        return { [metrics] event in
            metrics.receive(event)
            log?.receive(event)
        }
    }

    private func serving<Result: Sendable>(_ work: @escaping @Sendable () async throws -> Result) async throws -> Result {
        guard let server else { return try await work() }
        do {
            return try await server.serving { [console] in
                console.note("metrics are no longer served (\($0)); the run continues")
            } perform: { [console, serverLogger] address in
                console.note("metrics at http://\(address)/metrics")
                serverLogger.info("metrics served", metadata: ["address": "\(address)"])
                return try await work()
            }
        } catch let error as ListeningError {
            throw BadInput("--metrics: \(error)")
        }
    }
}

/// An endpoint that shows the metrics of a run while it goes on.
struct MetricsOptions: ParsableArguments {
    /// The environment variable of the token, unless a file is named.
    static let variable = "AUTODIDACT_METRICS_TOKEN"

    @Option(
        name: .customLong("metrics"),
        help: ArgumentHelp(
            "Serve metrics for Prometheus at /metrics during the run; a port alone is on loopback, 0 is any free one.",
            valueName: "[host:]port"))
    var address: String?

    @Option(
        name: .customLong("metrics-token-file"),
        help: ArgumentHelp(
            "File of the bearer token that readers must present; needed beyond loopback. (default: \(variable) in the environment)",
            valueName: "file"))
    var tokenFile: String?

    func validate() throws {
        if tokenFile != nil && address == nil { throw ValidationError("--metrics-token-file needs --metrics, the address to serve at") }
    }

    /// The server; nil if none was asked for.
    ///
    /// - Throws: `BadInput` for an unusable address or token.
    func server(logger: Logger, text: @escaping @Sendable () -> String) throws(BadInput) -> MetricsServer? {
        guard let address else { return nil }
        do {
            return try MetricsServer(
                at: ListenAddress(address), token: secret(in: tokenFile, or: Self.variable), logger: logger, text: text)
        } catch let error as ListeningError {
            throw BadInput("--metrics: \(error); put it into \(Self.variable) or name its file with --metrics-token-file")
        } catch let error as SecretError {
            throw BadInput("\(tokenFile == nil ? "--metrics" : "--metrics-token-file"): \(error)")
        } catch {
            throw BadInput("--metrics: \(error)")
        }
    }
}
