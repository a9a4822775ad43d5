"""Quotas, deletion protection and the limits that keep one table from monopolising a node, with real nodes, the CLI and the client
libraries."""

import json
import unittest

import libraries
from cases_backup import PLUGINS
from client import *  # noqa: F403
from cluster import Cluster
from harness import UNHURRIED, Cli, Workspace, wait_until
from monitoring import metrics

FULL = "has reached its quota"


def put(store, table, number, **more):
    """Writes a key that counts as exactly 1,024 bytes towards the quota."""
    store.put(PutRequest(table=table, key=b"k%04d" % number, value=bytes(955), overwrite=True, **more))


def is_rejected(store, table, number=9999):
    try:
        put(store, table, number)
    except StoreError as refusal:
        if refusal.error_code != constants.ERROR_NO_SPACE or FULL not in refusal.detail or refusal.may_have_landed:
            raise
        return True
    return False


def used(cli, table):
    return cli.json("table", "describe", table)[1].get("used_bytes")


class Commands(unittest.TestCase):
    def ok(self, cli, *words, code=0):
        done = cli(*words, **PLUGINS)
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, (words, said))
        return said

    def wait_used(self, cli, table, size):
        wait_until("a usage of %d bytes" % size, lambda: used(cli, table) == size)


class OnOneNode(Commands):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def full_table(self, daemon, *words, keys=20):
        cli = Cli(daemon)
        self.ok(cli, "table", "create", "hits", *words)
        with Store(daemon.client_port) as store:
            for number in range(keys):
                put(store, "hits", number)
        self.ok(cli, "table", "alter", "hits", "--quota-bytes", "20KiB")
        self.wait_used(cli, "hits", keys * 1024)
        return cli

    def test_a_table_at_its_quota_accepts_writes_again_after_removals_or_expiry_with_either_engine(self):
        for engine in "lsm", "memory":
            with self.subTest(engine):
                daemon = self.workspace.daemon(engine, storage_engine__use=engine, listen__http="127.0.0.1:0").start()
                cli = self.full_table(daemon)
                self.assertIn("hits uses 20.0 KiB of its quota of 20.0 KiB (100%), so writes that add data are rejected",
                              self.ok(cli, "table", "describe", "hits"))
                self.assertIn("it holds 20480 bytes, and the quota is 20480", self.ok(cli, "put", "-t", "hits", "new", "v", code=1))
                self.ok(cli, "put", "other-table", "v")
                wanted = {("ashlar_table_quota_bytes", 'table="hits"'): 20480, ("ashlar_table_quota_used_bytes", 'table="hits"'): 20480,
                          ("ashlar_over_table_quota_total", ""): 1}
                wait_until("the metrics", lambda: wanted.items() <= metrics(daemon).items())
                self.ok(cli, "remove", "-t", "hits", "--prefix", "k001", "--yes")
                self.wait_used(cli, "hits", 10 * 1024)
                with Store(daemon.client_port) as store:
                    for number in range(10):
                        put(store, "hits", 100 + number, ttl_s=3600)
                    self.wait_used(cli, "hits", 20 * 1024)
                    self.assertTrue(is_rejected(store, "hits"))
                    put(store, "hits", 100, ttl_s=1)
                    wait_until("room after an expiry", lambda: not is_rejected(store, "hits"))

    def test_the_quota_and_the_deletion_protection_survive_a_restart_and_a_crash(self):
        daemon = self.workspace.daemon().start()
        self.full_table(daemon, "--deletion-protection")
        for stop in daemon.terminate, daemon.kill:
            stop()
            cli = Cli(daemon.start())
            self.wait_used(cli, "hits", 20 * 1024)
            self.assertIn(FULL, self.ok(cli, "put", "-t", "hits", "new", "v", code=1))
            self.assertIn("--no-deletion-protection", self.ok(cli, "table", "drop", "hits", "--yes", code=1))
        self.ok(cli, "table", "alter", "hits", "--no-deletion-protection")
        self.ok(cli, "table", "drop", "hits", "--yes")

    def test_elements_can_be_removed_from_a_set_in_a_table_at_its_quota(self):
        cli = Cli(self.workspace.daemon().start())
        self.ok(cli, "table", "create", "sets", "--resolver", "crdt")
        self.ok(cli, "update", "-t", "sets", "tags", "--add", "a", "--add", "b")
        self.ok(cli, "table", "alter", "sets", "--quota-bytes", "1")
        self.wait_used(cli, "sets", len('tags["a","b"]') + 64)
        self.assertIn(FULL, self.ok(cli, "update", "-t", "sets", "tags", "--add", "c", code=1))
        self.ok(cli, "update", "-t", "sets", "tags", "--remove", "a")
        self.assertIn('["b"]', self.ok(cli, "get", "-t", "sets", "tags"))

    def test_a_table_over_its_quota_is_restored_completely_and_exports_carry_the_quota(self):
        old = self.full_table(self.workspace.daemon("old").start(), "--deletion-protection", keys=3000)
        place, export = self.workspace.file("backups"), self.workspace.file("hits.jsonl")
        self.ok(old, "backup", "create", "--to", place)
        self.ok(old, "export", "-t", "hits", "--prefix", "k000", "-o", export)
        restored, imported = (Cli(self.workspace.daemon(name).start()) for name in ("restored", "imported"))
        self.assertIn("quota-bytes: 0 -> 20KiB, after its keys are restored", self.ok(restored, "backup", "restore", "--from", place))
        self.ok(imported, "import", "-t", "hits", export)
        for cli, keys in (restored, 3000), (imported, 10):
            table = cli.json("table", "describe", "hits")[1]
            self.assertEqual((table["quota_bytes"], table["deletion_protection"]), (20480, True))
            self.wait_used(cli, "hits", keys * 1024)

    def test_an_import_and_a_restore_stop_at_the_quota_and_finish_once_it_is_raised(self):
        cli = self.full_table(self.workspace.daemon().start())
        place = self.workspace.file("backups")
        self.ok(cli, "backup", "create", "--to", place)
        self.ok(cli, "table", "create", "copy", "--quota-bytes", "1")
        self.ok(cli, "put", "-t", "copy", "k", "v")
        self.wait_used(cli, "copy", 66)
        records = self.workspace.file("more.jsonl", "".join(json.dumps({"key": "more-%d" % at, "value": "v"}) + "\n" for at in range(5)))
        commands = ("import", "-t", "copy", records), ("backup", "restore", "--from", place, "--table", "hits", "--into", "copy", "--keep-existing")
        for words in commands:
            self.assertIn(FULL, self.ok(cli, *words, code=1))
        self.ok(cli, "table", "alter", "copy", "--quota-bytes", "1MiB")
        for words in commands:
            self.ok(cli, *words)
        self.assertEqual(self.ok(cli, "scan", "-t", "copy", "--count").split()[0], "26")

    def test_an_invalid_quota_size_is_refused(self):
        cli = Cli(self.workspace.daemon().start())
        for size in "1.5GiB", "ten", "99999999999TiB":
            self.assertIn("is not a size", self.ok(cli, "table", "alter", "default", "--quota-bytes", size, code=2))


