"""The asyncio client. It has the same methods as `ashlar`, and concurrent calls share a few connections."""
from __future__ import annotations

import asyncio
import contextlib
from typing import Any, AsyncIterator, Callable, Generic, Iterable, List, Literal, Mapping, NoReturn, Optional, Tuple, TypeVar, Union, overload

from . import _admin, _batches, _connect, _increment, _lists
from ._batches import Items
from ._calls import Calls
from ._channels import TaskChannel
from ._connect import Nodes, Tls
from ._entry import Entry
from ._around import Around, within_task
from ._feed import Change, Feed, Share
from ._lists import Cursor, Page, range_of
from ._locks import Lease, Locking, TaskLock as Lock
from ._rules import Event, Limits
from ._streams import Streams
from ._subscriptions import Source, TaskSubscription as Subscription
from ._values import Consistency, Data, Key, Module, Quorum, Ttl, opens_set, step
from ._watches import GroupWatch, KeyWatch

V = TypeVar("V")
W = TypeVar("W")
Seconds = Optional[float]
Level = Optional[Consistency]
Strict = Optional[bool]
End = Optional[Key]


class Merging:
    """A CRDT, or a field of a CRDT map. Each change is sent immediately, except inside Map.together()."""

    __slots__ = ("_table", "_key", "_path", "_gathered")

    def __init__(self, table: "Table[Any]", key: Key, path: Tuple[str, ...] = (), gathered: Optional[List[bytes]] = None) -> None:
        self._table, self._key, self._path, self._gathered = table, key, path, gathered

    def _limits(self, timeout: Seconds, quorum: Quorum) -> Limits:
        return self._table._calls.limits(timeout, quorum)

    async def _change(self, verb: str, arguments: Iterable[Union[Data, int, None]], timeout: Seconds, quorum: Quorum) -> None:
        steps = [step(verb, one, self._path) for one in arguments]
        if self._gathered is not None:
            self._gathered += steps
        else:
            await self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, quorum)))

    async def _read(self, kind: str, timeout: Seconds, quorum: Quorum) -> Any:
        return await self._table._run(self._table._calls.merged(kind, self._key, self._path, self._limits(timeout, quorum)))


