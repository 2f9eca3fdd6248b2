"""python3 -m unittest discover -s e2e/bench -p '*_test.py'"""

from __future__ import annotations

import unittest
import xml.etree.ElementTree as ElementTree

import chart
from bench import without_errors
from cluster import BenchError
from results import Figure, advantage, SIZES, WORKS, slower, table

START, PUTS = (next(w for w in WORKS if w.name == name) for name in ("start", "put1"))
FIGURES = [
    *(Figure("start", 1, "etcd", seconds) for seconds in (0.2, 0.4, 9.0)),
    Figure("start", 1, "kvorum", 0.8),
    Figure("start", 1, "old", 0.6),
    Figure("put1", 3, "etcd", 1000),
    Figure("put1", 3, "kvorum", 1500),
    Figure("put1", 3, "old", 1550),
]


class ResultsTest(unittest.TestCase):
    def test_a_load_with_failed_operations_is_no_result(self) -> None:
        line = {"workload": "stm", "errors": 0}
        self.assertEqual(without_errors(line, "kvorum"), line)
        with self.assertRaisesRegex(BenchError, "46 operations of stm failed on kvorum"):
            without_errors(line | {"errors": 46}, "kvorum")

    def test_better_is_above_one_for_times_and_for_rates(self) -> None:
        self.assertEqual(advantage(START, 1.0, 2.0), 2.0)
        self.assertEqual(advantage(PUTS, 2.0, 1.0), 2.0)
        self.assertIsNone(advantage(PUTS, None, 1.0))

    def test_the_table_has_medians_and_ratios(self) -> None:
        lines = table(FIGURES).splitlines()
        self.assertEqual(lines[0], "| work | members | etcd | old | kvorum | kvorum : etcd | kvorum : old |")
        self.assertEqual(lines[2], "| start until healthy, s | 1 | 0.4 | 0.6 | 0.8 | 0.50 | 0.75 |")
        self.assertEqual(lines[3], "| puts of one client, /s | 3 | 1,000 | 1,550 | 1,500 | 1.50 | 0.97 |")

    def test_only_what_is_clearly_behind_the_older_build_is_told(self) -> None:
        found = slower(FIGURES, 0.92)
        self.assertEqual(found, ["start until healthy, members: 1: 0.8 s, before 0.6, ratio 0.75"])

    def test_what_grows_as_the_keys_do_is_a_straight_rising_line(self) -> None:
        svg = chart.growth([Figure(f"{keys}-memory", 1, "kvorum", keys / 5000) for keys in SIZES])
        (line,) = ElementTree.fromstring(svg).findall("{*}polyline")
        first, second, third = (int(point.split(",")[1]) for point in line.attrib["points"].split())
        self.assertGreater(first, second)
        self.assertAlmostEqual(first - second, second - third, delta=1)

    def test_charts_are_well_formed(self) -> None:
        curves = {"etcd": [(0.0, 10.0), (1.0, 50.0)], "<&>": []}
        for svg in (chart.ratios(FIGURES), chart.memory(curves), chart.memory({})):
            self.assertTrue(ElementTree.fromstring(svg).tag.endswith("svg"))


if __name__ == "__main__":
    unittest.main()
