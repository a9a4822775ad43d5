"""`ashlar cluster autoscale` starts, adds and removes real nodes as the traffic rises and falls."""

import json
import os
import re
import shlex
import signal
import subprocess
import time
import unittest
import urllib.request

from cases_elastic import PatientTraffic
from cluster import QUICK, Cluster
from harness import (BUILD, PATIENCE_S, ROOT, Cli, Workspace, clean_environment, command_again, command_of, daemon_of, plugin_directory,
                     wait_until)

SCRIPT = os.path.join(ROOT, "packaging", "autoscale", "local-node")
# A command that discards a backup's files, and does not finish before the file $RESUME exists.
HELD_UPLOAD = 'touch "$BEGAN"; cat >/dev/null; until [ -e "$RESUME" ]; do sleep 0.2; done'


def metrics_have(daemon, *lines):
    with urllib.request.urlopen("http://127.0.0.1:%d/metrics" % daemon.http_port) as page:
        metrics = page.read().decode()
    return all(line in metrics for line in lines)


class ScalingCluster(unittest.TestCase):
    long = True
    nodes, dcs = 3, 1
    detector = QUICK

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        # The initial nodes have capacity 2, whereas those that autoscale starts have the default of 1. Autoscale must still count
        # each new node as one whole node.
        self.cluster = Cluster(self.workspace, self.nodes, dcs=self.dcs, node__capacity="2",
                               **{"partitioner__equal_partitions__partitions": "256", **self.detector})
        self.cluster.start()
        self.admin = "127.0.0.1:%d" % self.cluster.daemons[0].admin_port
        self.environment = clean_environment(
            ASHLAR_SEEDS=self.cluster.layout["nodes"][0]["background"], ASHLAR_CLUSTER=self.cluster.name,
            ASHLAR_NODES=self.workspace.file("nodes"), ASHLARD=daemon_of(BUILD),
            ASHLAR_PLUGINS_DIRECTORY=plugin_directory())

    def ashlar(self, *words):
        told = command_again(lambda: subprocess.run([command_of(BUILD), "--admin", self.admin, *words], capture_output=True,
                                                    timeout=PATIENCE_S, env=self.environment, check=False, text=True))
        self.assertEqual(told.returncode, 0, told.stderr)
        return told.stdout

    def members(self, at=0):
        return sorted(node.name for node in self.cluster.status(at).nodes if node.member)

    def run_autoscale(self, *words, **environment):
        log = self.workspace.file("autoscale.log")
        with open(log, "wb") as out:
            process = subprocess.Popen([command_of(BUILD), "--admin", self.admin, "cluster", "autoscale", *words],
                                       stdout=out, stderr=out, env={**self.environment, **environment})

        def end():
            process.terminate()
            process.wait(PATIENCE_S)

        self.addCleanup(end)
        self.autoscaler, self.end_autoscale = process, end

        def said():
            with open(log, encoding="utf-8") as lines:
                return lines.read()
        return said


class CapacityAdvice(ScalingCluster):
    def test_status_logs_and_metrics_report_that_the_cluster_has_enough_nodes(self):
        enough = "3 nodes are enough: "
        wait_until("advice", lambda: enough in self.ashlar("cluster", "advice"))
        wait_until("advice in the status", lambda: "\n  " + enough in self.ashlar("status"))

        def told():
            status = json.loads(self.ashlar("status", "--json"))
            return len(status["advice"]), status["capacity"]
        wait_until("one advice, and nothing to do", lambda: told() == (1, []))
        for daemon in self.cluster.daemons:
            wait_until("advice in the log", lambda daemon=daemon: " info " + enough in daemon.log())
            # The same advice must not be logged twice in a row. Other advice may come in between, for example if a disk was briefly
            # slow.
            advised = [enough in line for line in daemon.log().splitlines() if re.search("enough: |scale (up|down) from|% busy", line)]
            self.assertNotIn((True, True), list(zip(advised, advised[1:])), daemon.log())
            wait_until("advice in the metrics", lambda daemon=daemon: metrics_have(
                daemon, 'ashlar_nodes_wanted{datacentre=""} 3\n', 'ashlar_capacity_advice_info{datacentre="",state="steady"} 1\n'))


