"""Current nodes with releases before the last one: 0.15.0, the oldest that can share a cluster with them, and 0.11.0, whose nodes are
rejected and whose CLI still works (see mixed.py)."""

import cases_mixed
import cases_mixed_requests
import cases_mixed_upgrade
from cases_mirror import QUICKLY, into, is_current
from followers import Background, exported, ok
from harness import Cli, Workspace, wait_until
from mixed import NEW, OLD, V0_11, V0_15, Mixed, load_tests  # noqa: F401
from traffic import ALL, TWO, missing


class ServingBeside015(cases_mixed.Serving):
    old = V0_15


class TokensBeside015(cases_mixed.ClientTokens):
    old = V0_15


class HintsBeside015(cases_mixed.Hints):
    old = V0_15


class RebuildBeside015(cases_mixed.Rebuild):
    old = V0_15


class RebalancingBeside015(cases_mixed.Rebalancing):
    old = V0_15


class UpgradeFrom015(cases_mixed_upgrade.Upgrade):
    old = V0_15


class TlsAndFeedsBeside015(cases_mixed.TlsAndFeeds):
    old = V0_15


class ForwardingBeside015(cases_mixed_requests.Forwarding):
    old = V0_15


class HttpApiBeside015(cases_mixed_requests.HttpApi):
    old = V0_15


class MirrorsBeside015(cases_mixed_requests.Mirrors):
    old = V0_15


class UpgradeOfAllTablesFrom015(cases_mixed_upgrade.UpgradeOfAllTables):
    old = V0_15


class TooOld(Mixed):
    old = V0_11

    def test_a_node_that_is_too_old_is_rejected_until_the_whole_cluster_is_upgraded(self):
        cluster = self.cluster(OLD, OLD, OLD)
        keys = [b"kept-%03d" % number for number in range(100)]
        self.fill(cluster, keys)
        self.assertEqual(cluster.terminate(0), 0)
        cluster.daemons[0].run_by(NEW)
        cluster.restart(0)
        advice = "That node runs a release before 0.15.0: upgrade all such nodes to 0.16.0 first"
        wait_until("the advice in the log", lambda: advice in cluster.daemons[0].log())
        wait_until("the advice in the status", lambda: advice in " ".join(Cli(cluster.daemons[0])("status").stdout.decode().split()))
        wait_until("the old node's own advice", lambda: "Upgrade this node first, by at most two releases" in cluster.daemons[1].log())
        with cluster.store(1) as store:
            wait_until("the others to serve without it", lambda: not missing(store, keys, TWO))
        for number in 1, 2:
            self.assertEqual(cluster.terminate(number), 0)
            cluster.daemons[number].run_by(NEW)
        for number in 1, 2:
            cluster.restart(number)
        cluster.wait_settled()
        with cluster.store(0) as store:
            wait_until("all keys at all three", lambda: not missing(store, keys, ALL))


class MirrorOf011(Mixed):
    """The CLI of 0.11.0 has mirrors, but neither protects nor promotes their targets."""

    old = V0_11

    def test_a_mirror_run_by_the_released_cli_works_until_its_target_is_promoted(self):
        workspace = self.enterContext(Workspace())
        east, west = (workspace.daemon(name, cluster__name=name).start() for name in ("east", "west"))
        source, target = Cli(east), Cli(west)
        older = Cli(east, build=self.old)
        for table in ("promoted", "upgraded"):
            ok(source, "table", "create", table, "--changes", "1h")
            ok(source, "put", "a", "1", "-t", table)
            ok(older, "follow", table, *into(west), "--until-caught-up")
        self.assertIn("0 written, 0 removed, 0 unchanged", ok(source, "follow", "upgraded", *into(west), "--until-caught-up"))
        self.assertIn(b"must be of version 0.12.0", older("follow", "upgraded", *into(west)).stderr)

        words = ("follow", "promoted", *into(west), *QUICKLY, "--force")
        mirror = Background(self, older, *words)
        mirror.wait_report("the older mirror", is_current)
        ok(target, "table", "promote", "promoted")
        ok(target, "put", "b", "2", "-t", "promoted")
        ok(source, "put", "a", "stale", "-t", "promoted")
        self.assertNotEqual(mirror.ended()[0], 0)
        self.assertIn(b"was promoted", older(*words).stderr)
        self.assertEqual({key: line["value"] for key, line in exported(target, "promoted").items()}, {"a": "1", "b": "2"})
