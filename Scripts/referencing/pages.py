"""The generated blocks of each page, and the checks of the few tables that are written by hand."""

import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from referencing.encoding import Shape, choices, fields, is_string
from referencing.markdown import UnreadableError, code, expect_same, listed, prose, table
from referencing.program import Program
from referencing.swift import Declaration, cases, find_all, named

Blocks = dict[str, Callable[[], str]]

# Environment variables that the program sets for its children, and does not read.
OUTGOING_VARIABLES = {"AUTODIDACT_OPENENV_BRIDGE", "AUTODIDACT_REWARD_BRIDGE", "OPENAI_API_BASE"}
# A variable is a string literal that has a known prefix, is looked up in the environment, or is called a variable.
PREFIX = r'(?="(?:AUTODIDACT|HF|HUGGING\w*|OPENAI|TINKER|TRANSFORMERS|XDG)_[A-Z])'
VARIABLE = rf'(?:{PREFIX}|environment\[|\.variables\[|getenv\(|[vV]ariable(?::| =) (?="[A-Z]))"(\w+)"'
ROWS_GUIDE = Path("docs/guides/rows.md")
REQUEST_FILES = ("Serving/OpenAI/", "Serving/Use/")


def spelled(argument: Any) -> str:
    names = ", ".join(("--" if name["kind"] == "long" else "-") + name["name"] for name in argument.get("names", []))
    value = "" if argument["kind"] == "flag" else f"<{argument['valueName']}>" + " ..." * argument["isRepeating"]
    return f"{names} {value}".strip()


def option_row(argument: Any) -> list[str]:
    values = f"One of {code(*argument['allValues'])}." if argument.get("allValues") else ""
    default = f"(default: {argument['defaultValue']})" if argument.get("defaultValue") else ""
    sentences = [argument.get("abstract"), argument.get("discussion"), values, default]
    return [code(spelled(argument)), " ".join(filter(None, sentences))]


def command_section(name: str, all_commands: dict[str, Any]) -> str:
    command = all_commands[name]
    arguments = [each for each in command["arguments"] if each["shouldDisplay"] and spelled(each) not in ("-h, --help", "--version")]
    children = [child for child in all_commands if child.rpartition(" ")[0] == name]
    needed = [each for each in arguments if each["kind"] == "positional" or not each["isOptional"]]
    usage = [name, *(f"[{spelled(each)}]" if each["isOptional"] else spelled(each) for each in needed)]
    usage.append("<subcommand>" if children else "[<options>]")
    parts = [f"## {name}", prose(command["abstract"]), code(" ".join(usage)), prose(command.get("discussion", ""))]
    if children:
        rows = [[f"[`{child.split()[-1]}`](#{child.replace(' ', '-')})", all_commands[child]["abstract"]] for child in children]
        parts.append(table(["Subcommand", "Purpose"], rows))
    if "defaultSubcommand" in command:
        parts.append(f"The default is `{command['defaultSubcommand']}`.")
    groups: dict[str, list[list[str]]] = {}
    for argument in arguments:
        groups.setdefault(argument.get("sectionTitle", "Argument or option"), []).append(option_row(argument))
    return "\n\n".join(filter(None, parts + [table([title, "Meaning"], rows) for title, rows in groups.items()]))


def exit_codes() -> set[str]:
    """Success, the constants of `Ending` and those named as exit codes, and any number with which a command exits directly."""
    declared = find_all(r"static let \w+(?:: Int32)? = (\d+)", "AutodidactCLI/Process/Ending")
    others = find_all(r"(?:ExitCode(?:: Int32)? = |\b(?:ExitCode|_?exit)\()(\d+)", "AutodidactCLI/", "Composition/")
    return {"0", *(match[1] for match in declared + others)}


def commands(program: Program, page: str) -> Blocks:
    variables = {match[1] for match in find_all(VARIABLE)} - OUTGOING_VARIABLES
    expect_same("environment variables", variables, listed(page, "Environment variables"))
    expect_same("exit codes", exit_codes(), listed(page, "Exit codes"))
    return {"commands": lambda: "\n\n".join(command_section(name, program.commands) for name in program.commands)}


def settings(program: Program, page: str) -> Blocks:
    def lines(found: list[Any]) -> str:
        return table(["Setting", "Default", "Meaning"], ([code(line["key"]), code(line["value"]), line["help"]] for line in found))

    def sections(kind: str, owners: dict[str, Any]) -> str:
        return "\n\n".join(
            f"### {kind} {slug}\n\n{lines(each['settings']) if each['settings'] else 'None.'}" for slug, each in owners.items()
        )

    def learners() -> str:
        uses = "\n".join(command["line"] for system in program.systems for command in system["ownUse"]["commands"])
        slugs = sorted({"controller", "denoiser", *re.findall(r"^autodidact fit ([\w-]+)", uses, re.MULTILINE)})
        if len(slugs) != find_all(r"let fitters: .* = \[([^]]*)", "Number")[0][1].count(".self"):
            raise UnreadableError(f"the systems' commands name only these of NumberCatalogue.fitters: {', '.join(slugs)}")
        return sections("Learner", program.results("fit {} --describe", slugs, "FitterDescription"))

    return {
        "runs": lambda: lines([line for line in program.plan["settings"] if not line["key"].startswith(("recipe.", "backend."))]),
        "backends": lambda: lines([line for line in program.plan["settings"] if line["key"].startswith("backend.")]),
        "recipes": lambda: sections("Recipe", program.recipes),
        "solvers": lambda: sections("Solver", {solver["slug"]: solver for solver in program.result("solvers", "[SolverDescription]")}),
        "learners": learners,
    }


