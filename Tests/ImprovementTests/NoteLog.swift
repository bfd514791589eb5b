import Autodidact
import Composition
import RunStore
import Synchronization

/// The notes that a test's requests give.
final class NoteLog: Sendable {
    let all = Mutex<[String]>([])

    func mention(_ text: String) -> Bool { all.withLock { $0.contains { $0.contains(text) } } }

    /// An environment that reports here, with the built-in models and a new ticking clock.
    func environment() -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk())) { [self] note in
            all.withLock { $0.append(note) }
        }
    }
}
