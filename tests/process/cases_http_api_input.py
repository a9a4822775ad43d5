"""The HTTP API with bad input, slow clients, many connections and a node that stops."""

import contextlib
import json
import select
import signal
import socket

from harness import PATIENCE_S, wait_until
from http_api import Api, ApiNode, new_request_id, read_response, request_head, succeed
from monitoring import ask, metrics

MIB = 1 << 20


class LargeResponses(ApiNode):
    def request_large_response(self):
        """Returns a connection whose response of 9 MB has begun to arrive, and does not fit into the sockets' buffers."""
        self.api.ok("default", "put", key="large", value="x" * 9000)
        connection = self.enterContext(socket.socket())
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        connection.settimeout(PATIENCE_S)
        connection.connect(("127.0.0.1", self.daemon.api_port))
        body = json.dumps({"keys": ["large"] * 1000}).encode()
        connection.sendall(request_head(self.token, "Content-Length: %d" % len(body), path="/v1/tables/default/get_many") + body)
        self.assertEqual(connection.recv(12, socket.MSG_PEEK | socket.MSG_WAITALL), b"HTTP/1.1 200")
        return connection


class BadInput(ApiNode):
    settings = {"limits__frame_bytes": "1 MiB", "limits__buffer_bytes": "2 MiB", "limits__frame_timeout": "1 h"}

    def exchange(self, data):
        connection = self.connect()
        connection.sendall(data)
        return read_response(connection)

    def test_an_invalid_body_changes_nothing_and_the_connection_stays_usable(self):
        self.api.ok("default", "put", key="k", value="kept")
        connection = self.api.connection.sock
        for body, words in ((b'{"key":"k","value":"v","contxt":"AQ=="}', "unknown field 'contxt'"),
                            (b'{"key":"k","value":"v","value":"w"}', "more than one field value"),
                            (b'{"key":"k","value":"v","context":null}', "not null"),
                            (b'{"key":"k","value":"v","context":""}', "must not be empty"),
                            (b'{"key":"k","value":"v","context":"null"}', "pass the context from a read"),
                            (b'{"key":"k","value":"\xff"}', "not valid UTF-8"),
                            (b'{"key":"k","value_base64":"*"}', "not valid base64"),
                            (b'{"key":"k","value":' + b"[" * 500_000, "value must be a string"),
                            (b'{"key":"k","value":"%s"}' % (b"v" * 20_000), "limits.entry_bytes"),
                            (b'{"key":"k","value":"v"', "not valid JSON"), (b"", "not valid JSON")):
            with self.subTest(words):
                self.assert_refused(self.api.call("default", "put", body), 400, "invalid_request", words)
        self.assert_refused(self.api.call("default", "put_many", {"items": [{"key": "k", "value": "v"}, {"key": "j"}]}),
                            400, "invalid_request", "items[1] must have the field value")
        self.assert_refused(self.api.call("carts", "put", {"key": "k", "value": "v"}), 404, "not_found", "ashlar table create")
        self.assertEqual(self.api.ok("default", "get", key="k")["value"], "kept")
        self.assertIs(self.api.connection.sock, connection)

    def test_an_invalid_header_is_rejected_without_waiting_for_the_body(self):
        for head, status, code in (
                (request_head("wrong", "Content-Length: 1000", "Expect: 100-continue"), 401, "unauthenticated"),
                (request_head(self.token, "Content-Length: %d" % (MIB + 1)), 413, "too_large"),
                (request_head(self.token, "Content-Length: %d" % 2**63), 413, "too_large"),
                (request_head(self.token, "Transfer-Encoding: chunked") + b"100001\r\n", 413, "too_large"),
                (request_head(self.token, "Cookie: " + "c" * 17_000), 431, "too_large"),
                (request_head(self.token, *["A: b"] * 5000), 431, "too_large"),
                (request_head(self.token, "Content-Length: -1"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 1", "Content-Length: 2"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 1", "Transfer-Encoding: chunked"), 400, "invalid_request"),
                (request_head(self.token, "Transfer-Encoding: gzip"), 400, "invalid_request"),
                (request_head(self.token, "Transfer-Encoding: gzip, chunked"), 501, "invalid_request"),
                (request_head(self.token, "Transfer-Encoding: chunked").replace(b"HTTP/1.1", b"HTTP/1.0"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 9").replace(b"Host: h", b"Host: a b/c"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 9", "Authorization: Bearer other"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 9", "Content-Encoding: identity", "Content-Encoding: gzip"), 415, "invalid_request"),
                (request_head(self.token, "Transfer-Encoding: chunked") + b"1;" + b"x" * 100_000, 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 9", path="/v1/tables/default/put?if_absent=true"), 400, "invalid_request"),
                (request_head(self.token, "Content-Length: 9", path="/v1/tables/default/set"), 404, "unknown_path"),
                (b"GET /v1/tables/default/get HTTP/1.1\r\nHost: h\r\n\r\n", 405, "invalid_request")):
            with self.subTest(head[-60:]):
                self.assert_refused(self.exchange(head), status, code)

    def test_a_header_that_would_change_the_meaning_of_a_write_is_rejected(self):
        for header, advice in (("If-Match", "field context"), ("If-None-Match", "field if_absent"), ("Idempotency-Key", "field request_id")):
            self.assert_refused(self.api.call("default", "put", {"key": "header", "value": "v"}, {header: "x"}), 400, "invalid_request", advice)
        response = self.api.call("default", "put", {"key": "header", "value": "v"}, {"Content-Encoding": "gzip"})
        self.assert_refused(response, 415, "invalid_request", "uncompressed")
        self.assertEqual(response.headers["Accept-Encoding"], "identity")
        self.assertFalse(self.api.ok("default", "get", key="header")["exists"])

    def test_a_path_may_encode_characters_that_need_no_encoding(self):
        for path, status in ("/v1/tables/def%61ult/get%5Fmany", 200), ("/v1/tables/default%2Fget_many", 404):
            self.assertEqual(self.exchange(request_head(self.token, "Content-Length: 14", path=path) + b'{"keys":["k"]}').status, status)

    def test_a_page_continues_only_its_own_scan(self):
        self.api.ok("default", "put_many", items=[{"key": "paged/%d" % i, "value": "v"} for i in range(3)])
        page = self.api.ok("default", "scan", prefix="paged/", limit=1)["page"]
        self.assertEqual(len(self.api.ok("default", "scan", prefix="paged/", page=page)["entries"]), 2)
        for bounds in {}, {"prefix": "p"}, {"prefix": "paged/", "to_key": "z"}:
            self.assert_refused(self.api.call("default", "scan", {"page": page, **bounds}), 400, "invalid_request", "the same prefix")

    def test_a_request_can_ask_for_base64_throughout(self):
        for value, encoded in ("tea", "dGVh"), ("", ""):
            self.api.ok("default", "put", key="b64", value=value)
            for entry in (self.api.ok("default", "get", key="b64", base64=True), self.api.ok("default", "get_many", keys=["b64"], base64=True)["items"][0],
                          self.api.ok("default", "scan", prefix="b64", base64=True)["entries"][0]):
                self.assertEqual((entry["key_base64"], entry["value_base64"], "value" in entry), ("YjY0", encoded, False))

    def test_a_refused_increment_says_when_the_counter_expires(self):
        self.api.ok("counters", "increment", key="limited", ttl_s=1000)
        refusal = self.api.call("counters", "increment", {"key": "limited", "max": 1}).body
        self.assertEqual((refusal["code"], refusal["value"]), ("out_of_bounds", 1))
        self.assertTrue(0 < refusal["expires_in_ms"] <= 1_000_000, refusal)

    def test_a_byte_order_mark_is_skipped(self):
        self.assertEqual(self.api.call("default", "get", b'\xef\xbb\xbf{"key":"k"}').status, 200)

    def test_errors_say_what_to_send_instead(self):
        self.assert_refused(self.api.call("counters", "increment", {"key": "n", "amount": 1.5}), 400, "invalid_request", "without a fraction")
        self.assertIn("its context and a new ttl_s", self.api.call("counters", "get", {"key": "n", "touch_s": 5}).body["message"])

    def test_a_request_id_cannot_be_reused_for_a_different_write(self):
        write = {"key": "reused", "request_id": new_request_id()}
        self.api.ok("counters", "increment", **write)
        response = self.api.call("counters", "increment", {**write, "amount": 2})
        self.assert_refused(response, 400, "invalid_request", "a different write")
        self.assertNotIn("may still", response.body["message"])
        self.assertEqual(self.api.ok("counters", "get", key="reused")["value"], "1")

    def test_a_client_that_sends_all_of_an_oversized_body_can_read_the_error(self):
        self.assert_refused(self.api.call("default", "put", b" " * (20 * MIB)), 413, "too_large", str(MIB))

    def test_a_body_that_ends_early_is_not_applied(self):
        connection = self.connect()
        connection.sendall(request_head(self.token, "Content-Length: 100") + b'{"key":"cut","value":"v"}')
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.recv(1), b"")
        self.assertFalse(self.api.ok("default", "get", key="cut")["exists"])

    def test_a_chunked_request_may_arrive_byte_by_byte(self):
        connection = self.connect()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in request_head(self.token, "Transfer-Encoding: chunked") + b'a\r\n{"key":"ch\r\ne\r\n","value":"v"}\r\n0\r\n\r\n':
            connection.sendall(bytes([byte]))
            self.api.ok("default", "get", key="ch")  # This gives the node time to read each byte separately.
        self.assertEqual(read_response(connection).status, 200)
        self.assertEqual(self.api.ok("default", "get", key="ch")["value"], "v")

    def test_pipelined_requests_are_answered_in_order_after_a_half_close(self):
        connection = self.connect()
        body = b'{"key":"pipelined"}'
        connection.sendall(200 * (request_head(self.token, "Content-Length: %d" % len(body), path="/v1/tables/counters/increment") + body))
        connection.shutdown(socket.SHUT_WR)
        with connection.makefile("rb") as lines:
            self.assertEqual([json.loads(line)["value"] for line in lines if line.startswith(b"{")], list(range(1, 201)))

    def test_large_bodies_share_the_buffer_budget(self):
        head = request_head(self.token, "Content-Length: %d" % MIB, "Expect: 100-continue")
        body = b'{"key":"padded","value":"v"}'.ljust(MIB)
        first = self.connect()
        first.sendall(head)
        self.assertEqual(first.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        self.assert_refused(self.exchange(head), 429, "overloaded", "limits.buffer_bytes")
        self.api.ok("default", "put", key="small", value="v")
        first.close()
        wait_until("the budget to be free", lambda: self.api.call("default", "put", body).status == 200)


class SlowClients(LargeResponses):
    settings = {"limits__frame_timeout": "2 s"}

    def test_a_request_that_arrives_too_slowly_is_answered_with_408(self):
        request = request_head(self.token, "Content-Length: 100") + b'{"key":"slow","value":"v"}'
        connections = [self.connect(), self.connect()]
        for connection, sent in zip(connections, (request[:40], request)):
            connection.sendall(sent)
        self.api.ok("default", "get", key="slow")
        for connection in connections:
            response = read_response(connection)
            self.assert_refused(response, 408, "too_slow", "2000 ms")
            self.assertTrue(response.body["retry_safe"])
        self.assertFalse(self.api.ok("default", "get", key="slow")["exists"])

    def test_a_client_that_does_not_read_its_response_is_disconnected(self):
        self.request_large_response()
        wait_until("the disconnection",
                   lambda: metrics(self.daemon)["ashlar_connections_closed_total", 'port="api",reason="reply_timeout"'] == 1)


class ConnectionLimits(ApiNode):
    settings = {"limits__connections_per_address": 8, "limits__frame_timeout": "1 h"}

    def setUp(self):
        super().setUp()
        wait_until("earlier connections to close", lambda: metrics(self.daemon)["ashlar_connections", 'port="api"'] == 0)

    def test_an_address_at_its_limit_gets_a_connection_only_in_place_of_an_idle_one(self):
        busy = [self.connect() for _ in range(8)]
        for connection in busy:
            connection.sendall(request_head(self.token, "Content-Length: 2", "Expect: 100-continue"))
            self.assertIn(b"100 Continue", connection.recv(100))
        self.assertEqual(self.connect().recv(1), b"", "a silent connection beyond the limit must be closed")
        self.daemon.wait_told("limits.connections_per_address")
        for _ in range(20):
            with contextlib.closing(Api(self.daemon.api_port, self.token)) as surplus:
                response = surplus.call("default", "put", {"key": "surplus", "value": "v"})
            self.assertEqual((response.status, response.body["may_have_been_applied"]), (429, False))
        self.assertEqual(ask(self.daemon.api_port, "/ready")[0], 200)
        busy[0].sendall(b"{}")
        self.assertEqual(read_response(busy[0]).status, 400)

        def is_admitted():
            with contextlib.closing(Api(self.daemon.api_port, self.token)) as api:
                response = api.call("default", "get", {"key": "surplus"})
                return response.status == 200 and response.body

        self.assertFalse(wait_until("the idle connection to be evicted", is_admitted)["exists"])
        self.assertEqual(busy[0].recv(1), b"")

    def test_a_follower_that_closes_its_connection_frees_its_place(self):
        succeed(self.cli, "table", "create", "abandoned", "--changes", "1h")
        position = self.api.ok("abandoned", "changes", from_now=True)["position"]
        for _ in range(10):
            follower = self.client(self.token)
            follower.send("abandoned", "changes", {"position": position, "wait_ms": 30_000})
            follower.connection.sock.shutdown(socket.SHUT_WR)
            self.assertIn("closed its sending side", follower.receive().body["message"])
        self.api.ok("abandoned", "changes", position=position, wait_ms=1, share=0, shares=0)
        self.assertEqual(metrics(self.daemon)["ashlar_waiting_clients", ""], 0)
        self.api.ok("abandoned", "put", key="k", value="v")
        self.assertEqual(self.api.ok("abandoned", "changes", position=position, wait_ms=30_000)["changes"][0]["key"], "k")

    def test_waiting_followers_leave_room_for_other_calls(self):
        succeed(self.cli, "table", "create", "followed", "--changes", "1h")
        waiting = {"position": self.api.ok("followed", "changes", from_now=True)["position"], "wait_ms": 30_000}
        followers = {}
        for follower in self.api, *(self.client(self.token) for _ in range(7)):
            follower.send("followed", "changes", waiting)
            followers[follower.connection.sock] = follower
        refused = followers.pop(select.select(list(followers), [], [], PATIENCE_S)[0][0])
        self.assert_refused(refused.receive(), 429, "overloaded", "7 followers from this address are already waiting")
        refused.ok("followed", "put", key="k", value="v")
        self.assertEqual([follower.receive().status for follower in followers.values()], [200] * 7)
        refused.ok("followed", "changes", **waiting)


class Shutdown(LargeResponses):
    def test_a_stopping_node_finishes_its_responses(self):
        succeed(self.cli, "table", "create", "followed", "--changes", "1h")
        follower = self.client(self.token)
        follower.send("followed", "changes", {"position": follower.ok("followed", "changes", from_now=True)["position"], "wait_ms": 30_000})
        reader = self.request_large_response()
        self.daemon.process.send_signal(signal.SIGTERM)
        response = follower.receive()
        self.assert_refused(response, 503, "closed")
        self.assertEqual(response.headers["Connection"], "close")
        self.assertEqual(len(read_response(reader).body["items"]), 1000)
        self.assertEqual(self.daemon.process.wait(PATIENCE_S), 0)
