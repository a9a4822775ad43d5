"""TLS between nodes: which nodes are admitted, and how TLS is enabled in a running cluster without downtime."""

import contextlib
import os
import re
import signal
import socket
import ssl
import subprocess
import time
import unittest

from thrift.transport.TSSLSocket import TSSLSocket

from client import GetRequest, Operator, Store, StoreError, admin
from certificates import Authority, client_context
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, Cli, Workspace, command_of, wait_until
from patient_client import Client, TSocket
from traffic import ALL, Traffic, lost

SETTINGS = {"partitioner__equal_partitions__partitions": "64", **QUICK}


def keys(workspace, *words):
    subprocess.run([command_of(BUILD), "cert", *words, "--dir", workspace.file("keys")], check=True, capture_output=True,
                   timeout=PATIENCE_S)


def unchecked(context):
    """Makes the context accept any server certificate."""
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


class SecureCluster(Cluster):
    """A cluster whose nodes have certificates from `ashlar cert`."""

    def __init__(self, workspace, mode, **settings):
        super().__init__(workspace, 3, **settings)
        keys(workspace, "init", "--cluster", self.name)
        for number, daemon in enumerate(self.daemons):
            keys(workspace, "node", daemon.name)
            os.makedirs(os.path.join(os.path.dirname(daemon.config), "conf.d"))
            self.choose(number, mode)
        self.tls = client_context(workspace.file("keys/client-admin"))
        self.is_plain = mode == "off"

    def keys_of(self, name):
        """Returns the settings with which a new node can join."""
        if self.is_plain:
            return {}
        keys(self.workspace, "node", name)
        return {"security__mode": "required", "security__bundle": self.workspace.file("keys/node-%s.pem" % name)}

    def choose(self, number, mode):
        """Sets a node's security mode, which applies from its next start or reload."""
        daemon = self.daemons[number]
        with open(os.path.join(os.path.dirname(daemon.config), "conf.d", "security.yaml"), "w", encoding="ascii") as out:
            out.write("security: {mode: %s, bundle: '%s'}\n" % (mode, self.workspace.file("keys/node-%s.pem" % daemon.name)))

    def command(self):
        return Cli(self.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in self.daemons))

    def renew(self, *words):
        """Renews the certificates as an operator would. Later connections use the new client files."""
        before = [len(daemon.log()) for daemon in self.daemons]
        done = self.command()("cert", "renew", *words, "--dir", self.workspace.file("keys"))
        if done.returncode:
            raise AssertionError(done.stderr.decode())
        for daemon, old in zip(self.daemons, before):
            wait_until("its new files", lambda daemon=daemon, old=old: "loaded the renewed certificate files" in daemon.log()[old:])
        self.tls = client_context(self.workspace.file("keys/client-admin"))

    def store(self, number, **more):
        return super().store(number, tls=None if self.is_plain else self.tls, **more)

    def operator(self, number, **more):
        return super().operator(number, tls=None if self.is_plain else self.tls, **more)


class UnderLoad(unittest.TestCase):
    def under_load(self, cluster, change):
        """Calls `change` while clients read and write, and asserts that the clients see no error and lose no write."""
        def secure(host, port):
            return TSSLSocket(host, port, ssl_context=cluster.tls, validate_callback=lambda *_: None)
        kind = TSocket if cluster.is_plain else secure
        endpoints = [daemon.endpoint for daemon in cluster.daemons]
        traffic = Traffic([lambda at=at: contextlib.closing(Client(endpoints[at:] + endpoints[:at], socket=kind)) for at in range(3)],
                          "closing")
        try:
            change()
            count = len(traffic.acknowledged)
            wait_until("more writes", lambda: len(traffic.acknowledged) > count + 100 or traffic.errors)
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        with cluster.store(0) as store:
            self.assertEqual(lost(store, traffic.acknowledged, ALL)[:5], [])


