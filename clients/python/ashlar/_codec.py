"""The subset of Thrift's framed binary protocol that the client API needs.

A request is written field by field, in the order of the field IDs. A response is decoded into dicts of the form {field ID: value}, so it
may contain fields that this library does not know. _api.py names Ashlar's field IDs; the numbers in this file are Thrift's own.
"""
from __future__ import annotations

import struct
from typing import Any, Dict, List, Optional, Tuple

from . import _api as api
from .errors import reason_of_older_node

Fields = Dict[int, Any]

BOOL, BYTE, DOUBLE, I16, I32, I64, BYTES, STRUCT, MAP, SET, LIST = 2, 3, 4, 6, 8, 10, 11, 12, 13, 14, 15
ANSWER_MAX = 256 << 20  # The size limit of a response in bytes, which is far above what nodes send.

_text, _i32, _i64 = struct.Struct(">BhI"), struct.Struct(">Bhi"), struct.Struct(">Bhq")
_head = struct.Struct(">I4sI")
_int, _long = struct.Struct(">i").unpack_from, struct.Struct(">q").unpack_from
# Each of these unpacks a field's ID and its value or size.
_int_field, _long_field, _size_field = (struct.Struct(">xH" + kind).unpack_from for kind in "iqI")
_whole = int.from_bytes


class BadFrame(Exception):
    """The received bytes are not a valid response to the call, so the connection must be closed."""


def text(number: int, data: bytes) -> bytes:
    return _text.pack(BYTES, number, len(data)) + data


def flag(number: int, on: bool) -> bytes:
    return b"\2" + number.to_bytes(2, "big") + (b"\1" if on else b"\0")


def i32(number: int, value: int) -> bytes:
    return _i32.pack(I32, number, value)


def i64(number: int, value: int) -> bytes:
    return _i64.pack(I64, number, value)


def nested(number: int, *fields: bytes) -> bytes:
    return b"\x0c" + number.to_bytes(2, "big") + b"".join(fields) + b"\0"


def listed(number: int, kind: int, items: "list[bytes]") -> bytes:
    """Encodes a list field. Each item is already encoded: a struct with its stop byte, or a string with its length."""
    return b"\x0f" + number.to_bytes(2, "big") + bytes([kind]) + len(items).to_bytes(4, "big") + b"".join(items)


def frame(call: bytes, number: int, *fields: bytes) -> bytes:
    """Encodes a complete request. `fields` are the encoded fields of the call's only argument, its request struct."""
    body = b"".join(fields)
    size = len(call)
    return b"".join((_head.pack(17 + size + len(body), b"\x80\1\0\1", size), call, number.to_bytes(4, "big"), b"\x0c\0\1", body, b"\0\0"))


def _read(data: bytes, at: int, kind: int) -> Tuple[Any, int]:
    """Decodes the value of type `kind` at offset `at`, and returns it with the offset that follows it. Unused types are skipped and read as
    None."""
    if kind == BYTES:
        end = at + 4 + _whole(data[at:at + 4], "big")
        return data[at + 4:end], end
    if kind == I32:
        return _int(data, at)[0], at + 4
    if kind == I64:
        return _long(data, at)[0], at + 8
    if kind == BOOL:
        return data[at] != 0, at + 1
    if kind == LIST or kind == SET:
        kind, size = data[at], _whole(data[at + 1:at + 5], "big")
        at += 5
        if size > len(data) - at:
            raise BadFrame("malformed response: a list is longer than the frame")
        items = []
        for _ in range(size):
            item, at = _struct(data, at) if kind == STRUCT else _read(data, at, kind)
            items.append(item)
        return items, at
    if kind == STRUCT:
        return _struct(data, at)
    if kind == MAP:
        key, value, size = data[at], data[at + 1], _whole(data[at + 2:at + 6], "big")
        at += 6
        if size > len(data) - at:
            raise BadFrame("malformed response: a map is longer than the frame")
        for _ in range(size):
            _, at = _read(data, at, key)
            _, at = _read(data, at, value)
        return None, at
    if kind in (BYTE, DOUBLE, I16):
        return None, at + {BYTE: 1, DOUBLE: 8, I16: 2}[kind]
    raise BadFrame(f"malformed response: unknown field type {kind}")


