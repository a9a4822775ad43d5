"""A pytest plugin that makes Flask-Caching's tests use the adapter wherever they would use SimpleCache."""
import inspect
import re
import secrets
import types

import flask_caching
import pytest
from ashlar import _entry, _memory, _memory_cell

OTHER_BACKENDS = re.compile(r"redis|memcache|filesystem|nullcache|cachelib\.", re.IGNORECASE)


def is_for_us(item):
    """Returns whether a test applies to the adapter. Tests of other backends do not, and some would look for a Redis or Memcached
    server."""
    if item.path.name == "flask_caching_suites.py":
        return True
    if item.path.name in ("test_backend_cache.py", "test_cachelib.py", "test_init.py"):
        return False
    return "app" in item.fixturenames and not OTHER_BACKENDS.search(inspect.getsource(item.function))


def pytest_collection_modifyitems(items):
    items[:] = filter(is_for_us, items)


@pytest.fixture(autouse=True)
def ashlar_backend(request, monkeypatch):
    options = {"timeout": 30}
    if "clock" in request.fixturenames and request.path.name != "flask_caching_suites.py":
        # These tests advance a fake clock by up to an hour, which only the in-memory store can follow.
        options = {"nodes": "memory://" + secrets.token_hex(8), "table": "default"}
        for module in _entry, _memory, _memory_cell:
            monkeypatch.setattr(module, "time", types.SimpleNamespace(time=request.getfixturevalue("clock")))
    original = flask_caching.Cache._set_cache

    def set_cache(extension, app, config):
        if config["CACHE_TYPE"].rpartition(".")[2] == "SimpleCache":
            ours = {**options, "key_prefix": secrets.token_hex(8), **(config["CACHE_OPTIONS"] or {})}
            config = {**config, "CACHE_TYPE": "ashlar.flask_cache.Cache", "CACHE_OPTIONS": ours}
        original(extension, app, config)
    monkeypatch.setattr(flask_caching.Cache, "_set_cache", set_cache)
