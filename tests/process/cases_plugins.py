"""A plugin is added, upgraded and removed node by node while clients write, and a node with an incompatible plugin is
reported."""

import glob
import os
import shutil
import subprocess
import unittest

from client import *  # noqa: F403
from cluster import WholeCluster
from harness import BUILD, PATIENCE_S, ROOT, SANITIZER, Cli, plugin_directory, wait_until
from traffic import TWO, Traffic

SOURCE = os.path.join(ROOT, "interfaces", "template", "kinds", "conflict_resolver.cc")


@unittest.skipIf(SANITIZER != "none", "the plugin is built without one")
class RollingPluginChanges(WholeCluster):
    long = True  # run.py starts long classes first.

    def folder(self, name, **changes):
        """Returns a directory with the plugins of the build and the resolver `greatest`, compiled with `changes` to its
        source."""
        path = self.cluster.workspace.file(name)
        os.mkdir(path)
        # Copy only the modules, because a compiler may be writing other files there.
        for module in glob.glob(plugin_directory() + "/*.so"):
            shutil.copy(module, path)
        shutil.copy(self.compiled(**changes), path + "/conflict_resolver_greatest.so")
        return path

    def compiled(self, **changes):
        """Compiles the resolver `greatest` with these changes to its source and returns its path. Later calls reuse the result."""
        name = "-".join(["greatest", *changes])
        module = self.cluster.workspace.file(name + ".so")
        if os.path.exists(module):
            return module
        with open(SOURCE, encoding="utf-8") as source:
            text = source.read()
        for old, new in changes.items():
            self.assertIn({"version": '"1.0.0"', "format": "(name), 1}"}[old], text)
            text = text.replace({"version": '"1.0.0"', "format": "(name), 1}"}[old], new)
        names = self.cluster.workspace.file(name + ".map", "{ global: ashlar_plugin; local: *; };")
        subprocess.run(["g++", "-std=c++20", "-shared", "-fPIC", "-fvisibility=hidden", "-ffp-contract=off",
                        "-Wl,--version-script=" + names, "-I" + ROOT + "/interfaces", "-I" + BUILD + "/interfaces/generated",
                        self.cluster.workspace.file(name + ".cc", text), "-lxxhash", "-o", module],
                       check=True, timeout=10 * PATIENCE_S)  # Allow extra time, because the rest of the project may be compiling meanwhile.
        os.chmod(module, 0o755)
        return module

    def restart(self, number, folder):
        self.cluster.terminate(number)
        self.cluster.daemons[number].environment["ASHLAR_PLUGINS_DIRECTORY"] = folder
        self.cluster.restart(number)

    def roll(self, folder):
        """Restarts each node in turn with this plugin directory. After each restart, every node must accept writes and report no
        node as down."""
        for number in reversed(range(len(self.cluster))):
            self.restart(number, folder)
            self.cluster.wait_settled()
            for asked in range(len(self.cluster)):
                with self.cluster.store(asked) as store:
                    store.put(PutRequest(table="default", key=b"cup", value=b"tea", options=TWO))
                self.assertNotIn(b"is down", Cli(self.cluster.daemons[asked])("status").stdout)

    def ok(self, *words):
        done = Cli(self.cluster.daemons[0])(*words)
        self.assertEqual(done.returncode, 0, done.stderr)

    def version(self, number):
        _, found = Cli(self.cluster.daemons[number]).json("plugin", "list")
        return next((one["version"] for one in found["plugins"] if one["name"] == "greatest"), None)

    def test_a_resolver_is_added_upgraded_and_removed_under_load(self):
        first, second = self.folder("first"), self.folder("second", version='"1.1.0"')
        traffic = Traffic(self.cluster.stores(0), "plugins")  # The traffic goes to n1, which keeps running until the traffic has ended.
        try:
            self.restart(2, first)
            self.cluster.wait_settled()
            refused = Cli(self.cluster.daemons[2])("table", "create", "bids", "--resolver", "greatest")
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(b"needs the conflict resolver greatest, which is missing on these nodes: n1, n2.", refused.stderr)
            self.restart(1, first)
            self.cluster.wait_settled()
        finally:
            traffic.join()
        self.assertEqual(traffic.errors, [])
        self.nothing_missing(0, traffic.acknowledged, TWO)

        self.roll(first)
        self.ok("table", "create", "bids", "--resolver", "greatest")
        self.cluster.wait_table("bids")
        self.roll(second)
        self.assertEqual([self.version(number) for number in range(3)], ["1.1.0"] * 3)
        with self.cluster.store(0) as store:
            for bid in (b"0980", b"1250", b"0990"):
                store.put(PutRequest(table="bids", key=b"lot-7", value=bid, options=TWO))
            self.assertEqual([bid.value for bid in store.get(GetRequest(table="bids", key=b"lot-7", options=TWO)).values], [b"1250"])

        self.cluster.terminate(1)
        self.cluster.daemons[1].environment["ASHLAR_PLUGINS_DIRECTORY"] = plugin_directory()
        _, said = self.cluster.daemons[1].refuses()
        self.assertIn("table 'bids' was created with conflict resolver 'greatest', which is not loaded", said)
        self.restart_as_is(1, second)
        self.ok("table", "drop", "bids", "--yes")
        self.cluster.wait_no_table("bids")
        self.roll(plugin_directory())
        self.assertEqual([self.version(number) for number in range(3)], [None] * 3)

    def test_a_resolver_is_removed_while_the_commit_log_holds_writes_of_its_dropped_table(self):
        self.roll(self.folder("to-be-removed"))
        self.ok("table", "create", "auctions", "--resolver", "greatest")
        self.cluster.wait_table("auctions")
        everywhere = RequestOptions(consistency=Consistency(level=constants.LEVEL_ALL))
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"kept", value=b"yes", options=everywhere))
            for number in range(3):  # Write one key through several coordinators, so that replaying the commit log would need the resolver to merge the versions.
                with self.cluster.store(number) as other:
                    other.put(PutRequest(table="auctions", key=b"lot-7", value=b"%04d" % number, options=everywhere))
        self.ok("table", "drop", "auctions", "--yes")
        self.cluster.wait_no_table("auctions")
        for number in range(3):
            self.cluster.kill(number)
            self.restart_as_is(number, plugin_directory())
        self.assertEqual([self.version(number) for number in range(3)], [None] * 3)
        with self.cluster.store(2) as store:
            self.assertEqual([one.value for one in store.get(GetRequest(table="default", key=b"kept", options=everywhere)).values], [b"yes"])

    def restart_as_is(self, number, folder):
        self.cluster.daemons[number].environment["ASHLAR_PLUGINS_DIRECTORY"] = folder
        self.cluster.restart(number)
        self.cluster.wait_settled()

    def test_a_node_whose_plugin_has_another_data_format_is_reported_as_rejected_not_as_down(self):
        first, other = self.folder("one-format"), self.folder("another-format", format="(name), 2}")
        self.roll(first)
        cli = Cli(self.cluster.daemons[0])
        self.ok("table", "create", "offers", "--resolver", "greatest")
        self.cluster.wait_table("offers")
        self.restart(2, other)
        said = "n3 is running but was rejected: the format of conflict_resolver greatest is 1 on this node and 2 on the other"
        wait_until("status to say how n3 differs", lambda: said.encode() in cli("status").stdout)
        status = cli("status").stdout.decode()
        self.assertNotIn("is down", status)
        self.assertNotIn("--dead", status)
        refused = cli("cluster", "plan", "--dead", "n3")
        self.assertIn(b"n3 is running with incompatible plugins", refused.stderr)
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea", options=TWO))

        self.restart(2, first)
        self.cluster.wait_settled()
        self.assertNotIn(b"was rejected", cli("status").stdout)
        self.ok("table", "drop", "offers", "--yes")
        self.cluster.wait_no_table("offers")
        self.roll(plugin_directory())


if __name__ == "__main__":
    unittest.main()
