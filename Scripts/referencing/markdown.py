"""Markdown tables, and the generated blocks of a page."""

import re
from collections.abc import Callable, Iterable, Sequence

BLOCK = re.compile(r"(<!-- Scripts/reference writes: ([\w -]+) -->\n).*?(<!-- end -->)", re.DOTALL)


class UnreadableError(Exception):
    """A declaration, an output or a page from which the reference cannot be made."""


def prose(text: str) -> str:
    """Escapes HTML and emphasis outside code spans."""
    return re.sub(r"(`[^`]*`)|([<*])", lambda match: match[1] or "\\" + match[2], text)


def code(*names: str) -> str:
    return ", ".join(f"`{name}`" for name in names if name)


def table(titles: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A table without the columns that are empty in every row."""
    cells = [[prose(cell).replace("|", "\\|").replace("\n", " ") for cell in row] for row in rows]
    if not cells:
        raise UnreadableError(f"found no rows for the table of {', '.join(titles)}")
    used = [column for column in range(len(titles)) if any(row[column] for row in cells)]
    lines = ["| " + " | ".join(row[column] for column in used) + " |" for row in [list(titles), *cells]]
    return "\n".join([lines[0], "|---" * len(used) + "|", *lines[1:]])


def filled(page: str, blocks: dict[str, Callable[[], str]]) -> str:
    """The page with each of its blocks written anew."""
    expect_same("blocks", declared=blocks, documented=[match[2] for match in BLOCK.finditer(page)])
    return BLOCK.sub(lambda match: f"{match[1]}\n{blocks[match[2]]()}\n\n{match[3]}", page)


def listed(page: str, heading: str, column: int = 0) -> set[str]:
    """The code spans in one column of the table under a heading."""
    section = page.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    cells = [line.split("|")[column + 1] for line in section.splitlines() if line.startswith("|")]
    return {name for cell in cells for name in re.findall(r"`([^`]+)`", cell)}


def expect_same(what: str, declared: Iterable[str], documented: Iterable[str]) -> None:
    have = set(declared)
    said = set(documented)
    changes = [f"{verb} {', '.join(sorted(names))}" for verb, names in [("add", have - said), ("remove", said - have)] if names]
    if changes:
        raise UnreadableError(f"the documented {what} differ from the program's: {'; '.join(changes)}")
