#!/usr/bin/env python3
"""Measures Kvorum beside etcd: starts both, drives them in turns, cold and warm.

  e2e/bench/run.py                            three rounds; the main table has three members with mTLS and authentication
  e2e/bench/run.py -native DIR/bin/kvorum     and beside the native executable
  e2e/bench/run.py -parts warm                more kinds of requests, in plaintext
  e2e/bench/run.py -old DIR/bin/kvorum        and beside an older build: exit code 1 when this one is slower
  e2e/bench/run.py -rounds 9 -keys 1000000    more rounds, more keys
  e2e/bench/run.py -parts warm-up             the first writes after --warm-up-time
  e2e/bench/run.py -parts nodes,api           as the store of Kubernetes
  e2e/bench/run.py -parts growth -rounds 1    up to ten million keys
  e2e/bench/run.py -parts growth -rounds 1 -sizes 10000000 -writes 5 -alone
                                              fifty million revisions, without etcd

Writes table.md, results.json, and three charts into target/bench, and prints the table. The load comes from
../peers (peerbench, baseline.sh, pace); `../peers/build.sh` makes them and etcd.
"""

from __future__ import annotations

import argparse
import json
import os
import platform
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

import chart
import density
import growth
import production
import setups
from bench import Bench, without_errors
from cluster import BenchError, MemoryCurve
from results import BASE, NATIVE, OLD, OURS, SIZES, slower, table

HERE = Path(__file__).resolve().parent
PEERS = HERE.parent / "peers"
TOOLS = ("etcd", "etcdctl", "benchmark", "peerbench", "pace")
PARTS = ("production", "setups", "cold", "warm-up", "warm", "memory", "restart", "nodes", "api", "growth")
IDLE_SECONDS = 10
# For each member, because all of them share the cores.
WARM_UP_SECONDS = 30
REST_SECONDS = 8
RESTART_KEYS = 100_000
# Below it a row counts as slower than the older build: two runs of one build differ by a few percent.
LEAST = 0.92


def cold(bench: Bench, turn: int, members: int) -> None:
    """New processes on empty folders: the start, and the first writes."""
    for server in bench.turns(turn):
        with bench.cluster(server, members) as cluster:
            started = cluster.start()
            bench.note(server, members, start=started.seconds, start_cpu=started.cpu_seconds, fresh=cluster.resident_mib())
            one = bench.first(cluster, "put1", 0.5)
            bench.note(server, members, first_put1=one["ops_s"], first_put1_cpu=one["srv_cpu_us_op"])
            bench.note(server, members, first_put100=bench.first(cluster, "put100", 0.1)["ops_s"])


def warm_up(bench: Bench, turn: int, members: int) -> None:
    """The first writes again, when members that were given --warm-up-time have said that they are ready."""
    for server in bench.turns(turn):
        if server not in (BASE, OURS):
            continue
        with bench.cluster(server, members) as cluster:
            cluster.flags = {"warm-up-time": f"{WARM_UP_SECONDS * members}s"} if server == OURS else {}
            began = time.monotonic()
            cluster.start()
            cluster.await_ready()
            bench.note(server, members, warmed_start=time.monotonic() - began, warmed_fresh=cluster.resident_mib())
            one = bench.first(cluster, "put1", 0.5)
            bench.note(server, members, warmed_put1=one["ops_s"], warmed_put1_cpu=one["srv_cpu_us_op"])
            bench.note(server, members, warmed_put100=bench.first(cluster, "put100", 0.1)["ops_s"])


