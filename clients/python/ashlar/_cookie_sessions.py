"""The part of a request's session handling that Flask and Starlette share: when a session gets a new ID, and what is stored at the end."""
from __future__ import annotations

import secrets
from typing import Any, Collection, Mapping, NamedTuple, Optional

from ._rules import Steps
from ._sessions import Found, Life, Sessions, Values


class Tracked:
    """A mixin for the dictionary that the application sees as its session."""

    def track(self, name: str, found: Optional[Found]) -> None:
        self.found = found
        self.before = self.name = name if found else ""  # An ID that the browser has made up is never adopted.
        self.inherited: Collection[str] = found.parts if found else ()

    def renew(self) -> None:
        """Gives the session a new ID and ends the old one. Call it at login, so that anyone who knew the old ID is not logged in too."""
        self.name, self.accessed = "", True

    def restart(self) -> None:
        """After clear(): whatever the request stores now belongs to a new session."""
        self.renew()
        self.inherited = ()


class Outcome(NamedTuple):
    """What became of a session at the end of a request."""

    name: str              # empty if the browser's cookie must not be set
    values: Values         # with what other requests have changed
    written: bool = False  # it was stored or extended
    ended: bool = False    # the browser's cookie must be deleted


def save(sessions: Sessions, session: Tracked, values: Mapping[str, Any], life: Life, modified: bool) -> Steps[Outcome]:
    """`modified` restarts the lifetime of a session that does not slide, even if its values are the same."""
    found, kept = session.found, dict(values)
    if session.before and not (values and session.name) and not (yield from sessions.end(session.before)):
        # Another request has logged out, so a new ID must not carry on with what this one had loaded.
        kept = {key: value for key, value in kept.items() if key not in session.inherited}
    if not kept:
        return Outcome("", {}, ended=bool(session.before) and not values)
    if not found or not session.name:
        session.name = secrets.token_urlsafe(32)
        stored = yield from sessions.save(session.name, None, kept, lambda _: life, new=True)
    elif sessions.parts(kept) != found.parts or modified and not life.slides:
        stored = yield from sessions.save(session.name, found.parts, kept, lambda _: life)
    elif life.slides:
        stored = yield from sessions.lengthen(session.name, found, lambda _: life)
    else:
        stored = found
    if not stored:  # The user has logged out meanwhile, and may have a new cookie by now.
        return Outcome("", {})
    return Outcome(session.name, stored.values, written=stored is not found)
