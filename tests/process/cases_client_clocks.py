"""Logouts, evictions and removals at a node whose clock is fast, and which therefore reports live values as expired."""

import contextlib
import datetime
import importlib.util
import os
import shutil
import sys
import unittest

import shifted_clock
from harness import Cli, Workspace, wait_until
from session_apps import MODULES, PYTHON, AsgiApp, DjangoApp, ExpressApp, FlaskApp


class FastClock:
    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        node = shifted_clock.daemon(cls.workspace).start()
        cls.cli = Cli(node)
        done = cls.cli("table", "create", "sessions")
        assert done.returncode == 0, done.stderr
        sys.path.append(PYTHON)
        import ashlar
        cls.direct = ashlar.connect(node.endpoint, timeout=30)
        cls.addClassCleanup(cls.direct.close)
        cls.table = cls.direct.table("sessions")
        cls.start(node.endpoint)

    def fast_clock(self):
        return shifted_clock.ahead(self.workspace, 2)


class Logouts(FastClock):
    """The tests for all frameworks. Their sessions last an hour."""

    def visitor(self):
        ann = self.client()
        self.request(ann, add="user")
        return ann

    def log_out_while_the_clock_jumps(self, ann):
        with contextlib.ExitStack() as stack:
            self.request(self.client(ann), end=True, wait=lambda: stack.enter_context(self.fast_clock()))

    def test_a_logout_is_final_although_the_session_seems_to_expire_during_the_request(self):
        ann = self.visitor()
        self.log_out_while_the_clock_jumps(ann)
        self.assertEqual(self.request(self.client(ann)), {})
        expires = self.table.get(self.name_of(ann)).expires
        self.assertLess(expires - datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(hours=27))

    def test_a_login_ends_the_old_id_although_the_session_seems_to_expire_during_the_request(self):
        ann = self.visitor()
        with contextlib.ExitStack() as stack:
            self.request(self.client(ann), login=True, add="role", wait=lambda: stack.enter_context(self.fast_clock()))
        self.assertEqual(self.request(ann), {})

    def test_the_logout_of_a_session_that_seems_to_be_missing_succeeds_in_a_read_only_table(self):
        ann = self.visitor()
        self.assertEqual(self.cli("table", "alter", "sessions", "--read-only").returncode, 0)
        self.addCleanup(lambda: self.assertEqual(self.cli("table", "alter", "sessions", "--no-read-only").returncode, 0))
        with contextlib.ExitStack() as stack:
            self.assertEqual(self.request(ann, end=True, wait=lambda: stack.enter_context(self.fast_clock())), {})

    def test_a_logout_succeeds_in_a_table_that_is_at_its_quota(self):
        import ashlar
        ann = self.visitor()
        self.table.put_many({"filler%d" % number: os.urandom(5000) for number in range(30)})
        self.assertEqual(self.cli("table", "alter", "sessions", "--quota-bytes", "1KiB").returncode, 0)
        self.addCleanup(lambda: self.assertEqual(self.cli("table", "alter", "sessions", "--quota-bytes", "0").returncode, 0))

        def is_full():
            try:
                self.table.put(os.urandom(8).hex(), b"tea")
            except ashlar.Unavailable:
                return True
            return False

        wait_until("the quota", is_full)
        self.log_out_while_the_clock_jumps(ann)
        self.assertEqual(self.request(ann), {})


class PythonLogouts(Logouts):
    def test_a_logout_is_final_although_the_request_has_not_found_the_session(self):
        ann = self.visitor()
        with self.fast_clock():
            self.assertEqual(self.request(self.client(ann)), {})
        self.assertEqual(self.request(ann), {"user": "x"})
        with self.fast_clock():
            self.request(self.client(ann), end=True)
        self.assertEqual(self.request(ann), {})


@unittest.skipIf(importlib.util.find_spec("flask") is None, "there is no Flask here: apt install python3-flask")
class FlaskLogouts(PythonLogouts, FlaskApp, unittest.TestCase):
    pass


@unittest.skipIf(importlib.util.find_spec("django") is None, "there is no Django here: apt install python3-django")
class DjangoLogouts(PythonLogouts, DjangoApp, unittest.TestCase):
    pass


class AsgiLogouts(PythonLogouts, AsgiApp, unittest.TestCase):
    pass


@unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, "express-session")),
                     "there is no Express here: tools/setup --packages-only languages npm installs it")
class ExpressLogouts(Logouts, ExpressApp, unittest.TestCase):
    pass


class Removals(FastClock, unittest.TestCase):
    @classmethod
    def start(cls, _):
        from ashlar._cache import Cache
        cls.cache = Cache(cls.direct, "sessions", "")

    def test_a_missing_key_is_no_error_in_a_read_only_table(self):
        import ashlar
        self.cache.set("stays", "tea", 3600)
        self.assertEqual(self.cli("table", "alter", "sessions", "--read-only").returncode, 0)
        self.addCleanup(lambda: self.assertEqual(self.cli("table", "alter", "sessions", "--no-read-only").returncode, 0))
        self.assertFalse(self.table.remove("missing"))
        self.assertFalse(self.cache.delete("missing"))
        self.cache.delete_many(["missing"])
        self.assertRaises(ashlar.Rejected, self.cache.delete, "stays")

    def test_a_value_that_seems_to_have_expired_does_not_return_after_its_removal(self):
        removals = {"remove": self.table.remove, "delete": self.cache.delete, "delete_many": lambda key: self.cache.delete_many([key]),
                    "cli": lambda key: self.cli("remove", "--table", "sessions", key)}
        for key in [*removals, "kept"]:
            self.cache.set(key, "tea", 3600)
        with self.fast_clock():
            self.assertFalse(self.cache.has("kept"))
            for key, remove in removals.items():
                remove(key)
        self.assertEqual(self.cache.get_many([*removals, "kept"]), {"kept": "tea"})
