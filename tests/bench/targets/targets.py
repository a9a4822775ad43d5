#!/usr/bin/python3
"""Prints the project's targets beside what is measured: ratios to Redis, etcd, RocksDB, LevelDB, `cp` and an earlier build.

    tests/bench/targets/targets.py [--build DIR] [--earlier DIR] [--quick] [--json]

Each ratio is formed by one of the other benchmarks, between two parties that it runs in turns. A rival that is not there has
"not measured". Ends with 1 if a benchmark fails, not if a target is missed. tools/bench builds what this needs.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
from typing import Any, Iterator, NamedTuple, Union

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Row(NamedTuple):
    group: str
    what: str
    ratios: list[float]
    target: float
    at_least: bool = False

    def verdict(self) -> str:
        if not self.ratios:
            return "not measured"
        met = [round(one, 2) >= self.target if self.at_least else round(one, 2) <= self.target for one in self.ratios]
        return "met" if all(met) else "partly met" if any(met) else "not met"


class Benchmarks:
    def __init__(self, build: pathlib.Path, earlier: Union[str, None], quick: bool) -> None:
        self.build, self.earlier, self.quick = build, earlier, ["--quick"] if quick else []
        self.programs = build / "tests/bench"
        self.command, self.daemon, self.plugins = build / "clients/cli/ashlar", build / "kernel/main/ashlard", build / "plugins"

    def told(self, program: pathlib.Path, *words: Union[str, pathlib.Path]) -> Any:
        print("running %s" % " ".join([program.parent.name, *(word for word in words if isinstance(word, str))]), file=sys.stderr, flush=True)
        ran = subprocess.run([program, *words, "--json"], stdout=subprocess.PIPE, text=True, check=False)
        if ran.returncode != 0:
            sys.exit("%s ended with %d: requests have failed, or it has said why" % (program, ran.returncode))
        return json.loads(ran.stdout)

    def one_node(self) -> Iterator[Row]:
        told = self.told(self.programs / "data_plane/bench-data-plane", self.daemon, self.plugins, self.programs / "data_plane/count_allocations.so",
                         self.command, "--targets", *self.quick)
        group = "one node / Redis, server CPU at 1, 16, 64 connections"
        yield Row(group, "get", ratios_of(told, "get", "redis everysec"), 1.0)
        yield Row(group, "put", ratios_of(told, "put", "redis everysec"), 1.1)
        yield Row(group, "synced put", ratios_of(told, "put", "redis always"), 1.1)

    def three_nodes(self) -> Iterator[Row]:
        told = self.told(self.programs / "cluster/bench-cluster", self.command, self.daemon, self.plugins, "--targets", *self.quick,
                         *(("--earlier", self.earlier) if self.earlier else ()))
        for operation in ("get", "update", "put"):
            yield Row("three nodes, R=W=2 / the earlier build, server CPU at 3, 16, 64 connections", operation,
                      ratios_of(told, operation, "earlier (2,2)"), 0.65)
        yield Row("three nodes / etcd, server CPU at 3, 16, 64 connections", "synced put", ratios_of(told, "put", "etcd"), 0.25)

    def engine(self) -> Iterator[Row]:
        def phases(*words: str) -> dict[str, list[float]]:
            told = self.told(self.programs / "engine/bench-engine", *self.quick, *words)
            return {phase["phase"]: [phase["cpu_ratio"]] if "cpu_ratio" in phase else [] for phase in told["phases"]}

        beyond = ("--reads", "--cache", "8")
        for name, ratios in phases().items():
            yield Row("engine / RocksDB, CPU", name, ratios, 0.4 if name in ("read", "missing keys") else 0.5)
        yield Row("engine / RocksDB, CPU", "read beyond the cache", phases(*beyond)["read"], 0.4)
        yield Row("engine / LevelDB, CPU, values of 100, 1,000, 10,000 bytes", "read beyond the cache",
                  [ratio for size, keys in (("100", "400000"), ("1000", "120000"), ("10000", "20000"))
                   for ratio in phases(*beyond, "--rival", "leveldb", "--value", size, "--keys", keys)["read"]], 1.0)

    def copy(self) -> Iterator[Row]:
        # Never --quick: a tenth of a second of copying says nothing.
        told = self.told(ROOT / "tests/bench/elastic/run.py", "--build", str(self.build), "--join-only")
        yield Row("a joining node / cp and sync, speed", "copy", [told["copy_speed_over_cp"]], 0.3, True)

    def cores(self) -> Iterator[Row]:
        told = self.told(self.programs / "cores/bench-cores", self.command, self.daemon, self.plugins, *self.quick)
        for what, figure in (("requests a second", "requests"), ("by processor time", "by_processor_time")):
            yield Row("two nodes on two cores / one node on one core, clients that know the ring: get, put", what,
                      [told[operation][figure] for operation in ("get", "put") if operation in told], 1.8, True)


def ratios_of(told: Any, operation: str, rival: str) -> list[float]:
    return [one["ratio"] for one in told["ratios"] if (one["operation"], one["to"]) == (operation, rival)]


def show(rows: list[Row]) -> None:
    group = ""
    for row in rows:
        if row.group != group:
            group = row.group
            print(group)
        print("  %-24s %-20s %-14s %s" % (row.what, "  ".join("%.2f" % one for one in row.ratios) or "-",
                                          "at %s %g" % ("least" if row.at_least else "most", row.target), row.verdict()))


def main() -> None:
    words = argparse.ArgumentParser(description="The targets beside what is measured.")
    words.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    words.add_argument("--earlier", help="the build that three nodes are compared with")
    words.add_argument("--quick", action="store_true")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    benchmarks = Benchmarks(given.build.resolve(), given.earlier, given.quick)
    load = os.getloadavg()[0]
    rows = [*benchmarks.one_node(), *benchmarks.three_nodes(), *benchmarks.engine(), *benchmarks.copy(), *benchmarks.cores()]
    if given.json:
        call_us = float(subprocess.run([benchmarks.programs / "targets/bench-system-call"], capture_output=True, check=True).stdout)
        print(json.dumps({"schema": 1, "system_call_us": call_us, "load_before": load,
                          "targets": [{**row._asdict(), "verdict": row.verdict()} for row in rows]}))
    else:
        show(rows)


if __name__ == "__main__":
    main()
