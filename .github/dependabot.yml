# The modules in e2e/harness and e2e/kubernetes pin the programs that Kvorum is compared with, so they get no proposals.
version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /checks, /images, /store/native/builder, /examples/java/*]
    schedule: {interval: weekly}
    groups:
      patches:
        update-types: [patch]
    ignore:
      - dependency-name: "io.kvorum:*"
      # Quarkus decides the minor version of Netty.
      - dependency-name: "io.netty:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]

  - package-ecosystem: gomod
    directory: /e2e
    schedule: {interval: monthly}
    groups:
      go:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule: {interval: monthly}
    groups:
      actions:
        patterns: ["*"]
