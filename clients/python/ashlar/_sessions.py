"""Sessions of web frameworks in a table: what `ashlar.django` and `ashlar.flask` have in common.

A session is stored with the time of each of its keys, so that requests at the same time lose no change of each other. One that has
ended leaves a mark, which counts more than whatever a request writes that has begun before: it never comes back.
"""
from __future__ import annotations

import contextlib
import time
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Tuple

from ._calls import SPARE
from ._entry import Entry
from .blocking import Store, Table
from .errors import AshlarError

Record = Dict[str, Any]  # {"life": seconds, "keys": {name: [microseconds, value] or, once removed, [microseconds]}} or {..., "ended": True}
Dump = Callable[[Any], Any]
REMOVED_FOR = 3600 * 10**6  # a call ends long before: nobody writes then what he read before a key was removed
MARGIN = 120  # seconds, for a write that is under way while the session ends


def is_session(record: Optional[Record]) -> bool:
    return bool(record) and isinstance(record, dict) and "keys" in record


def joined(records: List[Record]) -> Record:
    """One record of those that were written at the same time: of each key the latest."""
    life = max(one.get("life", 0) for one in records)
    if any(one.get("ended") for one in records):
        return {"life": life, "ended": True}
    keys: Dict[str, List[Any]] = {}
    for one in filter(is_session, records):
        for name, told in one["keys"].items():
            if name not in keys or (told[0], repr(told[1:])) > (keys[name][0], repr(keys[name][1:])):
                keys[name] = told
    return {"life": life, "keys": keys}


def readable(load: Callable[[bytes], Record]) -> Callable[[bytes], Record]:
    """What nobody can read is no session, and no error at each request either."""
    def read(data: bytes) -> Record:
        try:
            return load(data)
        except ValueError:
            return {}
    return read


class Found(NamedTuple):
    values: Dict[str, Any]
    left: float  # seconds that it lives
    life: float  # those that it was given


class Sessions:
    """`dump` makes something that can be compared of a value, which the program may change afterwards."""

    def __init__(self, store: Store, table: str, values: Tuple[Callable[[Record], bytes], Callable[[bytes], Record]], dump: Dump) -> None:
        self.table: Table[Record] = store.table(table, (values[0], readable(values[1])), joined)
        self.dump = dump

    def parts(self, values: Dict[str, Any]) -> Dict[str, Any]:
        return {name: self.dump(value) for name, value in values.items()}

    def _read(self, name: str, touch: Optional[float] = None) -> Entry[Record]:
        entry = self.table.get(name, touch=touch)
        if len(entry._versions) > 1 and entry.value and entry.value.get("ended"):
            with contextlib.suppress(AshlarError):  # the next one who reads it does it then
                self.table.save(entry)  # the mark lives as long as what was written beside it
        return entry

    def _look(self, name: str) -> None:
        """After a write: what came between may need it. The write itself stands."""
        with contextlib.suppress(AshlarError):
            self._read(name)

    def exists(self, name: str) -> bool:
        return is_session(self._read(name).value)

    def load(self, name: str) -> Optional[Found]:
        entry = self._read(name)
        record = entry.value
        if not record or not is_session(record):
            return None
        left = entry.expires.timestamp() - time.time() if entry.expires else float("inf")
        return Found({name: told[1] for name, told in record["keys"].items() if len(told) > 1}, left, record.get("life", 0))

    def lengthen(self, name: str, given: float, now: Dict[str, Any], life: float) -> bool:
        """For a request that has changed nothing in a session that was `given` so many seconds. False: it has ended meanwhile."""
        if life <= 0 or int(life * SPARE) > given:  # the record must say it: a mark goes by that
            return self.save(name, self.parts(now), now, life, SPARE)
        return is_session(self._read(name, touch=life).value)

    def save(self, name: str, was: Optional[Dict[str, Any]], now: Dict[str, Any], life: float, spare: float = 1.0, new: bool = False) -> bool:
        """Writes what differs from `was`, the `parts` that the request has loaded; None: it replaces all. It lives `life` seconds, times
        `spare`. False: the session has ended meanwhile, or is not `new`."""
        entry = self._read(name)
        there = entry.value
        if entry.exists if new else not is_session(there):
            return False
        if life <= 0:  # it ends at once
            self.end(name)
            return True
        there = there or {"life": 0, "keys": {}}
        before: Dict[str, List[Any]] = there["keys"]
        # Later than all that was read, whatever the clocks of other machines say.
        stamp = max([int(time.time() * 1e6), *(told[0] + 1 for told in before.values())])
        keys = {key: told for key, told in before.items() if len(told) > 1 or stamp - told[0] < REMOVED_FOR}
        for key in before if was is None else was:
            if key not in now and len(keys.get(key, ())) > 1:
                keys[key] = [stamp]
        for key, value in now.items():
            if was is None or key not in was or was[key] != self.dump(value):
                keys[key] = [stamp, value]
        seconds = max(int(life * spare), 1)
        longer = not new and seconds > there["life"]
        entry.value = {"life": seconds, "keys": keys}
        self.table.save(entry, ttl=seconds)
        if longer:
            self._look(name)  # a mark that was made meanwhile would not live as long
        return True

    def end(self, name: str) -> None:
        entry = self.table.get(name)
        record = entry.value or {}
        if not entry.exists or record.get("ended"):
            return
        life = record.get("life", 0) + MARGIN
        entry.value = {"life": life, "ended": True}
        self.table.save(entry, ttl=life)
        self._look(name)