def prometheus() -> str:
    declared = named("RunMetric")
    found = re.findall(r'case \.(\w+):\s+metric\(\s*\.(\w+),\s+"([^"]+)"(?:,\s+\[([^]]*)\])?\s*\)', declared.text)
    names = cases(declared)
    expect_same("cases of RunMetric", names, [each[0] for each in found])
    rows = [[code(names[case][0]), kind, labels.replace('"', "`"), meaning] for case, kind, meaning, labels in found]
    return table(["Name", "Kind", "Labels", "Meaning"], rows)


def served_counters() -> str:
    found = find_all(r'"(autodidact_\w+)",\s+"([^"]+)"', "Serving/")
    expect_same("metrics of a server", [match[1] for match in find_all(r'"(autodidact_\w+)', "Serving/")], [match[1] for match in found])
    return table(["Name", "Meaning"], ([code(match[1]), match[2]] for match in found))


def metrics(program: Program, page: str) -> Blocks:
    def cards(found: list[Any]) -> str:
        rows = ([code(card["name"]), card["unit"], card["meaning"], card.get("healthy", ""), card.get("remedy", "")] for card in found)
        return table(["Name", "Unit", "Meaning", "Healthy", "If it is not"], rows)

    def shared() -> list[Any]:
        first, *others = (recipe["metrics"] for recipe in program.recipes.values())
        return [card for card in first if all(card in other for other in others)]

    def own() -> str:
        common = shared()
        found = {slug: [card for card in recipe["metrics"] if card not in common] for slug, recipe in program.recipes.items()}
        return "\n\n".join(f"### {slug}\n\n{cards(each)}" for slug, each in found.items() if each)

    measures = find_all(r'JobMeasure\(\s*"(\w+)"', "TaskLibrary/")
    explained = listed(ROWS_GUIDE.read_text(encoding="utf-8"), "Measures of a job")
    expect_same(f"measures in {ROWS_GUIDE}", [match[1] for match in measures], explained)
    messages = find_all(
        r'\.(?:trace|debug|info|notice|warning|error)(?:\(|, message:)\s*"([^"]+)",\s+metadata', "Observability/", "AutodidactCLI/"
    )
    expect_same("log messages", [match[1] for match in messages], listed(page, "Log files", column=1))
    return {"shared": lambda: cards(shared()), "recipes": own, "run": prometheus, "server": served_counters}


def json_fields(program: Program, page: str) -> Blocks:
    leaves = [name.partition(" ")[2] for name, command in program.commands.items() if "subcommands" not in command]
    expect_same("commands", leaves, [re.split(r" [^a-z]", line)[0] for line in listed(page, "Commands")])
    types = [named(name) for name in dict.fromkeys(re.findall(r"\[([A-Z][\w.]+)\]\(#", page.partition("\n## Types\n")[0]))]

    def described(shape: Shape) -> str:
        if isinstance(shape.element, str):
            element = shape.element
        elif shape.element.kind == "enum" and is_string(shape.element):
            element = code(*choices(shape.element))
        elif shape.element.kind == "enum":
            labels = {key: code(*re.findall(r"(\w+):", cases(shape.element)[key][1].text)) for key in choices(shape.element)}
            element = "object with one key: " + " or ".join(f"`{key}` {{{inner}}}" for key, inner in labels.items())
        else:
            element = f"[{shape.element.name}](#{shape.element.name.replace('.', '').lower()})"
            if shape.element not in types:
                types.append(shape.element)
        return "optional " * shape.is_optional + "".join(f"{container} of " for container in shape.containers) + element

    def section(owner: Declaration) -> str:
        if bare := [key for key, field in fields(owner).items() if not field.meaning]:
            raise UnreadableError(f"{owner.file}: add a doc comment to these JSON fields of {owner.name}: {', '.join(bare)}")
        rows = [[code(key), described(field.shape), field.meaning] for key, field in fields(owner).items()]
        parts = [
            f"### {owner.name}",
            prose(" ".join(owner.comment.partition("\n\n")[0].split())),
            table(["Field", "Type", "Meaning"], rows),
        ]
        return re.sub(r"\bnil\b", "absent", "\n\n".join(filter(None, parts))).replace("Nil ", "Absent ")

    # The list grows while it is read, by the types of the fields.
    return {"types": lambda: "\n\n".join(sorted(section(owner) for owner in types))}


