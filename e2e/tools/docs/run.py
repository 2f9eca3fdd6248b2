#!/usr/bin/env python3
"""Runs the commands of documentation pages, so that they stay true.

All blocks of a page that are marked `sh` run in their order, in one `bash -e`: in an empty directory,
with loopback as the only network, and with kvorum, etcd, etcdctl and etcdutl on the PATH. `kvorum` is
the built distribution, the others are etcd's own. What a page leaves running is ended with it.

The last line is "N passed, N failed"; the exit code is 1 when a page failed and 2 when none could run.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PEERS = ("etcd", "etcdctl", "etcdutl")
OUTPUT_BYTES_MAX = 20_000
FENCE = re.compile(r"^(?P<indent> *)(?P<fence>`{3,}|~{3,}) *(?P<language>[^\s`]*)")
OPENING = re.compile(r"^ *(?:`{3,}|~{3,}) *sh\b", re.MULTILINE)


@dataclass(frozen=True)
class Block:
    """Commands of a page. `line` is that of the first command, counted from 1."""

    line: int
    text: str


@dataclass(frozen=True)
class Outcome:
    """The result of a page. `block` is the last block that started, and `seconds` the total time."""

    passed: bool
    reason: str
    block: Block | None
    output: str
    seconds: float


class PageError(Exception):
    """A page that cannot be run."""


def blocks_of(page: str) -> list[Block]:
    """The blocks that are marked `sh`, without the indentation of their fence."""
    found: list[Block] = []
    opening: re.Match[str] | None = None
    begin = 0
    lines = page.splitlines()
    for number, line in enumerate(lines, start=1):
        fence = FENCE.match(line)
        if opening is None:
            opening, begin = fence, number
        elif fence and fence["fence"].startswith(opening["fence"]) and not fence["language"]:
            if opening["language"] == "sh":
                indent = len(opening["indent"])
                text = (one[min(indent, len(one) - len(one.lstrip())) :] for one in lines[begin : number - 1])
                found.append(Block(begin + 1, "\n".join(text)))
            opening = None
    if opening is not None:
        raise PageError(f"line {begin}: this block has no end")
    return found


def script_of(blocks: Sequence[Block], token: str) -> str:
    """One script with the page's line numbers. It prints `token` and a number before each block and at the end."""
    lines: list[str] = []
    for number, block in enumerate(blocks):
        lines += [""] * (block.line - 2 - len(lines))
        lines.append(f"printf '%s %s\\n' {token} {number}")
        lines += block.text.split("\n")
    lines.append(f"printf '%s %s\\n' {token} {len(blocks)}")
    return "\n".join(lines) + "\n"


def last_block(output: str, token: str) -> tuple[int | None, str]:
    """Returns the number of the last block that started, and the output from then on."""
    begun = list(re.finditer(rf"{token} (\d+)\n", output))
    if not begun:
        return None, output
    return int(begun[-1][1]), output[begun[-1].end() :]


def run(page: Path, tools: Path, seconds: float) -> Outcome:
    """Runs one page. Everything that it starts lives in namespaces of its own and ends with it."""
    blocks = blocks_of(page.read_text(encoding="utf-8"))
    token = f"block-{uuid.uuid4().hex}"
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="kvorum-docs-", ignore_cleanup_errors=True) as temporary:
        base = Path(temporary)
        folder, scratch, script, log = base / "page", base / "tmp", base / page.name, base / "output"
        folder.mkdir()
        scratch.mkdir()
        script.write_text(script_of(blocks, token), encoding="utf-8")
        environment = {
            "PATH": f"{tools}:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin",
            "HOME": str(folder),
            "TMPDIR": str(scratch),
            "LANG": "C.UTF-8",
            **{name: os.environ[name] for name in ("JAVA_HOME",) if name in os.environ},
        }
        inside = 'ip link set lo up && exec bash -e "$1"'
        alone = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        if os.geteuid() != 0:
            alone.append("--map-root-user")
        with log.open("wb") as sink, subprocess.Popen(
            [*alone, "bash", "-c", inside, "bash", str(script)],
            cwd=folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=sink,
            stderr=subprocess.STDOUT,
        ) as process:
            try:
                code = process.wait(seconds)
                reason = f"exit code {code}"
            except subprocess.TimeoutExpired:
                process.kill()
                code, reason = 1, f"not done after {seconds:.0f} s"
        output = log.read_text(encoding="utf-8", errors="replace").replace(f"{script}:", f"{page.name}:")
    number, last = last_block(output, token)
    whole = number == len(blocks)
    if code == 0 and not whole:
        reason = "this block ended the shell"
    block = None if number is None or whole else blocks[number]
    return Outcome(code == 0 and whole, reason, block, last[-OUTPUT_BYTES_MAX:], time.monotonic() - began)


