#!/usr/bin/env python3
"""Prints goals for babyai.py as JSON lines. No two of them are the same game."""
# mypy: disable-error-code="import-not-found"

import argparse
import json
from collections.abc import Iterator
from typing import Any

from babyai import ACTIONS, offered, start, step

# isort: split
import gymnasium
from minigrid.utils.baby_ai_bot import BabyAIBot

WORDS = {number: words for words, number in ACTIONS.items()}


def demonstration(game: Any) -> list[str] | None:
    """The replies of BabyAI's bot, or None if it needs too many steps or an action that is not offered."""
    bot, replies = BabyAIBot(game), []
    while (action := bot.replan()) in offered(game).values():
        replies.append(WORDS[action])
        if "correct" in (result := step(game, replies[-1])):
            return replies if result["correct"] else None
    return None


def goals(levels: list[str], seeds: int, demonstrates: bool) -> Iterator[dict[str, object]]:
    known = set()
    for seed in range(seeds):
        # Each goal has a seed of its own, since two levels draw similar rooms from the same seed.
        level = levels[seed % len(levels)]
        game = start(level, seed)
        if (identity := (game.hash(), game.mission)) not in known:
            known.add(identity)
            episode = demonstration(game) if demonstrates else None
            yield {"level": level, "seed": seed} | ({"episode": episode} if episode else {})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("levels", nargs="+", metavar="LEVEL", help="such as GoToLocal; several take turns")
    parser.add_argument("--seeds", type=int, default=1000, help="the number of games to draw (default: %(default)s)")
    parser.add_argument("--demonstrations", action="store_true", help="add the bot's episode to each goal that it reaches")
    options = parser.parse_args()
    try:
        for goal in goals(options.levels, options.seeds, options.demonstrations):
            print(json.dumps(goal))
    except gymnasium.error.Error as error:
        parser.error(f"minigrid cannot make these levels: {error}")


if __name__ == "__main__":
    main()
