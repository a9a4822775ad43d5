"""Clusters that mix released and current nodes: forming a ring, forwarded writes, causal contexts, hints, and an upgrade under load.

tools/released builds the released programs. These cases use the last release, unless ASHLAR_RELEASED names the build directory of
another one. The other cases_mixed_*.py files use earlier releases, and test the features that those releases lack.

The current lsm engine migrates a directory to a format that releases up to 0.15.0 refuse. Cases that downgrade a node with its data
to such a release therefore give the current programs the lsm module of 0.15.0 (see Mixed.keep_disk_format).
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import threading
import unittest
import uuid

from cases_crdt import increment
from cases_feed import caught_up, fill
from cases_mirror import into
from cases_tls_nodes import keys
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from followers import exported, ok
from harness import BUILD, PATIENCE_S, READY, ROOT, Cli, Workspace, command_of, daemon_of, plugin_directory, wait_until
from http_api import Api, new_request_id, succeed
from patient_client import Client
from seats import Seats
from traffic import ALL, TWO, Traffic, lost, missing, value_of

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402

SOURCES = ("tools/released",)  # Listed so that tests/passed.py runs these cases again when another release becomes the latest.
LATEST = os.path.join(ROOT, "build-released-latest")
OLD = os.path.abspath(os.environ.get("ASHLAR_RELEASED", LATEST))
V0_15 = os.path.join(ROOT, "build-released-0.15.0")
V0_11 = os.path.join(ROOT, "build-released-0.11.0")
V0_8 = os.path.join(ROOT, "build-released-0.8.0")
V0_6 = os.path.join(ROOT, "build-released-0.6.0")
NEW = BUILD
QUORUM = RequestOptions(consistency=Consistency(level=constants.LEVEL_QUORUM))

# An unoptimised build takes too long to rebalance 1,024 partitions.
SMALL = {"partitioner__equal_partitions__partitions": "256", **QUICK}

RESOLVERS = ("dotted_version_vector", "vector_clock", "last_write_wins", "crdt", "serial")
NOT_UNDERSTOOD = ("refused_malformed", "refused_protocol", "refused_parts", "accord_broken_truths")


def load_tests(_loader, cases, _pattern):
    """Loads no cases if ASHLAR_RELEASED is "later", which means that the old releases are not built yet and a separate Meson suite
    runs these cases."""
    return unittest.TestSuite() if os.environ.get("ASHLAR_RELEASED") == "later" else cases


class Mixed(unittest.TestCase):
    old = OLD  # The release that the old nodes of this class run. Subclasses override it.

    def setUp(self):
        self.need(self.old)

    def need(self, build):
        if not all(os.path.exists(program(build)) for program in (command_of, daemon_of)):
            self.skipTest("%s has no programs: tools/released builds them, in a clone with the full history" % build)

    def build(self, build):
        return self.old if build == OLD else build

    def keep_disk_format(self, cluster):
        """Makes the current programs write files that the old release can read. Call it before run_by(). The last release reads the current
        format, and the earlier ones read the files of the lsm module of 0.15.0."""
        if self.old == LATEST:
            return
        self.need(V0_15)
        for daemon in cluster.daemons:
            daemon.lsm_of = V0_15

    def cluster(self, *builds, keep_disk_format=False, **settings):
        """Starts a cluster whose nodes run these builds. The released CLI writes the configurations, as it would have before an
        upgrade."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        out = Cluster(workspace, len(builds) // settings.get("dcs", 1), build=self.old, **{**SMALL, **settings})
        if keep_disk_format:
            self.keep_disk_format(out)
        for daemon, build in zip(out.daemons, builds):
            daemon.run_by(self.build(build))
        return out.start()

    def fill(self, cluster, keys):
        items = [PutItem(key=key, value=value_of(key), overwrite=True) for key in keys]
        with cluster.store(0) as store:
            wait_until("all writes", lambda: not any(
                item.error_code for item in store.multi_put(MultiPutRequest(table="default", items=items, options=ALL)).items))

    def create(self, cluster, name, *options):
        ok(Cli(cluster.daemons[0]), "table", "create", name, *options)
        cluster.wait_table(name)

    def equal(self, cluster, counters=NOT_UNDERSTOOD):
        """Waits until `verify` finds the replicas equal on every node, asking with both the current and the released CLI."""
        for daemon, build in zip(cluster.daemons, (NEW, NEW, OLD, OLD)):
            wait_until("equal replicas, asked of " + daemon.name, lambda: Cli(daemon, build=self.build(build))("verify").returncode == 0)
        # Also check that no node has rejected a message from the other version, because repair would hide the effect of that.
        for number in range(len(cluster)):
            refused = {fact.name: fact.text for fact in cluster.status(number, True).counters
                       if fact.name.endswith(counters) and fact.text != "0"}
            self.assertEqual(refused, {}, "at n%d" % (number + 1))

    def serves(self, cluster, options=QUORUM):
        """Checks that each node can create a table and write an entry, which every node can then read and update."""
        for writer in range(len(cluster)):
            table, value = "by-%d" % writer, b"first"
            with cluster.operator(writer) as operator:
                operator.create_table(admin.CreateTableRequest(name=table))
            cluster.wait_table(table)
            with cluster.store(writer) as store:
                store.put(PutRequest(table=table, key=b"cup", value=value, options=options))
            for reader in range(len(cluster)):
                with cluster.store(reader) as store:
                    read = store.get(GetRequest(table=table, key=b"cup", options=ALL))
                    self.assertEqual([version.value for version in read.values], [value])
                    value = b"by %d" % reader
                    store.put(PutRequest(table=table, key=b"cup", value=value, context=read.context, options=options))
        self.equal(cluster)


