"""The build hook of hatchling that puts the program into the wheel.

Scripts/wheel prepares the files and names their folder in AUTODIDACT_WHEEL_FILES. Under `pip install`, the hook builds the program for this
machine. Unlike the scripts, it installs no package of the system.
"""

import os
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface  # type: ignore[import-not-found, unused-ignore]

OLDEST_SWIFT = (6, 2)
# The libraries of the system that Scripts/packaging/link puts into the program, with the ways to get them.
STATIC_LIBRARIES = {
    "libsqlite3.a": "Debian and Ubuntu: apt-get install libsqlite3-dev",
    "libstdc++.a": "Debian and Ubuntu: apt-get install g++; Fedora: dnf install libstdc++-static",
}


class ProgramHook(BuildHookInterface):  # type: ignore[misc, unused-ignore]
    """Adds the program, its libraries and their licences to the package, and tags the wheel with their platform."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        # An editable install reads the package from the checkout, and takes its program from AUTODIDACT_PROGRAM.
        if version == "editable":
            return
        prepared = os.environ.get("AUTODIDACT_WHEEL_FILES")
        files = Path(prepared) if prepared else build(Path(self.root))
        build_data["force_include"][str(files)] = "autodidact_ml"
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{platform_tag(files)}"


def platform_tag(files: Path) -> str:
    """Returns the wheel's platform; only a portable program comes with libraries."""
    if sys.platform == "darwin":
        return f"macosx_15_0_{platform.machine()}"
    return f"{'manylinux_2_28' if (files / 'lib').is_dir() else 'linux'}_{platform.machine()}"


def build(root: Path) -> Path:
    """Builds the program, and returns the folder with the files for the wheel."""
    if faults := missing_tools():
        lines = "".join(f"\n  {fault}" for fault in faults)
        sys.exit(f"error: autodidact-ml cannot be built from source; install a wheel of it, or what is missing here:{lines}")
    files = root / ".build" / "wheel"
    for command in (["Scripts/build", "--product", "autodidact"], ["Scripts/packaging/wheel-files", str(files)]):
        if code := subprocess.run(command, cwd=root).returncode:
            sys.exit(f"error: {command[0]} failed with exit code {code}; its messages are above")
    return files


def missing_tools() -> list[str]:
    """Returns a line for each thing that the build needs and this machine lacks."""
    if sys.platform not in ("linux", "darwin"):
        return ["Linux or macOS; on Windows, use WSL"]
    faults = []
    swift = "Swift {}.{} or newer on the PATH (https://www.swift.org/install)".format(*OLDEST_SWIFT)
    if not shutil.which("swift"):
        faults.append(swift)
    else:
        said = subprocess.run(["swift", "--version"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout.strip()
        found = re.search(r"Swift version (\d+)\.(\d+)", said)
        if not found or (int(found[1]), int(found[2])) < OLDEST_SWIFT:
            faults.append(f"{swift}; 'swift --version' prints {said!r}")
    if sys.platform == "linux":
        if not shutil.which("pkg-config") or subprocess.run(["pkg-config", "--exists", "sqlite3"]).returncode:
            faults.append("pkg-config and SQLite's headers (Debian and Ubuntu: apt-get install pkg-config libsqlite3-dev)")
        if shutil.which("swiftc"):
            faults += missing_static_libraries()
    return faults


def missing_static_libraries() -> list[str]:
    """Returns a line for each static library that Scripts/packaging/link would not find after the build."""
    target = subprocess.run(["swiftc", "-print-target-info", "-static-stdlib"], stdout=subprocess.PIPE, text=True).stdout
    found = re.search(r'"runtimeResourcePath": "(.*)"', target)
    if not found or not Path(found[1], "linux").is_dir():
        return ["Swift's static libraries, which the toolchains of https://www.swift.org/install include"]
    clang = Path(found[1], "../../bin/clang")
    if not clang.is_file():
        return ["the clang of Swift's toolchain, which the toolchains of https://www.swift.org/install include"]
    faults = []
    for library, packages in STATIC_LIBRARIES.items():
        # clang repeats the bare name of a library that it does not find.
        path = Path(subprocess.run([clang, f"-print-file-name={library}"], stdout=subprocess.PIPE, text=True).stdout.strip())
        if not path.is_absolute():
            faults.append(f"the static library {library} ({packages})")
    return faults
