"""`ashlar table rename` with real nodes, running applications, metrics and backups."""

import os
import sys
import threading
import urllib.request

import manual
from cases_backup import PLUGINS
from cases_manual_operations import WithWorkspace, release_only
from cluster import WholeCluster
from harness import ROOT, Cli, wait_until

sys.path.insert(0, os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402


class Renames(WholeCluster):
    def ok(self, *words, code=0, node=0):
        done = Cli(self.cluster.daemons[node])(*words, **PLUGINS)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return (done.stdout + done.stderr).decode()

    def create(self, table, *options):
        self.ok("table", "create", table, *options)
        self.cluster.wait_table(table)

    def test_a_running_application_keeps_working_when_a_rename_replaces_its_table_with_one_of_another_resolver(self):
        self.create("carts")
        store = ashlar.connect([daemon.endpoint for daemon in self.cluster.daemons], timeout=30)
        self.addCleanup(store.close)
        carts, stop, reads = store.table("carts"), threading.Event(), []
        carts.put("ann/tea", b"0")

        def read():
            while not stop.wait(0.002):
                try:
                    reads.append(carts.get("ann/tea").exists)
                except ashlar.AshlarError as error:
                    reads.append(error)
        reader = threading.Thread(target=read)
        reader.start()
        self.addCleanup(reader.join)
        self.addCleanup(stop.set)

        steps = ("serial", "--group-by", "/"), ("last_write_wins",), ("dotted_version_vector",)
        for number, (resolver, *options) in enumerate(steps):
            self.create("next", "--resolver", resolver, *options)
            self.ok("put", "-t", "next", "ann/tea", resolver)
            stale = carts.get("ann/tea")
            self.assertIn("confirmed by all 3 nodes", self.ok("table", "rename", "next", "carts", "--move-existing-to", "old-%d" % number))
            with self.assertRaisesRegex(ashlar.Rejected, "belongs to a different table|requires a serial|not a serial"):
                carts.save(stale)
            carts.put("bob/cup", b"new")
            self.assertEqual(carts.update("ann/tea", lambda value: value + b"!").value, resolver.encode() + b"!")
            for node in range(3):
                self.assertEqual(self.ok("get", "-t", "carts", "ann/tea", node=node), resolver + "!")
            if resolver == "serial":
                self.assertEqual(carts.increment("ann/count"), 1)
        self.assertEqual(set(reads), {True})
        self.assertEqual(self.ok("get", "-t", "old-0", "ann/tea"), "0")

    def test_a_node_that_was_down_during_a_rename_gets_the_new_name_and_its_hints(self):
        self.create("before")
        self.cluster.kill(2)
        self.ok("put", "-t", "before", "key", "value")
        self.assertIn("n3 has not confirmed", self.ok("table", "rename", "before", "after"))
        self.assertIn("an earlier attempt may have renamed it", self.ok("table", "rename", "before", "after", code=5))
        self.cluster.heal().wait_table("after")
        self.assertEqual(self.ok("get", "-t", "after", "key", "--level", "all", node=2), "value")

    def test_metrics_and_the_console_use_the_new_name_and_a_backup_keeps_the_old_one(self):
        self.create("first")
        self.ok("put", "-t", "first", "key", "value", "--level", "all")
        backups = self.workspace.file("backups")
        wait_until("a backup", lambda: Cli(self.cluster.daemons[0])("backup", "create", "--to", backups).returncode == 0)
        _, renamed = Cli(self.cluster.daemons[0]).json("table", "rename", "first", "second")
        self.assertEqual((renamed["name"], renamed["members"]), ("second", 3))
        for path in "/metrics", "/api/v1/tables":
            def page():
                with urllib.request.urlopen("http://127.0.0.1:%d%s" % (self.cluster.daemons[1].http_port, path)) as answer:
                    return answer.read().decode()
            wait_until("the new name in " + path, lambda: '"second"' in page() and '"first"' not in page())
        self.ok("delete", "-t", "second", "key")
        self.ok("backup", "restore", "--from", backups, "-t", "first", "--into", "second", "--overwrite")
        self.assertEqual(self.ok("get", "-t", "second", "key"), "value")


class DefaultTable(WithWorkspace):
    def test_the_default_table_can_be_replaced_by_one_with_the_configured_resolver(self):
        daemon = self.workspace.daemon().start()
        cli = Cli(daemon)
        self.assertIn(b"commands that name no table will fail", cli("table", "rename", "default", "old").stderr)
        self.assertIn(b"engine setting was ignored", cli("table", "create", "new", "--resolver", "last_write_wins", "--engine", "memory").stderr)
        self.assertEqual(cli("table", "rename", "new", "default").returncode, 0)
        daemon.kill()
        daemon.start("--set", "conflict_resolver.use=last_write_wins")
        self.assertEqual(Cli(daemon)("put", "key", "value").returncode, 0)


class Siblings(WithWorkspace):
    def test_importing_siblings_into_a_table_without_siblings_keeps_only_the_last_sibling(self):
        cli = Cli(self.workspace.daemon().start())
        exported = self.workspace.file("siblings.jsonl", '{"key":"k","siblings":[{"value":"a"},{"value":"b"},{"value":"c"}]}\n')
        for resolver in "serial", "last_write_wins":
            self.assertEqual(cli("table", "create", resolver, "--resolver", resolver).returncode, 0)
            for _ in range(2):
                done = cli("import", exported, "-t", resolver)
                self.assertEqual(done.returncode, 0, done.stdout)
                self.assertEqual(cli("get", "-t", resolver, "k").stdout, b"c")


@release_only
class Manual(WithWorkspace):
    def test_the_documented_steps_for_changing_a_resolver_work(self):
        with manual.Playground(self.workspace) as terminal:
            self.assertEqual(terminal.follow(manual.page("docs/migration.md")), 9)
