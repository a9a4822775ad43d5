"""Saves and reads of a session that is stored in parts, with a proxy that interrupts them at chosen calls."""

import copy
import importlib.util
import os
import shutil
import socket
import socketserver
import sys
import threading
import unittest

from cases_cli_retries import read_frame
from harness import Cli, Workspace
from session_apps import MODULES, PYTHON, AsgiApp, ExpressApp, FlaskApp
from session_rules import Visitors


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

    def test_a_key_is_removed_although_the_response_to_the_oversized_write_is_lost(self):
        ann, values = self.merged_beyond_the_limit()
        self.proxy.steps = [(b"put", None)]
        self.request(ann, remove="user")
        self.assertEqual((self.proxy.steps, self.request(ann)), ([], {name: values[name] for name in "abc"}))

    def with_only_its_head(self):
        """Returns a visitor whose session is as a save at the limit of siblings leaves it after its first write, the session's values, and
        a function that performs the remaining writes."""
        ann, values = self.merged_beyond_the_limit(copies=34)
        self.request(ann, add="cart")
        before = self.stored(ann)
        head, *parts = sorted(before.siblings, key=len)
        self.table.put(self.name_of(ann), head, ttl=4500)

        def add_parts():
            for part in parts:
                entry = copy.copy(before)
                entry.value = part
                self.table.save(entry)
        return ann, {**values, "cart": "x"}, add_parts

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
        self.request(ann, add="cart")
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
