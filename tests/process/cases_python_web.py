"""Python web applications: sessions under different secret keys, mounted applications, routes without a session, and the manual's examples."""

import asyncio
import contextlib
import importlib.util
import json
import os
import re
import sys
import time
import types
import unittest
from unittest import mock

import manual
from harness import ROOT, Cli, Workspace, closed_port

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402
import ashlar.aio  # noqa: E402
import ashlar.starlette  # noqa: E402


def needs(*modules):
    return unittest.skipUnless(all(map(importlib.util.find_spec, modules)), "there is no %s here: tools/frameworks runs this" % modules[0])


def setUpModule():
    global node
    node = unittest.enterModuleContext(Workspace()).daemon().start()
    for words in ["sessions"], ["limits", "--resolver", "serial"]:
        Cli(node)("table", "create", *words).check_returncode()


def configure_django():
    from django.conf import settings
    if not settings.configured:
        settings.configure(SECRET_KEY="of this test")


def work_on(session, path):
    if path.endswith("/login"):
        session()["user"] = "ann"
    return "public" if path.startswith("/public") else session().get("user", "nobody")


@contextlib.contextmanager
def shortened(cookie):
    """Leaves a session ten minutes, and provides a function that says whether it has been extended since."""
    with ashlar.connect(node.endpoint, timeout=30) as store:
        table, name = store.table("sessions"), cookie.partition("=")[2]
        table.save(table.get(name), ttl=600)
        yield lambda: table.get(name).expires.timestamp() > time.time() + 600


class Sessions:
    """Cases for both ASGI and Flask. A subclass defines `ask`, which returns the body of a response, the cookie that it sets, and
    whether it has the header `Vary: Cookie`."""

    def setUp(self):
        self.events = []

    def options(self, down):
        return {"nodes": "127.0.0.1:%d" % closed_port(), "timeout": 0.1} if down else {"nodes": node.endpoint, "timeout": 30, "on_call": self.events.append}

    def test_only_the_application_with_the_same_secret_key_accepts_a_session(self):
        cookie = self.ask(self.app("shop"), "/login")[1]
        for key in "admin", None:
            self.assertEqual(self.ask(self.app(key, adopt_unbound=True), "/", cookie)[0], "nobody")
            self.assertNotEqual(self.ask(self.app(key), "/login", cookie)[1], cookie)
        self.assertEqual(self.ask(self.app("shop"), "/", cookie)[0], "ann")

    def test_a_session_created_without_a_secret_key_is_accepted_only_with_adopt_unbound_and_by_one_application(self):
        cookie = self.ask(self.app(None), "/login")[1]
        apps = [self.app(None), self.app("shop"), self.app("shop", adopt_unbound=True), self.app("admin", adopt_unbound=True), self.app("shop")]
        self.assertEqual([self.ask(app, "/", cookie)[0] for app in apps], ["ann", "nobody", "ann", "nobody", "ann"])

    def test_a_write_by_an_older_library_keeps_a_session_bound_to_its_secret_key(self):
        """The test imitates an older library, which drops the fields of a session record that it does not know."""
        created, adopted = (self.ask(self.app(key), "/login")[1] for key in ("shop", None))
        self.ask(self.app("shop", adopt_unbound=True), "/", adopted)
        with ashlar.connect(node.endpoint, timeout=30) as store:
            for cookie in created, adopted:
                store.table("sessions", values=json).update(cookie.partition("=")[2], lambda old: {"life": old["life"], "keys": old["keys"]})
                self.assertEqual([self.ask(app, "/", cookie)[0] for app in (self.app("admin", adopt_unbound=True), self.app("shop"))], ["nobody", "ann"])

    def test_cookies_with_the_same_name_and_different_paths_have_separate_sessions(self):
        for keys in ("shop", "shop"), ("shop", "admin"):
            shop, admin = self.app(keys[0]), self.app(keys[1], path="/admin")
            outer, inner = self.ask(shop, "/login")[1], self.ask(admin, "/login")[1]
            self.assertEqual([self.ask(admin, "/", outer)[0], self.ask(shop, "/", inner)[0]], ["nobody"] * 2)
            for cookies in inner + "; " + outer, outer + "; " + inner:
                self.assertEqual([self.ask(app, "/", cookies)[0] for app in (shop, admin)], ["ann"] * 2)

    def test_a_route_that_needs_no_session_works_during_an_outage(self):
        cookie, app = self.ask(self.app("shop"), "/login")[1], self.app("shop", down=True)
        self.assertEqual(self.ask(app, "/public", cookie), ("public", "", False))
        self.assertRaises(ashlar.Unavailable, self.ask, app, "/", cookie)

    def test_a_response_that_used_the_session_has_a_vary_cookie_header(self):
        self.assertEqual(self.ask(self.app("shop"), "/"), ("nobody", "", True))


