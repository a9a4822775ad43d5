"""The Django and Flask cache backends: the semantics of their calls, oversized values and node failures."""

import asyncio
import concurrent.futures
import importlib.util
import json
import os
import re
import subprocess
import sys
import threading
import unittest
from unittest import mock

from client import PutRequest, StoreError, admin
from cluster import QUICK, Cluster
from harness import PATIENCE_S, ROOT, Cli, Workspace, clean_environment, closed_port, wait_until

PYTHON = os.path.join(ROOT, "clients", "python")
RELEASE = "bcba4cb4"  # The last release whose caches have no atomic increment.

# A script that calls the cache of the released library. Its arguments are the key prefix, a method name and the method's arguments
# as JSON.
RELEASED_CACHE = """
import json, sys
import ashlar, ashlar._cache
cache = ashlar._cache.Cache(ashlar.connect(timeout=30), "exact", sys.argv[1])
try:
    print(getattr(cache, sys.argv[2])(*json.loads(sys.argv[3])))
except Exception as why:
    print("raises", type(why).__module__)
"""


def setUpModule():
    global cluster, table
    workspace = Workspace()
    unittest.addModuleCleanup(workspace.close)
    cluster = Cluster(workspace, **QUICK).start()
    with cluster.operator(0) as operator:
        operator.create_table(admin.CreateTableRequest(name="cache"))
        operator.create_table(admin.CreateTableRequest(name="exact", resolver="serial"))
    cluster.wait_table("exact")
    sys.path.append(PYTHON)
    import ashlar
    table = ashlar.connect(cluster.daemons[0].endpoint, timeout=30).table("cache")


