"""The stored form of a session, which `session-records.js` of the Node.js library shares.

    {"life": seconds, "keys": {name: [microseconds, value]}}    a session; a removed key leaves the tombstone [microseconds]
    {"life": seconds, "ended": true}                            the marker of a session that has ended

If the session has moved to new IDs, its marker lists them in "next", and has "emptied" if that was because its last key was removed.

Each key of the session has its own timestamp, so concurrent requests lose none of each other's changes. Tombstones are limited in size.
When some must be dropped early, "floor" records the newest timestamp among them, and a missing key then counts as removed at that time. The
session of a Flask or Starlette application with a secret key also has an "owner", which _session_owner.py computes.
"""
from __future__ import annotations

import time
import zlib
from typing import Any, Callable, Dict, Iterable, List, Tuple

Record = Dict[str, Any]
Keys = Dict[str, List[Any]]
Codec = Tuple[Callable[[Record], bytes], Callable[[bytes], Record]]
TOMBSTONE_AGE = 3600 * 10**6  # microseconds for which a removed key's tombstone is kept; no request that read the key lasts that long
TOMBSTONE_BYTES = 1024        # the size limit for all tombstones of a session together
TOMBSTONE_OVERHEAD = 24       # the bytes of a tombstone in addition to its name
COMPRESSED = b"\0z"           # the prefix of a compressed record, with which no serializer's output starts
EXPANDED_MAX = 16 << 20
GROWN_MAX = 64 << 10          # the size in characters up to which a session that exceeds limits.entry_bytes may keep growing


class Compressed(Dict[str, Any]):
    """A record to be stored compressed. Libraries before 0.8 cannot read that form, so it is used only for what does not fit otherwise."""


def with_compression(codec: Codec) -> Codec:
    def dump(record: Record) -> bytes:
        data = codec[0](dict(record))
        return COMPRESSED + zlib.compress(data, 9) if isinstance(record, Compressed) else data

    def load(data: bytes) -> Record:
        """An unreadable value counts as no session, so that it does not fail every request."""
        try:
            if data.startswith(COMPRESSED):
                data = zlib.decompressobj().decompress(data[len(COMPRESSED):], EXPANDED_MAX)
            return codec[1](data)
        except (ValueError, TypeError, zlib.error):
            return {}
    return dump, load


def is_session(record: Any) -> bool:
    return isinstance(record, dict) and "keys" in record


def values_of(record: Record) -> Dict[str, Any]:
    return {name: item[1] for name, item in record["keys"].items() if len(item) > 1}


def grows_too_large(before: Record, after: Record) -> bool:
    """Whether a change enlarges a session beyond GROWN_MAX. One that removes or shortens a key never counts, as it may be a logout."""
    old, new = ({name: len(repr(value)) for name, value in values_of(record).items()} for record in (before, after))
    return sum(new.values()) > max(sum(old.values()), GROWN_MAX) and all(new.get(name, 0) >= size for name, size in old.items())


def record_of(life: float, keys: Keys, floor: int, owner: str) -> Record:
    return {"life": life, "keys": keys, **({"floor": floor} if floor else {}), **({"owner": owner} if owner else {})}


def joined_moves(markers: List[Record]) -> Record:
    """Merges the new IDs that concurrent end markers name. If any marker comes from a logout, the result names no new ID."""
    if not all(one.get("next") for one in markers):
        return {}
    return {"next": sorted({name for one in markers for name in one["next"]}), "emptied": all(one.get("emptied") for one in markers)}


def joined(records: List[Record]) -> Record:
    """Merges the siblings of a session. An end marker wins over a live session. Among live sessions, the latest change of each key wins."""
    life = max(one.get("life", 0) for one in records)
    if any(one.get("ended") for one in records):
        return {"life": life, "ended": True, **joined_moves([one for one in records if one.get("ended")])}
    sessions = list(filter(is_session, records))
    if not sessions:
        return {}
    keys: Keys = {}
    with_floor = [one for one in sessions if one.get("floor")]
    for one in sessions:
        for name, item in one["keys"].items():
            if item == keys.get(name) or any(name not in other["keys"] and item[0] <= other["floor"] for other in with_floor):
                continue
            if name not in keys or (item[0], repr(item[1:])) > (keys[name][0], repr(keys[name][1:])):
                keys[name] = item
    return record_of(life, keys, max((one.get("floor", 0) for one in sessions), default=0),
                     max((one.get("owner", "") for one in sessions), default=""))


def changed(record: Record, written: Dict[str, Any], removed: Iterable[str], owner: str, room: int = TOMBSTONE_BYTES) -> Record:
    """Applies the changes of one request, and keeps the newest tombstones that fit into `room` bytes."""
    before: Keys = record["keys"]
    floor = record.get("floor", 0)
    # The timestamp must be later than all those in the record, even if other machines' clocks are ahead.
    stamp = max([int(time.time() * 1e6), floor + 1, *(item[0] + 1 for item in before.values())])
    keys = {name: item for name, item in before.items() if len(item) > 1 or stamp - item[0] < TOMBSTONE_AGE}
    keys.update({name: [stamp] for name in removed if len(before.get(name, ())) != 1})  # A missing key may be in a write that is on its way.
    keys.update({name: [stamp, value] for name, value in written.items()})
    for name in sorted((name for name, item in keys.items() if len(item) == 1), key=lambda name: -int(keys[name][0])):
        room -= len(str(name)) + TOMBSTONE_OVERHEAD
        if room < 0:
            floor = max(floor, before.get(name, [0])[0])
            del keys[name]
    return record_of(record["life"], keys, floor, owner)
