"""A small client of the HTTP API for the process tests, and HAProxy in front of several nodes."""

import collections
import contextlib
import http.client
import json
import os
import secrets
import socket
import subprocess
import time
import unittest
import uuid

from harness import PATIENCE_S, ROOT, WAS_PAUSED, Cli, Workspace, closed_port, wait_until

DESCRIPTION_FILE = os.path.join(ROOT, "server", "http_api", "openapi.json")
with open(DESCRIPTION_FILE, encoding="utf-8") as description_text:
    DESCRIPTION = json.load(description_text)

Response = collections.namedtuple("Response", "status headers body")


def new_request_id(age_s=0):
    """Returns a version 7 UUID."""
    milliseconds = int((time.time() - age_s) * 1000)
    return str(uuid.UUID(int=milliseconds << 80 | 7 << 76 | secrets.randbits(12) << 64 | 2 << 62 | secrets.randbits(62)))


def succeed(cli, *arguments):
    done = cli(*arguments)
    if done.returncode != 0:
        raise AssertionError("ashlar %s failed: %s" % (" ".join(arguments), done.stderr.decode()))
    return done.stdout.decode().strip()


def check_documented(call, response):
    """Checks that the description lists the response's status and fields."""
    documented = DESCRIPTION["paths"]["/v1/tables/{table}/" + call]["post"]["responses"].get(str(response.status))
    assert documented, "%s returned the undocumented %s" % (call, response)
    name = documented["content"]["application/json"]["schema"]["$ref"].split("/")[-1] if response.status == 200 else "Error"
    schema = DESCRIPTION["components"]["schemas"][name]
    assert set(schema["required"]) <= set(response.body) <= set(schema["properties"]), "%s is no %s" % (response.body, name)


class Api:
    """One connection, which is opened again if the node has closed it after a response. `tls` is an ssl.SSLContext."""

    def __init__(self, port, token, tls=None):
        self.token = token
        self.connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=PATIENCE_S, context=tls) if tls
                           else http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S))

    def close(self):
        self.connection.close()

    def send(self, table, call, body, headers=None):
        """`body` is a dict, or the bytes to send."""
        token = {"Authorization": "Bearer " + self.token} if self.token else {}
        self.connection.request("POST", "/v1/tables/%s/%s" % (table, call), json.dumps(body) if isinstance(body, dict) else body,
                                {"Content-Type": "application/json", **token, **(headers or {})})

    def receive(self):
        answer = self.connection.getresponse()
        text = answer.read()
        is_json = answer.headers["Content-Type"] == "application/json"
        return Response(answer.status, answer.headers, json.loads(text) if is_json else text)

    def call(self, table, call, body, headers=None):
        def attempt():
            self.send(table, call, body, headers)
            response = self.receive()
            check_documented(call, response)
            return None if WAS_PAUSED in response.body.get("message", "") else response

        return wait_until("the node to accept requests", attempt)

    def ok(self, table, call, **fields):
        """Returns the body of a call that must succeed."""
        response = self.call(table, call, fields)
        assert response.status == 200, "%s of %s failed: %s" % (call, fields, response.body)
        return response.body


def request_head(token, *lines, path="/v1/tables/default/put"):
    return ("POST %s HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\n%s\r\n"
            % (path, token, "".join(line + "\r\n" for line in lines))).encode()


def read_response(connection):
    """Reads one response from a socket."""
    answer = http.client.HTTPResponse(connection)
    answer.begin()
    return Response(answer.status, answer.headers, json.loads(answer.read()))


def put_and_get_with_curl(pid, url, token):
    """Writes the value "tea" with curl in the network namespace of a process, and returns the value that curl then reads."""
    def call(name, **fields):
        done = subprocess.run(["nsenter", "--target", pid, "--net", "curl", "--silent", "--show-error", "--fail-with-body", "--noproxy", "*",
                               "--retry", "5", "--oauth2-bearer", token, "--json", json.dumps(fields), url + "/v1/tables/default/" + name],
                              text=True, capture_output=True, timeout=PATIENCE_S)
        assert done.returncode == 0, done.stdout + done.stderr
        return json.loads(done.stdout.splitlines()[-1])

    call("put", key="ann", value="tea")
    return call("get", key="ann")["value"]


class ApiNode(unittest.TestCase):
    """Cases that share one node with the API, a token for the user `shop`, and the serial table `counters`."""

    settings = {}

    @classmethod
    def setUpClass(cls):
        cls.workspace = cls.enterClassContext(Workspace())
        cls.daemon = cls.workspace.daemon(listen__api="127.0.0.1:0", listen__http="127.0.0.1:0", **cls.settings).start()
        cls.cli = Cli(cls.daemon)
        cls.token = succeed(cls.cli, "token", "create", "shop")
        succeed(cls.cli, "table", "create", "counters", "--resolver", "serial")

    def setUp(self):
        self.api = self.client(self.token)

    def client(self, token):
        return self.enterContext(contextlib.closing(Api(self.daemon.api_port, token)))

    def connect(self):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.daemon.api_port), PATIENCE_S))

    def assert_refused(self, response, status, code, words=""):
        """Checks an error that had no effect."""
        self.assertEqual((response.status, response.body.get("code")), (status, code), response.body)
        self.assertIn(words, response.body["message"])
        self.assertIs(response.body["may_have_been_applied"], False)


@contextlib.contextmanager
def haproxy(workspace, ports, *options):
    """Runs HAProxy in front of the API ports of some nodes, and yields its own port."""
    port = closed_port()
    lines = ["listen api", "bind 127.0.0.1:%d" % port, "mode http", "timeout connect 5s", "timeout client 120s", "timeout server 120s",
             "option httpchk GET /ready", "timeout check 30s", "option redispatch 1", *options,
             *("server n%d 127.0.0.1:%d check inter 200ms fall 2 rise 1" % node for node in enumerate(ports))]
    with subprocess.Popen(["haproxy", "-db", "-f", workspace.file("haproxy.cfg", "global\nmaxconn 200\n" + "\n".join(lines) + "\n")],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        def listens():
            assert process.poll() is None, "HAProxy has ended"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        try:
            wait_until("HAProxy to listen", listens)
            yield port
        finally:
            process.kill()
