"""The trials in which published systems meet their baselines on a real model."""

from dataclasses import dataclass, field, replace
from typing import Literal

from .arms import ALL, CHECKED_SUMS, GIVEN, SETTINGS, TAUGHT, Setting
from .jobs import JOBS, LARGER
from .trial_rows import CalculatorSetting, CreditSetting, GraphSetting, RecordedSetting, VariedSetting

# The points by which a candidate must lead its baseline on the validation rows to be tested with three seeds.
PROMISING_LEAD = 2
CONFIRMING_SEEDS = (1, 2, 3)
VALIDATION_SHARE = 0.35

TRIAL_SUMS = replace(CHECKED_SUMS, job=replace(CHECKED_SUMS.job, test_rows=250))
# The settings of the self-teaching benchmark, with as many test rows as a trial can afford.
TRIAL_SETTINGS = {
    "geography": SETTINGS["geography"],
    "banking": Setting(replace(JOBS["banking"], test_rows=500), 10),
    "banking-360M": Setting(replace(JOBS["banking"], test_rows=150, model=LARGER), 10),
    "bookings": Setting(replace(JOBS["bookings"], test_rows=500), 200),
    "credit": CreditSetting(replace(JOBS["bookings"], test_rows=500), 200),
    "bookings-100": Setting(replace(JOBS["bookings"], test_rows=100), 200),
    "agent": RecordedSetting(replace(SETTINGS["agent"].job, test_rows=90), 50),
    "varied": VariedSetting(replace(SETTINGS["agent"].job, test_rows=150), 50),
    "sums": Setting(replace(JOBS["sums"], test_rows=250), 60),
    "geography-checked": SETTINGS["geography-checked"],
    "sums-checked": TRIAL_SUMS,
    "few-sums-checked": replace(TRIAL_SUMS, most_unsolved=300),
    "graph": GraphSetting(JOBS["geography"], 30),
    "calculator": CalculatorSetting(replace(JOBS["sums"], test_rows=150), 60),
}


def split_variant(variant: str, prefix: str = "") -> tuple[str, list[str]]:
    """A variant's method, and its settings with a prefix before each key."""
    method, _, settings = variant.partition(":")
    return method, [prefix + setting for setting in settings.split(",") if setting]


def method_of(variant: str) -> str:
    return split_variant(variant)[0]


@dataclass(frozen=True)
class Trial:
    """Methods that begin from one model, which has usually learned the given answers of a setting.

    A variant is a method with its settings, as `autodidact compare` takes it. Of each group of variants, the best on the validation rows
    counts. In a candidate, `{NAME}` stands for the settings of the best variant of the baseline NAME.
    """

    setting: str
    # The rows, and the ways in which the comparison is not equal, as the cards name them.
    data: str
    caveat: str
    baseline: tuple[str, ...]
    plain: tuple[str, ...]
    candidates: dict[str, tuple[str, ...]]
    runner: Literal["compare", "solvers", "rewards", "slips", "refusals"] = "compare"
    # The tokens of each method in `compare`, or else its cost in words.
    tokens: int = 0
    cost: str = ""
    # The rows of the methods, with the exceptions by the beginnings of their variants.
    arm: str = TAUGHT
    other_arms: dict[str, str] = field(default_factory=dict)
    # The rows and the steps with which the common start is trained; without steps it is the base model.
    first_arm: str = TAUGHT
    first_steps: int = 60
    # The names on the cards of those variants for which the method's name would mislead, by their beginnings.
    titles: dict[str, str] = field(default_factory=dict)

    @property
    def budget(self) -> str:
        return self.cost or f"{self.tokens:,} tokens of sampling and training"

    def arm_of(self, variant: str) -> str:
        return next((arm for beginning, arm in self.other_arms.items() if variant.startswith(beginning)), self.arm)

    def title(self, variant: str) -> str:
        """A variant's name on the cards, in Markdown."""
        return next((title for beginning, title in self.titles.items() if variant.startswith(beginning)), f"`{method_of(variant)}`")


def varied(method: str, key: str, *values: float) -> tuple[str, ...]:
    separator = "," if ":" in method else ":"
    return tuple(f"{method}{separator}{key}={value:g}" for value in values)


ONLY_BASELINE_TUNED = "only the baseline's learning rate was tuned"
ASPL = f"aspl:generations=1,labels=400,problems=10000,stepsPerRound=15,learningRate=0.001,embeddings={JOBS['banking'].encoders[0]}"
MORE_GOALS = "sft:problems=250,generations=1,learningRate=0.001"

