"""Run with: python3 -B checks/prose/lint_test.py"""

import subprocess
import tempfile
import unittest
from pathlib import Path

import lint


class ProseTest(unittest.TestCase):
    def check(self, files: dict[str, str]) -> tuple[int, list[str]]:
        """Returns the exit status of checks/prose.sh, and its findings."""
        with tempfile.TemporaryDirectory() as directory:
            for name, text in files.items():
                Path(directory, name).write_text(text, encoding="utf-8")
            command = [str(lint.ROOT / "checks/prose.sh"), *files]
            done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, text=True)
            return done.returncode, done.stdout.replace(f"{Path(directory).resolve()}/", "").splitlines()[:-1]

    def test_each_rule_fails_on_a_bad_sentence(self) -> None:
        page = "# Title\n\nThe operator updates its definitions.\n\nWithout it: 3.\n\nIt is no longer slow.\n\n"
        status, found = self.check({"page.md": page + "Word " * 45 + "end.\n"})
        self.assertEqual(status, 1)
        self.assertEqual([line.split(":")[1] for line in found], ["3", "5", "7", "9"])
        self.assertEqual(found[0], "page.md:3: Write CRDs instead of 'definitions'.")

    def test_standard_terms_code_and_comments_pass(self) -> None:
        files = {
            "page.md": "A certificate authority (CA) signs it. Set `folder`.\n\n```\nthe folder\n```\n",
            "CHANGELOG.md": "The member no longer hangs.\n",
            "A.java": '// the folder\nString a = "folder", b = "Set --folder or spec.folder.";\n'
            'String c = "the folder"; // prose: ignore\n',
            "a.js": '/** the folder */\nhtml`<p class="folder wide">The ${a + folder} directory</p>`;\n',
            "a.yaml": "folder: a directory\n",
        }
        self.assertEqual(self.check(files), (0, []))

    def test_findings_in_sources_name_the_line(self) -> None:
        files = {
            "A.java": 'char q = \'"\';\nString a = "The member is "\n  + "away.";\nString b = """\n  No answer.\n  """;\n',
            "a.js": "html`<p>\n${x ? html`<b>no answer</b>` : 'a folder'}\nThe rights are missing.</p>`;\n",
            "a.yaml": "a: 1\n# The size of the claim.\nb:\n  description: Signed by the authority.\n",
        }
        status, found = self.check(files)
        self.assertEqual(status, 1)
        places = [line.split(": ")[0] for line in found]
        self.assertEqual(places, ["A.java:2", "A.java:5", "a.js:2", "a.js:2", "a.js:3", "a.yaml:2", "a.yaml:4"])

    def test_every_default_pattern_matches_a_file(self) -> None:
        for pathspec in [*lint.CHECKED, lint.STORE_SOURCES]:
            self.assertTrue(lint.tracked(pathspec), f"{pathspec} matches nothing; has a file moved?")


if __name__ == "__main__":
    unittest.main()
