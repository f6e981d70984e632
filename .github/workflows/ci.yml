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
  TIER: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && '--full' || '' }}

jobs:
  test:
    name: Tests on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm test

  # Each step of .ci/run becomes a job, which runs its own preparations. The steps of `kubernetes` are left out,
  # because they need cgroups of version 1.
  list:
    name: List the steps
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        run: |
          .ci/run ${TIER:+"$TIER"} --list | awk '
            $2 ~ /check|suite/ && $1 !~ /^kubernetes/ { jobs = jobs ",{\"name\":\"" $1 "\",\"rights\":\"" $3 "\"}" }
            END { print "steps=[" substr(jobs, 2) "]" }' >> "$GITHUB_OUTPUT"

  step:
    name: ${{ matrix.name }}
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.list.outputs.steps) }}
    # Every job gets what .ci/run requires: Debian, root, micromamba and the git history.
    container:
      image: node:26-bookworm
      options: --init ${{ matrix.rights == 'privileged' && '--privileged' || '' }}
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
      - if: matrix.rights == 'privileged'
        run: .ci/nest-cgroup.sh
      - run: .ci/run ${{ env.TIER }} ${{ matrix.name }}
      - if: env.TIER && !cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: record-${{ matrix.name }}
          path: .cache/ci-record
          include-hidden-files: true
          overwrite: true

  skips:
    name: Every test ran in some step
    needs: step
    if: github.event_name == 'schedule' || github.ref_type == 'tag'
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: record-*
          path: .cache/ci-record
          merge-multiple: true
      - run: .ci/run --full skips
