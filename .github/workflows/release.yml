name: Release

# A tag is the bare version, such as 1.2.3 or 1.2.3-rc.1, because krew's manifest expects the files at KVORUM_URL/VERSION/.
on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+", "[0-9]+.[0-9]+.[0-9]+-*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  VERSION: ${{ github.ref_name }}

jobs:
  # This tests the commit, and builds and checks the release as it does for every pull request.
  test:
    uses: ./.github/workflows/ci.yml
    with:
      version: ${{ github.ref_name }}

  # Only this job may write to the repository, and it runs none of the project's code.
  draft:
    needs: test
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
