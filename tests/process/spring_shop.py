"""Runs the example application of the Spring Boot starter, and visits it like a browser."""

import contextlib
import datetime
import http.client
import itertools
import re
import subprocess
import urllib.parse

from harness import PATIENCE_S, clean_environment, wait_until
from spring_build import JAVA

PASSWORD = "tea-for-two"
STARTED = re.compile(r"Tomcat started on port (\d+).*Started ShopApplication", re.DOTALL)


class Shop:
    """One instance of the application. The workspace kills it and keeps its log, as it does for a node."""

    numbers = itertools.count(1)

    def __init__(self, workspace, jar, nodes, *properties, timeout="60s"):
        self.name = "shop%d" % next(Shop.numbers)
        self.log_file = workspace.file(self.name + ".log")
        self.port = None
        settings = ["server.port=0", "ashlar.nodes=" + nodes, "ashlar.timeout=" + timeout, "spring.security.user.password=" + PASSWORD,
                    "shop.report.interval=100ms", "server.tomcat.basedir=" + workspace.file(self.name), *properties]
        with open(self.log_file, "wb") as log:
            self.process = subprocess.Popen([*JAVA, "-Djava.io.tmpdir=" + workspace.path, "-jar", jar, *("--" + one for one in settings)],
                                            cwd=workspace.path, env=clean_environment(), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        workspace.daemons.insert(0, self)

    def wait_ready(self):
        def started():
            if self.process.poll() is not None:
                raise AssertionError("the application exited with %d:\n%s" % (self.process.returncode, self.log()[-6000:]))
            return STARTED.search(self.log())

        self.port = int(wait_until("the application to start", started, 3 * PATIENCE_S)[1])
        return self

    def log(self):
        with open(self.log_file, encoding="utf-8", errors="replace") as log:
            return log.read()

    def reports(self):
        """Returns the start and the end of each run of the scheduled job."""
        return [tuple(map(datetime.datetime.fromisoformat, times)) for times in re.findall(r"report ran from (\S+) to (\S+)\n", self.log())]

    def kill(self):
        self.process.kill()
        self.process.wait()


class Visitor:
    """A browser with one session cookie. With `keeps_cookie` it ignores new cookies, like someone who has copied an old one."""

    def __init__(self, cookie="", token="", keeps_cookie=False):
        self.cookie, self.token, self.keeps_cookie = cookie, token, keeps_cookie
        self.last_set_cookie = None

    def copy(self):
        return Visitor(self.cookie, self.token, keeps_cookie=True)

    def request(self, shop, path, form=None):
        """Sends a GET, or a POST if there is a form. Returns the status and either the body or the path of a redirect."""
        headers = {"Cookie": self.cookie, "Accept": "text/html,*/*;q=0.8", "Content-Type": "application/x-www-form-urlencoded"}
        body = None if form is None else urllib.parse.urlencode({**form, "_csrf": self.token})
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", shop.port, timeout=PATIENCE_S)) as connection:
            connection.request("GET" if form is None else "POST", path, body, headers)
            response = connection.getresponse()
            text = response.read().decode()
        if response.getheader("Set-Cookie") and not self.keeps_cookie:
            self.last_set_cookie = response.getheader("Set-Cookie")
            self.cookie = self.last_set_cookie.split(";")[0]
        return response.status, re.sub(r"^http://[^/]+", "", response.getheader("Location", "")) or text

    def read_token(self, shop, path):
        self.token = re.search(r'name="_csrf"[^>]*value="([^"]+)"', self.request(shop, path)[1])[1]

    def log_in(self, shop):
        self.read_token(shop, "/login")
        answer = self.request(shop, "/login", {"username": "ann", "password": PASSWORD})
        if answer != (302, "/"):
            raise AssertionError("the login failed: %r" % (answer,))
        self.read_token(shop, "/logout")  # A login replaces the CSRF token.
        return self
