"""With threads.io, sockets are served by separate threads. Valid and invalid clients must be treated exactly as without them."""

import glob
import pathlib
import unittest

import cases_calls
import cases_frames
import cases_hostile
import cases_rights
import cases_tls
from client import *  # noqa: F403
from harness import Daemon, Workspace


class InThreads:
    """Runs the cases of another class with two I/O threads in each node."""

    @classmethod
    def setUpClass(cls):
        Daemon.everywhere = {"ASHLAR_THREADS_IO": "2"}
        cls.addClassCleanup(setattr, Daemon, "everywhere", {})
        super().setUpClass()


class Threads(InThreads, unittest.TestCase):
    def test_connections_are_spread_over_the_io_threads(self):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            tasks = [pathlib.Path(task) for task in glob.glob("/proc/%d/task/*" % daemon.process.pid)]

            def switches():
                return [int((task / "status").read_text().split("voluntary_ctxt_switches:")[1].split()[0])
                        for task in tasks if (task / "comm").read_text() == "io\n"]
            with Store(daemon.client_port) as one, Store(daemon.client_port) as other:
                for store in one, other:
                    store.put(PutRequest(table="default", key=b"k", value=b"v", overwrite=True))
                before = switches()
                for store in [one, other] * 100:
                    self.assertEqual(store.get(GetRequest(table="default", key=b"k")).values[0].value, b"v")
                self.assertEqual([now > then for then, now in zip(before, switches())], [True, True])
                self.assertEqual(daemon.terminate(), 0)


class Calls(InThreads, cases_calls.Binary):
    pass


class Frames(InThreads, cases_frames.Frames):
    pass


class Hostile(InThreads, cases_hostile.Hostile):
    pass


class Stalling(InThreads, cases_hostile.Stalling):
    pass


class Required(InThreads, cases_tls.Required):
    # Skip these cases, because they test only the handshake, which does not involve the I/O threads.
    test_no_weak_protocol_cipher_or_signature_is_accepted = test_sslscan_finds_nothing_weak = None


class Modes(InThreads, cases_tls.Modes):
    pass


class EachCall(InThreads, cases_rights.EachCall):
    pass


class StolenCertificates(InThreads, cases_rights.StolenCertificates):
    # Skip these cases, because they test only connections between nodes.
    test_a_node_that_misses_a_revocation_is_reported_and_can_be_given_it_in_its_configuration = None
    test_revoking_a_nodes_certificate_disconnects_the_node_unless_it_was_renewed_first = None
