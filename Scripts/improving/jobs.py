"""The public jobs, and the rows that both sides get."""

import csv
import json
import random
import re
import shlex
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

Row = dict[str, Any]
Kind = Literal["labels", "sets", "scores", "fields", "entities", "passages", "text", "queries", "sums", "numbers", "goals"]
Answerer = Callable[[list[Row]], list[str]]

VALIDATION_SHARE = 0.15
ENGLISH = ("sentence-transformers/all-MiniLM-L6-v2", "intfloat/e5-small-v2", "sentence-transformers/all-MiniLM-L12-v2")
# The training of a stage of `improve`, without a clock or a gate.
STAGE = """adapter.rank=16 adapter.alpha=32 precision=fastest training.sharesPrefixes=true generations=1 gate.enabled=false
retention.tasks= evaluation.problems=16 evaluation.sealedProblems=0 evaluation.samplesPerProblem=1""".split()
FIRST_STAGE_BATCH = 8
# Spaces, and punctuation that is not between two digits.
IGNORED = re.compile(r"""\s|(?<!\d)[.,;:!?"'`]|[.,;:!?"'`](?!\d)""")


@dataclass(frozen=True)
class Job:
    """One measurement: a file to learn from, a time limit, and the reference to compare with."""

    train: str
    kind: Kind
    inputs: tuple[str, ...]
    answer: str
    test_rows: int = 1000
    minutes: float = 10
    reference: Literal["peer", "given answers", "baselines"] = "peer"
    # The encoders that `improve` chooses for the job, in its order.
    encoders: tuple[str, ...] = ENGLISH
    model: str = "HuggingFaceTB/SmolLM2-135M-Instruct"
    # The frequency penalty of TRL's responses, where it won on validation rows; see docs/background/measuring-improve.md.
    penalty: float = 0

    @property
    def test(self) -> str:
        return f"{self.train.partition('-')[0]}-test{Path(self.train).suffix}"

    @property
    def has_database(self) -> bool:
        return self.kind in ("queries", "goals")

    def missing_file(self, tasks: Path) -> str | None:
        names = [self.train, self.test] + ([self.database(tasks).name] if self.has_database else [])
        return next((name for name in names if not (tasks / name).is_file()), None)

    def database(self, tasks: Path) -> Path:
        return tasks.resolve() / f"{self.train.partition('-')[0]}.sqlite"

    def tested(self, tasks: Path) -> list[Row]:
        """A fixed random part of the test file, whose rows may be sorted."""
        rows = read_rows(tasks / self.test)
        random.Random(1).shuffle(rows)
        return rows[: self.test_rows]

    def questions(self, rows: list[Row]) -> list[Row]:
        """The rows without their answers."""
        return [{column: row[column] for column in self.inputs} for row in rows]

    def learnable(self, tasks: Path) -> list[Row]:
        """The training file without rows whose input equals a test row's but for case, spacing or punctuation, as in `improve`."""

        def folded(row: Row) -> tuple[str, ...]:
            return tuple(IGNORED.sub("", row[column].lower()) for column in self.inputs)

        tested = {folded(row) for row in read_rows(tasks / self.test)}
        return [row for row in read_rows(tasks / self.train) if folded(row) not in tested]

    def split(self, rows: list[Row], most: int, share: float = VALIDATION_SHARE) -> tuple[list[Row], list[Row]]:
        """Training rows, and validation rows: about this share or `most`, if fewer. Rows with the same first input stay together."""
        groups = grouped(rows, self.inputs[0])
        random.Random(2).shuffle(groups)
        validation: list[Row] = []
        while len(validation) < min(most, share * len(rows)):
            validation += groups.pop()
        return [row for group in groups for row in group], validation


@dataclass(frozen=True)
class Candidate:
    """A model that a peer has trained."""

    name: str
    answer: Answerer


MULTILINGUAL = ("sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2", ENGLISH[0])
READERS = ("deepset/tinyroberta-squad2", "distilbert/distilbert-base-cased-distilled-squad")
LARGER = "HuggingFaceTB/SmolLM2-360M-Instruct"

JOBS = {
    "banking": Job("banking-train.csv", "labels", ("text",), "category", 3080),
    "sentiment": Job("sentiment-train.csv", "labels", ("text",), "label", encoders=MULTILINGUAL),
    "emotions": Job("emotions-train.jsonl", "sets", ("text",), "labels"),
    "similarity": Job("similarity-train.csv", "scores", ("sentence1", "sentence2"), "score"),
    "bookings": Job("bookings-train.jsonl", "fields", ("text",), "fields"),
    "entities": Job("entities-train.jsonl", "entities", ("text",), "entities"),
    "passages": Job("passages-train.jsonl", "passages", ("context", "question"), "answer", encoders=READERS),
    "descriptions": Job("descriptions-train.jsonl", "text", ("input",), "output"),
    "summaries": Job("summaries-train.jsonl", "text", ("dialogue",), "summary", 300, penalty=0.5),
    "commands": Job("commands-train.jsonl", "text", ("instruction",), "output", penalty=0.5),
    "geography": Job("geography-train.jsonl", "queries", ("question",), "query", 300),
    "sums": Job("sums-train.jsonl", "sums", ("question",), "equation"),
    "banking-few": Job("banking-few.csv", "labels", ("text",), "category", minutes=20, reference="given answers"),
    "geography-few": Job("geography-few.jsonl", "queries", ("question",), "query", 300, minutes=20, reference="given answers"),
    "banking-hour": Job("banking-train.csv", "labels", ("text",), "category", minutes=60, reference="baselines"),
    "gsm8k": Job("gsm8k-train.jsonl", "numbers", ("question",), "answer", minutes=60, reference="baselines", model=LARGER),
}


def first_stage(steps: int) -> list[str]:
    """The settings of `sft` in the first stage of `improve`."""
    return [*STAGE, "recipe.learningRate=0.002", f"recipe.sequencesPerStep={FIRST_STAGE_BATCH}", f"recipe.steps={steps}"]


def read_rows(path: Path) -> list[Row]:
    with path.open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file)) if path.suffix == ".csv" else [json.loads(line) for line in file]


def responses_in(path: Path) -> list[str]:
    """The responses in a file that `apply` has written, as texts."""
    responses = ["" if row["response"] is None else row["response"] for row in read_rows(path)]
    return [response if isinstance(response, str) else json.dumps(response) for response in responses]


def executable(path: Path, module: str, *arguments: str) -> Path:
    """Writes a program that runs a module of this package, and returns its path."""
    words = [sys.executable, "-B", "-m", f"improving.{module}", *arguments]
    path.write_text(f"#!/bin/sh\ncd {shlex.quote(str(Path(__file__).parents[1]))} && exec {shlex.join(words)}\n", encoding="utf-8")
    path.chmod(0o755)
    return path


def write_rows(path: Path, rows: list[Row]) -> None:
    """Writes JSON lines, or CSV with the columns of the first row."""
    with path.open("w", encoding="utf-8", newline="") as file:
        if path.suffix == ".csv":
            writer = csv.DictWriter(file, list(rows[0]))
            writer.writeheader()
            writer.writerows(rows)
        else:
            file.writelines(json.dumps(row) + "\n" for row in rows)


def grouped(rows: list[Row], column: str) -> list[list[Row]]:
    """The rows with equal values in a column, in the order of their first occurrence."""
    groups: dict[str, list[Row]] = {}
    for row in rows:
        groups.setdefault(row[column], []).append(row)
    return list(groups.values())
