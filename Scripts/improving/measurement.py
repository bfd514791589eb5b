"""Runs the sides of one job, and records their scores."""

import argparse
import json
import os
import platform
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from .jobs import Job, Row, responses_in, write_rows
from .record import OURS, Entry, Record, conditions
from .scoring import lead, statistics, value


def machine() -> str:
    if sys.platform != "linux":
        return f"{platform.processor()}, {os.cpu_count()} cores"
    name = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    return f"{name[1] if name else platform.machine()}, {len(os.sched_getaffinity(0))} cores"


def saved_output(saved: Path, command: list[str]) -> Row:
    """The JSON object with which a command's output ends; the command runs only if the file `saved` does not have it yet."""
    if not saved.exists():
        saved.parent.mkdir(parents=True, exist_ok=True)
        output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        saved.write_text(output[output.rfind("\n{") + 1 :], encoding="utf-8")
    result: Row = json.loads(saved.read_text(encoding="utf-8"))
    return result


class Measurement:
    """Runs one job. A side that is in the record is not repeated, nor is a step that has left its result in the job's folder."""

    def __init__(self, name: str, job: Job, options: argparse.Namespace) -> None:
        self.name = name
        self.job = job
        self.options = options
        self.tasks: Path = options.tasks.resolve()
        self.rows = job.tested(self.tasks)
        self.record = Record(options.record)
        self.conditions = conditions(job, self.tasks)
        self.folder: Path = options.work.resolve() / name / re.sub(r"\W+", "-", self.conditions)

    def sides(self) -> dict[str, Entry]:
        return self.record.sides(self.name, self.conditions)

    def begins(self, side: str) -> bool:
        """Whether a side is to be measured now; with --again its earlier steps are removed."""
        if self.options.only not in (None, side) or (side in self.sides() and not self.options.again):
            return False
        if self.options.again and (self.folder / side).exists():
            shutil.rmtree(self.folder / side)
        return True

    def keep(self, side: str, method: str, seconds: float, responses: list[str], validation: dict[str, float] | None = None) -> None:
        scores = statistics(self.job, self.rows, responses, self.tasks)
        self.record.keep(Entry(self.name, side, self.conditions, machine(), method, round(seconds), scores, validation or {}))

    def step(self, name: str, command: list[str]) -> Row:
        return saved_output(self.folder / f"{name}.json", command)

    def autodidact(self, name: str, arguments: list[str]) -> Row:
        return self.step(name, [self.options.program, *arguments, "--store", str(self.folder / OURS / "store"), "--json"])

    def check_options(self) -> list[str]:
        """The options with which `improve` can check responses."""
        return ["--database", str(self.job.database(self.tasks))] if self.job.kind == "queries" else []

    def arguments(self) -> list[str]:
        job = self.job
        arguments = ["improve", str(self.tasks / job.train), "--test", str(self.tasks / job.test), "--time", f"{60 * job.minutes:.0f}s"]
        arguments += self.check_options()
        # A named language model has no encoder as its rival.
        if job.reference != "peer":
            arguments += ["--model", job.model]
        return arguments

    def improved(self) -> Row:
        return self.autodidact(f"{OURS}/improve", self.arguments())

    def applied(self, model: str, rows: list[Row], name: str, *options: str) -> list[str]:
        """The responses of `apply` to some rows, which it gets without their answers; they are kept under this name."""
        asked = self.folder / OURS / "asked.jsonl"
        answered = self.folder / OURS / f"{name}.jsonl"
        write_rows(asked, self.job.questions(rows))
        self.autodidact(f"{OURS}/apply-{name}", ["apply", model, str(asked), "--output", str(answered), *options])
        return responses_in(answered)

    def responses(self, model: str) -> list[str]:
        """The responses to the test rows."""
        return self.applied(model, self.rows, model)

    def run(self) -> None:
        if self.begins(OURS):
            result = self.improved()
            if self.job.reference == "baselines":
                self.print_baselines(result)
            else:
                self.keep(OURS, result.get("winner") or "language model", result["seconds"]["total"], self.responses(result["id"]))
            if self.job.reference == "given answers":
                rounds = [stage for stage in result["stages"] if stage["recipe"] == "sft" and stage["isPromoted"]] or result["stages"][:1]
                seconds = sum(stage["seconds"] for stage in rounds)
                self.keep("first stage", "its first stage", seconds, self.responses(rounds[-1]["runID"]))
        if self.job.reference == "peer" and self.begins("peer"):
            self.run_peer()
        if self.job.reference == "given answers" and self.begins("peer"):
            self.lengthen_first_stage(self.improved()["stages"])

    def rows_per_second(self, model: str) -> float:
        """The pace of `apply` on one core, without the time that it takes for a single row."""
        asked, answered = self.folder / OURS / "timed.jsonl", self.folder / OURS / "timed-answers.jsonl"
        command = [self.options.program, "apply", model, str(asked), "--output", str(answered), "--cores", "1"]
        seconds = []
        for rows in (self.rows[:1], self.rows):
            write_rows(asked, self.job.questions(rows))
            answered.unlink(missing_ok=True)
            began = time.perf_counter()
            subprocess.run([*command, "--store", str(self.folder / OURS / "store")], check=True, stdout=subprocess.DEVNULL)
            seconds.append(time.perf_counter() - began)
        return (len(self.rows) - 1) / (seconds[1] - seconds[0])

    def compare_preferences(self) -> None:
        """Prints the primary measure and the pace of the winners of both values of --prefer; the record stays as it is."""
        if self.options.again and (self.folder / OURS).exists():
            shutil.rmtree(self.folder / OURS)
        results = {"accuracy": self.improved(), "speed": self.autodidact(f"{OURS}/improve-speed", [*self.arguments(), "--prefer", "speed"])}
        scores = {name: statistics(self.job, self.rows, self.responses(result["id"]), self.tasks) for name, result in results.items()}
        measure = next(iter(scores["accuracy"]))
        print(f"| `{self.name}`, --prefer | winner | {measure}, n = {len(self.rows)} | rows a second on a core |\n|---|---|--:|--:|")
        for name, result in results.items():
            score, pace = value(measure, scores[name][measure]), self.rows_per_second(result["id"])
            print(f"| {name} | {result.get('winner') or 'language model'} | {score:.1f} | {pace:.0f} |")
        difference = "{:+.1f} [{:.1f}, {:.1f}]".format(*lead(measure, scores["speed"][measure], scores["accuracy"][measure]))
        print(f"\nLead of speed, with its 95 % interval: {difference}. Measured on: {machine()}.\n", flush=True)

    def run_peer(self) -> None:
        script = [str(self.options.peer)] if self.options.peer else ["-m", "improving.peer"]
        python = ["env", f"TASKS={self.tasks}", f"PYTHONPATH={Path(__file__).resolve().parent.parent}", sys.executable]
        arguments = [self.name, str(60 * self.job.minutes), "--precision", self.options.precision, "--test-rows", str(len(self.rows))]
        peer = self.step("peer/result", python + script + arguments)
        if missing := {"method", "seconds", "responses"} - peer.keys():
            sys.exit(f"error: the output of {script[-1]} lacks {', '.join(sorted(missing))}; add them, and repeat with --only peer --again")
        self.keep("peer", peer["method"], peer["seconds"], peer["responses"], peer.get("validation"))

    def lengthen_first_stage(self, stages: list[Row]) -> None:
        """Trains on the given answers alone, for the time of all stages."""
        seconds = sum(stage["seconds"] for stage in stages)
        factor = seconds / stages[0]["seconds"]
        arguments = []
        for word in shlex.split(stages[0]["command"])[1:]:
            key, _, value = word.partition("=")
            is_count = key in ("recipe.steps", "recipe.decaySteps", "recipe.stopAfter")
            arguments.append(f"{key}={round(factor * int(value))}" if is_count else word)
        run = self.autodidact(f"peer/after-{stages[0]['runID']}", arguments)["runID"]
        self.keep("peer", "given answers alone, planned time", seconds, self.responses(run))

    def print_baselines(self, result: Row) -> None:
        """Prints the figures of the improvement's own final test."""

        def points(estimate: Row | None) -> str:
            return "{:.1f} [{:.1f}, {:.1f}]".format(*(100 * estimate[key] for key in ("value", "low", "high"))) if estimate else ""

        print(f"| `{self.name}`, {result['seconds']['total']:.0f} s | accuracy | n | lead of `improve` |\n|---|---|---|---|")
        for score in [result["after"], result["before"], *result["baselines"]]:
            print(f"| {score['name']} | {points(score['accuracy'])} | {score['n']} | {points(score.get('difference'))} |")
        print(flush=True)


def run_all(measurements: Iterable[Measurement], run: Callable[[Measurement], None] = lambda each: each.run()) -> list[str]:
    """Runs each measurement even if an earlier one fails, and returns the error messages."""
    failures = []
    for measurement in measurements:
        try:
            run(measurement)
        except subprocess.CalledProcessError as error:
            failures.append(f"error: {shlex.join(error.cmd)} ended with exit code {error.returncode}")
    return failures
