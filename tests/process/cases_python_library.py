"""The Python library's expiry times, its credentials in ASHLAR_TLS_BUNDLE, and its admin calls to a host name with several addresses."""

import asyncio
import base64
import concurrent.futures
import copy
import importlib.util
import itertools
import json
import os
import pickle
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import xmlrpc.client
from unittest import mock

from certificates import SLOW_HANDSHAKES, openssl, read
from harness import ASHLAR, ROOT, Workspace, wait_until

sys.path.append(os.path.join(ROOT, "clients", "python"))
import ashlar  # noqa: E402
import ashlar.aio  # noqa: E402
from ashlar._bundle import blocks_of  # noqa: E402
from ashlar._codec import i64  # noqa: E402
from ashlar._values import ttl_fields  # noqa: E402


class MistakenCalls(unittest.TestCase):
    def setUp(self):
        self.table = self.enterContext(ashlar.connect("memory://" + self.id())).table("default", values="text")
        self.table.put_many({"a": "1", "b": "2"})

    def test_set_with_a_value_names_put(self):
        for table in self.table, ashlar.aio.connect("memory://set").table("default"):
            for opener in table, table.map("m"):
                self.assertRaisesRegex(TypeError, r"put\(key, value\)", opener.set, "k", "v")

    def test_a_single_key_is_not_taken_for_a_list_of_its_characters(self):
        for call, argument in (self.table.remove_many, "ab"), (self.table.get_many, "ab"), (self.table.put_many, ["ab"]):
            self.assertRaisesRegex(ashlar.Rejected, "not a single key", call, argument)
        self.assertEqual([entry.value for entry in self.table.get_many(["a", "b"])], ["1", "2"])

    def test_a_mapping_or_a_set_is_not_taken_for_a_pair(self):
        for pair in {"key": "k", "value": "v"}, {"k", "v"}:
            self.assertRaisesRegex(ashlar.Rejected, r"\(key, value\) pair", self.table.put_many, [pair])
        self.table.put_many([["c", "3"], {"key": "d", "value": "4"}.values()])
        self.assertEqual(self.table.count(), 4)

    def test_a_consistency_level_may_be_written_in_any_case(self):
        self.assertEqual(self.table.get("a", consistency="QUORUM").value, "1")


