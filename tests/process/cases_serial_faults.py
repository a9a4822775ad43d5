"""Serial tables stay linearizable for competing clients while nodes hang, crash, run out of disk space, join and leave."""

import os
import shutil
import time
import unittest

import seats
from cases_disk import fill_up
from cases_elastic import ChangingCluster
from cases_serial import WithSeats
from client import *  # noqa: F403
from cluster import Cluster
from harness import READY, Workspace, wait_until
from linearizable import WRITE, WRITE_IF
from places import small_disk
from rivals import Rivals


class Leader(WithSeats):
    long = True  # run.py starts long classes first.

    def rivals(self, name):
        out = Rivals(self, self.cluster.daemons, "seats", name)
        out.wait_served("at first")
        return out

    def test_a_hung_leader_is_replaced_and_histories_stay_linearizable_when_it_resumes(self):
        rivals = self.rivals(b"hung")
        leader, second, _ = self.seats.owners(rivals.keys[0])
        for hung, other in (leader, second), (second, leader):
            before = len(rivals.unanswered)
            self.cluster.pause(hung)
            self.addCleanup(self.cluster.resume, hung)
            rivals.wait_served("while n%d hangs" % (hung + 1))
            rivals.wait("writes that it finds when it wakes", lambda: len(rivals.unanswered) >= before + 4)
            wait_until("it to be down", lambda: self.cluster.standing(other, hung).state == "down")
            self.cluster.resume(hung)
            rivals.wait_served("after it woke")
        rivals.judge()

    def test_histories_stay_linearizable_when_each_node_is_killed_in_turn_and_then_all_at_once(self):
        rivals = self.rivals(b"killed")
        for victims in [0], [1], [2], [0, 1, 2]:
            for number in victims:
                self.cluster.kill(number)
            if len(victims) == 1:
                rivals.wait_served("without n%d" % (victims[0] + 1))
            for number in victims:
                self.cluster.restart(number)
        rivals.wait_served("after all were killed")
        rivals.judge()

    def test_a_leader_without_a_majority_serves_neither_reads_nor_writes(self):
        context = self.seats.put(b"alone", b"first").context
        leader, *others = self.seats.owners(b"alone")
        self.assertEqual(self.seats.values(b"alone", leader), [b"first"])
        for number in others:
            self.cluster.kill(number)
        brief, request_id = RequestOptions(timeout_ms=500), seats.new_id()
        with self.cluster.store(leader) as store:
            for call, request in ((store.get, GetRequest(table="seats", key=b"alone", options=brief)),
                                  (store.put_if, PutIfRequest(table="seats", key=b"alone", value=b"second", expected=context,
                                                              options=RequestOptions(timeout_ms=500, request_id=request_id)))):
                failure = self.refusal(call, request)
                self.assertIn(failure.error_code, (constants.ERROR_UNAVAILABLE, constants.ERROR_TIMED_OUT), failure.detail)
        # Only the old leader can have stored the write. Once a `settle` call on the other nodes has reported it as not applied, it must never
        # take effect.
        self.cluster.kill(leader)
        for number in others:
            self.cluster.restart(number)
        self.assertFalse(self.seats.settle(b"alone", request_id, others[0]).stored)
        self.cluster.heal()
        self.assertEqual([self.seats.values(b"alone", at) for at in range(3)], [[b"first"]] * 3)


class FullDisks(unittest.TestCase):
    def test_writes_succeed_with_one_full_disk_and_fail_with_two_until_space_is_freed(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 3, storage_engine__lsm__disk_reserve_bytes="8 MiB", **WithSeats.settings)
        disks = []
        for daemon in cluster.daemons:
            disks.append(small_disk(self, workspace.file(daemon.name + ".disk"), 48 << 10))
            self.addCleanup(daemon.kill)
            os.mkdir(disks[-1] + "/data", 0o700)
            shutil.rmtree(daemon.data, ignore_errors=True)
            os.symlink(disks[-1] + "/data", daemon.data)
        table = seats.create(cluster.start(), "seats")
        rivals = Rivals(self, cluster.daemons, "seats")
        rivals.wait_served("at first")
        leader, second, _ = table.owners(rivals.keys[0])

        def fill(number):
            fill_up(disks[number], 0)
            wait_until("n%d to notice" % (number + 1), lambda: cluster.standing(number, number).disk == "full")

        fill(leader)
        rivals.wait_served("while the leader's disk is full")
        fill(second)
        full, failures = time.monotonic(), len(rivals.failures)
        rivals.wait("refusals for want of room", lambda: [code for code, _ in rivals.failures[failures:]].count(constants.ERROR_NO_SPACE) > 10)
        self.assertEqual([call for calls in rivals.calls.values() for call in list(calls)
                          if call.kind in (WRITE, WRITE_IF) and call.value and full < call.begin and call.end < time.monotonic()], [])
        cluster.kill(leader)
        for number in leader, second:
            os.remove(disks[number] + "/others")
        cluster.restart(leader)
        rivals.wait_served("once there is room")
        rivals.judge()


