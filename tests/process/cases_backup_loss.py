"""Backup, verify and restore never report success while data is missing."""

import ctypes
import json
import os
import re
import shutil
import subprocess
import unittest

from cases_backup import PLUGINS, command_for, manifest
from cases_rights import WithUsers
from client import *  # noqa: F403
from cluster import Cluster
from harness import ASHLAR, ROOT, UNHURRIED, Cli, Workspace, wait_until


def checksum(data):
    digest = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    digest.argtypes, digest.restype = (ctypes.c_char_p, ctypes.c_size_t), ctypes.c_uint64
    return "%016x" % digest(data, len(data))


def rewrite(place, change):
    """Applies `change` to the manifest of the newest backup and recomputes the manifest's checksum."""
    listed = manifest(place)
    change(listed)
    body = (json.dumps(listed, separators=(",", ":")) + "\n").encode()
    with open("%s/%s.backup" % (place, listed["id"]), "wb") as out:
        out.write(body + b'{"checksum":"%s"}\n' % checksum(body).encode())


class Losses(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.place = self.workspace.file("backups")

    def ok(self, cli, *words, code=0):
        done = cli(*words, ASHLAR_BACKUP_DIRECTORY=self.place, **PLUGINS)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return (done.stdout + (b"" if "--json" in words else done.stderr)).decode()

    def json(self, cli, *words, code=0):
        return json.loads(self.ok(cli, *words, "--json", code=code))

    def back_up(self, cli, *words):
        return self.json(cli, "backup", "create", *words)["backup"]

    def fill(self, daemon, count, table="default"):
        with Store(daemon.client_port) as store:
            for at in range(0, count, 500):
                items = [PutItem(key=b"k%d" % i, value=b"v", overwrite=True) for i in range(at, min(at + 500, count))]
                answer = store.multi_put(MultiPutRequest(table=table, items=items))
                self.assertEqual({item.status for item in answer.items}, {constants.STATUS_OK})


class EntryCounts(Losses):
    def test_a_backup_counts_every_entry_exactly_once(self):
        """The node counts its entries in batches, so the test stores more than one batch. One of the entries is a tombstone."""
        for engine in ("lsm", "memory"):
            self.place = self.workspace.file(engine + "-backups")
            daemon = self.workspace.daemon(engine, storage_engine__use=engine, **UNHURRIED).start()
            cli = Cli(daemon)
            self.fill(daemon, 9000)
            self.ok(cli, "delete", "k7")
            self.assertEqual(self.json(cli, "backup", "create")["entries"], 9000)
            self.assertEqual(manifest(self.place)["nodes"][0]["engine"], engine)
            checked = self.json(cli, "backup", "verify")
            self.assertEqual((checked["keys"], checked["counts_checked"]), (8999, True))
            self.assertNotIn("entries", self.json(cli, "backup", "create", "--no-count"))
            self.assertFalse(self.json(cli, "backup", "verify")["counts_checked"])

    def test_entries_missing_from_the_files_fail_verify_and_restore(self):
        daemon = self.workspace.daemon(storage_engine__use="memory").start()
        cli = Cli(daemon)
        self.fill(daemon, 900)
        self.back_up(cli)
        rewrite(self.place, lambda listed: listed["nodes"][0]["files"].pop())
        for words in (["verify"], ["restore", "--into", "copy"], ["restore", "--into", "dry", "--dry-run"]):
            said = self.ok(cli, "backup", *words, code=1)
            self.assertRegex(said, r"the node had 900 entries in table default, but 8\d\d were read")
            self.assertNotIn("Every key", said)

    def test_verify_fails_if_the_reader_process_fails(self):
        cli = Cli(self.workspace.daemon().start())
        self.back_up(cli)
        self.assertIn("the backup was not verified", self.ok(cli, "backup", "verify", "--ashlard", "/bin/false", code=3))

    def test_an_old_backup_whose_manifest_names_the_wrong_storage_engine_can_still_be_read(self):
        daemon = self.workspace.daemon().start()
        cli = Cli(daemon)
        self.fill(daemon, 900)
        self.back_up(cli)

        def as_before(listed):
            listed["nodes"][0]["engine"] = "memory"
            del listed["nodes"][0]["entries"]
        rewrite(self.place, as_before)
        self.assertEqual(self.json(cli, "backup", "verify")["keys"], 900)
        self.assertEqual(self.json(cli, "backup", "restore", "--into", "copy")["tables"][0]["stored"], 900)

        def of_an_unknown_engine(listed):
            for file in listed["nodes"][0]["files"]:
                file["name"] = "unknown-" + file["name"]
        rewrite(self.place, of_an_unknown_engine)
        self.assertIn("recognises the files of the backup", self.ok(cli, "backup", "verify", code=1))


class LaterFormats(Losses):
    def test_data_files_of_a_later_format_are_not_called_damaged(self):
        # Each of these files has its format after a magic number of eight bytes.
        for engine, name in ("lsm", "current"), ("memory", ""):
            with self.subTest(engine):
                self.place = self.workspace.file(engine + "-backups")
                daemon = self.workspace.daemon(engine, storage_engine__use=engine).start()
                cli = Cli(daemon)
                self.fill(daemon, 10)
                self.back_up(cli)

                def raise_format(listed):
                    file = next(one for one in listed["nodes"][0]["files"] if one["name"].startswith(name))
                    with open(os.path.join(self.place, file["object"]), "r+b") as stored:
                        data = bytearray(stored.read())
                        data[8:12] = (990_000).to_bytes(4, "little")
                        stored.seek(0)
                        stored.write(data)
                    file["checksum"] = checksum(bytes(data))
                rewrite(self.place, raise_format)
                checked = self.json(cli, "backup", "verify", code=3)
                self.assertEqual((checked["bad"], checked["damaged_blocks"], checked["blocks_checked"]), ([], [], False))
                said = self.ok(cli, "backup", "restore", "-t", "default", "--into", "copy", code=1)
                self.assertIn("has format 990000", said)
                self.assertNotIn("damaged", said)

    def test_a_manifest_of_a_later_format_is_neither_called_damaged_nor_pruned(self):
        cli = Cli(self.workspace.daemon().start())
        for change in (lambda listed: listed.update(ashlar_backup=2)), (lambda listed: listed["nodes"][0].update(form="later")):
            made = self.back_up(cli)
            rewrite(self.place, change)
            self.assertIn("in a format that", self.ok(cli, "backup", "verify", made, code=1))
        self.back_up(cli)
        self.ok(cli, "backup", "prune", "--keep-last", "1")
        self.assertEqual([one["state"] for one in self.json(cli, "backup", "list")["backups"]], ["later_format", "later_format", "complete"])


class Engines(Losses):
    def test_a_backup_of_nodes_with_different_engines_can_be_verified_and_restored(self):
        cluster = Cluster(self.workspace, 2, "shop", storage_engine__use="memory", **UNHURRIED)
        with open(cluster.daemons[1].config, "r+", encoding="utf-8") as config:
            text = config.read()
            self.assertIn("memory", text)
            config.seek(0)
            config.write(text.replace("memory", "lsm"))
            config.truncate()
        cli = command_for(cluster.start())
        self.ok(cli, "table", "create", "solo", "--replicas", "1")
        cluster.wait_table("solo")
        self.fill(cluster.daemons[0], 900, "solo")
        self.back_up(cli)
        self.assertEqual(sorted(node["engine"] for node in manifest(self.place)["nodes"]), ["lsm", "memory"])
        checked = self.json(cli, "backup", "verify")
        self.assertEqual((checked["keys"], checked["counts_checked"]), (900, True))
        self.assertEqual(self.json(cli, "backup", "restore", "-t", "solo", "--into", "again")["tables"][0]["stored"], 900)


class BackupSelection(Losses):
    def test_a_backup_taken_after_all_disks_were_lost_does_not_replace_the_last_good_backup(self):
        daemon = self.workspace.daemon().start()
        self.fill(daemon, 5)
        good = self.back_up(Cli(daemon))
        daemon.kill()
        shutil.rmtree(daemon.data)
        cli = Cli(daemon.start())
        self.ok(cli, "put", "written after the loss", "v")
        nightly = self.back_up(cli)
        self.assertEqual(self.json(cli, "backup", "prune", "--keep-last", "1")["deleted"], [])
        for words in ([], ["--dry-run"], ["--keep-existing"], ["--cluster", "ashlar"]):
            self.assertRegex(self.ok(cli, "backup", "restore", *words, code=2),
                             r"(?s)specify which backup.*%s .* 1 entries.*%s .* 5 entries" % (nightly, good))
        self.assertIn(good, self.ok(cli, "backup", "get", "k3", code=5))
        self.ok(cli, "backup", "restore", good[:len("20260131-235959")])
        self.assertEqual(self.ok(cli, "get", "k3"), "v")

    def test_empty_backups_after_a_memory_node_restarts_do_not_replace_the_last_good_backup(self):
        daemon = self.workspace.daemon(storage_engine__use="memory").start()
        self.fill(daemon, 5)
        good = self.back_up(Cli(daemon))
        daemon.kill()
        cli = Cli(daemon.start())
        empty = [self.back_up(cli) for _ in range(2)]
        pruned = self.json(cli, "backup", "prune", "--keep-last", "1")
        self.assertEqual((pruned["kept"], pruned["deleted"]), ([good, empty[1]], empty[:1]))
        self.assertIn(good, self.ok(cli, "backup", "restore", code=2))

    def test_two_clusters_can_back_up_to_one_object_store_in_the_same_second(self):
        os.mkdir(self.place)
        arrived = self.workspace.file("arrived")
        os.mkdir(arrived)
        at = '"%s/$ASHLAR_BACKUP_FILE"' % self.place
        # The upload commands wait for each other, so that both backups choose their names before either stores a file.
        meet = "touch %s/$WHO; until [ $(ls %s | wc -l) = 2 ]; do sleep 0.02; done; " % (arrived, arrived)
        commands = {"ASHLAR_BACKUP_TO_COMMAND": meet + "cat > " + at, "ASHLAR_BACKUP_FROM_COMMAND": "cat " + at,
                    "ASHLAR_BACKUP_LIST_COMMAND": "ls " + self.place, "ASHLAR_BACKUP_DELETE_COMMAND": "rm " + at}
        clis = {name: Cli(self.workspace.daemon(name).start()) for name in ("orders", "wiki")}
        for name, cli in clis.items():
            self.ok(cli, "put", "owner", name)
        running = [subprocess.Popen([ASHLAR, "backup", "create"], env={**cli.environment, **commands, "WHO": name}, stdout=subprocess.DEVNULL)
                   for name, cli in clis.items()]
        self.assertEqual([process.wait() for process in running], [0, 0])
        for name, cli in clis.items():
            self.assertTrue(self.ok(cli, "backup", "get", "owner").startswith(name))

    def test_the_nightly_backup_unit_sets_no_time_limit_for_pruning(self):
        with open(os.path.join(ROOT, "packaging/systemd/ashlar-backup.service"), encoding="utf-8") as unit:
            self.assertIn("TimeoutStopSec=infinity", unit.read().splitlines())


class TwoBackups(Losses):
    TABLES = {"carts": "dotted_version_vector", "clocks": "vector_clock", "latest": "last_write_wins", "sums": "crdt", "seats": "serial"}

    def setUp(self):
        super().setUp()
        daemon = self.workspace.daemon("old").start()
        old = Cli(daemon)
        for table, resolver in self.TABLES.items():
            self.ok(old, "table", "create", table, "--resolver", resolver)
        self.backups = []
        for day, hits in (("yesterday", "5"), ("today", "4")):
            for table in self.TABLES:
                self.ok(old, "put", "-t", table, "changed", day)
            self.ok(old, "put", "-t", "carts", "rewritten", day)
            self.ok(old, "update", "-t", "sums", "hits", "--increment", hits)
            self.ok(old, "update", "-t", "sums", "days", "--add", day)
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="carts", key=b"siblings", value=day.encode()))
            self.backups.append(self.back_up(old))
        self.daemon = self.workspace.daemon("new").start()
        self.cli = Cli(self.daemon)

    def values(self, table, key):
        with Store(self.daemon.client_port) as store:
            return sorted(version.value.decode() for version in store.get(GetRequest(table=table, key=key.encode())).values)

    def assert_today(self, tables):
        self.assertEqual({table: self.values(table, "changed") for table in tables}, {table: ["today"] for table in tables})
        self.assertEqual(self.values("sums", "hits"), ["9"])
        self.assertEqual(sorted(json.loads(self.values("sums", "days")[0])), ["today", "yesterday"])
        self.assertEqual(self.values("carts", "siblings"), ["today", "yesterday"])

    def test_restoring_a_newer_backup_replaces_previously_restored_values_but_keeps_later_writes(self):
        self.ok(self.cli, "backup", "restore", self.backups[0])
        self.ok(self.cli, "put", "-t", "carts", "rewritten", "by an application")
        kept = self.ok(self.cli, "backup", "restore", self.backups[1], "--keep-existing")
        self.assertIn("kept an older value because of --keep-existing", kept)
        self.assertEqual(self.values("carts", "changed"), ["yesterday"])
        said = self.ok(self.cli, "backup", "restore", self.backups[1])
        self.assert_today(["carts", "clocks", "latest", "sums"])
        self.assertEqual(self.values("carts", "rewritten"), ["by an application"])
        self.assertEqual(self.values("seats", "changed"), ["yesterday"], "a fencing token does not tell the age of its value")
        self.assertNotIn("wrote or removed later", kept + said)

    def test_restoring_an_older_backup_keeps_the_values_restored_from_a_newer_backup(self):
        for backup in reversed(self.backups):
            self.ok(self.cli, "backup", "restore", backup)
        self.assert_today(self.TABLES)

    def test_a_value_restored_with_overwrite_keeps_its_original_write_time(self):
        self.ok(self.cli, "backup", "restore", self.backups[0], "-t", "carts", "--overwrite")
        self.ok(self.cli, "backup", "restore", self.backups[1], "-t", "carts")
        self.assertEqual(self.values("carts", "changed"), ["today"])


