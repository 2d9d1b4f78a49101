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
      - uses: actions/checkout@v7
        with: {fetch-depth: 2, persist-credentials: false}
      - uses: ./.github/actions/toolchains
      - run: bash .ci/run
  compose:
    strategy:
      matrix:
        files: [docker-compose.yml, "docker-compose.yml:deploy/compose/postgres.yml"]
    env:
      COMPOSE_FILE: ${{ matrix.files }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: docker compose up --build --wait
      - run: scripts/quick-start docker compose exec -T coordsvc-1 /coordsvc webhook listen --receive-on coordsvc-1:9000
      - if: failure()
        run: docker compose logs
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: docker build -t coordsvc:local .
      - name: The README's line
        run: |
          grep '^docker run ' README.md | bash -e
          sudo docker cp coordsvc:/coordsvc /usr/local/bin/
          curl -fsS --retry 30 --retry-all-errors --retry-delay 1 http://127.0.0.1:8080/readyz
          scripts/quick-start docker exec coordsvc coordsvc webhook listen
          docker rm --force coordsvc
      - name: The commands of the manual's page
        run: |
          # shellcheck disable=SC2016 # the backticks are Markdown
          sed -n '/^```bash$/,/^```$/{//!p}' docs/run/compose.md >"$RUNNER_TEMP/page"
          bash -ev "$RUNNER_TEMP/page"
