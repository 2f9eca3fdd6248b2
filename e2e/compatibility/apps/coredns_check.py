"""CoreDNS with its etcd plugin: records in SkyDNS format must resolve, also after a member is killed.

    coredns_check.py HOST:PORT,... FOLDER COREDNS PORT     CoreDNS listens on 127.0.0.1:PORT

The last line is "N passed, N failed".
"""

import base64
import functools
import json
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

import dns.exception
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype


def call(endpoint: str, path: str, body: dict[str, object]) -> dict[str, str]:
    request = urllib.request.Request(f"http://{endpoint}/v3/{path}", json.dumps(body).encode())
    with urllib.request.urlopen(request, timeout=10) as answer:
        found: dict[str, str] = json.load(answer)
        return found


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def query(port: int, name: str, kind: str) -> tuple[str, list[str]]:
    """Returns the response code and the sorted records of the requested type."""
    try:
        answer = dns.query.udp(dns.message.make_query(name, kind), "127.0.0.1", port=port, timeout=3)
    except (dns.exception.Timeout, OSError) as problem:
        return type(problem).__name__, []
    records = (r for s in answer.answer if s.rdtype == dns.rdatatype.from_text(kind) for r in s)
    return dns.rcode.to_text(answer.rcode()), sorted(r.to_text() for r in records)


def main() -> int:
    endpoints, folder, program = sys.argv[1].split(","), Path(sys.argv[2]), sys.argv[3]
    port = int(sys.argv[4])
    ask = functools.partial(query, port)
    urls = " ".join(f"http://{e}" for e in endpoints)
    corefile = folder / "Corefile"
    corefile.write_text(f"skydns.local:{port} {{\n  bind 127.0.0.1\n  errors\n  etcd {{\n    path /skydns\n    endpoint {urls}\n  }}\n}}\n")
    passed = failed = 0

    def put(name: str, record: dict[str, object], lease: str = "0") -> None:
        key = "/skydns/" + "/".join(reversed(f"{name}.skydns.local".split(".")))
        call(endpoints[0], "kv/put", {"key": encoded(key), "value": encoded(json.dumps(record)), "lease": lease})

    def check(what: str, wanted: tuple[str, list[str]], find: Callable[[], tuple[str, list[str]]], seconds: float = 10) -> None:
        nonlocal passed, failed
        deadline = time.monotonic() + seconds
        while (found := find()) != wanted and time.monotonic() < deadline:
            time.sleep(0.1)
        if found == wanted:
            passed += 1
            print(f"ok   {what}")
        else:
            failed += 1
            print(f"FAIL {what}: wanted {wanted}, got {found}")

    with (folder / "coredns.log").open("wb") as log:
        server = subprocess.Popen([program, "-conf", str(corefile)], stdout=log, stderr=log)
    try:
        put("x1.web", {"host": "10.0.0.1", "port": 8080})
        put("x2.web", {"host": "10.0.0.2", "port": 8081})
        put("six", {"host": "2001:db8::1"})
        put("alias", {"host": "x1.web.skydns.local"})
        put("note", {"text": "written by an application"})
        put("post", {"host": "10.0.0.9", "mail": True, "priority": 10})
        check("A, two instances", ("NOERROR", ["10.0.0.1", "10.0.0.2"]), lambda: ask("web.skydns.local", "A"))
        check("AAAA", ("NOERROR", ["2001:db8::1"]), lambda: ask("six.skydns.local", "AAAA"))
        check("SRV", ("NOERROR", ["10 50 8080 x1.web.skydns.local.", "10 50 8081 x2.web.skydns.local."]), lambda: ask("web.skydns.local", "SRV"))
        check("CNAME", ("NOERROR", ["x1.web.skydns.local."]), lambda: ask("alias.skydns.local", "CNAME"))
        check("TXT", ("NOERROR", ['"written by an application"']), lambda: ask("note.skydns.local", "TXT"))
        check("MX", ("NOERROR", ["10 post.skydns.local."]), lambda: ask("post.skydns.local", "MX"))
        check("no such name", ("NXDOMAIN", []), lambda: ask("nobody.skydns.local", "A"))
        lease = call(endpoints[0], "lease/grant", {"TTL": "2"})["ID"]
        put("short", {"host": "10.0.0.3"}, lease)
        check("a record with a lease", ("NOERROR", ["10.0.0.3"]), lambda: ask("short.skydns.local", "A"))
        check("it ends with its lease", ("NXDOMAIN", []), lambda: ask("short.skydns.local", "A"), 15)
        members = [int(pid) for pid in (folder / "store" / "pids").read_text().split()]
        subprocess.run(["kill", "-9", str(members[0])], check=True)
        check("a member of the store killed", ("NOERROR", ["10.0.0.1", "10.0.0.2"]), lambda: ask("web.skydns.local", "A"))
    finally:
        server.terminate()
        server.wait(10)
    if failed:
        print((folder / "coredns.log").read_text()[-4000:])
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
