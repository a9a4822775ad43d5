"""Nodes join and leave under load. Applications see no errors and no wrong reads, and no acknowledged write is lost."""

import contextlib
import json
import os
import shutil
import subprocess
import time
import unittest
import uuid

from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, SANITIZER, Workspace, clean_environment, command_again, command_of, daemon_of, wait_until
from traffic import ALL, Traffic, level, lost, missing, value_of

# The errors after which docs/client_author.md tells a client to retry. A retried write keeps its request_id.
TRANSIENT_ERRORS = (constants.ERROR_UNAVAILABLE, constants.ERROR_TIMED_OUT, constants.ERROR_OVERLOADED, constants.ERROR_CLOSED)


class PatientTraffic(Traffic):
    """Traffic from a client that retries as docs/client_author.md prescribes. It records only the errors that an application
    would see."""

    patience_s = 30  # A killed node may need this long to restart.

    def write(self, store, key, own):
        options = RequestOptions(consistency=self.options.consistency, request_id=uuid.uuid4().bytes)
        if self.retry("put", lambda: store.put(PutRequest(table=self.table, key=key, value=value_of(key), options=options))):
            own.append(key)
            self.acknowledged.append(key)

    def read(self, store, key):
        found = self.retry("get", lambda: store.get(GetRequest(table=self.table, key=key, options=self.options)))
        if not found:
            return
        self.reads += 1
        values = {version.value for version in found.values}
        if values != {value_of(key)}:
            self.note("get: %r gave %r" % (key, values))

    def retry(self, what, call):
        """Calls `call`, retries transient errors, and returns the response. Any other error is recorded, and None is returned."""
        end = time.monotonic() + self.patience_s
        while True:
            try:
                return call()
            except StoreError as refusal:
                if refusal.error_code not in TRANSIENT_ERRORS or time.monotonic() > end:
                    self.note("%s: error %d, %s" % (what, refusal.error_code, refusal.detail))
                    return None
            time.sleep(0.05)


class ChangingCluster(unittest.TestCase):
    nodes = 3
    settings = {"partitioner__equal_partitions__partitions": "256", **QUICK}

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = Cluster(self.workspace, self.nodes, **self.settings)
        self.begin()

    def begin(self):
        self.cluster.start()

    def ashlar(self, *words, node=0):
        """Runs the CLI and returns its JSON output. The test fails if the command does."""
        told = self.told("--json", *words, node=node)
        self.assertEqual(told.returncode, 0, told.stderr.decode() + told.stdout.decode())
        return json.loads(told.stdout)

    def told(self, *words, node=0):
        return command_again(lambda: subprocess.run(
            [command_of(BUILD), "--admin", "127.0.0.1:%d" % self.cluster.daemons[node].admin_port, *words],
            capture_output=True, timeout=PATIENCE_S, env=clean_environment(), check=False))

    def refusal(self, *words):
        told = self.told(*words)
        self.assertNotEqual(told.returncode, 0)
        return told.stderr.decode()

    def planned(self, *words):
        return self.ashlar("cluster", "plan", *words)

    def change(self, *words):
        planned = self.planned(*words)
        self.ashlar("cluster", "commit", planned["plan"])
        return planned

    @contextlib.contextmanager
    def cancelled(self, silent, *words):
        """Begins a ring change and cancels it at the end of the block. The node `silent` is paused so that rebalancing cannot
        finish first."""
        planned = self.planned(*words)
        self.cluster.pause(silent)
        try:
            self.ashlar("cluster", "commit", planned["plan"])
            yield planned
            self.ashlar("cluster", "cancel")
        finally:
            self.cluster.resume(silent)
        self.wait_moved("all is as it was")

    def still_moves(self):
        return self.ashlar("cluster", "status")["plan"] != ""

    def members(self, node=0):
        with self.cluster.operator(node) as operator:
            return {share.name for share in operator.ownership(admin.OwnershipRequest()).shares}

    def add_node(self, name, **more):
        newcomer = self.cluster.newcomer(name, cluster__join="manual", node__rack=name, **self.settings, **more).start()
        wait_until("%s waits" % name, lambda: name in self.ashlar("cluster", "status")["waiting"])
        return newcomer

    def wait_moved(self, what):
        wait_until(what, lambda: not self.still_moves(), 4 * PATIENCE_S)


