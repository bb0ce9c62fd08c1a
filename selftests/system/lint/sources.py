# SPDX-License-Identifier: GPL-2.0-only
"""The files of the tree, and the language of each."""

import os
import re
import subprocess
from functools import cache
from pathlib import Path

SUFFIXES = {
    "c": ".c .h",
    "c++": ".cc .cpp .cxx .c++ .hh .hpp .hxx",
    "python": ".py .pyi .pyw",
    "shell": ".sh .bash .dash .ksh .bats",
    "go": ".go",
    "javascript": ".js .jsx .mjs .cjs .ts .tsx .mts .cts",
    "html": ".html .htm .xhtml",
    "perl": ".pl .pm",
    "php": ".php",
    "ruby": ".rb",
    "other": ".md .rst .txt .json .list .sed .mk .conf .config",
}
INTERPRETERS = {
    "python": "python|pypy",
    "shell": "(a|ba|da|k)?sh|bats",
    "javascript": "node|nodejs",
    "perl": "perl",
    "php": "php",
    "ruby": "ruby",
    "other": "make|sed|[gm]?awk|nft",
}
SHELL_CONTENT = re.compile(r"^# *shellcheck |^\w+ ?\(\) *\{", re.M)
SOURCE_COMMAND = re.compile(r"""(?:^|[;&|{])\s*(?:\.|source) +(?:[^;&|#\n]*/)?["']?([\w.-]+)""",
                            re.M)


@cache
def tree() -> list[Path]:
    """Every file that git tracks or would add"""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    paths = {Path(os.fsdecode(name)) for name in subprocess.check_output(command).split(b"\0")}
    return sorted(path for path in paths if path.is_file() and not path.is_symlink())


@cache
def text(path: Path) -> str:
    return path.read_text("utf-8-sig", errors="replace")


@cache
def declared_language(path: Path) -> str | None:
    """The language that the first line or the suffix names"""
    first_line = text(path).partition("\n")[0]
    is_script = first_line.startswith("#!")
    for name, pattern in INTERPRETERS.items():
        if is_script and re.search(rf"(\b|-S)({pattern})[\d.]*(\s|$)", first_line):
            return name

    suffix = Path(path.name.removesuffix(".in")).suffix.lower()
    for name, suffixes in SUFFIXES.items():
        if suffix in suffixes.split():
            return name

    return "unknown" if is_script else None


@cache
def sourced_names() -> set[str]:
    return {name for path in tree() if declared_language(path) == "shell"
            for name in SOURCE_COMMAND.findall(text(path))}


def language(path: Path) -> str:
    """A key of SUFFIXES, "workflow", or "unknown" for a script whose interpreter is not listed"""
    if path.parent == Path(".github/workflows") and path.suffix in (".yml", ".yaml"):
        return "workflow"
    if declared := declared_language(path):
        return declared
    if "\0" in text(path):
        return "other"

    # The shell also runs an executable that names no interpreter.
    is_executable = path.stat().st_mode & 0o100
    if is_executable or path.name in sourced_names() or SHELL_CONTENT.search(text(path)):
        return "shell"
    return "other"


def javascript(path: Path) -> str:
    """The file's JavaScript. The scripts of a page keep their line numbers."""
    if language(path) != "html":
        return text(path)

    code = ""
    for script in re.finditer(r"<script\b([^>]*)>(.*?)</script\s*>", text(path), re.S | re.I):
        kind = re.search(r"""\stype\s*=\s*["']?([\w/+-]+)""", script[1].lower())
        if kind and not kind[1].endswith(("module", "script")):
            continue

        line = text(path).count("\n", 0, script.start(2))
        code += "\n" * (line - code.count("\n")) + script[2] + ";"
    return code
