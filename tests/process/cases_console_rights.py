"""The console of a cluster with access control: the Permissions page in a browser, and what a login ticket allows."""

import contextlib
import http.client
import json
import os
import select
import socket
import socketserver
import ssl
import threading
import time
import unittest

from browser import Browser, is_installed
from cases_console import SHOTS
from cases_rights import WithUsers
from certificates import SLOW_HANDSHAKES
from harness import PATIENCE_S

LONG = "spiffe-like-name-of-a-service-" + "x" * 30


class Tunnel(socketserver.ThreadingTCPServer):
    """A proxy that presents a client certificate on behalf of the browser, which would otherwise need a certificate store."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, port, tls):
        class Relay(socketserver.BaseRequestHandler):
            unanswered = b""  # The request bytes to resend after a failure, or None once the node has responded or the browser has disconnected.

            def handle(self):
                """Relays one browser connection. The node allows only five seconds for a handshake and a request, so on a busy
                machine the request may have to be sent again. Otherwise the page could lose a script and stay empty."""
                end = time.monotonic() + PATIENCE_S
                while self.unanswered is not None and time.monotonic() < end:
                    try:
                        plain = socket.create_connection(("127.0.0.1", port))
                    except OSError:
                        return
                    with contextlib.suppress(OSError), tls.wrap_socket(plain, server_hostname="127.0.0.1") as node:
                        node.sendall(self.unanswered)
                        self.relay(node)
                    time.sleep(0.05)

            def relay(self, node):
                node.settimeout(0.05)  # The socket may be readable with only a TLS control message, so reads must not block.
                while True:
                    for end in [node] if node.pending() else select.select([node, self.request], [], [])[0]:
                        try:
                            piece = end.recv(65536)
                        except (TimeoutError, ssl.SSLWantReadError):
                            continue
                        except OSError:
                            piece = b""
                        if self.unanswered is not None:
                            is_over = piece if end is node else not piece
                            self.unanswered = None if is_over else self.unanswered + piece
                        if not piece:
                            return
                        (self.request if end is node else node).sendall(piece)

        super().__init__(("127.0.0.1", 0), Relay)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class WithTickets(WithUsers):
    def ticket_of(self, user):
        return json.loads(self.does(user, "console --json"))["link"].split("=")[1]


@unittest.skipUnless(is_installed(), "chromium-driver is not installed")
class PermissionsPage(WithTickets):
    long = True

    def browse(self, user):
        tunnel = Tunnel(self.daemon.http_port, self.tls(user))
        self.addCleanup(tunnel.close)
        self.browser = Browser()
        self.addCleanup(self.browser.close)
        return "http://127.0.0.1:%d/" % tunnel.server_address[1]

    def rows(self, section):
        return self.browser.run("return [...document.querySelectorAll('#%s tbody tr')].map("
                                "row => [...row.cells].map(cell => cell.innerText.split('\\n')[0]))" % section)

    def fits(self, site, page, words):
        for width, phone in ((1400, False), (700, False), (390, True)):
            self.browser.size(width, 900, phone)
            self.browser.open(site + "#/" + page)
            self.browser.until(words)
            self.assertLessEqual(self.browser.needed_width(), width)
            if SHOTS:
                self.browser.size(width, self.browser.run("return document.documentElement.scrollHeight"), phone)
                self.browser.shot(os.path.join(SHOTS, "%s-with-users-%d.png" % (page, width)))
        self.browser.size(1400, 900)

    def test_the_permissions_page_updates_when_an_open_cluster_is_restricted(self):
        self.one_node("auditor", "report", "shop", "thief", **SLOW_HANDSHAKES)
        site = self.browse("auditor")
        browser = self.browser
        browser.open(site)
        browser.press("gr")
        browser.until("Nothing is restricted")
        browser.until("ashlar cluster grant auditor admin", "#users")
        browser.until("once the first permission has been granted", "#unnamed")

        for line in ("cluster grant admin admin", "cluster grant auditor status", "table create carts --rate-limit 20000 --no-blind-puts",
                     "table grant carts shop read,write", "table grant carts '<i>%s' read" % LONG, "table alter carts --restricted",
                     "cert revoke thief"):
            self.does("admin", line)
        self.run_as("report", "get k")
        browser.until("report", "#unnamed")
        browser.until("Serial number", "#revoked")  # Wait for the revocation too, which the page fetches separately.
        browser.until("1 of 2 tables is restricted. The cluster is not restricted", ".lead")
        self.assertEqual(self.rows("users"), [["<i>" + LONG, "–", "carts", "–"], ["admin", "admin", "–", "–"],
                                              ["auditor", "status", "–", "–"], ["shop", "–", "carts", "carts"]])
        self.assertEqual(self.rows("closed"), [["carts", "restricted", "20,000", "<i>%s, shop" % LONG, "shop"]])
        self.assertRegex(browser.text("#revoked"), r"Serial number [0-9A-F]+$")
        self.assertRegex(browser.text("#history li"), r"(?s)UTC.*revoke.*'admin' from 127.0.0.1, on node1", "the newest first")
        self.assertIn(["report", "read default", "1 time"], [row[:3] for row in self.rows("unnamed")])
        self.fits(site, "rights", "read default")
        self.fits(site, "tables", "no-blind-puts\nrestricted\n2 readers\nrate-limit 20000\n1 writer")

        browser.click("main a[href='#/rights']")
        browser.until("report", "#unnamed")
        for command in browser.run("return [...document.querySelectorAll('#unnamed code')].map(code => code.textContent)"):
            self.does("admin", command.removeprefix("ashlar "))
        self.does("admin", "cluster alter --restricted --tables-restricted")
        browser.open(site + "#/rights")
        browser.until("The cluster is restricted: status, backups and changes require a grant. All tables are restricted, including new ones.",
                      ".lead")
        browser.until("None since", "#unnamed")
        self.assertEqual(browser.errors(), [])

    def test_a_page_explains_why_it_stops_updating_after_its_users_certificate_is_revoked(self):
        self.one_node("ann", **SLOW_HANDSHAKES)
        site = self.browse("admin")
        self.browser.open(site + "#ticket=" + self.ticket_of("ann"))
        self.does("admin", "cert revoke ann")
        self.browser.until("this certificate of 'ann' has been revoked", "#lost")
        self.browser.until("Rejected by node1", "#lost")


class Tickets(WithTickets):
    def api(self, route, ticket, body=None):
        """Calls the console's API with the auditor's certificate, which allows only viewing, and with another user's login ticket."""
        headers = {"Content-Type": "application/json", **({"Authorization": "Bearer " + ticket} if ticket else {})}
        end = time.monotonic() + PATIENCE_S
        while True:
            connection = http.client.HTTPSConnection("127.0.0.1", self.daemon.http_port, timeout=PATIENCE_S, context=self.tls("auditor"))
            with contextlib.closing(connection):
                connection.request("POST" if body else "GET", "/api/v1/" + route, body and json.dumps(body), headers)
                answer = connection.getresponse()
                if answer.status not in (429, 503) or time.monotonic() > end:
                    return answer.status, answer.read().decode()
            time.sleep(0.1)

    def test_a_login_ticket_has_the_current_permissions_of_its_user_until_the_certificate_is_revoked(self):
        self.one_node("auditor", "ann", **SLOW_HANDSHAKES)
        for line in ("cluster grant admin admin", "cluster grant auditor status", "cluster grant ann status", "put cup tea",
                     "cluster alter --restricted --tables-restricted"):
            self.does("admin", line)
        ticket = self.ticket_of("ann")
        uses = {"overview": None, "rights": None, "unnamed": None, "key": {"table": "default", "key": "cup"}, "change": {"action": "pause"}}

        def allowed():
            told = {route: self.api(route, ticket, body) for route, body in uses.items()}
            self.assertEqual("tea" in told["key"][1], told["key"][0] == 200, told["key"])
            return {route for route, (status, _) in told.items() if status != 403}

        looking = {"overview", "rights", "unnamed"}
        self.assertEqual(allowed(), looking)
        self.assertEqual(json.loads(self.api("rights", ticket)[1])["you"], "ann")
        self.assertEqual(json.loads(self.api("rights", None)[1])["you"], "auditor")
        for line, wanted in (("table grant default ann read", looking | {"key"}), ("cluster grant ann operate", set(uses)),
                             ("table revoke default ann read", looking | {"change"}), ("cluster revoke ann status,operate", set()),
                             ("cluster grant ann admin", set(uses)), ("cert revoke ann", set())):
            self.does("admin", line)
            self.assertEqual(allowed(), wanted, line)
        self.assertIn("has been revoked", self.api("overview", ticket)[1])
        self.assertEqual(self.api("overview", None)[0], 200)