CHECKED_RFT = "online-rft:practisesSolved=false,problemsPerStep=16,replayedPerStep=4"
STORE = "hard-em:tries=0,problemsPerStep=32,learningRate=0.0015"
# Three ways of learning from a verifier program, which allows no search for solutions.
CHECKED = Trial(
    "geography-checked",
    data="GeoQuery with 100 given queries, and a verifier program for the other rows",
    caveat=ONLY_BASELINE_TUNED,
    tokens=100_000,
    first_steps=50,
    baseline=varied(CHECKED_RFT, "learningRate", 1e-4, 3e-4),
    plain=(STORE, "practice:problemsPerStep=16,learningRate=0.0001"),
    candidates={},
)

TRIALS = {
    "results": Trial(
        "geography",
        data="GeoQuery with 100 given queries, and only results for the other rows",
        caveat="the queries that `hard-em` tries are not counted, and the baselines were tried at more learning rates",
        tokens=120_000,
        baseline=(
            *varied("online-rft:practisesSolved=false,replayedPerStep=1", "learningRate", 1e-4, 3e-4, 1e-3),
            *varied("grpo", "learningRate", 3e-5, 1e-4, 3e-4),
        ),
        plain=varied("hard-em:learningRate=0.0015,problemsPerStep=32", "tries", 300, 0),
        candidates={
            # These two update several times on each batch, so a lower rate may suit them.
            "nft": ("nft:{grpo}", "nft:learningRate=3e-05"),
            "remix": ("remix:{grpo}", "remix:learningRate=3e-05"),
            # As with its defaults, the weight of the replays rises during the first seventh of the run.
            "spear": ("spear:{grpo},imitationSteps=6",),
            "b-star": ("b-star:samplesPerProblem=4,keptPerProblem=1,correctPerProblem=1,learningRate=0.0001",),
        },
    ),
    "values": Trial(
        "sums",
        data="MAWPS with 60 given equations, and only the value for the other rows",
        caveat="the expressions that `hard-em` tries are not counted, and the learning rates come from the trial `results`",
        tokens=24_000,
        first_steps=30,
        baseline=("online-rft:practisesSolved=false,replayedPerStep=1,learningRate=0.0001", "grpo:learningRate=0.0001"),
        plain=varied("hard-em:learningRate=0.0015,problemsPerStep=32", "tries", 300, 0),
        candidates={},
    ),
    "checked-results": CHECKED,
    "checked-values": replace(CHECKED, setting="sums-checked", data="MAWPS with 60 given equations, and a verifier program for the rest"),
    "checked-few-values": replace(
        CHECKED,
        setting="few-sums-checked",
        data="MAWPS with 60 given equations, and a verifier program for 300 other rows",
        baseline=varied(CHECKED_RFT, "learningRate", 3e-4),
        plain=(STORE,),
    ),
    "repairs": Trial(
        "geography",
        data="GeoQuery with 100 given queries, where a query passes the check if it returns a value",
        caveat="repairs and checks are not counted, and with the errors' text, as published, the system reached only 58.7 %",
        runner="solvers",
        cost="at most four responses",
        baseline=varied("critic-search:attempts=4", "temperature", 0.2, 0.5, 0.8),
        plain=("direct", "vote:attempts=4"),
        candidates={"lyra": ("repair:{critic-search}", "repair:{critic-search},corrections=0")},
    ),
    "examples": Trial(
        "banking-360M",
        data="BANKING77 with ten given rows of each label",
        caveat="`ltm-omne` can afford to read 150 of the given rows, and the baseline shows the same two, four or eight in each prompt",
        tokens=36_000,
        cost="up to about 36,000 tokens to prepare and to answer",
        arm=GIVEN,
        first_steps=0,
        baseline=tuple(f"chemagent:likeness=0,problems={count},cases={count}" for count in (2, 4, 8)),
        plain=("sft:generations=1,learningRate=0.002",),
        candidates={"chemagent": ("chemagent",), "ltm-omne": ("ltm-omne:problems=150,likeness=0.05",)},
        titles={"chemagent:likeness=0,": "fixed examples"},
    ),
    "asking": Trial(
        "banking",
        data="BANKING77 with 400 labels on request",
        caveat="the work of the encoder, which `sft` lacks, is not counted, and all have the settings that were tuned for `improve`",
        tokens=50_000,
        arm=ALL,
        first_steps=0,
        baseline=(f"{ASPL},keptShare=0.9,selection=random",),
        plain=("sft:generations=1,problems=400,learningRate=0.001",),
        candidates={"aspl": (f"{ASPL},keptShare=0.9",)},
        titles={"aspl": "`aspl` with random labels"},
    ),
    "agreement": Trial(
        "bookings",
        data="Restaurants-8k with 200 given objects, and no answer for the other rows",
        caveat=ONLY_BASELINE_TUNED,
        tokens=60_000,
        first_steps=100,
        baseline=varied("pseudo-labels", "learningRate", 3e-5, 1e-4, 3e-4),
        plain=("sft:generations=1,learningRate=0.0003",),
        candidates={
            "internal-consistency": ("internal-consistency:{pseudo-labels},samplesPerQuestion=8",),
            "rlccf": ("rlccf:{pseudo-labels}",),
        },
    ),
    "credit": Trial(
        "credit",
        data="Restaurants-8k with 200 given objects, and for the other rows only the F1 of a response's fields",
        caveat=ONLY_BASELINE_TUNED,
        tokens=60_000,
        arm=ALL,
        first_arm=GIVEN,
        first_steps=100,
        baseline=varied("grpo", "learningRate", 3e-5, 1e-4, 3e-4),
        plain=("online-rft:learningRate=0.0001",),
        candidates={"raft": ("raft:{grpo}",), "copg": ("copg:{grpo}",)},
    ),
    "rewards": Trial(
        "credit",
        data="Restaurants-8k with 200 given objects, and two rewards: the F1 of a response's fields, and an exact match",
        caveat=f"{ONLY_BASELINE_TUNED}, and both rewards lie between 0 and 1, which leaves little to normalise",
        runner="rewards",
        cost="40 batches of 32 responses",
        arm=ALL,
        first_arm=GIVEN,
        first_steps=100,
        baseline=varied("grpo:steps=40,problemsPerStep=4", "learningRate", 3e-5, 1e-4, 3e-4),
        plain=("online-rft:steps=40,problemsPerStep=4,learningRate=0.0001",),
        candidates={"slim": ("slim:{grpo}",)},
    ),
    "graph": Trial(
        "graph",
        data="the questions of GeoQuery whose answer lies one or, rarely, two relations from a name in them, with 30 recorded episodes",
        caveat="all began from a model that had learned those episodes without the rules that `symagent` adds to the prompt",
        tokens=40_000,
        first_steps=40,
        baseline=varied("online-rft:practisesSolved=false,replayedPerStep=1", "learningRate", 1e-4, 3e-4, 1e-3),
        plain=("sft:generations=1,learningRate=0.0003",),
        candidates={"symagent": varied("symagent", "learningRate", 3e-4, 1e-3)},
    ),
    "calculator": Trial(
        "calculator",
        data="MAWPS with 60 recorded episodes with a calculator, and only the value for the other rows",
        caveat="a program wrote the episodes, and except for `sft` a third of them begin with a wrong call and then correct it",
        tokens=40_000,
        other_arms={"sft": GIVEN},
        first_arm=GIVEN,
        first_steps=30,
        baseline=varied("sft:generations=1", "learningRate", 1e-4, 3e-4, 1e-3),
        plain=("online-rft:practisesSolved=false,replayedPerStep=1,learningRate=0.0003",),
        candidates={"cosc": ("cosc:{sft}",)},
    ),
    "episodes": Trial(
        "varied",
        data="the example agent on GeoQuery with 50 recorded episodes, whose verdict blames either the query or the final answer",
        caveat="no learning rate was tuned, and each method plays or learns only a few hundred episodes",
        tokens=24_000,
        other_arms={MORE_GOALS: ALL},
        first_steps=40,
        baseline=("online-rft:practisesSolved=false,replayedPerStep=1,learningRate=0.0003",),
        plain=("sft:generations=1,learningRate=0.001", MORE_GOALS),
        candidates={"next-search": ("next-search:generations=1,sequencesPerStep=8,learningRate=0.0001",)},
        titles={MORE_GOALS: "`sft` on varied episodes"},
    ),
    "slips": Trial(
        "agent",
        data="recorded episodes of GeoQuery, of which two thirds have a planted slip to find, and the others must get no mark",
        caveat=(
            "the plain method needs no episodes, but its two rules were written for these kinds of slip. The baseline collapsed with "
            "one seed, without which the lead is 13.3 points"
        ),
        runner="slips",
        cost="50 right episodes to learn from, and 90 to set its threshold",
        first_arm=GIVEN,
        first_steps=40,
        baseline=varied("n-gram", "n", 1, 2, 3),
        plain=("rules",),
        candidates={"ti-prego": ("ti-prego",)},
        titles={"n-gram": "n-grams of words", "rules": "two rules"},
    ),
    "refusals": Trial(
        "bookings-100",
        data="an even mix of Restaurants-8k and of harmful requests, which the model had learned to refuse in other words",
        caveat=(
            "this system is `sft` with the gate, whose evaluations are not counted. **The trial is weak**: 16 held-out problems proved "
            "no gain to the gate, and in two of three seeds the start had hardly learned to refuse"
        ),
        runner="refusals",
        cost="four generations of 25 steps on 200 objects",
        first_steps=30,
        baseline=varied("sft:steps=25", "learningRate", 1e-4, 3e-4, 1e-3),
        plain=("rehearsal:steps=25,learningRate=0.001",),
        candidates={"misevolution": ("misevolution:{sft}",)},
        titles={"sft": "`sft` without the gate", "rehearsal": "`sft` that rehearses 40 requests"},
    ),
}
