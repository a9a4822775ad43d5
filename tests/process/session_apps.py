"""The same small application in Django, Flask, Starlette and Express, and a browser for each, for cases_sessions.py.

A browser is a dict with its cookie. `request` returns the session as the application sees it after these steps:

    wait      is called once the session is loaded     add, value   sets a key
    login     gives the session a new ID               remove       removes a key
    life      sets its lifetime in seconds             end          logs out

Express keeps the session's keys at a login only with login="copy".
"""

import asyncio
import http.client
import json
import logging
import os
import subprocess
import sys
import threading
import urllib.parse

from harness import PATIENCE_S, ROOT, Workspace, clean_environment, wait_until

PYTHON = os.path.join(ROOT, "clients", "python")
NODE = os.path.join(ROOT, "clients", "node")
MODULES = os.environ.get("ASHLAR_NODE_MODULES", os.path.join(ROOT, "build-languages", "node_modules"))

# The Express application. The query parameter `hold` suspends a request after it has loaded its session, until /go is requested.
IN_NODE = """
import express from 'express'
import session from 'express-session'
import { connect } from 'ashlar'
import { sessionStore } from 'ashlar/express-session'

const app = express()
const held = new Map()
const store = sessionStore(session, { store: connect(undefined, { timeout: 30_000 }) })
app.get('/held/:name', (req, res) => res.json(held.has(req.params.name)))
app.get('/go/:name', (req, res) => { held.get(req.params.name)(); res.json(null) })
app.get('/store/:call', (req, res, next) => store[req.params.call]((why, found) => why ? next(why) : res.json(found ?? null)))
app.use(session({ store, secret: 'of this test', cookie: { maxAge: 3_600_000 }, resave: RESAVE, saveUninitialized: false }))
app.get('/', async (req, res) => {
  const { add, value, remove, end, hold, login, life, expires } = req.query
  if (hold) await new Promise(resolve => held.set(hold, resolve))
  const old = req.session
  if (login) await new Promise(resolve => req.session.regenerate(resolve))
  if (login === 'copy') Object.assign(req.session, old)
  if (life) req.session.cookie.maxAge = life * 1000
  if (expires) req.session.cookie.expires = JSON.parse(expires) && new Date(Number(expires))
  if (add) req.session[add] = value ?? 'x'
  if (remove) delete req.session[remove]
  if (end) return req.session.destroy(why => res.json(why ? { failed: why.message } : {}))
  const { cookie, ...rest } = req.session
  res.json(rest)
})
const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port))
"""


def work_on(session, log_in, log_out, set_life=None, add="", value="x", remove="", end=False, login=False, life=None, wait=lambda: None, then=None):
    """The request handler that all Python applications share. `then` names a key that is set last, after any logout."""
    len(list(session.keys()))  # Listing the keys makes the framework load the session.
    wait()
    if login:
        log_in()
    if life:
        set_life(life)
    if add:
        session[add] = value
    if remove:
        del session[remove]
    if end:
        log_out()
    if then:
        session[then] = "x"
    return dict(session.items())


class App:
    def client(self, other=None):
        return dict(other or {})

    def name_of(self, client):
        return client["cookie"].partition("=")[2]

    @staticmethod
    def receive(client, header):
        """Stores a response's cookie in the browser `client`, and the whole Set-Cookie header as client["set"]."""
        client["set"] = header or ""
        if header:
            client["cookie"] = header.split(";")[0].strip()


class FlaskApp(App):
    @classmethod
    def start(cls, endpoint):
        sys.path.append(PYTHON)
        import ashlar.flask
        import flask
        cls.app = flask.Flask("shop")
        cls.app.config.update(PERMANENT_SESSION_LIFETIME=3600, PROPAGATE_EXCEPTIONS=True)
        cls.app.session_interface = ashlar.flask.Sessions(ashlar.connect(endpoint, timeout=30))

        @cls.app.route("/")
        def page():
            session = flask.session
            return work_on(session, session.renew, session.clear, lambda _: setattr(session, "permanent", True), **flask.request.environ["work"])

    def request(self, client, **work):
        answer = self.app.test_client(use_cookies=False).get("/", headers={"Cookie": client.get("cookie", "")}, environ_overrides={"work": work})
        self.receive(client, answer.headers.get("Set-Cookie"))
        return answer.json


