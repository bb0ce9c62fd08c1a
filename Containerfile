# SPDX-License-Identifier: GPL-2.0-only
#
# One dmring host that needs no privileges; see Documentation/user/containers.rst.

# Any image of Debian 12
ARG BASE=debian:12-slim

FROM $BASE AS runtime
RUN apt-get update && \
    apt-get install -y --no-install-recommends libev4 libglib2.0-0 libjson-c5 libmnl0 \
        libsodium23 libsqlite3-0 libssl3 liburcu8 zlib1g && \
    apt-get clean && rm -rf /var/lib/apt/lists/*

# Applications are compiled in this stage too; see examples/containers/echo.Containerfile.
FROM runtime AS sdk
COPY tools/setup /src/tools/
RUN /src/tools/setup userspace
COPY . /src
RUN make -C /src -j "$(nproc)" install-userspace CFLAGS=-O2 LDFLAGS=-s

FROM runtime
COPY --from=sdk /usr/local/bin /usr/local/bin
COPY --from=sdk /usr/local/sbin /usr/local/sbin
RUN useradd --uid 7700 --user-group --home-dir /var/lib/dmring dmring && \
    install -d -o dmring -g dmring /etc/dmring /var/lib/dmring /run/dmring /run/dmring-apps

# Kubernetes can verify "runAsNonRoot" only for a number.
USER 7700:7700
ENV DMRING_HOST=/run/dmring/host.sock
EXPOSE 7700/tcp 7700/udp
CMD ["dmring-host", "up", "--app-socket", "/run/dmring-apps/socket"]
