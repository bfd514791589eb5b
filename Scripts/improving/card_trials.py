"""The commands of each card, fitted to the job that suits its system, and those of the plain methods."""

import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from . import card_agents, card_sums, card_tables
from .card_jobs import CARD_ROWS, LABELLING, CardJob

ATLAS = Path(__file__).resolve().parents[2] / "Atlas"
# The options that change the form of the task, so that `grpo` replaces the plain recipes of the job.
FORM = re.compile(r"--(?:attempts|feedback|reward|rubric) \S+|--judging")
# The options that only a system takes.
OWN_OPTIONS = re.compile(r" --(?:set(?: recipe\.\S+)+|(?:preferences|adapter|from|material) \S+)")
Commands = tuple[str, ...]


@dataclass(frozen=True)
class CardTrial:
    """A system's commands on one job."""

    system: str
    job: CardJob
    # The places of the commands among those of the card's section "On your own rows".
    places: tuple[int, ...] = (0,)
    # Whether the system learns the given answers, so that `sft` is its plain method.
    reads_answers: bool = False
    # The time limit; a recipe that refuses five minutes on one core gets more.
    minutes: int = 5
    # The rows of the final test, if the recipe answers too slowly for all of the job's; the plain methods keep those.
    tested_rows: int | None = None
    # The held-out rows of a solver or an analysis.
    analysed_rows: int = 100
    # Whether it trains a judge. Its cases are sampled, so the run chooses their number.
    is_judge: bool = False
    # Whether the final test reads the job's file. `--test` ignores levels, so a curriculum is tested on a tenth of its own rows.
    has_test_file: bool = True
    # Whether the plain methods answer only once, because `grpo` with the system's attempts refuses the limit.
    has_single_rival: bool = False
    # Changes to the commands that the job's do not cover.
    replacements: tuple[tuple[str, str], ...] = ()
    # Further options of its run that leave the task as it is, and that the plain methods do not get.
    own_options: str = ""

    @property
    def commands(self) -> Commands:
        card = (ATLAS / f"{self.system}.md").read_text(encoding="utf-8")
        section = card.partition("## On your own rows")[2].partition("\n## ")[0]
        printed = re.findall(r"^autodidact (.*)$", section, re.MULTILINE)
        return tuple(self.fitted(printed[place]) for place in self.places)

    def fitted(self, command: str) -> str:
        for old, new in (*self.job.replacements.items(), *self.replacements):
            command = command.replace(old, new)
        if "--time" not in command:
            return f"{command} --problems {self.analysed_rows}" if command.startswith(("eval ", "study ")) else command
        if self.is_judge:
            return command.replace("--time 20m", f"--time {self.minutes}m")
        test = " --test test.jsonl" if self.has_test_file else ""
        command = command.replace("--time 20m", f"--time {self.minutes}m{test}")
        return f"{command} --set evaluation.sealedProblems={self.tested_rows or self.job.tested_rows} {self.own_options}".rstrip()

    @property
    def plain(self) -> dict[str, Commands]:
        """The commands of the plain methods, by name; none if the last command has baselines of its own."""
        *earlier, last = replace(self, tested_rows=None, own_options="").commands
        if not last.startswith("run "):
            return {}
        if self.is_judge:
            return {"sft": (self.fitted(f"run sft {CARD_ROWS[0]} --model DIR --time 20m --judging"),)} if "--judging" in last else {}
        if self.has_single_rival:
            last = " ".join(FORM.sub("", last).split())
        has_usual_form = "--time" in last and not FORM.search(last)
        recipes = ("sft",) if self.reads_answers else self.job.plain if has_usual_form else ("grpo",)
        options = OWN_OPTIONS.sub("", last).split(maxsplit=2)[2]
        models = [command for command in earlier if command.startswith("pretrain ")]
        return {recipe: (*models, f"run {recipe} {options}") for recipe in recipes}


def each(job: CardJob, systems: str, **options: Any) -> list[CardTrial]:
    return [CardTrial(system, job, **options) for system in systems.split()]


