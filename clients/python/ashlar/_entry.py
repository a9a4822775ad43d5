"""The result of a read: a key's versions, and the causal context that the next write needs."""
from __future__ import annotations

import math
import time
from datetime import datetime, timedelta, timezone
from typing import Any, Dict, Generic, List, Optional, Protocol, Tuple, TypeVar, Union

from . import _api as api

V = TypeVar("V")
W = TypeVar("W")
VALUE, WRITTEN, EXPIRES = api.VERSION_VALUE_VALUE, api.VERSION_VALUE_WRITTEN_US, api.VERSION_VALUE_EXPIRES_US
NOT_YET: Any = object()
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def key_text(key: bytes) -> str:
    """Decodes a key. Bytes that are not valid UTF-8 become surrogate escapes, as in Python's file names."""
    return key.decode("utf-8", "surrogateescape")


class Origin(Protocol[V]):
    """The table that an entry was read from, which decodes its values and resolves its siblings."""

    core: Any
    table: str
    merge: Any
    load: Any

    def resolved_value(self, entry: Entry[V]) -> Optional[V]: ...


class Entry(Generic[V]):
    """A key and its value. It carries the causal context of the read, so `table.save(entry)` replaces exactly the version that was read.

    `degraded` is true if fallback nodes made up the quorum of the read, which may then have missed a write or a removal."""

    __slots__ = ("key_bytes", "degraded", "_calls", "_context", "_versions", "_value", "_stored")

    def __init__(self, calls: Origin[V], key: bytes, versions: List[Dict[int, Any]], context: bytes, degraded: bool = False) -> None:
        self.key_bytes, self._calls, self._versions, self._context = key, calls, versions, context
        self.degraded = degraded
        self._value: Any = NOT_YET
        self._stored = len(versions)  # the number of versions that were read, including equal ones
        if len(versions) > 1:  # A retried write may have been stored twice, so equal values are deduplicated.
            versions = sorted(versions, key=lambda version: version.get(WRITTEN, 0))
            self._versions = list({version[VALUE]: version for version in versions}.values())

    @property
    def key(self) -> str:
        """The key as text. `key_bytes` has it as bytes."""
        return key_text(self.key_bytes)

    @property
    def exists(self) -> bool:
        return bool(self._versions)

    def __bool__(self) -> bool:
        """Whether the key exists, even if its value is empty."""
        return self.exists

    def value_or(self, default: W) -> Union[V, W]:
        """The value, or `default` if the key does not exist."""
        return self.value if self.exists else default  # type: ignore[return-value]

    @property
    def value(self) -> Optional[V]:
        """The value, or None if the key does not exist. Siblings are resolved with the table's `merge`."""
        if self._value is NOT_YET:
            self._value = self._calls.resolved_value(self)
        value: Optional[V] = self._value
        return value

    @value.setter
    def value(self, value: V) -> None:
        self._value = value

    @property
    def siblings(self) -> List[V]:
        """The distinct values that were read. There are several after concurrent writes."""
        return [self._calls.load(version[VALUE]) for version in self._versions]

    @property
    def written(self) -> Optional[datetime]:
        """When the value was written, by a node's clock. With siblings, the latest of their times."""
        return max((EPOCH + timedelta(microseconds=one[WRITTEN]) for one in self._versions if WRITTEN in one), default=None)

    @property
    def expires(self) -> Optional[datetime]:
        """When the value expires, or None if it has no TTL."""
        end = self._end()
        return EPOCH + timedelta(microseconds=end) if end else None

    def _latest(self) -> Dict[int, Any]:
        """The version that was written last. Every client picks the same one, even if two have the same timestamp."""
        return max(self._versions, key=lambda version: (version.get(WRITTEN, 0), version[VALUE]))

    def _end(self) -> Optional[int]:
        """Returns the expiry time in microseconds since 1970, 0 for no expiry, or None if the table's TTL applies. A merged value lives as
        long as the longest-lived sibling, but with merge="latest" the winning value keeps its own expiry."""
        counted = [self._latest()] if len(self._versions) > 1 and self._calls.merge == "latest" else self._versions
        ends: List[Any] = [one.get(EXPIRES, 0) for one in counted]
        last: Optional[int] = None if not ends or None in ends else 0 if 0 in ends else max(ends)
        return last

    def _remaining_ttl(self) -> Tuple[Optional[int], int]:
        """The remaining TTL in seconds and the expiry time, or two zeros if the value never expires.

        A value that expires has at least one second left. The TTL is None for a new value, which gets the table's TTL."""
        end = self._end()
        return (max(math.ceil(end / 1e6 - time.time()), 1), end) if end else (end, 0)

    def _saved(self, data: bytes, context: bytes, seconds: Optional[float], written: Optional[int] = None) -> None:
        end = self._end()
        if seconds is not None:
            end = int((time.time() + seconds) * 1e6) if seconds else 0
        self._context, self._versions = context, [{VALUE: data, EXPIRES: end}]
        if written:
            self._versions[0][WRITTEN] = written

    def __repr__(self) -> str:
        found = len(self._versions)
        return f"<Entry of table {self._calls.table!r}: {'no value' if not found else 'a value' if found == 1 else f'{found} values'}>"
