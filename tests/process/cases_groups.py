"""Key groups, and gets that extend a TTL (touches), on real nodes: the CLI, the API, exports, backups, repair and the status."""

import re
import time
import unittest

from client import *  # noqa: F403
from cluster import QUICK, Cluster, WholeCluster
from harness import Cli, Workspace, plugin_directory, wait_until
from traffic import ALL

DAYS = ["ann/2026-11-30", "ann/2026-12-01", "ann/2026-12-02", "ann/2026-12-24"]


def create(cluster, name, *words):
    made = Cli(cluster.daemons[0])("table", "create", name, *words)
    assert made.returncode == 0, made.stderr
    cluster.wait_table(name)


def fill(store, table, keys, value=b"value"):
    for first in range(0, len(keys), 500):
        items = [PutItem(key=key.encode(), value=value, overwrite=True) for key in keys[first:first + 500]]
        wait_until("all writes", lambda: not any(
            item.error_code for item in store.multi_put(MultiPutRequest(table=table, items=items, options=ALL)).items))


def miss_one_of(cluster, keys):
    """Creates the table orders with a group of `keys` keys, and writes one more key that n3 loses in a crash. The nodes must be
    configured to keep unsynced writes in memory."""
    create(cluster, "orders", "--group-by", "/")
    with cluster.store(0) as store:
        fill(store, "orders", ["ann/%05d" % number for number in range(1, keys)], b"v" * 1000)
        store.put(PutRequest(table="orders", key=b"ann/00000", value=b"v", options=RequestOptions(ALL.consistency, sync=constants.SYNC_ALWAYS)))
        fill(store, "orders", ["ann/missed"], b"v" * 1000)
    cluster.kill(2)
    cluster.heal()


def listed(cli, table, *words):
    done = cli("scan", "-t", table, "--keys-only", "--limit", "0", *words)
    assert done.returncode == 0, done.stderr
    return done.stdout.decode().split()


def left_s(store, key, table="default", **more):
    return store.get(GetRequest(table=table, key=key, **more)).values[0].expires_us / 1e6 - time.time()


