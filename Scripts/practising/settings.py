"""The settings of the benchmark: their training rows, which have no solution, and their validation rows."""

import functools
import json
import re
import runpy
import shlex
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import IGNORED, Row, read_rows, write_rows

HERE = Path(__file__).resolve().parent
INSTRUCTIONS = HERE.parents[1] / "Examples/Instructions"
GYM = HERE.parents[1] / "Examples/ReasoningGym"
BABYAI = HERE.parents[1] / "Examples/BabyAI"
MODEL = "ibm-granite/granite-4.0-350m"
VALIDATION_ROWS = 200
PUZZLES = ["leg_counting:max_animals=4", "letter_counting", "number_sequence", "products"]
LEVELS = ["GoToLocalS5N2", "GoToObj", "GoToLocal"]
TEST_GOALS = 500
NUMBER = re.compile(r"(?:(?<![\w)])-)?\d+(?:,\d{3})*(?:\.\d+)?")
LAST_NUMBERS = 3
# The tests of these tasks of MBPP use a class or a module that only the reference solution provides.
UNFIT_TASKS = {367, 596, 601, 927}

Rows = tuple[list[Row], list[Row]]


@dataclass(frozen=True)
class Setting:
    """A job, with a function that makes its training and validation rows from the folder of data sets."""

    make: Callable[[Path], Rows]
    # The options that name a verifier or an environment.
    check: tuple[str, str]
    maximum_tokens: int
    # Whether a response to a row is right in content, if the verifier also demands a form.
    has_content: Callable[[str, Row], bool] | None = None
    model: str = MODEL

    def write(self, data: Path, folder: Path) -> tuple[Path, Path]:
        """Writes the training and the validation file, and returns their paths."""
        folder.mkdir(parents=True, exist_ok=True)
        paths = folder / "train.jsonl", folder / "validation.jsonl"
        for path, rows in zip(paths, self.make(data), strict=True):
            write_rows(path, rows)
        return paths


def printed_rows(script: Path, *arguments: str) -> list[Row]:
    printed = subprocess.run([sys.executable, "-B", script, *arguments], check=True, stdout=subprocess.PIPE, text=True)
    return [json.loads(line) for line in printed.stdout.splitlines()]


def with_validation(rows: list[Row]) -> Rows:
    """The first distinct rows validate, unless a training row equals them but for case, spacing or punctuation."""
    distinct = list({row["prompt"]: row for row in rows}.values())
    train = distinct[VALIDATION_ROWS:]
    trained = {IGNORED.sub("", row["prompt"].lower()) for row in train}
    return train, [row for row in distinct[:VALIDATION_ROWS] if IGNORED.sub("", row["prompt"].lower()) not in trained]


def constrained_requests(_: Path) -> Rows:
    """The example's rows in its own splits, so that a final is the example's command."""
    splits: dict[str, list[Row]] = {"train": [], "validation": []}
    for row in printed_rows(INSTRUCTIONS / "make.py"):
        splits[row.pop("split")].append(row)
    return splits["train"], splits["validation"]


def gsm8k(path: Path) -> list[Row]:
    return [{"prompt": row["question"], "answer": row["answer"].rpartition("####")[2].strip()} for row in read_rows(path)]


def word_problems(data: Path) -> Rows:
    return with_validation(gsm8k(data / "gsm8k-train.jsonl"))


def bare_questions(data: Path) -> Rows:
    train, validation = word_problems(data)
    return [{"prompt": row["prompt"]} for row in train], validation


def mbpp(data: Path) -> list[Row]:
    rows = [{key: row[key] for key in ("task_id", "text", "test_list", "test_setup_code")} for row in read_rows(data / "mbpp.jsonl")]
    return [row for row in rows if row["task_id"] not in UNFIT_TASKS]


def programs(data: Path) -> Rows:
    """MBPP's own training and validation tasks, without their solutions."""
    rows = mbpp(data)
    return [row for row in rows if row["task_id"] > 600], [row for row in rows if 510 < row["task_id"] <= 600]


@functools.cache
def puzzles(_: Path) -> Rows:
    return with_validation(printed_rows(GYM / "make.py", *PUZZLES, "--count", "1000"))


def result_of(row: Row) -> str:
    """The number that solves a word problem or a puzzle."""
    return str(json.loads(row["entry"])["answer"] if "entry" in row else row["answer"])


def has_result(response: str, row: Row) -> bool:
    """Whether the right number is among the last few numbers of a response, marked or not."""
    return float(result_of(row).replace(",", "")) in [float(found.replace(",", "")) for found in NUMBER.findall(response)[-LAST_NUMBERS:]]


@functools.cache
def goals(*options: str) -> tuple[list[Row], list[Row], list[Row]]:
    """The training, validation and test goals. They come from one list without repetitions, so they share no game."""
    rows = printed_rows(BABYAI / "make.py", *LEVELS, "--seeds", "6000", *options)
    held_out = VALIDATION_ROWS + TEST_GOALS
    return rows[held_out:], rows[:VALIDATION_ROWS], rows[VALIDATION_ROWS:held_out]


def demonstrated_goals() -> Rows:
    """The training goals with the bot's episodes, and the validation goals without them."""
    return [row for row in goals("--demonstrations")[0] if "episode" in row], goals()[1]


SETTINGS = {
    "instructions": Setting(
        constrained_requests,
        ("--verifier", f"python:{INSTRUCTIONS / 'reward.py'}"),
        256,
        runpy.run_path(str(INSTRUCTIONS / "reward.py"))["meets_constraints"],
    ),
    "word-problems": Setting(word_problems, ("--verifier", "number"), 384, has_result),
    "bare-questions": Setting(bare_questions, ("--verifier", "number"), 384),
    "programs": Setting(programs, ("--verifier", "python-tests"), 384),
    "puzzles": Setting(puzzles, ("--verifier", f"python:{GYM / 'reward.py'}"), 384, has_result),
    "agent": Setting(
        lambda _: goals()[:2],
        ("--env", shlex.join(["python3", str(BABYAI / "babyai.py")])),
        48,
        model="HuggingFaceTB/SmolLM2-135M-Instruct",
    ),
}
# The settings with validation rows of their own; those of `bare-questions` are the rows of `word-problems`.
VALIDATED = [name for name in SETTINGS if name != "bare-questions"]
