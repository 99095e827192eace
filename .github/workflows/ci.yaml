name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *" # The nightly run has all tests, and finds new advisories for unchanged code.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      FULL: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    # The tests need Debian's packages, and root for cgroups, mounts and network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's account
        run: git config --system safe.directory '*'
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        if: env.FULL == 'true'
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: apt-get update
      - run: apt-get install -y --no-install-recommends python3-venv
        if: env.FULL == 'true'
      - run: .ci/run
        if: env.FULL != 'true'
      - run: .ci/run full
        if: env.FULL == 'true'
        env:
          NO_DATA: 1 # The recorded inputs are not in the repository.

  new-seeds:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      # An hour plays far fewer than 86,400 seeds, so no night repeats another's. A failure prints its seed.
      - run: make simulate FOR=60m SEED="$(date +%s)"

  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true # The standard library is checked too.
      - run: make vulncheck
