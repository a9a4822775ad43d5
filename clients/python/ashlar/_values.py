"""Converts between stored bytes and the application's values, and validates and encodes the arguments that many calls share."""
from __future__ import annotations

import base64
import json
import math
from datetime import timedelta
from typing import Any, Callable, Dict, Iterable, List, NamedTuple, Optional, Protocol, Tuple, TypeVar, Union

from . import _api as api, _codec as codec
from .errors import Rejected

T = TypeVar("T")
Key = Union[str, bytes]
Consistency = Union[str, int]
Ttl = Union[int, float, timedelta]
LEVELS = {"one": api.LEVEL_ONE, "two": api.LEVEL_TWO, "three": api.LEVEL_THREE, "quorum": api.LEVEL_QUORUM, "all": api.LEVEL_ALL,
          "local_one": api.LEVEL_LOCAL_ONE, "local_quorum": api.LEVEL_LOCAL_QUORUM, "each_quorum": api.LEVEL_EACH_QUORUM, "any": api.LEVEL_ANY}
ANY_MERGE = Callable[[List[Any]], Any]


class Module(Protocol):
    """Any object with `dumps` and `loads`, such as the modules `json`, `pickle` and `msgpack`."""

    def dumps(self, __value: Any) -> Any: ...
    def loads(self, __data: Any) -> Any: ...


def key_bytes(key: Key) -> bytes:
    if isinstance(key, str):
        return key.encode("utf-8", "surrogateescape")
    if isinstance(key, bytes):
        return key
    raise Rejected(f"a key must be str or bytes, not {type(key).__name__}")


def several(items: Iterable[T], wanted: str) -> Iterable[T]:
    """Rejects a single key where a collection is wanted. A key is iterable too, but its characters are not meant."""
    if isinstance(items, (str, bytes)):
        raise Rejected(f"expected {wanted}, not a single key")
    return items


def opens_set(unexpected: Tuple[object, ...]) -> None:
    """Explains the mistake in table.set(key, value), which other stores use to write."""
    if unexpected:
        raise TypeError("set() opens a CRDT set, and takes only its name. To store a value, use table.put(key, value)")


def seconds_of(given: Ttl) -> float:
    return given.total_seconds() if isinstance(given, timedelta) else given


def seconds_left(milliseconds: Optional[int]) -> Optional[float]:
    return None if milliseconds is None else milliseconds / 1000


def ttl_seconds(ttl: Ttl) -> float:
    seconds = seconds_of(ttl)
    if not 0 <= seconds < math.inf:
        raise Rejected(f"ttl must be a positive number of seconds, or 0 for no expiry, not {ttl}")
    return seconds


def in_milliseconds(seconds: float) -> float:
    """Rounds up to a millisecond, but ignores floating-point error, so that 1.1 stays 1.1."""
    return max(math.ceil(round(seconds * 1000, 3)), 1) / 1000 if seconds % 1 else seconds


def ttl_fields(ttl: Optional[Ttl], seconds_field: int, ms_field: int) -> bytes:
    """Encodes a TTL in seconds, rounded up, and also in milliseconds if it has a fraction."""
    if ttl is None:
        return b""
    seconds = in_milliseconds(ttl_seconds(ttl))
    return codec.i64(seconds_field, math.ceil(seconds)) + (codec.i64(ms_field, round(seconds * 1000)) if seconds % 1 else b"")


def table_ttl(ttl: Ttl) -> int:
    return math.ceil(in_milliseconds(ttl_seconds(ttl)))


def duration(name: str, given: Ttl) -> float:
    """Validates a duration that, unlike a TTL, cannot be 0, and returns it in seconds."""
    seconds = seconds_of(given)
    if not 0 < seconds < 1 << 40:
        raise Rejected(f"{name} must be a positive number of seconds, not {given}")
    return in_milliseconds(seconds)


class Quorum(NamedTuple):
    """The `consistency` and `owners_only` options of a call, a table or a store. None leaves the choice to the enclosing scope."""

    consistency: Optional[Consistency] = None
    owners_only: Optional[bool] = None

    def within(self, outer: Quorum) -> Quorum:
        return Quorum(outer.consistency if self.consistency is None else self.consistency,
                      outer.owners_only if self.owners_only is None else self.owners_only)


INHERITED, STRICT = Quorum(), Quorum(owners_only=True)


