"""Reads declarations from the sources. It relies on the formatter: the members of a type are indented by four more spaces."""

import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from referencing.markdown import UnreadableError

MODIFIERS = r"(?:@\w+(?:\(.*\))? |(?:public|package|internal|fileprivate|private)(?:\(set\))? |final |indirect )*"
TYPE = re.compile(MODIFIERS + r"(struct|enum|class|extension|typealias) ([\w.]+)")


@dataclass(frozen=True)
class Declaration:
    file: Path
    # The qualified name of the type that it is a member of; empty at the top level.
    scope: str
    comment: str
    text: str

    @cached_property
    def summary(self) -> str:
        """The doc comment on one line, up to its first list or example."""
        return " ".join(re.split(r"^(?:- |```| {4})", self.comment, flags=re.MULTILINE)[0].split())

    @cached_property
    def kind(self) -> str:
        """The keyword of a type or an extension; empty for other declarations."""
        return match[1] if (match := TYPE.match(self.text)) else ""

    @cached_property
    def name(self) -> str:
        """The qualified name of a type or an extension; empty for other declarations."""
        return f"{self.scope}.{match[2]}".lstrip(".") if (match := TYPE.match(self.text)) else ""

    @cached_property
    def members(self) -> list["Declaration"]:
        return list(declarations(self.file, self.name, textwrap.dedent(self.text.partition("{")[2].rpartition("}")[0])))


@cache
def sources() -> dict[Path, str]:
    return {file: file.read_text(encoding="utf-8") for file in sorted(Path("Sources").rglob("*.swift"))}


def find_all(pattern: str, *places: str) -> list[re.Match[str]]:
    """The matches in the files whose paths under Sources begin with one of `places`; there must be one."""
    prefixes = tuple(f"Sources/{place}" for place in places or [""])
    found = [match for file, text in sources().items() if str(file).startswith(prefixes) for match in re.finditer(pattern, text)]
    if not found:
        raise UnreadableError(f"nothing in {', '.join(prefixes)} matches {pattern}; adapt Scripts/referencing to the declarations")
    return found


def declarations(file: Path, scope: str, text: str) -> Iterator[Declaration]:
    for match in re.finditer(r"^((?:///.*\n)*)([@\w].*(?:\n+[ {})\]].*)*)", text, re.MULTILINE):
        yield Declaration(file, scope, re.sub(r"(?m)^/// ?", "", match[1]), match[2])


@cache
def files_by_type() -> dict[str, set[Path]]:
    found: dict[str, set[Path]] = {}
    for file, text in sources().items():
        for _, name in re.findall(r"\n(?=[@a-z])" + TYPE.pattern, "\n" + text):
            found.setdefault(name, set()).add(file)
    return found


@cache
def parts(name: str) -> list[Declaration]:
    """The declarations and extensions of the types with a qualified name."""
    outer = name.rpartition(".")[0]
    nested = [member for part in parts(outer) for member in part.members if member.name == name] if outer else []
    files = sorted(files_by_type().get(name, []))
    return nested + [part for file in files for part in declarations(file, "", sources()[file]) if part.name == name]


def named(name: str, user: Declaration | None = None) -> Declaration:
    """The type that a name means in the declaration `user`, looked up from the innermost scope outwards."""
    scopes = user.scope.split(".") if user and user.scope else []
    for depth in range(len(scopes), -1, -1):
        found = [part for part in parts(".".join([*scopes[:depth], name])) if part.kind != "extension"]
        if len(found) > 1:
            in_module = [part for part in found if user and part.file.parts[1] == user.file.parts[1]]
            found = in_module or [part for part in found if part.text.startswith(("public", "package"))]
        if len(found) > 1:
            raise UnreadableError(f"the type {name} is ambiguous: {', '.join(str(part.file) for part in found)}")
        if found:
            return found[0]
    raise UnreadableError(f"{user.file if user else 'Sources'}: found no type {name}")


def cases(enumeration: Declaration) -> dict[str, tuple[str, Declaration]]:
    """The raw value and the declaration of each case, by name."""
    found = {}
    for member in enumeration.members:
        if member.text.startswith("case "):
            for name, raw in re.findall(r'(\w+)`?(?: = "([^"]*)")?', re.sub(r"\(.*?\)| //.*", "", member.text[5:])):
                found[name] = (raw or name, member)
    return found
