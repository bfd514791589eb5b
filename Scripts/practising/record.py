"""The record of the experiments, which holds numbers and no text of any row, and its tables."""

import math
import statistics

from improving.jobs import Row
from improving.record import RECORDS, locked, read_entries, write_entries

RECORD = RECORDS / "practice.json"


class MissingResultError(Exception):
    """An experiment cannot run, since it needs the result of another one."""


def recorded() -> dict[str, Row]:
    return {entry["name"]: entry for entry in read_entries(RECORD)}


def required(name: str, by: str) -> Row:
    """The entry of an experiment on which another one depends."""
    if not (entry := recorded().get(name)):
        raise MissingResultError(f"{by} needs the result of {name}; run that first")
    return entry


def keep(entry: Row) -> None:
    """Adds an entry; one process for each core may do so at the same time."""
    with locked(RECORD):
        entries = recorded() | {entry["name"]: entry}
        write_entries(RECORD, [entries[name] for name in sorted(entries)])


def difference(after: str, before: str) -> tuple[float, float]:
    """The paired difference of two strings of verdicts in points, and its standard error."""
    differences = [100 * (int(new) - int(old)) for new, old in zip(after, before, strict=True)]
    return statistics.fmean(differences), statistics.stdev(differences) / math.sqrt(len(differences))


def gain(after: str, before: str) -> str:
    """That difference with its 95 % interval by the normal approximation."""
    mean, error = difference(after, before)
    return f"{mean:+.1f} [{mean - 1.96 * error:.1f}, {mean + 1.96 * error:.1f}]"


def points(estimate: Row) -> str:
    return "{:.1f} [{:.1f}, {:.1f}]".format(*(100 * estimate[key] for key in ("value", "low", "high")))


def accuracy(verdicts: str) -> str:
    return f"{100 * verdicts.count('1') / len(verdicts):.1f}"


def table(heading: str, rows: list[list[object]]) -> list[str]:
    """The lines of a table after an empty one; none if it has no rows."""
    lines = [f"| {heading} |", "|---" * (heading.count("|") + 1) + "|", *(f"| {' | '.join(map(str, row))} |" for row in rows)]
    return ["", *lines] if rows else []


def answering_tables(entries: dict[str, Row]) -> list[str]:
    votes = [
        [entry["setting"], entry["n"], *(points(entry[key]) for key in ("sample", "greedy", "voted", "lead"))]
        for entry in entries.values()
        if "voted" in entry
    ]
    repairs = [
        [entry["setting"], entry["n"], entry["feedback"], f"{entry['fixed']} of {entry['made']}"]
        + [points(entry[key]) for key in ("first", "second", "newSamples", "lead")]
        for entry in entries.values()
        if "fixed" in entry
    ]
    return [
        *table("votes | n | one sample | greedy | vote of 8 | lead over greedy", votes),
        *table("repairs | n | feedback | repaired | first attempt | second | new samples | lead over new samples", repairs),
    ]


def timing_table(entries: dict[str, Row]) -> list[str]:
    """Milliseconds for each token, and the speed-up over the timing's own reference or else the plain one, and its range over the seeds."""
    phases = (("sampleSeconds", "tokensSampled"), ("trainSeconds", "tokensTrained"))

    def seconds(entry: Row, plain: Row, seed: int) -> float:
        return float(sum(entry[taken][seed] / entry[tokens][seed] * plain[tokens][seed] for taken, tokens in phases))

    rows: list[list[object]] = []
    for entry in sorted((entry for entry in entries.values() if "sampleSeconds" in entry), key=lambda entry: len(entry["changes"])):
        usual = entry if entry["name"].endswith("-reference") else entries.get(f"{entry['setting']}-timing-plain", entry)
        plain = entries.get(f"{entry['name']}-reference", usual)
        ratios = [seconds(plain, plain, seed) / seconds(entry, plain, seed) for seed in range(len(entry["sampleSeconds"]))]
        paces = [f"{1000 * sum(entry[taken]) / sum(entry[tokens]):.2f}" for taken, tokens in phases]
        rows.append([entry["name"], *paces, f"{statistics.geometric_mean(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"])
    return table("timing | ms a sampled token | ms a trained token | speed-up", rows)


def race_table(entries: dict[str, Row]) -> list[str]:
    """The time with each seed, and the speed-up over the earlier program on as many cores, with its range over the seeds."""
    rows: list[list[object]] = []
    for entry in (entry for entry in entries.values() if "processorSeconds" in entry):
        # Races on one core share it, so only their processor time counts.
        key, ending = ("elapsedSeconds", f"-{entry['cores']}cores") if "cores" in entry else ("processorSeconds", "")
        speed_up = ""
        if earlier := entries.get(f"{entry['setting']}-race-earlier{ending}"):
            ratios = [old / new for old, new in zip(earlier[key], entry[key], strict=True)]
            speed_up = f"{sum(earlier[key]) / sum(entry[key]):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
        rows.append([entry["name"], ", ".join(f"{one:.0f}" for one in entry[key]), speed_up])
    return table("race | seconds | speed-up", rows)


def peer_table(entries: dict[str, Row]) -> list[str]:
    rows: list[list[object]] = []
    for entry in entries.values():
        base = entry.get("base") or entries.get(f"{entry['setting']}-base")
        for point in entry.get("checkpoints", []):
            gains = [gain(point[key], base[key]) if base else "" for key in ("right", "content")]
            cost = [entry["cores"], f"{point['seconds'] / 60:.1f}", point["steps"]]
            rows.append([entry["name"], *cost, len(point["right"]), accuracy(point["right"]), *gains, point["characters"]])
    return table("timed | cores | minutes | steps | n | accuracy | gain | gain in content | characters", rows)


