"""Compares two learning rates in one ungated generation of recipes, on held-out rows of the cards' jobs. Run it as a module in Scripts."""

import argparse
import sys
from pathlib import Path

from .card_agents import STEPS
from .card_figures import paired
from .card_jobs import CARD_ROWS, LABELLING, CardJob
from .card_runs import CardRunner, CommandError
from .card_sums import WORKED
from .jobs import STAGE, Row
from .record import RECORDS

BUILD = Path(__file__).resolve().parents[2] / ".build"
HIGH_RATE = 0.001
LOW_RATE = 0.00025
# Each recipe has about the size that five minutes give it.
TRIALS = [
    (WORKED, "lemma", "recipe.problems=40"),
    (WORKED, "s3c-math", "recipe.problems=40"),
    (STEPS, "s3c-math", "recipe.problems=60"),
    (LABELLING, "expert-iteration", "recipe.problems=100 recipe.samplesPerProblem=4"),
]


def ungated_generation(job: CardJob, recipe: str, settings: str) -> str:
    stage = " ".join(setting for setting in STAGE if not setting.startswith("evaluation.problems="))
    evaluation = "evaluation.problems=250 evaluation.temperature=0"
    rows = job.replacements[CARD_ROWS[0]]
    return f"run {recipe} {rows} --model DIR --set {stage} {evaluation} recipe.sequencesPerStep=8 {settings}"


def result(runner: CardRunner, job: CardJob, recipe: str, settings: str) -> Row:
    """The recorded result of a run, which is made first if it is missing."""
    commands = (ungated_generation(job, recipe, settings),)
    return (runner.recorded(job, commands) or runner.measure(job, commands)).result


def parsed_runner(description: str, record: Path) -> CardRunner:
    """The runner that the command line asks for."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("tasks", type=Path, help="the folder of the tasks")
    parser.add_argument("--work", type=Path, default=BUILD / "bench-cards", help="the folder for rows and runs")
    parser.add_argument("--program", type=Path, default=BUILD / "release/autodidact")
    options = parser.parse_args()
    return CardRunner(str(options.program.resolve()), options.tasks.resolve(), options.work.resolve(), record)


def main() -> None:
    runner = parsed_runner(__doc__, RECORDS / "rates.json")
    print(f"| job | recipe | n | gain at {HIGH_RATE} | lead of {LOW_RATE} |\n|---|---|--:|---|---|")
    for job, recipe, size in TRIALS:
        high = result(runner, job, recipe, f"{size} recipe.learningRate={HIGH_RATE}")
        low = result(runner, job, recipe, f"{size} recipe.learningRate={LOW_RATE}")
        gain = paired(high["after"], high["before"])
        print(f"| {job.name} | `{recipe}` | {len(low['after'])} | {gain} | {paired(low['after'], high['after'])} |", flush=True)


if __name__ == "__main__":
    try:
        main()
    except CommandError as error:
        sys.exit(f"error: {error}")