def callouts(kind: str, *places: str) -> list[list[str]]:
    """The names and the text of each doc comment of the form "- Kind `name`, `name`: text", whose further lines are indented."""
    found = []
    for match in find_all(rf"/// - {kind} (.*(?:\n */// {{3}}.*)*)", *places):
        names, separator, text = re.sub(r"\n */// +", " ", match[1]).partition("`: ")
        if not separator:
            raise UnreadableError(f"write '{match[0]}' as: - {kind} `name`: text")
        found.append([names + "`", text])
    return found


def routes(program: Program, page: str) -> Blocks:
    def documented(kind: str, *places: str) -> set[str]:
        return {name.split()[-1] for names, _ in callouts(kind, *places) for name in re.findall(r"`([^`]+)`", names)}

    def block(kind: str, *places: str) -> Callable[[], str]:
        return lambda: table([kind, "Meaning"], callouts(kind, *places))

    for router in map(named, ["APIRoute", "PageRoute"]):
        described = [name for name, (_, case) in cases(router).items() if "- Route " in case.comment]
        expect_same(f"cases of {router.name} ('- Route' in a doc comment)", cases(router), described)
    # RouteReferenceTests gives each documented route to the routers, which checks methods, and paths with an ID or a NAME.
    paths = {match[1] for match in find_all(r'"(/v1/[\w/]*\w|/\w*)"(?::| \})', *REQUEST_FILES, "Serving/Watching/PageRoute")}
    expect_same("paths ('- Route' in a doc comment)", paths, {path for path in documented("Route", "Serving/") if path == path.lower()})
    # A field that is read by its literal name must be documented, and a documented one must occur in the parsers.
    said = documented("Field", *REQUEST_FILES)
    read = {match[1] for match in find_all(r'fields\.\w+\(\s*"(\w+)"', *REQUEST_FILES)}
    literals = {match[1] for match in find_all(r'"(\w+)"', *REQUEST_FILES)}
    expect_same("request fields ('- Field' in a doc comment)", read | (said & literals), said)
    return {
        "api": block("Route", "Serving/OpenAI/APIRoute"),
        "completions": block("Field", "Serving/OpenAI/CompletionRequest"),
        "embeddings": block("Field", "Serving/OpenAI/EmbeddingsRequest"),
        "learning": block("Route", "Serving/Use/", "Serving/Watching/"),
        "feedback": block("Field", "Serving/Use/FeedbackRequest"),
    }


def systems(program: Program, page: str) -> Blocks:
    def linked(system: Any) -> str:
        outcome = ", ".join(system[key] for key in ("verdict", "finding") if key in system)
        return f"[`{system['slug']}`](../../Atlas/{system['slug']}.md) ({outcome})" if outcome else code(system["slug"])

    def suggested(found: list[Any]) -> str:
        return ", ".join(map(linked, found))

    def row(goal: Any) -> list[str]:
        want = f"`{goal['want']}`: [{goal['summary']}]({os.path.relpath(goal['page'], 'docs/reference')})"
        start = "`improve`" if goal.get("command", "").startswith("autodidact improve ") else ""
        first = ", then ".join(filter(None, [start, suggested(goal["recommended"])]))
        return [want, first, suggested(goal["others"]), goal.get("note", "")]

    def goals() -> str:
        found = find_all(r'= Situation\((?:\s*"([\w-]+)",\s+"([^"]+)")?', "Systems/Guide/")
        if not all(match[1] for match in found):
            raise UnreadableError("each Situation of SystemGuide needs string literals as its name and summary")
        advice = program.results("recipes --have {}", [match[1] for match in found], "[SystemGuide.Advice]")
        titles = ["`--want`", "Try, in this order", "Others", "Note"]
        return "\n\n".join(
            f"## `--have {match[1]}`\n\nYou have {match[2]}.\n\n{table(titles, map(row, advice[match[1]]))}" for match in found
        )

    return {"goals": goals}


def verifiers(program: Program, page: str) -> Blocks:
    def rules(name: str, first: int = 1) -> Callable[[], str]:
        """The doc comment of a type from the paragraph `first` on, counted from 0; the earlier ones are for developers."""
        paragraphs = named(name).comment.strip().split("\n\n")[first:]
        if not paragraphs:
            raise UnreadableError(f"the doc comment of {name} states no rules; restore them, or remove its block")
        return lambda: prose("\n\n".join(paragraphs))

    whole = ["StatedText", "StatedChoice", "StatedNumber", "MathAnswer", "MathComparison", "Pattern", "JSONSchema"]
    return {name: rules(name) for name in whole} | {name: rules(name, first=2) for name in ["MarkedAnswer", "ProseAnswer"]}


PAGES = {
    "commands": commands,
    "settings": settings,
    "metrics": metrics,
    "json": json_fields,
    "routes": routes,
    "systems": systems,
    "verifiers": verifiers,
}
