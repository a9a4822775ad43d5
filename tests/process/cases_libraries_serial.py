"""The client libraries on real nodes with serial tables: races have one winner, no update is lost or applied twice, and a lock
protects a file."""

import concurrent.futures
import os
import pathlib
import signal
import socketserver
import sys
import threading

import libraries
from cases_libraries import programs
from harness import PATIENCE_S, ROOT, wait_until

# Runs the Python test program with a clock that is off by the given number of seconds.
WRONG_CLOCK = """
import runpy, sys, time
off, sys.path[0] = int(sys.argv[1]), sys.argv[2]
time.time_ns = lambda right=time.time_ns: right() + off * 10**9
time.time = lambda: time.time_ns() / 1e9
runpy.run_path(sys.argv[2] + "/program.py")
"""


class FencedFile:
    """A file that holds a number and rejects a writer whose fencing token is lower than the highest that it has seen. The callback
    `entered` runs each time a lock holder has read the file."""

    def __init__(self, path, entered):
        self.path, self.entered, self.lock = pathlib.Path(path), entered, threading.Lock()
        self.path.write_text("0")
        self.highest, self.readers, self.writers = 0, [], []

    def door(self, program):
        """Starts a TCP server through which the clients of one test program read and write the file. tests/clients/README.md
        describes the protocol under the command `fenced`."""
        def visit(plug, *_):
            with plug.makefile() as lines:
                token = int(lines.readline())
                with self.lock:
                    self.highest, number = max(self.highest, token), self.path.read_text()
                    self.readers.append(token)
                    place = len(self.readers)
                self.entered(place, program, token)
                plug.sendall(number.encode() + b"\n")
                number = lines.readline().strip()
                with self.lock:
                    taken = token == self.highest
                    if taken:
                        self.path.write_text(number)
                        self.writers.append(token)
                plug.sendall(b"ok\n" if taken else b"refused\n")
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), visit)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server


class WithSerialTable(libraries.EachLibrary):
    tables = {"t": "--resolver serial", "plain": ""}

    def leader(self, key):
        name = self.cli.json("key", "explain", "-t", "t", key)[1]["replicas"][0]["name"]
        return [daemon.name for daemon in self.cluster.daemons].index(name)

    def all_at_once(self, work):
        """Calls `work(program, index)` concurrently for the program of each library, and returns the results."""
        all_of_them = [self.connected(command) for _, command in programs()]
        for program in all_of_them:
            program.patience = 4 * PATIENCE_S
        with concurrent.futures.ThreadPoolExecutor(len(all_of_them)) as threads:
            return list(threads.map(work, all_of_them, range(len(all_of_them))))


