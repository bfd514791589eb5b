"""The settings of the benchmark: their training rows, which have no solution, and their validation rows."""

import json
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import IGNORED, Row, read_rows, write_rows

from . import instructions

HERE = Path(__file__).resolve().parent
GYM = HERE.parents[1] / "Examples/ReasoningGym"
VALIDATION_ROWS = 200
PUZZLES = ["leg_counting:max_animals=4", "letter_counting", "number_sequence", "products"]
# The tests of these tasks of MBPP use a class or a module that only the reference solution provides.
UNFIT_TASKS = {596, 601, 927}

Rows = tuple[list[Row], list[Row]]


@dataclass(frozen=True)
class Setting:
    """A job, with a function that makes its training and validation rows from the folder of data sets."""

    make: Callable[[Path], Rows]
    verifier: str
    maximum_tokens: int
    # Whether a response to a row is right in content, if the verifier also demands a form.
    has_content: Callable[[str, Row], bool] | None = None

    def write(self, data: Path, folder: Path) -> tuple[Path, Path]:
        """Writes the training and the validation file, and returns their paths."""
        folder.mkdir(parents=True, exist_ok=True)
        paths = folder / "train.jsonl", folder / "validation.jsonl"
        for path, rows in zip(paths, self.make(data), strict=True):
            write_rows(path, rows)
        return paths


def with_validation(rows: list[Row]) -> Rows:
    """The first distinct rows validate, unless a training row equals them but for case, spacing or punctuation."""
    distinct = list({row["prompt"]: row for row in rows}.values())
    train = distinct[VALIDATION_ROWS:]
    trained = {IGNORED.sub("", row["prompt"].lower()) for row in train}
    return train, [row for row in distinct[:VALIDATION_ROWS] if IGNORED.sub("", row["prompt"].lower()) not in trained]


def constrained_requests(_: Path) -> Rows:
    return with_validation(list(instructions.rows(4200, seed=1)))


def word_problems(data: Path) -> Rows:
    rows = read_rows(data / "gsm8k-train.jsonl")
    return with_validation([{"prompt": row["question"], "answer": row["answer"].rpartition("####")[2].strip()} for row in rows])


def programs(data: Path) -> Rows:
    """MBPP's own training and validation tasks, without their solutions."""
    rows = [{key: row[key] for key in ("task_id", "text", "test_list", "test_setup_code")} for row in read_rows(data / "mbpp.jsonl")]
    rows = [row for row in rows if row["task_id"] not in UNFIT_TASKS]
    return [row for row in rows if row["task_id"] > 600], [row for row in rows if 510 < row["task_id"] <= 600]


def puzzles(_: Path) -> Rows:
    printed = subprocess.run([sys.executable, GYM / "make.py", *PUZZLES, "--count", "1000"], check=True, stdout=subprocess.PIPE, text=True)
    return with_validation([json.loads(line) for line in printed.stdout.splitlines()])


SETTINGS = {
    "instructions": Setting(constrained_requests, f"python:{HERE / 'instructions.py'}", 256, instructions.meets_constraints),
    "word-problems": Setting(word_problems, "number", 384),
    "programs": Setting(programs, "python-tests", 384),
    "puzzles": Setting(puzzles, f"python:{GYM / 'reward.py'}", 384),
}
