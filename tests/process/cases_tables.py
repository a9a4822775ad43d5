"""A cluster with a hundred tables changes under load: a node joins, one leaves, one dies, and no application notices."""

from cases_elastic import ChangingCluster, PatientTraffic
from client import *  # noqa: F403
from harness import UNHURRIED, wait_until
from traffic import ALL, lost

TABLES = 100


class ManyTables(ChangingCluster):
    long = True
    nodes = 4
    settings = UNHURRIED  # These settings keep the default number of partitions.

    def begin(self):
        super().begin()
        with self.cluster.operator(0) as operator:
            for number in range(1, TABLES):
                operator.create_table(admin.CreateTableRequest(name="t%d" % number, replicas=2 if number % 10 == 0 else 3))

    def test_applications_see_no_errors_while_nodes_join_leave_and_die(self):
        # Only three of the tables get traffic.
        traffics = {name: PatientTraffic(self.cluster.stores(0), "load", table=name) for name in ("default", "t1", "t99")}
        for traffic in traffics.values():
            self.addCleanup(traffic.join)
        wait_until("some data", lambda: all(len(traffic.acknowledged) > 100 for traffic in traffics.values()))
        self.add_node("n5")
        self.change("--join", "n5")
        self.wait_moved("n5 has its share")
        self.change("--leave", "n4")
        self.wait_moved("n4 has left")
        self.cluster.kill(2)
        wait_until("n3 is down", lambda: self.cluster.standing(0, 2).state == "down")
        self.change("--dead", "n3")
        self.wait_moved("the others have its share")
        self.assertEqual(self.members(), {"n1", "n2", "n5"})
        wait_until("some hundred reads of each", lambda: all(traffic.reads > 300 for traffic in traffics.values()))
        for name, traffic in traffics.items():
            traffic.join()
            self.assertEqual(traffic.errors, [], name)
            with self.cluster.store(0) as store:
                self.assertEqual(lost(store, traffic.acknowledged, ALL, table=name)[:5], [])
