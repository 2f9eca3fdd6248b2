#!/usr/bin/env python3
"""Uses a release as its users do: takes its folder alone into an empty one, and installs and runs there what is in it.

    check.py [--quick] [--allow-skip CHECK,...] [--etcdctl PROGRAM] [--helm PROGRAM] [--clone URL] [--install-into KUBECONFIG] RELEASE

Programs find no Java but the release's own. --quick leaves out the images, for this architecture and the other, and a Debian of its own.
It uses the native archives and images for the architectures that MADE-OF lists them for.
With --install-into it installs and uninstalls the chart in that Kubernetes, which must be one for tests; it touches no other.
With --clone it also builds the store from a fresh clone.
A check that cannot run here fails, unless --allow-skip names it. The last line is "N passed, N failed, N skipped".
"""

import argparse
import hashlib
import json
import os
import platform
import re
import shlex
import shutil
import socket
import socketserver
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

ROOT = Path(__file__).resolve().parents[2]
CLUSTER = ROOT / "e2e/cluster"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
STORE_IMAGE, JVM_IMAGE = "kvorum-image-*.oci.tar", "kvorum-jvm-image-*.oci.tar"
NATIVE_PROGRAM = "/opt/kvorum/bin/kvorum"
READY_SECONDS = 180
CALL_SECONDS = 600
RESOLVE = """
import io.kvorum.discovery.*;
public class Resolve {
  public static void main(String[] store) throws Exception {
    try (ServiceDirectory orders = ServiceDirectory.open("services/orders", StoreOptions.of(store))) {
      orders.await(java.time.Duration.ofSeconds(20));
      System.out.println("found " + orders.instances().getFirst().address());
    }
  }
}
"""
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>caller</artifactId><version>1</version>
  <repositories>
    <repository><id>release</id><url>{repository}</url></repository>
  </repositories>
  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kvorum-discovery</artifactId><version>{version}</version></dependency>
  </dependencies>
