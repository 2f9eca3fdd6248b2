"""Rolls three members from one build of Kvorum to another and back, under load.

run.py FROM TO   (programs: .../kvorum/bin/kvorum)

FROM says that it is etcd 3.6, TO that it is etcd 3.7. Checked on the way: the cluster version rises
when the last member has risen, and falls for a downgrade; no acknowledged write is lost; members of
both builds hold the same content. When FROM is 3.7 too, as the JVM build beside the native one, no version changes.
"""

import base64
import http.client
import json
import shutil
import signal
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
CLIENT_PORTS = [23791, 23792, 23793]
PEER_PORTS = [23801, 23802, 23803]
WRITERS = 4
SECONDS = 60
REFUSED = (OSError, http.client.HTTPException, urllib.error.HTTPError, ValueError)


def call(port: int, path: str, request: dict[str, Any] | None = None) -> dict[str, Any]:
    """One call of the JSON gateway; a GET without a request."""
    data = None if request is None else json.dumps(request).encode()
    with urllib.request.urlopen(f"http://{HOST}:{port}{path}", data, timeout=10) as answer:
        body: dict[str, Any] = json.loads(answer.read())
        return body


def until(what: str, check: Callable[[], bool]) -> None:
    """Waits for something that must come true."""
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
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, program: str, which: int) -> None:
        """Starts one, without waiting for it."""
        client = f"http://{HOST}:{CLIENT_PORTS[which]}"
        peer = f"http://{HOST}:{PEER_PORTS[which]}"
        cluster = ",".join(f"m{i}=http://{HOST}:{port}" for i, port in enumerate(PEER_PORTS))
        log = (self.directory / f"m{which}.log").open("ab")
        self.running[which] = subprocess.Popen(
            [
                program,
                f"--name=m{which}",
                f"--data-dir={self.directory}/m{which}",
                f"--listen-client-urls={client}",
                f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}",
                f"--initial-advertise-peer-urls={peer}",
                f"--initial-cluster={cluster}",
            ],
            stdout=log,
            stderr=log,
        )

    def stop(self, which: int) -> None:
        """Ends one and waits for it."""
        process = self.running.pop(which)
        process.send_signal(signal.SIGTERM)
        process.wait(SECONDS)

    def replace(self, program: str, which: int) -> None:
        """Runs one with another program from now on."""
        self.stop(which)
        self.start(program, which)
        until(f"m{which} is ready", lambda: ready(CLIENT_PORTS[which]))


def ready(port: int) -> bool:
    """Whether a member takes part."""
    with urllib.request.urlopen(f"http://{HOST}:{port}/readyz", timeout=5) as answer:
        return bool(answer.status == http.client.OK)


class Load:
    """Writers that count upwards, each in a key of its own, at whatever member answers."""

    def __init__(self) -> None:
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
                call(CLIENT_PORTS[turn % len(CLIENT_PORTS)], "/v3/kv/put", put)
                self.acknowledged[writer] = number
                number += 1
            except REFUSED:
                turn += 1
                time.sleep(0.01)

    def check(self) -> int:
        """Ends it and looks at every member for what was acknowledged; the number of writes."""
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        for port in CLIENT_PORTS:
            for writer, number in enumerate(self.acknowledged):
                found = call(port, "/v3/kv/range", {"key": coded(f"w{writer}")})["kvs"][0]["value"]
                if int(base64.b64decode(found)) < number:
                    raise SystemExit(f"roll: port {port} lost write {number} of writer {writer}")
        return sum(self.acknowledged)


def coded(text: str) -> str:
    """Bytes as the gateway takes them."""
    return base64.b64encode(text.encode()).decode()


def expect(cluster: str, servers: list[str]) -> None:
    """Checks what all members say, for a while: nothing may change by itself."""

    def said() -> bool:
        answers = [call(port, "/version") for port in CLIENT_PORTS]
        return [a["etcdcluster"] for a in answers] == [cluster] * len(answers) and [
            a["etcdserver"].rsplit(".", 1)[0] for a in answers
        ] == servers

    until(f"cluster version {cluster} of members {servers}", said)
    time.sleep(1.5)
    if not said():
        raise SystemExit(f"roll: the cluster version {cluster} of members {servers} did not last")
    print(f"members {' '.join(servers)}: cluster version {cluster}", flush=True)


def same_content() -> None:
    """Compares the hashes of all members at one revision."""
    revision = call(CLIENT_PORTS[0], "/v3/kv/range", {"key": coded("w0")})["header"]["revision"]

    def equal() -> bool:
        request = {"revision": revision}
        return len({call(p, "/v3/maintenance/hashkv", request)["hash"] for p in CLIENT_PORTS}) == 1

    until("all members have the same content", equal)


def roll(older: str, newer: str, members: Members) -> int:
    """Up, and back down; the number of acknowledged writes."""
    for which in range(3):
        members.start(older, which)
    until("the cluster is there", lambda: all(ready(port) for port in CLIENT_PORTS))
    was = call(CLIENT_PORTS[0], "/version")["etcdserver"].rsplit(".", 1)[0]
    said = [was] * 3
    expect(f"{was}.0", said)
    load = Load()
    for which in range(3):
        members.replace(newer, which)
        said[which] = "3.7"
        expect("3.7.0" if which == 2 else f"{was}.0", said)
        same_content()
    if was != "3.7":
        call(CLIENT_PORTS[1], "/v3/maintenance/downgrade", {"action": "ENABLE", "version": was})
    expect(f"{was}.0", said)
    for which in range(3):
        members.replace(older, which)
        said[which] = was
        expect(f"{was}.0", said)
        same_content()
    if was != "3.7":
        call(CLIENT_PORTS[1], "/v3/maintenance/downgrade", {"action": "CANCEL"})
    expect(f"{was}.0", said)
    return load.check()


def main() -> None:
    """Runs it; the logs stay if it fails."""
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
        for process in members.running.values():
            process.kill()
            process.wait()
    shutil.rmtree(directory)
    print(f"rolled up and back; {writes} writes were acknowledged, none was lost")


if __name__ == "__main__":
    main()
