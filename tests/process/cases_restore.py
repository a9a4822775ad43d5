"""A restore only adds missing keys. Whatever applications write before, during or after it is newer than the backup, and is kept."""

import json
import os
import shutil
import signal
import subprocess
import threading
import unittest

from cases_backup import PLUGINS, command_for
from cases_disk import fill_up
from client import *  # noqa: F403
from cluster import Cluster
from harness import ASHLAR, ASHLARD, UNHURRIED, Cli, Workspace, wait_until
from load import Load, value_of
from places import small_disk
from traffic import make_sure

TABLES = {"carts": "dotted_version_vector", "clocks": "vector_clock", "latest": "last_write_wins", "sums": "crdt"}
KEYS = 4000
LAST = "Every key was read back"


def key_of(i):
    return b"key-%d" % i


class Restores(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def ok(self, cli, *words, code=0, **environment):
        done = cli(*words, **{**PLUGINS, **environment})
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done

    def values(self, store, table, keys):
        out = {}
        for at in range(0, len(keys), 500):
            for item in store.multi_get(MultiGetRequest(table=table, keys=keys[at:at + 500])).items:
                self.assertEqual(item.status, constants.STATUS_OK, item.detail)
                out[item.key] = sorted(version.value for version in item.values)
        return out

    def fill(self, cli, port, keys=KEYS):
        for table, resolver in TABLES.items():
            self.ok(cli, "table", "create", table, "--resolver", resolver)
        with Store(port) as store:
            for table in TABLES:
                wait_until("the table", lambda table=table: self.served(store, table))
                for at in range(0, keys, 500):
                    answer = store.multi_put(MultiPutRequest(table=table, items=[
                        PutItem(key=key_of(i), value=b"old %d" % i) for i in range(at, min(at + 500, keys))]))
                    self.assertEqual({item.status for item in answer.items}, {constants.STATUS_OK})
            for value in (b"left", b"right"):
                store.put(PutRequest(table="carts", key=b"siblings", value=value))
        self.ok(cli, "update", "-t", "sums", "hits", "--increment", "42")

    @staticmethod
    def served(store, table):
        try:
            store.get(GetRequest(table=table, key=b"-"))
            return True
        except StoreError:
            return False


class WhileApplicationsWrite(Restores):
    def test_later_writes_and_removals_are_kept_in_every_kind_of_table(self):
        place = self.workspace.file("backups")
        first = Cluster(self.workspace, 3, "shop", **UNHURRIED).start()
        cli = command_for(first)
        self.fill(cli, first.daemons[0].client_port)
        self.ok(cli, "backup", "create", "--to", place)
        for daemon in first.daemons:
            daemon.kill()
            shutil.rmtree(daemon.data)
        first.start()
        for table, resolver in TABLES.items():
            self.ok(cli, "table", "create", table, "--resolver", resolver)
        first.wait_table("sums")

        # Each key has one writer, which writes or removes it once, concurrently with the restore.
        later = {table: {} for table in TABLES}

        def write(table, port, stop):
            with Store(port) as store:
                for i in range(1, KEYS, 2):
                    if stop.is_set():
                        return
                    if i % 3 == 0:
                        make_sure(store.remove, RemoveRequest(table=table, key=key_of(i)))
                        later[table][key_of(i)] = []
                    else:
                        make_sure(store.put, PutRequest(table=table, key=key_of(i), value=b"new %d" % i, overwrite=True))
                        later[table][key_of(i)] = [b"new %d" % i]

        stop = threading.Event()
        writers = [threading.Thread(target=write, args=(table, first.daemons[number % 3].client_port, stop))
                   for number, table in enumerate(TABLES)]
        for writer in writers:
            writer.start()
        wait_until("a write to each table", lambda: all(later.values()))
        done = self.ok(cli, "backup", "restore", "--from", place)
        stop.set()
        for writer in writers:
            writer.join()
        self.assertIn(LAST, done.stdout.decode().splitlines()[-1])
        keys = [key_of(i) for i in range(KEYS)]
        with first.store(1) as store:
            for table in TABLES:
                found = self.values(store, table, keys)
                wrong = {key: values for key, values in found.items()
                         if values != later[table].get(key, [b"old " + key[4:]])}
                self.assertEqual(dict(list(wrong.items())[:5]), {}, "%d keys of %s" % (len(wrong), table))
            self.assertEqual(self.values(store, "carts", [b"siblings"]), {b"siblings": [b"left", b"right"]})
            self.assertEqual(self.values(store, "sums", [b"hits"]), {b"hits": [b"42"]})

    def test_the_restore_drill_of_the_manual_works_under_load(self):
        place = self.workspace.file("backups")
        cluster = Cluster(self.workspace, 3, "shop", storage_engine__lsm__memtable_bytes="64 KiB", **UNHURRIED).start()
        cli = command_for(cluster)
        before = Load(cluster.daemons[0].client_port)
        wait_until("some acknowledged writes of each key", lambda: before.count > 1000 and len(before.acknowledged) == 8 * 50)
        with before.lock:
            acknowledged = dict(before.acknowledged)
        self.ok(cli, "backup", "create", "--to", place)
        before.join()
        for daemon in cluster.daemons:
            daemon.kill()
            shutil.rmtree(daemon.data)
        cluster.start()
        after = Load(cluster.daemons[1].client_port, writers=4, keys_each=50, start=100_000)
        wait_until("writes before the restore", lambda: after.count > 20)
        done = self.ok(cli, "backup", "restore", "--from", place)
        self.assertIn(LAST, done.stdout.decode().splitlines()[-1])
        after.join()
        self.assertEqual(after.refusals, [])
        after.check(self, cluster.daemons[2].client_port)
        with cluster.store(0) as store:
            untouched = [key for key in acknowledged if key not in after.attempted]
            self.assertGreater(len(untouched), 50)
            for key, values in self.values(store, "default", untouched).items():
                allowed = [value_of(key, one) for one in range(acknowledged[key], before.attempted[key] + 1, 50)]
                self.assertIn((values or [None])[0], allowed, key)


class OnOneNode(Restores):
    def setUp(self):
        super().setUp()
        self.place = self.workspace.file("backups")
        old = self.workspace.daemon("old").start()
        self.fill(Cli(old), old.client_port, 3000)
        self.ok(Cli(old), "backup", "create", "--to", self.place)
        self.old = old
        self.new = self.workspace.daemon("new").start()
        self.cli = Cli(self.new)

    def restore(self, *words, code=0, **environment):
        return self.ok(self.cli, "backup", "restore", "--from", self.place, *words, code=code, **environment)

    def test_keys_that_are_not_restored_are_counted_and_listed(self):
        for table, resolver in TABLES.items():
            self.ok(self.cli, "table", "create", table, "--resolver", resolver)
            self.ok(self.cli, "put", "-t", table, "key-1", "new")
            self.ok(self.cli, "delete", "-t", table, "key-2", code=5)  # The key does not exist in the new cluster.
        changes = self.workspace.file("changes")
        dry = json.loads(self.restore("-t", "carts", "--dry-run", "--changes", changes, "--json").stdout)["tables"][0]
        self.assertEqual((dry["kept"], dry["removed"], dry["stored"]), (1, 1, 0))
        with open(changes) as lines:
            self.assertEqual(sorted(lines.read().splitlines()), ["kept carts key-1", "removed carts key-2"])
        done = self.restore().stdout.decode()
        self.assertRegex(done.splitlines()[0], r"backup \d+-\d+-[0-9a-f]{8} of cluster \S+, 1 node")
        self.assertRegex(done, r"table carts: 2,999 keys stored\n  1 kept a different value\n  1 had been removed in this cluster")
        self.assertRegex(done.splitlines()[-1], r"except for 8 that other clients wrote or removed later")
        with Store(self.new.client_port) as store:
            for table in TABLES:
                self.assertEqual(self.values(store, table, [b"key-1", b"key-2", b"key-3"]),
                                 {b"key-1": [b"new"], b"key-2": [], b"key-3": [b"old 3"]}, table)
                read = store.get(GetRequest(table=table, key=b"key-3"))
                with Store(self.old.client_port) as then:
                    self.assertEqual(read.values[0].written_us, then.get(GetRequest(table=table, key=b"key-3")).values[0].written_us)
        again = self.restore()
        self.assertIn(b"table carts: 0 keys stored\n  2,999 already had the backup's value", again.stdout)
        over = self.restore("-t", "latest", "--overwrite")
        self.assertIn(b"1 replaced a different value, 1 removed keys were restored", over.stdout)
        self.assertEqual(self.ok(self.cli, "get", "-t", "latest", "key-2").stdout.strip(), b"old 2")

    def test_a_table_in_use_since_the_backup_is_restored_only_with_keep_existing_or_overwrite(self):
        cli = Cli(self.old)
        self.ok(cli, "delete", "-t", "carts", "key-5")
        refused = self.ok(cli, "backup", "restore", "--from", self.place, "-t", "carts", code=1)
        self.assertRegex(refused.stderr, rb"nothing was changed: carts already has entries.*--keep-existing.*--overwrite")
        kept = self.ok(cli, "backup", "restore", "--from", self.place, "-t", "carts", "--keep-existing")
        self.assertRegex(kept.stdout, rb"1 had been removed in this cluster and were not restored")

    def in_the_middle(self, act, *words):
        """Runs a restore that stalls midway until act(process) returns. Returns the exit code and the output."""
        go_on, reader = self.workspace.file("go-on"), self.workspace.file("reader")
        with open(reader, "w") as script:
            script.write('#!/bin/sh\n%s "$@" | { head -c 60000; until [ -e %s ]; do sleep 0.05; done; cat; }\n' % (ASHLARD, go_on))
        os.chmod(reader, 0o755)
        with subprocess.Popen([ASHLAR, "backup", "restore", "--from", self.place, *words, "--ashlard", reader],
                              env={**self.cli.environment, **PLUGINS}, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            def begun():
                done = self.cli("scan", "-t", words[-1], "--limit", "1")
                return done.returncode == 0 and done.stdout
            wait_until("the first entries", begun)
            act(process)
            open(go_on, "w").close()
            said = b"".join(process.communicate())
        os.remove(go_on)
        return process.returncode, said

    def interrupted(self, *words, then=signal.SIGTERM):
        self.assertIn(self.in_the_middle(lambda process: process.send_signal(then), *words)[0], (143, -9))

    def test_a_restore_that_fills_the_disk_resumes_once_there_is_space(self):
        disk = small_disk(self, self.workspace.file("disk"), 64 << 10)
        node = self.workspace.daemon("small", storage_engine__lsm__disk_reserve_bytes="8 MiB")
        self.addCleanup(node.kill)
        node.settings["node.data_directory"] = disk + "/data"
        self.cli = Cli(node.start())

        def fullness():
            with Operator(node.admin_port) as operator:
                return next(fact.text for fact in operator.status(admin.StatusRequest()).engine if fact.name == "disk_fullness")

        def is_full():
            fill_up(disk, 1 << 20)
            return fullness() == "2"

        code, said = self.in_the_middle(lambda _: wait_until("the node to see it", is_full), "-t", "carts")
        self.assertEqual(code, 1, said)
        self.assertRegex(said, rb"table carts: incomplete, [0-9,]+ keys stored so far")
        self.assertRegex(said, rb"(?s)the disk has [0-9]+ bytes free.*free some.*Run the same command again")
        self.assertNotIn(LAST.encode(), said)
        os.remove(disk + "/others")
        wait_until("the node to see it", lambda: fullness() != "2")
        again = self.restore("-t", "carts")
        self.assertRegex(again.stderr, rb"resuming after [0-9,]+ keys")
        self.assertIn(LAST.encode(), again.stdout)
        with Store(node.client_port) as store:
            found = self.values(store, "carts", [key_of(i) for i in range(3000)])
        self.assertEqual([i for i in range(3000) if found[key_of(i)] != [b"old %d" % i]], [])

    def test_a_resumed_restore_keeps_the_writes_made_between_the_two_runs(self):
        for then in (signal.SIGTERM, signal.SIGKILL):
            table = "carts" if then == signal.SIGTERM else "clocks"
            self.interrupted("-t", table, then=then)
            self.restore("-t", "latest", "--into", "latest-" + table)
            with Store(self.new.client_port) as store:
                for i in range(0, 3000, 7):
                    store.put(PutRequest(table=table, key=key_of(i), value=b"between", overwrite=True))
                for i in range(1, 3000, 7):
                    store.remove(RemoveRequest(table=table, key=key_of(i)))
            again = self.restore("-t", table)
            self.assertRegex(again.stderr, rb"resuming after [0-9,]+ keys")
            with Store(self.new.client_port) as store:
                found = self.values(store, table, [key_of(i) for i in range(3000)])
            expected = {0: lambda i: [b"between"], 1: lambda i: []}
            for i in range(3000):
                self.assertEqual(found[key_of(i)], expected.get(i % 7, lambda i: [b"old %d" % i])(i), (table, i))
        self.assertEqual([name for name in os.listdir(self.place) if name.endswith(".restore")], [])

    def test_a_restore_from_a_read_only_directory_can_be_resumed(self):
        home = self.workspace.file("home")
        os.mkdir(home)
        if os.geteuid() == 0:
            if subprocess.run(["mount", "--bind", self.place, self.place], capture_output=True).returncode != 0:
                raise unittest.SkipTest("mounting is not allowed here")
            self.addCleanup(subprocess.run, ["umount", self.place], check=True)
            subprocess.run(["mount", "-o", "remount,bind,ro", self.place], check=True)
        else:
            os.chmod(self.place, 0o500)
        self.cli.environment.update(HOME=home)
        self.cli.environment.pop("XDG_STATE_HOME", None)
        self.interrupted("-t", "carts")
        self.assertRegex(self.restore("-t", "carts").stderr, rb"resuming after [0-9,]+ keys")


del Restores
