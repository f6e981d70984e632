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

  checks:
    name: ${{ matrix.steps }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - steps: typecheck lint api workflows shell quick unit
          - steps: integration
          - steps: simulation
          - steps: releases threads streams macos
          - steps: peers package
          - { steps: peers interop --shard=1/2, privileged: true }
          - { steps: peers interop --shard=2/2, privileged: true }
    # Every job gets what .ci/run requires: Debian, root, micromamba and the git history.
    container: &debian
      image: node:26-bookworm
      options: --init ${{ matrix.privileged && '--privileged' || '' }}
    steps: &run-steps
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
      - if: matrix.privileged
        run: .ci/nest-cgroup.sh
      - run: .ci/run ${{ env.FULL && '--full' || '' }} install build ${{ matrix.steps }}
      - if: env.FULL
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ github.job }}-${{ strategy.job-index }}
          path: .cache/ci/*.json
          include-hidden-files: true
          if-no-files-found: ignore
          overwrite: true

  # The step `kubernetes` is missing, because it needs cgroups of version 1.
  full:
    name: ${{ matrix.steps }}
    if: github.event_name == 'schedule' || github.ref_type == 'tag'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { steps: peers site windows, privileged: true }
          - { steps: peers drills, privileged: true }
          - { steps: peers links catch-up, privileged: true }
          - { steps: peers scale, privileged: true }
          - { steps: peers power soak, privileged: true }
          - { steps: deployment, privileged: true }
          - { steps: peers applications, privileged: true }
    container: *debian
    steps: *run-steps

  skips:
    name: Every test ran in some step
    needs: [checks, full]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: reports-*
          path: reports
      - run: node .ci/skips.mjs reports
