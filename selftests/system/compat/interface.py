#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""interface.py RELEASED-SOURCE PREFIX: the release's C interface in an installation. KTAP.

Each name that a manual page of the release shows must compile and link through each header that
declared it then. The constants and structures of the kernel's interface must keep their values and
layouts; only a name that no page shows may go."""
import os
import re
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
import ktap  # noqa: E402

SOURCE, PREFIX = (Path(argument).resolve() for argument in sys.argv[1:])
RELEASED = [f"-I{SOURCE}/ulib/include", f"-I{SOURCE}/include/uapi"]
KERNEL_HEADERS = ["linux/dmring.h", "linux/dmring_netlink.h"]
HEADERS = ["dmring.h", "dmring_table.h", "dmring_mux.h", *KERNEL_HEADERS]


def output(*command: str | Path, text: str = "") -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def installed() -> list[str]:
    """The flags of pkg-config, and the path for running the program"""
    os.environ["PKG_CONFIG_PATH"] = f"{PREFIX}/lib/pkgconfig"
    moved = (f"--define-variable={name}dir={PREFIX}/{name}" for name in ("lib", "include"))
    flags = output("pkg-config", *moved, "--cflags", "--libs", "dmring").split()
    return [*flags, f"-Wl,-rpath,{PREFIX}/lib,--disable-new-dtags"]


def run_program(header: str, lines: list[str], flags: list[str]) -> str:
    code = "\n".join([f"#include <{header}>", "#include <stddef.h>", "#include <stdio.h>",
                      "int main(void) {", *lines, "}"])
    with tempfile.TemporaryDirectory() as folder:
        output("cc", "-x", "c", "-", "-o", f"{folder}/program", *flags, text=code)
        return output(f"{folder}/program")


class Header:
    """The names that a program gets by including one header"""

    def __init__(self, name: str, flags: list[str]) -> None:
        preprocess = partial(output, "cc", "-E", "-P", "-", *flags, text=f"#include <{name}>")
        code = preprocess()

        self.macros = dict(re.findall(r"(?m)^#define (DMRING_\w+)(.*)", preprocess("-dM")))
        self.enumerators = set(re.findall(r"\bDMRING_\w+", code))
        self.typedefs = set(re.findall(r"\btypedef [^;(]*\b(dmring_\w+)[;(]", code))
        self.functions = set(re.findall(r"\b(dmring_\w+)\(", code)) - self.typedefs
        self.types = set(re.findall(r"\b(?:struct|enum) dmring_\w+(?= \{)", code))
        self.members = {
            (struct, member)
            for struct, body in re.findall(r"(?ms)^(struct dmring_\w+) \{(.*?)^\}", code)
            for member in re.findall(r"(\w+)(?:\[.*\])*(?:\)\(.*\))?;", body)
            if not member.startswith(("reserved", "pad"))}

    def numbers(self) -> set[str]:
        """Expressions for the ABI. The last number of a list, and a mask of all flags, may grow."""
        macros = {name for name, text in self.macros.items()
                  if re.match(r" \S", text) and not re.search(r'["|]|__DMRING', text)}
        return (macros | self.enumerators | {f"sizeof({name})" for name in self.types} |
                {f"offsetof({struct}, {member})" for struct, member in self.members})


def shown_words() -> set[str]:
    pages = (path.read_text("utf-8") for path in SOURCE.glob("Documentation/man/**/*.[1-8]"))
    return set(re.findall(r"\w+", re.sub(r"\\f[A-Z]|\\[&%]", " ", " ".join(pages))))


def check_names(name: str) -> None:
    old, shown = Header(name, RELEASED), shown_words()
    types = {each for each in old.types if each.split()[1] in shown}
    lines = [*(f"#ifndef {each}\n#error no {each}\n#endif" for each in shown & set(old.macros)),
             *(f"(void){each};" for each in shown & old.enumerators),
             *(f'printf("%p", (void *){each});' for each in shown & old.functions),
             *(f"(void)({each} *)0;" for each in shown & old.typedefs),
             *(f"(void)sizeof({each});" for each in types),
             *(f"(void)offsetof({struct}, {member});" for struct, member in old.members
               if struct in types and member in shown)]

    ktap.note(f"{name}: {len(lines)} names, of which {len(shown & old.functions)} are functions")
    assert lines, "the pages show no name"
    run_program(name, lines, installed())


def check_numbers(name: str) -> None:
    numbers = sorted(Header(name, RELEASED).numbers() & Header(name, installed()).numbers())
    lines = [f'printf("%lld\\n", (long long)({each}));' for each in numbers]
    old, new = (run_program(name, lines, flags).split() for flags in (RELEASED, installed()))

    ktap.note(f"{name}: {len(numbers)} numbers")
    assert numbers, "the headers have nothing in common"
    changes = [f"{number} was {before}, and is {now}"
               for number, before, now in zip(numbers, old, new, strict=True) if before != now]
    assert not changes, "\n".join(changes)


sys.exit(ktap.run({
    **{f"<{name}> has the names of the manual": partial(check_names, name) for name in HEADERS},
    **{f"<{name}> keeps its ABI": partial(check_numbers, name) for name in KERNEL_HEADERS},
}))
