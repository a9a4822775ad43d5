"""The call `replace` and GetResponse.value, with which a generated Thrift client writes and reads a single value."""

import os
import time
import unittest

from cases_crdt import increment
from client import *  # noqa: F403
from cluster import WholeCluster
from harness import wait_until
from http_api import ApiNode, succeed
from traffic import ALL, make_sure


class Replace:
    """The cases, which run with both protocols, because the node has a separate codec for the binary one."""

    settings = {"limits__entry_bytes": "4MiB"}

    def setUp(self):
        super().setUp()
        self.store = self.open()
        self.table, self.key = "default", self.id().encode()

    def open(self):
        return self.enterContext(Store(self.daemon.client_port, self.protocol))

    def create(self, name, *options):
        succeed(self.cli, "table", "create", name, *options)
        self.table = name

    def replace(self, value, **more):
        return self.store.replace(PutRequest(table=self.table, key=self.key, value=value, **more))

    def put(self, value, **more):
        return self.store.put(PutRequest(table=self.table, key=self.key, value=value, **more))

    def get(self, store=None):
        return (store or self.store).get(GetRequest(table=self.table, key=self.key))

    def values(self):
        return sorted(version.value for version in self.get().values)

    def refusal(self, call, value, **more):
        with self.assertRaises(StoreError) as raised:
            call(value, **more)
        return raised.exception

    def test_many_replaces_leave_one_value(self):
        for number in range(150):
            self.assertEqual(self.replace(b"%d" % number).status, constants.STATUS_OK)
        self.assertEqual((self.values(), self.get().value), ([b"149"], b"149"))

    def test_replace_ignores_the_field_overwrite(self):
        for value in b"tea", b"milk":
            self.replace(value, overwrite=False)
        self.assertEqual(self.values(), [b"milk"])

    def test_replace_with_a_context_keeps_a_concurrent_write(self):
        for resolver in "dotted_version_vector", "vector_clock":
            with self.subTest(resolver):
                self.create(resolver, "--resolver", resolver)
                missing = self.get().context
                self.replace(b"first")
                context = self.get().context
                self.replace(b"concurrent")
                self.replace(b"edited", context=context)
                self.assertEqual(self.values(), [b"concurrent", b"edited"])
                self.replace(b"merged", context=self.get().context)
                self.assertEqual(self.values(), [b"merged"])
                self.replace(b"created", context=missing)
                self.assertEqual(self.values(), [b"created", b"merged"])

    def test_the_refusal_of_the_101st_put_names_replace_which_then_succeeds(self):
        for number in range(100):
            self.put(b"%d" % number)
        refusal = self.refusal(self.put, b"too many")
        self.assertEqual(refusal.reason, constants.REASON_TOO_MANY_SIBLINGS)
        self.assertIn("`replace`", refusal.detail)
        self.replace(b"one")
        self.assertEqual(self.values(), [b"one"])

    def test_replace_in_a_serial_table_overwrites_and_refuses_a_stale_context(self):
        self.create("seats", "--resolver", "serial")
        self.replace(b"ann")
        stale = self.get().context
        self.replace(b"bob")
        self.assertEqual(self.refusal(self.replace, b"cid", context=stale).error_code, constants.ERROR_CONFLICT)
        self.assertEqual(self.get().value, b"bob")
        self.replace(b"cid", context=self.get().context)
        self.assertEqual((self.values(), self.get().value), ([b"cid"], b"cid"))

    def test_replace_under_last_write_wins_overwrites(self):
        self.create("latest", "--resolver", "last_write_wins")
        for value in b"tea", b"milk":
            self.replace(value)
            self.assertEqual((self.values(), self.get().value), ([value], value))

    def test_replace_applies_a_crdt_operation_to_the_stored_value(self):
        self.assertEqual(self.refusal(self.replace, increment(1), operation=True).reason, constants.REASON_NOT_CRDT_TABLE)
        self.create("sums", "--resolver", "crdt", "--no-blind-puts")
        self.assertEqual([self.replace(increment(5), operation=True).sum for _ in range(3)], [5, 10, 15])
        self.assertEqual(self.get().value, b"15")

    def test_replace_is_no_blind_put(self):
        self.create("careful", "--no-blind-puts")
        self.assertEqual(self.refusal(self.put, b"blind").reason, constants.REASON_BLIND_PUT)
        for value in b"tea", b"milk":
            self.replace(value)
        self.assertEqual(self.values(), [b"milk"])

    def test_replace_sets_the_ttl_of_the_request_or_else_that_of_the_table(self):
        def ttl_s(**more):
            self.replace(b"tea", **more)
            version, = self.get().values
            return round((version.expires_us - version.written_us) / 1e6, -2) if version.expires_us else None

        self.create("expiring", "--ttl", "1h")
        self.assertEqual([ttl_s(), ttl_s(ttl_s=7200), ttl_s(ttl_s=0), ttl_s()], [3600, 7200, None, 3600])
        later_us = int(time.time() + 9000) * 10**6
        self.replace(b"tea", expires_us=later_us)
        self.assertEqual([version.expires_us for version in self.get().values], [later_us])
        self.replace(b"brief", ttl_s=1)
        wait_until("the value to expire", lambda: self.get().value is None)
        self.assertEqual(self.values(), [])

    def test_a_retried_replace_does_not_undo_a_later_write(self):
        request_id = int(time.time() * 1000).to_bytes(6, "big") + b"ms" + os.urandom(8)
        self.replace(b"first", options=RequestOptions(request_id=request_id))
        self.replace(b"later")
        self.replace(b"first", options=RequestOptions(request_id=request_id, repeated=True))
        self.assertEqual(self.values(), [b"later"])

    def test_value_is_the_newest_sibling_as_over_http(self):
        for value in "m", "z", "a", "n":
            self.put(value.encode())
            self.assertEqual((self.get().value, self.api.ok("default", "get", key=self.id())["value"]), (value.encode(), value))
        self.assertEqual(len(self.values()), 4)

    def test_value_is_unset_for_a_missing_key_but_set_for_an_empty_value(self):
        self.assertIsNone(self.get().value)
        self.replace(b"")
        self.assertEqual(self.get().value, b"")
        self.store.remove(RemoveRequest(table=self.table, key=self.key))
        self.assertIsNone(self.get().value)

    def test_value_is_unset_for_earlier_api_versions_and_on_request(self):
        self.replace(b"tea")
        for hello, value in ((HelloRequest(), b"tea"), (HelloRequest(api_version=13, omit_newest_value=False), b"tea"),
                             (HelloRequest(api_version=12), None), (HelloRequest(api_version=13, omit_newest_value=True), None),
                             (HelloRequest(omit_newest_value=True), None)):
            with self.subTest(hello):
                store = self.open()
                store.hello(hello)
                read = self.get(store)
                self.assertEqual((read.value, [version.value for version in read.values]), (value, [b"tea"]))

    def test_a_client_that_may_not_know_value_gets_it_only_after_stating_its_api_version(self):
        self.replace(b"\xff")
        request = GetRequest(table=self.table, key=self.key, knows_value=None)
        self.assertIsNone(self.store.get(request).value)
        self.store.hello(HelloRequest(api_version=13))
        self.assertEqual(self.store.get(request).value, b"\xff")

    def test_the_largest_siblings_that_a_node_accepts_are_returned_with_value(self):
        siblings = [letter * 4_100_000 for letter in (b"a", b"b")]
        for sibling in siblings:
            self.put(sibling)
        self.assertEqual(self.refusal(self.put, bytes(100_000)).reason, constants.REASON_SIBLINGS_TOO_LARGE)
        self.assertTrue((self.values(), self.get().value) == (siblings, siblings[-1]))
        self.replace(b"small")
        self.assertEqual((self.values(), self.get().value), ([b"small"], b"small"))


