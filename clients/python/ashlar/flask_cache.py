"""A Flask-Caching backend that uses an Ashlar table: CACHE_TYPE = "ashlar.flask_cache.Cache".

CACHE_OPTIONS takes `table` ("cache" by default), `nodes`, `ignore_unavailable`, `atomic_incr` and the options of `ashlar.connect`.
The class also works wherever a cache of cachelib is expected.
"""
# mypy must also pass where Flask-Caching is not installed.
# mypy: no-warn-unused-ignores
from __future__ import annotations

from datetime import timedelta
from typing import Any, Dict, List, Mapping, Optional, Union

from flask_caching.backends.base import BaseCache  # type: ignore

from . import _cache
from ._connect import Nodes
from .blocking import connect
from .errors import AshlarError

Timeout = Union[int, timedelta, None]
PREFIX = "flask_cache_"  # Flask-Caching's default prefix


class Cache(BaseCache):  # type: ignore
    def __init__(self, nodes: Nodes = None, table: str = "cache", default_timeout: int = 300, key_prefix: str = PREFIX, *,
                 ignore_unavailable: bool = False, ignore_delete_many_errors: bool = False, atomic_incr: bool = True, **options: Any) -> None:
        super().__init__(default_timeout=default_timeout)  # type: ignore
        self.ignore_delete_many_errors = ignore_delete_many_errors
        self._cache = _cache.Cache(connect(nodes, **options), table, key_prefix, ignore_unavailable, atomic_incr)

    @property
    def serializer(self) -> Any:
        """Flask-Caching sets this from CACHE_SERIALIZER."""
        return self._cache.serializer

    @serializer.setter
    def serializer(self, serializer: Any) -> None:
        self._cache.serializer = serializer

    @classmethod
    def factory(cls, app: Any, config: Mapping[str, Any], args: List[Any], kwargs: Dict[str, Any]) -> Cache:
        kwargs.setdefault("key_prefix", config.get("CACHE_KEY_PREFIX") or PREFIX)
        kwargs.setdefault("ignore_delete_many_errors", config.get("CACHE_IGNORE_ERRORS", False))
        return cls(*args, **kwargs)

    def _life(self, timeout: Timeout) -> _cache.Life:
        """Converts a timeout of Flask-Caching, where 0 means no expiry and None the default."""
        given = self.default_timeout if timeout is None else timeout
        return (given.total_seconds() if isinstance(given, timedelta) else given) or None

    def get(self, key: str) -> Any:
        return self._cache.get(key, None)

    def get_many(self, *keys: str) -> List[Any]:
        found = self._cache.get_many(keys)
        return [found.get(key) for key in keys]

    def has(self, key: str) -> bool:
        return self._cache.has(key)

    def set(self, key: str, value: Any, timeout: Timeout = None) -> bool:
        return self._cache.set(key, value, self._life(timeout))

    def set_many(self, mapping: Mapping[str, Any], timeout: Timeout = None) -> List[str]:
        failed = self._cache.set_many(mapping, self._life(timeout))
        return [key for key in mapping if key not in failed]

    def add(self, key: str, value: Any, timeout: Timeout = None) -> bool:
        return self._cache.add(key, value, self._life(timeout))

    def inc(self, key: str, delta: int = 1) -> Optional[int]:
        """Increments a number. A missing key counts as 0, and is created with the default timeout."""
        life = self._life(None)
        for _ in range(_cache.TOUCHES):  # If several callers find no value, one add() succeeds and the others increment again.
            total = self._cache.increase(key, delta, None if _cache.is_over(life) else life or 0)
            if total is not None:
                return total
            if self.add(key, delta):
                return delta
        return None

    def dec(self, key: str, delta: int = 1) -> Optional[int]:
        return self.inc(key, -delta)

    def delete(self, key: str) -> bool:
        return self._cache.delete(key)

    def delete_many(self, *keys: str) -> List[str]:
        """Returns the keys that are gone, which includes those that were not there."""
        try:
            return list(keys) if self._cache.delete_many(keys) else []
        except AshlarError as why:
            if not self.ignore_delete_many_errors:
                raise
            return [key for key in keys if why.failed and self._cache.prefix + key not in why.failed]

    def clear(self) -> bool:
        return self._cache.clear("")
