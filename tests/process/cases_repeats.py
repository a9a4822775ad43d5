"""A node is cut off from its peers but not from the client. A write that the library sends to that node and then retries on another
must be applied only once."""

import concurrent.futures
import os
import sys

from cluster import WholeCluster
from harness import ROOT, wait_until
from network import inside

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402

KEYS = 30


class LibraryRetries(WholeCluster):
    name = "repeats"
    cables = True

    def connect(self, **more):
        store = ashlar.connect([daemon.endpoint for daemon in self.cluster.daemons], **more)
        self.addCleanup(store.close)
        return store

    def stays(self, afterwards, expected):
        """Writes each key while n3 is cut off, calls `afterwards` on it, and asserts that the key still has the value `expected`
        after the network has healed. Each key has its own client, which does not know yet that n3 is cut off."""
        keys = ["%s-%d" % (self._testMethodName, number) for number in range(KEYS)]
        repeated = set()

        def connected(key):
            def note(event):
                if event.call == "put" and event.attempt > 1:
                    repeated.add(key)

            with inside(self.network.router):
                # The default timeout leaves a busy machine too little time for a retry after the attempt on n3.
                table = self.connect(on_call=note, timeout=20).table("default", values="text")
                table.put(key, "before")
                return table, table.get(key)

        def write(key, table, entry):
            with inside(self.network.router):
                entry.value = "twice"
                table.save(entry)
                afterwards(table, key)
                return table.get(key).value

        with concurrent.futures.ThreadPoolExecutor(KEYS) as threads:
            tables, entries = zip(*map(connected, keys))
            self.network.part([2], [0, 1])
            self.assertEqual(list(threads.map(write, keys, tables, entries)), [expected] * KEYS)
        self.assertTrue(repeated, "no write went to the node that is cut off")
        wait_until("the first tries to wait at that node", lambda: self.cluster.hints_owed_by(2) >= len(repeated))
        self.network.heal()
        self.cluster.wait_settled()
        with inside(self.network.router):
            table = self.connect(consistency="all", timeout=20).table("default", values="text", merge=" and ".join)
            self.assertEqual({key: table.get(key).value for key in keys}, dict.fromkeys(keys, expected))

    def test_a_removed_value_does_not_come_back_when_the_first_attempt_arrives_late(self):
        self.stays(lambda table, key: table.remove(key), None)

    def test_a_replaced_value_does_not_return_as_a_sibling_after_a_hundred_later_writes(self):
        def replace(table, key):
            for number in range(1, 101):
                table.put(key, str(number))

        self.stays(replace, "100")