async def page(scope, _, send):
    text = work_on(lambda: scope["session"], scope["path"])
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": text.encode()})


class Asgi(Sessions, unittest.TestCase):
    def app(self, key, down=False, inner=page, **options):
        return ashlar.starlette.SessionMiddleware(inner, key, store=ashlar.aio.connect(**self.options(down)), **options)

    def ask(self, app, path, cookie=""):
        sent = []

        async def send(message):
            sent.append(message)
        asyncio.run(app({"type": "http", "path": path, "headers": [(b"cookie", cookie.encode())]}, None, send))
        cookies = [value.decode().split(";")[0] for name, value in sent[0]["headers"] if name == b"set-cookie"]
        return sent[1]["body"].decode(), "; ".join(cookies), (b"vary", b"Cookie") in sent[0]["headers"]

    def test_an_excluded_path_reads_the_session_only_if_it_is_used(self):
        cookie, app = self.ask(self.app("shop"), "/login")[1], self.app("shop", exclude=["/public", "/errors/"])
        self.events.clear()
        self.assertEqual((self.ask(app, "/public/logo.png", cookie), self.events), (("public", "", False), []))
        self.assertEqual(self.ask(app, "/errors/404", cookie), ("ann", "", True))

    def test_a_static_file_extends_a_rolling_session_unless_its_path_is_excluded(self):
        cookie = self.ask(self.app("shop", rolling=True), "/login")[1]
        for options, extends in ({"rolling": True}, True), ({"rolling": True, "exclude": "/public"}, False), ({}, False):
            with shortened(cookie) as is_extended, mock.patch("ashlar.starlette.is_static", lambda app: app is page):
                self.assertEqual((self.ask(self.app("shop", **options), "/public", cookie)[1], is_extended()), (cookie if extends else "", extends))

    def test_each_middleware_saves_its_own_session(self):
        admin = self.app("admin", session_cookie="admin")

        async def routes(scope, receive, send):
            await (admin if scope["path"].startswith("/admin") else page)(scope, receive, send)
        shop = self.app("shop", inner=routes)
        cookie = self.ask(shop, "/login")[1]
        self.assertEqual(self.ask(shop, "/admin", cookie)[:2], ("nobody", ""))
        admins = self.ask(shop, "/admin/login", cookie)[1]
        self.assertRegex(admins, r"^admin=[\w-]+$")
        self.assertEqual([self.ask(shop, path, cookie + "; " + admins)[0] for path in ("/", "/admin")], ["ann", "ann"])

    def test_a_mounted_application_with_the_same_cookie_name_has_its_own_session(self):
        for keys in ("shop", "shop"), ("shop", "admin"), (None, None):
            outer, both = self.ask(self.app(keys[0]), "/login")[1], self.app(keys[0], inner=self.app(keys[1], path="/admin"))
            self.assertEqual(self.ask(both, "/admin", outer)[:2], ("nobody", ""))
            inner = self.ask(both, "/admin/login", outer)[1]
            self.assertNotIn(inner, ("", outer))
            self.assertEqual([self.ask(both, "/admin", cookies)[0] for cookies in (inner + "; " + outer, inner)], ["ann"] * 2)

    @needs("fastapi", "httpx")
    def test_static_files_at_the_root_or_in_a_mounted_application_do_not_read_the_session(self):
        from fastapi import FastAPI, Request
        from fastapi.staticfiles import StaticFiles
        from fastapi.testclient import TestClient
        app, inner, files = FastAPI(), FastAPI(), StaticFiles(directory=os.path.join(ROOT, "docs"))
        app.add_middleware(ashlar.starlette.SessionMiddleware, secret_key="shop", store=ashlar.aio.connect(**self.options(False)))

        @app.get("/login")
        async def login(request: Request):
            request.session["user"] = "ann"
        app.get("/health")(lambda: "well")
        inner.mount("/static", files)
        app.mount("/inner", inner)
        app.mount("/", files)
        client = TestClient(app)
        client.get("/login")
        for path, reads in ("/clients.md", False), ("/inner/static/clients.md", False), ("/health", True):
            self.events.clear()
            self.assertEqual((client.get(path).status_code, bool(self.events)), (200, reads), path)

    @needs("fastapi", "httpx", "itsdangerous")
    def test_a_mounted_application_can_use_starlettes_own_middleware_and_static_files_read_no_session(self):
        from fastapi import FastAPI
        from fastapi.staticfiles import StaticFiles
        from fastapi.testclient import TestClient
        from starlette.middleware.sessions import SessionMiddleware
        app = FastAPI()
        app.add_middleware(ashlar.starlette.SessionMiddleware, secret_key="shop", store=ashlar.aio.connect(**self.options(False)))
        app.mount("/static", StaticFiles(directory=os.path.join(ROOT, "docs")))
        app.mount("/admin", SessionMiddleware(page, "admin", session_cookie="admin"))
        app.mount("/", page)
        client = TestClient(app)
        self.assertEqual([client.get(path).text for path in ("/login", "/admin/", "/admin/login", "/")], ["ann", "nobody", "ann", "ann"])
        self.events.clear()
        answer = client.get("/static/clients.md")
        self.assertEqual((answer.status_code, answer.headers.get("vary"), self.events), (200, None, []))