class Serial(WithSerialTable):
    def test_only_one_of_many_concurrent_creates_wins(self):
        seats = ["seat-%d" % at for at in range(5)]
        wishes = [(seat, at) for seat in seats for at in range(5)]
        told = self.all_at_once(lambda program, place: program.ask("many", calls=[
            {"do": "create", "key": seat, "value": "%d %d" % (place, at)} for seat, at in wishes]))
        winners = [[seat, "%d %d" % (place, at)] for place, answers in enumerate(told) for (seat, at), one in zip(wishes, answers) if "ok" in one]
        found = self.connected(next(programs())[1]).ask("get_many", keys=seats)
        self.assertEqual(sorted(winners), [[seat, one["value"]] for seat, one in zip(seats, found)])
        self.assertEqual({one.get("error") for answers in told for one in answers}, {None, "key_taken"})

    def test_updates_are_applied_at_most_once_while_the_leader_is_killed(self):
        leader, made, unknown, killed = self.leader("stock"), [], [], threading.Event()

        def work(program, place):
            rounds, more = 0, 3
            while more:
                more, rounds = more - killed.is_set(), rounds + 1
                marks = ["%d.%d.%d " % (place, rounds, at) for at in range(3)]
                for mark, one in zip(marks, program.ask("many", calls=[{"do": "update", "key": "stock", "add": mark} for mark in marks])):
                    if one.get("error") != "unavailable":
                        self.assertIn(one.get("error"), (None, "outcome_unknown"), one)
                        (made if "ok" in one else unknown).append(mark.strip())
                if rounds == 3 and not place:
                    self.cluster.kill(leader)
                    killed.set()
                elif rounds == 30:  # Stop growing the value before it exceeds the size limit of an entry.
                    killed.wait(PATIENCE_S)
        self.all_at_once(work)
        there = self.connected(next(programs())[1]).ask("get", key="stock")["value"].split()
        self.assertEqual(sorted(mark for mark in there if mark not in unknown), sorted(made))
        self.assertEqual(len(there), len(set(there)))
        self.assertGreater(len(made), len(unknown) + 10)

    def test_increments_of_all_libraries_are_applied_once_and_respect_the_maximum(self):
        told = self.all_at_once(lambda program, _: program.ask("many", calls=[{"do": "increment", "key": "limited", "max": "30"}] * 40))
        answers = sum(told, [])
        self.assertEqual(sorted(int(one["ok"]) for one in answers if "ok" in one), list(range(1, 31)))
        self.assertEqual({(one["error"], one["value"]) for one in answers if "ok" not in one}, {("out_of_bounds", "30")})

    def test_settle_determines_the_outcome_of_an_increment_that_failed_to_reach_a_majority(self):
        def check(name, program):
            key = "counted-" + name
            program.ask("increment", key=key, by="5")
            for number in {0, 1, 2} - {self.leader(key)}:
                self.cluster.pause(number)
            said = program.told({"do": "increment", "key": key, "timeout_ms": 2000})
            self.cluster.heal()
            self.assertIn(said.get("error"), ("outcome_unknown", "unavailable"), said)
            result = said["error"] == "outcome_unknown" and program.ask("settle")
            self.assertIn((result, program.ask("get", key=key)["value"]), (("6", "6"), (False, "5")))
        self.each(check)

    def test_settle_determines_the_outcome_of_a_write_that_failed_to_reach_a_majority(self):
        def check(name, program):
            key = "settled-" + name
            program.ask("get", key=key)
            others = [number for number in range(3) if number != self.leader(key)]
            for number in others:
                self.cluster.pause(number)
            said = program.told({"do": "create", "key": key, "value": "tea", "timeout_ms": 2000})
            self.cluster.heal()
            self.assertIn(said.get("error"), ("outcome_unknown", "unavailable"), said)
            made = said["error"] == "outcome_unknown" and program.ask("settle")
            self.assertEqual(program.ask("get", key=key)["exists"], made)
        self.each(check)

    def test_an_operation_that_the_table_does_not_support_is_refused_with_a_reason(self):
        def check(_name, program):
            self.assertIn("--resolver serial", program.ask("create", table="plain", key="a", value="tea", fails="rejected")["detail"])
            self.assertIn("quorum", program.ask("put", key="a", value="tea", consistency="one", fails="rejected")["detail"])
            self.assertIn("serial", program.ask("get", key="a", touch_s=60, fails="rejected")["detail"])
            program.ask("put", key="a", value="tea", consistency="quorum")
        self.each(check)

    def test_a_lock_outlives_its_ttl_while_its_holder_renews_it(self):
        def work(program, place):
            key, other = "renewed-%d" % place, self.connected(program.command)
            token = program.ask("lock", key=key, ttl_s=15)
            other.ask("lock", key=key, ttl_s=15, wait_ms=17_000, fails="key_taken")
            program.ask("release")
            self.assertGreater(other.ask("lock", key=key, ttl_s=15, wait_ms=0), token)
        self.all_at_once(work)

    def test_fencing_tokens_increase_even_if_the_clocks_of_the_clients_are_wrong(self):
        tokens = []
        for off in (0, 7200, -7200, 0):
            program = self.connected([sys.executable, "-c", WRONG_CLOCK, str(off), os.path.join(ROOT, "clients", "python", "tests")])
            tokens.append(program.ask("lock", key="clocks", ttl_s=60))
            program.ask("update", key="clocks-count", add="x", **({"ttl_s": 3600} if not tokens[1:] else {}))
            program.ask("release")
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual(program.ask("get", key="clocks-count")["value"], "xxxx")

    def test_the_libraries_of_the_last_release_can_use_a_serial_table(self):
        """The old libraries write with a causal context. They must get a conflict if the key has changed since their read, even if
        the key was missing then."""
        def check(name, old):
            key = "released-" + name
            for there in ("first", "second"):
                old.ask("get", key=key)
                new.ask("put", key=key, value=there)
                self.assertEqual(old.ask("save", key=key, value="lost", fails="rejected")["code"], 9)
                self.assertFalse(old.ask("save_if_unchanged", key=key, value="lost"))
            old.ask("update", key=key, add="!")
            self.assertEqual(new.ask("get", key=key)["value"], "second!")
            old.ask("put_many", items=[[key, "tea"]])
            old.ask("put", key=key, value="milk")
            self.assertEqual([old.ask("get", key=key)["value"], old.ask("remove", key=key)], ["milk", True])
            new.ask("create", key=key, value="free again")
        new = self.connected(next(programs())[1])
        self.each(check, libraries.released_programs(self.workspace))


class FencingTokens(WithSerialTable):
    def test_fencing_tokens_protect_a_file_while_the_leader_is_killed_and_a_lock_holder_is_paused(self):
        leader, libraries_here, paused = self.leader("file"), len(list(programs())), []

        def entered(place, program, token):
            if place == 15:
                self.cluster.kill(leader)
            if place == 30:
                paused.append(token)
                program.process.send_signal(signal.SIGSTOP)
                try:
                    wait_until("the next holder", lambda: file.highest > token)
                finally:
                    program.process.send_signal(signal.SIGCONT)

        def work(program, place):
            """Runs this library's share of the 100 clients, each of which takes the lock and writes the file. A client tries again if the
            file rejects its fencing token."""
            left, told = len(range(place, 100, libraries_here)), []
            with file.door(program) as door:
                while left:
                    answers = program.ask("many", calls=[{"do": "fenced", "key": "file", "ttl_s": 3, "wait_ms": 3000 * PATIENCE_S,
                                                          "port": door.server_address[1]}] * left)
                    self.assertEqual([one for one in answers if "ok" not in one], [])
                    told += [tuple(one["ok"]) for one in answers]
                    left -= sum(one["ok"][0] == "ok" for one in answers)
                door.shutdown()
            return told
        file = FencedFile(self.workspace.file("number"), entered)
        told = sum(self.all_at_once(work), [])
        self.assertEqual(file.path.read_text(), "100")
        self.assertEqual(len(set(file.readers)), len(file.readers), "two holders had one token")
        self.assertNotIn(paused[0], file.writers)
        self.assertEqual({lost for verdict, lost in told if verdict == "refused"}, {True}, "who was overtaken hears that the lock was lost")