class Warm:
    """Clusters that stay up, one of each server, so that they take turns for each kind of work."""

    WORK = {
        1: {"put1": 1.0, "put100": 0.5, "range-lin": 0.4, "range-1000": 0.3, "txn-mixed": 0.05, "lease-grant": 0.1},
        3: {"put1": 0.7, "put100": 0.3, "stm": 0.5, "lease-keepalive": 0.5, "watch-fanout": 0.3},
    }

    def __init__(self, bench: Bench, members: int, stack: ExitStack) -> None:
        self.bench = bench
        self.members = members
        self.clusters = {s: stack.enter_context(bench.cluster(s, members)) for s in bench.programs}
        for cluster in self.clusters.values():
            cluster.start()
        self.round(0, kept=False)

    def round(self, turn: int, *, kept: bool = True) -> None:
        for workload, scale in self.WORK[self.members].items():
            out = self.bench.work / "warm.jsonl"
            out.unlink(missing_ok=True)
            self.bench.run(
                PEERS / "baseline.sh",
                *(f"{server}={self.clusters[server].endpoints}" for server in self.bench.turns(turn)),
                PEERS_BIN=str(self.bench.tools), OUT=str(out), ROUNDS="1", WORKLOADS=workload, SCALE=str(scale * self.bench.scale),
            )  # fmt: skip
            for line in map(json.loads, out.read_text().splitlines() if kept else ()):
                if workload != "stm" or line["name"] not in (BASE, OLD):  # there, some of these loops fail
                    without_errors(line, line["name"])
                values = {workload: line["ops_s"], f"{workload}-cpu": line["srv_cpu_us_op"], f"{workload}-p99": line["p99_ms"]}
                values[f"{workload}-failed"] = 100 * line["errors"] / line["ops"]
                values["resident"] = line["srv_rss_mib"]
                self.bench.note(line["name"], self.members, **values)

    def idle(self) -> None:
        """All of them at the same time, for nobody asks anything."""
        time.sleep(REST_SECONDS)
        before = {server: cluster.cpu_seconds() for server, cluster in self.clusters.items()}
        time.sleep(IDLE_SECONDS)
        for server, cluster in self.clusters.items():
            percent = 100 * (cluster.cpu_seconds() - before[server]) / IDLE_SECONDS / self.members
            self.bench.note(server, self.members, idle_cpu=percent)


def memory(bench: Bench, turn: int) -> None:
    """New keys at full speed beside a few paced puts, which feel each pause."""
    for server in bench.turns(turn):
        with bench.cluster(server, 1) as cluster:
            cluster.start()
            curve = MemoryCurve(cluster.anonymous_mib)
            with curve:
                with bench.paced(cluster, server, "load-longest"):
                    rate = bench.load(cluster, bench.keys)
                time.sleep(REST_SECONDS)
            bench.curves[server] = curve.points
            most = max(mib for _, mib in curve.points)
            bench.note(server, 1, load=rate, load_memory=most, rest_memory=curve.points[-1][1])


def restart(bench: Bench, turn: int) -> None:
    """A snapshot and a restart after kill -9, with keys that were written twice; and a restart after single puts."""
    for server in bench.turns(turn):
        with bench.cluster(server, 1) as cluster:
            cluster.start()
            for _ in range(2):
                bench.load(cluster, RESTART_KEYS)
            began = time.monotonic()
            file = cluster.directory / "saved.db"
            bench.run(bench.tools / "etcdctl", "--endpoints", cluster.endpoints, "snapshot", "save", file)
            bench.note(server, 1, snapshot=time.monotonic() - began)
            cluster.kill()
            bench.note(server, 1, restart=cluster.start().seconds)
        with bench.cluster(server, 1) as cluster:
            cluster.start()
            bench.first(cluster, "put100", 1)
            cluster.kill()
            bench.note(server, 1, replay=cluster.start().seconds)


def measure(bench: Bench, rounds: int, part: str, sizes: list[int], writes: int) -> None:
    """All rounds of one part."""
    print(part, file=sys.stderr, flush=True)
    if part == "production":
        production.measure(bench, rounds)
        return
    if part == "setups":
        setups.measure(bench, rounds)
        return
    if part == "warm":
        for members in Warm.WORK:
            with ExitStack() as stack:
                warm = Warm(bench, members, stack)
                for turn in range(rounds):
                    warm.round(turn)
                warm.idle()
        return
    for turn in range(rounds):
        match part:
            case "cold":
                cold(bench, turn, 1)
                cold(bench, turn, 3)
            case "warm-up":
                warm_up(bench, turn, 1)
                warm_up(bench, turn, 3)
            case "memory":
                memory(bench, turn)
            case "restart":
                restart(bench, turn)
            case "nodes":
                density.nodes(bench, turn)
            case "api":
                density.api(bench, turn)
            case _:
                growth.measure(bench, turn, sizes, writes)


