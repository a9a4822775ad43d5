"""Clusters with the same name can share a backup location, and retention never deletes a complete backup in favour of a partial one."""

import json
import os
import shutil
import subprocess
import time
import unittest

from cases_backup import PLUGINS, command_for
from client import *  # noqa: F403
from cluster import Cluster
from harness import ASHLAR, ASHLARD, UNHURRIED, Cli, Workspace, wait_until
from places import as_on_a_share, small_disk


class Shared(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.place = self.workspace.file("share")

    def ok(self, cli, *words, code=0, **environment):
        done = cli(*words, **{**PLUGINS, **environment})
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done

    def json(self, cli, *words, code=0, **environment):
        return json.loads(self.ok(cli, *words, "--json", code=code, **environment).stdout)

    def back_up(self, cli, *words):
        time.sleep(1.1)  # Backup names have a resolution of one second.
        return self.json(cli, "backup", "create", "--to", self.place, *words)["backup"]

    def listed(self, cli):
        return {one["backup"]: one for one in self.json(cli, "backup", "list", "--from", self.place)["backups"]}


class TwoClusters(Shared):
    def setUp(self):
        super().setUp()
        self.daemons = {name: self.workspace.daemon(name).start() for name in ("orders", "wiki")}
        self.orders, self.wiki = (Cli(daemon) for daemon in self.daemons.values())
        self.ok(self.orders, "put", "invoice", "of the orders")
        self.ok(self.wiki, "put", "page", "of the wiki")

    def lose_disk(self, name):
        daemon = self.daemons[name]
        daemon.kill()
        shutil.rmtree(daemon.data)
        return Cli(daemon.start())

    def test_each_cluster_prunes_and_finds_only_its_own_backups(self):
        mine, others = [self.back_up(self.orders)], [self.back_up(self.wiki)]
        mine.append(self.back_up(self.orders))
        others.append(self.back_up(self.wiki))
        pruned = self.json(self.wiki, "backup", "prune", "--from", self.place, "--keep-last", "1")
        self.assertEqual((pruned["kept"], pruned["deleted"], pruned["of_others"]), (others[1:], others[:1], 2))
        said = self.ok(self.wiki, "backup", "prune", "--from", self.place, "--keep-last", "1", "--cluster", "ashlar").stdout
        self.assertIn(b"2 backups of other clusters were not touched", said)
        listed = self.listed(self.orders)
        self.assertEqual({name: one["of_this_cluster"] for name, one in listed.items()}, {mine[0]: True, mine[1]: True, others[1]: False})
        self.assertEqual(listed[mine[0]]["cluster_id"], self.json(self.orders, "status")["cluster_id"])
        self.assertEqual(self.json(self.orders, "backup", "verify", "--from", self.place)["backup"], mine[1])
        self.assertEqual(self.ok(self.orders, "backup", "get", "invoice", "--from", self.place).stdout, b"of the orders")
        self.ok(self.orders, "backup", "get", "page", "--from", self.place, code=5)
        self.assertEqual(self.ok(self.orders, "backup", "get", "page", others[1], "--from", self.place).stdout, b"of the wiki")
        # If the CLI cannot reach a cluster, it cannot tell whose backups to prune, and must refuse.
        nobody = Cli(endpoints="127.0.0.1:1", admin="127.0.0.1:1")
        refused = self.ok(nobody, "backup", "prune", "--from", self.place, "--keep-last", "1", code=2)
        self.assertRegex(refused.stderr, rb"nothing was deleted: .* contains backups of .* on wiki.* on orders.*--cluster")
        self.assertEqual(set(self.listed(nobody)), set(listed))
        self.ok(nobody, "backup", "prune", "--from", self.place, "--keep-last", "1", "--cluster", listed[mine[0]]["cluster_id"])
        self.assertEqual(set(self.listed(nobody)), {mine[1], others[1]})

    def test_a_recreated_cluster_restores_the_backup_that_was_taken_on_its_machines(self):
        mine = self.back_up(self.orders)
        others = self.back_up(self.wiki)
        old = self.json(self.orders, "status")["cluster_id"]
        orders = self.lose_disk("orders")
        self.assertNotEqual(self.json(orders, "status")["cluster_id"], old)
        done = self.ok(orders, "backup", "restore", "--from", self.place)
        self.assertRegex(done.stdout.decode().splitlines()[0], "backup %s of cluster ashlar, 1 node, taken from another cluster .%s" % (mine, old))
        self.assertEqual(self.ok(orders, "get", "invoice").stdout, b"of the orders")
        self.ok(orders, "get", "page", code=5)
        # A cluster on different machines matches neither backup, so the user must choose one.
        third = Cli(self.workspace.daemon("third").start())
        asked = self.ok(third, "backup", "restore", "--from", self.place, code=2)
        self.assertRegex(asked.stderr, rb"specify which backup to use: .*" + old.encode() + rb" \(ashlar on orders\).*--cluster")
        self.ok(third, "backup", "restore", "--from", self.place, "--cluster", old)
        self.assertEqual(self.ok(third, "get", "invoice").stdout, b"of the orders")
        self.ok(third, "backup", "restore", others, "--from", self.place)
        self.assertEqual(self.ok(third, "get", "page").stdout, b"of the wiki")

    def test_a_cluster_with_data_restores_another_clusters_backup_only_if_the_user_names_that_backup(self):
        mine = self.back_up(self.orders)
        refused = self.ok(self.wiki, "backup", "restore", "--from", self.place, code=1)
        self.assertRegex(refused.stderr, rb"nothing was changed: backup .* was taken from another cluster.*default already has entries here")
        self.ok(self.wiki, "get", "invoice", code=5)
        self.ok(self.wiki, "backup", "restore", mine, "--from", self.place)
        self.assertEqual(self.ok(self.wiki, "get", "invoice").stdout, b"of the orders")

    def test_interrupted_restores_into_two_clusters_both_resume(self):
        with Store(self.daemons["orders"].client_port) as store:
            for i in range(300):
                store.put(PutRequest(table="default", key=b"%d" % i, value=os.urandom(3000)))
        mine = self.back_up(self.orders)
        refusing = self.workspace.file("reader")
        with open(refusing, "w", encoding="utf-8") as script:
            script.write('#!/bin/sh\n%s "$@" | { head -c 500000; exit 1; }\n' % ASHLARD)
        os.chmod(refusing, 0o755)
        both = [Cli(self.workspace.daemon(name).start()) for name in ("third", "fourth")]
        for cli in both:
            self.ok(cli, "backup", "restore", mine, "--from", self.place, "--ashlard", refusing, code=1)
        for cli in both:
            self.assertIn(b"resuming after", self.ok(cli, "backup", "restore", mine, "--from", self.place).stderr)
            self.assertEqual(len(self.ok(cli, "scan", "--keys-only", "--limit", "1000").stdout.splitlines()), 301)

    def test_two_clusters_can_back_up_at_the_same_time(self):
        for _ in range(3):
            running = [subprocess.Popen([ASHLAR, "backup", "create", "--to", self.place, "--json"], env=cli.environment, stdout=subprocess.PIPE)
                       for cli in (self.orders, self.wiki)]
            made = {json.loads(process.communicate()[0])["backup"] for process in running}
            self.assertEqual(len(made), 2)
            self.assertLessEqual(made, set(self.listed(self.orders)))
        for cli in (self.orders, self.wiki):
            self.assertEqual(self.json(cli, "backup", "verify", "--from", self.place)["bad"], [])
        self.assertEqual([name for name in os.listdir(self.place) if name.endswith(".unfinished")], [])

    def test_prune_applies_to_the_cluster_at_the_given_admin_port(self):
        """A node on the default client port belongs to another cluster, and must not be mistaken for the cluster to prune."""
        mine = [self.back_up(self.orders), self.back_up(self.orders)]
        self.workspace.daemon("here", listen__clients="127.0.0.1:7311").start()
        self.orders.environment.pop("ASHLAR_ENDPOINTS")
        pruned = self.json(self.orders, "backup", "prune", "--from", self.place, "--keep-last", "1")
        self.assertEqual((pruned["kept"], pruned["deleted"]), (mine[1:], mine[:1]))

    def test_a_backup_is_refused_if_the_admin_endpoints_belong_to_different_clusters(self):
        both = Cli(endpoints=self.daemons["orders"].endpoint, admin=",".join(daemon.admin_endpoint for daemon in self.daemons.values()))
        refused = self.ok(both, "backup", "create", "--to", self.place, code=2)
        self.assertRegex(refused.stderr, rb"--admin lists nodes of two different clusters, ashlar \([0-9a-f]{16}\) and ashlar \([0-9a-f]{16}\)")


class IncompleteBackups(Shared):
    def test_retention_keeps_a_complete_backup_that_is_older_than_partial_ones(self):
        cluster = Cluster(self.workspace, 3, "shop", **UNHURRIED).start()
        cli = command_for(cluster)
        self.ok(cli, "table", "create", "single", "--replicas", "1")
        cluster.wait_table("single")
        with cluster.store(0) as store:
            for i in range(90):
                wait_until("a write", lambda i=i: self.written(store, b"k%d" % i))
        whole = self.back_up(cli)
        cluster.kill(2)
        left = command_for(cluster)
        self.ok(left, "backup", "create", "--to", self.place, code=1)
        noted = wait_until("the time of a backup", lambda: cluster.counter(0, "last_backup_s"))
        lacking = [self.back_up(left, "--allow-missing") for _ in range(3)]
        self.assertEqual(cluster.counter(0, "last_backup_s"), noted, "the alert on old backups would not fire")
        pruned = self.json(left, "backup", "prune", "--from", self.place, "--keep-last", "2")
        self.assertEqual((pruned["kept"], pruned["deleted"]), ([whole, *lacking[1:]], lacking[:1]))
        self.assertEqual(self.listed(left)[lacking[1]]["tables_incomplete"], ["single"])

        target = Cli(self.workspace.daemon("target").start())
        asked = self.ok(target, "backup", "restore", "--from", self.place, code=2)
        self.assertRegex(asked.stderr.decode(),
                         r"(?s)specify which backup.*%s .*may lack writes to single.*%s .*newest complete backup" % (lacking[2], whole))
        done = self.ok(target, "backup", "restore", "--from", self.place, "-t", "default")
        self.assertRegex(done.stdout.splitlines()[0], rb"backup " + lacking[2].encode(), "it lacks nothing of this table")
        self.ok(target, "backup", "restore", whole, "--from", self.place)
        self.assertEqual(len(self.ok(target, "scan", "-t", "single", "--keys-only").stdout.splitlines()), 90)
        # Restoring a partial backup warns at the start and at the end, and fails so that a script notices too.
        words = ["backup", "restore", lacking[2], "--from", self.place, "-t", "single", "--into"]
        done = self.ok(target, *words, "rest", code=1)
        self.assertRegex(done.stderr, rb"(?s)may lack writes to single: n3 was missing from the backup.*"
                                      rb"writes may be missing from single: n3 was missing")
        self.assertNotIn(b"Every key", done.stdout)
        self.ok(target, *words, "again", "--allow-missing")

    @staticmethod
    def written(store, key):
        try:
            return store.put(PutRequest(table="single", key=key, value=b"v", overwrite=True))
        except StoreError as refusal:
            if not refusal.retry_safe:
                raise
            return None

    def test_prune_deletes_a_backup_that_a_full_disk_left_unfinished(self):
        daemon = self.workspace.daemon(storage_engine__lsm__memtable_bytes="64 KiB", **UNHURRIED).start()
        cli = Cli(daemon)
        self.ok(cli, "put", "k", "v")
        self.place = small_disk(self, self.workspace.file("disk"), 600)
        share = as_on_a_share(self.workspace)  # A network share does not report its free space, so the backup is not refused in advance.
        first = self.back_up(cli)
        with Store(daemon.client_port) as store:
            for i in range(300):
                wait_until("a write", lambda i=i: self.large(store, b"k%d" % i))
        refused = self.ok(cli, "backup", "create", "--to", self.place, code=1, **share)
        self.assertIn(b"No space left on device", refused.stderr)
        broken = next(name for name in os.listdir(self.place) if name.endswith(".unfinished"))
        pruned = self.json(cli, "backup", "prune", "--from", self.place, "--keep-last", "1")
        self.assertEqual((pruned["kept"], pruned["deleted"]), ([first], [broken.split(".")[0]]))
        self.assertEqual(set(self.listed(cli)), {first})
        files = {file["object"] for node in self.manifest(first)["nodes"] for file in node["files"]}
        self.assertEqual(set(os.listdir(self.place)), files | {first + ".backup"})

    def test_prune_deletes_old_backups_with_damaged_manifests(self):
        cli = Cli(self.workspace.daemon().start())
        self.ok(cli, "put", "k", "v")
        made = [self.back_up(cli) for _ in range(3)]
        for name, change in ((made[0], lambda text: text.replace(b'"resolver"', b'"resolved"')), (made[1], lambda text: text[:-40])):
            with open("%s/%s.backup" % (self.place, name), "r+b") as file:
                text = change(file.read())
                file.seek(0)
                file.write(text)
                file.truncate()
        pruned = self.json(cli, "backup", "prune", "--from", self.place, "--keep-last", "1")
        self.assertEqual((pruned["kept"], pruned["deleted"]), (made[2:], made[:2]))
        self.assertEqual(self.json(cli, "backup", "verify", "--from", self.place)["bad"], [])

    @staticmethod
    def large(store, key):
        try:
            return store.put(PutRequest(table="default", key=key, value=os.urandom(3000), overwrite=True))
        except StoreError as refusal:
            if not refusal.retry_safe:
                raise
            return None

    def manifest(self, backup):
        with open("%s/%s.backup" % (self.place, backup), encoding="utf-8") as lines:
            return json.loads(lines.readline())


class SingleKeyReads(Shared):
    def test_a_single_key_can_be_read_from_a_backup(self):
        for engine, partitioner in (("lsm", "equal_partitions"), ("memory", "ordered")):
            daemon = self.workspace.daemon(engine, storage_engine__use=engine, partitioner__use=partitioner, cluster__name=engine).start()
            cli = Cli(daemon)
            self.ok(cli, "table", "create", "carts")
            with Store(daemon.client_port) as store:
                for table in ("default", "carts"):
                    wait_until("the table", lambda table=table: self.served(store, table))
                    store.multi_put(MultiPutRequest(table=table, items=[
                        PutItem(key=b"k%d" % i, value=b"%s %d" % (table.encode(), i)) for i in range(400)]))
                for value in (b"left", b"right"):
                    store.put(PutRequest(table="carts", key=b"ann", value=value))
                store.put(PutRequest(table="carts", key=b"\x00\xff", value=bytes(range(256))))
            self.back_up(cli)
            self.ok(cli, "delete", "-t", "carts", "k7")
            get = ["backup", "get", "--from", self.place]
            out = self.workspace.file("value")
            self.ok(cli, *get, "k7", "-t", "carts", "-o", out)
            self.ok(cli, "put", "-t", "carts", "k7", "--file", out)
            self.assertEqual(self.ok(cli, "get", "-t", "carts", "k7").stdout, b"carts 7")
            self.assertEqual(self.ok(cli, *get, "k7").stdout, b"default 7")
            self.assertEqual(self.ok(cli, *get, "--hex", "00ff", "-t", "carts").stdout.strip(), bytes(range(256)).hex().encode())
            both = self.json(cli, *get, "ann", "-t", "carts")
            self.assertEqual(sorted(one["value"] for one in both["values"]), ["left", "right"])
            several = self.ok(cli, *get, "ann", "-t", "carts", code=6)
            self.assertEqual(several.stdout, b"")
            self.assertRegex(several.stderr, rb"(?s)SIBLING 1.*SIBLING 2.*--sibling N")
            one, other = (self.ok(cli, *get, "ann", "-t", "carts", "--sibling", number).stdout for number in "12")
            self.assertEqual({one, other}, {b"left", b"right"})
            self.assertRegex(self.ok(cli, *get, "nobody", code=5).stderr, rb"is not in table default of backup .*An older backup may contain the key")
            self.assertRegex(self.ok(cli, *get, "k7", "-t", "none", code=5).stderr, rb"has no table none; it contains: ")

    @staticmethod
    def served(store, table):
        try:
            store.get(GetRequest(table=table, key=b"-"))
            return True
        except StoreError:
            return False


del Shared
