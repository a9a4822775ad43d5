"""The watches, change feeds and lock waiters of the client libraries, on real nodes and in their in-memory stores."""

import time
import unittest

import libraries
from cases_libraries import Program, programs
from client import constants
from harness import wait_until


class Copy:
    """A follower's copy of a table, and the position from which it resumes."""

    def __init__(self, program, **options):
        self.program, self.options = program, options
        self.values, self.position, self.kinds = {}, None, []

    def apply(self, events):
        for event in events:
            self.position = event["position"]
            self.kinds.append(event["kind"])
            if event["kind"] == "snapshot_begin":
                self.values.clear()
            elif event["kind"] == "change" and event["entry"]:
                self.values[event["key"]] = event["entry"]["value"]
            elif event["kind"] == "change":
                self.values.pop(event["key"], None)

    def open(self, **more):
        self.program.ask("changes", name="feed", **self.options, **more, **({"since": self.position} if self.position else {}))

    def catch_up(self):
        self.open(follow=False)
        self.apply(self.program.ask("next", name="feed", count=100_000))
        return self.values

    def follow_until(self, key, value):
        while self.values.get(key) != value:
            [event] = self.program.ask("next", name="feed")
            self.apply([event])


def states(entries):
    return [(entry["key"], entry["value"]) for entry in entries]


class Contract:
    """Cases that must pass both on real nodes and in memory. Each library has its own key groups in the tables t and other."""

    def test_a_watch_yields_the_current_value_and_then_each_change(self):
        def check(name, program):
            ask, first, second = program.ask, name + "-watched/a", name + "-watched/b"
            ask("put", key=second, value="milk")
            ask("watch", name="key", key=first)
            ask("watch_group", name="group", prefix=name + "-watched/")
            self.assertEqual(states(ask("next", name="key")), [(first, None)])
            self.assertEqual(states(*ask("next", name="group")), [(second, "milk")])
            for write, value in (({"do": "put", "value": "tea"}, "tea"), ({"do": "remove"}, None)):
                ask("start", calls=[{"do": "next", "name": "key"}, {"do": "next", "name": "group"}])
                ask(key=first, **write)
                key, group = (one["ok"] for one in ask("finish"))
                self.assertEqual([states(key), states(*group)], [[(first, value)]] * 2)
            ask("put", key=first, value="water")
            self.assertEqual(states(ask("next", name="key")), [(first, "water")])
            ask("put", key=first, value="ice", ttl_s=1)
            while states(ask("next", name="key")) != [(first, None)]:  # On a busy machine the value may expire before it is read.
                pass
            ask("watch_group", name="no group", prefix=name)
            self.assertEqual(ask("next", name="no group", fails="rejected")["code"], constants.ERROR_INVALID_REQUEST)
            for iterator in "key", "group":
                ask("stop", name=iterator)
        self.each(check)

    def test_followers_that_share_a_feed_divide_the_keys_and_resume_from_their_positions(self):
        def check(name, program):
            def held():
                first, second = ({key: value for key, value in share.catch_up().items() if key in keys} for share in shares)
                self.assertTrue(first and second and not first.keys() & second.keys(), (first, second))
                return {**first, **second}
            keys = ["%s-shared-%d/a" % (name, at) for at in range(30)] + [name + "-long" * 60]
            shares = [Copy(program, share=[number, 2]) for number in (1, 2)]
            program.ask("put_many", items=[[key, "tea"] for key in keys], consistency="all")
            self.assertEqual(held(), dict.fromkeys(keys, "tea"))
            late = Copy(program, from_now=True)
            late.catch_up()
            program.ask("remove", key=keys[0])
            program.ask("put", key=keys[1], value="milk")
            self.assertEqual(held(), {**dict.fromkeys(keys[1:], "tea"), keys[1]: "milk"})
            self.assertEqual(late.catch_up().get(keys[1]), "milk")
            for copy, snapshot in (shares[0], ["snapshot_begin", "snapshot_end"]), (late, []):
                self.assertEqual([kind for kind in copy.kinds if kind.startswith("snapshot")], snapshot)
        self.each(check)

    def test_a_feed_position_that_is_corrupt_or_belongs_to_another_feed_is_refused(self):
        def check(_name, program):
            def code(**options):
                program.ask("changes", follow=False, **options)
                return program.ask("next", fails="rejected")["code"]
            copy = Copy(program, share=[1, 2], from_now=True)
            copy.catch_up()
            good = copy.position
            for damaged in good[:-1], good[:-1] + chr(ord(good[-1]) ^ 1), "tea":
                self.assertEqual(code(since=damaged, share=[1, 2]), constants.ERROR_INVALID_REQUEST)
            for foreign in {"share": [2, 2]}, {}, {"share": [1, 2], "table": "other"}:
                self.assertEqual(code(since=good, **foreign), constants.ERROR_CONFLICT, foreign)
            self.assertEqual(code(table="none"), constants.ERROR_NOT_FOUND)
            program.ask("changes", since=good, share=[2, 4], follow=False)
            program.ask("next", count=100_000)
        self.each(check)

    def test_a_lock_passes_to_a_waiter_as_soon_as_it_is_released(self):
        """The lease lasts an hour, so the waiter can get the lock in time only if it is notified of the release."""
        def check(name, program):
            lock = {"table": "locks", "key": name, "ttl_s": 3600}
            token = program.ask("lock", name="holder", **lock)
            program.ask("start", calls=[{"do": "lock", "name": "waiter", "wait_ms": 600_000, **lock}])
            self.wait_for_waiter(program)
            program.ask("release", name="holder")
            self.assertGreater(program.ask("finish")[0]["ok"], token)
            program.ask("release", name="waiter")
        self.each(check)


