"""Tests which user a certificate identifies, and when it stops being accepted. The cases cover multiple common names, CA chains, expiry,
revocation lists and renewals."""

import contextlib
import http.client
import json
import os
import select
import shutil
import signal
import time

from cases_rights import WithUsers, refusal_of
from cases_tls_nodes import SETTINGS, SecureCluster
from certificates import SLOW_HANDSHAKES, Authority, read, serial_of
from client import *  # noqa: F403
from harness import PATIENCE_S, wait_until

GET = GetRequest(table="default", key=b"k")


def date_at(moment):
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(moment))


def date_in(seconds):
    return date_at(time.time() + seconds)


def before_expiry(prepare, *margins_s):
    """Calls `prepare` with an expiry time that lies `margins_s[0]` seconds ahead, and returns that time and the result. If
    `prepare` fails because a busy machine let the time pass, it is called again with the next margin."""
    for margin_s in margins_s:
        moment = int(time.time()) + margin_s
        try:
            return moment, prepare(moment)
        except Exception:
            if time.time() < moment or margin_s == margins_s[-1]:
                raise


def console_status(daemon, tls, ticket):
    """Returns the HTTP status of a console request that needs a login ticket."""
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", daemon.http_port, timeout=PATIENCE_S, context=tls)) as web:
        web.request("POST", "/api/v1/list", '{"table": "default"}',
                    {"Content-Type": "application/json", "Authorization": "Bearer " + ticket})
        return web.getresponse().status


class WithCompanyCa(WithUsers):
    def setUp(self):
        super().setUp()
        self.root = Authority(self.workspace.file("keys"))

    def start(self, authority=None, mode="required"):
        bundle = (authority or self.root).bundle(path=self.workspace.file("keys/node-node1.pem"))
        self.daemon = self.workspace.daemon(security__mode=mode, security__bundle=bundle, listen__http="127.0.0.1:0",
                                            **SLOW_HANDSHAKES).start()

    def intermediate(self, name, issuer=None, **more):
        return Authority(self.workspace.file(name), name, issuer or self.root, **more)

    def revoke(self, words):
        return self.does("node-node1.pem", "cert revoke " + words)

    def refusal(self, files, trusting=None):
        with Store(self.daemon.client_port, tls=(trusting or self.root).context(files)) as store:
            return refusal_of(store.get, GET)

    def entries(self):
        return json.loads(self.does("node-node1.pem", "acl --json"))["cluster"]["revoked"]

    @contextlib.contextmanager
    def on_all_ports(self, files):
        """Yields a function that sends a request on each of three open connections, and returns the reasons for any refusals."""
        tls = self.root.context(files)
        web = http.client.HTTPSConnection("127.0.0.1", self.daemon.http_port, timeout=PATIENCE_S, context=tls)
        with Store(self.daemon.client_port, tls=tls) as store, Operator(self.daemon.admin_port, tls=tls) as operator, contextlib.closing(web):
            def refusals():
                web.request("GET", "/metrics")
                page = web.getresponse()
                text = page.read().decode()
                return [refusal_of(store.get, GET), refusal_of(operator.status, admin.StatusRequest()), text if page.status == 403 else None]
            yield refusals

    def ticket(self, files):
        with Operator(self.daemon.admin_port, tls=self.root.context(files)) as operator:
            return operator.open_console(admin.OpenConsoleRequest()).ticket


class SeveralCommonNames(WithCompanyCa):
    def test_the_most_specific_common_name_is_the_user(self):
        self.start()
        for subject, user in [("/DC=example/CN=Users/CN=dba", "dba"), ("/DC=example/CN=Users/CN=Staff/CN=ann/emailAddress=a@example", "ann"),
                              ("/CN=dba/CN=Users/DC=example", "dba"), ("/O=shop/CN=ann+CN=bob", "")]:
            with Store(self.daemon.client_port, tls=self.root.context(self.root.issue("person", subject=subject))) as store:
                self.assertEqual(store.hello(HelloRequest()).user, user, subject)

    def test_revoking_a_user_name_rejects_one_user_and_revoking_a_shared_common_name_rejects_all_its_users(self):
        self.start()
        dba, intern = (self.root.issue(name, subject="/DC=example/CN=Users/CN=" + name) for name in ("dba", "intern"))
        self.revoke("--name intern")
        self.assertIn("all certificates of 'intern' have been revoked", self.refusal(intern))
        self.assertIsNone(self.refusal(dba))
        self.revoke("--name Users")
        self.assertIn("all certificates of 'Users' have been revoked", self.refusal(dba))


