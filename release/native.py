#!/usr/bin/env python3
"""Reads what a native executable says about itself. It is not run, because it may be for another architecture.

native.py ARCHITECTURE DIR      prints the line of MADE-OF for DIR/bin/kvorum, or fails if that is not for Linux on ARCHITECTURE
"""

import hashlib
import re
import sys
from dataclasses import dataclass
from pathlib import Path

ELF_MACHINES = {62: "amd64", 183: "arm64"}


@dataclass(frozen=True)
class Executable:
    sha256: str
    compiler: str
    java: str


def inspect(architecture: str, directory: Path) -> Executable:
    program = directory / "bin/kvorum"
    if not program.is_file() or not (directory / "lib").is_dir():
        raise SystemExit(f"native.py: {directory} lacks bin/kvorum or lib; name a directory that release/build --native-only has made")
    data = program.read_bytes()
    found = ELF_MACHINES.get(int.from_bytes(data[18:20], "little")) if data.startswith(b"\x7fELF") else None
    if found != architecture:
        raise SystemExit(f"native.py: {program} is not a Linux executable for {architecture}" + (f", but for {found}" if found else ""))

    def recorded(name: str) -> str:
        value = re.search(re.escape(f"com.oracle.svm.core.{name}=".encode()) + rb"([ -~]+)", data)
        if not value:
            raise SystemExit(f"native.py: {program} does not record its {name}, as executables of GraalVM and Mandrel do")
        return value[1].decode()

    return Executable(hashlib.sha256(data).hexdigest(), recorded("VM"), recorded("VM.Java.Version"))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    executable = inspect(sys.argv[1], Path(sys.argv[2]))
    print("native", sys.argv[1], executable.sha256, executable.compiler)
