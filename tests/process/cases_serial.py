"""Serial tables in a healthy cluster: the behaviour of each call, refusals, retries, exports and backups."""

import concurrent.futures
import time
import unittest

import seats
from cases_backup import PLUGINS, command_for
from cases_crdt import increment
from client import *  # noqa: F403
from cluster import QUICK, WholeCluster
from harness import wait_until
from rivals import Rivals, new_id
from traffic import level

NEVER_SUCCEEDS = (constants.ERROR_INVALID_REQUEST, constants.ERROR_UNSUPPORTED)


def named(request_id, repeated=None):
    return RequestOptions(request_id=request_id, repeated=repeated)


class WithSeats(WholeCluster):
    settings = {"partitioner__equal_partitions__partitions": "256", **QUICK}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.seats = seats.create(cls.cluster, "seats")

    def refusal(self, call, *words, **more):
        with self.assertRaises(StoreError) as refused:
            call(*words, **more)
        return refused.exception

    def ok(self, *words, code=0):
        done = command_for(self.cluster)(*words, **PLUGINS)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return (done.stdout + done.stderr).decode()


class Calls(WithSeats):
    def test_a_put_through_any_node_replaces_the_value(self):
        self.assertEqual(self.seats.values(b"cup"), [])
        tokens = []
        for turn in range(6):
            self.seats.put(b"cup", b"%d" % turn, at=turn % 3)
            found = self.seats.get(b"cup", at=(turn + 1) % 3)
            self.assertEqual(([version.value for version in found.values], found.serial), ([b"%d" % turn], True))
            tokens.append(found.values[0].written_us)
        self.assertEqual(tokens, sorted(set(tokens)))
        there = self.seats.ask(1, "exists", ExistsRequest(key=b"cup"))
        self.assertEqual((there.found, there.siblings), (True, 1))
        self.assertEqual([self.seats.remove(b"cup", at=at).found for at in (2, 0)], [True, False])
        self.assertFalse(self.seats.ask(1, "exists", ExistsRequest(key=b"cup")).found)
        self.assertGreater(self.seats.put_if(b"cup", b"again").written_us, tokens[-1])

    def test_only_one_of_twelve_concurrent_compare_and_sets_succeeds(self):
        expected = b""
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            for turn in range(3):  # In the first round the key is absent, and in later rounds it has a value that all clients have read.
                wishes = [pool.submit(self.seats.put_if, b"12A", b"%d-%d" % (turn, who), expected, who % 3) for who in range(12)]
                answers = [wish.result() for wish in wishes]
                winners = [who for who, answer in enumerate(answers) if answer.stored]
                self.assertEqual(len(winners), 1, answers)
                found = self.seats.get(b"12A", at=turn)
                self.assertEqual([(version.value, version.written_us) for version in found.values],
                                 [(b"%d-%d" % (turn, winners[0]), answers[winners[0]].written_us)])
                self.assertEqual({answer.context for answer in answers}, {found.context}, "the others learn what is there")
                expected = found.context

    def test_a_write_with_a_stale_context_fails_even_if_the_key_has_its_old_value_again(self):
        self.seats.put(b"stale", b"first")
        stale = self.seats.get(b"stale").context
        fresh = self.seats.put(b"stale", b"first", at=1, context=stale).context
        for at in range(3):
            for failure in (self.refusal(self.seats.put, b"stale", b"late", at=at, context=stale),
                            self.refusal(self.seats.remove, b"stale", at=at, context=stale)):
                self.assertEqual((failure.error_code, failure.may_have_landed), (constants.ERROR_CONFLICT, False), failure.detail)
                self.assertIn("changed", failure.detail)
            self.assertFalse(self.seats.put_if(b"stale", b"late", stale, at).stored)
        self.assertEqual(self.seats.values(b"stale"), [b"first"])
        self.assertTrue(self.seats.remove(b"stale", at=2, context=fresh).found)
        self.assertFalse(self.seats.put_if(b"stale", b"late", fresh).stored)
        self.assertEqual(self.seats.values(b"stale"), [])

    def test_a_write_with_the_context_of_a_missing_key_fails_once_the_key_exists(self):
        nothing = self.seats.get(b"free").context
        self.assertTrue(self.seats.put_if(b"free", b"ann", nothing, at=1).stored)
        self.assertFalse(self.seats.put_if(b"free", b"bob", nothing, at=2).stored)
        self.assertEqual(self.refusal(self.seats.put, b"free", b"bob", context=nothing).error_code, constants.ERROR_CONFLICT)
        self.assertEqual(self.seats.values(b"free"), [b"ann"])

    def test_each_item_of_a_batch_succeeds_or_fails_independently(self):
        keys = [b"item-%02d" % number for number in range(20)]
        contexts = [self.seats.put(key, b"first").context for key in keys]
        for key in keys[::3]:
            self.seats.put(key, b"other")
        items = [PutItem(key=key, value=b"batch", context=context) for key, context in zip(keys, contexts)]
        request = MultiPutRequest(items=items, options=named(new_id()))
        for at in 1, 2:  # The second request is a retry, as after a lost response.
            self.assertEqual([item.error_code for item in self.whole(at, "multi_put", request)],
                             [constants.ERROR_CONFLICT if key in keys[::3] else None for key in keys])
        self.assertEqual([[version.value for version in item.values] for item in self.whole(0, "multi_get", MultiGetRequest(keys=[*keys, b"item"]))],
                         [[b"other" if key in keys[::3] else b"batch"] for key in keys] + [[]])

    def whole(self, at, call, request):
        """Retries a batch until no item has a transient error, and returns the items."""
        def items():
            found = self.seats.ask(at, call, request).items
            request.options.repeated = call == "multi_put"
            return not any(item.error_code in seats.PASSING for item in found) and found
        return wait_until("answers for all items", items)

    def test_a_scan_returns_contexts_that_a_compare_and_set_accepts(self):
        keys = [b"row-%02d" % number for number in range(20)]
        for key in keys:
            self.seats.put(key, key)
        self.seats.remove(keys.pop())
        entries, page = [], None
        while page is not None or not entries:
            answer = self.seats.ask(1, "scan", ScanRequest(prefix=b"row-", limit=7, page=page))
            entries, page = entries + answer.entries, answer.page
        self.assertEqual(sorted((entry.key, [version.value for version in entry.values]) for entry in entries), [(key, [key]) for key in keys])
        self.assertEqual([self.seats.put_if(entries[0].key, b"next", entries[0].context).stored for _ in range(2)], [True, False])

    def test_a_value_written_after_an_expired_value_has_a_higher_fencing_token(self):
        lasting = self.seats.put_if(b"lasting", b"ann", ttl_s=3600)
        self.assertAlmostEqual(self.seats.get(b"lasting").values[0].expires_us, lasting.written_us + 3600 * 10**6, delta=600 * 10**6)
        begun = time.time()
        first = self.seats.put_if(b"lease", b"ann", ttl_s=1)
        wait_until("its end", lambda: not self.seats.values(b"lease", at=1))
        self.assertGreaterEqual(time.time(), begun + 1, "not early")
        self.assertFalse(self.seats.put_if(b"lease", b"ann again", first.context, at=2).stored)
        self.assertGreater(self.seats.put_if(b"lease", b"bob", at=2).written_us, first.written_us)
        self.assertFalse(self.seats.put_if(b"lasting", b"bob").stored)

    def test_weaker_consistency_and_unsupported_options_are_refused_with_a_reason(self):
        self.seats.put(b"firm", b"first", ttl_s=3600, options=level(constants.LEVEL_QUORUM, sync=constants.SYNC_ALWAYS))
        before = self.seats.get(b"firm", options=level(constants.LEVEL_QUORUM)).values
        refusals = [("quorum|majority", self.refusal(call, *words, options=level(number)))
                    for number in (constants.LEVEL_ONE, constants.LEVEL_ALL, constants.LEVEL_LOCAL_QUORUM)
                    for call, *words in ((self.seats.get, b"firm"), (self.seats.put, b"firm", b"weak"), (self.seats.remove, b"firm"))]
        refusals.append(("quorum|majority", self.refusal(self.seats.put, b"firm", b"weak", options=level(constants.LEVEL_ANY))))
        refusals += [("sync", self.refusal(self.seats.put, b"firm", b"weak", options=RequestOptions(sync=mode)))
                     for mode in (constants.SYNC_INTERVAL, constants.SYNC_NEVER)]
        refusals.append(("operation|merge", self.refusal(self.seats.put, b"firm", increment(1), operation=True)))
        refusals.append(("touch", self.refusal(self.seats.get, b"firm", touch_s=7200)))
        for words, failure in refusals:
            self.assertIn(failure.error_code, NEVER_SUCCEEDS, failure.detail)
            self.assertRegex(failure.detail, words)
            self.assertIn("serial", failure.detail)
        self.assertEqual(self.seats.get(b"firm").values, before)

    def test_a_serial_table_cannot_be_given_consistency_levels_below_quorum(self):
        for words, said in (("--read", "one"), "quorum|majority"), (("--write", "any"), "quorum|majority"):
            self.assertRegex(self.ok("table", "create", "weak", "--resolver", "serial", *words, code=1), said)
        self.assertRegex(self.ok("table", "alter", "seats", "--read", "one", code=1), "quorum|majority")
        self.assertFalse(self.cluster.knows(0, "weak"))

    def test_clients_can_tell_a_serial_table_from_an_ordinary_one(self):
        self.assertTrue(self.seats.put_if(b"sure", b"ann", only_serial=True).stored)
        plain = seats.Seats(self.cluster, "default")
        for failure in self.refusal(plain.put_if, b"sure", b"ann", only_serial=True), self.refusal(plain.settle, b"sure", new_id()):
            self.assertIn(failure.error_code, NEVER_SUCCEEDS)
            self.assertIn("serial", failure.detail)
        found = plain.get(b"sure")
        self.assertEqual((found.values, bool(found.serial)), ([], False))
        with self.cluster.store(1) as store:
            self.assertEqual([(table.name, table.serial) for table in store.ring(RingRequest()).tables], [("seats", True)])

    def test_the_key_explain_command_names_the_leader(self):
        self.seats.put(b"explained", b"value")
        first, second, third = self.seats.owners(b"explained")
        # Retry, because on a busy machine the leader may briefly be considered down.
        wait_until("all to name the first owner", lambda: {self.seats.explain(b"explained", at)["leader"] for at in range(3)} == {"n%d" % (first + 1)})
        wait_until("it in words", lambda: "the key's leader is n%d" % (first + 1) in self.ok("key", "explain", "--table", "seats", "explained"))
        self.assertNotIn("leader", seats.Seats(self.cluster, "default").explain(b"explained"))
        self.cluster.kill(first)
        wait_until("the next one", lambda: self.seats.explain(b"explained", third)["leader"] == "n%d" % (second + 1))

    def test_many_clients_on_few_keys_produce_a_linearizable_history(self):
        rivals = Rivals(self, self.cluster.daemons, "seats", keys=2, count=12)
        rivals.wait("some hundred calls", lambda: all(len(calls) > 200 for calls in rivals.calls.values()))
        rivals.judge()


