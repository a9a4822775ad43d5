"""`ashlar reconcile`, and the situations of docs/disaster_recovery.md in which an operator needs it."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time
import types

from cases_disaster_recovery import REPORTS, Outlasted, TwoSites, commands_under, kinds_in, stop_id
from cases_feed import fill
from cases_mirror import into, is_following
from client import *  # noqa: F403
from followers import Background, Cable, Churn, cli_of, exported, ok
from harness import ASHLAR, closed_port, wait_until


class Plans(TwoSites):
    def plan(self, table, *more):
        """Makes a plan, by default with the other site as the copy, and returns the kinds that it has found."""
        self.file = self.workspace.file("plan")
        pathlib.Path(self.file).unlink(missing_ok=True)
        made = json.loads(ok(self.source, "reconcile", "plan", table, *(more or ("--copy", self.west.endpoint)), "-o", self.file, "--json"))
        self.evidence = made["evidence"]
        return {kind: count for kind, count in made["kinds"].items() if count}

    def apply(self, *more, code=0):
        done = self.source("reconcile", "apply", self.file, *more)
        self.assertEqual(done.returncode, code, done.stderr)
        return (done.stdout + done.stderr).decode()

    def restore_as(self, table, copy):
        place = self.workspace.file("backups")
        ok(self.source, "backup", "create", "--to", place)
        ok(self.source, "backup", "restore", "--from", place, "-t", table, "--into", copy)


class BadDeployment(Plans):
    def test_a_paused_mirror_is_never_overwritten_by_a_rescue_and_can_undo_the_damage(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put changed good", "put gone good", "put kept good")
        self.mirror("t")
        good = exported(self.target, "t")
        self.run_all(self.source, "t", "put changed bad", "remove gone", "put junk bad")
        self.assertIn("ashlar reconcile plan t", self.mirror("t", "--copy-back", code=6))
        self.assertEqual(self.plan("t"), {"new": 1, "changed": 1, "removed": 1})
        self.assertEqual(self.evidence, "mirror")
        self.assertRegex(ok(self.source, "reconcile", "list", self.file, "--kind", "removed"), "^removed\tgone\t.*tombstone.*\n$")
        self.assertIn("1 written, 0 removed, 0 needed no change, 0 skipped, 2 not chosen", self.apply("--take", "removed"))
        self.assertIn("1 written, 1 removed, 1 needed no change", self.apply("--take", "removed,changed", "--take", "new"))
        self.assertEqual((exported(self.source, "t"), exported(self.target, "t")), (good, good))
        self.assertEqual(self.saved("plan.saved.jsonl"), {"changed": "bad", "junk": "bad"})

    def test_a_backup_undoes_the_changes_of_a_prefix_in_every_kind_of_table(self):
        self.start()
        plain = ["put a/changed 1 --ttl 1h", "put a/gone 1", "put --hex 612fff fe"], ["put a/changed 2", "remove a/gone", "put a/new 2", "remove --hex 612fff"]
        scripts = {"serial": plain, "last_write_wins": plain,
                   "dotted_version_vector": ([*plain[0], "put a/changed twin --blind"], plain[1]),
                   "crdt": (["update a/n --increment 5", "update a/s --add x --add y", "update a/m --field f --increment 1"],
                            ["update a/n --increment 9", "update a/s --remove x --add z", "remove a/m", "update a/new --add x"])}
        for table, (before, after) in scripts.items():
            with self.subTest(table):
                ok(self.source, "table", "create", table, "--resolver", table)
                self.run_all(self.source, table, *before)
                self.restore_as(table, table + "-old")
                self.run_all(self.source, table, *after, "put b/other 2")
                self.assertEqual(sum(self.plan(table, "--copy-table", table + "-old", "--prefix", "a/").values()), 4)
                self.assertIn("3 written, 1 removed", self.apply("--take", "new,changed,removed"))
                now = exported(self.source, table)
                del now["b/other"]
                self.assertEqual(now, exported(self.source, table + "-old"))

    def test_crdts_of_several_kinds_stay_siblings_in_an_import_a_restore_and_a_plan(self):
        self.start()
        ok(self.source, "table", "create", "t", "--resolver", "crdt")
        siblings = [{"kind": "counter", "value": "5"}, {"kind": "set", "value": '["a"]'}]
        ok(self.source, "import", "-", "-t", "t", stdin=json.dumps({"key": "k", "siblings": siblings}).encode())
        self.restore_as("t", "old")
        self.run_all(self.source, "t", "remove k")
        self.plan("t", "--copy-table", "old")
        self.apply("--take", "removed")
        for table in "t", "old":
            self.assertCountEqual(exported(self.source, table)["k"]["siblings"], siblings)

    def test_keys_that_have_changed_since_the_plan_are_skipped(self):
        self.start()
        ok(self.source, "table", "create", "t")
        self.run_all(self.source, "t", "put a 1", "put b 1", "put c 1", "put d 1")
        self.restore_as("t", "old")
        self.run_all(self.source, "t", "put a 2", "put b 2", "remove c", "put d 2")
        self.plan("t", "--copy-table", "old")
        self.run_all(self.source, "t", "put a 3", "remove b", "put c 3", "remove c")
        self.assertEqual(sorted(line for line in self.apply("--take", "changed,removed", code=6).splitlines() if line.startswith("skipped")),
                         ["skipped\t%s\tchanged" % key for key in "abc"])
        self.assertEqual(self.values(self.source, "t"), {"a": "3", "d": "1"})

    def test_a_key_whose_value_in_the_plan_has_expired_is_reported(self):
        self.start()
        for cli, value in (self.source, "bad"), (self.target, "good"):
            self.run_all(cli, "default", "put a %s --ttl 1h" % value)
        self.run_all(self.target, "default", "put gone good --ttl 1h")
        self.plan("default")
        with open(self.file) as plan:
            aged = re.sub(r'"expires_us":\d+', '"expires_us":%d' % ((time.time() - 5) * 1e6), plan.read())
        with open(self.file, "w") as plan:
            plan.write(aged)
        said = self.apply("--take", "changed,removed", code=6)
        self.assertIn("skipped\ta\texpired\n", said)
        self.assertIn("1 needed no change, 1 skipped", said)
        self.assertEqual(self.values(self.source, "default"), {"a": "bad"})

    def test_a_plan_can_be_saved_again_by_an_editor_on_windows(self):
        self.start()
        self.run_all(self.source, "default", "put junk bad")
        self.run_all(self.target, "default", "put gone good")
        self.plan("default")
        plan = pathlib.Path(self.file)
        plan.write_text(plan.read_text() + "\n", encoding="utf-8-sig", newline="\r\n")
        self.apply("--take", "new,removed")
        self.assertEqual(self.values(self.source, "default"), {"gone": "good"})

    def test_keys_that_cannot_be_merged_are_reported(self):
        self.start()
        ok(self.source, "table", "create", "t", "--resolver", "crdt")
        self.run_all(self.source, "t", "update set --add x", "update gone --add x", "update count --increment 5")
        self.restore_as("t", "old")
        self.run_all(self.source, "t", "update set --remove x --add y", "remove gone", "update count --increment -3")
        self.plan("t", "--copy-table", "old")
        for totals in "1 written, 0 removed, 0 needed no change", "0 written, 0 removed, 1 needed no change":
            said = self.apply("--merge", "changed,removed", code=6)
            self.assertIn(totals + ", 2 skipped, 0 not chosen", said)
            self.assertCountEqual(re.findall(r"skipped\t(\w+)\tunmergeable", said), ["gone", "count"])
        self.assertEqual(self.values(self.source, "t"), {"set": '["x","y"]', "count": "2"})

    def test_the_keys_that_an_incomplete_mirror_lacks_do_not_count_as_new(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put old good")
        ok(self.target, "table", "create", "t", "--read-only")  # The first snapshot then ends before it has copied anything.
        self.assertIn("cannot write the key old", self.mirror("t", code=1))
        self.run_all(self.source, "t", "put junk bad")
        self.assertEqual(self.plan("t"), {"new": 1, "undecidable": 1})
        self.apply("--take", "new")
        self.assertEqual(list(self.values(self.source, "t")), ["old"])

    def test_tables_in_different_orders_are_compared_exactly(self):
        self.start()
        ok(self.source, "table", "create", "t")
        ok(self.target, "table", "create", "t", "--group-by", "/")
        keys = ["%d/%s%d" % (number % 50, "x" * 900, number) for number in range(4000)]
        fill(self.source, "t", keys[:-7])
        fill(self.target, "t", keys[3:])
        self.assertEqual((self.plan("t"), self.evidence), ({"new": 3, "removed": 7}, "earlier_state"))

    def test_a_plan_replaces_neither_saved_values_nor_an_earlier_plan(self):
        self.start()
        self.run_all(self.source, "default", "put a bad")
        self.run_all(self.target, "default", "put a good", "put gone good")
        self.plan("default")
        self.apply("--take", "changed")
        plan, saved, link, empty = (pathlib.Path(self.file + end) for end in ("", ".saved.jsonl", ".link", ".empty"))
        link.symlink_to(saved)
        command = "reconcile", "plan", "default", "--copy", self.west.endpoint, "-o"
        for path in plan, saved, link:
            with self.subTest(path.name):
                before = path.read_bytes()
                done = self.source(*command, str(path))
                self.assertEqual((done.returncode, path.read_bytes()), (1, before), done.stderr)
                self.assertIn(b"already exists", done.stderr)
        empty.touch()
        for path in str(empty), os.devnull:
            self.assertIn("1 differs", ok(self.source, *command, path))
        self.assertIn("1 written, 0 removed, 1 needed no change", self.apply("--take", "changed,removed"))

    def test_nothing_is_changed_without_a_choice_a_whole_plan_the_right_table_and_a_saved_copy(self):
        self.start()
        for cli, value in (self.source, "bad"), (self.target, "good"):
            ok(cli, "put", "a", value)
        self.plan("default")
        self.assertIn("choose the kinds", self.apply(code=2))
        self.assertIn("not one of new, changed", self.apply("--take", "all", code=2))
        self.assertIn("another table", self.apply("--take", "changed", "-e", self.west.endpoint, code=6))
        self.assertIn("cannot save", self.apply("--take", "changed", "--save", self.workspace.file("none/saved"), code=1))
        plan = pathlib.Path(self.file)
        plan.write_text(plan.read_text().replace('"plan":1', '"plan":2'))
        self.assertIn("format of a later release", self.apply("--take", "changed", code=1))
        os.truncate(self.file, os.path.getsize(self.file) - 10)
        self.assertIn("not a complete plan", self.apply("--take", "changed", code=1))
        self.assertEqual([ok(cli, "get", "a") for cli in (self.source, self.target)], ["bad", "good"])


class BusyTable(Plans):
    def test_a_key_that_is_removed_while_its_batch_is_applied_stays_removed(self):
        self.start()
        source = self.source
        cases = {"plain": ("dotted_version_vector", ["put k rescued"], "put k bad", "--take"),
                 "siblings": ("dotted_version_vector", ["put k rescued", "put k twin --blind"], "put k bad", "--take"),
                 "latest": ("last_write_wins", ["put k rescued"], "put k bad", "--take"),
                 "serial": ("serial", ["put k rescued"], "put k bad", "--take"),
                 "taken": ("crdt", ["update k --add rescued"], "update k --add bad", "--take"),
                 "merged": ("crdt", ["update k --add rescued"], "update k --add bad", "--merge")}

        class Overtaken(Cable):
            def copy(self, sender, sink):
                def receive(size):
                    piece = sender.recv(size)
                    if b"rescued" in piece:
                        ok(source, "remove", "k", "-t", table)
                    return piece
                super().copy(types.SimpleNamespace(recv=receive), sink)
        for table, (resolver, good, bad, option) in cases.items():
            with self.subTest(table):
                for cli, lines in (self.source, [bad]), (self.target, good):
                    ok(cli, "table", "create", table, "--resolver", resolver)
                    self.run_all(cli, table, *lines)
                self.plan(table)
                self.assertIn("0 written, 0 removed, 0 needed no change, 1 skipped",
                              self.apply(option, "changed", "-e", Overtaken(self, self.east).endpoint, code=6))
                self.assertEqual(exported(self.source, table), {})

    def apply_beside_a_removal(self, *also):
        """Applies a plan while a removal that has read the key earlier, and then the commands `also`, take effect."""
        self.start()
        self.run_all(self.source, "default", "put k bad", "put other bad")
        self.run_all(self.target, "default", "put k rescued", "put other good")
        self.plan("default")
        context = json.loads(ok(self.source, "get", "k", "--json"))["context"]
        cable = Outlasted(self, self.east)
        cable.act = lambda: self.run_all(self.source, "default", "remove k --context " + context, *also)
        said = self.apply("--take", "changed", "-e", cable.endpoint, code=6)
        self.assertEqual(re.findall(r"contested\t(\w+)", said), ["k"])
        self.assertIn("may have removed key k", said)
        self.assertIn("2 written, 0 removed, 0 needed no change, 0 skipped", said)
        self.assertEqual(self.values(self.source, "default"), {"k": "rescued", "other": "good"})

    def test_a_removal_that_read_the_key_before_the_plan_wrote_it_is_reported(self):
        self.apply_beside_a_removal()

    def test_a_value_that_is_put_again_after_a_removal_is_kept(self):
        self.apply_beside_a_removal("remove k", "put k rescued --blind")

    def test_a_full_table_gets_its_removals_and_smaller_values_first(self):
        self.start()
        for cli in self.source, self.target:
            ok(cli, "table", "create", "t")
        fill(self.target, "t", ["lost-%d" % number for number in range(100)] + ["bloated"])
        fill(self.source, "t", ["junk-%d" % number for number in range(20)])
        self.run_all(self.source, "t", "put bloated " + "x" * 10_000)
        ok(self.source, "table", "alter", "t", "--quota-bytes", "9500")
        wait_until("a full table", lambda: self.source("put", "junk-0", "y" * 100, "--blind", "-t", "t").returncode)
        self.plan("t")
        self.assertIn("101 written, 20 removed", self.apply("--take", "new,changed,removed"))
        self.assertEqual(exported(self.source, "t"), exported(self.target, "t"))

    def test_a_plan_leaves_a_rate_limited_table_to_its_application(self):
        self.start()
        for cli in self.source, self.target:
            ok(cli, "table", "create", "t")
        fill(self.target, "t", ["lost-%d" % number for number in range(800)])
        self.plan("t")
        ok(self.source, "table", "alter", "t", "--rate-limit", "200")
        has_ended, refused = threading.Event(), []

        def write():
            with Store(self.east.client_port) as store:
                while not has_ended.wait(0.02):
                    try:
                        store.put(PutRequest(table="t", key=b"application", value=b"1", overwrite=True))
                        refused.append(False)
                    except StoreError:
                        refused.append(True)
        application = threading.Thread(target=write)
        application.start()
        try:
            self.assertIn("800 written", self.apply("--take", "removed"))
        finally:
            has_ended.set()
            application.join()
        self.assertLess(sum(refused), len(refused) / 10)


class Evidence(Plans):
    LOST = {"lost-write": 2, "lost-removal": 1}

    def lose_changes(self):
        """Mirrors the table, and then makes changes that the copy does not get."""
        self.run_all(self.source, "t", "put paid open", "put gone 1")
        self.mirror("t")
        self.run_all(self.source, "t", "put paid paid", "put order 1", "remove gone")

    def test_a_promotion_without_the_client_port_is_dated_by_the_records_of_the_mirror(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        # The last round has to ignore the notes that the first two have left.
        for more in [], [], ["-e", "127.0.0.1:%d" % closed_port()]:
            self.lose_changes()
            ok(self.target, "table", "promote", "t", *more)
            ok(self.target, "table", "promote", "t")
            ok(self.source, "table", "demote", "t")
            self.reverse()
            self.assertEqual((self.plan("t"), self.evidence), (self.LOST, "promotion"))
            self.apply("--take", "lost-write,lost-removal")
            self.mirror("t")
            self.assertEqual(self.values(self.target, "t"), {"paid": "paid", "order": "1"})
            self.run_all(self.source, "t", "remove order")

    def test_a_plan_is_refused_if_the_record_of_the_promotion_is_gone(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.lose_changes()
        ok(self.target, "table", "promote", "t")
        ok(self.target, "table", "drop", "ashlar-mirrors", "--yes")
        self.reverse()
        command = "reconcile", "plan", "t", "--copy", self.west.endpoint, "-o", self.workspace.file("refused")
        for prepare in (lambda: None), (lambda: ok(self.target, "table", "demote", "t")), (lambda: self.mirror("t", code=6)):
            prepare()
            self.assertEqual((self.source(*command).returncode, os.path.exists(command[-1])), (6, False))
        self.assertEqual((self.plan("t", "--copy", self.west.endpoint, "--force"), self.evidence), ({"conflict": 2, "missing": 1}, "none"))

    def test_a_session_that_has_expired_only_in_the_copy_is_not_a_lost_removal(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put session ann --ttl 8s")
        time.sleep(0.5)  # The mirror assumes that very recent writes may still have been in flight.
        self.mirror("t")
        self.run_all(self.source, "t", "get session --touch 1h")
        wait_until("the expiry", lambda: not exported(self.target, "t"))
        self.assertEqual(self.plan("t"), {"undecidable": 1})
        self.mirror("t")
        self.assertEqual(self.values(self.target, "t"), {"session": "ann"})


class LostSource(Plans):
    def test_a_source_that_was_restored_from_a_backup_gets_the_later_writes_and_removals(self):
        self.start()
        place = self.workspace.file("backups")
        ok(self.source, "table", "create", "t", "--changes", "1h")
        self.run_all(self.source, "t", "put changed night", "put gone night", "put kept night")
        ok(self.source, "backup", "create", "--to", place)
        time.sleep(0.5)  # The mirror assumes that very recent writes may still have been in flight.
        self.mirror("t")
        self.run_all(self.source, "t", "put changed day", "remove gone", "put new day")
        self.mirror("t")
        day = exported(self.source, "t")
        self.east.kill()
        shutil.rmtree(self.east.data)
        self.source = cli_of(self.east.start())
        ok(self.source, "backup", "restore", "--from", place)
        kinds = {"lost-write": 1, "lost-removal": 1, "missing": 1}
        self.assertEqual(self.plan("t"), kinds)
        self.assertIn("restored from a backup", self.mirror("t", code=6))
        for role in "promote", "demote":
            ok(self.target, "table", role, "t")
        self.assertEqual({kind: count for kind, (count, _) in kinds_in(self.mirror("t", code=6)).items()}, kinds)
        self.mirror("t", "--copy-back")
        self.mirror("t")
        self.assertEqual((exported(self.source, "t"), exported(self.target, "t")), (day, day))

    def test_a_drill_is_discarded_while_the_application_writes_and_removes_keys(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        churn = Churn(self, [self.east], "t")
        churn.wait_writes(60)
        self.mirror("t")
        ok(self.target, "table", "promote", "t")
        ok(self.target, "put", "drill", "test", "-t", "t")
        ok(self.target, "table", "demote", "t")
        told = stop_id(self.mirror("t", code=6))
        self.assertEqual(stop_id(self.mirror("t", code=6)), told)
        ok(self.source, "remove", "key-1", "--prefix", "--yes", "-t", "t")
        self.mirror("t", "--accept-loss", told)
        churn.stop()
        self.mirror("t")
        self.assertEqual(exported(self.target, "t"), exported(self.source, "t"))
        self.assertEqual(self.saved()["drill"], "test")


class Warnings(TwoSites):
    def test_status_shows_the_lag_and_other_settings_are_reported_until_the_promotion(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h", "--ttl", "1h")
        self.assertNotIn("settings", self.mirror("t"))
        wait_until("the lag", lambda: [one["lag_ms"] is not None for one in self.target.json("status")[1]["mirrors"]] == [True])
        self.assertRegex(ok(self.target, "status"), r"MIRROR TARGET +LAG\nt +\d")
        ok(self.source, "table", "alter", "t", "--ttl", "2h")
        self.assertIn("ttl_s 3600 instead of 7200", self.mirror("t"))
        wait_until("the warning", lambda: "ttl_s 3600 instead of 7200" in ok(self.target, "status"))
        self.assertIn(b"ttl_s 3600 instead of 7200", self.target("table", "promote", "t").stderr)

    def test_a_switchover_does_not_wait_for_a_forgotten_standby(self):
        self.start()
        ok(self.source, "table", "create", "t", "--changes", "1h")
        standby = Background(self, self.source, "follow", "t", *into(self.west), *REPORTS)
        standby.wait_report("the snapshot", is_following)
        check = Background(self, self.source, "follow", "t", *into(self.west), "--check")
        check.wait_for("the reason for the wait", lambda: "process %d on" % standby.process.pid in check.errors())
        check.stop()
        ok(self.source, "put", "last", "1", "-t", "t")
        ok(self.source, "table", "demote", "t")
        self.assertIn("has copied the last write", self.mirror("t"))
        self.assertEqual(self.values(self.target, "t"), {"last": "1"})


class SecuredSites(TwoSites):
    def test_the_manual_works_with_two_certificate_authorities_and_permissions(self):
        def run(*words, code=0):
            done = cli(*words)
            self.assertEqual(done.returncode, code, (words, done.stderr))
            return (done.stdout + done.stderr).decode()

        def translated(command):
            """Replaces the manual's addresses and directories with those of this test."""
            out = []
            for before, word in zip(["", *command], command):
                site = sites.get(word[:2])
                if before in ("-e", "--into", "--copy", "--admin"):
                    word = site.admin_endpoint if before == "--admin" else site.endpoint
                out.append(self.workspace.file(word) if before.endswith("tls-dir") or word.endswith(".plan") else word)
                if before == "--into":
                    out += ["--into-admin", site.admin_endpoint]
            return out

        def as_admin(command, code=0):
            flags = {"-e": "--tls-dir", "--admin": "--tls-dir", "--into": "--into-tls-dir", "--copy": "--copy-tls-dir"}
            more = {flags[flag]: word[:2] + "-keys/client-admin" for flag, word in zip(command, command[1:]) if flag in flags}
            return run(*translated([*command, *(word for pair in more.items() for word in pair)]), code=code)

        sites = {}
        for name in "db", "dr":
            directory = self.workspace.file(name + "-keys")
            for words in ["init", "--cluster", name], ["node", name, "--address", "127.0.0.1"], ["client", "mirror"]:
                subprocess.run([ASHLAR, "cert", *words, "--dir", directory], check=True, capture_output=True)
            sites[name] = self.workspace.daemon(name, cluster__name=name, security__mode="required",
                                                security__bundle="%s/node-%s.pem" % (directory, name)).start()
        cli = cli_of(sites["db"])
        for name in sites:
            for line in "cluster grant admin admin", "cluster alter --restricted --tables-restricted":
                as_admin([*line.split(), "--admin", name])
        as_admin("table create orders --changes 24h --admin db".split())
        as_admin([*commands_under("Start a mirror")[1], "--until-caught-up"])
        mirror, *grants = commands_under("TLS and permissions")
        for grant in grants:
            run(*translated(grant))
        as_admin("put copied 1 -t orders -e db".split())
        self.assertNotIn("cannot", run(*translated(mirror), "--until-caught-up"))

        as_admin("put late 1 -t orders -e db".split())
        as_admin(*commands_under("The site is lost"))
        as_admin("table revoke ashlar-mirrors mirror read --admin dr".split())
        self.assertIn("ashlar-mirrors", run(*translated([*commands_under("The site has come back")[1], "--tls-dir", "dr-keys/client-mirror",
                                                         "--copy-tls-dir", "db-keys/client-mirror"]), code=1))
        run(*translated(grants[2]))
        for command in commands_under("The site has come back"):
            as_admin([*command, *(["--until-caught-up"] if command[0] == "follow" else [])])
        for command in commands_under("Switch over without a loss"):
            as_admin(command)
        run(*translated([*grants[0][:2], "ashlar-mirrors", *grants[0][3:]]))
        self.assertNotIn("cannot", run(*translated(mirror), "--until-caught-up"))
        self.assertEqual(as_admin("get late -t orders -e dr".split()), "1")
