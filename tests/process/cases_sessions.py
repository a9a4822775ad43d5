"""Sessions of Django, Flask, Starlette and Express: a node is killed, requests run concurrently, and a user logs out during
another request."""

import asyncio
import importlib.util
import json
import os
import re
import secrets
import shutil
import sys
import time
import unittest
from unittest import mock

from client import admin
from cluster import QUICK, Cluster
from harness import Workspace, closed_port, wait_until
from session_apps import MODULES, NODE, AsgiApp, DjangoApp, ExpressApp, FlaskApp
from session_moves import KeptAtLogin, OwnCookie
from session_rules import Burst, Framework, OnCluster, OwnLifetime


def setUpModule():
    workspace = Workspace()
    unittest.addModuleCleanup(workspace.close)
    cluster = OnCluster.cluster = Cluster(workspace, **QUICK).start()
    with cluster.operator(0) as operator:
        operator.create_table(admin.CreateTableRequest(name="sessions"))
    cluster.wait_table("sessions")


@unittest.skipIf(importlib.util.find_spec("flask") is None, "there is no Flask here: apt install python3-flask")
class Flask(Framework, KeptAtLogin, OwnCookie, FlaskApp, unittest.TestCase):
    word = "ashlar.flask"
    released = [sys.executable, "-c", """
import ashlar.flask, flask, sys
app = flask.Flask("shop")
app.session_interface = ashlar.flask.Sessions(ashlar.connect(timeout=30))
with app.test_request_context(headers={"Cookie": "session=" + sys.argv[1]}):
    print(*sorted(flask.session))
    flask.session["old"] = flask.session.pop("cart")
    app.process_response(flask.Response())
"""]

    def test_if_session_refresh_is_off_only_a_change_restarts_the_session_lifetime(self):
        with mock.patch.dict(self.app.config, SESSION_REFRESH_EACH_REQUEST=False):
            ann = self.near_its_end()
            self.request(ann)
            self.assertEqual((self.life_of(ann), ann["set"]), (600, ""))
            self.request(ann, add="cart")
            self.assertEqual(self.life_of(ann), 3600)

    def test_a_shorter_configured_lifetime_applies_to_existing_sessions(self):
        ann = self.visitor(add="name")
        with mock.patch.dict(self.app.config, PERMANENT_SESSION_LIFETIME=480):
            self.request(ann)
        self.assertEqual(self.life_of(ann), 600)

    def test_a_configured_lifetime_beyond_the_longest_ttl_is_cut_to_80_years(self):
        with mock.patch.dict(self.app.config, PERMANENT_SESSION_LIFETIME=99_999_999_999):
            self.assertEqual(self.life_of(self.visitor(add="name")), 1.25 * 80 * 365 * 86400)

    def test_a_session_made_permanent_by_a_concurrent_request_stays_permanent_after_a_slow_request(self):
        ann = self.visitor(add="name")
        self.assertNotIn("Expires", ann["set"])
        slow = self.client(ann)
        self.request(slow, add="cart", wait=lambda: self.request(ann, life=True))
        self.assertIn("Expires", slow["set"])

    def test_a_partitioned_cookie_keeps_its_attribute_when_it_is_set_and_deleted(self):
        if not hasattr(self.app.session_interface, "get_cookie_partitioned"):
            self.skipTest("Flask has them since 3.1: tools/frameworks runs this")
        with mock.patch.dict(self.app.config, SESSION_COOKIE_PARTITIONED=True):
            ann = self.visitor(add="name")
            self.assertRegex(ann["set"], "Secure.*Partitioned")
            self.request(ann, end=True)
            self.assertRegex(ann["set"], "Secure.*Partitioned")


@unittest.skipIf(importlib.util.find_spec("flask") is None, "there is no Flask here: apt install python3-flask")
class FlaskBurst(Burst, FlaskApp, unittest.TestCase):
    def test_a_hundred_saves_that_do_not_take_turns_lose_nothing_either(self):
        """Those of different processes cannot."""
        with mock.patch("ashlar._sessions.LARGE", 1 << 30):
            self.test_a_hundred_concurrent_saves_of_a_large_session_lose_nothing_while_its_node_is_killed()


