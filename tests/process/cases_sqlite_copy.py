"""The example that keeps a SQLite copy of a table, run against a real node."""

import contextlib
import os
import sqlite3
import subprocess
import sys
import unittest

from harness import PATIENCE_S, ROOT, Cli, Workspace, clean_environment, wait_until

sys.path.append(os.path.join(ROOT, "clients/python"))
import ashlar  # noqa: E402

EXAMPLE = os.path.join(ROOT, "docs/examples/sqlite_copy.py")


class SqliteCopy(unittest.TestCase):
    def setUp(self):
        workspace = self.enterContext(Workspace())
        node = workspace.daemon(limits__page_entries="20").start()
        self.cli, self.file = Cli(node), workspace.file("copy.db")
        self.environment = clean_environment(PYTHONPATH=os.path.join(ROOT, "clients/python"), ASHLAR_ENDPOINTS=node.endpoint)
        self.command("table create t --changes 1h")
        self.table = self.enterContext(ashlar.connect(node.endpoint, timeout=30)).table("t")
        self.table.put_many({"key-%d" % at: b"first" for at in range(200)})

    def command(self, line):
        done = self.cli(*line.split(), ASHLAR_TIMEOUT="30s")
        self.assertEqual(done.returncode, 0, done.stderr)

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.file, timeout=PATIENCE_S)) as db, db:
            return db.execute(statement).fetchall()

    def catch_up(self):
        """Runs the example until it has caught up, and returns its error message, which is empty if it succeeded."""
        done = subprocess.run([sys.executable, EXAMPLE, "t", self.file, "--until-caught-up"], env=self.environment, capture_output=True,
                              text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 1 if done.stderr else 0, done.stderr)
        return done.stderr

    def is_current(self):
        return dict(self.sql("SELECT key, value FROM live")) == {one.key_bytes: one.value for one in self.table.scan()}

    def test_the_example_resumes_without_a_snapshot_after_it_is_killed(self):
        self.assertEqual(self.catch_up(), "")
        self.assertTrue(self.is_current())
        self.sql("INSERT INTO entries VALUES ('a snapshot would delete this', '', 1e10, 0)")
        for value in (b"second", b"third"):
            with subprocess.Popen([sys.executable, EXAMPLE, "t", self.file], env=self.environment) as follower:
                try:
                    self.table.put(b"\xff", value)
                    wait_until("the write in the copy", lambda: self.sql("SELECT value FROM live WHERE key = x'ff'") == [(value,)])
                    self.assertIn("another process", self.catch_up())
                    self.table.put_many({"key-%d" % at: value for at in range(200)})
                finally:
                    follower.kill()
            self.table.remove_many(["key-%d" % at for at in range(len(value))])
        self.table.put("key-10", b"expires", ttl=1)
        self.table.put("key-11", b"stays", ttl=3600)
        self.assertEqual(self.catch_up(), "")
        self.assertEqual(self.sql("DELETE FROM entries WHERE expires = 1e10 RETURNING stale"), [(0,)])
        wait_until("the expiry", lambda: "key-10" not in self.table)
        wait_until("the same expiry in the copy", self.is_current)

        self.command("table drop t --yes")
        self.command("table create t --changes 1h")
        self.assertIn("cannot follow t: ", self.catch_up())
        self.assertEqual(self.sql("SELECT count(*) FROM live"), [(195,)])

    def test_an_interrupted_snapshot_still_deletes_keys_that_are_no_longer_in_the_table(self):
        self.assertEqual(self.catch_up(), "")
        self.command("table alter t --changes 0")
        self.table.remove("key-1")
        self.table.put("key-2", b"missed")
        self.command("table alter t --changes 1h")
        # Add a row for a key of which the node has no tombstone. The example can delete it only by noticing that the snapshot omitted it.
        self.sql("INSERT INTO entries VALUES ('purged', '', NULL, 0)")
        self.sql("CREATE TRIGGER crash BEFORE INSERT ON follower WHEN (SELECT sum(stale) FROM entries) = 90 BEGIN SELECT RAISE(ABORT, 'crashed'); END")
        self.assertIn("crashed", self.catch_up())
        self.assertEqual(self.sql("SELECT sum(stale) FROM entries"), [(91,)], "a row was committed without its position")
        self.sql("DROP TRIGGER crash")
        self.assertEqual(self.catch_up(), "")
        self.assertTrue(self.is_current())
