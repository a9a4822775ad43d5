"""The asyncio client under event loops other than the standard one, and under a real ASGI server."""

import http.client
import importlib.util
import os
import subprocess
import sys
import unittest

from harness import PATIENCE_S, ROOT, Workspace, clean_environment, closed_port, wait_until

CALLS = """
import ashlar.aio, asyncio
async def main():
    table = ashlar.aio.connect(timeout=30).table("default", values="text")
    await asyncio.gather(*(table.put("cup-%d" % at, "tea") for at in range(20)))
    print((await table.get("cup-7")).value)
"""
# An event loop whose create_connection() accepts only the arguments that uvloop's does.
PLAIN_LOOP = """
class Loop(asyncio.SelectorEventLoop):
    def create_connection(self, factory, host=None, port=None, *, ssl=None, sock=None, server_hostname=None):
        return super().create_connection(factory, host, port, ssl=ssl, sock=sock, server_hostname=server_hostname)
"""
RUN = """
loop = Loop()
loop.run_until_complete(main())
loop.run_until_complete(loop.shutdown_asyncgens())
loop.close()
"""
SERVER = """
import ashlar.starlette, sys, uvicorn
from starlette.applications import Starlette
from starlette.responses import PlainTextResponse
from starlette.routing import Route

async def visit(request):
    request.session["visits"] = request.session.get("visits", 0) + 1
    return PlainTextResponse(str(request.session["visits"]))
app = Starlette(routes=[Route("/", visit)])
app.add_middleware(ashlar.starlette.SessionMiddleware, store=ashlar.aio.connect(timeout=30), table="default")
uvicorn.run(app, host="127.0.0.1", port=int(sys.argv[1]), loop="uvloop", log_level="warning")
"""


def needs(*names):
    return unittest.skipUnless(all(map(importlib.util.find_spec, names)), "this needs %s: tools/frameworks runs it" % ", ".join(names))


class EventLoops(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.environment = clean_environment(PYTHONPATH=os.path.join(ROOT, "clients", "python"), ASHLAR_ENDPOINTS=workspace.daemon().start().endpoint)

    def check(self, loop):
        done = subprocess.run([sys.executable, "-c", CALLS + loop + RUN], capture_output=True, text=True, timeout=PATIENCE_S, check=False, env=self.environment)
        self.assertEqual((done.stdout, done.stderr), ("tea\n", ""))

    def test_a_loop_whose_create_connection_lacks_happy_eyeballs_is_supported(self):
        self.check(PLAIN_LOOP)

    @needs("uvloop")
    def test_uvloop_is_supported(self):
        self.check("from uvloop import Loop")

    @needs("uvloop", "uvicorn", "starlette")
    def test_sessions_of_starlette_work_under_uvicorn(self):
        port, headers = closed_port(), {}
        server = subprocess.Popen([sys.executable, "-c", SERVER, str(port)], env=self.environment)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def visit():
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
            try:
                connection.request("GET", "/", headers=headers)
                answer = connection.getresponse()
                headers["Cookie"] = answer.headers["Set-Cookie"].split(";")[0]
                return answer.read()
            except ConnectionRefusedError:
                return None
            finally:
                connection.close()
        self.assertEqual([wait_until("the server", visit), visit(), visit()], [b"1", b"2", b"3"])