class Groups(WholeCluster):
    settings = dict(limits__group_keys_warn=3000, repair__convergence_target="6s")

    def setUp(self):
        super().setUp()
        self.cli = Cli(self.cluster.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in self.cluster.daemons))

    def shop(self, name, separator="/"):
        create(self.cluster, name, "--group-by", separator)
        with self.cluster.store(0) as store:
            fill(store, name, ["ann", "anna/2026-12-01", "bob/2026-12-01", *DAYS])

    def test_a_key_group_can_be_listed_counted_and_removed(self):
        self.shop("listed")
        self.assertEqual(listed(self.cli, "listed", "--prefix", "ann/"), DAYS)
        self.assertEqual(listed(self.cli, "listed", "--prefix", "ann/2026-12", "--reverse"), DAYS[:0:-1])
        self.assertEqual(listed(self.cli, "listed", "--from", DAYS[1], "--to", DAYS[3]), DAYS[1:3])
        self.assertEqual(sorted(listed(self.cli, "listed", "--prefix", "ann")), ["ann", *DAYS, "anna/2026-12-01"])
        first = self.cli("scan", "-t", "listed", "--prefix", "ann/", "--limit", "3")
        self.assertEqual(listed(self.cli, "listed", "--prefix", "ann/", "--page", re.search(r"--page (\S+),", first.stderr.decode())[1]), DAYS[3:])
        self.assertEqual(self.cli("scan", "-t", "listed", "--prefix", "ann/", "--count").stdout, b"4\n")

        refused = self.cli("remove", "-t", "listed", "--prefix", "ann")
        self.assertEqual(refused.returncode, 2)
        self.assertIn(b"does not identify a key group", refused.stderr)
        self.assertEqual(self.cli.json("remove", "-t", "listed", "--prefix", "ann/", "--to", DAYS[1])[1]["removed"], 1)
        self.assertEqual(self.cli("remove", "-t", "listed", "--prefix", "ann/").stdout, b"removed 3 keys\n")
        self.assertEqual(self.cli("remove", "-t", "listed", "--prefix", "ann/").returncode, 5)
        self.assertEqual(self.cli("remove", "-t", "listed", "--prefix", "bo", "--yes").stdout, b"removed 1 key\n")
        self.assertEqual(sorted(listed(self.cli, "listed")), ["ann", "anna/2026-12-01"])

    def test_both_thrift_protocols_return_the_same_key_group_and_the_ring_reports_its_separator(self):
        create(self.cluster, "binary", "--group-by", "0x00")
        with self.cluster.store(0) as store, self.cluster.store(1, protocol="compact") as compact:
            fill(store, "binary", ["ann\0a", "ann\0b", "ann\0c", "ann\1a"])
            request = ScanRequest(table="binary", prefix=b"ann\0", from_key=b"ann\0b", limit=1, options=ALL)
            page, other = store.scan(request), compact.scan(request)
            for achieved in page.achieved, other.achieved:  # Ignore the timing fields, which only slow requests report.
                achieved.server_us = achieved.wait_cause = achieved.wait_node = achieved.wait_us = None
            self.assertEqual(([entry.key for entry in page.entries], page), ([b"ann\0b"], other))
            self.assertIn(RingTable(name="binary", group_by=b"\0"), store.ring(RingRequest()).tables)
            self.assertNotIn("default", [table.name for table in store.ring(RingRequest()).tables])

    def test_the_key_group_separator_must_be_one_byte_and_cannot_be_changed(self):
        self.assertIn(b"a single byte", self.cli("table", "create", "odd", "--group-by", "::").stderr)
        self.shop("fixed", "0x2f")
        self.assertEqual(self.cli.json("table", "describe", "fixed")[1]["group_by"], "/")
        with self.cluster.operator(0) as operator, self.assertRaises(StoreError):
            operator.set_table(admin.SetTableRequest(name="fixed", settings=[admin.Fact("group-by", ":")]))
        self.assertEqual(self.cluster.terminate(1), 0)
        self.cluster.heal()
        tokens = {self.cli.json("key", "explain", key, "-t", "fixed")[1]["token"] for key in ("ann", *DAYS)}
        self.assertEqual(len(tokens), 1)
        self.assertEqual(listed(Cli(self.cluster.daemons[1]), "fixed", "--prefix", "ann/", "--level", "one"), DAYS)

    def test_exports_and_backups_keep_the_key_groups_of_a_table(self):
        self.shop("kept")
        exported, backups = self.workspace.file("kept.jsonl"), self.workspace.file("backups")
        plugins = {"ASHLAR_PLUGINS_DIRECTORY": plugin_directory()}
        for words in (("export", "-t", "kept", "--output", exported), ("import", exported, "-t", "imported", "--create-table"),
                      ("backup", "create", "--to", backups), ("backup", "restore", "--from", backups, "--table", "kept", "--into", "restored")):
            done = self.cli(*words, **plugins)
            self.assertEqual(done.returncode, 0, done.stderr)
        for table in ("imported", "restored"):
            self.assertEqual(self.cli.json("table", "describe", table)[1]["group_by"], "/")
            self.assertEqual(listed(self.cli, table, "--prefix", "ann/"), DAYS)
        self.assertEqual(self.cli("backup", "get", DAYS[2], "--from", backups, "--table", "kept", **plugins).stdout, b"value")

    def test_the_status_names_a_group_that_is_large_or_hot(self):
        create(self.cluster, "large", "--group-by", "/")
        self.addCleanup(self.cli, "table", "drop", "large", "--yes")

        def warns(words):
            return any(words in warning for warning in self.cluster.status(2).warnings)
        with self.cluster.store(0) as store:
            fill(store, "large", ["zoe/%d" % number for number in range(3200)])
            wait_until("the large group", lambda: warns("group 'zoe/' in table large has 3200 keys"))
            wait_until("the advice", lambda: any("cannot split key group 'zoe/'" in advice for advice in self.cluster.status(2).advice))

            def is_hot():
                for _ in range(200):
                    store.scan(ScanRequest(table="large", prefix=b"zoe/", limit=2))
                return warns("group 'zoe/' in table large receives")
            wait_until("the hot group", is_hot)
        self.assertEqual(self.cli("remove", "-t", "large", "--prefix", "zoe/1").stdout, b"removed 1111 keys\n")
        wait_until("no warning", lambda: not warns("in table large has"))

    def test_a_touched_value_keeps_its_extended_ttl_when_a_node_dies(self):
        self.assertEqual(self.cli("put", "session", "ann", "--ttl", "1h").returncode, 0)
        touched = self.cli("get", "session", "--touch", "1d")
        self.assertEqual((touched.stdout, touched.stderr), (b"ann", b""))
        self.cluster.kill(0)
        with self.cluster.store(1) as store, self.cluster.store(2, protocol="compact") as compact:
            self.assertGreater(left_s(store, b"session"), 86_400)
            self.assertGreater(left_s(compact, b"session", touch_s=200_000), 200_000)
            for wrong in (-1, 1 << 62):
                with self.assertRaises(StoreError) as refused:
                    store.get(GetRequest(table="default", key=b"session", touch_s=wrong))
                self.assertIn("touch_s", refused.exception.detail)
        self.cluster.kill(1)
        alone = Cli(self.cluster.daemons[2])("get", "session", "--touch", "30d", "--level", "one")
        self.assertEqual(alone.stdout, b"ann")
        self.assertIn(b"the TTL was not extended", alone.stderr)


