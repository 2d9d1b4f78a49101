name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 2, persist-credentials: false}
      - uses: ./.github/actions/toolchains
      - run: bash .ci/run
  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: docker compose up --build --wait
      - run: scripts/quick-start docker compose exec -T coordsvc-1 /coordsvc webhook listen --receive-on coordsvc-1:9000
      - if: failure()
        run: docker compose logs
