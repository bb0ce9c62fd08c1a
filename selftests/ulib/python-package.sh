#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The committed Python package, from a git URL through a wheel into a virtual environment, and there
# under gunicorn. pip has no index, so it uses Debian's setuptools and cffi.

set -u
. "$(dirname "$0")/../lib/ktap.sh"
python=$tmp/venv/bin/python
pip() { "$python" -m pip "$1" --quiet --no-index --no-cache-dir "${@:2}"; }
get() { curl --no-progress-meter --noproxy '*' --parallel --parallel-immediate "http://127.0.0.1:8000/$1"; }

plan 2
printf '[safe]\n\tdirectory = *\n' >"$tmp/gitconfig"
must /usr/bin/python3 -m venv --system-site-packages "$tmp/venv"
GIT_CONFIG_GLOBAL=$tmp/gitconfig succeeds pip wheel --no-build-isolation --no-deps -w "$tmp" \
	"git+file://$root#subdirectory=ulib/python"
succeeds pip install "$tmp"/dmring-*.whl
refused 0 "^$tmp/venv/" "$python" -c 'import dmring; print(dmring.__file__)'
verdict 'pip builds a wheel from a git URL, and installs it'

cat >"$tmp/shop.py" <<'T'
import dmring

ring = dmring.connect("shop", messages=False)
table = dmring.Table("shop", create=True)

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
finish
