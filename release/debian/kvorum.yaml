# Kvorum's member on this machine, with the names that etcd's configuration files have. `kvorum --help` lists them.
# After a change: systemctl reload kvorum. The journal names the options that need a restart instead.
#
# One member that serves this machine alone. For a cluster, write each member's own name and addresses, and all of them into initial-cluster, before the
# first start: with data in data-dir, initial-* counts for nothing.
name: default
data-dir: /var/lib/kvorum/default
listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380
initial-advertise-peer-urls: http://127.0.0.1:2380
initial-cluster: default=http://127.0.0.1:2380
