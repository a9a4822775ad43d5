"""The rules for routing, retries and timeouts. This module does no I/O, so the blocking and the asyncio client share it.

A call is a generator that yields its I/O as steps, which the client then performs. After it yields a Try, which is a request, it receives
the node's response or has Lost thrown into it. It can also yield a Wait for a future, or a number of seconds to sleep.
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
from ._lock_streaks import Streaks
from ._nodes import NEVER, PATIENCE, Nodes, log
from ._ring import Ring, centres_of, text
from ._timing import OBSERVED, note_response, note_timing
from ._version import VERSION
from .errors import (CLOSED, CORRUPT, IO, NO_SPACE, NOT_AUTHORIZED, NOT_FOUND, OVERLOADED, TIMED_OUT, UNAVAILABLE, AshlarError, NotAuthorized, OutcomeUnknown,
                     Rejected, Unavailable, rejection)

T = TypeVar("T")
# The kinds of request, which differ in how they may be retried. A CRDT OPERATION may be retried only at the same node, which recognises the
# duplicate. An OVERWRITE has no causal context, so only its request ID keeps a retry from replacing what others have written meanwhile.
READ, WRITE, OPERATION, OVERWRITE = 0, 1, 2, 3
LATER, ELSEWHERE = (UNAVAILABLE, TIMED_OUT, OVERLOADED), (IO, CORRUPT, CLOSED)
NO_QUORUM = (UNAVAILABLE, TIMED_OUT)  # the errors with which a node says that too few others have responded
RETRY_BUDGET = 1000.0      # The number of retries that all calls of a store share. Each successful call adds 0.1 back.
LATER_MIN, LATER_MAX = 1.0, 60.0  # the first and the longest delay, in seconds, before an incomplete ring is fetched again
TOO_LATE = "the timeout expired before the request could be sent"
PARTIAL_READ = b"no replica of the key is reachable, and only a replica can return a CRDT or report that a key does not exist"
TAIL = 0.1            # seconds that the client waits beyond the timeout that it sends to the node, so that the response can arrive
OLDEST_API = 11       # the API version of 0.15.0, the oldest release that this library supports
REPEATED_SINCE = 12   # the first API version in which a marked retry never replaces a newer write, with the exception below
REMOVES_SINCE = 13    # Before this API version, a retried remove with a context could delete a newer write in a last_write_wins table.
HELLO = (codec.text(api.HELLO_REQUEST_CLIENT, b"ashlar-python " + VERSION.encode()) + codec.i32(api.HELLO_REQUEST_API_VERSION, api.API_VERSION)
         + codec.flag(api.HELLO_REQUEST_OMIT_NEWEST_VALUE, True))
REPEATED = codec.flag(api.REQUEST_OPTIONS_REPEATED, True)
MERGED = codec.flag(api.REQUEST_OPTIONS_MERGED_VALUE, True)
ACHIEVED = {b"get": api.GET_RESPONSE_ACHIEVED, b"scan": api.SCAN_RESPONSE_ACHIEVED, b"put_if": api.PUT_IF_RESPONSE_ACHIEVED,
            b"put": api.PUT_RESPONSE_ACHIEVED, b"remove": api.REMOVE_RESPONSE_ACHIEVED,
            b"increment": api.INCREMENT_RESPONSE_ACHIEVED}  # For each call, the response field that carries the ring's epoch.


class Event(NamedTuple):
    """One attempt of a call, as passed to the `on_call` hook. It contains no key or value."""

    call: str
    table: str
    node: str
    attempt: int      # 1 for the first
    seconds: float
    code: int         # 0 for success, -1 for no response, and otherwise the API's ERROR_* code
    sent: int         # the size of the request in bytes
    received: int


class Lost(Exception):
    """An attempt got no response. With `sent`, the node may have received the request. With `busy`, the node does not count as failed."""

    def __init__(self, why: str, sent: bool, failure: Optional[Fields] = None, busy: bool = False) -> None:
        super().__init__(why)
        self.sent, self.failure, self.busy = sent, failure, busy


class Elsewhere(Lost):
    """The request was not sent or had no effect, and the node and the connection must be chosen again."""

    def __init__(self) -> None:
        super().__init__("", False, busy=True)


class Revoked(Lost):
    """The node refused the request, because the certificate with which the connection was opened has been revoked."""

    def __init__(self, failure: Fields) -> None:
        super().__init__(codec.refusal(failure)[1], False, failure)

    @staticmethod
    def matches(failure: Fields) -> bool:
        return codec.refusal(failure)[3] == api.REASON_REVOKED

    def outcome(self, request: Try, opened: float) -> Lost:
        """Returns what to raise for a connection that was opened at that time. A new connection may present a renewed certificate, so the
        refusal is final only on a connection that is newer than the request's first refusal."""
        if opened >= request.revoked_at:
            return self
        request.revoked_at = min(request.revoked_at, time.monotonic())
        return Elsewhere()