class Elastic(ChangingCluster):
    long = True

    def test_growing_to_six_nodes_and_shrinking_back_loses_no_write_while_nodes_are_killed(self):
        traffic = PatientTraffic(self.cluster.stores(0, 0, 1), "grow")
        self.addCleanup(traffic.join)
        wait_until("some data", lambda: len(traffic.acknowledged) > 500)
        added = [self.add_node(name) for name in ("n4", "n5", "n6")]
        planned = self.change("--join", "n4", "--join", "n5", "--join", "n6")
        self.assertLessEqual(planned["moved_over_least_milli"], 1100)
        # Kill and restart a joining node and n3, which streams data to it. If n3 has the lowest ID, it also coordinates the ring change. n1
        # and n2 serve the traffic and stay up.
        added[0].kill()
        added[0].start()
        with self.cluster.operator(0) as operator:
            ids = {node.name: node.node for node in operator.status(admin.StatusRequest()).nodes}
        driver = min(range(3), key=lambda number: ids["n%d" % (number + 1)])
        victims = {2, driver} - {0, 1} or {2}
        for victim in victims:
            self.cluster.kill(victim)
            self.cluster.restart(victim)
        self.wait_moved("six nodes share the data")
        self.assertEqual(self.members(), {"n1", "n2", "n3", "n4", "n5", "n6"})
        grown = len(traffic.acknowledged)
        self.change("--leave", "n4", "--leave", "n5", "--leave", "n6")
        added[1].kill()
        added[1].start()
        self.wait_moved("three nodes have it all again")
        self.assertEqual(self.members(), {"n1", "n2", "n3"})
        wait_until("more writes", lambda: len(traffic.acknowledged) > grown)
        traffic.join()
        self.assertEqual(traffic.errors, [])
        for node in added:
            node.terminate()
        with self.cluster.store(1) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL), [])

    def test_a_refused_plan_says_what_to_do_instead(self):
        self.assertIn("--allow few-nodes", self.refusal("cluster", "plan", "--leave", "n3"))
        self.assertIn("cluster.join", self.refusal("cluster", "plan", "--join", "n9"))
        self.assertIn("is up", self.refusal("cluster", "plan", "--dead", "n2"))
        self.assertIn("Run `ashlar cluster plan` again", self.refusal("cluster", "commit", "beef"))

    @unittest.skipIf(SANITIZER != "none", "its parts are in the first case")
    def test_a_node_whose_join_was_cancelled_can_join_after_its_data_is_removed(self):
        newcomer = self.add_node("n4")
        with self.cancelled(2, "--join", "n4"), Operator(newcomer.admin_port) as operator:
            wait_until("it is a member", lambda: operator.status(admin.StatusRequest()).epoch)
        # The plan is refused only after n1 has learnt through gossip that n4 was once a member.
        wait_until("n1 has heard of it", lambda: self.told("cluster", "plan", "--join", "n4").returncode != 0)
        self.assertIn("move the contents of its data_directory away", self.refusal("cluster", "plan", "--join", "n4"))
        newcomer.terminate()
        shutil.rmtree(newcomer.data)
        newcomer.start()
        wait_until("n4 waits", lambda: "n4" in self.ashlar("cluster", "status")["waiting"])
        self.change("--join", "n4")
        self.wait_moved("four nodes share the data")
        self.assertEqual(self.members(), {"n1", "n2", "n3", "n4"})

    @unittest.skipIf(SANITIZER != "none", "a calculation, which unit tests make too")
    def test_a_simulation_can_add_hypothetical_nodes_but_yields_no_plan_to_commit(self):
        seen = self.ashlar("cluster", "simulate", "--today", "--join", "3")
        self.assertEqual(seen["plan"], "")
        self.assertEqual([node["name"] for node in seen["nodes"]], ["n1", "n2", "n3", "new1", "new2", "new3"])
        self.assertEqual(seen["survives_after"], {"nodes": 1, "racks": 1})
        self.assertIn("at most 2 of the 3 nodes can be removed", self.refusal("cluster", "simulate", "--today", "--leave", "3"))

    def test_every_node_reports_the_dead_node_that_blocks_rebalancing_until_it_is_removed(self):
        leaving = self.add_node("n4")
        self.change("--join", "n4")
        self.wait_moved("four nodes share the data")
        planned = self.planned("--leave", "n4")
        leaving.kill()  # Kill it before the commit, or rebalancing might finish first.
        self.ashlar("cluster", "commit", planned["plan"])
        for node in range(3):
            wait_until("the reason", lambda: self.ashlar("cluster", "status", node=node)["waits_for"] == "n4 is down")
            wait_until("a warning: one of four is down", lambda: self.ashlar("status", node=node)["health"] == "warning")
        self.add_node("n5")
        self.assertIn("--dead n4 --join n5", self.refusal("cluster", "plan", "--replace", "n4=n5"))
        self.change("--dead", "n4")
        self.wait_moved("three nodes have it all again")
        self.assertEqual(self.members(), {"n1", "n2", "n3"})

    def test_a_node_waiting_to_join_forms_no_cluster_and_reports_the_command_that_adds_it(self):
        waiting = self.add_node("n4")
        with Operator(waiting.admin_port) as operator:
            wait_until("what it waits for", lambda: "cluster plan --join n4" in operator.status(admin.StatusRequest()).problem)
            self.assertEqual(operator.status(admin.StatusRequest()).epoch, 0)
        self.assertEqual(os.path.exists(waiting.data), True)


