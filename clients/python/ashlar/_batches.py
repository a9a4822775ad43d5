"""Batch calls. A batch is split into parts that fit the node's limits, and only the items that failed are retried."""
from __future__ import annotations

from typing import AbstractSet, Any, Dict, Iterable, List, Mapping, NamedTuple, Optional, Sequence, Set, Tuple, TypeVar, Union

from . import _api as api, _codec as codec
from ._calls import Calls, is_crowded, is_degraded, reading
from ._codec import Fields, flag, text
from ._entry import Entry, key_text
from ._rules import ELSEWHERE, LATER, NO_QUORUM, OVERWRITE, PARTIAL_READ, READ, WRITE, Limits, Steps, Try, new_id
from ._values import Key, Quorum, Ttl, key_bytes, several, ttl_fields
from .errors import NO_SPACE, OVERLOADED, UNAVAILABLE, AshlarError, NotAuthorized, OutcomeUnknown, Rejected, Unavailable, reason_of_older_node, rejection

V = TypeVar("V")
Items = Union[Mapping[str, V], Mapping[bytes, V], Iterable[Tuple[Key, V]]]
PART_MAX = 4 << 20  # The size limit of one request in bytes, chosen so that the request finishes well within its timeout.


class Batch(NamedTuple):
    """Describes a batch call: its name, its kind, and the Thrift field IDs of its request, its response and the response's items."""

    call: bytes
    kind: int
    wanted: int
    options: int
    items: int
    status: int
    code: int
    detail: int
    after: int
    reason: int


MULTI_GET = Batch(b"multi_get", READ, api.MULTI_GET_REQUEST_KEYS, api.MULTI_GET_REQUEST_OPTIONS, api.MULTI_GET_RESPONSE_ITEMS, api.MULTI_GET_ITEM_STATUS,
                  api.MULTI_GET_ITEM_ERROR_CODE, api.MULTI_GET_ITEM_DETAIL, api.MULTI_GET_ITEM_RETRY_AFTER_MS,
                  api.MULTI_GET_ITEM_REASON)
MULTI_PUT = Batch(b"multi_put", WRITE, api.MULTI_PUT_REQUEST_ITEMS, api.MULTI_PUT_REQUEST_OPTIONS, api.MULTI_PUT_RESPONSE_ITEMS, api.MULTI_PUT_ITEM_STATUS,
                  api.MULTI_PUT_ITEM_ERROR_CODE, api.MULTI_PUT_ITEM_DETAIL, api.MULTI_PUT_ITEM_RETRY_AFTER_MS,
                  api.MULTI_PUT_ITEM_REASON)


