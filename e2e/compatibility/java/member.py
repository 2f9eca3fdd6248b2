"""A member with authentication, and the ways to log in to it."""

import base64
import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

from processes import Processes, fetch, until

PASSWORD = "orders-password"


@dataclass(frozen=True)
class Logins:
    """The environment variables of each way to log in as the user orders."""

    password: dict[str, str]
    certificate: dict[str, str]
    socket: dict[str, str]


def create_certificates(directory: Path) -> None:
    """The keys are in SEC 1 format, which gRPC does not read by itself."""
    for name in ("ca", "member", "orders"):
        signed = "-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1"
        for command in (
            f"ecparam -name prime256v1 -genkey -out {name}.key",
            f"req -x509 -days 2 -key {name}.key -subj /CN={name} -out {name}.crt {'' if name == 'ca' else signed}",
        ):
            subprocess.run(["openssl", *command.split()], cwd=directory, check=True, timeout=120)


def enable_authentication(url: str) -> None:
    def post(path: str, **request: object) -> None:
        if fetch(f"{url}/v3/auth/{path}", json.dumps(request).encode()) is None:
            raise AssertionError(f"the member refused auth/{path}")

    for name in ("root", "orders"):
        post("user/add", name=name, password=PASSWORD)
        post("role/add", name=name)
        post("user/grant", user=name, role=name)
    start, end = (base64.b64encode(key).decode() for key in (b"services/", b"services0"))
    post("role/grant", name="orders", perm={"permType": "READWRITE", "key": start, "range_end": end})
    post("enable")


def start_member(processes: Processes, server: Path, directory: Path) -> Logins:
    directory.mkdir()
    create_certificates(directory)
    plain, secure, peer = (f"{scheme}://127.0.0.1:{processes.port()}" for scheme in ("http", "https", "http"))
    socket = f"unix://{directory}/client.sock"
    flags = {
        "data-dir": directory / "data",
        "listen-client-urls": f"{plain},{secure},{socket}",
        "advertise-client-urls": plain,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "initial-cluster": f"default={peer}",
        "cert-file": directory / "member.crt",
        "key-file": directory / "member.key",
        "trusted-ca-file": directory / "ca.crt",
        "client-cert-auth": "true",
        "bcrypt-cost": 4,
    }
    processes.start("member", [server, *(f"--{name}={value}" for name, value in flags.items())], {})
    until("the member is ready", lambda: fetch(f"{plain}/readyz") is not None)
    enable_authentication(plain)
    (directory / "password").write_text(PASSWORD + "\n")
    return Logins(
        password={"KVORUM_ENDPOINTS": plain, "KVORUM_USER": "orders", "KVORUM_PASSWORD": PASSWORD},
        certificate={
            "KVORUM_ENDPOINTS": secure,
            "KVORUM_CACERT": f"{directory}/ca.crt",
            "KVORUM_CERT": f"{directory}/orders.crt",
            "KVORUM_KEY": f"{directory}/orders.key",
        },
        socket={"KVORUM_ENDPOINTS": socket, "KVORUM_USER": "orders", "KVORUM_PASSWORD_FILE": f"{directory}/password"},
    )
