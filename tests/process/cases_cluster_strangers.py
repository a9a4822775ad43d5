"""Who does not belong to a cluster and comes to its ports: refused, counted, told of, and nobody else notices."""

import contextlib
import os
import random
import resource
import socket
import struct
import time
import unittest

import zmtp
from client import *  # noqa: F403
from cluster import Cluster, WholeCluster
from harness import PATIENCE_S, SANITIZER, Cli, Workspace, wait_until
from traffic import Traffic

# A claim of 2 GB that was believed would show; sanitizers' shadows stay below too.
GROWTH_KIB = (64 if SANITIZER == "none" else 512) * 1024

# A node's frame begins "ASH1", length, checksum, then protocol, cluster, node, life.
MAGIC = b"ASH1"


def node_frame(body, length=None, checksum=0):
    return MAGIC + struct.pack("<IQ", len(body) if length is None else length, checksum) + body


GARBAGE = {
    "zeros": bytes(64),
    "http": b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "tls": bytes.fromhex("16030102000100") + bytes(505),
    "noise": random.Random(7).randbytes(5000),
    "a giant frame": node_frame(b"\1" * 21, length=0x7FFFFFFF),
    "the greatest frame": node_frame(b"\1" * 21, length=0xFFFFFFFF),
    "an empty frame": node_frame(b""),
    "a wrong checksum": node_frame(b"\1" * 100),
}


def node(workspace, name, **more):
    return workspace.daemon(name, cluster__name="odd", listen__peers="127.0.0.1:0", listen__background="127.0.0.1:0", **more).start()


def status(daemon):
    with Operator(daemon.admin_port) as operator:
        return operator.status(admin.StatusRequest())


def says(daemon, words):
    wait_until("a status that says '%s'" % words, lambda: words in status(daemon).problem)
    wait_until("a line that says it", lambda: words in daemon.log())


class Expecting(unittest.TestCase):
    def test_a_seed_that_waits_alone_does_not_miss_itself(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3)
            seed, second = cluster.daemons[0], cluster.layout["nodes"][1]["background"]
            port = cluster.layout["nodes"][0]["background"].rsplit(":", 1)[1]

            def problem():
                return cluster.status(0).problem

            seed.start()
            self.assertIn("1 of 3 nodes (cluster.initial_size) are up (n1): waiting for the others before forming the ring", problem())
            self.assertNotIn("no response from cluster.seeds", problem())
            tables = Cli(seed)("table", "list")
            self.assertEqual(tables.returncode, 4, "no ring is not a ring without tables")
            self.assertEqual(seed.terminate(), 0)
            # By a name, only its own voice tells.
            seed.start("--set", "cluster.seeds=localhost:" + port)
            wait_until("it to know itself", lambda: "no response from cluster.seeds" not in problem())
            self.assertEqual(seed.terminate(), 0)
            seed.start("--set", "cluster.seeds=%s,%s" % (cluster.layout["nodes"][0]["background"], second))
            self.assertIn("no response from cluster.seeds (%s)" % second, problem())

    def test_nodes_that_expect_different_numbers_name_each_other_and_form_once_they_agree(self):
        with Workspace() as workspace:
            first = node(workspace, "first", cluster__initial_size=2)
            second = node(workspace, "second", cluster__initial_size=3, cluster__seeds="127.0.0.1:%d" % first.background_port)
            says(first, "expects 3 nodes, but this node expects 2. Set cluster.initial_size to the same value")
            says(second, "expects 2 nodes, but this node expects 3. Set cluster.initial_size to the same value")
            self.assertIn("cannot form the cluster: second (", first.log())
            self.assertEqual((status(first).epoch, status(second).epoch), (0, 0))
            self.assertEqual(second.terminate(), 0)
            second.settings["cluster.initial_size"] = 2
            second.start()
            wait_until("a ring of two", lambda: status(first).epoch == 1 and status(second).epoch == 1)
            late = node(workspace, "late", cluster__initial_size=2, cluster__seeds="127.0.0.1:%d" % first.background_port)
            says(late, "this node is not a member of the cluster (2 nodes, epoch 1)")

    def test_nodes_that_share_a_name_make_no_ring_until_each_has_its_own(self):
        with Workspace() as workspace:
            first = node(workspace, "first", cluster__initial_size=2, node__name="node1")
            seeds = "127.0.0.1:%d" % first.background_port
            second = node(workspace, "second", cluster__initial_size=2, node__name="node1", cluster__seeds=seeds)
            for daemon in (first, second):
                says(daemon, "2 nodes are named node1 (")
                says(daemon, "Give each node a unique node.name")
                self.assertEqual(status(daemon).epoch, 0)
            self.assertEqual(second.terminate(), 0)
            second.settings["node.name"] = "node2"
            second.start()
            wait_until("a ring of two", lambda: status(first).epoch == 1 and status(second).epoch == 1)
            self.assertEqual(second.terminate(), 0)
            second.settings["node.name"] = "node3"
            self.assertIn("created with node.name 'node2'", second.refuses()[1])