@needs("flask")
class Flask(Sessions, unittest.TestCase):
    def app(self, key, down=False, path="/", **options):
        import ashlar.flask
        import flask
        app = flask.Flask("shop")
        app.config.update(SECRET_KEY=key, SESSION_COOKIE_PATH=path, PROPAGATE_EXCEPTIONS=True)
        app.session_interface = ashlar.flask.Sessions(ashlar.connect(**self.options(down)), **options)
        for path in "/", "/login", "/public":
            app.add_url_rule(path, path, lambda path=path: work_on(lambda: flask.session, path))
        return app

    def ask(self, app, path, cookie=""):
        answer = app.test_client(use_cookies=False).get(path, headers={"Cookie": cookie})
        return answer.text, answer.headers.get("Set-Cookie", "").split(";")[0], "Cookie" in answer.vary

    def test_a_page_that_does_not_use_the_session_extends_it_unless_refreshing_is_off(self):
        import flask
        app = self.app("shop")
        app.add_url_rule("/remember", "remember", lambda: setattr(flask.session, "permanent", True) or "")
        for path, refreshes, has_cookie in ("/login", True, False), ("/remember", True, True), ("/remember", False, False):
            app.config["SESSION_REFRESH_EACH_REQUEST"] = refreshes
            cookie = self.ask(app, path)[1]
            with shortened(cookie) as is_extended:
                self.assertEqual((self.ask(app, "/public", cookie), is_extended()), (("public", cookie if has_cookie else "", has_cookie), refreshes))

    def test_during_an_outage_only_the_first_page_tries_to_extend_its_session(self):
        cookie = self.ask(self.app("shop"), "/login")[1]
        self.options = lambda down: {"nodes": "127.0.0.1:%d" % closed_port(), "timeout": 60, "on_call": self.events.append}
        app = self.app("shop")
        for is_first in True, False, False:
            self.events.clear()
            self.assertEqual((self.ask(app, "/public", cookie), bool(self.events)), (("public", "", False), is_first))

    def test_json_dumps_may_be_the_first_use_of_a_session(self):
        import flask
        app = self.app("shop")
        app.add_url_rule("/dump", "dump", lambda: json.dumps(flask.session._get_current_object()))
        self.assertEqual([self.ask(app, "/dump", cookie)[0] for cookie in (self.ask(app, "/login")[1], "session=unknown")], ['{"user": "ann"}', "{}"])

    def test_a_session_moves_from_a_fallback_secret_key_to_the_current_one(self):
        cookie, app = self.ask(self.app("old"), "/login")[1], self.app("new")
        app.config["SECRET_KEY_FALLBACKS"] = ["old"]
        self.assertEqual([self.ask(one, "/", cookie)[0] for one in (app, self.app("new"), self.app("old"))], ["ann", "ann", "nobody"])


