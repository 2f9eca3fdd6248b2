# Zensical's configuration. site/build copies it to site/target, so the paths begin there.
site_name: Kvorum
site_url: !ENV [SITE_URL, null]
docs_dir: pages
site_dir: html
use_directory_urls: false
extra_css: [assets/style.css]

theme:
  font: false # The default fonts come from a CDN.
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [navigation.footer, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: lucide/sun, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: lucide/moon, name: Switch to light mode}

markdown_extensions:
  - attr_list
  - toc: {permalink: true}

nav:
  - Find your task: README.md
  - Get started:
      - quickstart.md
      - install.md
      - docker.md
      - glossary.md
  - Evaluate:
      - reliability.md
      - known-limits.md
      - platforms.md
      - benchmarks.md
      - native.md
  - Solve a problem:
      - troubleshooting.md
      - undo.md
  - Run a cluster:
      - cluster-setup.md
      - production.md
      - limits-and-sizing.md
      - security.md
      - upgrade.md
      - upgrade-older.md
  - Run on Kubernetes:
      - operator/README.md
      - operator/clusters.md
      - operator/users.md
      - operator/permissions.md
      - operator/network.md
      - operator/backups.md
      - operator/existing-data.md
      - operator/standby.md
      - operator/operations.md
  - Move from etcd:
      - compatibility.md
      - migration.md
      - etcd-runbooks.md
      - debian.md
      - bitnami.md
      - control-plane.md
  - Back up and recover:
      - backup.md
      - scheduled-backups.md
      - backup-repository.md
      - standby.md
  - Observe and limit load:
      - monitoring.md
      - console.md
      - audit.md
      - tracing.md
      - load.md
      - usage-and-quotas.md
  - Connect an application:
      - agent.md
      - operator/injection.md
      - agent-copy.md
      - service-discovery.md
      - dns.md
      - java.md
  - Look up:
      - commands.md
      - configuration.md
      - operator/reference.md
      - operator/labels.md
      - api/admin.md
      - api/leases.md
      - api/usage.md
      - api/times.md
      - api/load.md
      - api/standby.md
      - api/backup.md
      - repository/CHANGELOG.md
  - Work on Kvorum:
      - contributing.md
      - testing.md
      - releases.md
  - Internals:
      - internals/architecture.md
      - internals/server.md
      - internals/write-path.md
      - internals/raft.md
      - internals/memory.md
      - internals/load.md
      - internals/mvcc.md
      - internals/data-directory.md
      - internals/deletions.md
      - internals/backup.md
      - internals/standby.md
      - internals/etcd-semantics.md
      - internals/etcd-conversion.md
      - internals/bbolt.md
      - internals/operator.md
      - internals/operator-fields.md
      - internals/operator-labels.md
      - internals/operator-inputs.md
      - internals/agent.md
      - internals/console.md
      - internals/tracing.md
      - internals/native.md
      - internals/fault-testing.md
      - internals/benchmarking.md
      - internals/profiles.md
