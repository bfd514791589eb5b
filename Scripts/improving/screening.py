"""Runs a trial: once on validation rows, and for its promising candidates with three seeds on the test rows."""
# mypy: disable-error-code="import-not-found"

import argparse
import hashlib
import json
import shlex
import sys
import time
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import numpy as np

from .arms import SETTINGS, TAUGHT
from .jobs import Row, read_rows, write_rows
from .measurement import machine, saved_output
from .record import Entry, Record, digest
from .scoring import Statistics, lead, statistics, value
from .trials import CONFIRMING_SEEDS, PROMISING_LEAD, TRIALS

START = "start"
ACCURACY = "accuracy"
# The first stage of `improve` on geography, without a clock or a gate.
FIRST_STAGE = """adapter.rank=16 adapter.alpha=32 precision=fastest training.sharesPrefixes=true generations=1 gate.enabled=false
retention.tasks= evaluation.problems=16 evaluation.sealedProblems=0 evaluation.samplesPerProblem=1 recipe.learningRate=0.002
recipe.sequencesPerStep=8 recipe.steps=60""".split()
VARIANTS_AT_ONCE = 3


class Draw:
    """The rows of one seed, with the accuracies that the record has for them."""

    def __init__(self, name: str, seed: int, validates: bool, options: argparse.Namespace) -> None:
        self.trial = TRIALS[name]
        self.seed = seed
        self.options = options
        self.job = SETTINGS[self.trial.setting].job
        suffix = f"{seed}-validation" if validates else str(seed)
        self.name = f"{name}-{suffix}"
        self.tasks: Path = options.work.resolve() / f"{self.trial.setting}-{suffix}"
        SETTINGS[self.trial.setting].write(TAUGHT, seed, options.tasks, self.tasks, self.trial.validation_share if validates else 0)
        self.folder: Path = self.tasks / digest(self.job, self.tasks)
        self.conditions = f"{self.trial.budget}, rows {self.folder.name}"
        self.record = Record(options.record)

    def measured(self) -> dict[str, Statistics]:
        return {side: entry.statistics[ACCURACY] for side, entry in self.record.sides(self.name, self.conditions).items()}

    def measure(self, variants: Iterable[str]) -> None:
        """Measures those of the variants that the record lacks."""
        measured = self.measured()
        missing = [variant for variant in dict.fromkeys(variants) if variant not in measured]
        if self.trial.tokens == 0:
            for variant in missing:
                self.solve(variant)
            return
        while missing:
            # A comparison needs two contestants, so none is left over alone.
            count = len(missing) if len(missing) == VARIANTS_AT_ONCE + 1 else VARIANTS_AT_ONCE
            self.train(missing[:count])
            missing = missing[count:]

    def autodidact(self, arguments: list[str]) -> Row:
        command = [self.options.program, *arguments, "--store", str(self.folder / "store"), "--json"]
        return saved_output(self.file(arguments, ".json"), command)

    def file(self, arguments: list[str], suffix: str) -> Path:
        """A file that belongs to a command with exactly these arguments."""
        return self.folder / (hashlib.sha256(shlex.join(arguments).encode()).hexdigest()[:16] + suffix)

    def task(self) -> list[str]:
        database = ["--database", str(self.job.database(self.tasks))] if self.job.has_database else []
        return ["--task", str(self.tasks / self.job.train), "--test", str(self.tasks / self.job.test), *database]

    def start(self) -> str:
        """The id of the run that has learned the given answers."""
        arguments = ["run", "sft", "--model", self.job.model, *self.task(), "--seed", str(self.seed), "--set", *FIRST_STAGE]
        return str(self.autodidact(arguments)["runID"])

    def keep(self, variant: str, scores: Statistics, seconds: float, method: str = "") -> None:
        if variant == START and self.measured().get(START, scores) != scores:
            sys.exit(f"error: the start of {self.name} answers otherwise than in {self.record.path}; name a new --record")
        self.record.keep(Entry(self.name, variant, self.conditions, machine(), method, round(seconds), {ACCURACY: scores}))

    def train(self, variants: list[str]) -> None:
        contestants = variants if len(variants) > 1 else [*variants, "direct"]
        arguments = ["compare", *contestants, "--model", self.start(), *self.task(), "--tokens", str(self.trial.tokens)]
        result = self.autodidact([*arguments, "--seed", str(self.seed)])
        if result["failures"] or result["unjudged"]:
            sys.exit(f"error: {self.name} has {result['unjudged']} rows without a verdict, and these failures: {result['failures']}")
        standings = {START if standing["kind"] == "base" else standing["name"]: standing for standing in result["standings"]}
        for variant in [START, *variants]:
            standing = standings[variant]
            method = " ".join([f"{standing['tokens']} tokens", *standing["settings"]])
            self.keep(variant, [[int(is_right)] for is_right in standing["verdicts"]], standing["seconds"], method)

    def solve(self, variant: str) -> None:
        solver, _, settings = variant.partition(":")
        rows = self.job.tested(self.tasks)
        asked = self.tasks / "questions.jsonl"
        write_rows(asked, self.job.questions(rows))
        arguments = ["apply", self.start(), str(asked), "--solver", solver]
        if solver in ("critic-search", "repair"):
            arguments += ["--check", str(self.helper("check"))]
        if solver == "repair":
            arguments += ["--repairs", shlex.quote(str(self.helper("repairs")))]
        if settings:
            arguments += ["--set", *(f"solver.{setting}" for setting in settings.split(","))]
        answered = self.file(arguments, ".jsonl")
        began = time.monotonic()
        self.autodidact([*arguments, "--output", str(answered)])
        seconds = time.monotonic() - began
        responses = [row["response"] or "" for row in read_rows(answered)]
        self.keep(variant, statistics(self.job, rows, responses, self.tasks)[ACCURACY], seconds)

    def helper(self, role: str) -> Path:
        """An executable that checks or repairs queries for the database."""
        words = [sys.executable, "-B", "-m", "improving.queries", role, str(self.job.database(self.tasks))]
        path = self.tasks / role
        path.write_text(f"#!/bin/sh\ncd {shlex.quote(str(Path(__file__).parents[1]))} && exec {shlex.join(words)}\n", encoding="utf-8")
        path.chmod(0o755)
        return path


