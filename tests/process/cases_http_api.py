"""The calls of the HTTP API on one node, and the rules that they share with Thrift."""

import base64
import concurrent.futures
import contextlib
import hashlib
import json
import shutil
import socket
import ssl
import time
import unittest

from certificates import SLOW_HANDSHAKES
from client import GetRequest, Operator, PutRequest, Store, admin
from harness import PATIENCE_S, Cli, Workspace, wait_until
from http_api import DESCRIPTION, Api, ApiNode, new_request_id, read_response, request_head, succeed
from monitoring import ask, metrics

SAMPLE_BODIES = {
    "get": {"key": "k"}, "put": {"key": "k", "value": "1"}, "remove": {"key": "k"}, "increment": {"key": "k"},
    "settle": {"key": "k", "request_id": new_request_id()}, "get_many": {"keys": ["k"]},
    "put_many": {"items": [{"key": "k", "value": "1"}]}, "scan": {}, "changes": {}}


def encoded(data):
    return base64.b64encode(data).decode()


def token_id(token):
    return hashlib.sha256(token.encode()).hexdigest()[:16]


class Calls(ApiNode):
    def test_the_description_and_readiness_need_no_token(self):
        self.assertEqual(json.loads(ask(self.daemon.api_port, "/v1/openapi.json")[2]), DESCRIPTION)
        self.assertEqual(ask(self.daemon.api_port, "/ready")[0], 200)
        for path in "/", "/metrics", "/api/v1/status":
            self.assertEqual(ask(self.daemon.api_port, path)[0], 404)

    def test_every_resolver_can_read_modify_write_and_remove(self):
        for resolver in "dotted_version_vector", "vector_clock", "last_write_wins", "serial", "crdt":
            with self.subTest(resolver):
                succeed(self.cli, "table", "create", resolver, "--resolver", resolver)
                put = {"key": "ann", "kind": "plain"} if resolver == "crdt" else {"key": "ann"}
                for value in "tea", "tea, milk":
                    self.api.ok(resolver, "put", **put, value=value, context=self.api.ok(resolver, "get", key="ann")["context"])
                self.api.ok(resolver, "put", **put, value="coffee")
                entry = self.api.ok(resolver, "get", key="ann")
                self.assertEqual((entry["key"], entry["exists"], entry["value"], entry.get("siblings")), ("ann", True, "coffee", None))
                self.assertTrue(self.api.ok(resolver, "remove", key="ann", context=entry["context"])["found"])
                self.assertFalse(self.api.ok(resolver, "get", key="ann")["exists"])
                self.assertFalse(self.api.ok(resolver, "remove", key="ann")["found"])

    def test_thrift_sees_the_same_bytes(self):
        text, binary = 'a/../%2F?"\\\0\n é😀', bytes(range(256))
        self.api.ok("default", "put", key=text, value_base64=encoded(binary))
        with Store(self.daemon.client_port) as store:
            self.assertEqual(store.get(GetRequest(table="default", key=text.encode())).values[0].value, binary)
            store.put(PutRequest(table="default", key=binary, value=text.encode()))
        self.assertEqual(self.api.ok("default", "get", key=text)["value_base64"], encoded(binary))
        entry = self.api.ok("default", "get", key_base64=encoded(binary))
        self.assertEqual((entry["key_base64"], entry["value"]), (encoded(binary), text))

    def test_concurrent_writes_become_siblings_until_they_are_merged(self):
        context = self.api.ok("default", "get", key="cart")["context"]
        for value in "tea", "milk":
            self.api.ok("default", "put", key="cart", value=value, context=context)
        entry = self.api.ok("default", "get", key="cart")
        self.assertEqual((entry["value"], sorted(one["value"] for one in entry["siblings"])), ("milk", ["milk", "tea"]))
        self.api.ok("default", "put", key="cart", value="milk, tea", context=entry["context"])
        self.assertNotIn("siblings", self.api.ok("default", "get", key="cart"))

    def test_a_condition_that_is_not_met_is_a_conflict(self):
        first = self.api.ok("counters", "put", key="seat", value="ann", if_absent=True)
        self.assert_refused(self.api.call("counters", "put", {"key": "seat", "value": "bob", "if_absent": True}), 409, "conflict")
        self.api.ok("counters", "put", key="seat", value="cy", context=first["context"])
        self.assert_refused(self.api.call("counters", "put", {"key": "seat", "value": "bob", "context": first["context"]}), 409, "conflict")
        self.assert_refused(self.api.call("counters", "remove", {"key": "seat", "context": first["context"]}), 409, "conflict")
        self.assertEqual(self.api.ok("counters", "get", key="seat")["value"], "cy")
        self.assert_refused(self.api.call("default", "put", {"key": "seat", "value": "bob", "if_absent": True}), 400, "unsupported")

    def test_a_touch_extends_the_ttl(self):
        self.api.ok("default", "put", key="session", value="x", ttl_s=1000)
        entry = self.api.ok("default", "get", key="session")
        self.assertEqual(entry["expires_us"] - entry["written_us"], 1000 * 10**6)
        self.assertGreater(self.api.ok("default", "get", key="session", touch_s=5000)["expires_us"], entry["expires_us"])

    def test_increments_respect_their_bounds(self):
        result = self.api.ok("counters", "increment", key="stock", amount=2**53 + 1, ttl_s=1000)
        self.assertEqual(result["value"], 2**53 + 1)
        self.assertIn("expires_in_ms", result)
        self.api.ok("counters", "put", key="word", value="tea")
        for body, code, value in (({"key": "stock", "max": 5}, "out_of_bounds", 2**53 + 1), ({"key": "word"}, "not_a_number", None),
                                  ({"key": "stock", "amount": 2**63 - 1}, "overflow", 2**53 + 1),
                                  ({"key": "none", "only_existing": True}, "missing", None)):
            response = self.api.call("counters", "increment", body)
            self.assert_refused(response, 409, code)
            self.assertEqual(response.body.get("value"), value)

    def test_each_item_of_a_batch_has_its_own_result(self):
        written = self.api.ok("default", "put_many", items=[{"key": "b1", "value": "1"}, {"key": "b2", "value": "x" * 20_000}])["items"]
        self.assertEqual([item.get("error", {}).get("code") for item in written], [None, "invalid_request"])
        read = self.api.ok("default", "get_many", keys=["b2", "b1", ""])["items"]
        self.assertEqual([(item["key"], item.get("exists"), "error" in item) for item in read],
                         [("b2", False, False), ("b1", True, False), ("", None, True)])
        self.assertEqual(self.api.ok("default", "get_many", keys=[]), {"items": []})

    def test_a_scan_returns_every_key_once(self):
        keys = ["page/%02d" % number for number in range(25)]
        self.api.ok("default", "put_many", items=[{"key": key, "value": key} for key in keys])
        for keys_only in False, True:
            entries, more = [], {}
            while more is not None:
                page = self.api.ok("default", "scan", prefix="page/", limit=10, keys_only=keys_only, **more)
                entries += page["entries"]
                more = {"page": page["page"]} if "page" in page else None
            self.assertEqual(sorted((entry["key"], entry["exists"], entry.get("value")) for entry in entries),
                             [(key, True, None if keys_only else key) for key in keys])

    def test_the_change_feed_waits_for_a_write(self):
        succeed(self.cli, "table", "create", "followed", "--changes", "1h")
        page = self.api.ok("followed", "changes", from_now=True)
        self.api.send("followed", "changes", {"position": page["position"], "wait_ms": 30_000})
        self.client(self.token).ok("followed", "put", key="news", value="good")
        page = self.api.receive().body
        while not page["changes"]:
            page = self.api.ok("followed", "changes", position=page["position"], wait_ms=30_000)
        self.assertEqual([(entry["key"], entry["value"]) for entry in page["changes"]], [("news", "good")])


