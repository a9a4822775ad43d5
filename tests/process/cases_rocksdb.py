"""Real nodes with the rocksdb storage engine. The extended check `rocksdb` runs these cases by setting ASHLAR_ROCKSDB=1."""

import contextlib
import glob
import json
import os
import re
import shutil
import time
import unittest

from cases_disk import fill_up, mount, unmount
from cases_evidence import hanging_disk
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from conversion import plugins_with
from harness import BUILD, UNHURRIED, Cli, Workspace, wait_until
from load import Load
from monitoring import metrics
from traffic import ALL, ONE_OWNER, TWO, level, lost, make_sure, value_of

MODULE = os.environ.get("ASHLAR_ROCKSDB_MODULE", os.path.join(BUILD, "plugins", "storage_engine", "rocksdb", "storage_engine_rocksdb.so"))

# While a file exists, large reads wait. That stalls a compaction, which reads ahead, and the flushes behind it.
SLOW_COMPACTIONS = """
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
ssize_t pread(int file, void* into, size_t size, off_t at) {
    while (size >= 32768 && access(getenv("HANG_WHILE"), F_OK) == 0) usleep(10000);
    return syscall(SYS_pread64, file, into, size, at);
}
ssize_t pread64(int file, void* into, size_t size, off64_t at) { return pread(file, into, size, at); }
"""


def load_tests(_loader, cases, _pattern):
    return cases if os.environ.get("ASHLAR_ROCKSDB") == "1" else unittest.TestSuite()


def rocksdb(**settings):
    return {"storage_engine__use": "rocksdb", **UNHURRIED,
            **{"storage_engine__rocksdb__" + name: value for name, value in settings.items()}}


def keys_of(name, count):
    return [b"%s-%d" % (name, number) for number in range(count)]


def put_all(store, keys, table="default", value=value_of, options=None):
    for at in range(0, len(keys), 200):
        request = MultiPutRequest(table=table, options=options,
                                  items=[PutItem(key=key, value=value(key), overwrite=True) for key in keys[at:at + 200]])
        wait_until("the writes", lambda: not any(item.error_code for item in store.multi_put(request).items))


def random_kilobyte(_key):
    return os.urandom(1000)


def accepts_write(store):
    try:
        store.put(PutRequest(table="default", key=b"probe", value=b"v", overwrite=True))
        return True
    except StoreError:
        return False


