"""Third-party plugins that change or misbehave. A node never looks for keys in other places than before, survives when a plugin's
file is overwritten, and names a plugin that is at fault."""

import atexit
import functools
import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from cases_read_errors import FAILING_DISK
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, ROOT, SANITIZER, Cli, Workspace, plugin_directory, wait_until
from lsm_files import sstables

KEYS = [b"shop%d:cart/%d" % (number, number) for number in range(20)] + [b"archive:2020"]


def template(kind, *replacements):
    with open(os.path.join(ROOT, "interfaces", "template", "kinds", kind + ".cc"), encoding="utf-8") as source:
        text = source.read()
    for old, new in replacements:
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text


@functools.lru_cache(None)
def directory_with(file, text, *flags):
    """Returns a directory with the plugins of the build and one more, which is compiled from `text`."""
    path = tempfile.mkdtemp(prefix="ashlar-plugins.")
    atexit.register(shutil.rmtree, path, True)
    for module in glob.glob(plugin_directory() + "/*.so"):
        shutil.copy(module, path)
    subprocess.run(["g++", "-std=c++20", "-shared", "-fPIC", "-Wl,--version-script=" + ROOT + "/interfaces/one_symbol.map",
                    "-I" + ROOT + "/interfaces", "-I" + BUILD + "/interfaces/generated", *flags, "-x", "c++", "-", "-lxxhash",
                    "-o", os.path.join(path, file)], input=text, text=True, check=True, timeout=10 * PATIENCE_S, umask=0o022)
    return path


def with_tenant(version="1.0.0", salt=0):
    with open(os.path.join(ROOT, "tests", "process", "tenant_partitioner.cc"), encoding="utf-8") as source:
        return directory_with("partitioner_tenant.so", source.read(), '-DVERSION="%s"' % version, "-DSALT=%d" % salt)


def with_rack_aware(version="1.0.0"):
    """The template's replicator, with a setting that turns the ring, one without effect, and one that lists a replica twice."""
    return directory_with("replicator_rack_aware.so", template(
        "replicator", ('"1.0.0"', '"%s"' % version),
        ("public:\n", "public:\n    Token turn = 0;\n    bool repeats = false;\n"),
        ("clockwise(ring, token)", "clockwise(ring, token + (turn << 60))"),
        ("        walk.owners =", "        if (repeats) walk.nodes.push_back(walk.nodes[0]);\n        walk.owners ="),
        ("std::array<SettingSpec, 0> settings{}", """std::array settings{
            SettingSpec{"turn", SettingType::integer, "0", 0, 15, nullptr, "Turns the ring."},
            SettingSpec{"note", SettingType::text, "", 0, 0, nullptr, "Has no effect."},
            SettingSpec{"repeat", SettingType::boolean, "false", 0, 0, nullptr, "Lists a replica twice."}}"""),
        ("const Settings&) {", "const Settings& given) {\n    auto* made = new RackAware;\n"
                               '    made->turn = given.integer("turn");\n    made->repeats = given.boolean("repeat");'),
        ("(new RackAware)", "(made)")))


