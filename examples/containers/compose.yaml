# SPDX-License-Identifier: GPL-2.0-or-later
#
# Three hosts with an encrypted ring and a table, and an application on the first.
# The guide's page "Containers and Kubernetes" shows how to create the image and dmring.key.

name: dmring

x-unprivileged: &unprivileged
  image: dmring
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

x-host: &host
  <<: *unprivileged
  configs:
    - {source: conf, target: /etc/dmring.conf}
  secrets: [key]
  tmpfs: ["/run/dmring:mode=1777"]
  stop_grace_period: 60s
  healthcheck:
    test: [CMD, ringctl, host, ready]
    interval: 5s
    start_period: 30s

services:
  host-1:
    <<: *host
    hostname: host-1
    volumes: ["state-1:/var/lib/dmring", "socket-1:/run/dmring-apps"]

  host-2:
    <<: *host
    hostname: host-2
    volumes: ["state-2:/var/lib/dmring", "socket-2:/run/dmring-apps"]

  host-3:
    <<: *host
    hostname: host-3
    volumes: ["state-3:/var/lib/dmring", "socket-3:/run/dmring-apps"]

  echo:
    <<: *unprivileged
    command: [ringctl, serve, fleet, service, echo, cat]
    user: "1000:7700"  # the rings belong to the group 7700
    network_mode: none
    environment: {DMRING_HOST: /run/dmring-apps/socket}
    volumes: ["socket-1:/run/dmring-apps:ro"]
    depends_on:
      host-1: {condition: service_healthy}

configs:
  conf: {file: dmring.conf}

secrets:
  key: {file: dmring.key}

volumes:
  state-1:
  state-2:
  state-3:
  socket-1:
  socket-2:
  socket-3:
