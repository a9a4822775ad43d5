"""The in-memory stores of the client libraries (memory://) respond like a real node. Each library's test program
(tests/clients/README.md) sends the same calls to both."""

import os
import random
import unittest

from cases_libraries import Program, programs
from harness import Workspace


def do(name, key="a", **fields):
    return {"do": name, "key": key, **fields}


def crdt(kind, *steps, key="a"):
    return [do("operate", key, table="hits", type=kind, steps=[list(one) for one in steps]), do("merged", key, table="hits", type=kind)]


GET, OLD = do("get"), do("get", "old")
# Sequences of calls. The keys of each case are prefixed with its name.
CASES = {
    "one value": [GET, do("put", value="tea"), GET, do("update", add="pot"), GET, do("get", default="none"), do("get", "b", default="none"),
                  do("remove"), do("remove"), GET, do("update", add="new"), GET, do("put", value=""), GET],
    "siblings": [do("put", value="tea"), GET, do("put", value="milk"), do("save", value="water"), GET, do("update", add="+"), GET],
    "siblings settled": [do("put", value="tea"), GET, do("put", value="milk"), do("save", value="water"), GET, do("save", value="all"), GET],
    "a save again": [do("put", value="tea"), GET, do("put", value="milk"), do("save", value="water"), do("save", value="wine"), GET,
                     do("save_if_unchanged", value="beer"), GET],
    "unless changed": [GET, do("save_if_unchanged", value="tea"), do("save_if_unchanged", value="milk"), GET, do("put", value="water"),
                       do("save_if_unchanged", value="wine"), GET, do("remove"), do("save_if_unchanged", value="beer"), GET,
                       do("save_if_unchanged", value="beer"), GET],
    "removes what was read": [do("put", value="tea"), GET, do("put", value="milk"), do("remove", entry=True), GET, do("remove", entry=True), GET],
    "a save after a remove": [do("put", value="tea"), GET, do("remove"), do("save", value="milk"), GET],
    "times to live": [do("put", value="tea", ttl_s=100), GET, do("save", value="milk"), GET, do("update", add="+"), GET, do("update", add="+", ttl_s=500),
                      GET, do("save", ttl_s=0), GET, do("save_if_unchanged", ttl_s=50), GET, do("put", value="tea"), GET],
    "of the table": [do("put", value="tea", table="short"), do("get", table="short"), do("put", value="tea", table="short", ttl_s=0),
                     do("get", table="short"), do("put_many", items=[["a", "x"]], table="short"), do("get", table="short")],
    "the latest write wins": [do("put", value="tea", table="latest"), do("get", table="latest"), do("put", value="milk", table="latest"),
                              do("save", value="water", table="latest"), do("get", table="latest"), do("save_if_unchanged", value="x", table="latest"),
                              do("put", value="milk", table="latest"), do("save_if_unchanged", value="x", table="latest"),
                              do("remove", entry=True, table="latest"), do("get", table="latest")],
    "many": [do("put_many", items=[["a", "1"], ["b", "2"], ["a", "3"]]), do("get_many", keys=["b", "a", "c", "b"]), do("scan", prefix="a"),
             do("keys", prefix="b"), do("remove_many", keys=["a", "b", "c"]), do("get_many", keys=["a"]), do("scan", prefix="a"),
             do("put_many", items=[]), do("get_many", keys=[])],
    "groups": [do("put_many", items=[[key, key] for key in ("c", "a", "e", "b", "d")], table="carts"), *(
        do(name, table="carts", prefix="", **more) for name, more in (
            ("scan", {}), ("keys", {"reverse": True, "limit": 2}), ("keys", {"from_key": "b", "to_key": "d"}), ("page", {"limit": 3}),
            ("page", {"limit": 9, "reverse": True}), ("count", {"from_key": "b"}), ("remove_all", {"to_key": "c"}), ("scan", {})))],
    "touch": [do("get", touch_s=800), do("put", value="tea", ttl_s=1000), do("get", touch_s=800), do("get", touch_s=1600), do("save", value="milk"), GET,
              do("put", value="tea"), do("get", touch_s=800), do("get", table="hits", touch_s=800)],
    "serial": [{**one, "table": "seats"} for one in (
        GET, do("create", value="ann", ttl_s=100), do("create", value="bob"), GET, do("update", add="+"), do("save", value="x"), do("save_if_unchanged"),
        do("remove", entry=True), GET, do("save", value="eve"), do("remove", entry=True), do("remove"), GET, do("put", value="tea"), do("save", value="x"),
        do("put_many", items=[["a", "milk"]]), GET, do("get", touch_s=60), do("remove"), do("update", add="new"), GET,
        do("lock", "b", ttl_s=100), do("lock", "b", ttl_s=100, wait_ms=0), do("release"), do("lock", "b", ttl_s=100), do("remove", "b"), do("release"))],
    "increments": [{**one, "table": "seats"} for one in (
        do("increment", max="0"), GET, do("increment", by="5", ttl_s=100), GET, do("increment", by="-7", ttl_s=900), GET, do("increment", by="0"),
        do("increment", by="-1", min="-2"), do("increment", by="1", min="0"), do("increment", by="12", min="10", max="10"), do("increment", max="10"),
        do("increment", by="-1", max="5"), do("increment", min="2", max="1"), do("save", value="1"), GET, do("save", value="1"), do("increment"),
        do("remove"), do("increment", by="0"), GET, do("increment", consistency="one"), do("increment", ""), do("increment", "k" * 20_000))],
    "an increment gives an expiry": [{**one, "table": "seats"} for one in (
        do("put", value="1"), do("increment"), GET, do("increment", ttl_s=0), GET, do("increment", ttl_s=1000), GET, do("increment", ttl_s=5000), GET,
        do("put", value="9"), do("increment", max="9", ttl_s=1000), GET, do("put", value=str(2**63 - 1)), do("increment", ttl_s=1000), GET,
        do("put", value="tea"), do("increment", ttl_s=1000), GET)],
    "what an increment takes for a number": [{**one, "table": "seats"} for value in (
        "0", "-1", "", "-", "-0", "+1", "01", " 1", "1\n", "1.0", "1e3", "1_0", "tea", str(2**63 - 2), str(2**63 - 1), str(2**63), str(-2**63), str(-2**63 - 1), "9" * 30)
        for one in (do("put", value=value), do("increment"), do("increment", by=str(-2**63), min="-5"), GET)],
    "not serial": [do("increment"), do("increment", table="hits"), do("increment", table="none"), do("create", value="ann"), do("lock", ttl_s=100), GET],
    "no such table": [do("get", table="none"), do("put", value="x", table="none"), do("get_many", keys=["a"], table="none"),
                      do("put_many", items=[["a", "x"]], table="none"), do("scan", prefix="", table="none"), do("remove", table="none"),
                      do("operate", table="none", type="counter", steps=[["increment", 1]])],
    "counter": [do("merged", table="hits", type="counter"), *crdt("counter", ["increment", 5]), *crdt("counter", ["increment", -7]),
                do("get", table="hits"), do("remove", table="hits"), do("merged", table="hits", type="counter"), *crdt("counter", ["increment", 1])],
    "the ends of a counter": [*crdt("counter", ["increment", 2**62]), do("operate", table="hits", type="counter", steps=[["increment", 2**62]]),
                              do("get", table="hits")],
    "set": [*crdt("set", ["add", "tea"], ["add", "milk"]), *crdt("set", ["remove", "tea"]), do("get", table="hits"),
            *crdt("set", ["remove", "milk"]), do("get", table="hits"), do("get", table="hits"), *crdt("set", ["add", "\xe4"], ["add", "\xc3\xa4\""]), do("get", table="hits")],
    "register": [do("merged", table="hits", type="register"), *crdt("register", ["assign", "tea"]), *crdt("register", ["assign", "milk"]),
                 do("get", table="hits")],
    "map": [do("merged", table="hits", type="map"),
            *crdt("map", ["assign", "Ann", "name"], ["increment", 2, "n"], ["add", "x", "tags"], ["add", "b", "in", "tags"], ["increment", 1, "in", "n"]),
            do("get", table="hits"), *crdt("map", ["clear", None, "in"]), *crdt("map", ["remove", "x", "tags"]), *crdt("map", ["clear", None, "n"]),
            *crdt("map", ["clear", None, "name"]), do("get", table="hits")],
    "another kind": [*crdt("counter", ["increment", 1]), *crdt("set", ["add", "x"]), *crdt("map", ["increment", 1, "n"]), do("get", table="hits"),
                     do("put", value="x", table="hits"), do("get", table="hits"), *crdt("counter", ["increment", 1])],
    "no values that merge": [do("operate", type="counter", steps=[["increment", 1]]), do("put", value="x"), do("merged", type="counter")],
    "removed as it was read": [*crdt("set", ["add", "x"]), do("get", table="hits"), *crdt("set", ["add", "y"]), do("remove", entry=True, table="hits"),
                               do("merged", table="hits", type="set")],
    "some fail": [do("put_many", items=[["a", "1"], [None, "2"], ["b", "3"]]), do("get_many", keys=["a", "b"]), do("get_many", keys=["a", None])],
    "limits": [do("put", value="x" * 10_000), do("put", value="x" * 10_240), do("put_many", items=[["a", "x"], ["b", "x" * 10_240]]), GET,
               do("get", "k" * 10_240), do("put", value="x", table="seats", consistency="one"), do("get", table="seats", consistency="quorum"),
               do("page", table="carts", prefix="", limit=1, after="bm90aGluZw")],
    "odd keys": [do("put", "", value="x"), do("get", ""), do("put", "\xff\x00", value="x"), do("get", "\xff\x00"), do("put", "k" * 70000, value="x")],
}


