#!/usr/bin/env python3
"""Prints the release notes of a version: its section of a changelog, or else the first section.

notes.py CHANGELOG VERSION
"""

import re
import sys
from pathlib import Path


def notes(changelog: str, version: str) -> str:
    """A section begins with "## VERSION"; a date may follow. Its headings move up one level."""
    parts = re.split(r"^## +(\S+).*\n", changelog, flags=re.MULTILINE)
    sections = {name: text.strip() for name, text in zip(parts[1::2], parts[2::2])}
    text = sections.get(version) or next(iter(sections.values()), "")
    if not text:
        raise SystemExit(f'notes.py: the changelog says nothing under "## {version}" or in its first section; write what changes for users')
    return f"# Kvorum {version}\n\n" + re.sub(r"^#(?=##+ )", "", text, flags=re.MULTILINE) + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    sys.stdout.buffer.write(notes(Path(sys.argv[1]).read_text(encoding="utf-8"), sys.argv[2]).encode())
