"""Locks in a serial table. A lock is a value with a TTL, which its holder renews and finally removes.

The value identifies the holder, so after a write with an unknown outcome a read shows who has the lock. The waiters of one store queue up,
and only the first of them sends requests.
"""
from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from concurrent.futures import Future
from typing import Any, Awaitable, Callable, Coroutine, Generator, Optional, Set

from ._around import Run, RunTask
from ._calls import Calls
from ._contention import Queue, Wait
from ._entry import VALUE, WRITTEN, Entry
from ._nodes import log
from ._rules import TAIL, Limits, Steps
from ._values import Key, Ttl, duration, key_bytes, seconds_of
from ._waits import PAUSE_MAX, WAIT, Backoff, LockWaiter, until_expiry
from .errors import CONFLICT, AshlarError, KeyTaken, LockLost, OutcomeUnknown, Rejected, Unavailable

BACKGROUND: Set["asyncio.Task[None]"] = set()  # Keeps the tasks alive, because an event loop holds only weak references to them.
RELEASES = 3  # the number of attempts to release a lock; one may conflict with a renewal that is still in flight
SALT = os.urandom(8)
RIVAL = 17  # the number of leading bytes of a lock's value that identify the holder's client and event loop


def running_loop() -> int:
    try:
        return id(asyncio.get_running_loop())
    except RuntimeError:
        return 0