class TargetsInUse(ScalingCluster):
    def test_every_member_advises_by_the_targets_of_the_running_autoscaler(self):
        self.run_autoscale("--max-nodes", "5", "--min-nodes", "5", "--scale-up-after", "5s", "--every", "1")
        for daemon in self.cluster.daemons:
            wait_until("the advice in the metrics", lambda daemon=daemon: metrics_have(daemon, 'ashlar_nodes_wanted{datacentre=""} 5\n'))
        self.admin = "127.0.0.1:%d" % self.cluster.daemons[2].admin_port
        self.assertIn("scale up from 3 to 5 nodes", self.ashlar("status"))
        self.assertIn("scale up from 3 to 5 nodes", self.ashlar("cluster", "advice"))
        for option in "--target-load=60", "--scale-up-after=3m":
            self.assertEqual(json.loads(self.ashlar("cluster", "advice", "--json", option))["advice"][0]["wanted"], 3)
        self.end_autoscale()
        self.assertEqual(json.loads(self.ashlar("cluster", "advice", "--json"))["advice"][0]["wanted"], 3, "it withdraws its targets")


class Autoscale(ScalingCluster):
    def test_a_node_is_added_when_traffic_rises_and_removed_when_it_falls(self):
        script = shlex.quote(SCRIPT)
        self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": "node-1"}, check=False)
        said = self.run_autoscale(
            "--max-nodes", "4", "--min-nodes", "3", "--target-requests", "20", "--target-load", "100",
            "--scale-up-after", "5s", "--scale-down-after", "15s",
            "--machine-time", "0s", "--every", "1", "--add-command", script + " add", "--remove-command", script + " remove")
        traffic = PatientTraffic(self.cluster.stores(0, 1, 2), "rising", options=None)
        self.addCleanup(traffic.join)
        try:
            wait_until("a fourth member", lambda: self.members() == ["n1", "n2", "n3", "node-1"], 3 * PATIENCE_S)
            count = len(traffic.acknowledged)
            wait_until("more writes", lambda: len(traffic.acknowledged) > count + 100)
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, said())) from error
        traffic.join()
        self.assertEqual(traffic.errors, [])
        self.assertIn("requesting node-1", said())
        self.assertIn("adding node-1", said())
        home = self.workspace.file("nodes/node-1")
        wait_until("it leaves and is returned", lambda: self.members() == ["n1", "n2", "n3"] and not os.path.exists(home),
                   3 * PATIENCE_S)
        self.assertIn("node-1 has left", said())

    def test_a_dry_run_only_prints_what_it_would_do(self):
        said = self.run_autoscale("--max-nodes", "9", "--min-nodes", "5", "--scale-up-after", "5s", "--machine-time", "0s", "--every", "1",
                                  "--add-command", "exit 1", "--dry-run")
        wait_until("a sentence", lambda: "the cluster needs 5 nodes and has 3: requesting node-1 in rack " in said(), 2 * PATIENCE_S)
        self.assertEqual(self.members(), ["n1", "n2", "n3"])


# A preloaded library that makes the clock of autoscale run 60 times faster, because its time limits are minutes long and no option
# shortens them.
QUICK_CLOCK = """
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t which, struct timespec* time) {
    if (syscall(SYS_clock_gettime, which, time) != 0) return -1;
    if (which != CLOCK_MONOTONIC) return 0;
    long nanoseconds = time->tv_nsec * 60;
    time->tv_sec = time->tv_sec * 60 + nanoseconds / 1000000000;
    time->tv_nsec = nanoseconds % 1000000000;
    return 0;
}
"""


