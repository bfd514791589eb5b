"""Runs `improve` on sums at SkyRL through a kill, and compares the export's answers with the service's.

Run it as `python -m improving.service`, with Python 3.12 as python3 and an idle machine. docs/developers/testing.md has the result.
"""

import argparse
import json
import shutil
import subprocess
import sys
import time
from pathlib import Path

from .jobs import JOBS, read_rows, write_rows
from .measurement import saved_output

ROOT = Path(__file__).resolve().parents[2]
JOB = JOBS["sums"]
SETTINGS = ["backend.rank=8", "backend.clipping=if-supported", "backend.builtInLosses=false"]
SETTINGS += ["recipe.sequencesPerStep=4", "recipe.learningRate=1e-3"]
KILLED_AFTER_STEP = 5
COMPARED_ROWS = 48


def copy_as_float32(model: Path, copy: Path) -> None:
    """SkyRL takes its number format from the configuration, and small steps round to nothing in bf16."""
    shutil.copytree(model, copy)
    path = copy / "config.json"
    configuration = json.loads(path.read_bytes()) | {"dtype": "float32", "torch_dtype": "float32"}
    path.write_text(json.dumps(configuration), encoding="utf-8")


def start_service(work: Path) -> str:
    """Returns the name of the model at the service."""
    options = ["--rank", "8", "--slots", "3", "--folder", str(work / "service"), str(work / "base")]
    name = subprocess.check_output([str(ROOT / "Scripts/skyrl-tx"), "up", *options], text=True).strip()
    if not name.startswith("tinker+"):
        sys.exit(f"error: {name}")
    return name


def kill_service(work: Path) -> None:
    subprocess.run([ROOT / "Scripts/skyrl-tx", "down", "--now", "--folder", work / "service"], check=True)


def saved_step(store: Path) -> int:
    """The step of the improvement's last checkpoint; 0 before the first."""
    records = [json.loads(path.read_bytes()) for path in store.glob("improvements/*/record.json")]
    return max((int(record.get("pending", {}).get("progress", {}).get("step", 0)) for record in records), default=0)


def run_until_killed(command: list[str], store: Path) -> None:
    with subprocess.Popen(command) as program:
        while saved_step(store) < KILLED_AFTER_STEP:
            if program.poll() is not None:
                sys.exit(f"error: improve ended with exit code {program.returncode} before step {KILLED_AFTER_STEP}")
            time.sleep(5)
        program.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tasks", type=Path, help="the folder of the tasks")
    parser.add_argument("model", type=Path, help="the folder of SmolLM2-135M-Instruct")
    parser.add_argument("--time", default="15m", help="the time limit of improve")
    parser.add_argument("--work", type=Path, default=ROOT / ".build/service", help="a new folder for service, runs and results")
    parser.add_argument("--program", default=str(ROOT / ".build/release/autodidact"))
    options = parser.parse_args()
    work: Path = options.work.resolve()
    if work.exists():
        sys.exit(f"error: {work} exists; remove it, or name another folder with --work")
    copy_as_float32(options.model, work / "base")
    write_rows(work / "asked.jsonl", JOB.questions(JOB.tested(options.tasks)[:COMPARED_ROWS]))

    def command(*arguments: str | Path) -> list[str]:
        return [options.program, *map(str, arguments), "--store", str(work / "store"), "--json"]

    def expressions(model: str | Path, name: str) -> list[str]:
        output = work / f"{name}.jsonl"
        saved_output(work / f"{name}.json", command("apply", model, work / "asked.jsonl", "--output", output))
        return [row["expression"] for row in read_rows(output)]

    try:
        files = [options.tasks / JOB.train, "--test", options.tasks / JOB.test]
        improve = command("improve", *files, "--model", start_service(work), "--time", options.time, "--set", *SETTINGS)
        run_until_killed(improve, work / "store")
        kill_service(work)
        print(f"killed program and service after step {saved_step(work / 'store')}", flush=True)
        start_service(work)
        result = saved_output(work / "improve.json", command("improve", "--resume", "last"))
        saved_output(work / "export.json", command("export", "last", "--model", work / "export"))
        remote = expressions("last", "remote")
    finally:
        kill_service(work)
    local = expressions(work / "export", "local")
    equal = sum(one == other for one, other in zip(remote, local, strict=True))
    print(json.dumps({key: result[key] for key in ("before", "after", "seconds")}))
    print(f"the export gave the service's answer on {equal} of {len(remote)} rows; {len(set(remote))} of the answers are distinct")
    if equal < len(remote) or result["after"]["accuracy"]["value"] <= result["before"]["accuracy"]["value"]:
        sys.exit("error: the answers differ, or the model has not improved")


if __name__ == "__main__":
    main()
