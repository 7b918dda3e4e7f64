# Runs both jobs of .ci/run, checks the dependencies' licences, and runs the engine's tests on macOS.
#
# Checked with actionlint only: this file has never run on GitHub's runners, and no test has ever
# run on macOS.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        job: ['', long]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/tools
      # A new Rust brings new lints, which must not fail a commit that has nothing to do with them.
      - run: rustup default 1.100.1 && rustup component add clippy rustfmt
      # Tests mount a small disk for a broker in a user namespace, which Ubuntu forbids by default.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.job }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            target/test
            java/*/target/*-reports
            java/it/target/brokers/**/*.log
          if-no-files-found: ignore

  licences:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check licenses sources
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: scripts/maven package -DskipTests -am -pl kafka -P dependencies

  engine-on-macos:
    runs-on: macos-26
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: >-
          cargo test --locked -p tollgate --features ffi --lib --test engine -- --skip corpus:: --skip flood:: --skip false_positives::