class TwoAutoscalers(ScalingCluster):
    def test_a_name_is_not_reused_while_the_remove_command_of_another_autoscaler_runs(self):
        script, began, resume = shlex.quote(SCRIPT), self.workspace.file("began"), self.workspace.file("resume")
        for name in "node-1", "node-2":
            self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": name}, check=False)

        def start(least, remove):
            return self.run_autoscale(
                "--max-nodes", "4", "--min-nodes", least, "--target-load", "100", "--target-disk", "95", "--scale-up-after", "2s",
                "--scale-down-after", "5s", "--machine-time", "0s", "--every", "1", "--add-command", script + " add", "--remove-command", remove,
                BEGAN=began, RESUME=resume)

        start("4", script + " remove")
        wait_until("a fourth member", lambda: "node-1" in self.members(), 3 * PATIENCE_S)
        self.end_autoscale()
        # This command stops the machine, and much later deletes whatever has that name.
        start("3", f'{script} remove; touch "$BEGAN"; until [ -e "$RESUME" ]; do sleep 0.2; done; {script} remove; rm "$BEGAN"')
        wait_until("the release", lambda: os.path.exists(began), 3 * PATIENCE_S)
        wait_until("gossip notices", lambda: all(node.member or node.state == "down" for node in self.cluster.status(0).nodes))
        # The node that the second autoscaler polls forgets the reservation, and the first one cannot renew it.
        first = self.autoscaler
        first.send_signal(signal.SIGSTOP)
        try:
            self.cluster.daemons[1].kill()
            self.cluster.daemons[1].start()
            self.admin = self.cluster.daemons[1].admin_endpoint
            start("4", script + " remove")
            wait_until("a fourth member", lambda: len(self.members()) == 4, 3 * PATIENCE_S)
        finally:
            first.send_signal(signal.SIGCONT)
        with open(resume, "w", encoding="utf-8"):
            wait_until("the end of the release", lambda: not os.path.exists(began))
        self.assertEqual(self.members(), ["n1", "n2", "n3", "node-2"])
        self.assertEqual(os.listdir(self.workspace.file("nodes")), ["node-2"])


class AutoscaleWithZonesThatFail(ScalingCluster):
    """Each of the three nodes is in its own rack, which stands for a cloud zone. The add command fails in the first rack, and
    succeeds in the second without ever starting a node."""

    def setUp(self):
        super().setUp()
        self.admin = ",".join("127.0.0.1:%d" % daemon.admin_port for daemon in self.cluster.daemons)
        self.racks = sorted(node.rack for node in self.cluster.status(0).nodes)
        self.assertEqual(len(set(self.racks)), 3)
        self.clock = self.workspace.file("clock.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.clock, self.workspace.file("clock.c", QUICK_CLOCK)], check=True)
        self.calls = self.workspace.file("calls", "\n")
        self.machine = "sh " + shlex.quote(self.workspace.file("machine", """
            echo "$1 $ASHLAR_NODE $ASHLAR_RACK" >> %s
            [ "$1" = add ] || [ "$ASHLAR_CREATED_AFTER" -lt "$(date +%%s)" ] || exit 4
            case "$1 $ASHLAR_RACK" in "add %s") exit 3 ;; "add %s" | remove*) exit 0 ;; esac
            exec env -u LD_PRELOAD %s add
            """ % (shlex.quote(self.calls), *self.racks[:2], shlex.quote(SCRIPT))))
        self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": "node-2"}, check=False)

    def start(self, nodes, *words, **environment):
        return self.run_autoscale("--max-nodes", nodes, "--min-nodes", nodes, *words, "--scale-up-after", "5s",
                                  "--machine-time", "0s", "--timeout", "10m", "--every", "30" if environment else "1",
                                  "--add-command", self.machine + " add", "--remove-command", self.machine + " remove", **environment)

    def called(self):
        with open(self.calls, encoding="utf-8") as lines:
            return lines.read().strip().splitlines()

    def test_autoscale_falls_back_to_the_third_zone_and_remembers_the_failures_after_a_restart(self):
        first, second, third = self.racks
        said = self.start("4", LD_PRELOAD=self.clock)
        wait_until("the broken machine is returned", lambda: "add node-2 " + third in self.called(), 3 * PATIENCE_S)
        wait_until("the nodes know it", lambda: "racks %s, %s" % (first, second) in self.ashlar("cluster", "status"))
        self.end_autoscale()
        self.assertEqual(self.called(), ["add node-1 " + first] * 3 + ["add node-1 " + second, "remove node-1 " + second,
                                                                       "add node-2 " + third], said())
        sentence = ("autoscale cannot start nodes in racks %s, %s (node-1 is still not waiting to join 15 min after its add command) "
                    "and is trying the other racks first" % (first, second))
        self.assertIn(sentence + "\n", said())
        self.assertIn(sentence + "\n", self.ashlar("cluster", "advice"))
        self.assertIn(sentence + "\n", self.ashlar("status"))
        self.assertEqual(json.loads(self.ashlar("cluster", "status", "--json"))["autoscale"], [{"datacentre": "", "sentence": sentence}])

        # Restart the first node that autoscale contacts, so that this node forgets which racks failed.
        self.cluster.terminate(0)
        self.cluster.restart(0)
        said = self.start("4")
        wait_until("a fourth member", lambda: self.members() == ["n1", "n2", "n3", "node-2"], 3 * PATIENCE_S)
        # Ignore the reason in parentheses, which may describe the failure of either rack. The first run's fast clock dated both failures in
        # the future, so the second run cannot tell which failure was the later one.
        remembered = sentence.partition("(")[0]
        self.assertIn(remembered, said())
        wait_until("it is told again", lambda: remembered in self.ashlar("status"))
        self.assertLessEqual(set(self.called()[6:]), {"add node-2 " + third})

    def test_a_node_that_died_with_its_zone_is_replaced_in_another_zone(self):
        first, _, third = self.racks
        self.environment["ASHLAR_SEEDS"] = self.cluster.layout["nodes"][1]["background"]
        self.cluster.kill(0)
        said = self.start("3", "--replace-dead-after", "5s", LD_PRELOAD=self.clock)
        wait_until("the third zone", lambda: "add node-2 " + third in self.called(), 3 * PATIENCE_S)
        wait_until("the nodes know it", lambda: "cannot start nodes in racks" in self.ashlar("cluster", "status"))
        self.end_autoscale()
        self.assertEqual(self.called()[:3], ["add node-1 " + first] * 3, said())
        said = self.start("3", "--replace-dead-after", "5s")  # A real node needs the real clock to start in time.
        try:
            wait_until("a successor", lambda: self.members(at=1) == ["n2", "n3", "node-2"], 3 * PATIENCE_S)
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, said())) from error


