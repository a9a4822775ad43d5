"""--check-config and a real start reject the same configurations, and both say where the error is and what to do."""

import os
import subprocess
import unittest

from client import *  # noqa: F403
from harness import ASHLARD, Cli, Workspace, clean_environment, plugin_directory


class Validation(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def both_refuse(self, daemon, *words, code=2, **environment):
        daemon.write_config()
        done = subprocess.run([ASHLARD, "--check-config", daemon.config], capture_output=True, timeout=120, env=clean_environment(**environment))
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        said = done.stderr.decode(errors="replace")
        started, log = daemon.refuses(**environment)
        self.assertEqual(started, code, log)
        for word in words:
            self.assertIn(word, said)
            self.assertIn(word, log)

    def test_an_environment_variable_that_matches_no_setting_is_refused(self):
        self.both_refuse(self.workspace.daemon(), "ASHLAR_LIMITS_CONECTIONS", "did you mean ASHLAR_LIMITS_CONNECTIONS?", ASHLAR_LIMITS_CONECTIONS="5")

    def test_invalid_plugin_settings_are_refused(self):
        daemon = self.workspace.daemon(partitioner__equal_partitions__partitions=100)
        self.both_refuse(daemon, daemon.config + ":", "partitions", "power of two")
        daemon = self.workspace.daemon(failure_detector__heartbeat__down_after="1 s", failure_detector__heartbeat__suspect_after="2 s")
        self.both_refuse(daemon, daemon.config + ":", "down_after must be longer than suspect_after")

    def test_settings_that_contradict_the_data_directory_are_refused(self):
        daemon = self.workspace.daemon(partitioner__equal_partitions__partitions=64).start()
        self.assertEqual(Cli(daemon)("put", "cup", "tea").returncode, 0)
        self.assertEqual(daemon.terminate(), 0)
        before = {name: os.stat(os.path.join(daemon.data, name)).st_mtime_ns for name in os.listdir(daemon.data)}
        for setting, value, words in (("partitioner.use", "hash_ring", ("equal_partitions", "hash_ring")),
                                      ("storage_engine.use", "memory", ("lsm", "memory")),
                                      ("node.name", "another", ("node1", "another"))):
            with self.subTest(setting):
                kept = dict(daemon.settings)
                daemon.settings[setting] = value
                daemon.write_config()
                done = subprocess.run([ASHLARD, "--check-config", daemon.config], capture_output=True, timeout=120, env=clean_environment())
                self.assertEqual(done.returncode, 2, done.stderr)
                after = {name: os.stat(os.path.join(daemon.data, name)).st_mtime_ns for name in os.listdir(daemon.data)}
                self.assertEqual(before, after, "a check changes nothing")
                _, log = daemon.refuses()
                for word in words:
                    self.assertIn(word, done.stderr.decode())
                    self.assertIn(word, log)
                daemon.settings = kept
                before = {name: os.stat(os.path.join(daemon.data, name)).st_mtime_ns for name in os.listdir(daemon.data)}
        done = subprocess.run([ASHLARD, "--check-config", daemon.config], capture_output=True, timeout=120, env=clean_environment())
        daemon.write_config()
        done = subprocess.run([ASHLARD, "--check-config", daemon.config], capture_output=True, timeout=120, env=clean_environment())
        self.assertEqual((done.returncode, done.stdout), (0, b"ok\n"), done.stderr)
        daemon.start()

    def test_a_node_refuses_to_start_if_its_engine_directory_is_empty_as_on_an_unmounted_disk(self):
        """If the node started with its metadata but without its data files, it would report stored keys as missing."""
        daemon = self.workspace.daemon().start()
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"k", value=b"v"))
        self.assertEqual(daemon.terminate(), 0)
        engine = os.path.join(daemon.data, "engine")
        os.rename(engine, engine + ".away")
        os.mkdir(engine)
        self.both_refuse(daemon, "engine/ in node.data_directory is empty", code=1)
        os.rmdir(engine)
        os.rename(engine + ".away", engine)
        daemon.start()
        with Store(daemon.client_port) as store:
            self.assertEqual(store.get(GetRequest(table="default", key=b"k")).values[0].value, b"v")

    def test_a_name_that_is_not_utf_8_is_refused(self):
        for setting in ("node.name", "node.rack", "node.datacentre", "cluster.name"):
            with self.subTest(setting):
                daemon = self.workspace.daemon()
                daemon.write_config()
                done = subprocess.run([ASHLARD.encode(), b"--config", daemon.config.encode(), b"--set", setting.encode() + b"=caf\xe9"],
                                      capture_output=True, timeout=120, env=clean_environment())
                self.assertEqual(done.returncode, 2)
                self.assertIn(b"UTF-8", done.stderr)

    def test_every_file_in_conf_d_is_either_read_or_reported(self):
        os.mkdir(self.workspace.file("conf.d"))
        self.workspace.file("conf.d/10-a.yml", "node.rack: from-yml\n")
        self.workspace.file("conf.d/20-b.conf", "node.rack: never\n")
        daemon = self.workspace.daemon().start()
        daemon.wait_told("20-b.conf is ignored")
        with Operator(daemon.admin_port) as operator:
            rack = next(entry for entry in operator.config(admin.ConfigRequest()).entries if entry.name == "node.rack")
        self.assertEqual((rack.text, rack.origin), ("from-yml", self.workspace.file("conf.d/10-a.yml") + ":1"))
        daemon.kill()
        os.symlink(self.workspace.file("nowhere"), self.workspace.file("conf.d/30-c.yaml"))
        self.both_refuse(daemon, "30-c.yaml: cannot be read: No such file or directory")

    def test_changing_the_partition_setting_only_warns_and_leaves_the_ring_unchanged(self):
        daemon = self.workspace.daemon(partitioner__equal_partitions__partitions=64).start()
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea"))
        self.assertEqual(daemon.terminate(), 0)
        daemon.settings["partitioner.equal_partitions.partitions"] = 128
        daemon.write_config()
        done = subprocess.run([ASHLARD, "--check-config", daemon.config], capture_output=True, timeout=120, env=clean_environment())
        self.assertEqual(done.returncode, 0, done.stderr)
        daemon.start()
        with Store(daemon.client_port) as store:
            self.assertEqual(store.get(GetRequest(table="default", key=b"cup")).values[0].value, b"tea")
        words = "partitioner.equal_partitions.partitions: the ring has 64 partitions, but these settings specify 128: the ring keeps its partitions"
        self.assertIn(words, done.stderr.decode())
        daemon.wait_told(words)

    def test_two_listeners_on_one_address_are_refused(self):
        daemon = self.workspace.daemon()
        daemon.settings["listen.admin"] = daemon.settings["listen.clients"] = "127.0.0.1:7311"
        self.both_refuse(daemon, "listen.admin: port ", "is already used by listen.clients")

    def test_a_ring_created_with_the_old_name_of_a_setting_accepts_the_new_name(self):
        daemon = self.workspace.daemon(partitioner__use="ordered", partitioner__ordered__claims=64).start()
        daemon.wait_told("partitioner.ordered.claims has been renamed to partitioner.ordered.initial_ranges")
        self.assertEqual(daemon.terminate(), 0)
        del daemon.settings["partitioner.ordered.claims"]
        daemon.settings["partitioner.ordered.initial_ranges"] = 64
        daemon.start()
        self.assertNotIn("has been renamed to", daemon.log())
        with Operator(daemon.admin_port) as operator:
            entries = {entry.name: entry.text for entry in operator.config(admin.ConfigRequest()).entries}
        self.assertEqual(entries["partitioner.ordered.initial_ranges"], "64")
        self.assertNotIn("partitioner.ordered.claims", entries)

    def test_an_unreadable_configuration_is_not_treated_as_missing(self):
        if os.geteuid() != 0:
            self.skipTest("only root can become another user")
        with open(self.workspace.file("own.yaml", "node.rack: r\n")) as own:
            os.chmod(own.name, 0o600)
            os.chmod(self.workspace.path, 0o755)
            # The path is relative because the clone may be in a directory that only root can enter.
            done = subprocess.run(["./ashlard", "--check-config", own.name], capture_output=True, timeout=120, user=65534, group=65534,
                                  cwd=os.path.dirname(ASHLARD), extra_groups=[], env=clean_environment(ASHLAR_PLUGINS_DIRECTORY=plugin_directory()))
        if b"Permission denied" not in done.stderr and done.returncode == 126:
            self.skipTest("another user may not run this build")
        self.assertEqual(done.returncode, 2)
        self.assertIn(b"own.yaml: cannot be read: Permission denied", done.stderr)
