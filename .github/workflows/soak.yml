name: soak

on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-latest
    # The scripts install the engines from Debian 12 as root. Tests of images and networks create namespaces.
    container:
      image: node:26-bookworm
      options: --privileged
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [tests, cores, replicated, simulations, states, generated, blind, benchmarks, everything, release]
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: npm run soak -- "$PART"
