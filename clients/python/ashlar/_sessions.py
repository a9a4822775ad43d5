"""The session storage that `ashlar.django`, `ashlar.flask` and `ashlar.starlette` share.

The operations yield their I/O steps (see _rules.py), so that both blocking and asyncio adapters can run them. A session that has ended is
replaced by an end marker. When siblings are merged, the marker wins over any write from a request that was still in progress, so the
session never comes back.
"""
from __future__ import annotations

import contextlib
import time
from typing import Any, Callable, Collection, Dict, List, Mapping, NamedTuple, Optional

from . import _api as api
from ._calls import CROWDED, SPARE, Calls, is_write_refused
from ._contention import Contender
from ._entry import VALUE, Entry
from ._rules import Steps
from ._session_owner import Owner, mark_in
from ._session_parts import wait_for_parts
from ._session_records import TOMBSTONE_BYTES, Compressed, Record, changed, grows_too_large, is_session, values_of
from ._values import STRICT
from .errors import NO_SPACE, AshlarError

Values = Dict[str, Any]
MARGIN = 120    # seconds by which an end marker outlives its session, so that it outlasts the write of a request in progress
BLIND_MARKER_TTL = 86400  # the TTL of the end marker for a session that seems to be missing, and whose lifetime is therefore unknown
LONGEST_LIFE = 80 * 365 * 86400  # A longer lifetime is cut to this, so that the TTL stays below the limit of about 100 years.
NAME_MAX = 250  # the longest session ID that is looked up, in characters
OVERTAKEN = (*CROWDED, api.REASON_OUTCOME_UNKNOWN)  # the reasons for which a save fails if many others have been written since its read
SAVES = 20      # the number of attempts of such a save
LARGE, TURN_TIMEOUTS = 10 << 10, 10  # Saves of a session with more characters take turns, for which they wait at most this many timeouts.
ADOPTED = "owner of "  # the prefix of the key that records which application has adopted a session without an owner


class Life(NamedTuple):
    """The lifetime of a session. A sliding session, whose lifetime restarts with each request, is stored with a TTL that is 25% longer, so
    that most requests need not extend it."""

    requested: float
    slides: bool

    @property
    def seconds(self) -> float:
        return min(self.requested, LONGEST_LIFE)

    @property
    def ttl(self) -> int:
        return max(int(self.seconds * (SPARE if self.slides else 1)), 1)


# Computes the lifetime from the values that will be stored, which include the concurrent changes of other requests.
Lifetime = Callable[[Values], Life]


class Found(NamedTuple):
    values: Values
    parts: Values  # a snapshot of the values, to detect changes
    until: float   # when the session expires, on the clock of time.time()
    given: float   # the TTL in seconds with which the session was written

    @property
    def left(self) -> float:
        return self.until - time.time()


