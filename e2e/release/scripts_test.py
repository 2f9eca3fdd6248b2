"""The scripts of a release on small inputs, without a build. Needs Helm (HELM, else helm on PATH)."""

import hashlib
import io
import json
import os
import re
import shutil
import tarfile
import tempfile
import unittest
import zipfile
from contextlib import redirect_stdout
from dataclasses import replace
from functools import partial
from pathlib import Path
from unittest import mock

import check
from check import ROOT, Place, Wrong, call

SCRIPTS = ROOT / "release"


class Scripts(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def release_of_the_chart(self) -> Place:
        shutil.copytree(ROOT / "charts/kvorum", self.folder / "kvorum")
        call("sed", "-i", "-E", r"s/^(version|appVersion): .*/\1: 1.2.3/", "kvorum/Chart.yaml", cwd=self.folder)
        call("tar", "-czf", "kvorum-chart-1.2.3.tgz", "kvorum", cwd=self.folder)
        call(SCRIPTS / "oci.py", "chart", "kvorum-chart-1.2.3.tgz", "kvorum-chart-1.2.3.oci.tar", cwd=self.folder)
        return Place(self.folder, "1.2.3", self.folder / "work", Path("etcdctl"), "helm", None)

    def test_the_notes_are_one_section_of_the_changelog(self) -> None:
        changelog = self.folder / "CHANGELOG.md"
        changelog.write_text("# Changelog\n\n## Unreleased\n\n- next\n\n## 1.2.3 (2026-01-31)\n\n### Store\n\n- fixed\n\n## 1.2.2\n\n- old\n")
        self.assertEqual(call(SCRIPTS / "notes.py", changelog, "1.2.3"), "# Kvorum 1.2.3\n\n## Store\n\n- fixed\n")
        self.assertEqual(call(SCRIPTS / "notes.py", changelog, "1.3.0-rc.1"), "# Kvorum 1.3.0-rc.1\n\n- next\n")
        changelog.write_text("## Unreleased\n\n## 1.2.2\n\n- old\n")
        with self.assertRaisesRegex(Wrong, "write what changes for users"):
            call(SCRIPTS / "notes.py", changelog, "1.2.3")

    def test_this_version_is_the_first_of_the_changelog_and_lends_its_notes_to_a_candidate(self) -> None:
        version = call(SCRIPTS / "version").strip()
        changelog = ROOT / "CHANGELOG.md"
        self.assertEqual(re.findall(r"^## (\S+)", changelog.read_text(), re.MULTILINE)[0], version)
        final, candidate = (call(SCRIPTS / "notes.py", changelog, name) for name in (version, f"{version}-rc.1"))
        self.assertEqual(candidate.replace("-rc.1", "", 1), final)

    def test_the_version_is_set_in_every_copy_and_becomes_that_of_a_release(self) -> None:
        tree = self.folder / "tree"
        parent = "  <artifactId>kvorum-parent</artifactId>\n  <version>@</version>\n"
        files = {
            "pom.xml": parent,
            "store/pom.xml": parent + "<artifactId>other</artifactId>\n<version>1.0.0</version>\n",
            "examples/pom.xml": "<kvorum.version>@</kvorum.version>\n",
            "charts/kvorum/Chart.yaml": "version: @\nappVersion: @\n",
            "docs/install.md": "kvorum_@_amd64.deb kvorum-@-linux kvorum/kvorum:@\nKvorum 1.0.0 added this.\n",
        }
        for name, text in files.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text.replace("@", "1.0.0"))
        (tree / "release").mkdir()
        for script in ("version", "build", "native.py"):
            shutil.copy(SCRIPTS / script, tree / "release")
        call("git", "init", "-q", tree)
        call("git", "add", ".", cwd=tree)
        version = tree / "release/version"
        with self.assertRaisesRegex(Wrong, "is not a version"):
            call(version, "v1.1")
        call(version, "1.1.0")
        call(version, "--check")
        self.assertEqual(call(version), "1.1.0\n")
        for name, text in files.items():
            self.assertEqual((tree / name).read_text(), text.replace("@", "1.1.0"))
            (tree / name).write_text(text.replace("@", "1.0.0"))
            with self.assertRaisesRegex(Wrong, "differ from the version"):
                call(version, "--check")
            call(version, "1.1.0")
        call("git", "-c", "user.name=test", "-c", "user.email=test@kvorum.invalid", "commit", "-qam", "Set", cwd=tree)
        with self.assertRaisesRegex(Wrong, "does not say 'commit .*, version 1.1.0'"):
            call(tree / "release/build", "--native", f"arm64={self.native('arm64', 183)}", "-Dany=option")

    def test_an_upgrade_restarts_the_service_if_it_ran_or_is_enabled(self) -> None:
        """The maintainer scripts run with stand-ins for every program that could change this machine."""
        tools, log = self.folder / "bin", self.folder / "log"
        for name in ("run/systemd/system", "var/lib/kvorum", "var/backups/kvorum", "bin"):
            (self.folder / name).mkdir(parents=True)
        stand_in = f'#!/bin/sh\necho "$*" >>{log}\ncase $* in is-active*) echo "$STATE" ;; *is-enabled*) [ "$ENABLED" = yes ] ;; esac\n'
        for name in ("systemctl", "deb-systemd-helper", "deb-systemd-invoke", "getent"):
            (tools / name).write_text(stand_in)
            (tools / name).chmod(0o755)
        for state, enabled, started in (("active", "no", True), ("activating", "no", True), ("inactive", "no", False), ("inactive", "yes", True)):
            log.write_text("")
            for script, action in (("prerm", "upgrade"), ("postinst", "configure")):
                text = re.sub(r"(?<![\w*])(?=/(run|var|usr|etc|proc|lib)/)", str(self.folder), (SCRIPTS / "debian" / script).read_text())
                call("sh", "-c", text, script, action, env={"PATH": f"{tools}:/usr/bin:/bin", "STATE": state, "ENABLED": enabled})
            self.assertEqual("start kvorum.service" in log.read_text(), started, (state, enabled))

    def test_an_out_that_holds_something_is_refused_and_left_alone(self) -> None:
        build = self.folder / "tree/release/build"  # a copy, which has nothing to build
        build.parent.mkdir(parents=True)
        shutil.copy(SCRIPTS / "build", build)
        kept = self.folder / "mine/.notes"
        kept.parent.mkdir()
        kept.write_text("mine")
        for out in (kept, kept.parent, kept.parent / "missing/.."):
            for what in ("--built", "1.2.3"):
                with self.assertRaisesRegex(Wrong, "is not an empty folder"):
                    call(build, "--out", out, what)
        self.assertEqual(kept.read_text(), "mine")
        kept.unlink()
        for out in (kept, kept.parent):
            with self.assertRaisesRegex(Wrong, "which version"):
                call(build, "--out", out)

    def test_the_library_of_the_console_is_in_sbom_and_licences(self) -> None:
        sbom, out = self.folder / "bom.json", self.folder / "licences"
        sbom.write_text(json.dumps({"metadata": {"component": {}}, "components": []}))
        (self.folder / "release").write_text('JAVA_VERSION="25"\n')
        with zipfile.ZipFile(self.folder / "operator.jar", "w") as jar:
            jar.writestr("META-INF/LICENSE", "ours")
            jar.writestr("META-INF/console/lit-html/LICENSE", "theirs")
        sbom.write_text(call(SCRIPTS / "sbom.py", sbom, "none", ROOT / "operator/console/pom.xml", "1.2.3", "amd64=.", cwd=self.folder))
        call(SCRIPTS / "licences.py", sbom, out, self.folder)
        self.assertRegex((out / "THIRD-PARTY.md").read_text(), r"\| lit-html \| [0-9.]+ \| BSD-3-Clause \|")
        self.assertRegex((out / "THIRD-PARTY.md").read_text(), r"\| uplot \| [0-9.]+ \| MIT \|")
        self.assertEqual((out / "texts/lit-html/LICENSE").read_text(), "theirs")
        self.assertEqual((out / "texts/operator/LICENSE").read_text(), "ours")

    def native(self, name: str, machine: int, compiler: str = "Mandrel-25.0.2.0-Final") -> Path:
        """A directory with as much of a native executable as the scripts read."""
        directory = self.folder / name
        for part in ("bin", "lib"):
            (directory / part).mkdir(parents=True)
        recorded = f"\0com.oracle.svm.core.VM={compiler}\0com.oracle.svm.core.VM.Java.Version=25.0.2\0"
        (directory / "bin/kvorum").write_bytes(b"\x7fELF".ljust(18, b"\0") + machine.to_bytes(2, "little") + recorded.encode())
        return directory

    def test_a_native_executable_of_another_architecture_commit_or_version_is_refused(self) -> None:
        tree, arm64 = self.folder / "tree", self.native("arm64", 183)
        (tree / "release").mkdir(parents=True)
        for script in ("build", "native.py"):  # copies, which have nothing to build
            shutil.copy(SCRIPTS / script, tree / "release")
        call("git", "init", "-q", tree)
        call("git", "-c", "user.name=test", "-c", "user.email=test@kvorum.invalid", "commit", "-q", "--allow-empty", "-m", "Empty", cwd=tree)
        commit = call("git", "rev-parse", "HEAD", cwd=tree).strip()
        for made_of, options, error in (
            ("", ["--native", "s390x=."], "takes amd64=DIR or arm64=DIR"),
            ("", ["--native", f"arm64={arm64}"] * 2, "names arm64 twice"),
            ("", ["--native", f"arm64={tree}"], "lacks bin/kvorum"),
            ("", ["--native", f"amd64={arm64}"], "not a Linux executable for amd64, but for arm64"),
            ("", ["--native-only"], "needs GRAALVM_HOME"),
            (f"commit {commit}, version 1.2.2", ["--native", f"arm64={arm64}"], "MADE-OF does not say"),
            (f"commit {'0' * 40}, version 1.2.3", ["--native", f"arm64={arm64}"], "MADE-OF does not say"),
            (f"commit {commit}, version 1.2.3", ["--native", f"arm64={arm64}"], "no-helm is missing"),  # the next step
        ):
            (arm64 / "MADE-OF").write_text(made_of + "\n")
            with self.assertRaisesRegex(Wrong, error):
                call(tree / "release/build", *options, "1.2.3", env=dict(os.environ, GRAALVM_HOME="", HELM="no-helm"))

    def test_the_sbom_names_the_compiler_of_a_native_executable_and_its_licence(self) -> None:
        sbom = self.folder / "bom.json"
        sbom.write_text(json.dumps({"metadata": {"component": {}}, "components": []}))
        natives = [f"amd64={self.native('amd64', 62)}", f"arm64={self.native('arm64', 183, 'Oracle GraalVM 25.0.2+10.1')}"]
        parts = json.loads(call(SCRIPTS / "sbom.py", sbom, "none", ROOT / "operator/console/pom.xml", "1.2.3", *natives))["components"]
        free, oracle = (part for part in parts if part["name"] == "substratevm")
        self.assertIn("amd64, compiled by Mandrel-25.0.2.0-Final", free["description"])
        self.assertIn("Classpath", str(free["licenses"]))
        self.assertIn("GraalVM-Free-Terms", str(oracle["licenses"]))

    def test_an_architecture_without_a_native_image_keeps_the_jvm_image(self) -> None:
        files: dict[str, bytes] = {"oci-layout": b"{}"}

        def stored(value: object) -> dict[str, object]:
            data = json.dumps(value).encode()
            digest = hashlib.sha256(data).hexdigest()
            files[f"blobs/sha256/{digest}"] = data
            return {"digest": f"sha256:{digest}", "size": len(data)}

        def image(architecture: str, program: str) -> dict[str, object]:
            config = stored({"architecture": architecture, "config": {"Entrypoint": [program]}})
            return stored({"config": config, "layers": [stored([architecture, program])]}) | {"platform": {"architecture": architecture}}

        def archive(name: str, entry: dict[str, object]) -> Path:
            with tarfile.open(self.folder / name, "w") as tar:
                for path, data in (files | {"index.json": json.dumps({"manifests": [entry]}).encode()}).items():
                    member = tarfile.TarInfo(path)
                    member.size = len(data)
                    tar.addfile(member, io.BytesIO(data))
            return self.folder / name

        place = replace(self.release_of_the_chart(), helm=os.environ.get("HELM", "helm"))
        index = stored({"manifests": [image("amd64", "java"), image("arm64", "java")]})
        both = archive("both.tar", index | {"annotations": {"org.opencontainers.image.ref.name": "kvorum/kvorum:1.2.3"}})
        native = archive("native.tar", image("amd64", check.NATIVE_PROGRAM))
        call(SCRIPTS / "oci.py", "replaced", both, self.folder / "kvorum-image-1.2.3.oci.tar", f"amd64={native}")
        call(SCRIPTS / "oci.py", "renamed", both, self.folder / "kvorum-jvm-image-1.2.3.oci.tar", "-jvm")
        call(SCRIPTS / "oci.py", "sorted", both, self.folder / "kvorum-operator-image-1.2.3.oci.tar")
        (self.folder / "MADE-OF").write_text("native amd64 0 Mandrel\n")
        self.assertIn("native for amd64", check.images(place))
        self.assertEqual(len(list((place.work / "kvorum-image-1.2.3.oci.tar/blobs/sha256").iterdir())), 1 + 2 * 3)
        (self.folder / "MADE-OF").write_text("native amd64 0 Mandrel\nnative arm64 0 Mandrel\n")
        with self.assertRaisesRegex(Wrong, "should be for"):
            check.images(replace(place, work=self.folder / "again"))
        with self.assertRaisesRegex(Wrong, "is an image for amd64, not for arm64"):
            call(SCRIPTS / "oci.py", "replaced", both, self.folder / "wrong.tar", f"arm64={native}")

    def test_a_check_that_cannot_run_fails_unless_it_may_be_skipped(self) -> None:
        (self.folder / "MADE-OF").write_text("commit 0\n")
        place = Place(self.folder, "1.2.3", self.folder / "work", Path("etcdctl"), "helm", None)
        with mock.patch.dict(os.environ, PATH=""), mock.patch("os.geteuid", return_value=1000), redirect_stdout(io.StringIO()):
            for step in (check.native_archive, check.image, check.emulated, check.installed):
                self.assertEqual(check.run(step.__name__, partial(step, place), ["another"]), "failed")
                self.assertEqual(check.run(step.__name__, partial(step, place), [step.__name__]), "skipped")
            self.assertEqual(check.run("notes", partial(check.notes, place), ["notes"]), "failed")

    def test_the_chart_is_installed_only_where_the_option_says(self) -> None:
        helm, calls = self.folder / "helm", self.folder / "helm.calls"
        helm.write_text('#!/bin/sh\necho "$*" >>"$0.calls"\necho /kvorum-operator:1.2.3 STATUS: deployed\n')
        helm.chmod(0o700)
        place = replace(self.release_of_the_chart(), helm=str(helm))
        with mock.patch.dict(os.environ, KUBECONFIG=str(self.folder / "exported")):
            check.chart(place)
            self.assertNotIn("install ", calls.read_text())
            check.chart(replace(place, work=self.folder / "again", kubeconfig=self.folder / "named"))
        self.assertEqual(calls.read_text().count(f"--kubeconfig {self.folder}/named "), 3)

    def test_the_bundle_names_the_images_of_the_registry(self) -> None:
        place, registry = self.release_of_the_chart(), "registry.example:5000/team"
        olm = [SCRIPTS / "olm.py", place.file("kvorum-chart-*.tgz"), "1.2.3"]
        call(*olm, self.folder / "bundle", env=dict(os.environ, KVORUM_REGISTRY=registry))
        call("tar", "-czf", "kvorum-olm-bundle-1.2.3.tar.gz", "bundle", cwd=self.folder)
        call(SCRIPTS / "oci.py", "bundle", "bundle", "bundle:v1.2.3", "kvorum-olm-bundle-1.2.3.oci.tar", cwd=self.folder)
        self.assertIn(f"{registry}/kvorum-operator and {registry}/kvorum", check.bundle(place))
        with self.assertRaisesRegex(Wrong, "KVORUM_REGISTRY must look like"):
            call(*olm, self.folder / "other", env=dict(os.environ, KVORUM_REGISTRY="https://registry.example"))


if __name__ == "__main__":
    unittest.main()
