#!/usr/bin/env python3
"""Runs the queries of the store's Grafana dashboard on a real Prometheus that scrapes a running cluster.

    check.py DASHBOARD TLS HOST:PORT...

DASHBOARD is the dashboard's file, TLS a directory with ca.crt, server.crt and server.key.insecure, which
the members accept as a client certificate. Each query must return data within a minute. Needs `prometheus`.
"""

import base64
import http.client
import json
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SECONDS_MAX = 60
VARIABLES = {"$namespace": ".*", "$job": ".*", "$__rate_interval": "10s"}


def queries_of(dashboard: Path) -> dict[str, str]:
    """Each query as Grafana sends it, with the panel's title."""
    found: dict[str, str] = {}
    for panel in json.loads(dashboard.read_text())["panels"]:
        for target in panel.get("targets", []):
            query = target["expr"]
            for name, value in VARIABLES.items():
                query = query.replace(name, value)
            found[query] = panel["title"]
    return found


class Member:
    """Makes calls through the JSON gateway, so that the metrics have something to count."""

    def __init__(self, address: str, tls: Path) -> None:
        context = ssl.create_default_context(cafile=str(tls / "ca.crt"))
        context.check_hostname = False
        context.load_cert_chain(tls / "server.crt", tls / "server.key.insecure")
        # All calls share one connection, because a TLS handshake costs far more than a call.
        self._connection = http.client.HTTPSConnection(address, context=context, timeout=SECONDS_MAX)

    def call(self, method: str, request: dict[str, Any]) -> None:
        self._connection.request("POST", f"/v3/{method}", json.dumps(request))
        self._connection.getresponse().read()


def work(member: Member) -> None:
    """Some of each: puts, reads, leases, and a call that is refused."""
    for number in range(20):
        member.call("kv/put", {"key": base64.b64encode(b"monitoring/%d" % number).decode(), "value": "YQ=="})
    member.call("kv/range", {"key": base64.b64encode(b"monitoring/1").decode()})
    member.call("lease/grant", {"TTL": 600})
    member.call("kv/put", {"key": "", "value": "YQ=="})


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def configuration(tls: Path, members: list[str]) -> str:
    """Returns a scrape configuration like a KvorumCluster's ServiceMonitor, with processes in place of pods."""
    targets = [
        {"targets": [address], "labels": {"namespace": "here", "pod": f"m-{number}"}} for number, address in enumerate(members)
    ]
    job = {
        "job_name": "m-metrics",
        "scheme": "https",
        "tls_config": {
            "ca_file": str(tls / "ca.crt"),
            "cert_file": str(tls / "server.crt"),
            "key_file": str(tls / "server.key.insecure"),
            "insecure_skip_verify": True,
        },
        "static_configs": targets,
    }
    return json.dumps({"global": {"scrape_interval": "1s", "scrape_timeout": "1s"}, "scrape_configs": [job]})  # JSON is YAML too


def unanswered(url: str, queries: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Panels without data, and why."""
    for query, title in queries.items():
        asked = f"{url}/api/v1/query?{urllib.parse.urlencode({'query': query})}"
        try:
            with urllib.request.urlopen(asked, timeout=10) as answer:
                if not json.load(answer)["data"]["result"]:
                    yield title, f"no data for {query}"
        except urllib.error.HTTPError as refused:
            yield title, f"{refused.read().decode()} for {query}"
        except OSError as absent:
            yield title, str(absent)


def main() -> int:
    dashboard, tls, members = Path(sys.argv[1]), Path(sys.argv[2]).resolve(), sys.argv[3:]
    queries = queries_of(dashboard)
    if len(queries) < 20:
        print(f"{dashboard} has {len(queries)} queries only")
        return 1
    with tempfile.TemporaryDirectory() as folder:
        config = Path(folder, "prometheus.yml")
        config.write_text(configuration(tls, members))
        address = f"127.0.0.1:{free_port()}"
        with Path(folder, "log").open("w+") as log:
            prometheus = subprocess.Popen(
                ["prometheus", f"--config.file={config}", f"--storage.tsdb.path={folder}/data", f"--web.listen-address={address}"],
                stdout=log,
                stderr=log,
            )
            try:
                deadline = time.monotonic() + SECONDS_MAX
                missing = list(queries.items())
                connected = [Member(member, tls) for member in members]
                while missing and time.monotonic() < deadline and prometheus.poll() is None:
                    for member in connected:
                        work(member)
                    time.sleep(1)
                    missing = list(unanswered(f"http://{address}", queries))
            finally:
                prometheus.terminate()
                prometheus.wait()
            for title, reason in missing:
                print(f"{title}: {reason}")
            if missing:
                log.seek(0)
                print(log.read()[-2000:])
    print(f"{len(queries) - len(missing)} queries answered, {len(missing)} not")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