def parts(calls: Calls[V], batch: Batch, items: Sequence[Tuple[bytes, bytes]], limits: Limits) -> Steps[Tuple[Dict[int, Fields], Dict[int, AshlarError]]]:
    """Sends `items`, each a key and its encoded list element, in as many requests as the node's limits require, and retries failed items.

    Returns the responses and the errors, both keyed by the index of the item. Each request gets the full timeout, because a batch may be of
    any size.
    """
    kind = batch.kind
    limits = limits if kind else reading(limits)
    rid, left, at = new_id() if kind else b"", list(range(len(items))), 0
    found: Dict[int, Fields] = {}
    failed: Dict[int, AshlarError] = {}
    tried: Dict[int, Set[str]] = {}  # for each item that is to be retried, the nodes that have failed it
    if not calls.core.mapped:
        yield from calls.core.first_ring(limits, True)  # Connecting also fetches the node's batch limits.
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
        request.tried = {node for place in part for node in tried.pop(place, ())}
        try:
            good = yield from calls.core.call(request, group, limits)
        except AshlarError as why:
            refused = isinstance(why, NotAuthorized)  # Permissions apply to the whole table, so the remaining keys would be denied too.
            if not failed and (len(part) == len(items) or refused and not found):
                raise
            failed.update({place: why for place in part if not isinstance(failed.get(place), OutcomeUnknown)})
            failed.update({place: why if refused else Unavailable("not sent") for place in left[at:] if place not in failed})
            break
        again, pause = [], 0.0
        # Whether it is safe to retry an item that may already have been applied.
        safe = not calls.core.risk_of_retry(calls.table, kind)
        for place, item in zip(part, good[batch.items]):
            if not kind and item.get(batch.status) == api.STATUS_OK and codec.is_partial(
                    item.get(api.MULTI_GET_ITEM_DEGRADED), item.get(api.MULTI_GET_ITEM_ACHIEVED), item.get(api.MULTI_GET_ITEM_VALUES)):
                item = {batch.code: UNAVAILABLE, batch.detail: PARTIAL_READ}
            if item.get(batch.status) == api.STATUS_OK:
                found[place] = item
                failed.pop(place, None)
                continue
            passing, failed[place] = item_error(item, batch, bool(request.landed) or isinstance(failed.get(place), OutcomeUnknown))
            if limits.is_optional and failed[place].code in NO_QUORUM:
                continue
            if passing and (safe or not isinstance(failed[place], OutcomeUnknown)):
                again.append(place)
                pause = max(pause, (item.get(batch.after) or 0) / 1000)
        if again:
            # If some items succeeded, the others may have failed only because the response was full, so they are retried at once.
            progress = len(again) < len(part)
            # Other nodes would apply the same limits, so an overloaded node is left only after a quarter of the timeout without progress.
            is_overdue = not progress and limits.end - calls.core.clock() < 0.75 * time
            if is_overdue or any(failed[place].code != OVERLOADED for place in again):
                request.tried.add(request.node)
            tried.update(dict.fromkeys(again, request.tried))
            pause = pause if progress else max(pause, 0.05)
            if limits.end - calls.core.clock() - pause > 0.01 and calls.core.budget >= 1:
                calls.core.budget -= 0 if progress else 1
                left += again
                if pause:
                    yield pause
    return found, failed