</project>
"""


class Wrong(Exception):
    """What is wrong with the release."""


class CannotRun(Exception):
    """What a check lacks on this machine or in this release."""


@dataclass(frozen=True)
class Place:
    """Where one release is looked at."""

    release: Path
    version: str
    work: Path
    etcdctl: Path
    helm: str
    kubeconfig: Path | None

    def file(self, name: str) -> Path:
        """A file of the release; * in its name stands for the version."""
        path = self.release / name.replace("*", self.version)
        if not path.exists():
            raise Wrong(f"{path.name} is not in the release")
        return path

    def natives(self) -> dict[str, str]:
        """The SHA-256 of the native executable, for each architecture that has one."""
        return dict(re.findall(r"^native (\w+) (\w+) ", self.file("MADE-OF").read_text(), re.MULTILINE))

    def folder(self, name: str) -> Path:
        made = self.work / name
        made.mkdir(parents=True)
        return made

    def environment(self) -> dict[str, str]:
        """That of a user who has just logged in and has no Java."""
        return {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.work), "TMPDIR": str(self.work), "LANG": "C.UTF-8"}


def call(*command: object, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    """What the command prints; an error with all it said when it fails."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=CALL_SECONDS, check=False)
    if done.returncode:
        raise Wrong(f"{' '.join(words)} ended with {done.returncode}:\n{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout


def expect(told: str, wanted: str, what: str) -> None:
    if wanted not in told:
        raise Wrong(f"{what}: '{wanted}' is missing in:\n{told[-4000:]}")


def free_ports(place: Place) -> tuple[int, int]:
    """A client port and a peer port, which stay reserved until the check ends."""
    first = int(call(CLUSTER, "ports", place.work / "ports", 2))
    return first, first + 1


@contextmanager
def ready(command: Sequence[object], env: dict[str, str], log: Path, notify: tuple[Path, str]) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a member as systemd does: it counts as started when it says so. `notify` is its socket, and that socket's name for the member."""
    path, name = notify
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listening:
        listening.bind(str(path))
        path.chmod(0o777)
        listening.settimeout(0.5)
        with log.open("wb") as sink:
            words = [str(word) for word in command]
            process = subprocess.Popen(words, env=env | {"NOTIFY_SOCKET": name}, stdin=subprocess.DEVNULL, stdout=sink, stderr=subprocess.STDOUT)
        try:
            latest, told = time.monotonic() + READY_SECONDS, b""
            while b"READY=1" not in told:
                if process.poll() is not None:
                    raise Wrong(f"the member ended with {process.returncode}:\n{log.read_text(errors='replace')[-4000:]}")
                if time.monotonic() > latest:
                    raise Wrong(f"the member is not ready after {READY_SECONDS} s:\n{log.read_text(errors='replace')[-4000:]}")
                try:
                    told = listening.recv(4096)
                except TimeoutError:
                    continue
            yield process
        finally:
            process.terminate()
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
                raise Wrong("the member did not end within 30 s of SIGTERM") from None


def in_root(root: Path, user: str) -> list[str]:
    """Begins a command that runs with another root file system, with the names that a container has and a root that is no mount point."""
    (root / "etc/hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n")
    mounts = 'mount -t proc proc "$0/proc" && mkdir -p "$0/dev" && mount --rbind /dev "$0/dev"'
    inside = mounts + ' && user=$1 && shift && exec chroot --userspec="$user" "$0" "$@"'
    return ["unshare", "--mount", "sh", "-c", inside, str(root), user]


def put_and_get(place: Place, port: int) -> None:
    ctl = [place.etcdctl, f"--endpoints=127.0.0.1:{port}", "--dial-timeout=60s", "--command-timeout=60s"]  # for emulated ones
    expect(call(*ctl, "put", "greeting", "hello"), "OK", "put")
    expect(call(*ctl, "get", "greeting"), "greeting\nhello\n", "get")


def flags(place: Place, data: Path) -> tuple[int, list[str]]:
    client, peer = free_ports(place)
    urls = f"http://127.0.0.1:{client}", f"http://127.0.0.1:{peer}"
    return client, [
        f"--data-dir={data}",
        f"--listen-client-urls={urls[0]}",
        f"--advertise-client-urls={urls[0]}",
        f"--listen-peer-urls={urls[1]}",
        f"--initial-advertise-peer-urls={urls[1]}",
        f"--initial-cluster=default={urls[1]}",
    ]


def checksums(place: Place) -> str:
    call("sha256sum", "--check", "--quiet", "--strict", "SHA256SUMS", cwd=place.release)
    listed = {line.split("  ", 1)[1] for line in place.file("SHA256SUMS").read_text().splitlines()}
    there = {str(path.relative_to(place.release)) for path in place.release.rglob("*") if path.is_file()} - {"SHA256SUMS"}
    if listed != there:
        raise Wrong(f"not listed, or not there: {sorted(listed ^ there)}")
    return f"{len(there)} files"


def archive(place: Place) -> str:
    """From the packed archive to a key, and how long that takes."""
    folder = place.folder("archive")
    begin = time.monotonic()
    call("tar", "-xzf", place.file(f"kvorum-*-linux-{ARCHITECTURE}.tar.gz"), cwd=folder)
    unpacked = time.monotonic()
    home = folder / f"kvorum-{place.version}"
    port, options = flags(place, folder / "data")
    notify = folder / "notify"
    with ready([home / "bin/kvorum", *options], place.environment(), folder / "log", (notify, str(notify))) as process:
        put_and_get(place, port)
        done = time.monotonic()
        program = Path(f"/proc/{process.pid}/exe").resolve()
        if not program.is_relative_to(home):
            raise Wrong(f"it runs with {program} and not with its own Java")
    return f"first put {done - begin:.1f} s after the archive was opened, {unpacked - begin:.1f} s of them for unpacking"


def native_archive(place: Place) -> str:
    """Each holds the executable that MADE-OF names. The one for this machine serves, and the JVM build takes over its data."""
    natives = place.natives()
    if len(list(place.release.glob("kvorum-native-*.tar.gz"))) != len(natives):
        raise Wrong(f"the native archives are not those of MADE-OF, which lists {sorted(natives)}")
    for architecture, digest in natives.items():
        folder = place.folder(f"native-{architecture}")
        call("tar", "-xzf", place.file(f"kvorum-native-*-linux-{architecture}.tar.gz"), "--strip-components=1", cwd=folder)
        expect(call("sha256sum", folder / "bin/kvorum"), digest, f"the executable for {architecture}")
        call("ls", "LICENSE", "NOTICE", "legal/java.base", cwd=folder)
    if ARCHITECTURE not in natives:
        raise CannotRun(f"the release has no native executable for {ARCHITECTURE}")
    home, folder = place.work / f"native-{ARCHITECTURE}", place.folder("native")
    expect(call(home / "bin/kvorum", "version", env=place.environment()), place.version, "its version")
    port, options = flags(place, folder / "data")
    first, second = folder / "notify-1", folder / "notify-2"
    with ready([home / "bin/etcd", *options], place.environment(), folder / "native.log", (first, str(first))) as process:
        put_and_get(place, port)
        expect(Path(f"/proc/{process.pid}/maps").read_text(), f"{home}/lib/", "the libraries that it has loaded")
    jvm = place.work / f"archive/kvorum-{place.version}/bin/kvorum"
    with ready([jvm, *options], place.environment(), folder / "jvm.log", (second, str(second))):
        get = [home / "bin/kvorum", "get", "greeting", f"--endpoints=127.0.0.1:{port}", "--dial-timeout=60s", "--command-timeout=60s"]
        expect(call(*get, env=place.environment()), "hello", "get from the JVM build")
    return "serves, and the JVM build opens its data"


def first_minute(place: Place) -> str:
    """With the unpacked archive alone: a cluster, a put, a watch and both consoles."""
    folder = place.folder("first-minute")
    begin = time.monotonic()
    with cluster_of_archive(place, folder, 1) as (environment, printed):
        expect(call("kvorum", "--version", env=environment), f"Kvorum Version: {place.version}\n", "its version")
        expect(call("kvorum", "put", "hello", "world", env=environment), "OK", "put")
        with printing(["kvorum", "watch", "hello", "--rev=1"], environment, folder / "watch.log", "PUT\nhello\nworld\n"):
            expect(console_clusters(printed), '"phase":"Running"', "the console of kvorum up")
        seconds = time.monotonic() - begin
        with printing(["kvorum", "console", "--port=0"], environment, folder / "console.log", "#token=") as printed:
            expect(console_clusters(printed), '"phase":"Running"', "kvorum console")
    return f"a cluster, a put, a watch and the console after {seconds:.1f} s"


def backup_and_undo(place: Place) -> str:
    """With the unpacked archive alone: three members, a backup, and the undo of a write whose history is compacted."""
    folder = place.folder("undo")
    with cluster_of_archive(place, folder, 3) as (environment, _):

        def kvorum(*words: object) -> str:
            return call("kvorum", *words, cwd=folder, env=environment)

        def put(value: str) -> int:
            return int(json.loads(kvorum("put", "config/a", value, "--write-out=json"))["header"]["revision"])

        good, backups = put("good"), folder / "backups"
        kvorum("backup", f"--endpoints={environment['ETCDCTL_ENDPOINTS']}", f"--destination={backups}", "--id=first")
        kvorum("verify", f"--destination={backups}", "--id=first")
        call(place.etcdctl, "compact", put("bad"), env=environment)
        preview = kvorum("undo", "config/", "--prefix", f"--rev={good}", f"--from-backup={backups}")
        expect(kvorum("get", "config/a"), "config/a\nbad\n", "the key after the preview")
        kvorum(*shlex.split(preview.splitlines()[-1])[1:])
        expect(kvorum("get", "config/a"), "config/a\ngood\n", "the key after the undo")
    return "three members, a verified backup, and an undo from it"


@contextmanager
def cluster_of_archive(place: Place, folder: Path, members: int) -> Iterator[tuple[dict[str, str], str]]:
    """Runs the archive's kvorum up, and yields the environment of its clients and its output."""
    environment = place.environment()
    environment["PATH"] = f"{place.work}/archive/kvorum-{place.version}/bin:{environment['PATH']}"
    with printing(["kvorum", "up", f"--members={members}", f"--base-port={low_port()}"], environment, folder / "up.log", "kvorum watch hello") as printed:
        environment["ETCDCTL_ENDPOINTS"] = printed.split("ETCDCTL_ENDPOINTS=")[1].split()[0]
        environment["ETCDCTL_DIAL_TIMEOUT"] = environment["ETCDCTL_COMMAND_TIMEOUT"] = "60s"
        yield environment, printed


def low_port() -> int:
    """A base port for kvorum up. The ports of its first three members are free, and below those that Linux gives to connections."""
    for base in range(2500, 2760, 10):
        try:
            for port in (base + member + offset for member in (0, 20000, 30000) for offset in range(4)):
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return base
    raise Wrong("no base port is free")


@contextmanager
def printing(command: list[str], env: dict[str, str], log: Path, wanted: str) -> Iterator[str]:
    """Runs a command in the folder of its log, and yields its output once that contains `wanted`."""
    with log.open("wb") as sink:
        process = subprocess.Popen(command, env=env, cwd=log.parent, stdin=subprocess.DEVNULL, stdout=sink, stderr=subprocess.STDOUT)
    try:
        latest = time.monotonic() + READY_SECONDS
        while wanted not in (printed := log.read_text(errors="replace")):
            if process.poll() is not None or time.monotonic() > latest:
                raise Wrong(f"{' '.join(command)} did not print '{wanted}':\n{log.read_text(errors='replace')[-4000:]}")
            time.sleep(0.1)
        yield printed
    finally:
        process.terminate()
        process.wait(CALL_SECONDS)


def console_clusters(printed: str) -> str:
    """The list of clusters from the console whose address a command has printed."""
    url, token = printed.split("Console: ")[1].split()[0].split("#token=")
    request = urllib.request.Request(f"{url}api/v1/clusters", headers={"Authorization": f"Bearer {token}"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=READY_SECONDS) as response:
        return str(response.read().decode())


def package(place: Place) -> str:
    """The files of the Debian package, and the command of its unit."""
    root = place.folder("package") / "root"
    call("dpkg-deb", "-x", place.file(f"kvorum_{place.version.replace('-', '~')}_{ARCHITECTURE}.deb"), root)
    call("md5sum", "--check", "--quiet", package_sums(place, root), cwd=root)
    unit = (root / "usr/lib/systemd/system/kvorum.service").read_text()
    command = re.search(r"^ExecStart=(\S+) --config-file (\S+)$", unit, re.MULTILINE)
    if not command or "Type=notify" not in unit:
        raise Wrong(f"the unit has no such command:\n{unit}")
    client, peer = free_ports(place)
    settings = root / command[2].lstrip("/")
    text = settings.read_text().replace(":2379", f":{client}").replace(":2380", f":{peer}").replace("/var/lib", f"{root}/var/lib")
    settings.write_text(text)
    (root / "var/lib/kvorum").mkdir(parents=True)
    notify = root.parent / "notify"
    started = [root / command[1].lstrip("/"), "--config-file", settings]
    with ready(started, place.environment(), root.parent / "log", (notify, str(notify))) as member:
        put_and_get(place, client)
        settings.write_text(text + "max-learners: 2\n")
        reload = re.findall(r"^ExecReload=(.*)$", unit, re.MULTILINE)[0].replace("$$", "$")
        call(*shlex.split(reload), env={"MAINPID": str(member.pid)})
        latest = time.monotonic() + READY_SECONDS
        while "reloaded the configuration" not in (log := (root.parent / "log").read_text()) and member.poll() is None and time.monotonic() < latest:
            time.sleep(0.1)
        expect(log.partition("reloaded the configuration")[2], "max-learners", "the log after a reload")
    return "the unit's commands serve and reload"


def package_sums(place: Place, root: Path) -> Path:
    control = root.parent / "control"
    call("dpkg-deb", "-e", place.file(f"kvorum_{place.version.replace('-', '~')}_{ARCHITECTURE}.deb"), control)
    return control / "md5sums"


def installed(place: Place) -> str:
    """The Debian package in a Debian of its own: installed, run as its user, removed, purged."""
    if os.geteuid() != 0 or not shutil.which("debootstrap"):
        raise CannotRun("it needs root and debootstrap")
    root = place.folder("debian")
    call("debootstrap", "--variant=minbase", "--include=adduser,init-system-helpers,libstdc++6,zlib1g", {"amd64": "bookworm", "arm64": "trixie"}[ARCHITECTURE], root)
    shutil.copy(place.file(f"kvorum_{place.version.replace('-', '~')}_{ARCHITECTURE}.deb"), root / "kvorum.deb")
    inside = ["chroot", root]
    call(*inside, "dpkg", "-i", "/kvorum.deb", env=place.environment())
    expect(call(*inside, "stat", "-c", "%U %G %a", "/var/lib/kvorum"), "kvorum kvorum 700", "the data's folder")
    client, peer = free_ports(place)
    settings = root / "etc/kvorum/kvorum.yaml"
    settings.write_text(settings.read_text().replace(":2379", f":{client}").replace(":2380", f":{peer}"))
    notify = root / "run/notify"
    start = [*in_root(root, "kvorum:kvorum"), "kvorum", "--config-file", "/etc/kvorum/kvorum.yaml"]
    with ready(start, {"PATH": place.environment()["PATH"]}, place.work / "debian.log", (notify, "/run/notify")):
        put_and_get(place, client)
    call(*inside, "dpkg", "-r", "kvorum", env=place.environment())
    if not (root / "var/lib/kvorum/default/member").exists() or not settings.exists():
        raise Wrong("removing the package took data or configuration")
    call(*inside, "dpkg", "-P", "kvorum", env=place.environment())
    left = [str(path.relative_to(root)) for path in root.rglob("*kvorum*") if path.name != "kvorum.deb" and "proc" not in path.parts]
    if left:
        raise Wrong(f"purging the package left {left}")
    return "installed, served, removed and purged"


def plugin(place: Place) -> str:
    """`kubectl kvorum`, laid out as krew does."""
    packed = place.file(f"kubectl-kvorum-*-linux-{ARCHITECTURE}.tar.gz")
    entry = place.file("kvorum.yaml").read_text().split(packed.name, 1)[-1]
    expect(entry.split("uri:")[0], hashlib.sha256(packed.read_bytes()).hexdigest(), "krew's manifest")
    with tarfile.open(packed) as tar:
        if special := [member.name for member in tar if not (member.isreg() or member.isdir())]:
            raise Wrong(f"krew unpacks only files and directories, and not {special[:3]}")
    program = re.search(r"bin: (\S+)", entry)
    folder, links = place.folder("plugin"), place.folder("krew-bin")
    call("tar", "-xzf", packed, "--strip-components=1", cwd=folder)
    if not program:
        raise Wrong("krew's manifest names no program")
    (links / "kubectl-kvorum").symlink_to(folder / program[1])
    environment = place.environment()
    environment["PATH"] = f"{links}:{environment['PATH']}"
    command = ["kubectl", "kvorum"] if shutil.which("kubectl", path=environment["PATH"]) else ["kubectl-kvorum"]
    expect(call("env", *command, "--help", env=environment), "Usage: kubectl kvorum", "its help")
    expect(call("env", *command, "--version", env=environment), f"kubectl kvorum {place.version}", "its version")
    environment["JAVA_HOME"] = str(folder / "lib/runtime")
    expect(call(folder / "lib/store/bin/kvorum", "get", "--help", env=environment), "--prefix", "the client that it runs")
    return " ".join(command)


def chart(place: Place) -> str:
    packed = place.file("kvorum-chart-*.tgz")
    call(place.helm, "lint", "--strict", packed)
    rendered = call(place.helm, "template", "kvorum", packed, "--namespace", "kvorum-system")
    expect(rendered, f"/kvorum-operator:{place.version}", "the operator's image")
    layers = layout(place, place.file("kvorum-chart-*.oci.tar"))
    if layers != [hashlib.sha256(packed.read_bytes()).hexdigest()]:
        raise Wrong("the chart for registries is another than the packed one")
    if not place.kubeconfig:
        return "linted and rendered"
    there = ["--kubeconfig", str(place.kubeconfig), "--namespace", "release-check"]
    # Such as HELM_KUBEAPISERVER, which would count for more than the file.
    env = {name: value for name, value in os.environ.items() if not name.startswith("HELM_KUBE")}
    call(place.helm, "install", "release-check", packed, *there, "--create-namespace", env=env)
    try:
        expect(call(place.helm, "status", "release-check", *there, env=env), "STATUS: deployed", "the installed chart")
    finally:
        call(place.helm, "uninstall", "release-check", *there, env=env)
    return "linted, rendered and installed"


def store_chart(place: Place) -> str:
    packed = place.file("kvorum-store-chart-*.tgz")
    rendered = call(place.helm, "template", "shop", packed, "--set", "auth.token.type=simple")
    expect(rendered, f'/kvorum:{place.version}"', "the store's image")
    layers = layout(place, place.file("kvorum-store-chart-*.oci.tar"))
    if layers != [hashlib.sha256(packed.read_bytes()).hexdigest()]:
        raise Wrong("the store's chart for registries differs from the packed one")
    return "rendered"


def bundle(place: Place) -> str:
    """The OLM bundle agrees with itself: folder and image, kinds, images and account. No OLM runs it here."""
    folder, unpacked, name = place.folder("bundle"), place.folder("bundle-image"), "kvorum-olm-bundle-*.oci.tar"
    call("tar", "-xzf", place.file("kvorum-olm-bundle-*.tar.gz"), "--strip-components=1", cwd=folder)
    for layer in layout(place, place.file(name)):
        call("tar", "-xf", blob(place, name, layer), cwd=unpacked)
    call("diff", "-r", folder, unpacked)
    expect((folder / "metadata/annotations.yaml").read_text(), "registry+v1", "the bundle's annotations")
    manifests = {path.name: path.read_text() for path in (folder / "manifests").iterdir()}
    csv = manifests.pop("kvorum-operator.clusterserviceversion.yaml", "")
    expect(csv, f"name: kvorum-operator.v{place.version}\n", "the ClusterServiceVersion")
    kind = r'name: "?(\w+\.kvorum\.io)\b'
    owned, brought = set(re.findall(kind, csv)), set(re.findall(kind, "\n".join(manifests.values())))
    if not owned or owned != brought:
        raise Wrong(f"the bundle owns {sorted(owned)} and brings {sorted(brought)}")
    head, _, deployment = csv.partition("\n      deployments:\n")
    related = re.findall(rf' image: "(\S+):{re.escape(place.version)}"', head)
    used = re.findall(r'(?: image|KVORUM_IMAGE_REPOSITORY\s+value): "?([^\s"]+)', deployment)
    if len(related) != 2 or set(related) != {one.removesuffix(f":{place.version}") for one in used}:
        raise Wrong(f"the bundle lists the images {related} and uses {used}")
    accounts = set(re.findall(r'serviceAccountName: "?([\w-]+)', csv))
    if len(accounts) != 1:
        raise Wrong(f"rights and Deployment of the bundle are not of one account: {sorted(accounts)}")
    return f"{len(owned)} kinds, {' and '.join(related)}"


def layout(place: Place, packed: Path) -> list[str]:
    """Follows an archive of the OCI layout from its index: every digest is right. Returns the digests of all layers."""
    folder = place.folder(packed.name)
    call("tar", "-xf", packed, cwd=folder)
    layers: list[str] = []

    def read(entry: dict[str, Any]) -> bytes:
        digest = str(entry["digest"]).removeprefix("sha256:")
        data = (folder / "blobs/sha256" / digest).read_bytes()
        if hashlib.sha256(data).hexdigest() != digest or len(data) != entry["size"]:
            raise Wrong(f"{packed.name}: {digest} is damaged")
        return data

    def follow(index: dict[str, Any]) -> None:
        for entry in index.get("manifests", []):
            follow(json.loads(read(entry)))
        for entry in index.get("layers", []):
            read(entry)
            layers.append(str(entry["digest"]).removeprefix("sha256:"))
        if "config" in index:
            read(index["config"])

    follow(json.loads((folder / "index.json").read_bytes()))
    return layers


def images(place: Place) -> str:
    """The archives of images are whole and for both architectures. The image that the chart names is native wherever the release is."""
    for name in (STORE_IMAGE, JVM_IMAGE, "kvorum-operator-image-*.oci.tar"):
        layout(place, place.file(name))
        found = set(of_architectures(place, name))
        if found != {"amd64", "arm64"}:
            raise Wrong(f"{name} is for {sorted(found)}")
    values = call(place.helm, "show", "values", place.file("kvorum-chart-*.tgz"), "--jsonpath={.store.repository}").strip()
    for name, repository, wanted in ((STORE_IMAGE, values, set(place.natives())), (JVM_IMAGE, f"{values}-jvm", set())):
        expect((place.work / place.file(name).name / "index.json").read_text(), f'"{repository}:{place.version}"', f"the name of {name}")
        found = {one for one in ("amd64", "arm64") if image_parts(place, name, one)[1]["Entrypoint"] == [NATIVE_PROGRAM]}
        if found != wanted:
            raise Wrong(f"{name} is native for {sorted(found)}, and should be for {sorted(wanted)}")
    return f"all are for amd64 and arm64; the store's is native for {' and '.join(sorted(place.natives())) or 'neither'}"


def blob(place: Place, name: str, digest: str) -> Path:
    """Of an archive that `layout` has unpacked."""
    return place.work / place.file(name).name / "blobs/sha256" / digest.removeprefix("sha256:")


def of_architectures(place: Place, name: str) -> dict[str, str]:
    """Digests of the images for each architecture."""
    top = json.loads((place.work / place.file(name).name / "index.json").read_bytes())["manifests"][0]
    return {entry["platform"]["architecture"]: entry["digest"] for entry in json.loads(blob(place, name, top["digest"]).read_bytes())["manifests"]}


def image_parts(place: Place, name: str, architecture: str) -> tuple[list[dict[str, Any]], dict[str, Any]]:
    """The layers and the configuration of one architecture's image."""
    manifest = json.loads(blob(place, name, of_architectures(place, name)[architecture]).read_bytes())
    return manifest["layers"], json.loads(blob(place, name, manifest["config"]["digest"]).read_bytes())["config"]


def image(place: Place, architecture: str = ARCHITECTURE, emulator: Path | None = None) -> str:
    """The store's image, and the JVM image where that is another one."""
    if os.geteuid() != 0:
        raise CannotRun("it needs root")
    builds = {"native": STORE_IMAGE, "JVM": JVM_IMAGE} if architecture in place.natives() else {"JVM": STORE_IMAGE}
    times = [f"{build} after {run_image(place, name, architecture, emulator):.1f} s" for build, name in builds.items()]
    return f"{architecture} serves: {', '.join(times)}"


def run_image(place: Place, name: str, architecture: str, emulator: Path | None) -> float:
    """An image as a root file system: its entry point serves, for its own user. Returns the seconds until it is ready."""
    layers, config = image_parts(place, name, architecture)
    root = place.folder(f"{place.file(name).stem}-{architecture}")
    for layer in layers:
        with tarfile.open(blob(place, name, layer["digest"])) as tar:
            tar.extractall(root, filter="fully_trusted")
    (root / "data").mkdir()
    os.chown(root / "data", 1001, 1001)
    runner = []
    if emulator:
        shutil.copy(emulator, root / "emulator")
        runner = ["/emulator"]
    port, options = flags(place, Path("/data/default"))
    variables = dict(entry.split("=", 1) for entry in config["Env"])
    command = [*in_root(root, config["User"]), *runner, *config["Entrypoint"], *options]
    begin = time.monotonic()
    with ready(command, variables, place.work / f"image-{architecture}.log", (root / "tmp/notify", "/tmp/notify")):
        seconds = time.monotonic() - begin
        put_and_get(place, port)
    if not emulator:
        like_etcd(place, root, config, variables)
        pre_stop_hook(root, config, variables)
    return seconds


def pre_stop_hook(root: Path, config: dict[str, Any], variables: dict[str, str]) -> None:
    """The hook of operators before 0.6.0 reaches the agent, here a stand-in, whichever build the image has."""
    lifecycle = (ROOT / "operator/core/src/test/resources/golden/agent-exec-hook.yaml").read_text()
    hook = re.findall(r'- "(.*)"', lifecycle)

    class Agent(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            self.wfile.write(b"ok\n" if self.rfile.readline() == b"deregister\n" else b"unknown request\n")

    path = root / "tmp/kvorum-agent.sock"
    with socketserver.UnixStreamServer(str(path), Agent) as agent:
        path.chmod(0o777)
        threading.Thread(target=agent.serve_forever, daemon=True).start()
        try:
            expect(call(*in_root(root, config["User"]), *hook, env=variables), "deregistered", "the preStop hook")
        finally:
            agent.shutdown()


def like_etcd(place: Place, root: Path, config: dict[str, Any], variables: dict[str, str]) -> None:
    """The image without arguments and with commands for etcd's image, each in a network of its own."""
    inside = in_root(root, config["User"])
    network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    # 127.0.0.2 is served only by a member that listens on all addresses.
    for number, (command, host) in enumerate(
        [
            (config["Entrypoint"], "127.0.0.2"),
            ([*config["Entrypoint"], "etcd", "--name=default"], "127.0.0.1"),
            (["/usr/local/bin/etcd", "--data-dir=/etcd-data"], "127.0.0.1"),
        ]
    ):
        notify = f"/tmp/notify-{number}"
        with ready([*network, *inside, *command], variables, place.work / "like-etcd.log", (root / notify[1:], notify)) as member:
            put = ["kvorum", "put", "a", "b", f"--endpoints={host}:2379", "--dial-timeout=60s"]
            expect(call("nsenter", "--net", "--target", member.pid, *inside, *put, env=variables), "OK", "put inside the image")


def emulated(place: Place) -> str:
    """The image for the other architecture, which this machine runs slowly."""
    other, program = {"amd64": ("arm64", "qemu-aarch64-static"), "arm64": ("amd64", "qemu-x86_64-static")}[ARCHITECTURE]
    emulator = shutil.which(program)
    if not emulator:
        raise CannotRun(f"it needs {program}")
    return image(place, other, Path(emulator))


def discovery(place: Place) -> str:
    """A Java program of somebody else depends on the discovery library, and finds a service with it."""
    folder = place.folder("caller")
    (folder / "pom.xml").write_text(POM.format(repository=place.file("maven").as_uri(), version=place.version))
    (folder / "Resolve.java").write_text(RESOLVE)
    own = re.search(r"-Dmaven\.repo\.local=(\S+)", os.environ.get("MAVEN_OPTS", ""))
    known, repository = Path(own[1]) if own else Path.home() / ".m2/repository", folder / "repository"
    if known.exists():  # what it has from elsewhere need not be fetched again, but nothing of Kvorum is taken from there
        call("cp", "-a", "--reflink=auto", known, repository)
        shutil.rmtree(repository / "io/kvorum", ignore_errors=True)
    resolve = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath"
    call(ROOT / "mvnw", "-B", "-q", "-f", "pom.xml", f"-Dmaven.repo.local={repository}", resolve, "-Dmdep.outputFile=classpath", cwd=folder)
    classpath = (folder / "classpath").read_text()
    expect(classpath, f"kvorum-discovery-{place.version}.jar", "the class path")
    home = place.work / f"archive/kvorum-{place.version}"
    port, options = flags(place, folder / "data")
    notify = folder / "notify"
    with ready([home / "bin/kvorum", *options], place.environment(), folder / "log", (notify, str(notify))):
        entry = json.dumps({"Op": 0, "Addr": "10.0.0.1:8080", "Metadata": {}})
        call(place.etcdctl, f"--endpoints=127.0.0.1:{port}", "put", "services/orders/orders-1", entry)
        java = [home / "lib/runtime/bin/java", "-cp", classpath, "Resolve.java", f"127.0.0.1:{port}"]
        expect(call(*java, cwd=folder, env=place.environment()), "found 10.0.0.1:8080", "the found service")
    return "found with the library from the release"


def notes(place: Place) -> str:
    """What people and scanners read."""
    expect(place.file("RELEASE-NOTES.md").read_text(), f"# Kvorum {place.version}\n", "the release notes")
    parts = json.loads(place.file("kvorum-*.cdx.json").read_text())["components"]
    names = {part["name"] for part in parts}
    if not {"netty-buffer", "openjdk", "libc6", "lit-html"} <= names:
        raise Wrong("the SBOM does not name Netty, the Java runtime, the C library and lit-html")
    if place.natives() and not {"substratevm", "quarkus-netty"} <= names:
        raise Wrong("the SBOM does not name what only the native executable contains")
    with tarfile.open(place.file("kvorum-*-licences.tar.gz")) as tar:
        listed = tar.extractfile(f"kvorum-{place.version}-licences/THIRD-PARTY.md")
        table = listed.read().decode() if listed else ""
        for name in ("netty-buffer", "lit-html"):
            expect(table, name, "the list of licences")
        expect("\n".join(tar.getnames()), "texts/lit-html/LICENSE", "the texts of licences")
    return f"{len(parts)} components"


def clone(url: str, place: Place) -> str:
    """The store built from a fresh clone."""
    folder = place.work / "clone"
    call("git", "clone", "-q", url, folder)
    call(folder / "mvnw", "-B", "-q", "-DskipTests", "-Dkvorum.aot.skip", "-pl", "store/server", "-am", "package", cwd=folder)
    port, options = flags(place, place.work / "clone-data")
    notify = place.work / "clone-notify"
    with ready([folder / "store/server/target/kvorum/bin/kvorum", *options], dict(os.environ), place.work / "clone.log", (notify, str(notify))):
        put_and_get(place, port)
    return "built and serves"


def run(name: str, step: Callable[[], str], may_skip: Sequence[str]) -> Literal["passed", "failed", "skipped"]:
    begin = time.monotonic()
    try:
        told = step()
    except CannotRun as lack:
        if name in may_skip:
            print(f"{name}: SKIPPED, {lack}", flush=True)
            return "skipped"
        print(f"{name}: FAILED, it did not run, because {lack}; to go without it, pass --allow-skip {name}", flush=True)
        return "failed"
    except (Wrong, OSError, subprocess.TimeoutExpired) as wrong:
        print(f"{name}: FAILED, {wrong}", flush=True)
        return "failed"
    print(f"{name}: ok, {told} ({time.monotonic() - begin:.0f} s)", flush=True)
    return "passed"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release", type=Path)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--allow-skip", type=lambda names: names.split(","), default=[], metavar="CHECK,...")
    parser.add_argument("--etcdctl", type=Path, default=Path(os.environ.get("PEERS_BIN", ROOT / "e2e/harness/peers/bin")) / "etcdctl")
    parser.add_argument("--helm", default=os.environ.get("HELM", "helm"))
    parser.add_argument("--clone")
    parser.add_argument("--install-into", type=Path, metavar="KUBECONFIG")
    given = parser.parse_args()
    if given.install_into and not given.install_into.is_file():
        parser.error(f"{given.install_into} is not a file")
    for program in (given.etcdctl, given.helm, "go", "dpkg-deb"):
        if not shutil.which(program):
            parser.error(f"{program} is missing")
    with tempfile.TemporaryDirectory(prefix="kvorum-release-", ignore_cleanup_errors=True) as temporary:
        work = Path(temporary)
        work.chmod(0o755)
        release = work / "release"
        shutil.copytree(given.release, release)
        version = re.match(r"# Kvorum (\S+)", (release / "RELEASE-NOTES.md").read_text())
        if not version:
            parser.error(f"{given.release} has no release notes that say its version")
        place = Place(release, version[1], work, given.etcdctl.resolve(), given.helm, given.install_into)
        steps = [checksums, archive, native_archive, first_minute, backup_and_undo, package, plugin, chart, store_chart, bundle, discovery]
        if not given.quick:
            steps += [notes, images, image, emulated, installed]
        results = [run(step.__name__, lambda step=step: step(place), given.allow_skip) for step in steps]  # type: ignore[misc]
        if given.clone:
            results.append(run("clone", lambda: clone(given.clone, place), given.allow_skip))
        call(CLUSTER, "stop", work / "ports")
    print(f"{results.count('passed')} passed, {results.count('failed')} failed, {results.count('skipped')} skipped")
    return 1 if "failed" in results else 0


if __name__ == "__main__":
    sys.exit(main())
