"""Applies Django's backend-independent session and cache tests to the adapters. It runs in the `tests` directory of Django's sources."""
import importlib
import os
import sys

import django
from django.conf import settings
from django.test import TestCase, override_settings, utils

sys.path.append(os.getcwd())
settings.configure(
    SECRET_KEY="of this test", USE_TZ=False, LANGUAGE_CODE="en", DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.sessions", "cache", "sessions_tests"], ASHLAR_SESSIONS={"timeout": 30},
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates"}])
django.setup()
utils.setup_test_environment()
utils.setup_databases(verbosity=0, interactive=False)
caching, sessions = importlib.import_module("cache.tests"), importlib.import_module("sessions_tests.tests")
ENGINE, BACKEND = "ashlar.django", "ashlar.django_cache.Cache"


def caches_in(table):
    return caching.caches_setting_for_tests(BACKEND=BACKEND, OPTIONS={"table": table, "timeout": 30})


def with_our_caches(base):
    """Returns a subclass in which every configured cache uses the Ashlar backend. The caches share a table, so each gets its own
    key prefix."""
    ours = {alias: {"KEY_PREFIX": alias, **given, "BACKEND": BACKEND, "LOCATION": "", "OPTIONS": {"timeout": 30}}
            for alias, given in base._overridden_settings["CACHES"].items()}
    return override_settings(CACHES=ours)(type("Our" + base.__name__, (base,), {"__module__": __name__}))


@override_settings(SESSION_ENGINE=ENGINE)
class Sessions(sessions.SessionTestsMixin, TestCase):
    backend = importlib.import_module(ENGINE).SessionStore


@override_settings(USE_TZ=True)
class SessionsWithTimeZone(Sessions):
    pass


@override_settings(SESSION_ENGINE=ENGINE)
class SessionMiddleware(sessions.SessionMiddlewareTests):
    pass


@override_settings(CACHES=caches_in("cache"))
class Cache(caching.BaseCacheTests, TestCase):
    pass


@override_settings(CACHES=caches_in("exact"))
class SerialCache(caching.BaseCacheTests, TestCase):
    pass


for name in "CacheUtils", "CacheHEADTest", "CacheI18nTest", "CacheMiddlewareTest", "TestWithTemplateResponse":
    globals()["Our" + name] = with_our_caches(getattr(caching, name))
