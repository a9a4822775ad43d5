"""Requests that ask for more than a node can hold: each is answered, memory stays bounded, and others are served."""

import contextlib
import os
import struct
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from client import *  # noqa: F403
from cluster import Cluster
from harness import BRIEF, SANITIZER, Cli, Workspace, wait_until


class Floods(unittest.TestCase):
    """A few hundred KB of requests whose answers are gigabytes."""

    # Scans of clients and of other nodes (limits.scan_bytes each), and replies that nobody has taken (limits.buffer_bytes).
    GROWTH_KIB = (64 + 64 + 256) * 1024 * (1 if SANITIZER == "none" else 4)
    CROWD, DEPTH, KEYS = (20, 128, 10_000) if BRIEF else (80, 128, 40_000)

    def answers(self, connection, into):
        """Reads all there will be, however large; keeps what is short, which is a refusal."""
        rest = b""
        for _ in range(self.DEPTH):
            while len(rest) < 4 or len(rest) < 4 + struct.unpack(">I", rest[:4])[0]:
                piece = connection.recv(1 << 20)
                if not piece:
                    return
                rest += piece
            size = 4 + struct.unpack(">I", rest[:4])[0]
            into.append(rest[4:size] if size < 1000 else b"")
            rest = rest[size:]

    def test_scans_of_a_whole_table_leave_memory_and_time_to_others(self):
        with Workspace() as workspace:
            # The readers share one interpreter: none is given up because it waits for its turn.
            cluster = Cluster(workspace, 3, limits__frame_timeout="60 s").start()
            with cluster.store(0) as store:
                for at in range(0, self.KEYS, 500):
                    store.multi_put(MultiPutRequest(table="default", items=[
                        PutItem(key=b"%d" % number, value=bytes(1000), overwrite=True) for number in range(at, at + 500)]))
            before = [daemon.resident_kib() for daemon in cluster.daemons]
            scan = binary_call("scan", b"\x0c\x00\x01" + b"\x0b\x00\x01" + struct.pack(">I", 7) + b"default" + b"\0\0")
            crowd = [raw_connection(cluster.daemons[0].client_port) for _ in range(self.CROWD)]
            for connection in crowd:
                connection.sendall(frame(scan) * self.DEPTH)
            answers = [[] for _ in crowd]
            readers = [threading.Thread(target=self.answers, args=pair) for pair in zip(crowd, answers)]
            for reader in readers:
                reader.start()
            # Each get has a deadline, and fails the test if that passes.
            get = GetRequest(table="default", key=b"0", options=RequestOptions(timeout_ms=30_000))
            stores = [cluster.store(number) for number in range(3)]
            served = 0
            while any(reader.is_alive() for reader in readers):
                for store in stores:
                    self.assertEqual(len(store.get(get).values), 1)
                served += any(reader.is_alive() for reader in readers)
            self.assertGreater(served, 0, "no round of gets was answered before the last of the scans")
            for reader, connection in zip(readers, crowd):
                reader.join()
                connection.close()
            for store in stores:
                store.transport.close()
            self.assertEqual([len(each) for each in answers], [self.DEPTH] * self.CROWD, "every limit is an answer")
            self.assertTrue(any(b"limits.scan_bytes" in answer for each in answers for answer in each))
            for daemon, held in zip(cluster.daemons, before):
                growth = daemon.resident_kib(most=True) - held
                self.assertLess(growth, self.GROWTH_KIB, "%s grew by %d KiB" % (daemon.name, growth))


