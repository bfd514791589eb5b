"""The JSON that Swift types encode to, read from their properties, their CodingKeys and their own encoders."""

import re
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from referencing.markdown import UnreadableError, expect_same
from referencing.swift import MODIFIERS, Declaration, cases, named, parts

SCALARS = {"String": "string", "URL": "string", "Bool": "boolean", "Double": "number", "Float": "number", "Date": "number"}
LITERALS = {r"true|false": "Bool", r"-?[\d_]+": "Int", r"-?[\d_.e-]+": "Double", r'".*"': "String"}
PROPERTY = re.compile(MODIFIERS + r"(?:let|var) `?(\w+)`?(?:: ([^={\n]+))?\s*(?:=\s+(.*)|(\{))?")

# The expressions in encoders that are no paths of properties, each with its type and meaning. Any other such expression is an error.
EXPRESSIONS = {
    ("EvalOutcome", "comparison.summary"): ("EvalResultJSON", "The scores of the model of `--compare`."),
    ("EvalOutcome", "RunResultJSON.Difference(paired)"): ("RunResultJSON.Difference", "The mean@k of `--model` minus the other's."),
    ("SystemLine", "system.recipe.map { RecipeEntry($0) }?"): ("RecipeEntry?", ""),
    ("SystemLine", "[String]()"): ("[String]", "Empty for a system that is no recipe."),
    ("SystemLine", "system.study != nil"): ("Bool", "Whether it has a study."),
}
# Wrappers that add their fields to a result of any type; the page names that type.
WRAPPED = {("WithImprovement", "run?"), ("WithLineage", "result")}


@dataclass(frozen=True)
class Shape:
    """A scalar or a declared type, inside the containers `list` and `map`, outermost first."""

    element: str | Declaration
    containers: tuple[str, ...] = ()
    is_optional: bool = False


@dataclass(frozen=True)
class Field:
    shape: Shape
    meaning: str


def shape(text: str, user: Declaration | None = None) -> Shape:
    """The shape of a type as Swift spells it."""
    if text.endswith("?"):
        return replace(shape(text[:-1], user), is_optional=True)
    if match := re.fullmatch(r"\[([\w.]+): (.+)\]|\[(.+)\]|(?:Set|ClosedRange|Range)<(.+)>", text):
        if match[1] not in (None, "String", "Int") and not any(
            "CodingKeyRepresentable" in p.text for p in parts(named(match[1], user).name)
        ):
            raise UnreadableError(f"{text} is encoded as a list of alternating keys and values; make its key CodingKeyRepresentable")
        inner = shape(match[2] or match[3] or match[4], user)
        return Shape(inner.element, ("map" if match[1] else "list", *inner.containers))
    if text in SCALARS or re.fullmatch(r"U?Int\d*", text):
        return Shape(SCALARS.get(text, "integer"))
    declared = named(text, user)
    if declared.kind == "typealias":
        return shape(declared.text.partition(" = ")[2], declared)
    return Shape(declared)


def members(owner: Declaration) -> list[Declaration]:
    return owner.members + [member for part in parts(owner.name) if part.kind == "extension" for member in part.members]


@cache
def properties(owner: Declaration) -> dict[str, tuple[re.Match[str], Declaration]]:
    return {match[1]: (match, member) for member in members(owner) if (match := PROPERTY.match(member.text))}


def field(owner: Declaration, path: str) -> Field:
    """The property that a path such as `comparison?.summary` leads to."""
    first, _, rest = path.replace("?", "").partition(".")
    if first not in properties(owner):
        raise UnreadableError(
            f"{owner.file}: cannot tell the type of '{path}' in {owner.name}; encode a property, or add it to EXPRESSIONS"
        )
    match, member = properties(owner)[first]
    stated = match[2] or next((name for literal, name in LITERALS.items() if re.fullmatch(literal, match[3] or "")), None)
    inferred = re.fullmatch(r"([A-Z]\w*(?:\.[A-Z]\w*)*)(?:\(.*\)|\.\w+)", match[3] or "")
    spelled = stated or (inferred[1] if inferred else "")
    if not spelled or "," in spelled:
        raise UnreadableError(f"{owner.file}: declare {owner.name}.{first} on a line of its own, with its type")
    found = Field(shape(spelled.strip(), member), member.summary)
    if not rest:
        return found
    if isinstance(found.shape.element, str) or found.shape.containers:
        raise UnreadableError(
            f"{owner.file}: cannot tell the type of '{path}' in {owner.name}; encode a property, or add it to EXPRESSIONS"
        )
    return field(found.shape.element, rest)


