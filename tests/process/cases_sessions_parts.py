"""Sessions beyond limits.entry_bytes, including those that 0.15.0 has divided into parts, with a proxy that interrupts chosen calls."""

import copy
import importlib.util
import json
import os
import shutil
import socket
import socketserver
import subprocess
import sys
import threading
import unittest

from cases_cli_retries import read_frame
from client import PutRequest, RequestOptions, Store, StoreError
from harness import PATIENCE_S, ROOT, Cli, Workspace
from session_apps import MODULES, NODE, PYTHON, AsgiApp, ExpressApp, FlaskApp
from session_rules import Visitors

RELEASE = "0906df07"  # The last release that divides sessions.
# Sends one request to an application that uses the released library.
RELEASED_REQUEST = """
import json, sys, unittest
import session_apps
clients, kind, endpoint, browser, work = json.loads(sys.argv[1])
session_apps.PYTHON, session_apps.NODE = clients + "/python", clients + "/node"
app = type("App", (getattr(session_apps, kind), unittest.TestCase), {})
app.start(endpoint)
try:
    print(json.dumps(app().request(browser, **work)))
finally:
    app.doClassCleanups()
"""


class Proxy(socketserver.ThreadingTCPServer):
    """Passes calls on to the node at `port`. `steps` lists the calls to interrupt, each with a function that runs before the response is
    returned. If that function is None, the connection is closed instead."""

    daemon_threads = True

    def __init__(self):
        self.port, self.steps = 0, []
        proxy = self

        class Connection(socketserver.StreamRequestHandler):
            def handle(self):
                with socket.create_connection(("127.0.0.1", proxy.port)) as node, node.makefile("rb") as answers:
                    while call := read_frame(self.rfile):
                        node.sendall(call)
                        answer = read_frame(answers)
                        if proxy.steps and call[12:].startswith(proxy.steps[0][0]):
                            _, step = proxy.steps.pop(0)
                            if not step:
                                return
                            step()
                        self.wfile.write(answer)

        super().__init__(("127.0.0.1", 0), Connection)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Parts(Visitors):
    @classmethod
    def setUpClass(cls):
        workspace, cls.proxy = Workspace(), Proxy()
        for cleanup in workspace.close, cls.proxy.server_close, cls.proxy.shutdown:
            cls.addClassCleanup(cleanup)
        endpoint = "127.0.0.1:%d" % cls.proxy.server_address[1]
        node = workspace.daemon(listen__advertise=endpoint).start()
        cls.proxy.port = node.client_port
        done = Cli(node)("table", "create", "sessions")
        assert done.returncode == 0, done.stderr
        sys.path.append(PYTHON)
        import ashlar
        direct = ashlar.connect(node.endpoint, timeout=30, addresses={endpoint: node.endpoint})
        cls.addClassCleanup(direct.close)
        cls.table = direct.table("sessions", merge=max)
        cls.start(endpoint)
        cls.node, cls.clients = node, workspace.file("clients")
        archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "clients/python", "clients/node"], capture_output=True, check=False)
        if not archive.returncode:
            subprocess.run(["tar", "-x", "-C", workspace.path], input=archive.stdout, check=True)

    def released_request(self, browser, **work):
        if not os.path.isdir(self.clients):
            self.skipTest("this clone has no commit %s: git fetch --unshallow brings it" % RELEASE)
        arguments = json.dumps([self.clients, type(self).__bases__[1].__name__, self.node.endpoint, browser, work])
        return json.loads(subprocess.run([sys.executable, "-B", "-c", RELEASED_REQUEST, arguments], cwd=os.path.dirname(os.path.abspath(__file__)),
                                         stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True).stdout)

    def divided(self, copies=1):
        """Returns a visitor whose session the released library has stored in parts, and the session's values."""
        ann, values = self.merged_beyond_the_limit(copies)
        self.released_request(ann, add="cart")
        self.assertGreater(len(self.stored(ann).siblings), 2)
        return ann, {**values, "cart": "x"}

    def test_a_divided_session_is_read_and_becomes_one_value_when_it_is_changed(self):
        for work in {}, {"login": "copy"}:
            ann, values = self.divided()
            self.assertEqual(self.request(ann), values)
            self.request(ann, add="name", remove="user", **work)
            del values["user"]
            self.assertEqual((self.request(ann), len(self.stored(ann).siblings)), ({**values, "name": "x"}, 1))

    def test_a_divided_session_can_be_ended(self):
        ann, _ = self.divided()
        self.request(self.client(ann), end=True)
        self.assertEqual((self.request(self.client(ann)), self.released_request(ann)), ({}, {}))

    def test_the_released_library_reads_and_ends_a_large_session_that_is_one_value(self):
        ann, values = self.merged_beyond_the_limit()
        self.request(ann, add="cart")
        self.assertEqual(self.released_request(ann), {**values, "cart": "x"})
        self.released_request(ann, end=True)
        self.assertEqual(self.request(ann), {})

    def test_a_save_of_a_large_session_is_one_write(self):
        ann, _ = self.merged_beyond_the_limit()
        self.proxy.steps = [(b"put", lambda: None)] * 2
        self.request(ann, add="cart")
        left, self.proxy.steps = self.proxy.steps, []
        self.assertEqual(len(left), 1)

    def test_a_save_starts_again_if_concurrent_saves_have_left_no_room_for_it(self):
        ann, values = self.merged_beyond_the_limit()

        def fill_the_key():
            """Adds siblings that are no sessions, until the key has no room for another of 1,000 bytes."""
            with Store(self.node.client_port) as store:
                for size in 1_000_000, 100_000, 10_000, 1000:
                    request = PutRequest(table="sessions", key=self.name_of(ann).encode(), value=bytes(size), options=RequestOptions(merged_value=True))
                    with self.assertRaises(StoreError) as refused:
                        for _ in range(20):
                            store.put(request)
                    self.assertEqual(refused.exception.reason, "siblings_too_large")
        self.request(ann, add="cart", value=values["a"][::-1], wait=lambda: self.proxy.steps.append((b"get", fill_the_key)))
        self.assertEqual((self.request(ann), len(self.stored(ann).siblings)), ({**values, "cart": values["a"][::-1]}, 1))

    def test_a_key_is_removed_although_the_response_to_the_oversized_write_is_lost(self):
        ann, values = self.merged_beyond_the_limit()
        self.proxy.steps = [(b"put", None)]
        self.request(ann, remove="user")
        self.assertEqual((self.proxy.steps, self.request(ann)), ([], {name: values[name] for name in "abc"}))

    def with_only_its_head(self):
        """Returns a visitor whose session is as a released save at the limit of siblings leaves it after its first write, the session's values, and
        a function that performs the remaining writes."""
        ann, values = self.divided(copies=34)
        before = self.stored(ann)
        head, *parts = sorted(before.siblings, key=len)
        self.table.put(self.name_of(ann), head, ttl=4500)

        def add_parts():
            for part in parts:
                entry = copy.copy(before)
                entry.value = part
                self.table.save(entry)
        return ann, values, add_parts

    def test_a_reader_waits_for_the_parts_that_follow_a_head(self):
        ann, values, add_parts = self.with_only_its_head()
        self.proxy.steps = [(b"get", add_parts)]
        self.assertEqual(self.request(ann), values)

    def test_a_session_whose_parts_never_arrive_ends(self):
        ann, _, add_parts = self.with_only_its_head()
        self.assertEqual(self.request(self.client(ann)), {})
        add_parts()
        self.assertEqual(self.request(ann), {})

    def test_a_head_whose_parts_a_concurrent_save_has_replaced_does_not_end_the_session(self):
        ann, values = self.merged_beyond_the_limit()
        before = self.stored(ann)
        self.released_request(ann, add="cart")
        before.value = min(self.stored(ann).siblings, key=len)
        self.request(ann, remove="a")
        self.table.save(before)
        self.assertEqual(self.request(ann), {"user": "x", "b": values["b"], "c": values["c"], "cart": "x"})