def lead_table(entries: dict[str, Row]) -> list[str]:
    """Each timed trial beside the last checkpoint of each trial of TRL with the same setting and as many cores."""
    last = {name: entry["checkpoints"][-1] for name, entry in entries.items() if "checkpoints" in entry}
    rows: list[list[object]] = [
        [ours, peer, *(gain(last[ours][key], last[peer][key]) for key in ("right", "content"))]
        for ours in last
        for peer in last
        if "-timed-" in ours and "-trl-" in peer and all(entries[ours][key] == entries[peer][key] for key in ("setting", "cores"))
    ]
    return table("timed | peer | lead | lead in content", rows)


def prompt_table(entries: dict[str, Row]) -> list[str]:
    rows = [
        [entry["setting"], label, len(tried["right"]), accuracy(tried["right"]), tried["cutOff"], "best" if label == entry["best"] else ""]
        for entry in entries.values()
        for label, tried in entry.get("messages", {}).items()
    ]
    return table("setting | system message | n | accuracy | cut off | choice", rows)


def course_tables(entries: dict[str, Row]) -> list[str]:
    """The stages of each run of `improve` on its validation rows, and the result on the test rows that it has set aside itself."""
    runs = [entry for entry in entries.values() if "ownTest" in entry]
    stages = [
        [entry["name"], stage["recipe"], f"{stage['seconds'] / 60:.0f}", f"{stage['responses']:,}", stage["n"]]
        + [f"{100 * stage['before']:.1f}", f"{100 * stage['after']:.1f}", "kept" if stage["isPromoted"] else "refused"]
        for entry in runs
        for stage in entry["stages"]
    ]
    tests: list[list[object]] = []
    for entry in runs:
        before, after = entry["ownTest"]["before"], entry["ownTest"]["after"]
        scores = [f"{points(side['accuracy'])}, n = {side['n']}" for side in (before, after)]
        tests.append([entry["name"], *scores, points(before["difference"]) if before["difference"] else ""])
    return [
        *table("improve | stage | minutes | responses | n | before | after | decision", stages),
        *table("improve's own test | untrained | trained | gain", tests),
    ]


def final_table(entries: dict[str, Row]) -> list[str]:
    def row(label: str, result: Row, control: Row | None) -> list[object]:
        after = result["verdicts"]
        start = [label, result["test"], len(after["right"])]
        if not control:
            return [*start, "not measured", accuracy(after["right"]), "", "", "", ""]
        before = control["verdicts"]
        if before["prompts"] != after["prompts"]:
            raise SystemExit(f"error: {result['name']} and {control['name']} have answered different prompts; measure one of them again")
        gains = [gain(after[key], before[key]) if key in after else "" for key in ("right", "content")]
        counts = [f"{before[key]}, {after[key]}" for key in ("cutOff", "unscorable")]
        return [*start, accuracy(before["right"]), accuracy(after["right"]), *gains, *counts]

    rows = [row(entry["final"], entry, entries.get(entry["control"])) for entry in entries.values() if "final" in entry]
    for entry in (entry for entry in entries.values() if "rival" in entry):
        rows.append(row(f"{entry['final']}, with {entry['rival']} as the control", entry, entries.get(entry["rival"])))
    return table("final | test | n | control | result | gain | gain in content | cut off in each | unscorable in each", rows)


def export_table(entries: dict[str, Row]) -> list[str]:
    rows: list[list[object]] = []
    for entry in (entry for entry in entries.values() if "exported" in entry):
        adapter, exported = entry["adapter"]["right"], entry["exported"]["right"]
        rows.append([entry["name"], len(adapter), accuracy(adapter), accuracy(exported), gain(exported, adapter)])
    return table("export | n | adapter | GGUF in llama.cpp | difference", rows)


def tables(entries: dict[str, Row]) -> str:
    lines = ["| screen | n | greedy | pass@1 | pass@8 |", "|---|--:|---|---|---|"]
    for entry in (entry for entry in entries.values() if "passAtK" in entry):
        cells = [points(entry[measure]) for measure in ("greedy", "meanAtK", "passAtK")]
        lines.append(f"| {entry['setting']} | {entry['n']} | {' | '.join(cells)} |")
    lines += [
        "",
        "| trial | n | accuracy | gain | gain in content | characters | tokens sampled | trained | core-minutes |",
        "|---|--:|--:|---|---|--:|--:|--:|--:|",
    ]
    for entry in (entry for entry in entries.values() if "right" in entry):
        right, base = entry["right"], entries.get(f"{entry['setting']}-base")
        cells = [str(len(right)), accuracy(right)]
        cells += [gain(entry[key], base[key]) if base and "recipe" in entry and key in entry else "" for key in ("right", "content")]
        cells += [f"{entry[key]:,}" if key in entry else "" for key in ("characters", "tokensSampled", "tokensTrained")]
        lines.append(f"| {entry['name']} | {' | '.join(cells)} | {entry['seconds'] / 60:.0f} |")
    others = (answering_tables, timing_table, race_table, peer_table, lead_table, prompt_table, course_tables, final_table, export_table)
    return "\n".join(lines + [line for other in others for line in other(entries)])