class RetriedWrites(WithSeats):
    def test_a_retried_write_is_recognised_by_its_id_on_every_node_after_later_writes_and_restarts(self):
        won, lost, replaced, removed = (new_id() for _ in range(4))
        first = self.seats.put_if(b"again", b"ann", options=named(won))
        self.assertFalse(self.seats.put_if(b"again", b"bob", options=named(lost, True)).stored)
        put = self.seats.put(b"again", b"cat", options=named(replaced))
        self.assertTrue(self.seats.remove(b"again", options=named(removed)).found)

        def answers_as_before(there):
            for at in range(3):
                again = self.seats.put_if(b"again", b"ann", at=at, options=named(won, True))
                self.assertEqual((again.stored, again.written_us, again.context), (True, first.written_us, first.context))
                self.assertFalse(self.seats.put_if(b"again", b"bob", at=at, options=named(lost)).stored, "its first try, late")
                self.assertEqual(self.seats.put(b"again", b"cat", at=at, options=named(replaced, True)).context, put.context)
                self.assertTrue(self.seats.remove(b"again", at=at, options=named(removed, True)).found)
                self.assertEqual(self.seats.values(b"again", at), there)

        answers_as_before([])
        self.assertIn("a different write", self.refusal(self.seats.put, b"again", b"not cat", options=named(replaced)).detail)
        self.seats.put(b"again", b"dan")
        answers_as_before([b"dan"])
        for number in range(3):
            self.cluster.kill(number)
        self.cluster.heal()
        answers_as_before([b"dan"])

    def test_settle_reports_the_outcome_of_a_write_and_a_late_first_attempt_changes_nothing(self):
        made, unsent = new_id(), new_id()
        first = self.seats.put_if(b"settled", b"ann", options=named(made))
        self.seats.remove(b"settled")
        self.assertFalse(self.seats.settle(b"settled", unsent, at=1).stored)
        leader, *others = self.seats.owners(b"settled")
        for nodes in range(3), others:
            for at in nodes:
                told = self.seats.settle(b"settled", made, at)
                self.assertEqual((told.stored, told.written_us, told.context), (True, first.written_us, first.context))
                self.assertFalse(self.seats.put_if(b"settled", b"bob", at=at, options=named(unsent)).stored, "though the seat is free")
                self.assertFalse(self.seats.settle(b"settled", unsent, at).stored)
                self.assertEqual(self.seats.values(b"settled", at), [])
            self.cluster.kill(leader)  # Kill the leader, so that the second round shows that its successor gives the same answers.

    def test_a_write_older_than_the_request_history_is_not_applied_again(self):
        old = new_id()
        self.seats.put(b"busy", b"old", options=named(old))
        for turn in range(80):
            self.seats.put(b"busy", b"%d" % turn)
        # The key's entry no longer lists the old request ID, but the replicas still have it in memory. Restart them all, so that they forget it.
        for number in range(3):
            self.cluster.kill(number)
        self.cluster.heal()
        for call, request in (("put", PutRequest(key=b"busy", value=b"old", options=named(old, True))),
                              ("settle", SettleRequest(key=b"busy", request_id=old))):
            failure = self.refusal(self.seats.ask, 1, call, request)
            self.assertTrue(failure.may_have_landed, failure.detail)
            self.assertIn("older than the key's request history: read the key", failure.detail)
        self.assertEqual(self.seats.values(b"busy"), [b"79"])


