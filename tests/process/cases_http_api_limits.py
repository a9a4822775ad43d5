"""The HTTP API with responses that are much larger in JSON than in the table."""

import base64
import json
import socket

from harness import PATIENCE_S, wait_until
from http_api import ApiNode, read_response, request_head, succeed
from monitoring import ask

MIB = 1 << 20
NULS = "\0" * 10_000  # This takes 60,000 bytes in JSON.


class SmallBudget(ApiNode):
    settings = {"limits__buffer_bytes": "2 MiB", "limits__frame_bytes": "1 MiB"}

    def bounded(self, table, call, **fields):
        response = self.api.call(table, call, fields)
        self.assertEqual(response.status, 200, response.body)
        self.assertLessEqual(int(response.headers["Content-Length"]), MIB)
        return response.body

    def test_a_batch_reports_an_error_for_each_item_that_does_not_fit(self):
        self.api.ok("default", "put", key="nuls", value=NULS)
        items = self.bounded("default", "get_many", keys=["nuls"] * 1023 + ["missing"])["items"]
        self.assertEqual((len(items), items[0]["value"], items[-1]["exists"]), (1024, NULS, False))
        self.assertEqual((items[-2]["key"], items[-2]["error"]["code"]), ("nuls", "overloaded"))

    def test_pages_are_shortened_and_lose_no_entry(self):
        succeed(self.cli, "table", "create", "paged", "--changes", "1h")
        recent = self.api.ok("paged", "changes", from_now=True)["position"]
        keys = ["k%02d" % number for number in range(60)]
        for key in keys:
            self.api.ok("paged", "put", key=key, value=NULS)
        pages = [self.bounded("paged", "scan")]
        while "page" in pages[-1]:
            pages.append(self.bounded("paged", "scan", page=pages[-1]["page"]))
        self.assertEqual(sorted(entry["key"] for page in pages for entry in page["entries"]), keys)
        for start in {}, {"position": recent, "wait_ms": 100}:
            request, seen = dict(start), set()

            def has_read_all():
                page = self.bounded("paged", "changes", **request)
                request["position"] = page["position"]
                seen.update(entry["key"] for entry in page["changes"])
                return seen == set(keys)

            wait_until("all changes", has_read_all)


class EscapedKeys(ApiNode):
    def test_a_batch_is_rejected_before_it_is_applied_if_its_response_would_be_too_large(self):
        items = [{"key_base64": base64.b64encode(("%d%s" % (number, NULS)).encode()).decode(), "value": "v"} for number in range(300)]
        response = self.api.call("default", "put_many", {"items": items})
        self.assertEqual((response.status, response.body["may_have_been_applied"]), (400, False))
        self.assertIn("send fewer keys", response.body["message"])
        self.assertEqual(self.api.ok("default", "scan")["entries"], [])
        self.assertEqual([item for item in self.api.ok("default", "put_many", items=items[:100])["items"] if "error" in item], [])


class AllConnectionsBusy(ApiNode):
    settings = {"limits__connections": 16, "limits__connections_per_address": 16, "limits__frame_timeout": "1 h"}

    def test_further_clients_get_a_response_without_waiting_for_room(self):
        for _ in range(16):
            busy = self.connect()
            busy.sendall(request_head(self.token, "Content-Length: 2", "Expect: 100-continue"))
            self.assertIn(b"100 Continue", busy.recv(100))
        further = [self.connect() for _ in range(5)]
        for connection in further:
            connection.sendall(request_head(self.token, "Content-Length: 2") + b"{}")
        self.assertEqual([read_response(connection).status for connection in further], [429] * 5)
        self.assertEqual(ask(self.daemon.api_port, "/ready")[0], 200)


class FullBudget(ApiNode):
    settings = {"limits__buffer_bytes": "32 MiB", "limits__frame_timeout": "1 h"}

    def test_a_read_is_rejected_before_its_response_begins_and_others_are_completed(self):
        self.api.ok("default", "put", key="nuls", value=NULS)
        body = json.dumps({"keys": ["nuls"] * 1024}).encode()
        readers = [self.enterContext(socket.socket()) for _ in range(3)]
        for reader in readers:
            reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            reader.settimeout(PATIENCE_S)
            reader.connect(("127.0.0.1", self.daemon.api_port))
            reader.sendall(request_head(self.token, "Content-Length: %d" % len(body), path="/v1/tables/default/get_many") + body)
            reader.recv(1, socket.MSG_PEEK)
        refusal = read_response(readers.pop())
        self.assert_refused(refusal, 429, "overloaded", "limits.buffer_bytes")
        self.assertTrue(refusal.body["retry_safe"])
        self.api.ok("default", "get", key="missing")
        self.assertEqual([ask(self.daemon.api_port, path)[0] for path in ("/v1/openapi.json", "/ready")], [429, 200])
        self.assertEqual([len(read_response(reader).body["items"]) for reader in readers], [1024] * 2)
        self.api.ok("default", "get_many", keys=["nuls"] * 1024)
        self.assertEqual(ask(self.daemon.api_port, "/v1/openapi.json")[0], 200)
