"""The nodes behind the address `memory://`, for tests of programs: one, in this process, without a socket or a file.

It takes the same requests as a real one, so all else is the library itself. tests/process/cases_memory.py compares the two.
"""
from __future__ import annotations

import json
import re
import struct
import threading
import time
import zlib
from typing import Any, Callable, Dict, List, Optional, Tuple

from . import _api as api, _codec as codec
from ._batches import MULTI_GET, MULTI_PUT, Batch
from ._calls import SPARE, TABLE
from ._codec import Fields
from ._memory_merging import Leaves, Refused, changed, kind_of, shown, steps_of
from ._values import MARK
from .errors import CONFLICT, INVALID_REQUEST, NOT_FOUND, UNSUPPORTED

ADDRESS = "memory://"
RESOLVERS = ("", "dotted_version_vector", "vector_clock", "last_write_wins", "crdt", "serial")
ONE_VALUE = ("last_write_wins", "serial")


ENTRY_MAX = 4 << 20  # bytes of a key with its value: the most that nodes can be set to take


class Version:
    __slots__ = ("number", "value", "written", "expires", "leaves")

    def __init__(self, number: int, value: bytes, written: int, expires: int, leaves: Optional[Leaves] = None) -> None:
        self.number, self.value, self.written, self.expires, self.leaves = number, value, written, expires, leaves

    def fields(self, with_value: bool) -> Fields:
        value = shown(self.leaves) if self.leaves else self.value
        out = {api.VERSION_VALUE_VALUE: value if with_value else b"", api.VERSION_VALUE_WRITTEN_US: self.written,
               api.VERSION_VALUE_KIND: kind_of(self.leaves).encode() if self.leaves else b"plain"}
        return {**out, api.VERSION_VALUE_EXPIRES_US: self.expires} if self.expires else out


class Cell:
    """What is under a key. A context is the number of the last change, and those of the versions before it that it has not seen."""

    __slots__ = ("last", "versions")

    def __init__(self) -> None:
        self.last = 0
        self.versions: List[Version] = []

    def alive(self) -> List[Version]:
        now = int(time.time() * 1e6)
        self.versions = [one for one in self.versions if not 0 < one.expires <= now]
        return self.versions

    def context(self, without: Optional[Version] = None) -> bytes:
        """Of a read, or of the write that has made this version."""
        unseen = [one.number for one in self.versions if one is not without] if without else []
        return struct.pack(f">{1 + len(unseen)}Q", self.last, *unseen)


def seen(context: bytes) -> Callable[[int], bool]:
    last, *unseen = struct.unpack(f">{len(context) // 8}Q", context) if context else (0,)
    return lambda number: number <= last and number not in unseen


def each(work: Callable[[Any], Fields], item: Any, at: Batch) -> Fields:
    """An item of a batch stands for itself."""
    try:
        return {at.status: api.STATUS_OK, **work(item)}
    except Refused as why:
        return {at.status: api.STATUS_FAILED, at.code: why.code, at.detail: str(why).encode(), at.safe: True}


class Table:
    def __init__(self, resolver: str = "", ttl: int = 0, separator: bytes = b"") -> None:
        self.resolver, self.ttl, self.separator = resolver, ttl, separator
        self.cells: Dict[bytes, Cell] = {}

    def cell(self, key: bytes) -> Cell:
        return self.cells.get(key) or self.cells.setdefault(key, Cell())

    def has_changed(self, cell: Cell, context: Optional[bytes]) -> bool:
        """Since the read of a context, if there is one. In a serial table the end of a life is a change, too."""
        return bool(context) and (context != cell.context() or self.resolver == "serial" and not cell.alive())

    def order(self, key: bytes) -> Tuple[int, bytes]:
        """As on nodes it means something within a group alone."""
        return zlib.crc32(self.separator and key.partition(self.separator)[0] or key), key


