"""Stores a session that concurrent writes have taken beyond `limits.entry_bytes`. That limit applies to each sibling, so the session is
divided into siblings that merge into the whole. `session-parts.js` of the Node.js library does the same.

Each part has its name in "part". The head has the changes of the save, lists those names in "parts", and says in "written" how many of
the parts preceded it.
"""
from __future__ import annotations

import zlib
from typing import Collection, List, Optional, Tuple

from ._calls import CROWDED, Calls
from ._entry import VALUE, Entry
from ._rules import Steps
from ._session_records import COMPRESSED, Compressed, Keys, Record, record_of, values_of
from .errors import AshlarError

GROWN_MAX = 64 << 10  # the size in characters up to which such a session may keep growing
COUNT_BYTES = 24  # the room that a head needs for "written"
POLLS, POLL_PAUSE = 20, 0.25  # how often, and at what interval in seconds, a reader looks for missing parts while nothing is being written


def grows_too_large(before: Record, after: Record) -> bool:
    """Whether a change enlarges a session beyond GROWN_MAX. One that removes or shortens a key never counts, as it may be a logout."""
    old, new = ({name: len(repr(value)) for name, value in values_of(record).items()} for record in (before, after))
    return sum(new.values()) > max(sum(old.values()), GROWN_MAX) and all(new.get(name, 0) >= size for name, size in old.items())


def divided(calls: Calls[Record], entry: Entry[Record], record: Record, carried: Collection[str]) -> Optional[Tuple[Record, List[Record]]]:
    """Returns the head and the parts of `record`, or None if one of them would not fit. The parts have the keys that are unchanged or
    `carried`, so that a failed save changes nothing."""
    def sibling(keys: Keys, **fields: object) -> Record:
        # The floor only guards against a rare race, and is given up because it would remove the keys of the other parts in a merge.
        return Compressed(record_of(record["life"], keys, 0, record.get("owner", "")), **fields)

    def fits(one: Record, spare: int = 0) -> bool:
        return len(entry.key_bytes) + len(calls.dump(one)) + spare <= min(calls.core.entry_limits.values(), default=0)

    before = (entry.value or {}).get("keys", {})
    rest = {name: item for name, item in record["keys"].items() if len(item) > 1 and (item is before.get(name) or name in carried)}
    groups, parts = [sorted(rest, key=str)] if rest else [], []
    while groups:
        names = groups.pop()
        stamps = repr([(name, rest[name][0]) for name in names])  # Concurrent saves give equal parts the same name.
        part = sibling({name: rest[name] for name in names}, part=f"{zlib.crc32(stamps.encode()):x}")
        if fits(part):
            parts.append(part)
        elif len(names) > 1:
            groups += [names[::2], names[1::2]]
        else:
            return None
    head = sibling({name: item for name, item in record["keys"].items() if name not in rest}, parts=[one["part"] for one in parts])
    return (head, parts) if fits(head, COUNT_BYTES) else None


def save_in_parts(calls: Calls[Record], entry: Entry[Record], head: Record, parts: List[Record]) -> Steps[None]:
    """Adds the parts as further siblings, and then replaces the old siblings with the head. The remaining parts follow the head if there is
    nothing to replace, or once the key has so many siblings that it accepts only writes with a causal context."""
    def save(target: Entry[Record], record: Record) -> Steps[None]:
        yield from calls.write(target, calls.dump(record), head["life"], calls.limits(None, None))

    context, written = entry._context, 0
    try:
        for part in parts if entry.exists else ():
            yield from save(Entry(calls, entry.key_bytes, [], b""), part)
            written += 1
    except AshlarError as why:
        if why.reason not in CROWDED:
            raise
    yield from save(entry, Compressed(head, written=written))
    for part in parts[written:]:
        yield from save(Entry(calls, entry.key_bytes, [], context), part)


def lacks_parts(entry: Entry[Record]) -> bool:
    """Whether the siblings are only a fragment of a session. A head may outlive the parts that preceded it, because a concurrent save
    can replace them, but that save then leaves a whole session beside it."""
    if not any(one[VALUE].startswith(COMPRESSED) for one in entry._versions) or (entry.value or {}).get("ended"):
        return False
    siblings = entry.siblings
    present = {one.get("part") for one in siblings}
    heads = [one for one in siblings if "part" not in one]
    is_pending = any(not present.issuperset(one.get("parts", [])[one.get("written", 0):]) for one in heads)
    return is_pending or not any(present.issuperset(one.get("parts", ())) for one in heads)


def wait_for_parts(calls: Calls[Record], entry: Entry[Record]) -> Steps[Entry[Record]]:
    """Reads the entry again until its session is whole. If the missing parts do not arrive, their save has failed, and the session ends."""
    polls = 0
    while lacks_parts(entry):
        if polls == POLLS:
            entry.value = {"life": (entry.value or {})["life"], "ended": True}
            yield from calls.save(entry, None, None, None)
            break
        yield POLL_PAUSE
        written, entry = entry.written, (yield from calls.get(entry.key, None, None, None))
        polls = polls + 1 if entry.written == written else 0
    return entry
