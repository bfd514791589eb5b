#!/usr/bin/env python3
"""Converts MAWPS, as the repository arkilpatel/SVAMP has it, from CSV on standard input to rows for `autodidact improve`."""

import argparse
import csv
import json
import random
import re
import sys
from collections.abc import Iterator


def plain(number: str) -> str:
    return number.removesuffix(".0")


def filled(text: str, numbers: list[str]) -> str:
    """A text with its numbers in place of `number0`, `number1` and so on."""
    return re.sub(r"number(\d+)", lambda match: numbers[int(match[1])], text)


def infix(tokens: Iterator[str], is_nested: bool = False) -> str:
    """The next expression of an equation in prefix notation, as people write it."""
    token = next(tokens)
    if token not in ("+", "-", "*", "/"):
        return plain(token)
    text = f"{infix(tokens, is_nested=True)} {token} {infix(tokens, is_nested=True)}"
    return f"({text})" if is_nested else text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--equations", type=int, default=0, help="the random rows that keep their equation; the others have only a result")
    options = parser.parse_args()
    rows = list(csv.DictReader(sys.stdin))
    if not rows or not {"Question", "Numbers", "Equation", "Answer"} <= rows[0].keys():
        parser.error("the input is not a file of data/cv_mawps; check its download")
    if not 0 <= options.equations <= len(rows):
        parser.error(f"--equations must be from 0 to {len(rows)}")
    solved = set(random.Random(1).sample(range(len(rows)), options.equations))
    for index, row in enumerate(rows):
        numbers = [plain(number) for number in row["Numbers"].split()]
        converted = {"question": re.sub(r" ([.,?!])", r"\1", filled(row["Question"], numbers)), "answer": plain(row["Answer"])}
        if index in solved:
            converted["equation"] = infix(iter(filled(row["Equation"], numbers).split()))
        print(json.dumps(converted))


if __name__ == "__main__":
    main()