class Lease:
    """The state of one lock. Its methods yield their I/O steps (see _rules.py), so that the blocking and the asyncio client share them."""

    def __init__(self, calls: Calls[Any], key: Key, ttl: Ttl, timeout: Optional[float]) -> None:
        self.calls, self.key, self.ttl, self.clock = calls, key_bytes(key), duration("ttl", ttl), calls.core.clock
        self.timeout = calls._timeout if timeout is None else timeout
        self.loop = running_loop()
        queue = hash((SALT, os.getpid(), id(calls.core), self.loop)) % 2**64
        self.holder = b'"%016x%s"' % (queue, os.urandom(8).hex().encode())  # The quotes make the value readable both as text and as JSON.
        self.context, self.token, self.released = b"", 0, False
        # When the lock expires. The TTL is counted from just before the write was sent, so the holder sees the lock expire no later than
        # the nodes do.
        self.until = 0.0
        self.why = ""  # why the last renewal failed, or empty if it succeeded
        self.unknown: Optional[OutcomeUnknown] = None  # The last attempt to acquire the lock that may have been applied.
        self.process = os.getpid()
        self.streak_began = 0.0

    @property
    def is_inherited(self) -> bool:
        """Whether this is the copy in a forked child. The lock belongs to the parent alone."""
        return self.process != os.getpid()

    @property
    def held(self) -> bool:
        return not self.released and self.clock() < self.until and not self.is_inherited

    def limits(self, most: float = float("inf")) -> Limits:
        return self.calls.limits(max(min(self.timeout, most), 0.001), None)

    def mine(self) -> Entry[Any]:
        """Returns a new entry for the held lock. Entries are not shared, because a renewal and the release may run concurrently."""
        return Entry(self.calls, self.key, [{VALUE: self.holder}], self.context)

    def is_mine(self, entry: Entry[Any]) -> bool:
        return entry.exists and entry._versions[0][VALUE] == self.holder

    def claim(self, entry: Entry[Any], limits: Limits) -> Steps[float]:
        """Writes the lock if the key is unchanged. Returns the time until which the lock is held, or 0 if the key has changed."""
        began = self.clock()
        if not (yield from self.calls.replace_if_unchanged(entry, self.holder, self.ttl, limits, only_serial=True)):
            return 0.0
        self.context = entry._context
        return began + self.ttl

    def lock(self, wait: Optional[Ttl]) -> Steps[None]:
        seconds = 2 * self.ttl if wait is None else seconds_of(wait)
        if not seconds >= 0:
            raise Rejected(f"wait must be a positive number of seconds, or 0 for a single attempt, not {wait}")
        # Each event loop has its own queue, because a loop that has stopped would hold up the others.
        core, subject, end = self.calls.core, (self.calls.table, self.key, self.loop), self.clock() + seconds
        waiter, waiters = LockWaiter(self.calls, self.key, self.timeout), core.lock_waiters
        turn: "Future[None]" = Future()
        turn.set_running_or_notify_cancel()  # Mark the future as running, so that cancelling an asyncio wait for it does not cancel it.
        try:
            queue = waiters.join(subject, turn)
            # The first waiter is skipped if it makes no progress for this long, for example because a hook blocks its thread.
            stall = WAIT + 3 * self.timeout
            while not turn.done() and self.clock() < end and not core.closed:
                yield Wait(turn, max(min(queue.moved + stall, end) - self.clock(), 0.001))
                waiters.skip_stalled(subject, queue, stall)
            self.streak_began, pause = core.lock_streaks.resume((self.calls.table, self.key))
            if pause:
                yield pause
            yield from self.contend(waiter, queue, seconds, end)
        finally:
            waiters.leave(subject, turn)

    def contend(self, waiter: LockWaiter, queue: Queue, seconds: float, end: float) -> Steps[None]:
        """Tries to take the lock until `end`, and at least once."""
        looks, backoff = False, Backoff()
        while True:
            failure: Optional[AshlarError] = None
            queue.moved = self.clock()
            try:
                limits = self.calls.limits(self.timeout, None)._replace(first=waiter.responsive_node())
                yield from self.calls.only_serial("lock", self.key, limits)
                entry = (yield from self.look(waiter, limits)) if looks else Entry(self.calls, self.key, [], b"")
                waiter.observe(entry._versions[0][VALUE][:RIVAL] if entry.exists else None)
                if not entry.exists or self.is_mine(entry):
                    self.until = yield from self.claim(entry, self.limits()._replace(first=waiter.responsive_node()))
                    if self.held:
                        self.token = entry._versions[0][WRITTEN]
                        return
                    if self.until:
                        failure = Unavailable(f"the response took longer than the lock's TTL of {self.ttl:g} s")
            except (Unavailable, OutcomeUnknown) as why:
                failure = why
                if isinstance(why, OutcomeUnknown):
                    self.unknown = why
            left = end - self.clock()
            if left <= 0 and failure:
                raise Unavailable(f"the lock was not acquired within {seconds:g} s: {failure.args[0]}", failure.code, failure.tries, failure.reason)
            if left <= 0:
                raise KeyTaken(f"another client still holds the lock after {seconds:g} s: try again later, or use a longer wait", CONFLICT)
            if failure:
                yield min(backoff.pause(), left)
            else:
                yield from waiter.released(min(left, until_expiry([entry])))
            looks = True

    def look(self, waiter: LockWaiter, limits: Limits) -> Steps[Entry[Any]]:
        """Reads the lock's key. While the waiter polls, this read is its only way to notice a node that hangs, so the read first uses a
        short timeout."""
        if waiter.is_polling:
            grace = min(waiter.polls.grace, self.timeout)
            with contextlib.suppress(Unavailable):  # The nodes may only be slow or distant, so fall back to the full timeout.
                return (yield from self.calls.read(self.key, limits._replace(end=min(limits.end, self.clock() + 3 * grace), share=max(grace - TAIL, TAIL))))
            limits = self.limits()._replace(first=waiter.responsive_node())
        return (yield from self.calls.read(self.key, limits))

    def left_behind(self, failure: BaseException) -> Optional[OutcomeUnknown]:
        """After lock() has failed or was cancelled, returns the OutcomeUnknown of a write that may still have acquired the lock, or None if
        there is no such write."""
        return failure.__cause__ if isinstance(failure.__cause__, OutcomeUnknown) else self.unknown

    def abandon(self) -> Steps[None]:
        """Releases a lock that was acquired after its caller had given up."""
        limits = self.limits()
        entry = yield from self.calls.read(self.key, limits)
        if self.is_mine(entry):
            yield from self.calls.remove_read(entry, limits)

    def due(self) -> float:
        """Returns the seconds until the next renewal, which is due after a third of the TTL, or soon after a failed renewal."""
        left = self.until - self.clock()
        return max(left - 2 * self.ttl / 3, min(self.ttl / 20, left, PAUSE_MAX) if self.why else 0.0, 0.0)

    def renew(self) -> Steps[None]:
        try:
            until = yield from self.claim(self.mine(), self.limits(self.until - self.clock()))
            if not until:
                entry = yield from self.calls.read(self.key, self.limits(self.until - self.clock()))
                if self.is_mine(entry):  # The key was changed by an earlier renewal whose response was lost.
                    self.context, self.why = entry._context, "the response to a renewal was lost"
                else:
                    self.until, self.why = 0.0, "it was removed or has expired"
            elif self.held:  # A lock that the application may have seen as lost must never become held again.
                self.until, self.why = until, ""
        except AshlarError as why:
            self.why = str(why)

    def release(self) -> Steps[None]:
        if self.released:
            return
        held, self.released, removed, began = self.held, True, False, self.clock()
        try:
            entry, limits = self.mine(), self.limits()
            for _ in range(RELEASES):
                removed = yield from self.calls.remove_read(entry, limits)
                if removed or not self.is_mine(entry := (yield from self.calls.read(self.key, limits))):
                    break
        except AshlarError as why:  # The application's work is done and the lock will expire, so this is only logged.
            log.warning("a lock in table %s could not be released, and will expire within %g s: %s", self.calls.table, self.ttl, why)
            removed = True
        self.calls.core.lock_streaks.record_release((self.calls.table, self.key), self.streak_began, began)
        if not (held and removed):
            why_not = "it was removed or has expired" if held else self.why or "the process was paused or too busy to renew it in time"
            raise LockLost(f"the lock with a TTL of {self.ttl:g} s was lost before it was released, so another client may have held it: {why_not}")