class Serving(Mixed):
    def test_a_ring_of_one_old_node_and_two_new_nodes_serves_requests_and_restores_a_backup(self):
        cluster = self.cluster(OLD, NEW, NEW)
        self.serves(cluster)
        backups = cluster.workspace.file("backups")
        nodes = Cli(cluster.daemons[1], admin=",".join(daemon.admin_endpoint for daemon in cluster.daemons))
        made = nodes("backup", "create", "--to", backups)
        self.assertEqual(made.returncode, 0, made.stderr)
        restore = "backup", "restore", "--from", backups, "--table", "by-0", "--into", "again"
        plugins = {"ASHLAR_PLUGINS_DIRECTORY": plugin_directory()}
        restored = nodes(*restore, **plugins)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        cluster.wait_table("again")
        with cluster.store(0) as store:
            read = store.get(GetRequest(table="again", key=b"cup", options=ALL))
            self.assertEqual([version.value for version in read.values], [b"by 2"])

    def test_a_ring_of_two_old_nodes_and_a_new_one_serves_requests(self):
        self.serves(self.cluster(NEW, OLD, OLD))

    def test_two_data_centres_with_an_old_and_a_new_node_each_serve_requests(self):
        self.serves(self.cluster(OLD, NEW, NEW, OLD, dcs=2, replicator__use="datacentre_aware"),
                    RequestOptions(consistency=Consistency(level=constants.LEVEL_EACH_QUORUM)))


