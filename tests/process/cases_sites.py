"""Operating two data centres: slips in `table alter --replicas`, warnings in plans, and the health of a site that is cut off."""

import os
import sys
import unittest

from client import *  # noqa: F403
from cluster import QUICK, Cluster, WholeCluster
from harness import ROOT, Cli, Workspace, wait_until
from monitoring import ask, metrics
from network import Network, inside

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402

SETTINGS = {"partitioner__equal_partitions__partitions": 16, **QUICK}
LOCAL = "--read", "local_quorum", "--write", "local_quorum"


def wait_down(cluster, at, numbers):
    wait_until("nodes to be down", lambda: all(cluster.standing(at, number).state == "down" for number in numbers))


class ReplicasOfTwoSites(WholeCluster):
    dcs = 2
    settings = SETTINGS

    def setUp(self):
        super().setUp()
        self.first, self.second = Cli(self.cluster.daemons[0]), Cli(self.cluster.daemons[3])

    def run_ok(self, *words):
        code, document = self.first.json(*words)
        self.assertEqual(code, 0, document)
        return document

    def create(self, table, *settings):
        self.run_ok("table", "create", table, "--replicas", "dc1=3,dc2=2", *settings)
        self.cluster.wait_table(table)
        self.assertEqual(self.first("put", "-t", table, "order", "tea").returncode, 0)

    def wait_moved(self):
        wait_until("rebalancing to finish", lambda: self.run_ok("cluster", "status")["plan"] == "")
        self.cluster.wait_settled()

    def test_a_misspelt_or_omitted_data_centre_deletes_no_copies(self):
        self.create("local", *LOCAL)
        self.create("global")
        for table in "local", "global":
            for slip in "dc1=3,DC2=3", "dc1=3", "dc2=3", "DC1=3,DC2=3", "DC1=3,dc2=1", "dc1=3,DC2=0", "dc1=0,dc2=0", "dc1=0,dc2=0,dc3=3":
                for cli, more in (self.first, []), (self.second, ["--force"]):
                    with self.subTest(table=table, slip=slip, more=more):
                        self.assertEqual(cli("table", "alter", table, "--replicas", slip, *more).returncode, 1)
            with self.cluster.operator(0) as operator, self.assertRaises(StoreError) as refused:
                operator.alter_table(admin.CreateTableRequest(name=table, per_datacentre=[admin.ReplicationEntry("dc1", 3)]))
            self.assertEqual(refused.exception.error_code, constants.ERROR_INVALID_REQUEST)
            self.assertIn("dc2=0", refused.exception.detail)
            self.assertEqual(self.run_ok("table", "describe", table)["per_datacentre"], {"dc1": 3, "dc2": 2})
            self.assertEqual([cli("get", "-t", table, "order").stdout for cli in (self.first, self.second)], [b"tea"] * 2)
        self.assertEqual(self.first("table", "create", "misspelt", "--replicas", "dc1=3,DC2=3").returncode, 1)

    def test_a_count_of_zero_removes_the_copies_and_is_not_stored(self):
        self.create("leaving")
        done = self.second("table", "alter", "leaving", "--replicas", "dc1=3,dc2=0")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(b"5 (dc1=3, dc2=2) before, 3 (dc1=3, dc2=0) after", done.stderr)
        self.wait_moved()
        self.assertEqual(self.run_ok("table", "describe", "leaving")["per_datacentre"], {"dc1": 3})
        self.assertEqual(self.second("get", "-t", "leaving", "order").stdout, b"tea")

    def test_a_change_that_stops_the_clients_of_a_site_needs_force_at_any_node(self):
        self.create("carts", *LOCAL)
        for cli in self.first, self.second:
            self.assertIn(b"--force", cli("table", "alter", "carts", "--replicas", "dc1=3,dc2=0").stderr)
        self.run_ok("table", "alter", "carts", "--replicas", "dc1=3,dc2=0", "--force")
        self.wait_moved()
        self.assertEqual(self.second("table", "alter", "carts", "--ttl", "1d").returncode, 0)

    def test_a_data_centre_can_be_listed_before_its_nodes_join(self):
        self.create("early")
        notes = self.run_ok("table", "alter", "early", "--replicas", "dc1=3,dc2=2,dc3=3")["notes"]
        self.assertIn("'dc3' has no nodes", notes[-1])
        self.wait_moved()
        self.run_ok("table", "alter", "early", "--replicas", "dc1=3,dc2=2")
        self.wait_moved()

    def test_a_plan_warns_of_a_new_data_centre_and_of_a_node_that_is_down(self):
        def warnings(*words):
            found = self.run_ok("cluster", "plan", *words, "--allow", "few-nodes", "--allow", "fewer-racks")["warnings"]
            text = self.first("cluster", "plan", *words, "--allow", "few-nodes", "--allow", "fewer-racks").stdout.decode()
            for one in found:
                self.assertIn("warning: " + one, text)
            return "\n".join(found)

        self.assertIn("creates the data centre 'DC2'", warnings("--datacentre", "n6=DC2"))
        self.assertNotRegex(warnings("--leave", "n6"), "creates|will wait")
        self.cluster.kill(1)
        wait_down(self.cluster, 0, [1])
        self.assertIn("will wait for n2,", warnings("--leave", "n6"))
        self.assertNotIn("will wait", warnings("--dead", "n2"))


