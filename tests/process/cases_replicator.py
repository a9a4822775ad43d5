"""The cluster's replicator plugin is changed under load. Clients notice nothing, and a node starts even if its configuration names
the other replicator."""

import json
import os
import re
import shutil

from cases_elastic import ChangingCluster, PatientTraffic
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import Workspace, plugin_directory, wait_until
from traffic import ALL, level, lost

LOCAL_QUORUM = level(constants.LEVEL_LOCAL_QUORUM)


class ReplicatorChange(ChangingCluster):
    long = True  # run.py starts long classes first.

    settings = {"partitioner__equal_partitions__partitions": "64", "replicator__use": "simple", **QUICK}

    def setUp(self):
        """Starts two nodes in each of two data centres. The cluster begins with the replicator `simple`, which ignores data centres."""
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = Cluster(self.workspace, 2, name="centres", dcs=2, **self.settings)
        self.cluster.start()

    def holds(self):
        with self.cluster.operator(0) as operator:
            return {share.name: share.held_ppm for share in operator.ownership(admin.OwnershipRequest()).shares}

    def wait_local(self, node, serves):
        """Waits until the node accepts a LOCAL_QUORUM put or, if `serves` is false, until it rejects that put as invalid."""
        def is_so():
            with self.cluster.store(node) as store:
                try:
                    store.put(PutRequest(table="default", key=b"local", value=b"v", overwrite=True, options=LOCAL_QUORUM))
                    return serves
                except StoreError as refusal:
                    return not serves and refusal.error_code == constants.ERROR_INVALID_REQUEST
        wait_until("n%d %s local requests" % (node + 1, "to serve" if serves else "to refuse"), is_so)

    def planned(self, *words):
        """Runs `ashlar cluster plan` and returns its JSON output. Retries while any node has not reported whether it has the new plugin."""
        def answer():
            told = self.told("--json", "cluster", "plan", *words)
            return None if b"did not report whether" in told.stderr else told
        told = wait_until("an answer of every node", answer)
        self.assertEqual(told.returncode, 0, told.stderr.decode())
        return json.loads(told.stdout)

    def rewrite(self, node, pattern, line):
        """Replaces the first match of `pattern` in the configuration of a node."""
        config = self.cluster.daemons[node].config
        with open(config, encoding="utf-8") as file:
            text, changes = re.subn(pattern, line, file.read(), count=1)
        self.assertEqual(changes, 1)
        with open(config, "w", encoding="utf-8") as file:
            file.write(text)

    def test_the_replicator_is_changed_and_changed_back_while_nodes_restart(self):
        self.wait_local(0, False)  # `simple` keeps three replicas, regardless of data centres.
        self.assertLess(min(self.holds().values()), 1_000_000)
        traffic = PatientTraffic(self.cluster.stores(0, 0, 2), "centres")
        self.addCleanup(traffic.join)
        wait_until("some data", lambda: len(traffic.acknowledged) > 500)

        with self.cancelled(3, "--replicator", "datacentre_aware") as planned:
            self.assertGreater(sum(node["receives_ppm"] for node in planned["nodes"]), 900_000, "a fourth copy of everything")
        self.wait_local(0, False)

        self.change("--replicator", "datacentre_aware")
        self.cluster.kill(1)
        self.rewrite(1, '"use":"simple"', '"use":"datacentre_aware"')
        self.cluster.restart(1)
        self.cluster.kill(3)
        self.cluster.restart(3)
        self.wait_moved("two replicas in each data centre")
        self.assertEqual(set(self.holds().values()), {1_000_000})
        self.wait_local(0, True)
        self.wait_local(2, True)
        self.restart(3)
        wait_until("a line about it", lambda: "the cluster uses the replicator datacentre_aware" in self.cluster.daemons[3].log())
        self.restart(1)
        self.assertNotIn("the cluster uses the replicator", self.cluster.daemons[1].log())
        self.assertIn("already", self.refusal("cluster", "plan", "--replicator", "datacentre_aware"))

        self.change("--replicator", "simple")
        self.wait_moved("three replicas again")
        self.wait_local(2, False)
        traffic.join()
        self.assertEqual(traffic.errors, [])
        with self.cluster.store(1) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL), [])

    def restart(self, node):
        self.cluster.terminate(node)
        self.cluster.restart(node)
        self.cluster.wait_settled()

    def test_nodes_waiting_to_join_connect_to_the_members_whichever_replicator_they_are_configured_with(self):
        def waiting(name, replicator):
            daemon = self.cluster.newcomer(name, **{**self.settings, "replicator__use": replicator}, cluster__join="manual",
                                           node__datacentre="dc1").start()
            wait_until(name + " waits", lambda: name + " is waiting to join" in self.told("cluster", "status").stdout.decode())
            return daemon

        daemons = [waiting("early", "simple")]
        self.change("--replicator", "datacentre_aware")
        self.wait_moved("two replicas in each data centre")
        daemons += [waiting("old", "simple"), waiting("new", "datacentre_aware")]
        for daemon in daemons:
            def known(daemon=daemon):
                with Operator(daemon.admin_port) as operator:
                    return {node.name for node in operator.status(admin.StatusRequest()).nodes}
            wait_until("it knows the members", lambda known=known: {"n1", "n2", "n3", "n4"} <= known())
        for daemon in daemons + self.cluster.daemons:
            self.assertNotRegex(daemon.log(), r"node n[1-4] .* is incompatible with cluster")

    def test_a_replicator_change_is_refused_while_a_node_lacks_the_plugin(self):
        self.assertIn("does not have the plugin replicator_nosuch.so", self.refusal("cluster", "plan", "--replicator", "nosuch"))
        self.assertIn("cannot be combined with other changes", self.refusal("cluster", "plan", "--replicator", "datacentre_aware", "--leave", "n4"))
        # Remove the plugin from a copy of the plugin directory, because other cases need the original.
        poorer = shutil.copytree(plugin_directory(), self.cluster.workspace.file("poorer"))
        os.remove(os.path.join(poorer, "replicator_datacentre_aware.so"))
        self.cluster.terminate(3)
        self.rewrite(3, r'"directory":"[^"]*"', '"directory":"%s"' % poorer)
        self.cluster.restart(3)
        self.cluster.wait_settled()
        wait_until("n4 to be named", lambda: "n4 does not have the plugin replicator_datacentre_aware.so" in
                   self.refusal("cluster", "plan", "--replicator", "datacentre_aware"))
        self.cluster.terminate(3)
        wait_until("n4 is down", lambda: "n4 did not report whether" in self.refusal("cluster", "plan", "--replicator", "datacentre_aware"))
