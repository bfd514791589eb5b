"""The README's run beside TRL's GRPO, with one core each. Start both at the same time, on idle cores."""

import shutil
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row

from .experiments import Bench
from .finals import Final, FinalTest
from .peer import PeerTrial, trl_options
from .record import required
from .settings import SETTINGS
from .tests import TESTS, Test

SETTING = "instructions"
MINUTES = 120
# The trials from which TRL's settings are chosen.
TUNING = [f"{SETTING}-trl-{ending}" for ending in ("3e-5-30m", "3e-5-30m-1problems-continuous", "1e-4-30m", "3e-4-30m-continuous")]


@dataclass(frozen=True)
class OneCore(Final):
    """A final on one core, which reads only its setting's own tests."""

    cores: int = 1

    @property
    def name(self) -> str:
        return f"{self.setting}-one-core"

    def tests(self) -> list[Test]:
        return TESTS[self.setting]


class TunedPeer(OneCore):
    """TRL's GRPO with the settings of the trial that had the most validation rows right."""

    @property
    def name(self) -> str:
        return f"{self.setting}-trl-tuned"

    def validation_score(self, trial: str) -> int:
        return str(required(trial, by=self.name)["checkpoints"][-1]["right"]).count("1")

    def train(self, bench: Bench, folder: Path) -> Row:
        best = max(TUNING, key=self.validation_score)
        trial = PeerTrial(self.name, self.setting, MINUTES, self.cores, trl_options(best))
        return {"tunedBy": best} | trial.measure(bench)

    def measure(self, bench: Bench) -> Row:
        folder = bench.work / self.name
        trained = self.train(bench, folder)
        # `improve` keeps its best model on the validation rows, so TRL may too.
        best = max(trained["checkpoints"], key=lambda checkpoint: checkpoint["right"].count("1"))
        shutil.copytree(folder / f"step-{best['steps']}", folder / "adapter", dirs_exist_ok=True)
        return {"model": SETTINGS[self.setting].model, "time": self.time, "testedSteps": best["steps"]} | trained

    def trained_model(self, bench: Bench, trained: Row) -> list[str]:
        # TRL has no gate, and trains with the model's own chat template.
        return ["--model", trained["model"], *self.adapter_option(bench)]


PEER = TunedPeer(SETTING, f"{MINUTES}m")
SIDES = [OneCore(SETTING, f"{MINUTES}m", rival=PEER), PEER]
SIDE_TESTS = [FinalTest(side, test) for side in SIDES for test in side.tests()]
