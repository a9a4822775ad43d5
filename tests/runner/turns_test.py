"""Tests which extended checks tools/test --check chooses."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))

from turns import EXCHANGED, ROOT, SHARES, chosen, defines_exchanged_bytes, due

COMMITS = range(len(SHARES))


def choice(changed: list[str] | None, commits: int) -> list[str]:
    return chosen(changed, due(changed, commits))


class Choice(unittest.TestCase):
    def test_every_check_has_a_turn_and_a_command(self) -> None:
        self.assertEqual([choice(["README.md"], commits) for commits in COMMITS], [[name] for name in SHARES])
        commands = re.findall(r"^    ([\w-]+)\)", (ROOT / "tools/check").read_text(encoding="utf-8"), re.MULTILINE)
        self.assertLessEqual(set(SHARES), set(commands))

    def test_a_change_of_messages_or_metadata_adds_mixed_to_the_check_whose_turn_it_is(self) -> None:
        for path in "kernel/core/wire/message.h", "kernel/core/ledger/codec.cc", "server/new_module/messages.cc", "interfaces/kit/table_settings.h":
            for commits in COMMITS:
                with self.subTest(path, commits=commits):
                    first = due([path], commits)[0]
                    self.assertEqual(choice(["README.md", path], commits), [first] if first == "mixed" else [first, "mixed"])

    def test_other_changes_run_one_check(self) -> None:
        for path in "kernel/core/node/node.cc", "plugins/storage_engine/lsm/block.cc", "tests/unit/wire/messages.cc", "docs/internals/wire.md":
            self.assertEqual({len(choice([path], commits)) for commits in COMMITS}, {1}, path)

    def test_mixed_depends_on_every_file_that_calls_for_it(self) -> None:
        self.assertEqual([path for path in EXCHANGED if not path.startswith(tuple(SHARES["mixed"][1]))], [])

    def test_the_list_of_files_matches_the_sources(self) -> None:
        self.assertEqual([path for path in EXCHANGED if not any(ROOT.glob(path + "*"))], [])
        defining = [str(path.relative_to(ROOT)) for top in ("kernel", "server") for path in (ROOT / top).rglob("*") if path.suffix in (".h", ".cc")
                    and re.search(r"wire::describe|\bio\.speaks\(|static const wire::MessageType type", path.read_text(encoding="utf-8"))]
        self.assertIn("server/quota/messages.cc", defining)
        self.assertEqual([path for path in defining if not defines_exchanged_bytes(path)], [], "add these files to EXCHANGED in tests/turns.py")


class History(unittest.TestCase):
    """Runs the script in a repository whose first commit is a day old."""

    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "tests", "kernel/core/wire":
            (self.root / folder).mkdir(parents=True)
        shutil.copy(ROOT / "tests/turns.py", self.root / "tests")
        (self.root / "kernel/core/wire/message.h").write_text("struct Message {};\n")
        self.run_here("git", "init", "--quiet")
        self.commit("2020-01-01T12:00:00Z")

    def run_here(self, *words: str, **environment: str) -> str:
        fixed = {"PATH": os.environ["PATH"], "PYTHONDONTWRITEBYTECODE": "1"}
        return subprocess.run(words, cwd=self.root, env=fixed | environment, stdout=subprocess.PIPE, text=True, check=True).stdout

    def commit(self, date: str = "2020-01-02T12:00:00Z") -> None:
        self.run_here("git", "add", ".")
        self.run_here("git", "-c", "user.name=Test", "-c", "user.email=test@example.org", "commit", "--quiet", "--allow-empty", "--message", "Change",
                      GIT_COMMITTER_DATE=date)

    def runs_mixed(self, **environment: str) -> bool:
        return "mixed" in self.run_here(sys.executable, "tests/turns.py", "--check", **environment).split()

    def test_a_file_that_was_moved_away_in_an_earlier_commit_of_the_day_counts(self) -> None:
        self.commit()
        self.assertFalse(self.runs_mixed())
        self.run_here("git", "mv", "kernel/core/wire/message.h", "message.h")
        self.commit()
        self.commit()
        self.assertTrue(self.runs_mixed())
        self.assertFalse(self.runs_mixed(ASHLAR_GREEN="HEAD~1"))

    def test_mixed_runs_if_the_latest_changes_are_unknown(self) -> None:
        self.assertTrue(self.runs_mixed())
        self.commit()
        self.assertTrue(self.runs_mixed(ASHLAR_GREEN="0" * 40))


if __name__ == "__main__":
    unittest.main()
