"""Runs the arms of the self-teaching benchmark, and states the share of the gap that self-teaching closes."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
import os
import random
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from statistics import fmean
from typing import Any

import numpy as np

from .arms import ALL, GIVEN, SETTINGS, TAUGHT, TUNED, UNSOLVED, agent_command
from .jobs import FIRST_STAGE_BATCH, JOBS, VALIDATION_SHARE, Row, first_stage, read_rows
from .measurement import Measurement
from .picture import Bars, picture
from .record import OURS, RECORDS, Entry
from .scoring import interval, statistics, value
from .serving import served

EPISODES_AT_ONCE = 16
# The arm `tuned` chooses among these numbers of epochs, on so many validation rows.
EPOCHS = (3, 6, 12, 24)
TUNING_ROWS = 200
ONE_CORE = ("--cores", "1")
# The settings in the README's bar chart, with their captions.
PICTURED = {
    "sums": ("Word problems", "60 equations given"),
    "geography": ("Questions in SQL", "100 queries given"),
    "banking": ("77 kinds of request", "10 labels of each given"),
}
HEADER = """| setting | measure | n | given | tuned | self-teaching | all answers | gain, 95 % interval | gain by seed | gap closed |
|---|---|--:|--:|--:|--:|--:|---|---|--:|"""


class ArmMeasurement(Measurement):
    """One run of `improve` on the rows of an arm."""

    def __init__(self, setting: str, arm: str, seed: int, options: argparse.Namespace) -> None:
        self.changes: list[str] = sorted(options.set) if arm == TAUGHT else []
        model = [Path(options.model).name] if options.model else []
        name = "-".join([setting, arm, str(seed), *model, *(["validation"] if options.validation else []), *self.changes])
        tasks = options.work / name / "rows"
        SETTINGS[setting].write(arm, seed, options.tasks, tasks, VALIDATION_SHARE if options.validation else 0)
        job = replace(SETTINGS[setting].job, minutes=options.minutes)
        super().__init__(name, job, argparse.Namespace(**vars(options) | {"tasks": tasks, "only": OURS}))
        self.setting = SETTINGS[setting]
        self.seed = seed
        self.agent = agent_command(job.database(tasks))

    def check_options(self) -> list[str]:
        return self.setting.options(self.tasks)

    def arguments(self) -> list[str]:
        changes = ["--set", *self.changes] if self.changes else []
        model = ["--model", self.options.model] if self.options.model else []
        return [*super().arguments(), "--seed", str(self.seed), *model, *changes]

    def responses(self, model: str) -> list[str]:
        """An agent's responses are its last words when it uses the served model."""
        if self.job.kind != "goals":
            return super().responses(model)
        with served(self.options.program, self.folder / OURS / "store", "analyst") as address, ThreadPoolExecutor(EPISODES_AT_ONCE) as pool:
            variables = os.environ | {"OPENAI_BASE_URL": f"http://{address}/v1", "OPENAI_API_KEY": "none"}

            def play(row: Row) -> str:
                return subprocess.run(
                    self.agent, input=json.dumps(row), env=variables, check=True, stdout=subprocess.PIPE, text=True
                ).stdout

            return list(pool.map(play, self.job.questions(self.rows)))