class Stopped(Exception):
    """Raised in a call when the application has closed its watch, its change feed or the store."""


def given_up(request: Optional[Try], why: BaseException) -> None:
    """Handles a call that the application has cancelled. If the call was a write, its exception gets an OutcomeUnknown as its cause."""
    if request and request.kind and why.__cause__ is None:
        unknown = why.__cause__ = OutcomeUnknown("the write may or may not have been applied: the call was cancelled")
        unknown._settle = request.settle


def new_id() -> bytes:
    """Returns an encoded request ID field. The ID begins with the current time, because a serial table remembers only recent IDs. From the
    time, the table can tell whether an unknown ID is new or may have been forgotten."""
    return codec.text(api.REQUEST_OPTIONS_REQUEST_ID, (time.time_ns() // 10**6).to_bytes(6, "big") + b"ms" + os.urandom(8))


class Limits(NamedTuple):
    """The limits of a call. `end` is its deadline, `share` the seconds for one attempt, `level` its encoded consistency level, and `first`
    a node to try before the key's replicas. `is_merged` asks for the higher size limit of a value that was merged from siblings.
    `is_optional` marks a read that a write can do without, which is not retried once a node has found no quorum."""

    end: float
    share: float
    level: bytes
    first: str = ""
    is_merged: bool = False
    is_optional: bool = False


class Try:
    """A request in progress. The same object is updated for each attempt."""

    __slots__ = ("name", "table", "before", "place", "level", "rid", "after", "kind", "node", "number", "began", "span", "whole", "end", "opening", "trace",
                 "landed", "repeated", "settle", "sent", "received", "wait", "revoked_at", "is_merged", "tried")

    def __init__(self, name: bytes, table: str, before: bytes, place: int, kind: int = READ, rid: bytes = b"", after: bytes = b"") -> None:
        self.name, self.table, self.before, self.place = name, table, before, place
        self.kind, self.rid, self.after, self.trace = kind, rid, after, b""
        self.landed = ""  # the first node that may have applied the write without confirming it
        self.repeated = False  # whether an earlier call with the same request ID may have applied part of this batch
        self.tried: Optional[Set[str]] = None  # for a batch, the nodes at which its items have failed in the current round
        # Finds out whether the write was applied. It is set only for a single-key write to a serial table.
        self.settle: Optional[Callable[[OutcomeUnknown, Optional[float]], Any]] = None
        self.level, self.node, self.number, self.began, self.span, self.whole, self.end, self.sent, self.received = b"", "", 0, 0.0, 0.0, 0.0, 0.0, 0, 0
        self.is_merged = False
        self.opening = NEVER  # the longest wait for a connection, in seconds
        self.wait = 0.0  # the seconds for which the node may hold this request, if it is a long poll
        self.revoked_at = NEVER  # when a node first refused this request because of a revoked certificate

    def frame(self, span: float) -> bytes:
        """Encodes the request. The node gets a shorter timeout than the socket's `span`, so that its own timeout error still arrives."""
        if not self.place:
            return codec.frame(self.name, self.number, self.before)
        if self.wait:
            span = max(span - self.wait, PATIENCE)
        left = codec.i32(api.REQUEST_OPTIONS_TIMEOUT_MS, int(max(span - TAIL, 0.8 * span) * 1000) or 1)
        return codec.frame(self.name, self.number, self.before, b"\x0c\0", bytes((self.place,)), self.level, left, self.rid, self.trace,
                           REPEATED if self.repeated or self.landed and self.rid else b"", MERGED if self.is_merged else b"", b"\0", self.after)


Step = Union[Try, Wait, float]
Steps = Generator[Step, Any, T]


class Core(Nodes):
    """The state that all calls of a store share: the ring, the health of the nodes, the retry budget and what is known about tables."""

    def __init__(self, nodes: Sequence[str], timeout: float, centre: str, on_call: Optional[Callable[[Event], object]],
                 trace: Optional[Callable[[], Optional[str]]], reached: Optional[Mapping[str, str]] = None,
                 clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(nodes, timeout, clock)
        self.centre, self.on_call, self.trace, self.reached = centre, on_call, trace, reached
        self.mapped = False
        self.is_centre_unseen = bool(centre)  # whether the application has named a data centre that no ring has had so far
        self.asking = 0.0  # the deadline of the call that is fetching the ring for the first time, if there is one
        self.learning = 0.0  # the deadline of the refresh of the ring that is in progress, if there is one
        self.later = LATER_MIN
        self.budget, self.numbers = RETRY_BUDGET, itertools.count(1)
        self.closed = False
        # If this is set, the in-memory store handles all requests instead of a node.
        self.answer: Optional[Callable[[bytes], Tuple[Optional[Fields], Optional[Fields]]]] = None
        self.left: Callable[[Set[str]], None] = lambda nodes: None  # called with the nodes that have left the ring
        self.batch_max, self.frame_max, self.first = 1000, 1 << 20, b""
        self.latest_wins: Dict[str, bool] = {}  # whether each table that has been read is a last_write_wins table
        self.serial: Set[str] = set()  # the tables that a read or the ring has reported as serial
        self.run: Callable[[Steps[Any]], Any]  # runs a call's generator with the blocking or the asyncio client
        # For each table that this client may not read, the time until which writes skip the read of the causal context.
        self.unread: Dict[str, float] = {}
        self.api_versions: Dict[str, int] = {}  # the API version that each node reported in its last `hello`
        self.entry_limits: Dict[str, int] = {}  # the limits.entry_bytes that each node reported in its last `hello`
        self.contention, self.lock_waiters = Contention(clock), Contention(clock)
        self.lock_streaks = Streaks(lambda: self.clock())
        self.hooks_quiet_until: Dict[str, float] = {}
        # For each table that this store has created, the time until which some nodes may not know it yet.
        self.new_tables: Dict[str, float] = {}

    def after_fork(self) -> None:
        # Reset this state, because a thread that does not exist in the child may have held the lock or been fetching the ring.
        self.lock, self.learning, self.asking = threading.Lock(), 0.0, 0.0
        self.contention, self.lock_waiters = Contention(self.clock), Contention(self.clock)

    # Connections.

    def hello(self) -> bytes:
        return codec.frame(b"hello", 0, HELLO)

    def ping(self, limits: Limits) -> Steps[bool]:
        if self.is_centre_unseen and not self.mapped:
            yield from self.first_ring(limits, True)
        yield from self.call(Try(b"hello", "", HELLO, 0), None, limits)
        return True

    def greeted(self, node: str, good: Optional[Fields], bad: Optional[Fields]) -> None:
        """Processes the response to `hello` on a new connection. Raises Lost if the node cannot serve requests."""
        if node not in self.known:
            self.known.add(node)
            self.resting.pop(node, None)
        self.silent.pop(node, None)
        if bad:
            raise Lost(codec.refusal(bad)[1], False, failure=bad)
        assert good is not None
        if not good.get(api.HELLO_RESPONSE_EPOCH):
            raise Lost("the node has not joined a cluster yet", False)
        if good.get(api.HELLO_RESPONSE_API_VERSION, 0) < OLDEST_API:
            raise Lost("the node's release is too old for this library, which needs 0.15.0 or later", False)
        self.api_versions[node] = good[api.HELLO_RESPONSE_API_VERSION]
        self.entry_limits[node] = good.get(api.HELLO_RESPONSE_ENTRY_BYTES_MAX, 0)
        self.batch_max = good.get(api.HELLO_RESPONSE_BATCH_MAX) or self.batch_max
        self.frame_max = good.get(api.HELLO_RESPONSE_FRAME_BYTES_MAX) or self.frame_max
        self.first = self.first or good.get(api.HELLO_RESPONSE_NODE, b"")

    def has_node_before(self, api_version: int, nodes: List[str]) -> bool:
        """Whether any of the nodes has reported an earlier API version. A node that the client has never connected to does not count."""
        return any(self.api_versions.get(node, api_version) < api_version for node in nodes)

    # Calls.

    def call(self, request: Try, key: Optional[bytes], limits: Limits) -> Steps[Fields]:
        """Sends the request, retrying and failing over until it succeeds, fails permanently or reaches its deadline."""
        if self.closed:
            raise Rejected("the store is closed")
        end, share, request.level, first, request.is_merged, is_optional = limits
        if not self.mapped and request.place:
            yield from self.first_ring(limits, request.kind == OPERATION)
        if self.trace:
            request.trace = self.traced()
        if key and self.ring.separators:
            key = self.ring.group_of(request.table, key)
        serial = request.table in self.serial
        walk = self.walk(key, serial, request.tried)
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
            request.opening = self.opening(node, share) if self.far else NEVER
            wait, code, sentence, unanswered, unreached = 0.0, 0, "", False, False
            good: Optional[Fields]
            bad: Optional[Fields]
            try:
                good, bad = yield request
            except Lost as lost:
                bad, sentence, unanswered = lost.failure, str(lost), True
                unreached = not (lost.sent or lost.busy or bad)
                good, code = None, bad[api.STORE_ERROR_ERROR_CODE] if bad else -1
                if request.kind and lost.sent:
                    request.landed = request.landed or node
                if type(lost) is Elsewhere:
                    walk, turn = self.walk(key, serial, request.tried), 0
                    continue
                took = self.clock() - request.began  # `began` may have advanced while the attempt waited for a connection.
                if lost.busy or code == NOT_AUTHORIZED:
                    pass
                elif request.span < whole and took > 0.9 * request.span and not (is_optional and took >= PATIENCE):
                    # The attempt was too short to show that the node hangs. The write that follows an optional read avoids it anyway.
                    self.unanswered(node)
                else:
                    self.failed(node, sentence, silent=took > 0.9 * min(request.span, request.opening))
                if node not in self.known:  # Other addresses that have never responded may be unreachable too, so they are tried last.
                    walk = walk[:turn + 1] + sorted(walk[turn + 1:], key=lambda one: one not in self.known)
            else:
                if good and request.name == b"get" and codec.is_partial(
                        good.get(api.GET_RESPONSE_DEGRADED), good.get(api.GET_RESPONSE_ACHIEVED), good.get(api.GET_RESPONSE_VALUES)):
                    good, bad = None, codec.failure(UNAVAILABLE, PARTIAL_READ, True)
                if bad:
                    code, sentence, landed, _ = codec.refusal(bad)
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
                if self.budget < RETRY_BUDGET:
                    self.budget += 0.1
                achieved = good.get(ACHIEVED.get(request.name, 0))
                if now >= self.again or achieved and achieved.get(api.ACHIEVED_EPOCH, 0) > self.ring.epoch > 0:
                    yield from self.renew(node, end, request.kind)
                return good
            # A node that is behind may not know a new table yet. It is passed over only once, so that a missing table still fails promptly.
            is_behind = code == NOT_FOUND and self.is_behind(bad) and all(node != one for one, _ in tries)
            tries.append((node, sentence))
            if request.tried is not None:
                request.tried.add(node)
            if is_optional and code in NO_QUORUM and not unanswered:
                raise self.failure("too few nodes responded to the read", code, "", tries, bad) from None
            retry_after = (bad.get(api.STORE_ERROR_RETRY_AFTER_MS) or 0) / 1000 if bad else 0.0
            left = end - self.clock()
            limited = code == OVERLOADED and retry_after > 0 and not unanswered  # The node is healthy, and has said when to retry.
            # Keep retrying at this node for a quarter of the remaining time, because a table's rate limit would also apply at any other
            # node.
            stay = (stay or 0.75 * left) if limited else 0.0
            if not limited or left < stay:
                turn, stay = turn + 1, 0.0
                if turn >= len(walk):
                    self.look_again()
            if code in LATER or turn >= len(walk) or request.landed and request.kind == OPERATION and turn > 1:
                wait, pause = random.uniform(0, pause), min(pause * 2, 1.0)
            if left > TAIL:
                wait = min(wait, left - TAIL)  # Leave time for one more attempt.
            wait = max(retry_after, wait)
            # Passing over a node that cannot be reached adds no load, so it is free until all nodes have been tried.
            is_free = limited or is_behind or unreached and turn % len(walk) > 0
            why = self.reason_to_stop(UNAVAILABLE if is_behind else code, left - wait, request, key) or ("" if is_free else self.spend_retry())
            if why:
                # The client may neither read nor write this table. Forget the denied read, so that writes read the causal context again
                # once the permissions have been granted.
                if code == NOT_AUTHORIZED and request.kind == OVERWRITE:
                    self.unread.pop(request.table, None)
                raise self.failure(why, code, request.landed, tries, bad) from None
            if wait > 0:
                yield wait
                if self.closed:
                    raise self.failure("the store was closed during the call", code, request.landed, tries, bad) from None
            # No attempt was applied, so the retry can have a new request ID. A serial table might reject the old ID as too old if the key
            # is written often.
            if request.settle and not request.landed:
                request.rid = new_id()

    def report(self, request: Try, attempt: int, code: int) -> None:
        """Reports an attempt that has just ended to the on_call hook."""
        try:
            if self.on_call:
                self.on_call(Event(request.name.decode(), request.table, request.node, attempt, self.clock() - request.began, code,
                                   request.sent, request.received))
        except Exception:
            self.hook_failed("on_call")

    def is_behind(self, bad: Optional[Fields]) -> bool:
        """Whether an error comes from a node whose cluster metadata is older than the client's ring."""
        achieved = bad and bad.get(api.STORE_ERROR_ACHIEVED) or {}
        return bool(0 < achieved.get(api.ACHIEVED_EPOCH, 0) < self.ring.epoch)

    def reason_to_stop(self, code: int, left: float, request: Try, key: Optional[bytes]) -> str:
        """Returns the reason not to retry, or an empty string if the request may be retried."""
        if code > 0 and code not in LATER and code not in ELSEWHERE:
            return "the node rejected the request"
        if request.landed and request.kind == OPERATION and (key is None or self.ring.place(key) is None):
            return "the response was lost, and no node is certain to recognise a retry of this CRDT operation"
        if request.landed and request.rid and (risk := self.risk_of_retry(request.table, request.kind, request.name == b"remove")):
            return f"it was not retried, because {risk} a retry could overwrite a newer value"
        if self.closed:
            return "the store was closed during the call"
        if left <= 0.01:
            return "timed out waiting for a response" if code < 0 else "no attempt succeeded before the timeout"
        return ""

    def risk_of_retry(self, table: str, kind: int, is_remove: bool = False) -> str:
        """Returns the circumstance that forbids retrying a write which may have been applied, or an empty string if there is none."""
        if table in self.serial:  # A serial table never applies a write twice.
            return ""
        # A causal context protects later writes only in a table that is known to keep siblings.
        relies_on_id = kind == OVERWRITE or kind == WRITE and self.latest_wins.get(table, True)
        since = REMOVES_SINCE if is_remove and kind == WRITE else REPEATED_SINCE
        if relies_on_id and self.has_node_before(since, self.ring.nodes or self.ring.seeds):
            return "at a node of an older release"
        return ""

    def spend_retry(self) -> str:
        """Charges a retry to the store's budget, or returns the reason to stop if the budget is exhausted. Retries after a rate limit are
        not charged, because one throttled table would use up the whole budget."""
        if self.budget < 1:
            return "retries are suspended because too many calls are failing"
        self.budget -= 1
        return ""

    def failure(self, why: str, code: int, landed: str, tries: List[Tuple[str, str]], bad: Optional[Fields] = None) -> AshlarError:
        code, reason = max(code, 0), codec.refusal(bad)[3] if bad and bad[api.STORE_ERROR_ERROR_CODE] == code else ""
        if landed:
            return OutcomeUnknown(f"the write may or may not have been applied: {why}", code, tries, reason)
        if code and code not in LATER and code not in ELSEWHERE and code != NO_SPACE:
            return rejection(tries[-1][1], code, tries[:-1], reason)
        return Unavailable(why, code, tries, reason)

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
        """Fetches the ring before the store's first call. While one call does so, concurrent calls go to any node without waiting. With
        `needed`, as for a CRDT operation, each call fetches the ring itself. So it does until the ring has shown that the application's data
        centre exists, and raises Rejected if it does not."""
        if not (needed or self.is_centre_unseen) and not self.turn("asking", limits.end):
            return
        try:
            answer = yield from self.call(Try(b"ring", "", b"", 0), None, limits._replace(is_optional=False))
        except NotAuthorized:
            raise  # Fetching the ring needs no permission, so every other call of this client would be denied too.
        except Rejected:
            self.mapped = True  # The node is too old to report the ring, but any node accepts any request.
        else:
            if self.lacks_centre(answer):
                raise Rejected(f"no node is in the data centre {self.centre!r}: set datacentre= to one of {', '.join(centres_of(answer))}")
            self.adopt_ring(answer)
            self.mapped = True
        finally:
            self.asking = 0.0

    def lacks_centre(self, answer: Fields) -> bool:
        """Whether a ring shows that the application's data centre does not exist. One that has existed before does not count."""
        centres = centres_of(answer) if self.is_centre_unseen else []
        if self.centre in centres:
            self.is_centre_unseen = False
        return bool(centres) and self.is_centre_unseen

    def turn(self, what: str, end: float) -> bool:
        """Reserves the fetching of the ring for this call, and returns False if another call has reserved it. `what` names the attribute
        that holds the reservation. The reservation expires at `end`, because an interrupted call may never clear it."""
        with self.lock:
            if getattr(self, what) > self.clock():
                return False
            setattr(self, what, end)
            return True

    def renew(self, node: str, end: float, kind: int) -> Steps[None]:
        """Refreshes the ring from the node that has just responded, unless another call is already doing so. `kind` is the kind of the
        request that was just answered. If that was a write, cancelling the refresh tells the application that it may have been applied."""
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
            if good and self.lacks_centre(good):
                self.mapped = False  # This call has succeeded already, so the next one reports the error.
            elif good:
                self.adopt_ring(good)
        except Lost:  # A stale ring costs at most one extra hop.
            self.again = max(again, began + LATER_MIN)
        finally:
            self.learning = 0.0

    def adopt_ring(self, answer: Fields) -> None:
        members = answer.get(api.RING_RESPONSE_MEMBERS)
        # A response without members means that nothing has changed, and one with a lower epoch comes from a node that is behind.
        if members and answer.get(api.RING_RESPONSE_EPOCH, 0) >= self.ring.epoch:
            if not self.centre:
                self.centre = next((text(one.get(api.RING_MEMBER_DATACENTRE)) for one in members if one.get(api.RING_MEMBER_NODE) == self.first), "")
            before, self.ring = self.ring, Ring(self.seeds, answer, self.centre, self.reached)
            # Keep the serial tables that are known only from a read, because they may be newer than this ring.
            self.serial = self.serial - before.serial | self.ring.serial
            self.left(set(before.nodes) - set(self.ring.nodes))
            if before.epoch and before.epoch != self.ring.epoch:
                log.info("the ring has epoch %d and %d nodes", self.ring.epoch, len(self.ring.nodes))
        if self.ring.whole and self.ring.epoch:
            self.later = LATER_MIN
        else:  # The node does not know all addresses yet, so fetch the ring again later.
            self.again, self.later = self.clock() + self.later, min(2 * self.later, LATER_MAX)
