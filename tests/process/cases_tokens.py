"""Bearer tokens on real nodes: the commands, their effect on the HTTP API, concurrent operators, backups, and where secrets go."""

import concurrent.futures
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import time
import unittest

from cases_rights import WithUsers
from client import Operator, StoreError, admin
from cluster import QUICK, Cluster
from harness import PATIENCE_S, Cli, Workspace, plugin_directory, wait_until
from http_api import Api, read_response, request_head
from monitoring import ask, metrics

DAY_S = 86400
API = {"listen__api": "127.0.0.1:0"}


class ApiConnection:
    """One connection to the HTTP API. It never reconnects, so that a test can tell what happens on an open connection."""

    def __init__(self, port, host="127.0.0.1", tls=None):
        self.connection = (http.client.HTTPSConnection(host, port, timeout=PATIENCE_S, context=tls) if tls
                           else http.client.HTTPConnection(host, port, timeout=PATIENCE_S))
        self.connection.auto_open = False
        self.connection.connect()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.connection.close()

    def get(self, token, key="k", table="default"):
        """Returns the status and the JSON body of the response."""
        self.connection.request("POST", "/v1/tables/%s/get" % table, json.dumps({"key": key}),
                                {"Authorization": "Bearer " + token, "Content-Type": "application/json"})
        response = self.connection.getresponse()
        return response.status, json.loads(response.read())


def connect(daemon, tls=None):
    return ApiConnection(int(re.search(r"ready: .* api \S+:(\d+)", daemon.log())[1]), tls=tls)


def status_with(token, daemon, tls=None, **request):
    with connect(daemon, tls) as api:
        return api.get(token, **request)[0]


def hash_of(token):
    return hashlib.sha256(token.encode()).hexdigest()


def id_of(token):
    return hash_of(token)[:16]


def made_up(number):
    return "ashlar_%064x" % number


def set_cluster(daemon, **settings):
    with Operator(daemon.admin_port) as operator:
        operator.set_cluster(admin.SetClusterRequest(settings=[admin.Fact(name=name, text=text) for name, text in settings.items()], tables=[]))


def store_tokens(daemon, tokens, user, lifetime_s):
    """Adds tokens without the CLI, which allows lifetimes of less than a day."""
    set_cluster(daemon, tokens=",".join("+%s:%d:%s" % (hash_of(token), time.time() + lifetime_s, user) for token in tokens))


class WithTokens(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def node(self, name="node1"):
        return self.workspace.daemon(name, listen__http="127.0.0.1:0", **API).start()

    def run_cli(self, daemon, *words, code=0, **more):
        """Returns the standard output followed by the standard error."""
        done = Cli(daemon)(*words, ASHLAR_PLUGINS_DIRECTORY=plugin_directory(), **more)
        output = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, output)
        return output

    def create(self, daemon, user, *options):
        return self.run_cli(daemon, "token", "create", user, *options).splitlines()[0]

    def listed(self, daemon):
        """Returns the user and the state of each token by its ID."""
        return {one["id"]: (one["user"], one["state"]) for one in Cli(daemon).json("token", "list")[1]["tokens"]}

    def assert_rejected(self, api, token, reason):
        status, body = api.get(token)
        self.assertEqual(status, 401, body)
        self.assertIn(reason, body["message"])
        self.assertNotIn(token, json.dumps(body))

    def assert_stored_nowhere(self, *tokens):
        for path in pathlib.Path(self.workspace.path).rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):  # A running node deletes files now and then.
                content = path.read_bytes()
                self.assertEqual([token for token in tokens if token.removeprefix("ashlar_").encode() in content], [], path)


