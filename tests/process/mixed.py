"""The base of the cases_mixed*.py tests, whose clusters mix released and current nodes.

tools/released builds the released programs. A case uses the last release, unless its class or ASHLAR_RELEASED names the build directory
of another one.

The current lsm engine migrates a directory to a format that releases up to 0.15.0 refuse. Cases that downgrade a node with its data
to such a release therefore give the current programs the lsm module of 0.15.0 (see Mixed.keep_disk_format).
"""

import os
import unittest

from client import *  # noqa: F403
from cluster import QUICK, Cluster
from followers import ok
from harness import BUILD, ROOT, Cli, Workspace, command_of, daemon_of, wait_until
from traffic import ALL, value_of

LATEST = os.path.join(ROOT, "build-released-latest")
OLD = os.path.abspath(os.environ.get("ASHLAR_RELEASED", LATEST))
V0_15 = os.path.join(ROOT, "build-released-0.15.0")
V0_11 = os.path.join(ROOT, "build-released-0.11.0")
NEW = BUILD
QUORUM = RequestOptions(consistency=Consistency(level=constants.LEVEL_QUORUM))

# An unoptimised build takes too long to rebalance 1,024 partitions.
SMALL = {"partitioner__equal_partitions__partitions": "256", **QUICK}

RESOLVERS = ("dotted_version_vector", "vector_clock", "last_write_wins", "crdt", "serial")
NOT_UNDERSTOOD = ("refused_malformed", "refused_protocol", "refused_parts", "accord_broken_truths")


def load_tests(_loader, cases, _pattern):
    """Loads no cases if ASHLAR_RELEASED is "later", which means that the old releases are not built yet and a separate Meson suite
    runs these cases."""
    return unittest.TestSuite() if os.environ.get("ASHLAR_RELEASED") == "later" else cases


class Mixed(unittest.TestCase):
    old = OLD  # The release that the old nodes of this class run. Subclasses override it.

    def setUp(self):
        self.need(self.old)

    def need(self, build):
        if not all(os.path.exists(program(build)) for program in (command_of, daemon_of)):
            self.skipTest("%s has no programs: tools/released builds them, in a clone with the full history" % build)

    def build(self, build):
        return self.old if build == OLD else build

    def keep_disk_format(self, cluster):
        """Makes the current programs write files that the old release can read. Call it before run_by(). The last release reads the current
        format, and the earlier ones read the files of the lsm module of 0.15.0."""
        if self.old == LATEST:
            return
        self.need(V0_15)
        for daemon in cluster.daemons:
            daemon.lsm_of = V0_15

    def cluster(self, *builds, keep_disk_format=False, **settings):
        """Starts a cluster whose nodes run these builds. The released CLI writes the configurations, as it would have before an
        upgrade."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        out = Cluster(workspace, len(builds) // settings.get("dcs", 1), build=self.old, **{**SMALL, **settings})
        if keep_disk_format:
            self.keep_disk_format(out)
        for daemon, build in zip(out.daemons, builds):
            daemon.run_by(self.build(build))
        return out.start()

    def switch(self, cluster, number, build):
        """Restarts a node with another build."""
        self.assertEqual(cluster.terminate(number), 0)
        cluster.daemons[number].run_by(self.build(build))
        cluster.restart(number)
        cluster.wait_settled()

    def fill(self, cluster, keys):
        items = [PutItem(key=key, value=value_of(key), overwrite=True) for key in keys]
        with cluster.store(0) as store:
            wait_until("all writes", lambda: not any(
                item.error_code for item in store.multi_put(MultiPutRequest(table="default", items=items, options=ALL)).items))

    def create(self, cluster, name, *options):
        ok(Cli(cluster.daemons[0]), "table", "create", name, *options)
        cluster.wait_table(name)

    def equal(self, cluster, counters=NOT_UNDERSTOOD):
        """Waits until `verify` finds the replicas equal on every node, asking with both the current and the released CLI."""
        for daemon, build in zip(cluster.daemons, (NEW, NEW, OLD, OLD)):
            wait_until("equal replicas, asked of " + daemon.name, lambda: Cli(daemon, build=self.build(build))("verify").returncode == 0)
        # Also check that no node has rejected a message from the other version, because repair would hide the effect of that.
        for number in range(len(cluster)):
            refused = {fact.name: fact.text for fact in cluster.status(number, True).counters
                       if fact.name.endswith(counters) and fact.text != "0"}
            self.assertEqual(refused, {}, "at n%d" % (number + 1))

    def serves(self, cluster, options=QUORUM):
        """Checks that each node can create a table and write an entry, which every node can then read and update."""
        for writer in range(len(cluster)):
            table, value = "by-%d" % writer, b"first"
            with cluster.operator(writer) as operator:
                operator.create_table(admin.CreateTableRequest(name=table))
            cluster.wait_table(table)
            with cluster.store(writer) as store:
                store.put(PutRequest(table=table, key=b"cup", value=value, options=options))
            for reader in range(len(cluster)):
                with cluster.store(reader) as store:
                    read = store.get(GetRequest(table=table, key=b"cup", options=ALL))
                    self.assertEqual([version.value for version in read.values], [value])
                    value = b"by %d" % reader
                    store.put(PutRequest(table=table, key=b"cup", value=value, context=read.context, options=options))
        self.equal(cluster)
