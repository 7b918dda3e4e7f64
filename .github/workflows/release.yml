# Builds dist/ when a tag such as v0.1.0 is pushed, and attaches it to a release. RELEASING.md says
# what to do before.
#
# Checked with actionlint only: this file has never run on GitHub's runners.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: packaging/publish
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
      - run: scripts/check-tools install
      - run: make release
        env:
          GPG_KEY: ${{ vars.GPG_KEY }}
      - run: packaging/publish github
        env:
          GH_TOKEN: ${{ github.token }}