TRIALS = [
    *each(
        LABELLING,
        """dpo kto sppo nft remix spear raft copg b-star online-rlhf upo scl score confidence-critique r2se sharpening evol-rl tsr
        ssr-zero internal-consistency slim directional-preference pit srpo eva agent0 c2-evo
        auto-evolve droc onereward misevolution infinite-lr""",
    ),
    *each(LABELLING, "amft agentgym self-reinforce cream list aspl", reads_answers=True),
    *each(LABELLING, "evopresent self-rationalization", is_judge=True),
    CardTrial("surgical-feedback", card_agents.STEPS, is_judge=True),
    CardTrial("spct", LABELLING, is_judge=True, replacements=((" --preferences pairs.jsonl", ""),)),
    *each(LABELLING, "evolve evoscale xland", tested_rows=50),
    CardTrial("rise-recursive", LABELLING, replacements=(("--attempts 5", "--attempts 2"),)),
    CardTrial("psec", LABELLING, (0, 1, 2), reads_answers=True, tested_rows=100),
    CardTrial("reward-ranker", LABELLING, (0, 1)),
    CardTrial("self-redteam", LABELLING, replacements=(("judge:TEACHER --rubric rubric.txt", "./nearest.py --maximum-tokens 32"),)),
    CardTrial("rlccf", LABELLING, (1,)),
    CardTrial("comas", LABELLING, (1,)),
    *each(LABELLING, "chemagent rain se-agent iterative-deepening cyberv srgen lyra"),
    *each(LABELLING, "tt-si instruction-tuning-shift", analysed_rows=24),
    CardTrial("ltm-omne", LABELLING, (1,)),
    CardTrial("imbue", LABELLING, replacements=(("serve", "eval --task my.jsonl --verifier label"),)),
    *each(LABELLING, "p-true criticbench correctbench realcritic generation-vs-choice rlg behavioural-science"),
    *each(card_sums.WORKED, "lemma math-critique rise-errors"),
    *each(card_agents.STEPS, "alphallm m-star mcts-dpo per-step-dpo rest-mcts four-habits spoc"),
    CardTrial("isc", card_agents.STEPS, reads_answers=True),
    CardTrial("sec", card_agents.STEPS, replacements=(("my.jsonl", "levels.jsonl"),), has_test_file=False),
    CardTrial("spc", card_sums.WORKED, (0, 1), analysed_rows=50),
    CardTrial("self", LABELLING, (0, 1), tested_rows=50, has_single_rival=True, replacements=(("run self", "run self --from last"),)),
    CardTrial("editscore", LABELLING, replacements=(("my.jsonl", "given.jsonl --rubric rubric.txt"),)),
    CardTrial("feedback-markov", LABELLING),
    *each(card_sums.WORKED, "s3c-math self-sampled-solutions supercorrect", reads_answers=True),
    *each(card_sums.CALLS, "cosc smart", tested_rows=30),
    CardTrial("agent0-vl", card_sums.CALLS, minutes=12, tested_rows=30),
    # Only its judge gets the tool.
    CardTrial("anyprefer", card_sums.WORKED, replacements=((" --tools python", ""),), own_options="--tools python"),
    *each(card_sums.PROGRAMS, "self-code-align self-debug", analysed_rows=50),
    CardTrial("ledex", card_sums.PROGRAMS, has_single_rival=True),
    CardTrial("cycle", card_sums.PROGRAMS, reads_answers=True),
    *each(card_agents.MENU, "agent-r agentevolver cradle gui-reflection next-search rlhs ui-genie"),
    CardTrial("webevolver", card_agents.MENU, own_options="--max-turns 4"),
    *each(card_agents.MENU, "swe-search ti-prego", analysed_rows=32),
    CardTrial("relic", card_agents.MENU, tested_rows=50, replacements=(("episodes=8", "episodes=2"),)),
    CardTrial(
        "reward-design",
        card_agents.MENU,
        replacements=((" --task goals.jsonl --env CMD", ""), ("--model", "--task my.jsonl --maximum-tokens 32 --env ./env.py --model")),
    ),
    CardTrial("reseek", card_agents.DOCUMENTS, minutes=8),
    CardTrial("symagent", card_agents.GRAPH, minutes=14),
    *each(card_tables.DIGITS, "uer"),
    *each(card_tables.DRIFTING_DIGITS, "homeostatic"),
    *each(card_tables.PENDULUM, "a2pr hilp"),
    CardTrial("sail", card_tables.SWING_UP, (0, 1, 2)),
    *each(card_tables.CART, "spr"),
    *each(card_tables.DIABETES, "mate-choice-gp"),
    *each(card_tables.VISITS, "groupwise-regret"),
    *each(card_tables.TUMOURS, "fair-one-sided"),
    *each(card_tables.TEMPERATURES, "svi"),
    *each(card_tables.CLICK_LOG, "online-matching reloop2"),
    *each(card_tables.FLOWERS, "alignprop"),
    CardTrial("prdp", card_tables.FLOWERS, (0, 1)),
]
