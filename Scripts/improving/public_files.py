"""Counts the files of public_files.txt whose job `improve` recognises. Run it as a module in Scripts.

Each file goes to `improve` without options, but with a model that does not exist: the program states the job, and stops before it
trains. (`check` would read some files as plain task files.) If it refuses the file, and its message prints each listed option with its
value, it runs once more with these. Options that a mere note suggests are not taken. A job is right if its kind, its prompt columns and
its answer column are the listed ones. A refused file counts as not recognised, even if the refusal is justified; a missing one is not
counted.
"""

import argparse
import re
import shlex
import subprocess
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
BAD_INPUT = 2
SUMMARY = re.compile(r"^The rows were taken for (.+?): \d+ \w+ to learn from", re.MULTILINE)
# The first words of a summary, for the kinds whose name differs from them; the first match counts.
KINDS = {
    "JSON objects that quote entities": "entities",
    "JSON objects": "objects",
    "SQL queries": "queries",
    "answers that must be equal": "exact",
    "free text": "text",
    "multiple choice": "choices",
    "questions on a passage": "passages",
    "sets of labels": "label-sets",
    "short answers": "short-answers",
    "tool calls": "tool-calls",
}


@dataclass(frozen=True)
class PublicFile:
    """A line of the list; column names are in small letters."""

    path: Path
    kinds: set[str]
    prompts: set[str]
    answers: set[str]
    options: list[str]

    @classmethod
    def parse(cls, line: str) -> "PublicFile":
        repository, path, kinds, prompts, answers, options = (cell.strip() for cell in line.split("|"))
        return cls(Path(repository, path), names(kinds), names(prompts), names(answers), shlex.split(options))

    def is_described_by(self, summary: str) -> bool:
        kind = next((kind for words, kind in KINDS.items() if summary.startswith(words)), re.split("[ ,]", summary)[0])
        needed = {name for name in self.prompts if not name.endswith("?")}
        allowed = {name.removesuffix("?") for name in self.prompts}
        return kind in self.kinds and needed <= columns(summary, "prompts") <= allowed and columns(summary, "answers") == self.answers

    def is_remedied_by(self, refusal: str) -> bool:
        """Whether the message prints each option with exactly its value."""
        pairs = zip(self.options[::2], self.options[1::2], strict=True)
        return all(f" {shlex.join(pair)} " in f" {refusal} " for pair in pairs)


def names(cell: str) -> set[str]:
    return set(cell.lower().split(",")) - {""}


def columns(summary: str, role: str) -> set[str]:
    """The columns that a summary names for "prompts" or "answers"."""
    found = re.search(rf"{role} in '(.+?)'(?:,|$)", summary)
    return set(found[1].lower().split("' and '")) if found else set()


def recognise(program: str, path: Path, options: list[str]) -> tuple[bool, str]:
    """Whether `improve` accepts the rows, and its summary of the job or its refusal."""
    with tempfile.TemporaryDirectory() as scratch:
        command = [program, "improve", str(path), *options, "--model", f"{scratch}/absent", "--store", f"{scratch}/store", "--cores", "1"]
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8")
    if ended.returncode == BAD_INPUT:
        if summary := SUMMARY.search(ended.stdout):
            return True, summary[1]
        if refusal := re.search(rf"^error: {re.escape(str(path))}:? ?(.+)", ended.stdout, re.MULTILINE):
            return False, refusal[1]
    raise SystemExit(f"error: {shlex.join(command)} neither stated a job nor refused the file (exit {ended.returncode}):\n{ended.stdout}")


def judge(program: str, folder: Path, file: PublicFile) -> tuple[str, str]:
    """The outcome for a file, and the program's words."""
    path = folder / file.path
    if not path.is_file():
        return "missing", "no such file"
    outcome = "right"
    is_accepted, message = recognise(program, path, [])
    if not is_accepted and file.options:
        if not file.is_remedied_by(message):
            return "refused", f"{message} [does not offer {shlex.join(file.options)}]"
        outcome = "right with options"
        is_accepted, message = recognise(program, path, file.options)
    if not is_accepted:
        return "refused", message
    if not file.is_described_by(message):
        right = f"{' or '.join(sorted(file.kinds))}, from {sorted(file.prompts)} to {sorted(file.answers)}"
        return "wrong", f"{message} [should be {right}]"
    return outcome, message


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="holds the files as OWNER/NAME/PATH")
    parser.add_argument("--program", default=str(HERE.parents[1] / ".build/release/autodidact"), help="the program to measure")
    arguments = parser.parse_args()
    lines = (HERE / "public_files.txt").read_text(encoding="utf-8").splitlines()
    files = [PublicFile.parse(line) for line in lines if line and not line.startswith("#")]
    counts: Counter[str] = Counter()
    for file in files:
        outcome, message = judge(arguments.program, arguments.folder.resolve(), file)
        counts[outcome] += 1
        print(f"{outcome:18}  {file.path}: {message}", flush=True)
    totals = ", ".join(f"{counts[outcome]} {outcome}" for outcome in ("right", "right with options", "wrong", "refused"))
    print(f"Of {len(files) - counts['missing']} files: {totals}. Missing: {counts['missing']}.")


if __name__ == "__main__":
    main()