class Changing(ChangingCluster):
    long = True
    settings = {"cluster__replace_dead_node_after": "2 s", **ChangingCluster.settings}

    def begin(self):
        self.seats = seats.create(self.cluster.start(), "seats")

    def rivals(self):
        """Starts the competing clients, and writes 40 other keys that nobody touches until judge() checks them."""
        self.resting = {key: self.seats.put_if(key, key) for key in (b"resting-%d" % number for number in range(40))}
        out = Rivals(self, self.cluster.daemons, "seats", keys=8)
        out.wait_served("at first")
        return out

    def judge(self, rivals, at):
        rivals.wait_served("at last")
        rivals.judge()
        for key, first in self.resting.items():
            self.assertEqual([(version.value, version.written_us) for version in self.seats.get(key, at).values], [(key, first.written_us)])
            self.assertTrue(self.seats.put_if(key, b"next", first.context, at).stored, "its context holds under another leader")

    def is_whole_again(self, number):
        self.cluster.wait_settled()
        table = seats.command(self.cluster.daemons[number])
        wait_until("its refill", lambda: table("verify").returncode == 0 and not self.cluster.standing(number, number).refilling_milli)


class MembershipChanges(Changing):
    def test_histories_stay_linearizable_while_a_node_joins_and_another_leaves(self):
        rivals = self.rivals()
        rivals.daemons.append(self.add_node("n4"))
        for words in ("--join", "n4"), ("--leave", "n2"):
            self.change(*words)
            self.wait_moved("the end of " + words[0])
            rivals.wait_served("after " + words[0])
        self.assertEqual(self.members(), {"n1", "n3", "n4"})
        # Kill the node that left and one old member, so that every majority includes the new node.
        self.cluster.kill(1)
        self.cluster.kill(2)
        self.judge(rivals, 0)


class Disks(Changing):
    def test_histories_stay_linearizable_when_the_leader_returns_with_an_outdated_and_then_an_empty_disk(self):
        rivals = self.rivals()
        leader, second, third = self.seats.owners(rivals.keys[0])
        node, copy = self.cluster.daemons[leader], self.workspace.file("copy")
        self.cluster.terminate(leader)
        shutil.copytree(node.data, copy)
        self.cluster.restart(leader)
        self.cluster.wait_settled()
        rivals.wait_served("after the copy")
        self.cluster.kill(leader)
        shutil.rmtree(node.data)
        os.rename(copy, node.data)
        node.launch()
        wait_until("its end, or its word", lambda: not node.alive() or READY.search(node.log()) and "outdated copy" in node.log())
        self.assertIn("outdated copy", node.log())
        rivals.wait_served("beside the older copy")

        self.cluster.kill(leader)
        shutil.rmtree(node.data)
        epoch = self.cluster.status(second).epoch
        self.cluster.restart(leader)
        wait_until("its old place", lambda: all(status.epoch > epoch for status in self.cluster.statuses()))
        self.is_whole_again(leader)
        # Kill another replica, so that every majority includes the rebuilt node.
        self.cluster.kill(second)
        self.judge(rivals, third)


class ForceRemoval(Changing):
    nodes = 5

    def test_removing_one_dead_replica_works_but_removing_a_majority_needs_allow_lost_writes(self):
        rivals = self.rivals()
        lost = [number for number in self.seats.owners(rivals.keys[0]) if number != 0][:2]
        dead = [word for number in lost for word in ("--dead", "n%d" % (number + 1))]
        for number in lost:
            self.cluster.terminate(number)
        for number in lost:
            wait_until("it to be down", lambda: self.cluster.standing(0, number).state == "down")
        said = self.refusal("cluster", "plan", *dead)
        for word in "'seats'", "--allow lost-writes":
            self.assertIn(word, said)

        self.cluster.restart(lost[1])
        wait_until("it to be up", lambda: self.cluster.standing(0, lost[1]).state in ("alive", "slow"))
        self.change(*dead[:2])
        self.wait_moved("four nodes have it all")
        self.judge(rivals, 0)


class ForceRemovalOfAMajority(Changing):
    nodes = 5

    def test_after_a_majority_of_replicas_is_removed_the_table_serves_the_data_of_the_surviving_replica(self):
        first = self.seats.put_if(b"last", b"ann")
        wait_until("all owners to have it", lambda: len({str(one.get("entry")) for one in self.seats.explain(b"last")["replicas"][:3]}) == 1)
        lost = [number for number in self.seats.owners(b"last") if number != 0][:2]
        for number in lost:
            self.cluster.kill(number)
        for number in lost:
            wait_until("it to be down", lambda: self.cluster.standing(0, number).state == "down")
        with self.cluster.store(0) as store, self.assertRaises(StoreError) as refused:
            store.put_if(PutIfRequest(table="seats", key=b"last", value=b"bob", expected=b"", options=RequestOptions(timeout_ms=500)))
        self.assertIn(refused.exception.error_code, (constants.ERROR_UNAVAILABLE, constants.ERROR_TIMED_OUT), "no stand-in counts")
        self.change(*(word for number in lost for word in ("--dead", "n%d" % (number + 1))), "--allow", "lost-writes")
        self.wait_moved("three nodes have it all")
        self.assertEqual(self.seats.values(b"last"), [b"ann"])
        self.assertGreater(self.seats.put_if(b"last", b"bob", first.context).written_us, first.written_us)
        rivals = Rivals(self, [daemon for daemon in self.cluster.daemons if daemon.alive()], "seats")
        rivals.wait_served("afterwards")
        rivals.judge()


if __name__ == "__main__":
    unittest.main()
