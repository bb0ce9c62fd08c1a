# SPDX-License-Identifier: GPL-2.0-only
#
# Messages of the module that have been reworded since the releases: s/released/current/
/self->why/s/a weight is from/the weight must be from/
s/not in office: member \([12]\)/member \1 is not the proxy/
s/\(\\\?"\) is \(a number \)\?from \([0-9]* to [0-9]*\( ms\| bytes\| s or never\)\?\(, not\|"\)\)/\1 must be from \3/
s/refused '"rotate" and "proxy-timeout" go with scope network'/refused '"(rotate|proxy-timeout)" requires scope network'/
s/refused 'node ids'/refused 'node IDs'/
s/requests and status between machines/requests and statuses between hosts/
s/the address of a peer is that of one host/the address of a peer cannot be a wildcard address/
s/the name of a ring has at most 31 bytes/the ring name is too long (maximum 31 bytes)/
s/the name of a ring has no slash, blank or/the ring name must not contain a slash, space or/
s/the name of the ring is missing or empty/the ring name is missing or empty/
s/only the address is noted: who is on the ring is for a view to say/only the address was stored: adding or removing hosts now requires a view change/
s/senders wait for member \.\*process/senders are blocked: member .*pid/
s/owner, group, mode, dev can be set/owner, group, mode, lag, dev can be set/