def report(page: Path, outcome: Outcome) -> None:
    """Formats a result: one line for a page that passed, or the failed block and its output."""
    if outcome.passed:
        print(f"{page}: ok, {outcome.seconds:.0f} s", flush=True)
        return
    line = outcome.block.line if outcome.block else 1
    print(f"{page}:{line}: FAILED, {outcome.reason}")
    if outcome.block:
        print("--- the block")
        print(outcome.block.text)
        print("--- its output")
        print(outcome.output.rstrip())
        print("---")
    sys.stdout.flush()


def link_tools(folder: Path, distribution: Path, peers: Path) -> None:
    """Links the programs that pages call into one directory.

    Raises PageError when one is missing, with the command that builds it.
    """
    wanted = {"kvorum": distribution / "kvorum"} | {name: peers / name for name in PEERS}
    for name, program in wanted.items():
        if not os.access(program, os.X_OK):
            build = "./mvnw -DskipTests package" if name == "kvorum" else "e2e/harness/peers/build.sh e2e/harness/peers/bin suites"
            raise PageError(f"{program} is missing: {build}")
        (folder / name).symlink_to(program.resolve())
    for name in ("bash", "curl", "ip", "jq", "openssl", "unshare"):
        if shutil.which(name) is None:
            raise PageError(f"{name} is missing: install it")


def arguments(words: Sequence[str]) -> argparse.Namespace:
    built, peers = ROOT / "store/server/target/kvorum/bin", ROOT / "e2e/harness/peers/bin"
    parser = argparse.ArgumentParser(description="Runs the sh blocks of pages, each page in a network of its own.")
    parser.add_argument("--bin", type=Path, default=built, help="where kvorum is (default: the built distribution)")
    parser.add_argument("--peers", type=Path, default=peers, help="where etcd and its tools are (default: built ones)")
    parser.add_argument("--limit", type=float, default=180, metavar="SECONDS", help="for each page (default: 180)")
    parser.add_argument("pages", type=Path, nargs="*", metavar="PAGE", help="default: all of docs/ that have one")
    return parser.parse_args(words)


def pages_with_commands(folder: Path) -> list[Path]:
    """The pages below a directory with a fence that opens a `sh` block."""
    return [page for page in sorted(folder.rglob("*.md")) if OPENING.search(page.read_text(encoding="utf-8"))]


def main(words: Sequence[str]) -> int:
    wanted = arguments(words)
    pages = wanted.pages or [Path(os.path.relpath(page)) for page in pages_with_commands(ROOT / "docs")]
    failed = 0
    with tempfile.TemporaryDirectory(prefix="kvorum-docs-bin-") as tools:
        try:
            link_tools(Path(tools), wanted.bin, wanted.peers)
        except PageError as missing:
            print(f"run.py: {missing}", file=sys.stderr)
            return 2
        for page in pages:
            try:
                outcome = run(page, Path(tools), wanted.limit)
            except OSError as broken:
                outcome = Outcome(False, f"cannot be read: {broken.strerror}", None, "", 0)
            except PageError as broken:
                outcome = Outcome(False, str(broken), None, "", 0)
            report(page, outcome)
            failed += not outcome.passed
    print(f"{len(pages) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
