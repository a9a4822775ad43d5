"""The benchmarks `tools/bench ycsb` and `steady` at tiny sizes. The cases check counts and structure, never a timing."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

import cluster  # noqa: F401 (imported so that a change to this module, which the benchmarks use, reruns these cases)
from harness import BUILD, PATIENCE_S, ROOT

SCRIPTS = os.path.join(ROOT, "tests", "bench")
# At this rate and duration, the benchmark sends a single request, so even a busy machine keeps up.
TINY = ["--keys", "300", "--seconds", "1", "--rate", "1", "--set", "repair.convergence_target=3s",
        "--set", "partitioner.equal_partitions.partitions=16"]
sys.path.append(os.path.join(SCRIPTS, "workloads"))
from endurance_report import summarise
from phases import Data, problems_of
from table_load import plan_tables


def run(script, *options):
    return subprocess.run([os.path.join(SCRIPTS, script), "--build", BUILD, *options], capture_output=True, text=True, timeout=3 * PATIENCE_S)


class Workloads(unittest.TestCase):
    long = True

    def document(self, script, *options):
        ran = run(script, "--json", *options)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return json.loads(ran.stdout)

    def check_pair(self, ours, rival, is_installed):
        document = self.document("workloads/ycsb.py", *TINY, "--workloads", "a", "--stores", ours + "," + rival)
        self.assertTrue(document["valid"])
        self.assertEqual(document["skipped"], [] if is_installed else [rival])
        self.assertEqual([result["store"] for result in document["results"]], [ours, rival] if is_installed else [ours])
        self.assertEqual([(one["store"], one["to"]) for one in document["ratios"]], [(ours, rival)] if is_installed else [])
        for result in document["results"]:
            self.assertGreater(result["closed"]["values_checked"], 0)
            self.assertGreater(result["closed"]["resident_bytes"], 0)
            self.assertEqual((result["fixed"]["requests"], result["fixed"]["failed"]), (1, 0))

    def test_ycsb_compares_one_node_with_redis(self):
        self.check_pair("ashlar", "redis", shutil.which("valkey-server") or shutil.which("redis-server"))

    def test_ycsb_compares_three_nodes_with_etcd(self):
        self.check_pair("ashlar3", "etcd", shutil.which("etcd"))

    def test_the_steady_state_benchmark_compares_two_data_sizes(self):
        ran = run("workloads/steady.py", *TINY, "--parts", "large", "--baseline-keys", "100", "--ttl", "1h")
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn("300 keys / 100 keys, CPU per request: ", ran.stdout)
        self.assertIn("300 keys / 100 keys, p99: ", ran.stdout)
        self.assertEqual(ran.stdout.count(", 0 failed"), 2)

    def test_the_join_benchmark_adds_a_node_while_clients_write(self):
        document = self.document("workloads/join.py", *TINY, "--rate", "20")
        self.assertEqual((document["valid"], document["during"]["failed"]), (True, 0))
        self.assertGreater(document["join"]["receiver_written_bytes"], 300 * 1000)

    def test_a_benchmark_run_that_finds_values_missing_is_reported_as_invalid(self):
        ran = run("workloads/steady.py", *TINY, "--json", "--parts", "large", "--ttl", "1s", "--settle", "0", "--rate", "100", "--seconds", "2",
                  "--baseline-keys", "0")
        document = json.loads(ran.stdout)
        self.assertEqual((ran.returncode, document["valid"], document["runs"]), (1, False, []))
        self.assertRegex(ran.stderr, r"not a valid result: .* values were (absent|missing)")

    def test_the_targets_benchmark_runs_only_the_selected_part(self):
        document = self.document("targets/targets.py", "--parts", "synced", "--keys", "300", "--seconds", "1")
        self.assertEqual([(row["part"], row["target"]) for row in document["targets"]], [("synced", 1.2)])

    def in_a_cgroup(self, script, *options):
        ran = run(script, "--json", "--keys", "300", "--seconds", "1", "--memory-mib", "4096", *options)
        if "cannot create a cgroup" in ran.stderr:
            self.skipTest("no cgroup with a memory limit can be created here")
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return json.loads(ran.stdout)

    def test_the_cold_cache_benchmark_measures_gets_and_overwrites_within_a_memory_limit(self):
        store = self.in_a_cgroup("workloads/cold.py", "--stores", "ashlar")["stores"]["ashlar"]
        self.assertGreater(store["gets"]["values_checked"], 0)
        self.assertGreater(store["overwrites"]["requests"], 0)

    def test_the_endurance_benchmark_records_and_plots_a_sample_for_each_minute(self):
        with tempfile.NamedTemporaryFile(suffix=".svg") as chart:
            document = self.in_a_cgroup("workloads/endurance.py", "--minutes", "2", "--rate", "3", "--tables", "3", "--backup-interval", "2",
                                        "--scrub-interval", "1", "--settle", "0", "--chart", chart.name)
            lines = ElementTree.parse(chart.name).findall(".//{*}polyline")
        self.assertEqual([one["minute"] for one in document["minutes"]], [1, 2])
        self.assertEqual([len(line.get("points").split()) for line in lines], [2] * 6)
        self.assertEqual([(table["keys"], table["ttl_s"]) for table in document["tables"]], [(221, None), (55, None), (24, 2)])
        self.assertGreater(min(table["all"]["answered"] for table in document["tables"][1:]), 0)
        self.assertGreater(document["scrubbed_bytes"], 0)
        self.assertGreater(document["backups"][0]["bytes_copied"], 0)
        self.assertTrue(any(name.startswith("ashlar_requests_total") for name in document["minutes"][0]["node"]))
        self.assertTrue(document["summary"]["memory_is_within_limit"])
        text = subprocess.run([os.path.join(SCRIPTS, "workloads/endurance_report.py")], input=json.dumps(document), capture_output=True, text=True, check=True)
        self.assertIn(f"{len(document['backups'])} backups were completed", text.stdout)

    def test_the_backup_benchmark_reports_what_each_backup_copies(self):
        first, second = self.document("workloads/frequent_backups.py", "--quick", "--rate", "2", "--backups", "1", "--settle", "0")["backups"]
        self.assertGreater(first["bytes_copied"], 1_000_000)
        self.assertGreater(second["written_bytes"], 0)
        self.assertGreaterEqual(second["bytes"], second["bytes_copied"])

    def test_tools_bench_rejects_the_removed_earlier_option(self):
        ran = subprocess.run([os.path.join(ROOT, "tools", "bench"), "--earlier", BUILD], capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(ran.returncode, 2)
        self.assertRegex(ran.stderr, r"\Atools/bench: --earlier has been removed[^\n]*\n\Z")


class EnduranceRules(unittest.TestCase):
    def summary(self, p99s_ms, residents_mib, peak_mib=900, problems=()):
        minutes = [{"minute": number, "p99_ms": p99_ms, "resident_mib": resident_mib, "node": {}}
                   for number, (p99_ms, resident_mib) in enumerate(zip(p99s_ms, residents_mib), 1)]
        return summarise({"minutes": minutes, "memory_mib": 1000, "peak_resident_mib": peak_mib, "problems": problems})

    def test_the_worst_minute_is_compared_with_the_median(self):
        summary = self.summary([2, 1, 8, 2, 3], [500] * 5)
        self.assertEqual((summary["worst_minute"], summary["p99_ratio"], summary["p99_is_steady"]), (3, 4, False))
        self.assertTrue(self.summary([2, 1, 6, 2, 3], [500] * 5)["p99_is_steady"])
        self.assertIsNone(self.summary([1], [500], problems=["minute 2 failed"])["p99_is_steady"])

    def test_only_the_second_half_decides_whether_memory_is_level(self):
        for residents_mib, rise_mib, is_level in ([100, 300, 500, 700, 730, 710], 10, True), ([700, 700, 700, 700, 715, 730], 30, False):
            summary = self.summary([1] * 6, residents_mib)
            self.assertEqual((summary["memory_rise_mib"], summary["memory_is_level"]), (rise_mib, is_level))
        summary = self.summary([1], [500], peak_mib=1001)
        self.assertEqual((summary["memory_is_level"], summary["memory_is_within_limit"]), (None, False))

    def test_the_tables_share_all_keys_and_requests(self):
        tables = plan_tables(50, Data(9_000_000, 4000), 2000, 64, 1800)
        self.assertEqual((sum(table.data.keys for table in tables), sum(table.rate for table in tables)), (9_000_000, 2000))
        self.assertEqual((tables[0].data.keys // 100_000, tables[-1].data.keys // 100, tables[-1].rate), (55, 22, 1))
        self.assertEqual(sum(table.ttl_s == 1800 for table in tables), 16)

    def test_a_ttl_excuses_missing_values_but_not_stale_ones(self):
        report = {"failures": {}, "checks": {"wrong": 0, "missing": 1, "outdated": 2, "absent": 3}}
        self.assertEqual((len(problems_of(report)), problems_of(report, expires=True)), (3, ["2 values were outdated"]))
