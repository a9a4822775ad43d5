"""Sessions of Flask in an Ashlar table: the browser has only their names.

    app.session_interface = ashlar.flask.Sessions()
"""
# Flask need not be there to check these.
# mypy: no-warn-unused-ignores
from __future__ import annotations

import secrets
from typing import Any, Dict, Optional

from flask.sessions import SecureCookieSession, SessionInterface, session_json_serializer as serializer  # type: ignore

from . import _sessions
from ._calls import SPARE
from .blocking import Store, connect


class Session(SecureCookieSession):  # type: ignore
    """What a request has as `flask.session`. It is saved if it has changed, also deep inside."""

    def __init__(self, name: str = "", values: Optional[Dict[str, Any]] = None, was: Optional[Dict[str, Any]] = None, left: float = 0,
                 given: float = 0) -> None:
        super().__init__(values)
        self.name, self.was, self.left, self.given = name, was, left, given
        self.before = name  # that of the browser
        self.new = not name

    def renew(self) -> None:
        """Gives the session another name, and ends the one before. To be called when somebody logs in: whoever knew the name from before
        is not logged in, too."""
        self.name, self.accessed = "", True


class Sessions(SessionInterface):  # type: ignore
    """`store`: else that of `ashlar.connect()`."""

    def __init__(self, store: Optional[Store] = None, table: str = "sessions") -> None:
        values = (lambda record: serializer.dumps(record).encode(), lambda data: dict(serializer.loads(data.decode())))
        self._sessions = _sessions.Sessions(store or connect(), table, values, serializer.dumps)

    def open_session(self, app: Any, request: Any) -> Session:
        name = request.cookies.get(self.get_cookie_name(app), "")
        found = self._sessions.load(name) if 0 < len(name) < 100 else None
        if not found:
            return Session()  # never by a name that the browser has chosen
        return Session(name, found.values, self._sessions.parts(found.values), found.left, found.life)

    def save_session(self, app: Any, session: Any, response: Any) -> None:
        cookie = {"domain": self.get_cookie_domain(app), "path": self.get_cookie_path(app), "secure": self.get_cookie_secure(app),
                  "samesite": self.get_cookie_samesite(app), "httponly": self.get_cookie_httponly(app)}
        if session.accessed:
            response.vary.add("Cookie")
        if session.before and (not session or not session.name):
            self._sessions.end(session.before)
        if not session:
            if session.before:
                response.delete_cookie(self.get_cookie_name(app), **cookie)
            return
        parts, life = self._sessions.parts(session), app.permanent_session_lifetime.total_seconds()
        if not session.name:
            session.name = secrets.token_urlsafe(32)
            self._sessions.save(session.name, None, dict(session), life, SPARE, new=True)
        else:
            # A quarter more than asked for, so that not each request has to write.
            if parts != session.was:
                there = self._sessions.save(session.name, session.was, dict(session), life, SPARE)
            else:
                there = session.left >= life or self._sessions.lengthen(session.name, session.given, dict(session), life)
            if not there:
                return  # somebody has logged out meanwhile, and perhaps in again: the cookie is not ours
            if not self.should_set_cookie(app, session):
                return
        response.vary.add("Cookie")
        response.set_cookie(self.get_cookie_name(app), session.name, expires=self.get_expiration_time(app, session), **cookie)
