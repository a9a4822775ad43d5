"""The memory plan: the manual's figures are those of ashlard, and nodes stay within a real limit under every kind of load at once."""

import collections
import os
import random
import re
import signal
import statistics
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import manual
from client import *  # noqa: F403
from cluster import Cluster
from harness import ASHLARD, BRIEF, ROOT, SANITIZER, Cli, Workspace, clean_environment, plugin_directory, wait_until

sys.path.append(os.path.join(ROOT, "tests", "bench", "workloads"))

from memory_limit import InvalidRun, memory_limit  # noqa: E402

MEBIBYTE = 1 << 20


def printed_plan(*settings):
    """Returns the MiB of each pool that `ashlard --memory-plan` prints, with the rows of one name added up."""
    words = [ASHLARD, "--config", "/dev/null", "--plugins", plugin_directory(), "--memory-plan", *("--set=" + setting for setting in settings)]
    printed = subprocess.run(words, check=True, capture_output=True, text=True, env=clean_environment()).stdout
    pools = collections.Counter()
    for name, size in re.findall(r"^(\S.*?) +(\d+)(?:  \S+)?$", printed, re.M):
        pools[name] += int(size)
    return pools


def peak_mebibytes(node):
    """Returns the most memory that the node has used, apart from its code, which belongs to the page cache and can be reclaimed."""
    with open("/proc/%d/status" % node.process.pid) as status:
        code_kib = int(re.search(r"RssFile:\s+(\d+) kB", status.read())[1])
    return (node.resident_kib(most=True) - code_kib) // 1024


class Figures(unittest.TestCase):
    CLUSTERED = ("cluster.initial_size=3", "cluster.seeds=127.0.0.1:7314")
    PAGE = "docs/internals/operating-limits.md"

    def test_the_table_of_the_manual_is_the_plan_of_a_node_in_a_cluster(self):
        table = re.search(r"^\| Pool \|.*\n.*\n(\|.*\n)+", manual.page(self.PAGE, "The pools"), re.M)[0]
        header, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()]
        columns = [(at, size) for at, size in enumerate(header) if re.fullmatch(r"\d+ [MG]iB", size)]
        self.assertGreater(len(columns), 1)
        for at, size in columns:
            with self.subTest(size):
                plan = printed_plan("node.memory_bytes=" + size, *self.CLUSTERED)
                available = plan.pop("Available")
                if available < int(size.split()[0]) * (1024 if "GiB" in size else 1):
                    self.skipTest("this machine has less memory")
                self.assertEqual({row[0]: int(row[at].replace(",", "")) for row in rows}, dict(plan))
                self.assertLessEqual(plan["Total"], available)

    def test_the_manual_names_the_pools_that_other_settings_add(self):
        plan = printed_plan("threads.io=1", "security.mode=both", "security.bundle=/none.pem")
        text = manual.page(self.PAGE, "The pools")
        self.assertIn("TLS connections", plan)
        self.assertEqual([name for name in plan if name != "Available" and "| %s |" % name not in text], [])


class MemoryCheck(unittest.TestCase):
    WARNING = "node.memory_bytes is 256 MiB: lower limits.buffer_bytes, or raise node.memory_bytes"

    def node(self, **settings):
        return self.enterContext(Workspace()).daemon(node__memory_bytes="256 MiB", **settings)

    def reload(self, node, buffer_bytes):
        node.settings["limits.buffer_bytes"] = buffer_bytes
        node.write_config()
        node.process.send_signal(signal.SIGHUP)

    def test_a_node_whose_settings_exceed_its_memory_warns_and_serves(self):
        node = self.node(limits__buffer_bytes="1 GiB").start()
        node.wait_told(self.WARNING)
        with Store(node.client_port) as store:
            store.put(PutRequest(table="default", key=b"key", value=b"value"))

    def test_the_commands_that_inspect_a_configuration_give_the_same_warning(self):
        node = self.node(limits__buffer_bytes="1 GiB")
        node.write_config()
        plan = subprocess.run([ASHLARD, "--config", node.config, "--memory-plan"], capture_output=True, env=clean_environment())
        for printed in (plan, Cli(endpoints="127.0.0.1:1")("config", "check", node.config, "--ashlard", ASHLARD)):
            self.assertEqual(printed.returncode, 0)
            self.assertIn(self.WARNING, printed.stderr.decode())

    def test_a_reload_repeats_the_check(self):
        node = self.node().start()
        self.reload(node, "80 MiB")
        node.wait_told("node.memory_bytes is 256 MiB: restart the node")
        self.reload(node, "1 GiB")
        node.wait_told(self.WARNING)
        self.assertNotIn("require a restart", node.log(), "the operator has changed no setting that needs one")


