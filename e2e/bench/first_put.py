#!/usr/bin/env python3
"""Measures the README's first commands in fresh clones of the last commit: first with an empty Maven repository, then with a filled one.

It needs the default ports of `kvorum up`, and fails if a put takes longer than the README's limit or the start prints an error.
"""

import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIMIT_SECONDS = {"empty": 120, "filled": 60}
GIVE_UP_SECONDS = 900


def readme_commands(clone: Path) -> list[str]:
    """Returns the commands up, put and get of the section "Run it"."""
    section = (clone / "README.md").read_text().split("\n## Run it\n")[1].split("\n## ")[0]
    return re.findall(r"^\./kvorum .*", section, re.MULTILINE)


def await_line(up: subprocess.Popen[bytes], output: Path, text: str) -> None:
    deadline = time.monotonic() + GIVE_UP_SECONDS
    while text not in output.read_text():
        if up.poll() is not None or time.monotonic() > deadline:
            sys.exit(f"The first command did not print {text!r}:\n{output.read_text()}")
        time.sleep(0.1)


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(work: Path, repository: str) -> bool:
    """Prints one row, and returns whether it keeps the promise."""
    clone, output = work / repository, work / f"{repository}.txt"
    subprocess.run(["git", "-c", "advice.detachedHead=false", "clone", "--quiet", ROOT, clone], check=True)
    start, put, get = readme_commands(clone)
    environment = {**os.environ, "MAVEN_OPTS": f"{os.environ.get('MAVEN_OPTS', '')} -Dmaven.repo.local={work}/repository"}
    began, cpu = time.monotonic(), cpu_seconds()
    with output.open("wb") as file:
        up = subprocess.Popen(f"exec {start}", shell=True, cwd=clone, env=environment, stdout=file, stderr=file, start_new_session=True)
    try:
        await_line(up, output, "kvorum: built in")
        built = time.monotonic() - began
        await_line(up, output, "has formed the cluster")
        subprocess.run(put, shell=True, cwd=clone, check=True, stdout=subprocess.DEVNULL, timeout=GIVE_UP_SECONDS)
        first_put = time.monotonic() - began
        await_line(up, output, "ETCDCTL_ENDPOINTS")
        ready = time.monotonic() - began
        value = subprocess.check_output(get, shell=True, cwd=clone, text=True, timeout=GIVE_UP_SECONDS)
    finally:
        up.send_signal(signal.SIGTERM)
        up.wait()
    printed, log = output.read_text(), (clone / "target/launcher/build.log").read_text()
    print(f"| {repository.capitalize()} | {built:.0f} | {first_put:.0f} | {ready:.0f} | {cpu_seconds() - cpu:.0f} "
          f"| {log.count('Downloaded from')} | {len(printed.splitlines())} |", flush=True)
    problems = re.findall(r"^.*(?:fail|error|warn).*", printed, re.MULTILINE | re.IGNORECASE) + re.findall(r"^.*WARNING.*", log, re.MULTILINE)
    if value.split() != put.split()[2:4]:
        problems.append(f"{get} printed {value!r}")
    if first_put > LIMIT_SECONDS[repository]:
        problems.append(f"The first put took more than {LIMIT_SECONDS[repository]} s.")
    for problem in problems:
        print(problem, file=sys.stderr)
    return not problems


def main() -> int:
    print("| Maven repository | Build, s | First put, s | Three voters, s | CPU, s | Files downloaded | Lines printed |")
    print("|---|---:|---:|---:|---:|---:|---:|", flush=True)
    with tempfile.TemporaryDirectory(prefix="kvorum-first-put-") as work:
        return 0 if all([measure(Path(work), repository) for repository in LIMIT_SECONDS]) else 1


if __name__ == "__main__":
    sys.exit(main())