class TunedMeasurement(ArmMeasurement):
    """Fine-tunes on all given answers for several numbers of epochs, and tests the model that is best on the validation rows.

    It learns from the file of the arm `taught`, whose held-out rows are among those without an answer. No clock limits it.
    """

    def fine_tuned(self, epochs: int) -> Row:
        settings = first_stage(epochs * self.setting.given // FIRST_STAGE_BATCH)
        rows = ["--task", str(self.tasks / self.job.train), "--test", str(self.tasks / self.job.test), *self.check_options()]
        model = ["--model", self.options.model or self.job.model, "--seed", str(self.seed), *ONE_CORE]
        return self.autodidact(f"{OURS}/sft-{epochs}", ["run", "sft", *rows, *model, "--set", *settings])

    def accuracy(self, run: str, rows: list[Row]) -> float:
        responses = self.applied(run, rows, f"validation-{run}", *ONE_CORE)
        return value("accuracy", statistics(self.job, rows, responses, self.tasks)["accuracy"])

    def run(self) -> None:
        if not self.begins(OURS):
            return
        rows = random.Random(1).sample(read_rows(self.tasks / UNSOLVED), TUNING_ROWS)
        runs = {f"{epochs} epochs": self.fine_tuned(epochs) for epochs in EPOCHS}
        validation = {length: self.accuracy(run["runID"], rows) for length, run in runs.items()}
        best = max(validation, key=lambda length: validation[length])
        responses = self.applied(runs[best]["runID"], self.rows, "test", *ONE_CORE)
        self.keep(OURS, f"sft, {best}", runs[best]["seconds"]["train"], responses, validation)


def measurement(setting: str, arm: str, seed: int, options: argparse.Namespace) -> Measurement:
    """The run of an arm; with all answers, and the same time, model and test rows, it is a recorded one of `bench-improve`."""
    if arm != TAUGHT:
        # These arms learn only given answers, so a checked setting takes them from its plain setting.
        setting = setting.removesuffix("-checked")
    job = JOBS.get(setting)
    if arm == ALL and job is not None and job.minutes == options.minutes and not options.validation and not options.model:
        shared = {"only": OURS, "record": RECORDS / "ceilings.json"}
        return Measurement(setting, job, argparse.Namespace(**vars(options) | shared))
    return (TunedMeasurement if arm == TUNED else ArmMeasurement)(setting, arm, seed, options)


def paired_seeds(entries: dict[tuple[str, int], Entry]) -> list[int]:
    return sorted(seed for arm, seed in entries if arm == GIVEN and (TAUGHT, seed) in entries)


def control_scores(entries: dict[tuple[str, int], Entry], measure: str) -> dict[str, float]:
    """The mean score of each arm without self-teaching that has all the paired seeds."""
    seeds = paired_seeds(entries)
    arms = [arm for arm in (GIVEN, TUNED) if all((arm, seed) in entries for seed in seeds)]
    return {arm: fmean(value(measure, entries[arm, seed].statistics[measure]) for seed in seeds) for arm in arms}


def table_line(setting: str, entries: dict[tuple[str, int], Entry]) -> str:
    """The means over the paired seeds, and the gain over the stronger control; the interval resamples test rows, and not the seeds."""
    seeds = paired_seeds(entries)
    if not seeds:
        return f"| `{setting}` | not measured | | | | | | | | |"
    measure = next(iter(entries[GIVEN, seeds[0]].statistics))
    tables = {key: np.asarray(entry.statistics[measure]) for key, entry in entries.items()}
    every_row = np.arange(len(tables[GIVEN, seeds[0]]))

    def scores(arm: str, rows: Any) -> Any:
        return np.array([value(measure, tables[arm, seed][rows]) for seed in seeds])

    controls = control_scores(entries, measure)
    control = max(controls, key=lambda arm: controls[arm])
    given = scores(control, every_row)
    taught = scores(TAUGHT, every_row)
    gains = taught - given
    low, high = interval(len(every_row), lambda rows: float((scores(TAUGHT, rows) - scores(control, rows)).mean()))
    ceiling = value(measure, entries[ALL, 1].statistics[measure]) if (ALL, 1) in entries else None
    cells = [f"`{setting}`", measure, str(len(every_row))]
    cells += [f"{controls[arm]:.1f}" if arm in controls else "–" for arm in (GIVEN, TUNED)]
    cells.append(f"{taught.mean():.1f}")
    cells.append("–" if ceiling is None else f"{ceiling:.1f}")
    cells.append(f"{gains.mean():+.1f} [{low:.1f}, {high:.1f}]")
    cells.append(", ".join(f"{gain:+.1f}" for gain in gains))
    cells.append("–" if ceiling is None or ceiling <= given.mean() else f"{100 * gains.mean() / (ceiling - given.mean()):.0f} %")
    return "| " + " | ".join(cells) + " |"


def recorded(measurements: dict[tuple[str, str, int], Measurement]) -> dict[str, dict[tuple[str, int], Entry]]:
    """The finished runs of each setting, by arm and seed."""
    settings: dict[str, dict[tuple[str, int], Entry]] = {setting: {} for setting, _, _ in measurements}
    for (setting, arm, seed), each in measurements.items():
        if entry := each.sides().get(OURS):
            settings[setting][arm, seed] = entry
    return settings


def table(measurements: dict[tuple[str, str, int], Measurement]) -> str:
    """The Markdown table of the runs of each setting, arm and seed."""
    return "\n".join([HEADER, *(table_line(setting, entries) for setting, entries in recorded(measurements).items())])


def drawing(measurements: dict[tuple[str, str, int], Measurement]) -> str:
    """The picture of the mean accuracies in the table, for those of its settings that have all arms."""
    settings = recorded(measurements)
    groups = []
    for setting, (title, subtitle) in PICTURED.items():
        entries = settings.get(setting, {})
        seeds = paired_seeds(entries)
        if seeds and (ALL, 1) in entries:
            accuracy = {key: value("accuracy", entry.statistics["accuracy"]) for key, entry in entries.items()}
            given = max(control_scores(entries, "accuracy").values())
            taught = fmean(accuracy[TAUGHT, seed] for seed in seeds)
            groups.append(Bars(title, subtitle, (given, taught, accuracy[ALL, 1])))
    return picture(groups)
