"""Removes many entries of a cache with few requests.

The API has no batch removal, so the values are rewritten in batches with the shortest TTL, and the call waits until they have expired. The
whole value is rewritten, because older libraries would return a placeholder as cached data.
"""
from __future__ import annotations

from typing import List, Sequence

from . import _api as api
from ._batches import MULTI_PUT, parts, remove_many
from ._calls import Calls
from ._codec import text
from ._entry import Entry
from ._lists import Cursor, range_of
from ._rules import Steps
from ._values import ttl_fields
from .blocking import Table
from .errors import NO_SPACE, AshlarError, Rejected, Unavailable

EXPIRED = 1  # seconds until every node has let the values expire
FEW = 100    # Up to this many entries are removed one by one, which is faster than waiting for them to expire.
SHORTEST_TTL = ttl_fields(0.001, api.PUT_ITEM_TTL_S, api.PUT_ITEM_TTL_MS)


class Removal:
    """Removes cache entries. Each write carries the causal context of the entry's read, so a value that is written meanwhile survives."""

    def __init__(self, calls: Calls[bytes]) -> None:
        self.calls, self.gone_at = calls, 0.0

    def expire(self, entries: Sequence[Entry[bytes]]) -> Steps[Sequence[Entry[bytes]]]:
        """Rewrites the entries with the shortest TTL, and returns those for which that failed. They must be removed one by one, which works
        even in a table that has reached its quota."""
        items = [(one.key_bytes, text(api.PUT_ITEM_KEY, one.key_bytes) + text(api.PUT_ITEM_VALUE, one.value_or(b""))
                  + text(api.PUT_ITEM_CONTEXT, one._context) + SHORTEST_TTL + b"\0") for one in entries]
        yield from self.calls.ready(entries[0].key_bytes, self.calls.limits(None, None))
        try:
            _, failed = yield from parts(self.calls, MULTI_PUT, items, self.calls.limits(None, None))
        except AshlarError as why:
            if why.code != NO_SPACE:
                raise
            return entries
        self.gone_at = self.calls.core.clock() + EXPIRED
        return [entries[place] for place in failed]

    def remove(self, entries: Sequence[Entry[bytes]]) -> Steps[None]:
        if len(entries) > FEW or entries and self.gone_at:
            entries = yield from self.expire(entries)
        for entry in entries:
            yield from self.calls.remove_read(entry, self.calls.limits(None, None))

    def remove_many(self, entries: Sequence[Entry[bytes]]) -> Steps[None]:
        yield from self.remove(entries)
        if self.gone_at:
            yield max(self.gone_at - self.calls.core.clock(), 0.0)

    def remove_all(self, cursor: Cursor[bytes]) -> Steps[None]:
        entries: List[Entry[bytes]] = []
        while not cursor.ended:
            entries += yield from cursor.scan()
            if len(entries) > FEW:
                yield from self.remove(entries)
                entries = []
        yield from self.remove_many(entries)


def remove_prefix(table: Table[bytes], prefix: str) -> None:
    table._run(Removal(table._calls).remove_all(Cursor(table._calls, range_of(prefix, None, None), None, None, None, keys_only=False)))


def remove_keys(table: Table[bytes], keys: Sequence[str]) -> None:
    try:
        entries = table.get_many(dict.fromkeys(keys)) if len(keys) > FEW else None
    except (Rejected, Unavailable):  # One invalid or unreadable key must not keep the others from being removed.
        entries = None
    if entries is None or any(one.degraded and not one.exists for one in entries):
        table._run(remove_many(table._calls, keys, None, None, skips_missing=False))
    else:
        table._run(Removal(table._calls).remove_many([one for one in entries if one.exists]))