class ClientTokens(Mixed):
    """A client may pass a causal context, page token or request ID from one node to any other."""

    def test_counter_increments_through_old_and_new_nodes_add_up(self):
        cluster = self.cluster(NEW, OLD, NEW)
        with cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="merging", resolver="crdt"))
        cluster.wait_table("merging")
        for number in range(12):
            with cluster.store(number % 3) as store:
                store.put(PutRequest(table="merging", key=b"hits", value=increment(number), options=QUORUM))
        for number in range(3):
            with cluster.store(number) as store:
                read = store.get(GetRequest(table="merging", key=b"hits", options=ALL))
                self.assertEqual([version.value for version in read.values], [b"66"])
        self.equal(cluster)

    def test_contexts_page_tokens_and_request_ids_pass_between_old_and_new_nodes(self):
        cluster = self.cluster(OLD, NEW, OLD)
        tables = {name: (name, 3) for name in ("dotted_version_vector", "vector_clock", "last_write_wins")}
        tables["passed_on"] = "dotted_version_vector", 1  # With one replica, the other nodes must forward the writes.
        with cluster.operator(0) as operator:
            for name, (resolver, replicas) in tables.items():
                operator.create_table(admin.CreateTableRequest(name=name, resolver=resolver, replicas=replicas))
        for name in tables:
            cluster.wait_table(name)
        for giver, taker in ((0, 1), (1, 0)):
            with cluster.store(giver) as given, cluster.store(taker) as taken:
                for name, (resolver, replicas) in tables.items():
                    for number in range(1 if replicas == 3 else 12):
                        with self.subTest(table=name, giver=giver, taker=taker, number=number):
                            self.contexts(given, taken, name, b"%d-%d-%d" % (giver, taker, number), resolver != "last_write_wins")
                self.pages(given, taken)
                self.request_ids(given, taken, b"again-%d-%d" % (giver, taker))

    def contexts(self, given, taken, table, key, siblings):
        def read(store):
            return store.get(GetRequest(table=table, key=key, options=ALL))

        def put(store, value, **more):
            return store.put(PutRequest(table=table, key=key, value=value, options=ALL, **more)).context

        def there():
            return [sorted(version.value for version in read(store).values) for store in (given, taken)]

        put(given, b"a")
        put(taken, b"b")
        self.assertEqual(there(), [[b"a", b"b"] if siblings else [b"b"]] * 2)
        put(taken, b"both", context=read(given).context)
        self.assertEqual(there(), [[b"both"]] * 2)
        put(taken, b"next", context=put(given, b"c", overwrite=True))
        self.assertEqual(there(), [[b"next"]] * 2)
        if siblings:  # With last_write_wins, a conditional put does not compare contexts.
            taken.put_if(PutIfRequest(table=table, key=key, value=b"if", expected=read(given).context, options=ALL))
            self.assertEqual(there(), [[b"if"]] * 2)
        self.assertTrue(taken.remove(RemoveRequest(table=table, key=key, context=read(given).context, options=ALL)).found)
        self.assertEqual(there(), [[]] * 2)
        put(taken, b"after a removal", context=read(given).context)
        self.assertEqual(there(), [[b"after a removal"]] * 2)

    def pages(self, given, taken):
        keys = {b"page-%02d" % number for number in range(20)}
        given.multi_put(MultiPutRequest(table="default", items=[PutItem(key=key, value=b"v", overwrite=True) for key in keys], options=ALL))
        found, page, stores = [], None, [given, taken]
        while page is not None or not found:
            answer = stores[0].scan(ScanRequest(table="default", prefix=b"page-", limit=3, page=page, options=QUORUM))
            found += [entry.key for entry in answer.entries]
            page = answer.page
            stores.reverse()
        self.assertEqual((len(found), set(found)), (len(keys), keys))

    def request_ids(self, given, taken, key):
        """Checks that a put that is retried on another node is applied once."""
        request = PutRequest(table="default", key=key, value=b"once", options=RequestOptions(
            request_id=os.urandom(16), consistency=Consistency(level=constants.LEVEL_ALL)))
        for store in (given, taken, given):
            store.put(request)
        self.assertEqual([version.value for version in taken.get(GetRequest(table="default", key=key, options=ALL)).values], [b"once"])


class Hints(Mixed):
    def test_hints_are_delivered_from_old_nodes_to_new_ones_and_vice_versa(self):
        cluster = self.cluster(OLD, NEW, OLD)
        for absent in (1, 2):  # With n2 down, old nodes keep hints for a new node. With n3 down, an old and a new node keep hints for an old one.
            cluster.kill(absent)
            wait_until("it to be down", lambda: cluster.standing(0, absent).state == "down")
            keys = [b"hint-%d-%03d" % (absent, number) for number in range(60)]
            there = [number for number in range(3) if number != absent]
            for number, key in enumerate(keys):
                with cluster.store(there[number % 2]) as store:
                    store.put(PutRequest(table="default", key=key, value=value_of(key), options=TWO))
            for number in there:
                wait_until("hints of n%d" % (number + 1), lambda number=number: cluster.hints_owed_by(number) > 0)
            cluster.restart(absent)
            cluster.wait_settled()
            self.equal(cluster)


class Rebuild(Mixed):
    def test_an_emptied_node_is_rebuilt_from_old_and_new_nodes(self):
        cluster = self.cluster(OLD, NEW, OLD, cluster__replace_dead_node_after="2 s")
        keys = [b"before-%04d" % number for number in range(500)]
        self.fill(cluster, keys)
        for empty in (1, 2):
            cluster.kill(empty)
            shutil.rmtree(cluster.daemons[empty].data)
            cluster.restart(empty)
            cluster.wait_settled()
            with cluster.store(empty) as store:
                wait_until("answers of all three for all keys", lambda: not missing(store, keys, ALL))
        self.equal(cluster)


