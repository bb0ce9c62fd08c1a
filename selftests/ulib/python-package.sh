#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The committed Python package, installed into virtual environments. pip has no index.
#
#   git URL --Debian's setuptools and cffi--> wheel --------------> gunicorn
#                                               '--auditwheel-----> pytest, without a daemon
#   checkout --an isolated build, with the wheels of tools/setup--> pytest, without a daemon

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
wheels=${DMRING_CACHE:-/var/cache/dmring}/wheels
export GIT_CONFIG_GLOBAL=$tmp/gitconfig

plan 4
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
finish
