"""A table costs only what it holds, however much other data the node has. The cases count bytes and files of a real node, and so
include whatever the coordinator, the replica and the background work add to the engine's share. The node has only one sorted level,
and tests/contract/engine/cost_test.cc covers deeper trees."""

import os
import random
import unittest

from cases_disk import wait_at_rest
from client import *  # noqa: F403
from conversion import fill
from followers import ok
from harness import UNHURRIED, Cli, Workspace, wait_until
from lsm_files import sstables

SMALL_KEYS = [b"small-%02d" % number for number in range(20)]
BULK_BYTES = 16 << 20


class BesideMuchData(unittest.TestCase):
    """The tables `small` and `empty` were created between two large ones, so their keys lie in the middle of the tree."""

    @classmethod
    def setUpClass(cls):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.daemon = workspace.daemon(storage_engine__lsm__memtable_bytes="1MiB", storage_engine__lsm__table_bytes="1MiB",
                                      sync__mode="interval", **UNHURRIED).start()
        for table in "before", "small", "empty", "after":
            ok(Cli(cls.daemon), "table", "create", table)
        noise = random.Random(1)
        with Store(cls.daemon.client_port) as store:
            for number, key in enumerate(SMALL_KEYS):  # This spreads the small table over all flushes.
                fill(store, [key], "small")
                for table in "before", "after":
                    items = [PutItem(key=b"%d-%d" % (number, at), value=noise.randbytes(2048), overwrite=True)
                             for at in range(BULK_BYTES // 2048 // 2 // len(SMALL_KEYS))]
                    wait_until("the writes", lambda: not any(
                        item.error_code for item in store.multi_put(MultiPutRequest(table=table, items=items)).items))
        # This start flushes the rest of the commit log, and by the next one all of level 0 is due for compaction. If an SSTable that
        # was flushed by a start stayed there, the engine would sample it in the background, and those reads would count for a scan.
        cls.daemon.terminate()
        cls.daemon.settings["storage_engine.lsm.l0_compact_tables"] = 1
        cls.daemon.start()

    def restart(self):
        """Leaves the node with empty memtables and caches, with all SSTables in level 1, and with no compaction due."""
        self.assertEqual(self.daemon.terminate(), 0)
        wait_at_rest(self.daemon.start())

    def read_bytes(self):
        """Counts what the node has asked the kernel for, whether or not the page cache had it."""
        with open("/proc/%d/io" % self.daemon.process.pid) as counts:
            return int(dict(line.split(": ") for line in counts)["rchar"])

    def scan(self, table, limit):
        """Returns the keys of the table's first page, and the number of bytes that the node read meanwhile."""
        before = self.read_bytes()
        with Store(self.daemon.client_port) as store:
            keys = [entry.key for entry in store.scan(ScanRequest(table=table, limit=limit)).entries]
        return sorted(keys), self.read_bytes() - before

    def test_a_cold_scan_of_twenty_keys_reads_at_most_256_kib(self):
        self.restart()
        keys, read = self.scan("small", 100)
        self.assertEqual(keys, SMALL_KEYS)
        self.assertLessEqual(read, 256 << 10)
        self.assertGreater(self.scan("after", 400)[1], 256 << 10, "the count must include reads of SSTables")

    def test_dropping_an_empty_table_writes_no_sstable(self):
        self.restart()
        before = sstables(self.daemon)
        self.assertGreater(sum(os.path.getsize(os.path.join(self.daemon.data, "engine", name)) for name in before), BULK_BYTES * 0.9)
        ok(Cli(self.daemon), "table", "drop", "empty", "--yes")
        wait_until("the engine to finish the drop", lambda: self.engine_statistics()["hidden_ranges"] == "0")
        self.restart()
        self.assertEqual(sstables(self.daemon), before)

    def engine_statistics(self):
        with Operator(self.daemon.admin_port) as operator:
            return {fact.name: fact.text for fact in operator.status(admin.StatusRequest()).engine}