TABLES = {"t": {}, "hits": {"resolver": "crdt"}, "latest": {"resolver": "last_write_wins"}, "short": {"ttl_s": 1000}, "carts": {"group_by": "/"},
          "seats": {"resolver": "serial"}, "clocks": {"resolver": "vector_clock"}}
BAD_TABLES = [{"name": "Carts"}, {"name": ""}, {"name": "c" * 49}, {"name": "a b", "group_by": "/"}, {"name": "new", "resolver": "none"},
              {"name": "new", "group_by": "ab"}, {"name": "t", "resolver": "none"}, {"name": "new", "resolver": "crdt", "ttl_s": 60}]
# Set ASHLAR_SEED for other random cases, and ASHLAR_RUNS for more of them.
SEED, RUNS = int(os.environ.get("ASHLAR_SEED", 1)), int(os.environ.get("ASHLAR_RUNS", 4))


def random_case(chance, table):
    """Returns random calls on two keys. Saves and removes use the entry of the last get, which is often stale by then."""
    def call(at):
        key, value = chance.choice("aaab"), chance.choice(["v%d" % at] * 15 + ["x" * 10_240])
        ttl = chance.choice(({}, {}, {"ttl_s": 0}, {"ttl_s": 3000}, {"ttl_s": 9000}))
        plain = [do("get", key), do("get", key), do("put", key, value=value, **ttl), do("save", key, value=value, **ttl), do("save", key, value=value, **ttl),
                 do("save_if_unchanged", key, value=value, **ttl), do("save_if_unchanged", key, value=value, **ttl), do("remove", key), do("remove", key, entry=True)]
        if table == "seats" and chance.random() < 0.4:
            bounds = chance.choice(({}, {"min": "0"}, {"max": "3"}, {"min": "-2", "max": "2"}))
            return chance.choice([do("put", key, value="1", **ttl), *[do("increment", key, by=str(chance.randint(-3, 3)), **bounds, **ttl)] * 3])
        if table != "hits":
            return chance.choice([*plain, do("update", key, add="+", **ttl), do("get", key, touch_s=4000), do("create", key, value=value, **ttl),
                                  do("put_many", items=[["a", value], ["b", "many"]], **ttl), do("remove_many", keys=["a", "b"]), do("count", prefix="")])
        element = chance.choice("xy")
        kind, step = chance.choice([("counter", ["increment", chance.choice((-1, 1))]), ("register", ["assign", value]), ("set", ["add", element]),
                                    ("set", ["add", element]), ("set", ["remove", element]), ("map", ["add", element, "f"]),
                                    ("map", ["increment", 1, element]), ("map", ["clear", None, "f"])])
        return chance.choice([*plain, do("remove", key), *[do("operate", key, type=kind, steps=[step])] * 12, do("merged", key, type=kind)])
    return [{**one, "table": table} for one in (GET, do("get", "b"), *map(call, range(30)), GET, do("get", "b"))]


