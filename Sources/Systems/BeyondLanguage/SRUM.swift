import Autodidact
import Foundation
import Randomness

/// SRUM on grids of letters: a model imitates its own drawings, each cell weighted by its own understanding of the drawing.
///
/// The weight of a cell is g · max(½, s) if the caption names an object there, and g · ½ elsewhere. The whole score g is the geometric mean
/// of the probabilities of the caption's tokens given the drawing; s is the probability that the model sees the object's colour there.
struct SRUM: SelfTaughtRecipe {
    static let card = RecipeCard(
        slug: "srum", name: "SRUM", family: "BeyondLanguage", paper: "SRUM: Fine-Grained Self-Rewarding for Unified Multimodal Models",
        arxiv: "2510.12784", summary: "weigh one's own drawings by one's own understanding of them; a study on grids of letters",
        needs: [.logprobs, .training, .snapshots], feedback: .none, judges: [.itself])

    enum Weighting: String, Sendable, Hashable, Codable, CaseIterable { case none, whole, parts }

    struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("the weights of a drawing: none, whole, or parts, which is the whole score times that of each object")
        var weighting = Weighting.parts
        @Setting(.problems) var problems = 160
        @Setting(.samplesPerProblem) var samplesPerProblem = 3
        @Setting(.temperature) var temperature: Float = 1
        @Setting(.sequencesPerStep) var sequencesPerStep = 24
        @Setting(.learningRate) var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) var warmUpSteps = 2
    }

    /// The weight of a cell without an object, and the least of one with an object.
    private static let background = 0.5

    let settings: Settings

    var budget: GenerationBudget {
        let drawings = settings.problems * settings.samplesPerProblem
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem) + .training(drawings, by: settings.plan)
            + GenerationBudget(probeSequences: drawings * (1 + Picture.blank.cells.count * (1 + Picture.colours.count)))
    }

    func improve(in workshop: BlindWorkshop) async throws {
        let drawings = try await workshop.practise(settings).joined().compactMap(Drawing.init)
        let whole_N = settings.weighting == .none ? drawings.map { _ in 1 } : try await wholeScores(of: drawings, in: workshop)
        let part_NC =
            settings.weighting == .parts
            ? try await cellScores(of: drawings, in: workshop) : drawings.map { $0.picture.cells.map { _ in Self.background } }
        let examples = drawings.indices.map { index in
            Self.example(of: drawings[index].attempt, weights: part_NC[index].map { $0 * whole_N[index] }, for: workshop.policy)
        }
        // Advantages that are all positive make the policy gradient a weighted likelihood.
        try await workshop.train(on: examples, objective: PolicyGradient(normalization: .tokens), plan: settings.plan)
    }

    /// A drawing in which each token has the weight of the cell that it begins with; the others have the least weight of any cell.
    static func example(of attempt: Attempt, weights: [Double], for policy: any Policy) -> TrainingExample {
        let (tokens, text) = (attempt.completion, Array(attempt.response))
        let spans = tokens.indices.map { index in
            let offset = policy.decode(Array(tokens[..<index])).count, place = offset - offset / (Picture.width + 1)
            let weight = offset < text.count && text[offset] != "/" ? weights[place] : weights.min() ?? 0
            return Span(.own, [tokens[index]], advantage: Float(weight))
        }
        return TrainingExample(SpanSample(question: attempt.question, spans: [Span(.context, attempt.prompt)] + spans))
    }

    /// An attempt that is a picture of the right size, with the objects that its prompt asks for.
    private struct Drawing {
        let attempt: Attempt
        let picture: Picture
        let caption: String

        init?(_ attempt: Attempt) {
            guard let picture = Picture(attempt.response), picture.cells.count == Picture.blank.cells.count else { return nil }
            (self.attempt, self.picture) = (attempt, picture)
            caption = attempt.question.prompt.split(separator: " ").dropLast().joined(separator: " ")
        }
    }

    private func wholeScores(of drawings: [Drawing], in workshop: BlindWorkshop) async throws -> [Double] {
        let policy = workshop.policy
        let sequences = try drawings.map {
            ScoredSequence(
                context: try policy.prompt(for: PictureTask.prompt(.caption, $0.picture.text)), targets: try policy.turn(saying: $0.caption)
            )
        }
        let scores = try await workshop.logprobs(of: sequences).map { exp($0.sum / Double($0.count)) }
        await workshop.recordRewards(Array(zip(drawings.map(\.attempt), scores)))
        return scores
    }

    private func cellScores(of drawings: [Drawing], in workshop: BlindWorkshop) async throws -> [[Double]] {
        let objects_N = drawings.map { Picture.marks(in: $0.caption) ?? [] }
        let seen_N = try await zip(drawings, objects_N).map { drawing, objects in
            objects.map { object in
                let others = ([Picture.white] + Picture.colours).filter { $0 != object.colour }
                return LabelProbe(
                    prompt: PictureTask.prompt(lookingAt: object.place, of: drawing.picture),
                    labels: ([object.colour] + others).map(String.init))
            }
        }.mapTogether { try await workshop.probability(of: $0, by: workshop.policy) }
        return zip(objects_N, seen_N).map { objects, seen in
            var scores = Picture.blank.cells.map { _ in Self.background }
            for case (let object, let probability?) in zip(objects, seen) { scores[object.place] = max(Self.background, probability) }
            return scores
        }
    }
}

