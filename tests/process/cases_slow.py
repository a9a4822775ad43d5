"""`ashlar slow`, its console page and the timing in responses, on real nodes with a slow disk or a paused process."""

import http.client
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import unittest

from browser import Browser, is_installed
from cases_client_packages import CLIENTS, GO_PATH, MODULES, Project, examples, go_alone, needs
from cases_console import SHOTS, ask
from cases_console_rights import Tunnel, WithTickets
from client import *  # noqa: F403
from cluster import Cluster
from harness import SANITIZER, Cli, Workspace, wait_until
from monitoring import metrics

SLOW_DISK = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) {
    if (access(getenv("SLOW_WHILE"), F_OK) == 0) usleep(600000);
    return syscall(SYS_fdatasync, file);
}
"""
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


def slow_disk(workspace):
    """Returns the environment of a node whose syncs take 600 ms for as long as the workspace has a file called `slow`."""
    if shutil.which("cc") is None or SANITIZER != "none":
        raise unittest.SkipTest("a slow disk is played by a library, which needs cc and a build without sanitizers")
    library = workspace.file("slow.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, workspace.file("slow.c", SLOW_DISK)], check=True)
    return {"LD_PRELOAD": library, "SLOW_WHILE": workspace.file("slow")}


def to_all(traceparent=None):
    return RequestOptions(consistency=Consistency(level=constants.LEVEL_ALL), sync=constants.SYNC_ALWAYS, traceparent=traceparent)


def during_pause(daemon, request, seconds=0.6):
    """Sends a request while the node is paused with SIGSTOP, and returns its response."""
    responses = []
    with daemon.paused():
        wait_until("the node to stop", lambda: pathlib.Path("/proc/%d/stat" % daemon.process.pid).read_text().rpartition(")")[2].split()[0] == "T")
        sender = threading.Thread(target=lambda: responses.append(request()))
        sender.start()
        time.sleep(seconds)
    sender.join()
    return responses[0]


class ThreeNodes(unittest.TestCase):
    """Each case has its own table, whose threshold for slow requests is higher than the delays of a busy machine."""

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.cluster = Cluster(cls.workspace, 3)
        cls.cluster.daemons[2].environment.update(slow_disk(cls.workspace))
        cls.cluster.start()
        cls.cli = Cli(cls.cluster.daemons[1])

    def table(self, name, *more):
        done = self.cli("table", "create", name, "--slow-ms", "300", *more)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.wait_table(name)

    def with_slow_disk(self, request):
        self.workspace.file("slow", "")
        try:
            return request()
        finally:
            os.remove(self.workspace.file("slow"))

    def test_a_slow_disk_is_reported_by_the_command_the_console_the_metric_and_the_response(self):
        self.table("carts")
        with self.cluster.store(0) as store:
            store.hello(HelloRequest(client="shop 1.2\x1b"))
            key = b"ann/\xff" + b"x" * 200
            put = PutRequest(table="carts", key=key, value=b"secret", options=to_all("00-%s-00f067aa0ba902b7-00" % TRACE))
            achieved = self.with_slow_disk(lambda: store.put(put)).achieved
        self.assertEqual((achieved.wait_cause, achieved.wait_node), ("disk", "n3"))
        self.assertLessEqual(achieved.wait_us, achieved.server_us)

        report = self.cli.json("slow", "-t", "carts")[1]
        self.assertEqual(report["summary"], "in the last 10m, 1 request to table carts was slow; it waited for the disk of n3")
        row, = report["groups"]
        self.assertEqual([row[name] for name in ("table", "call", "address", "library", "cause", "node", "coordinator", "trace_id", "key_cut")],
                         ["carts", "put", "127.0.0.1", "shop 1.2\\x1b", "disk", "n3", "n1", TRACE, True])
        self.assertEqual((row["took_us"], report["restarted"]), (achieved.server_us, ["n1", "n2", "n3"]))
        self.assertRegex(self.cli("slow", "-t", "carts").stdout.decode(),
                         r"\n1 +[\d,]+ ms +\w+ ago +carts +put +127.0.0.1, shop 1.2\\x1b +disk of n3 +ann/\\xffx{123}\.\.\.\n")
        self.assertRegex(self.cli("slow", "--trace", TRACE).stdout.decode(), r"n1 +disk of n3, [\d,]+ ms +%s" % TRACE)
        self.assertEqual(self.cli.json("slow", "--trace", "1" * 32)[1]["slowest"], [])
        self.assertGreaterEqual(metrics(self.cluster.daemons[0])["ashlar_slow_requests_total", 'cause="disk"'], 1)

        status, text = ask(self.cluster.daemons[2].http_port, "/api/v1/slow?table=carts&since=1h")
        self.assertEqual((status, json.loads(text)["groups"][0]["waited_for"]), (200, "disk of n3"))
        self.assertNotIn("ann/", text, "without a ticket the console shows no key")

    def test_a_batch_counts_as_one_slow_request_and_only_its_slowest_item_reports_the_timing(self):
        self.table("batches")
        with self.cluster.store(0, protocol="compact") as store:
            request = MultiPutRequest(table="batches", items=[PutItem(key=b"k%d" % i, value=b"v") for i in range(5)], options=to_all())
            items = self.with_slow_disk(lambda: store.multi_put(request)).items
        self.assertEqual([item.achieved.wait_cause for item in items if item.achieved.server_us], ["disk"])
        self.assertEqual([(row["count"], row["call"]) for row in self.cli.json("slow", "-t", "batches")[1]["groups"]], [(1, "multi_put")])

    def test_a_paused_replica_is_reported_as_a_stall_and_not_as_a_slow_network(self):
        self.table("stalls")
        with self.cluster.store(0) as store:
            def get():
                return store.get(GetRequest(table="stalls", key=b"k", options=to_all())).achieved
            get()
            # Retry, because a pause that begins just before the replica sends its response cannot be told from a slow network.
            wait_until("the stall to be named", lambda: during_pause(self.cluster.daemons[1], get).wait_cause == "stall")
        self.assertIn("stalled node n2", [row["waited_for"] for row in self.cli.json("slow", "-t", "stalls")[1]["groups"]])

    def test_a_fast_request_reports_its_timing_only_if_its_trace_is_sampled(self):
        self.table("traced")
        self.assertEqual(self.cli("table", "alter", "traced", "--slow-ms", "0").returncode, 0)
        parent = "00-%s-00f067aa0ba902b7-01" % TRACE
        for protocol in "binary", "compact":
            with self.cluster.store(1, protocol=protocol) as store:
                for traceparent, is_timed in ((parent, True), ("01" + parent[2:] + "-more", True), (parent[:-1] + "0", False), (None, False),
                                              (parent + "x", False), (parent[:40], False), (parent.replace(TRACE, "0" * 32), False),
                                              ("ff" + parent[2:], False), (parent.replace("4b", "zz"), False)):
                    found = store.get(GetRequest(table="traced", key=b"k", options=RequestOptions(traceparent=traceparent)))
                    self.assertEqual(found.achieved.server_us is not None, is_timed, traceparent)
        self.assertEqual(self.cli.json("slow", "-t", "traced")[1]["slow"], 0)

    def test_bad_options_and_queries_are_refused(self):
        for words, why in ((["--since", "2h"], "from 1s to 1h"), (["--since", "soon"], "from 1s to 1h"), (["--trace", "abc"], "32 hex digits"),
                           (["--trace", "0" * 32], "32 hex digits"), (["-t", "none"], "there is no table 'none'")):
            done = self.cli("slow", *words)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(why, done.stderr.decode())
        for query, status in ("since=2h", 400), ("since=-1", 400), ("since=99999999999d", 400), ("trace=x", 400), ("table=none", 404):
            self.assertEqual(ask(self.cluster.daemons[0].http_port, "/api/v1/slow?" + query)[0], status, query)


class PausedCoordinator(unittest.TestCase):
    def check(self, **settings):
        with Workspace() as workspace:
            daemon = workspace.daemon(listen__http="127.0.0.1:0", **settings).start()
            self.assertEqual(Cli(daemon)("table", "alter", "default", "--slow-ms", "100").returncode, 0)
            with Store(daemon.client_port) as store:
                store.hello(HelloRequest())
                achieved = during_pause(daemon, lambda: store.get(GetRequest(table="default", key=b"late"))).achieved
            self.assertEqual((achieved.wait_cause, achieved.wait_node), ("stall", "node1"))
            row, = Cli(daemon).json("slow")[1]["groups"]
            self.assertEqual((row["waited_for"], row["key"]), ("stalled node node1", "late"))
            self.assertGreaterEqual(metrics(daemon)["ashlar_request_duration_seconds_sum", 'call="get"'], achieved.wait_us / 1e6 - 1e-6)
            with Operator(daemon.admin_port) as operator:
                counters = {fact.name: fact.text for fact in operator.status(admin.StatusRequest(counters=True)).counters}
            self.assertEqual(counters["request_client_p99_us"], "0", "the latency that paces background work has no part of the pause")

    def test_a_process_pause_counts_in_the_latency_metric_but_does_not_throttle_background_work(self):
        self.check()

    def test_with_io_threads_a_process_pause_counts_in_the_latency_metric_but_does_not_throttle_background_work(self):
        self.check(threads__io=1)


class KeyVisibility(WithTickets):
    def setUp(self):
        super().setUp()
        self.one_node("ann", "auditor", "shop", limits__handshake_timeout="1 h")
        for line in ("cluster grant admin admin", "cluster grant auditor status", "cluster grant ann status", "table create carts --slow-ms 100",
                     "table grant carts shop write", "table grant carts ann read", "table alter carts --restricted", "cluster alter --restricted"):
            self.does("admin", line)
        with Store(self.daemon.client_port, tls=self.tls("shop")) as store:
            store.hello(HelloRequest(client="<b>shop</b>"))
            for key in b"<i>secret-1", b"<i>secret-2", b"<i>secret-1":
                during_pause(self.daemon, lambda key=key: store.put(PutRequest(table="carts", key=key, value=b"v")), 0.3)

    def page(self, ticket):
        connection = http.client.HTTPSConnection("127.0.0.1", self.daemon.http_port, context=self.tls("ann"))
        self.addCleanup(connection.close)
        connection.request("GET", "/api/v1/slow", headers={"Authorization": "Bearer " + ticket} if ticket else {})
        answer = connection.getresponse()
        self.assertEqual(answer.status, 200)
        return answer.read().decode()

    def test_keys_are_shown_only_to_users_who_may_currently_read_them(self):
        self.cannot("shop", "slow", "may not view slow requests")
        self.assertRegex(self.does("ann", "slow"), r"carts +put +shop, 127.0.0.1, <b>shop</b> +stalled node node1 +<i>secret-")
        hidden = self.does("auditor", "slow --requests --json")
        self.assertNotIn("secret", hidden)
        self.assertNotIn("key_base64", hidden)
        numbers = [row["hidden_key"] for row in json.loads(hidden)["slowest"]]
        self.assertEqual(sorted(map(numbers.count, (1, 2))), [1, 2], "equal keys have equal numbers")
        ticket = self.ticket_of("ann")
        self.assertIn("secret", self.page(ticket))
        self.assertNotIn("secret", self.page(None))
        self.assertNotIn("secret", self.page(self.ticket_of("auditor")))

        self.does("admin", "table revoke carts ann read")
        self.assertNotIn("secret", self.page(ticket))
        self.assertRegex(self.does("ann", "slow"), r"stalled node node1 +\(key 1\)")
        self.does("admin", "table grant carts auditor read")
        self.assertIn("secret", self.does("auditor", "slow"))
        self.does("admin", "table drop carts --yes")
        self.assertRegex(self.does("admin", "slow"), r"\(dropped\) +put .* -\n")

    @unittest.skipUnless(is_installed(), "chromium-driver is not installed")
    def test_the_console_page_shows_slow_requests_and_hides_keys_without_a_ticket(self):
        tunnel = Tunnel(self.daemon.http_port, self.tls("auditor"))
        self.addCleanup(tunnel.close)
        page = Browser()
        self.addCleanup(page.close)
        site = "http://127.0.0.1:%d/" % tunnel.server_address[1]
        page.open(site)
        page.click(".charts a[href='#/slow']")
        page.until("all of them waited for the stalled node node1", ".lead")
        page.until("(key 1)", "#groups")
        page.open(site + "#ticket=" + self.ticket_of("ann"))
        page.press("gs")
        page.until("<i>secret-2", "#slowest")
        page.until("<b>shop</b>", "#groups")
        for width, phone in (1400, False), (700, False), (390, True):
            page.size(width, 900, phone)
            self.assertLessEqual(page.needed_width(), width)
            if SHOTS:
                page.shot(os.path.join(SHOTS, "slow-with-rows-%d.png" % width))
        page.size(1400, 900)
        page.click("select[aria-label=Table] option[value=default]")
        page.until("no request to table default was slow", ".lead")
        page.type("input[type=search]", TRACE)
        page.until("of this trace", ".lead")
        self.assertEqual(page.errors(), [])


PYTHON_HOOK = """
import asyncio, contextlib, ashlar, ashlar.aio

