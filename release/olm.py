#!/usr/bin/env python3
"""The operator as a bundle for the Operator Lifecycle Manager: what the chart renders, in the form that OLM takes.

olm.py CHART.tgz VERSION OUT      writes OUT/manifests and OUT/metadata; HELM is the program (default: helm)

With KVORUM_REGISTRY the images are KVORUM_REGISTRY/kvorum-operator and KVORUM_REGISTRY/kvorum, else those of the chart.

OLM makes the operator's account, rights and kinds itself, and it has no place for a webhook that brings its own certificate: pods get no agent there.
A bundle cannot hold an admission policy either. The operator finds out by itself whether it runs on OpenShift.
"""

import os
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
SETTINGS = ("injection.enabled=false", "replicas=1", "crds.update=false", "aggregatedRoles=false", "publicLease=false", "deletionProtection.admissionPolicy=false")


def render(chart: Path) -> list[str]:
    """The chart's objects, a text each."""
    command = [os.environ.get("HELM") or "helm", "template", "kvorum", str(chart), "--no-hooks", "--skip-tests", "--set", ",".join(SETTINGS)]
    registry = os.environ.get("KVORUM_REGISTRY", "").rstrip("/")
    if registry:
        if not re.fullmatch(r"[A-Za-z0-9.-]+(:[0-9]+)?(/[a-z0-9._-]+)*", registry):
            raise SystemExit(f"olm.py: KVORUM_REGISTRY must look like registry.example/team, not '{registry}'")
        command += ["--set-string", f"image.repository={registry}/kvorum-operator,store.repository={registry}/kvorum"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"olm.py: the chart cannot be rendered: {done.stderr.strip()}")
    return re.split(r"^---$", done.stdout, flags=re.MULTILINE)


def kinds(documents: list[str], kind: str) -> list[str]:
    return [document for document in documents if re.search(rf"^kind: {kind}$", document, re.MULTILINE)]


def part(document: str, field: str) -> str:
    """What is below a field of the top level, up to the document's end or the next field."""
    found = re.search(rf"^{field}:\n((?:(?:[ \-#].*)?\n)+)", document + "\n", re.MULTILINE)
    if not found:
        raise SystemExit(f"olm.py: an object of the chart has no {field}")
    return found[1].rstrip()


def indented(text: str, spaces: int) -> str:
    return "\n".join(" " * spaces + line if line else line for line in text.splitlines())


def csv(documents: list[str], version: str) -> str:
    (deployment,) = kinds(documents, "Deployment")
    image = re.search(r"image: \"?([^\s\"]+)", deployment)
    store = re.search(r"name: KVORUM_IMAGE_REPOSITORY\n\s+value: \"?([^\s\"]+)", deployment)
    if not image or not store:
        raise SystemExit("olm.py: the chart's Deployment names no image of the operator or the store")
    values = {
        "VERSION": version,
        "IMAGE": image[1],
        "STORE": f"{store[1]}:{version}",
        "CLUSTER_RULES": indented("\n".join(part(role, "rules") for role in kinds(documents, "ClusterRole")), 8),
        "RULES": indented("\n".join(part(role, "rules") for role in kinds(documents, "Role")), 8),
        "DEPLOYMENT": indented(part(deployment, "spec"), 8),
    }
    return re.sub(r"@([A-Z_]+)@", lambda name: values[name[1]], (HERE / "olm/csv.yaml").read_text())


def main(chart: Path, version: str, out: Path) -> None:
    manifests, metadata = out / "manifests", out / "metadata"
    manifests.mkdir(parents=True)
    metadata.mkdir()
    (manifests / "kvorum-operator.clusterserviceversion.yaml").write_text(csv(render(chart), version))
    shutil.copyfile(HERE / "olm/annotations.yaml", metadata / "annotations.yaml")
    with tarfile.open(chart) as tar:
        for entry in tar:
            content = tar.extractfile(entry) if entry.name.startswith("kvorum/crds/") and entry.isfile() else None
            if content:
                (manifests / Path(entry.name).name).write_bytes(content.read())


if __name__ == "__main__":
    if len(sys.argv) != 4:
        raise SystemExit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3]))
