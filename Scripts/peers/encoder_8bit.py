"""The work `8bit` of Scripts/bench-encoders. Usage: encoder_8bit.py PROGRAM TASKS ROUNDS

Autodidact and ONNX Runtime label the test rows of BANKING77 with the same encoder and the same head, in turns on one core. Times are
processor seconds without loading. Autodidact's include reading and writing the rows.
"""
# mypy: disable-error-code="import-not-found"

import csv
import hashlib
import json
import os
import random
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import numpy
import onnxruntime
from encoder_speed import MODEL, embedded, load_tokenizer
from huggingface_hub import hf_hub_download
from onnxruntime.quantization import quantize_dynamic
from onnxruntime.transformers.fusion_options import FusionOptions
from onnxruntime.transformers.optimizer import optimize_model

ENCODER_FILES = [
    "config.json",
    "model.safetensors",
    "modules.json",
    "sentence_bert_config.json",
    "tokenizer.json",
    "1_Pooling/config.json",
]
TRAINING_ROWS = 2000
TRIAL_ROWS = 400
BATCH_SIZES = [1, 2, 4, 8, 16, 32, 64]
RIDGE = 0.3


def read(path: Path) -> list[dict[str, str]]:
    with path.open(encoding="utf-8", newline="") as file:
        return [{"text": row["text"].strip(), "category": row["category"]} for row in csv.DictReader(file)]


def write(path: Path, rows: list[dict[str, str]]) -> Path:
    path.write_text("".join(json.dumps(row) + "\n" for row in rows), encoding="utf-8")
    return path


def peer_sessions(folder: Path) -> tuple[Any, dict[str, Any]]:
    """The published graph in fp32, and its forms with 8-bit weights and dynamically quantised activations."""
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    published = hf_hub_download(f"Xenova/{MODEL}", "onnx/model.onnx")
    graphs = {"as published": published, "fused": str(folder / "fused.onnx"), "fused, tanh GELU": str(folder / "tanh.onnx")}
    for name in list(graphs)[1:]:
        fusion = FusionOptions("bert")
        fusion.enable_gelu_approximation = "tanh" in name
        optimize_model(published, "bert", 12, 384, fusion, opt_level=0).save_model_to_file(graphs[name])
    sessions = {}
    for name, graph in graphs.items():
        quantize_dynamic(graph, folder / "int8.onnx", per_channel=True, extra_options={"DefaultTensorType": 1})
        sessions[name] = onnxruntime.InferenceSession(folder / "int8.onnx", options)
    return onnxruntime.InferenceSession(published, options), sessions


def export_for(rows: list[dict[str, str]], program: list[str], folder: Path) -> tuple[Path, list[str]]:
    """Exports a predictor that has learned these rows, and returns it with its labels in the order of its logits."""
    export = folder / "export"
    file = write(folder / "training.jsonl", rows)
    improvement = ["improve", str(file), "--by", "encoder", "--embeddings", "words", "--time", "1m"]
    for arguments in (improvement, ["export", "last", "--model", str(export)]):
        subprocess.run([program[0], *arguments, *program[1:]], check=True, capture_output=True)
    card = json.loads((export / "predictor/autodidact-predictor.json").read_text(encoding="utf-8"))
    return export, card["codec"]["form"]["labels"]["form"]["names"]