class Rebalancing(Mixed):
    def test_a_new_node_replaces_an_old_one_in_a_cluster_of_both_versions(self):
        cluster = self.cluster(OLD, OLD, OLD)
        keys = [b"moved-%04d" % number for number in range(500)]
        self.fill(cluster, keys)
        self.upgrade(cluster, 0)
        newcomer = cluster.newcomer("n4", cluster__join="manual", **SMALL).start()
        cli = Cli(cluster.daemons[0])
        wait_until("n4 to wait", lambda: b"n4 is waiting to join" in cli("cluster", "status").stdout)
        planned = cli("--json", "cluster", "plan", "--join", "n4", "--leave", "n3")
        self.assertEqual(planned.returncode, 0, planned.stderr)
        begun = cli("cluster", "commit", json.loads(planned.stdout)["plan"])
        self.assertEqual(begun.returncode, 0, begun.stderr)
        wait_until("the end of rebalancing", lambda: b"no rebalancing in progress" in cli("cluster", "status").stdout, 4 * PATIENCE_S)
        self.assertEqual(cluster.terminate(2), 0)
        cluster.daemons[2] = newcomer
        cluster.wait_settled()
        for number in range(3):
            with cluster.store(number) as store:
                wait_until("all of them, without n3", lambda: not missing(store, keys, ALL))
        self.equal(cluster)

    def upgrade(self, cluster, number):
        self.assertEqual(cluster.terminate(number), 0)
        cluster.daemons[number].run_by(NEW)
        cluster.restart(number)
        cluster.wait_settled()


class Upgrade(Mixed):
    long = True  # run.py starts long classes first.
    can_go_back = OLD == LATEST  # Whether a downgrade works even after all nodes were upgraded.

    def test_a_rolling_upgrade_and_downgrade_under_load_loses_no_write(self):
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        with cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"held", value=b"read before", options=ALL))
            held = store.get(GetRequest(table="default", key=b"held", options=ALL)).context
        endpoints = [daemon.endpoint for daemon in cluster.daemons]
        traffic = Traffic([lambda at=at: contextlib.closing(Client(endpoints[at:] + endpoints[:at])) for at in range(3)], "upgrade")

        def turn(number, build):
            if number == 1:
                cluster.kill(number)
            else:
                self.assertEqual(cluster.terminate(number), 0)
            cluster.daemons[number].run_by(self.build(build))
            cluster.restart(number)
            cluster.wait_settled()
            count = len(traffic.acknowledged)
            wait_until("more writes", lambda: len(traffic.acknowledged) > count + 50 or traffic.errors)

        try:
            turn(0, NEW)
            turn(0, OLD)  # Downgrade the node while the other nodes still run the old release.
            for build in (NEW, OLD, NEW) if self.can_go_back else (NEW,):
                for number in range(3):
                    turn(number, build)
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        self.whole(cluster, traffic.acknowledged)
        with cluster.store(1) as store:
            store.put(PutRequest(table="default", key=b"held", value=b"written after", context=held, options=ALL))
            read = store.get(GetRequest(table="default", key=b"held", options=ALL))
            self.assertEqual([version.value for version in read.values], [b"written after"])
        with cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="since"))
        cluster.wait_table("since")
        self.tries_the_old_programs(cluster, 2)
        self.whole(cluster, traffic.acknowledged)

    def whole(self, cluster, keys):
        """Waits until all three nodes can read all keys. The link to a node that has just started may not be up yet."""
        for number in range(3):
            with cluster.store(number) as store:
                wait_until("all keys at n%d" % (number + 1), lambda store=store: not missing(store, keys, ALL))
        self.equal(cluster)

    def tries_the_old_programs(self, cluster, number):
        """Starts the old release on data that the new one wrote. It must either serve or refuse to start with an error, and must
        not damage the data."""
        daemon = cluster.daemons[number]
        self.assertEqual(cluster.terminate(number), 0)
        daemon.run_by(self.old)
        daemon.launch()
        wait_until("a ready line or an end", lambda: READY.search(daemon.log()) or not daemon.alive())
        if daemon.alive():
            self.assertEqual(cluster.terminate(number), 0)
        else:
            self.assertEqual(daemon.process.returncode, 1, daemon.log())
            self.assertIn("format", daemon.log())
        daemon.run_by(NEW)
        cluster.restart(number)
        cluster.wait_settled()


