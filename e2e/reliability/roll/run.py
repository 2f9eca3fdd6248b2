"""Rolls three members from one build of Kvorum to another and back, under load.

run.py FROM TO   (programs: .../kvorum/bin/kvorum)

FROM reports etcd 3.6, and TO reports etcd 3.7. The checks: the cluster version rises
when the last member is upgraded, and falls for a downgrade; no acknowledged write is lost; members of
both builds hold the same content. When FROM is 3.7 too, as the JVM build beside the native one, no version changes.
"""

import base64
import http.client
import json
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

HOST = "127.0.0.1"
CLUSTER = Path(__file__).resolve().parents[2] / "cluster"
WRITERS = 4
SECONDS = 120
REFUSED = (OSError, http.client.HTTPException, urllib.error.HTTPError, ValueError)


def call(port: int, path: str, request: dict[str, Any] | None = None) -> dict[str, Any]:
    """One call of the JSON gateway; a GET without a request."""
    data = None if request is None else json.dumps(request).encode()
    with urllib.request.urlopen(f"http://{HOST}:{port}{path}", data, timeout=10) as answer:
        body: dict[str, Any] = json.loads(answer.read())
        return body


def until(what: str, check: Callable[[], bool]) -> None:
    """Waits until a condition holds, or fails."""
    end = time.monotonic() + SECONDS
    while True:
        try:
            if check():
                return
        except REFUSED:
            pass
        if time.monotonic() > end:
            raise SystemExit(f"roll: not within {SECONDS} s: {what}")
        time.sleep(0.1)


class Members:
    """Three members; each can be run by another program."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.ports: list[int] = []

    def start(self, program: str) -> None:
        """Starts all, and waits until they are ready."""
        endpoints = cluster_command("start", program, self.directory, "3", "0", "--log-level=info")
        self.ports = [int(endpoint.rpartition(":")[2]) for endpoint in endpoints.split(",")]
        until("the cluster is there", lambda: all(ready(port) for port in self.ports))

    def replace(self, program: str, which: int) -> None:
        """Restarts one member with another program."""
        cluster_command("restart", self.directory, f"m{which}", program)
        until(f"m{which} is ready", lambda: ready(self.ports[which]))


def cluster_command(*arguments: str | Path) -> str:
    """Calls e2e/cluster, which prints its own errors."""
    done = subprocess.run([CLUSTER, *arguments], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"roll: `cluster {arguments[0]}` failed")
    return done.stdout.strip()


def ready(port: int) -> bool:
    """Whether a member is ready."""
    with urllib.request.urlopen(f"http://{HOST}:{port}/readyz", timeout=5) as answer:
        return bool(answer.status == http.client.OK)


class Load:
    """Writers that each increment their own key, at any member that responds."""

    def __init__(self, ports: list[int]) -> None:
        self.ports = ports
        self.stopped = threading.Event()
        self.acknowledged = [0] * WRITERS
        self.threads = [
            threading.Thread(target=self.write, args=(i,), daemon=True) for i in range(WRITERS)
        ]
        for thread in self.threads:
            thread.start()

    def write(self, writer: int) -> None:
        """Writes the next number until one member has acknowledged it."""
        number = 1
        turn = writer
        while not self.stopped.is_set():
            try:
                put = {"key": coded(f"w{writer}"), "value": coded(str(number))}
                call(self.ports[turn % len(self.ports)], "/v3/kv/put", put)
                self.acknowledged[writer] = number
                number += 1
            except REFUSED:
                turn += 1
            time.sleep(0.01)  # The pause leaves CPU time for the member that is starting.

    def check(self) -> int:
        """Stops the writers, checks that every member has the acknowledged writes, and returns their number."""
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        for port in self.ports:
            for writer, number in enumerate(self.acknowledged):
                found = call(port, "/v3/kv/range", {"key": coded(f"w{writer}")})["kvs"][0]["value"]
                if int(base64.b64decode(found)) < number:
                    raise SystemExit(f"roll: port {port} lost write {number} of writer {writer}")
        return sum(self.acknowledged)


def coded(text: str) -> str:
    """Encodes text in base64 for the gateway."""
    return base64.b64encode(text.encode()).decode()


def expect(ports: list[int], cluster: str, servers: list[str]) -> None:
    """Checks the versions that all members report, and that they stay the same for a while."""

    def said() -> bool:
        answers = [call(port, "/version") for port in ports]
        return [a["etcdcluster"] for a in answers] == [cluster] * len(answers) and [
            a["etcdserver"].rsplit(".", 1)[0] for a in answers
        ] == servers

    until(f"cluster version {cluster} of members {servers}", said)
    time.sleep(1.5)
    if not said():
        raise SystemExit(f"roll: the cluster version {cluster} of members {servers} did not last")
    print(f"members {' '.join(servers)}: cluster version {cluster}", flush=True)


def same_content(ports: list[int]) -> None:
    """Compares the hashes of all members at one revision."""
    revision = call(ports[0], "/v3/kv/range", {"key": coded("w0")})["header"]["revision"]

    def equal() -> bool:
        request = {"revision": revision}
        return len({call(p, "/v3/maintenance/hashkv", request)["hash"] for p in ports}) == 1

    until("all members have the same content", equal)


def roll(older: str, newer: str, members: Members) -> int:
    """Upgrades and then rolls back. Returns the number of acknowledged writes."""
    members.start(older)
    ports = members.ports
    was = call(ports[0], "/version")["etcdserver"].rsplit(".", 1)[0]
    said = [was] * 3
    expect(ports, f"{was}.0", said)
    load = Load(ports)
    for which in range(3):
        members.replace(newer, which)
        said[which] = "3.7"
        expect(ports, "3.7.0" if which == 2 else f"{was}.0", said)
        same_content(ports)
    if was != "3.7":
        call(ports[1], "/v3/maintenance/downgrade", {"action": "ENABLE", "version": was})
    expect(ports, f"{was}.0", said)
    for which in range(3):
        members.replace(older, which)
        said[which] = was
        expect(ports, f"{was}.0", said)
        same_content(ports)
    if was != "3.7":
        call(ports[1], "/v3/maintenance/downgrade", {"action": "CANCEL"})
    expect(ports, f"{was}.0", said)
    return load.check()


def main() -> None:
    """Runs the test. The logs are kept if it fails."""
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    directory = Path(tempfile.mkdtemp(prefix="roll-"))
    members = Members(directory)
    try:
        writes = roll(sys.argv[1], sys.argv[2], members)
    except BaseException:
        print(f"roll: the members' logs are in {directory}", file=sys.stderr)
        raise
    finally:
        cluster_command("stop", directory)
    shutil.rmtree(directory)
    print(f"rolled up and back; {writes} writes were acknowledged, none was lost")


if __name__ == "__main__":
    main()
