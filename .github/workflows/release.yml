name: Release

# A tag is the bare version, such as 1.2.3 or 1.2.3-rc.1, because krew's manifest expects the files at KVORUM_URL/VERSION/.
on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+", "[0-9]+.[0-9]+.[0-9]+-*"]
  release:
    types: [published]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  VERSION: ${{ github.ref_name }}

jobs:
  # This runs again before the images are pushed, because an advisory can appear while the draft waits.
  scan:
    uses: ./.github/workflows/scan.yml
    with:
      libraries-only: true

  # This tests the commit, and builds and checks the release as it does for every pull request.
  test:
    if: github.event_name == 'push'
    uses: ./.github/workflows/ci.yml
    with:
      version: ${{ github.ref_name }}

  # Only this job may write to the repository, and it runs none of the project's code.
  draft:
    needs: [scan, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check --quiet --strict SHA256SUMS
      # The files of a GitHub release cannot be in folders.
      - run: tar --create --gzip --remove-files --file "kvorum-$VERSION-maven.tar.gz" maven
      - run: gh release create "$VERSION" --draft --verify-tag --prerelease="$PRERELEASE" --title "Kvorum $VERSION" --notes-file RELEASE-NOTES.md ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}

  # Only this job may write to the registry, and it runs none of the project's code either. It signs with the workflow's identity, so there is no key.
  # It runs when a maintainer publishes the draft, and pushes the files of that release.
  publish:
    if: github.event_name == 'release'
    needs: scan
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      id-token: write
      packages: write
    defaults:
      run:
        shell: bash
    steps:
      - run: gh release download "$VERSION" --pattern SHA256SUMS --pattern '*.oci.tar' --pattern '*-chart-*.tgz'
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
      - run: grep -E '(\.oci\.tar|-chart-.*\.tgz)$' SHA256SUMS | sha256sum --check --strict
      - uses: azure/setup-helm@v4
      - uses: sigstore/cosign-installer@v4.1.2 # This action has no tag v4.
      - name: Log in
        run: |
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN" # For skopeo and cosign.
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - name: Push and sign the images
        run: |
          for image in kvorum kvorum-jvm kvorum-operator; do
            skopeo copy --all --retry-times 3 --digestfile digest "oci-archive:$image-image-$VERSION.oci.tar" "docker://$REGISTRY/$image:$VERSION"
            cosign sign --yes --recursive "$REGISTRY/$image@$(<digest)"
          done
      - name: Push and sign the charts, with those images as their defaults
        run: |
          for chart in kvorum kvorum-store; do
            tar --extract --file "$chart-chart-$VERSION.tgz"
            sed -i -E "s#(^  repository: |default := \")kvorum/#\1$REGISTRY/#" "$chart/values.yaml" "$chart/templates/_helpers.tpl"
            grep "repository: $REGISTRY/" "$chart/values.yaml"
            helm package "$chart"
            helm push "$chart-$VERSION.tgz" "oci://$REGISTRY/charts"
            digest=$(skopeo inspect --raw "docker://$REGISTRY/charts/$chart:$VERSION" | sha256sum)
            cosign sign --yes "$REGISTRY/charts/$chart@sha256:${digest%% *}"
          done
