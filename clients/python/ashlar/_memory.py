"""The in-memory store behind the address `memory://`, which simulates a single node for the tests of applications.

It handles the same requests as a real node, so the rest of the library runs unchanged. tests/process/cases_memory.py compares the two.
"""
from __future__ import annotations

import json
import math
import re
import threading
import time
import zlib
from typing import Any, Callable, Dict, Optional, Tuple

from . import _api as api, _codec as codec
from ._batches import MULTI_GET, MULTI_PUT, Batch
from ._calls import SPARE, TABLE
from ._codec import Fields
from ._increment import INT64
from ._memory_cell import Cell, Version, saw_nothing
from ._memory_feed import ChangeLog
from ._memory_merging import Refused, changed, kind_of, shown, steps_of
from ._values import MARK
from ._waits import NEXT_WRITE
from .errors import CONFLICT, INVALID_REQUEST, NOT_FOUND, UNSUPPORTED, Rejected

ADDRESS = "memory://"
RESOLVERS = ("", "dotted_version_vector", "vector_clock", "last_write_wins", "crdt", "serial")
ONE_VALUE = ("last_write_wins", "serial")
PAGE = b"\xa5page"  # the prefix of a scan's page token, which continues with the last key returned

# The default limits of a node.
ENTRY_BYTES, ENTRY_BYTES_RANGE = 10 * 1024, range(64, (4 << 20) + 1)
MERGED_ENTRIES, MERGED_BYTES_MAX = 100, 2 << 20  # A merged value may be as large as this many entries, up to this size.
SIBLINGS_MAX = 100
TABLES_MAX = 1024
TTL_MAX = 1000 * 366 * 86400

OPTIONS = {"get": api.GET_REQUEST_OPTIONS, "put": api.PUT_REQUEST_OPTIONS, "put_if": api.PUT_IF_REQUEST_OPTIONS, "remove": api.REMOVE_REQUEST_OPTIONS,
           "multi_get": MULTI_GET.options, "multi_put": MULTI_PUT.options, "increment": api.INCREMENT_REQUEST_OPTIONS}


def each(work: Callable[[Any], Fields], item: Any, at: Batch) -> Fields:
    """Processes one item of a batch. Its failure does not affect the other items."""
    try:
        return {at.status: api.STATUS_OK, **work(item)}
    except Refused as why:
        return {at.status: api.STATUS_FAILED, at.code: why.code, at.detail: str(why).encode(), at.reason: why.reason.encode()}


class Table:
    def __init__(self, resolver: str = "", ttl: int = 0, separator: bytes = b"") -> None:
        self.resolver, self.ttl, self.separator = resolver, ttl, separator
        self.cells: Dict[bytes, Cell] = {}
        self.log = ChangeLog(separator)

    def cell(self, key: bytes) -> Cell:
        return self.cells.get(key) or self.cells.setdefault(key, Cell())

    def is_unchanged(self, cell: Cell, context: bytes) -> bool:
        """Checks the condition of a put_if: the key is unchanged since `context` was read. In a serial table, expiry counts as a change."""
        if saw_nothing(context):
            return not cell.alive()
        return cell.is_seen_by(context) and (self.resolver != "serial" or bool(cell.alive()))

    def order(self, key: bytes) -> Tuple[int, bytes]:
        """Returns the sort key for scans. As on real nodes, keys are in order only within a key group."""
        return zlib.crc32(self.log.group_of(key)), key

    def scan_entry(self, key: bytes, with_values: bool = True) -> Fields:
        cell = self.cells[key]
        return {api.SCAN_ENTRY_KEY: key, api.SCAN_ENTRY_VALUES: [one.fields(with_values) for one in cell.alive()], api.SCAN_ENTRY_CONTEXT: cell.context()}


