"""Backups detect broken uploads, damaged files and storage commands that hide their failures."""

import json
import os
import re
import signal
import subprocess
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cases_backup import PLUGINS, fill, manifest, wait_for_lasting_files
from client import *  # noqa: F403
from harness import ASHLAR, UNHURRIED, Cli, Workspace, wait_until
from places import as_on_a_share, resize, small_disk

STORE = 'cat > "%s/$ASHLAR_BACKUP_FILE"'


class Places(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.daemon = self.workspace.daemon(storage_engine__lsm__memtable_bytes="64 KiB", storage_engine__lsm__table_bytes="256 KiB",
                                            **UNHURRIED).start()
        self.cli = Cli(self.daemon)
        fill(self.cli, self.daemon.client_port, "cart")
        self.write(0, 300)
        self.bucket = self.workspace.file("bucket")
        os.mkdir(self.bucket)
        self.commands = {"ASHLAR_BACKUP_TO_COMMAND": STORE % self.bucket,
                         "ASHLAR_BACKUP_FROM_COMMAND": 'cat "%s/$ASHLAR_BACKUP_FILE"' % self.bucket,
                         "ASHLAR_BACKUP_LIST_COMMAND": "find %s -type f -printf '%%s;%%f\\n'" % self.bucket,
                         "ASHLAR_BACKUP_DELETE_COMMAND": 'rm "%s/$ASHLAR_BACKUP_FILE"' % self.bucket}
        self.place = self.workspace.file("place")

    def write(self, first, end):
        with Store(self.daemon.client_port) as store:
            for i in range(first, end):
                wait_until("a write", lambda i=i: self.written(store, i))
        wait_for_lasting_files(self.daemon, self.workspace.file("scratch"))

    @staticmethod
    def written(store, i):
        try:
            return store.put(PutRequest(table="default", key=b"k%d" % i, value=os.urandom(3000), overwrite=True))
        except StoreError as refusal:
            if not refusal.retry_safe:
                raise
            return None

    def ok(self, *words, code=0, cli=None, **environment):
        done = (cli or self.cli)(*words, **{**PLUGINS, **environment})
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done

    def json(self, *words, code=0, **more):
        return json.loads(self.ok(*words, "--json", code=code, **more).stdout)


class Verification(Places):
    def test_an_interrupted_upload_leaves_earlier_backups_intact(self):
        first = self.json("backup", "create", **self.commands)["backup"]
        # Like rclone, this upload command outlives its shell and stores whatever it has received when its input ends. It stalls
        # within each data file until the test has sent the signal.
        told = self.workspace.file("told")
        wait = 'case $f in *.data) until [ -e "%s" ]; do sleep 0.05; done;; esac' % told
        slow = {**self.commands, "ASHLAR_BACKUP_TO_COMMAND":
                'f="%s/$ASHLAR_BACKUP_FILE"; (head -c 5000; %s; cat) > "$f.part"; mv "$f.part" "$f"' % (self.bucket, wait)}
        # Make earlier backups unreadable, so that every file is uploaded again.
        unread = {**slow, "ASHLAR_BACKUP_FROM_COMMAND": "false"}
        for number, end in enumerate((signal.SIGTERM, signal.SIGINT, signal.SIGKILL)):
            self.write(300 + 100 * number, 400 + 100 * number)
            before = len(os.listdir(self.bucket))
            with subprocess.Popen([ASHLAR, "backup", "create"], env={**self.cli.environment, **PLUGINS, **unread},
                                  stderr=subprocess.PIPE) as process:
                wait_until("an upload", lambda before=before, process=process: process.poll() is not None or
                           len(os.listdir(self.bucket)) > before + 1)
                process.send_signal(end)
                open(told, "w").close()
                process.communicate()
            os.remove(told)
            self.assertNotEqual(process.returncode, 0)
            self.ok("backup", "verify", first, **self.commands)
        done = self.ok("backup", "create", **self.commands)
        self.assertNotIn(b"is damaged", done.stderr)
        self.ok("backup", "verify", **self.commands)
        self.ok("backup", "verify", first, **self.commands)

    def test_a_new_backup_does_not_reuse_damaged_truncated_or_empty_files(self):
        damages = {"damaged": lambda file: file.seek(3000) and file.write(b"damage"), "cut": lambda file: file.truncate(2000),
                   "emptied": lambda file: file.truncate(0)}
        for place in ({"ASHLAR_BACKUP_DIRECTORY": self.place}, self.commands):
            folder = place.get("ASHLAR_BACKUP_DIRECTORY", self.bucket)
            self.ok("backup", "create", **place)
            for name, damage in damages.items():
                largest = max((file for file in manifest(folder)["nodes"][0]["files"] if file["name"].startswith("table-")),
                              key=lambda file: file["bytes"])["object"]
                with open(os.path.join(folder, largest), "r+b") as file:
                    damage(file)
                time.sleep(1.1)  # Backup names have a resolution of one second.
                again = self.json("backup", "create", **place)
                self.assertGreater(again["bytes_copied"], 10000, name)
                self.assertNotIn(largest, [file["object"] for file in manifest(folder)["nodes"][0]["files"]], name)
                self.assertEqual(self.json("backup", "verify", again["backup"], **place)["bad"], [], name)

    def test_create_and_verify_report_blocks_that_were_already_damaged_on_the_node(self):
        self.daemon.terminate()
        engine = os.path.join(self.daemon.data, "engine")
        path = max((os.path.join(engine, name) for name in os.listdir(engine) if name.startswith("table-")), key=os.path.getsize)
        with open(path, "r+b") as table:  # Changing a single byte damages exactly one block.
            table.seek(os.path.getsize(path) // 2)
            byte = table.read(1)[0]
            table.seek(-1, os.SEEK_CUR)
            table.write(bytes([byte ^ 0x40]))
        self.daemon.start()
        self.cli = Cli(self.daemon)
        for place, more in (({"ASHLAR_BACKUP_DIRECTORY": self.place}, []), (self.commands, ["--work-directory", self.workspace.file("work")])):
            self.assertRegex(self.ok("backup", "create", code=1, **place).stderr, rb"(?s)cannot read 1 of its blocks.*the backup was kept")
            found = self.json("backup", "verify", *more, code=1, **place)
            self.assertEqual((found["bad"], len(found["damaged_blocks"])), ([], 1))
            self.assertIn("default", found["tables_incomplete"])
            said = self.ok("backup", "verify", *more, code=1, **place).stdout
            self.assertRegex(said, rb"damaged  [0-9]+ blocks of node node1 \(already damaged before the backup\)")
        self.assertIn(b"The blocks in the files were not checked", self.ok("backup", "verify", **self.commands).stdout)

    def test_a_backup_fails_if_its_upload_command_hides_a_failure(self):
        store = self.commands["ASHLAR_BACKUP_TO_COMMAND"]
        unlisted = {name: text for name, text in self.commands.items() if "LIST" not in name}
        for hides, place, words in (
                ("no-such-program | " + store, self.commands, rb"ended with exit code 127"),
                ("sh -c 'cat > /dev/null; no-such-program | cat' | " + store, self.commands, rb"is empty in .*reported success although it failed"),
                ("sh -c 'cat > /dev/null; no-such-program | cat' | " + store, unlisted, rb"but failed the read-back check: is missing or empty"),
                ("sh -c 'head -c 3000; cat > /dev/null' | " + store, self.commands, rb"but failed the read-back check: has 3,000 bytes"),
                ("cat > /dev/null", self.commands, rb"was stored, but is missing from .*reported success although it failed")):
            done = self.ok("backup", "create", code=1, **{**place, "ASHLAR_BACKUP_TO_COMMAND": hides})
            self.assertRegex(done.stderr, words)
            self.assertNotIn(b"contains every write", done.stdout)
        self.assertEqual([name for name in os.listdir(self.bucket) if name.endswith(".backup")], [])

    def test_failed_transfers_are_retried(self):
        # Make every third run of a transfer command fail.
        count = self.workspace.file("count", "0")
        fail = 'n=$(($(flock %s.lock sh -c "n=\\$((\\$(cat %s) + 1)); echo \\$n > %s; echo \\$n") %% 3)); [ $n != 0 ] || exit 9; ' % ((count,) * 3)
        flaky = {**self.commands, **{name: fail + text for name, text in self.commands.items() if name.endswith(("TO_COMMAND", "FROM_COMMAND"))}}
        self.ok("backup", "create", "--transfers", "1", **{**self.commands, "ASHLAR_BACKUP_TO_COMMAND": flaky["ASHLAR_BACKUP_TO_COMMAND"]})
        self.assertEqual(self.json("backup", "verify", **self.commands)["bad"], [])
        only_lists = 'case $ASHLAR_BACKUP_FILE in *.backup) ;; *) exit 9;; esac; ' + self.commands["ASHLAR_BACKUP_FROM_COMMAND"]
        done = self.ok("backup", "verify", code=3, **{**self.commands, "ASHLAR_BACKUP_FROM_COMMAND": only_lists})
        self.assertIn(b"could not be read and were not verified: try again", done.stderr)
        self.assertIn(b", 0 damaged, ", done.stdout)


class Restoring(Places):
    def test_the_work_directory_is_private_and_is_removed_afterwards(self):
        self.ok("backup", "create", **self.commands)
        temporary = self.workspace.file("tmp")
        os.mkdir(temporary)
        seen = self.workspace.file("seen")
        reader = self.workspace.file("reader")
        with open(reader, "w") as script:
            script.write('#!/bin/sh\nls -ld "$2" > %s\nexec %s "$@"\n' % (seen, self.daemon.command[0]))
        os.chmod(reader, 0o755)
        # Plant a symbolic link at the default path of the work directory. The restore must not follow it.
        taken = os.path.join(temporary, "ashlar-%d-%s" % (os.geteuid(), manifest(self.bucket)["id"]))
        os.symlink(self.workspace.file("elsewhere"), taken)
        words = ["backup", "restore", "-t", "cart", "--into", "fetched", "--ashlard", reader]
        self.ok(*words, TMPDIR=temporary, **self.commands)
        with open(seen) as line:
            self.assertTrue(line.read().startswith("drwx------"))
        self.assertEqual(os.listdir(temporary), [os.path.basename(taken)])
        self.assertFalse(os.path.exists(self.workspace.file("elsewhere")))

    def test_restore_uses_the_newest_backup_of_this_cluster_or_asks_which_to_use(self):
        mine = self.json("backup", "create", "--to", self.place)["backup"]
        time.sleep(1.1)
        others = []
        for name in ("east", "west"):
            other = self.workspace.daemon(name, cluster__name=name).start()
            others.append(self.json("backup", "create", "--to", self.place, cli=Cli(other))["backup"])
            time.sleep(1.1)
        self.assertEqual(self.json("backup", "restore", "--from", self.place, "--dry-run")["backup"], mine)
        third = self.workspace.daemon("third", cluster__name="third").start()
        asked = self.ok("backup", "restore", "--from", self.place, code=2, cli=Cli(third))
        self.assertRegex(asked.stderr, rb"specify which backup to use: .* no backups of cluster third, only of west, east, ")
        done = self.ok("backup", "restore", mine, "--from", self.place, cli=Cli(third))
        self.assertTrue(done.stdout.startswith(b"backup " + mine.encode() + b" of cluster "), done.stdout)

    def test_a_restore_that_fails_midway_can_be_resumed(self):
        """The output names the incomplete table, and the same command resumes the restore."""
        self.ok("backup", "create", "--to", self.place)
        target = self.workspace.daemon("target").start()
        cli = Cli(target)
        refusing = self.workspace.file("reader")
        with open(refusing, "w") as script:
            script.write('#!/bin/sh\n%s "$@" | { head -c 500000; exit 1; }\n' % self.daemon.command[0])
        os.chmod(refusing, 0o755)
        failed = self.ok("backup", "restore", "--from", self.place, "--ashlard", refusing, code=1, cli=cli)
        self.assertRegex(failed.stdout, rb"table default: incomplete, [0-9,]+ keys stored so far")
        self.assertRegex(failed.stderr, rb"only partly restored. Run the same command again to resume")
        again = self.ok("backup", "restore", "--from", self.place, cli=cli)
        self.assertIn(b"resuming after", again.stderr)
        self.assertEqual(self.ok("get", "k299", cli=cli).stdout, self.ok("get", "k299").stdout)


class Retention(Places):
    def test_the_time_of_the_last_backup_survives_a_restart(self):
        self.daemon = self.workspace.daemon("another", listen__http="127.0.0.1:0").start()  # Use a node that has never been backed up.
        self.cli = Cli(self.daemon)
        fill(self.cli, self.daemon.client_port, "cart")

        def told():
            with urllib.request.urlopen("http://127.0.0.1:%d/metrics" % self.daemon.http_port) as page:
                return int(re.search(rb"^ashlar_last_backup_timestamp_seconds (\d+)$", page.read(), re.MULTILINE).group(1))
        self.assertEqual(told(), 0)
        begun = int(time.time())
        self.ok("backup", "create", "--to", self.place)
        made = wait_until("the time of the backup", told)
        self.assertGreaterEqual(made, begun)
        wait_until("its note", lambda: [name for name in os.listdir(self.daemon.data + "/engine") if name.startswith("last-backup-")])
        self.daemon.kill()
        self.cli = Cli(self.daemon.start())
        self.assertEqual(wait_until("the time of the backup", told), made)
        self.ok("backup", "create", code=1, **{**self.commands, "ASHLAR_BACKUP_TO_COMMAND": "false"})
        self.assertEqual(told(), made)

    def test_prune_reads_each_manifest_once(self):
        made = [self.json("backup", "create", **self.commands)["backup"] for _ in range(3)]
        log = self.workspace.file("reads")
        counting = 'echo "$ASHLAR_BACKUP_FILE" >> "%s"; %s' % (log, self.commands["ASHLAR_BACKUP_FROM_COMMAND"])
        pruned = self.json("backup", "prune", "--keep-last", "2", **{**self.commands, "ASHLAR_BACKUP_FROM_COMMAND": counting})
        with open(log) as reads:
            self.assertEqual((pruned["deleted"], sorted(reads.read().split())), (made[:1], [one + ".backup" for one in made]))
        self.ok("backup", "verify", made[1], "--from", self.bucket)

    def test_prune_keeps_the_backups_that_the_retention_options_select(self):
        self.ok("backup", "create", "--to", self.place)
        newest = manifest(self.place)["id"]
        self.assertRegex(self.ok("backup", "prune", "--from", self.place, code=2).stderr, rb"specify which backups to keep")
        kept = self.json("backup", "prune", "--from", self.place, "--keep-daily", "7")
        self.assertEqual((kept["kept"], kept["deleted"]), ([newest], []))
        time.sleep(1.1)
        later = self.json("backup", "create", "--to", self.place)["backup"]
        dry = self.json("backup", "prune", "--from", self.place, "--keep-last", "1", "--dry-run")
        self.assertEqual((dry["kept"], dry["deleted"]), ([later], [newest]))
        self.assertIn(newest + ".backup", os.listdir(self.place))
        self.ok("backup", "prune", "--from", self.place, "--keep-last", "1")
        self.assertNotIn(newest + ".backup", os.listdir(self.place))
        self.ok("backup", "verify", "--from", self.place)

    def test_an_interrupted_prune_leaves_no_file_to_share_and_the_next_one_frees_the_space(self):
        self.ok("backup", "create", "--to", self.place)
        time.sleep(1.1)
        self.ok("backup", "create", "--to", self.place)
        for number in range(2):
            with open("%s/0000-%d.data" % (self.place, number), "wb") as file:
                file.truncate(256 << 20)

        def left():
            return [name for name in os.listdir(self.place) if name.startswith("0000-")]

        prune = ["backup", "prune", "--from", self.place, "--keep-last", "1"]
        with subprocess.Popen([ASHLAR, *prune, "--endpoints", self.daemon.endpoint, "--admin", self.daemon.admin_endpoint], stdout=subprocess.DEVNULL) as first:
            # The thread `delete` exists only if the file system is mounted with discard.
            wait_until("the deletion", lambda: first.poll() is not None or b"delete\n" in subprocess.run(
                "cat /proc/%d/task/*/comm" % first.pid, shell=True, capture_output=True).stdout)
            first.kill()
        self.assertEqual([name for name in left() if name.endswith(".data")], [])
        self.assertEqual(self.json(*prune)["deleted"], [])
        self.assertEqual(left(), [])
        self.ok("backup", "verify", "--from", self.place)

    def test_killed_backups_do_not_block_the_next_backup(self):
        for number in range(4):
            # Kill the backup once its first upload begins, because it must have created a checkpoint on the node by then. Waiting for the
            # number of checkpoints to grow would be unreliable, because the node may remove an earlier one.
            began = self.workspace.file("began-%d" % number)
            slow = {**self.commands, "ASHLAR_BACKUP_TO_COMMAND": "touch '%s'; sleep 30" % began}
            with subprocess.Popen([ASHLAR, "backup", "create"], env={**self.cli.environment, **PLUGINS, **slow}, stderr=subprocess.DEVNULL) as process:
                wait_until("its first file", lambda began=began, process=process: os.path.exists(began) or process.poll() is not None)
                self.assertIsNone(process.poll())
                process.kill()
        self.ok("backup", "create", "--to", self.place)

    def test_a_backup_skips_nodes_that_have_not_joined_the_ring(self):
        waiting = self.workspace.daemon("waiting", cluster__initial_size=3, listen__peers="127.0.0.1:0",
                                        listen__background="127.0.0.1:0").start()
        both = Cli(endpoints=self.daemon.endpoint, admin=self.daemon.admin_endpoint + "," + waiting.admin_endpoint)
        done = self.ok("backup", "create", "--to", self.place, cli=both)
        self.assertIn(b"1 node, ", done.stdout)


class Disks(Places):
    def test_backups_work_on_a_network_share_without_file_modes_or_free_space_reporting(self):
        share = as_on_a_share(self.workspace)
        for _ in range(2):
            self.ok("backup", "create", "--to", self.place, **share)
            self.ok("backup", "verify", "--from", self.place, **share)
        self.ok("backup", "restore", "--from", self.place, "-t", "cart", "--into", "again", **share)

    def test_a_full_backup_disk_leaves_no_damaged_backup_and_the_backup_resumes_later(self):
        share = as_on_a_share(self.workspace)  # A network share does not report its free space, so the backup is not refused in advance.
        disk = small_disk(self, self.workspace.file("disk"), 600)
        done = self.ok("backup", "create", "--to", disk, "--transfers", "1", code=1, **share)
        self.assertRegex(done.stderr, rb"cannot write .*: No space left on device. Free up disk space and run the same command again")
        self.assertNotIn(b"contains every write", done.stdout)
        self.assertRegex(self.ok("backup", "verify", "--from", disk, code=5).stderr, rb"only an unfinished one")
        self.assertEqual([name for name in os.listdir(disk) if not name.endswith((".data", ".unfinished"))], [])
        resize(disk, 20_000)
        again = self.json("backup", "create", "--to", disk, **share)
        self.assertLess(again["bytes_copied"], again["bytes"])
        self.assertEqual(self.json("backup", "verify", "--from", disk)["bad"], [])
        self.assertEqual([name for name in os.listdir(disk) if name.endswith(".unfinished")], [])

    def test_a_full_work_directory_fails_the_restore_without_changing_anything(self):
        self.ok("backup", "create", **self.commands)
        disk = small_disk(self, self.workspace.file("disk"), 600)
        words = ["backup", "restore", "-t", "cart", "--into", "again", "--work-directory", disk]
        told = self.ok(*words, code=1, **self.commands)
        self.assertRegex(told.stderr, rb"nothing was written: .* is free.*--work-directory")
        done = self.ok(*words, code=1, **self.commands, **as_on_a_share(self.workspace))
        self.assertRegex(done.stderr, rb"No space left on device. Free up disk space and run the same command again")
        self.assertNotIn(b"again", self.ok("table", "list").stdout)
        resize(disk, 20_000)
        self.assertIn(b"Every key was read back", self.ok(*words, **self.commands).stdout)

    def test_a_backup_survives_a_stalled_upload_command(self):
        """The stall outlasts the node's timeouts for idle connections and unused checkpoints."""
        self.daemon.terminate()
        # The start flushes an SSTable that does not count towards a compaction, so none must seem to be due (see wait_at_rest).
        self.daemon.settings.update({"storage_engine.lsm.memtable_bytes": "64 MiB", "storage_engine.lsm.table_bytes": "64 MiB",
                                     "storage_engine.lsm.l0_compact_tables": 8})
        self.daemon.start()
        self.write(0, 1000)
        self.daemon.terminate()
        self.daemon.settings["limits.idle_timeout"] = "1 s"
        self.cli = Cli(self.daemon.start())
        stood = self.workspace.file("stood")
        still = 'f="%s/$ASHLAR_BACKUP_FILE"; head -c 1500000 > "$f"; [ $(stat -c %%s "$f") -lt 1500000 ] || { touch %s; sleep 12; }; cat >> "$f"'
        self.ok("backup", "create", "--transfers", "1", **{**self.commands, "ASHLAR_BACKUP_TO_COMMAND": still % (self.bucket, stood)})
        self.assertTrue(os.path.exists(stood), "in the middle of a file, between two reads from the node")
        self.assertEqual(self.json("backup", "verify", **self.commands)["bad"], [])

    def test_a_backup_stays_connected_while_the_upload_of_its_manifest_stalls(self):
        """The node keeps its checkpoint, and an autoscaler keeps the node, only while the backup shows signs of life."""
        self.daemon.terminate()
        self.daemon.settings["limits.idle_timeout"] = "4 s"
        self.cli = Cli(self.daemon.start())
        stalled, resume = self.workspace.file("stalled"), self.workspace.file("resume")
        held = 'touch %s; until [ -e %s ]; do sleep 0.2; done; cat > "%s/$ASHLAR_BACKUP_FILE"' % (stalled, resume, self.bucket)
        with ThreadPoolExecutor(1) as pool:
            backup = pool.submit(self.ok, "backup", "create", **{**self.commands, "ASHLAR_BACKUP_TO_COMMAND": held})
            try:
                wait_until("the upload to begin", lambda: os.path.exists(stalled))
                time.sleep(6)
                wait_until("a second connection", lambda: int(self.json("status", "--counters")["counters"]["front_admin_open"]) > 1)
            finally:
                self.workspace.file("resume", "go")
            backup.result()


del Places
