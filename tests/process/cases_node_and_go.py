"""The Node.js and Go libraries with real nodes: their own test suites, a node that hangs, a host name with several addresses, and
ASHLAR_TLS_BUNDLE."""

import base64
import itertools
import os
import pathlib
import re
import shutil
import socket
import subprocess
import unittest

from cases_client_packages import CLIENTS, go_alone
from cases_libraries import Program, programs
from harness import ASHLAR, PATIENCE_S, Cli, Workspace, clean_environment, closed_port, wait_until
from libraries import EachLibrary
from trial import Skipped, with_hosts

BUILD_TARGET = "daemons"  # tools/test NAME builds the test programs of the libraries first.


def both():
    return [(name, command) for name, command in programs() if name in ("node", "go")]


class OnThreeNodes(EachLibrary):
    tables = {"serial": "--resolver serial", "hourly": "--resolver serial --ttl 1h"}

    def own_tests(self, language, *words, **environment):
        nodes = ",".join(daemon.endpoint for daemon in self.cluster.daemons)
        done = subprocess.run(words, cwd=os.path.join(CLIENTS, language), capture_output=True, text=True, timeout=5 * PATIENCE_S, check=False,
                              env=clean_environment(HOME=self.workspace.path, ASHLAR_ENDPOINTS=nodes, ASHLAR_TEST_NODES=nodes, **environment))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @unittest.skipUnless(shutil.which("node"), "needs Node.js")
    def test_node_js_library_passes_its_own_tests(self):
        self.own_tests("node", "node", "test/in-memory.js")
        self.assertIn("requests a turn", self.own_tests("node", "node", "test/with-nodes.js"))

    @unittest.skipUnless(shutil.which("go"), "needs Go")
    def test_go_library_passes_its_own_tests(self):
        self.assertIn("requests a turn", self.own_tests("go", "go", "test", "-v", "-count=1", "-run", "TestNodes", ".", **go_alone()))

    def test_a_lock_waiter_switches_to_another_node_when_its_node_hangs(self):
        """The call to the hanging node would time out only after 70 seconds, which is longer than the test waits for the result."""
        names = [daemon.name for daemon in self.cluster.daemons]
        for name, command in both():
            with self.subTest(name):
                self.cluster.heal()
                key, program = "held-" + name, Program(command)
                self.addCleanup(program.stop)
                leader = names.index(self.cli.json("key", "explain", "-t", "serial", key)[1]["replicas"][0]["name"])
                program.ask("connect", nodes=[daemon.endpoint for daemon in self.cluster.daemons], timeout_ms=60_000)
                program.ask("put", table="serial", key=key, value="another holder")
                program.ask("start", calls=[{"do": "lock", "table": "serial", "key": key, "ttl_s": 3600, "wait_ms": 600_000}])
                wait_until("the waiter", lambda: [one for one in program.ask("events") if one["call"] == "wait_for_write"])
                self.cluster.pause(leader)
                other = Cli(self.cluster.daemons[(leader + 1) % 3])
                wait_until("the release", lambda: other("remove", "-t", "serial", key).returncode == 0)
                self.assertEqual([list(one) for one in program.ask("finish")], [["ok"]])

    def test_a_lock_waiter_that_polls_switches_to_another_node_when_its_node_hangs(self):
        """The lock changes hands so often that the waiter polls instead of waiting for a write. The node hangs between two polls."""
        names = [daemon.name for daemon in self.cluster.daemons]
        for name, command in both():
            with self.subTest(name):
                self.cluster.heal()
                key, program, holders = "crowd-" + name, Program(command), itertools.count()
                self.addCleanup(program.stop)
                leader = names.index(self.cli.json("key", "explain", "-t", "serial", key)[1]["replicas"][0]["name"])
                program.ask("connect", nodes=[daemon.endpoint for daemon in self.cluster.daemons], timeout_ms=60_000)
                program.ask("put", table="serial", key=key, value="another holder")
                program.ask("start", calls=[{"do": "lock", "table": "serial", "key": key, "ttl_s": 3600, "wait_ms": 600_000}])

                def pauses():
                    program.ask("put", table="serial", key=key, value="holder %d" % next(holders))
                    calls = [one["call"] for one in program.ask("events") if one["call"] in ("get", "wait_for_write")]
                    return "wait_for_write" in calls and calls[-3:] == ["get"] * 3
                wait_until("reads without a wait between them", pauses)
                self.cluster.pause(leader)
                other = Cli(self.cluster.daemons[(leader + 1) % 3])
                wait_until("the release", lambda: other("remove", "-t", "serial", key).returncode == 0)
                self.assertEqual([list(one) for one in program.ask("finish")], [["ok"]])