class LostMajority(Losses):
    def test_the_surviving_node_explains_how_to_recover_from_a_lost_majority(self):
        cluster = Cluster(self.workspace, 3, "shop").start()
        for number in (1, 2):
            cluster.kill(number)
            shutil.rmtree(cluster.daemons[number].data)
        left = command_for(cluster)
        cluster.daemons[1].start()
        wait_until("the advice", lambda: re.search(r"n2 restarted with an empty data directory.*majority of the 3 members.*--allow no-majority",
                                                   " ".join(left.json("status")[1]["warnings"])))
        wait_until("the reason", lambda: "majority" in Cli(cluster.daemons[1]).json("status")[1]["problem"])


class RestoredPermissions(WithUsers):
    def setUp(self):
        super().setUp()
        self.one_node("web", "thief", "later", "on-duty")
        for line in ("table create carts --writers web --readers web", "put -t carts ann cup", "table alter carts --read-only",
                     "table alter default --ttl 1h", "cluster grant admin admin", "cluster alter --restricted --tables-restricted --force",
                     "cert revoke thief"):
            self.does("admin", line)
        self.environment = {**PLUGINS, "ASHLAR_BACKUP_DIRECTORY": self.workspace.file("backups")}
        self.first = json.loads(self.does("admin", "backup create --json", **self.environment))["backup"]

    def lose_disk(self):
        self.daemon.kill()
        shutil.rmtree(self.daemon.data)
        self.daemon.start()

    def test_restoring_permissions_lists_the_changes_first_and_keeps_the_restoring_user_an_administrator(self):
        self.lose_disk()
        before = self.does("on-duty", "rights --json")
        shown = [self.does("on-duty", "backup restore --rights --dry-run", **self.environment)]
        self.assertEqual(self.does("on-duty", "rights --json"), before)
        shown.append(self.does("on-duty", "backup restore --rights", **self.environment))
        for said in shown:
            for change in ("cluster: revoked: add serial:", "cluster: administrators: add admin, add on-duty", "cluster: restricted: false -> true",
                           "table carts: create with replicas", "table carts: readers: add web", "table default: ttl: 0",
                           "table carts: read-only: false -> true"):
                self.assertLess(said.index(change), said.index("table carts: 1 key "))
        self.assertEqual(self.does("web", "get -t carts ann"), "cup")
        self.cannot("web", "put -t carts ann tea", "read-only")
        self.does("on-duty", "table create probe")
        self.assertIn('"ttl_s":3600', self.does("on-duty", "table describe default --json"))

    def test_a_node_certificate_may_restore_permissions_and_a_plaintext_restore_must_skip_revocations(self):
        self.lose_disk()
        self.assertIn("cluster: administrators: add admin\n", self.does("node-node1.pem", "backup restore --rights", **self.environment))
        plain = Cli(self.workspace.daemon("plain").start())
        refused = plain("backup", "restore", "--dry-run", **self.environment)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(b"this command is not using a certificate", refused.stderr)
        plain("table", "create", "carts")
        done = plain("backup", "restore", "--no-revocations", **self.environment)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(b"skips 1 revocation", done.stderr)
        self.assertEqual(plain("get", "-t", "carts", "ann").stdout, b"cup")

    def test_a_restore_adds_the_revocations_of_the_backup_and_keeps_existing_ones(self):
        self.does("admin", "cert revoke later")
        self.does("admin", "backup create", **self.environment)
        self.lose_disk()
        for user, words in (("web", "Become an administrator first"), ("thief", "the backup revokes the certificate of 'thief'")):
            for dry in ("--dry-run", ""):
                self.cannot(user, "backup restore %s %s" % (self.first, dry), words, **self.environment)
        self.assertNotIn("carts", self.does("admin", "table list"))
        self.does("admin", "cluster grant admin admin")
        self.does("admin", "cert revoke on-duty")
        self.does("admin", "backup restore " + self.first, **self.environment)
        self.cannot("admin", "put -t carts ann tea", "read-only")
        for words in ("", "--rights"):
            self.does("admin", "backup restore %s %s" % (self.first, words), **self.environment)
            for user in ("thief", "later", "on-duty"):
                self.cannot(user, "get k", "revoked")


del Losses, WithUsers
