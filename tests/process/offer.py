"""Serves a directory of packages over HTTP, and extracts the manual's commands for installing from it."""

import functools
import http.server
import re
import threading

from harness import manual_section

ADDRESS = "https://packages.example.com"


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        """Keeps the access log out of the test output."""


class Offer:
    """Serves `folder` until the case ends."""

    def __init__(self, case, folder):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=folder))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        case.addCleanup(server.server_close)
        case.addCleanup(server.shutdown)
        self.address = "http://127.0.0.1:%d" % server.server_port
        section = manual_section("../packaging/README", "Host a package repository")
        self.blocks = [re.sub("^ {7}", "", block, flags=re.M) for block in re.findall(r"(?:^ {7}.*\n)+", section, re.M)]

    def lines(self, word):
        """Returns the manual's block of client commands that contains `word`, adapted to run as root without prompts."""
        block, = [one for one in self.blocks if word in one]
        return block.replace("sudo ", "").replace(ADDRESS, self.address).replace(" install ", " install -y ")
