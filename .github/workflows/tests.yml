# Runs every shard of the tests, each on a machine of its own. This file passes actionlint, but has
# not run on GitHub yet.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: |
          shards=$(jq -c '["fast", "fixed", (.rotating | keys[] | . + 1 | tostring)]' test/shards.json)
          echo "shards=$shards" >>"$GITHUB_OUTPUT"

  shard:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade stories build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      # The lab needs root. Docker Compose and Consul are installed with the runner's conda.
      - run: sudo env "PATH=$PATH:$CONDA/condabin" CI=true npm run test:all -- --shard "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
