"""Many keys at once: in parts that the node takes, and what fails of a part is sent again alone."""
from __future__ import annotations

from typing import Dict, Iterable, List, Mapping, NamedTuple, Optional, Sequence, Tuple, TypeVar, Union

from . import _api as api, _codec as codec
from ._calls import Calls, is_crowded, reading
from ._codec import Fields, flag, text
from ._entry import Entry, key_text
from ._rules import ELSEWHERE, LATER, OVERWRITE, READ, WRITE, Limits, Steps, Try, new_id
from ._values import Consistency, Key, Ttl, key_bytes, ttl_fields
from .errors import NO_SPACE, AshlarError, NotAuthorized, OutcomeUnknown, Rejected, Unavailable, rejection

V = TypeVar("V")
Items = Union[Mapping[str, V], Mapping[bytes, V], Iterable[Tuple[Key, V]]]
PART_MAX = 4 << 20  # bytes that one call of a batch sends, so that it is done long before its deadline


class Batch(NamedTuple):
    """A call with many keys, and the numbers of its fields: of the request, of the response, and of an item in that."""

    call: bytes
    kind: int
    wanted: int
    options: int
    items: int
    status: int
    code: int
    detail: int
    safe: int
    after: int


MULTI_GET = Batch(b"multi_get", READ, api.MULTI_GET_REQUEST_KEYS, api.MULTI_GET_REQUEST_OPTIONS, api.MULTI_GET_RESPONSE_ITEMS, api.MULTI_GET_ITEM_STATUS,
                  api.MULTI_GET_ITEM_ERROR_CODE, api.MULTI_GET_ITEM_DETAIL, api.MULTI_GET_ITEM_RETRY_SAFE, api.MULTI_GET_ITEM_RETRY_AFTER_MS)
MULTI_PUT = Batch(b"multi_put", WRITE, api.MULTI_PUT_REQUEST_ITEMS, api.MULTI_PUT_REQUEST_OPTIONS, api.MULTI_PUT_RESPONSE_ITEMS, api.MULTI_PUT_ITEM_STATUS,
                  api.MULTI_PUT_ITEM_ERROR_CODE, api.MULTI_PUT_ITEM_DETAIL, api.MULTI_PUT_ITEM_RETRY_SAFE, api.MULTI_PUT_ITEM_RETRY_AFTER_MS)


def parts(calls: Calls[V], batch: Batch, items: Sequence[Tuple[bytes, bytes]], limits: Limits) -> Steps[Tuple[Dict[int, Fields], Dict[int, AshlarError]]]:
    """Sends (key, its bytes in the list) in as many calls as the node's limits want. Failed items are asked for again, alone.

    Gives the answers and the errors by the places of the items. Each part has the whole time: there may be any number of them.
    """
    kind = batch.kind
    limits = limits if kind else reading(limits)
    rid, left, at = new_id() if kind else b"", list(range(len(items))), 0
    found: Dict[int, Fields] = {}
    failed: Dict[int, AshlarError] = {}
    if not calls.core.mapped:
        yield from calls.core.first_ring(limits, True)  # the hello before it says what a batch may have
    group = calls.core.ring.group_of_all(calls.table, (key for key, _ in items))
    time, progress, most = limits.end - calls.core.clock(), True, min(calls.core.frame_max, PART_MAX)
    while at < len(left):
        if progress or at < len(items):
            limits = limits._replace(end=calls.core.clock() + time)
        part: List[int] = []
        size = 0
        for place in left[at:at + calls.core.batch_max]:
            size += len(items[place][1]) + 1024
            if part and size > most:
                break
            part.append(place)
        at += len(part)
        wanted = codec.listed(batch.wanted, codec.STRUCT if kind else codec.BYTES, [items[place][1] for place in part])
        request = Try(batch.call, calls.table, calls._name + wanted, batch.options, kind, rid)
        request.repeated = any(isinstance(failed.get(place), OutcomeUnknown) for place in part)
        try:
            good = yield from calls.core.call(request, group, limits)
        except AshlarError as why:
            refused = isinstance(why, NotAuthorized)  # the right is one for the whole table
            if not failed and (len(part) == len(items) or refused and not found):
                raise
            failed.update({place: why for place in part if not isinstance(failed.get(place), OutcomeUnknown)})
            failed.update({place: why if refused else Unavailable("not sent") for place in left[at:] if place not in failed})
            break
        again, pause = [], 0.0
        safe = calls.serial or not (kind == OVERWRITE or calls.core.latest_wins.get(calls.table))  # to repeat what may have been made
        for place, item in zip(part, good[batch.items]):
            if item.get(batch.status) == api.STATUS_OK:
                found[place] = item
                failed.pop(place, None)
                continue
            passing, failed[place] = item_error(item, batch, bool(request.landed) or isinstance(failed.get(place), OutcomeUnknown))
            if passing and (safe or not isinstance(failed[place], OutcomeUnknown)):
                again.append(place)
                pause = max(pause, (item.get(batch.after) or 0) / 1000)
        if again:
            progress = len(again) < len(part)  # as with a full answer: the rest fits into the next
            pause = pause if progress else max(pause, 0.05)
            if limits.end - calls.core.clock() - pause > 0.01 and calls.core.budget >= 1:
                calls.core.budget -= 0 if progress else 1
                left += again
                if pause:
                    yield pause
    return found, failed


