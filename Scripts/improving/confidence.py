"""Compares the confidence that `apply` states with the scores of its responses. Run it as a module in Scripts.

`improve` gets five minutes on one core. A response's score is whether it is right, or for free text its chrF by sacrebleu. The
calibration error is the mean of |score - confidence| over ten bins of equal width, weighted by their rows (arXiv:1706.04599).
"""
# mypy: disable-error-code="import-not-found"

import argparse
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from .jobs import JOBS, Row, read_rows
from .measurement import Measurement, machine
from .record import OURS, RECORDS, read_entries, write_entries
from .scoring import interval, statistics, value

MINUTES = 5
# The jobs, with their test rows.
TESTED_ROWS = {"banking": 3080, "descriptions": 300}
BINS = 10
HIGH_CONFIDENCE = 0.9


class OneCoreMeasurement(Measurement):
    def autodidact(self, name: str, arguments: list[str]) -> Row:
        return super().autodidact(name, [*arguments, "--cores", "1"])


def measured(measurement: Measurement) -> Row:
    """The confidence and the score of each test row."""
    model = measurement.improved()["id"]
    responses = measurement.responses(model)
    measure, rows = next(iter(statistics(measurement.job, measurement.rows, responses, measurement.tasks).items()))
    return {
        "job": measurement.name,
        "machine": machine(),
        "confidences": [row["confidence"] for row in read_rows(measurement.folder / OURS / f"{model}.jsonl")],
        "scores": [round(value(measure, [row]) / 100, 3) for row in rows],
    }


def calibration_error(confidences: Any, scores: Any) -> float:
    bins = np.minimum((BINS * confidences).astype(int), BINS - 1)
    return float(np.abs(np.bincount(bins, scores - confidences)).sum() / len(scores))


def mean_score(scores: Any) -> str:
    if len(scores) == 0:
        return "no rows"
    low, high = interval(len(scores), lambda rows: float(scores[rows].mean()))
    return f"{100 * scores.mean():.1f} [{100 * low:.1f}, {100 * high:.1f}] on {len(scores)} rows"


def table_row(entry: Row) -> str:
    confidences = np.asarray(entry["confidences"])
    scores = np.asarray(entry["scores"])
    low, high = interval(len(scores), lambda rows: calibration_error(confidences[rows], scores[rows]))
    error = f"{100 * calibration_error(confidences, scores):.1f} [{100 * low:.1f}, {100 * high:.1f}]"
    is_high = confidences >= HIGH_CONFIDENCE
    return f"| {entry['job']} | {len(scores)} | {error} | {mean_score(scores[is_high])} | {mean_score(scores[~is_high])} |"


def main() -> None:
    build = Path(__file__).resolve().parents[2] / ".build"
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tasks", type=Path, help="the folder of the tasks")
    parser.add_argument("--work", type=Path, default=build / "confidence", help="the folder for runs and results")
    parser.add_argument("--program", default=str(build / "release/autodidact"))
    parser.add_argument("--record", type=Path, default=RECORDS / "confidence.json", help="results that are not repeated")
    options = parser.parse_args()
    entries = read_entries(options.record)
    for name, rows in TESTED_ROWS.items():
        if all(entry["job"] != name for entry in entries):
            entries.append(measured(OneCoreMeasurement(name, replace(JOBS[name], minutes=MINUTES, test_rows=rows), options)))
            write_entries(options.record, entries)
    print(f"| job | n | calibration error | score at a confidence of {HIGH_CONFIDENCE} or more | below |\n|---|--:|---|---|---|")
    print("\n".join(table_row(entry) for entry in entries))


if __name__ == "__main__":
    main()
