"""The Python library's locks with many waiters, with a node that hangs, and across a fork."""

import asyncio
import concurrent.futures
import os
import subprocess
import sys
import unittest
from unittest import mock

from cluster import QUICK, Cluster
from harness import PATIENCE_S, ROOT, Cli, Workspace, clean_environment, wait_until

PYTHON = os.path.join(ROOT, "clients", "python")
sys.path.append(PYTHON)
import ashlar  # noqa: E402
import ashlar.aio  # noqa: E402
from ashlar._waits import CROWD_PAUSES, LockWaiter  # noqa: E402

CHILD_LEAVES_THE_LOCK = """
import ashlar, os, sys
jobs = ashlar.connect(timeout=30).table("jobs")
with jobs.lock("forked", ttl=3600) as lock:
    if not os.fork():
        sys.exit(lock.held)
    print(os.wait()[1], lock.held, "forked" in jobs)
"""
CHILD_RELEASES_WITH_ASYNCIO = """
import ashlar.aio, asyncio, os
jobs = ashlar.aio.connect(timeout=30).table("jobs")
loop = asyncio.new_event_loop()
lock = loop.run_until_complete(jobs.lock("forked-task", ttl=3600))
if not os.fork():
    asyncio.run(lock.release())
    os._exit(lock.held)
print(os.wait()[1], lock.held, loop.run_until_complete(jobs.get("forked-task")).exists)
"""
# A program whose child closes all descriptors, as a daemon does, and then opens files that reuse their numbers.
DAEMON = """
import ashlar, ashlar.aio, asyncio, gc, os
jobs, async_jobs = ashlar.connect(timeout=30).table("jobs"), ashlar.aio.connect(timeout=30).table("jobs")
jobs.get("a"), asyncio.new_event_loop().run_until_complete(async_jobs.get("a"))
if not os.fork():
    os.closerange(3, 64)
    files = [os.open(os.devnull, os.O_WRONLY) for _ in range(32)]
    jobs.get("a"), asyncio.run(async_jobs.get("a")), gc.collect()
    os._exit(not all(os.path.samestat(os.fstat(one), os.stat(os.devnull)) for one in files))
print(os.wait()[1])
"""


