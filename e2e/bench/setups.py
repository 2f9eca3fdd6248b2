"""Puts of 2 KiB from 50 clients over mTLS, with and without authentication, and from two load generators.

Without authentication, as Kubernetes runs its store, it also measures new clusters, large puts and lists.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial

from bench import Bench
from cluster import BenchError, Cluster
from production import MEMBERS, WARM_UP_ROUNDS, certificates, secured, tls_flags

# As many as the workload put-2k of peerbench has.
PUTS = 20_000
FIRST_PUTS = 12_000

Load = Callable[[Bench, Cluster, float], tuple[float, float]]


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


def peerbench(bench: Bench, cluster: Cluster, scale: float, workload: str = "put-2k") -> tuple[float, float]:
    line = bench.first(cluster, workload, scale)
    return line["ops_s"], line["ops"]


def run_load(bench: Bench, server: str, cluster: Cluster, name: str, load: Load, scale: float) -> None:
    cluster.await_idle()
    cpu = cluster.cpu_seconds()
    rate, requests = load(bench, cluster, scale)
    cluster.await_idle()
    bench.note(server, MEMBERS, **{name: rate, f"{name}-cpu": (cluster.cpu_seconds() - cpu) * 1e6 / requests})


def measure(bench: Bench, rounds: int) -> None:
    """The warm clusters stay up, and they take turns."""
    for turn in range(rounds):
        for server in bench.turns(turn):
            with bench.cluster(server, MEMBERS, certificates(bench)) as cluster:
                cluster.start()
                run_load(bench, server, cluster, "open-new", etcd_benchmark, FIRST_PUTS / PUTS / bench.scale)
    with ExitStack() as stack:
        plain = {server: stack.enter_context(bench.cluster(server, MEMBERS, certificates(bench))) for server in bench.programs}
        for cluster in plain.values():
            cluster.start()
        with_users = {server: stack.enter_context(secured(bench, server)) for server in bench.programs}
        for cluster in (*plain.values(), *with_users.values()):
            peerbench(bench, cluster, WARM_UP_ROUNDS / bench.scale)
        setups: tuple[tuple[str, dict[str, Cluster], Load], ...] = (
            ("open-benchmark", plain, etcd_benchmark),
            ("open-peerbench", plain, peerbench),
            ("auth-peerbench", with_users, peerbench),
            ("open-list", plain, partial(peerbench, workload="list")),
            ("open-large", plain, partial(peerbench, workload="put-100k")),
        )
        for name, clusters, load in setups:
            for turn in range(rounds):
                for server in bench.turns(turn):
                    run_load(bench, server, clusters[server], name, load, 1)
