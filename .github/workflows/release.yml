name: release

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

jobs:
  check:
    uses: ./.github/workflows/check.yml
  tests:
    uses: ./.github/workflows/tests.yml
  engines:
    uses: ./.github/workflows/engines.yml

  release:
    if: github.ref == 'refs/heads/main'
    needs: [check, tests, engines]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    # It has the secret NPM_TOKEN, and may require an approval.
    environment: release
    permissions:
      contents: write
      # For the provenance of the packages.
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Configure Git and npm
        run: |
          git config user.name 'github-actions[bot]'
          git config user.email '41898282+github-actions[bot]@users.noreply.github.com'
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken=\${NPM_TOKEN}"
      - run: npm run release
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_CONFIG_PROVENANCE: 'true'
      # Also after a failure, so that the next run continues this release.
      - if: ${{ !cancelled() }}
        run: git push --follow-tags
