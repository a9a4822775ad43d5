"""Tests TLS on the client, admin and HTTP ports: which clients are admitted, and which error a rejected client gets."""

import concurrent.futures
import contextlib
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import time
import unittest

from certificates import SLOW_HANDSHAKES, Authority, openssl
from client import *  # noqa: F403
from harness import PATIENCE_S, Workspace, clean_environment, wait_until
from monitoring import ask, samples_of


def read_key(store):
    return store.get(GetRequest(table="default", key=b"k"))


def client_hello(authority):
    """Returns the first bytes that a TLS client sends."""
    out = ssl.MemoryBIO()
    client = authority.context().wrap_bio(ssl.MemoryBIO(), out, server_hostname="localhost")
    try:
        client.do_handshake()
    except ssl.SSLWantReadError:
        return out.read()
    raise AssertionError("the handshake is over already")


class Required(unittest.TestCase):
    """Tests a node that requires client certificates."""

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.authority = Authority(cls.workspace.file("keys"))
        cls.shop = cls.authority.issue("shop")
        cls.daemon = cls.workspace.daemon(security__mode="required", security__bundle=cls.authority.bundle(),
                                          listen__http="127.0.0.1:0", **SLOW_HANDSHAKES).start()

    def refusal(self, **connection):
        """Returns the error that the first call of a rejected client gets."""
        with self.assertRaises(StoreError) as refused, Store(self.daemon.client_port, **connection) as store:
            read_key(store)
        self.assertEqual(refused.exception.error_code, constants.ERROR_NOT_AUTHORIZED)
        return refused.exception.detail

    def test_a_client_with_a_certificate_can_write_and_read(self):
        for protocol in "binary", "compact":
            with Store(self.daemon.client_port, protocol, tls=self.authority.context(self.shop)) as store:
                for size in 1, 9000:
                    store.put(PutRequest(table="default", key=b"k", value=bytes(size), overwrite=True))
                    self.assertEqual(read_key(store).values[0].value, bytes(size))

    def test_requests_and_replies_larger_than_a_tls_record_work(self):
        items = [PutItem(key=b"many%d" % number, value=os.urandom(9000), overwrite=True) for number in range(500)]
        with Store(self.daemon.client_port, tls=self.authority.context(self.shop)) as store:
            store.multi_put(MultiPutRequest(table="default", items=items))
            found = store.multi_get(MultiGetRequest(table="default", keys=[item.key for item in items]))
            self.assertEqual([item.values[0].value for item in found.items], [item.value for item in items])

    def test_requests_that_arrive_together_with_close_notify_are_all_answered(self):
        connection = raw_connection(self.daemon.client_port)
        self.addCleanup(connection.close)
        received, out = ssl.MemoryBIO(), ssl.MemoryBIO()
        client = self.authority.context(self.shop).wrap_bio(received, out, server_hostname="localhost")
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                client.do_handshake()
                break
            connection.sendall(out.read())
            received.write(connection.recv(65536))
        client.write(HELLO * 200)
        with contextlib.suppress(ssl.SSLWantReadError):
            client.unwrap()
        connection.sendall(out.read())
        received.write(read_all(connection))
        replies = b""
        with contextlib.suppress(ssl.SSLZeroReturnError):
            while piece := client.read(65536):
                replies += piece
        self.assertEqual(replies.count(b"\x80\x01\x00\x02\0\0\0\x05hello"), 200)

    def test_only_tls_1_2_and_1_3_are_accepted(self):
        for version, name in (ssl.TLSVersion.TLSv1_2, "TLSv1.2"), (ssl.TLSVersion.TLSv1_3, "TLSv1.3"):
            context = self.authority.context(self.shop)
            context.minimum_version = context.maximum_version = version
            with Store(self.daemon.client_port, tls=context) as store:
                read_key(store)
                self.assertEqual(store.socket.handle.version(), name)
        context = self.authority.context(self.shop)
        context.set_ciphers("ALL:@SECLEVEL=0")
        context.minimum_version = context.maximum_version = ssl.TLSVersion.TLSv1_1
        with self.assertRaisesRegex(ssl.SSLError, "(?i)protocol.version"):
            context.wrap_socket(raw_connection(self.daemon.client_port), server_hostname="localhost")

    def speaks(self, port, *words):
        """Returns whether `openssl s_client` completes a handshake."""
        done = subprocess.run(["openssl", "s_client", "-connect", "127.0.0.1:%d" % port, *words], stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=PATIENCE_S, check=False)
        return done.returncode == 0

    def test_no_weak_protocol_cipher_or_signature_is_accepted(self):
        weakest = "ALL:COMPLEMENTOFALL:@SECLEVEL=0"
        ciphers = openssl("ciphers", "-tls1_2", "-s", weakest).strip().split(":")
        self.assertGreater(len(ciphers), 20)
        for port in self.daemon.client_port, self.daemon.http_port:
            for version in "-tls1", "-tls1_1":
                self.assertFalse(self.speaks(port, version, "-cipher", weakest), version)
            for algorithm, good in ("ECDSA+SHA1", False), ("ECDSA+SHA224", False), ("ECDSA+SHA256", True):
                for version in "-tls1_2", "-tls1_3":
                    if version == "-tls1_2" or good:  # TLS 1.3 does not define the weak algorithms.
                        self.assertEqual(self.speaks(port, version, "-cipher", weakest, "-sigalgs", algorithm), good, algorithm)
        self.assertEqual({cipher for cipher in ciphers if self.speaks(self.daemon.client_port, "-tls1_2", "-cipher", cipher + ":@SECLEVEL=0")},
                         {"ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"})

    def test_sslscan_finds_nothing_weak(self):
        for port in self.daemon.client_port, self.daemon.admin_port, self.daemon.http_port:
            found = subprocess.run(["sslscan", "--no-colour", "--show-sigs", "--timeout=%d" % PATIENCE_S, "127.0.0.1:%d" % port],
                                   capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout
            self.assertEqual(re.findall(r"^(\S+) +enabled$", found, re.M), ["TLSv1.2", "TLSv1.3"], found)
            self.assertRegex(found, r"TLSv1\.3 .*ecdsa_secp256r1_sha256")
            self.assertNotRegex(found, r"(?i)sha1\b|sha224|md5|\bany\b|\brc4|\bdes\b|cbc|null|export|(?<!not )vulnerable to|renegotiation supported")

    def test_a_crash_writes_no_core_dump(self):
        with open("/proc/%d/limits" % self.daemon.process.pid, encoding="ascii") as limits:
            # Linux pipes a core dump to its handler regardless of the limit, unless the limit is 1.
            self.assertRegex(limits.read(), r"Max core file size +1 ")

    def test_the_admin_port_serves_only_clients_with_a_certificate(self):
        with Operator(self.daemon.admin_port, tls=self.authority.context(self.shop)) as operator:
            self.assertEqual(operator.status(admin.StatusRequest()).name, "node1")
        with self.assertRaises(StoreError), Operator(self.daemon.admin_port) as operator:
            operator.status(admin.StatusRequest())

    def test_a_plaintext_client_is_told_that_it_needs_tls(self):
        self.assertIn("this port requires TLS", self.refusal())
        self.assertIn("this port requires TLS", self.refusal(protocol="compact"))

    def test_a_rejected_client_that_sends_a_large_request_gets_the_error_before_the_connection_closes(self):
        call = binary_call("put", bytes(1 << 20))
        connection = raw_connection(self.daemon.client_port)
        connection.sendall(frame(call) + frame(call))
        connection.shutdown(socket.SHUT_WR)
        answer = read_all(connection)
        self.assertIn(b"this port requires TLS", answer)
        self.assertEqual(struct.unpack(">I", answer[:4])[0] + 4, len(answer), "one answer, then the end")

    def test_each_invalid_certificate_is_rejected_with_its_reason(self):
        other = Authority(self.workspace.file("other"), "elsewhere")
        own_key, own = self.authority.at("self.key"), self.authority.at("self.crt")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "9",
                "-keyout", own_key, "-out", own, "-subj", "/O=ashlar/OU=client/CN=own")
        for files, fault in (
                (None, "no certificate was presented"),
                (self.authority.issue("late", ends="20210131120000Z"), "'late' expired on 2021-01-31 12:00 UTC"),
                (self.authority.issue("early", begins="20980101000000Z"), "'early' is not valid until 2098-01-01 00:00 UTC"),
                (other.issue("foreign"), "'foreign' was issued by an unknown CA ('elsewhere authority')"),
                ((own_key, own), "'own' is self-signed"),
                (self.authority.issue("server", usage="serverAuth"), "'server' cannot be used by a client")):
            message = self.refusal(tls=self.authority.context(files))
            self.assertIn(fault, message)
            self.assertIn("ashlar cert client", message)

    def test_the_log_reports_rejected_connections_from_one_address_only_once_a_minute(self):
        # Use a new node, so that no earlier rejection counts towards its limit, and so that it can be stopped to flush its log.
        daemon = self.workspace.daemon("quiet", security__mode="required", security__bundle=self.authority.bundle("quiet")).start()
        for _ in range(4):
            with self.assertRaises(StoreError), Store(daemon.client_port, host="127.0.0.1") as store:
                read_key(store)
        self.assertEqual(daemon.terminate(), 0)
        self.assertEqual(len(re.findall(r"warning connection from 127\.0\.0\.1 to", daemon.log())), 1, daemon.log())

    def test_the_health_page_needs_only_tls_but_the_metrics_page_needs_a_client_certificate(self):
        port = self.daemon.http_port
        nobody, shop = self.authority.context(), self.authority.context(self.shop)
        self.assertEqual(ask(port, "/health", tls=nobody)[0], 200)
        self.assertEqual(ask(port, "/ready", tls=nobody)[0], 200)
        status, _, text = ask(port, "/metrics", tls=nobody)
        self.assertEqual(status, 403)
        self.assertIn("no certificate was presented", text)
        status, _, text = ask(port, "/metrics", tls=shop)
        self.assertEqual(status, 200)
        self.assertEqual(samples_of(text)["ashlar_security_info", 'mode="required"'], 1)

        def connections():
            return samples_of(ask(port, "/metrics", tls=shop)[2])["ashlar_tls_connections", ""]
        # Earlier connections may still be closing.
        wait_until("this connection to be the only one", lambda: connections() == 1)
        for path in "/health", "/metrics":
            status, _, text = ask(port, path)
            self.assertEqual(status, 400)
            self.assertIn("this port requires TLS", text)


