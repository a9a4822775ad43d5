"""The migration of the SSTables of 0.15.0 during an upgrade (see mixed.py)."""

import contextlib
import pathlib
import shutil

import conversion
from client import *  # noqa: F403
from followers import ok
from harness import UNHURRIED, Cli, wait_until
from lsm_files import SMALL_FILES, sstables, start_migrating
from mixed import NEW, OLD, V0_15, Mixed, load_tests  # noqa: F401
from patient_client import Client
from traffic import ALL, Traffic, lost, make_sure, missing


class Migration(Mixed):
    """The current nodes run their own lsm module here, and so migrate the SSTables of the old release."""

    long = True
    old = V0_15

    def test_a_rolling_upgrade_under_load_migrates_every_node_and_fails_no_request(self):
        cluster = self.cluster(OLD, OLD, OLD, **SMALL_FILES, **UNHURRIED)
        # Repair could hide a loss in the other tables, but nothing can restore the keys of `single`.
        tables = {"default": 3000, "single": 3000, "tiny": 20, "dropped": 500, "empty": 0}
        stored = {table: [b"%s-%04d" % (table.encode(), number) for number in range(count)] for table, count in tables.items()}
        for table in list(tables)[1:]:
            self.create(cluster, table, "--replicas", "1" if table == "single" else "3")
        with cluster.store(0) as store:
            for table, written in stored.items():
                conversion.fill(store, written, table, ALL)
            for table in "default", "single":
                for key in stored[table][:20]:
                    make_sure(store.remove, RemoveRequest(table=table, key=key, options=ALL))
                del stored[table][:20]
        ok(Cli(cluster.daemons[0]), "table", "drop", "dropped", "--yes")
        del stored["dropped"]
        wait_until("SSTables at every node", lambda: all(map(sstables, cluster.daemons)))

        endpoints = [daemon.endpoint for daemon in cluster.daemons]
        traffic = Traffic([lambda at=at: contextlib.closing(Client(endpoints[at:] + endpoints[:at])) for at in range(3)], "upgrade", pause_s=0.01)
        try:
            for number, daemon in enumerate(cluster.daemons):
                if number == 1:
                    daemon.kill()
                else:
                    self.assertEqual(daemon.terminate(), 0)
                self.assertTrue(sstables(daemon))  # Their number depends on how far compaction has come.
                daemon.run_by(NEW)
                start_migrating(self, daemon)
                cluster.wait_settled()
                count = len(traffic.acknowledged)
                wait_until("more writes", lambda: len(traffic.acknowledged) > count + 50 or traffic.errors)
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        stored["default"] += traffic.acknowledged
        with cluster.store(0) as store:
            for table, written in stored.items():
                self.assertEqual(lost(store, written, ALL, table)[:5], [], table)
                self.assertEqual(int(ok(Cli(cluster.daemons[0]), "scan", "-t", table, "--count", "--level", "all")), len(written), table)
        self.equal(cluster)

    def test_the_old_release_refuses_a_migrated_directory_without_changing_it_and_can_replace_the_node(self):
        cluster = self.cluster(OLD, OLD, OLD, cluster__replace_dead_node_after="2 s", **SMALL_FILES, **UNHURRIED)
        daemon, written = cluster.daemons[0], [b"key-%04d" % number for number in range(1000)]
        self.fill(cluster, written)
        self.assertEqual(daemon.terminate(), 0)
        daemon.run_by(NEW)
        start_migrating(self, daemon)
        cluster.wait_settled()
        self.assertEqual(daemon.terminate(), 0)

        def files():
            return {path: path.read_bytes() for path in pathlib.Path(daemon.data).rglob("*") if path.is_file() and path.name != "lock"}

        before = files()
        daemon.run_by(self.old)
        code, said = daemon.refuses()
        self.assertEqual(code, 1, said)
        self.assertRegex(said, "has format 1600, .*: use Ashlar 0.16.0 or later")
        after = files()
        self.assertEqual([path for path in before.keys() | after.keys() if before.get(path) != after.get(path)], [])

        shutil.rmtree(daemon.data)
        daemon.start()
        cluster.wait_settled()
        with cluster.store(0) as store:
            wait_until("all keys at all three nodes", lambda: not missing(store, written, ALL))
