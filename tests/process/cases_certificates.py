"""Renewed certificates and certificates from a company's CA. A node loads new files by itself and keeps serving its clients."""

import ctypes
import errno
import json
import os
import re
import shlex
import shutil
import signal
import ssl
import struct
import subprocess
import time
import unittest

from certificates import SLOW_HANDSHAKES, Authority, client_context, read
from client import GetRequest, Operator, Store, admin
from harness import BUILD, PATIENCE_S, Cli, Workspace, clean_environment, command_of, wait_until
from network import Network


class Certificates(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.folder = self.workspace.file("keys")

    def keys(self, *words, **environment):
        """Runs `ashlar cert` and returns its output."""
        done = Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", self.folder, **environment)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.decode()

    def node(self, **settings):
        return self.workspace.daemon(security__mode="required", **SLOW_HANDSHAKES, **settings)

    def serial(self, daemon, tls):
        """Returns the serial number of the certificate that the node presents to new connections."""
        with Store(daemon.client_port, tls=tls) as store:
            return store.socket.handle.getpeercert()["serialNumber"]


class Renewal(Certificates):
    def test_the_renewal_command_that_status_suggests_works_and_the_node_needs_no_sighup(self):
        self.keys("init")
        self.keys("node", "node1", "--address", "127.0.0.7", "--days", "20")
        installed = self.workspace.file("node.pem")
        os.rename(self.folder + "/node-node1.pem", installed)
        daemon = self.node(security__bundle=installed, listen__clients="127.0.0.7:0").start()
        client = Cli(endpoints="127.0.0.7:%d" % daemon.client_port, admin=daemon.admin_endpoint)
        admin_keys = self.folder + "/client-admin"
        self.assertEqual(client("--tls-dir", admin_keys, "put", "k", "v").returncode, 0)
        _, status = client.json("--tls-dir", admin_keys, "status")
        self.assertEqual(status["health"], "good", "some weeks are left")
        advice = re.search(r"`ashlar cert (node [^`]+)`", "\n".join(status["warnings"]))
        self.keys(*shlex.split(advice.group(1)))
        shutil.copyfile(self.folder + "/node-node1.pem", installed)
        wait_until("the new certificate", lambda: "loaded the renewed certificate files: this node has a new certificate" in daemon.log())
        self.assertEqual(client("--tls-dir", admin_keys, "get", "k").stdout, b"v")
        self.assertNotIn("does not cover", daemon.log())

    def test_a_reload_logs_the_new_certificate_and_the_addresses_that_it_no_longer_covers(self):
        own = Authority(self.folder)
        bundle = own.bundle()
        daemon = self.node(security__bundle=bundle).start()
        key, certificate = own.issue("node1", "node", "serverAuth,clientAuth", "DNS:node1,IP:127.0.0.1")
        with open(bundle, "w", encoding="ascii") as out:
            out.write(read(key) + read(certificate) + read(own.certificate))
        daemon.process.send_signal(signal.SIGHUP)
        daemon.wait_told("does not cover localhost, ::1, which the old one did", "`ashlar cert node node1 --renew --address localhost --address ::1`")
        # The node also polls its certificate files, and may have loaded them before the signal arrived.
        new = "(the configuration was reloaded|loaded the renewed certificate files): this node has a new certificate issued by 'ashlar authority'"
        wait_until("what is new", lambda: re.search(new, daemon.log()))

    def test_certificates_are_reloaded_when_a_symbolic_link_is_switched_to_new_files(self):
        """Kubernetes updates a mounted secret in this way after cert-manager has renewed it."""
        own, mount = Authority(self.folder), self.workspace.file("mount")
        os.mkdir(mount)

        def turn(version):
            there = os.path.join(mount, "..%s" % version)
            os.mkdir(there)
            key, certificate = own.issue("node1", "node", "serverAuth,clientAuth", "DNS:localhost,IP:127.0.0.1")
            for name, path in ("tls.key", key), ("tls.crt", certificate), ("ca.crt", own.certificate):
                shutil.copyfile(path, os.path.join(there, name))
            os.chmod(there + "/tls.key", 0o600)
            os.symlink(os.path.basename(there), mount + "/..new")
            os.rename(mount + "/..new", mount + "/..data")

        turn(1)
        files = {name: os.path.join(mount, "..data", file) for name, file in
                 (("security__key", "tls.key"), ("security__certificate", "tls.crt"), ("security__authority", "ca.crt"))}
        daemon, shop = self.node(**files).start(), own.context(own.issue("shop"))
        with Store(daemon.client_port, tls=shop) as before:
            first = before.socket.handle.getpeercert()["serialNumber"]
            turn(2)
            wait_until("the new certificate", lambda: self.serial(daemon, shop) != first)
            before.get(GetRequest(table="default", key=b"k"))

    def test_a_certificate_that_is_not_valid_yet_is_not_loaded(self):
        own = Authority(self.folder)
        bundle, shop = own.bundle(), own.context(own.issue("shop"))
        daemon = self.node(security__bundle=bundle).start()
        own.bundle(path=bundle, begins="20900101000000Z")
        daemon.wait_told("keeps using the old ones: the new certificate is not valid until 2090-01-01")
        self.serial(daemon, shop)
        own.bundle(path=bundle)
        daemon.wait_told("loaded the renewed certificate files")


class Revocation(Certificates):
    def test_open_connections_are_rejected_once_their_ca_is_no_longer_trusted(self):
        old, new = Authority(self.folder), Authority(self.workspace.file("new"))
        bundle = self.workspace.file("node.pem")
        daemon = self.node(security__bundle=old.bundle(path=bundle)).start()
        stolen = old.context(old.issue("shop"))
        with Store(daemon.client_port, tls=stolen) as open_one, Operator(daemon.admin_port, tls=stolen) as operator:
            open_one.get(GetRequest(table="default", key=b"k"))
            new.bundle(path=bundle)
            daemon.wait_told("certificates from the CA 'ashlar authority'", "are no longer accepted")
            for ask in (lambda: open_one.get(GetRequest(table="default", key=b"k")), lambda: operator.status(admin.StatusRequest())):
                with self.assertRaisesRegex(Exception, "this node now trusts a different CA"):
                    ask()
        own = new.context(new.issue("shop"))
        with Store(daemon.client_port, tls=own) as store:
            store.get(GetRequest(table="default", key=b"k"))


class CompanyCa(Certificates):
    def test_the_node_and_the_cli_accept_certificates_of_an_intermediate_ca(self):
        """Only the intermediate CA is trusted, as the manual advises."""
        root = Authority(self.workspace.file("root"))
        issuing = Authority(self.folder, issuer=root)
        key, certificate = issuing.issue("node1", "node", "serverAuth,clientAuth", "IP:127.0.0.1")
        daemon = self.node(security__key=key, security__certificate=certificate, security__authority=issuing.certificate).start()
        mounted = self.workspace.file("mounted")
        os.mkdir(mounted)
        for name, path in zip(("tls.key", "tls.crt"), issuing.issue("shop")):
            shutil.copyfile(path, os.path.join(mounted, name))
        shutil.copyfile(issuing.certificate, mounted + "/ca.crt")
        client = Cli(daemon)
        self.assertEqual(client("--tls-dir", mounted, "put", "k", "v").stderr, b"")
        self.assertEqual(client("get", "k", ASHLAR_TLS_DIR=mounted).stdout, b"v")
        in_use = client.json("--tls-dir", mounted, "cert", "status", "--dir", self.workspace.file("none"))[1]["in_use"]
        self.assertEqual([(one["role"], one["name"], one["issuer"]) for one in in_use],
                         [("node", "node1", "ashlar issuer"), ("client", "shop", "ashlar issuer")])

    def test_keys_on_larger_elliptic_curves_work_with_tls_1_2_and_1_3(self):
        own = Authority(self.folder)
        daemon = self.node(security__bundle=own.bundle(curve="P-384")).start()
        for curve in ("P-256", "P-384", "P-521"):
            files = own.issue("shop", curve=curve)
            for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
                tls = own.context(files)
                tls.minimum_version = tls.maximum_version = version
                with self.subTest(curve=curve, version=version), Store(daemon.client_port, tls=tls) as store:
                    self.assertEqual(store.get(GetRequest(table="default", key=b"k")).values, [])

    def test_a_node_certificate_may_have_other_organisational_units_besides_node(self):
        own = Authority(self.folder)
        for number, units in enumerate(("platform/OU=node", "node/OU=platform")):
            key, certificate = own.issue("node1", units, "serverAuth,clientAuth", "IP:127.0.0.1")
            # Give the node seeds, because OU=node is required only of nodes that have peers.
            daemon = self.workspace.daemon("units%d" % number, node__name="node1", security__mode="required", security__key=key,
                                           security__certificate=certificate, security__authority=own.certificate,
                                           cluster__seeds="127.0.0.1:1", cluster__initial_size="2", listen__peers="127.0.0.1:0",
                                           listen__background="127.0.0.1:0").start()
            with Operator(daemon.admin_port, tls=own.context(own.issue("shop", "sales/OU=client"))) as operator:
                self.assertEqual(operator.status(admin.StatusRequest()).name, "node1")

    def test_the_cli_explains_a_certificate_with_the_wrong_address_or_issuer(self):
        own, other = Authority(self.folder), Authority(self.workspace.file("other"), "elsewhere")
        daemon = self.node(security__bundle=own.bundle(), listen__clients="127.0.0.7:0").start()
        client = Cli(endpoints="127.0.0.7:%d" % daemon.client_port, admin="127.0.0.1:1")
        for authority, words in ((own, "its certificate is not valid for 127.0.0.7, only for node1, localhost, 127.0.0.1, ::1"),
                                 (other, "its certificate was issued by 'ashlar authority', which is not a trusted CA in --tls-dir")):
            key, certificate = authority.issue("shop")
            mounted = authority.at("mounted")
            os.mkdir(mounted)
            for name, path in ("tls.key", key), ("tls.crt", certificate), ("ca.crt", authority.certificate):
                shutil.copyfile(path, os.path.join(mounted, name))
            self.assertIn(words, client("--tls-dir", mounted, "get", "k").stderr.decode())


def as_on_a_share():
    """Installs a seccomp filter that makes file systems behave like many network shares and USB disks, which do not support chown,
    chmod, fsync or RENAME_NOREPLACE."""
    # The numbers are those of the system calls chmod, fchmod, fchown, fsync and renameat2.
    refused = [(90, errno.EPERM), (91, errno.EPERM), (93, errno.EPERM), (74, errno.EINVAL), (316, errno.EINVAL)]
    steps = [(0x20, 0, 0, 0)]  # Loads the number of the system call.
    for call, reason in refused:
        steps += [(0x15, 0, 1, call), (0x06, 0, 0, 0x50000 | reason)]
    steps.append((0x06, 0, 0, 0x7FFF0000))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = struct.pack("HxxxxxxP", len(steps), ctypes.addressof(code))
    system = ctypes.CDLL(None, use_errno=True)
    if system.prctl(38, 1, 0, 0, 0) or system.prctl(22, 2, ctypes.c_char_p(program)):
        raise OSError(ctypes.get_errno(), "seccomp")


class CaDirectory(Certificates):
    def test_certificates_are_issued_without_a_key_store_in_fips_mode(self):
        """Debian 12 has no FIPS provider, so a preloaded library makes the call fail whose key derivation that provider lacks."""
        library = self.workspace.file("fips.so")
        subprocess.run(["cc", "-shared", "-x", "c", "-o", library, "-"], input=b"int PKCS12_set_mac() { return 0; }", check=True)
        fips = {"LD_PRELOAD": library, "ASAN_OPTIONS": "verify_asan_link_order=0"}
        self.keys("init", **fips)
        self.keys("client", "old")
        self.assertTrue(os.path.exists(self.folder + "/client-old/client.p12"))
        for words in ("client", "shop"), ("renew", "old"):
            done = Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", self.folder, **fips)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(b"has no client.p12", done.stderr)
            self.assertNotIn(b"client.p12", done.stdout)
        for name in "admin", "shop", "old":
            self.assertEqual(sorted(os.listdir(self.folder + "/client-" + name)), ["authority.crt", "client.crt", "client.key"])
            client_context(self.folder + "/client-" + name)

    @unittest.skipIf(os.uname().machine != "x86_64", "its system calls have other numbers")
    def test_the_ca_directory_may_be_on_a_network_share(self):
        for words in ["init"], ["node", "n1"], ["client", "shop"], ["renew", "--all"], ["renew", "--authority"]:
            done = subprocess.run([command_of(BUILD), "cert", *words, "--dir", self.folder], preexec_fn=as_on_a_share, capture_output=True,
                                  env=clean_environment(), timeout=PATIENCE_S)
            self.assertEqual((done.returncode, done.stderr), (0, b""), words)
        client_context(self.folder + "/client-shop")
        self.assertEqual(sorted(name for name in os.listdir(self.folder) if "." not in name), ["client-admin", "client-shop"], "nothing is left over")

    def test_an_expired_ca_can_be_replaced(self):
        root = Authority(self.workspace.file("root"))
        made = root.issue("authority of ashlar", "authority", "serverAuth,clientAuth\nbasicConstraints=critical,CA:TRUE",
                          begins="20200101000000Z", ends="20260101000000Z")
        os.mkdir(self.folder)
        for name, path in zip(("authority.key", "authority.crt"), made):
            os.rename(path, self.folder + "/" + name)
        with open(self.folder + "/issued.jsonl", "w", encoding="ascii") as issued:
            for role, name in ("node", "node1"), ("client", "shop"):
                line = {"serial": "4A", "role": role, "name": name, "until": time.strftime("%Y-%m-%d", time.gmtime()), "addresses": ["127.0.0.1"]}
                issued.write(json.dumps(line) + "\n")
        self.assertIn("step 2 of 3", self.keys("renew", "--authority"))
        daemon = self.node(security__bundle=self.folder + "/node-node1.pem").start()
        self.assertEqual(Cli(daemon)("--tls-dir", self.folder + "/client-shop", "put", "k", "v").stderr, b"")


class TlsDirectoryAndWarnings(Certificates):
    def test_ashlar_tls_dir_may_point_to_the_directory_that_cert_init_creates(self):
        self.keys("init", ASHLAR_TLS_DIR=self.folder)
        self.keys("node", "node1", ASHLAR_TLS_DIR=self.folder)
        daemon = self.node(security__bundle=self.folder + "/node-node1.pem").start(ASHLAR_TLS_DIR=self.folder, ASHLAR_KEYS=self.folder)
        self.assertNotRegex(daemon.log(), "ASHLAR_TLS_DIR|ASHLAR_KEYS")
        client = Cli(daemon)
        self.assertEqual(client("put", "k", "v", ASHLAR_TLS_DIR=self.folder).stderr, b"", "the folder has the first operator's")
        self.assertIn("cannot read", client("get", "k", ASHLAR_TLS_DIR=self.folder + "/none").stderr.decode())

    def test_the_warning_about_plaintext_appears_only_if_tls_is_optional(self):
        network = Network(1)
        self.addCleanup(network.close)
        address, bundle = network.addresses[0], Authority(self.folder).bundle()
        places = {"listen__" + road: "%s:%d" % (address, 7311 + at) for at, road in enumerate(("clients", "admin", "peers", "background"))}
        for mode, is_said in ("required", False), ("both", True):
            daemon = self.workspace.daemon("mode-" + mode, node__name="node1", cluster__initial_size=3, security__mode=mode,
                                           security__bundle=bundle, listen__insecure_without_tls="yes-i-know", **places)
            daemon.command = ["ip", "netns", "exec", network.namespaces[0], *daemon.command]
            self.assertEqual(daemon.start().terminate(), 0)
            self.assertEqual("without encryption or authentication" in daemon.log(), is_said, daemon.log())


if __name__ == "__main__":
    unittest.main()
