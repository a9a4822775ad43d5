"""Every client follows the rule of docs/consistency.md while nodes are down: a write needs W reachable nodes, and a read needs R, one of
which knows the key. Each case is one failure, in which every client makes every call with a key of its own."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import unittest

from cases_libraries import programs
from client import (Consistency, GetRequest, MultiGetRequest, MultiPutRequest, PutItem, PutRequest, RemoveRequest, RequestOptions, StoreError,
                    admin, constants)
from cluster import QUICK, Cluster
from harness import PATIENCE_S, Cli, Workspace, wait_until
from http_api import Api
from trial import Program

BUILD_TARGET = "daemons"
CALLS = ("get", "get_many", "strict_get", "update", "put", "put_many", "remove", "increment")
COUNTS = {"one": 1, "quorum": 2, "local_quorum": 2, "all": 3}
ADD_100, ADD_1 = (b"\xcdcrdt\x01\x01\x00\x01" + amount for amount in (b"\xc8\x01", b"\x02"))
# A call that must succeed may take as long as a busy machine needs. One that may fail needs no patience.
LONG_MS, SHORT_MS = 20_000, 1500


def store_on_every_replica(store, table, key, value):
    """Retries with the same request ID, because the connections to a node that has just been restarted may not be open yet."""
    options = RequestOptions(Consistency(constants.LEVEL_ALL, owners_only=True), request_id=os.urandom(16))

    def attempt():
        with contextlib.suppress(StoreError):
            return store.put(PutRequest(table, key.encode(), value, options=options))
    wait_until("a write to all replicas", attempt)


def read_result(value, degraded):
    return ("degraded" if degraded else "ok") if value in ("old", b"old") else "wrong value: %r" % value


def sum_result(total):
    return "no sum" if total is None else "ok" if int(total) == 101 else "wrong sum: %r" % total


def allowed_results(call, nodes, replicas, read, write):
    """Applies the rule to the numbers of reachable nodes and of reachable replicas among them."""
    can_write, can_read, has_read_quorum = nodes >= write, nodes >= read and replicas > 0, replicas >= read
    if call in ("get", "get_many"):
        # A busy machine can make a replica seem silent, so a read may be degraded without need if there are fallback nodes.
        return {"fails"} if not can_read else {"degraded"} if not has_read_quorum else {"ok", "degraded"} if nodes > replicas else {"ok"}
    if call == "increment" and can_write:
        # Without a sum in the response, a library reads the counter, and reports it if that read fails.
        return ({"ok"} if replicas else set()) | {"no sum"} | (set() if can_read else {"fails"})
    return {"ok" if {"strict_get": has_read_quorum, "update": can_read and can_write}.get(call, can_write) else "fails"}


class Thrift:
    calls = CALLS

    def __init__(self, cluster, node):
        self.cluster, self.node = cluster, node

    def call(self, call, table, key, timeout_ms):
        key, options = key.encode(), RequestOptions(Consistency(owners_only=call == "strict_get"), timeout_ms)
        with contextlib.suppress(StoreError), self.cluster.store(self.node) as store:
            if call in ("get", "strict_get"):
                found = store.get(GetRequest(table, key, options))
                return read_result(found.value, found.degraded)
            if call == "get_many":
                found, = store.multi_get(MultiGetRequest(table, [key], options)).items
                return read_result(found.values and found.values[0].value, found.degraded) if found.status == constants.STATUS_OK else "fails"
            if call == "increment":
                return sum_result(store.put(PutRequest(table, key, ADD_1, operation=True, options=options)).sum)
            if call == "put_many":
                done, = store.multi_put(MultiPutRequest(table, [PutItem(key, b"new", overwrite=True)], options)).items
            elif call == "remove":
                done = store.remove(RemoveRequest(table, key, options=options))
            else:
                context = store.get(GetRequest(table, key, options)).context if call == "update" else None
                done = store.replace(PutRequest(table, key, b"new", context, options=options))
            return "ok" if done.status == constants.STATUS_OK else "fails"
        return "fails"


class Http:
    calls = CALLS[:-1]

    def __init__(self, cluster, node, token):
        self.port, self.token = cluster.daemons[node].api_port, token

    def call(self, call, table, key, timeout_ms, **more):
        path, body = {"get_many": ("get_many", {"keys": [key]}), "put_many": ("put_many", {"items": [{"key": key, "value": "new"}]}),
                      "put": ("put", {"key": key, "value": "new"}), "remove": ("remove", {"key": key})}.get(call, ("get", {"key": key}))
        with contextlib.closing(Api(self.port, self.token)) as api:
            response = api.call(table, path, {**body, **more, "owners_only": call == "strict_get", "timeout_ms": timeout_ms})
        result = response.body.get("items", [response.body])[0]
        if response.status != 200 or "error" in result:
            return "fails"
        if call == "update":
            return self.call("put", table, key, timeout_ms, context=result["context"])
        return read_result(result.get("value"), result.get("degraded")) if "get" in call else "ok"


class Command:
    calls = ("get", "strict_get", "put", "remove", "increment")

    def __init__(self, endpoints):
        self.cli = Cli(endpoints=",".join(endpoints))

    def call(self, call, table, key, timeout_ms):
        words = {"strict_get": ["get", key, "--owners-only"], "put": ["put", key, "new"], "increment": ["update", key, "--increment", "1"]}
        done = self.cli("--timeout", str(timeout_ms), *words.get(call, [call, key]), "-t", table)
        if done.returncode != 0:
            return "fails"
        return read_result(done.stdout.strip(), b"degraded" in done.stderr) if "get" in call else "no sum" if call == "increment" else "ok"


class Library:
    """A library's test program, which connects during the failure and is given the failed nodes first."""

    def __init__(self, command, endpoints):
        self.program = Program(command)
        self.program.patience = 2 * PATIENCE_S
        self.endpoints = endpoints

    def run(self, cells):
        fields = {"get_many": lambda key: {"keys": [key]}, "put_many": lambda key: {"items": [[key, "new"]]}, "put": lambda key: {"key": key, "value": "new"},
                  "update": lambda key: {"key": key, "add": "+"}, "strict_get": lambda key: {"do": "get", "key": key, "owners_only": True},
                  "increment": lambda key: {"do": "operate", "key": key, "type": "counter", "steps": [["increment", 1]]}}
        try:
            self.program.ask("connect", nodes=self.endpoints, timeout_ms=LONG_MS)
            replies = self.program.ask("many", calls=[{"do": call, "table": table, "timeout_ms": timeout_ms, **fields.get(call, lambda key: {"key": key})(key)}
                                                      for call, table, key, timeout_ms in cells])
        finally:
            self.program.stop()
        return [self.result(cell[0], reply) for cell, reply in zip(cells, replies)]

    @staticmethod
    def result(call, reply):
        if "ok" not in reply:
            return "fails"
        if "get" in call:
            entry = reply["ok"][0] if call == "get_many" else reply["ok"]
            return "fails" if "error" in entry else read_result(entry["value"], entry["degraded"])
        return sum_result(reply["ok"]) if call == "increment" else "ok"


