"""Tests that a cluster detects a node that starts from an outdated copy of its data directory or runs twice, and that it forgets the names
of former nodes."""

import ctypes
import os
import re
import shutil
import struct
import time
import unittest

from client import *  # noqa: F403
from cluster import QUICK, Cluster
from harness import PATIENCE_S, READY, UNHURRIED, Cli, Workspace, wait_until
from traffic import ALL, TWO, Traffic, lost, make_sure, value_of

# With these settings, a node that restarts with an empty data directory replaces its old ID after two seconds, and failures are
# detected quickly.
SETTINGS = {"cluster__replace_dead_node_after": "2 s", **QUICK}


def put(cluster, number, keys):
    with cluster.store(number) as store:
        for key in keys:
            make_sure(store.put, PutRequest(table="default", key=key, value=value_of(key), options=TWO))


def copy_of_running(cluster, number, path):
    """Copies the data directory of a running node. The node is paused meanwhile, so that the copy is consistent."""
    cluster.pause(number)
    try:
        return shutil.copytree(cluster.daemons[number].data, path)
    finally:
        cluster.resume(number)


def backdate(data, seconds):
    """Makes a data directory look as if it had been copied `seconds` ago, by rewriting the time in its watermark file. The node
    must have been in contact with all members and have stopped cleanly."""
    with open(os.path.join(data, "watermark"), "r+b") as file:
        body = file.read()[:-8]
        varint = rb"[\x80-\xff]*[\x00-\x7f]"
        # Find the timestamp, which follows the file header, the engine's name, and the fields from `synced` to `final`.
        at = re.match(rb".{20}\x03lsm" + varint + rb".{4}" + varint + varint + rb".", body, re.DOTALL).end()
        body = body[:at] + struct.pack("<q", struct.unpack_from("<q", body, at)[0] - seconds * 10**6) + body[at + 8:]
        checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
        checksum.restype = ctypes.c_uint64
        file.seek(0)
        file.write(body + struct.pack("<Q", checksum(body, ctypes.c_size_t(len(body)))))


def keys_of(name, count):
    return [b"%s-%04d" % (name, number) for number in range(count)]


