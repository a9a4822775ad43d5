"""Tests the Java library against real nodes: its README, the parts of its API that the shared client suite does not reach, and TLS."""

import base64
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from cases_languages import QUICK_JVM
from cases_libraries import Program
from harness import ASHLAR, BUILD, PATIENCE_S, ROOT, Cli, Workspace, clean_environment

BUILD_TARGET = "daemons"
PROGRAM = os.path.join(BUILD, "tests", "clients", "client_program_java")
JAR = PROGRAM + ".jar"


@unittest.skipUnless(shutil.which("javac"), "needs a JDK")
class Java(unittest.TestCase):
    def setUp(self):
        if not os.path.exists(PROGRAM):
            self.skipTest("the Java test program is not built: it needs JDK 25 and the target daemons")
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def run_command(self, *words, **environment):
        done = subprocess.run(words, cwd=self.workspace.path, capture_output=True, text=True, timeout=2 * PATIENCE_S, check=False,
                              env=clean_environment(**environment))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start_node(self, tables, **settings):
        node = self.workspace.daemon(**settings).start()
        for table in tables:
            done = Cli(node)("table", "create", *table.split())
            self.assertEqual(done.returncode, 0, done.stderr)
        return node

    def start_program(self, **environment):
        program = Program(["env", *("%s=%s" % one for one in environment.items()), PROGRAM])
        program.patience = PATIENCE_S
        self.addCleanup(program.stop)
        return program


class Plaintext(Java):
    def test_the_readme_example_runs_from_an_executable_jar_that_exits_without_closing_its_store(self):
        node = self.start_node(["playground"])
        with open(os.path.join(ROOT, "clients", "java", "README.md"), encoding="utf-8") as text:
            example = re.findall(r"```java\n(.*?)```", text.read(), re.DOTALL)[0]
        # The default timeout of 2 s may be too short on a busy machine.
        unclosed, count = re.subn(r"try \((Store store) = Ashlar.connect\(\)\)",
                                  r"\1 = Ashlar.builder().timeout(java.time.Duration.ofSeconds(30)).connect();", example)
        self.assertEqual(count, 1)
        quick = ["-J" + word for word in QUICK_JVM]
        self.run_command("javac", *quick, "-proc:none", "-cp", JAR, self.workspace.file("First.java", unclosed))
        shutil.copy(JAR, self.workspace.file("first.jar"))
        self.run_command("jar", *quick, "--update", "--file", "first.jar", "--main-class", "First", "First.class")
        printed = self.run_command("java", *QUICK_JVM, "-jar", "first.jar", ASHLAR_ENDPOINTS=node.endpoint)
        self.assertEqual(printed.splitlines(), re.findall(r"println\(.*\); +// (.*)$", example, re.MULTILINE))

    def test_the_documented_behaviour_holds_on_a_real_node(self):
        node = self.start_node(["serial --resolver serial", "grouped --group-by /"], limits__entry_bytes="1MiB")
        self.run_command("java", *QUICK_JVM, "-cp", JAR, "org.ashlar.tests.RealNode", ASHLAR_ENDPOINTS=node.endpoint)

    def test_a_large_write_to_a_node_that_does_not_read_ends_at_its_timeout(self):
        node, program = self.start_node([]), self.start_program()
        program.ask("connect", nodes=[node.endpoint], timeout_ms=30000)
        program.ask("get", table="default", key="a")
        with node.paused():
            failure = program.ask("save", table="default", key="a", value="x" * 12_000_000, timeout_ms=2000, fails="outcome_unknown")
        self.assertIn("timed out waiting for a response", failure["detail"])
        self.assertFalse(program.ask("get", table="default", key="a")["exists"])


