#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""Tests that tables are an optional layer, and the ways to link them.

    program --if it uses tables--> libdmring-table.so.2 --> libdmring.so.2
    ringctl --exec--> ringctl-table --> SQLite

They use the build tree, a prefix with the table layer, and a prefix with only the core. The
programs use rings of process scope, so no module is needed. Run "make userspace" first.
"""
import re
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
from ktap import ROOT, equal, has, run, select, sh  # noqa: E402

WORK = tempfile.TemporaryDirectory()
TMP = Path(WORK.name)
FULL, CORE = TMP / "full", TMP / "core"
CORE_PARTS = ("ulib", "ctl")
TABLE_PARTS = ("services/tables/lib", "services/tables/cli")

# Each program prints the files that it has mapped.
PROGRAM = """#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <dmring_table.h>
int main(void)
{
    struct dmring_table_opts opts = { sizeof(opts), DMRING_TABLE_CREATE, DMRING_PROCESS };
    struct dmring_opts ring_opts = { .size = sizeof(ring_opts), .scope = DMRING_PROCESS };
    struct dmring_table *t;
    struct dmring *r;
    char value = 0;
    int ret = chdir("/");

    %s
    if (ret)
        return fprintf(stderr, "error %%d: %%s", ret, dmring_why()), 1;
    return system("cat /proc/$PPID/maps");
}
"""
SOURCES = {
    "messages": 'ret = dmring_attach(&r, "r", &ring_opts) ?: dmring_send(r, "x", 1);',
    "tables": """ret = dmring_table_open(&t, "t", &opts, -1) ?:
        dmring_table_put_ttl(t, "k", 1, "v", 1, DMRING_TABLE_ABSENT, 999999, -1) <= 0 ||
        dmring_table_get(t, "k", 1, &value, 1, NULL) != 1 || value != 'v';""",
}


def make(target: str, prefix: Path, parts: tuple[str, ...]) -> None:
    for part in parts:
        sh(f"make -s -C {ROOT / part} {target} PREFIX={prefix} DESTDIR=")


def link(name: str, flags: str) -> str:
    sh(f"cc -o {TMP / name} {TMP / name}.o {flags}")
    return str(TMP / name)


def link_statically(name: str, flags: str) -> str:
    """Only dmring's libraries are static."""
    program = link(name, re.sub(r"-ldmring\S*", r"-Wl,-Bstatic \g<0> -Wl,-Bdynamic", flags))
    assert "libdmring" not in sh(f"ldd {program}")
    return program


def pkg_config(prefix: Path, words: str) -> str:
    return sh(f"PKG_CONFIG_PATH={prefix}/lib/pkgconfig pkg-config --libs {words}").strip()


def has_no_tables(text: str) -> None:
    equal(re.findall(r"libdmring-table|libmnl|libsqlite|\bdmt_\w+", text), [])


def table_functions(text: str) -> set[str]:
    return set(re.findall(r"\b(dmring_(?:table|txn)_\w+)[(@]", text))


def test_only_their_library_exports_the_table_functions() -> None:
    headers = (ROOT / "ulib/include").glob("dmring_table*.h")
    declared = table_functions("".join(header.read_text() for header in headers))
    assert "dmring_table_open" in declared
    equal(table_functions(sh(f"nm -D --defined-only {ROOT}/ulib/libdmring-table.so")), declared)
    equal(table_functions(sh(f"nm -D {ROOT}/ulib/libdmring.so")), set())


def test_messaging_loads_no_tables() -> None:
    """Not every compiler passes --as-needed by itself."""
    for prefix in (FULL, CORE):
        flags = f"-Wl,--no-as-needed {pkg_config(prefix, 'dmring')} -Wl,-rpath,{prefix}/lib"
        maps = sh(link("messages", flags))
        has(maps, f"{prefix}/lib/libdmring.so.2")
        has_no_tables(maps)
        has_no_tables(sh("nm " + link("messages", f"{prefix}/lib/libdmring.a -lurcu-bp")))


def test_pkg_config_links_tables() -> None:
    for words in ("dmring", "dmring-table"):
        has(sh(link("tables", f"{pkg_config(FULL, words)} -Wl,-rpath,{FULL}/lib")),
            f"{FULL}/lib/libdmring-table.so.2")
        sh(link_statically("tables", pkg_config(FULL, f"--static {words}")))


def test_the_archive_has_tables() -> None:
    for lib in (ROOT / "ulib", FULL / "lib"):
        sh(link_statically("tables", f"{lib}/libdmring.a -lurcu-bp"))


def test_python_imports_tables_on_first_use() -> None:
    python = f"PYTHONPATH={ROOT}/ulib/python LD_LIBRARY_PATH={ROOT}/ulib {sys.executable} -B"
    report = "print(*sys.modules)"
    assert "dmring.table" not in sh(f'{python} -c "import sys, dmring, dmring.aio; {report}"')
    use = "from dmring.aio import *; from dmring import *; Table('t', create=True, process=True)"
    has(sh(f'{python} -c "import sys, dmring; {use}; {report}"'), "dmring.table")


def test_core_alone_says_what_to_install() -> None:
    has(sh(f"PATH= {CORE}/bin/ringctl table get t k", 1), "ringctl-table", "install")
    has(sh(f"PATH= {CORE}/bin/ringctl help table"), "ringctl table VERB")


def test_ringctl_delegates_tables() -> None:
    sh(f"install -D -t {TMP}/copies/here {FULL}/bin/ringctl {FULL}/bin/ringctl-table")
    for ringctl in (ROOT / "ctl/ringctl", FULL / "bin/ringctl", TMP / "copies/here/ringctl"):
        equal(re.findall(r"sqlite|\bdmt_|dmring_txn_", sh(f"nm {ringctl}; ldd {ringctl}")), [])
        has(sh(f"env --ignore-signal=CHLD PATH= {ringctl} help table"),
            "ringctl table restore NAME FILE")
        has(sh(f"PATH= {ringctl} -j table get t", 2), "ringctl: the key is missing")


def test_uninstall() -> None:
    prefix = TMP / "uninstalled"
    make("install", prefix, TABLE_PARTS + CORE_PARTS)
    sh(link_statically("tables", pkg_config(prefix, "--static dmring")))
    make("uninstall", prefix, TABLE_PARTS)
    sh(link_statically("messages", pkg_config(prefix, "--static dmring")))
    make("uninstall", prefix, CORE_PARTS)
    equal(sh(f"find {prefix} ! -type d"), "")


def set_up() -> None:
    make("install", CORE, CORE_PARTS)
    make("install", FULL, CORE_PARTS + TABLE_PARTS)
    sh(f"make -s -C {ROOT}/ulib/python")
    for name, statement in SOURCES.items():
        (TMP / f"{name}.c").write_text(PROGRAM % statement)
        sh(f"cd {TMP} && cc -c {name}.c -I{ROOT}/ulib/include -I{ROOT}/include/uapi")


with WORK:
    set_up()
    sys.exit(run(select()))
