"""Binds each session to the application that created it, so that several applications can share a table.

A new session ID ends with a "mark", an HMAC made from the application's secret key and cookie path. The mark is in the ID because older
libraries would drop it from the record when they write. If the secret key changes, the new mark is stored in the record's "owner" field,
which overrides the mark in the ID.
"""
from __future__ import annotations

import hmac
from secrets import token_urlsafe
from typing import Iterable, List, Sequence

RANDOM, MARK = 43, 32  # the lengths of the two parts of a session ID: the random part and the application's HMAC
CANDIDATES_MAX = 3     # the maximum number of session cookies of one request that are looked up


def mark_in(name: str) -> str:
    return name[RANDOM:] if len(name) == RANDOM + MARK else ""


def mark_by(secret: bytes, name: str) -> str:
    return hmac.digest(secret, b"ashlar session " + name[:RANDOM].encode("utf-8", "surrogatepass"), "sha256").hex()[:MARK]


class Owner:
    """Computes and checks the marks (HMACs) that bind sessions to one application. The first of `secrets` marks new sessions, and the
    others are still accepted. Sessions without a mark are accepted if `adopts` is set or the application has no secret key."""

    def __init__(self, secrets: Iterable[object] = (), adopts: bool = False, path: str = "/") -> None:
        # Starlette's Secret reveals its value to str().
        keys = [one if isinstance(one, bytes) else str(one).encode() for one in secrets if one]
        self.has_key, self.adopts, self.path = bool(keys), adopts or not keys, path.rstrip("/").encode()
        if self.path:  # The mark also depends on the cookie path, even if there is no secret key.
            keys = [one + b"\0" + self.path for one in keys + [b""] * self.adopts]
        self.secrets = keys

    def new_name(self) -> str:
        name = token_urlsafe(32)
        return name + mark_by(self.secrets[0], name) if self.secrets else name

    def mark(self, name: str) -> str:
        """Returns the mark to store in the "owner" field of the session `name`, or an empty string if there is no secret key."""
        return mark_by(self.secrets[0], name) if self.has_key else ""

    def accepts(self, name: str, mark: str) -> bool:
        return any(mark == mark_by(secret, name) for secret in self.secrets) if mark else self.adopts

    def candidates(self, names: Sequence[str]) -> List[str]:
        """Orders the session IDs in a request's cookies, the most likely first. Browsers send the cookie with the longest path first."""
        ordered = [name for name in dict.fromkeys(names if self.path else reversed(names)) if name]
        return sorted(ordered, key=lambda name: not (mark_in(name) and self.accepts(name, mark_in(name))))[:CANDIDATES_MAX]