/// The study of SRUM.
struct SRUMStudy: StandaloneStudy, StatesOwnUse {
    static let form = SystemEntry.Form.analysis
    static let family = SRUM.card.family
    static let summary = SRUM.card.summary

    static let ownUse = OwnUse(
        absentBecause: "it needs one model that both draws and reads images, and this program runs models of text only")

    private static let tuning = BaselineTuning.rate("unweighted", among: [3e-5, 1e-4, 3e-4])

    let card = StudyCard(
        of: SRUM.self,
        claim: [
            .clause(
                "A model's understanding of its own drawings improves its drawing, and is kept.", by: "beats unweighted imitation",
                "keeps its understanding"),
            .clause("Scores of single objects add to the score of the whole.", by: "the parts pay"),
            .beyondMiniature("A unified model composes images better.", because: "there are no images"),
        ],
        planned: ["Both scores beat either alone, which beats unweighted imitation, and understanding does not fall."],
        departures: ["The scores of objects are not tried alone, and no arm has an anchor image."],
        units: ["drawings": .share, "captions": .share], quantity: StudyQuantity("drawings", title: "exact drawings of sealed captions"),
        curves: [],
        notes: [
            "The study shows no images and no flow matching: a drawing is a grid of six letters, written token by token. The judge's "
                + "questions are reconstructed, and the weights follow the released code, in which no region is pushed away.",
            "The paper's pull towards an anchor image is left out. In the authors' set-up (WayneJin0918/SRUM) the anchor is the scored "
                + "image itself, so that term adds a constant to the weight of every region.",
            "A caption names its objects' cells, so no regions have to be found. Responses that are no picture are dropped in all arms.",
            "Drawings are sampled at temperature 1, so a gain may be no more than a lower temperature would give.",
        ] + PictureArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.015, isOtherDesign: true)
    ).comparing("srum", with: "unweighted").addingSeeds(upTo: 16).tuned(by: Self.tuning)

    let criteria: [StudyCriterion] = [
        .isPositive("can judge its drawings", "srum", on: "reward/auroc", above: 0.5, weight: .presupposed),
        .exceeds("learns", "srum", over: "base", on: "drawings", weight: .required),
        .exceeds("beats unweighted imitation", "srum", over: "unweighted", on: "drawings", weight: .core),
        .exceeds("the parts pay", "srum", over: "whole score", on: "drawings", weight: .core),
        .holdsUp("keeps its understanding", "srum", against: "base", on: "captions", within: 0.05, weight: .required),
    ]

    func arms(_ scale: StudyScale) throws -> [StudyArm] { try Self.tuning.arms(of: card, scale, from: arms(_:learningRate:)) }

    private func arms(_ scale: StudyScale, learningRate: Float) throws -> [StudyArm] {
        var arms = PictureArms(scale: scale, parts: [("drawings", .draw, 1), ("captions", .caption, 1)], problems: 150)
        arms.undefined = ["reward/auroc": 0.5]
        func arm(_ name: String, _ summary: String, _ weighting: SRUM.Weighting) throws -> StudyArm {
            let settings = SRUM.Settings().with {
                $0.weighting = weighting
                $0.problems = scale.pick($0.problems, quick: 4)
                if weighting == .none { $0.learningRate = learningRate }
            }
            return try arms.arm(name, summary, SRUM.self, [settings], on: .draw)
        }
        return [
            arms.base, try arm("unweighted", "imitates all its drawings alike", .none),
            try arm("whole score", "weighs each drawing by its whole score", .whole),
            try arm("srum", "weighs each cell by the whole score and that of its object", .parts),
        ]
    }
}
