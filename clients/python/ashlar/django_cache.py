"""A Django cache backend that uses an Ashlar table: CACHES = {"default": {"BACKEND": "ashlar.django_cache.Cache"}}.

LOCATION lists the nodes. OPTIONS takes `table` ("cache" by default), `ignore_unavailable`, `atomic_incr` and the options of `ashlar.connect`.
"""
# Django has no type annotations, and mypy must also pass where it is not installed.
# mypy: no-warn-unused-ignores
from __future__ import annotations

import os
from typing import Any, Dict, Iterable, List, Mapping, Optional

from asgiref.sync import sync_to_async  # type: ignore
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache  # type: ignore

from . import _cache
from ._connect import Nodes
from ._shared import Shared
from .blocking import connect

Version = Optional[int]
# These options of Django's own backends are ignored, because values are never evicted before they expire.
OF_DJANGO = ("MAX_ENTRIES", "CULL_FREQUENCY")
MISSING = object()

OPENED: Shared[_cache.Cache] = Shared()


def opened(nodes: Nodes, options: Dict[str, Any]) -> _cache.Cache:
    rest = {name: value for name, value in options.items() if name not in ("table", "ignore_unavailable", "atomic_incr", *OF_DJANGO)}
    return _cache.Cache(connect(nodes, **rest), options.get("table", "cache"), "django:", options.get("ignore_unavailable", False),
                        options.get("atomic_incr", True))


class Cache(BaseCache):  # type: ignore
    def __init__(self, location: Nodes, params: Dict[str, Any]) -> None:
        super().__init__(params)
        options = dict(params.get("OPTIONS", {}))
        self._cache = OPENED.get((location, options), lambda: opened(location, options))

    def _key(self, key: Any, version: Version) -> str:
        made: str = self.make_key(key, version=version)
        self.validate_key(made)
        return made

    def _life(self, timeout: Any) -> _cache.Life:
        life: _cache.Life = self.default_timeout if timeout is DEFAULT_TIMEOUT else timeout
        return life

    def get(self, key: Any, default: Any = None, version: Version = None) -> Any:
        return self._cache.get(self._key(key, version), default)

    def get_many(self, keys: Iterable[Any], version: Version = None) -> Dict[Any, Any]:
        given = {self._key(key, version): key for key in keys}
        return {given[key]: value for key, value in self._cache.get_many(given).items()}

    def has_key(self, key: Any, version: Version = None) -> bool:
        return self._cache.has(self._key(key, version))

    def set(self, key: Any, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> None:
        self._cache.set(self._key(key, version), value, self._life(timeout))

    def set_many(self, data: Mapping[Any, Any], timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> List[Any]:
        given = {self._key(key, version): key for key in data}
        return [given[key] for key in self._cache.set_many({key: data[its] for key, its in given.items()}, self._life(timeout))]

    def add(self, key: Any, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> bool:
        """Raises if the table is full, because callers take False to mean that the key exists. Django's session engine for caches
        would try 10,000 other IDs."""
        return self._cache.add(self._key(key, version), value, self._life(timeout), True)

    def get_or_set(self, key: Any, default: Any, timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> Any:
        """Unlike add(), this succeeds in a full table, and returns the value uncached."""
        value = self.get(key, MISSING, version)
        if value is not MISSING:
            return value
        value = default() if callable(default) else default
        self._cache.add(self._key(key, version), value, self._life(timeout))
        return self.get(key, value, version)  # Another caller may have added its value first.

    def touch(self, key: Any, timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> bool:
        return self._cache.touch(self._key(key, version), self._life(timeout))

    def incr(self, key: Any, delta: int = 1, version: Version = None) -> int:
        total = self._cache.increase(self._key(key, version), delta)
        if total is None:
            raise ValueError(f"Key '{key}' not found")
        return total

    def delete(self, key: Any, version: Version = None) -> bool:
        return self._cache.delete(self._key(key, version))

    def delete_many(self, keys: Iterable[Any], version: Version = None) -> None:
        self._cache.delete_many([self._key(key, version) for key in keys])

    def clear(self) -> None:
        """Removes the keys with this cache's KEY_PREFIX, in every version."""
        # Derive the prefix that all keys of this cache share from a few sample keys. With a custom KEY_FUNCTION, that prefix may not
        # contain KEY_PREFIX. This cache's keys then cannot be distinguished from those of other caches, so the whole table is cleared.
        common = os.path.commonprefix([self.make_key(key, version=version) for key, version in (("a", 1), ("b", 2), ("0", 30), ("~", 456))])
        self._cache.clear(common if self.key_prefix in common and (self.key_prefix or common == ":") else "")

    # The async methods are overridden because BaseCache builds them from single gets and sets, which would lose increments, TTLs and
    # batching.

    async def aincr(self, key: Any, delta: int = 1, version: Version = None) -> Any:
        return await sync_to_async(self.incr)(key, delta, version)

    async def aget_or_set(self, key: Any, default: Any, timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> Any:
        value = await sync_to_async(self.get)(key, MISSING, version)
        if value is not MISSING:
            return value
        # As in BaseCache, the function runs in the event loop, where it does not block the thread that all sync_to_async() calls share.
        value = default() if callable(default) else default
        return await sync_to_async(self.get_or_set)(key, lambda: value, timeout, version)

    async def ahas_key(self, key: Any, version: Version = None) -> Any:
        return await sync_to_async(self.has_key)(key, version)

    async def aget_many(self, keys: Iterable[Any], version: Version = None) -> Any:
        return await sync_to_async(self.get_many)(keys, version)

    async def aset_many(self, data: Mapping[Any, Any], timeout: Any = DEFAULT_TIMEOUT, version: Version = None) -> Any:
        return await sync_to_async(self.set_many)(data, timeout, version)

    async def adelete_many(self, keys: Iterable[Any], version: Version = None) -> None:
        await sync_to_async(self.delete_many)(keys, version)
