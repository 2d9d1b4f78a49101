name: toolchains
description: The languages and micromamba. scripts/install adds the rest.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with: {go-version: "1.27", check-latest: true, cache-dependency-path: "**/go.sum"}
    - uses: actions/setup-python@v7
      with: {python-version-file: .python-version}
    - uses: actions/setup-node@v7
      with: {node-version: "26"}
    - uses: actions/setup-java@v6
      with: {distribution: temurin, java-version: "25"}
    - uses: mamba-org/setup-micromamba@v3
      with: {init-shell: none}
