"""The YCSB binding and the Ashlar half of `tools/bench cassandra`, at tiny sizes. Cassandra is not started, because it needs minutes of CPU time."""

import json
import os
import re
import subprocess
import sys
import unittest

import cluster  # noqa: F401 (the benchmark uses it, so a change to it must rerun these cases)
from harness import BUILD, PATIENCE_S, ROOT, Cli, Workspace

SCRIPTS = os.path.join(ROOT, "tests", "bench", "workloads")
sys.path.append(SCRIPTS)
from cassandra_report import compare
from stores import TABLE, InvalidRun
from ycsb_client import MissingDependency, Ycsb, compile_bindings


class Binding(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        build = Workspace()
        cls.addClassCleanup(build.close)
        try:
            cls.class_path = compile_bindings(build.path)
        except MissingDependency as missing:
            raise unittest.SkipTest(str(missing))

    def start_node(self):
        self.workspace = self.enterContext(Workspace())
        node = self.workspace.daemon().start()
        self.cli = Cli(node)
        self.assertEqual(self.cli("table", "create", TABLE, "--replicas", "1").returncode, 0)
        self.binding = {"db": "ashlar.ycsb.AshlarBinding", "ashlar.endpoints": node.endpoint}

    def run_stock_client(self, *options):
        """Returns the counts that YCSB's own main class prints, by operation and status."""
        properties = {**self.binding, "workload": "site.ycsb.workloads.CoreWorkload", "table": TABLE, "recordcount": 20, "operationcount": 200,
                      "dataintegrity": "true", "readproportion": 0.5, "updateproportion": 0.5}
        ran = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-cp", self.class_path, "site.ycsb.Client", "-threads", "4", *options,
                              *(word for name, value in properties.items() for word in ("-p", f"{name}={value}"))],
                             capture_output=True, text=True, timeout=PATIENCE_S)
        return {(operation, status): int(count) for operation, status, count in re.findall(r"\[(\w+)\], Return=(\w+), (\d+)", ran.stdout)}

    def test_the_stock_client_loads_updates_single_fields_and_verifies(self):
        self.start_node()
        self.assertEqual(self.run_stock_client("-load"), {("INSERT", "OK"): 20})
        counts = self.run_stock_client("-t")
        reads = counts["READ", "OK"]
        self.assertEqual(counts, {("READ", "OK"): reads, ("VERIFY", "OK"): reads, ("UPDATE", "OK"): 200 - reads})

    def test_a_missing_wrong_or_incomplete_record_invalidates_the_run(self):
        self.start_node()
        client = Ycsb(self.workspace, self.class_path, {**self.binding, "insertorder": "ordered", "requestdistribution": "uniform"}, 1)
        read_once = lambda: client.run("c", threads=1, seconds=1, rate=1)
        self.assertRaisesRegex(InvalidRun, "0 values were wrong, 1 were missing", read_once)
        client.load()
        self.assertEqual(read_once()["values_checked"], 1)
        record = self.cli("get", "-t", TABLE, "user0").stdout
        self.assertEqual(len(record), 10 * 114)
        for damaged in (record[:-1] + b"x", record[:-114], record[:-1]):
            self.assertEqual(self.cli("put", "-t", TABLE, "user0", "--file", self.workspace.file("record", damaged)).returncode, 0)
            self.assertRaisesRegex(InvalidRun, "1 values were wrong, 0 were missing", read_once)

    def test_a_failed_load_invalidates_the_run(self):
        self.start_node()
        client = Ycsb(self.workspace, self.class_path, {**self.binding, "fieldlength": 2000}, 2)  # The records exceed the limit of 10 KiB.
        self.assertRaisesRegex(InvalidRun, "(?s)only 0 of 2 records were loaded.*over the limit", client.load)

    def test_the_benchmark_measures_three_nodes_and_kills_one(self):
        ran = subprocess.run([os.path.join(SCRIPTS, "cassandra.py"), "--build", BUILD, "--json", "--stores", "ashlar", "--workloads", "f,a1", "--keys", "100",
                              "--seconds", "1", "--warm-up", "1", "--rate", "4", "--share", "2", "--threads", "4", "--set", "limits.request_timeout=30s"],
                             capture_output=True, text=True, timeout=5 * PATIENCE_S)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        result, one_field = json.loads(ran.stdout)["results"]
        self.assertEqual(result["closed"]["values_checked"], result["closed"]["operations"])
        self.assertGreater(result["closed"]["anonymous_bytes"], 0)
        self.assertEqual((result["fixed"]["values_checked"], result["killed"]["operations"]), (4, 4))
        self.assertLess(one_field["closed"]["values_checked"], one_field["closed"]["operations"])
        for one in result, one_field:
            self.assertEqual(one["share"]["operations"], max(1, round(one["closed"]["per_second"] * 2 / 100)))
        text = subprocess.run([os.path.join(SCRIPTS, "cassandra_report.py")], input=ran.stdout, capture_output=True, text=True, check=True).stdout
        self.assertEqual((text.count("F  Ashlar"), text.count("A1 Ashlar")), (4, 3))


class Ratios(unittest.TestCase):
    def test_each_ratio_is_judged_by_its_own_target(self):
        def result(store, per_second, cpu_us, p99_us, killed_p99_us):
            return {"store": store, "workload": "a", "closed": {"per_second": per_second, "cpu_us": cpu_us}, "fixed": {"p99_us": p99_us},
                    "share": {"p50_us": per_second, "p99_us": 2 * p99_us}, "killed": {"p99_us": killed_p99_us}}

        ratios = compare({"stores": {"ashlar": {"anonymous_bytes": 30}, "cassandra": {"anonymous_bytes": 100}},
                          "results": [result("cassandra", 100, 50, 10, 20), result("ashlar", 290, 10, 3, 40)]})
        self.assertEqual([(row["figure"], row["ratio"], row["met"]) for row in ratios],
                         [("throughput", 2.9, False), ("p99", 0.3, True), ("p50 at equal shares", 2.9, None), ("p99 at equal shares", 0.3, None),
                          ("p99 while a node is killed", 2, False), ("CPU per request", 0.2, None), ("memory", 0.3, False)])
