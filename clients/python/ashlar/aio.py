"""The client for asyncio: the calls of `ashlar`, with await. A thousand of them share a few connections."""
from __future__ import annotations

import asyncio
import contextlib
from typing import Any, AsyncIterator, Callable, Generic, Iterable, List, Literal, Mapping, Optional, Tuple, TypeVar, Union, overload

from . import _admin, _batches, _connect, _increment, _lists
from ._batches import Items
from ._calls import Calls
from ._connect import Nodes, Tls
from ._entry import Entry, Ttl
from ._around import Around, within_task
from ._lists import Cursor, Page, range_of
from ._locks import Lease, Locking, TaskLock as Lock
from ._rules import Event, Limits
from ._streams import Streams
from ._values import Consistency, Data, Key, Module, step

V = TypeVar("V")
W = TypeVar("W")
Seconds = Optional[float]
Level = Optional[Consistency]
End = Optional[Key]


class Merging:
    """A value that merges, or a field of a map: `path` leads there. Steps are sent at once, or gathered to be sent together."""

    __slots__ = ("_table", "_key", "_path", "_gathered")

    def __init__(self, table: "Table[Any]", key: Key, path: Tuple[str, ...] = (), gathered: Optional[List[bytes]] = None) -> None:
        self._table, self._key, self._path, self._gathered = table, key, path, gathered

    def _limits(self, timeout: Seconds, consistency: Level) -> Limits:
        return self._table._calls.limits(timeout, consistency)

    async def _change(self, verb: str, arguments: Iterable[Union[Data, int, None]], timeout: Seconds, consistency: Level) -> None:
        steps = [step(verb, one, self._path) for one in arguments]
        if self._gathered is not None:
            self._gathered += steps
        else:
            await self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, consistency)))

    async def _read(self, kind: str, timeout: Seconds, consistency: Level) -> Any:
        return await self._table._run(self._table._calls.merged(kind, self._key, self._path, self._limits(timeout, consistency)))


class Counter(Merging):
    """A number that several clients change at once without losing anything."""

    async def add(self, amount: int = 1, *, timeout: Seconds = None, consistency: Level = None) -> int:
        """Gives the sum. In a block of `together` 0: nothing is added yet."""
        if self._gathered is not None:
            self._gathered.append(step("increment", amount, self._path))
            return 0
        return await self._table._run(self._table._calls.add(self._key, amount, self._path, self._limits(timeout, consistency)))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None) -> int:
        return int(await self._read("counter", timeout, consistency))


class Set(Merging):
    """A set of texts: an element stays if one client adds it while another removes it."""

    async def add(self, *elements: Data, timeout: Seconds = None, consistency: Level = None) -> None:
        await self._change("add", elements, timeout, consistency)

    async def remove(self, *elements: Data, timeout: Seconds = None, consistency: Level = None) -> None:
        await self._change("remove", elements, timeout, consistency)

    async def value(self, *, timeout: Seconds = None, consistency: Level = None) -> "set[str]":
        return set(await self._read("set", timeout, consistency))


class Register(Merging, Generic[V]):
    """A value of which the latest stays, whoever writes at the same time."""

    async def assign(self, value: V, *, timeout: Seconds = None, consistency: Level = None) -> None:
        await self._change("assign", [self._table._calls.dump(value)], timeout, consistency)

    async def value(self, *, timeout: Seconds = None, consistency: Level = None) -> Optional[V]:
        found: Optional[V] = await self._read("register", timeout, consistency)
        return found


class Map(Merging):
    """Fields that merge each on its own. Fields of different kinds may have the same name."""

    def counter(self, field: str) -> Counter:
        return Counter(self._table, self._key, (*self._path, field), self._gathered)

    def set(self, field: str) -> Set:
        return Set(self._table, self._key, (*self._path, field), self._gathered)

    def register(self, field: str) -> "Register[Any]":
        return Register(self._table, self._key, (*self._path, field), self._gathered)

    def map(self, field: str) -> "Map":
        return Map(self._table, self._key, (*self._path, field), self._gathered)

    async def clear(self, field: str, *, timeout: Seconds = None, consistency: Level = None) -> None:
        """Removes all that the field holds."""
        await self.map(field)._change("clear", [None], timeout, consistency)

    @contextlib.asynccontextmanager
    async def together(self, *, timeout: Seconds = None, consistency: Level = None) -> AsyncIterator["Map"]:
        """`async with table.map("ann").together() as ann:` sends all changes of `ann` at the end of the block, as one."""
        steps: List[bytes] = []
        yield Map(self._table, self._key, self._path, steps)
        if steps:
            await self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, consistency)))

    async def value(self, *, timeout: Seconds = None, consistency: Level = None) -> "dict[str, dict[str, Any]]":
        """As `{"counters": {"visits": 1}, "registers": {"name": "Ann"}, "sets": {"tags": {"new"}}, "maps": {...}}`."""
        return dict(await self._read("map", timeout, consistency))