class Case(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.assertTrue(os.path.exists(MODULE), "the engine was not built: run tools/check rocksdb")
        self.plugins = plugins_with(self.workspace, MODULE)

    def node(self, name="node1", disk_mib=0, more=None, **settings):
        daemon = self.workspace.daemon(name, listen__http="127.0.0.1:0", plugins__directory=self.plugins, **{**rocksdb(**settings), **(more or {})})
        if disk_mib:
            self.disk = mount(disk_mib)
            self.addCleanup(unmount, self.disk)
            self.addCleanup(daemon.kill)
            daemon.data = daemon.settings["node.data_directory"] = os.path.join(self.disk, "data")
        return daemon.start()

    def ok(self, daemon, *words):
        done = Cli(daemon)(*words, ASHLAR_PLUGINS_DIRECTORY=self.plugins)
        self.assertEqual(done.returncode, 0, (words, done.stdout, done.stderr))

    def assert_has(self, daemon, keys, options=None):
        with Store(daemon.client_port, host=daemon.host) as store:
            self.assertEqual(lost(store, keys, options)[:5], [])


def tables_of(daemon):
    return glob.glob(os.path.join(daemon.data, "engine", "*.sst"))


def metric(daemon, name):
    return metrics(daemon)[name, ""]


class OneNode(Case):
    long = True

    def test_every_acknowledged_write_survives_kill_9_under_load(self):
        daemon, load = self.node(memtable_bytes="64 KiB", more={"sync__mode": "always"}), None
        for round_ in range(4):
            load = Load(daemon.client_port, start=round_ * 1_000_000, after=load)
            wait_until("several flushes", lambda: load.count > 1000)
            time.sleep(0.05 * round_)
            daemon.kill()
            load.join()
            load.check(self, daemon.start().client_port)

    def test_table_sizes_are_reported_and_quotas_are_enforced(self):
        daemon = self.node(memtable_bytes="256 KiB")
        self.ok(daemon, "table", "create", "small", "--quota-bytes", "1MiB")

        def is_refused(store):
            items = [PutItem(key=os.urandom(8), value=os.urandom(1000)) for _ in range(50)]
            return any("quota" in (item.detail or "") for item in store.multi_put(MultiPutRequest(table="small", items=items)).items)

        with Store(daemon.client_port) as store:
            put_all(store, keys_of(b"key", 2000), value=random_kilobyte)
            wait_until("the quota to apply", lambda: is_refused(store))
        for _ in "before", "after a restart":
            found = metrics(daemon)
            self.assertAlmostEqual(found["ashlar_table_keys", 'table="default"'], 2000, delta=100)
            self.assertAlmostEqual(found["ashlar_table_bytes", 'table="default"'], 2_200_000, delta=300_000)
            self.assertEqual(daemon.terminate(), 0)
            daemon.start()

    def test_corrupt_data_is_never_served_and_shows_in_the_metrics_and_a_scrub(self):
        daemon = self.node()
        keys = keys_of(b"key", 3000)
        with Store(daemon.client_port) as store:
            put_all(store, keys)
        self.assertEqual(daemon.terminate(), 0)
        self.assertEqual(metric(daemon.start(), "ashlar_storage_damaged_files"), 0)
        with open(max(tables_of(daemon), key=os.path.getsize), "r+b") as table:
            table.seek(10_000)
            table.write(b"damage")
        with Store(daemon.client_port) as store:
            items = [item for at in range(0, len(keys), 200) for item in store.multi_get(MultiGetRequest(table="default", keys=keys[at:at + 200])).items]
        unreadable = [item for item in items if item.error_code]
        self.assertTrue(0 < len(unreadable) < 100, len(unreadable))
        self.assertEqual([item.key for item in items if not item.error_code and [one.value for one in item.values] != [value_of(item.key)]], [])
        wait_until("the metric", lambda: metric(daemon, "ashlar_storage_damaged_files") == 1)
        scrubbed = Cli(daemon)("scrub")
        self.assertNotEqual(scrubbed.returncode, 0)
        self.assertIn(b".sst", scrubbed.stdout + scrubbed.stderr)

    def test_backups_are_incremental_and_restore_into_either_engine(self):
        daemon = self.node(memtable_bytes="1 MiB")
        backups, first, second = self.workspace.file("backups"), keys_of(b"first", 20_000), keys_of(b"second", 100)

        def back_up():
            self.ok(daemon, "backup", "create", "--to", backups)
            return sum(os.path.getsize(os.path.join(folder, name)) for folder, _, names in os.walk(backups) for name in names)

        with Store(daemon.client_port) as store:
            put_all(store, first)
        self.assertEqual(daemon.terminate(), 0)
        daemon.start()
        wait_until("compaction", lambda: metrics(daemon)["ashlar_rocksdb_tables", 'level="0"'] < 4)
        full_bytes = back_up()
        with Store(daemon.client_port) as store:
            put_all(store, second)
        self.assertLess(back_up() - full_bytes, full_bytes / 5)
        self.ok(daemon, "backup", "verify", "--from", backups)
        for target in self.node("other"), self.workspace.daemon("lsm", **UNHURRIED).start():
            self.ok(target, "backup", "restore", "--from", backups)
            self.assert_has(target, first + second)


class Purge(Case):
    long = True

    def test_tombstones_are_purged(self):
        """The test lowers the timeouts, because a node keeps tombstones for at least a minute longer than its longest request timeout."""
        limits = {"limits__" + name: "5s" for name in ("tombstone_grace", "request_timeout", "request_timeout_max")}
        daemon = self.node(sweep_interval="200ms", more=limits)
        keys = keys_of(b"key", 300)
        with Store(daemon.client_port) as store:
            put_all(store, keys)
            for key in keys[100:]:
                make_sure(store.remove, RemoveRequest(table="default", key=key))
        wait_until("the purge", lambda: metric(daemon, "ashlar_rocksdb_purged_entries_total") == 200)
        self.assert_has(daemon, keys[:100])


class CapacityAdvice(Case):
    long = True

    def setUp(self):
        super().setUp()
        self.slow = self.workspace.file("hang", "yes")
        cluster = Cluster(self.workspace, 1, plugins__directory=self.plugins, **rocksdb(memtable_bytes="64 KiB"))
        self.daemon, = cluster.daemons
        self.daemon.environment.update(hanging_disk(self.workspace, SLOW_COMPACTIONS))
        cluster.start()
        self.store = self.enterContext(cluster.store(0))
        wait_until("the advice to add a node", lambda: self.writes_are_rejected() and self.needs_nodes_for_compaction())

    def needs_nodes_for_compaction(self):
        done = Cli(self.daemon)("cluster", "advice", "--json", "--scale-up-after", "5s", "--machine-time", "0s")
        self.assertEqual(done.returncode, 0, done.stderr)
        return any(one["state"] == "short" and one["resource"] == "compaction" and one["wanted"] > 1 for one in json.loads(done.stdout)["advice"])

    def writes_are_rejected(self, *keys):
        items = [PutItem(key=key, value=os.urandom(8000), overwrite=True) for key in keys or [os.urandom(8) for _ in range(5)]]
        return all(item.error_code for item in self.store.multi_put(MultiPutRequest(table="default", items=items)).items)

    def test_a_stalled_compaction_calls_for_more_nodes_until_it_catches_up(self):
        os.remove(self.slow)
        wait_until("the advice to be withdrawn", lambda: not self.needs_nodes_for_compaction())

    def test_rejected_writes_to_one_key_call_for_no_nodes(self):
        wait_until("the advice to be withdrawn", lambda: self.writes_are_rejected(b"hot") and not self.needs_nodes_for_compaction())
        wait_until("the advice to name the key", lambda: all(self.writes_are_rejected(b"hot") for _ in range(100))
                   and re.search(b"cannot keep up with one key.*'hot' in table default", Cli(self.daemon)("cluster", "advice").stdout))

    def test_a_compaction_that_fails_on_a_damaged_file_calls_for_no_nodes(self):
        for path in tables_of(self.daemon):
            with contextlib.suppress(FileNotFoundError), open(path, "r+b") as table:
                table.seek(1000)
                table.write(b"damage")
        os.remove(self.slow)
        wait_until("the advice to be withdrawn", lambda: self.writes_are_rejected() and metric(self.daemon, "ashlar_storage_damaged_files")
                   and not self.needs_nodes_for_compaction())
        wait_until("the warning", lambda: b"has a damaged data file and is delaying writes" in Cli(self.daemon)("status").stdout)


class FullDisk(Case):
    long = True

    def test_a_node_started_on_a_full_disk_serves_reads_and_resumes_writes_once_there_is_space(self):
        daemon = self.node(disk_mib=48, disk_reserve_bytes="8 MiB")
        keys = keys_of(b"key", 3000)
        with Store(daemon.client_port) as store:
            put_all(store, keys)
        daemon.kill()
        fill_up(self.disk, 0)
        for _ in range(2):
            daemon.kill()
            self.assert_has(daemon.start(), keys)
        with Store(daemon.client_port) as store:
            with self.assertRaises(StoreError) as refused:
                store.put(PutRequest(table="default", key=b"more", value=b"v"))
            self.assertEqual(refused.exception.error_code, constants.ERROR_NO_SPACE)
            self.assertEqual(metric(daemon, "ashlar_disk_fullness"), 2)
            os.remove(os.path.join(self.disk, "others"))
            wait_until("writes to resume", lambda: accepts_write(store))
            put_all(store, keys_of(b"later", 100))
        daemon.wait_told("the disk has free space again")
        daemon.kill()
        self.assert_has(daemon.start(), keys + keys_of(b"later", 100))

    def test_dropping_a_table_frees_a_disk_that_it_has_filled(self):
        daemon = self.node(disk_mib=64, memtable_bytes="1 MiB", disk_reserve_bytes="4 MiB")
        self.ok(daemon, "table", "create", "ballast")
        keys = keys_of(b"key", 3000)

        def is_full(store):
            items = [PutItem(key=os.urandom(8), value=os.urandom(4000)) for _ in range(200)]
            return any(item.error_code == constants.ERROR_NO_SPACE for item in store.multi_put(MultiPutRequest(table="ballast", items=items)).items)

        with Store(daemon.client_port) as store:
            put_all(store, keys)
            wait_until("a full disk", lambda: is_full(store) and metric(daemon, "ashlar_storage_disk_bytes") > 40 << 20)
            self.ok(daemon, "table", "drop", "ballast", "--yes")
            wait_until("the space", lambda: shutil.disk_usage(self.disk).used < 8 << 20)
            wait_until("writes to resume", lambda: accepts_write(store))
        daemon.kill()
        self.assert_has(daemon.start(), keys)


class ThreeNodes(Case):
    long = True

    def test_hints_survive_a_crash_and_an_emptied_node_is_rebuilt(self):
        cluster = Cluster(self.workspace, 3, plugins__directory=self.plugins, partitioner__equal_partitions__partitions="64",
                          **rocksdb(memtable_bytes="256 KiB"), **QUICK).start()
        before, missed = keys_of(b"before", 3000), keys_of(b"missed", 500)
        with cluster.store(0) as store:
            put_all(store, before, options=ALL)
            cluster.kill(2)
            wait_until("n3 to be down", lambda: cluster.standing(0, 2).state == "down")
            put_all(store, missed, options=TWO)
            wait_until("the hints", lambda: cluster.standing(0, 2).hints_owed >= len(missed))
            put_all(store, [b"synced"], options=level(constants.LEVEL_TWO, sync=constants.SYNC_ALWAYS))
        cluster.kill(0)
        cluster.restart(0)
        wait_until("the same hints", lambda: cluster.standing(0, 2).hints_owed >= len(missed))
        cluster.restart(2)
        cluster.wait_settled()
        self.assert_has(cluster.daemons[2], before + missed, ONE_OWNER)

        cluster.kill(1)
        shutil.rmtree(cluster.daemons[1].data)
        cluster.restart(1)
        cluster.wait_settled()
        self.assert_has(cluster.daemons[1], before + missed, ALL)
        wait_until("equal replicas", lambda: Cli(cluster.daemons[0])("verify").returncode == 0)
