"""Each alert rule of the package fires in Debian's Prometheus when a real node or cluster fails in that way."""

import contextlib
import json
import os
import re
import socket
import subprocess
import threading
import time
import unittest

from cases_disk import mount, unmount
from cases_evidence import hanging_disk
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, SANITIZER, Cli, Workspace, clean_environment, command_of, wait_until
from monitoring import RULES, Prometheus, need_prometheus, of_dashboard

ALL = RequestOptions(consistency=Consistency(level=constants.LEVEL_ALL), timeout_ms=1000)
ONE = RequestOptions(consistency=Consistency(level=constants.LEVEL_ONE))

# The alert rules that each test class covers.
OF_CLUSTERS = {"AshlarRequestsSlow", "AshlarRequestsFail", "AshlarNodeDown", "AshlarNotScraped", "AshlarHintsNearlyFull",
               "AshlarReplicasNotCompared", "AshlarRequestsRefused", "AshlarReadsDegraded"}
OF_NODES = {"AshlarProblem", "AshlarConnectionsRefused", "AshlarDataDamaged", "AshlarBackupTooOld", "AshlarTableNearQuota",
            "AshlarDiskHangs", "AshlarMirrorBehind", "AshlarMirrorStopped"}
OF_DISKS = {"AshlarDiskNearlyFull", "AshlarWritesRefused"}


@unittest.skipIf(SANITIZER != "none", "rules are judged by the release build")
class Failing(unittest.TestCase):
    def setUp(self):
        need_prometheus()
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def watch(self, *daemons):
        prometheus = Prometheus(self.workspace, *daemons)
        self.addCleanup(prometheus.__exit__)
        return prometheus

    @contextlib.contextmanager
    def repeating(self, act):
        """Calls `act` repeatedly in the background. Errors are ignored, because the tests provoke them."""
        ended = threading.Event()

        def work():
            while not ended.wait(0.05):
                with contextlib.suppress(StoreError, OSError):
                    act()

        thread = threading.Thread(target=work)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()


class ClusterAlerts(Failing):
    def test_the_cluster_alerts_fire_as_two_of_three_nodes_fail(self):
        cluster = Cluster(self.workspace, 3, limits__hint_bytes="1 MiB", repair__convergence_target="20 s",
                          partitioner__equal_partitions__partitions=16, **QUICK).start()
        prometheus = self.watch(*cluster.daemons)
        wait_until("all nodes to be read", lambda: prometheus.value("sum(up)") == 3)
        wait_until("a whole cluster without an alert", lambda: prometheus.firing() == {})
        with cluster.store(0) as store:
            def read_all():
                store.get(GetRequest(table="default", key=b"cup", options=ALL))

            with self.repeating(read_all):
                for title, expression in of_dashboard():
                    wait_until("a value for the panel %s: %s" % (title, expression), lambda: prometheus.value(expression) is not None)

            def hang():
                """Pauses a node briefly, so that requests become slow. A longer pause would mark the node as down, and requests
                would then fail at once."""
                cluster.pause(2)
                time.sleep(5)
                cluster.resume(2)
                wait_until("it to be up again", lambda: cluster.standing(0, 2).state == "alive")

            with self.repeating(read_all), self.repeating(hang):
                prometheus.wait_firing("AshlarRequestsSlow", "AshlarRequestsFail")
            cluster.kill(2)
            prometheus.wait_firing("AshlarNodeDown", "AshlarNotScraped")
            for number in range(300):
                store.put(PutRequest(table="default", key=b"%d" % number, value=bytes(9000), overwrite=True))
            prometheus.wait_firing("AshlarHintsNearlyFull", "AshlarReplicasNotCompared", patience_s=2 * PATIENCE_S)
            cluster.kill(1)
            prometheus.wait_firing("AshlarRequestsRefused")

    def test_degraded_reads_have_their_own_alert(self):
        cluster = Cluster(self.workspace, 4, partitioner__equal_partitions__partitions=16, **QUICK).start()
        prometheus = self.watch(cluster.daemons[0])
        cluster.kill(2)
        cluster.kill(3)
        prometheus.wait_firing("AshlarReadsDegraded")
        self.assertNotIn("AshlarRequestsRefused", prometheus.firing())


