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
from fnmatch import fnmatchcase
from pathlib import Path

HERE = Path(__file__).resolve().parent
BAD_INPUT = 2
SUMMARY = re.compile(r"^The rows were taken for (.+?): \d+ \w+ to learn from", re.MULTILINE)
# The first words of a summary, for the kinds whose name differs from them; the first match counts.
KINDS = {
    "JSON objects that quote entities": "entities",
    "JSON objects": "objects",
    "Python programs": "programs",
    "SQL queries": "queries",
    "answers that must be equal": "exact",
    "free text": "text",
    "mathematics": "math",
    "multiple choice": "choices",
    "questions on a passage": "passages",
    "sets of labels": "label-sets",
    "short answers": "short-answers",
    "tool calls": "tool-calls",
}


@dataclass(frozen=True)
class Columns:
    """The right columns of prompts or of answers, in the notation that public_files.txt explains."""

    cell: str

    @property
    def choices(self) -> list[list[str]]:
        """The right sets of names; none if the columns are described by their content."""
        return [] if self.cell.startswith("~") else [[name for name in choice.split(",") if name] for choice in self.cell.split(" or ")]

    def match(self, found: list[str], example: str) -> bool:
        """Whether the program has read the right columns, given their names and their text in one row."""
        if not self.choices:
            return re.search(self.cell[1:], example) is not None
        return any(
            all(any(is_named(column, name) for column in found) for name in choice if not name.endswith("?"))
            and all(any(is_named(column, name) for name in choice) for column in found)
            for choice in self.choices
        )


@dataclass(frozen=True)
class PublicFile:
    """A line of a list."""

    path: Path
    kinds: set[str]
    prompts: Columns
    answers: Columns
    options: list[str]

    @classmethod
    def parse(cls, line: str) -> "PublicFile":
        # A regular expression may have a bar too, but without spaces around it.
        repository, path, kinds, prompts, answers, *options = (cell.strip() for cell in re.split(r"(?<= )\|(?= |$)", line))
        whole_path = Path(repository.partition("@")[0], path)
        return cls(whole_path, set(kinds.split(",")), Columns(prompts), Columns(answers), shlex.split("".join(options)))

    @property
    def right_job(self) -> str:
        return f"{' or '.join(sorted(self.kinds))}, from {self.prompts.cell or 'nothing'} to {self.answers.cell or 'nothing'}"

    def is_described_by(self, summary: str, prompt: str = "", answer: str = "") -> bool:
        """Whether a summary, with the prompt and the answer of an example, states the right job."""
        kind = next((kind for words, kind in KINDS.items() if summary.startswith(words)), re.split("[ ,]", summary)[0])
        has_columns = self.prompts.match(columns(summary, "prompts"), prompt) and self.answers.match(columns(summary, "answers"), answer)
        return kind in self.kinds and has_columns

    def is_remedied_by(self, refusal: str) -> bool:
        """Whether the message prints each option with exactly its value."""
        pairs = zip(self.options[::2], self.options[1::2], strict=True)
        return all(f" {shlex.join(pair)} " in f" {refusal} " for pair in pairs)


def read_list(path: Path) -> list[PublicFile]:
    return [PublicFile.parse(line) for line in path.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]


def is_named(column: str, name: str) -> bool:
    """Whether a name of a list means a column of the program, which ignores case, spaces and hyphens."""
    found, listed = (re.sub("[ -]", "_", text.lower()) for text in (column, name.removesuffix("?")))
    return fnmatchcase(found, listed) or fnmatchcase(found, f"*.{listed}")


def columns(summary: str, role: str) -> list[str]:
    """The columns that a summary names for "prompts" or "answers"."""
    found = re.search(rf"{role} in '(.+?)'(?: and \d+ more)?(?:,|$)", summary)
    return found[1].split("' and '") if found else []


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
        return "wrong", f"{message} [should be {file.right_job}]"
    return outcome, message


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="holds the files as OWNER/NAME/PATH")
    parser.add_argument("--program", default=str(HERE.parents[1] / ".build/release/autodidact"), help="the program to measure")
    arguments = parser.parse_args()
    files = read_list(HERE / "public_files.txt")
    counts: Counter[str] = Counter()
    for file in files:
        outcome, message = judge(arguments.program, arguments.folder.resolve(), file)
        counts[outcome] += 1
        print(f"{outcome:18}  {file.path}: {message}", flush=True)
    totals = ", ".join(f"{counts[outcome]} {outcome}" for outcome in ("right", "right with options", "wrong", "refused"))
    print(f"Of {len(files) - counts['missing']} files: {totals}. Missing: {counts['missing']}.")


if __name__ == "__main__":
    main()
