# Builds dist/ when a tag such as v0.1.0 is pushed, loads the engine's jar on the other systems that
# it supports, and only then attaches dist/ to a release. RELEASING.md says what to do before.
#
# Checked with actionlint only: this file has never run on GitHub's runners.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: packaging/publish
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
      - uses: ./.github/actions/tools
      - run: scripts/check-tools install
      - run: make release
        env:
          GPG_KEY: ${{ vars.GPG_KEY }}
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  load:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - {system: macos-15, processor: aarch64}
          # GitHub retires its Macs with Intel processors, so this JVM runs under Rosetta.
          - {system: macos-15, processor: x64}
          - {system: windows-2025, processor: x64}
          - {system: ubuntu-24.04-arm, processor: aarch64}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          architecture: ${{ matrix.processor }}
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: java -cp dist/tollgate-engine-*[0-9].jar tests/platforms/UseJar.java
        shell: bash

  publish:
    needs: load
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: packaging/publish github
        env:
          GH_TOKEN: ${{ github.token }}
