#!/usr/bin/env python3
"""Builds reproducible archives of images and other OCI artifacts.

oci.py base ROOT ARCHITECTURE OUT         an image of the directory ROOT, in the format that Jib takes as a base
oci.py sorted IN OUT                      the image archive IN with its files in order and without their times
oci.py replaced IN OUT ARCH=IMAGE...      like sorted, with the image of each ARCH replaced by that of the archive IMAGE
oci.py renamed IN OUT SUFFIX              like sorted, with SUFFIX appended to the name of its repository
oci.py chart CHART.tgz OUT                a packed Helm chart, as `helm push` puts it into a registry
oci.py bundle FOLDER NAME OUT             an OLM bundle (manifests/ and metadata/) as an image
"""

import gzip
import hashlib
import io
import json
import re
import sys
import tarfile
from collections.abc import Mapping
from pathlib import Path

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"
NAME = "org.opencontainers.image.ref.name"
Json = dict[str, object]


def tar_of(files: Mapping[str, bytes | Path]) -> bytes:
    """An archive of these files, sorted by name, with the directories that they are in."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.PAX_FORMAT) as tar:
        seen: set[str] = set()
        for name in sorted(files):
            for folder in list(Path(name).parents)[-2::-1]:
                if str(folder) not in seen:
                    seen.add(str(folder))
                    entry = tarfile.TarInfo(str(folder))
                    entry.type, entry.mode = tarfile.DIRTYPE, 0o755
                    tar.addfile(entry)
            content = files[name]
            data = content if isinstance(content, bytes) else content.read_bytes()
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return buffer.getvalue()


def tar_of_root(root: Path) -> bytes:
    """An archive of a whole file system: with its links and modes, and root as the owner."""

    def plain(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = entry.mtime = 0
        entry.uname = entry.gname = ""
        return entry

    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.PAX_FORMAT) as tar:
        for path in sorted(root.rglob("*")):
            tar.add(path, str(path.relative_to(root)), recursive=False, filter=plain)
    return buffer.getvalue()


def text(value: object) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":")).encode()


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def layout(manifest: Json, blobs: list[bytes], name: str) -> dict[str, bytes]:
    """The files of an OCI layout that has one manifest, under this name."""
    body = text(manifest)
    entry = {
        "mediaType": MANIFEST,
        "digest": f"sha256:{digest(body)}",
        "size": len(body),
        "annotations": {NAME: name},
    }
    files = {f"blobs/sha256/{digest(blob)}": blob for blob in [body, *blobs]}
    files["oci-layout"] = text({"imageLayoutVersion": "1.0.0"})
    files["index.json"] = text({"schemaVersion": 2, "mediaType": INDEX, "manifests": [entry]})
    return files


def descriptor(kind: str, blob: bytes) -> Json:
    return {"mediaType": kind, "digest": f"sha256:{digest(blob)}", "size": len(blob)}


def base(root: Path, architecture: str) -> bytes:
    layer = tar_of_root(root)
    config = {
        "architecture": architecture,
        "os": "linux",
        "config": {"Env": ["PATH=/usr/bin:/bin"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest(layer)}"]},
        "history": [{"created_by": "release/inputs.sh"}],
    }
    manifest = [{"Config": "config.json", "RepoTags": ["localhost/base:1"], "Layers": ["layer.tar"]}]
    return tar_of({"config.json": text(config), "layer.tar": layer, "manifest.json": text(manifest)})


def files_of(archive: Path) -> dict[str, bytes]:
    with tarfile.open(archive) as tar:
        contents = {entry.name.removeprefix("./"): tar.extractfile(entry) for entry in tar if entry.isfile()}
        return {name: content.read() for name, content in contents.items() if content}


def blob_name(entry: Json) -> str:
    return "blobs/" + str(entry["digest"]).replace(":", "/")


def full_name(name: str) -> str:
    """Adds Docker Hub to a name without a registry, as the kubelet's runtime does."""
    if "/" not in name:
        return f"docker.io/library/{name}"
    return name if re.match(r"(localhost|[^/]*[.:][^/]*)/", name) else f"docker.io/{name}"


def loadable(files: Mapping[str, bytes]) -> bytes:
    """The archive of an image's OCI layout, with the names that containerd, Podman and Docker read. images/tools/ImageArchive.java explains them."""
    top = json.loads(files["index.json"])
    (named,) = top["manifests"]
    name = named["annotations"][NAME]
    named["annotations"]["io.containerd.image.name"] = full_name(name)
    entries = json.loads(files[blob_name(named)]).get("manifests", [named])
    docker = []
    for entry in entries:
        manifest = json.loads(files[blob_name(entry)])
        architecture = json.loads(files[blob_name(manifest["config"])])["architecture"]
        tag = name if len(entries) == 1 or architecture == "amd64" else f"{name}-{architecture}"
        docker.append({"Config": blob_name(manifest["config"]), "RepoTags": [tag], "Layers": [blob_name(layer) for layer in manifest["layers"]]})
    return tar_of({**files, "index.json": text(top), "manifest.json": text(docker)})


