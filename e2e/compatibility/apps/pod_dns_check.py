"""The agent as the only resolver of a pod: glibc, musl, Go, HAProxy and nginx, with a service of 100 instances.

    pod_dns_check.py HOST:PORT,... FOLDER KVORUM TOOLS

It must run as root in network and mount namespaces of its own, because it takes port 53 and replaces /etc/resolv.conf.
The last line is "N passed, N failed".
"""

import base64
import csv
import http.server
import json
import os
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

import dns.flags
import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset

AGENT, UPSTREAM, CLOSED_UPSTREAM, PLAIN_AGENT = "127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"
DOMAIN = "services.kvorum.local"
HTTP_PORT, ADMIN_PORT, NGINX_PORT = 8080, 8081, 8088
INSTANCES = [f"127.0.1.{i}" for i in range(1, 101)]
LIBRARIES = ["glibc", "musl", "go"]
Records = dict[str, dict[str, list[str]]]
RECORDS: Records = {
    "store.shop.svc.cluster.local.": {"A": ["127.0.0.1"]},
    "db.data.svc.cluster.local.": {"A": ["127.0.2.1"]},
    "example.test.": {"A": ["127.0.2.2"], "AAAA": ["::1"]},
    "big.test.": {"A": [f"127.0.3.{i}" for i in range(1, 101)]},
}


def upstream_response(wire: bytes, tcp: bool) -> bytes:
    query = dns.message.from_wire(wire)
    response = dns.message.make_response(query, recursion_available=True)
    question = query.question[0]
    known = RECORDS.get(question.name.to_text().lower())
    if known is None:
        response.set_rcode(dns.rcode.NXDOMAIN)
    elif data := known.get(dns.rdatatype.to_text(question.rdtype)):
        if tcp or 16 * len(data) < max(512, query.payload) - 100:
            response.answer.append(dns.rrset.from_text_list(question.name, 30, "IN", question.rdtype, data))
        else:
            response.answer.append(dns.rrset.from_text_list(question.name, 30, "IN", question.rdtype, data[:20]))
            response.flags |= dns.flags.TC
    return bytes(response.to_wire(max_size=65535))


class UpstreamUdp(socketserver.DatagramRequestHandler):
    def handle(self) -> None:
        self.wfile.write(upstream_response(self.rfile.read(), False))


