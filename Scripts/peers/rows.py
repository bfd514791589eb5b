"""Real rows for the comparison of fine-tuning, and Autodidact's side of it.

usage: rows.py choose PROGRAM ROWS.jsonl FILE.csv COUNT
       rows.py learn PROGRAM ROWS.jsonl MODEL

choose: writes COUNT training rows of a CSV file whose first two columns hold prompts and answers, and the few rows that a run holds out.
learn: prints the rows a second of one epoch of the recipe sft, with the adapter and batch of `autodidact improve`, as one JSON object.
"""

import csv
import json
import random
import subprocess
import sys
import tempfile
from pathlib import Path

RANK, ALPHA, BATCH = 16, 32, 8


def training_rows(path: str) -> list[dict[str, str]]:
    """The rows that both sides learn."""
    rows = [json.loads(line) for line in Path(path).read_text(encoding="utf-8").splitlines()]
    return [row for row in rows if row["part"] == "train"]


def split_of(row: dict[str, str], program: str, scratch: Path) -> str:
    """The split into which a run puts the row."""
    scratch.write_text(json.dumps(row) + "\n", encoding="utf-8")
    # One row is too few for a run, so `check` fails, but only after it has printed the splits.
    check = subprocess.run([program, "check", str(scratch), "--verifier", "exact", "--json"], capture_output=True, text=True)
    if not check.stdout:
        sys.exit(check.stderr)
    splits: dict[str, int] = json.loads(check.stdout)["splits"]
    return max(splits, key=lambda name: splits[name])


def choose(program: str, target: Path, source: Path, count: int) -> None:
    """Shuffles first, since neighbours in a sorted file begin alike, and Autodidact computes a shared prefix only once."""
    with source.open(encoding="utf-8", newline="") as file:
        pairs = list({line[0]: line[1] for line in list(csv.reader(file))[1:] if len(line) > 1 and line[0] and line[1]}.items())
    random.Random(1).shuffle(pairs)
    missing, lines = {"train": count, "held-out": 6, "sealed": 1}, []
    for prompt, answer in pairs:
        row = {"prompt": prompt, "answer": answer}
        split = split_of(row, program, target)
        if missing[split] > 0:
            missing[split] -= 1
            lines.append(json.dumps({**row, "part": split}) + "\n")
        if not any(missing.values()):
            target.write_text("".join(lines), encoding="utf-8")
            return
    sys.exit(f"error: {source} has {len(pairs)} rows with a prompt and an answer, too few to train on {count} and hold out 7; add rows")


def learn(program: str, rows: str, model: str) -> None:
    """Counts the run's time of training alone, as the peer's side does."""
    count = len(training_rows(rows))
    settings = [
        f"recipe.steps={count // BATCH}",
        f"recipe.sequencesPerStep={BATCH}",
        f"adapter.rank={RANK}",
        f"adapter.alpha={ALPHA}",
        "training.sharesPrefixes=true",
        "evaluation.problems=1",
        "evaluation.samplesPerProblem=1",
        "evaluation.sealedProblems=0",
    ]
    with tempfile.TemporaryDirectory() as store:
        command = [program, "run", "sft", "--model", model, "--task", rows, "--verifier", "exact", "--maximum-tokens", "32", "--no-gate"]
        command += ["--precision", "fastest", "--store", store, "--json", "--set", *settings]
        result = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)
    values = {f"rows_per_s/{BATCH}": count / result["seconds"]["train"], "tokens_per_row": result["tokensTrained"] / count}
    print(json.dumps({"values": values}))


if __name__ == "__main__":
    if sys.argv[1] == "choose":
        choose(sys.argv[2], Path(sys.argv[3]), Path(sys.argv[4]), int(sys.argv[5]))
    else:
        learn(*sys.argv[2:5])
