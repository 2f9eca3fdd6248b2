"""What was measured, as figures, medians and ratios; no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import median

BASE = "etcd"
OURS = "kvorum"
OLD = "old"
NATIVE = "native"


@dataclass(frozen=True)
class Figure:
    """One value of one server in one round."""

    work: str
    members: int
    server: str
    value: float


@dataclass(frozen=True)
class Work:
    """A row of the table. `more` says whether a higher value is the better one, `gate` whether an
    older build may not be faster."""

    name: str
    label: str
    unit: str
    more: bool = False
    gate: bool = False


SIZES = (100_000, 1_000_000, 10_000_000)
GROWTH = (
    Work("load", "written", "/s", more=True),
    Work("longest", "longest put meanwhile", "ms"),
    Work("memory", "anonymous memory", "MiB"),
    Work("restart", "restart after kill -9", "s"),
    Work("compaction", "compaction", "s"),
    Work("compaction-longest", "longest put meanwhile", "ms"),
)
# The workloads of peerbench that run with mTLS and authentication.
PRODUCTION = {
    "put-256b": "put 256 B, 50 clients",
    "put-2k": "put 2 KiB, 50 clients",
    "put-2k-one": "put 2 KiB, 1 client",
    "put-100k": "put 100 KiB, 8 clients",
    "put-1m": "put 1 MiB, 4 clients",
    "get": "get 2 KiB, 50 clients",
    "get-one": "get 2 KiB, 1 client",
    "list": "list 500 values of 2 KiB, 8 clients",
    "watch-fanout": "events to 1,000 watchers",
    "connect": "new connections, 8 clients",
}


def production_rows(name: str, label: str) -> list[Work]:
    rows = [
        Work(f"tls-{name}", f"mTLS, {label}: throughput", "/s", more=True, gate=True),
        Work(f"tls-{name}-p99", f"mTLS, {label}: p99", "ms"),
        Work(f"tls-{name}-cpu", f"mTLS, {label}: CPU", "us"),
    ]
    return [*rows, Work(f"tls-{name}-written", f"mTLS, {label}: written to disk", "KiB")] if name.startswith("put") else rows


WORKS = (
    *(row for name, label in PRODUCTION.items() for row in production_rows(name, label)),
    Work("open-benchmark", "mTLS without authentication, puts of 2 KiB from etcd's benchmark", "/s", more=True),
    Work("open-benchmark-cpu", "CPU for each", "us"),
    Work("open-peerbench", "the same from peerbench", "/s", more=True),
    Work("open-peerbench-cpu", "CPU for each", "us"),
    Work("auth-peerbench", "the same with authentication", "/s", more=True),
    Work("auth-peerbench-cpu", "CPU for each", "us"),
    Work("open-new", "mTLS without authentication, the first 12,000 puts of 2 KiB in a new cluster", "/s", more=True),
    Work("open-new-cpu", "CPU for each", "us"),
    Work("open-large", "mTLS without authentication, puts of 100 KiB", "/s", more=True),
    Work("open-large-cpu", "CPU for each", "us"),
    Work("open-list", "mTLS without authentication, lists of 500 values", "/s", more=True),
    Work("open-list-cpu", "CPU for each", "us"),
    Work("tls-snapshot", "mTLS, snapshot save of 200,000 keys", "s"),
    Work("tls-memory", "mTLS, anonymous memory of a small member under load", "MiB"),
    Work("start", "start until healthy", "s", gate=True),
    Work("start-cpu", "CPU until then", "s", gate=True),
    Work("fresh", "resident memory then, mapped files counted", "MiB"),
    Work("first-put1", "first 1,500 puts of one client", "/s", more=True, gate=True),
    Work("first-put1-cpu", "CPU for each", "us"),
    Work("first-put100", "first 6,000 puts of 100 clients", "/s", more=True, gate=True),
    Work("warmed-start", "start with a warm-up until ready", "s"),
    Work("warmed-fresh", "resident memory after it", "MiB"),
    Work("warmed-put1", "first puts of one client after it", "/s", more=True),
    Work("warmed-put1-cpu", "CPU for each", "us"),
    Work("warmed-put100", "first puts of 100 clients after it", "/s", more=True),
    Work("put1", "puts of one client", "/s", more=True, gate=True),
    Work("put1-p99", "p99 of them", "ms"),
    Work("put100", "puts of 100 clients", "/s", more=True, gate=True),
    Work("put100-cpu", "CPU for each", "us"),
    Work("range-lin", "linearizable reads", "/s", more=True),
    Work("range-1000", "ranges of 1,000 keys", "/s", more=True),
    Work("txn-mixed", "transactions", "/s", more=True),
    Work("lease-grant", "lease grants with revocation", "/s", more=True),
    Work("stm", "compare-and-swap loops", "/s", more=True),
    Work("stm-cpu", "CPU for each", "us"),
    Work("stm-failed", "those of them that failed", "%"),
    Work("lease-keepalive", "lease renewals", "/s", more=True),
    Work("lease-keepalive-cpu", "CPU for each", "us"),
    Work("watch-fanout", "events to 1,000 watchers", "/s", more=True),
    Work("watch-fanout-cpu", "CPU for each", "us"),
    Work("resident", "resident memory of all members, mapped files counted", "MiB"),
    Work("idle-cpu", "CPU when idle", "%"),
    Work("load", "keys written at full speed", "/s", more=True),
    Work("load-longest", "longest put meanwhile", "ms"),
    Work("load-memory", "peak anonymous memory", "MiB"),
    Work("rest-memory", "memory some seconds later", "MiB"),
    Work("snapshot", "snapshot save of 100,000 keys, each written twice", "s"),
    Work("restart", "restart with them after kill -9", "s"),
    Work("replay", "restart after 60,000 puts and kill -9", "s"),
    Work("nodes", "mTLS, node leases renewed", "/s", more=True),
    Work("nodes-p99", "p99, from when each was due", "ms"),
    Work("nodes-cpu", "CPU for each", "us"),
    Work("nodes-load-cpu", "the load generator's CPU for each", "us"),
    Work("nodes-memory", "anonymous memory", "MiB"),
    Work("nodes-written", "written to disk", "MiB"),
    Work("api-create", "mTLS, objects created through kube-apiserver", "/s", more=True),
    Work("api-write", "p99 of updates", "ms"),
    Work("api-watch", "p99 of their events", "ms"),
    Work("api-list", "p99 of lists of 500", "ms"),
    Work("api-cpu", "CPU of the store", "s"),
    Work("api-memory", "its anonymous memory", "MiB"),
    Work("api-disk", "its data directories", "MiB"),
    *(Work(f"{keys}-{w.name}", f"{keys:,} keys: {w.label}", w.unit, w.more) for keys in SIZES for w in GROWTH),
)


def middle(figures: Iterable[Figure], work: str, members: int, server: str) -> float | None:
    """The median, or None when there is no value."""
    values = [f.value for f in figures if (f.work, f.members, f.server) == (work, members, server)]
    return median(values) if values else None


def advantage(work: Work, ours: float | None, other: float | None) -> float | None:
    """How many times better than the other; above 1 it is better, whatever the unit."""
    if not ours or not other:
        return None
    return ours / other if work.more else other / ours


def number(value: float | None) -> str:
    if value is None:
        return ""
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def ratio(value: float | None) -> str:
    return "" if value is None else f"{value:.2f}"


def table(figures: Sequence[Figure]) -> str:
    """Medians as a table of Markdown."""
    servers = [s for s in (BASE, OLD, OURS, NATIVE) if any(f.server == s for f in figures)]
    pairs = [pair for pair in ((OURS, BASE), (OURS, OLD), (NATIVE, BASE)) if set(pair) <= set(servers)]
    head = ["work", "members", *servers, *(f"{one} : {other}" for one, other in pairs)]
    lines = ["| " + " | ".join(head) + " |", "|---|" + "---:|" * (len(head) - 1)]
    for work in WORKS:
        for members in sorted({f.members for f in figures if f.work == work.name}):
            values = {s: middle(figures, work.name, members, s) for s in servers}
            cells = [f"{work.label}, {work.unit}", str(members), *map(number, values.values())]
            cells += [ratio(advantage(work, values[one], values[other])) for one, other in pairs]
            lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines) + "\n"


def slower(figures: Sequence[Figure], least: float) -> list[str]:
    """Where the older build is ahead: one line for each gated row whose ratio is below `least`."""
    found = []
    for work in WORKS:
        for members in sorted({f.members for f in figures if f.work == work.name and work.gate}):
            ours = middle(figures, work.name, members, OURS)
            was = middle(figures, work.name, members, OLD)
            times = advantage(work, ours, was)
            if times is not None and times < least:
                values = f"{number(ours)} {work.unit}, before {number(was)}"
                found.append(f"{work.label}, members: {members}: {values}, ratio {times:.2f}")
    return found
