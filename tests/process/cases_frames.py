"""Tests the transport of Thrift frames: TCP keepalive, frames that arrive in pieces, and the size limits of requests and responses."""

import ctypes
import re
import socket as socket_options
import struct
import unittest

import zmtp
from client import *  # noqa: F403
from harness import Workspace, closed_port, wait_until
from traffic import make_sure

# Thrift's libraries refuse larger frames by default.
CLIENT_FRAME_MAX = 16_384_000


def delayed_acknowledgements():
    """Returns the kernel's count of delayed TCP ACKs in this network namespace. Where permitted, the test has a namespace to itself."""
    with open("/proc/net/netstat") as lines:
        names, figures = [line.split() for line in lines if line.startswith("TcpExt:")]
    return int(figures[names.index("DelayedACKs")])


def unanswered_probes(here, there):
    """Returns the kernel's count of unanswered keepalive probes for the connection between two local ports, or None if there is
    no such connection."""
    with open("/proc/net/tcp") as lines:
        for line in list(lines)[1:]:
            fields = line.split()
            if (int(fields[1].split(":")[1], 16), int(fields[2].split(":")[1], 16)) == (here, there):
                return int(fields[8]) if fields[3] == "01" else None
    return None


class KeepAlive(unittest.TestCase):
    def test_a_silent_peer_gets_three_keepalive_probes(self):
        """A single lost packet must not close the connection."""
        with Workspace() as workspace:
            own = "127.0.0.1:%d" % closed_port()
            # Make the node its own seed, so that it opens its peer ports although it is alone.
            daemon = workspace.daemon(cluster__seeds=own, listen__background=own, listen__peers="127.0.0.1:0").start()
            for _ in range(10):
                probes = self.probes_of_a_silent_machine(daemon)
                if probes >= 3:
                    break  # A count of 3 is visible for only a second, so the loop tries again if it was missed.
            self.assertEqual(probes, 3)

    def probes_of_a_silent_machine(self, daemon):
        connection = zmtp.dealer(daemon.background_port)
        self.addCleanup(connection.close)
        # This filter drops all incoming packets, so the kernel no longer answers the node's probes.
        drop_all = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
        program = struct.pack("HL", 1, ctypes.addressof(drop_all))
        connection.setsockopt(socket_options.SOL_SOCKET, 26, program)  # 26 is SO_ATTACH_FILTER.
        seen = []

        def ended():
            probes = unanswered_probes(daemon.background_port, connection.getsockname()[1])
            seen.append(probes or 0)
            return probes is None
        wait_until("the node to give it up", ended)
        return max(seen)


class Frames(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def test_the_first_piece_of_a_split_frame_gets_a_tcp_ack_without_delay(self):
        """With Nagle's algorithm, the client holds back the second piece until the first is acknowledged."""
        daemon = self.workspace.daemon().start()
        call = frame(binary_call("hello", b"\x0c\x00\x01\x00\x00"))
        rounds = 40
        with raw_connection(daemon.client_port) as connection:
            connection.setsockopt(socket_options.IPPROTO_TCP, socket_options.TCP_NODELAY, 0)

            def delayed():
                before = delayed_acknowledgements()
                for _ in range(rounds):
                    connection.sendall(call[:4])
                    connection.sendall(call[4:])
                    size = struct.unpack(">I", connection.recv(4, socket_options.MSG_WAITALL))[0]
                    connection.recv(size, socket_options.MSG_WAITALL)
                return delayed_acknowledgements() - before
            # Without quick acknowledgements, every round has a delayed ACK. A busy machine may also cause a few.
            self.assertLess(min(delayed() for _ in range(5)), rounds // 2)

    def test_an_oversized_frame_is_refused_with_its_size_and_the_limit(self):
        daemon = self.workspace.daemon(limits__frame_bytes="256 KiB").start()
        for protocol in ("binary", "compact"):
            with Store(daemon.client_port, protocol) as store:
                hello = store.hello(HelloRequest())
                self.assertEqual(hello.frame_bytes_max, 256 * 1024)
                items = [PutItem(key=b"%04d" % i, value=bytes(hello.entry_bytes_max - 4), overwrite=True) for i in range(hello.batch_max)]
                with self.assertRaises(StoreError) as refused:
                    store.multi_put(MultiPutRequest(table="default", items=items))
                self.assertEqual(refused.exception.error_code, constants.ERROR_INVALID_REQUEST)
                self.assertRegex(refused.exception.detail,
                                 r"has 10\d{6} bytes, but the limit is 262144 \(limits.frame_bytes\)")
                stored = store.multi_put(MultiPutRequest(table="default", items=items[:20])).items
                self.assertEqual({item.status for item in stored}, {constants.STATUS_OK}, "the connection goes on")
        with Operator(daemon.admin_port) as operator:
            with self.assertRaises(StoreError) as refused:
                operator.describe_tables(admin.DescribeTablesRequest(name="x" * 2_000_000))
            self.assertIn("limits.frame_bytes", refused.exception.detail)
        daemon.terminate()
        self.assertNotIn("not a framed Thrift call", daemon.log())

    def test_no_response_exceeds_the_frame_limit_of_clients(self):
        daemon = self.workspace.daemon(limits__entry_bytes="1 MiB", limits__frame_bytes="32 MiB", limits__page_bytes="64 MiB").start()
        value, count = bytes(1_000_000), 24
        with Store(daemon.client_port) as store:
            keys = [b"%02d" % i for i in range(count)]
            for key in keys:
                make_sure(store.put, PutRequest(table="default", key=key, value=value, overwrite=True))
            frames = []
            read = store.transport.readFrame

            def counted():
                read()
                frames.append(len(store.transport._TFramedTransport__rbuf.getvalue()))
            store.transport.readFrame = counted
            items = store.multi_get(MultiGetRequest(table="default", keys=keys)).items
            whole = [item for item in items if item.status == constants.STATUS_OK]
            self.assertGreater(len(whole), 10)
            self.assertTrue(all(item.values[0].value == value for item in whole))
            self.assertTrue(all(re.search("fewer", item.detail) for item in items if item.status != constants.STATUS_OK))
            self.assertEqual([item.key for item in items], keys)
            seen, page = [], None
            while True:
                got = store.scan(ScanRequest(table="default", page=page))
                seen += [entry.key for entry in got.entries]
                page = got.page
                if not page:
                    break
            self.assertEqual(sorted(seen), keys)
            self.assertLessEqual(max(frames), CLIENT_FRAME_MAX)