class OneNode(WithTokens):
    def test_a_token_can_be_rotated_and_its_revocation_applies_to_an_open_connection(self):
        daemon = self.node()
        self.assertIn("no tokens", self.run_cli(daemon, "token", "list"))
        done = Cli(daemon)("token", "create", "shop")
        self.assertRegex(done.stdout.decode(), r"\Aashlar_[0-9a-f]{64}\n\Z")
        old = done.stdout.decode().strip()
        self.assertRegex(done.stderr.decode(), "(?s)created token %s for 'shop'.*every table that is not restricted" % id_of(old))
        created = Cli(daemon).json("token", "create", "shop", "--days", "90")[1]
        new = created["token"]
        self.assertEqual((created["id"], created["user"]), (id_of(new), "shop"))
        self.assertEqual(self.listed(daemon), {id_of(old): ("shop", "valid"), id_of(new): ("shop", "valid")})

        with connect(daemon) as api:
            self.assertEqual([api.get(token)[0] for token in (old, new, old)], [200] * 3)
            samples = metrics(daemon)
            labels = ['id="%s",user="shop"' % id_of(token) for token in (old, new)]
            self.assertEqual([samples["ashlar_token_requests_total", one] for one in labels], [2, 1])
            self.assertEqual([round((samples["ashlar_token_expiry_timestamp_seconds", one] - time.time()) / DAY_S) for one in labels], [365, 90])
            self.assertIn("1 token revoked; confirmed by the node", self.run_cli(daemon, "token", "revoke", id_of(old)))
            self.assert_rejected(api, old, "token %s has been revoked" % id_of(old))
        self.assertEqual((status_with(new, daemon), list(self.listed(daemon))), (200, [id_of(new)]))
        self.assertNotIn(("ashlar_token_requests_total", labels[0]), metrics(daemon))
        self.assertIn("1 token revoked", self.run_cli(daemon, "token", "revoke", id_of(old)), "a retry succeeds")
        self.assertRegex(self.run_cli(daemon, "cluster", "history"), r"(?s)tokens \+%s.*tokens -%s" % (id_of(old), id_of(old)))
        daemon.wait_told("'shop' from 127.0.0.1 connected with token " + id_of(new), "token %s has been revoked" % id_of(old))
        self.assert_stored_nowhere(old, new)

        daemon.kill()
        daemon.start()
        self.assertEqual([status_with(token, daemon) for token in (old, new)], [401, 200])
        self.run_cli(daemon, "token", "revoke", "-", stdin=new.encode() + b"\n")
        self.assertEqual((status_with(new, daemon), self.listed(daemon)), (401, {}))

    def test_mistakes_change_nothing_and_never_repeat_a_secret(self):
        daemon = self.node()
        token = self.create(daemon, "shop")
        for words, code, reason in ((["create", token], 2, "not a token"), (["create", "Bearer " + token], 2, "not a token"),
                                    (["create", "a,b"], 2, "no comma"), (["create", "u" * 181], 2, "180 bytes"),
                                    (["create", "shop", "--days", "0"], 2, "--days"), (["revoke", token[:-1]], 2, "16 hexadecimal digits"),
                                    (["revoke", "-"], 2, "contains no token"), (["revoke", id_of(token), made_up(1)], 5, "nothing was revoked")):
            with self.subTest(words):
                output = self.run_cli(daemon, "token", *words, code=code)
                self.assertIn(reason, output)
                self.assertNotIn(token[:-1], output)
        self.run_cli(daemon, "cluster", "alter", "--no-tokens", code=2)
        for entry, reason in (token, "HASH:EXPIRY:USER"), ("%s:1900000000:%s" % (hash_of(made_up(1)), token), "in place of a name"):
            with self.assertRaises(StoreError) as refused:
                set_cluster(daemon, tokens="+" + entry)
            self.assertIn(reason, refused.exception.detail)
            self.assertNotIn(token, refused.exception.detail)
        for wrong, reason in (token[:-1], "malformed"), (hash_of(token), "malformed"), ("ashlar_" + hash_of(token), "not known"):
            with connect(daemon) as api:
                self.assert_rejected(api, wrong, reason)
        daemon.wait_told("the token is not known")
        self.assertEqual(self.listed(daemon), {id_of(token): ("shop", "valid")})
        self.assert_stored_nowhere(token[:-1])

    def test_a_token_in_place_of_a_name_is_neither_stored_nor_quoted(self):
        daemon = self.node()
        token, no_ca = self.create(daemon, "shop"), self.workspace.file("no-ca")
        self.run_cli(daemon, "cluster", "grant", "placeholder", "read")
        rights = Cli(daemon)("acl", "--json").stdout.decode().replace("placeholder", token)
        for words in (["table", "grant", "default", token, "read"], ["cluster", "grant", token, "read"],
                      ["acl", "--apply", self.workspace.file("acl.json", rights)], ["cert", "revoke", "--name", token, "--dir", no_ca],
                      ["cert", "revoke", "--serial", token, "--dir", no_ca], ["token", token], ["token", "list", token.upper()],
                      ["token", "create", "shop", "--days", token, "--json"]):
            with self.subTest(words[:2]):
                done = Cli(daemon)(*words)
                self.assertNotEqual(done.returncode, 0)
                self.assertNotIn(token[7:27], (done.stdout + done.stderr).decode().lower())
        os.remove(self.workspace.file("acl.json"))
        self.run_cli(daemon, "table", "create", "slow", "--slow-ms", "1")
        with contextlib.closing(Api(daemon.api_port, token)) as api:
            for table, body, status in (token, {"key": "k"}, 404), ("default", {token: 1}, 400):
                response = api.call(table, "get", body)
                self.assertEqual(response.status, status)
                self.assertNotIn(token[7:27], response.body["message"])

            def slow_log():
                api.call("slow", "put_many", {"items": [{"key": str(n), "value": "x" * 900} for n in range(500)]}, {"User-Agent": "app " + token})
                return "app ashlar_" in (text := self.run_cli(daemon, "slow", "--json")) and text

            self.assertNotIn(token[7:27], wait_until("a slow request", slow_log))
        self.assert_stored_nowhere(token[:27])

    def test_a_token_in_a_list_of_revocations_is_rejected_without_being_quoted(self):
        daemon = self.node()
        token = "ashlar_00" + "5a" * 31  # As a serial number, it loses its leading zeros.
        store_tokens(daemon, [token], "shop", DAY_S)
        for entry, message, count in ((token, "a token instead of its ID", 1), ("serial:" + token[7:], "security.revoked has changed", 1),
                                      ("name:x", "security.revoked has changed", 2)):
            daemon.settings["security.revoked"] = entry
            daemon.write_config()
            daemon.process.send_signal(signal.SIGHUP)
            wait_until("the reload", lambda: daemon.log().count(message) == count)
        self.assertIn("it revokes nothing", daemon.log())
        for words in (["cluster", "alter", "--revoked=+serial:" + token[7:]], ["table", "grant", "default", token[7:], "read"],
                      ["cert", "revoke", "--serial", token[7:], "--dir", self.workspace.file("no-ca")]):
            self.assertIn("the digits of a token", self.run_cli(daemon, *words, code=1))
        self.run_cli(daemon, "cluster", "alter", "--revoked=+serial:" + "7b" * 32)
        self.assert_stored_nowhere(token)

    def test_a_token_that_is_revoked_between_header_and_body_is_rejected(self):
        daemon = self.node()
        token, body = self.create(daemon, "shop"), b'{"key":"late","value":"v"}'
        with socket.create_connection(("127.0.0.1", daemon.api_port), PATIENCE_S) as connection:
            connection.sendall(request_head(token, "Content-Length: %d" % len(body), "Expect: 100-continue"))
            self.assertIn(b"100 Continue", connection.recv(100))
            self.assertNotIn("security.mode", self.run_cli(daemon, "token", "revoke", id_of(token)))
            connection.sendall(body)
            self.assertEqual(read_response(connection).status, 401)

    def test_a_token_expires_on_an_open_connection_and_the_status_warns_until_it_is_replaced(self):
        daemon = self.node()
        self.create(daemon, "shop", "--days", "10")
        self.assertIn("the last token of 'shop' expires within 10 days", self.run_cli(daemon, "status"))
        self.create(daemon, "shop")
        self.assertNotIn("token", self.run_cli(daemon, "status"))
        store_tokens(daemon, [made_up(1)], "brief", 3)
        with connect(daemon) as api:
            status, body = wait_until("the token to expire", lambda: (response := api.get(made_up(1)))[0] != 200 and response)
        self.assertEqual(status, 401)
        self.assertIn("token %s has expired" % id_of(made_up(1)), body["message"])
        self.assertEqual(self.listed(daemon)[id_of(made_up(1))], ("brief", "expired"))
        self.assertIn("the last token of 'brief' has expired", self.run_cli(daemon, "status"))

    def test_tokens_can_be_revoked_by_user_name_and_in_the_configuration_of_a_node(self):
        daemon = self.node()
        intern, shop, other = (self.create(daemon, user) for user in ("intern", "shop", "shop"))
        self.run_cli(daemon, "cert", "revoke", "--name", "intern", "--dir", self.workspace.file("no-ca"))
        self.assertEqual((status_with(intern, daemon), self.listed(daemon)[id_of(intern)]), (401, ("intern", "revoked")))
        self.assertIn("revoked by name", self.run_cli(daemon, "token", "create", "intern", code=1))
        with connect(daemon) as api:
            self.assertEqual(api.get(shop)[0], 200)
            daemon.settings["security.revoked"] = "serial:" + id_of(shop)
            daemon.write_config()
            daemon.process.send_signal(signal.SIGHUP)
            wait_until("the reload", lambda: api.get(shop)[0] == 401)
        self.assertEqual(status_with(other, daemon), 200)

    def test_expired_tokens_make_room_and_a_full_list_of_revocations_does_not_keep_a_token_valid(self):
        daemon = self.node()
        store_tokens(daemon, [made_up(0)], "ancient", -31 * DAY_S)
        store_tokens(daemon, [made_up(1)], "recent", -DAY_S)
        token = self.create(daemon, "shop")
        self.assertEqual(set(self.listed(daemon)), {id_of(made_up(1)), id_of(token)})
        store_tokens(daemon, map(made_up, range(2, 1024)), "u" * 180, 100 * DAY_S)
        last = self.create(daemon, "shop")
        self.assertEqual([state for _, state in self.listed(daemon).values()], ["valid"] * 1024)
        self.assertIn("already has 1024 tokens", self.run_cli(daemon, "token", "create", "shop", code=1))

        set_cluster(daemon, revoked=",".join("serial:%X" % number for number in range(1, 4097)))
        self.assertIn("list of revocations is full", self.run_cli(daemon, "token", "revoke", id_of(token)))
        self.assertEqual([status_with(one, daemon) for one in (token, last, made_up(2))], [401, 200, 200])

    def test_applying_a_permissions_file_leaves_tokens_alone(self):
        daemon = self.node()
        old = self.create(daemon, "old")
        file = self.workspace.file("acl.json", Cli(daemon)("acl", "--json").stdout.decode())
        self.run_cli(daemon, "token", "revoke", id_of(old))
        new = self.create(daemon, "new")
        self.run_cli(daemon, "acl", "--apply", file)
        self.assertEqual(self.listed(daemon), {id_of(new): ("new", "valid")})
        self.assertIn("users with tokens: new", self.run_cli(daemon, "acl"))


