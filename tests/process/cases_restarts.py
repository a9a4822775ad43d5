"""`ashlar node safe-to-stop` and `ashlar cluster rolling-restart` with real nodes."""

import json
import os
import pathlib
import subprocess
import sys
import threading
import time
import unittest
import urllib.error
import urllib.request

from cases_machines import OnMachines
from cluster import Cluster, WholeCluster
from harness import PATIENCE_S, ROOT, Cli, Workspace, wait_until
from traffic import lost, value_of

sys.path.insert(0, os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402


def cli_of(cluster, *numbers):
    return Cli(endpoints=cluster.daemons[numbers[0]].endpoint, admin=",".join(cluster.daemons[number].admin_endpoint for number in numbers))


def rolling_restart(cluster, cli, restart, *options, stable_for="0s"):
    """Runs `ashlar cluster rolling-restart` and returns its exit code and report. The test owns the daemons, so the restart command
    only writes a request file and waits while the test calls `restart`."""
    asked = pathlib.Path(cluster.workspace.file("restart"))
    command = 'echo "$ASHLAR_NODE $ASHLAR_HOST" >{0}.new; mv {0}.new {0}; while [ -e {0} ]; do sleep 0.05; done'.format(asked)
    with subprocess.Popen([cli.program, "cluster", "rolling-restart", "--command", command, "--json", "--wait", str(PATIENCE_S),
                           "--stable-for", stable_for, *options], env=cli.environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            while wait_until("the next step", lambda: asked.exists() or process.poll() is not None, 3 * PATIENCE_S) and asked.exists():
                *names, host = asked.read_text().split()
                assert host == "127.0.0.1", host
                restart(*(int(name[1:]) - 1 for name in names))
                asked.unlink()
        finally:
            process.kill()
        return process.wait(), json.loads(process.stdout.read())


def restart_cleanly(cluster, number):
    assert cluster.terminate(number) == 0
    cluster.daemons[number].launch()


class SafeToStop(WholeCluster):
    long = True

    def setUp(self):
        super().setUp()
        self.cli = cli_of(self.cluster, 0)
        self.assertEqual(self.check("n2", "--wait", "60s")[0], 0)

    def check(self, *words):
        done = self.cli("node", "safe-to-stop", *words)
        return done.returncode, (done.stdout + done.stderr).decode()

    def test_one_of_three_nodes_can_be_stopped_but_not_two(self):
        self.assertRegex(self.check("n1", "--wait", "60s")[1], "^it is safe to stop n1\n")
        code, report = self.cli.json("node", "safe-to-stop", "n2", "n3", "--wait", "1h")
        self.assertEqual((code, report["safe"], report["lasting"], report["reasons"]),
                         (1, False, True, ["table default would have no quorum: some keys need 2 of 3 replicas, but only 1 would remain"]))

    def test_stopping_a_node_is_unsafe_after_another_has_crashed_even_before_the_crash_is_detected(self):
        self.cluster.kill(2)
        code, text = self.check("n2")
        self.assertEqual(code, 1, text)
        self.assertRegex(text, r"only 1 would remain \(n3 (did not respond|is down)\)")
        self.assertEqual(self.check("n3", "--wait", "60s")[0], 0)

    def test_stopping_a_node_is_unsafe_for_a_table_with_one_replica_unless_that_table_is_ignored(self):
        self.assertEqual(self.cli("table", "create", "scratch", "--replicas", "1").returncode, 0)
        self.addCleanup(self.cli, "table", "drop", "scratch", "--yes")
        code, text = self.check("n2")
        self.assertEqual(code, 1)
        self.assertRegex(text, "(?s)table scratch would have no quorum.*--ignore-table")
        self.assertEqual(self.check("n2", "--ignore-table", "scratch", "--wait", "60s")[0], 0)

    def test_safe_to_stop_still_waits_for_other_tables_if_one_table_has_a_single_replica(self):
        self.assertEqual(self.cli("table", "create", "scratch", "--replicas", "1").returncode, 0)
        self.addCleanup(self.cli, "table", "drop", "scratch", "--yes")
        self.cluster.kill(2)
        with subprocess.Popen([self.cli.program, "node", "safe-to-stop", "n2", "--wait", "2m"], env=self.cli.environment, stderr=subprocess.PIPE,
                              text=True) as process:
            self.assertRegex(process.stderr.readline(), "waiting: table default would have no quorum")
            self.cluster.heal()
            result = process.stderr.read().rpartition("it is not safe")[2]
        self.assertEqual(process.returncode, 1)
        self.assertIn("table scratch", result)
        self.assertNotIn("table default", result)

    def test_the_porcelain_output_says_whether_waiting_can_help(self):
        def words(*nodes):
            return self.cli("node", "safe-to-stop", *nodes, "--porcelain").stdout.decode().splitlines()

        self.assertEqual([words("n2"), words("n9")], [["verdict safe", "only_in_memory false"], ["error not_found"]])
        self.assertEqual(self.cli("table", "create", "scratch", "--replicas", "1").returncode, 0)
        self.addCleanup(self.cli, "table", "drop", "scratch", "--yes")
        wait_until("only the lasting reason to remain", lambda: words("n2")[0] == "verdict never")
        self.cluster.kill(2)
        self.assertEqual(words("n2")[0], "verdict wait")

    def test_the_porcelain_status_lists_the_nodes(self):
        lines = self.cli("status", "--porcelain").stdout.decode().splitlines()
        self.assertLessEqual({"standing joined", "replicator simple"}, set(lines))
        self.assertRegex(lines[-1], r"^node name=n3 state=alive member=true epoch=\d+ hints_stored=\d+ rack=\w+$")

    def test_a_rolling_restart_stops_when_a_node_crashes_soon_after_its_start(self):
        asked = self.workspace.file("asked")
        with subprocess.Popen([self.cli.program, "cluster", "rolling-restart", "--command", "touch " + asked, "--from", "n2", "--stable-for", "2m",
                               "--wait", "2m"], env=self.cli.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            try:
                wait_until("the command", lambda: os.path.exists(asked))
                restart_cleanly(self.cluster, 1)
                self.assertTrue(any("n2 must stay healthy for 120 s" in line for line in process.stdout))
                self.cluster.kill(1)
                rest = process.stdout.read()
                self.assertEqual(process.wait(), 1)
            finally:
                process.kill()
        self.assertRegex(rest, "(?s)n2 went down after its restart.*--from n2")
        self.assertNotIn("restarting n3", rest)
        self.assertIn("Start or replace n2 first", self.cli("cluster", "rolling-restart", "--dry-run").stderr.decode())

    def test_unknown_node_names_and_invalid_options_are_refused(self):
        self.assertEqual([self.check(*words)[0] for words in (["n9"], ["machine:x"], ["n1", "--ignore-table", "x"], [], ["n1", "--wait", "soon"])],
                         [5, 5, 5, 2, 2])
        self.assertEqual([self.cli("cluster", "rolling-restart", *words).returncode for words in ([], ["--dry-run", "--from", "n9"])], [2, 5])

    def test_a_node_that_reports_caught_up_has_the_writes_that_it_missed(self):
        def status_of(path):
            try:
                with urllib.request.urlopen("http://%s%s" % (self.cluster.layout["nodes"][2]["http"], path), timeout=PATIENCE_S) as page:
                    return page.status
            except urllib.error.HTTPError as refusal:
                return refusal.code
        self.cluster.terminate(2)
        self.assertEqual(self.cli("put", "missed", "value").returncode, 0)
        self.cluster.restart(2)
        wait_until("n3 to catch up", lambda: status_of("/caught-up") == 200)
        self.assertEqual(self.cluster.hints_owed_by(0, 1), 0)
        self.assertEqual(cli_of(self.cluster, 2)("get", "missed", "--level", "one").stdout, b"value")

    def test_a_rolling_restart_stops_at_the_first_problem(self):
        def stopped(*words):
            code, report = self.cli.json("cluster", "rolling-restart", *words)
            self.assertEqual((code, report["restarted"]), (1, []), report)
            return report["remaining"], report["error"]["detail"]
        remaining, text = stopped("--command", "echo noise; exit 3", "--from", "n2")
        self.assertEqual(remaining, ["n2", "n3"])
        self.assertRegex(text, "(?s)the command for n2 ended with exit code 3.*--from n2")
        self.assertIn("n1 has not restarted", stopped("--command", "true", "--wait", "3s")[1])
        self.assertIn("did not end within 3 s", stopped("--command", "sleep 600", "--wait", "3s", "--skip", "n1")[1])
        code, report = rolling_restart(self.cluster, self.cli, lambda _: restart_cleanly(self.cluster, 2), "--from", "n2")
        self.assertEqual(code, 1)
        self.assertIn("n3 restarted during the restart of n2", report["error"]["detail"])
        self.cluster.heal().kill(2)
        witness = self.workspace.file("ran")
        self.assertIn("it is not safe to stop n1", stopped("--command", "touch " + witness, "--wait", "1s")[1])
        self.assertFalse(os.path.exists(witness))

    def test_a_dry_run_lists_the_nodes(self):
        done = self.cli("cluster", "rolling-restart", "--dry-run", "--skip", "n2")
        self.assertEqual((done.returncode, done.stdout), (0, b"would restart n1\nwould restart n3\n"), done.stderr)


class InMemory(unittest.TestCase):
    def test_the_check_reports_that_a_node_may_have_the_last_copy(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, storage_engine__use="memory").start()
            cli = cli_of(cluster, 0)
            self.assertFalse(cli.json("node", "safe-to-stop", "n2", "--wait", "60s")[1]["only_in_memory"])
            cluster.kill(2)
            self.assertEqual(cli("node", "safe-to-stop", "n2", "--porcelain").stdout, b"verdict wait\nonly_in_memory true\n")

    def test_the_only_replica_has_the_last_copy_and_may_stop_once_it_has_left(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, storage_engine__use="memory").start()
            cli = cli_of(cluster, 0)

            def answer():
                return cli("node", "safe-to-stop", "n3", "--porcelain", "--ignore-table", "default").stdout.decode().split()[1::2]

            self.assertEqual(cli("table", "create", "single", "--replicas", "1").returncode, 0)
            wait_until("the lasting reason", lambda: answer() == ["never", "true"])
            plan = cli.json("cluster", "plan", "--leave", "n3", "--allow", "few-nodes")[1]["plan"]
            self.assertEqual(cli("cluster", "commit", plan).returncode, 0)
            self.assertNotIn("never", answer())


class ByMachine(unittest.TestCase):
    def test_the_nodes_of_a_machine_restart_together(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = OnMachines(workspace, 6, partitioner__equal_partitions__partitions="64")
        for daemon in [daemon.launch() for daemon in cluster.daemons[:6]]:
            daemon.wait_ready()
        wait_until("a first ring", lambda: all(status.epoch > 0 for status in cluster.statuses()))
        cli, steps = cli_of(cluster, 0), []

        def restart(*numbers):
            steps.append(numbers)
            for number in numbers:
                self.assertEqual(cluster.terminate(number), 0)
            if 0 not in numbers:
                self.assertEqual(cli("put", "key%d" % len(steps), "value", "--owners-only", "--timeout", "30s").returncode, 0)
            for number in numbers:
                cluster.daemons[number].launch()

        code, report = rolling_restart(cluster, cli, restart, "--by-machine", stable_for="1s")
        self.assertEqual((code, report.get("error")), (0, None))
        self.assertEqual(([len(step) for step in steps], sorted(sum(steps, ()))), ([2, 2, 2], list(range(6))))
        self.assertTrue(all(name.startswith("machine:") for name in report["restarted"]), report)


class UnderLoad(unittest.TestCase):
    long = True
    engine = "lsm"

    def test_a_rolling_restart_fails_no_request_and_loses_no_key(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 4, storage_engine__use=self.engine, partitioner__equal_partitions__partitions="64").start()
        keys, errors, done = [], [], threading.Event()

        def load():
            with ashlar.connect(",".join(daemon.endpoint for daemon in cluster.daemons), timeout=60) as client:
                table = client.table("default")
                while not done.is_set():
                    key = b"key%d" % len(keys)
                    try:
                        table.put(key, value_of(key))
                        keys.append(key)
                        older = keys[len(keys) * 7 // 10]
                        assert table.get(older).value == value_of(older), older
                    except Exception as error:
                        errors.append(repr(error))
                    time.sleep(0.01)

        loader = threading.Thread(target=load)
        loader.start()
        self.addCleanup(loader.join)
        self.addCleanup(done.set)
        wait_until("some keys", lambda: len(keys) > 100 or errors)
        before = [daemon.process.pid for daemon in cluster.daemons]
        code, report = rolling_restart(cluster, cli_of(cluster, 0), lambda number: restart_cleanly(cluster, number))
        done.set()
        loader.join()
        self.assertEqual((code, report.get("error"), report["restarted"], errors), (0, None, ["n1", "n2", "n3", "n4"], []))
        self.assertTrue(all(daemon.alive() and daemon.process.pid not in before for daemon in cluster.daemons))
        with cluster.store(0) as store:
            self.assertEqual(lost(store, keys), [])


class UnderLoadInMemory(UnderLoad):
    engine = "memory"
