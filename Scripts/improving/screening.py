"""Runs a trial: once on validation rows, and for its promising candidates with three seeds on the test rows."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from functools import cached_property
from typing import Any

import numpy as np

from .draws import ACCURACY, ComparedDraw, Draw, RewardedDraw, SolvedDraw
from .refusals import RefusalDraw
from .scoring import Statistics, lead, value
from .slips import SlipDraw
from .trials import CONFIRMING_SEEDS, PROMISING_LEAD, TRIALS, method_of

DRAWS: dict[str, type[Draw]] = {
    "compare": ComparedDraw,
    "solvers": SolvedDraw,
    "rewards": RewardedDraw,
    "slips": SlipDraw,
    "refusals": RefusalDraw,
}


@dataclass(frozen=True)
class Rival:
    """A method, its accuracy, and the candidate's lead over it with the ends of its interval; all are in points."""

    name: str
    accuracy: float
    lead: float
    low: float
    high: float

    @classmethod
    def beside(cls, candidate: Statistics, name: str, scores: Statistics) -> "Rival":
        points = [value(ACCURACY, scores), *lead(ACCURACY, candidate, scores)]
        return cls(name, *(round(float(number), 1) for number in points))


@dataclass(frozen=True)
class Figure:
    """The result of a candidate, as its card shows it."""

    system: str
    variant: str
    model: str
    data: str
    cost: str
    split: str
    n: int
    seeds: int
    accuracy: float
    baseline: Rival
    plain: Rival


class Screening:
    """The measurements of one trial."""

    def __init__(self, name: str, options: argparse.Namespace) -> None:
        self.trial = TRIALS[name]
        self.name = name
        self.options = options
        self.validation = DRAWS[self.trial.runner](name, 1, True, options)

    @cached_property
    def tests(self) -> list[Draw]:
        return [DRAWS[self.trial.runner](self.name, seed, False, self.options) for seed in CONFIRMING_SEEDS]

    def best(self, variants: Iterable[str]) -> str:
        measured = self.validation.measured()
        return max(variants, key=lambda variant: value(ACCURACY, measured[variant]))

    def candidates(self) -> dict[str, list[str]]:
        """The variants of each candidate, once the baselines have been tuned."""
        tuned = {}
        for method in {method_of(variant) for variant in self.trial.baseline}:
            best = self.best(variant for variant in self.trial.baseline if method_of(variant) == method)
            tuned[method] = best.partition(":")[2]
        return {system: [variant.format_map(tuned) for variant in variants] for system, variants in self.trial.candidates.items()}

    def screen(self) -> None:
        self.validation.measure(self.trial.baseline)
        self.validation.measure([*self.trial.plain, *(variant for variants in self.candidates().values() for variant in variants)])

    def chosen(self) -> dict[str, list[str]]:
        """For each candidate that has been screened, the best variants of itself, of the baseline and of the plain method."""
        measured = self.validation.measured().keys()
        if not measured >= {*self.trial.baseline, *self.trial.plain}:
            return {}
        rivals = [self.best(self.trial.baseline), self.best(self.trial.plain)]
        return {system: [self.best(variants), *rivals] for system, variants in self.candidates().items() if measured >= set(variants)}

    def is_promising(self, system: str, variants: list[str]) -> bool:
        return self.figure(system, variants, [self.validation]).baseline.lead >= PROMISING_LEAD

    def confirm(self) -> None:
        promising = [variant for system, variants in self.chosen().items() if self.is_promising(system, variants) for variant in variants]
        for draw in self.tests:
            draw.measure(promising)

    def figures(self) -> list[Figure]:
        """The figure of each screened candidate: on the test rows if all seeds have been measured."""
        figures = []
        for system, variants in self.chosen().items():
            is_confirmed = self.is_promising(system, variants) and all(draw.measured().keys() >= set(variants) for draw in self.tests)
            figures.append(self.figure(system, variants, self.tests if is_confirmed else [self.validation]))
        return figures

    def figure(self, system: str, variants: list[str], draws: list[Draw]) -> Figure:
        """The means over the seeds; the intervals resample rows, and keep the seeds fixed."""
        measured = [draw.measured() for draw in draws]
        means: dict[str, Any] = {variant: np.mean([scores[variant] for scores in measured], axis=0) for variant in variants}
        own, baseline, plain = variants
        return Figure(
            system=system,
            variant=own,
            model=self.validation.job.model.rpartition("/")[2],
            data=self.trial.data + self.validation.breakdown(means[own]),
            cost=f"{self.trial.budget}; {self.trial.caveat}",
            split="validation" if draws == [self.validation] else "test",
            n=len(means[own]),
            seeds=len(draws),
            accuracy=round(value(ACCURACY, means[own]), 1),
            baseline=Rival.beside(means[own], self.trial.title(baseline), means[baseline]),
            plain=Rival.beside(means[own], self.trial.title(plain), means[plain]),
        )


def table(figures: Iterable[Figure]) -> str:
    lines = ["| system | rows | seeds | accuracy | lead over its baseline | over the plain method |"]
    lines.append("|---|---|--:|--:|---|---|")
    for figure in figures:
        leads = [f"{each.lead:+.1f} [{each.low:.1f}, {each.high:.1f}], {each.name}" for each in (figure.baseline, figure.plain)]
        cells = [f"`{figure.system}`", f"{figure.n}, {figure.split}", str(figure.seeds), f"{figure.accuracy:.1f}", *leads]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)


def card_file(figures: Iterable[Figure]) -> str:
    return json.dumps([asdict(figure) for figure in figures], indent=1) + "\n"
