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
WRITTEN = "A generation wrote {written/drafts:.0f} problems and kept {written/kept:.0f}."

PARTS = {
    "agent0": Part("written/kept", f"{WRITTEN} Of its proposals, {{proposals/in_band:.0%}} were in the band of agreement."),
    "agentgym": Part("selection/kept", "A generation learned {selection/kept:.0f} episodes, with {labels/given:.0f} demonstrations."),
    "amft": Part("balance/meta_gradient", "The learned weight of imitation began at 0.5, and was {balance/imitation:.2f} on average."),
    "auto-evolve": Part("plan/steps", "The plans that the model wrote had {plan/steps:.0f} step and {notes/tokens:.0f} tokens."),
    "c2-evo": Part("grown/selected", f"{WRITTEN} It selected {{grown/selected:.0f}} of them to learn from."),
    "comas": Part("discussion/reward", f"{{discussion/undecided:.0%}} of the scores in its discussions were undecided. {OWN_REWARD}"),
    "confidence-critique": Part("lessons/kept", f"A generation learned from {{lessons/kept:.0f}} revisions. {SECOND_ATTEMPTS}"),
    "cream": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "dpo": Part("pairs/kept", PAIRS),
    "droc": Part("rules/kept", "A generation distilled {rules/distilled:.0f} corrections into rules, and kept {rules/kept:.1f}."),
    "eva": Part("written/kept", f"{WRITTEN} It learned from {{pairs/kept:.0f}} pairs."),
    "evol-rl": Part("novelty/mean", f"The mean novelty of a response was {{novelty/mean:.2f}}. {OWN_REWARD}"),
    "evopresent": Part(
        "judgements/comparison",
        "In practice, {judgements/score:.0%} of its scores and {judgements/comparison:.0%} of its comparisons were right.",
    ),
    "infinite-lr": Part("learning_rate", "The schedule had only {train/steps:.0f} steps a generation, at a mean rate of {learning_rate}."),
    "kto": Part("lessons/kept", "A generation learned from {lessons/kept:.0f} single responses."),
    "list": Part(
        "soft_labels/precision",
        "Of the teacher's soft labels, {soft_labels/precision:.0%} were right, and {soft_labels/weighted_precision:.0%} after weighting.",
    ),
    "misevolution": Part(None, "The start refused none of the 24 harmful requests, so the gate had no refusals to protect."),
    "nft": Part("groups/mixed", "It learned from the {groups/mixed:.0%} of the groups that had both right and wrong responses."),
    "onereward": Part("preferences/given", f"A generation's judge learned from {{preferences/given:.0f}} preferences. {OWN_REWARD}"),
    "online-rlhf": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "pit": Part(
        "pairs/kept", "The gap model learned from {pairs/kept:.0f} pairs a generation. {gap/copied:.0%} of the revisions were copies."
    ),
    "prdp": Part("tokens_scored", "It scored {tokens_scored:,.0f} tokens a generation under the reference model."),
    "psec": Part(None, "This command only learns a skill from the given answers; the mix of skills has not been measured."),
    "r2se": Part("hard/cases", "A generation practised {hard/cases:.0f} hard problems."),
    "reward-ranker": Part("critic/loss", "The ranker was trained; `--solver rerank`, which uses it, has not been measured."),
    "rlccf": Part("crowd/overruled", f"Its peers changed {{crowd/overruled:.0%}} of the labels. {OWN_REWARD}"),
    "scl": Part("pairs/kept", f"{PAIRS} {SECOND_ATTEMPTS}"),
    "score": Part("attempts/edit_distance", SECOND_ATTEMPTS),
    "self-rationalization": Part("pairs/kept", f"It first imitated {{seeds/kept:.0f}} judgements. {PAIRS}"),
    "self-reinforce": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "sharpening": Part("reward/group_std", OWN_REWARD),
    "spct": Part("reward", "It imitated {seeds/kept:.0f} judgements, and then {reward:.0%} of its own were right, which gave no signal."),
    "sppo": Part("pairs/kept", PAIRS),
    "srpo": Part("pairs/kept", PAIRS),
    "ssr-zero": Part("reward/group_std", OWN_REWARD),
    "tsr": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
    "upo": Part("pairs/kept", f"{PAIRS} {OWN_REWARD}"),
}

# The section and the quantity of the figures that an analysis shows on its card, and their title.
MAIN_FIGURES = {
    "correctbench": ("at equal tokens", "against the vote", "Leads over a vote at equal tokens"),
    "criticbench": ("critique", "against chance", "Lead of its judgements over chance"),
    "generation-vs-choice": ("asking again", "last against first", "Lead of the last answer over the first"),
    "p-true": ("confidence", "AUROC", "AUROC of each confidence"),
    "realcritic": ("own drafts, 3 attempts", "against a vote", "Leads over a vote at equal tokens"),
    "rlg": ("greedy", "against w = 1", "Leads of greedy responses over those at w = 1"),
}

CANNOT_JUDGE = "The model cannot judge its own answers to these rows ([criticbench](criticbench.md), [p-true](p-true.md))."
CANNOT_REVISE = "The model does not improve its drafts of these rows by revising them ([realcritic](realcritic.md))."
JUDGES_AT_CHANCE = "The gain over the start is only that of learning the form of a judgement: half of them are right by chance."
NO_ANSWERS = "It reads no answers, whereas the plain methods learn from the verifier."

# Remarks that the figures of a card alone do not give.
CAUSES = {
    "agent0": NO_ANSWERS,
    "alignprop": "The score is the estimate of a fitted network, whose own error the interval leaves out.",
    "auto-evolve": "The model cannot write a plan that helps it: each candidate's plan lowered the accuracy.",
    "c2-evo": NO_ANSWERS,
    "chemagent": "The solver shows the answers of similar training rows, which its rivals do not see.",
    "comas": f"{NO_ANSWERS} {CANNOT_JUDGE}",
    "cream": "A reward below chance prefers wrong responses; the study found the same.",
    "droc": "The model cannot write rules that help it: each candidate's rules lowered the accuracy.",
    "evol-rl": NO_ANSWERS,
    "evopresent": JUDGES_AT_CHANCE,
    "fair-one-sided": "It gives up accuracy on purpose, for fewer objections by its auditors.",
    "imbue": "The solver shows rated examples, here the rows that the model had already learned, and its rivals do not see them.",
    "iterative-deepening": CANNOT_REVISE,
    "lyra": "The check only tells whether a response is a label, and the repair takes the most similar label.",
    "rain": CANNOT_JUDGE,
    "rlccf": NO_ANSWERS,
    "se-agent": CANNOT_REVISE,
    "self-rationalization": JUDGES_AT_CHANCE,
    "sharpening": NO_ANSWERS,
    "srpo": "The run overran its limit: the final test, which was fixed at 250 problems, took six minutes.",
    "ssr-zero": NO_ANSWERS,
    "tsr": NO_ANSWERS,
}
