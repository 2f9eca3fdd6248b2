name: Set up the build tools
description: Installs the JDK, Go, Python, Node.js and micromamba, and restores the caches of Maven and Go.
inputs:
  cache:
    description: The name of the cache. Jobs download and compile different things, so each has its own. Without a name, nothing is cached.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-node@v6
      with:
        node-version: "26"
    # With micromamba, the scripts download Kubernetes and actionlint instead of compiling them.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    # On Ubuntu, release/inputs.sh cannot take Debian's archives from apt.
    - shell: bash
      run: |
        echo "DEBIAN_MIRROR=https://deb.debian.org/debian" >>"$GITHUB_ENV"
        echo "DEBIAN_SECURITY_MIRROR=https://deb.debian.org/debian-security" >>"$GITHUB_ENV"
    - if: inputs.cache != ''
      uses: actions/cache@v4
      with:
        path: |
          ~/.m2/repository
          ~/go/pkg/mod
          ~/.cache/go-build
        key: ${{ inputs.cache }}-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('**/pom.xml', 'e2e/**/go.sum') }}
        restore-keys: ${{ inputs.cache }}-${{ runner.os }}-${{ runner.arch }}-
