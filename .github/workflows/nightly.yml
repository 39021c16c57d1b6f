name: Nightly simulation and fuzzing

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long-run:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: simulator, script: "sim --", options: --scenario all --minutes 60 }
          - { name: request fuzzer, script: "fuzz --", options: --minutes 60 }
          - { name: backups, script: "suite -- backups", options: --minutes 20 }
          - { name: storage engine, script: "metamorphic --", options: --minutes 30 }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Each night starts at seeds that no earlier run has used. A failure prints the command that replays it.
      - run: npm run ${{ matrix.script }} "$((GITHUB_RUN_NUMBER * 100000))" ${{ matrix.options }}

  optional-tiers:
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        command:
          [
            "sim -- --mutants",
            "sim -- --copy $((GITHUB_RUN_NUMBER * 1000)) --seeds 200",
            "suite -- smoke",
            "build && npm run bench -- smoke",
            "suite -- package",
            "suite -- interop",
            "suite -- judges",
            "suite -- cloud",
            "suite -- tools",
            "suite -- sharing --minutes 10",
          ]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run ${{ matrix.command }}

  helm:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: kubernetes
          create-args: -c conda-forge kubernetes-server kubernetes-client kubernetes-helm etcd
      - run: npm ci
      - run: PATH="$PATH:$MAMBA_ROOT_PREFIX/envs/kubernetes/bin" npm run suite -- interop helm

  maintenance:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Network namespaces need root.
      - run: sudo env "PATH=$PATH" npm run suite -- maintenance

  platforms:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends wine wine64
      - run: npm ci
      - run: npm run suite -- platforms
