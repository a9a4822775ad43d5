"""`ashlar follow --into`: a one-way mirror between two clusters. Failovers and lost data are in cases_disaster_recovery.py."""

import contextlib
import json
import re
import signal
import socket
import threading
import time
import unittest

from thrift.protocol import TBinaryProtocol
from thrift.transport import TTransport

from cases_cli_retries import LossyProxy
from cases_elastic import ChangingCluster
from cases_feed import fill
from cases_tls_nodes import keys
from client import *  # noqa: F403
from cluster import QUICK
from followers import Background, Cable, Churn, cli_of, exported, ok
from harness import Cli, Workspace, wait_until

QUICKLY = ("--json", "--lease", "1s", "--report-every", "100ms")


def into(daemon, endpoint=None):
    return "--into", endpoint or daemon.endpoint, "--into-admin", daemon.admin_endpoint


def is_current(report):
    return report["state"] == "following" and report["lag_ms"] == 0


def is_following(report):
    """Returns whether the mirror has finished its snapshot and reports no problem. Its lag may never reach 0 while writes keep coming."""
    return report["state"] == "following" and report["lag_ms"] is not None and "problem" not in report


class TwoClusters(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = cls.enterClassContext(Workspace())
        cls.east, cls.west = (cls.workspace.daemon(name, cluster__name=name).start() for name in ("east", "west"))
        cls.source, cls.target = Cli(cls.east), Cli(cls.west)

    def create(self, table, *options):
        ok(self.source, "table", "create", table, "--changes", "1h", *options)

    def mirror(self, table, *more):
        """Runs the mirror until it has caught up, and returns its last report."""
        return json.loads(ok(self.source, "follow", table, *into(self.west), "--until-caught-up", "--json", *more).splitlines()[-1])

    def refusal(self, table, *more):
        done = self.source("follow", table, *into(self.west), "--until-caught-up", *more)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr.decode()

    def assert_equal_tables(self, table):
        self.assertEqual(exported(self.target, table), exported(self.source, table))

    def test_every_kind_of_table_is_mirrored_exactly(self):
        plain = [["put ann/a 1", "put ann/b 2 --ttl 1h", "put gone 3", "put --hex ff00 fe", "put brief 4 --ttl 1s"],
                 ["put ann/a 5 --ttl 2h", "put ann/b 2", "remove gone"]]
        siblings = [["put twins a", "put twins b --blind --ttl 1h", "put same a", "put same a --blind"],
                    ["put twins c --blind", "put same a", "get ann/a --touch 5h"]]
        crdts = [["update n --increment 5", "update s --add a --add b", "update r --assign x", "update m --field f --increment 1 --field g --add a"],
                 ["update n --increment -5", "update s --remove a", "update r --assign y", "remove m", "update m --add now-a-set"]]
        tables = {"dotted_version_vector": [plain, siblings], "vector_clock": [siblings[:1]], "last_write_wins": [plain], "serial": [plain], "crdt": [crdts]}
        for resolver, scripts in tables.items():
            with self.subTest(resolver):
                self.create(resolver, "--resolver", resolver, "--group-by", "/")
                for stage in range(2):
                    for line in (line for script in scripts for lines in script[stage:stage + 1] for line in lines):
                        ok(self.source, *line.split(), "-t", resolver)
                    self.mirror(resolver)
                    wait_until("the expiry", lambda: all(cli("exists", "brief", "-t", resolver).returncode == 5 for cli in (self.source, self.target)))
                    self.assert_equal_tables(resolver)
                checked = self.mirror(resolver, "--check")
                self.assertEqual((checked["written"], checked["removed"]), (0, 0))
        for table in ("serial", "crdt"):
            self.assertEqual(ok(self.target, "export", "-t", table), ok(self.source, "export", "-t", table))

    def test_a_mirror_of_part_of_a_table_removes_stray_keys_only_in_its_part_and_a_check_repairs_the_target(self):
        self.create("parts", "--group-by", "/")
        ok(self.target, "table", "create", "parts", "--no-blind-puts")
        fill(self.source, "parts", ["%d/kept" % number for number in range(40)])
        fill(self.target, "parts", ["%d/stray" % number for number in range(40)])
        self.assertIn("--force", self.refusal("parts"))
        first = self.mirror("parts", "--share", "1/2", "--force")
        groups = [key.split("/")[0] for key in exported(self.target, "parts")]
        self.assertEqual((sorted(groups), first["written"]), (sorted(map(str, range(40))), first["removed"]))
        self.assertEqual(self.mirror("parts", "--share", "2/2")["removed"], 40 - first["removed"])
        self.assert_equal_tables("parts")
        self.assertEqual(self.mirror("parts", "--share", "3/4")["unchanged"], 0, "a split share needs no snapshot")
        ok(self.target, "table", "alter", "parts", "--no-mirror-target")
        ok(self.target, "remove", "2/kept", "-t", "parts")
        self.assertEqual(self.mirror("parts", "--check")["written"], 1)
        ok(self.target, "table", "alter", "parts", "--no-mirror-target")
        for line in ("put 1/kept wrong", "remove 2/kept", "put extra x"):
            ok(self.target, *line.split(), "-t", "parts")
        # To the mirror, these changes to the target look as if the source had lost data, so it refuses to go on without --accept-loss.
        checked = self.mirror("parts", "--accept-loss", self.refusal("parts", "--check").split("--accept-loss ")[1].split()[0],
                              "--save", self.workspace.file("parts.jsonl"))
        self.assertEqual((checked["written"], checked["removed"]), (2, 1))
        self.assert_equal_tables("parts")

    def test_a_mirror_that_would_form_a_loop_or_overwrite_another_mirror_is_refused(self):
        for table in ("loop", "second"):
            self.create(table)
        ok(self.source, "put", "a", "1", "-t", "loop")
        self.assertIn(b"the same table", self.source("follow", "loop", *into(self.east)).stderr)
        self.mirror("loop")
        self.assertIn(b"one direction", self.target("follow", "loop", *into(self.east), "--force").stderr)
        ok(self.target, "follow", "loop", *into(self.west), "--into-table", "third", "--until-caught-up")
        self.assertIn(b"one direction", self.target("follow", "third", *into(self.east), "--into-table", "loop", "--force").stderr)
        self.assertIn("mirror of another table", self.refusal("second", "--into-table", "loop", "--force"))
        # Removing the mirror's progress records, as the manual describes for a failover, allows the opposite direction.
        ok(self.target, "remove", "loop/", "--prefix", "--yes", "-t", "ashlar-mirrors")
        ok(self.target, "put", "b", "2", "-t", "loop")
        ok(self.target, "follow", "loop", *into(self.east), "--force", "--until-caught-up")
        self.assert_equal_tables("loop")

    def test_a_merged_value_survives_a_mirror_an_import_and_a_restore(self):
        self.create("merged")
        value = b"x" * 30_000
        with Store(self.east.client_port) as store:
            store.put(PutRequest(table="merged", key=b"k", value=value, overwrite=True, options=RequestOptions(merged_value=True)))
            siblings = [letter * 30_000 for letter in (b"a", b"b", b"c")]  # as concurrent saves of a large session leave them
            for sibling in siblings:
                store.put(PutRequest(table="merged", key=b"session", value=sibling, ttl_s=3600, options=RequestOptions(merged_value=True)))
        self.mirror("merged")
        export, backups = self.workspace.file("merged.jsonl", ok(self.source, "export", "-t", "merged")), self.workspace.file("merged-backups")
        ok(self.source, "import", export, "-t", "imported", "--create-table")
        ok(self.source, "backup", "create", "--to", backups)
        ok(self.source, "backup", "restore", "--from", backups, "-t", "merged", "--into", "restored")
        for cli, table in (self.target, "merged"), (self.source, "imported"), (self.source, "restored"):
            self.assertEqual(cli("get", "k", "-t", table).stdout, value, table)
            with Store((self.west if cli is self.target else self.east).client_port) as store:
                self.assertEqual(sorted(one.value for one in store.get(GetRequest(table=table, key=b"session")).values), siblings, table)

    def test_a_mirror_marks_its_retry_or_dates_a_new_copy_after_a_lost_response(self):
        def options_of(frame):
            protocol, arguments = TBinaryProtocol.TBinaryProtocol(TTransport.TMemoryBuffer(frame[4:])), Ashlar.multi_put_args()
            protocol.readMessageBegin()
            arguments.read(protocol)
            return arguments.request.options

        for table, resolver in ("retried", "dotted_version_vector"), ("dated", "serial"):
            self.create(table, "--resolver", resolver)
            ok(self.source, "put", "k", "old", "-t", table)
            self.mirror(table)
            ok(self.source, "put", "k", "new", "-t", table)
            with LossyProxy(self.west.client_port, 1, lambda: None, b"multi_put") as proxy:
                try:
                    ok(self.source, "follow", table, *into(self.west, "127.0.0.1:%d" % proxy.server_address[1]), "--until-caught-up")
                finally:
                    proxy.shutdown()
            first, second = map(options_of, proxy.writes[:2])
            self.assert_equal_tables(table)
            if resolver == "serial":
                self.assertEqual((second.repeated, second.copied_until_us), (None, int.from_bytes(second.request_id[:6], "big") * 1000))
            else:
                self.assertEqual((first.repeated, second.repeated, second.request_id), (None, True, first.request_id))

    def test_a_mirror_stops_when_its_table_is_recreated(self):
        for table, side in (("new-target", self.target), ("new-source", self.source)):
            self.create(table)
            ok(self.source, "put", "a", "1", "-t", table)
            mirror = Background(self, self.source, "follow", table, *into(self.west), *QUICKLY)
            mirror.wait_report("the snapshot's end", is_current)
            mirror.process.send_signal(signal.SIGSTOP)
            ok(side, "table", "drop", table, "--yes")
            ok(side, "table", "create", table, "--changes", "1h")
            mirror.process.send_signal(signal.SIGCONT)
            self.assertIn(mirror.ended()[0], (5, 6))
            self.assertIn("dropped", self.refusal(table, "--check", "--force"))
        self.assertEqual((len(exported(self.target, "new-target")), len(exported(self.target, "new-source"))), (0, 1))

    def test_a_write_that_the_target_rejects_is_not_skipped(self):
        self.create("stuck")
        self.mirror("stuck")
        ok(self.target, "table", "alter", "stuck", "--read-only")
        ok(self.source, "put", "a", "1", "-t", "stuck")
        self.assertRegex(self.refusal("stuck"), "at the target: cannot write the key a: .* is read-only")
        ok(self.target, "table", "alter", "stuck", "--no-read-only")
        self.assertEqual(self.mirror("stuck")["written"], 1)

    def test_the_quota_of_a_target_does_not_block_its_mirror(self):
        self.create("roomy")
        ok(self.target, "table", "create", "roomy", "--quota-bytes", "100")
        fill(self.source, "roomy", ["old-%d" % number for number in range(50)])
        self.mirror("roomy")
        wait_until("a full table", lambda: self.target.json("table", "describe", "roomy")[1].get("used_bytes", 0) > 100)
        fill(self.source, "roomy", ["new-%d" % number for number in range(50)])
        self.assertEqual(self.mirror("roomy")["written"], 50)

    def test_readers_of_the_target_never_see_a_partly_copied_set(self):
        self.create("sets", "--resolver", "crdt")
        ok(self.source, "import", "-", "-t", "sets", stdin=json.dumps({"key": "s", "kind": "set", "value": json.dumps(list(map(str, range(1000))))}).encode())
        self.mirror("sets")
        sizes, has_ended = set(), threading.Event()

        def read():
            with Store(self.west.client_port) as store:
                while not has_ended.wait(0.002):
                    sizes.add(sum(len(json.loads(one.value)) for one in store.get(GetRequest(table="sets", key=b"s")).values))
        reader = threading.Thread(target=read)
        reader.start()
        self.addCleanup(reader.join)
        self.addCleanup(has_ended.set)
        for element in "abc":
            ok(self.source, "update", "s", "--add", element, "-t", "sets")
            self.mirror("sets")
        wait_until("the last state", lambda: 1003 in sizes)
        self.assertLessEqual(set(sizes), {1000, 1001, 1002, 1003})

    def test_the_role_of_a_mirror_target_is_shown_by_describe_but_not_exported(self):
        self.create("role")
        self.assertIn(b"is not a mirror target", self.source("table", "promote", "role").stderr)
        self.mirror("role")
        self.assertIn("mirror target", ok(self.target, "table", "describe", "role"))
        self.assertNotIn("mirror", ok(self.target, "export", "-t", "role"))
        self.assertIn("which has every write", ok(self.target, "table", "promote", "role"))
        ok(self.target, "table", "promote", "role")
        described = self.target.json("table", "describe", "role")[1]
        self.assertEqual((described["promoted"], [name for name in described if "mirror" in name]), (True, ["mirror_target"]))
        self.assertNotIn("promoted", ok(self.target, "export", "-t", "role"))
        self.assertIn("ashlar table demote role", self.refusal("role", "--force"))
        ok(self.target, "put", "new", "1", "-t", "role")
        ok(self.target, "table", "demote", "role")
        self.assertIn("1 lost-write", self.refusal("role", "--force"))

    def test_a_standby_mirror_process_takes_over_when_the_active_process_is_paused(self):
        self.create("standby")
        words = ("follow", "standby", *into(self.west), "--json", "--report-every", "100ms")
        first = Background(self, self.source, *words, "--lease", "2s")
        first.wait_report("the snapshot's end", is_current)
        first.process.send_signal(signal.SIGSTOP)
        second = Background(self, self.source, *words, "--lease", "1h", "--share", "1/1")
        second.wait_report("the takeover", is_current)
        first.process.send_signal(signal.SIGCONT)
        waiting = first.wait_report("the loss of the lock", lambda report: report["state"] == "waiting")
        self.assertIn("process %d " % second.process.pid, waiting["holder"])
        self.assertEqual(second.stop()[0], 143)
        ok(self.source, "put", "a", "1", "-t", "standby")
        first.wait_report("the write", lambda report: report["written"] == 1)

    def test_promoting_a_target_that_has_just_caught_up_reports_that_it_has_every_write(self):
        self.create("fresh")
        mirror = Background(self, self.source, "follow", "fresh", *into(self.west), "--lease", "1h")
        mirror.wait_for("the record", lambda: re.search(rb'"synced_us":[1-9]', self.target("get", "fresh/1/1", "-t", "ashlar-mirrors").stdout))
        self.assertIn("which has every write", ok(self.target, "table", "promote", "fresh"))
        self.assertEqual(mirror.ended()[0], 6)

    def test_a_mirror_that_starts_at_a_connection_limit_retries_until_it_is_admitted(self):
        busy = self.workspace.daemon("busy", limits__connections_per_address=8, limits__handshake_timeout="1 h").start()
        self.create("patient")
        ok(self.source, "put", "a", "1", "-t", "patient")
        ok(Cli(busy), "table", "create", "outward", "--changes", "1h")
        ok(Cli(busy), "put", "b", "2", "-t", "outward")
        with contextlib.ExitStack() as crowd:
            def is_admitted():
                with contextlib.suppress(StoreError), contextlib.ExitStack() as one:
                    one.enter_context(Store(busy.client_port)).get(GetRequest(table="outward", key=b"b"))
                    crowd.enter_context(one.pop_all())
                    return True
            for _ in range(8):
                wait_until("a free connection", is_admitted)
            words = ("--until-caught-up", "--json", "--report-every", "100ms")
            mirrors = {"target": Background(self, self.source, "follow", "patient", *into(busy), *words),
                       "source": Background(self, Cli(busy), "follow", "outward", "-e", ",".join([busy.endpoint] * 2), *into(self.west), *words)}
            for side, mirror in mirrors.items():
                mirror.wait_for("a retry", lambda: any("at the " + side in report.get("problem", "") for report in mirror.documents()))
        for mirror in mirrors.values():
            self.assertEqual(mirror.ended()[0], 0, mirror.errors())
        self.assertEqual((ok(Cli(busy), "get", "a", "-t", "patient"), ok(self.target, "get", "b", "-t", "outward")), ("1", "2"))

        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            for count in (1, 2):
                wrong = ",".join(["127.0.0.1:%d" % closed.getsockname()[1]] * count)
                self.assertIn(b"at the target: cannot reach any node", self.source("follow", "patient", "--into", wrong).stderr)

    def test_the_target_can_use_other_tls_settings_than_the_source(self):
        for words in (["init"], ["node", "north"]):
            keys(self.workspace, *words)
        north = self.workspace.daemon("north", security__mode="required", security__bundle=self.workspace.file("keys/node-north.pem")).start()
        certificates = self.workspace.file("keys/client-admin")
        self.create("secure")
        ok(self.source, "put", "a", "1", "-t", "secure")
        self.assertIn(b"at the target", self.source("follow", "secure", *into(north)).stderr)
        ok(self.source, "follow", "secure", *into(north), "--into-tls-dir", certificates, "--into-table", "copy", "--until-caught-up")
        ok(Cli(north), "--tls-dir", certificates, "follow", "copy", *into(self.west), "--into-plaintext", "--until-caught-up")
        self.assertEqual(ok(self.target, "get", "a", "-t", "copy"), "1")


class GrowingSource(ChangingCluster):
    long = True
    settings = {"partitioner__equal_partitions__partitions": "64", **QUICK}

    def test_the_target_matches_the_source_after_the_mirror_is_disconnected_killed_and_resumed(self):
        west = self.workspace.daemon("west", cluster__name="west").start()
        source, target = cli_of(*self.cluster.daemons), Cli(west)
        ok(source, "table", "create", "t", "--changes", "1h")
        self.cluster.wait_table("t")
        fill(source, "t", ["old-%d" % number for number in range(1500)])
        churn, to_source, to_target = Churn(self, self.cluster.daemons, "t"), Cable(self, self.cluster.daemons[0]), Cable(self, west)
        words = ("follow", "t", "-e", to_source.endpoint, *into(west, to_target.endpoint), *QUICKLY)
        mirror = Background(self, source, *words)
        mirror.wait_report("the snapshot's end", is_following)
        to_target.cut()
        mirror.wait_report("a lag without the target", lambda report: "at the target" in report.get("problem", "") and report["lag_ms"] > 300)
        to_target.heal()
        healed_us = time.time() * 1e6
        mirror.wait_report("the recovery", lambda report: is_following(report) and report["recovery_point_us"] > healed_us)

        to_source.cut()
        self.add_node("n4")
        self.change("--join", "n4")
        mirror.wait_report("a lag without the source", lambda report: "at the source" in report.get("problem", "") and report["lag_ms"] > 300)
        mirror.kill()
        ok(source, "remove", "old-1", "--prefix", "--yes", "-t", "t")
        to_source.heal()
        mirror = Background(self, source, *words)
        self.wait_moved("n4 has joined")
        churn.wait_writes()
        churn.stop()
        wait_until("equal tables", lambda: exported(target, "t") == exported(source, "t"))
        self.assertEqual(mirror.stop()[0], 143)
        self.assertEqual(len(self.members()), 4)
        from_source, from_target = (ok(cli, "export", "-t", "t").splitlines() for cli in (source, target))
        self.assertGreater(len(from_source), 800)
        # Skip keys with siblings, which a timed-out write may have left. Their lines include dots, which differ between the clusters.
        self.assertEqual(*([line for line in lines if '"siblings"' not in line] for lines in (from_source, from_target)))
