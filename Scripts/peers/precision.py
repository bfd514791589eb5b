"""Chooses between fp32 and bf16 for PyTorch on this processor, by timing matrix products of a model's shape for under a second.

usage: precision.py FOLDER THREADS

Prints the precisions that are worth a whole measurement of a small model: fp32, and bf16 unless its products are slower.
"""

import importlib
import json
import sys
import time
from pathlib import Path
from typing import Any

torch: Any = importlib.import_module("torch")
TYPES = {"fp32": torch.float32, "bf16": torch.bfloat16}


def products_per_second(folder: str, precision: str, rows: int, trains: bool) -> float:
    """The speed of a feed-forward layer's product with so many rows, and of its backward product if the model `trains`."""
    config = json.loads(Path(folder, "config.json").read_text(encoding="utf-8"))
    # Without instructions for it, bf16 can be a hundred times slower, so one product is kept small.
    inputs, outputs, rows = min(config["hidden_size"], 1024), min(config["intermediate_size"], 2048), min(rows, 128)
    # Few rows are bound by memory, so the matrices together exceed the caches if the model does.
    count = min(3 * config["num_hidden_layers"], 2**26 // (inputs * outputs))
    matrices = [torch.full((outputs, inputs), 0.01, dtype=TYPES[precision]) for _ in range(count)]
    x = torch.randn(rows, inputs).to(TYPES[precision])
    times: list[float] = []
    while len(times) < 3 or sum(times[1:]) < 0.2:
        matrix, start = matrices[len(times) % count], time.perf_counter()
        y = torch.nn.functional.linear(x, matrix)
        if trains:
            torch.mm(y, matrix)
        times.append(time.perf_counter() - start)
    return 1 / sorted(times)[len(times) // 2]


def fastest(folder: str, rows: int, trains: bool) -> str:
    """The name of the precision with the faster products."""
    return max(TYPES, key=lambda precision: products_per_second(folder, precision, rows, trains))


if __name__ == "__main__":
    torch.set_num_threads(int(sys.argv[2]))
    print(*dict.fromkeys(["fp32", fastest(sys.argv[1], 128, trains=False)]))
