"""Tests the runner of the process tests. Above all, a failed case fails the run even if it would pass on a second try."""
import contextlib
import os
import pathlib
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable

TESTS = pathlib.Path(__file__).resolve().parent.parent
CASES = """
import pathlib
import unittest

from harness import Workspace

TRIES = pathlib.Path(__file__).with_name("tries")


class Steady(unittest.TestCase):
    def test_passes(self):
        pass


class Flaky(unittest.TestCase):
    def test_fails_once(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        pathlib.Path(workspace.daemon("n1").log_file).write_text("what the node logged")
        with TRIES.open("a") as tries:
            tries.write("x")
        with self.subTest("part"):
            self.assertGreater(len(TRIES.read_text()), 1)
"""
HANGING = """
import os
import subprocess
import unittest


class Hanging(unittest.TestCase):
    def test_waits_for_a_program(self):
        with open(os.environ["PIPE"], "w") as pipe:
            subprocess.run(["sh", "-c", "echo started; exec sleep 600"], stdout=pipe)
"""


class ProcessRunner(unittest.TestCase):
    def setUp(self) -> None:
        """Creates a copy of the runner with the cases above, and a dummy build directory."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.root / "tests/process"
        self.folder.mkdir(parents=True)
        for name in ("outcome.py", "process/run.py", "process/harness.py"):
            shutil.copy(TESTS / name, self.root / "tests" / name)
        (self.folder / "cases_tea.py").write_text(CASES)
        (self.root / "build/plugins").mkdir(parents=True)
        for name in ("kernel/main/ashlard", "clients/cli/ashlar"):
            (self.root / "build" / name).parent.mkdir(parents=True)
            (self.root / "build" / name).touch()

    def run_cases(self, *options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([sys.executable, self.folder / "run.py", "--build", self.root / "build", *options], capture_output=True,
                              text=True, check=False)

    def test_a_case_that_would_pass_on_its_second_try_fails_the_run(self) -> None:
        for options, verdict in ((["--jobs", "2"], r"1 passed, 1 failed, 0 skipped\n$"), (["--jobs", "1"], r"1 passed, 1 failed, 0 skipped\n$"),
                                 (["--jobs", "2", "--tap"], r"not ok \d - cases_tea.Flaky.test_fails_once")):
            with self.subTest(options):
                (self.folder / "tries").write_text("")
                done = self.run_cases(*options)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertRegex(done.stdout, verdict)
                self.assertEqual((self.folder / "tries").read_text(), "x", "the case must run exactly once")

    def test_a_test_class_that_exits_early_with_status_0_fails_the_run(self) -> None:
        (self.folder / "cases_early.py").write_text("import os, unittest\nclass Early(unittest.TestCase):\n    def test_exits(self): os._exit(0)\n")
        done = self.run_cases("--jobs", "2", "--tap", "Early")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("not ok 1 - cases_early.Early", done.stdout)

    def test_the_logs_of_a_failed_case_are_kept(self) -> None:
        self.run_cases("--jobs", "2")
        log = self.root / "build/meson-logs/failed/cases_tea.Flaky.test_fails_once/n1.log"
        self.assertEqual(log.read_text(), "what the node logged")

    def test_a_later_run_runs_the_class_that_passed_again(self) -> None:
        self.run_cases("--jobs", "2")
        self.assertRegex(self.run_cases("--jobs", "2").stdout, r"2 passed, 0 failed, 0 skipped\n$")

    def test_the_times_of_cases_and_classes_are_recorded(self) -> None:
        self.run_cases("--jobs", "2")
        times = (self.root / "build/meson-logs/process-times.txt").read_text()
        for name in ("Steady", "Steady.test_passes"):
            self.assertRegex(times, rf"\d s +[\d.]+ s CPU  cases_tea.{name}\n")

    def check_termination(self, receiver_in: Callable[[int], int]) -> None:
        """Sends SIGTERM to a runner whose class hangs. `receiver_in` maps the ID of the process to that of the receiving thread."""
        (self.folder / "cases_hanging.py").write_text(HANGING)
        os.mkfifo(self.root / "pipe")
        temporary = self.root / "temporary"
        temporary.mkdir()
        environment = {**os.environ, "PIPE": str(self.root / "pipe"), "TMPDIR": str(temporary)}
        with subprocess.Popen([sys.executable, self.folder / "run.py", "--build", self.root / "build", "--jobs", "2", "Hanging", "Steady"],
                              stderr=subprocess.DEVNULL, env=environment) as runner:
            with open(self.root / "pipe", encoding="utf-8") as pipe:
                self.assertEqual(pipe.readline(), "started\n")
                os.kill(receiver_in(runner.pid), signal.SIGTERM)
                is_closed = select.select([pipe], [], [], 60)[0]
                if not is_closed:
                    runner.terminate()
                self.assertTrue(is_closed, "the class or its program still holds the pipe open")
        self.assertEqual(runner.returncode, -signal.SIGTERM)
        self.assertEqual(list(temporary.iterdir()), [])

    def test_terminating_the_runner_also_ends_the_programs_that_its_tests_started(self) -> None:
        self.check_termination(lambda pid: pid)

    def test_the_runner_ends_if_a_worker_thread_receives_the_signal(self) -> None:
        def waiting_worker(pid: int) -> int:
            """Returns the thread that has started the hanging class."""
            for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
                with contextlib.suppress(OSError):
                    children = (thread / "children").read_text().split()
                    if any("cases_hanging.Hanging" in pathlib.Path(f"/proc/{child}/cmdline").read_text() for child in children):
                        return int(thread.name)
            self.fail("no thread has started the class")

        self.check_termination(waiting_worker)


if __name__ == "__main__":
    unittest.main()
