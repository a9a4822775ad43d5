"""Most nodes are lost permanently. The survivors recover, and the removed nodes do no harm when they return."""

import json
import os
import re
import shutil
import sys
import unittest

import seats
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import ROOT, Cli, Workspace, wait_until
from traffic import ALL, lost, value_of

sys.path.insert(0, os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402

KEYS = [b"key-%d" % number for number in range(60)]
SETTINGS = {"partitioner__equal_partitions__partitions": "64", **QUICK}


class Recovering:
    """The steps that an operator takes to recover from a lost majority. The mixed-version cases use them too."""

    def ok(self, cluster, *words, node=0):
        done = Cli(cluster.daemons[node])(*words)
        self.assertEqual(done.returncode, 0, (words, done.stdout, done.stderr))
        return done.stdout.decode()

    def refusal(self, cluster, *words, node=0):
        done = Cli(cluster.daemons[node])(*words)
        self.assertNotEqual(done.returncode, 0, words)
        return done.stderr.decode()

    def fill_table(self, cluster, table):
        with cluster.store(0) as store:
            items = [PutItem(key=key, value=value_of(key), overwrite=True) for key in KEYS]
            wait_until("all writes", lambda: not any(
                item.error_code for item in store.multi_put(MultiPutRequest(table=table, items=items, options=ALL)).items))

    def wait_down(self, cluster, survivors):
        for at in range(survivors):
            for of in range(survivors, len(cluster)):
                wait_until("n%d is down" % (of + 1), lambda: cluster.standing(at, of).state == "down")

    def lose(self, cluster, survivors):
        """Kills all but the first `survivors` nodes, and returns the arguments of the plan that removes them."""
        for number in range(survivors, len(cluster)):
            cluster.kill(number)
        self.wait_down(cluster, survivors)
        return ["cluster", "plan"] + ["--dead=n%d" % (number + 1) for number in range(survivors, len(cluster))]

    def apply(self, cluster, *words):
        """Commits a plan, waits for the rebalancing, and returns the plan's text."""
        plan = self.ok(cluster, *words)
        self.ok(cluster, "cluster", "commit", re.search(r"cluster commit (\w+)", plan).group(1))
        try:
            wait_until("the end of rebalancing", lambda: not json.loads(self.ok(cluster, "cluster", "status", "--json"))["plan"])
        except AssertionError as timeout:
            self.fail("\n".join([str(timeout), self.ok(cluster, "cluster", "status"), cluster.describe()]))
        return plan

    def nothing_lost(self, cluster, keys, table="default", node=0):
        with cluster.store(node) as store:
            self.assertEqual(lost(store, keys, ALL, table), [])


class LostMajority(Recovering, unittest.TestCase):
    def start(self, nodes, **settings):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        return Cluster(workspace, nodes, **SETTINGS, **settings).start()

    def test_two_survivors_of_five_nodes_recover_and_the_removed_nodes_serve_nothing_when_they_return(self):
        cluster = self.start(5)
        self.ok(cluster, "table", "create", "wide", "--replicas", "5")
        cluster.wait_table("wide")
        for table in "default", "wide":
            self.fill_table(cluster, table)
        table = seats.create(cluster, "seats", "--replicas", "5")
        taken = table.put_if(b"seat", b"Ada")
        application = self.enterContext(ashlar.connect(cluster.daemons[4].endpoint, timeout=60)).table("wide")
        self.assertEqual(application.get(KEYS[0]).value, value_of(KEYS[0]))
        plan = self.lose(cluster, 2)
        self.assertIn("--dead n3", self.refusal(cluster, *plan[:3], "--allow", "few-nodes"))
        self.assertIn("--allow no-majority", self.refusal(cluster, *plan))

        shown = self.apply(cluster, *plan, "--allow", "no-majority")
        self.assertRegex(shown, r"without a replica on a remaining node are lost: [\d.]+% of table 'default'\.")
        self.assertIn("latest writes may be lost for 100.0% of table 'seats'", shown)
        self.assertRegex(shown, r"continues from epoch \d+, in which .*seats")
        self.ok(cluster, "remove", KEYS[0].decode(), "--table", "wide")
        self.assertTrue(table.put_if(b"seat", b"Bob", taken.context).stored)

        for number in 2, 3, 4:
            cluster.restart(number)
        for number in 2, 3, 4:
            wait_until("n%d stands aside" % (number + 1), lambda: "force-removed" in cluster.status(number).problem)
            with cluster.store(number) as store, self.assertRaises(StoreError) as refused:
                store.get(GetRequest(table="wide", key=KEYS[0]))
            self.assertEqual(refused.exception.error_code, constants.ERROR_UNAVAILABLE)
        # A client whose first endpoint is a removed node must move on to a surviving one.
        through = Cli(endpoints=",".join(cluster.daemons[number].endpoint for number in (4, 0)))
        self.assertEqual(through("get", KEYS[1].decode(), "--table", "wide").stdout, value_of(KEYS[1]))
        # An application that cached the ring before the loss must also find the surviving nodes.
        self.assertEqual([application.get(key).value for key in KEYS], [None, *map(value_of, KEYS[1:])])
        for node in 0, 1:
            self.nothing_lost(cluster, KEYS[1:], "wide", node)
            with cluster.store(node) as store:
                self.assertFalse(store.get(GetRequest(table="wide", key=KEYS[0], options=ALL)).values)
            self.assertFalse(table.put_if(b"seat", b"Eve", taken.context, at=node).stored)
            self.assertEqual(cluster.status(node).problem, "")

    def test_the_only_survivor_of_three_nodes_recovers_and_the_others_can_rejoin_with_empty_disks(self):
        cluster = self.start(3, cluster__replace_dead_node_after="1s")
        self.fill_table(cluster, "default")
        plan = self.lose(cluster, 1)
        for number in 1, 2:
            shutil.rmtree(cluster.daemons[number].data)
            cluster.restart(number)
        wait_until("the advice", lambda: "--allow no-majority" in Cli(cluster.daemons[0])("status").stdout.decode())

        self.assertIn("every key has a replica on a remaining node", self.apply(cluster, *plan, "--allow", "no-majority"))
        self.nothing_lost(cluster, KEYS)
        self.assertEqual(cluster.terminate(0), 0)
        cluster.restart(0)
        wait_until("two waiting nodes", lambda: len(json.loads(self.ok(cluster, "cluster", "status", "--json"))["waiting"]) == 2)
        self.apply(cluster, "cluster", "plan", "--join", "n2", "--join", "n3")
        cluster.wait_settled()
        self.nothing_lost(cluster, KEYS, node=2)
