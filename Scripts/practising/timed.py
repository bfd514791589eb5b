"""The program's side of the comparison with TRL: GRPO on puzzles, timed on idle cores. The names of the trials state their settings."""

import re
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row

from .experiments import CORES, OTHERS, Bench, timed_grpo
from .readings import base_reading, once, reading
from .settings import SETTINGS
from .tests import validation

FORM = "puzzles-timed-Nsteps[-shortcuts][-seedN]"
NAME = re.compile(r"puzzles-timed-(?P<steps>[1-9]\d*)steps(?P<shortcuts>-shortcuts)?(?:-seed(?P<seed>\d+))?")


@dataclass(frozen=True)
class TimedTrial:
    """Some steps of GRPO with their time, and then the greedy answers to all validation rows. No finished step is repeated."""

    name: str
    steps: int
    changes: str
    seed: int
    setting: str = "puzzles"

    def train(self, bench: Bench, rows: Path) -> Row:
        run = timed_grpo(bench, self.setting, rows, f"steps={self.steps} problemsPerStep=4 {self.changes}", self.seed, CORES)
        cost = {"steps": self.steps, "seconds": round(run["elapsedSeconds"]), "processorSeconds": round(run["processorSeconds"])}
        return cost | {key: run[key] for key in ("tokensSampled", "tokensTrained")}

    def measure(self, bench: Bench) -> Row:
        setting, test, folder = SETTINGS[self.setting], validation(self.setting), bench.work / self.name
        train, _ = setting.write(bench.data, folder)
        cost = once(folder / "trained.json", lambda: self.train(bench, train))
        verdicts = reading(bench, test, ["--model", "last", "--store", str(folder / "store")], folder, CORES)
        base = base_reading(bench, test, setting.model, CORES)
        return {"cores": CORES, "changes": self.changes, "base": base, "checkpoints": [cost | verdicts]}


def timed_trial(name: str) -> TimedTrial | None:
    """The trial with this name; None if the name has another form."""
    if not (match := NAME.fullmatch(name)):
        return None
    return TimedTrial(name, int(match["steps"]), OTHERS if match["shortcuts"] else "", int(match["seed"] or 1))
