"""Key groups, range scans and gets that extend a TTL, in a cluster with a node of 0.6.0, which supports none of them (see
cases_mixed.py)."""

import os
import unittest

from cases_groups import DAYS, create, fill, left_s, listed
from cases_mixed import SMALL, V0_6, load_tests  # noqa: F401
from cluster import Cluster
from harness import BUILD, Cli, Workspace, daemon_of, wait_until


@unittest.skipUnless(os.path.exists(daemon_of(V0_6)), "there are no programs of 0.6.0: run tools/released")
class BesideAnOlderNode(unittest.TestCase):
    def cluster(self, **settings):
        """Starts three nodes, of which n3 runs the older release."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        out = Cluster(workspace, 3, build=V0_6, **SMALL, **settings)
        for daemon in out.daemons[:2]:
            daemon.run_by(BUILD)
        return out.start()

    def test_key_groups_and_ttl_extensions_work_only_after_the_old_node_is_upgraded(self):
        cluster = self.cluster()
        cli = Cli(cluster.daemons[0])
        self.assertRegex(cli("table", "create", "carts", "--group-by", "/").stderr.decode(), "requires version 0.8.0 or later.*n3")
        self.assertEqual(cli("put", "session", "ann", "--ttl", "1h").returncode, 0)
        for daemon in cluster.daemons:
            asked = Cli(daemon)("get", "session", "--touch", "1d")
            self.assertEqual(asked.stdout, b"ann")
            self.assertIn(b"the TTL was not extended", asked.stderr)
        self.assertEqual(cluster.terminate(2), 0)
        cluster.daemons[2].run_by(BUILD)
        cluster.heal()
        with cluster.store(0) as store:
            wait_until("a touch", lambda: left_s(store, b"session", touch_s=86_400) > 86_400)
            create(cluster, "carts", "--group-by", "/")
            fill(store, "carts", DAYS)
        self.assertEqual(listed(Cli(cluster.daemons[0], build=V0_6), "carts", "--prefix", "ann/"), DAYS, "by the older command")

    def test_ordered_range_scans_are_correct_on_every_node(self):
        cluster = self.cluster(partitioner__use="ordered")
        keys = ["one-long-beginning-%03d" % number for number in range(200)]
        with cluster.store(0) as store:
            fill(store, "default", ["a", "z", *keys])
        for daemon in cluster.daemons:
            words = "--from", keys[50], "--to", keys[60], "--level", "all"
            self.assertEqual(listed(Cli(daemon), "default", *words), keys[50:60], daemon.name)
            self.assertEqual(listed(Cli(daemon), "default", *words, "--reverse"), keys[59:49:-1], daemon.name)
