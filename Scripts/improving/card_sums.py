"""The word problems of MAWPS as three jobs: worked solutions, calls of a Python tool, and functions with tests."""

import ast
import operator
import random
import re
from fractions import Fraction
from pathlib import Path

from .card_jobs import CARD_ROWS, taught_job, tool_call, write_splits
from .jobs import JOBS, Row, grouped, read_rows

GIVEN = 32
# After 32 worked solutions only 5 % of the samples are right, which leaves nothing to learn from.
GIVEN_SOLUTIONS = 300
TESTS = 100
NUMBER = re.compile(r"\d+(?:\.\d+)?")
OPERATIONS = {ast.Add: ("+", operator.add), ast.Sub: ("-", operator.sub), ast.Mult: ("*", operator.mul), ast.Div: ("/", operator.truediv)}


def calculations(equation: str) -> tuple[Fraction, list[str]]:
    """The value of an equation, and a line for each of its operations."""
    node = ast.parse(equation, mode="eval").body
    if not isinstance(node, ast.BinOp):
        return Fraction(ast.unparse(node)), []
    left, left_lines = calculations(ast.unparse(node.left))
    right, right_lines = calculations(ast.unparse(node.right))
    sign, operation = OPERATIONS[type(node.op)]
    value = operation(left, right)
    return value, [*left_lines, *right_lines, f"{left}{sign}{right}={value}"]


def problems(tasks: Path) -> list[Row]:
    """The distinct problems with one or two operations on whole numbers below 100, in random order, each with its `lines`."""
    found = []
    for row, *_ in grouped(read_rows(tasks / JOBS["sums"].train), "question"):
        if not re.fullmatch(r"\(?\d\d?(?: [-+*/] \(?\d\d?\)?){1,2}", row["equation"]):
            continue
        value, lines = calculations(row["equation"])
        if value == row["answer"] and all(line.partition("=")[2].isdigit() for line in lines):
            found.append({"prompt": row["question"], "equation": row["equation"], "answer": str(value), "lines": lines})
    random.Random(1).shuffle(found)
    return found


def write_worked(tasks: Path, folder: Path) -> None:
    rows = [{"prompt": row["prompt"], "answer": "\n".join([*row["lines"], f"#### {row['answer']}"])} for row in problems(tasks)]
    write_splits(folder, rows[:GIVEN_SOLUTIONS], rows[GIVEN_SOLUTIONS:], TESTS)


def write_calls(tasks: Path, folder: Path) -> None:
    rows = problems(tasks)
    questions = [{"prompt": row["prompt"], "answer": row["answer"]} for row in rows]
    episodes = [[tool_call("python", code=row["equation"].replace(" ", "")), row["answer"]] for row in rows[:GIVEN]]
    given = [question | {"episode": episode} for question, episode in zip(questions[:GIVEN], episodes, strict=True)]
    write_splits(folder, given, questions[GIVEN:], TESTS)


def program_task(row: Row) -> Row | None:
    """The problem with parameters for its numbers, a shown test and a hidden one; None unless each number names one parameter."""
    numbers = NUMBER.findall(row["prompt"])
    names = dict(zip(numbers, "xyz", strict=False))
    if len(names) < len(numbers) or not set(NUMBER.findall(row["equation"])) <= names.keys():
        return None
    others = dict(zip(numbers, ("97", "31", "11"), strict=False))

    def replaced(text: str, values: dict[str, str]) -> str:
        return NUMBER.sub(lambda number: values[number[0]], text)

    shown = f"assert f({','.join(numbers)})=={row['answer']}"
    hidden = f"assert abs(f({','.join(others.values())}) - ({replaced(row['equation'], others)})) < 1e-9"
    return {
        "prompt": f"{replaced(row['prompt'], names)}\n{shown}",
        "entry_point": "f",
        "tests": f"{shown}\n{hidden}",
        "solution": f"def f({', '.join(names.values())}): return {replaced(row['equation'], names)}",
    }


def write_programs(tasks: Path, folder: Path) -> None:
    rows = [task for row in problems(tasks) if (task := program_task(row))]
    write_splits(folder, rows[:GIVEN], rows[GIVEN:], TESTS)
    (folder / "docs").mkdir()
    for index, row in enumerate(rows[:GIVEN]):
        (folder / f"docs/{index}.py").write_text(f"# {row['prompt'].splitlines()[0]}\n{row['solution']}\n", encoding="utf-8")


ROWS = "The rows are word problems of MAWPS with one or two operations"
WORKED = taught_job(
    "worked",
    f"{ROWS}, solved with one calculation a line.",
    write_worked,
    "--verifier number --maximum-tokens 32",
    steps=40,
    tested_rows=TESTS,
    replacements={CARD_ROWS[0]: f"{CARD_ROWS[0]} --maximum-tokens 64"},
)
CALLS = taught_job(
    "calls",
    f"{ROWS}, which the tool calculates.",
    write_calls,
    "--verifier number --tools python --maximum-tokens 48 --max-turns 3",
    steps=12,
    tested_rows=TESTS,
    replacements={CARD_ROWS[0]: f"{CARD_ROWS[0]} --maximum-tokens 64 --max-turns 3"},
)
PROGRAMS = taught_job(
    "programs",
    f"{ROWS}, as Python functions of their numbers with one shown test and one hidden test.",
    write_programs,
    "--verifier python-tests --maximum-tokens 32",
    steps=8,
    tested_rows=40,
    replacements={"python-tests": "python-tests --maximum-tokens 64"},
)