@unittest.skipUnless(SANITIZER == "none", "a sanitizer multiplies the memory")
class SmallNode(unittest.TestCase):
    """A node that is told that it has 128 MiB, and clients that never read their replies."""

    def flood(self, workspace, connections, request, values):
        cluster = Cluster(workspace, 1, node__memory_bytes="128MiB").start()
        node = cluster.daemons[0]
        with cluster.store(0) as store:
            for _ in range(values):
                store.put(PutRequest(table="default", key=b"key", value=os.urandom(9000)))
        # After a restart, each read gets its own copy of the entry from the disk.
        node.terminate()
        node.start()
        crowd = []
        for _ in range(connections):
            # The node may refuse or close connections once its buffers are full.
            with contextlib.suppress(ConnectionError):
                crowd.append(raw_connection(node.client_port))
                crowd[-1].sendall(request)
        for connection in crowd:
            with contextlib.suppress(ConnectionError):
                connection.recv(1)
        self.assertLess(node.resident_kib(most=True), 128 * 1024)
        for connection in crowd:
            connection.close()
        wait_until("a get to succeed", lambda: Cli(node)("get", "key", "--json").returncode in (0, 6))

    @staticmethod
    def call(name, second_field):
        return frame(binary_call(name, b"\x0c\x00\x01\x0b\x00\x01" + struct.pack(">I", 7) + b"default" + second_field + b"\0\0"))

    KEY = struct.pack(">I", 3) + b"key"

    def test_a_batch_that_names_a_key_with_many_siblings_a_thousand_times(self):
        with Workspace() as workspace:
            self.flood(workspace, 4, self.call("multi_get", b"\x0f\x00\x02\x0b" + struct.pack(">I", 1000) + self.KEY * 1000), values=90)

    def test_large_requests_that_exceed_the_buffers_are_rejected_and_block_nobody(self):
        with Workspace() as workspace:
            node = Cluster(workspace, 1, node__memory_bytes="128MiB", limits__frame_timeout="1 h").start().daemons[0]
            request = self.call("put", b"\x0b\x00\x02" + self.KEY + b"\x0b\x00\x03" + struct.pack(">I", 12 << 20) + bytes(12 << 20))
            with raw_connection(node.client_port) as connection:
                connection.sendall(request)
                self.assertIn(b"limits.buffer_bytes", connection.recv(4096))
                self.assertEqual(Cli(node)("put", "key", "value").returncode, 0)

    def test_pipelined_gets_of_a_key_with_many_siblings(self):
        with Workspace() as workspace:
            self.flood(workspace, 300, self.call("get", b"\x0b\x00\x02" + self.KEY) * 128, values=90)


