#!/usr/bin/env python3
"""Prints requests with constraints as JSON lines, for reward.py to check. The rows show the model no answer."""

import argparse
import json
import random
import re
from collections.abc import Iterator
from typing import Any

from reward import KINDS

TOPICS = """bicycle volcano library garden chess coffee lighthouse glacier bakery telescope violin desert harbor museum beehive marathon
camera forest subway pottery island battery orchestra thunderstorm hospital bridge dolphin calendar backpack vineyard robot castle river
airport chocolate painting festival planet umbrella farm kitchen football mountain newspaper theater elephant submarine market winter
piano factory jungle school sailboat recycling wedding computer canyon restaurant railway meadow penguin windmill""".split()
REQUESTS = [
    "Write a short advertisement that has to do with the topic '{}'.",
    "Tell a child something interesting about this topic: {}.",
    "Write a brief poem on the theme '{}'.",
    "I need a short message to a friend. It should mention my new interest: {}.",
    "Give me a little practical advice on the subject '{}'.",
    "Make up a very short story in which the word '{}' matters.",
    "Draft a brief announcement for an evening about this subject: {}.",
    "What do people often get wrong about the topic '{}'? Keep it short.",
    "Write a quick social media post on '{}'.",
    "Could you write a short riddle or joke with the word '{}' in it?",
]
# Kinds of different groups that contradict each other all the same.
CONFLICTS = [{"json", name} for name in ("no-comma", "postscript", "ending", "quotation")] + [{"ending", "forbidden"}]
VALIDATION_ROWS = 200


def draw_kinds(generator: random.Random) -> list[str]:
    while True:
        names = generator.sample(sorted(KINDS), generator.choice([1, 1, 1, 2, 2, 3]))
        if len({KINDS[name].group for name in names}) == len(names) and not any(pair <= set(names) for pair in CONFLICTS):
            return names


def rows(count: int, seed: int) -> Iterator[dict[str, Any]]:
    generator = random.Random(seed)
    for _ in range(count):
        topic = generator.choice(TOPICS)
        constraints = {name: generator.choice(KINDS[name].values or [None]) for name in draw_kinds(generator)}
        parts = [generator.choice(KINDS[name].wordings).format(value) for name, value in constraints.items()]
        parts.insert(generator.choice([0, 0, len(parts)]), generator.choice(REQUESTS).format(topic))
        yield {"prompt": generator.choice([" ", "\n"]).join(parts), "topic": topic, "constraints": json.dumps(constraints)}


def with_splits(drawn: Iterator[dict[str, Any]]) -> list[dict[str, Any]]:
    """The distinct rows. The first ones validate, unless a training row equals them but for case, spacing or punctuation."""

    def folded(row: dict[str, Any]) -> str:
        return re.sub(r"\W", "", row["prompt"].lower())

    distinct = list({row["prompt"]: row for row in drawn}.values())
    count = min(VALIDATION_ROWS, len(distinct) // 5)
    train = [row | {"split": "train"} for row in distinct[count:]]
    trained = {folded(row) for row in train}
    return train + [row | {"split": "validation"} for row in distinct[:count] if folded(row) not in trained]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=4200, help="requests to draw; repeated ones are left out (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    for row in with_splits(rows(options.count, options.seed)):
        print(json.dumps(row))


if __name__ == "__main__":
    main()