class AutoscaleOfFourNodes(ScalingCluster):
    nodes = 4

    def test_a_dead_node_is_replaced_during_rebalancing(self):
        planned = json.loads(self.ashlar("--json", "cluster", "plan", "--leave", "n4"))
        self.cluster.daemons[2].kill()  # Kill n3 before the commit, or rebalancing might finish first.
        self.ashlar("cluster", "commit", planned["plan"])
        self.ashlar("cluster", "pause")
        script = shlex.quote(SCRIPT)
        self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": "node-1"}, check=False)
        said = self.run_autoscale("--max-nodes", "9", "--every", "1", "--replace-dead-after", "5s", "--add-command", script + " add")
        try:
            wait_until("a successor", lambda: "node-1" in self.members(), 3 * PATIENCE_S)
            self.ashlar("cluster", "resume")
            wait_until("all has moved", lambda: self.members() == ["n1", "n2", "node-1"], 3 * PATIENCE_S)
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, said())) from error
        self.assertIn("no advice during rebalancing; n3 is down.", said())
        self.assertIn("needs a replacement for n3, which is down: requesting node-1 in rack ", said())
        self.assertIn("n3 is down: replacing it with node-1\nn3 has been force-removed. Release its machine", said())
        self.assertNotIn("node-2", said())

    def change(self, *words):
        wait_until("a plan", lambda: Cli(self.cluster.daemons[0])("cluster", "plan", *words).returncode == 0)
        self.ashlar("cluster", "commit", json.loads(self.ashlar("--json", "cluster", "plan", *words))["plan"])
        wait_until("rebalancing", lambda: not json.loads(self.ashlar("--json", "cluster", "status")).get("plan"), 3 * PATIENCE_S)

    def test_an_autoscaler_that_starts_after_a_forced_removal_neither_requests_nor_releases_that_name(self):
        def machine(action):
            subprocess.run([SCRIPT, action], env={**self.environment, "ASHLAR_NODE": "node-1"}, check=action == "add")

        def is_gone():
            return all(node.state == "down" for node in self.cluster.status(0).nodes if not node.member)

        def requested():
            said = self.run_autoscale("--min-nodes", "6", "--max-nodes", "6", "--scale-up-after", "5s", "--machine-time", "0s", "--every", "1",
                                      "--dry-run", "--add-command", "true")
            wait_until("a request", lambda: "requesting" in said(), 3 * PATIENCE_S)
            self.end_autoscale()
            return re.findall(r"requesting (node-\d)", said())[0]

        self.addCleanup(machine, "remove")
        machine("add")
        self.change("--join", "node-1")
        machine("remove")
        self.change("--dead", "node-1")
        for daemon in self.cluster.daemons:
            daemon.kill()
        for daemon in self.cluster.daemons:
            daemon.start()
        self.assertEqual(requested(), "node-2")
        machine("add")
        self.change("--join", "node-1")
        self.change("--leave", "node-1")
        said = self.run_autoscale("--min-nodes", "5", "--max-nodes", "6", "--every", "1", "--remove-command", "true")
        wait_until("the report", lambda: "has not released node-1" in said())
        self.end_autoscale()
        self.assertNotIn("remove command", said())
        machine("remove")
        wait_until("the node to be down", is_gone)
        self.assertEqual(requested(), "node-2")

    def test_the_machine_of_a_node_that_an_operator_has_decommissioned_is_released(self):
        environment = {**self.environment, "ASHLAR_NODE": "node-1"}
        self.addCleanup(subprocess.run, [SCRIPT, "remove"], env=environment, check=False)
        subprocess.run([SCRIPT, "add"], env=environment, check=True)
        self.change("--join", "node-1")
        self.change("--leave", "node-1")
        said = self.run_autoscale("--min-nodes", "5", "--max-nodes", "5", "--every", "1", "--remove-command", shlex.quote(SCRIPT) + " remove")
        wait_until("the release", lambda: "the remove command for node-1 ended with exit code 0" in said())
        self.assertFalse(os.path.exists(self.workspace.file("nodes/node-1")))

    def test_nobody_is_told_to_release_a_dead_node_that_holds_the_last_copy(self):
        self.ashlar("table", "create", "single", "--replicas", "1")
        self.cluster.daemons[2].kill()
        self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": "node-1"}, check=False)
        said = self.run_autoscale("--max-nodes", "9", "--every", "1", "--replace-dead-after", "5s", "--add-command", shlex.quote(SCRIPT) + " add")
        wait_until("the rejection", lambda: "had a plan rejected" in said(), 3 * PATIENCE_S)
        self.assertNotIn("Release", said())

    def test_a_machine_that_autoscale_did_not_start_is_left_for_the_operator_to_stop(self):
        returned = self.workspace.file("returned")
        said = self.run_autoscale("--max-nodes", "9", "--scale-up-after", "5s", "--scale-down-after", "5s", "--machine-time", "0s", "--every", "1",
                                  "--remove-command", "touch " + shlex.quote(returned))
        wait_until("one has left", lambda: "n4 has left the cluster\nn4 can now be stopped\n" in said(), 3 * PATIENCE_S)
        self.assertEqual(self.members(), ["n1", "n2", "n3"])
        self.assertFalse(os.path.exists(returned))

    def test_the_only_node_that_the_autoscaler_knows_is_not_removed(self):
        self.admin = "127.0.0.1:%d" % self.cluster.daemons[3].admin_port
        self.run_autoscale("--max-nodes", "9", "--scale-up-after", "5s", "--scale-down-after", "5s", "--machine-time", "0s", "--every", "1")
        wait_until("the reason in the status", lambda: "--admin names no other node" in self.ashlar("status"), 3 * PATIENCE_S)
        self.assertEqual(self.members(), ["n1", "n2", "n3", "n4"])


