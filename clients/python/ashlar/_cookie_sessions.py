"""The session handling that Flask and Starlette share: when a request's session is loaded, when it gets a new ID, and what is stored."""
from __future__ import annotations

import secrets
from typing import Any, Callable, Dict, Mapping, NamedTuple, Optional

from ._rules import Steps
from ._sessions import Found, Life, Sessions, Values

Load = Callable[[], Optional[Found]]
USES = ("__contains__ __delitem__ __eq__ __getitem__ __ior__ __iter__ __len__ __ne__ __or__ __repr__ __reversed__ __ror__ __setitem__ "
        "copy get items keys pop popitem setdefault update values").split()


class Tracked(Dict[str, Any]):
    """The dictionary that the application sees as its session. It is filled when it is first used, so a request that never uses it
    neither depends on the cookie nor fails while the cluster is unavailable."""

    accessed = False
    found: Optional[Found] = None
    before = ""     # the ID under which the session was found
    name = ""       # the ID under which it will be stored; empty if it needs a new one
    cleared = False
    _load: Optional[Load] = None

    def track(self, name: str, load: Optional[Load]) -> None:
        self._cookie, self._load = name, load

    def fill(self) -> None:
        if self._load:
            self.found, self._load = self._load(), None
            if self.found:  # An ID that the browser has made up is never adopted.
                for key, value in self.found.values.items():
                    dict.__setitem__(self, key, value)
                self.before = self._cookie
                # Removing the last key may have been a logout, so the next login must not reuse the ID.
                self.name = self._cookie if self.found.values else ""

    def mark_accessed(self) -> None:
        """Starlette calls this whenever the application evaluates `request.session`."""
        self.accessed = True
        self.fill()

    def renew(self) -> None:
        """Gives the session a new ID and ends the old one. Call it at login, so that anyone who knew the old ID is not logged in too."""
        self.mark_accessed()
        self.name = ""

    def clear(self) -> None:
        """Ends the session. What the request stores afterwards, such as a flashed message, gets a new ID."""
        self.renew()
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
    """What became of a session at the end of a request."""

    name: str              # empty if the browser's cookie must not be set
    values: Values         # with what other requests have changed
    written: bool = False  # it was stored or extended
    ended: bool = False    # the browser's cookie must be deleted


def save(sessions: Sessions, session: Tracked, values: Mapping[str, Any], life: Life, modified: bool) -> Steps[Outcome]:
    """`modified` restarts the lifetime of a session that does not slide, even if its values are the same."""
    found, kept = session.found, dict(values)
    if not (kept or session.cleared or found and found.values):
        return Outcome("", {})
    if found and not session.name:
        last = yield from sessions.end(session.before)
        if not session.cleared:
            # If another request has logged out, a new ID must not carry on with what this one had loaded.
            kept = sessions.carried(found.parts, kept, last or {})
    if not found or not session.name:
        if not kept:
            return Outcome("", {}, ended=bool(found) and not values)
        session.name = secrets.token_urlsafe(32)
        stored = yield from sessions.save(session.name, None, kept, lambda _: life, new=True)
    elif sessions.parts(kept) != found.parts or modified and not life.slides:
        # A session without keys is stored like any other, because a request in progress may still add one.
        stored = yield from sessions.save(session.name, found.parts, kept, lambda _: life)
    elif life.slides:
        stored = yield from sessions.lengthen(session.name, found, lambda _: life)
    else:
        stored = found
    if not stored:  # The user has logged out meanwhile, and may have a new cookie by now.
        return Outcome("", {})
    return Outcome(session.name, stored.values, written=stored is not found)
