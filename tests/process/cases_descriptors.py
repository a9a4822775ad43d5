"""Fewer descriptors than clients and files want: storage and other nodes keep theirs, and what passes stops nothing for good."""

import os
import socket
import unittest

from client import *  # noqa: F403
from harness import PATIENCE_S, Workspace, closed_port, wait_until


def with_few(daemon, limit):
    daemon.command = ["sh", "-c", 'ulimit -n %d && exec "$@"' % limit, "sh", *daemon.command]
    return daemon


class Descriptors(unittest.TestCase):
    SMALL = {"storage_engine__lsm__table_bytes": "16KiB", "storage_engine__lsm__memtable_bytes": "64KiB",
             "storage_engine__lsm__level_base_bytes": "64KiB", "storage_engine__lsm__log_segment_bytes": "64KiB",
             "storage_engine__lsm__compression": "none"}

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def put_all(self, store, name, count, kept):
        """Slowing down when asked to, as a client does; anything else fails the test."""
        for i in range(count):
            key = b"%s%d" % (name, i)
            while True:
                try:
                    store.put(PutRequest(table="default", key=key, value=key * 100, overwrite=True))
                    break
                except StoreError as error:
                    self.assertEqual(error.error_code, constants.ERROR_OVERLOADED, error.detail)
            kept.append(key)

    def check_all(self, store, kept):
        for key in kept:
            self.assertEqual([version.value for version in store.get(GetRequest(table="default", key=key)).values], [key * 100])

    def test_a_crowd_of_clients_leaves_storage_what_it_needs(self):
        daemon = with_few(self.workspace.daemon(limits__connections=1000, **self.SMALL), 160).start()
        self.assertIn("the open file limit is 160", daemon.log())
        kept, crowd = [], []
        with Store(daemon.client_port) as store:
            self.put_all(store, b"before", 100, kept)
            for _ in range(400):
                crowd.append(socket.create_connection(("127.0.0.1", daemon.client_port), timeout=PATIENCE_S))
            self.put_all(store, b"during", 600, kept)
            self.assertLess(len(os.listdir("/proc/%d/fd" % daemon.process.pid)), 150)
            for one in crowd:
                one.close()
            self.put_all(store, b"after", 300, kept)
        daemon.kill()
        daemon.start()
        with Store(daemon.client_port) as store:
            self.check_all(store, kept)

    def test_more_table_files_than_descriptors(self):
        daemon = with_few(self.workspace.daemon(**self.SMALL), 120).start()
        engine = os.path.join(daemon.data, "engine")
        kept = []
        with Store(daemon.client_port) as store:
            for turn in range(100):
                self.put_all(store, b"%d-" % turn, 200, kept)
                if sum(name.startswith("table-") for name in os.listdir(engine)) > 140:
                    break
            else:
                self.fail("no 140 table files after %d writes" % len(kept))
            self.check_all(store, kept[::37])
        self.assertEqual(daemon.terminate(), 0)
        daemon.start()
        with Store(daemon.client_port) as store:
            self.check_all(store, kept[::37])
            self.put_all(store, b"again", 100, kept)

    def test_a_node_of_a_cluster_serves_with_few_while_strangers_hold_its_ports(self):
        daemon = with_few(self.workspace.daemon(cluster__initial_size=1, cluster__seeds="127.0.0.1:7314",
                                                listen__peers="127.0.0.1:0"), 300)
        # A seed that is the node itself: alone, and with all ports open.
        own = "127.0.0.1:%d" % closed_port()
        daemon.settings.update({"cluster.seeds": own, "listen.background": own})
        daemon.start()
        crowd, kept = [], []
        store = Store(daemon.client_port)
        self.addCleanup(store.transport.close)
        self.put_all(store, b"before", 1, kept)
        for port in (daemon.client_port, daemon.peer_port, daemon.background_port):
            for _ in range(150):
                try:
                    crowd.append(socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S))
                except ConnectionError:
                    pass  # turned away already
        self.addCleanup(lambda: [one.close() for one in crowd])
        wait_until("the crowd to be turned away", lambda: len(os.listdir("/proc/%d/fd" % daemon.process.pid)) < 290)
        self.put_all(store, b"k", 200, kept)
        self.check_all(store, kept)
