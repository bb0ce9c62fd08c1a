#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The committed Python package, installed into virtual environments. pip has no index.
#
#   git URL --Debian's setuptools and cffi--> wheel --------------> gunicorn
#                                               '--auditwheel-----> pytest, without a daemon
#   checkout --an isolated build, with the wheels of tools/setup--> pytest, without a daemon
#   git URL, and an archive --the newest and the free-threaded Python--> pytest, and many threads

set -u
. "$(dirname "$0")/../lib/ktap.sh"
python=$tmp/venv/bin/python
pip() { "$python" -m pip "$1" --quiet --no-index --no-cache-dir "${@:2}"; }
get() { curl --no-progress-meter --noproxy '*' --parallel --parallel-immediate "http://127.0.0.1:8000/$1"; }

# fresh_venv NAME: pip and $python then use an environment without Debian's packages
fresh_venv() {
	must /usr/bin/python3 -m venv "$tmp/$1"
	python=$tmp/$1/bin/python
}

passes_example() {
	refused 0 '^2 passed' env -u DMRING_HOST "$python" -B -m pytest -q -p no:cacheprovider \
		"$root/examples/testing"
}

url="git+file://$root#subdirectory=ulib/python"
cache=${DMRING_CACHE:-/var/cache/dmring}
wheels=$cache/wheels
export GIT_CONFIG_GLOBAL=$tmp/gitconfig

plan 7
printf '[safe]\n\tdirectory = *\n' >"$tmp/gitconfig"
must /usr/bin/python3 -m venv --system-site-packages "$tmp/venv"
succeeds pip wheel --no-build-isolation --no-deps -w "$tmp" "$url"
succeeds pip install "$tmp"/dmring-*.whl
refused 0 "^$tmp/venv/" "$python" -c 'import dmring; print(dmring.__file__)'
verdict 'pip builds a wheel from a git URL, and installs it'

cat >"$tmp/shop.py" <<'T'
import dmring

ring = dmring.connect("shop", messages=False)
table = dmring.Table("shop", memory=True)

def application(request, start):
    path = request["PATH_INFO"]
    ring.publish("visits", path)
    table.put(path, ring.call("upper", path, timeout=60))
    start("200 OK", [])
    return [table[path] + b"\n"]
T
must "$root/ctl/ringctl" ring add shop order total
spawn upper "$root/ctl/ringctl" serve shop service upper tr a-z A-Z
eventually 60 output_is X sh -c "echo x | $root/ctl/ringctl call shop service upper"
spawn gunicorn "$python" -m gunicorn --preload --workers 2 --threads 4 --chdir "$tmp" shop
eventually 60 output_is /UP get up
equal replies "$(seq -f /PAGE%g 100 199)" "$(get 'page[100-199]' | sort)"
stops gunicorn
verdict 'a module-level Ring and Table work with --preload and --threads'

fresh_venv isolated
must git clone --quiet "$root" "$tmp/checkout"
succeeds pip install --find-links "$wheels" "$tmp/checkout/ulib/python" pytest
passes_example
verdict 'after an isolated build from a checkout, a test with the fixture passes'

succeeds pip install --find-links "$wheels" auditwheel patchelf
PATH=$tmp/isolated/bin:$PATH succeeds auditwheel repair -w "$tmp/repaired" "$tmp"/dmring-*.whl
fresh_venv repaired-venv
succeeds pip install --find-links "$wheels" "$tmp"/repaired/dmring-*manylinux*.whl pytest
libraries=$("$python" -c 'import dmring; print(open("/proc/self/maps").read())' | grep -E 'lib(urcu|mnl|dmring)')
matches 'the libraries' 'dmring\.libs/liburcu' "$libraries"
equal 'libraries of the system' '' "$(grep -v " $tmp/repaired-venv/" <<<"$libraries")"
passes_example
verdict 'a wheel that auditwheel has repaired is self-contained, and passes that test too'

must git -C "$root" archive --prefix=dmring/ -o "$tmp/dmring.tar.gz" HEAD

has_python() {
	# shellcheck disable=SC2034 # for verdict
	[ -e "$cache/$1" ] || ! test_skip="$cache/$1 is missing; install micromamba, and run tools/setup check-all"
}

# other_python FOLDER SOURCE: install the package with that Python of the cache, which has cffi
other_python() {
	must "$cache/$1/bin/python3" -m venv --system-site-packages "$tmp/$1"
	python=$tmp/$1/bin/python
	succeeds pip install --find-links "$wheels" setuptools wheel pytest
	succeeds pip install --no-build-isolation "$2"
	passes_example
	refused 0 '^4000 calls' "$python" "$here/python-tools/crowd.py"
}

if has_python python; then
	other_python python "$url"
fi
verdict 'the newest Python installs it from a git URL'

if has_python python-free; then
	other_python python-free "file://$tmp/dmring.tar.gz#subdirectory=ulib/python"
	refused 0 '^False$' "$python" -c 'import sys, dmring.aio; print(sys._is_gil_enabled())'
fi
verdict 'free-threaded Python installs it from an archive, and its threads run without the GIL'

# setuptools must see the real system, or it would look for parts of macOS.
fresh_venv macos
succeeds pip install --find-links "$wheels" setuptools wheel
must cd "$tmp/checkout/ulib/python"
rm -rf build
CC=missing succeeds "$python" -c 'import runpy, sys, setuptools
setup, system = setuptools.setup, sys.platform
setuptools.setup = lambda **options: (setattr(sys, "platform", system), setup(**options))
sys.platform, sys.argv = "darwin", ["setup.py", "-q", "bdist_wheel"]
runpy.run_path("setup.py")'
succeeds pip install --find-links "$wheels" dist/dmring-*-none-any.whl
verdict 'on macOS, it installs without a compiler'
finish
