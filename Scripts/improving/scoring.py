"""Scores responses without Autodidact's verifiers: a few numbers for each row, from which a measure and its intervals follow."""
# mypy: disable-error-code="import-not-found,import-untyped"

import ast
import json
import math
import operator
import re
import sqlite3
import string
from collections import Counter
from collections.abc import Callable, Hashable, Iterable
from contextlib import closing
from pathlib import Path
from typing import Any

import numpy as np
from rouge_score.rouge_scorer import RougeScorer
from sacrebleu.metrics import CHRF
from scipy.stats import spearmanr

from .jobs import Job, Row
from .queries import guarded_connection

Statistics = list[list[float]]

RESAMPLES = 2000
CHARACTER_F = CHRF()
ROUGE = RougeScorer(["rougeL"])
OPERATORS: dict[type, Callable[[float, float], float]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
}


def parsed(response: str) -> Any:
    """The value of a JSON text; None if it is none, which counts as a wrong answer."""
    try:
        return json.loads(response)
    except json.JSONDecodeError:
        return None


def computed(expression: str) -> float:
    """The value of a number or an arithmetic expression; NaN for any other text."""

    def evaluate(node: ast.expr) -> float:
        if isinstance(node, ast.Constant) and isinstance(node.value, int | float):
            return float(node.value)
        if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.USub):
            return -evaluate(node.operand)
        if isinstance(node, ast.BinOp) and type(node.op) in OPERATORS:
            return OPERATORS[type(node.op)](evaluate(node.left), evaluate(node.right))
        return math.nan

    try:
        return evaluate(ast.parse(expression, mode="eval").body)
    except (SyntaxError, ValueError, ArithmeticError):
        return math.nan


def query_result(database: Path, query: str) -> list[str] | None:
    """The rows that a query returns within two seconds, sorted; None if it fails or does more than read."""
    with closing(guarded_connection(database)) as connection:
        try:
            cursor = connection.execute(query)
            return sorted(repr(row) for row in cursor) if cursor.description else None
        except (sqlite3.Error, sqlite3.Warning):
            return None


def overlap(said: Iterable[Hashable], wanted: Iterable[Hashable]) -> list[float]:
    """The numerator and the denominator of F1."""
    first = Counter(said)
    second = Counter(wanted)
    return [2 * (first & second).total(), first.total() + second.total()]


def squad_words(text: str) -> list[str]:
    return re.sub(r"\b(a|an|the)\b", " ", text.lower().translate(str.maketrans("", "", string.punctuation))).split()


def row_statistics(job: Job, row: Row, response: str, tasks: Path) -> dict[str, list[float]]:
    """A row's statistics for each measure of its job, the primary one first."""
    wanted = row[job.answer]
    match job.kind:
        case "labels":
            return {"accuracy": [int(response == wanted)]}
        case "fields":
            return {"accuracy": [int(parsed(response) == wanted)]}
        case "sets" | "entities":
            said = parsed(response)
            items = [json.dumps(item, sort_keys=True) for item in said] if isinstance(said, list) else []
            counts = overlap(items, [json.dumps(item, sort_keys=True) for item in wanted])
            return {"micro F1": counts, "accuracy": [int(isinstance(said, list) and counts[0] == counts[1])]}
        case "scores":
            score = computed(response)
            return {"Spearman": [round(score, 4) if math.isfinite(score) else 0, float(wanted)]}
        case "passages":
            shared, total = overlap(squad_words(response), squad_words(wanted))
            return {"word F1": [round(shared / total, 4) if total else 1], "accuracy": [int(squad_words(response) == squad_words(wanted))]}
        case "text":
            references = row.get("references", [wanted])
            # The bootstrap of sacrebleu uses these two methods in the same way; its version is pinned.
            counts = CHARACTER_F._extract_corpus_statistics([response], [[text] for text in references])[0]
            return {"chrF": counts, "ROUGE-L": [round(ROUGE.score_multi(references, response)["rougeL"].fmeasure, 4)]}
        case "queries":
            result = query_result(job.database(tasks), response)
            return {"accuracy": [int(result is not None and result == query_result(job.database(tasks), wanted))]}
        case "goals":
            return {"accuracy": [int({said.strip() for said in response.split(", ")} == set(wanted))]}
        case "sums":
            return {"accuracy": [int(math.isclose(computed(response), float(row["answer"]), abs_tol=1e-3))]}
    raise ValueError(f"{job.train}: jobs of {job.kind} are scored only by improve itself")


def statistics(job: Job, rows: list[Row], responses: list[str], tasks: Path) -> dict[str, Statistics]:
    scored = [row_statistics(job, row, response.strip(), tasks) for row, response in zip(rows, responses, strict=True)]
    return {measure: [row[measure] for row in scored] for measure in scored[0]}


def value(measure: str, rows: Statistics) -> float:
    """A measure in points, at most 100."""
    table = np.asarray(rows)
    if measure == "chrF":
        return float(CHARACTER_F._compute_score_from_stats(table.sum(0).tolist()).score)
    if measure == "micro F1":
        return float(100 * table[:, 0].sum() / max(1, table[:, 1].sum()))
    if measure == "Spearman":
        return float(100 * spearmanr(table).statistic) if np.ptp(table, axis=0).all() else 0
    return float(100 * table.mean())


def interval(rows: int, statistic: Callable[[Any], float]) -> tuple[float, float]:
    """The 95 % bootstrap interval of a statistic, which gets the indices of the resampled rows."""
    draws = np.random.default_rng(1).integers(rows, size=(RESAMPLES, rows))
    low, high = np.percentile([statistic(draw) for draw in draws], [2.5, 97.5])
    return low, high


def lead(measure: str, first: Statistics, second: Statistics) -> tuple[float, float, float]:
    """The first's value minus the second's, with the ends of its paired 95 % bootstrap interval."""
    tables = np.asarray([first, second])
    low, high = interval(len(first), lambda rows: value(measure, tables[0, rows]) - value(measure, tables[1, rows]))
    return value(measure, first) - value(measure, second), low, high