def _struct(data: bytes, at: int) -> Tuple[Fields, int]:
    out: Fields = {}
    while True:
        kind = data[at]
        if kind == I32:  # The most frequent types are decoded inline, which saves a function call.
            number, value = _int_field(data, at)
            out[number] = value
            at += 7
        elif kind == BYTES:
            number, size = _size_field(data, at)
            start = at + 7
            at = start + size
            out[number] = data[start:at]
        elif kind == I64:
            number, value = _long_field(data, at)
            out[number] = value
            at += 11
        elif kind:
            out[data[at + 1] << 8 | data[at + 2]], at = _read(data, at + 3, kind)
        else:
            return out, at + 1


def failure(code: int, detail: bytes, safe: bool, reason: str = "") -> Fields:
    """Builds a StoreError for a failure that the library itself has detected."""
    return {api.STORE_ERROR_ERROR_CODE: code, api.STORE_ERROR_DETAIL: detail, api.STORE_ERROR_RETRY_SAFE: safe, api.STORE_ERROR_REASON: reason.encode()}


def lacks_replicas(achieved: Optional[Fields]) -> bool:
    """Whether only fallback nodes have responded to a request."""
    return achieved is not None and achieved.get(api.ACHIEVED_OWNERS) == 0


def is_partial(flagged: Optional[bool], achieved: Optional[Fields], versions: Optional[List[Fields]]) -> bool:
    """Whether a node before 1.0.0, which sends no flag `degraded`, has returned a CRDT or a missing key from fallback nodes alone. Later
    nodes fail such a read as unavailable, and so does the library."""
    return flagged is None and lacks_replicas(achieved) and not any(one.get(api.VERSION_VALUE_KIND, b"plain") == b"plain" for one in versions or ())


def refusal(bad: Fields) -> Tuple[int, str, bool, str]:
    """Returns the code and the message of a StoreError, whether the write may have been applied, and the reason. An error that failure()
    has built states only `retry_safe`."""
    code, message = bad[api.STORE_ERROR_ERROR_CODE], bad.get(api.STORE_ERROR_DETAIL, b"").decode(errors="replace")
    landed = bool(bad.get(api.STORE_ERROR_MAY_HAVE_LANDED, not bad.get(api.STORE_ERROR_RETRY_SAFE)))
    return code, message, landed, bad.get(api.STORE_ERROR_REASON, b"").decode(errors="replace") or reason_of_older_node(code, message, landed)


def is_error(data: bytes) -> bool:
    """Whether a response holds a StoreError. This is cheaper than decoding it."""
    at = 12 + _whole(data[4:8], "big")
    return data[at:at + 3] == b"\x0c\0\1"


def answer(data: bytes, number: int) -> Tuple[Optional[Fields], Optional[Fields]]:
    """Decodes a frame without its length prefix into (response, None) or (None, StoreError). Raises BadFrame for anything else."""
    try:
        named = 8 + _whole(data[4:8], "big")
        if data[:3] != b"\x80\1\0" or _whole(data[named:named + 4], "big") != number:
            raise BadFrame("received the response to a different request")
        result, end = _struct(data, named + 4)
    except (IndexError, struct.error, RecursionError):
        raise BadFrame("malformed response") from None
    if end != len(data):
        raise BadFrame("malformed response")
    if data[3] == 3:  # This is a TApplicationException, which means that the node does not know the call.
        return None, failure(api.ERROR_UNSUPPORTED, b"the node runs an older release that does not support this call: " + result.get(1, b""), True)
    good, bad = result.get(0), result.get(1)
    if not isinstance(good if bad is None else bad, dict):
        raise BadFrame("malformed response: it has no result")
    return good, bad


def number_of(data: bytes) -> int:
    """Returns the sequence number in a response, or -1 if the frame is not a Thrift message."""
    named = 8 + _whole(data[4:8], "big")
    return _whole(data[named:named + 4], "big") if data[:3] == b"\x80\1\0" and len(data) >= named + 4 else -1
