"""The CLI retries a write whose response was lost if that is safe, and `ashlar settle` finds out whether such a write was applied."""

import contextlib
import json
import socket
import socketserver
import struct
import threading
import time
import unittest

from client import ChangesResponse, GetResponse, HelloResponse, PutIfResponse, PutResponse, RemoveResponse, RingResponse, Store, WaitResponse, constants
from harness import Cli, OneNode, wait_until
from rivals import new_id
from stub_server import StubNode, achieved, refuse


def read_frame(stream):
    head = stream.read(4)
    return head + stream.read(struct.unpack(">I", head)[0]) if len(head) == 4 else b""


def drop(_):
    """Makes a StubNode close the connection instead of responding."""


class LossyProxy(socketserver.ThreadingTCPServer):
    """Passes calls on to a node, but closes the connection instead of returning the answers to the first `losses` writes."""

    daemon_threads = True

    def __init__(self, port, losses, after_loss, names=(b"put", b"remove", b"increment")):
        self.writes = []
        proxy = self

        class Connection(socketserver.StreamRequestHandler):
            def handle(self):
                with socket.create_connection(("127.0.0.1", port)) as node, node.makefile("rb") as answers:
                    while call := read_frame(self.rfile):
                        node.sendall(call)
                        answer = read_frame(answers)
                        if call[12:].startswith(names):
                            proxy.writes.append(call)
                            if len(proxy.writes) <= losses:
                                return after_loss()
                        self.wfile.write(answer)

        super().__init__(("127.0.0.1", 0), Connection)
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()


class LostResponses(OneNode):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name, resolver in ("seats", "serial"), ("latest", "last_write_wins"), ("sums", "crdt"):
            assert Cli(cls.daemon)("table", "create", name, "--resolver", resolver).returncode == 0

    def lossy(self, *words, losses=1, after_loss=lambda: None):
        """Runs the CLI through a LossyProxy. Returns the exit code, the JSON output and the number of times that the write was sent."""
        with LossyProxy(self.daemon.client_port, losses, after_loss) as proxy:
            try:
                done = Cli(endpoints="127.0.0.1:%d" % proxy.server_address[1])(*words, "--json")
            finally:
                proxy.shutdown()
        return done.returncode, json.loads(done.stdout), len(proxy.writes)

    def value(self, table, key):
        return self.cli("get", "-t", table, key).stdout

    def test_a_write_to_a_serial_table_is_retried_and_applied_once(self):
        code, answer, sent = self.lossy("put", "-t", "seats", "1A", "ann", "--if-absent")
        self.assertEqual((code, answer["stored"], sent), (0, True, 2))
        code, _, sent = self.lossy("put", "-t", "seats", "1A", "bob", after_loss=lambda: self.cli("put", "-t", "seats", "1A", "cat"))
        self.assertEqual((code, sent, self.value("seats", "1A")), (0, 2, b"cat"))
        code, answer, sent = self.lossy("remove", "-t", "seats", "1A")
        self.assertEqual((code, answer["found"], sent), (0, True, 2))
        code, answer, sent = self.lossy("update", "-t", "seats", "sold", "--increment", "5")
        self.assertEqual((code, answer["value"], sent, self.value("seats", "sold")), (0, 5, 2, b"5"))

    def test_a_write_to_any_other_table_is_retried_and_applied_once(self):
        for table in "default", "latest":
            for words, left in ((["put", "k", "v", "--blind"], b"v"), (["put", "k", "w"], b"w"), (["remove", "k"], b""),
                                (["put", "new", "v", "--if-absent"], b"v")):
                code, answer, sent = self.lossy(*words, "-t", table)
                self.assertEqual((code, sent, self.value(table, words[1])), (0, 2, left), answer)
            code, _, sent = self.lossy("put", "-t", table, "k", "early", after_loss=lambda: self.cli("put", "-t", table, "k", "later"))
            self.assertEqual((code, sent, self.value(table, "k")), (0, 2, b"later"))

    def test_a_crdt_operation_is_not_retried(self):
        code, answer, sent = self.lossy("update", "-t", "sums", "k", "--increment", "1")
        self.assertEqual((code, len(answer["error"]["request_id"]), sent), (3, 32, 1))
        self.assertIn("may or may not", answer["error"]["detail"])

    def test_a_write_whose_node_dies_is_retried_at_the_next_node(self):
        with StubNode(put=drop) as dying:
            done = Cli(endpoints=dying.endpoint + "," + self.daemon.endpoint)("put", "moved", "v")
        self.assertEqual((done.returncode, self.value("default", "moved")), (0, b"v"), done.stderr)
        self.assertEqual([name for name, _ in dying.calls], ["hello", "put"])

    def test_settle_reports_the_outcome_of_a_write_that_never_got_a_response(self):
        began = time.time()
        code, answer, _ = self.lossy("put", "-t", "seats", "2A", "ann", "--if-absent", losses=100)
        request_id = answer["error"]["request_id"]
        self.assertEqual((code, bytes.fromhex(request_id)[6:8]), (3, b"ms"))
        self.assertTrue(began - 1 <= int(request_id[:12], 16) / 1000 <= time.time())
        done = self.cli("settle", "-t", "seats", "2A", "--request-id", request_id)
        self.assertEqual((done.returncode, done.stdout), (0, b"applied\n"))

    def test_a_write_that_settle_reports_as_not_applied_cannot_be_applied_later(self):
        request_id = new_id().hex()
        done = self.cli("settle", "-t", "seats", "3A", "--request-id", request_id)
        self.assertEqual((done.returncode, done.stdout), (6, b"not applied\n"))
        self.assertEqual(self.cli("put", "-t", "seats", "3A", "late", "--request-id", request_id).returncode, 6)
        self.assertEqual(self.cli("exists", "-t", "seats", "3A").returncode, 5)
        self.assertEqual(self.cli("settle", "3A", "--request-id", request_id).returncode, 1, "the table is not serial")


