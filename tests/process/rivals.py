"""Clients that compete for a few keys of a serial table through all nodes, and record their calls and results."""

import collections
import itertools
import logging
import os
import random
import re
import threading
import time

from client import *  # noqa: F403
from harness import wait_until
from linearizable import READ, REFUSED, WRITE, WRITE_IF, Call, why_wrong
from thrift.transport.TTransport import TTransportException

# The errors that are expected while nodes are down or their disks are full.
PASSING = (constants.ERROR_UNAVAILABLE, constants.ERROR_TIMED_OUT, constants.ERROR_OVERLOADED, constants.ERROR_CLOSED,
           constants.ERROR_NO_SPACE)
# Matches the refusal of a request ID that is older than the key's request history.
TOO_OLD = re.compile("older than the key's request history")
# The timeout is short, so that a client gives up on a hanging node, which then handles the abandoned request late.
TIMEOUT_MS = 1000
# How often a client asks for the outcome of a write before it records the outcome as unknown.
INQUIRIES = 8

logging.getLogger("thrift").setLevel(logging.CRITICAL)  # Thrift would log every failed connection.


def new_id():
    """Returns a request ID that begins with the time, as serial tables require."""
    return (time.time_ns() // 1_000_000).to_bytes(6, "big") + b"ms" + os.urandom(8)


class NoAnswer(Exception):
    def __init__(self, may_have_landed):
        super().__init__()
        self.may_have_landed = may_have_landed


class Rival:
    """One competing client. It switches to a random node now and then, and after every failure."""

    def __init__(self, rivals, number):
        self.rivals = rivals
        self.chance = random.Random(number)
        self.values = (b"%d-%d" % (number, count) for count in itertools.count())
        self.known = {}  # For each key, the last value seen and its context.
        self.store = None

    def run(self):
        try:
            while not self.rivals.stop.wait(self.chance.uniform(0, 0.03)):
                key = self.chance.choice(self.rivals.keys)
                self.chance.choices((self.get, self.put_if, self.put, self.remove), (4, 4, 2, 1))[0](key)
                if self.chance.random() < 0.1:
                    self.hang_up()
        except Exception as why:
            self.rivals.surprises.append(repr(why))
        self.hang_up()

    def hang_up(self):
        if self.store:
            self.store.transport.close()
        self.store = None

    def ask(self, call, request, waits=True):
        """Sends one call and returns the response, or None for ERROR_CONFLICT. Raises NoAnswer after a transient error. If `waits` is false, it
        hangs up right after sending, and raises NoAnswer too."""
        sent = False
        try:
            self.store = self.store or Store(self.chance.choice(self.rivals.daemons).client_port, timeout_ms=TIMEOUT_MS + 300)
            sent = True
            if not waits:
                getattr(self.store, "send_" + call)(request)
                self.hang_up()
                raise NoAnswer(True)
            return getattr(self.store, call)(request)
        except StoreError as failure:
            if failure.error_code == constants.ERROR_CONFLICT and getattr(request, "context", None):
                return None
            if failure.error_code not in PASSING and not TOO_OLD.search(failure.detail):
                raise
            self.rivals.failures.append((failure.error_code, failure.detail))
            # Trust the node's `may_have_landed`. If it is false, the write is left out of the history, so that any read of its
            # value fails the linearizability check.
            may_have_landed = failure.may_have_landed is not False
        except (TTransportException, OSError):
            may_have_landed = sent
            if sent and call in ("put", "put_if", "remove"):
                self.rivals.unanswered.append(request)
        self.hang_up()
        time.sleep(0.05)
        raise NoAnswer(may_have_landed)

    def get(self, key):
        """Reads a key, and returns whether the read was answered."""
        begin = time.monotonic()
        try:
            found = self.ask("get", GetRequest(table=self.rivals.table, key=key, options=RequestOptions(timeout_ms=TIMEOUT_MS)))
        except NoAnswer:
            return False
        assert len(found.values) <= 1, "siblings: %r" % found
        value, token = (found.values[0].value, found.values[0].written_us) if found.values else (None, None)
        self.rivals.calls[key].append(Call(READ, begin, time.monotonic(), value, token=token))
        self.known[key] = value, found.context
        return True

    def put_if(self, key):
        if self.chance.random() < 0.6:  # Without a fresh read, the context is usually stale.
            self.get(key)
        expected, context = self.known.get(key, (None, b""))
        self.write("put_if", PutIfRequest(key=key, value=next(self.values), expected=context), WRITE_IF, expected)

    def put(self, key):
        self.write_with_context_or_none("put", PutRequest(key=key, value=next(self.values)))

    def remove(self, key):
        self.write_with_context_or_none("remove", RemoveRequest(key=key))

    def write_with_context_or_none(self, call, request):
        expected, context = self.known.get(request.key, (None, None))
        if expected is None or self.chance.random() < 0.5:
            self.write(call, request, WRITE, None)
        else:
            request.context = context
            self.write(call, request, WRITE_IF, expected)

    def write(self, call, request, kind, expected):
        request.table, request.options = self.rivals.table, RequestOptions(timeout_ms=TIMEOUT_MS, request_id=new_id())
        key, value, begin = request.key, getattr(request, "value", None), time.monotonic()
        try:
            answer = self.outcome(call, request)
        except NoAnswer as lost:
            if lost.may_have_landed:
                self.rivals.calls[key].append(Call(kind, begin, value=value, expected=expected))
            return
        if answer is not None and getattr(answer, "stored", True):
            token = getattr(answer, "written_us", None) if value else None
            self.rivals.calls[key].append(Call(kind, begin, time.monotonic(), value, expected, token))
            self.known[key] = value, answer.context if value else b""
        elif not isinstance(answer, SettleResponse):  # A `settle` response does not show that the condition failed, so record no refusal for it.
            self.rivals.calls[key].append(Call(REFUSED, begin, time.monotonic(), value, expected))
            self.get(key)

    def outcome(self, call, request):
        """Sends a write. If the response is lost, finds out the outcome either by retrying the write or by calling `settle`.

        Some responses are deliberately not awaited, so that the retry or `settle` races with the first attempt.
        """
        try:
            return self.ask(call, request, waits=self.chance.random() > 0.15)
        except NoAnswer as lost:
            if not lost.may_have_landed:
                raise
        request.options.repeated = True
        if self.chance.random() < 0.5:
            call, request = "settle", SettleRequest(table=request.table, key=request.key, request_id=request.options.request_id,
                                                    options=RequestOptions(timeout_ms=TIMEOUT_MS))
        for _ in range(INQUIRIES):
            try:
                return self.ask(call, request)
            except NoAnswer:
                pass
        raise NoAnswer(True)


class Rivals:
    """A group of competing clients, which run until judge() is called or the case ends. A test may add nodes to `daemons` meanwhile."""

    def __init__(self, case, daemons, table, name=b"seat", keys=6, count=8):
        self.daemons, self.table = list(daemons), table
        self.keys = [b"%s-%d" % (name, number) for number in range(keys)]
        self.calls = {key: [] for key in self.keys}
        self.unanswered = []  # The writes that a node was sent but did not answer.
        self.failures = []  # The code and message of each expected error.
        self.surprises = []  # Unexpected errors. Each one ends its client.
        self.stop = threading.Event()
        self.threads = [threading.Thread(target=Rival(self, number).run, daemon=True) for number in range(count)]
        case.addCleanup(self.join)
        for thread in self.threads:
            thread.start()

    def join(self):
        self.stop.set()
        for thread in self.threads:
            thread.join()

    def wait(self, what, condition):
        try:
            wait_until(what, lambda: self.surprises or condition())
        except AssertionError as vain:
            raise AssertionError("%s; the last failures: %s" % (vain, collections.Counter(self.failures[-50:]).most_common(5))) from None
        assert not self.surprises, self.surprises

    def wait_served(self, when):
        """Waits until each key has been changed and read by calls that begin from now on."""
        now, known = time.monotonic(), {key: len(calls) for key, calls in self.calls.items()}

        def served(key):
            kinds = [call.kind for call in self.calls[key][known[key]:] if now < call.begin and call.end <= time.monotonic()]
            return WRITE_IF in kinds and READ in kinds

        self.wait("answers for all keys " + when, lambda: all(map(served, self.keys)))

    def judge(self):
        """Stops the clients, reads each key once more, and fails unless the history of every key is linearizable."""
        self.wait("a client that loses", lambda: any(call.kind == REFUSED for calls in self.calls.values() for call in calls))
        self.join()
        last = Rival(self, len(self.threads))
        for key in self.keys:
            self.wait("a last read of %r" % key, lambda key=key: last.get(key))
        last.hang_up()
        for key, calls in self.calls.items():
            wrong = why_wrong(calls)
            assert wrong is None, "%r: %s" % (key, wrong)