class Sessions:
    """The sessions in one table. `snapshot` copies a value into a form that can later be compared, to detect changes that were made in
    place."""

    def __init__(self, calls: Calls[Record], snapshot: Callable[[Any], Any], owner: Owner = Owner()) -> None:
        self.calls, self.snapshot, self.owner = calls, snapshot, owner

    def parts(self, values: Mapping[str, Any]) -> Values:
        return {name: self.snapshot(value) for name, value in values.items()}

    def changes(self, was: Values, now: Mapping[str, Any], current: Values) -> Values:
        """Returns the session keys that a request has set, by comparing `now` with the snapshot `was`. A key that another request has
        removed from `current` is left out, because the removal may have been a logout."""
        return {key: value for key, value in now.items() if key not in was or key in current and was[key] != self.snapshot(value)}

    def found(self, entry: Entry[Record]) -> Optional[Found]:
        record = entry.value
        if not record or not is_session(record):
            return None
        values = values_of(record)
        return Found(values, self.parts(values), entry.expires.timestamp() if entry.expires else float("inf"), record.get("life", 0))

    def get(self, name: str, touch: Optional[float] = None) -> Steps[Entry[Record]]:
        """Reads a key from its replicas alone. A replica and a fallback node that are cut off from the others could otherwise keep serving
        a session after its logout. Writes keep the table's quorum, and always carry the context of such a read."""
        return self.calls.get(name, touch, None, STRICT)

    def read(self, name: str, touch: Optional[float] = None) -> Steps[Entry[Record]]:
        entry = yield from wait_for_parts(self.calls, (yield from self.get(name, touch)))
        yield from self.merge_marker_siblings(entry)
        return entry

    def merge_marker_siblings(self, entry: Entry[Record]) -> Steps[None]:
        if len(entry._versions) > 1 and entry.value and entry.value.get("ended"):
            with contextlib.suppress(AshlarError):  # If this write fails, the next read of the session repeats it.
                # The session has ended, but has siblings. Replace them all with the end marker, so that no live sibling outlasts the
                # marker.
                yield from self.calls.save(entry, None, None, None)

    def exists(self, name: str) -> Steps[bool]:
        return len(name) <= NAME_MAX and is_session((yield from self.read(name)).value)

    def load(self, name: str, lifetime: Lifetime) -> Steps[Optional[Found]]:
        if not 0 < len(name) <= NAME_MAX:
            return None
        entry = yield from self.read(name)
        record = entry.value
        if not record or not is_session(record):
            return None
        mark = record.get("owner") or mark_in(name) or (yield from self.adopter(name, record))
        if not self.owner.accepts(name, mark):
            return None
        # If siblings have different TTLs, the changes in the shorter-lived one would be lost when it expires, so they are merged now.
        is_uneven = len(entry._versions) > 1 and len({one.get("life") for one in entry.siblings}) > 1
        if is_uneven or self.owner.has_key and mark != self.owner.mark(name):
            with contextlib.suppress(AshlarError):  # If this write fails, the next request repeats it.
                yield from self.write(entry, {}, (), lifetime)
        found = self.found(entry)
        return found if found and lifetime(found.values).seconds > 0 else None

    def adopter(self, name: str, record: Record) -> Steps[str]:
        """Returns the mark (see _session_owner.py) of the application that owns an old session whose ID has no mark. The first application
        to adopt the session stores its mark under a separate key, because libraries before 0.13.0 would drop it from the record."""
        if not self.owner.has_key:
            return ""
        entry = yield from self.get(ADOPTED + name)
        if not entry.exists and self.owner.adopts:
            with contextlib.suppress(AshlarError):  # If this write fails, the next request repeats it.
                entry.value = {"owner": self.owner.mark(name)}
                yield from self.calls.save(entry, 2 * record.get("life", 0) + MARGIN, None, None)
            return ""
        return max((str(one.get("owner", "")) for one in entry.siblings), default="")

    def write(self, entry: Entry[Record], written: Values, removed: Collection[str], lifetime: Lifetime, carried: Collection[str] = ()) -> Steps[None]:
        """Stores the changes with one write. A record that is too large is stored without the tombstones of removed keys, or compressed.
        If that is not enough, it gets the limit of a merged value, provided that the cause is concurrent writes or the keys that are
        `carried` over from its old ID. Otherwise the node rejects it."""
        def fits(data: bytes) -> bool:
            return len(entry.key_bytes) + len(data) <= min(self.calls.core.entry_limits.values(), default=0)

        there = entry.value or {"life": 0, "keys": {}}
        records = [changed(there, written, removed, self.owner.mark(entry.key), room) for room in (TOMBSTONE_BYTES, 0)]
        life = lifetime(values_of(records[0]))
        if life.seconds <= 0:
            yield from self.mark_ended(entry)
            return
        if len(records[0]["keys"]) == len(records[1]["keys"]):
            del records[1]
        forms = [form({**record, "life": life.ttl}) for form in (dict, Compressed) for record in records]
        is_merged = False
        for stored in forms:
            if fits(data := self.calls.dump(stored)):
                break
        else:
            own = Compressed(keys={key: [0, value] for key, value in written.items() if key not in carried})
            was_merged = len(entry._versions) > 1 or any(not fits(one[VALUE]) for one in entry._versions)
            stored, data = forms[0], self.calls.dump(Compressed(forms[0]))
            is_merged = fits(self.calls.dump(own)) and (bool(carried) or was_merged and not grows_too_large(there, stored))
        yield from self.calls.write(entry, data, life.ttl, self.calls.limits(None, None)._replace(is_merged=is_merged))
        entry.value = stored

    def save(self, name: str, was: Optional[Values], now: Mapping[str, Any], lifetime: Lifetime, new: bool = False,
             entry: Optional[Entry[Record]] = None, carried: Collection[str] = ()) -> Steps[Optional[Found]]:
        """Writes the differences between `now` and `was`, the snapshot that the request has loaded. If `was` is None, all keys are
        replaced. Passing an `entry` that was just read saves a read. Returns None if the session has ended in the meantime, or if `new` is
        set and the session exists already."""
        turn = Contender(self.calls.core.contention, (self.calls.table, name))
        try:
            # Concurrent saves are correct too, but each leaves a sibling, and the nodes rewrite all siblings for every write.
            if sum(map(len, (was or {}).values())) > LARGE:
                yield from turn.queue_up(self.calls.core.clock() + TURN_TIMEOUTS * self.calls._timeout, stall=self.calls._timeout)
                entry = None
            for _ in range(0 if new else SAVES - 1):
                try:
                    return (yield from self.save_once(name, was, now, lifetime, new, entry, carried))
                except AshlarError as why:
                    if why.reason not in OVERTAKEN:
                        raise
                    entry = None
            return (yield from self.save_once(name, was, now, lifetime, new, entry, carried))
        finally:
            turn.leave()

    def save_once(self, name: str, was: Optional[Values], now: Mapping[str, Any], lifetime: Lifetime, new: bool,
                  entry: Optional[Entry[Record]], carried: Collection[str]) -> Steps[Optional[Found]]:
        if entry is None:
            entry = yield from self.read(name)
        there = entry.value or {"life": 0, "keys": {}}
        if entry.exists if new else not is_session(entry.value):
            return None
        current = values_of(there)
        removed = [key for key in (current if was is None else was) if key not in now]
        yield from self.write(entry, self.changes(was or {}, now, current), removed, lifetime, carried)
        stored = self.found(entry) or Found({}, {}, 0, 0)
        if not new and stored.given != there.get("life"):
            # The TTL has changed, so a concurrent write may have left a sibling with the old TTL. load() merges such siblings. The write
            # above stands even if load() fails.
            with contextlib.suppress(AshlarError):
                yield from self.load(name, lifetime)
        return stored

    def lengthen(self, name: str, found: Found, lifetime: Lifetime) -> Steps[Optional[Found]]:
        """Restarts the lifetime of a sliding session that the request has not changed. Returns `found` itself if nothing had to be done."""
        life = lifetime(found.values)
        entry = None
        # If the lifetime is unchanged, extending the TTL is enough. Otherwise the record must be rewritten, because it stores the lifetime,
        # from which the TTL of its end marker is later computed.
        if life.ttl == found.given:
            if found.left >= life.seconds:
                return found
            entry = yield from self.read(name, touch=life.seconds)
            touched = self.found(entry)
            # The touch is enough unless another request has just shortened the lifetime. In that case the TTL is now too long, and the
            # write below corrects it.
            if not touched or touched.given >= found.given:
                return touched
        return (yield from self.save(name, {}, {}, lifetime, entry=entry))

    def mark_ended(self, entry: Entry[Record], move: Optional[Record] = None) -> Steps[List[Record]]:
        """Replaces a session with an end marker. `move` has the marker's extra fields if the session continues under a new ID. Returns the
        record that was read and any that other requests wrote concurrently. A record that this application cannot read is left alone."""
        records = [entry.value or {}]
        if not is_session(records[0]):
            return records
        life = records[0].get("life", 0) + MARGIN
        entry.value = {"life": life, "ended": True, **(move or {})}
        yield from self.calls.save(entry, life, None, None)
        with contextlib.suppress(AshlarError):
            entry = yield from self.get(entry.key)
            records += entry.siblings  # A write between the read and the marker has become a sibling.
            yield from self.merge_marker_siblings(entry)
        return records

    def mark_missing_as_ended(self, entry: Entry[Record]) -> Steps[None]:
        """Writes an end marker if the session seems to be missing. A node whose clock is fast reports a live session as expired, but the
        context of the read still covers it, so the marker replaces it."""
        if entry.exists:
            return
        entry.value = {"life": BLIND_MARKER_TTL, "ended": True}
        try:
            yield from self.calls.save(entry, BLIND_MARKER_TTL, None, None)
        except AshlarError as why:
            if why.code == NO_SPACE:  # A table at its quota accepts no new key, but that must not prevent a logout.
                yield from self.calls.remove_missing(entry, self.calls.limits(None, None))
            elif not is_write_refused(why):
                raise

    def end(self, name: str) -> Steps[List[Record]]:
        if len(name) > NAME_MAX:
            return []
        entry = yield from self.get(name)
        yield from self.mark_missing_as_ended(entry)
        return (yield from self.mark_ended(entry))

    def end_unloaded(self, name: str) -> Steps[None]:
        """Ends a session that a request has named but could not load. One that exists is left alone, as it may be another application's."""
        if len(name) <= NAME_MAX and self.owner.accepts(name, mark_in(name)):
            yield from self.mark_missing_as_ended((yield from self.get(name)))
