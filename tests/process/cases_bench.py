"""`ashlar bench` generates load, measures it and checks every value that it reads."""

import json
import re
import shutil
import signal
import subprocess
import time
import unittest

from client import Operator, PutRequest, Store, admin
from cluster import WholeCluster
from harness import ASHLAR, PATIENCE_S, SLOWEST_ANSWER, WAS_PAUSED, Cli, OneNode, Workspace, closed_port, wait_until

KEYS = ["--keys", "2000"]
BRIEF = ["--for", "2s", *KEYS]


def received_bytes(daemon):
    """Returns the number of bytes that the node has received from clients."""
    with Operator(daemon.admin_port) as operator:
        counters = operator.status(admin.StatusRequest(counters=True)).counters
    return int(next(one.text for one in counters if one.name == "front_clients_received_bytes"))


def begin(cli, *words):
    """Starts a benchmark in the background."""
    return subprocess.Popen([ASHLAR, "bench", "--json", *words], env=cli.environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


class OneServer(OneNode):
    def bench(self, *words, code=0, length="2s"):
        found, document = self.cli.json("bench", "--for", length, *KEYS, *words)
        self.assertEqual(found, code, document)
        return document

    def test_each_ycsb_workload_runs_its_operations_without_errors(self):
        for letter, steps in zip("abcdef", (["read", "update"], ["read", "update"], ["read"], ["read", "insert"],
                                            ["insert", "scan"], ["read", "modify"])):
            with self.subTest(workload=letter):
                for length in ("2s", "10s", "60s"):
                    document = self.bench("--workload", letter, length=length)
                    if len(document["steps"]) == len(steps):
                        break  # On a busy machine, a short run may miss the rare operations.
                self.assertEqual(sorted(document["steps"]), sorted(steps))
                for step in document["steps"].values():
                    self.assertGreater(step["answered"], 0)
                    self.assertEqual(step["failed"], 0, document["failures"])
                    self.assertLessEqual(step["p50_us"], step["p99_us"])
                checks = document["checks"]
                self.assertEqual([checks[name] for name in ("wrong", "missing", "outdated")], [0, 0, 0], checks)
                reads = sum(document["steps"].get(name, {"answered": 0})["answered"] for name in ("read", "modify"))
                if "scan" in steps:
                    self.assertGreater(checks["right"], 0)
                else:
                    self.assertEqual(checks["right"] + checks["absent"], reads)
                self.assertRegex(document["servers"][0]["name"], "^ashlard %d$" % self.daemon.process.pid)
                self.assertGreater(document["servers"][0]["cpu_seconds"], 0)

    def test_a_value_that_the_benchmark_did_not_write_is_detected(self):
        self.bench()
        with Store(self.daemon.client_port) as store:
            store.put(PutRequest(table="bench", key=b"bench:%012d" % 0, value=b"something else", overwrite=True))
        for words in (["--workload", "c", "--hot-keys", "1"], ["--mix", "scan=100"]):
            for length in ("2s", "10s", "60s"):  # On a busy machine, a short run may not reach that key.
                found, document = self.cli.json("bench", "--no-fill", "--for", length, *KEYS, *words)
                if found != 0:
                    break
            self.assertEqual(found, 1, words)
            self.assertGreater(document["checks"]["wrong"], 0, words)

    def test_at_a_fixed_rate_the_latency_includes_the_time_queued_during_a_server_pause(self):
        self.bench()
        document = wait_until("a run with a pause in it", self.paused_run)
        # Every request that was scheduled during the pause must count as slow. That is a sixth of all requests, not just the four
        # that were in flight.
        self.assertGreater(document["all"]["slowest_us"], 500_000)
        self.assertGreater(document["all"]["p95_us"], 100_000)

    def paused_run(self):
        """Returns the results of a run during which the node was paused. Returns None if, on a busy machine, the pause came after
        the run or lasted so long that the node rejected requests."""
        before = received_bytes(self.daemon)
        run = begin(self.cli, "--for", "4s", *KEYS, "--no-fill", "--rate", "500", "--connections", "4")
        wait_until("its requests", lambda: received_bytes(self.daemon) > before + 20_000 or run.poll() is not None)
        with self.daemon.paused():
            time.sleep(0.7)
            is_within = run.poll() is None
        out, words = run.communicate(timeout=PATIENCE_S)
        self.assertEqual(run.returncode, 0, words)
        return json.loads(out) if is_within and WAS_PAUSED.encode() not in out else None

    def test_plain_output_has_a_table_a_chart_and_a_summary(self):
        done = self.cli("bench", *BRIEF)
        text = done.stdout.decode()
        self.assertEqual(done.returncode, 0, done.stderr)
        for part in ("2,000 keys written in ", "50 % read, 50 % update", "REQUESTS", "\nall ", "s |#", "0 wrong, 0 missing",
                     "us of CPU time per request"):
            self.assertIn(part, text)

    def test_wrong_options_and_unreachable_stores_are_explained(self):
        done = self.cli("bench", *BRIEF, "--table", "nowhere")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr.decode(), "cannot write the initial keys: .*nowhere")
        for words, why in ((["--mix", "read"], "is not of the form read=90"), (["-w", "x"], "one of a, b, c"), (["--for", "0"], "1s to 24h"),
                           (["--value-bytes", "8"], "from 16"), (["--redis", "127.0.0.1:1"], "cannot be reached"),
                           (["--etcd", "127.0.0.1:1", "--redis", "127.0.0.1:1"], "one store at a time"),
                           (["--etcd", "127.0.0.1:1", "--workload", "e"], "only gets and puts"),
                           (["--etcd", "127.0.0.1:1", "--value-bytes", "64k"], "at most 16000")):
            done = self.cli("bench", *words)
            self.assertIn(done.returncode, (2, 3), done)
            self.assertIn(why, done.stderr.decode())


