"""Runs the commands of docs/disaster_recovery.md from the first mirror to the failback, and tests mirrors whose source or target
loses data."""

import contextlib
import json
import os
import re
import shutil
import signal
import threading
import time
import types
import unittest

from cases_feed import fill
from cases_mirror import into, is_following
from client import *  # noqa: F403
from cluster import QUICK, Cluster
from followers import Background, Cable, cli_of, exported, ok
from harness import ROOT, Workspace, wait_until
from monitoring import metrics

REPORTS = ("--json", "--report-every", "100ms", "--lease", "20s")
SYNCED = RequestOptions(sync=constants.SYNC_ALWAYS)


def commands_under(heading):
    with open(os.path.join(ROOT, "docs", "disaster_recovery.md"), encoding="utf-8") as page:
        section = re.search(r"^#+ %s\n(.*?)^#" % heading, page.read(), re.M | re.S)[1]
    return [line.split() for line in re.findall(r"^    ashlar (.*)", section, re.M)]


def stop_id(message):
    return re.search(r"--accept-loss (\w+)", message)[1]


def kinds_in(message):
    """Returns the count and the example of each kind of difference in the message of a stop."""
    return {kind: (int(count), key) for count, kind, key in re.findall(r"(\d+) ([a-z-]+) \(such as ([^)]+)", message)}


class Application:
    """A background client that writes new keys to the node in `daemon`, and records when each write was acknowledged."""

    def __init__(self, case, daemon):
        self.daemon, self.acknowledged, self.is_stopped = daemon, {}, threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        case.addCleanup(self.stop)

    def run(self):
        for number in range(10**5):
            if self.is_stopped.wait(0.03):
                return
            with contextlib.suppress(Exception), Store(self.daemon.client_port) as store:
                store.put(PutRequest(table="orders", key=b"order-%d" % number, value=b"paid", overwrite=True, options=SYNCED))
                self.acknowledged["order-%d" % number] = time.time()

    def wait_writes(self):
        goal = len(self.acknowledged) + 10
        wait_until("ten more writes", lambda: len(self.acknowledged) >= goal)

    def before(self, moment):
        return {key for key, at in dict(self.acknowledged).items() if at < moment}

    def stop(self):
        self.is_stopped.set()
        self.thread.join()


