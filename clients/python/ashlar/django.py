"""Sessions of Django in an Ashlar table: SESSION_ENGINE = "ashlar.django".

ASHLAR_SESSIONS in the settings may name the table ("sessions" by default), the nodes, and whatever else `ashlar.connect` takes.
"""
# Django has no types, and need not be there to check these.
# mypy: no-warn-unused-ignores
from __future__ import annotations

import functools
from typing import Any, Dict, Optional

from django.conf import settings  # type: ignore
from django.contrib.sessions.backends.base import CreateError, SessionBase, UpdateError  # type: ignore

from ._calls import SPARE
from ._sessions import Sessions
from .blocking import connect


@functools.lru_cache(None)
def opened(kind: Any) -> Sessions:
    """One store for the whole program."""
    options = dict(getattr(settings, "ASHLAR_SESSIONS", {}))
    table = options.pop("table", "sessions")
    # Signed, as Django does it in a database.
    return Sessions(connect(options.pop("nodes", None), **options), table,
                    (lambda record: bytes(kind().encode(record), "ascii"), lambda data: dict(kind().decode(data.decode()))),
                    lambda value: kind().serializer().dumps({"": value}))


class SessionStore(SessionBase):  # type: ignore
    def __init__(self, session_key: Optional[str] = None) -> None:
        super().__init__(session_key)
        self._was: Optional[Dict[str, Any]] = None  # what was loaded; None: nothing, so a save replaces all
        self._left = self._given = 0.0

    @property
    def _sessions(self) -> Sessions:
        kind: Any = type(self)
        return opened(kind)

    def load(self) -> Dict[str, Any]:
        found = self._sessions.load(self.session_key)
        if not found:
            self._session_key = None
            return {}
        self._was, self._left, self._given = self._sessions.parts(found.values), found.left, found.life
        return found.values

    def exists(self, session_key: Optional[str]) -> bool:
        return bool(session_key) and self._sessions.exists(str(session_key))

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
        if self.session_key is None:  # also if there was nothing to load
            self.create()
            return
        parts, life = self._sessions.parts(now), self.get_expiry_age()
        # With SESSION_SAVE_EVERY_REQUEST it gets a quarter more, so that not each request has to write. A date of expiry stays.
        slides = settings.SESSION_SAVE_EVERY_REQUEST and isinstance(now.get("_session_expiry", 0), int)
        unchanged = not must_create and parts == self._was
        if unchanged and self._left >= life - 1:
            return
        if unchanged and slides:
            stored = self._sessions.lengthen(self.session_key, self._given, now, life)
        else:
            stored = self._sessions.save(self.session_key, None if must_create else self._was, now, life, SPARE if slides else 1.0, new=must_create)
            self._given = 0.0  # the next load tells
        if not stored:
            raise CreateError if must_create else UpdateError
        self._was, self._left = parts, life

    def delete(self, session_key: Optional[str] = None) -> None:
        name = session_key or self.session_key
        if name:
            self._sessions.end(name)

    @classmethod
    def clear_expired(cls) -> None:
        """The nodes do that."""
