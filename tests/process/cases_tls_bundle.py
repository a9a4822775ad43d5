"""Tests ASHLAR_TLS_BUNDLE in the CLI and in the C++ library, and `ashlar cert client --bundle`, which prints a value for it."""

import base64
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

from harness import ASHLAR, BUILD, PATIENCE_S, ROOT, Cli, Workspace, clean_environment, wait_until

sys.path.append(os.path.join(ROOT, "tests", "clients"))
from trial import Program  # noqa: E402

BUILD_TARGET = "daemons"
PROGRAM = os.path.join(BUILD, "tests", "clients", "client_program_cpp")


def blocks_of(text):
    return re.findall(r"-----BEGIN .*?-----END [A-Z ]+-----\n", text, re.S)


class Bundles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.folder = cls.workspace.file("keys")
        cls.cert("init")
        cls.cert("node", "n1")
        cls.bundle = cls.cert("client", "web", "--bundle").stdout
        cls.admin = cls.folder + "/client-admin"
        cls.node = cls.workspace.daemon("n1", security__mode="required", security__bundle=cls.folder + "/node-n1.pem").start()
        cls.cli = Cli(cls.node)

    @classmethod
    def cert(cls, *words, check=True):
        return subprocess.run([ASHLAR, "cert", *words, "--dir", cls.folder], check=check, capture_output=True, text=True,
                              env=clean_environment(), timeout=PATIENCE_S)

    def user(self, *words, **environment):
        code, document = self.cli.json("acl", *words, **environment)
        self.assertEqual(code, 0, document)
        return document["you"]["user"]

    def library(self, **environment):
        program = Program(["env", *("%s=%s" % one for one in environment.items()), PROGRAM])
        program.patience = PATIENCE_S
        self.addCleanup(program.stop)
        return lambda do, **fields: program.ask(do, nodes=[self.node.endpoint], timeout_ms=60000, **fields)

    def test_the_printed_bundle_consists_of_the_clients_key_certificate_and_ca(self):
        files = [pathlib.Path(self.folder, "client-web", name) for name in ("client.key", "client.crt", "authority.crt")]
        self.assertEqual(self.bundle, "".join(file.read_text() for file in files))
        self.assertEqual(self.cert("client", "web", "--bundle").stdout, self.bundle, "an existing client keeps its certificate")
        self.assertEqual(json.loads(self.cert("client", "web", "--bundle", "--json").stdout)["bundle"], self.bundle)
        first, renewed = (self.cert("client", "batch", "--bundle", *more).stdout for more in ([], ["--renew"]))
        self.assertNotEqual(first, renewed)
        self.assertEqual(self.user(ASHLAR_TLS_BUNDLE=renewed), "batch")

    def test_a_revoked_certificate_is_not_printed(self):
        self.cert("client", "thief")
        revoked = self.cli("cert", "revoke", "thief", "--dir", self.folder, ASHLAR_TLS_DIR=self.admin)
        self.assertEqual(revoked.returncode, 0, revoked.stderr)
        done = self.cert("client", "thief", "--bundle", check=False)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("has been revoked", done.stderr)

    def test_every_order_and_encoding_of_the_bundle_is_accepted(self):
        crlf = self.bundle.replace("\n", "\r\n")
        forms = ["".join(order) for order in itertools.permutations(blocks_of(self.bundle))]
        forms += [" \n\t" + self.bundle + " \n", crlf, self.bundle.replace("\n", "\\n"), self.bundle.replace("\n", "\\r\\n"),
                  base64.b64encode(self.bundle.encode()).decode(), " %s\n" % base64.encodebytes(crlf.encode()).decode(),
                  base64.encodebytes((self.bundle + "x").encode()).decode().replace("\n", "\\n"),
                  base64.b64encode((self.bundle + "xx").encode()).decode()]
        encoded = base64.b64encode(self.bundle.encode()).decode()
        forms += [self.bundle.replace("\n", line_break) for line_break in (" ", "", "\\\\n")]
        forms += [wrapping % text for wrapping in ('"%s"', "'%s'", "\ufeff%s") for text in (self.bundle, encoded)]
        for form in forms:
            self.assertEqual(self.user(ASHLAR_TLS_BUNDLE=form), "web", form)

    def test_the_tls_bundle_variable_overrides_other_variables_but_not_an_option(self):
        self.assertEqual(self.user(ASHLAR_TLS_BUNDLE=self.bundle, ASHLAR_TLS_DIR=self.admin, ASHLAR_KEYS=self.admin), "web")
        for option in "--tls-dir", "--keys":
            self.assertEqual(self.user(option, self.admin, ASHLAR_TLS_BUNDLE="not read"), "admin")
        for empty in "", " \n":
            self.assertEqual(self.user(ASHLAR_TLS_BUNDLE=empty, ASHLAR_TLS_DIR=self.admin), "admin")

    def test_commands_that_open_their_own_connections_use_the_bundle(self):
        for words in (["put", "k", "v"], ["bench", "--for", "1s", "--keys", "5", "--connections", "1"], ["scrub"]):
            done = self.cli(*words, ASHLAR_TLS_BUNDLE=self.bundle)
            self.assertEqual(done.returncode, 0, (words, done.stderr))
        wait_until("a completion", lambda: b"default" in self.cli("--complete", "get", "--table", "", ASHLAR_TLS_BUNDLE=self.bundle).stdout)

    def test_a_bad_bundle_is_explained_and_never_quoted(self):
        key, own, authority = blocks_of(self.bundle)
        other_key = blocks_of(self.cert("client", "admin", "--bundle").stdout)[0]
        lines = own.splitlines(keepends=True)
        for bad, reason in (("hunter2!", "neither PEM text nor"), (base64.b64encode(b"hunter2").decode(), "neither PEM text nor"),
                            (own + authority, "no private key"), (key, "no certificate"), (key + own, "no CA certificate"),
                            (self.bundle[:-100], "truncated"), (other_key + own + authority, "none of its certificates belongs"),
                            (other_key + self.bundle, "more than one private key"), (key + "".join(lines[:2] + lines[3:]) + authority, "damaged"),
                            (self.bundle.replace("PRIVATE", "ENCRYPTED PRIVATE"), "passphrase")):
            done = self.cli("get", "k", ASHLAR_TLS_BUNDLE=bad, ASHLAR_TLS_DIR=self.admin)
            said = (done.stdout + done.stderr).decode()
            self.assertEqual(done.returncode, 2, said)
            self.assertRegex(said, "ASHLAR_TLS_BUNDLE cannot be used: [^.]*" + reason)
            self.assertEqual([part for part in ["web", "hunter2", *bad.splitlines()] if part in said], [])
        self.assertIn(b"ASHLAR_TLS_BUNDLE cannot be used", self.cli("bench", ASHLAR_TLS_BUNDLE="hunter2").stderr)

    def test_the_cpp_library_uses_the_bundle(self):
        ask = self.library(ASHLAR_TLS_BUNDLE=base64.b64encode(self.bundle.encode()).decode(), ASHLAR_TLS_DIR="/nothing")
        ask("connect")
        ask("put", table="default", key="cpp", value="tea")
        ask = self.library(ASHLAR_TLS_BUNDLE="hunter2")
        refusal = ask("connect", fails="rejected")["detail"]
        self.assertTrue("ASHLAR_TLS_BUNDLE cannot be used" in refusal and "hunter2" not in refusal, refusal)
        ask("connect", tls=self.admin)
        self.assertEqual(ask("get", table="default", key="cpp")["value"], "tea")
        ask = self.library(ASHLAR_TLS_BUNDLE="", ASHLAR_TLS_DIR=self.admin)
        ask("connect")
        ask("ping")
