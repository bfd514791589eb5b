"""Sorts the errors on worked word problems, before and after one ungated generation of step recipes. Run it as a module in Scripts.

The cards' gates have too few rows to show a small change, and do not tell its cause. Here each greedy response to the test rows is right,
has an inexact calculation, has only exact calculations that lead to a wrong result, or states no result.
"""

import re
import sys
from pathlib import Path

from .card_figures import paired
from .card_jobs import CARD_ROWS
from .card_rates import LOW_RATE, parsed_runner, ungated_generation
from .card_runs import CardRunner, CommandError, processor
from .card_sums import WORKED
from .jobs import Row, read_rows
from .record import RECORDS, read_entries, write_entries
from .scoring import computed

START = "start"
# Each recipe has about the size that five minutes give it; `expert-iteration` is the control, which learns only right samples.
SIZES = {
    "expert-iteration": "recipe.problems=100 recipe.samplesPerProblem=4",
    "lemma": "recipe.problems=40",
    "s3c-math": "recipe.problems=40",
    "self-sampled-solutions": "recipe.problems=40",
    "supercorrect": "recipe.problems=60",
}
OUTCOMES = ("right", "inexact calculation", "wrong calculations chosen", "no result")
CALCULATION = re.compile(r"^([-+*/\d. ()]+)=\s*(-?[\d.]+)$", re.MULTILINE)


def outcome(row: Row) -> str:
    """The outcome of a line that `eval --responses` has written."""
    right, inexact, misplanned, unfinished = OUTCOMES
    if row["label"]:
        return right
    if any(computed(expression.strip()) != computed(result) for expression, result in CALCULATION.findall(row["completion"])):
        return inexact
    return misplanned if "####" in row["completion"] else unfinished


def measured(runner: CardRunner, name: str) -> Row:
    options = WORKED.replacements[CARD_ROWS[0]].replace("--task my.jsonl", "--test test.jsonl")
    training = [] if name == START else [ungated_generation(WORKED, name, f"{SIZES[name]} recipe.learningRate={LOW_RATE}")]
    responses = Path("responses.jsonl")
    commands = (*training, f"eval --model {'last' if training else 'DIR'} {options} --responses {responses}")
    folder = runner.new_folder(WORKED, commands)
    for command in commands:
        runner.output(command, folder)
    rows = sorted(read_rows(folder / responses), key=lambda row: row["prompt"])
    return {"model": name, "commands": commands, "processor": processor(), "outcomes": [OUTCOMES.index(outcome(row)) for row in rows]}


def main() -> None:
    runner = parsed_runner(__doc__, RECORDS / "errors.json")
    entries = read_entries(runner.record)
    for name in (START, *SIZES):
        if all(entry["model"] != name for entry in entries):
            entries.append(measured(runner, name))
            write_entries(runner.record, entries)
    scores = {entry["model"]: [float(index == 0) for index in entry["outcomes"]] for entry in entries}
    print(f"| model | {' | '.join(OUTCOMES)} | gain |\n|---|{'--:|' * len(OUTCOMES)}---|")
    for entry in entries:
        counts = " | ".join(str(entry["outcomes"].count(index)) for index in range(len(OUTCOMES)))
        print(f"| {entry['model']} | {counts} | {paired(scores[entry['model']], scores[START])} |")


if __name__ == "__main__":
    try:
        main()
    except CommandError as error:
        sys.exit(f"error: {error}")
