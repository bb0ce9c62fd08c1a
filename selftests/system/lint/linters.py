# SPDX-License-Identifier: GPL-2.0-only
"""The linters and their options. Each function takes files, and yields its findings."""

import os
import re
import shutil
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sources

CACHE = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring"))
ACTIONLINT = CACHE / "actionlint/bin/actionlint"
CHECKPATCH_BATCH = 20  # files for each process; the whole tree takes minutes of CPU time
GO = Path(__file__).resolve().parents[3] / "tools/go"
NODE_MODULES = CACHE / "npm/node_modules"
PYTHON_PACKAGE = Path("ulib/python")

# What checkpatch ignores, by the start of a file's path. The first match counts.
CHECKPATCH_IGNORES = {
    # checkpatch does not know the syntax of trace headers.
    r"kmod/util/trace\.h": "PARENTHESIS_ALIGNMENT,OPEN_ENDED_LINE",
    # The shim imitates the kernel's typedefs, macros and barriers.
    "host/shim/":
        "NEW_TYPEDEFS,MEMORY_BARRIER,MACRO_ARG_REUSE,MACRO_ARG_PRECEDENCE,COMPLEX_MACRO,CAMELCASE",
    # GLib, xxHash, CPython and the benchmarks' peers have names in mixed case.
    "(services/ringapp|services/functions|common/ev|bench/peers)/": "CAMELCASE",
    r"services/tables/lib/(store/lookup\.h|keeper/(file|read)\.c)": "CAMELCASE",
    "ulib/python/native/": "CAMELCASE,NEW_TYPEDEFS,SPACING,COMPLEX_MACRO",
    # Tests use the types and attributes of the C library, which has none of the kernel's macros.
    # checkpatch also misreads the macros of the kselftest harness, and strings in arrays.
    # GLib and libFuzzer have names in mixed case.
    "selftests/(?!services/common/)":
        "PREFER_KERNEL_TYPES,PREFER_DEFINED_ATTRIBUTE_MACRO,BIT_MACRO,VOLATILE,MACRO_ARG_REUSE,"
        "MULTISTATEMENT_MACRO_USE_DO_WHILE,EMBEDDED_FUNCTION_NAME,STATIC_CONST_CHAR_ARRAY,"
        "STRING_FRAGMENTS,UNNECESSARY_PARENTHESES,CAMELCASE",
}


def run(*command: str | Path, cwd: str | Path = ".") -> Iterator[str]:
    """The output of a linter. One that is missing or fails silently has a finding, too."""
    try:
        done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, encoding="utf-8", errors="replace")
    except OSError as error:
        yield f'cannot run {command[0]}: {error.strerror}; run "tools/setup check-all" as root'
        return

    yield from filter(None, done.stdout.splitlines())
    if done.returncode and not done.stdout.strip():
        yield f"{command[0]} ended with status {done.returncode}"


def grouped(files: list[Path], key: Callable[[Path], str]) -> Iterable[tuple[str, list[Path]]]:
    groups = defaultdict(list)
    for path in files:
        groups[key(path)].append(path)
    return groups.items()


def checkpatch_ignores(path: Path) -> str:
    return next((ignored for start, ignored in CHECKPATCH_IGNORES.items()
                 if re.match(start, str(path))), "")


def is_misread_macro(finding: str) -> bool:
    """checkpatch takes the pointer in "FIXTURE_DATA(name) *self" for a multiplication."""
    place = re.match(r"(selftests/.*?):(\d+): .* '\*'", finding)
    if not place:
        return False

    return "FIXTURE_" in sources.text(Path(place[1])).split("\n")[int(place[2]) - 1]


def run_checkpatch(options: list[str], files: list[Path]) -> Iterator[str]:
    """checkpatch passes names to a shell without quotes, so an unusual name gets a plain link."""
    command = [str(CACHE / "linux-source-6.1/scripts/checkpatch.pl"), *options, "-f"]
    plain = [path for path in files if re.fullmatch(r"\w[\w./-]*\.[ch]", str(path), re.ASCII)]
    batches = [plain[at:at + CHECKPATCH_BATCH] for at in range(0, len(plain), CHECKPATCH_BATCH)]
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as threads:
        for findings in threads.map(lambda batch: list(run(*command, *batch)), batches):
            yield from findings

    for path in sorted(set(files) - set(plain)):
        with tempfile.TemporaryDirectory() as folder:
            link = Path(folder, "link.h" if ".h" in path.suffixes else "link.c")
            link.symlink_to(path.resolve())
            yield from (line.replace(str(link), str(path)) for line in run(*command, link))


def checkpatch(files: list[Path]) -> Iterator[str]:
    for ignored, group in grouped(files, checkpatch_ignores):
        options = ["--no-tree", "--strict", "--terse", "--no-summary", "--ignore", ignored]
        if "CAMELCASE" in ignored:
            options += ["--typedefsfile", "selftests/system/lint/typedefs"]

        yield from (line for line in run_checkpatch(options, group) if not is_misread_macro(line))


def cppcheck(files: list[Path]) -> Iterator[str]:
    return run("cppcheck", "--quiet", "--language=c++", "--enable=warning,portability",
               "--inline-suppr", "--template={file}:{line}: {message} [{id}]",
               *(f"./{path}" for path in files))


def shellcheck(files: list[Path]) -> Iterator[str]:
    return run("shellcheck", "-x", "-P", "SCRIPTDIR", "-f", "gcc", "--", *files)


def actionlint(files: list[Path]) -> Iterator[str]:
    return run(ACTIONLINT, "-oneline", "-no-color", "--", *files)


