"""Long polls, which are calls that a node holds until something is written. Watches, change feeds and lock waiters use them."""
from __future__ import annotations

import math
import random
import time
from typing import Any, Iterable, Optional, Set

from . import _api as api, _codec as codec
from ._calls import Calls
from ._codec import Fields, flag, i32, text
from ._connection import OPENING
from ._contention import Wait
from ._entry import EXPIRES, WRITTEN, Entry
from ._nodes import PATIENCE, log
from ._rules import READ, TAIL, Elsewhere, Lost, Steps, Try
from .errors import NOT_AUTHORIZED, NOT_FOUND, UNAVAILABLE, Rejected, Unavailable

LONG_POLLS = (b"wait_for_write", b"changes")
WAIT = 10.0  # the length of a long poll in seconds; a node that hangs goes unnoticed for this long
LOCK_WAIT = 0.5  # the length of a lock waiter's long poll in seconds, short enough to notice a node that hangs within a second
PAUSE_MIN, PAUSE_MAX = 0.02, 0.5  # seconds; the limits of the random pause between polls or retries
RING_AGE = 60.0  # seconds between checks for a new ring, because the response to a long poll does not report the epoch
OVERDUE_MIN, OVERDUE_MAX = 0.05, 1.0  # seconds between reads of a value that has expired by this machine's clock but not by the node's
# The longest pause of a lock waiter, in seconds, after it has lost the race for the lock once, twice, and more often.
CROWD_PAUSES = (0.05, 0.3, 0.65)
WATCH_EVERY = 12  # A polling lock waiter makes one long poll after this many lost races, so that waiters with long polls cannot starve it.
# A response field that only the in-memory store sets. It cannot hold a long poll, so it returns a future that the next write completes.
NEXT_WRITE = -1


class Backoff:
    """Random pauses whose limit doubles until reset()."""

    def __init__(self) -> None:
        self.limit = PAUSE_MIN

    def reset(self) -> None:
        self.limit = PAUSE_MIN

    def pause(self) -> float:
        limit, self.limit = self.limit, min(2 * self.limit, PAUSE_MAX)
        return random.uniform(0, limit)


class LongPolls:
    """Sends the long polls of one watch, change feed or lock waiter. They go to one node until it fails, because each long poll resumes
    from a token (the mark) that only this node understands. They are retried indefinitely, and so are not charged to the retry budget."""

    def __init__(self, calls: Calls[Any], timeout: Optional[float], key: Optional[bytes], stays_local: bool = False) -> None:
        self.calls, self.core, self.key, self.stays_local = calls, calls.core, key, stays_local
        self.timeout = calls._timeout if timeout is None else timeout
        calls.limits(timeout, None)  # This only validates the timeout.
        self.node, self.failures, self.retry_after, self.quiet_until = "", 0, 0.0, 0.0
        self.tried: Set[str] = set()
        self.left: Set[str] = set()
        self.behind: Set[str] = set()  # the nodes that were passed over since the last success, because they may not know the table yet
        # A long poll is abandoned if its response is this many seconds overdue, or at the timeout if that comes first.
        self.grace = self.least_grace = math.inf

    def attempt(self, request: Try) -> Steps[Optional[Fields]]:
        """Sends one long poll. Returns None after a transient failure, and the caller must then pause for at least `retry_after`. Permanent
        errors are raised."""
        core, self.retry_after = self.core, 0.0
        try:
            if core.closed:
                raise Rejected("the store is closed")
            if not core.mapped:
                yield from core.first_ring(self.calls.limits(self.timeout, None), False)
            good = yield from self.exchange(request)
        except Unavailable as why:
            self.tried.add(self.node)
            self.node, self.failures = "", self.failures + 1
            self.warn(why)
            return None
        self.failures, self.grace = 0, max(self.least_grace, 2 * (core.clock() - request.began - request.wait))
        self.tried.clear()
        self.behind.clear()
        core.answered(self.node)
        if NEXT_WRITE in good:
            yield Wait(good[NEXT_WRITE], request.wait)
            return (yield from self.exchange(request))
        if not core.answer:
            core.again = min(core.again, core.clock() + RING_AGE)
            if core.clock() >= core.again:
                yield from core.renew(self.node, core.clock() + self.timeout, READ)
        return good

    def move_on(self) -> None:
        """Switches away from a node that responds but makes no progress. That node is avoided until all other nodes have also failed to
        make progress."""
        self.left.add(self.node)
        self.node = ""

    def warn(self, why: Unavailable) -> None:
        """Logs a failure at most once a minute, because the application never sees the errors that are retried."""
        if self.core.clock() >= self.quiet_until and not self.core.closed:
            self.quiet_until = self.core.clock() + 60
            log.warning("waiting for changes in table %s failed and will be retried: %s", self.calls.table, why)

    def choose_node(self) -> str:
        core, table = self.core, self.calls.table
        if self.node and not core.is_resting(self.node):
            return self.node
        walk = core.walk(self.key and core.ring.group_of(table, self.key), self.calls.serial)
        if self.stays_local:
            walk = [one for one in walk if not core.ring.is_remote(one)]
        if self.tried.issuperset(walk):
            self.tried.clear()
            core.look_again()
        untried = [one for one in walk if one not in self.tried]
        if self.left.issuperset(untried):
            self.left.clear()
        return next(one for one in untried if one not in self.left)

    def exchange(self, request: Try) -> Steps[Fields]:
        core = self.core
        node = request.node = self.node = self.choose_node()
        request.number, request.began = next(core.numbers) & 0x7FFFFFFF, core.clock()
        request.span = request.whole = request.wait + min(self.grace, self.timeout + TAIL)
        request.end, request.opening = request.began + request.span, min(core.opening(node), max(self.timeout / 4, OPENING))
        request.trace = core.traced()
        good: Optional[Fields] = None
        try:
            good, bad = yield request
            code, sentence = codec.refusal(bad)[:2] if bad else (0, "")
        except Elsewhere:
            self.node = ""
            return (yield from self.exchange(request))
        except Lost as lost:
            bad, sentence = lost.failure, str(lost)
            code = bad[api.STORE_ERROR_ERROR_CODE] if bad else -1
            if self.grace < self.timeout and core.clock() - request.began > 0.9 * request.span:
                self.grace *= 2  # The node may only be slow or distant, so allow it more time in future.
                core.unanswered(node)
            elif not lost.busy and code != NOT_AUTHORIZED:
                core.failed(node, sentence, silent=core.clock() - request.began > 0.9 * min(request.span, request.opening))
        if code == NOT_FOUND and core.new_tables.get(request.table, 0.0) > request.began:
            code = UNAVAILABLE
        core.report(request, self.failures + 1, code)
        if code == NOT_FOUND and core.is_behind(bad) and node not in self.behind:
            self.behind.add(node)  # Each node is passed over only once, so that a dropped table still ends the wait promptly.
            code = UNAVAILABLE
        if good is None:
            self.retry_after = (bad or {}).get(api.STORE_ERROR_RETRY_AFTER_MS, 0) / 1000
            raise core.failure("the call failed", code, "", [(node, sentence)], bad)
        return good


