public import Autodidact
public import Foundation
import Synchronization
import Texts

/// A writer of a run's metrics as a TensorBoard event file.
///
/// The step is the generation, and step 0 is the base. A log starts with a record that makes TensorBoard discard the earlier files of its
/// folder, so a resumed run writes all its generations again.
///
/// ```swift
/// let log = TensorBoardLog(time: Date().timeIntervalSince1970) { bytes in print(bytes.count) }
/// log.add(["test/accuracy": 0.5], step: 1, time: Date().timeIntervalSince1970)
/// ```
public final class TensorBoardLog: Sendable {
    private let write: @Sendable (Data) -> Void
    /// The last step, and the held-out evaluations by the hashes of their weights.
    private let state = Mutex((step: 0, evaluations: [String: EvaluationResult]()))

    /// Begins a file to which `write` appends whole records; all times are seconds since 1970.
    public init(time: Double, write: @escaping @Sendable (Data) -> Void) {
        self.write = write
        let (version, sessionLog, status, start) = (3, 7, 1, 1)
        write(
            Self.record(step: 0, time: time) { $0.add(version, text: "brain.Event:2") }
                + Self.record(step: 0, time: time) { event in event.add(sessionLog) { $0.add(status, integer: start) } })
    }

    /// The name by which TensorBoard recognises an event file; files of one folder are read in the order of their names.
    public static func fileName(time: Double) -> String { "events.out.tfevents.\(String(format: "%017.6f", time)).autodidact" }

    /// Records a loop event.
    public func receive(_ event: LoopEvent, time: Double) {
        switch event {
        case .baseline(let result): add(baseline: result, time: time)
        case .resumed(let committed, let baseline, _):
            add(baseline: baseline, time: time)
            for record in committed { add(record, time: time) }
        case .generationCommitted(let record): add(record, time: time)
        case .finished(let summary) where summary.after.split == .sealed:
            add(Self.scalars(of: summary.before, under: "sealed"), step: 0, time: time)
            add(Self.scalars(of: summary.after, under: "sealed"), step: state.withLock { $0.step }, time: time)
        default: break
        }
    }

    /// Adds the held-out evaluation of the weights that the next generation starts from; it is written only before the first.
    public func add(baseline: EvaluationResult, time: Double) {
        let step = state.withLock { state in
            state.evaluations[baseline.weightsHash] = baseline
            return state.step
        }
        guard step == 0 else { return }
        for group in ["candidate", "incumbent"] { add(Self.scalars(of: baseline, under: group), step: 0, time: time) }
    }

    /// Adds a generation as the next step.
    public func add(_ record: GenerationRecord, time: Double) {
        let (step, incumbent) = state.withLock { state in
            state.step += 1
            state.evaluations[record.candidateHash] = record.evaluation
            return (state.step, state.evaluations[record.incumbentHash])
        }
        var scalars = record.metrics.merging(Self.scalars(of: record.evaluation, under: "candidate")) { $1 }
        if let incumbent { scalars.merge(Self.scalars(of: incumbent, under: "incumbent")) { $1 } }
        scalars["gate/promoted"] = record.decision.outcome == .promoted ? 1 : 0
        scalars["gate/alarms"] = Double(record.alarms.count)
        let counts = [
            "episodes/all": record.episodes, "episodes/correct": record.correct, "episodes/unscorable": record.unscorable,
            "tokens/sampled": record.tokensSampled, "tokens/trained": record.tokensTrained,
        ]
        for (name, count) in counts { scalars[name] = Double(count) }
        for phase in Phase.allCases { scalars["seconds/\(phase.rawValue)"] = record.seconds[phase] }
        add(scalars, step: step, time: time)
    }

    /// Adds scalars by their tags.
    public func add(_ scalars: [String: Double], step: Int, time: Double) {
        let (summary, value, tag, simpleValue) = (5, 1, 1, 2)
        var values = ProtobufWriter()
        for scalar in scalars.sorted(by: { $0.key < $1.key }) {
            values.add(value) {
                $0.add(tag, text: scalar.key)
                $0.add(simpleValue, float: Float(scalar.value))
            }
        }
        write(Self.record(step: step, time: time) { $0.add(summary, bytes: values.bytes) })
    }

    private static func scalars(of result: EvaluationResult, under group: String) -> [String: Double] {
        var scalars = ["\(group)/greedy": result.hasGreedy ? result.greedyAccuracy().value : nil]
        if result.samplesPerProblem > 0 {
            scalars["\(group)/mean_at_k"] = result.meanAtK().value
            scalars["\(group)/pass_at_k"] = result.passAt(result.samplesPerProblem).value
            scalars["\(group)/mean_tokens"] = result.meanTokens
        }
        return scalars.compactMapValues(\.self)
    }

    /// One `Event` message in the framing of TFRecord files: length, checksum, message, checksum.
    private static func record(step: Int, time: Double, content: (inout ProtobufWriter) -> Void) -> Data {
        var event = ProtobufWriter()
        event.add(1, double: time)
        event.add(2, explicit: step)
        content(&event)
        let length = ProtobufWriter.packed([UInt64(event.bytes.count)])
        return Data([length, event.bytes].flatMap { $0 + ProtobufWriter.packed([maskedChecksum($0)]) })
    }

    /// CRC-32C, rotated and offset as TFRecord files store it.
    private static func maskedChecksum(_ bytes: [UInt8]) -> UInt32 {
        var sum = UInt32.max
        for byte in bytes {
            sum ^= UInt32(byte)
            for _ in 0..<8 { sum = sum >> 1 ^ (sum & 1 == 0 ? 0 : 0x82F6_3B78) }
        }
        return (~sum >> 15 | ~sum << 17) &+ 0xA282_EAD8
    }
}