def flake8(files: list[Path]) -> Iterator[str]:
    return run("flake8", "--max-line-length=100", "--exclude=", "--", *files)


def mypy(files: list[Path]) -> Iterator[str]:
    """Checks one folder at a time, because scripts in different folders may share a name."""
    command = ["mypy", "--strict", "--no-error-summary", "--scripts-are-modules",
               f"--cache-dir={Path('build/mypy').resolve()}", "--"]

    for folder, group in grouped(files, lambda path: str(path.parent)):
        imported = [PYTHON_PACKAGE, Path("selftests/lib"), Path("bench")]
        if not Path(folder, "__init__.py").exists():
            imported.insert(0, Path(folder))
        search_path = ":".join(str(path.resolve()) for path in imported)

        # The package has its own configuration.
        top = PYTHON_PACKAGE if Path(folder).is_relative_to(PYTHON_PACKAGE) else Path()
        yield from run("env", f"MYPYPATH={search_path}", *command,
                       *(path.relative_to(top) for path in group), cwd=top)


def gofmt(files: list[Path]) -> Iterator[str]:
    for line in run(GO, "exec", "gofmt", "-s", "-l", "--", *files):
        yield f'{line}:1: not formatted; run "gofmt -s -w"' if line.endswith(".go") else line


def go_packages(files: list[Path], *command: str) -> Iterator[str]:
    """Checks the package of each file. The tests use -race too, so they share the compiled code."""
    for folder, _ in grouped(files, lambda path: str(path.parent)):
        for line in run("env", "GOFLAGS=-race", GO, *command, ".", cwd=folder):
            yield f"{folder}/{line.removeprefix('./')}"


def go_vet(files: list[Path]) -> Iterator[str]:
    return go_packages(files, "vet")


def staticcheck(files: list[Path]) -> Iterator[str]:
    return go_packages(files, "exec", "staticcheck")


def javascript_suffix(path: Path) -> str:
    """The tools go by the suffix: .js is for browsers, and .mjs and .cjs are for Node.js."""
    if sources.language(path) == "html":
        return ".js"
    if path.suffix == ".js" and sources.text(path).startswith("#!"):
        return ".mjs"
    return path.suffix if path.suffix in sources.SUFFIXES["javascript"].split() else ".mjs"


def oxlint(files: list[Path]) -> Iterator[str]:
    """Checks numbered copies, because oxlint skips some names, such as *.min.js."""
    with tempfile.TemporaryDirectory() as copies:
        for number, path in enumerate(files):
            suffix = javascript_suffix(path).replace(".cjs", ".mjs")
            Path(copies, f"{number}{suffix}").write_text(sources.javascript(path), "utf-8")

        for finding in run(NODE_MODULES / ".bin/oxlint", "-f", "unix", "-A", "no-empty-file",
                           "-c", Path("tools/npm/oxlintrc.json").resolve(), cwd=copies):
            yield re.sub(r"^(\d+)\.\w+", lambda copy: str(files[int(copy[1])]), finding)


def eslint(files: list[Path]) -> Iterator[str]:
    """Checks numbered copies beside the npm packages. It cannot parse TypeScript."""
    with tempfile.TemporaryDirectory() as copies:
        Path(copies, "node_modules").symlink_to(NODE_MODULES)
        shutil.copy("tools/npm/eslint.config.cjs", copies)
        for number, path in enumerate(files):
            if (suffix := javascript_suffix(path)).endswith("js"):
                Path(copies, f"{number}{suffix}").write_text(sources.javascript(path), "utf-8")

        name = "eslint"
        for line in run(NODE_MODULES / ".bin/eslint", "--no-color", cwd=copies):
            if copy := re.fullmatch(r"/.*/(\d+)\.\w+", line):
                name = str(files[int(copy[1])])
            elif not line.startswith("✖"):
                yield f"{name}:{line.strip()}"


def name_for_tsc(path: Path) -> str:
    suffix = javascript_suffix(path)
    return f"./{path}".removesuffix(suffix) + suffix


def target_for_tsc(path: Path) -> str:
    if javascript_suffix(path).startswith((".m", ".c")):
        return "--target esnext --module nodenext --types node"
    return "--target es2021 --module es2022 --moduleDetection force --typeRoots none"


def tsc(files: list[Path]) -> Iterator[str]:
    """Checks a copy of the tree's JavaScript, in which imports find the npm packages."""
    importable = [path for path in sources.tree() if sources.language(path) == "javascript"]
    with tempfile.TemporaryDirectory() as copies:
        Path(copies, "node_modules").symlink_to(NODE_MODULES)
        shutil.copy("package.json", copies)     # the examples import "dmring"
        for path in {*files, *importable}:
            copy = Path(copies, name_for_tsc(path))
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(sources.javascript(path), "utf-8")

        for target, group in grouped(files, target_for_tsc):
            yield from run(NODE_MODULES / ".bin/tsc", "--noEmit", "--allowJs", "--checkJs",
                           "--strict", "--skipLibCheck", *target.split(),
                           *map(name_for_tsc, group), cwd=copies)


def syntax(files: list[Path]) -> Iterator[str]:
    """The interpreter's own check, for the languages of which the tree has only a few files"""
    options = {"perl": "-wc", "php": "-l", "ruby": "-wc"}
    for path in files:
        language = sources.language(path)
        if language not in options:
            yield f"{path}:1: no linter knows this interpreter; add one to selftests/system/lint"
            continue

        output = run(language, options[language], f"./{path}")
        yield from (line for line in output if not re.search("yntax OK$|^No syntax errors", line))
