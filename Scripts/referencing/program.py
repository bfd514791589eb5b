"""The built program as a source of the reference."""

import json
import os
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from pathlib import Path
from typing import Any

from referencing.encoding import shape, verify
from referencing.markdown import UnreadableError


class Program:
    def __init__(self, path: Path, folder: Path) -> None:
        self.path = path
        self.folder = folder

    def run(self, arguments: str) -> str:
        result = subprocess.run([self.path, *arguments.split()], cwd=self.folder, capture_output=True, encoding="utf-8", check=False)
        if result.returncode != 0:
            raise UnreadableError(f"'autodidact {arguments}' failed: {result.stderr.strip()}")
        return result.stdout

    def result(self, arguments: str, swift_type: str) -> Any:
        """The output of `--json`, which must agree with the declaration of its type."""
        value = json.loads(self.run(f"{arguments} --json"))
        verify(value, shape(swift_type))
        return value

    def results(self, arguments: str, names: list[str], swift_type: str) -> dict[str, Any]:
        """The result for each name, which takes the place of `{}` in the arguments."""
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            return dict(zip(names, pool.map(lambda name: self.result(arguments.format(name), swift_type), names), strict=True))

    @cached_property
    def commands(self) -> dict[str, Any]:
        """The help of each command, by its whole name, as ArgumentParser dumps it."""

        def walk(command: Any) -> Iterator[tuple[str, Any]]:
            if command["shouldDisplay"] and command["commandName"] != "help":
                yield " ".join([*command.get("superCommands", []), command["commandName"]]), command
                for child in command.get("subcommands", []):
                    yield from walk(child)

        return dict(walk(json.loads(self.run("--experimental-dump-help"))["command"]))

    @cached_property
    def systems(self) -> Any:
        return self.result("recipes --all", "[SystemLine]")

    @cached_property
    def recipes(self) -> dict[str, Any]:
        slugs = sorted(system["slug"] for system in self.systems if system["form"] == "recipe")
        return self.results("recipes show {}", slugs, "RecipeDescription")

    @cached_property
    def plan(self) -> Any:
        return self.result("plan", "RunPlan")
