# Publishes the manual of main. In the repository's settings, the source of Pages must be "GitHub Actions".
name: Site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    outputs:
      url: ${{ steps.pages.outputs.base_url }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      # A new repository or a fork has no Pages yet, and a workflow's token cannot enable them.
      - id: pages
        uses: actions/configure-pages@v6
        continue-on-error: ${{ github.event_name == 'push' && !github.event.repository.has_pages }}
      - if: steps.pages.outcome == 'failure'
        run: echo "::warning::The manual is not published, because Pages is off. Set its source to GitHub Actions in the repository's settings."
      - run: site/build
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
      - run: e2e/tools/site/run.sh
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/target/html

  publish:
    needs: build
    if: needs.build.outputs.url != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ needs.build.outputs.url }}
    steps:
      - uses: actions/deploy-pages@v5
