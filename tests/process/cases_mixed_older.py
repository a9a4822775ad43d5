"""Current nodes in a cluster with older releases: 0.15.0, 0.11.0, 0.8.0 and 0.6.0, each of which lacks some features, and 0.2.0, which
is rejected. See cases_mixed.py."""

import os

import cases_mixed
import seats
from cases_mixed import NEW, OLD, SMALL, V0_6, V0_8, V0_11, V0_15, Mixed, load_tests  # noqa: F401
from cases_tls_nodes import SecureCluster, UnderLoad, keys
from cases_tokens import id_of, status_with
from client import *  # noqa: F403
from harness import ROOT, Cli, Workspace, wait_until
from traffic import ALL, TWO, missing, value_of

TOO_OLD = os.path.join(ROOT, "build-released-0.2.0")


class ServingBeside015(cases_mixed.Serving):
    old = V0_15


class TokensBeside015(cases_mixed.ClientTokens):
    old = V0_15


class HintsBeside015(cases_mixed.Hints):
    old = V0_15


class RebuildBeside015(cases_mixed.Rebuild):
    old = V0_15


class RebalancingBeside015(cases_mixed.Rebalancing):
    old = V0_15


class UpgradeFrom015(cases_mixed.Upgrade):
    old = V0_15


class TlsAndFeedsBeside015(cases_mixed.TlsAndFeeds):
    old = V0_15


class ForwardingBeside015(cases_mixed.Forwarding):
    old = V0_15


class HttpApiBeside015(cases_mixed.HttpApi):
    old = V0_15


class MirrorsBeside015(cases_mixed.Mirrors):
    old = V0_15


class UpgradeOfAllTablesFrom015(cases_mixed.UpgradeOfAllTables):
    old = V0_15


class ServingBeside011(cases_mixed.Serving):
    old = V0_11


class TokensBeside011(cases_mixed.ClientTokens):
    old = V0_11


class HintsBeside011(cases_mixed.Hints):
    old = V0_11


class RebuildBeside011(cases_mixed.Rebuild):
    old = V0_11


class RebalancingBeside011(cases_mixed.Rebalancing):
    old = V0_11


class UpgradeFrom011(cases_mixed.Upgrade):
    old = V0_11


class TlsAndFeedsBeside011(cases_mixed.TlsAndFeeds):
    old = V0_11


class ServingBeside08(cases_mixed.Serving):
    old = V0_8


class UpgradeFrom08(cases_mixed.Upgrade):
    old = V0_8


class ServingBeside06(cases_mixed.Serving):
    old = V0_6


class TokensBeside06(cases_mixed.ClientTokens):
    old = V0_6


class UpgradeFrom06(cases_mixed.Upgrade):
    old = V0_6
    can_go_back = False


class BearerTokens(Mixed):
    old = V0_11

    def switch(self, cluster, build):
        """Starts the stopped third node with this build, and with the HTTP API if the build has one."""
        daemon = cluster.daemons[2]
        daemon.run_by(build)
        daemon.start(**({"ASHLAR_LISTEN_API": "127.0.0.1:0"} if build == NEW else {}))
        cluster.wait_settled()

    def ok(self, cli, *words):
        done = cli(*words)
        self.assertEqual(done.returncode, 0, (words, done.stderr))
        return done.stdout.decode()

    def test_the_first_token_waits_for_all_nodes_and_revoking_the_last_one_allows_a_downgrade(self):
        cluster = self.cluster(NEW, NEW, OLD, keep_disk_format=True)
        cli, third = Cli(cluster.daemons[0]), cluster.daemons[2]
        for daemon, reason in (cluster.daemons[0], "requires version 0.15.0 or later.*n3"), (third, "tokens require version 0.15.0 or later"):
            refused = Cli(daemon)("token", "create", "shop")
            self.assertEqual((refused.returncode, refused.stdout), (1, b""))
            self.assertRegex(refused.stderr.decode(), reason)

        self.assertEqual(cluster.terminate(2), 0)
        self.switch(cluster, NEW)
        token = self.ok(cli, "token", "create", "shop").strip()
        self.ok(Cli(third, build=self.old), "rights", "--apply", cluster.workspace.file("acl.json", self.ok(cli, "acl", "--json")))
        self.assertEqual(status_with(token, third), 200)

        self.assertEqual(cluster.terminate(2), 0)
        third.run_by(self.old)
        self.assertIn("0.15.0", third.refuses()[1])
        self.switch(cluster, NEW)
        self.ok(Cli(third), "token", "revoke", id_of(token))
        self.assertEqual(cluster.terminate(2), 0)
        self.switch(cluster, self.old)
        self.ok(Cli(third, build=self.old), "put", "key", "value", "--level", "all")
        self.assertEqual(self.ok(cli, "get", "key", "--level", "all"), "value")


class TooOld(Mixed):
    old = TOO_OLD

    def test_a_node_that_is_too_old_is_refused_and_the_suggested_upgrade_path_works(self):
        self.need(V0_6)
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        keys = [b"kept-%03d" % number for number in range(100)]
        self.fill(cluster, keys)
        advice = "That node runs a release before 0.4.0: upgrade all such nodes to 0.6.0 first"
        self.restart(cluster, 0, NEW)
        wait_until("the advice in the log", lambda: advice in cluster.daemons[0].log())
        wait_until("the advice in the status", lambda: advice in " ".join(Cli(cluster.daemons[0])("status").stdout.decode().split()))
        with cluster.store(1) as store:
            wait_until("the others to serve without it", lambda: not missing(store, keys, TWO))
        for build in V0_6, NEW:
            for number in range(3):
                self.restart(cluster, number, build)
                cluster.wait_settled()
        with cluster.store(0) as store:
            wait_until("all keys at all three", lambda: not missing(store, keys, ALL))

    def restart(self, cluster, number, build):
        self.assertEqual(cluster.terminate(number), 0)
        cluster.daemons[number].run_by(build)
        cluster.restart(number)


