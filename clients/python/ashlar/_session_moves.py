"""Moves a session to a new ID, as at a login, and decides what becomes of the changes of concurrent requests that use the old ID.

The old ID's record is replaced by an end marker, a record that says that the session has ended and names the new ID. Only requests that
were already in progress follow the marker, and they never see the new ID or data stored after the move. An attacker who knows the old ID
therefore cannot read the logged-in session.
"""
from __future__ import annotations

from typing import Any, List, Mapping, NamedTuple, Optional, Tuple

from ._entry import Entry
from ._rules import Steps
from ._session_records import Record, is_session, joined, values_of
from ._sessions import Found, Lifetime, Sessions, Values

INHERITED = 1  # the timestamp of a key that was taken over from the old ID, and has not been written since
READS_MAX = 8  # the maximum number of records to read when following a session through its new IDs


class Successor(NamedTuple):
    entry: Entry[Record]
    record: Record
    is_open: bool  # True if each change of ID on the way to this session was caused by the removal of its last key, and none by a login.


def successors(sessions: Sessions, marker: Record, with_missing: bool = False) -> Steps[List[Successor]]:
    """Returns the live sessions to which an ended session has moved. There are several if requests moved it at the same moment.
    `with_missing` adds those that seem to have expired."""
    found, names = [], [(name, bool(marker.get("emptied"))) for name in marker.get("next", ())]
    for _ in range(READS_MAX):
        if not names:
            break
        name, is_open = names.pop(0)
        entry = yield from sessions.read(name)
        record = entry.value or {}
        if is_session(record) or with_missing and not entry.exists:
            found.append(Successor(entry, record, is_open))
        names += [(one, is_open and bool(record.get("emptied"))) for one in record.get("next", ())]
    return found


class Request:
    """A web request that loaded the session `name`. `was` is a snapshot of the values at that time, and `now` has the current values."""

    def __init__(self, sessions: Sessions, name: str, was: Values, now: Mapping[str, Any], lifetime: Lifetime) -> None:
        self.sessions, self.name, self.was, self.now, self.lifetime = sessions, name, was, now, lifetime

    def kept_of(self, values: Values) -> Values:
        return {key: value for key, value in values.items() if key in self.now or key not in self.was}

    def is_as_loaded(self, key: str, values: Values) -> bool:
        return key in self.was and key in values and self.was[key] == self.sessions.snapshot(values[key])

    def move(self, name: str, emptied: bool = False) -> Steps[Optional[Found]]:
        """Moves the session to the new ID `name`, including the changes of concurrent requests. The old ID is ended only after the new
        record is stored. If another request has logged out, only the session keys that this request has added are kept. Returns None if the
        old session had already ended and there is nothing to store."""
        sessions = self.sessions
        old = yield from sessions.read(self.name)
        record = old.value or {}
        yield from sessions.mark_missing_as_ended(old)
        if is_session(record):
            inherited = current = values_of(record)
        elif emptied:
            yield from self.forward(record)
            return None
        else:
            inherited, current = yield from self.left_after(record)
        inherited, own = self.kept_of(inherited), sessions.changes(self.was, self.now, current)
        if not (inherited or own or is_session(record)):
            return None
        entry = yield from sessions.read(name)
        entry.value = {"life": 0, "keys": {key: [INHERITED, value] for key, value in inherited.items()}}
        yield from sessions.write(entry, own, (), self.lifetime, carried=inherited.keys() - own.keys())
        stored = sessions.found(entry) if entry.exists else None
        if is_session(record):
            records = yield from sessions.mark_ended(old, {"next": [name], "emptied": emptied})
            is_logged_out = any(one.get("ended") and not one.get("next") for one in records)
            last = {} if is_logged_out else values_of(joined(list(filter(is_session, records))))
            values = {**self.kept_of(last), **sessions.changes(self.was, self.now, last)}
            if stored and sessions.parts(values) != stored.parts:  # Another request wrote, or logged out, during the move.
                return (yield from sessions.save(name, stored.parts, values, self.lifetime, carried=values))
        return stored

    def left_after(self, marker: Record) -> Steps[Tuple[Values, Values]]:
        """Handles a session that another request has already moved to a new ID, as when a login is sent twice. Returns two subsets of the
        new session's values: those that this request may copy, and those that it may overwrite."""
        for entry, record, _ in (yield from successors(self.sessions, marker)):
            values, is_next = values_of(record), entry.key in marker["next"]
            known = {key: value for key, value in values.items() if is_next and record["keys"][key][0] == INHERITED or self.is_as_loaded(key, values)}
            return known, known if marker.get("emptied") else values
        return {}, {}

    def forward(self, marker: Record) -> Steps[None]:
        """Applies the request's changes to a session that another request has moved to a new ID meanwhile. The changes never replace what
        was stored after the move. If the move was a login, only the removals of keys are applied."""
        for entry, record, is_open in (yield from successors(self.sessions, marker)):
            values = values_of(record)
            written = {key: value for key, value in self.sessions.changes(self.was, self.now, values).items()
                       if is_open and (key not in values or self.is_as_loaded(key, values))}
            removed = [key for key in self.was if key not in self.now and self.is_as_loaded(key, values)]
            if written or removed:
                yield from self.sessions.write(entry, written, removed, self.lifetime)


def log_out(sessions: Sessions, name: str) -> Steps[None]:
    """Ends a session that the request had loaded, even if another request has moved it since."""
    for record in (yield from sessions.end(name)):
        for one in (yield from successors(sessions, record, with_missing=True)):
            yield from sessions.mark_missing_as_ended(one.entry)
            yield from sessions.mark_ended(one.entry)
