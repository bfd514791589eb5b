import Autodidact
import Composition
import Reports
import RunStore

extension StoredImprovement {
    /// Its row in the list of runs: the stages count as generations, and the accuracy is that of the final test.
    var row: [String] {
        let course = result?.course
        let answering = result?.winner ?? model
        return [id, "\(state.rawValue) improvement", "\(finishedStages)", course ?? "–", Figures.seconds(seconds), answering]
    }

    /// Its result as `improve` printed it, or its progress.
    func text(places: CommandPlaces, color: TerminalColor) -> String {
        if let result { return "improvement \(id)\n\n" + result.text(places: places, color: color) }
        let progress = "improvement \(id) is \(state.rawValue), after \(counted(finishedStages, "stage")) and \(Figures.seconds(seconds))"
        let resumption = state == .running ? "" : "; resume with: autodidact improve --resume \(id)\(places.store)\(places.models)"
        return progress + resumption + (folder.hasPredictor ? "\napply, eval and serve answer with its best predictor so far" : "")
    }

    private var finishedStages: Int { stages.count { $0.state == .finished } }
}

/// The JSON of a run, with the id and the result of the improvement that it is a stage of.
struct WithImprovement: Encodable {
    private let run: (any Encodable)?
    private let improvement: StoredImprovement?

    /// - Parameter run: Nil for an improvement that has no stage.
    init(_ run: (any Encodable)?, _ improvement: StoredImprovement?) {
        self.run = run
        self.improvement = improvement
    }

    private enum CodingKeys: String, CodingKey {
        case improvement, improvementResult
    }

    func encode(to encoder: any Encoder) throws {
        try run?.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(improvement?.id, forKey: .improvement)
        try container.encodeIfPresent(improvement?.result, forKey: .improvementResult)
    }
}
