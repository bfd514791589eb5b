"""Compares settings of the language model's training by the loss on validation rows; run it as `python -m improving.settings`.

All arms learn the same rows in the same order. No test file is read, and no clock decides, so the machine need not be idle.
"""
# mypy: disable-error-code="import-not-found"

import argparse
import json
import subprocess
import tempfile
from dataclasses import asdict, dataclass, replace
from pathlib import Path

import numpy as np
from transformers import AutoTokenizer

from .jobs import JOBS, Job, Row, read_rows
from .record import RECORDS
from .scoring import interval
from .serving import post, served

INSTRUCTION = "Answer."
VALIDATION_TOKENS = 8_000


@dataclass(frozen=True)
class Arm:
    rate: float
    rank: int
    batch: int
    optimizer: str = "adamw"
    frozen: float = 0

    @staticmethod
    def parse(text: str) -> "Arm":
        rate, rank, batch, *rest = text.split(",")
        optimizer, frozen = rest or ("adamw", "0")
        return Arm(float(rate), int(rank), int(batch), optimizer, float(frozen))


class Trial:
    """The training and validation rows of one job."""

    def __init__(self, job: Job, tasks: Path, program: str) -> None:
        self.job = job
        self.program = program
        self.tokenizer = AutoTokenizer.from_pretrained(job.model)
        rows = read_rows(tasks / job.train)
        if job.kind in ("fields", "entities"):
            rows = [row | {job.answer: json.dumps(row[job.answer], ensure_ascii=False)} for row in rows]
        self.train, validation = job.split(rows, 500)
        self.row_tokens = np.mean([len(self.tokenizer.encode(row[job.inputs[0]] + row[job.answer])) + 8 for row in self.train])
        self.validation = validation[: int(VALIDATION_TOKENS / self.row_tokens)]

    def measure(self, arm: Arm, tokens: int) -> Row:
        """The seconds of training on so many tokens, and the loss and number of tokens of each validation row's answer."""
        with tempfile.TemporaryDirectory() as folder:
            seconds = self.learn(arm, 16 * max(1, round(tokens / self.row_tokens / 16)), Path(folder))
            with served(self.program, Path(folder) / "store", "model") as address:
                return {"seconds": round(seconds), "losses": [self.loss(row, address) for row in self.validation]}

    def learn(self, arm: Arm, rows: int, folder: Path) -> float:
        answers = {row[self.job.inputs[0]]: row[self.job.answer] for row in self.train}
        task = folder / "rows.jsonl"
        task.write_text("".join(json.dumps({"input": key, "output": text}) + "\n" for key, text in answers.items()), encoding="utf-8")
        words = [self.program, "run", "sft", "--model", self.job.model, "--task", str(task), "--verifier", "exact", "--no-gate", "--json"]
        words += ["--store", str(folder / "store"), "--instruction", INSTRUCTION, "--precision", "fastest", "--set"]
        words += [f"adapter.rank={arm.rank}", "adapter.alpha=32", f"recipe.learningRate={arm.rate}", "training.sharesPrefixes=true"]
        words += [f"recipe.sequencesPerStep={arm.batch}", f"recipe.steps={rows // arm.batch}", "retention.tasks=", "maximumTokens=4"]
        words += [f"training.optimizer={arm.optimizer}", f"training.frozenShare={arm.frozen}"]
        words += ["evaluation.problems=1", "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=0"]
        return float(json.loads(subprocess.run(words, check=True, stdout=subprocess.PIPE).stdout)["seconds"]["train"])

    def loss(self, row: Row, address: str) -> tuple[float, int]:
        messages = [{"role": "system", "content": INSTRUCTION}, {"role": "user", "content": row[self.job.inputs[0]]}]
        prompt = self.tokenizer.encode(self.tokenizer.apply_chat_template(messages, add_generation_prompt=True, tokenize=False))
        answer = self.tokenizer.encode(row[self.job.answer].strip()) + [self.tokenizer.eos_token_id]
        body = {"model": "model", "prompt": prompt + answer, "max_tokens": 0, "echo": True, "logprobs": 0}
        reply = post(address, "completions", body)
        return round(-sum(reply["choices"][0]["logprobs"]["token_logprobs"][len(prompt) :]), 3), len(answer)


def summary(entry: Row, first: Row) -> str:
    """An arm's loss per token, and its ratio to that of the first arm with a paired 95 % bootstrap interval."""
    losses, tokens = np.asarray(entry["losses"]).T
    others = np.asarray(first["losses"])[:, 0]
    low, high = interval(len(losses), lambda rows: losses[rows].sum() / others[rows].sum())
    ratio = f"{losses.sum() / others.sum():.3f} [{low:.3f}, {high:.3f}]"
    return f"{entry['conditions']}: loss {losses.sum() / tokens.sum():.4f}, ratio {ratio}, n = {len(losses)}, {entry['seconds']} s"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tasks", type=Path, help="the folder of the tasks")
    parser.add_argument("job", choices=["banking", "bookings", "commands", "descriptions", "entities", "geography", "summaries", "sums"])
    parser.add_argument("arms", nargs="+", type=Arm.parse, metavar="RATE,RANK,BATCH[,OPTIMIZER,FROZEN]", help="the first is the baseline")
    parser.add_argument("--tokens", type=int, default=24_000, help="the tokens that each arm trains on")
    parser.add_argument("--model", help="a model instead of SmolLM2-135M")
    parser.add_argument("--program", default=str(Path(__file__).resolve().parents[2] / ".build/release/autodidact"))
    parser.add_argument("--record", type=Path, default=RECORDS / "settings.jsonl", help="the arms so far, which are not repeated")
    options = parser.parse_args()
    model = {"model": options.model} if options.model else {}
    trial = Trial(replace(JOBS[options.job], **model), options.tasks, options.program)
    recorded = [json.loads(line) for line in options.record.read_text(encoding="utf-8").splitlines()] if options.record.exists() else []
    entries: list[Row] = []
    for arm in options.arms:
        conditions = {"job": options.job, "tokens": options.tokens, **model, **asdict(arm)}
        entry = next((entry for entry in recorded if entry["conditions"] == conditions), None)
        if entry is None:
            entry = {"conditions": conditions, **trial.measure(arm, options.tokens)}
            with options.record.open("a", encoding="utf-8") as file:
                file.write(json.dumps(entry, separators=(",", ":")) + "\n")
        entries.append(entry)
        print(summary(entry, entries[0]), flush=True)


if __name__ == "__main__":
    main()
