"""With a low limit of open files, clients cannot use up the descriptors that storage and peer connections need, and a temporary
shortage does no lasting harm."""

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
        """Writes `count` keys and retries when the node is overloaded. Any other error fails the test."""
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

    def test_many_clients_cannot_use_up_the_descriptors_that_storage_needs(self):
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

    def test_a_node_works_with_more_sstables_than_descriptors(self):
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

    def test_a_cluster_node_keeps_serving_while_idle_connections_crowd_its_ports(self):
        daemon = with_few(self.workspace.daemon(cluster__initial_size=1, cluster__seeds="127.0.0.1:7314",
                                                listen__peers="127.0.0.1:0"), 300)
        # Make the node its own seed, so that it opens its peer ports although it is alone.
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
                    pass  # The node has already refused the connection.
        self.addCleanup(lambda: [one.close() for one in crowd])
        wait_until("the crowd to be turned away", lambda: len(os.listdir("/proc/%d/fd" % daemon.process.pid)) < 290)
        self.put_all(store, b"k", 200, kept)
        self.check_all(store, kept)