class ExportsAndBackups(WithSeats):
    keys = [b"seat-%02d" % number for number in range(30)]

    def filled(self, table):
        """Creates a serial table with all of `keys`, then removes the first key and gives the second a TTL."""
        out = seats.create(self.cluster, table)
        for key in self.keys:
            out.put(key, b"old " + key)
        out.remove(self.keys[0])
        out.put(self.keys[1], b"old " + self.keys[1], ttl_s=3600)
        return out

    def is_a_copy(self, table, original):
        self.cluster.wait_table(table)
        copy = seats.Seats(self.cluster, table)
        self.assertEqual([copy.values(key, at=1) for key in self.keys], [[]] + [[b"old " + key] for key in self.keys[1:]])
        was, now = original.get(self.keys[1]), copy.get(self.keys[1])
        self.assertEqual((now.serial, now.values[0].expires_us), (True, was.values[0].expires_us))
        self.assertGreaterEqual(now.values[0].written_us, was.values[0].written_us, "a token that was given out stays below the next")
        self.assertEqual([copy.put_if(self.keys[1], b"next", now.context).stored for _ in range(2)], [True, False])

    def test_an_export_is_imported_as_a_serial_table_and_overwrites_existing_values(self):
        table, file = self.filled("exported"), self.workspace.file("exported.jsonl")
        self.ok("export", "--table", "exported", "--output", file)
        self.ok("import", file, "--table", "imported", "--create-table")
        self.is_a_copy("imported", table)
        later = table.put_if(self.keys[2], b"later", table.get(self.keys[2]).context)
        self.ok("import", file, "--table", "exported", "--no-resume")
        version, = table.get(self.keys[2]).values
        self.assertEqual(version.value, b"old " + self.keys[2])
        self.assertGreater(version.written_us, later.written_us)

    def test_a_restore_creates_a_serial_table_and_keeps_existing_values(self):
        table, place = self.filled("saved"), self.workspace.file("backups")
        self.ok("backup", "create", "--to", place)
        self.ok("backup", "restore", "--from", place, "--table", "saved", "--into", "restored")
        self.is_a_copy("restored", table)
        gaps = seats.create(self.cluster, "gaps")
        taken = gaps.put_if(self.keys[2], b"later")
        self.ok("backup", "restore", "--from", place, "--table", "saved", "--into", "gaps", "--keep-existing")
        self.assertEqual(gaps.values(self.keys[3]), [b"old " + self.keys[3]])
        self.assertEqual([(version.value, version.written_us) for version in gaps.get(self.keys[2]).values], [(b"later", taken.written_us)])


if __name__ == "__main__":
    unittest.main()
