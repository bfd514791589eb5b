"""Compares the answers of `export --onnx` in ONNX Runtime with those of `apply`; Scripts/onnx starts it.

Each job is learned by `improve`, and its winner is compared. For each kind of head, a blend of every kind of member then takes the
winner's place in the store. Responses must be equal, and probabilities must agree within the rounding of `apply`. Every graph must pass
onnx's checker, and every form of the exported module must pass ruff and mypy.
"""
# mypy: disable-error-code="import-not-found"

import argparse
import importlib.util
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import onnx
import onnxruntime

from graphs.jobs import JOBS, Job, Row, new_rows, training_rows
from graphs.members import CARD, ENCODERS, plant

# `apply` writes four decimals.
TOLERANCE = 2e-4


class Trial:
    """The comparisons in one scratch folder."""

    def __init__(self, program: str, work: Path) -> None:
        self.program, self.work = program, work
        self.modules: set[str] = set()
        self.failures = 0

    def run(self, store: Path, *arguments: str | Path) -> Any:
        command = [self.program, *map(str, arguments), "--store", str(store), "--cores", "1", "--json"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"error: {' '.join(command)} failed:\n{done.stderr}")
        return json.loads(done.stdout)

    def compare(self, title: str, store: Path, run: str, file: Path) -> bool:
        """Reports whether an improvement's export answers the rows of a file as `apply` does."""
        folder, answered = self.work / "export", self.work / "answered.jsonl"
        self.run(store, "export", run, "--onnx", folder)
        for graph in folder.glob("*/model.onnx"):
            onnx.checker.check_model(graph, full_check=True)
        self.modules.add((folder / "predictor.py").read_text(encoding="utf-8"))
        model = load(folder)
        has_labels = model.card["output"]["kind"] in ("label", "labelSet")
        self.run(store, "apply", run, file, "--output", answered, *["--probabilities"] * has_labels)
        rows, faults, largest = read(file), [], 0.0
        for number, (row, written) in enumerate(zip(rows, read(answered), strict=True), 1):
            # The added columns come last, under other names if the row has theirs.
            response, *figures = [value for name, value in written.items() if name not in row]
            (answer,) = model.answer([row])
            own = [] if answer is None else [answer.confidence, *(answer.probabilities or {}).values()]
            distance = max((abs((ours or 0) - (theirs or 0)) for ours, theirs in zip(own, figures, strict=False)), default=0)
            largest = max(largest, distance)
            if (answer and answer.response) != response or distance > TOLERANCE:
                faults.append(f"  row {number}: {str(answer)[:300]}, but apply wrote {str(response)[:300]!r} and {figures}")
        print(f"{title}: {len(rows) - len(faults)} of {len(rows)} answers agree; probabilities within {largest:.5f}", *faults[:3], sep="\n")
        shutil.rmtree(folder)
        answered.unlink()
        self.failures += bool(faults)
        return not faults

    def learn(self, name: str, job: Job) -> None:
        store, training, new = self.work / name, self.work / f"{name}.jsonl", self.work / "new.jsonl"
        write(training_rows(job), training)
        write(new_rows(job), new)
        encoder = ENCODERS / "wordpiece" if job.kind == "passage" else "words"
        result = self.run(store, "improve", training, "--by", "predictor", "--embeddings", encoder, "--time", "5s", *job.options)
        predictor = store / "improvements" / result["id"] / "predictor"
        card = json.loads((predictor / CARD).read_text(encoding="utf-8"))
        if card["output"]["kind"] != job.kind:
            sys.exit(f"error: the job {name} got a head for {card['output']['kind']}, not {job.kind}")
        self.compare(f"{name}, {card['name']}", store, "last", new)
        if not job.is_blended:
            return

        def agrees(title: str, members: list[Row], output: Row) -> bool:
            stated = {key: value for key, value in (card["output"] | output).items() if value is not None}
            (predictor / CARD).write_text(json.dumps(card | {"format": 6, "members": members, "output": stated}), encoding="utf-8")
            return self.compare(f"{name}, {title}", store, "last", new)

        # A small weight keeps the winner from hiding the others behind a probability of 1.
        members = [member | {"weight": 0.1} for member in card["members"]] + plant(predictor)
        if not agrees(f"blend of {len(members)}", members, {}):
            for member in members:
                agrees(member["folder"], [member], {})
        if job.kind == "label":
            agrees("blend that reads only the start of a text", members, {"readsWholeTexts": None})
        elif job.kind in ("entities", "passage"):
            agrees("blend on divided words", members, {"wordDivision": "syllables", "transitions": None, "allowsEmpty": False})

    def lint(self) -> None:
        files = [self.work / f"predictor_{number}.py" for number in range(len(self.modules))]
        for file, text in zip(files, sorted(self.modules), strict=True):
            file.write_text(text, encoding="utf-8")
        rules = Path(__file__).resolve().parent.parent / "linting/ruff.toml"
        for tool in (["ruff", "check", "--no-cache", "--config", str(rules)], ["mypy", "--strict", "--cache-dir", str(self.work / "mypy")]):
            self.failures += subprocess.run([sys.executable, "-m", *tool, *files], check=False).returncode != 0


def load(folder: Path) -> Any:
    specification = importlib.util.spec_from_file_location("predictor", folder / "predictor.py")
    assert specification and specification.loader
    module = sys.modules["predictor"] = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(module)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    return module.Predictor(options=options)


def read(file: Path) -> list[Row]:
    return [json.loads(line) for line in file.read_text(encoding="utf-8").split("\n") if line]


def write(rows: list[Row], file: Path) -> None:
    file.write_text("".join(json.dumps(row) + "\n" for row in rows), encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Scripts/onnx", description=__doc__)
    parser.add_argument("--program", required=True)
    parser.add_argument("--store", type=Path, default=Path(".autodidact"))
    parser.add_argument("--run", default="last")
    parser.add_argument("--rows", type=Path, help="JSON lines for an improvement of your own")
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"some of: {', '.join(JOBS)}")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.jobs if name not in JOBS or arguments.rows]:
        parser.error(f"'{unknown[0]}' is no job, or stands beside --rows")
    with tempfile.TemporaryDirectory() as work:
        trial = Trial(arguments.program, Path(work))
        if arguments.rows:
            trial.compare(arguments.run, arguments.store, arguments.run, arguments.rows)
        for name in [] if arguments.rows else arguments.jobs or JOBS:
            trial.learn(name, JOBS[name])
        if not arguments.rows and not arguments.jobs:
            trial.lint()
    if trial.failures:
        sys.exit(f"error: {trial.failures} checks failed")


if __name__ == "__main__":
    main()
