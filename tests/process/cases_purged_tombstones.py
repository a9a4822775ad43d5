"""Restores and failbacks after the tombstone grace period, when an absent key no longer shows that it was removed."""

import json
import shutil
import time

from cases_disaster_recovery import TwoSites, kinds_in
from cases_feed import fill
from cases_reconcile import Plans
from client import MultiGetRequest, RequestOptions
from cluster import QUICK, Cluster
from followers import cli_of, exported, ok
from harness import PATIENCE_S, wait_until


class OldTombstones(TwoSites):
    long = True

    def test_keep_existing_restores_the_keys_that_were_removed_before_the_grace_period(self):
        self.start(limits__request_timeout="5s", limits__request_timeout_max="5s", limits__tombstone_grace="1s")
        self.source.environment["ASHLAR_TIMEOUT"] = "5s"
        place = self.workspace.file("backups")
        tables = {"dotted_version_vector": "put %s 1", "last_write_wins": "put %s 1", "crdt": "update %s --increment 1"}
        for table, write in tables.items():
            ok(self.source, "table", "create", table, "--resolver", table)
            self.run_all(self.source, table, write % "early", write % "late")
        ok(self.source, "backup", "create", "--to", place)
        for table in tables:
            self.run_all(self.source, table, "remove early")
        time.sleep(66)  # The shortest grace period that these settings allow.
        for table in tables:
            self.run_all(self.source, table, "remove late")
        ok(self.source, "backup", "restore", "--from", place, "--keep-existing")
        self.assertEqual([self.values(self.source, table) for table in tables], [{"early": "1"}] * 3)


class PurgedFailback(Plans):
    long = True

    def test_purged_removals_stop_a_failback_only_if_they_were_never_mirrored(self):
        grace = dict(limits__request_timeout="5s", limits__request_timeout_max="5s", limits__tombstone_grace="1s", repair__convergence_target="3s")
        self.east, self.west = (self.workspace.daemon(name, cluster__name=name, **grace).start() for name in ("east", "west"))

        def connect():
            self.source, self.target = cli_of(self.east), cli_of(self.west)
            for cli in self.source, self.target:
                cli.environment["ASHLAR_TIMEOUT"] = "5s"
        connect()
        for table, is_lost in ("sessions", True), ("carts", False):
            ok(self.source, "table", "create", table, "--changes", "1h", "--ttl", "30d")
            fill(self.source, table, ["kept"] + ["gone-%d" % number for number in range(20)])
            self.mirror(table)
            ok(self.target, "table", "promote", table)
            ok(self.source if is_lost else self.target, "remove", "gone", "--prefix", "--yes", "-t", table)
            ok(self.source, "table", "demote", table)
        self.reverse()
        for daemon in self.east, self.west:  # Only compaction purges tombstones, and a restart moves them out of the memtable.
            daemon.kill()
            daemon.start()
        connect()

        def are_purged():
            time.sleep(2)
            self.plan("carts")
            return ok(self.source, "reconcile", "list", self.file).count("purged") == 20 and self.plan("sessions") == {"surplus": 20}
        time.sleep(62)  # The shortest grace period that these settings allow.
        wait_until("the purge", are_purged)
        self.assertIn("cannot save", self.mirror("carts", "--save", self.workspace.file("none/saved"), code=1))
        self.assertIn("20 removed", self.mirror("carts", "--save", self.workspace.file("saved.jsonl")))
        self.assertEqual(len(self.saved()), 20)
        self.assertIn("20 surplus", self.mirror("sessions", code=6))
        self.apply("--take", "surplus")
        self.mirror("sessions")
        self.assertEqual([list(exported(cli, table)) for cli in (self.source, self.target) for table in ("sessions", "carts")], [["kept"]] * 4)


class DamagedFailback(Plans):
    long = True

    def test_a_failback_keeps_the_keys_of_a_node_that_joined_the_promoted_site_and_was_lost(self):
        self.east = self.workspace.daemon("east", cluster__name="east").start()
        cluster = Cluster(self.workspace, name="west", **QUICK).start()
        self.west = cluster.daemons[0]
        self.source, self.target = cli_of(self.east), cli_of(self.west)
        ok(self.source, "table", "create", "t", "--changes", "1h", "--replicas", "1")
        fill(self.source, "t", ["key-%d" % number for number in range(100)])
        time.sleep(0.5)  # The mirror assumes that very recent writes may still have been in flight.
        self.mirror("t")
        ok(self.target, "table", "promote", "t")
        ok(self.source, "table", "demote", "t")
        self.reverse()
        purges_begin = time.monotonic() + 62  # Before then, the time alone shows that no tombstone has been purged.
        newcomer = cluster.newcomer("n4", cluster__join="manual", **QUICK).start()
        wait_until("n4", lambda: "n4" in json.loads(ok(self.source, "cluster", "status", "--json"))["waiting"])
        change = json.loads(ok(self.source, "cluster", "plan", "--join", "n4", "--leave", "n3", "--json"))
        ok(self.source, "cluster", "commit", change["plan"])
        wait_until("the rebalancing", lambda: not json.loads(ok(self.source, "cluster", "status", "--json"))["plan"], 4 * PATIENCE_S)
        with cluster.store(0) as store:
            state = store.multi_get(MultiGetRequest(table="t", keys=[], options=RequestOptions(follower=True))).mirror
        self.assertTrue(state.has_lost_no_nodes, "a node that leaves in order hands its data over")
        newcomer.kill()
        shutil.rmtree(newcomer.data)
        newcomer.start()
        time.sleep(max(0, purges_begin - time.monotonic()))
        wait_until("the replacement", lambda: self.source("export", "-t", "t").returncode == 0)
        self.assertEqual(list(self.plan("t")), ["missing"])
        self.assertEqual(list(kinds_in(self.mirror("t", code=6))), ["missing"])
        self.apply("--take", "missing")
        self.mirror("t")
        self.assertEqual([len(exported(cli, "t")) for cli in (self.source, self.target)], [100, 100])