def get_many(calls: Calls[V], keys: Iterable[Key], timeout: Optional[float], consistency: Optional[Consistency]) -> Steps[List[Entry[V]]]:
    wanted = [(raw, len(raw).to_bytes(4, "big") + raw) for raw in map(key_bytes, keys)]
    found, failed = yield from parts(calls, MULTI_GET, wanted, calls.limits(timeout, consistency))
    if failed:
        raise summary({wanted[place][0]: why for place, why in failed.items()}, len(wanted))
    return [Entry(calls, key, found[place].get(api.MULTI_GET_ITEM_VALUES) or [], found[place].get(api.MULTI_GET_ITEM_CONTEXT, b""))
            for place, (key, _) in enumerate(wanted)]


def contexts(calls: Calls[V], keys: Sequence[Tuple[bytes, bytes]], limits: Limits) -> Steps[Optional[Tuple[Dict[int, bytes], Dict[int, AshlarError]]]]:
    """By the places of the keys: the field of a PutItem with the context of what is there, or why there is none. None: in a serial table
    a context would be a condition."""
    if keys:
        yield from calls.ready(keys[0][0], limits)
    if calls.serial:
        return None
    read, unread = yield from parts(calls, MULTI_GET, keys, limits)
    return {place: text(api.PUT_ITEM_CONTEXT, one.get(api.MULTI_GET_ITEM_CONTEXT, b"")) for place, one in read.items()}, unread


def put_many(calls: Calls[V], items: Items[V], ttl: Optional[Ttl], timeout: Optional[float], consistency: Optional[Consistency]) -> Steps[None]:
    pairs: Iterable[Tuple[Key, V]] = items.items() if isinstance(items, Mapping) else items
    data = {key_bytes(key): calls.dump(value) for key, value in pairs}
    limits, life = calls.limits(timeout, consistency), ttl_fields(ttl, api.PUT_ITEM_TTL_S, api.PUT_ITEM_TTL_MS)
    failed = yield from put_all(calls, data, life, limits, timeout, consistency)
    crowded = {key: data[key] for key, why in failed.items() if is_crowded(why)}
    if crowded:
        try:
            again = yield from put_all(calls, crowded, life, calls.limits(timeout, consistency), timeout, consistency)
        except AshlarError as why:
            again = dict.fromkeys(crowded, why)
        failed = {**{key: one for key, one in failed.items() if key not in crowded}, **again}
    if failed:
        raise summary(failed, len(data))


def put_all(calls: Calls[V], data: Dict[bytes, bytes], life: bytes, limits: Limits, timeout: Optional[float],
            consistency: Optional[Consistency]) -> Steps[Dict[bytes, AshlarError]]:
    """Reads the keys and replaces what it found. Returns the keys that failed."""
    keys = [(key, len(key).to_bytes(4, "big") + key) for key in data]
    read = yield from calls.before(contexts(calls, keys, limits))
    replaces, unread = read or (dict.fromkeys(range(len(keys)), flag(api.PUT_ITEM_OVERWRITE, True)), {})
    wanted = [(key, b"".join((text(api.PUT_ITEM_KEY, key), text(api.PUT_ITEM_VALUE, data[key]), replaces[place], life, b"\0")))
              for place, (key, _) in enumerate(keys) if place in replaces]
    _, unwritten = yield from parts(calls, MULTI_PUT if read else MULTI_PUT._replace(kind=OVERWRITE), wanted, calls.limits(timeout, consistency))
    return {**{keys[place][0]: why for place, why in unread.items()}, **{wanted[place][0]: why for place, why in unwritten.items()}}


def remove_many(calls: Calls[V], keys: Iterable[Key], timeout: Optional[float], consistency: Optional[Consistency]) -> Steps[int]:
    """One after the other, each with the whole time. Gives how many were there."""
    wanted = list(dict.fromkeys(map(key_bytes, keys)))
    failed: Dict[bytes, AshlarError] = {}
    removed = 0
    for place, key in enumerate(wanted):
        try:
            removed += yield from calls.remove(key, timeout, consistency)
        except NotAuthorized as why:  # the right is one for the whole table
            failed.update(dict.fromkeys(wanted[place:], why))
            break
        except Rejected as why:
            failed[key] = why
        except AshlarError as why:  # the others would have to wait as long
            failed.update({other: Unavailable("not sent") for other in wanted[place:]})
            failed[key] = why
            break
    if failed:
        raise summary(failed, len(wanted))
    return removed


def item_error(item: Fields, batch: Batch, unknown: bool) -> Tuple[bool, AshlarError]:
    """Of a failed item: whether it may be sent again, and what it becomes if that does not help."""
    code, why = item.get(batch.code, 0), item.get(batch.detail, b"").decode(errors="replace")
    safe = item.get(batch.safe, False)
    passing = code in LATER or code in ELSEWHERE
    if unknown or batch.kind and item.get(api.MULTI_PUT_ITEM_MAY_HAVE_LANDED, not safe):
        return passing, OutcomeUnknown(why, code)
    return passing, Unavailable(why, code) if passing or code == NO_SPACE else rejection(why, code)


def summary(failed: Dict[bytes, AshlarError], count: int) -> AshlarError:
    """One error for all items: the one that says least about what is stored."""
    worst = max(failed.values(), key=lambda one: (isinstance(one, OutcomeUnknown), isinstance(one, Unavailable), isinstance(one, NotAuthorized)))
    out = type(worst)(f"{len(failed)} of {count} keys failed (see error.failed), for example: {worst.args[0]}", worst.code)
    out.failed = {key_text(key): one for key, one in failed.items()}
    return out
