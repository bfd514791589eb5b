#!/usr/bin/env python3
"""Plays TextArena's single-player games as an environment; a row names its game, as in {"game": "GuessTheNumber-v0", "id": 1}."""

import importlib
import json
import sys
from typing import Any

replies, sys.stdout = sys.stdout, sys.stderr  # some games print
textarena = importlib.import_module("textarena")


def news(game: Any) -> str:
    """Returns the game's messages since the last turn, without the echo of the player's own."""
    return "\n".join(message for _, message, kind in game.get_observation()[1] if kind != textarena.ObservationType.PLAYER_ACTION)


game: Any = None
for line in sys.stdin:
    request = json.loads(line)
    reply: dict[str, object] = {"repeatable": True, "episodes_at_once": 8}  # for "describe"
    if request["type"] == "reset":
        # The raw game has no wrapper that repeats the whole history in each observation.
        game = textarena.make(request["row"]["game"].removesuffix("-raw") + "-raw")
        game.reset(num_players=1, seed=request["seed"])
        reply = {"observation": news(game)}
    elif request["type"] == "step" and game.step(request["action"])[0]:
        rewards, details = game.close()
        # A win is 1, progress lies between 0 and 1, and some games give -1 for a loss.
        reply = {"score": max(0, rewards[0]), "feedback": details[0].get("reason")}
    elif request["type"] == "step":
        reply = {"observation": news(game)}
    print(json.dumps(reply), file=replies, flush=True)
