"""usage: shrink.py PROGRAM MODEL PORT ARGUMENT…

Runs a command of the manual with MODEL in place of downloaded models, and with the smallest counts. Time limits stay, so that counts end
the work and a slow machine does not fail.
"""

import os
import sys
from pathlib import Path

RUN = "evaluation.problems=16 evaluation.samplesPerProblem=1 evaluation.sealedProblems=8"
# The settings of each recipe that the manual runs.
RECIPES = {
    "expert-iteration": "recipe.problems=16",
    "grpo": "recipe.steps=1 recipe.problemsPerStep=4",
    "judge": "recipe.steps=2 judging.problems=24",
    "prdp": "recipe.steps=1",
    "self-instruct": "recipe.steps=1 recipe.problemsPerStep=4 recipe.writing.lessons=8",
}
DEFAULT_RECIPE = "grpo"


def without(option: str, words: list[str]) -> list[str]:
    """The words without an option and its value."""
    if option not in words:
        return words
    index = words.index(option)
    return words[:index] + words[index + 2 :]


def with_settings(words: list[str], settings: str) -> list[str]:
    keys = tuple(setting.partition("=")[0] + "=" for setting in settings.split())
    kept = [word for word in words if not word.startswith(keys)]
    if "--set" not in kept:
        kept.append("--set")
    index = kept.index("--set") + 1
    return kept[:index] + settings.split() + kept[index:]


def shrunk(arguments: list[str], model: str, port: str) -> list[str]:
    words = [model if word.startswith("HuggingFaceTB/") else word for word in arguments]
    match words[0]:
        case "improve" if "notes" in words:
            return [*words, "--calls", "400"]
        case "improve" if "--agent" in words:
            # Each episode starts a process, and the number of goals decides how many are played.
            goals = Path(words[1])
            goals.write_bytes(b"".join(goals.read_bytes().splitlines(keepends=True)[:40]))
            return with_settings([*words, "--model", model], "recipe.problemsPerStep=1 recipe.samplesPerProblem=2")
        case "improve" if not {"--model", "--from", "--by"} & set(words):
            return [*words, "--model", model]
        case "run":
            recipe = DEFAULT_RECIPE if words[1].startswith("--") else words[1]
            if recipe not in RECIPES:
                sys.exit(f"error: add the smallest settings of the recipe '{recipe}' to {__file__}")
            return with_settings([*without("--generations", words), "--generations", "1"], f"{RUN} {RECIPES[recipe]}")
        case "eval" | "study":
            return [*without("--problems", words), "--problems", "8"]
        case "compare":
            return [*without("--time", words), "--tokens", "50000", "--rows", "16"]
        case "vote":
            return [*words, "--samples", "2"]
        case "pretrain":
            return [*words, "--steps", "20"]
        case "serve" if "--listen" not in words:
            return [*words, "--listen", port]
    return words


if __name__ == "__main__":
    os.execv(sys.argv[1], [sys.argv[1], *shrunk(sys.argv[4:], model=sys.argv[2], port=sys.argv[3])])
