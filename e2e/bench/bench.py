"""What the parts of a measurement share."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from cluster import BenchError, Cluster
from results import Figure

COMMAND_SECONDS_MAX = 900
PACED_SECONDS_MAX = 7200


def without_errors(line: dict[str, Any], server: object) -> dict[str, Any]:
    """A line of peerbench. Operations that fail are quick, so their rate says nothing."""
    if line["errors"]:
        raise BenchError(f"{line['errors']} operations of {line['workload']} failed on {server}")
    return line


@dataclass
class Bench:
    """The servers, where results go, and what was measured so far."""

    programs: dict[str, Path]
    tools: Path
    work: Path
    keys: int
    scale: float
    figures: list[Figure] = field(default_factory=list)
    curves: dict[str, list[tuple[float, float]]] = field(default_factory=dict)
    clusters: int = 0

    def cluster(self, server: str, members: int, tls: Path | None = None) -> Cluster:
        self.clusters += 1
        return Cluster(self.programs[server], self.work / f"{self.clusters}-{server}", members, tls)

    def turns(self, turn: int) -> list[str]:
        """The servers, each time another one first."""
        names = list(self.programs)
        return names[turn % len(names) :] + names[: turn % len(names)]

    def note(self, server: str, members: int, **values: float) -> None:
        self.figures += [Figure(name.replace("_", "-"), members, server, value) for name, value in values.items()]

    def run(self, *command: str | Path, **variables: str) -> str:
        done = subprocess.run(
            command, env=os.environ | variables, capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX, check=False
        )
        if done.returncode:
            raise BenchError(f"{Path(command[0]).name} failed: {(done.stderr or done.stdout).strip()[-1000:]}")
        return done.stdout

    def first(self, cluster: Cluster, workload: str, scale: float) -> dict[str, float]:
        """The first operations of a kind: nothing is run before them."""
        arguments = ("run", "-endpoints", cluster.endpoints, "-workload", workload, "-warmup", "0", "-scale", str(scale * self.scale))
        options = (f"-max-secs={COMMAND_SECONDS_MAX}", f"-tls={cluster.tls or ''}")
        line = json.loads(self.run(self.tools / "peerbench", *arguments, *options))
        return without_errors(line, cluster.program)

    def load(self, cluster: Cluster, keys: int) -> float:
        """Writes new keys at full speed; keys a second."""
        arguments = ("run", "-endpoints", cluster.endpoints, "-workload", "load1m", "-scale", str(keys / 1e6))
        line = json.loads(self.run(self.tools / "peerbench", *arguments))
        return float(without_errors(line, cluster.program)["ops_s"])

    @contextmanager
    def paced(self, cluster: Cluster, server: str, work: str) -> Iterator[None]:
        """A hundred puts a second meanwhile, which feel each pause; notes the longest."""
        arguments = ("-endpoints", cluster.endpoints, "-rate", "100", "-seconds", str(PACED_SECONDS_MAX))
        pace = subprocess.Popen([self.tools / "pace", *arguments], stdout=subprocess.PIPE, text=True)
        try:
            yield
        finally:
            pace.send_signal(signal.SIGTERM)
            said, _ = pace.communicate(timeout=COMMAND_SECONDS_MAX)
        line = json.loads(said)
        if line["failed"]:
            raise BenchError(f"{line['failed']} paced puts to {server} failed")
        self.note(server, cluster.members, **{work: line["max_ms"]})
