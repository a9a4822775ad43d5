"""Keeps a client that takes the same lock again and again from starving the waiters of other clients.

A waiter must learn of the release and read the key before it writes, so it always loses against the previous holder. After a streak of
acquisitions, that holder therefore leaves the lock free for a moment.
"""
from __future__ import annotations

from typing import Callable, Dict, Hashable, Tuple

STREAK = 0.5  # the seconds after which a streak is interrupted by a pause
ROUND_TRIPS, PAUSE_MIN, PAUSE_MAX = 4, 0.025, 0.2  # The pause lasts this many times as long as the release took, within these seconds.
REMEMBERED_MAX = 1024  # the maximum number of locks whose streak is remembered


class Streaks:
    def __init__(self, clock: Callable[[], float]) -> None:
        self.clock = clock
        self.released: Dict[Hashable, Tuple[float, float]] = {}  # for each lock, when its streak began and when a pause would end

    def resume(self, subject: Hashable) -> Tuple[float, float]:
        """Returns when the streak of the next acquisition has begun, and the seconds to pause before it."""
        (since, until), now = self.released.pop(subject, (0.0, 0.0)), self.clock()
        if now >= until:
            return now, 0.0
        return (since, 0.0) if now < since + STREAK else (until, until - now)

    def record_release(self, subject: Hashable, since: float, began: float) -> None:
        if len(self.released) >= REMEMBERED_MAX:
            self.released.clear()
        now = self.clock()
        self.released[subject] = since, now + min(max(ROUND_TRIPS * (now - began), PAUSE_MIN), PAUSE_MAX)
