"""The trials in which published systems meet their baselines on a real model."""

from dataclasses import dataclass

# The points by which a candidate must lead its baseline on the validation rows to be tested with three seeds.
PROMISING_LEAD = 2
CONFIRMING_SEEDS = (1, 2, 3)


@dataclass(frozen=True)
class Trial:
    """Methods that begin from one model, which has learned the given answers of a setting of the self-teaching benchmark.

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
    # The tokens of each recipe; 0 if the methods are solvers, whose attempts are their cost.
    tokens: int = 0
    validation_share: float = 0.35

    @property
    def budget(self) -> str:
        return f"{self.tokens:,} tokens of sampling and training" if self.tokens else "at most four responses"


def varied(method: str, key: str, *values: float) -> tuple[str, ...]:
    separator = "," if ":" in method else ":"
    return tuple(f"{method}{separator}{key}={value:g}" for value in values)


TRIALS = {
    "results": Trial(
        "geography",
        data="GeoQuery with 100 given queries, and only results for the other rows",
        caveat="the queries that `hard-em` tries are not counted, and only the baselines' learning rates were tuned",
        tokens=120_000,
        baseline=(
            *varied("online-rft:practisesSolved=false,replayedPerStep=1", "learningRate", 1e-4, 3e-4, 1e-3),
            *varied("grpo", "learningRate", 3e-5, 1e-4, 3e-4),
        ),
        plain=("hard-em:learningRate=0.0015,problemsPerStep=32,tries=300",),
        # As with its defaults, the weight of spear's replays rises during the first seventh of the run.
        candidates={"nft": ("nft:{grpo}",), "remix": ("remix:{grpo}",), "spear": ("spear:{grpo},imitationSteps=6",)},
    ),
    "repairs": Trial(
        "geography",
        data="GeoQuery with 100 given queries, where a query passes the check if it returns a value",
        caveat="repairs and checks are not counted",
        baseline=varied("critic-search:attempts=4", "temperature", 0.2, 0.5, 0.8),
        plain=("direct", "vote:attempts=4"),
        candidates={"lyra": ("repair:{critic-search}", "repair:{critic-search},corrections=0")},
    ),
}
