"""The errors, by what a program does next. None of them tells a key or a value."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Sequence, Tuple

from . import _api as api

if TYPE_CHECKING:
    from ._entry import Entry

# What the numbers mean is in ashlar.thrift, at ERROR_*.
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


class AshlarError(Exception):
    """Every failure of this library.

    code    the node's number for it (ERROR_* of the API), 0 if no node said why
    tries   each node that was asked, and what it said
    failed  after get_many and put_many: the keys, and why
    """

    def __init__(self, why: str, code: int = 0, tries: Sequence[Tuple[str, str]] = ()) -> None:
        super().__init__(why)
        self.code, self.tries = code, list(tries)
        self.failed: Dict[str, AshlarError] = {}

    def __str__(self) -> str:
        """The sentence, then what each node said, once."""
        said: Dict[str, int] = {}
        for node, why in self.tries:
            said[f"{node}: {why}"] = said.get(f"{node}: {why}", 0) + 1
        told = "; ".join(f"{one} ({count} times)" if count > 1 else one for one, count in said.items())
        return f"{self.args[0]} ({told})" if told else str(self.args[0])


class Rejected(AshlarError):
    """The request can never succeed as it is: show the sentence to a person."""


class NotAuthorized(Rejected):
    """The program's user lacks a right or a certificate: the sentence says which, and the command that helps."""


class KeyTaken(Rejected):
    """The key of a `create` has a value, or somebody else holds a lock."""


class OutOfBounds(Rejected):
    """The result of an increment would be below `min` or above `max`, so nothing changed. `value` is the key's current value."""

    value = 0


class Overflow(Rejected):
    """The result of an increment would not fit into a signed 64-bit integer, so nothing changed."""


class NotANumber(Rejected):
    """The key of an increment holds something other than a 64-bit decimal integer, so nothing changed."""


def rejection(why: str, code: int, tries: Sequence[Tuple[str, str]] = ()) -> Rejected:
    """For a node's code that stands."""
    return (NotAuthorized if code == NOT_AUTHORIZED else Rejected)(why, code, tries)


class Unavailable(AshlarError):
    """Nothing was written. The same call may succeed later."""


class OutcomeUnknown(AshlarError):
    """The write may be there, or come yet: read the key, or put it again. In a serial table settle() tells."""

    value: Optional[int] = None  # the result of an increment, once settle() has returned True
    _settle: Optional[Callable[[OutcomeUnknown, Optional[float]], Any]] = None

    def settle(self, *, timeout: Optional[float] = None) -> Any:
        """True: the write was made. False: it was not, and never will be. With asyncio, await it.

        Where that cannot be found out, the error is another OutcomeUnknown."""
        if not self._settle:
            raise Rejected("only the write of one key in a serial table can be settled: read the key to know", UNSUPPORTED)
        return self._settle(self, timeout)

    def __reduce__(self) -> Any:
        """Queues of tasks pickle errors. The store stays in its process."""
        return type(self), self.args, {name: one for name, one in vars(self).items() if name != "_settle"}


class LockLost(AshlarError):
    """A lock has ended before it was released: somebody else may have held it meanwhile."""


class SiblingsError(AshlarError):
    """Several values were written at the same time, and the table has no `merge`.

    `entry.siblings` has them. Set `entry.value` to what they make together, and save the entry.
    """

    def __init__(self, entry: "Entry[Any]") -> None:
        super().__init__(f"the key has {len(entry.siblings)} values that were written at the same time: "
                         "settle them with table.save(error.entry), or open the table with merge=")
        self.entry = entry

    @property
    def values(self) -> List[Any]:
        return self.entry.siblings
