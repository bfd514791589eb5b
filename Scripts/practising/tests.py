"""The tests of the final experiments. Nothing else in the benchmark reads them."""

import gzip
import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from improving.jobs import Row, read_rows

from . import official
from .settings import GYM, HERE, PUZZLES, SETTINGS, goals, gsm8k, has_result, mbpp, printed_rows, puzzles

TEST_TOKENS = 1024
HARDER_PUZZLES = [
    "leg_counting:min_animals=5,max_animals=6",
    "letter_counting:min_words=16,max_words=25",
    "number_sequence:min_value=-500,max_value=500,max_complexity=4",
    "products:min_terms=3,max_terms=3",
]


@dataclass(frozen=True)
class Test:
    """Rows on which the base and a result are compared, with a function that makes them from the folder of data sets."""

    name: str
    make: Callable[[Path], list[Row]]
    check: tuple[str, str]
    # Whether a response to a row is right in content, whatever its form.
    has_content: Callable[[str, Row], bool] | None = None
    maximum_tokens: int = TEST_TOKENS


def official_rows(data: Path, file: str) -> list[Row]:
    official.checkers(data.resolve())
    return [{"prompt": row["prompt"], "example": json.dumps(row), "data": str(data.resolve())} for row in read_rows(data / file)]


def svamp(data: Path) -> list[Row]:
    rows = json.loads((data / "SVAMP.json").read_text(encoding="utf-8"))
    return [{"prompt": f"{row['Body'].strip()} {row['Question'].strip()}", "answer": f"{row['Answer']:.15g}"} for row in rows]


def human_eval(data: Path) -> list[Row]:
    with gzip.open(data / "HumanEval.jsonl.gz", "rt", encoding="utf-8") as file:
        return [{key: row[key] for key in ("task_id", "prompt", "test", "entry_point")} for row in map(json.loads, file)]


def new_puzzles(data: Path, tasks: list[str], seed: int) -> list[Row]:
    """Up to 250 problems of each task, without those that the setting has for training or validation."""
    known = {row["prompt"] for rows in puzzles(data) for row in rows}
    drawn = printed_rows(GYM / "make.py", *tasks, "--count", "250", "--seed", str(seed))
    return list({row["prompt"]: row for row in drawn if row["prompt"] not in known}.values())


def validation(name: str) -> Test:
    """A setting's validation rows, which show what a model lost by practising another setting."""
    setting = SETTINGS[name]
    return Test(f"{name}-validation", lambda data: setting.make(data)[1], setting.check, setting.has_content, setting.maximum_tokens)


OFFICIAL = "--verifier", f"python:{HERE / 'official.py'}:reward"
WORD_PROBLEMS = [
    Test("gsm8k", lambda data: gsm8k(data / "gsm8k-test.jsonl"), SETTINGS["word-problems"].check, has_result),
    Test("svamp", svamp, SETTINGS["word-problems"].check, has_result),
]
# The test of each setting, and then its test of transfer.
TESTS = {
    "instructions": [
        Test("ifeval", lambda data: official_rows(data, "ifeval.jsonl"), OFFICIAL, official.follows_loosely),
        Test("ifbench", lambda data: official_rows(data, "IFBench/data/IFBench_test.jsonl"), OFFICIAL, official.follows_loosely),
    ],
    "word-problems": WORD_PROBLEMS,
    "bare-questions": WORD_PROBLEMS,
    "programs": [
        Test("mbpp", lambda data: [row for row in mbpp(data) if 10 < row["task_id"] <= 510], SETTINGS["programs"].check),
        Test("humaneval", human_eval, SETTINGS["programs"].check),
    ],
    "puzzles": [
        Test("new-puzzles", lambda data: new_puzzles(data, PUZZLES, seed=101), SETTINGS["puzzles"].check, has_result),
        Test("harder-puzzles", lambda data: new_puzzles(data, HARDER_PUZZLES, seed=102), SETTINGS["puzzles"].check, has_result),
    ],
    "agent": [Test("new-goals", lambda _: goals()[2], SETTINGS["agent"].check, maximum_tokens=SETTINGS["agent"].maximum_tokens)],
}
