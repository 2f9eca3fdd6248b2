"""A cluster of e2e/cluster, and the CPU, memory and disk that its members use."""

from __future__ import annotations

import os
import shutil
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

START_SECONDS_MAX = 300
IDLE_SECONDS_MAX = 120
IDLE_SAMPLE_SECONDS = 0.3
QUOTA = f"--quota-backend-bytes={32 << 30}"
TICKS = os.sysconf("SC_CLK_TCK")
COMMAND = Path(__file__).resolve().parents[1] / "cluster"


class BenchError(Exception):
    """Something that the measurement needs did not happen; the text says what."""


@dataclass(frozen=True)
class Started:
    """How long all members took until they were healthy, and their processor time until then."""

    seconds: float
    cpu_seconds: float


def ready(endpoint: str) -> bool:
    try:
        with urllib.request.urlopen(f"http://{endpoint}/readyz", timeout=5):
            return True
    except OSError:
        return False


class Cluster:
    """One or more members; a context that ends them and deletes their data."""

    def __init__(self, program: Path, directory: Path, members: int, tls: Path | None = None) -> None:
        self.tls = tls
        self.program = program
        self.directory = directory
        self.endpoints = ""
        self.members = members
        self.flags: dict[str, str] = {}
        self.pids: list[int] = []

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        if self.endpoints:
            self.kill()
            self._call("stop", self.directory)
        shutil.rmtree(self.directory, ignore_errors=True)

    def _call(self, *arguments: str | Path) -> str:
        variables = os.environ | {"TLS": str(self.tls or "")}
        done = subprocess.run([COMMAND, *arguments], env=variables, capture_output=True, text=True, check=False)
        if done.returncode:
            raise BenchError(f"{self.program}: {done.stderr.strip()[-1000:]}")
        return done.stdout.strip()

    def start(self) -> Started:
        """Starts all members, on the data that they have."""
        if self.endpoints:
            self._call("restart", self.directory)
        else:
            flags = (f"--{name}={value}" for name, value in self.flags.items())
            self.endpoints = self._call("start", self.program, self.directory, str(self.members), "0", QUOTA, *flags)
        self.pids = [int(pid) for pid in (self.directory / "pids").read_text().split()]
        cpu_seconds = self.cpu_seconds()
        # The command's own figure leaves out the time that the command takes to start.
        return Started(float(self._call("members", self.directory).split()[-1]), cpu_seconds)

    def await_ready(self) -> None:
        """Until /readyz of all members is true."""
        began = time.monotonic()
        while not all(map(ready, self.endpoints.split(","))):
            if time.monotonic() - began > START_SECONDS_MAX:
                raise BenchError(f"{self.program} is not ready: {(self.directory / 'm0.log').read_text()[-1000:]}")
            time.sleep(0.25)

    def kill(self) -> None:
        """Sends SIGKILL to all members, which keep their data and ports."""
        self._call("kill", self.directory)
        self.pids = []

    def cpu_seconds(self) -> float:
        """Processor time of all members so far."""
        total = 0
        for pid in self.pids:
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            total += int(fields[11]) + int(fields[12])
        return total / TICKS

    def await_idle(self) -> None:
        """Waits for the work that a load leaves behind, such as checkpoints, until the members use less than a tenth of a core."""
        deadline = time.monotonic() + IDLE_SECONDS_MAX
        while time.monotonic() < deadline:
            before = self.cpu_seconds()
            time.sleep(IDLE_SAMPLE_SECONDS)
            if self.cpu_seconds() - before < IDLE_SAMPLE_SECONDS / 10:
                return
        raise BenchError(f"{self.program} is still busy {IDLE_SECONDS_MAX} s after a load")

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
        for pid in self.pids:
            for line in Path(f"/proc/{pid}/status").read_text().splitlines():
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