class FailoverAndFailback(unittest.TestCase):
    long = True

    def words(self, command, *more):
        """Returns a command from the manual, with its example addresses replaced by those of this test's nodes."""
        out = list(command)
        for at, option in enumerate(command):
            if option.endswith(".plan"):
                out[at] = self.workspace.file(option)
            if option in ("-e", "--into", "--copy", "--admin"):
                site = self.sites[command[at + 1][:2]]
                out[at + 1] = ",".join(one.admin_endpoint if option == "--admin" else one.endpoint for one in site)
            if option == "--into":
                out += ["--into-admin", site[0].admin_endpoint]
        return [*out, *more]

    def test_no_write_before_the_reported_recovery_point_is_lost(self):
        workspace = self.workspace = self.enterContext(Workspace())
        db = workspace.daemon("db", cluster__name="db").start()
        dr = Cluster(workspace, 3, partitioner__equal_partitions__partitions=16, **QUICK).start()
        self.sites = {"db": [db], "dr": dr.daemons}
        shell, at_dr = cli_of(db), cli_of(*dr.daemons)
        ok(shell, "table", "create", "orders")
        application = Application(self, db)
        application.wait_writes()

        enable_feed, forward = commands_under("Start a mirror")
        ok(shell, *self.words(enable_feed))
        cable = Cable(self, db)
        words = self.words(forward, *REPORTS)
        words[words.index("-e") + 1] = cable.endpoint
        mirror = Background(self, shell, *words)
        mirror.wait_report("the first snapshot", is_following)
        standby = Background(self, shell, *words)
        standby.wait_report("the standby", lambda report: report["state"] != "starting")
        application.wait_writes()
        self.assertIn("0 only at the source, 0 only at the target, 0 different", ok(shell, *self.words(*commands_under("Compare the tables"))))
        self.assertIn(b"is a mirror target", at_dr("put", "early", "x", "-t", "orders").stderr)
        wait_until("the lag metric", lambda: metrics(dr.daemons[0]).get(("ashlar_mirror_lag_seconds", 'table="orders"'), 1e9) < 600)

        # Cut the source off from the mirror, let it accept some more writes, and then kill it.
        cable.cut()
        application.wait_writes()
        db.kill()
        recovery_point = max(report["recovery_point_us"] or 0 for one in (mirror, standby) for report in one.documents()) / 1e6
        began = time.time()
        promoted = json.loads(ok(shell, *self.words(*commands_under("The site is lost"), "--json")))
        copied = set(exported(at_dr, "orders"))
        self.assertGreaterEqual(len(application.before(recovery_point)), 10)
        self.assertLessEqual(application.before(max(recovery_point, began - promoted["lag_ms"] / 1000)), copied)
        self.assertTrue(application.before(began) - copied, "some writes were within the lag")
        application.daemon = dr.daemons[1]
        application.wait_writes()

        db.start()
        cable.heal()
        for forgotten in (mirror, standby, Background(self, shell, *self.words(forward, "--force"))):
            code, message = forgotten.ended()
            self.assertEqual(code, 6, message)
            self.assertIn("promoted", message)

        shell = cli_of(db)
        demote, plan, rescue, backward = commands_under("The site has come back")
        ok(shell, *self.words(demote))
        stopped = shell(*self.words(backward))
        self.assertEqual(stopped.returncode, 6, stopped.stderr)
        ok(shell, *self.words(plan))
        ok(shell, *self.words(rescue))
        mirror = Background(self, shell, *self.words(backward, *REPORTS))
        mirror.wait_report("the reverse mirror", is_following)
        mirror.stop()

        for command in commands_under("Switch over without a loss"):
            ok(shell, *self.words(command))
        application.daemon = db
        application.wait_writes()
        mirror = Background(self, shell, *self.words(forward, *REPORTS))
        application.wait_writes()
        application.stop()
        self.assertLessEqual(set(application.acknowledged), set(exported(shell, "orders")))
        mirror.wait_for("equal tables", lambda: exported(at_dr, "orders") == exported(shell, "orders"))


class TwoSites(unittest.TestCase):
    def setUp(self):
        self.workspace = self.enterContext(Workspace())

    def start(self, **source_settings):
        self.east = self.workspace.daemon("east", cluster__name="east", **source_settings).start()
        self.west = self.workspace.daemon("west", cluster__name="west", listen__http="127.0.0.1:0").start()
        self.source, self.target = cli_of(self.east), cli_of(self.west)

    def mirror(self, table, *more, code=0):
        if {"--copy-back", "--accept-loss"} & set(more):
            more += ("--save", self.workspace.file("saved.jsonl"))
        done = self.source("follow", table, *into(self.west), "--until-caught-up", *more)
        self.assertEqual(done.returncode, code, done.stderr)
        return (done.stdout + done.stderr).decode()

    def run_all(self, cli, table, *lines):
        for line in lines:
            ok(cli, *line.split(), "-t", table)

    def values(self, cli, table):
        return {key: line["value"] for key, line in exported(cli, table).items()}

    def saved(self, name="saved.jsonl"):
        """Imports a file of saved values into a new table, and returns them."""
        table = "saved-%d" % time.monotonic_ns()
        ok(self.source, "import", self.workspace.file(name), "-t", table, "--create-table")
        return self.values(self.source, table)

    def reverse(self):
        self.east, self.west, self.source, self.target = self.west, self.east, self.target, self.source

    def fail_over(self, table):
        ok(self.target, "table", "promote", table)
        ok(self.source, "table", "demote", table)
        self.reverse()


