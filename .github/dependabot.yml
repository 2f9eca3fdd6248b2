# The modules in e2e/harness and e2e/kubernetes pin the programs that Kvorum is compared with, so they get no proposals.
version: 2
updates:
  - package-ecosystem: maven
    # The root includes all modules, also those of profiles.
    directories: [/, /store/native/builder, /examples/java/*]
    schedule: {interval: weekly}
    groups:
      patches:
        update-types: [patch]
    ignore:
      - dependency-name: "io.kvorum:*"
      # Dependabot proposes only the newest version that it does not ignore. So each library that stays on an older line needs a rule, or it gets no patches.
      - dependency-name: "io.quarkus*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.fabric8:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.javaoperatorsdk:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.smallrye.stork:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.projectreactor:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "org.springframework*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "net.openhft:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "com.google.http-client:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.netty:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.grpc:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]

  # Dependabot also reads the parent of a POM. Without this list, it would repeat the root's proposals.
  - package-ecosystem: maven
    directory: /checks
    schedule: {interval: monthly}
    allow:
      - dependency-name: "com.google.errorprone:error_prone_core"
      - dependency-name: "com.google.googlejavaformat:*"

  - package-ecosystem: docker
    directory: /.github/pins
    schedule: {interval: weekly}
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]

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
