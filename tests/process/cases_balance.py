"""`ashlar cluster plan balance` moves load off busy nodes without errors, and reports hot keys that rebalancing cannot help."""

import json
import os
import subprocess
import threading
import unittest

from cases_elastic import PatientTraffic
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, Workspace, clean_environment, command_again, command_of, wait_until


class Balance(unittest.TestCase):
    def cluster(self, nodes, **settings):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        self.nodes = Cluster(workspace, nodes, **{"partitioner__equal_partitions__partitions": "256", **QUICK, **settings})
        self.nodes.start()

    def told(self, *words):
        return command_again(lambda: subprocess.run(
            [command_of(BUILD), "--admin", "127.0.0.1:%d" % self.nodes.daemons[0].admin_port, *words],
            capture_output=True, timeout=PATIENCE_S, env=clean_environment(), check=False))

    def ashlar(self, *words, code=0):
        told = self.told(*words)
        self.assertEqual(told.returncode, code, told.stderr.decode() + told.stdout.decode())
        return told.stdout.decode() if code == 0 else told.stderr.decode()

    def planned(self):
        return json.loads(self.ashlar("--json", "cluster", "plan", "balance"))

    def keys_without(self, name, count):
        """Returns `count` keys of which the node `name` is not a replica."""
        found = []
        with self.nodes.operator(0) as operator:
            for number in range(100 * count):
                key = b"busy %d" % number
                explained = operator.explain_key(admin.ExplainKeyRequest(table="default", key=key))
                if name not in {replica.name for replica in explained.replicas if replica.owner}:
                    found.append(key)
                if len(found) == count:
                    return found
        raise AssertionError("%s owns everything" % name)

    def test_a_balance_plan_moves_load_to_an_idle_node_and_then_needs_no_further_moves(self):
        self.cluster(4)
        keys = self.keys_without("n4", 60)

        class Skewed(PatientTraffic):
            def run(self, number, opened):
                with opened() as store:
                    while not self.stop.is_set():
                        for key in keys:
                            self.write(store, key, [])
                            self.read(store, key)

        traffic = Skewed(self.nodes.stores(0, 1, 2), "skewed", options=None)
        self.addCleanup(traffic.join)
        wait_until("each key to count", lambda: len(traffic.acknowledged) > 30 * len(keys))

        def plan_that_helps():
            planned = self.planned()
            return planned["plan"] and planned
        planned = wait_until("a plan that helps", plan_that_helps)
        idle = next(node for node in planned["nodes"] if node["name"] == "n4")
        self.assertLess(idle["load_now_ppm"], 50_000)
        self.assertGreater(idle["load_then_ppm"], 200_000)
        self.assertGreater(planned["load_busiest_now_milli"], 1250)
        self.assertLess(planned["load_busiest_then_milli"], 1100)
        self.ashlar("cluster", "commit", planned["plan"])
        wait_until("nothing moves", lambda: "no rebalancing in progress" in self.ashlar("cluster", "status"), 4 * PATIENCE_S)
        # The request counts from before the move decay by half every minute, so this can take a while.
        wait_until("it has helped", lambda: "its fair share of requests" in self.planned()["no_gain"], 4 * PATIENCE_S)
        wait_until("words for it", lambda: "rebalancing would not help" in self.ashlar("cluster", "plan", "balance"))
        traffic.join()
        self.assertEqual(traffic.errors, [])

    def test_plans_for_the_ordered_partitioner_use_the_amount_of_stored_data(self):
        self.cluster(4, partitioner__use="ordered")
        with self.nodes.store(0) as store:
            for first in range(0, 20_000, 500):
                items = [PutItem(key=b"user %05d" % number, value=os.urandom(1000)) for number in range(first, first + 500)]
                wait_until("the writes", lambda items=items: not any(  # noqa: B023
                    item.error_code for item in store.multi_put(MultiPutRequest(table="default", items=items)).items))

        def shares():
            planned = json.loads(self.ashlar("--json", "cluster", "plan", "--capacity", "n1=2"))
            return sorted(round(node["held_now_ppm"] / 1_000_000, 1) for node in planned["nodes"])
        # `ashlar verify` also updates the nodes' key counts, which the plan uses. It is retried because the last writes may not
        # have reached every replica yet.
        wait_until("equal replicas", lambda: self.told("verify").returncode == 0)
        # All keys have the same prefix, so three nodes store all of them and the fourth stores none.
        wait_until("the nodes to know it", lambda: shares() == [0, 1, 1, 1])

    def test_a_hot_key_is_named_in_the_status_and_in_the_plan(self):
        self.cluster(1)
        self.assertIn("two separate plans", self.ashlar("cluster", "plan", "balance", "--leave", "n1", code=2))
        self.assertIn("rebalancing would not help", self.ashlar("cluster", "plan", "balance"))
        stop = threading.Event()

        def hammer():
            with self.nodes.store(0) as store:
                while not stop.is_set():
                    store.get(GetRequest(table="default", key=b"cart\n7"))

        thread = threading.Thread(target=hammer)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)
        wait_until("its name", lambda: r"'cart\n7' in table default receives 100%" in self.ashlar("cluster", "status"))
        wait_until("its name in a plan", lambda: [(key["key"], key["nodes"]) for key in self.planned()["hot_keys"]] ==
                   [("cart\n7", ["n1"])])
