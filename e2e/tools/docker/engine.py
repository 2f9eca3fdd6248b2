"""A Docker engine and Podman in namespaces of their own, which share no socket, image or network with the machine's."""

import json
import os
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

COMMAND_SECONDS = 900
WAIT_SECONDS = 180
OUTPUT_CHARACTERS_MAX = 6000
# Later versions of Compose build through buildx, and refuse that of conda-forge, which reports no version.
PLUGINS = {"compose": "2.33.0", "buildx": "0.34.1"}
# Nothing listens here. A pull of a missing image therefore fails, and never reaches a registry.
NO_REGISTRY = "http://127.0.0.1:9"
SLIRP_RESOLVER = "10.0.2.3"
# The shell stays as process 1, because it reaps orphans. All processes of the namespace end with it.
BOOT = """
mount -t tmpfs tmpfs /run
for hidden in /etc/docker /etc/cni /var/lib/cni /var/lib/containers; do
    [ ! -d $hidden ] || mount -t tmpfs tmpfs $hidden
done
ip link set lo up
dockerd "$@" &
wait
"""


class Failure(Exception):
    """A command or a check did not do what the manual says."""


def call(*command: object, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    """Returns the standard output of a command that must succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS, check=False)
    if done.returncode:
        raise Failure(f"{shlex.join(words)} exited with {done.returncode}:\n{(done.stdout + done.stderr)[-OUTPUT_CHARACTERS_MAX:]}")
    return done.stdout


def eventually(attempt: Callable[[], str]) -> str:
    """Repeats an attempt until it no longer fails."""
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        try:
            return attempt()
        except Failure:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


@dataclass(frozen=True)
class Engine:
    """Runs commands as a user of the machine that the namespaces form."""

    pid: int
    environment: dict[str, str]

    def entering(self, command: str, cwd: Path = Path("/")) -> list[str]:
        namespaces = [f"--{kind}=/proc/{self.pid}/ns/{name}" for kind, name in (("net", "net"), ("mount", "mnt"), ("pid", "pid_for_children"))]
        return ["nsenter", *namespaces, "bash", "-ec", f"cd {shlex.quote(str(cwd))}; {command}"]

    def run(self, command: str, cwd: Path = Path("/")) -> str:
        return call(*self.entering(command, cwd), env=self.environment)

    @contextmanager
    def network_for_builds(self) -> Iterator[None]:
        """Lets builds, but no Compose project, reach what this machine reaches. It changes none of the machine's routes or rules."""
        self.run("iptables --insert DOCKER-USER ! --in-interface docker0 --out-interface tap0 --jump REJECT")
        with subprocess.Popen(["slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback", str(self.pid), "tap0"]) as slirp:
            try:
                eventually(lambda: self.run("ip route show default | grep tap0"))
                yield
            finally:
                slirp.terminate()


def link_plugins(directory: Path, cache: Path) -> None:
    """Adds the plugins that the machine's client lacks, from conda-forge."""
    directory.mkdir(parents=True, exist_ok=True)
    for name, version in PLUGINS.items():
        if any(Path(f"/usr/{lib}/docker/cli-plugins/docker-{name}").exists() for lib in ("lib", "libexec")):
            continue
        prefix = cache / f"{name}-{version}"
        program = prefix / f"bin/docker-{name}"
        if not program.exists():
            call("micromamba", "create", "--quiet", "--yes", "--prefix", prefix, "--override-channels", "--channel=conda-forge", f"docker-{name}={version}")
        (directory / program.name).unlink(missing_ok=True)
        (directory / program.name).symlink_to(program)


@contextmanager
def started(state: Path, log: Path, cache: Path, variables: dict[str, str]) -> Iterator[Engine]:
    """Starts the engine with its images and volumes in `state`. Commands get `variables` and nothing of the caller's Docker settings."""
    link_plugins(state / "home/.docker/cli-plugins", cache)
    settings = {"data-root": str(state / "docker"), "dns": [SLIRP_RESOLVER], "bip": "172.17.0.1/16"}
    (state / "daemon.json").write_text(json.dumps(settings))
    (state / "storage.conf").write_text(f'[storage]\ndriver = "overlay"\nrunroot = "/run/containers"\ngraphroot = "{state}/podman"\n')
    (state / "containers.conf").write_text('[containers]\nhttp_proxy = false\n[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\n')
    environment = variables | {
        "PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin",
        "HOME": str(state / "home"),
        "DOCKER_HOST": "unix:///run/docker.sock",
        "HTTPS_PROXY": NO_REGISTRY,
        "CONTAINERS_STORAGE_CONF": str(state / "storage.conf"),
        "CONTAINERS_CONF": str(state / "containers.conf"),
    }
    alone = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    with log.open("wb") as sink, subprocess.Popen(
        [*alone, "bash", "-ec", BOOT, "bash", f"--config-file={state}/daemon.json"], env=environment, stdin=subprocess.DEVNULL, stdout=sink, stderr=sink
    ) as process:
        try:
            # Until the engine listens, its namespaces may not exist yet, and a command would use the machine's own engine.
            deadline = time.monotonic() + WAIT_SECONDS
            while "API listen on" not in (printed := log.read_text(errors="replace")):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise Failure(f"dockerd did not start:\n{printed[-OUTPUT_CHARACTERS_MAX:]}")
                time.sleep(0.2)
            yield Engine(process.pid, environment)
        finally:
            process.kill()