class Binary(Replace, ApiNode):
    protocol = "binary"


class Compact(Replace, ApiNode):
    protocol = "compact"


class ThreeNodes(WholeCluster):
    def test_replaces_through_every_node_leave_one_value_even_if_they_are_forwarded(self):
        with self.cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="single", replicas=1))
        self.cluster.wait_table("single")
        stores = [self.enterContext(self.cluster.store(number)) for number in range(3)]
        for table in "default", "single":
            for number in range(30):
                stores[number % 3].replace(PutRequest(table=table, key=b"cup", value=b"%d" % number))
                read = stores[0].get(GetRequest(table=table, key=b"cup", options=ALL))
                self.assertEqual((read.value, len(read.values)), (b"%d" % number, 1), table)


class LargeSiblings(WholeCluster):
    settings = {"limits__entry_bytes": "4MiB"}

    def test_siblings_near_the_frame_limit_stay_readable_without_value(self):
        """No node accepts that many siblings, so two nodes store half of them each while the others are down, and repair merges them."""
        written = [[letter * 3_900_000 for letter in letters] for letters in ((b"a", b"b"), (b"c", b"d"))]
        alone = RequestOptions(consistency=Consistency(level=constants.LEVEL_ONE, owners_only=True))
        for number in range(3):
            self.assertEqual(self.cluster.terminate(number), 0)
        for number, siblings in enumerate(written):
            self.cluster.restart(number)
            with self.cluster.store(number) as store:
                for sibling in siblings:
                    make_sure(store.put, PutRequest(table="default", key=b"large", value=sibling, options=alone))
            self.assertEqual(self.cluster.terminate(number), 0)
        for number in range(3):
            self.cluster.restart(number)

        def merged_at(number, protocol):
            """Reads at level one, because the merged siblings are too large to be sent between nodes."""
            with self.cluster.store(number, protocol=protocol) as store:
                read = make_sure(store.get, GetRequest(table="default", key=b"large", options=alone))
            return read if len(read.values) == 4 else None

        for protocol in "binary", "compact":
            read = wait_until("a node to have all siblings", lambda: merged_at(0, protocol) or merged_at(1, protocol) or merged_at(2, protocol))
            self.assertTrue(sorted(version.value for version in read.values) == sum(written, []), protocol)
            self.assertTrue(read.value is None, protocol)


if __name__ == "__main__":
    unittest.main()
