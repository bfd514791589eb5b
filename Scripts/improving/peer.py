"""Trains the peer of one job, and prints its responses to the test rows as a line of JSON; run it as `python -m improving.peer`."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
import os
import time
from pathlib import Path

import torch

from .jobs import JOBS, Job, Row
from .sentences import BiEncoder, Classifier, CrossEncoder, SetClassifier
from .spans import Reader, Tagger
from .tuning import Contest, Learner, search
from .writing import Writer


def learners(job: Job, rows: list[Row]) -> list[Learner]:
    """The encoders that can learn a job; none if its answers must be written."""
    match job.kind:
        case "labels":
            return [Classifier(job, sorted({row[job.answer] for row in rows}))]
        case "sets":
            return [SetClassifier(job, sorted({label for row in rows for label in row[job.answer]}))]
        case "scores":
            return [BiEncoder(job), CrossEncoder(job)]
        case "entities" | "fields":
            return [Tagger(job, rows)]
        case "passages":
            return [Reader(job)]
    return []


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("job", choices=[name for name, job in JOBS.items() if job.reference == "peer"])
    parser.add_argument("seconds", type=float)
    parser.add_argument("--precision", choices=["bf16", "fp32"], default="fp32", help="that of TRL")
    parser.add_argument("--test-rows", type=int, help="the number of test rows (default: the job's)")
    options = parser.parse_args()
    if "TASKS" not in os.environ:
        parser.error("set TASKS to the folder of the tasks")
    tasks = Path(os.environ["TASKS"])
    job = JOBS[options.job]
    torch.manual_seed(1)
    contest = Contest(job, tasks)
    if encoders := learners(job, contest.train):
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
