import Foundation
import LanguageModel
import TaskLibrary
import Testing

@testable import BaseModels
@testable import Composition

@Suite("Plans of base models")
struct BaseModelTests {
    private func lines(_ mixture: [PretrainingPlan.Share]) -> [String] {
        mixture.map { "\($0.form.rawValue) \($0.task) \($0.level) \($0.weight)" }
    }

    /// The plan of `Models/seedling`.
    ///
    /// If it changes, the model must be trained again.
    @Test("seedling's is what the embedded model was made by")
    func seedling() {
        let plan = BaseModel.seedling.plan
        #expect(
            lines(plan.mixture) == [
                "answer countdown 1 10", "answer countdown 2 30", "answer countdown 3 6",
                "answer arithmetic 1 6", "answer arithmetic 2 12", "answer arithmetic 3 4",
                "answer keydoor 1 1", "answer keydoor 2 4", "answer keydoor 3 1",
                "answer translation 1 4", "answer translation 2 10", "answer translation 3 4",
                "answer choice 1 8", "answer choice 2 8", "answer choice 3 2",
                "revision arithmetic 1 3", "revision arithmetic 2 2",
                "yesNo arithmetic 1 7", "yesNo arithmetic 2 4", "yesNo countdown 2 4",
                "score translation 1 3", "score translation 2 7", "step keydoor 1 2", "step keydoor 2 5",
            ])
        #expect(plan.seed == 1 && plan.steps == 7000 && plan.sequencesPerStep == 64 && plan.tokenizerTexts == 40_000)
        #expect(plan.learningRate == 3e-3 && plan.warmUp == 200 && plan.weightDecay == 0.05 && plan.labelNoise == 0.05)
        #expect(plan.vocabulary == 448 && plan.width == 128 && plan.feedForward == 384 && plan.layers == 5)
        #expect(plan.heads == 4 && plan.keyHeads == 2 && plan.contextLength == 1024)
    }

    @Test("sapling's adds checked lines to seedling's, solutions of each length being equally common, and nothing else")
    func sapling() throws {
        let (seedling, sapling) = (BaseModel.seedling.plan, BaseModel.sapling.plan)
        #expect(lines(Array(sapling.mixture.prefix(seedling.mixture.count))) == lines(seedling.mixture))
        #expect(try sapling.configuration(vocabulary: 448) == seedling.configuration(vocabulary: 448))
        var weights: [Int: Int] = [:]
        for share in sapling.mixture.dropFirst(seedling.mixture.count) {
            let level = try #require(LineCheckTests.levels.first { $0.0 == share.task && $0.1 == share.level })
            #expect(share.form == .lines)
            weights[level.2, default: 0] += share.weight
        }
        #expect(weights.keys.sorted() == [2, 3, 4] && Set(weights.values).count == 1)
    }

    @Test("seedling's card says what it said when the embedded model was made")
    func card() throws {
        let verdicts = JudgeFigures(form: .yesNo, task: "arithmetic", level: 1, n: 300, accuracy: 0.277, rankCorrelation: 0.06)
        let card = ModelCard(
            name: "seedling", command: "autodidact pretrain --output Models/seedling --steps 7000 --seed 1", plan: BaseModel.seedling.plan,
            parameters: 1_042_112, cores: 2, tokens: 448, minutes: 13, figures: [], judging: [verdicts], checking: nil)
        let file = try Seedling.folder().appendingPathComponent(ModelCardFile.fileName)
        let written = try String(contentsOf: file, encoding: .utf8)
        // How long it took depends on the machine.
        let paragraphs = card.text.split(separator: "\n\n").filter { !$0.contains(" minutes on ") }
        #expect(paragraphs.count == 9)
        for paragraph in paragraphs { #expect(written.contains(paragraph)) }
    }

    @Test("advice names the tasks on which seedling learns to revise")
    func revisions() {
        #expect(Set(BaseModel.seedling.plan.mixture.filter { $0.form == .revision }.map(\.task)) == Set(Advice.revisedTasks))
    }
}
