"""Disks that fill up and files that change under the node: an error or a refusal, never wrong data, never a loss."""

import contextlib
import errno
import os
import random
import shutil
import subprocess
import tempfile
import time
import unittest

from client import *  # noqa: F403
from harness import BRIEF, READY, UNHURRIED, Cli, Workspace, wait_until
from load import Load
from monitoring import metrics


def value_of(i):
    return b"value %d of the corruption test " % i + b"z" * (i % 300)


def mount(size_mib):
    """A small tmpfs; the case is skipped where mounting is not allowed."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("a full disk needs root to mount a small file system")
    path = tempfile.mkdtemp(prefix="ashlar-small-disk.")
    done = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=%dm" % size_mib, "tmpfs", path], capture_output=True)
    if done.returncode != 0:
        os.rmdir(path)
        raise unittest.SkipTest("mounting a small file system is not allowed here: " + done.stderr.decode().strip())
    return path


def mount_image(workspace, kind, size_mib):
    """A file system of its own kind in a file, which takes only the room that is written to."""
    if os.geteuid() != 0 or shutil.which("mkfs." + kind) is None:
        raise unittest.SkipTest("a disk of %s needs root and mkfs.%s" % (kind, kind))
    image = workspace.file(kind)
    with open(image, "wb") as out:
        out.truncate(size_mib << 20)
    subprocess.run(["mkfs." + kind, "-q", image], check=True, capture_output=True)
    path = tempfile.mkdtemp(prefix="ashlar-disk-image.")
    done = subprocess.run(["mount", "-o", "loop", image, path], capture_output=True)
    if done.returncode != 0:
        os.rmdir(path)
        raise unittest.SkipTest("mounting an image is not possible here: " + done.stderr.decode().strip())
    return path


def fill_up(disk, left):
    """Others take all but so many bytes of a disk, whatever the node writes meanwhile."""
    def free():
        facts = os.statvfs(disk)
        return facts.f_bavail * facts.f_frsize

    with open(os.path.join(disk, "others"), "ab", buffering=0) as others:
        while (more := free() - left) > 0:
            try:
                others.write(bytes(min(more, 1 << 20)))
            except OSError as full:
                if full.errno != errno.ENOSPC:
                    raise


def remove_all(path):
    """Also where a node writes a file meanwhile."""
    def gone():
        shutil.rmtree(path, ignore_errors=True)
        return not os.path.exists(path)
    wait_until("an end of " + path, gone)


def wait_at_rest(daemon):
    """Waits until the node has at least one SSTable, and no flush or compaction is running or due. Its SSTables then stay as they
    are until more is written.

    The engine's statistics do not say whether a compaction of a sorted level is due, so all data must fit into level 1. The
    node's last start should not have flushed a memtable either: that SSTable does not count towards a compaction, so the wait
    might never end."""
    if "storage_engine.lsm.level_base_bytes" in daemon.settings:
        raise ValueError("wait_at_rest needs the default level_base_bytes, with which the data of a test fits into level 1")
    compacted_from = daemon.settings.get("storage_engine.lsm.l0_compact_tables", 4)

    def rests():
        with Operator(daemon.admin_port, daemon.host, daemon.namespace) as operator:
            facts = {fact.name: fact.text for fact in operator.status(admin.StatusRequest()).engine}
        counts = [int(facts.get("level_%d_tables" % level, 0)) for level in range(10)]
        there = sum(name.startswith("table-") for name in os.listdir(os.path.join(daemon.data, "engine")))
        return facts["frozen_memtables"] == "0" and counts[0] < compacted_from and sum(counts) == there > 0
    wait_until("an engine at rest", rests)


def unmount(path):
    subprocess.run(["umount", path], check=True)
    os.rmdir(path)


class NearlyFull(unittest.TestCase):
    def test_a_tenth_of_a_large_disk_is_little_and_backups_go_on(self):
        workspace = Workspace()
        disk = mount_image(workspace, "ext4", 8192)
        self.addCleanup(workspace.close)
        self.addCleanup(unmount, disk)
        daemon = workspace.daemon(listen__http="127.0.0.1:0")
        self.addCleanup(daemon.kill)
        daemon.settings["node.data_directory"] = os.path.join(disk, "data")
        daemon.start()
        cli = Cli(daemon)
        wait_until("all to be well", lambda: cli.json("status")[1]["health"] == "good")
        size = metrics(daemon)["ashlar_disk_size_bytes", ""]
        found = os.statvfs(disk)
        self.assertAlmostEqual(size, (found.f_blocks - found.f_bfree + found.f_bavail) * found.f_frsize, delta=1 << 20)
        # Writes are refused below 256 MiB.
        others = found.f_bavail * found.f_frsize - (700 << 20)
        with open(os.path.join(disk, "others"), "wb") as out:
            os.posix_fallocate(out.fileno(), 0, others)
        wait_until("the node to see it", lambda: metrics(daemon)["ashlar_disk_fullness", ""] == 1)
        wait_until("status to say so", lambda: "is nearly full" in " ".join(cli.json("status")[1]["warnings"]))
        done = cli("backup", "create", "--to", workspace.file("backup"))
        self.assertEqual(done.returncode, 0, done.stderr.decode())
        os.remove(os.path.join(disk, "others"))
        wait_until("the node to see it", lambda: metrics(daemon)["ashlar_disk_fullness", ""] == 0)


class FullDisk(unittest.TestCase):
    long = True

    def test_the_reserve_stops_writes_keeps_reads_and_loses_nothing(self):
        self.fill("8 MiB")

    def test_a_disk_without_any_room_stops_writes_keeps_reads_and_loses_nothing(self):
        self.fill(0)

    def test_a_log_without_room_set_aside_meets_the_end_of_the_disk_and_goes_on(self):
        """As on file systems that keep no room: an append itself finds none."""
        self.fill(0, storage_engine__lsm__log_reserve_bytes=0)

    def test_a_node_starts_and_is_read_on_a_disk_that_others_have_filled(self):
        disk = mount(48)
        self.addCleanup(unmount, disk)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        daemon = workspace.daemon(storage_engine__lsm__disk_reserve_bytes="8 MiB")
        daemon.settings["node.data_directory"] = os.path.join(disk, "data")
        daemon.start()
        stored = {b"k%d" % i: bytes(4000) for i in range(300)}
        with Store(daemon.client_port) as store:
            for key, value in stored.items():
                store.put(PutRequest(table="default", key=key, value=value, overwrite=True))
        daemon.kill()
        os.truncate(os.path.join(disk, "data", "lock"), 0)  # no room of its own is left for the next process's number
        with open(os.path.join(disk, "others"), "wb", buffering=0) as out, self.assertRaises(OSError):
            while True:
                out.write(bytes(4096))
        for _ in range(3):
            daemon.start()
            with Store(daemon.client_port) as store:
                self.all_there(store, stored)
                with self.assertRaises(StoreError) as refused:
                    store.put(PutRequest(table="default", key=b"more", value=b"v"))
                self.assertEqual(refused.exception.error_code, constants.ERROR_NO_SPACE)
            daemon.kill()

    def test_on_a_copy_on_write_disk_want_of_room_passes_as_well(self):
        workspace = Workspace()
        # It writes everything to new blocks and keeps no room that was set aside.
        disk = mount_image(workspace, "btrfs", 160)
        self.addCleanup(workspace.close)
        self.addCleanup(unmount, disk)
        daemon = workspace.daemon(storage_engine__lsm__disk_reserve_bytes=0)
        self.addCleanup(daemon.kill)
        daemon.settings["node.data_directory"] = os.path.join(disk, "data")
        daemon.start()
        others = os.path.join(disk, "others")
        stored = {}

        def put(store, key):
            store.put(PutRequest(table="default", key=key, value=key * 100, overwrite=True))
            stored[key] = key * 100

        with Store(daemon.client_port) as store:
            for i in range(200):
                put(store, b"before%d" % i)
            for size in (1 << 20, 4096):
                with open(others, "ab", buffering=0) as out, self.assertRaises(OSError):
                    while True:
                        out.write(os.urandom(size))
            with self.assertRaises(StoreError) as refused:
                for i in range(20_000):
                    put(store, b"during%d" % i)
            self.assertEqual(refused.exception.error_code, constants.ERROR_NO_SPACE, refused.exception.detail)
            self.all_there(store, stored)
            os.remove(others)
            wait_until("writes to come back by themselves", lambda: self.takes(store))
            put(store, b"after")
        daemon.kill()
        daemon.start()
        with Store(daemon.client_port) as store:
            self.all_there(store, stored)

    def fill(self, reserve, **settings):
        disk = mount(48)
        self.addCleanup(unmount, disk)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        daemon = workspace.daemon(storage_engine__lsm__memtable_bytes="1 MiB", storage_engine__lsm__disk_reserve_bytes=reserve, **settings)
        daemon.settings["node.data_directory"] = os.path.join(disk, "data")
        spare = os.path.join(disk, "spare")
        with open(spare, "wb") as out:
            out.write(bytes(4 << 20))
        daemon.start()
        with Operator(daemon.admin_port) as operator:
            operator.create_table(admin.CreateTableRequest(name="ballast"))
        with Store(daemon.client_port) as store:
            stored, refusal = self.write_until_refused(daemon, store, reserve)
            # Without a reserve a flush may meet the end of the disk first, and memtables wait for it.
            self.assertIn(refusal.error_code, (constants.ERROR_NO_SPACE,) if reserve else (constants.ERROR_NO_SPACE, constants.ERROR_OVERLOADED), refusal.detail)
            if refusal.error_code == constants.ERROR_NO_SPACE:
                self.assertRegex(refusal.detail, "(?i)reserve|space|full")
            self.assertTrue(daemon.alive(), daemon.log()[-3000:])
            self.all_there(store, stored)
            wait_until("a line about it", lambda: "the disk is full: " in daemon.log())
            self.assertIn(self.fact(daemon, "disk_fullness"), ("1", "2"))
            self.assertLess(int(self.fact(daemon, "disk_free_bytes")), 48 << 20)
            if reserve:
                with Operator(daemon.admin_port) as operator:
                    operator.drop_table(admin.DropTableRequest(name="ballast"))
            else:
                os.remove(spare)
            wait_until("writes to come back by themselves", lambda: self.takes(store))
            wait_until("a line about that", lambda: "the disk has free space again" in daemon.log())
        daemon.kill()
        daemon.start()
        with Store(daemon.client_port) as store:
            self.all_there(store, stored)

    def fact(self, daemon, name):
        with Operator(daemon.admin_port) as operator:
            return next(fact.text for fact in operator.status(admin.StatusRequest()).engine if fact.name == name)

    def takes(self, store):
        try:
            store.put(PutRequest(table="default", key=b"again", value=b"v", overwrite=True))
        except StoreError as error:
            self.assertIn(error.error_code, (constants.ERROR_NO_SPACE, constants.ERROR_OVERLOADED), error.detail)
            return False
        return True

    def write_until_refused(self, daemon, store, reserve):
        """Until the disk is the reason: slow flushes are waited for."""
        chance, stored = random.Random(1), {}
        for i in range(20_000):
            key, value = b"full%d" % i, chance.randbytes(8000)
            try:
                store.put(PutRequest(table="ballast" if i % 2 else "default", key=key, value=value, overwrite=True))
            except StoreError as error:
                if error.error_code == constants.ERROR_OVERLOADED and (reserve or "the disk is full: " not in daemon.log()):
                    time.sleep(0.01)
                    continue
                return stored, error
            if i % 2 == 0:
                stored[key] = value
        self.fail("20,000 x 8 KB went onto a disk of 48 MiB")

    def all_there(self, store, stored):
        for key, value in stored.items():
            got = store.get(GetRequest(table="default", key=key))
            self.assertEqual([version.value for version in got.values], [value], key)


class Gone(unittest.TestCase):
    """The data directory is taken away from a node that runs."""

    def test_nothing_is_acknowledged_that_a_start_would_not_find(self):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="default", key=b"k", value=b"v", overwrite=True))
                for away, back in (
                        (lambda: os.rename(daemon.data, daemon.data + ".away"), lambda: os.rename(daemon.data + ".away", daemon.data)),
                        (lambda: remove_all(daemon.data), None)):
                    away()
                    with self.assertRaises(StoreError) as refused:
                        store.put(PutRequest(table="default", key=b"lost", value=b"v", overwrite=True))
                    self.assertIn(daemon.data, refused.exception.detail)
                    with Operator(daemon.admin_port) as operator:
                        wait_until("status to say so", lambda operator=operator: "removed or moved" in operator.status(
                            admin.StatusRequest()).state)
                    self.assertEqual(store.get(GetRequest(table="default", key=b"k")).values[0].value, b"v", "reads go on")
                    if back is None:
                        break
                    back()

                    def takes():
                        try:
                            store.put(PutRequest(table="default", key=b"back", value=b"v", overwrite=True))
                        except StoreError:
                            return False
                        return True
                    wait_until("writes to come back by themselves", takes)

    def test_a_disk_unmounted_under_a_node_takes_no_write(self):
        disk = mount(48)
        self.addCleanup(os.rmdir, disk)
        with Workspace() as workspace:
            daemon = workspace.daemon(storage_engine__lsm__disk_reserve_bytes=0)
            daemon.settings["node.data_directory"] = os.path.join(disk, "data")
            daemon.start()
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="default", key=b"k", value=b"v"))
                subprocess.run(["umount", "--lazy", disk], check=True)
                with self.assertRaises(StoreError):
                    store.put(PutRequest(table="default", key=b"lost", value=b"v"))
            daemon.kill()

    def test_files_that_are_removed_are_written_anew_before_a_crash_needs_them(self):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            engine = os.path.join(daemon.data, "engine")
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="default", key=b"before", value=b"v"))
                for directory, _, names in os.walk(daemon.data):
                    for name in names:
                        with contextlib.suppress(FileNotFoundError):  # The node may be renaming a new file.
                            os.remove(os.path.join(directory, name))
                try:  # nothing is synced into a log that no start would find
                    store.put(PutRequest(table="default", key=b"behind", value=b"v", overwrite=True))
                    self.assertTrue([name for name in os.listdir(engine) if name.startswith("log-")], "it has noticed by itself")
                except StoreError as refusal:
                    self.assertIn("was removed while the node was writing to it", refusal.detail)

                def takes():
                    try:
                        store.put(PutRequest(table="default", key=b"behind", value=b"v", overwrite=True))
                    except StoreError:
                        return False
                    return True
                wait_until("writes to be taken again", takes)
            wait_until("its word", lambda: "rewriting them" in daemon.log())
            wait_until("a table file", lambda: any(name.startswith("table-") for name in os.listdir(engine)) and "current" in os.listdir(engine))
            wait_until("the ledger", lambda: "ledger" in os.listdir(daemon.data))
            with Operator(daemon.admin_port) as operator:
                wait_until("status to be quiet", lambda: not operator.status(admin.StatusRequest()).problem)
            daemon.kill()
            daemon.start()
            with Store(daemon.client_port) as store:
                for key in (b"before", b"behind"):
                    self.assertEqual([version.value for version in store.get(GetRequest(table="default", key=key)).values], [b"v"], key)

    def test_it_is_noticed_without_a_write(self):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            remove_all(daemon.data)

            def told():
                with Operator(daemon.admin_port) as operator:
                    return "removed or moved" in operator.status(admin.StatusRequest()).state
            wait_until("status to say so", told)
            code, status = Cli(daemon).json("status")
            self.assertEqual(code, 1, "the verdict knows of it at once: %s" % status["verdict"])


class Damage(unittest.TestCase):
    """Bytes changed in every kind of file of a stopped node."""

    COUNT = 3000

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        daemon = cls.workspace.daemon(storage_engine__lsm__memtable_bytes="256 KiB", **UNHURRIED).start()
        with Store(daemon.client_port) as store:
            for at in range(0, cls.COUNT, 100):
                items = [PutItem(key=b"d%05d" % i, value=value_of(i), overwrite=True) for i in range(at, at + 100)]
                answer = store.multi_put(MultiPutRequest(table="default", items=items))
                if any(item.status != constants.STATUS_OK for item in answer.items):
                    raise AssertionError(answer)
        wait_at_rest(daemon)
        daemon.kill()
        cls.settings = daemon.settings
        cls.image = daemon.data

    def files(self, root):
        out = []
        for folder, _, names in os.walk(root):
            out += [os.path.join(folder, name) for name in names if os.path.getsize(os.path.join(folder, name)) > 0]
        return sorted(out)

    def filled(self, name):
        """Bytes in use: files are made longer ahead of what is written to them."""
        with open(os.path.join(self.image, name), "rb") as file:
            return max(1, len(file.read().rstrip(b"\0")))

    def judge(self, daemon, what):
        """Starts it over the damage: a refusal in words, or service without a single wrong answer."""
        daemon.launch()

        def decided():
            return not daemon.alive() or READY.search(daemon.log())

        wait_until("a decision about " + what, decided)
        if not daemon.alive():
            self.assertGreater(daemon.process.returncode, 0, "ended by a signal over %s:\n%s" % (what, daemon.log()))
            self.assertGreater(len(daemon.log().strip()), 20, "refused without a reason over " + what)
            return "refused"
        daemon.start_found()
        errors = 0
        with Store(daemon.client_port) as store:
            for at in range(0, self.COUNT, 500):
                keys = [b"d%05d" % i for i in range(at, at + 500)]
                for i, item in zip(range(at, at + 500), store.multi_get(MultiGetRequest(table="default", keys=keys[:1000])).items):
                    if item.status != constants.STATUS_OK:
                        self.assertIn(item.error_code, (constants.ERROR_CORRUPT, constants.ERROR_IO), item.detail)
                        errors += 1
                    else:
                        self.assertEqual([version.value for version in item.values], [value_of(i)],
                                         "%s: a wrong or missing value without an error for %s" % (what, item.key))
        daemon.kill()
        return "errors" if errors else "unharmed"

    def damaged(self, number, change):
        """A copy of the image with one change, given as change(path of the copy)."""
        daemon = self.workspace.daemon("damaged%s" % number)
        daemon.settings.update({**self.settings, "node.data_directory": daemon.data})
        shutil.copytree(self.image, daemon.data)
        what = change(daemon.data)
        outcome = self.judge(daemon, what)
        shutil.rmtree(daemon.data)
        return outcome, what

    def test_flipped_bits_in_every_kind_of_file(self):
        chance = random.Random(3)
        kinds = {}
        for path in self.files(self.image):
            name = os.path.relpath(path, self.image)
            kind = "".join("#" if c.isdigit() else c for c in name)
            kinds.setdefault(kind, []).append(name)
        self.assertGreaterEqual(len(kinds), 3, kinds)
        outcomes, number = {}, 0
        for kind, names in sorted(kinds.items()):
            # The kill may have left a file that is not part of the data yet, or no more: so one bit in each, more in two.
            chosen = {max(names), max(names, key=self.filled)}
            for name in sorted(names):
                size = self.filled(name)
                places = {size // 2, size - 1} if BRIEF else {0, size // 3, size // 2, size - 1, chance.randrange(size)}
                for place in sorted(places if name in chosen else {size // 2}):
                    def flip(root, name=name, place=place):
                        with open(os.path.join(root, name), "r+b") as file:
                            file.seek(place)
                            byte = file.read(1)[0]
                            file.seek(place)
                            file.write(bytes([byte ^ 0x40]))
                        return "a flipped bit at %d of %s (%d bytes in use)" % (place, name, size)

                    number += 1
                    with self.subTest(name=name, place=place):
                        outcome, what = self.damaged(number, flip)
                        outcomes.setdefault(kind, []).append(outcome)
        noticed = [kind for kind, all_ in outcomes.items() if set(all_) != {"unharmed"}]
        self.assertTrue(all(any(word in kind for kind in noticed) for word in ("table-", "log-", "manifest-", "ledger")), outcomes)

    def test_a_cut_file_and_a_missing_file(self):
        number = 0
        for path in self.files(self.image):
            name = os.path.relpath(path, self.image)
            if os.path.basename(name) == "lock":
                continue
            for verb in ("cut", "remove"):
                def change(root, verb=verb, name=name):
                    path = os.path.join(root, name)
                    if verb == "remove":
                        os.remove(path)
                    else:
                        os.truncate(path, os.path.getsize(path) // 2)
                    return "%s %s" % (verb, name)

                number += 1
                if number > (6 if BRIEF else 24):
                    return
                with self.subTest(verb=verb, name=name):
                    self.damaged("x%d" % number, change)


class Mending(unittest.TestCase):
    def test_a_torn_tail_of_the_log_is_no_damage(self):
        """What a crash in the middle of a write leaves: bytes behind the last whole record."""
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            load = Load(daemon.client_port, writers=2)
            wait_until("some acknowledged writes", lambda: load.count > 100)
            daemon.kill()
            load.join()
            engine = os.path.join(daemon.data, "engine")
            logs = [os.path.join(engine, name) for name in os.listdir(engine) if name.startswith("log-")]
            newest = max(logs, key=os.path.getmtime)
            with open(newest, "ab") as out:
                out.write(b"\x07\x01torn")
            daemon.start()
            load.check(self, daemon.client_port)

    def flip(self, path, at):
        with open(path, "r+b") as file:
            file.seek(at)
            byte = file.read(1)[0]
            file.seek(at)
            file.write(bytes([byte ^ 0x40]))

    def test_what_a_scrub_finds_while_the_node_has_all_of_it_costs_no_start(self):
        """Rot in the log, the manifest and the end of a table file, then every file of the engine gone."""
        with Workspace() as workspace:
            daemon = workspace.daemon(storage_engine__lsm__memtable_bytes="256 KiB", **UNHURRIED).start()
            engine = os.path.join(daemon.data, "engine")
            keys = [b"r%05d" % i for i in range(2000)]
            with Store(daemon.client_port) as store:
                for at in range(0, len(keys), 100):
                    items = [PutItem(key=keys[i], value=value_of(i), overwrite=True) for i in range(at, at + 100)]
                    store.multi_put(MultiPutRequest(table="default", items=items))

            def files(prefix):
                return sorted(os.path.join(engine, name) for name in os.listdir(engine) if name.startswith(prefix))

            def rot(prefix, place):
                path = max(files(prefix), key=os.path.getsize) if prefix == "table-" else files(prefix)[-1]
                self.flip(path, place if place >= 0 else os.path.getsize(path) + place)

            def lose_all():
                for path in files(""):
                    os.remove(path)

            for what, harm in {"log": lambda: rot("log-", 100), "manifest": lambda: rot("manifest-", 100),
                               "table": lambda: rot("table-", -10), "all": lose_all,
                               "ledger": lambda: self.flip(os.path.join(daemon.data, "ledger"), 50)}.items():
                with self.subTest(what=what):
                    wait_at_rest(daemon)
                    harm()
                    code, found = Cli(daemon).json("scrub")
                    self.assertEqual((code, {bad["healing"] for bad in found["bad"]}), (0, {"rewritten"}), found)
                    code, found = Cli(daemon).json("scrub")
                    self.assertEqual((code, found["bad"]), (0, []))
                    daemon.terminate()
                    daemon.start()
                    with Store(daemon.client_port) as store:
                        for i, item in enumerate(store.multi_get(MultiGetRequest(table="default", keys=keys[:1000])).items):
                            self.assertEqual([version.value for version in item.values], [value_of(i)], keys[i])

    def test_a_scrub_tells_that_the_directory_is_gone(self):
        for is_known in (False, True):
            with self.subTest(is_known=is_known):
                self.scrub_without_directory(is_known)

    def scrub_without_directory(self, is_known):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="default", key=b"key", value=b"value", overwrite=True))
            remove_all(daemon.data)
            if is_known:
                wait_until("the node to notice", lambda: "was removed or moved" in daemon.log())
            code, found = Cli(daemon).json("scrub")
            self.assertEqual((code, {bad["healing"] for bad in found["bad"]}), (1, {"kept"}), found)
            wait_until("its word", lambda: b"cannot be rewritten" in Cli(daemon)("status").stdout)