class SiteThatIsCutOff(unittest.TestCase):
    def test_a_site_with_local_levels_is_ready_while_half_of_its_own_nodes_are_up(self):
        network = Network(6)
        self.addCleanup(network.close)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 3, "sites", 2, network, **SETTINGS).start()
        first = cluster.daemons[0]

        def ready():
            with inside(first.namespace):
                return [ask(first.http_port, path, host=first.host)[0] for path in ("/ready", "/caught-up")]

        with inside(first.namespace):
            self.assertEqual(Cli(first)("table", "create", "carts", *LOCAL).returncode, 0)
        cluster.wait_table("carts")
        wait_until("it to have caught up", lambda: ready() == [200, 200])
        network.part((0, 1, 2), (3, 4, 5))
        cluster.kill(2)
        wait_down(cluster, 0, (2, 3, 4, 5))
        with inside(first.namespace):
            # The unused table `default` needs both sites.
            self.assertEqual(metrics(first)["ashlar_refused_tables", ""], 1)
            self.assertEqual(metrics(first)["ashlar_ready", ""], 1)
            with ashlar.connect(first.endpoint, timeout=30) as store:
                self.assertFalse(store.create_table("carts", admin=first.admin_endpoint))
                store.table("carts", values="text", merge="latest")["ann"] = "tea"
        self.assertEqual(ready(), [200, 200])

        cluster.restart(2)
        with cluster.store(2) as store:
            wait_until("the restarted node to serve", lambda: cluster.standing(2, 0).state == "alive")
            self.assertEqual(store.get(GetRequest(table="carts", key=b"ann")).values[0].value, b"tea")

        cluster.kill(1)
        cluster.kill(2)
        wait_until("the last node of the site to give up", lambda: ready() == [503, 503])


class DegradedStatus(unittest.TestCase):
    def test_the_status_agrees_with_requests_while_two_of_four_nodes_are_down(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 4, **SETTINGS).start()
        cli = Cli(cluster.daemons[0])
        self.assertEqual(cli("table", "create", "strict", "--owners-only").returncode, 0)
        cluster.wait_table("strict")
        cluster.kill(2)
        cluster.kill(3)
        wait_down(cluster, 0, (2, 3))

        def refused_reads(table):
            with cluster.store(0) as store:
                items = store.multi_get(MultiGetRequest(table=table, keys=[b"%d" % number for number in range(100)])).items
            return sum(item.status != constants.STATUS_OK for item in items)

        self.assertEqual(refused_reads("default"), 0)
        self.assertNotEqual(refused_reads("strict"), 0)
        self.assertNotEqual(cli("scan").returncode, 0)
        code, status = cli.json("status")
        self.assertEqual((code, status["health"]), (1, "refusing"))
        self.assertRegex(status["verdict"], "^requests to strict are failing .*; reads of some keys of default are degraded")
        found = metrics(cluster.daemons[0])
        self.assertEqual([found[name, ""] for name in ("ashlar_refused_tables", "ashlar_degraded_tables")], [1, 1])
        self.assertNotEqual(cli("node", "safe-to-stop", "n2", "--ignore-table", "strict").returncode, 0)


if __name__ == "__main__":
    unittest.main()
