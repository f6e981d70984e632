name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # Nightly runs and releases use the full tier (test/README.md).
  FULL: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && 'yes' || '' }}

jobs:
  test:
    name: Tests on Node.js ${{ matrix.node }}, ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24, 26]
        os: [ubuntu-latest]
        include:
          - node: 26
            os: macos-latest
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test
      - if: env.FULL && runner.os == 'Linux'
        run: .ci/run --full quick unit integration

  # .ci/steps.mjs declares the steps of each job, and the rights that they need.
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.plan.outputs.jobs }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: plan
        run: |
          node --input-type=module >> "$GITHUB_OUTPUT" <<'END'
          import { jobsOf } from "./.ci/jobs.mjs";
          console.log("jobs=" + JSON.stringify(jobsOf(Boolean(process.env.FULL))));
          END

  checks:
    name: ${{ matrix.name }}
    needs: plan
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.jobs) }}
    # Every job gets what .ci/run requires: Debian, root, micromamba and the git history.
    container:
      image: node:20-bookworm
      options: ${{ matrix.options }}
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests of earlier releases read them from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      # The steps install actionlint, Go, Helm and rclone from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run ${{ matrix.args }}
