"""How often a call is tried, where, and how long. No socket, no thread: both kinds of program are driven by these rules.

A call is a generator. It yields a Try, and gets back what the node answered or the exception Lost; or it yields a Wait, or seconds to wait.
"""
from __future__ import annotations

import itertools
import os
import random
import threading
import time
from typing import Any, Callable, Dict, Generator, List, Mapping, NamedTuple, Optional, Sequence, Set, Tuple, TypeVar, Union

from . import _api as api, _codec as codec
from ._codec import Fields
from ._contention import Contention, Wait
from ._nodes import NEVER, PATIENCE, Nodes, log
from ._ring import Ring, text
from ._timing import OBSERVED, note_response, note_timing
from ._version import VERSION
from .errors import (CLOSED, CORRUPT, IO, NO_SPACE, NOT_AUTHORIZED, NOT_FOUND, OVERLOADED, TIMED_OUT, UNAVAILABLE, AshlarError, NotAuthorized, OutcomeUnknown,
                     Rejected, Unavailable, rejection)

T = TypeVar("T")
# An operation is a change of a value that merges: only the node that took it knows it again. An overwrite has no context: a repeat could
# replace what others wrote since the first try.
READ, WRITE, OPERATION, OVERWRITE = 0, 1, 2, 3
LATER, ELSEWHERE = (UNAVAILABLE, TIMED_OUT, OVERLOADED), (IO, CORRUPT, CLOSED)
REPEATS = 1000.0      # that a store may have under way or behind it without a success; each success gives back a tenth
LATER_MIN, LATER_MAX = 1.0, 60.0  # seconds until a ring that is not whole is asked for again
TOO_LATE = "the timeout expired before the request could be sent"
TAIL = 0.1            # seconds that an answer may take to travel, beyond what the node was told
TOUCH_SINCE = 7       # the first API version with touches
HELLO = codec.text(api.HELLO_REQUEST_CLIENT, b"ashlar-python " + VERSION.encode()) + codec.i32(api.HELLO_REQUEST_API_VERSION, api.API_VERSION)
REPEATED = codec.flag(api.REQUEST_OPTIONS_REPEATED, True)
ACHIEVED = {b"get": api.GET_RESPONSE_ACHIEVED, b"scan": api.SCAN_RESPONSE_ACHIEVED, b"put_if": api.PUT_IF_RESPONSE_ACHIEVED,
            b"put": api.PUT_RESPONSE_ACHIEVED, b"remove": api.REMOVE_RESPONSE_ACHIEVED,
            b"increment": api.INCREMENT_RESPONSE_ACHIEVED}  # the field of the answer that has the ring's epoch


class Event(NamedTuple):
    """One attempt of a call, as passed to the `on_call` hook. It contains no key or value."""

    call: str
    table: str
    node: str
    attempt: int      # 1 for the first
    seconds: float
    code: int         # 0: it worked; -1: no answer; else ERROR_* of the API
    sent: int         # bytes
    received: int


class Lost(Exception):
    """There is no answer. `sent`: the node may have read the request. `busy`: nothing is wrong with the node."""

    def __init__(self, why: str, sent: bool, failure: Optional[Fields] = None, busy: bool = False) -> None:
        super().__init__(why)
        self.sent, self.failure, self.busy = sent, failure, busy


class Elsewhere(Lost):
    """Nothing was sent, and another node is the better one to ask by now."""

    def __init__(self) -> None:
        super().__init__("", False, busy=True)


class Stopped(Exception):
    """The program has closed the watch, the feed or the store whose steps were running."""


def given_up(request: Optional[Try], why: BaseException) -> None:
    """The program ended the call itself. Of a write that was sent, the cause of its exception says so."""
    if request and request.kind and why.__cause__ is None:
        unknown = why.__cause__ = OutcomeUnknown("the write may or may not have been applied: the call was cancelled")
        unknown._settle = request.settle


