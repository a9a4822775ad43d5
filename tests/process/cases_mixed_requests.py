"""Requests that pass between released and current nodes: forwarded writes, the HTTP API, mirrors and degraded reads (see mixed.py)."""

import contextlib
import subprocess
import sys
import uuid

from cases_crdt import increment
from cases_mirror import into
from client import *  # noqa: F403
from followers import exported, ok
from harness import PATIENCE_S, ROOT, Cli, Workspace, wait_until
from http_api import Api, new_request_id, succeed
from mixed import NEW, OLD, QUORUM, RESOLVERS, Mixed, load_tests  # noqa: F401
from seats import Seats
from traffic import value_of


class Forwarding(Mixed):
    """The tables have one replica, so each of the two nodes forwards about half of the keys to the other."""

    keys = [b"key-%d" % number for number in range(24)]

    def setUp(self):
        super().setUp()
        self.nodes = self.cluster(OLD, NEW, limits__siblings_warn=2, limits__siblings_refuse=2)
        self.old_store, self.new_store = (self.enterContext(self.nodes.store(number)) for number in range(2))

    def refusal(self, call, request):
        with self.assertRaises(StoreError) as raised:
            call(request)
        return raised.exception

    def test_a_retry_at_the_other_node_is_applied_once_in_every_kind_of_table(self):
        for table in RESOLVERS:
            self.create(self.nodes, table, "--resolver", table, "--replicas", "1")
            for first, second in (self.old_store, self.new_store), (self.new_store, self.old_store):
                for key in self.keys:
                    key += b"-%d" % (first is self.old_store)
                    request_id = uuid.UUID(new_request_id()).bytes
                    for store in first, second:
                        options = RequestOptions(request_id=request_id, repeated=store is second)
                        if table == "serial":
                            self.assertEqual(store.increment(IncrementRequest(table=table, key=key, amount=7, options=options)).value, 7)
                        else:
                            store.put(PutRequest(table=table, key=key, value=increment(7) if table == "crdt" else b"7", options=options))
                    for store in first, second:
                        self.assertEqual([version.value for version in store.get(GetRequest(table=table, key=key)).values], [b"7"], (table, key))

    def test_an_error_keeps_its_code_and_message_and_never_gets_a_wrong_reason(self):
        self.create(self.nodes, "single", "--replicas", "1")
        reasons = set()
        for key in self.keys:
            request = PutRequest(table="single", key=key, value=b"sibling")
            self.old_store.put(request)
            self.new_store.put(request)
            at_old, at_new = (self.refusal(store.put, request) for store in (self.old_store, self.new_store))
            item, = self.new_store.multi_put(MultiPutRequest(table="single", items=[PutItem(key=key, value=b"sibling")])).items
            for error in at_old, at_new, item:
                self.assertEqual((error.error_code, error.detail, bool(error.may_have_landed)), (constants.ERROR_INVALID_REQUEST, at_old.detail, False))
            self.assertEqual(item.reason, at_new.reason)
            reasons.add(at_new.reason)
        # A client falls back on the message only if the reason is absent, so the name of the code must not stand in for an old node's reason.
        self.assertEqual(reasons - {None}, {constants.REASON_TOO_MANY_SIBLINGS})

    def test_a_serial_table_reports_failed_conditions_and_reused_request_ids_at_both_nodes(self):
        self.create(self.nodes, "seats", "--resolver", "serial", "--replicas", "1")
        reasons = set()
        for key in self.keys:
            options = RequestOptions(request_id=uuid.UUID(new_request_id()).bytes)
            self.old_store.put(PutRequest(table="seats", key=key, value=b"ann", overwrite=True, options=options))
            for store in self.old_store, self.new_store:
                self.assertEqual(store.increment(IncrementRequest(table="seats", key=key, amount=1)).outcome, constants.INCREMENT_NOT_A_NUMBER)
                error = self.refusal(store.put, PutRequest(table="seats", key=key, value=b"bob", overwrite=True, options=options))
                self.assertEqual(error.error_code, constants.ERROR_INVALID_REQUEST, error.detail)
                reasons.add(error.reason)
        self.assertEqual(reasons - {None}, {constants.REASON_REQUEST_ID_REUSED})


