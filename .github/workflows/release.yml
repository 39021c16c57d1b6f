name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - name: Check that the tag matches the package version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - run: .ci/run
      - run: npm run suite -- package
      - run: npm pack
      - run: npm run build:executable
      - run: npm run build:tiup
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." tessera-kv-*.tgz tessera-linux-* tessera-*-linux-*.tar.gz
