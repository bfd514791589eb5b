"""The record of the measurements, which holds numbers and no text of any row, and its table."""

import fcntl
import hashlib
import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field
from pathlib import Path

from .jobs import Job, Row
from .scoring import Statistics, lead, value

OURS = "ours"
RECORDS = Path(__file__).resolve().parents[1] / "records"


@dataclass
class Entry:
    """The result of one side on one job."""

    job: str
    side: str
    conditions: str
    machine: str
    method: str
    seconds: float
    statistics: dict[str, Statistics]
    validation: dict[str, float] = field(default_factory=dict)


def digest(job: Job, tasks: Path) -> str:
    rows = (tasks / job.train).read_bytes() + json.dumps(job.tested(tasks)).encode()
    return hashlib.sha256(rows).hexdigest()[:16]


def conditions(job: Job, tasks: Path) -> str:
    """The time limit and a digest of the rows; entries compare only if these are equal."""
    return f"{job.minutes:g} min, rows {digest(job, tasks)}"


class Record:
    """A JSON list with one line for each job and side."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def entries(self) -> list[Entry]:
        return [Entry(**entry) for entry in read_entries(self.path)]

    def sides(self, job: str, wanted: str) -> dict[str, Entry]:
        return {entry.side: entry for entry in self.entries() if entry.job == job and entry.conditions == wanted}

    def keep(self, new: Entry) -> None:
        with locked(self.path):
            entries = {(entry.job, entry.side): entry for entry in [*self.entries(), new]}
            write_entries(self.path, [asdict(entries[key]) for key in sorted(entries)])


@contextmanager
def locked(record: Path) -> Iterator[None]:
    """Lets one process at a time change a record. The lock is on its folder, since writing replaces the file."""
    folder = os.open(record.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)


def read_entries(path: Path) -> list[Row]:
    """The entries of a record; none if its file does not exist yet."""
    entries: list[Row] = json.loads(path.read_text(encoding="utf-8")) if path.exists() else []
    return entries


def write_entries(path: Path, entries: list[Row]) -> None:
    """Replaces a file by a JSON list with one entry on each line."""
    lines = [json.dumps(entry, separators=(",", ":")) for entry in entries]
    draft = path.with_suffix(".tmp")
    draft.write_text("[\n" + ",\n".join(lines) + "\n]\n", encoding="utf-8")
    draft.replace(path)


def table_lines(job: str, ours: Entry | None, theirs: Entry | None) -> list[str]:
    known = ours or theirs
    if known is None:
        return [f"| `{job}` | not measured | | | | | | |"]
    lines: list[str] = []
    for measure, rows in known.statistics.items():
        cells = ["" if lines else f"`{job}`", measure, str(len(rows))]
        cells += [f"{value(measure, side.statistics[measure]):.1f}" if side else "–" for side in (ours, theirs)]
        cells.append("{:+.1f} [{:.1f}, {:.1f}]".format(*lead(measure, rows, theirs.statistics[measure])) if ours and theirs else "")
        cells += [f"{side.method}, {side.seconds:.0f} s" if side and not lines else "" for side in (ours, theirs)]
        lines.append("| " + " | ".join(cells) + " |")
    return lines


def table(jobs: dict[str, dict[str, Entry]]) -> str:
    """The Markdown table of these jobs' sides; the first measure of a job is its primary one."""
    lines = ["| job | measure | n | `improve` | peer | lead, 95 % interval | winner of `improve` | best peer |"]
    lines.append("|---|---|--:|--:|--:|---|---|---|")
    for job, sides in jobs.items():
        rivals: list[Entry | None] = [entry for side, entry in sides.items() if side != OURS]
        for rival in rivals or [None]:
            lines += table_lines(job, sides.get(OURS), rival)
    machines = sorted({entry.machine for sides in jobs.values() for entry in sides.values()})
    return "\n".join(lines) + (f"\n\nMeasured on: {'; '.join(machines)}." if machines else "")