class HttpApi(Mixed):
    def test_tokens_contexts_request_ids_and_errors_pass_between_old_and_new_nodes(self):
        cluster = self.cluster(OLD, NEW, listen__api="127.0.0.1:0", limits__siblings_warn=2, limits__siblings_refuse=2)
        self.create(cluster, "single", "--replicas", "1")
        self.create(cluster, "counters", "--resolver", "serial")
        for giver, taker in cluster.daemons, cluster.daemons[::-1]:
            token = succeed(Cli(giver), "token", "create", "by-" + giver.name)
            given, taken = (self.enterContext(contextlib.closing(Api(daemon.api_port, token))) for daemon in (giver, taker))
            wait_until("the other node to know the token", lambda: taken.call("single", "get", {"key": "-"}).status == 200)
            for key in ("%s-%d" % (giver.name, number) for number in range(12)):
                context = given.ok("single", "get", key=key)["context"]
                for api in given, taken:
                    api.ok("single", "put", key=key, value="sibling", context=context)
                for api in given, taken:
                    refused = api.call("single", "put", {"key": key, "value": "too many", "context": context})
                    self.assertEqual((refused.status, refused.body["code"], refused.body["may_have_been_applied"]), (400, "invalid_request", False))
                taken.ok("single", "put", key=key, value="merged", context=given.ok("single", "get", key=key)["context"])
                entry = given.ok("single", "get", key=key)
                self.assertEqual((entry["value"], entry.get("siblings")), ("merged", None))

                request_id = new_request_id()
                self.assertEqual([api.ok("counters", "increment", key=key, request_id=request_id)["value"] for api in (given, taken)], [1, 1])
                self.assertEqual(taken.call("counters", "put", {"key": key, "value": "5", "if_absent": True}).status, 409)


class Mirrors(Mixed):
    def test_the_released_and_the_current_cli_take_turns_at_mirroring_between_releases(self):
        for builds in (self.old, NEW), (NEW, self.old):
            workspace = self.enterContext(Workspace())
            east, west = (workspace.daemon(name, cluster__name=name) for name in ("east", "west"))
            for daemon, build in zip((east, west), builds):
                daemon.run_by(build)
                daemon.start()
            for table, lines in {"crdt": ["update s --add a", "update s --add b"], "serial": ["put a 1", "remove a", "put a 2"],
                                 "dotted_version_vector": ["put a 1", "put a 2 --blind", "remove a"]}.items():
                ok(Cli(east), "table", "create", table, "--changes", "1h", "--resolver", table)
                for line, build in zip(lines, builds * 2):
                    ok(Cli(east), *line.split(), "-t", table)
                    ok(Cli(east, build=build), "follow", table, *into(west), "--until-caught-up")
                    self.assertEqual(exported(Cli(west), table), exported(Cli(east), table))


class OneReplicaLeft(Mixed):
    """Two of a key's three replicas are down, in a cluster of six nodes."""

    long = True
    release = "b1125b2d"  # 0.16.0 is the last release whose libraries state API version 12.
    released_get = """
import sys, ashlar
try:
    sys.stdout.buffer.write(ashlar.connect(sys.argv[2:], timeout=5).table("default").get(sys.argv[1]).value)
except ashlar.Unavailable:
    sys.stdout.buffer.write(b"unavailable")
"""

    def store_key(self, cluster):
        """Stores a key of which the first node is no replica, and returns the numbers of its replicas."""
        replicas_of = Seats(cluster, "default").owners
        self.key = next(key for key in (b"cup-%d" % number for number in range(100)) if 0 not in replicas_of(key))
        self.fill(cluster, [self.key])
        return replicas_of(self.key)

    def kill(self, cluster, numbers):
        for number in numbers:
            cluster.kill(number)
        running = [number for number in range(len(cluster)) if number not in numbers]
        wait_until("them to be down", lambda: all(cluster.standing(at, of).state == "down" for at in running for of in numbers))

    def get(self, cluster, number, api_version):
        with cluster.store(number) as store:
            store.hello(HelloRequest(api_version=api_version))
            return store.get(GetRequest(table="default", key=self.key, options=QUORUM))

    def assert_degraded(self, read):
        self.assertEqual((read.value, read.degraded, read.achieved.owners), (value_of(self.key), True, 1))

    def test_released_clients_get_no_degraded_read_from_current_nodes(self):
        def released_get():
            return subprocess.run([sys.executable, "-B", "-c", self.released_get, self.key, cluster.daemons[0].endpoint],
                                  cwd=cluster.workspace.path, stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True).stdout

        cluster = self.cluster(*[NEW] * 6)
        library = subprocess.run(["git", "-C", ROOT, "archive", self.release + ":clients/python", "ashlar"], stdout=subprocess.PIPE, check=True)
        subprocess.run(["tar", "-x", "-C", cluster.workspace.path], input=library.stdout, check=True)
        survivor, *others = self.store_key(cluster)
        self.assertEqual(released_get(), value_of(self.key))
        self.kill(cluster, others)
        self.assertEqual(released_get(), b"unavailable")
        for number in 0, survivor:
            with self.assertRaises(StoreError) as raised:
                self.get(cluster, number, 12)
            self.assertEqual(raised.exception.error_code, constants.ERROR_UNAVAILABLE)
        for api_version in constants.API_VERSION, None:
            self.assert_degraded(self.get(cluster, 0, api_version))

    def test_a_current_node_serves_a_degraded_read_from_released_nodes(self):
        cluster = self.cluster(NEW, *[OLD] * 5)
        self.kill(cluster, self.store_key(cluster)[1:])
        self.assert_degraded(self.get(cluster, 0, constants.API_VERSION))
