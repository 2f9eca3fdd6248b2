"""Patroni and a client with a password go from an older etcd through each method of docs/migration.md, and back.

    migration_check.py FOLDER POSTGRESQL_BIN PORT KVORUM ETCD_BIN [COMMAND...]

It uses 17 ports from PORT on. COMMAND runs Patroni as another user. METHODS in the environment selects some methods.
Patroni is never restarted. The last line is "N passed, N failed".
"""

import contextlib
import json
import os
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

import psycopg2
import yaml
from migration_members import MEMBERS, Balancer, Cluster, run
from patroni_check import Node, query, wait_for

RESTARTS = 3
OLD_TERM = 8  # above what the first elections of a new cluster reach
LIMIT_SECONDS = 120
ROOT = "--user=root:root"
TIMEOUTS = ("--command-timeout=30s", "--dial-timeout=30s")


class Migration:
    """The applications, the etcd that they begin on, and a second set of machines."""

    def __init__(self, folder: Path, binaries: str, port: int, kvorum: str, etcd_bin: Path) -> None:
        self.folder, self.kvorum = folder, kvorum
        self.etcd, self.etcdctl, self.etcdutl = (str(etcd_bin / name) for name in ("etcd", "etcdctl", "etcdutl"))
        self.balancer = Balancer([port + 2 + i for i in range(MEMBERS)])
        self.old = Cluster(folder / "old", port + 5, self.balancer.urls)
        self.new = Cluster(folder / "new", port + 11, self.balancer.urls)
        self.node = Node(0, [url.removeprefix("http://") for url in self.balancer.urls], folder / "patroni", binaries, port)
        self.mirror: subprocess.Popen[bytes] | None = None
        self.count = 0
        self.password = folder / "password"
        self.password.write_text("root")

    def begin(self, as_user: list[str]) -> None:
        self.old.start(self.etcd, legacy_access=False)
        self.balancer.lead_to(self.old.client_ports)
        for name in ("root", "patroni", "app"):
            self.ctl(self.old, "user", "add", f"{name}:{name}")
            self.ctl(self.old, "role", "add", name)
            self.ctl(self.old, "user", "grant-role", name, name)
        self.ctl(self.old, "role", "grant-permission", "patroni", "--prefix", "readwrite", "/service/")
        self.ctl(self.old, "role", "grant-permission", "app", "--prefix", "readwrite", "app/")
        self.ctl(self.old, "auth", "enable")
        config = yaml.safe_load(self.node.config.read_text())
        config["etcd3"].update(username="patroni", password="patroni")
        config["bootstrap"]["dcs"] = {"ttl": 60, "loop_wait": 1, "retry_timeout": 25}
        self.node.config.write_text(yaml.safe_dump(config))
        self.node.start(as_user)
        wait_for("a primary", self.node.is_primary, LIMIT_SECONDS)
        query(self.node, "CREATE TABLE orders (id int PRIMARY KEY)")
        self.app("put", "app/count", "0")
        self.works()
        report = run(self.kvorum, "rehearse", "--endpoints", self.old.endpoints, ROOT, *TIMEOUTS)
        assert "--auth-legacy-access" in report, f"the rehearsal does not name the option that Patroni needs:\n{report}"

    def ctl(self, cluster: Cluster, *arguments: str) -> str:
        return run(self.etcdctl, "--endpoints", cluster.urls[0], ROOT, *TIMEOUTS, *arguments)

    def status(self, cluster: Cluster) -> Any:
        return json.loads(self.ctl(cluster, "endpoint", "status", "-w", "json"))[0]["Status"]

    def app(self, *arguments: str) -> str:
        endpoints = ",".join(self.balancer.urls)
        return run(self.etcdctl, "--endpoints", endpoints, "--user=app:app", *TIMEOUTS, *arguments)

    def patroni(self, path: str, patch: dict[str, int] | None = None) -> Any:
        body, method = (json.dumps(patch).encode(), "PATCH") if patch else (None, "GET")
        try:
            with urllib.request.urlopen(urllib.request.Request(self.node.rest + path, body, method=method), timeout=30) as response:
                return json.load(response)
        except OSError:
            return {}

    def works(self) -> None:
        """A primary outlives its store for a while, so Patroni must also write to the store and act on what it reads there."""
        found = self.app("get", "app/count", "--print-value-only").strip()
        assert found == str(self.count), f"the client has written {self.count}, but reads {found!r}"
        self.count += 1
        self.app("put", "app/count", str(self.count))
        mark = time.time_ns()
        wait_for("Patroni writes to the store", lambda: self.patroni("/config", {"mark": mark}), LIMIT_SECONDS)
        applied = self.node.config.with_name(self.node.name) / "patroni.dynamic.json"
        wait_for("Patroni applies the change", lambda: str(mark) in applied.read_text(), LIMIT_SECONDS)
        wait_for("a primary", self.node.is_primary, LIMIT_SECONDS)
        query(self.node, f"INSERT INTO orders VALUES ({mark % 2**31})")

    def survives_restarts(self, cluster: Cluster, rolling: bool = False) -> None:
        self.works()
        started = query(self.node, "SELECT pg_postmaster_start_time()")
        for _ in range(RESTARTS):
            for members in [[i] for i in range(MEMBERS)] if rolling else [list(range(MEMBERS))]:
                cluster.stop(members)
                cluster.start(self.kvorum, members)
            self.works()
        if rolling:
            assert query(self.node, "SELECT pg_postmaster_start_time()") == started, "a rolling restart has demoted the primary"

    def raise_term(self, term: int) -> None:
        for _ in range(term):
            status = self.status(self.old)
            if status["raftTerm"] >= term:
                break
            members = json.loads(self.ctl(self.old, "member", "list", "-w", "json"))["members"]
            follower = next(member["ID"] for member in members if member["ID"] != status["leader"])
            run(self.etcdctl, "--endpoints", self.old.endpoints, ROOT, *TIMEOUTS, "move-leader", f"{follower:x}")
        self.works()

    def save(self, cluster: Cluster) -> str:
        snapshot = str(self.folder / "snapshot.db")
        self.ctl(cluster, "snapshot", "save", snapshot)
        return snapshot

    def move(self, source: Cluster, target: Cluster, program: str, *restore: str) -> None:
        """Stops the writers, and moves a snapshot with this command to new directories."""
        self.balancer.lead_to([])
        snapshot = self.save(source)
        source.stop()
        target.create(*restore, snapshot)
        target.start(program)
        self.balancer.lead_to(target.client_ports)

    def back_to_etcd(self, source: Cluster) -> None:
        self.old.token += "+"
        self.move(source, self.old, self.etcd, self.etcdutl, "snapshot", "restore")
        self.works()

    def mirror_command(self, source: Cluster, destination: Cluster, *flags: str) -> list[str]:
        command = [self.kvorum, "mirror", *flags]
        for side, cluster in (("source", source), ("destination", destination)):
            command += [f"--{side}", cluster.endpoints, f"--{side}-user=root", f"--{side}-password-file={self.password}"]
        return command

    def start_mirror(self, command: list[str]) -> None:
        with (self.folder / "mirror.log").open("ab") as log:
            self.mirror = subprocess.Popen(command, stdout=log, stderr=log)

    def finish_mirror(self, command: list[str]) -> None:
        assert self.mirror is not None and self.mirror.poll() is None, "the mirror has ended"
        self.balancer.lead_to([])
        self.mirror.terminate()
        self.mirror.wait(LIMIT_SECONDS)
        run(*command, "--until-caught-up")

    def in_place(self) -> None:
        self.old.stop()
        self.old.start(self.kvorum)
        self.survives_restarts(self.old, rolling=True)
        self.back_to_etcd(self.old)

    def undo(self) -> None:
        count = self.count
        self.old.stop()
        self.old.start(self.kvorum)
        self.survives_restarts(self.old)
        term = self.status(self.old)["raftTerm"]
        self.old.stop()
        for member in range(MEMBERS):
            run("sh", "-c", self.old.logged(member, "command"))
        self.old.start(self.etcd)
        self.count = count
        self.raise_term(term)

    def from_snapshot(self, *restore: str) -> None:
        """The same flags give the same cluster id, under which the Raft term must not fall."""
        self.raise_term(OLD_TERM)
        self.move(self.old, self.old, self.kvorum, *restore)
        self.survives_restarts(self.old)
        self.back_to_etcd(self.old)

    def restored(self) -> None:
        self.from_snapshot(self.etcdutl, "snapshot", "restore")

    def imported(self) -> None:
        self.from_snapshot(self.kvorum, "import")

    def mirrored(self) -> None:
        imported = self.new.create(self.kvorum, "import", "-w", "json", self.save(self.old))
        self.new.start(self.kvorum)
        mirror = self.mirror_command(self.old, self.new, "--from-revision", str(json.loads(imported)["revision"]))
        self.start_mirror(mirror)
        self.works()
        value = ("get", "app/count")
        wait_for("the mirror catches up", lambda: self.ctl(self.new, *value) == self.ctl(self.old, *value), LIMIT_SECONDS)
        self.finish_mirror(mirror)
        self.balancer.lead_to(self.new.client_ports)
        self.ctl(self.new, "del", "kvorum.io/mirror")
        self.old.stop()
        self.survives_restarts(self.new)
        self.back_to_etcd(self.new)

    def standby(self) -> None:
        self.new.token += "+"
        self.new.wipe()
        self.new.extra = ["--standby-of", self.old.endpoints, "--standby-user=root", f"--standby-password-file={self.password}"]
        self.new.start(self.kvorum)
        connect = ("--endpoints", self.new.endpoints, ROOT, *TIMEOUTS)
        wait_for("the standby follows", lambda: "following" in run(self.kvorum, "standby", *connect), LIMIT_SECONDS)
        mirror = self.mirror_command(self.new, self.old, "--exact")
        self.start_mirror(mirror)
        self.balancer.lead_to(self.new.client_ports)
        run(self.kvorum, "promote", *connect)
        self.survives_restarts(self.new)
        self.finish_mirror(mirror)
        self.balancer.lead_to(self.old.client_ports)
        self.new.stop()
        self.new.extra = []
        self.works()

    def end(self) -> None:
        if self.mirror is not None:
            self.mirror.kill()
        with contextlib.suppress(FileNotFoundError):  # PostgreSQL has stopped, but Patroni still waits for the store.
            self.node.stop()
        if self.node.process is not None:
            self.node.process.kill()
        self.old.stop()
        self.new.stop()


def main() -> int:
    migration = Migration(Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]), sys.argv[4], Path(sys.argv[5]))
    steps: dict[str, Callable[[], None]] = {"begin": lambda: migration.begin(sys.argv[6:])}
    for method in os.environ.get("METHODS", "in_place undo imported restored mirrored standby").split():
        steps[method] = getattr(migration, method)
    passed = failed = 0
    try:
        for name, step in steps.items():
            begin = time.monotonic()
            try:
                step()
                passed += 1
                print(f"ok   {name}, {time.monotonic() - begin:.1f} s", flush=True)
            except (AssertionError, TimeoutError, OSError, psycopg2.Error, subprocess.SubprocessError) as problem:
                failed += 1
                print(f"FAIL {name}: {problem}", flush=True)
                if migration.node.log.exists():
                    print(*migration.node.log.read_text(errors="replace").splitlines()[-20:], sep="\n")
                break
    finally:
        migration.end()
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
