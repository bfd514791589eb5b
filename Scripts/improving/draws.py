"""Measures the variants of a trial on the rows of one seed."""

import argparse
import hashlib
import shlex
import sys
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable
from pathlib import Path

from .arms import ARMS
from .jobs import STAGE, Row, executable, first_stage, read_rows, responses_in, write_rows
from .measurement import machine, saved_output
from .record import Entry, Record, digest
from .scoring import Statistics, statistics
from .trials import TRIAL_SETTINGS, TRIALS, VALIDATION_SHARE, split_variant

START = "start"
ACCURACY = "accuracy"
VARIANTS_AT_ONCE = 3
# The cheapest contestant that any task admits, for a variant that would be compared alone.
FILLER = "sft:generations=1,steps=1"


class Draw(ABC):
    """The rows of one seed, with the accuracies that the record has for them."""

    def __init__(self, name: str, seed: int, validates: bool, options: argparse.Namespace) -> None:
        self.trial = TRIALS[name]
        self.seed = seed
        self.options = options
        self.setting = TRIAL_SETTINGS[self.trial.setting]
        self.job = self.setting.job
        suffix = f"{seed}-validation" if validates else str(seed)
        self.name = f"{name}-{suffix}"
        self.validates = validates
        self.work: Path = options.work.resolve() / f"{self.trial.setting}-{suffix}"
        self.written_arms: set[str] = set()
        self.tasks = self.arm_folder(self.trial.arm)
        self.folder: Path = self.work / digest(self.job, self.tasks)
        self.conditions = f"{self.trial.budget}, rows {self.folder.name}"
        self.record = Record(options.record)

    def arm_folder(self, arm: str) -> Path:
        """The folder of tasks of an arm, which is written once; a trial that runs at the same time never sees a partial file."""
        folder = self.work / arm
        if arm in self.written_arms:
            return folder
        folder.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=self.work) as name:
            draft = Path(name)
            self.setting.write(arm, self.seed, self.options.tasks, draft, VALIDATION_SHARE if self.validates else 0)
            if len(read_rows(draft / self.job.test)) > self.job.test_rows:
                write_rows(draft / self.job.test, self.job.tested(draft))
            for file in draft.iterdir():
                file.replace(folder / file.name)
        self.written_arms.add(arm)
        return folder

    def measured(self) -> dict[str, Statistics]:
        return {side: entry.statistics[ACCURACY] for side, entry in self.record.sides(self.name, self.conditions).items()}

    def measure(self, variants: Iterable[str]) -> None:
        """Measures those of the variants that the record lacks."""
        measured = self.measured()
        if missing := [variant for variant in dict.fromkeys(variants) if variant not in measured]:
            self.measure_all(missing)

    def breakdown(self, scores: Statistics) -> str:
        """The words that follow the rows' description on a card, if the accuracy alone would mislead."""
        return ""

    @abstractmethod
    def measure_all(self, variants: list[str]) -> None:
        """Measures variants, and keeps their scores."""

    def autodidact(self, arguments: list[str]) -> Row:
        command = [self.options.program, *arguments, "--store", str(self.folder / "store"), "--json"]
        return saved_output(self.file(arguments, ".json"), command)

    def file(self, arguments: list[str], suffix: str) -> Path:
        """A file that belongs to a command with exactly these arguments."""
        self.folder.mkdir(exist_ok=True)
        return self.folder / (hashlib.sha256(shlex.join(arguments).encode()).hexdigest()[:16] + suffix)

    def task(self, arm: str) -> list[str]:
        """The options that name an arm's rows, and say how they are read."""
        folder = self.arm_folder(arm)
        files = ["--task", str(folder / self.job.train), "--test", str(folder / self.job.test)]
        return files + self.setting.options(folder)

    def start(self) -> str:
        """The model that has learned the given answers, or the base model if the trial begins with that."""
        if self.trial.first_steps == 0:
            return self.job.model
        return self.fine_tuned(self.job.model, self.task(self.trial.first_arm), self.trial.first_steps)

    def fine_tuned(self, model: str, task: list[str], steps: int) -> str:
        """The id of a run of `sft` with the settings of the first stage of `improve`."""
        settings = first_stage(steps)
        return str(self.autodidact(["run", "sft", "--model", model, *task, "--seed", str(self.seed), "--set", *settings])["runID"])

    def applied(self, model: str, options: list[str]) -> Statistics:
        """The scores of the responses of `apply` to the test rows."""
        rows = self.job.tested(self.tasks)
        asked = self.tasks / "questions.jsonl"
        write_rows(asked, self.job.questions(rows))
        return statistics(self.job, rows, self.responses(["apply", model, str(asked), *options]), self.tasks)[ACCURACY]

    def responses(self, arguments: list[str]) -> list[str]:
        answered = self.file(arguments, ".jsonl")
        self.autodidact([*arguments, "--output", str(answered)])
        return responses_in(answered)

    def keep(self, variant: str, scores: Statistics, seconds: float, method: str = "") -> None:
        if variant == START and self.measured().get(START, scores) != scores:
            sys.exit(f"error: the start of {self.name} answers otherwise than in {self.record.path}; name a new --record")
        self.record.keep(Entry(self.name, variant, self.conditions, machine(), method, round(seconds), {ACCURACY: scores}))


