# SPDX-License-Identifier: GPL-2.0-or-later
#
# Each voter has a file with its node ID. Pods inherit each other's addresses and DNS lags, so an
# address cannot identify a pod. "join" makes the voters admit hosts that have no "peer" line.
#
# Only two voters together can found the ring. A host without "peer" lines only joins it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dmring
data:
  dmring-0.conf: |
    ring fleet key /etc/dmring/key slow-host exclude lag 3s encrypt tls mode 0660 join dmring-voters listen 0.0.0.0 node 1
    peer fleet node 2 addr dmring-1.dmring-voters
    peer fleet node 3 addr dmring-2.dmring-voters
    ring config like fleet order safe mode 0660
    table config keep /var/lib/dmring/config.db keepers 3
  dmring-1.conf: |
    ring fleet key /etc/dmring/key slow-host exclude lag 3s encrypt tls mode 0660 join dmring-voters listen 0.0.0.0 node 2
    peer fleet node 1 addr dmring-0.dmring-voters
    peer fleet node 3 addr dmring-2.dmring-voters
    ring config like fleet order safe mode 0660
    table config keep /var/lib/dmring/config.db keepers 3
  dmring-2.conf: |
    ring fleet key /etc/dmring/key slow-host exclude lag 3s encrypt tls mode 0660 join dmring-voters listen 0.0.0.0 node 3
    peer fleet node 1 addr dmring-0.dmring-voters
    peer fleet node 2 addr dmring-1.dmring-voters
    ring config like fleet order safe mode 0660
    table config keep /var/lib/dmring/config.db keepers 3
  # No "table" line: a keeper would count towards the table's majority after its pod is gone.
  application.conf: |
    ring fleet key /etc/dmring/key lag 3s encrypt tls mode 0660 join dmring-voters
    ring config like fleet order safe mode 0660