def replaced(archive: Path, images: Mapping[str, Path]) -> bytes:
    """The archive holds one index of several architectures, and each of `images` one image. Blobs that nothing needs are left out."""
    files = files_of(archive)
    top = json.loads(files["index.json"])
    index = json.loads(files[blob_name(top["manifests"][0])])
    entries = {entry["platform"]["architecture"]: entry for entry in index["manifests"]}
    for architecture, image in images.items():
        new = files_of(image)
        manifest = new[blob_name(json.loads(new["index.json"])["manifests"][0])]
        found = json.loads(new[blob_name(json.loads(manifest)["config"])])["architecture"]
        if found != architecture:
            raise SystemExit(f"oci.py: {image} is an image for {found}, not for {architecture}")
        entries[architecture].update(descriptor(MANIFEST, manifest))
        files |= new
    top["manifests"][0].update(descriptor(INDEX, text(index)))
    kept = {"oci-layout": files["oci-layout"], "index.json": text(top), blob_name(top["manifests"][0]): text(index)}
    for entry in entries.values():
        parts = json.loads(files[blob_name(entry)])
        kept |= {name: files[name] for name in map(blob_name, [entry, parts["config"], *parts["layers"]])}
    return loadable(kept)


def renamed(archive: Path, suffix: str) -> bytes:
    files = files_of(archive)
    top = json.loads(files["index.json"])
    annotations = top["manifests"][0]["annotations"]
    repository, _, tag = annotations[NAME].rpartition(":")
    annotations[NAME] = f"{repository}{suffix}:{tag}"
    return loadable(files | {"index.json": text(top)})


def flat(yaml: str) -> dict[str, object]:
    """Parses the top level of a simple YAML file with one value per line: strings, and lists of words in brackets."""
    found: dict[str, object] = {}
    for key, value in re.findall(r"^(\w+): *(.+?) *$", yaml, re.MULTILINE):
        if value.startswith("["):
            found[key] = [word.strip() for word in value.strip("[]").split(",")]
        else:
            found[key] = value.strip("\"'")
    return found


def chart(packed: Path) -> bytes:
    with tarfile.open(packed) as tar:
        name = tar.getnames()[0].split("/")[0] + "/Chart.yaml"
        about = tar.extractfile(name)
        if about is None:
            raise SystemExit(f"oci.py: {packed} has no {name}")
        metadata = flat(about.read().decode())
    config, layer = text(metadata), packed.read_bytes()
    manifest: Json = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": descriptor("application/vnd.cncf.helm.config.v1+json", config),
        "layers": [descriptor("application/vnd.cncf.helm.chart.content.v1.tar+gzip", layer)],
        "annotations": {
            "org.opencontainers.image.title": metadata["name"],
            "org.opencontainers.image.description": metadata["description"],
            "org.opencontainers.image.version": metadata["version"],
        },
    }
    return tar_of(layout(manifest, [config, layer], str(metadata["version"]).replace("+", "_")))


def bundle(folder: Path, name: str) -> bytes:
    inner = tar_of({str(path.relative_to(folder)): path for path in folder.rglob("*") if path.is_file()})
    layer = gzip.compress(inner, mtime=0)
    labels = dict(re.findall(r"^  ([\w.]+): *(.+)$", (folder / "metadata/annotations.yaml").read_text(), re.MULTILINE))
    config = text(
        {
            "architecture": "amd64",
            "os": "linux",
            "config": {"Labels": labels},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest(inner)}"]},
        }
    )
    manifest: Json = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": descriptor("application/vnd.oci.image.config.v1+json", config),
        "layers": [descriptor("application/vnd.oci.image.layer.v1.tar+gzip", layer)],
    }
    return loadable(layout(manifest, [config, layer], name))


def main(arguments: list[str]) -> None:
    match arguments:
        case ["base", root, architecture, out]:
            made = base(Path(root), architecture)
        case ["sorted", archive, out]:
            made = loadable(files_of(Path(archive)))
        case ["replaced", archive, out, *images]:
            made = replaced(Path(archive), {name: Path(image) for name, _, image in (one.partition("=") for one in images)})
        case ["renamed", archive, out, suffix]:
            made = renamed(Path(archive), suffix)
        case ["chart", packed, out]:
            made = chart(Path(packed))
        case ["bundle", folder, name, out]:
            made = bundle(Path(folder), name)
        case _:
            raise SystemExit(__doc__)
    Path(out).write_bytes(made)


if __name__ == "__main__":
    main(sys.argv[1:])
