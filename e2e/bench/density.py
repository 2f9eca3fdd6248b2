"""The store under the load of a large Kubernetes."""

from __future__ import annotations

import json
import os
from pathlib import Path

from bench import Bench

E2E = Path(__file__).resolve().parents[1]


def written_mib(folder: Path) -> float:
    """What the disk under a folder has written, or 0 where there is none.

    Linux's count for a process will not do: it has a whole folio, up to megabytes, for each block that is written.
    """
    device = folder.stat().st_dev
    stat = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    os.sync()
    return int(stat.read_text().split()[6]) / 2048 if stat.exists() else 0


def nodes(bench: Bench, turn: int) -> None:
    """The leases of 100,000 nodes, straight at the store, after a fifth of that load to warm up."""
    for members in (1, 3):
        for server in bench.turns(turn):
            with bench.cluster(server, members) as cluster:
                cluster.start()
                bench.first(cluster, "node-leases", 0.2)
                before = written_mib(bench.work)
                line = bench.first(cluster, "node-leases", 1)
                bench.note(
                    server,
                    members,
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
        with bench.cluster(server, 3) as cluster:
            cluster.start()
            run = bench.work / "k8s"
            urls = ",".join(f"http://{endpoint}" for endpoint in cluster.endpoints.split(","))
            plane = {"K8S_NODES": "0", "K8S_RUN": str(run), "K8S_ETCD": urls}
            try:
                bench.run(E2E / "k8s/up.sh", **plane)
                before = cluster.cpu_seconds()
                line = json.loads(bench.run(load, "-kubeconfig", run / "admin.conf"))
                line |= {"cpu": cluster.cpu_seconds() - before, "memory": cluster.anonymous_mib(), "disk": cluster.disk_mib()}
                bench.note(server, 3, **{f"api-{name}": value for name, value in line.items()})
            finally:
                bench.run(E2E / "k8s/down.sh", **plane)
