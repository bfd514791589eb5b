"""Runs commands in a folder with the files of their job, and records the numbers of their results."""

import fcntl
import hashlib
import json
import re
import shlex
import shutil
import sqlite3
import statistics
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

from .card_jobs import CardJob
from .card_trials import CardTrial, Commands
from .jobs import Row, read_rows
from .measurement import machine
from .record import read_entries, write_entries
from .rephrasing import scores_of_users
from .serving import listening

# The fields of results that may quote rows or name paths.
UNRECORDED = {"episodes", "request", "folder", "model", "settings", "task"}
REFUSED_JUDGE = re.compile(r"accepts only (?P<accepted>\d+) of (?P<tried>\d+) answers")


@dataclass(frozen=True)
class Outcome:
    """The result of the last of some commands. Those with a time limit compare only on one processor."""

    job: str
    commands: list[str]
    processor: str
    seconds: int
    result: Row


class CommandError(Exception):
    """A command that ended with an error."""


def processor() -> str:
    return machine().rpartition(",")[0]


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:16]


@contextmanager
def locked(path: Path) -> Iterator[None]:
    with path.open("w", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


@dataclass(frozen=True)
class CardRunner:
    """Each command gets one core, so that several can run side by side."""

    program: str
    tasks: Path
    work: Path
    record: Path

    def outcomes(self) -> list[Outcome]:
        return [Outcome(**entry) for entry in read_entries(self.record)]

    def recorded(self, job: CardJob, commands: Commands, on: str | None = None) -> Outcome | None:
        """The outcome of these commands on a processor, by default on any."""
        matches = (each for each in self.outcomes() if (each.job, each.commands) == (job.name, list(commands)))
        return next((each for each in matches if on in (None, each.processor)), None)

    def missing(self, trials: list[CardTrial]) -> list[tuple[CardJob, Commands]]:
        """The commands that these trials still need on this processor; the plain methods come before their first system."""
        jobs = {trial.job.name: trial.job for trial in trials}
        wanted: list[tuple[str, Commands]] = []
        for trial in trials:
            own = self.recorded(trial.job, trial.commands)
            if own is None or own.processor == processor():
                wanted += [(trial.job.name, commands) for commands in (*trial.plain.values(), trial.commands)]
        return [(jobs[job], commands) for job, commands in dict.fromkeys(wanted) if not self.recorded(jobs[job], commands, processor())]

    def measure(self, job: CardJob, commands: Commands) -> Outcome:
        """Runs the commands, and records their outcome; the folder with their log is kept."""
        folder = self.new_folder(job, commands)
        began = time.monotonic()
        *earlier, result = [self.output(command, folder) for command in commands]
        seconds = round(time.monotonic() - began)
        numbers = stored_run(folder, result["runID"]) if commands[-1].startswith("run ") else without_texts(result)
        if "--critic last" in commands[-1]:
            numbers["criticRun"] = stored_run(folder, earlier[-1]["runID"])
        outcome = Outcome(job.name, list(commands), processor(), seconds, numbers)
        with locked(self.work / "record.lock"):
            outcomes = {(each.job, *each.commands, each.processor): each for each in [*self.outcomes(), outcome]}
            write_entries(self.record, [asdict(outcomes[key]) for key in sorted(outcomes)])
        return outcome

    def new_folder(self, job: CardJob, commands: Commands) -> Path:
        """A folder for these commands, with links to the files of their job."""
        files = self.prepared(job)
        folder = emptied(self.work / f"{job.name}-{digest(commands)}")
        for file in files.iterdir():
            if not file.name.startswith("."):
                (folder / file.name).symlink_to(file)
        return folder

    def prepared(self, job: CardJob) -> Path:
        """The folder with the files and models of a job."""
        folder = self.work / job.name
        self.work.mkdir(parents=True, exist_ok=True)
        with locked(self.work / f"{job.name}.lock"):
            if not (folder / ".prepared").exists():
                job.write(self.tasks, emptied(folder))
                for command in job.preparation:
                    self.output(command, folder)
                (folder / ".prepared").touch()
        return folder

    def output(self, command: str, folder: Path) -> Row:
        if command.startswith("serve "):
            with listening([self.program, *shlex.split(command), "--cores", "1"], folder) as address:
                return scores_of_users(address, read_rows(folder / "test.jsonl"))
        # `fit` never uses more than one core.
        cores = [] if command.startswith("fit ") else ["--cores", "1"]
        words = [self.program, *shlex.split(command), *cores, "--json"]
        log = folder / ".log"
        with log.open("a", encoding="utf-8") as errors:
            print(shlex.join(words), file=errors, flush=True)
            done = subprocess.run(words, cwd=folder, check=False, stdout=subprocess.PIPE, stderr=errors, text=True)
        if command.startswith("check ") and (refusal := REFUSED_JUDGE.search(log.read_text(encoding="utf-8"))):
            return {name: int(count) for name, count in refusal.groupdict().items()}
        if done.returncode != 0:
            raise CommandError(f"'autodidact {command}' ended with exit code {done.returncode}; see {log}")
        result: Row = json.loads(done.stdout)
        return result


def emptied(folder: Path) -> Path:
    if folder.exists():
        shutil.rmtree(folder)
    folder.mkdir()
    return folder


def without_texts(result: Row) -> Row:
    if "explanation" in result:
        # Its figures are about words of the rows.
        return {name: result["explanation"][name] for name in ("n", "conclusion")}
    return {name: value for name, value in result.items() if name not in UNRECORDED}


def stored_run(folder: Path, run: str) -> Row:
    """The numbers of a finished run; the store has the score of each problem, which `--json` does not print."""
    with closing(sqlite3.connect(f"{(folder / '.autodidact/runs.sqlite').as_uri()}?mode=ro", uri=True)) as store:
        key, summary, baseline = store.execute("select key, summary, baseline from run where id = ?", [run]).fetchone()
        generations = [json.loads(text) for (text,) in store.execute("select record from generation where run = ? order by number", [key])]
    tests = json.loads(summary)
    names = sorted({name for generation in generations for name in generation["metrics"]})
    return {
        "problems": digest([problem["problem"] for problem in tests["after"]["outcomes"]]),
        "before": scores(tests["before"]),
        "after": scores(tests["after"]),
        "heldOut": [round(statistics.mean(scores(each)), 3) for each in (json.loads(baseline), *(g["evaluation"] for g in generations))],
        "kept": [generation["decision"]["outcome"] == "promoted" for generation in generations],
        **{name: sum(generation[name] for generation in generations) for name in ("episodes", "correct", "tokensSampled", "tokensTrained")},
        "metrics": {name: mean_metric(generations, name) for name in names},
    }


def scores(evaluation: Row) -> list[float]:
    """The share of right responses to each problem; one without a verdict counts as wrong."""
    shares = [problem["correct"] / max(1, problem["judged"]) for problem in evaluation["outcomes"]]
    return [int(share) if share.is_integer() else round(share, 3) for share in shares]


def mean_metric(generations: list[Row], name: str) -> float:
    mean = statistics.mean(generation["metrics"][name] for generation in generations if name in generation["metrics"])
    return float(f"{mean:.3g}")
