"""ashlar verify, repair, scrub and job: three real nodes whose replicas are made to differ, and what operators see of it."""

import contextlib
import os
import time
import unittest

from client import *  # noqa: F403
from cluster import WholeCluster
from harness import Cli, Workspace, wait_until
from patient_client import Client
from traffic import ALL

FAR = "400 d"  # no round that nobody ordered begins while a case looks


class Repair(WholeCluster):
    """What is acknowledged stays in memory for an hour, so that kill -9 makes a node lose it, and nobody owes it anything."""

    long = True  # begins before others (run.py)
    settings = dict(repair__convergence_target=FAR, sync__mode="never", sync__write_interval="1 h")

    def setUp(self):
        """What an earlier case has begun is over, or it would heal what this one plants."""
        super().setUp()

        def is_idle():
            code, listed = self.cli().json("job", "list")
            return code == 0 and all(job["state"] != "running" for job in listed["errands"])
        wait_until("earlier jobs to end", is_idle)

    def cli(self, *numbers):
        admins = ",".join(self.cluster.daemons[number].admin_endpoint for number in numbers or range(3))
        return Cli(self.cluster.daemons[0], admin=admins)

    def told(self, *words, numbers=()):
        """(exit code, answer) once no node was silent, as one may be that waits for its disk."""
        def answer():
            code, told = self.cli(*numbers).json(*words)
            return None if code == 4 else (code, told)
        return wait_until("an answer of all nodes", answer)

    def plant(self, number, name, count=20):
        """Keys that all nodes took and one of them lost."""
        keys = [b"%s-%04d" % (name.encode(), at) for at in range(count)]
        with contextlib.closing(Client([self.cluster.daemons[0 if number else 1].endpoint])) as client:
            for key in keys:
                client.put(PutRequest(table="default", key=key, value=b"value of " + key, options=ALL))
        self.cluster.kill(number)
        self.cluster.restart(number)
        self.cluster.wait_settled()
        return keys

    def held(self, number, key):
        """Whether a node holds a key, by its own word; nothing is repaired by asking."""
        def word():  # none if it was slow to answer
            code, answer = self.cli(0).json("key", "explain", key.decode())
            said = next(replica["said"] for replica in answer["replicas"] if replica["name"] == "n%d" % (number + 1))
            return said if said in ("entry", "nothing") else None
        return wait_until("the word of n%d" % (number + 1), word) == "entry"

    def make_equal(self):
        def healed():
            self.cli()("repair")
            return self.cli()("verify").returncode == 0
        wait_until("equal replicas", healed)

    def test_equal_replicas_are_said_to_be_equal(self):
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"same", value=b"v", options=ALL))
        self.make_equal()
        code, answer = self.told("verify")
        self.assertEqual((code, answer["equal"], answer["keys_differing"], answer["left_out"]), (0, True, 0, ""))
        self.assertEqual([node["name"] for node in answer["nodes"]], ["n1", "n2", "n3"])
        for node in answer["nodes"]:
            self.assertEqual((node["kind"], node["state"], node["repair"]["partitions_failed"]), ("verify", "done", 0))
        self.assertGreater(sum(node["repair"]["partitions"] for node in answer["nodes"]), 0)
        wait_until("words for it", lambda: b"all replicas are in sync" in self.cli()("verify", "--table", "default").stdout)

    def test_each_partition_is_compared_once_when_all_nodes_are_asked(self):
        self.make_equal()

        def compared(*numbers):
            return sum(node["repair"]["partitions"] for node in self.told("verify", "--no-discover", numbers=numbers)[1]["nodes"])
        # Every node owns everything here. If one seems to be down for a moment, the next one takes its part.
        wait_until("as many of three as of one", lambda: compared(0, 1, 2) == compared(0))

    def test_what_a_node_lost_is_found_left_by_a_dry_run_and_healed(self):
        self.make_equal()
        keys = self.plant(2, "lost")
        self.assertFalse(any(self.held(2, key) for key in keys[:3]), "kill -9 lost nothing: the case shows nothing")
        code, found = self.told("verify")
        self.assertEqual((code, found["equal"]), (1, False))
        self.assertGreaterEqual(found["keys_differing"], len(keys))
        differing = {other["name"] for node in found["nodes"] for other in node["repair"]["replicas"] if other["keys"]}
        self.assertIn("n3", differing | {node["name"] for node in found["nodes"] if node["repair"]["replicas"]})

        done = wait_until("a dry run", lambda: (done := self.cli()("repair", "--dry-run")).returncode != 4 and done)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(b"keys differ", done.stdout)
        self.assertFalse(any(self.held(2, key) for key in keys[:3]))

        moved = []

        def is_healed():  # in several goes if a node was silent
            code, healed = self.cli().json("repair")
            self.assertIn(code, (0, 4), healed)
            moved.extend(node["repair"]["entries_given"] + node["repair"]["entries_fetched"] for node in healed["nodes"])
            return code == 0
        wait_until("a repair", is_healed)
        self.assertGreaterEqual(sum(moved), len(keys))
        self.assertTrue(all(self.held(2, key) for key in keys))
        self.assertEqual(self.told("verify")[0], 0)

    def test_one_node_asked_heals_what_it_owns_with_all_others(self):
        keys = self.plant(1, "single")
        code, healed = self.told("repair", "--table", "default", "--no-discover", numbers=[0])
        self.assertEqual(code, 0, healed)
        self.assertEqual(healed["left_out"], "")
        self.assertTrue(all(self.held(1, key) for key in keys))

    def test_some_nodes_that_own_everything_leave_nothing_out(self):
        code, answer = self.told("repair", "--no-discover", numbers=[0, 1])
        self.assertEqual((code, answer["left_out"]), (0, ""))

    def test_a_range_is_all_that_is_compared(self):
        self.make_equal()
        key = self.plant(2, "ranged", 1)[0]
        code, answer = self.cli(0).json("key", "explain", key.decode())
        first, last, token = (answer[name] for name in ("partition_first", "partition_last", "token"))
        above = "%016x" % (int(token, 16) + 1)
        code, beside = self.told("verify", "--range", above + "..")
        self.assertEqual((code, beside["keys_differing"]), (0, 0))
        code, within = self.told("verify", "--range", "%s..%s" % (first, last))
        self.assertEqual((code, within["keys_differing"] >= 1), (1, True))
        code, healed = self.told("repair", "--range", "%s..%s" % (token, token))
        self.assertEqual(code, 0, healed)
        self.assertTrue(self.held(2, key))

    def test_the_convergence_age_falls_with_a_repair(self):
        self.make_equal()

        def age(number):
            table, = [table for table in self.cluster.status(number).convergence if table.table == "default"]
            return table.oldest_ms
        wait_until("an age of two seconds", lambda: age(0) >= 2000)
        began = time.monotonic()
        self.assertEqual(self.told("repair")[0], 0)
        for number in range(3):
            # It would always be two seconds more, had the repair proven nothing.
            wait_until("n%d to hear of it" % (number + 1), lambda number=number: age(number) <= (time.monotonic() - began) * 1000)
        shown = Cli(self.cluster.daemons[0])("status").stdout
        self.assertIn(b"CONVERGENCE AGE", shown)
        code, status = Cli(self.cluster.daemons[0]).json("status", "--counters")
        self.assertEqual(status["convergence_target_ms"], 400 * 24 * 3600 * 1000)
        self.assertEqual({table["never_proven"] for table in status["convergence"]}, {0})
        self.assertIn("repair_convergence_age_ms", status["counters"])

    def test_a_replica_that_is_down_is_named_and_nothing_is_called_equal(self):
        self.make_equal()
        self.cluster.kill(2)
        wait_until("n3 to be down", lambda: all(self.cluster.standing(at, 2).state == "down" for at in (0, 1)))
        code, answer = self.cli(0, 1).json("verify")
        self.assertEqual((code, answer["equal"]), (4, False))
        self.assertEqual({other["name"] for node in answer["nodes"] for other in node["repair"]["replicas"]}, {"n3"})
        self.assertTrue(all(other["silent"] for node in answer["nodes"] for other in node["repair"]["replicas"]))
        done = self.cli()("repair")
        self.assertEqual(done.returncode, 4)
        self.assertIn(b"down, not compared", done.stdout)

    def test_a_node_of_another_epoch_is_compared_once_it_has_caught_up(self):
        self.cluster.pause(2)
        try:
            with self.cluster.operator(0) as operator:
                operator.create_table(admin.CreateTableRequest(name="newer"))
        finally:
            self.cluster.resume(2)
        code = self.cli(0)("verify", "--table", "newer").returncode
        # The exit code is 5 if the resumed node is asked before it has learnt of the table.
        self.assertIn(code, (0, 4, 5), "a table that is empty everywhere differs nowhere")
        wait_until("the table compared", lambda: self.cli()("verify", "--table", "newer").returncode == 0)

    def test_a_job_is_followed_by_its_number(self):
        code, begun = self.cli(0).json("repair", "--no-wait", "--no-discover")
        self.assertEqual(code, 0)
        number = begun["nodes"][0]["errand"]
        self.assertGreater(number, 0)
        code, watched = self.cli(0, 1).json("job", "watch", str(number))
        self.assertEqual((code, [node["name"] for node in watched["nodes"]]), (0, ["n1"]))
        self.assertEqual((watched["nodes"][0]["kind"], watched["nodes"][0]["state"]), ("repair", "done"))
        code, listed = self.cli().json("job", "list")
        self.assertIn((number, "n1"), [(errand["errand"], errand["name"]) for errand in listed["errands"]])
        # Its name in earlier versions is understood and not shown.
        code, watched_as_before = self.cli(0, 1).json("errand", "watch", str(number))
        self.assertEqual((code, watched_as_before["nodes"][0]["errand"]), (0, number))
        self.assertEqual(self.cli()("errand", "ls").returncode, 0)
        self.assertNotIn(b"errand", self.cli()("--help").stdout + self.cli()("errand", "--help").stdout)
        late = self.cli(0)("job", "cancel", str(number))
        self.assertEqual((late.returncode, b"had already ended: done" in late.stdout), (0, True), late)
        for verb in ("watch", "cancel"):
            done = self.cli()("job", verb, "7")
            self.assertEqual(done.returncode, 5)
            self.assertIn(b"job list", done.stderr)

    def test_a_number_is_cancelled_on_every_node_that_knows_it(self):
        latest = int(time.time())

        def same_number():
            """It is the second in which a job began, on each node, or the last one's successor. The command is run again
            where a node was paused: the others have begun several by then, and are ahead for some seconds."""
            nonlocal latest
            if time.time() < latest + 1:
                return None
            _, begun = self.cli().json("repair", "--no-wait")
            numbers = [node["errand"] for node in begun.get("nodes", ()) if "errand" in node]  # none: a node was too busy to begin
            latest = max(numbers, default=latest)
            return numbers[0] if len(numbers) == 3 and len(set(numbers)) == 1 else None
        number = wait_until("errands of one number", same_number)
        code, answer = self.told("job", "cancel", str(number))
        self.assertEqual((code, answer["cancelled"], answer["nodes"]), (0, number, ["n1", "n2", "n3"]))
        wait_until("a line of each node that is asked", lambda: self.cli(1, 2)("job", "cancel", str(number)).stdout.count(
            b"job %d " % number) == 2)

    def test_what_was_cancelled_tells_how_much_was_left(self):
        def cancelled():
            self.cluster.pause(2)  # so it is not over, unless n3 seemed to be down before it was cancelled
            try:
                _, begun = self.cli(0).json("repair", "--no-wait", "--no-discover")
                number = str(begun["nodes"][0]["errand"])
                is_cancelled = b"was cancelled" in self.cli(0)("job", "cancel", number).stdout
            finally:
                self.cluster.resume(2)
            self.cluster.wait_settled()
            return is_cancelled and number
        number = wait_until("one that was cancelled in time", cancelled)
        code, watched = self.cli(0).json("job", "watch", number)
        repair = watched["nodes"][0]["repair"]
        self.assertEqual((code, watched["nodes"][0]["state"]), (1, "cancelled"))
        self.assertLess(repair["partitions_done"], repair["partitions"])
        self.assertIn(b"n1: the job was cancelled", self.cli(0)("job", "watch", number).stdout)

    def test_mistakes_are_refused_in_words(self):
        for arguments, code, word in (
                (("verify", "--table", "nosuch"), 5, b"nosuch"),
                (("repair", "--dc", "nosuch"), 2, b"nosuch"),
                (("repair", "--range", "1..2"), 2, b"16 hex digits"),
                (("repair", "--range", "0000000000000002..0000000000000001"), 1, b"before its start"),
                (("verify", "--dry-run"), 2, b"--dry-run"),
                (("job", "watch", "x"), 2, b""),
                (("job",), 2, b"")):
            done = self.cli(0)(*arguments)
            self.assertEqual(done.returncode, code, (arguments, done.stderr))
            self.assertIn(word, done.stderr)
        done = Cli(self.cluster.daemons[0], admin="127.0.0.1:1")("verify")
        self.assertEqual(done.returncode, 3)
        with self.cluster.operator(0) as operator:
            for request in (admin.RepairRequest(first="x"), admin.RepairRequest(first="0" * 17), admin.RepairRequest(last="")):
                with self.assertRaises(StoreError) as refused:
                    operator.repair(request)
                self.assertEqual(refused.exception.error_code, constants.ERROR_INVALID_REQUEST)


