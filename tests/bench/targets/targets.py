#!/usr/bin/python3
"""Prints the project's targets beside the measured ratios.

Each ratio is formed within one run of another benchmark. A target whose rival is not installed is "not measured". The exit code is 1 if a
benchmark fails, but not if a target is missed. tools/bench builds what this script needs.

Parts:
  interval      one node against Valkey or Redis in YCSB A, both syncing once a second
  synced        the same, both syncing before they respond
  etcd          three nodes against three members of etcd in YCSB A
  gets          one node against Valkey or Redis in YCSB C
  rebalancing   the rate of a join under load, and the p99 of the clients meanwhile
  large         a million keys against 5,000, in steady state
  small         ten million small keys against one million, in steady state
  data-plane    single operations on one node against Redis
  cluster       synced puts on three nodes against etcd
  engine        the storage engine against RocksDB and LevelDB
  copy          the speed of a joining node against cp and sync
  cores         two nodes on two cores against one node on one core
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
from typing import Any, Callable, Iterator, NamedTuple, Union

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "tests/bench/workloads"))
from phases import positive, some_of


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
    def __init__(self, build: pathlib.Path, quick: bool, keys: int | None, seconds: int | None) -> None:
        self.build, self.quick = build, ["--quick"] if quick else []
        self.keys, self.seconds = ["--keys", str(keys)] if keys else [], ["--seconds", str(seconds)] if seconds else []
        self.programs = build / "tests/bench"
        self.command, self.daemon, self.plugins = build / "clients/cli/ashlar", build / "kernel/main/ashlard", build / "plugins"

    def told(self, program: pathlib.Path, *words: Union[str, pathlib.Path]) -> Any:
        print("running %s" % " ".join([program.parent.name, *(word for word in words if isinstance(word, str))]), file=sys.stderr, flush=True)
        ran = subprocess.run([program, *words, "--json"], stdout=subprocess.PIPE, text=True, check=False)
        if ran.returncode != 0:
            sys.exit("%s ended with %d: requests have failed, or it has said why" % (program, ran.returncode))
        return json.loads(ran.stdout)

    def script(self, name: str, *words: str) -> Any:
        return self.told(ROOT / "tests/bench" / name, f"--build={self.build}", *words)

    def cpu_time(self, ours: str, rival: str, sync: str, target: float, workload: str = "a") -> Iterator[Row]:
        # --quick shortens the run but keeps the number of keys, because the ratio depends on the amount of data.
        told = self.script("workloads/ycsb.py", "--stores", ours + "," + rival, "--sync", sync, "--workloads", workload, "--phases", "closed",
                           *(self.keys or ["--keys", "200000"]), *(self.seconds or ["--seconds", "8" if self.quick else "30"]))
        titles = [told["stores"].get(name, {"title": name})["title"] for name in (ours, rival)]
        yield Row(f"{' / '.join(titles)}, server CPU per request: {told['keys']:,} keys, Zipf, {told['connections']} connections",
                  "gets" if workload == "c" else "half synced puts" if sync == "always" else "half puts",
                  [one["cpu_us"] for one in told["ratios"] if one["cpu_us"] is not None], target)

    def rebalancing(self) -> Iterator[Row]:
        told = self.script("elastic/run.py", "--latency-only", *self.quick, *self.keys)
        group, join = f"a node joins under load: {told['keys']:,} keys", told["joins_with_clients"]
        yield Row(group, "MB/s", [join["copied_bytes"] / 1e6 / join["copied_s"]], 32, True)
        for kind, target in ("get", 5), ("put", 15):
            yield Row(group, f"p99 of a {kind} in ms", [told["clients_while_joining"][kind]["p99_ms"]], target)

    def steady(self, part: str) -> Iterator[Row]:
        for one in self.script("workloads/steady.py", "--parts", part, *self.quick, *self.keys, *self.seconds)["ratios"]:
            yield Row(f"{one['keys']:,} keys / {one['baseline_keys']:,} keys of {one['value_bytes']:,} bytes, three nodes in steady state", one["what"],
                      [] if one["ratio"] is None else [one["ratio"]], one["target"])

    def one_node(self) -> Iterator[Row]:
        told = self.told(self.programs / "data_plane/bench-data-plane", self.daemon, self.plugins, self.programs / "data_plane/count_allocations.so",
                         self.command, "--targets", *self.quick)
        group = "one node / Redis, server CPU at 1, 16, 64 connections"
        yield Row(group, "get", ratios_of(told, "get", "redis everysec"), 1.0)
        yield Row(group, "put", ratios_of(told, "put", "redis everysec"), 1.1)
        yield Row(group, "synced put", ratios_of(told, "put", "redis always"), 1.1)

    def three_nodes(self) -> Iterator[Row]:
        told = self.told(self.programs / "cluster/bench-cluster", self.command, self.daemon, self.plugins, "--targets", *self.quick)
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
        # --quick is not passed on, because the copy would then take a tenth of a second, which is too short to measure.
        told = self.script("elastic/run.py", "--join-only")
        yield Row("a joining node / cp and sync, speed", "copy", [told["copy_speed_over_cp"]], 0.3, True)

    def cores(self) -> Iterator[Row]:
        told = self.told(self.programs / "cores/bench-cores", self.command, self.daemon, self.plugins, *self.quick)
        for what, figure in (("requests a second", "requests"), ("by processor time", "by_processor_time")):
            yield Row("two nodes on two cores / one node on one core, clients that know the ring: get, put", what,
                      [told[operation][figure] for operation in ("get", "put") if operation in told], 1.8, True)


PARTS: dict[str, Callable[[Benchmarks], Iterator[Row]]] = {
    "interval": lambda run: run.cpu_time("ashlar", "redis", "interval", 1.5),
    "synced": lambda run: run.cpu_time("ashlar", "redis", "always", 1.2),
    "etcd": lambda run: run.cpu_time("ashlar3", "etcd", "always", 0.18),
    "gets": lambda run: run.cpu_time("ashlar", "redis", "interval", 1.2, "c"),
    "rebalancing": Benchmarks.rebalancing,
    "large": lambda run: run.steady("large"),
    "small": lambda run: run.steady("small"),
    "data-plane": Benchmarks.one_node,
    "cluster": Benchmarks.three_nodes,
    "engine": Benchmarks.engine,
    "copy": Benchmarks.copy,
    "cores": Benchmarks.cores,
}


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


def system_call_us(benchmarks: Benchmarks) -> float | None:
    """Returns the cost of an empty system call, or None if the build lacks the compiled benchmarks."""
    program = benchmarks.programs / "targets/bench-system-call"
    return float(subprocess.run([program], capture_output=True, check=True).stdout) if program.exists() else None


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    words.add_argument("--parts", type=some_of(*PARTS), default=list(PARTS), help="a comma-separated list (default: all)")
    words.add_argument("--keys", type=positive, help="another number of keys for the first seven parts")
    words.add_argument("--seconds", type=positive, help="another duration for the parts that run `ycsb` or `steady`")
    words.add_argument("--quick", action="store_true")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    benchmarks = Benchmarks(given.build.resolve(), given.quick, given.keys, given.seconds)
    load = os.getloadavg()[0]
    rows: list[tuple[str, Row]] = []
    try:
        for part in given.parts:
            rows += [(part, row) for row in PARTS[part](benchmarks)]
    finally:
        if not given.json:  # Print the results even after a failure, because the earlier parts may have taken many minutes.
            show([row for _, row in rows])
    if given.json:
        print(json.dumps({"schema": 1, "system_call_us": system_call_us(benchmarks), "load_before": load,
                          "targets": [{"part": part, **row._asdict(), "verdict": row.verdict()} for part, row in rows]}))


if __name__ == "__main__":
    main()
