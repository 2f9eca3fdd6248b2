"""Puts of 2 KiB from 50 clients over mTLS, with and without authentication, and from two load generators."""

from __future__ import annotations

import re
from contextlib import ExitStack

from bench import Bench
from cluster import BenchError, Cluster
from production import MEMBERS, WARM_UP_ROUNDS, certificates, secured, tls_flags

# As many as the workload put-2k of peerbench has.
PUTS = 20_000


def etcd_benchmark(bench: Bench, cluster: Cluster, scale: float) -> tuple[float, float]:
    """Returns the rate and the number of the puts. It runs only without authentication, because the user may not write all of its binary keys."""
    total = int(PUTS * scale * bench.scale)
    endpoints = ",".join(f"https://{endpoint}" for endpoint in cluster.endpoints.split(","))
    report = bench.run(
        bench.tools / "benchmark", f"--endpoints={endpoints}", *tls_flags(bench, "--cacert", "--cert", "--key"), "--conns=3", "--clients=50",
        "put", "--key-size=64", "--val-size=2048", "--key-space-size=10000", f"--total={total}",
    )  # fmt: skip
    rate = re.search(r"Requests/sec:\s*([0-9.]+)", report)
    if rate is None or "Error distribution" in report:
        raise BenchError(f"etcd's benchmark failed: {report[-500:]}")
    return float(rate[1]), total


def peerbench(bench: Bench, cluster: Cluster, scale: float) -> tuple[float, float]:
    line = bench.first(cluster, "put-2k", scale)
    return line["ops_s"], line["ops"]


def measure(bench: Bench, rounds: int) -> None:
    """All clusters stay up, and they take turns."""
    with ExitStack() as stack:
        plain = {server: stack.enter_context(bench.cluster(server, MEMBERS, certificates(bench))) for server in bench.programs}
        for cluster in plain.values():
            cluster.start()
        with_users = {server: stack.enter_context(secured(bench, server)) for server in bench.programs}
        for cluster in (*plain.values(), *with_users.values()):
            peerbench(bench, cluster, WARM_UP_ROUNDS / bench.scale)
        setups = (("open-benchmark", plain, etcd_benchmark), ("open-peerbench", plain, peerbench), ("auth-peerbench", with_users, peerbench))
        for turn in range(rounds):
            for name, clusters, load in setups:
                for server in bench.turns(turn):
                    cluster = clusters[server]
                    cluster.await_idle()
                    cpu = cluster.cpu_seconds()
                    rate, puts = load(bench, cluster, 1)
                    cluster.await_idle()
                    bench.note(server, MEMBERS, **{name: rate, f"{name}-cpu": (cluster.cpu_seconds() - cpu) * 1e6 / puts})
