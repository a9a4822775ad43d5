"""The implementation that `ashlar.django_cache` and `ashlar.flask_cache` share.

A `Life` is a cache timeout in seconds. None means no expiry, and 0 or less means that the value expires at once.
"""
from __future__ import annotations

import contextlib
import functools
import math
import pickle
import time
import zlib
from typing import Any, Callable, Dict, Iterable, List, Mapping, Optional, TypeVar, cast

from . import _api as api
from ._cache_removal import remove_keys, remove_prefix
from ._calls import CROWDED
from ._entry import EXPIRES, Entry
from ._increment import Missing, increment, is_int64
from ._nodes import log
from .blocking import Store, Table
from .errors import NO_SPACE, UNSUPPORTED, AshlarError, KeyTaken, NotANumber, OutcomeUnknown, Overflow, Rejected, Unavailable

Life = Optional[float]
PROTOCOL = 5            # The pickle protocol is fixed, so that programs with different Python versions can share a table.
# Values of this many bytes or more are compressed, because few web pages would otherwise fit into the default limit of 10 KiB.
COMPRESSED_FROM = 1024
CUSTOM = b"\0"          # precedes the output of a serializer other than pickle
# The possible first bytes of a counter. Neither a pickle nor the output of zlib.compress begins with one of them.
DECIMAL = frozenset(b"-0123456789")
UNSUPPORTED_FOR = 60.0  # seconds until an atomic increment is tried again on a table that did not support it
TOUCHES = 5             # the number of attempts of a conditional write while other clients keep changing the key
HURRIED_TIMEOUT = 0.1   # the timeout of each call, in seconds, while `ignore_unavailable` is riding out an outage
HURRIED_FOR = 10.0      # seconds after a failure until calls get the full timeout again
LONGEST_TTL = 3_200_000_000  # the longest TTL in seconds that a node accepts, about 100 years
REFUSALS = (api.REASON_ENTRY_TOO_LARGE, api.REASON_REQUEST_TOO_LARGE, api.REASON_READ_ONLY, api.REASON_MIRROR_TARGET, *CROWDED)
Method = TypeVar("Method", bound=Callable[..., Any])


class NoNumber(Exception):
    """Raised inside update() to abort an increment if the key does not exist."""


def is_over(life: Life) -> bool:
    return life is not None and life <= 0


def ttl_of(life: Life) -> int:
    """A timeout beyond the longest TTL, such as 99999999999, is a way to say "never"."""
    return math.ceil(life) if life and life <= LONGEST_TTL else 0


def is_refused(why: AshlarError) -> bool:
    """Whether the table has no room for a value, or takes no writes. A cache logs that, and carries on without the value."""
    return not isinstance(why, OutcomeUnknown) and (why.code == NO_SPACE or why.reason in REFUSALS)


def in_outage(result: Callable[..., Any]) -> Callable[[Method], Method]:
    """Decorates a cache method. If the nodes are unreachable and `ignore_unavailable` is set, the method returns a fallback value, which
    `result` computes from its arguments."""
    def decorate(method: Method) -> Method:
        @functools.wraps(method)
        def guarded(cache: Cache, *arguments: Any) -> Any:
            try:
                out = method(cache, *arguments)
            except (Unavailable, OutcomeUnknown) as why:
                if not cache.ignore_unavailable:
                    raise
                cache.carry_on(why)
                return result(*arguments)
            cache.hurried_until = 0.0
            return out
        return cast(Method, guarded)
    return decorate


