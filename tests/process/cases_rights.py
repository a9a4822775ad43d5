"""Access control on real nodes: two teams and an auditor, restricting a cluster under load, stolen certificates and the audit
file."""

import contextlib
import json
import os
import re
import resource
import shlex
import signal
import socket

from cases_crdt import increment
from cases_tls_nodes import SETTINGS, SecureCluster, UnderLoad, keys
from certificates import Authority, client_context, openssl
from client import *  # noqa: F403
from harness import Cli, Workspace, manual_section, plugin_directory, wait_until
from monitoring import ask

NOT_AUTHORIZED = constants.ERROR_NOT_AUTHORIZED


def refusal_of(call, request):
    """Makes the call and returns the error message if it is refused as not authorised. Returns None if it succeeds or fails for
    another reason."""
    try:
        call(request)
    except StoreError as error:
        return error.detail if error.error_code == NOT_AUTHORIZED else None
    return None


class WithUsers(UnderLoad):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def one_node(self, *users, **settings):
        self.make_keys(*users, init=True)
        keys(self.workspace, "node", "node1")
        self.daemon = self.workspace.daemon(security__mode="required", security__bundle=self.workspace.file("keys/node-node1.pem"),
                                            listen__http="127.0.0.1:0", **settings).start()
        return self.daemon

    def three_nodes(self, *users):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS).start()
        self.make_keys(*users)
        self.daemon = cluster.daemons[0]
        return cluster

    def make_keys(self, *users, init=False):
        if init:
            keys(self.workspace, "init")
        for user in users:
            keys(self.workspace, "client", user)

    def tls(self, user):
        return client_context(self.workspace.file("keys/client-" + user))

    def run_as(self, user, line, daemon=None, **more):
        """Runs the CLI with the certificate of `user`, which is the name of a client or the bundle file of a node. Returns the exit
        code and the output."""
        folder = self.workspace.file("keys/" + (user if user.endswith(".pem") else "client-" + user))
        words = shlex.split(line) + (["--dir", self.workspace.file("keys")] if line.startswith(("cert ", "keys ")) else [])
        done = Cli(daemon or self.daemon)("--tls-dir", folder, *words, **more)
        return done.returncode, (done.stdout + done.stderr).decode()

    def does(self, user, line, **more):
        code, said = self.run_as(user, line, **more)
        self.assertEqual(code, 0, "%s: %s" % (line, said))
        return said

    def cannot(self, user, line, words, **more):
        code, said = self.run_as(user, line, **more)
        self.assertNotEqual(code, 0, "%s: %s" % (line, said))
        self.assertIn(words, said)
        return said