class Counter(Merging):
    """A CRDT counter. Concurrent changes from any number of clients all count."""

    async def add(self, amount: int = 1, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> int:
        """Adds `amount` and returns the new value. Inside Map.together() it returns 0, because nothing has been sent yet."""
        if self._gathered is not None:
            self._gathered.append(step("increment", amount, self._path))
            return 0
        return await self._table._run(self._table._calls.add(self._key, amount, self._path, self._limits(timeout, Quorum(consistency, owners_only))))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> int:
        return int(await self._read("counter", timeout, Quorum(consistency, owners_only)))


class Set(Merging):
    """A CRDT set of strings. If one client adds an element while another removes it, the element stays."""

    async def add(self, *elements: Data, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        await self._change("add", elements, timeout, Quorum(consistency, owners_only))

    async def remove(self, *elements: Data, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        await self._change("remove", elements, timeout, Quorum(consistency, owners_only))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> "set[str]":
        return set(await self._read("set", timeout, Quorum(consistency, owners_only)))


class Register(Merging, Generic[V]):
    """A CRDT register. Of concurrent assignments, the latest one wins."""

    async def assign(self, value: V, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        await self._change("assign", [self._table._calls.dump(value)], timeout, Quorum(consistency, owners_only))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Optional[V]:
        found: Optional[V] = await self._read("register", timeout, Quorum(consistency, owners_only))
        return found


class Map(Merging):
    """A CRDT map, whose fields merge independently. Fields of different types can have the same name."""

    def counter(self, field: str) -> Counter:
        return Counter(self._table, self._key, (*self._path, field), self._gathered)

    def set(self, field: str, *unexpected: NoReturn) -> Set:
        opens_set(unexpected)
        return Set(self._table, self._key, (*self._path, field), self._gathered)

    def register(self, field: str) -> "Register[Any]":
        return Register(self._table, self._key, (*self._path, field), self._gathered)

    def map(self, field: str) -> "Map":
        return Map(self._table, self._key, (*self._path, field), self._gathered)

    async def clear(self, field: str, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        """Removes the field, whatever its type."""
        await self.map(field)._change("clear", [None], timeout, Quorum(consistency, owners_only))

    @contextlib.asynccontextmanager
    async def together(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> AsyncIterator["Map"]:
        """`async with table.map("ann").together() as ann:` sends all changes to `ann` as one operation when the block ends."""
        steps: List[bytes] = []
        yield Map(self._table, self._key, self._path, steps)
        if steps:
            await self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, Quorum(consistency, owners_only))))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> "dict[str, dict[str, Any]]":
        """Returns the map as `{"counters": {"visits": 1}, "registers": {"name": "Ann"}, "sets": {"tags": {"new"}}, "maps": {...}}`."""
        return dict(await self._read("map", timeout, Quorum(consistency, owners_only)))


class Table(Generic[V]):
    """A table. Each method accepts `timeout` (seconds for the whole call, including retries), `consistency` and `owners_only`.
    Watches and change feeds count only replicas, whatever `owners_only` says."""

    def __init__(self, streams: Streams, calls: "Calls[V]", around: Optional[Around] = None) -> None:
        self._run, self._calls = within_task(streams.run, calls.core, around, calls.table), calls
        self._streams, self._around = streams, around

    async def get(self, key: Key, *, touch: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                  owners_only: Strict = None) -> Entry[V]:
        """Reads a key. If it does not exist, `entry.exists` is false and `entry.value` is None.

        `touch` (seconds or a timedelta) extends the value's TTL to at least that long from now."""
        return await self._run(self._calls.get(key, touch, timeout, Quorum(consistency, owners_only)))

    async def put(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                  owners_only: Strict = None) -> None:
        """Replaces the key's current value. `ttl` is in seconds or a timedelta, 0 means no expiry, and the default is the table's TTL."""
        await self._run(self._calls.put(key, value, ttl, timeout, Quorum(consistency, owners_only)))

    async def save(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                   owners_only: Strict = None) -> None:
        """Writes `entry.value` in place of the version that was read. A concurrent write is kept as a sibling, except in a serial table,
        where the save raises Rejected instead."""
        await self._run(self._calls.save(entry, ttl, timeout, Quorum(consistency, owners_only)))

    async def update(self, key: Key, change: Callable[[Optional[V]], V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None,
                     consistency: Level = None, owners_only: Strict = None) -> Entry[V]:
        """Reads the key, calls `change` with its value (or None), and saves the result. In a serial table, `change` is called again
        after each conflict with another write."""
        return await self._run(self._calls.update(key, change, ttl, timeout, Quorum(consistency, owners_only)))

    async def save_if_unchanged(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                                owners_only: Strict = None) -> bool:
        """Saves the entry if the key has not changed since it was read, and returns whether it did. This is an atomic compare-and-set
        only in a serial table; in other tables, two concurrent calls can both succeed."""
        return await self._run(self._calls.save_if_unchanged(entry, ttl, timeout, Quorum(consistency, owners_only)))

    async def create(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                     owners_only: Strict = None) -> Entry[V]:
        """Creates a key in a serial table, or raises KeyTaken if it exists. Exactly one of several concurrent calls succeeds."""
        return await self._run(self._calls.create(key, value, ttl, timeout, Quorum(consistency, owners_only)))

    async def increment(self, key: Key, by: int = 1, *, min: Optional[int] = None, max: Optional[int] = None, ttl: Optional[Ttl] = None,
                        timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> _increment.Count:
        """Atomically adds `by` to the integer under a key of a serial table, and returns the new value. A missing key counts as 0.

        Raises OutOfBounds and changes nothing if the result would be below `min` or above `max`. `ttl` applies only if the key has
        no expiry time yet, and `expires_in` of the result or the error tells the seconds that it has left. The value is stored as
        decimal text, so get() can read it with values="text" or values=json."""
        return await self._run(_increment.increment(self._calls, key, by, min, max, ttl, self._calls.limits(timeout, Quorum(consistency, owners_only))))

    def lock(self, key: Key, ttl: Ttl, *, wait: Optional[Ttl] = None, timeout: Seconds = None) -> Locking:
        """Acquires a lock in a serial table: `async with table.lock("invoice-7", ttl=30) as lock:`. The lock is renewed until it is
        released, and expires within `ttl` seconds if its holder dies. Raises KeyTaken if another client still holds it after `wait`
        seconds, which defaults to twice the TTL."""
        async def take() -> Lock:
            lease, channel = Lease(self._calls, key, ttl, timeout), TaskChannel(self._streams, only_long_polls=True)
            try:
                return await Lock.take(lease, wait, self._run, within_task(channel.run, self._calls.core, self._around, self._calls.table))
            finally:
                await channel.close()
        return Locking(take)

    async def remove(self, what: Union[Key, Entry[V]], *, timeout: Seconds = None, consistency: Level = None,
                     owners_only: Strict = None) -> bool:
        """Removes a key's current value, or the version that an entry was read from. Returns whether there was a value."""
        return await self._run(self._calls.remove(what, timeout, Quorum(consistency, owners_only)))

    async def remove_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None,
                          owners_only: Strict = None) -> int:
        """Removes the keys, and returns how many of them existed. `timeout` applies to each key."""
        return await self._run(_batches.remove_many(self._calls, keys, timeout, Quorum(consistency, owners_only)))

    async def get_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None,
                       owners_only: Strict = None) -> "list[Entry[V]]":
        """Reads any number of keys, and returns their entries in the same order."""
        return await self._run(_batches.get_many(self._calls, keys, timeout, Quorum(consistency, owners_only)))

    async def put_many(self, items: Items[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                       owners_only: Strict = None) -> None:
        """Writes a dict, or (key, value) pairs. The batch is not atomic: after an error, `error.failed` lists the keys that failed."""
        await self._run(_batches.put_many(self._calls, items, ttl, timeout, Quorum(consistency, owners_only)))

    async def scan(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
                   timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> AsyncIterator[Entry[V]]:
        """Iterates over up to `limit` entries whose keys have the prefix and lie from `from_key` (inclusive) to `to_key` (exclusive).
        Within one key group they are sorted by key, descending with `reverse`. `timeout` applies to each page fetched from a node."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only))
        while not cursor.ended:
            for entry in await self._run(cursor.scan()):
                yield entry

    async def keys(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
                   timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> AsyncIterator[str]:
        """Like scan(), but yields only the keys and does not transfer the values."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only), keys_only=True)
        while not cursor.ended:
            for entry in await self._run(cursor.scan()):
                yield entry.key

    async def page(self, prefix: Key = b"", *, limit: int, after: Optional[str] = None, from_key: End = None, to_key: End = None,
                   reverse: bool = False, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Page[V]:
        """Returns `limit` entries of a scan, or fewer on the last page. Pass the previous page's `next` as `after` to continue."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only))
        return await self._run(_lists.page(cursor, after))

    async def count(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None,
                    consistency: Level = None, owners_only: Strict = None) -> int:
        """Counts the keys that scan() would return. It has to list them all, but does not transfer the values."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, Quorum(consistency, owners_only), keys_only=True)
        return await self._run(_lists.count(cursor))

    async def remove_all(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None,
                         consistency: Level = None, owners_only: Strict = None) -> int:
        """Removes the entries that scan() would return, and returns their number. Concurrent writes survive, except in a
        last_write_wins table. `timeout` applies to each key."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, Quorum(consistency, owners_only), keys_only=True)
        return await self._run(_lists.remove_all(cursor))

    def watch(self, key: Key, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Subscription[Entry[V]]:
        """`async for entry in table.watch("checkout"):` yields the key's current entry, and then a new entry after each change, including a
        removal or expiry. Changes in quick succession may be coalesced. Transient failures are retried indefinitely."""
        return self._subscribe(KeyWatch(self._calls, key, timeout, Quorum(consistency, owners_only)))

    def watch_group(self, prefix: Key, *, timeout: Seconds = None, consistency: Level = None,
                    owners_only: Strict = None) -> Subscription[List[Entry[V]]]:
        """Like watch(), for all keys with a prefix, which must lie within one key group. It first yields a list of all entries, and then
        lists of the changed or removed ones. Every write causes a new scan of the prefix, so use changes() for large groups."""
        return self._subscribe(GroupWatch(self._calls, prefix, timeout, Quorum(consistency, owners_only)))

    def changes(self, since: Optional[bytes] = None, *, share: Share = None, from_now: bool = False, follow: bool = True,
                timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Subscription[Change[V]]:
        """Iterates over the table's change feed. `since` is the `position` of the last event that was processed. Without it, the feed
        begins with a snapshot of the table, or at the present if `from_now` is set. `share=(3, 8)` splits the keys into eight parts and
        follows the third. With `follow=False`, the iteration ends once it has caught up. Transient failures are retried indefinitely."""
        return self._subscribe(Feed(self._calls, since, share, from_now, follow, timeout, Quorum(consistency, owners_only)))

    def _subscribe(self, source: Source[W]) -> Subscription[W]:
        channel = TaskChannel(self._streams)
        return Subscription(source, channel, within_task(channel.run, self._calls.core, self._around, self._calls.table))

    def counter(self, key: Key) -> Counter:
        return Counter(self, key)

    def set(self, key: Key, *unexpected: NoReturn) -> Set:
        opens_set(unexpected)
        return Set(self, key)

    def register(self, key: Key) -> Register[V]:
        return Register(self, key)

    def map(self, key: Key) -> Map:
        return Map(self, key)


class Store:
    """A client for one cluster. It connects on first use, and can be shared by all tasks and event loops."""

    def __init__(self, nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, owners_only: Strict = None,
                 datacentre: str = "", connections: int = 2, tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None,
                 trace: Optional[Callable[[], Optional[str]]] = None, around: Optional[Around] = None,
                 addresses: Optional[Mapping[str, str]] = None) -> None:
        self._core, self._around = _connect.core(nodes, timeout, datacentre, on_call, trace, addresses), around
        self._streams, self._quorum = Streams(self._core, _connect.context(tls), connections), Quorum(consistency, owners_only)

    @overload
    def table(self, name: str, values: None = None, merge: Union[Callable[[List[bytes]], bytes], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Table[bytes]: ...

    @overload
    def table(self, name: str, values: Literal["text"], merge: Union[Callable[[List[str]], str], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Table[str]: ...

    @overload
    def table(self, name: str, values: Tuple[Callable[[W], bytes], Callable[[bytes], W]], merge: Union[Callable[[List[W]], W], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Table[W]: ...

    @overload
    def table(self, name: str, values: Module, merge: Union[Callable[[List[Any]], Any], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Table[Any]: ...

    def table(self, name: str, values: Any = None, merge: Any = None, *, timeout: Seconds = None, consistency: Level = None,
              owners_only: Strict = None) -> Any:
        """Opens a table. Values are bytes unless `values` is "text", a module such as json, or a pair of functions (encode, decode).
        `merge` resolves siblings: it is either a function from a list of values to one value, or "latest"."""
        quorum = Quorum(consistency, owners_only).within(self._quorum)
        return Table(self._streams, Calls(self._core, name, values, merge, timeout, quorum), self._around)

    async def ping(self, *, timeout: Seconds = None) -> bool:
        """Returns True if any node responds, and otherwise raises an error like any other call. Use it for health checks."""
        calls: Calls[bytes] = Calls(self._core, "", None, None, timeout, None)
        return await self._streams.run(self._core.ping(calls.limits(None, None)))

    async def create_table(self, name: str, *, resolver: str = "", replicas: int = 0, ttl: Optional[Ttl] = None, admin: Nodes = None,
                           timeout: float = 10.0, group_by: str = "") -> bool:
        """Creates a table. If it already exists, returns False and leaves it unchanged. `resolver` can be "crdt" or "serial", among
        others. With `group_by="/"`, the part of a key before the first "/" is its partition key.

        `admin` lists the nodes' admin addresses ("n1:7312,n2:7312"). It defaults to ASHLAR_ADMIN, or else port 7312 on the nodes."""
        if not await self._streams.run(_admin.may_create(self._core, name, resolver, ttl, timeout)):
            return False
        work = asyncio.get_running_loop().run_in_executor
        return await work(None, _admin.create_table, self._streams.core, self._streams.tls, name, resolver, replicas, ttl, admin, timeout, group_by)

    async def close(self) -> None:
        """Aborts calls in progress and closes all connections. A program can also exit without calling this."""
        await self._streams.close()

    async def __aenter__(self) -> "Store":
        return self

    async def __aexit__(self, *why: object) -> None:
        await self.close()


def connect(nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, owners_only: Strict = None, datacentre: str = "",
            connections: int = 2, tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None,
            trace: Optional[Callable[[], Optional[str]]] = None, around: Optional[Around] = None,
            addresses: Optional[Mapping[str, str]] = None) -> Store:
    """Like ashlar.connect(); it is not a coroutine. Each of the `connections` to a node carries up to 128 concurrent calls, and further
    calls wait."""
    return Store(nodes, timeout=timeout, consistency=consistency, owners_only=owners_only, datacentre=datacentre, connections=connections,
                 tls=tls, on_call=on_call, trace=trace, around=around, addresses=addresses)


__all__ = ["Counter", "Lock", "Map", "Register", "Set", "Store", "Subscription", "Table", "connect"]
