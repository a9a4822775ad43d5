"""A Thrift codec that reads ashlar.thrift directly, so it needs neither generated code nor the library under test.

Structs are dicts keyed by field name. Keys and values are `bytes`; text is encoded as Latin-1, so that a test can write "tea" for b"tea".
"""
from __future__ import annotations

import pathlib
import re
import struct
from typing import Any, NamedTuple

FILE = pathlib.Path(__file__).resolve().parents[2] / "interfaces/thrift/ashlar.thrift"
ADMIN = FILE.with_name("ashlar_admin.thrift")
CODES = {"bool": 2, "i32": 8, "i64": 10, "string": 11, "binary": 11}
STRUCT, LIST = 12, 15


class Field(NamedTuple):
    number: int
    name: str
    type: str
    optional: bool


def parse(text: str) -> tuple[dict[str, dict[int, Field]], dict[str, tuple[str, str]], dict[str, int]]:
    """Returns the structs, the request and response types of each call, and the constants."""
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    structs = {}
    for name, body in re.findall(r"(?:struct|exception)\s+(\w+)\s*\{(.*?)\}", text, re.S):
        found = re.findall(r"(\d+):\s*(optional\s+)?([\w<>]+)\s+(\w+)", body)
        structs[name] = {int(number): Field(int(number), word, kind, bool(optional)) for number, optional, kind, word in found}
    calls = {call: (request, answer) for answer, call, request in re.findall(r"(\w+)\s+(\w+)\(1: (\w+) request\)", text)}
    return structs, calls, {name: int(value) for name, value in re.findall(r"const i32 (\w+) = (\d+)", text)}


STRUCTS, CALLS, CONSTANTS = parse(FILE.read_text())
_structs, _calls, _ = parse(ADMIN.read_text().replace("ashlar.", ""))
STRUCTS, CALLS = {**_structs, **STRUCTS}, {**CALLS, **{name: _calls[name] for name in ("create_table", "set_table")}}


def write(kind: str, value: Any) -> bytes:
    if kind == "bool":
        return b"\1" if value else b"\0"
    if kind == "i32":
        return struct.pack(">i", value)
    if kind == "i64":
        return struct.pack(">q", value)
    if kind in CODES:
        data = value if isinstance(value, bytes) else str(value).encode("latin-1")
        return len(data).to_bytes(4, "big") + data
    if kind.startswith("list<"):
        inner = kind[5:-1]
        return bytes([CODES.get(inner, STRUCT)]) + len(value).to_bytes(4, "big") + b"".join(write(inner, one) for one in value)
    known = {field.name: field for field in STRUCTS[kind].values()}
    return b"".join(header(known[name].type, known[name].number) + write(known[name].type, one)
                    for name, one in value.items() if one is not None) + b"\0"


def header(kind: str, number: int) -> bytes:
    return bytes([LIST if kind.startswith("list<") else CODES.get(kind, STRUCT)]) + number.to_bytes(2, "big")


def read(kind: str, data: bytes, at: int = 0) -> tuple[Any, int]:
    """Decodes the value at offset `at`, and returns it with the offset that follows it. An unknown field is an error."""
    if kind == "bool":
        return data[at] != 0, at + 1
    if kind == "i32":
        return struct.unpack_from(">i", data, at)[0], at + 4
    if kind == "i64":
        return struct.unpack_from(">q", data, at)[0], at + 8
    if kind in CODES:
        end = at + 4 + int.from_bytes(data[at:at + 4], "big")
        return data[at + 4:end], end
    if kind.startswith("list<"):
        items, size = [], int.from_bytes(data[at + 1:at + 5], "big")
        at += 5
        for _ in range(size):
            item, at = read(kind[5:-1], data, at)
            items.append(item)
        return items, at
    out = {}
    while data[at]:
        field = STRUCTS[kind].get(int.from_bytes(data[at + 1:at + 3], "big"))
        if field is None or header(field.type, field.number) != data[at:at + 3]:
            raise ValueError(f"{kind} has no field {data[at + 1:at + 3].hex()} of type {data[at]}")
        out[field.name], at = read(field.type, data, at + 3)
    return out, at + 1
