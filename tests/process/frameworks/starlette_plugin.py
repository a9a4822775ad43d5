"""A pytest plugin that makes Starlette's session tests use the adapter."""
import re

import ashlar.aio
import ashlar.starlette
import starlette.middleware.sessions

STORE = ashlar.aio.connect(timeout=30)


class SessionMiddleware(ashlar.starlette.SessionMiddleware):
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, store=STORE, **options)
        # The names of cookie attributes are case-insensitive, but the tests look for Starlette's spelling.
        self._attributes = re.sub(r"; \w+", lambda name: name[0].lower(), self._attributes)


starlette.middleware.sessions.SessionMiddleware = SessionMiddleware


def pytest_collection_modifyitems(items):
    """Keeps only the tests that use a client. The others examine Starlette's own Session class and never reach the middleware."""
    items[:] = [item for item in items if "test_client_factory" in item.fixturenames]
