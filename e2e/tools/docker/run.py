#!/usr/bin/env python3
"""Runs the README's Docker command and every example of docs/docker.md on a real Docker engine, and on Podman.

It builds a clone of the last commit, and packs the image archives from the built tree. It needs root.
The last line is "N passed, N failed".
"""

import argparse
import base64
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import inputs
from engine import COMMAND_SECONDS, OUTPUT_CHARACTERS_MAX, WAIT_SECONDS, Engine, Failure, call, eventually, started
from inputs import ROOT

MEMBER_PORTS = (2379, 22379, 32379)
BUILD_SECONDS = 2 * COMMAND_SECONDS


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        raise Failure(f"{what} is {actual!r}, and should be {expected!r}")


def blocks(text: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)


def sections(page: str) -> dict[str, str]:
    """Returns the text of each section that has an example, by its heading."""
    parts = re.split(r"^#+ (.*)\n", page, flags=re.MULTILINE)
    return {heading: text for heading, text in zip(parts[1::2], parts[2::2]) if "```" in text}


def commands(section: str) -> list[str]:
    return [line.removeprefix("$ ") for block in blocks(section, "console") for line in block.splitlines()]


def clone_as_on_windows(directory: Path) -> None:
    """Git converts the line endings where it may. No file is executable, and only the owner may read any."""
    call("git", "clone", "--quiet", "--config=core.autocrlf=true", ROOT, directory)
    call("chmod", "-R", "u=rwX,go=", directory)
    call("find", directory, "-type", "f", "-exec", "chmod", "600", "{}", "+")


