"""Rolling upgrades and downgrades under load (see mixed.py)."""

import contextlib
import os
import sys
import threading

import seats
from client import *  # noqa: F403
from harness import READY, ROOT, wait_until
from mixed import NEW, NOT_UNDERSTOOD, OLD, QUORUM, RESOLVERS, Mixed, load_tests  # noqa: F401
from patient_client import Client
from rivals import Rivals
from traffic import ALL, Traffic, missing, value_of

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402


class Upgrade(Mixed):
    long = True  # run.py starts long classes first.

    def test_a_rolling_upgrade_and_downgrade_under_load_loses_no_write(self):
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        with cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"held", value=b"read before", options=ALL))
            held = store.get(GetRequest(table="default", key=b"held", options=ALL)).context
        endpoints = [daemon.endpoint for daemon in cluster.daemons]
        traffic = Traffic([lambda at=at: contextlib.closing(Client(endpoints[at:] + endpoints[:at])) for at in range(3)], "upgrade")

        def turn(number, build):
            if number == 1:
                cluster.kill(number)
            else:
                self.assertEqual(cluster.terminate(number), 0)
            cluster.daemons[number].run_by(self.build(build))
            cluster.restart(number)
            cluster.wait_settled()
            count = len(traffic.acknowledged)
            wait_until("more writes", lambda: len(traffic.acknowledged) > count + 50 or traffic.errors)

        try:
            turn(0, NEW)
            turn(0, OLD)  # Downgrade the node while the other nodes still run the old release.
            for build in NEW, OLD, NEW:
                for number in range(3):
                    turn(number, build)
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        self.whole(cluster, traffic.acknowledged)
        with cluster.store(1) as store:
            store.put(PutRequest(table="default", key=b"held", value=b"written after", context=held, options=ALL))
            read = store.get(GetRequest(table="default", key=b"held", options=ALL))
            self.assertEqual([version.value for version in read.values], [b"written after"])
        with cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="since"))
        cluster.wait_table("since")
        self.tries_the_old_programs(cluster, 2)
        self.whole(cluster, traffic.acknowledged)

    def whole(self, cluster, keys):
        """Waits until all three nodes can read all keys. The link to a node that has just started may not be up yet."""
        for number in range(3):
            with cluster.store(number) as store:
                wait_until("all keys at n%d" % (number + 1), lambda store=store: not missing(store, keys, ALL))
        self.equal(cluster)

    def tries_the_old_programs(self, cluster, number):
        """Starts the old release on data that the new one wrote. It must either serve or refuse to start with an error, and must
        not damage the data."""
        daemon = cluster.daemons[number]
        self.assertEqual(cluster.terminate(number), 0)
        daemon.run_by(self.old)
        daemon.launch()
        wait_until("a ready line or an end", lambda: READY.search(daemon.log()) or not daemon.alive())
        if daemon.alive():
            self.assertEqual(cluster.terminate(number), 0)
        else:
            self.assertEqual(daemon.process.returncode, 1, daemon.log())
            self.assertIn("format", daemon.log())
        daemon.run_by(NEW)
        cluster.restart(number)
        cluster.wait_settled()


class Writer(threading.Thread):
    """Writes new keys to a table of each resolver and increments two counters, through the Python library, until it is stopped."""

    def __init__(self, cluster):
        super().__init__()
        self.store = ashlar.connect([daemon.endpoint for daemon in cluster.daemons], timeout=30)
        self.stopped = threading.Event()
        self.rounds, self.errors = 0, []
        self.written = {table: [] for table in RESOLVERS if table != "crdt"}
        self.counters = {"serial": lambda: self.store.table("serial").increment("hits"), "crdt": lambda: self.store.table("crdt").counter("hits").add(1)}
        self.counted, self.unknown = dict.fromkeys(self.counters, 0), dict.fromkeys(self.counters, 0)

    def run(self):
        try:
            while not self.stopped.wait(0.02):
                self.write_round(b"round-%d" % self.rounds)
                self.rounds += 1
        except Exception as error:
            self.errors.append(repr(error))
        finally:
            self.store.close()

    def write_round(self, key):
        for table, written in self.written.items():
            with contextlib.suppress(ashlar.OutcomeUnknown):
                self.store.table(table).put(key, value_of(key))
                written.append(key)
        for name, counter in self.counters.items():
            try:
                counter()
                self.counted[name] += 1
            except ashlar.OutcomeUnknown:
                self.unknown[name] += 1


class UpgradeOfAllTables(Mixed):
    long = True

    def test_a_rolling_upgrade_and_downgrade_under_load_loses_no_write_and_counts_none_twice(self):
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        for table in RESOLVERS:
            self.create(cluster, table, "--resolver", table, "--changes", "1h")
        writer = Writer(cluster)
        writer.start()
        try:
            for build in NEW, self.old:
                for number, daemon in enumerate(cluster.daemons):
                    self.assertEqual(daemon.terminate(), 0)
                    daemon.run_by(build)
                    cluster.restart(number)
                    cluster.wait_settled()
                    enough = writer.rounds + 10
                    wait_until("more writes", lambda: writer.rounds >= enough or writer.errors)
        finally:
            writer.stopped.set()
            writer.join()
        self.assertEqual(writer.errors, [])
        with cluster.store(0) as store:
            def values(table, key):
                return {version.value for version in store.get(GetRequest(table=table, key=key, options=QUORUM)).values}

            for table, written in writer.written.items():
                self.assertGreater(len(written), 0, table)
                self.assertEqual([key for key in written if values(table, key) != {value_of(key)}], [], table)
            for table, counted in writer.counted.items():
                total, = map(int, values(table, b"hits"))
                self.assertIn(total, range(max(counted, 1), counted + writer.unknown[table] + 1), table)
        # A node that has just been downgraded gets background messages in the newer protocol, until its peers hear of the change.
        self.equal(cluster, tuple(name for name in NOT_UNDERSTOOD if name != "refused_protocol"))

    def test_serial_tables_stay_linearizable_during_a_rolling_upgrade_and_downgrade(self):
        cluster = self.cluster(OLD, OLD, OLD, keep_disk_format=True)
        table = seats.create(cluster, "seats")
        resting = {key: table.put_if(key, key) for key in (b"resting-%d" % number for number in range(12))}
        rivals = Rivals(self, cluster.daemons, "seats", count=4)
        rivals.wait_served("at first")
        for build in NEW, OLD:
            for number in range(3):
                self.switch(cluster, number, build)
                rivals.wait_served("after n%d was switched to %s" % (number + 1, build))
                for key, first in resting.items():
                    self.assertFalse(table.put_if(key, b"taken twice", at=number).stored)
                    resting[key] = table.put_if(key, key, first.context, at=number)
                    self.assertTrue(resting[key].stored, "a context of one release holds in the other")
        rivals.judge()
