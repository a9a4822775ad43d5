"""The CRDTs of the in-memory store. With a single node, operations are applied in sequence and never need to be merged."""
from __future__ import annotations

import base64
import json
from typing import Any, Dict, List, NamedTuple, Tuple

from ._values import MARK
from .errors import INVALID_REQUEST, AshlarError

VERBS = {1: "counter", 2: "set", 3: "set", 4: "register", 5: ""}
Path = Tuple[bytes, ...]
Leaf = Tuple[Path, str, bytes]                # the path of a field, its type, and for a set one element
Leaves = Dict[Leaf, Tuple[int, Any]]          # maps each leaf to the number of its last change and to its value
MOST = 2**63 - 1
VALUE_BYTES_MAX, LEAF_BYTES = 1 << 20, 8  # a node's default size limit for a CRDT, and the overhead of each element or field, in bytes


class Refused(Exception):
    def __init__(self, code: int, why: str, reason: str = "") -> None:
        super().__init__(why)
        self.code, self.reason = code, reason or AshlarError(why, code).reason


class Step(NamedTuple):
    path: Path
    verb: int
    argument: Any


def steps_of(data: bytes) -> List[Step]:
    """Decodes a CRDT operation. docs/client_author.md describes the encoding."""
    at = len(MARK)

    def varint() -> int:
        nonlocal at
        out = shift = 0
        while data[at] > 127:
            out, shift, at = out | (data[at] & 127) << shift, shift + 7, at + 1
        out, at = out | data[at] << shift, at + 1
        return out

    def sized() -> bytes:
        nonlocal at
        size = varint()
        at += size
        return data[at - size:at]

    out = []
    for _ in range(varint()):
        path = tuple(sized() for _ in range(varint()))
        if len(path) > 8 or not all(0 < len(name) < 256 for name in path):
            raise Refused(INVALID_REQUEST, "a path must have 1 to 8 names, each of 1 to 255 bytes")
        verb, at = data[at], at + 1
        number = varint() if verb == 1 else 0
        out.append(Step(path, verb, (number >> 1) ^ -(number & 1) if verb == 1 else sized() if verb < 5 else None))
    return out


def kind_of(leaves: Leaves) -> str:
    return next(("map" if path else kind for path, kind, _ in leaves), "")


def changed(before: Leaves, steps: List[Step], number: int) -> Leaves:
    out = dict(before)
    for path, verb, argument in steps:
        kind = "map" if path else VERBS[verb]
        if (kind_of(out) or kind) != kind:
            raise Refused(INVALID_REQUEST, f"the key holds a {kind_of(out)}, not a {kind}")
        if verb == 1:
            total = out.get((path, "counter", b""), (0, 0))[1] + argument
            if not -MOST - 1 <= total <= MOST:
                raise Refused(INVALID_REQUEST, "the counter would overflow 64 bits")
            out[path, "counter", b""] = number, total
        elif verb == 2:
            out[path, "set", argument] = number, None
        elif verb == 3:
            out.pop((path, "set", argument), None)
        elif verb == 4:
            out[path, "register", b""] = number, argument
        else:
            out = {leaf: one for leaf, one in out.items() if leaf[0][:len(path)] != path}
    if stored_bytes(out) > max(VALUE_BYTES_MAX, stored_bytes(before)):
        raise Refused(INVALID_REQUEST, f"the value would take about {stored_bytes(out)} bytes, over the limit of {VALUE_BYTES_MAX} (crdt.entry_bytes_max)")
    return out


def stored_bytes(leaves: Leaves) -> int:
    """Estimates the size of a CRDT on a node, which stores everything twice: as CRDT state, and as the text that reads return."""
    return sum(2 * (sum(map(len, path)) + len(element) + (len(value) if kind == "register" else 0)) + LEAF_BYTES
               for (path, kind, element), (_, value) in leaves.items())


def plain(data: bytes) -> Any:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(data).decode()}


def compact(value: Any) -> bytes:
    return json.dumps(value, ensure_ascii=False, sort_keys=True, separators=(",", ":")).encode()


def shown(leaves: Leaves) -> bytes:
    """Renders a CRDT as a read returns it."""
    kind = kind_of(leaves)
    if kind == "register":
        value: bytes = leaves[(), "register", b""][1]
        return value
    if kind == "counter":
        return str(leaves[(), "counter", b""][1]).encode()
    if kind == "set":
        return compact([plain(element) for _, _, element in sorted(leaves)])
    out: Dict[str, Any] = {}
    for (path, kind, element), (_, value) in sorted(leaves.items(), key=lambda one: one[0]):
        at = out
        for name in path[:-1]:
            at = at.setdefault("maps", {}).setdefault(name.decode(), {})
        fields, name = at.setdefault(kind + "s", {}), path[-1]
        if kind == "set":
            fields.setdefault(name.decode(), []).append(plain(element))
        else:
            fields[name.decode()] = plain(value) if kind == "register" else value
    return compact(out)
