"""The library's exceptions, grouped by what the caller should do next. Their messages never contain keys or stored values."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Sequence, Tuple

from . import _api as api

if TYPE_CHECKING:
    from ._entry import Entry

# The API's error codes. ashlar.thrift documents them as ERROR_*.
INVALID_REQUEST = api.ERROR_INVALID_REQUEST
UNAVAILABLE = api.ERROR_UNAVAILABLE
TIMED_OUT = api.ERROR_TIMED_OUT
OVERLOADED = api.ERROR_OVERLOADED
NOT_AUTHORIZED = api.ERROR_NOT_AUTHORIZED
NO_SPACE = api.ERROR_NO_SPACE
IO = api.ERROR_IO
CORRUPT = api.ERROR_CORRUPT
CONFLICT = api.ERROR_CONFLICT
UNSUPPORTED = api.ERROR_UNSUPPORTED
NOT_FOUND = api.ERROR_NOT_FOUND
CLOSED = api.ERROR_CLOSED
_CODE_NAMES = {code: name.removeprefix("ERROR_").lower() for name, code in vars(api).items() if name.startswith("ERROR_")}


def reason_of_older_node(code: int, message: str, landed: bool) -> str:
    """Derives the reason for an error from a node before 0.16.0, which sends none. No other function may look at a message."""
    if code == INVALID_REQUEST and landed:
        return api.REASON_OUTCOME_UNKNOWN
    phrases = {NOT_AUTHORIZED: {" been revoked": api.REASON_REVOKED},
               INVALID_REQUEST: {"limits.siblings_refuse": api.REASON_TOO_MANY_SIBLINGS, "blind puts": api.REASON_BLIND_PUT,
                                 " siblings": api.REASON_SIBLINGS_TOO_LARGE, "limits.entry_bytes": api.REASON_ENTRY_TOO_LARGE,
                                 "expires_us": api.REASON_ALREADY_EXPIRED, "every request needs a majority": api.REASON_QUORUM_REQUIRED,
                                 "with a new": api.REASON_REQUEST_ID_TOO_OLD, "is read-only": api.REASON_READ_ONLY,
                                 "is a mirror target": api.REASON_MIRROR_TARGET}}
    return next((reason for phrase, reason in phrases.get(code, {}).items() if phrase in message), "")


class AshlarError(Exception):
    """The base class of the library's errors.

    code    the API's error code (ERROR_*), or 0 if no node returned one
    reason  a stable name for the cause (REASON_*), such as "entry_too_large"; otherwise the code's name in lower case, or "" without a code
    tries   each node that was tried, with its error
    failed  after a batch call, the keys that failed and their errors
    """

    def __init__(self, why: str, code: int = 0, tries: Sequence[Tuple[str, str]] = (), reason: str = "") -> None:
        super().__init__(why)
        self.code, self.tries = code, list(tries)
        self.reason: str = reason or _CODE_NAMES.get(code, "")
        self.failed: Dict[str, AshlarError] = {}

    def __str__(self) -> str:
        """The message, followed by each distinct error from a node."""
        said: Dict[str, int] = {}
        for node, why in self.tries:
            said[f"{node}: {why}"] = said.get(f"{node}: {why}", 0) + 1
        told = "; ".join(f"{one} ({count} times)" if count > 1 else one for one, count in said.items())
        return f"{self.args[0]} ({told})" if told else str(self.args[0])


class Rejected(AshlarError):
    """The request was refused, and retrying it unchanged will not help."""


class NotAuthorized(Rejected):
    """The client lacks a permission or a certificate. The message says which, and the command that provides it."""


class KeyTaken(Rejected):
    """The key of a `create` already exists, or another client holds the lock."""


class OutOfBounds(Rejected):
    """The result of an increment would be below `min` or above `max`, so nothing changed. `value` is the key's current value, and
    `expires_in` its remaining TTL in seconds, as in ashlar.Count."""

    value = 0
    expires_in: Optional[float] = None


class Overflow(Rejected):
    """The result of an increment would not fit into a signed 64-bit integer, so nothing changed."""


class NotANumber(Rejected):
    """The key of an increment holds something other than a 64-bit decimal integer, so nothing changed."""


def rejection(why: str, code: int, tries: Sequence[Tuple[str, str]] = (), reason: str = "") -> Rejected:
    """Returns the exception for a permanent error from a node."""
    return (NotAuthorized if code == NOT_AUTHORIZED else Rejected)(why, code, tries, reason)


class Unavailable(AshlarError):
    """Nothing was written. The same call may succeed later."""


class OutcomeUnknown(AshlarError):
    """The write may have been applied, or may still be. In a serial table, call settle(); otherwise read the key or write it again."""

    value: Optional[int] = None  # the result of an increment, once settle() has returned True
    expires_in: Optional[float] = None  # set together with `value`: the key's remaining TTL in seconds, as in ashlar.Count
    _settle: Optional[Callable[[OutcomeUnknown, Optional[float]], Any]] = None

    def settle(self, *, timeout: Optional[float] = None) -> Any:
        """Returns True if the write was applied, and False if it was not and never will be. With asyncio, await the result.

        Raises another OutcomeUnknown if the outcome cannot be determined."""
        if not self._settle:
            raise Rejected("only a single-key write to a serial table can be settled: read the key instead", UNSUPPORTED)
        return self._settle(self, timeout)

    def __reduce__(self) -> Any:
        """Leaves out the reference to the store, which cannot be pickled. Task queues pickle errors to pass them between processes."""
        return type(self), self.args, {name: one for name, one in vars(self).items() if name != "_settle"}


class LockLost(AshlarError):
    """A lock expired or was removed before it was released, so another client may have held it in the meantime."""


class SiblingsError(AshlarError):
    """The key has several concurrent values (siblings), and the table was opened without `merge`.

    They are in `entry.siblings`. To resolve them, set `entry.value` and save the entry.
    """

    def __init__(self, entry: Entry[Any]) -> None:
        super().__init__(f"the key has {len(entry.siblings)} concurrent values (siblings): "
                         "set error.entry.value and call table.save(error.entry), or open the table with merge=")
        self.entry = entry

    @property
    def values(self) -> List[Any]:
        return self.entry.siblings