class Framework:
    """Tests for both frameworks. `prefix` is the framework's key prefix, and `never` is its timeout for entries that do not
    expire."""

    def setUp(self):
        self.cache = self.opened()
        self.addCleanup(self.cache.clear)

    def life(self, key):
        entry = table.get(self.prefix + key)
        return entry.expires and round((entry.expires - entry.written).total_seconds(), -2)

    def test_values_of_any_type_can_be_set_added_and_deleted(self):
        for value in ("tea", b"", 0, False, {"cups": [1.5, None]}, "a long page " * 10_000):
            self.cache.set("cup", value)
            self.assertEqual(self.cache.get("cup"), value)
        self.assertFalse(self.cache.add("cup", "milk"))
        self.assertEqual([self.cache.delete("cup"), self.cache.delete("cup"), self.cache.get("cup")], [True, False, None])
        self.assertTrue(self.cache.add("cup", "milk"))
        self.assertEqual(self.cache.get("cup"), "milk")

    def test_the_timeout_of_an_entry_sets_its_ttl(self):
        self.cache.set("usual", 1)
        self.cache.set_many({"hour": 1}, 3600)
        self.cache.add("always", 1, self.never)
        self.assertEqual(self.increase("hour", 4), 5)
        self.assertEqual([self.life(key) for key in ("usual", "hour", "always")], [300, 3600, None])
        self.cache.set("usual", 2, -1)
        self.assertIsNone(self.cache.get("usual"))
        self.cache.set("hour", 1, 1)
        wait_until("its end", lambda: self.cache.get("hour") is None)

    def test_an_entry_whose_timeout_exceeds_the_longest_ttl_never_expires(self):
        self.cache.set("set", 1, 99_999_999_999)
        self.cache.set_many({"many": 1}, 2 ** 63)
        self.cache.add("added", 1, 3_200_000_001)
        self.cache.set("longest", 1, 3_200_000_000)
        self.assertEqual([(self.cache.get(key), self.life(key)) for key in ("set", "many", "added", "longest")],
                         [(1, None), (1, None), (1, None), (1, 3_200_000_000)])

    def test_an_oversized_value_is_not_cached_and_evicts_the_old_value(self):
        self.cache.set_many({"page": "old", "other": "old"})
        with self.assertLogs("ashlar", "WARNING") as told:
            self.cache.set("page", os.urandom(20_000))
            self.assertFalse(self.cache.add("page", os.urandom(20_000)))
            self.assertEqual(self.cache.set_many({"small": "new", "other": os.urandom(20_000)}), self.of_set_many)
        self.assertEqual([self.cache.get(key) for key in ("page", "other", "small")], [None, None, "new"])
        self.assertEqual(len([line for line in told.output if "not cached" in line]), 1, told.output)

    def test_using_a_table_that_does_not_exist_raises_an_error(self):
        import ashlar
        self.assertRaises(ashlar.Rejected, self.opened(table="none").set, "cup", "tea")

    def test_clear_leaves_the_keys_of_other_programs(self):
        table.put("of another program", b"tea")
        self.cache.set_many({"a": 1, "b": 2})
        self.cache.clear()
        self.assertEqual(list(table.keys()), ["of another program"])

    def test_of_two_concurrent_values_the_later_one_wins(self):
        self.cache.set("cup", "tea")
        before = table.get(self.prefix + "cup")
        self.cache.set("cup", "milk")
        table.save(before)
        self.assertEqual(self.cache.get("cup"), "tea")

    def test_an_older_sibling_expires_with_the_value_that_superseded_it(self):
        self.cache.set("cup", "tea")
        tea = table.get(self.prefix + "cup")
        self.cache.set("cup", "milk", 3600)
        table.save(tea, ttl=600)
        self.assertEqual(self.cache.get("cup"), "tea")
        self.assertFalse(table.get(self.prefix + "cup").exists)

    def test_a_hit_replaces_the_siblings_that_concurrent_fills_have_left(self):
        for values in ["tea", "milk", "water"], ["tea"] * 3:
            self.cache.delete("cup")
            for entry, value in zip([table.get(self.prefix + "cup") for _ in values], values):
                entry.value = self.cache._cache.packed(value)
                table.save(entry, ttl=3600)
            calls = []
            cache = self.opened(on_call=lambda event, calls=calls: event.attempt == 1 and calls.append(event.call))
            self.assertEqual([cache.get("cup") for _ in range(3)], values[-1:] * 3)
            self.assertEqual([call for call in calls if call != "ring"], ["get", "put_if", "get", "get"])
            self.assertEqual((table.get(self.prefix + "cup")._stored, self.life("cup")), (1, 3600))

    def own_table(self, *options, **cache_options):
        """Creates a table, and returns its cache and a function that alters it."""
        name = "t" + os.urandom(4).hex()

        def manage(verb, *words):
            done = Cli(cluster.daemons[0])("table", verb, name, *words)
            self.assertEqual(done.returncode, 0, done.stderr)
        manage("create", *options)
        cluster.wait_table(name)
        return self.opened(table=name, **cache_options), lambda *words: manage("alter", *words)

    def full_cache(self, *options):
        """Returns a cache whose table is at its quota, and holds the keys "0" to "99"."""
        cache, alter = self.own_table(*options)
        cache.set_many({str(at): os.urandom(5000) for at in range(100)})
        alter("--quota-bytes", "1KiB")

        def is_full(node):
            with cluster.store(node) as store:
                try:
                    store.put(PutRequest(table=cache._cache.table._calls.table, key=os.urandom(8), value=b"x"))
                except StoreError as why:
                    return why.reason == "quota_exceeded"
        for node in range(len(cluster.daemons)):
            wait_until("the node to enforce the quota", lambda: is_full(node))
        return cache

    def test_a_table_at_its_quota_caches_nothing_new_and_fails_no_miss(self):
        for options in [], ["--resolver", "serial"]:
            cache = self.full_cache(*options)
            with self.assertLogs("ashlar", "WARNING"):
                said = [cache.set("cup", "tea") or False, cache.set_many({"other": 1}), cache.get("cup")]
            self.assertEqual(said, [False, self.of_failed_set_many, None])
            self.check_add_at_the_quota(cache)

    def test_a_read_only_table_caches_nothing_but_another_invalid_request_is_an_error(self):
        import ashlar
        cache, alter = self.own_table()
        below_quorum, _ = self.own_table("--resolver", "serial", consistency="one")
        self.assertRaises(ashlar.Rejected, below_quorum.set, "cup", "tea")
        alter("--read-only")
        wait_until("the refusal", lambda: not cache.add(os.urandom(8).hex(), "tea"))

    def test_clear_costs_one_remove_request_for_each_key_of_a_small_cache(self):
        calls = []
        cache = self.opened(on_call=lambda event: event.attempt == 1 and calls.append(event.call))
        cache.set_many({str(at): at for at in range(20)})
        calls.clear()
        cache.clear()
        self.assertEqual([call for call in calls if call != "scan"], ["remove"] * 20)

    def test_many_entries_are_removed_in_batches(self):
        for name, remove in ("cache", lambda cache: cache.clear()), ("exact", lambda cache: cache._cache.delete_many(stored)):
            calls = []
            cache = self.opened(table=name, on_call=lambda event: event.attempt == 1 and calls.append(event.call))
            cache.set_many({str(at): at for at in range(150)})
            stored = [key.removeprefix(cache._cache.prefix) for key in cache._cache.table.keys(self.prefix)]
            self.assertGreaterEqual(len(stored), 150)
            calls.clear()
            remove(cache)
            self.assertEqual((calls.count("remove"), cache.get("7"), cache._cache.table.count(self.prefix)), (0, None, 0))

    def test_a_bulk_removal_writes_no_placeholder_that_older_libraries_would_return_as_a_value(self):
        import ashlar._cache_removal as removal
        self.cache.set_many({str(at): at for at in range(150)})
        before = {one.key: one.value for one in table.scan(self.prefix)}
        with mock.patch.object(removal, "SHORTEST_TTL", removal.ttl_fields(3600, removal.api.PUT_ITEM_TTL_S, 0)), mock.patch.object(removal, "EXPIRED", 0):
            self.cache.clear()
        self.assertEqual({one.key: one.value for one in table.scan(self.prefix)}, before)
        self.cache.clear()

    def test_in_a_serial_table_an_increment_does_not_add_a_ttl_to_an_existing_counter(self):
        self.exact()
        self.cache.set("hits", 5, self.never)
        self.assertEqual([self.increase("hits", 1), self.increase("hits", 1)], [6, 7])
        self.assertIsNone(self.cache._cache.table.get(self.prefix + "hits").expires)

    def test_ignore_unavailable_turns_an_outage_into_cache_misses(self):
        import ashlar
        down = {"nodes": "127.0.0.1:%d" % closed_port(), "timeout": 0.1}
        self.assertRaises(ashlar.Unavailable, self.opened(**down).get, "cup")
        cache = self.opened(**down, ignore_unavailable=True)
        with self.assertLogs("ashlar", "WARNING") as told:
            said = [cache.set("cup", "tea") or False, cache.get("cup"), cache.add("cup", "tea"), cache.delete("cup"), cache.set_many({"other": 1})]
        self.assertEqual(said, [False, None, False, False, self.of_failed_set_many])
        self.assertEqual(len([line for line in told.output if "continues without it" in line]), 1, told.output)

    def test_in_a_serial_table_only_one_add_succeeds_and_every_increment_counts(self):
        self.cache = self.opened(table="exact")
        self.addCleanup(self.cache.clear)
        with concurrent.futures.ThreadPoolExecutor(8) as threads:
            self.assertEqual(sum(threads.map(lambda _: self.cache.add("hits", 0), range(8))), 1)
            self.assertEqual(sorted(threads.map(lambda _: self.increase("hits", 1), range(40))), list(range(1, 41)))
            list(threads.map(lambda at: self.cache.set("page", at), range(16)))
        self.assertTrue(self.cache.delete("page"))

    def exact(self, **options):
        """Switches self.cache to the serial table, and returns the list that records its calls."""
        calls = []
        self.cache = self.opened(table="exact", on_call=lambda event: event.attempt == 1 and calls.append(event.call), **options)
        self.addCleanup(self.cache.clear)
        return calls

    def test_in_a_serial_table_an_increment_is_one_request_and_keeps_the_expiry(self):
        calls = self.exact()
        self.cache.set("hits", 5, 3600)
        stored = self.cache._cache.table
        expires = stored.get(self.prefix + "hits").expires
        self.assertEqual([self.increase("hits", 1), repr(self.cache.get("hits"))], [6, "6"])
        calls.clear()
        self.assertEqual([self.increase("hits", -10), self.increase("hits", 4)], [-4, 0])
        self.assertEqual(calls, ["increment"] * 2)
        self.assertEqual([self.cache.get("hits"), stored.get(self.prefix + "hits").expires], [0, expires])

    def test_in_a_serial_table_floats_and_very_large_integers_can_be_incremented(self):
        self.exact()
        for before, amount in ((1.5, 1), (1, 0.5), (True, 1), (2**63 - 1, 1), (2**70, -1), (1, 2**70)):
            self.cache.set("number", before)
            self.assertEqual([repr(self.increase("number", amount)), self.cache.get("number")], [repr(before + amount), before + amount])
        self.cache.set("number", "5")
        self.assertRaises(TypeError, self.increase, "number", 1)
        self.assertEqual(self.cache.get("number"), "5")

    def test_without_atomic_increments_on_the_nodes_the_cache_falls_back_to_compare_and_set(self):
        from ashlar import _increment, errors
        calls = self.exact()
        self.cache.set("hits", 5)
        with mock.patch.object(_increment, "Try", side_effect=errors.Rejected("an older node", errors.UNSUPPORTED)) as refused:
            self.assertEqual([self.increase("hits", 1), self.increase("hits", 1)], [6, 7])
        self.assertEqual((refused.call_count, calls.count("put_if")), (1, 2))

    def test_the_released_library_can_share_counters_unless_they_are_incremented_atomically(self):
        """The released library cannot read the decimal counter that an atomic increment stores. It must fail instead of returning a
        wrong value."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "clients/python"], capture_output=True, check=False)
        if archive.returncode:
            self.skipTest("this clone has no commit %s: git fetch --unshallow brings it" % RELEASE)
        subprocess.run(["tar", "-x", "-C", workspace.path], input=archive.stdout, check=True)

        def released(method, *arguments):
            environment = clean_environment(PYTHONPATH=workspace.file("clients/python"), ASHLAR_ENDPOINTS=cluster.daemons[0].endpoint)
            return subprocess.run([sys.executable, "-c", RELEASED_CACHE, self.prefix, method, json.dumps(arguments)], capture_output=True, text=True,
                                  timeout=PATIENCE_S, check=True, env=environment).stdout.strip()
        self.exact()
        self.cache.set("hits", 78)
        self.assertEqual([released("increase", "hits", 1), self.increase("hits", 1)], ["79", 80])
        self.assertEqual([released("get", "hits", None), released("increase", "hits", 1), self.cache.get("hits")], ["raises zlib", "raises zlib", 80])
        self.exact(atomic_incr=False)
        self.assertEqual([self.increase("hits", 1), released("increase", "hits", 1), self.cache.get("hits")], [81, "82", 82])

    def test_a_node_can_be_killed_without_failing_any_cache_call(self):
        rounds, failures, over = [], [], threading.Event()

        def work(key):
            try:
                while not over.is_set():
                    said = [self.cache.add(key, 1), self.increase(key, 1), self.cache.set_many({key: 7}) is None, self.cache.get(key),
                            self.cache.delete(key), self.cache.get(key)]
                    self.assertEqual(said, [True, 2, False, 7, True, None])
                    rounds.append(key)
            except Exception as failure:
                failures.append(repr(failure))

        def let_them_work():
            enough = len(rounds) + 40
            wait_until("some rounds", lambda: failures or len(rounds) >= enough)
        workers = [threading.Thread(target=work, args=("key-%d" % at,)) for at in range(8)]
        for one in workers:
            one.start()
        try:
            let_them_work()
            cluster.kill(1)
            let_them_work()
        finally:
            over.set()
            for one in workers:
                one.join()
        cluster.restart(1)
        cluster.wait_settled()
        self.assertEqual(failures, [])

    def test_the_example_in_the_readme_prints_what_its_comments_say(self):
        with open(os.path.join(PYTHON, "README.md"), encoding="utf-8") as text:
            example, = re.findall(r"```py\n((?:(?!```).)*%s.*?)```" % self.word, text.read(), re.DOTALL)
        done = subprocess.run([sys.executable, "-c", example.replace('{"table"', '{"timeout": 30, "table"')], capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False, env=clean_environment(PYTHONPATH=PYTHON, ASHLAR_ENDPOINTS=cluster.daemons[0].endpoint))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.splitlines(), re.findall(r"print\(.*\)  # (.*)$", example, re.MULTILINE))


@unittest.skipIf(importlib.util.find_spec("django") is None, "there is no Django here: apt install python3-django")
class DjangoCache(Framework, unittest.TestCase):
    word, prefix, never, of_set_many = "ashlar.django_cache", "django::1:", None, ["other"]
    of_failed_set_many = ["other"]

    def opened(self, nodes=None, settings=None, **options):
        from ashlar.django_cache import Cache
        return Cache(nodes or cluster.daemons[0].endpoint, {"OPTIONS": {"timeout": 30, "MAX_ENTRIES": 10, **options}, **(settings or {})})

    def increase(self, key, amount):
        return self.cache.incr(key, amount)

    def check_add_at_the_quota(self, cache):
        """Django's session engine for caches takes False to mean that an ID is in use, and tries 10,000 others."""
        import ashlar
        self.assertRaises(ashlar.Unavailable, cache.add, "cup", "tea")
        self.assertFalse(cache.add("0", "tea"))
        self.assertEqual([cache.get_or_set("cup", lambda: "tea"), asyncio.run(cache.aget_or_set("cup", "milk"))], ["tea", "milk"])

    def test_get_or_set_stores_only_a_missing_value(self):
        self.assertEqual([self.cache.get_or_set("cup", value, 3600) for value in (lambda: None, self.fail)], [None, None])
        self.assertEqual(self.life("cup"), 3600)

    def test_the_cache_follows_django_in_key_versions_in_touch_and_in_bulk_calls(self):
        self.cache.set_many({"cup": None, 7: "seven"}, version=2)
        self.assertEqual(self.cache.get_many(["cup", 7, "pot"], version=2), {"cup": None, 7: "seven"})
        self.assertEqual((self.cache.has_key("cup", version=2), "cup" in self.cache, self.cache.get("cup", "nothing")), (True, False, "nothing"))  # noqa: W601
        self.assertRaises(ValueError, self.cache.incr, "pot")
        self.cache.set("pot", "tea")
        self.assertEqual((self.cache.touch("pot", 3600), self.life("pot"), self.cache.get("pot"), self.cache.touch("cup")), (True, 3600, "tea", False))
        self.cache.delete_many(["pot", "cup"])
        self.assertNotIn("pot", self.cache)

    def test_clear_leaves_the_caches_with_another_key_prefix(self):
        caches = [self.cache, *(self.opened(settings={"KEY_PREFIX": prefix}) for prefix in ("shop", "shops"))]
        for cleared in caches:
            for cache in caches:
                cache.set("cup", "tea", version=7)
            cleared.clear()
            self.assertEqual([cache.get("cup", version=7) for cache in caches], [None if cache is cleared else "tea" for cache in caches])
        hashed = self.opened(settings={"KEY_PREFIX": "shop", "KEY_FUNCTION": lambda key, prefix, version: "%s-%s" % (key, prefix)})
        hashed.set("cup", "tea")
        hashed.clear()
        self.assertIsNone(hashed.get("cup"))

    def test_the_async_methods_set_increment_and_delete_entries(self):
        cache = self.opened(table="exact")
        self.addCleanup(cache.clear)

        async def use():
            with self.assertLogs("ashlar", "WARNING"):
                self.assertEqual(await cache.aset_many({"hits": 0, "large": os.urandom(20_000)}, 3600), ["large"])
            self.assertEqual(sorted(await asyncio.gather(*(cache.aincr("hits") for _ in range(20)))), list(range(1, 21)))
            self.assertEqual(await cache.aget_many(["hits", "large"]), {"hits": 20})
            entry = cache._cache.table.get(self.prefix + "hits")
            self.assertGreater((entry.expires - entry.written).total_seconds(), 3000)
            await cache.adelete_many(["hits"])
            self.assertFalse(await cache.ahas_key("hits"))
        cache._cache.quiet_until.clear()
        asyncio.run(use())

    def test_in_a_serial_table_a_missing_key_is_not_incremented(self):
        self.exact()
        self.assertRaises(ValueError, self.cache.incr, "none")
        self.assertRaises(ValueError, asyncio.run, self.cache.aincr("none", -1))
        self.assertNotIn("none", self.cache)

    def test_the_backends_of_all_threads_share_their_connections(self):
        self.assertIs(self.opened()._cache, self.cache._cache)