class AutoscalerAlerts(Failing):
    def test_every_member_and_an_alert_say_why_the_cluster_cannot_grow_until_it_no_longer_has_to(self):
        cluster = Cluster(self.workspace, 3, partitioner__equal_partitions__partitions=16, **QUICK).start()
        first, _, last = cluster.daemons
        prometheus = self.watch(last)

        @contextlib.contextmanager
        def autoscaler(least):
            with subprocess.Popen([command_of(BUILD), "--admin", first.admin_endpoint, "cluster", "autoscale", "--every=1", "--max-nodes=6",
                                   "--min-nodes=%d" % least, "--scale-up-after=2s", "--machine-time=0s"],
                                  stdout=subprocess.DEVNULL, env=clean_environment()) as process:
                try:
                    yield
                finally:
                    process.terminate()

        why = "cannot add nodes, because no node is waiting to join"
        with autoscaler(4):
            wait_until("the reason", lambda: why in Cli(last)("status").stdout.decode())
            self.assertIn(why, "".join(Cli(last).json("status")[1]["advice"]))
            prometheus.wait_firing("AshlarCannotGrow")
            self.assertIn(why, json.dumps(prometheus.api("alerts")))
        with autoscaler(3):
            wait_until("the reason to go", lambda: why not in Cli(last)("status").stdout.decode())
            wait_until("the alert to end", lambda: "AshlarCannotGrow" not in prometheus.firing())


