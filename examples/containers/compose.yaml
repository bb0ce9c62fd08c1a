# SPDX-License-Identifier: GPL-2.0-or-later
#
# Three hosts with an encrypted ring and a table, and an application on the first.
# The guide's page "Containers and Kubernetes" shows how to build the two images.

name: dmring

x-unprivileged: &unprivileged
  image: dmring
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

# "z" lets containers read the file under SELinux.
x-conf: &conf ./dmring.conf:/etc/dmring.conf:ro,z
x-key: &key key:/etc/dmring:ro

x-host: &host
  <<: *unprivileged
  depends_on:
    key: {condition: service_completed_successfully}
  tmpfs: ["/run/dmring:mode=1777"]
  stop_grace_period: 60s
  healthcheck:
    test: [CMD, ringctl, host, ready]
    interval: 5s
    start_period: 30s

services:
  # A key that a container creates has the right owner and label with every engine, even rootless.
  key:
    <<: *unprivileged
    command: [sh, -c, "umask 077; test -s /etc/dmring/key || ringctl key >/etc/dmring/key"]
    restart: "no"
    network_mode: none
    volumes: ["key:/etc/dmring"]

  host-1:
    <<: *host
    hostname: host-1
    volumes: [*conf, *key, "state-1:/var/lib/dmring", "socket-1:/run/dmring-apps"]

  host-2:
    <<: *host
    hostname: host-2
    volumes: [*conf, *key, "state-2:/var/lib/dmring", "socket-2:/run/dmring-apps"]

  host-3:
    <<: *host
    hostname: host-3
    volumes: [*conf, *key, "state-3:/var/lib/dmring", "socket-3:/run/dmring-apps"]

  echo:
    <<: *unprivileged
    image: dmring-echo
    network_mode: none
    volumes: ["socket-1:/run/dmring-apps:ro"]
    depends_on:
      host-1: {condition: service_healthy}

volumes:
  key:
  state-1:
  state-2:
  state-3:
  socket-1:
  socket-2:
  socket-3:
