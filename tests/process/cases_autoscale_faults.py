"""The capacity advice and the autoscaler while an operator intervenes, or a node runs but cannot do its work."""

import os
import pathlib
import shutil
import subprocess
import time
import unittest

from cases_disk import fill_up, mount, unmount
from client import PutRequest
from cluster import QUICK, Cluster
from harness import BUILD, Cli, Workspace, clean_environment, command_of, wait_until
from network import Network


class OperatorsWork(unittest.TestCase):
    long = True

    def test_a_removal_that_is_cancelled_at_once_is_advised_again_only_after_the_whole_wait(self):
        workspace = self.enterContext(Workspace())
        cluster = Cluster(workspace, 4, **QUICK)
        cluster.start()
        cli = Cli(cluster.daemons[0])

        def is_advised(wait):
            _, document = cli.json("cluster", "advice", "--scale-down-after", wait, "--target-load", "100", "--target-disk", "95")
            return [one["state"] for one in document.get("advice", [])] == ["ample"]

        def longest_wait_that_is_over():
            return max((seconds for seconds in (5, 10, 20) if is_advised(f"{seconds}s")), default=0)

        wait_until("the advice to remove a node", lambda: longest_wait_that_is_over() == 20)
        plan = cli.json("cluster", "plan", "--leave", "n4")[1]["plan"]
        began = time.monotonic()
        with cluster.daemons[3].paused():  # This keeps the removal from finishing.
            for words in ("commit", plan), ("cancel",):
                self.assertEqual(cli("cluster", *words).returncode, 0, words)
        over = wait_until("the same advice", longest_wait_that_is_over)
        self.assertLessEqual(over, time.monotonic() - began)


class ImpairedNodes(unittest.TestCase):
    long = True

    def test_the_autoscaler_passes_over_a_node_that_is_cut_off_from_its_peers(self):
        network = Network(3)
        self.addCleanup(network.close)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 3, network=network, **QUICK)
        cluster.start()
        network.part([0], [1, 2])
        for at, down in (0, 2), (1, 1):
            wait_until("the partition to be noticed", lambda: sum(node.state == "down" for node in cluster.status(at).nodes) == down)
        admin = ",".join(f"{daemon.host}:{daemon.admin_port}" for daemon in cluster.daemons)
        log = pathlib.Path(workspace.file("autoscale.log"))
        with log.open("wb") as out:
            autoscaler = subprocess.Popen(["ip", "netns", "exec", network.router, command_of(BUILD), "--admin", admin, "cluster", "autoscale",
                                           "--max-nodes", "4", "--every", "1"], stdout=out, stderr=out, env=clean_environment())
        self.addCleanup(autoscaler.wait)
        self.addCleanup(autoscaler.terminate)
        wait_until("the majority's view", lambda: "n1 is down" in log.read_text())
        self.assertNotIn("only 1 of 3", log.read_text())

    def test_a_disk_without_a_free_byte_calls_for_more_space(self):
        disk = mount(48)
        self.addCleanup(unmount, disk)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 1, storage_engine__lsm__disk_reserve_bytes="4MiB")
        daemon, = cluster.daemons
        shutil.rmtree(daemon.data, ignore_errors=True)
        os.mkdir(os.path.join(disk, "data"), 0o700)
        os.symlink(os.path.join(disk, "data"), daemon.data)
        cluster.start()
        with cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"key", value=os.urandom(10_000)))

        def needs_space():
            fill_up(disk, 0)
            advice = Cli(daemon).json("cluster", "advice", "--scale-up-after", "5s", "--machine-time", "0s")[1]["advice"]
            return [(one["state"], one.get("resource")) for one in advice] == [("short", "space")]

        wait_until("the advice to add a node", needs_space)

    def test_the_status_says_why_the_cluster_does_not_grow_if_a_new_node_has_no_room(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 3)
        cluster.start()
        cli = Cli(cluster.daemons[0])
        self.assertEqual(cli("bench", "--keys", "1000", "--for", "1s").returncode, 0)
        cluster.newcomer("n4", cluster__join="manual", storage_engine__lsm__disk_reserve_bytes="1024GiB").start()
        wait_until("the full disk to be known", lambda: b"disk full" in cli("status").stdout)
        autoscaler = subprocess.Popen([command_of(BUILD), "--admin", cluster.daemons[0].admin_endpoint, "cluster", "autoscale", "--min-nodes", "4",
                                       "--max-nodes", "4", "--scale-up-after", "1s", "--every", "1"], stdout=subprocess.DEVNULL, env=clean_environment())
        self.addCleanup(autoscaler.wait)
        self.addCleanup(autoscaler.terminate)
        wait_until("the reason", lambda: b"cannot add nodes, because the disk of n4" in cli("status").stdout)
        self.assertEqual(cli.json("cluster", "status")[1]["waiting"], ["n4"])

        plan = cli.json("cluster", "plan", "--join", "n4")[1]["plan"]
        self.assertEqual(cli("cluster", "commit", plan).returncode, 0)
        wait_until("the stalled join", lambda: b"cannot add nodes, because n4 cannot receive its data" in cli("status").stdout)
