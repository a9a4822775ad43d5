"""Follows docs/plugin_author.md with the tarball alone, as a user without root and with umask 002. See cases_packages.py."""

import glob
import os
import re
import shutil
import subprocess
import unittest

from cases_packages import load_tests  # noqa: F401
from harness import PATIENCE_S, Workspace, manual_section, wait_until
from roots import PACKAGES

TARBALLS = glob.glob(PACKAGES + "/ashlar-*-linux-*.tar.gz")
USER = 54321  # This ID belongs to no account.
KINDS = ("partitioner", "replicator", "failure_detector", "conflict_resolver", "storage_engine")
# The full simulation takes minutes with the template's partitioner, so these seeds have few ring changes.
SHORT_TESTS = ("meson test -C build -t 10 --print-errorlogs contract\n"
               "meson test -C build -t 10 --print-errorlogs simulation --test-args '--seed 2 --seeds 2'")


def commands(title):
    """Returns the commands of the first example under a heading of the guide."""
    example = re.search(r"(^    \S.*\n)+", manual_section("plugin_author", title), re.MULTILINE)[0]
    return [line.split("#")[0].strip() for line in example.splitlines()]


@unittest.skipUnless(TARBALLS and os.geteuid() == 0, "needs a portable build, and root to become another user")
class Guide(unittest.TestCase):
    long = True  # run.py starts long classes first.

    def setUp(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        os.chmod(workspace.path, 0o755)
        self.home = workspace.file("my home")
        os.mkdir(self.home)
        os.chown(self.home, USER, USER)
        shutil.copy(TARBALLS[0], self.home)

    def shell(self, script):
        with open(self.home + "/output", "a") as output:
            return subprocess.Popen(["bash", "-ec", script], stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=self.home,
                                    user=USER, group=USER, extra_groups=[], umask=0o002,
                                    env={"HOME": self.home, "PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", "ASHLAR_BRIEF": "1"})

    def output(self):
        with open(self.home + "/output", encoding="utf-8", errors="replace") as output:
            return output.read()[-4000:]

    def succeeds(self, script):
        self.assertEqual(self.shell(script).wait(20 * PATIENCE_S), 0, self.output())

    def test_each_kind_is_created_tested_installed_and_run(self):
        steps = commands("Work without root")
        exports = "\n".join(step for step in steps if step.startswith("export ")) + "\n"
        self.assertIn("meson test -C build", steps)
        self.assertTrue(steps[-1].startswith("ashlar playground"))
        for kind in KINDS:
            with self.subTest(kind):
                shutil.rmtree(self.home + "/mine", ignore_errors=True)
                own = [SHORT_TESTS if step.startswith("meson test") else step.replace("partitioner", kind) for step in steps]
                self.succeeds("\n".join(own[:-1]))
                playground = self.shell("%sexec %s --keep %s" % (exports, own[-1], kind))
                try:
                    wait_until("the playground", lambda: playground.poll() is not None or "ashlar put" in self.output())
                    self.assertIsNone(playground.poll(), self.output())
                    self.succeeds(exports + ". %s/env\nashlar put cup tea\ntest $(ashlar get cup) = tea\n"
                                            "ashlar plugin info %s/mine" % (kind, kind))
                finally:
                    playground.terminate()
                    playground.wait(PATIENCE_S)
                os.truncate(self.home + "/output", 0)

        self.succeeds("chmod g+w mine/build/storage_engine_mine.so")
        self.assertNotEqual(self.shell(exports + "ashlar-plugin-test mine/build/storage_engine_mine.so").wait(PATIENCE_S), 0)
        self.assertIn("is writable by its group", self.output())


if __name__ == "__main__":
    unittest.main()
