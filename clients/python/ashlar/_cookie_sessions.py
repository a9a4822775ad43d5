"""The session handling that Flask and Starlette share: when a request's session is loaded, when it gets a new ID, and what is stored."""
from __future__ import annotations

import contextlib
import time
from typing import Any, Callable, Dict, NamedTuple, Optional, Sequence, Tuple

from ._rules import Steps
from ._session_moves import Request, log_out
from ._sessions import Found, Life, Sessions, Values
from .errors import AshlarError, OutcomeUnknown, Unavailable

Loaded = Optional[Tuple[str, Found]]  # a session and its ID
Load = Callable[[], Loaded]
REFRESH_TIMEOUT = 1.0  # the longest timeout, in seconds, of a call that extends a session which its request has not used
REFRESH_PAUSE = 10.0   # seconds for which no such session is extended after the cluster was found unavailable
PLACEHOLDER = "(not loaded yet)"  # A dummy key. Without one, json.dumps() would treat the session as empty and call none of its methods.
USES = ("__contains__ __delitem__ __eq__ __getitem__ __ior__ __iter__ __len__ __ne__ __or__ __repr__ __reversed__ __ror__ __setitem__ "
        "copy get items keys pop popitem setdefault update values").split()


class Tracked(Dict[str, Any]):
    """The dictionary that the application sees as its session. It is filled when it is first used, so a request that never uses it
    neither depends on the cookie nor fails while the cluster is unavailable."""

    found: Optional[Found] = None
    before = ""  # the ID under which the session was found
    presented: Sequence[str] = ()  # the IDs in the request's cookies
    renewed = cleared = _accessed = False
    _load: Optional[Load] = None

    def track(self, load: Optional[Load], presented: Sequence[str] = ()) -> None:
        self._load, self.presented = load, presented
        if load:
            dict.__setitem__(self, PLACEHOLDER, None)

    def fill(self) -> None:
        if self._load:
            loaded, self._load = self._load(), None
            dict.pop(self, PLACEHOLDER, None)
            if loaded:  # Only the ID of a stored session is reused, never an ID that the browser has made up.
                self.before, self.found = loaded
                for key, value in self.found.values.items():
                    dict.__setitem__(self, key, value)

    @property
    def accessed(self) -> bool:
        return self._accessed

    @accessed.setter
    def accessed(self, accessed: bool) -> None:
        """Newer releases of Flask set this whenever the application evaluates `flask.session`."""
        self._accessed = accessed
        if accessed:
            self.fill()

    def mark_accessed(self) -> None:
        """Starlette calls this whenever the application evaluates `request.session`."""
        self.accessed = True

    def renew(self) -> None:
        """Gives the session a new ID and ends the old one. Call it at login, so that anyone who knew the old ID is not logged in too."""
        self.mark_accessed()
        self.renewed = True

    def clear(self) -> None:
        """Ends the session. What the request stores afterwards, such as a flashed message, gets a new ID."""
        self.mark_accessed()
        self.cleared = True
        super().clear()


def filling(method: str) -> Callable[..., Any]:
    def use(session: Tracked, /, *arguments: Any, **named: Any) -> Any:
        for one in (session, *arguments):
            if isinstance(one, Tracked):
                one.mark_accessed()
        return getattr(super(Tracked, session), method)(*arguments, **named)
    return use


for one in USES:
    setattr(Tracked, one, filling(one))


class Outcome(NamedTuple):
    """The result of saving a session at the end of a request."""

    name: str              # the session ID for the cookie, or empty if the cookie must not be set
    values: Values         # the stored values, including the changes of concurrent requests
    written: bool = False  # The session was stored or extended.
    ended: bool = False    # The browser's cookie must be deleted.


def load(sessions: Sessions, names: Sequence[str], life: Life) -> Steps[Loaded]:
    """Loads the first live session among the IDs in `names`. A request has several cookies of one name if applications use different paths."""
    for name in sessions.owner.candidates(names):
        found = yield from sessions.load(name, lambda _: life)
        if found:
            return name, found
    return None


class Refresher:
    """Extends the sliding sessions of requests that have not used them. That never fails a request, and during an outage it delays only
    one request in every REFRESH_PAUSE seconds."""

    paused_until = 0.0  # 0 unless the last attempt has found the cluster unavailable

    def refresh(self, sessions: Sessions, names: Sequence[str], life: Life) -> Steps[Outcome]:
        outcome = Outcome("", {})
        if not life.slides or time.monotonic() < self.paused_until:
            return outcome
        if self.paused_until:  # Concurrent requests need not wait while this one finds out whether the outage is over.
            self.paused_until = time.monotonic() + REFRESH_PAUSE
        try:
            loaded = yield from load(sessions, names, life)
            if loaded and (stored := (yield from sessions.lengthen(*loaded, lambda _: life))):
                outcome = Outcome(loaded[0], stored.values, written=stored is not loaded[1])
        except (Unavailable, OutcomeUnknown):
            self.paused_until = time.monotonic() + REFRESH_PAUSE
            return outcome
        except Exception:  # The session cannot be read or decoded. A request that uses it will report why.
            pass
        self.paused_until = 0.0
        return outcome


def save(sessions: Sessions, session: Tracked, values: Values, life: Life, modified: bool) -> Steps[Outcome]:
    """Stores the session at the end of a request. After renew(), clear() or the removal of the last key, the session gets a new ID, because
    the request may have been a login or a logout. With `modified`, a session with a fixed lifetime is rewritten even if it is unchanged,
    which restarts that lifetime."""
    found, name = session.found, session.before
    if not found or session.cleared:
        if found:
            yield from log_out(sessions, name)
        elif session.cleared:
            for presented in sessions.owner.candidates(session.presented):
                yield from sessions.end_unloaded(presented)
        if not values:
            return Outcome("", {}, ended=bool(found))
        name = sessions.owner.new_name()
        stored = yield from sessions.save(name, None, values, lambda _: life, new=True)
    elif session.renewed or found.values and not values:
        name = sessions.owner.new_name()
        stored = yield from Request(sessions, session.before, found.parts, values, lambda _: life).move(name, emptied=not session.renewed)
    elif not values:
        return Outcome("", {})
    elif sessions.parts(values) != found.parts or modified and not life.slides:
        stored = yield from save_changes(Request(sessions, name, found.parts, values, lambda _: life))
    elif life.slides:
        stored = yield from sessions.lengthen(name, found, lambda _: life)
    else:
        stored = found
    if not stored:  # Another request has ended the session. Send no cookie, because it could replace a newer one in the browser.
        return Outcome("", {})
    return Outcome(name, stored.values, written=stored is not found)


def save_changes(request: Request) -> Steps[Optional[Found]]:
    sessions = request.sessions
    entry = yield from sessions.read(request.name)
    stored = yield from sessions.save(request.name, request.was, request.now, request.lifetime, entry=entry)
    if stored:
        # Check whether another request has moved the session to a new ID meanwhile. The write has succeeded, so errors are ignored.
        with contextlib.suppress(AshlarError):
            entry = yield from sessions.get(request.name)
    if entry.value and entry.value.get("ended"):
        yield from request.forward(entry.value)
        return None
    return stored
