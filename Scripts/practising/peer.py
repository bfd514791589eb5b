"""The trials of TRL's GRPO. A clock limits them, so they need idle cores. Their names state their settings."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row
from improving.measurement import saved_output

from .experiments import Bench
from .readings import base_reading, reading
from .settings import HERE, SETTINGS
from .tests import validation

FORM = "(puzzles|instructions)-trl-RATE-MINUTESm[-2cores][-Nproblems][-continuous][-seedN]"
NAME = re.compile(
    r"(?P<setting>puzzles|instructions)-trl-(?P<rate>[1-9](?:\.\d+)?e-\d)-(?P<minutes>[1-9]\d*)m(?:-(?P<cores>[2-9])cores)?"
    r"(?:-(?P<problems>[1-9]\d*)problems)?(?P<continuous>-continuous)?(?:-seed(?P<seed>\d+))?"
)
# The minutes after which the adapter is saved, besides the end.
CHECKPOINTS = (30, 60, 120, 180)


@dataclass(frozen=True)
class PeerTrial:
    """TRL's GRPO, and then the program's greedy answers to all validation rows with each checkpoint. No finished step is repeated."""

    name: str
    setting: str
    minutes: int
    cores: int
    # Further options of trl_grpo.py.
    options: tuple[str, ...]

    def train(self, rows: Path, folder: Path) -> Row:
        setting = SETTINGS[self.setting]
        times = [minutes for minutes in CHECKPOINTS if minutes < self.minutes] + [self.minutes]
        command = ["env", f"PYTHONPATH={HERE.parent}", sys.executable, "-B", "-m", "practising.trl_grpo", str(rows), str(folder)]
        reward = setting.check[1].removeprefix("python:")
        command += ["--model", setting.model, "--reward", reward, "--maximum-tokens", str(setting.maximum_tokens)]
        command += [*self.options, "--cores", str(self.cores), "--minutes", *map(str, times)]
        return saved_output(folder / "trained.json", command)

    def measure(self, bench: Bench) -> Row:
        setting, test, folder = SETTINGS[self.setting], validation(self.setting), bench.work / self.name
        train, _ = setting.write(bench.data, folder)
        trained, checkpoints = self.train(train, folder), []
        for checkpoint in trained["checkpoints"]:
            adapter = folder / f"step-{checkpoint['steps']}"
            model = ["--model", setting.model, "--adapter", str(adapter)]
            checkpoints.append(checkpoint | reading(bench, test, model, adapter, self.cores))
        # Processors round differently, so the base answers on this one too.
        base = base_reading(bench, test, setting.model, self.cores)
        return {"cores": self.cores, "precision": trained["precision"], "base": base, "checkpoints": checkpoints}


def trl_options(name: str) -> tuple[str, ...]:
    """The options of trl_grpo.py that the name of a trial states."""
    if not (match := NAME.fullmatch(name)):
        raise ValueError(f"'{name}' does not have the form {FORM}")
    options = [f"--{key}={match[key]}" for key in ("rate", "problems", "seed") if match[key]]
    return (*options, "--continuous") if match["continuous"] else tuple(options)


def peer_trial(name: str) -> PeerTrial | None:
    """The trial with this name; None if the name has another form."""
    if not (match := NAME.fullmatch(name)):
        return None
    return PeerTrial(name, match["setting"], int(match["minutes"]), int(match["cores"] or 1), trl_options(name))
