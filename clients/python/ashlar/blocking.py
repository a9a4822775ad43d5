"""The blocking client, which is safe to use from several threads."""
from __future__ import annotations

import contextlib
from typing import Any, Callable, Generic, Iterable, Iterator, List, Literal, Mapping, NoReturn, Optional, Tuple, TypeVar, Union, overload

from . import _admin, _batches, _connect, _increment, _lists
from ._batches import Items
from ._calls import Calls
from ._channels import Channel
from ._connect import Nodes, Tls
from ._entry import Entry
from ._around import Around, within
from ._feed import Change, Feed, Share
from ._lists import Cursor, Page, range_of
from ._locks import Lease, Lock
from ._rules import Event, Limits
from ._sockets import Pool
from ._subscriptions import Source, Subscription
from ._values import Consistency, Data, Key, Module, Quorum, Ttl, key_bytes, opens_set, step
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

    def _change(self, verb: str, arguments: Iterable[Union[Data, int, None]], timeout: Seconds, quorum: Quorum) -> None:
        steps = [step(verb, one, self._path) for one in arguments]
        if self._gathered is not None:
            self._gathered += steps
        else:
            self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, quorum)))

    def _read(self, kind: str, timeout: Seconds, quorum: Quorum) -> Any:
        return self._table._run(self._table._calls.merged(kind, self._key, self._path, self._limits(timeout, quorum)))


