# The release run each night, and the weekly run on Sundays. No host has run this file yet.
#
# The secret TEST_SUITES_URL is the address of a .tar.gz with the folders of design/evidence/test-suites.md.
# Without it, the stage "tests" fails, because it accepts no skip for missing suites.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
    - cron: '47 2 * * 0'
  workflow_dispatch:
    inputs:
      weekly:
        description: Start the weekly run instead of the release run
        type: boolean

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # Debian 13, with a Python that pip may install into.
      image: python:3.14-trixie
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
        run: apt-get update && apt-get install --yes --no-install-recommends openjdk-25-jdk-headless maven
      - name: Fetch the test suites
        env:
          TEST_SUITES_URL: ${{ secrets.TEST_SUITES_URL }}
        if: env.TEST_SUITES_URL != ''
        shell: bash
        run: |
          mkdir "$MYELIN_SHARED"
          curl --fail --silent --show-error --location "$TEST_SUITES_URL" | tar -xz -C "$MYELIN_SHARED"
      # Its first stage installs all other programs that the tests need.
      - run: .ci/long ${{ (github.event.schedule == '47 2 * * 0' || inputs.weekly) && '--weekly' || '' }}
      - name: Keep the output of the stages
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: dist/long
