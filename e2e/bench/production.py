"""The main table: three members with mTLS on all ports and with authentication."""

from __future__ import annotations

import os
import secrets
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from bench import Bench
from cluster import Cluster, MemoryCurve
from results import PRODUCTION

MEMBERS = 3
# The common name of the certificate that the load uses, and so its user. It is not root.
USER = "bench"
ROOT = f"root:{secrets.token_hex(8)}"
# The JVM's compilers need this many half-size rounds at any -scale. Their results are dropped.
WARM_UP_ROUNDS = 2
SNAPSHOT_KEYS = 200_000


def written_mib(folder: Path) -> float:
    """What the disk under a folder has written, or 0 where there is none.

    Linux's count for a process will not do: it has a whole folio, up to megabytes, for each block that is written.
    """
    device = folder.stat().st_dev
    stat = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    os.sync()
    return int(stat.read_text().split()[6]) / 2048 if stat.exists() else 0


def certificates(bench: Bench) -> Path:
    """A directory with a CA and one certificate for members and clients, both RSA 2048."""
    directory = bench.work / "tls"
    if not directory.exists():
        directory.mkdir()
        request = ("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2")
        bench.run(*request, "-subj", "/CN=ca", "-keyout", directory / "ca.key", "-out", directory / "ca.crt")
        bench.run(
            *request, "-subj", f"/CN={USER}", "-keyout", directory / "server.key.insecure", "-out", directory / "server.crt",
            "-CA", directory / "ca.crt", "-CAkey", directory / "ca.key", "-addext", "basicConstraints=CA:FALSE",
            "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "extendedKeyUsage=serverAuth,clientAuth",
        )  # fmt: skip
    return directory


def tls_flags(bench: Bench, ca: str, certificate: str, key: str) -> list[str]:
    """The three files as a client's flags, given the names of those."""
    directory = certificates(bench)
    return [f"{ca}={directory}/ca.crt", f"{certificate}={directory}/server.crt", f"{key}={directory}/server.key.insecure"]


def etcdctl(bench: Bench, cluster: Cluster, *arguments: str | Path) -> None:
    endpoint = f"--endpoints=https://{cluster.endpoints.split(',')[0]}"
    bench.run(bench.tools / "etcdctl", endpoint, *tls_flags(bench, "--cacert", "--cert", "--key"), *arguments)


@contextmanager
def secured(bench: Bench, server: str) -> Iterator[Cluster]:
    """A running cluster in which the certificate's user may read and write all keys."""
    with bench.cluster(server, MEMBERS, certificates(bench)) as cluster:
        # The one login of the benchmark is part of the snapshot's time, which should not measure bcrypt.
        cluster.flags = {"bcrypt-cost": "4"}
        cluster.start()
        for command in (
            f"user add {ROOT}",
            "role add root",
            "user grant-role root root",
            f"user add {USER} --no-password",
            f"role add {USER}",
            f"role grant-permission {USER} readwrite --from-key !",
            f"user grant-role {USER} {USER}",
            "auth enable",
        ):
            etcdctl(bench, cluster, *command.split())
        yield cluster


def run_workload(bench: Bench, server: str, cluster: Cluster, workload: str) -> None:
    """CPU and bytes written include the work that the members do in the background after the load."""
    written, cpu = written_mib(bench.work), cluster.cpu_seconds()
    line = bench.first(cluster, workload, 1)
    cluster.await_idle()
    values = {
        workload: line["ops_s"],
        f"{workload}-p99": line["p99_ms"],
        f"{workload}-cpu": (cluster.cpu_seconds() - cpu) * 1e6 / line["ops"],
        f"{workload}-written": (written_mib(bench.work) - written) * 1024 / line["ops"],
    }
    bench.note(server, MEMBERS, **{f"tls-{name}": value for name, value in values.items()})


def small_cluster(bench: Bench, server: str, cluster: Cluster, rounds: int) -> None:
    """Memory under load and the time of a snapshot, while the cluster holds little data."""
    with MemoryCurve(cluster.anonymous_mib) as curve:
        bench.first(cluster, "put-256b", 1)
        bench.first(cluster, "get", 1)
    bench.note(server, MEMBERS, tls_memory=max(mib for _, mib in curve.points) / MEMBERS)
    bench.first(cluster, "load1m", SNAPSHOT_KEYS / 1e6 / bench.scale)
    for _ in range(rounds):
        cluster.await_idle()
        began = time.monotonic()
        etcdctl(bench, cluster, f"--user={ROOT}", "snapshot", "save", cluster.directory / "saved.db")
        bench.note(server, MEMBERS, tls_snapshot=time.monotonic() - began)


def measure(bench: Bench, rounds: int) -> None:
    """One cluster of each server stays up, and they take turns for each workload."""
    with ExitStack() as stack:
        clusters = {server: stack.enter_context(secured(bench, server)) for server in bench.programs}
        for server, cluster in clusters.items():
            small_cluster(bench, server, cluster, rounds)
            for _ in range(WARM_UP_ROUNDS):
                for workload in PRODUCTION:
                    bench.first(cluster, workload, 0.5 / bench.scale)
            cluster.await_idle()
        for turn in range(rounds):
            for workload in PRODUCTION:
                for server in bench.turns(turn):
                    run_workload(bench, server, clusters[server], workload)