class GroupWithoutReplicas(unittest.TestCase):
    def named_until_it_shrinks(self, nodes):
        with Workspace() as workspace:
            cluster = Cluster(workspace, nodes, limits__group_keys_warn=300, repair__convergence_target="3s").start()
            create(cluster, "large", "--group-by", "/", "--replicas", "1")

            def warns(words):
                return any(words in warning for warning in cluster.status(0).warnings)

            def scans():
                return sum(cluster.counter(number, "repair_scans") for number in range(nodes))

            def rests():
                before = scans()
                time.sleep(2.5)
                return scans() == before
            with cluster.store(0) as store:
                fill(store, "large", ["%s/%d" % (name, number) for name, keys in (("ann", 299), ("zoe", 320)) for number in range(keys)])
            wait_until("the large group", lambda: warns("group 'zoe/' in table large has 320 keys"))
            wait_until("the advice", lambda: any("cannot split key group 'zoe/'" in advice for advice in cluster.status(0).advice))
            wait_until("that idle nodes read nothing", rests)
            self.assertEqual((warns("group 'zoe/' in table large has"), warns("group 'ann/' in table large has")), (True, False))
            self.assertEqual(Cli(cluster.daemons[0])("remove", "-t", "large", "--prefix", "zoe/1").stdout, b"removed 111 keys\n")
            wait_until("no warning", lambda: not warns("in table large has"))

    def test_a_single_node_reports_a_large_group(self):
        self.named_until_it_shrinks(1)

    def test_the_only_replica_of_a_large_group_reports_it(self):
        self.named_until_it_shrinks(3)


class RepairInAGroup(unittest.TestCase):
    def test_repairing_one_missed_write_in_a_group_of_twenty_thousand_keys_transfers_few_bytes(self):
        with Workspace() as workspace:
            # With these sync settings, acknowledged writes stay in memory, so a node loses them when it is killed.
            cluster = Cluster(workspace, 3, repair__convergence_target="400 d", sync__mode="never", sync__write_interval="1 h").start()
            miss_one_of(cluster, 20_000)
            cli = Cli(cluster.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in cluster.daemons))
            wait_until("equal replicas", lambda: cli("repair") and cli("verify").returncode == 0)
            moved = sum(cluster.counter(number, name) for number in range(3) for name in ("repair_bytes_given", "repair_bytes_fetched"))
            self.assertTrue(0 < moved <= 64_000, moved)


class OrderedPartitioner(unittest.TestCase):
    def test_with_the_ordered_partitioner_a_scan_reads_only_its_prefix_and_groups_are_refused(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, partitioner__use="ordered", **QUICK).start()
            cli = Cli(cluster.daemons[0])
            self.assertIn(b"keeps all keys in order", cli("table", "create", "carts", "--group-by", "/").stderr)
            keys = sorted("%s%s:%d" % (first, second, number) for first in "acmz" for second in "amz" for number in range(300))
            with cluster.store(0) as store:
                fill(store, "default", keys)
                for reverse in (False, True):
                    page = store.scan(ScanRequest(table="default", prefix=b"mz:29", reverse=reverse))
                    self.assertEqual((len(page.entries), page.page), (11, None), "in one page")
            self.assertEqual(listed(cli, "default", "--from", "cm:5", "--to", "ma:2"), [key for key in keys if "cm:5" <= key < "ma:2"])
            self.assertEqual(listed(cli, "default", "--to", "am", "--reverse"), keys[299::-1])