class RequestIds(ApiNode):
    def test_a_retry_counts_once_and_settle_is_final(self):
        applied, lost = new_request_id(), new_request_id()
        self.assertEqual([self.api.ok("counters", "increment", key="hits", request_id=applied)["value"] for _ in range(3)], [1, 1, 1])
        self.assertEqual(self.api.ok("counters", "settle", key="hits", request_id=applied), {"applied": True, "value": 1})
        self.assertEqual(self.api.ok("counters", "settle", key="hits", request_id=lost), {"applied": False})
        self.assert_refused(self.api.call("counters", "increment", {"key": "hits", "request_id": lost}), 409, "conflict")
        self.assertEqual(self.api.ok("counters", "get", key="hits")["value"], "1")

    def test_a_retried_put_does_not_replace_a_later_one(self):
        for table in "default", "counters":
            request_id = new_request_id()
            self.api.ok(table, "put", key="retried", value="old", request_id=request_id)
            self.api.ok(table, "put", key="retried", value="new")
            self.api.ok(table, "put", key="retried", value="old", request_id=request_id)
            self.assertEqual(self.api.ok(table, "get", key="retried")["value"], "new")

    def test_a_retry_that_the_key_has_forgotten_is_not_applied_again(self):
        first = {"key": "busy", "request_id": new_request_id(age_s=60)}
        self.api.ok("counters", "increment", **first)
        for _ in range(20):
            self.api.ok("counters", "increment", key="busy", request_id=new_request_id())
        response = self.api.call("counters", "increment", first)
        self.assertEqual((response.status, response.body["code"], response.body["may_have_been_applied"]), (410, "outcome_unknown", True))
        self.assertEqual(self.api.ok("counters", "get", key="busy")["value"], "21")

    def test_new_ids_are_applied_on_a_busy_key_even_if_they_arrive_late(self):
        def increment(_):
            with contextlib.closing(Api(self.daemon.api_port, self.token)) as api:
                return [api.ok("counters", "increment", key="hot", request_id=new_request_id())["value"] for _ in range(10)]

        increment(0)
        late = new_request_id()
        with concurrent.futures.ThreadPoolExecutor(50) as pool:
            self.assertEqual(sorted(sum(pool.map(increment, range(50)), [])), list(range(11, 511)))
        self.assertEqual([self.api.ok("counters", "increment", key="hot", request_id=late)["value"] for _ in range(2)], [511, 511])

    def test_a_client_with_a_fast_clock_learns_by_how_much_it_is_ahead(self):
        responses = (self.api.call("counters", "increment", {"key": "faster", "request_id": new_request_id(age_s=-3600)}) for _ in range(400))
        refused = next(response for response in responses if response.status != 200)
        self.assertEqual(refused.status, 410)
        self.assertRegex(refused.body["message"], r"is 3\d{6} ms ahead of the leader's clock.*correct the client's clock")

    def test_a_restored_counter_does_not_count_a_retry_again(self):
        first, place = {"key": "saved", "request_id": new_request_id()}, self.workspace.file("backups")
        self.api.ok("counters", "increment", **first)
        succeed(self.cli, "backup", "create", "--to", place)
        for table, *options in ("filled",), ("overwritten", "--overwrite"):
            with self.subTest(table):
                succeed(self.cli, "backup", "restore", "--from", place, "--table", "counters", "--into", table, *options)
                self.assertEqual(self.api.call(table, "increment", first).status, 410)
                self.assertEqual(self.api.ok(table, "increment", key="saved", request_id=new_request_id())["value"], 2)