class Chains(WithCompanyCa):
    def test_certificates_of_a_revoked_ca_are_rejected_on_all_ports(self):
        self.start()
        honest = self.intermediate("honest")
        other = honest.with_chain(honest.issue("ann"))
        ways = {"listed": lambda ca: "--crl " + self.root.revocation_list([serial_of(ca.certificate)], date_in(0)),
                "numbered": lambda ca: "--serial " + serial_of(ca.certificate), "named": lambda ca: "--name 'named issuer'",
                "filed": lambda ca: "--certificate " + ca.certificate}
        for name, words in ways.items():
            stolen = self.intermediate(name)
            below = self.intermediate(name + "-below", stolen)
            files = stolen.with_chain(below.with_chain(below.issue("thief")))
            ticket = self.ticket(files)
            with self.on_all_ports(files) as refusals:
                self.assertEqual(refusals(), [None] * 3)
                self.assertEqual(console_status(self.daemon, self.root.context(other), ticket), 200)
                self.revoke(words(stolen))
                for why in refusals() + [self.refusal(files)]:
                    self.assertIn("the CA '%s issuer' in the certificate chain of 'thief' has been revoked" % name, why)
            self.assertEqual(console_status(self.daemon, self.root.context(other), ticket), 403)
            self.assertIsNone(self.refusal(other))

    def test_a_ca_above_a_trusted_intermediate_ca_can_be_revoked(self):
        upper = self.intermediate("upper")
        lower = self.intermediate("lower", upper)
        bundle = self.root.bundle()
        with open(bundle, "a", encoding="ascii") as out:
            out.write(read(upper.certificate) + read(lower.certificate))
        self.daemon = self.workspace.daemon(security__mode="required", security__bundle=bundle, **SLOW_HANDSHAKES).start()
        files = lower.issue("ann")
        self.assertIsNone(self.refusal(files))
        self.revoke("--certificate " + upper.certificate)
        self.assertIn("the CA 'upper issuer'", self.refusal(files))

    def test_the_ca_of_the_nodes_is_not_revoked_by_accident(self):
        own = Authority(self.workspace.file("own"), issuer=self.root, serial="1000")
        self.start(own)
        first, second = own.issue("first", serial="1000"), own.issue("second", serial="1001")
        self.assertIn("also has the serial number 1000 and remains valid", self.revoke("--serial 1000"))
        self.assertIn("this certificate of 'first' has been revoked", self.refusal(first))
        self.cannot("node-node1.pem", "cert revoke --force --certificate " + own.certificate, "is in the chain of node certificates")
        self.assertIsNone(self.refusal(second))

    def test_a_node_whose_ca_is_revoked_is_cut_off(self):
        shutil.rmtree(self.root.folder)
        cluster = SecureCluster(self.workspace, "required", **SETTINGS)
        root = Authority(self.workspace.file("root"), cluster.name)
        branch = Authority(self.workspace.file("branch"), cluster.name, root)
        for daemon, authority in zip(cluster.daemons, (root, root, branch)):
            with open(authority.bundle(daemon.name, self.workspace.file("keys/node-%s.pem" % daemon.name)), "a", encoding="ascii") as out:
                out.write(read(root.certificate) if authority is branch else "")
        cluster.tls = root.context(root.issue("admin"))
        self.daemon = cluster.start().daemons[0]
        self.cannot("node-n1.pem", "cert revoke --certificate " + branch.certificate, "n3 would be cut off from the cluster")
        self.does("node-n1.pem", "cert revoke --force --certificate " + branch.certificate)
        wait_until("n3 to be down, though it runs", lambda: all(cluster.standing(at, 2).state == "down" for at in (0, 1)))


