"""An import recreates exactly what was exported, and an export file is either complete or absent."""

import json
import os
import signal
import stat
import subprocess
import threading
import unittest

from client import *  # noqa: F403
from harness import ASHLAR, SLOWEST_ANSWER, Cli, Workspace, wait_until
from places import as_on_a_share, mount_file, resize, small_disk
from stub_server import StubNode, achieved

HARD = bytes(range(256))


def told(export):
    """Returns the table settings and entries of an export in a comparable form: sorted, and without the dots (version IDs) of the
    values."""
    entries, settings = [], None
    for line in export.splitlines():
        entry = json.loads(line)
        settings = entry.pop("table", settings)
        versions = entry.pop("siblings", None)
        for version in versions or [entry]:
            version.pop("dot", None)
        entries.append(json.dumps([entry, sorted(map(json.dumps, versions or []))], sort_keys=True))
    return [settings, *sorted(entries)]


class RoundTrip(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.daemon = cls.workspace.daemon().start()
        cls.other_daemon = cls.workspace.daemon("other", node__name="node1").start()
        cls.cli, cls.other = Cli(cls.daemon), Cli(cls.other_daemon)

    def ok(self, cli, *words, **more):
        done = cli(*words, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def comes_back(self, table):
        """Asserts that a table exports the same after an import into the other cluster, and returns the export."""
        file = self.workspace.file(table + ".jsonl")
        self.ok(self.cli, "export", "-t", table, "-o", file)
        self.ok(self.other, "import", file, "-t", table)
        self.ok(self.other, "export", "-t", table, "-o", file + ".again")
        with open(file, "rb") as lines, open(file + ".again", "rb") as again:
            there = lines.read()
            self.same(again.read(), there)
        return there

    def same(self, one, other):
        self.assertEqual(told(one), told(other))

    def test_values_siblings_and_expiry_times_survive_an_export_and_an_import(self):
        for resolver in ("dotted_version_vector", "vector_clock", "last_write_wins"):
            with self.subTest(resolver):
                table = "plain-" + resolver.replace("_", "-")[:20]
                self.ok(self.cli, "table", "create", table, "--resolver", resolver, "--ttl", "12h", "--read", "one", "--write", "all")
                with Store(self.daemon.client_port) as store:
                    store.multi_put(MultiPutRequest(table=table, items=[PutItem(key=b"e%d" % i, value=b"v%d" % i, ttl_s=i * 3600) for i in range(40)]))
                    store.put(PutRequest(table=table, key=HARD[::-1], value=HARD))
                    store.put(PutRequest(table=table, key=b"empty", value=b"", ttl_s=0))
                    for number, value in enumerate((b"left", b"right", b"left", HARD)):
                        store.put(PutRequest(table=table, key=b"siblings", value=value, ttl_s=number * 7200))
                there = self.comes_back(table)
                self.assertEqual(len(there.splitlines()), 43)
                if resolver != "last_write_wins":
                    self.assertEqual(there.count(b'"dot"'), 4)

    def test_imported_crdts_still_merge(self):
        self.ok(self.cli, "table", "create", "merging", "--resolver", "crdt", "--ttl", "0")
        steps = {"hits": ["--increment", "42"], "register": ["--assign", "42"], "zero": ["--increment", "0"],
                 "list": ["--assign", '["a"]'], "low": ["--increment", str(-2 ** 63 + 1)],
                 "ann": ["--field", "name", "--assign", "Ann", "--field", "visits", "--increment", "1", "--field", "in/tags", "--add", "new"]}
        for key, words in steps.items():
            self.ok(self.cli, "update", key, "-t", "merging", *words)
        for first in range(0, 500, 50):
            self.ok(self.cli, "update", "cart", "-t", "merging", *[word for i in range(first, first + 50) for word in ("--add", "element %d" % i)])
        self.ok(self.cli, "put", "plain", "42", "-t", "merging")
        with Store(self.daemon.client_port) as store:
            store.put(PutRequest(table="merging", key=b"bytes", value=b"\xcdcrdt\x01\x02\x00\x02\x02\xff\xfe\x00\x02\x01a", operation=True))
            store.put(PutRequest(table="merging", key=b"slash", value=b"\xcdcrdt\x01\x01\x01\x03a/b\x01\x02", operation=True))
            store.put(PutRequest(table="merging", key=b"kinds", value=b""))
            context = store.remove(RemoveRequest(table="merging", key=b"kinds")).context
            for operation in (b"\x01\x00\x01\x0e", b"\x01\x00\x02\x01a", b"\x01\x00\x04\x01a"):
                store.put(PutRequest(table="merging", key=b"kinds", value=b"\xcdcrdt\x01" + operation, operation=True, context=context))
            for value in (b"beside", b"it"):
                store.put(PutRequest(table="merging", key=b"hits", value=value))
        self.comes_back("merging")
        for words in (["zero", "--increment", "1"], ["register", "--assign", "43"], ["cart", "--remove", "element 7"],
                      ["ann", "--field", "visits", "--increment", "1"], ["low", "--increment", "5"]):
            self.ok(self.other, "update", *words, "-t", "merging")
        self.assertEqual(self.ok(self.other, "get", "register", "-t", "merging"), b"43")
        self.assertEqual(self.ok(self.other, "get", "low", "-t", "merging"), str(-2 ** 63 + 6).encode())
        self.assertEqual(len(json.loads(self.ok(self.other, "get", "cart", "-t", "merging"))), 499)
        self.assertEqual(json.loads(self.ok(self.other, "get", "ann", "-t", "merging"))["counters"], {"visits": 2})
        # Importing again replaces the CRDTs instead of adding to them.
        self.ok(self.other, "import", self.workspace.file("merging.jsonl"), "-t", "merging", "--no-resume")
        self.same(self.ok(self.other, "export", "-t", "merging"), self.ok(self.cli, "export", "-t", "merging"))

    def test_an_empty_table_keeps_its_settings_through_an_export_and_an_import(self):
        self.ok(self.cli, "table", "create", "empty", "--resolver", "crdt", "--replicas", "4", "--read", "1", "--write", "all")
        self.assertEqual(len(self.comes_back("empty").splitlines()), 1)
        self.assertEqual(self.ok(self.cli, "export", "-t", "empty"), b"", "no entry, no line")
        _, table = self.other.json("table", "describe", "empty")
        self.assertEqual([table[name] for name in ("resolver", "replicas", "read", "write", "ttl_s")], ["crdt", 4, "1", "all", 0])

    def test_tables_are_created_by_an_import_only_on_request(self):
        self.ok(self.cli, "table", "create", "first", "--ttl", "1h")
        self.ok(self.cli, "put", "k", "v", "-t", "first", "--ttl", "0")
        file = self.workspace.file("first.jsonl")
        self.ok(self.cli, "export", "-t", "first", "-o", file)
        done = self.other("import", file, "-t", "second")
        self.assertEqual(done.returncode, 5)
        self.assertIn(b"--create-table", done.stderr)
        self.ok(self.other, "import", file, "-t", "second", "--create-table")
        self.assertEqual(self.other.json("table", "describe", "second")[1]["ttl_s"], 3600)
        rows = self.workspace.file("rows.csv", "id,name\n1,tea\n")
        self.ok(self.other, "import", rows, "-t", "third", "--create-table")
        done = self.other("import", file)
        self.assertIn(b"keeps its settings, which differ", done.stderr)
        _, answer = self.other.json("get", "k")
        self.assertNotIn("expires_us", answer["values"][0])

    def test_crdts_imported_into_an_ordinary_table_become_plain_text(self):
        self.ok(self.cli, "table", "create", "counting", "--resolver", "crdt")
        self.ok(self.cli, "update", "n", "-t", "counting", "--increment", "7")
        file = self.workspace.file("counting.jsonl")
        self.ok(self.cli, "export", "-t", "counting", "-o", file)
        self.assertIn(b"stored as plain text", self.ok(self.other, "import", file))
        self.assertEqual(self.ok(self.other, "get", "n"), b"7")

    def test_an_import_detects_a_crdt_table_without_access_to_the_admin_port(self):
        self.ok(self.cli, "table", "create", "probed", "--resolver", "crdt")
        self.ok(self.cli, "table", "create", "probed-plain")
        cli = Cli(endpoints=self.daemon.endpoint, admin=self.other_daemon.admin_endpoint)
        file = self.workspace.file("counter.jsonl", '{"key":"n","value":"7","kind":"counter"}\n')
        self.assertNotIn(b"stored as plain text", self.ok(cli, "import", file, "-t", "probed"))
        self.ok(cli, "update", "n", "-t", "probed", "--increment", "1")
        self.assertEqual(self.ok(cli, "get", "n", "-t", "probed"), b"8")
        self.assertIn(b"stored as plain text", self.ok(cli, "import", file, "-t", "probed-plain"))

    def test_an_export_works_without_access_to_the_admin_port(self):
        cli = Cli(endpoints=self.daemon.endpoint, admin=self.other_daemon.admin_endpoint)
        self.ok(self.cli, "put", "k", "v")
        done = cli("export")
        self.assertEqual(done.returncode, 0)
        self.assertIn(b"not part of the cluster", done.stderr)
        self.assertNotIn(b'"table"', done.stdout)
        self.assertIn(b'{"key":"k","value":"v","expires":"never"}', done.stdout)


class Files(unittest.TestCase):
    """Tests how `ashlar export` writes its output file. A stub node returns as much data as each case needs."""

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.folder = self.workspace.file("out")
        os.mkdir(self.folder)
        self.file = os.path.join(self.folder, "export")

    @staticmethod
    def pages(count, then=None):
        """Returns the handlers of a stub node that serves `count` pages of 1 MB, and then ends the scan or calls `then`."""
        def scan(request):
            page = int(request.page or b"0")
            if page >= count and then is not None:
                return then(request)
            value = VersionValue(value=b"x" * 1_000_000, written_us=1, dot="a:1:1")
            return ScanResponse(status=1, entries=[ScanEntry(key=b"k%d" % page, values=[value], context=b"")],
                                page=b"%d" % (page + 1) if page < count else None, achieved=achieved())

        def put(_):
            raise StoreError(error_code=constants.ERROR_INVALID_REQUEST, detail="keeps values as they are")

        return {"scan": scan, "put": put, "ring": lambda _: RingResponse(status=1, epoch=1, partitioner="stub", members=[], claims=[])}

    def export(self, *words, environment=None, **script):
        with StubNode(**script) as node:
            return Cli(endpoints=node.endpoint)("export", *words, ASHLAR_TIMEOUT=SLOWEST_ANSWER, **(environment or {}))

    def size(self):
        return os.path.getsize(self.file)

    def test_a_file_is_replaced_atomically_and_keeps_its_permissions(self):
        with open(self.file, "w") as older:
            older.write("older")
        os.chmod(self.file, 0o600)

        def refuse_(_):
            raise StoreError(error_code=constants.ERROR_CORRUPT, detail="a bad block")

        done = self.export("-o", self.file, **self.pages(3, refuse_))
        self.assertEqual(done.returncode, 1)
        with open(self.file) as still:
            self.assertEqual(still.read(), "older")
        self.assertEqual(os.listdir(self.folder), ["export"])
        self.assertEqual(self.export("-o", self.file, **self.pages(3)).returncode, 0)
        self.assertEqual((stat.S_IMODE(os.stat(self.file).st_mode), os.path.getsize(self.file) > 3_000_000), (0o600, True))

    def test_exceeding_the_file_size_limit_leaves_no_file(self):
        with StubNode(**self.pages(3)) as node:
            done = subprocess.run(["sh", "-c", 'ulimit -f 2000; exec "$@"', "sh", ASHLAR, "export", "-o", self.file],
                                  env=Cli(endpoints=node.endpoint).environment, capture_output=True)
        self.assertEqual((done.returncode, os.listdir(self.folder)), (1, []))
        self.assertIn(b"File too large", done.stderr)

    def test_an_interrupted_export_leaves_no_file(self):
        told = threading.Event()
        # The stub node holds its last request until the signal has been sent. It then drops the connection, because the export would
        # otherwise keep waiting.
        with StubNode(**self.pages(3, lambda _: told.wait() and None)) as node:
            process = subprocess.Popen([ASHLAR, "export", "-o", self.file, "--timeout", SLOWEST_ANSWER],
                                       env=Cli(endpoints=node.endpoint).environment, stderr=subprocess.PIPE)
            wait_until("the file to be begun", lambda: os.listdir(self.folder))
            process.send_signal(signal.SIGINT)
            told.set()
            process.communicate()
        self.assertEqual(process.returncode, 130)
        self.assertEqual(os.listdir(self.folder), [])

    def test_a_full_device_or_a_closed_pipe_fails_the_export(self):
        done = self.export("-o", "/dev/full", **self.pages(1))
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"No space left", done.stderr)
        self.assertTrue(stat.S_ISCHR(os.stat("/dev/full").st_mode))
        os.mkfifo(self.file)
        for words in (["-o", self.file], []):
            with self.subTest(words), StubNode(**self.pages(20)) as node:
                process = subprocess.Popen([ASHLAR, "export", *words], env=Cli(endpoints=node.endpoint).environment,
                                           stdout=subprocess.PIPE, stderr=subprocess.PIPE)
                with open(self.file, "rb") if words else process.stdout as reader:
                    self.assertEqual(reader.read(7), b'{"key":')
                self.assertEqual(process.wait(), 1)
                self.assertIn(b"ashlar: ", process.stderr.read())
                process.stderr.close()
                if words:
                    process.stdout.close()
        self.assertEqual(os.listdir(self.folder), ["export"])
        self.assertTrue(stat.S_ISFIFO(os.stat(self.file).st_mode))

    def test_an_export_to_a_network_share_without_file_modes_works(self):
        share = as_on_a_share(self.workspace)
        for _ in range(2):
            done = self.export("-o", self.file, environment=share, **self.pages(3))
            self.assertEqual((done.returncode, os.listdir(self.folder)), (0, ["export"]), done.stderr)
            self.assertGreater(self.size(), 3_000_000)

    def test_a_full_disk_keeps_the_old_file_and_the_export_succeeds_once_there_is_space(self):
        disk = small_disk(self, self.workspace.file("disk"), 3000)
        self.file = disk + "/export"
        self.assertEqual(self.export("-o", self.file, **self.pages(1)).returncode, 0)
        older = self.size()
        for files in (1000, 1):
            resize(disk, 3000, files)
            done = self.export("-o", self.file, **self.pages(3))
            self.assertEqual((done.returncode, os.listdir(disk), self.size()), (1, ["export"], older))
            self.assertRegex(done.stderr, rb"cannot write .*/export: No space left on device. Free up disk space and run the same command")
        resize(disk, 8000)
        self.assertEqual(self.export("-o", self.file, **self.pages(3)).returncode, 0)
        self.assertGreater(self.size(), 3_000_000)

    def test_an_export_to_a_bind_mounted_file_works(self):
        """A mounted file cannot be replaced by renaming, and is on another disk than its directory."""
        disk = small_disk(self, self.workspace.file("disk"), 3000)
        for path in (disk + "/mounted", self.file):
            with open(path, "w") as older:
                older.write("older")
        mount_file(self, disk + "/mounted", self.file)
        done = self.export("-o", self.file, **self.pages(4))
        self.assertEqual((done.returncode, os.listdir(self.folder), self.size()), (1, ["export"], 5))
        self.assertIn(b"No space left on device. Free up disk space", done.stderr)
        resize(disk, 8000)
        for count in (4, 2):
            done = self.export("-o", self.file, **self.pages(count))
            self.assertEqual((done.returncode, os.listdir(self.folder)), (0, ["export"]), done.stderr)
            with open(disk + "/mounted") as lines:
                self.assertEqual([json.loads(line)["key"] for line in lines], ["k%d" % i for i in range(count + 1)])

    def test_a_failed_export_to_a_mounted_file_in_a_read_only_directory_leaves_the_file_empty(self):
        disk = small_disk(self, self.workspace.file("disk"), 3000)
        open(disk + "/mounted", "w").close()
        root = small_disk(self, self.workspace.file("root"), 100)
        self.file = root + "/export"
        open(self.file, "w").close()
        mount_file(self, disk + "/mounted", self.file)
        subprocess.run(["mount", "-o", "remount,ro", root], check=True)
        done = self.export("-o", self.file, **self.pages(4))
        self.assertEqual((done.returncode, self.size()), (1, 0), done.stderr)
        resize(disk, 8000)
        self.assertEqual(self.export("-o", self.file, **self.pages(4)).returncode, 0)
        self.assertGreater(self.size(), 4_000_000)
