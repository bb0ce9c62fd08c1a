#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""Tests that tables are an optional layer, and that every released way to link them still works.

    program --> libdmring.so.1 --dlopen() if it uses tables--> libdmring-table.so.1 --> libmnl
    ringctl --exec--> ringctl-table --> SQLite

They use the build tree, a prefix with the table layer, and a prefix with only the core. The
programs use rings of process scope, so no module is needed. Run "make userspace" first.
"""
import errno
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
LIBRARY_DIRS = (ROOT / "ulib", FULL / "lib")

# Each program prints the files that it has mapped.
PROGRAM = """#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>
#include <dmring_table.h>
int main(void)
{
    struct dmring_table_opts opts = { sizeof(opts), DMRING_TABLE_CREATE, DMRING_PROCESS };
    struct dmring_opts ring_opts = { .size = sizeof(ring_opts), .scope = DMRING_PROCESS };
    struct dmring_table *t = (void *)1;
    struct dmring *r;
    char value = 0;
    int ret = chdir("/");

    %s
    if (ret)
        return fprintf(stderr, "error %%d, handle %%p: %%s", ret, t, dmring_why()), 1;
    return system("cat /proc/$PPID/maps");
}
"""
SOURCES = {
    "messages": 'ret = dmring_attach(&r, "r", &ring_opts) ?: dmring_send(r, "x", 1);',
    "tables": """ret = dmring_table_open(&t, "t", &opts, -1) ?:
        dmring_table_put_ttl(t, "k", 1, "v", 1, DMRING_TABLE_ABSENT, 999999, -1) <= 0 ||
        dmring_table_get(t, "k", 1, &value, 1, NULL) != 1 || value != 'v';""",
    # With no descriptor to spare, as in a sandbox, no library can be loaded any more.
    "confined": """ret = setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, 3 });
        opts.size = 1;
        return ret || dmring_table_open(&t, "t", &opts, 0) != -EINVAL;""",
}
# The symbol versions that a released library gave to these programs
RELEASED = {
    "DMRING_1.0": ["dmring_attach", "dmring_send", "dmring_why"],
    "DMRING_1.1": ["dmring_table_open", "dmring_table_get"],
    "DMRING_1.2": ["dmring_table_put_ttl"],
}


def make(target: str, prefix: Path, parts: tuple[str, ...]) -> None:
    for part in parts:
        sh(f"make -s -C {ROOT / part} {target} PREFIX={prefix} DESTDIR=")


def link(name: str, flags: str) -> str:
    sh(f"cc -o {TMP / name} {TMP / name}.o {flags}")
    return str(TMP / name)


def link_statically(name: str, flags: str) -> str:
    """Only dmring's libraries are static, because Debian has no static libmnl."""
    program = link(name, re.sub(r"-ldmring\S*", r"-Wl,-Bstatic \g<0> -Wl,-Bdynamic", flags))
    assert "libdmring" not in sh(f"ldd {program}")
    return program


def link_released(name: str) -> str:
    """Links against a stand-in for the released libdmring.so.1, and binds all symbols at start."""
    (TMP / "released.map").write_text("".join(f"{node} {{ {'; '.join(names)}; }};"
                                              for node, names in RELEASED.items()))
    (TMP / "released.c").write_text("".join(f"void {function}(void) {{}}"
                                            for names in RELEASED.values() for function in names))
    sh(f"cd {TMP} && cc -shared -o released.so released.c "
       "-Wl,-soname,libdmring.so.1,--version-script=released.map")
    return link(name, f"{TMP}/released.so -Wl,-z,now")


def pkg_config(prefix: Path, words: str) -> str:
    return sh(f"PKG_CONFIG_PATH={prefix}/lib/pkgconfig pkg-config --libs {words}").strip()


def has_no_tables(text: str) -> None:
    equal(re.findall(r"libdmring-table|libmnl|libsqlite|\bdmt_\w+", text), [])


def table_functions(text: str) -> set[str]:
    return set(re.findall(r"\b(dmring_(?:table|txn)_\w+)[(@]", text))


def test_both_libraries_export_every_table_function() -> None:
    declared = table_functions((ROOT / "ulib/include/dmring_table.h").read_text())
    assert "dmring_table_open" in declared
    for library in ("libdmring.so", "libdmring-table.so"):
        equal(table_functions(sh(f"nm -D --defined-only {ROOT}/ulib/{library}")), declared)


def test_messaging_loads_no_tables() -> None:
    for lib in (*LIBRARY_DIRS, CORE / "lib"):
        for build in (lambda: link("messages", f"-L{lib} -ldmring"),
                      lambda: link_released("messages")):
            maps = sh(f"LD_LIBRARY_PATH={lib} {build()}")
            has(maps, f"{lib}/libdmring.so")
            has_no_tables(maps)
        has_no_tables(sh("nm " + link("messages", f"{lib}/libdmring.a -lurcu-bp")))


def test_released_binary_uses_tables() -> None:
    """The search path is relative, and the program leaves its directory before the first call."""
    program = link_released("tables")
    for lib in LIBRARY_DIRS:
        has(sh(f"cd {lib.parent} && LD_LIBRARY_PATH={lib.name} {program}"), "libdmring-table.so")


def test_released_binary_confines_itself_before_its_first_call() -> None:
    sh(f"LD_LIBRARY_PATH={FULL}/lib {link_released('confined')}")


def test_released_link_commands() -> None:
    for lib in LIBRARY_DIRS:
        for flags in (f"-L{lib} -ldmring", f"{lib}/libdmring.so"):
            sh(link("tables", f"{flags} -Wl,-rpath,{lib}"))
        for flags in (f"-L{lib} -ldmring", f"{lib}/libdmring.a"):
            sh(link_statically("tables", f"{flags} -lurcu-bp -lmnl"))


def test_pkg_config() -> None:
    for words in ("dmring", "dmring-table"):
        sh(link("tables", f"{pkg_config(FULL, words)} -Wl,-rpath,{FULL}/lib"))
        sh(link_statically("tables", pkg_config(FULL, f"--static {words}")))


def test_dlopen() -> None:
    for lib in LIBRARY_DIRS:
        script = f"import ctypes; print(ctypes.CDLL('{lib}/libdmring.so').dmring_table_close(None))"
        equal(int(sh(f'{sys.executable} -c "{script}"')), -errno.EINVAL)


def test_python_loads_tables_on_first_use() -> None:
    python = f"PYTHONPATH={ROOT}/ulib/python LD_LIBRARY_PATH={ROOT}/ulib {sys.executable} -B"
    report = "print(*sys.modules, open('/proc/self/maps').read())"
    loaded = sh(f'{python} -c "import sys, dmring, dmring.aio; {report}"')
    has_no_tables(loaded)
    assert "dmring.table" not in loaded
    use = "from dmring.aio import *; from dmring import *; Table('t', create=True, process=True)"
    has(sh(f'{python} -c "import sys, dmring; {use}; {report}"'), "libdmring-table.so")


def test_core_alone_says_what_to_install() -> None:
    has(sh(link("tables", f"-L{CORE}/lib -ldmring -Wl,-rpath,{CORE}/lib"), 1),
        f"error {-errno.ELIBACC}, handle (nil)", "install libdmring-table")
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
    sh(link_statically("tables", f"-L{prefix}/lib -ldmring -lurcu-bp -lmnl"))
    make("uninstall", prefix, TABLE_PARTS)
    sh(link_statically("messages", f"-L{prefix}/lib -ldmring -lurcu-bp"))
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