class Modes(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.authority = Authority(self.workspace.file("keys"))
        self.shop = self.authority.context(self.authority.issue("shop"))

    def node(self, **settings):
        return self.workspace.daemon(**{**SLOW_HANDSHAKES, **settings})

    def reload(self, daemon, expected):
        """Sends SIGHUP and waits until the log has a line that matches `expected`."""
        daemon.write_config()
        before = len(daemon.log())
        daemon.process.send_signal(signal.SIGHUP)
        wait_until(expected, lambda: re.search(expected, daemon.log()[before:]))

    def allow_for_handshakes(self, daemon, timeout):
        daemon.settings["limits.handshake_timeout"] = timeout
        self.reload(daemon, "the configuration was reloaded")

    def test_if_tls_is_optional_clients_may_connect_with_or_without_it(self):
        daemon = self.node(security__mode="both", security__bundle=self.authority.bundle(),
                           listen__http="127.0.0.1:0").start()
        for tls in None, self.authority.context(), self.shop:
            with Store(daemon.client_port, tls=tls) as store:
                read_key(store)
            self.assertEqual(ask(daemon.http_port, "/metrics", tls=tls)[0], 200)

    def test_if_tls_is_off_a_tls_client_gets_an_alert_and_the_log_names_the_setting(self):
        daemon = self.node().start()
        for port in daemon.client_port, daemon.admin_port:
            with self.assertRaisesRegex(ssl.SSLError, "(?i)alert protocol version"):
                self.shop.wrap_socket(raw_connection(port), server_hostname="localhost")
        wait_until("a line that names the setting", lambda: "security.mode is off" in daemon.log())

    def test_a_reload_applies_a_new_mode_and_new_certificates(self):
        daemon = self.node().start()
        daemon.settings.update({"security.mode": "both", "security.bundle": self.authority.bundle()})
        with Store(daemon.client_port) as plain, Operator(daemon.admin_port) as operator:
            read_key(plain)
            operator.status(admin.StatusRequest())
            self.reload(daemon, "security.mode is both")
            with Store(daemon.client_port, tls=self.shop) as proven, Store(daemon.client_port, tls=self.authority.context()) as unproven:
                for store in plain, proven, unproven:
                    read_key(store)
                daemon.settings["security.mode"] = "required"
                self.reload(daemon, "security.mode is required")
                self.assertEqual(self.status(daemon).security.plain_connections, 2)
                for ask_it, reason in ((lambda: read_key(plain), "requires TLS"), (lambda: read_key(unproven), "no certificate was presented"),
                                       (lambda: operator.status(admin.StatusRequest()), "requires TLS")):
                    with self.assertRaises(StoreError) as refused:
                        ask_it()
                    self.assertIn(reason, refused.exception.detail)
                read_key(proven)
                # Shorten the handshake timeout, because the node closes a refused connection only when that timeout expires. Open this
                # connection first, because on a busy machine its handshake could exceed the shortened timeout.
                with Operator(daemon.admin_port, tls=self.shop) as watching:
                    watching.status(admin.StatusRequest())
                    self.allow_for_handshakes(daemon, "500 ms")
                    wait_until("the end of the plain connections", lambda: watching.status(admin.StatusRequest()).security.plain_connections == 0)
        self.allow_for_handshakes(daemon, "1 h")
        with Store(daemon.client_port, tls=self.shop) as open_one:
            serial = open_one.socket.handle.getpeercert()["serialNumber"]
            self.authority.bundle()
            self.reload(daemon, "the configuration was reloaded")
            with Store(daemon.client_port, tls=self.shop) as later:
                read_key(later)
                self.assertNotEqual(later.socket.handle.getpeercert()["serialNumber"], serial)
            read_key(open_one)

    def test_a_reload_with_a_bad_bundle_changes_nothing(self):
        bundle = self.authority.bundle()
        daemon = self.node(security__mode="required", security__bundle=bundle).start()
        shutil.copyfile(self.authority.bundle("node2"), bundle)
        self.reload(daemon, "the configuration could not be reloaded, so nothing was changed: .*the certificate is for node 'node2'")
        with open(bundle, "w", encoding="ascii") as out:
            out.write("nothing")
        self.reload(daemon, "nothing was changed: .*no private key in PEM format was found")
        with Store(daemon.client_port, tls=self.shop) as store:
            read_key(store)

    def test_status_warns_of_an_expiring_certificate(self):
        soon = time.time() + 20 * 24 * 3600
        bundle = self.authority.bundle(ends=time.strftime("%Y%m%d%H%M%SZ", time.gmtime(soon)))
        daemon = self.node(security__mode="both", security__bundle=bundle).start()
        with Operator(daemon.admin_port) as operator, Store(daemon.client_port, tls=self.shop):
            wait_until("the handshake to be counted", lambda: operator.status(admin.StatusRequest()).security.tls_connections)
            status = operator.status(admin.StatusRequest())
            self.assertRegex("\n".join(status.warnings), "certificate of this node expires on .*ashlar cert node node1")
            self.assertEqual(status.health, 2, "HEALTH_WARNING")
            self.assertEqual(status.security, admin.SecurityStatus("both", int(soon), 1, 1, []))

    def test_a_node_refuses_to_start_with_an_unsuitable_certificate_bundle_and_names_the_remedy(self):
        good = self.authority.bundle()
        for settings, reason in (
                ({"security.bundle": ""}, "ashlar cert node"),
                ({"security.bundle": "/nowhere/node.pem"}, "/nowhere/node.pem: cannot open the file"),
                ({"security.bundle": good, "cluster.name": "other"}, "is for cluster 'ashlar', .* in cluster 'other'"),
                ({"security.bundle": good, "node.name": "other"}, "is for node 'node1', .* node 'other'")):
            code, log = self.workspace.daemon(**{"security.mode": "required", **settings}).refuses()
            self.assertEqual(code, 2)
            self.assertRegex(log, reason)
        os.chmod(good, 0o644)
        code, log = self.workspace.daemon(security__mode="required", security__bundle=good).refuses()
        self.assertEqual(code, 2)
        self.assertRegex(log, "other users can read .*chmod 0600")

    def test_a_systemd_credential_is_found_by_its_name(self):
        os.rename(self.authority.bundle(), self.workspace.file("node.pem"))
        os.chmod(self.workspace.file("node.pem"), 0o440)
        daemon = self.node(security__mode="required", security__bundle="node.pem")
        code, log = daemon.refuses()
        self.assertEqual(code, 2)
        self.assertIn("LoadCredential=", log)
        daemon.start(CREDENTIALS_DIRECTORY=self.workspace.path)
        with Store(daemon.client_port, tls=self.shop) as store:
            read_key(store)

    def test_a_request_in_flight_is_answered_before_its_connection_is_refused(self):
        daemon = self.node(security__mode="both", security__bundle=self.authority.bundle()).start()
        with Store(daemon.client_port) as busy:
            daemon.settings["security.mode"] = "required"
            daemon.write_config()
            daemon.process.send_signal(signal.SIGHUP)
            stored = 0
            with self.assertRaises(StoreError) as refused:
                while True:
                    for number in range(50):
                        busy.send_put(PutRequest(table="default", key=b"k%d" % (stored + number), value=b"v", overwrite=True))
                    for _ in range(50):
                        busy.recv_put()
                        stored += 1
            self.assertIn("requires TLS", refused.exception.detail)
        with Store(daemon.client_port, tls=self.shop) as store:
            for number in range(max(0, stored - 50), stored + 50):
                found = store.get(GetRequest(table="default", key=b"k%d" % number)).values
                self.assertEqual(bool(found), number < stored, "what was refused did not run")

    def test_check_config_skips_a_credential_that_only_the_service_can_read(self):
        daemon = self.node(security__mode="required", security__bundle="node.pem")
        daemon.write_config()
        done = subprocess.run([*daemon.command, "--check-config"], capture_output=True, text=True, env=clean_environment(), check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "ok\n"), done.stderr)
        self.assertIn("node.pem: not checked, because it is a systemd credential that only the service can read", done.stderr)

    def test_the_log_warns_once_of_an_expiring_client_certificate(self):
        daemon = self.node(security__mode="required", security__bundle=self.authority.bundle()).start()
        soon = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + 20 * 24 * 3600))
        ending = self.authority.context(self.authority.issue("cart", ends=soon))
        for tls in ending, ending, self.shop:
            with Store(daemon.client_port, tls=tls) as store:
                read_key(store)
        self.assertEqual(daemon.terminate(), 0)  # The log is complete only after the shutdown.
        self.assertEqual(re.findall(r"the certificate of client '(\w+)' expires on", daemon.log()), ["cart"])

    def let_in(self, daemon):
        """Returns an authenticated connection. Connects again if the handshake times out."""
        def served():
            with contextlib.suppress(OSError, TTransport.TTransportException):
                store = Store(daemon.client_port, tls=self.shop)
                read_key(store)
                return store
        return wait_until("a handshake in time", served)

    def test_authenticated_connections_are_never_evicted_for_unauthenticated_ones(self):
        daemon = self.node(security__mode="required", security__bundle=self.authority.bundle(),
                           limits__connections=32, limits__handshake_timeout="500 ms").start()
        proven = [self.let_in(daemon) for _ in range(30)]
        strangers = [raw_connection(daemon.client_port) for _ in range(40)]
        # The authenticated connections are now idle long enough to be evicted, but must all survive.
        time.sleep(0.7)
        strangers += [raw_connection(daemon.client_port) for _ in range(40)]
        for store in proven:
            read_key(store)
        # A new authenticated client exceeds the limit. Its handshake evicts an unauthenticated connection, and once it is
        # authenticated it evicts exactly one idle authenticated connection.
        time.sleep(0.7)
        self.let_in(daemon)
        gone = 0
        for store in proven:
            try:
                read_key(store)
            except (OSError, TTransport.TTransportException):
                gone += 1
        self.assertEqual(gone, 1)
        for connection in strangers:
            connection.close()

    def test_open_connections_keep_working_during_a_storm_of_handshakes(self):
        daemon = self.node(security__mode="required", security__bundle=self.authority.bundle()).start()
        with Store(daemon.client_port, tls=self.shop) as open_one, concurrent.futures.ThreadPoolExecutor(16) as threads:
            crowd = [threads.submit(self.reconnect, daemon, 20) for _ in range(16)]
            while concurrent.futures.wait(crowd, timeout=0.001).not_done:
                read_key(open_one)
            for one in crowd:
                one.result()

            def counted():
                counters = {fact.name: int(fact.text) for fact in self.status(daemon, counters=True).counters}
                return counters["front_clients_accepted"], counters["front_clients_closed_by_peer"]
            wait_until("the end of all but one", lambda: counted() == (16 * 20 + 1, 16 * 20))

    def reconnect(self, daemon, times):
        for _ in range(times):
            with Store(daemon.client_port, tls=self.shop) as store:
                read_key(store)

    def status(self, daemon, **wanted):
        with Operator(daemon.admin_port, tls=self.shop) as operator:
            return operator.status(admin.StatusRequest(**wanted))

    def test_unfinished_handshakes_time_out_and_do_not_block_other_clients(self):
        daemon = self.node(security__mode="required", security__bundle=self.authority.bundle()).start()
        hello = client_hello(self.authority)
        # Open more connections than one address may have in the handshake at once.
        halves = [raw_connection(daemon.client_port) for _ in range(200)]
        for number, connection in enumerate(halves):
            connection.sendall(hello if number % 2 else hello[:50])
        # The handshake timeout is still an hour, so these clients get in only if the node evicts unfinished handshakes.
        served = stalled = 0
        while served < 5:
            began = time.monotonic()
            try:
                self.reconnect(daemon, 1)
                served += 1
            except (OSError, TTransport.TTransportException):
                # A client that a busy machine delays for a second is evicted like the unfinished handshakes.
                stalled += 1
                if time.monotonic() - began < 1 or stalled > 20:
                    raise
        self.allow_for_handshakes(daemon, "500 ms")
        for connection in halves:
            read_all(connection)
            connection.close()
        self.allow_for_handshakes(daemon, "1 h")
        counters = {fact.name: int(fact.text) for fact in self.status(daemon, counters=True).counters}
        self.assertEqual(counters["front_clients_closed_handshake_timeout"] + counters["front_clients_closed_tls_failed"], 200 + stalled)
