"""Sessions of Django, Flask and Express in a table: a node is killed, requests come at once, and somebody logs out during another request."""

import functools
import http.client
import importlib.util
import json
import logging
import os
import re
import shutil
import subprocess
import sys
import threading
import unittest
import urllib.parse

from client import admin
from cluster import QUICK, Cluster
from harness import PATIENCE_S, ROOT, Workspace, clean_environment, closed_port, wait_until

PYTHON = os.path.join(ROOT, "clients", "python")
NODE = os.path.join(ROOT, "clients", "node")
MODULES = os.path.join(ROOT, "build-languages", "node_modules")

# `hold` holds a request that has loaded its session, until somebody asks for /go.
IN_NODE = """
import express from 'express'
import session from 'express-session'
import { connect } from 'ashlar'
import { sessionStore } from 'ashlar/express-session'

const app = express()
const held = new Map()
app.get('/held/:name', (req, res) => res.json(held.has(req.params.name)))
app.get('/go/:name', (req, res) => { held.get(req.params.name)(); res.json(null) })
app.use(session({ store: sessionStore(session, { store: connect(undefined, { timeout: 30_000 }) }), secret: 'of this test',
                  cookie: { maxAge: 3_600_000 }, resave: RESAVE, saveUninitialized: false }))
app.get('/', async (req, res) => {
  const { add, remove, end, hold, login } = req.query
  if (hold) await new Promise(resolve => held.set(hold, resolve))
  if (login) await new Promise(resolve => req.session.regenerate(resolve))
  if (add) req.session[add] = 'x'
  if (remove) delete req.session[remove]
  if (end) return req.session.destroy(() => res.json({}))
  const { cookie, ...rest } = req.session
  res.json(rest)
})
const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port))
"""


def setUpModule():
    global cluster
    workspace = Workspace()
    unittest.addModuleCleanup(workspace.close)
    cluster = Cluster(workspace, **QUICK).start()
    with cluster.operator(0) as operator:
        operator.create_table(admin.CreateTableRequest(name="sessions"))
    cluster.wait_table("sessions")


