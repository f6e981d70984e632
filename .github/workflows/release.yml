# Publishes the version that a tag names. docs/internals/releasing.md has the steps and the one-time setup.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check the tag against package.json and the changelog
        run: |
          version="${GITHUB_REF_NAME#v}"
          if [ "$version" != "$(node --print 'require("./package.json").version')" ]; then
            echo "::error::package.json does not have version $version"
            exit 1
          fi
          mkdir "$RUNNER_TEMP/release"
          awk -v version="$version" '/^## / { inside = ($2 == version); next } inside' CHANGELOG.md > "$RUNNER_TEMP/release/notes.md"
          if [ ! -s "$RUNNER_TEMP/release/notes.md" ]; then
            echo "::error::CHANGELOG.md has no section for $version"
            exit 1
          fi
      - run: npm ci
      - name: Pack both packages, with the repository that npm's provenance requires
        run: |
          npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          npm pack --pack-destination "$RUNNER_TEMP/release"
          node scripts/build/client-package.mjs "$RUNNER_TEMP/release"
          cp dist/sbom.cdx.json "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: ${{ runner.temp }}/release

  # The only job that can publish. It installs nothing and runs no code from the repository.
  publish:
    needs: [ci, pack]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Publish both packages
        run: for tarball in ./*.tgz; do npm publish "$tarball" --provenance --access public; done
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" ./*.tgz sbom.cdx.json --verify-tag --notes-file notes.md
