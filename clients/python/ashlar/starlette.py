"""Stores Starlette and FastAPI sessions in an Ashlar table. The browser holds only the session ID.

    app.add_middleware(ashlar.starlette.SessionMiddleware)

It is plain ASGI middleware that provides `scope["session"]`, and imports no framework.
"""
from __future__ import annotations

import json
import math
from typing import Any, Awaitable, Callable, Dict, MutableMapping, Optional

from . import _cookie_sessions, _sessions, aio
from ._session_records import joined, with_compression
from .errors import Rejected

Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[Message, Receive, Send], Awaitable[None]]
TWO_WEEKS = 14 * 86400


class Session(Dict[str, Any], _cookie_sessions.Tracked):
    """What a request sees as `request.session`. It is saved if it has changed, even deep inside a value."""

    def __init__(self, name: str = "", found: Optional[_sessions.Found] = None) -> None:
        super().__init__(found.values if found else {})
        self.track(name, found)

    def clear(self) -> None:
        """Ends the session. What the request stores afterwards gets a new ID."""
        super().clear()
        self.restart()


class SessionMiddleware:
    """Replaces Starlette's SessionMiddleware, and takes the same arguments for the cookie.

    store       defaults to that of `ashlar.aio.connect()`
    secret_key  is accepted and not needed: the cookie holds a random ID and no data
    max_age     seconds after its last change until a session ends. With None the cookie ends with the browser, and the session after `ttl`
    rolling     counts that time from the last request instead
    """

    def __init__(self, app: App, secret_key: object = None, session_cookie: str = "session", max_age: Optional[int] = TWO_WEEKS, path: str = "/",
                 same_site: str = "lax", https_only: bool = False, domain: Optional[str] = None, *, store: Optional[aio.Store] = None,
                 table: str = "sessions", rolling: bool = False, ttl: int = TWO_WEEKS, partitioned: bool = False) -> None:
        if store is not None and not isinstance(store, aio.Store):
            raise Rejected("the store of SessionMiddleware must come from ashlar.aio.connect()")
        self._life = _sessions.Life(max_age or ttl, rolling)
        if not 0 < self._life.seconds < math.inf:
            raise Rejected(f"a session would last {self._life.seconds} s: max_age and ttl must be positive numbers of seconds")
        codec = with_compression((lambda record: json.dumps(record, separators=(",", ":")).encode(), lambda data: dict(json.loads(data))))
        opened = (store or aio.connect()).table(table, codec, joined)
        self.app, self._run, self._sessions = app, opened._run, _sessions.Sessions(opened._calls, json.dumps)
        self._cookie = session_cookie
        self._age = f"; Max-Age={self._life.ttl}" if max_age else ""
        self._attributes = (f"; Path={path}; HttpOnly; SameSite={same_site}" + (f"; Domain={domain}" if domain else "")
                            + ("; Secure" if https_only or partitioned else "") + ("; Partitioned" if partitioned else ""))

    def _name_in(self, scope: Message) -> str:
        """Of several cookies with the same name the last one counts, as in Starlette."""
        pairs = (pair.partition("=") for header, value in scope["headers"] if header == b"cookie" for pair in value.decode("latin-1").split(";"))
        return str({name.strip(): value.strip() for name, _, value in pairs}.get(self._cookie, ""))

    async def _save(self, session: Session, values: Dict[str, Any]) -> str:
        """Returns the Set-Cookie header that the response needs, if any."""
        if not session.before and not values:
            return ""
        if values is not session:  # The application has replaced the whole session.
            session.restart()
        outcome = await self._run(_cookie_sessions.save(self._sessions, session, values, self._life, modified=False))
        if outcome.ended:
            return f"{self._cookie}=; Max-Age=0; Expires=Thu, 01 Jan 1970 00:00:00 GMT{self._attributes}"
        return f"{self._cookie}={outcome.name}{self._age}{self._attributes}" if outcome.written else ""

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if scope["type"] not in ("http", "websocket"):
            return await self.app(scope, receive, send)
        name = self._name_in(scope)
        session = scope["session"] = Session(name, await self._run(self._sessions.load(name, lambda _: self._life)) if name else None)

        async def send_with_cookie(message: Message) -> None:
            if message["type"] == "http.response.start":
                cookie = await self._save(session, scope["session"])
                added = [(b"vary", b"Cookie"), *([(b"set-cookie", cookie.encode("latin-1"))] if cookie else [])]
                message = {**message, "headers": [*message.get("headers", ()), *added]}
            await send(message)
        await self.app(scope, receive, send_with_cookie)