class Backups(WithTokens):
    def test_a_restore_with_rights_adds_only_the_tokens_that_are_still_valid(self):
        source, target, place = self.node("source"), self.node("target"), self.workspace.file("backups")
        kept, stolen, own = self.create(source, "shop"), self.create(source, "shop"), self.create(target, "own")
        store_tokens(source, [made_up(1)], "expired", -1)
        self.run_cli(source, "put", "k", "v")
        self.run_cli(source, "backup", "create", "--to", place)
        backup, = [name.removesuffix(".backup") for name in os.listdir(place) if name.endswith(".backup")]
        self.run_cli(source, "token", "revoke", id_of(stolen))
        wait_until("a later backup ID", lambda: time.strftime("%Y%m%d-%H%M%S", time.gmtime()) > backup[:15])
        self.run_cli(source, "backup", "create", "--to", place)
        self.run_cli(target, "cluster", "grant", "own", "read")
        restore = ("backup", "restore", backup, "--from", place, "--no-revocations")

        self.assertIn("the backup contains 1 token", self.run_cli(target, *restore, "--dry-run"))
        output = self.run_cli(target, *restore, "--rights")
        self.assertIn("cluster: tokens: add %s for shop\n" % id_of(kept), output)
        self.assertEqual(self.listed(target), {id_of(kept): ("shop", "valid"), id_of(own): ("own", "valid")})
        self.assertEqual([status_with(token, target) for token in (kept, own, stolen)], [200, 200, 401])
        self.assertEqual(Cli(target).json("acl")[1]["cluster"]["readers"], ["own"], "a backup with only tokens must not clear the grants")
        self.assert_stored_nowhere(kept, stolen, own)