@unittest.skipIf(importlib.util.find_spec("flask") is None, "there is no Flask here: apt install python3-flask")
class FlaskParts(Parts, FlaskApp, unittest.TestCase):
    pass


class AsgiParts(Parts, AsgiApp, unittest.TestCase):
    pass


@unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, "express-session")),
                     "there is no Express here: tools/setup --packages-only languages npm installs it")
class ExpressParts(Parts, ExpressApp, unittest.TestCase):
    pass


class InMemory(unittest.TestCase):
    """Concurrent requests take a session beyond the limit, and a further one changes it."""

    def test_python(self):
        sys.path.append(PYTHON)
        import ashlar
        from ashlar._session_records import joined, with_compression
        from ashlar._sessions import Life, Sessions
        table = ashlar.connect("memory://large").table("default", with_compression((lambda record: json.dumps(record).encode(), json.loads)), joined)
        sessions, lifetime = Sessions(table._calls, str), lambda _: Life(3600, False)
        table._run(sessions.save("ann", None, {}, lifetime, new=True))
        for name, entry in {name: table.get("ann") for name in "abc"}.items():
            table._run(sessions.save("ann", {}, {name: os.urandom(6000).hex()}, lifetime, entry=entry))
        table._run(sessions.save("ann", {}, {"d": "x"}, lifetime))
        self.assertEqual([sorted(one["keys"]) for one in table.get("ann").siblings], [list("abcd")])

    @unittest.skipUnless(shutil.which("node"), "needs Node.js")
    def test_node(self):
        program = """
const { promisify } = require('util')
const store = require('./index.js').connect('memory://large')
const sessions = require('./express-session.js').sessionStore({ Store: class {} }, { store, table: 'default' })
const [get, set] = [sessions.get, sessions.set].map(promisify)
const add = async (name, value) => set('ann', Object.assign(await get('ann'), { [name]: value }))
set('ann', { cookie: {} }).then(async () => {
  await Promise.all([...'abc'].map(name => add(name, require('crypto').randomBytes(6000).toString('hex'))))
  await add('d', 'x')
  console.log(Object.keys(await get('ann')).sort().join(), (await store.table('default', { merge: 'latest' }).get('ann')).siblings.length)
})
"""
        self.assertEqual(subprocess.check_output(["node", "-e", program], cwd=NODE, text=True, timeout=PATIENCE_S), "a,b,c,cookie,d 1\n")
