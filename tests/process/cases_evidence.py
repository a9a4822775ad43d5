"""`status`, `slow` and `safe-to-stop` do not report that all is well while a fault is present, and recovery from a failure either
finishes or reports what it waits for."""

import contextlib
import copy
import itertools
import json
import os
import shutil
import socket
import subprocess
import unittest

import seats
from cases_lost_majority import KEYS, SETTINGS, Recovering
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import SANITIZER, Cli, Workspace, wait_until
from monitoring import metrics

HUNG_DISK = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static void hang(void) { while (access(getenv("HANG_WHILE"), F_OK) == 0) usleep(50000); }
int fdatasync(int file) { hang(); return syscall(SYS_fdatasync, file); }
int fsync(int file) { hang(); return syscall(SYS_fsync, file); }
"""


HUNG_FLUSHES = """
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) {
    char link[64], name[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, name, sizeof name - 1) > 0 && strstr(name, "/engine/table-") != NULL)
        while (access(getenv("HANG_WHILE"), F_OK) == 0) usleep(50000);
    return syscall(SYS_fdatasync, file);
}
"""


def hanging_disk(workspace, source=HUNG_DISK):
    """Returns the environment of a node whose syncs block for as long as the workspace has a file called `hang`."""
    if shutil.which("cc") is None or SANITIZER != "none":
        raise unittest.SkipTest("a hung disk is played by a library, which needs cc and a build without sanitizers")
    library = workspace.file("hang.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, workspace.file("hang.c", source)], check=True)
    return {"LD_PRELOAD": library, "HANG_WHILE": workspace.file("hang")}


class WithWorkspace(Recovering, unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def wait_warning(self, daemon, words):
        """Returns the status once one of its warnings contains these words."""
        def warns():
            status = Cli(daemon).json("status")[1]
            return any(words in warning for warning in status["warnings"]) and status
        return wait_until("the warning '%s'" % words, warns)

    def wait_healthy(self, daemon):
        wait_until("a healthy status", lambda: Cli(daemon).json("status")[1]["health"] == "good")


class HungDisk(WithWorkspace):
    def test_a_disk_that_hangs_in_an_idle_cluster_is_reported_everywhere_until_it_works_again(self):
        cluster = Cluster(self.workspace, 3, partitioner__equal_partitions__partitions="16")
        cluster.daemons[2].environment.update(hanging_disk(self.workspace))
        cluster.start()
        cli = Cli(cluster.daemons[0])
        self.ok(cluster, "node", "safe-to-stop", "n2", "--wait", "60s")
        self.workspace.file("hang", "")
        self.assertEqual(cli("node", "safe-to-stop", "n2").returncode, 1, "the very first check must refuse")
        wait_until("the reason", lambda: "n3 has a disk that does not complete syncs" in self.refusal(cluster, "node", "safe-to-stop", "n2"))
        for daemon in cluster.daemons[0], cluster.daemons[2]:
            status = self.wait_warning(daemon, "the disk of n3 hangs")
            self.assertNotEqual(status["health"], "good")
            self.assertTrue(status["nodes"][2]["disk_hangs"])
        wait_until("the metric", lambda: metrics(cluster.daemons[2])["ashlar_disk_hung", ""] == 1)
        wait_until("the report of slow requests", lambda: cli.json("slow")[1]["summary"].startswith("the disk of n3 hangs; "))
        self.ok(cluster, "node", "safe-to-stop", "n3", "--wait", "60s")

        self.ok(cluster, "table", "alter", "default", "--replicas", "2", "--timeout", "30s")
        wait_until("the rebalancing to name the disk", lambda: "n3 has a disk that hangs" in cli.json("cluster", "status")[1]["waits_for"])
        os.remove(self.workspace.file("hang"))
        wait_until("the end of rebalancing", lambda: not cli.json("cluster", "status")[1]["plan"])
        self.wait_healthy(cluster.daemons[0])


class WriteSlowdown(WithWorkspace):
    def test_other_nodes_report_a_write_slowdown_instead_of_blaming_the_disk(self):
        cluster = Cluster(self.workspace, 3, partitioner__equal_partitions__partitions="16",
                          storage_engine__lsm__memtable_bytes="64KiB", storage_engine__lsm__frozen_max=20)
        first, _, behind = cluster.daemons
        behind.environment.update(hanging_disk(self.workspace, HUNG_FLUSHES))
        cluster.start()
        self.assertEqual(Cli(first)("table", "alter", "default", "--write", "all", "--slow-ms", "20").returncode, 0)
        single = seats.create(cluster, "single", "--replicas", "1", "--slow-ms", "20")
        self.workspace.file("hang", "")
        options = RequestOptions(traceparent="00-%s-%s-01" % ("a" * 32, "b" * 16))
        numbers = itertools.count(1)
        with cluster.store(0) as store, cluster.store(2) as local:
            def put(through, key, value=b"v"):
                return through.put(PutRequest(table="default", key=key, value=value, overwrite=True, ttl_s=60, options=options))

            def touch():
                put(store, b"session")
                return store.get(GetRequest(table="default", key=b"session", touch_s=3600, options=options))

            for number in range(1000):
                put(store, b"key %d" % number, os.urandom(4000))
                if number % 10 == 0 and metrics(behind)["ashlar_lsm_write_slowdown_percent", ""] >= 70:
                    break
            self.wait_warning(first, "n3 is delaying writes until its flushes and compactions catch up")
            behind.wait_told("writes are being delayed")

            def times_out_in_a_pause():
                put(local, b"small")
                with self.assertRaises(StoreError) as failure:
                    for _ in range(100):
                        local.put(PutRequest(table="default", key=b"%d" % next(numbers), value=b"v", options=RequestOptions(
                            traceparent=options.traceparent, timeout_ms=30)))
                achieved = failure.exception.achieved
                return achieved and (achieved.wait_cause, achieved.wait_node) == ("queue", "n3")

            for call, node, table, send in (
                    ("put", 0, "default", lambda: put(store, b"small")), ("put", 2, "default", lambda: put(local, b"small")),
                    ("get", 0, "default", touch),
                    ("put", 0, "single", lambda: single.put(b"%d" % next(numbers), b"v", overwrite=True, options=copy.copy(options)))):
                def reported_rows():
                    # A write that finds no pause in progress starts one, which the next write has to wait for.
                    traced = [(one.wait_cause, one.wait_node) for one in (send().achieved for _ in range(3))]
                    return ("queue", "n3") in traced and [row for row in Cli(first).json("slow", "-t", table)[1]["groups"]
                                                          if (row["call"], row["waited_for"]) == (call, "write slowdown on n3")]
                row = wait_until("the cause of a %s through n%d to table %s" % (call, node + 1, table), reported_rows)[0]
                self.assertEqual((row["cause"], row["node"], row["from_node"]), ("queue", "n3", ""))
            wait_until("the cause of a timeout", times_out_in_a_pause)
        os.remove(self.workspace.file("hang"))
        self.wait_healthy(first)
        behind.wait_told("writes are no longer delayed")

    def test_a_backlog_calls_for_more_nodes_only_while_somebody_writes(self):
        cluster = Cluster(self.workspace, 1, storage_engine__lsm__memtable_bytes="64KiB", storage_engine__lsm__frozen_max=40)
        daemon, = cluster.daemons
        daemon.environment.update(hanging_disk(self.workspace, HUNG_FLUSHES))
        cluster.start()
        self.workspace.file("hang", "")

        def is_slowed():
            return metrics(daemon)["ashlar_lsm_write_slowdown_percent", ""] >= 60

        def blames_compaction():
            advice, = Cli(daemon).json("cluster", "advice", "--scale-up-after", "5s", "--machine-time", "0s")[1]["advice"]
            return (advice["state"], advice["resource"]) == ("short", "compaction")

        with cluster.store(0) as store:
            def put(size):
                return store.put(PutRequest(table="default", key=os.urandom(8), value=os.urandom(size), overwrite=True))

            wait_until("the slowdown", lambda: [put(8000) for _ in range(20)] and is_slowed())
            wait_until("the advice to add a node", lambda: [put(1) for _ in range(3)] and blames_compaction())
            wait_until("the advice to be withdrawn", lambda: not blames_compaction())
            self.assertTrue(is_slowed())

            def is_rejected():
                store.multi_put(MultiPutRequest(table="default", items=[PutItem(key=os.urandom(8), value=os.urandom(8000)) for _ in range(8)]))
                try:
                    put(1)
                except StoreError as error:
                    return error.error_code == constants.ERROR_OVERLOADED
                return False

            wait_until("a rejected write", is_rejected)
            wait_until("the advice to add a node for rejected writes", lambda: is_rejected() and blames_compaction())
        wait_until("the advice to be withdrawn with a full backlog", lambda: not blames_compaction())
        self.assertEqual(metrics(daemon)["ashlar_lsm_write_slowdown_percent", ""], 100)
        os.remove(self.workspace.file("hang"))


class StatusWarnings(WithWorkspace):
    def test_an_audit_pipe_that_nobody_reads_causes_a_status_warning(self):
        pipe = self.workspace.file("audit")
        os.mkfifo(pipe)
        daemon = self.workspace.daemon(security__audit_file=pipe).start()
        self.assertEqual(self.wait_warning(daemon, "a write is blocked")["health"], "warning")
        self.addCleanup(os.close, os.open(pipe, os.O_RDWR))
        self.wait_healthy(daemon)

    def test_refusing_clients_at_the_connection_limit_causes_a_status_warning(self):
        daemon = self.workspace.daemon(limits__connections=1).start()
        with Store(daemon.client_port) as store:
            def warns():
                # On a busy machine, the node may have closed this connection to make room for another.
                with contextlib.suppress(Exception):
                    store.get(GetRequest(table="default", key=b"cup"))
                with contextlib.ExitStack() as crowd:
                    for _ in range(3):
                        crowd.enter_context(socket.create_connection(("127.0.0.1", daemon.client_port)))
                    return "is refusing clients" in " ".join(Cli(daemon).json("status")[1]["warnings"])
            wait_until("the warning", warns)


class LostDataCentre(WithWorkspace):
    def test_a_table_stored_only_in_the_lost_data_centre_does_not_block_the_recovery(self):
        cluster = Cluster(self.workspace, 4, dcs=2, **SETTINGS).start()
        places = {node.name: node.datacentre for node in cluster.status(0).nodes}
        here = places["n1"]
        there, = set(places.values()) - {here}
        lost = sorted(name for name, datacentre in places.items() if datacentre == there)
        self.ok(cluster, "table", "create", "abroad", "--replicas", there + "=2")
        self.ok(cluster, "table", "create", "carts", "--changes", "1h")
        cluster.wait_table("carts")
        self.fill_table(cluster, "carts")
        risks = ["--allow=" + risk for risk in ("empty-datacentre", "few-nodes", "data-loss", "fewer-racks", "one-rack")]
        self.assertRegex(self.refusal(cluster, "cluster", "plan", *("--leave=" + name for name in lost), *risks),
                         "table 'abroad' would have no replicas.*ashlar table alter abroad")

        for name in lost:
            cluster.kill(int(name[1:]) - 1)
        survivors = [int(name[1:]) - 1 for name in places if name not in lost]
        wait_until("the loss to be noticed", lambda: all(
            cluster.standing(at, int(name[1:]) - 1).state == "down" for at in survivors for name in lost))
        plan = self.apply(cluster, "cluster", "plan", *("--dead=" + name for name in lost), "--allow=no-majority", *risks)
        self.assertRegex(plan, "table 'abroad' would have no replicas.*ashlar table alter abroad")
        self.assertRegex(plan, "table 'carts' has a change feed.*docs/disaster_recovery.md")
        self.nothing_lost(cluster, KEYS, "carts")
        status = self.wait_warning(cluster.daemons[0], "ashlar table alter abroad")
        self.assertEqual(status["health"], "refusing")
        self.assertNotIn("start it", " ".join(status["warnings"]))
        self.assertIn("ashlar table alter abroad", self.ok(cluster, "cluster", "status"))

        self.ok(cluster, "table", "alter", "abroad", "--replicas", here + "=2")
        wait_until("the end of rebalancing", lambda: not json.loads(self.ok(cluster, "cluster", "status", "--json"))["plan"])
        self.fill_table(cluster, "abroad")
        self.wait_healthy(cluster.daemons[0])


class DecommissionedNode(WithWorkspace):
    def test_the_slow_command_includes_a_node_that_has_left_the_ring_but_still_runs(self):
        cluster = Cluster(self.workspace, 4, partitioner__equal_partitions__partitions="16").start()
        self.apply(cluster, "cluster", "plan", "--leave", "n4")
        wait_until("the report of n4", lambda: "n4" in Cli(cluster.daemons[0]).json("slow")[1]["restarted"])


class MissedWrites(WithWorkspace):
    def test_the_count_of_partitions_with_missed_writes_survives_a_partition_doubling_and_a_restart(self):
        cluster = Cluster(self.workspace, 3, limits__hint_bytes="1 MiB", partitioner__equal_partitions__partitions="16", **QUICK).start()
        self.lose(cluster, 2)
        with cluster.store(0) as store:
            items = [PutItem(key=b"%d" % number, value=bytes(9000), overwrite=True) for number in range(400)]
            for first in range(0, len(items), 50):
                wait_until("a batch", lambda: not any(
                    item.error_code for item in store.multi_put(MultiPutRequest(table="default", items=items[first:first + 50])).items))

        def missed():
            return sum(node.partitions_missed for node in cluster.status(0).nodes)
        wait_until("missed writes in every partition", lambda: missed() == 16)
        self.apply(cluster, "cluster", "plan", "--partitions", "64")
        wait_until("missed writes in every part", lambda: missed() == 64)
        cluster.terminate(0)
        cluster.restart(0)
        wait_until("the same after a restart", lambda: missed() == 64)
