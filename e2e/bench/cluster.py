"""Members of one program on loopback, and what their processes use."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

START_SECONDS_MAX = 300
STOP_SECONDS_MAX = 15
QUOTA = f"--quota-backend-bytes={32 << 30}"
TICKS = os.sysconf("SC_CLK_TCK")
# Below the ports that Linux gives to outgoing connections.
PORTS = range(20_000, 32_000, 40)


class BenchError(Exception):
    """Something that the measurement needs did not happen; the text says what."""


@dataclass(frozen=True)
class Started:
    """How long all members took until they were healthy, and their processor time until then."""

    seconds: float
    cpu_seconds: float


def free_base() -> int:
    """The first port of a block in which nothing listens."""
    for base in PORTS:
        try:
            for port in range(base, base + 30):
                with socket.socket() as tried:
                    tried.bind(("127.0.0.1", port))
        except OSError:
            continue
        return base
    raise BenchError(f"no free ports between {PORTS.start} and {PORTS.stop}")


def healthy(port: int) -> bool:
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/health", timeout=5) as answer:
            return b'"true"' in answer.read()
    except (urllib.error.URLError, OSError):
        return False


def ready(port: int) -> bool:
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=5):
            return True
    except OSError:
        return False


class Cluster:
    """One or more members; a context that ends them and deletes their data."""

    def __init__(self, program: Path, directory: Path, members: int) -> None:
        self.program = program
        self.directory = directory
        self.base = 0
        self.members = members
        self.flags: dict[str, str] = {}
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop(kill=True)
        shutil.rmtree(self.directory, ignore_errors=True)

    @property
    def endpoints(self) -> str:
        return ",".join(f"127.0.0.1:{self.base + 10 * i}" for i in range(self.members))

    def start(self) -> Started:
        """Starts all members, on the data that they have."""
        self.directory.mkdir(parents=True, exist_ok=True)
        self.base = self.base or free_base()  # only now: clusters that were made together would get the same
        began = time.monotonic()
        self.processes = [self._member(i) for i in range(self.members)]
        for i, process in enumerate(self.processes):
            while not healthy(self.base + 10 * i):
                if process.poll() is not None or time.monotonic() - began > START_SECONDS_MAX:
                    raise BenchError(f"{self.program} does not serve: {self._log(i).read_text()[-1000:]}")
                time.sleep(0.005)
        return Started(time.monotonic() - began, self.cpu_seconds())

    def await_ready(self) -> None:
        """Until /readyz of all members is true."""
        began = time.monotonic()
        while not all(ready(self.base + 10 * i) for i in range(self.members)):
            if time.monotonic() - began > START_SECONDS_MAX:
                raise BenchError(f"{self.program} is not ready: {self._log(0).read_text()[-1000:]}")
            time.sleep(0.25)

    def _log(self, i: int) -> Path:
        return self.directory / f"m{i}.log"

    def _member(self, i: int) -> subprocess.Popen[bytes]:
        client = f"http://127.0.0.1:{self.base + 10 * i}"
        peers = [f"http://127.0.0.1:{self.base + 10 * m + 1}" for m in range(self.members)]
        flags = {
            "name": f"m{i}",
            "data-dir": self.directory / f"m{i}",
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": peers[i],
            "initial-advertise-peer-urls": peers[i],
            "initial-cluster": ",".join(f"m{m}={url}" for m, url in enumerate(peers)),
            "log-level": "warn",
            **self.flags,
        }
        with self._log(i).open("ab") as log:
            return subprocess.Popen(
                [self.program, QUOTA, *(f"--{name}={value}" for name, value in flags.items())],
                stdout=log,
                stderr=subprocess.STDOUT,
            )

    def stop(self, *, kill: bool = False) -> None:
        """Ends the members that this object started."""
        for process in self.processes:
            if kill:
                process.kill()
            else:
                process.terminate()
        for process in self.processes:
            try:
                process.wait(STOP_SECONDS_MAX)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.processes = []

    def cpu_seconds(self) -> float:
        """Processor time of all members so far."""
        total = 0
        for process in self.processes:
            fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
            total += int(fields[11]) + int(fields[12])
        return total / TICKS

    def disk_mib(self) -> float:
        """Blocks that the files of all members take."""
        said = subprocess.run(["du", "-sk", self.directory], capture_output=True, text=True, check=False)
        return int(said.stdout.split()[0]) / 1024

    def anonymous_mib(self) -> float:
        """Memory of all members that is no file's."""
        return self._mib("RssAnon:")

    def resident_mib(self) -> float:
        """Memory of all members, with the program and other mapped files."""
        return self._mib("VmRSS:")

    def _mib(self, name: str) -> float:
        kib = 0
        for process in self.processes:
            for line in Path(f"/proc/{process.pid}/status").read_text().splitlines():
                if line.startswith(name):
                    kib += int(line.split()[1])
        return kib / 1024


class MemoryCurve:
    """Notes the memory of a cluster four times a second, while it is entered."""

    INTERVAL = 0.25

    def __init__(self, measure: Callable[[], float]) -> None:
        self.points: list[tuple[float, float]] = []
        self._measure = measure
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def _run(self) -> None:
        began = time.monotonic()
        while True:
            self.points.append((round(time.monotonic() - began, 2), round(self._measure(), 1)))
            if self._ended.wait(self.INTERVAL):
                return

    def __enter__(self) -> MemoryCurve:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()