class RequestIds(Mixed):
    old = V0_6

    def test_request_ids_are_stored_only_after_all_nodes_are_upgraded_and_a_downgrade_is_then_refused(self):
        cluster = self.cluster(OLD, NEW, NEW, keep_disk_format=True)

        def put(number):
            options = RequestOptions(request_id=os.urandom(16), consistency=Consistency(level=constants.LEVEL_ALL))
            with cluster.store(number) as store:
                store.put(PutRequest(table="default", key=b"named", value=value_of(b"named"), overwrite=True, options=options))

        def ledger_format(daemon):
            with open(os.path.join(daemon.data, "ledger"), "rb") as ledger:
                return int.from_bytes(ledger.read(12)[8:], "little")

        for number in range(3):
            put(number)
        self.equal(cluster)
        self.assertNotIn(700, map(ledger_format, cluster.daemons))
        first = cluster.daemons[0]
        self.assertEqual(cluster.terminate(0), 0)
        first.run_by(NEW)
        cluster.restart(0)
        cluster.wait_settled()
        wait_until("all to know of it", lambda: set(map(ledger_format, cluster.daemons)) == {700})
        put(1)
        self.assertEqual(cluster.terminate(0), 0)
        first.run_by(self.old)
        first.launch()
        wait_until("an end", lambda: not first.alive())
        self.assertRegex(first.log(), "has format 700, .*: use Ashlar 0.7.0 or later")


class Serial(Mixed):
    old = V0_6

    def test_a_serial_table_is_refused_until_the_last_node_is_upgraded(self):
        cluster = self.cluster(NEW, NEW, OLD)
        for daemon in cluster.daemons:
            done = Cli(daemon)("table", "create", "seats", "--resolver", "serial")
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertRegex(done.stderr.decode(), "serial" if daemon.name == "n3" else r"n3\. Start them with 0\.8\.0 or later")
        self.assertFalse(any(cluster.knows(number, "seats") for number in range(3)))
        self.assertEqual(cluster.terminate(2), 0)
        cluster.daemons[2].run_by(NEW)
        cluster.restart(2)
        cluster.wait_settled()
        wait_until("all to know of it", lambda: Cli(cluster.daemons[0])("table", "create", "seats", "--resolver", "serial").returncode == 0)
        cluster.wait_table("seats")
        table = seats.Seats(cluster, "seats")
        self.assertEqual([table.put_if(b"12A", b"%d" % at, at=at).stored for at in (2, 1, 0)], [True, False, False])


class Security(UnderLoad, Mixed):
    old = V0_6

    def test_certificates_and_the_ca_can_be_renewed_although_an_old_node_needs_an_explicit_reload(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = SecureCluster(workspace, "required", build=V0_6, **SMALL)
        for daemon in cluster.daemons[1:]:
            daemon.run_by(NEW)
        cluster.reloaded = cluster.daemons[:1]
        cluster.start()
        self.under_load(cluster, lambda: cluster.renew("--all"))
        for _ in "both are trusted", "the new one signs", "the old one goes":
            self.under_load(cluster, lambda: cluster.renew("--authority", "--allow-missing"))
        said = cluster.command()("cert", "status", "--dir", workspace.file("keys")).stdout.decode()
        self.assertRegex(said, r"from the latest step:\s+clients of n1 \(its version does not report clients; upgrade it\)")
        cluster.wait_settled()

    def test_permissions_need_all_nodes_upgraded_and_old_clients_work_in_a_restricted_cluster(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = SecureCluster(workspace, "required", build=V0_6, **SMALL)
        for daemon in cluster.daemons[:2]:
            daemon.run_by(NEW)
        cluster.start()
        keys(workspace, "client", "web")

        def run(build, user, line):
            done = Cli(cluster.daemons[0], build=build)("--tls-dir" if build == NEW else "--keys", workspace.file("keys/client-" + user), *line.split())
            return done.returncode, (done.stdout + done.stderr).decode()

        for line in "cluster grant admin admin", "table alter default --read-only":
            code, said = run(NEW, "admin", line)
            self.assertTrue(code and "n3" in said, said)
        self.assertEqual(cluster.terminate(2), 0)
        cluster.daemons[2].run_by(NEW)
        cluster.restart(2)
        cluster.wait_settled()

        def close():
            for line in "cluster grant admin admin", "table grant default web read,write", "cluster alter --restricted --tables-restricted":
                for build, user, words in (NEW, "admin", line), (V0_6, "web", "put k v"):
                    code, said = run(build, user, words)
                    self.assertEqual(code, 0, said)

        self.under_load(cluster, close)
        self.assertEqual(run(V0_6, "web", "get k"), (0, "v"))
        self.assertIn("ashlar cluster grant web admin", run(V0_6, "web", "table create mine")[1])
        self.assertEqual(run(V0_6, "admin", "table create mine")[0], 0)
