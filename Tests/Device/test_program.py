"""The program's commands with `--device torch-cpu`."""

import contextlib
import csv
import json
import os
import random
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

import autodidact_ml as ad
import pytest
import transformers

PROGRAM = os.environ["AUTODIDACT_PROGRAM"]
DEVICE = ["--device", "torch-cpu"]
TASK = ["--task", "rows.jsonl", "--verifier", "exact", "--maximum-tokens", "4"]
GRANITE = "ibm-granite/granite-4.0-350m"
TICKETS = Path(__file__).resolve().parents[2] / "Examples" / "Tickets" / "tickets.csv"


@pytest.fixture(autouse=True)
def rows(own_folder, tmp_path_factory, monkeypatch):
    """Writes rows whose answer is the first letter of the prompt, and returns them. The workers' folders are in `TMPDIR`."""
    monkeypatch.setenv("TMPDIR", str(tmp_path_factory.mktemp("t")))
    draw = random.Random(1)
    prompts = sorted({" ".join(draw.choices("abcd", k=6)) for _ in range(600)})
    listed = [{"prompt": prompt, "answer": prompt[0]} for prompt in prompts]
    Path("rows.jsonl").write_text("".join(json.dumps(row) + "\n" for row in listed))
    return listed


def run(*words):
    return subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True)


def result(*words):
    ended = run(*words, "--json")
    assert ended.returncode == 0, ended.stderr
    return json.loads(ended.stdout)


def training(model, generations=1, steps=150, rate=0.01):
    settings = [f"generations={generations}", f"recipe.steps={steps}", f"recipe.learningRate={rate}"]
    settings += ["gate.enabled=false", "retention.tasks="]
    settings += ["evaluation.problems=32", "evaluation.sealedProblems=32", "evaluation.samplesPerProblem=1", "evaluation.temperature=0"]
    return ["run", "sft", "--model", str(model), *TASK, "--cores", "1", *DEVICE, "--set", *settings, "safety.pauses=false"]


def responses(model, *options):
    output = Path(f"{random.random()}.jsonl")
    result("apply", model, "rows.jsonl", "--output", output, *options)
    return [json.loads(line)["response"] for line in output.read_text().splitlines()]


def agreement(first, second):
    return sum(a == b for a, b in zip(first, second, strict=True)) / len(first)


def workers_folders():
    return [path for path in Path(os.environ["TMPDIR"]).iterdir() if (path / "socket").exists()]


def wait_until(is_met):
    deadline = time.monotonic() + 60
    while not is_met():
        assert time.monotonic() < deadline
        time.sleep(0.05)


