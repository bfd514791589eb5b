"""Type-checks every fenced Swift block in the doc comments of Sources and in the Markdown pages. Run it in the repository's root.

usage: check_swift.py BUILD           BUILD is the folder with the built modules
       check_swift.py --flags BUILD   prints the compiler arguments that find those modules, one on each line

A block may hold imports, statements, declarations of types and extensions, members of a type, or a part of a package manifest.
The blocks of a page continue one another: each sees the names that earlier ones declare. No block can be excluded.
"""

import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from pages import Block, markdown_files, split

# Every example has these imports, and an example in a doc comment also has its own module.
IMPORTS = ["AutodidactCore", "Composition", "Improvement", "Observability", "Networks", "Tensors", "Foundation"]
# The values that an example may use without declaring them. It may shadow them.
GIVEN = """
struct Given {
    let folder: URL
    let store: RunStore
    let policy: any TrainablePolicy
    let family: any TaskFamily
    let workshop: Workshop
    let seed: SeedTree
    let problem: Problem
    let problems: [Problem]
    /// Episodes, a group for each problem.
    let groups: [[Episode]]
    let examples: [TrainingExample]
}
"""

MODIFIERS = r"(?:@\w+(?:\(.*\))? +|(?:public|package|private|fileprivate|final|indirect) +)*"
IMPORT = re.compile(MODIFIERS + r"import ")
TYPE = re.compile(MODIFIERS + r"(?:struct|class|enum|actor|protocol|extension|typealias) ")
NOT_LOCAL = re.compile(r"(?:@\S+ +)*(?:public|package|private|protocol|extension) ")
MEMBER = re.compile(r"@[A-Z]\w*\(|(?:public|package|private|static|mutating) |init\(")
# Code in a block of another language, or of none, that is surely Swift.
SURELY_SWIFT = re.compile(r" *(?:import [A-Z]\w+$|(?:public|extension) \w|let \w+ = |.*\btry await |\.package\()")
# The first word of a part of Package.swift, and the code before and after it that makes it a whole.
MANIFEST_PARTS = [
    (r"// swift-tools-version|import PackageDescription|let package = Package\(", "do {", "}"),
    (r"\.package\(", "_ = [Package.Dependency]([", "])"),
    (r"\.product\(", "_ = [Target.Dependency]([", "])"),
    (r"\.(?:target|executableTarget|testTarget)\(", "_ = [Target]([", "])"),
    (r"(?:platforms|products|dependencies|targets): ", '_ = Package(name: "example",', ")"),
]


def swift_blocks(path: Path) -> list[Block]:
    """The Swift blocks of a page, or of the comments of a source file."""
    lines = path.read_text(encoding="utf-8").splitlines()
    if path.suffix == ".swift":
        comments = (re.fullmatch(r" *///? ?(.*)", line) for line in lines)
        lines = [comment[1] if comment else "" for comment in comments]
    blocks = split(path, lines)[1]
    for block in blocks:
        if block.language != "swift" and any(SURELY_SWIFT.match(line) for line in block.lines):
            raise SystemExit(f"{path}:{block.line}: error: this block holds Swift; begin it with ```swift, so that it is compiled")
    return [block for block in blocks if block.language == "swift" and block.lines]


def located(path: Path, line: int, lines: list[str]) -> str:
    """Code whose errors name its place in the page or comment."""
    return "\n".join([f'#sourceLocation(file: "{path}", line: {line})', *lines, "#sourceLocation()", ""])


def items(path: Path, block: Block) -> Iterator[tuple[str, str]]:
    """The top-level statements and declarations of a block: the first line of each, and all of its code."""
    starts = [index for index, line in enumerate(block.lines) if re.match(r"[^\s})\]]", line)]
    # An attribute on a line of its own belongs to the declaration below it.
    starts = [index for index in starts if index > 0 and not re.fullmatch(r"@\w+(\(.*\))?", block.lines[index - 1])]
    for start, end in zip([0, *starts], [*starts, len(block.lines)], strict=True):
        lines = block.lines[start:end]
        yield " ".join(lines[:2]), located(path, block.line + 1 + start, lines)


def manifest(path: Path, block: Block) -> str | None:
    """The block as code for PackageDescription, or None if it is no part of a manifest."""
    code = [line for line in block.lines if not line.startswith("//") or "swift-tools-version" in line]
    for pattern, before, after in MANIFEST_PARTS:
        if code and re.match(pattern, code[0]):
            lines = ["" if IMPORT.match(line) else line for line in block.lines]
            return located(path, block.line, [before, *lines, after])
    return None