class Crdts(ApiNode):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        succeed(cls.cli, "table", "create", "shop", "--resolver", "crdt")

    def assert_put_refused(self, item, words):
        self.assert_refused(self.api.call("shop", "put", item), 400, "invalid_request", words)
        items = [{"key": "other", "value": "1", "kind": "plain"}, item]
        self.assert_refused(self.api.call("shop", "put_many", {"items": items}), 400, "invalid_request", words)
        self.assertFalse(self.api.ok("shop", "get", key="other")["exists"])

    def test_a_crdt_is_replaced_only_by_a_value_that_is_declared_plain(self):
        succeed(self.cli, "update", "hits", "-t", "shop", "--increment", "5")
        entry = self.api.ok("shop", "get", key="hits")
        self.assertEqual((entry["value"], entry["kind"]), ("5", "counter"))
        self.assert_put_refused({"key": "hits", "value": "6"}, "holds CRDTs")
        self.assert_put_refused({"key": "hits", "value": "6", "context": entry["context"]}, "holds CRDTs")
        self.assert_put_refused({"key": "hits", "value": "6", "kind": "counter"}, "cannot write a CRDT")
        self.assertEqual(self.api.ok("shop", "get", key="hits"), entry)
        self.api.ok("shop", "put", key="hits", value="6", kind="plain")
        self.assertEqual(self.api.ok("shop", "get", key="hits")["kind"], "plain")

    def test_an_encoded_operation_is_never_applied(self):
        item = {"key": "operation", "value_base64": encoded(b"\xcdcrdt\x01\x01\x00\x01\x0a"), "kind": "plain"}
        self.assert_put_refused(item, "an encoded CRDT operation")
        self.assertFalse(self.api.ok("shop", "get", key="operation")["exists"])
        self.api.ok("default", "put", **item)
        self.assertEqual(self.api.ok("default", "get", key="operation")["value_base64"], item["value_base64"])