class WithLibraries(libraries.EachLibrary):
    nodes = 4  # With four nodes, some writes are forwarded.
    tables = {"t": "", "locks": "--resolver serial"}

    def set_quota(self, table, size):
        self.assertEqual(self.cli("table", "alter", table, "--quota-bytes", size).returncode, 0)
        for daemon in self.cluster.daemons:
            wait_until("a full table on every node", lambda: used(Cli(daemon), table))

    def check_errors(self, programs):
        def check(name, program):
            program.ask("get", key="first")
            for call, fields in ("put", {"key": name, "value": "v"}), ("put_many", {"items": [[name, "v"]]}):
                before = len(program.ask("events"))
                self.assertIn(FULL, str(program.ask(call, fails="unavailable", **fields)))
                writes = [one for one in program.ask("events")[before:] if "put" in one["call"]]
                self.assertEqual(len(writes), 1, "the write is not retried")
            program.ask("put", key="first", value="w")
        self.assertEqual(self.cli("put", "-t", "t", "first", "v").returncode, 0)
        self.set_quota("t", "1")
        self.each(check, programs)

    def test_a_quota_error_reaches_the_application_without_a_retry(self):
        self.check_errors(None)

    def test_released_libraries_also_report_a_quota_error_without_a_retry(self):
        self.check_errors(libraries.released_programs(self.workspace))

    def test_in_a_table_at_its_quota_locks_can_be_renewed_and_released_but_not_acquired(self):
        holders = []
        for name, command in libraries.programs():
            program = self.connected(command)
            program.ask("lock", table="locks", key=name, ttl_s=15)
            holders.append((name, program, program.ask("get", table="locks", key=name)["expires_ms"]))
        self.set_quota("locks", "1")
        for name, program, expires in holders:
            self.assertIn(FULL, str(program.ask("lock", table="locks", key="new", name="new", ttl_s=15, wait_ms=0, fails="unavailable")))
        for name, program, expires in holders:
            wait_until("a renewal", lambda: program.ask("get", table="locks", key=name)["expires_ms"] > expires)
            program.ask("release")
            self.assertFalse(program.ask("get", table="locks", key=name)["exists"])


class WithAHangingNode(Commands):
    def test_one_table_cannot_use_up_all_request_slots_or_all_scan_memory(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        cluster = Cluster(workspace, 3, limits__requests_in_flight=200, partitioner__equal_partitions__partitions=16, **UNHURRIED).start()
        cli = Cli(cluster.daemons[0])
        self.ok(cli, "table", "create", "carts", "--group-by", "/")
        cluster.wait_table("carts")
        everywhere = RequestOptions(consistency=Consistency(level=constants.LEVEL_ALL), timeout_ms=60_000)
        cluster.pause(2)
        self.addCleanup(cluster.resume, 2)

        def hang(count, send):
            for number in range(count):
                store = cluster.store(0)
                self.addCleanup(store.transport.close)
                send(store, number)

        def in_flight():
            return metrics(cluster.daemons[0])["ashlar_requests_in_flight", ""]

        hang(40, lambda store, _: store.send_scan(ScanRequest(table="default", options=everywhere)))
        wait_until("waiting scans", lambda: in_flight() >= 40)
        hang(170, lambda store, number: store.send_get(GetRequest(table="default", key=b"%d" % number, options=everywhere)))
        wait_until("the table's share in flight", lambda: in_flight() >= 180)
        with cluster.store(0) as store:
            with self.assertRaises(StoreError) as refused:
                store.get(GetRequest(table="default", key=b"k"))
            self.assertRegex(refused.exception.detail, "table 'default' has 18. requests in flight, which is its share of the 200")
            store.put(PutRequest(table="carts", key=b"ann/1", value=b"tea"))
            self.assertEqual([entry.key for entry in store.scan(ScanRequest(table="carts", prefix=b"ann/")).entries], [b"ann/1"])
        self.assertGreaterEqual(in_flight(), 180, "the other table did not have to wait for these")
