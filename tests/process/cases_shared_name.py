"""Tests the CLI and the C++ library with one host name that resolves to several nodes, like a headless service in Kubernetes."""

import contextlib
import os
import socket
import subprocess
import sys
import unittest

from harness import ASHLAR, BUILD, PATIENCE_S, ROOT, Workspace, clean_environment, command_again, wait_until

sys.path.append(os.path.join(ROOT, "tests", "clients"))
from trial import Program  # noqa: E402

BUILD_TARGET = "daemons"
PROGRAM = os.path.join(BUILD, "tests", "clients", "client_program_cpp")
WITH_HOSTS = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']
# getaddrinfo sorts addresses by their common prefix with 127.0.0.1, so it returns these two in this order.
FIRST, MEMBER = "127.0.0.2", "127.0.0.4"


class SharedHostName(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        hosts = "127.0.0.1 localhost\n%s ashlar.test\n%s ashlar.test\n::1 both.test\n%s both.test\n" % (FIRST, MEMBER, MEMBER)
        self.named = [*WITH_HOSTS, self.workspace.file("hosts", hosts)]
        if subprocess.run([*self.named, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("a mount namespace with its own hosts file needs root")
        self.member = self.workspace.daemon("member", listen__clients=MEMBER + ":0", listen__admin=MEMBER + ":0").start()
        self.ports = self.member.client_port, self.member.admin_port

    def ashlar(self, *words, host="ashlar.test"):
        environment = clean_environment(ASHLAR_ENDPOINTS="%s:%d" % (host, self.ports[0]), ASHLAR_ADMIN="%s:%d" % (host, self.ports[1]),
                                        ASHLAR_TIMEOUT="30s")
        return command_again(lambda: subprocess.run([*self.named, ASHLAR, *words], capture_output=True, env=environment, timeout=2 * PATIENCE_S))

    def printed(self, *words):
        """Runs the CLI and returns its output. Retries if, on a busy machine, even the healthy node misses the two-second limit for
        the CLI's first call."""
        def run():
            done = self.ashlar(*words)
            return None if b"at %s (no answer)" % MEMBER.encode() in done.stderr else done
        done = wait_until("a timely greeting", run)
        self.assertEqual(done.returncode, 0, (words, done.stderr))
        return done.stdout.decode()

    def assert_the_library_reaches_the_member(self, timeout_ms):
        program = Program([*self.named, PROGRAM])
        program.patience = PATIENCE_S
        self.addCleanup(program.stop)
        program.ask("connect", nodes=["ashlar.test:%d" % self.ports[0]], timeout_ms=timeout_ms)
        found = wait_until("a get", lambda: program.told({"do": "get", "table": "default", "key": "cup"}).get("ok"))
        self.assertEqual(found["value"], "tea")

    def test_a_node_that_hangs_is_skipped(self):
        self.assertEqual(self.ashlar("put", "cup", "tea", host=MEMBER).returncode, 0)
        with contextlib.ExitStack() as listeners:
            for port in self.ports:
                listeners.enter_context(socket.create_server((FIRST, port), backlog=128))
            self.assertEqual(self.printed("get", "cup").strip(), "tea")
            self.assertIn("default", self.printed("table", "list"))
            self.assert_the_library_reaches_the_member(timeout_ms=4000)

    def test_a_node_that_has_not_joined_is_skipped(self):
        self.workspace.daemon("waiting", listen__clients="%s:%d" % (FIRST, self.ports[0]), listen__admin="%s:%d" % (FIRST, self.ports[1]),
                              listen__peers=FIRST + ":0", listen__background=FIRST + ":0", cluster__initial_size=3).start()
        self.assertEqual(self.ashlar("get", "cup", host=FIRST).returncode, 4)
        self.assertEqual(self.ashlar("put", "cup", "tea", host=MEMBER).returncode, 0)
        wait_until("a get", lambda: self.ashlar("get", "cup").stdout.strip() == b"tea")
        wait_until("the tables", lambda: b"default" in self.ashlar("table", "list").stdout)
        # Only the node `member` can answer "not safe to stop", which shows that the CLI skipped the node `waiting`.
        wait_until("the check", lambda: b"not safe to stop" in self.ashlar("node", "safe-to-stop", "member").stderr)
        self.assert_the_library_reaches_the_member(timeout_ms=30000)

    def test_an_admin_job_runs_at_every_address_of_a_host_name_but_only_once_on_a_dual_stack_node(self):
        self.assertIn(b"ashlar.test:%d at %s (Connection refused)" % (self.ports[1], FIRST.encode()), self.ashlar("scrub").stderr)
        done = self.ashlar("scrub", host="both.test")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn(b"did not answer", done.stderr)
