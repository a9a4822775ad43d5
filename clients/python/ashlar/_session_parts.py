"""Stores a session that concurrent writes have taken beyond `limits.entry_bytes`. That limit applies to each sibling, so the session is
divided into siblings that merge into the whole. `session-parts.js` of the Node.js library does the same."""
from __future__ import annotations

from ._calls import Calls, is_crowded
from ._entry import Entry
from ._rules import Steps
from ._session_records import Compressed, Keys, Record, record_of, values_of
from .errors import INVALID_REQUEST, Rejected

GROWN_MAX = 64 << 10  # the size in characters up to which such a session may keep growing


def grows_too_large(before: Record, after: Record) -> bool:
    """Whether a change enlarges a session beyond GROWN_MAX. One that removes or shortens a key never counts, as it may be a logout."""
    old, new = ({name: len(repr(value)) for name, value in values_of(record).items()} for record in (before, after))
    return sum(new.values()) > max(sum(old.values()), GROWN_MAX) and all(new.get(name, 0) >= size for name, size in old.items())


def save_in_parts(calls: Calls[Record], entry: Entry[Record], record: Record) -> Steps[None]:
    """Adds the keys that `record` shares with the entry's value as further siblings. It then replaces the old siblings with a head that has
    the changes and the tombstones, so a failure in between changes nothing."""
    def save(target: Entry[Record], keys: Keys) -> Steps[None]:
        # The floor only guards against a rare race, and is given up because it would remove the keys of the other parts in a merge.
        data = calls.dump(Compressed(record_of(record["life"], keys, 0, record.get("owner", ""))))
        yield from calls.write(target, data, record["life"], calls.limits(None, None))

    before = (entry.value or {})["keys"]
    rest = {name: item for name, item in record["keys"].items() if len(item) > 1 and item is before.get(name)}
    head = {name: item for name, item in record["keys"].items() if name not in rest}
    groups, context = [list(rest)] if rest else [], b""
    while groups:
        names = groups.pop()
        try:
            yield from save(Entry(calls, entry.key_bytes, [], context), {name: rest[name] for name in names})
        except Rejected as why:
            if is_crowded(why) and not context:  # The key accepts only writes with a causal context, so the remaining parts follow the head.
                context = entry._context
                yield from save(entry, head)
                groups.append(names)
            elif why.code == INVALID_REQUEST and len(names) > 1:
                groups += [names[::2], names[1::2]]
            else:
                raise
    if not context:
        yield from save(entry, head)
    entry.value = record
