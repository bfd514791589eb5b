"""The settings of the self-teaching benchmark, and the rows that each of their arms gets."""

import json
import random
import shlex
import sqlite3
import subprocess
import sys
import tempfile
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from .jobs import JOBS, Job, Row, executable, grouped, read_rows, write_rows

GIVEN = "given"
TAUGHT = "taught"
ALL = "all"
ARMS = (GIVEN, TAUGHT, ALL)
# An arm without `improve`: fine-tuning on all given answers, for the number of epochs that is best on validation rows.
TUNED = "tuned"
AGENT = Path(__file__).resolve().parents[2] / "Examples/DatabaseAgent"
VALIDATION_ROWS = 1000
# The file from which the arm `tuned` draws its validation rows. It is for scoring alone, and has the hidden answers.
UNSOLVED = "unsolved.jsonl"


@dataclass(frozen=True)
class Setting:
    """A job of which only `given` rows keep their answer, or that many for each label."""

    job: Job
    given: int

    def write(self, arm: str, seed: int, tasks: Path, folder: Path, validation_share: float) -> None:
        """Makes a folder of tasks for one arm; unless it is 0, this share of the training file replaces the test file."""
        train = self.job.learnable(tasks)
        if validation_share:
            train, test = self.job.split(train, VALIDATION_ROWS, validation_share)
            if self.job.kind == "text":
                test = [group[0] | {"references": [row[self.job.answer] for row in group]} for group in grouped(test, self.job.inputs[0])]
        else:
            test = read_rows(tasks / self.job.test)
        folder.mkdir(parents=True, exist_ok=True)
        database = self.job.database(tasks)
        if self.job.has_database:
            self.job.database(folder).write_bytes(database.read_bytes())
        if self.job.kind == "goals":
            train = goals(train, database)
            test = self.test_goals(goals(test, database), database)
        train, test = self.prepared(train, database), self.prepared(test, database)
        given, others = self.drawn(train, random.Random(seed), database)
        write_rows(folder / self.job.train, {GIVEN: given, TAUGHT: given + others, TUNED: given + others, ALL: train}[arm])
        write_rows(folder / self.job.test, test)
        if arm == TUNED:
            known = {row["question"] for row in given}
            write_rows(folder / UNSOLVED, [row for row in train if row["question"] not in known])

    @property
    def has_tuned_arm(self) -> bool:
        """Whether the rows without an answer have a result, by which a model that learns all given answers can be validated."""
        return self.job.kind in ("sums", "queries")

    def prepared(self, rows: list[Row], database: Path) -> list[Row]:
        """The rows with the columns that all arms get."""
        return rows

    def test_goals(self, recorded: list[Row], database: Path) -> list[Row]:
        """The test goals of an agent, which get no episode."""
        return [self.hidden(row, database) for row in recorded]

    def options(self, folder: Path) -> list[str]:
        """The options with which a command reads the rows in a folder of tasks."""
        if self.job.kind == "goals":
            return ["--agent", shlex.join(agent_command(self.job.database(folder)))]
        return ["--database", str(self.job.database(folder))] if self.job.has_database else []

    def drawn(self, rows: list[Row], draw: random.Random, database: Path) -> tuple[list[Row], list[Row]]:
        """The rows that keep their answer, and the others without it."""
        rows = draw.sample(rows, len(rows))
        if self.job.kind == "text":
            groups = grouped(rows, self.job.inputs[0])
            draw.shuffle(groups)
            return [group[0] for group in groups[: self.given]], self.unpaired(groups[self.given :], draw)
        groups = grouped(rows, self.job.answer) if self.job.kind == "labels" else [rows]
        others = [self.hidden(row, database) for group in groups for row in group[self.given :]]
        # Their order would otherwise tell their labels.
        draw.shuffle(others)
        return [row for group in groups for row in group[: self.given]], others

    def unpaired(self, groups: list[list[Row]], draw: random.Random) -> list[Row]:
        """The inputs of half of the groups and the texts of the other half, so that no text belongs to any of the inputs."""
        half = len(groups) // 2
        texts = [{self.job.answer: row[self.job.answer]} for group in groups[half:] for row in group]
        return self.job.questions([group[0] for group in groups[:half]]) + draw.sample(texts, len(texts))

    def hidden(self, row: Row, database: Path) -> Row:
        """A row without its answer, but with the result by which one can be checked, if the job has any."""
        secret = "episode" if self.job.kind == "goals" else self.job.answer
        rest = {column: value for column, value in row.items() if column != secret}
        if self.job.kind == "queries":
            return rest | {"result": selected(database, row[self.job.answer])}
        return rest


@dataclass(frozen=True)
class CheckedSetting(Setting):
    """A job of equations or queries that a verifier program checks by their results, so that `improve` cannot search for solutions.

    Its rows have the result in `answer`, and the equation or query of the data set's column `source` in `solution`.
    """

    source: str
    most_unsolved: int | None = None

    def drawn(self, rows: list[Row], draw: random.Random, database: Path) -> tuple[list[Row], list[Row]]:
        given, others = super().drawn(rows, draw, database)
        return given, others[: self.most_unsolved]

    def prepared(self, rows: list[Row], database: Path) -> list[Row]:
        def result(row: Row) -> str:
            return json.dumps(selected(database, row[self.source]) if self.job.has_database else row["answer"])

        return [{"question": row["question"], "answer": result(row), "solution": row[self.source]} for row in rows]

    def hidden(self, row: Row, database: Path) -> Row:
        return {"question": row["question"], "answer": row["answer"]}

    def options(self, folder: Path) -> list[str]:
        checked = ["queries", str(self.job.database(folder))] if self.job.has_database else ["sums"]
        return ["--verifier", str(executable(folder.resolve() / "verifier", "results", *checked))]


def selected(database: Path, query: str) -> list[tuple[object, ...]]:
    with closing(sqlite3.connect(f"{database.as_uri()}?mode=ro", uri=True)) as connection:
        return connection.execute(query).fetchall()


def agent_command(database: Path) -> list[str]:
    return [sys.executable, str(AGENT / "agent.py"), str(database)]


def goals(rows: list[Row], database: Path) -> list[Row]:
    """The example agent's goals for questions with their SQL, each with a recorded episode."""
    with tempfile.TemporaryDirectory() as folder:
        questions = Path(folder) / "questions.jsonl"
        write_rows(questions, rows)

        def lines(episodes: int) -> list[str]:
            words = [sys.executable, str(AGENT / "goals.py"), str(questions), str(database), "--episodes", str(episodes)]
            return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()

        count = len(lines(episodes=0))
        return [json.loads(line) for line in lines(episodes=count)]


CHECKED_SUMS = CheckedSetting(replace(JOBS["sums"], answer="solution"), 60, source="equation")
SETTINGS = {
    "banking": Setting(JOBS["banking"], 10),
    "bookings": Setting(JOBS["bookings"], 200),
    "entities": Setting(JOBS["entities"], 200),
    "geography": Setting(JOBS["geography"], 100),
    "sums": Setting(JOBS["sums"], 60),
    "geography-checked": CheckedSetting(replace(JOBS["geography"], answer="solution"), 100, source="query"),
    "sums-checked": CHECKED_SUMS,
    "descriptions": Setting(JOBS["descriptions"], 100),
    "agent": Setting(replace(JOBS["geography"], kind="goals", answer="values"), 50),
}
