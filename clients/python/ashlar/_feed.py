"""Follows the change feed of a table."""
from __future__ import annotations

import collections
from typing import Deque, Generic, List, Literal, Optional, Tuple, TypeVar

from . import _api as api
from ._calls import Calls
from ._codec import Fields, flag, i32, text
from ._entry import Entry, key_text
from ._rules import Steps, Try
from ._values import Quorum, level
from ._waits import PAUSE_MAX, WAIT, Backoff, LongPolls
from .errors import Rejected

V = TypeVar("V")
Kind = Literal["change", "snapshot_begin", "snapshot_end", "progress"]
Share = Optional[Tuple[int, int]]
SHARES_MAX = 65536
LACKING_MAX = 10.0  # seconds after which a feed switches to another node, if its current node cannot reach the change logs of all nodes
QUORUM, LOCAL_QUORUM = level("quorum"), level("local_quorum")


class Change(Generic[V]):
    """An event of a change feed.

    kind      "change": `key` may have changed, and `entry` is its current state, or None if it does not exist
              "snapshot_begin": the whole table follows, mixed with further changes. It replaces a snapshot that has not ended
              "snapshot_end": any key that was not delivered since "snapshot_begin" does not exist
              "progress": only the position has moved
    position  where to resume once this event has been processed; None until the feed has a position
    """

    __slots__ = ("kind", "position", "key_bytes", "entry")

    def __init__(self, kind: Kind, position: Optional[bytes], key_bytes: bytes = b"", entry: Optional[Entry[V]] = None) -> None:
        self.kind, self.position, self.key_bytes, self.entry = kind, position, key_bytes, entry

    @property
    def key(self) -> str:
        """The key as text, which is empty unless the event is a "change". `key_bytes` has it as bytes."""
        return key_text(self.key_bytes)

    @property
    def value(self) -> Optional[V]:
        """The value of `entry`, or None if there is no entry."""
        return None if self.entry is None else self.entry.value

    def __repr__(self) -> str:
        return f"<Change: {self.kind}>"


def share_fields(share: Share) -> bytes:
    if share is None:
        return b""
    if not (isinstance(share, (tuple, list)) and [type(one) for one in share] == [int, int] and 1 <= share[0] <= share[1] <= SHARES_MAX):
        raise Rejected(f"share must be a pair such as (3, 8) for the third of eight shares, with at most {SHARES_MAX} shares, not {share!r}")
    return i32(api.CHANGES_REQUEST_SHARE, share[0]) + i32(api.CHANGES_REQUEST_SHARES, share[1])


class Feed(Generic[V]):
    """The state of an iteration over a change feed. Each run of advance() requests one page and appends its events to `ready`. The state
    stays valid if a run is interrupted at any step."""

    def __init__(self, calls: Calls[V], since: Optional[bytes], share: Share, from_now: bool, follow: bool, timeout: Optional[float],
                 quorum: Quorum) -> None:
        if since is not None and not (isinstance(since, (bytes, bytearray, memoryview)) and since):
            raise Rejected("since must be the non-empty bytes of an event's position, or None to begin with a snapshot")
        self.calls, self.share, self.from_now, self.follow = calls, share_fields(share), from_now, follow
        self.position = None if since is None else bytes(since)
        of_table = level(calls.quorum.consistency)
        inherited = of_table if of_table in (QUORUM, LOCAL_QUORUM) else b""  # A change feed supports only these two consistency levels.
        self.level = inherited if quorum.consistency is None else level(quorum.consistency)  # A feed always counts only replicas.
        # Keep the requests in this data centre unless the level is explicitly quorum. The table's default may be local_quorum, and a feed
        # position issued at that level is valid only in its own data centre.
        self.polls, self.backoff = LongPolls(calls, timeout, None, stays_local=self.level != QUORUM), Backoff()
        self.ready: Deque[Change[V]] = collections.deque()
        self.ended = False
        self.lacking_since: Optional[float] = None

    def request(self) -> Try:
        # The first request does not wait for changes, so that the feed gets a position at once. Otherwise the retry of a failed from_now
        # request would start from a later time and miss changes.
        wait = WAIT if self.follow and self.position else 0.0
        fields = b"".join((self.calls._name, text(api.CHANGES_REQUEST_POSITION, self.position) if self.position else b"",
                           i32(api.CHANGES_REQUEST_LIMIT, 0), self.share, i32(api.CHANGES_REQUEST_WAIT_MS, int(wait * 1000)),
                           flag(api.CHANGES_REQUEST_FROM_NOW, True) if self.from_now and not self.position else b""))
        request = Try(b"changes", self.calls.table, fields, api.CHANGES_REQUEST_OPTIONS)
        request.wait, request.level = wait, self.level
        return request

    def changes(self) -> Steps[None]:
        clock = self.calls.core.clock
        began = clock()
        page = yield from self.polls.attempt(self.request())
        if page is None:
            yield max(self.backoff.pause(), self.polls.retry_after)
            return
        position = page.get(api.CHANGES_RESPONSE_POSITION) or self.position
        self.ready.extend(self.events(page, position))
        self.position, self.ended = position, not self.follow and bool(page.get(api.CHANGES_RESPONSE_CAUGHT_UP))
        self.judge_node(page)
        if self.ready or self.ended or clock() - began > PAUSE_MAX:
            self.backoff.reset()
        else:  # The feed is stalled, as during rebalancing, and the node responded at once. Pause to avoid a busy loop.
            yield self.backoff.pause()

    advance = changes  # The method is defined as `changes` because the `around` hook reports the name of the generator.

    def judge_node(self, page: Fields) -> None:
        """Switches to another node if the feed cannot catch up because the current node cannot reach the change logs of some other
        nodes."""
        if page.get(api.CHANGES_RESPONSE_CAUGHT_UP) or not page.get(api.CHANGES_RESPONSE_UNREACHABLE):
            self.lacking_since = None
            return
        now = self.calls.core.clock()
        if self.lacking_since is None:
            self.lacking_since = now
        is_empty = not page.get(api.CHANGES_RESPONSE_CHANGES) and not page.get(api.CHANGES_RESPONSE_SNAPSHOT_BEGINS)
        if is_empty or now >= self.lacking_since + LACKING_MAX:
            self.lacking_since = None
            self.polls.move_on()

    def events(self, page: Fields, position: Optional[bytes]) -> List[Change[V]]:
        calls, before = self.calls, self.position
        events: List[Change[V]] = [Change("snapshot_begin", before)] if page.get(api.CHANGES_RESPONSE_SNAPSHOT_BEGINS) else []
        for one in page.get(api.CHANGES_RESPONSE_CHANGES) or ():
            key, versions = one[api.SCAN_ENTRY_KEY], one.get(api.SCAN_ENTRY_VALUES)
            events.append(Change("change", before, key, Entry(calls, key, versions, one.get(api.SCAN_ENTRY_CONTEXT, b"")) if versions else None))
        if page.get(api.CHANGES_RESPONSE_SNAPSHOT_ENDS):
            events.append(Change("snapshot_end", before))
        if not events and position != before:
            events.append(Change("progress", before))
        if events:
            events[-1].position = position
        return events
