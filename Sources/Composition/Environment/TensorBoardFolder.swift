package import Autodidact
package import Foundation
package import Observability
import RunStore

/// A folder for TensorBoard's `--logdir`, with one subfolder for each run or improvement.
package struct TensorBoardFolder: Sendable {
    package let url: URL
    private let clock: any WorldClock

    /// The folder at a path; it is created when the first file is written.
    package init(_ path: String, clock: any WorldClock) throws(BadInput) {
        (url, self.clock) = (try OutputPath.folder(path, for: "--tensorboard"), clock)
    }

    /// A new event file that grows as figures are added.
    ///
    /// If a later write fails, `notify` gets one warning and the work continues.
    package func liveLog(of id: String, notify: @escaping @Sendable (String) -> Void) throws(BadInput) -> TensorBoardLog {
        let file: AppendedFile
        do { file = try AppendedFile(try newFile(of: id).path) } catch { throw BadInput("--tensorboard: \(error)") }
        let sink = LogSink {
            try file.append($0)
        } failed: {
            notify("the event file for TensorBoard cannot be written any more (\($0)); the work continues without it")
        }
        // A reader stops at a torn record, so nothing is added after a failure.
        return TensorBoardLog(time: clock.secondsSince1970()) { if sink.failure == nil { sink.append(bytes: $0) } }
    }

    /// The path of a new event file, whose folder exists.
    package func newFile(of id: String) throws(DiskError) -> URL {
        let folder = url.appendingPathComponent(id)
        try SystemDisk().createDirectory(folder)
        return folder.appendingPathComponent(TensorBoardLog.fileName(time: clock.secondsSince1970()))
    }
}

extension RunEnvironment {
    /// The folder that `tensorBoardFolder` names; nil if there is none.
    package func tensorBoard() throws(BadInput) -> TensorBoardFolder? {
        guard let tensorBoardFolder else { return nil }
        return try TensorBoardFolder(tensorBoardFolder, clock: world.clock)
    }

    /// An observer of a run that writes its figures for TensorBoard, if that is asked for, and passes each event on.
    package func recording(
        _ runID: String, then next: (@Sendable (LoopEvent) -> Void)?
    ) throws(BadInput) -> @Sendable (LoopEvent) -> Void {
        let log = try tensorBoard()?.liveLog(of: runID, notify: notify)
        return { [clock = world.clock] event in
            log?.receive(event, time: clock.secondsSince1970())
            next?(event)
        }
    }
}
