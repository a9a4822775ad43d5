"""The CLI's reasons for failures, what it tells a node about itself, and how its copies handle retries. The nodes are scripted."""

import json
import time
import unittest

from cases_cli_stub import Cli
from client import *  # noqa: F403
from harness import Workspace, closed_port
from stub_server import StubNode, achieved, refuse, store_all

INVALID = constants.ERROR_INVALID_REQUEST
UNKNOWN = dict(error_code=INVALID, detail="reworded", may_have_landed=True)
TIMED_OUT = dict(error_code=constants.ERROR_TIMED_OUT, detail="reworded", may_have_landed=True)
OVERLOADED = dict(error_code=constants.ERROR_OVERLOADED, detail="reworded", retry_safe=True)
COUNTER = {"key": "k", "value": "5", "kind": "counter"}


def stored(_):
    return PutResponse(status=1, context=b"c", achieved=achieved())


def missing(_):
    return GetResponse(status=1, values=[], context=b"c", achieved=achieved())


def requests(node, call):
    return [request for name, request in node.calls if name == call]


class Reasons(unittest.TestCase):
    def error(self, *words, **script):
        with StubNode(**script) as node:
            return Cli(endpoints=node.endpoint).json(*words)[1]["error"]

    def test_the_reason_of_a_node_is_reported_whatever_its_message_says(self):
        error = self.error("put", "k", "v", put=refuse(INVALID, "expires_us is wrong", reason="a_later_reason"))
        self.assertEqual((error["reason"], error["name"]), ("a_later_reason", "invalid_request"))

    def test_the_reason_of_an_older_node_is_derived(self):
        for code, detail, reason in ((constants.ERROR_OVERLOADED, "table 't' is over its rate limit of 5 req/s", "rate_limited"),
                                     (constants.ERROR_NOT_AUTHORIZED, "the certificate has been revoked", "revoked"),
                                     (constants.ERROR_OVERLOADED, "the queue is full", "overloaded"),
                                     (constants.ERROR_CLOSED, "no rate limit has been revoked", "closed")):
            self.assertEqual(self.error("get", "k", get=refuse(code, detail))["reason"], reason)

    def test_the_failures_of_the_command_itself_have_reasons(self):
        self.assertEqual(self.error("get")["reason"], "usage")
        self.assertEqual(self.error("get", "k")["reason"], "unsupported")
        self.assertEqual(self.error("put", "k", "--file", "/nonexistent")["reason"], "failed")
        self.assertEqual(Cli(endpoints="127.0.0.1:%d" % closed_port()).json("get", "k")[1]["error"]["reason"], "unreachable")
        overflow = IncrementResponse(status=1, outcome=constants.INCREMENT_OVERFLOW, value=1, achieved=achieved())
        self.assertEqual(self.error("update", "k", "--increment", "1", "--min", "0", increment=lambda _: overflow)["reason"], "overflow")

    def test_a_write_that_may_have_been_applied_has_an_unknown_outcome(self):
        error = self.error("update", "k", "--add", "a", put=lambda _: None)
        self.assertEqual((error["reason"], error["exit"]), ("outcome_unknown", 3))
        self.assertIn("--request-id", error["detail"])
        error = self.error("put", "k", "v", put=refuse(INVALID, "reworded", may_have_landed=True, reason="outcome_unknown"))
        self.assertEqual(error["reason"], "outcome_unknown")
        self.assertNotIn("--request-id", error["detail"], "another retry cannot succeed")


class Hello(unittest.TestCase):
    def test_every_connection_begins_with_the_name_and_the_api_version(self):
        for words, nodes in (["put", "k", "v"], 1), (["put", "k", "v"], 2), (["export"], 1), (["bench", "--for", "1s", "-c", "1", "-t", "t", "--no-fill"], 1):
            with self.subTest(words=words, nodes=nodes), StubNode(put=stored, get=missing) as node:
                Cli(endpoints=",".join([node.endpoint, "127.0.0.1:%d" % closed_port()][:nodes]))(*words)
                self.assertEqual(node.calls[0][0], "hello")
                self.assertEqual({(one.client.split()[0], one.api_version) for one in requests(node, "hello")}, {("ashlar", constants.API_VERSION)})

    def test_a_rejected_connection_is_not_an_unknown_outcome(self):
        with StubNode(hello=refuse(constants.ERROR_NOT_AUTHORIZED, "use TLS"), put=lambda _: None) as node:
            self.assertEqual(Cli(endpoints=node.endpoint).json("put", "k", "v")[1]["error"]["reason"], "not_authorized")

    def test_an_increment_adds_its_ttl_to_an_existing_key(self):
        with StubNode(increment=refuse(INVALID, "no")) as node:
            for more in ["--ttl", "5"], ["--min", "0"]:
                Cli(endpoints=node.endpoint)("update", "k", "--increment", "1", *more)
            self.assertEqual([one.adds_ttl for one in requests(node, "increment")], [True, None])


