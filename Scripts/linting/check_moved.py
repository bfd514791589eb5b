"""Checks that each former address in docs/ is one line with a link, and that no page links to it. Run it in the repository's root."""

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from check_pages import CODE_SPAN, LINK, prose
from pages import markdown_files

# These stay because earlier programs and other sites name them.
MOVED = re.compile(r"docs/[^/]+\.md")


def errors(page: Path) -> Iterator[str]:
    if MOVED.fullmatch(page.as_posix()):
        text = page.read_text(encoding="utf-8").strip()
        if "\n" in text or not LINK.search(text):
            yield f"{page}: error: a page directly in docs/ must be one line with a link; put its text into a folder such as docs/guides"
    for number, line in prose(page):
        for match in LINK.finditer(CODE_SPAN.sub("", line)):
            link = match[1] or match[2] or match[3]
            if MOVED.fullmatch(os.path.normpath(page.parent / link.partition("#")[0])):
                yield f"{page}:{number}: error: the link '{link}' leads to a page that has moved; link to its new address"


if __name__ == "__main__":
    sys.exit("\n".join(error for page in markdown_files() for error in errors(page)) or 0)