class Expiry(unittest.TestCase):
    """Each case runs on a node and on the in-memory store."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Workspace()).daemon().start()
        cls.stores = [cls.enterClassContext(ashlar.connect(nodes, timeout=30)) for nodes in (cls.node.endpoint, "memory://expiry")]
        for store in cls.stores:
            store.create_table("limits", resolver="serial", admin=cls.node.admin_endpoint, timeout=60)
            store.create_table("short", resolver="serial", ttl=7200, admin=cls.node.admin_endpoint, timeout=60)

    def test_an_increment_reports_the_remaining_ttl_and_sets_a_ttl_on_a_counter_that_has_none(self):
        def hours(result):
            return result.expires_in and round(result.expires_in / 3600)
        for store in self.stores:
            limits, short = store.table("limits"), store.table("short")
            counts = [limits.increment("ann"), limits.increment("ann", ttl=0), limits.increment("ann", ttl=3600), limits.increment("ann", ttl=36000)]
            self.assertEqual((counts, list(map(hours, counts))), ([1, 2, 3, 4], [None, None, 1, 1]))
            limits.put("ann", b"100")
            with self.assertRaises(ashlar.OutOfBounds) as refused:
                limits.increment("ann", max=100, ttl=3600)
            self.assertEqual((refused.exception.value, hours(refused.exception), bool(limits.get("ann").expires)), (100, 1, True))
            short.put("bob", b"1", ttl=0)
            self.assertEqual([hours(short.increment(key)) for key in ("ann", "bob")], [2, None])

    def test_a_ttl_is_exact_whatever_the_clock_of_the_client_says(self):
        for store in self.stores:
            table = store.table("limits")
            writes = {"put": lambda key, ttl: table.put(key, b"1", ttl=ttl), "create": lambda key, ttl: table.create(key, b"1", ttl=ttl),
                      "update": lambda key, ttl: table.update(key, lambda _: b"1", ttl=ttl), "many": lambda key, ttl: table.put_many({key: b"1"}, ttl=ttl),
                      "increment": lambda key, ttl: table.increment(key, ttl=ttl), "lock": lambda key, ttl: self.enterContext(table.lock(key, ttl))}
            for key, write in writes.items():
                before = time.time()
                with mock.patch("time.time", lambda now=time.time: now() - (0 if store is self.stores[1] else 7200)):
                    write(key, 3600.25)
                self.assertTrue(before - 0.1 < table.get(key).expires.timestamp() - 3600.25 < time.time() + 0.1, key)
            table.put("short", b"1", ttl=0.00001)
            wait_until("the expiry", lambda: "short" not in table)

    def test_the_default_ttl_of_a_table_is_rounded_up_to_a_second(self):
        for store in self.stores:
            for name, ttl, seconds in ("inexact", 3600 * 1.1, 3960), ("fraction", 3600.2, 3601):
                store.create_table(name, ttl=ttl, admin=self.node.admin_endpoint, timeout=60)
                store.table(name).put("cup", b"tea")
                entry = store.table(name).get("cup")
                self.assertEqual(round((entry.expires - entry.written).total_seconds()), seconds)

    def test_the_result_of_an_increment_is_serialized_like_an_int(self):
        count = self.stores[1].table("limits").increment("serialized", 7, ttl=3600)
        self.assertEqual((json.dumps(count), xmlrpc.client.loads(xmlrpc.client.dumps((count,)))[0]), ("7", (7,)))
        for one in copy.copy(count), copy.deepcopy(count), pickle.loads(pickle.dumps(count)):
            self.assertEqual((one, one.expires_in), (7, count.expires_in))
        self.assertEqual((isinstance(count, ashlar.Count), isinstance(7, ashlar.Count)), (True, False))
        if importlib.util.find_spec("yaml"):
            self.assertEqual(importlib.import_module("yaml").safe_dump({"hits": count}), "hits: 7\n")

    def test_nodes_and_the_in_memory_store_give_the_same_reasons(self):
        for store in self.stores:
            plain, serial = store.table("default"), store.table("limits")
            calls = {"entry_too_large": lambda: plain.put("cup", bytes(20_000)), "not_serial_table": lambda: plain.increment("cup"),
                     "quorum_required": lambda: serial.get("cup", consistency="one"), "not_found": lambda: store.table("missing").get("cup")}
            for reason, call in calls.items():
                with self.assertRaises(ashlar.Rejected) as refused:
                    call()
                self.assertEqual(pickle.loads(pickle.dumps(refused.exception)).reason, reason)
            with self.assertRaises(ashlar.Rejected) as refused:
                plain.put_many({"small": b"", "large": bytes(20_000)})
            self.assertEqual({key: one.reason for key, one in refused.exception.failed.items()}, {"large": "entry_too_large"})

    def test_a_touch_extends_the_ttl_with_millisecond_precision(self):
        """A touch extends the TTL by a quarter more than was requested."""
        for store in self.stores:
            table = store.table("default")
            table.put("touched", b"1", ttl=1800)
            before = time.time()
            table.get("touched", touch=3600.2)
            self.assertTrue(before - 0.1 < table.get("touched").expires.timestamp() - 4500.25 < time.time() + 0.1)

    def test_older_nodes_get_a_fractional_ttl_rounded_up_to_seconds(self):
        for ttl, seconds, milliseconds in (60, 60, 0), (60.0, 60, 0), (0, 0, 0), (1.1, 2, 1100), (0.00001, 1, 1), (0.9999, 1, 0), (2.0004, 3, 2001):
            self.assertEqual(ttl_fields(ttl, 1, 2), i64(1, seconds) + (i64(2, milliseconds) if milliseconds else b""), ttl)

    def test_create_table_tries_each_address_of_a_host_name(self):
        """The first address accepts the connection and closes it without a response."""
        look_up = socket.getaddrinfo
        with socket.create_server(("127.0.0.1", 0)) as silent:
            def addresses(host, port, *more, **named):
                ports = (silent.getsockname()[1], self.node.admin_port) if host == "nodes.test" else (port,)
                return [one for port in ports for one in look_up("127.0.0.1", port, *more, **named)]
            silent.settimeout(60)
            with mock.patch("socket.getaddrinfo", addresses), concurrent.futures.ThreadPoolExecutor(1) as thread:
                thread.submit(lambda: silent.accept()[0].close())
                self.assertTrue(self.stores[0].create_table("named", admin="nodes.test", timeout=60))


class Bundle(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = cls.enterClassContext(Workspace())
        for words in ["init"], ["node", "n1"], ["client", "app"]:
            subprocess.run([ASHLAR, "cert", *words, "--dir", cls.workspace.file("keys")], check=True, capture_output=True)
        cls.node = cls.workspace.daemon("n1", security__mode="required", security__bundle=cls.workspace.file("keys/node-n1.pem"), **SLOW_HANDSHAKES).start()
        cls.folder = cls.workspace.file("keys/client-app")
        cls.ca, cls.own, cls.key = (read(os.path.join(cls.folder, name)) for name in ("authority.crt", "client.crt", "client.key"))
        cls.other_ca = openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=other", "-keyout", cls.workspace.file("other.key"))

    def connect(self, bundle, folder="/nowhere", library=ashlar, **options):
        with mock.patch.dict(os.environ, ASHLAR_TLS_BUNDLE=bundle, ASHLAR_TLS_DIR=folder):
            return library.connect(self.node.endpoint, timeout=30, **options)

    def test_every_order_and_encoding_of_the_bundle_is_accepted(self):
        text = self.ca + self.own + self.key
        forms = ["".join(order) for order in itertools.permutations((self.ca, self.own, self.key))]
        forms += [self.other_ca + text + self.ca, "\n " + text.replace("\n", "\r\n"), text.replace("\n", "\\n"), text.replace("\n", "\\r\\n"),
                  base64.b64encode(text.encode()).decode(), base64.encodebytes(text.encode()).decode()]
        for plain in text, base64.encodebytes(text.encode()).decode(), base64.encodebytes(("\ufeff" + text).encode()).decode():
            changed = [plain.replace("\n", line_break) for line_break in ("\n", " ", "", "\\n", "\\\\n", "\\\\r\\\\n")]
            forms += [around % one for one in changed for around in ("%s", "'%s'", '"%s"\n', "\ufeff%s", '\ufeff"%s"')]
        for number, form in enumerate(forms):
            with self.subTest(number):
                self.assertEqual({block for _, block in blocks_of(form)} - {self.other_ca}, {self.ca, self.own, self.key})
        for form in forms[:12] + forms[-1:]:
            with self.connect(form) as store:
                self.assertTrue(store.ping())
        self.assertTrue(asyncio.run(self.connect(text, library=ashlar.aio).ping()))

    def test_the_tls_option_takes_precedence_over_the_bundle_and_an_empty_bundle_is_ignored(self):
        for store in self.connect("damaged", tls=self.folder), self.connect(" \n", self.folder):
            with store:
                self.assertTrue(store.ping())

    def test_a_bad_bundle_is_explained_without_quoting_its_contents(self):
        text = self.ca + self.own + self.key
        for bundle, why in (("secret-tëa", "neither PEM"), (self.ca + self.own, "one private key, but has 0"), (text + read(self.workspace.file("other.key")), "has 2"),
                            (self.own + self.key, "no CA"), (self.ca + self.other_ca + self.key, "no certificate that matches"), (text[:-40], "incomplete"),
                            (text.replace(self.key.splitlines()[1], "AAAA"), "cannot be read"),
                            (self.ca + self.own + openssl("pkey", "-in", self.folder + "/client.key", "-aes128", "-passout", "pass:tea"), "encrypted")):
            with self.subTest(why), self.assertRaisesRegex(ashlar.Rejected, "^ASHLAR_TLS_BUNDLE .*" + why) as refused:
                self.connect(bundle, self.folder)
            self.assertNotRegex(str(refused.exception), r"secret|[A-Za-z0-9+/]{20}")

    def test_no_temporary_file_with_the_private_key_remains_on_systems_without_memfd(self):
        for descriptors in "/proc/self/fd", "/nowhere":
            with (tempfile.TemporaryDirectory() as folder, mock.patch("tempfile.tempdir", folder), mock.patch("ashlar._bundle.DESCRIPTORS", descriptors),
                  mock.patch("os.memfd_create", side_effect=PermissionError, create=True), self.connect(self.ca + self.own + self.key) as store):
                self.assertEqual((store.ping(), os.listdir(folder)), (True, []))
