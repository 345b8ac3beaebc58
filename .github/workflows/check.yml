# The tiers that need neither root's networks nor guests. docs/developing.md has the others.
name: check
on:
  push:
    branches: [main]
  pull_request:
  # Advisories come without commits.
  schedule:
    - cron: "17 5 * * 1"
permissions:
  contents: read
jobs:
  make:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        target: [check, lint, vulncheck]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      # It installs the version of the line "toolchain".
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make ${{ matrix.target }}
