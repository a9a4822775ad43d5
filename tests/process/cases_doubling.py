"""The number of partitions of a running cluster is doubled: no data moves, no request fails, and the cluster grows afterwards."""

import os
import sys

import seats
from cases_backup import PLUGINS
from cases_elastic import ChangingCluster
from client import *  # noqa: F403
from cluster import QUICK
from harness import ROOT, Cli, wait_until
from rivals import Rivals
from traffic import ALL, Traffic, lost, value_of


class Doubling(ChangingCluster):
    long = True
    nodes = 4
    settings = {"partitioner__equal_partitions__partitions": "32", **QUICK}

    def ownership(self, node=0):
        with self.cluster.operator(node) as operator:
            return operator.ownership(admin.OwnershipRequest()).shares

    def partitions(self, node):
        return sum(share.partitions for share in self.ownership(node))

    def test_doubling_under_load_loses_no_write_and_a_restart_a_join_and_a_restore_still_work(self):
        sys.path.append(os.path.join(ROOT, "clients", "python"))
        import ashlar
        store = ashlar.connect(self.cluster.daemons[0].endpoint, timeout=30)
        self.addCleanup(store.close)
        library = store.table("default")
        seats.create(self.cluster, "seats")
        rivals = Rivals(self, self.cluster.daemons[:3], "seats", count=2)
        traffic = Traffic(self.cluster.stores(0, 1, 2), "doubling")
        self.addCleanup(traffic.join)
        wait_until("some data", lambda: len(traffic.acknowledged) > 300)
        rivals.wait_served("at first")
        library.put(b"before", b"tea")
        newcomer = self.add_node("n5")
        self.assertIn("--partitions 256", " ".join(self.planned("--join", "n5")["warnings"]))
        held = {share.name: share.held_ppm for share in self.ownership()}

        self.assertIn(b"partitions: 32 now, 64 afterwards\nmoves no data", self.told("cluster", "plan", "--partitions", "64").stdout)
        for partitions in 64, 256:
            planned = self.change("--partitions", str(partitions))
            self.assertEqual((planned["partitions_then"], sum(node["receives_ppm"] for node in planned["nodes"])), (partitions, 0))
            wait_until("the new ring on all nodes", lambda: all(self.partitions(node) == partitions for node in range(4)))
            self.wait_moved("the end of the doubling")
        self.assertEqual({share.name: share.held_ppm for share in self.ownership()}, held)
        written = len(traffic.acknowledged)
        wait_until("more data", lambda: len(traffic.acknowledged) > written + 100)
        traffic.join()
        self.assertEqual(traffic.errors, [])
        rivals.wait_served("after the doubling")
        rivals.judge()
        for key in traffic.acknowledged[:100]:
            self.assertEqual(library.get(key).value, value_of(key))

        # The configuration files of all nodes, including n5, still say 32 partitions, which must not matter.
        self.assertEqual(self.cluster.terminate(3), 0)
        self.cluster.restart(3)
        self.cluster.wait_settled()
        self.assertEqual(self.partitions(3), 256)
        self.assertNotIn("these settings specify", self.cluster.daemons[3].log())
        planned = self.change("--join", "n5")
        self.assertLessEqual(planned["moved_over_least_milli"], 1200)
        self.assertLessEqual(sum(node["receives_ppm"] for node in planned["nodes"]), 1.2 * 3_000_000 / 5)
        self.assertEqual(planned["warnings"], [])
        self.wait_moved("n5 has its data")
        self.cluster.daemons.append(newcomer)
        self.assertEqual(self.partitions(4), 256)
        with self.cluster.store(4) as fifth:
            self.assertEqual(lost(fifth, traffic.acknowledged, ALL), [])
        cli = Cli(self.cluster.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in self.cluster.daemons))
        wait_until("equal replicas", lambda: cli("verify").returncode == 0)

        place = self.workspace.file("backups")
        self.assertEqual(cli("backup", "create", "--to", place, **PLUGINS).returncode, 0)
        other = self.workspace.daemon().start()
        restored = Cli(other)("backup", "restore", "--from", place, **PLUGINS)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        with Store(other.client_port) as alone:
            self.assertEqual(lost(alone, traffic.acknowledged, ALL), [])


class Refusals(ChangingCluster):
    nodes = 1

    def test_invalid_partition_counts_and_combinations_of_options_are_refused(self):
        for words, reason in (("256",), "already has 256"), (("128",), "cannot be reduced"), (("600",), "such as 1024"), \
                             (("0",), "--partitions"), (("131072",), "65"), (("many",), "--partitions"), \
                             (("512", "--capacity", "n1=2"), "cannot be combined"), (("512", "balance"), "cannot be combined"):
            self.assertIn(reason, self.refusal("cluster", "plan", "--partitions", *words))
        with self.cluster.operator(0) as operator:
            for request in {"partitions": -1}, {"partitions": 1 << 30}, {"partitions": 512, "balance": True}:
                with self.assertRaisesRegex(Exception, "partitions"):
                    operator.change_ring(admin.ChangeRingRequest(action="plan", **request))

    def test_doubling_is_refused_unless_the_partitioner_is_equal_partitions(self):
        for partitioner in "hash_ring", "ordered":
            daemon = self.workspace.daemon(partitioner, partitioner__use=partitioner).start()
            self.assertIn(b"equal_partitions", Cli(daemon)("cluster", "plan", "--partitions", "4096").stderr)
