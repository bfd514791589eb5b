"""Checks that sentence-transformers and transformers give the answers of an exported encoder.

usage: predictors.py PROGRAM EXPORT ROWS.jsonl COLUMN [COLUMN]

EXPORT is a folder of `export --model` with an encoder. Each encoder in it answers the rows alone, here and by `apply`.
For a passage, the question's column comes first. Confidences, or scores, must agree.
"""
# mypy: disable-error-code="import-not-found"

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import torch
from safetensors.torch import load_file
from sentence_transformers import SentenceTransformer
from transformers import AutoModelForQuestionAnswering, AutoModelForTokenClassification, AutoTokenizer

CARD = "predictor/autodidact-predictor.json"

# A word under each `wordDivision` of a card; scripts without spaces are not covered.
WORDS = {None: r"[^\W_]+|\S", "digits": r"\d+|[^\W\d_]+|\S", "syllables": r"\d+|[^\W\d_\u1100-\u11ff\uac00-\ud7a3]+|\S"}


def word_tokens(tokenizer: Any, texts: list[str], pattern: str, is_split: bool) -> tuple[Any, list[int], list[int]]:
    """The model's input, and the first and the last token of each word of the last text."""
    text = " ".join(texts[-1].split())
    words = list(re.finditer(pattern, text))
    sequence = len(texts) - 1
    if is_split:
        tokens = tokenizer(*([first] for first in texts[:-1]), [word[0] for word in words], is_split_into_words=True, return_tensors="pt")
        places = [tokens.word_to_tokens(0, index, sequence) for index in range(len(words))]
        return tokens, [place.start for place in places], [place.end - 1 for place in places]
    tokens = tokenizer(*texts[:-1], text, return_tensors="pt")
    spans = {index: tokens.token_to_chars(index) for index, part in enumerate(tokens.sequence_ids()) if part == sequence}
    owned = [[index for index, span in spans.items() if span.start < word.end() and span.end > word.start()] for word in words]
    return tokens, [indices[0] for indices in owned], [indices[-1] for indices in owned]


def word_logits(folder: Path, is_passage: bool, rows: list[list[str]], pattern: str) -> list[Any]:
    """The logits at each word's first token; for a passage, those of start and end, after those of no answer."""
    tokenizer = AutoTokenizer.from_pretrained(folder)
    model = (AutoModelForQuestionAnswering if is_passage else AutoModelForTokenClassification).from_pretrained(folder)
    found = []
    for texts in rows:
        tokens, firsts, lasts = word_tokens(tokenizer, texts, pattern, is_split=model.config.model_type != "roberta")
        output = model(**tokens)
        if is_passage:
            found.append(torch.stack([output.start_logits[0, [0, *firsts]], output.end_logits[0, [0, *lasts]]], 1))
        else:
            found.append(output.logits[0, firsts])
    return found


def logits_of(folder: Path, reading: str, rows: list[list[str]], pattern: str) -> Any:
    if reading in ("words", "passage"):
        return word_logits(folder, reading == "passage", rows, pattern)
    model = SentenceTransformer(str(folder))
    if reading == "sentence":
        return model.encode([texts if len(texts) > 1 else texts[0] for texts in rows], convert_to_tensor=True)
    first, second = (model.encode(list(texts), convert_to_tensor=True) for texts in zip(*rows, strict=True))
    product = first * second
    head = load_file(folder / "head/model.safetensors")
    return torch.cat([product, product.sum(1, keepdim=True)], 1) @ head["linear.weight"].T + head["linear.bias"]


def error(logits: Any, output: dict[str, Any], answer: dict[str, Any]) -> float | None:
    """The distance from `apply`'s figure; None if a constraint on the answer may have decided it."""
    if output["kind"] == "score":
        return abs(float(output["mean"] + output["deviation"] * logits[0]) - float(answer["response"])) if abs(logits[0]) < 1 else None
    if output["kind"] == "labelSet":
        factors = logits.abs().sigmoid()
    else:
        factors = logits.softmax(0).amax(0) if output["kind"] == "passage" else logits.softmax(-1).amax(-1)
    # An answer with more than half of the probability is the likeliest one under any constraint.
    return abs(float(factors.prod() - answer["confidence"])) if answer["confidence"] > 0.5 else None


def main(program: str, export: str, file: str, *columns: str) -> None:
    card = json.loads(Path(export, CARD).read_text(encoding="utf-8"))
    encoders = [member for member in card["members"] if "input" in member]
    if not encoders:
        sys.exit(f"error: {export} has no encoder")
    for member in encoders:
        with tempfile.TemporaryDirectory() as work, torch.no_grad():
            alone = Path(shutil.copytree(export, Path(work, "alone")))
            (alone / "autodidact.sha256").unlink(missing_ok=True)
            (alone / CARD).write_text(json.dumps(card | {"members": [member | {"weight": 1}]}), encoding="utf-8")
            answered = Path(work, "answered.jsonl")
            subprocess.run([program, "apply", alone, file, "--output", answered], check=True, stdout=subprocess.DEVNULL)
            answers = [json.loads(line) for line in answered.read_text(encoding="utf-8").splitlines()]
            rows = [[row[name] for name in columns] for row in answers]
            found = logits_of(alone / "predictor" / member["folder"], member["input"], rows, WORDS[card["output"].get("wordDivision")])
        distances = (error(logits, card["output"], answer) for logits, answer in zip(found, answers, strict=True))
        errors = [distance for distance in distances if distance is not None]
        print(f"{member['name']}: {len(errors)} of {len(answers)} rows compared, largest difference {max(errors, default=0):.5f}")
        if not errors or max(errors) > 1e-3:
            sys.exit("error: the answers differ, or none could be compared")


if __name__ == "__main__":
    if len(sys.argv) not in (5, 6):
        sys.exit(__doc__)
    main(*sys.argv[1:])
