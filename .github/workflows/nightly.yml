# The long checks, each night. No host has run this file yet.
#
# The secret TEST_SUITES_URL is the address of a .tar.gz with the folders of docs/evidence/test-suites.md.
# Without it, the stage "tests" fails, because it accepts no skip for missing suites.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      # All stages in one job could exceed the six hours that GitHub allows.
      matrix:
        stages:
          # "proved" reads the results of the two stages before it.
          - tests lab proved
          - dependencies planted-bugs installs future coverage
          - mesh jobs workflows fleet links language-model split-model mail-storm storm speed
    container:
      # Debian 12, with a Python that pip may install into.
      image: python:3.11-bookworm
      # Tests create network namespaces and TUN devices, and expect orphaned processes to be reaped.
      options: --privileged --init
    env:
      MYELIN_SHARED: /test-suites
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - name: Let git use the checkout, which belongs to another user
        run: git config --global --add safe.directory '*'
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: dtolnay/rust-toolchain@stable
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install Java and Maven
        run: apt-get update && apt-get install --yes --no-install-recommends default-jdk-headless maven
      - name: Fetch the test suites
        env:
          TEST_SUITES_URL: ${{ secrets.TEST_SUITES_URL }}
        if: env.TEST_SUITES_URL != ''
        shell: bash
        run: |
          mkdir "$MYELIN_SHARED"
          curl --fail --silent --show-error --location "$TEST_SUITES_URL" | tar -xz -C "$MYELIN_SHARED"
      - run: .ci/long programs ${{ matrix.stages }}
