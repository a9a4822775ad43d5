"""Stores Starlette and FastAPI sessions in an Ashlar table. The browser holds only the session ID.

    app.add_middleware(ashlar.starlette.SessionMiddleware)

It is plain ASGI middleware that provides `scope["session"]`, and imports no framework.
"""
from __future__ import annotations

import contextlib
import json
import math
import sys
from typing import Any, Awaitable, Callable, List, MutableMapping, Optional, Sequence

from . import _cookie_sessions, _sessions, aio
from ._session_owner import Owner, mark_in
from ._session_records import joined, with_compression
from ._sockets import Pool
from .errors import AshlarError, Rejected

Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[Message, Receive, Send], Awaitable[None]]
TWO_WEEKS = 14 * 86400


class Session(_cookie_sessions.Tracked):
    """What a request sees as `request.session`. It is saved if it has changed, even deep inside a value."""

    def __init__(self, load: Optional[_cookie_sessions.Load] = None, presented: Sequence[str] = ()) -> None:
        super().__init__()
        self.track(load, presented)
        self.modified = False

    def mark_modified(self) -> None:
        """Restarts the session's lifetime even if its values are unchanged. Changed values are saved without this call."""
        self.mark_accessed()
        self.modified = True


def is_static(app: object) -> bool:
    return isinstance(app, getattr(sys.modules.get("starlette.staticfiles"), "StaticFiles", ()))


def mounted(route: object) -> object:
    """Returns the application of a mount, without the mount's middleware."""
    return getattr(route, "_base_app", None) or getattr(route, "app", None)


def has_static(app: object) -> bool:
    return is_static(app) or any(has_static(mounted(route)) for route in getattr(app, "routes", ()))


def leads_to_static(app: object, scope: Message) -> bool:
    """Whether the request will be served by StaticFiles. This repeats Starlette's route matching, because a path prefix is not enough:
    StaticFiles mounted at "/" get only the requests that no other route matches."""
    for route in getattr(app, "routes", ()):
        match, changes = route.matches(dict(scope))
        if match.name == "FULL":
            return leads_to_static(mounted(route), {**scope, **changes})
    return is_static(app)


