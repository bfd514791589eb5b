"""Stored members with random heads, so that every kind of member is compared, whichever would win a job."""
# mypy: disable-error-code="import-not-found"

import hashlib
import json
import shutil
from pathlib import Path
from typing import Any

import numpy as np
from safetensors.numpy import load_file, save_file

ENCODERS = Path(__file__).resolve().parents[2] / "Tests/ParityTests/Fixtures/encoders"
CARD = "autodidact-predictor.json"
WEIGHTS = "model.safetensors"


def plant(predictor: Path) -> list[dict[str, Any]]:
    """Adds a folder for each further kind of member that can read a predictor's rows, and returns their entries for its card."""
    card = json.loads((predictor / CARD).read_text(encoding="utf-8"))
    kind, width = card["output"]["kind"], card["output"]["width"]
    generator = np.random.default_rng(1)
    inputs = {"entities": ["words"], "passage": ["passage"]}.get(
        kind, ["sentence"] + ["similarity"] * ("columns" in card["codec"]["layout"])
    )
    entries = []
    for source in sorted(ENCODERS.iterdir()):
        for reading in inputs:
            # ModernBERT marks no words.
            if source.name != "modernbert" or reading in ("sentence", "similarity"):
                folder = shutil.copytree(source, predictor / f"encoder-{source.name}-{reading}")
                add_head(folder, reading, width, generator)
                entries.append(sealed(folder) | {"input": reading})
    if "sentence" in inputs:
        words = next(predictor.glob("words-*"))
        entries.append(sealed(network(predictor / "network-random", load_file(words / WEIGHTS), width, generator)))
    return entries


def add_head(folder: Path, reading: str, outputs: int, generator: Any) -> None:
    configuration = json.loads((folder / "config.json").read_text(encoding="utf-8"))
    width = configuration.get("hidden_size", configuration.get("dim")) + (reading == "similarity")
    name = {"words": "classifier", "passage": "qa_outputs"}.get(reading, "linear")
    spread = 2.0 if name == "linear" else 0.5
    head = {f"{name}.weight": normal(generator, spread, outputs, width), f"{name}.bias": normal(generator, 0.1, outputs)}
    if name == "linear":
        (folder / "head").mkdir()
        save_file(head, folder / "head" / WEIGHTS)
    else:
        save_file(load_file(folder / WEIGHTS) | head, folder / WEIGHTS)


def network(folder: Path, words: dict[str, Any], outputs: int, generator: Any) -> Path:
    """A network on the features of a linear model."""
    sizes = {"embedding": len(words["idf"]) * 16, "hidden.weight": 24 * 16, "hidden.bias": 24, "output.weight": outputs * 24}
    arrays = {name: normal(generator, 0.3, size) for name, size in (sizes | {"output.bias": outputs}).items()}
    folder.mkdir()
    save_file(arrays | {name: words[name] for name in ("buckets", "idf", "term_limit")}, folder / WEIGHTS)
    return folder


def normal(generator: Any, spread: float, *shape: int) -> Any:
    return generator.normal(0, spread, shape).astype(np.float32)


def sealed(folder: Path) -> dict[str, Any]:
    """Writes a member's checksums, and returns its entry."""
    paths = [path for path in (WEIGHTS, f"head/{WEIGHTS}") if (folder / path).exists()]
    lines = [f"{hashlib.sha256((folder / path).read_bytes()).hexdigest()}  {path}\n" for path in paths]
    (folder / "SHA256SUMS").write_text("".join(lines), encoding="utf-8")
    return {"name": folder.name, "folder": folder.name, "weight": 0.4}
