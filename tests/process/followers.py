"""Runs `ashlar watch` and `ashlar follow` in the background, and compares what they deliver with a table."""

import contextlib
import json
import signal
import socket
import socketserver
import subprocess
import tempfile
import threading
import uuid

from client import *  # noqa: F403
from harness import PATIENCE_S, Cli, wait_until


def cli_of(*daemons):
    out = Cli(daemons[0], endpoints=",".join(one.endpoint for one in daemons), admin=",".join(one.admin_endpoint for one in daemons))
    out.environment["ASHLAR_TIMEOUT"] = "30s"
    return out


def ok(cli, *words, **more):
    done = cli(*words, **more)
    if done.returncode != 0:
        raise AssertionError("%s ended with %d: %s" % (words, done.returncode, done.stderr.decode()))
    return done.stdout.decode()


def exported(cli, table):
    """Returns the lines of an export by key. Siblings are sorted and their dots are removed, because dots name the nodes that
    wrote them."""
    out = {}
    for line in map(json.loads, ok(cli, "export", "-t", table).splitlines()):
        line.pop("table", None)
        out[key_of(line)] = without_dots(line)
    return out


def key_of(line):
    return line.get("key") or line["key_base64"]


def without_dots(line):
    for sibling in line.get("siblings", []):
        del sibling["dot"]
    line.get("siblings", []).sort(key=json.dumps)
    return line


def replayed(lines):
    """Returns what a follower holds after these lines of `ashlar follow`, in the form of exported()."""
    held, unseen = {}, set()
    for line in lines:
        if line.get("snapshot") == "begin":
            unseen = set(held)
        elif line.get("snapshot") == "end":
            held = {key: value for key, value in held.items() if key not in unseen}
        else:
            unseen.discard(key_of(line))
            held[key_of(line)] = without_dots(line)
    return {key: line for key, line in held.items() if not line.get("removed")}


class Background:
    """A command whose output goes to files. It is killed at the end of the case."""

    def __init__(self, case, cli, *words):
        self.out, self.err = (case.enterContext(tempfile.NamedTemporaryFile(mode="ab")) for _ in range(2))
        self.process = subprocess.Popen([cli.program, *words], stdin=subprocess.DEVNULL, stdout=self.out, stderr=self.err, env=cli.environment)
        case.addCleanup(self.kill)

    def lines(self):
        with open(self.out.name) as file:
            return file.read().split("\n")[:-1]

    def documents(self):
        return [json.loads(line) for line in self.lines()]

    def errors(self):
        with open(self.err.name) as file:
            return file.read()

    def wait_for(self, what, condition):
        def holds():
            has_ended = self.process.poll() is not None
            if not (value := condition()) and has_ended:
                raise AssertionError("the command ended with %d before %s: %s" % (self.process.returncode, what, self.errors()))
            return value
        return wait_until(what, holds)

    def wait_lines(self, count):
        self.wait_for("line %d" % count, lambda: len(self.lines()) >= count)

    def wait_report(self, what, condition):
        """Waits until the command, which must be a mirror, prints a new JSON report that satisfies the condition."""
        before = len(self.lines())
        return self.wait_for(what, lambda: next(filter(condition, self.documents()[before:]), None))

    def ended(self):
        return self.process.wait(PATIENCE_S), self.errors()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        return self.ended()

    def kill(self):
        self.process.kill()
        self.process.wait()


class Churn:
    """A background client that overwrites and removes 200 keys through any node that works. Every tenth write adds a new key."""

    def __init__(self, case, daemons, table):
        self.daemons, self.table, self.writes, self.is_stopped = daemons, table, 0, threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        case.addCleanup(self.stop)

    def run(self):
        for attempt in range(10**6):
            with contextlib.suppress(Exception), Store(self.daemons[attempt % len(self.daemons)].client_port) as store:
                while not self.is_stopped.wait(0.02):
                    number = self.writes
                    key = b"key-%d" % (number * 37 % 200 if number % 10 else 1000 + number)
                    options = RequestOptions(request_id=uuid.uuid4().bytes)
                    if number % 7 == 6:
                        store.remove(RemoveRequest(table=self.table, key=b"key-%d" % ((number - 5) * 37 % 200), options=options))
                    else:
                        store.put(PutRequest(table=self.table, key=key, value=b"%d" % number, overwrite=True, options=options))
                    self.writes += 1
            if self.is_stopped.wait(0.05):
                return

    def wait_writes(self, count=30):
        goal = self.writes + count
        wait_until("%d more writes" % count, lambda: self.writes >= goal)

    def stop(self):
        self.is_stopped.set()
        self.thread.join()


class Cable(socketserver.ThreadingTCPServer):
    """A proxy for a node's client port, which can be cut and healed to simulate a network failure."""

    daemon_threads = True

    def __init__(self, case, daemon):
        self.is_cut, self.sockets = False, []
        cable = self

        class Connection(socketserver.BaseRequestHandler):
            def handle(self):
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", daemon.client_port)) as node:
                    cable.sockets.append(node)
                    threading.Thread(target=cable.copy, args=(self.request, node), daemon=True).start()
                    cable.copy(node, self.request)

        super().__init__(("127.0.0.1", 0), Connection)
        self.endpoint = "127.0.0.1:%d" % self.server_address[1]
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.1}, daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            while not self.is_cut and (piece := source.recv(65536)):
                sink.sendall(piece)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def cut(self):
        self.is_cut = True
        for one in self.sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def heal(self):
        self.is_cut = False
