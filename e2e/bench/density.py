"""The store under the load of a large Kubernetes cluster, on three members with mTLS and authentication."""

from __future__ import annotations

import json
from pathlib import Path

from bench import Bench
from production import MEMBERS, secured, tls_flags, written_mib

E2E = Path(__file__).resolve().parents[1]


def nodes(bench: Bench, turn: int) -> None:
    """The leases of 100,000 nodes, straight at the store, after a fifth of that load to warm up."""
    for server in bench.turns(turn):
        with secured(bench, server) as cluster:
            bench.first(cluster, "node-leases", 0.2)
            before = written_mib(bench.work)
            line = bench.first(cluster, "node-leases", 1)
            cluster.await_idle()
            bench.note(
                server,
                MEMBERS,
                nodes=line["ops_s"],
                nodes_p99=line["p99_ms"],
                nodes_cpu=line["srv_cpu_us_op"],
                nodes_load_cpu=line["load_cpu_s"] * 1e6 / line["ops"],
                nodes_memory=cluster.anonymous_mib(),
                nodes_written=written_mib(bench.work) - before,
            )


def api(bench: Bench, turn: int) -> None:
    """Objects through a control plane on three members."""
    load = bench.work / "apiload"
    bench.run(E2E / "k8s/build.sh", "control")
    bench.run("go", "build", "-C", E2E, "-trimpath", "-o", load, "./apiload", CGO_ENABLED="0")
    for server in bench.turns(turn):
        with secured(bench, server) as cluster:
            run = bench.work / "k8s"
            urls = ",".join(f"https://{endpoint}" for endpoint in cluster.endpoints.split(","))
            plane = {"K8S_NODES": "0", "K8S_RUN": str(run), "K8S_ETCD": urls}
            plane["K8S_APISERVER_ARGS"] = " ".join(tls_flags(bench, "--etcd-cafile", "--etcd-certfile", "--etcd-keyfile"))
            try:
                bench.run(E2E / "k8s/up.sh", **plane)
                before = cluster.cpu_seconds()
                line = json.loads(bench.run(load, "-kubeconfig", run / "admin.conf"))
                line |= {"cpu": cluster.cpu_seconds() - before, "memory": cluster.anonymous_mib(), "disk": cluster.disk_mib()}
                bench.note(server, MEMBERS, **{f"api-{name}": value for name, value in line.items()})
            finally:
                bench.run(E2E / "k8s/down.sh", **plane)