class AutoscaleDuringABackup(ScalingCluster):
    nodes = 4
    detector = {**QUICK, "failure_detector__heartbeat__down_after": "5m"}

    def test_a_node_that_has_left_is_kept_until_the_backup_that_reads_it_has_ended(self):
        began, resume = self.workspace.file("began"), self.workspace.file("resume")
        backup = subprocess.Popen([command_of(BUILD), "--admin", self.admin, "backup", "create", "--transfers", "1", "--to-command",
                                   HELD_UPLOAD], env={**self.environment, "BEGAN": began, "RESUME": resume})
        self.addCleanup(backup.wait, PATIENCE_S)
        self.addCleanup(self.workspace.file, "resume", "go")
        wait_until("the backup to begin", lambda: os.path.exists(began))
        # The autoscaler begins at the node that will leave, and must not keep that node for its own connection.
        self.admin = "127.0.0.1:%d,%s" % (self.cluster.daemons[3].admin_port, self.admin)
        said = self.run_autoscale("--max-nodes", "9", "--scale-up-after", "5s", "--scale-down-after", "5s", "--machine-time", "0s", "--every", "1")
        self.admin = self.admin.partition(",")[2]
        wait_until("the reason in the status", lambda: "keeps the machine of n4" in self.ashlar("status"), 3 * PATIENCE_S)
        # The node now misses a poll, but is not silent for long enough to be down.
        with self.cluster.daemons[3].paused():
            time.sleep(6)
        self.assertEqual((self.members(), "n4 can now be stopped" in said()), (["n1", "n2", "n3"], False))
        self.workspace.file("resume", "go")
        self.assertEqual(backup.wait(PATIENCE_S), 0)
        wait_until("the release", lambda: "n4 can now be stopped" in said())


