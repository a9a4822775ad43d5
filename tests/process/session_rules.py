"""Rules that the session stores of all frameworks must follow. cases_sessions.py combines these tests with the applications of
session_apps.py."""

import concurrent.futures
import contextlib
import copy
import functools
import os
import re
import secrets
import subprocess
import sys
import threading
import time

from harness import PATIENCE_S, ROOT, Workspace, clean_environment
from session_apps import MODULES, PYTHON

RELEASE = "bcba4cb4"  # The last release that stores sessions uncompressed, and with an unlimited list of their removed keys.


class Visitors:
    """Prepares sessions through an application, and through `table`, which gives direct access to the stored values."""

    def visitor(self, **first):
        out = self.client()
        self.request(out, **first)
        return out

    def stored(self, client):
        return self.table.get(self.name_of(client))

    def merged_beyond_the_limit(self, copies=1):
        """Returns a visitor and the session that three simultaneous requests have left, each with as many siblings as `copies`."""
        ann = self.visitor(add="user")
        before, values, written = self.stored(ann), {"user": "x"}, []
        for name in "abc":
            values[name] = secrets.token_urlsafe(6000)
            self.request(ann, add=name, value=values[name])
            written.append(self.stored(ann).value)
            self.table.put(before.key, before.value, ttl=4500)
        for data in written * copies:
            entry = copy.copy(before)
            entry.value = data
            self.table.save(entry)
        self.assertEqual(self.request(ann), values)
        return ann, values


class OnCluster(Visitors):
    """Starts an application on the nodes in `cluster`."""

    @classmethod
    def setUpClass(cls):
        cls.start(cls.cluster.daemons[0].endpoint)

    @functools.cached_property
    def table(self):
        sys.path.append(PYTHON)
        import ashlar
        return ashlar.connect(self.cluster.daemons[0].endpoint, timeout=30).table("sessions", merge=max)


class Burst(OnCluster):
    """A case that is too slow for the quick set."""

    def test_a_hundred_concurrent_saves_of_a_large_session_lose_nothing_while_its_node_is_killed(self):
        (ann, values), nodes = self.merged_beyond_the_limit(), []
        import ashlar
        with ashlar.connect(self.cluster.daemons[0].endpoint, timeout=30, on_call=lambda event: nodes.append(event.node)) as store:
            store.table("sessions", merge=max).get(self.name_of(ann))
        victim, loaded = [one.endpoint for one in self.cluster.daemons].index(nodes[-1]), threading.Barrier(100, timeout=PATIENCE_S)
        self.addCleanup(self.cluster.heal)
        with concurrent.futures.ThreadPoolExecutor(100) as threads:
            saves = [threads.submit(self.request, self.client(ann), add="item%d" % at, wait=loaded.wait) for at in range(100)]
            next(concurrent.futures.as_completed(saves))
            self.cluster.kill(victim)
        self.assertEqual([at for at, save in enumerate(saves) if save.result() != {**values, "item%d" % at: "x"}], [])
        values.update({"item%d" % at: "x" for at in range(100)})
        self.assertEqual(self.request(ann), values)
        self.cluster.heal()
        self.request(ann, add="cart")
        self.assertEqual((self.request(ann), len(self.stored(ann).siblings)), ({**values, "cart": "x"}, 1))


