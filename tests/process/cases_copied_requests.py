"""Retries a write at another cluster, after a mirror or an import has copied its key there."""

import contextlib
import types
import unittest

import shifted_clock
from cases_mirror import into
from followers import cli_of, ok
from harness import Workspace, closed_port, wait_until
from http_api import Api, new_request_id, succeed

TABLE = "counters"


class Copies(unittest.TestCase):
    def setUp(self):
        self.workspace = self.enterContext(Workspace())
        self.east = self.start(self.workspace.daemon("east", cluster__name="east", listen__api="127.0.0.1:0"))
        self.west = self.start(shifted_clock.daemon(self.workspace, step_s=30, cluster__name="west", listen__api="127.0.0.1:0"))
        ok(self.east.cli, "table", "create", TABLE, "--resolver", "serial", "--changes", "1h")

    def start(self, daemon):
        cli = cli_of(daemon.start())
        api = self.enterContext(contextlib.closing(Api(daemon.api_port, succeed(cli, "token", "create", "shop"))))
        return types.SimpleNamespace(daemon=daemon, cli=cli, api=api)

    def write(self, site, call, key, **fields):
        """Returns the call and its body, so that it can be sent again."""
        body = {"key": key, "request_id": new_request_id(), **fields}
        site.api.ok(TABLE, call, **body)
        return call, body

    def mirror(self, source, target, *options):
        return ok(source.cli, "follow", TABLE, *into(target.daemon), "--until-caught-up", *options)

    def assert_unknown(self, site, *writes):
        for call, body in writes:
            with self.subTest(call=call, key=body["key"]):
                self.assertEqual(site.api.call(TABLE, "settle", {name: body[name] for name in ("key", "request_id")}).status, 410)
                self.assertEqual(site.api.call(TABLE, call, body).status, 410)

    def increment(self, site, key, age_s=0):
        return site.api.ok(TABLE, "increment", key=key, request_id=new_request_id(age_s))["value"]

    def change_keys(self, site, suffix):
        """Makes every kind of write, including some that leave a key as the other cluster already has it."""
        return [self.write(site, "increment", "hits"), self.write(site, "increment", "new" + suffix), self.write(site, "remove", "gone" + suffix),
                self.write(site, "increment", "level"), self.write(site, "increment", "level", amount=-1)]

    def test_no_retry_is_applied_again_after_a_failover_or_a_failback(self):
        for key in "hits", "level", "gone1", "gone2":
            self.increment(self.east, key)
        self.mirror(self.east, self.west)
        for suffix, source, target in ("1", self.east, self.west), ("2", self.west, self.east):
            level = target.api.ok(TABLE, "get", key="level")
            writes = self.change_keys(source, suffix)
            if source is self.east:  # The failback begins with a snapshot, which omits removed keys.
                writes += [self.write(source, "put", "brief", value="x"), self.write(source, "remove", "brief")]
            ok(source.cli, "table", "demote", TABLE)
            self.mirror(source, target)
            ok(target.cli, "table", "promote", TABLE)
            self.assertEqual(self.increment(target, "new" + suffix), 2)
            self.assert_unknown(target, *writes)
            self.assertEqual(target.api.ok(TABLE, "get", key="level"), level, "an equal key keeps its fencing token and its context")
            self.assertEqual(self.increment(target, "never copied" + suffix, age_s=60), 1)
        self.assertEqual(self.increment(self.east, "hits"), 4)

    def test_a_rescued_write_is_not_applied_again(self):
        self.mirror(self.east, self.west)
        unmirrored = self.write(self.east, "increment", "hits")
        ok(self.west.cli, "table", "promote", TABLE)
        ok(self.east.cli, "table", "demote", TABLE)
        self.assertEqual(self.west.cli("follow", TABLE, *into(self.east.daemon), "--until-caught-up").returncode, 6)
        self.mirror(self.west, self.east, "--copy-back", "--save", self.workspace.file("saved.jsonl"))
        self.assert_unknown(self.west, unmirrored)
        self.assertEqual(self.increment(self.west, "hits"), 2)

    def test_no_retry_is_applied_again_at_a_target_whose_clock_is_slow(self):
        with shifted_clock.ahead(self.workspace, -1):
            mirrored = self.write(self.east, "increment", "hits")
            self.mirror(self.east, self.west)
            ok(self.west.cli, "table", "promote", TABLE)
            self.assert_unknown(self.west, mirrored)
            self.assertEqual(self.increment(self.west, "hits"), 2)

    def test_no_retry_is_applied_again_after_an_import(self):
        writes = self.write(self.east, "increment", "hits"), self.write(self.east, "put", "name", value="ann")
        file = self.workspace.file("counters.jsonl")
        ok(self.east.cli, "export", "-t", TABLE, "-o", file)
        with shifted_clock.ahead(self.workspace, -1):
            ok(self.west.cli, "import", file, "-t", TABLE)
            self.assert_unknown(self.west, *writes)
            self.assertEqual(self.increment(self.west, "hits"), 2)

    def test_a_read_only_target_can_be_checked(self):
        self.increment(self.east, "hits")
        self.mirror(self.east, self.west)
        ok(self.west.cli, "table", "alter", TABLE, "--read-only")
        self.mirror(self.east, self.west, "--check")

    def test_new_writes_work_after_every_kind_of_promotion(self):
        def command(*words):
            return lambda: ok(self.west.cli, *words)

        def remove_in_short_attempts():
            def is_removed():
                response = self.west.api.call("ashlar-mirrors", "remove", {"key": TABLE + "/1/1", "timeout_ms": 500})
                return response.status == 200

            wait_until("the record to be removed", is_removed)

        promotions = {"promote": command("table", "promote", TABLE, "-e", "127.0.0.1:%d" % closed_port()),
                      "alter": command("table", "alter", TABLE, "--promoted"),
                      "remove": command("remove", TABLE + "/", "--prefix", "--yes", "-t", "ashlar-mirrors"),
                      "remove with a short timeout": remove_in_short_attempts}
        for count, (name, promote) in enumerate(promotions.items(), 1):
            mirrored = self.write(self.east, "increment", "hits")
            self.mirror(self.east, self.west)
            promote()
            with self.subTest(name):
                self.assertEqual(self.increment(self.west, "hits"), count + 1)
                self.assert_unknown(self.west, mirrored)
            ok(self.west.cli, "table", "demote", TABLE)
