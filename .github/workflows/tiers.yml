# All of `make tiers`, and the simulation from new seeds: every night, and before a release.
name: tiers
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
env:
  MAY_LEAVE_OUT: "no"
jobs:
  tier:
    strategy:
      fail-fast: false
      matrix:
        tier: [engines, clients, browser, race, compat]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchains
      - run: make tiers TIERS=${{ matrix.tier }}
  sim:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchains
      # make sim prints the seeds. They follow from the run's id, so a repeated job plays the same ones.
      - run: SIM_START=$((GITHUB_RUN_ID * 10000)) make sim
