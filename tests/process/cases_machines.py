"""Whole machines fail, join, leave and are replaced. The cluster has three machines with two nodes each, and a fourth is ready to join."""

import json
import subprocess
import unittest
import urllib.request

from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import ASHLAR, PATIENCE_S, Cli, Workspace, wait_until
from traffic import ALL, level, lost, make_sure, value_of

TWO_OWNERS = level(constants.LEVEL_QUORUM, strict=True)
KEYS = [b"key %d" % number for number in range(120)]


class OnMachines(Cluster):
    def lay_out(self, words):
        return super().lay_out([*words, "--machines", "3", "--waiting", "2"])


class Machines(unittest.TestCase):
    dcs = 1

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = OnMachines(self.workspace, 6, partitioner__equal_partitions__partitions="64", **QUICK)
        self.start(*range(6))
        self.ashlar = Cli(self.cluster.daemons[0])
        self.ashlar.environment["ASHLAR_TIMEOUT"] = "30s"
        wait_until("a first ring", lambda: all(status.epoch > 0 for status in self.cluster.statuses()))
        with self.cluster.store(0) as store:
            for key in KEYS:
                make_sure(store.put, PutRequest(table="default", key=key, value=value_of(key), options=ALL))

    def start(self, *numbers):
        for daemon in [self.cluster.daemons[number].launch() for number in numbers]:
            daemon.wait_ready()

    def said(self, *words):
        done = self.ashlar(*words)
        return (done.stdout + done.stderr).decode()

    def wait_said(self, text, *words):
        wait_until("%s to say: %s" % (" ".join(words), text), lambda: text in self.said(*words))

    def machines(self):
        return sorted(node.machine for node in self.cluster.status(0).nodes if node.member)

    def change(self, *words):
        code, plan = self.ashlar.json("cluster", "plan", *words)
        self.assertEqual(code, 0, plan)
        self.assertEqual(self.ashlar("cluster", "commit", plan["plan"]).returncode, 0)
        self.wait_said("no rebalancing in progress", "cluster", "status")
        return plan

    def all_keys_are_read(self, options):
        with self.cluster.store(0) as store:
            self.assertEqual(lost(store, KEYS, options), [])

    def test_all_nodes_of_a_machine_join_or_leave_in_one_plan(self):
        self.assertIn("its 3 replicas on only 2 machines (currently 3)", self.said("cluster", "plan", "--leave", "machine:m3"))
        self.assertIn("the cluster has no machine named m9", self.said("cluster", "plan", "--leave", "machine:m9"))
        self.assertIn("n5 is up", self.said("cluster", "plan", "--dead", "machine:m3"))
        self.assertIn("would be in both", self.said("cluster", "plan", "--rack", "n5=elsewhere"))
        self.start(6)
        self.wait_said("configured to run 2 nodes, but only 1", "cluster", "plan", "--join", "machine:m4")
        self.start(7)
        self.wait_said("machine:m4 is waiting to join", "cluster", "status")
        self.assertIn("any 1 node, any 1 machine, no rack afterwards", self.said("cluster", "plan", "--join", "machine:m4"))
        plan = self.change("--join", "machine:m4")
        self.assertEqual([node["name"] for node in plan["nodes"] if node["machine"] == "m4"], ["n7", "n8"])
        self.change("--leave", "machine:m2")
        self.assertEqual(self.machines(), ["m1", "m1", "m3", "m3", "m4", "m4"])
        for number in 2, 3, 6, 7:
            self.cluster.kill(number)
        self.all_keys_are_read(TWO_OWNERS)

    def test_losing_a_machine_costs_each_key_only_one_replica_and_autoscale_replaces_the_machine(self):
        self.wait_said("3 machines", "cluster", "advice")
        for number in 4, 5:
            self.cluster.kill(number)
        self.all_keys_are_read(TWO_OWNERS)
        # Restart n1, so that it has never heard from the two dead nodes. It must still know their machine from the ring.
        self.cluster.terminate(0)
        self.start(0)
        self.wait_said("machine m3 is down (n5, n6)", "status")
        self.assertRegex(self.said("status"), r"RACK +MACHINE +LAST SEEN")
        self.wait_said("ashlar cluster plan --dead machine:m3", "cluster", "advice")
        with urllib.request.urlopen("http://127.0.0.1:%d/api/v1/ring" % self.cluster.daemons[0].http_port, timeout=PATIENCE_S) as page:
            ring = json.load(page)
        self.assertEqual([row[ring["columns"].index("machine")] for row in ring["rows"]], self.machines())

        self.start(6, 7)
        with subprocess.Popen([ASHLAR, "cluster", "autoscale", "--most", "3", "--replace-dead-after", "1s", "--every", "1"],
                              stdout=subprocess.DEVNULL, env=self.ashlar.environment) as autoscale:
            try:
                wait_until("m4 in the place of m3", lambda: self.machines() == ["m1", "m1", "m2", "m2", "m4", "m4"])
            finally:
                autoscale.terminate()
        self.wait_said("no rebalancing in progress", "cluster", "status")
        self.all_keys_are_read(level(constants.LEVEL_ALL, strict=True))
