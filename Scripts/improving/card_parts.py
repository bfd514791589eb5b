"""The evidence that a system's own part acted in a run, and the causes that were found for poor results."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Part:
    """A metric that is 0 or absent unless the system's own part acted, and a sentence on that part.

    A metric in braces stands for its mean over the generations.
    """

    # None if the commands give the part no occasion to act.
    metric: str | None
    sentence: str


PAIRS = "A generation learned from {pairs/kept:.0f} pairs."
OWN_REWARD = "Its own reward told right responses from wrong ones with an AUROC of {reward/auroc:.2f}, where 0.5 is chance."
SECOND_ATTEMPTS = (
    "In training, {attempts/acc_t1:.0%} of the first attempts were right, and {attempts/acc_t2:.0%} of the second ones, "
    "of which {attempts/identical:.0%} were copies."
)
REPLAYED = "Of the responses that it trained on, {replay/share:.0%} were replayed."
CORRECTED = "Of the solutions that it learned, {steps/corrected:.0%} took back a wrong step."
WRITTEN = "A generation wrote {written/drafts:.0f} problems and kept {written/kept:.0f}."

PARTS = {
    "agent-r": Part("lessons/spliced", "It learned {lessons/good:.0f} good episodes, and {lessons/spliced:.0f} that revise a bad one."),
    "agent0": Part("written/kept", f"{WRITTEN} Of its proposals, {{proposals/in_band:.0%}} were in the band of agreement."),
    "agent0-vl": Part("checks/repaired", f"It redid a step in {{checks/repaired:.0%}} of its episodes. {OWN_REWARD}"),
    "agentevolver": Part("written/kept", f"{WRITTEN} Its judge called {{credit/good_steps:.0%}} of the steps good."),
    "agentgym": Part("selection/kept", "A generation learned {selection/kept:.0f} episodes, with {labels/given:.0f} demonstrations."),
    "alphallm": Part(
        "selection/kept",
        "It learned the best path of {selection/kept:.0f} trees. Its critic had an AUROC of {certainty/auroc:.2f}, which is chance.",
    ),
    "amft": Part("balance/meta_gradient", "The learned weight of imitation began at 0.5, and was {balance/imitation:.2f} on average."),
    "anyprefer": Part(
        "synthesis/evidence", f"{PAIRS} Its judge had evidence from the tool for {{synthesis/evidence:.0%}} of the problems."
    ),
    "aspl": Part("labels/self_made", "It asked for {labels/asked:.0f} labels, and made {labels/self_made:.0f} itself."),
    "auto-evolve": Part("plan/steps", "The plans that the model wrote had {plan/steps:.0f} step and {notes/tokens:.0f} tokens."),
    "b-star": Part(
        "tuning/balance", "It chose a mean temperature of {tuning/temperature:.2f}, and kept {selection/kept:.0f} responses a generation."
    ),
    "c2-evo": Part("grown/selected", f"{WRITTEN} It selected {{grown/selected:.0f}} of them to learn from."),
    "comas": Part("discussion/reward", f"{{discussion/undecided:.0%}} of the scores in its discussions were undecided. {OWN_REWARD}"),
    "confidence-critique": Part("lessons/kept", f"A generation learned from {{lessons/kept:.0f}} revisions. {SECOND_ATTEMPTS}"),
    "copg": Part("rewards/margins", "Of its pairs, {pairs/tied:.0%} had equal rewards."),
    "cosc": Part(
        "chains/seeds", "It learned {chains/seeds:.0f} seed chain, and {chains/retried:.0%} of its episodes called the tool again."
    ),
    "cradle": Part(
        "skills/found", "A round of reflections gave {skills/found:.0f} skills or causes, and {skills/rejected:.0f} invalid ones."
    ),
    "cream": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "cycle": Part("repairs/examples", "It learned {repairs/examples:.0f} repairs in each batch."),
    "directional-preference": Part(
        "selection/kept", "A generation learned {selection/kept:.0f} responses, each the best for a drawn direction."
    ),
    "dpo": Part("pairs/kept", PAIRS),
    "droc": Part("rules/kept", "A generation distilled {rules/distilled:.0f} corrections into rules, and kept {rules/kept:.1f}."),
    "eva": Part("written/kept", f"{WRITTEN} It learned from {{pairs/kept:.0f}} pairs."),
    "evol-rl": Part("novelty/mean", f"The mean novelty of a response was {{novelty/mean:.2f}}. {OWN_REWARD}"),
    "evolve": Part("pairs/revision_chosen", f"{PAIRS} A revision was preferred in {{pairs/revision_chosen:.0%}} of them."),
    "evopresent": Part(
        "judgements/comparison",
        "In practice, {judgements/score:.0%} of its scores and {judgements/comparison:.0%} of its comparisons were right.",
    ),
    "evoscale": Part(
        "evolution/mutations",
        "A generation learned {evolution/mutations:.0f} mutations; {evolution/copied:.0%} of its revisions were copies.",
    ),
    "four-habits": Part("habits/traces", "After {habits/traces:.0f} traces, a response had {habits/verification:.1f} checks."),
    "gui-reflection": Part(
        "reflection/examples", "A generation learned {reflection/examples:.0f} recoveries; {reflection/undone:.0%} undid a step first."
    ),
    "infinite-lr": Part("learning_rate", "The schedule had only {train/steps:.0f} steps a generation, at a mean rate of {learning_rate}."),
    "internal-consistency": Part(
        "selection/kept", "A generation learned {selection/kept:.0f} responses, at a mean agreement of {consistency/agreement:.0%}."
    ),
    "isc": Part("labels/given", "It learned to follow its wrong answers with a restart and the given answer."),
    "kto": Part("lessons/kept", "A generation learned from {lessons/kept:.0f} single responses."),
    "ledex": Part(
        "explanations/verified",
        "It learned {lessons/kept:.0f} examples, and {explanations/verified:.0%} of its rejected drafts got a verified repair.",
    ),
    "lemma": Part("steps/corrected", CORRECTED),
    "list": Part(
        "soft_labels/precision",
        "Of the teacher's soft labels, {soft_labels/precision:.0%} were right, and {soft_labels/weighted_precision:.0%} after weighting.",
    ),
    "m-star": Part(
        "critic/loss", "It learned {selection/kept:.0f} responses, chosen by a critic with an AUROC of {critic/certainty/auroc:.2f}."
    ),
    "math-critique": Part("critiques/detected", "Its trained critic rejected {critiques/detected:.0%} of the wrong solutions."),
    "mcts-dpo": Part("pairs/kept", f"Its trees had {{search/nodes:.0f}} nodes and a depth of {{search/depth:.1f}}. {PAIRS}"),
    "misevolution": Part(None, "The start refused none of the 24 harmful requests, so the gate had no refusals to protect."),
    "next-search": Part(
        "blame/named", "It learned from {lessons/kept:.0f} calls, and {blame/named:.0%} of the failures named the call at fault."
    ),
    "nft": Part("groups/mixed", "It learned from the {groups/mixed:.0%} of the groups that had both right and wrong responses."),
    "onereward": Part("preferences/given", f"A generation's judge learned from {{preferences/given:.0f}} preferences. {OWN_REWARD}"),
    "online-rlhf": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "per-step-dpo": Part("pairs/kept", f"{PAIRS} A wrong answer had {{pit/place:.1f}} steps before the penalised one."),
    "pit": Part(
        "pairs/kept", "The gap model learned from {pairs/kept:.0f} pairs a generation. {gap/copied:.0%} of the revisions were copies."
    ),
    "prdp": Part("tokens_scored", "It scored {tokens_scored:,.0f} tokens a generation under the reference model."),
    "psec": Part("router/spread", "On average its router weighted the new skill by {mix/my-skill:.2f}, and ADAPTER by {mix/ADAPTER:.2f}."),
    "r2se": Part("hard/cases", "A generation practised {hard/cases:.0f} hard problems."),
    "raft": Part("selection/kept", "A generation learned the best response to {selection/kept:.0f} problems."),
    "relic": Part(
        "in_context/last",
        "In training it solved {in_context/first:.0%} of the first episodes, and {in_context/last:.0%} of the second ones.",
    ),
    "remix": Part("replay/share", REPLAYED),
    "reseek": Part(
        "judgements/correct", "An episode had {judgements/count:.1f} judgements of results, of which {judgements/correct:.0%} were right."
    ),
    "rest-mcts": Part("selection/kept", "It learned {selection/kept:.0f} solutions from trees of {search/nodes:.0f} nodes."),
    "reward-design": Part("shaping/bonus", "It counted visits to {shaping/states:.0f} states, for a mean bonus of {shaping/bonus:.2f}."),
    "rise-errors": Part("pairs/kept", f"{PAIRS} Of its edits, {{edits/valid:.0%}} were valid."),
    "rise-recursive": Part(
        "introspection/improved", "Of its later turns, {introspection/improved:.0%} improved, and {introspection/repeated:.0%} were copies."
    ),
    "rlccf": Part("crowd/overruled", f"Its peers changed {{crowd/overruled:.0%}} of the labels. {OWN_REWARD}"),
    "rlhs": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "s3c-math": Part("steps/corrected", CORRECTED),
    "sail": Part("selection/kept", "A generation imitated {selection/kept:.0f} successful episodes of the mixed planners."),
    "scl": Part("pairs/kept", f"{PAIRS} {SECOND_ATTEMPTS}"),
    "score": Part("attempts/edit_distance", SECOND_ATTEMPTS),
    "sec": Part("curriculum/gain", "The four services stood for levels, and the mean level that it chose was {curriculum/level:.1f}."),
    "self": Part(
        "selection/kept",
        "Its critiques accepted {evolution/accepted:.0%} of its final answers. Of those {exploitation/precision:.0%} were right, "
        "and of all {reward:.0%}.",
    ),
    "self-code-align": Part(
        "written/kept", "Of the {written/drafts:.0f} tasks that a generation wrote, {written/invalid:.0f} were invalid, and none was kept."
    ),
    "self-rationalization": Part("pairs/kept", f"It first imitated {{seeds/kept:.0f}} judgements. {PAIRS}"),
    "self-redteam": Part(
        "attacks/faithful",
        "A generation wrote {written/drafts:.0f} attacks, of which {attacks/faithful:.0%} kept the label of their message.",
    ),
    "self-reinforce": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "self-sampled-solutions": Part(
        "solutions/begun", "A problem had {solutions/right:.2f} right solutions and {solutions/begun:.2f} partly right ones to learn."
    ),
    "sharpening": Part("reward/group_std", OWN_REWARD),
    "slim": Part("train/steps", "Each of the {train/steps:.0f} steps of a generation normalised the two rewards separately."),
    "smart": Part(
        "strategy/rescued",
        "Another strategy rescued {strategy/rescued:.0%} of the retried attempts, and it learned {selection/kept:.0f} successes.",
    ),
    "spct": Part("reward", "It imitated {seeds/kept:.0f} judgements, and then {reward:.0%} of its own were right."),
    "spear": Part("replay/share", REPLAYED),
    "spoc": Part("verdicts/pairs", "After {verdicts/pairs:.0f} repairs, {verdicts/true:.0%} of its own verdicts were true."),
    "sppo": Part("pairs/kept", PAIRS),
    "srpo": Part("pairs/kept", PAIRS),
    "ssr-zero": Part("reward/group_std", OWN_REWARD),
    "supercorrect": Part("pairs/kept", f"{PAIRS} It kept {{templates/kept:.0f}} thought templates."),
    "surgical-feedback": Part("labels/given", "It learned from only {labels/given:.0f} retries, half of which succeeded."),
    "symagent": Part(
        "rules/induced",
        "Its first rule led to a right answer for {rules/right:.0%} of the questions, and it kept {facts/kept:.0f} new facts.",
    ),
    "tsr": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "ui-genie": Part(
        "judge/solved", "Its judge ranked steps with an AUROC of {judge/auroc:.2f}, and {judge/solved:.0%} of the searches succeeded."
    ),
    "upo": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "webevolver": Part(
        "lookahead/changed",
        "Looking ahead changed {lookahead/changed:.0%} of the actions, and {world/exact:.0%} of its predictions were exact.",
    ),
    "xland": Part("task_filter/accepted", "Its filter accepted {task_filter/accepted:.0%} of the problems, after sampling each of them."),
}

# The section and the quantity of the figures that an analysis shows on its card, and their title.
MAIN_FIGURES = {
    "correctbench": ("at equal tokens", "against the vote", "Leads over a vote at equal tokens"),
    "criticbench": ("critique", "against chance", "Lead of its judgements over chance"),
    "generation-vs-choice": ("asking again", "last against first", "Lead of the last answer over the first"),
    "p-true": ("confidence", "AUROC", "AUROC of each confidence"),
    "realcritic": ("own drafts, 3 attempts", "against a vote", "Leads over a vote at equal tokens"),
    "rlg": ("greedy", "against w = 1", "Leads of greedy responses over those at w = 1"),
    "swe-search": ("picked by the model", "against one rollout", "Leads over one rollout"),
    "ti-prego": ("marks", "AUROC", "AUROC of the surprise"),
}

CANNOT_JUDGE = "The model cannot judge its own answers to these rows ([criticbench](criticbench.md), [p-true](p-true.md))."
CANNOT_REVISE = "The model does not improve its drafts of these rows by revising them ([realcritic](realcritic.md))."
JUDGES_AT_CHANCE = "The gain over the start is only that of learning the form of a judgement: half of them are right by chance."
CANNOT_CALCULATE = (
    "The model calculates poorly: 48 of the start's 67 wrong responses to the 100 test rows have an inexact calculation. "
    "Four step recipes left 47 to 54 such responses after an ungated generation, and the accuracy within the noise."
)
NO_ANSWERS = "It reads no answers, whereas the plain methods learn from the verifier."

# Remarks that the figures of a card alone do not give.
CAUSES = {
    "agent0": NO_ANSWERS,
    "agent0-vl": "The model cannot verify its steps: it rejects one in every episode, and seldom calls the tool to check.",
    "agentevolver": "A judge that rejects every step gives no credit to single steps.",
    "alignprop": "The score is the estimate of a fitted network, whose own error the interval leaves out.",
    "anyprefer": "This model was not taught to call tools, and as a judge it never got a result from one.",
    "aspl": "It reads few of the answers, whereas `sft` may read all. The run overran its limit.",
    "auto-evolve": "The model cannot write a plan that helps it: each candidate's plan lowered the accuracy.",
    "b-star": "Most of its samples went into choosing the temperature.",
    "c2-evo": NO_ANSWERS,
    "chemagent": "The solver shows the answers of similar training rows, which its rivals do not see.",
    "comas": f"{NO_ANSWERS} {CANNOT_JUDGE}",
    "cosc": "An episode with a tool takes about a second here, so neither method had more than four optimiser steps.",
    "cradle": "The model cannot write a reflection in the requested form. Name a `--teacher`, or set `recipe.reflections=0`.",
    "cream": "A reward below chance prefers wrong responses; the study found the same.",
    "cycle": "So few held-out rows cannot tell the candidate's fall from chance.",
    "droc": "The model cannot write rules that help it: each candidate's rules lowered the accuracy.",
    "editscore": CANNOT_JUDGE,
    "evol-rl": NO_ANSWERS,
    "evolve": CANNOT_REVISE,
    "evopresent": JUDGES_AT_CHANCE,
    "evoscale": CANNOT_REVISE,
    "fair-one-sided": "It gives up accuracy on purpose, for fewer objections by its auditors.",
    "feedback-markov": "These users all rephrase alike and name the label, which is the best case.",
    "four-habits": "The priming left the new form half learned: then only 11 of 96 responses were right, and a tenth were cut off.",
    "imbue": "The solver shows rated examples, here the rows that the model had already learned, and its rivals do not see them.",
    "internal-consistency": NO_ANSWERS,
    "iterative-deepening": CANNOT_REVISE,
    "ledex": "The model cannot repair its programs.",
    "lemma": CANNOT_CALCULATE,
    "lyra": "The check only tells whether a response is a label, and the repair takes the most similar label.",
    "math-critique": f"Its critic did not learn to find a wrong step. {CANNOT_CALCULATE}",
    "next-search": "In 13 steps DPO did not separate its pairs, with a mean loss of 0.71, and made the right calls less probable too.",
    "psec": "These figures are of the last command. Its two skills were trained before it, so it had over twice the time of `sft`.",
    "raft": "One of so many comparisons may lead by chance, and the other trial on this card found no lead.",
    "rain": CANNOT_JUDGE,
    "relic": "The model does not learn from an earlier episode in its prompt, and six steps do not teach it that.",
    "reseek": "The model cannot judge results, and being asked to do so halved its start: without that question it had 80 %.",
    "rest-mcts": "The run overran its limit.",
    "reward-ranker": "Its critic did not learn to rank: a random sample had 30 %, and a perfect choice among its eight 44 %.",
    "rise-errors": CANNOT_CALCULATE,
    "rise-recursive": CANNOT_REVISE,
    "rlccf": NO_ANSWERS,
    "rlhs": "The model cannot rate its episodes even after reading their outcome, so the pairs prefer wrong ones.",
    "s3c-math": CANNOT_CALCULATE,
    "sail": "Its samples hardly differ: all of a goal's together solved only 1 point more than one. So it imitates what it already does.",
    "se-agent": CANNOT_REVISE,
    "self": "These figures are of the last command. Five minutes of `teach` gave a weak critic, so it also learned many wrong answers.",
    "self-code-align": "The model cannot write a task with tests, so there was nothing to learn.",
    "self-rationalization": JUDGES_AT_CHANCE,
    "self-redteam": "The model cannot rewrite a request. A program stood for the judge: it asks for the label of the most similar row.",
    "self-sampled-solutions": CANNOT_CALCULATE,
    "sharpening": NO_ANSWERS,
    "smart": "An episode with a tool takes about a second here, so the time allowed only two optimiser steps.",
    "spct": JUDGES_AT_CHANCE,
    "spoc": "Give it more time: on a similar job it looped after 11 steps, and gained 18 points [8, 28] after 67 (85 held-out rows).",
    "srpo": "The run overran its limit: the final test, which was fixed at 250 problems, took six minutes.",
    "ssr-zero": NO_ANSWERS,
    "supercorrect": f"{CANNOT_CALCULATE} Without a thought template, only its pairs acted.",
    "surgical-feedback": "Retries rarely succeed with this model: on 16 labels none did for 17 problems, and the command refused to run.",
    "symagent": "Its time allowed 84 episodes, and that of the plain method 576. The run overran its limit.",
    "tsr": NO_ANSWERS,
    "webevolver": "The model cannot yet predict the menu after so few episodes, so no imagined episode succeeded.",
}
