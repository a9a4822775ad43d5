"""Stores Flask sessions in an Ashlar table. The browser holds only the session ID.

    app.session_interface = ashlar.flask.Sessions()
"""
# mypy must also pass where Flask is not installed.
# mypy: no-warn-unused-ignores
from __future__ import annotations

from typing import Any, Dict, Optional, Sequence

from flask.sessions import SecureCookieSession, SessionInterface, session_json_serializer as serializer  # type: ignore

from . import _cookie_sessions, _sessions
from ._session_owner import Owner
from ._session_records import joined, with_compression
from .blocking import Store, connect


class Session(_cookie_sessions.Tracked, SecureCookieSession):  # type: ignore
    """What a request sees as `flask.session`. It is saved if it has changed, even deep inside a value."""

    def __init__(self, load: Optional[_cookie_sessions.Load] = None, presented: Sequence[str] = ()) -> None:
        SecureCookieSession.__init__(self)
        self.track(load, presented)

    @property
    def new(self) -> bool:  # type: ignore
        self.mark_accessed()
        return not self.found


class Sessions(SessionInterface):  # type: ignore
    """A Flask session interface that uses an Ashlar table. An application accepts only sessions that were created under its SECRET_KEY or
    one of its SECRET_KEY_FALLBACKS.

    store          defaults to that of `ashlar.connect()`
    adopt_unbound  also accepts sessions created without a secret key or before 0.13.0, and binds them to SECRET_KEY
    """

    def __init__(self, store: Optional[Store] = None, table: str = "sessions", *, adopt_unbound: bool = False) -> None:
        codec = with_compression((lambda record: serializer.dumps(record).encode(), lambda data: dict(serializer.loads(data.decode()))))
        store = store or connect()
        opened = store.table(table, codec, joined)
        self._hurried = store.table(table, codec, joined, timeout=min(opened._calls.core.timeout, _cookie_sessions.REFRESH_TIMEOUT))._calls
        self._refresher = _cookie_sessions.Refresher()
        self._run, self._calls, self._adopts = opened._run, opened._calls, adopt_unbound

    def _sessions_of(self, app: Any, hurried: bool = False) -> _sessions.Sessions:
        owner = Owner([app.secret_key, *(app.config.get("SECRET_KEY_FALLBACKS") or ())], self._adopts, self.get_cookie_path(app) or "/")
        return _sessions.Sessions(self._hurried if hurried else self._calls, serializer.dumps, owner)

    @staticmethod
    def _life(app: Any) -> _sessions.Life:
        return _sessions.Life(app.permanent_session_lifetime.total_seconds(), bool(app.config["SESSION_REFRESH_EACH_REQUEST"]))

    def _cookie(self, app: Any) -> Dict[str, Any]:
        cookie = {"domain": self.get_cookie_domain(app), "path": self.get_cookie_path(app), "secure": self.get_cookie_secure(app),
                  "samesite": self.get_cookie_samesite(app), "httponly": self.get_cookie_httponly(app)}
        partitioned = getattr(self, "get_cookie_partitioned", None)  # Flask has this method since version 3.1.
        return {**cookie, "partitioned": partitioned(app)} if partitioned else cookie

    def open_session(self, app: Any, request: Any) -> Session:
        names = request.cookies.getlist(self.get_cookie_name(app))
        return Session((lambda: self._run(_cookie_sessions.load(self._sessions_of(app), names, self._life(app)))) if names else None, names)

    def save_session(self, app: Any, session: Any, response: Any) -> None:
        life = self._life(app)
        if session.accessed or session.modified:
            response.vary.add("Cookie")
            if session.modified:
                session.fill()
            if session._load or not (session.before or session or session.cleared):  # The session could not be loaded, or does not exist.
                return
            outcome = self._run(_cookie_sessions.save(self._sessions_of(app), session, dict(session), life, session.modified))
        elif session._load:
            outcome = self._run(self._refresher.refresh(self._sessions_of(app, hurried=True), session.presented, life))
        else:
            return
        stored = SecureCookieSession(outcome.values)  # Another request may have made the session permanent.
        stored.modified = session.modified or session.accessed and outcome.name != session.before or outcome.written and not life.slides
        if outcome.ended:
            response.delete_cookie(self.get_cookie_name(app), **self._cookie(app))
        elif outcome.name and self.should_set_cookie(app, stored):
            response.set_cookie(self.get_cookie_name(app), outcome.name, expires=self.get_expiration_time(app, stored), **self._cookie(app))
            response.vary.add("Cookie")
