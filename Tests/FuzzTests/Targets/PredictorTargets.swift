import Autodidact
import Foundation
import Tensors

@testable import Predictors
@testable import TaskLibrary

/// The card of a stored predictor, beside intact members; a predictor that opens must answer.
let predictorTargets = [
    FuzzTarget(
        "predictor-card",
        words: ["label", "labelSet", "score", "entities", "passage", "sentence", "similarity", "words", "whole", "questionFirst", "../"],
        places: ["autodidact-fuzz-predictor", "the weights of"], corpus: { try StoredPredictors.made.get().cards },
        run: { input in
            let text = input.text
            let members = try StoredPredictors.made.get().members.filter { text.contains($0.key) }.flatMap { $0.value }
            try await Workspace("predictor").with(FuzzInput(input.files + members)) { folder in
                let predictor = try Predictor(folder: folder, cores: Cores(1))
                for answer in try await predictor.predictions(for: StoredPredictors.prompts + ["b x e\n\nwhere"]) {
                    let chances: [Double] = (answer.probabilities ?? []) + [answer.confidence ?? 0]
                    try require(chances.allSatisfy { $0 >= 0 && $0 <= 1 }, "probabilities of \(chances.prefix(8))")
                }
            }
        })
]

/// The files of the golden predictors, and of models on words for the other forms of answers.
private struct StoredPredictors: Sendable {
    static let prompts = ["a x", "y e"]
    static let made = Result<StoredPredictors, any Error> { try StoredPredictors() }

    private(set) var cards: [FuzzInput] = []
    /// The files of each member, by the name of its folder.
    private(set) var members: [String: [FuzzFile]] = [:]

    private init() throws {
        let golden = URL(fileURLWithPath: #filePath).appending(path: "../../../ImprovementTests/Fixtures/format-6").standardized
        for name in ["predictor", "sentence-encoder", "passage-encoder", "../word-network"] {
            try add(golden.appending(path: name).standardized)
        }
        let jobs: [(kind: JobKind, answers: [String])] = [
            (.scores, ["0.5", "4"]), (.entities, ["O B-a", "B-b O"]), (.entities, [#"[[2, 3, "a"]]"#, #"[[0, 1, "b"]]"#]),
            (.entities, [#"{"a": ["x"]}"#, #"{"b": "y"}"#]),
        ]
        for job in jobs {
            _ = try filesWritten([]) { folder in
                try Self.trained(job.kind, answers: job.answers).save(to: folder)
                try add(folder)
            }
        }
    }

    private mutating func add(_ folder: URL) throws {
        for path in try FileManager.default.subpathsOfDirectory(atPath: folder.path) where path.contains(".") || path.hasSuffix("SUMS") {
            let file = FuzzFile(path, try Data(contentsOf: folder.appending(path: path)))
            if path == Predictor.Card.fileName {
                cards.append(FuzzInput([file]))
            } else {
                members[String(path.prefix { $0 != "/" }), default: []].append(file)
            }
        }
    }

    private static func trained(_ kind: JobKind, answers: [String]) throws -> Predictor {
        let rows = zip(prompts + prompts, answers + answers).map { Job.Row(line: 1, prompt: $0, reference: $1, response: $1) }
        let job = Job(header: Job.Header(name: "rows", kind: kind, columns: JobColumns()), rows: rows)
        guard let codec = AnswerCodec(job) else { throw Violation("\(answers) have no codec") }
        let examples = rows.map { Predictors.Example(texts: [$0.prompt], target: codec.target(of: $0), kind: codec.kind) }
        let space = OutputSpace(codec.kind, names: codec.names, training: examples)
        let member = WordModel(training: examples, in: space)
        let entry = Predictor.Card.Entry(name: "words", folder: member.folderName, input: nil)
        return Predictor(Predictor.Card(name: "words", codec: codec, output: space, members: [entry]), members: [member], cores: Cores(1))
    }
}
