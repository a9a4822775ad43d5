"""The change log of an in-memory table, and the positions in it."""
from __future__ import annotations

import contextlib
import itertools
import os
import struct
import weakref
import zlib
from concurrent.futures import Future, InvalidStateError
from typing import Dict, List, NamedTuple, Optional, Tuple

from . import _api as api
from ._memory_merging import Refused
from ._token import HASHED_MAX, token
from .errors import CONFLICT, INVALID_REQUEST

LAYOUT = struct.Struct(">8siiiQ?")
PAGE_MAX = 1000


class Position(NamedTuple):
    log: bytes
    share: int
    shares: int
    level: int
    number: int  # the number of the last write that was delivered
    in_snapshot: bool

    def encoded(self) -> bytes:
        data = LAYOUT.pack(*self)
        return data + zlib.crc32(data).to_bytes(4, "big")

    def covers(self, share: int, shares: int) -> bool:
        return (self.share - 1) * shares <= (share - 1) * self.shares and share * self.shares <= self.share * shares


class ChangeLog:
    """Records the latest write of every key that was ever written, so reading the log from its start yields a snapshot."""

    def __init__(self, separator: bytes) -> None:
        self.separator, self.identity, self.last = separator, os.urandom(8), 0
        self.keys: Dict[bytes, int] = {}  # the number of each key's latest write, in ascending order
        self.groups: Dict[bytes, int] = {}
        self.waiting: "weakref.WeakSet[Future[None]]" = weakref.WeakSet()

    def group_of(self, key: bytes) -> bytes:
        return self.separator and key.partition(self.separator)[0] or key

    def share_of(self, key: bytes, shares: int) -> int:
        return ((token(self.group_of(key)[:HASHED_MAX]) or 0) * shares >> 64) + 1

    def record(self, key: bytes) -> None:
        self.last += 1
        self.keys.pop(key, None)
        self.keys[key] = self.groups[self.group_of(key)] = self.last
        while self.waiting:
            with contextlib.suppress(InvalidStateError, KeyError):  # The waiter may have been cancelled or removed.
                self.waiting.pop().set_result(None)

    def next_write(self) -> "Future[None]":
        future: "Future[None]" = Future()
        self.waiting.add(future)
        return future

    def mark(self, key: bytes, is_group: bool) -> bytes:
        if is_group and self.group_of(key) == key:
            raise Refused(INVALID_REQUEST, "the prefix of a watch must lie within one key group: the table needs group_by, and the prefix its separator")
        return b"%d" % (self.groups.get(self.group_of(key), 0) if is_group else self.keys.get(key, 0))

    def position(self, given: Optional[bytes], share: int, shares: int, level: Optional[int], from_now: bool) -> Position:
        """Returns the position at which a request begins, after validating the `given` one."""
        if level not in (None, api.LEVEL_QUORUM, api.LEVEL_LOCAL_QUORUM):
            raise Refused(INVALID_REQUEST, "a change feed is read with the consistency level quorum or local_quorum")
        if given is None:
            return Position(self.identity, share, shares, level or api.LEVEL_QUORUM, self.last if from_now else 0, not from_now)
        found = Position(*LAYOUT.unpack(given[:-4])) if len(given) == LAYOUT.size + 4 else None
        if not found or found.encoded() != given:
            raise Refused(INVALID_REQUEST, "the position is damaged: follow the table without one to begin with a snapshot")
        if found.log != self.identity:
            raise Refused(CONFLICT, "the position belongs to another table or store: follow the table without one to begin with a snapshot")
        if not found.covers(share, shares):
            raise Refused(CONFLICT, f"the position belongs to share {found.share}/{found.shares}, which does not contain share {share}/{shares}")
        if level not in (None, found.level):
            raise Refused(CONFLICT, "the position belongs to another consistency level")
        return found._replace(share=share, shares=shares)

    def page(self, begin: Position) -> Tuple[List[bytes], Position]:
        """Returns the next keys that changed after the position `begin`, and the new position. A feed that is split gets only its own
        keys."""
        newer = list(itertools.takewhile(lambda key: self.keys[key] > begin.number, reversed(self.keys)))
        some = newer[:-PAGE_MAX - 1:-1]
        number = self.keys[some[-1]] if some else begin.number
        if begin.shares > 1:
            some = [key for key in some if self.share_of(key, begin.shares) == begin.share]
        return some, begin._replace(number=number, in_snapshot=begin.in_snapshot and number < self.last)
