#!/usr/bin/env python3
"""Copies an OCI archive of one image, with the tag of the next minor version, for containerd only.

With --stamp, the copy has one more layer, in which the store's version.txt names that
version and the next feature level. A build with those two values differs in nothing else.
"""

import argparse
import hashlib
import io
import json
import tarfile
import zipfile
from pathlib import Path
from typing import Any

STAMP = "io/kvorum/server/version.txt"
NAME = "io.containerd.image.name"

Json = dict[str, Any]
Files = dict[str, bytes]


def restamped(jar: Path, version: str) -> bytes:
    """Returns the jar with the new stamp and its old size, which the AOT cache requires."""
    out = io.BytesIO()
    with zipfile.ZipFile(jar) as old, zipfile.ZipFile(out, "w") as new:
        level = int(old.read(STAMP).split()[1])
        for entry in old.infolist():
            if entry.filename == STAMP:
                new.writestr(entry, f"{version}\n{level + 1}\n")
            elif not entry.filename.startswith("META-INF/maven/"):  # This makes room.
                new.writestr(entry, old.read(entry), compresslevel=9)
    padding = jar.stat().st_size - len(out.getvalue())
    if not 0 <= padding <= 0xFFFF:
        raise SystemExit(f"{jar} cannot keep its size: a ZIP comment cannot have {padding} bytes")
    with zipfile.ZipFile(out, "a") as new:
        new.comment = b" " * padding
    return out.getvalue()


def archive(files: Files, mtime: int = 0) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mtime = len(content), mtime
            tar.addfile(entry, io.BytesIO(content))
    return out.getvalue()


def stamp_layer(root: Path, version: str) -> bytes:
    jars = [jar for jar in root.rglob("*kvorum*.jar") if zipfile.Path(jar, STAMP).exists()]
    if len(jars) != 1:
        raise SystemExit(f"{len(jars)} jars in {root} have {STAMP}, but exactly one must")
    jar = jars[0]
    return archive({str(jar.relative_to(root)): restamped(jar, version)}, int(jar.stat().st_mtime))


def add_blob(files: Files, content: bytes) -> Json:
    digest = hashlib.sha256(content).hexdigest()
    files[f"blobs/sha256/{digest}"] = content
    return {"digest": f"sha256:{digest}", "size": len(content)}


def read_blob(files: Files, descriptor: Json) -> Any:
    return json.loads(files["blobs/" + descriptor["digest"].replace(":", "/")])


def with_layer(files: Files, image: Json, layer: bytes) -> Json:
    manifest = read_blob(files, image)
    config = read_blob(files, manifest["config"])
    added = add_blob(files, layer)
    config["rootfs"]["diff_ids"].append(added["digest"])
    config["history"].append({"created_by": "next_version.py"})
    manifest["layers"].append({"mediaType": "application/vnd.oci.image.layer.v1.tar"} | added)
    manifest["config"] |= add_blob(files, json.dumps(config).encode())
    return image | add_blob(files, json.dumps(manifest).encode())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=Path)
    parser.add_argument("target", type=Path)
    parser.add_argument("--stamp", type=Path, metavar="ROOT", help="the image's staged files")
    parser.add_argument("--repository", help="the copy's repository, with its registry")
    args = parser.parse_args()

    with tarfile.open(args.source) as tar:
        files = {entry.name: file.read() for entry in tar if (file := tar.extractfile(entry))}
    index = json.loads(files["index.json"])
    (image,) = index["manifests"]
    repository, tag = image["annotations"][NAME].rsplit(":", 1)
    major, minor = tag.split(".")[:2]
    version = f"{major}.{int(minor) + 1}.0"
    if args.stamp:
        image = with_layer(files, image, stamp_layer(args.stamp, version))
    index["manifests"] = [image | {"annotations": {NAME: f"{args.repository or repository}:{version}"}}]
    del files["manifest.json"]
    files["index.json"] = json.dumps(index).encode()
    partial = args.target.with_suffix(".partial")
    partial.write_bytes(archive(files))
    partial.replace(args.target)


if __name__ == "__main__":
    main()