@contextlib.contextmanager
def around(call):
    name, table = call
    try:
        yield
    finally:
        print(name, call.timing and (call.timing.cause, call.timing.node, call.timing.waited <= call.timing.seconds))

table = ashlar.connect(around=around, timeout=30).table("playground")
table.put("ann", b"tea")
table.put_many({"bob": b"tea"})
ashlar.connect(around=around, timeout=30).table("untimed").get("ann")

async def main():
    await ashlar.aio.connect(around=around, timeout=30).table("playground").put("ann", b"tea")
asyncio.run(main())
"""
PYTHON_SPANS = """
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider, export
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

spans, provider = InMemorySpanExporter(), TracerProvider()
provider.add_span_processor(export.SimpleSpanProcessor(spans))
trace.set_tracer_provider(provider)
%s
store.table("playground", timeout=30).put("ann", b"tea")
span, = spans.get_finished_spans()
print(span.attributes["ashlar.wait.cause"], span.attributes["ashlar.wait.node"], "%%032x" %% span.context.trace_id)
"""
NODE_SPANS = """
import { NodeTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'

const spans = new InMemorySpanExporter()
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spans)] }).register()
%s
const table = store.table('playground')
await Promise.all([table.put('ann', Buffer.from('tea')), table.putMany([['bob', Buffer.from('tea')]])])
for (const span of spans.getFinishedSpans().slice(1)) {
  console.log(span.attributes['ashlar.wait.cause'], span.attributes['ashlar.wait.node'], span.spanContext().traceId)
}
"""
GO_HOOK = """package main