class SharedRules(ApiNode):
    def test_requests_are_counted_in_the_metrics(self):
        def counted(result):
            return sum(value for (name, labels), value in metrics(self.daemon).items()
                       if name == "ashlar_requests_total" and '"remove"' in labels and result in labels)

        self.api.ok("default", "remove", key="k")
        self.api.call("default", "remove", {})
        self.client("").call("default", "remove", {"key": "k"})
        wait_until("the counts", lambda: [counted(result) for result in ('"ok"', "invalid_request", "not_authorized")] == [1, 1, 1])
        self.assertGreater(metrics(self.daemon)["ashlar_received_bytes_total", 'port="api"'], 0)

    def test_a_rate_limit_tells_the_client_when_to_retry(self):
        succeed(self.cli, "table", "create", "limited", "--rate-limit", "1")
        self.api.ok("limited", "get_many", keys=["k"] * 1000)
        response = self.api.call("limited", "get", {"key": "k"})
        self.assert_refused(response, 429, "overloaded", "rate limit")
        self.assertEqual((response.headers["Retry-After"], response.body["retry_after_ms"]), ("3", 3000))

    def test_a_table_at_its_quota_rejects_new_keys(self):
        succeed(self.cli, "table", "create", "small", "--quota-bytes", "1MiB")
        keys = map(str, range(10**6))

        def refusal():
            self.api.ok("small", "put_many", items=[{"key": next(keys), "value_base64": encoded(ssl.RAND_bytes(9000))} for _ in range(20)])
            response = self.api.call("small", "put", {"key": next(keys), "value": "x"})
            return response if response.status != 200 else None

        self.assert_refused(wait_until("the quota to be reached", refusal), 507, "no_space", "quota")

    def test_the_slow_log_names_the_user_the_client_and_the_trace(self):
        succeed(self.cli, "table", "create", "watched", "--slow-ms", "1")
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        headers = {"User-Agent": "till/1.0", "traceparent": "00-%s-00f067aa0ba902b7-01" % trace}
        items = [{"key": str(number), "value": "x" * 1000} for number in range(500)]

        def is_logged():
            self.api.call("watched", "put_many", {"items": items}, headers)
            report = succeed(self.cli, "slow", "--json")
            return all(word in report for word in (trace, "till/1.0", "shop"))

        wait_until("a slow request", is_logged)


