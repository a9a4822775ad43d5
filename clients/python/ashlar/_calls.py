"""Implements the calls of a table as generators that yield their I/O steps (see _rules.py), so that the blocking and the asyncio client can
both run them."""
from __future__ import annotations

from typing import Any, Callable, Generic, Literal, NamedTuple, Optional, Sequence, TypeVar, Union

from . import _api as api
from ._codec import Fields, flag, i64, lacks_replicas, text
from ._contention import Contender
from ._entry import NOT_YET, VALUE, Entry
from ._nodes import PATIENCE
from ._rules import OPERATION, OVERWRITE, READ, WRITE, Core, Limits, Steps, Try, new_id
from ._values import (ANY_MERGE, INHERITED, MARK, READ_LEVELS, Key, Path, Quorum, Ttl, both_ways, duration, key_bytes, level, merged, nothing,
                      seconds_left, step, ttl_fields, ttl_seconds, varint)
from .errors import (CONFLICT, INVALID_REQUEST, NO_SPACE, NOT_AUTHORIZED, UNSUPPORTED, AshlarError, KeyTaken, NotAuthorized, OutcomeUnknown, Rejected,
                     SiblingsError, Unavailable)

V = TypeVar("V")
R = TypeVar("R")
Change = Callable[[Any], Any]
LIMIT_MAX = 60.0
UNREAD = 60.0  # seconds for which writes skip the read of the causal context after a read was denied for lack of permission
SPARE = 1.25  # A touch (a read that extends the TTL) sets this multiple of the requested TTL.
TIME_MIN = 0.05  # The seconds that must remain for another attempt. With less, the write would probably time out with an unknown outcome.
CROWDED = (api.REASON_TOO_MANY_SIBLINGS, api.REASON_SIBLINGS_TOO_LARGE, api.REASON_BLIND_PUT)  # The key takes no further sibling.
RESENT_WITH_TTL = (api.REASON_ALREADY_EXPIRED, api.REASON_REQUEST_ID_TOO_OLD)
WITHOUT_VALUES = flag(api.GET_REQUEST_WITHOUT_VALUES, True)
TABLE = api.GET_REQUEST_TABLE  # The table's name has this field ID in every request.


class Replacing(NamedTuple):
    """The name and the Thrift field IDs of a call that replaces a value: put or put_if."""

    call: bytes
    key: int
    value: int
    context: int
    ttl: int
    options: int
    expires: int
    ttl_ms: int


PUT = Replacing(b"put", api.PUT_REQUEST_KEY, api.PUT_REQUEST_VALUE, api.PUT_REQUEST_CONTEXT, api.PUT_REQUEST_TTL_S, api.PUT_REQUEST_OPTIONS,
                api.PUT_REQUEST_EXPIRES_US, api.PUT_REQUEST_TTL_MS)
PUT_IF = Replacing(b"put_if", api.PUT_IF_REQUEST_KEY, api.PUT_IF_REQUEST_VALUE, api.PUT_IF_REQUEST_EXPECTED, api.PUT_IF_REQUEST_TTL_S,
                   api.PUT_IF_REQUEST_OPTIONS, api.PUT_IF_REQUEST_EXPIRES_US, api.PUT_IF_REQUEST_TTL_MS)


