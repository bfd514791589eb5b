"""Lets gepa and `autodidact improve` optimise the prompt of one model on the same rows, and tests both results on sealed rows.

gepa runs first. `improve` then gets gepa's tokens and half of its calls for everything, its own final test included. One meter counts
the calls and tokens of both, those of reflection too.
"""

import argparse
import importlib
import json
import math
import statistics
import subprocess
import sys
import tempfile
import threading
import urllib.error
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from prompt_tasks import Messages, Model, Row, Task, banking, endpoint, placebo, routing

ANSWER_TOKENS, REFLECTION_TOKENS = 64, 512


class Meter:
    """A model whose calls and tokens are counted."""

    def __init__(self, model: Model) -> None:
        self.model, self.calls, self.tokens, self.lock = model, 0, 0, threading.Lock()

    def __call__(self, request: dict[str, Any]) -> dict[str, Any]:
        with self.lock:
            self.calls += 1
        response = self.model(request)
        with self.lock:
            self.tokens += response["usage"]["prompt_tokens"] + response["usage"]["completion_tokens"]
        return response

    def text(self, messages: Messages, limit: int = ANSWER_TOKENS, temperature: float = 0) -> str:
        request = {"model": "model", "messages": messages, "max_tokens": limit, "temperature": temperature, "seed": self.calls}
        return str(self(request)["choices"][0]["message"]["content"])


@dataclass
class Outcome:
    """One optimiser's result in one run."""

    is_changed: bool
    calls: int
    tokens: int
    sealed: list[bool]
    # The mean tokens of a sealed row's prompt and response.
    tokens_per_row: float


@contextmanager
def serving(model: Model) -> Iterator[str]:
    """The model's name for autodidact, while it is served on a free port of this machine."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

        def do_POST(self) -> None:
            try:
                status, body = 200, json.dumps(model(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))).encode()
            except urllib.error.HTTPError as error:
                status, body = error.code, error.read()
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"openai+http://127.0.0.1:{server.server_port}/v1#model"
        server.shutdown()


def first_prompt(task: Task) -> str:
    """The system message that `improve` begins with, which is gepa's seed too."""
    return f"Answer with one of: {', '.join(task.labels)}."


def tested(task: Task, system: str) -> tuple[list[bool], float]:
    """The verdicts on the sealed rows under a system message, and the mean tokens of a row."""
    meter = Meter(task.model)

    def is_right(row: Row) -> bool:
        return task.is_right(meter.text([{"role": "system", "content": system}, {"role": "user", "content": row[0]}]), row[1])

    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(is_right, task.sealed)), meter.tokens / len(task.sealed)


