"""Charts as SVG; no I/O."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from html import escape

from results import BASE, GROWTH, NATIVE, OLD, OURS, SIZES, WORKS, Figure, advantage, middle, number

WIDTH = 860
LEFT = 380
ROW = 22
COLORS = {OURS: "#2563eb", NATIVE: "#059669", OLD: "#94a3b8", BASE: "#d97706"}
STYLE = "font-family:system-ui,sans-serif;font-size:12px"
SPAN = 5.0  # a bar ends at 32 times better or worse
CURVE_HEIGHT = 320


def _text(x: float, y: float, text: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="#334155">{escape(text)}</text>'


def _frame(height: float, title: str, body: Sequence[str]) -> str:
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height:.0f}" role="img" style="{STYLE}">',
            f"<title>{escape(title)}</title>",
            f'<rect width="{WIDTH}" height="{height:.0f}" fill="#ffffff"/>',
            _text(12, 20, title),
            *body,
            "</svg>\n",
        ]
    )


def ratios(figures: Sequence[Figure]) -> str:
    """A bar for each row: to the right what is better than etcd, to the left what is worse."""
    zero = LEFT + (WIDTH - LEFT) / 2
    scale = (WIDTH - LEFT - 90) / 2 / SPAN
    body: list[str] = []
    y = 40.0
    for work in WORKS:
        for members in sorted({f.members for f in figures if f.work == work.name}):
            base = middle(figures, work.name, members, BASE)
            bars = [(s, advantage(work, middle(figures, work.name, members, s), base)) for s in (OLD, OURS, NATIVE)]
            known = [(server, times) for server, times in bars if times is not None]
            if not known:
                continue
            body.append(_text(LEFT - 10, y + 14, f"{work.label}, {members} member{'s' * (members > 1)}", "end"))
            high = (ROW - 6) / len(known)
            for at, (server, times) in enumerate(known):
                long = max(-SPAN, min(SPAN, math.log2(times))) * scale
                left = zero + min(0.0, long)
                body.append(
                    f'<rect x="{left:.1f}" y="{y + 3 + at * high:.1f}" width="{max(1.0, abs(long)):.1f}" '
                    f'height="{high:.1f}" fill="{COLORS[server]}"/>'
                )
                if server == OURS:
                    end = zero + long + math.copysign(5, long)
                    body.append(_text(end, y + 14, f"{times:.2f}", "start" if long >= 0 else "end"))
            y += ROW
    body.append(f'<line x1="{zero:.1f}" x2="{zero:.1f}" y1="34" y2="{y:.0f}" stroke="#334155"/>')
    body.append(_text(zero, 34, "as etcd", "middle"))
    return _frame(y + 12, "How many times better than etcd (right), or worse (left); blue: JVM, green: native, grey: older build", body)


def memory(curves: Mapping[str, Sequence[tuple[float, float]]]) -> str:
    """Memory over time, a line for each server."""
    last = max((point[0] for curve in curves.values() for point in curve), default=1.0) or 1.0
    most = max((point[1] for curve in curves.values() for point in curve), default=1.0) or 1.0
    wide, high = WIDTH - 160, CURVE_HEIGHT - 80
    body = [
        f'<path d="M70 40V{40 + high}H{70 + wide}" fill="none" stroke="#334155"/>',
        _text(64, 46, f"{most:,.0f} MiB", "end"),
        _text(64, 44 + high, "0", "end"),
        _text(70 + wide, 60 + high, f"{last:.0f} s", "end"),
    ]
    for server, curve in curves.items():
        points = " ".join(f"{70 + s / last * wide:.1f},{40 + high - m / most * high:.1f}" for s, m in curve)
        color = COLORS.get(server, "#334155")
        body.append(f'<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2"/>')
        if curve:
            seconds, mib = curve[-1]
            body.append(_text(76 + seconds / last * wide, 44 + high - mib / most * high, server))
    return _frame(CURVE_HEIGHT, "Memory while keys are written at full speed and after it, files not counted", body)


def growth(figures: Sequence[Figure]) -> str:
    """A panel for each measure, with a line for each server over the number of keys."""
    wide, high = 180, 130
    step = wide / (len(SIZES) - 1)
    body: list[str] = []
    for at, work in enumerate(GROWTH):
        left, top = 70 + at % 3 * 275, 70 + at // 3 * 200
        lines = {
            server: {i: value for i, keys in enumerate(SIZES) if (value := middle(figures, f"{keys}-{work.name}", 1, server))}
            for server in COLORS
        }
        powers = [math.log10(value) for line in lines.values() for value in line.values()] or [0]
        least, most = math.floor(min(powers)), math.floor(max(powers)) + 1
        body += [
            _text(left, top - 14, f"{work.label}, {work.unit}"),
            f'<path d="M{left} {top}v{high}h{wide}" fill="none" stroke="#334155"/>',
            *(_text(left - 6, top + 4 + high * (most - p) / (most - least), number(10.0**p), "end") for p in range(least, most + 1)),
            *(_text(left + i * step, top + high + 18, f"{keys:,}", "middle") for i, keys in enumerate(SIZES)),
        ]
        for server, line in lines.items():
            points = " ".join(f"{left + i * step:.0f},{top + high * (most - math.log10(v)) / (most - least):.0f}" for i, v in line.items())
            if points:
                body.append(f'<polyline points="{points}" fill="none" stroke="{COLORS[server]}" stroke-width="2"/>')
    return _frame(440, "One member by its number of keys; orange: etcd, blue: JVM, green: native, grey: older build", body)
