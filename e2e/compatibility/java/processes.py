"""Child processes with log files, reserved ports, and waiting."""

import http.client
import os
import subprocess
import time
import urllib.request
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

CLUSTER = Path(__file__).resolve().parents[2] / "cluster"
WAIT_SECONDS = 300
PORTS = 16


def until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"not true after {WAIT_SECONDS} s: {what}")
        time.sleep(0.2)


def fetch(url: str, body: bytes | None = None) -> str | None:
    """Returns the response, or None if the request fails."""
    request = urllib.request.Request(url, body, {} if body is None else {"Content-Type": "application/json"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return str(response.read().decode())
    except (OSError, http.client.HTTPException):
        return None


@dataclass(frozen=True)
class Child:
    process: subprocess.Popen[bytes]
    log: Path

    def last_line(self, prefix: str) -> str:
        lines = [line for line in self.log.read_text().splitlines() if line.startswith(prefix)]
        return lines[-1] if lines else ""


class Processes:
    """A context that kills its processes on exit, and prints their logs after a failure."""

    def __init__(self, directory: Path) -> None:
        directory.mkdir()
        self.directory = directory
        self.children: list[Child] = []
        first = int(subprocess.check_output([CLUSTER, "ports", directory / "ports", str(PORTS)]))
        self.ports = iter(range(first, first + PORTS))

    def port(self) -> int:
        return next(self.ports)

    def start(self, name: str, command: Sequence[str | Path], variables: dict[str, str]) -> Child:
        log = self.directory / f"{name}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(command, env=os.environ | variables, stdout=output, stderr=subprocess.STDOUT)
        self.children.append(Child(process, log))
        return self.children[-1]

    def __enter__(self) -> Processes:
        return self

    def __exit__(self, failure: type[BaseException] | None, *details: object) -> None:
        for child in self.children:
            child.process.kill()
            child.process.wait()
            if failure:
                print(f"--- {child.log}", *child.log.read_text().splitlines()[-40:], sep="\n")
        subprocess.run([CLUSTER, "stop", self.directory / "ports"], check=True)
