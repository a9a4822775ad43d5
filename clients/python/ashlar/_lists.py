"""Scans of a prefix or a key range, page by page. A scan within one key group is sorted, and is sent to a replica of that group."""
from __future__ import annotations

import base64
import os
import re
from typing import Generic, Iterator, List, NamedTuple, Optional, TypeVar

from . import _api as api
from ._calls import Calls, reading
from ._codec import flag, i32, text
from ._entry import Entry
from ._rules import Steps, Try
from ._values import Key, Quorum, key_bytes
from .errors import AshlarError, Rejected

V = TypeVar("V")
ASKED_MAX = 2**31 - 1  # The largest limit that a request can carry. The node's own page size still applies.


class Page(Generic[V]):
    """One page of `entries`. `next` is a URL-safe token to pass as `after` for the following page, or None on the last page."""

    __slots__ = ("entries", "next")

    def __init__(self, entries: List[Entry[V]], behind: bytes) -> None:
        self.entries, self.next = entries, base64.urlsafe_b64encode(behind).decode().rstrip("=") or None

    def __iter__(self) -> Iterator[Entry[V]]:
        return iter(self.entries)


class Range(NamedTuple):
    """The keys of a scan: those with the prefix, from `first` (inclusive) to `below` (exclusive)."""

    prefix: bytes
    first: bytes
    below: Optional[bytes]
    reverse: bool


def range_of(prefix: Key, from_key: Optional[Key], to_key: Optional[Key], reverse: bool = False) -> Range:
    first, below = key_bytes(from_key or b""), key_bytes(to_key or b"") or None
    # All keys in a range share the common prefix of its bounds, which may identify a key group.
    return Range(key_bytes(prefix) or os.path.commonprefix([first, below or b""]) or b"", first, below, bool(reverse))


class Cursor(Generic[V]):
    """The progress of a scan. Each page gets the full timeout."""

    def __init__(self, calls: Calls[V], keys: Range, limit: Optional[int], timeout: Optional[float], quorum: Optional[Quorum],
                 keys_only: bool = False) -> None:
        if limit is not None and not (isinstance(limit, int) and limit > 0):
            raise Rejected(f"limit must be a positive integer, not {limit!r}")
        self.calls, self.keys, self.left, self.keys_only = calls, keys, limit, keys_only
        self.timeout, self.quorum = timeout, quorum
        self.place, self.ended = b"", keys.below is not None and keys.below <= keys.first

    def scan(self) -> Steps[List[Entry[V]]]:
        """Fetches the next page, which may be empty. It never fetches more entries than it returns, so that the page token (`place`) can
        resume the scan without a gap."""
        calls, keys = self.calls, self.keys
        asked = 0 if self.left is None else min(self.left, ASKED_MAX)
        before = b"".join((calls._name, text(api.SCAN_REQUEST_PAGE, self.place) if self.place else b"", i32(api.SCAN_REQUEST_LIMIT, asked),
                           text(api.SCAN_REQUEST_PREFIX, keys.prefix) if keys.prefix else b"",
                           flag(api.SCAN_REQUEST_REVERSE, True) if keys.reverse else b"",
                           flag(api.SCAN_REQUEST_KEYS_ONLY, True) if self.keys_only else b""))
        ends = (text(api.SCAN_REQUEST_FROM_KEY, keys.first) if keys.first else b"") + (text(api.SCAN_REQUEST_TO_KEY, keys.below) if keys.below else b"")
        limits = reading(calls.limits(self.timeout, self.quorum))
        if not calls.core.mapped:
            yield from calls.core.first_ring(limits, False)  # The ring says which tables have key groups.
        group = calls.core.ring.group_of_prefix(calls.table, keys.prefix)
        good = yield from calls.core.call(Try(b"scan", calls.table, before, api.SCAN_REQUEST_OPTIONS, after=ends), group, limits)
        found = good.get(api.SCAN_RESPONSE_ENTRIES) or []
        if self.left is not None:
            found = found[:self.left]
            self.left -= len(found)
        self.place = good.get(api.SCAN_RESPONSE_PAGE, b"")
        self.ended = not self.place or self.left == 0
        return [Entry(calls, one[api.SCAN_ENTRY_KEY], one.get(api.SCAN_ENTRY_VALUES) or [], one.get(api.SCAN_ENTRY_CONTEXT, b"")) for one in found]


def page(cursor: Cursor[V], after: Optional[str]) -> Steps[Page[V]]:
    if after:
        if not re.fullmatch(r"[\w-]+", after, re.ASCII) or len(after) % 4 == 1:
            raise Rejected("after must be the `next` token of a page")
        cursor.place = base64.urlsafe_b64decode(after + "==")
    entries: List[Entry[V]] = []
    while not cursor.ended:
        entries += yield from cursor.scan()
    return Page(entries, cursor.place)


def count(cursor: Cursor[V]) -> Steps[int]:
    found = 0
    while not cursor.ended:
        found += len((yield from cursor.scan()))
    return found


def remove_all(cursor: Cursor[V]) -> Steps[int]:
    """Removes each key with the causal context from the scan, so that concurrent writes survive."""
    calls, keys, removed = cursor.calls, cursor.keys, 0
    if not (keys.prefix or keys.first or keys.below):
        raise Rejected("remove_all requires a prefix or a range: to remove a whole table, use `ashlar table drop`")
    try:
        while not cursor.ended:
            for entry in (yield from cursor.scan()):
                removed += yield from calls.remove_read(entry, calls.limits(cursor.timeout, cursor.quorum))
    except AshlarError as why:
        if removed:
            why.args = (f"{removed} keys were removed before the call failed; call it again to remove the rest: {why.args[0]}",)
        raise
    return removed
