#!/usr/bin/env python3
"""Builds tiny images with images/pom.xml, as release/build does for a native executable. It needs gcc, and no built tree."""

import json
import platform
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
ELF_MACHINES = {"amd64": 62, "arm64": 183}
OWN, OTHER = ("arm64", "amd64") if platform.machine() == "aarch64" else ("amd64", "arm64")


def read(archive: Path, name: str) -> Any:
    with tarfile.open(archive) as tar:
        content = tar.extractfile(name)
        assert content is not None
        return json.load(content)


class ImagesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        shutil.copy(ROOT / "pom.xml", self.folder)
        shutil.copytree(ROOT / "images", self.folder / "images", ignore=shutil.ignore_patterns("target"))
        self.target = self.folder / "images/target"
        for staged in ("classes", "native-commands", "volumes", "other"):
            (self.target / staged).mkdir(parents=True)
        self.archive = self.target / "kvorum-native.tar"
        self.program = self.folder / "dist/bin/kvorum"

    def link(self, out: Path, source: str, *options: str | Path) -> Path:
        out.parent.mkdir(parents=True, exist_ok=True)
        command: list[str | Path] = ["gcc", "-shared", "-fPIC", "-nostdlib", "-Wl,--no-as-needed", "-o", out, "-xc", "-", "-xnone", *options]
        subprocess.run(command, input=source, text=True, check=True)
        return out

    def library(self, path: str, version: str) -> Path:
        script = self.folder / "versions"
        script.write_text(version + " { global: f; };")
        return self.link(self.folder / path, "void f(void) {}", f"-Wl,-soname,{Path(path).name},--version-script,{script}")

    def executable(self, *libraries: Path) -> Path:
        return self.link(self.program, "void f(void); void g(void) { f(); }", *libraries)

    def maven(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(ROOT / "mvnw"), "-B", "-q", "-f", str(self.folder / "images/pom.xml"), "-Djib.useOnlyProjectCache", "-Djib.disableUpdateChecks", *arguments]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)

    def build(self, architecture: str = OWN, name: str = "kvorum/kvorum:1.2.3") -> subprocess.CompletedProcess[str]:
        base = self.folder / "base.tar"
        subprocess.run([ROOT / "release/oci.py", "base", self.folder / "base", architecture, base], check=True)
        shutil.rmtree(self.target / "jib-cache", ignore_errors=True)
        return self.maven("jib:buildTar@native", "antrun:run@complete-native", f"-Dkvorum.image.native={name}",
                          f"-Dkvorum.image.native.base=tar://{base}", f"-Dkvorum.native.dist={self.folder / 'dist'}", f"-Dkvorum.image.architecture={architecture}")

    def refused(self, *reasons: str) -> None:
        result = self.build()
        self.assertNotEqual(result.returncode, 0, result.stdout)
        for reason in reasons:
            self.assertIn(reason, result.stdout)
        self.assertFalse(self.archive.exists(), "an image that cannot start was left behind")

    def names(self, archive: Path) -> tuple[str, dict[str, str]]:
        """Returns containerd's name, and the architecture of each of Docker's tags. A release's script must give the same."""
        found = []
        subprocess.run([ROOT / "release/oci.py", "sorted", archive, self.folder / "sorted.tar"], check=True)
        for one in (archive, self.folder / "sorted.tar"):
            (entry,) = read(one, "index.json")["manifests"]
            tags = {tag: read(one, image["Config"])["architecture"] for image in read(one, "manifest.json") for tag in image["RepoTags"]}
            found.append((entry["annotations"]["io.containerd.image.name"], tags))
        self.assertEqual(found[0], found[1])
        return found[0]

    def test_a_base_without_a_needed_library_or_version_fails_the_build(self) -> None:
        self.library("base/usr/lib/libc.so.6", "GLIBC_2.36")
        self.executable(self.library("newer/libc.so.6", "GLIBC_2.38"), self.library("newer/libz.so.1", "ZLIB_1.2"))
        self.refused("libc.so.6 with GLIBC_2.38, libz.so.1.", "-Dkvorum.image.native.base=IMAGE")

    def test_a_program_for_another_system_fails_the_build(self) -> None:
        self.executable(self.library("base/usr/lib/libc.so.6", "GLIBC_2.36")).write_bytes(b"\xcf\xfa\xed\xfe" + bytes(100))
        self.refused(f"is not a Linux program for {OWN}")

    def test_every_runtime_finds_the_name_in_an_archive_of_one_or_two_architectures(self) -> None:
        for architecture, name, full_name, folder in (
            (OWN, "kvorum/kvorum:1.2.3", "docker.io/kvorum/kvorum:1.2.3", self.target),
            (OTHER, "registry.example:5000/kvorum:1.2.3", "registry.example:5000/kvorum:1.2.3", self.target / "other"),
        ):
            libc = self.library("base/usr/lib/libc.so.6", "GLIBC_2.36")
            for file in (self.executable(libc), libc):
                with file.open("r+b") as elf:
                    elf.seek(18)
                    elf.write(bytes([ELF_MACHINES[architecture]]))
            result = self.build(architecture, name)
            self.assertEqual(result.returncode, 0, result.stdout)
            self.assertEqual(self.names(self.archive), (full_name, {name: architecture}))
            for copy in ("kvorum-store.tar", "kvorum-operator.tar"):
                shutil.copy(self.archive, folder / copy)
        result = self.maven("antrun:run@both", "-Dkvorum.image.jmods=unused")
        self.assertEqual(result.returncode, 0, result.stdout)
        both = self.target / "both/kvorum-store.tar"
        self.assertEqual(self.names(both), ("docker.io/kvorum/kvorum:1.2.3", {"kvorum/kvorum:1.2.3": "amd64", "kvorum/kvorum:1.2.3-arm64": "arm64"}))
        index = read(both, "blobs/" + read(both, "index.json")["manifests"][0]["digest"].replace(":", "/"))
        self.assertEqual([entry["platform"]["architecture"] for entry in index["manifests"]], [OWN, OTHER])
        subprocess.run([ROOT / "release/oci.py", "renamed", both, self.archive, "-jvm"], check=True)
        self.assertEqual(self.names(self.archive), ("docker.io/kvorum/kvorum-jvm:1.2.3", {"kvorum/kvorum-jvm:1.2.3": "amd64", "kvorum/kvorum-jvm:1.2.3-arm64": "arm64"}))


if __name__ == "__main__":
    unittest.main()
