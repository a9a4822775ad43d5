"""Tests how the test runner ends when it gets a signal or cannot write its output."""

import glob
import os
import signal
import subprocess
import sys
import tempfile
import unittest

from harness import PATIENCE_S, ROOT, wait_until


class Interruptions(unittest.TestCase):
    def test_sigterm_leaves_no_temporary_directory_behind(self):
        with tempfile.TemporaryDirectory() as folder:
            environment = os.environ | {"TMPDIR": folder, "ASHLAR_PARTS": folder + "/parts"}
            run = subprocess.Popen([sys.executable, os.path.join(ROOT, "tests/process/run.py"), "cases_repair.KeptTrees", "cases_increment.Increments"],
                                   env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            self.addCleanup(run.kill)
            wait_until("a node's files", lambda: glob.glob(folder + "/ashlar-test.*/**/ledger", recursive=True))
            run.terminate()
            self.assertEqual(run.wait(PATIENCE_S), -signal.SIGTERM)
            wait_until("the removal of the directories", lambda: not glob.glob(folder + "/ashlar-test.*"))

    def test_a_full_output_device_ends_the_run_with_a_one_line_error(self):
        program = "import pathlib, sys, time, progress; progress.Progress(pathlib.Path(sys.argv[1]), 0).say('text'); time.sleep(600)"
        with tempfile.NamedTemporaryFile() as parts, open("/dev/full", "w", encoding="ascii") as full:
            done = subprocess.run([sys.executable, "-B", "-c", program, parts.name], cwd=os.path.join(ROOT, "tests/runner"), stdout=full,
                                  stderr=subprocess.PIPE, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual((done.returncode, done.stderr), (-signal.SIGTERM, "tools/test: cannot write its output: No space left on device\n"))