class AutoscaleInTwoDatacentres(ScalingCluster):
    """Autoscale treats each data centre separately, with its own advice and node names, and runs their ring changes one at a time."""

    nodes, dcs = 1, 2

    def test_each_datacentre_scales_up_and_down(self):
        self.ashlar("table", "alter", "default", "--replicas", "dc1=1,dc2=1")
        self.environment["ASHLAR_REPLICATOR_USE"] = "datacentre_aware"
        script = shlex.quote(SCRIPT)
        for name in ("dc1-1", "dc2-1"):
            self.addCleanup(subprocess.run, [SCRIPT, "remove"], env={**self.environment, "ASHLAR_NODE": name}, check=False)
        said = self.run_autoscale(
            "--max-nodes", "2", "--min-nodes", "1", "--target-requests", "10", "--target-load", "100",
            "--scale-up-after", "5s", "--scale-down-after", "10s",
            "--machine-time", "0s", "--every", "1", "--add-command", script + " add", "--remove-command", script + " remove")
        traffic = PatientTraffic(self.cluster.stores(0, 1), "centres", options=None)
        self.addCleanup(traffic.join)
        try:
            wait_until("a node more in each", lambda: self.members() == ["dc1-1", "dc2-1", "n1", "n2"], 4 * PATIENCE_S)
            where = {node.name: node.datacentre for node in self.cluster.status(0).nodes}
            self.assertEqual((where["dc1-1"], where["dc2-1"]), ("dc1", "dc2"))
            traffic.join()
            wait_until("both leave", lambda: self.members() == ["n1", "n2"], 4 * PATIENCE_S)
            wait_until("both are returned", lambda: os.listdir(self.workspace.file("nodes")) == [])
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, said())) from error
        self.assertEqual(traffic.errors, [])
        for centre in ("dc1", "dc2"):
            self.assertIn("%s needs 2 nodes and has 1: requesting %s-1 in rack " % (centre, centre), said())
            self.assertIn("%s needs only 1 node: removing %s-1" % (centre, centre), said())
            wait_until("advice for " + centre, lambda centre=centre: centre + ": " in self.ashlar("cluster", "advice"))
        wait_until("both in the metrics", lambda: metrics_have(
            self.cluster.daemons[1], 'ashlar_nodes_wanted{datacentre="dc1"} 1\n', 'ashlar_nodes_wanted{datacentre="dc2"} 1\n'))


if __name__ == "__main__":
    unittest.main()
