"""Tests that versions.py reports each way in which a version can be wrong, and nothing else."""
import pathlib
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest

from versions import later_formats, later_versions, problems

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = (0, 8, 0)


class VersionMentions(unittest.TestCase):
    def reported(self, text: str, build: tuple[int, ...] = (1, 2, 3)) -> int:
        return len(list(later_versions("page", text, build)))

    def test_a_number_that_the_next_release_could_have_is_reported(self) -> None:
        for text in '"Start them with 1.3.0 first"', "It needs 1.2.4.", "v1.3.0", "use 2.0.0 or later", "| 12 | 1.3.0 |":
            with self.subTest(text):
                self.assertEqual(self.reported(text), 1)
        self.assertEqual([self.reported(text, BUILD) for text in ("0.8.1", "0.9.0", "1.0.0", "0.17.0")], [1, 1, 1, 0])

    def test_any_later_version_that_follows_our_name_is_reported(self) -> None:
        for text in "ashlar-server_1.10.0_amd64.deb", "Ashlar 2.0", "ashlard v1.7.1", "release\n1.9":
            with self.subTest(text):
                self.assertEqual(self.reported(text), 1)

    def test_earlier_versions_and_unrelated_numbers_are_not_reported(self) -> None:
        for text in ("1.2.3 or later", "release 1.2", "Ashlar 0.16.0", "10.1.3.0:7311", "1.3.0.1", "1.3 times", "Kubernetes 1.35.0 to 1.35.3",
                     "Kubernetes 1.29 or later", "<version>1.15.12</version>", "bzip2-1.2.6", "libzmq 4.3.4 or later"):
            with self.subTest(text):
                self.assertEqual(self.reported(text), 0)

    def test_a_disk_format_number_of_a_later_version_is_reported(self) -> None:
        for text in ("what is numbered %d", "| u32 | format: %d once", "constexpr std::uint32_t format_with_more = %d;", "if (format >= %d)",
                     "format_of(next) >= %d", "constexpr Format formats[] = {{1, 1},\n{%d, 11}};"):
            with self.subTest(text):
                self.assertEqual([len(list(later_formats("page", text % number, BUILD))) for number in (800, 801, 900, 10000)], [0, 1, 1, 1])
        self.assertEqual(list(later_formats("page", "format_bytes = 4096", BUILD)), [])


class WholeRepository(unittest.TestCase):
    """Runs the whole check on a temporary copy of the repository's files that state the version."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.copies = list(runpy.run_path(str(ROOT / "tools/version"))["COPIES"])
        for name in (*self.copies, "tools/version", "meson.build", "CHANGELOG.md", "docs/internals/wire.md", "kernel/core/wire/roster_entry.h"):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)
        self.version = self.tool().strip()

    def tool(self, *words: str) -> str:
        return subprocess.run([sys.executable, self.root / "tools/version", *words], capture_output=True, text=True, check=True).stdout

    def change(self, name: str, old: str, new: str) -> None:
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        (self.root / name).write_text(text.replace(old, new, 1))

    def blamed(self) -> set[str]:
        return {problem.split()[0].split(":")[0] for problem in problems(self.root)}

    def test_the_check_fails_after_a_version_bump_until_all_copies_and_the_changelog_are_updated(self) -> None:
        self.assertEqual(self.blamed(), set())
        self.change("meson.build", self.version, "77.0.0")
        self.assertEqual(self.blamed(), {*self.copies, "CHANGELOG.md"})
        self.tool("--write")
        self.assertEqual(self.blamed(), {"CHANGELOG.md"})
        self.change("CHANGELOG.md", "\n## ", "\n## 77.0.0\n\n## ")
        self.assertEqual(self.blamed(), set())

    def test_the_check_fails_if_the_documents_name_a_later_version_than_the_build(self) -> None:
        self.change("meson.build", self.version, "0.14.0")
        self.tool("--write")
        self.assertLessEqual({"CHANGELOG.md", "docs/internals/wire.md", "kernel/core/wire/roster_entry.h"}, self.blamed())

    def test_the_check_fails_for_a_new_node_protocol_that_the_documentation_does_not_list(self) -> None:
        self.change("kernel/core/wire/roster_entry.h", "protocol_max = ", "protocol_max = 1")
        self.assertIn("docs/internals/wire.md", self.blamed())

    def test_a_later_version_or_format_in_a_new_source_file_is_reported(self) -> None:
        (self.root / "kernel/new.cc").write_text('auto advice = "use Ashlar 77.1.0";\nconstexpr int format = 770100;\n')
        self.assertEqual([problem.split(": ")[0] for problem in problems(self.root)], ["kernel/new.cc:1", "kernel/new.cc:2"])


if __name__ == "__main__":
    unittest.main()
