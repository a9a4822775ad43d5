"""Applies the tests that Flask-Caching has for every backend to the adapter. It runs in the root of Flask-Caching's sources."""
import runpy
import secrets
import time

import pytest
from ashlar.flask_cache import Cache


class TestAshlarCache(runpy.run_path("tests/test_backend_cache.py")["GenericCacheTests"]):
    @pytest.fixture(params=["cache", "exact"])
    def make_cache(self, request):
        return lambda: Cache(table=request.param, key_prefix=secrets.token_hex(8), timeout=30)

    @pytest.fixture
    def sleep(self):
        return time.sleep