class ChainedMirrors(TwoSites):
    def test_a_mirror_of_a_mirror_reports_the_recovery_point_of_the_whole_chain(self):
        self.start()
        ok(self.source, "table", "create", "a", "--changes", "1h")
        ok(self.target, "table", "create", "b", "--changes", "1h")
        onward = ("follow", "b", *into(self.east), "--into-table", "c")
        mirror = Background(self, self.target, *onward, *REPORTS)

        def wait_point(what, condition):
            mirror.wait_report(what, lambda report: report["state"] == "following" and condition(report["recovery_point_us"]))
        wait_point("a source without a mirror", bool)
        self.mirror("a", "--into-table", "b", "--share", "1/2")
        wait_point("an incomplete source", lambda point: point is None)
        self.mirror("a", "--into-table", "b", "--share", "2/2")
        wait_point("a complete source", bool)
        self.assertEqual(mirror.stop()[0], 143)

        missed = time.time()
        ok(self.source, "put", "missed", "1", "-t", "a")
        self.assertLess(json.loads(ok(self.target, *onward, "--until-caught-up", "--json").splitlines()[-1])["recovery_point_us"], missed * 1e6)
        began = time.time()
        self.assertGreater(json.loads(ok(self.source, "table", "promote", "c", "--json"))["lag_ms"], (began - missed) * 1000)

        ok(self.source, "table", "demote", "c")
        mirror = Background(self, self.target, *onward, *REPORTS)
        wait_point("the old recovery point", lambda point: point and point < missed * 1e6)
        ok(self.target, "table", "promote", "b")
        wait_point("a promoted source", lambda point: point and point > began * 1e6)
        ok(self.target, "table", "demote", "b")
        mirror.wait_report("a demoted source", lambda report: (report.get("upstream_lag_ms") or 0) > 500 and report["recovery_point_us"] > began * 1e6)
        self.assertEqual(mirror.stop()[0], 143)
        ok(self.target, *onward, "--until-caught-up")
        ok(self.source, "table", "promote", "c")
        notes = exported(self.source, "ashlar-mirrors").values()
        self.assertEqual([json.loads(note["value"])["fork_lossless"] for note in notes], [True])