class SecuredServer(unittest.TestCase):
    def test_values_larger_than_a_tls_record_work(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        keys = workspace.file("keys")
        for words in (["init"], ["node", "n1"], ["client", "app"]):
            self.assertEqual(Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", keys).returncode, 0)
        daemon = workspace.daemon("n1", security__mode="required", security__bundle=keys + "/node-n1.pem", limits__entry_bytes="1MiB").start()
        code, document = Cli(daemon).json("bench", "--for", "1s", "--keys", "50", "--value-bytes", "200k", ASHLAR_TLS_DIR=keys + "/client-app")
        self.assertEqual((code, document["all"]["failed"]), (0, 0), document)
        self.assertGreater(document["checks"]["right"], 0)


class ThreeServers(WholeCluster):
    def test_a_killed_node_fails_only_the_requests_that_it_had_received(self):
        endpoints = ",".join(daemon.endpoint for daemon in self.cluster.daemons)
        run = Cli(endpoints=endpoints, admin=self.cluster.daemons[0].admin_endpoint)
        run.environment["ASHLAR_TIMEOUT"] = SLOWEST_ANSWER
        code, document = run.json("bench", "--for", "1s", "--keys", "1000")
        self.assertEqual(code, 0, document)

        def more(*numbers):
            """Waits until each of these nodes has received many more requests. A request has at most 1,000 bytes."""
            enough = {number: received_bytes(self.cluster.daemons[number]) + 500_000 for number in numbers}
            wait_until("requests", lambda: all(received_bytes(self.cluster.daemons[number]) > enough[number] for number in numbers))

        load = begin(run, "--for", "1h", "--keys", "1000", "--connections", "12", "--no-fill")
        self.addCleanup(load.kill)
        more(0, 1, 2)
        self.cluster.kill(2)
        more(0, 1)
        load.send_signal(signal.SIGINT)
        out, words = load.communicate(timeout=PATIENCE_S)
        self.assertEqual(load.returncode, 130, words)
        document = json.loads(out)
        self.assertEqual([document["checks"][name] for name in ("wrong", "missing")], [0, 0], document["checks"])
        failed = sum(times for why, times in document["failures"].items() if WAS_PAUSED not in why)
        self.assertLessEqual(failed, 100, document["failures"])
        for words in ([], ["--endpoints", self.cluster.daemons[0].endpoint]):
            code, document = run.json("bench", "--for", "1s", "--keys", "1000", "--no-fill", *words)
            self.assertEqual((code, document["all"]["failed"]), (0, 0), "it begins without the dead node")
            self.assertEqual(len(document["servers"]), 2, "all nodes count, also those that were not named")


class Redis(unittest.TestCase):
    def test_redis_can_be_benchmarked_for_comparison(self):
        # redis-check-rdb is the Redis server under another name, and its package, unlike redis-server, starts no service.
        program = shutil.which("redis-check-rdb")
        self.assertIsNotNone(program, "redis-tools is not installed: tools/setup installs it")
        port = closed_port()
        server = subprocess.Popen(["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", ""], executable=program,
                                  stdout=subprocess.PIPE)
        try:
            for line in server.stdout:
                if re.search(b"Ready to accept", line):
                    break
            code, document = Cli(endpoints="127.0.0.1:1").json("bench", *BRIEF, "--redis", "127.0.0.1:%d" % port)
            self.assertEqual(code, 0, document)
            self.assertGreater(document["checks"]["right"], 0)
            self.assertEqual(document["servers"][0]["name"], "redis-check-rdb %d" % server.pid)
        finally:
            server.kill()
            server.communicate(timeout=PATIENCE_S)
