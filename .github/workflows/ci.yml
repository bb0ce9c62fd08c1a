# SPDX-License-Identifier: GPL-2.0-only
#
# CI on GitHub Actions. .ci/run does all the work, and installs what it needs.

name: CI
on: [push, pull_request]

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    container:
      image: debian:12
      # The tests create namespaces and mounts, and expect that orphans are reaped.
      options: --privileged --init
    steps:
      # Without git, the next step would unpack a tarball.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the compatibility tests build the released commits
          persist-credentials: false
      - run: git config --system safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