class OlderCopy(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = Cluster(self.workspace, 3, **SETTINGS).start()
        self.data = self.cluster.daemons[2].data
        self.backup = self.workspace.file("backup")

    def back_up(self):
        """Stops the third node and copies its data directory."""
        self.cluster.terminate(2)
        shutil.copytree(self.data, self.backup)

    def restore(self):
        shutil.rmtree(self.data)
        shutil.copytree(self.backup, self.data)

    def refused(self):
        node = self.cluster.daemons[2]

        def gave_up():
            """Starts the node and returns whether it refused to run. If its peers respond too slowly, the node starts and finds out only
            later that its data is outdated. It is then stopped, so that the caller can try again."""
            node.launch()
            wait_until("an end, or its word", lambda: not node.alive() or READY.search(node.log()) and "outdated copy" in node.log())
            return not node.alive() or node.terminate() is None
        wait_until("a refusal", gave_up)
        code, said = node.process.returncode, node.log()
        node.check_reports()
        self.assertEqual(code, 1, said)
        self.assertIn("outdated copy", said)
        self.assertIn("empty data directory", said)

    def test_a_copy_of_a_data_directory_that_lacks_one_write_is_refused_as_outdated(self):
        before = keys_of(b"before", 50)
        put(self.cluster, 2, before)
        self.back_up()
        self.cluster.restart(2)
        self.cluster.wait_settled()
        put(self.cluster, 2, [b"one more"])
        self.cluster.terminate(2)
        self.restore()
        self.refused()
        self.refused()  # A second attempt is refused too.
        # Start with an empty data directory, as the error message advises.
        shutil.rmtree(self.data)
        self.cluster.restart(2)
        wait_until("its own place", lambda: all(status.epoch >= 2 for status in self.cluster.statuses()))
        self.cluster.wait_settled()
        with self.cluster.store(2) as store:
            self.assertEqual(lost(store, [*before, b"one more"], ALL)[:5], [])

    def test_a_data_directory_copied_from_a_running_node_is_refused_after_that_node_has_restarted(self):
        copy_of_running(self.cluster, 2, self.backup)
        self.cluster.kill(2)
        self.cluster.restart(2)
        self.cluster.wait_settled()
        self.cluster.kill(2)
        self.restore()
        self.refused()

    def test_a_refused_copy_stays_refused_without_its_peers_until_the_operator_accepts_it(self):
        put(self.cluster, 2, [b"key"])
        self.back_up()
        self.cluster.restart(2)
        self.cluster.wait_settled()
        self.cluster.terminate(2)
        self.restore()
        self.refused()
        self.assertIn("stop all nodes, remove the file `watermark.outdated`", self.cluster.daemons[2].log())
        os.remove(os.path.join(self.data, "watermark.outdated"))
        self.refused()  # The peers are still running, so they reject the copy again.
        for number in (0, 1):
            self.cluster.terminate(number)
        self.refused()
        os.remove(os.path.join(self.data, "watermark.outdated"))
        for number in (2, 1, 0):
            self.cluster.restart(number)
        self.cluster.wait_settled()
        with self.cluster.store(2) as store:
            self.assertEqual(lost(store, [b"key"], ALL), [])

    def test_if_all_nodes_start_at_once_an_outdated_copy_loses_no_write(self):
        """The whole cluster restarts, so no peer can tell that the third node's data directory is an old copy, and the node starts. Its new
        writes must still not reuse the dots of writes that it made after the copy was taken."""
        self.back_up()
        self.cluster.restart(2)
        self.cluster.wait_settled()
        self.cluster.kill(2)
        # After a crash, a node takes a new writer ID for its dots. The old copy, which is restored below, must not take the same ID.
        self.cluster.restart(2)
        self.cluster.wait_settled()
        keys = keys_of(b"key", 60)
        put(self.cluster, 2, keys)
        self.cluster.wait_settled()
        for number in range(3):
            self.cluster.terminate(number)
        self.restore()
        for daemon in self.cluster.daemons:
            daemon.launch()
        for daemon in self.cluster.daemons:
            daemon.wait_ready()
        self.cluster.wait_settled()
        with self.cluster.store(2) as store:
            for key in keys[::2]:
                make_sure(store.put, PutRequest(table="default", key=key, value=b"beside", options=TWO))
            wait_until("a copy that was compared", lambda: not self.cluster.standing(2, 2).refilling_milli)
            values = [{version.value for version in make_sure(store.get, GetRequest(table="default", key=key, options=ALL)).values}
                      for key in keys]
        self.assertEqual(values, [{value_of(key)} | ({b"beside"} if number % 2 == 0 else set()) for number, key in enumerate(keys)])

    def test_a_node_started_from_an_outdated_copy_while_its_peers_are_down_stops_serving_when_they_return(self):
        self.back_up()
        self.cluster.restart(2)
        self.cluster.wait_settled()
        self.cluster.terminate(2)
        self.restore()
        for number in (0, 1):
            self.cluster.pause(number)
            self.addCleanup(self.cluster.resume, number)
        self.cluster.restart(2)
        for number in (0, 1):
            self.cluster.resume(number)
        wait_until("its word", lambda: "outdated copy" in (self.cluster.status(2).problem or ""))
        with self.cluster.store(2) as store, self.assertRaises(StoreError) as refusal:
            store.get(GetRequest(table="default", key=b"-"))
        self.assertIn("outdated copy", refusal.exception.detail)
        self.cluster.terminate(2)
        self.refused()

    def test_an_outdated_node_that_starts_first_after_an_outage_stops_serving_until_the_operator_accepts_its_data(self):
        put(self.cluster, 2, [b"key"])
        self.back_up()
        backdate(self.backup, 3600)
        self.cluster.restart(2)
        self.cluster.wait_settled()
        for number in (2, 1, 0):
            self.cluster.terminate(number)
        self.restore()
        self.cluster.restart(2)
        self.cluster.restart(0)
        wait_until("it stops serving", lambda: "has stopped serving" in (self.cluster.status(2).problem or ""))
        status = Cli(self.cluster.daemons[2])("status")
        self.assertEqual(status.returncode, 1)
        self.assertIn(b"Unhealthy: this node has stopped serving", status.stdout)
        self.assertIn(b"node n3: not serving,", status.stdout)
        self.assertNotIn(b"is down", status.stdout)
        wait_until("the mark", lambda: os.path.exists(os.path.join(self.data, "watermark.outdated")))
        self.cluster.terminate(0)
        self.cluster.terminate(2)
        self.refused()
        os.remove(os.path.join(self.data, "watermark.outdated"))
        for number in range(3):
            self.cluster.restart(number)
        self.cluster.wait_settled()
        with self.cluster.store(2) as store:
            self.assertEqual(lost(store, [b"key"], ALL), [])

    def test_a_copied_data_directory_is_refused_under_another_node_name(self):
        self.back_up()
        other = self.cluster.newcomer("n4", cluster__initial_size=3)
        shutil.copytree(self.backup, other.data)
        code, said = other.refuses()
        self.assertEqual(code, 1)
        for word in ("'n3'", "'n4'", "node.name"):
            self.assertIn(word, said)

    def test_an_outdated_engine_directory_is_refused_and_loses_no_write_once_the_operator_accepts_it(self):
        keys, engine = keys_of(b"cart", 20), os.path.join(self.data, "engine")

        def add(value):
            with self.cluster.store(2) as store:
                for key in keys:
                    make_sure(store.put, PutRequest(table="default", key=key, value=value, options=ALL))
        add(b"tea")
        self.back_up()
        self.cluster.restart(2)
        add(b"milk")
        self.cluster.terminate(2)
        shutil.rmtree(engine)
        shutil.copytree(os.path.join(self.backup, "engine"), engine)
        self.refused()
        self.assertIn("engine/ in node.data_directory is an outdated copy", self.cluster.daemons[2].log())
        os.remove(os.path.join(self.data, "watermark"))
        self.cluster.restart(2)
        add(b"sugar")
        with self.cluster.store(0) as store:
            for key in keys:
                found = make_sure(store.get, GetRequest(table="default", key=key, options=ALL))
                self.assertEqual({one.value for one in found.values}, {b"tea", b"milk", b"sugar"})

    def test_an_up_to_date_copy_of_a_data_directory_is_accepted(self):
        put(self.cluster, 2, keys_of(b"first", 50))
        self.back_up()
        self.restore()
        self.cluster.restart(2)
        self.cluster.wait_settled()
        put(self.cluster, 2, keys_of(b"second", 50))
        with self.cluster.store(0) as store:
            self.assertEqual(lost(store, keys_of(b"first", 50) + keys_of(b"second", 50), ALL)[:5], [])


class SeveralOlderCopies(unittest.TestCase):
    """Two of three nodes are restored from copies of the same moment, so only the third has the later writes."""

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = Cluster(self.workspace, 3, **SETTINGS).start()
        self.daemons = self.cluster.daemons
        put(self.cluster, 0, [b"early"])
        self.stop()
        copies = [shutil.copytree(daemon.data, self.workspace.file("copy of " + daemon.name)) for daemon in self.daemons[:2]]
        self.launch(0, 1, 2)
        self.cluster.wait_settled()
        self.late = keys_of(b"late", 40)
        with self.cluster.store(0) as store:
            for key in self.late:
                make_sure(store.put, PutRequest(table="default", key=key, value=value_of(key), options=ALL))
        self.stop()
        for daemon, copy in zip(self.daemons, copies):
            shutil.rmtree(daemon.data)
            shutil.copytree(copy, daemon.data)

    def stop(self):
        for number in range(3):
            self.cluster.terminate(number)

    def launch(self, *numbers):
        for number in numbers:
            self.daemons[number].launch()
        for number in numbers:
            self.daemons[number].wait_ready()

    def read(self, number, key):
        """Returns the values of a quorum read, or None if the read is refused. The tests tolerate refusals, but not stale values."""
        try:
            with self.cluster.store(number) as store:
                return [version.value for version in store.get(GetRequest(table="default", key=key, options=TWO)).values]
        except StoreError:
            return None

    def all_is_read(self):
        """Asserts that no read misses an acknowledged write, and returns whether all reads succeeded."""
        read = [self.read(number, key) for number in range(3) for key in self.late]
        right = [[value_of(key)] for number in range(3) for key in self.late]
        self.assertEqual([pair for pair in zip(read, right) if pair[0] not in (None, pair[1])][:5], [])
        return read == right

    def test_two_outdated_nodes_that_start_with_an_up_to_date_node_serve_no_stale_reads(self):
        self.launch(0, 1, 2)
        for number in (0, 1):  # The message is logged during startup, or a moment later if the third node started slowly.
            self.daemons[number].wait_told("outdated copy")
        self.assertNotIn("outdated copy", self.daemons[2].log())
        wait_until("all that was written", self.all_is_read)
        wait_until("nothing to tell", lambda: not any(status.problem or status.warnings for status in self.cluster.statuses()))

    def test_two_outdated_nodes_that_start_first_detect_their_state_when_an_up_to_date_node_returns(self):
        self.launch(0, 1)
        put(self.cluster, 0, [b"meanwhile"])
        self.launch(2)
        for number in (0, 1):
            self.daemons[number].wait_told("outdated copy")
        wait_until("all that was written", self.all_is_read)
        with self.cluster.store(2) as store:
            self.assertEqual(lost(store, [b"meanwhile"], TWO)[:5], [])


class Clone(unittest.TestCase):
    def clone_of(self, cluster, data):
        """Starts a second process with the third node's name and a copy of its data directory."""
        clone = cluster.newcomer("n3", cluster__initial_size=3)
        shutil.copytree(data, clone.data)
        return clone.start()

    def wait_conflict_reported(self, cluster, clone):
        places = [cluster.layout["nodes"][2]["background"], "127.0.0.1:%d" % clone.background_port]
        with Operator(clone.admin_port) as operator:
            wait_until("the clone's word", lambda: all(
                place in (operator.status(admin.StatusRequest()).problem or "") for place in places))
        wait_until("the node's word", lambda: all(place in (cluster.status(2).problem or "") for place in places))
        for daemon in (clone, cluster.daemons[2]):
            daemon.wait_told("another process is running with the identity of this node")

    def assert_clone_is_harmless(self, cluster, clone):
        """Asserts that no write is lost and that no client sees an error while the node runs beside its clone."""
        traffic = Traffic(cluster.stores(0, 2), "beside")
        try:
            self.wait_conflict_reported(cluster, clone)
            wait_until("some writes", lambda: len(traffic.acknowledged) > 200)
            with Store(clone.client_port) as store, self.assertRaises(StoreError) as refusal:
                store.put(PutRequest(table="default", key=b"cloned", value=b"-"))
            self.assertIn("another process", refusal.exception.detail)
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        self.assertEqual(clone.terminate(), 0)
        wait_until("nothing to tell", lambda: not cluster.status(2).problem)
        with cluster.store(0) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL)[:5], [])

    def test_a_clone_serves_no_requests_and_both_processes_report_the_conflicting_addresses(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, **UNHURRIED).start()
            cluster.terminate(2)
            backup = shutil.copytree(cluster.daemons[2].data, workspace.file("backup"))
            cluster.restart(2)
            cluster.wait_settled()
            self.assert_clone_is_harmless(cluster, self.clone_of(cluster, backup))

    def test_of_two_clones_that_start_together_only_one_serves(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, **UNHURRIED).start()
            cluster.terminate(2)
            clone = cluster.newcomer("n3", cluster__initial_size=3)
            shutil.copytree(cluster.daemons[2].data, clone.data)
            for daemon in (clone, cluster.daemons[2]):
                daemon.launch()
            for daemon in (clone, cluster.daemons[2]):
                daemon.wait_ready()
            problems = []
            for port in (clone.admin_port, cluster.daemons[2].admin_port):
                def problem(port=port):
                    with Operator(port) as operator:
                        said = operator.status(admin.StatusRequest()).problem or ""
                    return said if "another process" in said else None
                problems.append(wait_until("its word", problem))
            self.assertEqual(sum("is not serving requests" in problem for problem in problems), 1, problems)

    def test_a_paused_node_that_its_clone_has_displaced_stops_serving_and_says_to_keep_its_files(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, **UNHURRIED).start()
            cluster.pause(2)
            try:
                self.clone_of(cluster, cluster.daemons[2].data)
            finally:
                cluster.resume(2)
            wait_until("the original stops serving", lambda: "keep both directories" in (cluster.status(2).problem or ""))

    def test_a_clone_copied_from_a_running_node_serves_nothing(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, **UNHURRIED).start()
            backup = copy_of_running(cluster, 2, workspace.file("backup"))
            cluster.wait_settled()
            self.assert_clone_is_harmless(cluster, self.clone_of(cluster, backup))


