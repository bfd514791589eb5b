#!/usr/bin/env python3
"""Prints problems of Reasoning Gym as JSON lines, for reward.py to check. The rows show the model no answer."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
from collections.abc import Iterator
from typing import Any

import reasoning_gym

REQUEST = "\n\nThink step by step, and put your final answer in \\boxed{}."


def parse_task(text: str) -> tuple[str, dict[str, Any]]:
    """The name and the configuration of a task that is written as NAME or NAME:KEY=VALUE,KEY=VALUE."""
    name, _, changes = text.partition(":")
    pairs = [change.partition("=") for change in changes.split(",") if change]
    return name, {key: json.loads(value) for key, _, value in pairs}


def rows(tasks: list[str], count: int, seed: int) -> Iterator[dict[str, str]]:
    """So many problems of each task, in turns."""
    # Problem i is drawn with the seed + i, so seeds that lie close together would give the same problems.
    datasets = [
        (name, reasoning_gym.create_dataset(name, size=count, seed=seed * 10_000_000, **configuration))
        for name, configuration in map(parse_task, tasks)
    ]
    for index in range(count):
        for name, dataset in datasets:
            entry = dataset[index]
            yield {"prompt": entry["question"].strip() + REQUEST, "task": name, "entry": json.dumps(entry, default=str)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tasks", nargs="+", metavar="TASK[:KEY=VALUE,...]", help="such as chain_sum:max_terms=4")
    parser.add_argument("--count", type=int, default=500, help="problems of each task (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    try:
        for row in rows(options.tasks, options.count, options.seed):
            print(json.dumps(row))
    except (AssertionError, TypeError, ValueError) as error:
        parser.error(f"Reasoning Gym cannot make these tasks: {error}")


if __name__ == "__main__":
    main()