class TlsAndFeeds(Mixed):
    """The old release must be 0.11.0 or later."""

    def test_tls_is_enabled_on_new_nodes_while_an_old_node_stays_plaintext(self):
        cluster = self.cluster(OLD, NEW, NEW)
        keys(cluster.workspace, "init", "--cluster", cluster.name)
        for number, daemon in list(enumerate(cluster.daemons))[1:]:
            keys(cluster.workspace, "node", daemon.name)
            daemon.environment.update(ASHLAR_SECURITY_MODE="both",
                                      ASHLAR_SECURITY_BUNDLE=cluster.workspace.file("keys/node-%s.pem" % daemon.name))
            self.assertEqual(cluster.terminate(number), 0)
            cluster.restart(number)
            cluster.wait_settled()
        for writer in range(3):
            with cluster.store(writer) as store:
                store.put(PutRequest(table="default", key=b"by %d" % writer, value=value_of(b"by %d" % writer), options=ALL))
        for reader in range(3):
            with cluster.store(reader) as store:
                self.assertEqual(lost(store, [b"by 0", b"by 1", b"by 2"], ALL), [])

    def test_a_follower_switches_between_old_and_new_nodes_without_a_snapshot(self):
        cluster = self.cluster(OLD, NEW, OLD)
        position = cluster.workspace.file("position")
        made = Cli(cluster.daemons[1])("table", "create", "events", "--changes", "1h")
        self.assertEqual(made.returncode, 0, made.stderr)
        cluster.wait_table("events")
        caught_up(Cli(cluster.daemons[0], build=self.old), "events", "--position", position)
        for node, build in (1, NEW), (0, NEW), (1, self.old), (2, self.old):
            cli = Cli(cluster.daemons[node], build=build)
            written = {"%d-%d-%d" % (node, build == NEW, number) for number in range(20)}
            fill(cli, "events", written)
            lines = caught_up(cli, "events", "--position", position)
            self.assertEqual([line for line in lines if "snapshot" in line], [])
            self.assertLessEqual(written, {line["key"] for line in lines})


class Forwarding(Mixed):
    """The tables have one replica, so each of the two nodes forwards about half of the keys to the other. The old release must be 0.15.0
    or later."""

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
    """The old release must be 0.15.0 or later."""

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
    """The old release must be 0.15.0 or later. cases_mixed_feed.py has the mirrors of 0.11.0."""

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


class Writer(threading.Thread):
    """Writes new keys to a table of each resolver and increments two counters, through the Python library, until it is stopped."""

    def __init__(self, cluster):
        super().__init__()
        self.store = ashlar.connect([daemon.endpoint for daemon in cluster.daemons], timeout=30)
        self.stopped = threading.Event()
        self.rounds, self.errors = 0, []
        self.written = {table: [] for table in RESOLVERS if table != "crdt"}
        self.counters = {"serial": lambda: self.store.table("serial").increment("hits"), "crdt": lambda: self.store.table("crdt").counter("hits").add(1)}
        self.counted, self.unknown = dict.fromkeys(self.counters, 0), dict.fromkeys(self.counters, 0)

    def run(self):
        try:
            while not self.stopped.wait(0.02):
                self.write_round(b"round-%d" % self.rounds)
                self.rounds += 1
        except Exception as error:
            self.errors.append(repr(error))
        finally:
            self.store.close()

    def write_round(self, key):
        for table, written in self.written.items():
            with contextlib.suppress(ashlar.OutcomeUnknown):
                self.store.table(table).put(key, value_of(key))
                written.append(key)
        for name, counter in self.counters.items():
            try:
                counter()
                self.counted[name] += 1
            except ashlar.OutcomeUnknown:
                self.unknown[name] += 1


class UpgradeOfAllTables(Mixed):
    """The old release must have serial tables, and must be able to read what current nodes store."""

    long = True

    def test_a_rolling_upgrade_and_downgrade_under_load_loses_no_write_and_counts_none_twice(self):
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        for table in RESOLVERS:
            self.create(cluster, table, "--resolver", table, "--changes", "1h")
        writer = Writer(cluster)
        writer.start()
        try:
            for build in NEW, self.old:
                for number, daemon in enumerate(cluster.daemons):
                    self.assertEqual(daemon.terminate(), 0)
                    daemon.run_by(build)
                    cluster.restart(number)
                    cluster.wait_settled()
                    enough = writer.rounds + 10
                    wait_until("more writes", lambda: writer.rounds >= enough or writer.errors)
        finally:
            writer.stopped.set()
            writer.join()
        self.assertEqual(writer.errors, [])
        with cluster.store(0) as store:
            def values(table, key):
                return {version.value for version in store.get(GetRequest(table=table, key=key, options=QUORUM)).values}

            for table, written in writer.written.items():
                self.assertGreater(len(written), 0, table)
                self.assertEqual([key for key in written if values(table, key) != {value_of(key)}], [], table)
            for table, counted in writer.counted.items():
                total, = map(int, values(table, b"hits"))
                self.assertIn(total, range(max(counted, 1), counted + writer.unknown[table] + 1), table)
        # A node that has just been downgraded gets background messages in the newer protocol, until its peers hear of the change.
        self.equal(cluster, tuple(name for name in NOT_UNDERSTOOD if name != "refused_protocol"))