class Matrix(unittest.TestCase):
    long = True
    nodes, dcs = 0, 1
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.workspace = cls.enterClassContext(Workspace())
        cls.cluster = Cluster(cls.workspace, cls.nodes, dcs=cls.dcs, partitioner__equal_partitions__partitions="64", listen__api="127.0.0.1:0",
                              **QUICK).start()
        cls.token = Cli(cls.cluster.daemons[0])("token", "create", "matrix").stdout.decode().strip()
        cls.tables = set()

    def setUp(self):
        self.cluster.heal()

    def table(self, read, write, resolver):
        name = "-".join((read, write, resolver))
        if name not in self.tables:
            done = Cli(self.cluster.daemons[0])("table", "create", name, "--read", read, "--write", write, "--resolver", resolver, "--group-by", "/")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.cluster.wait_table(name)
            self.tables.add(name)
        return name

    def key_group(self, table):
        """Returns the replicas of a key group in the first data centre, and an endless supply of new keys in that group."""
        with self.cluster.operator(0) as operator:
            explained = operator.explain_key(admin.ExplainKeyRequest(table=table, key=b"group/"))
        replicas = sorted(int(one.name[1:]) - 1 for one in explained.replicas if one.owner)
        return replicas[:3], ("group/%d" % number for number in self.numbers)

    def check(self, lost, others=0, how="kill", read="quorum", write="quorum", remote=()):
        """Fails `lost` replicas of the keys, `others` further nodes and the `remote` ones, and compares each result with the rule."""
        plain, crdt = self.table(read, write, "dotted_version_vector"), self.table(read, write, "crdt")
        replicas, keys = self.key_group(plain)
        failing = replicas[:lost] + [number for number in range(self.nodes) if number not in replicas][:others]
        up = [number for number in range(self.nodes) if number not in failing]
        endpoints = [self.cluster.daemons[number].endpoint for number in failing + up]
        clients = {"thrift": Thrift(self.cluster, up[-1]), "http": Http(self.cluster, up[-1], self.token), "cli": Command(endpoints)}
        for name, command in (*programs(), *(one for one in programs(thin=True) if one[0] in ("java", "cpp"))):
            clients[name] = Library(command, endpoints)
            self.addCleanup(clients[name].program.stop)
        allowed = {call: allowed_results(call, len(up), 3 - lost, COUNTS[read], COUNTS[write]) for call in CALLS}
        cells = {name: [(call, crdt if call == "increment" else plain, next(keys), SHORT_MS if "fails" in allowed[call] else LONG_MS)
                        for call in getattr(client, "calls", CALLS)] for name, client in clients.items()}
        with self.cluster.store(replicas[0]) as store:
            for call, table, key, _ in itertools.chain(*cells.values()):
                store_on_every_replica(store, table, key, ADD_100 if call == "increment" else b"old")
        for number in (*failing, *remote):
            getattr(self.cluster, how)(number)

        def run(name):
            client = clients[name]
            return client.run(cells[name]) if isinstance(client, Library) else [client.call(*cell) for cell in cells[name]]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            results = dict(zip(clients, pool.map(run, clients)))
        self.assertEqual({(name, cell[0]): result for name in clients for cell, result in zip(cells[name], results[name]) if result not in allowed[cell[0]]}, {})