class Framework(OnCluster):
    """Tests for every framework. `request` returns the session as a dict, after the application has set the key `add`."""

    def test_requests_that_run_concurrently_lose_no_change(self):
        ann = self.visitor(add="name")
        for round_ in range(10):
            together = threading.Barrier(3)
            threads = [threading.Thread(target=self.request, args=(self.client(ann),), kwargs={"add": "%d-%d" % (round_, at), "wait": together.wait})
                       for at in range(3)]
            for one in threads:
                one.start()
            for one in threads:
                one.join()
        self.assertEqual(len(self.request(ann)), 31)

    def test_a_request_that_began_before_a_logout_does_not_undo_it(self):
        ann, others = self.visitor(add="name"), []
        other, third = self.client(ann), self.client(ann)

        def log_out():
            others.append(self.request(ann, end=True))
        self.request(other, add="cart", wait=log_out)
        self.assertEqual(others, [{}])
        self.assertEqual(self.request(other), {})
        self.assertEqual(self.request(third), {})

    def test_a_login_ends_the_previous_session_id(self):
        ann = self.visitor(add="name")
        other = self.client(ann)
        self.request(ann, login=True, add="user")
        self.assertNotEqual(self.name_of(ann), self.name_of(other))
        self.assertIn("user", self.request(ann))
        self.assertEqual(self.request(other), {})

    def test_a_removed_key_stays_removed_after_a_concurrent_change_of_another_key(self):
        ann = self.visitor(add="name")
        self.request(ann, add="street")
        self.request(self.client(ann), add="cart", wait=lambda: self.request(ann, remove="street"))
        self.assertEqual(sorted(self.request(ann)), ["cart", "name"])

    def test_a_slow_request_does_not_bring_back_a_key_that_was_removed(self):
        """Many applications log out by removing one key."""
        ann = self.visitor(add="name")
        self.request(ann, add="user")
        self.request(self.client(ann), add="user", value="refreshed", wait=lambda: self.request(ann, remove="user"))
        self.assertEqual(self.request(ann), {"name": "x"})

    def test_tombstones_of_removed_keys_are_limited_in_size_and_the_keys_stay_removed(self):
        ann = self.visitor(add="name")
        self.request(ann, add="user")
        before, last = self.stored(ann), "user"
        for _ in range(20):
            key = secrets.token_hex(400)
            self.assertEqual(sorted(self.request(ann, add=key, remove=last)), sorted([key, "name"]))
            last = key
        self.assertLess(len(self.stored(ann).value), 2500)
        self.table.save(before)  # Simulates a long-delayed write that still contains the key "user".
        self.assertEqual(sorted(self.request(ann)), sorted([last, "name"]))

    def test_a_large_session_is_compressed(self):
        tokens = secrets.token_urlsafe(9000)
        ann = self.visitor(add="tokens", value=tokens)
        self.assertEqual(self.request(ann, add="cart"), {"tokens": tokens, "cart": "x"})
        self.assertEqual(self.request(ann), {"tokens": tokens, "cart": "x"})

    def test_a_session_that_has_merged_beyond_the_size_limit_accepts_changes_and_both_kinds_of_logout(self):
        ann, values = self.merged_beyond_the_limit()
        for value in "0123456789":
            self.request(ann, add="user", value=value)
            self.assertEqual(self.request(ann), {**values, "user": value})
        self.assertEqual(len(self.stored(ann).siblings), 1)
        import ashlar
        for name in "defghi":  # The last one would take the session beyond 64 KiB.
            with contextlib.suppress(ashlar.Rejected):  # The frameworks report the failure in different ways.
                self.request(ann, add=name, value=secrets.token_urlsafe(6000))
        self.request(ann, remove="user", add="message", value=secrets.token_urlsafe(3000))
        self.assertEqual(sorted(self.request(ann)), [*"abcdefgh", "message"])
        other = self.client(ann)
        self.request(ann, end=True)
        self.assertEqual(self.request(other), {})

    def test_a_key_can_be_removed_from_an_oversized_session_at_the_limit_of_siblings(self):
        ann, values = self.merged_beyond_the_limit(copies=34)
        self.request(ann, remove="user")
        self.assertEqual(self.request(ann), {name: values[name] for name in "abc"})
        self.assertEqual(len(self.stored(ann).siblings), 1)

    def test_a_login_keeps_a_session_that_has_merged_beyond_the_size_limit(self):
        ann, values = self.merged_beyond_the_limit()
        self.request(ann, login="copy", add="name")
        self.assertEqual(self.request(ann), {**values, "name": "x"})

    def test_a_login_that_is_sent_twice_keeps_a_session_that_has_merged_beyond_the_size_limit(self):
        ann, values = self.merged_beyond_the_limit()
        other = self.client(ann)
        self.request(ann, login="copy", add="name", wait=lambda: self.request(other, login="copy", add="name"))
        self.assertEqual([self.request(ann), self.request(other)], [{**values, "name": "x"}] * 2)

    def test_a_value_that_can_never_fit_adds_no_sibling_to_an_oversized_session(self):
        import ashlar
        ann, values = self.merged_beyond_the_limit()
        before = self.stored(ann)
        with contextlib.suppress(ashlar.Rejected):
            self.request(ann, add="large", value=secrets.token_urlsafe(20_000))
        self.assertEqual((self.stored(ann).written, self.request(ann)), (before.written, values))

    def test_an_unreadable_value_is_treated_as_an_empty_session(self):
        ann = self.visitor(add="name")
        for data in (b"tea", b"\0z\xff", b"7"):
            self.table.put(self.name_of(ann), data)
            self.assertEqual(self.request(self.client(ann)), {})

    def test_the_released_library_can_read_and_change_the_same_sessions(self):
        """The released program prints the keys of the session, and then replaces "cart" with "old"."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "clients/python", "clients/node"], capture_output=True, check=False)
        if archive.returncode:
            self.skipTest("this clone has no commit %s: git fetch --unshallow brings it" % RELEASE)
        subprocess.run(["tar", "-x", "-C", workspace.path], input=archive.stdout, check=True)
        ann, long = self.visitor(add="name"), "k" * 2000
        self.request(ann, add=long)
        self.request(ann, add="cart", remove=long)
        done = subprocess.run([*self.released, self.name_of(ann)], capture_output=True, text=True, timeout=PATIENCE_S, check=False, cwd=workspace.path,
                              env=clean_environment(PYTHONPATH=workspace.file("clients/python"), NODE_PATH=MODULES, ASHLAR_ENDPOINTS=self.cluster.daemons[0].endpoint))
        self.assertEqual((done.returncode, done.stdout), (0, "cart name\n"), done.stderr)
        self.assertEqual(self.request(ann), {"name": "x", "old": "x"})

    def test_writes_that_become_siblings_are_merged(self):
        """Saving an entry from an earlier read makes it a sibling of the write that came in between."""
        ann = self.visitor(add="name")
        before = self.stored(ann)
        self.request(ann, add="cart")
        self.table.save(before)
        self.assertEqual(len(self.request(ann)), 2)
        before, other = self.stored(ann), self.client(ann)
        self.request(ann, end=True)
        self.table.save(before)
        self.assertEqual(self.request(self.client(other)), {})
        self.assertEqual(len(self.table.get(self.name_of(other)).siblings), 1, "the mark is settled, and lives as long as what stood beside it")

    def test_an_unchanged_session_is_not_written_until_a_quarter_of_its_lifetime_has_passed(self):
        ann = self.visitor(add="name")
        written = self.stored(ann)
        self.assertAlmostEqual((written.expires - written.written).total_seconds(), 1.25 * 3600, delta=5)
        self.request(ann)
        self.assertEqual(self.stored(ann).written, written.written)
        self.request(ann, add="cart")
        self.assertGreater(self.stored(ann).written, written.written)

    def near_its_end(self):
        ann = self.visitor(add="name")
        self.table.save(self.stored(ann), ttl=600)
        return ann

    def test_a_request_extends_the_ttl_without_creating_a_version(self):
        ann = self.near_its_end()
        before = self.stored(ann)
        self.assertEqual(self.request(ann), {"name": "x"})
        after = self.stored(ann)
        self.assertEqual(after.written, before.written)
        self.assertGreater((after.expires - before.written).total_seconds(), 1.25 * 3600 - 1)

    def test_a_slow_request_that_extends_the_ttl_does_not_undo_a_logout(self):
        ann = self.near_its_end()
        other, third = self.client(ann), self.client(ann)
        self.request(other, wait=lambda: self.request(ann, end=True))
        self.assertEqual(self.request(third), {})

    def test_a_node_can_be_killed_without_losing_a_session(self):
        visitors = [self.visitor(add="name") for _ in range(20)]
        self.cluster.kill(1)
        try:
            for one in visitors:
                self.assertEqual(self.request(one, add="cart"), {"name": "x", "cart": "x"})
            self.assertEqual([len(self.request(one)) for one in visitors], [2] * 20)
        finally:
            self.cluster.restart(1)
            self.cluster.wait_settled()

    def life_of(self, client):
        """Returns the seconds that the longest-lived sibling has left, rounded to a minute."""
        entry = self.stored(client)
        return 60 * round((entry.expires.timestamp() - time.time()) / 60)

    def test_the_example_of_the_readme_works(self):
        with open(os.path.join(PYTHON, "README.md"), encoding="utf-8") as text:
            example, = re.findall(r"```py\n((?:(?!```).)*%s\b.*?)```" % self.word, text.read(), re.DOTALL)
        patient = example.replace("connect()", "connect(timeout=30)").replace('{"table"', '{"timeout": 30, "table"')
        done = subprocess.run([sys.executable, "-c", patient], capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                              env=clean_environment(PYTHONPATH=PYTHON, ASHLAR_ENDPOINTS=self.cluster.daemons[0].endpoint))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.splitlines(), re.findall(r"print\(.*\)  # (.*)$", example, re.MULTILINE))


class OwnLifetime:
    """Cases for frameworks in which a request can change the lifetime of its session, which is an hour by default."""

    def test_a_slow_request_keeps_the_lifetime_that_another_request_has_set(self):
        for life in (48_000, 480):
            for slow in ({"add": "cart"}, {}):
                ann = self.near_its_end()
                self.request(self.client(ann), **slow, wait=lambda: self.request(ann, life=life))
                self.assertEqual(self.life_of(ann), 1.25 * life, slow)

    def test_of_two_concurrent_changes_to_the_session_lifetime_the_later_one_wins(self):
        ann = self.visitor(add="name")
        before = self.stored(ann)
        self.request(ann, life=480)
        self.table.save(before)
        self.assertEqual(self.request(ann)["name"], "x")
        self.assertEqual(self.life_of(ann), 600)

    def test_a_lifetime_beyond_the_longest_ttl_is_cut_to_80_years(self):
        ann = self.visitor(add="name")
        self.request(ann, life=99_999_999_999)
        self.assertEqual(self.life_of(ann), 1.25 * 80 * 365 * 86400)
        self.table.save(self.stored(ann), ttl=600)
        self.assertEqual(self.request(ann)["name"], "x")
        self.assertGreater(self.stored(ann).expires.year, 2100)
        other = self.client(ann)
        self.request(ann, end=True)
        self.assertEqual(self.request(other), {})

    def test_an_expiry_time_in_the_past_ends_the_session(self):
        ann = self.visitor(add="name")
        other = self.client(ann)
        self.request(ann, life=-60)
        self.assertEqual(self.request(other), {})