@needs("django")
class Django(unittest.TestCase):
    def test_only_the_application_with_the_same_secret_key_accepts_a_session(self):
        configure_django()
        from ashlar.django import SessionStore
        from django.test import override_settings
        with override_settings(ASHLAR_SESSIONS={"nodes": node.endpoint, "timeout": 30}):
            session = SessionStore()
            session["user"] = "ann"
            session.save()
            with override_settings(SECRET_KEY="of the administration"), self.assertLogs("django.security"):
                self.assertIsNone(SessionStore(session.session_key).get("user"))
                SessionStore(session.session_key).flush()
            self.assertEqual(SessionStore(session.session_key)["user"], "ann")


class Examples(unittest.TestCase):
    def run_example(self, name, word):
        """Runs an example from a page, with a longer rate-limit window because the test may be slow on a busy machine."""
        code, = [block.text for block in manual.blocks(manual.page(name)) if block.language == "py" and word in block.text]
        names = {}
        exec(re.sub(r"connect\(", "connect(%r, timeout=30, " % node.endpoint, code).replace("ttl=60", "ttl=3600"), names)
        return names

    def check_limiter(self, client, ask):
        """Sets the client's counter to 99 and asserts that only one more request is admitted. The put leaves the counter without a
        TTL, so the next increment must add one."""
        with ashlar.connect(node.endpoint, timeout=30) as store:
            store.table("limits").put(client, b"99")
        admitted, refused = ask(), ask()
        self.assertEqual((admitted.status_code, refused.status_code), (200, 429))
        self.assertIn(int(refused.headers["Retry-After"]), range(3000, 3601))

    @needs("django")
    def test_the_django_rate_limiter_rejects_requests_over_the_limit(self):
        configure_django()
        names = self.run_example("docs/recipes.md", "django")
        middleware = names["rate_limit"](lambda _: names["HttpResponse"]())
        self.check_limiter("of-django", lambda: middleware(types.SimpleNamespace(META={"REMOTE_ADDR": "of-django"})))

    @needs("fastapi", "httpx")
    def test_the_fastapi_rate_limiter_rejects_requests_over_the_limit(self):
        from fastapi.testclient import TestClient
        app = self.run_example("docs/recipes.md", "fastapi")["app"]
        app.get("/")(lambda: "hello")
        self.check_limiter("testclient", lambda: TestClient(app).get("/"))

    @needs("opentelemetry")
    def test_a_span_has_the_attributes_of_a_database_call(self):
        from opentelemetry import trace
        from opentelemetry.sdk.trace import TracerProvider, export
        from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
        spans, provider = InMemorySpanExporter(), TracerProvider()
        provider.add_span_processor(export.SimpleSpanProcessor(spans))
        trace.set_tracer_provider(provider)
        store = self.run_example("clients/python/README.md", "opentelemetry")["store"]
        store.table("default").put("cup", b"tea")
        self.assertRaises(ashlar.Rejected, store.table("none").get, "cup")
        found = [{name: value for name, value in span.attributes.items() if not name.startswith("ashlar.")} for span in spans.get_finished_spans()]
        self.assertEqual(found, [{"db.system.name": "ashlar", "db.operation.name": "put", "db.collection.name": "default"},
                                 {"db.system.name": "ashlar", "db.operation.name": "get", "db.collection.name": "none", "error.type": "Rejected",
                                  "db.response.status_code": str(ashlar.errors.NOT_FOUND)}])