def run_gepa(task: Task, seed: int, calls: int, minibatch: int, is_tested: bool) -> Outcome:
    """gepa with its defaults, its cache of evaluations, and a validation set of a twentieth of its calls, as its FAQ advises."""
    gepa, adapter = importlib.import_module("gepa"), importlib.import_module("gepa.adapters.default_adapter.default_adapter")
    meter = Meter(task.model)
    data = [{"input": text, "answer": label, "additional_context": {}} for text, label in task.rows]

    def evaluate(row: dict[str, str], response: str) -> object:
        is_right = task.is_right(response, row["answer"])
        feedback = f"The response is {'correct' if is_right else 'incorrect'}. The correct answer is '{row['answer']}'."
        return adapter.EvaluationResult(score=float(is_right), feedback=feedback)

    def reflect(prompt: str) -> str:
        return meter.text([{"role": "user", "content": prompt}], REFLECTION_TOKENS, temperature=1)

    class Silent:
        def log(self, message: str) -> None:
            pass

    result = gepa.optimize(
        seed_candidate={"system": first_prompt(task)},
        trainset=data[calls // 20 :],
        valset=data[: calls // 20],
        task_lm=meter.text,
        evaluator=evaluate,
        reflection_lm=reflect,
        max_metric_calls=calls,
        reflection_minibatch_size=minibatch,
        cache_evaluation=True,
        seed=seed,
        logger=Silent(),
    )
    system = result.best_candidate["system"]
    sealed, tokens_per_row = tested(task, system) if is_tested else ([], 0.0)
    return Outcome(system != first_prompt(task), meter.calls, meter.tokens, sealed, tokens_per_row)


def run_improve(task: Task, seed: int, peer: Outcome, program: str, is_tested: bool) -> Outcome:
    """`improve` within the peer's tokens and half of its calls; `apply` then answers the sealed rows."""
    meter = Meter(task.model)
    with tempfile.TemporaryDirectory() as name, serving(meter) as model:
        folder = Path(name)

        def autodidact(*arguments: object) -> str:
            done = subprocess.run([program, *map(str, arguments), "--store", folder / "store"], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                sys.exit(f"autodidact {arguments[0]} failed:\n{done.stderr}")
            return done.stdout

        (folder / "rows.jsonl").write_text("".join(json.dumps({"text": text, "label": label}) + "\n" for text, label in task.rows))
        budget = ["--calls", peer.calls // 2, "--tokens", peer.tokens]
        result = json.loads(autodidact("improve", folder / "rows.jsonl", "--model", model, "--seed", seed, *budget, "--json"))
        outcome = Outcome(any(stage["isPromoted"] for stage in result["stages"]), meter.calls, meter.tokens, [], 0)
        if meter.calls > peer.calls // 2 or meter.tokens > peer.tokens:
            sys.exit(f"improve exceeded its budget {budget}: {meter.calls} calls, {meter.tokens} tokens")
        if is_tested:
            (folder / "sealed.jsonl").write_text("".join(json.dumps({"text": text}) + "\n" for text, _ in task.sealed))
            autodidact("apply", "last", folder / "sealed.jsonl", "--output", folder / "answered.jsonl")
            responses = [json.loads(line)["response"] or "" for line in (folder / "answered.jsonl").read_text().splitlines()]
            outcome.sealed = [task.is_right(response, label) for response, (_, label) in zip(responses, task.sealed, strict=True)]
            outcome.tokens_per_row = (meter.tokens - outcome.tokens) / len(task.sealed)
    return outcome


def wilson(count: int, n: int) -> str:
    z = 1.96
    centre, half = (count + z * z / 2) / (n + z * z), z * math.sqrt(count * (n - count) / n + z * z / 4) / (n + z * z)
    return f"{100 * count / n:.1f} % [{100 * (centre - half):.1f}, {100 * (centre + half):.1f}]"


def mean_with_interval(values: list[float], sign: str = "") -> str:
    """The mean in percent with its 95 % interval by Student's t."""
    freedom = len(values) - 1
    t = 1.96 + 2.37 / freedom + 2.82 / freedom**2
    mean, half = 100 * statistics.mean(values), 100 * t * statistics.stdev(values) / math.sqrt(len(values))
    return f"{mean:{sign}.1f} [{mean - half:.1f}, {mean + half:.1f}]"


def compare(title: str, tasks: list[Task], arguments: argparse.Namespace, is_tested: bool = True) -> dict[str, Any]:
    """Runs both optimisers on each task, and prints the means; intervals are over runs, or over the sealed rows of a single run."""
    runs = []
    for seed, task in enumerate(tasks, arguments.seed):
        peer = run_gepa(task, seed, arguments.calls, arguments.minibatch, is_tested)
        runs.append({"gepa": peer, "improve": run_improve(task, seed, peer, arguments.program, is_tested)})
    print(f"\n{title}: {len(runs)} runs, gepa's minibatch {arguments.minibatch}")
    if is_tested:
        first = statistics.mean(statistics.mean(tested(task, first_prompt(task))[0]) for task in tasks)
        print(f"  first prompt: sealed {100 * first:.1f} %")
    for name in ("gepa", "improve"):
        own = [run[name] for run in runs]
        line = f"  {name}: {statistics.mean(o.calls for o in own):.0f} calls, {statistics.mean(o.tokens for o in own):.0f} tokens"
        line += f"; kept a new prompt in {sum(o.is_changed for o in own)} runs, {wilson(sum(o.is_changed for o in own), len(own))}"
        if is_tested:
            shares = [statistics.mean(o.sealed) for o in own]
            accuracy = mean_with_interval(shares) if len(own) > 1 else wilson(sum(own[0].sealed), len(own[0].sealed))
            line += f"; sealed {accuracy}, {statistics.mean(o.tokens_per_row for o in own):.0f} tokens a row"
        print(line)
    if is_tested:
        leads = [[float(ours - theirs) for ours, theirs in zip(run["improve"].sealed, run["gepa"].sealed, strict=True)] for run in runs]
        units = [statistics.mean(lead) for lead in leads] if len(leads) > 1 else leads[0]
        print("  lead of improve, points:", mean_with_interval(units, "+"))
    sys.stdout.flush()
    return {"title": title, "runs": [{name: asdict(outcome) for name, outcome in run.items()} for run in runs]}


def main() -> None:
    parser = argparse.ArgumentParser(prog="Scripts/bench-gepa", description=__doc__)
    parser.add_argument("task", choices=["placebo", "scripted", "real"])
    parser.add_argument("--program", default=str(Path(__file__).parents[2] / ".build/release/autodidact"))
    parser.add_argument("--runs", type=int, help="default: 100 for placebo, 20 for scripted, 1 for real")
    parser.add_argument("--calls", type=int, help="gepa's max_metric_calls; default: 1000, or 500 for real")
    parser.add_argument("--minibatch", type=int, default=3, help="the attempts that gepa reflects on at a time; its default is 3")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first run")
    parser.add_argument("--tasks", type=Path, help="real: the folder with banking-train.csv and banking-test.csv")
    parser.add_argument("--model", default="HuggingFaceTB/SmolLM2-360M-Instruct", help="real: the model that `autodidact serve` serves")
    parser.add_argument("--json", type=Path, help="write every run's figures to this file")
    arguments = parser.parse_args()
    arguments.calls = arguments.calls or (500 if arguments.task == "real" else 1_000)
    seeds = range(arguments.seed, arguments.seed + (arguments.runs or {"placebo": 100, "scripted": 20, "real": 1}[arguments.task]))
    if arguments.task == "placebo":
        results = [
            compare(f"no prompt helps; {share:.0%} of the rows vary with it", [placebo(seed, share) for seed in seeds], arguments, False)
            for share in (1.0, 0.3)
        ]
    elif arguments.task == "scripted":
        results = [
            compare(f"a scripted model that reads {kind}", [routing(seed, kind != "rules only") for seed in seeds], arguments)
            for kind in ("rules and examples", "rules only")
        ]
    else:
        if not arguments.tasks:
            parser.error("real needs --tasks FOLDER")
        command = [arguments.program, "serve", "--model", arguments.model, "--port", "0", "--precision", "fastest", "--json"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
            try:
                lines = iter(server.stdout or [])
                text = next(lines, "") or sys.exit("autodidact serve did not start")
                while not text.rstrip().endswith("}"):
                    text += next(lines)
                running = json.loads(text)
                model = endpoint(running["address"], running["model"])
                tasks = [banking(arguments.tasks, seed, model, labels=10, sealed=200) for seed in seeds]
                results = [compare(f"{arguments.model} on ten labels of BANKING77", tasks, arguments)]
            finally:
                server.terminate()
    if arguments.json:
        arguments.json.write_text(json.dumps(results) + "\n")


if __name__ == "__main__":
    main()
