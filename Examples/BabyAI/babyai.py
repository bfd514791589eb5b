#!/usr/bin/env python3
"""Plays BabyAI in words as an environment; a row names its level and its seed, as in {"level": "GoToLocal", "seed": 1}."""
# mypy: disable-error-code="import-not-found"

import contextlib
import json
import re
import sys
from typing import Any

# Importing minigrid registers its levels, and pygame may print a greeting then.
with contextlib.redirect_stdout(sys.stderr):
    import gymnasium
    from minigrid.core.constants import IDX_TO_COLOR, IDX_TO_OBJECT
    from minigrid.envs.babyai.core.verifier import GoToInstr

# The actions in words, with minigrid's numbers. A goal of going to one object offers only the moves.
MOVES = {"go forward": 2, "turn left": 0, "turn right": 1}
ACTIONS = MOVES | {"pick up": 3, "drop": 4, "toggle": 5}
DOOR_STATES = ["an open", "a closed", "a locked"]
MOST_STEPS = 16
# A reply with more characters ends the episode, since a model that rambles at every step would take most of the time.
LONGEST_REPLY = 200
RULES = "You move in a room. Reply with one action and nothing else."


def start(level: str, seed: int) -> Any:
    game = gymnasium.make(f"BabyAI-{level}-v0", max_steps=MOST_STEPS).unwrapped
    game.reset(seed=seed)
    return game


def place(right: int, forward: int) -> str:
    distances = [(abs(right), "right" if right > 0 else "left"), (forward, "forward")]
    return " and ".join(f"{count} step{'s' if count > 1 else ''} {direction}" for count, direction in distances if count)


def describe(game: Any) -> str:
    """What the agent carries, the walls that it sees straight ahead and to its sides, and all objects in its view."""
    image = game.gen_obs()["image"]
    size = len(image)
    cells = {(x - size // 2, size - 1 - y): image[x][y] for x in range(size) for y in range(size)}
    seen = {at: IDX_TO_OBJECT[cell[0]] for at, cell in cells.items() if at != (0, 0) and IDX_TO_OBJECT[cell[0]] not in ("unseen", "empty")}
    lines = [f"You carry a {game.carrying.color} {game.carrying.type}"] if game.carrying else []
    for right, forward in (0, 1), (-1, 0), (1, 0):
        line_of_sight = [at for steps in range(1, size) if (at := (steps * right, steps * forward)) in seen]
        if line_of_sight and seen[line_of_sight[0]] == "wall":
            lines.append(f"You see a wall {place(*line_of_sight[0])}")
    for at, kind in seen.items():
        if kind != "wall":
            _, color, state = cells[at]
            lines.append(f"You see {DOOR_STATES[state] if kind == 'door' else 'a'} {IDX_TO_COLOR[color]} {kind} {place(*at)}")
    return "".join(f"{line}.\n" for line in lines)


def offered(game: Any) -> dict[str, int]:
    return MOVES if isinstance(game.instrs, GoToInstr) else ACTIONS


def question(game: Any) -> str:
    """The order changes with each step, so that a model that merely copies the list still tries all actions."""
    return f"Choose one action: {', '.join(game.np_random.permutation(list(offered(game))))}.\nAction:"


def step(game: Any, reply: str) -> dict[str, object]:
    """Takes the first offered action that a reply names. A reply without one uses up a step."""
    if len(reply) > LONGEST_REPLY:
        return {"correct": False, "feedback": "The reply is too long."}
    named = re.search("|".join(offered(game)), reply.lower())
    _, reward, has_ended, is_out_of_steps, _ = game.step(ACTIONS[named[0]] if named else game.actions.done)
    if has_ended or is_out_of_steps:
        return {"correct": bool(reward > 0)}
    return {"observation": (describe(game) if named else "That is no action.\n") + question(game)}


def main() -> None:
    game = None
    for line in sys.stdin:
        request = json.loads(line)
        reply: dict[str, object] = {"repeatable": True}  # for "describe"
        if request["type"] == "reset":
            game = start(request["row"]["level"], int(request["row"]["seed"]))
            reply = {"system": RULES, "observation": f"Your goal: {game.mission}.\n{describe(game)}{question(game)}"}
        elif request["type"] == "step":
            reply = step(game, request["action"])
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