class ThreeNodes(Matrix):
    nodes = 3

    def test_one_is_down(self):
        self.check(1)

    def test_one_is_down_and_reads_need_all(self):
        self.check(1, read="all", write="one")

    def test_one_is_down_and_writes_need_all(self):
        self.check(1, read="one", write="all")

    def test_two_are_down(self):
        self.check(2)

    def test_two_are_down_at_level_one(self):
        self.check(2, read="one", write="one")

    def test_two_are_down_and_only_writes_use_level_one(self):
        self.check(2, write="one")


class SixNodes(Matrix):
    nodes = 6

    def test_one_is_down_and_reads_need_all(self):
        self.check(1, read="all", write="one")

    def test_one_is_down_and_writes_need_all(self):
        self.check(1, read="one", write="all")

    def test_two_replicas_are_down(self):
        self.check(2)

    def test_two_replicas_hang(self):
        self.check(2, how="pause")

    def test_only_a_replica_and_a_fallback_node_respond(self):
        self.check(2, others=2, how="pause")

    def test_all_replicas_are_down(self):
        self.check(3)


class TwoDataCentres(Matrix):
    nodes, dcs = 3, 2

    def test_the_other_one_and_a_local_node_are_silent(self):
        self.check(1, how="pause", read="local_quorum", write="local_quorum", remote=(3, 4, 5))


class Commands(Matrix):
    """Commands that would otherwise act on a read that has missed the key's replicas."""

    nodes = 6

    def setUp(self):
        super().setUp()
        self.name = self.table("quorum", "quorum", "dotted_version_vector")
        self.replicas, keys = self.key_group(self.name)
        self.key = next(keys)
        self.cli = Cli(self.cluster.daemons[next(number for number in range(self.nodes) if number not in self.replicas)])
        with self.cluster.store(self.replicas[0]) as store:
            store_on_every_replica(store, self.name, self.key, b"old")

    def test_json_output_marks_a_degraded_read(self):
        self.assertIs(self.cli.json("get", self.key, "-t", self.name, "--owners-only")[1]["degraded"], False)
        for number in self.replicas[:2]:
            self.cluster.kill(number)
        for command in "get", "exists":
            code, told = self.cli.json(command, self.key, "-t", self.name)
            self.assertEqual((code, told["found"], told["degraded"]), (0, True, True))

    def test_nothing_says_that_a_key_is_missing_while_its_replicas_are_down(self):
        for number in self.replicas:
            self.cluster.kill(number)
        removed = self.cli("remove", self.key, "-t", self.name)
        self.assertEqual(removed.returncode, 0)
        self.assertIn(b"no replica of the key is reachable", removed.stderr)
        for command in "get", "exists":
            self.assertNotIn(self.cli(command, self.key, "-t", self.name).returncode, (0, 5))

    def test_a_restore_does_not_compare_with_a_degraded_read(self):
        place = self.workspace.file("backup")
        self.assertEqual(self.cli("backup", "create", "--to", place).returncode, 0)
        for number in self.replicas[:2]:
            self.cluster.kill(number)
        wait_until("a degraded read", lambda: json.loads(self.cli("get", self.key, "-t", self.name, "--json").stdout or "{}").get("degraded"))
        done = self.cli("backup", "restore", "--from", place, "-t", self.name, "--keep-existing")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(b"2 required", done.stderr)