RANDOM = {"seed %d %s %d" % (SEED, table, run): random_case(random.Random("%d %s %d" % (SEED, table, run)), table) for table in TABLES for run in range(RUNS)}


def named(command, case):
    """Returns the command with its keys prefixed by the name of the case."""
    def of(key):
        return key or "" if not key else "%s/%s" % (case, key)
    out = dict(command)
    out.update({name: of(out[name]) for name in ("key", "from_key", "to_key") if name in out})
    for name in ("keys", "items"):
        if name in out:
            out[name] = [of(one) if name == "keys" else [of(one[0]), one[1]] for one in out[name]]
    if "prefix" in out:
        out["prefix"] = "%s/%s" % (case, out["prefix"])
    return out


def timeless(answer):
    """Replaces timestamps with rounded TTLs, so that answers can be compared."""
    if isinstance(answer, list):
        return [timeless(one) for one in answer]
    if not isinstance(answer, dict):
        return answer
    out = {name: timeless(one) for name, one in answer.items() if name not in ("detail", "written_ms", "expires_ms")}
    if "next" in answer:
        out["next"] = bool(answer["next"])
    if "expires_ms" in answer:
        out["lives_s"] = 50 * round((answer["expires_ms"] - answer["written_ms"]) / 50_000)
    return out


