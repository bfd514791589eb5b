import Autodidact
import Randomness

/// GRPO with the rewards of each group in a uniformly random order: updates as large, whose expected gradient is zero.
///
/// An order that never leaves a reward in its place would unlearn, because advantages are centred.
struct MisplacedRewards: ReinforcementRecipe {
    static let card = RecipeCard(
        slug: "misplaced-rewards", name: "Misplaced rewards", family: "Controls", paper: GRPO.card.paper, arxiv: GRPO.card.arxiv,
        summary: "GRPO on the rewards of other responses", needs: GRPO.card.needs)

    private let grpo: GRPO

    init(settings: GRPO.Settings) { grpo = GRPO(settings: settings) }

    var settings: GRPO.Settings { grpo.settings }
    var objective: any Objective { grpo.objective }

    func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) -> [TrainingExample] {
        let misplaced_P = groups_P.map { group in
            var generator = workshop.seed("misplaced", step)(named: group.first?.problem.id ?? "").generator
            var rest = group
            return group.map { episode in
                let other = rest.remove(at: generator.index(below: rest.count))
                return Episode(
                    problem: episode.problem, turns: episode.turns, response: episode.response, stopReason: episode.stopReason,
                    verdict: other.verdict, origin: episode.origin)
            }
        }
        return grpo.examples(from: misplaced_P, step: step, in: workshop)
    }
}