def get_many(calls: Calls[V], keys: Iterable[Key], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[List[Entry[V]]]:
    wanted = [(raw, len(raw).to_bytes(4, "big") + raw) for raw in map(key_bytes, several(keys, "a list of keys"))]
    found, failed = yield from parts(calls, MULTI_GET, wanted, calls.limits(timeout, quorum))
    if failed:
        raise summary({wanted[place][0]: why for place, why in failed.items()}, len(wanted))
    return [Entry(calls, key, found[place].get(api.MULTI_GET_ITEM_VALUES) or [], found[place].get(api.MULTI_GET_ITEM_CONTEXT, b""),
                  is_degraded(found[place].get(api.MULTI_GET_ITEM_DEGRADED), found[place].get(api.MULTI_GET_ITEM_ACHIEVED)))
            for place, (key, _) in enumerate(wanted)]


def contexts(calls: Calls[V], keys: Sequence[Tuple[bytes, bytes]], limits: Limits) -> Steps[Tuple[Dict[int, bytes], Dict[int, AshlarError]]]:
    """Reads the causal contexts of the keys. Returns the encoded context fields, and the errors that would fail the write too, both keyed
    by the index of the key. A key that has neither must be overwritten, as in a serial table, where a context would be a condition."""
    if keys:
        yield from calls.ready(keys[0][0], limits)
    found = None if calls.serial else (yield from calls.before(lambda short: parts(calls, MULTI_GET, keys, short), limits))
    read, unread = found or ({}, {})
    return ({place: text(api.PUT_ITEM_CONTEXT, one.get(api.MULTI_GET_ITEM_CONTEXT, b"")) for place, one in read.items()},
            {place: why for place, why in unread.items() if not isinstance(why, (Unavailable, NotAuthorized))})


def checked_pair(pair: Iterable[Any]) -> Iterable[Any]:
    """Rejects a mapping or a set of two, which would unpack into its keys, or in an arbitrary order."""
    if isinstance(pair, (Mapping, AbstractSet)):
        raise Rejected(f"expected a (key, value) pair, not a {type(pair).__name__}")
    return several(pair, "a (key, value) pair")


def put_many(calls: Calls[V], items: Items[V], ttl: Optional[Ttl], timeout: Optional[float], quorum: Optional[Quorum]) -> Steps[None]:
    pairs: Iterable[Any] = items.items() if isinstance(items, Mapping) else map(checked_pair, items)
    data = {key_bytes(key): calls.dump(value) for key, value in pairs}
    limits, encoded_ttl = calls.limits(timeout, quorum), ttl_fields(ttl, api.PUT_ITEM_TTL_S, api.PUT_ITEM_TTL_MS)
    failed = yield from put_all(calls, data, encoded_ttl, limits, timeout, quorum)
    crowded = {key: data[key] for key, why in failed.items() if is_crowded(why)}
    if crowded:
        try:
            again = yield from put_all(calls, crowded, encoded_ttl, calls.limits(timeout, quorum), timeout, quorum)
        except AshlarError as why:
            again = dict.fromkeys(crowded, why)
        failed = {**{key: one for key, one in failed.items() if key not in crowded}, **again}
    if failed:
        raise summary(failed, len(data))


def put_all(calls: Calls[V], data: Dict[bytes, bytes], encoded_ttl: bytes, limits: Limits, timeout: Optional[float],
            quorum: Optional[Quorum]) -> Steps[Dict[bytes, AshlarError]]:
    """Reads the causal contexts of the keys and replaces the versions that were found. Returns the keys that failed, with their errors."""
    keys = [(key, len(key).to_bytes(4, "big") + key) for key in data]
    read, unread = yield from contexts(calls, keys, limits)
    overwrite = flag(api.PUT_ITEM_OVERWRITE, True)
    wanted = [(key, b"".join((text(api.PUT_ITEM_KEY, key), text(api.PUT_ITEM_VALUE, data[key]), read.get(place, overwrite), encoded_ttl, b"\0")))
              for place, (key, _) in enumerate(keys) if place not in unread]
    batch = MULTI_PUT if len(read) == len(wanted) else MULTI_PUT._replace(kind=OVERWRITE)
    _, unwritten = yield from parts(calls, batch, wanted, calls.limits(timeout, quorum))
    return {**{keys[place][0]: why for place, why in unread.items()}, **{wanted[place][0]: why for place, why in unwritten.items()}}


def remove_many(calls: Calls[V], keys: Iterable[Key], timeout: Optional[float], quorum: Optional[Quorum],
                skips_missing: bool = True) -> Steps[int]:
    """Removes the keys one by one, each with the full timeout, and returns how many existed."""
    wanted = list(dict.fromkeys(map(key_bytes, several(keys, "a list of keys"))))
    failed: Dict[bytes, AshlarError] = {}
    removed = 0
    for place, key in enumerate(wanted):
        try:
            removed += yield from calls.remove(key, timeout, quorum, skips_missing)
        except NotAuthorized as why:  # Permissions apply to the whole table, so the remaining keys would be denied too.
            failed.update(dict.fromkeys(wanted[place:], why))
            break
        except Rejected as why:
            failed[key] = why
        except AshlarError as why:  # The remaining keys would probably time out too.
            failed.update({other: Unavailable("not sent") for other in wanted[place:]})
            failed[key] = why
            break
    if failed:
        raise summary(failed, len(wanted))
    return removed


def item_error(item: Fields, batch: Batch, unknown: bool) -> Tuple[bool, AshlarError]:
    """Returns whether the failure of a batch item is transient, and the error to report if no retry succeeds."""
    code, why = item.get(batch.code, 0), item.get(batch.detail, b"").decode(errors="replace")
    landed = bool(batch.kind and item.get(api.MULTI_PUT_ITEM_MAY_HAVE_LANDED))
    reason = item.get(batch.reason, b"").decode(errors="replace") or reason_of_older_node(code, why, landed)
    passing = code in LATER or code in ELSEWHERE
    if unknown or landed:
        return passing, OutcomeUnknown(why, code, (), reason)
    return passing, Unavailable(why, code, (), reason) if passing or code == NO_SPACE else rejection(why, code, (), reason)


def summary(failed: Dict[bytes, AshlarError], count: int) -> AshlarError:
    """Combines the errors of all failed items into one, which has the class of the most serious of them; an unknown outcome ranks
    highest."""
    worst = max(failed.values(), key=lambda one: (isinstance(one, OutcomeUnknown), isinstance(one, Unavailable), isinstance(one, NotAuthorized)))
    out = type(worst)(f"{len(failed)} of {count} keys failed (see error.failed), for example: {worst.args[0]}", worst.code, (), worst.reason)
    out.failed = {key_text(key): one for key, one in failed.items()}
    return out