class Memory(unittest.TestCase):
    long = True
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.node = cls.workspace.daemon().start()

    def answers(self, name, command, nodes, cases, **options):
        program = Program(command)
        self.addCleanup(program.stop)
        program.ask("connect", nodes=nodes, timeout_ms=30_000, **options)
        for table, more in TABLES.items():
            program.ask("create_table", name=table, admin=self.node.admin_endpoint, **more)
        out = {str(one): timeless(program.told({"do": "create_table", "admin": self.node.admin_endpoint, **one})) for one in BAD_TABLES}
        for case, commands in cases.items():
            for at, one in enumerate(commands):
                asked = named(one, "%s %s %s" % (name, case, options.get("merge")))
                answer = program.told(asked)
                if one["do"] == "lock" and "ok" in answer:
                    answer = {"ok": answer["ok"] > 0}
                unordered = one["do"] in ("scan", "keys") and "ok" in answer and one.get("table") != "carts"
                out[case, at, one["do"], str(one)[:200]] = sorted(answer["ok"]) if unordered else timeless(answer)
        return out

    def test_the_entry_size_limit_can_be_raised_in_the_memory_url(self):
        for name, command in programs():
            with self.subTest(name):
                program = Program(command)
                self.addCleanup(program.stop)
                program.ask("connect", nodes=["memory://large?entry_bytes=20000"], timeout_ms=30_000)
                program.ask("put", table="default", key="a", value="x" * 19_999)
                program.ask("put", table="default", key="a", value="x" * 20_000, fails="rejected")
                program.ask("connect", nodes=["memory://?entry_bytes=much"], timeout_ms=30_000, fails="rejected")


def compare(name, command):
    def test(self):
        for cases, merge in ((CASES, {}), ({**CASES, **RANDOM}, {"merge": "join"})):
            real = self.answers(name, command, [self.node.endpoint], cases, **merge)
            memory = self.answers(name, command, ["memory://"], cases, **merge)
            self.assertGreater(sum("ok" in one for one in real.values() if isinstance(one, dict)), 100)
            self.assertEqual([(at, memory[at], "but a node:", one) for at, one in real.items() if memory[at] != one], [])
    return test


for name, command in programs():
    setattr(Memory, "test_" + name.replace(" ", "_"), compare(name, command))