def level(consistency: Optional[Consistency], owners_only: Optional[bool] = None) -> bytes:
    """Encodes the `consistency` field of the request options. Whatever is None is left to the table's settings."""
    if owners_only is not None and not isinstance(owners_only, bool):
        raise Rejected(f"owners_only must be True, False or None, not {owners_only!r}")
    strict = b"" if owners_only is None else codec.flag(api.CONSISTENCY_OWNERS_ONLY, owners_only)
    if consistency is None:
        return strict and codec.nested(api.REQUEST_OPTIONS_CONSISTENCY, codec.i32(api.CONSISTENCY_LEVEL, api.LEVEL_TABLE_DEFAULT), strict)
    if isinstance(consistency, int) and not isinstance(consistency, bool) and consistency > 0:
        return codec.nested(api.REQUEST_OPTIONS_CONSISTENCY, codec.i32(api.CONSISTENCY_LEVEL, api.LEVEL_COUNT),
                            codec.i32(api.CONSISTENCY_REPLICAS, consistency), strict)
    if isinstance(consistency, str) and consistency.lower() in LEVELS:
        return codec.nested(api.REQUEST_OPTIONS_CONSISTENCY, codec.i32(api.CONSISTENCY_LEVEL, LEVELS[consistency.lower()]), strict)
    raise Rejected(f"consistency must be a number of replicas or one of {', '.join(LEVELS)}, not {consistency!r}")


# The consistency level `any` exists only for writes, so a read uses `one` instead.
READ_LEVELS = {level("any", owners_only): level("one", owners_only) for owners_only in (None, False, True)}


def both_ways(values: Any) -> Tuple[Callable[[Any], bytes], Callable[[bytes], Any]]:
    """Returns the functions (encode, decode) for a table's `values` option."""
    if values is None:
        return _only(bytes), bytes
    if values == "text":
        text = _only(str)
        return lambda value: str(text(value)).encode(), bytes.decode
    if hasattr(values, "dumps") and hasattr(values, "loads"):
        def dump(value: Any) -> bytes:
            data: Union[str, bytes] = values.dumps(value)
            return data.encode() if isinstance(data, str) else data
        return dump, values.loads
    if isinstance(values, tuple) and len(values) == 2 and all(map(callable, values)):
        return values[0], values[1]
    raise Rejected("values= must be \"text\", a module with dumps and loads such as json, or a pair of functions (encode, decode)")


def _only(kind: type) -> Callable[[Any], Any]:
    def check(value: Any) -> Any:
        if not isinstance(value, kind):
            raise Rejected(f"a value for this table must be {kind.__name__}, not {type(value).__name__}: "
                           "open the table with values=\"text\", values=json or values=(encode, decode) to store other types")
        return value
    return check


# CRDT operations. docs/client_author.md describes their encoding.

MARK = b"\xcdcrdt\1"
VERBS = {"increment": 1, "add": 2, "remove": 3, "assign": 4, "clear": 5}
Data = Union[str, bytes]
Path = Tuple[str, ...]


def varint(number: int) -> bytes:
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    out.append(number)
    return bytes(out)


def sized(data: Data) -> bytes:
    data = key_bytes(data)
    return varint(len(data)) + data


def step(verb: str, argument: Union[Data, int, None], path: Path = ()) -> bytes:
    out = varint(len(path)) + b"".join(map(sized, path)) + bytes((VERBS[verb],))
    if verb == "increment":
        if not isinstance(argument, int) or not -2**63 <= argument < 2**63:
            raise Rejected("the amount added to a counter must be a 64-bit integer")
        return out + varint(argument * 2 if argument >= 0 else -argument * 2 - 1)
    return out if argument is None else out + sized(argument)  # type: ignore[arg-type]


def nothing(kind: str) -> Any:
    """Returns the value of a CRDT that has never been written."""
    return {"counter": 0, "set": set(), "map": _plain_map({}), "register": None}[kind]


def merged(kind: str, data: bytes) -> Any:
    """Decodes the JSON of a counter, a set or a map. As in keys, bytes that are not valid UTF-8 become surrogate escapes."""
    found = json.loads(data)
    return {_plain(one) for one in found} if kind == "set" else _plain_map(found) if kind == "map" else found


def _plain(found: Any) -> Any:
    return found if isinstance(found, str) else base64.b64decode(found["base64"]).decode("utf-8", "surrogateescape")


def _plain_map(found: Dict[str, Dict[str, Any]]) -> Dict[str, Dict[str, Any]]:
    make: Dict[str, Callable[[Any], Any]] = {"counters": int, "maps": _plain_map, "registers": _plain, "sets": lambda one: set(map(_plain, one))}
    return {kind: {name: work(one) for name, one in found.get(kind, {}).items()} for kind, work in make.items()}
