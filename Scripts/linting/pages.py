"""Finds the Markdown pages of the repository and splits them into prose and fenced code blocks."""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

FENCE = re.compile(r"[ >]*(`{3,}|~{3,})\s*([^`]*)")


@dataclass
class Block:
    """A fenced code block. `line` is the number of the line of its opening fence, counted from 1."""

    line: int
    language: str
    lines: list[str] = field(default_factory=list)


def markdown_files() -> list[Path]:
    """Every Markdown file below the working directory, except in hidden folders."""
    found = []
    for folder, folders, names in os.walk("."):
        folders[:] = [name for name in folders if not name.startswith(".")]
        found += [Path(folder, name) for name in names if name.endswith(".md")]
    return sorted(found)


def split(path: Path, lines: list[str]) -> tuple[list[tuple[int, str]], list[Block]]:
    """The numbered lines outside of code blocks, and the code blocks. Exits if a block is not closed."""
    prose: list[tuple[int, str]] = []
    blocks: list[Block] = []
    opening, indent = "", 0
    for number, line in enumerate(lines, 1):
        fence = FENCE.fullmatch(line)
        if not opening and fence:
            opening, indent = fence[1], fence.start(1)
            blocks.append(Block(number, re.split(r"\W", fence[2])[0].lower()))
        elif not opening:
            prose.append((number, line))
        elif fence and fence[1].startswith(opening) and not fence[2]:
            opening = ""
        else:
            blocks[-1].lines.append(line[:indent].lstrip(" >") + line[indent:])
    if opening:
        raise SystemExit(f"{path}:{blocks[-1].line}: error: this code block has no closing fence")
    return prose, blocks
