#!/usr/bin/env python3
"""Writes digits.csv and pendulum.jsonl, the tables behind the figures of docs/background/results.md, into the working directory."""

import json
import math
import random
from pathlib import Path

import gymnasium  # type: ignore[import-not-found]
from sklearn.datasets import load_digits  # type: ignore[import-not-found]


def write_digits() -> None:
    """The UCI handwritten digits that scikit-learn ships (Alpaydin and Kaynak, CC BY 4.0), one class after another."""
    pixels, labels = load_digits(return_X_y=True)
    lines = [",".join([f"pixel_{index}" for index in range(64)] + ["label"])]
    for row in sorted(range(len(labels)), key=lambda row: int(labels[row])):
        lines.append(",".join(str(int(value)) for value in [*pixels[row], labels[row]]))
    Path("digits.csv").write_text("\n".join(lines) + "\n")


def swing_up(cosine: float, sine: float, speed: float) -> float:
    """The torque of a hand-written controller: it pumps energy in, and balances near the top."""
    if cosine > 0.85:
        return -10 * math.atan2(sine, cosine) - 2 * speed
    return -speed * (speed**2 / 2 + 15 * (cosine - 1))


def write_pendulum() -> None:
    """100 episodes of Pendulum-v1: every tenth by the controller, the others at random."""
    generator, env, lines = random.Random(1), gymnasium.make("Pendulum-v1"), []
    for episode in range(100):
        observation, truncated = env.reset(seed=episode)[0].tolist(), False
        while not truncated:
            torque = swing_up(*observation) if episode % 10 == 0 else generator.uniform(-2, 2)
            action = [max(-2.0, min(2.0, torque))]
            following, reward, _, truncated, _ = env.step(action)
            step = {"observation": observation, "action": action, "reward": float(reward), "truncated": truncated}
            observation = following.tolist()
            lines.append(json.dumps(step | {"next_observation": observation}))
    Path("pendulum.jsonl").write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    write_digits()
    write_pendulum()