@dataclass(frozen=True)
class Suite:
    engine: Engine
    clone: Path
    downloads: Path
    image: str
    manual: dict[str, str]

    def curl(self, arguments: str) -> str:
        return self.engine.run(f"curl --silent --show-error --fail --max-time 30 {arguments}")

    def expect_hello(self, port: int) -> None:
        """Reads the key of the examples as a client on the host."""
        response = eventually(lambda: self.curl(f"""http://127.0.0.1:{port}/v3/kv/range --data '{{"key": "aGVsbG8="}}'"""))
        expect([base64.b64decode(kv["value"]) for kv in json.loads(response).get("kvs", [])], [b"world"], f"hello at port {port}")

    def expect_console(self, printed: str) -> None:
        links = re.findall(r"Console: (\S+)#token=([\w-]+)", printed)
        if not links:
            raise Failure(f"no URL of the console was printed:\n{printed[-OUTPUT_CHARACTERS_MAX:]}")
        url, token = links[-1]
        expect("<title>" in self.curl(url), True, "the presence of a title in the console's page")
        expect(self.engine.run(f"curl --silent --output /dev/null --write-out '%{{http_code}}' {url}api/v1/clusters"), "401", "the status without a token")

        def healthy() -> str:
            api = f"--header 'Authorization: Bearer {token}' {url}api/v1/clusters"
            (listed,) = json.loads(self.curl(api))["items"]
            cluster = json.loads(self.curl(f"{api}/cluster/{listed['name']}"))
            expect((cluster["healthy"], sorted(member["name"] for member in cluster["memberList"])), (True, ["m1", "m2", "m3"]), "the console's cluster")
            return ""

        eventually(healthy)

    def type_in(self, lines: list[str], directory: Path) -> str:
        """Runs commands as a person does, who starts the next one when a new container serves."""
        printed = ""
        for line in lines:
            printed += self.engine.run(line, directory)
            if " run -d " in line:
                eventually(lambda: self.curl("http://127.0.0.1:2379/readyz"))
        return printed

    def remove_containers(self) -> None:
        for program in ("docker", "podman"):
            self.engine.run(f"{program} ps --all --quiet | xargs -r {program} rm --force; {program} volume ls --quiet | xargs -r {program} volume rm")

    def readme(self) -> None:
        (command,) = (block.strip() for block in blocks((self.clone / "README.md").read_text(), "bash") if block.startswith("docker compose "))
        log, deadline = self.clone.parent / "up.log", time.monotonic() + BUILD_SECONDS
        with log.open("wb") as sink:
            up = subprocess.Popen(
                self.engine.entering(command, self.clone), env=self.engine.environment, stdin=subprocess.DEVNULL, stdout=sink, stderr=sink, start_new_session=True
            )
        try:
            while not re.search(r"#token=\S+\s", printed := log.read_text(errors="replace")) and up.poll() is None and time.monotonic() < deadline:
                time.sleep(0.5)
            self.expect_console(printed)
            self.curl("""http://127.0.0.1:2379/v3/kv/put --data '{"key": "aGVsbG8=", "value": "d29ybGQ="}'""")
            for port in MEMBER_PORTS:
                self.expect_hello(port)
            published = re.findall(r"(\S+):\d+->", self.engine.run("docker ps --format '{{.Ports}}'"))
            expect(published, ["127.0.0.1"] * 4, "the list of published addresses")
        finally:
            if up.poll() is None:
                os.killpg(up.pid, signal.SIGINT)
            up.wait(WAIT_SECONDS)

        def stopped() -> str:
            expect(self.engine.run("docker ps --quiet"), "", "the list of containers after Ctrl-C")
            return ""

        eventually(stopped)
        self.engine.run("docker compose down && docker compose up --detach m1 m2 m3", self.clone)
        self.expect_hello(2379)

    def start_from_a_clone(self, section: str) -> None:
        self.engine.run("docker compose up --detach --wait", self.clone)
        eventually(lambda: self.engine.run("docker compose logs console | grep '#token='", self.clone))
        *running, down = commands(section)
        self.expect_console(self.type_in(running, self.clone))
        self.expect_hello(32379)
        self.type_in([down], self.clone)
        expect(self.engine.run("docker ps --all --quiet; docker volume ls --quiet"), "", "the list of containers and volumes")

    def build_the_image(self, section: str) -> None:
        """The commands get the base images in the way that the section describes."""
        # The target native needs Mandrel from a registry, so the workflow ci.yml builds it.
        in_readme = re.findall(r"^docker build (?!.*--target native).*", (self.clone / "README.md").read_text(), re.MULTILINE)
        expect(in_readme, commands(section), "the README's list of builds")
        for command in commands(section):
            self.engine.run(command + "".join(f" --build-arg {name}" for name in inputs.BASES), self.clone)
        # In this mode, Java does not start unless it can use the cache.
        self.engine.run(f"docker run --rm --env JAVA_TOOL_OPTIONS=-XX:AOTMode=on {self.image} version")
        self.expect_configuration_of("kvorum-store.tar", self.image)
        self.expect_operator()

    def expect_operator(self) -> None:
        """Under the chart's restrictions, the operator gets as far as its first request to the API server, which is absent here."""
        image = self.image.replace(":", "-operator:")
        version = self.engine.run(f"docker run --rm --network none {image} --version")
        expect(version.splitlines()[-1], f"kvorum-operator {self.image.split(':')[1]}", "the operator's version")
        self.expect_configuration_of("kvorum-operator.tar", image, without="-XX:AOTCache=/opt/kvorum/lib/kvorum-operator.aot")
        self.engine.run(
            "docker run --detach --name operator --network none --read-only --cap-drop ALL --env _JAVA_OPTIONS=-Djava.io.tmpdir=/dev/shm"
            f" --env KUBERNETES_MASTER=http://127.0.0.1:9 {image}"
        )
        eventually(lambda: self.engine.run("docker logs operator 2>&1 | grep 'Connection refused: /127.0.0.1:9'"))

    def expect_configuration_of(self, archive: str, image: str, without: str = "") -> None:
        """Compares an image of the Dockerfile with that of images/pom.xml, apart from the entrypoint's argument `without`."""

        def configuration() -> dict[str, object]:
            config = json.loads(self.engine.run(f"docker image inspect {image}"))[0]["Config"]
            entrypoint = [argument for argument in config["Entrypoint"] if argument != without]
            return {"Entrypoint": entrypoint, "Env": sorted(config["Env"])} | {field: config.get(field) for field in ("Cmd", "User", "ExposedPorts")}

        built = configuration()
        self.engine.run(f"docker tag {image} localhost/built && docker load -i images/target/{archive}", self.downloads)
        packed = configuration()
        self.engine.run(f"docker tag localhost/built {image}")
        expect(built, packed, f"the configuration of the Dockerfile's {image}, compared with that of images/pom.xml,")

    def load_the_image(self, section: str) -> None:
        """Each command of the section is an alternative."""
        for command in commands(section):
            self.engine.run(f"docker images --quiet {self.image} | xargs -r docker rmi --force")
            self.engine.run(command, self.downloads)
            self.engine.run(f"docker run --rm {self.image} version")

    def one_member(self, section: str, program: str = "docker") -> None:
        lines = commands(section)
        expect(self.type_in(lines, self.downloads).splitlines()[-2:], ["hello", "world"], "the output of get")
        (start,) = (line for line in lines if " run -d " in line)
        self.type_in([f"{program} rm --force kvorum", start], self.downloads)
        self.expect_hello(2379)

    def compose(self, section: str, ports: tuple[int, ...]) -> None:
        directory = Path(tempfile.mkdtemp(dir=self.clone.parent))
        (file,) = blocks(section, "yaml")
        (directory / "compose.yaml").write_text(file)
        self.type_in(commands(section), directory)
        self.engine.run("docker compose down && docker compose up --detach --wait", directory)
        for port in ports:
            self.expect_hello(port)
        expect(self.engine.run("docker compose exec $(docker compose config --services | head -n 1) kvorum get hello", directory), "hello\nworld\n", "hello")
        self.engine.run("docker compose down --volumes", directory)

    def other_archives(self) -> None:
        """Every tool takes the archives of -Pimage, under the names that the chart uses."""
        for archive, image in (("store", self.image), ("operator", self.image.replace(":", "-operator:"))):
            file, java = f"images/target/kvorum-{archive}.tar", f"run --rm --network none --entrypoint /opt/java/bin/java docker.io/{image} --version"
            for load in (f"docker load -i {file}", f"skopeo copy oci-archive:{file} docker-daemon:{image}"):
                self.engine.run(f"docker images --quiet {image} | xargs -r docker rmi --force; {load} && docker {java}", self.downloads)
            self.engine.run(f"podman rmi --all --force; podman load -i {file} && podman {java}", self.downloads)

    def checks(self) -> list[tuple[str, Callable[[], None]]]:
        """The examples run twice: with the image of the Dockerfile, and then with that of a release."""
        examples: list[tuple[str, Callable[[str], None]]] = [
            ("Run one member", self.one_member),
            ("Run three members with Compose", partial(self.compose, ports=MEMBER_PORTS)),
            ("Replace etcd's image", partial(self.compose, ports=())),
        ]
        order: list[tuple[str, Callable[[str], None]]] = [
            ("Start from a clone", self.start_from_a_clone),
            ("Build the image", self.build_the_image),
            *examples,
            ("Load the image of a release", self.load_the_image),
            *examples,
            ("Podman", partial(self.one_member, program="podman")),
        ]
        expect(set(self.manual), {heading for heading, _ in order}, "the set of sections with examples")
        return [("README", self.readme), *((heading, partial(check, self.manual[heading])) for heading, check in order), ("Other archives", self.other_archives)]


