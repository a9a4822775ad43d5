"""Caches of web frameworks in a table: what `ashlar.django_cache` and `ashlar.flask_cache` have in common.

A life is in seconds: None for ever, and with 0 or less a value is gone at once.
"""
from __future__ import annotations

import contextlib
import itertools
import pickle
import time
import zlib
from typing import Any, Dict, Iterable, List, Mapping, Optional

from ._nodes import log
from .blocking import Store
from .errors import INVALID_REQUEST, AshlarError, OutcomeUnknown, Rejected

Life = Optional[float]
PROTOCOL = 5            # of pickle, not the highest: programs with a newer Python share the table with older ones
COMPRESSED_FROM = 1024  # bytes. An entry has 10 KiB by default, which few pages fit into as they are
TOUCHES = 5             # tries while others write the key
CLEARED_AT_ONCE = 1000  # keys


class NoNumber(Exception):
    """Ends an update of a key that has no value."""


def packed(value: Any) -> bytes:
    data = pickle.dumps(value, PROTOCOL)
    return data if len(data) < COMPRESSED_FROM else min(data, zlib.compress(data), key=len)


def unpacked(data: bytes) -> Any:
    return pickle.loads(data if data.startswith(pickle.PROTO) else zlib.decompress(data))


def is_over(life: Life) -> bool:
    return life is not None and life <= 0


def is_too_large(why: AshlarError) -> bool:
    return isinstance(why, Rejected) and why.code == INVALID_REQUEST


class Cache:
    """All its keys begin with `prefix`: `clear` leaves the others of the table alone."""

    def __init__(self, store: Store, table: str, prefix: str) -> None:
        self.table, self.name, self.prefix = store.table(table, merge="latest"), table, prefix
        self.quiet_until = 0.0

    def get(self, key: str, default: Any = None) -> Any:
        data = self.table.get(self.prefix + key).value
        return default if data is None else unpacked(data)

    def get_many(self, keys: Iterable[str]) -> Dict[str, Any]:
        """Those that are there."""
        wanted = list(keys)
        entries = self.table.get_many(self.prefix + key for key in wanted)
        return {key: unpacked(entry.value) for key, entry in zip(wanted, entries) if entry.value is not None}

    def has(self, key: str) -> bool:
        return self.prefix + key in self.table

    def set(self, key: str, value: Any, life: Life) -> bool:
        """False: the nodes do not take it. The value before it is removed then, since it is out of date."""
        data = packed(value)
        if is_over(life):
            self.delete(key)
            return True
        try:
            self.table.put(self.prefix + key, data, ttl=life or 0)
            return True
        except Rejected as why:
            self.not_stored(why)
            self.delete(key)
            return False

    def set_many(self, values: Mapping[str, Any], life: Life) -> List[str]:
        """Gives the keys whose values the nodes do not take."""
        if is_over(life):
            self.delete_many(values)
            return []
        try:
            self.table.put_many({self.prefix + key: packed(value) for key, value in values.items()}, ttl=life or 0)
            return []
        except Rejected as why:
            if not is_too_large(why):
                raise
            return [key for key, value in values.items() if (not why.failed or self.prefix + key in why.failed) and not self.set(key, value, life)]

    def add(self, key: str, value: Any, life: Life) -> bool:
        """Stores it where nothing is. Of two at the same moment both may hear True, except in a serial table."""
        data, entry = packed(value), self.table.get(self.prefix + key)
        if entry.exists or is_over(life):
            return not entry.exists
        entry.value = data
        try:
            return self.table.save_if_unchanged(entry, ttl=life or 0)
        except OutcomeUnknown as why:  # as when its node was killed
            return bool(why.settle()) if self.table._calls.serial else data in self.table.get(self.prefix + key).siblings
        except Rejected as why:
            self.not_stored(why)
            return False

    def touch(self, key: str, life: Life) -> bool:
        """Gives the value another life. Only if it is unchanged: else it would come back in the place of a newer one."""
        if is_over(life):
            return self.delete(key)
        for _ in range(TOUCHES):
            entry = self.table.get(self.prefix + key)
            if not entry.exists:
                return False
            with contextlib.suppress(OutcomeUnknown):
                if self.table.save_if_unchanged(entry, ttl=life or 0):
                    return True
        return False

    def increase(self, key: str, amount: int) -> Optional[int]:
        """Gives the sum, which lives as long as the number did; None: there is none. Of two at the same moment one may be lost, except in
        a serial table."""
        def change(data: Optional[bytes]) -> bytes:
            if data is None:
                raise NoNumber
            return packed(unpacked(data) + amount)
        try:
            total: int = unpacked(self.table.update(self.prefix + key, change).value_or(b""))
        except NoNumber:
            return None
        return total

    def delete(self, key: str) -> bool:
        return self.table.remove(self.prefix + key)

    def delete_many(self, keys: Iterable[str]) -> None:
        self.table.remove_many(self.prefix + key for key in keys)

    def clear(self) -> None:
        keys = self.table.keys(self.prefix)
        while some := list(itertools.islice(keys, CLEARED_AT_ONCE)):
            self.table.remove_many(some)

    def not_stored(self, why: Rejected) -> None:
        """A page that is too large for the cache is still served. Any other refusal is the program's to hear."""
        if not is_too_large(why):
            raise why
        if time.monotonic() >= self.quiet_until:
            self.quiet_until = time.monotonic() + 60
            log.warning("a value is not cached in table %s: %s", self.name, why)