class Copies(unittest.TestCase):
    def run_import(self, node, *records):
        with Workspace() as workspace:
            file = workspace.file("in.jsonl", "".join(json.dumps(one) + "\n" for one in records))
            return Cli(endpoints=node.endpoint).json("import", file)[1]

    def assert_attempts(self, sent, expected):
        """`expected` has a pair for each request: the number of its ID, and whether it is marked as a retry."""
        ids = list(dict.fromkeys(one.options.request_id for one in sent))
        self.assertEqual([(ids.index(one.options.request_id), bool(one.options.repeated)) for one in sent], expected)
        for one in sent:
            self.assertEqual(one.options.request_id[6:12], b"copied")
            self.assertEqual(one.options.copied_until_us, int.from_bytes(one.options.request_id[:6], "big") * 1000)
            self.assertAlmostEqual(one.options.copied_until_us / 1e6, time.time(), delta=600)

    def test_a_batch_marks_its_retries_and_gets_a_new_id_after_an_unknown_outcome(self):
        for reason in "outcome_unknown", None:
            errors = [OVERLOADED, TIMED_OUT, {**UNKNOWN, "reason": reason}]

            def multi_put(request):
                return MultiPutResponse(status=1, items=[MultiPutItem(status=2, key=b"k", **errors.pop(0))]) if errors else store_all(request)

            with StubNode(multi_put=multi_put) as node:
                self.assertEqual(self.run_import(node, {"key": "k", "value": "v"})["stored"], 1)
                self.assert_attempts(requests(node, "multi_put"), [(0, False), (0, False), (0, True), (1, False)])

    def test_a_counter_is_read_again_after_an_unknown_outcome(self):
        errors = [dict(error_code=INVALID, detail="reworded", reason="invalid_request"), TIMED_OUT, {**UNKNOWN, "reason": "outcome_unknown"}]

        def put(request):
            if errors:
                raise StoreError(**errors.pop(0))
            return stored(request)

        with StubNode(put=put, get=missing) as node:
            self.assertEqual(self.run_import(node, COUNTER)["stored"], 1)
            self.assertEqual([name for name, _ in node.calls if name in ("get", "put")], ["put", "get", "put", "put", "get", "put"])
            self.assert_attempts(requests(node, "put")[1:], [(0, False), (0, True), (1, False)])
            self.assertTrue(requests(node, "put")[-1].operation)

    def test_a_counter_becomes_text_in_a_table_of_plain_values(self):
        for refusal in refuse(INVALID, "reworded", reason="not_crdt_table"), refuse(INVALID, "table 't' (resolver r) stores plain values and"):
            with StubNode(put=lambda request: (refusal if request.operation else stored)(request), get=missing) as node:
                self.assertEqual(self.run_import(node, COUNTER)["stored"], 1)
                self.assertEqual(requests(node, "put")[-1].value, b"5")

    def test_refused_records_have_a_cause_and_fail_the_import_with_a_reason(self):
        def read_only(request):
            return MultiPutResponse(status=1, items=[MultiPutItem(status=2, key=one.key, context=b"", achieved=achieved(), error_code=INVALID,
                                                                  detail="reworded", reason="read_only") for one in request.items])

        with StubNode(multi_put=read_only) as node:
            report = self.run_import(node, {"key": "k", "value": "v"})
        self.assertEqual((report["error"]["reason"], report["refused"]["reasons"][0]["cause"]), ("incomplete", "read_only"))

    def test_a_record_may_be_as_large_as_the_escaped_siblings_of_a_key(self):
        with StubNode(multi_put=store_all) as node:
            report = self.run_import(node, {"key": "k", "value": "\0" * 4_000_000})
        self.assertEqual(report["refused"]["reasons"][0]["cause"], "entry_too_large")

    def test_only_an_export_may_contain_merged_values(self):
        hello = HelloResponse(status=1, cluster="stub", epoch=1, entry_bytes_max=100, merged_bytes_max=1000, batch_max=100)
        for more, count in ({"expires": "never"}, 2), ({}, 1):
            with StubNode(hello=lambda _: hello, multi_put=store_all) as node:
                report = self.run_import(node, *({"key": str(size), "value": "x" * size, **more} for size in (5, 500, 5000)))
                self.assertEqual((report["stored"], bool(requests(node, "multi_put")[0].options.merged_value)), (count, bool(more)))
