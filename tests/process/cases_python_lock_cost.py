"""Counts the requests of the Python library's locks when the waiters are spread over many client objects (stores).

The number of polls depends on the time that passes, so the library runs against its in-memory store on a simulated clock.
"""

import heapq
import itertools
import os
import random
import sys
import unittest

from harness import ROOT

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402
from ashlar._contention import Wait  # noqa: E402
from ashlar._locks import Lease  # noqa: E402
from ashlar._rules import Try  # noqa: E402
from ashlar._waits import NEXT_WRITE  # noqa: E402

LATENCY, TURN = 0.001, 0.01  # The mean latency of a request and the time for which a worker holds the lock, in seconds.


class Cost(unittest.TestCase):
    def begin(self, stores):
        self.now, self.requests, self.agenda, self.numbers = 0.0, 0, [], itertools.count()
        self.addCleanup(random.seed)
        random.seed(1)
        tables = []
        for _ in range(stores):
            store = self.enterContext(ashlar.connect("memory://%s-%d" % (self._testMethodName, stores)))
            store.create_table("jobs", resolver="serial")
            store._core.clock = store._core.lock_waiters.clock = lambda: self.now
            tables.append(store.table("jobs"))
        self.answer = store._core.answer
        return tables

    def after(self, seconds, action):
        heapq.heappush(self.agenda, (self.now + seconds, next(self.numbers), action))

    def advance(self, steps, response=None):
        try:
            step = steps.send(response)
        except StopIteration:
            return
        if isinstance(step, Try):
            self.after(LATENCY * random.uniform(0.5, 1.5), lambda: self.respond(steps, step))
        elif isinstance(step, Wait):
            once = [steps]
            for schedule in step.future.add_done_callback, lambda wake: self.after(step.seconds, wake):
                schedule(lambda *_: self.after(0, lambda: once and self.advance(once.pop())))
        else:
            self.after(step, lambda: self.advance(steps))

    def respond(self, steps, request):
        good, bad = self.answer(request.frame(request.span))
        self.requests += NEXT_WRITE not in good  # Do not count wait_for_write. A real node would hold that call open, whereas the in-memory store is polled.
        self.advance(steps, (good, bad))

    def run_all(self, workers):
        for steps in workers:
            self.advance(steps)
        while self.agenda:
            self.now, _, action = heapq.heappop(self.agenda)
            action()

    def work(self, table, turns, times=1, delay=0.0):
        """Takes the lock `times` times, and appends the start and end of each hold to `turns`."""
        yield delay
        for _ in range(times):
            lease = Lease(table._calls, "job", 3600, None)
            yield from lease.lock(None)
            began = self.now
            yield TURN
            yield from lease.release()
            turns.append((began, self.now))

    def test_taking_the_lock_costs_at_most_15_requests_with_100_waiters(self):
        for stores in 1, 4, 20, 100:
            with self.subTest(stores):
                tables, turns = self.begin(stores), []
                self.run_all(self.work(tables[at % stores], turns) for at in range(100))
                self.assertEqual(len(turns), 100)
                self.assertLessEqual(self.requests / 100, 15)
                self.assertLess(max(later[0] - earlier[1] for earlier, later in zip(turns, turns[1:])), 0.7)

    def test_a_single_waiter_gets_the_lock_as_soon_as_it_is_released(self):
        turns = []
        self.run_all(self.work(table, turns) for table in self.begin(2))
        self.assertLess(turns[1][0] - turns[0][1], 10 * LATENCY)

    def test_the_lock_waiters_of_a_busy_client_do_not_starve_the_waiters_of_another_client(self):
        (busy, other), turns = self.begin(2), []
        self.run_all([*(self.work(busy, [], times=40) for _ in range(5)), self.work(other, turns, delay=0.1)])
        self.assertLess(turns[0][0], 1)

    def test_a_worker_that_takes_the_lock_again_and_again_does_not_starve_a_waiter_and_loses_little_time(self):
        (busy, other), own, turns = self.begin(2), [], []
        self.run_all([self.work(busy, own, times=400), self.work(other, turns, delay=0.1)])
        self.assertLess(turns[0][0], 0.6)
        self.assertLess(own[-1][1], 1.1 * 400 * (TURN + 2 * LATENCY))
