# SPDX-License-Identifier: GPL-2.0-or-later
#
# The image of an application. Its build context is the directory "examples".

ARG BASE=debian:12-slim

FROM dmring-sdk AS build
COPY echo.c /app/
RUN cc -O2 -o /app/echo-server /app/echo.c $(pkg-config --cflags --libs dmring)

FROM $BASE
RUN apt-get update && apt-get install -y --no-install-recommends libmnl0 liburcu8 && \
    apt-get clean && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/lib/libdmring.so.2 /usr/lib/
COPY --from=build /app/echo-server /usr/local/bin/

# The rings belong to the group 7700.
USER 1000:7700
ENV DMRING_HOST=/run/dmring-apps/socket
CMD ["echo-server", "fleet"]
