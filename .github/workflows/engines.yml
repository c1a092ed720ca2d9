name: engines

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  engines:
    runs-on: ubuntu-latest
    # The scripts install the engines from Debian 12 as root. Tests of images and networks create namespaces.
    container:
      image: node:26-bookworm
      options: --privileged
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [rest, heavy]
    env:
      FLOTILLA_ENGINES: required
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: npm run test:all -- "--$PART"
