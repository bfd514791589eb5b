import Autodidact
import Foundation
import RunStore
import Serving
import Synchronization
import TaskLibrary
import Tensors
import Testing

@testable import Composition
@testable import Learning

@Suite("The rows and lessons of a server's rounds")
struct ServedTaskTests {
    private func folders(serving name: String, in folder: URL, environment: RunEnvironment) throws -> ServedFolders {
        let model = try ServedModel(try environment.resolveFetched(name), ResolvedModel.Options(), environment: environment)
        let limits = try ServeLimits(context: 128, sequences: 2).engineLimits(for: model, cores: environment.cores)
        let folders = ServedFolders(in: folder, first: (model, "first"), conversation: nil, environment: environment) { model, _ in
            model.engine(limits, cores: environment.cores)
        }
        folders.attach(EngineSwitch(try folders.engine(over: model, "first")), serving: "first")
        return folders
    }

    @Test("the reason for which the chat format refuses lessons is reported once")
    func refusedLesson() async throws {
        try await withTemporaryFolder { folder in
            let notes = Mutex<[String]>([])
            let environment = RunEnvironment(notify: { note in notes.withLock { $0.append(note) } })
            let served = try folders(serving: "seedling", in: folder, environment: environment)
            var asked = AskedConversation([ConversationTurn(.user, "1 + 1")])
            #expect(served.fits(ConversationLesson(asked, answer: "2", certainty: 1)))
            asked.arguments = #"{"mood": 1}"#
            let refused = ConversationLesson(asked, answer: "2", certainty: 1)
            #expect(!served.fits(refused) && !served.fits(refused))
            let reported = notes.withLock { $0 }
            #expect(reported.count == 1 && reported.first?.contains("mood") == true, "\(reported)")
        }
    }

    @Test("the model of a round knows the rows of the served run, also after a promotion")
    func knownRows() async throws {
        try await withTemporaryFolder { folder in
            let store = try RunStore(folder: folder.appendingPathComponent("store"))
            let environment = RunEnvironment().with(store)
            let file = folder.appendingPathComponent("rows.csv")
            let rows = (0..<100).map { $0.isMultiple(of: 2) ? "\($0) + 1,s\n" : "\($0) * 1,p\n" }.joined()
            try Data("text,category\n\(rows)".utf8).write(to: file)
            let settings = ["generations=1", "recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks="]
            _ = try await RunRequest(recipe: "sft", task: TaskRequest(file.path, maximumTokens: 4), settings: settings).run(in: store)
            let run = try store.run("last")
            let known = try TrainedResult.stored(run, store).knownRows()
            let served = try folders(serving: run.id, in: store.folder, environment: environment)
            let before = try environment.result(named: try served.current)?.knownRows()
            try served.add(run, from: store, recordsRows: true)
            try served.serve(run.weightsHash)
            let after = try environment.result(named: try served.current)?.knownRows()
            #expect(!known.isEmpty && before == known && after == known)
        }
    }
}