class EachCall(WithUsers):
    def test_every_call_needs_its_permission_and_a_refusal_keeps_the_connection(self):
        users = ["nobody", "read", "write", "status", "operate", "backup"]
        daemon = self.one_node(*users)
        for user in users[1:] + ["admin"]:
            self.does("admin", "cluster grant %s %s" % (user, user))
        self.does("admin", "table create seats --resolver serial")
        self.does("admin", "table alter default --changes 1h")
        self.does("admin", "cluster alter --restricted --tables-restricted")
        key = {"table": "default", "key": b"k"}
        of_clients = {
            "hello": (HelloRequest(), users), "ring": (RingRequest(), users), "get": (GetRequest(**key), ["read"]),
            "exists": (ExistsRequest(**key), ["read"]), "multi_get": (MultiGetRequest(table="default", keys=[b"k"]), ["read"]),
            "scan": (ScanRequest(table="default"), ["read"]), "put": (PutRequest(value=b"v", **key), ["write"]),
            "remove": (RemoveRequest(**key), ["write"]), "multi_put": (MultiPutRequest(table="default", items=[]), ["write"]),
            "replace": (PutRequest(value=b"v", **key), ["write"]), "put_if": (PutIfRequest(value=b"v", expected=b"", **key), []),
            "increment": (IncrementRequest(table="seats", key=b"n", amount=1), []),
            "wait_for_write": (WaitRequest(**key), ["read"]), "changes": (ChangesRequest(table="default"), ["read"]),
            "settle": (SettleRequest(table="seats", key=b"k", request_id=b"r" * 16), ["write"])}
        status = ["status", "operate", "backup"]
        of_operators = {
            "describe_tables": (admin.DescribeTablesRequest(name="default"), users[1:]), "status": (admin.StatusRequest(), status),
            "config": (admin.ConfigRequest(), status), "plugins": (admin.PluginsRequest(), status),
            "ownership": (admin.OwnershipRequest(), status), "errands": (admin.ErrandsRequest(), status),
            "open_console": (admin.OpenConsoleRequest(), status), "describe_cluster": (admin.DescribeClusterRequest(), status),
            "check_stop": (admin.CheckStopRequest(nodes=[], ignored_tables=[]), status),
            "history": (admin.HistoryRequest(), status), "unnamed_uses": (admin.UnnamedUsesRequest(), status),
            "slow_requests": (admin.SlowRequestsRequest(), status),
            "explain_key": (admin.ExplainKeyRequest(**key), ["read"]), "change_ring": (admin.ChangeRingRequest(action="pause"), ["operate"]),
            "scrub": (admin.ScrubRequest(), ["operate"]), "repair": (admin.RepairRequest(), ["operate"]),
            "cancel_errand": (admin.CancelErrandRequest(errand=1), ["operate"]),
            "checkpoint": (admin.CheckpointRequest(checkpoint=9), ["backup"]),
            "read_checkpoint": (admin.ReadCheckpointRequest(checkpoint=9, file="f", offset=0, bytes=1), ["backup"]),
            "create_table": (admin.CreateTableRequest(name="t"), []), "alter_table": (admin.CreateTableRequest(name="t"), []),
            "set_table": (admin.SetTableRequest(name="t"), []), "drop_table": (admin.DropTableRequest(name="t"), []),
            "rename_table": (admin.RenameTableRequest(name="t", new_name="u"), []), "set_cluster": (admin.SetClusterRequest(), [])}
        for kind, port, service, calls in ((Store, daemon.client_port, Ashlar, of_clients),
                                           (Operator, daemon.admin_port, AshlarAdmin, of_operators)):
            self.assertEqual(set(calls), {name for name in vars(service.Iface) if not name.startswith("_")})
            for user in users + ["admin"]:
                with kind(port, tls=self.tls(user)) as connection:
                    for name, (request, allowed) in calls.items():
                        why = refusal_of(getattr(connection, name), request)
                        self.assertEqual(why is None, user in allowed + ["admin"], "%s by %s: %s" % (name, user, why))
                        if why:
                            self.assertRegex(why, "^'%s' may not .*: ashlar (table|cluster) grant .*%s " % (user, user))
        for user, path, code in [("read", "/metrics", 403), ("status", "/metrics", 200), ("read", "/api/v1/tables", 403),
                                 ("status", "/api/v1/rights", 200), ("status", "/api/v1/unnamed", 200), ("nobody", "/ready", 200)]:
            self.assertEqual(ask(daemon.http_port, path, tls=self.tls(user))[0], code, (user, path))
        self.assertIn("'read' may not read /metrics. An administrator can grant access with: ashlar cluster grant read status",
                      ask(daemon.http_port, "/metrics", tls=self.tls("read"))[2])

    def test_the_user_name_is_the_whole_common_name_or_the_first_uri_of_the_certificate(self):
        own = Authority(self.workspace.file("own"))
        daemon = self.workspace.daemon(security__mode="required", security__bundle=own.bundle()).start()
        for name, names, user in [("Ann O'Neil", "", "Ann O'Neil"), ("a,b", "", ""), ("+web", "", ""), ("web\x01", "", ""),
                                  ("", "URI:spiffe://shop/web", "spiffe://shop/web")]:
            with Store(daemon.client_port, tls=own.context(own.issue(name.replace("+", r"\+"), names=names))) as store:
                self.assertEqual(store.hello(HelloRequest()).user, user)