@unittest.skipIf(SANITIZER != "none", "the plugins are built without one")
class WithPlugins(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def tenant_node(self, name="node1", **settings):
        return self.workspace.daemon(name, **{"plugins__directory": with_tenant(), "partitioner__use": "tenant", **settings})

    def ok(self, daemon, *words):
        done = Cli(daemon)(*words)
        self.assertEqual(done.returncode, 0, done.stderr.decode() + done.stdout.decode())
        return done.stdout

    def fill(self, daemon, table="default"):
        with Store(daemon.client_port) as store:
            for key in KEYS:
                store.put(PutRequest(table=table, key=key, value=b"kept", overwrite=True))

    def has_keys(self, daemon):
        with Store(daemon.client_port) as store:
            found = [[one.value for one in store.get(GetRequest(table="default", key=key)).values] for key in KEYS]
        self.assertEqual(found, [[b"kept"]] * len(KEYS))

    def refused(self, daemon, *words, **environment):
        code, log = daemon.refuses(**environment)
        self.assertGreater(code, 0, log)
        for word in words:
            self.assertIn(word, log)


class PartitionerChanges(WithPlugins):
    def setUp(self):
        super().setUp()
        self.node = self.tenant_node().start()
        self.fill(self.node)
        self.record = os.path.join(self.node.data, "placement")

    def serves(self, **environment):
        self.has_keys(self.node.start(**environment))
        self.assertEqual(self.node.terminate(), 0)

    def test_a_change_that_would_hide_keys_is_refused_until_it_is_undone(self):
        self.node.kill()
        self.refused(self.node, "the partitioner tenant would place keys differently", "separator was ':' and is now '/'",
                     ASHLAR_PARTITIONER_TENANT_SEPARATOR="/")
        self.refused(self.node, "another major version", "was 1.0.0 and is now 2.0.0", ASHLAR_PLUGINS_DIRECTORY=with_tenant("2.0.0"))
        # Only the stored keys reveal these two changes.
        self.refused(self.node, "spread_archive was 'false' and is now 'true'", ASHLAR_PARTITIONER_TENANT_SPREAD_ARCHIVE="true")
        self.refused(self.node, "would place keys differently", "is now 1.1.0", ASHLAR_PLUGINS_DIRECTORY=with_tenant("1.1.0", salt=1))
        self.serves()

    def test_a_configuration_check_finds_the_change_while_the_node_runs(self):
        self.node.settings["partitioner.tenant.separator"] = "/"
        self.node.write_config()
        check = [self.node.command[0], "--check-config", self.node.config]
        wait_until("the check to know of the writes", lambda: "separator was ':'" in subprocess.run(
            check, capture_output=True, text=True, timeout=PATIENCE_S).stderr)

    def test_changes_that_move_no_key_are_accepted(self):
        self.ok(self.node, "table", "create", "groups", "--group-by", "/")
        self.ok(self.node, "table", "create", "locks", "--resolver", "serial")
        for table in "groups", "locks":
            for key in KEYS[:3]:
                self.ok(self.node, "put", "--table", table, key.decode(), "kept")
        self.node.terminate()
        self.serves(ASHLAR_PARTITIONER_TENANT_SEPARATOR=":", ASHLAR_PARTITIONER_TENANT_SPREAD_ARCHIVE="false")
        self.serves(ASHLAR_PARTITIONER_TENANT_NOTE="a; b", ASHLAR_PARTITIONER_TENANT_PARTITIONS="64")
        self.serves(ASHLAR_PLUGINS_DIRECTORY=with_tenant("1.0.1"))
        os.remove(self.record)
        self.serves()
        self.assertNotIn("would not find", self.node.log())

    def test_another_hash_under_the_same_version_is_refused(self):
        self.node.terminate()
        self.refused(self.node, "the partitioner tenant would not find 21 of 21", ASHLAR_PLUGINS_DIRECTORY=with_tenant(salt=1))
        self.serves()

    def test_data_without_a_record_is_protected_by_its_tokens_and_gets_a_record(self):
        """Earlier releases wrote no record, and a damaged one counts as missing."""
        self.node.terminate()
        for size in None, 0, 40:
            os.remove(self.record) if size is None else os.truncate(self.record, size)
            self.refused(self.node, "would not find 21 of 21", ASHLAR_PARTITIONER_TENANT_SEPARATOR="/")
            self.serves()
            self.assertEqual("the file placement cannot be read" in self.node.log(), size is not None)
            self.refused(self.node, "separator was ':'", ASHLAR_PARTITIONER_TENANT_SEPARATOR="/")

    def test_keys_under_two_settings_cause_a_warning_and_neither_setting_is_recorded(self):
        self.ok(self.node, "put", "cup", "has the same token with both separators")
        self.node.terminate()
        os.remove(self.record)
        self.node.start(ASHLAR_PARTITIONER_TENANT_SEPARATOR="/")
        self.assertIn("would not find 21 of 22", self.node.log())
        self.ok(self.node, "put", "shop:cart/late", "stored under the other setting")
        self.node.terminate()
        self.serves()
        self.assertIn("would not find 1 of 23", self.node.log())
        self.assertFalse(os.path.exists(self.record))

    def bad_sector_in(self, path):
        """Returns the environment in which the first sector of the file cannot be read."""
        library = self.workspace.file("failing.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, self.workspace.file("failing.c", FAILING_DISK)], check=True)
        self.enterContext(open(path, "rb"))  # No other file may reuse the inode.
        return {"LD_PRELOAD": library, "FAULT_FILE": self.workspace.file("fault", "%d 0" % os.stat(path).st_ino)}

    def test_a_record_with_a_bad_sector_is_rewritten(self):
        self.node.terminate()
        disk = self.bad_sector_in(self.record)
        self.serves(**disk)
        self.assertIn("the file placement cannot be read", self.node.log())
        self.refused(self.node, "separator was ':'", ASHLAR_PARTITIONER_TENANT_SEPARATOR="/", **disk)

    def test_a_bad_sector_in_the_sample_does_not_prevent_the_start(self):
        self.node.terminate()
        self.node.start(ASHLAR_STORAGE_ENGINE_LSM_MEMTABLE_BYTES="64KiB")
        for key in KEYS:
            self.ok(self.node, "put", key.decode(), os.urandom(4000).hex())
        wait_until("an SSTable", lambda: sstables(self.node))
        self.node.terminate()
        disk = self.bad_sector_in(max((os.path.join(self.node.data, "engine", name) for name in sstables(self.node)), key=os.path.getsize))
        for _ in "the small sample", "the full sample":
            self.node.start(**disk)
            wait_until("the read error", lambda: "cannot be read" in Cli(self.node)("status").stdout.decode())
            self.node.terminate()
            os.remove(self.record)

    def test_the_node_survives_when_its_plugins_are_overwritten_in_place(self):
        self.node.terminate()
        plugins = shutil.copytree(with_tenant(), self.workspace.file("plugins"))
        shutil.copy(plugins + "/partitioner_tenant.so", plugins + "/partitioner_rejected.so")
        self.node.start(ASHLAR_PLUGINS_DIRECTORY=plugins)
        for module in glob.glob(plugins + "/*.so"):
            os.truncate(module, 0)  # This is the first thing that cp does.
        self.fill(self.node)
        self.has_keys(self.node)
        self.assertIn(b"tenant", self.ok(self.node, "plugin", "list"))
        self.assertEqual(self.node.terminate(), 0)


class ReplicatorChanges(WithPlugins):
    long = True  # run.py starts long classes first.

    def cluster_with(self, replicator):
        cluster = Cluster(self.workspace, 3, plugins__directory=with_rack_aware(), replicator__use=replicator,
                          partitioner__equal_partitions__partitions="32", **QUICK).start()
        self.fill(cluster.daemons[0])
        return cluster

    def check_member(self, cluster):
        member = cluster.daemons[2]
        member.terminate()
        self.refused(member, "the replicator rack_aware would place keys differently", "turn was '0' and is now '3'",
                     ASHLAR_REPLICATOR_RACK_AWARE_TURN="3")
        self.refused(member, "another major version", ASHLAR_PLUGINS_DIRECTORY=with_rack_aware("2.0.0"))
        member.start(ASHLAR_REPLICATOR_RACK_AWARE_NOTE="changed")
        cluster.wait_settled()
        self.has_keys(member)

    def test_a_member_refuses_a_change_of_the_replicator_in_use(self):
        self.check_member(self.cluster_with("rack_aware"))

    def test_a_replicator_is_protected_once_a_plan_has_chosen_it(self):
        cluster = self.cluster_with("simple")
        first = cluster.daemons[0]
        for turn in "5", "0":  # The settings of a replicator that is not in use are free.
            cluster.terminate(2)
            cluster.daemons[2].start(ASHLAR_REPLICATOR_RACK_AWARE_TURN=turn)
            cluster.wait_settled()
        words = "--json", "cluster", "plan", "--replicator", "rack_aware"
        plan = wait_until("a plan", lambda: (done := Cli(first)(*words)).returncode == 0 and done)
        self.ok(first, "cluster", "commit", json.loads(plan.stdout)["plan"])
        wait_until("the end of the move", lambda: not Cli(first).json("cluster", "status")[1]["plan"])
        cluster.wait_settled()
        self.check_member(cluster)

        joins = {"cluster__join": "manual", "plugins__directory": with_rack_aware()}
        turned = cluster.newcomer("turned", replicator__rack_aware__turn=3, **joins).start()
        turned.wait_told("replicator/rack_aware has version 1, turn '3', note '', repeat '0' on this node and version 1, turn '0'")
        later = cluster.newcomer("later", **{**joins, "plugins__directory": with_rack_aware("2.0.0")}).start()
        later.wait_told("replicator/rack_aware has version 2")
        cluster.newcomer("alike", **joins).start()
        wait_until("the plan for the matching node", lambda: Cli(first)("cluster", "plan", "--join", "alike").returncode == 0)
        self.assertNotEqual(Cli(first)("cluster", "plan", "--join", "turned").returncode, 0)

    def test_a_standalone_node_may_change_its_replicator(self):
        node = self.workspace.daemon(plugins__directory=with_rack_aware(), replicator__use="rack_aware").start()
        self.fill(node)
        node.terminate()
        self.has_keys(node.start(ASHLAR_REPLICATOR_RACK_AWARE_TURN="3", ASHLAR_PLUGINS_DIRECTORY=with_rack_aware("2.0.0")))


class Faults(WithPlugins):
    def names(self, log, *words):
        for word in words:
            self.assertIn(word, log)
        self.assertNotIn("This is a bug", log)

    def test_a_partitioner_that_fails_at_the_start_is_named(self):
        crashed = "partitioner_tenant.so has crashed or thrown an exception"
        invalid = "the partitioner tenant returned an invalid ring: "
        for fault, words in {"throw": [crashed, "the licence is missing"], "misspelt": [crashed],
                             "nothing": ["plugin tenant: it returned neither an instance nor a reason"],
                             "gap": [invalid + "its first partition"], "order": [invalid + "its partitions are not"],
                             "stranger": [invalid + "a partition is assigned"]}.items():
            with self.subTest(fault):
                code, log = self.tenant_node(fault, partitioner__tenant__fault=fault).refuses()
                self.assertNotEqual(code, 0)
                self.names(log, *words)

    def test_a_partitioner_that_fails_in_a_request_is_named(self):
        for key in "throw", "crash":
            node = self.tenant_node(key).start()
            Cli(node)("get", key, "--timeout", "1s")
            self.assertLess(node.process.wait(PATIENCE_S), 0)
            self.names(node.log(), "partitioner_tenant.so has crashed or thrown an exception")

    def test_no_plugin_is_blamed_for_a_crash_elsewhere(self):
        node = self.tenant_node().start()
        node.process.send_signal(signal.SIGSEGV)
        self.assertEqual(node.process.wait(PATIENCE_S), -signal.SIGSEGV)
        self.assertNotIn("partitioner_tenant.so has crashed", node.log())

    def test_a_replicator_with_an_invalid_list_is_named(self):
        node = self.workspace.daemon(plugins__directory=with_rack_aware(), replicator__use="rack_aware", replicator__rack_aware__repeat=True)
        self.names(node.refuses()[1], "the replicator rack_aware returned an invalid preference list: it has the same replica twice")

    def test_an_engine_that_violates_an_invariant_is_named(self):
        plugins = directory_with("storage_engine_sorted_map.so", template("storage_engine", ("return applied_ += batch.size();", "return Sequence{0};")))
        node = self.workspace.daemon(plugins__directory=plugins, storage_engine__use="sorted_map").start()
        Cli(node)("put", "cup", "tea", "--timeout", "1s")
        self.assertEqual(node.process.wait(PATIENCE_S), -signal.SIGABRT)
        self.names(node.log(), "ashlar-plugin-test first: %s/storage_engine_sorted_map.so\n" % plugins)


if __name__ == "__main__":
    unittest.main()
