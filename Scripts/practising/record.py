"""The record of the experiments, which holds numbers and no text of any row, and its tables."""

import fcntl
import math
import os
import statistics
from pathlib import Path

from improving.jobs import Row
from improving.record import read_entries, write_entries

RECORD = Path(__file__).with_name("record.json")


def recorded() -> dict[str, Row]:
    return {entry["name"]: entry for entry in read_entries(RECORD)}


def keep(entry: Row) -> None:
    """Adds an entry; one process for each core may do so at the same time."""
    folder = os.open(RECORD.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        entries = recorded() | {entry["name"]: entry}
        write_entries(RECORD, [entries[name] for name in sorted(entries)])
    finally:
        os.close(folder)


def gain(after: str, before: str) -> str:
    """The paired difference of two strings of verdicts in points, with its 95 % interval by the normal approximation."""
    differences = [100 * (int(new) - int(old)) for new, old in zip(after, before, strict=True)]
    mean, margin = statistics.fmean(differences), 1.96 * statistics.stdev(differences) / math.sqrt(len(differences))
    return f"{mean:+.1f} [{mean - margin:.1f}, {mean + margin:.1f}]"


def tables(entries: dict[str, Row]) -> str:
    lines = ["| screen | n | greedy | pass@1 | pass@8 |", "|---|--:|---|---|---|"]
    for entry in (entry for entry in entries.values() if "passAtK" in entry):
        figures = [{key: 100 * share for key, share in entry[measure].items()} for measure in ("greedy", "meanAtK", "passAtK")]
        cells = ["{value:.1f} [{low:.1f}, {high:.1f}]".format(**figure) for figure in figures]
        lines.append(f"| {entry['setting']} | {entry['n']} | {' | '.join(cells)} |")
    lines += [
        "",
        "| trial | n | accuracy | gain | gain in content | characters | tokens sampled | trained | core-minutes |",
        "|---|--:|--:|---|---|--:|--:|--:|--:|",
    ]
    for entry in (entry for entry in entries.values() if "right" in entry):
        right, base = entry["right"], entries.get(f"{entry['setting']}-base")
        cells = [str(len(right)), f"{100 * right.count('1') / len(right):.1f}"]
        cells += [gain(entry[key], base[key]) if base and "recipe" in entry and key in entry else "" for key in ("right", "content")]
        cells += [f"{entry[key]:,}" if key in entry else "" for key in ("characters", "tokensSampled", "tokensTrained")]
        lines.append(f"| {entry['name']} | {' | '.join(cells)} | {entry['seconds'] / 60:.0f} |")
    return "\n".join(lines)