class NodeAlerts(Failing):
    def test_each_node_alert_fires_for_a_node_with_the_fault_that_it_describes(self):
        waiting = self.workspace.daemon("waiting", cluster__initial_size=3, listen__peers="127.0.0.1:0",
                                        listen__background="127.0.0.1:0", listen__http="127.0.0.1:0").start()
        crowded = self.workspace.daemon("crowded", limits__connections=1, listen__http="127.0.0.1:0").start()
        hung = self.workspace.daemon("hung", listen__http="127.0.0.1:0").start(**hanging_disk(self.workspace))
        self.workspace.file("hang", "")
        prometheus = self.watch(waiting, crowded, hung, self.damaged(), self.near_quota(), self.stopped_mirror())
        with Store(crowded.client_port) as store:
            def connect():
                store.get(GetRequest(table="default", key=b"cup"))
                socket.create_connection(("127.0.0.1", crowded.client_port)).close()

            with self.repeating(connect):
                prometheus.wait_firing(*OF_NODES)

    def near_quota(self):
        daemon = self.workspace.daemon("limited", listen__http="127.0.0.1:0").start()
        Cli(daemon)("table", "alter", "default", "--quota-bytes", "1000")
        Cli(daemon)("put", "cup", "t" * 850)
        return daemon

    def stopped_mirror(self):
        """Starts a mirror whose first snapshot cannot begin, because the target has a key that the source lacks."""
        daemon = self.workspace.daemon("mirrored", listen__http="127.0.0.1:0").start()
        for line in ("table create empty --changes 1h", "put cup tea", "table demote default"):
            self.assertEqual(Cli(daemon)(*line.split()).returncode, 0)
        done = Cli(daemon)("follow", "empty", "--into", daemon.endpoint, "--into-admin", daemon.admin_endpoint, "--into-table", "default")
        self.assertEqual(done.returncode, 6, done.stderr)
        return daemon

    def damaged(self):
        """Starts a single node that has a corrupt block and whose last backup is three days old."""
        daemon = self.workspace.daemon("damaged", listen__http="127.0.0.1:0", storage_engine__lsm__memtable_bytes="64 KiB").start()
        with Store(daemon.client_port) as store:
            for number in range(300):
                store.put(PutRequest(table="default", key=b"%d" % number, value=os.urandom(1000), overwrite=True))
        engine = os.path.join(daemon.data, "engine")
        tables = wait_until("table files", lambda: [name for name in os.listdir(engine) if name.startswith("table-")])
        daemon.terminate()
        path = max((os.path.join(engine, name) for name in os.listdir(engine) if name in tables or name.startswith("table-")),
                   key=os.path.getsize)
        with open(path, "r+b") as table:
            table.seek(os.path.getsize(path) // 2)
            byte = table.read(1)[0]
            table.seek(-1, os.SEEK_CUR)
            table.write(bytes([byte ^ 0x10]))
        with open(os.path.join(engine, "last-backup-%d" % ((time.time() - 3 * 86400) * 1e6)), "wb"):
            pass
        daemon.start()
        Cli(daemon)("scrub")
        return daemon


class DiskAlerts(Failing):
    def test_the_disk_alerts_fire_when_the_disk_fills_up(self):
        disk = mount(48)
        self.addCleanup(unmount, disk)
        daemon = self.workspace.daemon(storage_engine__lsm__disk_reserve_bytes="8 MiB", listen__http="127.0.0.1:0")
        self.addCleanup(daemon.kill)
        daemon.settings["node.data_directory"] = os.path.join(disk, "data")
        prometheus = self.watch(daemon.start())
        with open(os.path.join(disk, "others"), "wb", buffering=0) as out, contextlib.suppress(OSError):
            while True:
                out.write(bytes(1 << 16))
        prometheus.wait_firing(*OF_DISKS)


FORECAST = """
rule_files: [%s]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'ashlar_disk_free_bytes{job="ashlar",instance="%s"}'
        values: '%d%+dx180'
      - series: 'ashlar_disk_reserve_bytes{job="ashlar",instance="%s"}'
        values: '1x180'
      - series: 'ashlar_disk_size_bytes{job="ashlar",instance="%s"}'
        values: '1000x180'
      - series: 'ashlar_disk_fullness{job="ashlar",instance="%s"}'
        values: '0x180'
    alert_rule_test:
      - eval_time: 2h
        alertname: AshlarDiskNearlyFull
        exp_alerts: [%s]
"""


class Rules(unittest.TestCase):
    def test_the_disk_alert_fires_before_the_disk_is_full_but_not_if_space_lasts_for_days(self):
        need_prometheus()
        with open(RULES, encoding="utf-8") as rules:
            expected = re.search(r"AshlarDiskNearlyFull.*?summary: (\".*?\").*?action: (\".*?\")\n", rules.read(), re.DOTALL)
        alert = "{exp_labels: {severity: warning, job: ashlar, instance: n1}, exp_annotations: {summary: %s, action: %s}}" % expected.groups()
        # The first disk loses 60 of its 1,000 bytes an hour and has 270 left after two hours, so the alert fires. The second does
        # not fill at all, and the third still has plenty of space.
        for free, change, fires in ((390, -1, True), (390, 0, False), (990, -3, False)):
            with self.subTest(free=free, change=change), Workspace() as workspace:
                text = FORECAST % (RULES, "n1", free, change, "n1", "n1", "n1",
                                   alert.replace("{{ $labels.instance }}", "n1") if fires else "")
                done = subprocess.run(["promtool", "test", "rules", workspace.file("test.yaml", text)], capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_an_alert_fires_when_prometheus_has_no_targets_in_the_ashlar_job(self):
        need_prometheus()
        for job, values, fires in (("ashlar", "1x10 stale", True), ("shop", "1x30", True), ("ashlar", "1x30", False), ("ashlar", "0x30", False)):
            with self.subTest(job=job, values=values), Workspace() as workspace:
                text = json.dumps({"rule_files": [RULES], "tests": [{
                    "interval": "1m", "input_series": [{"series": 'up{job="%s",instance="n1"}' % job, "values": values}],
                    "promql_expr_test": [{"expr": 'count(ALERTS{alertname="AshlarNoTargets",alertstate="firing"})', "eval_time": "20m",
                                          "exp_samples": [{"labels": "{}", "value": 1}] * fires}]}]})
                done = subprocess.run(["promtool", "test", "rules", workspace.file("test.yaml", text)], capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_autoscaler_alert_outlasts_a_change_of_message_and_needs_a_shortage(self):
        need_prometheus()
        problem = 'ashlar_autoscaler_problem_info{job="ashlar",datacentre="",message="%s"}'
        with open(RULES, encoding="utf-8") as rules:
            action = " ".join(re.search(r"AshlarCannotGrow.*?action: >-(.*?)\n\n", rules.read(), re.DOTALL)[1].split())
        alert = {"exp_labels": {"severity": "warning", "job": "ashlar"}, "exp_annotations": {
            "summary": 'The autoscaler cannot add the nodes that the cluster needs. It reports "second"', "action": action}}
        for state, fires in ("short", True), ("steady", False):
            with self.subTest(state), Workspace() as workspace:
                series = {problem % "first": "1x7 stale", problem % "second": "_x8 1x10",
                          'ashlar_capacity_advice_info{job="ashlar",datacentre="",state="%s"}' % state: "1x20"}
                text = json.dumps({"rule_files": [RULES], "tests": [{
                    "interval": "1m", "input_series": [{"series": name, "values": values} for name, values in series.items()],
                    "alert_rule_test": [{"alertname": "AshlarCannotGrow", "eval_time": "12m", "exp_alerts": [alert] * fires}]}]})
                done = subprocess.run(["promtool", "test", "rules", workspace.file("test.yaml", text)], capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_every_rule_is_tested_and_recommends_an_action(self):
        with open(RULES, encoding="utf-8") as rules:
            text = rules.read()
        names = re.findall(r"- alert: (\w+)", text)
        self.assertEqual(set(names), OF_CLUSTERS | OF_NODES | OF_DISKS | {"AshlarNoTargets", "AshlarCannotGrow"})
        self.assertEqual(len(re.findall(r"\n          action: \S", text)), len(names))