class Framework:
    """What holds for each. `request` gives what the program answers: its session as a dict, after it has set the key `add`."""

    def visitor(self, **first):
        out = self.client()
        self.request(out, **first)
        return out

    def test_requests_at_once_lose_no_change(self):
        ann = self.visitor(add="name")
        for round_ in range(10):
            together = threading.Barrier(3)
            threads = [threading.Thread(target=self.request, args=(self.client(ann),), kwargs={"add": "%d-%d" % (round_, at), "wait": together.wait})
                       for at in range(3)]
            for one in threads:
                one.start()
            for one in threads:
                one.join()
        self.assertEqual(len(self.request(ann)), 31)

    def test_a_request_that_began_before_a_logout_does_not_undo_it(self):
        ann, others = self.visitor(add="name"), []
        other, third = self.client(ann), self.client(ann)

        def log_out():
            others.append(self.request(ann, end=True))
        self.request(other, add="cart", wait=log_out)
        self.assertEqual(others, [{}])
        self.assertEqual(self.request(other), {})
        self.assertEqual(self.request(third), {})

    def test_a_login_ends_the_name_from_before(self):
        ann = self.visitor(add="name")
        other = self.client(ann)
        self.request(ann, login=True, add="user")
        self.assertNotEqual(self.name_of(ann), self.name_of(other))
        self.assertIn("user", self.request(ann))
        self.assertEqual(self.request(other), {})

    def test_what_is_removed_stays_removed(self):
        ann = self.visitor(add="name")
        self.request(ann, add="street")
        self.request(self.client(ann), add="cart", wait=lambda: self.request(ann, remove="street"))
        self.assertEqual(sorted(self.request(ann)), ["cart", "name"])

    def test_written_at_the_same_moment(self):
        """As after two reads: what is saved of the first one stands beside what came between."""
        ann = self.visitor(add="name")
        before = self.stored(ann)
        self.request(ann, add="cart")
        self.table.save(before)
        self.assertEqual(len(self.request(ann)), 2)
        before, other = self.stored(ann), self.client(ann)
        self.request(ann, end=True)
        self.table.save(before)
        self.assertEqual(self.request(self.client(other)), {})
        self.assertEqual(len(self.table.get(self.name_of(other)).siblings), 1, "the mark is settled, and lives as long as what stood beside it")

    def test_only_a_change_or_a_quarter_of_its_life_is_written(self):
        ann = self.visitor(add="name")
        written = self.stored(ann)
        self.assertAlmostEqual((written.expires - written.written).total_seconds(), 1.25 * 3600, delta=5)
        self.request(ann)
        self.assertEqual(self.stored(ann).written, written.written)
        self.request(ann, add="cart")
        self.assertGreater(self.stored(ann).written, written.written)

    def near_its_end(self):
        ann = self.visitor(add="name")
        self.table.save(self.stored(ann), ttl=600)
        return ann

    def test_a_request_lengthens_its_life_without_another_version(self):
        ann = self.near_its_end()
        before = self.stored(ann)
        self.assertEqual(self.request(ann), {"name": "x"})
        after = self.stored(ann)
        self.assertEqual(after.written, before.written)
        self.assertGreater((after.expires - before.written).total_seconds(), 1.25 * 3600 - 1)

    def test_a_slow_request_that_lengthens_its_life_does_not_undo_a_logout(self):
        ann = self.near_its_end()
        other, third = self.client(ann), self.client(ann)
        self.request(other, wait=lambda: self.request(ann, end=True))
        self.assertEqual(self.request(third), {})

    def test_a_node_is_killed(self):
        visitors = [self.visitor(add="name") for _ in range(20)]
        cluster.kill(1)
        try:
            for one in visitors:
                self.assertEqual(self.request(one, add="cart"), {"name": "x", "cart": "x"})
            self.assertEqual([len(self.request(one)) for one in visitors], [2] * 20)
        finally:
            cluster.restart(1)
            cluster.wait_settled()

    @functools.cached_property
    def table(self):
        sys.path.append(PYTHON)
        import ashlar
        return ashlar.connect(cluster.daemons[0].endpoint, timeout=30).table("sessions", merge="latest")

    def stored(self, client):
        return self.table.get(self.name_of(client))

    def test_the_example_of_the_readme(self):
        with open(os.path.join(PYTHON, "README.md"), encoding="utf-8") as text:
            example, = re.findall(r"```py\n((?:(?!```).)*%s\b.*?)```" % self.word, text.read(), re.DOTALL)
        patient = example.replace("connect()", "connect(timeout=30)").replace('{"table"', '{"timeout": 30, "table"')
        done = subprocess.run([sys.executable, "-c", patient], capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                              env=clean_environment(PYTHONPATH=PYTHON, ASHLAR_ENDPOINTS=cluster.daemons[0].endpoint))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.splitlines(), re.findall(r"print\(.*\)  # (.*)$", example, re.MULTILINE))


def work_on(session, log_in, add="", remove="", end=None, login=False, wait=lambda: None):
    """What the program of each framework does in a request."""
    len(list(session.keys()))  # loads it
    wait()
    if login:
        log_in()
    if add:
        session[add] = "x"
    if remove:
        del session[remove]


@unittest.skipIf(importlib.util.find_spec("flask") is None, "there is no Flask here: apt install python3-flask")
class Flask(Framework, unittest.TestCase):
    word = "ashlar.flask"

    @classmethod
    def setUpClass(cls):
        sys.path.append(PYTHON)
        import ashlar.flask
        import flask
        cls.app = flask.Flask("shop")
        cls.app.config["PERMANENT_SESSION_LIFETIME"] = 3600
        cls.app.session_interface = ashlar.flask.Sessions(ashlar.connect(cluster.daemons[0].endpoint, timeout=30))

        @cls.app.route("/")
        def page():
            work = flask.request.environ["work"]
            work_on(flask.session, flask.session.renew, **work)
            if work.get("end"):
                flask.session.clear()
            return dict(flask.session)

    def client(self, other=None):
        out = self.app.test_client()
        if other:
            out.set_cookie("localhost", "session", self.name_of(other))
        return out

    def name_of(self, client):
        return next(one.value for one in client.cookie_jar)

    def request(self, client, **work):
        return client.get("/", environ_overrides={"work": work}).json


