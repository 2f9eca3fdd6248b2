"""The scripts of a release on small inputs, without a build. Needs Helm (HELM, else helm on PATH)."""

import json
import os
import re
import shutil
import tempfile
import unittest
import zipfile
from dataclasses import replace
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

    def test_an_upgrade_restarts_the_service_if_it_ran_or_is_enabled(self) -> None:
        """The maintainer scripts run with stand-ins for every program that could change this machine."""
        tools, log = self.folder / "bin", self.folder / "log"
        for name in ("run/systemd/system", "var/lib/kvorum", "bin"):
            (self.folder / name).mkdir(parents=True)
        stand_in = f'#!/bin/sh\necho "$*" >>{log}\ncase $* in is-active*) echo "$STATE" ;; *is-enabled*) [ "$ENABLED" = yes ] ;; esac\n'
        for name in ("systemctl", "deb-systemd-helper", "deb-systemd-invoke", "getent"):
            (tools / name).write_text(stand_in)
            (tools / name).chmod(0o755)
        for state, enabled, started in (("active", "no", True), ("activating", "no", True), ("inactive", "no", False), ("inactive", "yes", True)):
            log.write_text("")
            for script, action in (("prerm", "upgrade"), ("postinst", "configure")):
                text = re.sub(r"(?=/(run|var|usr)/)", str(self.folder), (SCRIPTS / "debian" / script).read_text())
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
        self.assertEqual((out / "texts/lit-html/LICENSE").read_text(), "theirs")
        self.assertEqual((out / "texts/operator/LICENSE").read_text(), "ours")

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
