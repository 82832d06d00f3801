# Runs every part of the release check each week. See book/src/testing-squall.md.
name: Release check

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [page, wheel, packages, platforms, programs, evidence, assertions, tools]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The parts install Debian's packages. The supervisor needs `personality`, and Slurm needs namespaces.
    container:
      image: rust:1.100.1-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      - run: rustup component add clippy rustfmt
      - run: cargo xtask release-check ${{ matrix.part }}
