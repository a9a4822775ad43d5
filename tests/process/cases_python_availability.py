"""The Python library while replicas are down: its writes, degraded reads, CRDTs, sessions and caches."""

import importlib.util
import os
import sys
import time
import unittest

from cluster import QUICK, Cluster
from harness import ROOT, Cli, Workspace, wait_until
from session_apps import AsgiApp, DjangoApp, FlaskApp

sys.path += [os.path.join(ROOT, "clients", "python"), os.path.join(ROOT, "tests", "clients")]
import ashlar  # noqa: E402
from ashlar._cache import Cache  # noqa: E402
from scripted_node import Node, answer, error, value  # noqa: E402

UNAVAILABLE = error("UNAVAILABLE", after_ms=120_000)  # The pause is longer than any call, so the call fails at once.


class ReplicasDown(unittest.TestCase):
    """Six nodes. All keys are in one key group, so they have the same three replicas."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(cls.enterClassContext(Workspace()), 6, **QUICK).start()
        cli = Cli(cls.cluster.daemons[0])
        cls.store = cls.enterClassContext(ashlar.connect([one.endpoint for one in cls.cluster.daemons], timeout=30))
        for table, resolver in (("plain", ""), ("shop", "crdt"), ("latest", "last_write_wins")):
            cls.store.create_table(table, resolver=resolver, group_by="/", admin=cls.cluster.daemons[0].admin_endpoint, timeout=60)
            cls.cluster.wait_table(table)
        cls.replicas = [int(one["name"][1:]) - 1 for one in cli.json("key", "explain", "-t", "shop", "ann/points")[1]["replicas"]]

    def setUp(self):
        self.cluster.heal()

    def kill(self, count):
        """Kills that many replicas, and waits until the other nodes know."""
        dead = self.replicas[:count]
        for number in dead:
            self.cluster.kill(number)
        wait_until("the replicas to be down", lambda: all(
            self.cluster.standing(at, of).state == "down" for at in range(6) if at not in dead for of in dead))

    def test_with_one_replica_left_a_read_is_degraded_unless_it_is_strict(self):
        plain = self.store.table("plain", values="text")
        plain.put("ann/name", "Ann", consistency="all", owners_only=True)
        self.assertFalse(plain.get("ann/name").degraded)
        self.kill(2)
        found = [plain.get("ann/name"), *plain.get_many(["ann/name", "ann/missing"])]
        self.assertEqual([(one.value, one.degraded) for one in found], [("Ann", True), ("Ann", True), (None, True)])
        strict = self.store.table("plain", values="text", owners_only=True)
        self.assertRaises(ashlar.Unavailable, strict.get, "ann/name", timeout=2)
        self.assertRaises((ashlar.Unavailable, ashlar.OutcomeUnknown), strict.put, "ann/other", "x", timeout=2)
        self.assertEqual(strict.get("ann/name", owners_only=False).value, "Ann")
        self.assertFalse(strict.get("ann/name", consistency="one").degraded)

    def test_with_no_replica_left_a_new_store_writes_and_the_writes_arrive(self):
        self.store.table("latest").put("ann/old", b"old", consistency="all", owners_only=True)
        self.kill(3)
        with ashlar.connect([one.endpoint for one in self.cluster.daemons], timeout=30) as store:
            latest = store.table("latest")
            latest.put("ann/one", b"1")
            latest.put_many({"ann/two": b"2"})
            latest.remove("ann/old")
        self.cluster.heal()
        found = self.store.table("latest").get_many(["ann/one", "ann/two", "ann/old"], consistency="all")
        self.assertEqual([one.value for one in found], [b"1", b"2", None])

    def test_with_no_replica_left_part_of_a_crdt_never_passes_for_the_whole(self):
        shop = self.store.table("shop")
        counter, cart = shop.counter("ann/points"), shop.set("ann/cart")
        counter.add(1000, consistency="all", owners_only=True)
        cart.add("tea", consistency="all", owners_only=True)
        self.kill(3)
        cart.add("milk")
        with self.assertRaisesRegex(ashlar.OutcomeUnknown, "was stored and must not be repeated"):
            counter.add(1, timeout=10)
        self.assertRaises(ashlar.Unavailable, counter.value, timeout=2)
        self.assertRaises(ashlar.Unavailable, cart.value, timeout=2)
        self.cluster.heal()
        self.assertEqual((counter.value(consistency="all"), cart.value(consistency="all")), (1001, {"tea", "milk"}))


class Scripted(unittest.TestCase):
    def setUp(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.store = self.enterContext(ashlar.connect(self.node.address, timeout=30))

    def test_a_degraded_read_that_finds_nothing_does_not_stop_a_removal(self):
        def degraded(arrival):
            answer(items=[{**one, "values": [], "degraded": True} for one in self.node.standard(arrival)["items"]])(arrival)
        self.node.does(get=[answer(values=[], context="", degraded=True)], multi_get=[degraded, UNAVAILABLE])
        self.store.table("t").remove_many(["a"])
        self.assertEqual(len(self.node.calls("remove")), 1)
        for total in (102, 203):  # A cache reads that many keys in a batch, which is degraded at first and then unavailable.
            Cache(self.store, "t", "").delete_many(map(str, range(101)))
            self.assertEqual(len(self.node.calls("remove")), total)

    def test_a_first_value_is_not_saved_in_a_table_that_may_be_serial(self):
        def missing(arrival):
            answer(items=[{**one, "values": [], "context": ""} for one in self.node.standard(arrival)["items"]])(arrival)
        self.node.does(multi_get=[answer(), missing], get=[UNAVAILABLE])
        table = self.store.table("t")
        [old], [new] = table.get_many(["old"]), table.get_many(["new"])
        old.value = new.value = b"x"
        table.save(old)
        self.assertRaises(ashlar.Unavailable, table.save, new)
        self.assertEqual([one.request["key"] for one in self.node.calls("put")], [b"old"])

    def test_a_crdt_operation_is_not_sent_on_a_connection_that_the_node_has_closed(self):
        counter = self.store.table("t").counter("n")
        counter.add(1)
        self.node.close_connections()
        counter.add(1)  # A retry would be tied to this node, even if the node were down.
        self.assertEqual([one.request["options"].get("repeated") for one in self.node.calls("put")], [None, None])

    def test_a_table_inherits_owners_only_from_its_store_apart_from_the_level(self):
        with ashlar.connect(self.node.address, timeout=30, consistency=2, owners_only=True) as store:
            store.table("t", consistency="one").get("a")
            store.table("t", owners_only=False).get("a")
            self.assertRaises(ashlar.Rejected, store.table("t").get, "a", owners_only="yes")
        self.assertEqual([one.request["options"]["consistency"] for one in self.node.calls("get")],
                         [{"level": 2, "owners_only": True}, {"level": 1, "replicas": 2, "owners_only": False}])

    def test_a_ping_rejects_an_unknown_data_centre_until_a_node_is_in_it(self):
        with ashlar.connect(self.node.address, timeout=30, datacentre="two") as store:
            self.assertRaises(ashlar.Rejected, store.ping)
            self.node.ring["members"][0]["datacentre"] = "two"
            self.assertTrue(store.ping())

    def test_the_in_memory_store_accepts_owners_only_and_is_never_degraded(self):
        store = ashlar.connect("memory://strict", owners_only=True, datacentre="any")
        store.create_table("seats", resolver="serial")
        for table in (store.table("default"), store.table("seats")):
            table.put("a", b"1")
            self.assertEqual([(one.value, one.degraded) for one in (table.get("a"), *table.get_many(["a"]))], [(b"1", False)] * 2)


class StrictSessions:
    """A session store on a scripted node that keeps the last value of each key."""

    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        cls.addClassCleanup(cls.node.close)
        cls.start(cls.node.address)

    def setUp(self):
        self.values, self.life_s = {}, 4500
        self.node.seen.clear()
        self.node.does(get=[self.serve_get], put=[self.serve_put])
        self.ann = self.client()
        self.request(self.ann, add="name")

    def serve_get(self, arrival):
        data, life_s = self.values.get(arrival.request["key"]), arrival.request.get("touch_s") or self.life_s
        answer(values=[value(data, expires_us=int((time.time() + life_s) * 1e6))] if data else [])(arrival)

    def serve_put(self, arrival):
        self.values[arrival.request["key"]] = arrival.request["value"]
        answer()(arrival)

    def assert_unavailable(self, client, **work):
        self.assertRaises(ashlar.Unavailable, self.request, client, **work)

    def test_every_read_is_strict_and_writes_keep_the_quorum_of_the_table(self):
        self.life_s = 600  # A session that is close to its end is touched.
        self.assertEqual(self.request(self.ann), {"name": "x"})
        for work in ({"add": "cart"}, {"login": True}, {"end": True}):
            self.request(self.ann, **work)
        self.assertTrue(any("touch_s" in one.request for one in self.node.calls("get")))
        self.assertEqual({one.request["options"]["consistency"]["owners_only"] for one in self.node.calls("get")}, {True})
        self.assertEqual({"consistency" in one.request["options"] for one in self.node.calls("put")}, {False})

    def test_a_logout_or_a_save_fails_and_writes_nothing_if_its_read_fails(self):
        before = len(self.node.calls("put"))
        for work in ({"end": True}, {"add": "cart"}, {"login": True}):
            self.node.does(get=[self.serve_get])
            self.assert_unavailable(self.client(self.ann), wait=lambda: self.node.does(get=[UNAVAILABLE]), **work)
        self.assertEqual((len(self.node.calls("put")), self.node.calls("remove")), (before, []))

    def test_a_logout_in_a_full_table_removes_only_what_a_strict_read_has_seen(self):
        self.request(self.ann, end=True, wait=lambda: self.node.does(get=[answer(values=[], context="read"), UNAVAILABLE], put=[error("NO_SPACE")]))
        self.assertEqual([one.request.get("context") for one in self.node.calls("remove")], [b"read"])


@unittest.skipIf(importlib.util.find_spec("flask") is None, "Flask is not installed: apt install python3-flask")
class Flask(StrictSessions, FlaskApp, unittest.TestCase):
    pass


@unittest.skipIf(importlib.util.find_spec("django") is None, "Django is not installed: apt install python3-django")
class Django(StrictSessions, DjangoApp, unittest.TestCase):
    def assert_unavailable(self, client, **work):
        self.assertEqual(self.request(client, **work), 500)


class Asgi(StrictSessions, AsgiApp, unittest.TestCase):
    pass
