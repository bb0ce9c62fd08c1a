# SPDX-License-Identifier: LGPL-2.1-or-later
"""The extension for pip. It contains libdmring and the table library, so it needs neither."""
import re
import subprocess
import sys
import sysconfig
from pathlib import Path

from setuptools import Extension, setup

TOP = Path(__file__).resolve().parents[2]
SOURCES = ("ulib/*.c", "ulib/*/*.c", "ulib/python/native/*.c", "services/tables/lib/**/*.c")
BINDINGS = "build/_lib.c"
LIBRARIES = ("liburcu-bp", "libxxhash")
# Free-threaded Python lacks the stable ABI of 3.11, so its wheel serves only one version.
IS_STABLE_ABI = not sysconfig.get_config_var("Py_GIL_DISABLED")


def extension() -> Extension:
    """Generate the bindings, and describe their build"""
    if subprocess.run(f"pkg-config --exists {' '.join(LIBRARIES)}", shell=True).returncode:
        sys.exit("dmring: a C library is missing; on Debian, run: apt-get install gcc python3-dev "
                 "pkg-config liburcu-dev libxxhash-dev")

    Path(BINDINGS).parent.mkdir(exist_ok=True)
    subprocess.run([sys.executable, "build_lib.py", BINDINGS], check=True)

    return Extension(
        "dmring._lib", py_limited_api=IS_STABLE_ABI,
        sources=[BINDINGS, *(str(path) for each in SOURCES for path in sorted(TOP.glob(each)))],
        include_dirs=[str(TOP / name) for name in ("ulib/python", "ulib/include", "include/uapi",
                                                   ".")],
        define_macros=[("_GNU_SOURCE", None), ("_FILE_OFFSET_BITS", "64"),
                       ("DMRING_COMMIT", '""')],
        # Another module of the process may load the shared libdmring.
        extra_compile_args=["-std=gnu2x", "-fvisibility=hidden"],
        libraries=["urcu-bp"])


if not (TOP / "ulib/include/dmring.h").exists():
    sys.exit("dmring: the C sources are missing; build from a checkout, as in \"pip wheel .\"")

setup(
    version=re.findall(r'#define DMRING_VERSION\s+"(.*)"',
                       (TOP / "include/uapi/linux/dmring.h").read_text("utf-8"))[0],
    options={"bdist_wheel": {"py_limited_api": "cp311"}} if IS_STABLE_ABI else {},
    # Elsewhere, the package installs without it, and connect() says why it cannot work.
    ext_modules=[extension()] if sys.platform == "linux" else [])