class LargeValues(unittest.TestCase):
    """Nodes of 256 MiB with a raised limits.entry_bytes, and clients that together ask for more than that."""

    KEYS = [b"%d" % number for number in range(25)]
    VALUE = os.urandom(400_000)
    OPTIONS = RequestOptions(timeout_ms=30_000)
    BATCH = SmallNode.call("multi_get", b"\x0f\x00\x02\x0b" + struct.pack(">I", 25) + (struct.pack(">I", 1) + b"0") * 25)

    def start(self, nodes, **settings):
        self.cluster = Cluster(self.enterContext(Workspace()), nodes, node__memory_bytes="256MiB", limits__entry_bytes="400KiB",
                               limits__frame_timeout="1 h", **settings).start()
        with self.cluster.store(0) as store:
            for key in self.KEYS:
                store.put(PutRequest(table="default", key=key, value=self.VALUE, options=self.OPTIONS))

    def read(self, store, table="default"):
        """Returns how many keys were read. The only acceptable failure is OVERLOADED."""
        try:
            items = store.multi_get(MultiGetRequest(table=table, keys=self.KEYS, options=self.OPTIONS)).items
        except StoreError as error:
            self.assertEqual((error.error_code, error.retry_safe), (constants.ERROR_OVERLOADED, True))
            return 0
        for item in items:
            self.assertTrue(item.values[0].value == self.VALUE if item.values else item.error_code == constants.ERROR_OVERLOADED, item.detail)
        return sum(bool(item.values) for item in items)

    def test_concurrent_batches_are_answered_within_the_memory(self):
        self.start(3)
        stores = [self.enterContext(self.cluster.store(0)) for _ in range(32)]
        with ThreadPoolExecutor(len(stores)) as pool:
            self.assertGreater(sum(pool.map(self.read, stores)), 0)
        wait_until("a whole batch to be read", lambda: self.read(stores[0]) == len(self.KEYS))
        if SANITIZER == "none":
            self.assertLess(max(node.resident_kib(most=True) for node in self.cluster.daemons), 256 * 1024)

    def test_a_reply_that_exceeds_all_buffers_is_sent_by_an_idle_node(self):
        self.start(1, limits__buffer_bytes="4MiB")
        with self.cluster.store(0) as store:
            self.assertEqual(self.read(store), len(self.KEYS))

    def test_a_client_that_does_not_read_loses_its_buffer_to_one_that_does(self):
        self.start(1, limits__buffer_bytes="16MiB")
        with self.cluster.store(0) as store, raw_connection(self.cluster.daemons[0].client_port) as stuck:
            stuck.sendall(self.BATCH)
            stuck.recv(1)
            self.assertEqual(self.read(store), 0)
            wait_until("a whole batch to be read", lambda: self.read(store) == len(self.KEYS))

    @unittest.skipUnless(SANITIZER == "none", "the reader pauses for as long as each batch takes")
    def test_a_slow_reader_keeps_its_buffer(self):
        self.start(1, limits__buffer_bytes="16MiB")
        with self.cluster.store(0) as store, raw_connection(self.cluster.daemons[0].client_port) as slow, slow.makefile("rb") as reply:
            slow.sendall(self.BATCH)
            left = struct.unpack(">I", reply.read(4))[0]
            for _ in range(30):
                began = time.monotonic()
                left -= len(reply.read(64 * 1024))
                self.read(store)
                time.sleep(0.1)
                if time.monotonic() - began > 0.9:
                    self.skipTest("the reader stalled for about a second, after which the node may disconnect it")
            self.assertEqual(len(reply.read(left)), left)

    def test_writes_wait_for_a_full_send_queue_and_reads_are_refused(self):
        self.start(4, limits__peer_queue_bytes="1MiB")
        with self.cluster.store(0) as store:
            items = [PutItem(key=key + b" new", value=self.VALUE) for key in self.KEYS]
            results = store.multi_put(MultiPutRequest(table="default", items=items, options=self.OPTIONS)).items
            self.assertEqual([item.detail for item in results if item.may_have_landed], [])
            self.KEYS = self.KEYS * 4
            self.assertGreater(self.read(store), 0)

    def start_serial(self, **settings):
        self.start(3, **settings)
        self.assertEqual(Cli(self.cluster.daemons[0])("table", "create", "serial", "--resolver", "serial").returncode, 0)
        self.cluster.wait_table("serial")
        return self.enterContext(self.cluster.store(0))

    def fill_serial(self, store):
        for key in self.KEYS:
            store.put(PutRequest(table="serial", key=key, value=self.VALUE, overwrite=True, options=self.OPTIONS))

    def test_an_oversized_batch_from_a_serial_table_is_answered_in_part(self):
        store = self.start_serial()
        self.KEYS = [b"%d" % number for number in range(30 if BRIEF else 200)]
        self.fill_serial(store)
        for _ in range(2):
            self.assertGreater(self.read(store, "serial"), 0)

    def test_a_new_leader_with_full_send_queues_reports_overload(self):
        """A node that takes over from a stalled leader must write the entries back before it can return them."""
        store = self.start_serial(limits__peer_queue_bytes="1MiB", limits__peer_buffer_bytes="2MiB")
        self.KEYS = [b"%d" % number for number in range(30 if BRIEF else 90)]
        self.fill_serial(store)
        for stalled in (1, 2):
            self.cluster.pause(stalled)
            resume = threading.Timer(0.9, self.cluster.resume, [stalled])
            resume.start()
            self.addCleanup(resume.join)
            self.assertGreater(self.read(store, "serial"), 0)
            resume.join()
