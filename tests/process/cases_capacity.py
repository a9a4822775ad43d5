"""Real nodes measure their scarcest resource, and the capacity advice names it."""

import json
import os
import shutil
import subprocess
import sys
import threading
import unittest

import conversion
from cluster import QUICK, Cluster
from harness import SANITIZER, Cli, Workspace, wait_until
from lsm_files import SMALL_FILES, sstables
from traffic import ALL

from ashlar_thrift.ttypes import GetRequest, MultiGetRequest, StoreError

# While a file exists, the volume serves one read at a time in 10 ms, and the page cache holds nothing.
LIMITED_VOLUME = """
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
static pthread_mutex_t volume = PTHREAD_MUTEX_INITIALIZER;
ssize_t pread(int file, void* into, size_t size, off_t at) {
    if (access(getenv("LIMITED_WHILE"), F_OK) == 0) {
        pthread_mutex_lock(&volume);
        usleep(10000);
        pthread_mutex_unlock(&volume);
    }
    return syscall(SYS_pread64, file, into, size, at);
}
ssize_t pread64(int file, void* into, size_t size, off64_t at) { return pread(file, into, size, at); }
ssize_t preadv2(int file, const struct iovec* into, int count, off_t at, int flags) { return errno = EAGAIN, -1; }
ssize_t preadv64v2(int file, const struct iovec* into, int count, off64_t at, int flags) { return errno = EAGAIN, -1; }
"""


class ScarcestResource(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.stop = threading.Event()

    def cluster(self, **settings):
        return Cluster(self.workspace, 3, partitioner__equal_partitions__partitions="64", **QUICK, **settings)

    def wait_for_advice(self, cluster, state, *options):
        """Returns the advice once it has this state."""
        found = {}

        def has_state():
            done = Cli(cluster.daemons[0])("cluster", "advice", "--json", "--scale-up-after", "10s", "--machine-time", "0s", *options)
            found.update(*json.loads(done.stdout).get("advice", []) if done.returncode == 0 else [])
            return found.get("state") == state

        wait_until("advice in the state " + state, has_state)
        return found

    def keep_reading(self, cluster, read):
        def run(number):
            with cluster.store(number) as store:
                while not self.stop.wait(0.01):
                    try:
                        read(store)
                    except StoreError:
                        pass  # An overloaded node may reject a request.

        for thread in [threading.Thread(target=run, args=(number,)) for number in range(3)]:
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(self.stop.set)

    @unittest.skipIf(shutil.which("cc") is None or SANITIZER != "none", "a library limits the volume, which needs cc and a build without sanitizers")
    def test_saturated_volumes_call_for_more_nodes(self):
        library = self.workspace.file("volume.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, self.workspace.file("volume.c", LIMITED_VOLUME)], check=True)
        cluster = self.cluster(storage_engine__lsm__block_cache_bytes=0, **SMALL_FILES)
        for daemon in cluster.daemons:
            daemon.environment.update(LD_PRELOAD=library, LIMITED_WHILE=self.workspace.file("limited"))
        cluster.start()
        keys = [b"key-%04d" % number for number in range(4000)]
        with cluster.store(0) as store:
            conversion.fill(store, keys, options=ALL)
        wait_until("SSTables at every node", lambda: all(map(sstables, cluster.daemons)))
        self.workspace.file("limited", "yes")
        self.keep_reading(cluster, lambda store: store.multi_get(MultiGetRequest(table="default", keys=keys[:16], options=ALL)))
        advice = self.wait_for_advice(cluster, "short")
        self.assertEqual(advice["resource"], "disk_reads", advice)
        self.assertGreater(advice["wanted"], 3, advice)

    def test_the_limit_of_the_memory_engine_calls_for_more_nodes(self):
        cluster = self.cluster(storage_engine__use="memory", storage_engine__memory__capacity_bytes="4MiB").start()
        with cluster.store(0) as store:
            conversion.fill(store, [b"key-%04d" % number for number in range(1000)], options=ALL)
        self.assertEqual(self.wait_for_advice(cluster, "short", "--target-disk", "1")["resource"], "memory")

    @unittest.skipUnless(os.path.exists("/proc/self/schedstat"), "the kernel does not count the time that threads wait for a CPU")
    def test_nodes_that_another_process_starves_call_for_more_nodes(self):
        cluster = self.cluster().start()
        cpu = {min(os.sched_getaffinity(0))}
        rival = subprocess.Popen([sys.executable, "-c", "import time\nwhile time.process_time() < 60: pass"])
        self.addCleanup(rival.wait)
        self.addCleanup(rival.kill)
        os.sched_setaffinity(rival.pid, cpu)
        for daemon in cluster.daemons:
            for thread in map(int, os.listdir(f"/proc/{daemon.process.pid}/task")):
                os.sched_setaffinity(thread, cpu)
                os.setpriority(os.PRIO_PROCESS, thread, 15)
        keys = [b"key-%04d" % number for number in range(100)]
        self.keep_reading(cluster, lambda store: store.multi_get(MultiGetRequest(table="default", keys=keys, options=ALL)))
        self.assertEqual(self.wait_for_advice(cluster, "short", "--target-load", "30")["resource"], "processor")

    def test_a_hot_key_is_named_instead_of_calling_for_more_nodes(self):
        cluster = self.cluster().start()
        self.keep_reading(cluster, lambda store: store.get(GetRequest(table="default", key=b"popular", options=ALL)))
        advice = self.wait_for_advice(cluster, "uneven", "--target-requests", "5", "--target-load", "100", "--target-disk", "100")
        self.assertEqual(advice["wanted"], 3, advice)
        self.assertIn("'popular'", advice["sentence"])
