# Publishes the version that a tag names. docs/internals/releasing.md has the steps and the one-time setup.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

env:
  REGISTRY: ghcr.io

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 30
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
      - name: Package the chart, with that image as its default
        run: |
          version="${GITHUB_REF_NAME#v}"
          image="$REGISTRY/${GITHUB_REPOSITORY,,}"
          sed --in-place "s|^  repository: menagerie$|  repository: $image|" deploy/helm/menagerie/values.yaml
          helm package deploy/helm/menagerie --destination "$RUNNER_TEMP/release/chart"
          helm template "$RUNNER_TEMP/release/chart/menagerie-$version.tgz" | grep --fixed-strings "$image:$version"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: ${{ runner.temp }}/release
          overwrite: true

  # Each architecture has a machine of its own, so the Kerberos addon is compiled and checked without emulation.
  image:
    needs: pack
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      matrix:
        include:
          - { arch: amd64, os: ubuntu-24.04 }
          - { arch: arm64, os: ubuntu-24.04-arm }
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: ${{ runner.temp }}/release
      - run: command -v buildah || { sudo apt-get update && sudo apt-get install --yes buildah; }
      - name: Build the image from the packed package, with S3 and Kerberos
        run: |
          version="${GITHUB_REF_NAME#v}"
          buildah build --file deploy/Dockerfile --tag localhost/menagerie --platform "linux/$ARCH" \
            --build-arg WITH_S3=true --build-arg WITH_KERBEROS=true \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.version=$version" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            "$RUNNER_TEMP/release"
          buildah run "$(buildah from --pull-never localhost/menagerie)" menagerie --version | grep --fixed-strings "$version"
          buildah push localhost/menagerie "oci-archive:$RUNNER_TEMP/image-$ARCH.tar"
      - uses: actions/upload-artifact@v7
        with:
          name: release-image-${{ matrix.arch }}
          path: ${{ runner.temp }}/image-${{ matrix.arch }}.tar
          overwrite: true

  # The only job that can publish. It installs nothing and runs no code from the repository. Each step skips what
  # is already published, so the job can be repeated.
  publish:
    needs: [ci, pack, image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: release*
          merge-multiple: true
      # A trusted publisher needs npm 11.5.1 or later.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      # These uploads come first, because they can be withdrawn, and those to npm cannot.
      - name: Publish the image
        env:
          TOKEN: ${{ github.token }}
        run: |
          image="$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          skopeo login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          if ! commit=$(skopeo inspect --format '{{index .Labels "org.opencontainers.image.revision"}}' "docker://$image" 2> error.txt); then
            cat error.txt
            # Any other failure, such as an outage, does not show that the image is missing.
            grep --quiet --extended-regexp '(manifest|name) unknown' error.txt
            buildah manifest create images
            for archive in image-amd64.tar image-arm64.tar; do buildah manifest add images "oci-archive:$archive"; done
            buildah manifest push --all images "docker://$image"
          elif [ "$commit" != "$GITHUB_SHA" ]; then
            echo "::error::$image is already published from commit $commit, but the tag names $GITHUB_SHA"
            exit 1
          fi
      - name: Publish the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          version="${GITHUB_REF_NAME#v}"
          charts="oci://$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}/charts"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          if ! helm show chart "$charts/menagerie" --version "$version" 2> error.txt; then
            cat error.txt
            grep --quiet --extended-regexp 'not found|name unknown' error.txt
            helm push "chart/menagerie-$version.tgz" "$charts"
          fi
      - name: Publish both packages
        run: |
          version="${GITHUB_REF_NAME#v}"
          for tarball in ./*.tgz; do
            name=$(tar -xzOf "$tarball" package/package.json | node --print 'JSON.parse(fs.readFileSync(0)).name')
            if [ "$(npm view "$name@$version" version)" = "$version" ]; then
              echo "::notice::$name $version is already published"
            elif ! npm publish "$tarball" --provenance --access public 2> error.txt; then
              cat error.txt
              # npm shows a version only after it has scanned it, but it rejects a second upload at once.
              grep --quiet --extended-regexp 'publish over (the )?previously (published|staged) version' error.txt
              echo "::notice::$name $version is already published, but not yet visible"
            fi
          done
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        # An interrupted attempt can leave a draft, which does not count.
        run: |
          if [ "$(gh release view "$GITHUB_REF_NAME" --json isDraft --jq .isDraft)" != false ]; then
            gh release create "$GITHUB_REF_NAME" ./*.tgz sbom.cdx.json --verify-tag --notes-file notes.md
          fi