@unittest.skipIf(SANITIZER != "none", "it takes the same ways as Elastic")
class AutomaticJoin(ChangingCluster):
    def test_a_node_configured_to_join_automatically_needs_no_operator(self):
        newcomer = self.cluster.newcomer("n4", cluster__join="auto", node__rack="r4", **self.settings).start()
        wait_until("n4 is a member", lambda: "n4" in self.members())
        self.wait_moved("it has its share")
        with Operator(newcomer.admin_port) as operator:
            self.assertIn("n4", {share.name for share in operator.ownership(admin.OwnershipRequest()).shares})

    def test_automatic_joining_without_tls_is_allowed_only_on_loopback(self):
        told = subprocess.run([daemon_of(BUILD), "--check-config", "/dev/null", "--set", "cluster.join=auto", "--set", "cluster.seeds=10.0.0.1:7314",
                               "--set", "listen.peers=10.0.0.2:7313", "--set", "listen.background=10.0.0.2:7314",
                               "--set", "listen.insecure_without_tls=yes-i-know"], capture_output=True, timeout=PATIENCE_S, env=clean_environment(), check=False)
        self.assertEqual(told.returncode, 2, told.stdout)
        self.assertIn(b"cluster.join", told.stderr)


@unittest.skipIf(SANITIZER != "none", "it takes the same ways as Elastic")
class Datacentres(ChangingCluster):
    settings = {"replicator__use": "datacentre_aware", **ChangingCluster.settings}

    def test_a_data_centre_is_added_and_removed_under_load_without_losing_a_write(self):
        traffic = PatientTraffic(self.cluster.stores(0, 1), "centres", options=level(constants.LEVEL_LOCAL_QUORUM))
        self.addCleanup(traffic.join)
        added = [self.add_node(name, node__datacentre="west") for name in ("w1", "w2")]
        self.change("--join", "w1", "--join", "w2")
        self.wait_moved("the new data centre has a copy of everything")
        written = list(traffic.acknowledged)
        with Store(added[0].client_port) as store:
            # The last writes may not have reached the new data centre yet, because they needed only a quorum in the old one.
            wait_until("it has every write", lambda: missing(store, written, level(constants.LEVEL_LOCAL_QUORUM)) == [])
        self.assertIn("west", self.refusal("cluster", "plan", "--leave", "w1", "--leave", "w2"))
        self.change("--leave", "w1", "--leave", "w2", "--allow", "empty-datacentre")
        self.wait_moved("it is given up")
        traffic.join()
        self.assertEqual(traffic.errors, [])
        self.assertEqual(self.members(), {"n1", "n2", "n3"})
        with self.cluster.store(0) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL), [])