class Lock:
    """A lock that has been acquired. A thread renews it until release(), which is called at the end of a `with` block.

    token  a fencing token, higher than that of any earlier holder. The protected resource should reject lower ones
    lost   a threading.Event that is set if the lock is lost
    """

    def __init__(self, lease: Lease, run: Run) -> None:
        self._lease, self._run, self._over = lease, run, threading.Event()
        self.token, self.lost = lease.token, threading.Event()
        threading.Thread(target=self._keep, name="ashlar-lock", daemon=True).start()

    @staticmethod
    def take(lease: Lease, wait: Optional[Ttl], run: Run, run_waiting: Run) -> Lock:
        """Acquires the lock. `run_waiting` must have a separate connection for long polls."""
        def clean_up(unknown: OutcomeUnknown) -> None:
            with contextlib.suppress(AshlarError):  # If this fails, the lock expires with its TTL.
                if unknown.settle():
                    run(lease.abandon())
        try:
            run_waiting(lease.lock(wait))
        except BaseException as why:
            if unknown := lease.left_behind(why):
                threading.Thread(target=clean_up, args=(unknown,), name="ashlar-lock", daemon=True).start()
            raise
        return Lock(lease, run)

    @property
    def held(self) -> bool:
        """False as soon as another client could have acquired the lock."""
        return self._lease.held

    def _keep(self) -> None:
        try:
            while not self._over.wait(self._lease.due()) and self.held:
                self._run(self._lease.renew())
        finally:
            if not self._over.is_set():
                self.lost.set()

    def release(self) -> None:
        """Releases the lock. Raises LockLost if it was not held throughout. In a forked child it does nothing."""
        if self._lease.is_inherited:
            return
        self._over.set()
        try:
            self._run(self._lease.release())
        except LockLost:
            self.lost.set()
            raise

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, kind: object, *why: object) -> None:
        try:
            self.release()
        except LockLost:
            if kind is None:  # An exception from the block takes precedence.
                raise


def in_background(work: Coroutine[Any, Any, None]) -> "asyncio.Task[None]":
    task = asyncio.ensure_future(work)
    BACKGROUND.add(task)
    task.add_done_callback(BACKGROUND.discard)
    # Retrieve any exception, because nobody may await the task and asyncio would then log it.
    task.add_done_callback(lambda done: done.cancelled() or done.exception())
    return task


class TaskLock:
    """The asyncio form of ashlar.Lock. A task renews it, and `lost` is an asyncio.Event."""

    def __init__(self, lease: Lease, run: RunTask) -> None:
        self._lease, self._run, self._over = lease, run, asyncio.Event()
        self.token, self.lost = lease.token, asyncio.Event()
        self._keeper = asyncio.ensure_future(self._keep())

    @staticmethod
    async def take(lease: Lease, wait: Optional[Ttl], run: RunTask, run_waiting: RunTask) -> TaskLock:
        async def clean_up(unknown: OutcomeUnknown) -> None:
            if await unknown.settle():
                await run(lease.abandon())
        try:
            await run_waiting(lease.lock(wait))
        except (asyncio.CancelledError, AshlarError) as why:
            if unknown := lease.left_behind(why):
                in_background(clean_up(unknown))
            raise
        return TaskLock(lease, run)

    @property
    def held(self) -> bool:
        """False as soon as another client could have acquired the lock."""
        return self._lease.held

    async def _keep(self) -> None:
        try:
            while True:
                await asyncio.sleep(self._lease.due())
                if not self.held:
                    return
                await self._run(self._lease.renew())
        finally:
            if not self._over.is_set():
                self.lost.set()

    async def release(self) -> None:
        """Releases the lock, even if the calling task is cancelled. Raises LockLost if it was not held throughout."""
        if self._lease.is_inherited:
            return
        self._over.set()
        self._keeper.cancel()
        await asyncio.shield(in_background(self._release()))

    async def _release(self) -> None:
        try:
            await self._run(self._lease.release())
        except LockLost:
            self.lost.set()
            raise


class Locking:
    """The result of lock() with asyncio. Use it in `async with`, or await it."""

    def __init__(self, take: Callable[[], Awaitable[TaskLock]]) -> None:
        self._take = take

    def __await__(self) -> Generator[Any, None, TaskLock]:
        return self._take().__await__()

    async def __aenter__(self) -> TaskLock:
        self._lock = await self._take()
        return self._lock

    async def __aexit__(self, kind: object, *why: object) -> None:
        try:
            await self._lock.release()
        except LockLost:
            if kind is None:  # An exception from the block takes precedence.
                raise