class FormerNodes(unittest.TestCase):
    def test_a_node_that_never_joined_and_the_old_id_of_a_replaced_node_disappear_from_the_status(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 3, **SETTINGS).start()
            names = lambda number: sorted(node.name for node in cluster.status(number).nodes)
            ids = lambda number: len({node.node for node in cluster.status(number).nodes})
            tried = cluster.newcomer("tried", cluster__initial_size=3).start()
            wait_until("a guest", lambda: all("tried" in names(number) for number in range(3)))
            tried.terminate()
            cluster.kill(2)
            shutil.rmtree(cluster.daemons[2].data)
            os.makedirs(cluster.daemons[2].data)
            cluster.restart(2)
            wait_until("its own place", lambda: all(status.epoch >= 2 for status in cluster.statuses()))
            wait_until("the members alone", lambda: all(
                names(number) == ["n1", "n2", "n3"] and ids(number) == 3 for number in range(3)), 2 * PATIENCE_S)


class ClockSetBack(unittest.TestCase):
    def test_with_last_write_wins_timestamps_do_not_go_back_after_a_restart(self):
        with Workspace() as workspace:
            daemon = workspace.daemon("n1", conflict_resolver__use="last_write_wins").start()
            daemon.terminate()
            # Date the metadata file an hour ahead, as if the clock had been set back since the node stopped.
            then = time.time() + 3600
            os.utime(os.path.join(daemon.data, "ledger"), (then, then))
            daemon.start()
            with Store(daemon.client_port) as store:
                store.put(PutRequest(table="default", key=b"k", value=b"v"))
                written = store.get(GetRequest(table="default", key=b"k")).values[0].written_us
            self.assertGreater(written, then * 1e6 - 1)


class ClusterId(unittest.TestCase):
    def test_the_cluster_id_is_the_same_on_all_nodes_survives_restarts_and_differs_between_clusters(self):
        with Workspace() as workspace:
            cluster = Cluster(workspace, 2).start()
            (told,) = {status.cluster_id for status in cluster.statuses()}
            self.assertRegex(told, "^[0-9a-f]{16}$")
            cluster.terminate(0)
            cluster.daemons[0].start()
            self.assertEqual(cluster.status(0).cluster_id, told)
            with cluster.store(1) as store:
                self.assertEqual(store.hello(HelloRequest()).cluster_id, told)
            namesake = workspace.daemon("another").start()
            with Store(namesake.client_port) as store:
                self.assertNotIn(store.hello(HelloRequest()).cluster_id, (told, None))


if __name__ == "__main__":
    unittest.main()
