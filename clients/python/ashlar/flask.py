"""Stores Flask sessions in an Ashlar table. The browser holds only the session ID.

    app.session_interface = ashlar.flask.Sessions()
"""
# Flask need not be there to check these.
# mypy: no-warn-unused-ignores
from __future__ import annotations

from typing import Any, Dict, Optional

from flask.sessions import SecureCookieSession, SessionInterface, session_json_serializer as serializer  # type: ignore

from . import _cookie_sessions, _sessions
from ._session_records import joined, with_compression
from .blocking import Store, connect


class Session(SecureCookieSession, _cookie_sessions.Tracked):  # type: ignore
    """What a request sees as `flask.session`. It is saved if it has changed, even deep inside a value."""

    def __init__(self, name: str = "", found: Optional[_sessions.Found] = None) -> None:
        super().__init__(found.values if found else None)
        self.track(name, found)
        self.new = not found

    def clear(self) -> None:
        """Ends the session. What the request stores afterwards, such as a flashed message, gets a new ID."""
        super().clear()
        self.restart()


class Sessions(SessionInterface):  # type: ignore
    """`store` defaults to that of `ashlar.connect()`."""

    def __init__(self, store: Optional[Store] = None, table: str = "sessions") -> None:
        codec = with_compression((lambda record: serializer.dumps(record).encode(), lambda data: dict(serializer.loads(data.decode()))))
        opened = (store or connect()).table(table, codec, joined)
        self._run, self._sessions = opened._run, _sessions.Sessions(opened._calls, serializer.dumps)

    @staticmethod
    def _life(app: Any) -> _sessions.Life:
        return _sessions.Life(app.permanent_session_lifetime.total_seconds(), bool(app.config["SESSION_REFRESH_EACH_REQUEST"]))

    def _cookie(self, app: Any) -> Dict[str, Any]:
        cookie = {"domain": self.get_cookie_domain(app), "path": self.get_cookie_path(app), "secure": self.get_cookie_secure(app),
                  "samesite": self.get_cookie_samesite(app), "httponly": self.get_cookie_httponly(app)}
        partitioned = getattr(self, "get_cookie_partitioned", None)  # since Flask 3.1
        return {**cookie, "partitioned": partitioned(app)} if partitioned else cookie

    def open_session(self, app: Any, request: Any) -> Session:
        name = request.cookies.get(self.get_cookie_name(app), "")
        return Session(name, self._run(self._sessions.load(name, lambda _: self._life(app))) if name else None)

    def save_session(self, app: Any, session: Any, response: Any) -> None:
        if session.accessed:
            response.vary.add("Cookie")
        if not session.before and not session:
            return
        life = self._life(app)
        outcome = self._run(_cookie_sessions.save(self._sessions, session, dict(session), life, session.modified))
        stored = SecureCookieSession(outcome.values)  # Another request may have made it permanent.
        stored.modified = session.modified or outcome.name != session.before or outcome.written and not life.slides
        if outcome.ended:
            response.delete_cookie(self.get_cookie_name(app), **self._cookie(app))
        elif outcome.name and self.should_set_cookie(app, stored):
            response.set_cookie(self.get_cookie_name(app), outcome.name, expires=self.get_expiration_time(app, stored), **self._cookie(app))
        else:
            return
        response.vary.add("Cookie")