def replace_members(export: Path, head: Any) -> None:
    """Makes the unchanged encoder with this head [labels, width] the only member, since the peer has no fine-tuned one."""
    member = export / "predictor/encoder"
    for name in ENCODER_FILES:
        (member / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(hf_hub_download(f"sentence-transformers/{MODEL}", name), member / name)
    sizes = [head.nbytes, head.nbytes + 4 * len(head)]
    arrays = {
        "linear.weight": {"dtype": "F32", "shape": head.shape, "data_offsets": [0, sizes[0]]},
        "linear.bias": {"dtype": "F32", "shape": [len(head)], "data_offsets": sizes},
    }
    header = json.dumps(arrays).encode()
    (member / "head").mkdir()
    (member / "head/model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header + head.tobytes() + bytes(4 * len(head)))
    weights = ["model.safetensors", "head/model.safetensors"]
    (member / "SHA256SUMS").write_text("".join(f"{hashlib.sha256((member / name).read_bytes()).hexdigest()}  {name}\n" for name in weights))
    file = export / "predictor/autodidact-predictor.json"
    card = json.loads(file.read_text(encoding="utf-8"))
    card["members"] = [{"folder": member.name, "input": "sentence", "name": MODEL, "weight": 1}]
    file.write_text(json.dumps(card), encoding="utf-8")
    (export / "autodidact.sha256").unlink()


def applied(program: list[str], export: Path, texts: list[str], weights: str) -> tuple[float, list[str]]:
    """The processor seconds of `apply`, and its answers."""

    def seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    file, output = write(export.parent / "rows.jsonl", [{"text": text} for text in texts]), export.parent / "answers.jsonl"
    output.unlink(missing_ok=True)
    began = seconds()
    command = [program[0], "apply", str(export), str(file), "--output", str(output), "--weights", weights, *program[1:]]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return seconds() - began, [json.loads(line)["response"] for line in output.read_text(encoding="utf-8").splitlines()]


def paired(exact: list[str], rounded: list[str], truth: list[str]) -> dict[str, float]:
    """The accuracy in fp32 and in 8 bits, the share of equal answers, and the rows that 8 bits lose and gain."""
    before, after = numpy.array(exact) == truth, numpy.array(rounded) == truth
    shares = {"fp32": before, "8bit": after, "agreement": numpy.array(exact) == rounded}
    counts = {"lost": int((before & ~after).sum()), "gained": int((after & ~before).sum())}
    return {name: round(float(share.mean()), 4) for name, share in shares.items()} | counts


def spread(values: list[float], digits: int) -> dict[str, float]:
    return {"median": round(statistics.median(values), digits), "least": round(min(values), digits), "most": round(max(values), digits)}


def measure(program: list[str], tasks: Path, rounds: int, folder: Path) -> None:
    tokenizer = load_tokenizer()
    training = random.Random(1).sample(read(tasks / "banking-train.csv"), TRAINING_ROWS)
    test = read(tasks / "banking-test.csv")
    texts, truth = [row["text"] for row in test], [row["category"] for row in test]
    exact, sessions = peer_sessions(folder)
    export, labels = export_for(training, program, folder)
    vectors = embedded(exact, tokenizer, [row["text"] for row in training], 16)
    targets = numpy.array([[row["category"] == label for label in labels] for row in training], dtype=numpy.float32)
    head = numpy.linalg.solve(vectors.T @ vectors + RIDGE * numpy.eye(vectors.shape[1]), vectors.T @ targets).T.astype("<f4")
    replace_members(export, head)

    def peer(session: Any, size: int, rows: list[str]) -> tuple[float, list[str]]:
        began = time.process_time()
        answers = [labels[index] for index in (embedded(session, tokenizer, rows, size) @ head.T).argmax(axis=1)]
        return time.process_time() - began, answers

    def own(weights: str) -> tuple[float, list[str]]:
        loading, _ = applied(program, export, texts[:1], weights)
        seconds, answers = applied(program, export, texts, weights)
        return seconds - loading, answers

    # A sample would have more padding than all rows, so the trials take runs of neighbours in the order of length.
    by_length = sorted(texts, key=lambda text: len(tokenizer.encode(text)))
    run = max(BATCH_SIZES)
    places = range(run, len(texts) - run, len(texts) * run // TRIAL_ROWS)
    trial = [text for place in places for text in by_length[place : place + run]]
    graph = min(sessions, key=lambda name: min(peer(sessions[name], 8, trial)[0] for _ in range(3)))
    size = min(BATCH_SIZES, key=lambda size: min(peer(sessions[graph], size, trial)[0] for _ in range(2)))
    print(json.dumps({"rows": len(texts), "onnxruntime": onnxruntime.__version__, "graph": graph, "batch": size}), flush=True)

    in_fp32 = {"onnxruntime": peer(exact, size, texts), "autodidact": own("exact")}
    print(json.dumps({"fp32, rows a second": {name: round(len(texts) / result[0]) for name, result in in_fp32.items()}}), flush=True)
    results = []
    for _ in range(rounds):
        results.append({"onnxruntime": peer(sessions[graph], size, texts), "autodidact": own("8bit-encoders")})
        print(json.dumps({"8bit, rows a second": {name: round(len(texts) / one[0]) for name, one in results[-1].items()}}), flush=True)
    for name in in_fp32:
        speeds = spread([len(texts) / result[name][0] for result in results], 0)
        print(json.dumps({name: speeds, "accuracy": paired(in_fp32[name][1], results[0][name][1], truth)}))
    print(json.dumps({"ratio": spread([result["onnxruntime"][0] / result["autodidact"][0] for result in results], 2)}))


def main() -> None:
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    with tempfile.TemporaryDirectory() as folder:
        measure([sys.argv[1], "--store", f"{folder}/store"], Path(sys.argv[2]), int(sys.argv[3]), Path(folder))


if __name__ == "__main__":
    main()
