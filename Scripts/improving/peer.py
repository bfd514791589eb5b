"""Trains the peer of one job, and prints its responses to the test rows as a line of JSON; run it as `python -m improving.peer`."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
import os
import time
from collections.abc import Callable
from pathlib import Path

import torch
from peers.allocator import keep_freed_memory

from .jobs import JOBS, Job, Row
from .sentences import BiEncoder, Classifier, CrossEncoder, SetClassifier
from .spans import Reader, Tagger
from .tuning import Contest, Learner, Source, search
from .writing import Writer


def families(job: Job, rows: list[Row], precision: str) -> list[list[Learner]]:
    """Each kind of learner that can learn a job, on each of its encoders; none if its answers must be written."""

    def on_encoders(kind: Callable[..., Learner], *details: object) -> list[Learner]:
        return [kind(job, Source(name, precision), *details) for name in job.encoders]

    match job.kind:
        case "labels":
            return [on_encoders(Classifier, sorted({row[job.answer] for row in rows}))]
        case "sets":
            return [on_encoders(SetClassifier, sorted({label for row in rows for label in row[job.answer]}))]
        case "scores":
            return [on_encoders(BiEncoder), on_encoders(CrossEncoder)]
        case "entities" | "fields":
            return [on_encoders(Tagger, rows)]
        case "passages":
            return [on_encoders(Reader)]
    return []


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("job", choices=[name for name, job in JOBS.items() if job.reference == "peer"])
    parser.add_argument("seconds", type=float)
    parser.add_argument("--precision", choices=["bf16", "fp32"], default="fp32", help="that of the matrix products")
    parser.add_argument("--test-rows", type=int, help="the number of test rows (default: the job's)")
    options = parser.parse_args()
    if "TASKS" not in os.environ:
        parser.error("set TASKS to the folder of the tasks")
    tasks = Path(os.environ["TASKS"])
    job = JOBS[options.job]
    keep_freed_memory()
    torch.manual_seed(1)
    contest = Contest(job, tasks)
    if encoders := families(job, contest.train, options.precision):
        began = time.monotonic()
        best = search(contest, encoders, options.seconds)
        validation = contest.trials
    else:
        writer = Writer(job, tasks, options.precision)
        validation = {}
        began = time.monotonic()
        best = writer.trained(options.seconds)
    seconds = time.monotonic() - began
    responses = best.answer(job.questions(job.tested(tasks)[: options.test_rows]))
    print(json.dumps({"method": best.name, "seconds": seconds, "validation": validation, "responses": responses}))


if __name__ == "__main__":
    main()