class InMemory(Contract, unittest.TestCase):
    def each(self, check):
        for name, command in programs():
            with self.subTest(name):
                program = Program(command)
                self.addCleanup(program.stop)
                program.ask("connect", nodes=["memory://"], timeout_ms=30000, values="text")
                for table in {"name": "t", "group_by": "/"}, {"name": "other", "group_by": "/"}, {"name": "locks", "resolver": "serial"}:
                    program.ask("create_table", admin="", **table)
                check(name.replace(" ", "-"), program)
                program.end()

    def wait_for_waiter(self, program):
        program.ask("get", key="a", after_ms=100)


class OnNodes(Contract, libraries.EachLibrary):
    tables = {"t": "--group-by / --changes 1h", "other": "--group-by / --changes 1h", "locks": "--resolver serial"}

    def wait_for_waiter(self, program):
        def has_read():
            calls = [one["call"] for one in program.ask("events") if not one.get("error")]
            return "wait_for_write" in calls and "get" in calls[calls.index("wait_for_write"):]

        def count_reads():
            """Returns the number of calls so far, except for wait_for_write, which the Python library repeats twice a second."""
            return sum(one["call"] != "wait_for_write" for one in program.ask("events"))

        def is_quiet():
            """Returns whether a second passes without a read. A waiter that polled would read at least twice in that time."""
            before = count_reads()
            time.sleep(1)
            return count_reads() == before
        wait_until("a waiter that has a mark and has seen the holder", has_read)
        wait_until("a waiter that does not poll", is_quiet)

    def test_a_table_without_a_feed_fails_with_an_error_that_names_the_option(self):
        def check(_name, program):
            program.ask("changes", table="locks")
            said = program.ask("next", fails="rejected")
            self.assertEqual((said["code"], "--changes" in said["detail"]), (constants.ERROR_UNSUPPORTED, True), said)
        self.each(check)

    def test_watches_and_feeds_continue_while_each_node_is_killed_in_turn(self):
        writer = self.connected(next(programs())[1])
        writer.ask("put", key="killed/a", value="tea")
        copies = [Copy(self.connected(command)) for _, command in programs()]
        for copy in copies:
            copy.program.ask("watch", name="key", key="killed/a")
            self.assertEqual(states(copy.program.ask("next", name="key")), [("killed/a", "tea")])
            copy.open()
            copy.follow_until("killed/a", "tea")
        for number in range(self.nodes):
            for copy in copies:
                copy.program.ask("start", calls=[{"do": "next", "name": "key"}, {"do": "next", "name": "feed"}])
            self.cluster.kill(number)
            value = "without n%d" % (number + 1)
            writer.ask("put", key="killed/a", value=value)
            for copy in copies:
                key, feed = (one["ok"] for one in copy.program.ask("finish"))
                self.assertEqual(states(key), [("killed/a", value)], copy.program.command)
                copy.apply(feed)
                copy.follow_until("killed/a", value)
            self.cluster.heal()
        for copy in copies:
            copy.program.ask("stop", name="feed")
            self.assertEqual(copy.catch_up(), dict(writer.ask("scan")), copy.program.command)
