public import Autodidact
public import RunStore
package import TaskLibrary
import Texts

extension RunStore {
    /// The notes of a run's incumbent.
    ///
    /// - Parameter run: The id of a run or an improvement, a prefix of the id, or `last`.
    /// - Throws: `StoreError`, or `BadInput` if the run trained weights.
    public func notebook(of run: String) throws -> Notebook {
        let manifest = try self.run(named: run).manifest
        guard manifest.hasNotes else { throw BadInput("run \(manifest.runID) trained weights, and has no notes") }
        return try Notebook(try incumbent(of: manifest.runID))
    }
}

extension Notebook {
    private static let mostBytes = 256 << 20

    /// Reads a file of notes in any usual encoding.
    ///
    /// - Throws: `BadInput` with the file, the line and the remedy.
    public init(file path: String) throws(BadInput) {
        let text = try InputFile(path, kind: "file of notes").text(most: Self.mostBytes)
        do { try self.init(text: text, file: path) } catch { throw BadInput(error.description) }
    }
}

extension Notebook {
    /// The rows that its examples quote.
    package var knownRows: KnownRows { KnownRows(trainedOn: notes(of: .example).map(\.topic)) }

    /// Refuses a user's notes if one of them holds a held-out or sealed problem, on which it would then be tested.
    package func checkIsFree(ofEvaluationsOf family: any TaskFamily, settings: RunSettings, file: String) throws {
        let evaluator = Evaluator(
            family: family, levels: settings.levels, settings: settings.evaluation, meter: PhaseMeter(clock: World.system.clock))
        let evaluated = try evaluator.problems(.heldOut) + (settings.evaluation.sealedProblems > 0 ? try evaluator.problems(.sealed) : [])
        let known = NoteGuard(evaluated, of: family, levels: settings.levels)
        let leaks = notes.filter { known.problem(in: $0) != nil }
        guard let first = leaks.first, let leaked = known.problem(in: first) else { return }
        let note = (first.topic.isEmpty ? first.text : first.topic).collapsingSpace.shown
        let prompt = leaked.question.lastMessage.collapsingSpace.shown
        let others = leaks.count > 1 ? " (and \(counted(leaks.count - 1, "other note")) with such a prompt)" : ""
        throw BadInput(
            "\(file): the \(first.kind.rawValue) '\(note)' contains the prompt '\(prompt)' of a row that is held out; "
                + "remove the note or that row\(others)")
    }
}
