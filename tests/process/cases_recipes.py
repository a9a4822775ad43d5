"""Runs the recipes of docs/recipes.md on three nodes, both exactly as the page shows them and with concurrent clients."""

import concurrent.futures
import contextlib
import io
import os
import re
import sys
import threading
import unittest

from cluster import QUICK, Cluster
from harness import PATIENCE_S, ROOT, Cli, Workspace

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402

with open(os.path.join(ROOT, "docs", "recipes.md"), encoding="utf-8") as page:
    RECIPES = {section.partition("\n")[0]: section for section in page.read().split("\n## ") if "```python" in section}


def code_of(heading):
    code, = re.findall(r"```python\n(.*?)```", RECIPES[heading], re.DOTALL)
    return code


def at_once(work, count):
    """Runs work(0) to work(count - 1) concurrently and returns the results."""
    start = threading.Barrier(count)

    def run(number):
        start.wait(PATIENCE_S)
        return work(number)
    with concurrent.futures.ThreadPoolExecutor(count) as threads:
        return list(threads.map(run, range(count)))


class Recipes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.cluster = Cluster(workspace, **QUICK).start()
        cls.cli = Cli(cls.cluster.daemons[0])
        for section in RECIPES.values():
            words = re.search(r"\$ ashlar (table create .*)", section)[1].split()
            done = cls.cli(*words, ASHLAR_TIMEOUT="30s")
            assert done.returncode == 0, done.stderr
            cls.cluster.wait_table(words[2])

    def setUp(self):
        self.cluster.heal()

    def run_code(self, code):
        """Runs the code with a store of its own. Timeouts and TTLs are lengthened, because the machine may be busy."""
        store = ashlar.connect([daemon.endpoint for daemon in self.cluster.daemons], timeout=30)
        self.addCleanup(store.close)
        names = {"store": store}
        exec(re.sub(r"ttl=\d+", "ttl=3600", code.replace("ashlar.connect()", "store")), names)
        return names

    def clients(self, heading, function, count):
        """Returns the recipe's function for each of `count` clients, without running the lines that demonstrate it."""
        definitions = code_of(heading).rstrip().rpartition("\n\n")[0]
        return [self.run_code(definitions)[function] for _ in range(count)]

    def test_each_recipe_prints_what_the_page_says(self):
        self.assertEqual(list(RECIPES), ["Rate limiter", "Stock", "Unique name", "Job lock"])
        for heading in RECIPES:
            with self.subTest(heading), contextlib.redirect_stdout(io.StringIO()) as printed:
                self.run_code(code_of(heading))
                self.assertEqual(printed.getvalue().splitlines(), re.findall(r"print\(.*\)  # (.*)$", code_of(heading), re.MULTILINE))

    def test_the_rate_limiter_admits_exactly_its_limit_while_the_leader_is_killed(self):
        self.assertEqual(len(code_of("Rate limiter").split("\n\n")[1].splitlines()), 3)
        leader = self.cli.json("key", "explain", "-t", "limits", "bob")[1]["replicas"][0]["name"]
        clients, answers, lock = self.clients("Rate limiter", "allow", 32), [], threading.Lock()

        def work(number):
            for _ in range(10):
                allowed = clients[number]("bob")
                with lock:
                    answers.append(allowed)
                    kills = len(answers) == 40
                if kills:
                    self.cluster.kill([daemon.name for daemon in self.cluster.daemons].index(leader))
        at_once(work, len(clients))
        self.assertEqual((answers.count(True), answers.count(False)), (100, 220))
        self.assertEqual(self.run_code("")["store"].table("limits")["bob"], b"320")

    def test_concurrent_buyers_cannot_oversell_the_stock(self):
        stock, clients = self.run_code("")["store"].table("stock"), self.clients("Stock", "reserve", 16)
        stock.increment("pot", 21)
        self.assertEqual(sum(at_once(lambda number: clients[number]("pot", 2), 16)), 10)
        self.assertEqual(stock["pot"], b"1")

    def test_one_of_many_concurrent_users_gets_a_unique_name(self):
        clients = self.clients("Unique name", "claim", 16)
        first = at_once(lambda number: clients[number]("Eve", "user-%d" % number), 16)
        self.assertEqual(sum(first), 1)
        self.assertEqual(at_once(lambda number: clients[number]("eve", "user-%d" % number), 16), first)

    def test_the_job_lock_prevents_concurrent_runs_of_a_job(self):
        clients, tokens, skipped = self.clients("Job lock", "run_exclusively", 8), [], threading.Semaphore(0)

        def job(token):
            tokens.append(token)
            for _ in clients[1:]:
                self.assertTrue(skipped.acquire(timeout=PATIENCE_S))
        at_once(lambda number: clients[number]("report", job) or skipped.release(), len(clients))
        self.assertTrue(clients[0]("report", tokens.append))
        self.assertEqual(len(tokens), 2)
        self.assertLess(*tokens)