class Teams(WithUsers):
    def test_two_teams_and_an_auditor_share_a_cluster_as_the_manual_describes(self):
        cluster = self.three_nodes("shop", "stats", "auditor")
        for line in re.findall(r"^    ashlar (.*?)(?: +#.*)?$", manual_section("access_control", "Share a cluster"), re.M):
            if not line.startswith("cert"):
                self.does("admin", line)
        self.does("shop", "put -t carts ann cup")
        self.does("stats", "update -t hits home --increment 1")
        self.assertIn("you are 'shop': read, write carts\n", self.does("shop", "acl"))
        for daemon in cluster.daemons:
            self.cannot("stats", "get -t carts ann", "ashlar table grant carts stats read", daemon=daemon)
        for line in "scan -t carts", "key explain -t carts ann", "export -t carts -o -", "table describe carts":
            self.cannot("stats", line, "'stats' may not read")
        self.cannot("auditor", "get -t carts ann", "'auditor' may not read 'carts'")
        self.assertNotIn("carts", self.does("stats", "table list"))
        self.assertIn('"resolver"', self.does("shop", "export -t carts -o -"), "with the settings of its table")
        self.cannot("stats", "table drop hits --yes", "ashlar cluster grant stats admin")

        self.does("admin", "table alter hits --rate-limit 1")
        with Store(self.daemon.client_port, tls=self.tls("stats")) as loop, self.assertRaises(StoreError) as refused:
            for _ in range(1000):
                loop.get(GetRequest(table="hits", key=b"home"))
        self.assertEqual(refused.exception.error_code, constants.ERROR_OVERLOADED)
        self.assertGreater(refused.exception.retry_after_ms, 0)
        self.assertEqual(self.does("shop", "get -t carts ann"), "cup")

        self.does("admin", "table drop hits --yes")
        cluster.kill(0)
        last = lambda: self.does("auditor", "cluster history", daemon=cluster.daemons[2]).splitlines()[-1]  # noqa: E731
        wait_until("the auditor to know", lambda: re.search(r"n1 +'admin' from 127.0.0.1 +drop table 'hits'$", last()))
        cluster.daemons[2].wait_told("changed by 'admin' from 127.0.0.1 at n1: drop table 'hits'")

    def test_a_user_who_may_only_write_does_not_learn_the_value_of_a_counter(self):
        self.one_node("meter")
        for line in "table create hits --resolver crdt --writers meter --readers admin --restricted", "update -t hits home --increment 1":
            self.does("admin" if line.startswith("table") else "meter", line)
        with Store(self.daemon.client_port, tls=self.tls("meter")) as store:
            self.assertIsNone(store.put(PutRequest(table="hits", key=b"home", value=increment(1))).sum)
            self.does("admin", "table grant hits meter read")
            self.assertEqual(store.put(PutRequest(table="hits", key=b"home", value=increment(1))).sum, 3)


