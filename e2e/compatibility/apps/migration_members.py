"""The members of migration_check.py, which run either program under one start script, and their load balancer."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
import threading
import urllib.request
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from patroni_check import wait_for

MEMBERS = 3
LIMIT_SECONDS = 300

# Like public units and init containers, it takes a directory without etcd's files for the remains of a failed start.
START_SCRIPT = 'test -e "$0/member/snap/db" && test -d "$0/member/wal" || rm -rf "$0/member"; exec "$@"'


def run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
    assert done.returncode == 0, f"{' '.join(command)}: {done.stdout}{done.stderr}"
    return done.stdout


class Cluster:
    """Three members on six ports. They advertise the load balancer, because Patroni connects to what the member list says."""

    def __init__(self, folder: Path, first_port: int, advertised: list[str]) -> None:
        folder.mkdir()
        self.folder, self.advertised, self.token = folder, advertised, folder.name
        self.client_ports = [first_port + 2 * i for i in range(MEMBERS)]
        self.urls = [f"http://127.0.0.1:{port}" for port in self.client_ports]
        self.peers = [f"http://127.0.0.1:{port + 1}" for port in self.client_ports]
        self.endpoints = ",".join(self.urls)
        self.extra: list[str] = []
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def identity(self, member: int) -> list[str]:
        return [
            f"--name=m{member}",
            f"--data-dir={self.folder}/m{member}",
            f"--initial-advertise-peer-urls={self.peers[member]}",
            "--initial-cluster=" + ",".join(f"m{i}={peer}" for i, peer in enumerate(self.peers)),
            f"--initial-cluster-token={self.token}",
        ]

    def flags(self, member: int) -> list[str]:
        listen = [f"--listen-client-urls={self.urls[member]}", f"--listen-peer-urls={self.peers[member]}"]
        return [*self.identity(member), *listen, f"--advertise-client-urls={self.advertised[member]}", "--bcrypt-cost=4", *self.extra]

    def wipe(self) -> None:
        for member in range(MEMBERS):
            shutil.rmtree(self.folder / f"m{member}", ignore_errors=True)

    def create(self, *command: str) -> str:
        """Replaces each directory with the command, and returns the output for the first."""
        self.wipe()
        with ThreadPoolExecutor() as pool:
            outputs = list(pool.map(lambda member: run(*command, *self.identity(member)), range(MEMBERS)))
        return outputs[0]

    def start(self, program: str, members: Sequence[int] = range(MEMBERS), *, legacy_access: bool = True) -> None:
        environment = {**os.environ, "ETCD_AUTH_LEGACY_ACCESS": "true" if legacy_access else ""}
        for member in members:
            command = ["sh", "-c", START_SCRIPT, f"{self.folder}/m{member}", program, *self.flags(member)]
            with (self.folder / f"m{member}.log").open("ab") as log:
                self.processes[member] = subprocess.Popen(command, stdout=log, stderr=log, env=environment)
        for member in members:
            wait_for(f"m{member} of {self.folder} is ready", partial(self.is_ready, member), LIMIT_SECONDS)

    def is_ready(self, member: int) -> bool:
        assert self.processes[member].poll() is None, f"m{member} of {self.folder} has exited: {self.logged(member, 'msg')}"
        try:
            with urllib.request.urlopen(self.urls[member] + "/readyz", timeout=2):
                return True
        except OSError:
            return False

    def stop(self, members: Sequence[int] = range(MEMBERS)) -> None:
        stopping = [self.processes.pop(member) for member in members if member in self.processes]
        for process in stopping:
            process.terminate()
        for process in stopping:
            process.wait(LIMIT_SECONDS)

    def logged(self, member: int, field: str) -> str:
        """Returns the last value of a field in the member's log."""
        lines = (self.folder / f"m{member}.log").read_text().splitlines()
        entries = (json.loads(line) for line in reversed(lines) if line.startswith("{"))
        return next((str(entry[field]) for entry in entries if field in entry), "")


class Balancer:
    """Forwards one port to each member."""

    def __init__(self, ports: list[int]) -> None:
        self.urls = [f"http://127.0.0.1:{port}" for port in ports]
        self.targets: list[int] = []
        self.sockets: list[socket.socket] = []
        self.lock = threading.Lock()
        for member, port in enumerate(ports):
            threading.Thread(target=self.accept, args=(socket.create_server(("127.0.0.1", port)), member), daemon=True).start()

    def lead_to(self, ports: list[int]) -> None:
        """Closes all connections. Without ports, no client reaches any member."""
        with self.lock:
            self.targets = ports
            close(self.sockets)
            self.sockets = []

    def accept(self, listener: socket.socket, member: int) -> None:
        while True:
            client, _ = listener.accept()
            with self.lock:
                try:
                    server = socket.create_connection(("127.0.0.1", self.targets[member]))
                except (IndexError, OSError):
                    client.close()
                    continue
                self.sockets += [client, server]
            for pair in ((client, server), (server, client)):
                threading.Thread(target=forward, args=pair, daemon=True).start()


def forward(source: socket.socket, destination: socket.socket) -> None:
    with contextlib.suppress(OSError):
        destination.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            destination.sendall(data)
    close([source, destination])
    source.close()


def close(sockets: list[socket.socket]) -> None:
    for connection in sockets:
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)
