"""Converts nodes from lsm to rocksdb and back. The extended check `rocksdb` runs these cases by setting ASHLAR_ROCKSDB=1."""

import os
import random
import time
import unittest

from client import *  # noqa: F403
from conversion import RoundTripConversion, convert, fill, plugins_with, start_conversion
from harness import BUILD, UNHURRIED, Workspace
from traffic import lost

ROCKSDB = os.path.join(BUILD, "plugins", "storage_engine", "rocksdb", "storage_engine_rocksdb.so")


def load_tests(_loader, cases, _pattern):
    return cases if os.environ.get("ASHLAR_ROCKSDB") == "1" else unittest.TestSuite()


class Rolling(RoundTripConversion, unittest.TestCase):
    engine, module = "rocksdb", ROCKSDB


class KilledConversions(unittest.TestCase):
    def test_conversions_that_are_killed_at_random_moments_lose_nothing(self):
        workspace = self.enterContext(Workspace())
        daemon = workspace.daemon(plugins__directory=plugins_with(workspace, ROCKSDB), storage_engine__lsm__memtable_bytes="256KiB",
                                  storage_engine__rocksdb__memtable_bytes="256KiB", **UNHURRIED).start()
        keys = [b"key-%d" % number for number in range(10_000)]
        with Store(daemon.client_port) as store:
            fill(store, keys)
        daemon.kill()
        chance = random.Random(1)
        for engine in ["rocksdb", "lsm"] * 3:
            for stage, longest_s in [("copying", 0.1), ("verifying", 0.05), ("replacing", 0.002), ("replacing", 0.002)]:
                with start_conversion(daemon, engine) as process:
                    if any(line.startswith(stage) for line in process.stdout):
                        time.sleep(chance.uniform(0, longest_s))
                    process.kill()
            code, said = convert(daemon, engine)
            self.assertEqual(code, 0, said)
            with Store(daemon.start().client_port) as store:
                self.assertEqual(lost(store, keys), [])
            daemon.kill()
