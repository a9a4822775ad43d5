"""Watches of a key and of a key group, shared by the blocking and the asyncio client."""
from __future__ import annotations

import collections
from typing import Any, Deque, Dict, FrozenSet, Generic, List, Optional, Tuple, TypeVar

from ._calls import Calls
from ._entry import EXPIRES, VALUE, WRITTEN, Entry
from ._lists import Cursor, range_of
from ._rules import Steps
from ._values import Key, Quorum, key_bytes
from ._waits import Backoff, Waiter, until_expiry
from .errors import Rejected, Unavailable

V = TypeVar("V")
T = TypeVar("T")
State = FrozenSet[Tuple[bytes, Optional[int], Optional[int]]]


def state_of(entry: Entry[Any]) -> State:
    return frozenset((one[VALUE], one.get(WRITTEN), one.get(EXPIRES)) for one in entry._versions)


class Watch(Generic[V, T]):
    """The state of a watch. Each run of advance() makes one long poll, reads if something may have changed, and appends any new state to
    `ready`. The state stays valid if a run is interrupted at any step."""

    ended = False

    def __init__(self, calls: Calls[V], key: Key, timeout: Optional[float], quorum: Quorum, is_group: bool) -> None:
        calls.limits(timeout, quorum)  # This rejects invalid arguments before the first iteration.
        # A degraded read could report a removal, or a return to an older value, that never happened.
        self.calls, self.key, self.timeout, self.quorum = calls, key_bytes(key), timeout, quorum._replace(owners_only=True)
        if not self.key:
            raise Rejected("the prefix of a watch must name a key group, such as \"ann/\"" if is_group else "the key must not be empty")
        self.waiter, self.backoff = Waiter(calls, self.key, timeout, is_group), Backoff()
        self.ready: Deque[T] = collections.deque()
        self.states: Optional[Dict[bytes, State]] = None  # the state of each key that existed at the last read
        self.must_read, self.expires_at = False, 0.0

    def read(self) -> Steps[List[Entry[V]]]:
        raise NotImplementedError

    def item(self, differing: List[Entry[V]]) -> T:
        raise NotImplementedError

    def watch(self) -> Steps[None]:
        clock = self.calls.core.clock
        if not self.must_read:
            self.must_read = True  # If the long poll is interrupted after it has seen a write, the next run must still read.
            self.must_read = (yield from self.waiter.wait(max(self.expires_at - clock(), 0.0))) or clock() >= self.expires_at
            if not self.must_read:
                return
        try:
            entries = yield from self.read()
        except Unavailable as why:
            self.waiter.polls.warn(why)
            yield self.backoff.pause()
            return
        self.backoff.reset()
        self.expires_at = clock() + until_expiry(entries)
        before, states = self.states or {}, {one.key_bytes: state_of(one) for one in entries if one.exists}
        found = {**{key: Entry(self.calls, key, [], b"") for key in before}, **{one.key_bytes: one for one in entries}}
        differing = [found[key] for key in sorted(found) if self.states is None or states.get(key) != before.get(key)]
        if differing or self.states is None:
            self.ready.append(self.item(differing))
        self.states, self.must_read = states, False

    advance = watch  # The method is defined as `watch` because the `around` hook reports the name of the generator.


class KeyWatch(Watch[V, Entry[V]]):
    def __init__(self, calls: Calls[V], key: Key, timeout: Optional[float], quorum: Quorum) -> None:
        super().__init__(calls, key, timeout, quorum, is_group=False)

    def read(self) -> Steps[List[Entry[V]]]:
        return [(yield from self.calls.read(self.key, self.calls.limits(self.timeout, self.quorum)))]

    def item(self, differing: List[Entry[V]]) -> Entry[V]:
        return differing[0]


class GroupWatch(Watch[V, List[Entry[V]]]):
    def __init__(self, calls: Calls[V], prefix: Key, timeout: Optional[float], quorum: Quorum) -> None:
        super().__init__(calls, prefix, timeout, quorum, is_group=True)

    def read(self) -> Steps[List[Entry[V]]]:
        cursor = Cursor(self.calls, range_of(self.key, None, None), None, self.timeout, self.quorum)
        entries: List[Entry[V]] = []
        while not cursor.ended:
            entries += yield from cursor.scan()
        yield from self.calls.learn_kind(self.key, self.calls.limits(self.timeout, self.quorum))
        return (yield from self.committed(entries)) if self.calls.serial else entries

    def committed(self, scanned: List[Entry[V]]) -> Steps[List[Entry[V]]]:
        """Returns the committed entries of a key group in a serial table. A scan may show a write or a removal that is not committed, so
        each key that has changed is read again with a get, which goes through the key's leader."""
        known, found = self.states or {}, {one.key_bytes: one for one in scanned}
        for key in sorted({*known, *found}):
            if key not in found or state_of(found[key]) != known.get(key):
                found[key] = yield from self.calls.read(key, self.calls.limits(self.timeout, self.quorum))
        return [one for one in found.values() if one.exists]

    def item(self, differing: List[Entry[V]]) -> List[Entry[V]]:
        return differing