@unittest.skipUnless(SANITIZER == "none", "a sanitizer multiplies the memory")
class AllAtOnce(unittest.TestCase):
    """Three nodes, each in a cgroup with little memory, and clients that together ask for several times that much."""

    long = True
    CLIENTS_OF_A_KIND, SECONDS = 6, 6 if BRIEF else 20
    OPTIONS = RequestOptions(timeout_ms=30_000)
    # A node that has no memory refuses a request. On a busy machine it may also time out, or find its send queues full.
    UNDER_LOAD = (constants.ERROR_OVERLOADED, constants.ERROR_TIMED_OUT, constants.ERROR_UNAVAILABLE)

    def start(self, mebibytes, **settings):
        try:
            launchers = [self.enterContext(memory_limit(mebibytes * MEBIBYTE, "n%d" % number)) for number in range(3)]
        except InvalidRun:
            self.skipTest("no cgroup with a memory limit can be created here")
        self.cluster = Cluster(self.enterContext(Workspace()), 3, limits__frame_timeout="1 h", **settings)
        for node, launcher in zip(self.cluster.daemons, launchers):
            node.command = launcher + node.command
        self.cluster.start()

    def requests(self, value_bytes, siblings):
        """Stores the keys, and returns a function for each kind of request, which returns the results of its items."""
        value, small = os.urandom(value_bytes), os.urandom(9000)
        per_batch = min(10 * MEBIBYTE // value_bytes, 1000)
        keys = [b"large %d" % number for number in range(per_batch)]
        crowded = [b"siblings %d" % number for number in range(8)]
        small_keys = [b"small %d" % number for number in range(1000)]

        def put(store, key, **more):
            return [store.put(PutRequest(table="default", key=key, value=value, options=self.OPTIONS, **more))]

        def multi_put(store, names, each):
            items = [PutItem(key=name, value=each, overwrite=True) for name in names]
            return store.multi_put(MultiPutRequest(table="default", items=items, options=self.OPTIONS)).items

        def multi_get(store, names):
            return store.multi_get(MultiGetRequest(table="default", keys=names, options=self.OPTIONS)).items

        def large_puts(store):
            # Concurrent writes leave siblings, and a key whose siblings would exceed 8 MiB refuses the write as invalid.
            is_shared = value_bytes * 2 * self.CLIENTS_OF_A_KIND < 8 * MEBIBYTE
            return multi_put(store, keys if is_shared else [key + os.urandom(8) for key in keys], value)

        def replace_siblings(store):
            key = b"changing %d" % random.randrange(1 << 30)
            return [put(store, key, overwrite=number == 0)[0] for number in range(siblings // 3 + 1)]

        with self.cluster.store(0) as store:
            for key in keys + crowded * siblings:
                put(store, key)
        return {
            "large puts": large_puts,
            "small puts": lambda store: multi_put(store, small_keys, small),
            "large gets": lambda store: multi_get(store, keys),
            "sibling puts": replace_siblings,
            "sibling gets": lambda store: multi_get(store, random.sample(crowded, 2)),
            "scans": lambda store: [store.scan(ScanRequest(table="default", reverse=random.random() < 0.5, options=self.OPTIONS))],
        }

    def errors_of(self, request, store):
        """Returns the error code of each item, with None for a success."""
        try:
            return [getattr(item, "error_code", None) for item in request(store)]
        except StoreError as error:
            return [error.error_code]

    def keep_asking(self, request, node, end):
        errors = collections.Counter()
        while time.monotonic() < end and self.cluster.daemons[node].alive():
            try:
                with self.cluster.store(node) as store:
                    while time.monotonic() < end:
                        errors.update(self.errors_of(request, store))
            except (OSError, TTransport.TTransportException):
                time.sleep(0.05)  # A node whose buffers are full may close connections.
        return errors

    def survive(self, value_bytes, siblings, served, mebibytes=256, **settings):
        """`served` is `all` if an idle node has room for every item of a batch, and otherwise `any`."""
        self.start(mebibytes, **settings)
        requests = self.requests(value_bytes, siblings)
        end = time.monotonic() + self.SECONDS
        # The first node gets two thirds of the clients.
        with ThreadPoolExecutor(len(requests) * self.CLIENTS_OF_A_KIND) as pool:
            clients = [pool.submit(self.keep_asking, request, max(number - 3, 0), end)
                       for request in requests.values() for number in range(self.CLIENTS_OF_A_KIND)]
        errors = sum((client.result() for client in clients), collections.Counter())
        for node in self.cluster.daemons:
            self.assertTrue(node.alive(), "%s ended with %s" % (node.name, node.process.returncode))
            self.assertNotIn("of memory, but", node.log())
        peaks = [peak_mebibytes(node) for node in self.cluster.daemons]
        print("peak resident MiB: %s; items by error code: %s" % (peaks, dict(errors)), file=sys.stderr)
        # The peak of a single node depends on how its threads are scheduled, because a delayed read keeps flushed memtables alive.
        self.assertLess(statistics.median(peaks), 0.9 * mebibytes, "the kernel needs some of the limit, for sockets and the page cache")
        self.assertLessEqual(set(errors), {None, *self.UNDER_LOAD})
        self.assertGreater(errors[None], 0)
        self.assertGreater(errors[constants.ERROR_OVERLOADED], 0, "the load did not reach any limit")
        with self.cluster.store(0) as store:
            for name, request in requests.items():
                wait_until("the idle node to serve " + name,
                           lambda request=request: served(error is None for error in self.errors_of(request, store)))

    def test_with_the_default_settings(self):
        self.survive(10_000, siblings=90, served=all)

    def test_with_entries_of_400_kibibytes(self):
        self.survive(400_000, siblings=4, served=any, limits__entry_bytes="400KiB", limits__siblings_refuse=5, limits__siblings_warn=5)

    def test_with_entries_of_4_mebibytes_and_the_least_memory_that_they_fit_into(self):
        # A key can hold two such values, and each of the crowded keys does.
        self.survive(4_000_000, siblings=2, served=any, mebibytes=384, limits__entry_bytes="4MiB")