class Missed(WholeCluster):
    settings = dict(repair__convergence_target=FAR, limits__hint_bytes="1 MiB")

    def test_what_a_node_missed_is_brought_when_it_is_back_and_not_when_the_target_says(self):
        self.cluster.kill(2)
        with self.cluster.store(0) as store:
            for at in range(600):
                store.put(PutRequest(table="default", key=b"missed-%04d" % at, value=b"v" * 4000))
        wait_until("rounds that failed", lambda: self.cluster.counter(0, "repair_rounds_failed") > 0)
        wait_until("words for it", lambda: "has missed writes" in self.cluster.status(0).problem)
        self.cluster.restart(2)
        wait_until("nothing missed", lambda: "has missed writes" not in (self.cluster.status(0).problem or ""))
        wait_until("equal replicas", lambda: Cli(self.cluster.daemons[0])("verify").returncode == 0)


class Alone(unittest.TestCase):
    def test_a_ring_of_one_has_nothing_to_compare(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cli = Cli(workspace.daemon("alone").start())
        code, answer = cli.json("verify")
        self.assertEqual((code, answer["keys_differing"]), (0, 0))
        self.assertIn(b"nothing to compare", cli("repair").stdout)


class KeptTrees(WholeCluster):
    """The Merkle trees survive a clean stop whole, and a crash except for what was written just before it."""

    settings = dict(repair__convergence_target=FAR, repair__keys_per_bucket=16, partitioner__equal_partitions__partitions=4)

    def verify(self):
        cli = Cli(self.cluster.daemons[0], admin=",".join(d.admin_endpoint for d in self.cluster.daemons))
        done = wait_until("an answer of all nodes", lambda: (done := cli("verify")).returncode != 4 and done)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_start_scans_only_what_was_written_just_before_a_crash(self):
        with self.cluster.store(0) as store:
            for at in range(600):
                store.put(PutRequest(table="default", key=b"kept-%04d" % at, value=b"v", options=ALL))
        self.verify()
        self.assertGreater(self.cluster.counter(0, "repair_scans"), 0)
        record = os.path.join(self.cluster.daemons[0].data, "trees")

        self.assertEqual(self.cluster.terminate(0), 0)
        self.assertTrue(os.path.exists(record))
        self.cluster.restart(0)
        self.cluster.wait_settled()
        self.assertGreater(self.cluster.counter(0, "hash_buckets_restored"), 16)
        self.assertEqual(self.cluster.counter(0, "repair_buckets_kept"), self.cluster.counter(0, "hash_buckets_restored"), "its former name")
        self.verify()
        self.assertEqual(self.cluster.counter(0, "repair_scans"), 0, self.cluster.daemons[0].log())

        restored = self.cluster.counter(0, "hash_buckets_restored")
        with self.cluster.store(0) as store:
            for at in range(3):
                store.put(PutRequest(table="default", key=b"kept-%04d" % at, value=b"changed", options=ALL))
        self.cluster.kill(0)
        self.cluster.restart(0)
        self.cluster.wait_settled()
        self.assertGreaterEqual(self.cluster.counter(0, "hash_buckets_restored"), restored - 3)
        self.verify()
        self.assertLessEqual(self.cluster.counter(0, "repair_scans"), 3)

        self.cluster.kill(0)
        with open(record, "r+b") as file:
            file.write(b"damage")
        self.cluster.restart(0)
        self.cluster.wait_settled()
        wait_until("a line that says why", lambda: "Merkle trees must be rebuilt: the saved file is damaged" in self.cluster.daemons[0].log())
        self.verify()
        self.assertGreater(self.cluster.counter(0, "repair_scans"), 0)
