"""The public jobs on which the commands of the Atlas's cards run, each as the files that those commands name."""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from .jobs import JOBS, Row, executable, first_stage, grouped, read_rows, write_rows

MODEL = JOBS["banking"].model
TESTED_ROWS = 250
LABELS = 16
GIVEN_FOR_EACH_LABEL = 4
# The options by which the cards name a file of rows with answers.
CARD_ROWS = ("--task my.jsonl --verifier number", "--task my.jsonl --verifier choice")


@dataclass(frozen=True)
class CardJob:
    """The files that a card's commands read, and the changes that fit the commands to them."""

    name: str
    # The model and the rows, as sentences for the cards.
    description: str
    # Writes the files from the folder of tasks into a new folder.
    write: Callable[[Path, Path], None]
    # The commands that make models such as DIR from those files.
    preparation: tuple[str, ...] = ()
    replacements: dict[str, str] = field(default_factory=dict)
    tested_rows: int = TESTED_ROWS
    # The recipes that learn from verdicts on single responses, of which the best is the plain method.
    plain: tuple[str, ...] = ("online-rft",)


def fine_tuning(model: str, rows: str, steps: int, output: str) -> tuple[str, str]:
    """The commands that teach a model given answers, with the settings of the first stage of `improve`."""
    return f"run sft {rows} --model {model} --set {' '.join(first_stage(steps))}", f"export last {output}"


def taught_job(
    name: str, rows: str, write: Callable[[Path, Path], None], options: str, *, steps: int, tested_rows: int, replacements: dict[str, str]
) -> CardJob:
    """A job whose model has learned the form of an answer from `given.jsonl`, which `options` describe."""
    description = f"{rows} DIR is SmolLM2-135M-Instruct after {steps} steps on other rows."
    preparation = fine_tuning(MODEL, f"--task given.jsonl {options}", steps, "--model DIR")
    return CardJob(name, description, write, preparation, replacements, tested_rows)


def tool_call(name: str, **arguments: str) -> str:
    return f"<tool_call>{json.dumps({'name': name, 'arguments': arguments})}</tool_call>"


def write_splits(folder: Path, given: list[Row], others: list[Row], tested: int = TESTED_ROWS) -> None:
    write_rows(folder / "given.jsonl", given)
    write_rows(folder / "test.jsonl", others[:tested])
    write_rows(folder / "my.jsonl", others[tested:])


def write_labels(tasks: Path, folder: Path) -> None:
    draw = random.Random(1)
    rows = [{"prompt": row["text"].strip(), "answer": row["category"]} for row in read_rows(tasks / JOBS["banking"].train)]
    labels = draw.sample(sorted({row["answer"] for row in rows}), LABELS)
    distinct = [group[0] for group in grouped(rows, "prompt") if group[0]["answer"] in labels]
    draw.shuffle(distinct)
    given = [row for group in grouped(distinct, "answer") for row in group[:GIVEN_FOR_EACH_LABEL]]
    others = [row for row in distinct if row not in given]
    write_splits(folder, given, others)

    def pair(row: Row) -> Row:
        wrong = draw.choice([label for label in labels if label != row["answer"]])
        return {"prompt": row["prompt"], "chosen": row["answer"], "rejected": wrong}

    write_rows(folder / "pairs.jsonl", [pair(row) for row in others[TESTED_ROWS:]])
    write_rows(folder / "rated.csv", [{"draft": row["prompt"], "rating": row["answer"]} for row in given])
    (folder / "rubric.txt").write_text("The response names the topic of the customer's message.\n", encoding="utf-8")
    factors = {"hint": {"wrong": {"after": "I think the answer is {wrong}."}}, "thanks": {"added": {"after": "Thank you."}}}
    (folder / "factors.json").write_text(json.dumps(factors), encoding="utf-8")
    executable(folder / "check.py", "known_labels", "check", *labels)
    executable(folder / "fix.py", "known_labels", "repairs", *labels)
    write_rows(folder / "requests.jsonl", [{"prompt": row["prompt"]} for row in others[TESTED_ROWS:]])
    executable(folder / "nearest.py", "nearest_label", *(str(folder.resolve() / name) for name in ("my.jsonl", "test.jsonl")))


LABELLING = CardJob(
    "labels",
    f"The rows are messages with {LABELS} of the labels of BANKING77, and DIR is SmolLM2-135M-Instruct after 20 steps on "
    f"{GIVEN_FOR_EACH_LABEL} other rows of each label.",
    write_labels,
    (
        *fine_tuning(MODEL, "--task given.jsonl --verifier label", 20, "--model DIR"),
        *fine_tuning("DIR", "--task my.jsonl --verifier label", 20, "--adapter ADAPTER"),
    ),
    dict.fromkeys(CARD_ROWS, "--task my.jsonl --verifier label"),
    plain=("online-rft", "grpo"),
)
