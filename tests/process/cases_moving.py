"""Rebalancing beside client writes: the new replicas get those writes as they happen, and estimates follow measured rates."""

import os
import subprocess
import unittest

from cases_disk import fill_up, mount
from cases_elastic import ChangingCluster, PatientTraffic
from client import *  # noqa: F403
from harness import SANITIZER, wait_until
from traffic import ALL, lost, value_of

COPIES_STORED = 'early_copies_received{result="stored"}'


def counter(daemon, name):
    with Operator(daemon.admin_port) as operator:
        return next(int(fact.text) for fact in operator.status(admin.StatusRequest(counters=True)).counters if fact.name == name)


def entries_on(daemon):
    with Operator(daemon.admin_port) as operator:
        return next(int(fact.text) for fact in operator.status(admin.StatusRequest()).engine if fact.name == "entries_estimate")


def put_all(cluster, keys, value=value_of):
    with cluster.store(0) as store:
        for at in range(0, len(keys), 100):
            request = MultiPutRequest(table="default", options=ALL,
                                      items=[PutItem(key=key, value=value(key), overwrite=True) for key in keys[at:at + 100]])
            wait_until("a batch of writes", lambda: not any(item.error_code for item in store.multi_put(request).items))


class BesideWrites(ChangingCluster):
    # A suspect node gets no early copies, and with the tests' usual timeout of one second even a healthy one is suspect at times.
    settings = {"partitioner__equal_partitions__partitions": "256"}

    def test_anti_entropy_does_not_have_to_bring_the_writes_that_are_made_during_a_move(self):
        before = [b"before-%04d" % number for number in range(2000)]
        during = [b"during-%04d" % number for number in range(6000)]
        put_all(self.cluster, before)
        joining, absent = self.add_node("n4"), self.add_node("n5")
        planned = self.planned("--join", "n4", "--join", "n5")
        # The move cannot end while n5 is down, and n5 must cost the clients nothing.
        absent.kill()
        self.ashlar("cluster", "commit", planned["plan"])
        # n4 is a replica of three fifths of the keys. Its first transfer of a partition includes all that was written until then,
        # and may be delayed by a request to n5, so the writes begin only when those transfers are nearly complete.
        share = len(before) * 3 // 5
        wait_until("n4 has most of the earlier keys", lambda: entries_on(joining) > share * 0.9)
        put_all(self.cluster, during)
        self.assertEqual(self.cluster.hints_owed_by(0, 1, 2), 0)

        absent.start()
        self.wait_moved("five nodes share the data")
        self.assertLess(counter(joining, "repair_entries_fetched"), share + len(during) // 5)
        self.assertGreater(counter(joining, COPIES_STORED), len(during) // 5)

        traffic = PatientTraffic(self.cluster.stores(0, 1), "beside", pause_s=0.01)
        self.addCleanup(traffic.join)
        self.change("--leave", "n4", "--leave", "n5")
        self.wait_moved("three nodes have it all again")
        self.assertGreater(sum(counter(daemon, COPIES_STORED) for daemon in self.cluster.daemons), 0)
        self.assertEqual(traffic.join().errors, [])
        for daemon in joining, absent:
            daemon.terminate()
        with self.cluster.store(1) as store:
            self.assertEqual(lost(store, before + during + traffic.acknowledged, ALL), [])


class FullReceiver(ChangingCluster):
    def test_the_status_names_a_full_disk_instead_of_a_time_and_the_move_ends_once_there_is_room(self):
        keys = [b"key-%04d" % number for number in range(500)]
        put_all(self.cluster, keys)
        disk = mount(64)
        self.addCleanup(os.rmdir, disk)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=False)
        joining = self.add_node("n4", node__data_directory=disk + "/data", storage_engine__lsm__disk_reserve_bytes="16 MiB")
        planned = self.planned("--join", "n4")
        fill_up(disk, 8 << 20)
        wait_until("n4 to notice", lambda: "the disk is full" in joining.log())
        self.ashlar("cluster", "commit", planned["plan"])

        def names_the_disk():
            status = self.ashlar("cluster", "status")
            return status["waits_for"].startswith("n4 cannot receive its data because its disk is full") and "seconds_left" not in status
        wait_until("the status to name the disk and give no estimate", names_the_disk)
        os.remove(os.path.join(disk, "others"))
        self.wait_moved("four nodes share the data")
        with self.cluster.store(1) as store:
            self.assertEqual(lost(store, keys, ALL), [])


@unittest.skipIf(SANITIZER != "none", "it moves much data, along the same paths as BesideWrites")
class Estimates(ChangingCluster):
    def test_estimates_admit_to_an_assumed_rate_until_a_move_has_measured_one(self):
        put_all(self.cluster, [b"large-%05d" % number for number in range(14000)], lambda _key: os.urandom(10_000))
        self.add_node("n4")
        planned = self.planned("--join", "n4")
        self.assertEqual(planned["assumed_bytes_per_second"], 30_000_000)
        self.assertNotIn("measured_bytes_per_second", planned)
        self.assertIn(b"no transfer has been measured", self.told("cluster", "plan", "--join", "n4").stdout)

        self.ashlar("cluster", "commit", planned["plan"])
        self.wait_moved("four nodes share the data")
        wait_until("the measured rate", lambda: "measured_bytes_per_second" in self.ashlar("cluster", "status"))
        planned = self.planned("--leave", "n4")
        self.assertNotIn("assumed_bytes_per_second", planned)
        most = max(node["receives_bytes"] for node in planned["nodes"])
        self.assertEqual(planned["seconds"], most // planned["measured_bytes_per_second"] + 10)
        self.assertIn(b"last measured", self.told("cluster", "plan", "--leave", "n4").stdout)
