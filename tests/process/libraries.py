"""Support for cases that run each client library against a cluster, using the current and the released test programs of
tests/clients/README.md."""

import shutil
import subprocess
import sys
import unittest

from cases_client_packages import go_alone
from cases_libraries import Program, programs
from cluster import QUICK, Cluster
from harness import ROOT, Cli, Workspace, clean_environment

RELEASE = "6073c339"


def released_programs(workspace):
    """Yields the name and command of each library's test program as of the last release, which is taken from the git history."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "clients/python", "clients/node", "clients/go"], capture_output=True, check=False)
    if archive.returncode:
        raise unittest.SkipTest("this clone has no commit %s: git fetch --unshallow brings it" % RELEASE)
    subprocess.run(["tar", "-x", "-C", workspace.path], input=archive.stdout, check=True)
    yield "python", [sys.executable, workspace.file("clients/python/tests/program.py")]
    if shutil.which("node"):
        yield "node", [workspace.file("clients/node/test/suite.js")]
    if shutil.which("go"):
        subprocess.run(["go", "build", "-o", workspace.file("go"), "./internal/suite"], cwd=workspace.file("clients/go"), check=True,
                       env=clean_environment(HOME=workspace.path, **go_alone()))
        yield "go", [workspace.file("go")]


class EachLibrary(unittest.TestCase):
    """The base class of cases that share a cluster and its tables."""

    long = True  # run.py starts long classes first.
    nodes = 3
    tables = {}  # The options of `ashlar table create` for each table.

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.cluster = Cluster(cls.workspace, cls.nodes, **QUICK).start()
        cls.cli = Cli(cls.cluster.daemons[0])
        for name, words in cls.tables.items():
            done = cls.cli("table", "create", name, *words.split(), ASHLAR_TIMEOUT="30s")
            assert done.returncode == 0, done.stderr
            cls.cluster.wait_table(name)

    def setUp(self):
        self.cluster.heal()

    def connected(self, command):
        program = Program(command)
        self.addCleanup(program.stop)
        program.ask("connect", nodes=[daemon.endpoint for daemon in self.cluster.daemons], timeout_ms=30000, values="text")
        return program

    def each(self, check, which=None):
        """For each library, starts its test program, connects it to the cluster, and calls `check(name, program)`."""
        for name, command in which or programs():
            with self.subTest(name):
                program = self.connected(command)
                check(name.replace(" ", "-"), program)
                program.end()