class Restricting(WithUsers):
    def test_restricting_under_load_warns_of_affected_users_and_can_be_undone(self):
        cluster = self.three_nodes("report", "ann")
        cluster.tls = self.tls("admin")

        def close():
            self.assertIn("confirmed by all 3 nodes", self.does("admin", "cluster grant admin admin"))
            self.run_as("report", "get k", daemon=cluster.daemons[2])
            self.assertRegex(self.does("admin", "acl --ungranted"), r"report +read default +1 time, last \w+ ago from 127.0.0.1")
            said = self.cannot("admin", "cluster alter --restricted --tables-restricted", "this would deny access to report (read default, ")
            self.does("admin", re.search(r"\(ashlar (table grant .*?)\)", said).group(1))
            self.does("admin", "cluster alter --restricted --tables-restricted")

        self.under_load(cluster, close)
        self.cannot("report", "put k v", "'report' may not write to 'default'")
        self.assertIn("no user has access to 'hits' yet", self.does("admin", "table create hits"))
        saved = self.does("admin", "acl --json")
        self.cannot("admin", "cluster revoke admin admin", "you (admin) would no longer be an administrator")
        self.does("admin", "cluster revoke admin admin --force")
        self.cannot("admin", "status", "'admin' may not view the status")
        self.does("node-n3.pem", "cluster alter --no-restricted --no-tables-restricted", daemon=cluster.daemons[1])
        self.does("ann", "put k v")
        self.does("node-n1.pem", "acl --apply - --force", stdin=saved.encode())
        self.assertEqual(self.does("admin", "acl --json"), saved)
        self.cannot("ann", "get k", "'ann' may not read")

    def test_mistakes_in_grants_and_restrictions_are_reported_with_a_remedy(self):
        daemon = self.one_node("web")
        self.does("web", "put k v")
        self.cannot("admin", "table alter default --restricted", "this might deny access to web")
        self.assertIn("granted, but no user named 'wbe' has connected recently. Known users: admin, web",
                      self.does("admin", "table grant default wbe read"))
        self.cannot("admin", "table grant default ann operate",
                    "'operate' is a cluster permission, not a table permission; to grant it, run: ashlar cluster grant ann operate")
        self.cannot("admin", "table grant nosuch ann read", "there is no table 'nosuch'")
        self.cannot("admin", "acl --apply -", "unknown permission or setting named_onyl", stdin=b'{"cluster": {"named_onyl": true}, "tables": {}}')
        daemon.settings["security.mode"] = "both"
        daemon.terminate()
        daemon.start()
        self.cannot("admin", "cluster alter --tables-restricted --force", "security.mode is off or both on node1")

    def test_an_imported_table_is_restricted_and_has_no_grants(self):
        self.one_node("web")
        self.does("admin", "table create carts --readers web,admin --writers web --restricted")
        self.does("web", "put -t carts k v")
        self.does("web", "export -t carts -o " + self.workspace.file("carts.jsonl"))
        self.does("admin", "cluster grant admin admin")
        self.does("admin", "import -t copy --create-table " + self.workspace.file("carts.jsonl"))
        self.cannot("web", "get -t copy k", "'web' may not read 'copy'")
        self.assertEqual(self.does("admin", "get -t copy k"), "v")


class Tools(WithUsers):
    """Backup, restore, import and export need only the permissions for their own job."""

    PLUGINS = {"ASHLAR_PLUGINS_DIRECTORY": plugin_directory()}

    def closed_node(self):
        self.one_node("web", "nightly", "loader")
        for line in ("table create carts", "cluster grant admin admin", "cluster grant nightly backup", "table grant carts web read,write",
                     "table grant carts loader write", "cluster alter --restricted --tables-restricted"):
            self.does("admin", line)

    def new_cluster(self, name):
        self.daemon = self.workspace.daemon(name, node__name="node1", security__mode="required",
                                            security__bundle=self.workspace.file("keys/node-node1.pem")).start()

    def test_a_restored_table_is_restricted_and_gets_its_grants_on_request(self):
        self.closed_node()
        self.does("loader", "put -t carts ann cup")
        self.does("admin", "cert revoke loader")
        place = self.workspace.file("backups")
        for line in "create --to", "list --from", "verify --from", "prune --keep-last 1 --from":
            self.does("nightly", "backup %s %s" % (line, place), **self.PLUGINS)
        saved = self.does("admin", "acl --json")
        self.new_cluster("without")
        self.does("admin", "cluster grant admin admin")
        self.assertIn("use --rights to restore them", self.does("admin", "backup restore -t carts --from " + place, **self.PLUGINS))
        self.cannot("web", "get -t carts ann", "'web' may not read 'carts'")
        self.does("admin", "backup restore -t carts --into copy --rights --from " + place, **self.PLUGINS)
        self.assertEqual(self.does("web", "get -t copy ann"), "cup")
        self.cannot("nightly", "get -t copy ann", "'nightly' may not read 'copy'")
        self.new_cluster("with")
        self.does("admin", "backup restore --rights --from " + place, **self.PLUGINS)
        self.assertEqual(self.does("admin", "acl --json"), saved)
        self.assertEqual(self.does("web", "get -t carts ann"), "cup")
        self.cannot("loader", "put -t carts ann tea", "has been revoked")

    def test_a_rate_limit_slows_import_and_export_but_fails_neither(self):
        self.closed_node()
        self.does("admin", "table alter carts --rate-limit 500")
        lines = "".join('{"key": "k%04d", "value": "v"}\n' % number for number in range(1500))
        self.does("loader", "import -t carts -", stdin=lines.encode())
        self.does("admin", "table alter carts --rate-limit 1")
        exported = self.workspace.file("carts.jsonl")
        self.does("web", "export -t carts -o " + exported)
        with open(exported, encoding="ascii") as lines:
            text = lines.read()
        self.assertEqual(text.count('"key"'), 1500)
        self.assertIn('"named_only":true', text)