class Tokens(ApiNode):
    settings = {"log__level": "debug"}

    def assert_every_call_refused(self, token, status, code, words):
        for call, body in SAMPLE_BODIES.items():
            with self.subTest(call):
                response = self.client(token).call("counters", call, body)
                self.assert_refused(response, status, code, words)
                challenge = 'Bearer realm="ashlar"' + (', error="invalid_token"' if token else "")
                self.assertEqual(response.headers["WWW-Authenticate"], challenge if status == 401 else None)

    def test_every_call_needs_a_known_token(self):
        self.assert_every_call_refused("", 401, "unauthenticated", "Authorization: Bearer")
        self.assert_every_call_refused("ashlar_" + "0" * 64, 401, "unauthenticated", "not known")

    def test_a_connection_does_not_remember_its_token(self):
        self.api.ok("default", "get", key="k")
        self.api.token = ""
        self.assert_refused(self.api.call("default", "get", {"key": "k"}), 401, "unauthenticated")

    def test_a_revocation_applies_to_an_open_connection(self):
        token = succeed(self.cli, "token", "create", "leaver")
        api = self.client(token)
        api.ok("default", "get", key="k")
        succeed(self.cli, "token", "revoke", token_id(token))
        self.assert_refused(api.call("default", "get", {"key": "k"}), 401, "unauthenticated", "revoked")
        self.assert_every_call_refused(token, 401, "unauthenticated", "revoked")

    def test_a_waiting_call_delivers_nothing_that_was_written_after_a_revocation(self):
        succeed(self.cli, "table", "create", "followed", "--changes", "1h")
        token = succeed(self.cli, "token", "create", "follower")
        api = self.client(token)
        api.send("followed", "changes", {"position": api.ok("followed", "changes", from_now=True)["position"], "wait_ms": 30_000})
        succeed(self.cli, "token", "revoke", token_id(token))
        self.api.ok("followed", "put", key="secret", value="x")
        self.assertEqual(api.receive().body.get("changes", []), [])

    def test_a_token_expires_on_an_open_connection(self):
        def expired_while_in_use(lifetime_s):
            token = "ashlar_" + ssl.RAND_bytes(32).hex()
            entry = "+%s:%d:brief" % (hashlib.sha256(token.encode()).hexdigest(), time.time() + lifetime_s)
            with Operator(self.daemon.admin_port) as operator:
                operator.set_cluster(admin.SetClusterRequest(settings=[admin.Fact(name="tokens", text=entry)]))
            api = self.client(token)
            if api.call("default", "get", {"key": "k"}).status != 200:
                return expired_while_in_use(2 * lifetime_s) if lifetime_s < 60 else self.fail("the token was never valid")
            wait_until("the token to expire", lambda: api.call("default", "get", {"key": "k"}).status == 401)
            return token

        self.assert_every_call_refused(expired_while_in_use(2), 401, "unauthenticated", "expired")

    def test_no_secret_reaches_a_log_or_an_error(self):
        secret = self.token.removeprefix("ashlar_")
        bodies = [self.client(token).call("default", "get", {"key": "k"}).body for token in (self.token + "0", self.token[:-1], secret)]
        bodies.append(self.client("").call("default", "get", {"key": "k"}, {"Authorization": "Basic " + self.token}).body)
        bodies.append(self.api.call("default", "get", {"key": "k", "token": self.token}).body)
        bodies += [ask(self.daemon.api_port, path + self.token, "POST")[2] for path in ("/", "/v1/tables/default/get?access_token=")]
        self.api.ok("default", "scan")
        self.daemon.wait_told("the token is malformed", token_id(self.token))
        for text in str(bodies), self.daemon.log(), ask(self.daemon.http_port, "/metrics")[2]:
            self.assertNotIn(secret[:24], text)