class SeveralNodes(WithTokens):
    def test_a_node_that_has_left_confirms_a_revocation_too(self):
        cluster = Cluster(self.workspace, 4, **QUICK, **API).start()
        first, left = cluster.daemons[0], cluster.daemons[3]
        token = self.create(first, "shop")
        plan = wait_until("a plan", lambda: Cli(first).json("cluster", "plan", "--leave", "n4")[1].get("plan"))
        self.run_cli(first, "cluster", "commit", plan)
        wait_until("n4 to leave", lambda: not Cli(first).json("cluster", "status")[1]["plan"], 4 * PATIENCE_S)
        self.assertNotEqual(status_with(token, left), 401)
        # A retry changes nothing, and waits for the confirmations again.
        wait_until("all confirmations", lambda: "all 4 nodes" in self.run_cli(first, "token", "revoke", id_of(token)))
        self.assertEqual(status_with(token, left), 401)
        left.terminate()
        first.wait_told("it is stopping")
        self.assertNotIn("n4", self.run_cli(first, "token", "revoke", id_of(token)))

    def test_concurrent_operators_keep_each_others_changes_and_a_node_that_was_down_learns_of_a_revocation(self):
        cluster = Cluster(self.workspace, 3, **QUICK, **API).start()
        old = [self.create(daemon, "old") for daemon in cluster.daemons]

        def rotate(daemon, token):
            self.run_cli(daemon, "token", "revoke", id_of(token), "--timeout", "60s")
            return self.create(daemon, daemon.name, "--timeout", "60s")

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            new = list(pool.map(rotate, cluster.daemons, old))
        for daemon in cluster.daemons:
            wait_until("all changes at " + daemon.name, lambda: set(self.listed(daemon)) == set(map(id_of, new)))
            self.assertEqual([status_with(token, daemon) for token in old + new], [401] * 3 + [200] * 3)

        cluster.kill(2)
        output = self.run_cli(cluster.daemons[0], "token", "revoke", id_of(new[0]))
        self.assertIn("n3 has not confirmed: stop each such node, or add serial:%s to its security.revoked" % id_of(new[0]), output)
        latest = self.create(cluster.daemons[0], "latest")
        restarted = cluster.daemons[2].start()

        def is_ready():
            ready = ask(restarted.api_port, "/ready")[0] == 200
            with contextlib.closing(Api(restarted.api_port, new[0])) as revoked, contextlib.closing(Api(restarted.api_port, latest)) as valid:
                self.assertIn(revoked.call("default", "get", {"key": "k"}).status, [401] if ready else [401, 503])
                self.assertIn(valid.call("default", "get", {"key": "k"}).status, [200, 503])
            return ready

        wait_until("n3 to be ready", is_ready)
        cluster.heal()

        cluster.kill(1)
        cluster.kill(2)
        output = self.run_cli(cluster.daemons[0], "token", "revoke", id_of(new[1]), "--timeout", "2s", code=4)
        self.assertIn("on each running node, add serial:" + id_of(new[1]), output)

        cluster.kill(0)
        alone = cluster.daemons[0].start()
        alone.process.send_signal(signal.SIGSTOP)
        with contextlib.closing(Api(alone.api_port, latest)) as api:
            api.send("default", "get", {"key": "k"})
            time.sleep(5.5)  # A stall must not use up the five seconds in which the node listens for the other members.
            alone.process.send_signal(signal.SIGCONT)
            self.assertIn("list of tokens", api.receive().body["message"])
            wait_until("a node that is cut off to stop waiting",
                       lambda: api.call("default", "get", {"key": "k", "consistency": "one"}).status == 200)


