"""Tests how a node handles signals, closed standard descriptors, and a log pipe that nobody reads."""

import fcntl
import os
import signal
import unittest

from client import *  # noqa: F403
from harness import PATIENCE_S, READY, Cli, Workspace, closed_port, wait_until

F_SETPIPE_SZ = 1031


class Signals(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def serves(self, daemon):
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"k", value=b"v", overwrite=True))
            self.assertEqual(store.get(GetRequest(table="default", key=b"k")).values[0].value, b"v")

    def setting(self, daemon, name):
        with Operator(daemon.admin_port) as operator:
            return next(entry.text for entry in operator.config(admin.ConfigRequest()).entries if entry.name == name)

    def test_sighup_reloads_the_configuration(self):
        daemon = self.workspace.daemon(limits__idle_timeout="10 min").start()
        daemon.settings.update({"log.level": "debug", "node.rack": "r9", "limits.idle_timeout": "8 s"})
        daemon.write_config()
        daemon.process.send_signal(signal.SIGHUP)
        daemon.wait_told("was reloaded", "log.level is debug (was info)", "limits.idle_timeout is 8 s", "require a restart: node.rack")
        self.assertEqual([self.setting(daemon, name) for name in ("log.level", "limits.idle_timeout", "node.rack")], ["debug", "8 s", "rack1"])
        self.assertEqual(int(Cli(daemon).json("status", "--counters")[1]["counters"]["reloads_refused"]), 0)
        self.serves(daemon)
        with raw_connection(daemon.client_port) as idle:
            self.assertEqual(read_all(idle), b"", "closed by the new limit")
        self.assertEqual(daemon.terminate(), 0)

    def test_sighup_with_an_invalid_configuration_changes_nothing(self):
        daemon = self.workspace.daemon().start()
        with open(daemon.config, "a") as out:
            out.write("log.levle: debug\n")
        daemon.process.send_signal(signal.SIGHUP)
        daemon.wait_told("nothing was changed", "did you mean log.level?")
        self.serves(daemon)
        self.assertEqual(self.setting(daemon, "log.level"), "info")
        self.assertEqual(int(Cli(daemon).json("status", "--counters")[1]["counters"]["reloads_refused"]), 1)

    def test_several_stop_signals_at_once_still_cause_a_clean_shutdown(self):
        daemon = self.workspace.daemon().start()
        # The signals are queued while the process is stopped, and arrive together.
        for number in (signal.SIGSTOP, signal.SIGTERM, signal.SIGINT, signal.SIGTERM, signal.SIGCONT):
            daemon.process.send_signal(number)
        self.assertEqual(daemon.process.wait(PATIENCE_S), 0)
        self.assertNotIn("exiting immediately", daemon.log())

    def test_unused_signals_are_ignored(self):
        daemon = self.workspace.daemon().start()
        for number in (signal.SIGUSR1, signal.SIGUSR2, signal.SIGPIPE, signal.SIGXFSZ, signal.SIGTTOU):
            daemon.process.send_signal(number)
        self.serves(daemon)
        self.assertEqual(daemon.terminate(), 0)

    def test_closed_standard_descriptors_are_not_reused_for_files(self):
        """If descriptor 2 were reused, the node's log would go into the first file that it opens."""
        ready = self.workspace.file("ready")
        for closed in ("2>&-", "<&- >&- 2>&-"):
            with self.subTest(closed):
                daemon = self.workspace.daemon()
                daemon.command = ["sh", "-c", 'exec "$@" ' + closed, "sh", *daemon.command, "--ready-file", ready]
                daemon.launch()
                wait_until("ashlard to serve", lambda: os.path.exists(ready))
                with open(ready) as told:
                    self.assertTrue(told.read().startswith("ready: clients "))
                with open(os.path.join(daemon.data, "lock")) as lock:
                    self.assertEqual(lock.read(), "%d\n" % daemon.process.pid)
                for number in range(3):
                    self.assertNotIn(daemon.data, os.readlink("/proc/%d/fd/%d" % (daemon.process.pid, number)))
                self.assertEqual(daemon.terminate(), 0)
                self.assertFalse(os.path.exists(ready), "it names ports of a node that is gone")

    def test_a_log_that_nobody_reads_blocks_no_client(self):
        fifo = self.workspace.file("log")
        os.mkfifo(fifo)
        reading = os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reading)
        fcntl.fcntl(reading, F_SETPIPE_SZ, 4096)
        daemon = self.workspace.daemon(log__level="debug")
        daemon.command = ["sh", "-c", 'exec "$@" 2>"$0"', fifo, *daemon.command]
        daemon.start()
        made = 0
        with Operator(daemon.admin_port) as operator:
            # Each change logs at least one line, so the 4 KiB pipe soon fills up.
            for made in range(60):
                operator.create_table(admin.CreateTableRequest(name="t%d" % made))
                operator.drop_table(admin.DropTableRequest(name="t%d" % made))
        self.serves(daemon)
        said = b""

        def all_said():
            nonlocal said
            try:
                said += os.read(reading, 65536)
            except BlockingIOError:
                pass
            return b"t%d'" % made in said or b"t%d " % made in said
        wait_until("the lines that waited", all_said)
        self.assertGreater(len(said), 4096, "the pipe was full")
        self.assertEqual(daemon.terminate(), 0)

    def test_if_two_nodes_start_on_the_same_port_one_fails_before_loading_its_data(self):
        """The conflict must be found before either node has loaded its data and begun to listen."""
        endpoint = "127.0.0.1:%d" % closed_port()
        first = self.workspace.daemon("first", listen__clients=endpoint).start()
        self.assertEqual(first.terminate(), 0)
        for _ in range(5):
            both = [self.workspace.daemon(name, listen__clients=endpoint) for name in ("first", "second")]
            for daemon in both:
                daemon.launch()
            wait_until("a decision", lambda: any(not daemon.alive() for daemon in both) and any(READY.search(daemon.log()) for daemon in both))
            loser = next(daemon for daemon in both if not daemon.alive())
            self.assertEqual(loser.process.returncode, 1, loser.log())
            self.assertIn(endpoint, loser.log())
            self.assertNotIn("ms: ", loser.log(), "before it has recovered anything")
            for daemon in both:
                daemon.kill()

    def test_status_counts_lost_log_lines(self):
        daemon = self.workspace.daemon().start()
        code, status = Cli(daemon).json("status", "--counters")
        counters = {counter["name"]: counter for counter in status["counters"]} if isinstance(status["counters"], list) else status["counters"]
        self.assertIn("log_lines_lost", counters)
