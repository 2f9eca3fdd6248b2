#!/usr/bin/env python3
"""Builds examples/java on Java 17 against a release's Maven repository, outside the checkout, and runs them.

Each example of discovery must find the instances of a service, and notice when one is killed.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from manual import add_dependency_block
from member import Logins, start_member
from processes import WAIT_SECONDS, Child, Processes, fetch, until

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
BUILD_SECONDS = 1200
QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
WEBFLUX = "<dependency><groupId>org.springframework</groupId><artifactId>spring-webflux</artifactId></dependency>"
ACTUATOR = "<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>"
JUNIT = "<dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>"
SPRING_PROPERTIES = """
management.endpoints.web.exposure.include=serviceregistry
kvorum.registration.ports.admin-grpc=9090
"""


@dataclass(frozen=True)
class Setup:
    jdk: Path
    server: Path
    repository: Path
    local_repository: Path
    version: str
    logins: Logins

    def build(self, project: Path, goal: str, versions: dict[str, str]) -> None:
        properties = {f"{name}.version": version for name, version in versions.items()} | {
            "kvorum.version": self.version,
            "kvorum.repository": self.repository.as_uri(),
            "maven.repo.local": str(self.local_repository),
        }
        options = " ".join([*QUICK_JVM, os.environ.get("MAVEN_OPTS", "")])
        variables = {"JAVA_HOME": str(self.jdk), "MAVEN_OPTS": options, "KVORUM_EXECUTABLE": str(self.server)}
        command = ["mvn", "-B", "-q", *(f"-D{name}={value}" for name, value in properties.items()), goal]
        subprocess.run(command, cwd=project, env=os.environ | variables, check=True, timeout=BUILD_SECONDS)

    def services(self, *arguments: str) -> str:
        """Runs `kvorum services` as the user orders, and returns its output."""
        login = self.logins.password
        flags = [f"--endpoints={login['KVORUM_ENDPOINTS']}", f"--user={login['KVORUM_USER']}:{login['KVORUM_PASSWORD']}", "--command-timeout=60s"]
        return subprocess.check_output([self.server, "services", *arguments, *flags], text=True, timeout=WAIT_SECONDS)

    def java(self, *arguments: str | Path) -> list[str | Path]:
        return [self.jdk / "bin/java", *QUICK_JVM, *arguments]


def copy_example(name: str, processes: Processes) -> Path:
    project = processes.directory / "project"
    shutil.copytree(ROOT / "examples/java" / name, project, ignore=shutil.ignore_patterns("target"))
    return project


def grpc(version: str, protobuf: str, login: Callable[[Logins], dict[str, str]], setup: Setup, processes: Processes) -> None:
    project = copy_example("grpc", processes)
    setup.build(project, "package", {"grpc": version, "protobuf": protobuf})
    jars = [jar.name for jar in (project / "target/dependency").iterdir()]
    assert f"protobuf-java-{protobuf}.jar" in jars, jars
    assert all(version in jar for jar in jars if jar.startswith("grpc-")), f"the library changed the version of gRPC: {jars}"

    # JRE images of Java 17 lack some modules of the JDK, such as jdk.random.
    java = setup.java("--limit-modules=java.se,jdk.unsupported,jdk.crypto.ec", "-cp", f"{project}/target/classes:{project}/target/dependency/*")
    variables = login(setup.logins)
    port = processes.port()
    server = processes.start("server", [*java, "example.OrdersServer", str(port)], variables)
    client = processes.start("client", [*java, "example.OrdersClient"], variables)
    until("the client lists the server", lambda: client.last_line("instances") == f"instances: [127.0.0.1:{port}]")
    until("the client calls the server", lambda: client.last_line("call") == "call: SERVING")
    server.process.kill()
    until("the client lists no server", lambda: client.last_line("instances") == "instances: []")
    until("calls fail", lambda: client.last_line("call").startswith("call failed: UNAVAILABLE"))
    processes.start("replacement", [*java, "example.OrdersServer", str(processes.port())], variables)
    until("the client calls the replacement", lambda: client.last_line("call") == "call: SERVING")


class WebPair:
    """Two instances of a web example. Both register as orders; the first one is asked what it sees."""

    def __init__(self, setup: Setup, processes: Processes, port_property: str, jar: Path) -> None:
        self.first, self.second = processes.port(), processes.port()

        def start(port: int, variables: dict[str, str]) -> Child:
            return processes.start(str(port), setup.java(f"-D{port_property}={port}", "-jar", jar), variables)

        self.start = start
        self.observer = start(self.first, setup.logins.certificate)
        self.victim = start(self.second, setup.logins.password)
        self.await_instances(self.first, self.second)
        until("calls reach both instances", lambda: self.called() == {str(self.first), str(self.second)})

    def get(self, path: str) -> str | None:
        return fetch(f"http://127.0.0.1:{self.first}/{path}")

    def called(self) -> set[str | None]:
        return {self.get("call") for _ in range(4)}

    def await_instances(self, *ports: int) -> None:
        expected = {f"127.0.0.1:{port}" for port in ports}

        def listed() -> bool:
            assert self.observer.process.poll() is None, "the application has exited"
            return set((self.get("instances") or "").split()) == expected

        until(f"the instances are {expected}", listed)

    def kill_second(self) -> None:
        self.victim.process.kill()
        self.await_instances(self.first)
        until("calls avoid the dead instance", lambda: self.called() == {str(self.first)})


def spring(boot: str, cloud: str, setup: Setup, processes: Processes) -> None:
    project = copy_example("spring", processes)
    shutil.copy(HERE / "SpringProbe.java", project / "src/main/java/example")
    pom = project / "pom.xml"
    pom.write_text(pom.read_text().replace("\n  </dependencies>", WEBFLUX + ACTUATOR + JUNIT + "\n  </dependencies>"))
    add_dependency_block(pom, with_bom=True)
    shutil.copy(HERE / "JetcdProbe.java", project / "src/main/java/example")
    (project / "src/test/java/io/kvorum/spring").mkdir(parents=True)
    shutil.copy(HERE / "RegistrationTest.java", project / "src/test/java/io/kvorum/spring")
    with (project / "src/main/resources/application.properties").open("a") as properties:
        properties.write(SPRING_PROPERTIES)
    setup.build(project, "package", {"spring-boot": boot, "spring-cloud": cloud})
    require_tests(project, 18)
    pair = WebPair(setup, processes, "server.port", project / "target/spring-example-1.jar")
    entry = fetch(f"http://127.0.0.1:{pair.second}/jetcd/127.0.0.1-{pair.first}")
    assert f"127.0.0.1:{pair.first}" in (entry or ""), f"jetcd has read {entry}"

    until("the reactive client sees services and metadata", lambda: pair.get("zones") == "[orders:a, orders:a]")
    until("the first heartbeat is published", lambda: pair.get("heartbeats") not in (None, "0"))
    heartbeats = pair.get("heartbeats")
    pair.get("readiness/REFUSING_TRAFFIC")
    pair.await_instances(pair.second)
    until("a change publishes a heartbeat", lambda: pair.get("heartbeats") not in (None, heartbeats))
    pair.get("readiness/ACCEPTING_TRAFFIC")
    pair.await_instances(pair.first, pair.second)
    drain_by_actuator(pair, setup)
    pair.kill_second()
    drain_the_entry_of_an_agent(pair, setup, processes)


def spring_https(setup: Setup, processes: Processes) -> None:
    project = copy_example("spring", processes)
    setup.build(project, "package", {})
    port, files = processes.port(), setup.logins.certificate
    server = {"SERVER_PORT": str(port), "SERVER_SSL_CERTIFICATE": files["KVORUM_CERT"], "SERVER_SSL_CERTIFICATEPRIVATEKEY": files["KVORUM_KEY"]}
    child = processes.start("https", setup.java("-jar", project / "target/spring-example-1.jar"), files | server)
    until("the application registers", lambda: "Registering " in child.log.read_text())
    for text in (f"port {port} (https)", f"Registering https://127.0.0.1:{port} "):
        assert text in child.log.read_text(), f"the log lacks: {text}"


def incompatible_grpc(setup: Setup, processes: Processes) -> None:
    project = copy_example("spring", processes)
    pom = project / "pom.xml"
    add_dependency_block(pom, with_bom=False)
    # This jetcd brings a gRPC that is too old for the library's transport. The BOM of Spring Boot 4.2 would align the two.
    pom.write_text(re.sub(r"(jetcd-core</artifactId>\s*<version>)[^<]*", r"\g<1>0.8.5", pom.read_text()))
    setup.build(project, "package", {"spring-boot": "3.5.7", "spring-cloud": "2025.0.0"})
    child = processes.start("mixed", setup.java(f"-Dserver.port={processes.port()}", "-jar", project / "target/spring-example-1.jar"), setup.logins.password)
    assert child.process.wait(WAIT_SECONDS) != 0
    assert re.search(r"IllegalStateException: .*grpc-core=1\.\d+.*grpc-netty-shaded=1\.\d+.*grpc-bom", child.log.read_text()), "the error names no versions"


def compatible_grpc(setup: Setup, processes: Processes) -> None:
    """Different versions that work together get only a warning."""
    project = copy_example("grpc", processes)
    pom = project / "pom.xml"
    pom.write_text(re.sub(r"(grpc-netty-shaded</artifactId>\s*<version>)[^<]*", r"\g<1>1.62.2", pom.read_text()))
    setup.build(project, "package", {"grpc": "1.63.0"})
    java = setup.java("-cp", f"{project}/target/classes:{project}/target/dependency/*")
    processes.start("server", [*java, "example.OrdersServer", str(processes.port())], setup.logins.password)
    client = processes.start("client", [*java, "example.OrdersClient"], setup.logins.password)
    until("the client calls the server", lambda: client.last_line("call") == "call: SERVING")
    assert client.log.read_text().count("grpc-stub=1.63.0") == 1, "there is not exactly one warning"


def actuator_status(port: int, status: str | None = None) -> str | None:
    """Sets the status if one is given, and returns the status that the application then reports."""
    url = f"http://127.0.0.1:{port}/actuator/serviceregistry"
    if status is not None:
        assert fetch(url, json.dumps({"status": status}).encode()) is not None, f"the Actuator refused the status {status}"
    return fetch(url)


def drain_by_actuator(pair: WebPair, setup: Setup) -> None:
    name = f"127.0.0.1-{pair.second}"

    def stored() -> tuple[str, str | None, str | None]:
        (instance,) = (one for one in json.loads(setup.services("orders", "-w", "json"))["instances"] if one["instance"] == name)
        return instance["status"], instance["drain_reason"], instance["metadata"].get("port.admin-grpc")

    assert actuator_status(pair.second) == "UP"
    assert actuator_status(pair.second, "OUT_OF_SERVICE") == "OUT_OF_SERVICE"
    assert stored() == ("drained", "Spring status OUT_OF_SERVICE", "9090")
    pair.await_instances(pair.first)

    pair.victim.process.terminate()
    pair.victim.process.wait(WAIT_SECONDS)
    assert stored() == ("drained", "Spring status OUT_OF_SERVICE", None)
    pair.victim = pair.start(pair.second, setup.logins.password)
    until("the restarted application is still drained", lambda: stored() == ("drained", "Spring status OUT_OF_SERVICE", "9090"))
    assert actuator_status(pair.second) == "OUT_OF_SERVICE"

    fetch(f"http://127.0.0.1:{pair.second}/readiness/REFUSING_TRAFFIC")
    assert actuator_status(pair.second, "UP") == "OUT_OF_SERVICE", "UP has registered an application that is not ready"
    fetch(f"http://127.0.0.1:{pair.second}/readiness/ACCEPTING_TRAFFIC")
    pair.await_instances(pair.first, pair.second)

    setup.services("drain", "orders", name)
    until("the Actuator reports the command's drain", lambda: actuator_status(pair.second) == "OUT_OF_SERVICE")
    assert actuator_status(pair.second, "UP") == "UP"
    assert stored() == ("serving", None, "9090")


def drain_the_entry_of_an_agent(pair: WebPair, setup: Setup, processes: Processes) -> None:
    """The application has no credentials and does not register itself, as in an injected pod."""
    port, local, login = processes.port(), f"http://127.0.0.1:{processes.port()}", setup.logins.password
    flags = {
        "endpoints": login["KVORUM_ENDPOINTS"],
        "user": f"{login['KVORUM_USER']}:{login['KVORUM_PASSWORD']}",
        "listen-client-urls": local,
        "register": "orders",
        "register-name": "pod-0",
        "register-address": f"127.0.0.1:{port}",
        "control-socket": processes.directory / "agent.sock",
    }
    processes.start("agent", [setup.server, "agent", *(f"--{name}={value}" for name, value in flags.items())], {})
    pair.start(port, {"KVORUM_ENDPOINTS": local, "KVORUM_REGISTRATION_ENABLED": "false", "KVORUM_REGISTRATION_INSTANCEID": "pod-0"})
    pair.await_instances(pair.first, port)
    until("the Actuator reports the agent's entry", lambda: actuator_status(port) == "UP")
    assert actuator_status(port, "DOWN") == "OUT_OF_SERVICE"
    pair.await_instances(pair.first)
    assert actuator_status(port, "UP") == "UP"
    pair.await_instances(pair.first, port)


def quarkus(setup: Setup, processes: Processes) -> None:
    project = copy_example("quarkus", processes)
    setup.build(project, "package", {})
    WebPair(setup, processes, "quarkus.http.port", project / "target/quarkus-app/quarkus-run.jar").kill_second()


def junit(version: str, setup: Setup, processes: Processes) -> None:
    project = copy_example("junit", processes)
    shutil.copy(HERE / "ExtensionTest.java", project / "src/test/java/example")
    setup.build(project, "test", {"junit": version})
    require_tests(project, 4)


def fabric8(setup: Setup, processes: Processes) -> None:
    project = copy_example("fabric8", processes)
    shutil.copytree(ROOT / "crds", project / "crds")
    (project / "src/test/java/example").mkdir(parents=True)
    shutil.copy(HERE / "CustomResourcesTest.java", project / "src/test/java/example")
    setup.build(project, "test", {})
    require_tests(project, 1 + 4 * len(list((project / "crds").iterdir())))


def require_tests(project: Path, count: int) -> None:
    reports = "".join(report.read_text() for report in (project / "target/surefire-reports").glob("*.txt"))
    assert sum(map(int, re.findall(r"Tests run: (\d+)", reports))) == count, reports


CASES: dict[str, Callable[[Setup, Processes], None]] = {
    "grpc-protobuf-3": partial(grpc, "1.86.0", "3.25.9", lambda logins: logins.password),
    "grpc-protobuf-4": partial(grpc, "1.86.0", "4.37.1", lambda logins: logins.socket),
    "grpc-oldest": partial(grpc, "1.62.2", "3.25.1", lambda logins: logins.certificate),
    "spring-boot-3": partial(spring, "3.5.7", "2025.0.0"),
    "spring-boot-4": partial(spring, "4.2.1", "2026.0.1"),
    "spring-https": spring_https,
    "grpc-incompatible": incompatible_grpc,
    "grpc-compatible": compatible_grpc,
    "quarkus": quarkus,
    "junit-5": partial(junit, "5.10.5"),
    "junit-6": partial(junit, "6.1.3"),
    "fabric8": fabric8,
}


def find_jdk() -> Path:
    named = os.environ.get("JAVA17_HOME")
    for home in [Path(named)] if named else sorted(Path("/usr/lib/jvm").glob("*17*")):
        if (home / "bin/javac").exists() and 'JAVA_VERSION="17' in (home / "release").read_text():
            return home
    raise SystemExit("run.py: no JDK 17 found; install openjdk-17-jdk-headless, or set JAVA17_HOME")


def check_repository(repository: Path) -> str:
    """Returns the version in the repository, whose libraries must have sources and Javadoc."""
    version = next((repository / "io/kvorum/kvorum-discovery").iterdir()).name
    for name in ("protocol", "client", "discovery", "fabric8", "junit", "spring-cloud", "stork"):
        for kind in ["sources"] if name in ("protocol", "fabric8") else ["sources", "javadoc"]:
            jar = repository / f"io/kvorum/kvorum-{name}/{version}/kvorum-{name}-{version}-{kind}.jar"
            assert jar.exists(), f"{jar} is missing"
    return version


def passes(name: str, setup: Setup, work: Path) -> bool:
    started = time.monotonic()
    try:
        with Processes(work / name) as processes:
            CASES[name](setup, processes)
    except (AssertionError, subprocess.SubprocessError) as failure:
        print(f"FAILED {name}: {failure}", flush=True)
        return False
    print(f"ok {name} ({time.monotonic() - started:.0f} s)", flush=True)
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", type=Path, required=True, help="the kvorum executable")
    parser.add_argument("--repository", type=Path, help="the maven directory of a release (default: build it)")
    parser.add_argument("--cache", type=Path, help="a local Maven repository for this script alone (default: a temporary one)")
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"default: {' '.join(CASES)}")
    arguments = parser.parse_args()
    if unknown := set(arguments.cases) - set(CASES):
        parser.error(f"unknown cases: {' '.join(unknown)}")
    jdk, server = find_jdk(), arguments.server.absolute()
    with tempfile.TemporaryDirectory(prefix="kvorum-java-") as temporary:
        work = Path(temporary)
        repository = (arguments.repository or work / "maven").absolute()
        if not arguments.repository:
            subprocess.run([ROOT / "release/maven.sh", repository, "-q"], check=True)
        version = check_repository(repository)
        cache = (arguments.cache or work / "cache").absolute()
        shutil.rmtree(cache / "io/kvorum", ignore_errors=True)
        with Processes(work / "store") as store:
            setup = Setup(jdk, server, repository, cache, version, start_member(store, server, work / "member"))
            failed = [name for name in arguments.cases or CASES if not passes(name, setup, work)]
    if failed:
        raise SystemExit(f"run.py: failed: {' '.join(failed)}")


if __name__ == "__main__":
    main()
