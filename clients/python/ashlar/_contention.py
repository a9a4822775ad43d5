"""Keeps update() fair when many callers change one key of a serial table.

Updates of one key through the same client queue up, so only one of them competes with other processes. After a conflict, an update backs
off for a random time whose upper bound, the backoff window, doubles. The pauses shrink as the call gets older, and a client whose update
has just succeeded pauses before its next update of the key. The calls that have waited longest are therefore the most likely to succeed.
"""
from __future__ import annotations

import collections
import random
import threading
from concurrent.futures import Future
from typing import Callable, Deque, Dict, Generator, Hashable, NamedTuple, Tuple, Union

Subject = Tuple[Hashable, ...]  # identifies a queue: the table, the key and, for a lock, the event loop
WINDOW_MIN, WINDOW_MAX = 0.005, 0.25  # the smallest and the largest backoff window, in seconds
AGEING, SHRINK_MAX = 0.25, 5  # a pause is divided by 1 + (age of the call) / AGEING, but by no more than SHRINK_MAX
STALL = 0.25  # seconds after which the caller at the head of a queue is skipped
FORGET = 1.0  # seconds without an update after which a key no longer counts as contended
REMEMBERED_MAX = 1024  # the maximum number of keys whose backoff window is remembered


class Wait(NamedTuple):
    """A call yields this to make the client wait until `future` is done, but for at most `seconds`."""

    future: "Future[None]"
    seconds: float


class Queue:
    def __init__(self, now: float) -> None:
        self.turns: Deque["Future[None]"] = collections.deque()
        self.moved = now


class Contention:
    """The queues, one for each key, in which a client's updates or lock waiters take turns. All threads and event loops share them."""

    def __init__(self, clock: Callable[[], float]) -> None:
        # The lock is reentrant, because the garbage collector may finalise an abandoned update at any time.
        self.clock, self.lock = clock, threading.RLock()
        self.queues: Dict[Subject, Queue] = {}
        # For each contended key, the backoff window of its last update and when that update ended.
        self.windows: Dict[Subject, Tuple[float, float]] = {}

    def join(self, subject: Subject, turn: "Future[None]") -> Queue:
        with self.lock:
            queue = self.queues.setdefault(subject, Queue(self.clock()))
            queue.turns.append(turn)
            if len(queue.turns) == 1:
                turn.set_result(None)
            return queue

    def leave(self, subject: Subject, turn: "Future[None]") -> None:
        with self.lock:
            queue = self.queues.get(subject)
            if not queue or turn not in queue.turns:
                return
            queue.turns.remove(turn)
            if not queue.turns:
                del self.queues[subject]
            elif not queue.turns[0].done():
                queue.moved = self.clock()
                queue.turns[0].set_result(None)

    def skip_stalled(self, subject: Subject, queue: Queue, stall: float = STALL) -> None:
        """Removes the head of the queue if it has stalled. Its update function may be slow, or may itself update the same key."""
        with self.lock:
            stalled = queue.turns[0] if queue.turns and self.clock() >= queue.moved + stall else None
        if stalled:
            self.leave(subject, stalled)


class Contender:
    """The place in the queue and the backoff state of one call of update(), or of one save of a large session."""

    def __init__(self, shared: Contention, subject: Subject) -> None:
        self.shared, self.subject, self.began = shared, subject, shared.clock()
        self.turn: "Future[None]" = Future()
        self.queued, self.conflicts, self.window = False, 0, 0.0

    def queue_up(self, until: float, stall: float = STALL) -> Generator[Union[Wait, float], None, bool]:
        """Waits for this call's turn, and returns False if the turn has not come by `until`."""
        shared, self.queued = self.shared, True
        queue = shared.join(self.subject, self.turn)
        while not self.turn.done():
            if shared.clock() >= until:
                return False
            yield Wait(self.turn, max(min(queue.moved + stall, until) - shared.clock(), 0.001))
            shared.skip_stalled(self.subject, queue, stall)
        window, ended = shared.windows.get(self.subject, (0.0, 0.0))
        now = shared.clock()
        if window and now < ended + FORGET:
            self.window = window
            pause = min(random.uniform(0, window) - (now - min(ended, self.began)), (until - now) / 4)
            if pause > 0:
                yield pause
        return True

    def pause(self) -> float:
        """Seconds to wait after a conflict."""
        self.conflicts += 1
        self.window = min(max(2 * self.window, WINDOW_MIN), WINDOW_MAX)
        return random.uniform(0, self.window) / min(1 + (self.shared.clock() - self.began) / AGEING, SHRINK_MAX)

    def leave(self) -> None:
        if not self.queued:
            return
        shared, window = self.shared, self.window if self.conflicts else self.window / 2
        if window >= WINDOW_MIN:
            if len(shared.windows) >= REMEMBERED_MAX:
                shared.windows.clear()
            shared.windows[self.subject] = window, shared.clock()
        elif self.window:
            shared.windows.pop(self.subject, None)
        shared.leave(self.subject, self.turn)