@contextlib.contextmanager
def started(*words):
    with subprocess.Popen([PROGRAM, *words, "--json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def read_until(process, words):
    assert any(words in line for line in process.stderr), f"the program never said '{words}'"


def worker_of(process):
    (child,) = subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, check=True).stdout.split()
    return int(child)


@contextlib.contextmanager
def served(*words):
    """A function that returns the status and the body of a chat completion."""
    with started("serve", *words, "--listen", "127.0.0.1:0", "--name", "served") as process:
        text = ""
        while not text.endswith("\n}\n"):
            line = process.stdout.readline()
            assert line, process.stderr.read()
            text += line

        def chat(prompt, **options):
            body = {"model": "served", "messages": [{"role": "user", "content": prompt}], "temperature": 0, "max_tokens": 5} | options
            url = json.loads(text)["address"] + "/chat/completions"
            request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
            try:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
                    return response.status, json.load(response)
            except urllib.error.HTTPError as error:
                return error.code, json.load(error)

        yield chat


@pytest.mark.parametrize("family", ["gpt_neox", "qwen3_moe"])
def test_a_family_that_the_engine_refuses_learns_answers_and_is_exported(models, family, rows):
    refused = run("eval", "--model", models[family], "--task", "arithmetic")
    assert refused.returncode == 2 and "--device torch-cpu" in refused.stderr

    summary = result(*training(models[family]))
    assert summary["after"]["greedy"] > max(0.5, summary["before"]["greedy"])
    result("eval", "--model", "last", *TASK, "--problems", 8)
    answers = responses("last")
    with served("last") as chat:
        assert chat(rows[0]["prompt"])[1]["choices"][0]["message"]["content"].strip() == answers[0]
        assert chat("a", presence_penalty=1)[0] == 400

    result("export", "last", "--model", "merged", "--adapter", "adapter")
    assert agreement(responses("./merged", *DEVICE), answers) > 0.98
    assert run("export", "last", "--gguf", "model.gguf").returncode == 2
    result("eval", "--model", models[family], "--adapter", "adapter", *TASK, *DEVICE)

    tokenizer = transformers.AutoTokenizer.from_pretrained("merged")
    asked = tokenizer.apply_chat_template(
        [{"role": "user", "content": rows[0]["prompt"]}], add_generation_prompt=True, return_tensors="pt", return_dict=True
    )["input_ids"]
    written = transformers.AutoModelForCausalLM.from_pretrained("merged").generate(asked)
    assert tokenizer.decode(written[0, asked.shape[1] :], skip_special_tokens=True).strip() == answers[0]
    wait_until(lambda: not workers_folders())


def test_the_engine_answers_and_exports_without_a_worker_if_it_runs_the_model(monkeypatch):
    result(*training("seedling", steps=30))
    answers = responses("last")
    monkeypatch.setenv("AUTODIDACT_PYTHON", "/bin/false")
    assert agreement(responses("last", "--device", "cpu"), answers) > 0.98
    result("export", "last", "--model", "merged", "--gguf", "model.gguf")
    assert agreement(responses("./merged"), answers) > 0.98
    refused = run("apply", "last", "rows.jsonl", "--output", "never.jsonl")
    assert refused.returncode == 2 and "autodidact-ml[torch]" in refused.stderr
    Path("bare-python").write_text(f'#!/bin/sh\nexec "{sys.executable}" -S "$@"\n')
    Path("bare-python").chmod(0o755)
    Path("cloudpickle.py").touch()
    monkeypatch.setenv("AUTODIDACT_PYTHON", "./bare-python")
    monkeypatch.setenv("PYTHONPATH", f"{os.environ['PYTHONPATH']}:{Path.cwd()}")
    assert "--device cpu answers without PyTorch" in run("apply", "last", "rows.jsonl", "--output", "never.jsonl").stderr


def test_a_run_survives_a_kill_of_either_side(models):
    words = training(models["gpt_neox"], generations=3, steps=100)
    # On one core of one machine, PyTorch repeats its results.
    calm = result(*words, "--store", "calm")["weightsHash"]

    with started(*words, "--store", "worker") as process:
        read_until(process, "generation 2 of 3")
        os.kill(worker_of(process), signal.SIGKILL)
        read_until(process, "the worker starts again")
        assert json.loads(process.communicate()[0])["weightsHash"] == calm

    with started(*words, "--store", "program") as process:
        read_until(process, "generation 2 of 3")
        assert workers_folders()
    wait_until(lambda: not workers_folders())
    assert run("run", "--resume", "last", "--store", "program", "--device", "cpu").returncode == 2
    assert result("run", "--resume", "last", "--store", "program", "--cores", 1)["weightsHash"] == calm


def test_python_trains_answers_and_loads_on_a_device(models, rows):
    prompts = [row["prompt"] for row in rows[::20]]
    settings = {"recipe.learningRate": 0.01}
    with ad.improve(rows, model=models["gpt_neox"], device="torch-cpu", time="90s", settings=settings, progress=False) as model:
        assert model.result["device"] == "torch-cpu"
        assert "end with the same weights" not in model.report
        answers = model.predict(prompts)
        model.export("shipped")
    with ad.load("shipped", device="torch-cpu") as loaded:
        assert agreement(loaded.predict(prompts), answers) > 0.9
    absent = "mps" if sys.platform == "linux" else "cuda"
    with pytest.raises(ad.ArgumentError, match=f'^`device="{absent}"`') as refused:
        ad.load("shipped", device=absent)
    assert refused.value.argument == "device"
    with pytest.raises(ad.ArgumentError, match="`device`"):
        ad.improve(rows, device="tpu")
    with pytest.raises(ad.ArgumentError, match="`device`"):
        ad.improve(rows, device="torch-cpu", by="predictor")


def test_granite_learns_and_the_engine_reads_the_result():
    if run("models", "fetch", GRANITE).returncode != 0:
        pytest.skip(f"{GRANITE} cannot be downloaded")
    with TICKETS.open(newline="") as file:
        tickets = [json.dumps({"prompt": row["text"], "answer": row["category"]}) + "\n" for row in csv.DictReader(file)]
    Path("rows.jsonl").write_text("".join(tickets))
    summary = result(*training(GRANITE, steps=24, rate=2e-4), "recipe.sequencesPerStep=8", "precision=fastest")
    assert summary["difference"]["low"] > 0
    Path("rows.jsonl").write_text("".join(tickets[:40]))
    assert agreement(responses("last"), responses("last", "--device", "cpu")) >= 0.9