class OneNameForSeveralNodes(unittest.TestCase):
    long = True  # The case waits for the node that hangs.

    def test_a_node_that_hangs_or_has_not_joined_is_skipped(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        node = workspace.daemon().start()
        for port in (node.client_port, node.admin_port):
            self.addCleanup(socket.create_server(("127.0.0.2", port), backlog=64).close)
        workspace.daemon("new", cluster__initial_size="3", cluster__seeds="127.0.0.3:%d" % closed_port(), listen__peers="127.0.0.3:0",
                         listen__background="127.0.0.3:0", listen__clients="127.0.0.3:%d" % node.client_port,
                         listen__admin="127.0.0.3:%d" % node.admin_port).start()
        hosts = "127.0.0.1 localhost\n127.0.0.3 ashlar.test\n127.0.0.2 ashlar.test\n127.0.0.1 ashlar.test\n"
        for name, command in both():
            with self.subTest(name):
                try:
                    program = Program(with_hosts(command, hosts, workspace.path))
                except Skipped as why:
                    self.skipTest(str(why))
                self.addCleanup(program.stop)
                program.ask("connect", nodes=["ashlar.test:%d" % node.client_port], timeout_ms=24_000)
                program.ask("create_table", name=name, admin="127.0.0.2:{0},ashlar.test:{0}".format(node.admin_port), timeout_ms=36_000)
                program.ask("put", table=name, key="a", value="tea")


class Bundle(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        for folder, words in (("keys", ["init"]), ("keys", ["node", "n1"]), ("keys", ["client", "app"]), ("others", ["init"]), ("others", ["client", "app"])):
            subprocess.run([ASHLAR, "cert", *words, "--dir", cls.workspace.file(folder)], check=True, capture_output=True)
        cls.daemon = cls.workspace.daemon("n1", security__mode="required", security__bundle=cls.workspace.file("keys/node-n1.pem")).start()
        cls.right, cls.others = (cls.workspace.file(name + "/client-app") for name in ("keys", "others"))

    @staticmethod
    def parts(folder):
        return [pathlib.Path(folder, name).read_text() for name in ("authority.crt", "client.crt", "client.key")]

    def outcome(self, command, bundle, folder, **options):
        """Connects with these values of ASHLAR_TLS_BUNDLE and ASHLAR_TLS_DIR. Returns the error of `connect`, or else the result of
        a get."""
        program = Program(["env", "ASHLAR_TLS_BUNDLE=" + bundle, "ASHLAR_TLS_DIR=" + folder, *command])
        try:
            said = program.told({"do": "connect", "nodes": [self.daemon.endpoint], "timeout_ms": 30_000, **options})
            return said if "error" in said else program.told({"do": "get", "table": "default", "key": "a"})
        finally:
            program.stop()

    def test_each_encoding_of_the_bundle_is_accepted_and_takes_precedence_over_the_directory(self):
        ca, certificate, key = self.parts(self.right)
        text = key + self.parts(self.others)[0] + certificate + ca
        forms = (ca + certificate + key, " \n" + text.replace("\n", "\r\n") + " ", text.replace("\n", "\\n"), text.replace("\n", "\\r\\n"),
                 base64.b64encode(text.encode()).decode(), " " + base64.encodebytes(text.replace("\n", "\r\n").encode()).decode())
        encoded = base64.encodebytes(("\ufeff" + text).encode()).decode()
        for whole in (text, encoded):
            forms += (*(whole.replace("\n", mark) for mark in (" ", "", "\\\\n", "\\\\r\\\\n")), '"%s"' % whole.strip(),
                      "'%s'" % whole.replace("\n", "\\n"), "\ufeff" + whole)
        for name, command in both():
            for at, form in enumerate(forms):
                self.assertIn("ok", self.outcome(command, form, self.others), (name, at))

    def test_the_tls_option_takes_precedence_over_the_bundle_and_an_empty_bundle_is_ignored(self):
        for name, command in both():
            self.assertIn("ok", self.outcome(command, "no bundle!", self.others, tls=self.right), name)
            self.assertIn("ok", self.outcome(command, " \n", self.right), name)

    def test_a_bad_bundle_is_refused_and_not_quoted_in_the_error(self):
        ca, certificate, key = self.parts(self.right)
        bad = {"/secret/bundle.pem": "neither PEM", ca + certificate: "no private key", certificate + key: "no CA", ca + key: "no certificate that belongs",
               ca + certificate + self.parts(self.others)[2]: "no certificate that belongs", ca + certificate + key[:-40]: "incomplete",
               ca + certificate + key + key: "private keys", ca.replace("MII", "AAA", 1) + certificate + key: "damaged certificate",
               ca + certificate + key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"): "password"}
        for name, command in both():
            for bundle, reason in bad.items():
                said = self.outcome(command, bundle, self.right)
                self.assertRegex("%s %s" % (said.get("error"), said.get("detail")), "^rejected .*ASHLAR_TLS_BUNDLE .*" + reason, name)
                self.assertEqual([word for word in re.findall(r"\S{16,}", bundle) if word[:16] in said["detail"]], [])
