"""Hands a reward function to the program, which calls it in other processes of this interpreter."""
# mypy: disable-error-code="import-untyped, import-not-found"

import inspect
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import cloudpickle

from ._errors import ArgumentError


def write_reward(function: Callable[..., Any], file: Path) -> str:
    """Writes a module that holds the function with all that it refers to, and returns its name as a verifier."""
    parameters = inspect.signature(function).parameters.values()
    if not any(parameter.name == "completions" or parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
        form = "def reward(completions, **kwargs), which returns a list with a number or a bool for each completion"
        raise ArgumentError(f"`verifier` has no parameter 'completions'; write it as in TRL: {form}", "verifier")
    try:
        pickled = cloudpickle.dumps(function)
    except Exception as error:
        remedy = "open files and connections inside the function"
        raise ArgumentError(f"`verifier` refers to something that cannot be pickled ({error}); {remedy}", "verifier") from error
    search_path = [os.path.abspath(folder) for folder in sys.path]
    lines = ["import pickle, sys", f"sys.path[:] = {search_path!a}", f"reward = pickle.loads({pickled!r})"]
    file.write_text("\n".join(lines) + "\n")
    return f"python:{file}:reward"
