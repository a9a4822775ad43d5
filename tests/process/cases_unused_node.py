"""A node that has never held data starts as what it is configured to be, and one with data never loses its identity."""

import os
import shutil
import socket
import unittest

from cases_start import check_config
from client import *  # noqa: F403
from cluster import Cluster
from harness import Cli, Workspace, closed_port, wait_until

RENEWED = "but holds no data: starting as a new node"


class UnusedNode(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def node_id(self, daemon):
        with Operator(daemon.admin_port) as operator:
            return operator.status(admin.StatusRequest()).node

    def test_it_joins_the_cluster_of_its_seeds_although_both_have_the_default_name(self):
        cluster = Cluster(self.workspace, 2, name="ashlar").start()
        for name, stop in ("stopped", "terminate"), ("killed", "kill"):
            installed = self.workspace.daemon("ashlar-" + name, node__name=name).start()
            getattr(installed, stop)()
            node = cluster.newcomer(name, cluster__join="manual")
            node.write_config()
            self.assertEqual(check_config(node.config).returncode, 0)
            self.assertIn("belonged to a standalone node " + RENEWED, node.start().log())
            self.assertNotEqual(Cli(node)("put", "cup", "tea", "--timeout", "200ms").returncode, 0)
            wait_until("its plan", lambda: Cli(cluster.daemons[0])("cluster", "plan", "--join", name).returncode == 0)
            waiting = self.node_id(node)
            node.terminate()
            self.assertEqual(self.node_id(node.start()), waiting)

    def test_clones_of_an_image_take_their_own_names_and_identities(self):
        waits = {"cluster__seeds": "127.0.0.1:%d" % closed_port(), "cluster__join": "manual", "listen__peers": "127.0.0.1:0",
                 "listen__background": "127.0.0.1:0"}
        for kind, settings in ("alone", {}), ("waiting", waits):
            builder = self.workspace.daemon(kind, node__name="builder", **settings).start()
            identities = {self.node_id(builder)}
            builder.terminate()
            for number in 1, 2:
                clone = self.workspace.daemon("%s-%d" % (kind, number), **settings)
                del clone.settings["node.name"]
                shutil.copytree(builder.data, clone.data)
                self.assertEqual(Cli(clone.start()).json("status")[1]["name"], socket.gethostname())
                identities.add(self.node_id(clone))
            self.assertEqual(len(identities), 3)

    def test_it_takes_every_setting_that_is_fixed_at_the_first_start(self):
        node = self.workspace.daemon().start()
        for setting, value in (("node.rack", "r7"), ("partitioner.equal_partitions.partitions", 64), ("partitioner.use", "ordered"),
                               ("conflict_resolver.use", "crdt"), ("storage_engine.use", "memory"), ("storage_engine.use", "lsm")):
            with self.subTest(setting):
                before = self.node_id(node)
                self.assertEqual(node.terminate(), 0)
                node.settings[setting] = value
                self.assertIn(RENEWED, node.start().log())
                renewed = self.node_id(node)
                self.assertNotEqual(renewed, before)
                node.terminate()
                self.assertEqual(self.node_id(node.start()), renewed)
        self.assertEqual(Cli(node)("put", "cup", "tea").returncode, 0)

    def test_a_write_or_a_table_makes_the_identity_permanent(self):
        for name, words, stop in (("written", ["put", "cup", "tea"], "terminate"), ("killed", ["put", "cup", "tea"], "kill"),
                                  ("removed", ["remove", "cup"], "terminate"), ("table", ["table", "create", "orders"], "terminate")):
            with self.subTest(name):
                node = self.workspace.daemon(name).start()
                if name == "removed":
                    Cli(node)("put", "cup", "tea")
                self.assertEqual(Cli(node)(*words).returncode, 0)
                before = self.node_id(node)
                getattr(node, stop)()
                self.assertIn("created with cluster.name 'ashlar'", node.refuses(ASHLAR_CLUSTER_NAME="shop")[1])
                self.assertIn("created with storage engine 'lsm'", node.refuses(ASHLAR_STORAGE_ENGINE_USE="memory")[1])
                self.assertEqual(self.node_id(node.start()), before)

    def test_old_metadata_or_a_missing_disk_does_not_make_a_node_unused(self):
        node = self.workspace.daemon().start()
        node.terminate()
        unused = shutil.copytree(node.data, self.workspace.file("unused"))
        self.assertEqual(Cli(node.start())("put", "cup", "tea").returncode, 0)
        node.kill()
        engine, away = os.path.join(node.data, "engine"), self.workspace.file("away")
        os.rename(engine, away)
        self.assertNotIn(RENEWED, node.refuses(ASHLAR_CLUSTER_NAME="shop")[1])
        os.rmdir(engine)
        os.rename(away, engine)
        files = sorted(os.listdir(engine))
        for name in "ledger", "watermark":
            shutil.copy(os.path.join(unused, name), node.data)
        self.assertNotIn(RENEWED, node.refuses(ASHLAR_STORAGE_ENGINE_USE="memory")[1])
        self.assertEqual(sorted(os.listdir(engine)), files)
        self.assertNotIn(RENEWED, node.refuses(ASHLAR_CLUSTER_NAME="shop")[1])


if __name__ == "__main__":
    unittest.main()
