"""Checks that only the target Platform has conditions on the platform, and that no Swift file uses a name that needs macOS 26.

Run it in the repository's root, with the Swift files as arguments. It reads text, not types, so it finds only the usual spellings.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

CONDITION = re.compile(
    r"^\s*#(?:if|elseif)\b.*\b(?:os|arch|canImport|targetEnvironment|_endian|_pointerBitWidth|_runtime)\("
    r"|#(?:un)?available\("
    r"|^\s*(?:\S+ )?import (?:\w+ )?(?:Darwin|Glibc|Musl|System|SystemPackage|Accelerate|Foundation[A-Z]\w+)\b"
)
# In Platform, this import would link libxml2 into the program.
XML_IMPORT = ("Tests/ReportsTests/ParsedPage.swift", "FoundationXML")

# From the availability attributes in the interfaces of the standard library and of concurrency.
NEEDS_MACOS_26 = {
    r"\.mutableSpan\b": "make a MutableSpan from a buffer, as TensorBytes.floats does",
    r"(?<!\bdata)(?<!\\)\.span\b(?!\()": "of arrays and strings, use the collection itself; Data has a span, so name the value 'data'",
    r"\.utf8Span\b|\bUTF8Span\b": "use the view utf8",
    r"\bInlineArray\b|\[(?:\d+|_) of \w": "use an array or a tuple",
    r"\.enumerated\(\)(?:\[|\.(?:isEmpty|last|lastIndex|firstIndex|indices|randomElement)\b|\.(?:count|first)\b(?!\(| \{))": (
        "enumerated() is only a Sequence on macOS 15, so make an Array of it"
    ),
    r"\bTask\.(?:immediate|immediateDetached|name)\b|\baddImmediateTask": "use an ordinary task",
    r"\bwithTaskPriorityEscalationHandler\b|\.escalatePriority\(": "set the priority when the task is made",
    r"\bisolated deinit\b": "release the resource in a method",
    r"\bObservations\s*[({<]": "use an AsyncStream",
}
# Properties named span of our own types, and of a Data with another name.
OTHER_SPANS = {
    "Sources/Tensors/Parallel/CriticalPath.swift": ("before.span", "after.span"),
    "Sources/Predictors/MeaningCheck.swift": ("references.span",),
}
TEXT_OR_COMMENT = re.compile(r'"(?:[^"\\]|\\.)*"|//.*')


def faults(file: str) -> Iterator[str]:
    """The faults of a file, each with its line."""
    for number, line in enumerate(Path(file).read_text(encoding="utf-8").split("\n"), start=1):
        code = TEXT_OR_COMMENT.sub("", line)
        for allowed in OTHER_SPANS.get(file, ()):
            code = code.replace(allowed, "")
        is_exempt = file.startswith("Sources/Platform/") or (file == XML_IMPORT[0] and XML_IMPORT[1] in code)
        if not is_exempt and CONDITION.search(code):
            yield f"{file}:{number}: this line depends on the platform; use OperatingSystem or Foundation, or move it to Sources/Platform"
        for pattern, remedy in NEEDS_MACOS_26.items():
            if found := re.search(pattern, code):
                yield f"{file}:{number}: '{found[0]}' needs macOS 26, and the package builds for macOS 15; {remedy}"


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for file in sys.argv[1:] for fault in faults(file)) or None)