class Expiry(WithCompanyCa):
    def test_the_expiry_of_a_certificate_or_its_ca_ends_open_connections_and_console_links(self):
        self.start()
        other = self.root.issue("ann")

        def connect(moment):
            shutil.rmtree(self.workspace.file("brief"), ignore_errors=True)
            brief = self.intermediate("brief", ends=date_at(moment))
            both = {"late": self.root.issue("late", ends=date_at(moment)), "brief issuer": brief.with_chain(brief.issue("below"))}
            connections = {name: self.enterContext(self.on_all_ports(files)) for name, files in both.items()}
            tickets = [self.ticket(files) for files in both.values()]
            for refusals in connections.values():
                self.assertEqual(refusals(), [None] * 3)
            return connections, tickets
        # Keep the margin under a minute. With a longer one, the node would close the idle connections before the certificates
        # expire.
        moment, (connections, tickets) = before_expiry(connect, 8, 55)
        wait_until("the end", lambda: time.time() >= moment + 1)
        for name, refusals in connections.items():
            for why in refusals():
                self.assertIn("the certificate '%s' expired on" % name, why)
        self.assertEqual([console_status(self.daemon, self.root.context(other), ticket) for ticket in tickets], [403, 403])

    def test_if_tls_is_optional_an_expired_certificate_makes_the_connection_anonymous(self):
        self.start(mode="both")

        def connect(moment):
            store = self.enterContext(Store(self.daemon.client_port, tls=self.root.context(self.root.issue("late", ends=date_at(moment)))))
            self.assertEqual(store.hello(HelloRequest()).user, "late")
            return store
        _, store = before_expiry(connect, 5, 20, 55)
        wait_until("no name", lambda: store.hello(HelloRequest()).user == "")

    def test_an_idle_connection_is_closed_before_its_certificate_expires_so_that_the_client_reloads_it(self):
        self.start()

        def connect(last_minute):
            files = self.root.issue("web", ends=date_at(last_minute + 60))
            store = self.enterContext(Store(self.daemon.client_port, tls=self.root.context(files)))
            store.get(GET)
            self.assertLess(time.time(), last_minute)
            return files, store
        _, (files, store) = before_expiry(connect, 5, 20, 80)
        wait_until("the end of the connection", lambda: select.select([store.socket.handle], [], [], 0)[0])
        self.assertEqual(store.socket.handle.recv(1), b"")
        self.assertIsNone(self.refusal(files))

    def test_the_connections_of_a_node_end_fourteen_days_after_its_certificate_expires(self):
        shutil.rmtree(self.root.folder)
        cluster = SecureCluster(self.workspace, "required", **SETTINGS)
        root = Authority(self.workspace.file("root"), cluster.name)
        for daemon in cluster.daemons:
            root.bundle(daemon.name, self.workspace.file("keys/node-%s.pem" % daemon.name))
        cluster.tls = root.context(root.issue("admin"))
        cluster.start()

        def restart(moment):
            cluster.kill(2)
            wait_until("n3 to be down", lambda: cluster.standing(0, 2).state == "down")
            root.bundle("n3", self.workspace.file("keys/node-n3.pem"), ends=date_at(moment - 14 * 86400))
            cluster.daemons[2].start()
            wait_until("n3 to be back", lambda: cluster.standing(0, 2).state == "alive", moment - time.time())
        before_expiry(restart, 12, 40, 100)
        wait_until("n3 to be down, though it runs", lambda: all(cluster.standing(at, 2).state == "down" for at in (0, 1)))

    def test_removing_a_trusted_ca_invalidates_the_console_links_of_its_users(self):
        old = Authority(self.workspace.file("old"), "old")
        bundle = self.root.bundle()
        without_old = read(bundle)
        with open(bundle, "a", encoding="ascii") as out:
            out.write(read(old.certificate))
        self.daemon = self.workspace.daemon(security__mode="required", security__bundle=bundle, listen__http="127.0.0.1:0",
                                            **SLOW_HANDSHAKES).start()
        ticket, other = self.ticket(old.issue("thief")), self.root.context(self.root.issue("ann"))
        self.assertEqual(console_status(self.daemon, other, ticket), 200)
        with open(bundle, "w", encoding="ascii") as out:
            out.write(without_old)
        self.daemon.process.send_signal(signal.SIGHUP)
        self.daemon.wait_told("are no longer accepted")
        self.assertEqual(console_status(self.daemon, other, ticket), 403)