class SessionMiddleware:
    """Replaces Starlette's SessionMiddleware, and takes the same arguments for the cookie.

    store          defaults to that of `ashlar.aio.connect()`
    secret_key     only sessions that were created under this key are accepted, so changing it logs everybody out
    adopt_unbound  also accepts sessions created without a secret key or before 0.13.0, and binds them to `secret_key`
    max_age        seconds from a session's last change to its expiry. With None, `ttl` applies, and the cookie lasts until the browser closes
    rolling        counts that time from the last request instead
    exclude        paths at and below which the session is not read in advance, in addition to those of mounted StaticFiles
    """

    def __init__(self, app: App, secret_key: object = None, session_cookie: str = "session", max_age: Optional[int] = TWO_WEEKS, path: str = "/",
                 same_site: str = "lax", https_only: bool = False, domain: Optional[str] = None, *, store: Optional[aio.Store] = None,
                 table: str = "sessions", rolling: bool = False, ttl: int = TWO_WEEKS, partitioned: bool = False,
                 adopt_unbound: bool = False, exclude: Sequence[str] = ()) -> None:
        if store is not None and not isinstance(store, aio.Store):
            raise Rejected("the store of SessionMiddleware must come from ashlar.aio.connect()")
        self._life = _sessions.Life(max_age or ttl, rolling)
        if not 0 < self._life.requested < math.inf:
            raise Rejected(f"a session would last {self._life.requested} s: max_age and ttl must be positive numbers of seconds")
        codec = with_compression((lambda record: json.dumps(record, separators=(",", ":")).encode(), lambda data: dict(json.loads(data))))
        store = store or aio.connect()
        opened = store.table(table, codec, joined)
        self.app, self._run, self._sessions = app, opened._run, _sessions.Sessions(opened._calls, json.dumps, Owner([secret_key], adopt_unbound, path))
        hurried = store.table(table, codec, joined, timeout=min(opened._calls.core.timeout, _cookie_sessions.REFRESH_TIMEOUT))
        self._hurried, self._refresher = _sessions.Sessions(hurried._calls, json.dumps, self._sessions.owner), _cookie_sessions.Refresher()
        self._blocking = Pool(opened._calls.core, opened._streams.tls, 2, is_main=False)
        self._exclude = [exclude] if isinstance(exclude, str) else list(exclude)
        self._has_static: Optional[bool] = None
        self._cookie = session_cookie
        self._age = f"; Max-Age={self._life.ttl}" if max_age else ""
        self._attributes = (f"; Path={path}; HttpOnly; SameSite={same_site}" + (f"; Domain={domain}" if domain else "")
                            + ("; Secure" if https_only or partitioned else "") + ("; Partitioned" if partitioned else ""))

    def _names_in(self, scope: Message) -> List[str]:
        """Returns the session IDs in the request's cookies. If this application is mounted in another, it must not use the outer
        application's session. That ID is therefore left out, unless it ends with an HMAC that identifies its application (see
        _session_owner.py)."""
        pairs = (pair.partition("=") for header, value in scope["headers"] if header == b"cookie" for pair in value.decode("latin-1").split(";"))
        outer = scope.get("session")
        taken = outer.before if isinstance(outer, Session) and self._sessions.owner.path and not mark_in(outer.before) else ""
        return [value.strip() for name, _, value in pairs if name.strip() == self._cookie and value.strip() not in ("", taken)]

    def _is_excluded(self, scope: Message) -> bool:
        path = scope.get("path", "").removeprefix(scope.get("root_path", "")) + "/"
        return any(path.startswith(one.rstrip("/") + "/") for one in self._exclude)

    def _is_static(self, scope: Message) -> bool:
        app = self.app if hasattr(self.app, "routes") or is_static(self.app) else scope.get("app")
        if self._has_static is None:
            self._has_static = has_static(app)
        return self._has_static and leads_to_static(app, scope)

    async def _open(self, scope: Message) -> Session:
        """Reads the session before the application runs, because `request.session` cannot be awaited. If the read fails, the error is
        raised only when the request uses the session."""
        names = self._names_in(scope)
        if not names:
            return Session()
        if self._is_excluded(scope) or self._is_static(scope):  # Load the session lazily, because an error page may still use it.
            return Session(lambda: self._blocking.run(_cookie_sessions.load(self._sessions, names, self._life)), names)
        try:
            loaded = await self._run(_cookie_sessions.load(self._sessions, names, self._life))
        except AshlarError as why:
            def fail(failure: AshlarError = why) -> None:
                raise failure
            return Session(fail)
        session = Session(lambda: loaded, names)
        session.fill()
        return session

    async def _save(self, session: Session, current: object, is_excluded: bool) -> str:
        """Returns the Set-Cookie header that the response needs, if any. `current` is what the scope now holds as the session."""
        # The application may have replaced the session with a plain dictionary. Any other object was put there by a mounted application's
        # middleware.
        if isinstance(current, dict) and not hasattr(current, "mark_accessed"):
            session.clear()
            session.update(current)
        if not (session.found or dict.__len__(session) or session.cleared):
            return ""
        steps = _cookie_sessions.save(self._sessions, session, dict(dict.items(session)), self._life, session.modified)
        outcome = _cookie_sessions.Outcome("", {})
        if session._load:
            if session.presented and not (session.accessed or is_excluded):  # The request was for a static file.
                outcome = await self._run(self._refresher.refresh(self._hurried, session.presented, self._life))
        elif session.accessed:
            outcome = await self._run(steps)
        elif self._life.slides:
            with contextlib.suppress(AshlarError):  # The request did not use the session, so a failure to extend it is ignored.
                outcome = await self._run(steps)
        if outcome.ended:
            return f"{self._cookie}=; Max-Age=0; Expires=Thu, 01 Jan 1970 00:00:00 GMT{self._attributes}"
        return f"{self._cookie}={outcome.name}{self._age}{self._attributes}" if outcome.written else ""

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if scope["type"] not in ("http", "websocket"):
            return await self.app(scope, receive, send)
        if "session" in scope:  # This application is mounted in another. Copy the scope, so that the outer middleware keeps its own session.
            scope = dict(scope)
        session = scope["session"] = await self._open(scope)
        is_excluded = self._is_excluded(scope)  # Routing changes the paths in the scope.

        async def send_with_cookie(message: Message) -> None:
            if message["type"] == "http.response.start":
                cookie = await self._save(session, scope.get("session"), is_excluded)
                added = [(b"vary", b"Cookie")] if session.accessed or cookie else []
                added += [(b"set-cookie", cookie.encode("latin-1"))] if cookie else []
                message = {**message, "headers": [*message.get("headers", ()), *added]}
            await send(message)
        await self.app(scope, receive, send_with_cookie)