def new_id() -> bytes:
    """The field. It begins with the time, by which a serial table knows whether it can still remember the write."""
    return codec.text(api.REQUEST_OPTIONS_REQUEST_ID, (time.time_ns() // 10**6).to_bytes(6, "big") + b"ms" + os.urandom(8))


class Limits(NamedTuple):
    """What a call may take. `level` is its Consistency as it is sent, and `first` a node to ask before the key's owners."""

    end: float
    share: float
    level: bytes
    first: str = ""


class Try:
    """A call on its way, changed for each try."""

    __slots__ = ("name", "table", "before", "place", "level", "rid", "after", "kind", "node", "number", "began", "span", "whole", "end", "opening", "trace",
                 "landed", "repeated", "settle", "sent", "received", "wait")

    def __init__(self, name: bytes, table: str, before: bytes, place: int, kind: int = READ, rid: bytes = b"", after: bytes = b"") -> None:
        self.name, self.table, self.before, self.place = name, table, before, place
        self.kind, self.rid, self.after, self.trace = kind, rid, after, b""
        self.landed = ""  # the first node where a write may have been made without an answer that says so
        self.repeated = False  # an earlier call with its id may have made a part of it
        self.settle: Optional[Callable[[OutcomeUnknown, Optional[float]], Any]] = None  # of the write of one key in a serial table
        self.level, self.node, self.number, self.began, self.span, self.whole, self.end, self.sent, self.received = b"", "", 0, 0.0, 0.0, 0.0, 0.0, 0, 0
        self.opening = NEVER  # seconds that it waits for a connection at most
        self.wait = 0.0  # the part of `span` for which the node may hold a long poll

    def frame(self, span: float) -> bytes:
        """The node hears less time than the socket waits: what it says in the end arrives."""
        if not self.place:
            return codec.frame(self.name, self.number, self.before)
        if self.wait:
            span = max(span - self.wait, PATIENCE)
        left = codec.i32(api.REQUEST_OPTIONS_TIMEOUT_MS, int(max(span - TAIL, 0.8 * span) * 1000) or 1)
        return codec.frame(self.name, self.number, self.before, b"\x0c\0", bytes((self.place,)), self.level, left, self.rid, self.trace,
                           REPEATED if self.repeated or self.landed and self.rid else b"", b"\0", self.after)


Step = Union[Try, Wait, float]
Steps = Generator[Step, Any, T]


class Core(Nodes):
    """What all calls of a store share."""

    def __init__(self, nodes: Sequence[str], timeout: float, centre: str, on_call: Optional[Callable[[Event], object]],
                 trace: Optional[Callable[[], Optional[str]]], reached: Optional[Mapping[str, str]] = None,
                 clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(nodes, timeout, clock)
        self.centre, self.on_call, self.trace, self.reached = centre, on_call, trace, reached
        self.mapped = False
        self.asking = 0.0  # until then another call gets the first ring
        self.learning = 0.0  # until then another call renews it
        self.later = LATER_MIN
        self.budget, self.numbers = REPEATS, itertools.count(1)
        self.closed = False
        self.answer: Optional[Callable[[bytes], Tuple[Optional[Fields], Optional[Fields]]]] = None  # where no node is asked: _memory.py
        self.left: Callable[[Set[str]], None] = lambda nodes: None  # told of nodes that are not in the ring any more
        self.batch_max, self.frame_max, self.first = 1000, 1 << 20, b""
        self.latest_wins: Dict[str, bool] = {}  # tables, as their gets tell
        self.serial: Set[str] = set()  # tables, as their gets and the ring tell
        self.run: Callable[[Steps[Any]], Any]  # as the program makes its calls
        self.unread: Dict[str, float] = {}  # tables that this program may not read: until then its writes do not try
        self.without_touch: Set[str] = set()  # nodes whose last hello had an API version before TOUCH_SINCE
        self.polls_until = 0.0  # a node did not know wait_for_write, so watches and lock waiters poll until then
        self.contention, self.lock_waiters = Contention(clock), Contention(clock)
        self.hooks_quiet_until: Dict[str, float] = {}
        self.new_tables: Dict[str, float] = {}  # made by this program: until then a node may not have heard of them

    def after_fork(self) -> None:
        self.lock, self.learning, self.asking = threading.Lock(), 0.0, 0.0  # a thread that the child does not have may be at it
        self.contention, self.lock_waiters = Contention(self.clock), Contention(self.clock)

    # Connections.

    def hello(self) -> bytes:
        return codec.frame(b"hello", 0, HELLO)

    def ping(self, limits: Limits) -> Steps[bool]:
        yield from self.call(Try(b"hello", "", HELLO, 0), None, limits)
        return True

    def greeted(self, node: str, good: Optional[Fields], bad: Optional[Fields]) -> None:
        """The answer to the hello of a new connection."""
        if node not in self.known:
            self.known.add(node)
            self.resting.pop(node, None)
        self.silent.pop(node, None)
        if bad:
            raise Lost(codec.refusal(bad)[1], False, failure=bad)
        assert good is not None
        if not good.get(api.HELLO_RESPONSE_EPOCH):
            raise Lost("the node has not joined a cluster yet", False)
        (self.without_touch.add if good.get(api.HELLO_RESPONSE_API_VERSION, 0) < TOUCH_SINCE else self.without_touch.discard)(node)
        self.batch_max = good.get(api.HELLO_RESPONSE_BATCH_MAX) or self.batch_max
        self.frame_max = good.get(api.HELLO_RESPONSE_FRAME_BYTES_MAX) or self.frame_max
        self.first = self.first or good.get(api.HELLO_RESPONSE_NODE, b"")

    def may_ignore_touches(self) -> bool:
        """Whether a member is too old for touches. No node of the cluster applies them then."""
        return not self.without_touch.isdisjoint(self.ring.nodes or self.ring.seeds)

    # Calls.

    def call(self, request: Try, key: Optional[bytes], limits: Limits) -> Steps[Fields]:
        """Asks until there is an answer that stands, or the deadline has come."""
        if self.closed:
            raise Rejected("the store is closed")
        end, share, request.level, first = limits
        if not self.mapped and request.place:
            yield from self.first_ring(limits, request.kind == OPERATION)
        if self.trace:
            request.trace = self.traced()
        if key and self.ring.separators:
            key = self.ring.group_of(request.table, key)
        serial = request.table in self.serial
        walk = self.walk(key, serial)
        if first and first not in self.resting:
            walk = sorted(walk, key=lambda one: one != first)
        tries: List[Tuple[str, str]] = []
        turn, pause, stay = 0, 0.02, 0.0
        whole = request.whole = share + TAIL
        while True:
            node = request.node = request.landed if request.landed and request.kind == OPERATION else walk[turn % len(walk)]
            now = request.began = self.clock()
            request.end, request.number = end, next(self.numbers) & 0x7FFFFFFF
            if now + whole < end:
                request.span = whole
            elif now < end:
                request.span = end - now
            else:
                raise self.failure(TOO_LATE, 0, request.landed, tries)
            request.opening = self.opening(node) if self.far else NEVER
            wait, code, sentence, unanswered = 0.0, 0, "", False
            good: Optional[Fields]
            bad: Optional[Fields]
            try:
                good, bad = yield request
            except Lost as lost:
                bad, sentence, unanswered = lost.failure, str(lost), True
                good, code = None, bad[api.STORE_ERROR_ERROR_CODE] if bad else -1
                if request.kind and lost.sent:
                    request.landed = request.landed or node
                if type(lost) is Elsewhere:
                    walk, turn = self.walk(key, serial), 0
                    continue
                took = self.clock() - request.began  # waiting for a connection has moved that
                if lost.busy or code == NOT_AUTHORIZED:
                    pass
                elif request.span < whole and took > 0.9 * request.span:
                    self.unanswered(node)  # the call had no time to wait until the node is late
                else:
                    self.failed(node, sentence, silent=took > 0.9 * min(request.span, request.opening))
                if node not in self.known:  # others may be as far out of reach
                    walk = walk[:turn + 1] + sorted(walk[turn + 1:], key=lambda one: one not in self.known)
            else:
                if bad:
                    code, sentence, landed = codec.refusal(bad)
                    if code == NOT_FOUND and self.new_tables.get(request.table, 0.0) > now:
                        code = UNAVAILABLE
                    if request.kind and landed:
                        request.landed = request.landed or node
            observed = OBSERVED.get()
            if observed and good:
                note_response(observed, request.name, good, ACHIEVED.get(request.name, 0))
            elif observed and bad:
                note_timing(observed, bad.get(api.STORE_ERROR_ACHIEVED))
            if self.on_call:
                self.report(request, len(tries) + 1, code)
            if good is not None:
                if self.resting or self.silent:
                    self.answered(node)
                if self.budget < REPEATS:
                    self.budget += 0.1
                achieved = good.get(ACHIEVED.get(request.name, 0))
                if now >= self.again or achieved and achieved.get(api.ACHIEVED_EPOCH, 0) > self.ring.epoch > 0:
                    yield from self.renew(node, end, request.kind)
                return good
            tries.append((node, sentence))
            told = (bad.get(api.STORE_ERROR_RETRY_AFTER_MS) or 0) / 1000 if bad else 0.0
            left = end - self.clock()
            limited = code == OVERLOADED and told > 0 and not unanswered  # the node is well, and says when to come again
            stay = (stay or 0.75 * left) if limited else 0.0  # for a quarter of the time: a table's limit is the same at the others
            if not limited or left < stay:
                turn, stay = turn + 1, 0.0
                if turn >= len(walk):
                    self.look_again()
            if code in LATER or turn >= len(walk) or request.landed and request.kind == OPERATION and turn > 1:
                wait, pause = random.uniform(0, pause), min(pause * 2, 1.0)
            if left > TAIL:
                wait = min(wait, left - TAIL)  # time for one more try
            wait = max(told, wait)
            why = self.over(code, left - wait, request, key) or ("" if limited else self.spend())
            if why:
                if code == NOT_AUTHORIZED and request.kind == OVERWRITE:  # it has no right at all, and may get both
                    self.unread.pop(request.table, None)
                raise self.failure(why, code, request.landed, tries) from None
            if wait > 0:
                yield wait
                if self.closed:
                    raise self.failure("the store was closed during the call", code, request.landed, tries) from None
            if request.settle and not request.landed:  # a busy key may have forgotten requests as old as this one by now
                request.rid = new_id()

    def report(self, request: Try, attempt: int, code: int) -> None:
        """Tells the on_call hook of an attempt that has just ended."""
        try:
            if self.on_call:
                self.on_call(Event(request.name.decode(), request.table, request.node, attempt, self.clock() - request.began, code,
                                   request.sent, request.received))
        except Exception:
            self.hook_failed("on_call")

    def over(self, code: int, left: float, request: Try, key: Optional[bytes]) -> str:
        """Why there is no other try; empty if there is one."""
        if code > 0 and code not in LATER and code not in ELSEWHERE:
            return "the node rejected the request"
        if request.landed and request.kind == OPERATION and (key is None or self.ring.place(key) is None):
            return "the response was lost, and no node is certain to recognise a retry of this CRDT operation"
        unsafe = request.landed and request.table not in self.serial  # there nothing is written twice
        if unsafe and request.kind == WRITE and self.latest_wins.get(request.table):
            return "it was not retried, because in a last_write_wins table a retry could overwrite a newer value"
        if unsafe and request.kind == OVERWRITE:
            return "it was not retried, because without the read permission a retry could overwrite a newer value"
        if self.closed:
            return "the store was closed during the call"
        if left <= 0.01:
            return "timed out waiting for a response" if code < 0 else "no attempt succeeded before the timeout"
        return ""

    def spend(self) -> str:
        """Takes one of the store's repeats, or says that there is none. Not for who waits as told: one table at its limit would use up all."""
        if self.budget < 1:
            return "retries are suspended because too many calls are failing"
        self.budget -= 1
        return ""

    def failure(self, why: str, code: int, landed: str, tries: List[Tuple[str, str]]) -> AshlarError:
        code = max(code, 0)
        if landed:
            return OutcomeUnknown(f"the write may or may not have been applied: {why}", code, tries)
        if code and code not in LATER and code not in ELSEWHERE and code != NO_SPACE:
            return rejection(tries[-1][1], code, tries[:-1])
        return Unavailable(why, code, tries)

    def traced(self) -> bytes:
        try:
            parent = self.trace() if self.trace else None
            return codec.text(api.REQUEST_OPTIONS_TRACEPARENT, parent.encode()) if parent else b""
        except Exception:
            self.hook_failed("trace")
            return b""

    def hook_failed(self, hook: str) -> None:
        """Logs the current exception, at most once a minute for each hook. It must not fail a call whose write may have been applied."""
        if self.clock() >= self.hooks_quiet_until.get(hook, 0.0):
            self.hooks_quiet_until[hook] = self.clock() + 60
            log.exception("the %s hook raised an exception, and the call continued without it", hook)

    # The ring.

    def first_ring(self, limits: Limits, needed: bool) -> Steps[None]:
        """Before the first call. Others that come meanwhile go to any node, but for operations, which need the right one."""
        if not needed and not self.turn("asking", limits.end):
            return
        try:
            self.take((yield from self.call(Try(b"ring", "", b"", 0), None, limits)))
            self.mapped = True
        except NotAuthorized:
            raise  # the ring takes no right: the node lets this program do nothing
        except Rejected:
            self.mapped = True  # the node does not know the call: any takes any request
        finally:
            self.asking = 0.0

    def turn(self, what: str, end: float) -> bool:
        """Whether this call is the one that asks. It ends by itself: an exception may come between any two steps."""
        with self.lock:
            if getattr(self, what) > self.clock():
                return False
            setattr(self, what, end)
            return True

    def renew(self, node: str, end: float, kind: int) -> Steps[None]:
        """Asks the node that has just answered, once, however many calls see that something is new. `kind` of the call that does:
        who gives up a write now must hear that it may be there."""
        began = self.clock()
        span = max(min(self.timeout / 4, end - began), 0.05)
        if not self.turn("learning", began + span + TAIL):
            return
        again, self.again = self.again, NEVER
        try:
            known = codec.i64(api.RING_REQUEST_EPOCH, self.ring.epoch) + codec.i64(api.RING_REQUEST_ADDRESSES, self.ring.addresses)
            request = Try(b"ring", "", known if self.ring.whole else b"", 0, kind)
            request.node, request.number, request.began, request.span, request.whole, request.end = (
                node, next(self.numbers) & 0x7FFFFFFF, began, span, max(self.timeout / 4, PATIENCE) + TAIL, end)
            good, _ = yield request
            if good:
                self.take(good)
        except Lost:  # the old map costs a hop at most
            self.again = max(again, began + LATER_MIN)
        finally:
            self.learning = 0.0

    def take(self, answer: Fields) -> None:
        members = answer.get(api.RING_RESPONSE_MEMBERS)
        if members and answer.get(api.RING_RESPONSE_EPOCH, 0) >= self.ring.epoch:  # else nothing has changed, or the node is behind
            if not self.centre:
                self.centre = next((text(one.get(api.RING_MEMBER_DATACENTRE)) for one in members if one.get(api.RING_MEMBER_NODE) == self.first), "")
            before, self.ring = self.ring, Ring(self.seeds, answer, self.centre, self.reached)
            self.serial = self.serial - before.serial | self.ring.serial  # a get may know of a table that is newer than the ring
            self.left(set(before.nodes) - set(self.ring.nodes))
            if before.epoch and before.epoch != self.ring.epoch:
                log.info("the ring has epoch %d and %d nodes", self.ring.epoch, len(self.ring.nodes))
        if self.ring.whole and self.ring.epoch:
            self.later = LATER_MIN
        else:  # the node has not heard of all others yet
            self.again, self.later = self.clock() + self.later, min(2 * self.later, LATER_MAX)