class RevocationLists(WithCompanyCa):
    def apply(self, serials, day, authority=None, **more):
        return self.revoke("--crl " + (authority or self.root).revocation_list(serials, "202001%02d000000Z" % day, **more))

    def serials(self):
        return sorted(entry.split(":")[1] for entry in self.entries())

    def test_a_revocation_list_replaces_the_previous_one_and_keeps_other_revocations(self):
        self.start()
        thief, filed = self.root.issue("thief"), self.root.issue("filed")
        self.revoke("--serial AB --certificate " + filed[1])
        for day in 1, 2, 3:
            listed = [serial_of(thief[1])] + ["%X%031X" % (day, number) for number in range(1499)]
            said = self.apply(listed, day)
            self.assertIn("1500 certificates revoked" + (", 1499 no longer on the list;" if day > 1 else ";"), said)
            self.assertEqual(self.serials(), sorted(one.lstrip("0") for one in listed + ["AB", serial_of(filed[1])]))
            self.assertIn("has been revoked", self.refusal(thief))
        self.apply([], 4)
        self.assertIsNone(self.refusal(thief))
        self.assertIn("has been revoked", self.refusal(filed))
        many = self.root.revocation_list(["1%07X" % number for number in range(4095)], date_in(0))
        self.cannot("node-node1.pem", "cert revoke --crl " + many, "would have 4097 revocations, and the limit is 4096")

    def test_an_outdated_forged_or_unrelated_crl_lifts_no_revocation(self):
        self.start()
        self.apply(["A1", "A2"], 5)
        self.assertIn("the cluster has a newer one, issued at 2020-01-05", self.apply(["A3"], 4))
        self.assertIn("its signature does not match", self.apply([], 6, Authority(self.workspace.file("forger"))))
        self.assertEqual(self.serials(), ["A1", "A2", "A3"])
        self.apply(["B1", "B2"], 6, part="second")
        self.apply(["C1"], 6, Authority(self.workspace.file("other"), "other"))
        self.assertEqual(self.serials(), ["A1", "A2", "A3", "B1", "B2", "C1"])
        self.apply(["B2", "B3"], 7, part="second")
        self.apply(["A2"], 7)
        self.assertEqual(self.serials(), ["A2", "B2", "B3", "C1"])

    def test_a_delta_crl_adds_to_its_base_and_releases_certificates_that_were_on_hold(self):
        self.start()
        held, never = self.root.issue("held", serial="A1"), self.root.issue("never", serial="A4")
        self.apply(["A1", "A2"], 1)
        self.assertIn("has been revoked", self.refusal(held))
        self.assertIn("1 certificate revoked, 1 no longer on the list", self.apply(["A3"], 2, released=["A1", "A4"], delta=True))
        self.assertEqual(self.serials(), ["A2", "A3"])
        self.assertEqual([self.refusal(held), self.refusal(never)], [None, None])

    def test_the_crl_of_a_ca_with_several_common_names_revokes_its_certificates(self):
        self.start()
        issuing = self.intermediate("issuing", subject="/DC=example/CN=Services/CN=Issuing CA")
        thief = issuing.with_chain(issuing.issue("thief"))
        self.apply([serial_of(thief[1])], 1, issuing)
        self.assertIn("has been revoked", self.refusal(thief))


class Renewals(WithUsers):
    def renewed(self, *words, online=False):
        environment = {} if online else {"ASHLAR_ADMIN": ""}
        code, said = self.run_as("admin", "cert renew --json " + " ".join(words), **environment)
        self.assertEqual(code, 0, said)
        return sorted(os.path.basename(one["path"]) for one in json.loads(said.splitlines()[0])["renewed"]), said

    def test_a_renewal_skips_a_revoked_client_unless_the_command_names_that_client(self):
        self.one_node("web", "thief", "named")
        self.does("admin", "cert revoke thief")
        self.does("admin", "cert revoke --name named")
        files, said = self.renewed("--all")
        self.assertEqual(files, ["client-admin", "client-web", "node-node1.pem"])
        self.assertIn("client thief is revoked and was not renewed", said)
        self.assertEqual(self.renewed("--authority")[0], files)
        self.cannot("thief", "put k v", "has been revoked")
        self.assertRegex(self.does("admin", "cert status"), r"thief +[-0-9]+, revoked")
        self.assertEqual(self.renewed("thief")[0], ["client-thief"])
        self.does("thief", "put k v")
        self.assertIn("client-thief", self.renewed("--all")[0])

    def test_a_renewal_also_respects_revocations_that_only_the_cluster_has_recorded(self):
        self.one_node("thief")
        self.does("admin", "cluster alter --revoked=+serial:" + serial_of(self.workspace.file("keys/client-thief/client.crt")))
        self.assertEqual(self.renewed("--all", online=True)[0], ["client-admin", "node-node1.pem"])