class StolenCertificates(WithUsers):
    GET = GetRequest(table="default", key=b"k")

    def test_a_revocation_applies_to_open_connections_on_all_nodes_and_survives_a_restart(self):
        cluster = self.three_nodes("web")
        stolen = self.tls("web")
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(Store(daemon.client_port, tls=stolen)) for daemon in cluster.daemons]
            other = stack.enter_context(cluster.store(1))
            for connection in connections:
                connection.get(self.GET)
            self.assertIn("1 certificate revoked; confirmed by all 3 nodes", self.does("admin", "cert revoke web"))
            for connection in connections:
                self.assertEqual(refusal_of(connection.get, self.GET),
                                 "this certificate of 'web' has been revoked: use the new files from `ashlar cert renew web`")
            other.get(self.GET)
        self.does("admin", "cert renew web")
        self.does("web", "put k v")
        cluster.kill(2)
        cluster.restart(2)
        with Store(cluster.daemons[2].client_port, tls=stolen) as again:
            self.assertIn("has been revoked", refusal_of(again.hello, HelloRequest()))
        self.does("admin", "cluster alter --revoked=-" + re.search("revoked: (.*)", self.does("admin", "acl")).group(1))
        with Store(cluster.daemons[2].client_port, tls=stolen) as pardoned:
            pardoned.get(self.GET)

    def test_a_node_that_misses_a_revocation_is_reported_and_can_be_given_it_in_its_configuration(self):
        cluster = self.three_nodes("web", "ann")
        cluster.pause(2)
        said = self.does("admin", "cert revoke web")
        entry = re.search(r"n3 has not confirmed: stop each such node, or set its security.revoked to (\S+)", said).group(1)
        cluster.kill(0)
        cluster.kill(1)
        cluster.kill(2)
        alone = cluster.restart(2)
        with Store(alone.client_port, tls=self.tls("web")) as thief:
            self.assertIsNone(refusal_of(thief.get, self.GET))
            with open(os.path.join(os.path.dirname(alone.config), "conf.d", "thief.yaml"), "w", encoding="ascii") as out:
                out.write("security: {revoked: '%s'}\n" % entry)
            alone.process.send_signal(signal.SIGHUP)
            wait_until("the thief to be out", lambda: refusal_of(thief.get, self.GET))

    def test_revoking_a_nodes_certificate_disconnects_the_node_unless_it_was_renewed_first(self):
        cluster = self.three_nodes()
        self.cannot("admin", "cert revoke n2",
                    "n2 would be cut off from the cluster. If only the node's private key was stolen, first run `ashlar cert renew n2`")
        self.does("admin", "cert renew n2")
        cluster.daemons[1].process.send_signal(signal.SIGHUP)
        cluster.daemons[1].wait_told("this node has a new certificate")
        self.under_load(cluster, lambda: self.assertIn("the newest certificate of n2 stays valid", self.does("admin", "cert revoke n2")))
        cluster.wait_settled()
        self.cannot("admin", "cert revoke n2 n3 --force", "the remaining nodes would not form a majority")
        self.does("admin", "cert revoke n3 --force")
        wait_until("n3 to be down, though it runs", lambda: all(cluster.standing(at, 2).state == "down" for at in (0, 1)))
        self.assertTrue(cluster.daemons[2].alive())

    def test_certificates_of_a_company_ca_can_be_revoked_by_crl_by_serial_number_and_by_name(self):
        own = Authority(self.workspace.file("keys"))
        daemon = self.daemon = self.workspace.daemon(security__mode="required", security__bundle=own.bundle()).start()
        files = {name: own.issue(name, ends="20900101000000Z") for name in ("numbered", "named", "honest", "listed")}
        signer = ["ca", "-config", own.at("ca.conf"), "-cert", own.certificate, "-keyfile", own.key]
        openssl(*signer, "-revoke", files["listed"][1])
        openssl(*signer, "-gencrl", "-crldays", "1", "-out", own.at("list.pem"))
        openssl("crl", "-in", own.at("list.pem"), "-outform", "DER", "-out", own.at("list.der"))
        serial = openssl("x509", "-noout", "-serial", "-in", files["numbered"][1]).strip().split("=")[1]
        for words in "--crl " + own.at("list.der"), "--crl " + own.at("list.pem"), "--serial " + serial.lower(), "--name named":
            self.does("node-node1.pem", "cert revoke " + words)
        for name, pair in files.items():
            with Store(daemon.client_port, tls=own.context(pair)) as store:
                self.assertEqual(refusal_of(store.get, self.GET) is None, name == "honest", name)

    def test_revoking_one_client_leaves_many_other_connections_open(self):
        """The test opens 100 connections, or 10,000 if ASHLAR_DEEP is set."""
        count = 10000 if os.environ.get("ASHLAR_DEEP") else 100
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        daemon = self.one_node("web", "thief", limits__connections="12000", limits__connections_per_address="12000")
        honest = self.tls("web")
        with contextlib.ExitStack() as stack:
            others = [stack.enter_context(honest.wrap_socket(socket.create_connection(("127.0.0.1", daemon.client_port)),
                                                             server_hostname="localhost")) for _ in range(count)]
            thief = stack.enter_context(Store(daemon.client_port, tls=self.tls("thief")))
            thief.get(self.GET)
            self.does("admin", "cert revoke thief")
            self.assertIn("has been revoked", refusal_of(thief.get, self.GET))
            for other in others[::count // 100]:
                other.sendall(frame(binary_call("hello", b"\x0c\x00\x01\x00\x00")))
                self.assertIn(b"equal_partitions", other.recv(65536))


class Audit(WithUsers):
    def test_the_audit_file_records_who_did_what_but_no_keys_or_values(self):
        path = self.workspace.file("audit/audit.jsonl")
        self.one_node("web", security__audit_file=path, log__level="error")
        wait_until("a warning", lambda: "audit.jsonl cannot be written (No such file" in self.run_as("admin", "status")[1])
        self.does("web", "put secret-key secret-value")
        os.mkdir(os.path.dirname(path))
        wait_until("no warning", lambda: "cannot be written" not in self.run_as("admin", "status")[1])
        self.does("admin", "table create carts --restricted")
        with Store(self.daemon.client_port, tls=self.tls("web")) as store:
            for _ in range(200):
                self.assertTrue(refusal_of(store.put, PutRequest(table="carts", key=b"secret-key", value=b"secret-value")))
        self.does("admin", "table drop carts --yes")

        def text():
            with open(path, encoding="utf-8") as lines:
                return lines.read()

        wait_until("the last line", lambda: "drop table" in text())
        lines = [json.loads(line) for line in text().splitlines()]
        self.assertEqual([(line["user"], line["text"]) for line in lines if line["kind"] in ("change", "refusal")], [
            ("admin", "changed by 'admin' from 127.0.0.1: create table 'carts': named-only true"),
            ("web", "refused 'web' from 127.0.0.1: may not write to 'carts'"),
            ("admin", "changed by 'admin' from 127.0.0.1: drop table 'carts'")])
        self.assertEqual(lines[0]["kind"], "gap")
        self.assertNotIn("secret", text() + self.daemon.log())
        self.daemon.wait_told("changed by 'admin' from 127.0.0.1: drop table 'carts'")
