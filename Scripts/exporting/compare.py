"""Compares the answers of exported models in other programs with those of their runs; Scripts/exports starts it."""

import argparse
import importlib
import json
import logging
import sys
import tempfile
from pathlib import Path
from typing import Any

import programs
import toys
from programs import Answer, Conversation, run

TRAINING = "--verifier exact --maximum-tokens 8 --generations 1 --no-gate".split()
SETTINGS = "recipe.learningRate=0.003 recipe.steps=100 evaluation.problems=20 evaluation.sealedProblems=20 evaluation.samplesPerProblem=1"


def agrees(name: str, expected: list[Answer], found: list[Answer], least: float) -> bool:
    """Prints the counts; all prompts must be equal, and the share `least` of the answers and of their endings."""

    def same_prompt(ours: Answer, theirs: Answer) -> bool:
        return theirs.prompt == (len(ours.prompt) if isinstance(theirs.prompt, int) and isinstance(ours.prompt, list) else ours.prompt)

    pairs = list(zip(expected, found, strict=True))
    prompts = sum(same_prompt(a, b) for a, b in pairs)
    texts, ends = sum(a.text == b.text for a, b in pairs), sum(a.stopped == b.stopped for a, b in pairs)
    holds = prompts == len(pairs) and min(texts, ends) >= least * len(pairs)
    print(f"  {name:13} of {len(pairs)}: {prompts} equal prompts, {texts} equal answers, {ends} equal endings{'' if holds else '  FAILED'}")
    for a, b in [(a, b) for a, b in pairs if not same_prompt(a, b) or a.text != b.text][:2]:
        print(f"    ours {a.text!r}, theirs {b.text!r}" + ("" if same_prompt(a, b) else f"; prompts {a.prompt} and {b.prompt}"))
    return holds


def compare(
    options: argparse.Namespace, store: Path, name: str, asked: list[Conversation], work: Path, applied: list[str] | None = None
) -> bool:
    """Exports a run and asks every program; `applied` replaces the texts of our own server."""
    targets = ["--model", work / "model", "--gguf", work / "model.gguf", "--gguf-type", options.gguf_type]
    exported = json.loads(run(options.program, "export", name, "--store", store, *targets, "--json"))
    print(f"  read back: {json.dumps(exported['gguf']['check'])}")
    limit = exported["usage"]["maximumTokens"]
    expected = programs.ours(options.program, store, exported["runID"], asked, limit)
    if applied is not None:
        expected = [Answer(answer.prompt, text, answer.stopped) for answer, text in zip(expected, applied, strict=True)]
    found = {
        "transformers": programs.transformers(work / "model", asked),
        "llama-server": programs.llama(options.llama_server, work / "model.gguf", asked, limit),
    }
    if options.ollama and any("tools" in conversation for conversation in asked):
        print("  ollama        not asked: its template has no tools")
    elif options.ollama:
        found["ollama"] = programs.ollama(options.ollama, work / "model.Modelfile", asked)
    return all([agrees(program, expected, answers, options.least) for program, answers in found.items()])


def scalars(logdir: Path) -> dict[str, list[tuple[int, float]]]:
    """Steps and values by tag, as TensorBoard reads the only run in a folder."""
    reader = importlib.import_module("tensorboard.backend.event_processing.event_accumulator")
    # It warns when a file replaces an earlier one.
    logging.getLogger("tensorboard").setLevel(logging.ERROR)
    (folder,) = logdir.iterdir()
    events = reader.EventAccumulator(str(folder)).Reload()
    return {tag: [(event.step, event.value) for event in events.Scalars(tag)] for tag in events.Tags()["scalars"]}


def compare_toy(options: argparse.Namespace, toy: toys.Toy, work: Path) -> bool:
    toys.make(toy, work / "base")
    store, rows = work / "store", work / "rows.jsonl"
    rows.write_text("".join(json.dumps(row) + "\n" for row in toys.ROWS))
    places = ["--model", work / "base", "--task", rows, "--store", store, "--tensorboard", work / "live", "--json"]
    run(options.program, "run", "sft", *places, *TRAINING, *toy.options, "--set", *SETTINGS.split(), "retention.tasks=")
    # The second file of a run replaces the first.
    for _ in range(2):
        run(options.program, "export", "last", "--store", store, "--tensorboard", work / "stored")
    live = scalars(work / "live")
    is_read = live == scalars(work / "stored") and [step for step, _ in live["incumbent/greedy"]] == [0, 1]
    print(f"  tensorboard: {len(live)} tags, greedy accuracy {live['incumbent/greedy']}{'' if is_read else '  FAILED'}")
    asked = [[{"role": "user", "content": row["prompt"]}] for row in toys.ROWS[:18]]
    asked.append([{"role": "system", "content": "Be brief."}] + asked[0])
    asked.append(asked[0] + [{"role": "assistant", "content": "apple"}] + asked[1])
    return compare(options, store, "last", [{"messages": messages} for messages in asked], work) and is_read


def conversation_of(row: dict[str, Any], field: str) -> Conversation:
    """A row's text as a user's message, or its messages in OpenAI's form without a final answer, and its tools."""
    given = row[field]
    messages = given if isinstance(given, list) else [{"role": "user", "content": given}]
    if messages[-1]["role"] == "assistant":
        messages = messages[:-1]
    return {"messages": messages} | ({"tools": row["tools"]} if row.get("tools") else {})


def compare_run(options: argparse.Namespace, work: Path) -> bool:
    output = work / "applied.jsonl"
    column = ["--prompt-field", options.prompt_field] if options.prompt_field else []
    run(options.program, "apply", options.run, options.rows, "--store", options.store, "--output", output, *column)
    rows = [json.loads(line) for line in output.read_text().splitlines()]
    field = options.prompt_field or next((name for name in ("messages", "prompt", "question", "text", "input") if name in rows[0]), None)
    if field is None:
        raise SystemExit(f"error: name the column of the prompt with --prompt-field; there are: {', '.join(rows[0])}")
    response = [name for name in rows[0] if "response" in name][-1]
    rows = [row for row in rows if row[response] is not None]
    asked = [conversation_of(row, field) for row in rows]
    return compare(options, options.store, options.run, asked, work, [row[response] for row in rows])


def main() -> None:
    parser = argparse.ArgumentParser(prog="Scripts/exports")
    for name in ("--program", "--llama-server", "--ollama", "--run", "--rows", "--prompt-field"):
        parser.add_argument(name)
    parser.add_argument("--store", type=Path)
    parser.add_argument("--gguf-type", default="q8_0")
    parser.add_argument("--least", type=float, default=0.9, help="the least share of equal answers")
    parser.add_argument("cases", nargs="*", help=", ".join(toys.TOYS))
    options = parser.parse_args()
    given = [options.store, options.run, options.rows]
    if any(given) and (not all(given) or options.cases) or set(options.cases) - set(toys.TOYS):
        parser.error(f"name some of {', '.join(toys.TOYS)}, or give --store, --run and --rows together")
    failed = []
    for name in [options.run] if options.run else options.cases or toys.TOYS:
        print(name, flush=True)
        with tempfile.TemporaryDirectory() as work:
            if not (compare_run(options, Path(work)) if options.run else compare_toy(options, toys.TOYS[name], Path(work))):
                failed.append(name)
    sys.exit(f"error: other programs disagree on: {', '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    main()
