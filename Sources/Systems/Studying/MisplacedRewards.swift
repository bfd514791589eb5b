import Autodidact

/// GRPO with each response's reward given to the next one to the same problem: updates as large, of which none teaches anything.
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
            zip(group, group.dropFirst() + group.prefix(1)).map { episode, other in
                Episode(
                    problem: episode.problem, turns: episode.turns, response: episode.response, stopReason: episode.stopReason,
                    verdict: other.verdict, origin: episode.origin)
            }
        }
        return grpo.examples(from: misplaced_P, step: step, in: workshop)
    }
}