class Locks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(cls.enterClassContext(Workspace()), **QUICK).start()
        Cli(cls.cluster.daemons[0])("table", "create", "jobs", "--resolver", "serial", ASHLAR_TIMEOUT="30s").check_returncode()
        cls.cluster.wait_table("jobs")
        cls.nodes = [daemon.endpoint for daemon in cls.cluster.daemons]

    def setUp(self):
        self.cluster.heal()
        self.events = []

    def table(self, library=ashlar, **options):
        store = library.connect(self.nodes, **{"timeout": 30, "on_call": self.events.append, **options})
        if library is ashlar:
            self.addCleanup(store.close)
        return store.table("jobs")

    def check_turns(self, tokens):
        """Asserts that 100 holders got increasing fencing tokens, at a cost of at most 15 requests each. Calls that waited are not
        counted: a waiter renews its wait twice a second, so their number depends on the elapsed time."""
        self.assertEqual((len(set(tokens)), tokens), (100, sorted(tokens)))
        self.assertLessEqual(sum(event.seconds < 0.4 for event in self.events), 15 * 100)

    def test_each_lock_acquisition_costs_few_requests_with_100_threads(self):
        jobs, tokens = self.table(), []

        def work(_):
            with jobs.lock("threads", ttl=3600) as lock:
                tokens.append(lock.token)
        with concurrent.futures.ThreadPoolExecutor(100) as threads:
            with jobs.lock("threads", ttl=3600):
                results = threads.map(work, range(100))
            list(results)
        self.check_turns(tokens)

    def test_each_lock_acquisition_costs_few_requests_with_100_asyncio_tasks(self):
        jobs, tokens = self.table(ashlar.aio), []

        async def work():
            async with jobs.lock("tasks", ttl=3600) as lock:
                tokens.append(lock.token)

        async def crowd():
            await asyncio.gather(*(work() for _ in range(100)))
        asyncio.run(crowd())
        self.check_turns(tokens)

    def test_waiters_in_many_clients_each_get_the_lock_once(self):
        tables, tokens = [self.table() for _ in range(8)], []

        def work(at):
            with tables[at % 8].lock("stores", ttl=3600) as lock:
                tokens.append(lock.token)
        with concurrent.futures.ThreadPoolExecutor(24) as threads:
            list(threads.map(work, range(24)))
        self.assertEqual((len(set(tokens)), tokens), (24, sorted(tokens)))

    def test_a_waiter_polls_only_while_the_lock_keeps_passing_between_other_clients(self):
        waiter, polls = LockWaiter(self.table()._calls, b"rivals", 30), []
        for rival in None, b"a", b"a", b"b", None, b"c", b"c", None:
            waiter.observe(rival)
            polls.append(waiter.is_polling)
        self.assertEqual(polls, [False, False, False, True, True, True, False, False])

    def test_a_stopped_event_loop_does_not_block_the_lock_waiters_of_another_loop(self):
        holder, jobs, stopped = self.table().lock("stopped", ttl=3600), self.table(ashlar.aio), asyncio.new_event_loop()
        self.addCleanup(stopped.close)

        async def take(**options):
            await (await jobs.lock("stopped", ttl=3600, **options)).release()
        first = stopped.create_task(take())
        wait_until("the first waiter", lambda: stopped.run_until_complete(asyncio.sleep(0.01)) or any(one.call == "wait_for_write" for one in self.events))
        holder.release()
        with mock.patch("ashlar._locks.Wait", side_effect=AssertionError("it waits for its turn")):
            asyncio.run(take())
        stopped.run_until_complete(first)

    def test_waiters_that_give_up_do_not_hold_up_the_others(self):
        holder, jobs = self.table().lock("given-up", ttl=3600), self.table(ashlar.aio)

        async def use():
            first, second, last = (asyncio.ensure_future(jobs.lock("given-up", ttl=3600)) for _ in range(3))
            await asyncio.sleep(0.01)
            for wait in 0, 0.1:
                with self.assertRaises(ashlar.KeyTaken):
                    await jobs.lock("given-up", ttl=3600, wait=wait)
            second.cancel()
            first.cancel()
            await asyncio.to_thread(holder.release)
            await (await asyncio.wait_for(last, PATIENCE_S)).release()
        asyncio.run(use())

    def test_closing_the_store_ends_all_its_waiters(self):
        store = ashlar.connect(self.nodes, timeout=30)
        with self.table().lock("closed", ttl=3600), concurrent.futures.ThreadPoolExecutor(3) as threads:
            waiters = [threads.submit(store.table("jobs").lock, "closed", ttl=3600) for _ in range(3)]
            wait_until("three waiters", lambda: [len(one.turns) for one in list(store._core.lock_waiters.queues.values())] == [3])
            store.close()
            for one in waiters:
                self.assertIsInstance(one.exception(PATIENCE_S), ashlar.Rejected)

    def test_a_waiter_switches_to_another_node_when_its_node_hangs(self):
        """The waiter must give up on the node long before the store's timeout. The test checks the timeout that the waiter sets on
        its call, not the elapsed time."""
        for library in ashlar, ashlar.aio:
            with self.subTest(library.__name__):
                self.setUp()
                self.check_hanging_node(library)

    def check_hanging_node(self, library):
        key, jobs, allowed = "hangs-" + library.__name__, self.table(library), []
        self.table(on_call=None).put(key, b"of another", ttl=3600)
        jobs._calls.core.report = lambda request, *_: request.wait and allowed.append((request.node, request.span))

        async def take():
            return (await jobs.lock(key, ttl=3600, wait=PATIENCE_S)).token
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            waiter = thread.submit(lambda: jobs.lock(key, ttl=3600, wait=PATIENCE_S).token if library is ashlar else asyncio.run(take()))
            node = wait_until("a wait that allows less than a second", lambda: next((node for node, span in allowed if span < 1), None))
            self.check_release_without(node, key, waiter)

    def check_release_without(self, node, key, waiter):
        self.cluster.pause(self.nodes.index(node))
        try:
            others = [one for one in self.nodes if one != node]
            with ashlar.connect(others, timeout=30, addresses={node: others[0]}) as store:
                store.table("jobs").remove(key)
            self.assertGreater(waiter.result(), 0)
        finally:
            self.cluster.resume(self.nodes.index(node))

    def test_a_waiter_that_polls_switches_to_another_node_when_its_node_hangs(self):
        jobs, allowed = self.table(), []
        self.table(on_call=None).put("polled", b"of another", ttl=3600)
        jobs._calls.core.report = lambda request, *_: request.name == b"get" and allowed.append((request.node, request.span))

        def lose(waiter, rival):
            waiter.losses, waiter.is_polling = 9, True
        with concurrent.futures.ThreadPoolExecutor(1) as thread, mock.patch.object(LockWaiter, "observe", lose):
            waiter = thread.submit(lambda: jobs.lock("polled", ttl=3600, wait=PATIENCE_S).token)
            node = wait_until("a read that allows little time", lambda: next((node for node, span in allowed if span + CROWD_PAUSES[-1] < 1), None))
            self.check_release_without(node, "polled", waiter)

    def run_python(self, program):
        done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                              env=clean_environment(PYTHONPATH=PYTHON, ASHLAR_ENDPOINTS=",".join(self.nodes)))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_a_child_process_does_not_release_its_parents_lock(self):
        for program in CHILD_LEAVES_THE_LOCK, CHILD_RELEASES_WITH_ASYNCIO:
            self.assertEqual(self.run_python(program), "0 True True\n")

    def test_a_daemonised_child_keeps_the_files_that_reuse_its_parents_descriptors(self):
        self.assertEqual(self.run_python(DAEMON), "0\n")
