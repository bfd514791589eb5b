"""Compares five minutes of `improve --by weights` with ten and five minutes of AdamW; run it as `python -m improving.half_time`.

Leave the machine idle. docs/background/measuring-speed.md has the method.
"""

import argparse
import sys
from pathlib import Path

from .jobs import JOBS
from .measurement import Measurement, run_all
from .record import OURS, RECORDS, table

EQUAL_TIME = "equal-time"
ADAMW = ["--set", "training.optimizer=adamw"]


class HalfTime(Measurement):
    """A job without predictors, whose peers are `improve` itself with AdamW in all blocks, at twice the time and at equal time."""

    def run(self) -> None:
        self.run_side(OURS, "defaults", self.job.minutes / 2, [])
        self.run_side("peer", "AdamW", self.job.minutes, ADAMW)
        self.run_side(EQUAL_TIME, "AdamW", self.job.minutes / 2, ADAMW)

    def run_side(self, side: str, method: str, minutes: float, options: list[str]) -> None:
        if not self.begins(side):
            return
        # All sides share the store in this folder.
        (self.folder / OURS).mkdir(parents=True, exist_ok=True)
        arguments = self.arguments() + ["--by", "weights", *options]
        arguments[arguments.index("--time") + 1] = f"{60 * minutes:.0f}s"
        result = self.autodidact(f"{side}/improve", arguments)
        self.keep(side, method, result["seconds"]["total"], self.responses(result["id"]))


def main() -> None:
    root = Path(__file__).resolve().parents[2]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tasks", type=Path, help="the folder of the tasks")
    parser.add_argument("jobs", nargs="+", choices=JOBS)
    parser.add_argument("--work", type=Path, default=root / ".build/half-time", help="the folder for runs and results")
    parser.add_argument("--program", default=str(root / ".build/release/autodidact"))
    parser.add_argument("--record", type=Path, default=RECORDS / "half_time.json", help="the results so far")
    parser.add_argument("--only", choices=[OURS, "peer", EQUAL_TIME], help="measure one side")
    parser.add_argument("--again", action="store_true", help="measure anew, and replace the entries of the record")
    options = parser.parse_args()
    measurements = [HalfTime(name, JOBS[name], options) for name in options.jobs]
    failures = run_all(measurements)
    print(table({each.name: each.sides() for each in measurements}))
    if failures:
        sys.exit("\n".join(failures))


if __name__ == "__main__":
    main()
