"""Tests the summary of a run against the result files that Meson writes."""
import contextlib
import io
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))

import count

PROJECT = """project('sample')
test('passes', find_program('true'))
test('fails', find_program('false'))
test('hangs', find_program('sleep'), args: '600', timeout: 1)
"""


class Summary(unittest.TestCase):
    def test_a_test_that_exceeds_its_time_limit_is_named_and_counts_as_failed(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(unittest.mock.patch("passed.BEFORE", folder / "before"))
        (folder / "meson.build").write_text(PROJECT, encoding="utf-8")
        subprocess.run(["meson", "setup", "build"], cwd=folder, capture_output=True, check=True)
        subprocess.run(["meson", "test", "-C", "build", "--logbase", "name.with.dots"], cwd=folder, capture_output=True, check=False)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            exit_code = count.main(True, [], folder / "meson.build", list(folder.glob("build/meson-logs/*.junit.xml")))
        self.assertEqual(output.getvalue().splitlines()[-1], "1 passed, 2 failed")
        self.assertIn("failed: hangs exceeded its time limit", output.getvalue())
        self.assertEqual(exit_code, 1)


unittest.main()
