"""Tests which versions of RocksDB the build accepts. These cases need no RocksDB, because they fake the pkg-config file from which
the build reads the version."""

import os
import re
import shutil
import subprocess
import unittest

from harness import PATIENCE_S, ROOT, SANITIZER, Workspace, clean_environment

CHECK = os.path.join(ROOT, "plugins", "storage_engine", "rocksdb", "check_version")
VERDICTS = {"6.29.5": 2, "7.7.8": 2, "7.8.3": 0, "7.10.2": 2, "8.1.1": 2, "8.3.2": 2, "8.9.1": 1, "9.8.4": 1, "9.9.3": 0, "9.10.0": 0,
            "10.10.1": 0, "11.8.1": 0, "11.9.0": 1, "11.10.0": 1, "12.0.0": 1}


@unittest.skipIf(SANITIZER != "none", "nothing here runs a program of the build")
class Versions(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def run_with(self, version, *command, **environment):
        described = self.workspace.file("rocksdb.pc", "Name: rocksdb\nDescription: none\nVersion: %s\nLibs: -lrocksdb\n" % version)
        return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=10 * PATIENCE_S,
                              env=clean_environment(PKG_CONFIG_PATH=os.path.dirname(described), **environment))

    def test_the_build_and_the_rpm_specification_accept_the_same_versions(self):
        with open(os.path.join(ROOT, "packaging", "rpm", "ashlar.spec"), encoding="utf-8") as spec:
            condition, = re.findall(r"^%global has_rocksdb %\((.*)\)$", spec.read(), re.M)
        for version, verdict in VERDICTS.items():
            self.assertEqual(self.run_with(version, CHECK).returncode, verdict, version)
            self.assertEqual(self.run_with(version, "sh", "-c", condition).stdout, "0\n" if verdict else "1\n", version)

    def test_the_build_skips_a_rocksdb_version_that_can_lose_data_and_says_why(self):
        build = self.workspace.file("build")
        done = self.run_with("8.3.2", "meson", "setup", build, "-Dbenchmarks=false")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("Skipping the rocksdb storage engine: RocksDB 8.3.2 may lose data", done.stdout)
        with open(os.path.join(build, "build.ninja"), encoding="utf-8") as rules:
            self.assertFalse("storage_engine_rocksdb.so" in rules.read())

    def test_the_check_of_the_newest_version_is_skipped_without_micromamba(self):
        programs = self.workspace.file("programs")
        os.mkdir(programs)
        for name in "bash", "dirname":
            os.symlink(shutil.which(name), os.path.join(programs, name))
        done = self.run_with("7.8.3", "tests/contract/check_newest_rocksdb", PATH=programs)
        self.assertEqual((done.returncode, "SKIPPED" in done.stdout), (0, True), done.stdout)