class Cache:
    """A cache whose keys all begin with `prefix`, so that clear() leaves the table's other keys alone."""

    def __init__(self, store: Store, table: str, prefix: str, ignore_unavailable: bool = False, atomic_incr: bool = True) -> None:
        self.name, self.prefix, self.ignore_unavailable = table, prefix, ignore_unavailable
        self.patient, self.hurried = store.table(table, merge="latest"), store.table(table, merge="latest", timeout=HURRIED_TIMEOUT)
        self.serializer: Any = None  # an object with dumps() and loads() that replaces pickle
        self.hurried_until = 0.0
        # Until this time, an increment reads and rewrites the value instead of using the atomic call.
        self.atomic_from = 0.0 if atomic_incr else float("inf")
        self.quiet_until: Dict[str, float] = {}

    @property
    def table(self) -> Table[bytes]:
        """The table to use now. It has a short timeout during an outage, so that a page with many cache calls does not wait long for each."""
        return self.hurried if self.hurried_until and time.monotonic() < self.hurried_until else self.patient

    def packed(self, value: Any) -> bytes:
        if self.serializer:
            dumped = self.serializer.dumps(value)
            data = CUSTOM + (dumped.encode() if isinstance(dumped, str) else bytes(dumped))
        else:
            data = pickle.dumps(value, PROTOCOL)
        return data if len(data) < COMPRESSED_FROM else min(data, zlib.compress(data), key=len)

    def unpacked(self, data: bytes) -> Any:
        """Deserializes a stored value, or returns None if another serializer wrote it. In particular, a cache that is configured to avoid
        pickle never unpickles."""
        if not data.startswith((pickle.PROTO, CUSTOM)):
            if data and data[0] in DECIMAL:
                return int(data)
            data = zlib.decompress(data)
        if data.startswith(CUSTOM) != bool(self.serializer):
            return None
        return self.serializer.loads(data[len(CUSTOM):]) if self.serializer else pickle.loads(data)

    def value_of(self, entry: Entry[bytes]) -> Any:
        """Decodes a value, and replaces its siblings with the newest one, so that later reads do not transfer them all. If an older
        sibling would outlive the newest, the key is removed instead."""
        data, end = entry.value_or(b""), entry._end()
        if entry._stored > 1:
            with contextlib.suppress(AshlarError):  # If this write fails, the next read repeats it.
                if end and any(not 0 < one.get(EXPIRES, 0) <= end for one in entry._versions):
                    self.table.remove(entry)
                else:
                    self.table.save_if_unchanged(entry)
        return self.unpacked(data)

    @in_outage(lambda key, default: default)
    def get(self, key: str, default: Any) -> Any:
        entry = self.table.get(self.prefix + key)
        return self.value_of(entry) if entry.exists else default

    @in_outage(lambda keys: {})
    def get_many(self, keys: Iterable[str]) -> Dict[str, Any]:
        """Returns the values of the keys that exist."""
        wanted = list(keys)
        entries = self.table.get_many(self.prefix + key for key in wanted)
        return {key: self.value_of(entry) for key, entry in zip(wanted, entries) if entry.exists}

    @in_outage(lambda key: False)
    def has(self, key: str) -> bool:
        return self.table.get(self.prefix + key).exists

    @in_outage(lambda *_: False)
    def set(self, key: str, value: Any, life: Life) -> bool:
        """Stores a value. If the nodes refuse it, removes the outdated previous value and returns False."""
        data = self.packed(value)
        if is_over(life):
            self.table.remove(self.prefix + key)
            return True
        try:
            self.table.put(self.prefix + key, data, ttl=ttl_of(life))
            return True
        except AshlarError as why:
            self.not_stored(why)
            self.delete(key)
            return False

    @in_outage(lambda values, life: list(values))
    def set_many(self, values: Mapping[str, Any], life: Life) -> List[str]:
        """Returns the keys whose values the nodes have refused."""
        if is_over(life):
            remove_keys(self.table, [self.prefix + key for key in values])
            return []
        try:
            self.table.put_many({self.prefix + key: self.packed(value) for key, value in values.items()}, ttl=ttl_of(life))
            return []
        except AshlarError as why:
            if not is_refused(why):
                raise
            return [key for key, value in values.items() if (not why.failed or self.prefix + key in why.failed) and not self.set(key, value, life)]

    @in_outage(lambda *_: False)
    def add(self, key: str, value: Any, life: Life, raises_if_full: bool = False) -> bool:
        """Stores the value only if the key does not exist. Two concurrent calls may both return True, except in a serial table.
        `raises_if_full` is for callers that take False to mean that the key exists."""
        data, entry = self.packed(value), self.table.get(self.prefix + key)
        if entry.exists or is_over(life):
            return not entry.exists
        entry.value = data
        try:
            return self.table.save_if_unchanged(entry, ttl=ttl_of(life))
        except OutcomeUnknown as why:  # For example, the node was killed during the write.
            return bool(why.settle()) if self.table._calls.serial else data in self.table.get(self.prefix + key).siblings
        except AshlarError as why:
            if raises_if_full and why.code == NO_SPACE:
                raise
            self.not_stored(why)
            return False

    @in_outage(lambda *_: False)
    def touch(self, key: str, life: Life) -> bool:
        """Gives the value a new TTL. The write is conditional, so that it cannot put the old value back in place of a newer one."""
        if is_over(life):
            return self.delete(key)
        for _ in range(TOUCHES):
            entry = self.table.get(self.prefix + key)
            if not entry.exists:
                return False
            with contextlib.suppress(OutcomeUnknown):
                if self.table.save_if_unchanged(entry, ttl=ttl_of(life)):
                    return True
        return False

    @in_outage(lambda *_: None)
    def increase(self, key: str, amount: int, new_ttl: Optional[float] = None) -> Optional[int]:
        """Adds `amount` to a number, keeps its expiry, and returns the sum, or None if the key is missing. If `new_ttl` is given and the
        table supports atomic increments, a missing key is created with that TTL (0 for none). Only a serial table never loses concurrent
        increments."""
        if is_int64(amount) and time.monotonic() >= self.atomic_from:
            try:
                return self.increase_atomically(self.prefix + key, amount, new_ttl)
            except Missing:
                return None
            except (NotANumber, Overflow):
                pass  # Fall back to reading and rewriting the value, which also works for floats and big integers.
            except Rejected as why:
                if why.code != UNSUPPORTED:
                    raise
                self.atomic_from = time.monotonic() + UNSUPPORTED_FOR
        return self.increase_by_update(key, amount)

    def increase_atomically(self, key: str, amount: int, new_ttl: Optional[float]) -> int:
        def send() -> int:
            calls = self.table._calls
            return int(self.table._run(increment(calls, key, amount, None, None, None, calls.limits(None, None), only_existing=True)))
        try:
            return send()
        except Missing:
            if new_ttl is None:
                raise
            # An increment with a TTL would also give that TTL to a permanent value that another client has just stored.
            try:
                self.table.create(key, b"%d" % amount, ttl=ttl_of(new_ttl))
                return amount
            except KeyTaken:
                pass
            except AshlarError as why:
                self.not_stored(why)
        except NotANumber:
            if not self.make_counter(key):
                raise
        return send()

    def make_counter(self, key: str) -> bool:
        """Rewrites a serialized integer as decimal text, and returns False if the key holds any other value.

        Older libraries cannot read the decimal form, so an integer is converted only when it is first incremented."""
        entry = self.table.get(key)
        data = entry.value_or(b"")
        if not data or data[0] in DECIMAL:
            return True
        number = self.unpacked(data)
        if type(number) is not int or not is_int64(number):
            return False
        entry.value = b"%d" % number
        with contextlib.suppress(OutcomeUnknown):  # The rewrite does not change the number, so its outcome does not matter.
            self.table.save_if_unchanged(entry)
        return True

    def increase_by_update(self, key: str, amount: int) -> Optional[int]:
        def change(data: Optional[bytes]) -> bytes:
            if data is None:
                raise NoNumber
            return self.packed(self.unpacked(data) + amount)
        try:
            total: int = self.unpacked(self.table.update(self.prefix + key, change).value_or(b""))
        except NoNumber:
            return None
        return total

    @in_outage(lambda key: False)
    def delete(self, key: str) -> bool:
        return self.table.remove(self.prefix + key)

    @in_outage(lambda keys: False)
    def delete_many(self, keys: Iterable[str]) -> bool:
        remove_keys(self.table, [self.prefix + key for key in keys])
        return True

    @in_outage(lambda within: False)
    def clear(self, within: str) -> bool:
        """Removes the keys that begin with `within`."""
        remove_prefix(self.table, self.prefix + within)
        return True

    def not_stored(self, why: AshlarError) -> None:
        """Logs that a value was refused, for example as too large, instead of failing the web request. Raises any other error."""
        if not is_refused(why):
            raise why
        self.warn("a value was not cached in table %s: %s", why)

    def carry_on(self, why: AshlarError) -> None:
        if time.monotonic() >= self.hurried_until:
            self.hurried_until = time.monotonic() + HURRIED_FOR
        self.warn("the cache in table %s is unavailable, and the application continues without it: %s", why)

    def warn(self, message: str, why: AshlarError) -> None:
        if time.monotonic() >= self.quiet_until.get(message, 0.0):
            self.quiet_until[message] = time.monotonic() + 60
            log.warning(message, self.name, why)