class ComparedDraw(Draw):
    """Variants that `autodidact compare` measures at equal tokens."""

    def measure_all(self, variants: list[str]) -> None:
        for arm in ARMS:
            missing = [variant for variant in variants if self.trial.arm_of(variant) == arm]
            while missing:
                # A comparison needs two contestants, so none is left over alone.
                count = len(missing) if len(missing) == VARIANTS_AT_ONCE + 1 else VARIANTS_AT_ONCE
                self.compare(missing[:count], arm)
                missing = missing[count:]

    def compare(self, variants: list[str], arm: str) -> None:
        contestants = variants if len(variants) > 1 else [*variants, FILLER]
        arguments = ["compare", *contestants, "--model", self.start(), *self.task(arm), "--tokens", str(self.trial.tokens)]
        arguments += ["--seed", str(self.seed)]
        result = self.autodidact(arguments)
        if result["failures"] or result["unjudged"]:
            self.file(arguments, ".json").unlink()
            sys.exit(f"error: {self.name} has {result['unjudged']} rows without a verdict, and these failures: {result['failures']}")
        standings = {START if standing["kind"] == "base" else standing["name"]: standing for standing in result["standings"]}
        for variant in [START, *variants]:
            standing = standings[variant]
            method = " ".join([f"{standing['tokens']} tokens", *standing["settings"]])
            self.keep(variant, [[int(is_right)] for is_right in standing["verdicts"]], standing["seconds"], method)


class SolvedDraw(Draw):
    """Solvers that answer with a program that checks or repairs queries."""

    def measure_all(self, variants: list[str]) -> None:
        database = str(self.job.database(self.tasks))
        for variant in variants:
            solver, settings = split_variant(variant, "solver.")
            options = ["--solver", solver]
            if solver in ("critic-search", "repair"):
                options += ["--check", str(executable(self.tasks / "check", "queries", "check", database))]
            if solver == "repair":
                options += ["--repairs", shlex.quote(str(executable(self.tasks / "repairs", "queries", "repairs", database)))]
            if settings:
                options += ["--set", *settings]
            start = self.start()
            began = time.monotonic()
            scores = self.applied(start, options)
            self.keep(variant, scores, time.monotonic() - began)


class RewardedDraw(Draw):
    """Recipes that learn two rewards, which `compare` does not take; each gets equally many responses."""

    def measure_all(self, variants: list[str]) -> None:
        reward = f"exact={executable(self.tasks / 'exact', 'fields', 'exact')}"
        for variant in variants:
            recipe, settings = split_variant(variant, "recipe.")
            arguments = ["run", recipe, "--model", self.start(), *self.task(self.trial.arm), "--reward", reward]
            began = time.monotonic()
            run = self.autodidact([*arguments, "--seed", str(self.seed), "--set", *STAGE, *settings])["runID"]
            seconds = time.monotonic() - began
            self.keep(variant, self.applied(run, []), seconds)