class Calls(Generic[V]):
    def __init__(self, core: Core, table: str, values: Any, merge: Union[ANY_MERGE, Literal["latest"], None], timeout: Optional[float],
                 quorum: Optional[Quorum]) -> None:
        if not (merge is None or merge == "latest" or callable(merge)):
            raise Rejected("merge= must be \"latest\" or a function that merges a list of siblings into one value")
        self.core, self.table, self.merge = core, table, merge
        self.dump, self.load = both_ways(values)
        self._name = text(TABLE, table.encode())
        self.quorum = quorum or INHERITED
        self._timeout, self._level = checked(core.timeout if timeout is None else timeout), level(*self.quorum)
        self._share = max(self._timeout / 4, PATIENCE)

    def limits(self, timeout: Optional[float], quorum: Optional[Quorum]) -> Limits:
        asked = self._level if quorum is None or quorum == INHERITED else level(*quorum.within(self.quorum))
        if timeout is None:
            return Limits(self.core.clock() + self._timeout, self._share, asked)
        return Limits(self.core.clock() + checked(timeout), max(timeout / 4, PATIENCE), asked)

    @property
    def serial(self) -> bool:
        """Whether the table is known to be serial. This may be wrongly False until ready() has run."""
        return self.table in self.core.serial

    # Calls on a single key.

    def resolved_value(self, entry: Entry[V], latest: bool = False) -> Optional[V]:
        """Returns the entry's value, merging any siblings. If the table has no `merge`, `latest` picks the newest sibling instead of
        raising SiblingsError."""
        found = entry._versions
        if len(found) == 1:
            value: V = self.load(found[0][VALUE])
            return value
        if not found:
            return None
        if callable(self.merge):
            merged: V = self.merge([self.load(version[VALUE]) for version in found])
            return merged
        if not self.merge and not latest:
            raise SiblingsError(entry)
        one: V = self.load(entry._latest()[VALUE])
        return one

    def encoded(self, entry: Entry[V]) -> bytes:
        """The bytes to write for an entry. A value that was never decoded or set is written exactly as it was read."""
        if entry._value is NOT_YET and len(entry._versions) == 1:
            data: bytes = entry._versions[0][VALUE]
            return data
        if entry.value is None and not entry._versions:
            raise Rejected("the entry has no value: set entry.value first, or remove the key")
        return self.dump(entry.value)

    def read(self, key: bytes, limits: Limits, after: bytes = b"", kind: int = READ) -> Steps[Entry[V]]:
        request = Try(b"get", self.table, self._name + text(api.GET_REQUEST_KEY, key), api.GET_REQUEST_OPTIONS, kind, after=after)
        good = yield from self.core.call(request, key, reading(limits))
        wins = good.get(api.GET_RESPONSE_LATEST_WINS)
        if wins or self.table not in self.core.latest_wins:
            self.core.latest_wins[self.table] = bool(wins)
        if bool(good.get(api.GET_RESPONSE_SERIAL)) != self.serial:
            (self.core.serial.add if good.get(api.GET_RESPONSE_SERIAL) else self.core.serial.discard)(self.table)
        return Entry(self, key, good.get(api.GET_RESPONSE_VALUES) or [], good.get(api.GET_RESPONSE_CONTEXT, b""),
                     is_degraded(good.get(api.GET_RESPONSE_DEGRADED), good.get(api.GET_RESPONSE_ACHIEVED)))

    def read_context(self, key: bytes, limits: Limits) -> Steps[Entry[V]]:
        """Reads the causal context and the metadata of a key, without its values."""
        return self.read(key, limits, WITHOUT_VALUES)

    def learn_kind(self, key: bytes, limits: Limits) -> Steps[None]:
        """Reads the key if this client has never read from the table. Only a read reveals the table's kind (serial or last_write_wins),
        which decides how a write is sent and retried."""
        if self.table not in self.core.latest_wins:
            yield from self.read_context(key, limits)

    def ready(self, key: bytes, limits: Limits) -> Steps[None]:
        """Tries to learn the table's kind before a write, which goes ahead even if the read fails."""
        if self.table not in self.core.latest_wins:
            yield from self.before(lambda short: self.read_context(key, short), limits)

    def before(self, read: Callable[[Limits], Steps[R]], limits: Limits) -> Steps[Optional[R]]:
        """Runs the read that precedes a write, within half of the remaining time. Returns None if the read is unavailable or not
        permitted, because the write may still succeed."""
        if self.core.unread and self.core.unread.get(self.table, 0.0) > self.core.clock():
            return None
        if not self.core.mapped:  # The search for a node that responds may take the whole time, since the write needs one too.
            yield from self.core.first_ring(limits, False)
        try:
            return (yield from read(Limits((self.core.clock() + limits.end) / 2, limits.share, limits.level, limits.first, is_optional=True)))
        except Unavailable as why:
            if self.core.closed:
                raise
            if not why.code:  # No node has responded.
                self.core.postpone_probes()
            return None
        except NotAuthorized:
            self.core.unread[self.table] = self.core.clock() + UNREAD
            return None

    def to_replace(self, key: bytes, limits: Limits) -> Steps[Optional[Entry[V]]]:
        """Reads the entry that a put or a remove will replace, or returns None if the write should overwrite unconditionally. A serial
        table needs no read: its overwrites are safe to retry, and a context would make the write conditional."""
        entry = None if self.serial else (yield from self.before(lambda short: self.read_context(key, short), limits))
        return None if self.serial else entry

    def send(self, request: Try, key: bytes, limits: Limits) -> Steps[Fields]:
        """Sends a single-key write. In a serial table, it prepares OutcomeUnknown.settle(), which finds out whether the write was
        applied."""
        if self.serial:
            request.settle = lambda error, timeout: self.core.run(self.settle(key, request.rid, self.limits(timeout, None), error))
        try:
            return (yield from self.core.call(request, key, limits))
        except OutcomeUnknown as why:
            why._settle = request.settle
            raise

    def settle(self, key: bytes, rid: bytes, limits: Limits, error: Optional[OutcomeUnknown] = None) -> Steps[bool]:
        """Returns whether the write with the request ID `rid` was applied. The result of an increment is stored in `error`."""
        before = self._name + text(api.SETTLE_REQUEST_KEY, key) + text(api.SETTLE_REQUEST_REQUEST_ID, rid[-16:])
        try:
            good = yield from self.core.call(Try(b"settle", self.table, before, api.SETTLE_REQUEST_OPTIONS), key, limits)
        except AshlarError as why:
            unknown = OutcomeUnknown(f"the write may or may not have been applied, and settling it failed: {why.args[0]}", why.code, why.tries, why.reason)
            unknown._settle = lambda again, timeout: self.core.run(self.settle(key, rid, self.limits(timeout, None), again))
            raise unknown from None
        if error:
            error.value = good.get(api.SETTLE_RESPONSE_VALUE)
            error.expires_in = seconds_left(good.get(api.SETTLE_RESPONSE_EXPIRES_IN_MS))
        return bool(good.get(api.SETTLE_RESPONSE_STORED))

    def get(self, key: Key, touch: Optional[Ttl], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[Entry[V]]:
        raw, limits = key_bytes(key), self.limits(timeout, quorum)
        entry = yield from (self.read(raw, limits) if touch is None else self.touch(raw, duration("touch", touch), limits))
        if len(entry._versions) > 1:
            entry.value  # Evaluating the property merges the siblings or raises SiblingsError.
        return entry

    def touch(self, key: bytes, seconds: float, limits: Limits) -> Steps[Entry[V]]:
        """Reads a key and extends its TTL. No write makes up for a touch that fails, because it could undo a concurrent remove."""
        return self.read(key, limits, ttl_fields(seconds, api.GET_REQUEST_TOUCH_S, api.GET_REQUEST_TOUCH_MS))

    def write_with_expiry(self, entry: Entry[V], ttl: Optional[Ttl], write: Callable[[Optional[float]], Steps[R]]) -> Steps[R]:
        """Calls `write` with `ttl`, where None keeps the entry's expiry time. If the node rejects that time as already past, the write is
        retried with a TTL of one second."""
        try:
            return (yield from write(None if ttl is None else ttl_seconds(ttl)))
        except Rejected as why:
            if ttl is not None or not entry._end() or why.reason not in RESENT_WITH_TTL:
                raise
            # In a serial table the value keeps its remaining TTL. If it has expired, the conditional write fails.
            return (yield from write(entry._remaining_ttl()[0] if self.serial else 1))

    def write(self, entry: Entry[V], data: bytes, ttl: Optional[Ttl], limits: Limits) -> Steps[None]:
        yield from self.write_with_expiry(entry, ttl, lambda seconds: self.replace(entry, data, seconds, limits))

    def replacing(self, at: Replacing, entry: Entry[V], data: bytes, ttl: Optional[float]) -> Try:
        """Builds a request that replaces the versions that the entry was read from."""
        seconds, end = entry._remaining_ttl() if ttl is None else (ttl, 0)
        left = ttl_fields(seconds, at.ttl, at.ttl_ms)
        context = b"" if self.serial and not entry._versions else entry._context
        before = b"".join((self._name, text(at.key, entry.key_bytes), text(at.value, data), text(at.context, context), left))
        return Try(at.call, self.table, before, at.options, WRITE, new_id(), i64(at.expires, end) if end else b"")

    def replace(self, entry: Entry[V], data: bytes, ttl: Optional[float], limits: Limits) -> Steps[None]:
        request = self.replacing(PUT, entry, data, ttl)
        # The first value of a key cannot be saved safely without knowing whether the table is serial.
        yield from (self.ready if entry.exists else self.learn_kind)(entry.key_bytes, limits)
        if self.serial:  # A plain put with an empty context would overwrite any value written since the read.
            if not (yield from self.replace_if_unchanged(entry, data, ttl, limits)):
                raise Rejected("nothing was written, because the key has changed since the entry was read: read it again, or use update()", CONFLICT)
            return
        good = yield from self.send(request, entry.key_bytes, limits)
        entry._saved(data, good.get(api.PUT_RESPONSE_CONTEXT, b""), ttl)

    def put(self, key: Key, value: V, ttl: Optional[Ttl], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[None]:
        data, limits = self.dump(value), self.limits(timeout, quorum)
        encoded_ttl = ttl_fields(ttl, PUT.ttl, PUT.ttl_ms)
        raw = key_bytes(key)
        try:
            yield from self.put_once(raw, data, encoded_ttl, limits)
        except Rejected as why:
            if not is_crowded(why):
                raise
            yield from self.put_once(raw, data, encoded_ttl, limits)

    def put_once(self, raw: bytes, data: bytes, encoded_ttl: bytes, limits: Limits) -> Steps[None]:
        entry = yield from self.to_replace(raw, limits)
        kind, replaces = (OVERWRITE, flag(api.PUT_REQUEST_OVERWRITE, True)) if entry is None else (WRITE, text(PUT.context, entry._context))
        before = b"".join((self._name, text(PUT.key, raw), text(PUT.value, data), replaces, encoded_ttl))
        yield from self.send(Try(b"put", self.table, before, PUT.options, kind, new_id()), raw, limits)

    def check_origin(self, entry: Entry[V]) -> None:
        if not isinstance(entry, Entry):
            raise Rejected(f"expected an entry returned by get(), not {type(entry).__name__}")
        if entry._calls.core is not self.core or entry._calls.table != self.table:
            raise Rejected(f"the entry was not read from table {self.table!r} of this store: use put() to copy a value")

    def save(self, entry: Entry[V], ttl: Optional[Ttl], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[None]:
        self.check_origin(entry)
        yield from self.write(entry, self.encoded(entry), ttl, self.limits(timeout, quorum))

    def save_if_unchanged(self, entry: Entry[V], ttl: Optional[Ttl], timeout: Optional[float],
                          quorum: Optional[Quorum]) -> Steps[bool]:
        self.check_origin(entry)
        data, limits = self.encoded(entry), self.limits(timeout, quorum)
        return (yield from self.write_with_expiry(entry, ttl, lambda seconds: self.replace_if_unchanged(entry, data, seconds, limits)))

    def replace_if_unchanged(self, entry: Entry[V], data: bytes, ttl: Optional[float], limits: Limits, only_serial: bool = False) -> Steps[bool]:
        request = self.replacing(PUT_IF, entry, data, ttl)
        if only_serial:
            request.after += flag(api.PUT_IF_REQUEST_ONLY_SERIAL, True)
        yield from self.ready(entry.key_bytes, limits)
        good = yield from self.send(request, entry.key_bytes, limits)
        stored = bool(good.get(api.PUT_IF_RESPONSE_STORED))
        if stored:
            entry._saved(data, good.get(api.PUT_IF_RESPONSE_CONTEXT, b""), ttl, good.get(api.PUT_IF_RESPONSE_WRITTEN_US))
        # The conflict may be with this call's own first attempt. Only a serial table rules that out.
        elif request.landed and not self.serial:
            raise OutcomeUnknown("the write may or may not have been applied: the response to the first attempt was lost, and the key has changed since")
        return stored

    def update(self, key: Key, change: Change, ttl: Optional[Ttl], timeout: Optional[float],
               quorum: Optional[Quorum]) -> Steps[Entry[V]]:
        limits = self.limits(timeout, quorum)
        contender, last_start = Contender(self.core.contention, (self.table, key_bytes(key))), limits.end - TIME_MIN
        try:
            while not self.serial or contender.queued or (yield from contender.queue_up(last_start)):
                entry = yield from self.update_once(key, change, ttl, limits)
                if entry is not None:
                    return entry
                pause = contender.pause()
                if self.core.clock() + pause > last_start:
                    break
                yield pause
        finally:
            contender.leave()
        raise Unavailable(f"the update timed out after {contender.conflicts} conflicts with other writes to the key, and nothing was written: "
                          "try again later, or use a longer timeout", CONFLICT)

    def update_once(self, key: Key, change: Change, ttl: Optional[Ttl], limits: Limits) -> Steps[Optional[Entry[V]]]:
        """Makes one attempt of an update. Returns None if it conflicted with another write."""
        entry = yield from self.read(key_bytes(key), limits)
        value = change(self.resolved_value(entry, latest=True))
        if value is None:
            raise Rejected("the function passed to update() returned None: it must return the new value")
        entry.value = value
        try:
            yield from self.write(entry, self.dump(value), ttl, limits)
        except Rejected as why:
            if not (why.code == CONFLICT and self.serial or is_crowded(why) and not entry.exists):
                raise
            return None
        return entry

    def only_serial(self, call: str, key: bytes, limits: Limits) -> Steps[None]:
        """Rejects the call unless the table is serial. In any other table, two concurrent clients could both succeed."""
        if not self.serial:
            yield from self.read_context(key, limits)
        if not self.serial:
            raise Rejected(f"{call} requires a serial table, and {self.table!r} is not one: "
                           "create one with `ashlar table create NAME --resolver serial`", UNSUPPORTED, reason=api.REASON_NOT_SERIAL_TABLE)

    def create(self, key: Key, value: V, ttl: Optional[Ttl], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[Entry[V]]:
        data, limits, entry = self.dump(value), self.limits(timeout, quorum), Entry(self, key_bytes(key), [], b"")
        yield from self.only_serial("create", entry.key_bytes, limits)
        if not (yield from self.replace_if_unchanged(entry, data, None if ttl is None else ttl_seconds(ttl), limits, only_serial=True)):
            raise KeyTaken("the key already exists, so nothing was written", CONFLICT)
        return entry

    def remove(self, what: Union[Key, Entry[V]], timeout: Optional[float], quorum: Optional[Quorum],
               skips_missing: bool = False) -> Steps[bool]:
        limits = self.limits(timeout, quorum)
        if isinstance(what, Entry):
            self.check_origin(what)
            entry = what
        else:
            found = yield from self.to_replace(key_bytes(what), limits)
            if found is None or found.degraded and not found.exists:  # A degraded read is no proof that there is nothing to remove.
                return (yield from self.remove_unread(key_bytes(what), limits))
            if not found.exists and not skips_missing:
                yield from self.remove_missing(found, limits)
            entry = found
        if not entry._versions:
            return False
        return (yield from self.remove_read(entry, limits))

    def remove_missing(self, entry: Entry[V], limits: Limits) -> Steps[None]:
        """Removes a key that seems to be missing. A node whose clock is fast reports a live value as expired, but the context of the read
        still covers that value."""
        try:
            if entry._context:
                yield from self.remove_read(entry, limits)
        except AshlarError as why:
            if not is_write_refused(why):
                raise

    def remove_read(self, entry: Entry[V], limits: Limits) -> Steps[bool]:
        yield from self.ready(entry.key_bytes, limits)
        before = b"".join((self._name, text(api.REMOVE_REQUEST_KEY, entry.key_bytes), text(api.REMOVE_REQUEST_CONTEXT, entry._context)))
        request = Try(b"remove", self.table, before, api.REMOVE_REQUEST_OPTIONS, WRITE, new_id())
        try:
            good = yield from self.send(request, entry.key_bytes, limits)
        except (Rejected, OutcomeUnknown) as why:
            if why.code != CONFLICT or not self.serial:
                raise
            # The version that was read is gone. An earlier attempt of this call may have removed it, if its response was lost.
            if not (request.landed and (yield from self.settle(entry.key_bytes, request.rid, limits))):
                return False
            good = {api.REMOVE_RESPONSE_FOUND: True}
        entry._versions, entry._value, entry._context = [], NOT_YET, good.get(api.REMOVE_RESPONSE_CONTEXT, b"")
        return bool(good.get(api.REMOVE_RESPONSE_FOUND)) or bool(request.landed) and not self.serial

    def remove_unread(self, key: bytes, limits: Limits) -> Steps[bool]:
        request = Try(b"remove", self.table, self._name + text(api.REMOVE_REQUEST_KEY, key), api.REMOVE_REQUEST_OPTIONS, OVERWRITE, new_id())
        return bool((yield from self.send(request, key, limits)).get(api.REMOVE_RESPONSE_FOUND))

    # CRDTs.

    def operate(self, key: Key, steps: Sequence[bytes], limits: Limits) -> Steps[Optional[int]]:
        """Sends a CRDT operation. Returns the counter's new value if the node reports one. A node before 1.0.0 also reports the part
        of a counter that a fallback node holds, which is ignored."""
        if not 1 <= len(steps) <= 100:
            raise Rejected(f"a CRDT operation must have 1 to 100 changes, not {len(steps)}")
        raw = key_bytes(key)
        before = b"".join((self._name, text(PUT.key, raw), text(PUT.value, MARK + varint(len(steps)) + b"".join(steps)), i64(PUT.ttl, 0)))
        request = Try(b"put", self.table, before, PUT.options, OPERATION, new_id(), flag(api.PUT_REQUEST_OPERATION, True))
        good = yield from self.core.call(request, raw, limits)
        total: Optional[int] = good.get(api.PUT_RESPONSE_SUM)
        return None if lacks_replicas(good.get(api.PUT_RESPONSE_ACHIEVED)) else total

    def add(self, key: Key, amount: int, path: Path, limits: Limits) -> Steps[int]:
        """Adds to a counter and returns its new value."""
        total = yield from self.operate(key, [step("increment", amount, path)], limits)
        if total is not None:
            return total
        try:
            return int((yield from self.merged("counter", key, path, limits, WRITE)))
        except AshlarError as why:
            cause = "" if isinstance(why, OutcomeUnknown) else f": {why.args[0]}"  # That message would cast doubt on the increment.
            raise OutcomeUnknown(f"the increment was stored and must not be repeated, but the counter's new value could not be read{cause}",
                                 why.code, why.tries, why.reason) from why

    def merged(self, kind: str, key: Key, path: Path, limits: Limits, end_of: int = READ) -> Steps[Any]:
        """Reads a CRDT, or a field of a CRDT map. Pass WRITE as `end_of` if this read follows a write in the same call. Cancelling the read
        then tells the application that the write may have been applied."""
        entry = yield from self.read(key_bytes(key), limits, kind=end_of)
        found, whole = entry._versions, "map" if path else kind
        other = [kind for kind in (one.get(api.VERSION_VALUE_KIND, b"plain").decode() for one in found) if kind != whole]
        if other or len(found) > 1:
            raise Rejected(f"the key holds {' and '.join(other) or 'several values'}, not a {whole}")
        if not found:
            return nothing(kind)
        if not path:
            return self.load(found[0][VALUE]) if kind == "register" else merged(kind, found[0][VALUE])
        fields = merged("map", found[0][VALUE])
        for name in path[:-1]:
            fields = fields.get("maps", {}).get(name, {})
        field = fields.get(kind + "s", {}).get(path[-1], nothing(kind))
        return self.load(key_bytes(field)) if kind == "register" and field is not None else field


def is_degraded(flagged: Optional[bool], achieved: Optional[Fields]) -> bool:
    """Whether fallback nodes made up the quorum of a read. Nodes before API version 13 send no flag."""
    if flagged is not None or not achieved:
        return bool(flagged)
    return bool(achieved.get(api.ACHIEVED_OWNERS, 0) < achieved.get(api.ACHIEVED_NEEDED, 0))


def is_crowded(why: AshlarError) -> bool:
    """Whether a write was rejected because the key has too many siblings. It can succeed after a new read, because it then replaces those
    siblings."""
    return isinstance(why, Rejected) and why.reason in CROWDED


def is_write_refused(why: AshlarError) -> bool:
    """Whether a write was definitely refused for a lasting reason, such as a read-only table, a missing permission or a full disk. That
    must not fail the removal of something that seems to be missing anyway."""
    return not isinstance(why, OutcomeUnknown) and why.code in (INVALID_REQUEST, NOT_AUTHORIZED, NO_SPACE)


def reading(limits: Limits) -> Limits:
    """Returns the limits for a read. The consistency level `any` exists only for writes, so a read uses `one` instead."""
    return limits._replace(level=READ_LEVELS[limits.level]) if limits.level in READ_LEVELS else limits


def checked(timeout: float) -> float:
    if not 0 < timeout <= LIMIT_MAX:
        raise Rejected(f"timeout must be more than 0 and at most {LIMIT_MAX:g} seconds, not {timeout}")
    return timeout