def encoder(owner: Declaration) -> Declaration | None:
    return next((member for member in members(owner) if re.match(MODIFIERS + r"func encode\(to ", member.text)), None)


def is_string(enumeration: Declaration) -> bool:
    return re.match(r"[^{]*: String\b", enumeration.text) is not None


def choices(owner: Declaration) -> list[str]:
    """The raw strings of an enumeration; without them, the keys under which its cases are encoded."""
    if encoder(owner) or "CodingKeys" in owner.text or re.match(r"[^{]*: (U?Int\d*|Double|Float)\b", owner.text):
        raise UnreadableError(f"{owner.file}: cannot tell how the enumeration {owner.name} is encoded; add it to SCALARS")
    return [raw for raw, _ in cases(owner).values()]


@cache
def fields(owner: Declaration) -> dict[str, Field]:
    """The fields of the object that a structure encodes to, by key."""
    if "RawRepresentable" in owner.text.partition("{")[0]:
        raise UnreadableError(f"{owner.file}: {owner.name} encodes as its raw value; add it to SCALARS")
    coding = next((member for member in members(owner) if member.name == f"{owner.name}.CodingKeys"), None)
    if coding:
        keys = {name: raw for name, (raw, _) in cases(coding).items()}
    else:
        keys = {name: name for name, (match, member) in properties(owner).items() if not match[4] or "didSet" in member.text}
    own = encoder(owner)
    return encoded_fields(owner, own, keys) if own else {key: field(owner, name) for name, key in keys.items()}


def encoded_fields(owner: Declaration, method: Declaration, keys: dict[str, str]) -> dict[str, Field]:
    """The fields that a type's own `encode(to:)` writes. Each of its statements must be of a known form."""
    found: dict[str, Field] = {}
    aliases: dict[str, str] = {}
    is_guarded = False

    def value(expression: str) -> Field:
        if stated := EXPRESSIONS.get((owner.name, expression)):
            return Field(shape(stated[0], method), stated[1])
        first, dot, rest = expression.partition(".")
        return field(owner, aliases.get(first, first) + dot + rest)

    def add(key: str, new: Field, is_optional: bool) -> None:
        may_be_absent = new.shape.is_optional or is_optional or is_guarded
        if key not in found or not may_be_absent:
            found[key] = replace(new, shape=replace(new.shape, is_optional=may_be_absent))

    for line in map(str.strip, method.text.partition("{")[2].rpartition("}")[0].strip().splitlines()):
        if match := re.fullmatch(r"(if .* \{ )?try container\.encode(IfPresent)?\((.+), forKey: \.(\w+)\)(?: \})?", line):
            add(keys[match[4]], value(match[3]), bool(match[1] or match[2]))
        elif match := re.fullmatch(r"try (.+)\.encode\(to: encoder\)", line):
            if (owner.name, match[1]) in WRAPPED:
                continue
            merged = value(match[1]).shape
            if isinstance(merged.element, str) or merged.containers:
                raise UnreadableError(f"{method.file}: {owner.name} does not encode as an object")
            for key, inner in fields(merged.element).items():
                add(key, inner, merged.is_optional)
        elif match := re.fullmatch(r"let (\w+) = ([\w.]+)", line):
            aliases[match[1]] = match[2]
        elif re.fullmatch(r"guard .* else \{ return \}", line):
            is_guarded = True
        elif not re.fullmatch(r"|//.*|var container = encoder\.container\(keyedBy: CodingKeys\.self\)", line):
            raise UnreadableError(f"{method.file}: cannot read this line of the encoder of {owner.name}: {line}")
    return found


def verify(value: Any, expected: Shape) -> None:
    """Checks that real output has the keys and choices that were read from the sources."""
    element = expected.element
    if value is None or isinstance(element, str):
        return
    if expected.containers:
        for item in value.values() if expected.containers[0] == "map" else value:
            verify(item, Shape(element, expected.containers[1:]))
    elif element.kind == "enum":
        if (value if is_string(element) else next(iter(value))) not in choices(element):
            raise UnreadableError(f"{element.file}: the program printed '{value}', which is no case of {element.name}")
    else:
        known = fields(element)
        expect_same(f"fields of {element.name}", value, [key for key in known if key in value or not known[key].shape.is_optional])
        for key, item in value.items():
            verify(item, known[key].shape)
