"""threads.io: what clients may do, and what a node does about the others, is the same with sockets in threads of their own."""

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
    """The cases of another class, with two such threads in each node."""

    @classmethod
    def setUpClass(cls):
        Daemon.everywhere = {"ASHLAR_THREADS_IO": "2"}
        cls.addClassCleanup(setattr, Daemon, "everywhere", {})
        super().setUpClass()


class Threads(InThreads, unittest.TestCase):
    def test_each_thread_has_some_of_the_connections(self):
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
    # Of the handshake, which these threads have no part in.
    test_no_weak_protocol_cipher_or_signature_is_spoken = test_sslscan_finds_nothing_weak = None


class Modes(InThreads, cases_tls.Modes):
    pass


class EachCall(InThreads, cases_rights.EachCall):
    pass


class Thieves(InThreads, cases_rights.Thieves):
    # Of nodes among each other.
    test_a_node_that_is_cut_off_is_named_and_can_be_told_by_hand = None
    test_a_node_whose_file_was_stolen_stays_if_it_is_renewed_first_and_else_is_cut_off = None
