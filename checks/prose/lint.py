"""Runs Vale on the text that users read. Start it with checks/prose.sh.

Vale reads Markdown itself. From any other file, the user-facing text is first copied into a
temporary file, on the same line numbers, so that a finding points to the line in the source.
"""

import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent

# Git pathspecs, in which * also matches a slash.
CHECKED = [
    "*.md",
    "crds/*.yaml",
    "charts/kvorum/values.yaml",
    "charts/kvorum/values.schema.json",
    "charts/kvorum/templates/*",
    "charts/kvorum-store/values.yaml",
    "charts/kvorum-store/templates/*",
    "operator/*src/main/*.java",
    "operator/*src/main/*/console/*.js",
    "store/*/src/main/*/FlagTable.java",
]
# The store's other help texts are in the classes that define commands and options.
STORE_SOURCES = "store/*/src/main/*.java"
DEFINES_HELP = "import picocli."

IGNORE_MARK = "prose: ignore"
TIMEOUT_SECONDS = 600

Passages = Iterator[tuple[int, str]]
"""Pieces of text, each with its offset in the source."""

COMMENT = r"//[^\n]*|/\*.*?\*/"
QUOTED = r'"(?:\\.|[^"\\\n])*"'
SINGLE_QUOTED = r"'(?:\\.|[^'\\\n])*'"
TEXT_BLOCK = r'"""(?:\\.|[^\\])*?"""'
JAVA = re.compile(rf"{COMMENT}|{SINGLE_QUOTED}|(?P<text>{TEXT_BLOCK}|{QUOTED}(?:\s*\+\s*{QUOTED})*)", re.DOTALL)
# Code spans, placeholders, flags, paths and qualified names are not prose.
NOT_PROSE = re.compile(r"`[^`\n]*`|\{\{.*?\}\}|(?<![\w-])--\w[\w-]*|[\w-]+(?:[./_=][\w-]+)+")


def java_strings(source: str) -> Passages:
    for match in JAVA.finditer(source):
        if match["text"]:
            joined = re.sub(r'(?<!\\)"\s*\+\s*"', "", match["text"])
            yield match.start(), re.sub(r"\\[nt]|%n", " ", joined).strip('"')


def javascript_strings(source: str) -> Passages:
    """Yields string literals, and the text of templates without their tags and expressions."""
    code = re.compile(rf"{COMMENT}|(?P<text>{QUOTED}|{SINGLE_QUOTED})|[`{{}}]", re.DOTALL)
    template = re.compile(r"(?P<text>(?:\\.|\$(?!\{)|[^`$\\])*)(?P<end>`|\$\{)", re.DOTALL)
    open_braces: list[str] = []
    position = 0
    while match := code.search(source, position):
        position = match.end()
        if match["text"]:
            yield match.start(), match["text"][1:-1]
        elif match[0] == "{":
            open_braces.append("{")
        elif match[0] == "`" or (match[0] == "}" and open_braces and open_braces.pop() == "${"):
            part = template.match(source, position)
            if not part:
                return
            yield position, re.sub(r"<[^>]*>?", lambda tag: " " + "\n" * tag[0].count("\n"), part["text"])
            position = part.end()
            if part["end"] == "${":
                open_braces.append("${")


def lines_without_keys(source: str) -> Passages:
    """Yields the comments and values of YAML and JSON, and the lines of plain text."""
    for match in re.finditer(r'^[ \t#-]*(?:"?[a-z$][\w.-]*"?:(?= |$))?(.*)$', source, re.MULTILINE):
        yield match.start(), match[1]


EXTRACTORS: dict[str, Callable[[str], Passages]] = {".java": java_strings, ".js": javascript_strings}


def user_facing_text(path: Path) -> str:
    source = path.read_text(encoding="utf-8")
    source_lines = source.split("\n")
    lines = [""] * len(source_lines)
    for offset, passage in EXTRACTORS.get(path.suffix, lines_without_keys)(source):
        # A single word is usually a key or an identifier.
        if len(passage.split()) < 2:
            continue
        for number, line in enumerate(passage.split("\n"), source.count("\n", 0, offset)):
            if IGNORE_MARK not in source_lines[number]:
                lines[number] += " " + NOT_PROSE.sub("X", line).strip()
    return "\n".join(lines)


def tracked(*pathspecs: str) -> list[Path]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *pathspecs]
    names = subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout
    return [ROOT / name for name in names.split("\0") if (ROOT / name).is_file()]


def default_files() -> list[Path]:
    commands = [path for path in tracked(STORE_SOURCES) if DEFINES_HELP in path.read_text(encoding="utf-8")]
    return sorted({*tracked(*CHECKED), *commands})


def findings(vale: str, files: list[Path]) -> list[str]:
    with tempfile.TemporaryDirectory() as directory:
        sources: dict[str, Path] = {}
        for number, path in enumerate(files):
            markdown = path.suffix == ".md"
            copy = Path(directory, f"{number}-{path.name}" + ("" if markdown else ".txt"))
            text = path.read_text(encoding="utf-8") if markdown else user_facing_text(path)
            if text.strip():
                copy.write_text(text, encoding="utf-8")
                sources[copy.name] = path.relative_to(ROOT) if path.is_relative_to(ROOT) else path
        command = [vale, "--no-global", "--no-exit", "--output=JSON", f"--config={HERE / 'vale.ini'}", directory]
        report = subprocess.run(command, check=True, stdout=subprocess.PIPE, timeout=TIMEOUT_SECONDS).stdout
    alerts = sorted(
        (sources[Path(name).name], alert["Line"], " ".join(alert["Message"].split()))
        for name, found in json.loads(report).items()
        for alert in found
    )
    return [f"{path}:{line}: {message}" for path, line, message in alerts]


def main(vale: str, names: list[str]) -> int:
    for name in names:
        if not Path(name).is_file():
            print(f"checks/prose.sh: {name} is not a file. Name files, or nothing to check all text.", file=sys.stderr)
            return 2
    files = [Path(name).resolve() for name in names] or default_files()
    found = findings(vale, files)
    print(*found, f"Findings in the text of {len(files)} files: {len(found)}", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
