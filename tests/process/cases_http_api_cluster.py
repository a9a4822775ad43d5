"""The HTTP API of a cluster, directly and behind HAProxy."""

import concurrent.futures
import contextlib
import http.client
import shutil
import threading
import time
import unittest

import manual
from cluster import QUICK, Cluster
from harness import PATIENCE_S, Cli, Workspace, closed_port, wait_until
from http_api import Api, check_documented, haproxy, new_request_id, succeed

needs_haproxy = unittest.skipUnless(shutil.which("haproxy"), "haproxy is not installed: tools/setup monitoring installs it")


class Manual(unittest.TestCase):
    def setUp(self):
        self.workspace = self.enterContext(Workspace())
        self.terminal = self.enterContext(manual.Playground(self.workspace))

    def follow(self):
        self.assertGreaterEqual(self.terminal.follow(manual.page("docs/http_api.md")), 8)

    def test_the_examples_print_what_the_page_shows(self):
        self.follow()

    @needs_haproxy
    def test_the_examples_work_through_haproxy(self):
        ports = [int(node["api"].rsplit(":", 1)[1]) for node in self.terminal.nodes.values()]
        self.terminal.environment["ASHLAR_API_URL"] = "http://127.0.0.1:%d" % self.enterContext(haproxy(self.workspace, ports))
        self.follow()


class Incrementer:
    """Increments a key until it is told to stop, and retries each increment with the same request ID until it succeeds."""

    def __init__(self, port, token, key, marks_first_attempts):
        self.api, self.key, self.marks_first_attempts = Api(port, token), key, marks_first_attempts
        self.values = []

    def attempt(self, body):
        try:
            self.api.send("counters", "increment", body)
            response = self.api.receive()
        except (OSError, http.client.HTTPException):
            self.api.close()
            return None
        if isinstance(response.body, dict):
            check_documented("increment", response)
            assert response.status in (200, 429, 503, 504), response.body
        return response.body["value"] if response.status == 200 else None

    def run(self, stop):
        with contextlib.closing(self.api):
            while not stop.is_set():
                body = {"key": self.key, "request_id": new_request_id(), "timeout_ms": 2000}
                value = self.attempt({**body, "first_attempt": self.marks_first_attempts})
                self.values.append(value or wait_until("a retry to succeed", lambda: self.attempt(body)))
                time.sleep(0.002)


class Failures(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        cls.workspace = cls.enterClassContext(Workspace())
        cls.cluster = Cluster(cls.workspace, 3, **QUICK)
        for daemon in cls.cluster.daemons:
            daemon.environment["ASHLAR_LISTEN_API"] = "127.0.0.1:%d" % closed_port()
        cls.cluster.start()
        cli = Cli(cls.cluster.daemons[0])
        cls.token = succeed(cli, "token", "create", "shop")
        succeed(cli, "table", "create", "counters", "--resolver", "serial")
        cls.cluster.wait_table("counters")

    def setUp(self):
        self.cluster.heal()

    def count_while_nodes_are_killed(self, keys, marks_first_attempts, *proxy_options):
        port = self.enterContext(haproxy(self.workspace, [daemon.api_port for daemon in self.cluster.daemons], *proxy_options))
        clients = [Incrementer(port, self.token, key, marks_first_attempts) for key in keys]
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            runs = [pool.submit(client.run, stop) for client in clients]

            def wait_for_progress():
                goals = [len(client.values) + 20 for client in clients]
                wait_until("more increments", lambda: any(run.done() for run in runs) or all(
                    len(client.values) >= goal for client, goal in zip(clients, goals)))

            try:
                for number in range(3):
                    wait_for_progress()
                    self.cluster.kill(number)
                    wait_for_progress()
                    self.cluster.heal()
            finally:
                stop.set()
            for run in runs:
                run.result(PATIENCE_S)
        with contextlib.closing(Api(self.cluster.daemons[0].api_port, self.token)) as api:
            for key in set(keys):
                values = sorted(value for client in clients if client.key == key for value in client.values)
                self.assertEqual(values, list(range(1, len(values) + 1)))
                self.assertEqual(api.ok("counters", "get", key=key)["value"], str(len(values)))

    @needs_haproxy
    def test_increments_that_the_proxy_and_the_clients_resend_add_up_exactly(self):
        self.count_while_nodes_are_killed(["own%d" % number for number in range(6)], False, "retry-on all-retryable-errors")

    @needs_haproxy
    def test_increments_of_one_busy_key_add_up_exactly(self):
        self.count_while_nodes_are_killed(["shared"] * 6, True)

    @needs_haproxy
    def test_increments_of_one_busy_key_add_up_exactly_if_every_attempt_may_be_a_retry(self):
        self.count_while_nodes_are_killed(["unmarked"] * 6, False)

    def test_a_failed_write_with_a_request_id_is_safe_to_retry(self):
        api = self.enterContext(contextlib.closing(Api(self.cluster.daemons[0].api_port, self.token)))
        item = {"key": "retried", "value": "v", "context": api.ok("default", "get", key="retried")["context"]}
        self.cluster.pause(1)
        self.cluster.pause(2)
        for table, call, fields in ("default", "put", item), ("default", "put_many", {"items": [item]}), ("counters", "remove", {"key": "r"}):
            body = api.call(table, call, {**fields, "request_id": new_request_id(), "timeout_ms": 200}).body
            self.assertTrue((body["items"][0]["error"] if "items" in body else body)["retry_safe"], body)

    def test_the_status_says_whether_a_failed_write_may_have_been_applied(self):
        api = self.enterContext(contextlib.closing(Api(self.cluster.daemons[0].api_port, self.token)))

        def put(key):
            body = {"key": key, "value": "v", "consistency": "all", "timeout_ms": 300}
            response = api.call("default", "put", {**body, "context": api.ok("default", "get", key=key)["context"]})
            return response.status, response.body.get("may_have_been_applied")

        self.cluster.pause(2)
        outcome = put("early")
        self.assertIn(outcome, [(504, True), (503, False)])  # The node may already have noticed the failure.
        self.cluster.kill(2)
        wait_until("n3 to be down", lambda: self.cluster.standing(0, 2).state == "down")
        self.assertEqual(put("late"), (503, False))
        self.assertFalse(api.ok("default", "get", key="late")["exists"])