import (
    "context"
    "fmt"

    ashlar "%s"
)

func main() {
    store, _ := ashlar.Open("", ashlar.Options{Timeout: 30e9, Around: func(ctx context.Context, call ashlar.Call) (context.Context, func(error)) {
        return ctx, func(err error) {
            timing, ok := ashlar.TimingOf(ctx)
            fmt.Println(call.Name, err, ok, timing.Cause, timing.Node)
        }
    }})
    table := store.Table("playground")
    table.Put(context.Background(), "ann", []byte("tea"))
    table.PutMany(context.Background(), map[string][]byte{"bob": []byte("tea")})
    store.Table("untimed").Get(context.Background(), "ann")
}
"""


class Spans(Project):
    """Tests the libraries' tracing hooks, and the OpenTelemetry examples of their READMEs, against a node with a slow disk."""

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.daemon = cls.workspace.daemon().start(**slow_disk(cls.workspace))
        for table, slow_ms in ("playground", "300"), ("untimed", "0"):
            assert Cli(cls.daemon)("table", "create", table, "--slow-ms", slow_ms).returncode == 0
        cls.workspace.file("slow", "")

    def check_spans(self, printed, count):
        """Asserts that each printed span names the slow disk, and that `ashlar slow` finds the request by the span's trace ID."""
        self.assertEqual(len(printed.splitlines()), count)
        for line in printed.splitlines():
            cause, node, trace = line.split()
            self.assertEqual((cause, node), ("disk", "node1"))
            self.assertEqual(Cli(self.daemon).json("slow", "--trace", trace)[1]["slowest"][0]["waited_for"], "disk of node1")

    def test_python_hooks_get_the_timing_of_a_slow_request(self):
        printed = self.run_in(self.workspace.path, sys.executable, "-c", PYTHON_HOOK, PYTHONPATH=os.path.join(CLIENTS, "python"))
        timing = " ('disk', 'node1', True)"
        self.assertEqual(printed.splitlines(), ["put" + timing, "put_many" + timing, "get None", "put" + timing])

    def test_python_opentelemetry_spans_name_the_cause_of_a_slow_request(self):
        python = os.environ.get("ASHLAR_OPENTELEMETRY_PYTHON")
        if not python:
            self.skipTest("set ASHLAR_OPENTELEMETRY_PYTHON to a Python that has the package opentelemetry-sdk")
        example, = [one for one in examples("python", "py") if "opentelemetry" in one]
        self.check_spans(self.run_in(self.workspace.path, python, "-c", PYTHON_SPANS % example, PYTHONPATH=os.path.join(CLIENTS, "python")), 1)

    @needs("@opentelemetry/sdk-trace-node")
    def test_node_js_opentelemetry_spans_name_the_cause_of_a_slow_request(self):
        example, = examples("node", "mjs")
        folder = self.project("traces")
        shutil.copytree(os.path.join(CLIENTS, "node"), os.path.join(folder, "node_modules", "ashlar"))
        os.symlink(os.path.join(MODULES, "@opentelemetry"), os.path.join(folder, "node_modules", "@opentelemetry"))
        self.workspace.file("traces/program.mjs", NODE_SPANS % example.replace("around:", "timeout: 30_000, around:"))
        self.check_spans(self.run_in(folder, "node", "program.mjs"), 2)

    @unittest.skipUnless(shutil.which("go"), "needs Go")
    def test_go_hooks_get_the_timing_of_a_slow_request(self):
        alone = go_alone()
        folder = self.module(alone)
        self.workspace.file("shop/main.go", GO_HOOK % GO_PATH)
        self.assertEqual([line.strip() for line in self.run_in(folder, "go", "run", ".", **alone).splitlines()],
                         ["Put <nil> true disk node1", "PutMany <nil> true disk node1", "Get <nil> false"])
