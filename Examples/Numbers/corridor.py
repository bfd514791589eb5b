#!/usr/bin/env python3
"""An environment of numbers: walk left or right to reach position 0 within eight steps."""

import argparse
import json
import random
import sys

MOVES = {"left": -1, "right": 1}
MOST_STEPS = 8


def start(generator: random.Random) -> float:
    return generator.choice([-1, 1]) * generator.uniform(1, 4)


def print_log() -> None:
    generator = random.Random(1)
    for _ in range(500):
        print(json.dumps({"observation": [round(start(generator), 3)], "action": generator.choice(list(MOVES))}))


def play() -> None:
    position = 0.0
    steps = 0
    for line in sys.stdin:
        request = json.loads(line)
        reply: dict[str, object]
        if request["type"] == "describe":
            reply = {"actions": list(MOVES), "episodes_at_once": 4}
        elif request["type"] == "reset":
            position = start(random.Random(request["seed"]))
            steps = 0
            reply = {"observation": [position]}
        else:
            position += MOVES[request["action"]]
            steps += 1
            has_arrived = abs(position) <= 0.5
            reply = {"observation": [position], "reward": float(has_arrived), "done": has_arrived or steps == MOST_STEPS}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--log", action="store_true", help="print a log of random moves, for 'pretrain controller'")
    if parser.parse_args().log:
        print_log()
    else:
        play()