class Table(Generic[V]):
    """All calls. Each takes `timeout` (seconds for the whole call, repeats included) and `consistency`."""

    def __init__(self, streams: Streams, calls: "Calls[V]", around: Optional[Around] = None) -> None:
        self._run, self._calls = within_task(streams.run, calls.core, around, calls.table), calls

    async def get(self, key: Key, *, touch: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> Entry[V]:
        """The entry, also where nothing is: then `entry.exists` is false and `entry.value` None.

        `touch`: seconds or a timedelta that what is found shall live at least, from now on."""
        return await self._run(self._calls.get(key, touch, timeout, consistency))

    async def put(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> None:
        """Replaces what is there now. `ttl`: seconds or a timedelta until it expires, 0 for never; else as the table says."""
        await self._run(self._calls.put(key, value, ttl, timeout, consistency))

    async def save(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> None:
        """Writes `entry.value`. It replaces exactly what was read: what others wrote since then stays beside it, to be merged.
        In a serial table it is Rejected then."""
        await self._run(self._calls.save(entry, ttl, timeout, consistency))

    async def update(self, key: Key, change: Callable[[Optional[V]], V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None,
                     consistency: Level = None) -> Entry[V]:
        """Reads, changes and saves: `change` gets the value, or None, and returns the new one. In a serial table it is called
        again whenever somebody else was faster."""
        return await self._run(self._calls.update(key, change, ttl, timeout, consistency))

    async def save_if_unchanged(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> bool:
        """Saves if nobody wrote since the entry was read, and says whether. Of two at the same time both may win, except in a serial table."""
        return await self._run(self._calls.save_if_unchanged(entry, ttl, timeout, consistency))

    async def create(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> Entry[V]:
        """In a serial table: stores it where nothing is. Of any number of clients one succeeds, and the others get KeyTaken."""
        return await self._run(self._calls.create(key, value, ttl, timeout, consistency))

    async def increment(self, key: Key, by: int = 1, *, min: Optional[int] = None, max: Optional[int] = None, ttl: Optional[Ttl] = None,
                        timeout: Seconds = None, consistency: Level = None) -> int:
        """Atomically adds `by` to the integer under a key of a serial table, and returns the new value. A missing key counts as 0.

        Raises OutOfBounds and changes nothing if the result would be below `min` or above `max`. `ttl` applies only if this call
        creates the key. The value is stored as decimal text, so get() can read it with values="text" or values=json."""
        return await self._run(_increment.increment(self._calls, key, by, min, max, ttl, self._calls.limits(timeout, consistency)))

    def lock(self, key: Key, ttl: Ttl, *, wait: Optional[Ttl] = None, timeout: Seconds = None) -> Locking:
        """In a serial table: `async with table.lock("invoice-7", ttl=30) as lock:`. It is renewed until it is released, and free `ttl` seconds
        after its holder has died. KeyTaken if somebody else still holds it after `wait` seconds, by default twice the ttl."""
        return Locking(lambda: Lock.take(Lease(self._calls, key, ttl, timeout), wait, self._run))

    async def remove(self, what: Union[Key, Entry[V]], *, timeout: Seconds = None, consistency: Level = None) -> bool:
        """Of a key removes what is there now, of an entry exactly what was read. Says whether something was there."""
        return await self._run(self._calls.remove(what, timeout, consistency))

    async def remove_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None) -> int:
        """Removes what is there under each key, and says under how many there was something. `timeout` is for each key."""
        return await self._run(_batches.remove_many(self._calls, keys, timeout, consistency))

    async def get_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None) -> "list[Entry[V]]":
        """The entries of any number of keys, in their order."""
        return await self._run(_batches.get_many(self._calls, keys, timeout, consistency))

    async def put_many(self, items: Items[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None) -> None:
        """Puts any number of values: a dict, or pairs of key and value. Each stands for itself; the error has those that `failed`."""
        await self._run(_batches.put_many(self._calls, items, ttl, timeout, consistency))

    async def scan(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
                   timeout: Seconds = None, consistency: Level = None) -> AsyncIterator[Entry[V]]:
        """All entries whose key begins so, from `from_key` on and below `to_key`; at most `limit`. Those of one group come in the order
        of their keys, or in `reverse`. `timeout` is for each page that a node sends."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, consistency)
        while not cursor.ended:
            for entry in await self._run(cursor.scan()):
                yield entry

    async def keys(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
                   timeout: Seconds = None, consistency: Level = None) -> AsyncIterator[str]:
        """The keys alone, as scan() finds them: their values stay where they are."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, consistency, keys_only=True)
        while not cursor.ended:
            for entry in await self._run(cursor.scan()):
                yield entry.key

    async def page(self, prefix: Key = b"", *, limit: int, after: Optional[str] = None, from_key: End = None, to_key: End = None,
                   reverse: bool = False, timeout: Seconds = None, consistency: Level = None) -> Page[V]:
        """`limit` entries as scan() finds them, fewer only at the end. `after`: the `next` of the page before, of the same list."""
        return await self._run(_lists.page(Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, consistency), after))

    async def count(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None, consistency: Level = None) -> int:
        """How many keys scan() would find. It reads them all, without their values."""
        return await self._run(_lists.count(Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, consistency, keys_only=True)))

    async def remove_all(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None,
                         consistency: Level = None) -> int:
        """Removes what scan() finds, and says how many keys. What others write meanwhile stays. `timeout` is for each key."""
        return await self._run(_lists.remove_all(Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, consistency, keys_only=True)))

    def counter(self, key: Key) -> Counter:
        return Counter(self, key)

    def set(self, key: Key) -> Set:
        return Set(self, key)

    def register(self, key: Key) -> Register[V]:
        return Register(self, key)

    def map(self, key: Key) -> Map:
        return Map(self, key)


class Store:
    """The cluster. One for the whole program, for any number of tasks. It connects at the first call."""

    def __init__(self, nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, datacentre: str = "", connections: int = 2,
                 tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None, trace: Optional[Callable[[], Optional[str]]] = None,
                 around: Optional[Around] = None, addresses: Optional[Mapping[str, str]] = None) -> None:
        self._core, self._around = _connect.core(nodes, timeout, datacentre, on_call, trace, addresses), around
        self._streams, self._level = Streams(self._core, _connect.context(tls), connections), consistency

    @overload
    def table(self, name: str, values: None = None, merge: Union[Callable[[List[bytes]], bytes], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None) -> Table[bytes]: ...

    @overload
    def table(self, name: str, values: Literal["text"], merge: Union[Callable[[List[str]], str], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None) -> Table[str]: ...

    @overload
    def table(self, name: str, values: Tuple[Callable[[W], bytes], Callable[[bytes], W]], merge: Union[Callable[[List[W]], W], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None) -> Table[W]: ...

    @overload
    def table(self, name: str, values: Module, merge: Union[Callable[[List[Any]], Any], Literal["latest"], None] = None, *,
              timeout: Seconds = None, consistency: Level = None) -> Table[Any]: ...

    def table(self, name: str, values: Any = None, merge: Any = None, *, timeout: Seconds = None, consistency: Level = None) -> Any:
        """A table. Its values are bytes, or with `values` text ("text"), whatever a module such as json reads and writes, or
        what two functions make of bytes. `merge` makes one value of a list of them, if several were written at the same time;
        "latest": the last one counts."""
        level = self._level if consistency is None else consistency
        return Table(self._streams, Calls(self._core, name, values, merge, timeout, level), self._around)

    async def ping(self, *, timeout: Seconds = None) -> bool:
        """True, once a node has answered. Else an error, as any call: for a health check."""
        calls: Calls[bytes] = Calls(self._core, "", None, None, timeout, None)
        return await self._streams.run(self._core.ping(calls.limits(None, None)))

    async def create_table(self, name: str, *, resolver: str = "", replicas: int = 0, ttl: Optional[Ttl] = None, admin: Nodes = None,
                           timeout: float = 10.0, group_by: str = "") -> bool:
        """Makes a table unless it is there. False: it was, and stays as it is. `resolver`: "crdt" for values that merge,
        "serial" for one winner. `group_by`: "/" lets what stands before it place a key.

        `admin`: the nodes' ports for operators ("n1:7312,n2:7312"). Else ASHLAR_ADMIN, else port 7312 of the nodes."""
        if not await self._streams.run(_admin.may_create(self._core, name, resolver, ttl, timeout)):
            return False
        work = asyncio.get_running_loop().run_in_executor
        return await work(None, _admin.create_table, self._streams, name, resolver, replicas, ttl, admin, timeout, group_by)

    async def close(self) -> None:
        """Ends calls that are under way, and all connections. A program may as well just end."""
        await self._streams.close()

    async def __aenter__(self) -> "Store":
        return self

    async def __aexit__(self, *why: object) -> None:
        await self.close()


def connect(nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, datacentre: str = "", connections: int = 2,
            tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None,
            trace: Optional[Callable[[], Optional[str]]] = None, around: Optional[Around] = None,
            addresses: Optional[Mapping[str, str]] = None) -> Store:
    """As ashlar.connect(), without await. `connections` to a node, each for 128 calls at once; more wait."""
    return Store(nodes, timeout=timeout, consistency=consistency, datacentre=datacentre, connections=connections, tls=tls,
                 on_call=on_call, trace=trace, around=around, addresses=addresses)


__all__ = ["Counter", "Lock", "Map", "Register", "Set", "Store", "Table", "connect"]
