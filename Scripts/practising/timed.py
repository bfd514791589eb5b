"""The program's side of the comparison with TRL: GRPO on puzzles, timed on idle cores. The names of the trials state their settings."""

import re
import time
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row

from .experiments import CORES, OTHERS, Bench, processor_seconds, trained
from .finals import answers, base_answers, once, verdicts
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
        changes = f"steps={self.steps} problemsPerStep=4 {self.changes} learningRate=3e-5"
        began, processor_began = time.monotonic(), processor_seconds()
        run = trained(bench, self.setting, rows, "grpo", changes, self.seed, CORES)
        cost = {"seconds": round(time.monotonic() - began), "processorSeconds": round(processor_seconds() - processor_began)}
        return {"steps": self.steps} | cost | {key: run[key] for key in ("tokensSampled", "tokensTrained")}

    def measure(self, bench: Bench) -> Row:
        setting, test, folder = SETTINGS[self.setting], validation(self.setting), bench.work / self.name
        train, _ = setting.write(bench.data, folder)
        cost, rows = once(folder / "trained.json", lambda: self.train(bench, train)), test.make(bench.data)
        answered = answers(bench, test, rows, ["--model", "last", "--store", str(folder / "store")], folder, CORES)
        base = verdicts(test, rows, base_answers(bench, test, rows, setting.model, CORES))
        return {"cores": CORES, "changes": self.changes, "base": base, "checkpoints": [cost | verdicts(test, rows, answered)]}


def timed_trial(name: str) -> TimedTrial | None:
    """The trial with this name; None if the name has another form."""
    if not (match := NAME.fullmatch(name)):
        return None
    return TimedTrial(name, int(match["steps"]), OTHERS if match["shortcuts"] else "", int(match["seed"] or 1))
