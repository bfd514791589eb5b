"""Runs the commands of the Atlas's cards on a real model, beside the plain method with the same time limit."""

import argparse
import shlex
from dataclasses import dataclass

from .card_trials import CARD_TRIALS, MINUTES, PLAIN
from .draws import ACCURACY, START, Draw
from .jobs import Row
from .measurement import machine
from .record import Entry
from .scoring import value
from .screening import Figure, Rival


@dataclass(frozen=True)
class CardFigure(Figure):
    """The result of a card's command, whose baseline is the model from which it began."""

    training: str


class CardDraw(Draw):
    """Runs with a time limit. They compare only on one processor, so each has its own start and plain method in the record."""

    trials = CARD_TRIALS

    def __init__(self, name: str, options: argparse.Namespace) -> None:
        super().__init__(name, 1, True, options)
        self.name = f"{name} on {machine()}"

    def measure_all(self, variants: list[str]) -> None:
        for variant in variants:
            if variant == START:
                self.keep(START, self.applied(self.start(), []), seconds=0)
                continue
            recipe, *options = shlex.split(variant)
            run = self.autodidact(["run", recipe, "--model", self.start(), *self.task(self.trial.arm), "--time", f"{MINUTES}m", *options])
            self.keep(variant, self.applied(run["runID"], []), run["seconds"]["total"], training(run))

    def figures(self) -> list[CardFigure]:
        """The figures of the systems whose present command is in the record for these rows, from any processor."""
        entries = {entry.side: entry for entry in self.record.entries() if entry.conditions == self.conditions}
        return [self.figure(system, entries[command]) for system, (command,) in self.trial.candidates.items() if command in entries]

    def figure(self, system: str, entry: Entry) -> CardFigure:
        others = self.record.sides(entry.job, entry.conditions)
        scores = entry.statistics[ACCURACY]
        return CardFigure(
            system=system,
            variant=entry.side,
            model=self.job.model.rpartition("/")[2],
            data=self.trial.data,
            cost=f"{self.trial.budget} ({entry.machine}), and {self.trial.caveat}",
            split="validation",
            n=len(scores),
            seeds=1,
            accuracy=round(value(ACCURACY, scores), 1),
            baseline=Rival.beside(scores, "its start, which had learned the given answers", others[START].statistics[ACCURACY]),
            plain=Rival.beside(scores, f"`{PLAIN}`", others[PLAIN].statistics[ACCURACY]),
            training=f"{entry.method} It took {entry.seconds:.0f} s, and the plain method {others[PLAIN].seconds:.0f} s.",
        )


def training(run: Row) -> str:
    generations = run["promotions"] + run["rollbacks"]
    return (
        f"It sampled {run['tokensSampled']:,} tokens and trained on {run['tokensTrained']:,}. "
        f"The gate kept {run['promotions']} of {generations} generation{'' if generations == 1 else 's'}."
    )