class Place:
    """The simulated node. All stores with the same memory:// address share its tables."""

    def __init__(self, entry_bytes: int) -> None:
        self.entry_bytes = entry_bytes
        self.lock = threading.Lock()
        self.tables = {"default": Table()}
        self.written = 0

    def answer(self, frame: bytes) -> Tuple[Optional[Fields], Optional[Fields]]:
        end = 12 + int.from_bytes(frame[8:12], "big")
        wanted, _ = codec._struct(frame, end + 7)
        with self.lock:
            try:
                call = frame[12:end].decode()
                if call in OPTIONS:
                    self.check_level(self.table(wanted), wanted[OPTIONS[call]])
                return getattr(self, call)(wanted), None
            except Refused as why:
                return None, codec.failure(why.code, str(why).encode(), True, why.reason)

    @staticmethod
    def check_level(table: Table, options: Fields) -> None:
        level = options.get(api.REQUEST_OPTIONS_CONSISTENCY, {}).get(api.CONSISTENCY_LEVEL) or api.LEVEL_QUORUM
        if table.resolver == "serial" and level != api.LEVEL_QUORUM:
            raise Refused(INVALID_REQUEST, "a serial table needs a majority for every request: leave out the consistency level, or use quorum",
                          api.REASON_QUORUM_REQUIRED)

    def table(self, wanted: Fields) -> Table:
        name = wanted[TABLE].decode()
        if name not in self.tables:
            raise Refused(NOT_FOUND, f"table {name} does not exist: create it with create_table(\"{name}\")")
        return self.tables[name]

    def entry(self, wanted: Fields, at: int, value: bytes = b"", is_merged: bool = False) -> Tuple[Table, bytes]:
        """Returns the table and the validated key of a request. `at` is the ID of the key's field."""
        table, key = self.table(wanted), wanted[at]
        if not key:
            raise Refused(INVALID_REQUEST, "the key must not be empty")
        limit = max(self.entry_bytes, min(MERGED_ENTRIES * self.entry_bytes, MERGED_BYTES_MAX)) if is_merged else self.entry_bytes
        if len(key) + len(value) > limit:
            raise Refused(INVALID_REQUEST, f"key and value have {len(key) + len(value)} bytes together, over the limit of {limit} "
                                           "(limits.entry_bytes): if your nodes allow more, connect to memory://?entry_bytes=N", api.REASON_ENTRY_TOO_LARGE)
        return table, key

    def now(self) -> int:
        """Returns a strictly increasing timestamp in microseconds, so that a later write always wins."""
        self.written = max(self.written + 1, int(time.time() * 1e6))
        return self.written

    # The API calls. answer() looks these methods up by the name of the call.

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
            raise Refused(INVALID_REQUEST, "group_by must be a single byte, such as / or 0x00")
        return self.make(wanted[api.SET_TABLE_REQUEST_NAME].decode(), settings.get(b"resolver", b"").decode(), int(settings.get(b"ttl", b"0s")[:-1]), separator)

    def make(self, name: str, resolver: str, ttl: int, separator: bytes) -> Fields:
        if not re.fullmatch(r"[a-z0-9_-]{1,48}", name):
            raise Refused(INVALID_REQUEST, "a table name must consist of 1 to 48 of the characters a-z, 0-9, _ and -")
        if resolver not in RESOLVERS:
            raise Refused(INVALID_REQUEST, f"unknown resolver {resolver}: use one of {', '.join(RESOLVERS[1:])}")
        if resolver == "crdt" and ttl:
            raise Refused(INVALID_REQUEST, "a CRDT table cannot have a TTL, because CRDTs never expire: keep counters that expire in a serial table")
        if name in self.tables:
            raise Refused(CONFLICT, f"table {name} already exists")
        if len(self.tables) >= TABLES_MAX:
            raise Refused(INVALID_REQUEST, f"there are {len(self.tables)} tables, the limit is {TABLES_MAX}")
        self.tables[name] = Table(resolver, ttl, separator)
        return {api.CREATE_TABLE_RESPONSE_STATUS: api.STATUS_OK}

    def get(self, wanted: Fields) -> Fields:
        table, key = self.entry(wanted, api.GET_REQUEST_KEY)
        cell = table.cells.get(key) or Cell()
        if api.GET_REQUEST_TOUCH_S in wanted:
            self.touch(table, key, cell, wanted.get(api.GET_REQUEST_TOUCH_MS, wanted[api.GET_REQUEST_TOUCH_S] * 1000) * 1000)
        return {api.GET_RESPONSE_VALUES: [one.fields(not wanted.get(api.GET_REQUEST_WITHOUT_VALUES)) for one in cell.alive()],
                api.GET_RESPONSE_CONTEXT: cell.context(), api.GET_RESPONSE_LATEST_WINS: table.resolver == "last_write_wins",
                api.GET_RESPONSE_SERIAL: table.resolver == "serial"}

    def touch(self, table: Table, key: bytes, cell: Cell, life: int) -> None:
        if life > TTL_MAX * 1_000_000:
            raise Refused(INVALID_REQUEST, "the time of a touch must not exceed 1,000 years")
        if table.resolver in ("crdt", "serial"):
            raise Refused(UNSUPPORTED if table.resolver == "serial" else INVALID_REQUEST, f"a table with the resolver {table.resolver} does not support touch",
                          api.REASON_TOUCH_UNSUPPORTED)
        now = int(time.time() * 1e6)
        expiring = [one for one in cell.alive() if one.expires]
        if any(one.expires < now + life for one in expiring):
            for one in expiring:
                one.expires = max(one.expires, now + int(SPARE * life))
            table.log.record(key)

    def end(self, table: Table, ttl: Optional[int], ttl_ms: Optional[int], expires: Optional[int]) -> int:
        now = int(time.time() * 1e6)
        if expires:
            if expires <= now:
                raise Refused(INVALID_REQUEST, "expires_us is in the past", api.REASON_ALREADY_EXPIRED)
            return expires
        seconds = table.ttl if ttl is None else ttl
        if seconds > TTL_MAX:
            raise Refused(INVALID_REQUEST, "the TTL must be between 0 (never expires) and 1,000 years")
        return now + (ttl_ms or seconds * 1000) * 1000 if seconds else 0

    def write(self, table: Table, key: bytes, value: Optional[bytes], context: bytes, end: int) -> bytes:
        cell = table.cell(key)
        if table.resolver in ONE_VALUE:
            context = cell.context()
        elif saw_nothing(context) and len(cell.alive()) >= SIBLINGS_MAX:
            raise Refused(INVALID_REQUEST, f"the key has {len(cell.alive())} siblings, the limit is {SIBLINGS_MAX} (limits.siblings_refuse): "
                                           "read it and write with the context of the read", api.REASON_TOO_MANY_SIBLINGS)
        table.log.record(key)
        return cell.replace(context, value, self.now(), end)

    def put(self, wanted: Fields) -> Fields:
        value = wanted[api.PUT_REQUEST_VALUE]
        table, key = self.entry(wanted, api.PUT_REQUEST_KEY, value, api.REQUEST_OPTIONS_MERGED_VALUE in wanted.get(api.PUT_REQUEST_OPTIONS, {}))
        if table.resolver == "crdt" and value.startswith(MARK):
            return self.operate(table, key, value)
        if wanted.get(api.PUT_REQUEST_OPERATION):
            raise Refused(INVALID_REQUEST, "this is not a CRDT table: create one with create_table(..., resolver=\"crdt\")", api.REASON_NOT_CRDT_TABLE)
        end = self.end(table, wanted.get(api.PUT_REQUEST_TTL_S), wanted.get(api.PUT_REQUEST_TTL_MS), wanted.get(api.PUT_REQUEST_EXPIRES_US))
        return {api.PUT_RESPONSE_CONTEXT: self.write(table, key, value, wanted.get(api.PUT_REQUEST_CONTEXT, b""), end)}

    def operate(self, table: Table, key: bytes, value: bytes) -> Fields:
        cell, steps = table.cell(key), steps_of(value)
        held = cell.alive()
        if any(not one.leaves for one in held):
            raise Refused(INVALID_REQUEST, "the key holds a plain value")
        leaves = changed(held and held[0].leaves or {}, steps, cell.last + 1)
        table.log.record(key)
        cell.last += 1
        cell.versions = [Version(cell.last, written=self.now(), leaves=leaves)] if leaves else []
        if all(leaf[0] != cell.last for leaf in leaves.values()):  # An operation that only removes elements or fields creates a tombstone.
            cell.versions.append(Version(cell.last))
        out: Fields = {api.PUT_RESPONSE_CONTEXT: cell.context()}
        return {**out, api.PUT_RESPONSE_SUM: json.loads(shown(leaves))} if kind_of(leaves) == "counter" else out

    def put_if(self, wanted: Fields) -> Fields:
        value, expected = wanted[api.PUT_IF_REQUEST_VALUE], wanted.get(api.PUT_IF_REQUEST_EXPECTED, b"")
        table, key = self.entry(wanted, api.PUT_IF_REQUEST_KEY, value)
        cell = table.cell(key)
        end = self.end(table, wanted.get(api.PUT_IF_REQUEST_TTL_S), wanted.get(api.PUT_IF_REQUEST_TTL_MS), wanted.get(api.PUT_IF_REQUEST_EXPIRES_US))
        if not table.is_unchanged(cell, expected):
            return {api.PUT_IF_RESPONSE_STORED: False, api.PUT_IF_RESPONSE_CONTEXT: cell.context()}
        return {api.PUT_IF_RESPONSE_STORED: True, api.PUT_IF_RESPONSE_CONTEXT: self.write(table, key, value, cell.context(), end),
                api.PUT_IF_RESPONSE_WRITTEN_US: self.written if table.resolver == "serial" else None}

    def increment(self, wanted: Fields) -> Fields:
        """Applies an increment. The table's type is not checked, because the library sends increments only to serial tables."""
        def response(outcome: int, value: int = 0) -> Fields:
            left = [max(math.ceil(one.expires / 1000 - time.time() * 1000), 1) for one in table.cell(key).alive() if one.expires]
            return {api.INCREMENT_RESPONSE_OUTCOME: outcome, api.INCREMENT_RESPONSE_VALUE: value,
                    api.INCREMENT_RESPONSE_EXPIRES_IN_MS: left[0] if left else None}
        table, key = self.entry(wanted, api.INCREMENT_REQUEST_KEY)
        end = self.end(table, wanted.get(api.INCREMENT_REQUEST_TTL_S), wanted.get(api.INCREMENT_REQUEST_TTL_MS), None)
        held = table.cell(key).alive()
        if not held and wanted.get(api.INCREMENT_REQUEST_ONLY_EXISTING):
            return response(api.INCREMENT_MISSING)
        digits = held[0].value or b"" if held else b"0"
        if not re.fullmatch(rb"0|-?[1-9][0-9]{0,18}", digits) or int(digits) not in INT64:
            return response(api.INCREMENT_NOT_A_NUMBER)
        value = int(digits)
        # A counter without an expiry time gets the request's TTL, even if the increment then fails its bounds check.
        if held and not held[0].expires and wanted.get(api.INCREMENT_REQUEST_ADDS_TTL):
            self.write(table, key, digits, b"", end)
            held = table.cell(key).alive()
        total = value + wanted[api.INCREMENT_REQUEST_AMOUNT]
        if total not in INT64:
            return response(api.INCREMENT_OVERFLOW, value)
        if not wanted.get(api.INCREMENT_REQUEST_MIN, total) <= total <= wanted.get(api.INCREMENT_REQUEST_MAX, total):
            return response(api.INCREMENT_OUT_OF_BOUNDS, value)
        self.write(table, key, b"%d" % total, b"", held[0].expires if held else end)
        return response(api.INCREMENT_APPLIED, total)

    def remove(self, wanted: Fields) -> Fields:
        table, key = self.entry(wanted, api.REMOVE_REQUEST_KEY)
        cell, context = table.cell(key), wanted.get(api.REMOVE_REQUEST_CONTEXT, b"")
        if table.resolver == "serial" and context and not table.is_unchanged(cell, context):
            raise Refused(CONFLICT, "the key has changed since it was read")
        return {api.REMOVE_RESPONSE_FOUND: bool(cell.alive()), api.REMOVE_RESPONSE_CONTEXT: self.write(table, key, None, context, 0)}

    def multi_get(self, wanted: Fields) -> Fields:
        def one(key: bytes) -> Fields:
            found = self.get({TABLE: wanted[TABLE], api.GET_REQUEST_KEY: key})
            return {api.MULTI_GET_ITEM_VALUES: found[api.GET_RESPONSE_VALUES], api.MULTI_GET_ITEM_CONTEXT: found[api.GET_RESPONSE_CONTEXT]}
        self.table(wanted)
        return {MULTI_GET.items: [each(one, key, MULTI_GET) for key in wanted[MULTI_GET.wanted]]}

    def multi_put(self, wanted: Fields) -> Fields:
        def one(item: Fields) -> Fields:
            made = self.put({TABLE: wanted[TABLE], api.PUT_REQUEST_KEY: item[api.PUT_ITEM_KEY], api.PUT_REQUEST_VALUE: item[api.PUT_ITEM_VALUE],
                             api.PUT_REQUEST_CONTEXT: item.get(api.PUT_ITEM_CONTEXT, b""), api.PUT_REQUEST_TTL_S: item.get(api.PUT_ITEM_TTL_S),
                             api.PUT_REQUEST_TTL_MS: item.get(api.PUT_ITEM_TTL_MS)})
            return {api.MULTI_PUT_ITEM_CONTEXT: made[api.PUT_RESPONSE_CONTEXT]}
        self.table(wanted)
        return {MULTI_PUT.items: [each(one, item, MULTI_PUT) for item in wanted[MULTI_PUT.wanted]]}

    def scan(self, wanted: Fields) -> Fields:
        """Returns one page of a scan. The page token contains the last key returned."""
        table, prefix, last = self.table(wanted), wanted.get(api.SCAN_REQUEST_PREFIX, b""), wanted.get(api.SCAN_REQUEST_PAGE)
        if last and not last.startswith(PAGE):
            raise Refused(INVALID_REQUEST, "the page token is not one that a scan returned")
        last = last and last[len(PAGE):]
        cells, reverse, with_values = table.cells, bool(wanted.get(api.SCAN_REQUEST_REVERSE)), not wanted.get(api.SCAN_REQUEST_KEYS_ONLY)
        first, below = wanted.get(api.SCAN_REQUEST_FROM_KEY, b""), wanted.get(api.SCAN_REQUEST_TO_KEY)
        keys = sorted((key for key in cells if key.startswith(prefix) and first <= key and (not below or key < below) and cells[key].alive()),
                      key=table.order, reverse=reverse)
        if last:
            keys = [key for key in keys if key != last and (table.order(key) < table.order(last)) == reverse]
        some = keys[:wanted.get(api.SCAN_REQUEST_LIMIT) or None]
        return {api.SCAN_RESPONSE_ENTRIES: [table.scan_entry(key, with_values) for key in some],
                api.SCAN_RESPONSE_PAGE: PAGE + some[-1] if len(some) < len(keys) else b""}

    def wait_for_write(self, wanted: Fields) -> Fields:
        table, key = self.entry(wanted, api.WAIT_REQUEST_KEY)
        mark = table.log.mark(key, bool(wanted.get(api.WAIT_REQUEST_GROUP)))
        changed = mark != wanted.get(api.WAIT_REQUEST_MARK)
        out: Fields = {api.WAIT_RESPONSE_MARK: mark, api.WAIT_RESPONSE_CHANGED: changed}
        return out if changed else {**out, NEXT_WRITE: table.log.next_write()}

    def changes(self, wanted: Fields) -> Fields:
        """Returns the next page of the change feed, which every in-memory table has."""
        table, given = self.table(wanted), wanted.get(api.CHANGES_REQUEST_POSITION)
        level = wanted[api.CHANGES_REQUEST_OPTIONS].get(api.REQUEST_OPTIONS_CONSISTENCY, {}).get(api.CONSISTENCY_LEVEL)
        begin = table.log.position(given, wanted.get(api.CHANGES_REQUEST_SHARE, 1), wanted.get(api.CHANGES_REQUEST_SHARES, 1), level,
                                   bool(wanted.get(api.CHANGES_REQUEST_FROM_NOW)))
        keys, end = ([], begin) if given is None else table.log.page(begin)
        out: Fields = {api.CHANGES_RESPONSE_CHANGES: [table.scan_entry(key) for key in keys], api.CHANGES_RESPONSE_POSITION: end.encoded(),
                       api.CHANGES_RESPONSE_SNAPSHOT_BEGINS: given is None and begin.in_snapshot,
                       api.CHANGES_RESPONSE_SNAPSHOT_ENDS: begin.in_snapshot and not end.in_snapshot,
                       api.CHANGES_RESPONSE_CAUGHT_UP: end.number == table.log.last and not end.in_snapshot}
        is_idle = end.encoded() == given and wanted[api.CHANGES_REQUEST_WAIT_MS]
        return {**out, NEXT_WRITE: table.log.next_write()} if is_idle else out


PLACES: Dict[str, Place] = {}


def place_of(nodes: Any) -> Optional[Place]:
    """Returns the simulated node for a `memory://` address, or None for any other address. Each address has one such node per process."""
    one = nodes[0] if isinstance(nodes, (list, tuple)) and len(nodes) == 1 else nodes
    if not (isinstance(one, str) and one.startswith(ADDRESS)):
        return None
    given = one.partition("?entry_bytes=")[2] or str(ENTRY_BYTES)
    if not (re.fullmatch(r"[0-9]+", given) and int(given) in ENTRY_BYTES_RANGE):
        raise Rejected(f"entry_bytes must be from {ENTRY_BYTES_RANGE[0]} to {ENTRY_BYTES_RANGE[-1]}, not {given!r}")
    return PLACES.setdefault(one, Place(int(given)))