def stub(api_version=constants.API_VERSION, epoch=1, **script):
    hello = HelloResponse(status=1, api_version=api_version, epoch=epoch)
    return StubNode(hello=lambda _: hello, ring=lambda _: RingResponse(status=1), **script)


class Failover(unittest.TestCase):
    def retried(self, words, api_version=constants.API_VERSION, latest_wins=False):
        """Runs a write whose first node drops the connection. Returns the exit code and whether the second node got the write."""
        done = dict(status=1, context=b"c", achieved=achieved())
        with stub(put=drop, remove=drop, put_if=drop) as first, stub(
                api_version, get=lambda _: GetResponse(latest_wins=latest_wins, **done), put=lambda _: PutResponse(**done),
                remove=lambda _: RemoveResponse(found=False, **done), put_if=lambda _: PutIfResponse(stored=False, **done)) as second:
            code = Cli(endpoints=first.endpoint + "," + second.endpoint)(*words).returncode
        return code, any(name in ("put", "remove", "put_if") and request.options.repeated for name, request in second.calls)

    def test_a_write_is_not_retried_at_an_older_node_that_could_let_it_replace_a_later_write(self):
        put, blind, remove = ["put", "k", "v"], ["put", "k", "v", "--blind"], ["remove", "k", "--context", "Yw=="]
        for words, api_version, latest_wins, is_safe in ((put, 11, False, False), (put, 12, True, True), (blind, 11, True, False), (blind, 11, False, True),
                                                         (remove, 12, True, False), (remove, 12, False, True), (remove, 13, True, True)):
            self.assertEqual(self.retried(words, api_version, latest_wins), (0, True) if is_safe else (3, False), (words, api_version, latest_wins))

    def test_a_condition_that_fails_on_a_retry_leaves_the_outcome_unknown(self):
        self.assertEqual(self.retried(["put", "k", "v", "--if-absent"]), (3, True))

    def test_a_watch_or_a_feed_passes_over_a_node_that_has_not_heard_of_the_table(self):
        no_table = refuse(constants.ERROR_NOT_FOUND, "no table", achieved=achieved(epoch=8))
        served = dict(wait_for_write=lambda _: WaitResponse(status=1, mark=b"m"), get=lambda _: GetResponse(status=1, values=[], achieved=achieved()),
                      changes=lambda _: ChangesResponse(status=1, position=b"p", changes=[], caught_up=True))
        for words in ["watch", "k", "--count", "1"], ["follow", "t", "--until-caught-up"]:
            for last, code in (served, 0), (dict.fromkeys(served, no_table), 5):
                with stub(epoch=9, **dict.fromkeys(served, drop)) as dying, stub(epoch=8, **dict.fromkeys(served, no_table)) as behind, stub(
                        epoch=9, **last) as third:
                    done = Cli(endpoints=",".join(one.endpoint for one in (dying, behind, third)))(*words)
                self.assertEqual(done.returncode, code, done.stderr)


class RefusedHello(OneNode):
    def test_a_write_goes_to_the_next_node_if_the_first_has_reached_its_connection_limit(self):
        full = self.workspace.daemon("full", limits__connections=4, limits__handshake_timeout="1 h").start()
        with contextlib.ExitStack() as crowd:
            def is_full():
                crowd.enter_context(Store(full.client_port))
                return b"limits.connections" in Cli(full)("get", "k").stderr
            wait_until("the connection limit", is_full)
            done = Cli(endpoints=full.endpoint + "," + self.daemon.endpoint)("put", "k", "v")
        self.assertEqual((done.returncode, self.cli("get", "k").stdout), (0, b"v"), done.stderr)

    def test_an_admin_port_among_the_endpoints_is_skipped_or_explained(self):
        admin = self.daemon.admin_endpoint
        self.assertEqual(Cli(endpoints=admin + "," + self.daemon.endpoint)("put", "other", "v").returncode, 0)
        self.assertIn(b"--admin", Cli(endpoints=admin + "," + admin)("get", "other").stderr)

    def test_the_only_node_gets_no_second_call_on_a_connection_whose_hello_has_failed(self):
        """With one endpoint, the first call is sent together with `hello`."""
        stopping = refuse(constants.ERROR_CLOSED, "stopping")
        with StubNode(hello=stopping, ring=lambda _: RingResponse(status=1), put=stopping) as node:
            Cli(endpoints=node.endpoint)("update", "k", "--increment", "1")
        self.assertEqual([name for name, _ in node.calls], ["hello", "ring", "hello", "put"])