@dataclass(frozen=True)
class Rival:
    """A method, its accuracy, and the candidate's lead over it with the ends of its interval; all are in points."""

    name: str
    accuracy: float
    lead: float
    low: float
    high: float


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
        self.validation = Draw(name, 1, True, options)
        self.tests = [Draw(name, seed, False, options) for seed in CONFIRMING_SEEDS]

    def best(self, variants: Iterable[str]) -> str:
        measured = self.validation.measured()
        return max(variants, key=lambda variant: value(ACCURACY, measured[variant]))

    def candidates(self) -> dict[str, list[str]]:
        """The variants of each candidate, once the baselines have been tuned."""
        tuned = {}
        for method in {variant.partition(":")[0] for variant in self.trial.baseline}:
            tuned[method] = self.best(variant for variant in self.trial.baseline if variant.startswith(f"{method}:")).partition(":")[2]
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

    def confirm(self) -> None:
        promising = [
            variant
            for system, variants in self.chosen().items()
            if self.figure(system, variants, [self.validation]).baseline.lead >= PROMISING_LEAD
            for variant in variants
        ]
        for draw in self.tests:
            draw.measure(promising)

    def figures(self) -> list[Figure]:
        """The figure of each screened candidate: on the test rows if all seeds have been measured."""
        figures = []
        for system, variants in self.chosen().items():
            is_confirmed = all(draw.measured().keys() >= set(variants) for draw in self.tests)
            figures.append(self.figure(system, variants, self.tests if is_confirmed else [self.validation]))
        return figures

    def figure(self, system: str, variants: list[str], draws: list[Draw]) -> Figure:
        """The means over the seeds; the intervals resample rows, and keep the seeds fixed."""
        measured = [draw.measured() for draw in draws]
        means: dict[str, Any] = {variant: np.mean([scores[variant] for scores in measured], axis=0) for variant in variants}
        own, baseline, plain = variants

        def rival(variant: str) -> Rival:
            points = [value(ACCURACY, means[variant]), *lead(ACCURACY, means[own], means[variant])]
            return Rival(variant.partition(":")[0], *(round(float(number), 1) for number in points))

        return Figure(
            system=system,
            variant=own,
            model=self.validation.job.model.rpartition("/")[2],
            data=self.trial.data,
            cost=f"{self.trial.budget}; {self.trial.caveat}",
            split="validation" if draws == [self.validation] else "test",
            n=len(means[own]),
            seeds=len(draws),
            accuracy=round(value(ACCURACY, means[own]), 1),
            baseline=rival(baseline),
            plain=rival(plain),
        )


def table(figures: list[Figure]) -> str:
    lines = ["| system | rows | seeds | accuracy | lead over its tuned baseline | over the best plain method |"]
    lines.append("|---|---|--:|--:|---|---|")
    for figure in figures:
        leads = [f"{each.lead:+.1f} [{each.low:.1f}, {each.high:.1f}], `{each.name}`" for each in (figure.baseline, figure.plain)]
        cells = [f"`{figure.system}`", f"{figure.n}, {figure.split}", str(figure.seeds), f"{figure.accuracy:.1f}", *leads]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)


def card_file(figures: list[Figure]) -> str:
    return json.dumps([asdict(figure) for figure in figures], indent=1) + "\n"