class Tls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        workspace = cls.enterClassContext(Workspace())
        cls.keys = workspace.file("keys")
        for words in ("init",), ("node", "node1", "--address", "127.0.0.1"):
            succeed(Cli(endpoints="127.0.0.1:1"), "cert", *words, "--dir", cls.keys)
        cls.daemon = workspace.daemon(listen__api="127.0.0.1:0", security__mode="required", security__bundle=cls.keys + "/node-node1.pem",
                                      **SLOW_HANDSHAKES).start()
        cls.cli = Cli(cls.daemon)
        cls.cli.environment["ASHLAR_TLS_DIR"] = cls.keys + "/client-admin"
        cls.token = succeed(cls.cli, "token", "create", "shop")

    def setUp(self):
        self.tls = ssl.create_default_context(cafile=self.keys + "/authority.crt")

    def client(self, token, tls):
        return self.enterContext(contextlib.closing(Api(self.daemon.api_port, token, tls)))

    def test_large_requests_and_responses_arrive_intact(self):
        api = self.client(self.token, self.tls)
        items = [{"key": str(number), "value": "%09d" % number * 1000} for number in range(500)]
        api.ok("default", "put_many", items=items)
        read = api.ok("default", "get_many", keys=[item["key"] for item in items])["items"]
        self.assertEqual([item["value"] for item in read], [item["value"] for item in items])

    def test_a_ca_rotation_warns_that_clients_of_the_api_cannot_be_checked(self):
        keys = shutil.copytree(self.keys, self.keys + "-rotated")
        for words, warns in (["status"], False), (["renew", "--authority"], True), (["status"], True):
            done = self.cli("cert", *words, "--dir", keys)
            self.assertEqual((done.returncode, b"clients of the HTTP API" in done.stderr), (0, warns), done.stderr)

    def test_a_burst_of_connections_from_a_busy_client_is_served(self):
        lines = [self.enterContext(self.tls.wrap_socket(socket.create_connection(("127.0.0.1", self.daemon.api_port)), server_hostname="127.0.0.1",
                                                        do_handshake_on_connect=False)) for _ in range(100)]
        for line in lines:
            line.setblocking(False)
            with contextlib.suppress(ssl.SSLWantReadError):
                line.do_handshake()
        time.sleep(1.5)  # Longer than a handshake may be silent while others wait for its place.
        for line in lines:
            line.settimeout(PATIENCE_S)
            line.do_handshake()
            line.sendall(request_head(self.token, "Content-Length: 11", path="/v1/tables/default/get") + b'{"key":"k"}')
            self.assertEqual(read_response(line).status, 200)

    def test_the_port_requires_tls(self):
        self.assertIn("requires TLS", self.client(self.token, None).call("default", "get", {"key": "k"}).body["message"])

    def test_a_certificate_grants_nothing(self):
        succeed(self.cli, "table", "create", "closed", "--restricted")
        self.tls.load_cert_chain(self.keys + "/node-node1.pem")
        self.assertEqual([self.client(token, self.tls).call("closed", "get", {"key": "k"}).status for token in ("", self.token)], [401, 403])

    def test_each_request_of_a_connection_has_the_permissions_of_its_own_token(self):
        succeed(self.cli, "table", "create", "private", "--resolver", "serial", "--changes", "1h", "--restricted")
        succeed(self.cli, "table", "grant", "private", "shop", "read,write")
        stranger = succeed(self.cli, "token", "create", "stranger")
        api = self.client(self.token, self.tls)
        for call, body in SAMPLE_BODIES.items():
            api.token = self.token
            api.ok("private", call, **body)
            api.token = stranger
            response = api.call("private", call, body)
            self.assertEqual((response.status, response.body["code"]), (403, "not_authorized"), call)
        self.daemon.wait_told(token_id(stranger), "may not read 'private'")
