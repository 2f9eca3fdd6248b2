"""Tests of run.py with programs that only print their names. Needs unshare and ip.

    python3 e2e/tools/docs/run_test.py
"""

import subprocess
import tempfile
import unittest
from pathlib import Path

import run


class BlocksTest(unittest.TestCase):
    def test_only_sh_blocks_count_and_lose_their_indentation(self) -> None:
        page = "# A\n```sh\none\n```\n```console\n$ two\n```\n* b\n\n  ```sh\n  if x; then\n    y\n  fi\n  ```\n"
        self.assertEqual(run.blocks_of(page), [run.Block(3, "one"), run.Block(11, "if x; then\n  y\nfi")])

    def test_a_block_inside_another_is_text(self) -> None:
        self.assertEqual(run.blocks_of("````md\n```sh\nfalse\n```\n````\n"), [])

    def test_a_block_without_an_end_is_refused(self) -> None:
        with self.assertRaisesRegex(run.PageError, "line 2"):
            run.blocks_of("# A\n```sh\none\n")


class RunTest(unittest.TestCase):
    def setUp(self) -> None:
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.folder = Path(temporary.name)
        self.tools = self.folder / "bin"
        self.tools.mkdir()
        program = self.tools / "kvorum"
        program.write_text("#!/bin/sh\necho kvorum $*\n")
        program.chmod(0o755)

    def outcome(self, text: str, seconds: float = 20) -> run.Outcome:
        page = self.folder / "page.md"
        page.write_text(text)
        return run.run(page, self.tools, seconds)

    def test_blocks_share_one_shell_and_an_empty_folder(self) -> None:
        first, second = 'test -z "$(ls)"\na=1\ntouch b', "test $a = 1\ntest -e b\nkvorum up"
        outcome = self.outcome(f"```sh\n{first}\n```\ntext\n```sh\n{second}\n```\n")
        self.assertTrue(outcome.passed, outcome)

    def test_the_block_that_failed_is_named_with_the_line_of_the_page(self) -> None:
        outcome = self.outcome("```sh\necho one\n```\n\n```sh\necho two\nmissing-program\necho three\n```\n")
        self.assertFalse(outcome.passed)
        self.assertEqual(outcome.block, run.Block(6, "echo two\nmissing-program\necho three"))
        self.assertEqual(outcome.output, "two\npage.md: line 7: missing-program: command not found\n")

    def test_a_page_that_ends_its_shell_early_has_failed(self) -> None:
        self.assertEqual(self.outcome("```sh\nexit 0\n```\n```sh\nfalse\n```\n").reason, "this block ended the shell")

    def test_there_is_no_network_but_loopback(self) -> None:
        outcome = self.outcome('```sh\ntest -z "$(ip route)"\nip -o address show lo | grep -q 127.0.0.1\n```\n')
        self.assertTrue(outcome.passed, outcome)

    def test_what_is_left_running_is_ended(self) -> None:
        began = self.outcome("```sh\n(setsid sleep 1234.5 &)\n```\n")
        self.assertTrue(began.passed, began)
        self.assertEqual(subprocess.run(["pgrep", "-xf", "sleep 1234.5"], capture_output=True).stdout, b"")

    def test_a_page_that_takes_too_long_is_ended(self) -> None:
        outcome = self.outcome("```sh\nsleep 60\n```\n", seconds=0.5)
        self.assertFalse(outcome.passed)
        self.assertLess(outcome.seconds, 10)


if __name__ == "__main__":
    unittest.main()
