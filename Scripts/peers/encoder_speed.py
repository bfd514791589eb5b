"""The peers of Scripts/bench-encoders. Usage: encoder_speed.py answering|training ROWS.json

ROWS.json is a list of texts with their labels. It prints the rows a second of each setting as JSON; loading is not timed.
"""
# mypy: disable-error-code="import-not-found"

import json
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

CORES = len(os.sched_getaffinity(0))
MODEL = "all-MiniLM-L6-v2"
BATCH = 32
WARM_UP_STEPS = 5
TIMED_STEPS = 40


def load_tokenizer() -> Any:
    from huggingface_hub import hf_hub_download
    from tokenizers import Tokenizer

    tokenizer = Tokenizer.from_file(hf_hub_download(f"Xenova/{MODEL}", "tokenizer.json"))
    tokenizer.no_padding()
    tokenizer.enable_truncation(256)
    return tokenizer


def embedded(session: Any, tokenizer: Any, texts: list[str], size: int) -> Any:
    """Tokenizes, embeds and pools in ONNX Runtime, in batches of similar length; returns each text's unit vector."""
    import numpy

    tokens = [encoding.ids for encoding in tokenizer.encode_batch_fast(texts)]
    order = sorted(range(len(texts)), key=lambda row: len(tokens[row]))
    sums = numpy.empty((len(texts), 384), dtype=numpy.float32)
    for start in range(0, len(order), size):
        rows = order[start : start + size]
        ids = numpy.array([tokens[row] + [0] * (len(tokens[rows[-1]]) - len(tokens[row])) for row in rows])
        mask = (ids != 0).astype(numpy.int64)
        states = session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": 0 * ids})[0]
        sums[rows] = numpy.einsum("ntc,nt->nc", states, mask.astype(numpy.float32))
    return sums / numpy.linalg.norm(sums, axis=1, keepdims=True)


def answering(texts: list[str]) -> dict[str, float]:
    """Embeds in ONNX Runtime, with and without fused attention."""
    import onnxruntime
    from huggingface_hub import hf_hub_download
    from onnxruntime.quantization import quantize_dynamic
    from onnxruntime.transformers.optimizer import optimize_model

    tokenizer = load_tokenizer()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = CORES
    published = hf_hub_download(f"Xenova/{MODEL}", "onnx/model.onnx")
    with tempfile.TemporaryDirectory() as folder:
        files = {"fp32": published, "fp32, fused": f"{folder}/fused.onnx", "int8": f"{folder}/int8.onnx"}
        optimize_model(published, "bert", num_heads=12, hidden_size=384, opt_level=0).save_model_to_file(files["fp32, fused"])
        quantize_dynamic(files["fp32, fused"], files["int8"], extra_options={"DefaultTensorType": 1})
        sessions = {name: onnxruntime.InferenceSession(file, options) for name, file in files.items()}
    speeds = {}
    for name, session in sessions.items():
        for size in (16, 64):
            began = time.perf_counter()
            embedded(session, tokenizer, texts, size)
            speeds[f"{name}, batches of {size}"] = len(texts) / (time.perf_counter() - began)
    return speeds


def training(texts: list[str], labels: list[str]) -> dict[str, float]:
    """Fine-tunes in PyTorch with frozen embeddings and fused AdamW, on random batches and on batches of similar length."""
    import torch
    from transformers import AutoModelForSequenceClassification, AutoTokenizer

    torch.set_num_threads(CORES)
    names = sorted(set(labels))
    tokenizer = AutoTokenizer.from_pretrained(f"sentence-transformers/{MODEL}")
    model = AutoModelForSequenceClassification.from_pretrained(
        f"sentence-transformers/{MODEL}", num_labels=len(names), attention_probs_dropout_prob=0.0
    ).train()
    model.base_model.embeddings.requires_grad_(False)
    weights = [weight for weight in model.parameters() if weight.requires_grad]
    optimizer = torch.optim.AdamW(weights, lr=1e-4, fused=True)

    def learn(rows: list[int]) -> None:
        for start in range(0, len(rows), BATCH):
            batch = rows[start : start + BATCH]
            inputs = tokenizer([texts[row] for row in batch], padding=True, return_tensors="pt")
            model(**inputs, labels=torch.tensor([names.index(labels[row]) for row in batch])).loss.backward()
            torch.nn.utils.clip_grad_norm_(weights, 1.0)
            optimizer.step()
            optimizer.zero_grad()

    drawn = list(range(TIMED_STEPS * BATCH))
    learn(drawn[: WARM_UP_STEPS * BATCH])
    speeds = {}
    for name, rows in {"random batches": drawn, "batches of similar length": sorted(drawn, key=lambda row: len(texts[row]))}.items():
        began = time.perf_counter()
        learn(rows)
        speeds[name] = len(rows) / (time.perf_counter() - began)
    return speeds


def main() -> None:
    rows = json.loads(Path(sys.argv[2]).read_text(encoding="utf-8"))
    texts = [text for text, _ in rows]
    print(json.dumps(answering(texts) if sys.argv[1] == "answering" else training(texts, [label for _, label in rows])))


if __name__ == "__main__":
    main()
