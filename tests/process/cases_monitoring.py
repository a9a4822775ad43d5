"""Tests the pages /metrics, /health and /ready of the HTTP port, and what a node does if that port is in use."""

import contextlib
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
import textwrap
import time
import unittest

from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import ASHLAR, ROOT, Cli, Workspace, manual_section, wait_until
from monitoring import DASHBOARD, RULES, ask, metrics, need_prometheus, samples_of
from traffic import lost, value_of

QUORUM = RequestOptions(consistency=Consistency(level=constants.LEVEL_QUORUM))


def count(found, name, **labels):
    """Returns the sum of all series of a metric that have these labels."""
    wanted = ['%s="%s"' % label for label in labels.items()]
    return sum(value for (metric, given), value in found.items() if metric == name and all(one in given for one in wanted))


class Metrics(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.cluster = Cluster(cls.workspace, 3, **QUICK).start()

    def test_requests_are_counted_by_call_level_and_result(self):
        node = self.cluster.daemons[0]
        before = metrics(node)
        with self.cluster.store(0) as store:
            for _ in range(5):
                store.put(PutRequest(table="default", key=b"cup", value=b"tea", overwrite=True, options=QUORUM))
            for _ in range(7):
                store.get(GetRequest(table="default", key=b"cup"))
            with self.assertRaises(StoreError):
                store.get(GetRequest(table="nowhere", key=b"cup"))
            with self.assertRaises(StoreError):
                store.multi_get(MultiGetRequest(table="default", keys=[b"k%d" % i for i in range(1025)]))
        wanted = {("put", "quorum", "ok"): 5, ("get", "table_default", "ok"): 7, ("get", "table_default", "not_found"): 1,
                  ("multi_get", "table_default", "invalid_request"): 1}

        def counted(found):
            return {key: count(found, "ashlar_requests_total", **dict(zip(("call", "level", "result"), key))) -
                    count(before, "ashlar_requests_total", **dict(zip(("call", "level", "result"), key))) for key in wanted}

        wait_until("the counts %s" % wanted, lambda: counted(metrics(node)) == wanted)
        now = metrics(node)
        for call, more in (("put", 5), ("get", 8)):
            label = 'call="%s"' % call
            self.assertEqual(now["ashlar_request_duration_seconds_count", label] -
                             before["ashlar_request_duration_seconds_count", label], more)
            self.assertEqual(now["ashlar_request_duration_seconds_bucket", label + ',le="+Inf"'],
                             now["ashlar_request_duration_seconds_count", label])
            self.assertGreater(now["ashlar_request_duration_seconds_sum", label], 0)
        self.assertGreater(count(now, "ashlar_received_bytes_total", port="clients"),
                           count(before, "ashlar_received_bytes_total", port="clients"))

        def nodes():
            found = metrics(node)
            return count(found, "ashlar_nodes", state="alive") + count(found, "ashlar_nodes", state="slow"), found["ashlar_ready", ""]
        wait_until("all nodes to be up", lambda: nodes() == (3, 1))

    def test_every_counter_is_described_and_every_metric_in_the_dashboard_and_rules_exists(self):
        cli = Cli(self.cluster.daemons[2])
        self.assertEqual(cli("table", "alter", "default", "--quota-bytes", "1GiB").returncode, 0)
        wait_until("the usage of the quota", lambda: any(name == "ashlar_table_quota_bytes" for name, _ in metrics(self.cluster.daemons[2])))
        self.assertEqual(cli("table", "create", "copy", "--mirror-target").returncode, 0)
        self.addCleanup(cli, "table", "drop", "copy", "--yes")
        wait_until("the lag of a mirror", lambda: any(name == "ashlar_mirror_stopped" for name, _ in metrics(self.cluster.daemons[2])))
        with Operator(self.cluster.daemons[2].admin_port) as operator:
            operator.change_ring(admin.ChangeRingRequest(action="note", autoscale=admin.AutoscaleNote(sentences={"": "a problem"}, lasts_s=30)))
        wait_until("the autoscaler's problem", lambda: any(name == "ashlar_autoscaler_problem_info" for name, _ in metrics(self.cluster.daemons[2])))
        names = {name for name, _ in metrics(self.cluster.daemons[2])}
        self.assertNotIn("ashlar_plugin_value", names, "a counter has no description, or a bad one: see Meter::metric")
        for path in (DASHBOARD, RULES):
            with open(path, encoding="utf-8") as text:
                used = set(re.findall(r"\b(?:ashlar|process)_[a-z_]+(?=\{|\[)", text.read()))
            self.assertGreater(len(used), 10)
            self.assertEqual(used - names, set(), path)


class Promtool(unittest.TestCase):
    def test_promtool_accepts_the_metrics_and_the_rules(self):
        need_prometheus()
        workspace = Workspace()
        self.addCleanup(workspace.close)
        node = Cluster(workspace, 3, **QUICK).start().daemons[1]
        for words in ("table", "alter", "default", "--quota-bytes", "1GiB"), ("table", "create", "copy", "--mirror-target"), ("put", "cup", "tea"):
            self.assertEqual(Cli(node)(*words).returncode, 0)
        wait_until("the metrics of quotas and mirrors", lambda: {"ashlar_table_quota_bytes", "ashlar_mirror_stopped"} <= {name for name, _ in metrics(node)})
        for words, given in ((["check", "metrics"], ask(node.http_port, "/metrics")[2]), (["check", "rules", RULES], "")):
            done = subprocess.run(["promtool", *words], input=given, capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)


def released_names(cluster):
    """Returns the counters and metrics of the first node, in the format of tests/released/*/counters.txt."""
    page = ask(cluster.daemons[0].http_port, "/metrics")[2]
    types = dict(line.split()[2:] for line in page.splitlines() if line.startswith("# TYPE "))
    return {"status %s %s" % (fact.name, fact.renamed_to or "-") for fact in cluster.status(0, True).counters} | {
        "%s %s{%s}" % (types[name], name, labels) for name, labels in samples_of(page)
        if name in types and name not in ("ashlar_build_info", "ashlar_requests_total", "ashlar_capacity_advice_info")}


class ReleasedNames(unittest.TestCase):
    def test_every_counter_and_metric_of_the_last_release_still_exists(self):
        with open(os.path.join(ROOT, "tests", "released", "6073c339", "counters.txt"), encoding="utf-8") as text:
            wanted = set(text.read().splitlines())
        self.assertGreater(len(wanted), 300)
        with Workspace() as workspace:
            cluster = Cluster(workspace, 2, **QUICK).start()
            # Some metrics appear only after their first measurement.
            with contextlib.suppress(AssertionError):
                wait_until("all names", lambda: wanted <= released_names(cluster))
            self.assertEqual(wanted - released_names(cluster), set())


class InitialMetrics(unittest.TestCase):
    """Tests the metrics that must exist as soon as a node has started, and checks that their values are consistent."""

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.daemon = cls.workspace.daemon(listen__http="127.0.0.1:0").start()

    def test_every_counter_that_an_alert_uses_is_exported_as_0_from_the_start(self):
        found = metrics(self.workspace.daemon("fresh", listen__http="127.0.0.1:0").start())
        with open(RULES, encoding="utf-8") as rules:
            used = set(re.findall(r"\b(ashlar_\w+_total)\{([^}]*)\}", rules.read()))
        self.assertGreater(len(used), 4)
        for name, selector in used:
            labels = [label for label in selector.split(",") if not label.startswith("job=") and "!=" not in label]
            values = {value for (metric, given), value in found.items() if metric == name and all(one in given for one in labels)}
            self.assertEqual(values, {0}, "%s{%s}" % (name, selector))

    def test_the_start_time_is_constant(self):
        seen = set()
        for _ in range(5):
            seen.add(metrics(self.daemon)["process_start_time_seconds", ""])
            time.sleep(0.11)  # The node caches the page for 100 ms.
        self.assertEqual(len(seen), 1, seen)
        self.assertLess(abs(seen.pop() - time.time()), 3600)

    def test_syncs_of_the_commit_log_are_counted_with_their_durations(self):
        def syncs():
            return metrics(self.daemon)["ashlar_log_sync_duration_seconds_count", ""]

        before = syncs()
        with Store(self.daemon.client_port) as store:
            for _ in range(10):
                store.put(PutRequest(table="default", key=b"cup", value=b"tea", overwrite=True))
        wait_until("10 syncs, one for each put", lambda: syncs() >= before + 10)
        self.assertGreater(metrics(self.daemon)["ashlar_log_sync_duration_seconds_sum", ""], 0)

    def test_open_files_and_their_limit_are_reported(self):
        files = "/proc/%d/fd" % self.daemon.process.pid
        wait_until("the number of open files", lambda: metrics(self.daemon)["process_open_fds", ""] == len(os.listdir(files)))
        self.assertEqual(metrics(self.daemon)["process_max_fds", ""],
                         resource.prlimit(self.daemon.process.pid, resource.RLIMIT_NOFILE)[0])

    def test_a_problem_shows_in_both_the_status_and_the_metric(self):
        cluster = Cluster(self.workspace, 3, **QUICK).start()

        def told():
            """Returns the health from `ashlar status` and the value of the metric ashlar_problem, which may lag behind it by a moment."""
            found = Cli(cluster.daemons[0]).json("status")[1]
            return found["health"], metrics(cluster.daemons[0])["ashlar_problem", ""]

        wait_until("a cluster without a problem", lambda: told() == ("good", 0))
        cluster.kill(2)
        wait_until("one that status names", lambda: told() == ("warning", 1))


class Pages(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def node(self, name="node1", **settings):
        return self.workspace.daemon(name, **{"listen__http": "127.0.0.1:0", **settings})

    def test_the_pages_respond_and_unknown_requests_are_refused(self):
        port = self.node().start().http_port
        self.assertEqual(ask(port, "/health")[::2], (200, "ok: the process is running\n"))
        wait_until("the node to be ready", lambda: ask(port, "/ready")[0] == 200)
        self.assertEqual(ask(port, "/ready?from=balancer")[2], "ready: the node is serving requests\n")
        status, headers, text = ask(port, "/metrics", "HEAD")
        self.assertEqual((status, text), (200, ""))
        self.assertEqual(headers["Content-Type"], "text/plain; version=0.0.4; charset=utf-8")
        self.assertEqual(ask(port, "/nothing")[0], 404)
        self.assertEqual(ask(port, "/metrics", "POST")[0], 405)

    def test_a_starting_node_is_alive_but_not_ready(self):
        """The test replaces an engine file with a named pipe, which blocks the start as replaying a long commit log would."""
        daemon = self.node().start()
        self.assertEqual(daemon.terminate(), 0)
        daemon.settings["listen.http"] = "127.0.0.1:%d" % daemon.http_port
        current = os.path.join(daemon.data, "engine", "current")
        os.rename(current, current + ".kept")
        os.mkfifo(current)
        daemon.launch()

        def page(path):
            with contextlib.suppress(OSError):
                return ask(daemon.http_port, path)[::2]

        wait_until("a sign of life", lambda: page("/health") == (200, "ok: the process is running\n"))
        self.assertEqual(page("/ready"), (503, "not ready: this node is starting: loading the data in %s\n" % daemon.data))
        self.assertEqual(samples_of(page("/metrics")[1])["ashlar_ready", ""], 0)
        self.assertNotIn("ready:", daemon.log())
        self.assertEqual(daemon.terminate(), 0, "SIGTERM ends a node whose engine is still starting")
        os.rename(current + ".kept", current)
        daemon.launch()
        wait_until("a sign of life", lambda: page("/health"))
        answers = set()
        while page("/ready")[0] != 200:
            answers.add(page("/health"))
        self.assertLessEqual(answers, {(200, "ok: the process is running\n")}, "the port has passed to the event loop unnoticed")

    def test_a_node_without_a_ring_is_alive_but_not_ready(self):
        port = self.node(cluster__initial_size=3, listen__peers="127.0.0.1:0", listen__background="127.0.0.1:0").start().http_port
        self.assertEqual(ask(port, "/health")[0], 200)
        status, _, text = ask(port, "/ready")
        self.assertEqual(status, 503)
        self.assertIn("1 of 3 nodes", text)

    def test_a_node_in_a_minority_partition_is_not_ready(self):
        cluster = Cluster(self.workspace, 3, **QUICK).start()
        port = cluster.daemons[0].http_port
        wait_until("the node to be ready", lambda: ask(port, "/ready")[0] == 200)
        cluster.kill(1)
        wait_until("one to be missed", lambda: cluster.standing(0, 1).state == "down")
        wait_until("the node to be ready with one of two others", lambda: ask(port, "/ready")[0] == 200)
        cluster.kill(2)
        wait_until("the node to be cut off", lambda: ask(port, "/ready")[0] == 503)
        self.assertIn("this node can reach only 1 of 3 nodes", ask(port, "/ready")[2])

    def test_a_rolling_restart_that_waits_for_readiness_keeps_the_data_of_the_memory_engine(self):
        cluster = Cluster(self.workspace, 3, storage_engine__use="memory", **QUICK).start()
        keys = [b"%d" % number for number in range(2000)]
        with cluster.store(0) as store:
            for key in keys:
                store.put(PutRequest(table="default", key=key, value=value_of(key), options=QUORUM))

        # Pause another replica, so that the rebuild of n3 cannot finish before the test has seen it on /ready.
        cluster.terminate(2)
        cluster.pause(1)
        cluster.restart(2)
        status, _, text = ask(cluster.daemons[2].http_port, "/ready")
        self.assertEqual(status, 503, text)
        wait_until("the rebuild to be named", lambda: "this node is being rebuilt" in ask(cluster.daemons[2].http_port, "/ready")[2])
        cluster.resume(1)
        wait_until("n3 to be ready", lambda: ask(cluster.daemons[2].http_port, "/ready")[0] == 200)

        for number in (1, 0):
            cluster.terminate(number)
            cluster.restart(number)
            wait_until("the restarted node to be ready", lambda: ask(cluster.daemons[number].http_port, "/ready")[0] == 200)
        cluster.wait_settled()
        with cluster.store(0) as store:
            self.assertEqual(lost(store, keys, QUORUM), [])

    def test_a_single_node_with_the_memory_engine_is_ready_after_a_restart(self):
        daemon = self.node(storage_engine__use="memory").start()
        self.assertEqual(daemon.terminate(), 0)
        daemon.start()
        wait_until("the node to be ready", lambda: ask(daemon.http_port, "/ready")[0] == 200)

    def test_a_stopping_node_reports_not_ready_while_it_still_serves_clients(self):
        daemon = self.node(node__stop_delay="1 h").start()
        wait_until("the node to be ready", lambda: ask(daemon.http_port, "/ready")[0] == 200)
        daemon.process.send_signal(signal.SIGTERM)
        wait_until("the balancer to be told", lambda: ask(daemon.http_port, "/ready")[0] == 503)
        self.assertEqual(ask(daemon.http_port, "/ready")[2], "not ready: this node is stopping\n")
        self.assertEqual(ask(daemon.http_port, "/health")[0], 200)
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea"))

        asked_at = 0.0

        def asked_again():
            """Repeats SIGTERM, and returns whether the node is shutting down. The signals are five seconds apart, because the node ignores
            one that closely follows the first, and exits at once if it gets too many."""
            nonlocal asked_at
            if time.monotonic() - asked_at > 5:
                daemon.process.send_signal(signal.SIGTERM)
                asked_at = time.monotonic()
            return daemon.process.poll() is not None or "closing the ports" in daemon.log()

        wait_until("a second signal to end the wait", asked_again)
        self.assertEqual(daemon.process.wait(60), 0)

    def test_idle_and_malformed_connections_do_not_hinder_other_clients(self):
        daemon = self.node().start()
        crowd = [socket.create_connection(("127.0.0.1", daemon.http_port)) for _ in range(60)]
        self.addCleanup(lambda: [one.close() for one in crowd])
        for one in crowd[-10:]:
            one.sendall(b"GET /metrics HTTP/1.1\r\nHost: a")  # The request is never completed.
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea"))
        self.assertEqual(ask(daemon.http_port, "/health")[0], 200)
        for noise, status in ((b"\x80\x01\x00\x01" * 9 + b"\r\n\r\n", b"400"), (b"GET / HTTP/1.1\r\nA: " + b"a" * 70_000, b"431"),
                              (b"POST /health HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello", b"4")):
            with socket.create_connection(("127.0.0.1", daemon.http_port)) as one:
                one.sendall(noise)
                self.assertTrue(one.recv(100).startswith(b"HTTP/1.1 " + status))

    def test_a_scrape_waits_while_the_node_is_out_of_descriptors_and_then_succeeds(self):
        daemon = self.node().start()
        files = "/proc/%d/fd" % daemon.process.pid
        most = resource.prlimit(daemon.process.pid, resource.RLIMIT_NOFILE)
        with Operator(daemon.admin_port) as operator:
            def failed():
                counters = operator.status(admin.StatusRequest(counters=True)).counters
                return next(int(one.text) for one in counters if one.name == "front_http_accept_failed")

            operator.status(admin.StatusRequest())
            resource.prlimit(daemon.process.pid, resource.RLIMIT_NOFILE, (1 + max(int(name) for name in os.listdir(files)), most[1]))
            crowd = []
            self.addCleanup(lambda: [one.close() for one in crowd])

            def one_more():
                crowd.append(socket.create_connection(("127.0.0.1", daemon.http_port)))
                return failed()

            wait_until("one that cannot be accepted", one_more)
            crowd[-1].sendall(b"GET /health HTTP/1.0\r\n\r\n")
            resource.prlimit(daemon.process.pid, resource.RLIMIT_NOFILE, most)
            self.assertTrue(crowd[-1].recv(100).startswith(b"HTTP/1.1 200"))


class Ports(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def test_nodes_that_find_the_default_http_port_in_use_start_without_it(self):
        nodes = [self.workspace.daemon("n%d" % number).start() for number in range(3)]
        without = [node for node in nodes if node.http_port is None]
        self.assertGreaterEqual(len(without), 2)
        for node in without:
            self.assertRegex(node.log(), r"warning metrics, health checks and the console are disabled: cannot listen for http on "
                                         r"127.0.0.1:7315: Address already in use: .* \(change listen.http, or set it to \"\" to disable HTTP\)")
            with Store(node.client_port) as store:
                store.put(PutRequest(table="default", key=b"cup", value=b"tea"))

    def test_a_configured_port_in_use_stops_the_start_before_anything_is_changed(self):
        first = self.workspace.daemon("first", listen__http="127.0.0.1:0").start()
        second = self.workspace.daemon("second", listen__http="127.0.0.1:%d" % first.http_port)
        second.settings["listen.http"] = "127.0.0.1:0"
        second.start()
        second.terminate()
        before = self.files(second)
        second.settings["listen.http"] = "127.0.0.1:%d" % first.http_port
        code, said = second.refuses()
        self.assertEqual(code, 1)
        self.assertIn("cannot listen for http on 127.0.0.1:%d: Address already in use: another process is using this "
                      "port. Find it with `ss -ltnp` and stop it, or give this node another port" % first.http_port, said)
        self.assertEqual(self.files(second), before)

    def files(self, daemon):
        out = {}
        for folder, _, names in os.walk(daemon.data):
            for name in names:
                with open(os.path.join(folder, name), "rb") as file:
                    if name != "lock":  # Skip the lock file, because every start writes its PID there.
                        out[os.path.join(folder, name)] = file.read()
        return out

    def test_the_http_port_can_be_disabled(self):
        daemon = self.workspace.daemon(listen__http="").start()
        self.assertIsNone(daemon.http_port)
        self.assertNotIn("health checks", daemon.log())

    def test_a_non_loopback_http_address_without_tls_must_be_allowed_explicitly(self):
        daemon = self.workspace.daemon(listen__http="0.0.0.0:0")
        code, said = daemon.refuses()
        self.assertEqual(code, 2)
        self.assertIn("listen.http: '0.0.0.0:0' is reachable from other machines", said)
        self.assertIn("insecure_without_tls", said)


# The `defaults` section of Debian's HAProxy package. Its HTTP mode does not suit Thrift, so the manual's configuration must
# override it.
HAPROXY_DEFAULTS = """defaults
    mode http
    timeout connect 5000
    timeout client 50000
    timeout server 50000
"""


@unittest.skipUnless(shutil.which("haproxy"), "haproxy is not installed: tools/setup monitoring installs it")
class LoadBalancer(unittest.TestCase):
    def test_the_haproxy_configuration_of_the_manual_routes_to_ready_nodes(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        keys = workspace.file("keys")
        for words in ("init",), ("node", "node1", "--address", "127.0.0.1"), ("node", "node2", "--address", "127.0.0.1"):
            subprocess.run([ASHLAR, "cert", *words, "--dir", keys], check=True, capture_output=True)
        nodes = [workspace.daemon(name, listen__http="127.0.0.1:0", security__mode="required", security__bundle="%s/node-%s.pem" % (keys, name)).start()
                 for name in ("node1", "node2")]
        lines = re.search(r"^ +listen ashlar\n(.*?)^$", manual_section("operations", "Monitor a cluster"), re.M | re.S).group(0)
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = free.getsockname()[1]
        lines = lines.replace("10.0.0.9:7311", "127.0.0.1:%d" % port)
        for number, node in enumerate(nodes, 1):
            lines = re.sub(r"10\.0\.0\.%d:7311 check port 7315" % number, "%s check port %d" % (node.endpoint, node.http_port), lines)
        self.assertNotIn("10.0.0.", lines)
        balancer = subprocess.Popen(["haproxy", "-db", "-f", workspace.file("haproxy.cfg", HAPROXY_DEFAULTS + textwrap.dedent(lines))],
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(balancer.wait)
        self.addCleanup(balancer.kill)

        def put():
            return subprocess.run([ASHLAR, "--tls-dir", keys + "/client-admin", "put", "greeting", "good morning", "-e", "127.0.0.1:%d" % port], capture_output=True).returncode == 0

        wait_until("a put", put)
        self.assertEqual(nodes[0].terminate(), 0)
        wait_until("puts to the other node", lambda: all(put() for _ in range(4)))