class Waiter:
    """Waits for writes of a key or a key group, and falls back to polling while that is not possible.

    To miss no write, call wait() before the first read, and read whenever it returns True.
    """

    def __init__(self, calls: Calls[Any], key: bytes, timeout: Optional[float], is_group: bool = False) -> None:
        self.polls, self.backoff = LongPolls(calls, timeout, key), Backoff()
        self.subject = calls._name + text(api.WAIT_REQUEST_KEY, key) + (flag(api.WAIT_REQUEST_GROUP, True) if is_group else b"")
        self.mark, self.marked_at = b"", ""

    def wait(self, seconds: float) -> Steps[bool]:
        """Waits for at most `seconds`, and returns False only if nothing was written since the previous call."""
        polls = self.polls
        wait = min(seconds, WAIT) if self.mark else 0.0
        fields = self.subject + (text(api.WAIT_REQUEST_MARK, self.mark) if self.mark else b"") + i32(api.WAIT_REQUEST_WAIT_MS, math.ceil(wait * 1000))
        request = Try(b"wait_for_write", polls.calls.table, fields, 0)
        request.wait = wait
        good = yield from polls.attempt(request)
        if good is None:
            yield min(max(self.backoff.pause(), polls.retry_after), seconds)
            return True
        has_waited = self.marked_at == request.node
        if has_waited:  # A node answers the first request at once, so only a later response shows that its long polls work.
            self.backoff.reset()
        self.mark, self.marked_at = good.get(api.WAIT_RESPONSE_MARK, b""), request.node
        return bool(good.get(api.WAIT_RESPONSE_CHANGED)) or not has_waited


class LockWaiter(Waiter):
    """Waits for a lock's release with short long polls, so that a node that hangs is noticed quickly.

    A release wakes every client that watches the key, but only one of them gets the lock. A waiter that sees the lock pass between other
    clients therefore polls instead, at growing intervals. It watches again when it finds the same holder twice in a row.
    """

    def __init__(self, calls: Calls[Any], key: bytes, timeout: Optional[float]) -> None:
        super().__init__(calls, key, timeout)
        self.polls.grace = self.polls.least_grace = PATIENCE
        self.rival, self.losses, self.is_polling = b"", 0, False

    def observe(self, rival: Optional[bytes]) -> None:
        """Records the result of an attempt, and decides whether to poll or to watch. `rival` identifies the client that holds the lock, and
        is None if the lock was free."""
        has_lost = self.is_polling if rival is None else self.rival not in (b"", rival)
        self.rival, self.losses = rival or self.rival, self.losses + has_lost
        self.is_polling = has_lost and self.losses % WATCH_EVERY != 0

    def responsive_node(self) -> str:
        """Returns the node that the next read and write should try first, or "" for the usual order. The usual first choice, the key's
        leader, may be the node that has just failed to respond."""
        return self.polls.choose_node() if self.mark or self.polls.failures else ""

    def released(self, seconds: float) -> Steps[None]:
        """Returns when the key may have been written, or after `seconds`."""
        if self.is_polling:
            yield min(random.uniform(0.75, 1) * CROWD_PAUSES[min(self.losses, len(CROWD_PAUSES)) - 1], seconds)
            return
        clock = self.polls.core.clock
        end = clock() + min(seconds, WAIT)
        while not (yield from self.wait(min(max(end - clock(), 0.0), LOCK_WAIT))) and clock() < end:
            pass


def until_expiry(entries: Iterable[Entry[Any]]) -> float:
    """Returns the seconds after which entries that were just read must be read again, because the expiry of a value does not end a long
    poll."""
    soonest, now = math.inf, time.time()
    for version in (one for entry in entries for one in entry._versions if one.get(EXPIRES)):
        left, life = version[EXPIRES] / 1e6 - now, (version[EXPIRES] - version.get(WRITTEN, 0)) / 1e6
        if left <= 0:
            left = min(max(-left, OVERDUE_MIN), OVERDUE_MAX)
        # However far this machine's clock is behind, a value cannot have more time left than its full TTL.
        soonest = min(soonest, left, max(life, OVERDUE_MIN) if life > 0 else math.inf)
    return soonest