class FewDescriptors(unittest.TestCase):
    def test_a_connection_to_the_background_port_does_not_end_a_node_whatever_it_has_left(self):
        with Workspace() as workspace:
            node = Cluster(workspace, 2).start().daemons[0]
            most = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
            for left in range(1, 6):
                taken = {int(name) for name in os.listdir("/proc/%d/fd" % node.process.pid)}
                free = [number for number in range(max(taken) + 10) if number not in taken]
                resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (free[left], most[1]))
                with raw_connection(node.background_port) as connection:
                    connection.sendall(zmtp.GREETING)
                    read_all(connection, 1)
                resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, most)
            zmtp.dealer(node.background_port).close()
            node.wait_told("running out of file descriptors")
            self.assertEqual(node.terminate(), 0)


class Strangers(WholeCluster):
    long = True

    def setUp(self):
        """Whatever happens to the ports, clients write and read at two of three meanwhile, without an error."""
        super().setUp()
        self.node = self.cluster.daemons[0]
        self.before = self.node.resident_kib()
        self.traffic = Traffic(self.cluster.stores(0, 1, 2), self.id().rsplit(".", 1)[1])
        wait_until("traffic", lambda: len(self.traffic.acknowledged) > 30)

    def tearDown(self):
        count = len(self.traffic.acknowledged)
        wait_until("more traffic", lambda: len(self.traffic.acknowledged) > count + 30 or self.traffic.errors)
        self.assertEqual(self.traffic.join().errors[:5], [])
        for daemon in self.cluster.daemons:
            self.assertTrue(daemon.alive(), daemon.log()[-3000:])
        growth = self.node.resident_kib() - self.before
        self.assertLess(growth, GROWTH_KIB, "memory grew by %d KiB" % growth)
        self.cluster.wait_settled()

    def counted(self, *names):
        return sum(self.cluster.counter(0, name) for name in names)

    def counted_once_quiet(self, name):
        """What the case before this one sent may still be on its way."""
        def is_quiet():
            before = self.counted(name)
            time.sleep(0.3)
            return self.counted(name) == before
        wait_until("%s to stand still" % name, is_quiet)
        return self.counted(name)

    def is_refused(self, stranger, told, *words):
        """A line of the node it came to names all the words; it became no member of anything; its own status says
        what it waits for, and what it was told."""
        try:
            # Of one address no more than a few lines are written in a minute: it may be the next one.
            wait_until("a refusal that says " + ", ".join(words), lambda: any(
                all(word in line for word in words) for line in self.node.log().splitlines()), 3 * PATIENCE_S)
        except AssertionError as vain:
            raise AssertionError("%s\n%s" % (vain, self.node.log()[-3000:]))
        for number in range(3):
            self.assertEqual(sum(node.member for node in self.cluster.status(number).nodes), 3)
        with Operator(stranger.admin_port) as operator:
            self.assertEqual(operator.status(admin.StatusRequest()).epoch, 0, "it has no ring")
            for piece in ("1 of 3 nodes (cluster.initial_size) are up", *told):
                wait_until("a status that says '%s'" % piece, lambda: piece in operator.status(admin.StatusRequest()).problem)
        stranger.kill()

    def test_a_node_of_another_cluster(self):
        stranger = self.cluster.newcomer("stranger", cluster__name="foreign", cluster__initial_size=3).start()
        self.is_refused(stranger, ("no response from cluster.seeds", "cluster.name"), "foreign", "play")

    def test_a_node_with_another_partitioner(self):
        stranger = self.cluster.newcomer("orderly", partitioner__use="ordered", cluster__initial_size=3).start()
        self.is_refused(stranger, ("rejected: node ", "partitioner is ordered", "equal_partitions"), "orderly", "ordered",
                        "equal_partitions")

    def test_noise_on_the_port_for_peers(self):
        def is_refused(data):
            before = self.counted("peer_link_refused_malformed")
            with raw_connection(self.node.peer_port) as connection:
                connection.sendall(data)
                self.assertLess(len(read_all(connection)), 1000)
            return self.counted("peer_link_refused_malformed") == before + 1

        for name, data in GARBAGE.items():
            with self.subTest(name):
                # Anew if it came so late that its silence was refused.
                wait_until("its refusal for what it said", lambda data=data: is_refused(data))

    def test_who_says_nothing_or_half_of_it_on_the_port_for_peers(self):
        before = self.counted("peer_link_closed_no_greeting")
        silent = [raw_connection(self.node.peer_port) for _ in range(40)]
        for connection in silent[20:]:
            connection.sendall(node_frame(b"\1" * 50, length=1000))
        for connection in silent:
            self.assertEqual(read_all(connection), b"", "closed without a word")
            connection.close()
        self.assertEqual(self.counted("peer_link_closed_no_greeting") - before, len(silent))

    def descriptors(self):
        return len(os.listdir("/proc/%d/fd" % self.node.process.pid))

    @contextlib.contextmanager
    def crowd(self, port, count, refusals):
        """So many connections, of which more than a hundred are refused. Nobody hears of them afterwards."""
        before = self.descriptors()
        many = []

        def come():  # anew if it took so long to come that the first had been sent away for their silence
            while many:
                many.pop().close()
            for _ in range(count):
                # One that is refused may be reset before it knows that it is connected.
                with contextlib.suppress(OSError):
                    many.append(raw_connection(port))
            # The node accepts connections in order, so it has seen them all once it closes the last. Closing them sooner would keep
            # a slow node below its limit.
            read_all(many[-1])
            return self.counted(refusals) > 100

        try:
            wait_until("refusals", come)
            yield before
        finally:
            for connection in many:
                connection.close()
        wait_until("all to be forgotten", lambda: self.descriptors() < before + 30)

    def test_more_connections_than_one_address_may_have(self):
        with self.crowd(self.node.peer_port, 400, "peer_link_refused_connections_per_address"):
            pass

    def test_more_connections_than_one_address_may_have_on_the_background_port(self):
        with self.crowd(self.node.background_port, 600, "background_refused_connections_per_address") as before:
            wait_until("the rest to be closed", lambda: self.descriptors() < before + 300)

    def sends_without_end(self, piece):
        """What got out before it was refused."""
        connection = zmtp.dealer(self.node.background_port)
        sent = 0
        with self.assertRaises(ConnectionError):
            while sent < 1 << 30:
                connection.sendall(piece)
                sent += len(piece)
        connection.close()
        return sent

    def test_a_message_without_end_on_the_background_port(self):
        before = self.counted_once_quiet("background_refused_unread")
        self.sends_without_end(zmtp.piece(bytes(1000000), more=True))
        self.sends_without_end(zmtp.piece(bytes(1000), more=True) * 100)
        wait_until("two refusals", lambda: self.counted("background_refused_unread") == before + 2)

    def test_a_message_of_endless_empty_parts_on_the_background_port(self):
        """Two bytes, of which ZeroMQ makes 64: 8 MiB may wait from one address, and what comes between two looks."""
        before = self.counted("background_refused_unread")
        self.sends_without_end(b"\x01\x00" * 50000)
        wait_until("a refusal", lambda: self.counted("background_refused_unread") > before)
        self.assertLess(self.node.resident_kib() - self.before, 8 * GROWTH_KIB)
        # The allocator keeps what it was freed.
        self.before = self.node.resident_kib()

    def test_endless_empty_parts_on_many_connections_to_the_background_port(self):
        """What waits between the gateway and ZeroMQ is read even after a connection was closed."""
        many = [zmtp.dealer(self.node.background_port) for _ in range(200)]
        for _ in range(10):
            for connection in many:
                with contextlib.suppress(ConnectionError):
                    connection.sendall(b"\x01\x00" * 50000)
        for connection in many:
            connection.close()
        wait_until("all to be closed", lambda: self.counted("background_open") < 10)
        self.assertLess(self.node.resident_kib(most=True) - self.before, 8 * GROWTH_KIB)
        self.before = self.node.resident_kib()

    def test_noise_on_the_background_port(self):
        connections = []
        for data in GARBAGE.values():
            connections.append(raw_connection(self.node.background_port))
            connections[-1].sendall(data)
        for connection in connections:
            # ZeroMQ ends a handshake that does not come about, at its own time.
            self.assertLess(len(read_all(connection)), 1000)
            connection.close()

    def test_another_process_does_not_get_behind_the_gateway(self):
        """ZeroMQ would greet it at its own socket, and the gateway would lead it to another node."""
        own = set()
        for number in os.listdir("/proc/%d/fd" % self.node.process.pid):
            with contextlib.suppress(FileNotFoundError):
                own.add(os.readlink("/proc/%d/fd/%s" % (self.node.process.pid, number)))
        with open("/proc/net/unix", encoding="utf-8", errors="replace") as table:
            names = {row[7] for row in map(str.split, table)
                     if len(row) > 7 and "socket:[%s]" % row[6] in own and row[7].startswith("@ashlar-")}
        self.assertGreaterEqual(len(names), 3, "ZeroMQ's, and one for each other node")
        for name in names:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.settimeout(PATIENCE_S)
                connection.connect("\0" + name[1:])
                self.assertEqual(read_all(connection, 1), b"")

    def test_messages_of_nobody_on_the_background_port(self):
        before = self.counted_once_quiet("background_refused_malformed")
        for name, data in GARBAGE.items():
            with self.subTest(name):
                connection = zmtp.dealer(self.node.background_port)
                connection.sendall(zmtp.piece(data))
                connection.sendall(zmtp.piece(b"part", more=True) + zmtp.piece(data))
                self.addCleanup(connection.close)
        wait_until("all to be counted", lambda: self.counted("background_refused_malformed") - before == 2 * len(GARBAGE))

    def test_hanging_up_on_a_node_that_sleeps(self):
        """When it wakes, messages, a heartbeat and the end of the connection lie there all at once (decision 014)."""
        for _ in range(5):
            visitors = [zmtp.dealer(self.node.background_port) for _ in range(20)]
            self.cluster.pause(0)
            for visitor in visitors:
                visitor.sendall((zmtp.piece(b"x" * 100) * 50 + zmtp.ping()) * 20)
                visitor.close()
            self.cluster.resume(0)
            wait_until("it to be awake", lambda: self.counted("background_accepted") > 0)

    def test_giant_messages_on_the_background_port(self):
        for length in (0x7FFFFFFF, 1 << 40, (1 << 64) - 1):
            connection = zmtp.dealer(self.node.background_port)
            connection.sendall(zmtp.piece(b"x" * 100, length=length))
            # Whatever it says before, it ends the connection.
            read_all(connection)
            connection.close()