@unittest.skipIf(SANITIZER != "none", "it takes the same ways as Elastic")
class SingleNodeGrowth(ChangingCluster):
    """Tests that a single-node cluster can grow."""

    nodes = 1

    def begin(self):
        alone = self.cluster.daemons[0]
        # A node opens its peer ports only if it has seeds.
        place = self.cluster.layout["nodes"][0]
        for setting in ("cluster.seeds=" + place["background"], "listen.background=" + place["background"], "listen.peers=" + place["peers"]):
            alone.command = [*alone.command, "--set", setting]
        self.cluster.start()

    def test_a_single_node_grows_to_three_under_load_without_losing_a_write(self):
        traffic = PatientTraffic(self.cluster.stores(0), "alone", options=level(constants.LEVEL_QUORUM))
        self.addCleanup(traffic.join)
        for name in ("n4", "n5"):
            self.add_node(name)
        self.change("--join", "n4", "--join", "n5")
        self.wait_moved("three nodes hold it all")
        self.assertEqual(self.members(), {"n1", "n4", "n5"})
        traffic.join()
        self.assertEqual(traffic.errors, [])
        with self.cluster.store(0) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL), [])


if __name__ == "__main__":
    unittest.main()


class SimulatedClusters(unittest.TestCase):
    """Tests `ashlar cluster simulate` with hypothetical clusters."""

    def simulate(self, *words, code=0):
        told = subprocess.run([command_of(BUILD), "--json", "cluster", "simulate", *words],
                              capture_output=True, timeout=PATIENCE_S, env=clean_environment(), check=False)
        self.assertEqual(told.returncode, code, told.stderr.decode() + told.stdout.decode())
        return json.loads(told.stdout) if code == 0 else told.stderr.decode()

    def test_the_simulated_loss_of_a_rack_in_one_of_three_data_centres_fails_no_requests(self):
        found = self.simulate("--nodes", "300", "--dcs", "3", "--racks", "8", "--lose", "rack")
        self.assertGreaterEqual(found["partitions"], 300 * 32)
        self.assertEqual((found["reads_refused_ppm"], found["writes_refused_ppm"]), (0, 0))
        self.assertGreaterEqual(found["survives_racks"], 1)
        self.assertLess(found["busiest_over_mean_milli"], 1200)

    def test_a_simulated_failure_reports_the_fraction_of_keys_that_it_affects(self):
        one_rack = self.simulate("--nodes", "4", "--lose", "rack")
        self.assertEqual(one_rack["writes_refused_ppm"], 1_000_000)
        none = self.simulate("--nodes", "4", "--lose", "node")
        self.assertEqual(none["writes_refused_ppm"], 0)
        some = self.simulate("--nodes", "4", "--lose", "node", "--level", "all")
        self.assertAlmostEqual(some["writes_refused_ppm"] / 1e6, 3 / 4, delta=0.02)

    def test_doubling_the_nodes_moves_about_half_of_the_data(self):
        found = self.simulate("--nodes", "30", "--join", "30")
        self.assertAlmostEqual(found["moved_ppm"] / 1e6, 1 / 2, delta=0.02)
        self.assertLessEqual(found["moved_over_least_milli"], 1100)

    def test_removing_every_node_is_refused(self):
        self.assertIn("at most 2 of the 3 nodes can be removed", self.simulate("--nodes", "3", "--leave", "3", code=1))
