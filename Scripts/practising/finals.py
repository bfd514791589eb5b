"""The final experiments. A clock limits them, so they need two idle cores."""

import json
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row, read_rows, write_rows

from .experiments import Bench
from .settings import SETTINGS, VALIDATED, demonstrated_goals
from .tests import TESTS, Test, validation


def once(saved: Path, work: Callable[[], Row]) -> Row:
    """The result of some work, which is done only if the file `saved` does not have it yet."""
    if not saved.exists():
        saved.parent.mkdir(parents=True, exist_ok=True)
        saved.write_text(json.dumps(work()), encoding="utf-8")
    result: Row = json.loads(saved.read_text(encoding="utf-8"))
    return result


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


def answers(bench: Bench, test: Test, rows: list[Row], model: list[str], folder: Path, cores: int) -> Row:
    """A model's greedy responses to a test with their verdicts, by prompt, and the number of those that were cut off."""

    def evaluate() -> Row:
        asked, responses = folder / f"{test.name}.jsonl", folder / f"{test.name}.responses.jsonl"
        write_rows(asked, rows)
        responses.unlink(missing_ok=True)
        limits = ["--problems", str(len(rows)), "--maximum-tokens", str(test.maximum_tokens), "--precision", "fastest"]
        result = bench.run("eval", "--test", asked, "--responses", responses, *model, *test.check, *limits, cores=cores)
        return {"cutOff": result.get("cutOff", 0), "responses": {row["prompt"].strip(): row for row in read_rows(responses)}}

    return once(folder / f"{test.name}.json", evaluate)


def base_answers(bench: Bench, test: Test, rows: list[Row], model: str, cores: int) -> Row:
    """The answers of an untrained model. All experiments share them, so that it reads each test once."""
    return answers(bench, test, rows, ["--model", model], bench.work / "bases" / Path(model).name, cores)


def verdicts(test: Test, rows: list[Row], side: Row) -> Row:
    """The verdicts on a model's answers, in the order of the prompts."""
    responses = [response for _, response in sorted(side["responses"].items())]
    figures = {
        "right": "".join(str(int(response["label"] is True)) for response in responses),
        "cutOff": side["cutOff"],
        "unscorable": sum(response["label"] is None for response in responses),
        "characters": round(sum(len(response["completion"]) for response in responses) / len(responses)),
    }
    if has_content := test.has_content:
        asked = {row["prompt"].strip(): row for row in rows}
        # A response on which the check has failed would make the check of content fail too.
        content = (
            each["label"] is not None and (each["label"] or has_content(each["completion"], asked[each["prompt"].strip()]))
            for each in responses
        )
        figures["content"] = "".join(str(int(verdict)) for verdict in content)
    return figures


def paired(test: Test, rows: list[Row], base: Row, result: Row) -> Row:
    """The verdicts of both models."""
    if base["responses"].keys() != result["responses"].keys():
        raise ValueError(f"the saved responses of the base to {test.name} belong to other rows than those of the result")
    return {"rows": len(rows), "base": verdicts(test, rows, base), "result": verdicts(test, rows, result)}


@dataclass(frozen=True)
class Final:
    """One `improve` of a setting, and then its result beside the base on each test. No finished step is ever repeated."""

    setting: str
    time: str = "2h"
    cores: int = 2

    @property
    def name(self) -> str:
        return f"{self.setting}-final"

    def tests(self) -> list[Test]:
        # Two settings with the same tests practise the same job.
        return TESTS[self.setting] + [validation(name) for name in VALIDATED if TESTS[name] != TESTS[self.setting]]

    def test_rows(self, bench: Bench) -> dict[Test, list[Row]]:
        return {test: test.make(bench.data) for test in self.tests()}

    def options(self, folder: Path) -> list[str]:
        setting = SETTINGS[self.setting]
        return [*setting.check, "--model", setting.model, "--time", self.time, "--store", str(folder / "store")]

    def train(self, bench: Bench, folder: Path) -> Row:
        """Trains the model, and returns its `id` in the store beside figures for the record."""
        train, held_out = SETTINGS[self.setting].make(bench.data)
        file = task_file(folder, train, held_out)
        result = bench.run("improve", file, *self.options(folder), cores=self.cores)
        stages = [{key: stage[key] for key in ("recipe", "isPromoted", "n", "before", "after", "seconds")} for stage in result["stages"]]
        promotions = sum(stage["isPromoted"] for stage in stages)
        return {"id": result["id"], "trainingSeconds": round(result["seconds"]["total"]), "promotions": promotions, "stages": stages}

    def measure(self, bench: Bench) -> Row:
        folder, base = bench.work / self.name, SETTINGS[self.setting].model
        trained = once(folder / "trained.json", lambda: self.train(bench, folder))
        name, adapted = trained.pop("id"), []
        if trained["promotions"]:
            usage = once(folder / "exported.json", lambda: export_adapter(bench, name, folder))["usage"]
            adapted = ["--model", base, "--adapter", str(folder / "adapter"), "--conversation", usage["conversation"]]
        tests = {}
        for test, rows in self.test_rows(bench).items():
            print(f"== {self.name}: {test.name}", file=sys.stderr)
            before = base_answers(bench, test, rows, base, self.cores)
            # If no training was kept, the result is the base itself.
            after = answers(bench, test, rows, adapted, folder, self.cores) if adapted else before
            tests[test.name] = paired(test, rows, before, after)
        return {"model": base, "time": self.time} | trained | {"tests": tests}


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


FINALS = [*(Final(setting) for setting in SETTINGS), Cloning("agent")]