def source(path: Path, blocks: list[Block], name: str) -> tuple[str, bool]:
    """A Swift file with the blocks of one page or source file, and whether it declares types at its top level."""
    is_page = path.suffix == ".md"
    own = [] if is_page or path.parts[1] == "AutodidactCLI" else [path.parts[1]]
    imports = "".join(f"import {module}\n" for module in IMPORTS + own)
    types = members = statements = ""
    for block in blocks:
        statements += "do {\n"
        for first, code in items(path, block):
            if IMPORT.match(first):
                imports += code
            elif TYPE.match(first) and (is_page or NOT_LOCAL.match(first)):
                types += code
            elif MEMBER.match(first):
                members += code
            else:
                statements += code
        statements += "" if is_page else "}\n"
    statements += "}\n" * len(blocks) if is_page else ""
    function = f"extension Given {{ func {name}() async throws {{\n{statements}}} }}\n"
    return f"{imports}{types}public struct MembersOf{name} {{\n{members}}}\n{function}", bool(types)


def module_flags(build: Path) -> list[str]:
    """The search paths and C module maps with which SwiftPM compiled the Swift modules of the build folder."""
    flags = ["-I", str(build / "Modules")]
    found: dict[str, None] = {}
    for command in json.loads((build / "description.json").read_text())["swiftCommands"].values():
        # Tools for plugins are built a second time, into another folder.
        if Path(command["importPath"]).name == "Modules":
            arguments = "\n".join(command["otherArguments"]).replace("-I\n-Xcc\n", "-I")
            found |= dict.fromkeys(re.findall(r"^-Xcc\n((?:-I|-fmodule-map-file=).*)", arguments, re.MULTILINE))
    return flags + [argument for flag in found for argument in ("-Xcc", flag)]


def type_checks(files: list[str], flags: list[str]) -> bool:
    """Type-checks the files as one module, and prints its errors. Unused values are allowed; deprecated names are not."""
    with tempfile.TemporaryDirectory() as folder:
        paths = [Path(folder, f"Example{index}.swift") for index in range(len(files))]
        for path, text in zip(paths, files, strict=True):
            path.write_text(text, encoding="utf-8")
        options = "-typecheck -wmo -module-name Examples -swift-version 6 -Werror DeprecatedDeclaration -diagnostic-style llvm".split()
        result = subprocess.run(["swiftc", *options, *flags, *paths], capture_output=True, text=True, check=False)
    is_shown = result.returncode != 0
    for line in result.stderr.splitlines():
        if diagnostic := re.search(r"\b(error|warning): ", line):
            is_shown = diagnostic[1] == "error"
        if is_shown:
            print(line, file=sys.stderr)
    return result.returncode == 0


def manifest_flags() -> list[str]:
    """The compiler arguments that find the toolchain's PackageDescription."""
    target = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    return ["-I", f"{target['paths']['runtimeResourcePath']}/pm/ManifestAPI", "-package-description-version", "6.2.0"]


def main(build: Path) -> bool:
    # Examples that declare types get a module of their own, so that their names do not reach other examples.
    shared: list[str] = []
    apart: list[str] = []
    manifests, count = "", 0
    for index, path in enumerate([*sorted(Path("Sources").rglob("*.swift")), *markdown_files()]):
        blocks = []
        for block in swift_blocks(path):
            count += 1
            if part := manifest(path, block):
                manifests += part
            else:
                blocks.append(block)
        if blocks:
            text, declares_types = source(path, blocks, f"example{index}")
            (apart if declares_types else shared).append(text)
    print(f"{count} examples", file=sys.stderr)

    given = "".join(f"import {module}\n" for module in IMPORTS) + GIVEN
    # Another package's name, so that examples see only public declarations.
    flags = ["-parse-as-library", "-package-name", "examples", *module_flags(build)]
    results = [type_checks([given, *files], flags) for files in [shared, *([text] for text in apart)]]
    results.append(type_checks([f"import PackageDescription\n{manifests}"], manifest_flags()))
    return all(results)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--flags", folder]:
            print(*module_flags(Path(folder)), sep="\n")
        case [folder]:
            sys.exit(0 if main(Path(folder)) else 1)
        case _:
            sys.exit(__doc__)
