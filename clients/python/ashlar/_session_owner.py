"""Binds sessions to the secret key of the application that created them, so that applications can share a table."""
from __future__ import annotations

import hmac
from typing import Iterable

from ._session_records import Record


class Owner:
    """The first of `secrets` marks what is written, and the others are still accepted. An application without a secret key writes and
    accepts only sessions without a mark. One that `adopts` accepts such sessions too."""

    def __init__(self, secrets: Iterable[object] = (), adopts: bool = False) -> None:
        # Starlette's Secret reveals its value to str().
        self.secrets = [one if isinstance(one, bytes) else str(one).encode() for one in secrets if one]
        self.adopts = adopts or not self.secrets

    @staticmethod
    def mark_by(secret: bytes, name: str) -> str:
        return hmac.digest(secret, b"ashlar session " + name.encode("utf-8", "surrogatepass"), "sha256")[:16].hex()

    def mark(self, name: str) -> str:
        return self.mark_by(self.secrets[0], name) if self.secrets else ""

    def accepts(self, name: str, record: Record) -> bool:
        mark = record.get("owner")
        return any(mark == self.mark_by(secret, name) for secret in self.secrets) if mark else self.adopts
