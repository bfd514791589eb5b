"""Counts how a stranger fares with the files of a list, such as untried/1.txt. Run it as a module in Scripts.

Each file goes to `check --json` without options; if it is refused, with the first options that the refusal prints; and unless it is right
at once, with only --answer-field, naming each right column (each column, if the list describes the answer by its content). Advice that is a
shell command, or a mere note, is not followed. A job is right if its kind and its columns are the listed ones. Plain text and pairs for
retrieval are right if the refusal names them and advises no option with a value. A job is wrong in silence if it is accepted without a
warning; a note is no warning.

A list measures the program only until the program has been changed with its files at hand.
"""

import argparse
import json
import re
import shlex
import subprocess
import tempfile
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from improving.public_files import BAD_INPUT, HERE, SUMMARY, PublicFile, is_named, read_list

# The words by which a refusal names rows that are not trained on.
UNTRAINED = {"plain-text": "plain text", "retrieval": "retrieval"}
# An option with its value as a shell word; a quoted word may hold any sign.
OPTION = r"--(?:answer-field|prompt-field|kind) (?:(?:'[^']*'|\\')+|(?!\()[^\s;]*[^\s;,.)])"
ADVICE = re.compile(rf"(?:: |add |as ){OPTION}(?: {OPTION})*")
TIME_LIMIT = 600


@dataclass(frozen=True)
class Reading:
    """The program's summary of a job with one example, or its refusal."""

    message: str
    is_accepted: bool = False
    prompt: str = ""
    answer: str = ""
    has_warning: bool = False
    # The names that the program quotes, with those of the columns that it leaves out.
    columns: tuple[str, ...] = ()

    @property
    def advice(self) -> tuple[str, ...]:
        """The first options that a refusal prints with their values; none if it first asks for a database."""
        found = None if self.is_accepted else ADVICE.search(self.message.partition("--database")[0])
        return tuple(shlex.split(found[0][found[0].index("--") :])) if found else ()

    def is_right_for(self, file: PublicFile) -> bool:
        if self.is_accepted:
            return file.is_described_by(self.message, self.prompt, self.answer)
        return not self.advice and any(UNTRAINED[kind] in self.message for kind in file.kinds & UNTRAINED.keys())


@dataclass(frozen=True)
class Outcome:
    """The goals that a file meets, and the readings that were needed, by their options."""

    is_right_at_once: bool
    is_right_by_advice: bool
    is_right_if_named: bool
    misleads: bool
    readings: dict[tuple[str, ...], Reading]


@cache
def check(program: str, path: Path, options: tuple[str, ...]) -> Reading:
    command = [program, "check", str(path), *options, "--json"]
    with tempfile.TemporaryDirectory() as scratch:
        ended = subprocess.run(command, cwd=scratch, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=TIME_LIMIT)
    if ended.returncode not in (0, BAD_INPUT):
        raise SystemExit(f"error: {shlex.join(command)} ended with exit code {ended.returncode}:\n{ended.stderr}")
    findings = json.loads(ended.stdout or "{}")
    # The exit code is that of `run`, which refuses some files that `improve` takes.
    summary = SUMMARY.search(findings.get("job", ""))
    if not summary:
        # The notes before an error may print options too.
        refusal = findings.get("job") or ended.stderr[ended.stderr.find("error: ") :]
        return Reading(" ".join(refusal.replace(str(path), path.name).split()), columns=quoted_names(refusal + ended.stderr))
    lines = findings["preview"]["example"]
    example = {found[1]: found[2] for line in lines if (found := re.fullmatch(r"  (prompt|answer) +(.*)", line))}
    has_warning = any(line.startswith("warning:") for line in lines + ended.stderr.splitlines())
    return Reading(summary[1], True, example.get("prompt", ""), example.get("answer", ""), has_warning, quoted_names(findings["job"]))


def quoted_names(text: str) -> tuple[str, ...]:
    """The names between quotes in a message; the apostrophe in an example value begins none."""
    return tuple(dict.fromkeys(re.findall(r"(?<!\w)'([^'\n]+)'(?!\w)", text)))


def answer_fields(file: PublicFile, first: Reading) -> list[str]:
    """The values of --answer-field with which a user could name the right column.

    The program names the columns of a nested file and of one without a header, so these names are taken from its first message.
    """
    shown = list(first.columns)
    if not file.answers.choices:
        return shown
    needed = [[name for name in choice if not name.endswith("?")] for choice in file.answers.choices]
    return [",".join(next((column for column in shown if is_named(column, name)), name) for name in names) for names in needed if names]


def judge(program: str, path: Path, file: PublicFile) -> Outcome:
    first = check(program, path, ())
    advised = check(program, path, first.advice)
    readings = {(): first, first.advice: advised}
    is_right_if_named = first.is_right_for(file)
    for field in answer_fields(file, first):
        if not is_right_if_named:
            options = ("--answer-field", field)
            readings[options] = check(program, path, options)
            is_right_if_named = readings[options].is_right_for(file)
    is_right_by_advice = first.is_right_for(file) or advised.is_right_for(file)
    misleads = advised.is_accepted and not is_right_by_advice and not (first.is_accepted and first.has_warning)
    return Outcome(first.is_right_for(file), is_right_by_advice, is_right_if_named, misleads, readings)


def show(file: PublicFile, outcome: Outcome) -> None:
    verdicts = {
        "right": outcome.is_right_at_once,
        "right by advice": outcome.is_right_by_advice,
        "WRONG": outcome.misleads,
        "right if named": outcome.is_right_if_named,
    }
    print(f"{next((verdict for verdict, holds in verdicts.items() if holds), 'no way on'):15}  {file.path}", flush=True)
    if not outcome.is_right_at_once:
        print(f"    should be: {file.right_job}")
        for options, reading in outcome.readings.items():
            print(f"    {shlex.join(options) or 'no option'}: {reading.message}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("list", type=Path, help="the files with their right jobs")
    parser.add_argument("folder", type=Path, help="holds the files as OWNER/NAME/PATH")
    parser.add_argument("--program", type=Path, default=HERE.parents[1] / ".build/release/autodidact", help="the program to measure")
    arguments = parser.parse_args()
    folder, files = arguments.folder.resolve(), read_list(arguments.list)
    if missing := [str(file.path) for file in files if not (folder / file.path).exists()]:
        raise SystemExit(f"error: {folder} lacks {', '.join(missing)}; copy them from their repositories")
    outcomes = []
    for file in files:
        outcomes.append(judge(str(arguments.program.resolve()), folder / file.path, file))
        show(file, outcomes[-1])
    counts = {
        "the right job with no option": sum(outcome.is_right_at_once for outcome in outcomes),
        "with at most the first advice that is printed": sum(outcome.is_right_by_advice for outcome in outcomes),
        "with at most the answer's column named": sum(outcome.is_right_if_named for outcome in outcomes),
        "wrong in silence, or by following the first advice": sum(outcome.misleads for outcome in outcomes),
    }
    print()
    for goal, count in counts.items():
        print(f"{goal:50}  {count:2} of {len(files)}  {100 * count / len(files):3.0f} %")


if __name__ == "__main__":
    main()