class UpstreamTcp(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        while length := self.rfile.read(2):
            response = upstream_response(self.rfile.read(int.from_bytes(length, "big")), True)
            self.wfile.write(len(response).to_bytes(2, "big") + response)


class Backend(http.server.BaseHTTPRequestHandler):
    """Serves all instances, and responds with the address that the request was sent to."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.connection.getsockname()[0].encode())

    def log_message(self, format: str, *args: object) -> None:
        pass


def get(port: int, host: str) -> str:
    request = urllib.request.Request(f"http://127.0.0.1:{port}/", headers={"Host": host})
    try:
        with urllib.request.urlopen(request, timeout=10) as response:
            body: bytes = response.read()
            return body.decode()
    except OSError as problem:
        return str(problem)


class Pod:
    """The processes and files of the test."""

    def __init__(self, endpoints: list[str], folder: Path, program: str, tools: Path) -> None:
        self.endpoints, self.folder, self.program, self.tools = endpoints, folder, program, tools
        self.processes: list[subprocess.Popen[bytes]] = []
        self.passed = self.failed = 0

    def check(self, what: str, wanted: object, find: Callable[[], object], seconds: float = 0) -> None:
        deadline = time.monotonic() + seconds
        while (found := find()) != wanted and time.monotonic() < deadline:
            time.sleep(0.1)
        if found == wanted:
            self.passed += 1
            print(f"ok   {what}", flush=True)
        else:
            self.failed += 1
            print(f"FAIL {what}: wanted {wanted}, got {found}", flush=True)

    def start(self, name: str, *command: str) -> subprocess.Popen[bytes]:
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
        return self.processes[-1]

    def agent(self, *flags: str) -> subprocess.Popen[bytes]:
        return self.start("agent", self.program, "agent", "--listen-client-urls=http://127.0.0.1:0", *flags)

    def only_resolver(self, *flags: str) -> subprocess.Popen[bytes]:
        return self.agent(f"--dns-listen={AGENT}:53", f"--dns-forward={CLOSED_UPSTREAM},{UPSTREAM}", *flags)

    def use_resolver(self, address: str) -> None:
        search = "shop.svc.cluster.local svc.cluster.local cluster.local kvorum.local"
        (self.folder / "resolv.conf").write_text(f"nameserver {address}\nsearch {search}\noptions ndots:5\n")

    def resolve(self, library: str, name: str) -> list[str]:
        done = subprocess.run([self.tools / f"resolve-{library}", name], capture_output=True, text=True, check=True, timeout=120)
        return sorted(done.stdout.split())

    def call(self, path: str, key: str, value: object = None) -> None:
        fields = {"key": f"services/{key}"} | ({} if value is None else {"value": json.dumps(value)})
        body = json.dumps({name: base64.b64encode(text.encode()).decode() for name, text in fields.items()})
        urllib.request.urlopen(f"http://{self.endpoints[0]}/v3/kv/{path}", body.encode(), timeout=10).close()

    def register(self, key: str, host: str, metadata: dict[str, str] | None = None) -> None:
        self.call("put", key, {"Addr": f"{host}:{HTTP_PORT}", "Metadata": metadata})

    def signal_members(self, number: int) -> None:
        for pid in (self.folder / "store" / "pids").read_text().split():
            os.kill(int(pid), number)


def pod_name(index: int) -> str:
    return f"web/web-5d8f7c9b6d-{10000 + index}"


def register_services(pod: Pod) -> None:
    for i, address in enumerate(INSTANCES):
        pod.register(pod_name(i), address, {"zone": "ab"[i % 2], "version": "1.2.3" if i < 5 else "1.3", "port.admin": str(ADMIN_PORT)})
    pod.register("user.rpc/a", "127.0.2.3")
    pod.register("external/a", "example.test")
    pod.register("searched/a", "db.data")
    pod.register("mixed/a", "db.data.svc.cluster.local")
    pod.register("mixed/b", "127.0.2.4")


def check_other_names(pod: Pod, before: dict[tuple[str, str], list[str]], when: str) -> None:
    for library in LIBRARIES:
        names = [name for of, name in before if of == library]
        pod.check(f"{library}: other names resolve as before, {when}", {name: before[library, name] for name in names},
                  lambda: {name: pod.resolve(library, name) for name in names})


def check_services(pod: Pod) -> None:
    wanted = {
        f"1.2.3.by-version.web.{DOMAIN}": INSTANCES[:5],
        f"1.2.3.by-version.b.by-zone.web.{DOMAIN}": [INSTANCES[1], INSTANCES[3]],
        "user.rpc.services": ["127.0.2.3"],
        f"external.{DOMAIN}": ["127.0.2.2", "::1"],
        f"searched.{DOMAIN}": ["127.0.2.1"],
        f"mixed.{DOMAIN}": ["127.0.2.1", "127.0.2.4"],
        f"none.{DOMAIN}": ["unknown"],
    }
    for library in LIBRARIES:
        pod.check(f"{library}: selections, dotted names and host names", wanted, lambda: {name: pod.resolve(library, name) for name in wanted})
        found = pod.resolve(library, f"web.{DOMAIN}")
        # Before version 1.2.4, musl does not ask again over TCP. Later versions keep 48 addresses.
        least = 25 if library == "musl" else 100
        pod.check(f"{library}: at least {least} of 100 instances", True, lambda: len(set(found) & set(INSTANCES)) >= least)


def check_haproxy(pod: Pod) -> None:
    resolvers = {"large": (f"{AGENT}:53", 8192), "small": (f"{AGENT}:53", 1232), "tcp": (f"tcp@{AGENT}:53 maxconn 8", 65535)}
    backends = {"large": ("large", "_web._tcp"), "small": ("small", "_web._tcp"), "tcp": ("tcp", "_web._tcp"),
                "zone": ("large", "_a.by-zone.web._tcp"), "admin": ("large", "_admin._tcp.web")}
    stats = pod.folder / "haproxy.sock"
    config = f"global\n  maxconn 500\n  stats socket {stats}\n"
    config += "defaults\n  mode http\n  timeout connect 5s\n  timeout client 5s\n  timeout server 5s\n"
    for name, (nameserver, size) in resolvers.items():
        config += f"resolvers {name}\n  nameserver agent {nameserver}\n  accepted_payload_size {size}\n"
    for port, (name, (resolver, srv)) in enumerate(backends.items(), 9000):
        config += f"listen {name}\n  bind 127.0.0.1:{port}\n  balance roundrobin\n"
        config += f"  server-template s 110 {srv}.{DOMAIN} resolvers {resolver} resolve-prefer ipv4 init-addr none\n"
    config += f"listen external\n  bind 127.0.0.1:9100\n  server s external.{DOMAIN}:{HTTP_PORT} resolvers large resolve-prefer ipv4 init-addr none\n"
    (pod.folder / "haproxy.cfg").write_text(config)
    haproxy = pod.start("haproxy", "haproxy", "-db", "-f", str(pod.folder / "haproxy.cfg"))

    def servers(backend: str) -> list[str]:
        with socket.socket(socket.AF_UNIX) as connection:
            if connection.connect_ex(str(stats)) != 0:
                return []
            connection.sendall(f"show servers state {backend}\n".encode())
            rows = csv.DictReader(connection.makefile().read().removeprefix("1\n# ").splitlines(), delimiter=" ")
            return sorted(f"{row['srv_addr']}:{row['srv_port']}" for row in rows if row["srv_op_state"] == "2" and row["srv_addr"] != "-")

    def at(port: int, addresses: list[str]) -> list[str]:
        return sorted(f"{address}:{port}" for address in addresses)

    def went_down() -> int:
        return (pod.folder / "haproxy.log").read_text().count("is going DOWN")

    pod.check("HAProxy finds 100 instances over UDP", at(HTTP_PORT, INSTANCES), lambda: servers("large"), 30)
    pod.check("HAProxy finds 100 instances over TCP", at(HTTP_PORT, INSTANCES), lambda: servers("tcp"), 30)
    pod.check("HAProxy finds a zone", at(HTTP_PORT, INSTANCES[::2]), lambda: servers("zone"), 30)
    pod.check("HAProxy finds a named port", at(ADMIN_PORT, INSTANCES), lambda: servers("admin"), 30)
    pod.check("HAProxy finds those that fit into a small datagram", 17, lambda: len(servers("small")), 30)
    pod.check("HAProxy follows a CNAME", "127.0.2.2", lambda: get(9100, "any"), 30)
    pod.check("HAProxy reaches 100 instances", set(INSTANCES), lambda: {get(9000, "any") for _ in range(200)})
    before = ({name: servers(name) for name in backends}, went_down())
    time.sleep(8)  # HAProxy resolves once a second, and nothing may happen.
    pod.check("HAProxy keeps its servers", before, lambda: ({name: servers(name) for name in backends}, went_down()))
    pod.call("deleterange", pod_name(0))
    pod.check("HAProxy drops a deregistered instance", at(HTTP_PORT, INSTANCES[1:]), lambda: servers("large"), 30)
    pod.register(pod_name(0), INSTANCES[0])
    pod.check("HAProxy adds a new instance", at(HTTP_PORT, INSTANCES), lambda: servers("large"), 30)
    haproxy.terminate()


def check_nginx(pod: Pod) -> None:
    config = f"daemon off;\nmaster_process off;\npid {pod.folder}/nginx.pid;\nevents {{}}\nhttp {{\n  access_log off;\n"
    for port, resolver in enumerate([AGENT, PLAIN_AGENT], NGINX_PORT):
        config += f"  server {{ listen 127.0.0.1:{port}; resolver {resolver}; location / {{ proxy_pass http://$host.{DOMAIN}:{HTTP_PORT}; }} }}\n"
    (pod.folder / "nginx.conf").write_text(config + "}\n")
    nginx = pod.start("nginx", "nginx", "-e", "stderr", "-c", str(pod.folder / "nginx.conf"))
    reached: set[str] = set()

    def reach() -> set[str]:
        reached.update(get(NGINX_PORT, "web") for _ in range(200))
        return reached

    pod.check("nginx reaches a dotted service", "127.0.2.3", lambda: get(NGINX_PORT, "user.rpc"), 30)
    pod.check("nginx reaches 100 instances", set(INSTANCES), reach, 60)
    pod.check("nginx reaches a host name", "127.0.2.1", lambda: get(NGINX_PORT, "searched"))
    pod.check("nginx reaches a host name through an agent that does not forward", "127.0.2.1", lambda: get(NGINX_PORT + 1, "searched"), 30)
    nginx.terminate()


def check_all(pod: Pod) -> None:
    ports = [endpoint.rpartition(":")[2] for endpoint in pod.endpoints]
    by_name = "--endpoints=" + ",".join(f"http://store:{port}" for port in ports)
    RECORDS["_etcd-client._tcp.shop.test."] = {"SRV": [f"0 1 {port} store.shop.svc.cluster.local." for port in ports]}
    register_services(pod)
    pod.use_resolver(UPSTREAM)
    names = ["store", "db.data", "db.data.svc.cluster.local", "example.test", "example.test.", "big.test", "none.test", "localhost"]
    before = {(library, name): pod.resolve(library, name) for library in LIBRARIES for name in names}
    pod.check("the upstream resolver works", [["127.0.2.1"]] * 3, lambda: [before[library, "db.data"] for library in LIBRARIES])

    pod.use_resolver(AGENT)
    pod.signal_members(signal.SIGSTOP)
    agent = pod.only_resolver("--discovery-srv=shop.test")
    pod.check("the agent forwards before it has reached the cluster", ["127.0.2.1"], lambda: pod.resolve("glibc", "db.data"), 60)
    pod.check("it has started", True, lambda: "serving DNS" in (pod.folder / "agent.log").read_text(), 60)
    check_other_names(pod, before, "while the cluster is unreachable")
    pod.signal_members(signal.SIGCONT)
    pod.check("the agent finds the members' SRV records through itself", ["127.0.2.3"], lambda: pod.resolve("glibc", f"user.rpc.{DOMAIN}"), 60)
    agent.terminate()
    agent.wait(30)

    agent = pod.only_resolver(by_name, "--register=own", "--register-name=a", "--register-address=127.0.2.5:80", "--readiness=none",
                              f"--control-socket={pod.folder}/control.sock")
    pod.agent("--endpoints=" + ",".join(pod.endpoints), f"--dns-listen={PLAIN_AGENT}:53")
    pod.check("the agent resolves the cluster's name through itself", ["127.0.2.5"], lambda: pod.resolve("glibc", f"own.{DOMAIN}"), 60)
    check_other_names(pod, before, "beside the services")
    check_services(pod)
    check_haproxy(pod)
    check_nginx(pod)

    pod.signal_members(signal.SIGSTOP)
    agent.terminate()
    pod.check("the agent is stopping", True, lambda: (pod.folder / "agent.log").read_text().count("shutting down") == 2, 30)
    pod.check("DNS serves while the agent tries to deregister", [["127.0.2.1"], ["127.0.2.3"]],
              lambda: [pod.resolve("musl", name) for name in ["db.data", f"user.rpc.{DOMAIN}"]])


def main() -> int:
    if [name for _, name in socket.if_nameindex() if name == "lo" or "UP" in subprocess.getoutput(f"ip -o link show {name}")] != ["lo"]:
        sys.exit("pod_dns_check.py: run this test with compatibility/apps/run.sh as root, so that it has namespaces of its own")
    pod = Pod(sys.argv[1].split(","), Path(sys.argv[2]), sys.argv[3], Path(sys.argv[4]))
    pod.use_resolver(UPSTREAM)
    subprocess.run(["mount", "--bind", pod.folder / "resolv.conf", "/etc/resolv.conf"], check=True)
    servers: list[socketserver.BaseServer] = [
        socketserver.UDPServer((UPSTREAM, 53), UpstreamUdp),
        socketserver.ThreadingTCPServer((UPSTREAM, 53), UpstreamTcp),
        socketserver.ThreadingTCPServer(("0.0.0.0", HTTP_PORT), Backend),
    ]
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        check_all(pod)
    finally:
        pod.signal_members(signal.SIGCONT)
        for process in pod.processes:
            process.kill()
            process.wait()
    print(f"{pod.passed} passed, {pod.failed} failed")
    return 1 if pod.failed else 0


if __name__ == "__main__":
    sys.exit(main())
