"""Makes the base images and the image archives for the suite, without a registry."""

import fcntl
import platform
import shutil
import tempfile
from pathlib import Path

from engine import Engine, call

ROOT = Path(__file__).resolve().parents[3]
CACHE = ROOT / "e2e/tools/docker/target"
# These stand in for the defaults of the Dockerfile.
BASES = {"BASE_IMAGE": "localhost/debian:trixie", "BUILD_IMAGE": "localhost/jdk:25"}
OWN, OTHER = ("arm64", "amd64") if platform.machine() == "aarch64" else ("amd64", "arm64")


def debian() -> Path:
    """Returns the archive of a minimal Debian, which is kept for the next run."""
    archive = CACHE / "trixie.tar"
    if not archive.exists():
        CACHE.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as temporary:
            call("unshare", "--mount", "debootstrap", "--variant=minbase", "trixie", f"{temporary}/root")
            call("tar", "-C", f"{temporary}/root", "--exclude=./var/cache/apt", "--exclude=./var/lib/apt", "-cf", f"{temporary}/tar", ".")
            Path(temporary, "tar").rename(archive)
    return archive


def load_bases(engine: Engine, work: Path) -> None:
    """The build image gets this machine's JDK with its trusted CAs, and Maven's settings. It has no Maven, as the default has none."""
    if engine.run(f"docker images --quiet {BASES['BUILD_IMAGE']}"):
        return
    engine.run(f"docker import {debian().name} {BASES['BASE_IMAGE']}", CACHE)
    jdk = (ROOT / "store/server/target/kvorum/lib/kvorum.jdk").read_text().strip()
    files = work / "jdk/files"
    shutil.copytree(jdk, files / "opt/java/openjdk", ignore=lambda folder, names: [name for name in names if not Path(folder, name).exists()])
    if (settings := Path.home() / ".m2/settings.xml").exists():
        (files / "root/.m2").mkdir(parents=True)
        shutil.copy(settings, files / "root/.m2")
    (files.parent / "Dockerfile").write_text(f"FROM {BASES['BASE_IMAGE']}\nCOPY files /\nENV JAVA_HOME=/opt/java/openjdk\n")
    engine.run(f"docker build --tag {BASES['BUILD_IMAGE']} .", files.parent)


def make_archives(directory: Path, version: str) -> None:
    """Packs the built tree as release/build does, but without AOT caches. The archives get the paths that the manual uses."""
    inputs, target = ROOT / "release/inputs", ROOT / "images/target"
    call(ROOT / "release/inputs.sh", inputs, OTHER)
    target.mkdir(exist_ok=True)
    (directory / "images/target").mkdir(parents=True)
    with (target / ".lock").open("w") as lock:  # e2e/kubernetes/k8s/images.sh uses the same directory.
        fcntl.flock(lock, fcntl.LOCK_EX)
        options = [f"base=tar://{inputs}/base-{OWN}.tar", f"other.base=tar://{inputs}/base-{OTHER}.tar", f"jmods={inputs}/jmods", "trained=true"]
        jib = ["-Djib.useOnlyProjectCache", "-Djib.disableUpdateChecks"]
        call(ROOT / "mvnw", "-B", "-q", "-Pimage", "-pl", "images", "package", *jib, *(f"-Dkvorum.image.{option}" for option in options))
        for name in ("kvorum-store.tar", "kvorum-operator.tar"):
            shutil.copy(target / name, directory / "images/target")
        call(ROOT / "release/oci.py", "replaced", target / "both/kvorum-store.tar", directory / f"kvorum-image-{version}.oci.tar")
        # release/pack.sh would take these for parts of a release.
        shutil.rmtree(target / "both")
        shutil.rmtree(target / "other")
