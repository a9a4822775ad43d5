"""Stores Django sessions in an Ashlar table: SESSION_ENGINE = "ashlar.django".

The ASHLAR_SESSIONS setting is a dict that takes `table` ("sessions" by default), `nodes` and the options of `ashlar.connect`.
"""
# Django has no type annotations, and mypy must also pass where it is not installed.
# mypy: no-warn-unused-ignores
from __future__ import annotations

import time
from datetime import datetime
from typing import Any, Dict, Optional, Tuple

from asgiref.sync import sync_to_async  # type: ignore
from django.conf import settings  # type: ignore
from django.contrib.sessions.backends.base import CreateError, SessionBase, UpdateError  # type: ignore

from ._around import Run
from ._entry import Entry
from ._session_moves import Request, log_out
from ._session_records import Record, is_session, joined, values_of, with_compression
from ._sessions import Found, Life, Sessions, Values
from ._shared import Shared
from .blocking import connect

EXPIRY = "_session_expiry"
SLOW = 0.25   # a request that runs longer than this many seconds checks whether another request has changed the session's expiry
FRESH = 0.05  # seconds for which a save may reuse the read that checked the session's expiry
OPENED: Shared[Tuple[Run, Sessions]] = Shared()


def opened(kind: Any, options: Dict[str, Any]) -> Tuple[Run, Sessions]:
    # The records are signed, as Django signs them in a database.
    codec = with_compression((lambda record: bytes(kind().encode(record), "ascii"), lambda data: dict(kind().decode(data.decode()))))
    store = connect(options.get("nodes"), **{name: value for name, value in options.items() if name not in ("nodes", "table")})
    table = store.table(options.get("table", "sessions"), codec, joined)
    return table._run, Sessions(table._calls, lambda value: kind().serializer().dumps({"": value}))


class SessionStore(SessionBase):  # type: ignore
    """The session engine. It inherits the async methods of SessionBase, which run the blocking methods in a thread."""

    def __init__(self, session_key: Optional[str] = None) -> None:
        super().__init__(session_key)
        self._found: Optional[Found] = None  # None if nothing was loaded; a save then replaces all keys
        self._missing: Optional[str] = None  # the ID under which no session was found, which a logout must still end
        self._loaded_at = time.monotonic()
        self._is_moved = False  # whether cycle_key() has carried the loaded keys over to a new ID
        self._recent: Optional[Tuple[float, Entry[Record]]] = None

    def _opened(self) -> Tuple[Run, Sessions]:
        kind, options = type(self), dict(getattr(settings, "ASHLAR_SESSIONS", {}))
        return OPENED.get((kind, options), lambda: opened(kind, options))

    def _lifetime(self, values: Values) -> Life:
        expiry = values.get(EXPIRY)
        if isinstance(expiry, str):
            expiry = datetime.fromisoformat(expiry)
        return Life(self.get_expiry_age(expiry=expiry), settings.SESSION_SAVE_EVERY_REQUEST and not isinstance(expiry, datetime))

    def load(self) -> Dict[str, Any]:
        run, sessions = self._opened()
        self._found = run(sessions.load(self.session_key, self._lifetime)) if self.session_key else None
        self._loaded_at = time.monotonic()
        if not self._found:
            self._missing, self._session_key = self.session_key, None
            return {}
        return self._found.values

    def get_expire_at_browser_close(self) -> bool:
        """Django's middleware calls this just before it sets the cookie and saves the session. The override first picks up any expiry that
        a concurrent request has set, such as "remember me", so that this response's cookie does not undo it."""
        values = self._get_session()
        found, (run, sessions) = self._found, self._opened()
        if (found and self.session_key and (self.modified or time.monotonic() - self._loaded_at > SLOW)
                and found.parts.get(EXPIRY) == (sessions.snapshot(values[EXPIRY]) if EXPIRY in values else None)):
            entry = run(sessions.read(self.session_key))
            self._recent = time.monotonic(), entry
            if entry.value and is_session(entry.value):
                expiry = {key: value for key, value in values_of(entry.value).items() if key == EXPIRY}
                for target, update in ((values, expiry), (found.parts, sessions.parts(expiry))):
                    target.pop(EXPIRY, None)
                    target.update(update)
        return bool(super().get_expire_at_browser_close())

    def exists(self, session_key: Optional[str]) -> bool:
        run, sessions = self._opened()
        return bool(session_key) and run(sessions.exists(str(session_key)))

    def create(self) -> None:
        while True:
            self._session_key = self._get_new_session_key()
            try:
                self.save(must_create=True)
            except CreateError:
                continue
            self.modified = True
            return

    def save(self, must_create: bool = False) -> None:
        if self.session_key is not None:
            now = self._get_session(no_load=must_create)
        if self.session_key is None:  # _get_session() also clears the key if the session was not found.
            self.create()
            return
        run, sessions = self._opened()
        found, parts, life = None if must_create else self._found, sessions.parts(now), self._lifetime(now)
        recent, self._recent = self._recent, None
        if found and parts == found.parts and life.slides:
            stored = run(sessions.lengthen(self.session_key, found._replace(values=now), self._lifetime))
        elif found and parts == found.parts and found.left >= life.seconds - 1:
            return
        else:
            entry = recent[1] if recent and time.monotonic() - recent[0] < FRESH and recent[1].key == self.session_key else None
            carried = [key for key, part in found.parts.items() if parts.get(key) == part] if found and self._is_moved else []
            stored = run(sessions.save(self.session_key, found.parts if found else None, now, self._lifetime, must_create, entry, carried))
        if not stored:
            raise CreateError if must_create else UpdateError
        self._found = stored._replace(parts=parts)

    def cycle_key(self) -> None:
        """Moves the session to a new ID, including what other requests have changed since this request loaded it. If another request has
        logged out, only the items that this request has added remain."""
        values = self._get_session()
        old, found, (run, sessions) = self.session_key, self._found, self._opened()
        if not (old and found):
            super().cycle_key()
            return
        name = self._get_new_session_key()
        stored = run(Request(sessions, old, found.parts, values, self._lifetime).move(name))
        if not stored:
            values.clear()
            self.create()
            return
        parts = sessions.parts(values)  # Keep the existing objects for unchanged values, because the application may still refer to them.
        moved = {key: values[key] if parts.get(key) == stored.parts[key] else value for key, value in stored.values.items()}
        values.clear()
        values.update(moved)
        self._session_key, self._found, self.modified, self._is_moved = name, stored, True, True

    async def acycle_key(self) -> None:
        await sync_to_async(self.cycle_key)()

    def delete(self, session_key: Optional[str] = None) -> None:
        name, self._recent = session_key or self.session_key or self._missing, None
        if name:
            run, sessions = self._opened()
            run(log_out(sessions, name) if self._found and name == self.session_key else sessions.end(name))

    @classmethod
    def clear_expired(cls) -> None:
        """Does nothing, because sessions expire by their TTL."""
