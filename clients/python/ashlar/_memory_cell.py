"""One key of the in-memory store: its versions, and the causal contexts that refer to them."""
from __future__ import annotations

import struct
import time
from typing import Callable, List, Optional

from . import _api as api
from ._codec import Fields
from ._memory_merging import Leaves, kind_of, shown


class Version:
    """One version of a key: a plain value, a CRDT (in `leaves`), or a tombstone, which has neither. `number` is the key's change counter at
    the time of the write."""

    __slots__ = ("number", "value", "written", "expires", "leaves")

    def __init__(self, number: int, value: Optional[bytes] = None, written: int = 0, expires: int = 0, leaves: Optional[Leaves] = None) -> None:
        self.number, self.value, self.written, self.expires, self.leaves = number, value, written, expires, leaves

    def numbers(self) -> List[int]:
        """Returns the change numbers in this version: one for a plain value, or one for each field or element of a CRDT."""
        return [leaf[0] for leaf in self.leaves.values()] if self.leaves else [self.number]

    def fields(self, with_value: bool) -> Fields:
        value = shown(self.leaves) if self.leaves else self.value
        out = {api.VERSION_VALUE_VALUE: value if with_value else b"", api.VERSION_VALUE_WRITTEN_US: self.written,
               api.VERSION_VALUE_KIND: kind_of(self.leaves).encode() if self.leaves else b"plain"}
        return {**out, api.VERSION_VALUE_EXPIRES_US: self.expires} if self.expires else out


def seen(context: bytes) -> Callable[[int], bool]:
    last, *unseen = struct.unpack(f">{len(context) // 8}Q", context) if context else (0,)
    return lambda number: number <= last and number not in unseen


def saw_nothing(context: bytes) -> bool:
    return not any(context)


class Cell:
    """The versions of a key. As on a node, tombstones and expired values stay until a write replaces them. The key's changes are numbered.
    A causal context holds the highest number that the client has seen, followed by any lower numbers that it has not seen."""

    __slots__ = ("last", "versions")

    def __init__(self) -> None:
        self.last = 0
        self.versions: List[Version] = []

    def alive(self) -> List[Version]:
        now = int(time.time() * 1e6)
        return [one for one in self.versions if one.leaves or one.value is not None and not 0 < one.expires <= now]

    def context(self) -> bytes:
        """Returns the causal context for a read, which covers all changes so far."""
        return struct.pack(">Q", self.last)

    def is_seen_by(self, context: bytes) -> bool:
        known = seen(context)
        return all(known(number) for one in self.versions for number in one.numbers())

    def replace(self, context: bytes, value: Optional[bytes], written: int, expires: int) -> bytes:
        """Replaces the versions that the context covers with a value or a tombstone, and returns the context of that write."""
        known = seen(context)
        for one in self.versions:
            if one.leaves:
                one.leaves = {path: leaf for path, leaf in one.leaves.items() if not known(leaf[0])}
        left = [one for one in self.versions if one.leaves or one.leaves is None and not known(one.number)]
        self.last += 1
        self.versions = [*left, Version(self.last, value, written, expires)]
        unseen = {number for one in left for number in one.numbers()}
        return struct.pack(f">{1 + len(unseen)}Q", self.last, *unseen)