class Counter(Merging):
    """A CRDT counter. Concurrent changes from any number of clients all count."""

    def add(self, amount: int = 1, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> int:
        """Adds `amount` and returns the new value. Inside Map.together() it returns 0, because nothing has been sent yet."""
        if self._gathered is not None:
            self._gathered.append(step("increment", amount, self._path))
            return 0
        return self._table._run(self._table._calls.add(self._key, amount, self._path, self._limits(timeout, Quorum(consistency, owners_only))))

    def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> int:
        return int(self._read("counter", timeout, Quorum(consistency, owners_only)))


class Set(Merging):
    """A CRDT set of strings. If one client adds an element while another removes it, the element stays."""

    def add(self, *elements: Data, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        self._change("add", elements, timeout, Quorum(consistency, owners_only))

    def remove(self, *elements: Data, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        self._change("remove", elements, timeout, Quorum(consistency, owners_only))

    def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> "set[str]":
        return set(self._read("set", timeout, Quorum(consistency, owners_only)))


class Register(Merging, Generic[V]):
    """A CRDT register. Of concurrent assignments, the latest one wins."""

    def assign(self, value: V, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        self._change("assign", [self._table._calls.dump(value)], timeout, Quorum(consistency, owners_only))

    def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Optional[V]:
        found: Optional[V] = self._read("register", timeout, Quorum(consistency, owners_only))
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

    def clear(self, field: str, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> None:
        """Removes the field, whatever its type."""
        self.map(field)._change("clear", [None], timeout, Quorum(consistency, owners_only))

    @contextlib.contextmanager
    def together(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Iterator["Map"]:
        """`with table.map("ann").together() as ann:` sends all changes to `ann` as one operation when the block ends."""
        steps: List[bytes] = []
        yield Map(self._table, self._key, self._path, steps)
        if steps:
            self._table._run(self._table._calls.operate(self._key, steps, self._limits(timeout, Quorum(consistency, owners_only))))

    def value(self, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> "dict[str, dict[str, Any]]":
        """Returns the map as `{"counters": {"visits": 1}, "registers": {"name": "Ann"}, "sets": {"tags": {"new"}}, "maps": {...}}`."""
        return dict(self._read("map", timeout, Quorum(consistency, owners_only)))


class Table(Generic[V]):
    """A table. Each method accepts `timeout` (seconds for the whole call, including retries), `consistency` and `owners_only`.
    Watches and change feeds count only replicas, whatever `owners_only` says."""

    def __init__(self, pool: Pool, calls: "Calls[V]", around: Optional[Around] = None) -> None:
        self._run, self._calls = within(pool.run, calls.core, around, calls.table), calls
        self._pool, self._around = pool, around

    def get(self, key: Key, *, touch: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
            owners_only: Strict = None) -> Entry[V]:
        """Reads a key. If it does not exist, `entry.exists` is false and `entry.value` is None.

        `touch` (seconds or a timedelta) extends the value's TTL to at least that long from now."""
        return self._run(self._calls.get(key, touch, timeout, Quorum(consistency, owners_only)))

    def put(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
            owners_only: Strict = None) -> None:
        """Replaces the key's current value. `ttl` is in seconds or a timedelta, 0 means no expiry, and the default is the table's TTL."""
        self._run(self._calls.put(key, value, ttl, timeout, Quorum(consistency, owners_only)))

    def save(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
             owners_only: Strict = None) -> None:
        """Writes `entry.value` in place of the version that was read. A concurrent write is kept as a sibling, except in a serial table,
        where the save raises Rejected instead."""
        self._run(self._calls.save(entry, ttl, timeout, Quorum(consistency, owners_only)))

    def update(self, key: Key, change: Callable[[Optional[V]], V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None,
               consistency: Level = None, owners_only: Strict = None) -> Entry[V]:
        """Reads the key, calls `change` with its value (or None), and saves the result. In a serial table, `change` is called again
        after each conflict with another write."""
        return self._run(self._calls.update(key, change, ttl, timeout, Quorum(consistency, owners_only)))

    def save_if_unchanged(self, entry: Entry[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                          owners_only: Strict = None) -> bool:
        """Saves the entry if the key has not changed since it was read, and returns whether it did. This is an atomic compare-and-set
        only in a serial table; in other tables, two concurrent calls can both succeed."""
        return self._run(self._calls.save_if_unchanged(entry, ttl, timeout, Quorum(consistency, owners_only)))

    def create(self, key: Key, value: V, *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
               owners_only: Strict = None) -> Entry[V]:
        """Creates a key in a serial table, or raises KeyTaken if it exists. Exactly one of several concurrent calls succeeds."""
        return self._run(self._calls.create(key, value, ttl, timeout, Quorum(consistency, owners_only)))

    def increment(self, key: Key, by: int = 1, *, min: Optional[int] = None, max: Optional[int] = None, ttl: Optional[Ttl] = None,
                  timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> _increment.Count:
        """Atomically adds `by` to the integer under a key of a serial table, and returns the new value. A missing key counts as 0.

        Raises OutOfBounds and changes nothing if the result would be below `min` or above `max`. `ttl` applies only if the key has
        no expiry time yet, and `expires_in` of the result or the error tells the seconds that it has left. The value is stored as
        decimal text, so get() can read it with values="text" or values=json."""
        return self._run(_increment.increment(self._calls, key, by, min, max, ttl, self._calls.limits(timeout, Quorum(consistency, owners_only))))

    def lock(self, key: Key, ttl: Ttl, *, wait: Optional[Ttl] = None, timeout: Seconds = None) -> Lock:
        """Acquires a lock in a serial table: `with table.lock("invoice-7", ttl=30) as lock:`. The lock is renewed until it is
        released, and expires within `ttl` seconds if its holder dies. Raises KeyTaken if another client still holds it after `wait`
        seconds, which defaults to twice the TTL."""
        lease = Lease(self._calls, key, ttl, timeout)
        with contextlib.closing(Channel(self._pool, only_long_polls=True)) as channel:
            return Lock.take(lease, wait, self._run, within(channel.run, self._calls.core, self._around, self._calls.table))

    def remove(self, what: Union[Key, Entry[V]], *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> bool:
        """Removes a key's current value, or the version that an entry was read from. Returns whether there was a value."""
        return self._run(self._calls.remove(what, timeout, Quorum(consistency, owners_only)))

    def remove_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> int:
        """Removes the keys, and returns how many of them existed. `timeout` applies to each key."""
        return self._run(_batches.remove_many(self._calls, keys, timeout, Quorum(consistency, owners_only)))

    def get_many(self, keys: Iterable[Key], *, timeout: Seconds = None, consistency: Level = None,
                 owners_only: Strict = None) -> "list[Entry[V]]":
        """Reads any number of keys, and returns their entries in the same order."""
        return self._run(_batches.get_many(self._calls, keys, timeout, Quorum(consistency, owners_only)))

    def put_many(self, items: Items[V], *, ttl: Optional[Ttl] = None, timeout: Seconds = None, consistency: Level = None,
                 owners_only: Strict = None) -> None:
        """Writes a dict, or (key, value) pairs. The batch is not atomic: after an error, `error.failed` lists the keys that failed."""
        self._run(_batches.put_many(self._calls, items, ttl, timeout, Quorum(consistency, owners_only)))

    def scan(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
             timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Iterator[Entry[V]]:
        """Iterates over up to `limit` entries whose keys have the prefix and lie from `from_key` (inclusive) to `to_key` (exclusive).
        Within one key group they are sorted by key, descending with `reverse`. `timeout` applies to each page fetched from a node."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only))
        while not cursor.ended:
            yield from self._run(cursor.scan())

    def keys(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, reverse: bool = False, limit: Optional[int] = None,
             timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Iterator[str]:
        """Like scan(), but yields only the keys and does not transfer the values."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only), keys_only=True)
        while not cursor.ended:
            for entry in self._run(cursor.scan()):
                yield entry.key

    def page(self, prefix: Key = b"", *, limit: int, after: Optional[str] = None, from_key: End = None, to_key: End = None,
             reverse: bool = False, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Page[V]:
        """Returns `limit` entries of a scan, or fewer on the last page. Pass the previous page's `next` as `after` to continue."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key, reverse), limit, timeout, Quorum(consistency, owners_only))
        return self._run(_lists.page(cursor, after))

    def count(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None, consistency: Level = None,
              owners_only: Strict = None) -> int:
        """Counts the keys that scan() would return. It has to list them all, but does not transfer the values."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, Quorum(consistency, owners_only), keys_only=True)
        return self._run(_lists.count(cursor))

    def remove_all(self, prefix: Key = b"", *, from_key: End = None, to_key: End = None, timeout: Seconds = None,
                   consistency: Level = None, owners_only: Strict = None) -> int:
        """Removes the entries that scan() would return, and returns their number. Concurrent writes survive, except in a
        last_write_wins table. `timeout` applies to each key."""
        cursor = Cursor(self._calls, range_of(prefix, from_key, to_key), None, timeout, Quorum(consistency, owners_only), keys_only=True)
        return self._run(_lists.remove_all(cursor))

    def watch(self, key: Key, *, timeout: Seconds = None, consistency: Level = None, owners_only: Strict = None) -> Subscription[Entry[V]]:
        """`for entry in table.watch("checkout"):` yields the key's current entry, and then a new entry after each change, including a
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
        channel = Channel(self._pool)
        return Subscription(source, channel, within(channel.run, self._calls.core, self._around, self._calls.table))

    def __getitem__(self, key: Key) -> V:
        entry = self.get(key)
        if not entry.exists:
            raise KeyError(key)
        return entry.value  # type: ignore[return-value]

    def __setitem__(self, key: Key, value: V) -> None:
        self.put(key, value)

    def __delitem__(self, key: Key) -> None:
        if not self.remove(key):
            raise KeyError(key)

    def __contains__(self, key: Key) -> bool:
        return self._run(self._calls.read_context(key_bytes(key), self._calls.limits(None, None))).exists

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
    """A client for one cluster. It connects on first use, can be shared by all threads, and remains usable after a fork."""

    def __init__(self, nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, owners_only: Strict = None,
                 datacentre: str = "", connections: int = 64, tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None,
                 trace: Optional[Callable[[], Optional[str]]] = None, around: Optional[Around] = None,
                 addresses: Optional[Mapping[str, str]] = None) -> None:
        self._core, self._around = _connect.core(nodes, timeout, datacentre, on_call, trace, addresses), around
        self._pool, self._quorum = Pool(self._core, _connect.context(tls), connections), Quorum(consistency, owners_only)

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
        return Table(self._pool, Calls(self._core, name, values, merge, timeout, quorum), self._around)

    def ping(self, *, timeout: Seconds = None) -> bool:
        """Returns True if any node responds, and otherwise raises an error like any other call. Use it for health checks."""
        calls: Calls[bytes] = Calls(self._core, "", None, None, timeout, None)
        return self._pool.run(self._core.ping(calls.limits(None, None)))

    def create_table(self, name: str, *, resolver: str = "", replicas: int = 0, ttl: Optional[Ttl] = None, admin: Nodes = None,
                     timeout: float = 10.0, group_by: str = "") -> bool:
        """Creates a table. If it already exists, returns False and leaves it unchanged. `resolver` can be "crdt" or "serial", among
        others. With `group_by="/"`, the part of a key before the first "/" is its partition key.

        `admin` lists the nodes' admin addresses ("n1:7312,n2:7312"). It defaults to ASHLAR_ADMIN, or else port 7312 on the nodes."""
        if not self._pool.run(_admin.may_create(self._core, name, resolver, ttl, timeout)):
            return False
        return _admin.create_table(self._pool.core, self._pool.tls, name, resolver, replicas, ttl, admin, timeout, group_by)

    def close(self) -> None:
        """Aborts calls in progress and closes all connections. A program can also exit without calling this."""
        self._pool.close()

    def __enter__(self) -> "Store":
        return self

    def __exit__(self, *why: object) -> None:
        self.close()


def connect(nodes: Nodes = None, *, timeout: float = 2.0, consistency: Level = None, owners_only: Strict = None, datacentre: str = "",
            connections: int = 64, tls: Tls = None, on_call: Optional[Callable[[Event], Any]] = None,
            trace: Optional[Callable[[], Optional[str]]] = None, around: Optional[Around] = None,
            addresses: Optional[Mapping[str, str]] = None) -> Store:
    """Returns a client for the cluster of these nodes: "n1,n2:7311", or a list. The default is ASHLAR_ENDPOINTS, or else 127.0.0.1.

    timeout      seconds for a whole call, including retries; at most 60
    consistency  "one", "quorum", "all", "local_quorum", ... or a number of replicas; defaults to each table's setting
    owners_only  True for a strict quorum, in which fallback nodes do not count; defaults to each table's setting
    datacentre   the data centre whose nodes are tried first, which must exist; defaults to that of the first node that responds
    connections  the maximum number of connections to each node; further threads wait for a free one
    tls          an ssl.SSLContext, or a directory created by `ashlar cert client`; defaults to ASHLAR_TLS_BUNDLE, or else ASHLAR_TLS_DIR
    on_call      called with an ashlar.Event after each attempt, for metrics
    trace        returns the `traceparent` of the current trace, or None
    around       called with an ashlar.Call, and returns a context manager that wraps the whole call, for tracing
    addresses    maps advertised node addresses to reachable ones: {"10.0.0.1:7311": "localhost:17311"}
    """
    return Store(nodes, timeout=timeout, consistency=consistency, owners_only=owners_only, datacentre=datacentre, connections=connections,
                 tls=tls, on_call=on_call, trace=trace, around=around, addresses=addresses)


__all__ = ["Counter", "Lock", "Map", "Register", "Set", "Store", "Subscription", "Table", "connect"]