def machine() -> dict[str, str | int]:
    """What the figures hold for."""
    processor = next(
        (line.partition(":")[2].strip() for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")),
        platform.machine(),
    )
    mib = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 20
    return {"processor": processor, "cores": len(os.sched_getaffinity(0)), "memory_mib": mib, "kernel": platform.release()}


def version(program: Path) -> str:
    said = subprocess.run([program, "--version"], capture_output=True, text=True, timeout=60, check=False)
    return "; ".join(line for line in said.stdout.splitlines() if "Version" in line and "Go" not in line)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    kvorum = HERE.parents[1] / "store/server/target/kvorum/bin/kvorum"
    parser.add_argument("-kvorum", type=Path, default=kvorum, metavar="PROGRAM", help="default: the build of this tree")
    parser.add_argument("-old", type=Path, metavar="PROGRAM", help="an older build to compare with")
    parser.add_argument("-native", type=Path, metavar="PROGRAM", help="the native executable, to measure it too")
    parser.add_argument("-alone", action="store_true", help="without etcd, for sizes at which it takes hours")
    parser.add_argument("-peers", type=Path, default=PEERS / "bin", metavar="DIR", help="etcd and the load tools")
    parser.add_argument("-out", type=Path, default=HERE.parents[1] / "target/bench", metavar="DIR", help="for the results")
    parser.add_argument("-rounds", type=int, default=3, help="of each part (default: 3)")
    parser.add_argument("-sizes", type=int, nargs="+", choices=SIZES, default=SIZES, help="keys of the part growth")
    parser.add_argument("-writes", type=int, choices=range(1, 6), default=1, help="of each of those keys (default: 1)")
    parser.add_argument("-keys", type=int, default=300_000, help="written at full speed (default: 300000)")
    parser.add_argument("-scale", type=float, default=1, help="multiplies the other operations, for a slow machine")
    parser.add_argument("-parts", default="production,cold,memory,restart", help=f"some of {','.join(PARTS)}")
    return parser.parse_args(arguments)


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    parts = options.parts.split(",")
    if unknown := set(parts) - set(PARTS):
        print(f"run.py: -parts has no {', '.join(sorted(unknown))}", file=sys.stderr)
        return 2
    programs = {BASE: options.peers / "etcd", OURS: options.kvorum} | ({OLD: options.old} if options.old else {})
    programs |= {NATIVE: options.native} if options.native else {}
    if options.alone:
        del programs[BASE]
    for needed in {*programs.values(), *(options.peers / tool for tool in TOOLS)}:
        if not os.access(needed, os.X_OK):
            print(f"run.py: no program {needed}; build Kvorum, and the others with e2e/peers/build.sh", file=sys.stderr)
            return 2
    programs = {server: program.absolute() for server, program in programs.items()}
    options.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="bench-") as work:
        bench = Bench(programs, options.peers.absolute(), Path(work), options.keys, options.scale)
        whole = True
        for part in parts:
            try:
                measure(bench, options.rounds, part, options.sizes, options.writes)
            except (BenchError, subprocess.TimeoutExpired) as failed:
                print(f"run.py: the part {part} is not whole: {failed}", file=sys.stderr)
                whole = False
        versions = {server: version(program) for server, program in programs.items()}
    facts = {"machine": machine(), "versions": versions, "rounds": options.rounds, "keys": options.keys, "scale": options.scale}
    facts |= {"writes": options.writes, "whole": whole}
    everything = facts | {"figures": [asdict(figure) for figure in bench.figures], "memory": bench.curves}
    (options.out / "results.json").write_text(json.dumps(everything, indent=1) + "\n")
    (options.out / "table.md").write_text(table(bench.figures))
    (options.out / "ratios.svg").write_text(chart.ratios(bench.figures))
    (options.out / "memory.svg").write_text(chart.memory(bench.curves))
    (options.out / "growth.svg").write_text(chart.growth(bench.figures))
    print(table(bench.figures))
    print(json.dumps(facts))
    if not whole:
        return 2
    if not options.old:
        return 0
    behind = slower(bench.figures, LEAST)
    print("\n".join(["slower than the older build:", *behind]) if behind else "nowhere slower than the older build")
    return 1 if behind else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
