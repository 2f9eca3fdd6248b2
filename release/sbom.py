#!/usr/bin/env python3
"""Adds what the SBOM of the Maven modules lacks: the Java runtimes, the runtime in the native executables, the images' C library and the console's libraries.

sbom.py SBOM.json PACKAGES.txt CONSOLE-POM VERSION ARCHITECTURE=RUNTIME...      prints the whole SBOM; PACKAGES.txt may be missing

RUNTIME is the directory of a Java runtime or of a native executable.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any
from urllib.parse import quote
from xml.etree import ElementTree

import native

JAVA = "GPL-2.0-only WITH Classpath-exception-2.0"
DEBIAN = {
    "base-files": "GPL-2.0-or-later",
    "libc6": "LGPL-2.1-or-later",
    "libgcc-s1": "GPL-3.0-or-later WITH GCC-exception-3.1",
    "libstdc++6": "GPL-3.0-or-later WITH GCC-exception-3.1",
    "zlib1g": "Zlib",
}
CONSOLE = {"lit-html": "BSD-3-Clause", "uplot": "MIT"}


def component(name: str, version: str, licence: str, purl: str, **more: str) -> dict[str, Any]:
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "licenses": [{"expression": licence}], "purl": purl, **more}


def runtime(architecture: str, home: Path) -> dict[str, Any]:
    release = dict(re.findall(r'^(\w+)="(.*)"$', (home / "release").read_text(), re.MULTILINE))
    version = release["JAVA_VERSION"]
    return component("openjdk", version, JAVA, f"pkg:generic/openjdk@{version}?arch={architecture}", description=f"Java runtime for {architecture}")


def compiled(architecture: str, home: Path) -> list[dict[str, Any]]:
    """The executable contains the compiler's runtime and the classes of the compiler's JDK."""
    built = native.inspect(architecture, home)
    licence = "LicenseRef-GraalVM-Free-Terms-and-Conditions" if built.compiler.startswith("Oracle") else JAVA
    where = f"In the native executable for {architecture}, compiled by {built.compiler}"
    return [
        component(name, built.java, licence, f"pkg:generic/{name}@{quote(built.java)}?arch={architecture}#native", description=where)
        for name in ("substratevm", "openjdk")
    ]


def packages(listed: str) -> list[dict[str, Any]]:
    """`listed` has lines in the format of sha256sum, with the names of Debian package files."""
    found = []
    for name, version, architecture in re.findall(r"  ([^_\s]+)_([^_]+)_(\w+)\.deb$", listed, re.MULTILINE):
        if name in DEBIAN:
            plain = version.replace("%3a", ":")
            purl = f"pkg:deb/debian/{quote(name)}@{quote(plain)}?arch={architecture}"
            found.append(component(name, plain, DEBIAN[name], purl, description=f"In the images for {architecture}"))
    return found


def console(pom: Path) -> list[dict[str, Any]]:
    """Lists the console's libraries. Their files are copied into its jar, so Maven sees them only as provided dependencies."""
    found = []
    for dependency in ElementTree.parse(pom).iterfind("{*}dependencies/{*}dependency"):
        group, name, version = (dependency.findtext("{*}" + field, "") for field in ("groupId", "artifactId", "version"))
        if group.startswith(("org.mvnpm", "org.webjars")):
            if name not in CONSOLE:
                raise SystemExit(f"sbom.py: the licence of {name} is not known; add it to CONSOLE")
            found.append(component(name, version, CONSOLE[name], f"pkg:npm/{name}@{version}", description="In the console"))
    return found


def main(sbom: Path, listed: Path, pom: Path, version: str, runtimes: list[str]) -> None:
    whole = json.loads(sbom.read_text())
    whole["metadata"]["component"]["version"] = version
    for named in runtimes:
        architecture, _, home = named.partition("=")
        is_native = Path(home, "bin/kvorum").exists()
        whole["components"] += compiled(architecture, Path(home)) if is_native else [runtime(architecture, Path(home))]
    whole["components"] += console(pom)
    if listed.exists():
        whole["components"] += packages(listed.read_text())
    print(json.dumps(whole, indent=1))


if __name__ == "__main__":
    if len(sys.argv) < 6:
        raise SystemExit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3]), sys.argv[4], sys.argv[5:])