class Nodes(UnderLoad):
    long = True

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def answer_to_a_stranger(self, port, greeting):
        with socket.create_connection(("127.0.0.1", port), PATIENCE_S) as stranger:
            try:
                stranger.sendall(greeting)
                return stranger.recv(100)
            except ConnectionResetError:
                return b""

    def test_a_tls_cluster_serves_while_a_node_crashes_and_returns(self):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS).start()

        def lose_one():
            cluster.kill(1)
            wait_until("hints", lambda: cluster.hints_owed_by(0, 2) > 0)
            cluster.restart(1)
            cluster.wait_settled()

        self.under_load(cluster, lose_one)

    def test_nodes_accept_each_other_for_days_after_a_certificate_has_expired(self):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS)
        authority = Authority(self.workspace.file("own"), cluster.name)
        ended = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() - 3600))
        for daemon in cluster.daemons:
            authority.bundle(daemon.name, self.workspace.file("keys/node-%s.pem" % daemon.name), ends=ended if daemon.name == "n2" else None)
        cluster.tls = authority.context(authority.issue("admin"))
        cluster.tls.verify_flags |= 0x200000  # X509_V_FLAG_NO_CHECK_TIME: ignore the validity period.
        began = time.monotonic()
        cluster.start()
        said = "node n2: the certificate 'n2' expired on .* Other nodes will reject it from .*ashlar cert node n2"
        wait_until("a warning", lambda: re.search(said, cluster.daemons[0].log()))
        count = len(re.findall(said, cluster.daemons[0].log()))
        self.assertLess(count, 4 * (1 + (time.monotonic() - began) // 60), "few lines a minute")
        self.assertRegex("\n".join(cluster.status(1).warnings), "expired on .*: clients reject it now, and other nodes will reject it from")

    def problem_of(self, node, tls=None):
        with Operator(node.admin_port, tls=tls) as operator:
            return operator.status(admin.StatusRequest()).problem

    def test_a_node_with_tls_reports_that_the_cluster_it_tries_to_join_uses_plaintext(self):
        cluster = SecureCluster(self.workspace, "off", **SETTINGS).start()
        own = Authority(self.workspace.file("own"), cluster.name)
        secured = cluster.newcomer("secured", cluster__initial_size=3, security__mode="required", security__bundle=own.bundle("secured")).start()
        tls = own.context(own.issue("shop"))
        wait_until("the reason", lambda: "If security.mode is off on that node, create a certificate for it with `ashlar cert node`" in self.problem_of(secured, tls))

    def test_untrusted_and_plaintext_nodes_are_refused_with_the_reason(self):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS).start()
        probed = cluster.daemons[2]  # A bare TCP connection must not be logged as a refusal. Try that on n3, which no refused node contacts.
        for port in probed.peer_port, probed.background_port:
            socket.create_connection(("127.0.0.1", port), PATIENCE_S).close()
        others = Authority(self.workspace.file("others"), cluster.name)
        foreign = cluster.newcomer("foreign", cluster__initial_size=3, security__mode="required", security__bundle=others.bundle("foreign")).start()
        plain = cluster.newcomer("plain", cluster__initial_size=3).start()
        for newcomer, reason in ((foreign, "was issued by an unknown CA"), (plain, "connected without TLS")):
            # Allow extra time: the node logs only a few lines a minute for each address, and a refused node waits half a minute
            # before it retries.
            wait_until(reason, lambda reason=reason: reason in cluster.daemons[0].log(), 3 * PATIENCE_S)
            if newcomer is plain:
                advice = "If they require TLS, .*`ashlar cert node`.* security.mode"
                wait_until("its advice", lambda: re.search(advice, self.problem_of(plain)))
            newcomer.kill()
        self.assertEqual(sorted(node.name for node in cluster.status(0).nodes), ["n1", "n2", "n3"])
        self.assertEqual(probed.terminate(), 0)
        self.assertNotIn("connected without TLS", probed.log(), "a probe of a port says nothing")

    def test_tls_is_enabled_and_disabled_node_by_node_under_load(self):
        cluster = SecureCluster(self.workspace, "off", **SETTINGS).start()

        def change(was, mode):
            for number, daemon in enumerate(cluster.daemons):
                cluster.choose(number, mode)
                daemon.process.send_signal(signal.SIGHUP)
                wait_until("a reload", lambda daemon=daemon: "security.mode is %s (was %s)" % (mode, was) in daemon.log())
                cluster.wait_settled()
                if (number, was) == (0, "off"):
                    wait_until("who speaks without TLS", lambda: cluster.status(0).security.plain_nodes == ["n2", "n3"])

        self.under_load(cluster, lambda: change("off", "both"))
        for number in range(3):
            wait_until("TLS between all nodes", lambda number=number: not cluster.status(number).security.plain_nodes)
        cluster.is_plain = False  # From here on, the clients use certificates.
        self.under_load(cluster, lambda: change("both", "required"))
        for daemon in cluster.daemons:
            # These bytes begin a ZeroMQ greeting.
            self.assertEqual(self.answer_to_a_stranger(daemon.background_port, b"\xff\0\0\0\0\0\0\0\1\x7f"), b"")
            self.assertEqual(self.answer_to_a_stranger(daemon.peer_port, b"ASH1"), b"")
        self.under_load(cluster, lambda: change("required", "both"))
        cluster.is_plain = True
        self.under_load(cluster, lambda: change("both", "off"))
        for daemon in cluster.daemons:
            self.assertEqual(daemon.terminate(), 0)

    def test_renewing_certificates_and_the_ca_under_load_locks_out_a_stolen_certificate(self):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS).start()
        folder, first = self.workspace.file("keys"), cluster.daemons[0]
        command, renew = cluster.command(), cluster.renew
        stolen = client_context(folder + "/client-admin")

        def left():
            """Returns the nodes and clients that do not use the files from the latest step of the CA renewal yet."""
            return command.json("cert", "status", "--dir", folder)[1]["left"]

        with Store(first.client_port, tls=stolen) as thief:
            self.under_load(cluster, lambda: renew("--all"))
            self.under_load(cluster, lambda: renew("--authority"))
            # The cluster last saw the clients of the background load with their old certificates. Connect with the new certificates, so
            # that only the stolen certificate is still listed as outdated.
            with cluster.store(0):
                wait_until("all but the thief", lambda: len(left()) == 1)
            self.assertRegex(left()[0], r"^client admin \(uses an older file, connected\)$")
            refused = command("cert", "renew", "--authority", "--dir", folder)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("client admin (uses an older file, connected)", refused.stderr.decode())
            for _ in "the new one signs", "the old one goes":
                thief.get(GetRequest(table="default", key=b"k"))
                self.under_load(cluster, lambda: renew("--authority", "--allow-missing"))
            with self.assertRaises(StoreError) as revoked:
                thief.get(GetRequest(table="default", key=b"k"))
            self.assertIn("this node now trusts a different CA", revoked.exception.detail)
        wait_until("the end of the change", lambda: not left())
        with self.assertRaises(StoreError) as revoked, Store(first.client_port, tls=unchecked(stolen)) as thief:
            thief.get(GetRequest(table="default", key=b"k"))
        self.assertIn("issued by an unknown CA", revoked.exception.detail)


if __name__ == "__main__":
    unittest.main()