class Place:
    """All that the stores of one address share."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.tables = {"default": Table()}
        self.written = 0

    def answer(self, frame: bytes) -> Tuple[Optional[Fields], Optional[Fields]]:
        end = 12 + int.from_bytes(frame[8:12], "big")
        wanted, _ = codec._struct(frame, end + 7)
        with self.lock:
            try:
                return getattr(self, frame[12:end].decode())(wanted), None
            except Refused as why:
                return None, codec.failure(why.code, str(why).encode(), True)

    def table(self, wanted: Fields) -> Table:
        name = wanted[TABLE].decode()
        if name not in self.tables:
            raise Refused(NOT_FOUND, f"there is no table {name}: create_table(\"{name}\") makes it")
        return self.tables[name]

    def entry(self, wanted: Fields, at: int, value: bytes = b"") -> Tuple[Table, bytes]:
        """`at`: where the request has its key."""
        table, key = self.table(wanted), wanted[at]
        if not key:
            raise Refused(INVALID_REQUEST, "the key is empty; a key has at least 1 byte")
        if len(key) + len(value) > ENTRY_MAX:
            raise Refused(INVALID_REQUEST, f"key and value have more than {ENTRY_MAX} bytes")
        return table, key

    def now(self) -> int:
        """Later than before: the latest write is the last one."""
        self.written = max(self.written + 1, int(time.time() * 1e6))
        return self.written

    # The calls of the API, by their names.

    def hello(self, _: Fields) -> Fields:
        return {}

    def create_table(self, wanted: Fields) -> Fields:
        name, resolver = wanted[api.CREATE_TABLE_REQUEST_NAME].decode(), wanted.get(api.CREATE_TABLE_REQUEST_RESOLVER, b"").decode()
        return self.make(name, resolver, wanted.get(api.CREATE_TABLE_REQUEST_TTL_S, 0), b"")

    def set_table(self, wanted: Fields) -> Fields:
        settings = {one[api.FACT_NAME]: one[api.FACT_TEXT] for one in wanted[api.SET_TABLE_REQUEST_SETTINGS]}
        given = settings[b"group-by"]
        separator = bytes([int(given, 16)]) if re.fullmatch(rb"0x[0-9a-fA-F]{2}", given) else given
        if len(separator) != 1:
            raise Refused(INVALID_REQUEST, "group_by is one byte, as / or 0x00")
        return self.make(wanted[api.SET_TABLE_REQUEST_NAME].decode(), settings.get(b"resolver", b"").decode(), int(settings.get(b"ttl", b"0s")[:-1]), separator)

    def make(self, name: str, resolver: str, ttl: int, separator: bytes) -> Fields:
        if name in self.tables:
            raise Refused(CONFLICT, f"the table {name} is there")
        if resolver not in RESOLVERS:
            raise Refused(INVALID_REQUEST, f"there is no resolver {resolver}: {', '.join(RESOLVERS[1:])}")
        self.tables[name] = Table(resolver, ttl, separator)
        return {api.CREATE_TABLE_RESPONSE_STATUS: api.STATUS_OK}

    def get(self, wanted: Fields) -> Fields:
        table, key = self.entry(wanted, api.GET_REQUEST_KEY)
        cell = table.cells.get(key) or Cell()
        if api.GET_REQUEST_TOUCH_S in wanted:
            self.touch(table, cell, wanted[api.GET_REQUEST_TOUCH_S] * 1_000_000)
        return {api.GET_RESPONSE_VALUES: [one.fields(not wanted.get(api.GET_REQUEST_WITHOUT_VALUES)) for one in cell.alive()],
                api.GET_RESPONSE_CONTEXT: cell.context(), api.GET_RESPONSE_LATEST_WINS: table.resolver == "last_write_wins",
                api.GET_RESPONSE_SERIAL: table.resolver == "serial"}

    def touch(self, table: Table, cell: Cell, life: int) -> None:
        if table.resolver in ("crdt", "serial"):
            raise Refused(UNSUPPORTED if table.resolver == "serial" else INVALID_REQUEST, f"a table with the resolver {table.resolver} takes no touch")
        now = int(time.time() * 1e6)
        for one in cell.alive():
            if 0 < one.expires < now + life:
                one.expires = now + int(SPARE * life)

    def end(self, table: Table, ttl: Optional[int], expires: Optional[int]) -> int:
        now = int(time.time() * 1e6)
        if expires:
            if expires <= now:
                raise Refused(INVALID_REQUEST, "expires_us has passed")
            return expires
        seconds = table.ttl if ttl is None else ttl
        return now + seconds * 1_000_000 if seconds else 0

    def write(self, table: Table, key: bytes, value: bytes, context: bytes, end: int) -> bytes:
        cell, known = table.cell(key), seen(context)
        cell.last += 1
        made = Version(cell.last, value, self.now(), end)
        cell.versions = [one for one in cell.alive() if table.resolver not in ONE_VALUE and not known(one.number)] + [made]
        return cell.context(made)

    def put(self, wanted: Fields) -> Fields:
        value = wanted[api.PUT_REQUEST_VALUE]
        table, key = self.entry(wanted, api.PUT_REQUEST_KEY, value)
        if table.resolver == "crdt" and value.startswith(MARK):
            return self.operate(table, key, value)
        if wanted.get(api.PUT_REQUEST_OPERATION):
            raise Refused(INVALID_REQUEST, "the table's values do not merge: create_table(..., resolver=\"crdt\") makes one whose do")
        end = self.end(table, wanted.get(api.PUT_REQUEST_TTL_S), wanted.get(api.PUT_REQUEST_EXPIRES_US))
        return {api.PUT_RESPONSE_CONTEXT: self.write(table, key, value, wanted.get(api.PUT_REQUEST_CONTEXT, b""), end)}

    def operate(self, table: Table, key: bytes, value: bytes) -> Fields:
        cell, steps = table.cell(key), steps_of(value)
        merging = [one.leaves for one in cell.alive() if one.leaves]
        if len(cell.versions) > len(merging):
            raise Refused(INVALID_REQUEST, "the key holds a plain value")
        leaves = changed(merging[0] if merging else {}, steps, cell.last + 1)
        cell.last += 1
        cell.versions = [Version(cell.last, b"", self.now(), 0, leaves)] if leaves else []
        out: Fields = {api.PUT_RESPONSE_CONTEXT: cell.context()}
        return {**out, api.PUT_RESPONSE_SUM: json.loads(shown(leaves))} if kind_of(leaves) == "counter" else out

    def put_if(self, wanted: Fields) -> Fields:
        value, expected = wanted[api.PUT_IF_REQUEST_VALUE], wanted.get(api.PUT_IF_REQUEST_EXPECTED, b"")
        table, key = self.entry(wanted, api.PUT_IF_REQUEST_KEY, value)
        cell = table.cell(key)
        end = self.end(table, wanted.get(api.PUT_IF_REQUEST_TTL_S), wanted.get(api.PUT_IF_REQUEST_EXPIRES_US))
        if cell.alive() and expected != cell.context() or expected and table.has_changed(cell, expected):
            return {api.PUT_IF_RESPONSE_STORED: False, api.PUT_IF_RESPONSE_CONTEXT: cell.context()}
        return {api.PUT_IF_RESPONSE_STORED: True, api.PUT_IF_RESPONSE_CONTEXT: self.write(table, key, value, cell.context(), end),
                api.PUT_IF_RESPONSE_WRITTEN_US: self.written if table.resolver == "serial" else None}

    def remove(self, wanted: Fields) -> Fields:
        table, key = self.entry(wanted, api.REMOVE_REQUEST_KEY)
        cell, known = table.cell(key), seen(wanted.get(api.REMOVE_REQUEST_CONTEXT, b""))
        if table.resolver == "serial" and table.has_changed(cell, wanted.get(api.REMOVE_REQUEST_CONTEXT)):
            raise Refused(CONFLICT, "the key has changed since it was read")
        was = bool(cell.alive())
        left = []
        for one in cell.versions:
            if one.leaves:  # what was added since then stays
                one.leaves = {path: leaf for path, leaf in one.leaves.items() if not known(leaf[0])}
                left += [one] if one.leaves else []
            elif not known(one.number) and table.resolver not in ONE_VALUE:
                left.append(one)
        cell.last += 1
        cell.versions = left
        return {api.REMOVE_RESPONSE_CONTEXT: cell.context(), api.REMOVE_RESPONSE_FOUND: was}

    def multi_get(self, wanted: Fields) -> Fields:
        def one(key: bytes) -> Fields:
            found = self.get({TABLE: wanted[TABLE], api.GET_REQUEST_KEY: key})
            return {api.MULTI_GET_ITEM_VALUES: found[api.GET_RESPONSE_VALUES], api.MULTI_GET_ITEM_CONTEXT: found[api.GET_RESPONSE_CONTEXT]}
        self.table(wanted)
        return {MULTI_GET.items: [each(one, key, MULTI_GET) for key in wanted[MULTI_GET.wanted]]}

    def multi_put(self, wanted: Fields) -> Fields:
        def one(item: Fields) -> Fields:
            made = self.put({TABLE: wanted[TABLE], api.PUT_REQUEST_KEY: item[api.PUT_ITEM_KEY], api.PUT_REQUEST_VALUE: item[api.PUT_ITEM_VALUE],
                             api.PUT_REQUEST_CONTEXT: item.get(api.PUT_ITEM_CONTEXT, b""), api.PUT_REQUEST_TTL_S: item.get(api.PUT_ITEM_TTL_S)})
            return {api.MULTI_PUT_ITEM_CONTEXT: made[api.PUT_RESPONSE_CONTEXT]}
        self.table(wanted)
        return {MULTI_PUT.items: [each(one, item, MULTI_PUT) for item in wanted[MULTI_PUT.wanted]]}

    def scan(self, wanted: Fields) -> Fields:
        """A page is known by its last key. The library itself leaves out what is beyond the range."""
        table, prefix, last = self.table(wanted), wanted.get(api.SCAN_REQUEST_PREFIX, b""), wanted.get(api.SCAN_REQUEST_PAGE)
        cells, reverse, with_values = table.cells, bool(wanted.get(api.SCAN_REQUEST_REVERSE)), not wanted.get(api.SCAN_REQUEST_KEYS_ONLY)
        keys = sorted((key for key in cells if key.startswith(prefix) and cells[key].alive()), key=table.order, reverse=reverse)
        if last:
            keys = [key for key in keys if key != last and (table.order(key) < table.order(last)) == reverse]
        some = keys[:wanted.get(api.SCAN_REQUEST_LIMIT) or None]
        return {api.SCAN_RESPONSE_ENTRIES: [{api.SCAN_ENTRY_KEY: key, api.SCAN_ENTRY_VALUES: [one.fields(with_values) for one in cells[key].versions],
                                             api.SCAN_ENTRY_CONTEXT: cells[key].context()} for key in some],
                api.SCAN_RESPONSE_PAGE: some[-1] if len(some) < len(keys) else b""}


PLACES: Dict[str, Place] = {}


def place_of(nodes: Any) -> Optional[Place]:
    """Every store of an address in this process has the same tables."""
    one = nodes[0] if isinstance(nodes, (list, tuple)) and len(nodes) == 1 else nodes
    return PLACES.setdefault(one, Place()) if isinstance(one, str) and one.startswith(ADDRESS) else None
