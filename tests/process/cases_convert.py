"""Tests `ashlard --convert-engine` with real nodes. Power failures during a conversion are covered by the unit tests."""

import glob
import os
import pwd
import shutil
import subprocess
import time
import unittest

from cases_disk import fill_up, mount
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from conversion import OTHER, RoundTripConversion, convert, fill, plugins_with, start_conversion
from harness import ASHLARD, UNHURRIED, Cli, Workspace, wait_until
from traffic import ALL, ONE_OWNER, lost

KEYS = [b"key-%d" % number for number in range(5000)]


class StoppedNode(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.plugins = plugins_with(self.workspace, OTHER)
        self.daemon = self.workspace.daemon(plugins__directory=self.plugins, **UNHURRIED)
        self.engine = os.path.join(self.daemon.data, "engine")

    def store_keys(self):
        with Store(self.daemon.start().client_port) as store:
            fill(store, KEYS)
        self.assertEqual(self.daemon.terminate(), 0)

    def assert_serves(self, engine):
        self.daemon.environment["ASHLAR_STORAGE_ENGINE_USE"] = engine
        with Store(self.daemon.start().client_port) as store:
            self.assertEqual(lost(store, KEYS), [])
        self.assertEqual(self.daemon.terminate(), 0)
        self.assertNotIn("conversion", os.listdir(self.engine))

    def says(self, code, words, *arguments, **more):
        found, said = convert(self.daemon, *arguments, **more)
        self.assertEqual(found, code, said)
        self.assertRegex(said, words)

    def test_an_invalid_conversion_is_refused_with_an_explanation(self):
        self.daemon.write_config()
        self.says(1, "no node has stored data in", "other")
        self.assertFalse(os.path.exists(self.daemon.data))
        self.store_keys()
        self.assertIn("`ashlard --convert-engine other`", self.daemon.refuses("--set", "storage_engine.use=other")[1])
        self.says(2, "typo", "typo")
        self.says(1, "memory keeps nothing on disk", "memory")
        self.says(0, "^the node already uses lsm\n$", "lsm")
        self.daemon.start()
        self.says(1, "the node must be stopped.*process %d" % self.daemon.process.pid, "other")
        self.daemon.kill()
        self.says(0, "(?s)^copying: 0 of about 5000 .*verifying: .*converted 5000 entries and 0 hints from lsm to other\n"
                  "set storage_engine.use to other before", "other")
        self.assertIn("set storage_engine.use to other", self.daemon.refuses("--set", "storage_engine.use=lsm")[1])
        self.assert_serves("other")

    def test_killing_a_conversion_at_any_stage_loses_no_data(self):
        self.store_keys()
        engine = "lsm"
        for stage in "copying", "verifying", "replacing":
            target = "other" if engine == "lsm" else "lsm"
            with start_conversion(self.daemon, target) as process:
                next(line for line in process.stdout if line.startswith(stage))
                process.kill()
            # The conversion may have got further before the kill arrived. The node must either start with the old engine, or ask the
            # operator to finish the conversion or to configure the new engine.
            check = subprocess.run([*self.daemon.command, "--check-config", "--set", "storage_engine.use=" + engine], capture_output=True, text=True)
            if check.returncode == 0:
                self.assert_serves(engine)
            else:
                self.assertRegex(self.daemon.refuses("--set", "storage_engine.use=" + engine)[1],
                                 "finish it with `ashlard --convert-engine %s`|set storage_engine.use to %s" % (target, target))
            self.says(0, target, target)
            self.assert_serves(engine := target)

    def test_a_node_does_not_start_while_its_files_are_half_replaced(self):
        self.store_keys()
        disk, obstacle = mount(1), self.engine + "/obstacle"
        self.addCleanup(os.rmdir, disk)
        os.mkdir(obstacle)
        subprocess.run(["mount", "--bind", disk, obstacle], check=True)
        subprocess.run(["umount", disk], check=True)
        try:
            self.says(1, "cannot remove.*The conversion is unfinished", "other")
        finally:
            subprocess.run(["umount", obstacle], check=True)
        self.assertNotIn("current", os.listdir(self.engine))
        for engine in "lsm", "other":
            self.assertIn("finish it with `ashlard --convert-engine other`", self.daemon.refuses("--set", "storage_engine.use=" + engine)[1])
        self.says(1, "first finish it", "lsm")
        self.says(0, "finished the interrupted conversion to other", "other")
        self.assert_serves("other")

    def test_corrupt_data_stops_the_conversion_and_leaves_the_old_engine_in_place(self):
        self.store_keys()
        self.assert_serves("lsm")  # Starting the node flushes its commit log to an SSTable, which the test then damages.
        with open(glob.glob(self.engine + "/table-*")[0], "r+b") as table:
            table.seek(5000)
            table.write(b"damage")
        self.says(1, "cannot read the existing data.*ashlar scrub.*still uses lsm", "other")
        self.assertNotIn("conversion", os.listdir(self.engine))
        self.daemon.start()

    def test_a_conversion_on_a_small_separate_disk_fails_cleanly_until_there_is_enough_space(self):
        disk = mount(16)
        self.addCleanup(os.rmdir, disk)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        os.mkdir(self.daemon.data)
        os.mkdir(disk + "/engine")
        os.symlink(disk + "/engine", self.engine)
        self.daemon.settings.update({"storage_engine.use": "other", "storage_engine.other.disk_reserve_bytes": 0,
                                     "storage_engine.other.log_reserve_bytes": 0})
        self.store_keys()
        self.assert_serves("other")
        self.says(75, r"needs 25\d MiB of free disk space", "lsm")
        # Leave enough space for the initial check, but not for the new engine's commit log, which is not compressed.
        no_reserve = "--set", "storage_engine.lsm.disk_reserve_bytes=0", "--set", "storage_engine.lsm.log_reserve_bytes=0"
        fill_up(disk, 500_000)
        self.says(75, "(?s)copying.*cannot write the copy.*still uses other", "lsm", *no_reserve)
        self.assertNotIn("conversion", os.listdir(self.engine))
        os.remove(disk + "/others")
        self.says(0, "converted 5000", "lsm", *no_reserve)
        self.assertTrue(os.path.islink(self.engine))
        self.assert_serves("lsm")

    @unittest.skipIf(os.geteuid() != 0, "changing the user needs root")
    def test_a_conversion_started_by_root_runs_as_the_data_owner_and_other_users_are_refused(self):
        self.store_keys()
        owner = pwd.getpwnam("nobody")
        os.chmod(self.workspace.path, 0o755)
        os.chmod(self.daemon.config, 0o644)
        subprocess.run(["chown", "-R", "%d:%d" % (owner.pw_uid, owner.pw_gid), self.daemon.data], check=True)
        self.says(0, "converted 5000", "other")
        paths = glob.glob(self.daemon.data + "/**/*", recursive=True)
        self.assertEqual({(os.stat(path).st_uid, os.stat(path).st_mode & 0o077) for path in paths}, {(owner.pw_uid, 0)})
        self.daemon.command[0] = shutil.copy(ASHLARD, self.workspace.path)
        for mode in 0o700, 0o777:
            os.chmod(self.daemon.data, mode)
            self.says(1, "run the command as root or as", "lsm", user=owner.pw_uid - 1)
        self.says(0, "converted 5000", "lsm", user=owner.pw_uid)

    def test_the_time_of_the_last_write_survives_the_conversion(self):
        self.store_keys()
        later = int(time.time()) + 3600
        os.utime(self.engine + "/current", (later, later))
        self.says(0, "converted 5000", "other")
        self.assertEqual(os.stat(self.daemon.data + "/lock").st_mtime, later)


class FromMemory(unittest.TestCase):
    def test_a_node_converted_from_the_memory_engine_is_rebuilt_from_the_other_replicas(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 2, storage_engine__use="memory", partitioner__equal_partitions__partitions="16", **QUICK).start()
            with cluster.store(0) as store:
                fill(store, KEYS[:200], options=ALL)
            self.assertEqual(cluster.terminate(1), 0)
            self.assertIn("the node will be rebuilt", convert(cluster.daemons[1], "lsm")[1])
            cluster.restart(1)
            with cluster.store(1) as store:
                self.assertEqual(lost(store, KEYS[:200], ONE_OWNER), [])
            wait_until("equal replicas", lambda: Cli(cluster.daemons[1])("verify").returncode == 0)


class Rolling(RoundTripConversion, unittest.TestCase):
    engine, module, keys = "other", OTHER, 500
