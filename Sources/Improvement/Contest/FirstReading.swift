import Autodidact
import Composition
import TaskLibrary

/// The rows of a new improvement, which decide who competes, and the clock that has run since before they were read.
struct FirstReading {
    let prepared: PreparedJob
    let watch: Stopwatch

    /// Reads the files, and reports how they were understood.
    init(for request: ImprovementRequest, host: ProgramHost) async throws {
        watch = Stopwatch(clock: host.environment.world.clock)
        prepared = try await PreparedJob(request, host: host)
        for line in prepared.introduction { host.environment.notify(line) }
    }
}
