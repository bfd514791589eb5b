"""Checks that the relative links of every Markdown page and their anchors resolve. Run it in the repository's root."""

import re
import sys
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from urllib.parse import unquote

from pages import markdown_files, split

CODE_SPAN = re.compile(r"(`+).*?\1")
# An inline link or image, the definition of a reference link, or an attribute in HTML.
LINK = re.compile(r"""\]\(<?([^)\s>]+)|^ {0,3}\[[^]^]+\]:\s+<?([^\s>]+)|\b(?:href|src)="([^"]+)""")
ABSOLUTE = re.compile(r"[a-zA-Z][a-zA-Z0-9+.-]*:|//")


@cache
def prose(page: Path) -> list[tuple[int, str]]:
    return split(page, page.read_text(encoding="utf-8").splitlines())[0]


@cache
def anchors(page: Path) -> set[str]:
    """The anchors that GitHub gives the headings of a page, and those that the page declares in HTML."""
    found: set[str] = set()
    seen: Counter[str] = Counter()
    for _, line in prose(page):
        found.update(re.findall(r'<a (?:id|name)="([^"]+)"', line))
        if heading := re.fullmatch(r"#{1,6} +(.*)", line.strip()):
            title = re.sub(r"\]\([^)]*\)", "", heading[1])
            slug = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
            seen[slug] += 1
    return found


def errors(page: Path) -> Iterator[str]:
    for number, line in prose(page):
        for match in LINK.finditer(CODE_SPAN.sub("", line)):
            link = match[1] or match[2] or match[3]
            if ABSOLUTE.match(link):
                continue
            path, _, anchor = unquote(link).partition("#")
            target = page.parent / path if path else page
            if not target.exists():
                yield f"{page}:{number}: error: the link '{link}' leads to no file"
            elif anchor and target.suffix == ".md" and anchor not in anchors(target):
                yield f"{page}:{number}: error: the link '{link}' leads to no heading"


if __name__ == "__main__":
    sys.exit("\n".join(error for page in markdown_files() for error in errors(page)) or 0)
