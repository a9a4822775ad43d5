"""The atomic increment of serial tables, shared by the blocking and the asyncio client."""
from __future__ import annotations

from typing import Any, Optional

from . import _api as api
from ._calls import Calls
from ._codec import Fields, flag, i64, text
from ._rules import WRITE, Limits, Steps, Try, new_id
from ._values import Key, Ttl, key_bytes, seconds_left, ttl_fields
from .errors import CONFLICT, INVALID_REQUEST, NOT_FOUND, NotANumber, OutOfBounds, Overflow, Rejected

INT64 = range(-2**63, 2**63)


class EqualToInt(type):
    """Makes a class compare equal to `int`. Serializers such as yaml.safe_dump and xmlrpc look up a value's exact type in a dictionary,
    and would otherwise reject a subclass."""

    def __eq__(cls, other: object) -> bool:
        return other is cls or other is int

    def __hash__(cls) -> int:
        return hash(int)


class Count(int, metaclass=EqualToInt):
    """The result of an increment. `expires_in` is the key's remaining TTL in seconds, or None if it has no expiry time."""

    expires_in: Optional[float] = None


def count_of(value: int, expires_in: Optional[float]) -> Count:
    count = Count(value)
    count.expires_in = expires_in
    return count


class Missing(Rejected):
    """Raised by an increment with `only_existing` if the key does not exist. Only the cache backends use that option."""


def is_int64(number: object) -> bool:
    return isinstance(number, int) and not isinstance(number, bool) and INT64.start <= number < INT64.stop


def integer(field: int, name: str, number: int) -> bytes:
    if not is_int64(number):
        raise Rejected(f"{name} must be an integer from -2**63 to 2**63 - 1, not {number!r}", INVALID_REQUEST)
    return i64(field, number)


def increment(calls: Calls[Any], key: Key, by: int, low: Optional[int], high: Optional[int], ttl: Optional[Ttl], limits: Limits,
              only_existing: bool = False) -> Steps[Count]:
    raw = key_bytes(key)
    fields = b"".join((
        calls._name, text(api.INCREMENT_REQUEST_KEY, raw), integer(api.INCREMENT_REQUEST_AMOUNT, "by", by),
        b"" if low is None else integer(api.INCREMENT_REQUEST_MIN, "min", low),
        b"" if high is None else integer(api.INCREMENT_REQUEST_MAX, "max", high),
        ttl_fields(ttl, api.INCREMENT_REQUEST_TTL_S, api.INCREMENT_REQUEST_TTL_MS),
        flag(api.INCREMENT_REQUEST_ONLY_EXISTING, True) if only_existing else b""))
    if low is not None and high is not None and low > high:
        raise Rejected(f"min ({low}) must not be greater than max ({high})", INVALID_REQUEST)
    yield from calls.only_serial("increment", raw, limits)
    request = Try(b"increment", calls.table, fields, api.INCREMENT_REQUEST_OPTIONS, WRITE, new_id(),
                  flag(api.INCREMENT_REQUEST_ADDS_TTL, True) if ttl else b"")
    return result((yield from calls.send(request, raw, limits)), by, low, high)


def result(response: Fields, by: int, low: Optional[int], high: Optional[int]) -> Count:
    outcome = response.get(api.INCREMENT_RESPONSE_OUTCOME)
    value: int = response.get(api.INCREMENT_RESPONSE_VALUE, 0)
    expires_in = seconds_left(response.get(api.INCREMENT_RESPONSE_EXPIRES_IN_MS))
    if outcome == api.INCREMENT_APPLIED:
        return count_of(value, expires_in)
    if outcome == api.INCREMENT_OUT_OF_BOUNDS:
        bound = f"below the minimum of {low}" if low is not None and value + by < low else f"above the maximum of {high}"
        error = OutOfBounds(f"the increment was not applied, because the result would be {bound}", CONFLICT, reason="out_of_bounds")
        error.value = value
        error.expires_in = expires_in
        raise error
    if outcome == api.INCREMENT_OVERFLOW:
        raise Overflow("the increment was not applied, because the result would not fit into a signed 64-bit integer", INVALID_REQUEST,
                       reason="overflow")
    if outcome == api.INCREMENT_NOT_A_NUMBER:
        raise NotANumber("the increment was not applied, because the key's value is not a 64-bit decimal integer", INVALID_REQUEST,
                         reason="not_a_number")
    if outcome == api.INCREMENT_MISSING:
        raise Missing("the increment was not applied, because the key does not exist", NOT_FOUND)
    raise Rejected(f"the increment was not applied, for a reason that this library does not know (outcome {outcome})", INVALID_REQUEST)