def passes(suite: Suite, name: str, check: Callable[[], None]) -> bool:
    began = time.monotonic()
    try:
        check()
        print(f"{name}: ok ({time.monotonic() - began:.0f} s)", flush=True)
        return True
    except (Failure, subprocess.TimeoutExpired) as failure:
        logs = suite.engine.run("docker ps --all; docker ps --all --quiet | xargs -r -n 1 docker logs --tail 15 2>&1")
        print(f"{name}: FAILED, {failure}\n{logs}", flush=True)
        return False
    finally:
        suite.remove_containers()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--state", type=Path, metavar="DIR", help="keep the engine's images and build cache there for the next run")
    parser.add_argument("--only", default="", metavar="REGEX", help="run only the checks with such a name; later ones use the images of earlier ones")
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    version = call(ROOT / "release/version").strip()
    with tempfile.TemporaryDirectory(prefix="kvorum-docker-") as temporary:
        work = Path(temporary)
        clone, downloads = work / "My Kvorum", work / "downloads"
        clone_as_on_windows(clone)
        inputs.make_archives(downloads, version)
        with started((given.state or work / "state").resolve(), work / "dockerd.log", inputs.CACHE, inputs.BASES) as engine, engine.network_for_builds():
            print(engine.run("docker version --format 'Docker {{.Server.Version}}'; podman --version; skopeo --version"), end="", flush=True)
            inputs.load_bases(engine, work)
            suite = Suite(engine, clone, downloads, f"kvorum/kvorum:{version}", sections((clone / "docs/docker.md").read_text()))
            results = [passes(suite, name, check) for name, check in suite.checks() if re.search(given.only, name)]
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
