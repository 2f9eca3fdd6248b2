#!/usr/bin/env python3
"""Collects the licences of a release's dependencies: a list from its SBOM, and the licence texts in the jars.

licences.py SBOM.json OUT JAR-FOLDER...     writes OUT/THIRD-PARTY.md and OUT/texts/JAR/...
"""

import json
import re
import sys
import zipfile
from collections.abc import Iterable
from pathlib import Path
from typing import Any

OWN = "io.kvorum"
TEXT = re.compile(r"(META-INF/(console/(?P<library>\w[\w.-]*)/)?)?(licen[cs]es?/)?[^/]*(licen[cs]e|notice|copying)[^/]*", re.IGNORECASE)
TEXT_BYTES_MAX = 1 << 20


def licences_of(component: dict[str, Any]) -> str:
    """Names or SPDX expressions, joined; empty when the component names none."""
    names = []
    for choice in component.get("licenses", []):
        licence = choice.get("license", {})
        names.append(choice.get("expression") or licence.get("id") or licence.get("name") or licence.get("url") or "")
    return " or ".join(sorted(set(filter(None, names))))


def table(components: Iterable[dict[str, Any]]) -> str:
    """Returns a row for each third-party component, and fails if one has no licence."""
    rows, missing = set(), []
    for component in components:
        name = f"{component.get('group', '')}:{component['name']}".strip(":")
        if component.get("group") == OWN:
            continue
        licence = licences_of(component)
        if not licence:
            missing.append(name)
        rows.add("| " + " | ".join(cell.replace("|", "\\|") for cell in (name, component.get("version", ""), licence)) + " |")
    if missing:
        raise SystemExit("licences.py: these components name no licence: " + ", ".join(sorted(missing)))
    head = "# Licences of what Kvorum has inside\n\nThe texts that its parts bring are in `texts`, those of the Java runtime in its folder `legal`."
    return "\n".join([head, "", "| component | version | licence |", "|---|---|---|", *sorted(rows), ""])


def copy_texts(jar: Path, into: Path) -> None:
    """Extracts a jar's licence texts. Those of a console library go beside `into`, under the library's name."""
    with zipfile.ZipFile(jar) as archive:
        for entry in archive.infolist():
            text = TEXT.fullmatch(entry.filename)
            if text and not entry.filename.endswith((".class", "/")) and entry.file_size <= TEXT_BYTES_MAX:
                folder = into.with_name(text["library"] or into.name)
                folder.mkdir(parents=True, exist_ok=True)
                (folder / Path(entry.filename).name).write_bytes(archive.read(entry))


def main(sbom: Path, out: Path, folders: list[Path]) -> None:
    out.mkdir(parents=True, exist_ok=True)
    (out / "THIRD-PARTY.md").write_text(table(json.loads(sbom.read_text())["components"]), encoding="utf-8")
    for jar in sorted(jar for folder in folders for jar in folder.rglob("*.jar")):
        copy_texts(jar, out / "texts" / jar.stem)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        raise SystemExit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]), [Path(folder) for folder in sys.argv[3:]])
