"""PostgreSQL under Patroni, which keeps its leader in the store: a bootstrap, a switchover and a killed primary, with no acknowledged row lost.

    ENDPOINTS=HOST:PORT,... patroni_check.py FOLDER POSTGRESQL_BIN PORT     as the user that PostgreSQL is to run as; it uses six ports from PORT on

The last line is "N passed, N failed".
"""

import json
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import psycopg2
import yaml

NODES = ("pg1", "pg2", "pg3")
TTL = 20  # the least that Patroni takes


def wait_for(what: str, condition: Callable[[], Any], seconds: float = 60) -> Any:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if answer := condition():
            return answer
        time.sleep(0.1)
    raise TimeoutError(f"{what}: not within {seconds} s")


class Node:
    """One PostgreSQL with its Patroni."""

    def __init__(self, number: int, endpoints: list[str], folder: Path, binaries: str, first_port: int) -> None:
        self.name = NODES[number]
        self.port = first_port + 2 * number
        self.rest = f"http://127.0.0.1:{self.port + 1}"
        self.config = folder / f"{self.name}.yml"
        self.log = folder / f"{self.name}.log"
        self.process: subprocess.Popen[bytes] | None = None
        login = {"username": "postgres", "password": "secret"}
        self.config.write_text(
            yaml.safe_dump(
                {
                    "scope": "app",
                    "name": self.name,
                    "restapi": {"listen": f"127.0.0.1:{self.port + 1}", "connect_address": f"127.0.0.1:{self.port + 1}"},
                    "etcd3": {"hosts": endpoints},
                    "bootstrap": {
                        "dcs": {"ttl": TTL, "loop_wait": 1, "retry_timeout": 3, "synchronous_mode": True},
                        "initdb": [{"encoding": "UTF8"}, "data-checksums"],
                    },
                    "postgresql": {
                        "listen": f"127.0.0.1:{self.port}",
                        "connect_address": f"127.0.0.1:{self.port}",
                        "data_dir": str(folder / self.name),
                        "bin_dir": binaries,
                        # An asynchronous standby can be ahead of the synchronous one that is promoted, and must then be rewound.
                        "use_pg_rewind": True,
                        "pgpass": str(folder / f"{self.name}.pgpass"),
                        "authentication": {"superuser": login, "replication": {"username": "replicator", "password": "secret"}},
                        "parameters": {"unix_socket_directories": str(folder), "fsync": "off", "shared_buffers": "16MB"},
                        "pg_hba": ["host all all 127.0.0.1/32 md5", "host replication replicator 127.0.0.1/32 md5", "local all all trust"],
                    },
                }
            )
        )

    def start(self, as_user: Sequence[str] = ()) -> None:
        with self.log.open("ab") as log:
            command = [*as_user, str(Path(sys.executable).with_name("patroni")), str(self.config)]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)

    def kill(self) -> None:
        """Kills Patroni and all PostgreSQL processes at once, like a power failure."""
        assert self.process is not None
        postmaster = int((self.config.with_name(self.name) / "postmaster.pid").read_text().split("\n", 1)[0])
        children = subprocess.run(["ps", "-o", "pid=", "--ppid", str(postmaster)], capture_output=True, text=True, check=True)
        for pid in (self.process.pid, postmaster, *map(int, children.stdout.split())):
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        self.process.wait()

    def stop(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.kill()

    def is_primary(self) -> bool:
        try:
            with urllib.request.urlopen(f"{self.rest}/primary", timeout=2) as answer:
                return bool(answer.status == 200)
        except (urllib.error.URLError, OSError):
            return False

    def members(self) -> dict[str, str]:
        """Returns the role of each running member by name, as this node sees the cluster."""
        try:
            with urllib.request.urlopen(f"{self.rest}/cluster", timeout=2) as answer:
                return {m["name"]: m["role"] for m in json.load(answer)["members"] if m["state"] in ("running", "streaming")}
        except (urllib.error.URLError, OSError):
            return {}


class Writer(threading.Thread):
    """An application that inserts rows at the current primary and records the acknowledged ones."""

    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(daemon=True)
        self.nodes = nodes
        self.acknowledged: list[int] = []
        self.ended = threading.Event()

    def run(self) -> None:
        row, hosts, ports = 0, ",".join("127.0.0.1" for _ in self.nodes), ",".join(str(n.port) for n in self.nodes)
        connection = None
        while not self.ended.is_set():
            row += 1
            try:
                if connection is None:
                    connection = psycopg2.connect(
                        host=hosts, port=ports, user="postgres", password="secret", dbname="postgres",
                        target_session_attrs="read-write", connect_timeout=2,
                    )  # fmt: skip
                    connection.autocommit = True
                connection.cursor().execute("INSERT INTO orders VALUES (%s)", (row,))
                self.acknowledged.append(row)
                self.ended.wait(0.01)
            except psycopg2.Error:
                if connection is not None:
                    connection.close()
                connection = None
                self.ended.wait(0.1)

    def goes_on(self) -> bool:
        """Whether three more rows were acknowledged."""
        before = len(self.acknowledged)
        return bool(wait_for("the application writes", lambda: len(self.acknowledged) > before + 2))


def query(node: Node, statement: str) -> list[Any]:
    connection = psycopg2.connect(host="127.0.0.1", port=node.port, user="postgres", password="secret", dbname="postgres")
    connection.autocommit = True
    try:
        cursor = connection.cursor()
        cursor.execute(statement)
        return [row[0] for row in cursor.fetchall()] if cursor.description else []
    finally:
        connection.close()


def main() -> int:
    endpoints, folder, binaries = os.environ["ENDPOINTS"].split(","), Path(sys.argv[1]), sys.argv[2]
    nodes = [Node(i, endpoints, folder, binaries, int(sys.argv[3])) for i in range(len(NODES))]
    writer = Writer(nodes)
    passed = failed = 0

    def primary() -> Node | None:
        return next((n for n in nodes if n.is_primary()), None)

    def complete() -> bool:
        leader = primary()
        roles = sorted(leader.members().values()) if leader else []
        return len(roles) == len(nodes) and "leader" in roles and "sync_standby" in roles

    def bootstrap() -> None:
        for node in nodes:
            node.start()
        wait_for("three nodes, one of them primary", complete, 120)
        query(wait_for("a primary", primary), "CREATE TABLE orders (id int PRIMARY KEY)")
        writer.start()
        writer.goes_on()

    def switchover() -> None:
        old = wait_for("a primary", primary)
        control = [str(Path(sys.executable).with_name("patronictl")), "-c", str(old.config), "switchover", "--force", "--leader", old.name]
        subprocess.run([*control, "app"], check=True, timeout=60)
        new = wait_for("another primary", lambda: (n := primary()) and n is not old and n)
        print(f"the primary moved from {old.name} to {new.name}")
        writer.goes_on()
        wait_for("the old primary follows", complete, 90)

    def killed_primary() -> None:
        old, begin = wait_for("a primary", primary), time.monotonic()
        old.kill()
        new = wait_for("another primary", primary, TTL + 40)
        print(f"{old.name} killed, {new.name} took over after {time.monotonic() - begin:.1f} s (TTL {TTL} s)")
        writer.goes_on()
        old.start()
        wait_for("the killed node follows", complete, 90)

    def nothing_lost() -> None:
        writer.ended.set()
        writer.join(30)
        found = set(query(wait_for("a primary", primary), "SELECT id FROM orders"))
        lost = [row for row in writer.acknowledged if row not in found]
        assert not lost, f"{len(lost)} of {len(writer.acknowledged)} acknowledged rows are lost: {lost[:10]}"
        print(f"{len(writer.acknowledged)} acknowledged rows, all there")

    try:
        for step in (bootstrap, switchover, killed_primary, nothing_lost):
            begin = time.monotonic()
            try:
                step()
                passed += 1
                print(f"ok   {step.__name__}, {time.monotonic() - begin:.1f} s", flush=True)
            except (AssertionError, TimeoutError, OSError, psycopg2.Error, subprocess.SubprocessError) as problem:
                failed += 1
                print(f"FAIL {step.__name__}: {problem}", flush=True)
                for node in nodes:
                    print(f"--- {node.name}", *node.log.read_text(errors="replace").splitlines()[-20:], sep="\n")
                break
    finally:
        writer.ended.set()
        for node in nodes:
            node.stop()
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