@unittest.skipIf(importlib.util.find_spec("django") is None, "there is no Django here: apt install python3-django")
class Django(Framework, unittest.TestCase):
    word = "ashlar.django"

    @classmethod
    def setUpClass(cls):
        sys.path.append(PYTHON)
        import django
        from django.conf import settings
        from django.http import JsonResponse
        from django.urls import path

        def page(request):
            work = request.META["work"]
            work_on(request.session, request.session.cycle_key, **work)
            if work.get("end"):
                request.session.flush()
            return JsonResponse(dict(request.session.items()))

        settings.configure(SECRET_KEY="of this test", ROOT_URLCONF=type("urls", (), {"urlpatterns": [path("", page)]}), ALLOWED_HOSTS=["*"],
                           MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"], SESSION_ENGINE="ashlar.django",
                           SESSION_SAVE_EVERY_REQUEST=True, SESSION_COOKIE_AGE=3600,
                           ASHLAR_SESSIONS={"nodes": cluster.daemons[0].endpoint, "timeout": 30}, LOGGING_CONFIG=None)
        django.setup()
        logging.getLogger("django").setLevel(logging.CRITICAL)  # it tells of each request whose session has ended

    def client(self, other=None):
        from django.test import Client
        out = Client(raise_request_exception=False)
        if other:
            out.cookies["sessionid"] = self.name_of(other)
        return out

    def name_of(self, client):
        return client.cookies["sessionid"].value

    def request(self, client, **work):
        answer = client.get("/", work=work)
        return answer.json() if answer.status_code == 200 else answer.status_code

    def test_as_other_engines(self):
        import datetime
        from ashlar.django import SessionStore
        from django.contrib.sessions.backends.base import UpdateError
        session = SessionStore()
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
        self.assertRaises(TypeError, over.save)  # as JSON has it

    def test_a_date_of_expiry_stays(self):
        import datetime
        from ashlar.django import SessionStore
        from django.utils import timezone
        for given, seconds in ((60, 75), (timezone.now() + datetime.timedelta(minutes=10), 600)):
            session = SessionStore()
            session["name"] = "ann"
            if isinstance(given, int):
                session.set_expiry(given)
            else:  # as newer versions of Django store it
                session["_session_expiry"], session.get_expiry_age = given.isoformat(), lambda: 600
            session.save()
            entry = session._sessions.table.get(session.session_key)
            self.assertAlmostEqual((entry.expires - entry.written).total_seconds(), seconds, delta=5)
            self.assertEqual(SessionStore(session.session_key)["name"], "ann")
            session.clear()  # without a look at what is there
            session.save()
            self.assertEqual(SessionStore(session.session_key).get("name"), None)


@unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, "express-session")),
                     "there is no Express here: tools/setup --packages-only languages npm installs it")
class Express(Framework, unittest.TestCase):
    resave = "false"

    @classmethod
    def setUpClass(cls):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.folder = workspace.path
        os.mkdir(workspace.file("node_modules"))
        os.symlink(NODE, workspace.file("node_modules/ashlar"))
        for name in ("express", "express-session"):
            os.symlink(os.path.join(MODULES, name), workspace.file("node_modules/" + name))
        program = cls.started(IN_NODE.replace("RESAVE", cls.resave))
        cls.addClassCleanup(cls.ended, program)
        cls.port, cls.names = int(program.stdout.readline()), iter(range(10**6))

    @classmethod
    def started(cls, text, **environment):
        return subprocess.Popen(["node", "--input-type=module", "-e", text], cwd=cls.folder, stdout=subprocess.PIPE,
                                env=clean_environment(ASHLAR_ENDPOINTS=cluster.daemons[0].endpoint, **environment))

    @staticmethod
    def ended(program):
        program.kill()
        program.wait()
        program.stdout.close()

    def client(self, other=None):
        return dict(other or {})

    def name_of(self, client):
        return urllib.parse.unquote(client["cookie"]).split("s:")[1].split(".")[0]

    def ask(self, client, path, port=None):
        connection = http.client.HTTPConnection("127.0.0.1", port or self.port, timeout=PATIENCE_S)
        connection.request("GET", path, headers=client)
        answer = connection.getresponse()
        if answer.headers["Set-Cookie"]:
            client["cookie"] = answer.headers["Set-Cookie"].split(";")[0]
        text = answer.read().decode()
        connection.close()
        return text

    def request(self, client, wait=None, **work):
        if not wait:
            return json.loads(self.ask(client, "/?" + urllib.parse.urlencode(work)))
        name, answers = str(next(self.names)), []
        thread = threading.Thread(target=lambda: answers.append(self.request(client, hold=name, **work)))
        thread.start()
        wait_until("the request", lambda: self.ask({}, "/held/" + name) == "true")
        wait()
        self.ask({}, "/go/" + name)
        thread.join()
        return answers[0]

    def test_the_example_of_the_readme(self):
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
    """By default express-session saves at each request, also what has not changed."""

    resave = "true"
    test_a_node_is_killed = test_the_example_of_the_readme = None
