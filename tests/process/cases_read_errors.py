"""Disks whose reads fail with EIO: a bad sector is repaired from the other replicas, and an error that passes loses nothing."""

import os
import shutil
import subprocess
import time
import unittest

from cases_disk import wait_at_rest
from cases_wiped import ALL, SETTINGS, fill, filled_keys
from cluster import Cluster
from harness import SANITIZER, Cli, Workspace, wait_until
from traffic import lost

# The file FAULT_FILE holds an inode and an offset, or two zeros for a disk that can serve only what the page cache has.
FAILING_DISK = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
static int is_cached(int file, off_t at) {
    unsigned char state = 0;
    void* page = mmap(0, 1, PROT_READ, MAP_SHARED, file, at - at % getpagesize());
    mincore(page, 1, &state);
    munmap(page, 1);
    return state & 1;
}
static int fails(int file, size_t size, off_t at) {
    long inode = -1, offset = 0;
    struct stat facts;
    FILE* fault = fopen(getenv("FAULT_FILE"), "r");
    if (fault == NULL) return 0;
    int fields = fscanf(fault, "%ld %ld", &inode, &offset);
    fclose(fault);
    if (fields != 2 || fstat(file, &facts) != 0 || at >= facts.st_size) return 0;
    return inode == 0 ? !is_cached(file, at) : facts.st_ino == inode && at < offset + 512 && offset < at + size;
}
ssize_t pread64(int file, void* into, size_t size, off_t at) {
    return fails(file, size, at) ? (errno = EIO, -1) : syscall(SYS_pread64, file, into, size, at);
}
ssize_t preadv64v2(int file, const struct iovec* into, int count, off_t at, int flags) {
    return fails(file, into->iov_len, at) ? (errno = EAGAIN, -1) : syscall(SYS_preadv2, file, into, count, at, 0, flags);
}
"""
# This is longer than the engine retries a read before it gives the block up.
OUTAGE_S = 15


def largest_sstable(daemon):
    engine = os.path.join(daemon.data, "engine")
    return max((os.path.join(engine, name) for name in os.listdir(engine) if name.startswith("table-")), key=os.path.getsize)


class ReadErrors(unittest.TestCase):
    long = True

    def start(self, nodes, keys=3000, memtable="256 KiB"):
        """Starts a cluster with data in SSTables. The disk of each node can be made to fail, by default the last one's."""
        if shutil.which("cc") is None or SANITIZER != "none":
            self.skipTest("a failing disk is played by a library, which needs cc and a build without sanitizers")
        self.workspace = self.enterContext(Workspace())
        library = self.workspace.file("failing.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, self.workspace.file("failing.c", FAILING_DISK)], check=True)
        self.cluster = Cluster(self.workspace, nodes, **SETTINGS, storage_engine__lsm__memtable_bytes=memtable,
                               storage_engine__lsm__block_cache_bytes="0")
        self.ill, self.daemon = nodes - 1, self.cluster.daemons[-1]
        for node, daemon in enumerate(self.cluster.daemons):
            daemon.environment.update(LD_PRELOAD=library, FAULT_FILE=self.workspace.file("fault%d" % node))
        self.cluster.start()
        self.cli, self.keys = Cli(self.daemon), filled_keys(keys)
        self.assertEqual(fill(self.cluster, self.keys)[:3], [])
        wait_at_rest(self.daemon)
        self.sstable = largest_sstable(self.daemon)

    def fail_sector(self):
        facts = os.stat(self.sstable)
        self.workspace.file("fault%d" % self.ill, "%d %d" % (facts.st_ino, facts.st_size // 2))

    def mend(self):
        os.remove(self.workspace.file("fault%d" % self.ill))

    def problem(self):
        return self.cluster.status(self.ill).problem or ""

    def lost(self):
        with self.cluster.store(self.ill) as store:
            return lost(store, self.keys, ALL)

    def assert_recovers(self):
        wait_until("a status without problems", lambda: not self.problem() and self.cli("status").stdout.startswith(b"Healthy"), patience_s=90)
        self.assertEqual(self.lost()[:5], [])

    def test_a_bad_sector_is_kept_while_no_other_replica_is_up_and_is_then_repaired(self):
        self.start(3)
        self.fail_sector()
        for other in (0, 1):
            self.cluster.terminate(other)
        code, found = self.cli.json("scrub")
        self.assertEqual((code, {bad["healing"] for bad in found["bad"]}), (1, {"kept"}), found)
        wait_until("the reason", lambda: "may be the last copy" in self.problem())
        self.assertEqual(self.cluster.counter(self.ill, "blocks_discarded"), 0)
        self.cluster.heal()
        wait_until("a discarded block", lambda: self.cluster.counter(self.ill, "blocks_discarded") > 0)
        wait_until("a clean scrub", lambda: self.cli.json("scrub")[1]["bad"] == [], patience_s=90)
        self.assert_recovers()

    def check_damage_on_every_replica(self, damage):
        """Damages another part of the token range on each node, so that every key still has an intact replica."""
        self.start(2, keys=500, memtable="64 KiB")
        for daemon in self.cluster.daemons:
            wait_at_rest(daemon)
        # So few keys share a bucket of the Merkle tree, which each node must scan after its restart to answer for a part of it.
        for node, daemon in enumerate(self.cluster.daemons):
            self.cluster.terminate(node)
            sstable = largest_sstable(daemon)
            damage(node, sstable, os.path.getsize(sstable) * (2 * node + 1) // 5)
        self.cluster.heal()
        for node, daemon in enumerate(self.cluster.daemons):
            self.assertEqual(Cli(daemon)("scrub", "--no-wait").returncode, 0)
            wait_until("a discarded block", lambda: self.cluster.counter(node, "blocks_discarded"), patience_s=60)
        self.assert_recovers()

    def test_bad_sectors_in_different_keys_of_all_replicas_are_repaired(self):
        self.check_damage_on_every_replica(
            lambda node, sstable, offset: self.workspace.file("fault%d" % node, "%d %d" % (os.stat(sstable).st_ino, offset)))

    def test_wrong_checksums_in_different_keys_of_all_replicas_are_repaired(self):
        def overwrite(node, sstable, offset):
            with open(sstable, "r+b") as file:
                file.seek(offset)
                file.write(b"damage")

        self.check_damage_on_every_replica(overwrite)

    def test_a_disk_that_fails_every_read_warns_and_keeps_its_data(self):
        self.start(3)
        with open(self.sstable, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.workspace.file("fault%d" % self.ill, "0 0")
        if self.cli("scrub").returncode == 0:
            self.skipTest("this file system keeps all files in memory")
        for _ in range(OUTAGE_S):
            self.assertIn("cannot be read", self.problem())
            time.sleep(1)
        self.assertIn("the disk fails every read", self.problem())
        refusal = Cli(self.cluster.daemons[0])("node", "safe-to-stop", self.cluster.status(1).name)
        self.assertIn(b"has a damaged data file", refusal.stdout + refusal.stderr)
        self.assertNotEqual(refusal.returncode, 0)
        self.mend()
        self.assert_recovers()
        self.assertEqual(self.cluster.counter(self.ill, "blocks_discarded"), 0)


if __name__ == "__main__":
    unittest.main()
