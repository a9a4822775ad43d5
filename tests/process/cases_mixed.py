"""Clusters that mix released and current nodes: forming a ring, causal contexts, hints, rebuilding, rebalancing, TLS and change feeds
(see mixed.py)."""

import json
import os
import shutil

from cases_crdt import increment
from cases_elastic import PatientTraffic
from cases_feed import caught_up, fill
from cases_moving import COPIES_STORED, counter, put_all
from cases_tls_nodes import keys
from client import *  # noqa: F403
from harness import PATIENCE_S, Cli, plugin_directory, wait_until
from mixed import NEW, OLD, QUORUM, SMALL, Mixed, load_tests  # noqa: F401
from traffic import ALL, TWO, lost, missing, value_of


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

    def test_the_cli_does_not_let_an_old_node_delete_the_copies_in_an_omitted_data_centre(self):
        cluster = self.cluster(OLD, NEW, NEW, OLD, dcs=2, replicator__use="datacentre_aware")
        old = Cli(cluster.daemons[0])
        for table, replicas in ("listed", "dc1=2,dc2=2"), ("plain", "2"):
            self.create(cluster, table, "--replicas", replicas)
            before = old.json("table", "describe", table)[1]["copies_wanted"]
            for slip in "dc1=2", "dc1=2,DC2=2", "dc1=2,DC2=0":
                for more in [], ["--force"]:
                    refused = old("table", "alter", table, "--replicas", slip, *more)
                    self.assertEqual(refused.returncode, 1, (table, slip))
                    self.assertIn(b"delete any copies in dc2", refused.stderr)
            self.assertEqual(old.json("table", "describe", table)[1]["copies_wanted"], before)
        self.assertEqual(old("table", "alter", "listed", "--replicas", "dc1=0,dc2=0").returncode, 1)
        code, altered = old.json("table", "alter", "listed", "--replicas", "dc1=2,dc2=0")
        self.assertEqual((code, altered["per_datacentre"]), (0, {"dc1": 2}))
        # The old node's view of a table may be outdated, so even a data centre without copies must be named.
        self.assertIn(b"delete any copies in dc2", old("table", "alter", "listed", "--replicas", "dc1=1").stderr)
        self.assertIn(b"more than one replica count", old("table", "alter", "listed", "--replicas", "dc1=2,dc2=0,dc2=2").stderr)
        # A node that has just restarted would not know of a data centre that has joined meanwhile.
        with cluster.daemons[1].paused(), cluster.daemons[2].paused(), cluster.daemons[3].paused():
            cluster.daemons[0].kill()
            cluster.daemons[0].start()
            self.assertIn(b"knows all data centres", old("table", "alter", "plain", "--replicas", "dc1=2,dc2=2").stderr)

    def test_a_replica_list_passes_over_a_node_that_has_left_and_must_name_a_planned_data_centre(self):
        cluster = self.cluster(OLD, NEW, NEW, NEW, dcs=2, replicator__use="datacentre_aware")
        old, left = cluster.daemons[0], cluster.daemons[3]
        self.create(cluster, "t", "--replicas", "1")
        new = Cli(cluster.daemons[1])
        for change in ("--leave", "n4"), ("--datacentre", "n2=dc3"):
            plan = new.json("cluster", "plan", *change, "--allow", "few-nodes")[1]["plan"]
            self.assertEqual(new("cluster", "commit", plan).returncode, 0)
            wait_until("the rebalancing", lambda: not new.json("cluster", "status")[1]["plan"], 3 * PATIENCE_S)
        wait_until("n4 knows that it has left", lambda: cluster.status(3).removed)
        cli = Cli(old, admin=left.admin_endpoint + "," + old.admin_endpoint)
        # After each change, the old node is briefly ahead of what it has heard from the others.
        self.assertEqual(Cli(old)("table", "alter", "t", "--ttl", "1h").returncode, 0)
        self.assertIn(b"delete any copies in dc3", cli("table", "alter", "t", "--replicas", "dc1=1,dc2=1").stderr)
        code, altered = cli.json("table", "alter", "t", "--replicas", "dc1=1,dc2=1,dc3=1")
        self.assertEqual((code, altered["per_datacentre"]), (0, {"dc1": 1, "dc2": 1, "dc3": 1}))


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
        self.switch(cluster, 0, NEW)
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

    def join_beside_writes(self, cluster, newcomer):
        """Adds n4 while clients write through every member, and checks that none of their writes fails or is lost."""
        cli = Cli(cluster.daemons[1])
        wait_until("n4 to wait", lambda: b"n4 is waiting to join" in cli("cluster", "status").stdout)
        traffic = PatientTraffic(cluster.stores(0, 1, 2), "beside", pause_s=0.01)
        self.addCleanup(traffic.join)
        planned = cli("--json", "cluster", "plan", "--join", "n4")
        self.assertEqual(planned.returncode, 0, planned.stderr)
        begun = cli("cluster", "commit", json.loads(planned.stdout)["plan"])
        self.assertEqual(begun.returncode, 0, begun.stderr)
        wait_until("the end of rebalancing", lambda: b"no rebalancing in progress" in cli("cluster", "status").stdout, 4 * PATIENCE_S)
        self.assertEqual(traffic.join().errors, [])
        cluster.daemons.append(newcomer)
        cluster.wait_settled()
        with cluster.store(3) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL), [])
        self.equal(cluster)

    def test_a_new_node_loads_data_from_both_versions_while_clients_write(self):
        # Each partition is large enough to be loaded directly into SSTables.
        few = {"partitioner__equal_partitions__partitions": "16"}
        cluster = self.cluster(OLD, NEW, OLD, **few)
        values = {b"large-%04d" % number: os.urandom(10_000) for number in range(10000)}
        put_all(cluster, list(values), values.get)
        newcomer = cluster.newcomer("n4", cluster__join="manual", **{**SMALL, **few}).start()
        self.join_beside_writes(cluster, newcomer)
        self.assertGreater(counter(newcomer, COPIES_STORED), 0)
        self.assertGreater(counter(newcomer, "repair_loaded_bytes"), 0)
        with cluster.store(3) as store:
            for key, value in list(values.items())[::25]:
                read = store.get(GetRequest(table="default", key=key, options=ALL))
                self.assertTrue([version.value for version in read.values] == [value], key)

    def test_an_old_node_joins_new_ones_while_clients_write_and_is_sent_no_early_copies(self):
        cluster = self.cluster(NEW, NEW, NEW)
        newcomer = cluster.newcomer("n4", cluster__join="manual", **SMALL)
        newcomer.run_by(self.old)
        self.join_beside_writes(cluster, newcomer.start())
        self.assertEqual([cluster.counter(number, 'early_copies{result="sent"}') for number in range(3)], [0, 0, 0])
        self.assertGreater(sum(cluster.counter(number, 'early_copies{result="skipped"}') for number in range(3)), 0)


class TlsAndFeeds(Mixed):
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