@unittest.skipIf(importlib.util.find_spec("flask_caching") is None, "there is no Flask-Caching here: apt install python3-flask-caching")
class FlaskCache(Framework, unittest.TestCase):
    word, prefix, never, of_set_many = "ashlar.flask_cache", "flask_cache_", 0, ["small"]
    of_failed_set_many = []

    def opened(self, **options):
        import flask
        import flask_caching
        self.app = flask.Flask("shop")
        self.extension = flask_caching.Cache(self.app, config={
            "CACHE_TYPE": "ashlar.flask_cache.Cache", "CACHE_OPTIONS": {"nodes": cluster.daemons[0].endpoint, "timeout": 30, **options}})
        return self.extension.cache

    def increase(self, key, amount):
        return self.cache.inc(key, amount)

    def check_add_at_the_quota(self, cache):
        self.assertEqual([cache.add("cup", "tea"), cache.inc("hits")], [False, None])

    def test_inc_dec_has_and_bulk_calls_behave_as_flask_caching_expects(self):
        self.assertEqual([self.cache.inc("cups"), self.cache.dec("cups", 3), self.cache.has("cups"), self.cache.has("pots")], [1, -2, True, False])
        self.assertEqual(self.cache.get_many("pots", "cups"), [None, -2])
        self.cache.delete_many("pots", "cups")
        self.assertEqual(self.cache.get_dict("cups"), {"cups": None})

    def test_in_a_serial_table_increments_of_a_missing_key_start_at_zero(self):
        cache = self.opened(table="exact")
        with concurrent.futures.ThreadPoolExecutor(8) as threads:
            self.assertEqual(sorted(threads.map(cache.inc, ["new"] * 8)), list(range(1, 9)))
        entry = cache._cache.table.get(self.prefix + "new")
        self.assertEqual([cache.dec("new", 3), round((entry.expires - entry.written).total_seconds(), -2)], [5, 300])

    def test_in_a_serial_table_a_permanent_value_that_is_stored_during_an_increment_gets_no_ttl(self):
        def store_meanwhile(event):
            if event.call == "increment" and not other.has("raced"):
                other._cache.table.put(self.prefix + "raced", b"1000", ttl=0)
        other, cache = self.opened(table="exact"), self.opened(table="exact", on_call=store_meanwhile)
        self.assertEqual((cache.inc("raced"), other._cache.table.get(self.prefix + "raced").expires), (1001, None))

    def test_the_settings_added_in_flask_caching_2_5_are_honoured(self):
        """Flask-Caching 2.5 passes ignore_delete_many_errors to every backend, and sets the backend's serializer from CACHE_SERIALIZER."""
        import ashlar
        self.assertEqual(self.opened(ignore_delete_many_errors=True).delete_many("cup", "k" * 20_000), ["cup"])
        cache = self.opened(ignore_delete_many_errors=False)
        self.assertRaises(ashlar.Rejected, cache.delete_many, "cup", "k" * 20_000)
        cache.set("pickled", "tea")
        cache.serializer = json
        cache.set_many({"cups": (1, 2), "page": "tea " * 10_000})
        self.assertEqual(cache.get_many("cups", "page", "pickled"), [[1, 2], "tea " * 10_000, None])

    def test_results_of_functions_can_be_memoized(self):
        asked = []
        double = self.extension.memoize(60)(lambda number: asked.append(number) or 2 * number)
        self.assertEqual([double(1), double(1), double(2)], [2, 2, 4])
        self.extension.delete_memoized(double)
        self.assertEqual((double(1), asked), (2, [1, 2, 1]))