class Tls(Java):
    def start_secure_node(self, bundle):
        self.node = self.workspace.daemon("n1", security__mode="required", security__bundle=self.workspace.file(bundle),
                                          limits__handshake_timeout="1 h").start()  # A JVM is slow in its first handshake.

    def connect(self, program, **options):
        program.ask("connect", nodes=[self.node.endpoint], timeout_ms=60000, **options)
        return program

    def check_served(self, program):
        """The calls run concurrently, so that later connections try to resume the TLS session of the first."""
        program.ask("put", table="default", key="cup", value="x" * 9000)
        replies = program.ask("many", calls=[{"do": "get", "table": "default", "key": "cup"}] * 8)
        self.assertEqual([len(one["ok"]["value"]) for one in replies], [9000] * 8)
        self.assertEqual([one for one in program.ask("events") if one["error"] is not None], [])

    def failure_to_connect(self, program):
        """Returns the first error that is not just a timeout, which a cold JVM may run into on a busy machine."""
        for _ in range(30):
            detail = program.ask("get", table="default", key="cup", timeout_ms=1000, fails="unavailable")["detail"]
            if "TLS failed" in detail:
                break
        return detail

    def test_certificates_come_from_an_option_or_from_the_environment(self):
        for folder, words in (("keys", "init"), ("keys", "node n1"), ("keys", "client app"), ("others", "init"), ("others", "client app")):
            self.run_command(ASHLAR, "cert", *words.split(), "--dir", folder)
        self.start_secure_node("keys/node-n1.pem")
        own, other = self.workspace.file("keys/client-app"), self.workspace.file("others/client-app")
        bundle = self.run_command(ASHLAR, "cert", "client", "app", "--bundle", "--dir", "keys")
        self.check_served(self.connect(self.start_program(ASHLAR_TLS_DIR=own)))
        for form in '"%s"' % bundle.replace("\n", "\\n"), base64.encodebytes(bundle.encode()).decode():
            self.check_served(self.connect(self.start_program(ASHLAR_TLS_BUNDLE=form, ASHLAR_TLS_DIR=other)))

        program = self.start_program(ASHLAR_TLS_BUNDLE=bundle[:-100])
        detail = program.ask("connect", nodes=[self.node.endpoint], timeout_ms=1000, fails="rejected")["detail"]
        self.assertIn("ASHLAR_TLS_BUNDLE contains an incomplete PEM block", detail)
        self.assertEqual([line for line in bundle.splitlines() if line in detail], [])
        self.assertIn("cannot be read", program.ask("connect", nodes=[self.node.endpoint], timeout_ms=1000, tls=own + "/none", fails="rejected")["detail"])
        self.check_served(self.connect(program, tls=own))
        self.assertRegex(self.failure_to_connect(self.connect(program, tls=other)), "TLS failed: .*PKIX")

        refusal = self.connect(self.start_program()).ask("get", table="default", key="cup", fails="rejected")
        self.assertTrue(refusal["not_authorized"] and "ashlar cert client" in refusal["detail"], refusal)

    def test_revoking_the_previous_certificate_after_a_renewal_fails_no_call(self):
        for words in "init", "node n1", "client app":
            self.run_command(ASHLAR, "cert", *words.split(), "--dir", "keys")
        self.start_secure_node("keys/node-n1.pem")
        operator = {"ASHLAR_ADMIN": self.node.admin_endpoint, "ASHLAR_TLS_DIR": self.workspace.file("keys/client-admin")}
        program = self.connect(self.start_program(), tls=self.workspace.file("keys/client-app"))
        self.check_served(program)
        for words in "renew app", "revoke app --older":
            self.run_command(ASHLAR, "cert", *words.split(), "--dir", "keys", **operator)
        for _ in range(3):
            self.assertTrue(program.ask("get", table="default", key="cup")["exists"])
        self.run_command(ASHLAR, "cert", "revoke", "app", "--dir", "keys", **operator)
        self.assertIn("has been revoked", program.ask("get", table="default", key="cup", fails="rejected")["detail"])

    @unittest.skipUnless(shutil.which("openssl"), "there is no openssl command here")
    def test_the_key_formats_of_cert_manager_are_read_and_the_host_name_is_verified(self):
        def issue(name, new_key, subject):
            os.mkdir(self.workspace.file(name))
            for words in (new_key % (name + "/tls.key"), "req -new -key %s/tls.key -out request -subj /O=ashlar/%s" % (name, subject),
                          "x509 -req -in request -CA ca.crt -CAkey ca.key -out %s/tls.crt -extfile extensions" % name):
                self.run_command("openssl", *words.split())
            shutil.copy(self.workspace.file("ca.crt"), self.workspace.file(name))
            return pathlib.Path(self.workspace.file(name))

        self.workspace.file("extensions", "subjectAltName=IP:127.0.0.1\n")
        self.run_command("openssl", *"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.crt -subj /CN=ca".split())
        node = issue("node", "genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out %s", "OU=node/CN=n1")
        os.chmod(self.workspace.file("n1.pem", "".join((node / name).read_text() for name in ("tls.key", "tls.crt", "ca.crt"))), 0o600)
        self.start_secure_node("n1.pem")
        program = self.start_program()
        for name, label, new_key in (("rsa", "RSA PRIVATE KEY", "genrsa -traditional -out %s 2048"),
                                     ("ec", "EC PRIVATE KEY", "ecparam -genkey -name prime256v1 -out %s"),
                                     ("ed", "BEGIN PRIVATE KEY", "genpkey -algorithm ed25519 -out %s")):
            with self.subTest(name):
                folder = issue(name, new_key, "OU=client/CN=app")
                self.assertIn(label, (folder / "tls.key").read_text())
                self.check_served(self.connect(program, tls=str(folder)))
        program.ask("connect", nodes=["localhost:%d" % self.node.client_port], timeout_ms=60000, tls=str(folder))
        self.assertIn("matching localhost", self.failure_to_connect(program))