class Starlette(Framework, Burst, KeptAtLogin, OwnCookie, AsgiApp, unittest.TestCase):
    word = "ashlar.starlette"
    test_the_released_library_can_read_and_change_the_same_sessions = None  # The released library has no adapter for Starlette.
    test_a_node_can_be_killed_without_losing_a_session = None  # The Flask class runs this case, and both adapters make the same calls.

    @unittest.skipUnless(all(map(importlib.util.find_spec, ("fastapi", "httpx"))), "there is no FastAPI here: tools/frameworks runs this")
    def test_the_example_of_the_readme_works(self):
        super().test_the_example_of_the_readme_works()

    def test_the_arguments_of_starlettes_own_middleware_are_honoured(self):
        self.app = self.made(secret_key="tea", session_cookie="sid", max_age=1200, path="/shop", same_site="strict", https_only=True, domain="shop.example")
        ann = self.visitor(add="name")
        self.assertRegex(ann["set"], r"^sid=[\w-]{75}; Max-Age=1200; Path=/shop; HttpOnly; SameSite=strict; Domain=shop.example; Secure$")
        self.assertEqual(self.life_of(ann), 1200)
        self.table.save(self.stored(ann), ttl=600)
        self.assertEqual((self.request(ann), ann["set"], self.life_of(ann)), ({"name": "x"}, "", 600))
        self.request(ann, end=True)
        self.assertRegex(ann["set"], "^sid=; Max-Age=0; .*Path=/shop")
        self.app = self.made(max_age=None, ttl=1800)
        ann = self.visitor(add="name")
        self.assertEqual(("Max-Age" in ann["set"], self.life_of(ann)), (False, 1800))


@unittest.skipIf(importlib.util.find_spec("django") is None, "there is no Django here: apt install python3-django")
class Django(Framework, Burst, KeptAtLogin, OwnLifetime, DjangoApp, unittest.TestCase):
    word = "ashlar.django"
    released = [sys.executable, "-c", """
import sys
from django.conf import settings
settings.configure(SECRET_KEY="of this test", ASHLAR_SESSIONS={"timeout": 30})
from ashlar.django import SessionStore
session = SessionStore(sys.argv[1])
print(*sorted(session.keys()))
session["old"] = session.pop("cart")
session.save()
"""]

    def test_the_cookie_of_a_slow_request_keeps_the_longer_lifetime_that_another_request_set(self):
        ann = self.visitor(add="name")
        slow = self.client(ann)
        self.request(slow, add="cart", wait=lambda: self.request(ann, life=48_000))
        self.assertIn("Max-Age=48000", slow["set"])

    def test_settings_can_be_overridden(self):
        from ashlar.django import SessionStore
        from django.test import override_settings
        with override_settings(ASHLAR_SESSIONS={"nodes": "memory://overridden", "table": "default"}):
            session = SessionStore()
            session.create()
            self.assertTrue(session.exists(session.session_key))
        self.assertFalse(session.exists(session.session_key))

    def test_the_async_methods_save_cycle_and_flush_a_session(self):
        from ashlar.django import SessionStore
        if not hasattr(SessionStore, "aset"):
            self.skipTest("Django has them since 5.1: tools/frameworks runs this")

        async def use():
            session = SessionStore()
            await session.aset("name", "ann")
            await session.asave()
            first = session.session_key
            await session.acycle_key()
            found = [await session.aexists(first), await SessionStore(session.session_key).aget("name")]
            second = session.session_key
            await session.aflush()
            return [*found, await SessionStore(second).aload()]
        self.assertEqual(asyncio.run(use()), [False, "ann", {}])

    def test_sessions_are_saved_loaded_and_expired_as_with_other_django_engines(self):
        import datetime
        from ashlar.django import SessionStore
        from django.contrib.sessions.backends.base import UpdateError
        session = SessionStore()
        self.assertEqual(session.load(), {})
        session["name"] = "ann"
        session.save()
        name = session.session_key
        self.assertTrue(session.exists(name))
        SessionStore(name).delete()
        self.assertFalse(session.exists(name) or session.exists(None))
        session["name"] = "bob"
        self.assertRaises(UpdateError, session.save)
        unknown = SessionStore("neverheardof")
        self.assertEqual((unknown.get("name"), unknown.session_key), (None, None))
        over = SessionStore()
        over["name"] = "ann"
        over.set_expiry(-10)
        over.save()
        self.assertEqual(SessionStore(over.session_key).get("name"), None)
        over = SessionStore()
        over["when"] = datetime.date(2026, 1, 1)
        self.assertRaises(TypeError, over.save)  # JSON cannot serialise a date.

    def test_an_expiry_given_in_seconds_or_as_a_date_sets_the_ttl(self):
        import datetime
        from ashlar.django import SessionStore
        from django.utils import timezone
        for given, seconds in ((60, 75), (timezone.now() + datetime.timedelta(minutes=10), 600)):
            session = SessionStore()
            session["name"] = "ann"
            if isinstance(given, int):
                session.set_expiry(given)
            else:  # Newer versions of Django store the date in this form.
                session["_session_expiry"] = given.isoformat()
            session.save()
            entry = self.table.get(session.session_key)
            self.assertAlmostEqual((entry.expires - entry.written).total_seconds(), seconds, delta=5)
            self.assertEqual(SessionStore(session.session_key)["name"], "ann")
            session.clear()  # This clears the session without loading it.
            session.save()
            self.assertEqual(SessionStore(session.session_key).get("name"), None)


@unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, "express-session")),
                     "there is no Express here: tools/setup --packages-only languages npm installs it")
class Express(Framework, Burst, OwnLifetime, ExpressApp, unittest.TestCase):
    released = ["node", "-e", """
const { sessionStore } = require('./clients/node/express-session.js')
const store = sessionStore(require('express-session'), { store: require('./clients/node').connect(undefined, { timeout: 30_000 }) })
store.load(process.argv[1], (why, session) => {
  console.log(Object.keys(session).filter(key => key !== 'cookie').sort().join(' '))
  session.old = session.cart
  delete session.cart
  session.save()
})
""", "--"]

    def test_a_login_that_exceeds_the_size_limit_keeps_the_copy_of_an_oversized_session(self):
        ann, values = self.merged_beyond_the_limit()
        self.request(ann, login="copy", add="large", value=secrets.token_urlsafe(20_000))
        self.assertEqual(self.request(ann), values)

    def test_a_session_whose_cookie_has_no_expiry_is_stored_for_about_a_day(self):
        ann = self.visitor(add="name", expires="false")
        self.assertEqual((self.request(ann), self.life_of(ann)), ({"name": "x"}, 1.25 * 86400))

    def test_an_expiry_date_in_the_past_ends_the_session(self):
        ann = self.visitor(add="name")
        other = self.client(ann)
        self.request(ann, expires=1000)
        self.assertEqual(self.request(other), {})

    def test_a_lifetime_below_a_second_is_not_rounded_up(self):
        ann = self.visitor(add="name", life=0.1)
        time.sleep(0.1)
        self.assertEqual(self.request(ann), {})

    def test_the_methods_all_length_and_clear_affect_only_live_express_sessions(self):
        def store(call):
            return json.loads(self.ask({}, "/store/" + call))
        store("clear")
        self.table.put("of-flask", b'{"life": 60, "keys": {}}')
        ann, bob, _ = self.visitor(add="name"), self.visitor(add="cart"), self.request(self.visitor(add="name"), end=True)
        self.assertEqual({name: sorted(one) for name, one in store("all").items()}, {self.name_of(ann): ["cookie", "name"], self.name_of(bob): ["cart", "cookie"]})
        self.assertEqual(store("length"), 2)
        self.request(self.client(ann), add="cart", wait=lambda: store("clear"))
        self.assertEqual((store("length"), self.request(ann), self.table.get("of-flask").value), (0, {}, b'{"life": 60, "keys": {}}'))

    def test_the_example_of_the_readme_works(self):
        with open(os.path.join(NODE, "README.md"), encoding="utf-8") as text:
            example, = re.findall(r"```javascript\n(.*?)```", text.read(), re.DOTALL)
        port, browser = closed_port(), {}
        program = self.started(example, PORT=str(port))
        self.addCleanup(self.ended, program)

        def page(path):
            try:
                return self.ask(browser, path, port)
            except ConnectionRefusedError:
                return None
        self.assertEqual(wait_until("the program", lambda: page("/")), "a stranger")
        self.assertEqual([page(path) for path in ("/login/ann", "/", "/logout", "/")], ["welcome", "ann", "bye", "a stranger"])


class ExpressResaves(Express):
    """By default, express-session saves a session at every request, even if it has not changed."""

    resave = "true"
    test_a_node_can_be_killed_without_losing_a_session = test_the_example_of_the_readme_works = None
    test_a_hundred_concurrent_saves_of_a_large_session_lose_nothing_while_its_node_is_killed = None
    test_the_released_library_can_read_and_change_the_same_sessions = test_the_methods_all_length_and_clear_affect_only_live_express_sessions = None
