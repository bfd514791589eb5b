"""The final experiments. A clock limits their training, so it needs two idle cores."""

import shutil
import sqlite3
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row, write_rows

from .controls import Control
from .experiments import CORES, Bench
from .readings import once, reading
from .record import required
from .settings import SETTINGS, VALIDATED, demonstrated_goals
from .tests import TESTS, Test, validation


def task_file(folder: Path, train: list[Row], held_out: list[Row]) -> Path:
    path = folder / "rows.jsonl"
    write_rows(path, [row | {"split": "train"} for row in train] + [row | {"split": "validation"} for row in held_out])
    return path


def export_adapter(bench: Bench, name: str, folder: Path) -> Row:
    """Writes a result as a plain adapter. With its record of the learned job, `eval` would read the rows of any other job as that job."""
    adapter = folder / "adapter"
    if adapter.exists():
        shutil.rmtree(adapter)
    exported = bench.run("export", name, "--adapter", adapter, "--store", folder / "store", cores=1)
    for file in adapter.glob("autodidact-*.json"):
        file.unlink()
    return exported


def course(result: Row, store: Path) -> Row:
    """The stages of an improvement with the responses that each has sampled, and the result of its own test."""
    with closing(sqlite3.connect(store / "runs.sqlite")) as database:
        responses = dict(database.execute("SELECT run.id, episodes FROM run JOIN generation ON generation.run = run.key"))
    keys = ("recipe", "isPromoted", "n", "before", "after", "seconds")
    stages = [{key: stage[key] for key in keys} | {"responses": responses[stage["runID"]]} for stage in result["stages"]]
    own_test = {side: {key: result[side].get(key) for key in ("n", "accuracy", "difference")} for side in ("before", "after")}
    return {"stages": stages, "ownTest": own_test}


@dataclass(frozen=True)
class Final:
    """One `improve` of a setting, whose adapter stays in the folder of the experiment."""

    setting: str
    time: str = "2h"
    cores: int = CORES
    # Another final, which is a second control on the setting's own tests.
    rival: "Final | None" = None

    @property
    def name(self) -> str:
        return f"{self.setting}-final"

    def tests(self) -> list[Test]:
        # Two settings with the same tests practise the same job.
        return TESTS[self.setting] + [validation(name) for name in VALIDATED if TESTS[name] != TESTS[self.setting]]

    def options(self, folder: Path) -> list[str]:
        setting = SETTINGS[self.setting]
        return [*setting.check, "--model", setting.model, "--time", self.time, "--store", str(folder / "store")]

    def train(self, bench: Bench, folder: Path) -> Row:
        """Trains the model, and returns its `id` in the store beside figures for the record."""
        train, held_out = SETTINGS[self.setting].make(bench.data)
        file = task_file(folder, train, held_out)
        result = bench.run("improve", file, *self.options(folder), cores=self.cores)
        promotions = sum(stage["isPromoted"] for stage in result["stages"])
        figures = {"id": result["id"], "trainingSeconds": round(result["seconds"]["total"]), "promotions": promotions}
        return figures | course(result, folder / "store")

    def measure(self, bench: Bench) -> Row:
        folder = bench.work / self.name
        trained = once(folder / "trained.json", lambda: self.train(bench, folder))
        name = trained.pop("id")
        if trained["promotions"]:
            trained["conversation"] = export_adapter(bench, name, folder)["usage"]["conversation"]
        return {"model": SETTINGS[self.setting].model, "time": self.time} | trained

    def adapter_option(self, bench: Bench) -> list[str]:
        adapter = bench.work / self.name / "adapter"
        if not adapter.exists():
            raise SystemExit(f"error: the adapter {adapter} is missing; give --work the folder in which {self.name} ran")
        return ["--adapter", str(adapter)]

    def trained_model(self, bench: Bench, trained: Row) -> list[str]:
        """The options that name the model of an entry in the record; if no training was kept, that is the base itself."""
        if not trained["promotions"]:
            return ["--model", trained["model"]]
        return ["--model", trained["model"], *self.adapter_option(bench), "--conversation", trained["conversation"]]


class Rehearsal(Final):
    """A shorter final that reads only its validation rows, so that the plan of `improve` may still be changed."""

    @property
    def name(self) -> str:
        return f"{self.setting}-rehearsal"

    def tests(self) -> list[Test]:
        return [validation(name) for name in VALIDATED if TESTS[name] == TESTS[self.setting]]


class Replication(Final):
    """A final with a second seed."""

    @property
    def name(self) -> str:
        return f"{self.setting}-replication"

    def options(self, folder: Path) -> list[str]:
        return [*super().options(folder), "--seed", "2"]


class Cloning(Final):
    """The agent's control, which learns the bot's episodes for as long as the agent practises."""

    @property
    def name(self) -> str:
        return f"{self.setting}-cloning"

    def tests(self) -> list[Test]:
        return TESTS[self.setting]

    def train(self, bench: Bench, folder: Path) -> Row:
        file = task_file(folder, *demonstrated_goals())
        result = bench.run("run", "sft", "--task", file, *self.options(folder), cores=self.cores)
        return {"id": result["runID"], "trainingSeconds": round(result["seconds"]["total"]), "promotions": result["promotions"]}


@dataclass(frozen=True)
class FinalTest:
    """The answers of a final's model to one test. Each test has its own entry in the record, so that an interruption loses only one."""

    final: Final
    test: Test

    @property
    def setting(self) -> str:
        return self.final.setting

    @property
    def name(self) -> str:
        return f"{self.final.name}-{self.test.name}"

    @property
    def control(self) -> Control:
        return Control(SETTINGS[self.setting].model, self.test)

    def model(self, bench: Bench) -> list[str]:
        return self.final.trained_model(bench, required(self.final.name, by=self.name))

    def measure(self, bench: Bench) -> Row:
        verdicts = reading(bench, self.test, self.model(bench), bench.work / self.final.name, self.final.cores)
        entry = {"final": self.final.name, "test": self.test.name, "control": self.control.name, "verdicts": verdicts}
        if (rival := self.final.rival) and self.test in rival.tests():
            return entry | {"rival": FinalTest(rival, self.test).name}
        return entry


CLONING = Cloning("agent")
FINALS = [*(Final(setting, rival=CLONING if setting == CLONING.setting else None) for setting in SETTINGS), CLONING]
REHEARSALS = [Rehearsal(setting, time="1h") for setting in SETTINGS]
REPLICATIONS = [Replication(setting) for setting in SETTINGS]
FINAL_TESTS = [FinalTest(final, test) for final in [*FINALS, *REHEARSALS, *REPLICATIONS] for test in final.tests()]
CONTROLS = list({each.control.name: each.control for each in FINAL_TESTS}.values())
