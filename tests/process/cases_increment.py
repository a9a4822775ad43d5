"""Atomic increments in serial tables, through Thrift and the CLI. Also checks that a CRDT table cannot have a default TTL."""

import concurrent.futures
import json
import threading

import seats
from cases_backup import command_for
from cases_serial import WithSeats, named
from client import *  # noqa: F403
from harness import wait_until
from rivals import new_id

APPLIED, OUT_OF_BOUNDS = constants.INCREMENT_APPLIED, constants.INCREMENT_OUT_OF_BOUNDS


class Increments(WithSeats):
    def add(self, key, amount=1, at=0, **more):
        answer = self.seats.ask(at, "increment", IncrementRequest(key=key, amount=amount, **more))
        return answer.outcome, answer.value

    def update(self, key, *words, table="seats"):
        done = command_for(self.cluster)("update", key, "-t", table, *words)
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def test_a_refused_increment_leaves_the_key_unchanged(self):
        self.assertEqual(self.add(b"n", only_existing=True), (constants.INCREMENT_MISSING, 0))
        self.assertEqual(self.add(b"n", -1, min=0), (OUT_OF_BOUNDS, 0))
        self.assertEqual(self.seats.values(b"n"), [])
        self.assertEqual([self.add(b"n", 5, at, max=10) for at in range(3)], [(APPLIED, 5), (APPLIED, 10), (OUT_OF_BOUNDS, 10)])
        self.assertEqual(self.add(b"n", 2 ** 63 - 1), (constants.INCREMENT_OVERFLOW, 10))
        self.assertEqual(self.seats.values(b"n"), [b"10"])
        self.seats.put(b"n", b"ten")
        self.assertEqual(self.add(b"n"), (constants.INCREMENT_NOT_A_NUMBER, 0))
        self.assertEqual(self.seats.values(b"n"), [b"ten"])
        for wrong in {"amount": None}, {"min": 2, "max": 1}, {"ttl_s": -1}:
            self.assertEqual(self.refusal(self.add, b"wrong", **wrong).error_code, constants.ERROR_INVALID_REQUEST, wrong)
        self.assertEqual(self.seats.values(b"wrong"), [])

    def test_a_retry_is_applied_once_and_settle_returns_the_resulting_value(self):
        request_id, ruled_out = new_id(), new_id()
        self.assertEqual(self.add(b"once", 7, options=named(request_id)), (APPLIED, 7))
        self.add(b"once", 100)
        self.assertEqual(self.add(b"once", 7, at=1, options=named(request_id, True)), (APPLIED, 7))
        settled = self.seats.settle(b"once", request_id, at=2)
        self.assertEqual((settled.stored, settled.value), (True, 7))
        self.assertEqual(self.ok("settle", "-t", "seats", "once", "--request-id", request_id.hex()), "applied, with the result 7\n")
        self.assertFalse(self.seats.settle(b"once", ruled_out).stored)
        self.assertEqual(self.refusal(self.add, b"once", options=named(ruled_out)).error_code, constants.ERROR_CONFLICT)
        self.assertEqual(self.seats.values(b"once"), [b"107"])

    def test_the_ttl_begins_when_the_key_is_created(self):
        self.add(b"long", ttl_s=1000)
        expires = self.seats.get(b"long").values[0].expires_us
        self.assertIsNotNone(expires)
        self.add(b"long", ttl_s=5)
        self.assertEqual(self.seats.get(b"long").values[0].expires_us, expires)
        self.assertEqual(self.add(b"window", max=1, ttl_s=1), (APPLIED, 1))
        wait_until("the next window", lambda: self.add(b"window", max=1, ttl_s=1) == (APPLIED, 1))

    def expires_in_ms(self, key, at=0, **more):
        return self.seats.ask(at, "increment", IncrementRequest(key=key, amount=1, **more)).expires_in_ms

    def test_every_response_reports_the_remaining_ttl_of_the_counter(self):
        self.assertIsNone(self.expires_in_ms(b"lasting"))
        first = new_id()
        replies = [self.expires_in_ms(b"expiring", ttl_s=1000, options=named(first)),
                   self.expires_in_ms(b"expiring", 1, ttl_s=1000, options=named(first, True)),
                   self.seats.settle(b"expiring", first, at=2).expires_in_ms,
                   self.expires_in_ms(b"expiring", 2, ttl_s=5),
                   self.expires_in_ms(b"expiring", max=1)]
        self.assertTrue(all(500_000 < left <= 1_000_000 for left in replies), replies)

    def test_a_counter_without_an_expiry_time_gets_the_ttl_even_if_it_is_at_its_limit(self):
        for at, (key, limit, outcome) in enumerate([(b"reset", 10, (APPLIED, 4)), (b"blocked", 3, (OUT_OF_BOUNDS, 3))]):
            self.seats.put(key, b"3")
            self.assertEqual(self.add(key, at=at, max=limit, ttl_s=1000, adds_ttl=True), outcome)
            self.assertIsNotNone(self.seats.get(key).values[0].expires_us)
        self.seats.put(b"text", b"three")
        self.assertIsNone(self.expires_in_ms(b"text", ttl_s=1000, adds_ttl=True))
        self.assertIsNone(self.seats.get(b"text").values[0].expires_us)

    def test_a_ttl_means_what_it_did_in_the_api_version_of_the_client(self):
        for version, fields, is_added in [(None, {}, False), (9, {}, False), (11, {}, True), (12, {}, False), (12, {"ttl_ms": 999_500}, False),
                                          (None, {"ttl_ms": 999_500}, True), (12, {"adds_ttl": True}, True)]:
            with self.subTest(version=version, **fields), self.cluster.store(1) as store:
                self.seats.put(b"permanent", b"3")
                store.hello(HelloRequest(api_version=version))
                answer = store.increment(IncrementRequest(table="seats", key=b"permanent", amount=1, ttl_s=1000, **fields))
                self.assertEqual((answer.value, answer.expires_in_ms is not None), (4, is_added))

    def test_the_default_ttl_of_a_table_is_not_added_to_a_counter_that_has_no_expiry(self):
        self.ok("table", "create", "windows", "--resolver", "serial", "--ttl", "1000s")
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="windows", key=b"total", value=b"3", ttl_s=0))
            self.assertIsNone(store.increment(IncrementRequest(table="windows", key=b"total", amount=1)).expires_in_ms)
            self.assertIsNotNone(store.increment(IncrementRequest(table="windows", key=b"new", amount=1)).expires_in_ms)

    def test_a_ttl_in_milliseconds_takes_precedence_in_every_call(self):
        both = dict(ttl_s=9000, ttl_ms=1_000_250)
        self.assertTrue(500_000 < self.expires_in_ms(b"exact", **both) <= 1_000_250)
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"put", value=b"v", **both))
            store.put_if(PutIfRequest(table="seats", key=b"put_if", value=b"v", expected=b"", **both))
            store.multi_put(MultiPutRequest(table="default", items=[PutItem(key=b"item", value=b"v", **both)]))
            for table, key in ("default", b"put"), ("seats", b"put_if"), ("default", b"item"):
                value = store.get(GetRequest(table=table, key=key)).values[0]
                self.assertTrue(500e6 < value.expires_us - value.written_us <= 1_000_250_000, key)
            touched = store.get(GetRequest(table="default", key=b"put", touch_s=90_000, touch_ms=4_000_400)).values[0]
            self.assertTrue(4_000e6 < touched.expires_us - touched.written_us < 9_000e6)
        self.assertEqual(self.refusal(self.add, b"wrong", ttl_ms=-1).error_code, constants.ERROR_INVALID_REQUEST)

    def test_an_increment_makes_the_context_of_an_earlier_read_stale(self):
        context = self.seats.put(b"stock", b"3").context
        self.add(b"stock", -1)
        self.assertFalse(self.seats.put_if(b"stock", b"9", context).stored)

    def test_concurrent_clients_get_each_counter_value_exactly_once_while_the_leader_is_killed(self):
        self.add(b"crowd", 0)
        leader, *others = self.seats.owners(b"crowd")
        halfway = threading.Event()

        def client(number):
            values = []
            while True:
                options = None
                try:
                    with self.cluster.store(leader) as store:
                        options = named(new_id())
                        answer = store.increment(IncrementRequest(table="seats", key=b"crowd", amount=1, max=1000, options=options))
                except (OSError, TTransport.TTransportException, StoreError):
                    if options:  # Mark the request as a retry only if it may have been sent. The node treats first attempts differently.
                        options.repeated = True
                    answer = self.seats.ask(others[number % 2], "increment", IncrementRequest(key=b"crowd", amount=1, max=1000, options=options))
                if answer.outcome != APPLIED:
                    return values
                values.append(answer.value)
                if answer.value >= 500:
                    halfway.set()

        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            clients = [pool.submit(client, number) for number in range(32)]
            self.assertTrue(halfway.wait(120))
            self.cluster.kill(leader)
            self.assertEqual(sorted(value for one in clients for value in one.result()), list(range(1, 1001)))

    def test_the_command_prints_the_value_and_exits_with_6_at_a_bound(self):
        self.assertEqual(self.update("cups", "--increment", "3"), (0, "3\n", ""))
        self.assertEqual(self.update("cups", "--increment", "-3", "--min", "0"), (0, "0\n", ""))
        code, printed, said = self.update("cups", "--increment", "-1", "--min", "0")
        self.assertEqual((code, printed), (6, ""))
        self.assertIn("the value is 0, and adding -1 would put it below the minimum of 0", said)
        code, printed, _ = self.update("cups", "--increment", "9", "--max", "8", "--json")
        self.assertEqual((code, json.loads(printed)["stored"], json.loads(printed)["value"]), (6, False, 0))
        self.assertEqual(self.update("fresh", "--increment", "1", "--ttl", "1h")[:2], (0, "1\n"))
        self.assertIsNotNone(self.seats.get(b"fresh").values[0].expires_us)
        self.seats.put(b"word", b"1.5")
        for key, amount, why in ("word", "1", "is not a signed 64-bit integer"), ("fresh", str(2 ** 63 - 1), "would overflow"):
            code, _, said = self.update(key, "--increment", amount)
            self.assertEqual(code, 1)
            self.assertIn(why, said)
        for words in (["--add", "x", "--max", "1"], ["--field", "f", "--increment", "1", "--ttl", "1s"],
                      ["--increment", "1", "--min", "2", "--max", "1"]):
            self.assertEqual(self.update("cups", *words)[0], 2, words)
        code, _, said = self.update("cups", "--increment", "1", "--max", "5", table="default")
        self.assertEqual(code, 1)
        self.assertIn("an atomic increment requires a serial table", said)
        self.assertEqual(self.seats.values(b"cups"), [b"0"])

    def test_a_counter_survives_an_export_and_an_import(self):
        table = seats.create(self.cluster, "stock")
        table.ask(0, "increment", IncrementRequest(key=b"cup", amount=-5))
        file = self.workspace.file("stock.jsonl", command_for(self.cluster)("export", "-t", "stock").stdout.decode())
        self.ok("import", file, "-t", "copy", "--create-table")
        self.assertEqual(self.update("cup", "--increment", "1", table="copy")[:2], (0, "-4\n"))

    def test_a_crdt_table_cannot_be_given_a_ttl_but_an_export_of_a_crdt_table_with_a_ttl_can_be_imported(self):
        self.assertIn("cannot have a TTL", self.ok("table", "create", "hits", "--resolver", "crdt", "--ttl", "1h", code=1))
        self.ok("table", "create", "hits", "--resolver", "crdt")
        self.cluster.wait_table("hits")
        self.assertIn("cannot have a TTL", self.ok("table", "alter", "hits", "--ttl", "1h", code=1))
        self.assertEqual(self.update("page", "--increment", "4", table="hits"), (0, "", ""))
        export = command_for(self.cluster)("export", "-t", "hits").stdout.decode()
        self.assertIn('"ttl_s":0', export)
        file = self.workspace.file("hits.jsonl", export.replace('"ttl_s":0', '"ttl_s":60', 1))
        self.assertIn("is created without its default TTL", self.ok("import", file, "-t", "older", "--create-table"))
        self.assertEqual(self.ok("get", "page", "-t", "older").strip(), "4")
