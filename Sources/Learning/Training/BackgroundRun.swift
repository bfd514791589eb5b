import Autodidact
import Composition
import Foundation
import RunStore
import Synchronization
import Tensors

/// A training run that works beside the server.
protocol BackgroundRun: Sendable {
    /// Nil while it runs.
    var outcome: RunOutcome? { get }
    /// Suspends the run, if it can be suspended.
    func pause()
    /// Continues after `pause()`.
    func resume()
    /// Asks the run to stop. Its committed generations stay.
    func interrupt()
    /// Interrupts the run and waits for its end, even if the calling task is cancelled.
    func end() async
}

/// The way in which a background run ended.
struct RunOutcome: Error {
    /// The error message; nil if the run finished, or was interrupted and can be resumed.
    let failure: String?
    /// Whether a signal killed it, as the system does if memory is short.
    ///
    /// Such a run can be resumed.
    var wasKilled = false
}

/// A new run, or an interrupted one to resume.
enum TrainingWork: Sendable {
    case start(RunRequest)
    case resume(String)

    /// Returns the arguments with which the program `autodidact` does this work.
    func arguments(in store: RunStore, environment: RunEnvironment) -> [String] {
        switch self {
        case .start(let request): ["run"] + request.arguments + environment.childOptions(store: store)
        case .resume(let run): ["run", "--resume", run] + environment.childOptions(store: store)
        }
    }
}

extension RunEnvironment {
    /// The options with which a child process works as this one does.
    func childOptions(store: RunStore) -> [String] {
        var arguments: [String] = []
        if let modelsFolder { arguments += ["--models", modelsFolder] }
        if cores.count < Cores.all.count { arguments += ["--cores", "\(cores.count)"] }
        if let judgeKeyFile { arguments += ["--judge-key-file", judgeKeyFile] }
        return arguments + ["--store", store.folder.path, "--json"]
    }
}

/// A run in a task of the server's process.
///
/// It cannot be paused, so it shares the cores with requests.
final class InProcessRun: BackgroundRun {
    private let ending = RunEnding()
    private let task: Task<Void, Never>

    convenience init(_ work: TrainingWork, in store: RunStore, environment: RunEnvironment) {
        self.init {
            switch work {
            case .start(let request): _ = try await request.run(in: store, environment: environment)
            case .resume(let run): _ = try await RunRequest.resume(run, in: store, environment: environment)
            }
        }
    }

    init(_ work: @escaping @Sendable () async throws -> Void) {
        task = Task(priority: .background) { [ending] in
            do {
                try await work()
                ending.outcome = RunOutcome(failure: nil)
            } catch let outcome as RunOutcome {
                ending.outcome = outcome
            } catch {
                ending.outcome = RunOutcome(failure: Task.isCancelled ? nil : errorMessage(for: error))
            }
        }
    }

    var outcome: RunOutcome? { ending.outcome }

    func pause() {}
    func resume() {}
    func interrupt() { task.cancel() }

    func end() async {
        interrupt()
        await task.value
    }
}

/// The outcome of a run, which its task writes and the learner polls.
final class RunEnding: Sendable {
    private let value = Mutex<RunOutcome?>(nil)

    var outcome: RunOutcome? {
        get { value.withLock { $0 } }
        set { value.withLock { $0 = newValue } }
    }
}
