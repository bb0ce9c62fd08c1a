#!/bin/bash
# SPDX-License-Identifier: LGPL-2.1-or-later
#
# The committed Go module in new modules outside the checkout, with the commands and the service of
# its README. Go has no proxy, and the library is installed.
#
#   git URL --> module --> program on host 1 <--ring-- Python on host 2
#   archive --> module --> the same, and a static program

set -u
. "$(dirname "$0")/../../lib/ktap.sh"

export PATH=${DMRING_CACHE:-/var/cache/dmring}/go/root/bin:$root/host:$PATH
export GOPROXY=off GOFLAGS='-modcacherw -buildvcs=false' GOTOOLCHAIN=local GIT_CONFIG_GLOBAL=$tmp/gitconfig
export PKG_CONFIG_PATH=$tmp/prefix/lib/pkgconfig LD_LIBRARY_PATH=$tmp/prefix/lib
export REPO=git.invalid/dmring.git
export CCACHE_DISABLE=1	# this user may not write to the cache of the machine

# example LANGUAGE NUMBER: prints that code block of the README
example() {
	awk -v start="\`\`\`$1" -v wanted="$2" '
		/^```/	{ inside = $0 == start && ++count == wanted; next }
		inside' "$root/ulib/go/README.md"
}

# new_module NAME: enters a module whose program is the README's
new_module() {
	must mkdir "$tmp/$1"
	must cd "$tmp/$1"
	succeeds go mod init upper

	echo 'package main; import ("bytes"; "context"; "log"; "os"; "os/signal"; "syscall"; "dmring.invalid/dmring")' >main.go
	example go 1 >>main.go
}

# The service must also drain on SIGTERM.
serves_python() {
	# shellcheck disable=SC2016 # for the inner shell
	refused 0 "^b'HELLO'$" timeout -k 5 90 dmring-host cluster 3 -- sh -ec '
		dmring-host on 1 ./upper &
		dmring-host on 2 env LD_LIBRARY_PATH="$1" PYTHONPATH="$1/python" /usr/bin/python3 -B "$2"
		kill $!
		wait $!' sh "$root/ulib" "$tmp/client.py"
}

cat >"$tmp/client.py" <<'T'
import time
import dmring

with dmring.connect("fleet", messages=False) as ring:
    for _ in range(600):
        try:
            print(ring.call("upper", "hello", timeout=60))
            break
        except dmring.CallNotExecuted:
            time.sleep(0.1)
T

plan 4
must git config --global safe.directory '*'
must git config --global "url.file://$root.insteadOf" "https://${REPO%.git}"
must make -s -C "$root/ulib" -o libdmring.so -o libdmring-core.a install PREFIX="$tmp/prefix"
must make -s -C "$root/services/tables/lib" -o libdmring-table.so -o libdmring-table.a install PREFIX="$tmp/prefix"

new_module from-git
must [ "$(example go 1 | wc -l)" -le 15 ]
succeeds sh -ec "$(example sh 1)"
succeeds go build
succeeds test -s "$(go list -m -f '{{.Dir}}' dmring.invalid/dmring)/LICENSE"
serves_python
verdict 'a module installs the package from a git URL, and serves Python on another host'

new_module from-archive
succeeds make -s -C "$root/ulib/go" dist OUT="$PWD"
succeeds sh -ec "$(example sh 2)"
succeeds go build
succeeds test -s dmring-go/LICENSE
serves_python
verdict 'so does one that installs it from the archive'

rm -f upper
succeeds sh -ec "$(example sh 3)"
refused 1 'not a dynamic executable' ldd upper
serves_python
verdict 'so does a static program'

manual=$(go doc -all dmring.invalid/dmring)
for setting in GOOS=darwin GOOS=windows CGO_ENABLED=0; do
	succeeds env $setting go build -o upper
	succeeds env $setting go build dmring.invalid/dmring/dmringtest
	equal "the API with $setting" "$manual" "$(env $setting go doc -all dmring.invalid/dmring)"
done
refused 1 'built without cgo.*HTTP gateway or the Redis gateway' ./upper
verdict 'for other systems and without cgo, the whole API compiles, and Connect names the remedy'
finish