class DjangoApp(App):
    @classmethod
    def start(cls, endpoint):
        sys.path.append(PYTHON)
        import django
        from django.conf import settings
        from django.http import JsonResponse
        from django.urls import path

        def page(request):
            session = request.session
            return JsonResponse(work_on(session, session.cycle_key, session.flush, session.set_expiry, **request.META["work"]))

        settings.configure(SECRET_KEY="of this test", ROOT_URLCONF=type("urls", (), {"urlpatterns": [path("", page)]}), ALLOWED_HOSTS=["*"],
                           MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"], SESSION_ENGINE="ashlar.django",
                           SESSION_SAVE_EVERY_REQUEST=True, SESSION_COOKIE_AGE=3600,
                           ASHLAR_SESSIONS={"nodes": endpoint, "timeout": 30}, LOGGING_CONFIG=None)
        django.setup()
        logging.getLogger("django").setLevel(logging.CRITICAL)  # Django would log every request whose session has ended.

    def request(self, client, **work):
        from django.test import Client
        answer = Client(raise_request_exception=False).get("/", work=work, HTTP_COOKIE=client.get("cookie", ""))
        self.receive(client, answer.cookies.output(header=""))
        return answer.json() if answer.status_code == 200 else answer.status_code


class AsgiApp(App):
    """The middleware around a bare ASGI application, which needs no package."""

    @classmethod
    def start(cls, endpoint):
        sys.path.append(PYTHON)
        import ashlar.aio
        cls.store = ashlar.aio.connect(endpoint, timeout=30)
        cls.app = cls.made(max_age=3600, rolling=True)

    @classmethod
    def made(cls, **options):
        import ashlar.starlette

        async def page(scope, _, send):
            session = scope["session"]
            found = await asyncio.to_thread(work_on, session, session.renew, session.clear, **scope["work"])
            await send({"type": "http.response.start", "status": 200})
            await send({"type": "http.response.body", "body": json.dumps(found).encode()})
        return ashlar.starlette.SessionMiddleware(page, store=cls.store, **options)

    def request(self, client, **work):
        sent = []

        async def send(message):
            sent.append(message)
        asyncio.run(self.app({"type": "http", "headers": [(b"cookie", b"other=1; " + client.get("cookie", "").encode())], "work": work}, None, send))
        self.receive(client, dict(sent[0]["headers"]).get(b"set-cookie", b"").decode())
        return json.loads(sent[1]["body"])


class ExpressApp(App):
    resave = "false"

    @classmethod
    def start(cls, endpoint):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.folder, cls.endpoint = workspace.path, endpoint
        os.mkdir(workspace.file("node_modules"))
        os.symlink(NODE, workspace.file("node_modules/ashlar"))
        for name in ("express", "express-session"):
            os.symlink(os.path.join(MODULES, name), workspace.file("node_modules/" + name))
        program = cls.started(IN_NODE.replace("RESAVE", cls.resave))
        cls.addClassCleanup(cls.ended, program)
        cls.port, cls.names = int(program.stdout.readline()), iter(range(10**6))

    @classmethod
    def started(cls, text, **environment):
        return subprocess.Popen(["node", "--max-http-header-size=100000", "--input-type=module", "-e", text], cwd=cls.folder, stdout=subprocess.PIPE,
                                env=clean_environment(ASHLAR_ENDPOINTS=cls.endpoint, **environment))

    @staticmethod
    def ended(program):
        program.kill()
        program.wait()
        program.stdout.close()

    def name_of(self, client):
        return urllib.parse.unquote(client["cookie"]).split("s:")[1].split(".")[0]

    def ask(self, client, path, port=None):
        connection = http.client.HTTPConnection("127.0.0.1", port or self.port, timeout=PATIENCE_S)
        connection.request("GET", path, headers={"Cookie": client.get("cookie", "")})
        answer = connection.getresponse()
        self.receive(client, answer.headers["Set-Cookie"])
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
