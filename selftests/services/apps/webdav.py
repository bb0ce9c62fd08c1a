# SPDX-License-Identifier: GPL-2.0-only
"""WebDAV's test suite litmus, against Apache directly and through a site"""

import re

import rig
from ktap import equal
from world import output

MODULES = "mpm_event", "authn_core", "authz_core", "dav", "dav_fs"
SUITES = ["basic", "copymove", "props", "locks", "http"]


def start_apache(w):
    home = w.directory("nobody")
    (home / "conf").write_text("".join(
        f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so\n" for name in MODULES
    ) + f"""
        ServerName dav.test
        User nobody
        Group nogroup
        PidFile pid
        ErrorLog /dev/stderr
        DavLockDB {home}/locks
        DocumentRoot {w.directory("nobody")}
        <Location />
            Dav On
        </Location>
        """)
    return w.serve("apache2", "-DFOREGROUND", "-d", home, "-f", "conf",
                   "-C", f"Listen {rig.HERE}:{{port}}")


def litmus(w, url):
    """Returns the lines of its report: results, warnings and summaries."""
    report = output("litmus", "--keep-going", url, cwd=w.directory(), errors="replace")
    lines = report.replace(url, "URL").splitlines()
    equal(re.findall(r"summary for `(\w+)'", report), SUITES)
    return [line.strip() for line in lines if not re.search(r"\.\. *$|^$", line)]


def passed(report):
    return sum(int(count) for line in report for count in re.findall(r"(\d+) passed", line))


def test_litmus(w):
    port = start_apache(w)
    w.offer("dav", [port])
    direct = litmus(w, f"http://{rig.HERE}:{port}/")
    site = litmus(w, w.only_site("dav").url + "/")
    print(f"# litmus: {passed(direct)} tests pass directly, {passed(site)} through the site")
    assert passed(direct) >= 100, direct
    equal([line for line in site if line not in direct], [])
    equal(site, direct)