class Failback(TwoSites):
    def test_failback_does_not_overwrite_writes_that_never_reached_the_mirror(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put both 1", "put copied 1", "put gone 1", "put ended 1", "put paid 1", "put again 1")
        self.mirror("t")
        ok(self.source, "remove", "again", "-t", "t")
        self.mirror("t")
        self.run_all(self.source, "t", "put both 2", "remove gone", "put paid 2", "put again 2")
        self.fail_over("t")
        self.run_all(self.source, "t", "put both 3", "put copied 3", "remove ended")
        stopped = self.mirror("t", code=6)
        self.assertEqual({kind: count for kind, (count, _) in kinds_in(stopped).items()},
                         {"changed": 1, "removed": 1, "lost-write": 2, "lost-removal": 1, "conflict": 1})
        self.assertIn("different\tboth\tconflict\n", self.mirror("t", "--compare", code=6))
        remaining = self.mirror("t", "--copy-back", code=6)
        self.assertEqual(ok(self.target, "get", "both", "-t", "t"), "2")
        self.mirror("t", "--accept-loss", stop_id(remaining))
        self.assertEqual({key: ok(self.target, "get", key, "-t", "t") for key in exported(self.target, "t")},
                         {"again": "2", "both": "3", "copied": "3", "paid": "2"})
        self.assertEqual(self.saved(), {"paid": "1", "gone": "1", "both": "2", "copied": "1", "ended": "1"})

    def test_a_forced_failback_keeps_the_unmirrored_writes_of_a_source_that_was_never_demoted(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put paid 1", "put gone 1")
        self.mirror("t")
        self.run_all(self.source, "t", "put paid 2", "put new 2", "remove gone")
        ok(self.target, "table", "promote", "t")
        self.reverse()
        for _ in range(2):
            stopped = self.mirror("t", "--force", code=6)
            self.assertRegex(stopped, r"are 2 lost-write \(such as \w+\) and 1 lost-removal \(such as gone\)")
        self.mirror("t", "--copy-back")
        for cli in (self.source, self.target):
            self.assertEqual({key: line["value"] for key, line in exported(cli, "t").items()}, {"new": "2", "paid": "2"})

        ok(self.target, "table", "create", "unrelated")
        ok(self.target, "put", "stray", "1", "-t", "unrelated")
        self.assertIn("2 written, 1 removed", self.mirror("t", "--into-table", "unrelated", "--force"))

    def test_failback_needs_no_confirmation_if_the_mirror_had_every_write(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h", "--resolver", "crdt")
        self.run_all(self.source, "t", "put hot 0", "put cold 0", "update n --increment 9", "update s --add a --add b --add c")
        self.mirror("t")
        for lines in (["put hot 1", "remove cold", "update s --remove a"], ["put hot 2", "put cold 2", "update s --remove b"]):
            self.fail_over("t")
            self.run_all(self.source, "t", "update n --increment -1", *lines)
            self.mirror("t")
            self.assertEqual(exported(self.target, "t"), exported(self.source, "t"))

    def test_copy_back_recovers_crdt_updates_that_never_reached_the_mirror(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h", "--resolver", "crdt")
        self.run_all(self.source, "t", "update n --increment 1", "update s --add a --add b")
        self.mirror("t")
        self.run_all(self.source, "t", "update n --increment 2", "update s --remove a")
        self.fail_over("t")
        self.mirror("t", code=6)
        self.mirror("t", "--copy-back")
        self.assertEqual([ok(self.source, "get", key, "-t", "t").strip() for key in "ns"], ["3", '["b"]'])


class Outlasted(Cable):
    """Calls `act` just before the first read that follows a write of the value "rescued"."""
    has_written = has_acted = False

    def copy(self, sender, sink):
        def receive(size):
            piece = sender.recv(size)
            if self.has_written and b"multi_get" in piece and not self.has_acted:
                self.has_acted = True
                self.act()
            self.has_written = self.has_written or b"rescued" in piece
            return piece
        super().copy(types.SimpleNamespace(recv=receive), sink)


class LostData(TwoSites):
    @contextlib.contextmanager
    def source_going_back(self, name="copy"):
        """At the end of the block, restarts the source from a copy of its disk that was made at the beginning."""
        copy = self.workspace.file(name)
        self.east.terminate()
        shutil.copytree(self.east.data, copy)
        self.source = cli_of(self.east.start())
        yield
        self.east.terminate()
        shutil.rmtree(self.east.data)
        os.rename(copy, self.east.data)
        self.source = cli_of(self.east.start())

    def test_a_rolled_back_source_recovers_its_keys_from_the_mirror(self):
        self.start()
        before = {"plain": "put old 1", "serial": "put old 1", "crdt": "update old --increment 5"}
        after = {"plain": ["put old 2", "put new 3 --ttl 1h"], "serial": ["put old 2", "put new 3"],
                 "crdt": ["update old --increment 2", "update new --add a --add b"]}
        for table, line in before.items():
            ok(self.source, "table", "create", table, "--changes", "1h", *([] if table == "plain" else ["--resolver", table]))
            ok(self.source, *line.split(), "-t", table)
        with self.source_going_back():
            time.sleep(1.5)  # Age the writes above, because the mirror assumes that very recent writes may still have been in flight.
            for table, lines in after.items():
                for line in lines:
                    ok(self.source, *line.split(), "-t", table)
                self.mirror(table)
        for table in before:
            with self.subTest(table):
                kept = exported(self.target, table)
                self.assertEqual(kinds_in(self.mirror(table, "--force", code=6)), {"lost-write": (1, "old"), "missing": (1, "new")})
                self.assertLessEqual({"different\told\tlost-write", "only_at_target\tnew\tmissing"},
                                     set(self.mirror(table, "--compare", code=6).splitlines()))
                self.assertIn("copied 2 keys back", self.mirror(table, "--copy-back"))
                self.assertEqual((exported(self.source, table), exported(self.target, table)), (kept, kept))
                self.mirror(table)

    def test_copy_back_restores_lost_crdts_and_needs_a_second_run_to_merge_diverged_crdts(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h", "--resolver", "crdt")
        keys = ("set", "added", "removed", "map", "grown")
        self.run_all(self.source, "t", *("update %s --add a --add z" % key for key in keys[:3]),
                     *("update %s --field n --increment 1" % key for key in keys[3:]))
        with self.source_going_back():
            time.sleep(1.5)  # Age the writes above, because the mirror assumes that very recent writes may still have been in flight.
            self.run_all(self.source, "t", "update set --add b --remove z", "update added --add b", "update removed --add b",
                         "update map --field n --increment 50", "update grown --field m --increment 7")
            self.mirror("t")
        self.run_all(self.source, "t", "update added --add c", "update removed --remove z", "update grown --field s --add c")

        def values(cli):
            return [json.loads(ok(cli, "get", key, "-t", "t")) for key in keys]
        self.mirror("t", code=6)
        self.assertRegex(self.mirror("t", "--copy-back", code=6), "(?s)copied 2 keys back.*Run --copy-back again")
        self.assertEqual(values(self.source), [["a", "b"], ["a", "c", "z"], ["a"], {"counters": {"n": 51}}, {"counters": {"n": 1}, "sets": {"s": ["c"]}}])
        self.assertIn("copied 3 keys back", self.mirror("t", "--copy-back"))
        merged = [["a", "b"], ["a", "b", "c", "z"], ["a", "b", "z"], {"counters": {"n": 51}}, {"counters": {"m": 7, "n": 1}, "sets": {"s": ["c"]}}]
        self.mirror("t")
        self.assertEqual((values(self.source), values(self.target)), (merged, merged))

    def test_copying_back_reports_a_key_that_was_removed_at_the_same_time(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put k old")
        with self.source_going_back():
            self.run_all(self.source, "t", "put k rescued")
            self.mirror("t")
        self.mirror("t", code=6)
        context = json.loads(ok(self.source, "get", "k", "-t", "t", "--json"))["context"]
        cable = Outlasted(self, self.east)
        cable.act = lambda: self.run_all(self.source, "t", "remove k --context " + context)
        self.assertIn("may have removed key k", self.mirror("t", "--copy-back", "-e", cable.endpoint, code=6))
        self.assertEqual(self.values(self.source, "t"), {"k": "rescued"})
        self.mirror("t")

    def test_copying_back_does_not_replace_a_concurrent_write(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h", "--resolver", "last_write_wins")
        with self.source_going_back():
            ok(self.source, "put", "a", "the lost value", "-t", "t")
            self.mirror("t")
        self.mirror("t", code=6)
        source = self.source

        class Overtaken(Cable):
            def copy(self, sender, sink):
                def receive(size):
                    piece = sender.recv(size)
                    if b"the lost value" in piece:
                        ok(source, "put", "a", "new", "-t", "t")
                    return piece
                super().copy(types.SimpleNamespace(recv=receive), sink)
        self.mirror("t", "--copy-back", "-e", Overtaken(self, self.east).endpoint, code=6)
        self.assertEqual([ok(cli, "get", "a", "-t", "t") for cli in (self.source, self.target)], ["new", "the lost value"])

    def test_each_rollback_of_the_source_needs_its_own_accept_loss_id(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        ids = []
        for key in ("first", "second"):
            with self.source_going_back():
                ok(self.source, "put", key, "1", "-t", "t")
                self.mirror("t")
            ids.append(stop_id(self.mirror("t", code=6)))
            if key == "first":
                wait_until("the status", lambda: b"the mirror into table 't' has stopped" in self.target("status").stdout)
                self.assertRegex(self.target("status").stdout, b"^Warning: ")
                self.assertEqual(metrics(self.west)["ashlar_mirror_stopped", 'table="t"'], 1)
            else:
                self.assertIn("is wrong or has been used", self.mirror("t", "--accept-loss", ids[0], code=6))
            self.assertEqual(list(exported(self.target, "t")), [key])
            self.mirror("t", "--accept-loss", ids[-1])
            self.assertEqual(exported(self.target, "t"), {})
        self.assertIn("has not stopped", self.mirror("t", "--accept-loss", ids[-1], code=2))

    def test_an_accept_loss_id_does_not_cover_keys_that_were_lost_after_it_was_issued(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        with self.source_going_back("empty"):
            ok(self.source, "put", "first", "1", "-t", "t")
            with self.source_going_back():
                ok(self.source, "put", "second", "1", "-t", "t")
                self.mirror("t")
            told = stop_id(self.mirror("t", code=6))
        again = self.mirror("t", "--accept-loss", told, code=6)
        self.assertRegex(again, "More is at stake .* 2 missing")
        self.mirror("t", "--accept-loss", stop_id(again))

    def test_the_mirror_stops_if_a_rollback_of_the_source_undoes_a_removal_or_revives_a_tombstone(self):
        self.start()
        resolvers = ("dotted_version_vector", "last_write_wins", "serial")
        for table in ("revived", *resolvers):
            ok(self.source, "table", "create", table, "--changes", "1h", *(["--resolver", table] if table in resolvers else []))
            self.run_all(self.source, table, "put a 1", *(["remove a"] if table in resolvers else []))
        with self.source_going_back():
            time.sleep(1.5)  # Age the writes above, because the mirror assumes that very recent writes may still have been in flight.
            for table in resolvers:
                ok(self.source, "put", "a", "2", "-t", table)
                self.mirror(table)
            self.mirror("revived")
            ok(self.source, "remove", "a", "-t", "revived")
            self.mirror("revived")
        for table in ("revived", *resolvers):
            with self.subTest(table):
                kept = exported(self.target, table)
                self.assertEqual(kinds_in(self.mirror(table, code=6)), {"lost-write" if kept else "lost-removal": (1, "a")})
                self.mirror(table, "--copy-back")
                self.assertEqual((exported(self.source, table), exported(self.target, table)), (kept, kept))

    def test_a_running_mirror_resends_the_writes_that_a_rolled_back_target_has_lost(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        mirror = Background(self, self.source, "follow", "t", *into(self.west, Cable(self, self.west).endpoint), "--lease", "1h")
        mirror.wait_for("the record", lambda: re.search(rb'"synced_us":[1-9]', self.target("get", "t/1/1", "-t", "ashlar-mirrors").stdout))
        copy = self.workspace.file("copy")
        self.west.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.west.process.pid, os.WSTOPPED)
        shutil.copytree(self.west.data, copy)
        self.west.process.send_signal(signal.SIGCONT)
        ok(self.source, "put", "a", "1", "-t", "t")
        mirror.wait_for("the write", lambda: exported(self.target, "t"))
        self.west.kill()
        shutil.rmtree(self.west.data)
        os.rename(copy, self.west.data)
        target = cli_of(self.west.start())
        mirror.wait_for("the write again", lambda: exported(target, "t"))

    def test_a_snapshot_copies_any_number_of_removals_whose_tombstones_the_source_has(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        fill(self.source, "t", ["%s-%d" % (kind, number) for kind in ("gone", "kept") for number in range(20)])
        self.mirror("t")
        ok(self.source, "table", "alter", "t", "--changes", "0")
        ok(self.source, "remove", "gone", "--prefix", "--yes", "-t", "t")
        ok(self.source, "table", "alter", "t", "--changes", "1h")
        self.assertIn("20 removed", self.mirror("t"))
        self.assertEqual((len(exported(self.source, "t")), len(exported(self.target, "t"))), (20, 20))

    def test_a_source_without_a_durable_engine_does_not_empty_the_target(self):
        self.start(storage_engine__use="memory")
        ok(self.source, "table", "create", "t", "--changes", "1h")
        ok(self.source, "put", "a", "1", "-t", "t")
        self.mirror("t")
        self.east.terminate()
        self.source = cli_of(self.east.start())
        self.assertIn("1 missing", self.mirror("t", code=6))
        ok(self.target, "table", "promote", "t")
        self.assertIn(b"cannot be the target of a mirror", self.target("follow", "t", *into(self.east)).stderr)

    def test_a_target_that_has_lost_its_mirror_progress_records_reports_an_infinite_lag(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        ok(self.source, "put", "a", "1", "-t", "t")
        self.mirror("t")

        def lag():
            return metrics(self.west).get(("ashlar_mirror_lag_seconds", 'table="t"'), 0)
        wait_until("a lag that grows without a mirror", lambda: 1 < lag() < float("inf"))
        ok(self.target, "table", "drop", "ashlar-mirrors", "--yes")
        wait_until("an unknown lag", lambda: lag() == float("inf"))
        self.assertIn("1 unchanged", self.mirror("t"))
