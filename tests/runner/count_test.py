"""Tests the summary of a run against the result files that Meson writes."""
import contextlib
import io
import pathlib
import subprocess
import tempfile
import unittest

import count

PROJECT = """project('sample')
test('passes', find_program('echo'), args: '\uffff')
test('fails', find_program('false'))
test('hangs', find_program('sleep'), args: '600', timeout: 1)
test('has a failed case', find_program('sh'), args: ['-c', 'echo 1..1; echo not ok 1'], protocol: 'tap')
test('crashes', find_program('sh'), args: ['-c', 'echo 1..2; echo ok 1; exit 3'], protocol: 'tap')
test('ends early', find_program('echo'), args: '1..7', protocol: 'tap')
test('ends after a skip', find_program('sh'), args: ['-c', 'echo 1..3; echo "ok 1 # SKIP"'], protocol: 'tap')
test('is silent', find_program('true'), protocol: 'tap')
test('skips', find_program('echo'), args: '1..0 # SKIP no compiler', protocol: 'tap')
"""


class Summary(unittest.TestCase):
    def test_every_kind_of_failure_is_named_and_counted_once(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "meson.build").write_text(PROJECT, encoding="utf-8")
        subprocess.run(["meson", "setup", "build"], cwd=folder, capture_output=True, check=True)
        subprocess.run(["meson", "test", "-C", "build", "--logbase", "name.with.dots"], cwd=folder, capture_output=True, check=False)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            exit_code = count.main(True, [], folder / "meson.build", list(folder.glob("build/meson-logs/*.junit.xml")))
        self.assertEqual(output.getvalue().splitlines()[-1], "2 passed, 7 failed")
        for name in "hangs (TIMEOUT)", "crashes", "ends early", "ends after a skip", "is silent":
            self.assertIn(f"failed: {name}", output.getvalue())
        self.assertEqual(exit_code, 1)


unittest.main()