class Permissions(WithUsers):
    def test_only_administrators_manage_tokens_and_a_token_has_only_the_grants_of_its_user(self):
        daemon = self.one_node("ops", **API)
        shop, node = (self.does("admin", "token create " + user).splitlines()[0] for user in ("shop", "node1"))
        self.assertEqual(status_with(shop, daemon, self.tls("admin")), 200)
        self.cannot("admin", "table alter default --restricted", "might deny access to shop")
        for line in ("cluster grant admin admin", "cluster grant ops operate,backup,read,write", "table create carts", "table grant carts shop read",
                     "cluster alter --restricted --tables-restricted"):
            self.does("admin", line)

        self.assertIn(id_of(shop), self.does("ops", "token list"))
        for line in "token create admin", "token create ops", "token revoke " + id_of(shop):
            self.assertNotIn("ashlar_", self.cannot("ops", line, "'ops' may not alter the cluster"))
        self.assertEqual(len(json.loads(self.does("admin", "token list --json"))["tokens"]), 2)

        # The connection presents the administrator's certificate, which must not count, and a node's name grants nothing.
        with connect(daemon, self.tls("admin")) as api:
            self.assertEqual([api.get(token, table=table)[0] for token, table in ((shop, "carts"), (node, "carts"), (shop, "carts"), (shop, "default"))],
                             [200, 403, 200, 403])
        daemon.wait_told("may not read 'default' with token " + id_of(shop))
